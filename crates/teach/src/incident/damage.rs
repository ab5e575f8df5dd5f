//! Measures what one history has lost or given up, compared with another.

use crate::base::TopicPartition;
use crate::base::format::{count_irregular, plural, serial_list};
use crate::base::reports::Unit;
use crate::sim::{World, deployments, monitoring};
use std::collections::BTreeSet;
use terrarium_model::forms::Owner;
use terrarium_watch::queries::effective_setting;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cost {
    /// The alert keeps firing.
    Time,
    Lost,
    Skipped,
    Durability,
    /// An application was turned off.
    Stopped,
    Duplicates,
}

impl Cost {
    pub(super) const ALL: [Self; 6] =
        [Self::Time, Self::Lost, Self::Skipped, Self::Durability, Self::Stopped, Self::Duplicates];
    pub(super) const NAMES: [&str; 6] = ["time", "lost", "skipped", "durability", "stopped", "duplicates"];
}

/// A cost, and a phrase that can follow "You", such as "lost 3 acknowledged records".
pub(super) type Damage = (Cost, String);

/// Returns the names of the groups that the applications use.
pub(super) fn groups(world: &World) -> Vec<String> {
    let mut groups = Vec::new();
    for group in deployments::instances(world).filter_map(|it| it.group) {
        if !groups.contains(&group) {
            groups.push(group);
        }
    }
    groups
}

pub(super) fn duplicates(world: &World) -> u64 {
    groups(world).iter().map(|group| world.duplicates(group)).sum()
}

/// Returns what's worse in `world` than in `baseline`, with the most serious first.
pub(super) fn damage(baseline: &World, world: &World) -> Vec<Damage> {
    let groups = groups(baseline);
    let extra_records = |count: &dyn Fn(&World) -> u64| match count(world).saturating_sub(count(baseline)) {
        0 => None,
        extra => Some(format!("{} {}", Unit::Count.format(extra), plural(extra as i64, "record", "records"))),
    };
    let mut damages = Vec::from_iter(
        extra_records(&World::lost).map(|it| (Cost::Lost, format!("lost {it} that Kafka had acknowledged"))),
    );
    let skipped = extra_records(&|world| groups.iter().map(|group| monitoring::missing(world, group)).sum());
    damages.extend(skipped.map(|it| (Cost::Skipped, format!("skipped {it}"))));
    let abandoned = groups.iter().filter(|group| deployments::group_instances(world, group).is_err());
    damages.extend(abandoned.map(|group| (Cost::Skipped, format!("abandoned the committed offsets of `{group}`"))));
    add_topic_damage(baseline, world, &mut damages);
    add_client_damage(baseline, world, &mut damages);
    let repeated = extra_records(&duplicates);
    damages.extend(repeated.map(|it| (Cost::Duplicates, format!("reprocessed {it}"))));
    damages
}

fn durability_cost(action: &str) -> Damage {
    (Cost::Durability, format!("gave up durability by {action}"))
}

/// Whether a setting has a value in `world` that it didn't have in `baseline`.
fn changed_to(baseline: &World, world: &World, owner: &Owner, name: &str, value: &str) -> bool {
    let has = |world| effective_setting(world, owner, name).as_deref() == Some(value);
    has(world) && !has(baseline)
}

fn add_topic_damage(baseline: &World, world: &World, damages: &mut Vec<Damage>) {
    let topics = world.topics();
    for topic in baseline.topics() {
        let name = &topic.name;
        if !topics.is_empty() && topics.iter().all(|it| it.id != topic.id) {
            damages.push((Cost::Lost, format!("deleted `{name}` with its records")));
            continue;
        }
        let partitions = (0..topic.partitions).map(|index| TopicPartition::new(name.clone(), index));
        let pairs: Vec<_> = partitions.filter_map(|tp| baseline.partition(&tp).zip(world.partition(&tp))).collect();
        if pairs
            .iter()
            .any(|(old, new)| new.replicas.len() < old.replicas.len() - old.adding.len().max(old.removing.len()))
        {
            damages.push(durability_cost(&format!("removing replicas of `{name}`")));
        }
        if let Some((_, new)) = pairs.iter().find(|(old, new)| new.min_insync_replicas < old.min_insync_replicas) {
            damages.push(durability_cost(&format!(
                "lowering `min.insync.replicas` to {} for `{name}`",
                new.min_insync_replicas
            )));
        }
        let owner = Owner::Topic(name.clone());
        // -1 means forever.
        let retention = |world| Some(effective_setting(world, &owner, "retention.ms")?.parse().unwrap_or(u64::MAX));
        if !pairs.is_empty() && retention(world) < retention(baseline) {
            damages.push(durability_cost(&format!("lowering `retention.ms` for `{name}`")));
        }
        if changed_to(baseline, world, &owner, "unclean.leader.election.enable", "true") {
            damages.push(durability_cost(&format!("allowing unclean elections for `{name}`")));
        }
    }
}

fn add_client_damage(baseline: &World, world: &World, damages: &mut Vec<Damage>) {
    for client in deployments::instances(baseline).filter(|it| !it.is_stopped) {
        let name = &client.name;
        let is_off = |instance: deployments::Instance| {
            instance.is_stopped || instance.is_producer && !world.is_running(instance.host)
        };
        let is_peer = |instance: &deployments::Instance| {
            instance.host == client.host || instance.group.is_some() && instance.group == client.group
        };
        let application = client.group.as_ref().unwrap_or(name);
        let (producer, consumer) = (Owner::Producer(name.as_str().into()), Owner::Consumer(name.as_str().into()));
        let damage = if !is_off_already(baseline, &client) && deployments::instances(world).filter(is_peer).all(is_off)
        {
            (Cost::Stopped, format!("turned off `{application}`"))
        } else if let Some(acks) = ["0", "1"].iter().find(|acks| changed_to(baseline, world, &producer, "acks", acks)) {
            durability_cost(&format!("setting `acks={acks}` for `{name}`"))
        } else if changed_to(baseline, world, &consumer, "isolation.level", "read_uncommitted") {
            (Cost::Durability, format!("let `{application}` read aborted transactions"))
        } else if effective_setting(baseline, &consumer, "auto.offset.reset").as_deref() == Some("none")
            && ["earliest", "latest"].iter().any(|it| changed_to(baseline, world, &consumer, "auto.offset.reset", it))
        {
            (Cost::Durability, format!("let `{application}` skip deleted records without an error"))
        } else {
            continue;
        };
        if !damages.contains(&damage) {
            damages.push(damage);
        }
    }
}

fn is_off_already(baseline: &World, client: &deployments::Instance) -> bool {
    client.is_producer && !baseline.is_running(client.host)
}

pub(super) fn list_names(names: &BTreeSet<String>) -> String {
    serial_list(names.iter().map(|name| format!("`{name}`")), "and")
}

/// Describes what is still unhealthy, whoever caused it. `crashing` has the consumers that keep exiting.
pub(super) fn remaining_problems(world: &World, crashing: &BTreeSet<String>) -> Option<String> {
    let down = world.servers().filter(|(host, _)| !world.is_running(*host));
    let mut parts: Vec<String> = down.map(|(host, _)| format!("{} is down", world.host_name(host))).collect();
    for (count, state) in
        [(world.offline_partitions(), "offline"), (world.under_replicated_partitions(), "under-replicated")]
    {
        if count > 0 {
            parts.push(format!("{} {state}", count_irregular(count as i64, "partition is", "partitions are")));
        }
    }
    if !crashing.is_empty() {
        let verb = if crashing.len() == 1 { "is" } else { "are" };
        parts.push(format!("{} {verb} in a crash loop", list_names(crashing)));
    }
    (!parts.is_empty()).then(|| format!("To follow up: {}.", serial_list(&parts, "and")))
}
