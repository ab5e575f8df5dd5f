//! Sends the requests that share groups need from other brokers, or from this one (Kafka's `PersisterStateManager`).
//!
//! Each call is about one partition. Calls to a share coordinator for the same API and group go out in one request.

use super::{Broker, Serving};
use crate::base::{ConnId, SimDuration, SimTime, TopicPartition, earlier, exponential_backoff};
use crate::broker::{ShareStateWait, str_bytes};
use crate::machine::{Ctx, Input};
use crate::network::{NetEvent, NetworkClient, NetworkConfig};
use crate::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use crate::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use crate::wire::messages::{ListOffsetsRequest, ProduceRequest};
use crate::wire::share::{PartitionState, SHARE_STATE_TOPIC, StateRequest, StateTopic};
use crate::wire::share_records::ShareStateKey;
use crate::wire::{ApiKey, BrokerId, ErrorCode, ErrorHandling, RequestKind, ResponseKind, TopicName};
use bytes::Bytes;
use std::sync::Arc;
use terrarium_protocol::network::ConnectionWait;

const MAX_ATTEMPTS: u32 = 5;
const BACKOFF: SimDuration = SimDuration::from_secs(1);
const MAX_BACKOFF: SimDuration = SimDuration::from_secs(30);

/// The names of the network clients. They're separate so that a slow dead-letter queue doesn't delay acknowledgments.
const CLIENT_NAMES: [&str; 3] = ["Persister", "ShareGroupDLQManager", "PartitionMetadata"];

/// The index of the client that calls share coordinators.
const PERSISTER: usize = 0;

#[derive(Clone, Debug)]
pub(super) enum Purpose {
    Load,
    /// Saves record states, for the request with this ID if there is one.
    Save(Option<u64>),
    /// Produces a batch to a dead-letter queue.
    DeadLetter(Arc<str>, Bytes),
    /// Does an operation's work for the topic and partition at these indexes.
    Operation(usize, usize),
}

#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) api: ApiKey,
    pub(super) key: ShareStateKey,
    pub(super) tp: TopicPartition,
    pub(super) state: PartitionState,
    /// The ID of the share partition or operation that gets the result.
    pub(super) owner: u64,
    purpose: Purpose,
    attempts: u32,
    progress: Progress,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    /// Its broker will be looked up at this time.
    Due(SimTime),
    /// It's waiting for the connection to this broker.
    Queued(i32),
    Sent(i32),
}

impl Call {
    /// Returns the call's index in [`CLIENT_NAMES`].
    fn client_index(&self) -> usize {
        match self.api {
            ApiKey::Produce => 1,
            ApiKey::ListOffsets => 2,
            _ => PERSISTER,
        }
    }
}

#[derive(Clone, Debug)]
pub(in crate::broker) struct CallQueue {
    clients: Vec<NetworkClient<()>>,
    pending: Vec<Call>,
    broker: i32,
    request_timeout: SimDuration,
}

pub(super) fn is_retriable(error: ErrorCode) -> bool {
    error.treatment() != ErrorHandling::Fatal
}

impl CallQueue {
    pub(super) fn new(broker: i32, request_timeout: SimDuration) -> Self {
        Self { clients: Vec::new(), pending: Vec::new(), broker, request_timeout }
    }

    pub(super) fn push(
        &mut self,
        api: ApiKey,
        (key, tp): (&ShareStateKey, &TopicPartition),
        state: PartitionState,
        (owner, purpose): (u64, Purpose),
    ) {
        for name in &CLIENT_NAMES[self.clients.len()..] {
            let config = NetworkConfig::new(format!("{name}-client-{}", self.broker));
            self.clients.push(NetworkClient::new(NetworkConfig {
                request_timeout: self.request_timeout,
                max_in_flight: 1,
                ..config
            }));
        }
        let (state, progress) = (PartitionState { partition: key.partition, ..state }, Progress::Due(SimTime::ZERO));
        self.pending.push(Call { api, key: key.clone(), tp: tp.clone(), state, owner, purpose, attempts: 0, progress });
    }

    pub(super) fn has_owner(&self, owner: u64) -> bool {
        self.pending.iter().any(|call| call.owner == owner)
    }

    /// Returns what a partition's oldest call to a share coordinator is waiting for. If there's no such call, another
    /// partition's call can still delay it, because a consumer fetches all of a broker's partitions in one request.
    pub(in crate::broker) fn oldest_wait(&self, tp: &TopicPartition) -> Option<ShareStateWait> {
        let calls = || self.pending.iter().filter(|call| call.client_index() == PERSISTER);
        let call = calls().find(|call| call.tp == *tp).or_else(|| calls().find(|call| call.tp.topic == tp.topic))?;
        Some(match call.progress {
            Progress::Due(until) => ShareStateWait::Backoff { until },
            Progress::Queued(broker) | Progress::Sent(broker) => {
                ShareStateWait::Coordinator(broker, ConnectionWait::of(&self.clients[PERSISTER], broker))
            }
        })
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.clients.iter().any(|client| client.owns(conn))
    }

    pub(in crate::broker) fn close(&mut self, ctx: &mut Ctx<'_>) {
        for client in &mut self.clients {
            client.close(ctx);
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let call_deadlines = self.pending.iter().map(|call| match call.progress {
            Progress::Due(at) => Some(at),
            Progress::Queued(broker) => self.clients[call.client_index()].retry_at(broker),
            Progress::Sent(_) => None,
        });
        call_deadlines.chain(self.clients.iter().map(NetworkClient::next_deadline)).fold(None, earlier)
    }
}

/// Returns each call's result, in request order. A ListOffsets result has its offset in `start_offset`.
fn call_results(response: &ResponseKind) -> Vec<PartitionState> {
    let result = |error_code, start_offset| vec![PartitionState { error_code, start_offset, ..Default::default() }];
    match response {
        ResponseKind::Produce(body) => result(body.responses[0].partition_responses[0].error_code, 0),
        ResponseKind::ListOffsets(body) => {
            result(body.topics[0].partitions[0].error_code, body.topics[0].partitions[0].offset)
        }
        ResponseKind::InitializeShareGroupState(body)
        | ResponseKind::ReadShareGroupState(body)
        | ResponseKind::WriteShareGroupState(body)
        | ResponseKind::DeleteShareGroupState(body)
        | ResponseKind::ReadShareGroupStateSummary(body) => {
            body.results.iter().flat_map(|topic| &topic.partitions).cloned().collect()
        }
        other => unreachable!("no call has the response {other:?}"),
    }
}

impl Broker {
    /// Returns the partition whose leader serves a call.
    fn destination(&self, call: &Call) -> TopicPartition {
        match &call.purpose {
            Purpose::DeadLetter(topic, _) => {
                let partitions = self.metadata.topics().by_name(topic).map_or(1, |topic| topic.partitions.len().max(1));
                TopicPartition::new(topic.clone(), call.tp.partition % partitions as i32)
            }
            _ if call.api == ApiKey::ListOffsets => call.tp.clone(),
            _ => TopicPartition::new(SHARE_STATE_TOPIC, self.partition_of_share_state(&call.key)),
        }
    }

    /// Sends the calls that are due. Returns `true` if any failed because its broker is unknown.
    pub(super) fn send_share_calls(&mut self, serving: &mut Serving<'_, '_>) -> bool {
        for index in 0..self.shares.calls.pending.len() {
            let call = &self.shares.calls.pending[index];
            if matches!(call.progress, Progress::Due(due) if due <= serving.ctx.now()) {
                let tp = self.destination(call);
                let topic = self.metadata.topics().by_name(&tp.topic);
                let leader = topic.and_then(|topic| topic.partitions.get(&tp.partition)).map_or(-1, |it| it.leader);
                if topic.is_none() && &*tp.topic == SHARE_STATE_TOPIC {
                    self.create_coordinator_topic(SHARE_STATE_TOPIC, serving);
                }
                self.shares.calls.pending[index].progress = Progress::Queued(leader);
            }
        }
        for index in 0..self.shares.calls.pending.len() {
            let call = &self.shares.calls.pending[index];
            let (Progress::Queued(broker), client) = (call.progress, call.client_index()) else { continue };
            let Some(endpoint) = self.metadata.brokers().endpoint(broker) else {
                let error = if client == PERSISTER {
                    ErrorCode::COORDINATOR_NOT_AVAILABLE
                } else {
                    ErrorCode::LEADER_NOT_AVAILABLE
                };
                self.finish_share_calls((client, Progress::Queued(broker)), Vec::new(), error, serving);
                return true;
            };
            if self.shares.calls.clients[client].ready(broker, &endpoint, serving.ctx) {
                let (api, body) = (self.shares.calls.pending[index].api, self.take_request(index, broker));
                self.shares.calls.clients[client].send(broker, api, Some(()), serving.ctx, |_| body);
            }
        }
        false
    }

    /// Builds the request for a call and any that can go with it, and marks them as sent.
    fn take_request(&mut self, index: usize, broker: i32) -> RequestKind {
        self.shares.calls.pending[index].progress = Progress::Sent(broker);
        let call = &self.shares.calls.pending[index];
        if let Purpose::DeadLetter(topic, batch) = &call.purpose {
            let id = self.metadata.topics().by_name(topic).map(|topic| topic.id).unwrap_or_default();
            let data = PartitionProduceData::default()
                .with_index(self.destination(call).partition)
                .with_records(Some(batch.clone()));
            let topic = TopicProduceData::default().with_topic_id(id).with_partition_data(vec![data]);
            return ProduceRequest::default().with_acks(-1).with_timeout_ms(30_000).with_topic_data(vec![topic]).into();
        }
        if call.api == ApiKey::ListOffsets {
            let latest = ListOffsetsPartition::default().with_partition_index(call.tp.partition).with_timestamp(-1);
            let topic = ListOffsetsTopic::default()
                .with_name(TopicName(str_bytes(&call.tp.topic)))
                .with_partitions(vec![latest]);
            return ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![topic]).into();
        }
        let (api, mut body) = (call.api, StateRequest { group_id: call.key.group_id.clone(), topics: Vec::new() });
        for (position, call) in self.shares.calls.pending[index..].iter_mut().enumerate() {
            if position == 0
                || (call.progress, call.api, &call.key.group_id) == (Progress::Queued(broker), api, &body.group_id)
            {
                call.progress = Progress::Sent(broker);
                match body.topics.last_mut().filter(|topic| topic.topic_id == call.key.topic_id) {
                    Some(topic) => topic.partitions.push(call.state.clone()),
                    None => body
                        .topics
                        .push(StateTopic { topic_id: call.key.topic_id, partitions: vec![call.state.clone()] }),
                }
            }
        }
        match api {
            ApiKey::InitializeShareGroupState => RequestKind::InitializeShareGroupState(body),
            ApiKey::ReadShareGroupState => RequestKind::ReadShareGroupState(body),
            ApiKey::WriteShareGroupState => RequestKind::WriteShareGroupState(body),
            ApiKey::DeleteShareGroupState => RequestKind::DeleteShareGroupState(body),
            _ => RequestKind::ReadShareGroupStateSummary(body),
        }
    }

    /// Handles a wakeup, or an input on one of the calls' connections.
    pub(in crate::broker) fn handle_share_calls_input(&mut self, input: &Input, serving: &mut Serving<'_, '_>) {
        for client in 0..self.shares.calls.clients.len() {
            let network_client = &mut self.shares.calls.clients[client];
            if input.connection().is_some_and(|conn| !network_client.owns(conn)) {
                continue;
            }
            for event in network_client.handle(input.clone(), serving.ctx) {
                let (progress, results) = match event {
                    NetEvent::Response(broker, (), response) => (Progress::Sent(broker), call_results(&response.body)),
                    NetEvent::Failed(broker, (), _) => (Progress::Sent(broker), Vec::new()),
                    NetEvent::Disconnected(broker) => (Progress::Queued(broker), Vec::new()),
                };
                self.finish_share_calls((client, progress), results, ErrorCode::NETWORK_EXCEPTION, serving);
            }
        }
    }

    /// Retries or completes one client's calls that are at `progress`. Those without a result fail with `otherwise`.
    fn finish_share_calls(
        &mut self,
        client_and_progress: (usize, Progress),
        results: Vec<PartitionState>,
        otherwise: ErrorCode,
        serving: &mut Serving<'_, '_>,
    ) {
        let mut results = results.into_iter();
        while let Some(index) = self
            .shares
            .calls
            .pending
            .iter()
            .position(|call| (call.client_index(), call.progress) == client_and_progress)
        {
            let result =
                results.next().unwrap_or_else(|| PartitionState { error_code: otherwise.0, ..Default::default() });
            let (call, error) = (&mut self.shares.calls.pending[index], ErrorCode(result.error_code));
            call.attempts += 1;
            // A leader that has been fenced stays fenced, and an admin is waiting for the lag.
            let should_retry =
                is_retriable(error) && error != ErrorCode::FENCED_LEADER_EPOCH && call.api != ApiKey::ListOffsets;
            if should_retry && call.attempts < MAX_ATTEMPTS {
                let backoff = exponential_backoff(call.attempts, BACKOFF, MAX_BACKOFF, serving.ctx.rng());
                call.progress = Progress::Due(serving.ctx.after(backoff));
                continue;
            }
            let call = self.shares.calls.pending.remove(index);
            match &call.purpose {
                Purpose::Load => self.on_share_state_read(&call, &result, serving),
                Purpose::Save(request) => self.on_share_state_saved(&call, *request, error, serving),
                Purpose::DeadLetter(topic, _) => {
                    let failure = (!error.is_ok()).then(|| format!("The write failed with {error}."));
                    self.on_dead_letters_sent(&call, topic.clone(), failure, serving.ctx);
                }
                Purpose::Operation(topic, partition) => {
                    self.handle_share_call_result(&call, (*topic, *partition), result, serving)
                }
            }
        }
    }
}
