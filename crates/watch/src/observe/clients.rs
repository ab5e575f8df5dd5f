//! What each client knows and what it did recently.

use super::Observer;
use super::produced_batches::MAX_KEYS;
use super::recent_fetches::{PolledBatches, RecentFetches};
use crate::base::{HostId, OrdMap, SimTime, SortedSet, TopicPartition};
use crate::client::WaitingReads;
use crate::client::waits::Activity;
use crate::client::{CachedLeaders, Consumer, Producer, Reads, last_failure};
use crate::machine::{ConnectFact, Fact, RegistryFact, SharePartitionEvent, ShareRecordEvent, qualified};
use crate::sim::{TraceEvent, TraceKind, World, client_of};
use crate::wire::{ApiKey, Message, ResponseKind};
use std::collections::VecDeque;
use std::sync::Arc;
use terrarium_model::scene::{
    ClientKnowledge, ConsumedRecord, Delta, OutgoingRecord, RECORD_HISTORY_LEN, Role, is_system_topic, key_label,
};

/// How many records the scene has of a producer's outbox, and of a consumer's last poll.
pub(super) const MAX_RECENT_RECORDS: usize = 3;

/// How many advertised addresses the scene has for each client.
const MAX_ADDRESSES: usize = 8;

/// The errors that stop a consumer: a part of each message, and a name that fits on a card.
const CONSUMER_ERRORS: [(&str, &str); 3] = [
    ("Not authorized", "Not authorized"),
    ("Undefined offset", "No offset found"),
    ("is out of range", "Out of range"),
];

/// What the trace says about clients.
#[derive(Clone, Debug, Default)]
pub(super) struct ClientHistories(OrdMap<HostId, Arc<History>>);

#[derive(Clone, Debug, Default)]
struct History {
    restarts: u32,
    group: Option<Arc<str>>,
    fetched: RecentFetches,
    /// A follower's fetches aren't worth keeping.
    is_consumer: bool,
    /// An application's clients aren't in the scene, so only its traffic shows which partitions it uses.
    may_be_application: bool,
    used_partitions: Vec<(TopicPartition, bool)>,
    polled: VecDeque<ConsumedRecord>,
    polled_batches: PolledBatches,
    processed: VecDeque<ConsumedRecord>,
    added: Option<(SimTime, Vec<TopicPartition>)>,
    revoked: Vec<TopicPartition>,
    revoked_at: SimTime,
    /// The trace reports an unreachable address only once, so this outlives the process.
    unreachable: Option<String>,
    /// Whether the current process has failed to connect.
    has_failed_to_connect: bool,
    addresses: Vec<String>,
    failed_at: Option<SimTime>,
    send_failed_at: Option<SimTime>,
    has_died: bool,
    error: Option<&'static str>,
    produced_at: Option<SimTime>,
}

impl History {
    fn is_first_use(&self, partition: &TopicPartition, writes: bool) -> bool {
        self.may_be_application && !self.used_partitions.iter().any(|it| (&it.0, it.1) == (partition, writes))
    }

    fn handled(&self, partition: &TopicPartition, offset: i64, at: SimTime) -> ConsumedRecord {
        ConsumedRecord { partition: partition.clone(), offset, at, restarts: self.restarts, group: None, key: None }
    }
}

impl ClientHistories {
    pub(super) fn has_restarted(&self, host: HostId) -> bool {
        self.0.get(&host).is_some_and(|history| history.restarts > 0)
    }

    /// Takes in an event, and reports each host whose history it changed.
    pub(super) fn on_event(&mut self, event: &TraceEvent, on_change: &mut dyn FnMut(HostId)) {
        let Some(host) = event.host else { return };
        match &event.kind {
            TraceKind::Started { name } => {
                let restarts = self.0.get(&host).map_or(0, |history| history.restarts + 1);
                let history = self.history_mut(host);
                history.restarts = restarts;
                history.error = None;
                history.is_consumer = matches!(client_of(name), Some(("consumer" | "copier", _)));
                history.may_be_application = client_of(name).is_none();
                history.used_partitions.clear();
            }
            TraceKind::Exited => {
                let history = self.history_mut(host);
                history.added = None;
                history.revoked = Vec::new();
                history.has_failed_to_connect = false;
                history.has_died = history.failed_at == Some(event.at) || history.error.is_some();
            }
            TraceKind::Fact(Fact::Registry(RegistryFact::NotDeserialized { .. })) => {
                self.history_mut(host).error = Some("Can't deserialize");
            }
            TraceKind::Fact(Fact::ClientError { message }) => {
                let history = self.history_mut(host);
                history.failed_at = Some(event.at);
                history.error = CONSUMER_ERRORS.iter().find(|(part, _)| message.contains(part)).map(|(_, name)| *name);
            }
            TraceKind::Sent { packet, message: Message::Response(response) }
                if let ResponseKind::Metadata(body) = &response.body =>
            {
                let addresses = body.brokers.iter().take(MAX_ADDRESSES).map(|it| format!("{}:{}", &*it.host, it.port));
                self.history_mut(packet.to).addresses = addresses.collect();
                return on_change(packet.to);
            }
            TraceKind::Sent { packet, message: Message::Response(response) }
                if let ResponseKind::Fetch(body) = &response.body
                    && self.0.get(&packet.to).is_some_and(|history| history.is_consumer) =>
            {
                return self.history_mut(packet.to).fetched.add(body);
            }
            // Only a client that has reached a leader sends these.
            TraceKind::Sent { packet, .. } if packet.api == ApiKey::Produce as i16 && !packet.response => {
                let history = self.history_mut(host);
                history.unreachable = None;
                history.produced_at = Some(event.at);
            }
            TraceKind::Sent { packet, .. }
                if (packet.api == ApiKey::Fetch as i16 || packet.api == ApiKey::ShareFetch as i16)
                    && self.0.get(&host).is_some_and(|history| history.unreachable.is_some()) =>
            {
                self.history_mut(host).unreachable = None;
            }
            TraceKind::Fact(Fact::SendFailed { .. }) => self.history_mut(host).send_failed_at = Some(event.at),
            TraceKind::Fact(Fact::Acknowledged { partition, .. })
                if self.0.get(&host).is_some_and(|history| history.is_first_use(partition, true)) =>
            {
                self.history_mut(host).used_partitions.push((partition.clone(), true));
            }
            TraceKind::Fact(Fact::Connect(ConnectFact::Assigned { revoked, .. })) if !revoked.is_empty() => {
                self.history_mut(host).used_partitions.clear();
            }
            TraceKind::Connecting { to: None, .. } => self.history_mut(host).has_failed_to_connect = true,
            TraceKind::Fact(Fact::Unreachable { address, .. }) => {
                self.history_mut(host).unreachable = Some(address.clone())
            }
            TraceKind::Fact(Fact::Polled { partition, first_offset, last_offset, records, .. }) => {
                let history = self.history_mut(host);
                let last = history.handled(partition, *last_offset, event.at);
                history.polled_batches.add(&history.fetched, partition);
                push_run(&mut history.polled, &history.fetched, *first_offset, *records, last);
                history.error = None;
                if history.is_first_use(partition, false) {
                    history.used_partitions.push((partition.clone(), false));
                }
            }
            TraceKind::Fact(Fact::SharePartition {
                partition,
                event:
                    SharePartitionEvent::Records {
                        first_offset,
                        last_offset,
                        event: ShareRecordEvent::Delivered { .. },
                        ..
                    },
                ..
            }) => {
                let history = self.history_mut(host);
                let last = history.handled(partition, *last_offset, event.at);
                push_run(
                    &mut history.polled,
                    &history.fetched,
                    *first_offset,
                    (last_offset - first_offset + 1) as u32,
                    last,
                );
            }
            TraceKind::Fact(Fact::Processed { group, partition, first_offset, last_offset, records, .. }) => {
                let history = self.history_mut(host);
                let last =
                    ConsumedRecord { group: Some(group.clone()), ..history.handled(partition, *last_offset, event.at) };
                push_run(&mut history.processed, &history.fetched, *first_offset, *records, last);
            }
            TraceKind::Fact(Fact::PartitionsRevoked { group, partitions, .. })
            | TraceKind::Fact(Fact::PartitionsLost { group, partitions, .. }) => {
                let history = self.history_mut(host);
                history.group = Some(group.clone());
                history.revoked.retain(|tp| !partitions.contains(tp));
                history.revoked.extend_from_slice(partitions);
                history.revoked_at = event.at;
                history.used_partitions.retain(|(tp, _)| !partitions.contains(tp));
            }
            TraceKind::Fact(Fact::PartitionsAssigned { group, added, .. }) => {
                self.on_assigned(host, group, added, event.at, on_change);
            }
            _ => return,
        }
        on_change(host);
    }

    fn history_mut(&mut self, host: HostId) -> &mut History {
        Arc::make_mut(self.0.entry(host).or_default())
    }

    fn on_assigned(
        &mut self,
        host: HostId,
        group: &Arc<str>,
        added: &[TopicPartition],
        at: SimTime,
        on_change: &mut dyn FnMut(HostId),
    ) {
        let history = self.history_mut(host);
        // A cooperative consumer revokes partitions as part of applying an assignment.
        if history.revoked_at < at {
            history.revoked.clear();
        }
        if !added.is_empty() {
            history.added = Some((at, added.to_vec()));
        }
        let is_previous_owner = |history: &History| {
            history.group.as_ref() == Some(group) && history.revoked.iter().any(|tp| added.contains(tp))
        };
        let owners: Vec<HostId> = self.0.iter().filter(|(_, it)| is_previous_owner(it)).map(|(id, _)| *id).collect();
        for owner in owners {
            self.history_mut(owner).revoked.retain(|tp| !added.contains(tp));
            on_change(owner);
        }
    }
}

/// Adds a run of records to a history.
fn push_run(
    history: &mut VecDeque<ConsumedRecord>,
    fetched: &RecentFetches,
    first: i64,
    records: u32,
    last: ConsumedRecord,
) {
    let offsets = if last.offset - first + 1 == i64::from(records) {
        (first.max(last.offset - RECORD_HISTORY_LEN as i64)..=last.offset).collect()
    } else {
        let known = fetched.offsets(last.partition.partition, &(first..=last.offset), records);
        known.unwrap_or_else(|| vec![first, last.offset])
    };
    history.extend(offsets.into_iter().map(|offset| ConsumedRecord { offset, ..last.clone() }));
    history.drain(..history.len().saturating_sub(RECORD_HISTORY_LEN));
}

/// The counters of a client that can change without a trace event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Counters {
    /// A new process counts from zero.
    restarts: u32,
    /// The metadata updates of its producer and its consumer.
    updates: [u64; 2],
    /// The records that its producer has pending, acknowledged, and failed.
    records: [u64; 3],
    backlog: u64,
    is_busy: bool,
}

impl Counters {
    fn of(producer: Option<&Producer>, consumer: Option<&Consumer>, restarts: u32, now: SimTime) -> Self {
        Self {
            restarts,
            updates: caches(producer, consumer).map(|cache| cache.map_or(0, CachedLeaders::updates)),
            records: producer.map_or([0; 3], |it| [it.pending(), it.acked(), it.failed()]),
            backlog: consumer.map_or(0, |it| it.backlog() as u64),
            is_busy: consumer
                .is_some_and(|it| matches!(WaitingReads(it).activity(now), Some(Activity::OtherWork { .. }))),
        }
    }
}

fn caches<'a>(producer: Option<&'a Producer>, consumer: Option<&'a Consumer>) -> [Option<CachedLeaders<'a>>; 2] {
    [producer.map(Producer::cached_leaders), consumer.map(Consumer::cached_leaders)]
}

/// A host's clients, while its process is running.
fn running_clients(world: &World, host: HostId) -> (Option<&Producer>, Option<&Consumer>) {
    if world.is_running(host) { (world.producer_on(host), world.consumer_on(host)) } else { (None, None) }
}

impl Observer {
    /// Updates what clients know: those in `hosts`, and any others whose counters have changed.
    pub(super) fn update_client_knowledge(&mut self, world: &World, mut hosts: SortedSet<HostId>, delta: &mut Delta) {
        for (host, known) in &self.counters {
            let (producer, consumer) = running_clients(world, *host);
            if Counters::of(producer, consumer, known.restarts, world.now()) != *known {
                hosts.insert(*host);
            }
        }
        for host in &hosts {
            self.update_client(world, *host, delta);
        }
        if !hosts.is_empty() || self.scene.keys != self.digest.produced.keys {
            self.update_keys(delta);
        }
    }

    fn update_client(&mut self, world: &World, host: HostId, delta: &mut Delta) {
        let Some(view) = self.scene.hosts.get(&host.0) else { return };
        if matches!(view.role, Role::Broker(_) | Role::Controller(_) | Role::ZooKeeper(_)) {
            return;
        }
        let Some(history) = self.digest.clients.0.get(&host) else { return };
        let prefix = world.prefix(world.cluster_of(host));
        let (producer, consumer) = running_clients(world, host);
        let counters = Counters::of(producer, consumer, history.restarts, world.now());
        let before = match world.is_running(host) {
            true => self.counters.insert(host, counters),
            false => self.counters.remove(&host),
        };
        let known = self.scene.clients.get(&host.0);
        let is_unchanged = before.is_some_and(|it| (it.restarts, it.updates) == (counters.restarts, counters.updates));
        let leaders = match known.filter(|_| is_unchanged) {
            Some(known) => known.leaders.clone(),
            None => {
                let cached = caches(producer, consumer).into_iter().flatten().flat_map(CachedLeaders::topics);
                cached.map(|(topic, leaders)| (qualified(prefix, topic), leaders)).collect()
            }
        };
        let group = world.consumer_on(host).and_then(Consumer::group).map(|group| qualified(prefix, group));
        let group = group.or_else(|| Some(world.program(host)?.clients().consumer.as_ref()?.group.clone()));
        // Only group members report what they process.
        let (processed, pending) =
            if group.is_some() { (&history.processed, 0) } else { (&history.polled, counters.backlog as usize) };
        let knowledge = ClientKnowledge {
            leaders,
            outbox: producer.map(outbox).unwrap_or_default(),
            polled: history
                .polled
                .iter()
                .skip(history.polled.len().saturating_sub(MAX_RECENT_RECORDS))
                .map(|record| ConsumedRecord { key: history.polled_batches.key(record), ..record.clone() })
                .collect(),
            processed: processed.iter().take(processed.len().saturating_sub(pending)).cloned().collect(),
            group,
            uses_assign: consumer.is_some_and(|it| matches!(it.reads(), Reads::Partitions(_))),
            backlog: counters.backlog,
            is_busy: counters.is_busy,
            queued: consumer.map_or(0, |it| it.queued() as u64),
            has_paused_all: consumer.is_some_and(crate::client::has_paused_all),
            added: history.added.clone(),
            revoked: history.revoked.clone(),
            unreachable: history.unreachable.clone().filter(|_| history.has_failed_to_connect),
            addresses: history.addresses.clone(),
            has_died: history.has_died,
            error: history.error.map(Into::into),
            failed_at: history.send_failed_at,
            failed_key: producer.and_then(|it| last_failure(it).0).map(|key| key_label(key)),
            is_failure_old: producer.is_some_and(|it| last_failure(it).1 >= MAX_RECENT_RECORDS as u64),
            used: history.used_partitions.clone(),
            produced_at: history.produced_at,
            sends_on_command: producer.is_some_and(|it| it.workload().is_none()),
            work: consumer.map(|it| it.config().application.work).unwrap_or_default(),
            transactional_id: producer.and_then(|it| it.config().transactional_id.clone()),
            can_fail: consumer.is_some_and(|it| it.config().application.fail_on.is_some()),
            details: None,
        };
        delta.clients.put(&mut self.scene.clients, host.0, knowledge);
    }

    /// Updates the scene's keys. A key that is still in an outbox gets its place early, so its token doesn't change when it's sent.
    fn update_keys(&mut self, delta: &mut Delta) {
        let produced = &self.digest.produced;
        let mut keys = produced.keys.clone();
        let producers =
            self.scene.producers.values().filter(|it| produced.is_collecting_keys() && !is_system_topic(&it.topic));
        let waiting = producers.filter_map(|it| self.scene.clients.get(&it.host)).flat_map(|it| &it.outbox);
        for key in waiting.filter_map(|it| it.key.as_ref()) {
            if keys.len() < MAX_KEYS && !keys.contains(key) {
                keys.push(key.clone());
            }
        }
        if keys != self.scene.keys {
            self.scene.keys.clone_from(&keys);
            delta.keys = Some(keys);
        }
    }
}

fn outbox(producer: &Producer) -> Vec<OutgoingRecord> {
    let recent = producer.recent_keys().take(MAX_RECENT_RECORDS);
    let mut outbox: Vec<OutgoingRecord> =
        recent.map(|(key, acked)| OutgoingRecord { key: key.map(|key| key_label(key)), acked }).collect();
    outbox.reverse();
    outbox
}
