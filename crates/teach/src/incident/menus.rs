//! Helps a player type commands. Every incident has the same menus, with its own names.

use super::damage::groups;
use crate::sim::{World, deployments};
use terrarium_model::scene::{Scene, is_system_topic};
use terrarium_watch::queries;

/// Each menu, and below it each item's label and command. The player replaces the words in capitals.
const MENUS: &str = "\
Inspect
Processes: ps
Application settings: config
Offsets and lag: kafka-consumer-groups.sh --describe --group {group}
Group state: kafka-consumer-groups.sh --describe --group {group} --state
Topics and replicas: kafka-topics.sh --describe
Earliest offsets: kafka-get-offsets.sh --topic {topic} --time earliest
Broker settings: kafka-configs.sh --describe --entity-type brokers
Client quotas: kafka-configs.sh --describe --entity-type clients
Controller quorum: kafka-metadata-quorum.sh describe --status
Reassignments: kafka-reassign-partitions.sh --list
Transactions: kafka-transactions.sh list
Metrics: metrics
Disks: disks
Network: ping
Restart
Restart a group: restart group {group}
Restart a consumer: restart consumer NAME
Restart a producer: restart producer {producer}
Restart a broker: restart broker ID
Start a broker: start broker ID
Stop a broker: stop broker ID
Start a controller: start controller ID
Elect preferred leaders: kafka-leader-election.sh --election-type preferred --all-topic-partitions
Elect unclean leaders: kafka-leader-election.sh --election-type unclean --all-topic-partitions
Scale
Set the number of consumers: scale group {group} COUNT
Stop a group: scale group {group} 0
Stop a client: close NAME
Add partitions: kafka-topics.sh --alter --topic {topic} --partitions COUNT
Add space to a disk: repair disk broker ID
Replace a disk with an empty one: replace disk broker ID
Roll back
Roll back a group: rollback group {group}
Roll back a consumer: rollback consumer NAME
Roll back a producer: rollback producer {producer}
Configure
Setting for a group: restart group {group} --command-property KEY=VALUE
Setting for one consumer: restart consumer NAME --command-property KEY=VALUE
Producer setting: restart producer {producer} --command-property KEY=VALUE
Topic setting: kafka-configs.sh --alter --topic {topic} --add-config KEY=VALUE
Broker setting: kafka-configs.sh --alter --entity-type brokers --entity-name ID --add-config KEY=VALUE
Client quota: kafka-configs.sh --alter --entity-type clients --entity-name NAME --add-config KEY=VALUE
Rewind to the earliest offsets: kafka-consumer-groups.sh --reset-offsets --group {group} --topic {topic} --to-earliest --execute
Skip to the latest offsets: kafka-consumer-groups.sh --reset-offsets --group {group} --topic {topic} --to-latest --execute
Move one offset: kafka-consumer-groups.sh --reset-offsets --group {group} --topic {topic}:PARTITION --to-offset OFFSET --execute";

/// The first words that a player can use, besides Kafka's tools.
const COMMANDS: &str =
    "close config crash disks help logs metrics ping ps repair replace restart rollback run scale start stop";

fn topics(world: &World) -> Vec<String> {
    world.topics().iter().filter(|it| !is_system_topic(&it.name)).map(|it| it.name.to_string()).collect()
}

fn clients(world: &World, is_producer: bool) -> Vec<String> {
    deployments::instances(world).filter(|it| it.is_producer == is_producer).map(|it| it.name).collect()
}

pub(super) fn menus(world: &World) -> Vec<(String, Vec<(String, String)>)> {
    let mut text = MENUS.to_owned();
    for (kind, names) in [("group", groups(world)), ("topic", topics(world)), ("producer", clients(world, true))] {
        // Choosing one of several would be a hint.
        let name = if let [only] = &names[..] { only.clone() } else { kind.to_uppercase() };
        text = text.replace(&format!("{{{kind}}}"), &name);
    }
    let mut menus: Vec<(String, Vec<_>)> = Vec::new();
    for line in text.lines() {
        match line.split_once(": ").zip(menus.last_mut()) {
            Some(((label, command), menu)) => menu.1.push((label.into(), command.into())),
            None => menus.push((line.into(), Vec::new())),
        }
    }
    menus
}

/// Extends a line's last word as far as it's unambiguous, and returns the words that still fit.
pub(super) fn complete(world: &World, line: &str) -> (String, Vec<String>) {
    let word = line.rsplit(' ').next().unwrap_or_default();
    let before = &line[..line.len() - word.len()];
    let words = |list: &str| list.split(' ').map(String::from).collect::<Vec<_>>();
    // An empty scene keeps the cluster's state out of the completions.
    let general = || queries::complete(line, &Scene::default()).items.into_iter().map(|it| it.text);
    let mut candidates = match before.split_whitespace().next_back() {
        None => words(COMMANDS).into_iter().chain(general().filter(|it| it.starts_with("kafka-"))).collect(),
        Some("--topic") => topics(world),
        Some("--group" | "group") => groups(world),
        Some(kind @ ("producer" | "consumer")) => clients(world, kind == "producer"),
        Some("close" | "config" | "logs") => [clients(world, true), clients(world, false)].concat(),
        Some("scale") => words("group"),
        Some("rollback") => words("group consumer producer"),
        Some("restart") => words("group consumer producer broker controller"),
        Some(_) if before.starts_with("restart") && word.starts_with('-') => words("--command-property"),
        Some(_) => general().collect(),
    };
    candidates.retain(|it| it.starts_with(word));
    let mut common = candidates.first().map_or(word, String::as_str).to_owned();
    while !candidates.iter().all(|it| it.starts_with(&common)) {
        common.pop();
    }
    match candidates.len() {
        1 if !common.ends_with('=') => (format!("{before}{common} "), Vec::new()),
        _ => (format!("{before}{common}"), candidates),
    }
}
