//! Formats counts, lists, and durations for sentences. [`SimDuration::rounded`] also handles minutes, hours, and days.

use crate::SimDuration;
use std::fmt::Display;

/// Formats a count with a regular noun: `1 record`, `3 records`.
pub fn count(n: i64, noun: &str) -> String {
    format!("{n} {noun}{}", plural(n, "", "s"))
}

/// Formats a count with an irregular noun: `1 try`, `2 tries`.
pub fn count_irregular(n: i64, one: &str, many: &str) -> String {
    format!("{n} {}", plural(n, one, many))
}

/// Chooses the word that agrees with a count.
pub fn plural<'a>(n: i64, one: &'a str, many: &'a str) -> &'a str {
    if n == 1 { one } else { many }
}

/// Joins items with commas, and with `conjunction` before the last one: `1, 2 and 3`.
pub fn list(items: impl IntoIterator<Item: Display>, conjunction: &str) -> String {
    join(items.into_iter().map(|item| item.to_string()).collect(), conjunction, "")
}

/// Like [`list`], but with a serial comma: `1, 2, and 3`.
pub fn serial_list(items: impl IntoIterator<Item: Display>, conjunction: &str) -> String {
    join(items.into_iter().map(|item| item.to_string()).collect(), conjunction, ",")
}

fn join(items: Vec<String>, conjunction: &str, serial_comma: &str) -> String {
    match &items[..] {
        [] | [_] => items.concat(),
        [first, last] => format!("{first} {conjunction} {last}"),
        [rest @ .., last] => format!("{}{serial_comma} {conjunction} {last}", rest.join(", ")),
    }
}

/// Formats a duration in seconds or milliseconds: `9 s`, `9.4 s`, `300 ms`.
pub fn format_duration(duration: SimDuration) -> String {
    let tenths = (duration.0 + 50_000) / 100_000;
    match tenths {
        0..10 => format!("{} ms", duration.as_millis()),
        _ if tenths.is_multiple_of(10) || tenths >= 1_000 => format!("{} s", tenths / 10),
        _ => format!("{}.{} s", tenths / 10, tenths % 10),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nouns_agree_with_their_counts() {
        assert_eq!([0, 1, 2].map(|n| count(n, "record")), ["0 records", "1 record", "2 records"]);
        assert_eq!([1, 2].map(|n| count_irregular(n, "try", "tries")), ["1 try", "2 tries"]);
    }

    #[test]
    fn only_three_or_more_items_need_commas() {
        assert_eq!([0, 1, 2, 3].map(|n| list(1..=n, "or")), ["", "1", "1 or 2", "1, 2 or 3"]);
        assert_eq!([2, 3].map(|n| serial_list(1..=n, "and")), ["1 and 2", "1, 2, and 3"]);
    }
}
