//! The envelope of a link that contains a session or a lesson.
//!
//! ```text
//! 1 character   version of this format, "1"
//! the rest      the content, deflated, in URL-safe base64
//! ```
//!
//! It goes after the `#` of a URL, which browsers don't send to the server.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use std::fmt;
use std::io::{Read, Write};

/// Why a link can't be unpacked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnpackError {
    /// The link was created by a newer version.
    Newer,
    /// Characters are missing or have changed.
    Damaged,
}

impl fmt::Display for UnpackError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Newer => "a newer version of Kafka Terrarium made this link",
            Self::Damaged => "this link is incomplete or damaged. Make sure you copied all of it",
        })
    }
}

/// The longest link that email clients, chat apps, and learning platforms pass on intact.
pub const MAX_LINK_LEN: usize = 8_000;

const VERSION: char = '1';

/// Guards against decompression bombs. No legitimate link unpacks to more than this.
const MAX_UNPACKED_BYTES: u64 = 16 << 20;

/// Compresses and encodes bytes for use in a link.
pub fn packed(bytes: &[u8]) -> String {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes).expect("compressing to memory cannot fail");
    let packed = encoder.finish().expect("compressing to memory cannot fail");
    format!("{VERSION}{}", URL_SAFE_NO_PAD.encode(packed))
}

/// Returns the session in a URL such as `https://…/#session=1…`, if there is one.
pub fn link_in(url: &str) -> Option<&str> {
    part_of(url, "#session")
}

/// Returns the value that follows `name` in a URL, as in `#lesson=…`.
pub fn part_of<'a>(url: &'a str, name: &str) -> Option<&'a str> {
    let part = url.split_once(name)?.1;
    // A URL that ends right after the name has a truncated link, which is different from having no link.
    if part.is_empty() { Some(part) } else { part.strip_prefix('=') }
}

/// Decodes and decompresses a link. The caller must check that the content is intact.
///
/// # Errors
/// Returns an [`UnpackError`], whose message is meant for the person who opened the link.
pub fn unpacked(link: &str) -> Result<Vec<u8>, UnpackError> {
    // Email clients wrap long lines and may add punctuation to the end of a link.
    let text: String = link.chars().filter(|c| !c.is_whitespace()).collect();
    let text = text.trim_end_matches(|c: char| !c.is_ascii_alphanumeric() && c != '-' && c != '_');
    match text.chars().next() {
        Some(VERSION) => {}
        Some(c) if c.is_ascii_digit() && c > VERSION => return Err(UnpackError::Newer),
        _ => return Err(UnpackError::Damaged),
    }
    let packed = URL_SAFE_NO_PAD.decode(&text[1..]).map_err(|_| UnpackError::Damaged)?;
    let mut bytes = Vec::new();
    let read = DeflateDecoder::new(&packed[..]).take(MAX_UNPACKED_BYTES).read_to_end(&mut bytes);
    read.map_or(Err(UnpackError::Damaged), |_| Ok(bytes))
}
