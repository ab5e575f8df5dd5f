//! Tests user applications as simulated processes, using a tiny runtime written in Rust. KafkaJS in QuickJS is tested
//! in the browser (`tests/browser/lab.test.mjs`).

use bytes::Bytes;
use kafka_terrarium::base::{Rng, SimDuration, SimTime};
use kafka_terrarium::session::{External, Session};
use kafka_terrarium::sim::TraceKind;
use kafka_terrarium::sim::program::{Act, Event, Reply, Transcript, Turn};
use kafka_terrarium::view::{Goal, Instance, Watch};
use kafka_terrarium::wire::messages::ProduceRequest;
use kafka_terrarium::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_terrarium::wire::records::{self, Record};
use kafka_terrarium::wire::{ApiKey, Request, RequestKind, TopicName};

const CLUSTER: &str = "cluster --brokers 2 --controllers combined --network teaching\n";
/// A length-prefixed ApiVersions v0 request.
const API_VERSIONS: [u8; 14] = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 255, 255];

/// A runtime whose source code is just the address to connect to. Every second, it sends an ApiVersions request in two
/// writes and prints what happens. It exits on SIGTERM unless the source contains `stubborn`.
fn pinger(transcript: &Transcript) -> Option<Reply> {
    let turn: Turn = postcard::from_bytes(transcript.turn(transcript.count() - 1)?).expect("a turn");
    let (host, port) = transcript.source().split_whitespace().next()?.split_once(':')?;
    let print = |text: &str| Act::Print { text: text.into(), is_error: false };
    let request_writes =
        || [&API_VERSIONS[..5], &API_VERSIONS[5..]].map(|part| Act::Write(1, Bytes::copy_from_slice(part)));
    let mut actions = if turn.events.is_empty() { request_writes().to_vec() } else { Vec::new() };
    for event in turn.events {
        match event {
            Event::Start { .. } => {
                actions.push(Act::Connect { socket: 1, host: host.into(), port: port.parse().ok()?, http: false });
            }
            Event::Connected(_) => actions.extend(request_writes()),
            Event::Data(_, bytes) => actions.push(print(&format!("answer {}", bytes[7]))),
            Event::Refused(_) => actions.extend([print("refused"), Act::Exit(1)]),
            Event::Closed(_) => actions.push(print("closed")),
            Event::Terminate if transcript.source().contains("stubborn") => {}
            Event::Terminate => actions.push(Act::Exit(0)),
        }
    }
    Some(Reply { acts: actions, wake: Some(SimTime((turn.at.0 / 1_000_000 + 1) * 1_000_000)) })
}

fn cluster() -> Session {
    let mut session = Session::start(CLUSTER, 1).expect("the script is valid");
    while !session.run_lines(1_000) {}
    session.set_runtime(Some(pinger));
    session
}

fn deploy(name_and_flags: &str, source: &str) -> String {
    format!("program {name_and_flags} <<END\n{source}\nEND")
}

fn run(session: &mut Session, lines: &[&str]) {
    for line in lines {
        session.command(line).unwrap_or_else(|error| panic!("{line}: {error}"));
    }
}

fn console(session: &Session) -> Vec<String> {
    Instance::all(session.world()).remove(0).console.into_iter().map(|entry| entry.text).collect()
}

fn response_count(session: &Session) -> usize {
    console(session).iter().filter(|line| *line == "answer 7").count()
}

fn states(session: &Session) -> Vec<String> {
    Instance::all(session.world()).iter().map(|it| format!("{} {}", it.name, it.state)).collect()
}

#[test]
fn an_application_has_its_own_host_and_its_packets_show_their_api() {
    let mut session = cluster();
    run(&mut session, &[&deploy("app", "kafka2:9092"), "run 900ms"]);
    assert_eq!(console(&session), ["started", "answer 7"]);
    let host = |name| session.world().host_named(name).expect("it is there");
    let (app, broker) = (host("program app"), host("broker 2"));
    let sent = session.take_trace().into_iter().find_map(|event| match event.kind {
        TraceKind::Sent { packet, .. } if packet.from == app => Some((event.at, packet)),
        _ => None,
    });
    let (at, packet) = sent.expect("the program has sent its request");
    assert_eq!((packet.to, packet.api, packet.correlation_id), (broker, 18, 7));
    assert!(packet.arrives.since(at) >= session.world().spec().network.latency);
}

/// A runtime that writes three records to `orders-0` on broker 1.
fn writer(transcript: &Transcript) -> Option<Reply> {
    let turn: Turn = postcard::from_bytes(transcript.turn(transcript.count() - 1)?).expect("a turn");
    let data = PartitionProduceData::default().with_records(Some(records::build(&vec![Record::default(); 3])));
    let topic = TopicProduceData::default().with_name(TopicName("orders".into())).with_partition_data(vec![data]);
    let body = RequestKind::Produce(ProduceRequest::default().with_acks(1).with_topic_data(vec![topic]));
    let request = Request { api: ApiKey::Produce, version: 7, correlation_id: 1, client_id: "app".into(), body };
    let actions = turn.events.iter().filter_map(|event| match event {
        Event::Start { .. } => Some(Act::Connect { socket: 1, host: "localhost".into(), port: 9092, http: false }),
        Event::Connected(_) => Some(Act::Write(1, request.frame())),
        _ => None,
    });
    Some(Reply { acts: actions.collect(), wake: None })
}

#[test]
fn the_guarantees_cover_an_applications_writes() {
    let mut session = cluster();
    session.set_runtime(Some(writer));
    run(&mut session, &["kafka-topics.sh --create --topic orders --replica-assignment 1", "run 3s"]);
    run(&mut session, &[&deploy("app", "write"), "run 1s", "power-loss broker 1", "start broker 1", "run 30s"]);
    assert_eq!((session.world().lost(), session.world().guarantees_hold()), (3, false));
    assert!(session.command("show metric(produce-max)").is_err_and(|error| error.message.contains("is unknown")));
}

#[test]
fn connecting_to_the_wrong_port_is_refused() {
    let mut session = cluster();
    run(&mut session, &[&deploy("app", "localhost:9999"), "run 1s"]);
    assert_eq!(console(&session), ["started", "refused", "exited with code 1"]);
    assert_eq!(session.world().host_state(session.world().host_named("program app").expect("a host")), "crashed");
}

#[test]
fn faults_affect_an_application() {
    let mut session = cluster();
    run(&mut session, &[&deploy("app", "localhost:9092"), "run 500ms", "cut program app broker 1", "run 2s"]);
    assert_eq!(response_count(&session), 1);
    run(&mut session, &["heal", "run 300ms"]);
    assert_eq!(response_count(&session), 3, "the delayed request gets a response");
    run(&mut session, &["pause program app", "run 3s"]);
    assert_eq!((response_count(&session), states(&session)), (3, vec!["app paused".into()]));
    run(&mut session, &["resume program app", "run 150ms"]);
    assert_eq!(response_count(&session), 4, "its timer is due once");
    run(&mut session, &["slow link program app broker 1 --latency 1s", "run 1900ms"]);
    assert_eq!(response_count(&session), 4);
    run(&mut session, &["crash program app", "start program app"]);
    assert_eq!(console(&session)[5..], ["SIGKILL", "started"]);
}

#[test]
fn a_deployment_sends_sigterm_and_after_thirty_seconds_sigkill() {
    let mut session = cluster();
    run(&mut session, &[&deploy("app --instances 2", "localhost:9092"), "run 500ms"]);
    assert_eq!(states(&session), ["app running", "app-2 running"]);
    run(&mut session, &[&deploy("app", "localhost:9999 stubborn"), "run 1ms"]);
    assert_eq!(states(&session), ["app running", "app-2 ended"]);
    assert_eq!(console(&session)[2..], ["SIGTERM", "exited with code 0", "started"]);
    run(&mut session, &[&deploy("app --kill", "localhost:9092 stubborn"), "run 1s", "stop program app", "run 29s"]);
    assert_eq!(states(&session)[0], "app stopping");
    run(&mut session, &["run 1s"]);
    assert_eq!(console(&session).last().expect("a line"), "SIGKILL: still running 30 s after SIGTERM");
}

#[test]
fn invalid_deployments_are_rejected() {
    let mut session = cluster();
    run(&mut session, &["producer shop --topic t", &deploy("app --instances 8", "localhost:9092")]);
    for (line, message) in [
        (deploy("shop", "x"), "client shop already exists"),
        (deploy("app-2", "x"), "client app-2 already exists"),
        ("consumer app --topic t".into(), "client app already exists"),
        (deploy("more", "x"), "cannot run more than 8 program instances at a time"),
        ("program more".into(), "missing source code: expected `<<END` followed by the code"),
        ("power-loss program app".into(), "program app has no disk"),
    ] {
        assert_eq!(session.command(&line).expect_err(&line).message, message);
    }
}

#[test]
fn a_save_replays_without_a_runtime_and_a_blocked_application_is_paused() {
    let mut session = cluster();
    run(&mut session, &[&deploy("app", "localhost:9092"), "run 1500ms", "restart program app", "run 2s"]);
    let mut loaded = Session::from_save(&session.to_save()).expect("it loads");
    assert_eq!(loaded.difference(), None);
    assert_eq!((loaded.world().trace_hash(), console(&loaded)), (session.world().trace_hash(), console(&session)));

    let before = response_count(&loaded);
    loaded.set_runtime(Some(|_| None));
    run(&mut loaded, &["run 2s"]);
    assert_eq!((response_count(&loaded), states(&loaded)), (before, vec!["app paused".into()]));
    let reloaded = Session::from_save(&loaded.to_save()).expect("it loads");
    assert_eq!((reloaded.difference(), reloaded.world().trace_hash()), (None, loaded.world().trace_hash()));
}

fn seek(watch: &mut Watch, goal: Goal) {
    watch.seek(goal);
    watch.continue_seek(u64::MAX).expect("it gets there");
}

fn play(watch: &mut Watch, span: SimDuration) {
    let to = watch.position().at + span;
    while !watch.advance(to).1 {}
}

#[test]
fn the_past_is_replayed_and_only_new_history_runs_the_application() {
    let second = SimDuration::from_secs(1);
    let (mut watch, _) = Watch::start(cluster());
    watch.command(&deploy("app", "localhost:9092"), false).expect("it is deployed");
    play(&mut watch, SimDuration::from_millis(1_500));
    let middle = watch.position();
    watch.command("crash broker 1", false).expect("it runs");
    play(&mut watch, second * 2);
    let end = watch.position();
    assert_eq!(console(watch.session()).last().expect("a line"), "closed");

    watch.set_runtime(|_| panic!("replaying the past must not run the program"));
    seek(&mut watch, Goal::Time(SimTime(middle.at.0 - 1_000_000)));
    assert_eq!(response_count(watch.session()), 1);
    play(&mut watch, second * 3);
    assert_eq!(watch.position(), end);

    watch.set_runtime(pinger);
    seek(&mut watch, Goal::Undo);
    assert_eq!(watch.position().hash, middle.hash);
    play(&mut watch, second * 2);
    assert_eq!(console(watch.session()), ["started", "answer 7", "answer 7", "answer 7", "answer 7"]);
}

/// A save can contain arbitrary bytes as an application's writes.
#[test]
fn arbitrary_bytes_from_an_application_never_cause_a_panic() {
    let mut session = cluster();
    session.set_runtime(Some(|transcript| {
        let mut rng = Rng::stream(transcript.digest(transcript.count() - 1)?, "bytes");
        let socket = rng.below(3) as u32;
        let mut frame = API_VERSIONS.to_vec();
        frame[rng.below(14) as usize] = rng.below(256) as u8;
        let action = match rng.below(6) {
            0 => Act::Connect { socket, host: "localhost".into(), port: 9092, http: rng.below(4) == 0 },
            1 => Act::Busy(SimDuration(rng.below(2_000))),
            _ => Act::Write(socket, frame.into()),
        };
        let turn: Turn = postcard::from_bytes(transcript.turn(transcript.count() - 1)?).ok()?;
        Some(Reply { acts: vec![action], wake: Some(turn.at + SimDuration::from_millis(20)) })
    }));
    run(&mut session, &[&deploy("app", "noise"), "run 10s"]);
    let turns = session.outside().filter(|input| matches!(input.what, External::Program { .. })).count();
    assert!(turns >= 500, "{turns}");
    assert_eq!(states(&session), ["app running"]);
    assert!(session.world().is_up());
}
