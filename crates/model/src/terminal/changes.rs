//! Highlights what changed in a command's output since the last time that it ran.

/// Output with more lines than this isn't compared.
const MAX_LINES: usize = 400;

/// Splits `now` into consecutive pieces, each flagged if it differs from `before`. Returns `None` if nothing changed or
/// the two can't be compared.
pub fn changes(before: &str, now: &str) -> Option<Vec<(bool, String)>> {
    let mut old: Vec<&str> = before.lines().collect();
    if before.trim().is_empty() || before == now || old.len().max(now.lines().count()) > MAX_LINES {
        return None;
    }
    // An unchanged line can't also be the earlier version of a changed line.
    for line in now.lines() {
        remove_line(&mut old, line);
    }
    let old_lines: Vec<&str> = before.lines().collect();
    let mut pieces = Vec::new();
    for (n, line) in now.lines().enumerate() {
        if n > 0 {
            push(&mut pieces, false, "\n");
        }
        if old_lines.contains(&line) {
            push(&mut pieces, false, line);
            continue;
        }
        let similarity = |other: &&&str| fields(other).zip(fields(line)).take_while(|(a, b)| a == b).count();
        match old.iter().enumerate().rev().max_by_key(|(_, other)| similarity(other)).map(|(at, _)| at) {
            Some(at) if similarity(&&old[at]) > 0 => compare(old.remove(at), line, &mut pieces),
            _ => push(&mut pieces, true, line),
        }
    }
    pieces.iter().any(|(changed, _)| *changed).then_some(pieces)
}

fn remove_line(old: &mut Vec<&str>, line: &str) {
    if let Some(at) = old.iter().position(|other| *other == line) {
        old.remove(at);
    }
}

fn push(pieces: &mut Vec<(bool, String)>, changed: bool, text: &str) {
    match pieces.last_mut() {
        Some((last, before)) if *last == changed => before.push_str(text),
        _ if text.is_empty() => {}
        _ => pieces.push((changed, text.to_owned())),
    }
}

/// Splits a line into fields. Columns are separated by a tab or by two or more spaces.
fn fields(line: &str) -> impl Iterator<Item = &str> {
    line.split('\t').flat_map(|part| part.split("  ")).map(str::trim).filter(|field| !field.is_empty())
}

/// Marks the differences between two versions of a line. In a field such as `Leader: 3`, only the value is marked.
fn compare(old: &str, new: &str, pieces: &mut Vec<(bool, String)>) {
    let mut at = 0;
    let mut earlier = fields(old);
    for field in fields(new) {
        let start = field.as_ptr() as usize - new.as_ptr() as usize;
        let before = earlier.next().unwrap_or_default();
        let name_len = field.find(": ").filter(|end| before.starts_with(&field[..*end])).map_or(0, |end| end + 2);
        push(pieces, false, &new[at..start + name_len]);
        push(pieces, field != before, &field[name_len..]);
        at = start + field.len();
    }
    push(pieces, false, &new[at..]);
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the text with its changes in brackets.
    fn marked(before: &str, now: &str) -> Option<String> {
        let piece = |(changed, text): (bool, String)| if changed { format!("[{text}]") } else { text };
        changes(before, now).map(|pieces| pieces.into_iter().map(piece).collect())
    }

    #[test]
    fn marks_only_the_value_that_changed() {
        let before = "Topic: orders\tPartitionCount: 2\n\tPartition: 0\tLeader: 2\tIsr: 2,3,1\n\tPartition: 1\tLeader: 3\tIsr: 3,1,2\n";
        let now = "Topic: orders\tPartitionCount: 2\n\tPartition: 0\tLeader: 3\tIsr: 3,1\n\tPartition: 1\tLeader: 3\tIsr: 3,1\n";
        let expected = "Topic: orders\tPartitionCount: 2\n\tPartition: 0\tLeader: [3]\tIsr: [3,1]\n\tPartition: 1\tLeader: 3\tIsr: [3,1]";
        assert_eq!(marked(before, now).as_deref(), Some(expected));
    }

    #[test]
    fn compares_each_row_with_its_earlier_version() {
        let before = "GROUP    TOPIC   PARTITION  LAG\nbilling  orders  0          23\nbilling  orders  1          1";
        let now = "GROUP    TOPIC   PARTITION  LAG\nbilling  orders  1          1\nbilling  orders  0          4";
        let expected =
            "GROUP    TOPIC   PARTITION  LAG\nbilling  orders  1          1\nbilling  orders  0          [4]";
        assert_eq!(marked(before, now).as_deref(), Some(expected));
    }

    #[test]
    fn marks_all_of_a_new_line() {
        assert_eq!(marked("orders\n", "orders\npayments\n").as_deref(), Some("orders\n[payments]"));
        assert_eq!(marked("12", "17").as_deref(), Some("[17]"));
    }

    #[test]
    fn marks_nothing_when_nothing_changed() {
        assert_eq!(marked("orders\n", "orders\n"), None);
        assert_eq!(marked("", "orders\n"), None, "there was no earlier output");
        assert_eq!(marked("a\nb", "a"), None, "removed lines aren't marked");
    }
}
