//! Checks that `read_committed` consumers receive all of a transaction or none of it.
//!
//! A consumer reports each poll's offset range and record count. The leader's log gives the expected count:
//! non-transactional records plus those in committed transactions. The check skips logs that may have lost committed
//! records to an unclean election or a power loss.

use super::groups::Span;
use super::violations::{Guarantee, Violations};
use crate::base::{OrdMap, TopicPartition, format};
use crate::storage::{Log, StoredBatch};
use crate::wire::control;
use crate::wire::records::{self, BatchHeader};

/// For each producer, the outcome of the latest transaction that a consumer has encountered.
#[derive(Clone, Debug, Default)]
pub(super) struct TransactionCheck {
    outcomes: OrdMap<i64, TransactionOutcome>,
}

/// How a transaction ended in a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
struct TransactionOutcome {
    /// The marker's epoch. It identifies the transaction, because every transaction bumps the epoch (KIP-890).
    epoch: i16,
    is_commit: bool,
    tp: TopicPartition,
}

/// A summary of a log's contents between two offsets.
#[derive(Debug, Default)]
pub(super) struct RangeSummary {
    /// The number of records that a consumer should receive.
    committed: u64,
    /// The first offset in the range that belongs to an aborted transaction.
    first_aborted: Option<i64>,
    /// The first offset in the range that belongs to a transaction with no marker yet.
    first_undecided: Option<i64>,
    /// For each completed transaction: the producer ID, the epoch it wrote in, the marker's epoch, and whether it
    /// committed.
    completed: Vec<(i64, i16, i16, bool)>,
}

/// A transaction whose marker hasn't been found yet.
struct OpenTransaction {
    producer_id: i64,
    epoch: i16,
    first_offset: i64,
    records: u64,
}

impl RangeSummary {
    /// Summarizes a range of `log`. Returns `None` if the log doesn't cover the range.
    pub(super) fn from_log(log: &Log, (first, last): Span) -> Option<Self> {
        if first < log.log_start_offset() || last >= log.log_end_offset() {
            return None;
        }
        let (mut summary, mut open) = (Self::default(), Vec::<OpenTransaction>::new());
        for batch in log.batches_from(first) {
            let is_inside = batch.base_offset <= last;
            if !is_inside && open.is_empty() {
                break;
            }
            let header = records::header(&batch.bytes).ok()?;
            let index = open.iter().position(|it| it.producer_id == header.producer_id);
            if header.is_control() {
                if let Some(is_commit) = index.and_then(|_| control::end_of_transaction(&batch.bytes)) {
                    summary.complete_transaction(
                        open.remove(index.expect("the transaction is open")),
                        &header,
                        is_commit,
                    );
                }
            } else if is_inside {
                let records = records_in(batch, &header, (first, last));
                match index {
                    _ if !header.is_transactional() => summary.committed += records,
                    Some(index) => open[index].records += records,
                    None => open.push(OpenTransaction {
                        producer_id: header.producer_id,
                        epoch: header.producer_epoch,
                        first_offset: batch.base_offset.max(first),
                        records,
                    }),
                }
            }
        }
        summary.first_undecided = open.first().map(|transaction| transaction.first_offset);
        Some(summary)
    }

    /// Returns the number of records that a consumer should receive.
    pub(super) fn committed(&self) -> u64 {
        self.committed
    }

    fn complete_transaction(&mut self, transaction: OpenTransaction, marker: &BatchHeader, is_commit: bool) {
        let OpenTransaction { producer_id, epoch, first_offset, records } = transaction;
        match is_commit {
            true => self.committed += records,
            false => {
                self.first_aborted = Some(self.first_aborted.map_or(first_offset, |other| other.min(first_offset)))
            }
        }
        self.completed.push((producer_id, epoch, marker.producer_epoch, is_commit));
    }
}

impl TransactionCheck {
    /// Checks the number of records that a poll returned for a range of offsets.
    pub(super) fn check_poll(
        &mut self,
        tp: &TopicPartition,
        (first, last): Span,
        records: u32,
        summary: &RangeSummary,
        violations: &mut Violations,
    ) {
        let (committed, records) = (summary.committed, u64::from(records));
        let received = format::count(records as i64, "record");
        let prefix = format!("a read_committed consumer of {tp} received {received} from offsets {first} to {last}");
        if let Some(offset) = summary.first_undecided {
            let message = format!("{prefix}, but the transaction at offset {offset} was still open");
            violations.report(Guarantee::TransactionsWhole, message);
        } else if let Some(aborted) = summary.first_aborted.filter(|_| records > committed) {
            let message = format!(
                "{prefix}, but should have received only {committed}: the transaction at offset {aborted} was aborted"
            );
            violations.report(Guarantee::AbortedUnread, message);
        } else if records < committed {
            violations.report(Guarantee::TransactionsWhole, format!("{prefix}, but should have received {committed}"));
        }
        self.check_outcomes(tp, summary, violations);
    }

    /// Checks that the transactions a consumer encountered had the same outcome as in other partitions.
    pub(super) fn check_outcomes(&mut self, tp: &TopicPartition, summary: &RangeSummary, violations: &mut Violations) {
        for (producer_id, write_epoch, epoch, is_commit) in summary.completed.iter().copied() {
            // Without an epoch bump, a transaction can't be distinguished from the previous one.
            if epoch == write_epoch {
                continue;
            }
            let outcome = TransactionOutcome { epoch, is_commit, tp: tp.clone() };
            match self.outcomes.get(&producer_id) {
                Some(known) if known.epoch > epoch => {}
                Some(known) if known.epoch == epoch && known.is_commit != is_commit => {
                    let (committed, aborted) = if is_commit { (tp, &known.tp) } else { (&known.tp, tp) };
                    let message = format!(
                        "a transaction from producer {producer_id} was committed in {committed} but aborted \
                         in {aborted}"
                    );
                    violations.report(Guarantee::TransactionsWhole, message);
                }
                _ => {
                    self.outcomes.insert(producer_id, outcome);
                }
            }
        }
    }
}

/// Returns how many of a batch's records are within an offset range.
fn records_in(batch: &StoredBatch, header: &BatchHeader, (first, last): Span) -> u64 {
    if batch.base_offset >= first && batch.last_offset <= last {
        return header.record_count.max(0) as u64;
    }
    let mut inside = 0;
    let result =
        records::for_each_record(&batch.bytes, |offset, _| inside += u64::from((first..=last).contains(&offset)));
    result.map_or(0, |()| inside)
}
