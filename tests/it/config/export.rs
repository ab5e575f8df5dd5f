//! Tests exporting a session as code.

use crate::config::{read, run};
use kafka_terrarium::base::SimDuration;
use kafka_terrarium::export::{Format, export};
use kafka_terrarium::script::Script;
use kafka_terrarium::session::Session;

pub(crate) const SCRIPT: &str = "cluster --brokers 3 --controllers 1 --racks a,b,c --set num.partitions=2
$ docker exec kafka kafka-topics.sh --bootstrap-server localhost:9092 --create --topic t --replica-assignment 2:3:1
producer p --topic t --rate 5/s --producer-property linger.ms=20
echo \"it's $ 5\" | kafka-console-producer.sh --topic t
run 1s
crash leader(t-0)
run until leader(t-0) = 3 within 15s
cut broker 1 producer p
expect lost() = 0
";

fn session() -> Session {
    let mut session = run(SCRIPT);
    session.advance_to(session.world().now() + SimDuration::from_secs(2));
    for line in ["start broker 2", "send p key=k value='$(touch x)'", "broker 4"] {
        session.command(line).expect(line);
    }
    session
}

#[test]
fn the_shell_script_reproduces_the_session() {
    let script = &export(&session(), Format::Docker)[0].text;
    let mut rest = script.as_str();
    for line in [
        "SERVERS=broker-1:19092,broker-2:19092,broker-3:19092",
        "kafka kafka-topics.sh --bootstrap-server \"$SERVERS\" --create --topic t --replica-assignment 2:3:1",
        "client p kafka-producer-perf-test.sh --topic t --throughput 5 --record-size 100 \\",
        "  --num-records 100000000 --producer-props bootstrap.servers=\"$SERVERS\" linger.ms=20",
        r#"printf '%s\n' 'it'\''s $ 5' | kafka kafka-console-producer.sh --bootstrap-server "$SERVERS" --topic t"#,
        "sleep 1.0",
        "docker compose kill broker-2",
        "# Not exported (Docker has no command for this fault): cut broker 1 producer p",
        "docker compose start broker-2",
        "docker compose up -d broker-4",
    ] {
        rest = &rest[rest.find(&format!("\n{line}\n")).unwrap_or_else(|| panic!("{line}\n{script}")) + 1..];
    }
    assert!(script.contains("'k\t$(touch x)' | kafka"), "{script}");
}

#[test]
fn exported_flags_are_spelled_for_the_image() {
    let session = run("cluster --brokers 1 --controllers 1
echo k:v | kafka-console-producer.sh --topic t --reader-property parse.key=true --reader-property=key.separator=:
kafka-console-consumer.sh --topic t --from-beginning --max-messages 1 --command-property group.id=g
kafka-consumer-perf-test.sh --topic t --num-records 1 --command-property max.poll.records=1
");
    let script = &export(&session, Format::Docker)[0].text;
    for expected in [
        "--topic t --property parse.key=true --property=key.separator=:",
        "--max-messages 1 --consumer-property group.id=g",
        "# Not exported (one of its flags needs Kafka 4.2, and the image is older): kafka-consumer-perf-test.sh",
    ] {
        assert!(script.contains(expected), "{expected}\n{script}");
    }
}

#[test]
fn ignored_shell_commands_are_not_exported() {
    let session = run("cluster --brokers 1 --controllers 1\nwget kafka.invalid/kafka.tgz\necho a > notes.txt\n");
    let script = &export(&session, Format::Docker)[0].text;
    assert!(!script.contains("wget") && !script.contains("notes.txt"), "{script}");
}

#[test]
fn the_compose_file_opens_as_the_same_cluster_without_a_warning() {
    for cluster in [
        "--brokers 3 --controllers 3 --racks a,b,c",
        "--brokers 1 --controllers combined",
        "--brokers 2 --zookeeper 3 --set zookeeper.session.timeout.ms=6000",
    ] {
        let session = run(&format!("cluster {cluster} --set num.partitions=2\nbroker 1 --set log.retention.ms=5000"));
        let imported = read("docker-compose.yml", &export(&session, Format::Docker)[1].text);
        assert_eq!(imported.report.warnings, []);
        let nodes = |session: &Session| -> Vec<_> {
            let servers = session.world().servers().map(|(_, server)| server);
            servers.map(|it| (it.id(), it.rack().map(str::to_owned), it.file().clone())).collect()
        };
        let reimported = run(&imported.script());
        assert_eq!(nodes(&reimported), nodes(&session));
        assert_eq!(reimported.world().spec().controllers, session.world().spec().controllers);
    }
}

#[test]
fn an_exported_test_has_the_setup_as_a_script_and_the_rest_as_commands() {
    for format in &Format::ALL[1..] {
        let files = export(&session(), *format);
        let (test, script) = (&files[0].text, &files[1].text);
        assert!(format.command().ends_with(&files[0].name) && !test.contains("@SEED@"));
        assert!(Script::parse(script).expect("a script").stated.network && script.ends_with("run 1s\n"), "{script}");
        for command in ["crash leader(t-0)", "expect lost() = 0", "run 2s", "start broker 2", "expect laws hold"] {
            assert!(test.contains(&format!("command(\"{command}\")")), "{command}\n{test}");
        }
        assert!(
            test.contains("Not exported (the gateway has no port for a broker that joins later): broker 4"),
            "{test}"
        );
    }
}

/// Returns the shell script and the Compose file for a script.
fn export_docker(script: &str) -> [String; 2] {
    let files = export(&run(script), Format::Docker);
    [files[0].text.clone(), files[1].text.clone()]
}

fn assert_contains_all(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

#[test]
fn two_clusters_stay_apart() {
    let [script, compose] = export_docker(
        "cluster --brokers 1 --controllers 1\ncluster --name B --brokers 1 --controllers 1
         kafka-topics.sh --bootstrap-server localhost:9192 --create --topic b
         kafka-topics.sh --create --topic A/a
         producer p --topic b --cluster B --rate 1/s
         consumer c --topic B/b --group B/g
         producer q --topic A/a
         send p value=to-b\nsend q value=to-a\nrun 2s\ncrash broker 11\ncrash cluster A",
    );
    assert_contains_all(
        &script,
        &[
            "\nSERVERS=broker-1:19092\nSECOND_SERVERS=broker-11:19092\n",
            "wait_for \"$SERVERS\" 1\nwait_for \"$SECOND_SERVERS\" 1\n",
            "kafka-topics.sh --bootstrap-server \"$SECOND_SERVERS\" --create --topic b\n",
            "kafka-topics.sh --bootstrap-server \"$SERVERS\" --create --topic a\n",
            "--producer-props bootstrap.servers=\"$SECOND_SERVERS\"\n",
            "kafka-console-consumer.sh --bootstrap-server \"$SECOND_SERVERS\" --topic b --consumer-property group.id=g ",
            "to-b | kafka kafka-console-producer.sh --bootstrap-server \"$SECOND_SERVERS\" --topic b\n",
            "to-a | kafka kafka-console-producer.sh --bootstrap-server \"$SERVERS\" --topic a\n",
            "docker compose kill broker-11\n",
            "docker compose kill controller-101 broker-1\n",
        ],
    );
    let (first, second) = compose.split_once("  controller-111:\n").expect("the second cluster's controller");
    let voters = |text: &str, value: &str| text.matches(&format!("VOTERS: \"{value}\"\n")).count();
    assert_eq!((voters(first, "101@controller-101:9093"), voters(second, "111@controller-111:9093")), (2, 2));
    assert_eq!((first.matches("CLUSTER_ID").count(), second.matches("CLUSTER_ID").count()), (0, 2));
    assert!(second.contains("127.0.0.1:9093:9092") && !compose.contains("later"), "{compose}");
}

#[test]
fn log_directories_are_writable_and_the_wait_has_a_limit() {
    let [script, compose] = export_docker("cluster --brokers 1 --controllers 1 --set log.dirs=/data/a,/tmp/b,c");
    assert_contains_all(
        &compose,
        &["KAFKA_LOG_DIRS: \"/tmp/data/a,/tmp/b,/tmp/c\"", "# Moved, because the image's user"],
    );
    assert_contains_all(&script, &["if [ \"$SECONDS\" -ge 180 ]; then"]);
}

#[test]
fn avro_is_left_out_with_a_comment() {
    let [script, _] = export_docker(
        r#"cluster --brokers 1 --controllers combined --set offsets.topic.replication.factor=1
           registry
           echo '"tea"' | kafka-avro-console-producer --topic orders --property value.schema='"string"'
           kafka-avro-console-consumer --topic orders --from-beginning --max-messages 1
           producer p --topic orders --rate 5/s --producer-property value.schema='"string"'"#,
    );
    assert_eq!(script.matches("# Not exported (Apache's image doesn't have Confluent's Avro").count(), 2, "{script}");
    assert!(script.contains("# Not exported: its Avro schema") && !script.contains("kafka kafka-avro"), "{script}");
}

#[test]
fn exported_tool_lines_are_valid_for_the_real_tools() {
    let [script, _] = export_docker(
        "cluster --brokers 1 --controllers combined\nkafka-topics.sh --create --topic t
         echo a | kafka-console-producer.sh --producer-property bootstrap.servers=localhost:9092 --topic t
         echo b | kafka-console-producer.sh --producer-property=bootstrap.servers=localhost:9092 --topic t --sync
         kafka-cluster.sh cluster-id -b localhost:9092
         kafka-features.sh --bootstrap-s=localhost:9092 describe
         echo client.id=me > config/client.properties
         kafka-topics.sh --list --command-config config/client.properties
         producer empty --topic t --rate 1/s --value-size 0
         producer slow --topic t --rate 1/m
         send slow key='a\tb' value=c
         send slow key=NULL
         docker stop kafka",
    );
    assert_contains_all(
        &script,
        &[
            " a | kafka kafka-console-producer.sh --bootstrap-server \"$SERVERS\" --topic t\n",
            " b | kafka kafka-console-producer.sh --bootstrap-server \"$SERVERS\" --topic t --sync\n",
            "kafka kafka-cluster.sh cluster-id --bootstrap-server \"$SERVERS\"\n",
            "kafka kafka-features.sh --bootstrap-server \"$SERVERS\" describe\n",
            "mkdir -p -- \"$(dirname -- \"$1\")\"",
            "client.id=me | write_file config/client.properties\n",
            "# Not exported: its empty values, which have one byte instead.\nclient empty",
            "--throughput 1 --record-size 1 ",
            "--throughput 0.016667 --record-size 100 ",
            "'a\tb<0>c' | kafka",
            "--property parse.key=true --property 'key.separator=<0>'\n",
            "'NULL\t<0>' | kafka",
            "--property 'null.marker=<0>'\n",
            "docker compose stop -t 60 broker-1\n",
        ],
    );
}

#[test]
fn invisible_characters_are_escaped_in_tests() {
    let session = run("cluster --brokers 2 --controllers 1\nproducer p --topic t\ndocker kill kafka2\n\
                       send p value=a\u{feff}b");
    for format in &Format::ALL[1..] {
        let test = &export(&session, *format)[0].text;
        assert_contains_all(test, &["command(\"docker kill kafka2\")", "command(\"send p value=a\\uFEFFb\")"]);
        assert!(!test.contains('\u{feff}'), "{test}");
    }
}
