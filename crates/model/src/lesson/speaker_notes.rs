//! The speaker notes for a lesson, which the presenter sees and the audience doesn't.

use super::learner::Step;
use super::resolved::ResolvedLesson;
use crate::inspector::Cause;
use serde::{Deserialize, Serialize};

/// A position in a lesson's presentation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slide {
    /// The step whose text is shown.
    pub step: Step,
    /// How many reasons have been revealed.
    pub reasons: usize,
}

impl Slide {
    /// Returns the next or previous slide in a lesson that has `reasons` reasons.
    pub fn turn(self, is_forward: bool, reasons: usize) -> Self {
        let steps = Step::ALL.map(|(step, _)| step);
        let at = steps.iter().position(|step| *step == self.step).unwrap_or(steps.len() - 1);
        match is_forward {
            true if at + 1 == steps.len() => Self { reasons: (self.reasons + 1).min(reasons), ..self },
            true => Self { step: steps[at + 1], reasons: 0 },
            false if self.reasons > 0 => Self { reasons: self.reasons - 1, ..self },
            false => Self { step: steps[at.saturating_sub(1)], reasons: 0 },
        }
    }
}

impl ResolvedLesson {
    /// Returns the reasons that are revealed one by one after the outcome: the explanation, and then the causes.
    pub fn reasons(&self) -> impl Iterator<Item = &str> {
        let causes = self.presented_causes().iter().map(|cause| cause.text.as_str());
        self.explanation.iter().map(String::as_str).chain(causes)
    }

    /// Returns the causes that a presentation goes through. In format 2, the audience has just seen them as steps.
    pub fn presented_causes(&self) -> &[Cause] {
        if self.format == 1 { &self.causes } else { &[] }
    }

    /// Returns the outcome, preceded by its key figure.
    pub fn result(&self) -> String {
        let figure = self.figure.as_ref().map(|figure| format!("{figure} ")).unwrap_or_default();
        format!("{figure}{}", self.outcome)
    }

    /// Returns the text that the audience sees on a slide.
    pub fn text_at(&self, slide: Slide) -> String {
        match slide.step {
            Step::SetUp => self.title.clone(),
            Step::Bet => self.question.clone(),
            Step::Run => self.watch.first().unwrap_or(&self.deed).clone(),
            Step::Look => self.look.clone(),
            Step::Why => {
                let reason = slide.reasons.checked_sub(1).and_then(|n| self.reasons().nth(n));
                reason.map_or_else(|| self.result(), str::to_owned)
            }
            Step::Task => self.tasks.first().map(|task| task.goal.clone()).unwrap_or_default(),
        }
    }

    /// Returns the presenter's talking points for a slide.
    pub fn speaker_notes(&self, slide: Slide) -> Vec<String> {
        match slide.step {
            Step::SetUp => self.marks.iter().map(|(term, text)| format!("{term}: {text}")).collect(),
            Step::Run => self.watch.iter().skip(1).cloned().collect(),
            Step::Why => {
                let cause =
                    slide.reasons.checked_sub(1 + self.explanation.len()).and_then(|n| self.presented_causes().get(n));
                let setting = cause.and_then(|cause| cause.setting.as_ref());
                setting.map(|setting| format!("The deciding setting: `{setting}`")).into_iter().collect()
            }
            Step::Task => self.tasks.iter().flat_map(|task| task.hints.clone()).collect(),
            Step::Look => {
                let correct = self.check.answers.iter().filter(|(_, is_right)| *is_right);
                correct.map(|(answer, _)| format!("The answer: {answer}")).collect()
            }
            Step::Bet => Vec::new(),
        }
    }
}
