//! What the page knows about experiments without the engine: the built-in questions, and results that were stored.

use super::Results;
use crate::base::link::{packed, unpacked};
use crate::base::reports::QUESTIONS;
use crate::link::{decode, encode};

/// What each of the [`QUESTIONS`] asks. A test compares these with the scripts.
pub const QUESTION_TEXTS: [&str; QUESTIONS.len()] = [
    "How much lag and how many duplicates does a rolling deploy cause?",
    "Which timeouts ride out my pauses and still detect a crash quickly?",
    "What do producers see when a zone goes down?",
    "Which settings keep acknowledged records safe, and what do they cost in availability?",
    "Do I have to wait for the ISR between broker restarts?",
    "How many consumers and partitions does my group need to catch up?",
    "Can my group catch up without more partitions?",
];

/// Returns the path of a built-in question's default results, relative to `www`.
pub fn default_results_path(name: &str) -> String {
    format!("results/{name}.txt")
}

impl Results {
    /// Compresses the results into text, because the single-file page and the browser's storage only take text.
    pub fn pack(&self) -> String {
        let mut bytes = encode(&(&self.experiment, &self.runs));
        bytes.extend(crc32c::crc32c(&bytes).to_le_bytes());
        packed(&bytes)
    }

    /// Reads the output of [`Self::pack`]. Returns `None` if it's damaged.
    pub fn unpack(text: &str) -> Option<Self> {
        let bytes = unpacked(text).ok()?;
        let (content, checksum) = bytes.split_last_chunk()?;
        if crc32c::crc32c(content) != u32::from_le_bytes(*checksum) {
            return None;
        }
        decode(content).map(|(experiment, runs)| Self { experiment, runs })
    }
}
