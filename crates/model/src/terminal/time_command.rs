//! Recognizes the few commands that the page handles differently from the rest, without the engine's parser.

use crate::base::SimDuration;
use crate::base::syntax::pasted::without_prompt;
use crate::base::syntax::source::{Item, read};

/// A command that controls time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TimeCommand {
    /// `run 10s`.
    Run(SimDuration),
    /// `run until PREDICATE`, with the predicate's text. The predicate may be invalid.
    Until(String),
    /// A `break` command, which may be invalid.
    Break,
}

impl TimeCommand {
    /// Returns `None` for any other command.
    pub fn parse(line: &str) -> Option<Self> {
        let [Item::Command(source)] = &read(line).ok()?[..] else { return None };
        let text: String = source.chars.iter().map(|it| it.c).collect();
        let text = without_prompt(&text);
        let words: Vec<&str> = text.split_whitespace().map(|word| word.trim_matches(['"', '\''])).collect();
        match words[..] {
            ["break", ..] => Some(Self::Break),
            ["run", "until", .., "within", _] => {
                Some(Self::Until(text.split_once("until")?.1.rsplit_once("within")?.0.trim().into()))
            }
            ["run", "until", ..] => Some(Self::Until(text.split_once("until")?.1.trim().into())),
            ["run", duration] if source.stdin.is_none() => duration.parse().ok().map(Self::Run),
            ["sleep", duration] if source.stdin.is_none() => {
                duration.parse().or_else(|_| format!("{duration}s").parse()).ok().map(Self::Run)
            }
            _ => None,
        }
    }
}
