//! Sends ShareFetch and ShareAcknowledge requests (`ShareConsumeRequestManager`).
//!
//! The consumer has a share session with each leader, and one request in flight per session. Its locks belong to the
//! session. If the connection or the leader is lost, the pending acknowledgments fail instead of being retried,
//! because the records are already available to other members.

use super::super::application::PolledRecord;
use super::super::fetcher::{MIN_LOOP_TIME, decode_batch};
use super::super::subscription::BufferedRecord;
use super::super::{Consumer, ConsumerRequestContext};
use super::{Acknowledgment, Lock, Stage};
use crate::base::{Endpoint, SimTime, Sort, TopicPartition};
use crate::client::exceptions;
use crate::client::metadata::LeaderHint;
use crate::machine::Ctx;
use crate::wire::share::{
    AcknowledgeType, AcknowledgementBatch, CLOSE_SESSION, FetchPartition, FetchTopic, NodeEndpoint, OPEN_SESSION,
    PartitionData, ShareFetchRequest, ShareFetchResponse, TopicPartitions,
};
use crate::wire::{ApiKey, ErrorCode, ErrorHandling, RequestKind, StrBytes, records};
use uuid::Uuid;

/// A longer run of one acknowledgment type gets its own batch, instead of a type for each offset.
const MAX_LISTED_RUN_LEN: usize = 10;

/// A partition and its topic's ID.
type Partition = (TopicPartition, Uuid);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    /// A ShareFetch request that acquires records.
    Fetch,
    /// A ShareFetch request that only acknowledges records or changes the session's partitions.
    Update,
    Commit,
    Close,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Session {
    node: i32,
    /// The epoch of the next request.
    epoch: i32,
    partitions: Vec<Partition>,
    in_flight: Option<Purpose>,
    not_before: SimTime,
}

impl Consumer {
    /// Sends the requests that are due: commits first, and then either fetches or the requests that close the sessions.
    pub(in super::super) fn drive_share_sessions(&mut self, ctx: &mut Ctx<'_>) {
        let is_committing = self.share.is_committing();
        if !is_committing && !self.share.wants_records && self.closing.is_none() {
            return;
        }
        let leaders = self.share_leaders();
        let is_limited = self.config.share.record_limit;
        // With `record_limit`, the leaders take turns, so that a poll never acquires more than it can return.
        let mut chosen = None;
        if is_limited && !is_committing && self.share.sessions.iter().all(|it| it.in_flight != Some(Purpose::Fetch)) {
            let is_free = |turn: &usize| {
                let node = leaders[turn % leaders.len()].0;
                let is_idle = self.share.sessions.iter().any(|it| it.node == node && it.in_flight.is_none());
                is_idle && self.net.can_send(node)
            };
            chosen = (self.share.next_partition..self.share.next_partition + leaders.len())
                .find(is_free)
                .map(|turn| turn % leaders.len());
        }
        for index in 0..self.share.sessions.len() {
            let Session { node, in_flight: None, .. } = self.share.sessions[index] else { continue };
            let turn = chosen.filter(|turn| leaders[*turn].0 == node);
            let purpose = match () {
                () if is_committing => Purpose::Commit,
                () if self.closing.is_some() => Purpose::Close,
                () if is_limited && turn.is_none() => Purpose::Update,
                () => Purpose::Fetch,
            };
            let led_partitions =
                leaders.iter().filter(|(leader, _)| *leader == node).map(|(_, it)| it.clone()).collect();
            self.drive_session(index, purpose, led_partitions, ctx);
            if let Some(turn) = turn.filter(|_| self.share.sessions[index].in_flight.is_some()) {
                self.share.next_partition = turn + 1;
            }
        }
    }

    /// Returns whether any share session has yet to be closed.
    pub(in super::super) fn has_share_sessions(&self) -> bool {
        self.share.sessions.iter().any(|it| it.epoch != OPEN_SESSION || it.in_flight.is_some())
    }

    /// Returns the assigned partitions with their leaders, and makes sure that each leader has a session.
    fn share_leaders(&mut self) -> Vec<(i32, Partition)> {
        let mut leaders = Vec::new();
        for (tp, _) in self.subscription.iter() {
            let metadata = self.net.metadata();
            let Some(((node, _), topic)) = metadata.leader(&tp.topic, tp.partition).zip(metadata.topic(&tp.topic))
            else {
                self.net.metadata_mut().request_refresh();
                continue;
            };
            leaders.push((node, (tp.clone(), topic.id)));
            if self.share.sessions.iter().all(|it| it.node != node) {
                self.share.sessions.push(Session { node, ..Session::default() });
            }
        }
        leaders
    }

    /// Sends an idle session's next request, if it needs one. `led_partitions` has the assigned partitions that its broker leads.
    fn drive_session(&mut self, index: usize, purpose: Purpose, led_partitions: Vec<Partition>, ctx: &mut Ctx<'_>) {
        let Session { node, epoch, not_before, .. } = self.share.sessions[index];
        let stage = if purpose == Purpose::Commit { Stage::Committed } else { Stage::Piggybacked };
        let is_due = |ack: &Acknowledgment| ack.lock.node == node && ack.stage == stage;
        let metadata = self.net.metadata();
        let leads = |tp: &TopicPartition| metadata.leader(&tp.topic, tp.partition).is_none_or(|it| it.0 == node);
        let due = self.share.acknowledgments.iter().filter(|it| is_due(it));
        let moved: Vec<TopicPartition> = due.map(|it| &it.partition).filter(|tp| !leads(tp)).cloned().collect();
        let unsendable = |ack: &Acknowledgment| match is_due(ack) {
            true if moved.contains(&ack.partition) => Some(ErrorCode::NOT_LEADER_OR_FOLLOWER),
            true if epoch == OPEN_SESSION => Some(ErrorCode::NETWORK_EXCEPTION),
            _ => None,
        };
        self.complete_acknowledgments(&unsendable, ctx);
        let has_due_acknowledgments = self.share.acknowledgments.iter().any(is_due);
        let is_needed = match purpose {
            Purpose::Commit => has_due_acknowledgments,
            Purpose::Close => epoch != OPEN_SESSION,
            Purpose::Update | Purpose::Fetch => {
                has_due_acknowledgments
                    || led_partitions != self.share.sessions[index].partitions
                    || purpose == Purpose::Fetch && !led_partitions.is_empty()
            }
        };
        if !is_needed && (purpose != Purpose::Update || led_partitions.is_empty() || self.net.can_send(node)) {
            return;
        }
        if !self.ensure_node_ready(node, ctx) {
            if !self.net.is_waiting(node) {
                self.reset_share_session(index, &is_due, ErrorCode::NETWORK_EXCEPTION, ctx);
                self.needs_another_round |= purpose == Purpose::Close;
            }
        } else if not_before > ctx.now() {
            self.wake(not_before);
        } else if is_needed {
            self.send_share_request(index, purpose, led_partitions, &is_due, ctx);
        }
    }

    fn send_share_request(
        &mut self,
        index: usize,
        purpose: Purpose,
        led_partitions: Vec<Partition>,
        is_due: &dyn Fn(&Acknowledgment) -> bool,
        ctx: &mut Ctx<'_>,
    ) {
        let is_fetch = matches!(purpose, Purpose::Fetch | Purpose::Update);
        let mut request = ShareFetchRequest {
            group_id: Some(self.member().group_id().0),
            member_id: Some(StrBytes::from_string(self.member().member_id().to_owned())),
            share_acquire_mode: i8::from(self.config.share.record_limit),
            ..ShareFetchRequest::default()
        };
        let (session, config) = (&mut self.share.sessions[index], &self.config);
        request.share_session_epoch = if purpose == Purpose::Close { CLOSE_SESSION } else { session.epoch };
        if purpose == Purpose::Fetch {
            request.max_wait_ms = config.fetch_max_wait.as_millis() as i32;
            request.min_bytes = config.fetch_min_bytes;
            request.max_bytes = config.fetch_max_bytes;
            request.max_records = config.max_poll_records as i32;
            request.batch_size = config.max_poll_records as i32;
        }
        // The latest acknowledgment of an offset comes last, and replaces the others.
        self.share.acknowledgments.order_by(|a, b| (&a.partition, a.offset).cmp(&(&b.partition, b.offset)));
        let mut sent: Vec<&Acknowledgment> = Vec::new();
        for ack in self.share.acknowledgments.iter_mut().filter(|ack| is_due(ack)) {
            ack.stage = if is_fetch { Stage::InFetch } else { Stage::InCommit };
            sent.pop_if(|last| last.partition == ack.partition && last.offset == ack.offset);
            sent.push(ack);
        }
        request.is_renew_ack = sent.iter().any(|it| it.kind == AcknowledgeType::Renew);
        let mut forgotten = Vec::new();
        if is_fetch {
            for (tp, id) in led_partitions.iter().filter(|it| !session.partitions.contains(it)) {
                partition_entry(&mut request.topics, *id, tp.partition);
            }
            forgotten = std::mem::replace(&mut session.partitions, led_partitions);
            forgotten.retain(|it| !session.partitions.contains(it));
        }
        for run in sent.chunk_by(|a, b| a.partition == b.partition && a.topic_id == b.topic_id) {
            let partition = (run[0].partition.clone(), run[0].topic_id);
            *partition_entry(&mut request.topics, partition.1, partition.0.partition) = to_acknowledgment_batches(run);
            // Naming a partition in a fetch adds it to the session.
            if is_fetch && !session.partitions.contains(&partition) && !forgotten.contains(&partition) {
                forgotten.push(partition);
            }
        }
        let to_forgotten = |(tp, topic_id): Partition| TopicPartitions { topic_id, partitions: vec![tp.partition] };
        request.forgotten_topics_data = forgotten.into_iter().map(to_forgotten).collect();
        session.in_flight = Some(purpose);
        session.not_before = ctx.now();
        let (api, request) = match is_fetch {
            true => (ApiKey::ShareFetch, RequestKind::ShareFetch(request)),
            false => (ApiKey::ShareAcknowledge, RequestKind::ShareAcknowledge(request)),
        };
        let context = Some(ConsumerRequestContext::Share { session: index });
        self.net.send(session.node, api, context, ctx, |_| request);
    }

    /// Handles a request that failed as a whole. The next one opens a new session.
    pub(in super::super) fn handle_share_request_failure(&mut self, index: usize, error: ErrorCode, ctx: &mut Ctx<'_>) {
        let session = &mut self.share.sessions[index];
        session.not_before += MIN_LOOP_TIME;
        let node = session.node;
        self.reset_share_session(index, &|it| is_in_flight(it, node), error, ctx);
    }

    fn reset_share_session(
        &mut self,
        index: usize,
        should_fail: &dyn Fn(&Acknowledgment) -> bool,
        error: ErrorCode,
        ctx: &mut Ctx<'_>,
    ) {
        let session = &mut self.share.sessions[index];
        *session = Session { node: session.node, not_before: session.not_before, ..Session::default() };
        self.complete_acknowledgments(&|it| should_fail(it).then_some(error), ctx);
    }

    /// Handles a ShareFetch or ShareAcknowledge response.
    pub(in super::super) fn handle_share_response(
        &mut self,
        index: usize,
        response: &ShareFetchResponse,
        ctx: &mut Ctx<'_>,
    ) {
        let error = ErrorCode(response.error_code);
        if !error.is_ok() {
            return self.handle_share_request_failure(index, error, ctx);
        }
        let session = &mut self.share.sessions[index];
        let (node, purpose) = (session.node, session.in_flight.take());
        session.epoch = if purpose == Some(Purpose::Close) { OPEN_SESSION } else { session.epoch % i32::MAX + 1 };
        let partition_results =
            || response.responses.iter().flat_map(|it| it.partitions.iter().map(|p| (it.topic_id, p)));
        if purpose == Some(Purpose::Fetch) && partition_results().all(|(_, it)| it.acquired_records.is_empty()) {
            session.not_before += MIN_LOOP_TIME;
        }
        let result = |ack: &Acknowledgment| {
            let found =
                partition_results().find(|(id, p)| (*id, p.partition_index) == (ack.topic_id, ack.partition.partition));
            let code =
                |p: &PartitionData| if ack.stage == Stage::InFetch { p.acknowledge_error_code } else { p.error_code };
            found.map_or(ErrorCode::INVALID_RECORD_STATE, |(_, p)| ErrorCode(code(p)))
        };
        if purpose == Some(Purpose::Commit) && ctx.now() < self.share.retry_until {
            for ack in self.share.acknowledgments.iter_mut().filter(|ack| is_in_flight(ack, node)) {
                if result(ack).treatment() != ErrorHandling::Fatal && !has_moved(result(ack)) && !result(ack).is_ok() {
                    ack.stage = Stage::Committed;
                    session.not_before = ctx.now() + self.config.common.retry_backoff;
                }
            }
        }
        self.complete_acknowledgments(&|it| is_in_flight(it, node).then(|| result(it)), ctx);
        let mut hints = Vec::new();
        for (topic_id, partition_data) in partition_results() {
            let known = self.share.sessions[index].partitions.iter().find(|(_, id)| *id == topic_id);
            let Some(topic) = known.map(|(tp, _)| tp.topic.clone()) else { continue };
            let (partition, leader) = (partition_data.partition_index, &partition_data.current_leader);
            match ErrorCode(partition_data.error_code) {
                ErrorCode::NONE => {
                    self.buffer_acquired((TopicPartition::new(topic, partition), topic_id), node, partition_data)
                }
                ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
                    self.throw(exceptions::topic_authorization_exception(&topic), ctx);
                }
                ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::FENCED_LEADER_EPOCH if leader.leader_id >= 0 => {
                    hints.push(LeaderHint { topic, partition, leader: leader.leader_id, epoch: leader.leader_epoch });
                    self.net.metadata_mut().request_refresh();
                }
                error if has_moved(error) => self.net.metadata_mut().request_refresh(),
                _ => {}
            }
        }
        if !hints.is_empty() {
            let node = |endpoint: &NodeEndpoint| {
                (endpoint.node_id, Endpoint { host: (*endpoint.host).into(), port: endpoint.port as u16 })
            };
            self.net.apply_leader_hints(hints, response.node_endpoints.iter().map(node).collect());
        }
    }

    /// Buffers the acquired records of a response, and acknowledges the acquired offsets that have no record.
    fn buffer_acquired(&mut self, (partition, topic_id): Partition, node: i32, partition_data: &PartitionData) {
        let poison = self.config.application.poison.as_deref();
        let mut decoded: Vec<(BufferedRecord, usize)> = Vec::new();
        let from = partition_data.acquired_records.first().map_or(0, |it| it.first_offset);
        for (batch, (header, bytes)) in
            records::split(partition_data.records.clone()).unwrap_or_default().iter().enumerate()
        {
            let records = decode_batch(header, bytes, poison, from).filter(|_| !header.is_control());
            decoded.extend(records.into_iter().flatten().map(|record| (record, batch)));
        }
        let (mut decoded, mut last_batch) = (decoded.into_iter().peekable(), None);
        for acquired in &partition_data.acquired_records {
            let lock = Lock { node, delivery_count: acquired.delivery_count, ends_batch: true };
            for offset in acquired.first_offset..=acquired.last_offset {
                while decoded.next_if(|(it, _)| it.offset < offset).is_some() {}
                let partition = partition.clone();
                let Some((record, batch)) = decoded.next_if(|(record, _)| record.offset == offset) else {
                    let (kind, stage) = (AcknowledgeType::Gap, Stage::Local);
                    self.share.acknowledgments.push(Acknowledgment { partition, topic_id, offset, lock, kind, stage });
                    continue;
                };
                let previous = self.share.buffered.back_mut().filter(|_| last_batch == Some(batch));
                if let Some(lock) = previous.and_then(|it| it.lock.as_mut()) {
                    lock.ends_batch = false;
                }
                last_batch = Some(batch);
                self.share
                    .buffered
                    .push_back(PolledRecord { lock: Some(lock), ..record.into_polled(partition, topic_id) });
                self.share.wants_records = false;
            }
        }
    }
}

fn is_in_flight(ack: &Acknowledgment, node: i32) -> bool {
    ack.lock.node == node && matches!(ack.stage, Stage::InFetch | Stage::InCommit)
}

/// Returns whether an error means that the broker no longer serves the partition.
fn has_moved(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::NOT_LEADER_OR_FOLLOWER
            | ErrorCode::FENCED_LEADER_EPOCH
            | ErrorCode::KAFKA_STORAGE_ERROR
            | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
            | ErrorCode::UNKNOWN_TOPIC_ID
    )
}

/// Adds a partition to a request unless it's there, and returns its acknowledgments.
fn partition_entry(
    topics: &mut Vec<FetchTopic>,
    topic_id: Uuid,
    partition_index: i32,
) -> &mut Vec<AcknowledgementBatch> {
    let topic = topics.iter().position(|it| it.topic_id == topic_id).unwrap_or_else(|| {
        topics.push(FetchTopic { topic_id, partitions: Vec::new() });
        topics.len() - 1
    });
    let partitions = &mut topics[topic].partitions;
    let partition = partitions.iter().position(|it| it.partition_index == partition_index).unwrap_or_else(|| {
        partitions.push(FetchPartition { partition_index, acknowledgement_batches: Vec::new() });
        partitions.len() - 1
    });
    &mut partitions[partition].acknowledgement_batches
}

/// Encodes a partition's acknowledgments, which are sorted by offset.
fn to_acknowledgment_batches(sent: &[&Acknowledgment]) -> Vec<AcknowledgementBatch> {
    let (mut batches, mut is_listing) = (Vec::<AcknowledgementBatch>::new(), false);
    for run in sent.chunk_by(|a, b| a.offset + 1 == b.offset && a.kind == b.kind) {
        let (first_offset, last_offset, kind) = (run[0].offset, run[run.len() - 1].offset, run[0].kind as i8);
        let is_short = run.len() <= MAX_LISTED_RUN_LEN;
        match batches.last_mut().filter(|last| is_listing && is_short && last.last_offset + 1 == first_offset) {
            Some(last) => {
                let types = &mut last.acknowledge_types;
                types.resize((first_offset - last.first_offset) as usize, types[0]);
                types.resize(types.len() + run.len(), kind);
                last.last_offset = last_offset;
            }
            None => batches.push(AcknowledgementBatch { first_offset, last_offset, acknowledge_types: vec![kind] }),
        }
        is_listing = is_short;
    }
    batches
}
