//! A world's cluster as a compose file for Apache's image.
//!
//! Each node is a service. Brokers have one listener for containers and one for the host, whatever the world's had. Kafka's
//! tools run in a container of their own, so that they work while a broker is down. A world with ZooKeeper gets a service for
//! each of its servers, and brokers of Kafka 3.9.

use super::comment;
use crate::base::Json;
use crate::server::Server;
use crate::sim::World;

const IMAGE: &str = "apache/kafka:4.1.1";

/// For ZooKeeper mode: Confluent's image of Kafka 3.9, because Apache's starts only in KRaft mode.
const ZOOKEEPER_MODE_IMAGE: &str = "confluentinc/cp-kafka:7.9.0";

const ZOOKEEPER_IMAGE: &str = "zookeeper:3.8.4";

/// The first broker's port on the host.
const FIRST_PORT: usize = 9092;

/// The configs that the file sets itself, and those of logins, which need a listener that it does not have.
fn is_left_out(name: &str) -> bool {
    ["listener", "sasl.", "controller.quorum.voters", "controller.quorum.bootstrap"].iter().any(|it| name.contains(it))
        || matches!(name, "node.id" | "broker.id" | "process.roles" | "zookeeper.connect")
}

/// The service of a node.
fn service(server: &Server) -> String {
    format!("{}-{}", if server.broker_listener().is_some() { "broker" } else { "controller" }, server.id())
}

/// Where containers find the brokers that are there from the start.
pub(super) fn bootstrap(world: &World) -> String {
    let brokers: Vec<String> = world.spec().brokers.iter().map(|it| format!("broker-{}:19092", it.id)).collect();
    brokers.join(",")
}

pub(super) fn file(world: &World) -> String {
    let spec = world.spec();
    let what = if spec.has_zookeeper() { "with ZooKeeper and Kafka 3.9" } else { "for Apache Kafka's own image" };
    let mut text = comment("#", &format!("The cluster of a Kafka Terrarium session, {what}."));
    text += &comment("#", &format!("Clients on the host use localhost:{FIRST_PORT}, containers {}.", bootstrap(world)));
    if spec.has_listeners() {
        text += &comment("#", "Not exported: the session's own listeners. These work on the host and in containers.");
    }
    if spec.has_dynamic_quorum {
        text += &comment("#", "Not exported: the dynamic quorum. The image starts a static one.");
    }
    let is_voter = |server: &Server| spec.voters().iter().any(|(id, _)| *id == server.id());
    let voters =
        world.servers().filter(|(_, it)| is_voter(it)).map(|(_, it)| format!("{}@{}:9093", it.id(), service(it)));
    let voters = voters.collect::<Vec<_>>().join(",");
    let ensemble: Vec<String> = world.zookeeper_servers().map(|(_, it)| format!("zookeeper-{}", it.id())).collect();
    text += "services:\n";
    text += &zookeeper(&ensemble);
    for (_, server) in world.servers().filter(|(_, it)| it.broker_listener().is_none() && is_voter(it)) {
        text += &node(server, (&voters, &ensemble), None, false);
    }
    for (index, (_, server)) in world.brokers().enumerate() {
        text += &node(server, (&voters, &ensemble), Some(FIRST_PORT + index), index >= spec.brokers.len());
    }
    text + &format!("  tools:\n    image: {IMAGE}\n    init: true\n    command: [\"sleep\", \"2147483647\"]\n")
}

/// The services of ZooKeeper's servers, with the limits that they have here.
fn zookeeper(ensemble: &[String]) -> String {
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

/// One service. A broker has a port on the host; one that joins later does not start with the others.
fn node(server: &Server, (voters, ensemble): (&str, &[String]), port: Option<usize>, joins_later: bool) -> String {
    let name = service(server);
    let mut text = match ensemble {
        [] => format!("  {name}:\n    image: {IMAGE}\n"),
        _ => format!("  {name}:\n    image: {ZOOKEEPER_MODE_IMAGE}\n    depends_on: [{}]\n", ensemble.join(", ")),
    };
    text.extend(joins_later.then_some("    profiles: [later]\n"));
    text.extend(port.map(|port| format!("    ports:\n      - \"127.0.0.1:{port}:9092\"\n")));
    let is_controller = server.controller_listener().is_some();
    let both = |broker: &str, controller: &str| {
        let parts = [port.map(|_| broker), is_controller.then_some(controller)];
        parts.into_iter().flatten().collect::<Vec<_>>().join(",")
    };
    let listeners = ("listeners", both("INTERNAL://:19092,HOST://:9092", "CONTROLLER://:9093"));
    let mut configs = match ensemble {
        [] => vec![
            ("node.id", server.id().to_string()),
            ("process.roles", both("broker", "controller")),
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
    for (name, value) in server.file().iter() {
        match is_left_out(name) {
            true => text += &comment("      #", &format!("Not exported (this file has listeners of its own): {name}")),
            false => configs.push((name, value.to_string())),
        }
    }
    for (name, value) in configs {
        let variable = name.replace('_', "__").replace('-', "___").replace('.', "_").to_uppercase();
        // A JSON string is one of YAML, too. Compose would take `$` for a variable.
        text += &format!("      KAFKA_{variable}: {}\n", Json::from(value.replace('$', "$$")));
    }
    text
}
