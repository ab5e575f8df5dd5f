//! `leader_election_partition_change`: Kafka's `PartitionChangeBuilder` tests.

use super::records::to_json;
use super::{UuidBindings, ints, metadata_version};
use crate::{check_eq, int, text};
use kafka_terrarium::cluster::{
    DIRECTORY_UNASSIGNED, Election, LeaderRecoveryState, PartitionChangeBuilder, PartitionRegistration,
};
use kafka_terrarium::wire::metadata_records::MetadataRecord;
use serde_json::Value;
use std::collections::BTreeMap;
use uuid::Uuid;

/// The skipped entries and the reasons for skipping them.
pub(crate) const UNCHECKED: [crate::Rule; 1] = [(
    "the test only moves replicas between directories, and the entry records neither the old ones nor the moves",
    |entry| {
        let record = &entry["expected"]["partition_change_record"];
        entry["input"]["set_directories"].is_null() && record["directories"].is_array() && record["replicas"].is_null()
    },
)];

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let (input, expected) = (&entry["input"], &entry["expected"]);
    let record = &expected["partition_change_record"];
    let mut bindings = UuidBindings::default();
    let partition = partition(&input["partition"], record, &mut bindings);
    let acceptable = ints(&input["acceptable_leaders"]);
    let is_acceptable = |replica| acceptable.contains(&replica);
    let version = metadata_version(&input["metadata_version"]);
    let mut builder = PartitionChangeBuilder::new(&partition, is_acceptable, version, int(&input["min_isr"]) as usize);
    builder.election = match text(&input["election"]) {
        "PREFERRED" => Election::Preferred,
        "ONLINE" => Election::Online,
        _ => Election::Unclean,
    };
    builder.elr_enabled = input["elr_enabled"] == true;
    builder.use_last_known_leader = input["use_last_known_leader_in_balanced_recovery"] == true;
    builder.target_isr = ints(&input["target_isr"]);
    builder.target_replicas = ints(&input["target_replicas"]);
    builder.target_removing = ints(&input["target_removing"]);
    builder.target_adding = ints(&input["target_adding"]);
    builder.unclean_shutdown_replicas = ints(&input["unclean_shutdown_replicas"]);
    builder.target_recovery_state = recovery_state(&input["target_leader_recovery_state"]);
    let assigned = input["set_directories"].as_object().and_then(|set| set.iter().next());
    builder.assigned_directory =
        assigned.map(|(replica, id)| (replica.parse().expect("a replica"), bindings.our_uuid(text(id))));
    if input["partition"]["directories"].is_null() {
        // The entry doesn't record the directory that the test gives a new replica, so only its position is checked.
        let directories = record["directories"].as_array().into_iter().flatten();
        let mut placed = ints(&record["replicas"]).into_iter().zip(directories);
        let added = placed.find(|(replica, _)| !partition.replicas.contains(replica));
        builder.assigned_directory =
            builder.assigned_directory.or(added.map(|(replica, id)| (replica, bindings.our_uuid(text(id)))));
    }
    if !expected["node"].is_null() {
        let result = builder.elect_leader();
        check_eq("leader", i64::from(result.node), int(&expected["node"]))?;
        return check_eq("unclean", result.unclean, expected["unclean"] == true);
    }
    let topic_id = record["topicId"].as_str().map_or_else(Default::default, |id| bindings.our_uuid(id));
    let partition_id = record["partitionId"].as_i64().unwrap_or_default() as i32;
    let defaults = input["default_directories"].as_object();
    let defaults: BTreeMap<i32, Uuid> = defaults.map_or_else(BTreeMap::new, |defaults| {
        defaults.iter().map(|(id, dir)| (id.parse().expect("a broker"), bindings.our_uuid(text(dir)))).collect()
    });
    let default_directory = |id| defaults.get(&id).copied().unwrap_or(DIRECTORY_UNASSIGNED);
    let Some(built) = builder.build(topic_id, partition_id, default_directory) else {
        return check_eq("record", &Value::Null, record);
    };
    bindings.check_eq("record", &to_json(&built.record), record)?;
    if let (Some(directories), MetadataRecord::PartitionChange(change)) =
        (expected["directories"].as_array(), &built.record)
    {
        let expected_dirs: Vec<Uuid> = directories.iter().map(|id| bindings.our_uuid(text(id))).collect();
        check_eq("directories after it", partition.merge(change).directories, expected_dirs)?;
    }
    match &expected["record_version"] {
        Value::Null => Ok(()),
        version => check_eq("version", i64::from(built.version), int(version)),
    }
}

/// Returns `true` if an entry depends on the last known leader and Kafka's result contradicts its own rule.
pub(crate) fn elects_a_dead_last_leader(entry: &Value) -> bool {
    let (input, expected) = (&entry["input"], &entry["expected"]);
    let partition = &input["partition"];
    let [last] = ints(&partition["last_known_elr"])[..] else { return false };
    let has_no_other_candidate = [&input["target_isr"], &partition["elr"]].iter().all(|list| ints(list).is_empty());
    if !has_no_other_candidate
        || input["elr_enabled"] != true
        || input["use_last_known_leader_in_balanced_recovery"] != true
    {
        return false;
    }
    let leader =
        if expected["node"].is_null() { &expected["partition_change_record"]["leader"] } else { &expected["node"] };
    ints(&input["acceptable_leaders"]).contains(&last) != (leader == last)
}

/// Builds an entry's partition. If only the expected record has the replica directories, they're taken from there, so
/// only their order is checked.
pub(crate) fn partition(state: &Value, record: &Value, bindings: &mut UuidBindings) -> PartitionRegistration {
    let replicas = ints(&state["replicas"]);
    let new_replicas = ints(&record["replicas"]);
    let mut directory = |replica: &i32| {
        if let Some(directories) = state["directories"].as_array() {
            let at = replicas.iter().position(|other| other == replica).expect("it is one of them");
            return bindings.our_uuid(text(&directories[at]));
        }
        let at = new_replicas.iter().position(|other| other == replica);
        at.and_then(|at| record["directories"][at].as_str()).map_or(DIRECTORY_UNASSIGNED, |id| bindings.our_uuid(id))
    };
    PartitionRegistration {
        directories: replicas.iter().map(&mut directory).collect(),
        replicas,
        isr: ints(&state["isr"]),
        removing_replicas: ints(&state["removing_replicas"]),
        adding_replicas: ints(&state["adding_replicas"]),
        elr: ints(&state["elr"]),
        last_known_elr: ints(&state["last_known_elr"]),
        leader: int(&state["leader"]) as i32,
        leader_recovery_state: recovery_state(&state["leader_recovery_state"]),
        leader_epoch: int(&state["leader_epoch"]) as i32,
        partition_epoch: int(&state["partition_epoch"]) as i32,
    }
}

fn recovery_state(value: &Value) -> LeaderRecoveryState {
    if value == "RECOVERING" { LeaderRecoveryState::Recovering } else { LeaderRecoveryState::Recovered }
}
