//! Implements incremental fetch sessions (KIP-227).
//!
//! A client lists its partitions once and then sends only changes. A full fetch (session epoch 0) opens a session if a
//! slot is free, and a fetch with epoch -1 closes it. Every fetch in between carries the session ID and the next epoch,
//! so both sides agree on the partition set. The broker caches what it last sent for each partition and omits the
//! unchanged ones. A partition that returns records moves to the end, so each gets a turn when they don't all fit in a
//! response.
//!
//! Most partitions have nothing new for most fetches. A partition *rests* from the time a response reports everything
//! about it until it changes or the client lists it again, and fetches skip it during that time. Code that changes a
//! partition must call [`Broker::wake_partition`](super::Broker::wake_partition). The session tracks its waiting fetch,
//! so the fetch doesn't need a purgatory watcher for each partition.

use super::fetch::{Fetcher, RequestedPartition};
use crate::base::{OrdMap, Rng, SimTime, Sort, SortedMap, TopicPartition};
use crate::storage::Log;
use crate::wire::messages::FetchRequest;
use crate::wire::messages::fetch_request::{FetchPartition, FetchTopic};
use crate::wire::messages::fetch_response::PartitionData;
use crate::wire::{ErrorCode, StrBytes, TopicName};
use std::sync::Arc;
use uuid::Uuid;

const INITIAL_EPOCH: i32 = 0;
const FINAL_EPOCH: i32 = -1;
/// The first version that supports sessions.
const FIRST_WITH_SESSIONS: i16 = 7;
/// The first version that identifies topics by ID.
const FIRST_WITH_TOPIC_ID: i16 = 13;

/// Identifies a partition in a session: by topic name before version 13, and by topic ID from then on.
type Key = (Option<Arc<str>>, Uuid, i32);

/// A fetch's partitions, in fetch order.
pub(super) type FetchOrder = Arc<Vec<OrderedPartition>>;

/// The sessions that contain each partition, and its slot in each.
type PartitionIndex = OrdMap<TopicPartition, Vec<(i32, usize)>>;

/// A broker's fetch session cache.
#[derive(Clone, Debug)]
pub(super) struct FetchSessions {
    /// `max.incremental.fetch.session.cache.slots`.
    max_sessions: usize,
    sessions: SortedMap<i32, Arc<Session>>,
    by_partition: PartitionIndex,
}

#[derive(Clone, Debug, Default)]
struct Session {
    epoch: i32,
    uses_topic_ids: bool,
    next_order: u64,
    /// Each partition's index in `partitions`.
    slots: SortedMap<Key, usize>,
    /// A forgotten partition stays here until a new one takes its slot.
    partitions: Vec<CachedPartition>,
    /// The slots of the forgotten partitions.
    free_slots: Vec<usize>,
    /// The partitions that aren't resting.
    awake: FetchOrder,
    /// The sender and time of the last fetch.
    last_fetch: Option<(Fetcher, SimTime)>,
    /// The purgatory ID of the session's waiting fetch.
    waiting_fetch: Option<u64>,
}

/// A session's partition and the offsets last sent for it.
#[derive(Clone, Debug)]
struct CachedPartition {
    requested: Arc<RequestedPartition>,
    /// Partitions are fetched in the order of their turns.
    order: u64,
    high_watermark: i64,
    log_start_offset: i64,
    is_awake: bool,
}

/// A requested partition and its slot in the session.
#[derive(Clone, Debug)]
pub(super) struct OrderedPartition {
    slot: usize,
    pub(super) requested: Arc<RequestedPartition>,
}

/// Keeps the order of a request that lists all of its partitions.
pub(super) fn in_request_order(requested: Vec<Arc<RequestedPartition>>) -> FetchOrder {
    Arc::new(
        requested
            .into_iter()
            .enumerate()
            .map(|(slot, partition)| OrderedPartition { slot, requested: partition })
            .collect(),
    )
}

/// Returns a fetch with every partition that it covers. An incremental one only lists those that have changed.
pub fn with_session_partitions(broker: &super::Broker, request: &FetchRequest) -> FetchRequest {
    let mut full = request.clone();
    let session = broker.sessions.sessions.get(&request.session_id).filter(|_| request.session_epoch > INITIAL_EPOCH);
    for (name, id, partition) in session.into_iter().flat_map(|session| session.slots.keys()) {
        let is_topic = |other: &str, other_id: Uuid| name.as_deref().map_or(other_id == *id, |name| name == other);
        let mut forgotten = request.forgotten_topics_data.iter();
        if forgotten.any(|it| is_topic(&it.topic, it.topic_id) && it.partitions.contains(partition)) {
            continue;
        }
        let index = full.topics.iter().position(|it| is_topic(&it.topic, it.topic_id)).unwrap_or(full.topics.len());
        if index == full.topics.len() {
            let name = TopicName(StrBytes::from_string(name.as_deref().unwrap_or("").to_owned()));
            full.topics.push(FetchTopic::default().with_topic(name).with_topic_id(*id));
        }
        let partitions = &mut full.topics[index].partitions;
        if partitions.iter().all(|it| it.partition != *partition) {
            partitions.push(FetchPartition::default().with_partition(*partition));
        }
    }
    full
}

/// Receives a partition that stops resting, with the follower and time of the last fetch that skipped it.
pub(super) type OnWake<'a> = &'a mut dyn FnMut(&RequestedPartition, i32, SimTime);

/// How a fetch uses its session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SessionUse {
    /// There's no session, so the response includes every partition.
    None,
    /// A full fetch opened this session. The response includes every partition.
    Opened(i32),
    /// An incremental fetch. The response includes only the partitions that changed.
    Incremental(i32),
}

impl SessionUse {
    /// Returns the session ID for the response.
    pub(super) fn id(self) -> i32 {
        match self {
            Self::None => 0,
            Self::Opened(id) | Self::Incremental(id) => id,
        }
    }
}

/// A fetch's session and partitions.
pub(super) struct FetchContext {
    pub(super) session: SessionUse,
    /// `None` if the session has the partitions.
    pub(super) partitions: Option<FetchOrder>,
    /// The purgatory ID and partitions of an earlier fetch that is still waiting, but that the session no longer
    /// tracks.
    pub(super) detached: Option<(u64, FetchOrder)>,
}

impl FetchSessions {
    pub(super) fn new(max_sessions: usize) -> Self {
        Self { max_sessions, sessions: SortedMap::new(), by_partition: OrdMap::new() }
    }

    /// Returns the number of open sessions.
    pub(super) fn len(&self) -> usize {
        self.sessions.len()
    }

    /// Finds and updates a fetch's session. Returns how the fetch uses it and the partitions to fetch.
    ///
    /// # Errors
    /// Fails if the session doesn't exist or its epoch or use of topic IDs doesn't match.
    pub(super) fn new_context(
        &mut self,
        version: i16,
        request: &FetchRequest,
        requested: Vec<Arc<RequestedPartition>>,
        forgotten: &[Key],
        rng: &mut Rng,
        on_wake: OnWake<'_>,
    ) -> Result<FetchContext, ErrorCode> {
        let full = |session, requested, detached| {
            Ok(FetchContext { session, partitions: Some(in_request_order(requested)), detached })
        };
        if version < FIRST_WITH_SESSIONS {
            return full(SessionUse::None, requested, None);
        }
        let (id, epoch) = (request.session_id, request.session_epoch);
        if epoch == INITIAL_EPOCH || epoch == FINAL_EPOCH {
            let detached = self.sessions.get_mut(&id).map(Arc::make_mut).and_then(|session| {
                session.wake_all(on_wake);
                session.take_waiting()
            });
            self.remove(id);
            let session = match epoch {
                FINAL_EPOCH => SessionUse::None,
                _ => self.open(version, &requested, rng),
            };
            return full(session, requested, detached);
        }
        let session = self.sessions.get_mut(&id).ok_or(ErrorCode::FETCH_SESSION_ID_NOT_FOUND)?;
        if session.epoch != epoch {
            return Err(ErrorCode::INVALID_FETCH_SESSION_EPOCH);
        }
        if session.uses_topic_ids != (version >= FIRST_WITH_TOPIC_ID) {
            return Err(ErrorCode::FETCH_SESSION_TOPIC_ID_ERROR);
        }
        let session = Arc::make_mut(session);
        session.epoch = next_epoch(epoch);
        let detached = session.take_waiting();
        for key in forgotten {
            let Some(slot) = session.slots.remove(key) else { continue };
            session.wake(slot, on_wake);
            Arc::make_mut(&mut session.awake).retain(|entry| entry.slot != slot);
            session.free_slots.push(slot);
            remove_from_index(&mut self.by_partition, &session.partitions[slot].requested.tp, (id, slot));
        }
        for partition in requested {
            session.upsert(partition, (id, &mut self.by_partition), on_wake);
        }
        if session.slots.is_empty() {
            self.remove(id);
            return full(SessionUse::None, Vec::new(), detached);
        }
        Ok(FetchContext { session: SessionUse::Incremental(id), partitions: None, detached })
    }

    fn open(&mut self, version: i16, requested: &[Arc<RequestedPartition>], rng: &mut Rng) -> SessionUse {
        if requested.is_empty() || self.sessions.len() >= self.max_sessions {
            return SessionUse::None;
        }
        let mut id = 0;
        while id == 0 || self.sessions.contains_key(&id) {
            id = rng.below(i32::MAX as u64) as i32;
        }
        let (epoch, uses_topic_ids) = (next_epoch(INITIAL_EPOCH), version >= FIRST_WITH_TOPIC_ID);
        let mut session = Session { epoch, uses_topic_ids, ..Session::default() };
        for partition in requested {
            session.upsert(partition.clone(), (id, &mut self.by_partition), &mut |_, _, _| {});
        }
        self.sessions.insert(id, Arc::new(session));
        SessionUse::Opened(id)
    }

    /// Closes a session.
    fn remove(&mut self, id: i32) {
        let Some(session) = self.sessions.remove(&id) else { return };
        for slot in session.slots.values() {
            remove_from_index(&mut self.by_partition, &session.partitions[*slot].requested.tp, (id, *slot));
        }
    }

    fn get(&self, session: SessionUse) -> Option<&Session> {
        self.sessions.get(&session.id()).map(|session| &**session)
    }

    fn get_mut(&mut self, session: SessionUse) -> Option<&mut Session> {
        self.sessions.get_mut(&session.id()).map(Arc::make_mut)
    }

    /// Returns a session's partitions that aren't resting.
    pub(super) fn awake(&self, session: SessionUse) -> FetchOrder {
        self.get(session).map(|session| session.awake.clone()).unwrap_or_default()
    }

    /// Returns all of a session's partitions.
    pub(super) fn all(&self, session: SessionUse) -> FetchOrder {
        self.get(session).map(Session::all).unwrap_or_default()
    }

    /// Records a fetch that skips the resting partitions. They wake up if they were read for a different sender. A
    /// follower's new broker epoch can wait until the session has something else to do.
    pub(super) fn record_fetch(&mut self, session: SessionUse, fetcher: &Fetcher, now: SimTime, on_wake: OnWake<'_>) {
        let Some(session) = self.get_mut(session) else { return };
        let can_wait = session.awake.is_empty() && matches!(fetcher, Fetcher::Follower { .. });
        match &mut session.last_fetch {
            Some((last, at)) if last == fetcher || can_wait => *at = now,
            _ => {
                session.wake_all(on_wake);
                session.last_fetch = Some((fetcher.clone(), now));
            }
        }
    }

    /// Wakes a partition in every session. Calls `on_waiting_fetch` with the purgatory ID of each waiting fetch.
    pub(super) fn wake_partition(
        &mut self,
        tp: &TopicPartition,
        on_wake: OnWake<'_>,
        on_waiting_fetch: &mut dyn FnMut(u64),
    ) {
        for (id, slot) in self.by_partition.get(tp).into_iter().flatten() {
            let session = self.sessions.get_mut(id).expect("an indexed session is open");
            if let Some(purgatory_id) = session.waiting_fetch {
                on_waiting_fetch(purgatory_id);
            }
            if !session.partitions[*slot].is_awake {
                Arc::make_mut(session).wake(*slot, on_wake);
            }
        }
    }

    /// Records the purgatory ID of the session's waiting fetch.
    pub(super) fn set_waiting_fetch(&mut self, session: SessionUse, id: u64) {
        if let Some(session) = self.get_mut(session) {
            session.waiting_fetch = Some(id);
        }
    }

    /// Updates the session for an empty, throttled response and returns what's left of it. A throttled full fetch
    /// doesn't open a session.
    pub(super) fn on_throttled(&mut self, session: SessionUse, is_tracked: bool) -> SessionUse {
        if let SessionUse::Opened(id) = session {
            self.remove(id);
            return SessionUse::None;
        }
        self.finish_response(session, is_tracked);
        session
    }

    /// Returns `true` if an incremental response can omit a partition with no records, because the client already has
    /// its log start offset and high watermark.
    pub(super) fn can_omit(&self, session: SessionUse, entry: &OrderedPartition, log: &Log) -> bool {
        let SessionUse::Incremental(_) = session else { return false };
        let cached = self.get(session).and_then(|session| Some(&session.partitions[session.slot_of(entry)?]));
        cached.is_some_and(|cached| {
            (cached.high_watermark, cached.log_start_offset) == (log.high_watermark(), log.log_start_offset())
        })
    }

    /// Caches the offsets in a partition response. Returns `true` if the response must include the partition.
    pub(super) fn data(
        &mut self,
        session: SessionUse,
        entry: &OrderedPartition,
        update_partition: &PartitionData,
    ) -> bool {
        let Some(cached_session) = self.get_mut(session) else { return true };
        let Some(slot) = cached_session.slot_of(entry) else { return true };
        let cached = &mut cached_session.partitions[slot];
        let has_records = update_partition.records.as_ref().is_some_and(|has_records| !has_records.is_empty());
        let redirects = update_partition.diverging_epoch.epoch >= 0 || update_partition.preferred_read_replica.0 >= 0;
        let has_error = update_partition.error_code != 0;
        let is_incremental = matches!(session, SessionUse::Incremental(_));
        let has_changed = cached.high_watermark != update_partition.high_watermark
            || cached.log_start_offset != update_partition.log_start_offset;
        // After an error, always include the partition in the next response.
        cached.high_watermark = if has_error { -1 } else { update_partition.high_watermark };
        cached.log_start_offset = update_partition.log_start_offset;
        if has_records && is_incremental {
            cached.order = cached_session.next_order;
            cached_session.next_order += 1;
        }
        !is_incremental || has_records || has_error || has_changed || redirects
    }

    /// Lets one of the session's own partitions rest, starting at the end of this response.
    pub(super) fn rest(&mut self, session: SessionUse, entry: &OrderedPartition) {
        if let Some(session) = self.get_mut(session) {
            session.partitions[entry.slot].is_awake = false;
        }
    }

    /// Finishes a response. `is_tracked` means that the session was tracking the fetch.
    pub(super) fn finish_response(&mut self, session: SessionUse, is_tracked: bool) {
        let Some(Session { awake, partitions, waiting_fetch: waiting, .. }) = self.get_mut(session) else { return };
        waiting.take_if(|_| is_tracked);
        if !awake.is_empty() {
            let awake = Arc::make_mut(awake);
            awake.retain(|entry| partitions[entry.slot].is_awake);
            sort_in_fetch_order(awake, partitions);
        }
    }
}

impl Session {
    /// Returns a partition's slot, which needs a lookup if the fetch has its own list of partitions.
    fn slot_of(&self, entry: &OrderedPartition) -> Option<usize> {
        let is_same = self.partitions.get(entry.slot).is_some_and(|it| Arc::ptr_eq(&it.requested, &entry.requested));
        match is_same && !self.free_slots.contains(&entry.slot) {
            true => Some(entry.slot),
            false => self.slots.get(&entry.requested.key()).copied(),
        }
    }

    fn all(&self) -> FetchOrder {
        let entry_at =
            |slot: &usize| OrderedPartition { slot: *slot, requested: self.partitions[*slot].requested.clone() };
        let mut all: Vec<OrderedPartition> = self.slots.values().map(entry_at).collect();
        sort_in_fetch_order(&mut all, &self.partitions);
        Arc::new(all)
    }

    fn take_waiting(&mut self) -> Option<(u64, FetchOrder)> {
        self.waiting_fetch.take().map(|id| (id, self.all()))
    }

    /// Adds or updates a partition, and its entry in the index of the session with this ID.
    fn upsert(
        &mut self,
        requested: Arc<RequestedPartition>,
        (id, index): (i32, &mut PartitionIndex),
        on_wake: OnWake<'_>,
    ) {
        let slot = match self.slots.get(&requested.key()).copied() {
            Some(slot) => {
                let awake_index = self.wake(slot, on_wake);
                Arc::make_mut(&mut self.awake)[awake_index].requested = requested.clone();
                let before = std::mem::replace(&mut self.partitions[slot].requested, requested);
                if before.tp.cmp(&self.partitions[slot].requested.tp).is_eq() {
                    return;
                }
                // The topic name was resolved or became unknown.
                remove_from_index(index, &before.tp, (id, slot));
                slot
            }
            None => self.add(requested),
        };
        index.entry(self.partitions[slot].requested.tp.clone()).or_default().push((id, slot));
    }

    /// Adds a partition at the end of the fetch order, and returns its slot.
    fn add(&mut self, requested: Arc<RequestedPartition>) -> usize {
        let slot = self.free_slots.pop().unwrap_or(self.partitions.len());
        self.slots.insert(requested.key(), slot);
        Arc::make_mut(&mut self.awake).push(OrderedPartition { slot, requested: requested.clone() });
        let cached = CachedPartition {
            requested,
            order: self.next_order,
            high_watermark: -1,
            log_start_offset: -1,
            is_awake: true,
        };
        self.next_order += 1;
        match self.partitions.get_mut(slot) {
            Some(forgotten) => *forgotten = cached,
            None => self.partitions.push(cached),
        }
        slot
    }

    /// Ends a partition's rest, if it's resting. Returns its index in `awake`.
    fn wake(&mut self, slot: usize, on_wake: OnWake<'_>) -> usize {
        let order = self.partitions[slot].order;
        let awake_index = self.awake.partition_point(|entry| self.partitions[entry.slot].order < order);
        let CachedPartition { requested, is_awake, .. } = &mut self.partitions[slot];
        if !std::mem::replace(is_awake, true) {
            if let Some((Fetcher::Follower { id, .. }, fetched_at)) = self.last_fetch {
                on_wake(requested, id, fetched_at);
            }
            Arc::make_mut(&mut self.awake).insert(awake_index, OrderedPartition { slot, requested: requested.clone() });
        }
        awake_index
    }

    fn wake_all(&mut self, on_wake: OnWake<'_>) {
        // Forgotten partitions count as awake, so they stay out of the list.
        for slot in 0..self.partitions.len() {
            self.wake(slot, on_wake);
        }
    }
}

/// Sorts partitions into fetch order.
fn sort_in_fetch_order(entries: &mut [OrderedPartition], partitions: &[CachedPartition]) {
    entries.order_by_key(|entry| partitions[entry.slot].order);
}

/// Removes a session's entry for a partition from the index.
fn remove_from_index(index: &mut PartitionIndex, tp: &TopicPartition, slot_ref: (i32, usize)) {
    let Some(entries) = index.get_mut(tp) else { return };
    entries.retain(|other| *other != slot_ref);
    if entries.is_empty() {
        index.remove(tp);
    }
}

/// Returns the next session epoch, wrapping around to 1.
fn next_epoch(epoch: i32) -> i32 {
    if epoch == i32::MAX { 1 } else { epoch + 1 }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VERSION: i16 = 12;

    fn orders(partition: i32) -> TopicPartition {
        TopicPartition::new("orders", partition)
    }

    /// A follower with one open session for three partitions.
    struct Follower {
        sessions: FetchSessions,
        id: i32,
        epoch: i32,
        /// The partitions that woke up, each with the time of the last fetch that skipped it.
        woken: Vec<(i32, SimTime)>,
    }

    impl Follower {
        fn new() -> Self {
            let mut follower = Self { sessions: FetchSessions::new(10), id: 0, epoch: 0, woken: Vec::new() };
            let context = follower.fetch(&[0, 1, 2], &[]);
            follower.id = context.session.id();
            assert!(matches!(context.session, SessionUse::Opened(1..)));
            follower
        }

        fn session(&self) -> SessionUse {
            SessionUse::Incremental(self.id)
        }

        /// Fetches at a time that equals the session epoch.
        fn fetch(&mut self, requested: &[i32], forgotten: &[i32]) -> FetchContext {
            let request = FetchRequest::default().with_session_id(self.id).with_session_epoch(self.epoch);
            let requested = requested.iter().map(|partition| RequestedPartition::by_name(orders(*partition))).collect();
            let forgotten: Vec<Key> = forgotten.iter().map(|n| RequestedPartition::by_name(orders(*n)).key()).collect();
            let mut rng = Rng::stream(1, "sessions");
            let woken = &mut |requested: &RequestedPartition, _, at| self.woken.push((requested.tp.partition, at));
            let context = self.sessions.new_context(VERSION, &request, requested, &forgotten, &mut rng, woken);
            let context = context.expect("the epoch is the session's next");
            let fetcher = Fetcher::Follower { id: 2, epoch: 1 };
            self.sessions.record_fetch(context.session, &fetcher, SimTime(self.epoch as u64), woken);
            self.epoch += 1;
            context
        }

        /// Responds with records for some of the awake partitions, and lets the others rest.
        fn respond(&mut self, with_records: &[i32]) {
            let session = self.session();
            for entry in self.sessions.awake(session).iter() {
                if with_records.contains(&entry.requested.tp.partition) {
                    let data = PartitionData::default().with_records(Some("batch".into()));
                    assert!(self.sessions.data(session, entry, &data));
                } else {
                    self.sessions.rest(session, entry);
                }
            }
            self.sessions.finish_response(session, true);
        }

        /// Returns the waiting fetches.
        fn wake(&mut self, partition: i32) -> Vec<u64> {
            let mut waiting = Vec::new();
            let woken = &mut |requested: &RequestedPartition, _, at| self.woken.push((requested.tp.partition, at));
            self.sessions.wake_partition(&orders(partition), woken, &mut |id| waiting.push(id));
            waiting
        }

        fn awake(&self) -> Vec<i32> {
            indexes(&self.sessions.awake(self.session()))
        }
    }

    fn indexes(partitions: &FetchOrder) -> Vec<i32> {
        partitions.iter().map(|entry| entry.requested.tp.partition).collect()
    }

    #[test]
    fn a_partition_rests_until_it_changes_or_is_listed() {
        let mut follower = Follower::new();
        follower.fetch(&[], &[]);
        assert_eq!(follower.awake(), [0, 1, 2]);
        follower.respond(&[]);
        follower.fetch(&[], &[]);
        follower.wake(3);
        assert_eq!(follower.awake(), [0; 0]);
        follower.wake(2);
        follower.wake(2);
        follower.fetch(&[], &[]);
        follower.fetch(&[0], &[]);
        assert_eq!(follower.awake(), [0, 2]);
        assert_eq!(follower.woken, [(2, SimTime(2)), (0, SimTime(3))]);
    }

    #[test]
    fn a_partition_with_records_moves_after_the_resting_ones() {
        let mut follower = Follower::new();
        follower.fetch(&[], &[]);
        follower.respond(&[0]);
        follower.wake(2);
        assert_eq!(follower.awake(), [2, 0]);
        assert_eq!(indexes(&follower.sessions.all(follower.session())), [1, 2, 0]);
    }

    #[test]
    fn a_forgotten_partition_frees_its_slot() {
        let mut follower = Follower::new();
        follower.respond(&[]);
        follower.fetch(&[], &[0]);
        follower.wake(0);
        assert_eq!(follower.awake(), [0; 0]);
        follower.fetch(&[3], &[]);
        follower.wake(1);
        assert_eq!(follower.awake(), [1, 3]);
        assert_eq!(follower.sessions.sessions[&follower.id].partitions.len(), 3);
        follower.epoch = FINAL_EPOCH;
        follower.fetch(&[], &[]);
        assert!(follower.sessions.by_partition.is_empty() && follower.sessions.len() == 0);
    }

    #[test]
    fn a_new_fetch_detaches_the_waiting_fetch_from_the_session() {
        let mut follower = Follower::new();
        let context = follower.fetch(&[], &[]);
        follower.sessions.set_waiting_fetch(context.session, 7);
        assert_eq!(follower.wake(1), [7]);
        let (id, partitions) = follower.fetch(&[], &[1]).detached.expect("a fetch was waiting");
        assert_eq!((id, indexes(&partitions)), (7, vec![0, 1, 2]));
        assert!(follower.fetch(&[], &[]).detached.is_none());
    }
}
