//! Parses and formats timestamps and durations like Java.

use crate::client::admin::Throwable;

/// Formats a timestamp in UTC like log4j's `%d`: `2026-01-01 00:00:01,518`.
pub fn log_time(wall_clock_ms: i64) -> String {
    let days = wall_clock_ms.div_euclid(MS_PER_DAY);
    let ms = wall_clock_ms.rem_euclid(MS_PER_DAY);
    let (year, month, day) = civil_from_days(days);
    let (hour, minute, second) = (ms / 3_600_000, ms / 60_000 % 60, ms / 1_000 % 60);
    format!("{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02},{:03}", ms % 1_000)
}

/// Formats a timestamp in UTC like `Date.toString`: `Thu Jan 01 00:00:00 UTC 1970`.
pub(in crate::tools) fn date_text(wall_clock_ms: i64) -> String {
    let days = wall_clock_ms.div_euclid(MS_PER_DAY);
    let seconds = wall_clock_ms.rem_euclid(MS_PER_DAY) / 1_000;
    let (year, month, day) = civil_from_days(days);
    let weekday = &"ThuFriSatSunMonTueWed"[days.rem_euclid(7) as usize * 3..][..3];
    let month = &"JanFebMarAprMayJunJulAugSepOctNovDec"[(month - 1) as usize * 3..][..3];
    format!("{weekday} {month} {day:02} {:02}:{:02}:{:02} UTC {year}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}

const MS_PER_DAY: i64 = 86_400_000;

/// The last year whose timestamps all fit in an `i64`.
const MAX_YEAR: i64 = 292_278_993;

/// Converts days since 1970-01-01 to a proleptic Gregorian date.
fn civil_from_days(days: i64) -> (i64, i64, i64) {
    let shifted = days + 719_468;
    let era = shifted.div_euclid(146_097);
    let day_of_era = shifted.rem_euclid(146_097);
    let year_of_era = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let shifted_month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * shifted_month + 2) / 5 + 1;
    let month = if shifted_month < 10 { shifted_month + 3 } else { shifted_month - 9 };
    (year_of_era + era * 400 + i64::from(month <= 2), month, day)
}

/// Converts a date to days since 1970-01-01. Returns `None` if the date is invalid.
fn days_from_civil(year: i64, month: i64, day: i64) -> Option<i64> {
    if !(0..=MAX_YEAR).contains(&year) || !(1..=12).contains(&month) || !(1..=31).contains(&day) {
        return None;
    }
    let shifted_year = if month <= 2 { year - 1 } else { year };
    let era = shifted_year.div_euclid(400);
    let year_of_era = shifted_year.rem_euclid(400);
    let day_of_year = (153 * (if month > 2 { month - 3 } else { month + 9 }) + 2) / 5 + day - 1;
    let day_of_era = year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
    let days = era * 146_097 + day_of_era - 719_468;
    (civil_from_days(days) == (year, month, day)).then_some(days)
}

/// Parses a timestamp such as `2026-01-01T12:00:00.000` into milliseconds since the Unix epoch (`Utils.getDateTime`).
/// It can end with a zone such as `+02:00`, and the default is UTC.
///
/// # Errors
/// Returns `ParseException` for invalid input.
pub(in crate::tools) fn parse_date_time(text: &str) -> Result<i64, Throwable> {
    let parse_exception = |message: String| Throwable::new("java.text.ParseException", message);
    let parts = super::split(text, 'T');
    if parts.len() < 2 {
        return Err(parse_exception(
            "Error parsing timestamp. It does not contain a 'T' according to ISO8601 format".into(),
        ));
    }
    let text = match parts[1].contains(['+', '-', 'Z']) {
        true => text.to_owned(),
        false => format!("{text}Z"),
    };
    try_parse_date_time(&text).ok_or_else(|| parse_exception(format!("Unparseable date: \"{text}\"")))
}

fn try_parse_date_time(text: &str) -> Option<i64> {
    let (date, time) = text.split_once('T')?;
    let mut date = date.splitn(3, '-').map(|part| part.parse::<i64>().ok());
    let days = days_from_civil(date.next()??, date.next()??, date.next()??)?;
    let zone_at = time.find(['Z', '+', '-'])?;
    let (time, zone) = time.split_at(zone_at);
    let (time, millis) = time.split_once('.')?;
    let mut time = time.splitn(3, ':').map(|part| part.parse::<i64>().ok());
    let (hour, minute, second) = (time.next()??, time.next()??, time.next()??);
    let millis: i64 = millis.parse().ok().filter(|ms| (0..1_000).contains(ms))?;
    if !(0..24).contains(&hour) || !(0..60).contains(&minute) || !(0..60).contains(&second) {
        return None;
    }
    let local = days * MS_PER_DAY + ((hour * 60 + minute) * 60 + second) * 1_000 + millis;
    Some(local - zone_offset_ms(zone)?)
}

/// Parses `Z`, `+02`, or `+02:00`. Like `DateFormat.parse`, ignores any trailing text.
fn zone_offset_ms(zone: &str) -> Option<i64> {
    let sign = match zone.as_bytes().first()? {
        b'Z' => return Some(0),
        b'+' => 1,
        _ => -1,
    };
    let hours: i64 = zone.get(1..3)?.parse().ok().filter(|hours| (0..24).contains(hours))?;
    let minutes = match zone.get(3..6).and_then(|rest| rest.strip_prefix(':')) {
        Some(minutes) => minutes.parse::<i64>().ok().filter(|minutes| (0..60).contains(minutes))?,
        None => 0,
    };
    Some(sign * (hours * 60 + minutes) * 60_000)
}

/// Parses a duration such as `P1DT2H30M` into milliseconds (`Duration.parse`).
///
/// # Errors
/// Returns `DateTimeParseException` for invalid input.
pub(in crate::tools) fn parse_duration_ms(text: &str) -> Result<i64, Throwable> {
    try_parse_duration_ms(text).ok_or_else(|| {
        let class = "java.time.format.DateTimeParseException";
        Throwable::new(class, "Text cannot be parsed to a Duration")
    })
}

fn try_parse_duration_ms(text: &str) -> Option<i64> {
    let upper = text.to_ascii_uppercase();
    let (negated, rest) = match upper.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, upper.strip_prefix('+').unwrap_or(&upper)),
    };
    let rest = rest.strip_prefix('P')?;
    let (days, time) = match rest.split_once('T') {
        Some((days, time)) if !time.is_empty() => (days, Some(time)),
        Some(_) => return None,
        None => (rest, None),
    };
    let mut total = 0i64;
    let mut found = false;
    if !days.is_empty() {
        total = parse_integer(days.strip_suffix('D')?)?.checked_mul(MS_PER_DAY)?;
        found = true;
    }
    let mut remaining = time.unwrap_or_default();
    for (unit, ms) in [('H', 3_600_000), ('M', 60_000)] {
        if let Some((value, rest)) = remaining.split_once(unit) {
            total = total.checked_add(parse_integer(value)?.checked_mul(ms)?)?;
            remaining = rest;
            found = true;
        }
    }
    if !remaining.is_empty() {
        total = total.checked_add(parse_seconds_as_ms(remaining.strip_suffix('S')?)?)?;
        found = true;
    }
    found.then_some(if negated { total.checked_neg()? } else { total })
}

fn parse_integer(text: &str) -> Option<i64> {
    let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
    (!digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit())).then(|| text.parse().ok())?
}

fn parse_seconds_as_ms(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    if fraction.len() > 9 || !fraction.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    let ms: i64 = format!("{fraction:0<3}")[..3].parse().ok()?;
    let sign = if whole.starts_with('-') { -1 } else { 1 };
    parse_integer(whole)?.checked_mul(1_000)?.checked_add(sign * ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_and_parses_timestamps() {
        assert_eq!(log_time(1_767_225_601_518), "2026-01-01 00:00:01,518");
        assert_eq!(log_time(-1), "1969-12-31 23:59:59,999");
        assert_eq!(parse_date_time("2026-01-01T00:00:01.518").ok(), Some(1_767_225_601_518));
        assert_eq!(parse_date_time("2026-01-01T02:00:01.518+02:00").ok(), Some(1_767_225_601_518));
        assert_eq!(parse_date_time("2026-01-01T02:00:01.518+02").ok(), Some(1_767_225_601_518));
        assert_eq!(parse_date_time("2024-02-29T00:00:00.000Z").ok(), Some(1_709_164_800_000));
        for invalid in ["2026-13-01T00:00:00.000", "2025-02-29T00:00:00.000", "2026-01-01T00:00:00", "T", "xTy"] {
            assert!(parse_date_time(invalid).is_err(), "{invalid}");
        }
        assert!(parse_date_time("yesterday").unwrap_err().message().contains("It does not contain a 'T'"));
    }

    #[test]
    fn rejects_times_that_overflow() {
        assert!(parse_date_time("292278993-12-31T23:59:59.999-23:59").is_ok());
        for text in ["292278995-01-01T00:00:00.000", "9223372036854775807-03-01T00:00:00.000"] {
            assert!(parse_date_time(text).is_err(), "{text}");
        }
        for text in [
            "P9999999999999999D",
            "PT9999999999999999H",
            "PT9999999999999999S",
            "P106751991167DT24H",
            "-PT-9223372036854775.808S",
        ] {
            assert!(parse_duration_ms(text).is_err(), "{text}");
        }
    }

    #[test]
    fn parses_durations() {
        for (text, ms) in [
            ("PT1H30M", Some(5_400_000)),
            ("P1D", Some(MS_PER_DAY)),
            ("p2dt3.25s", Some(2 * MS_PER_DAY + 3_250)),
            ("-PT1M", Some(-60_000)),
            ("PT-1M", Some(-60_000)),
            ("PT", None),
            ("P", None),
            ("1h", None),
            ("P1H", None),
        ] {
            assert_eq!(parse_duration_ms(text).ok(), ms, "{text}");
        }
    }
}
