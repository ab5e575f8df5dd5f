//! Turns the nodes from an imported file into a script that sets up the cluster.

use super::images::single_broker_configs;
use super::node::{DescribedCluster, Node};
use super::{Imported, Report, checks, error, listeners, pluralize, script_title, settings};
use crate::broker::Listener;
use crate::cluster::config_defs::file_config;
use crate::script::{Error, Script, quoted};
use crate::sim::{ClusterSpec, Controllers, FIRST_CONTROLLER_ID, NetworkLocation};

type Configs = Vec<(String, String)>;

/// A broker as it will appear in the script.
struct Broker<'a> {
    node: &'a Node,
    id: i32,
    listeners: Vec<Listener>,
    configs: Configs,
}

pub(super) fn import(name: &str, described: &DescribedCluster, mut report: Report) -> Result<Imported, Error> {
    let mut brokers = build_brokers(described, &mut report);
    let controllers = match described.has_zookeeper() {
        true => choose_ensemble(described, &mut report),
        false => choose_controllers(described, &brokers, &mut report),
    };
    // A script uses its first brokers as the voters of a combined quorum.
    let (voters, others): (Vec<_>, Vec<_>) = brokers.into_iter().partition(|broker| broker.node.is_controller());
    brokers = voters.into_iter().chain(others).collect();
    let title = script_title(name);
    let setup = format!("> # {title}\n{}", setup_script(described, &brokers, controllers, &mut report));
    let spec = Script::parse(&setup).map_err(|parse_error| error(brokers[0].node.line, parse_error.message))?.spec;
    let nodes: Vec<&Node> = brokers.iter().map(|broker| broker.node).collect();
    checks::check(&spec, &nodes, described, &mut report);
    let fits = |factor: Option<u32>| factor.is_none_or(|factor| factor as usize <= brokers.len());
    let topics = described.topics.iter().filter(|topic| fits(topic.replication_factor));
    let mut commands: Vec<String> = Vec::new();
    for command in topics.map(|topic| topic.command() + "\n") {
        commands.extend((!commands.contains(&command)).then_some(command));
    }
    let quorum = match controllers {
        Controllers::Combined => "combined controllers".into(),
        Controllers::Separate(size) => pluralize(size.into(), "controller"),
        Controllers::ZooKeeper(size) => pluralize(size.into(), "ZooKeeper server"),
    };
    let topics = if commands.is_empty() { String::new() } else { format!(", {}", pluralize(commands.len(), "topic")) };
    commands.extend(described.registry.as_ref().map(|(_, port)| format!("registry --port {port}\n")));
    let registry = if described.registry.is_some() { ", a schema registry" } else { "" };
    let summary = format!("{}, {quorum}{topics}{registry}.", pluralize(brokers.len(), "broker"));
    Ok(Imported {
        summary,
        report: report.sorted_by_line(),
        setup,
        host_port_setup: host_port_lines(&spec),
        commands: commands.concat(),
    })
}

fn build_brokers<'a>(described: &'a DescribedCluster, report: &mut Report) -> Vec<Broker<'a>> {
    let mut brokers: Vec<Broker<'a>> = Vec::new();
    let nodes: Vec<&Node> = described.nodes.iter().filter(|node| node.is_broker()).collect();
    for node in &nodes {
        let is_taken = |id: i32| brokers.iter().any(|broker| broker.id == id);
        // In ZooKeeper mode, generated broker IDs start at 1001.
        let first = if node.get("zookeeper.connect").is_some() { 1001 } else { 1 };
        let free = (first..).find(|id| !is_taken(*id) && described.nodes.iter().all(|node| node.id() != Some(*id)));
        let id = node.id().filter(|id| !is_taken(*id)).or(free).expect("an ID is always available");
        if let Some(setting) = node.id_setting().filter(|_| node.id().is_some_and(|setting| setting != id)) {
            let reason = format!("Each node needs a unique integer ID, or it won't start. The simulation uses {id}.");
            report.warn(setting.line, format!("Invalid ID for {}: `{}`.", node.name, setting.value), &reason, None);
        } else if node.id().is_none() {
            let reason = "The file doesn't give it an ID from 0 to 1000000.";
            report.note(node.line, format!("The simulation uses the ID {id} for {}.", node.name), reason, None);
        }
        let listeners = listeners::build(node, report);
        let mut configs = settings::applied_configs(node, &listeners, described.has_zookeeper(), report);
        // Scripts give small clusters single-broker settings by default, but an imported cluster needs Kafka's
        // defaults.
        for name in single_broker_configs(node).filter(|_| nodes.len() < 3) {
            let default =
                file_config(name).and_then(|key| key.default).expect("Kafka defines a default for this config");
            if configs.iter().all(|(known, _)| known != name) {
                configs.push((name.to_owned(), default.to_owned()));
            }
        }
        brokers.push(Broker { node, id, listeners, configs });
    }
    brokers
}

fn supported_quorum_size(nodes: usize) -> usize {
    [5, 3, 1].into_iter().find(|size| *size <= nodes).unwrap_or(1)
}

/// Sizes the ensemble from the file's ZooKeeper services, or from `zookeeper.connect` if there aren't any.
fn choose_ensemble(described: &DescribedCluster, report: &mut Report) -> Controllers {
    let node = described
        .nodes
        .iter()
        .max_by_key(|node| node.zookeeper_hosts().len())
        .expect("the file has at least one broker");
    let in_file =
        if described.zookeepers.is_empty() { node.zookeeper_hosts().len() } else { described.zookeepers.len() };
    let (line, size) = (node.line_of("zookeeper.connect"), supported_quorum_size(in_file));
    if in_file == 2 {
        let reason = "A majority requires both, so losing either one stops the ensemble. Use one or three.";
        report.warn(line, "ZooKeeper has 2 servers.".into(), reason, Some("8.3"));
    }
    if size != in_file {
        let message = format!("The simulated ZooKeeper ensemble has {}.", pluralize(size, "server"));
        report.note(line, message, "A simulated ensemble has 1, 3, or 5 servers.", None);
    }
    if node.value("zookeeper.connect").trim_end_matches('/').contains('/') {
        let message = "The chroot path in zookeeper.connect was ignored.".into();
        report.note(line, message, "The simulation keeps Kafka's znodes at the root of the tree.", None);
    }
    Controllers::ZooKeeper(size as u16)
}

/// Decides where the controllers run for a file in KRaft mode.
fn choose_controllers(described: &DescribedCluster, brokers: &[Broker<'_>], report: &mut Report) -> Controllers {
    let first = brokers[0].node;
    let combined = brokers.iter().filter(|broker| broker.node.is_controller()).count();
    let in_file = described.nodes.iter().filter(|node| node.is_controller()).count();
    let voters = if in_file > 0 { in_file } else { first.voters().len() };
    let has_id_clash = brokers.iter().any(|broker| (FIRST_CONTROLLER_ID..FIRST_CONTROLLER_ID + 5).contains(&broker.id));
    let line = first.get("controller.quorum.voters").map_or(first.line_of("process.roles"), |setting| setting.line);
    if voters == 2 && in_file > 0 {
        let reason = "A majority requires both, so losing either one stops the quorum. Use one or three.";
        report.warn(line, "The quorum has 2 controllers.".into(), reason, Some("8.2"));
    }
    let is_combined = has_id_clash
        || (combined == in_file
            && combined > 0
            && supported_quorum_size(combined) == supported_quorum_size(brokers.len()));
    let size = supported_quorum_size(if is_combined { brokers.len() } else { voters });
    let matches_file = match is_combined {
        true => size == combined,
        false => combined == 0 && first.voters().into_iter().eq((FIRST_CONTROLLER_ID..).take(size)),
    };
    if !matches_file {
        let message = match is_combined {
            true => format!("The simulated quorum runs on {}, starting with the first.", pluralize(size, "broker")),
            false => format!(
                "The simulated quorum has {}, with IDs starting at {FIRST_CONTROLLER_ID}.",
                pluralize(size, "controller")
            ),
        };
        report.note(
            line,
            message,
            "The simulation supports 1, 3, or 5 voters and assigns their addresses automatically.",
            None,
        );
    }
    if is_combined { Controllers::Combined } else { Controllers::Separate(size as u16) }
}

fn set_flags(configs: impl Iterator<Item = (String, String)>) -> String {
    configs.map(|(name, value)| format!(" --set {}", quoted(&format!("{name}={value}")))).collect()
}

fn setup_script(
    described: &DescribedCluster,
    brokers: &[Broker<'_>],
    controllers: Controllers,
    report: &mut Report,
) -> String {
    let is_common = |config: &(String, String)| brokers.iter().all(|broker| broker.configs.contains(config));
    let mut text = format!(
        "cluster --brokers 1 --first-id {} {}{}\n",
        brokers[0].id,
        match controllers {
            Controllers::Combined => "--controllers combined".into(),
            Controllers::Separate(size) => format!("--controllers {size}"),
            Controllers::ZooKeeper(size) => format!("--zookeeper {size}"),
        },
        set_flags(brokers[0].configs.iter().filter(|config| is_common(config)).cloned())
    );
    let mut host_ports: Vec<u16> = Vec::new();
    for Broker { node, id, listeners, configs } in brokers {
        text += &format!("broker {id}");
        text.extend(
            Some(node.value("broker.rack")).filter(|it| !it.is_empty()).map(|it| format!(" --rack {}", quoted(it))),
        );
        if let Some(container) = &node.container {
            text += &format!(" --container {}", container.names.join(","));
            for (port, container_port) in &container.published {
                // `compose` reports ports that are published twice.
                if !host_ports.contains(port) {
                    host_ports.push(*port);
                    text += &format!(" --publish {port}:{container_port}");
                }
            }
        }
        let sockets = quoted(&Listener::list(listeners, |listener| &listener.socket));
        let advertised = quoted(&Listener::list(listeners, |listener| &listener.advertised));
        let own_flags = set_flags(configs.iter().filter(|config| !is_common(config)).cloned());
        text += &format!(" --listeners {sockets} --advertised-listeners {advertised}{own_flags}\n");
    }
    for (index, node) in described.nodes.iter().filter(|node| !node.is_broker()).enumerate() {
        let own_flags = set_flags(settings::applied_configs(node, &[], false, report).into_iter());
        if !matches!(controllers, Controllers::Separate(size) if index < size.into()) {
            report.note(
                node.line,
                format!("Service {} isn't simulated.", node.name),
                "It isn't in the simulated quorum.",
                None,
            );
        } else if !own_flags.is_empty() {
            text += &format!("controller {}{own_flags}\n", FIRST_CONTROLLER_ID + index as i32);
        }
    }
    text
}

/// Returns the script lines that give the gateway's brokers the host ports from the file. The gateway always advertises
/// its own address, because a host name in the file could belong to anyone.
fn host_port_lines(spec: &ClusterSpec) -> String {
    let (mut text, mut taken) = (String::new(), Vec::new());
    for address in spec.bootstrap_addresses(NetworkLocation::Host) {
        let Ok((broker, listener)) = spec.route(NetworkLocation::Host, &address) else { continue };
        if !taken.contains(&address.port) && !super::service::EPHEMERAL_PORTS.contains(&address.port) {
            taken.push(address.port);
            let host = if &*listener.advertised.host == "localhost" { " --host localhost" } else { "" };
            text += &format!("broker {}{host} --port {}\n", broker.id, address.port);
        }
    }
    text
}
