//! The keywords and quoting of lesson files, which drafts and the parser in the `watch` crate share.

use crate::base::syntax::Continuation;

/// The keywords that start a lesson's lines.
pub const LESSON_KEYWORDS: [&str; 14] =
    ["lesson", "mark", "bet", "option", "with", "act", "look", "why", "task", "offer", "hint", "slip", "solution", ">"];

/// The keywords that start the lines of a lesson's tour. They aren't in [`LESSON_KEYWORDS`], because its length is part of its
/// type.
pub const TOUR_KEYWORDS: [&str; 2] = ["cast", "step"];

/// Reads the word or quoted string at `at`. Returns its text, where that starts, and where the next one can start.
pub fn read_token(chars: &[char], at: usize) -> Option<(String, usize, usize)> {
    if chars[at] == '"' {
        let length = chars[at + 1..].iter().position(|c| *c == '"')?;
        return Some((chars[at + 1..at + 1 + length].iter().collect(), at + 1, at + length + 2));
    }
    let length = chars[at..].iter().take_while(|c| !c.is_whitespace()).count();
    Some((chars[at..at + length].iter().collect(), at, at + length))
}

/// The keywords that format 2 added.
pub const FORMAT_2_KEYWORDS: [&str; 6] = ["answer", "real", "goal", "keep", "vary", "choose"];

/// Returns the tag that closes a block, if this line opens one with `<<TAG`.
pub fn block_end(line: &str) -> Option<&str> {
    let (before, tag) = line.rsplit_once("<<")?;
    let opens = match line.split_whitespace().next()? {
        "slip" | "solution" | "real" => true,
        "offer" => before.trim_end().ends_with('"') && before.matches('"').count() == 2,
        _ => false,
    };
    opens.then(|| tag.trim())
}

/// Splits lines into commands. A command can continue over several lines.
pub fn split_commands(text: &str) -> Vec<String> {
    let mut commands: Vec<String> = Vec::new();
    let (mut command, mut is_open) = (Continuation::default(), false);
    for line in text.lines() {
        match commands.last_mut().filter(|_| is_open) {
            Some(last) => last.extend(["\n", line]),
            None => commands.push(line.to_owned()),
        }
        is_open = command.continues_after(line);
    }
    commands
}
