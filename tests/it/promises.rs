//! Tests the compatibility promises (docs/reference/compatibility.md) with code written against earlier releases. Never edit the test
//! data to make a test pass: a line that fails here also fails for a user.

#![expect(clippy::disallowed_types, reason = "the program is started as a process")]

#[path = "../promises/library.rs"]
mod library;
#[path = "../promises/library_f9808fe9.rs"]
mod library_f9808fe9;

use kafka_terrarium::cli;
use kafka_terrarium::gateway::{
    Answer, Commander, Gateway, GatewayError, GatewaySpec, Refusal, Stopped, Watcher, answer_line,
};
use kafka_terrarium::script::{Output, Script, Summary, Value};
use kafka_terrarium::session::Session;
use kafka_terrarium::sim::TraceEvent;
use std::io::Write as _;
use std::process::{Command, Stdio};
use std::sync::mpsc::{Sender, channel};

/// One line for each form of command in the first release.
const SCRIPT_LINES: &str = include_str!("../promises/script-lines.txt");

/// A script with multi-line commands, notes, comments, and quotes.
const SCRIPT: &str = include_str!("../promises/script.terra");

/// Command lines from the first release.
const COMMAND_LINES: &str = include_str!("../promises/command-lines.txt");

#[expect(deprecated, reason = "the first release used this name")]
const _: fn(kafka_terrarium::check::jepsen::KindOfAnomaly) -> usize = |kind| kind.count;

#[test]
fn every_script_line_still_parses() {
    let mut rejected = Vec::new();
    for line in SCRIPT_LINES.lines() {
        let is_setup = line.starts_with("cluster ") || line.starts_with("controller ");
        let script = if is_setup { line.to_owned() } else { format!("cluster --brokers 6\n{line}") };
        if let Err(error) = Script::parse(&script) {
            rejected.push(format!("{line}\n    {error}"));
        }
    }
    assert!(rejected.is_empty(), "{}", rejected.join("\n"));
}

#[test]
fn a_script_still_parses_and_runs() {
    let mut session = Session::start(SCRIPT, 1).expect("a script");
    while !session.is_done() {
        session.step();
    }
    let Summary { met, failed, .. } = session.summary();
    assert_eq!((session.title(), met, failed, session.stopped()), (Some("How a script reads"), 4, 0, None));
}

#[test]
fn every_command_line_still_parses() {
    for line in COMMAND_LINES.lines() {
        let words = line.split(' ').map(Into::into);
        assert_eq!(cli::parse(words).err(), None, "{line}");
    }
}

#[test]
fn the_exit_statuses_keep_their_numbers() {
    use cli::Status::{Failed, Good, OurFault, Wrong};
    assert_eq!([Good, Failed, Wrong, OurFault].map(|status| status as u8), [0, 1, 2, 3]);
}

/// Runs a script with `terrarium run`. Returns the exit status and the output.
fn run(script: &str, flags: &[&str]) -> (i32, String) {
    let mut program = Command::new(env!("CARGO_BIN_EXE_terrarium"));
    program.args(["run", "-"]).args(flags).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = program.spawn().expect("the program starts");
    child.stdin.take().expect("a pipe").write_all(script.as_bytes()).expect("it reads");
    let output = child.wait_with_output().expect("it finishes");
    (output.status.code().expect("a status"), String::from_utf8(output.stdout).expect("text"))
}

#[test]
fn the_run_summary_keeps_its_format() {
    let script = "cluster --brokers 1\nkafka-topics.sh --create --topic t\nexpect laws hold\n";
    let (status, text) = run(script, &["--seed", "7"]);
    let [.., summary, trace] = text.lines().collect::<Vec<_>>()[..] else { panic!("{text}") };
    assert!(summary.starts_with("seed 7 · ") && summary.ends_with(" · 1 of 1 expectations · laws hold"), "{summary}");
    assert!(trace.strip_prefix("trace ").is_some_and(|hash| hash.len() == 16), "{trace}");
    assert_eq!(status, 0);
    let (status, text) = run(&format!("{script}expect leo(t-0) = 9\n"), &["--json"]);
    let object: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    assert_eq!((status, &object["expectations"]), (1, &serde_json::json!({ "met": 1, "failed": 1 })));
    assert!(["seed", "time_us", "messages"].iter().all(|name| object[name].is_u64()), "{text}");
    assert!(object["laws_broken"] == serde_json::json!([]) && object["trace_hash"].is_string(), "{text}");
    assert_eq!(run("crash broker nine\n", &[]), (2, String::new()));
}

/// Counts the events it receives.
struct Counter(Sender<usize>);

impl Watcher for Counter {
    fn events(&mut self, _: &Session, events: &[TraceEvent]) -> Result<(), String> {
        self.0.send(events.len()).map_err(|error| error.to_string())
    }

    fn output(&mut self, _: &Output) {}

    fn notice(&mut self, _: &str) {}
}

/// Uses every public field and method, so just compiling this test checks half of the promise.
#[test]
fn the_embedded_gateway_api_still_works() -> Result<(), GatewayError> {
    let GatewaySpec { seed, listen, .. } = GatewaySpec::new("");
    let (sender, counts) = channel();
    let spec = GatewaySpec {
        script: "cluster --brokers 1\nkafka-topics.sh --create --topic orders\n".into(),
        seed,
        listen,
        advertised_host: Some("localhost".into()),
        control: Some(listen),
        record: true,
        watcher: Some(Box::new(Counter(sender))),
    };
    let gateway = Gateway::start(spec)?;
    let ready = gateway.ready().clone();
    assert_eq!(ready.bootstrap, format!("localhost:{}", ready.brokers[0].port));
    assert_eq!((ready.brokers[0].id, ready.brokers[0].host.as_str()), (1, "localhost"));
    assert!(ready.control.is_some_and(|address| address.ip().is_loopback()));

    let commander: Commander = gateway.commander();
    let response: Answer = commander.command("show leader(orders-0)").expect("it has a leader");
    let line = format!("{{\"ok\":{{\"t\":{:?},\"value\":1}}}}\n", response.time.as_secs_f64());
    assert_eq!(answer_line(&Ok(response.clone())), line);
    assert_eq!((response.value, response.out, response.exit), (Some(Value::Number(1)), None, None));
    let listed = gateway.command("kafka-topics.sh --list").expect("the cluster is healthy");
    assert_eq!((listed.out.as_deref(), listed.err, listed.exit), (Some("orders\n"), None, Some(0)));
    let Refusal { message, column } = gateway.command("crash broker 9").expect_err("there is no such broker");
    assert_eq!((message.contains("no broker 9"), column), (true, 14));

    commander.stop();
    let Stopped { summary, save } = gateway.wait()?;
    assert!(counts.iter().sum::<usize>() > 100);
    assert!(summary.is_good() && save.is_some_and(|bytes| bytes.starts_with(b"KTERRASV")));

    let wrong = Gateway::start(GatewaySpec::new("crash broker nine")).err();
    assert!(matches!(wrong, Some(GatewayError::Script(error)) if (error.line, error.column) == (1, 14)));
    let taken = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let listen = taken.local_addr().expect("an address");
    let refused = Gateway::start(GatewaySpec { listen, ..GatewaySpec::new("") }).err();
    assert!(matches!(refused, Some(GatewayError::Address(message)) if message.contains(&listen.port().to_string())));
    Gateway::start(GatewaySpec::new(""))?.stop().map(drop)
}

#[test]
fn a_note_after_a_console_producer_is_not_a_record() {
    let script = Script::parse("kafka-console-producer.sh --topic t\n> Nothing was typed.\nrun 1s").unwrap();
    assert!(matches!(script.lines[1].kind, kafka_terrarium::script::Statement::Note(_)), "{:?}", script.lines);
}
