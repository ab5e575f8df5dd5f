//! Shares a lesson as a file, or as a link that can be pasted into a chat.
//!
//! The part of the URL after `#lesson=` is a hash followed by the lesson's text, packed the same way as a session.

use crate::base::TraceHasher;
use crate::base::link::UnpackError;
use crate::base::link::{packed, part_of, unpacked};

/// Encodes a lesson as the part of a URL after `#lesson=`.
pub fn link_of_lesson(text: &str) -> String {
    packed(&[&hash(text), text.as_bytes()].concat())
}

/// Returns the part of a URL that contains a lesson, if any.
pub fn lesson_in(address: &str) -> Option<&str> {
    part_of(address, "#lesson")
}

/// Decodes the lesson in a link.
///
/// # Errors
/// Returns a sentence that explains why the link can't be opened.
pub fn lesson_of_link(link: &str) -> Result<String, String> {
    let bytes = unpacked(link).map_err(|error| error.to_string())?;
    let text = bytes.split_first_chunk().and_then(|(checksum, text)| {
        let text = std::str::from_utf8(text).ok()?;
        (*checksum == hash(text)).then(|| text.to_owned())
    });
    text.ok_or_else(|| UnpackError::Damaged.to_string())
}

/// Returns the file name for a lesson, such as `the-leader-dies.lesson`.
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
