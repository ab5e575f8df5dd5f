//! Builds a broker's listeners from its settings.
//!
//! `startup` reports what Kafka would reject. Here it's repaired, so the user can still try the rest of the file.

use super::node::Node;
use super::startup::{controller_names, inter_broker_listener, parse_listener};
use super::{MAX_ENTRIES, Report};
use crate::base::Endpoint;
use crate::broker::Listener;
use crate::sim::GATEWAY_LISTENER;

pub(super) const LISTENERS: &str = "listeners";
pub(super) const ADVERTISED: &str = "advertised.listeners";
pub(super) const PROTOCOL_MAP: &str = "listener.security.protocol.map";
pub(super) const PROTOCOLS: [&str; 4] = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

/// Returns `true` if `text` is a valid host, listener, or topic name.
pub(super) fn is_valid_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_'))
}

/// Splits a list of listeners or protocols. Kafka skips empty entries in these.
pub(super) fn split_list(text: &str) -> impl Iterator<Item = &str> + Clone {
    text.split(',').take(MAX_ENTRIES).map(str::trim).filter(|text| !text.is_empty())
}

/// Returns a listener's security protocol, if the node defines one.
pub(super) fn security_protocol(node: &Node, listener: &str) -> Option<String> {
    if let Some(map) = node.get(PROTOCOL_MAP) {
        let pairs = split_list(&map.value).filter_map(|pair| pair.rsplit_once(':'));
        let found = pairs.filter(|(name, _)| name.trim().eq_ignore_ascii_case(listener)).last();
        return found.map(|(_, protocol)| protocol.trim().to_uppercase());
    } else if PROTOCOLS.contains(&listener) {
        return Some(listener.to_owned());
    }
    // Without a map, controller listeners use PLAINTEXT, unless some listener is secured.
    let names = controller_names(node);
    let is_secured = |name: &str| PROTOCOLS[1..].contains(&name);
    let has_security = names.iter().any(|name| is_secured(name))
        || split_list(node.value(LISTENERS)).any(|it| is_secured(&it.split(':').next().unwrap_or(it).to_uppercase()));
    (names.contains(&listener) && !has_security && !node.is_in_zookeeper_mode()).then(|| "PLAINTEXT".into())
}

/// Parses the listeners in `config` that aren't for controllers.
fn broker_entries(node: &Node, config: &str, report: &mut Report) -> Vec<(String, Endpoint)> {
    let (controller_listeners, mut entries) = (controller_names(node), Vec::new());
    for (text, parsed) in split_list(node.value(config)).filter_map(|text| Some((text, parse_listener(text)?))) {
        let port = u16::try_from(parsed.port)
            .ok()
            .filter(|port| *port > 0)
            .and_then(|port| port.checked_add(node.port_offset));
        let host = if parsed.host.contains(':') { format!("[{}]", parsed.host) } else { parsed.host };
        match port.filter(|_| is_valid_name(&parsed.name)) {
            _ if controller_listeners.iter().any(|name| name.trim().eq_ignore_ascii_case(&parsed.name)) => {}
            Some(port) => entries.push((parsed.name, Endpoint { host: host.into(), port })),
            None => {
                let reason = "A simulated listener needs a simple name and a port from 1 to 65535.";
                report.warn_ignored(node.line_of(config), &format!("`{text}` in {config}"), reason);
            }
        }
    }
    entries
}

/// Returns a broker's listeners, starting with the inter-broker listener. There is always at least one.
pub(super) fn build(node: &Node, report: &mut Report) -> Vec<Listener> {
    let (sockets, mut advertised) = (broker_entries(node, LISTENERS, report), broker_entries(node, ADVERTISED, report));
    let is_intact =
        !advertised.is_empty() && split_list(node.value(ADVERTISED)).all(|text| parse_listener(text).is_some());
    if advertised.is_empty() {
        advertised.clone_from(&sockets);
    }
    if advertised.is_empty() {
        advertised.push(("PLAINTEXT".into(), Endpoint { host: "".into(), port: 9092 + node.port_offset }));
    }
    let line = node.get(ADVERTISED).map_or(node.line_of(LISTENERS), |setting| setting.line);
    let mut listeners: Vec<Listener> = Vec::new();
    for (name, address) in &advertised {
        let socket = sockets.iter().find(|(other, _)| other == name).map(|(_, socket)| socket.clone());
        // Kafka's default listener is on port 9092, regardless of its advertised port.
        let is_default = name == "PLAINTEXT" && node.get(LISTENERS).is_none() && !node.is_self_contained;
        let port = if is_default { 9092 + node.port_offset } else { address.port };
        let socket = socket.unwrap_or(Endpoint { host: "".into(), port });
        // This name is reserved for the gateway's listener.
        let name = if name == GATEWAY_LISTENER { "GATEWAY_" } else { name };
        if listeners.iter().any(|other| *other.name == *name || other.socket.port == socket.port) {
            let reason = "Simulated listeners need different names and ports.";
            report.note(line, format!("The simulation leaves out {name}://{address}."), reason, None);
        } else {
            listeners.push(Listener { name: name.into(), socket, advertised: address.clone() });
        }
    }
    let inter_broker = inter_broker_listener(node);
    if let Some(index) = listeners.iter().position(|listener| *listener.name == inter_broker) {
        listeners[..=index].rotate_right(1);
    }
    for (name, _) in sockets.iter().filter(|(name, _)| is_intact && advertised.iter().all(|(other, _)| other != name)) {
        let reason = "Clients that connect through it won't discover any brokers. The simulation ignores it.";
        report.warn(line, format!("Listener {name} is missing from {ADVERTISED}."), reason, Some("11.2"));
    }
    listeners
}
