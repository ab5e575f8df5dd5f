//! Tracks which lessons the learner has taken. Each prediction comes up for review the next day, and again a week
//! later.

use crate::code::{Answer, SureResult};
use crate::results::LessonResult;
use crate::{lesson, retired};
use serde::{Deserialize, Serialize};
use terrarium_base::Sort;
use terrarium_model::lesson::{Confidence, SEEDS, SETS};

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
const AGAIN: [u32; 2] = [1, 7];

impl Progress {
    /// Records a prediction and its outcome.
    pub fn bet(&mut self, id: &str, day: u32, answer: usize, right: bool) {
        let done = self.entry(id);
        if done.bets == 0 {
            done.first = Some(RecordedPrediction { answer, held: right });
        }
        if done.bets == 0 || done.day != day {
            done.bets += 1;
        }
        (done.day, done.right) = (day, right);
    }

    /// Notes that the learner is certain of the prediction that [`Self::bet`] is about to record.
    pub fn be_certain(&mut self, id: &str) {
        self.set_confidence(id, Confidence::Certain);
    }

    /// Records how sure the learner is of the prediction that [`Self::bet`] is about to record.
    pub fn set_confidence(&mut self, id: &str, sure: Confidence) {
        let done = self.entry(id);
        if done.bets == 0 {
            (done.certain, done.sure) = (sure == Confidence::Certain, Some(sure));
        }
    }

    /// Forgets a lesson, so that its next prediction counts as the first.
    pub fn forget(&mut self, id: &str) {
        self.lessons.retain(|done| done.id != id);
    }

    /// Returns the result of any lesson in which the learner has made a prediction.
    pub fn result(&self, id: &str) -> Option<SureResult> {
        let done = self.lessons.iter().find(|done| done.id == id && done.bets > 0)?;
        let (answer, held) = (done.first.map(|bet| bet.answer), done.first.map_or(done.right, |bet| bet.held));
        let sure = done.sure.or(done.certain.then_some(Confidence::Certain));
        Some((LessonResult { id: done.id.clone(), answer, held, solved: done.task }, sure))
    }

    /// Returns the lessons that the learner has taken, in the order that they first took them.
    pub fn taken(&self) -> Vec<String> {
        self.lessons.iter().filter(|done| done.bets > 0).map(|done| done.id.clone()).collect()
    }

    /// Returns `true` if the learner was certain of a lesson's first prediction.
    pub fn was_certain(&self, id: &str) -> bool {
        self.lessons.iter().any(|done| done.id == id && done.certain)
    }

    /// Marks a lesson's task as solved.
    pub fn solve(&mut self, id: &str) {
        self.entry(id).task = true;
    }

    fn entry(&mut self, id: &str) -> &mut LessonProgress {
        if !self.lessons.iter().any(|done| done.id == id) {
            self.lessons.push(LessonProgress { id: id.to_owned(), ..LessonProgress::default() });
        }
        self.lessons.iter_mut().find(|done| done.id == id).expect("the entry was just added")
    }

    /// Returns `true` if a prediction has been recorded for the lesson.
    pub fn has_had(&self, id: &str) -> bool {
        self.lessons.iter().any(|done| done.id == id && done.bets > 0)
    }

    /// Returns the seed to run a lesson with today: 1 the first time, and then a different seed with different names
    /// for each review.
    pub fn seed(&self, id: &str, today: u32) -> u64 {
        let bets = self.lessons.iter().find(|done| done.id == id).map_or(0, |done| u64::from(done.bets));
        let sets = SETS as u64;
        if bets == 0 { 1 } else { 1 + bets % sets + sets * (1 + u64::from(today) % (SEEDS / sets - 1)) }
    }

    pub fn has_solved(&self, id: &str) -> bool {
        self.lessons.iter().any(|done| done.id == id && done.task)
    }

    /// Returns the results to show a teacher, in reading order. A merged lesson keeps its old number.
    pub fn results(&self) -> Vec<LessonResult> {
        let had = |done: &LessonProgress| {
            let place = lesson(&done.id).filter(|it| it.id == done.id).or_else(|| retired(&done.id))?.place()?;
            Some((place, self.result(&done.id)?.0))
        };
        let mut all: Vec<_> = self.lessons.iter().filter_map(had).collect();
        all.order_by_key(|(place, _)| *place);
        all.into_iter().map(|(_, had)| had).collect()
    }

    /// Returns the lessons that are due for review today.
    pub fn due(&self, today: u32) -> Vec<&str> {
        let is_due = |done: &&LessonProgress| {
            let pause = AGAIN.get((done.bets as usize).wrapping_sub(1));
            let is_merged = lesson(&done.id).is_some_and(|lesson| lesson.id != done.id);
            pause.is_some_and(|days| today >= done.day + days) && !is_merged
        };
        self.lessons.iter().filter(is_due).map(|done| done.id.as_str()).collect()
    }
}

/// Records the answer to a lesson's Check question, unless it already has one.
pub fn record_check(progress: &mut Progress, id: &str, answer: usize, is_right: bool) {
    progress.entry(id).check.get_or_insert(RecordedPrediction { answer, held: is_right });
}

impl Answer {
    /// Returns the learner's answers in a lesson, if they have made a prediction.
    pub fn of(progress: &Progress, id: &str) -> Option<Self> {
        let check = progress.lessons.iter().find(|done| done.id == id)?.check;
        Some(Self { check: check.map(|it| (it.answer, it.held)), ..progress.result(id)?.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_model::lesson::Reading;
    use terrarium_model::lesson::Step;

    #[test]
    fn a_presenter_can_page_back_without_rewinding_the_lesson() {
        let mut reading = Reading::default();
        let mut turn = |next, step| (reading.turn(next, step, 2), reading.text(step), reading.reason());
        assert_eq!(turn(false, Step::SetUp), (true, Step::SetUp, None), "nothing precedes the first text");
        assert_eq!(turn(true, Step::SetUp), (false, Step::SetUp, None), "the lesson has to go on");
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
        for (first, bets) in (100..130).flat_map(|day| [(day, 1), (day, 2), (day, 3)]) {
            progress = Progress::default();
            (0..bets).for_each(|n| progress.bet("1.1", first + n, 0, true));
            let (next, later) = (progress.seed("1.1", first + bets), progress.seed("1.1", first + bets + 7));
            assert!([next, later].iter().all(|seed| (2..=SEEDS).contains(seed)), "{next} {later}");
            assert_eq!((next - 1) % SETS as u64, u64::from(bets) % SETS as u64, "each time the next names");
        }
    }

    #[test]
    fn a_prediction_is_due_the_next_day_and_a_week_later() {
        let mut progress = Progress::default();
        assert!(!progress.has_had("1.1"));
        progress.bet("1.1", 100, 1, false);
        progress.bet("1.1", 100, 0, true);
        assert!(progress.has_had("1.1") && progress.due(100).is_empty());
        assert_eq!(progress.due(101), ["1.1"]);
        progress.bet("1.1", 103, 0, true);
        assert!(progress.due(109).is_empty());
        assert_eq!(progress.due(110), ["1.1"]);
        progress.bet("1.1", 110, 0, true);
        assert!(progress.due(10_000).is_empty(), "after that it is known");
        let results = progress.results();
        assert_eq!((results.len(), results[0].answer, results[0].held), (1, Some(1), false), "the first bet counts");
        progress.solve("1.1");
        assert!(progress.has_solved("1.1") && !progress.has_solved("1.2"));
    }
}
