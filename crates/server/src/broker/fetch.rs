//! Handles Fetch, which both consumers and followers use to read a partition.
//!
//! The request names an offset for each partition. How far the sender can read depends on who it is:
//!
//! - A follower reads up to the log end offset, because records can't be committed until the ISR has them.
//! - A consumer reads up to the high watermark, so it never sees a record that a clean election could remove.
//! - A `read_committed` consumer stops at the last stable offset: the start of the oldest open transaction, or the high
//!   watermark if that's earlier.
//!
//! A follower's fetch is also its acknowledgment: the fetch offset says that it has everything before that offset. The
//! leader uses this to expand the ISR and advance the high watermark. Two checks come first, so that it only counts a
//! follower whose log matches its own:
//!
//! - The request's *current leader epoch* must be the broker's. Otherwise, one of them has stale metadata (KIP-320).
//! - The request's *last fetched epoch* must be in the leader's log, and must not end before the fetch offset.
//!   Otherwise, the logs have diverged, and the response tells the follower where to truncate (KIP-595).
//!
//! If fewer than `fetch.min.bytes` are available, the request waits in the purgatory (Kafka's `DelayedFetch`) for up to
//! `fetch.max.wait.ms`. For followers, the settings are `replica.fetch.min.bytes` and `replica.fetch.wait.max.ms`.
//! `fetch_response` then reads the records, and `fetch_session` lets both sides leave out unchanged partitions.

use super::fetch_session::{FetchContext, FetchOrder, OrderedPartition, SessionUse};
use super::partition::Partitions;
use super::purgatory::{DelayedOperation, NEW_RECORDS, Parked};
use super::{Broker, Partition, Served, Serving};
use crate::base::{ConnId, SimDuration, SimTime, TopicPartition};
use crate::cluster::Resource;
use crate::machine::Mutant;
use crate::network::Pending;
use crate::storage::{Disk, EpochEnd, FetchPosition, Log, LogId, ReadLimit};
use crate::wire::acl::AclOperation;
use crate::wire::messages::fetch_request::{FetchPartition, FetchTopic};
use crate::wire::messages::{FetchRequest, FetchResponse};
use crate::wire::{ErrorCode, Request, ResponseKind, TopicName};
use std::sync::Arc;
use uuid::Uuid;

/// A response is a copy in real memory, so this caps `fetch.max.bytes`.
const MAX_RESPONSE_BYTES: i32 = 128 << 20;

/// The first version that identifies topics by ID.
const FIRST_WITH_TOPIC_ID: i16 = 13;
/// The first version with a rack ID, which lets consumers fetch from followers (KIP-392).
const FIRST_WITH_RACK: i16 = 11;
/// The first version that includes the follower's broker epoch (KIP-903).
const FIRST_WITH_REPLICA_STATE: i16 = 15;

/// The `read_committed` isolation level.
pub(super) const READ_COMMITTED: i8 = 1;

/// A partition requested by a fetch.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct RequestedPartition {
    /// The topic name is empty if the request's topic ID is unknown.
    pub(super) tp: TopicPartition,
    /// The partition's local log at the time it was requested, if it had one.
    log: Option<LogId>,
    pub(super) topic_id: Uuid,
    pub(super) fetch_offset: i64,
    current_leader_epoch: i32,
    /// The epoch of the record before the fetch offset. `None` skips the divergence check.
    last_fetched_epoch: Option<i32>,
    log_start_offset: i64,
    max_bytes: i32,
}

/// The sender of a fetch.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Fetcher {
    /// A consumer, optionally with a rack. Before version 11, it can only read from leaders.
    Consumer { rack: Arc<str>, from_followers: bool, read_committed: bool },
    /// A follower, with its broker epoch.
    Follower { id: i32, epoch: i64 },
}

/// A fetch that the broker is serving.
#[derive(Clone, Debug)]
pub(super) struct Fetch {
    pub(super) session: SessionUse,
    /// `None` if the fetch's partitions match its session's, so the session watches them while the fetch waits.
    pub(super) partitions: Option<FetchOrder>,
    pub(super) version: i16,
    pub(super) conn: ConnId,
    pub(super) fetcher: Fetcher,
    min_bytes: usize,
    max_bytes: usize,
}

/// The result of looking up a partition for a fetch.
pub(super) enum FetchLookup<'d> {
    /// The log can be read from the fetch offset.
    Log(&'d Log, LogId),
    /// The follower's log diverges from the leader's. Contains the end of the epoch in the leader's log.
    Diverging(EpochEnd),
    /// Another replica is closer to the consumer.
    PreferredReplica(i32, &'d Log),
}

impl RequestedPartition {
    /// Returns `true` if the topic name is unknown.
    fn is_unresolved(&self) -> bool {
        self.tp.topic.is_empty()
    }

    /// Returns the partition's key in a fetch session.
    pub(super) fn key(&self) -> (Option<Arc<str>>, Uuid, i32) {
        // Key by ID alone when there is one, because the name may only be resolved later.
        (self.topic_id.is_nil().then(|| self.tp.topic.clone()), self.topic_id, self.tp.partition)
    }
}

#[cfg(test)]
impl RequestedPartition {
    /// Requests a partition by name, from offset 0.
    pub(super) fn by_name(tp: TopicPartition) -> Arc<Self> {
        Arc::new(Self {
            tp,
            log: None,
            topic_id: Uuid::nil(),
            fetch_offset: 0,
            current_leader_epoch: -1,
            last_fetched_epoch: None,
            log_start_offset: 0,
            max_bytes: 1,
        })
    }
}

#[cfg(test)]
impl Fetch {
    /// Creates a follower's fetch that uses its session.
    pub(super) fn for_session(session: SessionUse) -> Self {
        let fetcher = Fetcher::Follower { id: 2, epoch: 1 };
        Self { session, partitions: None, version: 17, conn: ConnId(0), fetcher, min_bytes: 1, max_bytes: 1 }
    }
}

impl Fetch {
    /// Returns the offset that this fetch can read up to.
    pub(super) fn max_offset(&self, log: &Log) -> i64 {
        match self.fetcher {
            Fetcher::Follower { .. } => log.log_end_offset(),
            Fetcher::Consumer { read_committed: true, .. } => log.last_stable_offset(),
            Fetcher::Consumer { .. } => log.high_watermark(),
        }
    }

    /// Returns the read limits for a log, given that `bytes_read` bytes have already been read from other logs.
    pub(super) fn read_limit(&self, bytes_read: usize, requested: &RequestedPartition, log: &Log) -> ReadLimit {
        ReadLimit {
            upto_offset: self.max_offset(log),
            max_bytes: self.max_bytes.saturating_sub(bytes_read).min(requested.max_bytes.max(0) as usize),
            // The response's first batch can exceed the limits, or else a large batch would block the partition forever
            // (KIP-74).
            at_least_one: bytes_read == 0,
        }
    }
}

impl Broker {
    /// Handles a Fetch request from a consumer or a follower. It waits in the purgatory if there's too little data.
    pub(super) fn fetch(
        &mut self,
        pending: &Pending,
        request: &Request,
        body: &FetchRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let mut requested = Vec::new();
        for topic in &body.topics {
            self.add_requested_partitions(pending.version, topic, &mut requested);
        }
        let forgotten: Vec<_> = body
            .forgotten_topics_data
            .iter()
            .flat_map(|topic| {
                topic.partitions.iter().map(|p| (name_unless_id(&topic.topic, topic.topic_id), topic.topic_id, *p))
            })
            .collect();

        // An incremental fetch only lists what has changed. Its session has the rest of the partitions.
        let version = pending.version;
        let rng = serving.ctx.rng();
        let context = self.sessions.new_context(
            version,
            body,
            requested,
            &forgotten,
            rng,
            &mut record_skipped_fetch(&mut self.partitions),
        );
        let FetchContext { session, mut partitions, detached } = match context {
            Ok(context) => context,
            Err(error) => {
                let error_response = FetchResponse::default().with_error_code(error.0);
                return Served::Now(ResponseKind::Fetch(error_response));
            }
        };
        if let Some((id, partitions)) = detached {
            self.purgatory.leave_session(id, partitions);
        }

        let ignores_divergence = serving.ctx.is_mutant(Mutant::LeaderIgnoresDivergence);
        // A partition with an unknown topic name never rests.
        let has_unresolved = |partitions: FetchOrder| partitions.iter().any(|entry| entry.requested.is_unresolved());
        if ignores_divergence || has_unresolved(partitions.clone().unwrap_or_else(|| self.sessions.awake(session))) {
            for OrderedPartition { requested, .. } in
                Arc::make_mut(partitions.get_or_insert_with(|| self.sessions.all(session)))
            {
                self.resolve_topic_name(requested);
                if ignores_divergence {
                    Arc::make_mut(requested).last_fetched_epoch = None;
                }
            }
        }

        let mut fetch = Fetch {
            session,
            partitions,
            version: pending.version,
            conn: pending.conn,
            fetcher: identify_fetcher(
                request.version,
                body,
                serving.ctx.is_mutant(Mutant::LeaderIgnoresOpenTransactions),
            ),
            min_bytes: body.min_bytes.max(0) as usize,
            max_bytes: body.max_bytes.clamp(0, self.config.fetch_max_bytes.min(MAX_RESPONSE_BYTES)) as usize,
        };
        self.cap_fetch_to_quota(&mut fetch);
        if fetch.partitions.is_none() {
            self.sessions.record_fetch(
                session,
                &fetch.fetcher,
                serving.ctx.now(),
                &mut record_skipped_fetch(&mut self.partitions),
            );
        }

        // A follower's progress counts as soon as its fetch arrives, even if the fetch then has to wait.
        let can_complete = self.process_new_fetch(&fetch, serving);
        if body.max_wait_ms <= 0
            || fetch.partitions.as_ref().is_some_and(|partitions| partitions.is_empty())
            || can_complete
        {
            let response = self.build_fetch_response(&fetch, serving);
            self.complete_delayed_requests(serving);
            return Served::Now(response);
        }

        // There's too little data. Waiting here saves the client from polling in a tight loop.
        let deadline = serving.ctx.after(SimDuration::from_millis(body.max_wait_ms as u64));
        let session = fetch.partitions.is_none().then_some(fetch.session);
        let request = DelayedOperation::Fetch(Arc::new(fetch));
        let purgatory_id = self.purgatory.park(Parked { pending: pending.clone(), request, deadline });
        if let Some(session) = session {
            self.sessions.set_waiting_fetch(session, purgatory_id);
        }

        // A follower's fetch may have advanced the high watermark, which `acks=all` produces are waiting for.
        self.complete_delayed_requests(serving);
        Served::Parked
    }

    pub(super) fn partitions_to_check(&self, fetch: &Fetch) -> FetchOrder {
        if let Some(partitions) = &fetch.partitions {
            return partitions.clone();
        }

        let awake = self.sessions.awake(fetch.session);
        // An ACL can change while a partition rests.
        if self.metadata.has_authorizer() && !awake.is_empty() { self.sessions.all(fetch.session) } else { awake }
    }

    /// Processes a new fetch and returns `true` if it can complete immediately (see [`Broker::can_complete_fetch`]).
    ///
    /// A follower's fetch also updates its replica state, which can expand the ISR and advance the high watermark.
    fn process_new_fetch(&mut self, fetch: &Fetch, serving: &mut Serving<'_, '_>) -> bool {
        let Fetcher::Follower { id, epoch } = fetch.fetcher else {
            let disk = &*serving.disk;
            let now = serving.ctx.now();
            return self.can_complete_fetch(fetch, disk, now)
                || self.reads_min_bytes(fetch, disk)
                || self.has_preferred_read_replica(fetch, disk);
        };

        let now = serving.ctx.now();
        let mut missing_bytes = fetch.min_bytes;
        let mut must_respond = false;
        for OrderedPartition { requested, .. } in self.partitions_to_check(fetch).iter() {
            // After an error or a divergence, the fetch offset says nothing about which of the leader's records the
            // follower has, so it isn't recorded.
            let Ok(FetchLookup::Log(log, log_id)) = self.look_up_partition(fetch, requested, serving.disk) else {
                must_respond |= missing_bytes > 0;
                continue;
            };

            let end = log.log_end_offset();
            let readable = log.bytes_between(requested.fetch_offset, end, missing_bytes);
            if !self.is_fetch_throttled(fetch, requested, now) {
                missing_bytes = missing_bytes.saturating_sub(readable);
            }

            let partition = self.partitions.by_log_mut(log_id).expect("the partition was just looked up");
            let offset = requested.fetch_offset;
            let start = requested.log_start_offset;
            debug_assert!(offset <= end, "a follower can't acknowledge records that its leader doesn't have");
            let moved = partition.follower_fetched(id, (start, offset), epoch, end, now);
            if moved.start {
                // DeleteRecords requests may be waiting for this.
                self.purgatory.wake_watchers(&requested.tp, NEW_RECORDS);
            }

            // A fetch is the only evidence that a follower has caught up, so this is where the ISR expands.
            if !partition.metadata.isr.contains(&id) {
                let partition = &self.partitions[&requested.tp];
                let expanded = self.with_leader_context(now, |context| partition.expanded_isr(id, log, context));
                if let Some(isr) = expanded {
                    self.alter_isr(&requested.tp, isr, serving);
                }
            }

            if moved.end {
                self.advance_leader_high_watermark((&requested.tp, log_id), serving);
            }
        }

        must_respond || missing_bytes == 0
    }

    /// Wakes a partition in its sessions, because it has changed or is about to. Their fetches keep waiting.
    pub(super) fn wake_partition(&mut self, tp: &TopicPartition) {
        self.sessions.wake_partition(tp, &mut record_skipped_fetch(&mut self.partitions), &mut |_| {});
    }

    /// Wakes the delayed requests, such as produces and fetches, on a partition that has changed or is about to.
    /// [`Broker::complete_delayed_requests`] then responds to them.
    pub(super) fn wake_delayed_requests(&mut self, tp: &TopicPartition, high_watermark: i64) {
        self.purgatory.wake_watchers(tp, high_watermark);
        self.sessions.wake_partition(tp, &mut record_skipped_fetch(&mut self.partitions), &mut |id| {
            self.purgatory.wake_request(id)
        });
    }

    fn add_requested_partitions(&self, version: i16, topic: &FetchTopic, requested: &mut Vec<Arc<RequestedPartition>>) {
        let topics = self.metadata.topics();
        let (name, topic_id): (Arc<str>, Uuid) = if version >= FIRST_WITH_TOPIC_ID {
            let info = topics.by_id(topic.topic_id);
            (info.map_or_else(|| "".into(), |info| info.name.clone()), topic.topic_id)
        } else {
            let info = topics.by_name(&topic.topic);
            (info.map_or_else(|| (**topic.topic).into(), |info| info.name.clone()), Uuid::nil())
        };

        let to_requested = |partition: &FetchPartition| {
            let tp = TopicPartition::new(name.clone(), partition.partition);
            RequestedPartition {
                log: self.partitions.log(&tp),
                tp,
                topic_id,
                fetch_offset: partition.fetch_offset,
                current_leader_epoch: partition.current_leader_epoch,
                last_fetched_epoch: (partition.last_fetched_epoch >= 0).then_some(partition.last_fetched_epoch),
                log_start_offset: partition.log_start_offset,
                max_bytes: partition.partition_max_bytes,
            }
        };
        requested.extend(topic.partitions.iter().map(to_requested).map(Arc::new));
    }

    /// Resolves the name of a topic whose ID was unknown when the session was created.
    fn resolve_topic_name(&self, requested: &mut Arc<RequestedPartition>) {
        if requested.is_unresolved()
            && let Some(topic) = self.metadata.topics().by_id(requested.topic_id)
        {
            Arc::make_mut(requested).tp.topic = topic.name.clone();
        }
    }

    /// Looks up a requested partition, or returns its fetch error.
    pub(super) fn look_up_partition<'d>(
        &self,
        fetch: &Fetch,
        requested: &RequestedPartition,
        disk: &'d Disk,
    ) -> Result<FetchLookup<'d>, ErrorCode> {
        if requested.is_unresolved() && !requested.topic_id.is_nil() {
            return Err(ErrorCode::UNKNOWN_TOPIC_ID);
        }

        // A follower can read uncommitted records and move the high watermark, so Read on the topic isn't enough.
        let required_acl = match fetch.fetcher {
            Fetcher::Follower { .. } => (AclOperation::ClusterAction, Resource::Cluster),
            Fetcher::Consumer { .. } => (AclOperation::Read, Resource::Topic(&requested.tp.topic)),
        };
        if !self.allows(fetch.conn, required_acl.0, required_acl.1) {
            return Err(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
        }

        let only_leader = !matches!(fetch.fetcher, Fetcher::Consumer { from_followers: true, .. });
        let partition = self.partitions.get_with_hint(&requested.tp, requested.log);
        let partition = self.validate_replica(partition, &requested.tp, requested.current_leader_epoch, only_leader)?;

        // A topic that was deleted and recreated has the same name, but a different ID (KIP-516).
        if !requested.topic_id.is_nil() && partition.topic_id != requested.topic_id {
            return Err(ErrorCode::INCONSISTENT_TOPIC_ID);
        }

        if let Fetcher::Follower { id, .. } = fetch.fetcher
            && !partition.metadata.replicas.contains(&id)
        {
            let has_epoch = requested.current_leader_epoch >= 0;
            let error = if has_epoch { ErrorCode::UNKNOWN_LEADER_EPOCH } else { ErrorCode::NOT_LEADER_OR_FOLLOWER };
            return Err(error);
        }

        let log = disk.get(partition.log).expect("a replica has a log");
        match log.check_fetch(requested.fetch_offset, requested.last_fetched_epoch) {
            FetchPosition::Sound => {}
            FetchPosition::Diverging(end) => return Ok(FetchLookup::Diverging(end)),
            FetchPosition::OutOfRange => return Err(ErrorCode::OFFSET_OUT_OF_RANGE),
        }

        match self.preferred_read_replica(fetch, requested, partition) {
            Some(replica) => Ok(FetchLookup::PreferredReplica(replica, log)),
            None => Ok(FetchLookup::Log(log, partition.log)),
        }
    }

    /// Returns a local replica after validating the client's leader epoch (KIP-320). An epoch of -1 skips the check.
    /// With `only_leader`, the replica must be the leader.
    pub(super) fn local_replica(
        &self,
        tp: &TopicPartition,
        epoch: i32,
        only_leader: bool,
    ) -> Result<&Partition, ErrorCode> {
        self.validate_replica(self.partitions.get(tp), tp, epoch, only_leader)
    }

    /// Fences a request with a stale leader epoch (FENCED_LEADER_EPOCH), and checks that this replica can serve it.
    fn validate_replica<'p>(
        &self,
        partition: Option<&'p Partition>,
        tp: &TopicPartition,
        epoch: i32,
        only_leader: bool,
    ) -> Result<&'p Partition, ErrorCode> {
        let Some(partition) = partition else { return Err(self.missing_replica_error(tp)) };

        match epoch.cmp(&partition.metadata.leader_epoch) {
            // The sender has missed an epoch change, and must refresh its metadata.
            std::cmp::Ordering::Less if epoch != -1 => Err(ErrorCode::FENCED_LEADER_EPOCH),
            // This broker is the one that's behind, so the sender can retry.
            std::cmp::Ordering::Greater => Err(ErrorCode::UNKNOWN_LEADER_EPOCH),
            _ if only_leader && partition.leader().is_none() => Err(ErrorCode::NOT_LEADER_OR_FOLLOWER),
            _ => Ok(partition),
        }
    }

    /// Returns a preferred read replica in the consumer's rack, if any (`RackAwareReplicaSelector`, KIP-392).
    fn preferred_read_replica(
        &self,
        fetch: &Fetch,
        requested: &RequestedPartition,
        partition: &Partition,
    ) -> Option<i32> {
        let Fetcher::Consumer { rack, .. } = &fetch.fetcher else { return None };
        let leader = partition.leader().filter(|_| self.config.rack_aware_replica_selector && !rack.is_empty())?;
        if self.rack.as_deref() == Some(rack) {
            return None;
        }

        let brokers = self.metadata.brokers();
        let is_in_rack = |id: i32| {
            let broker = brokers.registration(id).filter(|broker| !broker.fenced);
            broker.is_some_and(|broker| broker.rack.as_deref() == Some(rack))
        };
        let has_offset = |state: &super::FollowerState| {
            state.log_end_offset >= requested.fetch_offset && state.log_start_offset <= requested.fetch_offset
        };

        // Only consider the ISR. A lagging follower would keep the consumer behind too.
        let candidates = leader
            .followers
            .iter()
            .filter(|(id, state)| partition.metadata.isr.contains(id) && has_offset(state) && is_in_rack(**id));
        candidates.max_by_key(|(id, state)| (state.log_end_offset, state.last_caught_up, **id)).map(|(id, _)| *id)
    }

    /// Returns `true` if the response would redirect the consumer to another replica. This alone doesn't complete a
    /// fetch that is already parked.
    fn has_preferred_read_replica(&self, fetch: &Fetch, disk: &Disk) -> bool {
        self.config.rack_aware_replica_selector
            && self.partitions_to_check(fetch).iter().any(|entry| {
                matches!(self.look_up_partition(fetch, &entry.requested, disk), Ok(FetchLookup::PreferredReplica(..)))
            })
    }

    /// Returns `true` if a fetch can complete now (`DelayedFetch.tryComplete`): there's an error, the logs diverge, the
    /// log is behind the fetch offset, the offset is in an older segment, or `fetch.min.bytes` are available.
    pub(super) fn can_complete_fetch(&self, fetch: &Fetch, disk: &Disk, now: SimTime) -> bool {
        let mut missing_bytes = fetch.min_bytes;
        for OrderedPartition { requested, .. } in self.partitions_to_check(fetch).iter() {
            if missing_bytes == 0 {
                break;
            }

            let Ok(FetchLookup::Log(log, _) | FetchLookup::PreferredReplica(_, log)) =
                self.look_up_partition(fetch, requested, disk)
            else {
                return true;
            };

            let from = requested.fetch_offset;
            let limit = fetch.max_offset(log);
            if from <= limit && self.is_fetch_throttled(fetch, requested, now) {
                continue;
            }

            // A read stays within one segment, so waiting can't add to a read from an older one.
            if from > limit || log.ends_segment_between(from, limit) {
                return true;
            }

            let bytes = log.bytes_between(from, limit, missing_bytes);
            missing_bytes = missing_bytes.saturating_sub(bytes.min(requested.max_bytes.max(0) as usize));
        }

        missing_bytes == 0
    }

    /// Returns `true` if a replication throttle excludes the partition's records from the response.
    pub(super) fn is_fetch_throttled(&self, fetch: &Fetch, requested: &RequestedPartition, now: SimTime) -> bool {
        let partition = self.config.leader_throttle.bytes_per_second.and_then(|_| self.partitions.get(&requested.tp));
        partition.is_some_and(|partition| {
            self.should_leader_throttle(&fetch.fetcher, partition, requested.tp.partition, now)
        })
    }

    /// Returns `true` if a new fetch's initial read is large enough to complete it. An oversized first batch counts in
    /// full here, but not once the fetch is parked.
    fn reads_min_bytes(&self, fetch: &Fetch, disk: &Disk) -> bool {
        let mut bytes_read = 0;
        for OrderedPartition { requested, .. } in self.partitions_to_check(fetch).iter() {
            if let Ok(FetchLookup::Log(log, _)) = self.look_up_partition(fetch, requested, disk) {
                bytes_read += log.readable(requested.fetch_offset, fetch.read_limit(bytes_read, requested, log));
            }
        }
        bytes_read >= fetch.min_bytes
    }

    /// Caps a consumer's minimum and maximum fetch sizes at what its quota could ever allow.
    fn cap_fetch_to_quota(&self, fetch: &mut Fetch) {
        if let Fetcher::Consumer { .. } = fetch.fetcher
            && let Some(max_bytes) = self.max_fetch_bytes_in_quota(fetch.conn)
        {
            fetch.max_bytes = fetch.max_bytes.min(max_bytes);
            fetch.min_bytes = fetch.min_bytes.min(fetch.max_bytes);
        }
    }
}

/// Returns a function that records a follower's last fetch for a partition that was resting at the time. The follower
/// had the whole log then.
fn record_skipped_fetch(partitions: &mut Partitions) -> impl FnMut(&RequestedPartition, i32, SimTime) {
    |requested, follower, at| {
        let log = partitions.get_with_hint(&requested.tp, requested.log).map(|partition| partition.log);
        if let Some(partition) = log.and_then(|log| partitions.by_log_mut(log)) {
            partition.follower_fetched_again(follower, at);
        }
    }
}

fn identify_fetcher(version: i16, body: &FetchRequest, ignores_transactions: bool) -> Fetcher {
    let (id, epoch) = match version >= FIRST_WITH_REPLICA_STATE {
        true => (body.replica_state.replica_id.0, body.replica_state.replica_epoch),
        false => (body.replica_id.0, -1),
    };

    // A consumer sends a replica ID of -1.
    match id {
        0.. => Fetcher::Follower { id, epoch },
        _ => Fetcher::Consumer {
            rack: (*body.rack_id).into(),
            from_followers: version >= FIRST_WITH_RACK,
            read_committed: body.isolation_level == READ_COMMITTED && !ignores_transactions,
        },
    }
}

/// Returns the topic name, unless the topic is identified by ID.
fn name_unless_id(name: &TopicName, id: Uuid) -> Option<Arc<str>> {
    id.is_nil().then(|| (***name).into())
}
