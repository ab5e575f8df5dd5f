//! Parses the flags that describe a producer's generated records: `--rate`, `--burst`, `--keys`, and `--value-size`.

use super::flags;
use crate::base::SimDuration;
use crate::client::{Burst, Keys};
use crate::script::Statement;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::sim::Backlog;

/// The limit for `--value-size`: far above Kafka's default message size limit, but small enough not to exhaust memory.
const MAX_VALUE_SIZE: usize = 16 << 20;
/// The maximum number of distinct keys in a workload.
const MAX_KEYS: u32 = 1_000_000;
/// The maximum number of records in a burst.
const MAX_BURST: u32 = 100_000;
const MICROS_PER_SECOND: u64 = 1_000_000;

/// Parses a rate such as `5/s`, `0.5/s`, or `30/m` into the interval between records.
pub(super) fn rate(word: &Word) -> Result<SimDuration, Error> {
    scaled_rate(word, 1)
}

/// Like [`rate`], but for one in every `factor` records.
pub(super) fn scaled_rate(word: &Word, factor: u64) -> Result<SimDuration, Error> {
    let invalid =
        || word.error(format!("invalid rate `{}`: expected a number and a unit, such as `5/s` or `30/m`", word.text));
    let (number, unit) = word.text.split_once('/').ok_or_else(invalid)?;
    let unit_us = match unit {
        "s" => MICROS_PER_SECOND,
        "m" => 60 * MICROS_PER_SECOND,
        "h" => 3_600 * MICROS_PER_SECOND,
        _ => return Err(invalid()),
    };
    let (count, scale) = decimal(number, 6).ok_or_else(invalid)?;
    match unit_us.checked_mul(scale * factor).and_then(|unit| unit.checked_div(count)) {
        Some(interval @ 1..) => Ok(SimDuration(interval)),
        Some(0) => Err(word.error(format!("invalid rate `{}`: the maximum is 1000000/s", word.text))),
        _ => Err(word.error(format!(
            "invalid rate `{}`: expected more than 0, or omit `--rate` to send records manually",
            word.text
        ))),
    }
}

/// Parses a burst such as `100/5s`, which means 100 records every 5 seconds.
pub(super) fn burst(word: &Word) -> Result<Burst, Error> {
    let parsed = word.text.split_once('/').and_then(|(records, interval)| {
        let records = records.parse().ok().filter(|records| (1..=MAX_BURST).contains(records))?;
        let interval = interval.parse().ok().filter(|interval: &SimDuration| interval.0 > 0)?;
        Some(Burst { records, interval })
    });
    let message = || {
        let text = &word.text;
        format!("invalid burst `{text}`: expected a record count (1 to {MAX_BURST}) and a duration, such as `100/5s`")
    };
    parsed.ok_or_else(|| word.error(message()))
}

/// Parses a key distribution: `none`, `uniform:10`, `zipf:1000`, `zipf:1000,0.9`, or `hot:10,0.8`.
pub(super) fn keys(word: &Word) -> Result<Keys, Error> {
    let parsed = match word.text.split_once(':') {
        None if word.text == "none" => Some(Keys::None),
        Some(("uniform", keys)) => key_count(keys).map(Keys::Uniform),
        Some(("zipf", rest)) => {
            let (keys, exponent) = rest.split_once(',').unwrap_or((rest, "1"));
            let exponent_thousandths = thousandths(exponent).filter(|exponent| (1..=10_000).contains(exponent));
            key_count(keys)
                .zip(exponent_thousandths)
                .map(|(keys, exponent_thousandths)| Keys::Zipf { keys, exponent_thousandths })
        }
        Some(("hot", rest)) => rest.split_once(',').and_then(|(keys, share)| {
            let share_thousandths = thousandths(share).filter(|share| *share <= 1_000)?;
            Some(Keys::Hot { keys: key_count(keys)?, share_thousandths })
        }),
        _ => None,
    };
    let message = || {
        let text = &word.text;
        format!(
            "invalid key distribution `{text}`: expected `none`, `uniform:10`, `zipf:10`, `zipf:10,0.9` \
             (with an exponent), or `hot:10,0.8` (with the hot key's share), using 1 to {MAX_KEYS} keys"
        )
    };
    parsed.ok_or_else(|| word.error(message()))
}

/// Parses a size in bytes, such as `100`, or a range, such as `50-200`.
pub(super) fn value_size(word: &Word) -> Result<(usize, usize), Error> {
    let number = |text: &str| text.parse::<usize>().ok().filter(|size| *size <= MAX_VALUE_SIZE);
    let parsed = match word.text.split_once('-') {
        None => number(&word.text).map(|size| (size, size)),
        Some((min, max)) => number(min).zip(number(max)).filter(|(min, max)| min <= max),
    };
    let message = || {
        let text = &word.text;
        format!("invalid value size `{text}`: expected 0 to {MAX_VALUE_SIZE} bytes, or a range such as `50-200`")
    };
    parsed.ok_or_else(|| word.error(message()))
}

fn key_count(text: &str) -> Option<u32> {
    text.parse().ok().filter(|keys| (1..=MAX_KEYS).contains(keys))
}

/// Parses a number with up to three decimal places into thousandths.
fn thousandths(text: &str) -> Option<u32> {
    let (count, scale) = decimal(text, 3)?;
    u32::try_from(count.checked_mul(1_000)? / scale).ok()
}

/// `backlog TOPIC TOTAL [--largest N]` or `backlog TOPIC N,N,…`.
pub(super) fn backlog(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let topic = cursor.expect_word("a topic name")?.text;
    let list = cursor.expect_word("a number of records, or one for each partition")?;
    let count = |word: &Word| flags::number(word, 0, 1_000_000_000).map(|count| count as u64);
    let counts = list.text.split(',').map(|text| count(&Word { text: text.into(), at: list.at }));
    let backlog = match counts.collect::<Result<Vec<_>, _>>()?[..] {
        [records] => {
            let (mut largest, mut busiest, mut consumers) = (0, 0, 1);
            while let Some(flag) = flags::next(cursor, "backlog", &["--largest", "--busiest", "--consumers"])? {
                let field = match flag.name.text.as_str() {
                    "--largest" => &mut largest,
                    "--busiest" => &mut busiest,
                    _ => &mut consumers,
                };
                *field = count(&flag.value(cursor, "a number")?)?;
            }
            Backlog::Total { records, largest, busiest, consumers }
        }
        ref counts => Backlog::PerPartition(counts.into()),
    };
    cursor.expect_end("the `backlog` command").map(|()| Statement::Backlog(topic, backlog))
}

/// Parses a decimal number into a numerator and a power-of-ten denominator.
pub(super) fn decimal(text: &str, max_decimals: usize) -> Option<(u64, u64)> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let all_digits = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
    if whole.is_empty() || text.ends_with('.') || fraction.len() > max_decimals {
        return None;
    }
    let digits = (all_digits(whole) && all_digits(fraction)).then(|| format!("{whole}{fraction}"))?;
    Some((digits.parse().ok()?, 10u64.pow(fraction.len() as u32)))
}
