//! A client's metadata cache: the brokers, topics, and leaders from its last Metadata response.
//!
//! A consumer sets the topics that it wants. A producer adds topics as it uses them, and drops those that have been
//! idle for `metadata.max.idle.ms`. It fetches a new topic's metadata without refreshing the others (KIP-526,
//! `ProducerMetadata`).

use super::assignor::{PartitionsPerTopic, ReplicaRacks};
use super::waits::RefreshTrigger;
use crate::base::{Endpoint, SimDuration, SimTime, SortedMap, SortedSet, TopicPartition};
use crate::wire::messages::MetadataResponse;
use crate::wire::messages::metadata_response::{MetadataResponseBroker, MetadataResponseTopic};
use crate::wire::{ErrorCode, ErrorHandling};
use std::sync::Arc;
use uuid::Uuid;

/// A client's view of the cluster, and its refresh state.
#[derive(Clone, Debug, Default)]
pub(super) struct Metadata {
    brokers: SortedMap<i32, Endpoint>,
    racks: SortedMap<i32, Arc<str>>,
    topics: SortedMap<Arc<str>, KnownTopic>,
    /// The partitions that each node leads, sorted. Only set for producers.
    partitions_by_leader: Arc<SortedMap<i32, Vec<TopicPartition>>>,
    errors: SortedMap<Arc<str>, ErrorCode>,
    wanted: RequestedTopics,
    /// Whether to request all topics, for a pattern subscription.
    wants_all: bool,
    /// Topic IDs to request instead of names, because the group coordinator assigned them by ID.
    wanted_ids: Option<SortedSet<Uuid>>,
    /// Only set for producers.
    topic_usage: Option<ProducerTopicUsage>,
    /// The time of the last full refresh.
    refreshed_at: Option<SimTime>,
    needs_full_update: bool,
    /// The first trigger of the outstanding refresh.
    trigger: Option<RefreshTrigger>,
    /// For each partition, the trigger of the refresh that revealed its new leader. Only set for producers.
    leader_triggers: SortedMap<TopicPartition, RefreshTrigger>,
    /// Whether some wanted topics have never been requested.
    needs_partial_update: bool,
    /// Incremented when a topic is added, so that a response to an earlier request doesn't count as complete.
    request_version: u64,
    /// Set when a topic is added, to bypass the backoff.
    urgent: bool,
    /// How many times `topics` was updated.
    updates: u64,
}

/// A read-only view of the partition leaders in a client's metadata cache.
#[derive(Clone, Copy, Debug)]
pub struct CachedLeaders<'a>(pub(super) &'a Metadata);

impl<'a> CachedLeaders<'a> {
    /// Returns how many times the cache has been updated. The leaders can't change unless this number does.
    pub fn updates(self) -> u64 {
        self.0.updates
    }

    /// Returns each cached topic with its partitions' leaders, using -1 for no leader.
    pub fn topics(self) -> impl Iterator<Item = (&'a Arc<str>, Arc<[i32]>)> {
        self.0.topics.iter().map(|(name, topic)| (name, topic.partitions.iter().map(|(leader, _)| *leader).collect()))
    }
}

/// The topics that a producer uses.
#[derive(Clone, Debug)]
struct ProducerTopicUsage {
    /// `metadata.max.idle.ms`.
    max_idle: SimDuration,
    /// When each topic expires unless it's used again.
    expires_at: SortedMap<Arc<str>, SimTime>,
    /// Topics that no response has mentioned yet, not even with an error.
    new_topics: RequestedTopics,
}

/// The contents of the next Metadata request.
#[derive(Clone, Debug)]
pub(super) struct MetadataQuery {
    /// `None` requests all topics.
    pub(super) topics: Option<RequestedTopics>,
    /// If set, these replace the names.
    pub(super) ids: Option<SortedSet<Uuid>>,
    pub(super) tag: MetadataRequestTag,
}

/// Describes the request that a response belongs to.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MetadataRequestTag {
    version: u64,
    /// Whether the request only covered new topics.
    is_partial: bool,
}

/// The current leader that a broker reported along with an error (KIP-951).
#[derive(Clone, Debug)]
pub(super) struct LeaderHint {
    pub(super) topic: Arc<str>,
    pub(super) partition: i32,
    pub(super) leader: i32,
    pub(super) epoch: i32,
}

/// The topics that a client requests. An empty set fetches only the brokers.
pub(super) type RequestedTopics = SortedSet<Arc<str>>;

/// A topic from the last response.
#[derive(Clone, Debug, Default)]
pub(super) struct KnownTopic {
    pub(super) id: Uuid,
    pub(super) is_internal: bool,
    /// Each partition's leader (-1 for none) and leader epoch.
    pub(super) partitions: Vec<(i32, i32)>,
    /// Each partition's replicas.
    replicas: Vec<Vec<i32>>,
    /// The partitions that have a leader with a known address. Only set for producers.
    pub(super) available: Arc<Vec<i32>>,
}

/// Caches the last topic lookup, for iterating over partitions that are grouped by topic.
#[derive(Debug)]
pub(super) struct TopicFinder<'a> {
    metadata: &'a Metadata,
    last: Option<(&'a Arc<str>, Option<&'a KnownTopic>)>,
}

impl<'a> TopicFinder<'a> {
    pub(super) fn find(&mut self, name: &'a Arc<str>) -> Option<&'a KnownTopic> {
        match self.last {
            Some((last, topic)) if Arc::ptr_eq(last, name) => topic,
            _ => self.last.insert((name, self.metadata.topic(name))).1,
        }
    }
}

impl Metadata {
    /// Returns the estimated bytes of memory for the cached partitions.
    pub(super) fn memory(&self) -> u64 {
        self.topics.values().map(|topic| 40 * topic.partitions.len() as u64).sum()
    }

    /// Creates an empty cache for the `wanted` topics. Passing `max_idle` makes it a producer's cache, which tracks
    /// topic use.
    pub(super) fn new(wanted: RequestedTopics, max_idle: Option<SimDuration>) -> Self {
        let new_usage = |max_idle| ProducerTopicUsage {
            max_idle,
            expires_at: SortedMap::new(),
            new_topics: RequestedTopics::new(),
        };
        Self { wanted, topic_usage: max_idle.map(new_usage), ..Self::default() }
    }

    /// Extends a topic's expiry, and requests its metadata immediately if it's new.
    ///
    /// # Panics
    /// If this isn't a producer's cache.
    pub(super) fn use_topic(&mut self, topic: &Arc<str>, now: SimTime) {
        let usage = self.topic_usage.as_mut().expect("only producers track topic use");
        usage.expires_at.insert(topic.clone(), now + usage.max_idle);
        if self.wanted.insert(topic.clone()) {
            usage.new_topics.insert(topic.clone());
            self.request_update_for_new_topics();
        }
    }

    /// Requests a full refresh for a missing topic, unless it's a new topic that is already being fetched.
    pub(super) fn request_topic(&mut self, topic: &str) {
        if !self.topic_usage.as_ref().is_some_and(|used| used.new_topics.contains(topic)) {
            self.request_refresh();
        }
    }

    fn request_update_for_new_topics(&mut self) {
        self.needs_partial_update = true;
        self.urgent = true;
        self.request_version += 1;
    }

    /// Returns whether a topic is still wanted. Drops a producer's topic if it has been idle for too long.
    fn retain_topic(&mut self, topic: &str, now: SimTime) -> bool {
        let Some(usage) = &mut self.topic_usage else { return true };
        let Some(expires_at) = usage.expires_at.get(topic) else { return false };
        let retained = usage.new_topics.contains(topic) || *expires_at > now;
        if !retained {
            usage.expires_at.remove(topic);
            self.wanted.remove(topic);
        }
        retained
    }

    /// Replaces the wanted topics, or selects all topics. Any additions are requested immediately.
    pub(super) fn set_wanted_topics(&mut self, topics: RequestedTopics, all: bool) {
        let is_new = topics.iter().any(|topic| !self.wanted.contains(topic)) || all && !self.wants_all;
        self.wanted = topics;
        self.wants_all = all;
        if is_new {
            self.request_update_for_new_topics();
        }
    }

    /// Switches to requesting topics by ID, or back to names if `ids` is `None`.
    pub(super) fn set_wanted_ids(&mut self, ids: Option<SortedSet<Uuid>>) {
        if ids == self.wanted_ids {
            return;
        }
        let is_new = ids.iter().flat_map(SortedSet::iter).any(|id| self.name_of(*id).is_none());
        self.wanted_ids = ids;
        if is_new {
            self.request_update_for_new_topics();
        }
    }

    pub(super) fn name_of(&self, id: Uuid) -> Option<&Arc<str>> {
        self.topics.iter().find(|(_, topic)| topic.id == id).map(|(name, _)| name)
    }

    /// Returns what to request next. While a producer's metadata is younger than `max_age` (`metadata.max.age.ms`), it
    /// only requests its new topics.
    pub(super) fn next_query(&self, max_age: SimDuration, now: SimTime) -> MetadataQuery {
        let is_fresh = !self.needs_full_update && self.refreshed_at.is_some_and(|at| at + max_age > now);
        let new_topics = self.topic_usage.as_ref().filter(|_| is_fresh).map(|used| used.new_topics.clone());
        let tag = MetadataRequestTag { version: self.request_version, is_partial: new_topics.is_some() };
        let topics = (!self.wants_all).then(|| new_topics.unwrap_or_else(|| self.wanted.clone()));
        MetadataQuery { topics, ids: self.wanted_ids.clone(), tag }
    }

    /// Returns and clears the flag that bypasses the backoff.
    pub(super) fn take_urgent(&mut self) -> bool {
        std::mem::take(&mut self.urgent)
    }

    pub(super) fn is_urgent(&self) -> bool {
        self.urgent
    }

    /// Requests a full refresh as soon as the backoff allows.
    pub(super) fn request_refresh(&mut self) {
        self.needs_full_update = true;
    }

    /// Like [`Self::request_refresh`], and remembers why.
    pub(super) fn request_refresh_after(&mut self, trigger: RefreshTrigger) {
        self.trigger.get_or_insert(trigger);
        self.request_refresh();
    }

    /// Returns the trigger of the refresh that told a producer of a partition's new leader.
    pub(super) fn leader_trigger(&self, tp: &TopicPartition) -> Option<&RefreshTrigger> {
        self.leader_triggers.get(tp)
    }

    /// Returns whether a requested refresh is still outstanding.
    pub(super) fn is_refresh_requested(&self) -> bool {
        self.needs_full_update || self.needs_partial_update
    }

    /// Returns when the next refresh is due.
    pub(super) fn due_at(&self, max_age: SimDuration) -> SimTime {
        match self.refreshed_at {
            None => SimTime::ZERO,
            Some(_) if self.is_refresh_requested() => SimTime::ZERO,
            Some(at) => at + max_age,
        }
    }

    pub(super) fn has_been_refreshed(&self) -> bool {
        self.refreshed_at.is_some()
    }

    /// Applies a response. Returns whether it contained anything newer than the cache.
    pub(super) fn update(&mut self, response: &MetadataResponse, tag: MetadataRequestTag, now: SimTime) -> bool {
        self.updates += 1;
        self.needs_partial_update = tag.version < self.request_version;
        let mut trigger = None;
        if !tag.is_partial {
            trigger = self.trigger.take();
            self.needs_full_update = false;
            self.refreshed_at = Some(now);
        }
        self.brokers = response
            .brokers
            .iter()
            .map(|b| (b.node_id.0, Endpoint { host: (*b.host).into(), port: b.port as u16 }))
            .collect();
        let rack = |b: &MetadataResponseBroker| Some((b.node_id.0, b.rack.as_ref()?.to_string().into()));
        self.racks = response.brokers.iter().filter_map(rack).collect();
        let (mut known, mut errors) = (std::mem::take(&mut self.topics), std::mem::take(&mut self.errors));
        let mut has_progress = false;
        for topic in &response.topics {
            let Some(name) = topic.name.as_ref().map(|name| Arc::<str>::from(&***name)) else { continue };
            errors.remove(&name);
            let before = known.remove(&name);
            if self.retain_topic(&name, now) {
                has_progress |= self.update_topic(name.clone(), topic, before, trigger.as_ref());
            }
            if let Some(usage) = &mut self.topic_usage {
                usage.new_topics.remove(&name);
            }
        }
        if tag.is_partial {
            known.retain(|name, _| self.retain_topic(name, now));
            errors.retain(|name, _| self.retain_topic(name, now));
            self.topics.append(&mut known);
            self.errors.append(&mut errors);
        }
        self.index_leaders();
        has_progress
    }

    /// Lists a producer's partitions by leader, so that sending a batch doesn't have to scan them all.
    fn index_leaders(&mut self) {
        if self.topic_usage.is_none() {
            return;
        }
        let mut by_leader: SortedMap<i32, Vec<TopicPartition>> = SortedMap::new();
        for (name, topic) in self.topics.iter_mut() {
            let mut available = Vec::new();
            for (index, (leader, _)) in (0..).zip(&topic.partitions) {
                by_leader.entry(*leader).or_default().push(TopicPartition::new(name.clone(), index));
                available.extend(self.brokers.contains_key(leader).then_some(index));
            }
            topic.available = Arc::new(available);
        }
        self.partitions_by_leader = Arc::new(by_leader);
    }

    /// Applies one topic's metadata. A leader with an older epoch than the cached one is ignored as stale.
    fn update_topic(
        &mut self,
        name: Arc<str>,
        topic: &MetadataResponseTopic,
        before: Option<KnownTopic>,
        trigger: Option<&RefreshTrigger>,
    ) -> bool {
        // Errors such as a missing leader trigger another refresh (`handleMetadataResponse`).
        let needs_refresh = |error: i16| ErrorCode(error).treatment() == ErrorHandling::RefreshAndRetry;
        self.needs_full_update |= needs_refresh(topic.error_code);
        if topic.error_code != 0 {
            self.errors.insert(name, ErrorCode(topic.error_code));
            return false;
        }
        let before = before.filter(|known| known.id == topic.topic_id).unwrap_or_default();
        let mut partitions = vec![(-1, -1); topic.partitions.len()];
        let mut replicas = vec![Vec::new(); topic.partitions.len()];
        let mut has_progress = false;
        for partition in &topic.partitions {
            let tp = || TopicPartition::new(name.clone(), partition.partition_index);
            if needs_refresh(partition.error_code) {
                self.request_refresh_after(RefreshTrigger::PartitionError(tp()));
            }

            let index = partition.partition_index as usize;
            let Some(slot) = partitions.get_mut(index) else { continue };
            replicas[index] = partition.replica_nodes.iter().map(|node| node.0).collect();
            let (before, reported) = (before.partitions.get(index), (partition.leader_id.0, partition.leader_epoch));
            *slot = before.copied().filter(|(_, epoch)| *epoch > reported.1).unwrap_or(reported);
            has_progress |= before.is_none_or(|(_, epoch)| reported.1 > *epoch);

            if self.topic_usage.is_some() && before.is_some_and(|(leader, _)| *leader != slot.0) {
                match trigger {
                    Some(trigger) => self.leader_triggers.insert(tp(), trigger.clone()),
                    None => self.leader_triggers.remove(&tp()),
                };
            }
        }
        let (id, is_internal) = (topic.topic_id, topic.is_internal);
        self.topics.insert(name, KnownTopic { id, is_internal, partitions, replicas, available: Arc::default() });
        has_progress
    }

    /// Applies leader hints (KIP-951) that have a newer epoch and a known address.
    ///
    /// As in Kafka (`updatePartitionLeadership`), hints are matched by topic name, so a hint for a deleted topic also
    /// applies to a recreated one. If the hint's epoch is higher, [`Metadata::update`] ignores the real leader until
    /// its epoch passes the hint's, the topic disappears from one response, or the client rebootstraps.
    pub(super) fn apply_leader_hints(&mut self, hints: Vec<LeaderHint>, nodes: Vec<(i32, Endpoint)>) {
        self.brokers.extend(nodes);
        for hint in hints.into_iter().filter(|hint| self.brokers.contains_key(&hint.leader)) {
            let topic = self.topics.get_mut(&hint.topic);
            let slot = topic.and_then(|topic| topic.partitions.get_mut(usize::try_from(hint.partition).ok()?));
            if let Some(slot) = slot.filter(|(_, epoch)| hint.epoch > *epoch) {
                *slot = (hint.leader, hint.epoch);
                self.leader_triggers.remove(&TopicPartition::new(hint.topic, hint.partition));
                self.updates += 1;
            }
        }
        self.index_leaders();
    }

    /// Clears everything except the wanted topics, so that the client returns to the bootstrap servers (KIP-899).
    pub(super) fn rebootstrap(&mut self) {
        self.brokers = SortedMap::new();
        self.racks = SortedMap::new();
        self.topics = SortedMap::new();
        self.errors = SortedMap::new();
        self.index_leaders();
        self.updates += 1;
        self.needs_full_update = true;
    }

    pub(super) fn error(&self, topic: &str) -> Option<ErrorCode> {
        self.errors.get(topic).copied()
    }

    pub(super) fn brokers(&self) -> &SortedMap<i32, Endpoint> {
        &self.brokers
    }

    pub(super) fn rack(&self, broker: i32) -> Option<&str> {
        self.racks.get(&broker).map(|rack| &**rack)
    }

    pub(super) fn topic(&self, name: &str) -> Option<&KnownTopic> {
        self.topics.get(name)
    }

    pub(super) fn finder(&self) -> TopicFinder<'_> {
        TopicFinder { metadata: self, last: None }
    }

    /// Returns each known topic's name and whether it's internal.
    pub(super) fn topic_names(&self) -> impl Iterator<Item = (&Arc<str>, bool)> {
        self.topics.iter().map(|(name, topic)| (name, topic.is_internal))
    }

    /// Returns the total number of known partitions.
    pub(super) fn partition_count(&self) -> usize {
        self.topics.values().map(|topic| topic.partitions.len()).sum()
    }

    pub(super) fn partitions_of(&self, topic: &Arc<str>) -> Vec<TopicPartition> {
        let count = self.topics.get(topic).map_or(0, |known| known.partitions.len() as i32);
        (0..count).map(|index| TopicPartition::new(topic.clone(), index)).collect()
    }

    /// Returns an assignor's view of `topics`, optionally with replica racks. Unknown topics are left out.
    pub(super) fn partitions_per_topic<'a>(
        &self,
        topics: impl Iterator<Item = &'a Arc<str>>,
        with_racks: bool,
    ) -> PartitionsPerTopic {
        let racks = |replicas: &Vec<i32>| -> ReplicaRacks {
            let known = replicas.iter().filter_map(|replica| self.racks.get(replica)).cloned();
            if with_racks { known.collect() } else { ReplicaRacks::new() }
        };
        let topic_entry = |topic: &Arc<str>| {
            let known = self.topics.get(topic)?;
            Some((topic.clone(), known.replicas.iter().map(racks).collect()))
        };
        topics.filter_map(topic_entry).collect()
    }

    /// Returns a partition's leader and leader epoch, if it has a leader with a known address.
    pub(super) fn leader(&self, topic: &str, partition: i32) -> Option<(i32, i32)> {
        self.leader_in(self.topic(topic)?, partition)
    }

    /// Like `leader`, for a topic that has already been looked up.
    pub(super) fn leader_in(&self, topic: &KnownTopic, partition: i32) -> Option<(i32, i32)> {
        let (leader, epoch) = *topic.partitions.get(usize::try_from(partition).ok()?)?;
        self.brokers.contains_key(&leader).then_some((leader, epoch))
    }

    /// Returns whether a broker has a replica of the partition and is online (`Cluster.nodeIfOnline`).
    pub(super) fn has_replica(&self, tp: &TopicPartition, broker: i32) -> bool {
        let replicas = self.topic(&tp.topic).and_then(|topic| topic.replicas.get(usize::try_from(tp.partition).ok()?));
        replicas.is_some_and(|replicas| replicas.contains(&broker)) && self.brokers.contains_key(&broker)
    }

    /// Returns the latest known leader epoch of a partition.
    pub(super) fn leader_epoch(&self, topic: &str, partition: i32) -> Option<i32> {
        let (_, epoch) = *self.topic(topic)?.partitions.get(usize::try_from(partition).ok()?)?;
        (epoch >= 0).then_some(epoch)
    }

    /// Returns the partitions that a node leads, sorted, if this is a producer's cache.
    pub(super) fn led_by(&self, node: i32) -> &[TopicPartition] {
        self.partitions_by_leader.get(&node).map_or(&[], Vec::as_slice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::messages::metadata_response::MetadataResponsePartition;
    use crate::wire::{BrokerId, StrBytes, TopicName};

    fn endpoint(port: u16) -> Endpoint {
        Endpoint { host: "localhost".into(), port }
    }

    /// Builds a response for the single-partition topic `t`, with brokers 1 and 2 online.
    fn response(leader: i32, epoch: i32) -> MetadataResponse {
        let broker = |id: i32| {
            let host = StrBytes::from_static_str("localhost");
            MetadataResponseBroker::default().with_node_id(BrokerId(id)).with_host(host).with_port(9000 + id)
        };
        let partition = MetadataResponsePartition::default().with_leader_id(BrokerId(leader)).with_leader_epoch(epoch);
        let name = Some(TopicName(StrBytes::from_static_str("t")));
        let topic = MetadataResponseTopic::default().with_name(name).with_partitions(vec![partition]);
        MetadataResponse::default().with_brokers(vec![broker(1), broker(2)]).with_topics(vec![topic])
    }

    fn hint(leader: i32, epoch: i32) -> Vec<LeaderHint> {
        vec![LeaderHint { topic: "t".into(), partition: 0, leader, epoch }]
    }

    #[test]
    fn ignores_a_leader_with_an_older_epoch() {
        let mut metadata = Metadata::default();
        assert!(
            metadata.update(&response(1, 3), MetadataRequestTag::default(), SimTime::ZERO),
            "the first response counts as progress"
        );
        assert!(!metadata.update(&response(1, 3), MetadataRequestTag::default(), SimTime::ZERO));
        assert!(!metadata.update(&response(2, 2), MetadataRequestTag::default(), SimTime::ZERO));
        assert_eq!(metadata.leader("t", 0), Some((1, 3)));
        assert!(metadata.update(&response(2, 4), MetadataRequestTag::default(), SimTime::ZERO));
        assert_eq!(metadata.leader("t", 0), Some((2, 4)));
    }

    #[test]
    fn follows_a_hint_with_a_newer_epoch_and_a_known_address() {
        let mut metadata = Metadata::default();
        metadata.update(&response(1, 3), MetadataRequestTag::default(), SimTime::ZERO);
        metadata.apply_leader_hints(hint(2, 3), Vec::new());
        assert_eq!(metadata.leader("t", 0), Some((1, 3)), "the same epoch");
        metadata.apply_leader_hints(hint(7, 4), Vec::new());
        assert_eq!(metadata.leader("t", 0), Some((1, 3)), "no address");
        metadata.apply_leader_hints(hint(7, 4), vec![(7, endpoint(9007))]);
        assert_eq!(metadata.leader("t", 0), Some((7, 4)));
        assert_eq!(metadata.brokers().get(&7), Some(&endpoint(9007)));
    }

    fn with_id(mut response: MetadataResponse, id: u128, error: i16) -> MetadataResponse {
        let topic = &mut response.topics[0];
        topic.error_code = error;
        match error {
            0 => topic.topic_id = Uuid::from_u128(id),
            _ => topic.partitions.clear(),
        }
        response
    }

    /// Matches `Metadata` in kafka-clients 4.1.1 for the same calls.
    #[test]
    fn a_hint_for_a_deleted_topic_applies_to_the_recreated_topic() {
        let mut metadata = Metadata::default();
        metadata.update(&with_id(response(1, 5), 1, 0), MetadataRequestTag::default(), SimTime::ZERO);
        metadata.update(&with_id(response(2, 0), 2, 0), MetadataRequestTag::default(), SimTime::ZERO);
        assert_eq!(metadata.leader("t", 0), Some((2, 0)), "a new topic ID resets the epoch");
        metadata.apply_leader_hints(hint(1, 6), Vec::new());
        for _ in 0..3 {
            metadata.update(&with_id(response(2, 0), 2, 0), MetadataRequestTag::default(), SimTime::ZERO);
            assert_eq!(metadata.leader("t", 0), Some((1, 6)));
        }
        let mut rebootstrapped = metadata.clone();
        metadata.update(
            &with_id(response(2, 0), 2, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0),
            MetadataRequestTag::default(),
            SimTime::ZERO,
        );
        metadata.update(&with_id(response(2, 0), 2, 0), MetadataRequestTag::default(), SimTime::ZERO);
        assert_eq!(metadata.leader("t", 0), Some((2, 0)), "the topic was missing from one response");
        rebootstrapped.rebootstrap();
        rebootstrapped.update(&with_id(response(2, 0), 2, 0), MetadataRequestTag::default(), SimTime::ZERO);
        assert_eq!(rebootstrapped.leader("t", 0), Some((2, 0)), "the client rebootstrapped");
    }

    #[test]
    fn treats_a_leader_without_an_address_as_no_leader() {
        let mut metadata = Metadata::default();
        metadata.update(&response(9, 5), MetadataRequestTag::default(), SimTime::ZERO);
        assert_eq!((metadata.leader("t", 0), metadata.leader_epoch("t", 0)), (None, Some(5)));
    }
}
