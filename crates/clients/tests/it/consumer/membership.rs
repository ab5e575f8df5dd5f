//! Tests for heartbeats, coordinator changes, late polls, and leaving the group.

use crate::consumer::lab::{Lab, RANGE};
use terrarium_base::SimDuration;
use terrarium_clients::client::{Call, ConsumerConfig};
use terrarium_protocol::wire::{ApiKey, ErrorCode, RequestKind};

fn range_config(configs: &[(&str, &str)]) -> ConsumerConfig {
    let mut config = ConsumerConfig { group_id: Some("g".into()), ..ConsumerConfig::default() };
    config.set(RANGE.0, RANGE.1).expect("the config is valid");
    for (name, value) in configs.iter() {
        config.set(name, value).expect("the config is valid");
    }
    config
}

fn leave_reason(lab: &mut Lab) -> (String, String) {
    let held = lab.take(ApiKey::LeaveGroup);
    let RequestKind::LeaveGroup(body) = &held.request.body else { panic!("a LeaveGroup") };
    let member = &body.members[0];
    let id_and_reason = (member.member_id.to_string(), member.reason.as_ref().map_or(String::new(), |r| r.to_string()));
    lab.respond_with_error(&held, ErrorCode::NONE);
    id_and_reason
}

#[test]
fn heartbeats_start_one_interval_after_joining_and_continue_while_busy() {
    let mut lab = Lab::new(&[("enable.auto.commit", "false")], 1);
    lab.join(&[0]);
    lab.call(Call::Busy(SimDuration::from_secs(60)));
    for beat in 1..=5_u64 {
        lab.run(3_000);
        let held = lab.take(ApiKey::Heartbeat);
        assert_eq!(held.at.0 / 1_000, 50 + beat * 3_000);
        lab.respond_with_error(&held, ErrorCode::NONE);
    }
}

#[test]
fn the_listener_is_not_called_while_the_application_is_busy() {
    let mut lab = Lab::new(&[("enable.auto.commit", "false")], 1);
    lab.join(&[0]);
    lab.call(Call::Busy(SimDuration::from_secs(10)));
    lab.run(3_000);
    lab.respond_to_heartbeat(ErrorCode::REBALANCE_IN_PROGRESS);
    lab.run(6_000);
    assert_eq!(lab.listener_calls(), ["+[0]"]);
    lab.respond_to_heartbeat(ErrorCode::REBALANCE_IN_PROGRESS);
    lab.held_requests.clear();
    lab.run(1_100);
    assert_eq!(lab.listener_calls(), ["+[0]", "-[0]"]);
}

/// As in the `poll-too-slow` recording, the client leaves the group, and a commit then fails without being sent. The
/// next poll loses the partitions and rejoins as a new member.
#[test]
fn leaves_the_group_after_a_late_poll() {
    let mut config = range_config(&[("max.poll.interval.ms", "6000"), ("enable.auto.commit", "false")]);
    config.set("auto.offset.reset", "earliest").expect("the config is valid");
    let mut lab = Lab::with_config(config, 2);
    lab.produce(0, 3);
    lab.join(&[0]);
    lab.call(Call::Busy(SimDuration::from_secs(16)));
    lab.run(3_000);
    lab.respond_to_heartbeat(ErrorCode::NONE);
    lab.run(2_990);
    assert!(lab.held_requests.is_empty());
    lab.run(20);
    assert_eq!(leave_reason(&mut lab), ("m".into(), "consumer poll timeout has expired.".into()));
    lab.run(9_000);
    assert!(lab.held_requests.is_empty(), "a non-member sends no heartbeats");
    lab.call(Call::Commit { is_async: false });
    lab.run(2_000);
    let message = "Offset commit cannot be completed since the consumer is not part of an active group for auto \
                   partition assignment; it is likely that the consumer was kicked out of the group.";
    assert_eq!(lab.errors(), [message]);
    assert_eq!(lab.listener_calls(), ["+[0]", "lost[0]"]);
    let (_, join) = lab.take_join();
    assert_eq!((&*join.member_id, join.reason.as_deref()), ("", Some("consumer pro-actively leaving the group")));
    assert!(lab.held_requests.is_empty(), "the commit was never sent");
}

#[test]
fn rediscovers_a_moved_coordinator_and_keeps_its_generation() {
    let mut lab = Lab::new(&[("enable.auto.commit", "false")], 1);
    lab.join(&[0]);
    let lookups = lab.lookups;
    lab.run(3_000);
    lab.coordinator = Ok(3);
    lab.respond_to_heartbeat(ErrorCode::NOT_COORDINATOR);
    // The lookup is queued behind a waiting fetch.
    lab.run(700);
    assert_eq!(lab.lookups, lookups + 1);
    let held = lab.take(ApiKey::Heartbeat);
    let RequestKind::Heartbeat(body) = &held.request.body else { panic!("a Heartbeat") };
    assert_eq!((body.generation_id, &*body.member_id), (1, "m"));
    lab.respond_with_error(&held, ErrorCode::NONE);
    assert_eq!(lab.listener_calls(), ["+[0]"]);
}

#[test]
fn retries_the_lookup_while_the_coordinator_is_unavailable() {
    let mut lab = Lab::new(&[], 1);
    lab.coordinator = Err(ErrorCode::COORDINATOR_NOT_AVAILABLE);
    // The first lookup has already succeeded.
    let (held, _) = {
        lab.run(1);
        lab.take_join()
    };
    lab.reset_connection(&held);
    lab.run(3_000);
    assert!((5..=20).contains(&lab.lookups), "{} lookups", lab.lookups);
    assert!(lab.held_requests.is_empty());
    lab.coordinator = Ok(2);
    lab.run(1_500);
    let (_, join) = lab.take_join();
    assert_eq!(join.reason.as_deref(), Some("rebalance failed due to DisconnectException"));
}

#[test]
fn a_removed_member_loses_its_partitions() {
    let mut lab = Lab::new(&[("enable.auto.commit", "false")], 1);
    lab.join(&[0]);
    lab.run(3_000);
    lab.respond_to_heartbeat(ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(lab.listener_calls(), ["+[0]", "lost[0]"]);
    let (_, join) = lab.take_join();
    let reason = "encountered UNKNOWN_MEMBER_ID from HEARTBEAT response";
    assert_eq!((&*join.member_id, join.reason.as_deref()), ("", Some(reason)));
    // With a stale generation, the member keeps its ID.
    let mut lab = Lab::new(&[("enable.auto.commit", "false")], 1);
    lab.join(&[0]);
    lab.run(3_000);
    lab.respond_to_heartbeat(ErrorCode::ILLEGAL_GENERATION);
    let (_, join) = lab.take_join();
    assert_eq!((&*join.member_id, lab.listener_calls().last().map(String::as_str)), ("m", Some("lost[0]")));
}

#[test]
fn close_commits_revokes_and_leaves_the_group() {
    let mut lab = Lab::new(&[], 1);
    lab.produce(0, 7);
    lab.join(&[0]);
    lab.close();
    assert_eq!(lab.listener_calls(), ["+[0]"], "the commit comes first");
    assert_eq!(lab.take_commit(), [(0, 7)].into());
    assert_eq!(lab.listener_calls(), ["+[0]", "-[0]"]);
    assert_eq!(leave_reason(&mut lab), ("m".into(), "the consumer is being closed".into()));
    lab.run(100);
    assert!(lab.exited);
}

/// As in the `static-member` recording, closing doesn't leave the group, and a member that is replaced exits.
#[test]
fn a_static_member_does_not_leave() {
    let mut lab = Lab::new(&[("group.instance.id", "i1")], 1);
    lab.produce(0, 7);
    lab.run(50);
    let (held, join) = lab.take_join();
    assert_eq!(join.group_instance_id.as_deref(), Some("i1"));
    lab.complete_join(&held, 1, "i1-uuid", "l", &[]);
    lab.assign(&[0]);
    lab.respond_to_offset_fetch();
    lab.close();
    lab.take_commit();
    lab.run(100);
    assert!(lab.exited && lab.held_requests.is_empty());

    let mut lab = Lab::new(&[("group.instance.id", "i1"), ("enable.auto.commit", "false")], 1);
    lab.run(50);
    let (held, _) = lab.take_join();
    lab.complete_join(&held, 1, "i1-uuid", "l", &[]);
    lab.assign(&[0]);
    lab.respond_to_offset_fetch();
    lab.run(3_000);
    lab.respond_to_heartbeat(ErrorCode::FENCED_INSTANCE_ID);
    lab.run(100);
    assert_eq!(lab.listener_calls(), ["+[0]", "lost[0]"]);
    let message = "The broker rejected this static consumer since another consumer with the same group.instance.id has \
                registered with a different member.id.";
    assert_eq!((lab.errors(), lab.exited), (vec![message.to_owned()], true));
}

/// `max.poll.interval.ms` restarts with every poll, even one that returns prefetched records immediately.
#[test]
fn a_poll_that_returns_immediately_resets_the_poll_timer() {
    let mut config = ConsumerConfig { group_id: Some("g".into()), ..ConsumerConfig::default() };
    for (name, value) in [RANGE, ("auto.offset.reset", "earliest"), ("max.poll.interval.ms", "8000")] {
        config.set(name, value).expect("the config is valid");
    }
    config.application.work = SimDuration::from_millis(10);
    let mut lab = Lab::with_config(config, 1);
    lab.produce(0, 1_500);
    lab.join(&[0]);
    for second in 1..=14 {
        lab.run(1_000);
        while let Some(api) = lab.held_requests.first().map(|held| held.request.api) {
            assert_ne!(api, ApiKey::LeaveGroup, "after {second} s");
            match api {
                ApiKey::OffsetCommit => {
                    lab.take_commit();
                }
                _ => lab.respond_to_heartbeat(ErrorCode::NONE),
            }
        }
    }
    assert!(lab.client.processed() > 1_300, "{} records in 14 s", lab.client.processed());
}
