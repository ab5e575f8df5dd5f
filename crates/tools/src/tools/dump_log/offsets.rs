//! Prints the records of `__consumer_offsets` and `__share_group_state` as JSON, for `--offsets-decoder`,
//! `--share-group-state-decoder`, and the console consumer's `ShareGroupStateMessageFormatter`.

use crate::base::{TopicPartition, uuid_text};
use crate::tools::java::Json;
use crate::wire::FrameError;
use crate::wire::consumer_protocol::{Assignment, Subscription};
use crate::wire::inspect::{Field, Value, coordinator_key, coordinator_value};
use crate::wire::records::Record;
use crate::wire::share_records::SHARE_STATE_TYPES;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;

/// The record type of a classic group's metadata.
const GROUP_METADATA: i16 = 2;

/// Returns the key and value that the tool prints for a record.
pub(super) fn format_record(offset: i64, record: &Record, is_share_state: bool) -> (Option<String>, Option<String>) {
    let Some(key) = &record.key else { return (None, None) };
    // Both topics number their record types from 0, so the schema adds a constant to the share coordinator's.
    let shift = if is_share_state { SHARE_STATE_TYPES } else { 0 };
    match decode(key, record.value.as_ref(), shift) {
        Ok((key, value)) => {
            let value = value.map_or_else(|| "<DELETE>".into(), |value| format_labeled("version", value));
            (Some(format_labeled("type", key)), Some(value))
        }
        Err(FrameError::UnknownApi(kind)) => {
            let kind = kind.wrapping_sub(shift);
            (Some(format!("Unknown record type {kind} at offset {offset}, skipping.")), None)
        }
        Err(error) => (Some(format!("Error at offset {offset}, skipping. {error}")), None),
    }
}

/// Returns what `ShareGroupStateMessageFormatter` prints for a record: a JSON object without a line break, or nothing
/// if the record has no key or an unknown type.
pub(in crate::tools) fn format_share_state(record: &Record) -> Result<String, FrameError> {
    let Some(key) = &record.key else { return Ok(String::new()) };
    let (key, value) = match decode(key, record.value.as_ref(), SHARE_STATE_TYPES) {
        Err(FrameError::UnknownApi(_)) => return Ok(String::new()),
        decoded => decoded?,
    };
    let part = |label: &str, (number, data): Numbered| {
        Json::Object(vec![(label.into(), Json::Number(number.into())), ("data".into(), data)])
    };
    let value = value.map_or(Json::Null, |value| part("version", value));
    Ok(Json::Object(vec![("key".into(), part("type", key)), ("value".into(), value)]).to_string())
}

/// A key's fields with its record type, or a value's fields with its version.
type Numbered = (i16, Json);

/// Decodes a key and its value. `shift` is what the schema adds to the topic's record types.
fn decode(key: &Bytes, value: Option<&Bytes>, shift: i16) -> Result<(Numbered, Option<Numbered>), FrameError> {
    let mut key = key.to_vec();
    if let Some(kind) = key.first_chunk_mut() {
        *kind = i16::from_be_bytes(*kind).wrapping_add(shift).to_be_bytes();
    }
    let key = &Bytes::from(key);
    let (kind, fields) = coordinator_key(key)?;
    let key = (kind - shift, fields_to_json(&fields, key));
    let Some(value) = value else { return Ok((key, None)) };
    let (version, mut fields) = coordinator_value(value, kind)?;
    // This tagged field comes last in the record, but Kafka prints it where the schema declares it.
    let position = |name: &str| fields.iter().position(|field| field.name == name);
    if let (Some(start), Some(count)) = (position("StartOffset"), position("DeliveryCompleteCount")) {
        fields[start + 1..=count].rotate_right(1);
    }
    let mut json = fields_to_json(&fields, value);
    if kind == GROUP_METADATA {
        decode_members(&mut json);
    }
    Ok((key, Some((version, json))))
}

fn format_labeled(label: &str, (number, data): Numbered) -> String {
    Json::Object(vec![(label.into(), Json::Text(number.to_string())), ("data".into(), data)]).to_string()
}

fn fields_to_json(fields: &[Field], bytes: &[u8]) -> Json {
    let name = |name: &str| name[..1].to_ascii_lowercase() + &name[1..];
    Json::Object(fields.iter().map(|field| (name(field.name), value_to_json(&field.value, bytes))).collect())
}

fn value_to_json(value: &Value, bytes: &[u8]) -> Json {
    match value {
        Value::Null => Json::Null,
        Value::Bool(value) => Json::Bool(*value),
        Value::Int(value) => Json::Number(*value),
        Value::Float(value) => Json::Text(value.to_string()),
        Value::Text(text) => Json::Text(text.clone()),
        Value::Uuid(id) => Json::Text(uuid_text(*id)),
        Value::Bytes(range) | Value::Records(range) => Json::Text(STANDARD.encode(&bytes[range.clone()])),
        Value::Array(elements) => {
            Json::Array(elements.iter().map(|element| value_to_json(&element.value, bytes)).collect())
        }
        Value::Struct(fields) => fields_to_json(fields, bytes),
    }
}

/// Decodes the members' subscriptions and assignments, if this is a classic consumer group.
fn decode_members(group: &mut Json) {
    if group.field("protocolType") != Some(&Json::from("consumer")) {
        return;
    }
    let Some(Json::Array(members)) = group.field_mut("members") else { return };
    for member in members {
        for (name, decode) in
            [("subscription", subscription_json as fn(&Bytes) -> Option<Json>), ("assignment", assignment_json)]
        {
            let Some(value) = member.field_mut(name) else { continue };
            let Json::Text(text) = &*value else { continue };
            let decoded = decode(&STANDARD.decode(text).unwrap_or_default().into());
            if let Some(json) = decoded {
                *value = json;
            }
        }
    }
}

fn subscription_json(bytes: &Bytes) -> Option<Json> {
    let subscription = Subscription::decode(bytes).ok()?;
    let version = bytes[1];
    let mut fields = vec![
        ("topics".into(), Json::Array(subscription.topics.iter().map(|topic| Json::from(&**topic)).collect())),
        ("userData".into(), user_data(subscription.user_data.as_ref())),
    ];
    if version >= 1 {
        fields.push(("ownedPartitions".into(), partitions_json(&subscription.owned_partitions)));
    }
    if version >= 2 {
        fields.push(("generationId".into(), Json::Number(subscription.generation_id.unwrap_or(-1).into())));
    }
    if version >= 3 {
        fields.push(("rackId".into(), subscription.rack_id.as_ref().map_or(Json::Null, |rack| Json::from(&**rack))));
    }
    Some(Json::Object(fields))
}

fn assignment_json(bytes: &Bytes) -> Option<Json> {
    let assignment = Assignment::decode(bytes).ok()?;
    let fields = [
        ("assignedPartitions".into(), partitions_json(&assignment.partitions)),
        ("userData".into(), user_data(assignment.user_data.as_ref())),
    ];
    Some(Json::Object(fields.into()))
}

fn user_data(data: Option<&Bytes>) -> Json {
    data.map_or(Json::Null, |data| Json::Text(STANDARD.encode(data)))
}

/// Groups partitions by topic.
fn partitions_json(partitions: &[TopicPartition]) -> Json {
    let topics = partitions.chunk_by(|a, b| a.topic == b.topic).map(|topic_partitions| {
        let indexes = topic_partitions.iter().map(|tp| Json::Number(tp.partition.into())).collect();
        Json::Object(vec![
            ("topic".into(), Json::from(&*topic_partitions[0].topic)),
            ("partitions".into(), Json::Array(indexes)),
        ])
    });
    Json::Array(topics.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Uses records from a 4.1.1 broker, and the output of Kafka's tool for them.
    #[test]
    fn prints_records_like_kafka() {
        let bytes = |hex: &str| -> Bytes {
            (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hex digits")).collect()
        };
        let printed = |key: &str, value: Option<&str>| {
            let record =
                Record { timestamp_ms: 0, key: Some(bytes(key)), value: value.map(bytes), headers: Vec::new() };
            let (key, value) = format_record(7, &record, false);
            (key.unwrap_or_default(), value.unwrap_or_default())
        };
        let group = r#"{"type":"3","data":{"groupId":"g"}}"#;
        let epoch = r#"{"version":"0","data":{"epoch":1,"metadataHash":8073944195121728218}}"#;
        let hex = "000000000001010008700c6977c68ecada";
        assert_eq!(printed("0003000167", Some(hex)), (group.into(), epoch.into()));
        assert_eq!(printed("0003000167", None), (group.into(), "<DELETE>".into()));
        let member = r#"{"version":"0","data":{"instanceId":null,"rackId":null,"clientId":"console-consumer","clientHost":"/127.0.0.1","subscribedTopicNames":["t"],"subscribedTopicRegex":"","rebalanceTimeoutMs":300000,"serverAssignor":null,"classicMemberMetadata":null}}"#;
        let hex = "0000000011636f6e736f6c652d636f6e73756d65720b2f3132372e302e302e3102027401000493e00001000100";
        assert_eq!(printed("000500016700016d", Some(hex)).1, member);
        let unknown = "Unknown record type 99 at offset 7, skipping.";
        assert_eq!(printed("0063000167", None), (unknown.into(), String::new()));
    }

    /// Subscriptions and assignments are opaque bytes to a classic group's coordinator, but the tool decodes them.
    #[test]
    fn decodes_the_members_of_a_classic_group() {
        let topics = vec!["t".into()];
        let subscription = Subscription { topics, ..Subscription::default() }.encode(3);
        let partitions = vec![TopicPartition::new("t", 0), TopicPartition::new("t", 1)];
        let assignment = Assignment { partitions, user_data: None }.encode(3);
        let text = |bytes: &Bytes| Json::Text(STANDARD.encode(bytes));
        let member = vec![("subscription".into(), text(&subscription)), ("assignment".into(), text(&assignment))];
        let members = Json::Array(vec![Json::Object(member)]);
        let mut group =
            Json::Object(vec![("protocolType".into(), Json::from("consumer")), ("members".into(), members)]);
        decode_members(&mut group);
        let expected = r#"{"protocolType":"consumer","members":[{"subscription":{"topics":["t"],"userData":null,"ownedPartitions":[],"generationId":-1,"rackId":null},"assignment":{"assignedPartitions":[{"topic":"t","partitions":[0,1]}],"userData":null}}]}"#;
        assert_eq!(group.to_string(), expected);
    }
}
