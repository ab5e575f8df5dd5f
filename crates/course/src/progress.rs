//! Tracks which lessons the learner has taken. Each prediction comes up for review the next day, and again a week
//! later.

use crate::result_code::{Answer, ResultWithConfidence};
use crate::results::LessonResult;
use crate::{lesson, retired};
use serde::{Deserialize, Serialize};
use terrarium_base::Sort;
use terrarium_model::lesson::{Confidence, NAME_SET_COUNT, SEEDS};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// One entry per lesson, in the order the learner first took them.
    lessons: Vec<LessonProgress>,
    /// The most recently opened lesson.
    pub open: Option<String>,
}

/// The learner's progress in one lesson.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct LessonProgress {
    id: String,
    /// The day of the latest prediction, in days since the Unix epoch.
    day: u32,
    /// The number of different days on which the learner made a prediction.
    bets: u32,
    /// Whether the latest prediction was correct.
    right: bool,
    /// The first prediction. Progress saved by older versions doesn't have it.
    #[serde(default)]
    first: Option<RecordedPrediction>,
    /// Whether the task is solved.
    task: bool,
    /// Whether the learner was certain of the first prediction.
    #[serde(default)]
    certain: bool,
    /// How sure the learner was of the first prediction. Progress saved by older versions doesn't have it.
    #[serde(default)]
    sure: Option<Confidence>,
    /// The first answer to the Check question, by its position in the file. Only homework records it.
    #[serde(default)]
    check: Option<RecordedPrediction>,
}

/// A prediction and its outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct RecordedPrediction {
    /// The option's stable ID. An option that predates IDs has its position as its ID, so older progress needs no change.
    answer: usize,
    /// Whether the prediction was correct.
    held: bool,
}

/// The days until each review, counted from the previous prediction.
const REVIEW_DELAY_DAYS: [u32; 2] = [1, 7];

impl Progress {
    /// Records a prediction and its outcome.
    pub fn record_prediction(&mut self, id: &str, day: u32, answer: usize, is_correct: bool) {
        let entry = self.entry(id);
        if entry.bets == 0 {
            entry.first = Some(RecordedPrediction { answer, held: is_correct });
        }
        if entry.bets == 0 || entry.day != day {
            entry.bets += 1;
        }
        entry.day = day;
        entry.right = is_correct;
    }

    /// Notes that the learner is certain of the prediction that [`Self::record_prediction`] is about to record.
    pub fn mark_certain(&mut self, id: &str) {
        self.set_confidence(id, Confidence::Certain);
    }

    /// Records how sure the learner is of the prediction that [`Self::record_prediction`] is about to record.
    pub fn set_confidence(&mut self, id: &str, confidence: Confidence) {
        let entry = self.entry(id);
        if entry.bets == 0 {
            entry.certain = confidence == Confidence::Certain;
            entry.sure = Some(confidence);
        }
    }

    /// Forgets a lesson, so that its next prediction counts as the first.
    pub fn forget(&mut self, id: &str) {
        self.lessons.retain(|entry| entry.id != id);
    }

    /// Returns the result of any lesson in which the learner has made a prediction.
    pub fn result(&self, id: &str) -> Option<ResultWithConfidence> {
        let entry = self.lessons.iter().find(|entry| entry.id == id && entry.bets > 0)?;
        let (answer, is_correct) = (
            entry.first.map(|prediction| prediction.answer),
            entry.first.map_or(entry.right, |prediction| prediction.held),
        );
        let confidence = entry.sure.or(entry.certain.then_some(Confidence::Certain));
        Some((LessonResult { id: entry.id.clone(), answer, held: is_correct, solved: entry.task }, confidence))
    }

    /// Returns the lessons that the learner has taken, in the order that they first took them.
    pub fn taken(&self) -> Vec<String> {
        self.lessons.iter().filter(|entry| entry.bets > 0).map(|entry| entry.id.clone()).collect()
    }

    /// Returns `true` if the learner was certain of a lesson's first prediction.
    pub fn was_certain(&self, id: &str) -> bool {
        self.lessons.iter().any(|entry| entry.id == id && entry.certain)
    }

    /// Marks a lesson's task as solved.
    pub fn solve(&mut self, id: &str) {
        self.entry(id).task = true;
    }

    fn entry(&mut self, id: &str) -> &mut LessonProgress {
        if !self.lessons.iter().any(|entry| entry.id == id) {
            self.lessons.push(LessonProgress { id: id.to_owned(), ..LessonProgress::default() });
        }
        self.lessons.iter_mut().find(|entry| entry.id == id).expect("the entry was just added")
    }

    /// Returns `true` if a prediction has been recorded for the lesson.
    pub fn has_taken(&self, id: &str) -> bool {
        self.lessons.iter().any(|entry| entry.id == id && entry.bets > 0)
    }

    /// Returns the seed to run a lesson with today: 1 the first time, and then a different seed with different names
    /// for each review.
    pub fn seed(&self, id: &str, today: u32) -> u64 {
        let predictions = self.lessons.iter().find(|entry| entry.id == id).map_or(0, |entry| u64::from(entry.bets));
        let sets = NAME_SET_COUNT as u64;
        if predictions == 0 { 1 } else { 1 + predictions % sets + sets * (1 + u64::from(today) % (SEEDS / sets - 1)) }
    }

    pub fn has_solved(&self, id: &str) -> bool {
        self.lessons.iter().any(|entry| entry.id == id && entry.task)
    }

    /// Returns the results to show a teacher, in reading order. A merged lesson keeps its old number.
    pub fn results(&self) -> Vec<LessonResult> {
        let keyed_result = |entry: &LessonProgress| {
            let sort_key = lesson(&entry.id).filter(|it| it.id == entry.id).or_else(|| retired(&entry.id))?.place()?;
            Some((sort_key, self.result(&entry.id)?.0))
        };
        let mut results: Vec<_> = self.lessons.iter().filter_map(keyed_result).collect();
        results.order_by_key(|(sort_key, _)| *sort_key);
        results.into_iter().map(|(_, result)| result).collect()
    }

    /// Returns the lessons that are due for review today.
    pub fn due(&self, today: u32) -> Vec<&str> {
        let is_due = |entry: &&LessonProgress| {
            let delay = REVIEW_DELAY_DAYS.get((entry.bets as usize).wrapping_sub(1));
            let is_merged = lesson(&entry.id).is_some_and(|lesson| lesson.id != entry.id);
            delay.is_some_and(|days| today >= entry.day + days) && !is_merged
        };
        self.lessons.iter().filter(is_due).map(|entry| entry.id.as_str()).collect()
    }
}

/// Records the answer to a lesson's Check question, unless it already has one.
pub fn record_check(progress: &mut Progress, id: &str, answer: usize, is_right: bool) {
    progress.entry(id).check.get_or_insert(RecordedPrediction { answer, held: is_right });
}

impl Answer {
    /// Returns the learner's answers in a lesson, if they have made a prediction.
    pub fn from_progress(progress: &Progress, id: &str) -> Option<Self> {
        let check = progress.lessons.iter().find(|entry| entry.id == id)?.check;
        Some(Self { check: check.map(|it| (it.answer, it.held)), ..progress.result(id)?.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_from_the_first_release_keeps_its_results() {
        let progress: Progress = serde_json::from_str(include_str!("../../../tests/released/progress-1.json")).unwrap();
        let results: Vec<_> = progress.results().into_iter().map(|it| (it.id, it.answer, it.held, it.solved)).collect();
        let expected = [("1.1", 1, true, true), ("1.4", 0, false, false), ("7.4", 2, false, false)];
        assert_eq!(results, expected.map(|(id, answer, held, solved)| (id.to_owned(), Some(answer), held, solved)));
        assert_eq!(progress.due(u32::MAX / 2), ["1.1", "7.4"]);
    }

    #[test]
    fn a_review_uses_a_different_seed_and_different_names() {
        let mut progress = Progress::default();
        assert_eq!(progress.seed("1.1", 100), 1);
        for (first, predictions) in (100..130).flat_map(|day| [(day, 1), (day, 2), (day, 3)]) {
            progress = Progress::default();
            for n in 0..predictions {
                progress.record_prediction("1.1", first + n, 0, true);
            }
            let (next, later) =
                (progress.seed("1.1", first + predictions), progress.seed("1.1", first + predictions + 7));
            assert!([next, later].iter().all(|seed| (2..=SEEDS).contains(seed)), "{next} {later}");
            assert_eq!(
                (next - 1) % NAME_SET_COUNT as u64,
                u64::from(predictions) % NAME_SET_COUNT as u64,
                "each time the next names"
            );
        }
    }

    #[test]
    fn a_prediction_is_due_the_next_day_and_a_week_later() {
        let mut progress = Progress::default();
        assert!(!progress.has_taken("1.1"));
        progress.record_prediction("1.1", 100, 1, false);
        progress.record_prediction("1.1", 100, 0, true);
        assert!(progress.has_taken("1.1") && progress.due(100).is_empty());
        assert_eq!(progress.due(101), ["1.1"]);
        progress.record_prediction("1.1", 103, 0, true);
        assert!(progress.due(109).is_empty());
        assert_eq!(progress.due(110), ["1.1"]);
        progress.record_prediction("1.1", 110, 0, true);
        assert!(progress.due(10_000).is_empty(), "after that it is known");
        let results = progress.results();
        assert_eq!(
            (results.len(), results[0].answer, results[0].held),
            (1, Some(1), false),
            "the first prediction counts"
        );
        progress.solve("1.1");
        assert!(progress.has_solved("1.1") && !progress.has_solved("1.2"));
    }
}
