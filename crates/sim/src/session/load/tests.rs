//! Tests loading saves from other engine versions. A deliberately modified engine stands in for them: its network is
//! slower than configured.

use super::*;
use crate::base::{Rng, SimDuration};
use crate::machine::Mutant;
use crate::script::{CommandResult, Runner, Script, Value};
use crate::session::save::with_header;
use crate::session::{TypedCommand, describe, retitled};
use crate::sim::World;
use bytes::Bytes;

const LOAD_SCRIPT: &str = "kafka-topics.sh --create --topic t\nproducer p --topic t --rate 100/s\n";

/// Three brokers, and a topic with a replica on each.
const CLUSTER_SCRIPT: &str = "\
cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --partitions 1 --replication-factor 3
producer p --topic t --rate 20/s
";

fn at(seconds: f64) -> SimTime {
    SimTime((seconds * 1e6) as u64)
}

fn save() -> Save {
    let mut session = Session::start(LOAD_SCRIPT, 1).expect("a script");
    session.advance_to(at(20.0));
    let save = Save::from_bytes(&session.to_save()).expect("a save");
    assert!(save.checkpoints.len() > 3);
    save
}

fn loaded(save: &Save) -> Result<Session, LoadError> {
    Session::from_save(&save.to_bytes())
}

const SLOW_LATENCY: SimDuration = SimDuration::from_millis(40);

/// Starts a session on the modified engine, without running any lines.
fn start_on_modified_engine(script: &str, seed: u64, latency: SimDuration) -> Session {
    let mut session = Session::start(script, seed).expect("a script");
    let script = Script::parse(script).expect("a script");
    let mut spec = script.spec.clone();
    spec.network.latency = latency;
    session.runner = Runner::with_world(script, World::new(spec, seed).with_mutant(Mutant::IsrShrinksAlone));
    session
}

fn load_on_modified_engine(save: Save) -> Session {
    load_with_latency(save, SLOW_LATENCY)
}

fn load_with_latency(save: Save, latency: SimDuration) -> Session {
    let session = start_on_modified_engine(&save.script, save.seed, latency);
    let mut loader = SessionLoader::from_parts(save, session, Vec::new());
    let mut last = 0.0;
    loop {
        match loader.poll(100).expect("it opens") {
            Loading::Ready(session) => return *session,
            Loading::Fraction(fraction) => {
                assert!((last..=1.0).contains(&fraction), "{fraction} after {last}");
                last = fraction;
            }
        }
    }
}

/// Returns the save as format 2 would have stored it, without the data that a different engine needs.
fn as_format_2(save: &Save) -> Save {
    let log = save.log.iter().map(|typed| TypedCommand { script: 0, refused: None, ..typed.clone() }).collect();
    Save { known: None, failed: None, log, ..save.clone() }
}

fn saved(session: &Session) -> Save {
    Save::from_bytes(&session.to_save()).expect("a save")
}

fn show(session: &Session, expression: &str) -> Value {
    match session.clone().command(&format!("show {expression}")) {
        Ok(script::Reply::Said(CommandResult::Value(value))) => value,
        other => panic!("{expression}: {other:?}"),
    }
}

fn lines(session: &Session) -> Vec<(SimTime, &str)> {
    session.log().iter().map(|typed| (typed.at, typed.line.as_str())).collect()
}

fn nodes(session: &Session) -> Vec<i32> {
    session.runner.chosen().iter().map(|choice| choice.node).collect()
}

#[test]
#[ignore = "CI tier"]
fn a_save_is_described_and_renamed_without_being_replayed() {
    let later = Save { later: b"what a later version knows".to_vec(), ..save() };
    let bytes = later.to_bytes();
    let renamed = retitled(&bytes, "Two faults").expect("a save");
    assert!(renamed.ends_with(&later.later), "unknown appended data is preserved");
    let described = describe(&renamed).expect("a save");
    assert_eq!((described.title.as_deref(), described.at), (Some("Two faults"), at(20.0)));
    let (old, new) = (Session::from_save(&bytes), Session::from_save(&renamed));
    assert_eq!(old.map(|s| s.world().trace_hash()).ok(), new.map(|s| s.world().trace_hash()).ok());
    assert_eq!(describe(b"KTERR").err(), Some(LoadError::Truncated));
}

#[test]
#[ignore = "CI tier"]
fn a_different_engine_with_the_same_history_reports_no_difference() {
    let save = Save { engine: "0.0.1".into(), ..save() };
    let session = loaded(&save).expect("it loads");
    assert_eq!((session.world().trace_hash(), session.difference()), (save.position.hash, None));
}

#[test]
fn divergence_is_reported_from_the_last_matching_checkpoint() {
    let mut save = Save { engine: "0.0.1".into(), ..save() };
    save.checkpoints[2].hash ^= 1;
    let difference = loaded(&save).expect("it loads").difference().cloned().expect("it differs");
    assert_eq!((difference.engine.as_str(), difference.from), ("0.0.1", Some(save.checkpoints[1].at)));
}

#[test]
#[ignore = "CI tier"]
fn an_unreachable_position_counts_as_divergence() {
    for (steps, micros) in [(1, 0), (1, 1), (1_000_000, 1_000)] {
        let mut save = save();
        save.position.steps += steps;
        save.position.at.0 += micros;
        let session = loaded(&save).expect("it loads");
        assert_eq!(session.world().now(), save.position.at);
        assert!(session.difference().is_some(), "{steps} {micros}");
    }
}

#[test]
fn a_position_in_the_distant_future_counts_as_corruption() {
    let mut session = Session::start("cluster --brokers 1 --controllers combined\n", 1).expect("a script");
    session.advance_to(at(5.0));
    let mut save = saved(&session);
    save.position.at = SimTime(1 << 52);
    assert_eq!(loaded(&save).err(), Some(LoadError::Corrupted));
    save.position.at = SimTime(1 << 60);
    assert_eq!(loaded(&save).err(), Some(LoadError::Corrupted));
}

#[test]
fn out_of_order_positions_count_as_corruption() {
    let mut save = save();
    save.checkpoints.swap(0, 1);
    assert_eq!(loaded(&save).err(), Some(LoadError::Corrupted));
    assert_eq!(Session::from_save(&with_header(&[], 0)).err(), Some(LoadError::Corrupted));
}

#[test]
#[ignore = "CI tier"]
fn unparsable_commands_are_skipped() {
    let mut save = save();
    save.script.push_str("fly \\\n  high\nexpect output <<END\nfly\nEND\nsing <<END\nstatus\nEND\n");
    let typed = |line: &str| TypedCommand {
        at: at(20.0),
        steps: save.position.steps,
        line: line.into(),
        script: 9,
        refused: None,
    };
    save.log = vec![typed("swim"), typed("run 10s"), typed("show acked(p)")];
    let session = loaded(&save).expect("it loads");
    let difference = session.difference().expect("something is left out");
    assert_eq!(difference.left_out, ["fly \\", "sing <<END"]);
    assert_eq!(difference.refused, ["swim", "run 10s"]);
    assert!(session.source().ends_with("# left out: sing <<END\n# left out: status\n# left out: END\n"));
    let refused: Vec<bool> = session.log().iter().map(|typed| typed.refused.is_some()).collect();
    assert_eq!(refused, [true, true, false]);
    let result = session.outputs().last().map(|output| output.said.clone());
    assert!(matches!(result, Some(CommandResult::Value(Value::Number(1_000..)))), "{result:?}");
    assert!(loaded(&saved(&session)).expect("it loads").difference().is_none(), "the difference is only reported once");
}

/// Builds a session whose commands refer to the leader only by an expression. A different engine elects different
/// leaders.
fn session_with_leader_crashes() -> Session {
    let mut session = Session::start(CLUSTER_SCRIPT, 4).expect("a script");
    session.advance_to(at(9.0));
    for line in ["at 16s crash leader(t-0)", "crash leader(t-0)", "crash leader(t-0)", "run 12s", "start broker 1"] {
        // The second crash comes too early: there is no leader yet, or it's still the same broker.
        let _ = session.command(line);
    }
    session.advance_to(at(40.0));
    session
}

#[test]
#[ignore = "CI tier"]
fn commands_hit_the_same_nodes_at_the_same_times() {
    let session = session_with_leader_crashes();
    let save = saved(&session);
    let replayed = load_on_modified_engine(save.clone());
    let difference = replayed.difference().expect("the history differs");
    assert_eq!((difference.from, difference.chosen_again.len()), (Some(SimTime::ZERO), 0));
    assert_ne!(replayed.world().trace_hash(), session.world().trace_hash());
    assert_eq!(replayed.world().now(), session.world().now());
    assert_eq!((lines(&replayed), nodes(&replayed)), (lines(&session), nodes(&session)));
    let rejections = |session: &Session| session.log().iter().map(|typed| typed.refused.clone()).collect::<Vec<_>>();
    assert_eq!(rejections(&replayed), rejections(&session));

    let from_format_2 = load_on_modified_engine(as_format_2(&save));
    let difference = from_format_2.difference().expect("the history differs");
    assert!(difference.chosen_again.contains(&"crash leader(t-0)".to_owned()), "{difference}");
    assert_eq!(lines(&from_format_2), lines(&session));
}

/// Builds a session with commands and external frames at arbitrary times, including while the script is running.
fn session_with_random_inputs(seed: u64) -> Session {
    let script = "\
cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --partitions 3 --replication-factor 3
producer p --topic t --rate 30/s --keys uniform:9
at 6s crash coordinator(g)
consumer c --topic t --group g
run until delivered(c) >= 5 within 4s
crash leader(t-1)
kafka-topics.sh --describe --topic t
run 4s
start broker 2
at 13s start broker 1
kafka-topics.sh --create --topic u
run 2s
producer q --topic u --rate 2/s
";
    let lines = [
        "crash leader(t-0)",
        "start broker 1",
        "start broker 3",
        "kafka-topics.sh --list",
        "at 12s crash leader(t-2)",
        "producer q --topic u",
        "cut broker 1 leader(t-0)",
        "heal",
    ];
    let mut session = Session::start(script, seed).expect("a script");
    let mut rng = Rng::stream(seed, "busy");
    let mut conns = Vec::new();
    session.advance_to(at(1.0));
    for _ in 0..25 {
        for _ in 0..rng.below(9) {
            session.step();
        }
        let conn = conns.get(rng.below(4) as usize).copied();
        match (rng.below(5), conn) {
            (0, _) => conns.extend(session.external_connect(1 + rng.below(3) as i32)),
            (1 | 2, Some(conn)) => {
                session.external_send(conn, Bytes::from_static(&[0, 18, 0, 0, 0, 0, 0, 1, 255, 255]))
            }
            (3, Some(conn)) => session.external_close(conn),
            _ => {
                let _ = session.command(lines[rng.below(lines.len() as u64) as usize]);
            }
        }
        session.advance_to(session.world().now() + SimDuration(rng.below(1_000_000)));
    }
    session
}

#[test]
#[ignore = "CI tier"]
fn a_session_from_another_engine_can_be_saved_followed_and_continued() {
    let random_saves =
        (1..5).map(session_with_random_inputs).flat_map(|session| [saved(&session), as_format_2(&saved(&session))]);
    for save in [
        saved(&session_with_leader_crashes()),
        as_format_2(&saved(&session_with_leader_crashes())),
        saved(&session_with_early_commands()),
    ]
    .into_iter()
    .chain(random_saves)
    {
        let saved_at = save.position.at;
        let session = load_on_modified_engine(save);
        let reloaded = load_on_modified_engine(saved(&session));
        let delay = session.world().now().since(saved_at);
        assert!(delay < SimDuration::from_secs(5), "{delay} later than the saved one");
        assert_eq!((reloaded.summary(), reloaded.difference()), (session.summary(), None));
        let mut followed = start_on_modified_engine(session.source(), session.seed(), SLOW_LATENCY);
        followed.follow(&session);
        while followed.is_before(&session) {
            followed.advance_within(session.world().now(), 1);
        }
        assert_eq!((followed.summary(), lines(&followed)), (session.summary(), lines(&session)));
    }
}

/// Builds a session with commands typed right after the script ends. The script takes longer on the modified engine.
fn session_with_early_commands() -> Session {
    let script =
        format!("{CLUSTER_SCRIPT}run until acked(p) > 3 within 5s\nkafka-topics.sh --create --topic u\nrun 300ms\n");
    let mut session = Session::start(&script, 4).expect("a script");
    while !session.lines_are_over() {
        session.step();
    }
    session.command("producer q --topic u").expect("it can be done");
    session.command("crash leader(u-0)").expect("the partition has a leader");
    session.advance_to(at(30.0));
    session
}

#[test]
fn commands_typed_after_the_script_replay_after_it() {
    let session = session_with_early_commands();
    for save in [saved(&session), as_format_2(&saved(&session))] {
        let replayed = load_on_modified_engine(save);
        assert!(replayed.lines_are_over());
        assert!(replayed.log().iter().all(|typed| typed.refused.is_none()), "{:?}", replayed.log());
        assert!(replayed.log()[0].at.since(session.log()[0].at) < SimDuration::from_secs(2));
        assert_eq!(replayed.world().now(), session.world().now());
    }
}

#[test]
#[ignore = "CI tier"]
fn a_script_that_did_not_stop_continues_past_a_rejected_line() {
    // The two engines elect different leaders, so one of them rejects the line after the crash.
    let leader = show(&running_cluster(), "leader(t-0)");
    let script = format!(
        "{CLUSTER_SCRIPT}run 2s\ncrash leader(t-0)\nrun 15s\nstart broker {leader}\nrun 3s\nsend p value=last\n"
    );
    let mut session = Session::start(&script, 4).expect("a script");
    session.advance_to(at(40.0));
    assert_eq!((session.stopped(), session.summary().failed), (None, 0));
    for (save, expects_same_nodes) in [(saved(&session), true), (as_format_2(&saved(&session)), false)] {
        let replayed = load_on_modified_engine(save);
        assert!(replayed.stopped().is_none() && replayed.lines_are_over());
        assert!(!expects_same_nodes || nodes(&replayed) == nodes(&session));
    }
}

fn running_cluster() -> Session {
    let mut session = Session::start(CLUSTER_SCRIPT, 4).expect("a script");
    session.advance_to(at(6.0));
    session
}

#[test]
#[ignore = "CI tier"]
fn a_stopped_script_stays_stopped() {
    let script = format!("{CLUSTER_SCRIPT}send nobody value=x\nproducer late --topic t\n");
    let mut session = Session::start(&script, 4).expect("a script");
    session.advance_to(at(20.0));
    assert!(session.stopped().is_some());
    for save in [saved(&session), as_format_2(&saved(&session))] {
        let reloaded = loaded(&save).expect("it loads");
        assert_eq!((reloaded.summary(), reloaded.stopped()), (session.summary(), session.stopped()));
        assert_eq!(reloaded.difference(), None);
    }
    let replayed = load_on_modified_engine(saved(&session));
    assert_eq!((replayed.stopped(), replayed.world().producer("late").is_some()), (session.stopped(), false));
}

#[test]
fn external_frames_keep_their_connections() {
    let mut session = Session::start(CLUSTER_SCRIPT, 4).expect("a script");
    while !session.lines_are_over() {
        session.step();
    }
    session.external_arrive();
    session.advance_to(at(9.0));
    // ApiVersions v0: API key, version, correlation ID, and a null client ID.
    let frame = |id: u8| Bytes::copy_from_slice(&[0, 18, 0, 0, 0, 0, 0, id, 255, 255]);
    let first = session.external_connect(1).expect("broker 1 exists");
    let second = session.external_connect(2).expect("broker 2 exists");
    session.advance_to(at(9.1));
    session.external_send(second, frame(1));
    session.external_send(first, frame(2));
    session.command("crash broker 2").expect("it runs");
    session.advance_to(at(9.5));
    session.external_close(first);
    session.advance_to(at(12.0));
    for save in [saved(&session), as_format_2(&saved(&session))] {
        let replayed = load_on_modified_engine(save);
        // Skip the first input, which is the gateway opening after the script ends.
        let input =
            |session: &Session| session.outside().skip(1).map(|input| (input.at, input.typed)).collect::<Vec<_>>();
        assert_eq!(input(&replayed), input(&session));
        assert_eq!(replayed.difference().and_then(|difference| difference.outside), None);
    }
    // A frame on a connection that was never opened.
    let mut damaged = saved(&session);
    let send = damaged.outside.iter_mut().find(|input| matches!(input.what, External::Send { .. }));
    send.expect("a frame was sent").what = External::Send { conn: ConnId(1), frame: frame(1) };
    let difference = loaded(&damaged).expect("it loads").difference().cloned().expect("it differs");
    assert_eq!(difference.outside, Some(at(9.1)));
}

/// Two leader crashes, with a real producer and a real consumer. See `tests/released` for details.
const RECORDED: &[u8] = include_bytes!("../../../../../tests/released/clients-outside.save");

#[test]
#[ignore = "CI tier"]
fn a_recording_of_real_clients_replays_on_another_engine() {
    let session = Session::from_save(RECORDED).expect("it loads");
    let replayed = load_on_modified_engine(Save::from_bytes(RECORDED).expect("a save"));
    assert_eq!((lines(&replayed), nodes(&replayed)), (lines(&session), nodes(&session)));
    let difference = replayed.difference().expect("the history differs");
    assert_eq!(difference.refused, [""; 0]);
    // The clients connected after four seconds, and the modified engine's leaders aren't the brokers they wrote to.
    assert!(difference.outside.is_some_and(|outside| outside > at(4.0)), "{difference}");
    assert!(difference.to_string().contains("; requests from external clients only apply until 4."), "{difference}");
}

#[test]
#[ignore = "CI tier"]
fn corruption_with_a_valid_checksum_does_not_panic() {
    let script = "cluster --brokers 1 --controllers combined\nkafka-topics.sh --create --topic t\nrun 1s\n";
    let mut session = Session::start(script, 1).expect("a script");
    session.advance_to(at(3.0));
    let conn = session.external_connect(1).expect("broker 1 exists");
    session.external_send(conn, Bytes::from_static(&[0, 18, 0, 0, 0, 0, 0, 1, 255, 255]));
    for line in ["producer p --topic t --rate 5/s", "crash leader(t-0)", "start broker 1", "send nobody"] {
        let _ = session.command(line);
        session.advance_to(session.world().now() + SimDuration::from_millis(300));
    }
    let bytes = session.to_save();
    let body = &bytes[26..];
    let mut rng = Rng::stream(1, "damage");
    let mut opened = 0;
    for _ in 0..150 {
        let mut changed = body.to_vec();
        match rng.below(4) {
            0 => changed.truncate(rng.below(body.len() as u64) as usize),
            _ => {
                let index = rng.below(body.len() as u64) as usize;
                changed[index] ^= 1 << rng.below(8);
            }
        }
        opened += u32::from(Session::from_save(&with_header(&changed, 3)).is_ok());
        opened += u32::from(Session::from_save(&with_header(&changed, 2)).is_ok());
    }
    assert!((20..200).contains(&opened), "{opened} opened");
}

#[test]
#[ignore = "CI tier"]
fn an_endless_replay_gets_a_warning_and_stays_interruptible() {
    use crate::session::limits::replay_warning;
    let mut save = save();
    assert_eq!(replay_warning(&save.to_bytes()), None);
    save.position.steps = 1_000_000_000_000;
    save.position.at = at(1e9);
    assert!(replay_warning(&save.to_bytes()).unwrap().starts_with("Replaying 1,000,000,000,000 steps"));
    let mut loader = SessionLoader::new(&save.to_bytes()).unwrap();
    assert!(matches!(loader.poll(50_000), Ok(Loading::Fraction(_))));
    assert!((40_000..=50_000).contains(&loader.session().world().steps()));
}
