//! Tests that the guarantees and counters cover real clients, or say that they don't.

use super::client::{Client, all_topics, produce};
use super::{ORDERS, connect};
use kafka_terrarium::gateway::{Gateway, GatewaySpec};
use kafka_terrarium::script::Summary;
use kafka_terrarium::session::Session;
use kafka_terrarium::sim::History;
use kafka_terrarium::wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kafka_terrarium::wire::messages::{FindCoordinatorRequest, GroupId, JoinGroupRequest, OffsetCommitRequest};
use kafka_terrarium::wire::records::{self, ProducerStamp, Record};
use kafka_terrarium::wire::{ApiKey, Compression, RequestKind, StrBytes};
use std::io::Write as _;

const POWER_LOSS: [&str; 3] = ["power-loss broker 1", "start broker 1", "run 30s"];

pub(super) fn start(script: &str) -> Gateway {
    Gateway::start(GatewaySpec { record: true, ..GatewaySpec::new(script) }).expect("free ports")
}

#[track_caller]
pub(super) fn run(gateway: &Gateway, lines: &[&str]) {
    for line in lines {
        assert_eq!(gateway.command(line).err(), None, "{line}");
    }
}

pub(super) fn error(gateway: &Gateway, line: &str) -> String {
    gateway.command(line).expect_err(line).message
}

fn status(gateway: &Gateway) -> String {
    gateway.command("status").expect("a response").out.expect("the status")
}

fn why(gateway: &Gateway) -> String {
    gateway.command("why").expect("a response").out.expect("the episodes")
}

/// Waits in real time until the gateway has read a request that gets no response.
fn wait_for(gateway: &Gateway, condition: &str) {
    run(gateway, &[&format!("wait until {condition} within 60s")]);
}

/// Stops the gateway and checks that its recording has the same verdict. Also returns the history check's anomalies.
pub(super) fn stop(gateway: Gateway) -> (Summary, Vec<String>) {
    let stopped = gateway.stop().expect("it ran");
    let mut session = Session::from_save(&stopped.save.expect("a recording")).expect("it replays");
    assert_eq!(session.summary(), stopped.summary);
    let mut history = History::default();
    let trace = session.take_trace();
    for event in &trace {
        history.read(event);
    }
    let kinds = history.analyze(session.world()).kinds;
    if let Some(lost) = kinds.iter().find(|kind| kind.name == "lost-write") {
        let loss = session.world().first_loss().expect("a loss");
        let event = trace.iter().find(|event| event.id == loss.event).expect("its event");
        assert_eq!(lost.examples[0].times_us, [event.at.0]);
    }
    (stopped.summary, kinds.iter().map(|kind| format!("{}: {}", kind.name, kind.count)).collect())
}

/// Returns a request with one record for each letter.
fn batch(letters: &str, timestamp_ms: i64, stamp: ProducerStamp) -> RequestKind {
    let record = |letter: char| Record { timestamp_ms, value: Some(letter.to_string().into()), ..Record::default() };
    let batch_records: Vec<Record> = letters.chars().map(record).collect();
    let RequestKind::Produce(mut request) = produce("", -1) else { panic!("Produce") };
    request.topic_data[0].partition_data[0].records =
        Some(records::build_with(batch_records.iter(), Compression::None, 0, stamp));
    RequestKind::Produce(request)
}

fn write(client: &mut Client, letters: &str, timestamp_ms: i64) {
    client.request(ApiKey::Produce, 9, batch(letters, timestamp_ms, ProducerStamp::NONE));
}

/// Sends the first batch of `orders-0`, and loses its acknowledgment.
fn lose_acknowledgment(gateway: &Gateway, request: RequestKind) {
    let mut client = connect(gateway);
    client.metadata();
    run(gateway, &["cut broker 1 outside --one-way"]);
    client.send(ApiKey::Produce, 9, request);
    wait_for(gateway, "hw(orders-0) > 0");
    run(gateway, &["run 10ms", "reset outside broker 1", "heal"]);
    assert_eq!(client.receive(), None);
}

fn find_coordinator(client: &mut Client, group: &'static str) {
    let request = FindCoordinatorRequest::default().with_key(StrBytes::from_static_str(group));
    client.request(ApiKey::FindCoordinator, 2, RequestKind::FindCoordinator(request));
}

#[test]
fn a_power_loss_loses_acknowledged_records_even_if_the_broker_rewrote_them() {
    for config in ["", " --config message.timestamp.type=LogAppendTime", " --config compression.type=gzip"] {
        let gateway = start(&format!("{}{config}\n", ORDERS.trim_end()));
        write(&mut connect(&gateway), "abcde", 5);
        run(&gateway, &["expect lost() = 0 and laws hold"]);
        run(&gateway, &POWER_LOSS);
        run(&gateway, &["expect leo(orders-0) = 0 and lost() = 5 and lost(orders) = 5 and metric(lost) = 5"]);
        assert!(status(&gateway).contains("real producers · 5 acked · 5 lost"));
        let (summary, anomalies) = stop(gateway);
        assert_eq!(summary.laws_broken, ["acked-lost"]);
        assert_eq!(anomalies, ["lost-write: 5"]);
    }
}

#[test]
fn an_isolated_leader_loses_only_its_unreplicated_records() {
    let gateway =
        start("cluster --brokers 2\nkafka-topics.sh --create --topic orders --replica-assignment 1:2\nrun 1s\n");
    let mut client = Client::connect(gateway.ready().bootstrap.split(',').next().expect("broker 1"));
    client.produce("replicated");
    run(&gateway, &["cut broker 1 broker 2"]);
    for value in ["a", "b", "c"] {
        client.request(ApiKey::Produce, 9, produce(value, 1));
    }
    run(&gateway, &["crash broker 1", "run 15s"]);
    run(&gateway, &["expect leader(orders-0) = 2 and leo(orders-0) = 1 and lost() = 3"]);
    run(&gateway, &["heal", "start broker 1", "run 30s", "expect leo(orders-0, 1) = 1 and lost() = 3"]);
    assert_eq!(stop(gateway).0.laws_broken, ["acked-lost"]);
}

#[test]
fn a_record_whose_acknowledgment_never_arrived_is_not_lost() {
    let gateway = start(ORDERS);
    lose_acknowledgment(&gateway, produce("a", -1));
    run(&gateway, &POWER_LOSS);
    run(&gateway, &["expect leo(orders-0) = 0 and lost() = 0"]);
    connect(&gateway).produce("a");
    run(&gateway, &["expect duplicate-writes(orders) = 0 and laws hold"]);
}

#[test]
fn a_retry_is_a_duplicate_write_but_a_repeated_value_is_not() {
    let gateway = start(ORDERS);
    lose_acknowledgment(&gateway, batch("ab", 5, ProducerStamp::NONE));
    run(&gateway, &["expect duplicate-writes(orders) = 0"]);
    let mut client = connect(&gateway);
    write(&mut client, "abc", 6);
    write(&mut client, "cc", 7);
    run(&gateway, &["expect duplicate-writes(orders) = 2"]);
    let text = why(&gateway);
    assert!(text.starts_with("2 records were written twice.\n") && text.contains("cut broker 1 outside"), "{text}");
    assert!(error(&gateway, "show duplicate-writes(order)").contains("there is no topic order"));
    assert_eq!(stop(gateway).1, ["duplicate: 2"]);
}

#[test]
fn a_retry_after_a_timeout_is_a_duplicate_write_even_if_both_attempts_get_a_response() {
    let gateway = start(ORDERS);
    let mut client = connect(&gateway);
    client.metadata();
    run(&gateway, &["pause broker 1"]);
    for timestamp_ms in [5, 6] {
        client.send(ApiKey::Produce, 9, batch("ab", timestamp_ms, ProducerStamp::NONE));
    }
    run(&gateway, &["run 1s", "resume broker 1"]);
    assert!(client.receive().is_some() && client.receive().is_some());
    run(&gateway, &["expect duplicate-writes(orders) = 2"]);
    write(&mut client, "aa", 7);
    assert!(error(&gateway, "show duplicate-writes(orders)").contains("identical records look like retries"));
}

/// Queues two writes after a delayed request, and retries them on another connection. Returns the first connection.
fn retry_queued_writes(gateway: &Gateway, api: ApiKey, delayed: RequestKind) -> Client {
    let mut client = connect(gateway);
    run(gateway, &[&format!("delay next {api:?} 30s")]);
    let first = client.frame(api, 9, delayed);
    let [a, b] = ["a", "b"].map(|value| client.frame(ApiKey::Produce, 9, batch(value, 5, ProducerStamp::NONE)));
    client.stream.write_all(&[first, a, b].concat()).expect("it's open");
    wait_for(gateway, "pending-faults() = 0");
    write(&mut connect(gateway), "ab", 5);
    client
}

#[test]
fn a_skip_handles_the_writes_that_are_queued_after_a_delayed_request() {
    for skip in ["run 1m", "run until time() > 1m within 2m"] {
        for (api, delayed, acked) in [(ApiKey::Produce, produce("x", -1), 5), (ApiKey::Metadata, all_topics(), 4)] {
            let gateway = start(&format!("{} --config retention.ms=-1\n", ORDERS.trim_end()));
            let mut client = retry_queued_writes(&gateway, api, delayed);
            // Both attempts count as acknowledged, although the client hasn't read the responses to the first.
            run(&gateway, &[skip, &format!("expect duplicate-writes(orders) = 2 and acked(test) = {acked}")]);
            assert!((0..3).all(|_| client.receive().is_some()));
            assert_eq!(stop(gateway).1, ["duplicate: 2"]);
        }
    }
}

#[test]
fn retries_are_duplicate_writes_even_if_no_attempt_is_acknowledged() {
    let gateway = start(ORDERS);
    let mut client = connect(&gateway);
    run(&gateway, &["fail next Produce REQUEST_TIMED_OUT --response --times 4"]);
    for (duplicates, timestamp_ms) in [5, 5, 6, 7].into_iter().enumerate() {
        write(&mut client, "x", timestamp_ms);
        run(&gateway, &[&format!("expect acked(test) = 0 and duplicate-writes(orders) = {duplicates}")]);
    }
    assert!(status(&gateway).contains("topic orders · 3 written again"));
    assert_eq!(stop(gateway).1, ["duplicate: 3"]);
}

#[test]
fn unacknowledged_records_that_only_look_like_retries_are_not_counted() {
    let gateway = start(ORDERS);
    let mut client = connect(&gateway);
    run(&gateway, &["fail next Produce REQUEST_TIMED_OUT --response --times 4"]);
    for base_sequence in [0, 1] {
        client.request(ApiKey::Produce, 9, batch("a", 5, ProducerStamp { producer_id: 7, epoch: 0, base_sequence }));
    }
    write(&mut client, "bb", 5);
    run(&gateway, &["expect leo(orders-0) = 4 and duplicate-writes(orders) = 0"]);
    write(&mut client, "bb", 5);
    assert!(error(&gateway, "show duplicate-writes(orders)").contains("identical records look like retries"));

    let gateway = start(ORDERS);
    let mut client = connect(&gateway);
    for _ in 0..2 {
        client.send(ApiKey::Produce, 9, produce("a", 0));
    }
    wait_for(&gateway, "leo(orders-0) = 2");
    assert!(error(&gateway, "show duplicate-writes(orders)").contains("identical records look like retries"));
}

#[test]
fn lag_counts_partitions_without_a_commit_once_a_group_has_a_real_consumer() {
    let gateway = start(&format!(
        "{ORDERS}kafka-topics.sh --create --topic refunds\n\
         consumer c --topic refunds --group billing\nrun 15s\nclose c\n\
         consumer d --topic orders --group billing --consumer-property enable.auto.commit=false\n\
         run 10s\nclose d\nrun 1s\n"
    ));
    let mut client = connect(&gateway);
    write(&mut client, "ab", 5);
    run(&gateway, &["expect lag(billing) = 0 and lag(billing, orders-0) = none"]);
    let join = JoinGroupRequest::default().with_group_id(GroupId(StrBytes::from_static_str("billing")));
    client.request(ApiKey::JoinGroup, 5, RequestKind::JoinGroup(join));
    run(&gateway, &["expect lag(billing) = 2 and lag(billing, orders-0) = 2 and lag(billing, refunds-0) = 0"]);
    // A consumer that starts at the latest offset has skipped the earlier records.
    client.fetch(2, 0);
    run(&gateway, &["expect lag(billing) = 0"]);
    write(&mut client, "c", 5);
    run(&gateway, &["expect lag(billing) = 1"]);
}

#[test]
fn an_idempotent_batch_counts_once_however_it_is_retried() {
    let gateway = start(ORDERS);
    let stamp = ProducerStamp { producer_id: 7, epoch: 0, base_sequence: 0 };
    lose_acknowledgment(&gateway, batch("ab", 5, stamp));
    for timestamp_ms in [6, 7] {
        connect(&gateway).request(ApiKey::Produce, 9, batch("ab", timestamp_ms, stamp));
    }
    run(&gateway, &["expect leo(orders-0) = 2 and duplicate-writes(orders) = 0 and laws hold"]);
    run(&gateway, &POWER_LOSS);
    run(&gateway, &["expect leo(orders-0) = 0 and lost() = 2"]);
}

#[test]
fn idempotence_does_not_hide_a_record_that_the_application_resends_after_a_timeout() {
    let gateway = start(ORDERS);
    run(&gateway, &["delay next Produce 200ms"]);
    // The client's own retry keeps the sequence number, but the application's gets a new one.
    for (base_sequence, duplicates) in [(0, 0), (0, 0), (1, 1)] {
        let stamp = ProducerStamp { producer_id: 7, epoch: 0, base_sequence };
        connect(&gateway).request(ApiKey::Produce, 9, batch("x", 5, stamp));
        let response = gateway.command(&format!("expect duplicate-writes(orders) = {duplicates}")).expect("it's met");
        assert_eq!(response.err.is_some_and(|note| note.contains("as a new record")), duplicates > 0);
    }
}

#[test]
fn status_says_how_to_end_the_stall_that_a_drop_causes() {
    let gateway = start(ORDERS);
    let mut client = connect(&gateway);
    run(&gateway, &["drop next Produce --response"]);
    assert!(!status(&gateway).contains("stalled connection"));
    client.send(ApiKey::Produce, 9, produce("a", -1));
    wait_for(&gateway, "pending-faults() = 0");
    let text = status(&gateway);
    let line = text.lines().find(|line| line.starts_with("stalled connection")).expect("a stall");
    assert!(text.contains("topic orders · 1 written but not acknowledged"), "{text}");
    let healed = gateway.command("heal").expect("it's valid").out.expect("a reminder");
    assert!(healed.starts_with("A connection is still stalled") && healed.contains("`reset client"), "{healed}");
    run(&gateway, &[line.rsplit('`').nth(1).expect("a command")]);
    assert_eq!(client.receive(), None);
    assert!(!status(&gateway).contains("stalled connection"));
}

#[test]
fn new_records_with_a_reused_sequence_number_are_lost() {
    let gateway = start(ORDERS);
    let stamp = ProducerStamp { producer_id: 7, epoch: 0, base_sequence: 0 };
    for letters in ["ab", "cd", "ef", "ab"] {
        connect(&gateway).request(ApiKey::Produce, 9, batch(letters, 5, stamp));
    }
    run(&gateway, &["expect leo(orders-0) = 2 and acked(test) = 6 and lost() = 4 and lost(orders) = 4"]);
    for timestamp_ms in [5, 6] {
        connect(&gateway).request(ApiKey::Produce, 9, batch("ef", timestamp_ms, stamp));
        run(&gateway, &["expect acked(test) = 6 and lost() = 4"]);
    }
    assert!(status(&gateway).contains("a producer reused a sequence number"));
    assert_eq!(stop(gateway).1, ["lost-write: 4"]);
}

#[test]
fn a_negative_committed_offset_counts_as_none() {
    let gateway = start(ORDERS);
    let mut client = connect(&gateway);
    write(&mut client, "abc", 5);
    find_coordinator(&mut client, "billing");
    run(&gateway, &["run 5s"]);
    client.fetch(0, 0);
    for (offset, committed, lag) in [(1, "1", "2"), (-1, "none", "none"), (2, "2", "1"), (-2, "none", "none")] {
        let topic = OffsetCommitRequestTopic::default()
            .with_name(StrBytes::from_static_str("orders").into())
            .with_partitions(vec![OffsetCommitRequestPartition::default().with_committed_offset(offset)]);
        let request = OffsetCommitRequest::default()
            .with_group_id(GroupId(StrBytes::from_static_str("billing")))
            .with_topics(vec![topic]);
        client.request(ApiKey::OffsetCommit, 8, RequestKind::OffsetCommit(request));
        run(&gateway, &[&format!("expect committed(billing, orders-0) = {committed} and lag(billing) = {lag}")]);
    }
}

#[test]
fn duplicate_writes_covers_simulated_producers_too() {
    for (idempotence, duplicates) in [(false, 1), (true, 0)] {
        let gateway = start(&format!(
            "{ORDERS}producer p --topic orders --producer-property enable.idempotence={idempotence}\n\
             send p value=a\nrun 2s\ncut broker 1 producer p --one-way\nsend p value=a\nrun 1s\n"
        ));
        run(&gateway, &["expect duplicate-writes(orders) = 0", "reset producer p broker 1", "heal", "run 5s"]);
        run(&gateway, &[&format!("expect acked(p) = 2 and duplicate-writes(orders) = {duplicates}")]);
    }
}

#[test]
fn refetched_counts_from_the_fetch_offset() {
    let gateway = start(ORDERS);
    let mut client = connect(&gateway);
    write(&mut client, "abcde", 5);
    find_coordinator(&mut client, "billing");
    assert!(error(&gateway, "show refetched(billing)").contains("no real consumers"));
    for (offset, refetched) in [(0, 0), (5, 0), (3, 2), (0, 7)] {
        connect(&gateway).fetch(offset, 0);
        run(&gateway, &[&format!("expect refetched(billing) = {refetched}")]);
    }
    assert!(status(&gateway).contains("group billing · real consumers · 7 refetched · processing unknown"));
    assert!(why(&gateway).contains("7 records were fetched again."), "{}", why(&gateway));
    run(&gateway, &["kafka-topics.sh --delete --topic orders", "kafka-topics.sh --create --topic orders", "run 1s"]);
    client.produce("new");
    assert_eq!(client.fetch(0, 0), ["new"]);
    run(&gateway, &["expect refetched(billing) = 7"]);
}

#[test]
fn what_brokers_cannot_see_is_an_error_in_any_expression() {
    let gateway = start(&format!("{ORDERS}consumer c --topic orders --group audit\nrun 5s\n"));
    let mut client = connect(&gateway);
    client.produce("a");
    run(&gateway, &["expect metric(duplicates) = 0"]);
    find_coordinator(&mut client, "audit");
    let join = JoinGroupRequest::default().with_group_id(GroupId(StrBytes::from_static_str("billing")));
    client.request(ApiKey::JoinGroup, 5, RequestKind::JoinGroup(join));
    client.fetch(0, 0);
    let group_functions = ["duplicates", "unprocessed", "skipped", "revoked", "rebalancing", "mirror-skipped"];
    let metrics = ["duplicates", "skipped", "peak-lag", "unowned-max", "produce-p99", "failed"];
    let calls = [group_functions.map(|name| format!("{name}(billing)")), metrics.map(|name| format!("metric({name})"))]
        .concat();
    for call in calls.iter().map(String::as_str).chain(["unread(orders-0)", "failed(test)"]) {
        for line in ["show @", "expect @ = none", "expect not @ != none", "run until not @ != none"] {
            let message = error(&gateway, &line.replace('@', call));
            assert!(message.contains(&format!("{call} is unknown: ")), "{message}");
        }
    }
    assert!(error(&gateway, "run until duplicates(billing) != 0").contains("Use `refetched(billing)`"));
    assert!(error(&gateway, "expect law(one-owner) holds").contains("law(one-owner) is unknown"));
    assert!(status(&gateway).contains("guarantee one-owner isn't checked for real consumers"));
    run(&gateway, &["expect duplicates(audit) = 0 and metric(lost) = 0 and laws hold and time() < 4m"]);
}

#[test]
fn lost_says_that_it_leaves_out_acks_0() {
    let gateway = start(&format!("{ORDERS}producer p --topic orders\nsend p value=a\nrun 1s\n"));
    let mut client = connect(&gateway);
    client.send(ApiKey::Produce, 9, produce("b", 0));
    client.metadata();
    let note = "Losses aren't counted for 1 record sent with acks=0, which Kafka never acknowledges.\n";
    for line in ["show lost()", "expect lost(orders) = 0", "show metric(lost)"] {
        assert_eq!(gateway.command(line).expect("a response").err.as_deref(), Some(note), "{line}");
    }
    assert_eq!(gateway.command("show lost(p)").expect("a response").err, None);
    assert!(status(&gateway).ends_with(note));
}

#[test]
fn counts_that_include_late_acknowledgments_say_so() {
    let gateway = start(&format!("{ORDERS}kafka-topics.sh --create --topic refunds\n"));
    let note_for = |line: &str| gateway.command(line).expect(line).err;
    let mut client = connect(&gateway);
    write(&mut client, "a", 5);
    assert_eq!(note_for("expect acked(test) = 1"), None);

    run(&gateway, &["delay next Produce 200ms"]);
    write(&mut client, "bc", 5);
    let note = note_for("expect acked(test) = 3").expect("a note");
    assert!(note.starts_with("Client test may have timed out on up to 2 records,"), "{note}");
    assert!(status(&gateway).contains(&note));
    for line in ["expect acked(test) = 1", "wait until acked(test) = 1 within 1ms"] {
        assert!(error(&gateway, line).ends_with(note.trim_end()), "{line}");
    }
    assert_eq!(note_for("expect lost() = 0"), None);

    run(&gateway, &POWER_LOSS);
    // A random prefix of the log survives.
    for line in ["expect lost() > 0", "show lost(orders)", "expect lost() <= acked(test)"] {
        assert_eq!(note_for(line).as_ref(), Some(&note), "{line}");
    }
    assert_eq!(note_for("expect lost(refunds) = 0"), None);
}

#[test]
fn a_run_until_that_times_out_is_a_failed_expectation() {
    let gateway = start(ORDERS);
    assert!(error(&gateway, "run until hw(orders-0) = 1 within 1s").starts_with("waited for hw(orders-0) = 1"));
    assert_eq!(stop(gateway).0.failed, 1);
}
