//! Measures a replicating cluster against a bare event queue, a large idle cluster, and the cost of a snapshot.
//!
//! Divan prints the individual times, followed by the ratios. The two sides of a ratio alternate in one loop, so load
//! on the machine affects both equally.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark reads the system clock")]

use divan::counter::ItemsCount;
use divan::{Bencher, black_box};
use kafka_terrarium::base::{ConnId, SimDuration, SimTime};
use kafka_terrarium::client::assignor::{Assignor, PartitionsPerTopic, read_members};
use kafka_terrarium::client::{ConsumerConfig, Keys, OffsetReset, ProducerConfig, Reads, Workload};
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::session::Session;
use kafka_terrarium::sim::{ClusterSpec, Command, NetworkProfile, Scheduler, World};
use kafka_terrarium::tools::Invocation;
use kafka_terrarium::wire::consumer_protocol::Subscription;
use kafka_terrarium::wire::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_terrarium::wire::messages::sync_group_request::SyncGroupRequestAssignment;
use kafka_terrarium::wire::messages::{GroupId, JoinGroupRequest, JoinGroupResponse, SyncGroupRequest};
use kafka_terrarium::wire::{ApiKey, Request, RequestKind, Response, ResponseKind, StrBytes};
use std::time::Instant;

// Use the same allocator as the CLI.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// How many snapshots are timed together.
const SNAPSHOTS: u32 = 1_000;

/// A round is one simulated second under load.
const ROUND: SimDuration = SimDuration::from_secs(1);

fn main() {
    // Run this first, because it measures memory.
    large_cluster();
    divan::main();
    let messages = messages_in_a_round();
    let world = loaded_world();
    let (mut queue_best, mut world_best, mut snapshot_best) = (f64::MAX, f64::MAX, f64::MAX);
    for _ in 0..20 {
        queue_best = queue_best.min(measure_seconds(|| bare_queue(messages)));
        let mut copy = world.clone();
        world_best = world_best.min(measure_seconds(|| run_round(&mut copy)));
        // Time many snapshots together, because the first one after a round pays for the memory that the round freed.
        let snapshots = measure_seconds(|| (0..SNAPSHOTS).for_each(|_| drop(black_box(world.clone()))));
        snapshot_best = snapshot_best.min(snapshots / f64::from(SNAPSHOTS));
    }
    let per_second = messages as f64 / world_best;
    println!("{messages} messages a round: {:.0} a second in the world", per_second);
    println!("ratio world / bare event queue, per message: {:.1}", world_best / queue_best);
    println!("snapshot: {:.1} us, {:.5} of a round", snapshot_best * 1e6, snapshot_best / world_best);
    hundred_clients();
    large_group();
    many_topics();
    busy_topics();
}

/// Measures the speed under heavy traffic, and the cost of spreading the same traffic over 80 times as many partitions.
fn busy_topics() {
    let scripts = [
        include_str!("speed-2000-records.terra"),
        include_str!("speed-6-partitions.terra"),
        include_str!("speed-480-partitions.terra"),
    ];
    let mut speeds = [0.0_f64; 3];
    for _ in 0..3 {
        for (best, script) in speeds.iter_mut().zip(scripts) {
            *best = best.max(speed(script));
        }
    }
    let [busy, few, many] = speeds;
    println!("2,000 records a second: {busy:.1} simulated seconds a second");
    println!("ratio of 480 partitions / 6 partitions, with the same traffic: {:.1}", few / many);
}

/// Runs a script, draining the trace as the CLI does, and returns the simulated seconds per second.
fn speed(script: &str) -> f64 {
    let mut session = Session::start(script, 1).expect("the script parses");
    let elapsed = measure_seconds(|| {
        while !session.run_lines(128) {
            session.take_trace();
        }
    });
    session.world().now().0 as f64 / 1e6 / elapsed
}

/// Measures the cost of creating many topics. Ten times as many should take about ten times as long.
fn many_topics() {
    let create = |topics: usize| {
        let lines: Vec<String> = (0..topics).map(|n| format!("kafka-topics.sh --create --topic t{n}")).collect();
        let script = Script::parse(&format!("cluster --brokers 3 --controllers 1\n{}", lines.join("\n")));
        let mut runner = Runner::new(script.expect("a script"), 1);
        measure_seconds(|| runner.finish())
    };
    println!("ratio of creating 10,000 topics / 1,000 topics: {:.1}", create(10_000) / create(1_000));
}

fn measure_seconds<T>(run: impl FnOnce() -> T) -> f64 {
    let start = Instant::now();
    black_box(run());
    start.elapsed().as_secs_f64()
}

/// Returns a running cluster with one topic, in a single data center.
fn world_with_topic(brokers: u16, partitions: u32, replication_factor: u16) -> World {
    let mut spec = ClusterSpec::new(brokers);
    spec.network = NetworkProfile::DATACENTER;
    let mut world = World::new(spec, 1);
    assert!(world.boot(SimTime(60_000_000)), "the cluster comes up");
    let args = format!("--create --topic orders --partitions {partitions} --replication-factor {replication_factor}");
    let topic = Command::Tool(Invocation::new("kafka-topics", args.split(' ')));
    world.apply("", &topic).expect("a topic is created");
    // Drain the trace as we go. Starting 10,000 partitions would otherwise accumulate half a gigabyte of it.
    run_round(&mut world);
    run_round(&mut world);
    world
}

/// Returns a warmed-up cluster: 3 brokers, 3 controllers, 12 partitions with 3 replicas each, 10 producers at 200
/// records per second each, and 10 consumers.
fn loaded_world() -> World {
    let mut world = world_with_topic(3, 12, 3);
    for n in 0..10 {
        let workload = Workload::steady(SimDuration::from_millis(5), Keys::Uniform(100), 100);
        let producer = Command::Producer {
            name: format!("p{n}"),
            topic: "orders".into(),
            config: ProducerConfig::default(),
            workload: Some(workload),
        };
        let config = ConsumerConfig { auto_offset_reset: OffsetReset::Latest, ..ConsumerConfig::default() };
        let consumer = Command::Consumer { name: format!("c{n}"), reads: Reads::All(vec!["orders".into()]), config };
        for command in [producer, consumer] {
            world.apply("", &command).expect("a client starts");
        }
    }
    world.run_until(world.now() + SimDuration::from_secs(2));
    world.take_trace();
    world
}

/// Measures one simulated second with 100 producers at 1,000 records per second each and a group of 100 consumers, on
/// 10 brokers and 100 partitions with 3 replicas each.
fn hundred_clients() {
    const SECONDS: u32 = 5;
    let mut world = world_with_topic(10, 100, 3);
    for n in 0..100 {
        let producer = Command::Producer {
            name: format!("p{n}"),
            topic: "orders".into(),
            config: ProducerConfig::default(),
            workload: Some(Workload::steady(SimDuration::from_millis(1), Keys::None, 100)),
        };
        let config = ConsumerConfig { group_id: Some("g".into()), ..ConsumerConfig::default() };
        let consumer = Command::Consumer { name: format!("c{n}"), reads: Reads::Topics(vec!["orders".into()]), config };
        for command in [producer, consumer] {
            world.apply("", &command).expect("a client starts");
        }
    }
    // Wait out the three-second initial rebalance delay.
    for _ in 0..5 {
        run_round(&mut world);
    }
    let before = world.message_count();
    let elapsed = measure_seconds(|| (0..SECONDS).for_each(|_| run_round(&mut world))) / f64::from(SECONDS);
    let messages = (world.message_count() - before) / u64::from(SECONDS);
    println!("100 producers, 100 consumers, 100,000 records a second: {elapsed:.2} s a second; {messages} messages");
}

/// Measures memory usage, a minute of heartbeats and idle fetches, and a snapshot, for 100 brokers and 10,000
/// partitions with 3 replicas each.
fn large_cluster() {
    let start = resident_bytes();
    let mut world = world_with_topic(100, 10_000, 3);
    run_round(&mut world);
    let megabytes = (resident_bytes() - start) / 1_000_000;
    let minute = measure_seconds(|| {
        for _ in 0..60 {
            run_round(&mut world);
        }
    });
    let snapshot = (0..20).map(|_| measure_seconds(|| world.clone())).fold(f64::MAX, f64::min);
    println!(
        "100 brokers, 10,000 partitions, RF 3: {megabytes} MB; a minute at rest in {minute:.1} s; snapshot \
         {:.0} us",
        snapshot * 1e6
    );
}

/// Returns the process's resident memory, or 0 if Linux's `/proc` doesn't report it.
fn resident_bytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    status.split(' ').nth(1).and_then(|pages| pages.parse::<u64>().ok()).unwrap_or_default() * 4_096
}

/// Measures a rebalance of 1,000 members over a topic with 10,000 partitions, triggered by one member joining. The
/// members are external clients with one connection each, and the leader uses the range assignor.
fn large_group() {
    const MEMBERS: usize = 1_000;
    let mut spec = ClusterSpec::new(3);
    spec.network = NetworkProfile::DATACENTER;
    spec.configs.push(("offsets.topic.num.partitions".into(), "1".into()));
    let mut world = World::new(spec, 1);
    assert!(world.boot(SimTime(60_000_000)), "the cluster comes up");
    let create = "--create --topic orders --partitions 10000 --replication-factor 1";
    let start = "--group g --topic orders:0 --reset-offsets --to-earliest --execute";
    for (tool, args) in [("kafka-topics", create), ("kafka-consumer-groups", start)] {
        world.apply("", &Command::Tool(Invocation::new(tool, args.split(' ')))).expect("a tool starts");
        world.run_until(world.now() + SimDuration::from_secs(10));
        world.take_trace();
    }
    let mut group = LargeGroup::new(&mut world, MEMBERS);
    // The first rebalance includes the three-second initial delay, which is extended while members keep joining.
    let first = measure_seconds(|| group.rebalance(&mut world));
    let again = (0..3).map(|_| measure_seconds(|| group.rebalance(&mut world))).fold(f64::MAX, f64::min);
    println!("{MEMBERS} members, 10,000 partitions: first rebalance in {first:.2} s, another in {again:.2} s");
}

/// A group whose members are external clients.
struct LargeGroup {
    conns: Vec<ConnId>,
    ids: Vec<StrBytes>,
    topics: PartitionsPerTopic,
    /// The group leader. It sends first, because only its JoinGroup makes a stable group rebalance.
    leader: usize,
    correlation_id: i32,
}

impl LargeGroup {
    /// Connects the members to the group coordinator and gets their member IDs.
    fn new(world: &mut World, members: usize) -> Self {
        let coordinator = world.coordinator("g").expect("the group has a coordinator");
        let conns = (0..members).map(|_| world.external_connect(coordinator).expect("the coordinator is up")).collect();
        world.run_until(world.now() + SimDuration::from_secs(1));
        let topics = PartitionsPerTopic::from([("orders".into(), vec![Vec::new(); 10_000])]);
        let mut group = Self { conns, ids: vec![StrBytes::new(); members], topics, leader: 0, correlation_id: 0 };
        let responses = group.send_from_all(world, |group, member| group.join(member));
        group.ids = responses.into_iter().map(|response| join_response(response).member_id).collect();
        group
    }

    fn join(&self, member: usize) -> RequestKind {
        let subscription = Subscription { topics: vec!["orders".into()], ..Subscription::default() };
        let protocol = JoinGroupRequestProtocol::default()
            .with_name(StrBytes::from_static_str("range"))
            .with_metadata(subscription.encode(1));
        let request = JoinGroupRequest::default()
            .with_group_id(GroupId(StrBytes::from_static_str("g")))
            .with_member_id(self.ids[member].clone())
            .with_session_timeout_ms(600_000)
            .with_rebalance_timeout_ms(600_000)
            .with_protocol_type(StrBytes::from_static_str("consumer"))
            .with_protocols(vec![protocol]);
        RequestKind::JoinGroup(request)
    }

    fn sync(&self, member: usize, generation: i32, assignments: Vec<SyncGroupRequestAssignment>) -> RequestKind {
        let request = SyncGroupRequest::default()
            .with_group_id(GroupId(StrBytes::from_static_str("g")))
            .with_generation_id(generation)
            .with_member_id(self.ids[member].clone())
            .with_assignments(assignments);
        RequestKind::SyncGroup(request)
    }

    /// Sends a request from every member, and runs the simulation until they all have a response.
    fn send_from_all(
        &mut self,
        world: &mut World,
        build_request: impl Fn(&Self, usize) -> RequestKind,
    ) -> Vec<ResponseKind> {
        self.correlation_id += 1;
        let api = |body: &RequestKind| match body {
            RequestKind::JoinGroup(_) => (ApiKey::JoinGroup, 5),
            _ => (ApiKey::SyncGroup, 3),
        };
        let mut api_version = (ApiKey::JoinGroup, 5);
        let others = (0..self.conns.len()).filter(|member| *member != self.leader);
        for member in std::iter::once(self.leader).chain(others) {
            let body = build_request(self, member);
            api_version = api(&body);
            let (correlation_id, client_id) = (self.correlation_id, StrBytes::from_static_str("outside"));
            let request = Request { api: api_version.0, version: api_version.1, correlation_id, client_id, body };
            world.external_send(self.conns[member], request.frame().slice(4..));
            if member == self.leader {
                world.run_until(world.now() + SimDuration::from_millis(1));
            }
        }
        let mut responses = vec![None; self.conns.len()];
        while responses.iter().any(Option::is_none) {
            world.run_until(world.now() + SimDuration::from_millis(100));
            world.take_trace();
            for (response, conn) in responses.iter_mut().zip(&self.conns).filter(|(response, _)| response.is_none()) {
                let frame = world.external_take(*conn).pop();
                let read = |frame: bytes::Bytes| {
                    Response::decode(&frame.slice(4..), api_version.0, api_version.1).expect("the response decodes")
                };
                *response = frame.map(|frame| read(frame).body);
            }
        }
        responses.into_iter().flatten().collect()
    }

    fn rebalance(&mut self, world: &mut World) {
        let joined: Vec<JoinGroupResponse> =
            self.send_from_all(world, |group, member| group.join(member)).into_iter().map(join_response).collect();
        let leader =
            joined.iter().position(|response| response.leader == response.member_id).expect("the group has a leader");
        self.leader = leader;
        let members = read_members(&joined[leader].members).expect("the subscriptions parse");
        let assigned =
            Assignor::Range.perform_assignment(&members, &self.topics).expect("the range assignor can't fail");
        let generation = joined[leader].generation_id;
        let responses = self.send_from_all(world, |group, member| {
            group.sync(member, generation, if member == leader { assigned.clone() } else { Vec::new() })
        });
        let is_unassigned = |response: &ResponseKind| match response {
            ResponseKind::SyncGroup(response) => response.error_code != 0 || response.assignment.is_empty(),
            other => panic!("{other:?}"),
        };
        assert!(!responses.iter().any(is_unassigned), "every member has its ten partitions");
    }
}

fn join_response(response: ResponseKind) -> JoinGroupResponse {
    match response {
        ResponseKind::JoinGroup(response) => response,
        other => panic!("{other:?}"),
    }
}

/// Runs one round, draining the trace every few milliseconds as the page and the CLI do.
fn run_round(world: &mut World) {
    let end = world.now() + ROUND;
    while world.now() < end {
        world.run_until(end.min(world.now() + SimDuration::from_millis(10)));
        world.take_trace();
    }
}

fn messages_in_a_round() -> u64 {
    let mut world = loaded_world();
    let before = world.message_count();
    run_round(&mut world);
    world.message_count() - before
}

/// Runs one event per message through the scheduler alone, with as many pending events as the simulation has.
fn bare_queue(events: u64) -> u64 {
    let mut queue = Scheduler::new();
    for n in 0..64 {
        queue.plan(SimTime(n), n);
    }
    let mut sum = 0;
    for _ in 0..events {
        let (at, n) = queue.pop().expect("64 events are pending");
        sum += n;
        queue.plan(at + SimDuration(n * 7 % 97 + 1), n + 1);
    }
    sum
}

#[divan::bench]
fn event_queue(bencher: Bencher) {
    let messages = messages_in_a_round();
    bencher.counter(ItemsCount::new(messages)).bench(|| bare_queue(messages));
}

#[divan::bench]
fn three_broker_world(bencher: Bencher) {
    let world = loaded_world();
    bencher
        .counter(ItemsCount::new(messages_in_a_round()))
        .with_inputs(|| world.clone())
        .bench_values(|mut world| run_round(&mut world));
}

#[divan::bench]
fn snapshot(bencher: Bencher) {
    let world = loaded_world();
    bencher.bench(|| world.clone());
}
