//! Committed offset operations: `listConsumerGroupOffsets`, `alterConsumerGroupOffsets`, and
//! `deleteConsumerGroupOffsets`.

use super::super::driver::{BrokerResult, Handler, LookupStrategy, named_call, single_result};
use super::super::{Admin, Call, Route, Step, Throwable, body, request_topics};
use super::{GroupError, classify_group_error, group_id, handle_group_error};
use crate::base::{SimDuration, SortedMap, SortedSet, TopicPartition};
use crate::client::find_coordinator::CoordinatorType;
use crate::network::NodeId;
use crate::wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use crate::wire::messages::offset_delete_request::{OffsetDeleteRequestPartition, OffsetDeleteRequestTopic};
use crate::wire::messages::offset_fetch_request::OffsetFetchRequestGroup;
use crate::wire::messages::{OffsetCommitRequest, OffsetDeleteRequest, OffsetFetchRequest};
use crate::wire::{ErrorCode, ResponseKind};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommittedOffset {
    /// The next offset to read.
    pub offset: i64,
    /// The leader epoch of the last consumed record, if the commit included it.
    pub leader_epoch: Option<i32>,
}

impl Admin<'_, '_> {
    /// Returns a group's committed offsets for all of its partitions, with `None` where there is no commit
    /// (`listConsumerGroupOffsets`).
    pub fn list_consumer_group_offsets(
        &mut self,
        group: &str,
        timeout: Option<SimDuration>,
    ) -> Step<SortedMap<TopicPartition, Option<CommittedOffset>>> {
        single_result(self.drive(&mut FetchOffsets, SortedSet::from([group.to_owned()]), &SortedMap::new(), timeout)?)
    }

    /// Sets the offsets of an empty group (`alterConsumerGroupOffsets`). Fails with the first partition's error, if
    /// any.
    pub fn alter_consumer_group_offsets(
        &mut self,
        group: &str,
        offsets: &SortedMap<TopicPartition, i64>,
        timeout: Option<SimDuration>,
    ) -> Step<()> {
        let mut handler = CommitOffsets { offsets };
        let keys = SortedSet::from([group.to_owned()]);
        let committed = single_result(self.drive(&mut handler, keys, &SortedMap::new(), timeout)?)?;
        let failed: Vec<(&TopicPartition, &ErrorCode)> = committed.iter().filter(|(_, error)| !error.is_ok()).collect();
        let Some((_, error)) = failed.first() else { return Ok(()) };
        let partitions: Vec<String> = failed.iter().map(|(tp, _)| tp.to_string()).collect();
        let prefix = "Failed altering group offsets for the following partitions";
        Err(Throwable::of(**error, Some(&format!("{prefix}: [{}]", partitions.join(", ")))).into())
    }

    /// Deletes a group's offsets for `partitions` and returns each partition's error code
    /// (`deleteConsumerGroupOffsets`).
    pub fn delete_consumer_group_offsets(
        &mut self,
        group: &str,
        partitions: &SortedSet<TopicPartition>,
        timeout: Option<SimDuration>,
    ) -> Step<SortedMap<TopicPartition, ErrorCode>> {
        let mut handler = DeleteOffsets { partitions };
        single_result(self.drive(&mut handler, SortedSet::from([group.to_owned()]), &SortedMap::new(), timeout)?)
    }
}

struct FetchOffsets;

impl Handler for FetchOffsets {
    type Key = String;
    type Value = SortedMap<TopicPartition, Option<CommittedOffset>>;

    const NAME: &'static str = "offsetFetch";
    const LOOKUP: &'static dyn LookupStrategy<String> = &CoordinatorType::Group;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let group = |group: &String| {
            OffsetFetchRequestGroup::default().with_group_id(group_id(group)).with_member_epoch(-1).with_topics(None)
        };
        let request = OffsetFetchRequest::default().with_groups(keys.iter().map(group).collect());
        (named_call(Self::NAME, Route::Broker(broker), request).since(8), keys.clone())
    }

    fn handle_response(&mut self, _: NodeId, _: &SortedSet<String>, response: &ResponseKind) -> BrokerResult<Self> {
        let mut broker_result = BrokerResult::<Self>::empty();
        for group in &body!(OffsetFetch, response).groups {
            let name = group.group_id.to_string();
            let error = ErrorCode(group.error_code);
            if !error.is_ok() {
                handle_group_error(name, error, None, &mut broker_result);
                continue;
            }
            let mut offsets = SortedMap::new();
            for topic in &group.topics {
                // Skip partitions whose offset isn't stable yet.
                for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
                    let leader_epoch = Some(partition.committed_leader_epoch).filter(|epoch| *epoch >= 0);
                    let committed = CommittedOffset { offset: partition.committed_offset, leader_epoch };
                    let tp = TopicPartition::new(&**topic.name, partition.partition_index);
                    offsets.insert(tp, Some(committed).filter(|committed| committed.offset >= 0));
                }
            }
            broker_result.done.insert(name, Ok(offsets));
        }
        broker_result
    }
}

struct CommitOffsets<'a> {
    offsets: &'a SortedMap<TopicPartition, i64>,
}

impl Handler for CommitOffsets<'_> {
    type Key = String;
    type Value = SortedMap<TopicPartition, ErrorCode>;

    const NAME: &'static str = "offsetCommit";
    const LOOKUP: &'static dyn LookupStrategy<String> = &CoordinatorType::Group;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let group = keys.first().expect("every request has a group");
        let partition = |tp: &TopicPartition| {
            OffsetCommitRequestPartition::default()
                .with_partition_index(tp.partition)
                .with_committed_offset(self.offsets[tp])
                .with_committed_leader_epoch(-1)
                .with_committed_metadata(Some("".into()))
        };
        let topics = request_topics(self.offsets.keys(), partition, |name, partitions| {
            OffsetCommitRequestTopic::default().with_name(name).with_partitions(partitions)
        });
        let request = OffsetCommitRequest::default()
            .with_group_id(group_id(group))
            .with_generation_id_or_member_epoch(-1)
            .with_topics(topics);
        (named_call(Self::NAME, Route::Broker(broker), request), keys.clone())
    }

    fn handle_response(&mut self, _: NodeId, keys: &SortedSet<String>, response: &ResponseKind) -> BrokerResult<Self> {
        let group = keys.first().expect("every request has a group").clone();
        let mut broker_result = BrokerResult::<Self>::empty();
        let mut errors = SortedMap::new();
        let mut should_retry = false;
        for topic in &body!(OffsetCommit, response).topics {
            for partition in &topic.partitions {
                let error = ErrorCode(partition.error_code);
                match classify_group_error(error) {
                    _ if error == ErrorCode::REBALANCE_IN_PROGRESS => should_retry = true,
                    GroupError::Retry => should_retry = true,
                    GroupError::FindCoordinator => {
                        broker_result.unmapped.insert(group.clone());
                    }
                    GroupError::Failed => {
                        errors.insert(TopicPartition::new(&**topic.name, partition.partition_index), error);
                    }
                }
            }
        }
        if !should_retry && broker_result.unmapped.is_empty() {
            broker_result.done.insert(group, Ok(errors));
        }
        broker_result
    }
}

struct DeleteOffsets<'a> {
    partitions: &'a SortedSet<TopicPartition>,
}

impl Handler for DeleteOffsets<'_> {
    type Key = String;
    type Value = SortedMap<TopicPartition, ErrorCode>;

    const NAME: &'static str = "offsetDelete";
    const LOOKUP: &'static dyn LookupStrategy<String> = &CoordinatorType::Group;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let group = keys.first().expect("every request has a group");
        let topics = request_topics(
            self.partitions,
            |tp| OffsetDeleteRequestPartition::default().with_partition_index(tp.partition),
            |name, partitions| OffsetDeleteRequestTopic::default().with_name(name).with_partitions(partitions),
        );
        let request = OffsetDeleteRequest::default().with_group_id(group_id(group)).with_topics(topics);
        (named_call(Self::NAME, Route::Broker(broker), request), keys.clone())
    }

    fn handle_response(&mut self, _: NodeId, keys: &SortedSet<String>, response: &ResponseKind) -> BrokerResult<Self> {
        let group = keys.first().expect("every request has a group").clone();
        let mut broker_result = BrokerResult::<Self>::empty();
        let response = body!(OffsetDelete, response);
        let error = ErrorCode(response.error_code);
        if !error.is_ok() {
            handle_group_error(group, error, None, &mut broker_result);
            return broker_result;
        }
        let mut errors = SortedMap::new();
        for topic in &response.topics {
            for partition in &topic.partitions {
                errors.insert(
                    TopicPartition::new(&**topic.name, partition.partition_index),
                    ErrorCode(partition.error_code),
                );
            }
        }
        broker_result.done.insert(group, Ok(errors));
        broker_result
    }
}
