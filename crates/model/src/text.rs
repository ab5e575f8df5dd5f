//! Helpers for writing sentences and command lines.

use crate::base::format::list;
pub use crate::base::format::{count, format_duration};

/// Formats a list of IDs: `1, 2 and 3`.
pub fn format_ids(ids: &[i32]) -> String {
    if ids.is_empty() { "none".into() } else { list(ids, "and") }
}

/// Capitalizes text for the start of a sentence.
pub fn capitalize(text: &str) -> String {
    if let Some(rest) = text.strip_prefix("zookeeper ") {
        return format!("ZooKeeper {rest}");
    }
    let mut chars = text.chars();
    chars.next().map_or(String::new(), |first| format!("{}{}", first.to_ascii_uppercase(), chars.as_str()))
}

/// Gives the engine's sentences the page's apostrophes.
pub fn curl_apostrophes(text: &str) -> String {
    text.replace('\'', "’")
}

/// Parses a number such as `12.5` or `1e3`. The last digit may be rounded differently than by `str::parse`, whose tables
/// would add 13 kB to the page's download.
pub fn parse_decimal(text: &str) -> Option<f64> {
    let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: i128 = format!("{whole}{fraction}").parse().ok().filter(|_| !fraction.starts_with(['+', '-']))?;
    let shift = i64::from(exponent.parse::<i8>().ok()?) - fraction.len() as i64;
    let scale = (0..shift.abs()).fold(1.0, |scale, _| scale * 10.0);
    Some(if shift < 0 { digits as f64 / scale } else { digits as f64 * scale })
}

/// Returns the first unused name of `prefix1`, `prefix2`, and so on.
pub(crate) fn unused_name(prefix: &str, is_taken: impl Fn(&str) -> bool) -> String {
    (1..).map(|n| format!("{prefix}{n}")).find(|name| !is_taken(name)).expect("the range is unbounded")
}

/// Quotes a command argument.
pub(crate) fn in_quotes(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// Quotes a command argument if necessary.
pub fn quoted(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.:,/=+%[]".contains(c);
    if text.chars().all(is_plain) { text.to_owned() } else { in_quotes(text) }
}

/// Formats bytes as quoted text, or as hex if they aren't text.
pub fn printable_text(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if !text.chars().any(|c| c.is_control() && !c.is_whitespace()) => format!("{text:?}"),
        _ => {
            let shown: String = bytes.iter().take(32).map(|byte| format!("{byte:02x}")).collect();
            if bytes.len() > 32 { format!("0x{shown}… ({} bytes)", bytes.len()) } else { format!("0x{shown}") }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimals_agree_with_the_standard_parser() {
        let mut rng = crate::base::Rng::stream(7, "decimals");
        for _ in 0..20_000 {
            let mut text: String =
                (0..rng.below(7)).map(|_| char::from(b"0159..-+ x"[rng.below(10) as usize])).collect();
            text += ["", "", "e3", "E-2", "e"][rng.below(5) as usize];
            assert_eq!(parse_decimal(&text), text.parse().ok(), "{text}");
        }
    }
}
