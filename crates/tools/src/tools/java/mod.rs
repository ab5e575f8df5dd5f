//! Reproduces the Java behavior that's visible in the tools' output: `HashMap` order, padded columns, dates and
//! durations, properties files, JSON errors, and regular expressions.

mod hash;
pub(super) mod jackson;
mod properties;
mod time;

pub(super) use crate::base::Json;
pub(super) use hash::{JavaHash, copied_hash_set_order, hash_order, hash_order_sized, hash_set_order, string_hash};
pub use properties::numbered_properties;
pub(super) use properties::parse_properties;
pub use time::log_time;
pub(super) use time::{date_text, parse_date_time, parse_duration_ms};

use crate::client::admin::Throwable;

/// Pads `text` on the right to `width` characters, like `%-Ns`.
pub(super) fn padded(text: impl std::fmt::Display, width: usize) -> String {
    // `format!` panics on a width above 65,535, and the width often comes from a user's longest name.
    let text = text.to_string();
    let spaces = " ".repeat(width.saturating_sub(text.chars().count()));
    text + &spaces
}

/// `Integer.parseInt`.
///
/// # Errors
/// `NumberFormatException`.
pub(super) fn parse_int(text: &str) -> Result<i32, Throwable> {
    parse_number(text).and_then(|number| i32::try_from(number).map_err(|_| number_format_exception(text)))
}

/// `Short.parseShort`.
///
/// # Errors
/// `NumberFormatException`.
pub(super) fn parse_short(text: &str) -> Result<i16, Throwable> {
    parse_number(text).and_then(|number| i16::try_from(number).map_err(|_| number_format_exception(text)))
}

/// `Long.parseLong`.
///
/// # Errors
/// `NumberFormatException`.
pub(super) fn parse_long(text: &str) -> Result<i64, Throwable> {
    parse_number(text).and_then(|number| i64::try_from(number).map_err(|_| number_format_exception(text)))
}

fn parse_number(text: &str) -> Result<i128, Throwable> {
    // Like Java, Rust accepts a sign. Unlike Java, it rejects non-ASCII digits, which doesn't matter in practice.
    text.parse().map_err(|_| number_format_exception(text))
}

fn number_format_exception(text: &str) -> Throwable {
    Throwable::new("java.lang.NumberFormatException", format!("For input string: \"{text}\""))
}

/// Splits like Java's `String.split`, which drops trailing empty strings.
pub(super) fn split<'a>(text: &'a str, separator: char) -> Vec<&'a str> {
    let mut parts: Vec<&'a str> = text.split(separator).collect();
    while parts.len() > 1 && parts.last().is_some_and(|part| part.is_empty()) {
        parts.pop();
    }
    if text.chars().all(|c| c == separator) && !text.is_empty() {
        parts.clear();
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn split_drops_trailing_empty_strings() {
        assert_eq!(split("a,b,,", ','), ["a", "b"]);
        assert_eq!(split(",a", ','), ["", "a"]);
        assert_eq!(split("", ','), [""]);
        assert_eq!(split(",,", ','), [""; 0]);
    }

    #[test]
    fn parses_numbers_like_java() {
        assert_eq!(parse_int("-3").ok(), Some(-3));
        let error = parse_int("2147483648").unwrap_err();
        assert_eq!(error.to_string(), "java.lang.NumberFormatException: For input string: \"2147483648\"");
        assert!(parse_int("").is_err() && parse_long(" 1").is_err());
    }
}
