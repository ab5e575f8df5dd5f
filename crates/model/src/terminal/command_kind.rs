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
    /// A line that starts with one of the `kafka-*` tools.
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
        // A tool's input is raw text, so it may have unmatched quotes.
        if let Some(text) = line.strip_prefix("input ") {
            return if text == "--end" { Self::EndInput } else { Self::Input(text.into()) };
        }

        match without_prompt(line.trim_start()).split_whitespace().next().unwrap_or_default() {
            "run" | "sleep" => Self::parse_wait(line).unwrap_or_default(),
            "break" => Self::Break,
            "interrupt" => Self::EndInput,
            "show" | "expect" => Self::Inspect,
            "consumer" => Self::AddConsumer,
            "clone" => Self::CloneConsumer,
            "restart" => Self::Restart,
            other => tool_called(other).filter(|tool| tool.starts_with("kafka-")).map_or(Self::Other, Self::Tool),
        }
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

    fn parse_wait(line: &str) -> Option<Self> {
        let [Item::Command(source)] = &read(line).ok()?[..] else { return None };
        let text: String = source.chars.iter().map(|it| it.c).collect();
        let text = without_prompt(&text);
        let words: Vec<&str> = text.split_whitespace().map(|word| word.trim_matches(['"', '\''])).collect();
        match words[..] {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_command_keeps_its_kind_and_curl_is_not_a_kafka_tool() {
        assert_eq!(CommandKind::of("break when key o'brien is read"), CommandKind::Break);
        assert_eq!(CommandKind::of("$ bin/kafka-topics.sh --topic 'a"), CommandKind::Tool("kafka-topics"));
        assert_eq!(CommandKind::of("curl localhost:8083"), CommandKind::Other);
    }
}
