//! Sends transaction markers to partition leaders (Kafka's `TransactionMarkerChannelManager`).

use super::peers::{PeerEvent, Peers};
use super::transaction::{Markers, TransactionShard};
use super::{Broker, Serving, str_bytes};
use crate::base::{OrdMap, SimDuration, TopicPartition, by_topic};
use crate::machine::Input;
use crate::wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use crate::wire::messages::{ProducerId, WriteTxnMarkersRequest, WriteTxnMarkersResponse};
use crate::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind, TopicName};
use std::sync::Arc;

/// The markers for one leader, and the `__transaction_state` partition whose coordinator requested them.
#[derive(Clone, Debug)]
pub(super) struct QueuedMarkers {
    coordinator: i32,
    markers: Markers,
}

/// The markers that still have to be written.
#[derive(Clone, Debug)]
pub(super) struct MarkerSender {
    pub(super) peers: Peers<QueuedMarkers>,
    /// Markers for partitions that currently have no leader.
    leaderless: Vec<QueuedMarkers>,
}

impl MarkerSender {
    pub(super) fn new(broker: i32, request_timeout: SimDuration) -> Self {
        let name = format!("broker-{broker}-txn-marker-sender");
        Self { peers: Peers::new(ApiKey::WriteTxnMarkers, name, request_timeout), leaderless: Vec::new() }
    }
}

impl Broker {
    /// Queues a coordinator's markers by partition leader. Markers for deleted partitions count as written.
    pub(super) fn write_markers(&mut self, coordinator: i32, markers: Markers, serving: &mut Serving<'_, '_>) {
        let (id, mut deleted) = (markers.id.clone(), Vec::new());
        let mut by_leader: OrdMap<i32, Vec<TopicPartition>> = OrdMap::new();
        for tp in &markers.partitions {
            let topic = self.metadata.topics().by_name(&tp.topic);
            match topic.and_then(|topic| topic.partitions.get(&tp.partition)) {
                Some(partition) => by_leader.entry(partition.leader).or_default().push(tp.clone()),
                None => deleted.push(tp.clone()),
            }
        }
        for (leader, partitions) in by_leader.iter() {
            let entry =
                QueuedMarkers { coordinator, markers: Markers { partitions: partitions.clone(), ..markers.clone() } };
            match self.metadata.brokers().endpoint(*leader) {
                Some(_) => self.markers.peers.queue_mut(*leader).push(entry),
                None => self.markers.leaderless.push(entry),
            }
        }
        if !deleted.is_empty() {
            self.with_coordinator(coordinator, serving, |shard: &mut TransactionShard, turn| {
                shard.markers_written(turn, &id, &deleted);
            });
        }
    }

    /// Drops a `__transaction_state` partition's queued markers, because its next coordinator will write them.
    pub(super) fn drop_queued_markers(&mut self, coordinator: i32) {
        self.markers.peers.retain(|entry| entry.coordinator != coordinator);
        self.markers.leaderless.retain(|entry| entry.coordinator != coordinator);
    }

    /// Sends the queued markers to the partition leaders.
    pub(super) fn send_markers(&mut self, serving: &mut Serving<'_, '_>) {
        for QueuedMarkers { coordinator, markers } in std::mem::take(&mut self.markers.leaderless) {
            self.write_markers(coordinator, markers, serving);
        }
        let brokers = self.metadata.brokers();
        self.markers.peers.poll(|broker| brokers.endpoint(broker), build_request, serving.ctx);
    }

    pub(super) fn handle_markers_input(&mut self, input: Input, serving: &mut Serving<'_, '_>) {
        for event in self.markers.peers.handle(input, serving.ctx) {
            match event {
                PeerEvent::Response(entries, response) => {
                    let ResponseKind::WriteTxnMarkers(body) = &response.body else {
                        panic!("expected a WriteTxnMarkers response, found {:?}", response.body)
                    };
                    for entry in entries {
                        self.handle_markers_response(entry, body, serving);
                    }
                }
                // Route the markers again, because the leaders may have changed.
                PeerEvent::Failed(entries) => {
                    for entry in
                        entries.into_iter().filter(|entry| self.is_coordinator_current(entry)).collect::<Vec<_>>()
                    {
                        self.write_markers(entry.coordinator, entry.markers, serving);
                    }
                }
            }
        }
    }

    /// Returns `true` if the coordinator that requested the markers is still active in the same epoch.
    fn is_coordinator_current(&self, entry: &QueuedMarkers) -> bool {
        let shard = self.transactions.shard(entry.coordinator);
        shard.is_ok_and(|shard| shard.epoch() == entry.markers.coordinator_epoch)
    }

    fn handle_markers_response(
        &mut self,
        entry: QueuedMarkers,
        response: &WriteTxnMarkersResponse,
        serving: &mut Serving<'_, '_>,
    ) {
        if !self.is_coordinator_current(&entry) {
            return;
        }
        let QueuedMarkers { coordinator, markers } = entry;
        let (mut written, mut to_retry) = (Vec::new(), Vec::new());
        let producer_results = response.markers.iter().filter(|result| result.producer_id.0 == markers.producer_id);
        for topic in producer_results.flat_map(|result| &result.topics) {
            for partition in &topic.partitions {
                let tp = TopicPartition::new(&**topic.name, partition.partition_index);
                if !markers.partitions.contains(&tp) {
                    continue;
                }
                match ErrorCode(partition.error_code) {
                    ErrorCode::NONE | ErrorCode::UNSUPPORTED_FOR_MESSAGE_FORMAT | ErrorCode::UNSUPPORTED_VERSION => {
                        written.push(tp);
                    }
                    // A newer coordinator or producer has taken over, so stop writing these markers.
                    ErrorCode::INVALID_PRODUCER_EPOCH | ErrorCode::TRANSACTION_COORDINATOR_FENCED => return,
                    _ => to_retry.push(tp),
                }
            }
        }
        if !to_retry.is_empty() {
            self.write_markers(coordinator, Markers { partitions: to_retry, ..markers.clone() }, serving);
        }
        self.with_coordinator(coordinator, serving, |shard: &mut TransactionShard, turn| {
            shard.markers_written(turn, &markers.id, &written);
        });
    }
}

/// Builds one WriteTxnMarkers request with all the markers for a leader.
fn build_request(entries: &[QueuedMarkers]) -> RequestKind {
    let marker = |QueuedMarkers { markers, .. }: &QueuedMarkers| {
        let topic = |(name, indexes): (Arc<str>, Vec<i32>)| {
            let name = TopicName(str_bytes(&name));
            WritableTxnMarkerTopic::default().with_name(name).with_partition_indexes(indexes)
        };
        WritableTxnMarker::default()
            .with_producer_id(ProducerId(markers.producer_id))
            .with_producer_epoch(markers.epoch)
            .with_coordinator_epoch(markers.coordinator_epoch)
            .with_transaction_result(markers.commit)
            .with_topics(by_topic(&markers.partitions).into_iter().map(topic).collect())
    };
    RequestKind::WriteTxnMarkers(WriteTxnMarkersRequest::default().with_markers(entries.iter().map(marker).collect()))
}
