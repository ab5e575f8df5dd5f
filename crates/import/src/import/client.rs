//! Checks a client's properties, both on their own and against a cluster.

use super::checks::{address_suggestion, bootstrap_problem, config_number, config_value, parse_endpoints};
use super::node::{Node, Setting, parse_settings};
use super::{Report, comma_separated, pluralize};
use crate::client::{ConfigErrorKind, ConsumerSettings, ProducerSettings, ShareConfig};
use crate::sim::{ClusterSpec, NetworkLocation, is_loopback};
use std::cmp::Ordering::{Greater, Less};

/// Reports the problems that a client with these properties would have with the cluster in `spec`.
pub fn check_client(text: &str, spec: &ClusterSpec) -> Report {
    let mut report = Report::default();
    let client =
        Node { line: 1, settings: parse_settings(&super::without_code_fences(text), &mut report), ..Node::default() };
    check_configs(&client, &mut report);
    check_servers(&client, spec, &mut report);
    check_broker_limits(&client, spec, &mut report);
    check_pitfalls(&client, spec, &mut report);
    report.sorted_by_line()
}

fn check_configs(client: &Node, report: &mut Report) {
    let (mut producer, mut consumer) = (ProducerSettings::default(), ConsumerSettings::default());
    for Setting { name, value, line } in &client.settings {
        let results = [producer.set(name, value), consumer.set(name, value)];
        let errors: Vec<String> = results.into_iter().filter_map(|result| Some(result.err()?.0)).collect();
        let rejection = errors.iter().find(|error| !ConfigErrorKind::of(error).is_unknown());
        let is_class_config = name.ends_with("serializer") || name.ends_with(".class") || name.contains("schema");
        match rejection {
            _ if errors.len() < 2 => {}
            _ if is_class_config || rejection.is_some_and(|error| ConfigErrorKind::of(error).is_unsimulated()) => {
                report.note(
                    *line,
                    format!("{name} wasn't checked."),
                    "It configures a feature that isn't simulated.",
                    None,
                );
            }
            Some(error) => {
                let reason = format!("{}. The client won't start.", error.trim_end_matches('.'));
                report.warn(*line, format!("Kafka rejects this value for {name}."), &reason, None);
            }
            None if name.starts_with("zookeeper.") => {
                report.warn(*line, format!("{name} no longer exists."), "Use bootstrap.servers instead.", Some("8.3"));
            }
            None => {
                let suggestion = errors.iter().find_map(|error| match ConfigErrorKind::of(error) {
                    ConfigErrorKind::Unknown { suggestion } => suggestion,
                    _ => None,
                });
                let reason = suggestion.map_or("They ignore it.".into(), |suggestion| {
                    format!("They ignore it. Did you mean {suggestion}?")
                });
                report.warn(*line, format!("{name} isn't a config of Kafka's Java clients."), &reason, None);
            }
        }
    }
    let is_consumer = client.get("group.id").is_some();
    consumer.share.enabled = is_share_consumer(client);
    let names: Vec<_> = client.settings.iter().map(|setting| (setting.name.clone(), String::new())).collect();
    let share_error = ShareConfig::check_properties(&names).err().filter(|_| consumer.share.enabled);
    for error in [producer.validate().err(), share_error.or(consumer.validate().err()).filter(|_| is_consumer)]
        .into_iter()
        .flatten()
    {
        let line =
            client.settings.iter().find(|setting| error.0.contains(&setting.name)).map_or(1, |setting| setting.line);
        if !ConfigErrorKind::of(&error.0).is_unsimulated() {
            report.warn(line, "These configs conflict.".into(), &error.0, None);
        }
    }
}

fn is_share_consumer(client: &Node) -> bool {
    client.get("share.acknowledgement.mode").is_some() || client.get("share.acquire.mode").is_some()
}

fn check_servers(client: &Node, spec: &ClusterSpec, report: &mut Report) {
    let line = client.line_of("bootstrap.servers");
    if client.get("bootstrap.servers").is_none() {
        report.note(line, "bootstrap.servers is missing.".into(), "The application must set it some other way.", None);
    }
    for address in parse_endpoints(client.value("bootstrap.servers")) {
        let is_local = is_loopback(&address.host);
        let (location, problem) = if spec.has_listeners() {
            let from = if is_local || spec.route(NetworkLocation::Host, &address).is_ok() {
                NetworkLocation::Host
            } else {
                NetworkLocation::Docker
            };
            let location = if from == NetworkLocation::Host { " on the host" } else { " in a container" };
            (location, bootstrap_problem(spec, from, &address).map(|problem| problem + &address_suggestion(spec, from)))
        } else {
            let mut endpoints = spec.brokers.iter().map(|broker| &broker.listener);
            let listeners = comma_separated(endpoints.clone().take(5));
            let is_listening =
                endpoints.any(|it| *it == address || (it.port == address.port && is_local && is_loopback(&it.host)));
            ("", (!is_listening).then(|| format!("No broker is listening there. This cluster is at {listeners}.")))
        };
        if let Some(reason) = problem {
            report.warn(
                line,
                format!("A client{location} can't use {address} in bootstrap.servers."),
                &reason,
                Some("11.2"),
            );
        }
    }
    let uses_sasl = client.value("security.protocol").to_uppercase().starts_with("SASL");
    let mechanisms = spec.configs.iter().rfind(|(name, _)| name == "sasl.enabled.mechanisms").map(|(_, value)| value);
    let line = client.line_of("security.protocol");
    match mechanisms {
        None if uses_sasl => report.warn(
            line,
            "The client uses SASL, but this cluster doesn't.".into(),
            "The broker will reject the handshake.",
            None,
        ),
        Some(enabled) if !uses_sasl || !enabled.split(',').any(|it| it.trim() == client.value("sasl.mechanism")) => {
            let reason = format!("Set security.protocol to SASL_PLAINTEXT and sasl.mechanism to one of {enabled}.");
            report.warn(line, "The client's authentication settings don't match the cluster's.".into(), &reason, None);
        }
        _ => {}
    }
}

/// Warns about client settings that the brokers would reject.
fn check_broker_limits(client: &Node, spec: &ClusterSpec, report: &mut Report) {
    let bounds = [
        (
            "session.timeout.ms",
            Less,
            "group.min.session.timeout.ms",
            "The consumer won't be able to join its group.",
            "3.3",
        ),
        (
            "session.timeout.ms",
            Greater,
            "group.max.session.timeout.ms",
            "The consumer won't be able to join its group.",
            "3.3",
        ),
        ("transaction.timeout.ms", Greater, "transaction.max.timeout.ms", "Transactions won't work.", "10.1"),
        (
            "max.request.size",
            Greater,
            "message.max.bytes",
            "Brokers reject larger batches unless the topic has a higher limit.",
            "5.1",
        ),
    ];
    for (name, forbidden, bound_name, reason, lesson) in bounds {
        let (Ok(configured), bound) = (client.value(name).parse::<i64>(), config_number(spec, bound_name)) else {
            continue;
        };
        if configured.cmp(&bound) == forbidden {
            let side = if configured < bound { "below" } else { "above" };
            let message = format!("{name} is {configured}, {side} the brokers' {bound_name} of {bound}.");
            report.warn(client.line_of(name), message, reason, Some(lesson));
        }
    }
    let requirements = [
        ("group.id", "offsets.topic.replication.factor", "The consumer group will never start."),
        ("transactional.id", "transaction.state.log.replication.factor", "Transactions won't work."),
    ];
    for (name, factor, reason) in requirements.into_iter().filter(|(name, ..)| client.get(name).is_some()) {
        if config_number(spec, factor) > spec.brokers.len() as i64 {
            let message = format!(
                "{factor} is {}, but the cluster has only {}.",
                config_value(spec, factor),
                pluralize(spec.brokers.len(), "broker")
            );
            report.warn(client.line_of(name), message, reason, Some("11.1"));
        }
    }
}

/// Points out settings that are valid but often surprise people.
fn check_pitfalls(client: &Node, spec: &ClusterSpec, report: &mut Report) {
    let acks = client.value("acks");
    if acks == "0" || (acks == "1" && spec.brokers.len() > 1) {
        let reason = "Records can be lost without the producer seeing an error, regardless of min.insync.replicas. \
             Use acks=all.";
        report.warn(client.line_of("acks"), format!("acks is {acks}."), reason, Some("7.4"));
    }
    if client.value("enable.idempotence").eq_ignore_ascii_case("false") {
        let reason = "Retries can duplicate or reorder records.";
        report.warn(client.line_of("enable.idempotence"), "enable.idempotence is false.".into(), reason, Some("5.3"));
    }
    if client.get("group.id").is_some() && client.get("auto.offset.reset").is_none() && !is_share_consumer(client) {
        let reason = "A new group will skip everything that was written before it started.";
        report.note(client.line_of("group.id"), "auto.offset.reset defaults to latest.".into(), reason, Some("1.5"));
    }
    if client.value("partitioner").starts_with("consistent") {
        let reason = "Java and KafkaJS clients may send the same key to a different partition. Use murmur2_random to \
         match them.";
        report.warn(client.line_of("partitioner"), "librdkafka hashes keys with CRC-32.".into(), reason, Some("2.2"));
    }
}
