//! Hand-built scenes for tests, and for viewing the stage without running a simulation.

use super::Scene;
use super::clients::{ConsumerView, ProducerView};
use super::data::{Cell, CutView, Election, Health, PartitionView, ReplicaView, TopicView};
use super::groups::{GroupState, GroupView};
use super::hosts::{BrokerView, ControllerView, HostView, LinkView, Process, QuorumRecord, QuorumView, RaftRole, Role};
use super::packet::{MessagePayload, PacketView};
use crate::base::reports::MemberInfo;
use crate::base::{EventId, SimDuration, SimTime, TopicPartition};
use crate::timeline::{Assignment, Leadership, Mark, MarkKind, ProcessChange, TimelineDelta};
use std::sync::Arc;

/// Builds a one-broker scene with the given topics (name and partition count) and clients.
pub fn scene(topics: &[(&str, i32)], producers: &[&str], consumers: &[&str]) -> Scene {
    let mut scene = Scene::default();
    add_brokers(&mut scene, 1, &[]);
    let topics: Vec<(&str, i32, usize)> = topics.iter().map(|(name, partitions)| (*name, *partitions, 1)).collect();
    add_topics_and_clients(&mut scene, &topics, producers, consumers);
    scene
}

/// Builds a healthy cluster with `count` brokers assigned to `racks` round-robin, plus dedicated controllers. Each
/// topic is a name, a partition count, and a replication factor.
pub fn cluster(
    count: i32,
    controllers: i32,
    racks: &[&str],
    topics: &[(&str, i32, usize)],
    clients: [&[&str]; 2],
) -> Scene {
    let mut scene = Scene::default();
    add_brokers(&mut scene, count, racks);
    for id in 101..101 + controllers {
        let host = add_host(&mut scene, &format!("controller {id}"), Role::Controller(id));
        let role = if id == 102 || controllers == 1 { RaftRole::Leader } else { RaftRole::Follower };
        let leo = if role == RaftRole::Leader { 320 } else { 421 - i64::from(id) };
        scene.controllers.insert(id, ControllerView { host, role, epoch: 3, leo, hw: Some(318), patience: None });
    }
    if controllers > 0 {
        let record = QuorumRecord { offset: 315, words: "orders-0: leader 1, epoch 0".into() };
        let active = scene.controllers.iter().find(|(_, c)| c.role == RaftRole::Leader).map(|(id, _)| *id);
        scene.quorum = QuorumView { active, epoch: 3, hw: 319, record: Some(record), leaderless_since: None };
    }
    add_topics_and_clients(&mut scene, topics, clients[0], clients[1]);
    scene
}

fn add_brokers(scene: &mut Scene, count: i32, racks: &[&str]) {
    for id in 1..=count {
        let host = add_host(scene, &format!("broker {id}"), Role::Broker(id));
        let rack = (!racks.is_empty()).then(|| racks[(id as usize - 1) % racks.len()].into());
        let listener = format!("localhost:{}", 9091 + id);
        let (epoch, metadata_offset) = (Some(10 + i64::from(id)), 318);
        scene.brokers.insert(id, BrokerView { host, rack, listener, epoch, metadata_offset, ..BrokerView::default() });
    }
}

fn add_topics_and_clients(scene: &mut Scene, topics: &[(&str, i32, usize)], producers: &[&str], consumers: &[&str]) {
    let ids: Vec<i32> = scene.brokers.keys().copied().collect();
    for (topic, partitions, factor) in topics {
        let factor = (*factor).min(ids.len());
        let min_isr = factor.div_ceil(2) as i32;
        let view = TopicView {
            partitions: *partitions,
            replication_factor: factor as i16,
            min_isr,
            configs: Default::default(),
        };
        scene.topics.insert((*topic).into(), view);
        for p in 0..*partitions {
            let replicas: Vec<i32> = (0..factor).map(|n| ids[(p as usize + n) % ids.len()]).collect();
            add_partition(scene, &TopicPartition::new(*topic, p), replicas);
        }
    }
    for name in producers {
        let host = add_host(scene, name, Role::Producer);
        scene.producers.insert((*name).into(), producer(host, topics.first().map_or("", |(topic, ..)| topic)));
    }
    for name in consumers {
        let host = add_host(scene, name, Role::Consumer);
        let positions = scene.partitions.keys().take(12).map(|tp| (tp.clone(), 9)).collect();
        scene
            .consumers
            .insert((*name).into(), ConsumerView { host, delivered: 27, positions, ..ConsumerView::default() });
    }
}

fn add_partition(scene: &mut Scene, tp: &TopicPartition, replicas: Vec<i32>) {
    let leader = replicas[0];
    for broker in &replicas {
        let mut view = replica(12, if *broker == leader { 10 } else { 9 });
        view.leads = *broker == leader;
        scene.replicas.insert((tp.clone(), *broker), view);
        let broker = scene.brokers.get_mut(broker).expect("every replica is on a known broker");
        broker.holds += 1;
        broker.leads += u32::from(broker.epoch == Some(10 + i64::from(leader)));
    }
    let isr = replicas.clone();
    scene.partitions.insert(tp.clone(), PartitionView { leader: Some(leader), isr, replicas, ..Default::default() });
}

fn producer(host: u32, topic: &str) -> ProducerView {
    ProducerView {
        host,
        topic: topic.into(),
        acks: -1,
        pending: 2,
        acked: 40,
        failed: 0,
        oldest: None,
        transaction: None,
    }
}

/// Builds a replica with log end offset `leo` and high watermark `hw`.
pub fn replica(leo: i64, hw: i64) -> ReplicaView {
    let cell = |offset| Cell {
        is_tombstone: false,
        offset,
        epoch: 0,
        key: Some(format!("key-{:02}", offset % 7).into()),
        text: None,
        transaction: None,
    };
    ReplicaView { hw, lso: hw, leo, tail: ((leo - 16).max(0)..leo).map(cell).collect(), ..ReplicaView::default() }
}

fn add_host(scene: &mut Scene, name: &str, role: Role) -> u32 {
    let id = scene.hosts.len() as u32;
    scene.hosts.insert(
        id,
        HostView {
            name: name.into(),
            role,
            process: Process::Running,
            since: SimTime::ZERO,
            skew_ms: 0,
            slow_disk: 1,
            slow_cpu: 1,
            dirs: Vec::new(),
            program: None,
        },
    );
    id
}

/// Puts a broker's process in the given state. Unless it's only paused, the broker loses its leaderships and leaves
/// every ISR.
pub fn down(scene: &mut Scene, broker: i32, process: Process, since: SimTime) {
    let host = scene.brokers[&broker].host;
    let view = scene.hosts.get_mut(&host).expect("every broker has a host");
    view.process = process;
    view.since = since;
    if process == Process::Paused {
        return;
    }
    let view = scene.brokers.get_mut(&broker).expect("the broker exists");
    (view.fenced, view.fenced_since, view.leads) = (true, SimTime(since.0 + 2_000_000), 0);
    for (tp, partition) in scene.partitions.iter_mut().filter(|(_, p)| p.isr.contains(&broker)) {
        partition.isr.retain(|id| *id != broker);
        if partition.leader == Some(broker) {
            let election = Election { at: SimTime(since.0 + 2_000_000), from: Some(broker), from_epoch: 0 };
            partition.leader = partition.isr.first().copied();
            partition.leader_epoch = 1;
            partition.election = Some(election);
            if let Some(replica) = partition.leader.and_then(|id| scene.replicas.get_mut(&(tp.clone(), id))) {
                replica.leads = true;
                replica.epoch = 1;
            }
        }
    }
}

/// Builds a scene with three brokers, three partitions, and two faults: broker 2 crashed, and the link from 1 to 3 is
/// slow.
pub fn two_faults() -> Scene {
    let clients: [&[&str]; 2] = [&["checkout", "kiosk", "sensor"], &["aud-1", "bill-1", "bill-2", "bill-3"]];
    let mut scene = cluster(3, 3, &["a", "b", "c"], &[("orders", 3, 3)], clients);
    for t in scene.topics.values_mut() {
        t.min_isr = 2;
    }
    down(&mut scene, 2, Process::Crashed, SimTime(9_000_000));
    scene.quorum.record = Some(QuorumRecord { offset: 315, words: "orders-1: leader 3, epoch 5".into() });
    for b in scene.brokers.values_mut() {
        b.leads = 0;
    }
    scene.brokers.get_mut(&1).expect("broker 1").leads = 1;
    scene.brokers.get_mut(&3).expect("broker 3").leads = 2;
    set_partition_state(&mut scene, 0, 1, 7, &[1, 2, 3], &[1]);
    set_partition_state(&mut scene, 1, 3, 5, &[2, 3, 1], &[3, 1]);
    set_partition_state(&mut scene, 2, 3, 2, &[3, 1, 2], &[3, 1]);
    let orders = |p| TopicPartition::new("orders", p);
    scene.partitions.get_mut(&orders(0)).expect("orders-0").elr = vec![2];
    let election = Election { at: SimTime(11_000_000), from: Some(2), from_epoch: 4 };
    scene.partitions.get_mut(&orders(1)).expect("orders-1").election = Some(election);
    for (p, broker, leads, epoch, hw, leo) in [
        (0, 1, true, 7, 46, 50),
        (0, 2, false, 7, 45, 46),
        (0, 3, false, 7, 44, 44),
        (1, 1, false, 5, 62, 63),
        (1, 2, true, 4, 61, 63),
        (1, 3, true, 5, 63, 64),
        (2, 1, false, 2, 39, 40),
        (2, 2, false, 2, 36, 36),
        (2, 3, true, 2, 40, 41),
    ] {
        let cells = (leo - 20..leo).map(|offset| cart_record(p, offset, broker)).collect();
        let diverges = (broker == 2 && p == 1).then_some(61);
        let view =
            ReplicaView { leads, epoch, start: 0, hw, lso: hw, leo, diverges, tail: cells, ..ReplicaView::default() };
        scene.replicas.insert((orders(p), broker), view);
    }
    let cells = vec![Cell {
        offset: 61,
        epoch: 4,
        key: Some("cart-03".into()),
        text: None,
        transaction: None,
        is_tombstone: false,
    }];
    let cut = CutView { at: SimTime(11_400_000), from: 61, to: 62, cells, lost: 0 };
    scene.cuts.insert((orders(1), 1), cut);
    let slow = LinkView { cut: false, latency: Some(SimDuration::from_millis(300)) };
    let (one, three) = (scene.brokers[&1].host, scene.brokers[&3].host);
    scene.links.insert((one, three), slow);
    set_two_faults_clients(&mut scene);
    add_two_faults_groups(&mut scene, &orders);
    scene
}

/// Puts consumers in a stable group, with partitions assigned round-robin and offset 8 committed.
pub fn group(scene: &mut Scene, id: &str, consumers: &[&str]) {
    let tps: Vec<TopicPartition> = scene.partitions.keys().take(24).cloned().collect();
    let mut members = Vec::new();
    for (n, name) in consumers.iter().enumerate() {
        let member: Arc<str> = format!("{name}-3f2a0d5c-6f0e-4c6e-9f0a-1c9b3a1a2b3c").into();
        let assigned: Vec<_> = tps.iter().skip(n).step_by(consumers.len()).cloned().collect();
        let view = scene.consumers.get_mut(*name).expect("the consumer exists");
        view.group = Some(id.into());
        view.member = Some(member.clone());
        view.generation = 8;
        view.positions = assigned.iter().map(|tp| (tp.clone(), 9)).collect();
        view.assigned.clone_from(&assigned);
        members.push(MemberInfo { id: member, client: (*name).into(), assigned, ..MemberInfo::default() });
    }
    let view = GroupView {
        coordinator: scene.brokers.keys().next().copied(),
        state: if members.is_empty() { GroupState::Empty } else { GroupState::Stable },
        generation: 8,
        protocol: (!members.is_empty()).then(|| "range".into()),
        leader: members.first().map(|member| member.id.clone()),
        members,
        committed: tps.into_iter().map(|tp| (tp, 8)).collect(),
        ..GroupView::default()
    };
    scene.groups.insert(id.into(), view);
}

/// Adds the groups. `bill-3` has just joined, and the group leader hasn't taken a partition from `bill-1` yet.
fn add_two_faults_groups(scene: &mut Scene, orders: &dyn Fn(i32) -> TopicPartition) {
    group(scene, "audit", &["aud-1"]);
    group(scene, "billing", &["bill-1", "bill-2", "bill-3"]);
    let at = |list: &[(i32, i64)]| list.iter().map(|(p, offset)| (orders(*p), *offset)).collect::<Vec<_>>();
    let committed = [("audit", at(&[(0, 46), (1, 63), (2, 35)])), ("billing", at(&[(0, 43), (1, 60), (2, 37)]))];
    for (id, offsets) in committed {
        scene.groups.get_mut(id).expect("the group exists").committed = offsets;
    }
    for (name, positions) in [
        ("aud-1", at(&[(0, 46), (1, 63), (2, 37)])),
        ("bill-1", at(&[(0, 44), (2, 38)])),
        ("bill-2", at(&[(1, 62)])),
        ("bill-3", vec![]),
    ] {
        let view = scene.consumers.get_mut(name).expect("the consumer exists");
        view.assigned = positions.iter().map(|(tp, _)| tp.clone()).collect();
        view.positions = positions;
        view.rebalances = name.starts_with("bill");
    }
    let billing = scene.groups.get_mut("billing").expect("the group exists");
    billing.state = GroupState::CompletingRebalance;
    billing.generation = 9;
    billing.coordinator = Some(3);
    for member in &mut billing.members {
        member.awaits_sync = true;
    }
    billing.members[2].assigned.clear();
}

fn set_two_faults_clients(scene: &mut Scene) {
    for (name, acks, pending, failed) in [("checkout", -1, 2, 3), ("kiosk", 1, 1, 0), ("sensor", 0, 3, 0)] {
        let view = scene.producers.get_mut(name).expect("the producer exists");
        view.acks = acks;
        view.pending = pending;
        view.failed = failed;
        view.acked = 61;
    }
}

fn set_partition_state(scene: &mut Scene, partition: i32, leader: i32, epoch: i32, replicas: &[i32], isr: &[i32]) {
    let view = PartitionView {
        leader: Some(leader),
        leader_epoch: epoch,
        partition_epoch: epoch + 4,
        replicas: replicas.to_vec(),
        isr: isr.to_vec(),
        ..PartitionView::default()
    };
    scene.partitions.insert(TopicPartition::new("orders", partition), view);
}

fn cart_record(partition: i32, offset: i64, broker: i32) -> Cell {
    let (keys, epoch): (&[u8], i32) = match partition {
        0 => (&[4, 0, 0], 7),
        1 => (&[6, 3, 1, 3, 1], if offset < 61 || broker == 2 { 4 } else { 5 }),
        _ => (&[5, 2, 2], 2),
    };
    let key = keys[(offset as usize + usize::from(partition == 1 && epoch == 5)) % keys.len()];
    Cell { offset, epoch, key: Some(format!("cart-0{key}").into()), text: None, transaction: None, is_tombstone: false }
}

/// Builds a message that carries `records` and is halfway between two hosts at `now`.
pub fn packet(scene: &Scene, id: u64, ends: [&str; 2], api: &str, now: u64, records: &[(&str, &str)]) -> PacketView {
    let host = |name: &str| scene.hosts.iter().find(|(_, h)| &*h.name == name).map_or(u32::MAX, |(id, _)| *id);
    let parse_partition = |tp: &str| {
        let (topic, p) = tp.rsplit_once('-').unwrap_or((tp, "0"));
        TopicPartition::new(topic, p.parse().unwrap_or(0))
    };
    let response = api.starts_with('<');
    let payload = match api.trim_start_matches('<') {
        "Produce" if response => MessagePayload::Ack { acks: -1, partitions: vec![] },
        "Produce" | "Fetch" => MessagePayload::Data {
            partitions: records.iter().map(|(tp, _)| parse_partition(tp)).collect(),
            riders: records.iter().filter(|(_, key)| !key.is_empty()).map(|(_, key)| Some((*key).into())).collect(),
            text: None,
            records: records.iter().filter(|(_, key)| !key.is_empty()).count() as u32,
        },
        _ => MessagePayload::Metadata,
    };
    let spread = 9_000 + (id * 2_311) % 12_000;
    PacketView {
        id: EventId(id),
        from: host(ends[0]),
        to: host(ends[1]),
        api: api.trim_start_matches('<').into(),
        version: 12,
        correlation_id: id as i32,
        response,
        sent: SimTime(now - spread),
        arrives: SimTime(now - spread + 25_000),
        until: Some(SimTime(now - spread + 25_000)),
        size: 134,
        cargo: payload,
        error: None,
        metadata: ends.iter().any(|name| name.starts_with("controller")),
        replication: ends.iter().all(|name| name.starts_with("broker")),
        signal: Default::default(),
        channel: Default::default(),
        parts: Vec::new(),
    }
}

/// Builds the timeline that led to [`two_faults`].
pub fn two_faults_history() -> TimelineDelta {
    let mark = |id: u64, at: u64, kind: MarkKind, text: &str| Mark {
        id: EventId(id),
        at: SimTime(at * 1_000),
        kind,
        text: text.into(),
        about: None,
        detail: crate::timeline::MarkDetail::None,
    };
    let leadership = |p: i32, id: u64, at: u64, leader: i32, epoch: i32, health: Health| {
        let leadership = Leadership { id: EventId(id), at: SimTime(at * 1_000), leader: Some(leader), epoch, health };
        (TopicPartition::new("orders", p), leadership)
    };
    TimelineDelta {
        marks: vec![
            mark(10, 3_000, MarkKind::Fault, "slow link broker 3 broker 1 --latency 300ms"),
            mark(20, 6_100, MarkKind::IsrShrinks, "The ISR of orders-0 shrinks from [1, 2, 3] to [1, 2]."),
            mark(30, 9_000, MarkKind::Crash, "crash broker 2"),
            mark(
                40,
                11_000,
                MarkKind::Fenced,
                "Controller 102 fences broker 2: it is out of service and leads nothing.",
            ),
            mark(41, 11_000, MarkKind::Election, "Controller 102 makes broker 3 the leader of orders-1 in epoch 5."),
        ],
        leaderships: vec![
            leadership(0, 1, 500, 1, 7, Health::Whole),
            leadership(1, 2, 500, 2, 4, Health::Whole),
            leadership(2, 3, 500, 3, 2, Health::Whole),
            leadership(0, 20, 6_100, 1, 7, Health::UnderReplicated),
            leadership(0, 42, 11_000, 1, 7, Health::BelowMinIsr),
            leadership(1, 41, 11_000, 3, 5, Health::UnderReplicated),
        ],
        processes: vec![(2, ProcessChange { id: EventId(31), at: SimTime(9_000_000), up: false })],
        assignments: two_faults_assignments(),
        ..TimelineDelta::default()
    }
}

fn two_faults_assignments() -> Vec<(Arc<str>, Assignment)> {
    let assignment = |group: &str, id: u64, at: u64, members: Option<&[(&str, &[i32])]>| {
        let member_assignment = |(name, list): &(&str, &[i32])| {
            ((*name).into(), list.iter().map(|p| TopicPartition::new("orders", *p)).collect())
        };
        let assigned = members.map(|members| members.iter().map(member_assignment).collect());
        (group.into(), Assignment { id: EventId(id), at: SimTime(at * 1_000), assigned })
    };
    vec![
        assignment("billing", 3, 1_000, Some(&[("bill-1", &[0, 2]), ("bill-2", &[1])])),
        assignment("audit", 4, 1_600, Some(&[("aud-1", &[0, 1, 2])])),
        assignment("billing", 43, 12_200, None),
    ]
}

/// Builds the messages in flight in [`two_faults`] at `now`.
pub fn two_faults_traffic(scene: &Scene, now: u64) -> Vec<PacketView> {
    let p = |id, ends, api, records: &[(&str, &str)]| packet(scene, id, ends, api, now, records);
    let mut rejected = p(1, ["broker 1", "checkout"], "<Produce", &[]);
    rejected.error = Some("NOT_ENOUGH_REPLICAS".into());
    let mut acks_one = p(2, ["broker 1", "kiosk"], "<Produce", &[]);
    acks_one.cargo = MessagePayload::Ack { acks: 1, partitions: vec![] };
    vec![
        rejected,
        acks_one,
        p(3, ["checkout", "broker 3"], "Produce", &[("orders-1", "cart-01")]),
        p(4, ["sensor", "broker 3"], "Produce", &[("orders-2", "cart-02")]),
        p(5, ["bill-1", "broker 1"], "Fetch", &[("orders-0", "")]),
        p(6, ["broker 3", "bill-2"], "<Fetch", &[("orders-1", "cart-03")]),
        p(7, ["aud-1", "broker 3"], "Fetch", &[("orders-2", "")]),
        p(8, ["broker 1", "broker 3"], "Fetch", &[("orders-1", "")]),
        p(9, ["broker 3", "broker 1"], "<Fetch", &[("orders-2", "cart-05")]),
        p(10, ["broker 1", "controller 102"], "BrokerHeartbeat", &[]),
        p(11, ["broker 3", "controller 102"], "AlterPartition", &[]),
        p(12, ["controller 101", "controller 102"], "Fetch", &[("__cluster_metadata-0", "")]),
        p(13, ["controller 103", "controller 102"], "Vote", &[]),
        p(14, ["bill-3", "broker 3"], "SyncGroup", &[]),
    ]
}

/// Returns a gallery scene by name, with its messages and its time in microseconds.
pub fn named(name: &str) -> Option<(Scene, Vec<PacketView>, u64)> {
    let clients: [&[&str]; 2] = [&["checkout", "kiosk", "sensor"], &["audit", "billing"]];
    let racks = ["a", "b", "c"];
    let now = 12_820_000;
    let mut scene = match name {
        "healthy" => cluster(3, 3, &racks, &[("orders", 3, 3)], clients),
        "two-faults" => two_faults(),
        "two-topics" => cluster(3, 3, &racks, &[("orders", 3, 3), ("payments", 3, 3)], clients),
        "one" => scene(&[("orders", 3)], clients[0], clients[1]),
        "five" => cluster(5, 5, &racks, &[("orders", 6, 3)], clients),
        "ten" => cluster(10, 3, &racks, &[("orders", 12, 3)], clients),
        "ten-three" => cluster(10, 3, &racks, &[("orders", 3, 3)], clients),
        "matrix" => cluster(3, 3, &racks, &[("orders", 60, 3), ("payments", 40, 3)], clients),
        "hundred" => cluster(100, 5, &racks, &[("orders", 400, 3), ("payments", 600, 3)], clients),
        "hundred-three" => cluster(100, 3, &racks, &[("orders", 3, 3)], clients),
        "vast" => {
            let names: Vec<String> = (1..=100).map(|n| format!("topic-{n:03}")).collect();
            let topics: Vec<(&str, i32, usize)> = names.iter().map(|n| (n.as_str(), 100, 3)).collect();
            cluster(100, 5, &racks, &topics, clients)
        }
        _ => return None,
    };
    if name != "two-faults" {
        add_faults(&mut scene, name);
    }
    let traffic = match name {
        "two-faults" => two_faults_traffic(&scene, now),
        "hundred" => sample_traffic(&scene, now, 300),
        _ => sample_traffic(&scene, now, 8),
    };
    Some((scene, traffic, now))
}

/// Adds a few faults to the larger scenes, since a fully healthy one doesn't show much.
fn add_faults(scene: &mut Scene, name: &str) {
    let at = SimTime(8_500_000);
    match name {
        "five" => down(scene, 4, Process::Crashed, at),
        "ten" | "ten-three" => {
            down(scene, 7, Process::Crashed, at);
            down(scene, 3, Process::Paused, at);
        }
        "hundred" | "hundred-three" | "vast" => {
            down(scene, 17, Process::Crashed, at);
            down(scene, 18, Process::Stopped, at);
            down(scene, 60, Process::Paused, at);
        }
        "matrix" => down(scene, 2, Process::Crashed, at),
        _ => {}
    }
}

/// Builds `count` messages between clients and brokers, and between brokers.
fn sample_traffic(scene: &Scene, now: u64, count: u64) -> Vec<PacketView> {
    let producers: Vec<Arc<str>> = scene.producers.keys().cloned().collect();
    let consumers: Vec<Arc<str>> = scene.consumers.keys().cloned().collect();
    let is_up = |id: &&i32| scene.broker_process(**id).is_up();
    let brokers: Vec<String> = scene.brokers.keys().filter(is_up).map(|id| format!("broker {id}")).collect();
    (0..count)
        .map(|n| {
            let broker = brokers[(n as usize * 7) % brokers.len()].as_str();
            let other = brokers[(n as usize * 7 + 1) % brokers.len()].as_str();
            let producer = &*producers[n as usize % producers.len()];
            let consumer = &*consumers[n as usize % consumers.len()];
            match n % 4 {
                0 => packet(scene, n, [producer, broker], "Produce", now, &[("orders-0", "key-01")]),
                1 => packet(
                    scene,
                    n,
                    [broker, consumer],
                    "<Fetch",
                    now,
                    &[("orders-1", "key-02"), ("orders-1", "key-03")],
                ),
                2 => packet(scene, n, [other, broker], "<Fetch", now, &[("orders-2", "key-04")]),
                _ => packet(scene, n, [broker, "controller 102"], "BrokerHeartbeat", now, &[]),
            }
        })
        .collect()
}

#[cfg(test)]
pub(crate) fn random_scene(rng: &mut crate::base::Rng) -> Scene {
    let topics: Vec<(String, i32, usize)> = (0..rng.below(4))
        .map(|_| (format!("t{}", rng.below(4)), 1 + rng.below(4) as i32, 1 + rng.below(3) as usize))
        .collect();
    let topics: Vec<(&str, i32, usize)> = topics.iter().map(|(t, n, f)| (t.as_str(), *n, *f)).collect();
    let names = ["a", "b", "c", "d"];
    let (p, c) = (rng.below(5) as usize, rng.below(5) as usize);
    let (brokers, controllers) = (1 + rng.below(4) as i32, rng.below(4) as i32);
    let mut scene = cluster(brokers, controllers, &["a", "b"], &topics, [&names[..p], &names[..c]]);
    for replica in scene.replicas.values_mut() {
        let leo = rng.below(20) as i64;
        *replica = self::replica(leo, rng.below(leo as u64 + 1) as i64);
    }
    for producer in scene.producers.values_mut() {
        producer.pending = rng.below(4);
        producer.acked = rng.below(4);
    }
    if rng.below(2) == 0 {
        down(&mut scene, 1, Process::Crashed, SimTime(rng.below(9)));
        scene.links.insert((0, rng.below(3) as u32), LinkView { cut: true, latency: None });
    }
    if let Some(member_count) = [0, c].get(rng.below(3) as usize) {
        group(&mut scene, "g", &names[..*member_count]);
    }
    if rng.below(2) == 0 {
        let guarantee =
            super::GuaranteeView { name: "hw".into(), title: "HW".into(), holds: rng.below(2) == 0, detail: None };
        scene.laws.push(guarantee);
        let cut = CutView { at: SimTime(rng.below(5)), from: 1, to: 3, cells: vec![], lost: 0 };
        scene.cuts.insert((TopicPartition::new("t0", 0), 1), cut);
    }
    scene
}
