//! Tracks transactions as the cleaner scans a log (Kafka's `CleanedTransactionMetadata`).
//!
//! Aborted records are removed immediately. A marker can only be removed once none of its transaction's batches remain.

use super::transactions::AbortedTransaction;
use crate::base::{SortedMap, SortedSet};
use crate::wire::control;
use crate::wire::records::BatchHeader;
use bytes::Bytes;

/// The transactions that are open at the cleaner's current position.
#[derive(Debug, Default)]
pub(super) struct CleanedTransactions {
    /// Aborted transactions that start later in the log, with the nearest one last.
    upcoming_aborted: Vec<AbortedTransaction>,
    /// Open aborted transactions by producer ID, and whether the cleaner has seen one of their batches.
    ongoing_aborted: SortedMap<i64, (AbortedTransaction, bool)>,
    /// The producers of the other transactions that the cleaner has seen a batch from.
    ongoing_committed: SortedSet<i64>,
}

impl CleanedTransactions {
    /// Adds aborted transactions. One that spans several segments is added once per segment.
    pub(super) fn add_aborted_transactions(&mut self, transactions: Vec<AbortedTransaction>) {
        self.upcoming_aborted.extend(transactions);
        self.upcoming_aborted.sort_by_key(|aborted| std::cmp::Reverse(aborted.first_offset));
    }

    /// Processes a data batch. Returns `true` if its transaction was aborted.
    pub(super) fn on_batch_read(&mut self, header: &BatchHeader) -> bool {
        self.consume_aborted_up_to(header.last_offset());
        if !header.is_transactional() {
            return false;
        }
        match self.ongoing_aborted.get_mut(&header.producer_id) {
            Some((_, was_seen)) => *was_seen = true,
            None => {
                self.ongoing_committed.insert(header.producer_id);
            }
        }
        self.ongoing_aborted.contains_key(&header.producer_id)
    }

    /// Processes a control batch. Returns whether the marker is no longer needed, and the transaction index entry if
    /// part of an aborted transaction remains.
    pub(super) fn on_control_batch_read(
        &mut self,
        header: &BatchHeader,
        bytes: &Bytes,
    ) -> (bool, Option<AbortedTransaction>) {
        self.consume_aborted_up_to(header.last_offset());
        if header.record_count == 0 {
            return (true, None);
        }
        match control::end_of_transaction(bytes) {
            Some(true) => (!self.ongoing_committed.remove(&header.producer_id), None),
            Some(false) => {
                let remaining = self.ongoing_aborted.remove(&header.producer_id).filter(|(_, was_seen)| *was_seen);
                (remaining.is_none(), remaining.map(|(aborted, _)| aborted))
            }
            None => (false, None),
        }
    }

    fn consume_aborted_up_to(&mut self, offset: i64) {
        while let Some(next) = self.upcoming_aborted.pop_if(|next| next.first_offset <= offset) {
            self.ongoing_aborted.entry(next.producer_id).or_insert((next, false));
        }
    }
}
