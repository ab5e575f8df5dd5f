//! Checks the controller's replica placement, partition changes, and replication control. Also defines their shared
//! helpers.

pub(crate) mod metadata_records;
pub(crate) mod partition_change;
pub(crate) mod placement;
mod records;
pub(crate) mod replication_control;
mod requests;
mod state;
pub(crate) mod steps;

use crate::{int, text};
use kafka_terrarium::cluster::uuid_text;
use serde_json::Value;
use std::collections::BTreeMap;
use uuid::Uuid;

/// A reason to skip entries, and a predicate for the entries it applies to.
type Rule = (&'static str, fn(&Value) -> bool);

/// The reasons for skipping entries in `kraft_controller_replication_control`.
pub(crate) const UNCHECKED: [Rule; 5] = [
    ("AlterPartition below version 2, which Kafka 4 does not serve: it named topics by name", |entry| {
        entry["input"]["op"] == "alterPartition" && int(&entry["input"]["api_version"]) < 2
    }),
    ("the test's mutation quota (KIP-599) rejects the request, and this check sets no quota", |entry| {
        let response = entry["expected"]["response"].to_string();
        response.contains("\"errorCode\":89") || response.contains("THROTTLING_QUOTA_EXCEEDED")
    }),
    ("the test's create.topic.policy.class.name refuses: there are no plug-ins of users here", |entry| {
        entry["expected"]["response"].to_string().contains("\"errorCode\":44")
    }),
    ("the test's controller knew no config definitions and took a config that Kafka refuses", |entry| {
        let topics = entry["input"]["request"]["topics"].as_array().map(Vec::as_slice).unwrap_or_default();
        let configs =
            topics.iter().flat_map(|topic| topic["configs"].as_array().map(Vec::as_slice).unwrap_or_default());
        let unknown =
            |config: &Value| kafka_terrarium::cluster::config_defs::topic_config(text(&config["name"])).is_none();
        configs.into_iter().any(|config| !config["value"].is_null() && unknown(config))
    }),
    (
        "AssignReplicasToDirs and the end of a log directory (KIP-858): the entry does not say which directory",
        |entry| {
            let record = &entry["expected"]["partition_change_record"];
            !record["directories"].is_null() && record["replicas"].is_null()
        },
    ),
];

/// Maps Kafka's UUIDs to ours. An entry's UUIDs are random or symbolic (`$U1`). Reserved UUIDs map to themselves.
#[derive(Default)]
pub(crate) struct UuidBindings(BTreeMap<String, String>);

/// Returns `true` for the reserved UUIDs: migrating (or none), unassigned, and lost.
fn is_reserved(text: &str) -> bool {
    (0..3).any(|id| uuid_text(Uuid::from_u128(id)) == text)
}

impl UuidBindings {
    /// Returns our UUID for one of Kafka's in an entry's input.
    pub(crate) fn our_uuid(&mut self, kafka_id: &str) -> Uuid {
        let id = (0..3).map(Uuid::from_u128).find(|id| uuid_text(*id) == kafka_id);
        let our_id = id.unwrap_or_else(|| Uuid::from_u128(u128::from(crc32c::crc32c(kafka_id.as_bytes())) << 64 | 7));
        self.0.insert(kafka_id.to_string(), uuid_text(our_id));
        our_id
    }

    /// Returns `true` if our UUID is bound to Kafka's, binding them first if both are still free.
    fn bind(&mut self, our_id: &str, kafka_id: &str) -> bool {
        if is_reserved(our_id) || is_reserved(kafka_id) {
            return our_id == kafka_id;
        }
        match self.0.get(kafka_id) {
            Some(bound) => bound == our_id,
            None if self.0.values().any(|bound| bound == our_id) => false,
            None => {
                self.0.insert(kafka_id.to_string(), our_id.to_string());
                true
            }
        }
    }

    /// Checks that two values are equal up to UUID bindings. Any 22-character string on our side is a UUID.
    pub(crate) fn check_eq(&mut self, path: &str, actual: &Value, expected: &Value) -> Result<(), String> {
        match (actual, expected) {
            (Value::Object(a), Value::Object(b)) => {
                let keys: Vec<&String> = a.keys().chain(b.keys()).collect();
                keys.into_iter().try_for_each(|key| {
                    self.check_eq(&format!("{path}.{key}"), &actual[key.as_str()], &expected[key.as_str()])
                })
            }
            (Value::Array(a), Value::Array(b)) if a.len() == b.len() => {
                (0..a.len()).try_for_each(|at| self.check_eq(&format!("{path}[{at}]"), &a[at], &b[at]))
            }
            (Value::String(a), Value::String(b)) if a.len() == 22 && self.bind(a, b) => Ok(()),
            _ if actual == expected => Ok(()),
            _ => Err(format!("{path} is {actual}, Kafka's {expected}")),
        }
    }
}

/// Reads a list of integers.
pub(crate) fn ints(list: &Value) -> Vec<i32> {
    list.as_array().map_or(Vec::new(), |list| list.iter().map(|item| int(item) as i32).collect())
}

/// `java.util.Random` backed by the generator that Kafka's tests use.
pub(crate) struct MockRandom(pub(crate) i64);

impl MockRandom {
    fn next(&mut self) -> i32 {
        self.0 = self.0.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(3_037_000_493);
        (self.0 as u64 >> 33) as i32
    }
}

impl kafka_terrarium::cluster::PlacementRandom for MockRandom {
    fn next_below(&mut self, bound: usize) -> usize {
        let bound = bound as i32;
        if bound & (bound - 1) == 0 {
            return ((i64::from(bound) * i64::from(self.next())) >> 31) as usize;
        }
        loop {
            let bits = self.next();
            let value = bits % bound;
            if bits.wrapping_sub(value).wrapping_add(bound - 1) >= 0 {
                return value as usize;
            }
        }
    }
}

/// Looks up a metadata version by its name in an entry.
pub(crate) fn metadata_version(name: &Value) -> kafka_terrarium::cluster::MetadataVersion {
    kafka_terrarium::cluster::MetadataVersion::from_name(text(name)).expect("a metadata version of Kafka's")
}
