//! Tests a one-broker simulation end to end, and the invariants of every simulation.

use bytes::Bytes;
use kafka_terrarium::base::{HostId, SimDuration, SimTime, TopicPartition};
use kafka_terrarium::client::{ConsumerConfig, Keys, OffsetReset, ProducerConfig, Reads, Workload};
use kafka_terrarium::machine::Fact;
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::sim::{Applied, ClusterSpec, Command, TraceEvent, TraceKind, World};
use kafka_terrarium::tools::Invocation;
use kafka_terrarium::wire::{ApiKey, Message};

fn create_topic(topic: &str, partitions: i32) -> Command {
    let args = format!("--create --topic {topic} --partitions {partitions} --replication-factor 1");
    Command::Tool(Invocation::new("kafka-topics", args.split(' ')))
}

fn producer(name: &str, acks: &str, workload: Option<Workload>) -> Command {
    let mut config = ProducerConfig::default();
    config.set("acks", acks).unwrap();
    Command::Producer { name: name.into(), topic: "orders".into(), config, workload }
}

fn steady_workload(interval_ms: u64) -> Option<Workload> {
    Some(Workload::steady(SimDuration::from_millis(interval_ms), Keys::Uniform(10), 40))
}

fn consumer(name: &str) -> Command {
    let config = ConsumerConfig { auto_offset_reset: OffsetReset::Earliest, ..ConsumerConfig::default() };
    Command::Consumer { name: name.into(), reads: Reads::All(vec!["orders".into()]), config }
}

/// Returns the time `n` seconds after the cluster has had time to start up.
fn seconds(n: u64) -> SimTime {
    SimTime((n + 2) * 1_000_000)
}

/// Builds a simulation with a topic, two producers, and a consumer, stopped at 5 s.
fn busy_world(seed: u64) -> World {
    let mut world = World::new(ClusterSpec::single(), seed);
    assert!(world.boot(seconds(0)), "a single broker is ready immediately");
    world.run_until(seconds(0));
    world.apply("", &create_topic("orders", 3)).unwrap();
    world.run_until(seconds(1));
    for command in
        [producer("p1", "all", steady_workload(50)), producer("p2", "1", steady_workload(30)), consumer("c1")]
    {
        world.apply("", &command).unwrap();
    }
    world.run_until(seconds(5));
    world
}

#[test]
fn records_flow_from_producers_to_the_consumer() {
    let mut world = busy_world(7);
    let acked: u64 = world.producers().map(|(_, p)| p.acked()).sum();
    assert!(acked > 180, "p1 sent 80 records and p2 sent 133: {acked} acknowledged");
    for client in ["p1", "p2"] {
        world.apply("", &Command::Close { client: client.into() }).unwrap();
    }
    world.run_until(seconds(8));
    let (p1, p2) = (world.producer("p1").unwrap(), world.producer("p2").unwrap());
    assert_eq!((p1.pending(), p2.pending(), p1.failed(), p2.failed()), (0, 0, 0, 0));
    let stored: i64 = (0..3)
        .map(|n| {
            let tp = TopicPartition::new("orders", n);
            let log = world.replica(1, &tp).unwrap();
            assert_eq!(log.high_watermark(), log.log_end_offset());
            log.log_end_offset()
        })
        .sum();
    assert_eq!(stored as u64, p1.acked() + p2.acked());
    assert_eq!(world.consumer("c1").unwrap().delivered(), stored as u64);
    assert_eq!(world.lost(), 0);
    assert!(world.guarantees().iter().all(|law| law.breach.is_none()));
}

#[test]
fn same_seed_same_history() {
    let mut a = busy_world(7);
    assert_eq!(a.trace_hash(), busy_world(7).trace_hash());
    assert_ne!(a.trace_hash(), busy_world(8).trace_hash());
    let mut snapshot = a.clone();
    a.run_until(seconds(6));
    snapshot.run_until(seconds(6));
    assert_eq!((a.trace_hash(), a.steps()), (snapshot.trace_hash(), snapshot.steps()));
}

#[test]
fn every_effect_has_a_cause_and_every_message_an_outcome() {
    let mut world = busy_world(3);
    let trace = world.take_trace();
    let mut sent = std::collections::BTreeMap::new();
    for (n, event) in trace.iter().enumerate() {
        assert_eq!(event.id.0, n as u64);
        assert!(event.cause.is_none_or(|cause| cause < event.id));
        match &event.kind {
            TraceKind::Sent { packet, .. } => {
                sent.insert(event.id, (packet.arrives, packet.to));
            }
            TraceKind::Received { sent: id } => {
                let (arrives, to) = sent.remove(id).expect("it was sent, once");
                assert_eq!((event.at, event.host), (arrives, Some(to)));
            }
            _ => {}
        }
    }
    assert!(sent.values().all(|(arrives, _)| *arrives > world.now()), "every other message is still in flight");
}

fn facts(trace: &[TraceEvent]) -> impl Iterator<Item = &Fact> {
    trace.iter().filter_map(|event| match &event.kind {
        TraceKind::Fact(fact) => Some(fact),
        _ => None,
    })
}

#[test]
fn tools_send_requests_over_the_network() {
    let mut world = busy_world(1);
    let mut run = |tool: &str, args: &str| {
        let invocation = Invocation::new(tool, args.split(' '));
        let Ok(Applied::Tool(host)) = world.apply("", &Command::Tool(invocation)) else { panic!("a tool runs") };
        while world.tool_output(host).is_none() {
            assert!(world.step());
        }
        world.tool_output(host).unwrap().clone()
    };
    assert_eq!(run("kafka-topics", "--list").stdout, "orders\n");
    let offsets = run("kafka-get-offsets", "--topic orders").stdout;
    assert_eq!(offsets.lines().count(), 3);
    let duplicate = run("kafka-topics", "--create --topic orders");
    assert_eq!(duplicate.stdout, "Error while executing topic command : Topic 'orders' already exists.\n");
    assert_eq!(duplicate.exit, 1);
}

#[test]
fn an_invalid_frame_closes_only_its_own_connection() {
    let mut world = busy_world(2);
    world.take_trace();
    let good = world.external_connect(1).unwrap();
    let bad = world.external_connect(1).unwrap();
    world.run_until(seconds(6));
    assert!(world.external_is_open(good) && world.external_is_open(bad));
    world.external_send(bad, Bytes::from_static(b"GET / HTTP/1.1\r\n\r\n"));
    // ApiVersions v9 gets a v0 response with UNSUPPORTED_VERSION and one version range.
    world.external_send(good, Bytes::from_static(&[0, 18, 0, 9, 0, 0, 0, 5, 0xff, 0xff, 0]));
    world.run_until(seconds(7));
    assert!(world.external_is_open(good) && !world.external_is_open(bad));
    let frames = world.external_take(good);
    assert_eq!(&frames[0][..], [0, 0, 0, 16, 0, 0, 0, 5, 0, 35, 0, 0, 0, 1, 0, 18, 0, 0, 0, 4]);
    let trace = world.take_trace();
    let rejected: Vec<_> = facts(&trace).filter(|f| matches!(f, Fact::FrameRefused { .. })).collect();
    assert_eq!(rejected.len(), 1, "{rejected:?}");
    let before = world.consumer("c1").unwrap().delivered();
    world.run_until(seconds(8));
    assert!(world.consumer("c1").unwrap().delivered() > before, "the others keep running");
}

/// Runs a script. Returns its trace and the host of `node`.
fn trace_of_script(script: &str, node: &str) -> (Vec<TraceEvent>, HostId) {
    let mut runner = Runner::new(Script::parse(script).unwrap(), 1);
    runner.finish();
    assert_eq!(runner.stopped(), None);
    let trace = runner.world_mut().take_trace();
    let is_start = |event: &&TraceEvent| matches!(&event.kind, TraceKind::Started { name } if name == node);
    let host = trace.iter().find(is_start).and_then(|event| event.host).expect("the node started");
    (trace, host)
}

#[test]
fn a_consumer_gets_records_as_soon_as_its_followers_high_watermark_passes_them() {
    let (trace, follower) = trace_of_script(
        "cluster --brokers 3 --controllers 1 --racks a,b,c --network datacenter \
         --set replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector\n\
         kafka-topics.sh --create --topic orders --replica-assignment 1:2:3\n\
         producer p1 --topic orders --rate 10/s\n\
         consumer c1 --topic orders --consumer-property client.rack=c\n\
         run 8s\n",
        "broker 3",
    );
    let polled: Vec<(SimTime, i64)> = trace
        .iter()
        .filter_map(|event| match &event.kind {
            TraceKind::Fact(Fact::Polled { last_offset, .. }) => Some((event.at, *last_offset + 1)),
            _ => None,
        })
        .collect();
    let (first, last) = (polled[0].0, polled.last().expect("it was just there").0);
    let mut moves = 0;
    for event in trace.iter().filter(|event| event.host == Some(follower) && (first..last).contains(&event.at)) {
        let TraceKind::Fact(Fact::HighWatermark { to, .. }) = &event.kind else { continue };
        let polled_at = polled.iter().find(|(_, offset)| offset >= to).expect("it got the last ones later").0;
        assert!(polled_at <= event.at + SimDuration::from_millis(5), "{to} at {} reached it at {polled_at}", event.at);
        moves += 1;
    }
    assert!(moves > 40, "ten records a second: {moves}");
}

#[test]
fn a_broker_retries_every_heartbeat_interval_while_its_old_session_is_active() {
    let script = "cluster --brokers 2 --controllers 1 --network datacenter\nrun 3s\n\
                  crash broker 2\nstart broker 2\nrun 15s\nexpect state(broker 2) = running\n";
    let (trace, broker) = trace_of_script(script, "broker 2");
    let is_registration = |event: &&TraceEvent| {
        let TraceKind::Sent { message: Message::Request(request), .. } = &event.kind else { return false };
        event.host == Some(broker) && request.api == ApiKey::BrokerRegistration
    };
    let attempts: Vec<SimTime> = trace.iter().filter(is_registration).map(|event| event.at).skip(1).collect();
    assert!(attempts.len() >= 5, "its session lasts nine seconds: {attempts:?}");
    for pair in attempts.windows(2) {
        let due = pair[0] + SimDuration::from_secs(2);
        assert!(due <= pair[1] && pair[1] < due + SimDuration::from_millis(5), "{attempts:?}");
    }
}
