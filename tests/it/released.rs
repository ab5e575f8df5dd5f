//! Tests that saves from released versions still load completely.

#![expect(clippy::disallowed_methods, reason = "saves are files")]

use kafka_terrarium::base::SimTime;
use kafka_terrarium::script::{CommandResult, Reply};
use kafka_terrarium::session::Session;
use std::fs;
use std::path::Path;

/// A save and the state it was saved in. The accompanying text file describes the same state.
struct Released {
    file: &'static str,
    title: &'static str,
    seed: u64,
    /// The typed commands, each with its time in microseconds.
    typed: &'static [(u64, &'static str)],
    /// The nodes that expressions in those commands resolved to, if the save records them.
    nodes: &'static [i32],
    stands: SimTime,
    trace: u64,
    values: &'static [(&'static str, &'static str)],
}

const ALL: [Released; 4] = [
    Released {
        file: "first-leader-crash",
        title: "The leader dies",
        seed: 7,
        typed: &[
            (12_621_420, "crash leader(orders-0)"),
            (24_621_420, "start broker 1"),
            (25_621_420, "start broker 2"),
            (25_721_420, "start broker 3"),
            (40_621_420, "kafka-topics.sh --describe --topic orders"),
        ],
        nodes: &[],
        stands: SimTime(46_621_420),
        trace: 0x11d1_673b_fe05_8b01,
        values: &[("epoch(orders-0)", "1"), ("isr(orders-0)", "{3,1,2}"), ("leader(orders-0)", "3")],
    },
    Released {
        file: "group-rebalance",
        title: "Four consumers, three partitions",
        seed: 2_413_215_655,
        typed: &[
            (10_376_257, "consumer bill-3 --topic orders --group billing"),
            (15_376_257, "consumer bill-4 --topic orders --group billing"),
            (21_376_257, "crash consumer bill-1"),
            (
                22_376_257,
                "kafka-configs.sh --alter --entity-type topics --entity-name orders --add-config min.insync.replicas=1",
            ),
        ],
        nodes: &[],
        stands: SimTime(84_376_257),
        trace: 0xea0b_31af_f251_267a,
        values: &[("members(billing)", "{bill-2,bill-3,bill-4}"), ("generation(billing)", "4")],
    },
    Released {
        file: "format-1",
        title: "One broker, first light",
        seed: 5,
        typed: &[
            (8_000_000, "kafka-topics.sh --create --topic more --partitions 2"),
            (12_000_000, "send checkout key=alice value=hello"),
            (20_000_000, "kafka-topics.sh --list"),
        ],
        nodes: &[],
        stands: SimTime(30_000_000),
        trace: 0x60ea_8c93_0249_5f5c,
        values: &[],
    },
    Released {
        file: "clients-outside",
        title: "Orders from outside",
        seed: 11,
        typed: &[
            (7_477_349, "show leader(orders-0)"),
            (7_478_189, "crash leader(orders-0)"),
            (14_944_799, "crash leader(orders-0)"),
            (14_944_799, "start broker 9"),
            (15_944_799, "start broker 1"),
            (15_944_799, "start broker 2"),
            (15_944_799, "start broker 3"),
            (28_101_422, "show leader(orders-0)"),
            (28_101_422, "show epoch(orders-0)"),
            (28_101_422, "show isr(orders-0)"),
            (28_101_422, "show committed(billing, orders-0)"),
        ],
        nodes: &[2, 3],
        stands: SimTime(28_104_696),
        trace: 0x3acb_404c_fea0_a217,
        values: &[("leader(orders-0)", "1"), ("epoch(orders-0)", "2"), ("committed(billing, orders-0)", "25")],
    },
];

fn open(name: &str) -> Session {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(name).with_extension("save");
    Session::from_save(&fs::read(path).expect("the save is there")).unwrap_or_else(|error| panic!("{name}: {error}"))
}

#[test]
fn every_released_save_loads_completely() {
    for released in ALL {
        let session = open(released.file);
        let file = released.file;
        assert_eq!((session.title(), session.seed()), (Some(released.title), released.seed), "{file}");
        let typed: Vec<(SimTime, &str)> = session.log().iter().map(|typed| (typed.at, typed.line.as_str())).collect();
        let then: Vec<(SimTime, &str)> = released.typed.iter().map(|(at, line)| (SimTime(*at), *line)).collect();
        assert_eq!((typed, session.world().now()), (then, released.stands), "{file}");
        let nodes: Vec<i32> = session.chosen().iter().map(|chosen| chosen.node).collect();
        assert!(released.nodes.is_empty() || nodes == released.nodes, "{file}: {nodes:?}");
        match session.difference() {
            None => assert_eq!(session.world().trace_hash(), released.trace, "{file}"),
            Some(difference) => {
                assert_eq!(difference.refused, [""; 0], "{file}");
                assert!(
                    difference.to_string().starts_with("The simulation has become more accurate since"),
                    "{difference}"
                );
                continue;
            }
        }
        for (expression, value) in released.values {
            let Ok(Reply::Said(CommandResult::Value(found))) = session.clone().command(&format!("show {expression}"))
            else {
                panic!("{file}: {expression} has a value")
            };
            assert_eq!(found.to_string(), *value, "{file}: {expression}");
        }
    }
}

#[test]
fn a_recording_shows_its_real_clients_whether_played_or_sought() {
    use kafka_terrarium::session::{Loading, SessionLoader};
    use terrarium_watch::observe::{Observer, TraceDigest};
    let save = fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/clients-outside.save")).unwrap();
    let mut loader = SessionLoader::new(&save).unwrap();
    let (mut playing, mut digest, mut roles) = (Observer::default(), TraceDigest::default(), Vec::new());
    while let Loading::Fraction(_) = loader.poll(50).unwrap() {
        let events = loader.take_trace();
        events.iter().for_each(|event| digest.hear(event));
        playing.frame(loader.session().world(), &events);
        let mut seeking = Observer::default();
        seeking.survey(loader.session().world(), digest.clone());
        let (played, sought) = (playing.scene(), seeking.scene());
        assert_eq!(
            (&played.real, &played.consumers, &played.clients),
            (&sought.real, &sought.consumers, &sought.clients)
        );
        roles.extend(played.real.iter().map(|(host, it)| format!("{}: {}", it.client_id, played.real_role(*host))));
    }
    for (client, role) in [("kafka-python-producer", "Producer, `acks="), ("kafka-python", "Consumer in `billing`: P0")]
    {
        assert!(roles.iter().any(|it| it.starts_with(client) && it.contains(role)), "{role}: {:?}", roles.last());
    }
}
