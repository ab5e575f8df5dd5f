//! A client's properties, checked by themselves and against a cluster.

use super::checks::{better_address, endpoints, number, trouble_at, value};
use super::node::{Node, Setting, settings_of};
use super::{Report, count, listed};
use crate::client::{ConsumerConfig, ProducerConfig};
use crate::sim::{ClusterSpec, Place, is_loopback};

/// How the message begins when a client has no config of a name.
const UNKNOWN: &str = "Kafka has no config ";

/// What will go wrong for a client with these properties in a cluster that is set up so.
pub fn check_client(text: &str, spec: &ClusterSpec) -> Report {
    let mut report = Report::default();
    let client = Node { line: 1, settings: settings_of(&super::plain(text), &mut report), ..Node::default() };
    by_themselves(&client, &mut report);
    servers(&client, spec, &mut report);
    limits(&client, spec, &mut report);
    habits(&client, spec, &mut report);
    report.in_order()
}

fn by_themselves(client: &Node, report: &mut Report) {
    let (mut producer, mut consumer) = (ProducerConfig::default(), ConsumerConfig::default());
    for Setting { name, value, line } in &client.settings {
        let results = [producer.set(name, value), consumer.set(name, value)];
        let errors: Vec<String> = results.into_iter().filter_map(|result| Some(result.err()?.0)).collect();
        let refusal = errors.iter().find(|error| !error.starts_with(UNKNOWN));
        let is_of_a_class = name.ends_with("serializer") || name.ends_with(".class") || name.contains("schema");
        match refusal {
            _ if errors.len() < 2 => {}
            _ if is_of_a_class || refusal.is_some_and(|error| error.contains("not built")) => {
                report.note(
                    *line,
                    format!("{name} is not checked."),
                    "It is about something that is not simulated.",
                    None,
                );
            }
            Some(why) => {
                let reason = format!("{}. The client does not start so.", why.trim_end_matches('.'));
                report.warn(*line, format!("Kafka refuses this value of {name}."), &reason, None);
            }
            None if name.starts_with("zookeeper.") => {
                report.warn(*line, format!("{name} no longer exists."), "Clients use bootstrap.servers.", Some("8.3"));
            }
            None => {
                let near = errors.iter().find_map(|error| error.split_once("; did you mean "));
                let reason =
                    near.map_or("They ignore it.".into(), |(_, near)| format!("They ignore it. Did you mean {near}"));
                report.warn(*line, format!("Kafka's Java clients have no config {name}."), &reason, None);
            }
        }
    }
    let is_consumer = client.get("group.id").is_some();
    for why in [producer.validate().err(), consumer.validate().err().filter(|_| is_consumer)].into_iter().flatten() {
        let line =
            client.settings.iter().find(|setting| why.0.contains(&setting.name)).map_or(1, |setting| setting.line);
        if !why.0.contains("not built") {
            report.warn(line, "These configs do not go together.".into(), &why.0, None);
        }
    }
}

fn servers(client: &Node, spec: &ClusterSpec, report: &mut Report) {
    let line = client.line_of("bootstrap.servers");
    if client.get("bootstrap.servers").is_none() {
        report.note(line, "bootstrap.servers is missing.".into(), "The client must get it in another way.", None);
    }
    for address in endpoints(client.value("bootstrap.servers")) {
        let is_local = is_loopback(&address.host);
        let (place, trouble) = if spec.has_listeners() {
            let from = if is_local || spec.route(Place::Host, &address).is_ok() { Place::Host } else { Place::Docker };
            let place = if from == Place::Host { " on the host" } else { " in a container" };
            (place, trouble_at(spec, from, &address).map(|why| why + &better_address(spec, from)))
        } else {
            let mut all = spec.brokers.iter().map(|broker| &broker.listener);
            let listeners = listed(all.clone().take(5));
            let is_there =
                all.any(|it| *it == address || (it.port == address.port && is_local && is_loopback(&it.host)));
            ("", (!is_there).then(|| format!("No broker listens there. This cluster is at {listeners}.")))
        };
        if let Some(reason) = trouble {
            report.warn(
                line,
                format!("A client{place} cannot use bootstrap.servers {address}."),
                &reason,
                Some("11.2"),
            );
        }
    }
    let logs_in = client.value("security.protocol").to_uppercase().starts_with("SASL");
    let mechanisms = spec.configs.iter().rfind(|(name, _)| name == "sasl.enabled.mechanisms").map(|(_, value)| value);
    let line = client.line_of("security.protocol");
    match mechanisms {
        None if logs_in => report.warn(
            line,
            "The client logs in, and this cluster has no logins.".into(),
            "The broker refuses the handshake.",
            None,
        ),
        Some(all) if !logs_in || !all.split(',').any(|it| it.trim() == client.value("sasl.mechanism")) => {
            let reason = format!("Set security.protocol=SASL_PLAINTEXT, and sasl.mechanism to one of {all}.");
            report.warn(line, "The client does not log in as this cluster demands.".into(), &reason, None);
        }
        _ => {}
    }
}

/// What the brokers refuse.
fn limits(client: &Node, spec: &ClusterSpec, report: &mut Report) {
    let bounds = [
        ("session.timeout.ms", "below", "group.min.session.timeout.ms", "The consumer cannot join its group.", "3.3"),
        ("session.timeout.ms", "above", "group.max.session.timeout.ms", "The consumer cannot join its group.", "3.3"),
        ("transaction.timeout.ms", "above", "transaction.max.timeout.ms", "No transaction begins.", "10.1"),
        (
            "max.request.size",
            "above",
            "message.max.bytes",
            "Brokers refuse larger batches, unless the topic allows more.",
            "5.1",
        ),
    ];
    for (name, side, bound_name, reason, lesson) in bounds {
        let (Ok(given), bound) = (client.value(name).parse::<i64>(), number(spec, bound_name)) else { continue };
        if (side == "below" && given < bound) || (side == "above" && given > bound) {
            let message = format!("{name} is {given}, {side} the brokers' {bound_name} of {bound}.");
            report.warn(client.line_of(name), message, reason, Some(lesson));
        }
    }
    let needs = [
        ("group.id", "offsets.topic.replication.factor", "The group never starts."),
        ("transactional.id", "transaction.state.log.replication.factor", "No transaction begins."),
    ];
    for (name, factor, reason) in needs.into_iter().filter(|(name, ..)| client.get(name).is_some()) {
        if number(spec, factor) > spec.brokers.len() as i64 {
            let message = format!(
                "{factor} is {}, and the cluster has {}.",
                value(spec, factor),
                count(spec.brokers.len(), "broker")
            );
            report.warn(client.line_of(name), message, reason, Some("11.1"));
        }
    }
}

/// What works, and surprises.
fn habits(client: &Node, spec: &ClusterSpec, report: &mut Report) {
    let acks = client.value("acks");
    if acks == "0" || (acks == "1" && spec.brokers.len() > 1) {
        let reason =
            "Records can be lost though the producer saw no error, whatever min.insync.replicas is. Use acks=all.";
        report.warn(client.line_of("acks"), format!("acks is {acks}."), reason, Some("7.4"));
    }
    if client.value("enable.idempotence").eq_ignore_ascii_case("false") {
        let reason = "A retry can then write a record twice, or out of order.";
        report.warn(client.line_of("enable.idempotence"), "enable.idempotence is false.".into(), reason, Some("5.3"));
    }
    if client.get("group.id").is_some() && client.get("auto.offset.reset").is_none() {
        let reason = "A new group then skips all that was written before it started.";
        report.note(client.line_of("group.id"), "auto.offset.reset is latest by default.".into(), reason, Some("1.5"));
    }
    if client.value("partitioner").starts_with("consistent") {
        let reason = "Java and KafkaJS put the same key into another partition. murmur2_random agrees with them.";
        report.warn(client.line_of("partitioner"), "librdkafka hashes keys with CRC-32.".into(), reason, Some("11.3"));
    }
}
