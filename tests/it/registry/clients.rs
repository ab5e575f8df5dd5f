//! Tests producers, consumers, and console tools that use Avro, and what the page shows for them.

use crate::registry::rest::{Shell, record_schema};
use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::import::Imported;
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::session::Session;
use kafka_terrarium::view::{Answer, From, Query, Question, Watch};

const AVRO_CONSUMER_FLAGS: &str = "--consumer-property auto.offset.reset=earliest \
                          --consumer-property value.deserializer=io.confluent.kafka.serializers.KafkaAvroDeserializer";

fn script(lines: &str) -> String {
    let start = "cluster --brokers 1 --controllers combined --network datacenter --set offsets.topic.num.partitions=1";
    format!("{start}\nkafka-topics.sh --create --topic t\nregistry\n{lines}\nexpect laws hold\n")
}

fn assert_passes(lines: &str) {
    let mut runner = Runner::new(Script::parse(&script(lines)).expect("a script"), 1);
    runner.finish();
    let results: Vec<_> = runner.outputs().iter().map(|output| (&output.text, &output.said)).collect();
    assert!(runner.summary().is_good() && runner.stopped().is_none(), "{results:#?}");
}

fn avro_producer(name: &str, fields: &str) -> String {
    format!("producer {name} --topic t --producer-property value.schema='{}'", record_schema(fields))
}

#[test]
fn clients_cache_schemas_and_keep_working_without_the_registry() {
    assert_passes(&format!(
        "{} --rate 20/s\nconsumer c --topic t --group g {AVRO_CONSUMER_FLAGS}\nrun until delivered(c) > 20 within 20s\n\
         crash registry\nrun until delivered(c) > 150 within 20s\nexpect failed(p) = 0 and duplicates(g) = 0\n\
         expect record(t-0, 0) = '{{\"a\":1}}'\n\
         consumer late --topic t {AVRO_CONSUMER_FLAGS}\n{}\nsend q value='{{\"a\":1}}'\nrun 1s\n\
         expect state(consumer late) = closed and delivered(late) = 0\n\
         expect last-error(q) = 'Error registering Avro schema: Connection refused'\n\
         start registry\nsend q value='{{\"a\":1}}'\nrun 1s\nexpect acked(q) = 1 and failed(q) = 1",
        avro_producer("p", "a"),
        avro_producer("q", "a"),
    ));
}

#[test]
fn a_consumer_stops_before_the_first_record_its_schema_cannot_read() {
    assert_passes(&format!(
        "{}\n{}\nsend p value='{{\"a\":1,\"b\":2}}'\nrun 1s\nsend q value='{{\"a\":3}}'\nrun 1s\n\
         consumer c --topic t --group g {AVRO_CONSUMER_FLAGS} --consumer-property value.schema='{}'\nrun 10s\n\
         expect delivered(c) = 1 and committed(g, t-0) = 1\n\
         expect last-error(c) = 'Error deserializing VALUE for partition t-0 at offset 1: \
         Error deserializing Avro message for id 2: missing required field b'",
        avro_producer("p", "a b"),
        avro_producer("q", "a"),
        record_schema("a b"),
    ));
}

#[test]
fn a_paused_registry_fails_the_record_but_not_the_producer() {
    assert_passes(&format!(
        "run 1s\npause registry\n{}\nsend p value='{{\"a\":1}}'\nrun 62s\nexpect failed(p) = 1\n\
         resume registry\nsend p value='{{\"a\":2}}'\nrun 1s\nexpect acked(p) = 1",
        avro_producer("p", "a"),
    ));
}

#[test]
fn the_console_tools_handle_keys_schema_ids_and_invalid_lines() {
    let mut shell = Shell::new(1);
    let (schema, producer) = (record_schema("a"), "kafka-avro-console-producer --topic t --property");
    let keys = "--property parse.key=true --property key.separator=: --property key.schema='\"string\"'";
    assert_eq!(shell.run_line(&format!("echo '\"k\":{{\"a\":1}}' | {producer} value.schema='{schema}' {keys}")), "");
    assert_eq!(shell.request("GET /subjects", ""), r#"["t-key","t-value"] 200"#);
    let output =
        shell.run_line(&format!("printf '{{\"a\":2}}\\n{{\"b\":3}}\\n{{\"a\":4}}' | {producer} value.schema.id=2"));
    let reason = "SerializationException: Error deserializing json {\"b\":3} to Avro of schema R: Expected field name not found: a";
    assert!(output.contains(reason), "{output}");
    assert!(shell.run_line(&format!("echo 1 | {producer} a=b")).contains("Must provide the Avro schema string"));
    let unknown = shell.run_line(&format!("echo 1 | {producer} value.schema='\"int\"' --property auto.register=false"));
    assert!(unknown.contains("Schema not found; error code: 40403"), "{unknown}");
    let read = shell
        .run_line("kafka-avro-console-consumer --topic t --from-beginning --property print.key=true --timeout-ms 8000");
    assert!(read.starts_with("\"k\"\t{\"a\":1}\nnull\t{\"a\":2}\n[") && read.contains("a total of 2 "), "{read}");
}

#[test]
fn the_page_gets_subjects_and_decoded_records() {
    let lines = format!(
        "{}\nsend p value='{{\"a\":7}}'\nproducer q --topic t\nrun 1s\nsend q value=plain\nrun 1s",
        avro_producer("p", "a")
    );
    let session = Session::start(&script(&lines), 1).expect("a script");
    let (watch, _) = Watch::start(session);
    let registry = watch.scene().registry.as_ref().expect("a registry");
    let latest: Vec<_> = registry.latest().map(|(subject, it)| (&*subject.name, it.id, it.fields.join(" "))).collect();
    assert_eq!(latest, [("t-value", 1, "a: int".to_owned())]);
    let query = Query { tp: TopicPartition::new("t", 0), from: From::Latest, filter: String::new() };
    let Answer::Records(records) = watch.answer(&Question::Records(query)) else { panic!("records") };
    let values: Vec<_> = records.rows.into_iter().map(|row| row.decoded[1].clone()).collect();
    assert_eq!(values, [Some((1, r#"{"a":7}"#.to_owned())), None]);
}

#[test]
fn a_compose_file_starts_its_registry() {
    let file = "services:\n  kafka:\n    image: apache/kafka:4.1.1\n    ports: [\"9092:9092\"]\n  schemas:\n    \
                image: confluentinc/cp-schema-registry:7.7.0\n    environment:\n      \
                SCHEMA_REGISTRY_LISTENERS: http://0.0.0.0:8085\n";
    let script = Imported::read("compose.yaml", file, &|_| None).expect("a cluster").script();
    let script = format!("{script}curl -s schemas:8085/schemas/types\nexpect output matches AVRO\n");
    let mut runner = Runner::new(Script::parse(&script).expect("a script"), 1);
    runner.finish();
    assert_eq!((runner.summary().met, runner.summary().failed), (1, 0));
}
