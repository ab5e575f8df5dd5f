//! Extracts the part of a message's payload that the stage shows.

use super::signal::share_error;
use crate::base::{SimDuration, Sort, SortedMap, TopicPartition};
use crate::messages::api_label;
use crate::narrate::offset_range;
use crate::quorum::{METADATA_TOPIC, METADATA_TOPIC_ID};
use crate::wire::controller_requests::{ControlBody, DURING_DELETE};
use crate::wire::messages::{FetchRequest, FetchResponse, ProduceRequest, ProduceResponse};
use crate::wire::share::{ShareFetchRequest, ShareFetchResponse};
use crate::wire::zookeeper::{Call, Op, ZkError, ZkMessage};
use crate::wire::{ApiKey, ErrorCode, Message, RequestKind, ResponseKind, records};
use bytes::Bytes;
use std::sync::Arc;
use terrarium_model::scene::{MAX_DRAWN_RECORDS, MessagePayload, key_label, user_value_label};
use terrarium_model::text::count;
use uuid::Uuid;

/// Topic names by ID, since newer requests identify topics by ID.
pub(super) type TopicNames = SortedMap<Uuid, Arc<str>>;

/// Returns a message's payload and its first error. `acks` is the setting of the producer at one of its ends.
pub(super) fn payload_of(message: &Message, names: &TopicNames, acks: i16) -> (MessagePayload, Option<String>) {
    let label = |api: ApiKey| api_label(api as i16).unwrap_or_default().into();
    match message {
        Message::Request(request) => match &request.body {
            RequestKind::Produce(body) => (produce_request_payload(body, names), None),
            RequestKind::Fetch(body) => (fetch_request_payload(body, names), None),
            RequestKind::ShareFetch(body) | RequestKind::ShareAcknowledge(body) => (
                MessagePayload::Words {
                    label: label(request.api),
                    summary: describe_acknowledgments(body, names).into(),
                },
                None,
            ),
            _ => (MessagePayload::Metadata, None),
        },
        Message::Response(response) => match &response.body {
            ResponseKind::Produce(body) => produce_response_payload(body, names, acks),
            ResponseKind::Fetch(body) => fetch_response_payload(body, names),
            ResponseKind::ShareFetch(body) | ResponseKind::ShareAcknowledge(body) => (
                MessagePayload::Words {
                    label: label(response.api),
                    summary: describe_acquired_records(body, names).into(),
                },
                error_name(share_error(body)),
            ),
            other => (MessagePayload::Metadata, first_error(other)),
        },
        Message::ZooKeeper(message) => zookeeper_payload(message),
        Message::Control(message) => {
            let (summary, error) = describe_control_message(&message.body);
            let label = api_label(message.api()).unwrap_or_default().into();
            (MessagePayload::Words { label, summary: summary.into() }, error_name(error))
        }
        Message::HttpResponse(response) if response.status >= 400 => {
            (MessagePayload::Metadata, Some(response.summary()))
        }
        _ => (MessagePayload::Metadata, None),
    }
}

/// Returns the first error in a response that carries no records.
fn first_error(body: &ResponseKind) -> Option<String> {
    match body {
        ResponseKind::JoinGroup(body) => error_name(body.error_code),
        ResponseKind::SyncGroup(body) => error_name(body.error_code),
        ResponseKind::Heartbeat(body) => error_name(body.error_code),
        ResponseKind::LeaveGroup(body) => error_name(body.error_code),
        ResponseKind::ConsumerGroupHeartbeat(body) => error_name(body.error_code),
        ResponseKind::ShareGroupHeartbeat(body) => error_name(body.error_code),
        ResponseKind::InitProducerId(body) => error_name(body.error_code),
        ResponseKind::AddOffsetsToTxn(body) => error_name(body.error_code),
        ResponseKind::EndTxn(body) => error_name(body.error_code),
        ResponseKind::BrokerHeartbeat(body) => error_name(body.error_code),
        ResponseKind::BrokerRegistration(body) => error_name(body.error_code),
        ResponseKind::ApiVersions(body) => error_name(body.error_code),
        ResponseKind::SaslHandshake(body) => error_name(body.error_code),
        ResponseKind::SaslAuthenticate(body) => error_name(body.error_code),
        ResponseKind::OffsetCommit(body) => {
            body.topics.iter().flat_map(|it| &it.partitions).find_map(|it| error_name(it.error_code))
        }
        ResponseKind::TxnOffsetCommit(body) => {
            body.topics.iter().flat_map(|it| &it.partitions).find_map(|it| error_name(it.error_code))
        }
        ResponseKind::ListOffsets(body) => {
            body.topics.iter().flat_map(|it| &it.partitions).find_map(|it| error_name(it.error_code))
        }
        ResponseKind::OffsetForLeaderEpoch(body) => {
            body.topics.iter().flat_map(|it| &it.partitions).find_map(|it| error_name(it.error_code))
        }
        ResponseKind::Metadata(body) => body.topics.iter().find_map(|it| error_name(it.error_code)),
        ResponseKind::CreateTopics(body) => body.topics.iter().find_map(|it| error_name(it.error_code)),
        ResponseKind::DeleteTopics(body) => body.responses.iter().find_map(|it| error_name(it.error_code)),
        ResponseKind::OffsetFetch(body) => {
            error_name(body.error_code).or_else(|| body.groups.iter().find_map(|it| error_name(it.error_code)))
        }
        ResponseKind::FindCoordinator(body) => {
            error_name(body.error_code).or_else(|| body.coordinators.iter().find_map(|it| error_name(it.error_code)))
        }
        ResponseKind::AlterPartition(body) => error_name(body.error_code)
            .or_else(|| body.topics.iter().flat_map(|it| &it.partitions).find_map(|it| error_name(it.error_code))),
        _ => None,
    }
}

/// The maximum number of characters for a path on an envelope, and for a summary in a list.
const MAX_PATH_LEN: usize = 14;

const MAX_SUMMARY_LEN: usize = 160;

/// Describes a ZooKeeper message. Reading a missing znode is a normal response, so only writes and sessions report
/// errors.
fn zookeeper_payload(message: &ZkMessage) -> (MessagePayload, Option<String>) {
    let label = match message {
        ZkMessage::Request { call: Call::Op(op), .. } => {
            // Label a multi by the znode it creates, because that's how brokers register and race for `/controller`.
            let op = op.parts().iter().find(|op| matches!(op, Op::Create { .. })).or(op.parts().last()).unwrap_or(op);
            if op.path().len() <= MAX_PATH_LEN { format!("{} {}", op.name(), op.path()) } else { op.name().into() }
        }
        ZkMessage::Event(_) => "watch fires".into(),
        _ => message.name().into(),
    };
    let error = match message {
        ZkMessage::Response { call: Call::Op(op), reply: Err(rejection), .. } if op.is_write() => Some(rejection.error),
        ZkMessage::Connected { timeout: SimDuration::ZERO, .. } => Some(ZkError::SessionExpired),
        _ => None,
    };
    let mut summary = message.summary();
    if let Some((end, _)) = summary.char_indices().nth(MAX_SUMMARY_LEN) {
        summary.replace_range(end.., "…");
    }
    (MessagePayload::Words { label: label.into(), summary: summary.into() }, error.map(|error| error.to_string()))
}

/// Describes a controller request in ZooKeeper mode, or a broker's controlled shutdown request. Per-partition errors in
/// a response are ignored, because most only mean that the broker already knew.
fn describe_control_message(body: &ControlBody) -> (String, i16) {
    let state = |topic: &str, partition: i32, leader: i32, isr: &[i32]| match leader {
        DURING_DELETE => format!("{topic}-{partition}: being deleted"),
        -1 => format!("{topic}-{partition}: no leader"),
        _ => format!("{topic}-{partition}: leader {leader}, ISR {isr:?}"),
    };
    match body {
        ControlBody::LeaderAndIsr(request) => {
            let partitions =
                request.topic_states.iter().flat_map(|topic| topic.partition_states.iter().map(move |p| (topic, p)));
            (
                first_and_count(
                    partitions.map(|(topic, p)| state(&topic.topic_name, p.partition_index, p.leader, &p.isr)),
                ),
                0,
            )
        }
        ControlBody::UpdateMetadata(request) => {
            let partitions =
                request.topic_states.iter().flat_map(|topic| topic.partition_states.iter().map(move |p| (topic, p)));
            let states = first_and_count(
                partitions.map(|(topic, p)| state(&topic.topic_name, p.partition_index, p.leader, &p.isr)),
            );
            let live = count(request.live_brokers.len() as i64, "live broker");
            (if states.is_empty() { live } else { format!("{live}; {states}") }, 0)
        }
        ControlBody::StopReplica(request) => {
            let partitions =
                request.topic_states.iter().flat_map(|topic| topic.partition_states.iter().map(move |p| (topic, p)));
            let verb = |deletes| if deletes { "delete" } else { "stop" };
            (
                first_and_count(partitions.map(|(topic, p)| {
                    format!("{} {}-{}", verb(p.delete_partition), &*topic.topic_name, p.partition_index)
                })),
                0,
            )
        }
        ControlBody::ControlledShutdown(request) => (format!("broker {} is asking to shut down", request.broker_id), 0),
        ControlBody::LeaderAndIsrResponse(response) => (String::new(), response.error_code),
        ControlBody::UpdateMetadataResponse(response) => (String::new(), response.error_code),
        ControlBody::StopReplicaResponse(response) => (String::new(), response.error_code),
        ControlBody::ControlledShutdownResponse(response) => (
            format!("the broker still leads {}", count(response.remaining_partitions.len() as i64, "partition")),
            response.error_code,
        ),
    }
}

/// Describes the acknowledgments in a share consumer's request.
fn describe_acknowledgments(body: &ShareFetchRequest, names: &TopicNames) -> String {
    let mut descriptions = Vec::new();
    for topic in &body.topics {
        for partition in &topic.partitions {
            for batch in &partition.acknowledgement_batches {
                let range = offset_range(batch.first_offset, batch.last_offset);
                descriptions.push(format!(
                    "acknowledges {range} of {}-{}",
                    topic_name("", topic.topic_id, names),
                    partition.partition_index
                ));
            }
        }
    }
    first_and_count(descriptions.into_iter())
}

/// Describes the records that a share consumer acquired.
fn describe_acquired_records(body: &ShareFetchResponse, names: &TopicNames) -> String {
    let mut descriptions = Vec::new();
    for topic in &body.responses {
        for partition in &topic.partitions {
            for run in &partition.acquired_records {
                let (range, topic) =
                    (offset_range(run.first_offset, run.last_offset), topic_name("", topic.topic_id, names));
                descriptions.push(format!(
                    "{range} of {topic}-{} (delivery {})",
                    partition.partition_index, run.delivery_count
                ));
            }
        }
    }
    first_and_count(descriptions.into_iter())
}

/// Returns the first string, followed by a count of the rest.
fn first_and_count(mut items: impl Iterator<Item = String>) -> String {
    match (items.next().unwrap_or_default(), items.count()) {
        (first, 0) => first,
        (first, more) => format!("{first}, and {more} more"),
    }
}

fn produce_request_payload(body: &ProduceRequest, names: &TopicNames) -> MessagePayload {
    let mut payload = RecordPayload::default();
    for topic in &body.topic_data {
        for data in &topic.partition_data {
            payload.add(topic_name(&topic.name.0, topic.topic_id, names), data.index, data.records.as_ref());
        }
    }
    payload.into_payload()
}

fn fetch_request_payload(body: &FetchRequest, names: &TopicNames) -> MessagePayload {
    let partitions_of = |topic: &crate::wire::messages::fetch_request::FetchTopic| {
        let name = topic_name(&topic.topic.0, topic.topic_id, names);
        topic.partitions.iter().map(|p| TopicPartition::new(name.clone(), p.partition)).collect::<Vec<_>>()
    };
    let mut partitions: Vec<TopicPartition> = body.topics.iter().flat_map(partitions_of).collect();
    partitions.order();
    MessagePayload::Data { partitions, riders: Vec::new(), text: None, records: 0 }
}

fn produce_response_payload(body: &ProduceResponse, names: &TopicNames, acks: i16) -> (MessagePayload, Option<String>) {
    let (mut partitions, mut error) = (Vec::new(), None);
    for topic in &body.responses {
        for data in &topic.partition_responses {
            partitions.push(TopicPartition::new(topic_name(&topic.name.0, topic.topic_id, names), data.index));
            error = error.or(error_name(data.error_code));
        }
    }
    (MessagePayload::Ack { acks, partitions }, error)
}

fn fetch_response_payload(body: &FetchResponse, names: &TopicNames) -> (MessagePayload, Option<String>) {
    let (mut payload, mut error) = (RecordPayload::default(), error_name(body.error_code));
    for topic in &body.responses {
        for data in &topic.partitions {
            error = error.or(error_name(data.error_code));
            if data.records.as_ref().is_some_and(|records| !records.is_empty()) {
                payload.add(
                    topic_name(&topic.topic.0, topic.topic_id, names),
                    data.partition_index,
                    data.records.as_ref(),
                );
            }
        }
    }
    (payload.into_payload(), error)
}

/// Collects the records in a message.
#[derive(Default)]
struct RecordPayload {
    partitions: Vec<TopicPartition>,
    key_labels: Vec<Option<Arc<str>>>,
    text: Option<Arc<str>>,
    records: u32,
}

impl RecordPayload {
    fn add(&mut self, topic: Arc<str>, partition: i32, bytes: Option<&Bytes>) {
        self.partitions.push(TopicPartition::new(topic, partition));
        // The broker and the inspector deal with a batch that doesn't parse. Here, it counts as empty.
        let batches = bytes.and_then(|bytes| records::split(bytes.clone()).ok()).unwrap_or_default();
        for (header, batch) in batches {
            self.records += header.record_count.max(0) as u32;
            if self.key_labels.len() < MAX_DRAWN_RECORDS || self.text.is_none() {
                let records = records::decode(&batch).unwrap_or_default();
                let text = || records.iter().find_map(|(_, record)| user_value_label(record.value.as_deref()?));
                self.text = self.text.take().or_else(text);
                let labels = records.iter().map(|(_, record)| record.key.as_deref().map(key_label));
                self.key_labels.extend(labels.take(MAX_DRAWN_RECORDS - self.key_labels.len()));
            }
        }
    }

    fn into_payload(self) -> MessagePayload {
        MessagePayload::Data {
            partitions: self.partitions,
            riders: self.key_labels,
            text: self.text,
            records: self.records,
        }
    }
}

pub(super) fn topic_name(name: &str, id: Uuid, names: &TopicNames) -> Arc<str> {
    match (name, names.get(&id)) {
        ("", Some(name)) => name.clone(),
        // No metadata record creates the metadata topic itself, so its name is built in.
        ("", None) if id == METADATA_TOPIC_ID => METADATA_TOPIC.into(),
        ("", None) => id.to_string().into(),
        (name, _) => name.into(),
    }
}

fn error_name(code: i16) -> Option<String> {
    let code = ErrorCode(code);
    (!code.is_ok()).then(|| code.name().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::messages::fetch_request::{FetchPartition, FetchTopic};

    #[test]
    fn resolves_a_topic_id_to_its_name_when_known() {
        let known = Uuid::from_u128(77);
        let names = TopicNames::from([(known, Arc::from("orders"))]);
        let requested_topic = |id| {
            let topic = FetchTopic::default().with_topic_id(id).with_partitions(vec![FetchPartition::default()]);
            let MessagePayload::Data { partitions, .. } =
                fetch_request_payload(&FetchRequest::default().with_topics(vec![topic]), &names)
            else {
                panic!("expected `MessagePayload::Data`");
            };
            partitions[0].topic.to_string()
        };
        assert_eq!(requested_topic(known), "orders");
        assert_eq!(requested_topic(METADATA_TOPIC_ID), "__cluster_metadata");
        let unknown = Uuid::from_u128(78);
        assert_eq!(requested_topic(unknown), unknown.to_string());
    }
}
