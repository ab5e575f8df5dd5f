//! Handles DeleteRecords: the leader advances its log start offset and responds once all replicas have done the same.
//!
//! Followers learn the new offset from their next fetch response, and report their own log start offset in the
//! following fetch. The segment files remain until the next retention check (`retention`).

use super::logging::log_location;
use super::metadata::is_internal;
use super::purgatory::{DelayedOperation, Parked};
use super::{Broker, Served, Serving, str_bytes};
use crate::base::{SimDuration, SortedMap, TopicPartition};
use crate::cluster::Resource;
use crate::machine::logging::log;
use crate::machine::logging::loggers::UNIFIED_LOG;
use crate::machine::{Fact, LogStartMove};
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use crate::wire::messages::{DeleteRecordsRequest, DeleteRecordsResponse};
use crate::wire::{ErrorCode, ResponseKind, TopicName};
use std::sync::Arc;

/// A sentinel offset that means the high watermark.
const HIGH_WATERMARK: i64 = -1;
/// A sentinel that means there's no low watermark.
const NO_WATERMARK: i64 = -1;

/// A DeleteRecords request that is waiting for low watermarks to advance.
#[derive(Clone, Debug, Default)]
pub(super) struct DelayedDelete {
    /// Each partition's low watermark as of the last check, or its error.
    results: SortedMap<TopicPartition, Result<i64, ErrorCode>>,
    /// The pending partitions, each with the offset that its low watermark must reach.
    waiting: Vec<(TopicPartition, i64)>,
}

impl DelayedDelete {
    pub(super) fn pending_partitions(&self) -> impl Iterator<Item = &TopicPartition> {
        self.waiting.iter().map(|(tp, _)| tp)
    }

    pub(super) fn is_complete(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Builds the response. Partitions that are still pending time out.
    pub(super) fn to_response(&self) -> ResponseKind {
        let mut topics: SortedMap<Arc<str>, Vec<DeleteRecordsPartitionResult>> = SortedMap::new();
        for (tp, result) in &self.results {
            let is_pending = self.pending_partitions().any(|waiting| waiting == tp);
            let error = if is_pending { ErrorCode::REQUEST_TIMED_OUT } else { result.err().unwrap_or(ErrorCode::NONE) };
            let partition_result = DeleteRecordsPartitionResult::default()
                .with_partition_index(tp.partition)
                .with_low_watermark(result.unwrap_or(NO_WATERMARK))
                .with_error_code(error.0);
            topics.entry(tp.topic.clone()).or_default().push(partition_result);
        }
        let topic_result = |(name, partitions): (Arc<str>, _)| {
            DeleteRecordsTopicResult::default().with_name(TopicName(str_bytes(&name))).with_partitions(partitions)
        };
        let topics = topics.into_iter().map(topic_result).collect();
        ResponseKind::DeleteRecords(DeleteRecordsResponse::default().with_topics(topics))
    }
}

impl Broker {
    /// Handles DeleteRecords: advances the log start offset, and waits for the followers to do the same.
    pub(super) fn delete_records(
        &mut self,
        pending: &Pending,
        request: &DeleteRecordsRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let partitions = request.topics.iter().flat_map(|topic| {
            let topic_partition = |index| TopicPartition::new(&**topic.name, index);
            topic.partitions.iter().map(move |partition| (topic_partition(partition.partition_index), partition.offset))
        });
        // If a partition is listed twice, the last entry wins.
        let partitions: SortedMap<TopicPartition, i64> = partitions.collect();
        let mut delete = DelayedDelete::default();
        for (tp, offset) in partitions {
            let authorized = self.authorize(pending.conn, AclOperation::Delete, Resource::Topic(&tp.topic));
            let result = authorized.and_then(|()| self.delete_records_before(&tp, offset, serving));
            match result {
                Ok(required_offset) => delete.waiting.push((tp.clone(), required_offset)),
                Err(error) => serving.ctx.fact(Fact::Refused { partition: tp.clone(), error }),
            }
            delete.results.insert(tp, result);
        }
        self.update_delayed_delete(&mut delete, serving);
        let served = if delete.is_complete() {
            Served::Now(delete.to_response())
        } else {
            let deadline = serving.ctx.after(SimDuration::from_millis(request.timeout_ms.max(0) as u64));
            let request = DelayedOperation::Delete(Box::new(delete));
            self.purgatory.park(Parked { pending: pending.clone(), request, deadline });
            Served::Parked
        };
        self.complete_delayed_requests(serving);
        served
    }

    /// Advances the leader's log start offset and returns the resolved target offset (`deleteRecordsOnLeader`).
    fn delete_records_before(
        &mut self,
        tp: &TopicPartition,
        offset: i64,
        serving: &mut Serving<'_, '_>,
    ) -> Result<i64, ErrorCode> {
        if !self.partition_exists(tp) {
            return Err(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
        }
        if is_internal(&tp.topic) {
            return Err(ErrorCode::INVALID_TOPIC_EXCEPTION);
        }
        self.advance_log_start(tp, offset, serving)
    }

    /// Like `delete_records_before`, but for any topic.
    pub(super) fn advance_log_start(
        &mut self,
        tp: &TopicPartition,
        offset: i64,
        serving: &mut Serving<'_, '_>,
    ) -> Result<i64, ErrorCode> {
        let partition = self.leader_partition(tp)?;
        if !partition.config.log.deletes {
            return Err(ErrorCode::POLICY_VIOLATION);
        }
        let log = serving.disk.get_mut(partition.log).expect("a leader has a log");
        let required_offset = if offset == HIGH_WATERMARK { log.high_watermark() } else { offset };
        let from = log.log_start_offset();
        if required_offset < 0 || !log.advance_log_start(required_offset) {
            return Err(ErrorCode::OFFSET_OUT_OF_RANGE);
        }
        if required_offset > from {
            self.propagate_log_start_offset(tp);
            log!(
                serving.ctx,
                Info,
                UNIFIED_LOG.with_subject(&log_location(tp, serving.disk)),
                "Incremented log start offset to {} due to client delete records request",
                required_offset
            );
            let cause = LogStartMove::DeleteRecords;
            serving.ctx.fact(Fact::LogStartMoved { partition: tp.clone(), from, to: required_offset, cause });
        }
        Ok(required_offset)
    }

    /// Records the partitions' current results and removes those that are no longer pending.
    pub(super) fn update_delayed_delete(&self, delete: &mut DelayedDelete, serving: &Serving<'_, '_>) {
        let results = &mut delete.results;
        delete.waiting.retain(|(tp, required_offset)| {
            let low_watermark = self.low_watermark(tp, serving);
            let is_pending = low_watermark.is_ok_and(|offset| offset < *required_offset);
            results.insert(tp.clone(), low_watermark);
            is_pending
        });
    }

    /// Returns the smallest log start offset among the replicas on unfenced brokers (`lowWatermarkIfLeader`).
    fn low_watermark(&self, tp: &TopicPartition, serving: &Serving<'_, '_>) -> Result<i64, ErrorCode> {
        let partition = self.leader_partition(tp)?;
        let log = serving.disk.get(partition.log).expect("a leader has a log");
        let brokers = self.metadata.brokers();
        let followers = partition.leader().into_iter().flat_map(|leader| leader.followers.iter());
        let start_offsets =
            followers.filter(|(id, _)| brokers.is_alive(**id)).map(|(_, follower)| follower.log_start_offset);
        Ok(start_offsets.fold(log.log_start_offset(), i64::min))
    }
}
