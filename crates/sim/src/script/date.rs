//! Parses and formats UTC dates such as `2026-01-01T00:00:00Z`.

/// Parses a date from 1970 through 9999 into milliseconds since the Unix epoch. A date without a time means midnight.
pub(super) fn parse_utc(text: &str) -> Option<i64> {
    let text = text.trim();
    let (day, time) = match text.split_once('T') {
        Some((day, time)) => (day, time.strip_suffix('Z')?),
        None => (text, "00:00:00"),
    };
    let (seconds, millis) = match time.split_once('.') {
        Some((seconds, millis)) => (seconds, parse_digits(millis, 3)?),
        None => (time, 0),
    };
    let [year, month, date] = parse_fields(day, '-', [4, 2, 2])?;
    let [hour, minute, second] = parse_fields(seconds, ':', [2, 2, 2])?;
    let in_range =
        (1970..=9999).contains(&year) && (1..=12).contains(&month) && hour < 24 && minute < 60 && second < 60;
    if !in_range || !(1..=days_in_month(year, month)).contains(&date) {
        return None;
    }
    let days: i64 =
        (1970..year).map(days_in_year).sum::<i64>() + (1..month).map(|m| days_in_month(year, m)).sum::<i64>() + date
            - 1;
    Some((((days * 24 + hour) * 60 + minute) * 60 + second) * 1_000 + millis)
}

/// Formats milliseconds since the Unix epoch as `2026-01-01T00:00:00.000Z`.
pub fn format_utc(ms: i64) -> String {
    let (mut days, rest) = (ms.div_euclid(86_400_000), ms.rem_euclid(86_400_000));
    let (mut year, mut month) = (1970, 1);
    while days >= days_in_year(year) {
        days -= days_in_year(year);
        year += 1;
    }
    while days >= days_in_month(year, month) {
        days -= days_in_month(year, month);
        month += 1;
    }
    let (hour, minute, second, millis) = (rest / 3_600_000, rest / 60_000 % 60, rest / 1_000 % 60, rest % 1_000);
    format!("{year:04}-{month:02}-{:02}T{hour:02}:{minute:02}:{second:02}.{millis:03}Z", days + 1)
}

fn parse_fields(text: &str, separator: char, widths: [usize; 3]) -> Option<[i64; 3]> {
    let mut parts = text.split(separator);
    let mut next = |width| parse_digits(parts.next()?, width);
    let fields = [next(widths[0])?, next(widths[1])?, next(widths[2])?];
    parts.next().is_none().then_some(fields)
}

fn parse_digits(text: &str, width: usize) -> Option<i64> {
    let is_valid = text.len() == width && text.bytes().all(|b| b.is_ascii_digit());
    is_valid.then(|| text.parse().ok())?
}

fn is_leap_year(year: i64) -> bool {
    year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
}

fn days_in_year(year: i64) -> i64 {
    if is_leap_year(year) { 366 } else { 365 }
}

fn days_in_month(year: i64, month: i64) -> i64 {
    match month {
        2 if is_leap_year(year) => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

#[cfg(test)]
mod tests {
    use super::{format_utc, parse_utc};

    #[test]
    fn formatted_dates_round_trip() {
        for ms in [0, 1, 951_782_399_999, 1_709_164_800_000, 1_767_225_600_000, 1_798_761_599_123, 4_102_444_800_000] {
            assert_eq!(parse_utc(&format_utc(ms)), Some(ms));
        }
        assert_eq!(format_utc(1_767_225_600_000), "2026-01-01T00:00:00.000Z");
    }

    #[test]
    fn parses_valid_dates_and_rejects_invalid_ones() {
        assert_eq!(parse_utc("2026-01-01T00:00:00Z"), Some(1_767_225_600_000));
        assert_eq!(parse_utc("2024-02-29"), Some(1_709_164_800_000));
        assert_eq!(parse_utc("1970-01-01T00:00:01.500Z"), Some(1_500));
        for bad in ["2026-02-29", "2026-13-01", "2026-01-01T24:00:00Z", "2026-01-01T00:00:00", "tomorrow", "-1-1-1"] {
            assert_eq!(parse_utc(bad), None, "{bad}");
        }
    }
}
