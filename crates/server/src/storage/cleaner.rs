//! Compaction: of each key a log keeps the newest record (`Cleaner`).
//!
//! A cleaning goes twice through a log. First it notes the newest offset of each key in the dirty part. Then it copies every
//! segment up to the end of that part, without the records that a newer one of their key has replaced, and puts the copies
//! in place of the segments. Offsets stay what they are, so a cleaned log has gaps.
//!
//! | what | goes |
//! |---|---|
//! | a record whose key has a newer one, or that has no key | at once |
//! | a record of an aborted transaction | at once |
//! | a tombstone | `delete.retention.ms` after the first cleaning that met it |
//! | a transaction's marker | as a tombstone, once none of its transaction's batches is left |
//! | an empty batch | unless it is its producer's last, or the last that the cleaning covers |
//!
//! Small segments that lie side by side become one, as far as `segment.bytes` and `segment.index.bytes` allow.

use super::batches::StoredBatch;
use super::cleanable::CompactionConfig;
use super::cleaned_transactions::CleanedTransactions;
use super::config::IoWork;
use super::index::Entry;
use super::index::{OffsetEntry, TimeEntry};
use super::log::Log;
use super::offset_map::OffsetMap;
use super::retention::DeletedSegment;
use super::segment::Segment;
use crate::base::{SortedMap, SortedSet, Vector};
use crate::wire::cleaned_batch;
use crate::wire::records::{self, BatchError, BatchHeader};
use bytes::Bytes;
use std::ops::Range;
use std::sync::Arc;

/// What a cleaning is to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cleaning {
    /// Where the dirty part begins.
    pub first_dirty: i64,
    /// Where the first segment begins that stays as it is.
    pub end: i64,
    /// How many keys it can remember. Where the dirty part has more, it covers only some of it.
    pub room: usize,
    /// The moment at which it begins, in ms since the Unix epoch.
    pub now_ms: i64,
}

/// How much a part of a log holds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Amount {
    /// Records, without the markers of transactions.
    pub records: u64,
    /// Length in bytes.
    pub bytes: u64,
}

/// What a cleaning has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cleaned {
    /// Where the dirty part begins now.
    pub first_dirty: i64,
    /// What the segments held that it has gone through.
    pub before: Amount,
    /// What they hold now.
    pub after: Amount,
    /// What the disk had to do.
    pub work: IoWork,
}

impl Log {
    /// Cleans the log up to the end of its dirty part or as far as the cleaner can remember keys, and notes in
    /// `cleaner-offset-checkpoint` how far that was.
    ///
    /// # Errors
    /// A batch cannot be read. The log stays as it is.
    pub fn clean(&mut self, cleaning: &Cleaning) -> Result<Cleaned, BatchError> {
        let newest = self.newest_offsets(cleaning)?;
        let first_dirty = newest.latest_offset + 1;
        let segments = self.segments().take_while(|segment| segment.base_offset() < first_dirty).count();
        let mut pass = Pass {
            log: self,
            config: self.config.compaction.unwrap_or_default(),
            cleaning,
            newest,
            transactions: CleanedTransactions::default(),
            last_batches: self
                .producers
                .iter()
                .map(|(id, p)| (id, (p.batches.last().map(|b| b.last_offset), p.epoch)))
                .collect(),
            done: Cleaned { first_dirty, before: Amount::default(), after: Amount::default(), work: IoWork::default() },
        };
        let mut cleaned = Vector::new();
        for group in self.groups(segments, cleaning.end) {
            cleaned.push_back(Arc::new(pass.copy(group)?));
        }
        let done = pass.done;
        self.replace(segments, cleaned);
        self.checkpointed.first_dirty = Some(first_dirty);
        Ok(done)
    }

    /// The newest offset of each key in the dirty part.
    fn newest_offsets(&self, cleaning: &Cleaning) -> Result<OffsetMap, BatchError> {
        let Cleaning { first_dirty, end, room, .. } = *cleaning;
        let mut newest = OffsetMap::new(room);
        newest.latest_offset = first_dirty - 1;
        let mut transactions = CleanedTransactions::default();
        transactions.expect(self.aborted_between(first_dirty, end));
        for batch in self.batches_from(first_dirty).take_while(|batch| batch.base_offset < end) {
            let header = records::header(&batch.bytes)?;
            if header.is_control() {
                transactions.marker(&header, &batch.bytes);
            } else if !transactions.batch(&header) {
                let mut is_full = false;
                records::look_at_records(&batch.bytes, |offset, record| {
                    if let Some(key) = record.key.filter(|_| offset >= first_dirty && !is_full) {
                        is_full = newest.is_full();
                        if !is_full {
                            newest.put(key, offset);
                        }
                    }
                })?;
                if is_full {
                    return Ok(newest);
                }
            }
            newest.latest_offset = batch.last_offset;
        }
        // What was last in the part may have gone before.
        newest.latest_offset = end.max(first_dirty) - 1;
        Ok(newest)
    }

    /// Which of the first segments become one: neighbours that are small enough together.
    fn groups(&self, segments: usize, end: i64) -> Vec<Range<usize>> {
        let sizes = |segment: &Segment| {
            let (offsets, times) = (segment.offset_index().entries().len(), segment.time_index().entries().len());
            [segment.size(), offsets * OffsetEntry::LEN, times * TimeEntry::LEN]
        };
        let most = [self.config.segment_bytes, self.config.segment_index_bytes, self.config.segment_index_bytes];
        let (mut groups, mut sum) = (Vec::<Range<usize>>::new(), [0; 3]);
        for at in 0..segments {
            let (segment, next) = (&self.segments[at], self.segments.get(at + 1).filter(|_| at + 1 < segments));
            let own = sizes(segment);
            let both = [0, 1, 2].map(|n| sum[n] + own[n]);
            let last_offset = next.map_or(end, |next| next.base_offset()) - 1;
            match groups.last_mut() {
                Some(group)
                    if both.iter().zip(most).all(|(size, most)| *size <= most)
                        && (own[0] == 0
                            || last_offset - self.segments[group.start].base_offset() <= i64::from(i32::MAX)) =>
                {
                    group.end = at + 1;
                    sum = both;
                }
                _ => {
                    groups.push(at..at + 1);
                    sum = own;
                }
            }
        }
        groups
    }

    /// Puts cleaned segments in place of the first ones, whose files stay for a while under another name.
    fn replace(&mut self, segments: usize, cleaned: Vector<Arc<Segment>>) {
        let rest = self.segments.split_off(segments);
        let bases: SortedSet<i64> = cleaned.iter().map(|segment| segment.base_offset()).collect();
        let old = std::mem::replace(&mut self.segments, cleaned);
        self.segments.append(rest);
        let until = self.clock + self.config.file_delete_delay;
        for segment in old.iter() {
            let base = segment.base_offset();
            // What the segment before it has taken in needs no snapshot of its own.
            let snapshot = if bases.contains(&base) { None } else { self.producers.take_out_snapshot(base) };
            self.deleted.retain(|deleted| deleted.segment.base_offset() != base);
            self.deleted.push(DeletedSegment { segment: segment.clone(), snapshot, until });
        }
    }
}

/// The second way through a log.
struct Pass<'a> {
    log: &'a Log,
    config: CompactionConfig,
    cleaning: &'a Cleaning,
    newest: OffsetMap,
    transactions: CleanedTransactions,
    /// By producer the last offset of its last batch of records, if one is remembered, and its epoch.
    last_batches: SortedMap<i64, (Option<i64>, i16)>,
    done: Cleaned,
}

impl Pass<'_> {
    /// One segment with what stays of some.
    fn copy(&mut self, group: Range<usize>) -> Result<Segment, BatchError> {
        let log = self.log;
        let written = log.segments[group.end - 1].written();
        let mut copy = Segment::new(log.segments[group.start].base_offset(), written);
        for at in group {
            let segment = &log.segments[at];
            let next = log.segments.get(at + 1).map_or(log.log_end_offset, |next| next.base_offset());
            self.transactions.expect(log.aborted_between(segment.base_offset(), next));
            self.done.work.read += segment.size();
            self.done.before.bytes += segment.size() as u64;
            for batch in segment.batches().iter() {
                let header = records::header(&batch.bytes)?;
                if let Some((header, bytes)) = self.clean(batch, &header, &mut copy)? {
                    self.done.after.records += data_records(&header);
                    copy.admit(&header, bytes, &log.config);
                }
                self.done.before.records += data_records(&header);
            }
        }
        copy.index_youngest();
        self.done.work.written += copy.size();
        self.done.after.bytes += copy.size() as u64;
        self.done.work += copy.flush();
        Ok(copy)
    }

    /// What stays of a batch.
    fn clean(
        &mut self,
        batch: &StoredBatch,
        header: &BatchHeader,
        copy: &mut Segment,
    ) -> Result<Option<(BatchHeader, Bytes)>, BatchError> {
        let now_ms = self.cleaning.now_ms;
        let horizon = header.delete_horizon_ms();
        let is_over = horizon.is_some_and(|horizon| horizon <= now_ms);
        let (is_needless, aborted) = match header.is_control() {
            true => self.transactions.marker(header, &batch.bytes),
            false => (self.transactions.batch(header), None),
        };
        if let Some(aborted) = aborted {
            self.done.work.written += copy.index_aborted(aborted);
        }
        let goes_whole = is_needless && (!header.is_control() || is_over);
        let (mut kept, mut has_tombstones) = (0, false);
        if !goes_whole {
            records::look_at_records(&batch.bytes, |offset, record| {
                if header.is_control() || self.stays(offset, record.key, record.value.is_some() || !is_over) {
                    kept += 1;
                    has_tombstones |= record.value.is_none();
                }
            })?;
        }
        let bytes = if kept > 0 {
            let begins = horizon.is_none() && (has_tombstones || is_needless && header.is_control());
            if kept == header.record_count && !begins {
                return Ok(Some((*header, batch.bytes.clone())));
            }
            let horizon = if begins { Some(now_ms.saturating_add(self.config.delete_retention_ms)) } else { horizon };
            let mut all = records::decode(&batch.bytes)?;
            all.retain(|(offset, record)| {
                header.is_control() || self.stays(*offset, record.key.as_deref(), record.value.is_some() || !is_over)
            });
            cleaned_batch::with_records(&batch.bytes, &all, horizon)?
        } else if self.is_last_of_producer(header) || header.next_offset() == self.cleaning.end {
            cleaned_batch::without_records(&batch.bytes)
        } else {
            return Ok(None);
        };
        Ok(Some((records::header(&bytes)?, bytes)))
    }

    /// Whether a record stays. `may_stay`: it is no tombstone whose time is over.
    fn stays(&self, offset: i64, key: Option<&[u8]>, may_stay: bool) -> bool {
        if offset > self.newest.latest_offset {
            return true;
        }
        key.is_some_and(|key| may_stay && self.newest.get(key).is_none_or(|newest| offset >= newest))
    }

    /// Whether a batch is what its producer's sequence numbers, or its epoch, are known by.
    fn is_last_of_producer(&self, header: &BatchHeader) -> bool {
        match self.last_batches.get(&header.producer_id) {
            Some((Some(last_offset), _)) => header.last_offset() == *last_offset,
            Some((None, epoch)) => header.is_control() && header.producer_epoch == *epoch,
            None => false,
        }
    }
}

fn data_records(header: &BatchHeader) -> u64 {
    if header.is_control() { 0 } else { header.record_count.max(0) as u64 }
}
