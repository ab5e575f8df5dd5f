//! Tests the control port, which runs commands while clients are connected and responds with one line of JSON each.

use super::{ORDERS, connect};
use kafka_terrarium::gateway::{Gateway, GatewaySpec};
use serde_json::{Value, json};
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};

struct Control {
    lines: BufReader<TcpStream>,
}

impl Control {
    fn connect(address: SocketAddr) -> Self {
        let stream = TcpStream::connect(address).expect("the control port");
        stream.set_read_timeout(Some(std::time::Duration::from_secs(20))).expect("a timeout");
        Self { lines: BufReader::new(stream) }
    }

    fn send(&mut self, text: &str) {
        self.lines.get_mut().write_all(text.as_bytes()).expect("the control port accepts commands");
    }

    fn response(&mut self) -> Value {
        let mut line = String::new();
        self.lines.read_line(&mut line).expect("a line");
        serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line:?}"))
    }

    fn request(&mut self, command: &str) -> Value {
        self.send(&format!("{command}\n"));
        self.response()
    }
}

fn gateway() -> (Gateway, SocketAddr) {
    let control = Some((Ipv4Addr::LOCALHOST, 0).into());
    let gateway = Gateway::start(GatewaySpec { control, ..GatewaySpec::new(ORDERS) }).expect("free ports");
    let address = gateway.ready().control.expect("a control port");
    (gateway, address)
}

#[test]
fn why_reports_what_the_brokers_can_see_of_a_real_producer() {
    let (gateway, address) = gateway();
    connect(&gateway).produce("tea");

    let mut control = Control::connect(address);
    for command in ["pause broker 1", "run 5s"] {
        assert!(control.request(command)["ok"].is_object());
    }
    let why = control.request("why")["ok"]["out"].as_str().unwrap().to_owned();
    for phrase in ["Real producers can't write", "pause broker 1", "only what the brokers can see"] {
        assert!(why.contains(phrase), "{why}");
    }
}

#[test]
fn every_command_gets_one_response() {
    let (gateway, address) = gateway();
    let mut control = Control::connect(address);
    let time_of = |response: &Value| response["ok"]["t"].as_f64().unwrap_or_else(|| panic!("{response}"));
    let shown = control.request("show leader(orders-0)");
    assert_eq!(shown, json!({ "ok": { "t": time_of(&shown), "value": 1 } }));
    assert_eq!(control.request("show isr(orders-0)")["ok"]["value"], json!([1]));
    let listed = control.request("kafka-topics.sh --list");
    assert_eq!((&listed["ok"]["out"], &listed["ok"]["exit"]), (&json!("orders\n"), &json!(0)));
    let failed = control.request("kafka-topics.sh --create --topic orders");
    assert_eq!(failed["ok"]["exit"], 1, "{failed}");
    let before = time_of(&control.request("show time()"));
    let jumped = control.request("run 9s");
    let micros = |seconds: f64| (seconds * 1e6).round() as i64;
    assert!(micros(time_of(&jumped)) >= micros(before) + 9_000_000, "{jumped}");
    assert!(control.request("status")["ok"]["out"].as_str().is_some_and(|text| text.contains("orders-0 · leader 1")));
    assert_eq!(control.request("expect leader(orders-0) = 1")["ok"].as_object().map(|ok| ok.len()), Some(1));
    assert!(control.request("run until time() > 20s within 60s")["ok"].is_object());
    let (message, column) = ("expected leader(orders-0) = 2, but leader(orders-0) is 1", 1);
    let error = json!({ "error": { "message": message, "column": column } });
    assert_eq!(control.request("expect leader(orders-0) = 2"), error);
    assert_eq!(control.request("  shwo time()")["error"]["column"], 3);
    // Commands that would move the simulation back in time are rejected.
    let in_past = control.request("at 1s status");
    assert!(
        in_past["error"]["message"].as_str().is_some_and(|m| m.starts_with("cannot schedule a command in the past")),
        "{in_past}"
    );
    let again = control.request("cluster --brokers 1");
    assert!(
        again["error"]["message"].as_str().is_some_and(|m| m.contains("while the simulation is running")),
        "{again}"
    );
    let stopped = gateway.stop().expect("the gateway ran without errors");
    assert_eq!((stopped.summary.met, stopped.summary.failed), (1, 1));
}

/// Runs every command in the script language, and checks after each one that broker 1 still serves a client.
#[test]
fn every_command_works_while_a_client_is_connected() {
    let script = "kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3";
    let control = Some((Ipv4Addr::LOCALHOST, 0).into());
    let gateway = Gateway::start(GatewaySpec { control, ..GatewaySpec::new(script) }).expect("free ports");
    let mut control = Control::connect(gateway.ready().control.expect("a control port"));
    let mut client = super::Client::connect(&format!("127.0.0.1:{}", gateway.ready().brokers[0].port));
    let commands = "producer p --topic orders --rate 5/s|consumer c --topic orders --group g|producer m --topic orders|\
        consumer d --topic orders --manual|run 1s|send m key=a value=hello|poll d|commit c|pause consumer c|\
        resume consumer c|pause broker 2|resume broker 2|cut broker 1 broker 2|heal|cut broker 1 broker 2 --one-way|\
        heal broker 1 broker 2|slow link broker 1 broker 2 --latency 30ms|reset broker 1 broker 2|\
        skew broker 3 +500ms|slow disk broker 2 x10|slow cpu broker 2 x10|stop broker 3|\
        run until state(broker 3) = closed within 30s|start broker 3|crash broker 2|start broker 2|\
        power-loss broker 2|start broker 2|crash controller 101|start controller 101|run 20s|crash producer p|\
        close c|at 1000s status|status|show time()|expect lost() = 0|expect laws hold|kafka-topics.sh --list|\
        expect output matches \"orders\"";
    for command in commands.split('|') {
        let response = control.request(command);
        assert!(response["ok"]["t"].is_f64(), "{command}: {response}");
        assert!(
            client.metadata().topics.iter().any(|topic| topic.name.as_ref().is_some_and(|name| &**name == "orders"))
        );
    }
    let rejected = [
        ("drop 1", "message 1 is not in flight"),
        ("delay 1 2s", "message 1 is not in flight"),
        ("broker 4", "cannot add a broker to a running gateway: it only has ports for the brokers in its setup lines"),
        ("start broker 1", "broker 1 is already running"),
        ("heal broker 1 broker 9", "there is no broker 9 (known brokers: 1, 2, 3)"),
    ];
    for (command, message) in rejected {
        assert_eq!(control.request(command)["error"]["message"], message, "{command}");
    }
    assert!(control.request("expect error \"no broker 9\"")["ok"].is_object());
    assert!(gateway.stop().expect("the gateway ran without errors").summary.is_good());
}

#[test]
fn responses_arrive_in_command_order() {
    let (_gateway, address) = gateway();
    let mut control = Control::connect(address);
    // A tool takes time to run, and later commands wait for it. Blank lines and comments also get responses.
    control.send("kafka-topics.sh --list\n\n# nothing\r\nshow leader(orders-0)\r\nrun \\\n  1s\nsta");
    assert_eq!(control.response()["ok"]["out"], "orders\n");
    assert!(control.response()["ok"].is_object());
    assert!(control.response()["ok"].is_object());
    assert_eq!(control.response()["ok"]["value"], 1);
    assert!(control.response()["ok"].is_object());
    control.send("tus\n");
    assert!(control.response()["ok"]["out"].is_string());
    control.send("show leader(orders-0)");
    control.lines.get_ref().shutdown(std::net::Shutdown::Write).expect("it was open");
    assert_eq!(control.response()["ok"]["value"], 1, "the last line needs no newline");
}

#[test]
#[ignore = "CI tier"]
fn concurrent_control_connections_work_while_clients_are_served() {
    let (gateway, address) = gateway();
    std::thread::scope(|scope| {
        for n in 0..4 {
            scope.spawn(move || {
                let mut control = Control::connect(address);
                for round in 0..25 {
                    let topic = format!("t-{n}-{round}");
                    let created = control.request(&format!("kafka-topics.sh --create --topic {topic}"));
                    assert_eq!(created["ok"]["out"], format!("Created topic {topic}.\n"));
                }
            });
        }
        let mut client = connect(&gateway);
        for n in 0..200 {
            assert_eq!(client.produce("all the while"), n);
        }
    });
    assert_eq!(connect(&gateway).metadata().topics.len(), 101);
}

#[test]
fn faults_affect_external_clients() {
    let (gateway, address) = gateway();
    let mut control = Control::connect(address);
    let mut client = connect(&gateway);
    client.metadata();
    assert!(control.request("slow link outside broker 1 --latency 40ms")["ok"].is_object());
    let before = gateway.command("show time()").expect("a response").time;
    client.metadata();
    let after = gateway.command("show time()").expect("a response").time;
    assert!(after.since(before).as_millis() >= 80, "there and back: {before} to {after}");
    assert!(control.request("heal")["ok"].is_object());
    client.metadata();
    assert!(control.request("cut outside broker 1 --one-way")["ok"].is_object());
    client.send(kafka_terrarium::wire::ApiKey::Metadata, 9, super::all_topics());
    assert!(control.request("run 5s")["ok"].is_object());
    assert!(control.request("heal outside broker 1")["ok"].is_object());
    assert!(client.receive().is_some(), "it was late, not lost");
    assert!(control.request("reset outside broker 1")["ok"].is_object());
    assert_eq!(client.receive(), None);
    let rejected = control.request("crash outside");
    assert!(rejected["error"]["message"].as_str().is_some_and(|m| m.contains("not a simulated process")), "{rejected}");
}

#[test]
fn quit_stops_the_gateway() {
    let (gateway, address) = gateway();
    assert!(Control::connect(address).request("quit")["ok"].is_object());
    gateway.wait().expect("the gateway ran without errors");
}

#[test]
fn an_oversized_command_is_rejected() {
    let (_gateway, address) = gateway();
    let mut control = Control::connect(address);
    control.send(&"x".repeat(1 << 20));
    control.send("yyyyyyyyyyyyy");
    assert_eq!(control.response()["error"]["message"], "the command is too long: it exceeds the maximum script size");
}

#[test]
fn http_requests_close_the_connection_and_run_nothing() {
    let (_gateway, address) = gateway();
    let body = "\nkafka-topics.sh --create --topic from-a-page\n";
    let headers = [
        "POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: text/plain\r\n\r\n",
        "POST /?q=\"<<END HTTP/1.0\r\n\r\n",
        "OPTIONS * HTTP/1.1\r\n\r\n",
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
        "GET /\r\n",
        "host: 127.0.0.1\r\n\r\n",
        "\x16\x03\x01\x02\x00\n",
    ];
    for header in headers {
        let mut control = Control::connect(address);
        control.send(&format!("{header}{body}"));
        let mut line = String::new();
        match control.lines.read_line(&mut line) {
            Ok(_) => assert_eq!(line, "", "{header:?}"),
            Err(error) => assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset, "{header:?}"),
        }
    }
    assert_eq!(Control::connect(address).request("kafka-topics.sh --list")["ok"]["out"], "orders\n");
}

#[test]
fn a_command_can_carry_http_text_as_data() {
    let (_gateway, address) = gateway();
    let mut control = Control::connect(address);
    let written = control.request("kafka-console-producer.sh --topic orders <<END\nGET / HTTP/1.1\nHost: shop\nEND");
    assert_eq!(written["ok"]["exit"], 0, "{written}");
    assert_eq!(control.request("show leo(orders-0)")["ok"]["value"], 2);
}

#[test]
fn a_long_heredoc_does_not_block_other_clients() {
    let (_gateway, address) = gateway();
    let (mut control, mut other) = (Control::connect(address), Control::connect(address));
    control.send(&format!("wc -l <<END\n{}", "a\n".repeat(400_000)));
    assert_eq!(other.request("show leader(orders-0)")["ok"]["value"], 1);
    assert_eq!(control.request("END")["ok"]["out"], "400000\n");
    assert_eq!(control.request("echo a \\\r\n  b\r")["ok"]["out"], "a b\n");
}

#[test]
fn a_heredoc_that_never_ends_gets_an_error() {
    let (_gateway, address) = gateway();
    let mut control = Control::connect(address);
    control.send("cat <<END\na");
    control.lines.get_ref().shutdown(std::net::Shutdown::Write).expect("it is open");
    assert_eq!(control.response()["error"]["message"], "missing end of `<<END`: add a line that contains only `END`");
}

#[test]
fn docker_stop_responds_once_the_broker_is_down() {
    let (_gateway, address) = gateway();
    let mut control = Control::connect(address);
    let response = control.request("stream bash -c 'echo stopping; docker stop kafka'");
    let response = if response["printed"].is_null() { response } else { control.response() };
    assert_eq!(response["ok"]["err"], "Broker 1 stopped.\n", "{response}");
    assert_eq!(control.request("docker start kafka")["ok"]["err"], "Broker 1 started.\n");
}
