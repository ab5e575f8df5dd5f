//! Replays traces from Kafka's consumer coordinator tests: requests, responses, and rebalance listener calls, in order.
//!
//! A trace doesn't include the application's calls, so they're inferred from their effects. The replay commits offsets
//! when the trace has a commit, closes the consumer when it leaves because it was closed, and changes the cluster
//! metadata when a member rejoins for that reason. If a trace ends with a response that never arrived, so does the
//! replay. Times aren't compared, because Kafka's tests advance the clock manually. Neither is the output of the tests'
//! mock assignor.

use crate::client_lab::text;
use crate::group::json;
use crate::lab::{HeldCoordinatorRequest, Lab};
use crate::{Rule, check_eq, int};
use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::client::{Call, ConsumerConfig, Reads, SeekTo};
use kafka_terrarium::machine::Fact;
use kafka_terrarium::wire::consumer_protocol::Subscription;
use kafka_terrarium::wire::messages::join_group_response::JoinGroupResponseMember;
use kafka_terrarium::wire::messages::{
    JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest, OffsetCommitRequest, SyncGroupRequest, SyncGroupResponse,
};
use kafka_terrarium::wire::{ErrorCode, RequestKind, ResponseKind};
use serde_json::Value;
use std::collections::VecDeque;

/// How long a step waits for the consumer to act: longer than a heartbeat interval, but shorter than a session.
const STEP_TIMEOUT_MS: u64 = 9_000;

/// Slightly longer than a closing consumer waits for responses.
const CLOSE_TIMEOUT_MS: u64 = 31_000;

/// The traces that can't be replayed through the consumer's public interface.
pub(crate) const UNCHECKED: [Rule; 8] = [
    ("the test sets the coordinator's inner state by hand: no member joins first", |entry| {
        let first = steps(entry).iter().find(|step| api(step) != "FIND_COORDINATOR");
        first.is_none_or(|step| step["send"] != "JOIN_GROUP" || step["body"]["memberId"] != "")
    }),
    ("the test calls onJoinPrepare itself, in the middle of a generation", |entry| {
        crate::text(&entry["id"]).contains("JoinPrepare")
    }),
    ("the application subscribes to something else: ours subscribes once", |entry| {
        let joins = || steps(entry).iter().filter(|step| step["send"] == "JOIN_GROUP");
        joins().any(|join| join["body"]["reason"] == "subscription has changed")
            || joins().any(|join| {
                let is_first = join["body"]["reason"] == "";
                let by_metadata = join["body"]["reason"] == "cached metadata has changed";
                !is_first && !by_metadata && topics(join) != topics(joins().next().expect("one of them"))
            })
    }),
    ("the trace has no SyncGroup between a JoinGroup that succeeded and what the listener is told", |entry| {
        steps(entry).windows(2).any(|pair| pair[0]["recv"] == "JOIN_GROUP" && !pair[1]["callback"].is_null())
    }),
    ("the test commits what is not assigned", |entry| {
        let mut assigned = &Value::Null;
        steps(entry).iter().any(|step| {
            if step["callback"] == "on_partitions_assigned" {
                assigned = &step["partitions"];
            }
            step["send"] == "OFFSET_COMMIT" && assigned.as_array().is_none_or(Vec::is_empty)
        })
    }),
    ("the listener of the test throws, and is called again", |entry| {
        let calls = steps(entry).windows(2);
        calls.into_iter().any(|pair| pair.iter().all(|step| step["callback"] == "on_partitions_assigned"))
    }),
    ("the test calls a method that leaves the group for a reason of its own", |entry| {
        let reason = |step: &Value| step["body"]["members"][0]["reason"].as_str().map(str::to_owned);
        let leaves = steps(entry).iter().filter(|step| step["send"] == "LEAVE_GROUP");
        leaves.filter_map(reason).any(|reason| reason.starts_with("test "))
    }),
    (
        "the test clears the generation by hand during a SyncGroup, so the rebalance fails without an error response",
        |entry| {
            steps(entry).windows(2).any(|pair| {
                pair[0]["recv"] == "SYNC_GROUP"
                    && pair[0]["body"]["error"] == "NONE"
                    && pair[1]["body"]["reason"] == "rebalance failed due to IllegalGenerationException"
            })
        },
    ),
];

fn steps(entry: &Value) -> &[Value] {
    entry["expected"]["trace"].as_array().map_or(&[], Vec::as_slice)
}

/// Returns the API of a step's request or response, as the entries name it.
fn api(step: &Value) -> &str {
    step["send"].as_str().or(step["recv"].as_str()).unwrap_or_default()
}

/// Returns the topics that a recorded JoinGroup subscribes to.
fn topics(join: &Value) -> Vec<String> {
    subscription(&json::bytes(&join["body"]["protocols"][0]["metadata"])).topics.iter().map(|t| t.to_string()).collect()
}

fn subscription(metadata: &bytes::Bytes) -> Subscription {
    Subscription::decode(metadata).expect("Kafka wrote it")
}

/// A trace replay in progress.
struct Replay<'a> {
    lab: Lab,
    steps: &'a [Value],
    pending_requests: VecDeque<HeldCoordinatorRequest>,
    /// How many of the consumer's notifications have been compared.
    callbacks_checked: usize,
}

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let steps = steps(entry);
    let mut replay = Replay { lab: create_lab(entry), steps, pending_requests: VecDeque::new(), callbacks_checked: 0 };
    for (index, step) in steps.iter().enumerate().filter(|(_, step)| api(step) != "FIND_COORDINATOR") {
        let can_continue = replay.step(index, step).map_err(|error| format!("step {index}: {error}"))?;
        if !can_continue {
            break;
        }
    }
    Ok(())
}

/// Creates a consumer configured to match the trace's first JoinGroup.
fn create_lab(entry: &Value) -> Lab {
    let joins: Vec<&Value> = steps(entry).iter().filter(|step| step["send"] == "JOIN_GROUP").collect();
    let first = &joins[0]["body"];
    let mut config = ConsumerConfig { group_id: Some("test-group".into()), ..ConsumerConfig::default() };
    let strategy = match &entry["input"]["rebalance_protocol"] {
        protocol if protocol == "COOPERATIVE" => "CooperativeStickyAssignor",
        _ => "RangeAssignor",
    };
    // A commit during close means that auto-commit is enabled.
    let group_steps: Vec<&Value> = steps(entry).iter().filter(|step| !step["send"].is_null()).collect();
    let commits = |pair: &[&Value]| pair[0]["send"] == "OFFSET_COMMIT" && pair[1]["send"] == "LEAVE_GROUP";
    let auto_commit = group_steps.windows(2).any(commits);
    for (name, value) in [
        ("auto.offset.reset", "earliest".to_owned()),
        ("metadata.max.age.ms", "1000".to_owned()),
        ("enable.auto.commit", auto_commit.to_string()),
        ("auto.commit.interval.ms", "600000".to_owned()),
        ("partition.assignment.strategy", format!("org.apache.kafka.clients.consumer.{strategy}")),
        ("session.timeout.ms", first["sessionTimeoutMs"].to_string()),
        ("heartbeat.interval.ms", "3000".to_owned()),
        ("max.poll.interval.ms", first["rebalanceTimeoutMs"].to_string()),
    ] {
        config.set(name, &value).expect("Kafka takes it");
    }
    if let Some(instance) = first["groupInstanceId"].as_str() {
        config.set("group.instance.id", instance).expect("Kafka takes it");
    }
    let subscribed = topics(joins[0]);
    let subscription_changes = joins.iter().any(|join| topics(join) != subscribed);
    let reads = if subscription_changes || subscribed.is_empty() {
        Reads::Pattern(".*".into())
    } else {
        Reads::Topics(subscribed.clone())
    };
    let existing_topics: Vec<(&str, i32)> = subscribed.iter().map(|topic| (topic.as_str(), 1)).collect();
    Lab::reading(reads, config, &existing_topics)
}

impl Replay<'_> {
    /// Replays one step. Returns `false` if the replay can't continue.
    fn step(&mut self, index: usize, step: &Value) -> Result<bool, String> {
        if let Some(listener) = step["callback"].as_str() {
            self.check_callback(index, listener, &step["partitions"]).map(|()| true)
        } else if step["send"].is_null() {
            self.deliver_response(index, step)
        } else {
            self.check_request(index, step).map(|()| true)
        }
    }

    /// Performs the application or cluster action that triggers a step's request.
    fn trigger_request(&mut self, index: usize, step: &Value) -> Result<(), String> {
        let body = &step["body"];
        match api(step) {
            "JOIN_GROUP" if body["reason"] == "cached metadata has changed" => {
                let topics = topics(step);
                if self.lab.topics.keys().eq(&topics) {
                    *self.lab.topics.values_mut().next().expect("a topic") += 1;
                } else {
                    self.lab.topics = topics.into_iter().map(|topic| (topic, 1)).collect();
                }
            }
            "OFFSET_COMMIT" => {
                for topic in body["topics"].as_array().into_iter().flatten() {
                    for partition in topic["partitions"].as_array().into_iter().flatten() {
                        let index = int(&partition["partitionIndex"]) as i32;
                        let tp = TopicPartition::new(crate::text(&topic["name"]), index);
                        self.lab.try_call(Call::Seek(tp, SeekTo::Offset(int(&partition["committedOffset"]))))?;
                    }
                }
                let next = self.steps[index + 1..].iter().find(|step| !step["send"].is_null());
                match next {
                    Some(next) if next["send"] == "LEAVE_GROUP" => self.lab.close(),
                    _ => self.lab.try_call(Call::Commit { is_async: true })?,
                }
            }
            "LEAVE_GROUP" => self.lab.close(),
            _ => {}
        }
        Ok(())
    }

    /// Waits for a request to the coordinator. Responds to heartbeats in the meantime, unless `api` is the heartbeat.
    fn wait_for(&mut self, api: &str) -> Option<HeldCoordinatorRequest> {
        for _ in 0..STEP_TIMEOUT_MS {
            while !self.lab.held_requests.is_empty() {
                let held = self.lab.held_requests.remove(0);
                match &held.request.body {
                    RequestKind::Heartbeat(_) if api != "HEARTBEAT" => {
                        self.lab.respond_with_error(&held, ErrorCode::NONE)
                    }
                    RequestKind::OffsetFetch(_) => {
                        self.lab.held_requests.insert(0, held);
                        self.lab.respond_to_offset_fetch();
                    }
                    _ => return Some(held),
                }
            }
            self.lab.run(1);
        }
        None
    }

    fn check_request(&mut self, index: usize, step: &Value) -> Result<(), String> {
        let is_already_sent = self.lab.held_requests.iter().any(|held| api_name(&held.request.body) == api(step));
        if !is_already_sent {
            self.trigger_request(index, step)?;
        }
        let held = self.wait_for(api(step)).ok_or_else(|| format!("nothing is sent, Kafka's sends {}", api(step)))?;
        check_eq("the request", api_name(&held.request.body), api(step))?;
        let body = &step["body"];
        match &held.request.body {
            RequestKind::JoinGroup(request) => check_join_group(request, body)?,
            RequestKind::SyncGroup(request) => check_sync_group(request, body)?,
            RequestKind::Heartbeat(request) => {
                check_eq("generation", i64::from(request.generation_id), int(&body["generationId"]))?;
                check_eq("member", &*request.member_id, crate::text(&body["memberId"]))?;
            }
            RequestKind::OffsetCommit(request) => check_offset_commit(request, body)?,
            RequestKind::LeaveGroup(request) => check_leave_group(request, body)?,
            _ => {}
        }
        self.pending_requests.push_back(held);
        Ok(())
    }

    /// Delivers the recorded response. Returns `false` if it never arrived, or arrived in an order that a connection
    /// can't produce.
    fn deliver_response(&mut self, index: usize, step: &Value) -> Result<bool, String> {
        let body = &step["body"];
        let is_next = |held: &mut HeldCoordinatorRequest| api_name(&held.request.body) == api(step) && !body.is_null();
        let Some(held) = self.pending_requests.pop_front_if(is_next) else { return Ok(false) };
        // The next join reason shows that this recorded response was really a disconnect.
        let next = self.steps[index + 1..].iter().find(|step| step["send"] == "JOIN_GROUP");
        if next.is_some_and(|next| next["body"]["reason"] == "rebalance failed due to DisconnectException") {
            self.lab.reset_connection(&held);
            return Ok(true);
        }
        let error = body["error"].as_str().map(error);
        let response = match &held.request.body {
            RequestKind::JoinGroup(request) => ResponseKind::JoinGroup(join_group_response(request, body, error)),
            RequestKind::SyncGroup(request) => ResponseKind::SyncGroup(
                SyncGroupResponse::default()
                    .with_error_code(error.unwrap_or(ErrorCode::NONE).0)
                    .with_protocol_type(request.protocol_type.clone())
                    .with_protocol_name(request.protocol_name.clone())
                    .with_assignment(json::bytes(&body["assignment"])),
            ),
            RequestKind::OffsetCommit(_) => {
                let partition = &body["topics"][0]["partitions"][0]["error"];
                self.lab.respond_with_error(&held, partition.as_str().map_or(ErrorCode::NONE, self::error));
                return Ok(true);
            }
            _ => {
                self.lab.respond_with_error(&held, error.unwrap_or(ErrorCode::NONE));
                return Ok(true);
            }
        };
        self.lab.respond_with(&held, response);
        Ok(true)
    }

    /// Checks for a rebalance listener call, either immediately or when the consumer closes.
    fn check_callback(&mut self, index: usize, listener: &str, partitions: &Value) -> Result<(), String> {
        let names =
            |partitions: &[TopicPartition]| partitions.iter().map(TopicPartition::to_string).collect::<Vec<_>>();
        let expected: Vec<String> =
            partitions.as_array().into_iter().flatten().map(|tp| crate::text(tp).to_owned()).collect();
        let as_callback = |fact: &Fact| match fact {
            Fact::PartitionsAssigned { added, .. } => Some(("on_partitions_assigned", names(added))),
            Fact::PartitionsRevoked { partitions, .. } => Some(("on_partitions_revoked", names(partitions))),
            Fact::PartitionsLost { partitions, .. } => Some(("on_partitions_lost", names(partitions))),
            _ => None,
        };
        let mut actual = self.lab.facts.iter().filter_map(as_callback).nth(self.callbacks_checked);
        if actual.is_none() {
            if let Some(next) = self.steps[index..].iter().find(|step| !step["send"].is_null()) {
                self.trigger_request(index, next)?;
            }
            for _ in 0..CLOSE_TIMEOUT_MS / 10 {
                self.lab.run(10);
                actual = self.lab.facts.iter().filter_map(as_callback).nth(self.callbacks_checked);
                if actual.is_some() {
                    break;
                }
            }
        }
        self.callbacks_checked += 1;
        let (callback, mut partitions) =
            actual.ok_or_else(|| format!("the listener is not told: {listener} {expected:?}"))?;
        partitions.sort_unstable();
        check_eq("the listener's call", (callback, partitions), (listener, expected))
    }
}

fn api_name(request: &RequestKind) -> &'static str {
    match request {
        RequestKind::JoinGroup(_) => "JOIN_GROUP",
        RequestKind::SyncGroup(_) => "SYNC_GROUP",
        RequestKind::Heartbeat(_) => "HEARTBEAT",
        RequestKind::OffsetCommit(_) => "OFFSET_COMMIT",
        RequestKind::LeaveGroup(_) => "LEAVE_GROUP",
        _ => "another",
    }
}

fn error(name: &str) -> ErrorCode {
    let all = (-1..=200).map(ErrorCode);
    all.into_iter().find(|code| code.name() == name).unwrap_or_else(|| panic!("no error {name}"))
}

fn check_join_group(request: &JoinGroupRequest, expected: &Value) -> Result<(), String> {
    check_eq("member", &*request.member_id, crate::text(&expected["memberId"]))?;
    check_eq("instance", request.group_instance_id.as_deref(), expected["groupInstanceId"].as_str())?;
    check_eq("session timeout", i64::from(request.session_timeout_ms), int(&expected["sessionTimeoutMs"]))?;
    check_eq("rebalance timeout", i64::from(request.rebalance_timeout_ms), int(&expected["rebalanceTimeoutMs"]))?;
    check_eq("protocol type", &*request.protocol_type, crate::text(&expected["protocolType"]))?;
    check_eq("reason", request.reason.as_deref(), expected["reason"].as_str())?;
    let actual = subscription(&request.protocols[0].metadata);
    let expected = subscription(&json::bytes(&expected["protocols"][0]["metadata"]));
    let sorted = |subscription: &Subscription| {
        let mut topics: Vec<String> = subscription.topics.iter().map(|topic| topic.to_string()).collect();
        topics.sort_unstable();
        topics
    };
    check_eq("topics", sorted(&actual), sorted(&expected))?;
    check_eq("owned partitions", &actual.owned_partitions, &expected.owned_partitions)?;
    check_eq("generation of the owned", actual.generation_id, expected.generation_id)
}

fn check_sync_group(request: &SyncGroupRequest, expected: &Value) -> Result<(), String> {
    check_eq("generation", i64::from(request.generation_id), int(&expected["generationId"]))?;
    check_eq("member", &*request.member_id, crate::text(&expected["memberId"]))?;
    check_eq("instance", request.group_instance_id.as_deref(), expected["groupInstanceId"].as_str())?;
    let expected_assignments = expected["assignments"].as_array().map_or(&[][..], Vec::as_slice);
    // The test's assignor may return no assignments at all.
    if expected_assignments.is_empty() {
        return Ok(());
    }
    let members: Vec<&str> = request.assignments.iter().map(|assignment| &*assignment.member_id).collect();
    check_eq("members assigned to", members, expected_assignments.iter().map(|a| crate::text(&a["memberId"])).collect())
}

fn check_offset_commit(request: &OffsetCommitRequest, body: &Value) -> Result<(), String> {
    check_eq("generation", i64::from(request.generation_id_or_member_epoch), int(&body["generationIdOrMemberEpoch"]))?;
    check_eq("member", &*request.member_id, crate::text(&body["memberId"]))?;
    check_eq("instance", request.group_instance_id.as_deref(), body["groupInstanceId"].as_str())?;
    let mut actual = Vec::new();
    for topic in &request.topics {
        actual.extend(
            topic.partitions.iter().map(|p| (topic.name.to_string(), p.partition_index.into(), p.committed_offset)),
        );
    }
    let mut expected = Vec::new();
    for topic in body["topics"].as_array().into_iter().flatten() {
        for p in topic["partitions"].as_array().into_iter().flatten() {
            let name = crate::text(&topic["name"]).to_owned();
            expected.push((name, int(&p["partitionIndex"]), int(&p["committedOffset"])));
        }
    }
    check_eq("offsets", actual, expected)
}

fn check_leave_group(request: &LeaveGroupRequest, body: &Value) -> Result<(), String> {
    let (actual, expected) = (&request.members[0], &body["members"][0]);
    check_eq("member", &*actual.member_id, crate::text(&expected["memberId"]))?;
    check_eq("instance", actual.group_instance_id.as_deref(), expected["groupInstanceId"].as_str())?;
    check_eq("reason", actual.reason.as_deref(), expected["reason"].as_str())
}

/// Builds the recorded JoinGroup response, using the protocol that our consumer offers.
fn join_group_response(request: &JoinGroupRequest, body: &Value, error: Option<ErrorCode>) -> JoinGroupResponse {
    let member = |member: &Value| {
        JoinGroupResponseMember::default()
            .with_member_id(text(crate::text(&member["memberId"])))
            .with_group_instance_id(member["groupInstanceId"].as_str().map(text))
            .with_metadata(json::bytes(&member["metadata"]))
    };
    JoinGroupResponse::default()
        .with_error_code(error.unwrap_or(ErrorCode::NONE).0)
        .with_generation_id(int(&body["generationId"]) as i32)
        .with_protocol_type(Some(request.protocol_type.clone()))
        .with_protocol_name(Some(request.protocols[0].name.clone()))
        .with_leader(text(crate::text(&body["leader"])))
        .with_skip_assignment(body["skipAssignment"] == true)
        .with_member_id(text(crate::text(&body["memberId"])))
        .with_members(body["members"].as_array().into_iter().flatten().map(member).collect())
}
