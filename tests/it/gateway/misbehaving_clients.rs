//! Tests clients that send garbage, send nothing, never read, or disappear. They must be treated as in Kafka, and other
//! clients must be unaffected.

use super::client::{Client, all_topics, produce};
use super::{connect, gateway};
use kafka_terrarium::gateway::{Gateway, Watcher};
use kafka_terrarium::session::Session;
use kafka_terrarium::sim::TraceEvent;
use kafka_terrarium::wire::{ApiKey, Response, ResponseKind};
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::Shutdown;
use std::sync::mpsc::{Sender, channel};
use std::time::Duration;

/// A well-behaved client that must keep working throughout a test.
struct HealthyClient {
    client: Client,
    written: i64,
}

impl HealthyClient {
    fn new(gateway: &Gateway) -> Self {
        Self { client: connect(gateway), written: 0 }
    }

    fn assert_served(&mut self) {
        assert_eq!(self.client.produce("as always"), self.written);
        self.written += 1;
    }
}

#[test]
fn garbage_closes_only_its_own_connection() {
    let gateway = gateway();
    let mut healthy = HealthyClient::new(&gateway);
    let header =
        |api: i16, version: i16| [&api.to_be_bytes()[..], &version.to_be_bytes(), &[0, 0, 0, 1, 0xff, 0xff]].concat();
    let framed = |body: &[u8]| [&(body.len() as u32).to_be_bytes()[..], body].concat();
    for bytes in [
        b"GET / HTTP/1.1\r\n\r\n".to_vec(),
        b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03".to_vec(),
        // Invalid lengths: negative, and one byte over `socket.request.max.bytes`.
        vec![0xff; 8],
        104_857_601u32.to_be_bytes().to_vec(),
        // An empty frame, half a header, an unknown API, and unsupported versions.
        framed(b""),
        framed(b"\0\x12"),
        framed(&header(999, 0)),
        framed(&header(3, 14)),
        framed(&header(0, 2)),
        framed(&header(1, 3)),
        // A request without a body, and one for two billion topics.
        framed(&header(3, 1)),
        framed(&[&header(3, 1)[..], b"\x7f\xff\xff\xff"].concat()),
    ] {
        let mut client = connect(&gateway);
        client.stream.write_all(&bytes).expect("the write succeeds");
        assert_eq!(client.receive(), None, "{bytes:02x?}");
        healthy.assert_served();
    }
    assert!(gateway.stop().expect("the gateway ran without errors").summary.is_good());
}

#[test]
fn a_maximum_size_frame_is_read_and_rejected_for_its_content() {
    let gateway = gateway();
    let mut client = connect(&gateway);
    let body = [&b"\0\x03\0\x01\0\0\0\x01\xff\xff\x7f\xff\xff\xff"[..], &vec![0; 104_857_600 - 14]].concat();
    client.stream.write_all(&(body.len() as u32).to_be_bytes()).expect("the write succeeds");
    client.stream.write_all(&body).expect("the write succeeds");
    assert_eq!(client.receive(), None);
    HealthyClient::new(&gateway).assert_served();
}

#[test]
fn a_request_can_have_a_hundred_thousand_entries_but_no_more() {
    let gateway = gateway();
    let mut healthy = HealthyClient::new(&gateway);
    let request_metadata = |topics: u32, name: &[u8]| {
        let body =
            [&b"\0\x03\0\x01\0\0\0\x01\xff\xff"[..], &topics.to_be_bytes(), &name.repeat(topics as usize)].concat();
        let mut client = connect(&gateway);
        client.stream.write_all(&[&(body.len() as u32).to_be_bytes()[..], &body].concat()).expect("the write succeeds");
        client.receive()
    };
    let response =
        Response::decode(&request_metadata(100_000, b"\0\x06orders").expect("a response"), ApiKey::Metadata, 1);
    let ResponseKind::Metadata(metadata) = response.expect("it parses").body else { panic!("Metadata") };
    assert_eq!(metadata.topics.len(), 1, "as in Kafka, a topic is described once");
    for topics in [100_001, 10_000_000] {
        assert_eq!(request_metadata(topics, b"\0\0"), None, "{topics}");
        healthy.assert_served();
    }
}

fn gateway_with(configs: &str) -> Gateway {
    let script = super::ORDERS.replacen("cluster ", &format!("cluster {configs} "), 1);
    Gateway::start(kafka_terrarium::gateway::GatewaySpec::new(script)).expect("free ports")
}

#[test]
fn socket_request_max_bytes_limits_the_request_size() {
    let gateway = gateway_with("--set socket.request.max.bytes=2000");
    let mut client = connect(&gateway);
    assert_eq!(client.produce(&"v".repeat(1_000)), 0);
    client.send(ApiKey::Produce, 9, produce(&"v".repeat(2_000), -1));
    assert_eq!(client.receive(), None);
    assert_eq!(connect(&gateway).produce("short"), 1);
}

/// Like Kafka, the broker closes it after `connections.max.idle.ms` (default: ten minutes), measured in simulated time.
#[test]
#[ignore = "CI tier"]
fn an_idle_connection_is_closed() {
    let gateway = gateway_with("--set connections.max.idle.ms=60000");
    let (mut idle, mut slow, mut busy) = (connect(&gateway), connect(&gateway), connect(&gateway));
    idle.metadata();
    let frame = slow.frame(ApiKey::Metadata, 9, all_topics());
    for n in 0..5 {
        // Even a single byte from a slow client counts as activity.
        slow.stream.write_all(&frame[n..=n]).expect("the connection is open");
        busy.metadata();
        gateway.command("run 20s").expect("time passes");
    }
    assert_eq!(idle.receive(), None);
    slow.stream.write_all(&frame[5..]).expect("the connection is open");
    assert!(slow.receive().is_some());
    gateway.command("pause broker 1").expect("it runs");
    gateway.command("run 2m").expect("time passes");
    busy.send(ApiKey::Metadata, 9, all_topics());
    gateway.command("resume broker 1").expect("it is paused");
    assert!(busy.receive().is_some(), "a pending request counts as activity");
    assert_eq!(slow.receive(), None, "the connection that stayed idle is closed");
    assert!(gateway.stop().expect("the gateway ran without errors").summary.is_good());
}

#[test]
fn partial_frames_wait_until_they_are_complete() {
    let gateway = gateway();
    let mut healthy = HealthyClient::new(&gateway);
    let (mut half, mut slow) = (connect(&gateway), connect(&gateway));
    let frame = half.frame(ApiKey::Metadata, 9, all_topics());
    half.stream.write_all(&frame[..frame.len() - 1]).expect("the write succeeds");
    let mut announced = connect(&gateway);
    announced.stream.write_all(&100_000_000u32.to_be_bytes()).expect("the write succeeds");
    let frame = slow.frame(ApiKey::Metadata, 9, all_topics());
    for byte in &frame[..] {
        slow.stream.write_all(&[*byte]).expect("the write succeeds");
        healthy.assert_served();
    }
    assert!(slow.receive().is_some(), "a request that arrives byte by byte gets a response");
    half.stream.set_read_timeout(Some(Duration::from_millis(1))).expect("a timeout");
    let result = half.stream.read(&mut [0; 1]).map_err(|error| error.kind());
    assert_eq!(result, Err(ErrorKind::WouldBlock), "half a request gets no response");
}

#[test]
fn a_half_closed_connection_still_gets_its_response() {
    let gateway = gateway();
    let mut client = connect(&gateway);
    client.send(ApiKey::Metadata, 9, all_topics());
    client.stream.shutdown(Shutdown::Write).expect("it was open");
    assert!(client.receive().is_some());
    assert_eq!(client.receive(), None, "then the broker closes too");
}

#[test]
fn clients_that_vanish_leave_nothing_behind() {
    let gateway = gateway();
    let mut healthy = HealthyClient::new(&gateway);
    for _ in 0..50 {
        let mut client = connect(&gateway);
        client.send(ApiKey::Metadata, 9, all_topics());
        // Closing a socket with unread responses resets the connection.
        drop(client);
        healthy.assert_served();
    }
}

/// Counts broker 1's connections.
struct ConnectionCounter(Sender<usize>);

impl Watcher for ConnectionCounter {
    fn events(&mut self, session: &Session, _: &[TraceEvent]) -> Result<(), String> {
        let count = session.world().broker(1).expect("broker 1").connection_count();
        let _ = self.0.send(count);
        Ok(())
    }
}

#[test]
fn the_broker_notices_every_disconnect() {
    let (sender, receiver) = channel();
    let mut spec = kafka_terrarium::gateway::GatewaySpec::new(super::ORDERS);
    spec.watcher = Some(Box::new(ConnectionCounter(sender)));
    let gateway = Gateway::start(spec).expect("free ports");
    // The script's tool has exited, but the broker only sees that one network hop later.
    gateway.command("run 1s").expect("it runs");
    assert_eq!(receiver.try_iter().last(), Some(0));
    let mut clients: Vec<Client> = (0..30).map(|_| connect(&gateway)).collect();
    for client in &mut clients {
        client.metadata();
    }
    assert_eq!(receiver.try_iter().max(), Some(30));
    drop(clients);
    let counts = std::iter::from_fn(|| receiver.recv_timeout(Duration::from_secs(20)).ok());
    assert_eq!(counts.into_iter().find(|count| *count == 0), Some(0));
}

/// A paused broker doesn't read its sockets, so a client that keeps writing blocks once its socket buffer is full.
#[test]
fn a_paused_broker_reads_no_more_than_one_request() {
    let gateway = gateway();
    let mut client = connect(&gateway);
    gateway.command("pause broker 1").expect("it runs");
    client.stream.set_write_timeout(Some(Duration::from_millis(200))).expect("a timeout");
    let value = "v".repeat(500_000);
    let mut sent = 0;
    let mut pending = Vec::new();
    let blocked = loop {
        let frame = client.frame(ApiKey::Produce, 9, produce(&value, -1));
        let mut rest = &frame[..];
        let error = loop {
            match client.stream.write(rest) {
                Ok(n) if n == rest.len() => break None,
                Ok(n) => rest = &rest[n..],
                Err(error) => break Some(error.kind()),
            }
        };
        sent += 1;
        if let Some(kind) = error {
            pending.extend_from_slice(rest);
            break kind;
        }
        assert!(sent < 200, "the gateway accepted 100 MB for a paused broker");
    };
    assert_eq!(blocked, ErrorKind::WouldBlock);
    gateway.command("resume broker 1").expect("it is paused");
    client.stream.set_write_timeout(Some(Duration::from_secs(20))).expect("a timeout");
    client.stream.write_all(&pending).expect("the broker resumes reading");
    for _ in 0..sent {
        assert!(client.receive().is_some());
    }
    assert_eq!(client.produce("last"), sent);
}

/// The broker stops reading from a client that doesn't read its responses.
#[test]
#[ignore = "CI tier"]
fn a_client_that_never_reads_gets_backpressure() {
    let gateway = gateway();
    let mut client = connect(&gateway);
    for n in 0..50 {
        assert_eq!(client.produce(&"v".repeat(20_000)), n);
    }
    client.stream.set_write_timeout(Some(Duration::from_millis(200))).expect("a timeout");
    let mut sent = 0;
    loop {
        let frame = client.frame(ApiKey::Fetch, 11, super::fetch(0, 0));
        if client.stream.write_all(&frame).is_err() {
            break;
        }
        sent += 1;
        assert!(sent < 1_000_000, "the gateway keeps reading although the client doesn't");
    }
    HealthyClient { client: connect(&gateway), written: 50 }.assert_served();
    for _ in 0..20 {
        assert!(client.receive().expect("a response").len() > 900_000);
    }
}
