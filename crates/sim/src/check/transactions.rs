//! What `read_committed` consumers get of transactions: all of one or nothing.
//!
//! A consumer tells from where to where a poll took it, and how many records that gave. The leader's log says how many it
//! ought to have been: those of no transaction and of committed ones. A log from which committed records can have
//! gone, by an unclean election or a power loss, says nothing.

use super::verdicts::{Law, Verdicts};
use crate::base::{OrdMap, TopicPartition};
use crate::storage::{Log, StoredBatch};
use crate::wire::control;
use crate::wire::records::{self, BatchHeader};

/// How the last transaction ended of which a consumer has come by records, by producer.
#[derive(Clone, Debug, Default)]
pub(super) struct Transactions {
    ended: OrdMap<i64, Ended>,
}

/// How a transaction ended in a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Ended {
    /// The epoch of its marker, by which it is known: each transaction raises it (KIP-890).
    epoch: i16,
    is_commit: bool,
    tp: TopicPartition,
}

/// Offsets, both ends included.
pub(super) type Span = (i64, i64);

/// What a log has between two offsets.
#[derive(Debug, Default)]
pub(super) struct Content {
    /// Records that a consumer ought to get.
    committed: u64,
    /// Where the first aborted transaction has records there.
    aborted: Option<i64>,
    /// Where the first transaction has records there that no marker has ended.
    undecided: Option<i64>,
    /// Producer, its epoch while it wrote, the marker's epoch, and whether that commits.
    ended: Vec<(i64, i16, i16, bool)>,
}

/// A transaction that the search for its marker goes on for.
struct Open {
    producer_id: i64,
    epoch: i16,
    first_offset: i64,
    records: u64,
}

impl Content {
    /// Looks into a log; none if it does not reach as far.
    pub(super) fn of(log: &Log, (first, last): Span) -> Option<Self> {
        if first < log.log_start_offset() || last >= log.log_end_offset() {
            return None;
        }
        let (mut content, mut open) = (Self::default(), Vec::<Open>::new());
        for batch in log.batches_from(first) {
            let is_inside = batch.base_offset <= last;
            if !is_inside && open.is_empty() {
                break;
            }
            let header = records::header(&batch.bytes).ok()?;
            let at = open.iter().position(|it| it.producer_id == header.producer_id);
            if header.is_control() {
                if let Some(is_commit) = at.and_then(|_| control::end_of_transaction(&batch.bytes)) {
                    content.end(open.remove(at.expect("it was found")), &header, is_commit);
                }
            } else if is_inside {
                let records = records_in(batch, &header, (first, last));
                match at {
                    _ if !header.is_transactional() => content.committed += records,
                    Some(at) => open[at].records += records,
                    None => open.push(Open {
                        producer_id: header.producer_id,
                        epoch: header.producer_epoch,
                        first_offset: batch.base_offset.max(first),
                        records,
                    }),
                }
            }
        }
        content.undecided = open.first().map(|transaction| transaction.first_offset);
        Some(content)
    }

    /// How many records a consumer ought to get.
    pub(super) fn committed(&self) -> u64 {
        self.committed
    }

    fn end(&mut self, transaction: Open, marker: &BatchHeader, is_commit: bool) {
        let Open { producer_id, epoch, first_offset, records } = transaction;
        match is_commit {
            true => self.committed += records,
            false => self.aborted = Some(self.aborted.map_or(first_offset, |other| other.min(first_offset))),
        }
        self.ended.push((producer_id, epoch, marker.producer_epoch, is_commit));
    }
}

impl Transactions {
    /// A consumer got so many records from a part of a log.
    pub(super) fn polled(
        &mut self,
        tp: &TopicPartition,
        (first, last): Span,
        records: u32,
        content: &Content,
        verdicts: &mut Verdicts,
    ) {
        let (committed, records) = (content.committed, u64::from(records));
        let place = format!("a read_committed consumer of {tp} got {records} records @{first} to {last}");
        if let Some(offset) = content.undecided {
            let what = format!("{place}, and the transaction @{offset} was not decided");
            verdicts.breach(Law::TransactionsWhole, what);
        } else if let Some(aborted) = content.aborted.filter(|_| records > committed) {
            let what = format!("{place}, and only {committed} are committed: the transaction @{aborted} was aborted");
            verdicts.breach(Law::AbortedUnread, what);
        } else if records < committed {
            verdicts.breach(Law::TransactionsWhole, format!("{place}, and {committed} are committed"));
        }
        self.met(tp, content, verdicts);
    }

    /// A consumer has come by the transactions in a part of a log: each has ended as it did in other partitions.
    pub(super) fn met(&mut self, tp: &TopicPartition, content: &Content, verdicts: &mut Verdicts) {
        for (producer_id, wrote_in, epoch, is_commit) in content.ended.iter().copied() {
            // Without an epoch of its own a transaction is not told from the one before it.
            if epoch == wrote_in {
                continue;
            }
            let ended = Ended { epoch, is_commit, tp: tp.clone() };
            match self.ended.get(&producer_id) {
                Some(known) if known.epoch > epoch => {}
                Some(known) if known.epoch == epoch && known.is_commit != is_commit => {
                    let (committed, aborted) = if is_commit { (tp, &known.tp) } else { (&known.tp, tp) };
                    let what = format!(
                        "a transaction of producer {producer_id} was committed in {committed} and aborted in {aborted}"
                    );
                    verdicts.breach(Law::TransactionsWhole, what);
                }
                _ => drop(self.ended.insert(producer_id, ended)),
            }
        }
    }
}

/// How many records of a batch lie between two offsets.
fn records_in(batch: &StoredBatch, header: &BatchHeader, (first, last): Span) -> u64 {
    if batch.base_offset >= first && batch.last_offset <= last {
        return header.record_count.max(0) as u64;
    }
    let mut inside = 0;
    let looked =
        records::look_at_records(&batch.bytes, |offset, _| inside += u64::from((first..=last).contains(&offset)));
    looked.map_or(0, |()| inside)
}
