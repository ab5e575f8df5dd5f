//! `group_coordinator_kip848`: step-by-step consumer group operations, with every response, record, and state.
//!
//! The entries come from Kafka 4.0, which wrote a record of the group's topic metadata. Since 4.1, the group epoch
//! carries a hash instead, so those records aren't compared. Most of Kafka's tests use a mock assignor with preset
//! results. Ours takes its results from the expected records.

use super::classic;
use super::consumer_state as state;
use super::json;
use super::lab::{Lab, config, context};
use crate::{check_eq, int, text};
use kafka_terrarium::base::{SimDuration, SimTime};
use kafka_terrarium::broker::group::GroupResponse;
use kafka_terrarium::broker::group::consumer::assignor::{Assign, ServerAssignor};
use kafka_terrarium::broker::group::consumer::{ClusterImage, MigrationPolicy, Partitions};
use kafka_terrarium::cluster::{ReplicationControl, uuid_text};
use kafka_terrarium::wire::group_records::*;
use kafka_terrarium::wire::messages::consumer_group_heartbeat_request::TopicPartitions as Owned;
use kafka_terrarium::wire::messages::*;
use kafka_terrarium::wire::metadata_records::{PartitionRecord, TopicRecord};
use kafka_terrarium::wire::{GroupRecord, StrBytes};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeMap;
use uuid::Uuid;

/// The skipped entries and the reasons for skipping them.
pub(crate) const UNCHECKED: [crate::Rule; 8] = [
    ("the test starts with a share group, which this check can't set up", |entry| {
        super::steps(entry).iter().any(|step| step["state_before"] == "share")
    }),
    ("until Kafka 4.1 LeaveGroup could not send members of the consumer protocol away", |entry| {
        super::steps(entry).iter().any(|step| step["op"] == "leave_group")
    }),
    ("the test sets configs of the group that the entry does not name", |entry| {
        let intervals = super::steps(entry).iter().map(|step| &step["expected"]["response"]["heartbeatIntervalMs"]);
        intervals.filter_map(Value::as_i64).any(|interval_ms| interval_ms == 10_000)
    }),
    ("the entry has one symbol for two ids", |entry| {
        let mut failing_steps = super::steps(entry).iter().filter(|step| step["expected"].get("throws").is_some());
        failing_steps.any(|step| step["request"]["instanceId"].as_str().is_some_and(|id| id.starts_with('$')))
    }),
    ("a member that the test makes by hand has no session there", |entry| {
        let steps = super::steps(entry);
        let members = steps[0]["state_before"]["members"].as_object().map_or(0, serde_json::Map::len);
        members > 1 && steps[0]["op"] == "consumer_group_heartbeat" && steps.last().is_some_and(expires_one_timer)
    }),
    ("the test takes a write back by hand", |entry| {
        let steps = super::steps(entry);
        let epoch = |state: &Value| state["group_epoch"].as_i64();
        steps.windows(2).any(|pair| {
            let wrote = pair[0]["expected"]["log_records"].as_array().is_some_and(|records| !records.is_empty());
            wrote && epoch(&pair[0]["state_before"]).is_some() && pair[0]["state_before"] == pair[1]["state_before"]
        })
    }),
    ("the test starts a rebalance by hand in a classic group that no member has ever joined", |entry| {
        let state = &super::steps(entry)[0]["state_before"];
        state["state"] == "PreparingRebalance" && state["protocol_type"].is_null()
    }),
    (
        "Kafka 4.1 computes the metadata hash when it upgrades a group, so replacing a static member keeps the epoch",
        |entry| {
            let step = &super::steps(entry)[0];
            let instance = step["request"]["instanceId"].as_str();
            instance.is_some_and(|instance| step["state_before"]["static_members"][instance].is_string())
        },
    ),
];

fn expires_one_timer(step: &Value) -> bool {
    step["expected"]["expired_timers"].as_array().is_some_and(|expired| expired.len() == 1)
}

thread_local! {
    /// The mock assignor's next result. `None` makes it fail.
    static TARGET: RefCell<Option<BTreeMap<String, Partitions>>> = const { RefCell::new(None) };
}

const MOCK_ASSIGN: Assign = |members, _, _| {
    let target = TARGET.with_borrow(Clone::clone).ok_or("it fails")?;
    let assignment_of = |member: &str, before: &Partitions| target.get(member).unwrap_or(before).clone();
    Ok(members.iter().map(|member| assignment_of(member.member_id, &member.assigned)).collect())
};

/// Converts a symbolic topic or member ID to a UUID. For example, `$id7` becomes UUID 7.
fn symbol_to_uuid(symbol: &str) -> Uuid {
    let number = symbol.strip_prefix("$id").and_then(|number| number.parse().ok());
    Uuid::from_u128(number.unwrap_or_else(|| panic!("{symbol} is no symbol")))
}

/// Replaces the UUIDs in our JSON with the entry's symbols.
fn with_symbolic_ids(value: &Value) -> Value {
    let mut text = value.to_string();
    for number in 1..100 {
        text = text.replace(&uuid_text(Uuid::from_u128(number)), &format!("$id{number}"));
    }
    serde_json::from_str(&text).expect("it was JSON")
}

/// Gives a symbol to each topic whose ID was recorded as it was.
fn with_symbolic_topic_ids(entry: &Value) -> Value {
    let mut json = entry.to_string();
    let ids = entry["input"]["topics"].as_object().into_iter().flatten().map(|(_, topic)| text(&topic["id"]));
    for (id, number) in ids.filter(|id| !id.starts_with('$')).zip(90..) {
        json = json.replace(id, &format!("$id{number}"));
    }
    serde_json::from_str(&json).expect("it was JSON")
}

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let entry = &with_symbolic_topic_ids(entry);
    let steps = super::steps(entry);
    let first = &steps[0];
    let group_id = StrBytes::from_string(text(&first["request"]["groupId"]).to_owned());
    let image = cluster_image(&entry["input"]["topics"]);
    let mut config = config(&entry["input"]["configs"]);
    let configs = &entry["input"]["configs"];
    config.consumer.heartbeat_interval_ms = int(&configs["consumer_group_heartbeat_interval_ms"]) as i32;
    config.consumer.session_timeout_ms = int(&configs["consumer_group_session_timeout_ms"]) as i32;
    config.consumer.max_size = int(&configs["consumer_group_max_size"]) as i32;
    config.consumer.migration_policy = match text(&configs["consumer_group_migration_policy"]) {
        "upgrade" => MigrationPolicy::Upgrade,
        "downgrade" => MigrationPolicy::Downgrade,
        "bidirectional" => MigrationPolicy::Bidirectional,
        _ => MigrationPolicy::Disabled,
    };
    let assignors = configs["consumer_group_assignors"].as_array().into_iter().flatten();
    let assignor_named = |name: &Value| match text(name).split(':').next() {
        Some("range") => ServerAssignor { name: "range", assign: MOCK_ASSIGN },
        Some("no-op") => ServerAssignor { name: "no-op", assign: MOCK_ASSIGN },
        _ => ServerAssignor { name: "uniform", assign: MOCK_ASSIGN },
    };
    config.consumer.assignors = assignors.map(assignor_named).collect();
    let records = initial_records(entry, &group_id, &first["state_before"], &image);
    let lab = Lab::in_cluster(config, image, &records);
    let mut replay = Replay { lab, deferred_steps: Vec::new() };
    for (number, step) in steps.iter().enumerate() {
        replay.step(step, &group_id).map_err(|error| format!("step {number}, {}: {error}", step["op"]))?;
    }
    replay.lab.commit_all();
    replay.check_deferred()
}

fn cluster_image(topics: &Value) -> ClusterImage {
    let mut control = ReplicationControl::default();
    for (name, topic) in topics.as_object().into_iter().flatten() {
        let topic_id = symbol_to_uuid(text(&topic["id"]));
        control.replay_topic(&TopicRecord { name: StrBytes::from_string(name.clone()), topic_id });
        for partition_id in 0..int(&topic["partitions"]) as i32 {
            control.replay_partition(&PartitionRecord { topic_id, partition_id, ..Default::default() });
        }
    }
    ClusterImage::of_topics(control, 0)
}

/// Returns the records that recreate the group's state before the first step.
fn initial_records(entry: &Value, group_id: &StrBytes, state: &Value, image: &ClusterImage) -> Vec<GroupRecord> {
    // A member's classic protocol metadata only appears in a record from a later step.
    let records = super::steps(entry).iter().flat_map(|step| step["expected"]["log_records"].as_array()).flatten();
    let member_records =
        records.filter(|record| record["type"] == "ConsumerGroupMemberMetadata" && record["tombstone"] == false);
    let member_records: Vec<&Value> = member_records.collect();
    let classic = |member: &str| {
        // This test's member has an assignor that no step shows.
        if text(&entry["source"]).ends_with("IfProtocolIsNotSupported") {
            return Some(
                json!({"classicMemberMetadata": {"supportedProtocols": [{"name": "roundrobin", "metadata": ""}]}}),
            );
        }
        // A member that replaces a static member starts as a copy of it.
        let instance = &state["members"][member]["instance_id"];
        let is_copy = |record: &Value| !instance.is_null() && record["value"]["instanceId"] == *instance;
        let record = member_records.iter().find(|record| record["key"]["memberId"] == member || is_copy(record))?;
        Some(record["value"].clone())
    };
    match state["type"].as_str() {
        Some("consumer") => {
            let topics = state["subscription_topic_partitions"].as_object().into_iter().flatten();
            let is_current = topics.clone().all(|(name, count)| entry["input"]["topics"][name]["partitions"] == *count);
            let topics: Vec<StrBytes> = topics.map(|(name, _)| StrBytes::from_string(name.clone())).collect();
            // A group with stale topic metadata has a different hash.
            let hash = image.metadata_hash(topics.iter()) + i64::from(!is_current);
            // A classic member's assignment shows which protocol version it uses.
            let mut assignments =
                super::steps(entry).iter().filter_map(|step| step["expected"]["response"].get("assignment"));
            let version = assignments.find(|it| it.is_string()).map_or(3, |it| i16::from(json::bytes(it)[1]));
            state::records(group_id, state, hash, version, &symbol_to_uuid, &classic)
        }
        Some("classic") => vec![classic_group(group_id, state, &classic)],
        _ => Vec::new(),
    }
}

fn classic_group(group_id: &StrBytes, state: &Value, member_metadata: &dyn Fn(&str) -> Option<Value>) -> GroupRecord {
    let optional = |value: &Value| value.as_str().map(|text| StrBytes::from_string(text.to_owned()));
    let members = state["members"].as_object().into_iter().flatten().map(|(member_id, member)| {
        let metadata = member_metadata(member_id).unwrap_or_default();
        let hex = text(&member["assignment_hex"]);
        let assignment = (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hex"));
        MemberMetadata {
            member_id: StrBytes::from_string(member_id.clone()),
            group_instance_id: optional(&member["instance_id"]),
            client_id: optional(&metadata["clientId"]).unwrap_or_default(),
            client_host: optional(&metadata["clientHost"]).unwrap_or_default(),
            rebalance_timeout: int(&member["rebalance_timeout_ms"]) as i32,
            session_timeout: int(&member["session_timeout_ms"]) as i32,
            subscription: json::bytes(&metadata["classicMemberMetadata"]["supportedProtocols"][0]["metadata"]),
            assignment: assignment.collect::<Vec<u8>>().into(),
        }
    });
    let value = GroupMetadataValue {
        protocol_type: optional(&state["protocol_type"]).unwrap_or_default(),
        generation: int(&state["generation"]) as i32,
        protocol: optional(&state["protocol_name"]),
        leader: optional(&state["leader"]),
        current_state_timestamp: 0,
        members: members.collect(),
    };
    GroupRecord::GroupMetadata(GroupMetadataKey { group: group_id.clone() }, Some(value))
}

struct Replay<'a> {
    lab: Lab,
    /// Steps that declare a deferred response. They can appear before or after the step that produces it.
    deferred_steps: Vec<&'a Value>,
}

impl<'a> Replay<'a> {
    fn step(&mut self, step: &'a Value, group_id: &StrBytes) -> Result<(), String> {
        if step["op"] == "expect_deferred_response" {
            self.deferred_steps.push(step);
            return Ok(());
        }
        if let Some(t) = step["t"].as_i64() {
            self.lab.now = SimTime(t as u64 * 1_000);
        }
        if let Some(before) = step.get("state_before") {
            self.check_state(group_id, before).map_err(|error| format!("before: {error}"))?;
        }
        let expected = &step["expected"];
        match text(&step["op"]) {
            "advance_time" => {
                self.lab.now += SimDuration::from_millis(int(&step["ms"]) as u64);
                self.lab.turn(None, |shard, turn| shard.poll(turn));
                self.lab.commit_all();
                let groups = expected["groups_after"].as_object().ok_or("no groups after")?;
                groups.values().try_for_each(|state| self.check_state(group_id, state))?;
            }
            "log_append_completes" => {
                // The entry records the state from before this step.
                self.check_state(group_id, &expected["state_after"])?;
                match step.get("append_error").map(super::lab::error) {
                    Some(error) => self.lab.complete(int(&step["for_request"]) as u64, Some(error))?,
                    None => self.lab.commit_all(),
                }
            }
            op => self.replay_request(op, step, group_id)?,
        }
        self.check_deferred()
    }

    fn replay_request(&mut self, op: &str, step: &Value, group_id: &StrBytes) -> Result<(), String> {
        let (expected, request) = (&step["expected"], int(&step["request_id"]) as u64);
        set_target(expected);
        self.lab.next_member_id.0 = generated_member_id(step).unwrap_or_default();
        let mut context = context(request, &step["api_version"], "client");
        if step["request"]["memberId"] == "" && op == "consumer_group_heartbeat" {
            // The coordinator only generates member IDs in version 0.
            context.api_version = 0;
        }
        context.client_host = StrBytes::from_static_str("localhost/127.0.0.1");
        if op == "consumer_group_heartbeat" {
            let heartbeat = heartbeat_request(&step["request"]);
            self.lab.turn(Some(request), |shard, turn| shard.consumer_group_heartbeat(turn, &context, &heartbeat));
        } else {
            classic::dispatch_request(&mut self.lab, op, &context, &step["request"]);
        }
        if let Some(records) = expected["log_records"].as_array() {
            check_records(&self.lab, request, records)?;
        }
        if expected["response"] == "deferred" {
            return match expected.get("state_after") {
                Some(state) => self.check_state(group_id, state),
                None => Ok(()),
            };
        }
        self.lab.commit_all();
        if expected.get("state_after").is_some() {
            self.check_state(group_id, &expected["state_after"])?;
        }
        let expected = if expected["response"].is_null() { expected } else { &expected["response"] };
        self.check_response(request, expected)
    }

    fn check_deferred(&mut self) -> Result<(), String> {
        let (done, waiting): (Vec<_>, Vec<_>) = std::mem::take(&mut self.deferred_steps)
            .into_iter()
            .partition(|step| self.lab.responses.contains_key(&(int(&step["for_request"]) as u64)));
        self.deferred_steps = waiting;
        done.iter()
            .try_for_each(|step| self.check_response(int(&step["for_request"]) as u64, &step["expected"]["response"]))
    }

    fn check_response(&self, request: u64, expected: &Value) -> Result<(), String> {
        let response = self.lab.responses.get(&request).ok_or_else(|| format!("request {request} is not answered"))?;
        let actual = match response {
            GroupResponse::ConsumerHeartbeat(response) => state::heartbeat(response),
            other => json::response(other),
        };
        let mut expected = expected.clone();
        if expected.get("throws").is_some() {
            return json::check_fields("error", &actual["error"], &expected["error"]);
        }
        if expected["protocolName"] == "" {
            expected["protocolName"] = Value::Null;
        }
        sort(&mut expected);
        let mut actual = with_symbolic_ids(&actual);
        sort(&mut actual);
        json::check_fields(&format!("answer to request {request}"), &actual, &expected)
    }

    fn check_state(&self, group_id: &StrBytes, expected: &Value) -> Result<(), String> {
        let actual = match self.lab.shard.group(group_id) {
            Some(group) => json::group(Some(group)),
            None => state::group(self.lab.shard.consumer_group(group_id)),
        };
        let mut expected = expected.clone();
        if let Some(state) = expected.as_object_mut() {
            state.remove("subscription_topic_partitions");
            // The choice of leader depends on Java's hash order.
            state.remove("leader");
        }
        json::check_fields("state", &with_symbolic_ids(&actual), &expected)
    }
}

/// Sorts lists of topics and members, because Kafka's are in hash map order.
fn sort(value: &mut Value) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(sort),
        Value::Array(items) => {
            items.iter_mut().for_each(sort);
            if items.iter().all(Value::is_object) {
                items.sort_by_key(Value::to_string);
            }
        }
        _ => {}
    }
}

/// Sets the mock assignor's result from the records that Kafka wrote.
fn set_target(expected: &Value) {
    let records = expected["log_records"].as_array().into_iter().flatten();
    let targets = records.filter(|record| record["type"] == "ConsumerGroupTargetAssignmentMember");
    let target = targets.filter(|record| record["tombstone"] == false).map(|record| {
        let topics = record["value"]["topicPartitions"].as_array().into_iter().flatten();
        let topics = topics.map(|topic| {
            let partitions = topic["partitions"].as_array().into_iter().flatten().map(|index| int(index) as i32);
            (symbol_to_uuid(text(&topic["topicId"])), partitions.collect())
        });
        (text(&record["key"]["memberId"]).to_owned(), topics.collect())
    });
    let target: BTreeMap<String, Partitions> = target.collect();
    // The assignor sees a generated member ID as a UUID, not as its symbol.
    let generated = target.iter().filter(|(member, _)| member.starts_with("$id"));
    let generated: Vec<(String, Partitions)> =
        generated.map(|(member, partitions)| (uuid_text(symbol_to_uuid(member)), partitions.clone())).collect();
    let fails = expected["error"] == "UNKNOWN_SERVER_ERROR";
    TARGET.set((!fails).then(|| target.into_iter().chain(generated).collect()));
}

/// Returns the member ID that Kafka generated in a step.
fn generated_member_id(step: &Value) -> Option<Uuid> {
    let known = format!("{}{}", step["request"], step["state_before"]);
    let records = step["expected"]["log_records"].as_array().into_iter().flatten();
    let mut ids = records.filter_map(|record| record["key"]["memberId"].as_str()).map(str::to_owned);
    let response_id = step["expected"]["response"]["memberId"].as_str().map(str::to_owned);
    // A classic member ID ends with a hex UUID.
    if let Some(uuid) = response_id.as_ref().and_then(|id| id.get(id.len().checked_sub(36)?..)?.parse().ok()) {
        return Some(uuid);
    }
    let is_new = |symbol: &String| symbol.starts_with('$') && !known.contains(&format!("\"{symbol}\""));
    response_id.filter(is_new).or_else(|| ids.find(is_new)).map(|symbol| symbol_to_uuid(&symbol))
}

/// Compares records, allowing consecutive records of the same type in any order.
fn check_records(lab: &Lab, request: u64, expected: &[Value]) -> Result<(), String> {
    let is_dropped =
        |record: &&Value| record["type"] == "ConsumerGroupPartitionMetadata" && record["tombstone"] == false;
    let expected = expected.iter().filter(|record| !is_dropped(record)).map(|record| {
        let mut record = record.clone();
        sort(&mut record);
        record
    });
    let actual = lab.records(request).into_iter().map(|record| {
        let (kind, key, value) = state::record(record).unwrap_or(("GroupMetadata", Value::Null, Value::Null));
        let mut record =
            with_symbolic_ids(&json!({"type": kind, "tombstone": record.is_tombstone(), "key": key, "value": value}));
        sort(&mut record);
        record
    });
    let sort_runs = |records: Vec<Value>| {
        let mut runs: Vec<Vec<Value>> = Vec::new();
        for record in records {
            match runs
                .last_mut()
                .filter(|run| run[0]["type"] == record["type"] && run[0]["tombstone"] == record["tombstone"])
            {
                Some(run) => run.push(record),
                None => runs.push(vec![record]),
            }
        }
        for run in runs.iter_mut() {
            run.sort_by_key(|record| record["key"].to_string());
        }
        runs.into_iter().flatten().collect::<Vec<Value>>()
    };
    let (actual, expected) = (sort_runs(actual.collect()), sort_runs(expected.collect()));
    let kinds = |records: &[Value]| -> Vec<String> {
        records
            .iter()
            .map(|record| format!("{}{}", if record["tombstone"] == true { "-" } else { "" }, text(&record["type"])))
            .collect()
    };
    check_eq("records", kinds(&actual), kinds(&expected))?;
    actual.iter().zip(&expected).try_for_each(|(actual, expected)| json::check_fields("record", actual, expected))
}

fn heartbeat_request(request: &Value) -> ConsumerGroupHeartbeatRequest {
    let optional = |value: &Value| value.as_str().map(|text| StrBytes::from_string(text.to_owned()));
    let list = |value: &Value| value.as_array().cloned();
    let owned = |topic: &Value| {
        let partitions = topic["partitions"].as_array().into_iter().flatten().map(|index| int(index) as i32);
        Owned::default().with_topic_id(symbol_to_uuid(text(&topic["topicId"]))).with_partitions(partitions.collect())
    };
    let names = |names: Vec<Value>| names.iter().filter_map(optional).map(TopicName).collect();
    ConsumerGroupHeartbeatRequest::default()
        .with_group_id(GroupId(optional(&request["groupId"]).unwrap_or_default()))
        .with_member_id(optional(&request["memberId"]).unwrap_or_default())
        .with_member_epoch(int(&request["memberEpoch"]) as i32)
        .with_instance_id(optional(&request["instanceId"]))
        .with_rack_id(optional(&request["rackId"]))
        .with_rebalance_timeout_ms(int(&request["rebalanceTimeoutMs"]) as i32)
        .with_subscribed_topic_names(list(&request["subscribedTopicNames"]).map(names))
        .with_subscribed_topic_regex(optional(&request["subscribedTopicRegex"]))
        .with_server_assignor(optional(&request["serverAssignor"]))
        .with_topic_partitions(list(&request["topicPartitions"]).map(|topics| topics.iter().map(owned).collect()))
}
