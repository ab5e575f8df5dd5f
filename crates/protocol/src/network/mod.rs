//! The network client behind everything that sends requests (Kafka's `NetworkClient`).
//!
//! It manages connections to nodes, version negotiation, and in-flight requests. A Kafka client has one network client
//! for all brokers. As in Kafka, a broker has one for each component: replica fetchers, Raft, heartbeats, and
//! forwarding to the controller.
//!
//! - A connection is opened when there's a request to send to a node.
//! - Every new connection starts with ApiVersions. Later requests use the highest version that both sides support.
//! - Correlation IDs increase per client, across all of its connections.
//! - On each connection, responses arrive in request order.
//! - A failed or broken connection is retried with exponential backoff.
//! - A client with a [`Login`] authenticates on every new connection.
//! - If a response includes a throttle time, nothing is sent to that node until the time has passed (KIP-219).

pub mod controller_channel;
pub mod envelope;
mod fetch_session;
mod logging;
mod login;
mod socket_server;
mod waits;

pub use controller_channel::ControllerChannel;
pub use fetch_session::{FetchSession, NextFetch};
pub use logging::connection_attempt;
pub use login::{Login, LoginFailure};
pub use socket_server::{Enveloped, HungUp, Pending, SocketServer, is_forwarded, unauthorized_message};
pub use waits::{ConnectionWait, node_with_request};

use crate::base::{ConnId, Endpoint, Interner, SimDuration, SimTime, SortedMap, earlier, exponential_backoff};
use crate::machine::logging::Logger;
use crate::machine::{Ctx, Input};
use crate::wire::messages::{ApiVersionsRequest, ApiVersionsResponse};
use crate::wire::sasl::scram::ClientFirst;
use crate::wire::{
    ApiKey, ApiRange, ErrorCode, Message, Request, RequestKind, Response, ResponseKind, StrBytes, client_range,
    negotiate, range_in,
};
use logging::Disconnect;
use login::NextLoginStep;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::sync::Arc;

/// A broker or controller ID. Bootstrap servers use negative IDs, counting down from -1.
pub type NodeId = i32;

/// The initial connection setup timeout (`socket.connection.setup.timeout.ms`). Failures raise it up to
/// `SETUP_TIMEOUT_MAX`.
const SETUP_TIMEOUT: SimDuration = SimDuration::from_secs(10);
const SETUP_TIMEOUT_MAX: SimDuration = SimDuration::from_secs(30);

/// A request only expires once it has waited strictly longer than its timeout, in whole milliseconds
/// (`InFlightRequests`). This lets the client still receive `REQUEST_TIMED_OUT` from a broker that waited for the same
/// timeout.
const EXPIRY_MARGIN: SimDuration = SimDuration::from_millis(1);

#[derive(Clone, Debug)]
pub struct NetworkConfig {
    /// `client.id`, which is sent with every request.
    pub client_id: StrBytes,
    /// `request.timeout.ms`. A connection is closed when its oldest request has waited this long.
    pub request_timeout: SimDuration,
    /// `reconnect.backoff.ms`.
    pub reconnect_backoff: SimDuration,
    /// `reconnect.backoff.max.ms`.
    pub reconnect_backoff_max: SimDuration,
    /// `max.in.flight.requests.per.connection`.
    pub max_in_flight: usize,
    /// The credentials for `security.protocol=SASL_PLAINTEXT`.
    pub login: Option<Box<Login>>,
}

impl NetworkConfig {
    /// Returns Kafka's client defaults, with the given client ID.
    pub fn new(client_id: impl Into<String>) -> Self {
        Self {
            client_id: StrBytes::from_string(client_id.into()),
            request_timeout: SimDuration::from_secs(30),
            reconnect_backoff: SimDuration::from_millis(50),
            reconnect_backoff_max: SimDuration::from_secs(1),
            max_in_flight: 5,
            login: None,
        }
    }
}

/// An event that the network client reports to its owner. `T` is the context that the owner attached to the request.
#[derive(Debug)]
pub enum NetEvent<T> {
    /// A response arrived.
    Response(NodeId, T, Arc<Response>),
    /// A request will never get a response, because the connection closed or the request timed out.
    Failed(NodeId, T, ErrorCode),
    /// A connection attempt failed, or a connection closed.
    Disconnected(NodeId),
}

/// Per-request overrides for the timeout and the version.
#[derive(Clone, Copy, Debug, Default)]
pub struct Limits {
    /// How long to wait for the response. Defaults to `request.timeout.ms`.
    pub timeout: Option<SimDuration>,
    /// The highest version to use. Defaults to the highest version that both sides support.
    pub version: Option<i16>,
}

/// A set of connections to nodes, and their in-flight requests.
#[derive(Clone, Debug)]
pub struct NetworkClient<T> {
    config: NetworkConfig,
    nodes: SortedMap<NodeId, Node<T>>,
    conns: SortedMap<ConnId, NodeId>,
    next_correlation_id: i32,
    /// The latest finalized features epoch that any node has reported, and its `transaction.version` (0 if unset).
    transaction_version: Option<(i64, i16)>,
    login_failure: Option<Box<LoginFailure>>,
    /// The nodes that are throttling this client, and when each throttle ends.
    throttled: SortedMap<NodeId, SimTime>,
    /// Expired requests go unnoticed until this time. See [`NetworkClient::block`].
    blocked_until: SimTime,
    logger: Option<&'static Logger>,
}

#[derive(Clone, Debug)]
struct Node<T> {
    state: ConnectionState,
    /// The address and the timeout of the latest connection attempt.
    attempt: Option<(Endpoint, SimDuration)>,
    /// The disconnects since the node was last ready. Each one raises the reconnect backoff.
    failures: u32,
    /// The attempts in a row that never connected. Each one raises the connection setup timeout.
    failed_connects: u32,
    in_flight: VecDeque<InFlight<T>>,
}

#[derive(Clone, Debug)]
enum ConnectionState {
    Down { not_before: SimTime },
    Connecting { conn: ConnId, deadline: SimTime },
    LoggingIn { conn: ConnId, client_first: Option<Box<ClientFirst>> },
    Negotiating { conn: ConnId },
    Ready { conn: ConnId, apis: Arc<Vec<ApiRange>> },
}

#[derive(Clone, Debug)]
struct InFlight<T> {
    correlation_id: i32,
    deadline: SimTime,
    /// The owner's context, or `None` for connection setup requests.
    context: Option<T>,
}

impl<T> Default for Node<T> {
    fn default() -> Self {
        let link = ConnectionState::Down { not_before: SimTime::ZERO };
        Self { state: link, attempt: None, failures: 0, failed_connects: 0, in_flight: VecDeque::with_capacity(1) }
    }
}

impl ConnectionState {
    fn conn(&self) -> Option<ConnId> {
        match self {
            Self::Down { .. } => None,
            Self::Connecting { conn, .. }
            | Self::LoggingIn { conn, .. }
            | Self::Negotiating { conn }
            | Self::Ready { conn, .. } => Some(*conn),
        }
    }
}

impl<T: Clone> NetworkClient<T> {
    /// Creates a client with no connections.
    pub fn new(config: NetworkConfig) -> Self {
        Self {
            config,
            nodes: SortedMap::new(),
            conns: SortedMap::new(),
            next_correlation_id: 0,
            transaction_version: None,
            login_failure: None,
            throttled: SortedMap::new(),
            blocked_until: SimTime::ZERO,
            logger: None,
        }
    }

    /// Returns whether `conn` belongs to this client.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.conns.contains_key(&conn)
    }

    /// Returns the connection to a node, if there is one.
    pub fn connection(&self, node: NodeId) -> Option<ConnId> {
        self.nodes.get(&node)?.state.conn()
    }

    /// Returns whether a request can be sent to `node` now. If there's no connection and the backoff has passed, starts
    /// connecting to `endpoint`.
    pub fn ready(&mut self, node: NodeId, endpoint: &Endpoint, ctx: &mut Ctx<'_>) -> bool {
        let max_in_flight = self.config.max_in_flight;
        let entry = self.nodes.entry(node).or_default();
        match entry.state {
            ConnectionState::Ready { .. } => {
                entry.in_flight.len() < max_in_flight && !self.throttled.contains_key(&node)
            }
            ConnectionState::Down { not_before } if not_before <= ctx.now() => {
                let timeout =
                    exponential_backoff(entry.failed_connects + 1, SETUP_TIMEOUT, SETUP_TIMEOUT_MAX, ctx.rng());
                let conn = ctx.connect(endpoint.clone());
                entry.attempt = Some((endpoint.clone(), timeout));
                entry.state = ConnectionState::Connecting { conn, deadline: ctx.after(timeout) };
                self.conns.insert(conn, node);
                false
            }
            _ => false,
        }
    }

    /// Sends a request at the highest version that both sides support, and returns its correlation ID. `body` builds
    /// the request for that version. If `context` is `None`, no response is expected (`acks=0`).
    ///
    /// # Panics
    /// Panics if the node isn't [`NetworkClient::ready`].
    pub fn send(
        &mut self,
        node: NodeId,
        api: ApiKey,
        context: Option<T>,
        ctx: &mut Ctx<'_>,
        body: impl FnOnce(i16) -> RequestKind,
    ) -> i32 {
        self.send_with(Limits::default(), node, api, context, ctx, body)
    }

    /// Like [`NetworkClient::send`], but with a custom timeout or maximum version.
    pub fn send_with(
        &mut self,
        limits: Limits,
        node: NodeId,
        api: ApiKey,
        context: Option<T>,
        ctx: &mut Ctx<'_>,
        body: impl FnOnce(i16) -> RequestKind,
    ) -> i32 {
        let timeout = limits.timeout.unwrap_or(self.config.request_timeout);
        let ours = client_range(api);
        let ours = ApiRange { api, min: ours.min, max: limits.version.map_or(ours.max, |max| ours.max.min(max)) };
        let entry = self.nodes.get_mut(&node).expect("requests are only sent to ready nodes");
        let ConnectionState::Ready { conn, apis } = &entry.state else {
            panic!("cannot send a request to a node in state {:?}", entry.state)
        };
        let version = range_in(apis, api).and_then(|theirs| negotiate(ours, theirs)).unwrap_or(ours.max);
        let conn = *conn;
        let in_flight = context.map(|context| (Some(context), ctx.after(timeout + EXPIRY_MARGIN)));
        self.do_send(node, conn, api, version, in_flight, body(version), ctx)
    }

    /// Sends a request on a connection and returns its correlation ID. `in_flight` is the request's context and deadline,
    /// or `None` if no response is expected.
    #[allow(clippy::too_many_arguments, reason = "the arguments are the parts of one request")]
    fn do_send(
        &mut self,
        node: NodeId,
        conn: ConnId,
        api: ApiKey,
        version: i16,
        in_flight: Option<(Option<T>, SimTime)>,
        body: RequestKind,
        ctx: &mut Ctx<'_>,
    ) -> i32 {
        let correlation_id = self.next_correlation_id;
        self.next_correlation_id = correlation_id.wrapping_add(1) & i32::MAX;
        if let Some((context, deadline)) = in_flight {
            let entry = self.nodes.get_mut(&node).expect("the node has a connection");
            entry.in_flight.push_back(InFlight { correlation_id, deadline, context });
        }
        let client_id = self.config.client_id.clone();
        ctx.send(conn, Message::Request(Arc::new(Request { api, version, correlation_id, client_id, body })));
        correlation_id
    }

    /// Handles an input for one of this client's connections, and returns the events for the owner.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) -> Vec<NetEvent<T>> {
        let mut events = Vec::new();
        self.throttled.retain(|_, until| *until > ctx.now());
        match input {
            Input::Started | Input::Accepted(..) => {}
            Input::Woken => self.handle_timeouts(ctx, &mut events),
            Input::Connected(conn) => self.handle_connected(conn, ctx),
            Input::Disconnected(conn) => {
                self.log_disconnect(conn, Disconnect::ByPeer, ctx);
                self.handle_disconnected(conn, ErrorCode::NETWORK_EXCEPTION, ctx, &mut events);
            }
            Input::Received(conn, message) => self.handle_received(conn, message, ctx, &mut events),
        }
        events
    }

    /// Starts a `poll` that blocks for up to `request.timeout.ms`.
    ///
    /// Java's `NetworkClient` has no timer for a request. It only looks for expired requests when `poll` returns, so it can
    /// notice one up to a full `request.timeout.ms` late.
    pub fn block(&mut self, now: SimTime) {
        self.blocked_until = now + self.config.request_timeout + EXPIRY_MARGIN;
    }

    /// Returns from the `poll` that [`NetworkClient::block`] started, and fails the requests that have expired.
    pub fn unblock(&mut self, ctx: &mut Ctx<'_>) -> Vec<NetEvent<T>> {
        let mut events = Vec::new();
        if std::mem::take(&mut self.blocked_until) > ctx.now() {
            self.handle_timeouts(ctx, &mut events);
        }
        events
    }

    /// Returns when the client next needs to be woken up.
    pub fn next_deadline(&self) -> Option<SimTime> {
        let deadlines = self.nodes.values().map(|node| match node.state {
            ConnectionState::Connecting { deadline, .. } => Some(deadline),
            _ => node.in_flight.front().map(|request| request.deadline.max(self.blocked_until)),
        });
        deadlines.fold(self.throttled.values().min().copied(), earlier)
    }

    /// Returns whether any node is throttling this client.
    pub fn is_throttled(&self) -> bool {
        !self.throttled.is_empty()
    }

    /// Returns the login failure since the last call, if there was one.
    pub fn take_login_failure(&mut self) -> Option<LoginFailure> {
        self.login_failure.take().map(|failure| *failure)
    }

    /// Returns when a disconnected node can be retried.
    pub fn retry_at(&self, node: NodeId) -> Option<SimTime> {
        match self.nodes.get(&node)?.state {
            ConnectionState::Down { not_before } => Some(not_before),
            _ => None,
        }
    }

    /// Returns the number of in-flight requests to a node, or `None` if the connection isn't ready.
    pub fn in_flight(&self, node: NodeId) -> Option<usize> {
        match self.nodes.get(&node)? {
            Node { state: ConnectionState::Ready { .. }, in_flight, .. } => Some(in_flight.len()),
            _ => None,
        }
    }

    /// Returns the versions that a node advertises for an API, or `None` if they aren't known yet or the node doesn't
    /// support the API.
    pub fn advertised(&self, node: NodeId, api: ApiKey) -> Option<ApiRange> {
        match &self.nodes.get(&node)?.state {
            ConnectionState::Ready { apis, .. } => range_in(apis, api),
            _ => None,
        }
    }

    /// Returns the latest known finalized features epoch and its `transaction.version`.
    pub fn transaction_version(&self) -> Option<(i64, i16)> {
        self.transaction_version
    }

    /// Returns whether a node has reached the in-flight limit or is throttling this client.
    pub fn is_full(&self, node: NodeId) -> bool {
        self.in_flight(node)
            .is_some_and(|in_flight| in_flight >= self.config.max_in_flight || self.throttled.contains_key(&node))
    }

    /// Returns whether a node is still connecting or [is full](Self::is_full). Either way, a future input will change
    /// that.
    pub fn is_waiting(&self, node: NodeId) -> bool {
        match self.nodes.get(&node).map(|node| &node.state) {
            None | Some(ConnectionState::Down { .. }) => false,
            Some(ConnectionState::Ready { .. }) => self.is_full(node),
            Some(_) => true,
        }
    }

    /// Closes the connection to a node, if there is one, and silently drops its in-flight requests.
    pub fn disconnect(&mut self, node: NodeId, ctx: &mut Ctx<'_>) {
        if let Some(conn) = self.nodes.remove(&node).and_then(|node| node.state.conn()) {
            self.conns.remove(&conn);
            ctx.close(conn);
        }
    }

    /// Closes the connection to a node, if there is one, and fails its in-flight requests. The node can be retried
    /// after a backoff.
    pub fn give_up(&mut self, node: NodeId, ctx: &mut Ctx<'_>) -> Vec<NetEvent<T>> {
        let mut events = Vec::new();
        if let Some(conn) = self.nodes.get(&node).and_then(|node| node.state.conn()) {
            ctx.close(conn);
            self.handle_disconnected(conn, ErrorCode::NETWORK_EXCEPTION, ctx, &mut events);
        }
        events
    }

    /// Closes every connection and fails all in-flight requests.
    pub fn cancel(&mut self, ctx: &mut Ctx<'_>) -> Vec<NetEvent<T>> {
        let mut events = Vec::new();
        for conn in self.conns.keys().copied().collect::<Vec<_>>() {
            ctx.close(conn);
            self.handle_disconnected(conn, ErrorCode::NETWORK_EXCEPTION, ctx, &mut events);
        }
        events
    }

    /// Closes every connection.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        for (conn, _) in std::mem::take(&mut self.conns) {
            ctx.close(conn);
        }
        self.nodes = SortedMap::new();
        self.throttled.clear();
    }

    fn handle_connected(&mut self, conn: ConnId, ctx: &mut Ctx<'_>) {
        let Some(&id) = self.conns.get(&conn) else { return };
        self.nodes.get_mut(&id).expect("the node is connecting").state = match self.config.login {
            Some(_) => ConnectionState::LoggingIn { conn, client_first: None },
            None => ConnectionState::Negotiating { conn },
        };
        self.send_api_versions(id, conn, ctx);
    }

    fn send_api_versions(&mut self, id: NodeId, conn: ConnId, ctx: &mut Ctx<'_>) {
        let request = ApiVersionsRequest::default()
            .with_client_software_name(StrBytes::from_static_str("apache-kafka-java"))
            .with_client_software_version(StrBytes::from_static_str("4.1.1"));
        self.send_setup_request(id, conn, ApiKey::ApiVersions, request.into(), ctx);
    }

    /// Sends a connection setup request.
    fn send_setup_request(&mut self, id: NodeId, conn: ConnId, api: ApiKey, body: RequestKind, ctx: &mut Ctx<'_>) {
        let in_flight = Some((None, ctx.after(self.config.request_timeout)));
        self.do_send(id, conn, api, api.valid_versions().max, in_flight, body, ctx);
    }

    /// Fails a closed connection's in-flight requests and starts the reconnect backoff.
    fn handle_disconnected(
        &mut self,
        conn: ConnId,
        error: ErrorCode,
        ctx: &mut Ctx<'_>,
        events: &mut Vec<NetEvent<T>>,
    ) {
        let Some(id) = self.conns.remove(&conn) else { return };
        let node = self.nodes.get_mut(&id).expect("the node had a connection");
        node.failures += 1;
        let was_connecting = matches!(node.state, ConnectionState::Connecting { .. });
        node.failed_connects = if was_connecting { node.failed_connects + 1 } else { 0 };
        let (backoff, max) = (self.config.reconnect_backoff, self.config.reconnect_backoff_max);
        let wait = exponential_backoff(node.failures, backoff, max, ctx.rng());
        node.state = ConnectionState::Down { not_before: ctx.after(wait) };
        let failed = std::mem::take(&mut node.in_flight).into_iter().filter_map(|request| request.context);
        events.extend(failed.map(|context| NetEvent::Failed(id, context, error)));
        events.push(NetEvent::Disconnected(id));
    }

    fn handle_received(&mut self, conn: ConnId, message: Message, ctx: &mut Ctx<'_>, events: &mut Vec<NetEvent<T>>) {
        let (Some(&id), Message::Response(response)) = (self.conns.get(&conn), message) else { return };
        let node = self.nodes.get_mut(&id).expect("the node has a connection");
        let request = node.in_flight.pop_front().expect("every response matches an in-flight request");
        assert_eq!(request.correlation_id, response.correlation_id, "responses must arrive in request order");
        if let (ConnectionState::LoggingIn { client_first, .. }, Some(login)) =
            (&mut node.state, &mut self.config.login)
        {
            return match login.handle_response(&response.body, client_first, ctx.rng()) {
                NextLoginStep::Send(api, body) => self.send_setup_request(id, conn, api, *body, ctx),
                // Kafka's client sends ApiVersions again, because only the authenticator saw the first response.
                NextLoginStep::Done => {
                    node.state = ConnectionState::Negotiating { conn };
                    self.send_api_versions(id, conn, ctx);
                }
                NextLoginStep::Failed(failure) => {
                    self.log_disconnect(conn, Disconnect::LoginFailed(&failure.message), ctx);
                    ctx.close(conn);
                    self.handle_disconnected(conn, failure.error, ctx, events);
                    self.login_failure = Some(Box::new(failure));
                }
            };
        }
        // Java's client doesn't back off after a throttled ShareFetch. Its next request waits on the muted connection.
        if let Some(wait) = response.body.throttle_time()
            && !matches!(response.body, ResponseKind::ShareFetch(_))
        {
            // The broker doesn't read in-flight requests while it's throttling, so extend their deadlines.
            for request in node.in_flight.iter_mut() {
                request.deadline += wait;
            }
            let until = self.throttled.entry(id).or_default();
            *until = ctx.after(wait).max(*until);
        }
        match (request.context, &response.body) {
            (Some(context), _) => events.push(NetEvent::Response(id, context, response)),
            (None, ResponseKind::ApiVersions(body)) => {
                node.failures = 0;
                node.state = ConnectionState::Ready { conn, apis: advertised_ranges(body) };
                let reported = Some((body.finalized_features_epoch, transaction_version(body)));
                self.transaction_version = self.transaction_version.max(reported);
            }
            (None, body) => panic!("the response type does not match the request: {body:?}"),
        }
    }

    /// Closes connections whose setup or oldest request has timed out.
    fn handle_timeouts(&mut self, ctx: &mut Ctx<'_>, events: &mut Vec<NetEvent<T>>) {
        let now = ctx.now();
        let is_expired = |node: &Node<T>| match node.state {
            ConnectionState::Connecting { deadline, .. } => deadline <= now,
            _ => node.in_flight.front().is_some_and(|request| request.deadline.max(self.blocked_until) <= now),
        };
        if !self.nodes.values().any(is_expired) {
            return;
        }
        let conns: Vec<ConnId> = self.nodes.values().filter(|n| is_expired(n)).filter_map(|n| n.state.conn()).collect();
        for conn in conns {
            self.log_disconnect(conn, Disconnect::TimedOut, ctx);
            ctx.close(conn);
            self.handle_disconnected(conn, ErrorCode::REQUEST_TIMED_OUT, ctx, events);
        }
    }
}

thread_local! {
    /// Interns the API ranges advertised in this thread's simulations, because most nodes advertise the same ones.
    static ADVERTISED: RefCell<Interner<Vec<ApiRange>>> = const { RefCell::new(Interner::new(16)) };
}

fn transaction_version(response: &ApiVersionsResponse) -> i16 {
    let feature = response.finalized_features.iter().find(|feature| &*feature.name == "transaction.version");
    feature.map_or(0, |feature| feature.max_version_level)
}

fn advertised_ranges(response: &ApiVersionsResponse) -> Arc<Vec<ApiRange>> {
    let range = |entry: &crate::wire::messages::api_versions_response::ApiVersion| {
        let api = ApiKey::try_from(entry.api_key).ok()?;
        Some(ApiRange { api, min: entry.min_version, max: entry.max_version })
    };
    let ranges: Vec<ApiRange> = response.api_keys.iter().filter_map(range).collect();
    ADVERTISED.with_borrow_mut(|advertised| advertised.keep(ranges.len() as u64, ranges))
}

/// Returns the correlation ID that a client's next request will have.
pub fn next_correlation_id<T>(client: &NetworkClient<T>) -> i32 {
    client.next_correlation_id
}
