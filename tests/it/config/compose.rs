//! Tests reading Compose files as Compose does: syntax, networks, separate clusters, advice, and limits.

use crate::config::startup::{assert_messages, one_node, service};
use crate::config::{read, run};
use kafka_terrarium::cluster::config_defs::broker_configs;
use kafka_terrarium::import::{Imported, variables_in, variables_of};
use kafka_terrarium::script::Script;
use serde_json::{Value, json};

/// The output of `docker-compose config`. `compose.py`, in the same directory, generates it and describes the format.
const CONFIGS: &str = include_str!("../../config/vectors/compose.jsonl");

const MINIMAL_FILE: &str = "services:\n  kafka:\n    image: apache/kafka:4.1.1\n";

fn has_note(imported: &Imported, text: &str) -> bool {
    imported.report.notes.iter().any(|note| note.message.contains(text))
}

#[test]
fn a_file_is_read_as_compose_reads_it() {
    let mut mismatches = Vec::new();
    for line in CONFIGS.lines() {
        let case: Value = serde_json::from_str(line).expect(line);
        let stored = variables_of(case["dotenv"].as_str().expect(line));
        let variables = |name: &str| stored.iter().rfind(|it| it.0 == name).map(|it| it.1.clone());
        let imported =
            Imported::read("c.yml", &format!("{MINIMAL_FILE}{}", case["text"].as_str().expect(line)), &variables);
        let is_rejected = |it: &Imported| it.report.warnings.iter().any(|it| it.reason.contains("Docker Compose"));
        let result = imported.as_ref().ok().filter(|it| !is_rejected(it)).map(|imported| {
            let broker = Script::parse(&imported.script()).expect(line).spec.brokers.remove(0);
            json!({"rack": broker.rack.as_deref().unwrap_or_default(), "ports": broker.host_ports()})
        });
        if json!(result) != case["result"] {
            mismatches.push(format!("{line}\n  {result:?} {:?}", imported.err()));
        }
    }
    assert!(mismatches.is_empty() && CONFIGS.lines().count() > 150, "{}", mismatches.join("\n"));
}

#[test]
fn a_required_variable_rejects_the_file_with_its_message() {
    let report = read("c.yml", &one_node("", "KAFKA_NUM_PARTITIONS=${PARTS:?choose}")).report;
    assert_messages(&report, &["Required variable PARTS isn't set: choose."]);
    assert_eq!(report.warnings[0].reason, "Docker Compose rejects the whole file.");
}

#[test]
fn the_environment_overrides_the_dotenv_file_inside_its_values() {
    let variables = variables_in("HOST=a\nADDRESS=$HOST:1\n", &|name| (name == "HOST").then(|| "b".into()));
    assert_eq!(variables[1], ("ADDRESS".into(), "b:1".into()));
}

#[test]
fn a_value_can_continue_on_several_lines() {
    let file = |separator: &str| {
        let listeners = "KAFKA_LISTENERS=PLAINTEXT://:29092,APPS://:9092,CONTROLLER://:9093 \
            KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092,APPS://localhost:9092 \
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,APPS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT";
        let users = format!(
            "---\nservices:\n  kafka:\n    environment:\n      KAFKA_LISTENER_NAME_APPS_PLAIN_SASL_JAAS_CONFIG: |\n        \
             org.apache.kafka.common.security.plain.PlainLoginModule required{separator}user_shop=\"a\";\n"
        );
        read("c.yml", &(one_node("", listeners) + &users))
    };
    assert!(file(" ").script().contains("user_shop"));
    assert_eq!(file(" \\\n          "), file(" "));
    assert_messages(
        &file("\n        ").report,
        &["KAFKA_LISTENER_NAME_APPS_PLAIN_SASL_JAAS_CONFIG has several lines."],
    );
}

/// Every key, variable, and config must either change the script or be mentioned.
#[test]
fn nothing_is_dropped_silently() {
    let plain = read("c.yml", &one_node("", ""));
    let assert_noticed = |text: String, name: &str| {
        let imported = read("c.yml", &text);
        let mut findings = imported.report.warnings.iter().chain(&imported.report.notes);
        assert!(imported.script() != plain.script() || findings.any(|it| it.to_string().contains(name)), "{text}");
    };
    for (key, value) in [
        ("healthcheck", "{test: a}"),
        ("restart", "always"),
        ("extra_hosts", "['a:127.0.0.1']"),
        ("volumes", "['./a:/a']"),
        ("deploy", "{replicas: 1}"),
        ("scale", "2"),
        ("domainname", "a"),
        ("hostname", "a"),
        ("env_file", "a"),
        ("extends", "{file: a, service: b}"),
        ("colour", "red"),
    ] {
        assert_noticed(one_node(&format!("{key}: {value},"), ""), key);
    }
    for name in ["TZ", "CLUSTER_ID", "KAFKA_OPTS", "KAFKA_CFG_NUM_PARTITIONS", "KAFKA_CREATE_TOPICS"] {
        assert_noticed(one_node("", &format!("{name}=7")), name);
    }
    for name in broker_configs().iter().map(|key| key.name) {
        assert_noticed(one_node("", &format!("KAFKA_{}=7", name.to_uppercase().replace('.', "_"))), name);
    }
    let tool = "  tool: {image: a, command: 'kafka-topics --create --topic t --replica-assignment 1'}\n";
    assert_noticed(one_node("", "") + tool, "--replica-assignment");
}

#[test]
fn separate_clusters_are_checked_separately() {
    let base_variables = |name: &str, port: u16| {
        format!(
            "KAFKA_LISTENERS=IN://:29092,OUT://:{port} KAFKA_ADVERTISED_LISTENERS=IN://{name}:29092,OUT://localhost:{port} \
             KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=IN:PLAINTEXT,OUT:PLAINTEXT,CONTROLLER:PLAINTEXT \
             KAFKA_INTER_BROKER_LISTENER_NAME=IN KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 KAFKA_BROKER_ID=1"
        )
    };
    for mode in [
        "CLUSTER_ID=NAME KAFKA_PROCESS_ROLES=broker,controller KAFKA_CONTROLLER_QUORUM_VOTERS=1@NAME:9093",
        "CLUSTER_ID=same KAFKA_PROCESS_ROLES=broker,controller KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9093",
        "KAFKA_ZOOKEEPER_CONNECT=zk-NAME:2181",
        "KAFKA_ZOOKEEPER_CONNECT=zk-east:2181/NAME",
    ] {
        let node = |name: &str, port: u16, extra_variables: &str| {
            let mut variables =
                format!("{} {} {extra_variables}", base_variables(name, port), mode.replace("NAME", name));
            if mode.contains("ROLES") {
                variables = variables.replacen("IN://", "CONTROLLER://:9093,IN://", 1)
                    + " KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER";
            }
            service(name, "confluentinc/cp-kafka:7.9.0", &format!("ports: ['{port}:{port}'],"), &variables)
        };
        let others = "  zk-east: {image: zookeeper}\n  zk-west: {image: zookeeper}\n  mirror: {image: a, \
            environment: [A_BOOTSTRAP=east:29092, B_BOOTSTRAP=west:29092], \
            command: 'kafka-topics --bootstrap-server west:29092 --create --topic t'}\n";
        let file = |extra_variables: &str| {
            read(
                "c.yml",
                &format!("services:\n{}{}{others}", node("east", 9092, ""), node("west", 9192, extra_variables)),
            )
        };
        assert_messages(&file("").report, &[]);
        assert!(file("").summary.starts_with("1 broker, ") && !file("").summary.contains("topic"), "{mode}");
        assert!(has_note(&file(""), "These services belong to another cluster: west."), "{mode}");
        assert_messages(&file("KAFKA_NUM_PARTITON=1").report, &["num.partiton isn't a broker config."]);
    }
}

#[test]
fn services_reach_the_broker_as_they_do_in_docker() {
    let named = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092";
    for (listeners, keys, variable, works) in [
        ("", "network_mode: 'service:kafka',", "BOOTSTRAP=localhost:9092", true),
        ("", "network_mode: host,", "BOOTSTRAP=localhost:9092", true),
        ("", "", "BOOTSTRAP=localhost:9092", false),
        (named, "links: ['kafka:broker'],", "BOOTSTRAP=broker:9092", true),
        (named, "links: ['kafka:broker'],", "BOOTSTRAP=broker:9093", false),
        (named, "", "BOOTSTRAP=broker:9092", false),
        (named, "extra_hosts: ['broker:host-gateway'],", "BOOTSTRAP=broker:9092", true),
        (named, "networks: [inner],", "BOOTSTRAP=kafka:9092", false),
        (named, "", "MQTT_BROKER=queue:1883", true),
        (named, "", "CELERY_BROKER_URL=redis://localhost:6379", true),
    ] {
        let text = one_node("", listeners)
            + &service("app", "app", keys, variable)
            + "  queue: {image: a}\nnetworks: {inner: }\n";
        let warnings = read("c.yml", &text).report.warnings;
        assert_eq!(warnings.iter().all(|it| !it.message.starts_with("app can't")), works, "{text}{warnings:#?}");
        assert!(!works || listeners == named || warnings.is_empty(), "{warnings:#?}");
    }
    let port_conflict = one_node("", "") + "  web: {image: a, ports: ['9092:80']}\n";
    assert_messages(&read("c.yml", &port_conflict).report, &["Host port 9092 is published twice."]);
}

#[test]
fn only_active_brokers_are_imported() {
    let text = one_node("profiles: [a],", "") + "  spare: {image: apache/kafka, profiles: [b], ports: ['9092:9092']}\n";
    let imported = read("c.yml", &text);
    assert_messages(&imported.report, &[]);
    assert!(has_note(&imported, "activates the profile a") && has_note(&imported, "inactive profiles: spare."));
    let chosen = Imported::read("c.yml", &text, &|_| Some("b".into())).expect("a cluster");
    assert!(chosen.script().contains("--container spare"));
    let without = Imported::read("c.yml", "services:\n  db: {image: a, profiles: [a]}\n", &|_| None);
    assert!(without.expect_err("no broker").message.starts_with("cannot find a broker among the services (db)"));
    // This service shares the broker's environment, but only prepares its files.
    let setup = one_node("", "") + "  setup: {extends: kafka, ports: !reset [], command: /setup.sh}\n";
    assert_eq!(read("c.yml", &setup).script(), read("c.yml", &one_node("", "")).script());
}

#[test]
fn following_the_advice_for_the_host_keeps_containers_working() {
    let node = |id: u16, keys: &str, extra_variables: &str| {
        let variables = format!(
            "KAFKA_BROKER_ID={id} KAFKA_ZOOKEEPER_CONNECT=zk:2181 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 \
             KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://k{id}:9092 {extra_variables}"
        );
        service(&format!("k{id}"), "confluentinc/cp-kafka:7.9.0", keys, &variables)
    };
    for (brokers, app) in [(1, "  app: {image: a, environment: [BOOTSTRAP=k1:9092]}\n"), (2, "")] {
        let file = |nodes: String| read("c.yml", &format!("services:\n{nodes}  zk: {{image: zookeeper}}\n{app}"));
        let before = file((1..=brokers).map(|id| node(id, &format!("ports: ['{}:9092'],", 9091 + id), "")).collect());
        assert_eq!(before.report.warnings.len(), usize::from(brokers));
        let fixed = (1..).zip(&before.report.warnings).map(|(id, warning)| {
            let values: Vec<&str> = warning.reason.split('`').skip(1).step_by(2).collect();
            let [port, listeners, advertised, map] = values[..] else { panic!("{warning}") };
            let more = format!(
                "KAFKA_LISTENERS={listeners} KAFKA_ADVERTISED_LISTENERS={advertised} KAFKA_LISTENER_SECURITY_PROTOCOL_MAP={map}"
            );
            node(id, &format!("ports: ['{}:9092', '{port}'],", 9091 + id), &more)
        });
        let after = file(fixed.collect());
        assert_messages(&after.report, &[]);
        run(&format!(
            "{}producer a --topic t --in host\nproducer b --topic t --in docker\nsend a value=1\nsend b value=2
run until acked(a) = 1 and acked(b) = 1 within 10s",
            after.script()
        ));
    }
    // Nothing else uses this listener, so it can simply be changed.
    let alone = read("c.yml", &one_node("", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092")).report;
    assert!(alone.warnings[0].reason.ends_with("Set this listener to localhost:9092 in advertised.listeners."));
}

#[test]
fn kubernetes_files_are_recognized() {
    let pool = "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaNodePool\nspec: {replicas: 5, roles: [broker]}\n";
    for (text, kind, brokers) in [
        (&*format!("{pool}---\n{}", pool.replace("broker", "controller")), "a Strimzi resource", 5),
        ("apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nspec:\n  kafka:\n    listeners: []\n", "a Strimzi resource", 3),
        ("apiVersion: apps/v1\nkind: StatefulSet\n", "a Kubernetes resource", 3),
        ("controller:\n  replicaCount: 1\nlisteners:\n  client: {}\n", "Helm values", 1),
        ("apiVersion: v1\nreplicas: {{ .Values.count }}\n", "a Helm template", 3),
    ] {
        for name in ["kafka.yaml", "pasted text"] {
            let message = Imported::read(name, text, &|_| None).expect_err(text).message;
            assert!(message.starts_with(&format!("cannot import {kind}: Kubernetes isn't supported")), "{message}");
            assert!(message.contains(&format!("`cluster --brokers {brokers}`")), "{message}");
        }
    }
}

#[test]
#[ignore = "CI tier"]
fn a_file_that_expands_too_far_is_rejected() {
    let repeat = |text: &str, times: usize| vec![text; times].join(",");
    let keys = |n: usize| (0..n).map(|i| format!("k{i}: 1")).collect::<Vec<_>>().join(",");
    let doubling: String = (1..60).map(|i| format!("x-{i}: &a{i} [*a{0}, *a{0}]\n", i - 1)).collect();
    let copies: String = (0..99).map(|i| format!("  s{i}: {{extends: kafka}}\n")).collect();
    let long = "x".repeat(120_000);
    for (text, start) in [
        (
            format!("x-s: &s {long}\n{MINIMAL_FILE}    command: [{}]\n", repeat("*s", 40_000)),
            "cannot import a file that's larger",
        ),
        (format!("x-m: &m {{{}}}\n{MINIMAL_FILE}", keys(12_000)), "cannot import a list or map with more than 1000"),
        (
            format!("x-m: &m {{{}}}\nx-n: [{}]\n{MINIMAL_FILE}", keys(900), repeat("{<<: *m}", 20_000)),
            "cannot import a file that's larger",
        ),
        (format!("x-0: &a0 a\n{doubling}{MINIMAL_FILE}"), "cannot import a file that's larger"),
        (format!("{MINIMAL_FILE}    hostname: {long}\n{copies}"), "cannot import a file that's larger"),
        (format!("{MINIMAL_FILE}    hostname: {}\n", "$LONG".repeat(40_000)), "cannot import a file that's larger"),
    ] {
        let message = Imported::read("c.yml", &text, &|_| Some(long.clone())).expect_err(start).message;
        assert!(message.starts_with(start), "{message}");
    }
    let doubled = variables_of(&format!("A=a\n{}", "A=$A$A\n".repeat(100)));
    assert!(doubled.iter().map(|it| it.1.len()).sum::<usize>() < 10_000_000);
    let unknown: String = (0..900).map(|i| format!("KAFKA_UNKNOWN_{i}=1 ")).collect();
    let warnings = read("c.yml", &one_node("", &unknown)).report.warnings;
    assert_eq!((warnings.len(), &*warnings[100].message), (101, "There's more to report."));
}
