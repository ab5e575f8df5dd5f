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
    /// A newer version made it.
    Newer,
    /// Characters are missing or have changed.
    Damaged,
}

impl fmt::Display for UnpackError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Newer => "a newer version of Kafka Terrarium made this link",
            Self::Damaged => {
                "this link is damaged: characters are missing or have changed. Copy it again, to its very end"
            }
        })
    }
}

/// The longest link that mail programs, chats and learning platforms pass on whole.
pub const LONGEST_LINK: usize = 8_000;

const VERSION: char = '1';

/// No link of this size unpacks to more, unless somebody made it to fill the memory.
const LARGEST_SAVE: u64 = 16 << 20;

/// Bytes as a link has them.
pub fn packed(bytes: &[u8]) -> String {
    let mut packed = DeflateEncoder::new(Vec::new(), Compression::best());
    packed.write_all(bytes).expect("bytes can be packed in memory");
    let packed = packed.finish().expect("bytes can be packed in memory");
    format!("{VERSION}{}", URL_SAFE_NO_PAD.encode(packed))
}

/// The part of an address that holds a session, if it has one: `https://…/#session=1…`.
pub fn link_in(address: &str) -> Option<&str> {
    part_of(address, "#session")
}

/// What stands behind a name in an address: `#lesson=…`.
pub fn part_of<'a>(address: &'a str, name: &str) -> Option<&'a str> {
    let part = address.split_once(name)?.1;
    // One that is cut off here is a damaged link, and no address without one.
    if part.is_empty() { Some(part) } else { part.strip_prefix('=') }
}

/// The bytes of a link. Whether they are whole, they have to say themselves.
///
/// # Errors
/// Why it cannot be opened, as one sentence for whoever followed it.
pub fn unpacked(link: &str) -> Result<Vec<u8>, UnpackError> {
    // Mail programs break lines, and put signs behind a link that do not belong to it.
    let text: String = link.chars().filter(|c| !c.is_whitespace()).collect();
    let text = text.trim_end_matches(|c: char| !c.is_ascii_alphanumeric() && c != '-' && c != '_');
    match text.chars().next() {
        Some(VERSION) => {}
        Some(c) if c.is_ascii_digit() && c > VERSION => return Err(UnpackError::Newer),
        _ => return Err(UnpackError::Damaged),
    }
    let packed = URL_SAFE_NO_PAD.decode(&text[1..]).map_err(|_| UnpackError::Damaged)?;
    let mut bytes = Vec::new();
    let read = DeflateDecoder::new(&packed[..]).take(LARGEST_SAVE).read_to_end(&mut bytes);
    read.map_or(Err(UnpackError::Damaged), |_| Ok(bytes))
}
