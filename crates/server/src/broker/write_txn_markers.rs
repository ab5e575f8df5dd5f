//! Handles WriteTxnMarkers, which the transaction coordinator sends to partition leaders to record a commit or abort.
//!
//! A marker is a control batch that carries the transaction's producer ID. As with an `acks=all` produce, the response
//! waits until the high watermark has passed every marker. At that point, `read_committed` consumers can continue.

use super::coordinators::OFFSETS_TOPIC;
use super::purgatory::{DelayedOperation, Parked};
use super::{Broker, Served, Serving, str_bytes};
use crate::base::{SortedMap, TopicPartition};
use crate::cluster::Resource;
use crate::machine::{Fact, Mutant};
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::write_txn_markers_request::WritableTxnMarker;
use crate::wire::messages::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use crate::wire::messages::{WriteTxnMarkersRequest, WriteTxnMarkersResponse};
use crate::wire::{Compression, ErrorCode, ResponseKind, TopicName, control, records};
use std::sync::Arc;

/// A producer ID and a partition in which its transaction ends.
type MarkerKey = (i64, TopicPartition);

/// Markers that are waiting for replication.
#[derive(Clone, Debug, Default)]
pub(super) struct DelayedMarkers {
    results: SortedMap<MarkerKey, ErrorCode>,
    /// The appended markers, each with the high watermark that it must reach to be committed.
    waiting: Vec<(MarkerKey, i64)>,
}

impl DelayedMarkers {
    /// Returns the pending partitions with their required high watermarks.
    pub(super) fn awaited(&self) -> impl Iterator<Item = (&TopicPartition, i64)> {
        self.waiting.iter().map(|((_, tp), required_offset)| (tp, *required_offset))
    }

    pub(super) fn is_complete(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Builds the response. Markers that are still pending time out.
    pub(super) fn into_response(mut self) -> ResponseKind {
        let timed_out = self.waiting.into_iter().map(|(key, _)| (key, ErrorCode::REQUEST_TIMED_OUT));
        self.results.extend(timed_out);
        let mut producers: SortedMap<i64, SortedMap<Arc<str>, Vec<WritableTxnMarkerPartitionResult>>> =
            SortedMap::new();
        for ((producer_id, tp), error) in self.results {
            let result =
                WritableTxnMarkerPartitionResult::default().with_partition_index(tp.partition).with_error_code(error.0);
            producers.entry(producer_id).or_default().entry(tp.topic).or_default().push(result);
        }
        let topic = |(name, partitions): (Arc<str>, Vec<WritableTxnMarkerPartitionResult>)| {
            WritableTxnMarkerTopicResult::default().with_name(TopicName(str_bytes(&name))).with_partitions(partitions)
        };
        let producer = |(id, topics): (i64, SortedMap<Arc<str>, _>)| {
            let topics = topics.into_iter().map(topic).collect();
            WritableTxnMarkerResult::default().with_producer_id(id.into()).with_topics(topics)
        };
        let markers = producers.into_iter().map(producer).collect();
        ResponseKind::WriteTxnMarkers(WriteTxnMarkersResponse::default().with_markers(markers))
    }
}

impl Broker {
    /// Handles WriteTxnMarkers: appends a commit or abort marker to each partition, and waits for it to replicate.
    pub(super) fn handle_write_txn_markers(
        &mut self,
        pending: &Pending,
        request: &WriteTxnMarkersRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let allowed = self.authorize(pending.conn, AclOperation::Alter, Resource::Cluster);
        let allowed = allowed.or_else(|_| self.authorize(pending.conn, AclOperation::ClusterAction, Resource::Cluster));
        let mut markers = DelayedMarkers::default();
        for marker in &request.markers {
            for topic in &marker.topics {
                for partition in &topic.partition_indexes {
                    let tp = TopicPartition::new(&**topic.name, *partition);
                    let written = allowed.and_then(|()| self.write_marker(&tp, marker, serving));
                    let key = (marker.producer_id.0, tp);
                    match written {
                        Ok(end) => markers.waiting.push((key, end)),
                        Err(error) => {
                            serving.ctx.fact(Fact::Refused { partition: key.1.clone(), error });
                            markers.results.insert(key, error);
                        }
                    }
                }
            }
        }
        self.try_complete_markers(&mut markers, serving);
        let served = if markers.is_complete() {
            Served::Now(markers.into_response())
        } else {
            let deadline = serving.ctx.after(self.config.request_timeout);
            let request = DelayedOperation::Markers(Box::new(markers));
            self.purgatory.park(Parked { pending: pending.clone(), request, deadline });
            Served::Parked
        };
        self.complete_delayed_requests(serving);
        served
    }

    /// Appends a marker and returns the high watermark that commits it. For `__consumer_offsets`, the group coordinator
    /// does the append.
    fn write_marker(
        &mut self,
        tp: &TopicPartition,
        marker: &WritableTxnMarker,
        serving: &mut Serving<'_, '_>,
    ) -> Result<i64, ErrorCode> {
        let partition = self.partitions.get(tp).ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?;
        if partition.leader().is_none() {
            return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER);
        }
        let producer = (marker.producer_id.0, marker.producer_epoch);
        let now_ms = serving.ctx.wall_clock_ms();
        let mut batch = control::end_transaction(now_ms, producer, marker.transaction_result, marker.coordinator_epoch);
        if partition.config.records.by_append_time {
            // Set the timestamp type to LogAppendTime. Markers are never compressed.
            batch = records::rewritten(&batch, (Compression::None, 0), Some(now_ms)).expect("the batch was just built");
        }
        if *tp.topic == *OFFSETS_TOPIC {
            let is_commit = marker.transaction_result || serving.ctx.is_mutant(Mutant::GroupKeepsAbortedOffsets);
            let outcome = (producer.0, is_commit);
            return self.complete_group_transaction(tp.partition, &batch, outcome, serving);
        }
        self.append_from_coordinator(tp, &batch, true, serving)
    }

    /// Removes the markers that are no longer pending and records their results.
    pub(super) fn try_complete_markers(&self, markers: &mut DelayedMarkers, serving: &Serving<'_, '_>) {
        let results = &mut markers.results;
        markers.waiting.retain(|(key, required_offset)| {
            let result = self.replication_result((&key.1, None), *required_offset, serving).map(|error| match error {
                // The group coordinator writes as if with `acks=1`.
                ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND if *key.1.topic == *OFFSETS_TOPIC => ErrorCode::NONE,
                error => error,
            });
            result.is_none_or(|error| {
                results.insert(key.clone(), error);
                false
            })
        });
    }
}
