//! Parses and formats the values in the page's URLs.

use crate::base::SimTime;

/// The steps of a lesson that a URL can name.
pub const STEPS: [&str; 6] = ["set-up", "bet", "run", "look", "why", "task"];

/// The latest time that a URL can name: one year, in seconds.
const MAX_SECONDS: f64 = 366.0 * 86_400.0;

pub fn parse_time(text: &str) -> Option<SimTime> {
    let seconds = crate::text::parse_decimal(text)?;
    (0.0..=MAX_SECONDS).contains(&seconds).then(|| SimTime((seconds * 1e6).round() as u64))
}

pub fn percent_encode(text: &str) -> String {
    let mut out = String::new();
    for byte in text.bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' | b':' => out.push(char::from(byte)),
            _ => out.push_str(&format!("%{byte:02X}")),
        }
    }
    out
}

/// Decodes a percent-encoded URL component. Invalid escapes are kept as they are.
pub fn percent_decode(part: &str) -> String {
    let hex = |byte: Option<&u8>| byte.and_then(|b| char::from(*b).to_digit(16));
    let (bytes, mut out, mut offset) = (part.as_bytes(), Vec::new(), 0);
    while let Some(byte) = bytes.get(offset) {
        match (byte, hex(bytes.get(offset + 1)), hex(bytes.get(offset + 2))) {
            (b'%', Some(high), Some(low)) => {
                out.push((high * 16 + low) as u8);
                offset += 3;
                continue;
            }
            (b'+', ..) => out.push(b' '),
            _ => out.push(*byte),
        }
        offset += 1;
    }
    String::from_utf8_lossy(&out).into_owned()
}
