//! Formats counts, lists, and times, with one function for each format.
//!
//! For a duration of any size, from microseconds to days, use [`SimDuration::rounded`].

pub mod markup;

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

/// Like [`count`], but with a word for zero: `no records`.
pub fn count_or_no(n: i64, noun: &str) -> String {
    if n == 0 { format!("no {noun}s") } else { count(n, noun) }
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
    match rounded_tenths(duration) {
        0..10 => format!("{} ms", duration.as_millis()),
        10..1_000 => format_short_seconds(duration),
        tenths => format!("{} s", tenths / 10),
    }
}

fn rounded_tenths(duration: SimDuration) -> u64 {
    (duration.0 + 50_000) / 100_000
}

/// Formats microseconds as seconds with a fixed number of decimals: `9.0 s`, `41.200 s`.
pub fn format_seconds(us: u64, decimals: usize) -> String {
    format!("{:.decimals$} s", us as f64 / 1e6)
}

/// Formats a duration as seconds with at most one decimal: `9 s`, `0.3 s`.
pub fn format_short_seconds(span: SimDuration) -> String {
    match rounded_tenths(span) {
        tenths if tenths % 10 == 0 => format!("{} s", tenths / 10),
        tenths => format!("{}.{} s", tenths / 10, tenths % 10),
    }
}

/// Formats microseconds as seconds for a URL or a file, without rounding: `9`, `0.000125`.
pub fn format_exact_seconds(us: u64) -> String {
    let text = format!("{}.{:06}", us / 1_000_000, us % 1_000_000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Formats microseconds as seconds for a log or a table, rounded down to a millisecond: `41.200`.
pub fn format_log_time(us: u64) -> String {
    format!("{}.{:03}", us / 1_000_000, us / 1_000 % 1_000)
}

/// Formats an approximate duration: `8 s`, `4 min`, `3 h`, `6 days`.
pub fn format_approx_duration(span: SimDuration) -> String {
    let s = span.as_millis().div_ceil(1_000);
    match s {
        0..120 => format!("{s} s"),
        120..7_200 => format!("{} min", s / 60),
        7_200..172_800 => format!("{} h", s / 3_600),
        _ => format!("{} days", s / 86_400),
    }
}

/// Formats a config's duration in the largest unit that divides it: `90 s`, `36 h`, `7 days`.
pub fn format_config_duration(span: SimDuration) -> String {
    const UNITS: [(u64, &str); 4] = [(86_400_000, "day"), (3_600_000, "h"), (60_000, "min"), (1_000, "s")];
    let ms = span.as_millis();
    match UNITS.iter().find(|(unit, _)| ms >= *unit && ms.is_multiple_of(*unit)) {
        Some((unit, "day")) => count((ms / unit) as i64, "day"),
        Some((unit, name)) => format!("{} {name}", ms / unit),
        None => format!("{ms} ms"),
    }
}

/// Formats seconds in their two largest units: `45 s`, `3 min 20 s`, `2 h 5 min`.
pub fn format_elapsed(seconds: u64) -> String {
    let (hours, minutes, rest) = (seconds / 3_600, seconds / 60 % 60, seconds % 60);
    match (hours, minutes) {
        (0, 0) => format!("{rest} s"),
        (0, _) if rest == 0 => format!("{minutes} min"),
        (0, _) => format!("{minutes} min {rest} s"),
        (_, 0) => format!("{hours} h"),
        _ => format!("{hours} h {minutes} min"),
    }
}

/// Formats how long ago something happened: `5 s ago`, `2 h ago`.
pub fn format_ago(span: SimDuration) -> String {
    match span.0 / 1_000_000 {
        seconds @ ..60 => format!("{seconds} s ago"),
        seconds @ ..3_600 => format!("{} min ago", seconds / 60),
        seconds => format!("{} h ago", seconds / 3_600),
    }
}

/// Formats an estimate of a wait, rounded up: `15 seconds`, `2 minutes`.
pub fn format_estimate(seconds: u64) -> String {
    match seconds {
        ..100 => count(seconds.next_multiple_of(5) as i64, "second"),
        _ => count(seconds.div_ceil(60) as i64, "minute"),
    }
}

/// Formats seconds as minutes and seconds, or minutes as hours and minutes: `1:05`.
pub fn format_stopwatch(n: u32) -> String {
    format!("{}:{:02}", n / 60, n % 60)
}

/// Formats microseconds like a media player's clock: `01:05`, `2:01:05`.
pub fn format_clock(us: u64) -> String {
    let seconds = us / 1_000_000;
    let hours = if seconds < 3_600 { String::new() } else { format!("{}:", seconds / 3_600) };
    format!("{hours}{:02}:{:02}", seconds / 60 % 60, seconds % 60)
}

/// Formats the seconds since midnight: `02:01:05`.
pub fn format_time_of_day(seconds: u32) -> String {
    format!("{:02}:{:02}:{:02}", seconds / 3_600 % 24, seconds / 60 % 60, seconds % 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nouns_agree_with_their_counts() {
        assert_eq!([0, 1, 2].map(|n| count(n, "record")), ["0 records", "1 record", "2 records"]);
        assert_eq!([1, 2].map(|n| count_irregular(n, "try", "tries")), ["1 try", "2 tries"]);
        assert_eq!([0, 1].map(|n| count_or_no(n, "record")), ["no records", "1 record"]);
    }

    #[test]
    fn only_three_or_more_items_need_commas() {
        assert_eq!([0, 1, 2, 3].map(|n| list(1..=n, "or")), ["", "1", "1 or 2", "1, 2 or 3"]);
        assert_eq!([2, 3].map(|n| serial_list(1..=n, "and")), ["1 and 2", "1, 2, and 3"]);
    }

    #[test]
    fn seconds_have_the_requested_precision() {
        assert_eq!([0, 1, 3].map(|decimals| format_seconds(41_200_999, decimals)), ["41 s", "41.2 s", "41.201 s"]);
        assert_eq!(format_log_time(41_200_999), "41.200");
        assert_eq!([0, 125, 10_000_000].map(format_exact_seconds), ["0", "0.000125", "10"]);
        assert_eq!([300, 9_000].map(SimDuration::from_millis).map(format_short_seconds), ["0.3 s", "9 s"]);
    }

    #[test]
    fn long_durations_use_larger_units() {
        let spans = [7_400, 300_000, 10_800_000, 604_800_000].map(SimDuration::from_millis);
        assert_eq!(spans.map(format_approx_duration), ["8 s", "5 min", "3 h", "7 days"]);
        let configs = [1, 1_000, 90_000, 300_000, 129_600_000, 604_800_000].map(SimDuration::from_millis);
        assert_eq!(configs.map(format_config_duration), ["1 ms", "1 s", "90 s", "5 min", "36 h", "7 days"]);
        assert_eq!([45, 200, 7_500].map(format_elapsed), ["45 s", "3 min 20 s", "2 h 5 min"]);
    }

    #[test]
    fn clocks_differ_in_how_they_show_hours() {
        assert_eq!([65, 7_265].map(format_stopwatch), ["1:05", "121:05"]);
        assert_eq!([65_000_000, 7_265_000_000].map(format_clock), ["01:05", "2:01:05"]);
        assert_eq!([65, 7_265].map(format_time_of_day), ["00:01:05", "02:01:05"]);
    }
}
