//! Infers what a program's producer and consumer are doing from their requests and responses.
//!
//! The world can't see inside a program, so the stage only shows what a packet capture would. A program has a single
//! card, so its producers are counted together and only its first consumer's group is tracked.

use crate::base::{SimDuration, SortedMap, TopicPartition};
use crate::wire::consumer_protocol::Assignment;
use crate::wire::messages::{FetchRequest, FetchResponse, ProduceRequest, ProduceResponse};
use crate::wire::{ErrorCode, Request, RequestKind, Response, ResponseKind, records};
use bytes::Bytes;
use std::sync::Arc;

/// The clients of one process.
#[derive(Clone, Debug, Default)]
pub struct Clients {
    /// All its producers, once it has created one.
    pub producer: Option<ProgramProducer>,
    /// Its first consumer, once it has created one.
    pub consumer: Option<ProgramConsumer>,
    /// Requests whose responses matter, by socket and correlation ID, with the record counts that each one sent.
    in_flight: SortedMap<(u32, i32), Vec<(TopicPartition, u64)>>,
}

/// A program's producers, combined.
#[derive(Clone, Debug, Default)]
pub struct ProgramProducer {
    /// The source line that created the first producer.
    pub line: u32,
    /// The last topic written to. Empty before the first record.
    pub topic: Arc<str>,
    /// The `acks` value of the last request.
    pub acks: i16,
    /// The number of records acknowledged, or sent if `acks` is 0.
    pub acked: u64,
}

/// A program's first consumer.
#[derive(Clone, Debug, Default)]
pub struct ProgramConsumer {
    /// The source line that created it.
    pub line: u32,
    pub group: Arc<str>,
    /// The longest expected interval between heartbeats when it's healthy.
    pub heartbeat: SimDuration,
    /// Its member ID and generation, while it's in the group.
    pub member: Option<(Arc<str>, i32)>,
    /// Whether it has asked to join but has no assignment yet.
    pub is_joining: bool,
    pub assigned: Vec<TopicPartition>,
    /// The offsets of its first and latest fetches for each partition.
    pub fetches: SortedMap<TopicPartition, (i64, i64)>,
    /// The number of records that brokers have sent it.
    pub fetched: u64,
    /// Whether it fetches only committed records.
    pub read_committed: bool,
}

impl Clients {
    /// Returns the number of records awaiting a response.
    pub fn pending(&self) -> u64 {
        self.in_flight.values().flatten().map(|(_, count)| count).sum()
    }

    pub(super) fn on_request(&mut self, socket: u32, request: &Request) {
        let awaited = match (&request.body, &mut self.producer, &mut self.consumer) {
            (RequestKind::Produce(body), Some(producer), _) => producer.on_request(body),
            (body, _, Some(consumer)) => consumer.on_request(body).then(Vec::new),
            _ => None,
        };
        if let Some(records) = awaited {
            self.in_flight.insert((socket, request.correlation_id), records);
        }
    }

    pub(super) fn on_response(&mut self, socket: u32, response: &Response) {
        let Some(records) = self.in_flight.remove(&(socket, response.correlation_id)) else { return };
        match (&response.body, &mut self.producer, &mut self.consumer) {
            (ResponseKind::Produce(body), Some(producer), _) => producer.on_response(body, &records),
            (body, _, Some(consumer)) => consumer.on_response(body),
            _ => {}
        }
    }

    pub(super) fn on_closed(&mut self, socket: u32) {
        self.in_flight.retain(|(request_socket, _), _| *request_socket != socket);
    }
}

impl ProgramProducer {
    /// Handles a produce request. Returns the record count per partition if a response is expected.
    fn on_request(&mut self, request: &ProduceRequest) -> Option<Vec<(TopicPartition, u64)>> {
        self.acks = request.acks;
        let mut sent = Vec::new();
        for topic in &request.topic_data {
            self.topic = topic.name.0.as_str().into();
            for data in &topic.partition_data {
                sent.push((
                    TopicPartition::new(self.topic.clone(), data.index),
                    count_records(data.records.as_ref(), 0),
                ));
            }
        }
        if request.acks == 0 {
            self.acked += sent.iter().map(|(_, count)| count).sum::<u64>();
        }
        (request.acks != 0).then_some(sent)
    }

    fn on_response(&mut self, response: &ProduceResponse, sent: &[(TopicPartition, u64)]) {
        for topic in &response.responses {
            for data in topic.partition_responses.iter().filter(|data| data.error_code == ErrorCode::NONE.0) {
                let partition = TopicPartition::new(topic.name.0.as_str(), data.index);
                self.acked += sent.iter().find(|(to, _)| *to == partition).map_or(0, |(_, count)| *count);
            }
        }
    }
}

impl ProgramConsumer {
    /// Handles a request. Returns `true` if its response matters.
    fn on_request(&mut self, request: &RequestKind) -> bool {
        match request {
            RequestKind::JoinGroup(body) if body.group_id.0.as_str() == &*self.group => {
                self.revoke_partitions();
                self.is_joining = true;
            }
            RequestKind::SyncGroup(body) if body.group_id.0.as_str() == &*self.group => {}
            RequestKind::LeaveGroup(body) if body.group_id.0.as_str() == &*self.group => {
                self.revoke_partitions();
                self.member = None;
                self.is_joining = false;
            }
            RequestKind::Fetch(body) => self.on_fetch_request(body),
            _ => return false,
        }
        true
    }

    fn revoke_partitions(&mut self) {
        self.assigned.clear();
        self.fetches = SortedMap::new();
    }

    fn on_fetch_request(&mut self, request: &FetchRequest) {
        self.read_committed = request.isolation_level == 1;
        for topic in &request.topics {
            for requested in &topic.partitions {
                let partition = TopicPartition::new(topic.topic.0.as_str(), requested.partition);
                if self.assigned.contains(&partition) {
                    let first = self.fetches.get(&partition).map_or(requested.fetch_offset, |(first, _)| *first);
                    self.fetches.insert(partition, (first.min(requested.fetch_offset), requested.fetch_offset));
                }
            }
        }
    }

    fn on_response(&mut self, response: &ResponseKind) {
        match response {
            ResponseKind::JoinGroup(body) => {
                let is_member = body.error_code == ErrorCode::NONE.0;
                self.member = is_member.then(|| (body.member_id.as_str().into(), body.generation_id));
            }
            ResponseKind::SyncGroup(body) if body.error_code == ErrorCode::NONE.0 => {
                self.assigned = Assignment::decode(&body.assignment).map(|it| it.partitions).unwrap_or_default();
                self.is_joining = false;
            }
            ResponseKind::Fetch(body) => self.fetched += self.new_records(body),
            _ => {}
        }
    }

    fn new_records(&self, response: &FetchResponse) -> u64 {
        let mut records = 0;
        for topic in &response.responses {
            for data in &topic.partitions {
                let offsets = self.fetches.get(&TopicPartition::new(topic.topic.0.as_str(), data.partition_index));
                records += offsets.map_or(0, |(_, from)| count_records(data.records.as_ref(), *from));
            }
        }
        records
    }
}

/// Counts the records at or after `from`. Brokers send whole batches, even when the fetch offset is in the middle of
/// one.
fn count_records(batches: Option<&Bytes>, from: i64) -> u64 {
    let batches = batches.and_then(|bytes| records::split(bytes.clone()).ok()).unwrap_or_default();
    let count_in_batch = |header: &records::BatchHeader| {
        let skipped = from.saturating_sub(header.base_offset).max(0);
        i64::from(header.record_count).saturating_sub(skipped).max(0) as u64
    };
    batches.iter().filter(|(header, _)| !header.is_control()).map(|(header, _)| count_in_batch(header)).sum()
}
