//! Tests for committing offsets and resuming from them.

use crate::client_lab::Brokers as _;
use crate::consumer::lab::{Lab, RANGE, tps};
use terrarium_base::SimDuration;
use terrarium_clients::client::{Call, Commits, ConsumerConfig, PlannedCrash, SeekTo};
use terrarium_protocol::machine::Fact;
use terrarium_protocol::wire::{ApiKey, ErrorCode};

fn config_with_work(commits: Commits, work_ms: u64) -> ConsumerConfig {
    let mut config = ConsumerConfig { group_id: Some("g".into()), ..ConsumerConfig::default() };
    for (name, value) in [RANGE, ("auto.offset.reset", "earliest"), ("enable.auto.commit", "false")] {
        config.set(name, value).expect("the config is valid");
    }
    config.application.commits = commits;
    config.application.work = SimDuration::from_millis(work_ms);
    config
}

/// Auto-commit runs inside `poll`, and covers the records from earlier polls, which have been processed by then.
#[test]
fn auto_commit_covers_earlier_polls() {
    let mut config = config_with_work(Commits::Never, 1_000);
    config.enable_auto_commit = None;
    let mut lab = Lab::with_config(config, 1);
    lab.produce(0, 4);
    lab.join(&[0]);
    lab.run(3_000);
    lab.respond_to_heartbeat(ErrorCode::NONE);
    // Four seconds of processing, so the consumer is polling again in the fifth second.
    lab.produce(0, 20);
    lab.run(1_100);
    assert!(lab.held_requests.is_empty(), "the interval hasn't elapsed");
    lab.run(1_900);
    lab.respond_to_heartbeat(ErrorCode::NONE);
    for second in 0..17 {
        lab.run(1_000);
        lab.respond_to_heartbeats();
        assert!(lab.held_requests.is_empty(), "after {second} s, the consumer is still processing 20 records");
    }
    lab.run(3_000);
    lab.respond_to_heartbeats();
    assert_eq!(lab.take_commit(), [(0, 24)].into());
}

#[test]
fn commits_after_each_record_or_each_poll() {
    let mut lab = Lab::with_config(config_with_work(Commits::Each, 10), 1);
    lab.produce(0, 3);
    lab.join(&[0]);
    for offset in 1..=3 {
        lab.run(10);
        assert_eq!(lab.take_commit(), [(0, offset)].into());
    }
    let mut lab = Lab::with_config(config_with_work(Commits::Sync, 10), 1);
    lab.produce(0, 3);
    lab.join(&[0]);
    lab.run(29);
    assert!(lab.held_requests.is_empty());
    lab.run(1);
    assert_eq!((lab.take_commit(), lab.client.processed()), ([(0, 3)].into(), 3));
    let mut lab = Lab::with_config(config_with_work(Commits::First, 10), 1);
    lab.produce(0, 3);
    lab.join(&[0]);
    assert_eq!((lab.take_commit(), lab.client.processed()), ([(0, 3)].into(), 0));
}

#[test]
fn retries_a_commit_until_it_succeeds() {
    let mut lab = Lab::with_config(config_with_work(Commits::Sync, 0), 1);
    lab.produce(0, 3);
    lab.join(&[0]);
    let held = lab.take(ApiKey::OffsetCommit);
    lab.respond_with_error(&held, ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
    lab.produce(0, 3);
    assert_eq!(lab.client.delivered(), 3, "the consumer is waiting for its commit");
    lab.run(130);
    assert_eq!(lab.take_commit(), [(0, 3)].into());
    assert_eq!((lab.client.delivered(), lab.errors()), (6, vec![]));
}

#[test]
fn a_stale_generation_cannot_commit() {
    let mut lab = Lab::with_config(config_with_work(Commits::Sync, 0), 1);
    lab.produce(0, 3);
    lab.join(&[0]);
    let held = lab.take(ApiKey::OffsetCommit);
    lab.respond_with_error(&held, ErrorCode::ILLEGAL_GENERATION);
    assert!(lab.errors()[0].starts_with("Commit cannot be completed since the group has already rebalanced"));
    assert_eq!(lab.listener_calls(), ["+[0]", "lost[0]"]);
    let (_, join) = lab.take_join();
    assert_eq!(join.reason.as_deref(), Some("encountered ILLEGAL_GENERATION from OFFSET_COMMIT response"));
}

#[test]
fn resumes_from_the_committed_offsets() {
    let mut lab = Lab::new(&[RANGE, ("enable.auto.commit", "false")], 2);
    lab.produce(0, 10);
    lab.produce(1, 10);
    lab.committed.insert(0, 6);
    lab.join(&[0, 1]);
    assert_eq!(lab.client.delivered(), 14);
    let resets = lab.facts.iter().filter(|fact| matches!(fact, Fact::OffsetReset { .. })).count();
    assert_eq!(resets, 2);
    let mut lab = Lab::new(&[RANGE, ("auto.offset.reset", "none"), ("enable.auto.commit", "false")], 1);
    lab.join(&[0]);
    lab.run(100);
    assert_eq!(lab.errors(), ["Undefined offset with no reset policy for partitions: [t-0]"]);
}

#[test]
fn a_scripted_crash_happens_before_or_after_the_commit() {
    for (before, committed) in [(true, None), (false, Some(2))] {
        let mut config = config_with_work(Commits::Each, 10);
        config.application.dies = Some(PlannedCrash { before, record: 2 });
        let mut lab = Lab::with_config(config, 1);
        lab.produce(0, 5);
        lab.join(&[0]);
        lab.run(10);
        assert_eq!(lab.take_commit(), [(0, 1)].into());
        lab.run(10);
        if let Some(offset) = committed {
            assert_eq!(lab.take_commit(), [(0, offset)].into());
        }
        assert!(lab.exited && lab.held_requests.is_empty(), "a crash sends no LeaveGroup");
    }
}

#[test]
fn a_poison_pill_crashes_the_consumer_every_time() {
    let mut config = config_with_work(Commits::Sync, 10);
    config.application.poison = Some("v2".into());
    let mut lab = Lab::with_config(config, 1);
    lab.produce(0, 5);
    lab.join(&[0]);
    lab.run(100);
    assert_eq!((lab.client.processed(), lab.exited), (2, true));
    assert_eq!(lab.errors(), ["the application fails on t-0 @2"]);
}

#[test]
fn seek_pause_and_resume() {
    let mut lab = Lab::with_config(config_with_work(Commits::Never, 0), 2);
    lab.join(&[0, 1]);
    let (zero, one) = (tps(&[0])[0].clone(), tps(&[1])[0].clone());
    lab.call(Call::Pause(one.clone()));
    lab.run(600);
    lab.produce(0, 3);
    lab.produce(1, 3);
    lab.run(600);
    assert_eq!(lab.client.delivered(), 3);
    lab.call(Call::Resume(one));
    lab.run(600);
    assert_eq!(lab.client.delivered(), 6);
    lab.call(Call::Seek(zero.clone(), SeekTo::Offset(1)));
    lab.run(600);
    assert_eq!(lab.client.delivered(), 8);
    lab.call(Call::Seek(zero, SeekTo::Beginning));
    lab.run(1_200);
    assert_eq!(lab.client.delivered(), 11);
    let elsewhere = Call::Pause(tps(&[7])[0].clone());
    let mut result = Ok(());
    lab.with_client(|consumer, ctx| result = consumer.call(elsewhere, ctx));
    assert_eq!(result, Err("No current assignment for partition t-7".into()));
}

#[test]
fn polls_manually() {
    let mut config = config_with_work(Commits::Never, 0);
    config.application.by_hand = true;
    let mut lab = Lab::with_config(config, 1);
    lab.run(1_000);
    assert!(lab.held_requests.is_empty(), "the consumer hasn't joined yet");
    lab.produce(0, 3);
    lab.call(Call::Poll(SimDuration::from_secs(1)));
    lab.join(&[0]);
    assert_eq!(lab.client.delivered(), 3);
    lab.produce(0, 3);
    lab.run(2_000);
    assert_eq!(lab.client.delivered(), 3);
    lab.call(Call::Poll(SimDuration::from_secs(1)));
    lab.call(Call::Commit { is_async: false });
    lab.held_requests.retain(|held| held.request.api != ApiKey::Heartbeat);
    assert_eq!(lab.take_commit(), [(0, 6)].into());
}
