//! The parts of a parsed lesson.

use crate::base::SimDuration;
use crate::script::{Error, Expression, Position, Script};
use terrarium_model::lesson::{Real, substitute_for_seed};
use terrarium_model::presentation::Subject;
use terrarium_model::terminal::CommandKind;
use terrarium_watch::text::{Text, shortest_form};
use terrarium_watch::tour::Plan;
use terrarium_watch::why::About;

#[derive(Clone, Debug, PartialEq)]
pub struct Lesson {
    pub heading: Heading,
    /// The setup text.
    pub text: Vec<Text>,
    /// Terms, and what each one refers to on the stage.
    pub marks: Vec<(String, Text)>,
    /// The prediction's question.
    pub question: Text,
    /// The prediction's options.
    pub choices: Vec<Choice>,
    /// The label of the button that starts the run.
    pub deed: Text,
    /// What to watch during the run.
    pub watch: Vec<Text>,
    /// The question that follows the run.
    pub look: Text,
    pub outcome: Text,
    /// The number that matters.
    pub figure: Option<Text>,
    /// The subject whose causes are listed.
    pub chain: About,
    pub explanation: Vec<Text>,
    /// The challenges.
    pub tasks: Vec<Task>,
    /// The script for the setup and the run.
    pub script: String,
    /// The script line that separates the setup from the run.
    pub act: u32,
    /// Its cast and its steps. The script has the same lines as comments, so a copy of the session keeps them.
    pub plan: Plan,
    /// The answers to `look`, and whether each one is right.
    pub answers: Vec<(Text, bool)>,
    /// The index of the step that shows the answer to `look`.
    pub answer_step: Option<usize>,
    /// The parts of "In real Kafka".
    pub real: Vec<Real>,
}

/// One of a prediction's options.
#[derive(Clone, Debug, PartialEq)]
pub struct Choice {
    pub answer: Text,
    /// Why a learner might choose it.
    pub reason: Text,
    /// The predicate that makes it right.
    pub holds: Expression,
    /// The feedback for a learner who chose it.
    pub reply: Vec<Text>,
    /// Changes to the script that would make it right.
    pub elsewhere: Vec<Change>,
    /// Its stable ID, counted from A. Without one, results store the option's position.
    pub id: Option<usize>,
}

/// A change to a script that replaces every `old` with `new`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// Where it is written.
    pub at: Position,
    pub new: String,
    pub old: String,
    /// How the change is described to the learner.
    pub says: Option<String>,
}

/// A challenge that follows the prediction.
#[derive(Clone, Debug, PartialEq)]
pub struct Task {
    /// The challenge's instruction.
    pub goal: Text,
    /// What the stage shows during the challenge, if that differs from the lesson.
    pub stage: Option<Stage>,
    /// The predicate that must be true to solve it.
    pub reached: Expression,
    /// The moves: each button's label, and its commands, one per line.
    pub offers: Vec<(String, String)>,
    /// Hints, starting with the least revealing.
    pub hints: Vec<Text>,
    /// The wrong paths.
    pub slips: Vec<Mistake>,
    /// The commands that solve it.
    pub solution: Vec<String>,
    /// Its checklist.
    pub goals: Vec<Goal>,
    /// What to say when it's solved.
    pub success: Vec<Text>,
}

/// A `goal` or `keep` line.
#[derive(Clone, Debug, PartialEq)]
pub struct Goal {
    pub text: Text,
    pub holds: Expression,
    /// How long the predicate has to stay true. `None` means for the whole attempt.
    pub lasts: Option<SimDuration>,
    /// What to say if it had to stay true and didn't.
    pub broken: Vec<Text>,
}

/// A wrong path in a challenge.
#[derive(Clone, Debug, PartialEq)]
pub struct Mistake {
    /// The predicate that recognizes it.
    pub ends: Expression,
    /// The commands that lead there.
    pub lines: Vec<String>,
    /// The message for a learner who took it.
    pub text: Vec<Text>,
}

/// The first line of a lesson.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heading {
    /// Its number, such as `6.1` for lesson 1 of module 6.
    pub id: String,
    /// The question that it answers.
    pub title: String,
    /// How long it takes.
    pub minutes: u32,
    /// The terms that it explains.
    pub terms: Vec<String>,
    /// The part of the cluster that's shown.
    pub stage: Stage,
    /// The example of the code lab that it leads to.
    pub lab: Option<String>,
    /// The version of the file format.
    pub format: u32,
    /// For an assessment question, the lessons that teach its answer, separated by commas.
    pub see: Option<String>,
}

/// The part of a cluster that a lesson shows.
pub type Stage = Subject;

impl Heading {
    /// Returns the number of the lesson's module.
    pub fn module(&self) -> Option<u32> {
        self.id.split('.').next()?.parse().ok()
    }
}

impl Lesson {
    /// Parses a lesson.
    ///
    /// # Errors
    /// Returns the first problem and its position.
    pub fn parse(text: &str) -> Result<Self, Error> {
        super::parser::parse(&substitute_for_seed(text, 1))
    }

    /// Parses a lesson with the alternate names for `seed`.
    ///
    /// # Errors
    /// Returns the first problem and its position.
    pub fn named(text: &str, seed: u64) -> Result<Self, Error> {
        Self::parse(&terrarium_model::lesson::text_for_seed(text, seed))
    }

    /// Returns whether the learner has to diagnose an existing problem. If so, its cause is hidden until the
    /// prediction.
    pub fn asks_why(&self) -> bool {
        shortest_form(&self.question).starts_with("Why ")
    }

    /// Returns the run's commands, except those that only wait for something.
    pub fn act_commands(&self) -> impl Iterator<Item = &str> {
        let lines = self.script.lines().skip(self.act as usize).map(str::trim);
        lines.filter(|line| {
            !line.is_empty() && !line.starts_with('#') && !matches!(CommandKind::of(line), CommandKind::Until(_))
        })
    }

    /// Returns the lesson with these changes applied to its script.
    ///
    /// # Errors
    /// Fails if a change matches nothing or makes the script invalid.
    pub fn changed(&self, changes: &[Change]) -> Result<Self, Error> {
        let mut script = self.script.clone();
        for change in changes {
            if !script.contains(&change.old) {
                let message = format!("cannot find `{}` in the script to replace with `{}`", change.old, change.new);
                return Err(Error::new(change.at, message));
            }
            script = script.replace(&change.old, &change.new);
        }
        Script::parse(&script)?;
        Ok(Self { script, ..self.clone() })
    }
}
