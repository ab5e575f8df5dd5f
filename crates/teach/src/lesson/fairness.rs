//! Checks that a prediction is fair, and that a lesson in format 2 has all its parts.

use super::parts::{Choice, Lesson, Task};
use crate::script::{Error, Position};
use terrarium_model::lesson::RealKind;
use terrarium_watch::text::shortest_form;

const MAX_EXPLANATION_WORDS: usize = 120;

/// The most characters that a move's label can have.
const MAX_MOVE_LABEL_LEN: usize = 52;

/// A `key=value` that a script sets.
struct Setting {
    line: usize,
    key: String,
    /// The text to delete to get the default back.
    text: String,
}

impl Lesson {
    /// The settings that decide the answer but aren't named before the prediction. Each one is found by removing it and
    /// running the lesson again. A lesson that asks why is exempt, because finding the setting is its point.
    pub(super) fn undisclosed_settings(&self, right: &Choice) -> Vec<Error> {
        let texts = self.text.iter().chain(self.marks.iter().map(|(_, text)| text)).chain([&self.question]);
        let setup = texts.map(shortest_form).collect::<Vec<_>>().join(" ");
        let is_named = |key: &str| {
            setup.split(|c: char| !c.is_alphanumeric() && c != '.').any(|word| word.trim_end_matches('.') == key)
        };
        let mut hidden = settings(&self.script);
        hidden.retain(|setting| !is_named(&setting.key) && !self.asks_why());
        let decides = |setting: &&Setting| {
            let script = self.script.replace(&setting.text, "");
            Self { script, ..self.clone() }.run_to_end(1).is_ok_and(|run| !right.holds.holds(run.session.world()))
        };
        let report = |Setting { line, key, .. }: &Setting| {
            let message = format!("`{key}` decides the answer, but the setup doesn't mention it: name it before `bet`");
            Error::new(Position { line: *line as u32 + 1, column: 1 }, message)
        };
        hidden.iter().filter(decides).map(report).collect()
    }

    /// What the lesson's format requires and the lesson doesn't have.
    pub(super) fn missing_parts(&self) -> Vec<Error> {
        let mut errors = Vec::new();
        let mut require =
            |is_met: bool, at: Position, message: &str| errors.extend((!is_met).then(|| Error::new(at, message)));
        let ids: Vec<usize> = self.choices.iter().enumerate().map(|(n, choice)| choice.id.unwrap_or(n)).collect();
        for (n, choice) in self.choices.iter().enumerate() {
            require(
                !ids[..n].contains(&ids[n]),
                choice.answer.at,
                "duplicate option ID: give each option its own `--id`",
            );
        }
        if self.heading.format == 1 {
            return errors;
        }
        require(self.plan.has_steps(), self.deed.at, "missing steps: add `step` lines after the act's commands");
        for Choice { id, reply, answer, .. } in &self.choices {
            require(id.is_some(), answer.at, "missing option ID: add a letter that never changes, such as `--id A`");
            require(!reply.is_empty(), answer.at, "missing feedback: add a `>` line below the option");
        }
        let words: usize = self.explanation.iter().map(|text| shortest_form(text).split_whitespace().count()).sum();
        require(
            words <= MAX_EXPLANATION_WORDS,
            self.outcome.at,
            &format!("the explanation has {words} words: shorten it to {MAX_EXPLANATION_WORDS}"),
        );
        for task in self.tasks.iter() {
            task.require_parts(&mut require);
        }
        if self.heading.see.is_some() {
            return errors;
        }
        let right = self.answers.iter().filter(|(_, is_right)| *is_right).count();
        let message = "expected one `answer right` and at least one `answer wrong` below `look`";
        require(right == 1 && self.answers.len() > 1, self.look.at, message);
        for (kind, keyword, _) in
            RealKind::ALL.into_iter().filter(|(kind, ..)| !kind.is_runnable() && *kind != RealKind::Log)
        {
            let is_present = self.real.iter().any(|real| real.kind == kind && !real.text.is_empty());
            require(
                is_present,
                self.outcome.at,
                &format!("missing `real {keyword}`: add it after `why`, with a `>` line"),
            );
        }
        let has_code = self.real.iter().any(|real| real.kind.is_runnable() && !real.code.is_empty());
        require(has_code, self.outcome.at, "missing commands or code: add a block such as `real sh <<END`");
        require(self.tasks.len() == 1, self.outcome.at, "expected exactly one `task`");
        errors
    }
}

impl Task {
    fn require_parts(&self, require: &mut impl FnMut(bool, Position, &str)) {
        let at = self.goal.at;
        require(self.offers.len() > 1, at, "too few moves: add at least two `offer` lines");
        require(!self.slips.is_empty(), at, "missing wrong move: add a `slip`");
        require(!self.hints.is_empty(), at, "missing `hint`: add at least one");
        require(!self.success.is_empty(), at, "missing success message: add a `>` line below `task`");
        for mistake in &self.slips {
            require(
                !mistake.text.is_empty(),
                mistake.ends.at,
                "missing message: add a `>` line after the slip's block",
            );
        }
        for goal in self.goals.iter().filter(|goal| goal.lasts.is_none()) {
            require(!goal.broken.is_empty(), goal.text.at, "missing message: add a `>` line below `keep`");
        }
        for (label, _) in &self.offers {
            let fits = label.replace('`', "").chars().count() <= MAX_MOVE_LABEL_LEN;
            require(
                fits,
                at,
                &format!("the label \"{label}\" is too long: shorten it to {MAX_MOVE_LABEL_LEN} characters"),
            );
        }
    }
}

/// Every distinct setting in a script.
fn settings(script: &str) -> Vec<Setting> {
    let mut found: Vec<Setting> = Vec::new();
    for (line, source) in script.lines().enumerate().filter(|(_, line)| !line.starts_with('#')) {
        let words: Vec<&str> = source.split_whitespace().collect();
        for pair in words.windows(2) {
            let (text, settings) = match pair[0] {
                // The tool fails without this flag, so its whole line goes.
                "--add-config" => (source.to_owned(), pair[1].split(',').collect()),
                flag if flag.ends_with("-property") || matches!(flag, "--config" | "--set") => {
                    (pair.join(" "), vec![pair[1]])
                }
                _ => continue,
            };
            for (key, _) in settings.iter().filter_map(|setting| setting.trim_matches(['"', '\'']).split_once('=')) {
                if !found.iter().any(|known| known.text == text && known.key == key) {
                    found.push(Setting { line, key: key.to_owned(), text: text.clone() });
                }
            }
        }
    }
    found
}
