//! Tests how addresses resolve from the host and from a container, and librdkafka's partitioners.

use crate::config::run;
use kafka_terrarium::machine::Fact;
use kafka_terrarium::script::Script;
use kafka_terrarium::sim::TraceKind;

const TWO_BROKERS: &str =
    "cluster --brokers 2 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1
broker 1 --container kafka-1 --publish 9092:9092 --advertised-listeners INTERNAL://kafka-1:19092,HOST://localhost:9092
broker 2 --container kafka-2 --publish 9093:9092 --listeners HOST://:9092,INTERNAL://:19092 \\
  --advertised-listeners INTERNAL://:19092,HOST://localhost:9093
kafka-topics.sh --create --topic t --replica-assignment 2:1 --config min.insync.replicas=2
";

#[test]
fn a_broker_advertises_the_listener_that_received_the_request() {
    run(&format!(
        "{TWO_BROKERS}kafka-broker-api-versions.sh --bootstrap-server localhost:9092
expect output matches \"localhost:9093 .id: 2\"
kafka-broker-api-versions.sh --bootstrap-server kafka-1:19092
expect output matches \"kafka-2:19092 .id: 2\"
producer outer --topic t --in host
producer inner --topic t --in docker
consumer reader --topic t --group g --in host --consumer-property auto.offset.reset=earliest
send outer value=a
send inner value=b
run until delivered(reader) = 2 within 10s
broker 3
kafka-topics.sh --create --topic later --replica-assignment 1
run 1s
kafka-topics.sh --create --topic third --replica-assignment 3
send inner topic=third value=c
run until acked(inner) = 2 within 5s"
    ));
}

#[test]
fn an_unreachable_address_is_reported_once_with_the_reason() {
    for (network, servers, address, reason) in [
        ("docker", "kafka-2:9092", "localhost:9093", "in a container, localhost is that container itself"),
        ("host", "kafka-1:19092", "kafka-1:19092", "only containers know the name kafka-1"),
        ("host", "localhost:19092", "localhost:19092", "no broker publishes port 19092 on the host"),
        ("docker", "broker:9092", "broker:9092", "no container has the name broker"),
    ] {
        let mut session = run(&format!(
            "{TWO_BROKERS}producer p --topic t --in {network} --producer-property bootstrap.servers={servers}
send p value=a
run 2s
expect acked(p) = 0"
        ));
        let expected = Fact::Unreachable { address: address.into(), reason: reason.into() };
        let trace = session.take_trace();
        let count =
            trace.iter().filter(|event| matches!(&event.kind, TraceKind::Fact(fact) if *fact == expected)).count();
        assert_eq!(count, 1, "{network} {servers}");
    }
}

#[test]
fn brokers_that_advertise_localhost_to_each_other_do_not_replicate() {
    run("cluster --brokers 2 --controllers 1 --network datacenter --set replica.lag.time.max.ms=1000
broker 1 --container a --publish 9092:9092 --advertised-listeners PLAINTEXT://localhost:9092
broker 2 --container b --publish 9093:9093 --advertised-listeners PLAINTEXT://localhost:9093
kafka-topics.sh --create --topic t --replica-assignment 1:2
producer p --topic t --in host
send p value=a
run until isr(t-0) = {1} within 5s
expect leo(t-0, 1) = 1 and leo(t-0, 2) = 0");
}

#[test]
fn invalid_listeners_are_rejected() {
    for (flags, message) in [
        ("--container kafka", "missing `--advertised-listeners`: a container needs"),
        ("--publish 1:2 --listeners A://:2", "missing `--container`: `--publish`"),
        ("--listeners A://:1,B://:1", "invalid listener `B`: another listener has the same name or port"),
        ("--listeners A://:1 --advertised-listeners B://x:1", "missing listener `B`: it's in `--advertised-listeners`"),
        ("--listeners A://:1,B://:2 --advertised-listeners A://x:1", "missing listener `B`: it's in `--listeners`"),
        ("--listeners kafka:9092", "invalid listeners `kafka:9092`"),
    ] {
        let error = Script::parse(&format!("broker 1 {flags}")).expect_err(flags);
        assert!(error.message.starts_with(message), "{error}");
    }
}

/// kcat 1.7.1 (librdkafka 2.0.2) chose these partitions out of twelve, with `-X partitioner=…`.
#[test]
fn keys_go_where_librdkafka_puts_them() {
    let keys = ["alice", "bob", "carol", "dave", "erin", "frank", "größe", "order-4711"];
    let cases: [(&str, &[&str], &[i32]); 4] = [
        ("consistent_random", &keys, &[11, 8, 11, 8, 6, 5, 5, 7]),
        ("murmur2_random", &keys, &[9, 6, 2, 10, 8, 7, 8, 7]),
        ("consistent", &[""], &[0]),
        ("murmur2", &[""], &[9]),
    ];
    for (partitioner, keys, partitions) in cases {
        let mut script = format!(
            "cluster --brokers 1 --controllers combined\nkafka-topics.sh --create --topic t --partitions 12\n\
             producer p --topic t --producer-property partitioner={partitioner}\n"
        );
        for (index, (key, partition)) in keys.iter().zip(partitions).enumerate() {
            let key = if key.is_empty() { String::new() } else { format!("key={key}") };
            let offset = partitions[..index].iter().filter(|other| *other == partition).count();
            script +=
                &format!("send p {key} value=v{index}\nrun 500ms\nexpect record(t-{partition}, {offset}) = v{index}\n");
        }
        run(&script);
    }
}
