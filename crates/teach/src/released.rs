//! Keeps released methods working under their old names. Live code doesn't call them.

use crate::lesson::{DraftRuns, Lesson, LessonCheck, Search, StartedLesson};
use terrarium_base::syntax::Error;
use terrarium_model::lesson::{DraftReport, ResolvedLesson};
use terrarium_watch::compare::Pair;

impl LessonCheck {
    #[deprecated(note = "renamed to `check_next_seed`")]
    pub fn go_on(&mut self) -> bool {
        self.check_next_seed()
    }
}

impl DraftRuns {
    #[deprecated(note = "renamed to `has_same_script`")]
    pub fn is_of(&self, text: &str) -> bool {
        self.has_same_script(text)
    }

    #[deprecated(note = "renamed to `analyze`")]
    pub fn look(&self, text: &str) -> (DraftReport, Option<ResolvedLesson>) {
        self.analyze(text)
    }
}

impl Lesson {
    #[deprecated(note = "renamed to `act_commands`")]
    pub fn deeds(&self) -> impl Iterator<Item = &str> {
        self.act_commands()
    }

    #[deprecated(note = "renamed to `start`")]
    pub fn begin(&self, seed: u64) -> Result<StartedLesson, Error> {
        self.start(seed)
    }

    #[deprecated(note = "renamed to `resolve`")]
    pub fn tell(&self, seed: u64) -> Result<ResolvedLesson, Error> {
        self.resolve(seed)
    }

    #[deprecated(note = "renamed to `compare_with_option`")]
    pub fn beside(&self, option: usize, seed: u64) -> Result<Pair, String> {
        self.compare_with_option(option, seed)
    }
}

impl Search {
    #[deprecated(note = "renamed to `try_next_change`")]
    pub fn go_on(&mut self) -> bool {
        self.try_next_change()
    }
}
