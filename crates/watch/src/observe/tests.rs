use super::*;
use crate::base::{SimDuration, SimTime};
use crate::session::Session;
use terrarium_model::scene::{AssignmentStatus, GroupState, GroupView, Process, RaftRole, ReplicaStatus};

const FIRST: &str = include_str!("../../../../www/scenarios/first.terra");

/// A session with its observer.
struct Watched {
    session: Session,
    observer: Observer,
    annals: TraceDigest,
    scene: Scene,
}

impl Watched {
    fn new(script: &str, seed: u64) -> Self {
        let session = Session::start(script, seed).expect("the script is valid");
        Self { session, observer: Observer::default(), annals: TraceDigest::default(), scene: Scene::default() }
    }

    /// Steps until the given simulated second, checking that the frames' deltas add up to the observer's scene. Returns
    /// the number of messages sent.
    fn until(&mut self, seconds: u64) -> usize {
        let (end, mut sent) = (SimTime::ZERO + SimDuration::from_secs(seconds), 0);
        loop {
            let (rests, messages) = self.step(end);
            sent += messages;
            if rests {
                return sent;
            }
        }
    }

    /// Takes one step unless `end` comes first. Returns whether it reached `end`, and the number of messages sent.
    fn step(&mut self, end: SimTime) -> (bool, usize) {
        let rests = self.session.advance_within(end, 1);
        let events = self.session.take_trace();
        events.iter().for_each(|event| self.annals.hear(event));
        let frame = self.observer.frame(self.session.world(), &events);
        let sent = frame.sent.len();
        frame.delta.apply(&mut self.scene);
        assert_eq!(&self.scene, self.observer.scene());
        (rests, sent)
    }

    /// Steps until `what` is true or the given simulated second is reached.
    fn until_seen(&mut self, seconds: u64, what: impl Fn(&Scene) -> bool) -> bool {
        let end = SimTime::ZERO + SimDuration::from_secs(seconds);
        while !what(&self.scene) {
            if self.step(end).0 {
                return false;
            }
        }
        true
    }

    /// Returns the scene that a fresh observer would build.
    fn surveyed(&self) -> Scene {
        let mut fresh = Observer::default();
        fresh.survey(self.session.world(), self.annals.clone());
        fresh.scene().clone()
    }

    fn command(&mut self, line: &str) {
        self.session.command(line).expect("the command is accepted");
    }
}

#[test]
fn frames_add_up_to_the_surveyed_scene() {
    let mut w = Watched::new(FIRST, 7);
    let sent = w.until(12);
    assert_eq!(w.surveyed(), w.scene);
    let appended: i64 = w.scene.replicas.values().map(|r| r.leo).sum();
    assert!(appended > 20 && sent > 60, "{appended} records, {sent} messages");
    assert!(w.scene.consumers.values().all(|c| c.delivered > 10) && w.scene.laws.iter().all(|l| l.holds));
}

const CRASH: &str = "\
cluster --brokers 3 --racks a,b,c --network teaching
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3 --config min.insync.replicas=2
producer p1 --topic orders --rate 20/s --keys uniform:7 --producer-property acks=all
";

/// A new broker appears and a permanently removed one disappears, whether or not the steps were watched.
#[test]
fn brokers_come_and_go() {
    let mut w = Watched::new(FIRST, 7);
    w.until(8);
    w.command("broker 9");
    w.until(12);
    assert!(w.scene.brokers.get(&9).is_some_and(|broker| !broker.fenced), "it is in service");
    w.command("stop broker 9");
    w.until(20);
    assert!(w.scene.brokers.contains_key(&9), "it is down but still registered");
    w.command("kafka-cluster.sh unregister --id 9");
    w.until(22);
    assert!(!w.scene.brokers.contains_key(&9));
    let mut fresh = Observer::default();
    fresh.survey(w.session.world(), w.annals.clone());
    assert_eq!(fresh.scene(), &w.scene);
    w.command("start broker 9");
    w.until(26);
    assert!(w.scene.brokers.get(&9).is_some_and(|broker| !broker.fenced), "it is back");
}

/// When a leader crashes, its replicas stay visible, a new leader is elected, the quorum records it, and the broker
/// comes back.
#[test]
fn observes_a_failover_step_by_step() {
    let mut w = Watched::new(CRASH, 7);
    w.until(8);
    assert_eq!((w.scene.brokers.len(), w.scene.controllers.len(), w.scene.partitions.len()), (3, 3, 3));
    let active = w.scene.quorum.active.expect("a controller is active");
    assert_eq!(w.scene.controllers[&active].role, RaftRole::Leader);
    for broker in w.scene.brokers.values() {
        assert!(!broker.fenced && broker.epoch.is_some() && (broker.leads, broker.holds) == (1, 3), "{broker:?}");
    }
    assert_eq!(w.scene.topics["orders"].min_isr, 2);
    let led = w.scene.partitions.iter().find(|(_, p)| p.leader == Some(2));
    let tp = led.map(|(tp, _)| tp.clone()).expect("broker 2 leads a partition");
    w.command("crash broker 2");
    w.until(9);
    assert_eq!((w.scene.broker_process(2), w.scene.partitions[&tp].leader), (Process::Crashed, Some(2)));
    w.until(20);
    let partition = &w.scene.partitions[&tp];
    let election = partition.election.expect("a new leader was elected");
    assert_eq!((election.from, election.from_epoch, partition.leader_epoch), (Some(2), 0, 1));
    assert!(partition.leader.is_some_and(|id| id != 2) && w.scene.brokers[&2].fenced);
    assert!(w.scene.brokers[&2].fenced_since > SimTime::ZERO);
    assert!(matches!(w.scene.standing(&tp, 2), ReplicaStatus::Offline { .. }));
    let dead = &w.scene.replicas[&(tp.clone(), 2)];
    assert!(dead.leads && dead.epoch == 0 && !dead.tail.is_empty(), "the replica keeps its last state");
    assert!(w.scene.quorum.record.as_ref().is_some_and(|r| r.offset > 0 && r.words.contains("orders-")));
    w.command("start broker 2");
    w.until(45);
    assert_eq!(w.scene.partitions[&tp].isr.len(), 3);
    assert!(!w.scene.brokers[&2].fenced && w.scene.broker_process(2) == Process::Running);
}

const GROUP: &str = "\
cluster --brokers 3 --network teaching --set offsets.topic.num.partitions=1 --set group.initial.rebalance.delay.ms=500
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3
producer p1 --topic orders --rate 20/s --keys uniform:7
consumer c1 --topic orders --group g --consumer-property auto.offset.reset=earliest
consumer c2 --topic orders --group g --consumer-property auto.offset.reset=earliest
";

/// Follows a group from its first member to the loss of its coordinator.
#[test]
fn observes_a_group_as_its_coordinator_sees_it() {
    let mut w = Watched::new(GROUP, 7);
    assert!(w.until_seen(15, |scene| !scene.groups.is_empty()), "the group appears before any broker has loaded it");
    assert_eq!(w.scene.groups["g"].state, GroupState::Unknown);
    w.until(15);
    let group = &w.scene.groups["g"];
    assert_eq!((group.state, group.members.len(), group.protocol.as_deref()), (GroupState::Stable, 2, Some("range")));
    let dealt: usize = group.members.iter().map(|member| member.assigned.len()).sum();
    assert!(
        dealt == 3 && group.committed.len() == 3 && group.committed.iter().any(|(_, offset)| *offset > 0),
        "{group:?}"
    );
    for (tp, committed) in &group.committed {
        let owner = group.owner(tp).expect("a member owns the partition");
        let (_, consumer) = w.scene.consumer_of(owner).expect("the member is a simulated consumer");
        assert_eq!(w.scene.member_of(consumer), Some(owner));
        assert!(w.scene.holdings(consumer).contains(&(tp.clone(), AssignmentStatus::Owned)));
        assert!(w.scene.lag(tp, *committed).is_some_and(|lag| lag > 0), "offsets are committed every five seconds");
    }
    assert!(w.scene.group_lag(group) > 0);
    let (generation, coordinator) = (group.generation, group.coordinator.expect("there is one"));
    w.command("consumer c3 --topic orders --group g --consumer-property auto.offset.reset=earliest");
    let joins = w.until_seen(25, |scene| scene.groups["g"].members.iter().any(|member| member.awaits_join));
    assert!(joins && w.scene.groups["g"].state == GroupState::PreparingRebalance);
    let next = |scene: &Scene| {
        scene
            .consumers
            .values()
            .any(|c| scene.holdings(c).iter().any(|(_, holding)| *holding == AssignmentStatus::Assigned))
    };
    assert!(w.until_seen(25, next), "an assignment is in flight to a member");
    w.until(35);
    let group = &w.scene.groups["g"];
    assert!((group.state, group.members.len()) == (GroupState::Stable, 3) && group.generation > generation);
    assert_eq!(w.surveyed().groups, w.scene.groups);
    w.command(&format!("crash broker {coordinator}"));
    w.until(36);
    assert_eq!(w.scene.groups["g"], GroupView::unknown(Some(coordinator)), "no broker has the group loaded");
    assert_eq!(w.surveyed().groups, w.scene.groups);
    w.until(60);
    let group = &w.scene.groups["g"];
    assert!(group.coordinator.is_some_and(|id| id != coordinator) && group.state == GroupState::Stable, "{group:?}");
    assert_eq!(group.committed.len(), 3);
}

const DEPOSED: &str = "\
cluster --brokers 3 --network teaching
kafka-topics.sh --create --topic orders --partitions 1 --replication-factor 3
producer p1 --topic orders --rate 20/s --keys uniform:7 --producer-property acks=1
";

#[test]
fn a_link_that_is_set_back_to_a_normal_latency_is_no_longer_slow() {
    let mut w = Watched::new("cluster --brokers 2 --network datacenter", 1);
    for (seconds, latency, is_slow) in [(2, "20s", true), (3, "1ms", false)] {
        w.command(&format!("slow link broker 1 broker 2 --latency {latency}"));
        w.until(seconds);
        assert_eq!(!w.scene.links.is_empty(), is_slow, "{latency}");
    }
}

/// A leader that only its producer can reach keeps accepting writes. They're truncated when it rejoins, and they count
/// as lost because they were acknowledged.
#[test]
fn a_deposed_leaders_writes_diverge_and_are_lost() {
    let mut w = Watched::new(DEPOSED, 3);
    w.until(8);
    let tp = TopicPartition::new("orders", 0);
    let leader = w.scene.partitions[&tp].leader.expect("it has a leader");
    let others = (1..=3).filter(|id| *id != leader).map(|id| format!("broker {id}"));
    for other in others.chain([101, 102, 103].map(|id| format!("controller {id}"))) {
        w.command(&format!("cut broker {leader} {other}"));
    }
    w.until(22);
    assert_eq!(w.scene.standing(&tp, leader), ReplicaStatus::Deposed);
    assert!(w.scene.replicas[&(tp.clone(), leader)].diverges.is_some(), "the old leader kept writing");
    assert!(w.scene.broker_link(leader, leader % 3 + 1).cut);
    w.command("heal");
    w.until(40);
    let cut = &w.scene.cuts[&(tp.clone(), leader)];
    assert!(cut.to > cut.from && cut.lost > 0 && !cut.cells.is_empty(), "{cut:?}");
    assert!(w.scene.links.is_empty() && w.scene.replicas[&(tp, leader)].diverges.is_none());
}
