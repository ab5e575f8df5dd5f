//! Tests that saves from released versions still load completely, and that one from this engine replays exactly.

#![expect(clippy::disallowed_methods, reason = "saves are files")]

use kafka_terrarium::base::SimTime;
use kafka_terrarium::script::{CommandResult, Reply};
use kafka_terrarium::session::{Session, Tree, link_in, save_of_link};
use std::fs;
use std::path::{Path, PathBuf};

/// A save and the state it was saved in. The accompanying text file describes the same state.
struct ReleasedSave {
    file: &'static str,
    title: Option<&'static str>,
    seed: u64,
    /// The typed commands, each with its time in microseconds.
    commands: &'static [(u64, &'static str)],
    /// The nodes that expressions in those commands resolved to, if the save records them.
    nodes: &'static [i32],
    saved_at: SimTime,
    trace_hash: u64,
    values: &'static [(&'static str, &'static str)],
}

const RELEASED_SAVES: [ReleasedSave; 5] = [
    ReleasedSave {
        file: "first-leader-crash",
        title: Some("The leader dies"),
        seed: 7,
        commands: &[
            (12_621_420, "crash leader(orders-0)"),
            (24_621_420, "start broker 1"),
            (25_621_420, "start broker 2"),
            (25_721_420, "start broker 3"),
            (40_621_420, "kafka-topics.sh --describe --topic orders"),
        ],
        nodes: &[],
        saved_at: SimTime(46_621_420),
        trace_hash: 0x11d1_673b_fe05_8b01,
        values: &[("epoch(orders-0)", "1"), ("isr(orders-0)", "{3,1,2}"), ("leader(orders-0)", "3")],
    },
    ReleasedSave {
        file: "group-rebalance",
        title: Some("Four consumers, three partitions"),
        seed: 2_413_215_655,
        commands: &[
            (10_376_257, "consumer bill-3 --topic orders --group billing"),
            (15_376_257, "consumer bill-4 --topic orders --group billing"),
            (21_376_257, "crash consumer bill-1"),
            (
                22_376_257,
                "kafka-configs.sh --alter --entity-type topics --entity-name orders --add-config min.insync.replicas=1",
            ),
        ],
        nodes: &[],
        saved_at: SimTime(84_376_257),
        trace_hash: 0xea0b_31af_f251_267a,
        values: &[("members(billing)", "{bill-2,bill-3,bill-4}"), ("generation(billing)", "4")],
    },
    ReleasedSave {
        file: "format-1",
        title: Some("One broker, first light"),
        seed: 5,
        commands: &[
            (8_000_000, "kafka-topics.sh --create --topic more --partitions 2"),
            (12_000_000, "send checkout key=alice value=hello"),
            (20_000_000, "kafka-topics.sh --list"),
        ],
        nodes: &[],
        saved_at: SimTime(30_000_000),
        trace_hash: 0x60ea_8c93_0249_5f5c,
        values: &[],
    },
    ReleasedSave {
        file: "clients-outside",
        title: Some("Orders from outside"),
        seed: 11,
        commands: &[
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
        saved_at: SimTime(28_104_696),
        trace_hash: 0x3acb_404c_fea0_a217,
        values: &[("leader(orders-0)", "1"), ("epoch(orders-0)", "2"), ("committed(billing, orders-0)", "25")],
    },
    ReleasedSave {
        file: "share-group",
        title: None,
        seed: 1,
        commands: &[(16_035_596, "crash leader(jobs-0)")],
        nodes: &[1],
        saved_at: SimTime(31_045_891),
        trace_hash: 0xe996_2dee_232c_fa23,
        values: &[("epoch(jobs-0)", "1"), ("members(workers)", "{w-1,w-2}")],
    },
];

/// The script of `current.save`. It fixes the replicas' order, so that the values don't depend on the engine's timing.
const CURRENT_SCRIPT: &str = "cluster --brokers 3 --controllers 3 --set offsets.topic.num.partitions=1 \
--set share.coordinator.state.topic.num.partitions=1
kafka-topics.sh --create --topic orders --replica-assignment 2:3:1
producer checkout --topic orders --rate 5/s
consumer billing-1 --topic orders --group billing
consumer worker --topic orders --group workers --share
";

fn path(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(file)
}

/// Opens a save, and checks what must survive any change to the engine.
fn open(released: &ReleasedSave) -> Session {
    let file = released.file;
    let save = fs::read(path(&format!("{file}.save"))).unwrap();
    let session = Session::from_save(&save).unwrap_or_else(|error| panic!("{file}: {error}"));
    assert_eq!((session.title(), session.seed()), (released.title, released.seed), "{file}");
    let commands: Vec<(u64, &str)> =
        session.log().iter().map(|commands| (commands.at.0, commands.line.as_str())).collect();
    assert_eq!((&commands[..], session.world().now()), (released.commands, released.saved_at), "{file}");
    let nodes: Vec<i32> = session.chosen().iter().map(|chosen| chosen.node).collect();
    assert!(released.nodes.is_empty() || nodes == released.nodes, "{file}: {nodes:?}");
    session
}

fn assert_exact(session: &Session, released: &ReleasedSave) {
    let file = released.file;
    assert_eq!(session.world().trace_hash(), released.trace_hash, "{file}");
    for (expression, value) in released.values {
        let Ok(Reply::Said(CommandResult::Value(found))) = session.clone().command(&format!("show {expression}"))
        else {
            panic!("{file}: {expression} has a value")
        };
        assert_eq!(found.to_string(), *value, "{file}: {expression}");
    }
}

#[test]
fn every_released_save_loads_completely() {
    for released in RELEASED_SAVES {
        let session = open(&released);
        match session.difference() {
            None => assert_exact(&session, &released),
            Some(difference) => {
                assert_eq!(difference.refused, [""; 0], "{}", released.file);
                assert!(
                    difference.to_string().starts_with("The simulation has become more accurate since"),
                    "{difference}"
                );
            }
        }
    }
}

#[test]
fn a_save_from_the_current_engine_replays_exactly() {
    let (title, seed, end) = (Some("A leader fails over"), 3, SimTime(50_000_000));
    let commands = &[
        (12_000_000, "crash leader(orders-0)"),
        (26_000_000, "start broker 2"),
        (34_000_000, "consumer billing-2 --topic orders --group billing"),
    ];
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        let mut session = Session::start(CURRENT_SCRIPT, seed).unwrap();
        session.rename(title.map(Into::into));
        for (at, line) in commands {
            session.advance_to(SimTime(*at));
            session.command(line).unwrap();
        }
        session.advance_to(end);
        fs::write(path("current.save"), session.to_save()).unwrap();
        fs::write(path("current.hash"), format!("{:016x}\n", session.world().trace_hash())).unwrap();
    }
    let current = ReleasedSave {
        file: "current",
        title,
        seed,
        commands,
        nodes: &[2],
        saved_at: end,
        trace_hash: u64::from_str_radix(fs::read_to_string(path("current.hash")).unwrap().trim(), 16).unwrap(),
        values: &[
            ("leader(orders-0)", "3"),
            ("epoch(orders-0)", "1"),
            ("under-replicated()", "0"),
            ("members(billing)", "{billing-1,billing-2}"),
            ("members(workers)", "{worker}"),
        ],
    };
    let session = open(&current);
    let hint = "if the engine changed on purpose, run `UPDATE_GOLDEN=1 cargo test --test it released::`";
    assert_eq!(session.difference().map(ToString::to_string), None, "{hint}");
    assert_exact(&session, &current);
}

#[test]
fn a_released_link_opens_both_of_its_branches() {
    let url = fs::read_to_string(path("branches.link")).unwrap();
    let save = save_of_link(link_in(url.trim()).unwrap()).unwrap();
    let tree = Tree::of(&save).unwrap();
    let [(_, Some(first)), (_, None)] = &tree.branches[..] else { panic!("expected the second of two to be open") };
    let sessions = [first, &save].map(|save| Session::from_save(save).unwrap());
    assert_eq!(sessions[1].world().now(), SimTime(24_000_000));
    for session in sessions {
        assert_eq!((session.seed(), session.stopped()), (21, None));
        assert!(session.difference().is_none_or(|difference| difference.refused.is_empty()));
    }
}

#[test]
fn a_released_results_file_is_read() {
    let results = terrarium_course::Results::read(&fs::read(path("results-1.txt")).unwrap()).unwrap();
    let lessons: Vec<_> = results.lessons.iter().map(|lesson| (&*lesson.id, lesson.answer, lesson.held)).collect();
    assert_eq!((&*results.name, lessons), ("student 1", vec![("3.1", Some(0), false), ("6.1", Some(0), false)]));
}

#[test]
fn a_recording_shows_its_real_clients_after_playing_or_seeking() {
    use kafka_terrarium::session::{Loading, SessionLoader};
    use terrarium_watch::observe::{Observer, TraceDigest};
    let save = fs::read(path("clients-outside.save")).unwrap();
    let mut loader = SessionLoader::new(&save).unwrap();
    let (mut playing, mut digest, mut roles) = (Observer::default(), TraceDigest::default(), Vec::new());
    while let Loading::Fraction(_) = loader.poll(50).unwrap() {
        let events = loader.take_trace();
        for event in events.iter() {
            digest.on_event(event);
        }
        playing.frame(loader.session().world(), &events);
        let mut seeking = Observer::default();
        seeking.rebuild(loader.session().world(), digest.clone());
        let (played, after_seek) = (playing.scene(), seeking.scene());
        assert_eq!(
            (&played.real, &played.consumers, &played.clients),
            (&after_seek.real, &after_seek.consumers, &after_seek.clients)
        );
        roles.extend(played.real.iter().map(|(host, it)| format!("{}: {}", it.client_id, played.real_role(*host))));
    }
    for (client, role) in [("kafka-python-producer", "Producer, `acks="), ("kafka-python", "Consumer in `billing`: P0")]
    {
        assert!(roles.iter().any(|it| it.starts_with(client) && it.contains(role)), "{role}: {:?}", roles.last());
    }
}
