//! Finds the catalog's fragments in text. Case, whitespace, and quotes don't matter, so neither does wrapping.

use crate::{FRAGMENTS, MESSAGES, Message};
use std::ops::Range;
use std::sync::LazyLock;

/// How many bytes a `…` in a fragment can skip.
const MAX_GAP_BYTES: usize = 200;

const BUCKET_BITS: u32 = 13;

struct Fragment {
    message: &'static Message,
    pattern: Pattern,
}

pub(crate) struct Pattern {
    /// The normalized text between its gaps.
    parts: Vec<Vec<u8>>,
}

pub(crate) static BUILT_IN: LazyLock<Matcher> = LazyLock::new(|| Matcher::new(FRAGMENTS));

pub struct Matcher {
    /// The fragments, by the hash of their first four bytes. Most positions in a log hit an empty bucket.
    buckets: Vec<Vec<Fragment>>,
}

impl Matcher {
    /// Reads a copy of [`FRAGMENTS`]. A fragment has to start with at least four characters.
    pub fn new(fragments: &str) -> Self {
        let mut buckets = Vec::from_iter((0..1 << BUCKET_BITS).map(|_| Vec::new()));
        for (message, line) in MESSAGES.iter().zip(fragments.lines()) {
            for fragment in line.split('\t') {
                let pattern = Pattern::new(fragment);
                if let Some(start) = pattern.parts[0].first_chunk() {
                    buckets[bucket(*start)].push(Fragment { message, pattern });
                }
            }
        }
        Self { buckets }
    }

    /// Reports each message in normalized text, with its position. No fragment spans a line feed.
    pub(crate) fn find(&self, text: &[u8], on_match: &mut dyn FnMut(&'static Message, Range<usize>)) {
        for (start, bytes) in text.array_windows().enumerate() {
            for fragment in &self.buckets[bucket(*bytes)] {
                if let Some(length) = fragment.pattern.match_length(&text[start..]) {
                    on_match(fragment.message, start..start + length);
                }
            }
        }
    }

    /// Returns the messages in one line, in order.
    pub fn identify(&self, line: &str) -> Vec<&'static Message> {
        let mut messages: Vec<&Message> = Vec::new();
        self.find(&normalized(line), &mut |message, _| {
            if !messages.iter().any(|other| other.index == message.index) {
                messages.push(message);
            }
        });
        without_hidden(&messages)
    }
}

fn bucket(start: [u8; 4]) -> usize {
    (u32::from_le_bytes(start).wrapping_mul(0x9e37_79b1) >> (32 - BUCKET_BITS)) as usize
}

/// Lowercases text, undoes JSON's escapes, and removes whitespace, quotes, and everything that isn't ASCII.
pub(crate) fn normalized(text: &str) -> Vec<u8> {
    let (mut result, mut rest) = (Vec::with_capacity(text.len()), text.as_bytes());
    loop {
        let byte;
        (byte, rest) = match rest {
            [b'\\', b'n' | b'r' | b't', after @ ..] => (b' ', after),
            [b'\\', b'u', b'0', b'0', high, low, after @ ..] => (hex(*high) << 4 | hex(*low), after),
            [byte, after @ ..] => (*byte, after),
            [] => return result,
        };
        if byte.is_ascii_graphic() && !matches!(byte, b'\\' | b'"' | b'\'' | b'`') {
            result.push(byte.to_ascii_lowercase());
        }
    }
}

fn hex(digit: u8) -> u8 {
    char::from(digit).to_digit(16).unwrap_or(0) as u8
}

impl Pattern {
    pub(crate) fn new(fragment: &str) -> Self {
        Self { parts: fragment.split('…').map(normalized).collect() }
    }

    /// Returns where its first match in normalized text starts.
    pub(crate) fn find(&self, text: &[u8]) -> Option<usize> {
        (0..text.len()).find(|start| self.match_length(&text[*start..]).is_some())
    }

    /// Returns the length of the match, if `text` starts with one.
    fn match_length(&self, text: &[u8]) -> Option<usize> {
        let mut rest = starts_with(text, &self.parts[0]).then(|| &text[self.parts[0].len()..])?;
        for part in &self.parts[1..] {
            rest = &rest[find_after_gap(rest, part)? + part.len()..];
        }
        Some(text.len() - rest.len())
    }
}

/// Returns where a part starts, if that's within one gap and on the same line. Most of a log's time is spent here.
fn find_after_gap(text: &[u8], part: &[u8]) -> Option<usize> {
    let (gap, first) = (&text[..text.len().min(MAX_GAP_BYTES + 1)], *part.first()?);
    let mut start = 0;
    loop {
        start += gap[start..].iter().position(|byte| *byte == first || *byte == b'\n')?;
        if gap[start] == b'\n' {
            return None;
        } else if starts_with(&text[start..], part) {
            return Some(start);
        }
        start += 1;
    }
}

/// A `#` in the part also matches any digit.
fn starts_with(text: &[u8], part: &[u8]) -> bool {
    text.len() >= part.len()
        && text.iter().zip(part).all(|(byte, wanted)| byte == wanted || *wanted == b'#' && byte.is_ascii_digit())
}

/// Removes the messages that another one in the same line hides.
pub(crate) fn without_hidden(messages: &[&'static Message]) -> Vec<&'static Message> {
    messages.iter().copied().filter(|message| !messages.iter().any(|other| other.hides.contains(&message.id))).collect()
}

/// [`Matcher::identify`], with the fragments that are compiled in.
pub fn identify(line: &str) -> Vec<&'static Message> {
    BUILT_IN.identify(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_fragment_can_match() {
        for (message, line) in MESSAGES.iter().zip(FRAGMENTS.lines()) {
            for fragment in line.split('\t') {
                let mut is_found = false;
                BUILT_IN.find(&normalized(&fragment.replace('…', "#")), &mut |found, _| is_found |= found == message);
                assert!(is_found, "{fragment}");
            }
        }
    }
}
