//! One part of a lesson: a keyword line and the lines below it. Splits the line into words and joins them again.

use super::super::syntax::piece;
use super::Phase;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Part {
    pub(super) line: String,
    /// Prose lines and commands. A command with continuation lines is one entry.
    pub(super) below: Vec<String>,
}

/// A word in a keyword line.
pub(super) struct Word {
    pub(super) text: String,
    pub(super) is_quoted: bool,
    /// The column where the text starts, counted from 1.
    pub(super) column: u32,
}

pub(super) fn verb_of(line: &str) -> &str {
    line.split_whitespace().next().unwrap_or_default()
}

fn is_prose_or_cast(line: &str) -> bool {
    line.starts_with('>') || verb_of(line) == "cast"
}

/// Returns `true` if the flag's value extends to the end of the line.
pub(super) fn is_last(flag: &str) -> bool {
    matches!(flag, "--if" | "--chain")
}

impl Part {
    /// Returns the number of lines in the part.
    pub(super) fn lines(&self) -> u32 {
        let below = self.below.iter().map(|unit| unit.lines().count().max(1) as u32);
        u32::from(!self.line.is_empty()) + below.sum::<u32>()
    }

    pub(super) fn verb(&self) -> &str {
        verb_of(&self.line)
    }

    pub(super) fn phase(&self) -> Option<Phase> {
        match self.verb() {
            "lesson" | "mark" => Some(Phase::SetUp),
            "act" => Some(Phase::Act),
            "solution" => Some(Phase::Task),
            _ => None,
        }
    }

    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        self.below.iter().filter_map(|line| line.strip_prefix('>')).map(str::trim)
    }

    pub(super) fn set_texts(&mut self, text: &str) {
        let at = self.below.iter().position(|line| line.starts_with('>')).unwrap_or(0);
        self.below.retain(|line| !line.starts_with('>'));
        let texts = text.lines().filter(|line| !line.trim().is_empty()).map(|line| format!("> {}", line.trim()));
        self.below.splice(at..at, texts);
    }

    /// Returns the words of the `cast` lines.
    pub(super) fn cast(&self) -> String {
        let lines = self.below.iter().filter(|line| verb_of(line) == "cast");
        lines.flat_map(|line| line.split_whitespace().skip(1)).collect::<Vec<_>>().join(" ")
    }

    pub(super) fn set_cast(&mut self, words: &str) {
        self.below.retain(|line| verb_of(line) != "cast");
        if !words.trim().is_empty() {
            let at = self.below.iter().take_while(|line| line.starts_with('>')).count();
            self.below.insert(at, format!("cast {}", words.trim()));
        }
    }

    /// Returns the delimiter that ends a `solution` block.
    pub(super) fn end(&self) -> Option<&str> {
        self.line.rsplit_once("<<").filter(|_| self.verb() == "solution").map(|(_, end)| end.trim())
    }

    pub(super) fn commands(&self) -> impl Iterator<Item = &str> {
        let is_command =
            |line: &&str| !is_prose_or_cast(line) && !line.trim().is_empty() && self.end() != Some(line.trim());
        self.below.iter().map(String::as_str).filter(is_command)
    }

    pub(super) fn set_commands(&mut self, lines: Vec<String>) {
        if self.commands().eq(lines.iter().map(String::as_str)) {
            return;
        }
        let end = self.end().map(str::to_owned);
        let after = self.below.iter().rev().take_while(|line| line.trim().is_empty()).count();
        self.below.retain(|line| is_prose_or_cast(line));
        self.below.extend(lines);
        self.below.extend(end);
        self.below.extend(std::iter::repeat_n(String::new(), after));
    }

    /// Returns the words after the keyword.
    pub(super) fn words(&self) -> Vec<Word> {
        let chars: Vec<char> = self.line.chars().collect();
        let mut at = chars.iter().position(|c| c.is_whitespace()).unwrap_or(chars.len());
        let mut words: Vec<Word> = Vec::new();
        while at < chars.len() {
            if chars[at].is_whitespace() {
                at += 1;
                continue;
            }
            let rest = || (chars[at..].iter().collect::<String>().trim_end().to_owned(), at, chars.len());
            let goes_on = words.last().is_some_and(|word| !word.is_quoted && is_last(&word.text));
            let (text, from, next) = if goes_on { rest() } else { piece(&chars, at).unwrap_or_else(rest) };
            words.push(Word { text, is_quoted: from > at, column: from as u32 + 1 });
            at = next;
        }
        words
    }

    pub(super) fn set_words(&mut self, words: &[Word]) {
        let mut line = self.verb().to_owned();
        for Word { text, is_quoted, .. } in words {
            line += &if *is_quoted { format!(" \"{text}\"") } else { format!(" {text}") };
        }
        self.line = line;
    }
}
