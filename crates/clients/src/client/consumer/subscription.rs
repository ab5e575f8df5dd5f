//! A consumer's subscription, and its position in each partition (`SubscriptionState`).

use super::application::{PolledRecord, TimestampType};
use super::{ConsumerConfig, OffsetReset};
use crate::base::{SimTime, SortedMap, SortedSet, TopicPartition};
use crate::client::metadata::Metadata;
use crate::wire::records::Record;
use regex_lite::Regex;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::sync::Arc;
use uuid::Uuid;

/// What an application asks its consumer to read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reads {
    /// Every partition of these topics, without a group.
    All(Vec<String>),
    /// `subscribe(topics)`: the group assigns the partitions.
    Topics(Vec<String>),
    /// `subscribe(pattern)`: every topic whose entire name matches.
    Pattern(String),
    /// `assign(partitions)`.
    Partitions(Vec<TopicPartition>),
    /// `subscribe(SubscriptionPattern)`: a regular expression that the group coordinator resolves (KIP-848).
    BrokerPattern(String),
}

/// The state of a partition's position (`SubscriptionState.FetchStates`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FetchState {
    /// No position yet. Waiting for the committed offset.
    Initializing,
    /// Waiting for an offset lookup.
    AwaitReset(OffsetReset),
    /// The leader changed, so the position must be validated (KIP-320).
    AwaitValidation,
    /// The position is valid.
    Fetching,
}

/// A fetched record that `poll` hasn't returned yet.
#[derive(Clone, Debug)]
pub(super) struct BufferedRecord {
    pub(super) offset: i64,
    pub(super) epoch: i32,
    pub(super) timestamp_ms: i64,
    pub(super) timestamp_type: TimestampType,
    pub(super) poison: bool,
    /// The contents, if the application reads them.
    pub(super) record: Option<Arc<Record>>,
}

/// The most bytes that repetitions such as `a{1000}` can add to a compiled pattern. Every consumer has its own copy.
const MAX_PATTERN_GROWTH: usize = 128 << 10;

impl BufferedRecord {
    /// Returns the estimated bytes of memory that it takes.
    pub(super) fn memory(&self) -> u64 {
        40 + self.record.as_deref().map_or(0, |record| 120 + crate::wire::records::size_upper_bound(record) as u64)
    }

    pub(super) fn into_polled(self, partition: TopicPartition, topic_id: Uuid) -> PolledRecord {
        let Self { offset, epoch, timestamp_ms, timestamp_type, poison, record } = self;
        PolledRecord {
            partition,
            topic_id,
            offset,
            epoch,
            timestamp_ms,
            timestamp_type,
            is_poison: poison,
            record,
            lock: None,
        }
    }
}

/// A consumer's state for one partition.
#[derive(Clone, Debug)]
pub(super) struct Position {
    pub(super) state: FetchState,
    /// The offset of the next record to return, or `None` until it's known.
    pub(super) offset: Option<i64>,
    /// The leader epoch of the last record returned, or of the committed offset. `None` initially and after a lookup.
    pub(super) offset_epoch: Option<i32>,
    /// The leader and epoch that the position is valid for, or is being validated against
    /// (`FetchPosition.currentLeader`). Requests go to this leader until another is known, even if the topic is missing
    /// from the metadata.
    pub(super) leader: Option<(i32, i32)>,
    /// The lookup comes from a seek rather than from `auto.offset.reset`.
    pub(super) is_seek: bool,
    /// A lookup or validation is in flight.
    pub(super) is_request_in_flight: bool,
    /// The preferred read replica, and when it expires (KIP-392).
    pub(super) read_replica: Option<(i32, SimTime)>,
    pub(super) buffered: VecDeque<BufferedRecord>,
    /// The ID of the topic that the buffered records came from.
    pub(super) topic_id: Uuid,
    /// The next fetch offset, which is just after the buffered records.
    pub(super) next_fetch_offset: i64,
    /// The end offset that was visible to this consumer at the last fetch.
    pub(super) end_offset: Option<i64>,
    /// The earliest time for the next lookup or validation.
    pub(super) not_before: SimTime,
    pub(super) paused: bool,
    /// The partition will be revoked once its offset is committed, so `poll` returns no more of its records.
    pub(super) pending_revocation: bool,
    /// The application got an error for this partition, and fetching has stopped.
    pub(super) has_failed: bool,
}

impl Default for Position {
    fn default() -> Self {
        Self {
            state: FetchState::Initializing,
            offset: None,
            offset_epoch: None,
            leader: None,
            is_seek: false,
            is_request_in_flight: false,
            read_replica: None,
            buffered: VecDeque::new(),
            topic_id: Uuid::nil(),
            next_fetch_offset: 0,
            end_offset: None,
            not_before: SimTime::ZERO,
            paused: false,
            pending_revocation: false,
            has_failed: false,
        }
    }
}

impl Position {
    /// Moves to an offset. `epoch` is the previous record's leader epoch, and `leader` is the current leader.
    pub(super) fn set(&mut self, offset: i64, epoch: Option<i32>, leader: Option<(i32, i32)>) {
        self.offset = Some(offset);
        self.offset_epoch = epoch;
        self.leader = leader;
        self.next_fetch_offset = offset;
        self.buffered.clear();
        self.not_before = SimTime::ZERO;
        self.is_request_in_flight = false;
        self.has_failed = false;
        let needs_validation = epoch.is_some() && leader.is_some_and(|(_, epoch)| epoch >= 0);
        self.state = if needs_validation { FetchState::AwaitValidation } else { FetchState::Fetching };
    }

    /// Clears the position so that it will be looked up again.
    pub(super) fn reset(&mut self, strategy: OffsetReset) {
        self.state = FetchState::AwaitReset(strategy);
        self.offset = None;
        self.offset_epoch = None;
        self.is_seek = false;
        self.buffered.clear();
        self.is_request_in_flight = false;
        self.has_failed = false;
        self.not_before = SimTime::ZERO;
    }

    /// Seeks to the beginning or the end.
    pub(super) fn seek(&mut self, strategy: OffsetReset) {
        self.reset(strategy);
        self.is_seek = true;
    }

    /// Sets the preferred read replica. The expiration time only resets if the replica changes.
    pub(super) fn set_read_replica(&mut self, replica: i32, expires_at: SimTime) {
        if self.read_replica.is_none_or(|(known, _)| known != replica) {
            self.read_replica = Some((replica, expires_at));
        }
    }

    /// Returns whether records can be fetched and returned.
    pub(super) fn is_fetchable(&self) -> bool {
        self.state == FetchState::Fetching && !self.paused && !self.pending_revocation && !self.has_failed
    }

    /// Returns the broker to fetch from and the leader epoch, if the partition can be fetched.
    pub(super) fn fetch_source(&self) -> Option<(i32, i32)> {
        let (leader, epoch) = self.leader.filter(|_| self.is_fetchable())?;
        Some((self.read_replica.map_or(leader, |(replica, _)| replica), epoch))
    }

    /// Returns whether a poll has nothing to do for this partition, except to keep fetching it.
    fn is_idle(&self) -> bool {
        let is_valid = self.state == FetchState::Fetching && self.leader.is_some();
        is_valid && self.buffered.is_empty() && self.read_replica.is_none()
    }
}

#[derive(Clone, Debug)]
pub(super) struct Subscription {
    pub(super) reads: Option<Reads>,
    pattern: Option<Regex>,
    pub(super) topics: SortedSet<Arc<str>>,
    partitions: SortedMap<TopicPartition, Position>,
    /// The partitions that a poll has to check, or `None` for all. The others are idle, and haven't changed since
    /// [`Subscription::deactivate_idle`].
    active: Option<SortedSet<TopicPartition>>,
}

/// Compiles a pattern that must match the entire name, like `Matcher.matches`.
///
/// # Errors
/// Fails if the pattern is invalid.
pub fn compile_pattern(pattern: &str) -> Result<Regex, String> {
    regex_lite::RegexBuilder::new(&format!("^(?:{pattern})$"))
        .size_limit(MAX_PATTERN_GROWTH + 200 * pattern.len())
        .build()
        .map_err(|error| error.to_string())
}

impl Subscription {
    pub(super) fn new(reads: Reads) -> Self {
        let (mut topics, mut pattern, mut partitions) = (SortedSet::new(), None, SortedMap::new());
        match &reads {
            Reads::All(names) | Reads::Topics(names) => {
                topics = names.iter().map(|name| name.as_str().into()).collect()
            }
            Reads::Pattern(text) => {
                pattern = Some(compile_pattern(text).expect("the pattern was validated during parsing"))
            }
            Reads::BrokerPattern(_) => {}
            Reads::Partitions(assigned) => {
                topics = assigned.iter().map(|tp| tp.topic.clone()).collect();
                partitions = assigned.iter().map(|tp| (tp.clone(), Position::default())).collect();
            }
        }
        Self { reads: Some(reads), pattern, topics, partitions, active: None }
    }

    /// Returns whether a group assigns the partitions (`hasAutoAssignedPartitions`).
    pub(super) fn has_auto_assigned_partitions(&self) -> bool {
        matches!(self.reads, Some(Reads::Topics(_) | Reads::Pattern(_) | Reads::BrokerPattern(_)))
    }

    pub(super) fn matches_pattern(&self, topic: &str) -> bool {
        self.pattern.as_ref().is_some_and(|pattern| pattern.is_match(topic))
    }

    pub(super) fn is_pattern(&self) -> bool {
        self.pattern.is_some()
    }

    /// Returns whether the group coordinator picks the topics.
    pub(super) fn is_broker_pattern(&self) -> bool {
        matches!(self.reads, Some(Reads::BrokerPattern(_)))
    }

    /// Picks up matching topics and added partitions from new metadata.
    pub(super) fn update_from_metadata(&mut self, metadata: &Metadata, config: &ConsumerConfig) {
        self.activate_all();
        if let Some(pattern) = &self.pattern {
            let matching_name = |(name, internal): (&Arc<str>, bool)| {
                (!(internal && config.exclude_internal_topics) && pattern.is_match(name)).then(|| name.clone())
            };
            self.topics = metadata.topic_names().filter_map(matching_name).collect();
        }
        if matches!(self.reads, Some(Reads::All(_))) {
            for topic in &self.topics {
                let count = metadata.topic(topic).map_or(0, |topic| topic.partitions.len());
                for index in 0..count as i32 {
                    self.partitions.entry(TopicPartition::new(topic.clone(), index)).or_default();
                }
            }
        }
    }

    /// Replaces the assignment. Retained partitions keep their positions (`assignFromSubscribed`).
    pub(super) fn assign(&mut self, assigned: &SortedSet<TopicPartition>) {
        self.activate_all();
        self.partitions.retain(|tp, _| assigned.contains(tp));
        if self.is_broker_pattern() {
            self.topics = assigned.iter().map(|tp| tp.topic.clone()).collect();
        }
        for tp in assigned {
            self.partitions.entry(tp.clone()).or_default().pending_revocation = false;
        }
    }

    pub(super) fn clear(&mut self) {
        *self =
            Self { reads: None, pattern: None, topics: SortedSet::new(), partitions: SortedMap::new(), active: None };
    }

    /// Returns whether every partition has a valid position (`hasAllFetchPositions`).
    pub(super) fn has_all_positions(&self) -> bool {
        self.active().all(|(_, position)| position.state == FetchState::Fetching)
    }

    pub(super) fn assigned(&self) -> SortedSet<TopicPartition> {
        self.partitions.keys().cloned().collect()
    }

    pub(super) fn get(&self, tp: &TopicPartition) -> Option<&Position> {
        self.partitions.get(tp)
    }

    pub(super) fn get_mut(&mut self, tp: &TopicPartition) -> Option<&mut Position> {
        let position = self.partitions.get_mut(tp)?;
        if let Some(active) = self.active.as_mut().filter(|active| !active.contains(tp)) {
            active.insert(tp.clone());
        }
        Some(position)
    }

    pub(super) fn iter(&self) -> impl ExactSizeIterator<Item = (&TopicPartition, &Position)> {
        self.partitions.iter()
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = (&TopicPartition, &mut Position)> {
        self.activate_all();
        self.partitions.iter_mut()
    }

    /// Returns the partitions that a poll has to check, in order.
    pub(super) fn active(&self) -> impl Iterator<Item = (&TopicPartition, &Position)> {
        let (mut all, mut active) = (self.partitions.iter(), self.active.as_ref().map(SortedSet::iter));
        std::iter::from_fn(move || match &mut active {
            Some(active) => self.partitions.get_key_value(active.next()?),
            None => all.next(),
        })
    }

    /// Returns the active partitions that can be fetched and match `is_wanted`.
    pub(super) fn fetchable(&self, is_wanted: fn(&Position) -> bool) -> Vec<TopicPartition> {
        self.active().filter(|(_, it)| it.is_fetchable() && is_wanted(it)).map(|(tp, _)| tp.clone()).collect()
    }

    pub(super) fn activate_all(&mut self) {
        self.active = None;
    }

    pub(super) fn are_all_active(&self) -> bool {
        self.active.is_none()
    }

    /// Lets polls skip the idle partitions until they change.
    pub(super) fn deactivate_idle(&mut self) {
        match &mut self.active {
            Some(active) => active.retain(|tp| !self.partitions[tp].is_idle()),
            None => self.active = Some(self.iter().filter(|(_, it)| !it.is_idle()).map(|(tp, _)| tp.clone()).collect()),
        }
    }
}
