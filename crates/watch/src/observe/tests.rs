use super::*;
use crate::base::{SimDuration, SimTime};
use crate::session::Session;
use terrarium_model::scene::{AssignmentStatus, GroupState, GroupView, Process, RaftRole, ReplicaStatus};

const FIRST_SCRIPT: &str = include_str!("../../../../www/scenarios/first.terra");

/// A session with its observer.
struct ObservedSession {
    session: Session,
    observer: Observer,
    digest: TraceDigest,
    scene: Scene,
}

impl ObservedSession {
    fn new(script: &str, seed: u64) -> Self {
        let session = Session::start(script, seed).expect("the script is valid");
        Self { session, observer: Observer::default(), digest: TraceDigest::default(), scene: Scene::default() }
    }

    /// Steps until the given simulated second, checking that the frames' deltas add up to the observer's scene. Returns
    /// the number of messages sent.
    fn run_to_second(&mut self, seconds: u64) -> usize {
        let (end, mut sent) = (SimTime::ZERO + SimDuration::from_secs(seconds), 0);
        loop {
            let (reached_end, messages) = self.step(end);
            sent += messages;
            if reached_end {
                return sent;
            }
        }
    }

    /// Takes one step unless `end` comes first. Returns whether it reached `end`, and the number of messages sent.
    fn step(&mut self, end: SimTime) -> (bool, usize) {
        let reached_end = self.session.advance_within(end, 1);
        let events = self.session.take_trace();
        for event in events.iter() {
            self.digest.on_event(event);
        }
        let frame = self.observer.frame(self.session.world(), &events);
        let sent = frame.sent.len();
        frame.delta.apply(&mut self.scene);
        assert_eq!(&self.scene, self.observer.scene());
        (reached_end, sent)
    }

    /// Steps until `condition` is true or the given simulated second is reached.
    fn run_until(&mut self, seconds: u64, condition: impl Fn(&Scene) -> bool) -> bool {
        let end = SimTime::ZERO + SimDuration::from_secs(seconds);
        while !condition(&self.scene) {
            if self.step(end).0 {
                return false;
            }
        }
        true
    }

    /// Returns the scene that a fresh observer would build.
    fn surveyed_scene(&self) -> Scene {
        let mut fresh = Observer::default();
        fresh.rebuild(self.session.world(), self.digest.clone());
        fresh.scene().clone()
    }

    fn command(&mut self, line: &str) {
        self.session.command(line).expect("the command is accepted");
    }
}

#[test]
fn frames_add_up_to_the_surveyed_scene() {
    let mut run = ObservedSession::new(FIRST_SCRIPT, 7);
    let sent = run.run_to_second(12);
    assert_eq!(run.surveyed_scene(), run.scene);
    let appended: i64 = run.scene.replicas.values().map(|r| r.leo).sum();
    assert!(appended > 20 && sent > 60, "{appended} records, {sent} messages");
    assert!(run.scene.consumers.values().all(|c| c.delivered > 10) && run.scene.laws.iter().all(|l| l.holds));
}

const CRASH_SCRIPT: &str = "\
cluster --brokers 3 --racks a,b,c --network teaching
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3 --config min.insync.replicas=2
producer p1 --topic orders --rate 20/s --keys uniform:7 --producer-property acks=all
";

/// A new broker appears and a permanently removed one disappears, whether or not the steps were watched.
#[test]
#[ignore = "CI tier"]
fn brokers_come_and_go() {
    let mut run = ObservedSession::new(FIRST_SCRIPT, 7);
    run.run_to_second(8);
    run.command("broker 9");
    run.run_to_second(12);
    assert!(run.scene.brokers.get(&9).is_some_and(|broker| !broker.fenced), "it is in service");
    run.command("stop broker 9");
    run.run_to_second(20);
    assert!(run.scene.brokers.contains_key(&9), "it is down but still registered");
    run.command("kafka-cluster.sh unregister --id 9");
    run.run_to_second(22);
    assert!(!run.scene.brokers.contains_key(&9));
    let mut fresh = Observer::default();
    fresh.rebuild(run.session.world(), run.digest.clone());
    assert_eq!(fresh.scene(), &run.scene);
    run.command("start broker 9");
    run.run_to_second(26);
    assert!(run.scene.brokers.get(&9).is_some_and(|broker| !broker.fenced), "it is back");
}

/// When a leader crashes, its replicas stay visible, a new leader is elected, the quorum records it, and the broker
/// comes back.
#[test]
#[ignore = "CI tier"]
fn observes_a_failover_step_by_step() {
    let mut run = ObservedSession::new(CRASH_SCRIPT, 7);
    run.run_to_second(8);
    assert_eq!((run.scene.brokers.len(), run.scene.controllers.len(), run.scene.partitions.len()), (3, 3, 3));
    let active = run.scene.quorum.active.expect("a controller is active");
    assert_eq!(run.scene.controllers[&active].role, RaftRole::Leader);
    for broker in run.scene.brokers.values() {
        assert!(!broker.fenced && broker.epoch.is_some() && (broker.leads, broker.holds) == (1, 3), "{broker:?}");
    }
    assert_eq!(run.scene.topics["orders"].min_isr, 2);
    let led = run.scene.partitions.iter().find(|(_, p)| p.leader == Some(2));
    let tp = led.map(|(tp, _)| tp.clone()).expect("broker 2 leads a partition");
    run.command("crash broker 2");
    run.run_to_second(9);
    assert_eq!((run.scene.broker_process(2), run.scene.partitions[&tp].leader), (Process::Crashed, Some(2)));
    run.run_to_second(20);
    let partition = &run.scene.partitions[&tp];
    let election = partition.election.expect("a new leader was elected");
    assert_eq!((election.from, election.from_epoch, partition.leader_epoch), (Some(2), 0, 1));
    assert!(partition.leader.is_some_and(|id| id != 2) && run.scene.brokers[&2].fenced);
    assert!(run.scene.brokers[&2].fenced_since > SimTime::ZERO);
    assert!(matches!(run.scene.replica_status(&tp, 2), ReplicaStatus::Offline { .. }));
    let dead = &run.scene.replicas[&(tp.clone(), 2)];
    assert!(dead.leads && dead.epoch == 0 && !dead.tail.is_empty(), "the replica keeps its last state");
    assert!(run.scene.quorum.record.as_ref().is_some_and(|r| r.offset > 0 && r.words.contains("orders-")));
    run.command("start broker 2");
    run.run_to_second(45);
    assert_eq!(run.scene.partitions[&tp].isr.len(), 3);
    assert!(!run.scene.brokers[&2].fenced && run.scene.broker_process(2) == Process::Running);
}

const GROUP_SCRIPT: &str = "\
cluster --brokers 3 --network teaching --set offsets.topic.num.partitions=1 --set group.initial.rebalance.delay.ms=500
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3
producer p1 --topic orders --rate 20/s --keys uniform:7
consumer c1 --topic orders --group g --consumer-property auto.offset.reset=earliest
consumer c2 --topic orders --group g --consumer-property auto.offset.reset=earliest
";

/// Follows a group from its first member to the loss of its coordinator.
#[test]
#[ignore = "CI tier"]
fn observes_a_group_as_its_coordinator_sees_it() {
    let mut run = ObservedSession::new(GROUP_SCRIPT, 7);
    assert!(run.run_until(15, |scene| !scene.groups.is_empty()), "the group appears before any broker has loaded it");
    assert_eq!(run.scene.groups["g"].state, GroupState::Unknown);
    run.run_to_second(15);
    let group = &run.scene.groups["g"];
    assert_eq!((group.state, group.members.len(), group.protocol.as_deref()), (GroupState::Stable, 2, Some("range")));
    let assigned: usize = group.members.iter().map(|member| member.assigned.len()).sum();
    assert!(
        assigned == 3 && group.committed.len() == 3 && group.committed.iter().any(|(_, offset)| *offset > 0),
        "{group:?}"
    );
    for (tp, committed) in &group.committed {
        let owner = group.owner(tp).expect("a member owns the partition");
        let (_, consumer) = run.scene.consumer_of(owner).expect("the member is a simulated consumer");
        assert_eq!(run.scene.member_of(consumer), Some(owner));
        assert!(run.scene.assignment_statuses(consumer).contains(&(tp.clone(), AssignmentStatus::Owned)));
        assert!(run.scene.lag(tp, *committed).is_some_and(|lag| lag > 0), "offsets are committed every five seconds");
    }
    assert!(run.scene.group_lag(group) > 0);
    let (generation, coordinator) = (group.generation, group.coordinator.expect("there is one"));
    run.command("consumer c3 --topic orders --group g --consumer-property auto.offset.reset=earliest");
    let is_joining = run.run_until(25, |scene| scene.groups["g"].members.iter().any(|member| member.awaits_join));
    assert!(is_joining && run.scene.groups["g"].state == GroupState::PreparingRebalance);
    let has_pending_assignment = |scene: &Scene| {
        scene
            .consumers
            .values()
            .any(|c| scene.assignment_statuses(c).iter().any(|(_, holding)| *holding == AssignmentStatus::Assigned))
    };
    assert!(run.run_until(25, has_pending_assignment), "an assignment is in flight to a member");
    run.run_to_second(35);
    let group = &run.scene.groups["g"];
    assert!((group.state, group.members.len()) == (GroupState::Stable, 3) && group.generation > generation);
    assert_eq!(run.surveyed_scene().groups, run.scene.groups);
    run.command(&format!("crash broker {coordinator}"));
    run.run_to_second(36);
    assert_eq!(run.scene.groups["g"], GroupView::unknown(Some(coordinator)), "no broker has the group loaded");
    assert_eq!(run.surveyed_scene().groups, run.scene.groups);
    run.run_to_second(60);
    let group = &run.scene.groups["g"];
    assert!(group.coordinator.is_some_and(|id| id != coordinator) && group.state == GroupState::Stable, "{group:?}");
    assert_eq!(group.committed.len(), 3);
}

const DEPOSED_LEADER_SCRIPT: &str = "\
cluster --brokers 3 --network teaching
kafka-topics.sh --create --topic orders --partitions 1 --replication-factor 3
producer p1 --topic orders --rate 20/s --keys uniform:7 --producer-property acks=1
";

#[test]
#[ignore = "CI tier"]
fn a_link_that_is_set_back_to_a_normal_latency_is_no_longer_slow() {
    let mut run = ObservedSession::new("cluster --brokers 2 --network datacenter", 1);
    for (seconds, latency, is_slow) in [(2, "20s", true), (3, "1ms", false)] {
        run.command(&format!("slow link broker 1 broker 2 --latency {latency}"));
        run.run_to_second(seconds);
        assert_eq!(!run.scene.links.is_empty(), is_slow, "{latency}");
    }
}

/// A leader that only its producer can reach keeps accepting writes. They're truncated when it rejoins, and they count
/// as lost because they were acknowledged.
#[test]
#[ignore = "CI tier"]
fn a_deposed_leaders_writes_diverge_and_are_lost() {
    let mut run = ObservedSession::new(DEPOSED_LEADER_SCRIPT, 3);
    run.run_to_second(8);
    let tp = TopicPartition::new("orders", 0);
    let leader = run.scene.partitions[&tp].leader.expect("it has a leader");
    let others = (1..=3).filter(|id| *id != leader).map(|id| format!("broker {id}"));
    for other in others.chain([101, 102, 103].map(|id| format!("controller {id}"))) {
        run.command(&format!("cut broker {leader} {other}"));
    }
    run.run_to_second(22);
    assert_eq!(run.scene.replica_status(&tp, leader), ReplicaStatus::Deposed);
    assert!(run.scene.replicas[&(tp.clone(), leader)].diverges.is_some(), "the old leader kept writing");
    assert!(run.scene.broker_link(leader, leader % 3 + 1).cut);
    run.command("heal");
    run.run_to_second(40);
    let cut = &run.scene.cuts[&(tp.clone(), leader)];
    assert!(cut.to > cut.from && cut.lost > 0 && !cut.cells.is_empty(), "{cut:?}");
    assert!(run.scene.links.is_empty() && run.scene.replicas[&(tp, leader)].diverges.is_none());
}
