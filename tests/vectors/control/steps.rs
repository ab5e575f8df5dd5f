//! `controller_steps`: sequences of operations on Kafka's controller managers, with each one's response and records.
//!
//! Kafka's records are replayed after each step, so the next step starts from the same state as Kafka's did.

use crate::{check_eq, hex, int, text};
use bytes::BytesMut;
use kafka_protocol::protocol::{Decodable, Encodable};
use kafka_terrarium::base::{SimDuration, SimTime};
use kafka_terrarium::cluster::{ApiError, Controller, ControllerSettings, Heartbeats, Outcome};
use kafka_terrarium::wire::{MetadataRecord, VersionedRecord};
use serde_json::Value;

/// The `broker.session.timeout.ms` for these steps.
const SESSION_TIMEOUT: SimDuration = SimDuration::from_secs(9);

/// A step's result, with its response in the entry's format.
type StepResult = Result<Outcome<String>, ApiError>;

struct Replay {
    controller: Controller,
    heartbeats: Heartbeats,
    /// The offset of the next record.
    next_offset: i64,
}

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let mut replay = Replay {
        controller: Controller::new(ControllerSettings::new(3000, "cluster")),
        heartbeats: Heartbeats::new(SESSION_TIMEOUT),
        next_offset: 1,
    };
    for (index, step) in entry["steps"].as_array().expect("steps").iter().enumerate() {
        replay.step(step).map_err(|error| format!("step {index}, {}: {error}", step["op"]))?;
    }
    Ok(())
}

impl Replay {
    fn step(&mut self, step: &Value) -> Result<(), String> {
        let expected = records(step);
        if step["op"] != "given" {
            match self.run_operation(step) {
                Ok(outcome) => {
                    check_eq("error", &Value::Null, &step["error"])?;
                    check_eq("response", &*outcome.response, text(&step["response"]))?;
                    check_eq("records", sort_partition_changes(&outcome.records), sort_partition_changes(&expected))?;
                }
                Err(rejection) => {
                    check_eq("error", rejection.error.name(), step["error"].as_str().unwrap_or("none"))?;
                    check_eq("message", rejection.message.as_deref(), step["message"].as_str())?;
                }
            }
        }
        for record in expected {
            self.controller.replay(&record.record, self.next_offset);
            self.heartbeats.replay(&record.record, self.controller.brokers());
            self.next_offset += 1;
        }
        Ok(())
    }

    fn run_operation(&mut self, step: &Value) -> StepResult {
        let version = step["version"].as_i64().unwrap_or_default() as i16;
        let now = SimTime::ZERO + SimDuration::from_millis(int(&step["now_ms"]) as u64);
        let state = &self.controller;
        match text(&step["op"]) {
            "register" => {
                let outcome = state.register_broker(&request(step), &self.heartbeats, self.next_offset, now)?;
                Ok(Outcome { records: outcome.records, response: outcome.response.to_string() })
            }
            "heartbeat" => self.heartbeat(step, now),
            "alter_partition" => Ok(encode_response(state.alter_partition(&request(step))?, version)),
            "reassign" => Ok(encode_response(state.alter_partition_reassignments(&request(step)), version)),
            "elect" => Ok(encode_response(state.elect_leaders(&request(step))?, version)),
            "assign_directories" => Ok(encode_response(state.assign_replicas_to_dirs(&request(step))?, version)),
            "unregister" => {
                let request: kafka_protocol::messages::UnregisterBrokerRequest = request(step);
                let Outcome { records, response: () } = state.unregister_broker(request.broker_id.0)?;
                Ok(Outcome { records, response: "done".into() })
            }
            "fence" => Ok(stringify_response(state.maybe_fence_stale_broker(&mut self.heartbeats, now))),
            "balance" => Ok(stringify_response(state.maybe_balance_partition_leaders())),
            "unclean" => Ok(stringify_response(state.maybe_elect_unclean_leaders())),
            other => panic!("no such operation: {other}"),
        }
    }

    /// Handles a heartbeat like the controller process, which also tracks the offset where a shutdown started.
    fn heartbeat(&mut self, step: &Value, now: SimTime) -> StepResult {
        let request: kafka_protocol::messages::BrokerHeartbeatRequest = request(step);
        let outcome = self.controller.process_heartbeat(&request, &mut self.heartbeats, now)?;
        if outcome.response.in_controlled_shutdown {
            let last = self.next_offset + outcome.records.len() as i64 - 1;
            self.heartbeats.set_shutdown_offset(request.broker_id.0, last);
        }
        Ok(Outcome { response: super::requests::heartbeat_reply(&outcome.response), records: outcome.records })
    }
}

fn request<T: Decodable>(step: &Value) -> T {
    let mut bytes = hex(&step["request"]).into();
    T::decode::<bytes::Bytes>(&mut bytes, int(&step["version"]) as i16).expect("a request of Kafka's")
}

fn encode_response(outcome: Outcome<impl Encodable>, version: i16) -> Outcome<String> {
    let mut bytes = BytesMut::new();
    outcome.response.encode(&mut bytes, version).expect("a response of that version");
    let digits = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    Outcome { records: outcome.records, response: digits }
}

fn stringify_response(outcome: Outcome<bool>) -> Outcome<String> {
    Outcome { records: outcome.records, response: outcome.response.to_string() }
}

fn records(step: &Value) -> Vec<VersionedRecord> {
    let records = step["records"].as_array().map(Vec::as_slice).unwrap_or_default();
    records.iter().map(|record| VersionedRecord::decode(&hex(record).into()).expect("a record of Kafka's")).collect()
}

/// Sorts the partition changes that happen together, because Kafka emits them in hash table order.
fn sort_partition_changes(records: &[VersionedRecord]) -> Vec<VersionedRecord> {
    let sort_key = |record: &VersionedRecord| match &record.record {
        MetadataRecord::PartitionChange(change) => Some((change.topic_id, change.partition_id)),
        _ => None,
    };
    let mut records = records.to_vec();
    for run in records.chunk_by_mut(|a, b| sort_key(a).is_some() == sort_key(b).is_some()) {
        run.sort_by_key(sort_key);
    }
    records
}
