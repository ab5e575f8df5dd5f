//! Checks an imported cluster for problems, such as too few brokers for its replicas or unreachable addresses.
//!
//! Address checks use the simulation's own routing, so a warning always matches what happens in the simulation.

use super::images::SINGLE_BROKER_CONFIGS;
use super::listeners::{ADVERTISED, LISTENERS, PROTOCOL_MAP, security_protocol, split_list};
use super::node::{BOOTSTRAP, DescribedCluster, KAFKA_4, KAFKA_4_1, Neighbor, Node, VOTERS, has_name};
use super::startup::{controller_names, parse_listener};
use super::{FAILOVER_CAVEAT, Report, pluralize};
use crate::base::Endpoint;
use crate::broker::Listener;
use crate::cluster::config_defs::file_config;
use crate::sim::{BrokerSpec, ClusterSpec, NetworkLocation, Unreachable, is_loopback};

const SHARE_FACTOR: &str = "share.coordinator.state.topic.replication.factor";

const ADDRESSES_LESSON: Option<&str> = Some("11.2");

/// Returns a config's effective value on the cluster's first broker.
pub(super) fn config_value<'a>(spec: &'a ClusterSpec, name: &str) -> &'a str {
    let broker_configs = spec.brokers.first().map_or(&[][..], |broker| &broker.configs);
    let configured =
        spec.configs.iter().chain(broker_configs).rfind(|(key, _)| key == name).map(|(_, value)| value.trim());
    let shipped = (spec.brokers.len() < 3 && SINGLE_BROKER_CONFIGS.contains(&name)).then_some("1");
    configured.or(shipped).or_else(|| file_config(name)?.default).unwrap_or_default()
}

/// Returns [`config_value`] as a number.
pub(super) fn config_number(spec: &ClusterSpec, name: &str) -> i64 {
    config_value(spec, name).parse().unwrap_or_default()
}

/// Checks a cluster. `nodes` has the source of each broker in `spec`, in the same order.
pub(super) fn check(spec: &ClusterSpec, nodes: &[&Node], described: &DescribedCluster, report: &mut Report) {
    check_replication(spec, nodes[0], described, report);
    check_version(spec, nodes[0], report);
    check_topics(spec, described, report);
    for node in &described.nodes {
        let check = if described.has_zookeeper() { check_zookeeper } else { check_quorum };
        check(node, described, report);
    }
    let has_containers =
        described.neighbors.iter().any(|it| network_location(it, spec, nodes) == NetworkLocation::Docker);
    for (index, (broker, node)) in spec.brokers.iter().zip(nodes).enumerate().filter(|(_, it)| it.1.port_offset == 0) {
        let line = node.get(ADVERTISED).map_or(node.line_of(LISTENERS), |setting| setting.line);
        let is_proxied =
            |listener: &&Listener| is_other_service_address(spec, described, &listener.advertised) == Some(true);
        if let Some(Listener { advertised, .. }) = broker.own_listeners().find(is_proxied) {
            let message = format!("{} advertises {advertised}, which belongs to another service.", node.name);
            let reason = "That only works if the service is a proxy. Proxies aren't simulated.";
            report.warn(line, message, reason, ADDRESSES_LESSON);
            continue;
        }
        let addresses = AddressChecker { spec, described, broker, node, index, line, has_containers };
        addresses.check_from_brokers(report);
        addresses.check_from_host(!described.neighbors.is_empty(), report);
        addresses.check_from_containers(report);
    }
    check_listener_names(spec, nodes, report);
    for neighbor in &described.neighbors {
        check_bootstrap(spec, nodes, described, neighbor, report);
    }
}

/// Returns the listeners through which clients in `from` can use a broker.
fn working_listeners<'a>(
    spec: &'a ClusterSpec,
    from: NetworkLocation,
    broker: &'a BrokerSpec,
) -> impl Iterator<Item = &'a Listener> {
    broker.own_listeners().filter(move |listener| unreachable_reason(spec, from, broker, listener).is_none())
}

/// Warns about a working listener that another broker doesn't have. A broker only tells a client about the brokers
/// that have a listener with the same name as the one that the client used.
fn check_listener_names(spec: &ClusterSpec, nodes: &[&Node], report: &mut Report) {
    let brokers = || spec.brokers.iter().zip(nodes);
    for (from, kind) in [(NetworkLocation::Host, "host"), (NetworkLocation::Docker, "container")] {
        let mut working =
            brokers().flat_map(|(broker, node)| working_listeners(spec, from, broker).map(move |it| (node, it)));
        // Other checks report a broker that has no working listener.
        let mismatch = working.find_map(|(node, listener)| {
            let mut missing = brokers().filter(|(other, _)| other.own_listeners().all(|it| it.name != listener.name));
            missing.find_map(|(other, other_node)| {
                Some((node, listener, other_node, working_listeners(spec, from, other).last()?))
            })
        });
        let Some((node, Listener { name, advertised, .. }, other, other_listener)) = mismatch else { continue };
        let message = format!(
            "The {kind} listeners have different names: {name} on {}, and {} on {}.",
            node.name, other_listener.name, other.name
        );
        let reason = format!(
            "A client that starts at {advertised} only learns about brokers with a listener named {name}, so it can't \
             use the partitions that {} leads. Give every broker a listener named {name}.",
            other.name
        );
        let line = other.get(ADVERTISED).map_or(other.line_of(LISTENERS), |setting| setting.line);
        return report.warn(line, message, &reason, ADDRESSES_LESSON);
    }
}

/// Returns `Some(true)` if an address belongs to a service outside the cluster, and `Some(false)` if it's unknown.
/// Returns `None` if it belongs to a broker's container or to the host.
fn is_other_service_address(spec: &ClusterSpec, described: &DescribedCluster, address: &Endpoint) -> Option<bool> {
    let from = if is_loopback(&address.host) { NetworkLocation::Host } else { NetworkLocation::Docker };
    match spec.route(from, address).err()? {
        Unreachable::UnknownName => Some(has_name(&described.other_names, &address.host)),
        Unreachable::NotPublished => described.other_ports.contains(&address.port).then_some(true),
        _ => None,
    }
}

/// Returns where a service's connections originate.
fn network_location(neighbor: &Neighbor, spec: &ClusterSpec, nodes: &[&Node]) -> NetworkLocation {
    match nodes.iter().position(|node| node.network_stack == neighbor.network_stack) {
        _ if neighbor.network_stack.is_none() => NetworkLocation::Host,
        Some(index) => spec.brokers[index].network_location(),
        None => NetworkLocation::Docker,
    }
}

fn share_a_network(a: &[String], b: &[String]) -> bool {
    a.iter().take(super::MAX_ENTRIES).any(|network| b.iter().take(super::MAX_ENTRIES).any(|other| other == network))
}

/// Warns if the simulated version of Kafka would elect other leaders than the file's.
fn check_version(spec: &ClusterSpec, node: &Node, report: &mut Report) {
    if !spec.has_zookeeper() && node.version() < KAFKA_4_1 && spec.brokers.len() > 1 {
        let message = "The simulation runs Kafka 4.1, which is newer than this image.".into();
        let reason = format!(
            "Where min.insync.replicas is above 1, it can elect an eligible leader replica instead of leaving the \
             partition offline. {FAILOVER_CAVEAT}"
        );
        let add_finding = if config_number(spec, "min.insync.replicas") > 1 { Report::warn } else { Report::note };
        add_finding(report, node.line, message, &reason, None);
    }
}

fn check_replication(spec: &ClusterSpec, node: &Node, described: &DescribedCluster, report: &mut Report) {
    let brokers = spec.brokers.len();
    let factors = [
        ("offsets.topic.replication.factor", "__consumer_offsets, so consumer groups won't receive any records"),
        ("transaction.state.log.replication.factor", "__transaction_state, so transactions won't work"),
        (SHARE_FACTOR, "__share_group_state, so share consumers won't receive any records"),
        ("default.replication.factor", "topics that use the default replication factor"),
    ];
    for (name, consequence) in factors {
        let factor = config_number(spec, name);
        if factor > brokers as i64 && !(name == SHARE_FACTOR && spec.has_zookeeper()) {
            let by_default = if node.get(name).is_none() { " by default" } else { "" };
            if described.has_unknown_size {
                let message = format!("{name} is {factor}{by_default}, which needs {factor} brokers.");
                let reason = format!("With fewer, as in the simulation, Kafka can't create {consequence}.");
                report.note(node.line_of(name), message, &reason, Some("11.1"));
                continue;
            }
            let message =
                format!("{name} is {factor}{by_default}, but the cluster has only {}.", pluralize(brokers, "broker"));
            let unless = if node.is_partial && node.get(name).is_none() {
                ", unless something that wasn't imported sets it"
            } else {
                ""
            };
            let reason = format!("Kafka can't create {consequence}{unless}. Set it to {brokers}, or add brokers.");
            // Most clusters never use transactions or share groups, so this is only a note if the file leaves the default.
            let is_optional = name.starts_with("transaction") || name == SHARE_FACTOR;
            let add_finding = if is_optional && !by_default.is_empty() { Report::note } else { Report::warn };
            add_finding(report, node.line_of(name), message, &reason, Some("11.1"));
        }
    }
    let pairs = [
        ("min.insync.replicas", "default.replication.factor"),
        ("min.insync.replicas", "offsets.topic.replication.factor"),
        ("transaction.state.log.min.isr", "transaction.state.log.replication.factor"),
        ("share.coordinator.state.topic.min.isr", SHARE_FACTOR),
    ];
    for (min_isr, factor) in pairs.into_iter().filter(|(min_isr, _)| node.get(min_isr).is_some()) {
        check_min_isr(
            (min_isr, config_number(spec, min_isr)),
            (factor, config_number(spec, factor)),
            node.line_of(min_isr),
            report,
        );
    }
    if config_value(spec, "unclean.leader.election.enable").eq_ignore_ascii_case("true") && brokers > 1 {
        let reason = "An out-of-sync replica can become the leader, which loses acknowledged records.";
        let line = node.line_of("unclean.leader.election.enable");
        report.warn(line, "unclean.leader.election.enable is true.".into(), reason, Some("7.6"));
    }
}

/// Warns if the minimum ISR size leaves no room for a replica to be down.
fn check_min_isr(
    (min_isr_name, min_isr): (&str, i64),
    (factor_name, factor): (&str, i64),
    line: u32,
    report: &mut Report,
) {
    if min_isr > 1 && min_isr >= factor {
        let message = format!("{min_isr_name} is {min_isr}, and {factor_name} is {factor}.");
        let reason = "Every replica must be in sync, so stopping or restarting one broker blocks acks=all writes to \
         the topics that use these settings. Keep the minimum below the replication factor, such as 2 out of 3.";
        let older = if min_isr > factor { " Older Kafka versions always reject these writes." } else { "" };
        report.warn(line, message, &format!("{reason}{older}"), Some("7.2"));
    }
}

fn check_topics(spec: &ClusterSpec, described: &DescribedCluster, report: &mut Report) {
    for topic in &described.topics {
        let Some(factor) = topic.replication_factor else { continue };
        let name = format!("the replication factor of {}", topic.name);
        if factor as usize > spec.brokers.len() {
            let brokers = pluralize(spec.brokers.len(), "broker");
            let message =
                format!("Topic {} has replication factor {factor}, but the cluster has only {brokers}.", topic.name);
            report.warn(
                topic.line,
                message,
                "Kafka won't create it, because each replica needs a separate broker.",
                Some("11.1"),
            );
            continue;
        }
        let topic_min_isr =
            topic.configs.iter().find_map(|config| config.strip_prefix("min.insync.replicas=")?.parse().ok());
        let min_isr = topic_min_isr.unwrap_or_else(|| config_number(spec, "min.insync.replicas"));
        check_min_isr(("min.insync.replicas", min_isr), (&name, i64::from(factor)), topic.line, report);
    }
}

/// Checks the ZooKeeper settings of a broker in ZooKeeper mode.
fn check_zookeeper(node: &Node, described: &DescribedCluster, report: &mut Report) {
    let (servers, line, lesson) = (node.zookeeper_hosts(), node.line_of("zookeeper.connect"), Some("8.3"));
    if node.version >= KAFKA_4 {
        let reason =
            "The broker won't start. Use an older tag, or switch to KRaft. The simulation runs it as Kafka 3.9.";
        report.warn(line, "This image runs Kafka 4, which doesn't support ZooKeeper.".into(), reason, lesson);
    } else {
        let reason = "Kafka 4.0 removed this mode, so the file only works with older versions.";
        report.note(line, "The cluster runs in ZooKeeper mode, as Kafka 3.9.".into(), reason, lesson);
    }
    let (Some(first), Some(_)) = (servers.first(), &node.container) else { return };
    let is_local = |host: &&str| is_loopback(host) || *host == "0.0.0.0";
    let is_unknown = |host: &&str| {
        !host.contains('.') && !described.has_unknown_containers && !has_name(&described.other_names, host)
    };
    let cause = if described.zookeepers.is_empty()
        || described.zookeepers.iter().any(|it| it.network_stack == node.network_stack)
    {
        return;
    } else if servers.iter().all(is_local) {
        "Inside a container, this address points to the container itself."
    } else if servers.iter().all(is_unknown) {
        "No container has that name."
    } else {
        return;
    };
    let help = format!("{cause} Use the name of the ZooKeeper service.");
    node.report_startup_failure(
        line,
        format!("ZooKeeper isn't listening at {first}."),
        &help,
        ADDRESSES_LESSON,
        report,
    );
}

/// Checks that a node in KRaft mode agrees with the others, and can reach the controllers.
fn check_quorum(node: &Node, described: &DescribedCluster, report: &mut Report) {
    let mut earlier = described.nodes.iter().take_while(|other| !std::ptr::eq(*other, node));
    if let Some((cluster_id, first)) =
        node.cluster_id.as_ref().zip(earlier.clone().find_map(|it| it.cluster_id.as_ref()))
        && (cluster_id.value != first.value || cluster_id.value.is_empty())
    {
        let help = format!("Set {} to the same value on every node.", cluster_id.name);
        node.report_startup_failure(
            cluster_id.line,
            "The nodes have different cluster IDs.".into(),
            &help,
            Some("8.1"),
            report,
        );
    }
    // `cluster` reports two brokers with the same ID.
    let has_same_id =
        |other: &&Node| node.id().is_some() && other.id() == node.id() && !(other.is_broker() && node.is_broker());
    if let Some(other) = earlier.find(has_same_id) {
        let message = format!("{} and {} have the same ID.", other.name, node.name);
        report.warn(node.line_of("node.id"), message, "Brokers and controllers all need different IDs.", Some("8.1"));
    }
    let config = if node.value(VOTERS).is_empty() { BOOTSTRAP } else { VOTERS };
    for (id, address) in node.quorum().into_iter().filter(|_| node.container.is_some()) {
        let host = &*address.host;
        let is_local = is_loopback(host) || host == "0.0.0.0";
        let local_node =
            (is_local && node.is_controller() && id.is_none_or(|id| node.id() == Some(id))).then_some(node);
        let Some(target) = local_node.or_else(|| described.nodes.iter().find(|other| has_name(other.names(), host)))
        else {
            if is_local
                || !(host.contains('.') || described.has_unknown_containers || has_name(&described.other_names, host))
            {
                let message = format!("{config} lists {host}, which isn't a controller's container.");
                let reason = &format!(
                    "The nodes can't reach that controller. Use its service name. The simulation doesn't use this address. {FAILOVER_CAVEAT}"
                );
                report.warn(node.line_of(config), message, reason, ADDRESSES_LESSON);
            }
            continue;
        };
        let names = controller_names(target);
        let socket =
            split_list(target.value(LISTENERS)).filter_map(parse_listener).find(|it| names.first() == Some(&&*it.name));
        let is_remote = !std::ptr::eq(target, node);
        let cause = match socket {
            _ if target.is_partial || target.is_self_contained => continue,
            _ if is_remote && !target.is_controller() => "isn't a controller".into(),
            _ if is_remote && id.zip(target.id()).is_some_and(|(a, b)| a != b) => "has a different ID".into(),
            _ if !share_a_network(&node.networks, &target.networks) => "is on a different network".into(),
            Some(socket) if socket.port != i32::from(address.port) => {
                format!("has its controller listener on port {}", socket.port)
            }
            Some(socket) if is_remote && is_loopback(&socket.host) => {
                "binds its controller listener to localhost".into()
            }
            _ => continue,
        };
        let message = format!("{config} lists {address}, but {} {cause}.", target.name);
        let reason = match target.is_controller() {
            true => {
                format!("The nodes can't reach that controller, although they can in the simulation. {FAILOVER_CAVEAT}")
            }
            false => "The nodes can't reach that controller.".into(),
        };
        report.warn(node.line_of(config), message, &reason, ADDRESSES_LESSON);
    }
}

/// Explains why a client in `from` can't reach `broker` at the listener's advertised address. Returns `None` if it can.
pub(super) fn unreachable_reason(
    spec: &ClusterSpec,
    from: NetworkLocation,
    broker: &BrokerSpec,
    listener: &Listener,
) -> Option<String> {
    match spec.route(from, &listener.advertised) {
        Ok((found, _)) if found.id == broker.id => None,
        Ok((found, _)) => Some(format!("that address points to broker {}", found.id)),
        Err(cause) => Some(cause.reason(&listener.advertised)),
    }
}

/// Describes, in a sentence, what goes wrong when a client in `from` bootstraps from `address`. Returns `None` if it
/// works.
pub(super) fn bootstrap_problem(spec: &ClusterSpec, from: NetworkLocation, address: &Endpoint) -> Option<String> {
    let bootstrap_listener = match spec.route(from, address) {
        Ok((_, listener)) => listener,
        Err(cause) => return Some(format!("It can't connect: {}.", cause.reason(address))),
    };
    spec.brokers.iter().find_map(|broker| {
        let Some(listener) = broker.own_listeners().find(|listener| listener.name == bootstrap_listener.name) else {
            return Some(format!(
                "It connects through listener {}, which broker {} doesn't have.",
                bootstrap_listener.name, broker.id
            ));
        };
        let cause = unreachable_reason(spec, from, broker, listener)?;
        Some(format!("It connects, but then fails to reach the advertised address {}: {cause}.", listener.advertised))
    })
}

/// Checks that one broker's advertised addresses are reachable.
struct AddressChecker<'a> {
    spec: &'a ClusterSpec,
    described: &'a DescribedCluster,
    broker: &'a BrokerSpec,
    node: &'a Node,
    /// The broker's position in the cluster.
    index: usize,
    line: u32,
    /// Whether other services may connect from their own containers.
    has_containers: bool,
}

impl AddressChecker<'_> {
    fn check_from_brokers(&self, report: &mut Report) {
        let listener = &self.broker.listeners[0];
        let is_only_broker = self.spec.brokers.len() == 1;
        let others = self.spec.brokers.iter().filter(|other| is_only_broker || other.id != self.broker.id);
        if let Some(cause) = others
            .into_iter()
            .find_map(|other| unreachable_reason(self.spec, other.network_location(), self.broker, listener))
        {
            let (subject, consequence) = if is_only_broker {
                ("The broker itself", "Transactions won't complete")
            } else {
                ("Other brokers", "Replicas will fall out of sync")
            };
            let consequence = if self.spec.has_zookeeper() {
                "The controller can't tell the broker which partitions it leads"
            } else {
                consequence
            };
            let message = format!(
                "{subject} can't reach {} at {}, its address in advertised.listeners.",
                self.node.name, listener.advertised
            );
            let reason = format!("Brokers connect through listener {}, but {cause}. {consequence}.", listener.name);
            report.warn(self.line, message, &reason, ADDRESSES_LESSON);
        }
    }

    /// Explains how to add a listener for the host, which leaves the existing ones as they are.
    fn new_listener_advice(&self) -> String {
        let Self { spec, described, broker, node, index: nth, .. } = *self;
        let sockets = split_list(node.value(LISTENERS)).filter_map(parse_listener);
        let is_free = |port: &u16| {
            !described.other_ports.contains(port)
                && sockets.clone().all(|it| it.port != i32::from(*port))
                && broker.own_listeners().all(|it| it.socket.port != *port)
                && spec.brokers.iter().all(|it| it.host_ports().iter().all(|(on_host, _)| on_host != port))
        };
        // Each broker starts at a different port, so that their suggestions don't collide.
        let port = (29_092 + nth as u16..u16::MAX).step_by(100).find(is_free).unwrap_or(29_092);
        let is_bound = |name: &str| {
            sockets.clone().any(|it| it.name == name) || broker.own_listeners().any(|it| &*it.name == name)
        };
        // Clients only find every broker if the host listeners all have the same name.
        let existing = spec.brokers.iter().flat_map(|other| working_listeners(spec, NetworkLocation::Host, other));
        let unused = ["HOST", "OUTSIDE", "DESKTOP"].into_iter().filter(|name| !node.value(PROTOCOL_MAP).contains(name));
        let name = existing.map(|it| &*it.name).chain(unused).find(|name| !is_bound(name)).unwrap_or("HOST_2");
        let is_mapped = node.get(PROTOCOL_MAP).is_some() && security_protocol(node, name).is_some();
        let mapping = if is_mapped { String::new() } else { format!(",{name}:PLAINTEXT") };
        let value_or = |config: &str, default: String| match node.value(config) {
            "" => default,
            value => value.trim_end_matches(',').to_owned(),
        };
        let names = broker.own_listeners().map(|it| &*it.name).chain(controller_names(node));
        let map: Vec<String> =
            names.map(|it| format!("{it}:{}", security_protocol(node, it).as_deref().unwrap_or("PLAINTEXT"))).collect();
        format!(
            "Add a separate listener for the host: publish `{port}:{port}`, and set listeners to \
             `{},{name}://:{port}`, {ADVERTISED} to `{},{name}://localhost:{port}`, and {PROTOCOL_MAP} to \
             `{}{mapping}`.",
            value_or(LISTENERS, Listener::list(&broker.listeners, |it| &it.socket)),
            value_or(ADVERTISED, Listener::list(&broker.listeners, |it| &it.advertised)),
            value_or(PROTOCOL_MAP, map.join(","))
        )
    }

    /// Returns `true` if advertising `listener` as `localhost:port` would cut off a broker or a container.
    fn is_needed(&self, listener: &Listener, port: u16) -> bool {
        let Self { spec, broker, .. } = *self;
        let is_inter_broker = listener.name == broker.listeners[0].name;
        let is_used =
            self.has_containers && unreachable_reason(spec, NetworkLocation::Docker, broker, listener).is_none();
        let is_shared = self.described.neighbors.iter().any(|it| it.network_stack == self.node.network_stack);
        is_used
            || (is_inter_broker && spec.brokers.len() > 1)
            || ((is_inter_broker || is_shared) && port != listener.socket.port)
    }

    fn check_from_host(&self, has_neighbors: bool, report: &mut Report) {
        let Self { spec, broker, node: Node { name, .. }, line, .. } = *self;
        let entry_point = |(port, _): (u16, u16)| {
            let (found, listener) =
                spec.route(NetworkLocation::Host, &Endpoint { host: "localhost".into(), port }).ok()?;
            (found.id == broker.id)
                .then(|| (port, listener, unreachable_reason(spec, NetworkLocation::Host, broker, listener)))
        };
        let entry_points: Vec<_> = broker.host_ports().into_iter().filter_map(entry_point).collect();
        if entry_points.is_empty() && broker.container.is_some() {
            let advertises_loopback = broker.own_listeners().any(|it| is_loopback(&it.advertised.host));
            let add_finding = if has_neighbors && !advertises_loopback { Report::note } else { Report::warn };
            let help = match broker.own_listeners().find(|it| is_loopback(&it.advertised.host)) {
                Some(Listener { name, socket, advertised }) => {
                    format!("Publish `{}:{}`, and bind {name} to 0.0.0.0 in listeners.", advertised.port, socket.port)
                }
                None => self.new_listener_advice(),
            };
            let reason = &format!("No published port maps to a listener that accepts outside connections. {help}");
            add_finding(report, line, format!("Clients on the host can't reach {name}."), reason, ADDRESSES_LESSON);
        }
        let working_port = entry_points.iter().find(|(_, _, cause)| cause.is_none()).map(|(port, ..)| port);
        for (port, listener @ Listener { advertised, .. }, cause) in &entry_points {
            let message =
                format!("Clients on the host connect to localhost:{port}, but the broker advertises {advertised}.");
            match (cause, working_port) {
                (Some(cause), Some(working_port)) => {
                    report.note(
                        line,
                        message,
                        &format!("That address doesn't work: {cause}. Connect to localhost:{working_port} instead."),
                        ADDRESSES_LESSON,
                    );
                }
                (Some(cause), None) => {
                    let help = match self.is_needed(listener, *port) {
                        true => self.new_listener_advice(),
                        false => format!("Set this listener to localhost:{port} in advertised.listeners."),
                    };
                    report.warn(
                        line,
                        message,
                        &format!("That address doesn't work: {cause}. {help}"),
                        ADDRESSES_LESSON,
                    );
                }
                (None, _) if is_loopback(&advertised.host) || broker.container.is_none() => {}
                (None, _) => {
                    let has_other = entry_points.iter().any(|it| it.2.is_none() && is_loopback(&it.1.advertised.host));
                    let reason = "This only works if the name in advertised.listeners resolves to the host, as it \
                         does in the simulation.";
                    (if has_other { Report::note } else { Report::warn })(
                        report,
                        line,
                        message,
                        reason,
                        ADDRESSES_LESSON,
                    );
                }
            }
        }
    }

    fn check_from_containers(&self, report: &mut Report) {
        let Self { spec, broker, node: Node { name, .. }, line, has_containers, .. } = *self;
        let causes: Option<Vec<String>> =
            broker.own_listeners().map(|it| unreachable_reason(spec, NetworkLocation::Docker, broker, it)).collect();
        if let (Some(causes), Some(container)) = (causes, &broker.container) {
            let advertised = &broker.listeners[0].advertised;
            let message =
                format!("Other containers can't use {name}, because advertised.listeners sends them to {advertised}.");
            let reason = format!(
                "That address doesn't work: {}. Add a listener that's advertised as {}.",
                causes[0], container.names[0]
            );
            // A file's other containers, such as a database, don't necessarily use Kafka.
            let targets_broker = |(_, address): &(u32, Endpoint)| {
                is_loopback(&address.host) || has_name(&container.names, &address.host)
            };
            let is_client = |neighbor: &Neighbor| {
                neighbor.network_stack.is_some()
                    && neighbor.network_stack != self.node.network_stack
                    && neighbor.bootstrap.iter().any(targets_broker)
            };
            let is_used = has_containers && self.described.neighbors.iter().any(is_client);
            (if is_used { Report::warn } else { Report::note })(report, line, message, &reason, ADDRESSES_LESSON);
        }
    }
}

/// Parses the addresses in a list such as `PLAINTEXT://kafka:9092,kafka-2:9092`.
pub(super) fn parse_endpoints(list: &str) -> impl Iterator<Item = Endpoint> {
    list.split(',').filter_map(|entry| {
        let (host, port) = entry.trim().rsplit("://").next()?.rsplit_once(':')?;
        Some(Endpoint { host: host.into(), port: port.parse().ok()? })
    })
}

/// Suggests a working address, as a sentence with a leading space. Returns an empty string if there isn't one.
pub(super) fn address_suggestion(spec: &ClusterSpec, from: NetworkLocation) -> String {
    let working =
        spec.bootstrap_addresses(from).into_iter().find(|address| bootstrap_problem(spec, from, address).is_none());
    working.map(|address| format!(" Use {address}.")).unwrap_or_default()
}

/// Checks that a non-Kafka service can reach the brokers listed in its environment and its command.
fn check_bootstrap(
    spec: &ClusterSpec,
    nodes: &[&Node],
    described: &DescribedCluster,
    neighbor: &Neighbor,
    report: &mut Report,
) {
    let (from, mut spec) = (network_location(neighbor, spec, nodes), spec.clone());
    for (alias, service) in &neighbor.links {
        let linked = spec.brokers.iter_mut().zip(nodes).filter(|(_, node)| node.name == *service);
        for container in linked.filter_map(|(broker, _)| broker.container.as_mut()) {
            container.names.push(alias.as_str().into());
        }
    }
    let mut suggestion: Option<String> = None;
    let has_working_address =
        neighbor.bootstrap.iter().any(|(_, address)| bootstrap_problem(&spec, from, address).is_none());
    let is_broker_port = |port: u16| {
        spec.brokers.iter().any(|broker| {
            broker.own_listeners().any(|it| it.socket.port == port || it.advertised.port == port)
                || broker.host_ports().iter().any(|(on_host, _)| *on_host == port)
        })
    };
    for (line, address) in &neighbor.bootstrap {
        // A variable with BROKER in its name can also point to something else, such as a metrics agent.
        if has_working_address && *line != neighbor.command_line && !is_broker_port(address.port) {
            continue;
        }
        let is_local = is_loopback(&address.host);
        let is_checked = match is_other_service_address(&spec, described, address) {
            // In another service's network stack, localhost may be a different cluster or a proxy.
            _ if is_local && from == NetworkLocation::Docker => neighbor.network_stack.as_ref() == Some(&neighbor.name),
            Some(true) => false,
            // A name with dots may belong to an external cluster.
            Some(false) => !described.has_unknown_containers && !address.host.contains('.'),
            None => is_local || !address.host.contains('.'),
        };
        let target = nodes.iter().find(|node| has_name(node.names(), &address.host));
        let mut reason = match target {
            _ if !is_checked || report.is_full() => continue,
            Some(node) if from == NetworkLocation::Docker && !share_a_network(&node.networks, &neighbor.networks) => {
                format!("It doesn't share a network with {}.", node.name)
            }
            _ => match bootstrap_problem(&spec, from, address) {
                Some(cause) => cause + suggestion.get_or_insert_with(|| address_suggestion(&spec, from)).as_str(),
                None => continue,
            },
        };
        if described.topics.iter().any(|topic| topic.line == neighbor.command_line && topic.host == *address.host) {
            reason += " In Docker, its command fails to create the topics. The simulation creates them anyway.";
        }
        report.warn(*line, format!("{} can't use Kafka at {address}.", neighbor.name), &reason, ADDRESSES_LESSON);
    }
}
