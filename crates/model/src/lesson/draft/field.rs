//! The fields of the lesson editor's form: each field's prompt, and its location in the lesson's text.

use super::letter;
use serde::{Deserialize, Serialize};

/// A field of the form. Options are counted from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Field {
    Title,
    Minutes,
    Stage,
    Text,
    /// The commands of all parts.
    Commands,
    Question,
    Answer(usize),
    Reason(usize),
    Holds(usize),
    Reply(usize),
    New(usize),
    Old(usize),
    Says(usize),
    Deed,
    Watch,
    Look,
    Figure,
    Outcome,
    Chain,
    Explanation,
    Goal,
    Reached,
    Hint,
    /// The words of the `cast` line.
    Cast,
    StepTitle(usize),
    /// The predicate that a step is anchored to.
    StepAnchor(usize),
    StepCaption(usize),
}

/// Where a field is within its part.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Slot {
    /// The nth quoted string.
    Quoted(usize),
    /// The value of a flag.
    Flag(&'static str),
    /// The prose lines below the part's line.
    Texts,
    /// The commands below the part's line.
    Commands,
    /// The `cast` line below the part's line.
    Cast,
}

impl Field {
    /// Returns every field of a lesson with this many options, in form order.
    pub fn all(options: usize) -> Vec<Self> {
        use Field::{
            Answer, Chain, Commands, Deed, Explanation, Figure, Goal, Hint, Holds, Look, Minutes, New, Old, Outcome,
            Question, Reached, Reason, Reply, Says, Stage, Text, Title, Watch,
        };
        let mut fields = vec![Title, Minutes, Stage, Text, Commands, Question];
        fields.extend((0..options).flat_map(|n| [Answer(n), Reason(n), Holds(n), Reply(n), New(n), Old(n), Says(n)]));
        fields.extend([Deed, Watch, Look, Figure, Outcome, Chain, Explanation, Goal, Reached, Hint]);
        fields
    }

    /// Returns the prompt for a required field, or `None` for an optional one.
    pub(super) fn prompt(self) -> Option<String> {
        let with_letter = |question: &str, n: usize| question.replace('#', &letter(n).to_string());
        Some(match self {
            Self::Title => "What question does this lesson answer?".into(),
            Self::Text => "What does the learner need to know first?".into(),
            Self::Question => "What should the learner predict?".into(),
            Self::Answer(n) => with_letter("What is answer #?", n),
            Self::Reason(n) => with_letter("Why might a learner choose #?", n),
            Self::Holds(n) => with_letter("When is # correct?", n),
            Self::Deed => "What is the label of the button that starts the action?".into(),
            Self::Watch => "What should the learner watch for?".into(),
            Self::Look => "What do you ask the learner afterward?".into(),
            Self::Outcome => "What was the outcome?".into(),
            Self::Chain => "Which event should the lesson explain?".into(),
            Self::Goal => "What is the goal of the challenge?".into(),
            Self::Reached => "When is the challenge solved?".into(),
            _ => return None,
        })
    }

    /// Returns the keyword of the field's line, the line's index among those with that keyword, and the field's slot in
    /// it.
    pub(super) fn location(self) -> (&'static str, usize, Slot) {
        use Slot::{Commands, Flag, Quoted, Texts};
        match self {
            Self::Title => ("lesson", 0, Quoted(0)),
            Self::Minutes => ("lesson", 0, Flag("--minutes")),
            Self::Stage => ("lesson", 0, Flag("--stage")),
            Self::Text => ("lesson", 0, Texts),
            Self::Commands => ("lesson", 0, Commands),
            Self::Question => ("bet", 0, Quoted(0)),
            Self::Answer(n) => ("option", n, Quoted(0)),
            Self::Reason(n) => ("option", n, Flag("--reason")),
            Self::Holds(n) => ("option", n, Flag("--if")),
            Self::Reply(n) => ("option", n, Texts),
            Self::New(n) => ("with", n, Quoted(0)),
            Self::Old(n) => ("with", n, Quoted(1)),
            Self::Says(n) => ("with", n, Flag("--says")),
            Self::Deed => ("act", 0, Quoted(0)),
            Self::Watch => ("act", 0, Texts),
            Self::Look => ("look", 0, Quoted(0)),
            Self::Outcome => ("why", 0, Quoted(0)),
            Self::Figure => ("why", 0, Flag("--figure")),
            Self::Chain => ("why", 0, Flag("--chain")),
            Self::Explanation => ("why", 0, Texts),
            Self::Goal => ("task", 0, Quoted(0)),
            Self::Reached => ("task", 0, Flag("--if")),
            Self::Hint => ("hint", 0, Quoted(0)),
            Self::Cast => ("lesson", 0, Slot::Cast),
            Self::StepTitle(n) => ("step", n, Quoted(0)),
            Self::StepAnchor(n) => ("step", n, Flag("--if")),
            Self::StepCaption(n) => ("step", n, Texts),
        }
    }
}
