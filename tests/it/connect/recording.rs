//! Replays the `connect-file` recording, sending the same requests at the same times.

use crate::connect::{ONE_BROKER, assert_passes};
use kafka_terrarium::base::{Json, TopicPartition};
use kafka_terrarium::machine::{ConnectFact, Fact};
use kafka_terrarium::sim::{TraceKind, World};
use kafka_terrarium::wire::records;

const RECORDING: &str = include_str!("../../recordings/connect-file.txt");

const SETTINGS: &str = "--set group.id=workers --set key.converter=org.apache.kafka.connect.storage.StringConverter \
                        --set value.converter.schemas.enable=false --set offset.flush.interval.ms=10000 \
                        --set scheduled.rebalance.max.delay.ms=12000";

/// Everything in the recording other than requests. Each worker starts at the time when the real worker's JVM was up.
/// The `expect` lines use the recorded numbers, with some tolerance for heartbeat timing.
const TIMED_COMMANDS: [(f64, &str); 16] = [
    (1.0, "kafka-topics.sh --create --topic lines --partitions 3\nfeed file in.txt --rate 10/s"),
    (5.4, "worker w1 --port 17153 SETTINGS"),
    (20.8, "worker w2 --port 17154 SETTINGS"),
    (45.0, "echo 'not json' | kafka-console-producer.sh --topic lines"),
    (54.6, "expect failed-tasks(snk) >= 2"),
    (63.0, "expect failed-tasks(snk) = 0 and hw(dlq-0) = 1 and record(dlq-0, 0) = \"not json\""),
    (79.6, "crash worker w2"),
    // In the recording, the tasks restart after 21 to 24 s, and the sink resumes writing after 42 to 43 s.
    (98.0, "expect running-tasks(snk) = 1"),
    (105.0, "expect running-tasks(snk) = 3"),
    (116.5, "start worker w2\nexpect state(connect-snk) = PreparingRebalance and lag(connect-snk) > 50"),
    (135.0, "expect state(connect-snk) = Stable and copied-again(src) = 0"),
    // In the recording, the worker's tasks restart after 9 to 12 s, and 70 lines are duplicated.
    (139.8, "crash worker w1"),
    (146.0, "expect running-tasks(src) = 0"),
    (153.0, "expect running-tasks(src) = 1 and copied-again(src) >= 50 and copied-again(src) <= 80"),
    (159.8, "start worker w1"),
    (169.5, "expect copied(src) - copied-again(src) >= lines(in.txt) - 10"),
];

/// Requests whose simulated response has the recorded status but a different body.
const DIFFERENT_BODIES: [(&str, &str); 7] = [
    ("12.3", "the cluster has another id"),
    ("12.8", "the plugins are others"),
    ("13.4 no such class", "the same"),
    ("30.9 both", "Java orders a map by its hashes"),
    ("50.2 after the bad record", "which task gets it first is chance"),
    ("169.6", "the lines here are shorter, and their partitions are chance"),
    ("172.0", "the stop is not over at the same moment"),
];

/// Returns each request's time, note, `curl` command, and recorded response.
fn requests() -> Vec<(f64, &'static str, String, &'static str)> {
    let lines: Vec<&str> = RECORDING.lines().collect();
    let request = |pair: &[&'static str]| {
        let (request, note) = pair[0].strip_prefix("$ ")?.split_once("    # at ")?;
        let mut words = request.splitn(3, ' ');
        let (method, url) = (words.next()?, words.next()?);
        let body = words.next().map(|body| format!("-H 'Content-Type: application/json' -d '{body}'"));
        let line = format!("curl -s -w ' %{{http_code}}' -X {method} {} '{url}'", body.unwrap_or_default());
        Some((note.split(' ').next()?.parse().ok()?, note, line, pair[1]))
    };
    lines.windows(2).filter_map(request).collect()
}

fn script() -> String {
    let requests = requests();
    // The recording requested the status right after creating the connector, before any rebalance.
    let timed_requests =
        requests.iter().map(|(at, note, line, _)| (if note.ends_with("at once") { 13.4 } else { *at }, &**line));
    let mut commands: Vec<(f64, &str)> = timed_requests.chain(TIMED_COMMANDS).collect();
    commands.sort_by(|a, b| a.0.total_cmp(&b.0));
    let line = |(at, line): (f64, &str)| format!("run until time() >= {}ms\n{line}\n", (at * 1e3) as u64);
    format!("{ONE_BROKER}{}", commands.into_iter().map(line).collect::<String>().replace("SETTINGS", SETTINGS))
}

/// Converts `snk[connector, 0] src[0]` to the sorted list `snk snk-0 src-0`.
fn jobs(recorded: &str) -> Vec<String> {
    let groups = recorded.split(']').filter_map(|group| group.trim().split_once('['));
    let job = |name: &str, task: &str| if task == "connector" { name.to_owned() } else { format!("{name}-{task}") };
    let mut names: Vec<String> =
        groups.flat_map(|(name, tasks)| tasks.split(", ").map(move |it| job(name, it))).collect();
    names.sort();
    names
}

/// Returns each worker's assignment in each generation, until the source is stopped. After that, requests race with
/// rebalances.
fn recorded_assignments() -> Vec<String> {
    let between = |text: &'static str, from: &str, to: &str| text.split_once(from).unwrap().1.split(to).next().unwrap();
    let mut rows = Vec::new();
    for line in RECORDING.lines().filter(|line| line.contains("SyncGroup")).take(15) {
        for part in between(line, "assignments=[", "\n").split('}').filter(|part| part.contains("->")) {
            let (assigned, revoked) =
                (jobs(between(part, "assigned=", " revoked")), jobs(between(part, "revoked=", " delay")));
            let (generation, delay) = (between(line, "gen=", " "), between(part, "delay=", " "));
            rows.push(format!("{generation:>2} {} +{assigned:?} -{revoked:?} {delay}", &part.trim()[..2]));
        }
    }
    rows.sort();
    rows
}

fn assignments(world: &World) -> Vec<String> {
    let reported = world.untaken_trace().iter().filter_map(|event| match &event.kind {
        TraceKind::Fact(Fact::Connect(ConnectFact::Assigned {
            generation: generation @ ..=15,
            assigned,
            revoked,
            delay,
        })) => {
            let worker = world.host_name(event.host?).strip_prefix("worker ")?;
            Some(format!("{generation:>2} {worker} +{assigned:?} -{revoked:?} {}", delay.as_millis()))
        }
        _ => None,
    });
    let mut rows: Vec<String> = reported.collect();
    rows.sort();
    rows
}

/// Sorts the fields of all objects in `json`.
fn sorted(json: Json) -> Json {
    let Json::Object(fields) = json else { return json };
    let mut fields: Vec<(String, Json)> = fields.into_iter().map(|(name, value)| (name, sorted(value))).collect();
    fields.sort_by(|a, b| a.0.cmp(&b.0));
    Json::Object(fields)
}

fn config_record(key: &str, value: &str) -> String {
    if key == "session-key" { key.into() } else { format!("{key} = {}", sorted(Json::parse(value).unwrap())) }
}

#[test]
fn workers_match_the_kafka_recording() {
    let (runner, printed) = assert_passes(&script(), 1);
    let responses: Vec<&String> =
        printed.iter().filter(|text| text.rsplit(' ').next().unwrap().parse::<u16>().is_ok()).collect();
    assert_eq!(responses.len(), requests().len());
    for ((_, note, line, real), simulated) in requests().into_iter().zip(responses) {
        let (body, status) = simulated.rsplit_once(' ').unwrap();
        assert_eq!(status, &real[..3], "{line}: {body}");
        if DIFFERENT_BODIES.iter().all(|(other, _)| *other != note) {
            assert_eq!(body.replace("localhost", "127.0.0.1"), real.split_once(" s)").unwrap().1.trim(), "{line}");
        }
    }
    assert_eq!(assignments(runner.world()), recorded_assignments());

    let log = runner.world().replica(1, &TopicPartition::new("connect-configs", 0)).unwrap();
    let text = |bytes: Option<bytes::Bytes>| bytes.map_or("null".into(), |it| String::from_utf8(it.to_vec()).unwrap());
    let simulated = log.batches_from(0).flat_map(|batch| records::decode(&batch.bytes).unwrap());
    let simulated: Vec<String> =
        simulated.map(|(_, record)| config_record(&text(record.key), &text(record.value))).collect();
    let real =
        RECORDING.lines().filter(|line| line.starts_with("p0@")).map(|line| line.splitn(5, ' ').collect::<Vec<_>>());
    assert_eq!(simulated, real.map(|words| config_record(words[2], words[4])).collect::<Vec<_>>());
}
