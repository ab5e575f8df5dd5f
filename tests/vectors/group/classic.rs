//! `group_coordinator_classic`: step-by-step requests and clock advances, with every response and resulting group
//! state.
//!
//! New members get the same random IDs as in Kafka's test, so states and responses are compared directly. The exception
//! is the leader's member list, which Kafka returns in hash order. A step's writes stay unacknowledged until the entry
//! acknowledges them, either explicitly or through a later state. In the meantime, Kafka's runtime (which its test
//! doesn't use) holds back responses that are ready. Those must arrive by the end of the entry.

use super::json::{self, bytes};
use super::lab::{Lab, config, context, empty_group, error};
use crate::{check_eq, int, text};
use kafka_terrarium::base::{SimDuration, SimTime};
use kafka_terrarium::broker::group::{GroupResponse, RequestContext};
use kafka_terrarium::wire::StrBytes;
use kafka_terrarium::wire::messages::*;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let steps = super::steps(entry);
    let (first, group_id) = (&steps[0]["state_before"], &steps[0]["request"]["groupId"]);
    // A group that exists at the start has no members.
    let records: Vec<_> = (!first.is_null()).then(|| empty_group(group_id)).into_iter().collect();
    let lab = Lab::new(config(&entry["input"]["configs"]), &records);
    let mut replay = Replay { lab, held_back: BTreeMap::new(), deferred_steps: Vec::new(), is_made_stable: false };
    for (number, step) in steps.iter().enumerate() {
        let group_id = step["request"].get("groupId").unwrap_or(group_id);
        replay.step(step, group_id).map_err(|error| format!("step {number}, {}: {error}", step["op"]))?;
    }
    replay.lab.commit_all();
    if entry.get("truncated_after_steps").is_none() && !replay.deferred_steps.is_empty() {
        // Responses after the last step come from unloading the coordinator, which isn't recorded as a step.
        replay.lab.unload();
        replay.check_deferred()?;
    }
    replay.held_back.iter().try_for_each(|(request, expected)| check_response(&replay.lab, *request, expected))
}

struct Replay<'a> {
    lab: Lab,
    /// Responses that are waiting for earlier writes.
    held_back: BTreeMap<u64, &'a Value>,
    /// Steps that declare a deferred response. They can appear before or after the step that produces it.
    deferred_steps: Vec<&'a Value>,
    /// Whether Kafka's test forced the group to be stable before its members synced. We sync the leader instead, and
    /// stop comparing the pending sync members.
    is_made_stable: bool,
}

impl<'a> Replay<'a> {
    fn step(&mut self, step: &'a Value, group_id: &Value) -> Result<(), String> {
        if step["op"] == "expect_deferred_response" {
            self.deferred_steps.push(step);
            return Ok(());
        }
        if let Some(t) = step["t"].as_i64() {
            self.lab.now = SimTime(t as u64 * 1_000);
        }
        if let Some(before) = step.get("state_before") {
            if self.state(group_id) != *before {
                self.lab.commit_all();
            }
            if before["state"] == "Stable" && self.state(group_id)["state"] == "CompletingRebalance" {
                self.make_stable(group_id);
            } else {
                self.check_state(group_id, before)?;
            }
        }
        self.apply_step(step, group_id)?;
        self.check_deferred()
    }

    fn apply_step(&mut self, step: &'a Value, group_id: &Value) -> Result<(), String> {
        let expected = &step["expected"];
        match text(&step["op"]) {
            "advance_time" => {
                self.lab.now += SimDuration::from_millis(int(&step["ms"]) as u64);
                self.lab.turn(None, |shard, turn| shard.poll(turn));
                let groups = expected["groups_after"].as_object().ok_or("no groups after")?;
                groups.iter().try_for_each(|(id, state)| self.check_state(&json!(id), state))
            }
            "log_append_completes" => {
                // The entry records the state from before this step.
                self.check_state(group_id, &expected["state_after"])?;
                match step["for_request"].as_u64() {
                    Some(request) => self.lab.complete(request, step.get("append_error").map(error))?,
                    // A timer made these writes.
                    None => self.lab.commit_all(),
                }
                Ok(())
            }
            op => self.replay_request(op, step, group_id),
        }
    }

    /// Checks that the deferred responses declared since the last step arrived at the expected times.
    fn check_deferred(&mut self) -> Result<(), String> {
        for step in std::mem::take(&mut self.deferred_steps) {
            let request = int(&step["for_request"]) as u64;
            check_response(&self.lab, request, &step["expected"]["response"])?;
            check_eq("when it was answered", self.lab.response_times_ms[&request], int(&step["t"]))?;
        }
        Ok(())
    }

    fn state(&self, group_id: &Value) -> Value {
        json::group(self.lab.shard.group(&str_bytes(group_id)))
    }

    fn check_state(&self, group_id: &Value, expected: &Value) -> Result<(), String> {
        let mut expected = expected.clone();
        if let Some(state) = expected.as_object_mut().filter(|_| self.is_made_stable) {
            state.remove("pending_sync_members");
        }
        json::check_fields("state", &self.state(group_id), &expected)
    }

    /// Makes the group stable by syncing the leader with an empty assignment.
    fn make_stable(&mut self, group_id: &Value) {
        let state = self.state(group_id);
        let request = SyncGroupRequest::default()
            .with_group_id(GroupId(str_bytes(group_id)))
            .with_generation_id(int(&state["generation"]) as i32)
            .with_member_id(str_bytes(&state["leader"]));
        let context = context(u64::MAX, &json!(3), "client");
        self.lab.turn(Some(u64::MAX), |shard, turn| shard.sync_group(turn, &context, &request));
        self.lab.commit_all();
        self.is_made_stable = true;
    }

    fn replay_request(&mut self, op: &str, step: &'a Value, group_id: &Value) -> Result<(), String> {
        let (expected, request) = (&step["expected"], int(&step["request_id"]) as u64);
        let client_id = self.reuse_member_id(step);
        let context = context(request, &step["api_version"], &client_id);
        dispatch_request(&mut self.lab, op, &context, &step["request"]);
        self.check_state(group_id, &expected["state_after"])?;
        if expected["response"] == "deferred" {
            return check_eq("answered", self.lab.responses.contains_key(&request), false);
        }
        if let Some(records) = expected["log_records"].as_array() {
            let actual = self.lab.records_json(request).into_iter().map(|(_, value)| value.is_null());
            let recorded = records.iter().map(|record| record["tombstone"] == true);
            check_eq("records (tombstones)", actual.collect::<Vec<_>>(), recorded.collect())?;
        }
        // The service turns the coordinator's exceptions into responses.
        let expected = if expected["response"].is_null() { expected } else { &expected["response"] };
        if !self.lab.responses.contains_key(&request) && matches!(op, "heartbeat" | "leave_group") {
            self.held_back.insert(request, expected);
            return Ok(());
        }
        check_response(&self.lab, request, expected)
    }

    /// Reuses the member ID that Kafka generated in a step, if any. Returns its client ID prefix.
    fn reuse_member_id(&mut self, step: &Value) -> String {
        let member_ids = |state: &Value| -> BTreeSet<String> {
            let members = state["members"].as_object().into_iter().flat_map(|members| members.keys().cloned());
            let pending = state["pending_join_members"].as_array().into_iter().flatten();
            members.chain(pending.map(|id| text(id).to_string())).collect()
        };
        let before = member_ids(&step["state_before"]);
        let Some(generated_id) =
            member_ids(&step["expected"]["state_after"]).into_iter().find(|id| !before.contains(id))
        else {
            return "client".into();
        };
        let (client_id, uuid) = generated_id.split_at(generated_id.len() - 36);
        // A pending member already has its ID when it joins.
        if let Ok(uuid) = uuid.parse::<Uuid>() {
            self.lab.next_member_id.0 = uuid;
        }
        client_id.trim_end_matches('-').to_string()
    }
}

fn check_response(lab: &Lab, request: u64, expected: &Value) -> Result<(), String> {
    let response = lab.responses.get(&request).ok_or_else(|| format!("request {request} is not answered"))?;
    let mut expected = expected.clone();
    let mut actual = json::response(response);
    if expected.get("throws").is_some() {
        // A coordinator exception becomes the error of the response, or of each leaving member.
        let is_leave = matches!(response, GroupResponse::Leave(_));
        let errors =
            if is_leave { actual["members"].as_array().into_iter().flatten().collect() } else { vec![&actual] };
        return errors.iter().try_for_each(|actual| json::check_fields("error", &actual["error"], &expected["error"]));
    }
    if matches!(response, GroupResponse::Join(_)) {
        if expected["protocolName"] == "" {
            expected["protocolName"] = Value::Null;
        }
        for side in [&mut actual, &mut expected] {
            let members = side["members"].as_array_mut();
            if let Some(members) = members {
                members.sort_by_key(|member| member["memberId"].to_string());
            }
        }
    }
    json::check_fields(&format!("answer to request {request}"), &actual, &expected)
}

fn str_bytes(value: &Value) -> StrBytes {
    StrBytes::from_string(text(value).to_string())
}

fn optional(value: &Value) -> Option<StrBytes> {
    (!value.is_null()).then(|| str_bytes(value))
}

fn list<T>(value: &Value, read: impl FnMut(&Value) -> T) -> Vec<T> {
    value.as_array().map_or(Vec::new(), |list| list.iter().map(read).collect())
}

pub(super) fn dispatch_request(lab: &mut Lab, op: &str, context: &RequestContext, request: &Value) {
    let id = Some(context.token.0);
    match op {
        "join_group" => {
            let request = join_request(request);
            lab.turn(id, |shard, turn| shard.join_group(turn, context, &request));
        }
        "sync_group" => {
            let request = sync_request(request);
            // `KafkaApis` ensures that only older request versions omit the protocol type and name.
            let omits_protocol = request.protocol_type.is_none() || request.protocol_name.is_none();
            let context = RequestContext { api_version: if omits_protocol { 4 } else { 5 }, ..context.clone() };
            lab.turn(id, |shard, turn| shard.sync_group(turn, &context, &request));
        }
        "heartbeat" => {
            let request = HeartbeatRequest::default()
                .with_group_id(GroupId(str_bytes(&request["groupId"])))
                .with_generation_id(int(&request["generationId"]) as i32)
                .with_member_id(str_bytes(&request["memberId"]))
                .with_group_instance_id(optional(&request["groupInstanceId"]));
            lab.turn(id, |shard, turn| shard.heartbeat(turn, context, &request));
        }
        "leave_group" => {
            let member = |member: &Value| {
                leave_group_request::MemberIdentity::default()
                    .with_member_id(str_bytes(&member["memberId"]))
                    .with_group_instance_id(optional(&member["groupInstanceId"]))
                    .with_reason(optional(&member["reason"]))
            };
            let request = LeaveGroupRequest::default()
                .with_group_id(GroupId(str_bytes(&request["groupId"])))
                .with_members(list(&request["members"], member));
            lab.turn(id, |shard, turn| shard.leave_group(turn, context, &request));
        }
        other => panic!("no such operation: {other}"),
    }
}

fn join_request(request: &Value) -> JoinGroupRequest {
    let protocol = |protocol: &Value| {
        join_group_request::JoinGroupRequestProtocol::default()
            .with_name(str_bytes(&protocol["name"]))
            .with_metadata(bytes(&protocol["metadata"]))
    };
    JoinGroupRequest::default()
        .with_group_id(GroupId(str_bytes(&request["groupId"])))
        .with_session_timeout_ms(int(&request["sessionTimeoutMs"]) as i32)
        .with_rebalance_timeout_ms(int(&request["rebalanceTimeoutMs"]) as i32)
        .with_member_id(str_bytes(&request["memberId"]))
        .with_group_instance_id(optional(&request["groupInstanceId"]))
        .with_protocol_type(str_bytes(&request["protocolType"]))
        .with_protocols(list(&request["protocols"], protocol))
        .with_reason(optional(&request["reason"]))
}

fn sync_request(request: &Value) -> SyncGroupRequest {
    let assignment = |assignment: &Value| {
        sync_group_request::SyncGroupRequestAssignment::default()
            .with_member_id(str_bytes(&assignment["memberId"]))
            .with_assignment(bytes(&assignment["assignment"]))
    };
    SyncGroupRequest::default()
        .with_group_id(GroupId(str_bytes(&request["groupId"])))
        .with_generation_id(int(&request["generationId"]) as i32)
        .with_member_id(str_bytes(&request["memberId"]))
        .with_group_instance_id(optional(&request["groupInstanceId"]))
        .with_protocol_type(optional(&request["protocolType"]))
        .with_protocol_name(optional(&request["protocolName"]))
        .with_assignments(list(&request["assignments"], assignment))
}
