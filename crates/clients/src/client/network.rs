//! Manages a client's broker connections and keeps its metadata fresh (`NetworkClient.DefaultMetadataUpdater`).
//!
//! The first connection goes to a bootstrap server and only fetches metadata. Each broker then gets a separate
//! connection to its advertised address. If no known broker is reachable, or no metadata has arrived for too long, the
//! client returns to the bootstrap servers (KIP-899, KIP-1102).

use super::exponential_backoff;
use super::metadata::{LeaderHint, Metadata, MetadataQuery, MetadataRequestTag, RequestedTopics};
use super::waits::{Addresses, BrokerWait, RefreshTrigger};
use crate::base::{ConnId, Endpoint, SimDuration, SimTime, SortedMap, earlier};
use crate::machine::logging::{Logger, Value, WithLogger, log};
use crate::machine::{Ctx, Input};
use crate::network::{self, ConnectionWait, Limits, Login, LoginFailure, NodeId};
use crate::wire::messages::metadata_request::MetadataRequestTopic;
use crate::wire::messages::{MetadataRequest, MetadataResponse};
use crate::wire::{ApiKey, ApiRange, ErrorCode, RequestKind, Response, ResponseKind, StrBytes, TopicName};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Clone, Debug)]
pub(super) struct NetworkConfig {
    pub(super) client_id: StrBytes,
    /// `bootstrap.servers`.
    pub(super) bootstrap: Vec<Endpoint>,
    pub(super) request_timeout: SimDuration,
    pub(super) retry_backoff: SimDuration,
    pub(super) retry_backoff_max: SimDuration,
    pub(super) reconnect_backoff: SimDuration,
    pub(super) reconnect_backoff_max: SimDuration,
    pub(super) metadata_max_age: SimDuration,
    /// `metadata.max.idle.ms`. Only set for producers.
    pub(super) metadata_max_idle: Option<SimDuration>,
    pub(super) max_in_flight: usize,
    pub(super) allow_auto_topic_creation: bool,
    /// `metadata.recovery.rebootstrap.trigger.ms`, or `None` if `metadata.recovery.strategy=none`.
    pub(super) rebootstrap_trigger: Option<SimDuration>,
    pub(super) login: Option<Box<Login>>,
}

impl NetworkConfig {
    /// Creates a config with Kafka's client defaults.
    pub(super) fn new(client_id: &str, bootstrap: Vec<Endpoint>) -> Self {
        Self {
            client_id: StrBytes::from_string(client_id.to_string()),
            bootstrap,
            request_timeout: SimDuration::from_secs(30),
            retry_backoff: SimDuration::from_millis(100),
            retry_backoff_max: SimDuration::from_secs(1),
            reconnect_backoff: SimDuration::from_millis(50),
            reconnect_backoff_max: SimDuration::from_secs(1),
            metadata_max_age: SimDuration::from_secs(300),
            metadata_max_idle: None,
            max_in_flight: 5,
            allow_auto_topic_creation: true,
            login: None,
            rebootstrap_trigger: Some(SimDuration::from_secs(300)),
        }
    }
}

/// An event for the client that owns the network. `T` is the context that the client attached to the request.
#[derive(Debug)]
pub(super) enum NetEvent<T> {
    Response(T, Arc<Response>),
    /// A request failed because its connection closed or it timed out.
    Failed(T, ErrorCode),
    /// A Metadata response arrived.
    Metadata,
    /// A broker rejected the client's login.
    LoginFailed(LoginFailure),
}

#[derive(Clone, Debug)]
pub(super) struct NetworkClient<T> {
    config: NetworkConfig,
    net: network::NetworkClient<RequestContext<T>>,
    metadata: Metadata,
    /// Nodes that aren't in the current metadata: coordinators added by the client, and previously known brokers.
    extra_nodes: SortedMap<NodeId, Endpoint>,
    /// Failed metadata requests since the last response.
    metadata_failures: u32,
    /// Consecutive metadata responses that contained nothing new.
    equivalent_responses: u32,
    metadata_not_before: SimTime,
    metadata_in_flight: bool,
    /// The node that sent the latest metadata.
    informant: Option<NodeId>,
    /// When the client started waiting for the outstanding metadata refresh.
    metadata_missing_since: Option<SimTime>,
    logger: Option<&'static Logger>,
}

#[derive(Clone, Debug)]
enum RequestContext<T> {
    Metadata(MetadataRequestTag),
    Client(T),
}

/// Bootstrap servers have the node IDs -1, -2, and so on.
fn bootstrap_id(index: usize) -> NodeId {
    -1 - index as NodeId
}

impl<T: Clone> NetworkClient<T> {
    pub(super) fn new(config: NetworkConfig, wanted: RequestedTopics) -> Self {
        let net = network::NetworkConfig {
            request_timeout: config.request_timeout,
            reconnect_backoff: config.reconnect_backoff,
            reconnect_backoff_max: config.reconnect_backoff_max,
            max_in_flight: config.max_in_flight,
            login: config.login.clone(),
            ..network::NetworkConfig::new(config.client_id.to_string())
        };
        Self {
            metadata: Metadata::new(wanted, config.metadata_max_idle),
            config,
            net: network::NetworkClient::new(net),
            extra_nodes: SortedMap::new(),
            metadata_failures: 0,
            equivalent_responses: 0,
            metadata_not_before: SimTime::ZERO,
            metadata_in_flight: false,
            informant: None,
            metadata_missing_since: None,
            logger: None,
        }
    }

    pub(super) fn metadata(&self) -> &Metadata {
        &self.metadata
    }

    pub(super) fn metadata_mut(&mut self) -> &mut Metadata {
        &mut self.metadata
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.net.owns(conn)
    }

    /// Returns whether `node` can take a request now, and starts connecting if there's no connection.
    pub(super) fn ready(&mut self, node: NodeId, ctx: &mut Ctx<'_>) -> bool {
        let endpoint = match self.metadata.brokers().get(&node).or_else(|| self.extra_nodes.get(&node)) {
            Some(endpoint) => endpoint,
            None if node < 0 => &self.config.bootstrap[(-1 - node) as usize],
            None => return false,
        };
        self.net.ready(node, endpoint, ctx)
    }

    /// Sends a request at the highest version that both sides support, which is passed to `body`. Requests without a
    /// response (`acks=0`) aren't tracked.
    ///
    /// # Panics
    /// If the node isn't [`NetworkClient::ready`].
    pub(super) fn send(
        &mut self,
        node: NodeId,
        api: ApiKey,
        context: Option<T>,
        ctx: &mut Ctx<'_>,
        body: impl FnOnce(i16) -> RequestKind,
    ) {
        self.send_with(Limits::default(), node, api, context, ctx, body);
    }

    /// Like [`NetworkClient::send`], with per-request limits.
    pub(super) fn send_with(
        &mut self,
        limits: Limits,
        node: NodeId,
        api: ApiKey,
        context: Option<T>,
        ctx: &mut Ctx<'_>,
        body: impl FnOnce(i16) -> RequestKind,
    ) {
        self.net.send_with(limits, node, api, context.map(RequestContext::Client), ctx, body);
    }

    /// Returns the correlation ID that the next request will have.
    pub(super) fn next_correlation_id(&self) -> i32 {
        network::next_correlation_id(&self.net)
    }

    /// Adds a node that isn't in the metadata, or updates its address.
    pub(super) fn add_node(&mut self, node: NodeId, endpoint: Endpoint) {
        self.extra_nodes.insert(node, endpoint);
    }

    /// Describes a node from `add_node` for the log.
    pub(super) fn describe(&self, node: NodeId) -> Option<Value> {
        Some(Value::node(node, self.extra_nodes.get(&node)?, None))
    }

    /// Returns whether a node is connected and has room for another request.
    pub(super) fn can_send(&self, node: NodeId) -> bool {
        self.net.in_flight(node).is_some() && !self.net.is_full(node)
    }

    /// Returns whether a node is still connecting or has reached its in-flight limit.
    pub(super) fn is_waiting(&self, node: NodeId) -> bool {
        self.net.is_waiting(node)
    }

    /// Returns whether a broker is throttling this client.
    pub(super) fn is_throttled(&self) -> bool {
        self.net.is_throttled()
    }

    pub(super) fn request_refresh_and_reset_backoff(&mut self) {
        self.equivalent_responses = 0;
        self.metadata.request_refresh();
    }

    /// Disconnects from a node and returns the requests that failed as a result.
    pub(super) fn disconnect(&mut self, node: NodeId, ctx: &mut Ctx<'_>) -> Vec<(T, ErrorCode)> {
        let failed = |event| match event {
            network::NetEvent::Failed(_, RequestContext::Client(context), error) => Some((context, error)),
            _ => None,
        };
        self.net.give_up(node, ctx).into_iter().filter_map(failed).collect()
    }

    /// Handles a network input and returns the resulting events for the client.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) -> Vec<NetEvent<T>> {
        let net_events = self.net.handle(input, ctx);
        let mut events = self.dispatch_events(net_events, ctx);
        events.extend(self.net.take_login_failure().map(NetEvent::LoginFailed));
        if self.is_rebootstrap_due(ctx.now()) {
            let net_events = self.net.cancel(ctx);
            events.extend(self.dispatch_events(net_events, ctx));
            self.rebootstrap(ctx);
        }
        self.poll(ctx);
        events
    }

    /// Blocks in `poll` (see [`network::NetworkClient::block`]), unless a metadata refresh is waiting for a node. In that
    /// case, Java's `poll` returns every `reconnect.backoff.ms`.
    pub(super) fn block(&mut self, now: SimTime) {
        if self.metadata_in_flight || self.metadata_due_at() > now {
            self.net.block(now);
        }
    }

    /// Returns from a blocking `poll`, and fails the requests that have expired in the meantime.
    pub(super) fn unblock(&mut self, ctx: &mut Ctx<'_>) -> Vec<NetEvent<T>> {
        let net_events = self.net.unblock(ctx);
        self.dispatch_events(net_events, ctx)
    }

    /// Handles the metadata events and passes the rest on.
    fn dispatch_events(
        &mut self,
        net_events: Vec<network::NetEvent<RequestContext<T>>>,
        ctx: &mut Ctx<'_>,
    ) -> Vec<NetEvent<T>> {
        let dispatch = |event| match event {
            network::NetEvent::Response(node, RequestContext::Metadata(tag), response) => {
                self.informant = Some(node);
                let ResponseKind::Metadata(body) = &response.body else {
                    panic!("the response type doesn't match the request: {response:?}")
                };
                if let Some(logger) = self.logger {
                    log_topic_errors(logger, response.correlation_id, body, ctx);
                }
                self.handle_metadata_response(body, tag, ctx);
                Some(NetEvent::Metadata)
            }
            network::NetEvent::Response(_, RequestContext::Client(context), response) => {
                Some(NetEvent::Response(context, response))
            }
            network::NetEvent::Failed(_, RequestContext::Metadata(_), _) => {
                self.metadata_in_flight = false;
                self.handle_metadata_failure(ctx);
                None
            }
            network::NetEvent::Failed(_, RequestContext::Client(context), error) => {
                Some(NetEvent::Failed(context, error))
            }
            network::NetEvent::Disconnected(node) => {
                if let Some(logger) = self.logger
                    && node < 0
                    && self.metadata.brokers().is_empty()
                {
                    let endpoint = &self.config.bootstrap[(-1 - node) as usize];
                    log!(ctx, Warn, logger, "Bootstrap broker {} disconnected", Value::node(node, endpoint, None));
                }

                let bootstrap = usize::try_from(-1 - node).ok().and_then(|index| self.config.bootstrap.get(index));
                match bootstrap.or_else(|| self.metadata.brokers().get(&node)).cloned() {
                    Some(address) => self.metadata.request_refresh_after(RefreshTrigger::Disconnect(address)),
                    None => self.metadata.request_refresh(),
                }
                None
            }
        };
        net_events.into_iter().filter_map(dispatch).collect()
    }

    fn handle_metadata_response(&mut self, body: &MetadataResponse, tag: MetadataRequestTag, ctx: &mut Ctx<'_>) {
        self.metadata_in_flight = false;
        if ErrorCode(body.error_code) == ErrorCode::REBOOTSTRAP_REQUIRED && self.config.rebootstrap_trigger.is_some() {
            return self.rebootstrap(ctx);
        }
        if body.brokers.is_empty() {
            // A broker that is still starting doesn't know any brokers yet.
            return self.handle_metadata_failure(ctx);
        }
        self.remember_brokers();
        let has_progress = self.metadata.update(body, tag, ctx.now());
        self.metadata_failures = 0;
        self.metadata_missing_since = None;
        self.equivalent_responses = if has_progress { 0 } else { self.equivalent_responses + 1 };
        self.start_metadata_backoff(self.equivalent_responses.max(1), ctx);
    }

    /// Refreshes metadata if it's due. The client calls this after anything that may have requested a refresh.
    pub(super) fn poll(&mut self, ctx: &mut Ctx<'_>) {
        if self.metadata.take_urgent() {
            self.equivalent_responses = 0;
            self.metadata_not_before = SimTime::ZERO;
        }
        if self.metadata_in_flight || self.metadata_due_at() > ctx.now() {
            return;
        }
        self.metadata_missing_since.get_or_insert(ctx.now());
        if self.config.rebootstrap_trigger.is_some() && !self.can_reach_any_node(ctx.now()) {
            self.rebootstrap(ctx);
        }
        if let Some(node) = self.least_loaded(ctx) {
            self.send_metadata_request(node, ctx);
        }
    }

    /// Returns the ready node with the fewest requests in flight. If no node is connected, starts connecting to one.
    pub(super) fn least_loaded(&mut self, ctx: &mut Ctx<'_>) -> Option<NodeId> {
        let nodes = self.known_nodes();
        let start = ctx.rng().below(nodes.len() as u64) as usize;
        let (node, _) = self.find_least_loaded(&nodes, start)?;
        self.ready(node, ctx).then_some(node)
    }

    /// Applies the leader hints from an error response (KIP-951).
    pub(super) fn apply_leader_hints(&mut self, hints: Vec<LeaderHint>, nodes: Vec<(NodeId, Endpoint)>) {
        self.metadata.apply_leader_hints(hints, nodes);
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let rebootstrap_timer = self.metadata_missing_since.zip(self.config.rebootstrap_trigger);
        let deadline = earlier(self.net.next_deadline(), rebootstrap_timer.map(|(since, trigger)| since + trigger));
        if self.metadata_in_flight {
            return deadline;
        }
        let due = if self.metadata.is_urgent() { SimTime::ZERO } else { self.metadata_due_at() };
        if deadline.is_some_and(|deadline| deadline <= due) {
            return deadline;
        }
        earlier(deadline, self.reachable_at().map(|at| due.max(at)))
    }

    /// Returns when the next metadata request is due, including the backoff.
    pub(super) fn metadata_due_at(&self) -> SimTime {
        self.metadata.due_at(self.config.metadata_max_age).max(self.metadata_not_before)
    }

    fn is_rebootstrap_due(&self, now: SimTime) -> bool {
        let rebootstrap_timer = self.metadata_missing_since.zip(self.config.rebootstrap_trigger);
        rebootstrap_timer.is_some_and(|(since, trigger)| since + trigger <= now)
    }

    /// Returns to the bootstrap servers.
    fn rebootstrap(&mut self, ctx: &mut Ctx<'_>) {
        self.remember_brokers();
        self.metadata.rebootstrap();
        self.metadata_missing_since = Some(ctx.now());
    }

    /// Saves the brokers' addresses, because the client may still contact a broker that new metadata omits.
    fn remember_brokers(&mut self) {
        self.extra_nodes.extend(self.metadata.brokers().iter().map(|(node, endpoint)| (*node, endpoint.clone())));
    }

    /// Returns whether any known node is connected, connecting, or past its reconnect backoff.
    fn can_reach_any_node(&self, now: SimTime) -> bool {
        let may_try = |node: NodeId| self.net.retry_at(node).is_none_or(|at| at <= now);
        self.known_nodes().into_iter().any(may_try)
    }

    /// Returns when a disconnected node's reconnect backoff ends.
    pub(super) fn retry_at(&self, node: NodeId) -> Option<SimTime> {
        self.net.retry_at(node)
    }

    /// Returns the version range that a node advertised for an API.
    pub(super) fn advertised(&self, node: NodeId, api: ApiKey) -> Option<ApiRange> {
        self.net.advertised(node, api)
    }

    /// Returns the features epoch and the cluster's `transaction.version`, as reported by the brokers.
    pub(super) fn transaction_version(&self) -> Option<(i64, i16)> {
        self.net.transaction_version()
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.net.close(ctx);
    }

    /// Returns the brokers, or the bootstrap servers if there's no metadata yet.
    fn known_nodes(&self) -> Vec<NodeId> {
        match self.metadata.brokers().is_empty() {
            true => (0..self.config.bootstrap.len()).map(bootstrap_id).collect(),
            false => self.metadata.brokers().keys().copied().collect(),
        }
    }

    /// Returns when some node becomes usable, or `None` if that depends on more than time passing.
    pub(super) fn reachable_at(&self) -> Option<SimTime> {
        // Fast path: the first broker usually qualifies.
        if self.metadata.brokers().keys().any(|node| self.can_send(*node)) {
            return Some(SimTime::ZERO);
        }
        let broker_at = self.find_least_loaded(&self.known_nodes(), 0).map(|(_, at)| at);
        if self.config.rebootstrap_trigger.is_none() || self.metadata.brokers().is_empty() {
            return broker_at;
        }
        // When no broker is reachable, the client tries the bootstrap servers.
        let bootstrap: Vec<NodeId> = (0..self.config.bootstrap.len()).map(bootstrap_id).collect();
        let bootstrap_at = self.find_least_loaded(&bootstrap, 0).map(|(_, at)| at);
        broker_at.map(|at| bootstrap_at.map_or(at, |bootstrap_at| at.min(bootstrap_at)))
    }

    /// Returns the least loaded node and when it can be used (`leastLoadedNode`).
    ///
    /// Prefers the ready node with the fewest requests in flight. Otherwise, returns `None` if a node is still
    /// connecting, or else the first node from `start` that can be connected to.
    fn find_least_loaded(&self, nodes: &[NodeId], start: usize) -> Option<(NodeId, SimTime)> {
        let rotated = || nodes.iter().skip(start).chain(nodes.iter().take(start)).copied();
        let ready = rotated().filter(|node| !self.net.is_full(*node));
        let ready = ready.filter_map(|node| Some((self.net.in_flight(node)?, node))).min_by_key(|(load, _)| *load);
        if let Some((_, node)) = ready {
            return Some((node, SimTime::ZERO));
        }
        if rotated().any(|node| self.net.is_waiting(node)) {
            return None;
        }
        let with_retry_time = |node: NodeId| (node, self.net.retry_at(node).unwrap_or(SimTime::ZERO));
        rotated().map(with_retry_time).min_by_key(|(_, at)| *at)
    }

    fn send_metadata_request(&mut self, node: NodeId, ctx: &mut Ctx<'_>) {
        self.metadata_in_flight = true;
        let topic = |name: &Arc<str>| {
            MetadataRequestTopic::default().with_name(Some(TopicName(StrBytes::from_string(name.to_string()))))
        };
        let by_id = |id: &Uuid| MetadataRequestTopic::default().with_name(None).with_topic_id(*id);
        let MetadataQuery { topics, ids, tag } = self.metadata.next_query(self.config.metadata_max_age, ctx.now());
        let request = MetadataRequest::default()
            .with_topics(match ids {
                Some(ids) => Some(ids.iter().map(by_id).collect()),
                None => topics.map(|topics| topics.iter().map(topic).collect()),
            })
            .with_allow_auto_topic_creation(self.config.allow_auto_topic_creation);
        let context = Some(RequestContext::Metadata(tag));
        self.net.send(node, ApiKey::Metadata, context, ctx, |_| RequestKind::Metadata(request));
    }

    fn handle_metadata_failure(&mut self, ctx: &mut Ctx<'_>) {
        self.metadata_failures += 1;
        self.start_metadata_backoff(self.metadata_failures, ctx);
    }

    fn start_metadata_backoff(&mut self, failures: u32, ctx: &mut Ctx<'_>) {
        let (backoff, max) = (self.config.retry_backoff, self.config.retry_backoff_max);
        self.metadata_not_before = ctx.now() + exponential_backoff(failures, backoff, max, ctx.rng());
    }
}

impl<T: Clone> NetworkClient<T> {
    pub(super) fn broker_wait(&self, node: NodeId) -> BrokerWait {
        BrokerWait { broker: node, connection: ConnectionWait::of(&self.net, node) }
    }

    pub(super) fn addresses(&self) -> Addresses<'_> {
        match self.metadata.brokers().is_empty() {
            true => Addresses::Bootstrap(&self.config.bootstrap),
            false => Addresses::Brokers(self.metadata.brokers()),
        }
    }

    /// Returns a node that has one of these requests in flight.
    pub(super) fn node_with(&self, is_match: impl Fn(&T) -> bool) -> Option<NodeId> {
        network::node_with_request(&self.net, |context| matches!(context, RequestContext::Client(it) if is_match(it)))
    }

    /// Returns the node that it's asking for metadata.
    pub(super) fn metadata_source(&self) -> Option<BrokerWait> {
        self.source(|context| matches!(context, RequestContext::Metadata(_)))
    }

    pub(super) fn informant(&self) -> Option<NodeId> {
        self.informant
    }

    /// Returns what its connection to each broker is waiting for.
    pub(super) fn broker_waits(&self) -> impl Iterator<Item = BrokerWait> {
        self.metadata.brokers().keys().map(|broker| self.broker_wait(*broker))
    }

    /// Returns the node that has one of the client's own lookups.
    pub(super) fn lookup_source(&self, is_lookup: impl Fn(&T) -> bool) -> Option<BrokerWait> {
        self.source(|context| matches!(context, RequestContext::Client(context) if is_lookup(context)))
    }

    /// A request that can go to any node waits for a pending connection if no node is ready.
    fn source(&self, is_match: impl Fn(&RequestContext<T>) -> bool) -> Option<BrokerWait> {
        let pending = || {
            let nodes = self.known_nodes();
            let is_blocked = self.find_least_loaded(&nodes, 0).is_none();
            nodes.into_iter().find(|node| is_blocked && self.net.is_waiting(*node))
        };
        network::node_with_request(&self.net, is_match).or_else(pending).map(|node| self.broker_wait(node))
    }
}

impl<T> WithLogger for NetworkClient<T> {
    fn with_logger(self, logger: &'static Logger) -> Self {
        Self { net: self.net.with_logger(logger), logger: Some(logger), ..self }
    }
}

fn log_topic_errors(logger: &'static Logger, correlation_id: i32, response: &MetadataResponse, ctx: &mut Ctx<'_>) {
    let failed = || response.topics.iter().filter(|topic| topic.error_code != 0);
    if failed().next().is_some() {
        let errors = failed().map(|it| Value::of("{}={}", &[&it.name.as_deref(), &ErrorCode(it.error_code)]));
        log!(
            ctx,
            Warn,
            logger,
            "The metadata response from the cluster reported a recoverable issue with correlation id {} : {{}}",
            correlation_id,
            Value::list(", ", errors)
        );
    }
}
