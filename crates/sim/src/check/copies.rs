//! What copiers promise: each record that they read is in what they have committed once, whatever crashed.
//!
//! A copier tells what it has read and how many records it has written when it asks for its transaction to be committed.
//! Its transactions' coordinator says how that ended. Of a committed one the logs must have all that was written, and what was
//! read must follow on what the group has copied before. Where somebody sets a group's offsets, or a log can have lost
//! committed records, the count begins again.

use super::transactions::Content;
use super::verdicts::{Law, Verdicts};
use crate::base::{HostId, OrdMap, OrdSet, TopicPartition};
use crate::machine::{Fact, PositionFrom};
use crate::storage::Log;
use crate::wire::records;
use std::sync::Arc;

/// What groups have copied, and what copiers want committed.
#[derive(Clone, Debug, Default)]
pub(super) struct Copies {
    /// Copies whose outcome is not known yet, by transactional id. A coordinator may die before it tells of the end.
    asked: OrdMap<Arc<str>, Vec<Arc<Copy>>>,
    /// The offset up to which each group has copied a partition.
    reached: OrdMap<(Arc<str>, TopicPartition), i64>,
    /// The group of each copier.
    groups: OrdMap<HostId, Arc<str>>,
    /// Behind the last marker of each producer in the partitions that copiers write to.
    marked: OrdMap<(i64, TopicPartition), i64>,
    /// Producers whose last copy could not be counted, because a partition had no leader. The next count only catches up.
    uncounted: OrdSet<i64>,
    /// Of topics that were deleted: the producers that have committed a copy to one of the same name since. The first may have
    /// written some of it to the topic that is gone.
    deleted: OrdMap<Arc<str>, OrdSet<i64>>,
    /// The partitions in which a group has begun again since their topic or `__consumer_offsets` was deleted. It may do so
    /// once: what it had read before may be committed after the deletion.
    begun_again: OrdSet<(Arc<str>, TopicPartition)>,
}

/// A transaction of a copier.
#[derive(Clone, Debug)]
pub(super) struct Copy {
    group: Arc<str>,
    /// Its producer's id, and the epoch in which that wrote.
    producer: (i64, i16),
    /// Of each partition the first offset that it has read, and the one behind its last.
    read: Vec<(TopicPartition, i64, i64)>,
    /// The topic that it has written to.
    pub(super) to: Arc<str>,
    /// How many records.
    written: u64,
}

/// The leader's log of a partition, unless committed records can have gone from it behind an offset.
type WholeLog<'a> = dyn Fn(&TopicPartition, i64) -> Option<&'a Log> + 'a;

impl Copies {
    /// A topic is gone, and another may get its name.
    pub(super) fn forget(&mut self, topic: &str) {
        self.reached.retain(|(_, tp), _| &*tp.topic != topic);
        self.marked.retain(|(_, tp), _| &*tp.topic != topic);
        self.deleted.insert(topic.into(), OrdSet::new());
        self.begun_again = OrdSet::new();
    }

    /// Takes in a fact from `host`; a copy that was committed just now.
    pub(super) fn observe(&mut self, host: HostId, fact: &Fact) -> Option<Arc<Copy>> {
        match fact {
            Fact::Copied { group, id, producer_id, epoch, read, to, written } => {
                self.groups.insert(host, group.clone());
                let (group, producer) = (group.clone(), (*producer_id, *epoch));
                let copy = Copy { group, producer, read: read.clone(), to: to.clone(), written: *written };
                self.asked.entry(id.clone()).or_default().push(Arc::new(copy));
            }
            Fact::TransactionChanged { id, producer_id, epoch, state, .. } if state.starts_with("Complete") => {
                let asked = self.asked.get_mut(id)?;
                // Its end raises the epoch, or not, by the version of transactions.
                let is_it = |copy: &Copy| copy.producer.0 == *producer_id && copy.producer.1 <= *epoch;
                let newest = asked.iter().rposition(|copy| is_it(copy))?;
                let copy = asked.remove(newest);
                if &**state == "CompleteCommit" {
                    return Some(copy);
                }
                asked.retain(|copy| !is_it(copy));
            }
            // Told to begin elsewhere, it has copied nothing from there on.
            Fact::OffsetReset { partition, from, .. } if *from != PositionFrom::Committed => {
                let group = self.groups.get(&host)?.clone();
                self.reached.remove(&(group, partition.clone()));
            }
            Fact::OffsetsCommitted { group, member, offsets, .. } if member.is_empty() => {
                for (tp, _) in offsets {
                    self.reached.remove(&(group.clone(), tp.clone()));
                }
            }
            _ => {}
        }
        None
    }

    /// A copy was committed: looks whether each record was copied once. `partitions` are those of the topic that it wrote to.
    pub(super) fn committed(
        &mut self,
        copy: &Copy,
        partitions: &[TopicPartition],
        log: &WholeLog<'_>,
        verdicts: &mut Verdicts,
    ) {
        let group = &copy.group;
        for (tp, first, end) in &copy.read {
            let reached = self.reached.insert((group.clone(), tp.clone()), *end);
            let Some(reached) = reached.filter(|reached| log(tp, *reached).is_some()) else { continue };
            let place = || (group.clone(), tp.clone());
            if *first < reached {
                let lost_its_place =
                    self.deleted.contains_key(&tp.topic) || self.deleted.contains_key("__consumer_offsets");
                if lost_its_place && self.begun_again.insert(place()) {
                    continue;
                }
                let what = format!("group {group} copied {tp} @{first} again: it had copied all before {reached}");
                verdicts.breach(Law::CopiedOnce, what);
            } else if !self.may_have_copied(group, tp, reached)
                && records_between(log(tp, reached), reached, *first) > 0
            {
                let what =
                    format!("group {group} goes on in {tp} @{first}, and has copied only what is before {reached}");
                verdicts.breach(Law::CopiedOnce, what);
            }
        }
        let (mut found, mut is_whole) = (0, !self.uncounted.contains(&copy.producer.0));
        self.uncounted.remove(&copy.producer.0);
        for tp in partitions {
            let marked = self.marked.entry((copy.producer.0, tp.clone())).or_default();
            let Some(log) = log(tp, *marked) else {
                self.uncounted.insert(copy.producer.0);
                return;
            };
            // Old records may have been deleted that nobody had counted.
            is_whole &= log.log_start_offset() <= *marked;
            let (count, end) = last_transaction(log, copy.producer, *marked);
            (found, *marked) = (found + count, end);
        }
        let may_lack_some = self.deleted.get_mut(&copy.to).is_some_and(|since| since.insert(copy.producer.0));
        // A log that has lost committed records may have lost the marker before them.
        let has_lost = verdicts.breach_of(Law::AckedLost).is_some();
        if found != copy.written && is_whole && !may_lack_some && !has_lost {
            let (written, to) = (copy.written, &copy.to);
            let what = format!("a copier of group {group} committed {written} records, and {found} are in {to}");
            verdicts.breach(Law::CopiedOnce, what);
        }
    }

    /// Whether a copy from an offset on may have been committed, and nobody has told.
    fn may_have_copied(&self, group: &str, tp: &TopicPartition, from: i64) -> bool {
        let reads = |copy: &Copy| copy.read.iter().any(|(of, _, end)| of == tp && *end > from);
        self.asked.values().flatten().any(|copy| &*copy.group == group && reads(copy))
    }
}

/// How many records a consumer ought to get between two offsets.
fn records_between(log: Option<&Log>, from: i64, to: i64) -> u64 {
    log.and_then(|log| Content::of(log, (from, to - 1))).map_or(0, |content| content.committed())
}

/// How many records a producer's last transaction has in a log, and the offset behind its marker; `from` is behind the marker
/// before. A new coordinator writes a marker again of which it does not know that it was written: it ends nothing.
fn last_transaction(log: &Log, (producer_id, epoch): (i64, i16), from: i64) -> (u64, i64) {
    let (mut open, mut last) = (0, (0, from));
    for batch in log.batches_from(from.max(log.log_start_offset())) {
        let Ok(header) = records::header(&batch.bytes) else { continue };
        if header.producer_id != producer_id || !header.is_transactional() {
            continue;
        }
        if header.is_control() {
            let count = if open > 0 { std::mem::take(&mut open) } else { last.0 };
            last = (count, batch.last_offset + 1);
        } else if header.producer_epoch == epoch {
            open += header.record_count.max(0) as u64;
        }
    }
    last
}
