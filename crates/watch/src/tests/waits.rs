//! Tests what the page says a running cluster is waiting for.

use crate::base::SimDuration;
use crate::history::Watch;
use crate::session::Session;
use std::sync::Arc;
use terrarium_model::scene::{Wait, WaitKind, waits};

const SCRIPT: &str = "\
cluster --brokers 3 --controllers 3 --network teaching --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3 --config min.insync.replicas=2
producer p1 --topic orders --rate 20/s --keys uniform:7 --producer-property acks=all
consumer c1 --topic orders --group g --consumer-property auto.offset.reset=earliest
consumer c2 --topic orders --group g --consumer-property auto.offset.reset=earliest
run until delivered(c1) > 0 and delivered(c2) > 0 within 30s
run 5s
";

/// Returns the pending waits `seconds` after a line was typed.
fn waits_after(watch: &mut Watch, line: &str, seconds: f64) -> Vec<Wait> {
    watch.command(line, false).expect("the command succeeds");
    let to = watch.position().at + SimDuration((seconds * 1e6) as u64);
    while !watch.advance(to).1 {}
    waits(watch.scene(), to)
}

fn start() -> Watch {
    let watch = Watch::start(Session::start(SCRIPT, 3).expect("a script")).0;
    assert_eq!(waits(watch.scene(), watch.position().at), [], "a healthy cluster has no waits");
    watch
}

#[test]
#[ignore = "CI tier"]
fn the_wait_for_a_crashed_broker_lasts_its_session_timeout() {
    let mut watch = start();
    let pending = waits_after(&mut watch, "crash broker 2", 0.01);
    let Some(Wait { kind: WaitKind::BrokerSilent { broker: 2 }, since, until, setting, overdue }) = pending.first()
    else {
        panic!("{pending:?}")
    };
    assert_eq!((*until, *overdue), (Some(*since + SimDuration::from_secs(9)), false));
    assert_eq!(*setting, Some("broker.session.timeout.ms"));
    let later = waits_after(&mut watch, "show time()", 4.0);
    assert!(later[0].overdue && later[0].until == *until, "{later:?}");
    let is_blocked = |wait: &Wait| matches!(&wait.kind, WaitKind::AwaitingAck { producer, .. } if &**producer == "p1");
    assert!(later.iter().any(is_blocked), "{later:?}");
    let fenced = waits_after(&mut watch, "show time()", 8.0);
    assert!(fenced.iter().all(|wait| !matches!(wait.kind, WaitKind::BrokerSilent { .. })), "{fenced:?}");
    let back = waits_after(&mut watch, "start broker 2", 0.1);
    assert!(back.iter().any(|wait| wait.kind == WaitKind::BrokerStarting { broker: 2 }), "{back:?}");
    assert_eq!(waits_after(&mut watch, "show time()", 20.0), []);
}

#[test]
#[ignore = "CI tier"]
fn a_crashed_member_causes_a_session_wait_and_then_a_rebalance() {
    let mut watch = start();
    let pending = waits_after(&mut watch, "crash consumer c1", 0.01);
    let (group, member): (Arc<str>, Arc<str>) = ("g".into(), "c1".into());
    let silent = WaitKind::MemberSilent { group: group.clone(), member };
    assert_eq!(pending.iter().map(|wait| &wait.kind).collect::<Vec<_>>(), [&silent]);
    let until = pending[0].until.expect("the session expires");
    assert_eq!(
        (until.since(pending[0].since), pending[0].setting),
        (SimDuration::from_secs(45), Some("session.timeout.ms"))
    );
    let remaining_seconds = until.since(watch.position().at).0 as f64 / 1e6;
    let pending = waits_after(&mut watch, "show time()", remaining_seconds + 0.01);
    let rebalance = WaitKind::Rebalance { group, missing: vec!["c2".into()] };
    assert_eq!(pending.iter().map(|wait| &wait.kind).collect::<Vec<_>>(), [&rebalance]);
    assert_eq!(waits_after(&mut watch, "show time()", 5.0), []);
}

#[test]
fn without_an_active_controller_the_next_candidate_is_named() {
    let mut watch = start();
    let active = watch.scene().quorum.active.expect("one is active");
    let pending = waits_after(&mut watch, &format!("crash controller {active}"), 0.01);
    let Some(Wait { kind: WaitKind::Election { next: Some(next) }, until: Some(until), .. }) = pending.first() else {
        panic!("{pending:?}")
    };
    assert!(*next != active && until.since(pending[0].since) <= SimDuration::from_secs(2), "{pending:?}");
    assert_eq!(waits_after(&mut watch, "show time()", 8.0), []);
}

#[test]
fn the_wait_for_a_tool_ends_with_its_output() {
    let mut watch = start();
    let pending = waits_after(&mut watch, "kafka-topics.sh --list", 0.01);
    assert!(matches!(&pending[..], [Wait { kind: WaitKind::Tool { .. }, until: None, .. }]), "{pending:?}");
    assert_eq!(waits_after(&mut watch, "show time()", 5.0), []);
}
