//! Decodes messages written by Kafka's classes with both the inspector and the codec, then re-encodes them.

use super::{check_eq, hex, int, text};
use bytes::Bytes;
use kafka_protocol::messages::{self, ApiKey};
use kafka_protocol::protocol::{Decodable, Encodable};
use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::cluster::uuid_text;
use kafka_terrarium::wire::consumer_protocol::{Assignment, Subscription};
use kafka_terrarium::wire::inspect::{self, Field, Value as Inspected};
use kafka_terrarium::wire::{ApiRange, FrameError, Request, Response};
use serde_json::Value;

pub(crate) fn check_message(entry: &Value) -> Result<(), String> {
    let input = &entry["input"];
    if is_consumer_protocol(entry) {
        return check_consumer_protocol(input, &hex(&entry["expected"]["hex"]));
    }
    let (key, version) = (int(&input["api_key"]) as i16, int(&input["version"]) as i16);
    let bytes = hex(&entry["expected"]["hex"]);
    let is_request = input["type"] == "request";
    let inspect = if is_request { inspect::request_body } else { inspect::response_body };
    let fields = inspect(&bytes, key, version).map_err(|error| error.to_string())?;
    let end = fields.iter().map(|field| field.range.end).max().unwrap_or(0);
    // An empty tagged field section doesn't count as a field.
    check_eq("bytes after the last field", bytes[end..].iter().any(|byte| *byte != 0), false)?;
    check_struct(&fields, &input["json"], &bytes)?;
    check_eq("bytes written again", reencode(text(&input["name"]), &bytes, version)?, bytes.clone())?;
    check_simulation_codec(&bytes, key, version, is_request)
}

/// Returns `true` for a consumer protocol message, which group members exchange through the coordinator. It's in use
/// even though it isn't a request.
pub(crate) fn is_consumer_protocol(entry: &Value) -> bool {
    entry["input"]["name"].as_str().is_some_and(|name| name.starts_with("ConsumerProtocol"))
}

/// Round-trips a subscription or assignment, prefixed with its version the way members send it.
fn check_consumer_protocol(input: &Value, body: &[u8]) -> Result<(), String> {
    let (version, json) = (int(&input["version"]) as i16, &input["json"]);
    let bytes = Bytes::from([&version.to_be_bytes(), body].concat());
    let partitions = |field: &str| {
        let topics = json[field].as_array().map_or(&[][..], Vec::as_slice);
        let named = topics.iter().flat_map(|topic| {
            let indexes = topic["partitions"].as_array().expect("a list of indexes").iter();
            indexes.map(|index| TopicPartition::new(text(&topic["topic"]), int(index) as i32))
        });
        named.collect::<Vec<_>>()
    };
    let data = |data: &Option<Bytes>| data.as_ref().map(|data| Value::from(base64(data))).unwrap_or_default();
    if input["name"] == "ConsumerProtocolAssignment" {
        let decoded = Assignment::decode(&bytes).map_err(|error| error.to_string())?;
        check_eq("partitions", &decoded.partitions, &partitions("assignedPartitions"))?;
        check_eq("user data", &data(&decoded.user_data), &json["userData"])?;
        return check_eq("read again", Assignment::decode(&decoded.encode(version)), Ok(decoded));
    }
    let decoded = Subscription::decode(&bytes).map_err(|error| error.to_string())?;
    let topics: Vec<&str> = decoded.topics.iter().map(|topic| &**topic).collect();
    check_eq("topics", &Value::from(topics), &json["topics"])?;
    check_eq("user data", &data(&decoded.user_data), &json["userData"])?;
    check_eq("owned", &decoded.owned_partitions, &partitions("ownedPartitions"))?;
    check_eq("generation", decoded.generation_id.map(i64::from), json["generationId"].as_i64())?;
    check_eq("rack", decoded.rack_id.as_deref(), json["rackId"].as_str())?;
    // Like Kafka's `ConsumerProtocol`, the encoder sorts both lists.
    let mut sorted = decoded.clone();
    sorted.topics.sort();
    sorted.owned_partitions.sort();
    check_eq("read again", Subscription::decode(&decoded.encode(version)), Ok(sorted))
}

/// Round-trips a message through the `kafka-protocol` crate. Its `messages_enums` feature has the same list, but a
/// feature that only tests enable would make Cargo compile the whole engine a second time.
fn reencode(name: &str, bytes: &[u8], version: i16) -> Result<Vec<u8>, String> {
    macro_rules! by_name {
        ($($message:ident)*) => {
            // Kafka 4.1 renamed this API.
            match name.replace("ClientMetricsResources", "ConfigResources").as_str() {
                $(stringify!($message) => reencode_as::<messages::$message>(bytes, version),)*
                _ => Err(format!("unknown message {name}: add it to `reencode`")),
            }
        };
    }
    by_name! {
        AddOffsetsToTxnRequest AddOffsetsToTxnResponse AddPartitionsToTxnRequest AddPartitionsToTxnResponse
        AddRaftVoterRequest AddRaftVoterResponse AlterClientQuotasRequest AlterClientQuotasResponse AlterConfigsRequest
        AlterConfigsResponse AlterPartitionReassignmentsRequest AlterPartitionReassignmentsResponse
        AlterReplicaLogDirsRequest AlterReplicaLogDirsResponse AlterUserScramCredentialsRequest
        AlterUserScramCredentialsResponse ApiVersionsRequest ApiVersionsResponse ConsumerGroupDescribeRequest
        ConsumerGroupDescribeResponse ConsumerGroupHeartbeatRequest ConsumerGroupHeartbeatResponse CreateAclsRequest
        CreateAclsResponse CreateDelegationTokenRequest CreateDelegationTokenResponse CreatePartitionsRequest
        CreatePartitionsResponse CreateTopicsRequest CreateTopicsResponse DeleteAclsRequest DeleteAclsResponse
        DeleteGroupsRequest DeleteGroupsResponse DeleteRecordsRequest DeleteRecordsResponse DeleteShareGroupStateRequest
        DeleteShareGroupStateResponse DeleteTopicsRequest DeleteTopicsResponse DescribeAclsRequest DescribeAclsResponse
        DescribeClientQuotasRequest DescribeClientQuotasResponse DescribeClusterRequest DescribeClusterResponse
        DescribeConfigsRequest DescribeConfigsResponse DescribeDelegationTokenRequest DescribeDelegationTokenResponse
        DescribeGroupsRequest DescribeGroupsResponse DescribeLogDirsRequest DescribeLogDirsResponse
        DescribeProducersRequest DescribeProducersResponse DescribeQuorumRequest DescribeQuorumResponse
        DescribeTopicPartitionsRequest DescribeTopicPartitionsResponse DescribeTransactionsRequest
        DescribeTransactionsResponse DescribeUserScramCredentialsRequest DescribeUserScramCredentialsResponse
        ElectLeadersRequest ElectLeadersResponse EndTxnRequest EndTxnResponse ExpireDelegationTokenRequest
        ExpireDelegationTokenResponse FetchRequest FetchResponse FindCoordinatorRequest FindCoordinatorResponse
        HeartbeatRequest HeartbeatResponse IncrementalAlterConfigsRequest IncrementalAlterConfigsResponse
        InitProducerIdRequest InitProducerIdResponse InitializeShareGroupStateRequest InitializeShareGroupStateResponse
        JoinGroupRequest JoinGroupResponse LeaveGroupRequest LeaveGroupResponse ListConfigResourcesRequest
        ListConfigResourcesResponse ListGroupsRequest ListGroupsResponse ListOffsetsRequest ListOffsetsResponse
        ListPartitionReassignmentsRequest ListPartitionReassignmentsResponse ListTransactionsRequest
        ListTransactionsResponse MetadataRequest MetadataResponse OffsetCommitRequest OffsetCommitResponse
        OffsetDeleteRequest OffsetDeleteResponse OffsetFetchRequest OffsetFetchResponse OffsetForLeaderEpochRequest
        OffsetForLeaderEpochResponse ProduceRequest ProduceResponse ReadShareGroupStateRequest
        ReadShareGroupStateResponse ReadShareGroupStateSummaryRequest ReadShareGroupStateSummaryResponse
        RemoveRaftVoterRequest RemoveRaftVoterResponse RenewDelegationTokenRequest RenewDelegationTokenResponse
        SaslAuthenticateRequest SaslAuthenticateResponse SaslHandshakeRequest SaslHandshakeResponse SyncGroupRequest
        SyncGroupResponse TxnOffsetCommitRequest TxnOffsetCommitResponse UnregisterBrokerRequest
        UnregisterBrokerResponse UpdateFeaturesRequest UpdateFeaturesResponse WriteShareGroupStateRequest
        WriteShareGroupStateResponse WriteTxnMarkersRequest WriteTxnMarkersResponse
    }
}

fn reencode_as<M: Decodable + Encodable>(bytes: &[u8], version: i16) -> Result<Vec<u8>, String> {
    let mut encoded = bytes::BytesMut::new();
    let message = M::decode(&mut Bytes::copy_from_slice(bytes), version);
    message.and_then(|message| message.encode(&mut encoded, version)).map_err(|error| error.to_string())?;
    Ok(encoded.to_vec())
}

/// Round-trips a message through the codec that simulated machines use, if they support it.
fn check_simulation_codec(body: &[u8], key: i16, version: i16, is_request: bool) -> Result<(), String> {
    let api = ApiKey::try_from(key).map_err(|()| format!("API key {key} is not known"))?;
    let (correlation_id, client_id) = (&7i32.to_be_bytes()[..], &b"\0\x02me"[..]);
    let no_tags = |flexible: bool| if flexible { &b"\0"[..] } else { b"" };
    let (frame, decoded): (Bytes, Result<(Bytes, usize), FrameError>) = if is_request {
        let head = [key.to_be_bytes(), version.to_be_bytes()].concat();
        let tags = no_tags(api.request_header_version(version) >= 2);
        let frame = Bytes::from([&head[..], correlation_id, client_id, tags, body].concat());
        let served = [ApiRange { api, min: 0, max: i16::MAX }];
        let decoded = Request::decode_for(&frame, &served).map(|request| (request.frame(), request.size()));
        (frame, decoded)
    } else {
        let tags = no_tags(api.response_header_version(version) >= 1);
        let frame = Bytes::from([correlation_id, tags, body].concat());
        let decoded = Response::decode(&frame, api, version).map(|response| (response.frame(), response.size()));
        (frame, decoded)
    };
    match decoded {
        Ok((encoded, size)) => {
            check_eq("frame written again", &encoded[4..], &frame[..])?;
            check_eq("size", size, encoded.len())
        }
        Err(FrameError::Malformed(reason)) if reason.starts_with("no machine speaks") => Ok(()),
        Err(error) => Err(error.to_string()),
    }
}

fn check_struct(fields: &[Field], json: &Value, bytes: &[u8]) -> Result<(), String> {
    for field in fields {
        let name = camel_case(field.name);
        // The JSON may omit fields that have their default value.
        if let Some(expected) = json.get(&name) {
            check_value(&field.value, expected, bytes).map_err(|error| format!("{name}: {error}"))?;
        }
    }
    Ok(())
}

fn check_value(value: &Inspected, json: &Value, bytes: &[u8]) -> Result<(), String> {
    match value {
        Inspected::Null => check_eq("value", &Value::Null, json),
        Inspected::Bool(value) => check_eq("value", &Value::from(*value), json),
        Inspected::Int(value) => check_eq("value", *value, int(json)),
        Inspected::Float(value) => check_eq("value", Some(*value), json.as_f64()),
        Inspected::Text(value) => check_eq("value", value.as_str(), text(json)),
        Inspected::Uuid(value) => check_eq("value", uuid_text(*value).as_str(), text(json)),
        // The JSON only has the size of the records.
        Inspected::Records(range) => match json.as_i64() {
            Some(size) => check_eq("size", range.len() as i64, size),
            None => check_eq("value", base64(&bytes[range.clone()]).as_str(), text(json)),
        },
        Inspected::Bytes(range) => check_eq("value", base64(&bytes[range.clone()]).as_str(), text(json)),
        Inspected::Struct(fields) => check_struct(fields, json, bytes),
        Inspected::Array(elements) => {
            let expected = json.as_array().ok_or("not an array")?;
            check_eq("length", elements.len(), expected.len())?;
            elements.iter().zip(expected).try_for_each(|(actual, expected)| check_value(&actual.value, expected, bytes))
        }
    }
}

/// Converts a field name to Kafka's JSON style, such as `TopicName` to `topicName`.
fn camel_case(name: &str) -> String {
    let mut letters = name.chars();
    letters.next().map(|first| first.to_ascii_lowercase()).into_iter().chain(letters).collect()
}

pub(crate) fn base64(bytes: &[u8]) -> String {
    const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let digit = |group: u32, n: u32| ALPHABET[(group >> (18 - 6 * n) & 63) as usize] as char;
    let mut text = String::new();
    for chunk in bytes.chunks(3) {
        let group = (0..3).fold(0, |group, n| group << 8 | u32::from(chunk.get(n).copied().unwrap_or(0)));
        for n in 0..=chunk.len() as u32 {
            text.push(digit(group, n));
        }
        (chunk.len()..3).for_each(|_| text.push('='));
    }
    text
}
