//! A compact summary of a partition's committed batches.
//!
//! Every batch that a leader's high watermark passes is recorded with its offsets and a digest of its offset and
//! checksum. It may only be forgotten once every replica has deleted it, because even a batch on every disk is lost if
//! a broker with a new disk is elected.
//!
//! Old batches are merged into spans by summing their digests. Acknowledged records are never merged with others, such
//! as markers, and neither are different leader epochs. That keeps the count exact when a loss starts in the middle of
//! a span. The window therefore has about [`MAX_SPANS`] spans, or more if the log has more such boundaries.
//!
//! Batches near an epoch change aren't merged at all. When a producer retries across a failover, both leaders can store
//! the same batch at the same offset, in different epochs. Only its own digest shows that either log has it.

use super::acked_counts::AckedCounts;
use super::evidence::Evidence;
use crate::base::{HostId, TopicPartition, Vector};
use crate::storage::{Log, StoredBatch};
use crate::wire::records;

/// How many spans a window can have before it merges old ones.
const MAX_SPANS: usize = 256;
/// How many spans stay unmerged on each side of an epoch change. By default, a producer has up to five batches in
/// flight.
const UNMERGED_SPANS: usize = 32;

/// Consecutive batches in a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Span {
    /// The offset of the first record.
    pub(super) base: i64,
    /// The offset of the last record.
    pub(super) last: i64,
    /// The sum of each batch's `batch_hash`.
    pub(super) digest: u64,
    /// The lowest leader epoch in the span.
    pub(super) epoch: i32,
    /// The highest leader epoch, if the span has more than one batch.
    pub(super) max_epoch: Option<i32>,
    /// How many of its records were acknowledged to each producer.
    pub(super) acked: AckedCounts,
    /// Whether any were acknowledged with only `acks=1`.
    pub(super) has_acks_one: bool,
    /// The smallest ISR size at the time of any acknowledgment.
    pub(super) min_isr_size: u8,
}

impl Span {
    pub(super) fn from_batch(batch: &StoredBatch) -> Self {
        Self::new(batch.base_offset, batch.last_offset, batch.crc, batch.leader_epoch)
    }

    /// Creates a span for one batch from its header fields.
    pub(super) fn new(base: i64, last: i64, crc: u32, epoch: i32) -> Self {
        let (digest, acked) = (batch_hash(base, crc), AckedCounts::Empty);
        Self { base, last, digest, epoch, max_epoch: None, acked, has_acks_one: false, min_isr_size: u8::MAX }
    }

    /// Notes that some of the span's records were acknowledged to a producer.
    pub(super) fn acknowledge(&mut self, (producer, records): (HostId, u32), acks: i16, isr_size: usize) {
        self.acked = self.acked.merge(&AckedCounts::One(producer, records));
        self.has_acks_one |= acks == 1;
        self.min_isr_size = self.min_isr_size.min(u8::try_from(isr_size).unwrap_or(u8::MAX));
    }

    /// Returns `Some(true)` if all records were acknowledged, `Some(false)` if none were, and `None` for a mix.
    fn is_acknowledged(&self) -> Option<bool> {
        match i64::from(self.acked.records()) {
            0 => Some(false),
            records => (records == self.last + 1 - self.base).then_some(true),
        }
    }

    /// Offsets are reused after a loss, so a record is identified by its offset and its epoch.
    pub(super) fn contains(&self, offset: i64, epoch: i32) -> bool {
        (self.base..=self.last).contains(&offset)
            && (self.epoch..=self.max_epoch.unwrap_or(self.epoch)).contains(&epoch)
    }

    /// Merges this span with the one that directly follows it.
    fn merge(&self, next: &Self) -> Self {
        Self {
            base: self.base,
            last: next.last,
            digest: self.digest.wrapping_add(next.digest),
            epoch: self.epoch.min(next.epoch),
            max_epoch: Some(self.max_epoch.unwrap_or(self.epoch).max(next.max_epoch.unwrap_or(next.epoch))),
            acked: self.acked.merge(&next.acked),
            has_acks_one: self.has_acks_one || next.has_acks_one,
            min_isr_size: self.min_isr_size.min(next.min_isr_size),
        }
    }

    /// Returns `true` if `log` has exactly these batches, allowing for any that retention deleted or that were
    /// compacted below `cleaned_offset`.
    pub(super) fn is_in(&self, log: &Log, cleaned_offset: i64) -> bool {
        if self.base < log.log_start_offset().max(cleaned_offset) {
            return self.last < log.log_end_offset();
        }
        self.is_fully_in(log)
    }

    /// Returns how many of the span's acknowledged records `log` still has.
    pub(super) fn acked_in(&self, log: &Log, cleaned_offset: i64) -> u32 {
        if !self.is_in(log, cleaned_offset) {
            return self.split_by(log).map_or(0, |(head, _)| head.acked.records());
        }

        // Retention and compaction may have removed some of them.
        let start = log.log_start_offset();
        let batches = log.batches_from(self.base.max(start)).take_while(|batch| batch.base_offset <= self.last);
        let remaining = batches.filter_map(|batch| {
            let stored = records::header(&batch.bytes).ok()?.record_count;
            u32::try_from(i64::from(stored).min(batch.last_offset + 1 - start)).ok()
        });
        self.acked.records().min(remaining.sum())
    }

    /// Returns `true` if `log` has every one of these batches.
    pub(super) fn is_fully_in(&self, log: &Log) -> bool {
        let batches = log.batches_from(self.base).take_while(|batch| batch.base_offset <= self.last);
        let digest = batches.map(|batch| batch_hash(batch.base_offset, batch.crc)).fold(0, u64::wrapping_add);
        digest == self.digest
    }

    /// Splits the span into the leading batches that `log` has, and the rest. Returns `None` if the log has all or none
    /// of them. A batch that replaced one of these is recognized by its different epoch.
    pub(super) fn split_by(&self, log: &Log) -> Option<(Self, Self)> {
        let epochs = self.epoch..=self.max_epoch?;
        let batches = log.batches_from(self.base).take_while(|batch| batch.last_offset <= self.last);
        let matching = batches.take_while(|batch| epochs.contains(&batch.leader_epoch));
        let head = matching
            .map(Self::from_batch)
            .reduce(|head, next| head.merge(&next))
            .filter(|head| head.last < self.last)?;
        let tail_len = u32::try_from(self.last - head.last).unwrap_or(u32::MAX);
        let (head_acked, tail_acked) = self.acked.split_off(tail_len);
        let digest = self.digest.wrapping_sub(head.digest);
        Some((
            Self { acked: head_acked, has_acks_one: self.has_acks_one, min_isr_size: self.min_isr_size, ..head },
            Self { base: head.last + 1, digest, acked: tail_acked, ..self.clone() },
        ))
    }
}

/// Hashes a batch's offset and checksum. Summing these hashes identifies a set of batches.
pub(super) fn batch_hash(base_offset: i64, crc: u32) -> u64 {
    let mut hash = (base_offset as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ (u64::from(crc) << 16);
    hash = (hash ^ (hash >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    hash ^ (hash >> 27)
}

/// The committed batches of a partition.
#[derive(Clone, Debug, Default)]
pub(super) struct CommittedWindow {
    spans: Vector<Span>,
    /// The offset after the last committed record.
    end: i64,
    len_after_shrink: usize,
}

impl CommittedWindow {
    /// Returns the offset after the last committed record.
    pub(super) fn end(&self) -> i64 {
        self.end
    }

    pub(super) fn spans(&self) -> impl Iterator<Item = &Span> {
        self.spans.iter()
    }

    /// Adds a newly committed batch.
    pub(super) fn push(&mut self, span: Span) {
        self.end = span.last + 1;
        self.spans.push_back(span);
    }

    /// Returns `true` if it's time to call `shrink`.
    pub(super) fn is_full(&self) -> bool {
        self.spans.len() >= MAX_SPANS.max(self.len_after_shrink + self.len_after_shrink / 4)
    }

    /// Drops the spans that every replica has deleted, and merges old ones. Below `cleaned_offset`, where compaction
    /// has run, any spans can be merged.
    pub(super) fn shrink(
        &mut self,
        tp: &TopicPartition,
        replicas: &[i32],
        cleaned_offset: i64,
        evidence: &dyn Evidence,
    ) {
        let start = |replica: &i32| evidence.log(*replica, tp).map_or(0, Log::log_start_offset);
        let floor = replicas.iter().map(start).min().unwrap_or(0);
        let deleted_count = self.spans.iter().take_while(|span| span.last < floor).count();
        self.spans = self.spans.split_off(deleted_count);
        let near_epoch_change = self.near_epoch_change();
        let recent = self.spans.split_off(self.spans.len().saturating_sub(MAX_SPANS / 2));
        let mut old = std::mem::take(&mut self.spans).into_iter().zip(near_epoch_change).peekable();
        while let Some((span, is_near)) = old.next() {
            let can_merge = |(next, is_next_near): &(Span, bool)| {
                let is_alike = (next.epoch, next.is_acknowledged()) == (span.epoch, span.is_acknowledged());
                next.last < cleaned_offset || (is_alike && !is_near && !*is_next_near)
            };
            self.spans.push_back(old.next_if(can_merge).map_or_else(|| span.clone(), |(next, _)| span.merge(&next)));
        }
        self.spans.append(recent);
        self.len_after_shrink = self.spans.len();
    }

    /// Returns whether each span is within [`UNMERGED_SPANS`] of an epoch change.
    fn near_epoch_change(&self) -> Vec<bool> {
        let len = self.spans.len();
        let mut is_near = vec![false; len];
        // The first leader may have been replaced before it committed anything.
        let mut epoch = 0;
        for (index, span) in self.spans.iter().enumerate() {
            if span.epoch != epoch {
                is_near[index.saturating_sub(UNMERGED_SPANS)..len.min(index + UNMERGED_SPANS)].fill(true);
                epoch = span.epoch;
            }
        }
        is_near
    }

    /// Removes and returns the first span that `log` doesn't have, and all spans after it.
    pub(super) fn split_off_missing(&mut self, log: &Log, cleaned_offset: i64) -> Vec<Span> {
        let Some(index) = self.spans.iter().position(|span| !span.is_in(log, cleaned_offset)) else {
            return Vec::new();
        };
        self.end = self.spans[index].base;
        self.spans.split_off(index).into_iter().collect()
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
            Ok(index) => index + 1,
            Err(index) => index,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::evidence::NoEvidence;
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
        let full_log = log(&["a", "b", "c"]);
        let spans: Vec<Span> = full_log.batches_from(0).map(Span::from_batch).collect();
        let merged = spans[0].merge(&spans[1]);
        assert!(merged.is_in(&full_log, 0) && spans[2].is_in(&full_log, 0));
        assert!(merged.is_in(&log(&["a", "b"]), 0) && !spans[2].is_in(&log(&["a", "b"]), 0));
        assert!(!merged.is_in(&log(&["a", "x", "c"]), 0) && !merged.is_in(&log(&["b", "a", "c"]), 0));
        assert!(!merged.is_in(&log(&["a"]), 0));
    }

    #[test]
    fn a_window_stays_small_and_still_detects_missing_batches() {
        let mut window = CommittedWindow::default();
        let values: Vec<String> = (0..1_000).map(|n| n.to_string()).collect();
        let values: Vec<&str> = values.iter().map(String::as_str).collect();
        let full_log = log(&values);
        for batch in full_log.batches_from(0) {
            window.push(Span::from_batch(batch));
            if window.is_full() {
                window.shrink(&TopicPartition::new("t", 0), &[1], 0, &NoEvidence);
            }
            assert!(window.spans.len() <= MAX_SPANS);
        }
        assert_eq!(window.end(), 1_000);
        assert_eq!(window.split_off_missing(&full_log, 0), []);
        assert_eq!(window.span_at(999).map(|span| (span.base, span.last)), Some((999, 999)));
        assert!(window.span_at(0).is_some_and(|span| span.last > 1), "old batches are merged");
        let missing = window.split_off_missing(&log(&values[..990]), 0);
        assert_eq!((missing[0].base, missing.last().unwrap().last, window.end()), (990, 999, 990));
    }

    #[test]
    fn batches_on_both_sides_of_an_epoch_change_are_not_merged() {
        let mut window = CommittedWindow::default();
        for offset in 0..2_000_i64 {
            window.push(Span::new(offset, offset, 0, if offset < 1_000 { 1 } else { 2 }));
            if window.is_full() {
                window.shrink(&TopicPartition::new("t", 0), &[1], 0, &NoEvidence);
            }
        }
        let mut is_merged = |offset: i64| window.span_at(offset).is_some_and(|span| span.base < span.last);
        let unmerged = UNMERGED_SPANS as i64;
        for offset in (0..unmerged).chain(1_000 - unmerged..1_000 + unmerged) {
            assert!(!is_merged(offset), "offset {offset} was merged");
        }
        assert!(is_merged(100) && is_merged(1_100), "other old batches are merged");
    }
}
