//! A worker's group membership (`WorkerCoordinator`). Workers form a classic group with the protocol type `connect`.

use super::assignor::{Assignor, WorkerLoad};
use super::config::WorkerConfig;
use super::protocol::{Assignment, JobId, PROTOCOLS, WorkerState};
use super::stores::Stores;
use crate::base::{Endpoint, SimDuration, SimTime, Sort, earlier};
use crate::machine::{ConnectFact, Ctx, Input};
use crate::network::{Limits, NetEvent, NetworkClient, NetworkConfig, NodeId};
use crate::wire::messages::join_group_request::JoinGroupRequestProtocol;
use crate::wire::messages::leave_group_request::MemberIdentity;
use crate::wire::messages::sync_group_request::SyncGroupRequestAssignment;
use crate::wire::messages::{
    FindCoordinatorRequest, GroupId, HeartbeatRequest, JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest,
    SyncGroupRequest,
};
use crate::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind, StrBytes};
use std::sync::Arc;

/// `retry.backoff.ms`.
const BACKOFF: SimDuration = SimDuration::from_millis(100);
/// Added to the rebalance timeout to get the JoinGroup request timeout.
const JOIN_GROUP_TIMEOUT_LAPSE: SimDuration = SimDuration::from_secs(5);
/// A reserved node ID that gives the coordinator a dedicated connection.
const COORDINATOR: NodeId = i32::MAX;

#[derive(Clone, Debug)]
pub(super) struct Member {
    config: Arc<WorkerConfig>,
    url: String,
    net: NetworkClient<()>,
    bootstrap: Vec<Endpoint>,
    /// Selects the bootstrap server to send FindCoordinator to.
    bootstrap_index: usize,
    coordinator: Option<Endpoint>,
    /// When the search for the coordinator started.
    lookup_started_at: Option<SimTime>,
    stage: Stage,
    /// Whether a request is in flight. There's never more than one.
    is_request_in_flight: bool,
    not_before: SimTime,
    id: StrBytes,
    generation: i32,
    /// The last generation in which this worker received an assignment.
    completed_generation: i32,
    /// The last assignment, extended to list all of the worker's jobs.
    allocation: Option<Assignment>,
    rejoin_at: Option<SimTime>,
    heartbeat_at: SimTime,
    last_response_at: SimTime,
    assignor: Assignor,
    wake_at: Option<SimTime>,
}

#[derive(Clone, Debug)]
enum Stage {
    Joining,
    /// Joined, but not synced yet.
    Joined(Box<JoinGroupResponse>),
    Stable,
    Leaving,
    Left,
}

impl Member {
    pub(super) fn new(name: &str, url: String, config: Arc<WorkerConfig>, bootstrap: Vec<Endpoint>) -> Self {
        Self {
            config,
            url,
            net: NetworkClient::new(NetworkConfig::new(name)),
            bootstrap,
            bootstrap_index: 0,
            coordinator: None,
            lookup_started_at: None,
            stage: Stage::Joining,
            is_request_in_flight: false,
            not_before: SimTime::ZERO,
            id: StrBytes::default(),
            generation: -1,
            completed_generation: -1,
            allocation: None,
            rejoin_at: None,
            heartbeat_at: SimTime::ZERO,
            last_response_at: SimTime::ZERO,
            assignor: Assignor::default(),
            wake_at: None,
        }
    }

    /// Returns the connectors and tasks assigned to this worker.
    pub(super) fn assigned_jobs(&self) -> &[JobId] {
        self.allocation.as_ref().map_or(&[], |allocation| &allocation.assigned)
    }

    /// Returns the assignment, unless a rebalance is in progress or due.
    pub(super) fn stable_assignment(&self, now: SimTime) -> Option<&Assignment> {
        let is_stable = matches!(self.stage, Stage::Stable) && self.rejoin_at.is_none_or(|at| at > now);
        self.allocation.as_ref().filter(|_| is_stable)
    }

    pub(super) fn is_rebalancing(&self) -> bool {
        matches!(self.stage, Stage::Joining | Stage::Joined(_))
    }

    pub(super) fn is_leader(&self) -> bool {
        self.allocation.as_ref().is_some_and(|allocation| allocation.leader == self.id.as_str())
    }

    /// Returns when a lost worker's jobs will be reassigned, if they're waiting.
    pub(super) fn delayed_until(&self) -> Option<SimTime> {
        self.rejoin_at.filter(|_| self.allocation.as_ref().is_some_and(|allocation| allocation.delay_ms > 0))
    }

    pub(super) fn completed_generation(&self) -> i32 {
        self.completed_generation
    }

    pub(super) fn rejoin(&mut self, now: SimTime) {
        self.rejoin_at = Some(now);
    }

    /// Starts leaving the group, and returns whether that has finished.
    pub(super) fn leave(&mut self, ctx: &mut Ctx<'_>) -> bool {
        if !matches!(self.stage, Stage::Leaving | Stage::Left) {
            // A pending JoinGroup would block LeaveGroup.
            if std::mem::take(&mut self.is_request_in_flight) {
                self.net.close(ctx);
            }
            self.stage = if self.id.is_empty() { Stage::Left } else { Stage::Leaving };
        }
        matches!(self.stage, Stage::Left)
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        earlier(self.net.next_deadline(), self.wake_at)
    }

    /// Handles any of the process's inputs.
    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        if input.connection().is_some_and(|conn| !self.net.owns(conn)) {
            return;
        }
        for event in self.net.handle(input.clone(), ctx) {
            match event {
                NetEvent::Response(_, (), response) => {
                    self.is_request_in_flight = false;
                    self.last_response_at = ctx.now();
                    self.handle_response(&response.body, ctx);
                }
                NetEvent::Failed(..) => self.is_request_in_flight = false,
                NetEvent::Disconnected(COORDINATOR) => self.lose_coordinator(ctx),
                NetEvent::Disconnected(_) => self.bootstrap_index += 1,
            }
        }
    }

    fn lose_coordinator(&mut self, ctx: &mut Ctx<'_>) {
        if self.coordinator.take().is_some() {
            self.net.disconnect(COORDINATOR, ctx);
            self.is_request_in_flight = false;
            self.not_before = ctx.after(BACKOFF);
            self.lookup_started_at.get_or_insert(ctx.now());
        }
        if matches!(self.stage, Stage::Joined(_)) {
            self.stage = Stage::Joining;
        }
    }

    fn handle_response(&mut self, body: &ResponseKind, ctx: &mut Ctx<'_>) {
        match body {
            ResponseKind::FindCoordinator(body) => match body.coordinators.first().filter(|it| it.error_code == 0) {
                Some(found) => {
                    self.coordinator = Some(Endpoint { host: found.host.as_str().into(), port: found.port as u16 })
                }
                None => self.not_before = ctx.after(BACKOFF),
            },
            ResponseKind::JoinGroup(body) => match ErrorCode(body.error_code) {
                ErrorCode::MEMBER_ID_REQUIRED => self.id = body.member_id.clone(),
                ErrorCode::NONE => {
                    self.id = body.member_id.clone();
                    self.generation = body.generation_id;
                    self.stage = Stage::Joined(Box::new(body.clone()));
                }
                error => self.handle_error(error, ctx),
            },
            ResponseKind::SyncGroup(body) => {
                self.stage = Stage::Joining;
                match Assignment::decode(&body.assignment).filter(|_| body.error_code == 0) {
                    Some(assignment) => self.apply_assignment(assignment, ctx),
                    None => self.handle_error(ErrorCode(body.error_code), ctx),
                }
            }
            ResponseKind::Heartbeat(body) if body.error_code != 0 => self.handle_error(ErrorCode(body.error_code), ctx),
            ResponseKind::LeaveGroup(_) => self.stage = Stage::Left,
            _ => {}
        }
    }

    fn handle_error(&mut self, error: ErrorCode, ctx: &mut Ctx<'_>) {
        match error {
            ErrorCode::NOT_COORDINATOR | ErrorCode::COORDINATOR_NOT_AVAILABLE => self.lose_coordinator(ctx),
            ErrorCode::REBALANCE_IN_PROGRESS | ErrorCode::ILLEGAL_GENERATION => self.rejoin(ctx.now()),
            ErrorCode::UNKNOWN_MEMBER_ID => (self.id, self.stage) = (StrBytes::default(), Stage::Joining),
            ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => self.not_before = ctx.after(BACKOFF),
            _ => {
                ctx.fact(
                    ConnectFact::Trouble { message: format!("cannot join its group: {}", error.message()) }.into(),
                );
                self.not_before = ctx.after(self.config.duration("session.timeout.ms"));
            }
        }
    }

    fn apply_assignment(&mut self, assignment: Assignment, ctx: &mut Ctx<'_>) {
        let names = |jobs: &[JobId]| jobs.iter().map(ToString::to_string).collect();
        let delay = SimDuration::from_millis(assignment.delay_ms.max(0) as u64);
        let (assigned, revoked) = (names(&assignment.assigned), names(&assignment.revoked));
        ctx.fact(ConnectFact::Assigned { generation: self.generation, assigned, revoked, delay }.into());
        let kept = self.assigned_jobs().iter().filter(|job| !assignment.revoked.contains(job));
        let mut assigned: Vec<JobId> = assignment.assigned.iter().chain(kept).cloned().collect();
        assigned.order_by(|a, b| a.connector.cmp(&b.connector));
        if !assignment.revoked.is_empty() {
            self.rejoin(ctx.now());
        } else if delay > SimDuration::ZERO {
            self.rejoin_at.get_or_insert(ctx.after(delay));
        }
        self.allocation = Some(Assignment { assigned, revoked: Vec::new(), ..assignment });
        self.stage = Stage::Stable;
        self.completed_generation = self.generation;
        self.heartbeat_at = ctx.after(self.config.duration("heartbeat.interval.ms"));
    }

    /// Returns whether `at` has passed. If not, schedules a wakeup for then.
    fn is_due(&mut self, at: SimTime, ctx: &Ctx<'_>) -> bool {
        if at > ctx.now() {
            self.wake_at = earlier(self.wake_at, Some(at));
        }
        at <= ctx.now()
    }

    /// Sends any request that is due. `may_join` delays rejoining until the worker has stopped its revoked jobs.
    pub(super) fn drive(&mut self, stores: &Stores, may_join: bool, ctx: &mut Ctx<'_>) {
        self.wake_at = None;
        self.check_coordinator(ctx);
        if matches!(self.stage, Stage::Stable) && self.rejoin_at.is_some_and(|at| self.is_due(at, ctx)) && may_join {
            self.stage = Stage::Joining;
        }
        if self.is_request_in_flight || matches!(self.stage, Stage::Left) || !self.is_due(self.not_before, ctx) {
            return;
        }
        let index = self.bootstrap_index % self.bootstrap.len();
        let (node, endpoint) = match &self.coordinator {
            Some(endpoint) => (COORDINATOR, endpoint),
            None => (index as NodeId, &self.bootstrap[index]),
        };
        if !self.net.ready(node, endpoint, ctx) {
            self.wake_at = earlier(self.wake_at, self.net.retry_at(node));
            return;
        }
        let Some((api, request)) = self.next_request(stores, may_join, ctx) else { return };
        let join_timeout = self.config.duration("rebalance.timeout.ms") + JOIN_GROUP_TIMEOUT_LAPSE;
        let limits = Limits { timeout: (api == ApiKey::JoinGroup).then_some(join_timeout), version: None };
        self.net.send_with(limits, node, api, Some(()), ctx, |_| request);
        self.is_request_in_flight = true;
    }

    /// Drops the assignment if the coordinator stays unreachable, because the jobs may have been reassigned.
    fn check_coordinator(&mut self, ctx: &mut Ctx<'_>) {
        if self.coordinator.is_some() {
            let session_deadline = self.last_response_at + self.config.duration("session.timeout.ms");
            if matches!(self.stage, Stage::Stable) && self.is_due(session_deadline, ctx) {
                self.lose_coordinator(ctx);
            } else if self.net.in_flight(COORDINATOR).is_some() {
                self.lookup_started_at = None;
            }
        }
        let discovery_timeout = self.config.duration("heartbeat.interval.ms");
        if self.allocation.is_some()
            && self.lookup_started_at.is_some_and(|since| self.is_due(since + discovery_timeout, ctx))
        {
            ctx.fact(
                ConnectFact::Trouble { message: "cannot reach its coordinator and stops its tasks".into() }.into(),
            );
            self.allocation = None;
            self.rejoin(ctx.now());
        }
    }

    fn next_request(&mut self, stores: &Stores, may_join: bool, ctx: &Ctx<'_>) -> Option<(ApiKey, RequestKind)> {
        let group = GroupId(StrBytes::from_string(self.config.string("group.id").to_owned()));
        if self.coordinator.is_none() {
            let request = FindCoordinatorRequest::default().with_coordinator_keys(vec![group.0]);
            return Some((ApiKey::FindCoordinator, request.into()));
        }
        Some(match self.stage.clone() {
            Stage::Joining if may_join => (ApiKey::JoinGroup, self.join_request(stores).with_group_id(group).into()),
            Stage::Joined(joined) => {
                (ApiKey::SyncGroup, self.sync_request(&joined, stores, ctx)?.with_group_id(group).into())
            }
            Stage::Stable if self.is_due(self.heartbeat_at, ctx) => {
                self.heartbeat_at = ctx.after(self.config.duration("heartbeat.interval.ms"));
                let request = HeartbeatRequest::default().with_group_id(group).with_generation_id(self.generation);
                (ApiKey::Heartbeat, request.with_member_id(self.id.clone()).into())
            }
            Stage::Leaving => {
                let reason = Some(StrBytes::from_static_str("the consumer is being closed"));
                let member = MemberIdentity::default().with_member_id(self.id.clone()).with_reason(reason);
                (
                    ApiKey::LeaveGroup,
                    LeaveGroupRequest::default().with_group_id(group).with_members(vec![member]).into(),
                )
            }
            _ => return None,
        })
    }

    fn join_request(&mut self, stores: &Stores) -> JoinGroupRequest {
        self.rejoin_at = None;
        let state = WorkerState {
            url: self.url.clone(),
            config_offset: stores.config_offset,
            allocation: self.allocation.clone(),
        };
        let protocol = |(name, version)| {
            let name = StrBytes::from_static_str(name);
            JoinGroupRequestProtocol::default().with_name(name).with_metadata(state.encode(version))
        };
        JoinGroupRequest::default()
            .with_session_timeout_ms(self.config.number("session.timeout.ms"))
            .with_rebalance_timeout_ms(self.config.number("rebalance.timeout.ms"))
            .with_member_id(self.id.clone())
            .with_protocol_type(StrBytes::from_static_str("connect"))
            .with_protocols(PROTOCOLS.map(protocol).into())
    }

    /// Builds the SyncGroup request. Returns `None` if this worker is the leader and is behind another member in the
    /// config topic.
    fn sync_request(&mut self, joined: &JoinGroupResponse, stores: &Stores, ctx: &Ctx<'_>) -> Option<SyncGroupRequest> {
        let (leader, leader_url) = (self.id.to_string(), self.url.clone());
        let template = Assignment { leader, leader_url, config_offset: stores.config_offset, ..Assignment::default() };
        let mut loads = Vec::new();
        for member in &joined.members {
            let state = WorkerState::decode(&member.metadata).unwrap_or_default();
            if state.config_offset > stores.config_offset {
                return None;
            }
            let jobs = state.allocation.map(|allocation| allocation.assigned).unwrap_or_default();
            loads.push(WorkerLoad { member: member.member_id.to_string(), jobs, assignment: template.clone() });
        }
        loads.order_by(|a, b| a.member.cmp(&b.member));
        if !loads.is_empty() {
            let time = (ctx.now(), self.config.duration("scheduled.rebalance.max.delay.ms"));
            self.assignor.assign(
                &mut loads,
                &stores.configured_jobs(),
                (self.completed_generation, self.generation),
                time,
            );
        }
        let assignment = |mut load: WorkerLoad| {
            load.assignment.assigned.order_by(Ord::cmp);
            load.assignment.revoked.order_by(Ord::cmp);
            let (member, bytes) = (StrBytes::from_string(load.member), load.assignment.encode(PROTOCOLS[0].1));
            SyncGroupRequestAssignment::default().with_member_id(member).with_assignment(bytes)
        };
        let request = SyncGroupRequest::default()
            .with_generation_id(self.generation)
            .with_member_id(self.id.clone())
            .with_protocol_type(joined.protocol_type.clone())
            .with_protocol_name(joined.protocol_name.clone());
        Some(request.with_assignments(loads.into_iter().map(assignment).collect()))
    }
}
