//! The clients, topics, and groups of a run, and the cast that a `cast` line selects from them.

use crate::base::{HostId, SortedMap, SortedSet, TopicPartition, nearest};
use crate::machine::{Fact, qualified};
use crate::observe::is_setting;
use crate::script::{Error, Position};
use crate::sim::{REGISTRY, TraceEvent, TraceKind, World, client_of, process_of};
use std::sync::Arc;
use terrarium_model::scene::is_system_topic;
use terrarium_model::tour::{Actor, Cast};

/// The most records of a partition that the stage makes room for.
const MAX_RECORDS: i64 = 14;

const KEYWORDS: [&str; 33] = [
    "controller",
    "voters",
    "followers",
    "metadata",
    "coordinator",
    "commits",
    "history",
    "segments",
    "racks",
    "isr",
    "exits",
    "database",
    "stranded",
    "containers",
    "keys",
    "fields",
    "sent",
    "sequences",
    "hashes",
    "work",
    "preferred",
    "flushes",
    "rebalances",
    "translation",
    "replay",
    "health",
    "flapping",
    "latency",
    "impact",
    "duplicates",
    "epochs",
    "rejections",
    "compatibility",
];

/// What is known about a partition.
#[derive(Clone, Debug, Default)]
pub(super) struct PartitionInfo {
    pub(super) leader: Option<i32>,
    pub(super) isr: Vec<i32>,
    pub(super) replicas: Vec<i32>,
    /// The highest log end offset that it has had.
    max_end_offset: i64,
    /// The last leader that it had, and how many times that has changed.
    leader_changes: (Option<i32>, u64),
}

/// Everyone who has appeared in a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Roster {
    /// The names in the trace, such as `broker 1` and `producer checkout`.
    hosts: SortedMap<HostId, String>,
    /// The clients, in the order that they first started.
    pub(super) clients: Vec<Actor>,
    /// The applications' processes, which are always on the stage.
    processes: SortedSet<Arc<str>>,
    pub(super) partitions: SortedMap<TopicPartition, PartitionInfo>,
    /// The topics that a client has written to or read from.
    pub(super) used_topics: SortedSet<Arc<str>>,
    pub(super) groups: SortedSet<Arc<str>>,
    pub(super) has_share_consumer: bool,
    /// Each running consumer's previous assignment and its latest one.
    assignments: SortedMap<HostId, (Vec<TopicPartition>, Vec<TopicPartition>)>,
}

impl Roster {
    pub(super) fn on_event(&mut self, event: &TraceEvent, world: &World) {
        match (&event.kind, event.host) {
            (TraceKind::Started { name }, Some(host)) => self.on_host_started(name, host, world),
            (TraceKind::Fact(Fact::PartitionChanged { partition, leader, isr, replicas, .. }), _) => {
                let known = self.partitions.entry(partition.clone()).or_default();
                *known = PartitionInfo { leader: *leader, isr: isr.clone(), replicas: replicas.clone(), ..*known };
                let (last, changes) = &mut known.leader_changes;
                *changes += u64::from(leader.zip(*last).is_some_and(|(new, old)| new != old));
                *last = leader.or(*last);
            }
            (TraceKind::Fact(Fact::Appended { partition, last_offset, .. }), _) => {
                if let Some(known) = self.partitions.get_mut(partition) {
                    known.max_end_offset = known.max_end_offset.max(last_offset + 1);
                }
            }
            (
                TraceKind::Fact(
                    Fact::Acknowledged { partition, .. }
                    | Fact::OffsetReset { partition, .. }
                    | Fact::SharePartition { partition, .. },
                ),
                _,
            ) => {
                self.used_topics.insert(partition.topic.clone());
            }
            (TraceKind::Fact(Fact::PartitionsAssigned { owned, .. }), Some(host)) => {
                let (previous, latest) = self.assignments.entry(host).or_default();
                *previous = std::mem::replace(latest, owned.clone());
            }
            (TraceKind::Fact(Fact::MemberJoined { group, .. } | Fact::GroupTargeted { group, .. }), _) => {
                self.groups.insert(group.clone());
            }
            _ => {}
        }
    }

    fn on_host_started(&mut self, name: &str, host: HostId, world: &World) {
        self.hosts.insert(host, name.to_owned());
        self.assignments.remove(&host);
        self.processes.extend(process_of(name).map(|(_, name)| name.into()));
        let Some((kind, name)) = client_of(name) else { return };
        self.has_share_consumer |= world.consumer_on(host).is_some_and(|consumer| consumer.is_share());
        let group = world.consumer_on(host).and_then(|consumer| consumer.group());
        let group = group.map(|group| qualified(world.prefix(world.cluster_of(host)), group));
        self.groups.extend(group.clone());
        if !self.clients.iter().any(|client| &*client.name == name) {
            self.clients.push(Actor { name: name.into(), reads: matches!(kind, "consumer" | "copier"), group });
        }
    }

    /// A consumer's latest assignment.
    pub(super) fn assignment(&self, host: HostId) -> &[TopicPartition] {
        self.assignments.get(&host).map_or(&[], |(_, latest)| latest)
    }

    /// Whether a consumer only got a partition back, in a rebalance that also gave it a new one.
    pub(super) fn kept_while_gaining(&self, host: HostId, partition: &TopicPartition) -> bool {
        self.assignments.get(&host).is_some_and(|(previous, latest)| {
            previous.contains(partition) && latest.iter().any(|other| !previous.contains(other))
        })
    }

    /// A host's name in the trace.
    pub(super) fn host_name(&self, host: HostId) -> &str {
        self.hosts.get(&host).map_or("", String::as_str)
    }

    /// The name of the client or application process on a host.
    pub(super) fn client_name(&self, host: HostId) -> Option<&str> {
        let name = self.host_name(host);
        client_of(name).map(|(_, name)| name).or_else(|| process_of(name).map(|(_, name)| name))
    }

    /// Whether `--from` or `--to` with this name means the host. A bare `broker` or `controller` means any of them.
    pub(super) fn matches_name(&self, host: HostId, name: &str, world: &World) -> bool {
        let host_name = self.host_name(host);
        let is_controller = || world.servers().any(|(id, server)| id == host && server.controller_listener().is_some());
        host_name == name
            || self.client_name(host) == Some(name)
            || host_name.split(' ').next() == Some(name)
            || (name == "controller" && is_controller())
    }

    /// The topics, in order.
    pub(super) fn topics(&self) -> Vec<Arc<str>> {
        let mut topics: Vec<Arc<str>> = self.partitions.keys().map(|partition| partition.topic.clone()).collect();
        topics.dedup();
        topics
    }

    /// Every name that a `cast` line or a caption can use for an actor.
    pub(super) fn names(&self) -> Vec<String> {
        let clients = self.clients.iter().map(|client| client.name.clone());
        let others = self.processes.iter().chain(&self.groups).cloned();
        let named = clients.chain(others).chain(self.topics()).map(|name| name.to_string());
        named.chain(self.partitions.keys().map(ToString::to_string)).collect()
    }

    /// The cast that these words of `cast` lines declare.
    pub(super) fn declared_cast(&self, words: &[(String, Position)], problems: &mut Vec<Error>) -> Cast {
        let has = |name: &str| words.iter().any(|(word, _)| word == name);
        let mut cast = Cast {
            controller: has("controller") || has("voters"),
            voters: has("voters"),
            followers: has("followers"),
            metadata: has("metadata"),
            coordinator: has("coordinator"),
            commits: has("commits"),
            history: has("history"),
            segments: has("segments"),
            racks: has("racks"),
            isr: has("isr"),
            exits: has("exits"),
            database: has("database"),
            keys: has("keys"),
            fields: has("fields"),
            sent: has("sent"),
            duplicates: has("duplicates"),
            replay: has("replay"),
            replayers: words.iter().filter_map(|(word, _)| word.strip_prefix("replay:")).map(Into::into).collect(),
            sequences: has("sequences"),
            shares: self.has_share_consumer,
            ..Cast::default()
        };
        let names = self.names();
        let registry = self.hosts.values().any(|name| name == REGISTRY).then_some("registry");
        let known: Vec<&str> = names.iter().map(String::as_str).chain(registry).chain(KEYWORDS).collect();
        for (word, at) in words {
            let is_named = |client: &&Actor| *client.name == **word || client.group.as_deref() == Some(word);
            for client in self.clients.iter().filter(is_named) {
                if !cast.expected.contains(client) {
                    cast.expected.push(client.clone());
                }
            }
            let word = word.strip_prefix("replay:").unwrap_or(word);
            if !known.contains(&word) && !is_setting(word) {
                let advice = nearest(word, &known).map_or_else(
                    || {
                        format!(
                            "expected a client, topic, partition, group, or config, or one of `{}`",
                            KEYWORDS.join("`, `")
                        )
                    },
                    |near| format!("did you mean `{near}`?"),
                );
                problems.push(Error::new(*at, format!("unknown cast name `{word}`: {advice}")));
            }
        }
        // The stage shows an internal topic only through its partitions.
        let is_named = |tp: &&TopicPartition| has(&tp.to_string()) || (is_system_topic(&tp.topic) && has(&tp.topic));
        cast.partitions = self.partitions.keys().filter(is_named).cloned().collect();
        let clients = self.clients.iter().filter(|client| !cast.expected.contains(client));
        let is_shown = |topic: &Arc<str>| has(topic) || cast.partitions.iter().any(|tp| tp.topic == *topic);
        let topics = self.topics().into_iter().filter(|topic| !is_system_topic(topic) && !is_shown(topic));
        cast.hidden = clients.map(|client| client.name.clone()).chain(topics).collect();
        cast.records = self.record_capacity(&cast);
        cast
    }

    /// Returns the calls that count what has gone wrong, with their values.
    pub(super) fn failure_counts(&self, world: &World) -> Vec<(String, u64)> {
        let mut totals = Vec::new();
        for group in &self.groups {
            let counts = [
                ("duplicates", world.duplicates(group)),
                ("unprocessed", world.unprocessed(group)),
                ("skipped", world.skipped(group)),
                ("mirror-duplicates", world.failover(group).duplicates),
                ("redelivered", world.share_progress(group).iter().map(|(_, it)| it.redelivered()).sum()),
            ];
            totals.extend(counts.map(|(function, count)| (format!("{function}({group})"), count)));
        }
        for (tp, partition) in &self.partitions {
            totals.push((format!("leader-changes({tp})"), partition.leader_changes.1));
            let lost = world.losses().iter().filter(|loss| loss.partition == *tp).map(|loss| loss.records);
            totals.push((format!("lost({tp})"), lost.sum()));
        }
        totals.retain(|(_, count)| *count > 0);
        totals
    }

    /// The most records that any of the cast's partitions gets, or 0 if that's too many to make room for.
    pub(super) fn record_capacity(&self, cast: &Cast) -> u32 {
        let shown = self.partitions.iter().filter(|(partition, _)| is_in_cast(cast, partition));
        let max_end = shown.map(|(_, partition)| partition.max_end_offset).max().unwrap_or(0);
        if max_end <= MAX_RECORDS { max_end as u32 } else { 0 }
    }
}

pub(super) fn is_in_cast(cast: &Cast, partition: &TopicPartition) -> bool {
    if cast.partitions.iter().any(|listed| listed.topic == partition.topic) {
        return cast.partitions.contains(partition);
    }
    !is_system_topic(&partition.topic) && !cast.hidden.contains(&partition.topic)
}
