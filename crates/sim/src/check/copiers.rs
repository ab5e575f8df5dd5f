//! Checks that copiers commit each input record exactly once, no matter what crashes.
//!
//! When a copier asks to commit a transaction, it reports what it read and how many records it wrote. The transaction
//! coordinator then reports the outcome. For a committed transaction, the logs must contain everything it wrote, and
//! its input must continue where the group left off. Counting restarts when a user sets the group's offsets, or when a
//! log may have lost committed records.

use super::transactions::RangeSummary;
use super::violations::{Guarantee, Violations};
use crate::base::{HostId, OrdMap, OrdSet, TopicPartition};
use crate::machine::{Fact, PositionFrom, TransactionCall};
use crate::storage::Log;
use crate::wire::records;
use std::sync::Arc;

/// What each group has copied, and the commits that copiers have requested.
#[derive(Clone, Debug, Default)]
pub(super) struct CopierCheck {
    /// Transactions whose outcome is still unknown, by transactional ID. A coordinator can crash before it reports the
    /// outcome.
    pending_commits: OrdMap<Arc<str>, Vec<Arc<CopierTransaction>>>,
    /// Transactions that committed, but whose coordinator moved before it could report that they were complete.
    unreported_commits: Vec<Arc<CopierTransaction>>,
    /// The offset up to which each group has copied each partition.
    copied_offsets: OrdMap<(Arc<str>, TopicPartition), i64>,
    /// The group of each copier.
    groups: OrdMap<HostId, Arc<str>>,
    /// The offset after each producer's last marker, in the partitions that copiers write to.
    marker_end_offsets: OrdMap<(i64, TopicPartition), i64>,
    /// Producers whose last transaction couldn't be counted because a partition had no leader. The next count only
    /// catches up.
    uncounted: OrdSet<i64>,
    /// For each deleted topic, the producers that have since committed to a new topic with the same name. A producer's
    /// first such transaction may have written partly to the old topic.
    deleted_topics: OrdMap<Arc<str>, OrdSet<i64>>,
    /// The partitions where a group has started over since their topic or `__consumer_offsets` was deleted. This is
    /// allowed once, because records read before the deletion may be committed after it.
    started_over: OrdSet<(Arc<str>, TopicPartition)>,
}

/// One of a copier's transactions.
#[derive(Clone, Debug)]
pub(super) struct CopierTransaction {
    group: Arc<str>,
    /// The producer ID, and the epoch that it wrote in.
    producer: (i64, i16),
    /// For each input partition, the first offset read and the offset after the last. An entry is removed if it's
    /// counted before the transaction completes.
    read: Vec<(TopicPartition, i64, i64)>,
    pub(super) output_topic: Arc<str>,
    /// The number of records written.
    written: u64,
    /// Whether the coordinator has decided to commit it, after which it can't be aborted.
    is_decided: bool,
}

impl CopierTransaction {
    /// Returns `true` if a fact with this producer ID and epoch may refer to this transaction. Depending on the
    /// transaction version, ending a transaction may bump the epoch.
    fn matches(&self, producer_id: i64, epoch: i16) -> bool {
        self.producer.0 == producer_id && self.producer.1 <= epoch
    }
}

/// Looks up the leader's log for a partition. Returns `None` if committed records after the offset may have been lost.
type IntactLogLookup<'a> = dyn Fn(&TopicPartition, i64) -> Option<&'a Log> + 'a;

impl CopierCheck {
    /// Drops the state of a deleted topic, whose name may be reused.
    pub(super) fn remove_topic(&mut self, topic: &str) {
        self.copied_offsets.retain(|(_, tp), _| &*tp.topic != topic);
        self.marker_end_offsets.retain(|(_, tp), _| &*tp.topic != topic);
        self.deleted_topics.insert(topic.into(), OrdSet::new());
        self.started_over = OrdSet::new();
    }

    /// Processes a fact from `host`. Returns the transaction that it committed, if any.
    pub(super) fn observe(&mut self, host: HostId, fact: &Fact) -> Option<Arc<CopierTransaction>> {
        match fact {
            Fact::Copied { group, id, producer_id, epoch, read, to, written } => {
                self.groups.insert(host, group.clone());
                let (group, producer) = (group.clone(), (*producer_id, *epoch));
                let transaction = CopierTransaction {
                    group,
                    producer,
                    read: read.clone(),
                    output_topic: to.clone(),
                    written: *written,
                    is_decided: false,
                };
                self.pending_commits.entry(id.clone()).or_default().push(Arc::new(transaction));
            }
            Fact::TransactionChanged { id, producer_id, epoch, state, .. } if &**state == "PrepareCommit" => {
                self.mark_decided(id, *producer_id, *epoch);
            }
            Fact::TransactionCalled { id, call: TransactionCall::Commit, producer_id, epoch } => {
                self.mark_decided(id, *producer_id, *epoch);
            }
            Fact::TransactionChanged { id, producer_id, epoch, state, .. } if state.starts_with("Complete") => {
                let pending = self.pending_commits.get_mut(id)?;
                let is_match = |transaction: &CopierTransaction| transaction.matches(*producer_id, *epoch);
                let newest = pending.iter().rposition(|copy| is_match(copy))?;
                let transaction = pending.remove(newest);
                if &**state == "CompleteCommit" {
                    return Some(transaction);
                }
                // An abort never applies to a transaction that was already decided. It belongs to a later one.
                let ended = pending.iter().filter(|copy| is_match(copy)).chain([&transaction]);
                self.unreported_commits.extend(ended.filter(|copy| copy.is_decided).cloned());
                pending.retain(|copy| !is_match(copy));
            }
            // The copier was moved to a new position, so its previous progress no longer applies.
            Fact::OffsetReset { partition, from, .. } if *from != PositionFrom::Committed => {
                let group = self.groups.get(&host)?.clone();
                self.copied_offsets.remove(&(group, partition.clone()));
            }
            Fact::OffsetsCommitted { group, member, offsets, .. } if member.is_empty() => {
                for (tp, _) in offsets {
                    self.copied_offsets.remove(&(group.clone(), tp.clone()));
                }
            }
            _ => {}
        }
        None
    }

    /// Records that the coordinator has decided to commit a producer's newest transaction.
    fn mark_decided(&mut self, id: &Arc<str>, producer_id: i64, epoch: i16) {
        let Some(pending) = self.pending_commits.get_mut(id) else { return };
        if let Some(transaction) = pending.iter_mut().rfind(|copy| copy.matches(producer_id, epoch)) {
            Arc::make_mut(transaction).is_decided = true;
        }
    }

    /// Checks that a committed transaction copied each record exactly once. `partitions` are the output topic's
    /// partitions.
    pub(super) fn check_committed(
        &mut self,
        transaction: &CopierTransaction,
        partitions: &[TopicPartition],
        intact_log: &IntactLogLookup<'_>,
        violations: &mut Violations,
    ) {
        let group = &transaction.group;
        for (tp, first, end) in &transaction.read {
            let reached = self.copied_offsets.insert((group.clone(), tp.clone()), *end);
            let reached = reached.filter(|reached| intact_log(tp, *reached).is_some());
            let may_have_copied = reached.is_some_and(|reached| self.may_have_copied(group, tp, reached));
            self.count_overtaken(group, tp, reached.unwrap_or(0), *first);
            let Some(reached) = reached else { continue };
            let key = || (group.clone(), tp.clone());
            if *first < reached {
                let has_lost_position = self.deleted_topics.contains_key(&tp.topic)
                    || self.deleted_topics.contains_key("__consumer_offsets");
                if has_lost_position && self.started_over.insert(key()) {
                    continue;
                }
                let message = format!(
                    "group {group} copied {tp} offset {first} again after copying everything before offset {reached}"
                );
                violations.report(Guarantee::CopiedOnce, message);
            } else if !may_have_copied && records_between(intact_log(tp, reached), reached, *first) > 0 {
                let message = format!(
                    "group {group} resumed {tp} at offset {first} but had only copied the records before \
                     offset {reached}"
                );
                violations.report(Guarantee::CopiedOnce, message);
            }
        }
        let (mut found, mut is_complete) = (0, !self.uncounted.contains(&transaction.producer.0));
        self.uncounted.remove(&transaction.producer.0);
        for tp in partitions {
            let marker_end = self.marker_end_offsets.entry((transaction.producer.0, tp.clone())).or_default();
            let Some(log) = intact_log(tp, *marker_end) else {
                self.uncounted.insert(transaction.producer.0);
                return;
            };
            // Old records may have been deleted before they were counted.
            is_complete &= log.log_start_offset() <= *marker_end;
            let (count, end) = last_transaction(log, transaction.producer, *marker_end);
            found += count;
            *marker_end = end;
        }
        let may_be_partial = self
            .deleted_topics
            .get_mut(&transaction.output_topic)
            .is_some_and(|since| since.insert(transaction.producer.0));
        // A log that lost committed records may also have lost the marker before them.
        let has_lost = violations.breach_of(Guarantee::AckedLost).is_some();
        if found != transaction.written && is_complete && !may_be_partial && !has_lost {
            let (written, to) = (transaction.written, &transaction.output_topic);
            let message = format!(
                "a copier in group {group} committed a transaction with a record count of {written}, but {to} \
             received {found}"
            );
            violations.report(Guarantee::CopiedOnce, message);
        }
    }

    /// Counts the input of decided transactions that fill the gap between `from` and `to`, so that it isn't checked
    /// when they complete. If two of them overlap, one is left to be reported.
    ///
    /// Transactions can complete out of order. A group's offsets take effect with the marker in `__consumer_offsets`,
    /// so another copier can continue from them while the transaction still waits for its other markers.
    fn count_overtaken(&mut self, group: &str, tp: &TopicPartition, from: i64, to: i64) {
        if from >= to {
            return;
        }
        let mut counted: Vec<(i64, i64)> = Vec::new();
        for (_, pending) in self.pending_commits.iter_mut() {
            for transaction in pending.iter_mut().filter(|copy| copy.is_decided && &*copy.group == group) {
                Arc::make_mut(transaction).read.retain(|(partition, first, end)| {
                    let overlaps = counted.iter().any(|other| other.0 < *end && *first < other.1);
                    let fills_gap = partition == tp && from <= *first && *end <= to && !overlaps;
                    if fills_gap {
                        counted.push((*first, *end));
                    }
                    !fills_gap
                });
            }
        }
    }

    /// Returns `true` if a transaction that read past `from` may have committed without being reported.
    fn may_have_copied(&self, group: &str, tp: &TopicPartition, from: i64) -> bool {
        let reads_past = |transaction: &CopierTransaction| {
            transaction.read.iter().any(|(partition, _, end)| partition == tp && *end > from)
        };
        let mut unreported = self.pending_commits.values().flatten().chain(&self.unreported_commits);
        unreported.any(|copy| &*copy.group == group && reads_past(copy))
    }
}

/// Returns how many records a consumer should receive between two offsets.
fn records_between(log: Option<&Log>, from: i64, to: i64) -> u64 {
    log.and_then(|log| RangeSummary::from_log(log, (from, to - 1))).map_or(0, |content| content.committed())
}

/// Returns the number of records in a producer's last transaction in `log`, and the offset after its marker. `from` is
/// the offset after the previous marker. A new coordinator may write a marker a second time, and that duplicate doesn't
/// end a transaction.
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Decides to commit one transaction for each input range, and then completes them in that order.
    fn holds(ranges: &[(i64, i64)]) -> bool {
        let (mut check, mut violations, log) = (CopierCheck::default(), Violations::default(), Log::new(1 << 20));
        let id = |index: usize| Arc::<str>::from(index.to_string());
        for (index, (first, end)) in ranges.iter().enumerate() {
            let transaction = CopierTransaction {
                group: "g".into(),
                producer: (index as i64, 0),
                read: vec![(TopicPartition::new("in", 0), *first, *end)],
                output_topic: "out".into(),
                written: 0,
                is_decided: true,
            };
            check.pending_commits.insert(id(index), vec![Arc::new(transaction)]);
        }
        for index in 0..ranges.len() {
            let transaction = check.pending_commits.get_mut(&id(index)).unwrap().remove(0);
            check.check_committed(&transaction, &[], &|_, _| Some(&log), &mut violations);
        }
        violations.breach_of(Guarantee::CopiedOnce).is_none()
    }

    #[test]
    fn transactions_may_complete_out_of_order_but_not_overlap() {
        assert!(holds(&[(0, 3), (6, 9), (3, 6), (9, 12)]));
        assert!(holds(&[(3, 6), (0, 3), (6, 9)]));
        assert!(!holds(&[(0, 3), (6, 9), (2, 6)]));
        assert!(!holds(&[(0, 3), (6, 9), (3, 7)]));
        assert!(!holds(&[(0, 3), (6, 9), (3, 6), (3, 6)]));
        assert!(!holds(&[(0, 3), (6, 9), (3, 6), (6, 9)]));
    }
}
