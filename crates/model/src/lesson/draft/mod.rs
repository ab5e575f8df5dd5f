//! A lesson that is being edited: its text, and the form fields that map onto it.
//!
//! The text is the source of truth. Each field is a location in the text, and setting a field changes only its line, so
//! authors who edit the text directly keep their own formatting. Text that isn't a valid lesson yet still has fields,
//! but they are empty.

mod field;
mod part;

pub use field::Field;

use super::syntax::{FORMAT_2_KEYWORDS, LESSON_KEYWORDS, block_end};
use crate::base::Sort;
use crate::base::syntax::{Continuation, Position};
use field::Slot;
use part::{Part, Word, takes_rest_of_line};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draft {
    /// The lesson's keyword lines, each with the lines below it. The first part has no keyword line.
    parts: Vec<Part>,
}

/// The phase of a lesson that a command belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Phase {
    /// It has already run when the learner opens the lesson.
    SetUp,
    /// It's part of the action that the learner watches.
    Act,
    /// It solves the task.
    Task,
}

/// The default `--chain`, which has causes in every cluster.
const DEFAULT_CHAIN: &str = "controller()";

const NEW_LESSON_TEXT: &str = "lesson mine \"\" --minutes 5 --terms \"\" --stage topic:orders\n\nbet \"\"\n\nact \"\"\n\nlook \"\"\n\
    why \"\" --chain controller()\n";

impl Default for Draft {
    fn default() -> Self {
        Self::read(NEW_LESSON_TEXT)
    }
}

impl Draft {
    /// Splits text into parts. Accepts any text.
    pub fn read(text: &str) -> Self {
        let mut lines = text.lines();
        let mut parts = vec![Part::default()];
        while let Some(line) = lines.next() {
            let keyword = line.split_whitespace().next().unwrap_or_default();
            // A `cast` line can be anywhere in the setup, so it stays with the prose and commands around it.
            let starts_part = keyword == "step"
                || FORMAT_2_KEYWORDS.contains(&keyword)
                || (keyword != ">" && LESSON_KEYWORDS.contains(&keyword));
            // Every line of a block belongs to this part, even if it starts with a keyword.
            let end = block_end(line);
            if starts_part {
                parts.push(Part { line: line.to_owned(), body: Vec::new() });
            }
            let below = &mut parts.last_mut().expect("`parts` is never empty").body;
            if starts_part && end.is_none() {
                continue;
            }
            let mut pending_line = (!starts_part).then(|| line.to_owned());
            loop {
                let text = match pending_line.take() {
                    Some(text) => text,
                    None => match lines.next() {
                        Some(line) => line.to_owned(),
                        None => break,
                    },
                };
                let mut text = text;
                let mut command = Continuation::default();
                let mut is_open = keyword != "real" && command.continues_after(&text);
                while is_open && let Some(next_line) = lines.next() {
                    text.extend(["\n", next_line]);
                    is_open = command.continues_after(next_line);
                }
                let is_end = end.is_none_or(|end| text.trim() == end);
                below.push(text);
                if is_end {
                    break;
                }
            }
        }
        Self { parts }
    }

    pub fn text(&self) -> String {
        let line = |part: &Part| (!part.line.is_empty()).then(|| part.line.clone());
        let lines = self.parts.iter().flat_map(|part| line(part).into_iter().chain(part.body.iter().cloned()));
        lines.map(|line| line + "\n").collect()
    }

    /// Returns `true` if the author hasn't changed the default `--chain`.
    pub fn has_default_chain(&self) -> bool {
        self.get(Field::Chain) == DEFAULT_CHAIN
    }

    /// Returns the number of options.
    pub fn options(&self) -> usize {
        self.parts.iter().filter(|part| part.keyword() == "option").count()
    }

    /// Returns the number of declared steps.
    pub fn steps(&self) -> usize {
        self.parts.iter().filter(|part| part.keyword() == "step").count()
    }

    /// Removes a declared step.
    pub fn remove_step(&mut self, nth: usize) {
        if let Some(index) = self.find_part("step", nth) {
            self.remove(index, index + 1);
        }
    }

    pub fn has_task(&self) -> bool {
        self.find_part("task", 0).is_some()
    }

    /// Returns a field's value. Consecutive prose lines are joined with newlines.
    pub fn get(&self, field: Field) -> String {
        let (keyword, nth, slot) = field.location();
        let Some(part) = self.find_part(keyword, nth).map(|at| &self.parts[at]) else { return String::new() };
        let words = part.words();
        match slot {
            Slot::Quoted(nth) => quoted_string_index(&words, nth).map(|at| words[at].text.clone()),
            Slot::Flag(name) => flag_value_index(&words, name).map(|at| words[at].text.clone()),
            Slot::Texts => Some(part.prose_lines().collect::<Vec<_>>().join("\n")),
            Slot::Cast => Some(part.cast()),
            Slot::Commands => None,
        }
        .unwrap_or_default()
    }

    /// Sets a field's value, creating its line if necessary.
    pub fn set(&mut self, field: Field, text: &str) {
        let (keyword, nth, slot) = field.location();
        if text.trim().is_empty() && self.find_part(keyword, nth).is_none() {
            return;
        }
        let part_index = self.find_or_create_part(keyword, nth);
        match slot {
            Slot::Texts => self.parts[part_index].set_prose(text),
            Slot::Quoted(nth) => {
                let mut words = self.parts[part_index].words();
                match quoted_string_index(&words, nth) {
                    Some(word_index) => words[word_index].text = sanitize_for_quotes(text),
                    None => words.push(Word { text: sanitize_for_quotes(text), is_quoted: true, column: 0 }),
                }
                self.parts[part_index].set_words(&words);
            }
            Slot::Flag(name) => {
                let mut words = self.parts[part_index].words();
                let is_quoted = matches!(name, "--reason" | "--says" | "--figure");
                let text = if is_quoted {
                    sanitize_for_quotes(text)
                } else {
                    text.split_whitespace().collect::<Vec<_>>().join(" ")
                };
                let flag = words.iter().position(|word| !word.is_quoted && word.text == name);
                if let Some(flag_index) = flag {
                    words.drain(flag_index..(flag_index + 2).min(words.len()));
                }
                // `--reason` is required, so keep the flag even when it's empty.
                if !text.is_empty() || name == "--reason" {
                    let last = words.iter().position(|word| !word.is_quoted && takes_rest_of_line(&word.text));
                    let insert_at = flag.or(last.filter(|_| !takes_rest_of_line(name))).unwrap_or(words.len());
                    words.insert(insert_at, Word { text, is_quoted, column: 0 });
                    words.insert(insert_at, Word { text: name.to_owned(), is_quoted: false, column: 0 });
                }
                self.parts[part_index].set_words(&words);
            }
            Slot::Cast => self.parts[part_index].set_cast(&sanitize_for_quotes(text)),
            Slot::Commands => {}
        }
    }

    /// Returns all commands with their phases.
    pub fn commands(&self) -> Vec<(Phase, String)> {
        let commands_of =
            |(phase, part): (Phase, &Part)| part.commands().map(|line| (phase, line.to_owned())).collect::<Vec<_>>();
        self.parts.iter().filter_map(|part| Some((part.phase()?, part))).flat_map(commands_of).collect()
    }

    /// Replaces all commands, putting each one in the part for its phase.
    pub fn set_commands(&mut self, commands: Vec<(Phase, String)>) {
        let keywords = [(Phase::SetUp, "lesson"), (Phase::Act, "act"), (Phase::Task, "solution")];
        for (phase, keyword) in keywords {
            let mut phase_commands: Vec<String> = commands
                .iter()
                .filter(|(command_phase, _)| *command_phase == phase)
                .map(|(_, line)| line.clone())
                .collect();
            if phase == Phase::Task && !phase_commands.is_empty() {
                self.find_or_create_part("task", 0);
            }
            if self.find_part(keyword, 0).is_none() && phase_commands.is_empty() {
                continue;
            }
            self.find_or_create_part(keyword, 0);
            let last =
                self.parts.iter().rposition(|part| part.phase() == Some(phase)).expect("the part was just created");
            for (index, part) in self.parts.iter_mut().enumerate().filter(|(_, part)| part.phase() == Some(phase)) {
                part.set_commands(if index == last { std::mem::take(&mut phase_commands) } else { Vec::new() });
            }
        }
    }

    /// Makes the command at index `at` the first one of `phase`, which is the act or the task's solution.
    pub fn begin(&mut self, phase: Phase, at: usize) {
        let phase_at = |n: usize, old: Phase| match (n >= at, old < phase) {
            (true, true) => phase,
            (false, false) => {
                if phase == Phase::Task {
                    Phase::Act
                } else {
                    Phase::SetUp
                }
            }
            _ => old,
        };
        self.set_commands(
            self.commands().into_iter().enumerate().map(|(n, (old, line))| (phase_at(n, old), line)).collect(),
        );
        if phase == Phase::Task {
            self.add_offer_buttons();
        }
    }

    /// Offers the solution's commands as buttons, unless the task already has some.
    fn add_offer_buttons(&mut self) {
        if self.find_part("offer", 0).is_some() {
            return;
        }
        let commands = self.commands().into_iter().filter(|(phase, line)| {
            *phase == Phase::Task && !line.starts_with("run ") && !line.starts_with('#') && !line.contains('\n')
        });
        let lines: Vec<String> =
            commands.map(|(_, line)| format!("offer \"{}\" {line}", button_label(&line))).collect();
        let Some(task) = self.find_part("task", 0).filter(|_| !lines.is_empty()) else { return };
        let parts = lines.into_iter().map(|line| Part { line, body: Vec::new() });
        self.parts.splice(task + 1..task + 1, parts);
    }

    pub fn remove_command(&mut self, at: usize) {
        let mut commands = self.commands();
        if at < commands.len() {
            commands.remove(at);
            self.set_commands(commands);
        }
    }

    pub fn add_option(&mut self) {
        self.find_or_create_part("option", self.options());
    }

    /// Removes an option and its `with` lines.
    pub fn remove_option(&mut self, nth: usize) {
        let Some(at) = self.find_part("option", nth) else { return };
        let end = (at + 1..self.parts.len()).find(|at| self.parts[*at].keyword() != "with").unwrap_or(self.parts.len());
        self.remove(at, end);
    }

    /// Removes the task and its commands.
    pub fn remove_task(&mut self) {
        if let Some(at) = self.find_part("task", 0) {
            self.remove(at, self.parts.len());
        }
    }

    fn remove(&mut self, from: usize, to: usize) {
        let removed: Vec<Part> = self.parts.drain(from..to).collect();
        // Keep the blank line before the next part.
        let ends_with_blank_line = |part: &Part| part.body.last().is_some_and(|line| line.trim().is_empty());
        if removed.last().is_some_and(ends_with_blank_line) && !ends_with_blank_line(&self.parts[from - 1]) {
            self.parts[from - 1].body.push(String::new());
        }
    }

    /// Returns a copy with placeholders for everything that a run needs, so that an unfinished lesson can be previewed.
    #[must_use]
    pub fn filled(&self) -> Self {
        let mut out = self.clone();
        let empty = Self::default();
        for keyword in ["lesson", "bet", "act", "look", "why"] {
            if out.find_part(keyword, 0).is_none() {
                let at = out.find_or_create_part(keyword, 0);
                out.parts[at].line.clone_from(
                    &empty.parts[empty.find_part(keyword, 0).expect("the empty lesson has every required part")].line,
                );
            }
        }
        for field in self.missing_predicates() {
            out.set(field, if field == Field::Chain { DEFAULT_CHAIN } else { "time() < 0s" });
        }
        out
    }

    /// Returns the missing predicates, without which the lesson can't be parsed.
    fn missing_predicates(&self) -> Vec<Field> {
        let is_missing = |field: &Field| {
            matches!(field, Field::Holds(_) | Field::Chain | Field::Reached) && self.get(*field).is_empty()
        };
        self.required_fields().filter(is_missing).collect()
    }

    fn required_fields(&self) -> impl Iterator<Item = Field> {
        let has_task = self.has_task();
        let fields = Field::all(self.options().max(2)).into_iter().filter(|field| field.prompt().is_some());
        // In format 2, the steps are the causes.
        let has_chain = self.find_part("lesson", 0).is_none_or(|at| !self.parts[at].line.contains("--format 2"));
        fields.filter(move |field| match field {
            Field::Goal | Field::Reached => has_task,
            Field::Chain => has_chain,
            _ => true,
        })
    }

    /// Returns the required fields that are still empty, with their prompts.
    pub fn missing(&self) -> Vec<(Field, String)> {
        let empty = self.required_fields().filter(|field| self.get(*field).trim().is_empty());
        empty.filter_map(|field| Some((field, field.prompt()?))).collect()
    }

    /// Returns a field's index in the form.
    pub fn order_of(&self, field: Field) -> usize {
        Field::all(self.options().max(2)).iter().position(|it| *it == field).unwrap_or(usize::MAX)
    }

    /// Returns a field's position in the text, or where it would go.
    pub fn place_of(&self, field: Field) -> Position {
        let (keyword, nth, _) = field.location();
        let at = self.find_part(keyword, nth).unwrap_or(self.parts.len());
        let before: u32 = self.parts[..at].iter().map(Part::line_count).sum();
        Position { line: before + u32::from(at < self.parts.len()), column: 1 }
    }

    /// Returns the field at a position in the text.
    pub fn field_at(&self, at: Position) -> Option<Field> {
        let mut line = 1;
        let part = self.parts.iter().enumerate().find_map(|(n, part)| {
            let start = line;
            line += part.line_count();
            (at.line < line).then(|| (n, at.line.saturating_sub(start)))
        });
        let (n, below) = part?;
        let part = &self.parts[n];
        let is_in_part = |field: &Field| {
            let (keyword, nth, _) = field.location();
            self.find_part(keyword, nth) == Some(n)
        };
        let mut fields = Field::all(self.options());
        for n in 0..self.steps() {
            fields.extend([Field::StepTitle(n), Field::StepAnchor(n), Field::StepCaption(n)]);
        }
        let mut fields = fields.into_iter().filter(is_in_part);
        if below > 0 {
            let mut remaining = below;
            let entry = part.body.iter().find(|entry| {
                let lines = entry.lines().count().max(1) as u32;
                remaining = remaining.saturating_sub(lines);
                remaining == 0
            });
            if entry.is_some_and(|entry| entry.starts_with("cast ")) {
                return Some(Field::Cast);
            }
            let is_text = entry.is_some_and(|entry| entry.starts_with('>'));
            let texts = fields.find(|field| field.location().2 == Slot::Texts);
            return texts.filter(|_| is_text).or_else(|| part.phase().map(|_| Field::Commands));
        }
        let words = part.words();
        let column = |field: &Field| match field.location().2 {
            Slot::Quoted(nth) => Some(words[quoted_string_index(&words, nth)?].column),
            Slot::Flag(name) => Some(words[flag_value_index(&words, name)?].column),
            Slot::Texts | Slot::Commands | Slot::Cast => None,
        };
        let mut placed: Vec<(u32, Field)> = fields.filter_map(|field| Some((column(&field)?, field))).collect();
        placed.order_by_key(|(column, _)| *column);
        let last = placed.iter().rev().find(|(column, _)| *column <= at.column.max(1));
        last.or_else(|| placed.first()).map(|(_, field)| *field)
    }

    /// Returns the index of the `nth` part with this keyword. For `with`, `nth` selects the option that it belongs to.
    fn find_part(&self, keyword: &str, nth: usize) -> Option<usize> {
        if keyword == "with" {
            let next = self.find_part("option", nth)? + 1;
            return self.parts.get(next).is_some_and(|part| part.keyword() == keyword).then_some(next);
        }
        let mut matching = self.parts.iter().enumerate().filter(|(_, part)| part.keyword() == keyword);
        matching.nth(nth).map(|(at, _)| at)
    }

    /// Like [`Self::find_part`], but creates a missing part, after all the parts that precede it in a lesson.
    fn find_or_create_part(&mut self, keyword: &'static str, nth: usize) -> usize {
        if let Some(at) = self.find_part(keyword, nth) {
            return at;
        }
        let rank = |keyword: &str| {
            let follows = match keyword {
                "vary" | "choose" => "lesson",
                "step" => "act",
                "answer" => "look",
                "real" => "why",
                "goal" | "keep" => "task",
                other => other,
            };
            LESSON_KEYWORDS.iter().position(|known| *known == follows)
        };
        let at = match keyword {
            "with" => self.find_or_create_part("option", nth) + 1,
            "step" => self.find_or_create_part("look", 0),
            "option" if nth > 0 => {
                let mut at = self.find_or_create_part("option", nth - 1) + 1;
                while self.parts.get(at).is_some_and(|part| part.keyword() == "with") {
                    at += 1;
                }
                at
            }
            _ => self.parts.iter().rposition(|part| rank(part.keyword()) < rank(keyword)).map_or(1, |at| at + 1),
        };
        let (line, below) = match keyword {
            "with" => ("with \"\" for \"\"".to_owned(), vec![]),
            "option" => ("option \"\" --reason \"\"".to_owned(), vec![]),
            "solution" => ("solution <<END".to_owned(), vec!["END".to_owned()]),
            _ => (format!("{keyword} \"\""), vec![]),
        };
        self.parts.insert(at, Part { line, body: below });
        // Keep the blank line directly before the next part.
        let is_continuation = matches!(keyword, "with" | "option" | "step" | "hint" | "solution");
        let before = &mut self.parts[at - 1].body;
        if is_continuation && before.last().is_some_and(|line| line.trim().is_empty()) {
            let empty = self.parts[at - 1].body.pop().expect("the last line was just checked");
            self.parts[at].body.push(empty);
        } else if !is_continuation && at > 1 && before.last().is_none_or(|line| !line.trim().is_empty()) {
            before.push(String::new());
        }
        at
    }
}

/// Returns an option's letter. It's clamped to Z, because a results file can contain any number.
pub fn letter(nth: usize) -> char {
    char::from(b'A' + nth.min(25) as u8)
}

/// Returns the button label for a command.
fn button_label(command: &str) -> String {
    if command.starts_with("send ") {
        return "Send a record".into();
    }
    let text = command.split(" --").next().unwrap_or_default().replace('"', "");
    crate::text::capitalize(&text).chars().take(27).collect()
}

fn flag_value_index(words: &[Word], name: &str) -> Option<usize> {
    let flag = words.iter().position(|word| !word.is_quoted && word.text == name)?;
    (flag + 1 < words.len()).then_some(flag + 1)
}

/// Returns the index of the `nth` quoted string that isn't a flag's value.
fn quoted_string_index(words: &[Word], nth: usize) -> Option<usize> {
    let is_value = |at: usize| at > 0 && !words[at - 1].is_quoted && words[at - 1].text.starts_with("--");
    (0..words.len()).filter(|at| words[*at].is_quoted && !is_value(*at)).nth(nth)
}

/// Makes text safe to quote, by curling its quotes and replacing control characters with spaces.
fn sanitize_for_quotes(text: &str) -> String {
    let mut is_open = false;
    let quote = |c: char| match c {
        '"' => {
            is_open = !is_open;
            if is_open { '“' } else { '”' }
        }
        c if c.is_control() => ' ',
        c => c,
    };
    text.chars().map(quote).collect()
}
