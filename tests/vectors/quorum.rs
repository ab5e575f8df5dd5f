//! Checks the Raft handlers: given a replica's state and a request or response, compares Kafka's reply and new state.
//!
//! The replica reaches its initial state the way a real one would: from its disk, and through votes, appends, and
//! fetches. Anything the recording omits (epoch start offsets, the other replicas' progress, and its own directory) is
//! chosen to be consistent with the rest.

use super::{check_eq, int, text};
use bytes::Bytes;
use kafka_terrarium::base::{Endpoint, Rng, SimDuration, SimTime};
use kafka_terrarium::quorum::{
    DurableRaftState, Effect, ElectionState, METADATA_TOPIC_ID, MetadataLog, QuorumConfig, Replica, ReplicaKey,
    RequestToken, Role, Turn,
};
use kafka_terrarium::wire::records::{self, Record};
use kafka_terrarium::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind};
use serde_json::{Value, json};
use std::sync::Arc;
use uuid::Uuid;

#[path = "quorum_json.rs"]
mod as_json;

/// A directory that no entry uses.
const OTHER_DIRECTORY: Uuid = Uuid::from_u128(0xd1);

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let mut lab = Lab::new(entry)?;
    let before = &entry["input"]["state_before"];
    let reached = lab.state();
    let wanted = mutable_fields(before);
    if reached != wanted {
        return Err(format!("cannot bring a replica into {wanted}: it is {reached}"));
    }
    if entry["input"]["op"].as_str().is_some_and(|op| op.ends_with("_request")) {
        lab.check_request(entry)?;
    } else {
        lab.check_response(entry)?;
    }
    check_eq("state after", lab.state(), expected_state_after(entry))
}

/// Returns the expected state, adjusted for one change between the recorded Kafka snapshot and 4.1. Since pre-votes
/// (KIP-996), a replica that votes in an epoch and then follows its leader remembers the vote.
fn expected_state_after(entry: &Value) -> Value {
    let (before, after) = (&entry["input"]["state_before"], &entry["expected"]["state_after"]);
    let mut wanted = mutable_fields(after);
    if after["state"] == "Follower" && before["state"] != "Follower" && before["epoch"] == after["epoch"] {
        wanted["voted_id"] = before["voted_id"].clone();
    }
    wanted
}

/// Returns the mutable fields of a recorded state.
fn mutable_fields(state: &Value) -> Value {
    let mut wanted = json!({});
    for key in ["state", "epoch", "leader_id", "voted_id", "high_watermark", "log_end_offset", "last_fetched_epoch"] {
        wanted[key] = state[key].clone();
    }
    wanted
}

/// A replica with its clock, random generator, and latest effects.
struct Lab {
    replica: Replica,
    now: SimTime,
    rng: Rng,
    effects: Vec<Effect>,
}

impl Lab {
    /// Creates a replica in the entry's initial state.
    fn new(entry: &Value) -> Result<Self, String> {
        let before = &entry["input"]["state_before"];
        let config = config_of(entry);
        let mut rng = Rng::stream(1, "vectors");
        let mut effects = Vec::new();
        let (is_leader, hw, end) =
            (before["state"] == "Leader", int(&before["high_watermark"]), int(&before["log_end_offset"]));
        // A leader's own records start below its high watermark, or at its last record if the high watermark is
        // unknown.
        let epoch_start = if hw >= 0 { hw - 1 } else { end - 1 };
        let disk_end = if is_leader { epoch_start.max(0) } else { end };
        let mut disk = DurableRaftState { election: election_of(before), ..DurableRaftState::default() };
        for (epoch, end_offset) in infer_epochs(entry, disk_end) {
            disk.log = extend_log(disk.log, end_offset, epoch, &config)?;
        }
        let replica = Replica::start(config, disk, &mut Turn::new(SimTime::ZERO, 0, &mut rng, &mut effects));
        let mut lab = Self { replica, now: SimTime::ZERO, rng, effects };
        match text(&before["state"]) {
            "Leader" => lab.become_leader(end, hw)?,
            "Follower" if hw >= 0 => lab.learn_high_watermark(before)?,
            _ => {}
        }
        Ok(lab)
    }

    fn turn<T>(&mut self, f: impl FnOnce(&mut Replica, &mut Turn<'_>) -> T) -> T {
        let mut turn = Turn::new(self.now, 0, &mut self.rng, &mut self.effects);
        f(&mut self.replica, &mut turn)
    }

    /// Elects the replica by granting every vote, appends up to `end`, and has the others fetch up to `hw`.
    fn become_leader(&mut self, end: i64, hw: i64) -> Result<(), String> {
        for _ in 0..100 {
            if self.replica.role() == Role::Leader {
                break;
            }
            self.turn(|replica, turn| replica.poll(turn));
            for effect in std::mem::take(&mut self.effects) {
                if let Effect::Send { to, correlation_id, body: RequestKind::Vote(request), .. } = effect {
                    let epoch = request.topics[0].partitions[0].replica_epoch;
                    let vote = as_json::granted_vote(&request.topics[0].topic_name, epoch);
                    self.turn(|replica, turn| replica.handle_response(to, correlation_id, &vote, turn));
                }
            }
            if self.replica.role() != Role::Leader {
                self.now = self.replica.next_deadline().unwrap_or(self.now);
            }
        }
        if end == 0 {
            // The epoch's first record hasn't been written yet.
            return Ok(());
        }
        self.turn(|replica, turn| replica.poll(turn));
        let epoch = self.replica.epoch();
        for _ in self.replica.log().end_offset()..end {
            let appended = self.turn(|replica, turn| replica.append(epoch, vec![Record::default()], turn));
            appended.map_err(|e| e.to_string())?;
        }
        self.now += SimDuration::from_millis(25);
        self.turn(|replica, turn| replica.poll(turn));
        let config = self.replica.config();
        let others: Vec<i32> = config.voters.keys().copied().filter(|id| *id != config.node_id).collect();
        for voter in others.into_iter().filter(|_| hw >= 0) {
            let request = as_json::voter_fetch_request(voter, epoch, hw, self.replica.log().end_of_epoch(epoch).epoch);
            self.turn(|replica, turn| replica.handle_request(RequestToken(0), 18, &request, turn));
        }
        Ok(())
    }

    /// Delivers a fetch response so that a follower learns its high watermark.
    fn learn_high_watermark(&mut self, before: &Value) -> Result<(), String> {
        let body = as_json::empty_fetch_response(
            int(&before["leader_id"]),
            int(&before["epoch"]),
            int(&before["high_watermark"]),
        );
        self.deliver(int(&before["leader_id"]) as i32, ApiKey::Fetch, body)
    }

    fn state(&self) -> Value {
        let replica = &self.replica;
        json!({
            "state": replica.role().to_string(),
            "epoch": replica.epoch(),
            "leader_id": replica.leader().unwrap_or(-1),
            "voted_id": replica.voted().map_or(-1, |key| key.id),
            "high_watermark": replica.high_watermark().unwrap_or(-1),
            "log_end_offset": replica.log().end_offset(),
            "last_fetched_epoch": replica.log().last_epoch(),
        })
    }

    /// Delivers the entry's request and compares the response.
    fn check_request(&mut self, entry: &Value) -> Result<(), String> {
        let (version, request) = as_json::request(entry);
        self.turn(|replica, turn| replica.handle_request(RequestToken(1), version, &request, turn));
        let response = self.effects.iter().find_map(|effect| match effect {
            Effect::Respond { request: RequestToken(1), body } => Some(as_json::response(body)),
            _ => None,
        });
        let actual = response.unwrap_or(json!("pending"));
        check_eq("response", actual, as_json::normalize(&entry["expected"]["response"]))
    }

    /// Delivers the entry's response to the matching request.
    fn check_response(&mut self, entry: &Value) -> Result<(), String> {
        let (api, body) = as_json::recorded_response(entry);
        self.deliver(int(&entry["input"]["from"]) as i32, api, body)?;
        let failed = self.effects.iter().any(|effect| matches!(effect, Effect::Failed(_)));
        check_eq("an error that ends the process", failed, entry["expected"].get("throws").is_some())
    }

    /// Delivers a response from `from` once the replica sends it a request. Until then, requests to other nodes fail.
    fn deliver(&mut self, from: i32, api: ApiKey, body: ResponseKind) -> Result<(), String> {
        for _ in 0..100 {
            self.turn(|replica, turn| replica.poll(turn));
            for effect in std::mem::take(&mut self.effects) {
                let Effect::Send { to, correlation_id, body: sent, .. } = effect else { continue };
                if to == from && as_json::api_of(&sent) == api {
                    self.turn(|replica, turn| replica.handle_response(to, correlation_id, &body, turn));
                    return Ok(());
                }
                let error = ErrorCode::BROKER_NOT_AVAILABLE;
                self.turn(|replica, turn| replica.handle_failure(to, correlation_id, error, turn));
            }
        }
        Err(format!("it never sent {api:?} to {from}"))
    }
}

/// Builds the quorum config, including the replica's role in it, from the entry.
fn config_of(entry: &Value) -> Arc<QuorumConfig> {
    let input = &entry["input"];
    let before = &input["state_before"];
    let local_id = int(&before["local_id"]) as i32;
    let endpoint = |id: i32| Endpoint { host: "localhost".into(), port: (9_990 + id) as u16 };
    let voters: Vec<(i32, Endpoint)> = before["voters"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|id| int(id) as i32)
        .map(|id| (id, endpoint(id)))
        .collect();
    let request = &input["request"]["topics"][0]["partitions"][0];
    let response = &entry["expected"]["response"]["topics"][0]["partitions"][0];
    let addressed = request.get("voterDirectoryId").map(as_json::uuid).unwrap_or_default();
    let is_for_this_voter =
        input["request"]["voterId"] == local_id && response["errorCode"] != ErrorCode::INVALID_VOTER_KEY.0;
    let directory = if is_for_this_voter && !addressed.is_nil() { addressed } else { OTHER_DIRECTORY };
    let cluster = input["request"]["clusterId"].as_str();
    let is_same_cluster = entry["expected"]["response"]["errorCode"] != ErrorCode::INCONSISTENT_CLUSTER_ID.0;
    let mut config =
        QuorumConfig::new(local_id, directory, cluster.filter(|_| is_same_cluster).unwrap_or("$U1"), &voters);
    config.topic = "metadata".into();
    config.topic_id = METADATA_TOPIC_ID;
    // A non-voter with a voter's ID must have a different directory from that voter.
    if let Some(voter) = config.voters.get_mut(&local_id).filter(|_| before["is_voter"] == false) {
        voter.key.directory = Some(Uuid::from_u128(0xd2));
    }
    // Servers that are only known by address have negative IDs.
    let from = input["from"].as_i64().unwrap_or(0);
    if from < 0 {
        config.bootstrap = vec![from as i32];
    }
    Arc::new(config)
}

/// Returns the persisted election state that leads to this state. A leader starts in the previous epoch and is then
/// elected.
fn election_of(before: &Value) -> ElectionState {
    let id = |key: &str| Some(int(&before[key]) as i32).filter(|id| *id >= 0);
    let epoch = int(&before["epoch"]) as i32;
    if before["state"] == "Leader" {
        return ElectionState { epoch: epoch - 1, leader: None, voted: None };
    }
    let voted = id("voted_id").map(|id| ReplicaKey { id, directory: None });
    ElectionState { epoch, leader: id("leader_id"), voted }
}

/// Infers the epochs and their end offsets for a log of `end` records. Each diverging epoch in a response reveals one,
/// as does a successful fetch from an earlier epoch.
fn infer_epochs(entry: &Value, end: i64) -> Vec<(i32, i64)> {
    let before = &entry["input"]["state_before"];
    let last = int(&before["last_fetched_epoch"]) as i32;
    let is_leader = before["state"] == "Leader";
    let last = if is_leader { last - 1 } else { last };
    let diverging = &entry["expected"]["response"]["responses"][0]["partitions"][0]["divergingEpoch"];
    let request = &entry["input"]["request"]["topics"][0]["partitions"][0];
    let mut history = Vec::new();
    if let (Some(epoch), Some(end_offset)) = (diverging["epoch"].as_i64(), diverging["endOffset"].as_i64())
        && epoch < int(&before["last_fetched_epoch"])
    {
        history.push((epoch as i32, end_offset));
    } else if let (Some(epoch), Some(offset)) = (request["lastFetchedEpoch"].as_i64(), request["fetchOffset"].as_i64())
        && offset > 0
        && epoch < i64::from(last)
    {
        history.push((epoch as i32, offset));
    }
    // A fetch response can show that the leader has less of an epoch than this replica.
    let reported = &entry["input"]["response"]["responses"][0]["partitions"][0]["divergingEpoch"];
    if let (Some(epoch), Some(end_offset)) = (reported["epoch"].as_i64(), reported["endOffset"].as_i64())
        && epoch == int(&entry["expected"]["state_after"]["last_fetched_epoch"])
        && epoch < i64::from(last)
    {
        history.push((epoch as i32, end_offset));
    }
    history.push((last, end));
    history
}

/// Extends the log to `end` with records from `epoch`, the way a follower would.
fn extend_log(log: MetadataLog, end: i64, epoch: i32, config: &Arc<QuorumConfig>) -> Result<MetadataLog, String> {
    if log.end_offset() >= end {
        return Ok(log);
    }
    let (leader, local_id) = (i32::MAX - 1, i32::MAX);
    let endpoint = |id: i32| (id, Endpoint { host: "localhost".into(), port: 1 });
    let mut other = QuorumConfig::new(local_id, OTHER_DIRECTORY, "c", &[endpoint(leader), endpoint(local_id)]);
    other.topic = config.topic.clone();
    let election = ElectionState { epoch: epoch.max(log.last_epoch()), leader: Some(leader), voted: None };
    let batch = placeholder_records(log.end_offset(), end, epoch);
    let mut rng = Rng::stream(2, "vectors");
    let mut effects = Vec::new();
    let replica = Replica::start(
        Arc::new(other),
        DurableRaftState { election, log },
        &mut Turn::new(SimTime::ZERO, 0, &mut rng, &mut effects),
    );
    let mut lab = Lab { replica, now: SimTime::ZERO, rng, effects };
    let mut body = as_json::empty_fetch_response(i64::from(leader), i64::from(election.epoch), -1);
    if let ResponseKind::Fetch(body) = &mut body {
        body.responses[0].partitions[0].records = Some(batch);
    }
    lab.deliver(leader, ApiKey::Fetch, body)?;
    Ok(lab.replica.log().clone())
}

/// Builds placeholder records for a range of offsets in one epoch, one per batch. The recording doesn't include
/// records.
pub(super) fn placeholder_records(from: i64, end: i64, epoch: i32) -> Bytes {
    let batch = records::build(&[Record::default()]);
    (from..end).flat_map(|offset| records::stamp(&batch, offset, epoch)).collect()
}
