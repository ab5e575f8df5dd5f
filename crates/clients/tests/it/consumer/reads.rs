//! Tests for fetching from the leader or from its preferred read replica (KIP-392).

use crate::consumer::lab::{Lab, RANGE, tps};
use terrarium_base::SimTime;
use terrarium_clients::client::{ConsumerConfig, Reads};
use terrarium_protocol::wire::{ApiKey, ErrorCode, RequestKind};

/// Creates a groupless consumer of `t-0`, which broker 1 leads.
fn groupless_consumer(configs: &[(&str, &str)]) -> Lab {
    let mut config = ConsumerConfig::default();
    for (name, value) in [("auto.offset.reset", "earliest"), ("client.rack", "c")].iter().chain(configs) {
        config.set(name, value).expect("the config is valid");
    }
    Lab::reading(Reads::Partitions(tps(&[0])), config, &[("t", 1)])
}

/// Returns the broker for each fetch since the given time.
fn fetched_from(lab: &Lab, since: SimTime) -> Vec<i32> {
    let fetches = lab.received.iter().filter(|(at, _, request)| *at >= since && request.api == ApiKey::Fetch);
    fetches.map(|(_, broker, _)| *broker).collect()
}

/// Creates a consumer that broker 1 has redirected to replica 3.
fn redirected_consumer(configs: &[(&str, &str)]) -> Lab {
    let mut lab = groupless_consumer(configs);
    lab.preferred_replica = Some(3);
    lab.run(1_100);
    assert_eq!(fetched_from(&lab, SimTime::ZERO), [1, 1, 3, 3], "a fetch waits half a second");
    lab
}

#[test]
fn the_preferred_replica_expires_after_the_metadata_max_age() {
    let mut lab = redirected_consumer(&[("metadata.max.age.ms", "4000")]);
    let start = lab.now;
    lab.run(4_300);
    assert_eq!(fetched_from(&lab, start), [3, 3, 3, 3, 3, 3, 3, 1, 3], "the replica was suggested after half a second");
}

/// Recorded from a real consumer. It returns to the leader after each attempt, with backoffs of 50, 100, 200 ms, and so
/// on. The leader keeps suggesting the dead replica until the controller fences it.
#[test]
fn falls_back_to_the_leader_when_the_replica_is_unreachable() {
    let mut lab = redirected_consumer(&[]);
    let start = lab.now;
    lab.make_unreachable(3);
    lab.run(8_000);
    let fetches = fetched_from(&lab, start);
    assert!(fetches.iter().all(|broker| *broker == 1), "{fetches:?}");
    assert!((10..=15).contains(&fetches.len()), "after 0, 50, 150, 350, 750, 1550, 2550 … ms: {fetches:?}");
    lab.preferred_replica = None;
    lab.produce(0, 3);
    lab.run(1_200);
    assert_eq!(lab.client.delivered(), 3, "the leader now serves the records");
}

#[test]
fn falls_back_to_the_leader_after_some_errors() {
    let fallback_errors = [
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
    for (error, next) in
        fallback_errors.map(|error| (error, 1)).into_iter().chain([(ErrorCode::UNKNOWN_LEADER_EPOCH, 3)])
    {
        let mut lab = redirected_consumer(&[]);
        lab.fetch_error = Some((3, error));
        let start = lab.now;
        lab.run(500);
        let first = fetched_from(&lab, start).into_iter().take(2).collect::<Vec<_>>();
        assert_eq!(first, [3, next], "after {error}");
        let resets = lab.received.iter().filter(|(at, _, request)| *at >= start && request.api == ApiKey::ListOffsets);
        assert_eq!(resets.count(), 0, "a follower's error doesn't trigger a reset");
    }
}

/// Recorded from a real consumer whose topic was deleted. It keeps fetching, by name because it no longer has the topic
/// ID.
#[test]
fn fetches_from_the_last_known_leader_while_the_topic_is_missing() {
    let mut lab = groupless_consumer(&[("metadata.max.age.ms", "1000")]);
    lab.run(900);
    let known = lab.topics.remove("t").expect("the topic exists");
    lab.run(1_000);
    let start = lab.now;
    lab.run(1_000);
    let versions = |lab: &Lab, since: SimTime| -> Vec<(i32, i16)> {
        let fetches = lab.received.iter().filter(|(at, _, request)| *at >= since && request.api == ApiKey::Fetch);
        fetches.map(|(_, broker, request)| (*broker, request.version)).collect()
    };
    assert_eq!(versions(&lab, start), [(1, 12), (1, 12)]);
    lab.produce(0, 2);
    assert_eq!(lab.client.delivered(), 2);
    lab.topics.insert("t".into(), known);
    lab.run(1_600);
    assert!(versions(&lab, start).last().is_some_and(|(_, version)| *version > 12), "the topic ID is known again");
}

/// Recorded from a real consumer. After OffsetFetch, it resets a new partition's offset before it validates the others.
#[test]
fn resets_offsets_before_validating_them() {
    let mut lab = Lab::new(&[RANGE], 2);
    lab.committed = [(0, 5)].into();
    lab.join(&[0, 1]);
    lab.run(10);
    let is_lookup =
        |request: &RequestKind| matches!(request, RequestKind::ListOffsets(_) | RequestKind::OffsetForLeaderEpoch(_));
    let apis: Vec<ApiKey> = lab.received.iter().filter(|seen| is_lookup(&seen.2.body)).map(|seen| seen.2.api).collect();
    assert_eq!(apis, [ApiKey::ListOffsets, ApiKey::OffsetForLeaderEpoch]);
}

#[test]
fn reads_thousands_of_records_quickly_with_one_record_per_poll() {
    let mut lab = groupless_consumer(&[("max.poll.records", "1")]);
    lab.run(100);
    lab.produce(0, 3_000);
    lab.run(1_000);
    assert_eq!(lab.client.delivered(), 3_000);
}
