//! A lesson as one run has it: every number is that run's own. This is all that a page needs.

use super::learner::Step;
use crate::base::SimTime;
use crate::inspector::Cause;
use crate::presentation::Subject;
use serde::{Deserialize, Serialize};

/// See the module.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Told {
    /// The lesson's number.
    pub id: String,
    /// The question that it answers.
    pub title: String,
    /// The seed of the run.
    pub seed: u64,
    /// What of the cluster is shown.
    pub stage: Subject,
    /// Whether its cluster is in ZooKeeper mode.
    pub has_zookeeper: bool,
    /// What there is at the beginning.
    pub text: Vec<String>,
    /// What is seen on the stage: each thing's term, and what it is here.
    pub marks: Vec<(String, String)>,
    /// The question of the bet.
    pub question: String,
    /// Whether it asks for a cause that is there already: nothing shows it before the bet.
    pub asks_why: bool,
    /// What can be bet on.
    pub choices: Vec<ToldChoice>,
    /// What the button says that lets it happen.
    pub deed: String,
    /// What to look at while it does; the first is its heading.
    pub watch: Vec<String>,
    /// What Kafka's tools say while it does.
    pub tools: Vec<ToldTool>,
    /// What is asked after it.
    pub look: String,
    /// What came out, in a sentence.
    pub outcome: String,
    /// The number that matters, with its unit.
    pub figure: Option<String>,
    /// The causes, in order of time.
    pub causes: Vec<Cause>,
    /// What else there is to say.
    pub explanation: Vec<String>,
    /// What to do in the same cluster afterwards.
    pub tasks: Vec<ToldTask>,
    /// When it happens.
    pub moments: Moments,
}

impl Told {
    /// The predicates that the page has to watch during the task: its goals, and the known wrong turns.
    pub fn task_predicates(&self) -> impl Iterator<Item = &String> {
        self.tasks
            .iter()
            .flat_map(|task| std::iter::once(&task.predicate).chain(task.slips.iter().map(|(slip, _)| slip)))
    }

    /// Whether the learner has reached every goal. `holds` says whether a predicate is true now.
    pub fn is_solved(&self, holds: impl Fn(&str) -> bool) -> bool {
        !self.tasks.is_empty() && self.tasks.iter().all(|task| holds(&task.predicate))
    }

    /// What is shown in a step.
    pub fn stage_in(&self, step: Step) -> &Subject {
        let own = self.tasks.iter().find_map(|task| task.stage.as_ref());
        own.filter(|_| step == Step::Task).unwrap_or(&self.stage)
    }
}

/// An option of a bet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToldChoice {
    /// The answer.
    pub answer: String,
    /// Why somebody may think so.
    pub reason: String,
    /// What there is to say to that.
    pub reply: Vec<String>,
    /// Where one would be right with it.
    pub elsewhere: Option<String>,
    /// Whether the lesson has a change of its script with which one would.
    pub holds_elsewhere: bool,
    /// Whether it came so.
    pub holds: bool,
}

/// What a tool of Kafka's said in the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToldTool {
    /// When it had ended.
    pub at: SimTime,
    /// How it was called.
    pub line: String,
    /// What it said.
    pub said: String,
}

/// Something to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToldTask {
    /// What is to be reached.
    pub goal: String,
    /// What is shown meanwhile, if it is not what the lesson shows.
    pub stage: Option<Subject>,
    /// The same as a predicate of the script language.
    pub predicate: String,
    /// Commands that are at hand: what a button says, and the line.
    pub offers: Vec<(String, String)>,
    /// Hints, the smallest first.
    pub hints: Vec<String>,
    /// Ways that do not lead there: the predicate that tells them, and what to say.
    pub slips: Vec<(String, String)>,
    /// The lines that reach it.
    pub solution: Vec<String>,
}

/// When a lesson's parts are.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moments {
    /// The set-up begins to be seen.
    pub begin: SimTime,
    /// The bet is placed.
    pub bet: SimTime,
    /// The run is over.
    pub end: SimTime,
    /// Stretches in between in which the script just lets time pass.
    pub pauses: Vec<(SimTime, SimTime)>,
}
