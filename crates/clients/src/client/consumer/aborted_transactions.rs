//! Filters aborted transactions out of a fetch response for `isolation.level=read_committed` (`CompletedFetch`).
//!
//! The broker returns aborted records along with all the others, and lists each aborted transaction's producer ID and
//! first offset. The consumer skips that producer's batches from the first offset until the abort marker.

use crate::base::SortedSet;
use crate::wire::control;
use crate::wire::messages::fetch_response::PartitionData;
use crate::wire::records::BatchHeader;
use bytes::Bytes;
use std::cmp::Reverse;

/// Tracks a response's aborted transactions as its batches are read in order.
#[derive(Debug, Default)]
pub(super) struct AbortedTransactionFilter {
    /// The first offset and producer ID of each transaction that hasn't been reached yet, in descending order.
    upcoming: Vec<(i64, i64)>,
    /// The producers whose aborted transactions have been reached but haven't ended.
    aborted_producers: SortedSet<i64>,
}

impl AbortedTransactionFilter {
    /// Reads the aborted transactions from a partition's response.
    pub(super) fn from_response(partition_data: &PartitionData) -> Self {
        let transactions = partition_data.aborted_transactions.iter().flatten();
        let mut upcoming: Vec<(i64, i64)> = transactions.map(|it| (it.first_offset, it.producer_id.0)).collect();
        upcoming.sort_by_key(|transaction| Reverse(*transaction));
        Self { upcoming, aborted_producers: SortedSet::new() }
    }

    /// Returns whether a `read_committed` consumer must skip a batch because it's in an aborted transaction. Call it
    /// for each batch of the response, in order.
    pub(super) fn is_aborted(&mut self, header: &BatchHeader, batch: &Bytes) -> bool {
        if header.producer_id < 0 || (self.upcoming.is_empty() && self.aborted_producers.is_empty()) {
            return false;
        }
        while let Some((_, producer_id)) =
            self.upcoming.pop_if(|(first_offset, _)| *first_offset <= header.last_offset())
        {
            self.aborted_producers.insert(producer_id);
        }
        if header.is_control() {
            if control::end_of_transaction(batch) == Some(false) {
                self.aborted_producers.remove(&header.producer_id);
            }
            return false;
        }
        header.is_transactional() && self.aborted_producers.contains(&header.producer_id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::messages::fetch_response::AbortedTransaction;
    use crate::wire::records::{self, ProducerStamp, Record};

    #[test]
    fn skips_batches_from_the_start_of_an_aborted_transaction_to_its_marker() {
        let transaction = |producer_id: i64, first_offset| {
            AbortedTransaction::default().with_producer_id(producer_id.into()).with_first_offset(first_offset)
        };
        // Producer 1 has two aborted transactions, and a committed one between them.
        let transactions = vec![transaction(1, 7), transaction(2, 2), transaction(1, 1)];
        let mut aborted = AbortedTransactionFilter::from_response(
            &PartitionData::default().with_aborted_transactions(Some(transactions)),
        );
        let data = |producer_id| {
            let stamp = ProducerStamp { producer_id, epoch: 0, base_sequence: 0 };
            records::in_transaction(&records::restamp(&records::build(&[Record::default()]), stamp))
        };
        let plain = records::restamp(&data(-1), ProducerStamp::NONE);
        let end = |producer_id, is_commit| control::end_transaction(0, (producer_id, 0), is_commit, 0);
        let log = [
            (data(1), false),
            (data(1), true),
            (data(2), true),
            (plain, false),
            (end(1, false), false),
            (data(1), false),
            (end(1, true), false),
            (data(1), true),
            (end(2, false), false),
            (end(1, false), false),
            (data(1), false),
        ];
        for (offset, (batch, expected)) in log.into_iter().enumerate() {
            let batch = records::stamp(&batch, offset as i64, 0);
            let header = records::header(&batch).expect("it was just built");
            assert_eq!(aborted.is_aborted(&header, &batch), expected, "offset {offset}");
        }
    }
}
