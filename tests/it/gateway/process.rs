//! Tests the gateway binary as a child process: its ready line, control commands, and exit status.

use super::client::{Client, produce};
use kafka_terrarium::wire::ApiKey;
use serde_json::Value;
use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::path::PathBuf;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

pub(super) struct GatewayProcess {
    child: Child,
    stdin: Option<ChildStdin>,
    out: BufReader<ChildStdout>,
}

impl GatewayProcess {
    fn start(arguments: &[&str]) -> Self {
        Self::with_environment(arguments, &[])
    }

    pub(super) fn with_environment(arguments: &[&str], variables: &[(&str, &str)]) -> Self {
        let mut child = Command::new(env!("CARGO_BIN_EXE_terrarium"))
            .arg("gateway")
            .args(arguments)
            .envs(variables.iter().copied())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the program starts");
        let out = BufReader::new(child.stdout.take().expect("a pipe"));
        Self { stdin: child.stdin.take(), child, out }
    }

    /// Starts the gateway with this script on free ports. Returns the process and its bootstrap servers.
    fn with_script(name: &str, script: &str, arguments: &[&str]) -> (Self, String) {
        let file = test_dir(name).join("script.terra");
        fs::write(&file, script).expect("a script");
        let all_arguments =
            [&[file.to_str().expect("a path"), "--listen", "localhost:0", "--until-eof"], arguments].concat();
        let mut process = Self::start(&all_arguments);
        let ready = process.read_json_line();
        let bootstrap = ready["ready"]["bootstrap"].as_str().expect("where it listens").to_owned();
        let broker = &ready["ready"]["brokers"][0];
        let first = format!("{}:{}", broker["host"].as_str().expect("a host"), broker["port"]);
        assert!(bootstrap.starts_with(&first), "{first}, {bootstrap}");
        assert!(ready["ready"]["control"].as_str().is_some_and(|address| address.starts_with("127.0.0.1:")));
        (process, bootstrap)
    }

    pub(super) fn read_json_line(&mut self) -> Value {
        let mut line = String::new();
        self.out.read_line(&mut line).expect("a line");
        serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line:?}"))
    }

    fn request(&mut self, command: &str) -> Value {
        let stdin = self.stdin.as_mut().expect("a pipe");
        stdin.write_all(format!("{command}\n").as_bytes()).expect("it reads");
        self.read_json_line()
    }

    /// Closes standard input. Returns the last line of output, the exit status, and standard error.
    fn finish(mut self) -> (Value, Option<i32>, String) {
        drop(self.stdin.take());
        let mut rest = String::new();
        self.out.read_to_string(&mut rest).expect("text");
        let (status, err) = self.wait();
        (serde_json::from_str(rest.trim()).unwrap_or(Value::Null), status, err)
    }

    fn wait(&mut self) -> (Option<i32>, String) {
        let mut err = String::new();
        self.child.stderr.take().expect("a pipe").read_to_string(&mut err).expect("text");
        (self.child.wait().expect("it finishes").code(), err)
    }
}

impl Drop for GatewayProcess {
    fn drop(&mut self) {
        // A process left over from a failed test must not block the other tests.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Creates an empty directory for a test.
pub(super) fn test_dir(name: &str) -> PathBuf {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("gateway").join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).expect("a folder");
    folder
}

#[test]
fn closing_stdin_ends_a_gateway_that_is_skipping_ahead() {
    let mut process = GatewayProcess::start(&["--listen", "127.0.0.1:0", "--until-eof", "--quiet"]);
    let mut control =
        std::net::TcpStream::connect(process.read_json_line()["ready"]["control"].as_str().unwrap()).unwrap();
    // The gateway starts the second command as soon as it has responded to the first.
    control.write_all(b"show time()\nrun 100000h\n").unwrap();
    BufReader::new(&control).read_line(&mut String::new()).unwrap();
    let (_, status, err) = process.finish();
    assert_eq!((status, err.trim()), (Some(0), ""));
}

#[test]
fn the_gateway_starts_takes_commands_and_stops() {
    let record = test_dir("record").join("run.save");
    let path = record.to_str().expect("a path");
    let (mut process, bootstrap) =
        GatewayProcess::with_script("ended", super::ORDERS, &["--record", path, "--seed", "5"]);
    assert_eq!(Client::connect(&bootstrap).produce("x"), 0);
    assert_eq!(process.request("show hw(orders-0)")["ok"]["value"], 1);
    assert!(process.request("run 9s")["ok"]["t"].as_f64() > Some(9.0));
    let (last, status, err) = process.finish();
    assert_eq!((status, &last["stopped"]["seed"]), (Some(0), &5.into()), "{err}");
    assert!(err.contains("Broker 1 creates topic orders"), "{err}");
    let session = kafka_terrarium::session::Session::from_save(&fs::read(record).expect("the record"));
    let hash = format!("{:016x}", session.expect("it replays").summary().trace_hash);
    assert_eq!(last["stopped"]["trace_hash"], hash.as_str());
    assert!(err.ends_with(&format!("trace {hash}\n")), "{err}");
}

#[test]
fn invalid_utf8_is_an_error_but_does_not_stop_the_gateway() {
    let (mut process, _) = GatewayProcess::with_script("latin", "", &["--quiet"]);
    process.stdin.as_mut().expect("a pipe").write_all(b"send p1 value=caf\xe9\n").expect("it reads");
    assert_eq!(process.read_json_line()["error"]["message"], "this line is not UTF-8 text");
    assert_eq!(process.request("show controller() != none")["ok"]["value"], true);
    assert_eq!(process.finish().1, Some(0));
}

#[test]
fn a_failed_expectation_exits_with_1() {
    let (process, _) = GatewayProcess::with_script("failed", "status\nexpect time() > 1h\n", &[]);
    let (last, status, err) = process.finish();
    assert_eq!((status, &last["stopped"]["expectations"]["failed"]), (Some(1), &1.into()), "{err}");
    assert!(err.contains("script.terra:2:1: expected time() > 1h, but time() is "), "{err}");
    let (mut process, _) = GatewayProcess::with_script("failed", "", &["--quiet"]);
    assert!(process.request("expect time() > 1h")["error"]["message"].is_string());
    assert_eq!(process.finish().1, Some(1));
}

#[test]
fn startup_errors_exit_with_2() {
    let (_port_owner, bootstrap) = GatewayProcess::with_script("taken", super::ORDERS, &[]);
    let taken = format!("terrarium: cannot listen on {bootstrap}: ");
    let script = test_dir("wrong").join("wrong.terra");
    fs::write(&script, "\nstatsu\n").expect("a script");
    let script = script.to_str().expect("a path");
    for (arguments, error) in [
        (&["no such file"][..], "terrarium: cannot read no such file: "),
        (&[script], &format!("{script}:2:1: unknown command `statsu`; did you mean `status`?\n")),
        (&["--listen", &bootstrap], &taken),
        (
            &["--listen", "9092"],
            "terrarium: invalid value '9092' for '--listen <ADDRESS>': expected an IP address and a port, such as ",
        ),
        (&["--listen", "0.0.0.0:0"], "terrarium: cannot advertise 0.0.0.0, because clients can't connect to it"),
        (&["--brokers", "3"], "terrarium: unexpected argument '--brokers' found"),
        (&["a", "b"], "terrarium: unexpected argument 'b' found\n"),
        (&["-", "--until-eof"], "terrarium: cannot use `--until-eof` with a script from stdin"),
    ] {
        let (last, status, err) = GatewayProcess::start(arguments).finish();
        assert!(err.starts_with(error), "{arguments:?}: {err}");
        assert_eq!((status, last), (Some(2), Value::Null), "{arguments:?}");
    }
}

#[test]
fn quit_gets_its_response_before_the_last_line() {
    for _ in 0..5 {
        let (mut process, _) = GatewayProcess::with_script("quit", super::ORDERS, &["--quiet"]);
        assert!(process.request("quit")["ok"].is_object());
        assert!(process.finish().0["stopped"].is_object());
    }
}

#[cfg(unix)]
#[test]
fn sigterm_shuts_the_gateway_down_gracefully() {
    let (mut process, _) = GatewayProcess::with_script("signal", super::ORDERS, &[]);
    let id = process.child.id().to_string();
    assert!(Command::new("kill").args(["-TERM", &id]).status().expect("kill").success());
    let (status, err) = process.wait();
    assert_eq!(status, Some(0), "{err}");
}

#[test]
fn the_gateway_warns_when_other_machines_can_reach_it() {
    let arguments = ["--listen", "0.0.0.0:0", "--advertised-host", "localhost", "--until-eof"];
    let mut process = GatewayProcess::start(&arguments);
    let ready = process.read_json_line();
    assert!(ready["ready"]["bootstrap"].as_str().is_some_and(|bootstrap| bootstrap.starts_with("localhost:")));
    let (_, status, err) = process.finish();
    assert_eq!(status, Some(0));
    assert!(err.contains("WARNING: accepting Kafka clients on 0.0.0.0, not just from this machine"), "{err}");
}

#[test]
fn the_wire_log_shows_requests_from_external_clients() {
    let wire = test_dir("wire").join("wire.jsonl");
    let (process, bootstrap) =
        GatewayProcess::with_script("wires", super::ORDERS, &["--wire", wire.to_str().expect("a path")]);
    let mut client = Client::connect(&bootstrap);
    client.produce("x");
    client.stream.write_all(b"\0\0\0\x05no!!!").expect("the write succeeds");
    assert_eq!(client.receive(), None);
    assert_eq!(process.finish().1, Some(0));
    let text = fs::read_to_string(wire).expect("the wire log");
    let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    let find_message = |kind: &str, api: &str| {
        lines.iter().find(|line| line["kind"] == kind && line["api"] == api && line["client"] == "test").cloned()
    };
    let request = find_message("request", "Produce").expect("the request is decoded");
    assert_eq!(request["body"]["TopicData"][0]["PartitionData"][0]["Records"][0]["count"], 1);
    assert_eq!((&request["from"], &request["to"]), (&"client".into(), &"1".into()));
    let response = find_message("response", "Produce").expect("the response is there");
    assert_eq!(response["corr"], request["corr"]);
    assert!(lines.iter().any(|line| line["kind"] == "frame" && line["size"] == 9), "the invalid bytes are logged");
}

#[test]
fn a_thousand_idle_connections_stay_open() {
    let (process, bootstrap) = GatewayProcess::with_script("idle", super::ORDERS, &[]);
    let mut idle: Vec<Client> = (0..1_000).map(|_| Client::connect(&bootstrap)).collect();
    let mut client = Client::connect(&bootstrap);
    for n in 0..100 {
        assert_eq!(client.produce("all the while"), n);
    }
    assert_eq!(idle[999].metadata().topics.len(), 1);
    assert_eq!(idle[0].fetch(0, 0).len(), 100);
    drop(idle);
    assert_eq!(client.produce("and after"), 100);
    assert_eq!(process.finish().1, Some(0));
}

/// Returns a process's CPU time, in 10 ms ticks.
#[cfg(target_os = "linux")]
fn cpu_ticks(process: u32) -> u64 {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).expect("a process");
    let fields: Vec<&str> = stat.rsplit(") ").next().expect("fields").split(' ').collect();
    [11, 12].iter().map(|index| fields[*index].parse::<u64>().expect("ticks")).sum()
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "CI tier"]
fn an_idle_gateway_uses_no_cpu() {
    let (process, bootstrap) = GatewayProcess::with_script("sleeps", super::ORDERS, &["--quiet"]);
    let mut waiting_client = Client::connect(&bootstrap);
    waiting_client.send(kafka_terrarium::wire::ApiKey::Fetch, 11, super::fetch(0, 30_000));
    let mut client = Client::connect(&bootstrap);
    client.metadata();
    let before = cpu_ticks(process.child.id());
    std::thread::sleep(std::time::Duration::from_secs(2));
    let used = cpu_ticks(process.child.id()) - before;
    assert!(used <= 2, "{used} ticks in two seconds in which nothing happens");
}

/// Follows a two-terminal tutorial, using scripts named after Kafka's tools with the real shell's files and pipes.
#[cfg(unix)]
#[test]
#[ignore = "CI tier"]
fn tools_run_from_a_shell_without_java() {
    let tools = test_dir("tools").join("bin");
    let script = "cluster --brokers 1\n";
    let folder = tools.to_str().expect("a path");
    let (mut process, bootstrap) = GatewayProcess::with_script("tools-script", script, &["--quiet", "--tools", folder]);
    let shell = |line: &str| {
        let mut command = Command::new("sh");
        command.args(["-c", line]).current_dir(tools.parent().expect("a folder")).env("BS", &bootstrap);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("a shell")
    };
    let run = |line: &str| {
        let output = shell(line).wait_with_output().expect("it finishes");
        let text = |bytes| String::from_utf8(bytes).expect("text");
        (text(output.stdout), text(output.stderr), output.status.code())
    };
    let created = run("bin/kafka-topics.sh --create --topic \"it's\" --bootstrap-server $BS; \
                       bin/kafka-topics.sh --create --topic orders --bootstrap-server $BS");
    assert!(created.0.contains("Created topic orders.") && created.2 == Some(0), "{created:?}");
    assert!(created.0.contains("'it's' contains one or more"), "{created:?}");

    let mut consumer =
        shell("exec bin/kafka-console-consumer.sh --topic orders --from-beginning --bootstrap-server $BS");
    let mut lines = BufReader::new(consumer.stdout.take().expect("a pipe")).lines();
    let sent = run("printf 'one\\ntwo # 2\\n' | bin/kafka-console-producer.sh --topic orders --bootstrap-server $BS");
    assert_eq!(sent, (String::new(), String::new(), Some(0)));
    let mut next = || lines.next().expect("a line").expect("text");
    assert_eq!([next(), next()], ["one", "two # 2"], "it comes while the consumer runs");
    consumer.kill().expect("it runs");
    consumer.wait().expect("it finishes");

    let described = run("echo max.message.bytes=2000 > my.properties && bin/kafka-configs.sh --alter --topic orders \
                         --add-config-file my.properties --bootstrap-server $BS && bin/kafka-configs.sh --describe \
                         --topic orders --bootstrap-server $BS");
    assert!(described.0.contains("  max.message.bytes=2000 "), "{described:?}");
    assert_eq!(run("bin/kafka-share-groups.sh --list").2, Some(0));
    assert_eq!(run("bin/kafka-streams-groups.sh --list").2, Some(2));
    assert!(process.request("show leo(orders-0)")["ok"]["value"] == 2);
    assert_eq!(process.finish().1, Some(0));
}

#[test]
fn a_recording_counts_toward_the_memory_limit() {
    let folder = test_dir("recording-limit");
    let [script, save] = ["script.terra", "run.save"].map(|name| folder.join(name).to_str().unwrap().to_owned());
    // The topic rejects every write, so only the recording grows.
    fs::write(&script, "cluster --brokers 1\nkafka-topics.sh --create --topic orders --config max.message.bytes=100\n")
        .unwrap();
    for (recording, status) in [(&[][..], 0), (&["--record", &save], 2)] {
        let arguments = [&[&script, "--listen", "127.0.0.1:0", "--until-eof", "--quiet"], recording].concat();
        let mut process = GatewayProcess::with_environment(&arguments, &[("TERRARIUM_MEMORY_MB", "20")]);
        let mut client = Client::connect(process.read_json_line()["ready"]["bootstrap"].as_str().unwrap());
        let responses = (0..30).take_while(|_| {
            let frame = client.frame(ApiKey::Produce, 9, produce(&"x".repeat(1_000_000), 1));
            client.stream.write_all(&frame).is_ok() && client.receive().is_some()
        });
        let responses = responses.count();
        let (_, found, error) = process.finish();
        assert_eq!((found, responses == 30), (Some(status), status == 0), "{error}");
        assert_eq!(error.contains("its recording need more than 20 MB"), status == 2, "{error}");
    }
}
