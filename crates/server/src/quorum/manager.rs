//! Connects a metadata log replica to the network (Kafka's `KafkaRaftManager` and `KafkaNetworkChannel`).
//!
//! The manager sends the replica's requests, delivers the responses, and holds the state that must survive a restart.

use super::{DurableRaftState, Effect, QuorumConfig, Replica, RequestToken, Role, Turn};
use crate::base::{ConnId, Endpoint, SimDuration, SimTime, SortedMap, earlier};
use crate::machine::{Ctx, Fact, Input};
use crate::network::controller_channel::ActiveController;
use crate::network::{ConnectionWait, NetEvent, NetworkClient, NetworkConfig, Pending};
use crate::wire::{ErrorCode, Request, RequestKind, ResponseKind, api_name};
use std::sync::Arc;

/// An event for the node that owns the replica.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "most events are the large variant, so boxing would cost more")]
pub enum RaftEvent {
    Respond(Pending, ResponseKind),
    /// The replica changed state.
    Changed {
        role: Role,
        epoch: i32,
        leader: Option<i32>,
    },
    /// The high watermark advanced, or a snapshot replaced the committed log.
    Committed,
    /// A graceful shutdown finished.
    Stopped,
    /// The process must exit with this error.
    Failed(String),
}

/// An outgoing request that is waiting for its connection.
#[derive(Clone, Debug)]
struct UnsentRequest {
    to: i32,
    correlation_id: i32,
    body: RequestKind,
    deadline: SimTime,
}

/// A metadata log replica and its connections.
#[derive(Clone, Debug)]
pub struct RaftManager {
    config: Arc<QuorumConfig>,
    replica: Replica,
    net: NetworkClient<i32>,
    unsent: Vec<UnsentRequest>,
    waiting: SortedMap<RequestToken, Pending>,
    next_token: u64,
}

/// Returns the state of a replica's connection to a voter.
pub fn quorum_connection_wait(raft: &RaftManager, voter: i32) -> ConnectionWait {
    ConnectionWait::of(&raft.net, voter)
}

impl RaftManager {
    /// Starts the replica from the state on its disk.
    pub fn start(config: Arc<QuorumConfig>, disk: DurableRaftState, ctx: &mut Ctx<'_>) -> (Self, Vec<RaftEvent>) {
        let mut effects = Vec::new();
        let replica = {
            let (now, start_ms, mutant) = (ctx.now(), ctx.start_ms(), ctx.mutant());
            let mut turn = Turn::new(now, start_ms, ctx.rng(), &mut effects).with_mutant(mutant);
            Replica::start(config.clone(), disk, &mut turn)
        };
        let network = NetworkConfig {
            request_timeout: config.request_timeout,
            reconnect_backoff: config.retry_backoff,
            reconnect_backoff_max: SimDuration::from_millis(500),
            max_in_flight: 1,
            ..NetworkConfig::new(format!("raft-client-{}", config.node_id))
        };
        let mut raft = Self {
            config,
            replica,
            net: NetworkClient::new(network),
            unsent: Vec::new(),
            waiting: SortedMap::new(),
            next_token: 0,
        };
        let mut events = Vec::new();
        raft.apply_effects(effects, ctx, &mut events);
        raft.poll(ctx, &mut events);
        (raft, events)
    }

    pub fn replica(&self) -> &Replica {
        &self.replica
    }

    /// Stores a snapshot of the committed metadata up to `offset`, replacing the log before it.
    pub fn keep_snapshot(&mut self, offset: i64, content: bytes::Bytes) {
        self.replica.log_mut().keep_snapshot(offset, content);
    }

    /// Returns the metadata log's leader, which is or will soon be the active controller.
    pub fn leader(&self) -> ActiveController {
        let leader = self.replica.leader()?;
        Some((leader, self.replica.endpoint(leader)?.clone()))
    }

    pub fn owns(&self, conn: ConnId) -> bool {
        self.net.owns(conn)
    }

    /// Handles an input for one of the manager's connections, or an expired deadline.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, events: &mut Vec<RaftEvent>) {
        for event in self.net.handle(input, ctx) {
            match event {
                NetEvent::Response(from, correlation_id, response) => self.act(ctx, events, |replica, turn| {
                    replica.handle_response(from, correlation_id, &response.body, turn);
                }),
                NetEvent::Failed(from, correlation_id, _) => self.fail_request(from, correlation_id, ctx, events),
                NetEvent::Disconnected(node) => self.fail_unsent(ctx, events, |unsent| unsent.to == node),
            }
        }
        self.poll(ctx, events);
    }

    fn fail_request(&mut self, from: i32, correlation_id: i32, ctx: &mut Ctx<'_>, events: &mut Vec<RaftEvent>) {
        self.act(ctx, events, |replica, turn| {
            replica.handle_failure(from, correlation_id, ErrorCode::BROKER_NOT_AVAILABLE, turn);
        });
    }

    fn fail_unsent(
        &mut self,
        ctx: &mut Ctx<'_>,
        events: &mut Vec<RaftEvent>,
        should_fail: impl Fn(&UnsentRequest) -> bool,
    ) {
        let failed: Vec<UnsentRequest> = self.unsent.extract_if(.., |unsent| should_fail(unsent)).collect();
        for unsent in failed {
            self.fail_request(unsent.to, unsent.correlation_id, ctx, events);
        }
    }

    /// Returns `true` for the Raft requests that [`RaftManager::request`] handles.
    pub fn serves(body: &RequestKind) -> bool {
        use RequestKind as R;
        matches!(
            body,
            R::Vote(_)
                | R::BeginQuorumEpoch(_)
                | R::EndQuorumEpoch(_)
                | R::Fetch(_)
                | R::FetchSnapshot(_)
                | R::DescribeQuorum(_)
                | R::UpdateRaftVoter(_)
                | R::AddRaftVoter(_)
                | R::RemoveRaftVoter(_)
        )
    }

    /// Handles a request from the node's controller listener.
    pub fn request(&mut self, pending: Pending, request: &Request, ctx: &mut Ctx<'_>, events: &mut Vec<RaftEvent>) {
        let token = RequestToken(self.next_token);
        self.next_token += 1;
        self.waiting.insert(token, pending);
        self.act(ctx, events, |replica, turn| {
            let is_raft_request = replica.handle_request(token, request.version, &request.body, turn);
            assert!(is_raft_request, "{} is not a Raft request", api_name(request.api));
        });
        self.poll(ctx, events);
    }

    /// Drops the pending requests of a closed connection to the controller listener.
    pub fn forget(&mut self, conn: ConnId) {
        let tokens: Vec<RequestToken> =
            self.waiting.iter().filter(|(_, pending)| pending.conn == conn).map(|(token, _)| *token).collect();
        for token in tokens {
            self.waiting.remove(&token);
            self.replica.forget(token);
        }
    }

    /// Runs `action` on the replica, then runs the resulting effects.
    pub fn act<R>(
        &mut self,
        ctx: &mut Ctx<'_>,
        events: &mut Vec<RaftEvent>,
        action: impl FnOnce(&mut Replica, &mut Turn<'_>) -> R,
    ) -> R {
        let mut effects = Vec::new();
        let (now, start_ms, mutant) = (ctx.now(), ctx.start_ms(), ctx.mutant());
        let result =
            action(&mut self.replica, &mut Turn::new(now, start_ms, ctx.rng(), &mut effects).with_mutant(mutant));
        self.apply_effects(effects, ctx, events);
        result
    }

    /// Polls the replica and sends the requests whose connections are ready.
    pub fn poll(&mut self, ctx: &mut Ctx<'_>, events: &mut Vec<RaftEvent>) {
        let now = ctx.now();
        self.fail_unsent(ctx, events, |unsent| unsent.deadline <= now);
        self.act(ctx, events, |replica, turn| replica.poll(turn));
        self.send_unsent(ctx);
    }

    pub fn next_deadline(&self) -> Option<SimTime> {
        let mut deadline = earlier(self.net.next_deadline(), self.replica.next_deadline());
        for unsent in &self.unsent {
            deadline = earlier(deadline, earlier(Some(unsent.deadline), self.net.retry_at(unsent.to)));
        }
        deadline
    }

    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.net.close(ctx);
    }

    fn apply_effects(&mut self, effects: Vec<Effect>, ctx: &mut Ctx<'_>, events: &mut Vec<RaftEvent>) {
        for effect in effects {
            match effect {
                Effect::Send { to, correlation_id, body, .. } => {
                    let deadline = ctx.after(self.config.request_timeout);
                    self.unsent.push(UnsentRequest { to, correlation_id, body, deadline });
                }
                Effect::Respond { request, body } => {
                    if let Some(pending) = self.waiting.remove(&request) {
                        events.push(RaftEvent::Respond(pending, body));
                    }
                }
                // Durable state is read directly from the replica when its process exits.
                Effect::Persist(_) | Effect::Truncated(_) => {}
                Effect::Changed { role, epoch, leader } => {
                    ctx.fact(Fact::QuorumRole { role: role.to_string().into(), epoch, leader });
                    events.push(RaftEvent::Changed { role, epoch, leader });
                }
                Effect::HighWatermark(_) | Effect::SnapshotTaken(_) => events.push(RaftEvent::Committed),
                Effect::Stopped => events.push(RaftEvent::Stopped),
                Effect::Failed(reason) => events.push(RaftEvent::Failed(reason)),
            }
        }
    }

    /// Sends the requests whose connections are ready, and opens connections for the rest.
    fn send_unsent(&mut self, ctx: &mut Ctx<'_>) {
        let mut waiting = Vec::new();
        for unsent in std::mem::take(&mut self.unsent) {
            let endpoint = self.endpoint(unsent.to);
            if self.net.ready(unsent.to, &endpoint, ctx) {
                let api = api_of(&unsent.body);
                self.net.send(unsent.to, api, Some(unsent.correlation_id), ctx, |_| unsent.body);
            } else {
                waiting.push(unsent);
            }
        }
        self.unsent = waiting;
    }

    fn endpoint(&self, node: i32) -> Endpoint {
        self.replica.endpoint(node).expect("a replica should only send to nodes with known endpoints").clone()
    }
}

fn api_of(body: &RequestKind) -> crate::wire::ApiKey {
    use crate::wire::ApiKey;
    match body {
        RequestKind::Vote(_) => ApiKey::Vote,
        RequestKind::BeginQuorumEpoch(_) => ApiKey::BeginQuorumEpoch,
        RequestKind::EndQuorumEpoch(_) => ApiKey::EndQuorumEpoch,
        RequestKind::Fetch(_) => ApiKey::Fetch,
        RequestKind::FetchSnapshot(_) => ApiKey::FetchSnapshot,
        RequestKind::UpdateRaftVoter(_) => ApiKey::UpdateRaftVoter,
        RequestKind::ApiVersions(_) => ApiKey::ApiVersions,
        other => panic!("unexpected request from a replica: {other:?}"),
    }
}
