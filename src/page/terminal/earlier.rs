//! The lines that somebody typed, kept over visits: to go back to, and to search.

use crate::browser::keep;

const KEPT: &str = "terrarium-lines";

/// How many are kept.
const MOST: usize = 500;

/// See the module.
pub(super) struct Earlier {
    lines: Vec<String>,
    /// How many lines back the one is that is filled in, and what stood there before.
    back: usize,
    draft: String,
}

impl Earlier {
    /// As earlier visits left them.
    pub(super) fn new() -> Self {
        Self { lines: keep::get(KEPT).unwrap_or_default(), back: 0, draft: String::new() }
    }

    /// Another line was typed.
    pub(super) fn add(&mut self, line: &str) {
        self.back = 0;
        if self.lines.last().is_some_and(|last| last == line) {
            return;
        }
        self.lines.push(line.to_owned());
        let many = self.lines.len().saturating_sub(MOST);
        self.lines.drain(..many);
        keep::set(KEPT, &self.lines);
    }

    /// The line before the one that is filled in, or with `false` the one after it; `now` stands there.
    pub(super) fn step(&mut self, back: bool, now: &str) -> String {
        if self.back == 0 {
            self.draft = now.to_owned();
        }
        self.back = if back { (self.back + 1).min(self.lines.len()) } else { self.back.saturating_sub(1) };
        match self.back {
            0 => self.draft.clone(),
            back => self.lines[self.lines.len() - back].clone(),
        }
    }

    /// The lines that hold a text, the last one first, each once.
    pub(super) fn search(&self, text: &str) -> Vec<String> {
        let mut found: Vec<String> = Vec::new();
        for line in self.lines.iter().rev().filter(|line| line.contains(text)) {
            if !found.contains(line) {
                found.push(line.clone());
            }
            if found.len() == 20 {
                break;
            }
        }
        found
    }
}
