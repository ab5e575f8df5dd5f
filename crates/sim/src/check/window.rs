//! A compact summary of a partition's committed batches.
//!
//! Every batch that a leader's high watermark passes is recorded with its offsets and a digest of its offset and
//! checksum. It may only be forgotten once every replica has deleted it, because even a batch on every disk is lost if
//! a broker with a new disk is elected.
//!
//! Old batches are merged into spans by summing their digests. Acknowledged records are never merged with others, such
//! as markers, and neither are different leader epochs. That keeps the count exact when a loss starts in the middle of
//! a span. The window therefore has about [`MAX_SPANS`] spans, or more if the log has more such boundaries.

use super::evidence::Evidence;
use super::writers::Writers;
use crate::base::{HostId, TopicPartition, Vector};
use crate::storage::{Log, StoredBatch};

/// How many spans a window can have before it merges old ones.
const MAX_SPANS: usize = 256;

/// Consecutive batches in a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Span {
    /// The offset of the first record.
    pub(super) base: i64,
    /// The offset of the last record.
    pub(super) last: i64,
    /// The sum of each batch's `mark`.
    pub(super) digest: u64,
    /// The lowest leader epoch in the span.
    pub(super) epoch: i32,
    /// The highest leader epoch, if the span has more than one batch.
    pub(super) newest: Option<i32>,
    /// How many of its records were acknowledged to each producer.
    pub(super) acked: Writers,
    /// Whether any were acknowledged with only `acks=1`.
    pub(super) acks_one: bool,
    /// The smallest ISR size at the time of any acknowledgment.
    pub(super) isr: u8,
}

impl Span {
    /// Creates a span for one stored batch.
    pub(super) fn of(batch: &StoredBatch) -> Self {
        Self::new(batch.base_offset, batch.last_offset, batch.crc, batch.leader_epoch)
    }

    /// Creates a span for one batch from its header fields.
    pub(super) fn new(base: i64, last: i64, crc: u32, epoch: i32) -> Self {
        let (digest, acked) = (mark(base, crc), Writers::Nobody);
        Self { base, last, digest, epoch, newest: None, acked, acks_one: false, isr: u8::MAX }
    }

    /// Notes that some of the span's records were acknowledged to a producer.
    pub(super) fn acknowledge(&mut self, (producer, records): (HostId, u32), acks: i16, isr: usize) {
        self.acked = self.acked.and(&Writers::One(producer, records));
        self.acks_one |= acks == 1;
        self.isr = self.isr.min(u8::try_from(isr).unwrap_or(u8::MAX));
    }

    /// Returns `Some(true)` if all records were acknowledged, `Some(false)` if none were, and `None` for a mix.
    fn is_acknowledged(&self) -> Option<bool> {
        match i64::from(self.acked.records()) {
            0 => Some(false),
            records => (records == self.last + 1 - self.base).then_some(true),
        }
    }

    /// Merges this span with the one that directly follows it.
    fn and(&self, next: &Self) -> Self {
        Self {
            base: self.base,
            last: next.last,
            digest: self.digest.wrapping_add(next.digest),
            epoch: self.epoch.min(next.epoch),
            newest: Some(self.newest.unwrap_or(self.epoch).max(next.newest.unwrap_or(next.epoch))),
            acked: self.acked.and(&next.acked),
            acks_one: self.acks_one || next.acks_one,
            isr: self.isr.min(next.isr),
        }
    }

    /// Returns `true` if `log` has exactly these batches, allowing for any that retention deleted or that were
    /// compacted below `cleaned`.
    pub(super) fn is_in(&self, log: &Log, cleaned: i64) -> bool {
        if self.base < log.log_start_offset().max(cleaned) {
            return self.last < log.log_end_offset();
        }
        self.is_whole_in(log)
    }

    /// Returns `true` if `log` has every one of these batches.
    pub(super) fn is_whole_in(&self, log: &Log) -> bool {
        let batches = log.batches_from(self.base).take_while(|batch| batch.base_offset <= self.last);
        let digest = batches.map(|batch| mark(batch.base_offset, batch.crc)).fold(0, u64::wrapping_add);
        digest == self.digest
    }

    /// Splits the span into the leading batches that `log` has, and the rest. Returns `None` if the log has all or none
    /// of them. A batch that replaced one of these is recognized by its different epoch.
    pub(super) fn split_by(&self, log: &Log) -> Option<(Self, Self)> {
        let epochs = self.epoch..=self.newest?;
        let batches = log.batches_from(self.base).take_while(|batch| batch.last_offset <= self.last);
        let own = batches.take_while(|batch| epochs.contains(&batch.leader_epoch));
        let head = own.map(Self::of).reduce(|head, next| head.and(&next)).filter(|head| head.last < self.last)?;
        let beyond = u32::try_from(self.last - head.last).unwrap_or(u32::MAX);
        let (before, beyond) = self.acked.split_off(beyond);
        let digest = self.digest.wrapping_sub(head.digest);
        Some((
            Self { acked: before, acks_one: self.acks_one, isr: self.isr, ..head },
            Self { base: head.last + 1, digest, acked: beyond, ..self.clone() },
        ))
    }
}

/// Hashes a batch's offset and checksum. Summing these hashes identifies a set of batches.
pub(super) fn mark(base_offset: i64, crc: u32) -> u64 {
    let mut mark = (base_offset as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ (u64::from(crc) << 16);
    mark = (mark ^ (mark >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mark ^ (mark >> 27)
}

/// The committed batches of a partition.
#[derive(Clone, Debug, Default)]
pub(super) struct Window {
    spans: Vector<Span>,
    /// The offset after the last committed record.
    end: i64,
    /// The number of spans left after the last `shrink`.
    left: usize,
}

impl Window {
    /// Returns the offset after the last committed record.
    pub(super) fn end(&self) -> i64 {
        self.end
    }

    /// Adds a newly committed batch.
    pub(super) fn push(&mut self, span: Span) {
        self.end = span.last + 1;
        self.spans.push_back(span);
    }

    /// Returns `true` if it's time to call `shrink`.
    pub(super) fn is_full(&self) -> bool {
        self.spans.len() >= MAX_SPANS.max(self.left + self.left / 4)
    }

    /// Drops the spans that every replica has deleted, and merges old ones. Below `cleaned`, where compaction has run,
    /// any spans can be merged.
    pub(super) fn shrink(&mut self, tp: &TopicPartition, replicas: &[i32], cleaned: i64, evidence: &dyn Evidence) {
        let start = |replica: &i32| evidence.log(*replica, tp).map_or(0, Log::log_start_offset);
        let floor = replicas.iter().map(start).min().unwrap_or(0);
        let gone = self.spans.iter().take_while(|span| span.last < floor).count();
        self.spans = self.spans.split_off(gone);
        let young = self.spans.split_off(self.spans.len().saturating_sub(MAX_SPANS / 2));
        let mut old = std::mem::take(&mut self.spans).into_iter().peekable();
        while let Some(span) = old.next() {
            let is_alike = |next: &Span| {
                next.last < cleaned || (next.epoch, next.is_acknowledged()) == (span.epoch, span.is_acknowledged())
            };
            self.spans.push_back(old.next_if(is_alike).map_or_else(|| span.clone(), |next| span.and(&next)));
        }
        self.spans.append(young);
        self.left = self.spans.len();
    }

    /// Removes and returns the first span that `log` doesn't have, and all spans after it.
    pub(super) fn split_where_unlike(&mut self, log: &Log, cleaned: i64) -> Vec<Span> {
        let Some(at) = self.spans.iter().position(|span| !span.is_in(log, cleaned)) else { return Vec::new() };
        self.end = self.spans[at].base;
        self.spans.split_off(at).into_iter().collect()
    }

    /// Returns the span that contains `offset`, so an acknowledgment can be recorded in it.
    pub(super) fn span_at(&mut self, offset: i64) -> Option<&mut Span> {
        let after = self.index_after(offset);
        self.spans.get_mut(after.checked_sub(1)?).filter(|span| offset <= span.last)
    }

    /// Returns `true` if every record in the span that contains `offset` was acknowledged.
    pub(super) fn is_acknowledged(&self, offset: i64) -> bool {
        let span = self.index_after(offset).checked_sub(1).and_then(|index| self.spans.get(index));
        span.is_some_and(|span| offset <= span.last && span.is_acknowledged() == Some(true))
    }

    /// Returns the number of spans that start at or before `offset`.
    fn index_after(&self, offset: i64) -> usize {
        match self.spans.binary_search_by(|span| span.base.cmp(&offset)) {
            Ok(at) => at + 1,
            Err(at) => at,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimTime;
    use crate::wire::records::{self, Record};

    fn log(values: &[&str]) -> Log {
        let mut log = Log::new(1 << 20);
        for value in values {
            let record = Record { value: Some(value.to_string().into()), ..Record::default() };
            let batch = records::build(&[record]);
            log.append_as_leader(&records::check_crc(&batch).unwrap(), &batch, 0);
        }
        log
    }

    #[test]
    fn a_span_only_matches_a_log_with_the_same_batches() {
        let all = log(&["a", "b", "c"]);
        let spans: Vec<Span> = all.batches_from(0).map(Span::of).collect();
        let both = spans[0].and(&spans[1]);
        assert!(both.is_in(&all, 0) && spans[2].is_in(&all, 0));
        assert!(both.is_in(&log(&["a", "b"]), 0) && !spans[2].is_in(&log(&["a", "b"]), 0));
        assert!(!both.is_in(&log(&["a", "x", "c"]), 0) && !both.is_in(&log(&["b", "a", "c"]), 0));
        assert!(!both.is_in(&log(&["a"]), 0));
    }

    #[test]
    fn a_window_stays_small_and_still_detects_missing_batches() {
        let mut window = Window::default();
        let values: Vec<String> = (0..1_000).map(|n| n.to_string()).collect();
        let values: Vec<&str> = values.iter().map(String::as_str).collect();
        let all = log(&values);
        struct Nothing;
        impl Evidence for Nothing {
            fn now(&self) -> SimTime {
                SimTime::ZERO
            }
            fn node(&self, _: crate::base::HostId) -> Option<i32> {
                None
            }
            fn reads_committed(&self, _: crate::base::HostId) -> bool {
                false
            }
            fn log(&self, _: i32, _: &TopicPartition) -> Option<&Log> {
                None
            }
            fn logs(&self, _: &TopicPartition) -> Vec<&Log> {
                Vec::new()
            }
            fn allows_unclean_election(&self, _: &str) -> bool {
                false
            }
        }
        for batch in all.batches_from(0) {
            window.push(Span::of(batch));
            if window.is_full() {
                window.shrink(&TopicPartition::new("t", 0), &[1], 0, &Nothing);
            }
            assert!(window.spans.len() <= MAX_SPANS);
        }
        assert_eq!(window.end(), 1_000);
        assert_eq!(window.split_where_unlike(&all, 0), []);
        assert_eq!(window.span_at(999).map(|span| (span.base, span.last)), Some((999, 999)));
        assert!(window.span_at(0).is_some_and(|span| span.last > 1), "old batches are merged");
        let missing = window.split_where_unlike(&log(&values[..990]), 0);
        assert_eq!((missing[0].base, missing.last().unwrap().last, window.end()), (990, 999, 990));
    }
}
