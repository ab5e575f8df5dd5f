//! The terminal's command history, which persists across visits and can be searched.

use crate::browser::keep;

const KEPT: &str = "terrarium-lines";

/// The maximum number of stored commands.
const MOST: usize = 500;

pub(super) struct CommandHistory {
    lines: Vec<String>,
    /// How many commands back the recalled one is, and what the user had typed before recalling it.
    back: usize,
    draft: String,
}

impl CommandHistory {
    /// Loads the stored history.
    pub(super) fn new() -> Self {
        Self { lines: keep::get(KEPT).unwrap_or_default(), back: 0, draft: String::new() }
    }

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

    /// Returns the previous command, or the next one if `back` is `false`. `now` is the current input.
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

    /// Returns the distinct commands that contain `text`, newest first.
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
