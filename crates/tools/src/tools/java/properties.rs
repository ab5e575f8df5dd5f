//! Parses properties files of `key=value` lines (`java.util.Properties.load`).

/// Parses a properties file. If a key is repeated, the last value wins.
pub(in crate::tools) fn parse_properties(text: &str) -> Vec<(String, String)> {
    let mut found: Vec<(String, String)> = Vec::new();
    for (_, key, value) in numbered_properties(text) {
        found.retain(|(known, _)| *known != key);
        found.push((key, value));
    }
    found
}

/// Returns every property in file order, as its 1-based line number, key, and value.
pub fn numbered_properties(text: &str) -> Vec<(u32, String, String)> {
    let mut found = Vec::new();
    let mut lines = (1..).zip(text.lines());
    while let Some((number, line)) = lines.next() {
        let start = line.trim_start();
        if start.is_empty() || start.starts_with(['#', '!']) {
            continue;
        }
        let mut logical = start.to_owned();
        while logical.chars().rev().take_while(|c| *c == '\\').count() % 2 == 1 {
            logical.pop();
            match lines.next() {
                Some((_, next)) => logical.push_str(next.trim_start()),
                None => break,
            }
        }
        let (key, value) = split_property(&logical);
        found.push((number, key, value));
    }
    found
}

/// Splits a line into a key and a value at the first unescaped `=`, `:`, or whitespace.
fn split_property(line: &str) -> (String, String) {
    let mut escaped = false;
    let end = line.char_indices().find(|(_, c)| {
        let is_separator = !escaped && (matches!(c, '=' | ':') || c.is_whitespace());
        escaped = *c == '\\' && !escaped;
        is_separator
    });
    let Some((end, _)) = end else { return (unescape(line), String::new()) };
    let rest = line[end..].trim_start();
    let value = rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start();
    (unescape(&line[..end]), unescape(value))
}

fn unescape(text: &str) -> String {
    let mut plain = String::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        match c {
            '\\' => match chars.next() {
                Some('t') => plain.push('\t'),
                Some('n') => plain.push('\n'),
                Some('r') => plain.push('\r'),
                Some('f') => plain.push('\u{c}'),
                Some('u') => {
                    let code: String = chars.by_ref().take(4).collect();
                    plain.extend(u32::from_str_radix(&code, 16).ok().and_then(char::from_u32));
                }
                Some(other) => plain.push(other),
                None => {}
            },
            c => plain.push(c),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    #[test]
    fn parses_properties_like_java() {
        let text =
            "# a comment\n  retention.ms = 1000\ncleanup.policy:compact\\\n  ,delete\n\nempty\na\\=b c\na\\=b d\n";
        let found = super::parse_properties(text);
        let pairs: Vec<(&str, &str)> = found.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        assert_eq!(
            pairs,
            [("retention.ms", "1000"), ("cleanup.policy", "compact,delete"), ("empty", ""), ("a=b", "d")]
        );
    }
}
