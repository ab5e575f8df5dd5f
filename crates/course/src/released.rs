//! Keeps released methods working under their old names. Live code doesn't call them.

use crate::Progress;

impl Progress {
    #[deprecated(note = "renamed to `record_prediction`")]
    pub fn bet(&mut self, id: &str, day: u32, answer: usize, is_correct: bool) {
        self.record_prediction(id, day, answer, is_correct)
    }

    #[deprecated(note = "renamed to `mark_certain`")]
    pub fn be_certain(&mut self, id: &str) {
        self.mark_certain(id)
    }

    #[deprecated(note = "renamed to `has_taken`")]
    pub fn has_had(&self, id: &str) -> bool {
        self.has_taken(id)
    }
}
