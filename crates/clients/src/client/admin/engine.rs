//! Sends admin calls (`AdminClientRunnable`): picks nodes, keeps one request in flight per node, and retries with a
//! backoff until the deadline.
//!
//! Each call that a program makes is a numbered step. The client's own metadata calls run in between and aren't steps.

use super::call::{Call, CallPhase, CallState, Route, StartDelay};
use super::nodes::Nodes;
use super::throwable::Throwable;
use super::{Admin, AdminConfig};
use crate::base::{ConnId, SimDuration, SimTime, SortedMap, earlier, exponential_backoff};
use crate::client::exceptions::DISCONNECT;
use crate::machine::{Ctx, Input};
use crate::network::{Limits, NetEvent, NetworkClient, NetworkConfig, NodeId, connection_attempt};
use crate::wire::messages::MetadataRequest;
use crate::wire::{ApiKey, ApiRange, ErrorCode, Response, ResponseKind, negotiate};
use std::sync::Arc;

/// An admin client's state: its connections, its cluster metadata, and the calls that its program has made.
#[derive(Clone, Debug)]
pub struct AdminClient {
    pub(super) config: AdminConfig,
    net: NetworkClient<CallId>,
    nodes: Nodes,
    metadata_call: Option<CallState>,
    pub(super) steps: Vec<Step>,
    /// How many times each step has been repeated because it made no progress.
    pub(super) repeats: SortedMap<usize, u32>,
    /// For each node with waiting calls, the time by which it must be ready.
    ready_deadlines: SortedMap<NodeId, SimTime>,
    /// Whether a step has completed since the program last ran.
    has_completed_step: bool,
    /// When `poll` last ran.
    last_poll_at: SimTime,
}

/// A recorded step of a program.
#[derive(Clone, Debug)]
pub(super) enum Step {
    Call(Box<CallState>),
    /// A clock reading: the simulated time, and milliseconds since the Unix epoch.
    ClockReading(SimTime, i64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CallId {
    Metadata,
    Step(usize),
}

/// Returns the warning that Kafka's client logs, if this input refuses its connection to a bootstrap server.
pub fn refusal_warning(client: &AdminClient, input: &Input) -> Option<String> {
    let Input::Disconnected(conn) = input else { return None };
    let (id, endpoint) = connection_attempt(&client.net, *conn).filter(|(id, _)| *id < 0)?;
    let ip = if &*endpoint.host == "localhost" { "/127.0.0.1" } else { "" };
    let node = format!("node {id} ({}{ip}:{})", endpoint.host, endpoint.port);
    Some(format!("Connection to {node} could not be established. Node may not be available."))
}

impl AdminClient {
    pub fn new(config: AdminConfig) -> Self {
        let common = &config.common;
        let network = NetworkConfig {
            request_timeout: common.request_timeout,
            reconnect_backoff: common.reconnect_backoff,
            reconnect_backoff_max: common.reconnect_backoff_max(),
            // With one request in flight per node, later calls wait in the client, where they can still be reassigned.
            max_in_flight: 1,
            login: common.login().unwrap_or_default(),
            ..NetworkConfig::new(common.client_id.clone().unwrap_or_default())
        };
        let nodes = Nodes::new(&common.bootstrap, common.retry_backoff, common.metadata_max_age);
        Self {
            config,
            net: NetworkClient::new(network),
            nodes,
            metadata_call: None,
            steps: Vec::new(),
            repeats: SortedMap::new(),
            ready_deadlines: SortedMap::new(),
            has_completed_step: true,
            last_poll_at: SimTime::ZERO,
        }
    }

    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        for event in self.net.handle(input, ctx) {
            match event {
                NetEvent::Response(_, id, response) => self.handle_response(id, response, ctx),
                NetEvent::Failed(node, id, _) => self.handle_cancellation(id, node, ctx),
                NetEvent::Disconnected(node) => {
                    self.nodes.request_update();
                    self.unassign_calls(node);
                }
            }
        }
        if let Some(failure) = self.net.take_login_failure() {
            for id in self.call_ids_where(|state| matches!(state.phase, CallPhase::Pending)) {
                self.complete_call(id, Err(Throwable::of(failure.error, Some(&failure.message))), ctx);
            }
        }
        self.poll(ctx);
    }

    pub(super) fn endpoint(&self, node: NodeId) -> Option<crate::base::Endpoint> {
        self.nodes.endpoint(node).cloned()
    }

    /// Returns whether the program should run again because a step has completed.
    pub fn has_completed_step(&self) -> bool {
        self.has_completed_step
    }

    /// Runs a program from the start. `run` makes its calls through the `Admin` handle.
    pub fn run_program<T>(&mut self, ctx: &mut Ctx<'_>, run: impl FnOnce(&mut Admin<'_, '_>) -> T) -> T {
        self.has_completed_step = false;
        let result = run(&mut Admin { client: self, ctx, next_step: 0, leaders: SortedMap::new() });
        self.poll(ctx);
        result
    }

    /// Clears a finished program's steps so that the next program can start. Connections stay open.
    pub fn finish(&mut self) {
        self.steps.clear();
        self.repeats.clear();
        self.ready_deadlines.clear();
        self.has_completed_step = true;
    }

    /// Returns whether `conn` belongs to this client.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.net.owns(conn)
    }

    /// Closes all connections and drops all calls.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.net.close(ctx);
        self.steps = Vec::new();
        self.repeats.clear();
        self.metadata_call = None;
        self.ready_deadlines.clear();
    }

    pub fn next_deadline(&self) -> Option<SimTime> {
        let mut deadline = self.net.next_deadline();
        // Anything that was already due at the last `poll` is waiting for an event, not a timer.
        let mut wake_at = |time: SimTime| {
            if time > self.last_poll_at {
                deadline = earlier(deadline, Some(time));
            }
        };
        for (_, state) in self.unfinished_calls() {
            self.visit_wakeup_times(state, &mut wake_at);
        }
        for time in self.ready_deadlines.values() {
            wake_at(*time);
        }
        if self.metadata_call.is_none()
            && self.unfinished_calls().next().is_some()
            && let Some(time) = self.nodes.next_refresh_at()
        {
            wake_at(time);
        }
        deadline
    }

    /// Reports each time at which a call might be able to make progress.
    fn visit_wakeup_times(&self, state: &CallState, wake_at: &mut impl FnMut(SimTime)) {
        wake_at(expires_at(state));
        match state.phase {
            CallPhase::Pending => {
                wake_at(state.not_before);
                for time in self.nodes.ids().filter_map(|node| self.net.retry_at(node)) {
                    wake_at(time);
                }
            }
            CallPhase::ToSend(node) => {
                if let Some(time) = self.net.retry_at(node) {
                    wake_at(time);
                }
            }
            CallPhase::InFlight(..) | CallPhase::Done(_) => {}
        }
    }

    fn unfinished_calls(&self) -> impl Iterator<Item = (CallId, &CallState)> {
        let steps = self.steps.iter().enumerate().filter_map(|(number, step)| match step {
            Step::Call(state) if !state.is_done() => Some((CallId::Step(number), &**state)),
            _ => None,
        });
        self.metadata_call.iter().map(|state| (CallId::Metadata, state)).chain(steps)
    }

    fn call_ids_where(&self, predicate: impl Fn(&CallState) -> bool) -> Vec<CallId> {
        self.unfinished_calls().filter(|(_, state)| predicate(state)).map(|(id, _)| id).collect()
    }

    fn call_state_mut(&mut self, id: CallId) -> &mut CallState {
        match id {
            CallId::Metadata => self.metadata_call.as_mut().expect("a metadata call is in progress"),
            CallId::Step(number) => match &mut self.steps[number] {
                Step::Call(state) => state,
                step => panic!("expected a call, found {step:?}"),
            },
        }
    }

    /// Records a new call as the program's next step.
    pub(super) fn start(&mut self, call: Call, ctx: &mut Ctx<'_>) {
        let not_before = match call.delay {
            StartDelay::None => SimTime::ZERO,
            StartDelay::For(delay) => ctx.after(delay),
            StartDelay::Tick => ctx.after(SimDuration::from_millis(1)),
            StartDelay::Backoff => ctx.now() + self.backoff(call.tries, ctx),
        };
        let state = CallState::new(call, ctx.now(), self.config.default_api_timeout(), not_before);
        self.steps.push(Step::Call(Box::new(state)));
    }

    fn backoff(&self, failures: u32, ctx: &mut Ctx<'_>) -> SimDuration {
        let common = &self.config.common;
        exponential_backoff(failures, common.retry_backoff, common.retry_backoff_max, ctx.rng())
    }

    /// Advances every call as far as possible.
    fn poll(&mut self, ctx: &mut Ctx<'_>) {
        self.expire_calls(ctx);
        self.assign_nodes(ctx);
        self.fetch_metadata(ctx);
        self.send_ready(ctx);
        self.last_poll_at = ctx.now();
    }

    /// Fails calls that weren't sent before their deadline.
    fn expire_calls(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        for id in
            self.call_ids_where(|state| expires_at(state) <= now && !matches!(state.phase, CallPhase::InFlight(..)))
        {
            let state = self.call_state_mut(id);
            let reason = match state.phase {
                CallPhase::ToSend(_) => "Timed out waiting to send the call.",
                _ => "Timed out waiting for a node assignment.",
            };
            let message = format!("{reason} Call: {}", state.call.name);
            self.fail(id, Throwable::of(ErrorCode::REQUEST_TIMED_OUT, Some(&message)), ctx);
        }
    }

    /// Assigns nodes to pending calls.
    fn assign_nodes(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        for id in self.call_ids_where(|state| matches!(state.phase, CallPhase::Pending) && state.not_before <= now) {
            let route = self.call_state_mut(id).call.route;
            if let Some(node) = self.node_for(id, route, ctx) {
                self.call_state_mut(id).phase = CallPhase::ToSend(node);
            }
        }
    }

    fn node_for(&mut self, id: CallId, route: Route, ctx: &mut Ctx<'_>) -> Option<NodeId> {
        if id == CallId::Metadata {
            return self.least_loaded(ctx).or_else(|| self.rebootstrap(ctx));
        }
        let node = match route {
            _ if !self.nodes.has_discovered_brokers() => None,
            Route::LeastLoaded => return self.least_loaded(ctx),
            Route::Controller => self.nodes.controller(),
            Route::Broker(node) => Some(node).filter(|node| self.nodes.endpoint(*node).is_some()),
        };
        if node.is_none() {
            self.nodes.request_update();
        }
        node
    }

    /// Falls back to the bootstrap servers for metadata when no known broker is reachable (KIP-899).
    fn rebootstrap(&mut self, ctx: &mut Ctx<'_>) -> Option<NodeId> {
        let common = &self.config.common;
        if !common.rebootstrap || self.nodes.ids().any(|node| self.net.in_flight(node).is_some()) {
            return None;
        }
        self.nodes.rebootstrap(&common.bootstrap);
        self.least_loaded(ctx)
    }

    /// Picks a node, scanning from a random position (`NetworkClient.leastLoadedNode`). Prefers an idle, ready node,
    /// then one that is connecting, then one whose reconnect backoff has expired.
    fn least_loaded(&self, ctx: &mut Ctx<'_>) -> Option<NodeId> {
        let mut nodes: Vec<NodeId> = self.nodes.ids().collect();
        let start = ctx.rng().below(nodes.len() as u64) as usize;
        nodes.rotate_left(start);
        let idle = nodes.iter().find(|node| self.net.in_flight(**node) == Some(0));
        let connecting = || nodes.iter().find(|node| self.net.is_waiting(**node) && !self.net.is_full(**node));
        let disconnected = || {
            let retry_at = |node: &&NodeId| self.net.retry_at(**node).unwrap_or(SimTime::ZERO);
            let candidates =
                nodes.iter().filter(|node| retry_at(node) <= ctx.now() && self.net.in_flight(**node).is_none());
            candidates.min_by_key(retry_at)
        };
        idle.or_else(connecting).or_else(disconnected).copied()
    }

    fn fetch_metadata(&mut self, ctx: &mut Ctx<'_>) {
        let is_due = self.nodes.next_refresh_at().is_some_and(|at| at <= ctx.now());
        if self.metadata_call.is_some() || !is_due || self.unfinished_calls().next().is_none() {
            return;
        }
        self.nodes.mark_update_pending(ctx.now());
        let request = MetadataRequest::default().with_topics(Some(Vec::new())).with_allow_auto_topic_creation(true);
        let call =
            Call::new("fetchMetadata", Route::LeastLoaded, request).within(Some(self.config.common.request_timeout));
        self.metadata_call = Some(CallState::new(call, ctx.now(), SimDuration::ZERO, SimTime::ZERO));
        self.assign_nodes(ctx);
    }

    /// Sends the first waiting call to each node that is ready and idle.
    fn send_ready(&mut self, ctx: &mut Ctx<'_>) {
        let waiting: Vec<(NodeId, CallId)> = self
            .unfinished_calls()
            .filter_map(|(id, state)| match state.phase {
                CallPhase::ToSend(node) => Some((node, id)),
                _ => None,
            })
            .collect();
        for (node, id) in waiting {
            if self.net.is_full(node) {
                self.ready_deadlines.remove(&node);
                continue;
            }
            let Some(endpoint) = self.nodes.endpoint(node).cloned() else {
                self.call_state_mut(id).phase = CallPhase::Pending;
                continue;
            };
            if self.net.ready(node, &endpoint, ctx) {
                self.send(id, node, ctx);
            } else {
                self.wait_for_node(node, ctx);
            }
        }
    }

    /// Waits for a node to become ready. After `request.timeout.ms`, its calls are reassigned.
    fn wait_for_node(&mut self, node: NodeId, ctx: &mut Ctx<'_>) {
        let deadline = *self.ready_deadlines.entry(node).or_insert(ctx.after(self.config.common.request_timeout));
        if deadline <= ctx.now() {
            self.net.disconnect(node, ctx);
            self.unassign_calls(node);
        }
    }

    /// Returns the calls waiting for a disconnected node to the pending state, so they can go elsewhere.
    fn unassign_calls(&mut self, node: NodeId) {
        self.ready_deadlines.remove(&node);
        for id in self.call_ids_where(|state| matches!(state.phase, CallPhase::ToSend(to) if to == node)) {
            self.call_state_mut(id).phase = CallPhase::Pending;
        }
    }

    fn send(&mut self, id: CallId, node: NodeId, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        // The time spent waiting for the node counts toward the request timeout.
        let ready_by = self.ready_deadlines.remove(&node).unwrap_or(now + self.config.common.request_timeout);
        let state = self.call_state_mut(id);
        let (api, min_version) = (state.call.api, state.call.min_version);
        let timeout = ready_by.min(state.deadline).since(now);
        if let Err(unsupported) = check_usable_version(self.net.advertised(node, api), api, min_version) {
            return self.fail(id, unsupported, ctx);
        }
        let call = &self.call_state_mut(id).call;
        let request = match call.set_request_timeout {
            Some(set_timeout) => set_timeout(call.request.clone(), timeout.as_millis() as i32),
            None => call.request.clone(),
        };
        let correlation_id = self.net.send_with(
            Limits { timeout: Some(timeout), ..Limits::default() },
            node,
            api,
            Some(id),
            ctx,
            |_| request,
        );
        self.call_state_mut(id).phase = CallPhase::InFlight(correlation_id);
    }

    fn handle_response(&mut self, id: CallId, response: Arc<Response>, ctx: &mut Ctx<'_>) {
        if id == CallId::Metadata {
            let ResponseKind::Metadata(body) = &response.body else {
                panic!("expected a Metadata response, found {response:?}")
            };
            self.metadata_call = None;
            return self.nodes.update(body, ctx.now());
        }
        match (self.call_state_mut(id).call.check)(&response.body) {
            Ok(()) => self.complete_call(id, Ok(response), ctx),
            Err(exception) => {
                if exception.is(ErrorCode::NOT_CONTROLLER) {
                    self.nodes.clear_controller();
                    self.nodes.request_update();
                }
                self.fail(id, exception, ctx);
            }
        }
    }

    /// Fails an attempt whose connection closed or whose request timed out.
    fn handle_cancellation(&mut self, id: CallId, node: NodeId, ctx: &mut Ctx<'_>) {
        let state = self.call_state_mut(id);
        let CallPhase::InFlight(correlation_id) = state.phase else {
            panic!("expected an in-flight call, found {state:?}")
        };
        let prefix = format!("Cancelled {} request with correlation id {correlation_id}", state.call.name);
        let message = format!("{prefix} due to node {node} being disconnected");
        self.fail(id, Throwable::new(DISCONNECT, message), ctx);
    }

    /// Handles a failed attempt (`Call.fail`) by scheduling a retry or failing the call.
    fn fail(&mut self, id: CallId, exception: Throwable, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        let tries = self.call_state_mut(id).tries + 1;
        let not_before = now + self.backoff(tries, ctx);
        let state = self.call_state_mut(id);
        state.tries = tries;
        state.not_before = not_before;
        if state.deadline <= now {
            let timeout = timeout_exception(state, exception, ctx);
            return self.complete_call(id, Err(timeout), ctx);
        }
        let returns_disconnect = state.call.returns_disconnects && exception.class() == DISCONNECT;
        if !exception.is_retriable() || returns_disconnect {
            return self.complete_call(id, Err(exception), ctx);
        }
        state.phase = CallPhase::Pending;
    }

    fn complete_call(&mut self, id: CallId, result: Result<Arc<Response>, Throwable>, ctx: &mut Ctx<'_>) {
        if id == CallId::Metadata {
            self.metadata_call = None;
            return self.nodes.update_failed();
        }
        self.call_state_mut(id).complete(result, ctx.now());
        self.has_completed_step = true;
    }
}

/// Returns when a call expires. Kafka counts whole milliseconds, and the deadline's millisecond is still in time.
fn expires_at(state: &CallState) -> SimTime {
    state.deadline + SimDuration::from_millis(1)
}

/// Builds the exception for a call that ran out of time (`handleTimeoutFailure`).
fn timeout_exception(state: &CallState, cause: Throwable, ctx: &Ctx<'_>) -> Throwable {
    if cause.is(ErrorCode::REQUEST_TIMED_OUT) {
        return cause;
    }
    let (now, now_ms) = (ctx.now(), ctx.wall_clock_ms());
    let to_epoch_ms = |time: SimTime| now_ms + (time.0 as i64 - now.0 as i64) / 1_000;
    let (name, deadline, tries, next) =
        (&state.call.name, to_epoch_ms(state.deadline), state.tries, to_epoch_ms(state.not_before));
    let call = format!("Call(callName={name}, deadlineMs={deadline}, tries={tries}, nextAllowedTryMs={next})");
    let message = format!("{call} timed out at {now_ms} after {tries} attempt(s)");
    Throwable::of(ErrorCode::REQUEST_TIMED_OUT, Some(&message)).caused_by(cause)
}

/// Checks that the client and a node advertising `node_range` share a version of `api`
/// (`NodeApiVersions.latestUsableVersion`).
fn check_usable_version(node_range: Option<ApiRange>, api: ApiKey, min_version: i16) -> Result<(), Throwable> {
    let unsupported = |message: String| Err(Throwable::of(ErrorCode::UNSUPPORTED_VERSION, Some(&message)));
    let name = java_api_name(api);
    let Some(node_range) = node_range else { return unsupported(format!("The node does not support {name}")) };
    let client_range = api.valid_versions();
    let client_range = ApiRange { api, min: client_range.min.max(min_version), max: client_range.max };
    if negotiate(client_range, node_range).is_some() {
        return Ok(());
    }
    let range = format!("[{},{}]", client_range.min, client_range.max);
    let supported = format!("[{},{}]", node_range.min, node_range.max);
    unsupported(format!(
        "The node does not support {name} with version in range {range}. The supported range is {supported}."
    ))
}

/// Returns an API's name in Java's `ApiKeys`, such as `DESCRIBE_TOPIC_PARTITIONS`.
pub(super) fn java_api_name(api: ApiKey) -> String {
    let mut name = String::new();
    for c in crate::wire::api_name(api).chars() {
        if c.is_ascii_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.push(c.to_ascii_uppercase());
    }
    name
}
