//! What the worker reports about a lesson that is being written.

use super::draft::{Draft, Field, letter};
use crate::base::syntax::{Error, Position};
use serde::{Deserialize, Serialize};

/// An error in a lesson.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LessonFinding {
    pub error: Error,
    /// The seed that it occurs with, if that matters.
    pub seed: Option<u64>,
}

/// The number of seeds that every course lesson is checked with.
pub const SEEDS: u64 = 20;

/// A script change that makes exactly one option correct.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OptionVariant {
    pub option: usize,
    /// The script text to replace.
    pub old: String,
    /// The replacement.
    pub new: String,
}

/// The placeholder for a command that is left out.
pub const LEFT_OUT: &str = "run 1ms";

/// A problem with a draft.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftProblem {
    pub field: Option<Field>,
    pub message: String,
    /// The seed that it occurs with, if it doesn't always occur.
    pub seed: Option<u64>,
}

/// The result of checking and running a draft.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DraftReport {
    /// Errors and missing fields.
    pub wrong: Vec<DraftProblem>,
    pub offers: DraftSuggestions,
    /// Each option's predicate, and whether it was true.
    pub holds: Vec<(String, bool)>,
}

impl Draft {
    /// Returns a prompt for each wrong option that has no feedback yet.
    pub fn unanswered(&self, predicate_results: &[(String, bool)]) -> Vec<DraftProblem> {
        let wrong_options =
            predicate_results.iter().enumerate().filter(|(_, (predicate, is_true))| !is_true && !predicate.is_empty());
        let prompts = wrong_options
            .map(|(n, _)| (Field::Reply(n), format!("What do you tell a learner who predicted {}?", letter(n))));
        let empty = prompts.filter(|(field, _)| self.get(*field).is_empty());
        empty.map(|(field, message)| DraftProblem { field: Some(field), message, seed: None }).collect()
    }

    /// Attaches an error to the field at its position.
    pub fn problem_from_error(&self, error: Error, seed: Option<u64>) -> DraftProblem {
        let field = self.field_at(Position { line: error.line, column: error.column });
        DraftProblem { field, message: error.message, seed }
    }

    /// Attaches each of a check's errors to its field.
    pub fn problems_from_findings(&self, found: Vec<LessonFinding>) -> Vec<DraftProblem> {
        found.into_iter().map(|LessonFinding { error, seed }| self.problem_from_error(error, seed)).collect()
    }
}

/// A statement about the end of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fact {
    /// The statement in English. Backticks mark names.
    pub words: String,
    /// The statement as a predicate.
    pub predicate: String,
    /// Whether it's true.
    pub holds: bool,
}

/// Suggestions for the form's fields, based on a run of the draft.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftSuggestions {
    /// Statements that are true or could have been.
    pub facts: Vec<Fact>,
    /// Figures, each with its description and its expression.
    pub figures: Vec<(String, String)>,
    /// Events that can be explained, each with its description and its `--chain` value.
    pub chains: Vec<(String, String)>,
    /// The subjects that the stage can show.
    pub stages: Vec<(String, String)>,
}

impl DraftSuggestions {
    /// Returns whether a predicate is true, or `None` if it isn't one of `facts`.
    pub fn holds(&self, predicate: &str) -> Option<bool> {
        self.facts.iter().find(|fact| fact.predicate == predicate).map(|fact| fact.holds)
    }
}
