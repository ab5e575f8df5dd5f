//! The learner's state within a lesson: the current step, the text being presented, and their confidence.

use serde::{Deserialize, Serialize};

/// A step of a lesson.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Step {
    /// The learner reads the setup.
    #[default]
    SetUp,
    /// The learner makes a prediction.
    Bet,
    /// The action plays.
    Run,
    /// The learner says what happened.
    Look,
    /// The causes are shown.
    Why,
    /// The learner solves a task in the same cluster.
    Task,
}

impl Step {
    /// The steps that every lesson has, with their labels.
    pub const ALL: [(Self, &'static str); 5] = [
        (Self::SetUp, "Setup"),
        (Self::Bet, "Predict"),
        (Self::Run, "Watch"),
        (Self::Look, "Check"),
        (Self::Why, "Explain"),
    ];

    pub fn css_class(self) -> &'static str {
        match self {
            Self::SetUp => "set-up",
            Self::Bet => "bet",
            Self::Run => "run",
            Self::Look => "look",
            Self::Why => "why",
            Self::Task => "task",
        }
    }
}

/// Tracks which of a lesson's texts the audience sees: the current step's, or an earlier one. Paging back doesn't undo
/// anything.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reading {
    /// The earlier step being shown, if any.
    earlier_step: Option<Step>,
    /// How many reasons have been revealed.
    revealed_reasons: usize,
}

impl Reading {
    /// Returns the step whose text is shown while the lesson is at `step`.
    pub fn text(&self, step: Step) -> Step {
        self.earlier_step.unwrap_or(step)
    }

    /// Returns the index of the reason being shown, or `None` before the first one.
    pub fn reason(&self) -> Option<usize> {
        self.revealed_reasons.checked_sub(1)
    }

    /// Pages forward or back in a lesson that is at `step` and has `reasons` reasons. Returns `false` if the lesson
    /// itself has to advance instead.
    pub fn turn(&mut self, is_forward: bool, step: Step, reasons: usize) -> bool {
        // The run step has no text to return to.
        let mut texts = Step::ALL.iter().map(|(text, _)| *text).filter(|text| *text != Step::Run);
        match (is_forward, self.earlier_step) {
            (true, Some(earlier)) => self.earlier_step = texts.find(|text| *text > earlier && *text < step),
            (true, None) if step < Step::Why => return false,
            (true, None) => self.revealed_reasons = (self.revealed_reasons + 1).min(reasons),
            (false, None) if step == Step::Why && self.revealed_reasons > 0 => self.revealed_reasons -= 1,
            (false, earlier) => {
                let current = earlier.unwrap_or(step);
                self.earlier_step = texts.rfind(|text| *text < current).or(earlier);
            }
        }
        true
    }
}

/// The learner's confidence in a prediction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Confidence {
    Guessing,
    #[default]
    Fairly,
    Certain,
}

impl Confidence {
    /// All levels, with their labels.
    pub const ALL: [(Self, &'static str); 3] =
        [(Self::Guessing, "Guessing"), (Self::Fairly, "Fairly sure"), (Self::Certain, "Certain")];
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_presenter_can_page_back_without_rewinding_the_lesson() {
        let mut reading = Reading::default();
        let mut turn = |next, step| (reading.turn(next, step, 2), reading.text(step), reading.reason());
        assert_eq!(turn(false, Step::SetUp), (true, Step::SetUp, None), "nothing precedes the first text");
        assert_eq!(turn(true, Step::SetUp), (false, Step::SetUp, None), "the lesson has to advance");
        assert_eq!(turn(false, Step::Run), (true, Step::Bet, None));
        assert_eq!(turn(false, Step::Run), (true, Step::SetUp, None));
        assert_eq!(turn(true, Step::Look), (true, Step::Bet, None), "the run is over in the meantime");
        assert_eq!(turn(true, Step::Look), (true, Step::Look, None));
        assert_eq!(turn(true, Step::Why), (true, Step::Why, Some(0)));
        assert_eq!(turn(true, Step::Why), (true, Step::Why, Some(1)));
        assert_eq!(turn(true, Step::Why), (true, Step::Why, Some(1)), "there is nothing after the last");
        assert_eq!(turn(false, Step::Why), (true, Step::Why, Some(0)));
        assert_eq!(turn(false, Step::Why), (true, Step::Why, None));
        assert_eq!(turn(false, Step::Why), (true, Step::Look, None));
        assert_eq!(turn(false, Step::Why), (true, Step::Bet, None), "paging back skips the run");
    }
}
