//! Tests the output of the built-in connectors, converters, and transforms.

use crate::connect::{ONE_BROKER, STRING_CONVERTER, assert_passes, connector};

const WORKER: &str = "worker w1 --set offset.storage.partitions=1 --set status.storage.partitions=1\n";
const SCHEMALESS_JSON: &str = r#""value.converter":"JsonConverter","value.converter.schemas.enable":"false""#;
const SMT: &str = "org.apache.kafka.connect.transforms";

/// Runs a script and returns the output of its last command.
fn last_output(script: &str) -> String {
    assert_passes(&format!("{ONE_BROKER}{WORKER}{script}"), 1).1.pop().unwrap()
}

#[test]
fn kafkas_quickstart_copies_a_file() {
    let source = connector("in", "FileStreamSource", r#""file":"test.txt","topic":"connect-test""#);
    let sink = connector("out", "FileStreamSink", r#""file":"test.sink.txt","topics":"connect-test""#);
    let script = format!(
        "echo foo > test.txt\n{source}{sink}run until lines(test.sink.txt) = 1 within 20s
         expect record(connect-test-0, 0) = '{{\"schema\":{{\"type\":\"string\",\"optional\":false}},\"payload\":\"foo\"}}'
         echo 'Another line' >> test.txt\nrun 2s\ncat test.sink.txt"
    );
    assert_eq!(last_output(&script), "foo\nAnother line\n");
}

#[test]
fn a_query_source_misses_updates_and_deletes_that_cdc_captures() {
    let query =
        connector("query", "JdbcSource", r#""mode":"incrementing","topic.prefix":"q-","table.whitelist":"people""#);
    let log = connector("log", "Postgres", r#""topic.prefix":"db","table.include.list":"public.people""#);
    let sink = connector(
        "copy",
        "JdbcSink",
        r#""topics":"db.public.people","table.name.format":"copy","auto.create":"true","insert.mode":"upsert",
           "pk.mode":"record_key","delete.enabled":"true","transforms":"t",
           "transforms.t.type":"io.debezium.transforms.ExtractNewRecordState""#,
    );
    let script = format!(
        "{ONE_BROKER}{WORKER}sql \"CREATE TABLE people (id SERIAL PRIMARY KEY, name VARCHAR(20))\"
         sql \"INSERT INTO people (name) VALUES ('ada'), ('bob')\"\n{query}{log}{sink}run until rows(copy) = 2 within 20s
         sql \"UPDATE people SET name = 'o''neil' WHERE id = 1\"\nsql \"DELETE FROM people WHERE name = 'bob'\"
         sql \"INSERT INTO people VALUES (7, 'cy')\"\nrun 6s
         expect hw(q-people-0) = 3 and hw(db.public.people-0) = 6 and record(db.public.people-0, 4) = none"
    );
    let select = kafka_terrarium::connect::Sql::parse("select * from copy").unwrap();
    let copy = assert_passes(&script, 1).0.world().systems().execute(&select).unwrap();
    assert_eq!(copy, " id | name\n----+--------\n 1  | o'neil\n 7  | cy\n(2 rows)");
}

#[test]
fn transforms_apply_in_order_and_bad_records_go_to_the_dead_letter_queue() {
    let config = format!(
        r#""file":"out","topics":"t",{SCHEMALESS_JSON},"key.converter":"StringConverter",
           "errors.tolerance":"all","errors.deadletterqueue.topic.name":"dlq",
           "errors.deadletterqueue.topic.replication.factor":"1","errors.deadletterqueue.context.headers.enable":"true",
           "transforms":"drop,mask,rename,route,stamp","predicates":"dead",
           "predicates.dead.type":"{SMT}.predicates.RecordIsTombstone",
           "transforms.drop.type":"{SMT}.Filter","transforms.drop.predicate":"dead",
           "transforms.mask.type":"{SMT}.MaskField$Value","transforms.mask.fields":"card",
           "transforms.mask.replacement":"***","transforms.rename.type":"{SMT}.ReplaceField$Value",
           "transforms.rename.renames":"n:name","transforms.rename.exclude":"x",
           "transforms.route.type":"{SMT}.RegexRouter","transforms.route.regex":"(.*)","transforms.route.replacement":"$1_v2",
           "transforms.stamp.type":"{SMT}.InsertField$Value","transforms.stamp.topic.field":"from""#
    );
    let script = format!(
        "kafka-topics.sh --create --topic t\nproducer p --topic t\nsend p key=gone\nsend p value=42
         send p 'value={{\"n\":\"ada\",\"card\":\"4111\",\"x\":1}}'\n{}run until lines(out) = 1 within 20s\nrun 1s
         kafka-console-consumer.sh --topic dlq --from-beginning --max-messages 1 --property print.headers=true >> out\ncat out",
        connector("s", "FileStreamSink", &config)
    );
    let out = last_output(&script);
    assert!(out.starts_with("{name=ada, card=***, from=t_v2}\n__connect.errors.topic:t,"), "{out}");
    assert!(
        out.contains("errors.offset:1,") && out.contains("errors.stage:TRANSFORMATION,") && out.ends_with("\t42\n"),
        "{out}"
    );
}

#[test]
fn plain_json_fails_a_sink_that_expects_a_schema() {
    let sink = connector("s", "FileStreamSink", r#""file":"out","topics":"t""#);
    let trace = last_output(&format!(
        "echo '{{\"a\":1}}' | kafka-console-producer.sh --topic t\n{sink}run until failed-tasks(s) = 1 within 20s\nrun 1s
         curl -s localhost:8083/connectors/s/status | jq -r '.tasks[0].trace'"
    ));
    assert!(trace.contains("JsonConverter with schemas.enable requires \"schema\" and \"payload\" fields"), "{trace}");
}

#[test]
fn a_recreated_connector_resumes_unless_its_offsets_are_reset() {
    let source = connector("in", "FileStreamSource", &format!(r#""file":"f","topic":"t",{STRING_CONVERTER}"#));
    let url = "localhost:8083/connectors/in";
    last_output(&format!(
        "seq 5 > f\n{source}run 5s\ncurl -sf -X DELETE {url}\nrun 5s\necho 6 >> f\n{source}run 5s\nexpect hw(t-0) = 6
         curl -sf -X PUT {url}/stop\nrun 2s\ncurl -sf -X DELETE {url}/offsets\ncurl -sf -X PUT {url}/resume\nrun 5s
         expect hw(t-0) = 12"
    ));
}
