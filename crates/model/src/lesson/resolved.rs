//! A lesson with all its values filled in from one run. This is everything that the page needs to show it.

use super::learner::Step;
use crate::base::{Rng, SimDuration, SimTime};
use crate::inspector::Cause;
use crate::presentation::Subject;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ResolvedLesson {
    pub id: String,
    pub title: String,
    pub seed: u64,
    /// The part of the cluster to show.
    pub stage: Subject,
    pub has_zookeeper: bool,
    /// The setup paragraphs.
    pub text: Vec<String>,
    /// Labels for the stage: each term, and what it refers to in this lesson.
    pub marks: Vec<(String, String)>,
    /// The prediction question.
    pub question: String,
    /// Whether the question asks for a cause that already exists. If so, nothing reveals it before the prediction.
    pub asks_why: bool,
    /// The prediction's options.
    pub choices: Vec<ResolvedChoice>,
    /// The label of the button that starts the action.
    pub deed: String,
    /// What to watch for during the action. The first entry is the heading.
    pub watch: Vec<String>,
    /// The output of Kafka's tools during the action.
    pub tools: Vec<ResolvedToolOutput>,
    /// The question that follows the action.
    pub look: String,
    /// The outcome, in one sentence.
    pub outcome: String,
    /// The key figure, with its unit.
    pub figure: Option<String>,
    /// The causes, in chronological order.
    pub causes: Vec<Cause>,
    /// Further explanation.
    pub explanation: Vec<String>,
    /// The tasks to solve afterward in the same cluster.
    pub tasks: Vec<ResolvedTask>,
    pub moments: Moments,
    /// The version of the file format.
    pub format: u32,
    /// The glossary terms that it teaches.
    pub terms: Vec<String>,
    /// The answers to [`Self::look`].
    pub check: Check,
    /// The parts of "In real Kafka".
    pub real: Vec<Real>,
}

/// The answers to the question that follows the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    /// Each answer, and whether it's right. A lesson without `answer` lines reuses its prediction's options.
    pub answers: Vec<(String, bool)>,
    /// The index of the step that shows the answer.
    pub step: Option<usize>,
}

/// A part of "In real Kafka".
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Real {
    pub kind: RealKind,
    pub text: Vec<String>,
    /// Its log lines, commands, or code. It can be empty.
    pub code: String,
}

/// What a part of "In real Kafka" is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RealKind {
    /// The words that Kafka's docs use.
    Terms,
    /// The deciding settings and their defaults.
    Settings,
    /// The error or log line.
    Log,
    /// Shell commands.
    Shell,
    /// Java code.
    Java,
    /// Python code.
    Python,
    /// Node.js code.
    Node,
}

impl RealKind {
    /// Every kind, with its keyword in a lesson file and its label on the page.
    pub const ALL: [(Self, &'static str, &'static str); 7] = [
        (Self::Terms, "terms", "Terms"),
        (Self::Settings, "settings", "Settings"),
        (Self::Log, "log", "You'll see"),
        (Self::Shell, "sh", "CLI"),
        (Self::Java, "java", "Java"),
        (Self::Python, "python", "Python"),
        (Self::Node, "node", "Node.js"),
    ];

    /// Returns its label on the page.
    pub fn label(self) -> &'static str {
        Self::ALL[self as usize].2
    }

    /// Returns `true` if it's something that the learner can run.
    pub fn is_runnable(self) -> bool {
        !matches!(self, Self::Terms | Self::Settings | Self::Log)
    }
}

/// An item in a challenge's checklist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Goal {
    /// The instruction.
    pub text: String,
    pub predicate: String,
    /// How long the predicate has to stay true. `None` means for the whole attempt.
    pub lasts: Option<SimDuration>,
    /// What to say if it had to stay true and didn't.
    pub broken: String,
    /// Whether the predicate is true at the end of the lesson's run.
    pub holds: bool,
}

/// Returns the numbers below `count`, in an order that depends only on `name` and `seed`.
pub fn shuffled(name: &str, seed: u64, count: usize) -> Vec<usize> {
    let (mut rng, mut order) = (Rng::stream(seed, name), (0..count).collect::<Vec<_>>());
    for last in (1..count).rev() {
        order.swap(last, rng.below(last as u64 + 1) as usize);
    }
    order
}

impl ResolvedLesson {
    /// Returns the predicates that the page has to watch during the task: its goals, and the known mistakes.
    pub fn task_predicates(&self) -> impl Iterator<Item = &String> {
        self.tasks.iter().flat_map(ResolvedTask::predicates)
    }

    /// Returns the order in which to show a step's options or moves, as positions in the file. Format 1 is never
    /// shuffled, because its options can refer to each other.
    pub fn order(&self, step: Step) -> Vec<usize> {
        let count = match step {
            Step::Look => self.check.answers.len(),
            Step::Task => self.tasks.first().map_or(0, |task| task.offers.len()),
            _ => self.choices.len(),
        };
        match self.format {
            1 => (0..count).collect(),
            // A custom lesson has different names in the teacher's browser and the students', but needs the same letters.
            _ if self.id.starts_with("my-") || self.id.starts_with("own-") => {
                shuffled(&format!("{} {}", self.title, step.css_class()), self.seed, count)
            }
            _ => shuffled(&format!("{} {}", self.id, step.css_class()), self.seed, count),
        }
    }

    /// Returns the prediction's options as the learner sees them, each with its position on screen.
    pub fn shown_choices(&self) -> impl Iterator<Item = (usize, &ResolvedChoice)> {
        self.order(Step::Bet).into_iter().map(|n| &self.choices[n]).enumerate()
    }

    /// Returns the position of the correct option.
    pub fn correct_choice(&self) -> Option<usize> {
        self.choices.iter().position(|choice| choice.holds)
    }

    /// Returns `true` if the learner has reached every goal. `is_true` says whether a predicate is true now.
    pub fn is_solved(&self, is_true: impl Fn(&str) -> bool) -> bool {
        !self.tasks.is_empty() && self.tasks.iter().all(|task| is_true(&task.predicate))
    }

    /// Returns the subject to show during a step.
    pub fn stage_in(&self, step: Step) -> &Subject {
        let task_stage = self.tasks.iter().find_map(|task| task.stage.as_ref());
        task_stage.filter(|_| step == Step::Task).unwrap_or(&self.stage)
    }
}

/// One option of a prediction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResolvedChoice {
    pub answer: String,
    /// Why a learner might choose it.
    pub reason: String,
    /// The feedback for a learner who chose it.
    pub reply: Vec<String>,
    /// Describes a variant in which it would be correct.
    pub elsewhere: Option<String>,
    /// Whether the lesson has a script change that makes it correct.
    pub holds_elsewhere: bool,
    /// Whether it's correct in this run.
    pub holds: bool,
    /// Its stable ID, which progress and results store as a letter. It defaults to the option's position.
    pub id: usize,
}

/// The output of a Kafka tool during the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResolvedToolOutput {
    /// When the tool exited.
    pub at: SimTime,
    /// The command line.
    pub line: String,
    /// The output.
    pub said: String,
}

/// A task for the learner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResolvedTask {
    pub goal: String,
    /// The subject to show during the task, if it differs from the lesson's.
    pub stage: Option<Subject>,
    /// The goal as a script predicate.
    pub predicate: String,
    /// The moves: each button's label, and its commands, one per line.
    pub offers: Vec<(String, String)>,
    /// Hints, from the gentlest to the most explicit.
    pub hints: Vec<String>,
    /// Known mistakes, each with the predicate that detects it and its feedback.
    pub slips: Vec<(String, String)>,
    /// The commands that solve the task.
    pub solution: Vec<String>,
    /// Its checklist.
    pub goals: Vec<Goal>,
    /// What to say when it's solved.
    pub success: String,
}

impl ResolvedTask {
    /// Returns every predicate that decides how an attempt is going.
    pub fn predicates(&self) -> impl Iterator<Item = &String> {
        let goals = self.goals.iter().map(|goal| &goal.predicate);
        std::iter::once(&self.predicate).chain(goals).chain(self.slips.iter().map(|(mistake, _)| mistake))
    }
}

/// The times of a lesson's phases.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moments {
    /// The start of the visible part of the setup.
    pub begin: SimTime,
    /// When the learner makes the prediction.
    pub bet: SimTime,
    /// The end of the run.
    pub end: SimTime,
    /// The periods in between when the script only lets time pass.
    pub pauses: Vec<(SimTime, SimTime)>,
}
