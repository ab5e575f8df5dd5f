//! What the worker reports about a lesson that is being written.

use super::draft::{Draft, Field, letter};
use crate::base::syntax::{Error, Position};
use serde::{Deserialize, Serialize};

/// What is wrong with a lesson, and with which seed if that matters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// What, and where.
    pub error: Error,
    /// The seed.
    pub seed: Option<u64>,
}

/// On how many seeds every lesson of the course is checked.
pub const SEEDS: u64 = 20;

/// A change with which one option comes true, and no other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Elsewhere {
    /// Which option.
    pub option: usize,
    /// What stands in the script now.
    pub old: String,
    /// What stands there then.
    pub new: String,
}

/// What stands for a command that is left out.
pub const LEFT_OUT: &str = "run 1ms";

/// Something that is wrong with a draft.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wrong {
    /// The field that it is about.
    pub field: Option<Field>,
    /// A sentence.
    pub message: String,
    /// The seed with which it is so, if it is not always so.
    pub seed: Option<u64>,
}

/// What there is to know of a draft.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Made {
    /// What is wrong, or missing.
    pub wrong: Vec<Wrong>,
    /// What its run offers.
    pub offers: Offers,
    /// The predicate of each option, and whether it came true.
    pub holds: Vec<(String, bool)>,
}

impl Draft {
    /// What nobody says yet to those who bet on something that did not come true.
    pub fn unanswered(&self, holds: &[(String, bool)]) -> Vec<Wrong> {
        let others = holds.iter().enumerate().filter(|(_, (predicate, holds))| !holds && !predicate.is_empty());
        let asked = others.flat_map(|(n, _)| {
            let letter = letter(n);
            [
                (Field::Reply(n), format!("What do you say to somebody who bet on {letter}?")),
                (Field::New(n), format!("Where would {letter} be right?")),
            ]
        });
        let empty = asked.filter(|(field, _)| self.get(*field).is_empty());
        empty.map(|(field, message)| Wrong { field: Some(field), message, seed: None }).collect()
    }

    /// An error, with the field that it is about.
    pub fn wrong(&self, error: Error, seed: Option<u64>) -> Wrong {
        let field = self.field_at(Position { line: error.line, column: error.column });
        Wrong { field, message: error.message, seed }
    }

    /// What a check has found, with its fields.
    pub fn found(&self, found: Vec<Found>) -> Vec<Wrong> {
        found.into_iter().map(|Found { error, seed }| self.wrong(error, seed)).collect()
    }
}

/// Something that can be said of a run's end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fact {
    /// In words; names stand between backticks.
    pub words: String,
    /// As a predicate.
    pub predicate: String,
    /// Whether it is so.
    pub holds: bool,
}

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offers {
    /// What is so, and what could have been.
    pub facts: Vec<Fact>,
    /// Numbers: what each is, and its expression.
    pub figures: Vec<(String, String)>,
    /// What has causes, in words, and as a lesson names it.
    pub chains: Vec<(String, String)>,
    /// What can be shown.
    pub stages: Vec<(String, String)>,
}

impl Offers {
    /// Whether a predicate holds, if it is one of these.
    pub fn holds(&self, predicate: &str) -> Option<bool> {
        self.facts.iter().find(|fact| fact.predicate == predicate).map(|fact| fact.holds)
    }
}
