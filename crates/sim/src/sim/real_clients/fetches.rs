//! Works out which groups have real consumers, and counts the records that brokers sent them more than once.
//!
//! A Fetch request doesn't name its group, so it's matched by `client.id`. If several groups match, it counts for all
//! of them, because the count must stay an upper bound.

use super::{Peers, RealConnection};
use crate::base::{OrdMap, TopicPartition};
use crate::check::OffsetSet;
use crate::machine::qualified;
use crate::sim::World;
use crate::wire::messages::{FetchRequest, FetchResponse};
use crate::wire::{RequestKind, records, subjects};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Clone, Debug, Default)]
pub(super) struct RealGroup {
    /// The offsets that it has fetched from each partition, and the ID of the topic that they belong to.
    fetched: OrdMap<TopicPartition, (Uuid, OffsetSet)>,
    refetched: u64,
    /// The offsets that it has fetched more than once.
    refetched_offsets: OrdMap<TopicPartition, OffsetSet>,
    /// The offset that it first asked for in each partition.
    first_offsets: OrdMap<TopicPartition, i64>,
    /// Whether a consumer fetched records before any of its requests named the group.
    is_incomplete: bool,
}

/// A connection's fetches from one partition.
#[derive(Clone, Debug, Default)]
pub(super) struct FetchState {
    /// The last offset that it asked for. In a fetch session, a request leaves it out until it changes.
    offset: i64,
    /// The groups that it may be fetching for.
    groups: Vec<Arc<str>>,
}

impl RealGroup {
    /// Counts the records at or after `from` in a response. A client discards the earlier part of the first batch.
    fn add(&mut self, (tp, topic_id): (&TopicPartition, Uuid), from: i64, mut batches: &[u8]) {
        let (known_id, fetched) = self.fetched.entry(tp.clone()).or_default();
        if std::mem::replace(known_id, topic_id) != topic_id {
            *fetched = OffsetSet::default();
            self.refetched_offsets.remove(tp);
        }
        let mut end = from;
        // The last batch may be truncated.
        while let Ok(header) = records::header(batches) {
            end = header.next_offset();
            if !header.is_control() {
                self.refetched += fetched.count((header.base_offset.max(from), end)).min(header.record_count as u64);
            }
            batches = &batches[header.size..];
        }
        for range in fetched.within((from, end)) {
            self.refetched_offsets.entry(tp.clone()).or_default().set(range, true);
        }
        fetched.set((from, end), true);
    }
}

/// Returns which of some offsets the real consumers of a group have fetched more than once.
pub fn refetched_among(world: &World, tp: &TopicPartition, offsets: std::ops::Range<i64>) -> Vec<i64> {
    let sets = world.real_clients.groups.values().filter_map(|group| group.refetched_offsets.get(tp));
    sets.flat_map(|set| set.within((offsets.start, offsets.end))).flat_map(|(from, to)| from..to).collect()
}

impl World {
    /// Returns how many times brokers sent a group's real consumers a record that the group had already fetched.
    ///
    /// # Errors
    /// Returns the reason if that isn't known.
    pub(crate) fn refetched(&self, group: &str) -> Result<u64, &'static str> {
        let real = self.real_clients.groups.get(&self.trace_name(group));
        let real = real.ok_or("it has had no real consumers (for simulated ones, use `duplicates`)")?;
        if real.is_incomplete {
            return Err("a consumer fetched records before any of its requests named the group");
        }
        let redelivered: u64 = self.share_progress(group).iter().map(|(_, progress)| progress.redelivered()).sum();
        Ok(real.refetched + redelivered)
    }

    /// Returns where a group's real consumers started reading a partition. That's the beginning if they've been
    /// assigned its topic but haven't fetched yet, and `None` if they don't read it.
    pub(crate) fn real_start_offset(&self, group: &str, tp: &TopicPartition) -> Option<i64> {
        let first_offset = self.real_clients.groups.get(group)?.first_offsets.get(tp).copied();
        first_offset.or(self.guarantee_state().assigned_topics(group).any(|topic| *topic == tp.topic).then_some(0))
    }

    pub(super) fn observe_group_request(&mut self, peers: &Peers, request: &RequestKind) {
        let is_join = matches!(
            request,
            RequestKind::JoinGroup(_) | RequestKind::ConsumerGroupHeartbeat(_) | RequestKind::ShareGroupHeartbeat(_)
        );
        for name in subjects::groups(request).into_iter().flatten() {
            let group = qualified(self.prefix(self.cluster_of(peers.broker)), name);
            let real = &mut self.real_clients;
            let client = real.clients.entry(peers.client.clone()).or_default();
            *client.groups.entry(group.clone()).or_default() |= is_join;
            // An admin client commits offsets too, but it doesn't fetch or use transactions.
            let commits_own_work = match request {
                RequestKind::OffsetCommit(_) => client.fetched_without_group,
                _ => matches!(request, RequestKind::TxnOffsetCommit(_)),
            };
            if is_join || commits_own_work {
                real.groups
                    .entry(group)
                    .or_insert_with(|| RealGroup { is_incomplete: !is_join, ..RealGroup::default() });
            }
        }
    }

    pub(super) fn observe_fetch(
        &mut self,
        state: &mut RealConnection,
        peers: &Peers,
        request: &FetchRequest,
        response: &FetchResponse,
    ) {
        for requested in &request.topics {
            let Some((topic, _)) = self.resolve_topic(peers.broker, &requested.topic, requested.topic_id) else {
                continue;
            };
            for partition in &requested.partitions {
                let tp = TopicPartition::new(topic.clone(), partition.partition);
                if let Some(fetch) = state.fetches.get_mut(&tp) {
                    fetch.offset = partition.fetch_offset;
                } else if self.guarantee_state().committed_end(&tp).is_some() {
                    self.real_clients.fetched_partitions.insert(tp.clone());
                    for group in self.groups_fetching(peers, &tp) {
                        if let Some(group) = self.real_clients.groups.get_mut(&group) {
                            group.first_offsets.entry(tp.clone()).or_insert(partition.fetch_offset);
                        }
                    }
                    state.fetches.insert(tp, FetchState { offset: partition.fetch_offset, groups: Vec::new() });
                }
            }
        }
        for topic_response in &response.responses {
            let Some((topic, id)) = self.resolve_topic(peers.broker, &topic_response.topic, topic_response.topic_id)
            else {
                continue;
            };
            for data in &topic_response.partitions {
                let Some(batches) = data.records.as_deref().filter(|bytes| !bytes.is_empty()) else { continue };
                let tp = TopicPartition::new(topic.clone(), data.partition_index);
                let Some(fetch) = state.fetches.get_mut(&tp) else { continue };
                let is_first = fetch.groups.is_empty();
                if is_first {
                    fetch.groups = self.groups_fetching(peers, &tp);
                    let client = self.real_clients.clients.entry(peers.client.clone()).or_default();
                    client.fetched_without_group |= fetch.groups.is_empty();
                }
                for group in &fetch.groups {
                    let real = self.real_clients.groups.entry(group.clone()).or_default();
                    let before = real.refetched;
                    real.add((&tp, id), fetch.offset, batches);

                    // With several possible groups, the count is only an upper bound, which is no basis for an episode.
                    let again = real.refetched - before;
                    if again > 0 && fetch.groups.len() == 1 {
                        self.note_refetch(&peers.client.1, group, is_first.then_some((&tp, fetch.offset)), again);
                    }
                }
            }
        }
    }

    /// Returns the groups that a client may be fetching a partition for.
    fn groups_fetching(&self, peers: &Peers, tp: &TopicPartition) -> Vec<Arc<str>> {
        let Some(client) = self.real_clients.clients.get(&peers.client) else { return Vec::new() };
        let may_own = |group: &str| {
            self.group(group).is_none_or(|info| {
                info.members.iter().any(|member| member.client == peers.client.1 && member.assigned.contains(tp))
            })
        };
        let (mut likely, mut former) = (Vec::new(), Vec::new());
        for (group, &has_joined) in &client.groups {
            match has_joined {
                true if may_own(group) => likely.push(group.clone()),
                // An evicted member keeps fetching until it finds out.
                true => former.push(group.clone()),
                // The client is only inspecting a simulated group.
                false if self.group_consumers(group).next().is_some() => {}
                // A consumer with manually assigned partitions never joins.
                false => likely.push(group.clone()),
            }
        }
        if likely.is_empty() { former } else { likely }
    }
}
