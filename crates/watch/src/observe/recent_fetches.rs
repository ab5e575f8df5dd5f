//! Finds the offsets in a poll that has gaps, such as transaction markers or compacted records. The trace has only its ends.

use crate::wire::messages::{FetchResponse, fetch_response::PartitionData};
use crate::wire::records;
use std::collections::VecDeque;
use std::ops::RangeInclusive;

const MAX_RESPONSES: usize = 8;

/// The last partition responses with records that a consumer was sent.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentFetches(VecDeque<PartitionData>);

impl RecentFetches {
    pub(super) fn add(&mut self, response: &FetchResponse) {
        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        self.0.extend(partitions.filter(|data| data.records.as_ref().is_some_and(|bytes| !bytes.is_empty())).cloned());
        self.0.drain(..self.0.len().saturating_sub(MAX_RESPONSES));
    }

    /// Returns the offsets of the `count` records in `range`, unless their response is too old.
    pub(super) fn offsets(&self, partition: i32, range: &RangeInclusive<i64>, count: u32) -> Option<Vec<i64>> {
        let responses = self.0.iter().rev().filter(|data| data.partition_index == partition);
        responses.filter_map(|data| visible_offsets(data, range)).find(|offsets| offsets.len() == count as usize)
    }
}

/// Returns the offsets that an application gets. Only a `read_committed` consumer's response lists aborted transactions.
fn visible_offsets(data: &PartitionData, range: &RangeInclusive<i64>) -> Option<Vec<i64>> {
    let mut aborted: Vec<_> = data.aborted_transactions.iter().flatten().collect();
    let mut offsets = Vec::new();
    for (header, batch) in records::split(data.records.clone()?).ok()? {
        let transaction = aborted
            .iter()
            .position(|it| it.producer_id.0 == header.producer_id && it.first_offset <= header.base_offset);
        match transaction {
            Some(index) if header.is_control() => _ = aborted.remove(index),
            Some(_) => {}
            None if header.is_control() => {}
            None if header.record_count > header.last_offset_delta => {
                offsets.extend(header.base_offset..header.next_offset());
            }
            None => offsets.extend(records::decode(&batch).ok()?.into_iter().map(|(offset, _)| offset)),
        }
    }
    offsets.retain(|offset| range.contains(offset));
    Some(offsets)
}
