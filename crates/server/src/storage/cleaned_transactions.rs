//! Transactions as the cleaner meets them on its way through a log (`CleanedTransactionMetadata`): what an aborted one has
//! written goes at once, and a marker goes when nothing of its transaction is left before it.

use super::transactions::AbortedTransaction;
use crate::base::{SortedMap, SortedSet};
use crate::wire::control;
use crate::wire::records::BatchHeader;
use bytes::Bytes;

/// The transactions in which the cleaner stands.
#[derive(Debug, Default)]
pub(super) struct CleanedTransactions {
    /// Aborted ones that begin further on, the nearest last.
    ahead: Vec<AbortedTransaction>,
    /// By producer the aborted ones, and whether a batch of theirs was met.
    aborted: SortedMap<i64, (AbortedTransaction, bool)>,
    /// Producers of the others of which a batch was met.
    committed: SortedSet<i64>,
}

impl CleanedTransactions {
    /// More aborted transactions are known. One that reaches over several segments comes with each.
    pub(super) fn expect(&mut self, found: Vec<AbortedTransaction>) {
        self.ahead.extend(found);
        self.ahead.sort_by_key(|aborted| std::cmp::Reverse(aborted.first_offset));
    }

    /// Takes in a batch of records; whether its transaction was aborted.
    pub(super) fn batch(&mut self, header: &BatchHeader) -> bool {
        self.reach(header.last_offset());
        if !header.is_transactional() {
            return false;
        }
        match self.aborted.get_mut(&header.producer_id) {
            Some((_, was_met)) => *was_met = true,
            None => drop(self.committed.insert(header.producer_id)),
        }
        self.aborted.contains_key(&header.producer_id)
    }

    /// Takes in a control batch: whether nothing needs it any more, and what the index must have of an aborted transaction
    /// of which something is left.
    pub(super) fn marker(&mut self, header: &BatchHeader, bytes: &Bytes) -> (bool, Option<AbortedTransaction>) {
        self.reach(header.last_offset());
        if header.record_count == 0 {
            return (true, None);
        }
        match control::end_of_transaction(bytes) {
            Some(true) => (!self.committed.remove(&header.producer_id), None),
            Some(false) => {
                let left = self.aborted.remove(&header.producer_id).filter(|(_, was_met)| *was_met);
                (left.is_none(), left.map(|(aborted, _)| aborted))
            }
            None => (false, None),
        }
    }

    fn reach(&mut self, offset: i64) {
        while let Some(next) = self.ahead.pop_if(|next| next.first_offset <= offset) {
            self.aborted.entry(next.producer_id).or_insert((next, false));
        }
    }
}
