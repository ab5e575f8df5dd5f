//! Exports a cluster as a Docker Compose file for the Apache Kafka image.
//!
//! Each node is a service. Brokers get one listener for containers and one for the host, regardless of the simulated
//! listeners. Kafka's tools run in a separate container, so they work while a broker is down. A ZooKeeper cluster gets
//! a service for each ZooKeeper server, and Kafka 3.9 brokers. A second cluster has its own voters and cluster ID.

use super::{comment, literal};
use crate::server::Server;
use crate::sim::{Cluster, World};

const IMAGE: &str = "apache/kafka:4.1.1";

/// ZooKeeper mode uses Confluent's Kafka 3.9 image, because Apache's image only starts in KRaft mode.
const ZOOKEEPER_MODE_IMAGE: &str = "confluentinc/cp-kafka:7.9.0";

const ZOOKEEPER_IMAGE: &str = "zookeeper:3.8.4";

/// The first broker's port on the host.
const FIRST_PORT: usize = 9092;

/// The second cluster's ID. The first one uses the image's default.
const SECOND_CLUSTER_ID: &str = "dGVycmFyaXVtLXNlY29uZA";

/// Returns whether to omit a config, either because the file sets it or because it's a SASL config, which needs a
/// listener that the file doesn't define.
fn is_omitted(name: &str) -> bool {
    ["listener", "sasl.", "controller.quorum.voters", "controller.quorum.bootstrap"].iter().any(|it| name.contains(it))
        || matches!(name, "node.id" | "broker.id" | "process.roles" | "zookeeper.connect")
}

pub(super) fn service_name(server: &Server) -> String {
    format!("{}-{}", if server.broker_listener().is_some() { "broker" } else { "controller" }, server.id())
}

/// Returns the addresses that containers use to reach the initial brokers.
pub(super) fn bootstrap_servers(world: &World, cluster: Cluster) -> String {
    let brokers = world.spec_of(cluster).brokers.iter();
    brokers.map(|it| format!("broker-{}:19092", it.id)).collect::<Vec<_>>().join(",")
}

/// Moves each of these directories below /tmp, unless the image's user can already write to it.
fn writable_dirs(directories: &str) -> String {
    let relocate = |path: &str| {
        let is_below = |root: &str| format!("{path}/").starts_with(root);
        let is_writable = is_below("/tmp/") || is_below("/var/lib/kafka/data/");
        if is_writable { path.to_owned() } else { format!("/tmp/{}", path.trim_start_matches('/')) }
    };
    directories.split(',').map(|path| relocate(path.trim())).collect::<Vec<_>>().join(",")
}

/// Exports the cluster as a Docker Compose file.
pub(super) fn compose_file(world: &World) -> String {
    let spec = world.spec();
    let description =
        if spec.has_zookeeper() { "running ZooKeeper and Kafka 3.9" } else { "using the official Apache Kafka image" };
    let mut text = comment("#", &format!("The cluster from a Kafka Terrarium session, {description}."));
    let containers = bootstrap_servers(world, Cluster::First);
    text += &comment("#", &format!("Clients on the host use localhost:{FIRST_PORT}. Containers use {containers}."));
    if let Some(second) = &spec.second {
        let port = FIRST_PORT + world.brokers().filter(|(host, _)| world.cluster_of(*host) == Cluster::First).count();
        let (name, containers) = (&second.name, bootstrap_servers(world, Cluster::Second));
        text += &comment("#", &format!("For cluster {name}, they use localhost:{port} and {containers}."));
        text += &comment("#", "Not exported: the latency and bandwidth between the clusters.");
    }
    if world.clusters().any(|cluster| world.spec_of(cluster).has_listeners()) {
        text +=
            &comment("#", "Not exported: the session's listeners. The ones below work on the host and in containers.");
    }
    if world.clusters().any(|cluster| world.spec_of(cluster).has_dynamic_quorum) {
        text += &comment("#", "Not exported: the dynamic quorum. This image starts a static quorum.");
    }
    let ensemble: Vec<String> = world.zookeeper_servers().map(|(_, it)| format!("zookeeper-{}", it.id())).collect();
    text += "services:\n";
    text += &zookeeper_services(&ensemble);
    let mut ports = FIRST_PORT..;
    for cluster in world.clusters() {
        let (spec, servers) = (world.spec_of(cluster), || world.servers_of(cluster).map(|(_, server)| server));
        let voters = || servers().filter(|server| spec.voters().iter().any(|(id, _)| *id == server.id()));
        let addresses: Vec<String> = voters().map(|it| format!("{}@{}:9093", it.id(), service_name(it))).collect();
        let membership = Membership { cluster, voters: addresses.join(","), ensemble: &ensemble };
        for server in voters().filter(|it| it.broker_listener().is_none()) {
            text += &node_service(server, &membership, None, false);
        }
        for server in servers().filter(|it| it.broker_listener().is_some()) {
            text +=
                &node_service(server, &membership, ports.next(), spec.brokers.iter().all(|it| it.id != server.id()));
        }
    }
    text + &format!("  tools:\n    image: {IMAGE}\n    init: true\n    command: [\"sleep\", \"2147483647\"]\n")
}

/// Returns the services for the ZooKeeper servers, with the same init and sync limits as the simulation.
fn zookeeper_services(ensemble: &[String]) -> String {
    let numbered = || ensemble.iter().zip(1..);
    let servers: Vec<String> = numbered().map(|(name, id)| format!("server.{id}={name}:2888:3888;2181")).collect();
    let service = |(name, id): (&String, i32)| {
        format!(
            "  {name}:\n    image: {ZOOKEEPER_IMAGE}\n    hostname: {name}\n    environment:\n      ZOO_MY_ID: {id}\n      \
             ZOO_SERVERS: \"{}\"\n      ZOO_INIT_LIMIT: 10\n      ZOO_SYNC_LIMIT: 5\n",
            servers.join(" ")
        )
    };
    numbered().map(service).collect()
}

/// What a node needs to know about its cluster.
struct Membership<'a> {
    cluster: Cluster,
    voters: String,
    /// The services of the ZooKeeper servers.
    ensemble: &'a [String],
}

/// Returns a node's service. Brokers get a port on the host. A broker that joins later doesn't start with the others.
fn node_service(server: &Server, membership: &Membership<'_>, port: Option<usize>, joins_later: bool) -> String {
    let Membership { cluster, ref voters, ensemble } = *membership;
    let name = service_name(server);
    let mut text = match ensemble {
        [] => format!("  {name}:\n    image: {IMAGE}\n"),
        _ => format!("  {name}:\n    image: {ZOOKEEPER_MODE_IMAGE}\n    depends_on: [{}]\n", ensemble.join(", ")),
    };
    text.extend(joins_later.then_some("    profiles: [later]\n"));
    text.extend(port.map(|port| format!("    ports:\n      - \"127.0.0.1:{port}:9092\"\n")));
    let is_controller = server.controller_listener().is_some();
    let by_role = |broker: &str, controller: &str| {
        let parts = [port.map(|_| broker), is_controller.then_some(controller)];
        parts.into_iter().flatten().collect::<Vec<_>>().join(",")
    };
    let listeners = ("listeners", by_role("INTERNAL://:19092,HOST://:9092", "CONTROLLER://:9093"));
    let mut configs = match ensemble {
        [] => vec![
            ("node.id", server.id().to_string()),
            ("process.roles", by_role("broker", "controller")),
            ("controller.quorum.voters", voters.to_owned()),
            ("controller.listener.names", "CONTROLLER".into()),
            listeners,
            ("listener.security.protocol.map", "CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,HOST:PLAINTEXT".into()),
        ],
        _ => vec![
            ("broker.id", server.id().to_string()),
            ("zookeeper.connect", ensemble.join(":2181,") + ":2181"),
            listeners,
            ("listener.security.protocol.map", "INTERNAL:PLAINTEXT,HOST:PLAINTEXT".into()),
        ],
    };
    if let Some(port) = port {
        configs.push(("advertised.listeners", format!("INTERNAL://{name}:19092,HOST://localhost:{port}")));
        configs.push(("inter.broker.listener.name", "INTERNAL".into()));
    }
    configs.extend(
        server.rack().filter(|_| !server.file().contains_key("broker.rack")).map(|it| ("broker.rack", it.into())),
    );
    text += "    environment:\n";
    if cluster == Cluster::Second {
        text += &format!("      CLUSTER_ID: {SECOND_CLUSTER_ID}\n");
    }
    for (name, value) in server.file().iter() {
        match is_omitted(name) {
            true => text += &comment("      #", &format!("Not exported (this file defines its own listeners): {name}")),
            false
                if matches!(&**name, "log.dirs" | "log.dir" | "metadata.log.dir")
                    && writable_dirs(value) != **value =>
            {
                text += &comment("      #", &format!("Moved, because the image's user can't create them: {value}"));
                configs.push((name, writable_dirs(value)));
            }
            false => configs.push((name, value.to_string())),
        }
    }
    for (name, value) in configs {
        let variable = name.replace('_', "__").replace('-', "___").replace('.', "_").to_uppercase();
        // Escape `$`, which Compose treats as a variable.
        text += &format!("      KAFKA_{variable}: {}\n", literal(&value.replace('$', "$$")));
    }
    text
}
