//! The values of signals and of what each actor knows.

use super::{Observer, classify};
use crate::base::{SimDuration, SimTime, TopicPartition};
use crate::session::Session;
use crate::sim::TraceKind;
use std::sync::Arc;
use terrarium_model::inspector::sheet;
use terrarium_model::scene::{Channel, ClientKnowledge, HeldRequestKind, PacketView, Scene, Signal};
use terrarium_model::stage::Selection;

/// A session that is played turn by turn, with every message that was sent after its script.
struct Run {
    session: Session,
    observer: Observer,
    sent: Vec<PacketView>,
}

impl Run {
    fn new(script: &str) -> Self {
        let session = Session::start(script, 1).expect("a valid script");
        let mut run = Self { session, observer: Observer::default(), sent: Vec::new() };
        run.until(|run| run.session.is_done());
        run.sent.clear();
        run
    }

    fn observe(&mut self) {
        let (events, world) = (self.session.take_trace(), self.session.world());
        let sent = self.observer.frame(world, &events).sent;
        let classified = events.iter().filter_map(|event| match &event.kind {
            TraceKind::Sent { packet, message } => Some(classify(world, packet, message)),
            _ => None,
        });
        assert!(classified.eq(sent.iter().map(|it| (it.channel, it.signal))), "the world and the scene agree");
        self.sent.extend(sent);
    }

    fn until(&mut self, mut is_done: impl FnMut(&Self) -> bool) {
        let limit = self.now() + SimDuration::from_secs(60);
        while !is_done(self) {
            assert!(self.now() < limit && self.session.stopped().is_none(), "it never happened");
            self.session.advance_within(limit, 1);
            self.observe();
        }
    }

    /// Plays until such a message is sent.
    fn until_sent(&mut self, channel: Channel, signal: Signal) -> PacketView {
        let start = self.sent.len();
        let find =
            |run: &Self| run.sent[start..].iter().find(|it| (it.channel, it.signal) == (channel, signal)).cloned();
        self.until(|run| find(run).is_some());
        find(self).expect("it was just found")
    }

    fn wait(&mut self, seconds: u64) {
        let end = self.now() + SimDuration::from_secs(seconds);
        self.until(|run| run.now() >= end);
    }

    fn command(&mut self, line: &str) {
        self.session.command(line).expect("a valid command");
        self.observe();
    }

    fn now(&self) -> SimTime {
        self.session.world().now()
    }

    fn scene(&self) -> &Scene {
        self.observer.scene()
    }

    fn host(&self, name: &str) -> u32 {
        *self.scene().hosts.iter().find(|(_, host)| &*host.name == name).expect("a host").0
    }

    fn client(&self, name: &str) -> &ClientKnowledge {
        &self.scene().clients[&self.host(name)]
    }
}

fn orders(partition: i32) -> TopicPartition {
    TopicPartition::new("orders", partition)
}

fn values(packet: &PacketView) -> Vec<(String, i64)> {
    packet.parts.iter().map(|part| (part.partition.to_string(), part.value)).collect()
}

fn label(text: &str) -> Option<Arc<str>> {
    Some(text.into())
}

const REPLICATED: &str = "\
cluster --brokers 3 --controllers 1 --network latency=20ms --set auto.leader.rebalance.enable=false
kafka-topics.sh --create --topic orders --replica-assignment 1:2:3
producer shop --topic orders
producer hasty --topic orders --producer-property acks=1 --producer-property enable.idempotence=false
send shop key=alice value=tea
run 2s
send hasty key=bob value=jam
run 2s
";

#[test]
fn with_acks_all_the_leader_holds_the_write_until_the_high_watermark_passes_it() {
    let mut run = Run::new(REPLICATED);
    let (leader, held) = ((orders(0), 1), (run.host("broker 1"), run.host("shop"), HeldRequestKind::Produce));
    run.command("send shop key=carol value=pie");
    assert_eq!(run.scene().keys, ["alice", "bob", "carol"].map(Arc::from));
    let outbox = &run.client("shop").outbox;
    assert!(outbox[0].acked.is_some() && (&outbox[1].key, outbox[1].acked) == (&label("carol"), None), "{outbox:?}");

    let produce = run.until_sent(Channel::Data, Signal::Records);
    assert_eq!((values(&produce), &produce.parts[0].keys), (vec![("orders-0".into(), -1)], &vec![label("carol")]));
    assert_eq!(run.scene().held.get(&held), Some(&produce.arrives));

    let replicated = run.until_sent(Channel::Replication, Signal::Records);
    let knowledge = &run.scene().beliefs[&leader];
    assert_eq!(
        (replicated.parts[0].value, replicated.parts[0].records, &knowledge.followers),
        (2, 1, &vec![(2, 2), (3, 2)])
    );
    assert_eq!(knowledge.appended.map(|it| (it.at, it.from)), Some((produce.arrives, 2)));
    assert_eq!(run.scene().beliefs[&(orders(0), 2)].follows, Some(1));

    assert_eq!(values(&run.until_sent(Channel::Replication, Signal::Fetch)), [("orders-0".into(), 3)]);
    run.until(|run| {
        let is_acked = run.sent.iter().any(|it| it.signal == Signal::Ack);
        assert_eq!(is_acked, run.scene().replicas[&leader].hw == 3);
        assert_eq!(is_acked, !run.scene().held.contains_key(&held));
        is_acked
    });
    let ack = run.sent.iter().find(|it| it.signal == Signal::Ack).expect("it was sent").clone();
    let knowledge = &run.scene().beliefs[&leader];
    assert_eq!((ack.parts[0].value, &knowledge.followers), (2, &vec![(2, 3), (3, 3)]));
    assert_eq!(knowledge.watermark.map(|it| (it.at, it.from)), Some((ack.sent, 2)));
    run.wait(1);
    assert_eq!(run.client("shop").outbox[1].acked, Some(ack.arrives));
}

#[test]
fn an_idle_cluster_sends_only_heartbeats_and_fetches() {
    let mut run = Run::new(REPLICATED);
    run.wait(5);
    let mut kinds: Vec<_> =
        run.sent.iter().filter(|it| it.signal != Signal::Routine).map(|it| (it.channel, it.signal)).collect();
    crate::base::Sort::order(&mut kinds[..]);
    kinds.dedup();
    assert_eq!(kinds, [(Channel::Replication, Signal::Fetch), (Channel::Controller, Signal::Heartbeat)]);
    let leader = run.host("broker 1");
    assert!(
        !run.scene().held.is_empty()
            && run.scene().held.keys().all(|key| (key.0, key.2) == (leader, HeldRequestKind::Fetch))
    );
}

#[test]
fn a_producer_keeps_a_dead_leader_until_new_metadata_arrives() {
    let mut run = Run::new(REPLICATED);
    run.command("crash broker 1");
    assert!(run.scene().held.is_empty());
    run.command("send shop key=carol value=pie");
    let election = run.until_sent(Channel::Controller, Signal::Leaders);
    assert_eq!(values(&election), [("orders-0".into(), 2)]);
    let cached = |run: &Run| run.client("shop").leaders[0].1[0];
    assert_eq!(cached(&run), 1);
    run.until(|run| cached(run) != 1);
    let shop = run.host("shop");
    let update = run.sent.iter().find(|it| it.to == shop && it.signal == Signal::Leaders && it.parts[0].value == 2);
    assert_eq!((cached(&run), update.map(|it| it.arrives)), (2, Some(run.now())));
    run.wait(1);
    let beliefs = &run.scene().beliefs;
    assert!(beliefs[&(orders(0), 2)].switched.is_some() && beliefs[&(orders(0), 3)].switched.is_none());
    assert_eq!([1, 2, 3].map(|id| beliefs[&(orders(0), id)].follows), [None, None, Some(2)]);
}

#[test]
fn a_truncated_record_keeps_its_key_and_value_after_a_seek() {
    let mut run = Run::new(REPLICATED);
    for line in ["cut broker 1 broker 2", "cut broker 1 broker 3", "send hasty key=carol value=pie"] {
        run.command(line);
    }
    run.until_sent(Channel::Data, Signal::Ack);
    run.wait(1);
    run.command("crash broker 1");
    run.command("send hasty key=dave value=ham");
    run.wait(14);
    run.command("heal");
    run.command("start broker 1");
    assert_eq!(values(&run.until_sent(Channel::Replication, Signal::Diverged)), [("orders-0".into(), 2)]);
    run.wait(2);
    let mut after_seek = Observer::default();
    after_seek.rebuild(run.session.world(), run.observer.digest().clone());
    let cut = &after_seek.scene().cuts[&(orders(0), 1)];
    let cells: Vec<_> = cut.cells.iter().map(|it| (it.offset, it.epoch, it.key.clone(), it.text.clone())).collect();
    assert_eq!((cut.lost, cells), (1, vec![(2, 0, label("carol"), label("pie"))]));
}

/// A run in which `one` owns both partitions, and `two` has just started.
fn second_member(property: &str) -> Run {
    let consumer = |name| format!("consumer {name} --topic orders --group billing --consumer-property {property}");
    let mut run = Run::new(&format!(
        "cluster --brokers 1 --controllers 1 --network latency=20ms --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders --partitions 2
{}
run until assigned(one) != {{}} within 20s
run 1s
",
        consumer("one")
    ));
    run.command(&consumer("two"));
    run
}

#[test]
fn an_eager_member_revokes_everything_and_the_others_only_what_moves() {
    let cooperative = "partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor";
    for (property, revoked) in [("group.protocol=classic", 2), (cooperative, 1), ("group.protocol=consumer", 1)] {
        let mut run = second_member(property);
        assert_eq!(run.until_sent(Channel::Group, Signal::Join).from, run.host("two"), "{property}");
        run.until(|run| !run.client("one").revoked.is_empty());
        assert_eq!(run.client("one").revoked.len(), revoked, "{property}");
        run.until(|run| run.client("two").added.is_some());
        let (at, added) = run.client("two").added.clone().expect("it has a partition");
        let assignment = run.sent.iter().rfind(|it| it.to == run.host("two") && it.signal == Signal::Assignment);
        let assignment = assignment.expect("an assignment brought it");
        assert!(assignment.arrives <= at && assignment.parts.iter().map(|it| &it.partition).eq(&added), "{property}");
        let was_notified = run.sent.iter().any(|it| it.signal == Signal::Rebalancing);
        assert_eq!(was_notified, property != "group.protocol=consumer", "{property}");
        run.wait(1);
        assert_eq!(run.client("one").revoked, [], "{property}");
        run.command("close two");
        run.until_sent(Channel::Group, Signal::Leave);
        run.wait(1);
        assert_eq!((&run.client("two").group, run.client("two").leaders.len()), (&label("billing"), 0), "{property}");
    }
}

#[test]
fn a_restarted_consumer_processes_uncommitted_records_again() {
    let mut run = Run::new(
        "cluster --brokers 1 --controllers 1 --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders
producer shop --topic orders
consumer billing --topic orders --group g --commit sync --work 1s --consumer-property auto.offset.reset=earliest \
--consumer-property session.timeout.ms=6000
consumer audit --topic orders
run until assigned(billing) != {} within 20s
run 1s
send shop value=a
send shop value=b
send shop value=c
",
    );
    let processed =
        |run: &Run, name| run.client(name).processed.iter().map(|it| (it.offset, it.restarts)).collect::<Vec<_>>();
    run.until(|run| processed(run, "billing").len() == 2);
    assert_eq!((run.client("billing").polled.len(), run.client("billing").backlog), (3, 1));
    assert_eq!(processed(&run, "audit"), [(0, 0), (1, 0), (2, 0)]);
    run.command("crash consumer billing");
    run.command("restart consumer billing");
    assert_eq!(values(&run.until_sent(Channel::Group, Signal::Offsets)), [("orders-0".into(), -1)]);
    assert_eq!(values(&run.until_sent(Channel::Group, Signal::Offsets)), [("orders-0".into(), 3)]);
    assert_eq!(processed(&run, "billing"), [(0, 0), (1, 0), (0, 1), (1, 1), (2, 1)]);
}

#[test]
fn an_open_transaction_has_a_timeout_and_ends_with_markers() {
    let mut run = Run::new(
        "cluster --brokers 1 --controllers 1 --set transaction.state.log.num.partitions=1
kafka-topics.sh --create --topic orders
producer shop --topic orders --producer-property transactional.id=shop-1
run 2s
begin shop
send shop key=alice value=tea
run until acked(shop) = 1 within 10s
",
    );
    let open = run.scene().transactions["shop-1"].clone();
    let timeout = open.timeout.expect("it's open");
    assert_eq!((&*open.state, timeout.until.since(timeout.since)), ("Ongoing", SimDuration::from_secs(60)));
    assert!(run.now().since(timeout.since) <= SimDuration::from_secs(1));
    run.command("commit shop");
    run.wait(1);
    let markers = run.sent.iter().filter(|it| (it.channel, it.signal) == (Channel::Transactions, Signal::Marker(true)));
    let markers: Vec<_> = markers.map(|it| (&*it.api, values(it))).collect();
    assert_eq!(markers, [("EndTxn", vec![]), ("WriteTxnMarkers", vec![("orders-0".into(), -1)])]);
    let done = &run.scene().transactions["shop-1"];
    assert_eq!((&*done.state, done.timeout), ("CompleteCommit", None));
}

#[test]
fn a_segment_is_deleted_when_the_scene_says_so() {
    let mut run = Run::new(
        "cluster --brokers 1 --controllers 1 --set log.retention.check.interval.ms=2000 --set log.initial.task.delay.ms=1000
kafka-topics.sh --create --topic orders --config segment.ms=2000
producer shop --topic orders --rate 2/s
run 6s
kafka-configs.sh --alter --topic orders --add-config retention.ms=10000
run 1s
",
    );
    let segments = |run: &Run| run.scene().beliefs[&(orders(0), 1)].segments.clone();
    let (base, deleted) = segments(&run)[0];
    run.until(|run| segments(run)[0].0 > base);
    assert_eq!(deleted, Some(run.now()));
}

#[test]
fn a_second_cluster_has_its_name_in_parts_and_caches() {
    let mut run = Run::new(
        "cluster --brokers 1 --controllers combined
cluster --name B --brokers 1 --controllers combined
kafka-topics.sh --create --topic orders
run 1s
",
    );
    run.command("producer shop --cluster B --topic orders");
    run.command("send shop value=tea");
    assert_eq!(values(&run.until_sent(Channel::Data, Signal::Ack)), [("B/orders-0".into(), 0)]);
    let metadata = run.sent.iter().rfind(|it| (it.channel, it.signal) == (Channel::Metadata, Signal::Leaders));
    assert_eq!(metadata.map(|it| it.parts[0].partition.to_string()), Some("B/orders-0".into()));
    assert_eq!(&*run.client("shop").leaders[0].0, "B/orders");
}

#[test]
fn an_advertised_address_is_unreachable_until_the_client_reaches_the_leader() {
    let mut run = Run::new(
        "cluster --brokers 1 --controllers combined
broker 1 --container kafka --publish 9092:9092 --advertised-listeners INTERNAL://kafka:29092,HOST://localhost:9092
kafka-topics.sh --create --topic orders
producer shop --topic orders --in docker --producer-property bootstrap.servers=kafka:9092
send shop value=tea
run 2s
",
    );
    let listeners: Vec<_> = run.scene().listeners[&1].iter().map(|(name, at)| format!("{name}://{at}")).collect();
    assert_eq!(listeners, ["INTERNAL://kafka:29092", "HOST://localhost:9092"]);
    assert_eq!(run.client("shop").unreachable.as_deref(), Some("localhost:9092"));
    run.command("crash producer shop");
    run.command("restart producer shop --producer-property bootstrap.servers=kafka:29092");
    run.command("send shop value=jam");
    run.until_sent(Channel::Data, Signal::Ack);
    assert_eq!(run.client("shop").unreachable, None);
}

#[test]
fn the_inspector_does_not_count_records_if_the_brokers_enable_compaction() {
    let run = Run::new(
        "cluster --brokers 1 --controllers 1 --set log.cleanup.policy=compact
kafka-topics.sh --create --topic orders
producer shop --topic orders
send shop key=alice value=tea
send shop key=alice value=jam
run 2s
",
    );
    let summary = sheet(&Selection::Partition(orders(0)), run.scene(), run.now().0 as f64, &run.sent).lead;
    assert_eq!(summary, "Broker 1 is the leader. All of its records are committed.");
}
