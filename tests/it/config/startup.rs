//! Tests whether the import knows which nodes won't start: Kafka's own validation, and the images' start scripts.

use crate::config::import::assert_warns;
use crate::config::read;
use kafka_terrarium::import::{Imported, Report};

/// Real Kafka's verdicts. `Startup.java`, in the same directory, generates them and describes the format.
const VERDICTS: &str = include_str!("../../config/vectors/startup.txt");

/// Parts of Kafka's errors, and of the warnings that correspond to them. The first match counts.
const WORDING: &[(&str, &str)] = &[
    ("9092 CONTROLLER", "Kafka expects NAME://host:port"),
    ("Unable to parse", "Kafka expects NAME://host:port"),
    ("No security protocol", "has no protocol for"),
    ("not found in listener.security.protocol.map", "has no protocol for"),
    ("must not be included in the set of voters", "but it isn't a controller"),
    ("must be included in the set of voters", "is missing from controller.quorum.voters"),
    ("either controller.quorum.bootstrap.servers", "controller.quorum.voters is missing"),
    ("Failed to parse", "in controller.quorum."),
    ("in the form", "in controller.quorum."),
    ("port out of range", "in controller.quorum."),
    ("same value as `broker.id`", ".id"),
    ("node.id", "node.id"),
    ("different port", "have the same port"),
    ("on the same port", "have the same port"),
    ("different name", "twice"),
    ("subset of the ones", "but not in listeners"),
    ("nonroutable", "is advertised as 0.0.0.0"),
    ("at least one broker advertised", "has no advertised listener"),
    ("must be a listener name defined", "isn't advertised"),
    ("Only one of", "are both set"),
    ("must only contain KRaft controller", "isn't a controller listener"),
    ("must not contain a value appearing", "but this node isn't a controller"),
    ("appearing in the 'listeners'", "isn't in listeners"),
    ("must be empty when not running", "is set in ZooKeeper mode"),
    ("explicitly set inter.broker", "is a controller listener"),
    ("zookeeper.connect", "zookeeper.connect is missing"),
];

/// Returns the warnings that say that Kafka itself won't start.
fn rejections(report: &Report) -> Vec<String> {
    let warnings = report.warnings.iter().map(ToString::to_string);
    warnings.filter(|it| it.contains("won't start") && !it.contains("start script")).collect()
}

#[test]
#[ignore = "CI tier"]
fn a_node_is_rejected_exactly_when_kafka_rejects_it() {
    let (mut bases, mut verdicts, mut mismatches) = (Vec::new(), Vec::new(), Vec::new());
    let mut counts = [0, 0];
    for line in VERDICTS.lines() {
        let (kind, rest) = line.split_once(' ').expect(line);
        let case: Vec<&str> = rest.splitn(3, ' ').collect();
        match kind {
            "base" => bases.push(rest.split_once('|').expect(line)),
            "verdict" => verdicts.push(rest.split_once(' ').expect(line).1),
            _ => {
                let (base, edits) = case[2].split_once('|').expect(line);
                let mut settings: Vec<(&str, &str)> = Vec::new();
                for edit in bases.iter().find(|it| it.0 == base).expect(line).1.split('|').chain(edits.split('|')) {
                    settings.retain(|(name, _)| Some(*name) != edit.split('=').next());
                    settings.extend(edit.split_once('='));
                }
                for (version, verdict) in [("4.1.1", case[0]), ("3.9.1", case[1])] {
                    let verdict = verdicts[verdict.parse::<usize>().expect(line)];
                    // Kafka reports only its first error, so compare the wording only if there's a single cause.
                    let is_simple = !edits.contains('|') && !edits.starts_with("process.roles");
                    let wording = WORDING.iter().find(|it| is_simple && verdict.contains(it.0)).map_or("", |it| it.1);
                    for (has_roles, report) in reports(version, &settings) {
                        // An empty process.roles passes Kafka 4's validation, but such a node can't be formatted.
                        let is_valid = verdict == "ok" && (has_roles || version == "3.9.1");
                        let wording = if has_roles || version == "3.9.1" { wording } else { "" };
                        let found = rejections(&report);
                        counts[usize::from(is_valid)] += 1;
                        if if is_valid { !found.is_empty() } else { !found.iter().any(|it| it.contains(wording)) } {
                            mismatches.push(format!("{version} {}: {verdict}: {found:?}", case[2]));
                        }
                    }
                }
            }
        }
    }
    assert!(
        mismatches.is_empty(),
        "{} wrong:\n{}",
        mismatches.len(),
        mismatches[..mismatches.len().min(60)].join("\n")
    );
    assert!(counts[0] > 4_000 && counts[1] > 1_000, "{counts:?}");
}

/// Imports a node in every form that gives this version of Kafka exactly these settings. Also returns whether it has
/// roles.
fn reports(version: &str, settings: &[(&str, &str)]) -> Vec<(bool, Report)> {
    let value = |name: &str| settings.iter().find(|it| it.0 == name).map_or("", |it| it.1);
    let (roles, mut reports) = (value("process.roles"), Vec::new());
    let is_zookeeper = roles.is_empty() && !value("zookeeper.connect").is_empty();
    if roles != "controller" && is_zookeeper == (version == "3.9.1") {
        let text: String = settings.iter().map(|(name, value)| format!("{name}={value}\n")).collect();
        reports.push(read("server.properties", &text).report);
    }
    // Otherwise, the image would derive the listeners.
    if !value("listeners").is_empty() || value("advertised.listeners").is_empty() || roles == "controller" {
        let variable =
            |(name, value): &(&str, &str)| format!("KAFKA_{}: '{value}', ", name.to_uppercase().replace('.', "_"));
        let environment: String = settings.iter().map(variable).collect();
        let spare = if roles == "controller" { "  spare: {image: apache/kafka}\n" } else { "" };
        let text =
            format!("services:\n  kafka: {{image: 'apache/kafka:{version}', environment: {{{environment}}}}}\n{spare}");
        reports.push(read("c.yml", &text).report);
    }
    reports.into_iter().map(|report| (!roles.is_empty(), report)).collect()
}

const KRAFT: &str = "KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER \
    KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka:9093 KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093 \
    KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1";

const ZOOKEEPER: &str = "KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092 \
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1";

/// Returns a service with space-separated variables. A later variable overrides an earlier one, and a name without a
/// value removes it.
pub(super) fn service(name: &str, image: &str, keys: &str, variables: &str) -> String {
    let variables: Vec<String> = variables.split_whitespace().map(|it| format!("'{it}'")).collect();
    format!("  {name}: {{image: '{image}', {keys} environment: [{}]}}\n", variables.join(", "))
}

/// Returns a file with one valid combined node, with these extra keys and variables.
pub(super) fn one_node(keys: &str, variables: &str) -> String {
    let keys = format!("ports: ['9092:9092'], {keys}");
    format!("services:\n{}", service("kafka", "apache/kafka:4.1.1", &keys, &format!("{KRAFT} {variables}")))
}

fn import_with_image(image: &str, variables: &str) -> Imported {
    let kafka = service("kafka", image, "ports: ['9092:9092'],", variables);
    read("c.yml", &format!("services:\n{kafka}  zookeeper: {{image: zookeeper}}\n"))
}

#[track_caller]
pub(super) fn assert_messages(report: &Report, expected: &[&str]) {
    let messages: Vec<&str> = report.warnings.iter().map(|it| &*it.message).collect();
    assert_eq!(messages, expected, "{:#?}", report.warnings);
}

#[test]
fn each_start_script_has_its_own_requirements() {
    let (apache, confluent) = ("apache/kafka:4.1.1", "confluentinc/cp-kafka:7.9.0");
    let bitnami = &*KRAFT.replace("KAFKA_", "KAFKA_CFG_");
    let secured = "KAFKA_LISTENERS=SASL_SSL://:9092,CONTROLLER://:9093 KAFKA_ADVERTISED_LISTENERS=SASL_SSL://localhost:9092 \
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT KAFKA_INTER_BROKER_LISTENER_NAME=SASL_SSL \
        KAFKA_SSL_KEYSTORE_FILENAME=a KAFKA_SSL_KEY_CREDENTIALS=b";
    let wildcard_listeners = "KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://0.0.0.0:9093";
    let cases: [(&str, &str, &str, &[&str]); 21] = [
        (confluent, KRAFT, "", &["Confluent's image requires CLUSTER_ID in KRaft mode."]),
        (confluent, KRAFT, "CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk", &[]),
        ("confluentinc/cp-kafka:7.3.3", KRAFT, "", &["Confluent's image doesn't support KRaft before version 7.4."]),
        (confluent, ZOOKEEPER, "", &[]),
        ("confluentinc/cp-kafka:6.2.0", ZOOKEEPER, "KAFKA_PORT=9092", &["Confluent's image rejects KAFKA_PORT."]),
        ("confluentinc/confluent-local:7.9.0", "", "", &[]),
        ("apache/kafka:3.9.1", ZOOKEEPER, "", &["Apache's image only supports KRaft, not ZooKeeper."]),
        (apache, KRAFT, "KAFKA_LISTENERS", &["Controller listener CONTROLLER isn't in listeners."]),
        (
            apache,
            KRAFT,
            "KAFKA_CONTROLLER_QUORUM_VOTERS KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=kafka:9093",
            &["Apache's image can't format a controller without controller.quorum.voters."],
        ),
        (
            apache,
            KRAFT,
            secured,
            &[
                "Apache's image requires KAFKA_SSL_KEYSTORE_CREDENTIALS if a listener's name ends in SSL.",
                "Apache's image requires KAFKA_OPTS if a listener's name contains SASL_.",
            ],
        ),
        (apache, "", "KAFKA_HEAP_OPTS=-Xmx1G", &[]),
        ("apache/kafka:3.9.0", KRAFT, wildcard_listeners, &["Kafka 3.9.0 advertises CONTROLLER as 0.0.0.0."]),
        ("apache/kafka:3.9.1", KRAFT, wildcard_listeners, &[]),
        (
            "apache/kafka:3.8.0",
            KRAFT,
            "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,CONTROLLER://kafka:9093",
            &["Controller listener CONTROLLER is in advertised.listeners."],
        ),
        (
            "wurstmeister/kafka",
            ZOOKEEPER,
            "",
            &["wurstmeister's image requires KAFKA_LISTENERS with KAFKA_ADVERTISED_LISTENERS."],
        ),
        (
            "wurstmeister/kafka",
            ZOOKEEPER,
            "KAFKA_ADVERTISED_LISTENERS KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9092 KAFKA_ADVERTISED_HOST_NAME=localhost",
            &[],
        ),
        (
            "bitnami/kafka:2.8.1",
            ZOOKEEPER,
            "",
            &["Bitnami's image requires ALLOW_PLAINTEXT_LISTENER for a PLAINTEXT listener."],
        ),
        (
            "bitnami/kafka:3.7",
            bitnami,
            "KAFKA_CFG_ZOOKEEPER_CONNECT=zookeeper:2181",
            &["Bitnami's image rejects zookeeper.connect in KRaft mode."],
        ),
        (
            "bitnami/kafka:3.7",
            bitnami,
            "KAFKA_CFG_NODE_ID KAFKA_BROKER_ID=1",
            &["Bitnami's image requires KAFKA_CFG_NODE_ID in KRaft mode."],
        ),
        ("debezium/kafka:2.7", "", "ZOOKEEPER_CONNECT=zookeeper:2181 ADVERTISED_HOST_NAME=localhost", &[]),
        ("debezium/kafka:2.7", "", "ADVERTISED_HOST_NAME=localhost", &["ZooKeeper isn't listening at 0.0.0.0."]),
    ];
    for (image, base, extra_variables, expected) in cases {
        println!("{image} {extra_variables}");
        assert_messages(&import_with_image(image, &format!("{base} {extra_variables}")).report, expected);
    }
    let dropped = import_with_image(apache, "KAFKA_JMX_PORT=9999").report.warnings;
    assert!(
        dropped[0].message.contains("drops its default configs") && dropped[1].message == "process.roles is missing."
    );
}

#[test]
fn a_command_that_may_change_the_settings_turns_a_rejection_into_a_note() {
    let keys = "ports: ['9092:9092'], command: 'sh -c \"/patch.sh && /etc/confluent/docker/run\"',";
    let report =
        read("c.yml", &format!("services:\n{}", service("kafka", "confluentinc/cp-kafka:7.3.3", keys, KRAFT))).report;
    assert_warns(&report, &[(2, "The command for kafka was ignored.", None)]);
    assert!(report.notes.iter().any(|it| it.message.contains("7.4") && it.reason.contains("unless")), "{report:#?}");
}

#[test]
fn bitnami_accepts_older_variable_names() {
    let old = "KAFKA_AUTO_CREATE_TOPICS_ENABLE=false KAFKA_MAX_MESSAGE_BYTES=5000000 KAFKA_CFG_MESSAGE_MAX_BYTES=7 \
        KAFKA_SEGMENT_BYTES=2000000";
    let imported = import_with_image("bitnami/kafka:3.7", &format!("{} {old}", KRAFT.replace("KAFKA_", "KAFKA_CFG_")));
    assert_messages(&imported.report, &[]);
    for config in ["auto.create.topics.enable=false", "message.max.bytes=5000000", "log.segment.bytes=2000000"] {
        assert!(imported.script().contains(config), "{config}");
    }
}

#[test]
fn debezium_takes_ids_and_roles_from_its_own_variables() {
    let node = |id: u32| {
        let variables =
            format!("NODE_ID={id} KAFKA_CONTROLLER_QUORUM_VOTERS=7@n7:9093,8@n8:9093,9@n9:9093 CREATE_TOPICS=t:1:3");
        service(&format!("n{id}"), "debezium/kafka:3.2", "", &variables)
    };
    let imported = read("c.yml", &format!("services:\n{}{}{}  app: {{image: app}}\n", node(7), node(8), node(9)));
    assert_messages(&imported.report, &[]);
    crate::config::run(&format!("{}expect isr(t-0) = {{7,8,9}}", imported.script()));
}

#[test]
fn the_nodes_of_a_cluster_must_agree() {
    let broker = "KAFKA_NODE_ID=2 KAFKA_PROCESS_ROLES=broker KAFKA_LISTENERS=PLAINTEXT://:9092 \
        KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://second:9092";
    let voters = "controller.quorum.voters lists";
    for (keys, extra_variables, expected) in [
        ("", "", String::new()),
        ("", "CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk", "The nodes have different cluster IDs.".into()),
        (
            "",
            "KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka:9094",
            format!("{voters} kafka:9094, but kafka has its controller listener on port 9093."),
        ),
        (
            "",
            "KAFKA_CONTROLLER_QUORUM_VOTERS=3@kafka:9093",
            format!("{voters} kafka:9093, but kafka has a different ID."),
        ),
        (
            "",
            "KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafak:9093",
            format!("{voters} kafak, which isn't a controller's container."),
        ),
        ("networks: [inner],", "", format!("{voters} kafka:9093, but kafka is on a different network.")),
    ] {
        let first =
            service("kafka", "apache/kafka", "", &format!("{KRAFT} KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092"));
        let second = service("second", "apache/kafka", keys, &format!("{KRAFT} {broker} {extra_variables}"));
        let imported =
            read("c.yml", &format!("services:\n{first}{second}  app: {{image: app}}\nnetworks: {{inner: }}\n"));
        assert!(imported.summary.starts_with("2 brokers"), "{extra_variables}");
        assert_messages(&imported.report, &Vec::from_iter(Some(&*expected).filter(|it| !it.is_empty())));
    }
}
