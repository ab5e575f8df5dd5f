//! Tests the live view's link: who may open it, and what it carries.

use super::client::Client;
use super::process::{GatewayProcess, test_dir};
use kafka_terrarium::base::SimTime;
use kafka_terrarium::wire::share::{FetchPartition, FetchTopic, ShareFetchRequest, ShareGroupHeartbeatRequest};
use kafka_terrarium::wire::{ApiKey, RequestKind, ResponseKind};
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;
use terrarium_model::live::{Health, LivePlayer};
use terrarium_model::scene::Scene;
use tungstenite::client::IntoClientRequest as _;
use tungstenite::{Error, HandshakeError, Message, WebSocket};

struct Link {
    _program: GatewayProcess,
    bootstrap: String,
    /// The page's `host:port`.
    address: String,
    token: String,
}

impl Link {
    fn start(name: &str) -> Self {
        Self::with_script(name, super::ORDERS)
    }

    fn with_script(name: &str, script: &str) -> Self {
        let page = test_dir(name);
        std::fs::write(page.join("index.html"), "the page").unwrap();
        std::fs::write(page.join("one.terra"), script).unwrap();
        let script = page.join("one.terra");
        let arguments = [script.to_str().unwrap(), "--live", "--listen", "127.0.0.1:0", "--until-eof", "--quiet"];
        let mut program = GatewayProcess::with_environment(&arguments, &[("TERRARIUM_PAGE", page.to_str().unwrap())]);
        let ready = program.read_json_line()["ready"].take();
        let (address, token) = ready["live"].as_str().unwrap()["http://".len()..].split_once("/?live=").unwrap();
        let bootstrap = ready["bootstrap"].as_str().unwrap().to_owned();
        Self { _program: program, bootstrap, address: address.into(), token: token.into() }
    }

    /// Returns the WebSocket, or the status that the handshake was rejected with.
    fn open(&self, token: &str, host: &str, origin: Option<&str>) -> Result<WebSocket<TcpStream>, u16> {
        let mut request = format!("ws://{host}/live?token={token}").into_client_request().unwrap();
        if let Some(origin) = origin {
            request.headers_mut().insert("Origin", origin.parse().unwrap());
        }
        let stream = TcpStream::connect(&self.address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        match tungstenite::client(request, stream) {
            Ok((socket, _)) => Ok(socket),
            Err(HandshakeError::Failure(Error::Http(response))) => Err(response.status().as_u16()),
            Err(other) => panic!("{other}"),
        }
    }

    fn viewer(&self) -> Viewer {
        let socket = self.open(&self.token, &self.address, Some(&format!("http://{}", self.address))).unwrap();
        Viewer { socket, player: LivePlayer::default() }
    }
}

struct Viewer {
    socket: WebSocket<TcpStream>,
    player: LivePlayer,
}

impl Viewer {
    fn wait_until(&mut self, condition: impl Fn(&LivePlayer) -> bool) -> &Scene {
        for _ in 0..300 {
            assert!(self.player.handle_update(self.socket.read().unwrap().into_data().to_vec().into()));
            if condition(&self.player) {
                return &self.player.present().scene;
            }
        }
        panic!("still {:?}", self.player.present().scene.real);
    }
}

#[test]
fn the_link_needs_its_token_and_its_own_origin_and_host() {
    let link = Link::start("live-guard");
    let (token, address) = (&link.token, &link.address);
    let port = address.strip_prefix("127.0.0.1:").expect("it listens on loopback");
    assert_eq!(token.len(), 32);
    assert_ne!(*token, Link::start("live-other").token);
    let status = |token: &str, host: &str, origin: Option<&str>| link.open(token, host, origin).err();
    let (origin, localhost, rebound) =
        (format!("http://{address}"), format!("localhost:{port}"), format!("other.test:{port}"));
    assert_eq!(status(token, address, Some(&origin)), None);
    assert_eq!(status(token, &localhost, Some(&format!("http://{localhost}"))), None);
    for wrong in ["", &token[1..], &format!("{token}0"), &"0".repeat(32)] {
        assert_eq!(status(wrong, address, Some(&origin)), Some(403), "{wrong}");
    }
    for wrong in [None, Some("null"), Some("http://127.0.0.1:1"), Some("http://other.test")] {
        assert_eq!(status(token, address, wrong), Some(403), "{wrong:?}");
    }
    assert_eq!(status(token, &rebound, Some(&format!("http://{rebound}"))), Some(403));
    let get = |path: &str| {
        let (mut stream, mut response) = (TcpStream::connect(address).unwrap(), String::new());
        stream.write_all(format!("GET {path} HTTP/1.1\r\n\r\n").as_bytes()).unwrap();
        stream.read_to_string(&mut response).unwrap();
        response
    };
    assert!(get("/?live=x").ends_with("the page"));
    assert!(get("/../live-other/index.html").starts_with("HTTP/1.1 404"));
}

#[test]
fn updates_show_real_clients_and_commands_reach_them() {
    let link = Link::start("live-updates");
    let mut viewer = link.viewer();
    let (mut producer_client, mut consumer_client) =
        (Client::connect(&link.bootstrap), Client::connect(&link.bootstrap));
    assert_eq!([producer_client.produce("a"), producer_client.produce("b")], [0, 1]);
    assert_eq!(consumer_client.fetch(1, 0), ["b"]);
    let scene = viewer.wait_until(|it| !it.present().scene.consumers.is_empty());
    let (producer, consumer) = (&scene.producers["test"], &scene.consumers["test #2"]);
    assert_eq!((producer.acked, &*producer.topic, consumer.delivered), (2, "orders", 1));
    assert_eq!(scene.real[&producer.host].requests, [("Produce v9".into(), 2)]);
    assert_eq!(scene.real[&consumer.host].requests, [("Fetch v11".into(), 1)]);
    assert_eq!(
        [producer.host, consumer.host].map(|host| scene.real_role(host)),
        ["Producer, `acks=all`", "Consumer: P0"]
    );
    assert_eq!(viewer.player.addresses.bootstrap, link.bootstrap);

    viewer.socket.send(Message::text("kafka-topics.sh --list")).unwrap();
    viewer.wait_until(|it| it.printed.len() == 2);
    assert_eq!(
        viewer.player.printed.iter().map(|line| &*line.text).collect::<Vec<_>>(),
        ["kafka-topics.sh --list", "orders"]
    );
    viewer.socket.send(Message::text("crash broker 1")).unwrap();
    assert_eq!(producer_client.receive(), None);
    let scene = viewer.wait_until(|it| it.present().scene.real.values().all(|client| client.brokers.is_empty()));
    assert_eq!((Health::of(scene, false), scene.real.len()), (Health::Offline, 2));

    // A page that opens later gets the past too.
    let (mut late, end) = (link.viewer(), viewer.player.time_range().1);
    late.wait_until(|it| it.time_range().1 >= end);
    late.player.seek(SimTime::ZERO);
    assert_eq!(Health::of(&late.player.shown().scene, false), Health::Fine);
}

#[test]
#[ignore = "CI tier"]
fn a_real_share_consumer_appears_with_its_locks() {
    let link = Link::start("live-shares");
    let mut viewer = link.viewer();
    // Looking up the coordinator creates its topic.
    for line in [
        "kafka-configs.sh --entity-type groups --entity-name g --alter --add-config share.auto.offset.reset=earliest",
        "kafka-share-groups.sh --describe --group g",
    ] {
        let printed = viewer.player.printed.len();
        viewer.socket.send(Message::text(line)).unwrap();
        viewer.wait_until(|it| it.printed.len() > printed + 1);
    }
    let mut client = Client::connect(&link.bootstrap);
    client.produce("a");
    let (group, member) = ("g", "any-text-will-do");
    let mut heartbeat = ShareGroupHeartbeatRequest {
        group_id: group.into(),
        member_id: member.into(),
        subscribed_topic_names: Some(vec!["orders".into()]),
        ..Default::default()
    };
    let assigned = (0..100).find_map(|_| {
        std::thread::sleep(Duration::from_millis(100));
        let response =
            client.request(ApiKey::ShareGroupHeartbeat, 1, RequestKind::ShareGroupHeartbeat(heartbeat.clone()));
        let ResponseKind::ShareGroupHeartbeat(response) = response else { panic!("{response:?}") };
        heartbeat.member_epoch = response.member_epoch;
        response.assignment?.topic_partitions.pop()
    });
    let fetch = ShareFetchRequest {
        group_id: Some(group.into()),
        member_id: Some(member.into()),
        max_wait_ms: 5_000,
        min_bytes: 1,
        max_bytes: 1 << 20,
        max_records: 1,
        batch_size: 1,
        topics: vec![FetchTopic { topic_id: assigned.unwrap().topic_id, partitions: vec![FetchPartition::default()] }],
        ..Default::default()
    };
    client.request(ApiKey::ShareFetch, 2, RequestKind::ShareFetch(fetch));
    let scene = viewer.wait_until(|it| it.present().scene.consumers.values().any(|consumer| consumer.delivered == 1));
    assert_eq!(scene.real_role(scene.consumers["test #2"].host), "Share consumer in `g`: P0");
    assert_eq!(scene.groups["g"].locks(Some("test #2")), 1);
}

#[test]
fn each_producer_has_a_card_that_counts_the_acknowledgments_that_arrived() {
    let link = Link::start("live-producers");
    let mut viewer = link.viewer();
    let (mut first, mut second) = (Client::connect(&link.bootstrap), Client::connect(&link.bootstrap));
    assert_eq!([first.produce("a"), second.produce("b"), second.produce("c")], [0, 1, 2]);
    viewer.socket.send(Message::text("drop next Produce --response")).unwrap();
    viewer.wait_until(|it| it.printed.len() == 1);
    first.send(ApiKey::Produce, 9, super::client::produce("d", -1));
    let scene = viewer
        .wait_until(|it| it.present().log.iter().any(|it| it.text == "A fault drops the Produce response to test."));
    assert_eq!([scene.producers["test"].acked, scene.producers["test #2"].acked], [1, 2]);
    assert!(!viewer.player.metrics.metrics.is_empty());
}

#[test]
#[ignore = "CI tier"]
fn an_expired_member_is_named_and_marked_while_a_broker_is_down() {
    let timeouts = "--consumer-property session.timeout.ms=6000 --consumer-property heartbeat.interval.ms=1500";
    let link = Link::with_script(
        "live-expiry",
        &format!(
            "kafka-topics.sh --create --topic orders --partitions 2 --replication-factor 3
        consumer billing-1 --topic orders --group billing {timeouts}
        consumer billing-2 --topic orders --group billing {timeouts}\nrun 10s\n"
        ),
    );
    let mut viewer = link.viewer();
    let mut send = |line: &str, condition: &dyn Fn(&LivePlayer) -> bool| {
        viewer.socket.send(Message::text(line)).unwrap();
        viewer.wait_until(condition);
        viewer.player.time_range().1
    };
    let has_health = |health| move |player: &LivePlayer| player.health_changes().last().unwrap().1 == health;
    send("status", &has_health(Health::Fine));
    send("crash broker 1", &has_health(Health::Offline));
    send("run 30s", &has_health(Health::Degraded));
    let crashed = send("crash consumer billing-2", &|it| it.printed.last().unwrap().text.ends_with("billing-2"));
    let expired = send("run until members(billing) = {billing-1}", &has_health(Health::Rebalancing));
    let player = &mut viewer.player;
    let headline = player.present().problem_caption(expired).unwrap().0;
    assert_eq!(headline, "`billing-2` *missed its heartbeats* and was removed from group `billing`.");
    assert_eq!(player.present().log.iter().find(|line| line.text.contains("__consumer_offsets-")), None);
    player.toggle_replay();
    assert!(player.shown().now > crashed.0 as f64);
}

#[test]
fn an_idle_producer_points_to_the_leader_in_its_latest_metadata() {
    let script = "cluster --brokers 2\nkafka-topics.sh --create --topic orders --replica-assignment 1:2\nrun 1s\n";
    let link = Link::with_script("live-leader", script);
    let addresses = Vec::from_iter(link.bootstrap.split(','));
    let points_to = |broker: i32| {
        move |it: &LivePlayer| {
            let scene = &it.present().scene;
            let leaders = scene.producers.get("test").and_then(|it| scene.clients[&it.host].leaders.first());
            leaders.is_some_and(|(_, leaders)| **leaders == [broker])
        }
    };

    let mut viewer = link.viewer();
    let mut producer = Client::connect(addresses[0]);
    producer.produce("a");
    viewer.wait_until(points_to(1));

    viewer.socket.send(Message::text("stop broker 1")).unwrap();
    assert_eq!(producer.receive(), None);
    let mut reconnected = Client::connect(addresses[1]);
    assert!((0..100_000).any(|_| reconnected.metadata().topics[0].partitions[0].leader_id.0 == 2));
    viewer.wait_until(points_to(2));
}
