//! A node's settings beside its listeners: which the simulated node gets, and what there is to say of the others.

use super::listeners::protocol;
use super::node::{Node, Setting};
use super::{Report, listed};
use crate::base::nearest;
use crate::broker::{Listener, check_broker_config};
use crate::cluster::config_defs::{broker_configs, file_config, is_built_for_brokers, topic_config, zookeeper_config};

/// What says who a node is and where: the script has flags for it.
const OF_THE_SET_UP: &str = "node.id broker.id broker.rack process.roles listeners advertised.listeners \
    inter.broker.listener.name security.inter.broker.protocol listener.security.protocol.map controller.listener.names \
    controller.quorum.voters controller.quorum.bootstrap.servers zookeeper.connect";

/// Configs that Kafka had: the version that removed them, what to do, and their names or how these begin.
const REMOVED: [(&str, &str, &str); 7] = [
    (
        "4.0",
        "It went with ZooKeeper.",
        "zookeeper. broker.id.generation.enable reserved.broker.max.id password.encoder.",
    ),
    (
        "4.0",
        "It went with ZooKeeper.",
        "control.plane.listener.name controlled.shutdown.max.retries controlled.shutdown.retry. leader.imbalance.per.broker.percentage",
    ),
    ("4.0", "The feature metadata.version has taken its place.", "inter.broker.protocol.version"),
    ("4.0", "There is only one format of records now.", "log.message.format.version log.message.downconversion.enable"),
    ("4.0", "Use log.message.timestamp.before.max.ms and after.max.ms.", "log.message.timestamp.difference.max.ms"),
    ("4.0", "Leave it out.", "offsets.commit.required.acks auto.include.jmx.reporter delegation.token.master.key"),
    ("3.0", "Use listeners and advertised.listeners.", "advertised.host.name advertised.port host.name port"),
];

const PLAIN_USERS: &str = "listener.name.sasl_plaintext.plain.sasl.jaas.config";

fn removed(name: &str) -> Option<(&'static str, &'static str)> {
    let fits = |known: &str| known == name || (known.ends_with('.') && name.starts_with(known));
    REMOVED.iter().find(|(_, _, names)| names.split(' ').any(fits)).map(|(version, help, _)| (*version, *help))
}

/// Whether Kafka's brokers have a config of this name, or had one.
pub(super) fn is_of_kafka(name: &str) -> bool {
    file_config(name).is_some() || removed(name).is_some()
}

/// The configs that the simulated node gets.
pub(super) fn kept(
    node: &Node,
    listeners: &[Listener],
    has_zookeeper: bool,
    report: &mut Report,
) -> Vec<(String, String)> {
    let mut kept = logins(node, listeners, report);
    let has_logins = !kept.is_empty();
    let mut idle: Vec<&Setting> = Vec::new();
    for setting @ Setting { name, value, line } in &node.settings {
        let is_security = ["sasl.", "ssl.", "listener.name."].iter().any(|start| name.starts_with(start));
        if OF_THE_SET_UP.split(' ').any(|known| known == name) || node.get(name) != Some(setting) {
            continue;
        } else if let Some(key) = zookeeper_config(name).filter(|_| has_zookeeper) {
            match key.check(value) {
                Ok(()) => kept.push((name.clone(), value.clone())),
                Err(why) => refuse(setting, "3.9", &why, report),
            }
        } else if has_zookeeper && removed(name).is_some_and(|(version, _)| version == "4.0") {
            idle.push(setting);
        } else if has_zookeeper && name == "authorizer.class.name" {
            report.note(*line, "ACLs are switched off here.".into(), "They are built only for KRaft mode.", None);
        } else if let Some((version, help)) = removed(name) {
            let lesson = help.contains("ZooKeeper").then_some("8.3");
            report.warn(
                *line,
                format!("{name} no longer exists."),
                &format!("Kafka {version} removed it. {help}"),
                lesson,
            );
        } else if name == "authorizer.class.name" && value.starts_with("kafka.security.") {
            let reason = "It kept its ACLs in ZooKeeper. KRaft has org.apache.kafka.metadata.authorizer.StandardAuthorizer. \
                          ACLs are switched off here.";
            report.warn(*line, format!("{value} no longer exists."), reason, Some("8.3"));
        } else if is_security || name.starts_with("confluent.") {
            idle.extend((!has_logins || !name.contains("sasl.")).then_some(setting));
        } else if file_config(name).is_none() {
            report.warn(*line, format!("Kafka has no broker config {name}."), &instead_of(name), None);
        } else if let Err(why) = check_broker_config(name, value) {
            refuse(setting, "4.1", &why, report);
        } else if name == "authorizer.class.name" && !node.value("super.users").contains("User:ANONYMOUS") {
            let reason = "Nodes are User:ANONYMOUS to each other here: add that to super.users to try them.";
            report.note(*line, "ACLs are switched off here.".into(), reason, None);
        } else if is_built_for_brokers(name) {
            kept.push((name.clone(), value.clone()));
        } else {
            idle.push(setting);
        }
    }
    if let Some(first) = idle.first() {
        let names = listed(idle.iter().map(|setting| &setting.name));
        let reason = "They are about threads, security, tools or features that are not simulated.";
        report.note(first.line, format!("These configs change nothing here: {names}."), reason, None);
    }
    kept
}

fn refuse(Setting { name, line, .. }: &Setting, version: &str, why: &str, report: &mut Report) {
    let reason = format!("{}. It does not start so. The setting is left out here.", why.trim_end_matches('.'));
    report.warn(*line, format!("Kafka {version} refuses this value of {name}."), &reason, None);
}

/// What somebody may have meant by a name that brokers do not have.
fn instead_of(name: &str) -> String {
    let names: Vec<&str> = broker_configs().iter().map(|key| key.name).collect();
    let with_log = format!("log.{name}");
    let help = match nearest(name, &names) {
        _ if file_config(&with_log).is_some() => format!(" Did you mean {with_log}?"),
        _ if topic_config(name).is_some() => " It is a config of topics.".to_owned(),
        Some(near) => format!(" Did you mean {near}?"),
        None => String::new(),
    };
    format!("A broker ignores it.{help}")
}

/// The configs with which clients of the gateway log in, if the file has users for SASL/PLAIN.
fn logins(node: &Node, listeners: &[Listener], report: &mut Report) -> Vec<(String, String)> {
    let secured = listeners.iter().filter_map(|it| Some((&it.name, protocol(node, &it.name)?)));
    let secured: Vec<_> = secured.filter(|(_, protocol)| protocol != "PLAINTEXT").collect();
    let users = secured.iter().filter(|(_, protocol)| protocol == "SASL_PLAINTEXT").find_map(|(name, _)| {
        // In a variable's name, the underscore of a listener's name has become a dot.
        let wanted = format!("listener.name.{}.plain.sasl.jaas.config", name.to_lowercase()).replace('_', ".");
        let found = node.settings.iter().rfind(|setting| setting.name.replace('_', ".") == wanted)?;
        check_broker_config(PLAIN_USERS, &found.value).is_ok().then_some(&found.value)
    });
    let users =
        users.filter(|_| secured.len() == listeners.len() || secured.iter().any(|it| *it.0 != listeners[0].name));
    for (name, protocol) in &secured {
        let reason = match users {
            Some(_) => {
                "Here all clients of the gateway log in with SASL/PLAIN, without TLS, and no other client has to."
            }
            None => {
                "Here it is PLAINTEXT: there is no TLS, and users are read only from a listener's plain.sasl.jaas.config."
            }
        };
        report.note(
            node.line_of("listener.security.protocol.map"),
            format!("The listener {name} uses {protocol}."),
            reason,
            None,
        );
    }
    let configs =
        |users: &String| vec![("sasl.enabled.mechanisms".into(), "PLAIN".into()), (PLAIN_USERS.into(), users.clone())];
    users.map(configs).unwrap_or_default()
}
