//! A lesson that is being edited: its text, and the form fields that map onto it.
//!
//! The text is the source of truth. Each field is a location in the text, and setting a field changes only its line, so
//! authors who edit the text directly keep their own formatting. Text that isn't a valid lesson yet still has fields,
//! but they are empty.

mod field;
mod part;

pub use field::Field;

use super::syntax::{FORMAT_2_WORDS, OWN, block_end};
use crate::base::Sort;
use crate::base::syntax::{Continuation, Position};
use field::Slot;
use part::{Part, Word, is_last};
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
const FIRST_CHAIN: &str = "controller()";

/// The text of a new lesson.
const EMPTY: &str = "lesson mine \"\" --minutes 5 --terms \"\" --stage topic:orders\n\nbet \"\"\n\nact \"\"\n\nlook \"\"\n\
    why \"\" --chain controller()\n";

impl Default for Draft {
    fn default() -> Self {
        Self::read(EMPTY)
    }
}

impl Draft {
    /// Splits text into parts. Accepts any text.
    pub fn read(text: &str) -> Self {
        let mut lines = text.lines();
        let mut parts = vec![Part::default()];
        while let Some(line) = lines.next() {
            let verb = line.split_whitespace().next().unwrap_or_default();
            // A `cast` line can be anywhere in the setup, so it stays with the prose and commands around it.
            let is_own = verb == "step" || FORMAT_2_WORDS.contains(&verb) || (verb != ">" && OWN.contains(&verb));
            // Every line of a block belongs to this part, even if it starts with a keyword.
            let end = block_end(line);
            if is_own {
                parts.push(Part { line: line.to_owned(), below: Vec::new() });
            }
            let below = &mut parts.last_mut().expect("`parts` is never empty").below;
            if is_own && end.is_none() {
                continue;
            }
            let mut unit = (!is_own).then(|| line.to_owned());
            loop {
                let text = match unit.take() {
                    Some(text) => text,
                    None => match lines.next() {
                        Some(line) => line.to_owned(),
                        None => break,
                    },
                };
                let mut text = text;
                let mut command = Continuation::default();
                let mut is_open = verb != "real" && command.goes_on(&text);
                while is_open && let Some(more) = lines.next() {
                    text.extend(["\n", more]);
                    is_open = command.goes_on(more);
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
        let all = self.parts.iter().flat_map(|part| line(part).into_iter().chain(part.below.iter().cloned()));
        all.map(|line| line + "\n").collect()
    }

    /// Returns `true` if the author hasn't changed the default `--chain`.
    pub fn has_first_chain(&self) -> bool {
        self.get(Field::Chain) == FIRST_CHAIN
    }

    /// Returns the number of options.
    pub fn options(&self) -> usize {
        self.parts.iter().filter(|part| part.verb() == "option").count()
    }

    /// Returns the number of declared steps.
    pub fn steps(&self) -> usize {
        self.parts.iter().filter(|part| part.verb() == "step").count()
    }

    /// Removes a declared step.
    pub fn remove_step(&mut self, nth: usize) {
        if let Some(at) = self.find("step", nth) {
            self.remove(at, at + 1);
        }
    }

    pub fn has_task(&self) -> bool {
        self.find("task", 0).is_some()
    }

    /// Returns a field's value. Consecutive prose lines are joined with newlines.
    pub fn get(&self, field: Field) -> String {
        let (verb, nth, slot) = field.place();
        let Some(part) = self.find(verb, nth).map(|at| &self.parts[at]) else { return String::new() };
        let words = part.words();
        match slot {
            Slot::Quoted(nth) => quoted(&words, nth).map(|at| words[at].text.clone()),
            Slot::Flag(name) => value(&words, name).map(|at| words[at].text.clone()),
            Slot::Texts => Some(part.texts().collect::<Vec<_>>().join("\n")),
            Slot::Cast => Some(part.cast()),
            Slot::Commands => None,
        }
        .unwrap_or_default()
    }

    /// Sets a field's value, creating its line if necessary.
    pub fn set(&mut self, field: Field, text: &str) {
        let (verb, nth, slot) = field.place();
        if text.trim().is_empty() && self.find(verb, nth).is_none() {
            return;
        }
        let at = self.make(verb, nth);
        match slot {
            Slot::Texts => self.parts[at].set_texts(text),
            Slot::Quoted(nth) => {
                let mut words = self.parts[at].words();
                match quoted(&words, nth) {
                    Some(at) => words[at].text = one_line(text),
                    None => words.push(Word { text: one_line(text), is_quoted: true, column: 0 }),
                }
                self.parts[at].set_words(&words);
            }
            Slot::Flag(name) => {
                let mut words = self.parts[at].words();
                let is_quoted = matches!(name, "--reason" | "--says" | "--figure");
                let text =
                    if is_quoted { one_line(text) } else { text.split_whitespace().collect::<Vec<_>>().join(" ") };
                let flag = words.iter().position(|word| !word.is_quoted && word.text == name);
                if let Some(at) = flag {
                    words.drain(at..(at + 2).min(words.len()));
                }
                // `--reason` is required, so keep the flag even when it's empty.
                if !text.is_empty() || name == "--reason" {
                    let last = words.iter().position(|word| !word.is_quoted && is_last(&word.text));
                    let at = flag.or(last.filter(|_| !is_last(name))).unwrap_or(words.len());
                    words.insert(at, Word { text, is_quoted, column: 0 });
                    words.insert(at, Word { text: name.to_owned(), is_quoted: false, column: 0 });
                }
                self.parts[at].set_words(&words);
            }
            Slot::Cast => self.parts[at].set_cast(&one_line(text)),
            Slot::Commands => {}
        }
    }

    /// Returns all commands with their phases.
    pub fn commands(&self) -> Vec<(Phase, String)> {
        let of =
            |(phase, part): (Phase, &Part)| part.commands().map(|line| (phase, line.to_owned())).collect::<Vec<_>>();
        self.parts.iter().filter_map(|part| Some((part.phase()?, part))).flat_map(of).collect()
    }

    /// Replaces all commands, putting each one in the part for its phase.
    pub fn set_commands(&mut self, all: Vec<(Phase, String)>) {
        let verbs = [(Phase::SetUp, "lesson"), (Phase::Act, "act"), (Phase::Task, "solution")];
        for (phase, verb) in verbs {
            let mut own: Vec<String> =
                all.iter().filter(|(of, _)| *of == phase).map(|(_, line)| line.clone()).collect();
            if phase == Phase::Task && !own.is_empty() {
                self.make("task", 0);
            }
            if self.find(verb, 0).is_none() && own.is_empty() {
                continue;
            }
            self.make(verb, 0);
            let last =
                self.parts.iter().rposition(|part| part.phase() == Some(phase)).expect("the part was just created");
            for (at, part) in self.parts.iter_mut().enumerate().filter(|(_, part)| part.phase() == Some(phase)) {
                part.set_commands(if at == last { std::mem::take(&mut own) } else { Vec::new() });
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
            self.offer();
        }
    }

    /// Offers the solution's commands as buttons, unless the task already has some.
    fn offer(&mut self) {
        if self.find("offer", 0).is_some() {
            return;
        }
        let all = self.commands().into_iter().filter(|(phase, line)| {
            *phase == Phase::Task && !line.starts_with("run ") && !line.starts_with('#') && !line.contains('\n')
        });
        let lines: Vec<String> = all.map(|(_, line)| format!("offer \"{}\" {line}", label(&line))).collect();
        let Some(task) = self.find("task", 0).filter(|_| !lines.is_empty()) else { return };
        let parts = lines.into_iter().map(|line| Part { line, below: Vec::new() });
        self.parts.splice(task + 1..task + 1, parts);
    }

    pub fn remove_command(&mut self, at: usize) {
        let mut all = self.commands();
        if at < all.len() {
            all.remove(at);
            self.set_commands(all);
        }
    }

    pub fn add_option(&mut self) {
        self.make("option", self.options());
    }

    /// Removes an option and its `with` lines.
    pub fn remove_option(&mut self, nth: usize) {
        let Some(at) = self.find("option", nth) else { return };
        let end = (at + 1..self.parts.len()).find(|at| self.parts[*at].verb() != "with").unwrap_or(self.parts.len());
        self.remove(at, end);
    }

    /// Removes the task and its commands.
    pub fn remove_task(&mut self) {
        if let Some(at) = self.find("task", 0) {
            self.remove(at, self.parts.len());
        }
    }

    fn remove(&mut self, from: usize, to: usize) {
        let removed: Vec<Part> = self.parts.drain(from..to).collect();
        // Keep the blank line before the next part.
        let is_empty = |part: &Part| part.below.last().is_some_and(|line| line.trim().is_empty());
        if removed.last().is_some_and(is_empty) && !is_empty(&self.parts[from - 1]) {
            self.parts[from - 1].below.push(String::new());
        }
    }

    /// Returns a copy with placeholders for everything that a run needs, so that an unfinished lesson can be previewed.
    #[must_use]
    pub fn filled(&self) -> Self {
        let mut out = self.clone();
        let empty = Self::default();
        for verb in ["lesson", "bet", "act", "look", "why"] {
            if out.find(verb, 0).is_none() {
                let at = out.make(verb, 0);
                out.parts[at].line.clone_from(
                    &empty.parts[empty.find(verb, 0).expect("the empty lesson has every required part")].line,
                );
            }
        }
        for field in self.gaps() {
            out.set(field, if field == Field::Chain { FIRST_CHAIN } else { "time() < 0s" });
        }
        out
    }

    /// Returns the missing predicates, without which the lesson can't be parsed.
    fn gaps(&self) -> Vec<Field> {
        let is_gap = |field: &Field| {
            matches!(field, Field::Holds(_) | Field::Chain | Field::Reached) && self.get(*field).is_empty()
        };
        self.needed().filter(is_gap).collect()
    }

    /// Returns the required fields.
    fn needed(&self) -> impl Iterator<Item = Field> {
        let has_task = self.has_task();
        let all = Field::all(self.options().max(2)).into_iter().filter(|field| field.question().is_some());
        // In format 2, the steps are the causes.
        let has_chain = self.find("lesson", 0).is_none_or(|at| !self.parts[at].line.contains("--format 2"));
        all.filter(move |field| match field {
            Field::Goal | Field::Reached => has_task,
            Field::Chain => has_chain,
            _ => true,
        })
    }

    /// Returns the required fields that are still empty, with their prompts.
    pub fn missing(&self) -> Vec<(Field, String)> {
        let empty = self.needed().filter(|field| self.get(*field).trim().is_empty());
        empty.filter_map(|field| Some((field, field.question()?))).collect()
    }

    /// Returns a field's index in the form.
    pub fn order_of(&self, field: Field) -> usize {
        Field::all(self.options().max(2)).iter().position(|it| *it == field).unwrap_or(usize::MAX)
    }

    /// Returns a field's position in the text, or where it would go.
    pub fn place_of(&self, field: Field) -> Position {
        let (verb, nth, _) = field.place();
        let at = self.find(verb, nth).unwrap_or(self.parts.len());
        let before: u32 = self.parts[..at].iter().map(Part::lines).sum();
        Position { line: before + u32::from(at < self.parts.len()), column: 1 }
    }

    /// Returns the field at a position in the text.
    pub fn field_at(&self, at: Position) -> Option<Field> {
        let mut line = 1;
        let part = self.parts.iter().enumerate().find_map(|(n, part)| {
            let begin = line;
            line += part.lines();
            (at.line < line).then(|| (n, at.line.saturating_sub(begin)))
        });
        let (n, below) = part?;
        let part = &self.parts[n];
        let here = |field: &Field| {
            let (verb, nth, _) = field.place();
            self.find(verb, nth) == Some(n)
        };
        let mut all = Field::all(self.options());
        for n in 0..self.steps() {
            all.extend([Field::StepTitle(n), Field::StepAnchor(n), Field::StepCaption(n)]);
        }
        let mut all = all.into_iter().filter(here);
        if below > 0 {
            let mut left = below;
            let unit = part.below.iter().find(|unit| {
                let lines = unit.lines().count().max(1) as u32;
                left = left.saturating_sub(lines);
                left == 0
            });
            if unit.is_some_and(|unit| unit.starts_with("cast ")) {
                return Some(Field::Cast);
            }
            let is_text = unit.is_some_and(|unit| unit.starts_with('>'));
            let texts = all.find(|field| field.place().2 == Slot::Texts);
            return texts.filter(|_| is_text).or_else(|| part.phase().map(|_| Field::Commands));
        }
        let words = part.words();
        let column = |field: &Field| match field.place().2 {
            Slot::Quoted(nth) => Some(words[quoted(&words, nth)?].column),
            Slot::Flag(name) => Some(words[value(&words, name)?].column),
            Slot::Texts | Slot::Commands | Slot::Cast => None,
        };
        let mut placed: Vec<(u32, Field)> = all.filter_map(|field| Some((column(&field)?, field))).collect();
        placed.order_by_key(|(column, _)| *column);
        let last = placed.iter().rev().find(|(column, _)| *column <= at.column.max(1));
        last.or_else(|| placed.first()).map(|(_, field)| *field)
    }

    /// Returns the index of the `nth` part with this keyword. For `with`, `nth` selects the option that it belongs to.
    fn find(&self, verb: &str, nth: usize) -> Option<usize> {
        if verb == "with" {
            let next = self.find("option", nth)? + 1;
            return self.parts.get(next).is_some_and(|part| part.verb() == verb).then_some(next);
        }
        let mut own = self.parts.iter().enumerate().filter(|(_, part)| part.verb() == verb);
        own.nth(nth).map(|(at, _)| at)
    }

    /// Like `find`, but creates a missing part, after all the parts that precede it in a lesson.
    fn make(&mut self, verb: &'static str, nth: usize) -> usize {
        if let Some(at) = self.find(verb, nth) {
            return at;
        }
        let rank = |verb: &str| {
            let follows = match verb {
                "vary" | "choose" => "lesson",
                "step" => "act",
                "answer" => "look",
                "real" => "why",
                "goal" | "keep" => "task",
                other => other,
            };
            OWN.iter().position(|own| *own == follows)
        };
        let at = match verb {
            "with" => self.make("option", nth) + 1,
            "step" => self.make("look", 0),
            "option" if nth > 0 => {
                let mut at = self.make("option", nth - 1) + 1;
                while self.parts.get(at).is_some_and(|part| part.verb() == "with") {
                    at += 1;
                }
                at
            }
            _ => self.parts.iter().rposition(|part| rank(part.verb()) < rank(verb)).map_or(1, |at| at + 1),
        };
        let (line, below) = match verb {
            "with" => ("with \"\" for \"\"".to_owned(), vec![]),
            "option" => ("option \"\" --reason \"\"".to_owned(), vec![]),
            "solution" => ("solution <<END".to_owned(), vec!["END".to_owned()]),
            _ => (format!("{verb} \"\""), vec![]),
        };
        self.parts.insert(at, Part { line, below });
        // Keep the blank line directly before the next part.
        let joins = matches!(verb, "with" | "option" | "step" | "hint" | "solution");
        let before = &mut self.parts[at - 1].below;
        if joins && before.last().is_some_and(|line| line.trim().is_empty()) {
            let empty = self.parts[at - 1].below.pop().expect("the last line was just checked");
            self.parts[at].below.push(empty);
        } else if !joins && at > 1 && before.last().is_none_or(|line| !line.trim().is_empty()) {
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
fn label(command: &str) -> String {
    if command.starts_with("send ") {
        return "Send a record".into();
    }
    let text = command.split(" --").next().unwrap_or_default().replace('"', "");
    crate::text::capital(&text).chars().take(27).collect()
}

/// Returns the index of a flag's value.
fn value(words: &[Word], name: &str) -> Option<usize> {
    let flag = words.iter().position(|word| !word.is_quoted && word.text == name)?;
    (flag + 1 < words.len()).then_some(flag + 1)
}

/// Returns the index of the `nth` quoted string that isn't a flag's value.
fn quoted(words: &[Word], nth: usize) -> Option<usize> {
    let is_value = |at: usize| at > 0 && !words[at - 1].is_quoted && words[at - 1].text.starts_with("--");
    (0..words.len()).filter(|at| words[*at].is_quoted && !is_value(*at)).nth(nth)
}

/// Makes text safe to quote, by curling its quotes and replacing control characters with spaces.
fn one_line(text: &str) -> String {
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
