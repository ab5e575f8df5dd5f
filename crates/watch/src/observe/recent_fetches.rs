//! Finds the offsets in a poll that has gaps, such as transaction markers or compacted records. The trace has only its ends.
//! It has no keys either, so those come from here too.

use super::clients::MAX_RECENT_RECORDS;
use crate::base::TopicPartition;
use crate::wire::messages::{FetchResponse, fetch_response::PartitionData};
use crate::wire::records;
use bytes::Bytes;
use std::collections::VecDeque;
use std::ops::RangeInclusive;
use std::sync::Arc;
use terrarium_model::scene::{ConsumedRecord, key_label};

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

/// The responses that a consumer's latest polls came from. They're only decoded if the stage needs a key.
#[derive(Clone, Debug, Default)]
pub(super) struct PolledBatches(VecDeque<(TopicPartition, Vec<Bytes>)>);

impl PolledBatches {
    pub(super) fn add(&mut self, fetched: &RecentFetches, tp: &TopicPartition) {
        let responses = fetched.0.iter().filter(|data| data.partition_index == tp.partition);
        self.0.push_back((tp.clone(), responses.filter_map(|data| data.records.clone()).collect()));
        self.0.drain(..self.0.len().saturating_sub(MAX_RECENT_RECORDS));
    }

    /// The responses aren't sorted by topic, so this returns `None` unless they agree.
    pub(super) fn key(&self, record: &ConsumedRecord) -> Option<Arc<str>> {
        let (_, responses) = self.0.iter().rfind(|(tp, _)| *tp == record.partition)?;
        let batches = responses.iter().filter_map(|bytes| records::split(bytes.clone()).ok()).flatten();
        let mut keys = batches
            .filter(|(it, _)| (it.base_offset..it.next_offset()).contains(&record.offset))
            .filter_map(|(_, batch)| {
                Some(records::decode(&batch).ok()?.into_iter().find(|(offset, _)| *offset == record.offset)?.1.key)
            });
        let key = keys.next()?;
        keys.all(|other| other == key).then_some(key).flatten().map(|key| key_label(&key))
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
