//! `kraft_controller_replication_control`: the operations in Kafka's `ReplicationControlManagerTest`.
//!
//! Each entry has the full cluster state and the expected response and records.

use super::records::to_json;
use super::requests;
use super::state::{InitialState, SESSION_TIMEOUT, records};
use super::{MockRandom, UuidBindings, partition_change};
use crate::{check_eq, int, text};
use kafka_terrarium::base::SimTime;
use kafka_terrarium::cluster::{ApiError, ControllerRandom, Outcome, uuid_text};
use kafka_terrarium::wire::VersionedRecord;
use kafka_terrarium::wire::messages::{CreatePartitionsResponse, CreateTopicsResponse};
use serde_json::{Value, json};
use uuid::Uuid;

/// The random generator's state at the start of each Kafka test.
const INITIAL_RANDOM_STATE: i64 = 17;

/// Entries don't record how far the generator had advanced, so try up to this many draws.
const MAX_DRAWS: usize = 100;

impl ControllerRandom for MockRandom {
    fn topic_id(&mut self) -> Uuid {
        Uuid::from_u128(0xABCD << 64 | u128::from(self.0 as u64))
    }
}

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let op = text(&entry["input"]["op"]);
    match op {
        "partition_change" => partition_change::check(entry),
        "createTopics" | "createPartitions" => check_placement(entry),
        _ => {
            let mut state = InitialState::new(entry);
            let result = match op {
                "alterPartition" => requests::alter_partition(&state, entry),
                "alterPartitionReassignments" => Ok(requests::reassign(&state, entry)),
                "electLeaders" => requests::elect_leaders(&state, entry),
                "deleteTopics" => Ok(requests::delete_topics(&mut state, entry)),
                "processBrokerHeartbeat" => requests::heartbeat(&mut state, entry),
                "maybeFenceOneStaleBroker" => Ok(fence(&mut state, entry)),
                "maybeElectUncleanLeaders" => Ok(to_value(state.controller.maybe_elect_unclean_leaders())),
                "maybeBalancePartitionLeaders" => Ok(to_value(state.controller.maybe_balance_partition_leaders())),
                _ => return Err(format!("no such operation: {op}")),
            };
            compare(entry, result, &mut state.bindings)
        }
    }
}

fn to_value(outcome: Outcome<bool>) -> Outcome<Value> {
    Outcome { records: outcome.records, response: outcome.response.into() }
}

fn compare(entry: &Value, result: Result<Outcome<Value>, ApiError>, bindings: &mut UuidBindings) -> Result<(), String> {
    match result {
        Ok(outcome) => {
            bindings.check_eq("response", &outcome.response, &entry["expected"]["response"])?;
            check_records(entry, &outcome.records, bindings)
        }
        Err(rejection) => {
            check_eq("error", rejection.error.name(), text(&entry["expected"]["error"]))?;
            check_eq("message", rejection.message.as_deref(), entry["expected"]["message"].as_str())
        }
    }
}

fn check_records(entry: &Value, actual: &[VersionedRecord], bindings: &mut UuidBindings) -> Result<(), String> {
    let expected = records(entry);
    check_eq("count of records", actual.len(), expected.len())?;
    for (actual, expected) in actual.iter().zip(expected) {
        check_eq("record", actual.record.name(), text(&expected["type"]))?;
        bindings.check_eq(actual.record.name(), &to_json(&actual.record), &expected["record"])?;
    }
    Ok(())
}

/// Checks an operation that places replicas. It passes if it matches after any number of initial draws.
fn check_placement(entry: &Value) -> Result<(), String> {
    let mut random = MockRandom(INITIAL_RANDOM_STATE);
    let mut first_error = None;
    for _ in 0..MAX_DRAWS {
        let mut state = InitialState::new(entry);
        let mut attempt_random = MockRandom(random.0);
        let result = if entry["input"]["op"] == "createTopics" {
            let request = requests::create_topics(entry);
            let outcome = state.controller.create_topics(&request, &mut Default::default(), &mut attempt_random);
            let response = create_topics_response(&outcome.response);
            Outcome { records: outcome.records, response }
        } else {
            let request = requests::create_partitions(entry);
            let outcome = state.controller.create_partitions(&request, &mut Default::default(), &mut attempt_random);
            let response = create_partitions_response(&outcome.response);
            Outcome { records: outcome.records, response }
        };
        match compare(entry, Ok(result), &mut state.bindings) {
            Ok(()) => return Ok(()),
            Err(reason) => first_error.get_or_insert(reason),
        };
        random.next();
    }
    Err(first_error.expect("one try at least"))
}

/// Converts the response to Kafka's JSON, keeping only the configs that the test's controller defined.
fn create_topics_response(response: &CreateTopicsResponse) -> Value {
    let known = ["min.insync.replicas", "unclean.leader.election.enable"];
    let topic = |t: &kafka_terrarium::wire::messages::create_topics_response::CreatableTopicResult| {
        let configs = t.configs.iter().flatten().filter(|config| known.contains(&&*config.name));
        let config = |c: &kafka_terrarium::wire::messages::create_topics_response::CreatableTopicConfigs| {
            json!({
                "name": &*c.name, "value": c.value.as_deref(), "readOnly": c.read_only,
                "configSource": c.config_source, "isSensitive": c.is_sensitive,
            })
        };
        json!({
            "name": &**t.name, "topicId": uuid_text(t.topic_id), "errorCode": t.error_code,
            "errorMessage": t.error_message.as_deref(), "numPartitions": t.num_partitions,
            "replicationFactor": t.replication_factor, "configs": configs.map(config).collect::<Vec<_>>(),
        })
    };
    let topics: Vec<Value> = response.topics.iter().map(topic).collect();
    json!({"throttleTimeMs": response.throttle_time_ms, "topics": topics})
}

fn create_partitions_response(response: &CreatePartitionsResponse) -> Value {
    let result = |r: &kafka_terrarium::wire::messages::create_partitions_response::CreatePartitionsTopicResult| json!({"name": &**r.name, "errorCode": r.error_code, "errorMessage": r.error_message.as_deref()});
    response.results.iter().map(result).collect()
}

/// Fences the stale broker, which only the expected records identify.
fn fence(state: &mut InitialState, entry: &Value) -> Outcome<Value> {
    let fenced = records(entry).iter().find(|record| record["record"]["fenced"] == 1);
    let now = SimTime::ZERO + SESSION_TIMEOUT * 2;
    if let Some(stale) = fenced.map(|record| int(&record["record"]["brokerId"]) as i32) {
        let epoch = state.controller.brokers().registration(stale).expect("it is registered").epoch;
        state.heartbeats.touch(stale, epoch, false, 0, SimTime::ZERO);
    }
    let outcome = state.controller.maybe_fence_stale_broker(&mut state.heartbeats, now);
    Outcome { records: outcome.records, response: Value::Null }
}
