//! Tests the faults for one request or one real client, and waiting and canceling.

use super::client::{Client, all_topics, fetch, produce};
use super::counters::{error, run, start, stop};
use super::{ORDERS, connect};
use kafka_terrarium::gateway::{Gateway, GatewaySpec};
use kafka_terrarium::wire::{ApiKey, ErrorCode, Response, ResponseKind};
use std::io::{BufRead as _, BufReader, Write as _};
use std::thread::{JoinHandle, spawn};

fn connect_as(gateway: &Gateway, id: &'static str) -> Client {
    let mut client = connect(gateway);
    client.id = id;
    client
}

fn run_in_background(gateway: &Gateway, line: &'static str) -> JoinHandle<Option<String>> {
    let commander = gateway.commander();
    spawn(move || commander.command(line).err().map(|rejection| rejection.message))
}

#[test]
fn a_dropped_acknowledgment_lasts_until_the_client_reconnects() {
    let gateway = start(ORDERS);
    run(&gateway, &["drop next Produce --response --client shop"]);
    assert_eq!(connect(&gateway).produce("other"), 0);
    let mut shop = connect_as(&gateway, "shop");
    shop.send(ApiKey::Produce, 9, produce("tea", -1));
    shop.send(ApiKey::Metadata, 9, all_topics());
    run(
        &gateway,
        &["wait until requests(Metadata, shop) = 1", "run 5s", "expect acked(shop) = 0 and hw(orders-0) = 2"],
    );
    shop.stream.shutdown(std::net::Shutdown::Write).unwrap();
    assert_eq!(shop.receive(), None);
    run(&gateway, &["expect state(client shop) = closed"]);
    assert_eq!(connect_as(&gateway, "shop").produce("tea"), 2);
    run(&gateway, &["expect acked(shop) = 1 and duplicate-writes(orders) = 1"]);
    stop(gateway);
}

#[test]
fn an_injected_error_keeps_its_place_among_the_responses() {
    let gateway = start(ORDERS);
    let mut client = connect(&gateway);
    run(&gateway, &["fail next Produce NOT_ENOUGH_REPLICAS --times 10"]);
    for version in 3..=12 {
        let frames =
            [client.frame(ApiKey::Fetch, 11, fetch(0, 20)), client.frame(ApiKey::Produce, version, produce("a", -1))];
        client.stream.write_all(&frames.concat()).unwrap();
        let first = Response::decode(&client.receive().unwrap(), ApiKey::Fetch, 11).unwrap();
        let second = Response::decode(&client.receive().unwrap(), ApiKey::Produce, version).unwrap();
        assert_eq!(second.correlation_id, first.correlation_id + 1);
        let ResponseKind::Produce(body) = second.body else { panic!("Produce") };
        assert_eq!(body.responses[0].partition_responses[0].error_code, ErrorCode::NOT_ENOUGH_REPLICAS.0);
    }
    assert_eq!(client.produce("b"), 0);
    run(&gateway, &["fail next Metadata TOPIC_AUTHORIZATION_FAILED"]);
    assert_eq!(client.topic("new"), (ErrorCode::TOPIC_AUTHORIZATION_FAILED.0, vec![]));
    run(&gateway, &["run 1s"]);
    assert_eq!(client.metadata().topics.len(), 1, "the failed request didn't create its topic");
    stop(gateway);
}

#[test]
fn a_fault_on_a_client_id_covers_its_old_and_new_connections_only() {
    for (fault, repair) in [
        ("pause consumer shop", "resume consumer shop"),
        ("cut producer shop broker 1", "heal client shop broker 1"),
        ("cut client shop broker 1", "heal outside broker 1"),
        ("slow link client shop broker 1 --latency 2m", "run 5m"),
    ] {
        let gateway = start(ORDERS);
        let mut old = connect_as(&gateway, "shop");
        old.metadata();
        run(&gateway, &[fault]);
        let mut both = [old, connect_as(&gateway, "shop")];
        for client in &mut both {
            client.send(ApiKey::Produce, 9, produce("held", -1));
        }
        run(&gateway, &["wait until requests(Produce, shop) = 2"]);
        let mut other = connect(&gateway);
        assert_eq!(other.produce("first"), 0, "{fault}");
        run(&gateway, &[repair, "wait until acked(shop) = 2"]);
        assert!(both.iter_mut().all(|client| client.receive().is_some()));
        run(&gateway, &["reset client shop broker 1"]);
        assert!(both.iter_mut().all(|client| client.receive().is_none()));
        assert_eq!(other.produce("last"), 3);
        assert!(error(&gateway, "crash consumer shop").contains("client shop, which is a real process"));
        let unknown = error(&gateway, "pause consumer shpo");
        assert!(unknown.contains("known clients: shop, test") && unknown.contains("`outside`"), "{unknown}");
        stop(gateway);
    }
}

#[test]
fn a_wait_lets_clients_work_and_says_why_it_timed_out() {
    let gateway = start(ORDERS);
    let wait = run_in_background(&gateway, "wait until acked(test) != 0");
    assert_eq!(
        error(&gateway, "wait until hw(orders-0) = 1 within 50ms"),
        "waited 50ms for hw(orders-0) = 1, but hw(orders-0) is 0"
    );
    assert!(!wait.is_finished());
    connect(&gateway).produce("tea");
    assert_eq!(wait.join().unwrap(), None);
    assert!(gateway.command("help").unwrap().out.unwrap().contains("wait until"));
    assert!(gateway.command("help drop").unwrap().out.unwrap().contains("--response"));
    assert!(stop(gateway).0.is_good());
}

#[test]
fn a_canceled_skip_leaves_a_cluster_that_works_and_replays() {
    let gateway = start(ORDERS);
    for line in ["run 300d", "run until hw(orders-0) = 9 within 300d"] {
        let skip = run_in_background(&gateway, line);
        // `interrupt` is rejected until the skip has started.
        while gateway.command("interrupt").is_err() {}
        assert!(skip.join().unwrap().unwrap().starts_with("the skip was canceled at "));
        connect(&gateway).produce("tea");
    }
    run(&gateway, &["expect hw(orders-0) = 2 and time() < 1d"]);
    assert!(stop(gateway).0.is_good());
}

#[test]
fn canceling_a_skip_rejects_the_commands_that_were_sent_with_it() {
    let spec = GatewaySpec { control: Some(([127, 0, 0, 1], 0).into()), ..GatewaySpec::new(ORDERS) };
    let gateway = Gateway::start(spec).unwrap();
    let control = Client::connect(&gateway.ready().control.unwrap().to_string()).stream;
    let mut responses = BufReader::new(&control).lines().map(Result::unwrap);
    (&control).write_all(b"run 300d\nrun 300d\n").unwrap();
    while gateway.command("interrupt").is_err() {}
    assert!(responses.next().unwrap().contains("the skip was canceled"));
    assert!(responses.next().unwrap().contains("the skip before this command was canceled"));
    (&control).write_all(b"run 1s\n").unwrap();
    assert!(responses.next().unwrap().starts_with(r#"{"ok""#));
}
