//! Tests that every setting and request either does what it does in Kafka, or is reported as not simulated.

use crate::connect::{ONE_BROKER, assert_passes, connector};
use kafka_terrarium::base::{Json, Rng};
use kafka_terrarium::script::{CommandResult, Runner, Script};

const WORKER: &str = "worker w1 --set offset.storage.partitions=1 --set status.storage.partitions=1 \
                      --set key.converter=StringConverter --set value.converter.schemas.enable=false\n";
const SMT: &str = "org.apache.kafka.connect.transforms";
const PLANTS: &str = "sql \"CREATE TABLE plants (id, name); CREATE TABLE pots (id); INSERT INTO pots VALUES (1)\"
                      sql \"INSERT INTO plants (name) VALUES ('fern')\"\n";

/// Returns a command that prints a response's body and then its status.
fn request(request: &str, body: &str) -> String {
    let (method, path) = request.split_once(' ').unwrap();
    let body = if body.is_empty() { String::new() } else { format!("--json '{body}'") };
    format!("curl -s -w ' %{{http_code}}' -X {method} {body} 'localhost:8083{path}'\n")
}

/// Returns everything that the script's commands printed to stdout or stderr.
fn all_output(runner: &Runner) -> Vec<String> {
    let text = |result: &CommandResult| match result {
        CommandResult::Tool(output) => Some(output.combined_output()),
        CommandResult::Status(text) => Some(text.clone()),
        _ => None,
    };
    runner.outputs().iter().filter_map(|output| text(&output.said)).collect()
}

fn run(script: &str) -> Vec<String> {
    all_output(&assert_passes(&format!("{ONE_BROKER}{WORKER}{script}"), 1).0)
}

/// Each line of `sinks.jsonl` has a record and a file sink's config. It also has what Kafka Connect 4.1.1 did with
/// them: the status, and then the error message, part of the task's failure, or the file's contents.
#[test]
fn sink_configs_match_kafka() {
    let cases = Json::parse_all(include_str!("sinks.jsonl")).unwrap();
    let text = |case: &Json, name: &str| case.field(name).and_then(Json::text).map(str::to_owned);
    let (mut script, mut requests) = (format!("{ONE_BROKER}{WORKER}"), String::new());
    for (n, case) in cases.iter().enumerate() {
        let (topic, value) = (text(case, "topic").unwrap(), text(case, "value").unwrap());
        let produce = format!("echo '{value}' | kafka-console-producer.sh --topic {topic}\n");
        if !script.contains(&produce) {
            script += &produce;
        }
        let extra_config = &case.field("config").unwrap().to_string()[1..];
        let config = format!(r#"{{"connector.class":"FileStreamSink","file":"f{n}","topics":"{topic}",{extra_config}"#);
        requests += &request(&format!("PUT /connectors/c{n}/config"), &config);
    }
    let (runner, printed) = assert_passes(&format!("{script}{requests}run 15s"), 1);
    let (world, responses) = (runner.world(), &printed[printed.len() - cases.len()..]);
    for (n, (case, response)) in cases.iter().zip(responses).enumerate() {
        let (body, status) = response.rsplit_once(' ').unwrap();
        assert_eq!(status, case.field("status").unwrap().to_string(), "{case}: {body}");
        let failure = world.application_error(&format!("c{n}")).flatten();
        if let Some(message) = text(case, "message") {
            // Kafka leaves out the prefix of some settings' names.
            let end = message.rsplit(" for configuration ").next().unwrap();
            assert!(text(&Json::parse(body).unwrap(), "message").unwrap().contains(end), "{case}: {body}");
        } else if let Some(part) = text(case, "failure") {
            assert!(failure.is_some_and(|it| it.contains(part.trim_end_matches('.'))), "{case}: {failure:?}");
        } else {
            let file = world.systems().files.read(&format!("f{n}")).map(str::to_owned);
            assert_eq!((failure, file), (None, text(case, "file")), "{case}");
        }
    }
}

#[test]
fn insert_field_adds_the_timestamp_of_the_record() {
    let config = format!(
        r#""file":"f","topics":"t","transforms":"x","transforms.x.type":"{SMT}.InsertField$Value",
           "transforms.x.timestamp.field":"ts""#
    );
    let outputs = run(&format!(
        "echo '{{\"n\":1}}' | kafka-console-producer.sh --topic t\n{}run until lines(f) = 1 within 20s
         kafka-console-consumer.sh --topic t --from-beginning --max-messages 1 --property print.timestamp=true\ncat f",
        connector("c", "FileStreamSink", &config)
    ));
    let timestamp = outputs[outputs.len() - 2].split([':', '\t']).nth(1).unwrap();
    assert_eq!(outputs[outputs.len() - 1], format!("{{n=1, ts={timestamp}}}\n"));
}

#[test]
fn settings_with_no_effect_are_listed_by_curl_and_by_status() {
    let sink = format!(
        r#""file":"f","topics":"t","errors.retry.timeout":"5","flie":"g","value.converter.schemas.enable":"true",
           "consumer.override.enable.auto.commit":"true","consumer.override.max.poll.records":"5","transforms":"x",
           "transforms.x.type":"{SMT}.ReplaceField$Value","transforms.x.blacklist":"n","transforms.y.type":"Cast""#
    );
    let source = r#""topic.prefix":"db","database.hostname":"postgres","transforms":"u","transforms.u.add.fields":"op",
                    "transforms.u.type":"io.debezium.transforms.ExtractNewRecordState""#;
    let (sink, source) = (connector("a", "FileStreamSink", &sink), connector("b", "Postgres", source));
    let clean = connector("c", "FileStreamSource", r#""file":"f","topic":"t","tasks.max":1"#);
    let outputs = run(&format!("{sink}{source}{clean}run 5s\nstatus"));
    for (n, name, note) in [
        (0, "a", "Stored, but not simulated: errors.retry.timeout, consumer.override.enable.auto.commit"),
        (
            0,
            "a",
            "Ignored here and by Kafka: flie, value.converter.schemas.enable, transforms.x.blacklist, transforms.y.type",
        ),
        (1, "b", "Stored, but not simulated: database.hostname, transforms.u.add.fields"),
    ] {
        assert!(outputs[n].contains(&format!("\n{note}.\n")), "{}", outputs[n]);
        assert!(outputs[3].contains(&format!("connector {name} · {note}\n")), "{}", outputs[3]);
    }
    assert!(outputs[1].contains("No table in the simulated database matches"), "{}", outputs[1]);
    assert!(Json::parse(&outputs[2]).is_ok() && !outputs[3].contains("connector c ·"), "{outputs:?}");
}

#[test]
fn real_features_that_are_not_simulated_are_not_called_mistakes() {
    let file = r#""connector.class":"FileStreamSink","file":"f","topics":"t""#;
    let (source, sink) = (r#""connector.class":"JdbcSource""#, r#""connector.class":"JdbcSink","topics":"t""#);
    let cases = [
        (file, r#""value.converter":"org.apache.kafka.connect.converters.ByteArrayConverter""#, "ByteArrayConverter"),
        (file, r#""key.converter":"io.confluent.connect.avro.AvroConverter""#, "AvroConverter"),
        (
            file,
            r#""transforms":"x","transforms.x.type":"org.apache.kafka.connect.transforms.Cast$Value""#,
            "Cast$Value",
        ),
        (file, r#""predicates":"p","predicates.p.type":"HasHeaderKey""#, "HasHeaderKey"),
        (file, r#""connector.class":"io.debezium.connector.mysql.MySqlConnector""#, "MySqlConnector"),
        (file, r#""connector.class":"MirrorSourceConnector""#, "MirrorSourceConnector"),
        (file, r#""tasks.max":100"#, "tasks.max=100"),
        (file, r#""file":"""#, "standard output"),
        (source, r#""mode":"timestamp+incrementing""#, "mode=timestamp+incrementing"),
        (source, r#""mode":"bulk","query":"SELECT 1""#, "query"),
        (source, r#""connector.class":"Postgres","database.server.name":"db""#, "Debezium 1"),
        (sink, r#""insert.mode":"update""#, "insert.mode=update"),
        (sink, r#""pk.mode":"record_value","pk.fields":"a,b""#, "several columns"),
    ];
    let put_request = |(base, extra_config, _): (&str, &str, &str)| {
        request("PUT /connectors/c/config", &format!("{{{base},{extra_config}}}"))
    };
    for ((.., feature), output) in cases.iter().zip(run(&cases.map(put_request).concat())) {
        assert!(output.contains(&format!("{feature} isn't simulated")) && output.ends_with(" 501"), "{output}");
    }
}

#[test]
fn requests_get_kafkas_status_or_501() {
    let config = r#"{"connector.class":"FileStreamSource","file":"f","topic":"t"}"#;
    let create = format!(r#"{{"name":"in","config":{config}}}"#);
    let cases = [
        ("POST /connectors", &*create, 201),
        ("POST /connectors", &create, 409),
        ("POST /connectors", &create.replace("\"config", "\"tasks\":[],\"config"), 500),
        ("POST /connectors", r#"{"name":"in","config":{"connector.class":"FileStreamSource"}}"#, 400),
        ("POST /connectors", r#"{"name":"#, 500),
        ("POST /connectors", config, 500),
        ("PUT /connectors/in/config", &create, 500),
        ("PUT /connectors/in/config", config, 200),
        ("GET /connectors/in/pause", "", 405),
        ("POST /connectors/none/status", "", 405),
        ("PATCH /connectors/in", "", 405),
        ("PATCH /none", "", 404),
        ("GET /connectors/in/tasks/0", "", 404),
        ("POST /connectors/in/tasks", "[]", 400),
        ("PUT /connectors/in/fence", "", 400),
        ("PUT /connectors/in/topics/reset", "", 501),
        ("PUT /admin/loggers/org.apache.kafka", r#"{"level":"INFO"}"#, 501),
    ];
    let script = cases.map(|(line, body, _)| request(line, body)).concat();
    let outputs = run(&format!(
        "{script}curl -si -X PUT --json '{config}' localhost:8083/connectors/a%20b/config
         curl -s 'localhost:8083/connector-plugins?connectorsOnly=false'
         curl -si -X PATCH localhost:8083/connectors/in"
    ));
    for ((line, body, status), output) in cases.iter().zip(&outputs) {
        assert!(output.ends_with(&format!(" {status}")), "{line} {body}: {output}");
    }
    assert!(outputs[cases.len()].contains("Location: http://localhost:8083/connectors/a%20b\n"), "{outputs:?}");
    assert!(outputs[cases.len() + 1].contains("aren't simulated for this request: connectorsOnly."), "{outputs:?}");
    assert!(outputs[cases.len() + 2].contains("Allow: GET, DELETE\n"), "{outputs:?}");
}

#[test]
fn a_worker_exits_if_an_internal_topic_is_unsuitable() {
    for (topic, reason) in [
        ("connect-offsets", "'offset.storage.topic' property is required to have 'cleanup.policy=compact'"),
        ("connect-status --config cleanup.policy=compact,delete", "currently has 'cleanup.policy=compact,delete'"),
        ("connect-configs --partitions 3 --config cleanup.policy=compact", "but found 3 partitions"),
    ] {
        let script = format!(
            "{ONE_BROKER}kafka-topics.sh --create --topic {topic}\n{WORKER}run 5s
             expect state(worker w1) != running and last-error(w1) != none\nstatus"
        );
        let status = all_output(&assert_passes(&script, 1).0).pop().unwrap();
        assert!(status.contains("worker w1 · failed · Topic 'connect-") && status.contains(reason), "{status}");
    }
}

#[test]
fn worker_settings_are_used_or_reported() {
    let script = "worker w1 --set plugin.path=/opt --set offset.storage.replication.factor=-1 \
                  --set status.storage.partitions=-1 --set consumer.enable.auto.commit=false --set producer.acks=1";
    let output =
        all_output(&assert_passes(&format!("{ONE_BROKER}{script}\nrun 5s\nexpect state(worker w1) = running"), 1).0)
            .concat();
    assert!(
        output.contains("plugin.path") && output.contains("enable.auto.commit") && !output.contains("acks"),
        "{output}"
    );
    for (setting, reason) in [
        ("grup.id=a", "did you mean group.id?"),
        ("value.converter=io.confluent.connect.avro.AvroConverter", "isn't simulated"),
        ("value.converter=JsonConvertor", "could not be found"),
        ("value.converter.schemas.enable=no", "either true or false"),
    ] {
        let error = Script::parse(&format!("worker w1 --set {setting}")).map(drop).unwrap_err().to_string();
        assert!(error.contains(reason), "{error}");
    }
}

#[test]
fn status_and_last_error_say_why_a_task_or_an_instance_failed() {
    let sink = connector("s", "FileStreamSink", r#""file":"f","topics":"clicks""#);
    let reason = "Converting byte[] to Kafka Connect data failed due to serialization error";
    let mut outputs = run(&format!(
        "kafka-topics.sh --create --topic clicks\nkafka-topics.sh --create --topic users --partitions 2
         streams pairs --from clicks --join users --to joined\n{sink}run 10s\nexpect last-error(s) = none
         echo x | kafka-console-producer.sh --topic clicks\nrun 2s\nexpect last-error(pairs-1) != none
         expect last-error(s) = \"{reason}\" and last-error(s-0) = \"{reason}\" and last-error(w1) = \"{reason}\"\nstatus"
    ));
    let status = outputs.pop().unwrap();
    assert!(status.contains(&format!("worker w1 · s-0 · FAILED · {reason}\n")), "{status}");
    let instance = status.lines().find(|line| line.starts_with("instance pairs-1 · failed · "));
    assert!(instance.is_some_and(|line| line.contains("partition")), "{status}");
}

#[test]
fn debezium_settings_change_the_events() {
    const ROW: &str = r#"{"id":1,"name":"fern"}"#;
    let flagged = |deleted: bool| format!(r#"{{"id":1,"name":"fern","__deleted":"{deleted}"}}"#);
    let (alive, deleted) = (flagged(false), flagged(true));
    let op = format!(r#""transforms.u.type":"{SMT}.ExtractField$Value","transforms.u.field":"op""#);
    let unwrap = r#""transforms.u.type":"io.debezium.transforms.ExtractNewRecordState""#;
    let cases: [(&str, &str, &[&str]); 8] = [
        (&op, r#""table.include.list":"public\\.pl.*""#, &["\"r\"", "\"d\"", "null"]),
        (&op, r#""snapshot.mode":"never","tombstones.on.delete":"false""#, &["\"d\""]),
        (&op, r#""snapshot.mode":"initial_only","table.exclude.list":"public.pots""#, &["\"r\""]),
        (unwrap, r#""tombstones.on.delete":"false""#, &[ROW, "null"]),
        (unwrap, r#""transforms.u.delete.tombstone.handling.mode":"drop""#, &[ROW]),
        (unwrap, r#""transforms.u.delete.tombstone.handling.mode":"rewrite""#, &[&alive, &deleted]),
        (unwrap, r#""transforms.u.drop.tombstones":false"#, &[ROW, "null"]),
        (
            unwrap,
            r#""transforms.u.drop.tombstones":false,"transforms.u.delete.handling.mode":"rewrite""#,
            &[&alive, &deleted, "null"],
        ),
    ];
    let (mut script, mut reads) = (PLANTS.to_owned(), String::new());
    for (n, (transform, extra_config, values)) in cases.iter().enumerate() {
        let config = format!(r#""topic.prefix":"d{n}","transforms":"u",{transform},{extra_config}"#);
        script += &connector(&format!("c{n}"), "Postgres", &config);
        let (topic, count) = (format!("d{n}.public.plants"), values.len());
        reads += &format!(
            "expect leo({topic}-0) = {count}
             kafka-console-consumer.sh --topic {topic} --partition 0 --offset 0 --max-messages {count}\n"
        );
    }
    let script =
        format!("{ONE_BROKER}{WORKER}{script}run 8s\nsql \"DELETE FROM plants WHERE id = 1\"\nrun 2s\n{reads}");
    let (runner, printed) = assert_passes(&script, 1);
    for ((_, extra_config, values), printed) in cases.iter().zip(&printed[cases.len()..]) {
        assert_eq!(printed.lines().collect::<Vec<_>>(), *values, "{extra_config}");
    }
    let has_pots = |n| runner.world().topics().iter().any(|topic| *topic.name == *format!("d{n}.public.pots"));
    assert_eq!([0, 2, 3].map(has_pots), [false, false, true]);
}

#[test]
fn jdbc_settings_choose_tables_and_add_columns() {
    let json = r#""value.converter":"JsonConverter","connection.url":"jdbc:postgresql://db/shop""#;
    let source =
        connector("in", "JdbcSource", &format!(r#""mode":"incrementing","table.blacklist":"pots,copy",{json}"#));
    let sink = |name: &str, extra_config: &str| {
        connector(name, "JdbcSink", &format!(r#""topics":"plants","table.name.format":"copy",{json},{extra_config}"#))
    };
    let outputs = run(&format!(
        "{PLANTS}sql \"CREATE TABLE copy (id)\"\n{source}run 8s\n{}{}run 8s
         expect copied(in) = 1 and last-error(keyless) = \"insert.mode=upsert requires a primary key: set pk.mode\"
         sql \"SELECT * FROM copy\"",
        sink("out", r#""auto.evolve":true,"insert.mode":"UPSERT","pk.mode":"record_value","pk.fields":"id""#),
        sink("keyless", r#""insert.mode":"upsert""#),
    ));
    assert_eq!(outputs.last().unwrap(), " id | name\n----+------\n 1  | fern\n(1 row)\n");
}

#[test]
fn arbitrary_field_paths_never_panic() {
    let mut rng = Rng::stream(1, "paths");
    let mut put_request = |_| {
        let path: String = (0..=rng.below(6)).map(|_| ["a", "é", ".", "`", "\\\\"][rng.below(5) as usize]).collect();
        let config = format!(
            r#"{{"connector.class":"FileStreamSink","transforms":"x","transforms.x.type":"{SMT}.ExtractField$Key",
                "transforms.x.field":"{path}","transforms.x.field.syntax.version":"V2"}}"#
        );
        request("PUT /connectors/c/config", &config.replace('\n', ""))
    };
    let outputs = run(&(0..200).map(&mut put_request).collect::<String>());
    assert_eq!(outputs.iter().filter(|outputs| outputs.contains("Must configure one of topics")).count(), 200);
}

#[test]
fn a_repeated_setting_keeps_its_place_and_its_last_value_in_a_large_config() {
    let many_settings: String = (0..20_000).map(|n| format!(r#""k{n}":"1","#)).collect();
    let config = format!(r#"{{{many_settings}"connector.class":"FileStreamSink","topics":"t","file":"f","k0":2}}"#);
    let script =
        format!("{ONE_BROKER}{WORKER}run 9s\ncurl -X PUT --json '{config}' localhost:8083/connectors/a/config");
    let response = all_output(&assert_passes(&script, 1).0).pop().unwrap();
    assert!(response.contains(r#"{"k0":"2","k1":"1","#), "{response:.200}");
}
