//! A moment has the same scene whether it was reached by playing or by seeking.

use super::{Observer, TraceDigest};
use crate::base::{SimDuration, SimTime};
use crate::session::Session;
use terrarium_model::scenarios::{STORY_SEED, Scenario};
use terrarium_model::scene::{Delta, Scene};

/// Plays a script turn by turn. Every few turns, and on every turn soon after a command, compares the scene with a fresh survey.
fn assert_same_scenes(script: &str) -> Scene {
    const COMPARE_EVERY_TURNS: u64 = 23;
    const TURNS_AFTER_COMMAND: u64 = 12;
    let mut session = Session::start(script, STORY_SEED).expect("a valid script");
    let (mut playing, mut digest, mut from_deltas) = (Observer::default(), TraceDigest::default(), Scene::default());
    let (mut turn, mut last_command_turn, mut compared) = (0, 0, 0);
    while !session.is_done() {
        assert_eq!(session.stopped(), None);
        session.advance_within(SimTime::ZERO + SimDuration::from_secs(600), 1);
        let events = session.take_trace();
        for event in events.iter() {
            digest.on_event(event);
        }
        playing.frame(session.world(), &events).delta.apply(&mut from_deltas);
        turn += 1;
        if events.iter().any(|event| matches!(event.kind, crate::sim::TraceKind::Commanded { .. })) {
            last_command_turn = turn;
        }
        if last_command_turn > 0 && (turn % COMPARE_EVERY_TURNS == 0 || turn - last_command_turn < TURNS_AFTER_COMMAND)
        {
            let mut seeking = Observer::default();
            seeking.rebuild(session.world(), digest.clone());
            let (now, played, after_seek) = (session.world().now(), playing.scene(), seeking.scene());
            assert!(
                played == after_seek,
                "at {now}, playing has\n{}\nbut seeking has\n{}",
                differences(after_seek, played),
                differences(played, after_seek)
            );
            assert!(from_deltas == *played, "at {now}, the deltas miss\n{}", differences(&from_deltas, played));
            compared += 1;
        }
    }
    assert!(compared > 30, "only {compared} moments were compared");
    from_deltas
}

fn differences(old: &Scene, new: &Scene) -> String {
    format!("{:?}", Delta::between(old, new)).replace("MapDelta { set: {}, gone: {} }", "-")
}

fn check_scenario(name: &str) -> Scene {
    assert_same_scenes(Scenario::named(name).expect("a gallery scenario").script)
}

#[test]
#[ignore = "CI tier"]
fn a_failover() {
    check_scenario("leader-crash");
}

#[test]
#[ignore = "CI tier"]
fn a_controlled_shutdown() {
    check_scenario("controlled-shutdown");
}

#[test]
fn a_cut_link() {
    check_scenario("follower-cut-off");
}

#[test]
#[ignore = "CI tier"]
fn a_lost_write() {
    let scene = check_scenario("leader-pause");
    assert!(scene.cuts.values().any(|cut| cut.lost > 0 && !cut.cells.is_empty()), "{:?}", scene.cuts);
}

#[test]
#[ignore = "CI tier"]
fn a_controller_failover() {
    check_scenario("controller-crash");
}

#[test]
fn a_rebalance() {
    check_scenario("group-cooperative");
}

#[test]
fn duplicate_processing() {
    check_scenario("crash-before-commit");
}

#[test]
#[ignore = "CI tier"]
fn two_clusters() {
    check_scenario("cluster-failover");
}

#[test]
fn zookeeper() {
    check_scenario("zookeeper-controller-crash");
}

#[test]
fn transactions() {
    let scene = assert_same_scenes(
        "cluster --brokers 3 --controllers 1 --set transaction.state.log.num.partitions=1
kafka-topics.sh --create --topic orders --partitions 2 --replication-factor 3
producer shop --topic orders --producer-property transactional.id=shop-1
consumer billing --topic orders --consumer-property isolation.level=read_committed
run 2s
begin shop
send shop key=alice value=one
run 1s
commit shop
run 1s
begin shop
send shop key=bob value=two
run 1s
crash leader(__transaction_state-0)
run 12s
abort shop
run 2s
",
    );
    assert_eq!(&*scene.transactions["shop-1"].state, "CompleteAbort");
}

#[test]
fn retention_and_a_cluster_that_is_completely_down() {
    let scene = assert_same_scenes(
        "cluster --brokers 1 --controllers combined --set log.retention.check.interval.ms=2000 \
--set log.initial.task.delay.ms=1000 --set log.retention.ms=4000 --set log.roll.ms=2000
kafka-topics.sh --create --topic orders --partitions 2
producer shop --topic orders --rate 4/s --keys uniform:3
run 12s
crash broker 1
run 3s
",
    );
    assert_eq!((scene.partitions.len(), scene.replicas.len()), (2, 2));
    assert!(scene.replicas.values().any(|replica| replica.start > 0 && !replica.tail.is_empty()));
}
