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
//! partition must call [`Broker::stir`](super::Broker::stir). The session tracks its waiting fetch, so the fetch
//! doesn't need a purgatory watcher for each partition.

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
type Index = OrdMap<TopicPartition, Vec<(i32, usize)>>;

/// A broker's fetch session cache.
#[derive(Clone, Debug)]
pub(super) struct FetchSessions {
    /// `max.incremental.fetch.session.cache.slots`.
    slots: usize,
    sessions: SortedMap<i32, Arc<Session>>,
    of_partition: Index,
}

#[derive(Clone, Debug, Default)]
struct Session {
    epoch: i32,
    uses_topic_ids: bool,
    next_turn: u64,
    /// Each partition's index in `partitions`.
    places: SortedMap<Key, usize>,
    /// A forgotten partition stays here until a new one takes its slot.
    partitions: Vec<Cached>,
    /// The slots of the forgotten partitions.
    free: Vec<usize>,
    /// The partitions that aren't resting.
    awake: FetchOrder,
    /// The sender and time of the last fetch.
    fetched: Option<(Fetcher, SimTime)>,
    /// The purgatory ID of the session's waiting fetch.
    waiting: Option<u64>,
}

/// A session's partition and the offsets last sent for it.
#[derive(Clone, Debug)]
struct Cached {
    wanted: Arc<RequestedPartition>,
    /// Partitions are fetched in the order of their turns.
    turn: u64,
    high_watermark: i64,
    log_start_offset: i64,
    is_awake: bool,
}

/// A requested partition and its slot in the session.
#[derive(Clone, Debug)]
pub(super) struct OrderedPartition {
    place: usize,
    pub(super) wanted: Arc<RequestedPartition>,
}

/// Keeps the order of a request that lists all of its partitions.
pub(super) fn as_listed(named: Vec<Arc<RequestedPartition>>) -> FetchOrder {
    Arc::new(named.into_iter().enumerate().map(|(place, wanted)| OrderedPartition { place, wanted }).collect())
}

/// Returns a fetch with every partition that it covers. An incremental one only lists those that have changed.
pub fn with_session_partitions(broker: &super::Broker, request: &FetchRequest) -> FetchRequest {
    let mut full = request.clone();
    let session = broker.sessions.sessions.get(&request.session_id).filter(|_| request.session_epoch > INITIAL_EPOCH);
    for (name, id, partition) in session.into_iter().flat_map(|session| session.places.keys()) {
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
        let listed = &mut full.topics[index].partitions;
        if listed.iter().all(|it| it.partition != *partition) {
            listed.push(FetchPartition::default().with_partition(*partition));
        }
    }
    full
}

/// Receives a partition that stops resting, with the follower and time of the last fetch that skipped it.
pub(super) type OnWaking<'a> = &'a mut dyn FnMut(&RequestedPartition, i32, SimTime);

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
    pub(super) wanted: Option<FetchOrder>,
    /// The purgatory ID and partitions of an earlier fetch that is still waiting, but that the session no longer
    /// tracks.
    pub(super) left: Option<(u64, FetchOrder)>,
}

impl FetchSessions {
    pub(super) fn new(slots: usize) -> Self {
        Self { slots, sessions: SortedMap::new(), of_partition: OrdMap::new() }
    }

    /// Returns the number of open sessions.
    pub(super) fn len(&self) -> usize {
        self.sessions.len()
    }

    /// Finds and updates a fetch's session. Returns how the fetch uses it and the partitions to fetch.
    ///
    /// # Errors
    /// Fails if the session doesn't exist or its epoch or use of topic IDs doesn't match.
    pub(super) fn begin(
        &mut self,
        version: i16,
        request: &FetchRequest,
        named: Vec<Arc<RequestedPartition>>,
        forgotten: &[Key],
        rng: &mut Rng,
        on_waking: OnWaking<'_>,
    ) -> Result<FetchContext, ErrorCode> {
        let full = |session, named, left| Ok(FetchContext { session, wanted: Some(as_listed(named)), left });
        if version < FIRST_WITH_SESSIONS {
            return full(SessionUse::None, named, None);
        }
        let (id, epoch) = (request.session_id, request.session_epoch);
        if epoch == INITIAL_EPOCH || epoch == FINAL_EPOCH {
            let left = self.sessions.get_mut(&id).map(Arc::make_mut).and_then(|session| {
                session.wake_all(on_waking);
                session.take_waiting()
            });
            self.remove(id);
            let session = match epoch {
                FINAL_EPOCH => SessionUse::None,
                _ => self.open(version, &named, rng),
            };
            return full(session, named, left);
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
        let left = session.take_waiting();
        for key in forgotten {
            let Some(place) = session.places.remove(key) else { continue };
            session.wake(place, on_waking);
            Arc::make_mut(&mut session.awake).retain(|asked| asked.place != place);
            session.free.push(place);
            unwatch(&mut self.of_partition, &session.partitions[place].wanted.tp, (id, place));
        }
        for wanted in named {
            session.name(wanted, (id, &mut self.of_partition), on_waking);
        }
        if session.places.is_empty() {
            self.remove(id);
            return full(SessionUse::None, Vec::new(), left);
        }
        Ok(FetchContext { session: SessionUse::Incremental(id), wanted: None, left })
    }

    fn open(&mut self, version: i16, named: &[Arc<RequestedPartition>], rng: &mut Rng) -> SessionUse {
        if named.is_empty() || self.sessions.len() >= self.slots {
            return SessionUse::None;
        }
        let mut id = 0;
        while id == 0 || self.sessions.contains_key(&id) {
            id = rng.below(i32::MAX as u64) as i32;
        }
        let (epoch, uses_topic_ids) = (next_epoch(INITIAL_EPOCH), version >= FIRST_WITH_TOPIC_ID);
        let mut session = Session { epoch, uses_topic_ids, ..Session::default() };
        for wanted in named {
            session.name(wanted.clone(), (id, &mut self.of_partition), &mut |_, _, _| {});
        }
        self.sessions.insert(id, Arc::new(session));
        SessionUse::Opened(id)
    }

    /// Closes a session.
    fn remove(&mut self, id: i32) {
        let Some(session) = self.sessions.remove(&id) else { return };
        for place in session.places.values() {
            unwatch(&mut self.of_partition, &session.partitions[*place].wanted.tp, (id, *place));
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
    pub(super) fn fetched(&mut self, session: SessionUse, fetcher: &Fetcher, now: SimTime, on_waking: OnWaking<'_>) {
        let Some(session) = self.get_mut(session) else { return };
        let can_wait = session.awake.is_empty() && matches!(fetcher, Fetcher::Follower { .. });
        match &mut session.fetched {
            Some((last, at)) if last == fetcher || can_wait => *at = now,
            _ => {
                session.wake_all(on_waking);
                session.fetched = Some((fetcher.clone(), now));
            }
        }
    }

    /// Wakes a partition in every session. Calls `waits` with the purgatory ID of each waiting fetch.
    pub(super) fn stir(&mut self, tp: &TopicPartition, on_waking: OnWaking<'_>, waits: &mut dyn FnMut(u64)) {
        for (id, place) in self.of_partition.get(tp).into_iter().flatten() {
            let session = self.sessions.get_mut(id).expect("an indexed session is open");
            session.waiting.into_iter().for_each(&mut *waits);
            if !session.partitions[*place].is_awake {
                Arc::make_mut(session).wake(*place, on_waking);
            }
        }
    }

    /// Records the purgatory ID of the session's waiting fetch.
    pub(super) fn set_waiting(&mut self, session: SessionUse, id: u64) {
        if let Some(session) = self.get_mut(session) {
            session.waiting = Some(id);
        }
    }

    /// Updates the session for an empty, throttled response and returns what's left of it. A throttled full fetch
    /// doesn't open a session.
    pub(super) fn throttled(&mut self, session: SessionUse, by_session: bool) -> SessionUse {
        if let SessionUse::Opened(id) = session {
            self.remove(id);
            return SessionUse::None;
        }
        self.end_answer(session, by_session);
        session
    }

    /// Returns `true` if an incremental response can omit a partition with no records, because the client already has
    /// its log start offset and high watermark.
    pub(super) fn is_known(&self, session: SessionUse, asked: &OrderedPartition, log: &Log) -> bool {
        let SessionUse::Incremental(_) = session else { return false };
        let known = self.get(session).and_then(|session| Some(&session.partitions[session.place_of(asked)?]));
        known.is_some_and(|cached| {
            (cached.high_watermark, cached.log_start_offset) == (log.high_watermark(), log.log_start_offset())
        })
    }

    /// Caches the offsets in a partition response. Returns `true` if the response must include the partition.
    pub(super) fn answer(&mut self, session: SessionUse, asked: &OrderedPartition, answer: &PartitionData) -> bool {
        let Some(found) = self.get_mut(session) else { return true };
        let Some(place) = found.place_of(asked) else { return true };
        let cached = &mut found.partitions[place];
        let records = answer.records.as_ref().is_some_and(|records| !records.is_empty());
        let elsewhere = answer.diverging_epoch.epoch >= 0 || answer.preferred_read_replica.0 >= 0;
        let failed = answer.error_code != 0;
        let is_incremental = matches!(session, SessionUse::Incremental(_));
        let changed =
            cached.high_watermark != answer.high_watermark || cached.log_start_offset != answer.log_start_offset;
        // After an error, always include the partition in the next response.
        cached.high_watermark = if failed { -1 } else { answer.high_watermark };
        cached.log_start_offset = answer.log_start_offset;
        if records && is_incremental {
            cached.turn = found.next_turn;
            found.next_turn += 1;
        }
        !is_incremental || records || failed || changed || elsewhere
    }

    /// Lets one of the session's own partitions rest, starting at the end of this response.
    pub(super) fn rest(&mut self, session: SessionUse, asked: &OrderedPartition) {
        if let Some(session) = self.get_mut(session) {
            session.partitions[asked.place].is_awake = false;
        }
    }

    /// Finishes a response. `by_session` means that the session was tracking the fetch.
    pub(super) fn end_answer(&mut self, session: SessionUse, by_session: bool) {
        let Some(Session { awake, partitions, waiting, .. }) = self.get_mut(session) else { return };
        waiting.take_if(|_| by_session);
        if !awake.is_empty() {
            let awake = Arc::make_mut(awake);
            awake.retain(|asked| partitions[asked.place].is_awake);
            order(awake, partitions);
        }
    }
}

impl Session {
    /// Returns a partition's slot, which needs a lookup if the fetch has its own list of partitions.
    fn place_of(&self, asked: &OrderedPartition) -> Option<usize> {
        let is_there = self.partitions.get(asked.place).is_some_and(|it| Arc::ptr_eq(&it.wanted, &asked.wanted));
        match is_there && !self.free.contains(&asked.place) {
            true => Some(asked.place),
            false => self.places.get(&asked.wanted.key()).copied(),
        }
    }

    fn all(&self) -> FetchOrder {
        let at = |place: &usize| OrderedPartition { place: *place, wanted: self.partitions[*place].wanted.clone() };
        let mut all: Vec<OrderedPartition> = self.places.values().map(at).collect();
        order(&mut all, &self.partitions);
        Arc::new(all)
    }

    fn take_waiting(&mut self) -> Option<(u64, FetchOrder)> {
        self.waiting.take().map(|id| (id, self.all()))
    }

    /// Adds or updates a partition, and its entry in the index of the session with this ID.
    fn name(&mut self, wanted: Arc<RequestedPartition>, (id, index): (i32, &mut Index), on_waking: OnWaking<'_>) {
        let place = match self.places.get(&wanted.key()).copied() {
            Some(place) => {
                let at = self.wake(place, on_waking);
                Arc::make_mut(&mut self.awake)[at].wanted = wanted.clone();
                let before = std::mem::replace(&mut self.partitions[place].wanted, wanted);
                if before.tp.cmp(&self.partitions[place].wanted.tp).is_eq() {
                    return;
                }
                // The topic name was resolved or became unknown.
                unwatch(index, &before.tp, (id, place));
                place
            }
            None => self.add(wanted),
        };
        index.entry(self.partitions[place].wanted.tp.clone()).or_default().push((id, place));
    }

    /// Adds a partition at the end of the fetch order, and returns its slot.
    fn add(&mut self, wanted: Arc<RequestedPartition>) -> usize {
        let place = self.free.pop().unwrap_or(self.partitions.len());
        self.places.insert(wanted.key(), place);
        Arc::make_mut(&mut self.awake).push(OrderedPartition { place, wanted: wanted.clone() });
        let cached = Cached { wanted, turn: self.next_turn, high_watermark: -1, log_start_offset: -1, is_awake: true };
        self.next_turn += 1;
        match self.partitions.get_mut(place) {
            Some(forgotten) => *forgotten = cached,
            None => self.partitions.push(cached),
        }
        place
    }

    /// Ends a partition's rest, if it's resting. Returns its index in `awake`.
    fn wake(&mut self, place: usize, on_waking: OnWaking<'_>) -> usize {
        let turn = self.partitions[place].turn;
        let at = self.awake.partition_point(|asked| self.partitions[asked.place].turn < turn);
        let Cached { wanted, is_awake, .. } = &mut self.partitions[place];
        if !std::mem::replace(is_awake, true) {
            if let Some((Fetcher::Follower { id, .. }, fetched_at)) = self.fetched {
                on_waking(wanted, id, fetched_at);
            }
            Arc::make_mut(&mut self.awake).insert(at, OrderedPartition { place, wanted: wanted.clone() });
        }
        at
    }

    fn wake_all(&mut self, on_waking: OnWaking<'_>) {
        // Forgotten partitions count as awake, so they stay out of the list.
        for place in 0..self.partitions.len() {
            self.wake(place, on_waking);
        }
    }
}

/// Sorts partitions into fetch order.
fn order(listed: &mut [OrderedPartition], partitions: &[Cached]) {
    listed.order_by_key(|asked| partitions[asked.place].turn);
}

/// Removes a session's entry for a partition from the index.
fn unwatch(index: &mut Index, tp: &TopicPartition, entry: (i32, usize)) {
    let Some(entries) = index.get_mut(tp) else { return };
    entries.retain(|other| *other != entry);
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
            let begun = follower.fetch(&[0, 1, 2], &[]);
            follower.id = begun.session.id();
            assert!(matches!(begun.session, SessionUse::Opened(1..)));
            follower
        }

        fn session(&self) -> SessionUse {
            SessionUse::Incremental(self.id)
        }

        /// Fetches at a time that equals the session epoch.
        fn fetch(&mut self, named: &[i32], forgotten: &[i32]) -> FetchContext {
            let request = FetchRequest::default().with_session_id(self.id).with_session_epoch(self.epoch);
            let named = named.iter().map(|partition| RequestedPartition::named(orders(*partition))).collect();
            let forgotten: Vec<Key> = forgotten.iter().map(|n| RequestedPartition::named(orders(*n)).key()).collect();
            let mut rng = Rng::stream(1, "sessions");
            let woken = &mut |wanted: &RequestedPartition, _, at| self.woken.push((wanted.tp.partition, at));
            let begun = self.sessions.begin(VERSION, &request, named, &forgotten, &mut rng, woken);
            let begun = begun.expect("the epoch is the session's next");
            let fetcher = Fetcher::Follower { id: 2, epoch: 1 };
            self.sessions.fetched(begun.session, &fetcher, SimTime(self.epoch as u64), woken);
            self.epoch += 1;
            begun
        }

        /// Responds with records for some of the awake partitions, and lets the others rest.
        fn answer(&mut self, with_records: &[i32]) {
            let session = self.session();
            for asked in self.sessions.awake(session).iter() {
                if with_records.contains(&asked.wanted.tp.partition) {
                    let answer = PartitionData::default().with_records(Some("batch".into()));
                    assert!(self.sessions.answer(session, asked, &answer));
                } else {
                    self.sessions.rest(session, asked);
                }
            }
            self.sessions.end_answer(session, true);
        }

        /// Returns the waiting fetches.
        fn stir(&mut self, partition: i32) -> Vec<u64> {
            let mut waiting = Vec::new();
            let woken = &mut |wanted: &RequestedPartition, _, at| self.woken.push((wanted.tp.partition, at));
            self.sessions.stir(&orders(partition), woken, &mut |id| waiting.push(id));
            waiting
        }

        fn awake(&self) -> Vec<i32> {
            indexes(&self.sessions.awake(self.session()))
        }
    }

    fn indexes(listed: &FetchOrder) -> Vec<i32> {
        listed.iter().map(|asked| asked.wanted.tp.partition).collect()
    }

    #[test]
    fn a_partition_rests_until_it_changes_or_is_listed() {
        let mut follower = Follower::new();
        follower.fetch(&[], &[]);
        assert_eq!(follower.awake(), [0, 1, 2]);
        follower.answer(&[]);
        follower.fetch(&[], &[]);
        follower.stir(3);
        assert_eq!(follower.awake(), [0; 0]);
        follower.stir(2);
        follower.stir(2);
        follower.fetch(&[], &[]);
        follower.fetch(&[0], &[]);
        assert_eq!(follower.awake(), [0, 2]);
        assert_eq!(follower.woken, [(2, SimTime(2)), (0, SimTime(3))]);
    }

    #[test]
    fn a_partition_with_records_moves_behind_the_resting_ones() {
        let mut follower = Follower::new();
        follower.fetch(&[], &[]);
        follower.answer(&[0]);
        follower.stir(2);
        assert_eq!(follower.awake(), [2, 0]);
        assert_eq!(indexes(&follower.sessions.all(follower.session())), [1, 2, 0]);
    }

    #[test]
    fn a_forgotten_partition_frees_its_place() {
        let mut follower = Follower::new();
        follower.answer(&[]);
        follower.fetch(&[], &[0]);
        follower.stir(0);
        assert_eq!(follower.awake(), [0; 0]);
        follower.fetch(&[3], &[]);
        follower.stir(1);
        assert_eq!(follower.awake(), [1, 3]);
        assert_eq!(follower.sessions.sessions[&follower.id].partitions.len(), 3);
        follower.epoch = FINAL_EPOCH;
        follower.fetch(&[], &[]);
        assert!(follower.sessions.of_partition.is_empty() && follower.sessions.len() == 0);
    }

    #[test]
    fn a_new_fetch_detaches_the_waiting_fetch_from_the_session() {
        let mut follower = Follower::new();
        let begun = follower.fetch(&[], &[]);
        follower.sessions.set_waiting(begun.session, 7);
        assert_eq!(follower.stir(1), [7]);
        let (id, listed) = follower.fetch(&[], &[1]).left.expect("a fetch was waiting");
        assert_eq!((id, indexes(&listed)), (7, vec![0, 1, 2]));
        assert!(follower.fetch(&[], &[]).left.is_none());
    }
}
