//! From the nodes that a file describes to the script that sets them up.

use super::images::FOR_ONE_BROKER;
use super::node::{Described, Node};
use super::{Imported, Report, checks, count, error, listeners, settings};
use crate::broker::Listener;
use crate::cluster::config_defs::file_config;
use crate::script::{Error, Script, quoted};
use crate::sim::{ClusterSpec, Controllers, FIRST_CONTROLLER_ID, Place};

type Configs = Vec<(String, String)>;

/// A broker as the script has it.
struct Broker<'a> {
    node: &'a Node,
    id: i32,
    listeners: Vec<Listener>,
    configs: Configs,
}

pub(super) fn import(name: &str, described: &Described, mut report: Report) -> Result<Imported, Error> {
    let mut brokers = brokers(described, &mut report);
    let controllers = match described.has_zookeeper() {
        true => ensemble(described, &mut report),
        false => controllers(described, &brokers, &mut report),
    };
    // The voters of a combined quorum are the script's first brokers.
    let (voters, others): (Vec<_>, Vec<_>) = brokers.into_iter().partition(|broker| broker.node.is_controller());
    brokers = voters.into_iter().chain(others).collect();
    let title: String = name.rsplit(['/', '\\']).next().unwrap_or(name).chars().filter(|c| !c.is_control()).collect();
    let set_up = format!("> # {title}\n{}", set_up(described, &brokers, controllers, &mut report));
    let spec = Script::parse(&set_up).map_err(|wrong| error(brokers[0].node.line, wrong.message))?.spec;
    let nodes: Vec<&Node> = brokers.iter().map(|broker| broker.node).collect();
    checks::check(&spec, &nodes, described, &mut report);
    let fits = |factor: Option<u32>| factor.is_none_or(|factor| factor as usize <= brokers.len());
    let topics = described.topics.iter().filter(|topic| fits(topic.replication_factor));
    let mut commands: Vec<String> = Vec::new();
    for command in topics.map(|topic| topic.command() + "\n") {
        commands.extend((!commands.contains(&command)).then_some(command));
    }
    let quorum = match controllers {
        Controllers::Combined => "controllers in the brokers' processes".into(),
        Controllers::Separate(size) => count(size.into(), "controller"),
        Controllers::ZooKeeper(size) => count(size.into(), "ZooKeeper server"),
    };
    let topics = if commands.is_empty() { String::new() } else { format!(", {}", count(commands.len(), "topic")) };
    commands.extend(described.registry.as_ref().map(|(_, port)| format!("registry --port {port}\n")));
    let registry = if described.registry.is_some() { ", a schema registry" } else { "" };
    let summary = format!("{}, {quorum}{topics}{registry}.", count(brokers.len(), "broker"));
    Ok(Imported { summary, report: report.in_order(), set_up, on_host: on_host(&spec), commands: commands.concat() })
}

fn brokers<'a>(described: &'a Described, report: &mut Report) -> Vec<Broker<'a>> {
    let mut brokers: Vec<Broker<'a>> = Vec::new();
    let nodes: Vec<&Node> = described.nodes.iter().filter(|node| node.is_broker()).collect();
    for node in &nodes {
        let is_taken = |id: i32| brokers.iter().any(|broker| broker.id == id);
        // With ZooKeeper, Kafka counts the ids that it chooses from 1001.
        let first = if node.get("zookeeper.connect").is_some() { 1001 } else { 1 };
        let free = (first..).find(|id| !is_taken(*id) && described.nodes.iter().all(|node| node.id() != Some(*id)));
        let id = node.id().filter(|id| !is_taken(*id)).or(free).expect("some id is free");
        if let Some(given) = node.id_setting().filter(|given| node.id() != Some(id) && given.value != "-1") {
            let reason = format!("Each node needs a whole number of its own, or it does not start. It is {id} here.");
            report.warn(given.line, format!("{} cannot have the id `{}`.", node.name, given.value), &reason, None);
        }
        let listeners = listeners::of(node, report);
        let mut configs = settings::kept(node, &listeners, described.has_zookeeper(), report);
        // A script's small cluster has the settings for one broker unless it says otherwise. This one has Kafka's defaults.
        for name in FOR_ONE_BROKER.into_iter().filter(|_| nodes.len() < 3) {
            let default = file_config(name).and_then(|key| key.default).expect("Kafka has a default for it");
            if configs.iter().all(|(known, _)| known != name) {
                configs.push((name.to_owned(), default.to_owned()));
            }
        }
        brokers.push(Broker { node, id, listeners, configs });
    }
    brokers
}

/// The size of a quorum or an ensemble that stands for so many nodes.
fn quorum(nodes: usize) -> usize {
    [5, 3, 1].into_iter().find(|size| *size <= nodes).unwrap_or(1)
}

/// The ensemble of a file in ZooKeeper mode: its services, or else the servers that a broker names.
fn ensemble(described: &Described, report: &mut Report) -> Controllers {
    let node = described.nodes.iter().max_by_key(|node| node.zookeepers().len()).expect("there is a broker");
    let in_file = if described.zookeepers > 0 { described.zookeepers } else { node.zookeepers().len() };
    let (line, size) = (node.line_of("zookeeper.connect"), quorum(in_file));
    if in_file == 2 {
        let reason = "A majority of two is both, so either of them stops the ensemble. Take one or three.";
        report.warn(line, "ZooKeeper has 2 servers.".into(), reason, Some("8.3"));
    }
    if size != in_file {
        let message = format!("ZooKeeper has {} here.", count(size, "server"));
        report.note(line, message, "A simulated ensemble has 1, 3 or 5.", None);
    }
    if node.value("zookeeper.connect").trim_end_matches('/').contains('/') {
        let message = "The path in zookeeper.connect is left out.".into();
        report.note(line, message, "Kafka's znodes are at the root of the tree here.", None);
    }
    Controllers::ZooKeeper(size as u16)
}

/// Where the controllers of a file in KRaft mode run.
fn controllers(described: &Described, brokers: &[Broker<'_>], report: &mut Report) -> Controllers {
    let first = brokers[0].node;
    let combined = brokers.iter().filter(|broker| broker.node.is_controller()).count();
    let in_file = described.nodes.iter().filter(|node| node.is_controller()).count();
    let voters = if in_file > 0 { in_file } else { first.voters().len() };
    let clashes = brokers.iter().any(|broker| (FIRST_CONTROLLER_ID..FIRST_CONTROLLER_ID + 5).contains(&broker.id));
    let line = first.get("controller.quorum.voters").map_or(first.line_of("process.roles"), |setting| setting.line);
    if voters == 2 && in_file > 0 {
        let reason = "A majority of two is both, so either of them stops the quorum. Take one or three.";
        report.warn(line, "The quorum has 2 controllers.".into(), reason, Some("8.2"));
    }
    let is_combined = clashes || (combined == in_file && combined > 0 && quorum(combined) == quorum(brokers.len()));
    let size = quorum(if is_combined { brokers.len() } else { voters });
    let is_as_given = match is_combined {
        true => size == combined,
        false => combined == 0 && first.voters().into_iter().eq((FIRST_CONTROLLER_ID..).take(size)),
    };
    if !is_as_given {
        let message = match is_combined {
            true => format!("The first {} form the quorum here.", count(size, "broker")),
            false => format!("The quorum is {} here, with ids from {FIRST_CONTROLLER_ID}.", count(size, "controller")),
        };
        report.note(line, message, "A simulated quorum has 1, 3 or 5 nodes, and chooses its own addresses.", None);
    }
    if is_combined { Controllers::Combined } else { Controllers::Separate(size as u16) }
}

fn flags(configs: impl Iterator<Item = (String, String)>) -> String {
    configs.map(|(name, value)| format!(" --set {}", quoted(&format!("{name}={value}")))).collect()
}

fn set_up(described: &Described, brokers: &[Broker<'_>], controllers: Controllers, report: &mut Report) -> String {
    let is_common = |config: &(String, String)| brokers.iter().all(|broker| broker.configs.contains(config));
    let mut text = format!(
        "cluster --brokers 1 --first-id {} {}{}\n",
        brokers[0].id,
        match controllers {
            Controllers::Combined => "--controllers combined".into(),
            Controllers::Separate(size) => format!("--controllers {size}"),
            Controllers::ZooKeeper(size) => format!("--zookeeper {size}"),
        },
        flags(brokers[0].configs.iter().filter(|config| is_common(config)).cloned())
    );
    let mut on_host: Vec<u16> = Vec::new();
    for Broker { node, id, listeners, configs } in brokers {
        text += &format!("broker {id}");
        text.extend(
            Some(node.value("broker.rack")).filter(|it| !it.is_empty()).map(|it| format!(" --rack {}", quoted(it))),
        );
        if let Some(container) = &node.container {
            text += &format!(" --container {}", container.names.join(","));
            for (port, inner) in &container.published {
                if on_host.contains(port) {
                    let reason = "Docker does not start the second container. Give each its own port of the host.";
                    report.warn(
                        node.line,
                        format!("Port {port} of the host is published twice."),
                        reason,
                        Some("11.2"),
                    );
                } else {
                    on_host.push(*port);
                    text += &format!(" --publish {port}:{inner}");
                }
            }
        }
        let sockets = quoted(&Listener::list(listeners, |listener| &listener.socket));
        let advertised = quoted(&Listener::list(listeners, |listener| &listener.advertised));
        let own = flags(configs.iter().filter(|config| !is_common(config)).cloned());
        text += &format!(" --listeners {sockets} --advertised-listeners {advertised}{own}\n");
    }
    for (nth, node) in described.nodes.iter().filter(|node| !node.is_broker()).enumerate() {
        let own = flags(settings::kept(node, &[], false, report).into_iter());
        if matches!(controllers, Controllers::Separate(size) if nth < size.into()) && !own.is_empty() {
            text += &format!("controller {}{own}\n", FIRST_CONTROLLER_ID + nth as i32);
        }
    }
    text
}

/// The lines that give the gateway's brokers the ports that they have on the host. The gateway tells its clients its own
/// address whatever the file advertises: a name from a file may be anybody's.
fn on_host(spec: &ClusterSpec) -> String {
    let (mut text, mut taken) = (String::new(), Vec::new());
    for entrance in spec.entrances(Place::Host) {
        let Ok((broker, listener)) = spec.route(Place::Host, &entrance) else { continue };
        if !taken.contains(&entrance.port) && !super::compose::CHOSEN_PORTS.contains(&entrance.port) {
            taken.push(entrance.port);
            let host = if &*listener.advertised.host == "localhost" { " --host localhost" } else { "" };
            text += &format!("broker {}{host} --port {}\n", broker.id, entrance.port);
        }
    }
    text
}
