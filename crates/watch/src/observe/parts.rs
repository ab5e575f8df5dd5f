//! What a message says about each of its partitions.

use super::hosts::NO_LEADER_CHANGE;
use super::payload::{TopicNames, topic_name};
use super::signal::metadata_records;
use crate::base::TopicPartition;
use crate::machine::qualified;
use crate::wire::consumer_protocol::Assignment;
use crate::wire::control;
use crate::wire::controller_requests::ControlBody;
use crate::wire::share::PartitionData;
use crate::wire::{Message, MetadataRecord, RequestKind, ResponseKind, records};
use bytes::Bytes;
use std::sync::Arc;
use terrarium_model::scene::{MAX_DRAWN_BATCH_RECORDS, PartitionSignal, Signal, is_system_topic, key_label};
use uuid::Uuid;

const MAX_PARTS: usize = 12;

/// The value of a part that has no offset or leader.
const NO_VALUE: i64 = -1;

/// A message's parts, with user topics before internal ones. `cluster` is the prefix of the cluster that it belongs to.
pub(super) fn parts(
    message: &Message,
    signal: Signal,
    names: &TopicNames,
    cluster: Option<&str>,
) -> Vec<PartitionSignal> {
    let mut collector = PartCollector { names, cluster, topic: None, user: Vec::new(), internal: Vec::new() };
    match message {
        _ if signal == Signal::Routine => {}
        Message::Request(request) => collector.add_request(&request.body),
        Message::Response(response) => collector.add_response(&response.body, signal),
        Message::Control(message) => collector.add_control(&message.body),
        _ => {}
    }
    collector.user.append(&mut collector.internal);
    collector.user.truncate(MAX_PARTS);
    collector.user
}

struct PartCollector<'a> {
    names: &'a TopicNames,
    cluster: Option<&'a str>,
    /// The topic whose partitions are being added, and whether it's internal.
    topic: Option<(Arc<str>, bool)>,
    user: Vec<PartitionSignal>,
    internal: Vec<PartitionSignal>,
}

impl PartCollector<'_> {
    /// Starts a topic. A message identifies it by name or by ID.
    fn start_topic(&mut self, name: &str, id: Uuid) {
        let name = if name.is_empty() { topic_name(name, id, self.names) } else { qualified(self.cluster, name) };
        let is_internal = is_system_topic(&name);
        self.topic = Some((name, is_internal));
    }

    /// Adds a partition of the current topic, unless there are enough already.
    fn add(&mut self, partition: i32, value: i64) -> Option<&mut PartitionSignal> {
        let (topic, is_internal) = self.topic.as_ref()?;
        let list = if *is_internal { &mut self.internal } else { &mut self.user };
        if list.len() == MAX_PARTS {
            return None;
        }
        let partition = TopicPartition::new(topic.clone(), partition);
        list.push(PartitionSignal::new(partition, value));
        list.last_mut()
    }

    /// Adds a partition with its records, and returns it with the first batch's base offset as its value.
    fn add_records(&mut self, partition: i32, bytes: Option<&Bytes>) -> Option<&mut PartitionSignal> {
        let bytes = bytes.filter(|bytes| !bytes.is_empty())?;
        let part = self.add(partition, NO_VALUE)?;
        for (header, batch) in records::split(bytes.clone()).unwrap_or_default() {
            if part.records == 0 {
                part.value = header.base_offset;
                part.sequence = (header.base_sequence >= 0).then_some((header.producer_id, header.base_sequence));
            }
            if header.is_control() && part.keys.len() < MAX_DRAWN_BATCH_RECORDS {
                part.markers.extend(control::end_of_transaction(&batch).map(|commits| (part.keys.len(), commits)));
            }
            part.records += header.record_count.max(0) as u32;
            if part.keys.len() < MAX_DRAWN_BATCH_RECORDS {
                // A corrupt batch shows the keys that could be read. A transaction marker's key isn't a label.
                let _ = records::for_each_record(&batch, |_, record| {
                    if part.keys.len() < MAX_DRAWN_BATCH_RECORDS {
                        part.keys.push(record.key.filter(|_| !header.is_control()).map(key_label));
                    }
                });
            }
        }
        Some(part)
    }

    /// Adds the records that a share consumer acquired. Their batches can contain others too.
    fn add_acquired(&mut self, data: &PartitionData) -> Option<()> {
        let ranges = &data.acquired_records;
        let part = self.add(data.partition_index, ranges.first()?.first_offset)?;
        part.records = ranges.iter().map(|it| (it.last_offset - it.first_offset + 1) as u32).sum();
        for (header, batch) in records::split(data.records.clone()).ok()? {
            if part.keys.len() == MAX_DRAWN_BATCH_RECORDS {
                break;
            }
            let _ = records::for_each_record(&batch, |offset, record| {
                if part.keys.len() < MAX_DRAWN_BATCH_RECORDS
                    && ranges.iter().any(|it| (it.first_offset..=it.last_offset).contains(&offset))
                {
                    part.keys.push(record.key.filter(|_| !header.is_control()).map(key_label));
                }
            });
        }
        Some(())
    }

    fn add_request(&mut self, body: &RequestKind) {
        match body {
            RequestKind::Produce(body) => {
                for topic in &body.topic_data {
                    self.start_topic(&topic.name, topic.topic_id);
                    for partition in &topic.partition_data {
                        if let Some(part) = self.add_records(partition.index, partition.records.as_ref()) {
                            part.value = NO_VALUE;
                        }
                    }
                }
            }
            RequestKind::Fetch(body) => {
                for topic in &body.topics {
                    self.start_topic(&topic.topic, topic.topic_id);
                    for partition in &topic.partitions {
                        self.add(partition.partition, partition.fetch_offset);
                    }
                }
            }
            RequestKind::ShareFetch(body) | RequestKind::ShareAcknowledge(body) => {
                for topic in &body.topics {
                    self.start_topic("", topic.topic_id);
                    for partition in &topic.partitions {
                        if let Some(batch) = partition.acknowledgement_batches.first() {
                            self.add(partition.partition_index, batch.first_offset);
                        }
                    }
                }
            }
            RequestKind::OffsetCommit(body) => {
                for topic in &body.topics {
                    self.start_topic(&topic.name, topic.topic_id);
                    for partition in &topic.partitions {
                        self.add(partition.partition_index, partition.committed_offset);
                    }
                }
            }
            RequestKind::TxnOffsetCommit(body) => {
                for topic in &body.topics {
                    self.start_topic(&topic.name, Uuid::nil());
                    for partition in &topic.partitions {
                        self.add(partition.partition_index, partition.committed_offset);
                    }
                }
            }
            RequestKind::WriteTxnMarkers(body) => {
                for topic in body.markers.iter().flat_map(|marker| &marker.topics) {
                    self.start_topic(&topic.name, Uuid::nil());
                    for partition in &topic.partition_indexes {
                        self.add(*partition, NO_VALUE);
                    }
                }
            }
            RequestKind::AlterPartition(body) => {
                for topic in &body.topics {
                    self.start_topic("", topic.topic_id);
                    for partition in &topic.partitions {
                        self.add(partition.partition_index, NO_VALUE);
                    }
                }
            }
            _ => {}
        }
    }

    fn add_response(&mut self, body: &ResponseKind, signal: Signal) {
        match body {
            ResponseKind::Produce(body) => {
                for topic in &body.responses {
                    self.start_topic(&topic.name, topic.topic_id);
                    for partition in topic
                        .partition_responses
                        .iter()
                        .filter(|partition| signal == Signal::Ack || partition.error_code != 0)
                    {
                        self.add(partition.index, partition.base_offset);
                    }
                }
            }
            ResponseKind::Fetch(body) if signal == Signal::Leaders => {
                for record in metadata_records(body) {
                    if let MetadataRecord::PartitionChange(change) = record
                        && change.leader != NO_LEADER_CHANGE
                    {
                        self.start_topic("", change.topic_id);
                        self.add(change.partition_id, change.leader.into());
                    }
                }
            }
            ResponseKind::Fetch(body) => {
                for topic in &body.responses {
                    self.start_topic(&topic.topic, topic.topic_id);
                    for partition in &topic.partitions {
                        let (index, diverging) = (partition.partition_index, &partition.diverging_epoch);
                        match signal {
                            Signal::Records => self.add_records(index, partition.records.as_ref()),
                            Signal::Diverged if diverging.epoch >= 0 => self.add(index, diverging.end_offset),
                            Signal::Error if partition.error_code != 0 => self.add(index, NO_VALUE),
                            _ => None,
                        };
                    }
                }
            }
            ResponseKind::Metadata(body) => {
                for topic in &body.topics {
                    self.start_topic(topic.name.as_ref().map_or("", |name| name), topic.topic_id);
                    for partition in &topic.partitions {
                        self.add(partition.partition_index, partition.leader_id.0.into());
                    }
                }
            }
            ResponseKind::SyncGroup(body) => {
                // Groups that aren't consumer groups, such as Connect's, have another format.
                let is_consumer = body.protocol_type.as_ref().is_none_or(|it| &**it == "consumer");
                let assignment = Assignment::decode(&body.assignment).ok().filter(|_| is_consumer);
                for tp in assignment.into_iter().flat_map(|it| it.partitions) {
                    self.start_topic(&tp.topic, Uuid::nil());
                    self.add(tp.partition, NO_VALUE);
                }
            }
            ResponseKind::ConsumerGroupHeartbeat(body) => {
                for topic in body.assignment.iter().flat_map(|it| &it.topic_partitions) {
                    self.start_topic("", topic.topic_id);
                    for partition in &topic.partitions {
                        self.add(*partition, NO_VALUE);
                    }
                }
            }
            ResponseKind::ShareGroupHeartbeat(body) => {
                for topic in body.assignment.iter().flat_map(|it| &it.topic_partitions) {
                    self.start_topic("", topic.topic_id);
                    for partition in &topic.partitions {
                        self.add(*partition, NO_VALUE);
                    }
                }
            }
            ResponseKind::ShareFetch(body) => {
                for topic in &body.responses {
                    self.start_topic("", topic.topic_id);
                    for partition in &topic.partitions {
                        self.add_acquired(partition);
                    }
                }
            }
            // Version 8 moved the topics into a list of groups.
            ResponseKind::OffsetFetch(body) => {
                for topic in &body.topics {
                    self.start_topic(&topic.name, Uuid::nil());
                    for partition in &topic.partitions {
                        self.add(partition.partition_index, partition.committed_offset);
                    }
                }
                for topic in body.groups.iter().flat_map(|group| &group.topics) {
                    self.start_topic(&topic.name, topic.topic_id);
                    for partition in &topic.partitions {
                        self.add(partition.partition_index, partition.committed_offset);
                    }
                }
            }
            _ => {}
        }
    }

    fn add_control(&mut self, body: &ControlBody) {
        let ControlBody::LeaderAndIsr(body) = body else { return };
        for topic in &body.topic_states {
            self.start_topic(&topic.topic_name, topic.topic_id);
            for partition in &topic.partition_states {
                self.add(partition.partition_index, i64::from(partition.leader).max(NO_VALUE));
            }
        }
    }
}
