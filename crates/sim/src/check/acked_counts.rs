//! Compact per-producer counts of the acknowledged records in a span.

use crate::base::{HostId, Sort};
use std::sync::Arc;

/// The number of acknowledged records from each producer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum AckedCounts {
    /// No records were acknowledged.
    #[default]
    Empty,
    /// All are from one producer, which is always true of a single batch.
    One(HostId, u32),
    /// Sorted by producer.
    Many(Arc<[(HostId, u32)]>),
}

impl AckedCounts {
    /// Returns each producer with its record count.
    pub(super) fn by_producer(&self) -> Vec<(HostId, u32)> {
        match self {
            Self::Empty => Vec::new(),
            Self::One(producer, records) => vec![(*producer, *records)],
            Self::Many(counts) => counts.to_vec(),
        }
    }

    pub(super) fn records(&self) -> u32 {
        match self {
            Self::Empty => 0,
            Self::One(_, records) => *records,
            Self::Many(counts) => counts.iter().map(|(_, records)| records).sum(),
        }
    }

    /// Adds two sets of counts.
    pub(super) fn merge(&self, other: &Self) -> Self {
        match (self, other) {
            (counts, Self::Empty) | (Self::Empty, counts) => counts.clone(),
            (Self::One(a, first), Self::One(b, second)) if a == b => Self::One(*a, first + second),
            _ => {
                let mut counts = self.by_producer();
                for (producer, records) in other.by_producer() {
                    match counts.iter_mut().find(|(known, _)| *known == producer) {
                        Some((_, sum)) => *sum += records,
                        None => counts.push((producer, records)),
                    }
                }
                counts.order();
                Self::Many(counts.into())
            }
        }
    }

    /// Splits off the last `records` records. Returns the remainder first.
    pub(super) fn split_off(&self, records: u32) -> (Self, Self) {
        let last = self.apportion(records.min(self.records()));
        let add = |(first, last): (Self, Self), ((producer, total), (_, share)): ((HostId, u32), (HostId, u32))| {
            let counts_of = |records| if records == 0 { Self::Empty } else { Self::One(producer, records) };
            (first.merge(&counts_of(total - share)), last.merge(&counts_of(share)))
        };
        self.by_producer().into_iter().zip(last).fold((Self::Empty, Self::Empty), add)
    }

    /// Attributes `records` of the records to their producers, in proportion to each producer's total.
    fn apportion(&self, records: u32) -> Vec<(HostId, u32)> {
        let total = u64::from(self.records()).max(1);
        let scale = |sum: u64| (sum * u64::from(records) / total) as u32;
        let mut sum = 0;
        let share = |(producer, count): (HostId, u32)| {
            let before = scale(sum);
            sum += u64::from(count);
            (producer, scale(sum) - before)
        };
        self.by_producer().into_iter().map(share).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_merge_by_producer_and_shares_add_up() {
        let [a, b] = [HostId(1), HostId(2)];
        let one = AckedCounts::One(a, 3).merge(&AckedCounts::Empty).merge(&AckedCounts::One(a, 4));
        assert_eq!(one, AckedCounts::One(a, 7));
        let both = AckedCounts::One(b, 2).merge(&one).merge(&AckedCounts::One(b, 1));
        assert_eq!((both.records(), both.apportion(10)), (10, vec![(a, 7), (b, 3)]));
        for lost in 0..=10 {
            assert_eq!(both.apportion(lost).iter().map(|(_, records)| records).sum::<u32>(), lost);
        }
        assert_eq!(AckedCounts::Empty.apportion(0), []);
    }
}
