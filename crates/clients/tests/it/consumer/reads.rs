//! From whom a consumer reads: its partitions' leader, or the replica that the leader names (KIP-392).

use crate::consumer::lab::{Lab, RANGE, tps};
use terrarium_base::SimTime;
use terrarium_clients::client::{ConsumerConfig, Reads};
use terrarium_protocol::wire::{ApiKey, ErrorCode, RequestKind};

/// A consumer without a group that reads partition 0 of `t`, which broker 1 leads.
fn reader(configs: &[(&str, &str)]) -> Lab {
    let mut config = ConsumerConfig::default();
    for (name, value) in [("auto.offset.reset", "earliest"), ("client.rack", "c")].iter().chain(configs) {
        config.set(name, value).expect("Kafka takes it");
    }
    Lab::reading(Reads::Partitions(tps(&[0])), config, &[("t", 1)])
}

/// The brokers that it fetched from since then, each time.
fn fetched_from(lab: &Lab, since: SimTime) -> Vec<i32> {
    let fetches = lab.seen.iter().filter(|(at, _, request)| *at >= since && request.api == ApiKey::Fetch);
    fetches.map(|(_, broker, _)| *broker).collect()
}

/// Lets it read at replica 3, which broker 1 has named.
fn reading_at_replica(configs: &[(&str, &str)]) -> Lab {
    let mut lab = reader(configs);
    lab.nearer = Some(3);
    lab.run(1_100);
    assert_eq!(fetched_from(&lab, SimTime::ZERO), [1, 1, 3, 3], "a fetch waits half a second");
    lab
}

#[test]
fn the_leaders_advice_holds_for_the_age_of_metadata() {
    let mut lab = reading_at_replica(&[("metadata.max.age.ms", "4000")]);
    let then = lab.now;
    lab.run(4_300);
    assert_eq!(fetched_from(&lab, then), [3, 3, 3, 3, 3, 3, 3, 1, 3], "it was named after half a second");
}

/// Recorded of a real consumer: it turns to the leader after each attempt, which come 50, 100, 200 … ms later, and the
/// leader names the dead replica until the controller has fenced it.
#[test]
fn a_replica_that_cannot_be_reached_sends_it_back_to_the_leader() {
    let mut lab = reading_at_replica(&[]);
    let then = lab.now;
    lab.lose(3);
    lab.run(8_000);
    let fetches = fetched_from(&lab, then);
    assert!(fetches.iter().all(|broker| *broker == 1), "{fetches:?}");
    assert!((10..=15).contains(&fetches.len()), "after 0, 50, 150, 350, 750, 1550, 2550 … ms: {fetches:?}");
    lab.nearer = None;
    lab.produce(0, 3);
    lab.run(1_200);
    assert_eq!(lab.client.delivered(), 3, "now the leader gives the records itself");
}

#[test]
fn some_errors_send_it_back_to_the_leader() {
    let back = [
        ErrorCode::NOT_LEADER_OR_FOLLOWER,
        ErrorCode::REPLICA_NOT_AVAILABLE,
        ErrorCode::KAFKA_STORAGE_ERROR,
        ErrorCode::FENCED_LEADER_EPOCH,
        ErrorCode::OFFSET_NOT_AVAILABLE,
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        ErrorCode::UNKNOWN_TOPIC_ID,
        ErrorCode::INCONSISTENT_TOPIC_ID,
        ErrorCode::OFFSET_OUT_OF_RANGE,
    ];
    for (error, next) in back.map(|error| (error, 1)).into_iter().chain([(ErrorCode::UNKNOWN_LEADER_EPOCH, 3)]) {
        let mut lab = reading_at_replica(&[]);
        lab.refusal = Some((3, error));
        let then = lab.now;
        lab.run(500);
        let first = fetched_from(&lab, then).into_iter().take(2).collect::<Vec<_>>();
        assert_eq!(first, [3, next], "after {error}");
        let resets = lab.seen.iter().filter(|(at, _, request)| *at >= then && request.api == ApiKey::ListOffsets);
        assert_eq!(resets.count(), 0, "a replica's word is not enough for a reset");
    }
}

/// Recorded of a real consumer whose topic was deleted: it goes on asking, by the topic's name, as it has no id for it.
#[test]
fn it_asks_the_leader_that_it_knew_while_metadata_lacks_the_topic() {
    let mut lab = reader(&[("metadata.max.age.ms", "1000")]);
    lab.run(900);
    let known = lab.topics.remove("t").expect("it is there");
    lab.run(1_000);
    let then = lab.now;
    lab.run(1_000);
    let versions = |lab: &Lab, since: SimTime| -> Vec<(i32, i16)> {
        let fetches = lab.seen.iter().filter(|(at, _, request)| *at >= since && request.api == ApiKey::Fetch);
        fetches.map(|(_, broker, request)| (*broker, request.version)).collect()
    };
    assert_eq!(versions(&lab, then), [(1, 12), (1, 12)]);
    lab.produce(0, 2);
    assert_eq!(lab.client.delivered(), 2);
    lab.topics.insert("t".into(), known);
    lab.run(1_600);
    assert!(versions(&lab, then).last().is_some_and(|(_, version)| *version > 12), "its id is known again");
}

/// Recorded of a real member: after OffsetFetch it looks up where a new partition starts, and then validates the others.
#[test]
fn lookups_come_before_validations() {
    let mut lab = Lab::new(&[RANGE], 2);
    lab.committed = [(0, 5)].into();
    lab.join(&[0, 1]);
    lab.run(10);
    let asks =
        |request: &RequestKind| matches!(request, RequestKind::ListOffsets(_) | RequestKind::OffsetForLeaderEpoch(_));
    let asked: Vec<ApiKey> = lab.seen.iter().filter(|seen| asks(&seen.2.body)).map(|seen| seen.2.api).collect();
    assert_eq!(asked, [ApiKey::ListOffsets, ApiKey::OffsetForLeaderEpoch]);
}

#[test]
fn a_consumer_that_takes_one_record_a_poll_reads_thousands_in_a_moment() {
    let mut lab = reader(&[("max.poll.records", "1")]);
    lab.run(100);
    lab.produce(0, 3_000);
    lab.run(1_000);
    assert_eq!(lab.client.delivered(), 3_000);
}
