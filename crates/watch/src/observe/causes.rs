//! The readouts for causes that have no shape on the stage, such as a key's hash.

use super::Observer;
use super::details::WantedDetails;
use super::readouts::{readout, readout_about};
use crate::base::format::list;
use crate::base::{HostId, SortedSet};
use crate::client::Producer;
use crate::sim::{BrokerMetric, World, bandwidth_limits, last_send_time};
use crate::wire::records;
use std::slice::from_ref;
use terrarium_clients::client::{key_hash, retry_queue, uses_avro};
use terrarium_model::scene::{
    Cell, RECORD_HISTORY_LEN, Readout, Role, TAIL, Tone, is_system_topic, key_label, user_value_label,
};
use terrarium_model::text::{count, format_duration, format_ids};

const MEGABYTE: usize = 1_000_000;
const OFFSETS_TOPIC: &str = "__consumer_offsets";

impl Observer {
    /// Says where a producer runs, and which address the brokers gave it.
    fn describe_location(&self, host: HostId, producer: &Producer) -> Option<String> {
        let place = if producer.config().common.is_in_docker? { "in a container" } else { "on the host" };
        let address = self.scene.clients.get(&host.0).and_then(|it| it.addresses.first());
        Some(address.map_or(place.into(), |address| format!("{place}, told to use {address}")))
    }

    pub(super) fn cause_readouts(&self, world: &World, wanted: &WantedDetails) -> Vec<Readout> {
        let mut readouts = Vec::new();
        for (host, producer) in world.producers() {
            let causes = [
                wanted.has("hashes").then(|| match self.digest.details.named_partitions.get(producer.name()) {
                    Some(Some(partition)) => Some(format!("chose P{partition} itself, without a hash")),
                    _ => describe_key_hash(producer),
                }),
                wanted.has("containers").then(|| self.describe_location(host, producer)),
                wanted.has("sequences").then(|| describe_producer_id(producer)),
                wanted.has("sent").then(|| describe_retries(producer)),
                (self.scene.registry.is_some() && !wanted.has("compatibility"))
                    .then(|| Some(describe_format(producer).into())),
            ];
            let name = [producer.name().into()];
            readouts
                .extend(causes.into_iter().flatten().flatten().map(|text| readout_about(&name, &text, Tone::Plain)));
            if (wanted.has("buffer.memory") || wanted.has("delivery.timeout.ms")) && producer.blocked() > 0 {
                readouts.push(readout_about(&name, "send() is blocked", Tone::Warn));
            }
        }
        for subject in self.scene.registry.iter().flat_map(|it| &*it.subjects).filter(|_| wanted.has("compatibility")) {
            readouts.push(readout(format!("Compatibility: {}", subject.level), Tone::Plain));
            for version in &subject.versions[subject.versions.len().saturating_sub(2)..] {
                let names: Vec<&str> = version.fields.iter().filter_map(|it| it.split([':', ' ']).next()).collect();
                readouts.push(readout(format!("v{}: {}", version.version, names.join(", ")), Tone::Plain));
            }
        }
        for (host, _) in self.scene.clients.iter().filter(|(_, it)| it.unreachable.is_some()) {
            let reason = self.digest.details.unreachable.get(&HostId(*host));
            readouts.extend(reason.map(|it| readout_about(&[self.scene.host_name(*host)], it, Tone::Warn)));
        }
        for task in self.scene.processes.values().flat_map(|it| &it.tasks).filter(|_| wanted.has("database")) {
            let limit = task.detail.split(" · ").find(|part| part.starts_with("tasks.max"));
            readouts.extend(limit.map(|limit| readout(format!("{}: {limit}", task.label), Tone::Plain)));
        }
        if let [Some(sync), Some(checkpoint)] = &self.digest.details.translation
            && wanted.has("translation")
        {
            readouts.extend(
                [sync, checkpoint]
                    .map(|text| Readout { is_for_prediction: true, ..readout(text.clone(), Tone::Plain) }),
            );
            readouts.extend(self.failover_readouts(world));
        }
        if wanted.has("duplicates") {
            readouts.extend(self.consumer_duplicates(wanted));
        }
        readouts.extend(metric_readouts(world, wanted));
        if wanted.has("health") {
            readouts.extend(self.health_scope(wanted));
        }
        readouts.extend(self.partition_causes(world, wanted));
        readouts.extend(self.group_causes(wanted));
        readouts
    }

    /// Says which topics the health totals include besides the cast's, because those aren't on the stage.
    fn health_scope(&self, wanted: &WantedDetails) -> Option<Readout> {
        let is_named = |topic: &str| {
            wanted.has(topic)
                || wanted.words.iter().any(|word| word.rsplit_once('-').is_some_and(|(name, _)| name == topic))
        };
        let unnamed: Vec<&str> = self.scene.topics.keys().map(|it| &**it).filter(|it| !is_named(it)).collect();
        let has_offsets = unnamed.contains(&OFFSETS_TOPIC);
        let others = unnamed.len() - usize::from(has_offsets);
        let parts =
            [has_offsets.then(|| OFFSETS_TOPIC.to_owned()), (others > 0).then(|| count(others as i64, "other topic"))];
        let text = format!("Totals include {}", list(parts.into_iter().flatten(), "and"));
        (!unnamed.is_empty()).then(|| readout(text, Tone::Plain))
    }

    /// Returns what a failover to the mirror would lose, and what it has repeated.
    fn failover_readouts(&self, world: &World) -> Vec<Readout> {
        let is_mirrored = |topic: &str| self.scene.topics.keys().any(|other| other.ends_with(&format!(".{topic}")));
        let topics = self.scene.topics.keys().filter(|topic| !is_system_topic(topic) && is_mirrored(topic));
        let missing = topics.filter_map(|topic| Some((topic, world.mirror_lag(topic).filter(|lag| *lag > 0)?)));
        let mut readouts: Vec<_> =
            missing.map(|(topic, lag)| readout(format!("{topic}: {lag} not copied"), Tone::Warn)).collect();
        // A group of the second cluster has its prefix.
        for id in self.scene.groups.keys().filter(|id| id.contains('/')) {
            if let repeated @ 1.. = world.failover(id).duplicates {
                let value = Some((format!("mirror-duplicates({id})"), repeated.to_string()));
                readouts.push(Readout { value, ..readout(format!("{id}: {repeated} processed twice"), Tone::Warn) });
            }
        }
        readouts
    }

    /// Counts what each consumer has processed more than once itself. A group's count also includes its former members.
    fn consumer_duplicates(&self, wanted: &WantedDetails) -> Vec<Readout> {
        let mut readouts = Vec::new();
        for (name, consumer) in &self.scene.consumers {
            let Some(client) = self.scene.clients.get(&consumer.host) else { continue };
            let distinct: SortedSet<_> = client.processed.iter().map(|it| (&it.partition, it.offset)).collect();
            let repeats = client.processed.len() - distinct.len();
            if repeats > 0 && !wanted.has(&format!("replay:{name}")) {
                let at_least = if client.processed.len() == RECORD_HISTORY_LEN { "at least " } else { "" };
                readouts.push(readout_about(
                    from_ref(name),
                    &format!("{at_least}{repeats} processed twice"),
                    Tone::Bad,
                ));
            }
        }
        readouts
    }

    fn partition_causes(&self, world: &World, wanted: &WantedDetails) -> Vec<Readout> {
        let mut readouts = Vec::new();
        for (tp, partition) in self.scene.partitions.iter().filter(|(tp, _)| !is_system_topic(&tp.topic)) {
            if let Some(first) = partition.replicas.first().filter(|_| wanted.has("preferred")) {
                readouts.push(readout(format!("Preferred leader of {tp}: broker {first}"), Tone::Plain));
            }
            if let Some((_, changes)) = self.digest.details.leaders.get(tp) {
                let value = Some((format!("leader-changes({tp})"), changes.to_string()));
                readouts.push(Readout {
                    is_for_verdict: true,
                    value,
                    ..readout(count(*changes, "leader change"), Tone::Plain)
                });
            }
            if let Some(log) =
                partition.leader.and_then(|id| world.replica(id, tp)).filter(|_| wanted.has("max.message.bytes"))
            {
                let headers = log.batches_newest_first().take(TAIL).filter_map(|it| records::header(&it.bytes).ok());
                let large: Vec<_> = headers.filter(|header| header.size >= MEGABYTE).collect();
                for header in large.iter().rev() {
                    let text = format!("Offset {}: {} MB", header.base_offset, header.size / MEGABYTE);
                    readouts.push(readout(text, Tone::Plain));
                }
            }
            if wanted.has("epochs") {
                let log = |id: &i32| {
                    self.scene.replicas.get(&(tp.clone(), *id)).map_or(String::new(), |it| describe_epochs(&it.tail))
                };
                for brokers in partition.replicas.chunk_by(|a, b| log(a) == log(b)).filter(|it| !log(&it[0]).is_empty())
                {
                    let names: Vec<String> = brokers.iter().map(|id| format!("B{id}")).collect();
                    readouts.push(readout(format!("{}: {}", names.join(", "), log(&brokers[0])), Tone::Plain));
                }
            }
            if wanted.has("flushes") {
                let is_dirty = |id: &i32| world.replica(*id, tp).is_some_and(|log| log.unflushed(world.now()) > 0);
                let dirty: Vec<i32> = partition.replicas.iter().copied().filter(is_dirty).collect();
                let brokers = if dirty.len() == 1 { "broker" } else { "brokers" };
                let text = || format!("The newest records are only in memory on {brokers} {}", format_ids(&dirty));
                readouts.extend((!dirty.is_empty()).then(|| readout(text(), Tone::Warn)));
            }
        }
        readouts
    }

    fn group_causes(&self, wanted: &WantedDetails) -> Vec<Readout> {
        let mut readouts = Vec::new();
        for (id, group) in &self.scene.groups {
            if wanted.has("rebalances") && group.generation > 1 {
                let rebalances = count(i64::from(group.generation) - 1, "rebalance");
                readouts.push(readout(format!("{id}: {rebalances} so far"), Tone::Plain));
                if let Some((HostId(host), since)) = self.digest.details.since_exit
                    && self.scene.role(host) == Some(Role::Consumer)
                {
                    let text = format!("{} since {} exited", count(since, "rebalance"), self.scene.host_name(host));
                    readouts.push(readout(text, if since > 0 { Tone::Warn } else { Tone::Plain }));
                }
                let newest = group.members.iter().find(|it| Some(&it.id) == self.digest.details.newest_member.as_ref());
                readouts.extend(newest.map(|it| readout(format!("{} got a new member ID", it.client), Tone::Plain)));
            }
            if wanted.has(OFFSETS_TOPIC) && self.scene.topics.contains_key(OFFSETS_TOPIC) && group.coordinator.is_none()
            {
                let text = format!("{id} has no coordinator: its offsets partition has no leader");
                readouts.push(readout(text, Tone::Bad));
            }
        }
        readouts
    }
}

/// Returns the operators' metrics that the cast asks for, and any bandwidth limits.
fn metric_readouts(world: &World, wanted: &WantedDetails) -> Vec<Readout> {
    let (mut readouts, mut counts) = (Vec::new(), Vec::new());
    if wanted.has("health") {
        counts.push(("under-replicated", "Under-replicated", world.under_replicated_partitions(), Tone::Warn));
        counts.push(("under-min-isr", "Below min ISR", BrokerMetric::UnderMinIsr.of_cluster(world), Tone::Bad));
        counts.push(("offline", "Offline", world.offline_partitions(), Tone::Bad));
    }
    if wanted.has("flapping") {
        counts.push((
            "isr-shrinks",
            "ISR shrinks on running brokers",
            BrokerMetric::IsrShrinks.of_cluster(world),
            Tone::Plain,
        ));
        counts.push(("isr-expansions", "Expansions", BrokerMetric::IsrExpansions.of_cluster(world), Tone::Plain));
    }
    for (function, label, count, tone) in counts {
        let value = Some((format!("{function}()"), count.to_string()));
        readouts.push(Readout {
            value,
            ..readout(format!("{label}: {count}"), if count > 0 { tone } else { Tone::Plain })
        });
    }
    for (host, producer) in world.producers().filter(|_| wanted.has("latency")) {
        // One quick acknowledgment would look healthy next to records that are stuck.
        let is_misleading = |time: &_| {
            wanted.has("impact")
                && producer.pending() > 1
                && crate::sim::monitoring::writes(world, host).latency > Some(*time)
        };
        let text = last_send_time(world, host)
            .filter(|time| !is_misleading(time))
            .map(|time| format!("last ack took {}", format_duration(time)));
        readouts.extend(text.map(|text| readout_about(&[producer.name().into()], &text, Tone::Plain)));
    }
    for (host, bytes_per_second) in bandwidth_limits(world) {
        readouts.push(readout(
            format!("{}: {} Mbit/s", world.host_name(host), bytes_per_second as f64 / 125_000.0),
            Tone::Quiet,
        ));
    }
    readouts
}

/// Lists the offsets of some records by leader epoch.
fn describe_epochs(cells: &[Cell]) -> String {
    let runs = cells.chunk_by(|a, b| a.epoch == b.epoch).map(|run| match run {
        [first, .., last] => format!("{}–{} from epoch {}", first.offset, last.offset, first.epoch),
        _ => format!("{} from epoch {}", run[0].offset, run[0].epoch),
    });
    runs.collect::<Vec<_>>().join(", ")
}

fn describe_format(producer: &Producer) -> &'static str {
    if uses_avro(&producer.config().common.avro) { "Avro, uses the registry" } else { "plain text, no registry" }
}

fn describe_retries(producer: &Producer) -> Option<String> {
    let values: Vec<_> = retry_queue(producer).take(4).filter_map(|value| user_value_label(value)).collect();
    (!values.is_empty()).then(|| format!("will retry {}", values.join(", then ")))
}

/// Shows how a producer's partitioner maps its newest key, given the number of partitions that it knows of.
fn describe_key_hash(producer: &Producer) -> Option<String> {
    let config = producer.config();
    let (key, _) = producer.recent_keys().next().filter(|_| !config.round_robin_partitioner)?;
    let Some(key) = key.filter(|_| !config.ignore_keys) else {
        let is_java = config.librdkafka_partitioner.is_none();
        return is_java
            .then(|| format!("no key to hash, so it stays on one partition for {} bytes", config.batch_size));
    };
    let (_, leaders) = producer.cached_leaders().topics().find(|(topic, _)| ***topic == *producer.topic())?;
    let (function, hash) = key_hash(config.librdkafka_partitioner.as_deref(), Some(key))?;
    let partition = hash.checked_rem(leaders.len() as u32)?;
    Some(format!("{function}({}) → {hash} % {} → P{partition}", key_label(key), leaders.len()))
}

fn describe_producer_id(producer: &Producer) -> Option<String> {
    if !producer.config().is_idempotent() {
        return Some("no producer ID or sequence numbers".into());
    }
    let (id, epoch) = (producer.producer_id()?, producer.epoch()?);
    Some(match producer.config().transactional_id {
        Some(_) => format!("producer ID {id}, epoch {epoch}"),
        None => format!("producer ID {id}"),
    })
}
