//! The clients, the scenarios, and which clients support which scenarios.

use super::install::{self, Client};
use super::suites::{self, Suite};

/// A test that a client runs against its own cluster.
pub struct Scenario {
    pub name: &'static str,
    /// The description for the table in the docs.
    pub description: &'static str,
}

/// The default cluster: three brokers, a three-partition topic to read, a one-partition topic to write to during
/// faults, and a topic to copy into.
const CLUSTER: &str = "\
cluster --brokers 3 --set group.initial.rebalance.delay.ms=0
kafka-topics.sh --create --topic ready --partitions 3 --replication-factor 3
kafka-topics.sh --create --topic faulty --partitions 1 --replication-factor 3
kafka-topics.sh --create --topic copied --partitions 3 --replication-factor 3
";

/// The cluster for the login scenario. alice is allowed to write, and bob isn't.
const LOGIN_CLUSTER: &str = "\
cluster --brokers 3 --set sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512 --set super.users=User:ANONYMOUS \
    --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer \
    --set 'listener.name.sasl_plaintext.plain.sasl.jaas.config=\
    org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=secret user_bob=secret;'
kafka-configs.sh --alter --user alice --add-config SCRAM-SHA-256=[password=secret]
kafka-configs.sh --alter --user alice --add-config SCRAM-SHA-512=[password=secret]
kafka-topics.sh --create --topic guarded --partitions 1 --replication-factor 3
kafka-acls.sh --add --allow-principal User:alice --producer --topic guarded
kafka-acls.sh --add --allow-principal User:bob --operation Describe --topic guarded
run 1s
";

/// The cluster for the share group scenarios: a one-partition topic, and a group with a dead-letter queue.
const SHARE_CLUSTER: &str = "\
cluster --brokers 3 --set share.coordinator.state.topic.num.partitions=1
kafka-topics.sh --create --topic faulty --partitions 1 --replication-factor 3
kafka-topics.sh --create --topic dlq.faulty --replication-factor 3 --config errors.deadletterqueue.group.enable=true
kafka-configs.sh --alter --group g --add-config share.auto.offset.reset=earliest,share.record.lock.duration.ms=15000,\
    errors.deadletterqueue.topic.name=dlq.faulty,errors.deadletterqueue.copy.record.enable=true
";

/// Returns the script that sets up a scenario's cluster.
pub fn script(scenario: &Scenario) -> String {
    let cluster = match scenario.name {
        "login" => LOGIN_CLUSTER,
        name if name.starts_with("share-") => SHARE_CLUSTER,
        _ => CLUSTER,
    };
    format!("> # {}\n{cluster}", scenario.name)
}

const fn scenario(name: &'static str, description: &'static str) -> Scenario {
    Scenario { name, description }
}

pub const SCENARIOS: [Scenario; 32] = [
    scenario("metadata", "discovers every broker's port, and a topic's leaders and replicas"),
    scenario("create-topics", "creates a topic; a second attempt is rejected"),
    scenario("auto-create", "writes to a missing topic, which creates it"),
    scenario(
        "produce-fetch",
        "writes records with keys and headers, without keys, and without values; reads them all back",
    ),
    scenario("acks", "writes with acks=0, 1, and all"),
    scenario("list-offsets", "looks up the earliest and latest offsets, and offsets by timestamp"),
    scenario("compression", "writes and reads with every codec that it supports"),
    scenario("large", "writes and reads 900,000-byte records; a 1,500,000-byte record is rejected"),
    scenario("idempotence", "writes while the leader crashes: every record is stored once, in order"),
    scenario("leader-crash", "writes while the leader crashes: no acknowledged record is lost"),
    scenario("leader-stop", "writes while the leader shuts down gracefully"),
    scenario("leader-pause", "writes while the leader freezes for a second"),
    scenario("leader-cut", "writes while it's cut off from the leader for two seconds"),
    scenario("reset", "writes while its connections are repeatedly reset"),
    scenario("group", "consumes in a group and commits; a later member resumes from there"),
    scenario("rebalance", "two members share a topic's partitions; when one leaves, the other takes over"),
    scenario(
        "group-leader-crash",
        "two members consume every record while a leader crashes, and commit the end offsets",
    ),
    scenario("group-coordinator-crash", "the same, while their coordinator crashes"),
    scenario("group-pause", "the same, while their coordinator freezes for a second"),
    scenario("group-cut", "the same, while they're cut off from their coordinator for two seconds"),
    scenario("group-reset", "the same, while connections to their coordinator and another broker are repeatedly reset"),
    scenario("transactions", "writes in transactions and aborts some: a read_committed consumer gets only the rest"),
    scenario(
        "copy",
        "copies a topic and commits offsets in transactions while the coordinator crashes: each record once",
    ),
    scenario("consumer-rebalance", "two members of a consumer group (KIP-848) share partitions, as in rebalance"),
    scenario("consumer-coordinator-crash", "two KIP-848 members consume every record while their coordinator crashes"),
    scenario("share-partition", "two members of a share group (KIP-932) read one partition: each record once"),
    scenario("share-leader-crash", "two share consumers get every record while the leader crashes"),
    scenario("share-coordinator-crash", "the same, while their share coordinator and group coordinator crash"),
    scenario("share-acknowledgments", "accepts, releases, and rejects records; failures reach the dead-letter queue"),
    scenario("share-admin", "renews a lock; describes, resets, and deletes a share group"),
    scenario("admin", "lists, describes, and deletes groups; changes a config; adds partitions; deletes a topic"),
    scenario(
        "login",
        "authenticates with PLAIN and SCRAM (kcat: PLAIN) and writes; is rejected with a wrong password or no ACL",
    ),
];

const NO_GROUPS: &str = "it doesn't support groups";
const ONLY_CLASSIC: &str = "it only supports the classic group protocol";
const NO_SHARES: (&str, &str) = ("share-*", "it has no share consumer, or only a preview");
const NO_ADMIN: &str = "it has no API for this";
const NO_TRANSACTIONS: &str = "it doesn't support transactions";
const NO_ABORT: &str = "it sends all its input in one transaction, which it always commits";

pub const CLIENTS: [Client; 7] = [
    Client {
        name: "kcat",
        version: "kcat 1.7.1 on librdkafka 2.0.2 (Debian 12)",
        install: install::kcat,
        is_quick: true,
        unsupported: &[
            ("create-topics", NO_ADMIN),
            ("transactions", NO_ABORT),
            ("copy", NO_ABORT),
            ("consumer-rebalance", ONLY_CLASSIC),
            ("consumer-coordinator-crash", ONLY_CLASSIC),
            NO_SHARES,
            ("admin", NO_ADMIN),
        ],
    },
    Client {
        name: "confluent-kafka",
        version: "confluent-kafka 2.16.2 on librdkafka (PyPI)",
        install: install::confluent,
        is_quick: true,
        unsupported: &[("share-admin", NO_ADMIN)],
    },
    Client {
        name: "kafka-python",
        version: "kafka-python 3.0.13 (PyPI)",
        install: install::kafka_python,
        is_quick: true,
        unsupported: &[("consumer-rebalance", ONLY_CLASSIC), ("consumer-coordinator-crash", ONLY_CLASSIC), NO_SHARES],
    },
    Client {
        name: "KafkaJS",
        version: "kafkajs 2.2.4 (npm)",
        install: install::kafkajs,
        is_quick: true,
        unsupported: &[("consumer-rebalance", ONLY_CLASSIC), ("consumer-coordinator-crash", ONLY_CLASSIC), NO_SHARES],
    },
    Client {
        name: "rskafka",
        version: "rskafka 0.6.0 (crates.io)",
        install: install::rskafka,
        is_quick: true,
        unsupported: &[
            ("auto-create", NO_ADMIN),
            ("acks", "it always writes with acks=all"),
            ("idempotence", "it has no idempotent producer"),
            ("group", NO_GROUPS),
            ("rebalance", NO_GROUPS),
            ("group-leader-crash", NO_GROUPS),
            ("group-coordinator-crash", NO_GROUPS),
            ("group-pause", NO_GROUPS),
            ("group-cut", NO_GROUPS),
            ("group-reset", NO_GROUPS),
            ("transactions", NO_TRANSACTIONS),
            ("copy", NO_TRANSACTIONS),
            ("consumer-rebalance", NO_GROUPS),
            ("consumer-coordinator-crash", NO_GROUPS),
            NO_SHARES,
            ("admin", NO_ADMIN),
        ],
    },
    Client {
        name: "Java 4.1",
        version: "kafka-clients and kafka-tools 4.1.1 (Maven Central)",
        install: install::java,
        is_quick: false,
        unsupported: &[NO_SHARES],
    },
    Client {
        name: "Java 4.4",
        version: "kafka-clients and kafka-tools 4.4.0 (Maven Central)",
        install: |project| install::java_release(project, install::KAFKA_RELEASES[1]),
        is_quick: false,
        unsupported: &[],
    },
];

/// Whether CI runs this combination: every scenario with one client, and the basics with the others that need no compiler.
pub fn is_in_ci_tier(client: &Client, scenario: &Scenario) -> bool {
    match client.name {
        "confluent-kafka" => true,
        "kcat" | "kafka-python" | "KafkaJS" => matches!(scenario.name, "produce-fetch" | "group" | "create-topics"),
        _ => false,
    }
}

/// The clients' own test suites.
pub const SUITES: [Suite; 3] = [
    Suite {
        name: "rskafka",
        version: "the tests in the rskafka 0.6.0 crate",
        script: "cluster --brokers 1 --controllers combined --set auto.create.topics.enable=false\n",
        prepare: suites::rskafka,
        environment: suites::rskafka_environment,
        expected_passes: 58,
        known_failures: &[],
        flaky: &[],
    },
    Suite {
        name: "rdkafka",
        version: "the tests in the rdkafka 0.39.0 crate, on librdkafka 2.12.1",
        script: "cluster --brokers 1 --controllers combined --first-id 0 --set num.partitions=3\n\
                 broker 0 --host localhost --port 9092\n",
        prepare: suites::rdkafka,
        environment: suites::rdkafka_environment,
        expected_passes: 49,
        known_failures: &[],
        flaky: &[
            (
                "test_low_consumers::test_produce_consume_message_queue_nonempty_callback",
                "it expects two records to arrive together; 2 of 25 runs fail on a real cluster",
            ),
            (
                "test_low_producers::test_base_producer_timeout",
                "it expects a topic to still be missing after 100 ms, when librdkafka retries; 3 of 20 runs \
                 fail on a real cluster",
            ),
        ],
    },
    Suite {
        name: "kafka-python",
        version: "the tests in the source distribution of kafka-python 3.0.13",
        script: "cluster --brokers 1 --controllers combined --first-id 0 --set num.partitions=4 \
                 --set group.min.session.timeout.ms=3000 --set group.initial.rebalance.delay.ms=0 \
                 --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer \
                 --set allow.everyone.if.no.acl.found=true\n",
        prepare: suites::kafka_python,
        environment: suites::kafka_python_environment,
        expected_passes: 55,
        known_failures: &[
            ("test_ssl_integration::TestSSLConnection::test_legacy_kafka_client_ssl", "it starts a broker with TLS"),
            ("test_ssl_integration::TestSSLConnection::test_ssl_handshake", "it starts a broker with TLS"),
        ],
        flaky: &[],
    },
];

pub fn suite_names() -> Vec<&'static str> {
    SUITES.iter().map(|suite| suite.name).collect()
}

pub fn client_names() -> Vec<&'static str> {
    CLIENTS.iter().map(|client| client.name).collect()
}

pub fn scenario_names() -> Vec<&'static str> {
    SCENARIOS.iter().map(|scenario| scenario.name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::path::Path;

    const DOCUMENT: &str = "docs/internals/clients.md";

    /// Returns the tables that the docs must contain.
    fn tables() -> String {
        let mut text = String::from("| client | what runs |\n|---|---|\n");
        for Client { name, version, .. } in &CLIENTS {
            text += &format!("| {name} | {version} |\n");
        }
        let mut reasons: Vec<&str> = Vec::new();
        text += &format!("\n| scenario | {} |\n|---|{}\n", client_names().join(" | "), "---|".repeat(CLIENTS.len()));
        for Scenario { name, description } in &SCENARIOS {
            text += &format!("| **{name}**: {description} |");
            for client in &CLIENTS {
                let mark = match client.unsupported_reason(name) {
                    None => "✓".to_owned(),
                    Some(reason) => {
                        let known = reasons.iter().position(|known| *known == reason);
                        let index = known.unwrap_or_else(|| {
                            reasons.push(reason);
                            reasons.len() - 1
                        });
                        format!("– ({})", index + 1)
                    }
                };
                text += &format!(" {mark} |");
            }
            text.push('\n');
        }
        text.push('\n');
        for (index, reason) in reasons.iter().enumerate() {
            text += &format!("{}. {reason}\n", index + 1);
        }
        text
    }

    /// Returns the table of suites and the list of failing tests.
    fn suites() -> String {
        let mut text = String::from("| suite | what runs | pass | fail |\n|---|---|---|---|\n");
        for Suite { name, version, expected_passes: passes, known_failures: fails, .. } in &SUITES {
            text += &format!("| {name} | {version} | {passes} | {} |\n", fails.len());
        }
        text += "\n";
        for suite in &SUITES {
            for (test, reason) in suite.known_failures {
                text += &format!("- {}, `{test}`: {reason}\n", suite.name);
            }
            for (test, reason) in suite.flaky {
                text += &format!("- {}, `{test}`, flaky: {reason}\n", suite.name);
            }
        }
        text
    }

    fn document() -> String {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(DOCUMENT);
        fs::read_to_string(path).expect("cannot read the document")
    }

    #[test]
    fn the_docs_tables_match_the_code() {
        for table in [tables(), suites()] {
            assert!(document().contains(&table), "{DOCUMENT} must contain this:\n\n{table}");
        }
    }

    /// Checks the last benchmark results in the docs against the gateway's performance targets.
    #[test]
    fn the_documented_benchmark_meets_the_targets() {
        let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/clients/bench.py");
        let program = fs::read_to_string(program).expect("cannot read bench.py");
        let document = document();
        let head = document.lines().find(|line| line.starts_with("| Cluster | Records written/s"));
        assert!(program.contains(head.expect("the benchmark's table")), "the table's header must match bench.py");
        let row = |name: &str| -> Vec<f64> {
            let line = document.lines().find(|line| line.starts_with(&format!("| {name} |")));
            let cells = line.unwrap_or_else(|| panic!("missing row for {name}")).split('|').skip(2);
            let digits = |cell: &str| cell.chars().filter(|c| c.is_ascii_digit() || *c == '.').collect::<String>();
            cells.map(|cell| digits(cell).parse().unwrap_or(f64::NAN)).collect()
        };
        let (rf1, rf3) = (row("gateway, RF 1"), row("gateway, RF 3"));
        let (real, mock) = (row("a real broker, RF 1"), row("librdkafka's mock, RF 1"));
        let (written, read, first_response_ms, memory) = (0, 2, 4, 5);
        assert!(rf1[written] >= real[written] && rf1[read] >= real[read], "as fast as a real broker");
        assert!(rf1[written] >= 0.5 * mock[written]);
        assert!(rf3[written] >= 0.4 * rf1[written]);
        assert!(rf1[first_response_ms] < 100.0 && rf3[first_response_ms] < 100.0);
        assert!(rf1[memory] <= 1.5 && rf3[memory] <= 1.5);
        assert!(row("kfake, RF 1")[written] > 0.0);
    }

    #[test]
    fn unsupported_scenarios_exist() {
        for client in &CLIENTS {
            for (pattern, _) in client.unsupported {
                assert!(
                    SCENARIOS.iter().any(|it| install::matches_pattern(pattern, it.name)),
                    "{}: {pattern}",
                    client.name
                );
            }
        }
    }

    #[test]
    fn listed_versions_match_the_pinned_versions() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/clients");
        let read = |name: &str| fs::read_to_string(folder.join(name)).expect("cannot read a file in tests/clients");
        let (python, rust) = (read("requirements.txt"), read("rskafka/Cargo.toml"));
        for (name, pinned) in [
            ("confluent-kafka", python.contains("confluent-kafka==2.16.2")),
            ("kafka-python", python.contains("kafka-python==3.0.13")),
            ("KafkaJS", install::KAFKAJS == "kafkajs@2.2.4"),
            ("rskafka", rust.contains("rskafka = { version = \"=0.6.0\"")),
            ("Java 4.1", install::KAFKA_RELEASES[0] == "4.1.1"),
            ("Java 4.4", install::KAFKA_RELEASES[1] == "4.4.0"),
        ] {
            assert!(pinned && client_names().contains(&name), "{name}");
        }
    }
}
