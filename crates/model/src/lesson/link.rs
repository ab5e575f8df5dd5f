//! A lesson on its way to others: as a file, or as a link for whoever has only a chat.
//!
//! Behind `#lesson=` in an address stands the lesson's text with its hash in front, packed as sessions are.

use crate::base::TraceHasher;
use crate::base::link::UnpackError;
use crate::base::link::{packed, part_of, unpacked};

/// The link of a lesson: what follows `#lesson=` in an address.
pub fn link_of_lesson(text: &str) -> String {
    packed(&[&hash(text), text.as_bytes()].concat())
}

/// The part of an address that holds a lesson, if it has one.
pub fn lesson_in(address: &str) -> Option<&str> {
    part_of(address, "#lesson")
}

/// The lesson that a link holds.
///
/// # Errors
/// Why it cannot be opened, as a sentence.
pub fn lesson_of_link(link: &str) -> Result<String, String> {
    let bytes = unpacked(link).map_err(|error| error.to_string())?;
    let text = bytes.split_first_chunk().and_then(|(sum, text)| {
        let text = std::str::from_utf8(text).ok()?;
        (*sum == hash(text)).then(|| text.to_owned())
    });
    text.ok_or_else(|| UnpackError::Damaged.to_string())
}

/// What the file of a lesson is called: `the-leader-dies.lesson`.
pub fn file_name(title: &str) -> String {
    let letter = |c: char| if c.is_alphanumeric() { c.to_ascii_lowercase() } else { ' ' };
    let words = title.chars().map(letter).collect::<String>();
    let name = words.split_whitespace().take(8).collect::<Vec<_>>().join("-");
    format!("{}.lesson", if name.is_empty() { "my" } else { &name })
}

fn hash(text: &str) -> [u8; 8] {
    let mut hasher = TraceHasher::default();
    hasher.update(&text);
    hasher.value().to_le_bytes()
}
