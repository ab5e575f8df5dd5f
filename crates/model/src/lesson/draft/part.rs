//! One part of a lesson: a keyword line and the lines below it. Splits the line into words and joins them again.

use super::super::syntax::read_token;
use super::Phase;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Part {
    pub(super) line: String,
    /// Prose lines and commands. A command with continuation lines is one entry.
    pub(super) body: Vec<String>,
}

/// A word in a keyword line.
pub(super) struct Word {
    pub(super) text: String,
    pub(super) is_quoted: bool,
    /// The column where the text starts, counted from 1.
    pub(super) column: u32,
}

pub(super) fn keyword_of(line: &str) -> &str {
    line.split_whitespace().next().unwrap_or_default()
}

/// Returns a test for prose and `cast` lines, which has to see every line in order. A `homework` line belongs with the
/// line above it.
fn prose_or_cast_test() -> impl FnMut(&str) -> bool {
    let mut is_prose_or_cast = false;
    move |line| {
        if keyword_of(line) != "homework" {
            is_prose_or_cast = line.starts_with('>') || keyword_of(line) == "cast";
        }
        is_prose_or_cast
    }
}

/// Returns `true` if the flag's value extends to the end of the line.
pub(super) fn takes_rest_of_line(flag: &str) -> bool {
    matches!(flag, "--if" | "--chain")
}

impl Part {
    pub(super) fn line_count(&self) -> u32 {
        let below = self.body.iter().map(|entry| entry.lines().count().max(1) as u32);
        u32::from(!self.line.is_empty()) + below.sum::<u32>()
    }

    pub(super) fn keyword(&self) -> &str {
        keyword_of(&self.line)
    }

    pub(super) fn phase(&self) -> Option<Phase> {
        match self.keyword() {
            "lesson" | "mark" => Some(Phase::SetUp),
            "act" => Some(Phase::Act),
            "solution" => Some(Phase::Task),
            _ => None,
        }
    }

    pub(super) fn prose_lines(&self) -> impl Iterator<Item = &str> {
        self.body.iter().filter_map(|line| line.strip_prefix('>')).map(str::trim)
    }

    pub(super) fn set_prose(&mut self, text: &str) {
        if self.prose_lines().eq(text.lines()) {
            return;
        }
        let at = self.body.iter().position(|line| line.starts_with('>')).unwrap_or(0);
        self.body.retain(|line| !line.starts_with('>'));
        let texts = text.lines().filter(|line| !line.trim().is_empty()).map(|line| format!("> {}", line.trim()));
        self.body.splice(at..at, texts);
    }

    /// Returns the words of the `cast` lines.
    pub(super) fn cast(&self) -> String {
        let lines = self.body.iter().filter(|line| keyword_of(line) == "cast");
        lines.flat_map(|line| line.split_whitespace().skip(1)).collect::<Vec<_>>().join(" ")
    }

    pub(super) fn set_cast(&mut self, words: &str) {
        self.body.retain(|line| keyword_of(line) != "cast");
        if !words.trim().is_empty() {
            let at =
                self.body.iter().take_while(|line| line.starts_with('>') || keyword_of(line) == "homework").count();
            self.body.insert(at, format!("cast {}", words.trim()));
        }
    }

    /// Returns the delimiter that ends a `solution` block.
    pub(super) fn block_delimiter(&self) -> Option<&str> {
        self.line.rsplit_once("<<").filter(|_| self.keyword() == "solution").map(|(_, end)| end.trim())
    }

    pub(super) fn commands(&self) -> impl Iterator<Item = &str> {
        let mut is_prose_or_cast = prose_or_cast_test();
        let is_command = move |line: &&str| {
            !is_prose_or_cast(line) && !line.trim().is_empty() && self.block_delimiter() != Some(line.trim())
        };
        self.body.iter().map(String::as_str).filter(is_command)
    }

    pub(super) fn set_commands(&mut self, lines: Vec<String>) {
        if self.commands().eq(lines.iter().map(String::as_str)) {
            return;
        }
        let end = self.block_delimiter().map(str::to_owned);
        let trailing_blank_lines = self.body.iter().rev().take_while(|line| line.trim().is_empty()).count();
        let mut is_prose_or_cast = prose_or_cast_test();
        self.body.retain(|line| is_prose_or_cast(line));
        self.body.extend(lines);
        self.body.extend(end);
        self.body.extend(std::iter::repeat_n(String::new(), trailing_blank_lines));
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
            let is_rest_of_line = words.last().is_some_and(|word| !word.is_quoted && takes_rest_of_line(&word.text));
            let (text, from, next) = if is_rest_of_line { rest() } else { read_token(&chars, at).unwrap_or_else(rest) };
            words.push(Word { text, is_quoted: from > at, column: from as u32 + 1 });
            at = next;
        }
        words
    }

    pub(super) fn set_words(&mut self, words: &[Word]) {
        let mut line = self.keyword().to_owned();
        for Word { text, is_quoted, .. } in words {
            line += &if *is_quoted { format!(" \"{text}\"") } else { format!(" {text}") };
        }
        self.line = line;
    }
}
