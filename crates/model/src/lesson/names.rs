//! Renames a lesson's clients, topics, and groups for learners who retake it.
//!
//! The seed determines the names, so the page shows exactly what was checked with that seed. Seed 1 uses the author's
//! names. Only whole words are replaced: `shipping` and `shipping2` change together, but `delivery.timeout.ms` is
//! unaffected. Group members are assigned partitions in name order, so every column must sort in the same order as the
//! first.

pub const NAME_SET_COUNT: usize = 3;

/// Client names. These are replaced everywhere, even in button labels such as `Start shipping`.
pub const CLIENT_NAMES: [[&str; NAME_SET_COUNT]; 4] = [
    ["billing", "cashier", "office"],
    ["checkout", "cart", "kiosk"],
    ["shipping", "delivery", "packing"],
    ["statistics", "reporting", "research"],
];

/// Topic and group names. Outside commands and backticks, these are ordinary words (`three orders`) and aren't
/// replaced.
pub const TOPICS_AND_GROUPS: [[&str; NAME_SET_COUNT]; 3] =
    [["orders", "sales", "purchases"], ["parcels", "packages", "boxes"], ["bills", "invoices", "receipts"]];

/// Returns a lesson's text with the names and `vary` values for a seed.
pub fn text_for_seed(text: &str, seed: u64) -> String {
    let (text, set) =
        (&super::substitute_for_seed(text, seed), (seed.saturating_sub(1) % NAME_SET_COUNT as u64) as usize);
    if set == 0 || uses_replacement_name(text) {
        return text.clone();
    }
    let mut out: String = text.lines().map(|line| rename_line(line, set) + "\n").collect();
    if !text.ends_with('\n') {
        out.pop();
    }
    out
}

/// Returns `true` if the text already uses a replacement name, so that renaming would give two things the same name.
/// Part of a setting's name, as in `delivery.timeout.ms`, doesn't count.
fn uses_replacement_name(text: &str) -> bool {
    let replacements = || CLIENT_NAMES.iter().chain(&TOPICS_AND_GROUPS).flat_map(|names| &names[1..]);
    let mut words = text.split(|c: char| !c.is_alphanumeric() && c != '_' && c != '.');
    words.any(|word| replacements().any(|other| *other == word.trim_matches('.')))
}

/// Renames one line, treating it as code except for the parts that the learner reads.
fn rename_line(line: &str, set: usize) -> String {
    let keyword = line.split_whitespace().next().unwrap_or_default();
    match keyword {
        _ if line.starts_with('>') => rename_prose(line, set),
        "lesson" | "mark" | "bet" | "option" | "act" | "look" | "why" | "task" | "hint" | "answer" | "goal"
        | "keep" => rename_quoted(line, set, usize::MAX),
        // A command or an anchor follows the label, and may have its own quotes.
        "offer" | "step" | "click" => rename_quoted(line, set, 1),
        "with" => match line.split_once("--says") {
            Some((changes, description)) => {
                format!("{}--says{}", rename_code(changes, set), rename_prose(description, set))
            }
            None => rename_code(line, set),
        },
        _ => rename_code(line, set),
    }
}

/// Renames the first `max_prose_strings` quoted strings as prose, and the rest as code. Everything after `--if` or `--chain` is
/// code, because their values extend to the end of the line.
fn rename_quoted(line: &str, set: usize, max_prose_strings: usize) -> String {
    let end = ["--if ", "--chain "].iter().filter_map(|flag| Some(line.rfind(flag)? + flag.len())).min();
    let (head, rest) = line.split_at(end.filter(|_| max_prose_strings > 1).unwrap_or(line.len()));
    let piece = |(n, piece): (usize, &str)| {
        if n % 2 == 1 && n / 2 < max_prose_strings { rename_prose(piece, set) } else { rename_code(piece, set) }
    };
    let renamed: Vec<String> = head.split('"').enumerate().map(piece).collect();
    renamed.join("\"") + &rename_code(rest, set)
}

/// Renames prose. Topic and group names are replaced only inside backticks and `{…}` expressions.
fn rename_prose(text: &str, set: usize) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(at) = rest.find(['`', '{']) {
        let end = if rest[at..].starts_with('`') { '`' } else { '}' };
        let Some(length) = rest[at + 1..].find(end) else { break };
        out += &replace_names(&rest[..at], set, &CLIENT_NAMES);
        out += &rename_code(&rest[at..at + length + 2], set);
        rest = &rest[at + length + 2..];
    }
    out + &replace_names(rest, set, &CLIENT_NAMES)
}

fn rename_code(text: &str, set: usize) -> String {
    replace_names(&replace_names(text, set, &CLIENT_NAMES), set, &TOPICS_AND_GROUPS)
}

/// Replaces `names` in the text. A name is a whole word, optionally followed by a number.
fn replace_names(text: &str, set: usize, names: &[[&str; NAME_SET_COUNT]]) -> String {
    let is_word_char = |c: char| c.is_alphanumeric() || c == '_';
    let mut out = String::new();
    let mut rest = text;
    while let Some(from) = rest.find(is_word_char) {
        let length = rest[from..].find(|c| !is_word_char(c)).unwrap_or(rest.len() - from);
        let word = &rest[from..from + length];
        let stem = word.trim_end_matches(|c: char| c.is_ascii_digit());
        let replacement = names.iter().find(|variants| variants[0] == stem).map_or(stem, |variants| variants[set]);
        out += &rest[..from];
        out += replacement;
        out += &word[stem.len()..];
        rest = &rest[from + length..];
    }
    out + rest
}
