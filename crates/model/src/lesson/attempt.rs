//! Judges one attempt at a challenge. The page and `lesson check` both use this, so they agree on what counts as solved.

use super::resolved::ResolvedTask;
use crate::base::SimTime;

/// How an attempt is going.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attempt {
    /// The goals that are done, by position, and when. They count only in order.
    pub done: Vec<(usize, SimTime)>,
    /// The position of a goal that had to stay true and didn't. It ends the attempt.
    pub broken: Option<usize>,
    /// The position of the wrong move whose result is on the stage now.
    pub mistake: Option<usize>,
    /// Whether the challenge is solved. That ends the attempt too.
    pub solved: bool,
    /// When the next goal became true.
    since: Option<SimTime>,
}

/// How many times the goals are checked for each wait, including once at its end.
const SAMPLES_PER_WAIT: u64 = 20;

/// Returns the moments within a wait at which the goals are checked. The page and `lesson check` both use them, so
/// a verdict never depends on the frame rate.
pub fn sample_times(from: SimTime, until: SimTime) -> impl Iterator<Item = SimTime> {
    (1..SAMPLES_PER_WAIT).map(move |sample| SimTime(from.0 + until.since(from).0 * sample / SAMPLES_PER_WAIT))
}

impl Attempt {
    /// Grades a challenge: checks its goals against the cluster's state at `now`, and marks it solved or failed.
    /// `is_true` says whether a predicate is true.
    pub fn observe(&mut self, task: &ResolvedTask, now: SimTime, is_true: impl Fn(&str) -> bool) {
        if self.solved {
            return;
        }
        // A failed attempt keeps its verdict, but its checklist has to keep agreeing with the picture.
        let was_broken = self.broken.is_some();
        self.broken = self
            .broken
            .or_else(|| task.goals.iter().position(|goal| goal.lasts.is_none() && !is_true(&goal.predicate)));
        let timed = task.goals.iter().enumerate().filter_map(|(n, goal)| Some((n, &goal.predicate, goal.lasts?)));
        let mut is_complete = self.broken.is_none();
        for (n, predicate, duration) in timed.skip(self.done.len()) {
            self.since = is_true(predicate).then(|| self.since.map_or(now, |since| since.min(now)));
            if self.since.is_none_or(|since| now.since(since) < duration) {
                is_complete = false;
                break;
            }
            self.done.push((n, now));
            self.since = None;
        }
        self.solved = is_complete && is_true(&task.predicate);
        if !was_broken {
            self.mistake = task.slips.iter().position(|(predicate, _)| !self.solved && is_true(predicate));
        }
    }

    /// What went wrong, if anything has.
    pub fn failure_message<'a>(&self, task: &'a ResolvedTask) -> Option<&'a str> {
        let mistake = self.mistake.map(|n| task.slips[n].1.as_str());
        mistake.or(self.broken.map(|n| task.goals[n].broken.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimDuration;
    use crate::lesson::Goal;

    /// Plays out one sample per second. Each sample lists the predicates that are true.
    fn play(samples: &[&str]) -> Attempt {
        let goal = |predicate: &str, lasts: Option<u64>| Goal {
            text: String::new(),
            predicate: predicate.into(),
            lasts: lasts.map(SimDuration::from_secs),
            broken: String::new(),
            holds: false,
        };
        let task = ResolvedTask {
            goal: String::new(),
            stage: None,
            predicate: "t".into(),
            offers: Vec::new(),
            hints: Vec::new(),
            slips: vec![("s".into(), String::new())],
            solution: Vec::new(),
            goals: vec![goal("a", Some(0)), goal("k", None), goal("b", Some(2))],
            success: String::new(),
        };
        let mut attempt = Attempt::default();
        for (second, sample) in (0..).zip(samples) {
            attempt.observe(&task, SimTime(second * 1_000_000), |predicate| sample.contains(predicate));
        }
        attempt
    }

    #[test]
    fn goals_count_in_order_and_only_once_they_have_lasted() {
        assert!(play(&["ka", "kb", "kb", "kbt"]).solved);
        assert!(!play(&["kb", "kb", "kb", "kat"]).solved, "the second goal came first");
        assert!(!play(&["ka", "kb", "k", "kb", "kbt"]).solved, "the second goal was interrupted");
        assert_eq!(play(&["k", "ka", "k"]).done, [(0, SimTime(1_000_000))]);
    }

    #[test]
    fn a_broken_goal_ends_the_attempt_but_a_wrong_move_does_not() {
        let attempt = play(&["ka", "b", "kb", "kbt"]);
        assert_eq!((attempt.solved, attempt.broken), (false, Some(1)));
        assert_eq!(attempt.done.len(), 2, "a goal that was reached is still checked off");
        assert_eq!(play(&["ks"]).mistake, Some(0));
        let attempt = play(&["ks", "kab", "kb", "kbt", ""]);
        assert_eq!((attempt.solved, attempt.broken, attempt.mistake), (true, None, None));
    }
}
