//! Helpers for writing sentences and command lines.

use crate::base::SimDuration;

/// Formats a list of IDs: `1, 2 and 3`.
pub fn list(ids: &[i32]) -> String {
    match ids {
        [] => "none".into(),
        [one] => one.to_string(),
        [rest @ .., last] => {
            let rest: Vec<String> = rest.iter().map(ToString::to_string).collect();
            format!("{} and {last}", rest.join(", "))
        }
    }
}

/// Capitalizes text for the start of a sentence.
pub fn capital(text: &str) -> String {
    if let Some(rest) = text.strip_prefix("zookeeper ") {
        return format!("ZooKeeper {rest}");
    }
    let mut chars = text.chars();
    chars.next().map_or(String::new(), |first| format!("{}{}", first.to_ascii_uppercase(), chars.as_str()))
}

/// Parses a number such as `12.5` or `1e3`. The last digit may be rounded differently than by `str::parse`, whose tables
/// would add 13 kB to the page's download.
pub fn decimal(text: &str) -> Option<f64> {
    let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: i128 = format!("{whole}{fraction}").parse().ok().filter(|_| !fraction.starts_with(['+', '-']))?;
    let shift = i64::from(exponent.parse::<i8>().ok()?) - fraction.len() as i64;
    let scale = (0..shift.abs()).fold(1.0, |scale, _| scale * 10.0);
    Some(if shift < 0 { digits as f64 / scale } else { digits as f64 * scale })
}

/// Formats a count with its noun: `1 record`, `3 records`.
pub fn count(n: i64, what: &str) -> String {
    if n == 1 { format!("1 {what}") } else { format!("{n} {what}s") }
}

/// Formats a duration: `9 s`, `9.4 s`, `300 ms`.
pub fn long(span: SimDuration) -> String {
    let tenths = (span.0 + 50_000) / 100_000;
    match tenths {
        0..10 => format!("{} ms", span.as_millis()),
        _ if tenths.is_multiple_of(10) || tenths >= 1_000 => format!("{} s", tenths / 10),
        _ => format!("{}.{} s", tenths / 10, tenths % 10),
    }
}

/// Quotes a command argument.
pub(crate) fn in_quotes(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// Quotes a command argument if necessary.
pub fn quoted(text: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_.:,/=+%[]".contains(c);
    if text.chars().all(plain) { text.to_owned() } else { in_quotes(text) }
}

/// Formats bytes as quoted text, or as hex if they aren't text.
pub fn text(bytes: &[u8]) -> String {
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
            assert_eq!(decimal(&text), text.parse().ok(), "{text}");
        }
    }
}
