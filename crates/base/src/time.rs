//! Virtual time: instants and durations, in whole microseconds.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::ops::{Add, AddAssign, Mul, Sub};
use std::str::FromStr;

/// An instant, in microseconds since the simulation started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SimTime(pub u64);

/// A duration of virtual time, in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SimDuration(pub u64);

/// A running timeout, which expires unless a heartbeat or other activity resets it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Countdown {
    /// When the timeout was last reset.
    pub since: SimTime,
    /// When it expires.
    pub until: SimTime,
}

impl Countdown {
    /// Returns the full length of the timeout.
    pub fn span(self) -> SimDuration {
        self.until.since(self.since)
    }
}

impl SimTime {
    /// The start of the simulation.
    pub const ZERO: Self = Self(0);

    /// Returns the time elapsed since `earlier`, or zero if `earlier` is actually later.
    pub fn since(self, earlier: Self) -> SimDuration {
        SimDuration(self.0.saturating_sub(earlier.0))
    }

    /// Returns the seconds since the simulation started.
    pub fn as_secs_f64(self) -> f64 {
        self.0 as f64 / 1e6
    }
}

impl SimDuration {
    /// Formats the duration for people: `250 ms`, `30.0 s`, `5 min 5 s`. Use `Display` for an exact value.
    pub fn rounded(self) -> String {
        let round = |unit: u64| self.0.saturating_add(unit / 2) / unit;
        let tenths = |n: u64, unit: &str| format!("{}.{} {unit}", n / 10, n % 10);
        let two_units = |n: u64, per: u64, large: &str, small: &str| match n % per {
            0 => format!("{} {large}", n / per),
            rest => format!("{} {large} {rest} {small}", n / per),
        };
        match self.0 {
            1..1_000 => format!("0.{:03} ms", self.0),
            1_000..9_950 if !self.0.is_multiple_of(1_000) => tenths(round(100), "ms"),
            ..999_500 => format!("{} ms", round(1_000)),
            999_500..119_950_000 => tenths(round(100_000), "s"),
            119_950_000..3_599_500_000 => two_units(round(1_000_000), 60, "min", "s"),
            3_599_500_000..86_370_000_000 => two_units(round(60_000_000), 60, "h", "min"),
            _ => two_units(round(3_600_000_000), 24, "d", "h"),
        }
    }

    pub const ZERO: Self = Self(0);

    pub const fn from_micros(us: u64) -> Self {
        Self(us)
    }

    /// Creates a duration from milliseconds, the unit of Kafka's `*.ms` settings.
    pub const fn from_millis(ms: u64) -> Self {
        Self::from_units(ms, 1_000)
    }

    pub const fn from_secs(s: u64) -> Self {
        Self::from_units(s, 1_000_000)
    }

    /// Users set durations to `Long.MAX_VALUE` to mean "never". Capping them at about 36,000 years leaves room for
    /// arithmetic.
    const fn from_units(count: u64, unit_us: u64) -> Self {
        let max_count = (1 << 60) / unit_us;
        Self(unit_us * if count < max_count { count } else { max_count })
    }

    pub const fn as_micros(self) -> u64 {
        self.0
    }

    /// Returns whole milliseconds, rounded down.
    pub const fn as_millis(self) -> u64 {
        self.0 / 1_000
    }

    pub const fn saturating_sub(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }
}

impl Add<SimDuration> for SimTime {
    type Output = Self;
    fn add(self, d: SimDuration) -> Self {
        Self(self.0.saturating_add(d.0))
    }
}

impl AddAssign<SimDuration> for SimTime {
    fn add_assign(&mut self, d: SimDuration) {
        *self = *self + d;
    }
}

impl Add for SimDuration {
    type Output = Self;
    fn add(self, d: Self) -> Self {
        Self(self.0.saturating_add(d.0))
    }
}

impl Sub<SimDuration> for SimTime {
    type Output = Self;
    fn sub(self, d: SimDuration) -> Self {
        Self(self.0.saturating_sub(d.0))
    }
}

impl Mul<u64> for SimDuration {
    type Output = Self;
    fn mul(self, n: u64) -> Self {
        Self(self.0.saturating_mul(n))
    }
}

/// Formats as seconds with three decimals, as in all our logs and tables: `41.200 s`.
impl fmt::Display for SimTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:03} s", self.0 / 1_000_000, self.0 / 1_000 % 1_000)
    }
}

/// Uses the shortest exact form that [`SimDuration::from_str`] can parse: `250ms`, `10s`, `1500us`.
impl fmt::Display for SimDuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            us if us % 1_000_000 == 0 => write!(f, "{}s", us / 1_000_000),
            us if us % 1_000 == 0 => write!(f, "{}ms", us / 1_000),
            us => write!(f, "{us}us"),
        }
    }
}

/// The error for an invalid duration. Its message describes the expected format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParseDurationError;

impl fmt::Display for ParseDurationError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a number and a unit (us, ms, s, m, h, or d), such as `250ms` or `1.5s`")
    }
}

impl std::error::Error for ParseDurationError {}

/// Parses `250ms`, `10s`, `1.5s`, `2m`, or `1h`. Fractions are truncated to whole microseconds.
impl FromStr for SimDuration {
    type Err = ParseDurationError;

    fn from_str(text: &str) -> Result<Self, ParseDurationError> {
        let unit_at = text.find(|c: char| !c.is_ascii_digit() && c != '.').ok_or(ParseDurationError)?;
        let (number, unit) = text.split_at(unit_at);
        let unit_us: u64 = match unit {
            "us" => 1,
            "ms" => 1_000,
            "s" => 1_000_000,
            "m" => 60_000_000,
            "h" => 3_600_000_000,
            "d" => 86_400_000_000,
            _ => return Err(ParseDurationError),
        };
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        if number.ends_with('.') || fraction.len() > 9 {
            return Err(ParseDurationError);
        }
        let whole_us = whole.parse::<u64>().ok().and_then(|n| n.checked_mul(unit_us)).ok_or(ParseDurationError)?;
        let fraction_us = match fraction {
            "" => 0,
            digits => {
                let n: u128 = digits.parse().map_err(|_| ParseDurationError)?;
                (n * u128::from(unit_us) / 10u128.pow(digits.len() as u32)) as u64
            }
        };
        whole_us.checked_add(fraction_us).map(Self).ok_or(ParseDurationError)
    }
}

/// Returns the earlier of two optional instants.
pub fn earlier(a: Option<SimTime>, b: Option<SimTime>) -> Option<SimTime> {
    match (a, b) {
        (Some(a), Some(b)) => Some(a.min(b)),
        (a, b) => a.or(b),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_rounded_for_people() {
        for (us, text) in [
            (0, "0 ms"),
            (7, "0.007 ms"),
            (7_940, "7.9 ms"),
            (250_000, "250 ms"),
            (999_700, "1.0 s"),
            (30_007_937, "30.0 s"),
            (119_960_000, "2 min"),
            (305_000_000, "5 min 5 s"),
            (7_500_000_000, "2 h 5 min"),
            (604_800_000_000, "7 d"),
            (u64::MAX, "213503982 d 8 h"),
        ] {
            assert_eq!(SimDuration(us).rounded(), text);
        }
    }

    #[test]
    fn durations_parse_and_print() {
        for (text, us) in
            [("250ms", 250_000), ("10s", 10_000_000), ("1.5s", 1_500_000), ("2m", 120_000_000), ("7us", 7)]
        {
            assert_eq!(text.parse(), Ok(SimDuration(us)), "{text}");
            assert_eq!(SimDuration(us).to_string().parse(), Ok(SimDuration(us)), "{text}");
        }
        assert_eq!("1.5d".parse(), Ok(SimDuration::from_secs(36 * 3_600)));
        for bad in ["", "10", "ms", "1.s", "-1s", "1 s", "1w", "99999999999999999999s", ".5s", "1.2.3s"] {
            assert_eq!(bad.parse::<SimDuration>(), Err(ParseDurationError), "{bad}");
        }
    }

    #[test]
    fn instants_print_with_millisecond_precision() {
        assert_eq!(SimTime(41_200_999).to_string(), "41.200 s");
    }
}
