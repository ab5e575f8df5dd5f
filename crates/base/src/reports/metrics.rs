//! What a whole run measured: totals, and values over time.
//!
//! Every value is a whole number, so native and wasm builds agree exactly. [`Unit`] says what the number means.

use crate::format::format_exact_seconds;
use crate::{SimDuration, SimTime};
use serde::{Deserialize, Serialize};

/// What a measured number counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Records,
    /// Events or partitions.
    Count,
    /// Microseconds, or [`NEVER`].
    Time,
    /// Thousandths of a record per second.
    Rate,
}

/// The time that something took if it hadn't happened by the end of the run.
pub const NEVER: u64 = u64::MAX;

/// Describes a [`Measure`] or a [`Series`].
#[derive(Clone, Copy, Debug)]
pub struct Quantity {
    /// The name in scripts and exported files.
    pub name: &'static str,
    pub label: &'static str,
    pub unit: Unit,
}

/// Declares an enum with one [`Quantity`] for each variant.
macro_rules! quantities {
    ($(#[$doc:meta])* $kind:ident, $count:literal: $($variant:ident $name:literal $label:literal $unit:ident,)*) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum $kind {
            $(#[doc = $label] $variant,)*
        }

        impl $kind {
            pub const ALL: [Self; $count] = [$(Self::$variant,)*];

            pub fn quantity(self) -> &'static Quantity {
                static ALL: [Quantity; $count] = [$(Quantity { name: $name, label: $label, unit: Unit::$unit },)*];
                &ALL[self as usize]
            }

            /// Looks up a name from a script.
            ///
            /// # Errors
            /// Returns a message that lists the valid names.
            pub fn named(name: &str) -> Result<Self, String> {
                let found = Self::ALL.into_iter().find(|measure| measure.quantity().name == name);
                found.ok_or_else(|| format!("unknown metric `{name}`: expected one of {}", [$($name,)*].join(", ")))
            }
        }
    };
}

quantities! {
    /// One number that summarizes a run. Lower is always better. The manual's page on experiments defines each one.
    Measure, 22:
    PeakLag "peak-lag" "Peak lag" Records,
    LagP50 "lag-p50" "Median lag" Records,
    LagP99 "lag-p99" "Lag, p99" Records,
    CatchUp "catch-up" "Catch-up time" Time,
    EndToEndP50 "end-to-end-p50" "Median end-to-end latency" Time,
    EndToEndP99 "end-to-end-p99" "End-to-end latency, p99" Time,
    EndToEndMax "end-to-end-max" "Longest end-to-end latency" Time,
    ProduceP50 "produce-p50" "Median produce latency" Time,
    ProduceP99 "produce-p99" "Produce latency, p99" Time,
    ProduceMax "produce-max" "Slowest write" Time,
    Downtime "downtime" "Write downtime" Time,
    Retries "retries" "Retried writes" Records,
    Failed "failed" "Failed writes" Records,
    Lost "lost" "Lost records" Records,
    Duplicates "duplicates" "Duplicates" Records,
    Skipped "skipped" "Skipped records" Records,
    Rebalances "rebalances" "Rebalances" Count,
    Evictions "evictions" "Avoidable rebalances" Count,
    UnownedMax "unowned-max" "Longest time without an owner" Time,
    UnownedTotal "unowned-total" "Total time without an owner" Time,
    UnderReplicatedTime "under-replicated-time" "Time under-replicated" Time,
    OfflineTime "offline-time" "Time offline" Time,
}

/// Why no client in a run can give a [`Measure`]. Its total is then 0 or incomplete, and must not be shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Unmeasured {
    NoWrites,
    AcksZero,
    NoReads,
    NoGroupReads,
    NoGroup,
    NoOwners,
    RealProducer,
    RealConsumer,
}

impl Unmeasured {
    /// What a table shows instead of a number.
    pub const LABEL: &str = "not measured";

    /// Returns a clause that can follow "because".
    pub const fn reason(self) -> &'static str {
        match self {
            Self::NoWrites => "no producer sent any records",
            Self::AcksZero => "nothing is acknowledged with acks=0, so records can be lost without being counted",
            Self::NoReads => "no consumer had any records to read",
            Self::NoGroupReads => "no consumer group had any records to read",
            Self::NoGroup => "no consumer joined a consumer group",
            Self::NoOwners => "no consumer group subscribed to an existing topic",
            Self::RealProducer => "brokers can't see how long a real producer waits, or when it fails",
            Self::RealConsumer => "brokers can't see what a real consumer does with its records and partitions",
        }
    }
}

quantities! {
    /// A value over time.
    Series, 9:
    Lag "lag" "Unprocessed records" Records,
    EndToEnd "end-to-end-latency" "End-to-end latency, p99" Time,
    Produce "produce-latency" "Produce latency, p99" Time,
    Acknowledged "acknowledged" "Records acknowledged per second" Rate,
    Processed "processed" "Records processed per second" Rate,
    Errors "errors" "Retried or failed writes per second" Rate,
    Unowned "unowned" "Partitions without an owner" Count,
    UnderReplicated "under-replicated" "Under-replicated partitions" Count,
    Offline "offline" "Offline partitions" Count,
}

/// The value of each [`Series`] in one interval: the average of a rate, or the highest value of anything else. A
/// latency of 0 means that no record finished or waited in the interval. A brief recovery makes a partition count 0.
pub type Sample = [u64; Series::ALL.len()];

/// A command that disturbed the cluster or its clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultMarker {
    pub at: SimTime,
    /// When a later command undid it.
    pub until: Option<SimTime>,
    /// The first words of the command, such as `crash broker 2`.
    pub command: String,
}

/// Everything that a run has measured.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunMetrics {
    /// The value of each [`Measure`], in order.
    pub totals: Vec<u64>,
    /// The count of each type of error, such as `Retried: NOT_LEADER_OR_FOLLOWER`.
    pub errors: Vec<(String, u64)>,
    /// The length of each sample's interval. The first one starts at time 0.
    pub step: SimDuration,
    pub samples: Vec<Sample>,
    pub faults: Vec<FaultMarker>,
    pub end: SimTime,
}

impl RunMetrics {
    pub fn total(&self, measure: Measure) -> u64 {
        self.totals.get(measure as usize).copied().unwrap_or(0)
    }

    /// Returns a series' value in the interval that contains `at`, or `None` if there is none.
    pub fn value_at(&self, series: Series, at: SimTime) -> Option<u64> {
        let index = (at.0.saturating_sub(1) / self.step.0.max(1)) as usize;
        // The last interval is still open, so the one before it is the latest.
        let index = if at <= self.end { index.min(self.samples.len().saturating_sub(1)) } else { index };
        let value = self.samples.get(index)?[series as usize];
        (value > 0 || series.quantity().unit != Unit::Time).then_some(value)
    }
}

impl Unit {
    /// Formats a value for people: `1,200`, `12 ms`, `3.2 s`.
    pub fn format(self, value: u64) -> String {
        let tenths =
            |n: u64| if n.is_multiple_of(10) { (n / 10).to_string() } else { format!("{}.{}", n / 10, n % 10) };
        match (self, value) {
            (Self::Time, NEVER) => "never".into(),
            (Self::Time, 0) => "0 s".into(),
            (Self::Time, ..9_950) => tenths(((value + 50) / 100).max(1)) + " ms",
            (Self::Time, ..999_500) => format!("{} ms", (value + 500) / 1_000),
            (Self::Time, ..99_950_000) => tenths((value + 50_000) / 100_000) + " s",
            (Self::Time, _) => Self::Count.format((value + 500_000) / 1_000_000) + " s",
            (Self::Rate, ..9_950) => tenths((value + 50) / 100),
            (Self::Rate, _) => Self::Count.format((value + 500) / 1_000),
            (_, ..1_000) => value.to_string(),
            _ => format!("{},{:03}", self.format(value / 1_000), value % 1_000),
        }
    }

    /// Formats a value for a file, exactly. Times are in seconds, and [`NEVER`] is empty.
    pub fn exact(self, value: u64) -> String {
        match self {
            Self::Time if value == NEVER => String::new(),
            Self::Time => format_exact_seconds(value),
            Self::Rate => {
                let text = format!("{}.{:03}", value / 1_000, value % 1_000);
                text.trim_end_matches('0').trim_end_matches('.').to_owned()
            }
            Self::Records | Self::Count => value.to_string(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_values_for_people_and_for_files() {
        let cases = [
            (Unit::Records, 1_002_003, "1,002,003", "1002003"),
            (Unit::Time, 0, "0 s", "0"),
            (Unit::Time, 6_240, "6.2 ms", "0.00624"),
            (Unit::Time, 999_600, "1 s", "0.9996"),
            (Unit::Time, 1_200_000_000, "1,200 s", "1200"),
            (Unit::Time, NEVER, "never", ""),
            (Unit::Rate, 2_500, "2.5", "2.5"),
        ];
        for (unit, value, shown, exact) in cases {
            assert_eq!((&*unit.format(value), &*unit.exact(value)), (shown, exact));
        }
    }
}
