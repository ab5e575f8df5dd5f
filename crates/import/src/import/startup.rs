//! Validates a node's roles, ID, listeners, and quorum as Kafka does when it starts (`KafkaConfig.validateValues`).
//!
//! Kafka stops at the first error. This reports every error that doesn't follow from an earlier one. The tests compare
//! the results with those of Kafka 4.1.1 and 3.9.1.

use super::Report;
use super::listeners::{ADVERTISED, LISTENERS, PROTOCOL_MAP, PROTOCOLS, security_protocol, split_list};
use super::node::{BOOTSTRAP, KAFKA_3_9, KAFKA_4, Node, ROLES, VOTERS};
use crate::base::Endpoint;
use crate::cluster::config_defs::list_parts;

const CONTROLLER_LISTENER_NAMES: &str = "controller.listener.names";
const INTER_BROKER: &str = "inter.broker.listener.name";
const INTER_BROKER_PROTOCOL: &str = "security.inter.broker.protocol";

/// An entry in `listeners` or `advertised.listeners`.
#[derive(Clone)]
pub(super) struct ListenerEntry {
    pub(super) name: String,
    pub(super) host: String,
    pub(super) port: i32,
}

/// Parses `NAME://host:port`.
pub(super) fn parse_listener(text: &str) -> Option<ListenerEntry> {
    let (name, address) = text.rsplit_once("://")?;
    let (host, port) = address.rsplit_once(':')?;
    let port = port.parse().ok().filter(|_| !port.starts_with('+'))?;
    let host = host.strip_prefix('[').unwrap_or(host);
    let host = host.strip_suffix(']').unwrap_or(host);
    let is_valid = host.chars().all(is_host_char) && !name.contains("://");
    is_valid.then(|| ListenerEntry { name: name.to_uppercase(), host: host.to_owned(), port })
}

fn is_host_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || "-%._:".contains(c)
}

/// Parses a controller's `host:port`, which can have a protocol. Before 4.0, Kafka skipped anything before the host.
pub(super) fn parse_controller_address(text: &str, version: u32) -> Option<Endpoint> {
    let mut text = text.split_once("://").map_or(text, |(_, address)| address);
    if version < KAFKA_4 {
        text = text.rsplit(|c| !is_host_char(c) && c != ']').next()?;
    }
    let ListenerEntry { host, port, .. } = parse_listener(&format!("://{text}"))?;
    Some(Endpoint { host: host.into(), port: port.try_into().ok()? })
}

/// Parses `id@host:port`.
pub(super) fn parse_voter(text: &str, version: u32) -> Option<(i32, Endpoint)> {
    let (id, address) = text.split_once('@').filter(|(_, address)| !address.contains('@'))?;
    Some((id.parse().ok()?, parse_controller_address(address, version)?))
}

/// Returns the names in `controller.listener.names`. They're case-sensitive, and only Kafka 4 trims them.
pub(super) fn controller_names(node: &Node) -> Vec<&str> {
    let names =
        node.value(CONTROLLER_LISTENER_NAMES).split(',').filter(|name| !name.is_empty()).take(super::MAX_ENTRIES);
    names.map(|name| if node.version() < KAFKA_4 { name } else { name.trim() }).collect()
}

/// Returns the name of the listener that brokers use to reach each other.
pub(super) fn inter_broker_listener(node: &Node) -> String {
    let configured = node.get(INTER_BROKER).or(node.get(INTER_BROKER_PROTOCOL));
    configured.map_or("PLAINTEXT".into(), |setting| setting.value.trim().to_uppercase())
}

/// Reports why Kafka would refuse to start `node`.
pub(super) fn check(node: &Node, report: &mut Report) {
    let mut validator = Validator { node, report };
    for config in
        [LISTENERS, ADVERTISED, PROTOCOL_MAP, CONTROLLER_LISTENER_NAMES, VOTERS, BOOTSTRAP, "zookeeper.connect"]
    {
        if node.value(config).split(',').count() > super::MAX_ENTRIES {
            return validator.report.warn_over_limit(
                node.line_of(config),
                &format!("entries in {config}"),
                super::MAX_ENTRIES,
            );
        }
    }
    let has_roles = !node.is_self_contained && validator.check_roles();
    let id = validator.check_id();
    let has_quorum = validator.check_quorum_syntax();
    if has_roles && has_quorum && !node.is_in_zookeeper_mode() {
        validator.check_quorum(id);
    }
    // Without valid roles, the rules for listeners are unknown.
    if (has_roles || node.is_self_contained) && validator.check_protocol_map() {
        validator.check_listeners();
    }
}

struct Validator<'a> {
    node: &'a Node,
    report: &'a mut Report,
}

impl Validator<'_> {
    fn fail(&mut self, config: &str, message: String, help: &str) {
        let lesson = if config.contains("listener") || config.contains("inter.broker") { "11.2" } else { "8.1" };
        self.node.report_startup_failure(self.node.line_of(config), message, help, Some(lesson), self.report);
    }

    fn fail_invalid(&mut self, config: &str, text: &str, expected: &str) {
        self.fail(config, format!("Invalid value `{text}` in {config}."), &format!("Kafka expects {expected}."));
    }

    fn fail_missing(&mut self, config: &str, help: &str) {
        self.fail(config, format!("{config} is missing."), help);
    }

    fn check_roles(&mut self) -> bool {
        let node = self.node;
        let roles: Vec<&str> = list_parts(node.value(ROLES)).collect();
        match roles[..] {
            ["broker" | "controller"] | ["broker", "controller"] | ["controller", "broker"] => return true,
            [] if node.is_in_zookeeper_mode() => return true,
            [] if node.version() < KAFKA_4 => {
                self.fail_missing("zookeeper.connect", "Set it, or set process.roles to use KRaft.")
            }
            [] => self.fail_missing(ROLES, "KRaft requires it."),
            _ => self.fail_invalid(ROLES, node.value(ROLES), "broker, controller, or both"),
        }
        false
    }

    fn check_id(&mut self) -> Option<i32> {
        let node = self.node;
        let is_generated =
            node.is_in_zookeeper_mode() && !node.value("broker.id.generation.enable").eq_ignore_ascii_case("false");
        let mut ids: Vec<i32> = Vec::new();
        for config in ["node.id", "broker.id"].into_iter().filter(|config| node.get(config).is_some()) {
            let (mut min, mut max, mut expected) = (0, i32::MAX, "an integer, 0 or higher".to_owned());
            if is_generated {
                min = -1;
                max = node.value("reserved.broker.max.id").parse().unwrap_or(1_000);
                expected = format!("an integer from -1 to reserved.broker.max.id ({max})");
            }
            match node.value(config).parse().ok().filter(|id| (min..=max).contains(id)) {
                Some(id) => ids.push(id),
                None => self.fail_invalid(config, node.value(config), &expected),
            }
        }
        if ids.first() != ids.last() {
            self.fail("broker.id", "node.id and broker.id are different.".into(), "Remove one of them.");
        } else if node.id_setting().is_none() && node.is_in_zookeeper_mode() && !is_generated {
            self.fail_missing("broker.id", "Set it, or enable broker.id.generation.enable.");
        } else if node.id_setting().is_none() && !node.value(ROLES).is_empty() {
            self.fail_missing("node.id", "KRaft requires it.");
        }
        ids.first().copied()
    }

    fn check_quorum_syntax(&mut self) -> bool {
        let (node, version) = (self.node, self.node.version());
        let bad_voter = list_parts(node.value(VOTERS)).find(|text| parse_voter(text, version).is_none());
        let bad_server =
            list_parts(node.value(BOOTSTRAP)).find(|text| parse_controller_address(text, version).is_none());
        if let Some(text) = bad_voter {
            self.fail_invalid(VOTERS, text, "ID@host:port");
        }
        if let Some(text) = bad_server {
            self.fail_invalid(BOOTSTRAP, text, "host:port");
        }
        bad_voter.or(bad_server).is_none()
    }

    fn check_quorum(&mut self, id: Option<i32>) {
        let (node, voters) = (self.node, self.node.voters());
        match id {
            _ if voters.is_empty() && (node.value(BOOTSTRAP).is_empty() || node.version() < KAFKA_3_9) => {
                self.fail_missing(VOTERS, "List each controller as ID@host:port.");
            }
            Some(id) if !node.is_controller() && voters.contains(&id) => {
                let message = format!("Node {id} is in {VOTERS}, but it isn't a controller.");
                self.fail(VOTERS, message, "Give the broker a different ID, or add the controller role.");
            }
            Some(id) if node.is_controller() && !voters.is_empty() && !voters.contains(&id) => {
                self.fail(VOTERS, format!("Controller {id} is missing from {VOTERS}."), "Add it on every node.");
            }
            _ => {}
        }
    }

    fn check_protocol_map(&mut self) -> bool {
        let is_pair =
            |text: &&str| text.rsplit_once(':').is_some_and(|it| PROTOCOLS.contains(&&*it.1.trim().to_uppercase()));
        let bad = split_list(self.node.value(PROTOCOL_MAP)).find(|text| !is_pair(text));
        if let Some(text) = bad {
            self.fail_invalid(PROTOCOL_MAP, text, "NAME:PROTOCOL, such as INTERNAL:PLAINTEXT");
        }
        bad.is_none()
    }

    fn require_protocol(&mut self, name: &str) {
        if security_protocol(self.node, name).is_none() {
            let help = match self.node.get(PROTOCOL_MAP) {
                Some(_) => format!("Add {name}:PLAINTEXT to the map."),
                None => {
                    format!("Set the map, with an entry like {name}:PLAINTEXT for each broker and controller listener.")
                }
            };
            self.fail(PROTOCOL_MAP, format!("{PROTOCOL_MAP} has no protocol for {name}."), &help);
        }
    }

    /// Parses a list of listeners. Returns `None` if an entry is malformed.
    fn parse_entries(&mut self, config: &str, text: &str) -> Option<Vec<ListenerEntry>> {
        let mut entries: Vec<ListenerEntry> = Vec::new();
        for text in split_list(text) {
            let Some(new) = parse_listener(text) else {
                self.fail_invalid(config, text, "NAME://host:port");
                return None;
            };
            self.require_protocol(&new.name);
            if entries.iter().any(|other| other.name == new.name) {
                self.fail(config, format!("Listener {} is in {config} twice.", new.name), "Names must be unique.");
            }
            entries.push(new);
        }
        Some(entries)
    }

    fn check_listeners(&mut self) {
        let node = self.node;
        let configured = |config: &str| node.get(config).map(|setting| &*setting.value);
        let sockets = self.parse_entries(LISTENERS, configured(LISTENERS).unwrap_or("PLAINTEXT://:9092"));
        let explicit = configured(ADVERTISED).map(|text| self.parse_entries(ADVERTISED, text));
        let inter_broker = self.check_inter_broker();
        let (Some(sockets), None | Some(Some(_))) = (sockets, &explicit) else { return };
        let (explicit, names) = (explicit.flatten(), controller_names(node));
        self.check_ports(&sockets);
        if !node.is_self_contained {
            self.check_controller_listeners(&sockets, explicit.as_deref().unwrap_or_default(), &names);
        }
        let config = if explicit.is_some() { ADVERTISED } else { LISTENERS };
        let advertised = explicit.as_ref().unwrap_or(&sockets);
        let is_broker_listener = |listener: &&ListenerEntry| !names.contains(&&*listener.name);
        for ListenerEntry { name, .. } in advertised.iter().filter(|it| it.host == "0.0.0.0") {
            if explicit.is_some() || !names.contains(&&**name) {
                self.fail(
                    config,
                    format!("{name} is advertised as 0.0.0.0."),
                    "Use a host name that clients can reach in advertised.listeners.",
                );
            }
        }
        let is_advertised = |name: &str| explicit.iter().flatten().any(|it| it.name == name);
        for ListenerEntry { name, host, .. } in
            sockets.iter().filter(|it| !is_broker_listener(it) && node.version == KAFKA_3_9)
        {
            if host == "0.0.0.0" && !is_advertised(name) {
                self.fail(
                    LISTENERS,
                    format!("Kafka 3.9.0 advertises {name} as 0.0.0.0."),
                    "Leave its host empty, or use 3.9.1.",
                );
            }
        }
        if !node.is_broker() {
            return;
        }
        let broker_listeners = || advertised.iter().filter(is_broker_listener);
        for ListenerEntry { name, .. } in
            broker_listeners().filter(|it| sockets.iter().all(|socket| socket.name != it.name))
        {
            self.fail(
                ADVERTISED,
                format!("Listener {name} is in {ADVERTISED} but not in listeners."),
                "Add it to both.",
            );
        }
        // Suggest a listener that other containers can reach.
        match broker_listeners().find(|it| !crate::sim::is_loopback(&it.host)).or(broker_listeners().next()) {
            None => self.fail(
                config,
                "The broker has no advertised listener.".into(),
                "Add one that isn't a controller listener.",
            ),
            Some(other) if broker_listeners().all(|it| it.name != inter_broker) => {
                let help = format!("Set {INTER_BROKER} to an advertised listener, such as {}.", other.name);
                let config = if node.get(INTER_BROKER).is_some() { INTER_BROKER } else { config };
                self.fail(config, format!("The inter-broker listener, {inter_broker}, isn't advertised."), &help);
            }
            Some(_) => {}
        }
    }

    /// Two listeners can share a port only if one is bound to an IPv4 address and the other to an IPv6 address.
    fn check_ports(&mut self, sockets: &[ListenerEntry]) {
        let is_v4 = |listener: &ListenerEntry| {
            listener.host.split('.').count() == 4 && listener.host.split('.').all(|part| part.parse::<u8>().is_ok())
        };
        let is_dual = |a: &ListenerEntry, b: &ListenerEntry| is_v4(a) && b.host.contains(':');
        for (index, new) in sockets.iter().enumerate() {
            let clashes = |other: &&ListenerEntry| {
                other.port == new.port && new.port != 0 && !is_dual(other, new) && !is_dual(new, other)
            };
            if let Some(other) = sockets[..index].iter().find(clashes) {
                let message = format!("Listeners {} and {} have the same port.", other.name, new.name);
                self.fail(LISTENERS, message, "Ports must be unique.");
            }
        }
    }

    /// Checks the inter-broker settings, and returns the listener's name.
    fn check_inter_broker(&mut self) -> String {
        let (node, name) = (self.node, inter_broker_listener(self.node));
        if let Some(setting) = node.get(INTER_BROKER_PROTOCOL).filter(|it| !PROTOCOLS.contains(&it.value.trim())) {
            self.fail_invalid(INTER_BROKER_PROTOCOL, &setting.value, "PLAINTEXT, SSL, SASL_PLAINTEXT, or SASL_SSL");
        }
        let mut protocol_name = Some(name.clone());
        if node.get(INTER_BROKER).is_some() {
            if node.get(INTER_BROKER_PROTOCOL).is_some() {
                let message = format!("{INTER_BROKER} and {INTER_BROKER_PROTOCOL} are both set.");
                self.fail(INTER_BROKER_PROTOCOL, message, "Remove the second.");
            }
            if name.is_empty() {
                self.fail_invalid(INTER_BROKER, "", "a listener's name");
            } else {
                self.require_protocol(&name);
            }
            if !node.is_broker() && node.version() >= KAFKA_4 + 100 && controller_names(node).contains(&&*name) {
                self.fail(
                    INTER_BROKER,
                    format!("{INTER_BROKER} is a controller listener."),
                    "Remove it from this controller.",
                );
            }
            protocol_name = security_protocol(node, &name);
        }
        let enabled = node.listener_setting(&name, "sasl.enabled.mechanisms").or(node.get("sasl.enabled.mechanisms"));
        let config = "sasl.mechanism.inter.broker.protocol";
        let mechanism = node.get(config).map_or("GSSAPI", |it| it.value.trim());
        if protocol_name.is_some_and(|it| it.starts_with("SASL_"))
            && !list_parts(enabled.map_or("GSSAPI", |it| &it.value)).any(|it| it == mechanism)
        {
            let message = format!("{config} is {mechanism}, which isn't in sasl.enabled.mechanisms.");
            self.fail(config, message, "Brokers need an enabled mechanism to connect to each other.");
        }
        name
    }

    fn check_controller_listeners(&mut self, sockets: &[ListenerEntry], advertised: &[ListenerEntry], names: &[&str]) {
        let node = self.node;
        if node.is_in_zookeeper_mode() {
            // Kafka 3.1 added this rule.
            if !names.is_empty() && node.version() >= 30_100 && !node.is_migrating() {
                self.fail(
                    CONTROLLER_LISTENER_NAMES,
                    format!("{CONTROLLER_LISTENER_NAMES} is set in ZooKeeper mode."),
                    "Remove it, or set process.roles.",
                );
            }
            return;
        } else if names.is_empty() {
            return self.fail_missing(CONTROLLER_LISTENER_NAMES, "KRaft requires it.");
        }
        for name in names {
            match (sockets.iter().any(|it| it.name == *name), node.is_controller()) {
                (false, true) => {
                    let help = format!(
                        "Add {}://:9093, with the port in {VOTERS}. Names in {CONTROLLER_LISTENER_NAMES} must be uppercase.",
                        name.to_uppercase()
                    );
                    self.fail(LISTENERS, format!("Controller listener {name} isn't in listeners."), &help);
                }
                (true, false) => {
                    let message =
                        format!("Controller listener {name} is in listeners, but this node isn't a controller.");
                    self.fail(LISTENERS, message, "Remove it from listeners.");
                }
                (false, false) => self.require_protocol(&name.to_uppercase()),
                (true, true) => {}
            }
            if node.version() < KAFKA_3_9 && advertised.iter().any(|it| it.name == *name) {
                self.fail(
                    ADVERTISED,
                    format!("Controller listener {name} is in {ADVERTISED}."),
                    "That requires Kafka 3.9.",
                );
            }
        }
        for ListenerEntry { name, .. } in sockets.iter().filter(|it| !node.is_broker() && !names.contains(&&*it.name)) {
            let message = format!("Listener {name} isn't a controller listener, but this node is only a controller.");
            self.fail(LISTENERS, message, &format!("Set listeners to those in {CONTROLLER_LISTENER_NAMES}."));
        }
    }
}
