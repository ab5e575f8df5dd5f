//! The terminal's command history, which persists across visits and can be searched.

use crate::browser::local_storage;

const STORAGE_KEY: &str = "terrarium-lines";

const MAX_COMMANDS: usize = 500;

pub(super) struct CommandHistory {
    lines: Vec<String>,
    /// How many commands back the recalled one is, and what the user had typed before recalling it.
    steps_back: usize,
    draft: String,
}

impl CommandHistory {
    /// Loads the stored history.
    pub(super) fn new() -> Self {
        Self { lines: local_storage::get(STORAGE_KEY).unwrap_or_default(), steps_back: 0, draft: String::new() }
    }

    pub(super) fn add(&mut self, line: &str) {
        self.steps_back = 0;
        if self.lines.last().is_some_and(|last| last == line) {
            return;
        }
        self.lines.push(line.to_owned());
        let excess = self.lines.len().saturating_sub(MAX_COMMANDS);
        self.lines.drain(..excess);
        local_storage::set(STORAGE_KEY, &self.lines);
    }

    /// Returns the previous command, or the next one if `is_backward` is `false`. `input` is the current input.
    pub(super) fn recall(&mut self, is_backward: bool, input: &str) -> String {
        if self.steps_back == 0 {
            self.draft = input.to_owned();
        }
        self.steps_back =
            if is_backward { (self.steps_back + 1).min(self.lines.len()) } else { self.steps_back.saturating_sub(1) };
        match self.steps_back {
            0 => self.draft.clone(),
            steps => self.lines[self.lines.len() - steps].clone(),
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
