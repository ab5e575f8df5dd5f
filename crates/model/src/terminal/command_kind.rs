//! Recognizes the few commands that the page handles differently from the rest, without the engine's parser.

use super::tool_called;
use crate::base::SimDuration;
use crate::base::syntax::pasted::without_prompt;
use crate::base::syntax::source::{Item, read};

/// What kind of command a line is. The command may be invalid, because only the engine checks its arguments.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum CommandKind {
    /// `run 10s`.
    Run(SimDuration),
    /// `run until PREDICATE`, with the predicate's text.
    Until(String),
    Break,
    /// `input TEXT`, for a running tool.
    Input(String),
    /// `input --end` or `interrupt`.
    EndInput,
    /// A line that starts with one of Kafka's tools.
    Tool(&'static str),
    /// `show` or `expect`.
    Inspect,
    AddConsumer,
    CloneConsumer,
    Restart,
    #[default]
    Other,
}

impl CommandKind {
    pub fn of(line: &str) -> Self {
        Self::parse(line).unwrap_or_default()
    }

    /// Returns whether the command lets time pass.
    pub fn is_wait(&self) -> bool {
        matches!(self, Self::Run(_) | Self::Until(_))
    }

    pub fn controls_time(&self) -> bool {
        self.is_wait() || *self == Self::Break
    }

    pub fn is_tool(&self) -> bool {
        matches!(self, Self::Tool(_))
    }

    fn parse(line: &str) -> Option<Self> {
        // A tool's input is raw text, so it may have unmatched quotes.
        if let Some(text) = line.strip_prefix("input ") {
            return Some(if text == "--end" { Self::EndInput } else { Self::Input(text.into()) });
        }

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
            ["interrupt"] => Some(Self::EndInput),
            ["show" | "expect", ..] => Some(Self::Inspect),
            ["consumer", ..] => Some(Self::AddConsumer),
            ["clone", ..] => Some(Self::CloneConsumer),
            ["restart", ..] => Some(Self::Restart),
            _ => tool_called(words.first()?).map(Self::Tool),
        }
    }
}
