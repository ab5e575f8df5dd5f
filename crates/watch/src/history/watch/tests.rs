//! Tests for watching a session and seeking through it.

use super::*;
use crate::base::SortedMap;
use terrarium_model::link::Question;
use terrarium_model::playback::{Player, PlayerExt};
use terrarium_model::released::SeekResult;
use terrarium_model::timeline::TimelineLog;

const SCRIPT: &str = "\
cluster --brokers 3 --controllers 1 --network teaching
kafka-topics.sh --create --topic orders --partitions 2 --replication-factor 3 --config min.insync.replicas=2
producer p1 --topic orders --rate 20/s --keys uniform:7 --producer-property acks=all
consumer c1 --topic orders --consumer-property auto.offset.reset=earliest
run 2s
";

fn start() -> Watch {
    Watch::start(Session::start(SCRIPT, 3).expect("a script")).0
}

/// Plays for `seconds` and returns the position and scene after each step.
fn play(watch: &mut Watch, seconds: f64) -> SortedMap<u64, (Position, Scene)> {
    let to = watch.session.world().now() + SimDuration((seconds * 1e6) as u64);
    let mut seen = SortedMap::new();
    loop {
        let (frame, arrived) = watch.advance(to);
        if let Some(frame) = frame {
            seen.insert(frame.position.steps, (frame.position, watch.scene().clone()));
        }
        if arrived {
            return seen;
        }
    }
}

fn seek(watch: &mut Watch, goal: Goal) -> SeekResult {
    watch.seek(goal);
    loop {
        if let Some(seek_result) = watch.continue_seek(100) {
            return seek_result;
        }
    }
}

fn type_line(watch: &mut Watch, line: &str) {
    watch.command(line, false).expect("the command is accepted");
}

#[test]
#[ignore = "CI tier"]
fn seeking_reproduces_every_moment_and_the_history_after_it() {
    let mut watch = start();
    let mut seen = play(&mut watch, 3.0);
    type_line(&mut watch, "crash broker 2");
    seen.extend(play(&mut watch, 14.0));
    type_line(&mut watch, "start broker 2");
    seen.extend(play(&mut watch, 3.0));
    let end = watch.position();
    let mut player = Player::new(watch.scene().clone(), end, watch.session.world().spec().network.typical_hop());
    for (steps, (position, scene)) in seen.iter().step_by(97) {
        let seek_result = seek(&mut watch, Goal::Steps(*steps));
        assert_eq!((watch.position(), watch.tip(), seek_result.tip), (*position, Some(end), Some(end)));
        player.jump(seek_result);
        // Truncated records and a dead process's phase are only known to an observer that saw them happen.
        let normalize = |scene: &Scene| {
            let mut normalized = Scene { cuts: SortedMap::new(), ..scene.clone() };
            for (id, broker) in normalized.brokers.iter_mut() {
                if !scene.broker_process(*id).is_up() {
                    (broker.metadata_offset, broker.phase) = Default::default();
                }
            }
            normalized
        };
        assert_eq!(normalize(watch.scene()), normalize(scene), "{steps}");
        assert_eq!(normalize(player.scene()), normalize(scene), "{steps}");
    }
    seek(&mut watch, Goal::Time(SimTime(4_000_000)));
    assert_eq!(watch.session.world().now(), SimTime(4_000_000));
    assert!(watch.session.is_following());
    assert_eq!(watch.full_session().log().len(), 2, "a save contains the full history");
    play(&mut watch, (end.at.0 - 4_000_000) as f64 / 1e6);
    assert_eq!((watch.position(), watch.tip()), (end, None));
    assert_eq!(seek(&mut watch, Goal::Time(SimTime(u64::MAX))).tip, None, "there is nothing after the end");
}

#[test]
#[ignore = "CI tier"]
fn a_command_in_the_past_requires_a_new_branch() {
    let mut watch = start();
    play(&mut watch, 1.0);
    type_line(&mut watch, "crash broker 2");
    play(&mut watch, 12.0);
    let end = watch.position();
    seek(&mut watch, Goal::Time(SimTime(end.at.0 - 12_500_000)));
    let here = watch.position();
    let error = watch.command("crash broker 3", false).expect_err("the session is in the past");
    assert!(error.message.contains("the past"), "{}", error.message);
    let (reply, ..) = watch.command("show time()", false).expect("read-only commands work in the past");
    assert!(matches!(reply, Reply::Said(_)));
    assert_eq!((watch.position(), watch.tip()), (here, Some(end)));
    let (_, _, kept_events) = watch.command("crash broker 3", true).expect("a new branch is allowed");
    assert_eq!((kept_events, watch.tip()), (Some(here.events), None));
    play(&mut watch, 13.0);
    let lines: Vec<&str> = watch.session.log().iter().map(|typed| typed.line.as_str()).collect();
    assert_eq!(lines, ["crash broker 3"]);
    assert!(watch.scene().broker_process(2).is_up() && !watch.scene().broker_process(3).is_up());
}

#[test]
fn undo_removes_a_command_and_redo_restores_it() {
    let mut watch = start();
    play(&mut watch, 1.0);
    let before = watch.position();
    type_line(&mut watch, "crash broker 2");
    play(&mut watch, 1.0);
    let end = watch.position();
    assert_eq!(watch.undoable(), Undoable { undo: Some("crash broker 2".into()), redo: None });
    let seek_result = seek(&mut watch, Goal::Undo);
    assert_eq!((seek_result.undone, watch.position(), watch.tip()), (Some(before.events), before, None));
    assert_eq!(watch.undoable(), Undoable { undo: None, redo: Some("crash broker 2".into()) });
    watch.seek(Goal::Undo);
    assert!(!watch.is_seeking(), "nothing is left to undo");
    seek(&mut watch, Goal::Redo);
    assert_eq!(watch.position(), end);
    seek(&mut watch, Goal::Undo);
    play(&mut watch, 1.0);
    assert!(watch.scene().broker_process(2).is_up());
    type_line(&mut watch, "crash broker 3");
    assert_eq!(watch.undoable().redo, None, "a new command clears redo");
}

#[test]
fn unseen_history_is_discarded_but_known_history_stays() {
    let mut watch = start();
    let from = watch.session.world().now();
    watch.start_batch();
    play(&mut watch, 1.0);
    let half = SimTime(from.0 + 500_000);
    let seek_result = seek(&mut watch, Goal::Unseen(half));
    assert_eq!((seek_result.tip, watch.tip(), watch.session.world().now()), (None, None, half));
    type_line(&mut watch, "crash broker 2");
    let known = watch.position();
    seek(&mut watch, Goal::Time(from));
    watch.start_batch();
    play(&mut watch, 1.0);
    assert_eq!(watch.tip(), None, "computed beyond its end");
    seek(&mut watch, Goal::Unseen(SimTime(from.0 + 100_000)));
    assert!(watch.tip().is_some_and(|tip| tip.steps >= known.steps), "the command is still to come");
    assert_eq!(watch.full_session().log().len(), 1);
}

#[test]
#[ignore = "CI tier"]
fn a_loaded_session_knows_its_whole_history() {
    let (mut watch, initial) = Watch::start(Session::start(SCRIPT, 3).expect("a script"));
    play(&mut watch, 1.0);
    type_line(&mut watch, "crash broker 2");
    play(&mut watch, 12.0);
    let mut replay = Replay::new(&watch.full_session().to_save()).expect("a save");
    let (mut loaded, history) = loop {
        match replay.advance(500).expect("the same history") {
            ReplayProgress::Whole(finished) => break *finished,
            ReplayProgress::Part(permille) => assert!(permille <= 1_000),
        }
    };
    assert_eq!(loaded.position(), watch.position());
    assert!(history.marks.len() > initial.marks.len() && history.marks.iter().any(|m| m.text == "crash broker 2"));
    assert!(history.processes.iter().any(|(broker, change)| (*broker, change.up) == (2, false)));
    seek(&mut loaded, Goal::Time(SimTime(1_000_000)));
    seek(&mut watch, Goal::Time(SimTime(1_000_000)));
    assert_eq!(loaded.position(), watch.position());
}

#[test]
#[ignore = "CI tier"]
fn a_question_is_answered_for_the_moment_on_screen() {
    let mut watch = start();
    play(&mut watch, 1.0);
    type_line(&mut watch, "crash broker 2");
    watch.start_batch();
    let tp = crate::base::TopicPartition::new("orders", 0);
    let from = terrarium_model::inspector::From::Latest;
    let question = Question::Records(terrarium_model::inspector::Query { tp, from, filter: String::new() });
    let now = |watch: &Watch| watch.session.world().now();
    let (first_time, first_answer) = (now(&watch), watch.answer(&question));
    play(&mut watch, 0.5);
    let (later_time, later_answer) = (now(&watch), watch.answer(&question));
    play(&mut watch, 14.0);
    assert_ne!(watch.answer(&question), first_answer);
    for (at, answer) in [(first_time, &first_answer), (later_time, &later_answer), (first_time, &first_answer)] {
        assert_eq!(watch.answer(&Question::At(at, Box::new(question.clone()))), *answer);
    }
    let end = watch.position();
    assert_eq!(watch.answer(&Question::At(end.at, Box::new(question.clone()))), watch.answer(&question));
    assert_eq!(watch.position(), end, "a question does not move the session");
}

#[test]
fn strides_produce_the_same_history_in_fewer_frames() {
    let mut steps = start();
    type_line(&mut steps, "crash broker 2");
    let mut strides = steps.clone();
    let to = steps.session.world().now() + SimDuration::from_secs(12);
    let collect_frames = |next: &mut dyn FnMut() -> (Option<Frame>, bool)| {
        let mut frames = Vec::new();
        loop {
            let (frame, arrived) = next();
            frames.extend(frame);
            if arrived {
                return frames;
            }
        }
    };
    let fine = collect_frames(&mut || steps.advance(to));
    let coarse = collect_frames(&mut || strides.stride(to));
    assert_eq!(steps.position(), strides.position());
    assert_eq!(steps.scene(), strides.scene());
    assert!(coarse.len() * 2 < fine.len(), "{} and {}", coarse.len(), fine.len());
    let marks = |frames: &[Frame]| frames.iter().flat_map(|f| f.chapter.marks.clone()).collect::<Vec<_>>();
    assert_eq!(marks(&fine), marks(&coarse));
    let sent = |frames: &[Frame]| frames.iter().flat_map(|f| &f.sent).map(|packet| packet.id).collect::<Vec<_>>();
    assert_eq!(sent(&fine), sent(&coarse));
    let notable_events =
        |frames: &[Frame]| frames.iter().filter_map(|f| Some((f.position.at, f.news?))).collect::<Vec<_>>();
    let notable_marks = |frames: &[Frame]| {
        notable_events(frames)
            .into_iter()
            .filter(|(_, event)| matches!(event, terrarium_model::playback::NotableEvent::Mark(_)))
    };
    assert!(notable_marks(&fine).eq(notable_marks(&coarse)), "a notable event ends a frame");
}

#[test]
fn a_skip_ends_with_the_same_scene_timeline_and_lists_as_playing() {
    let [(played, played_sent), (skipped, skipped_sent)] = [Watch::play, Watch::skip].map(|advance| {
        let script = format!("{SCRIPT}at 10s crash broker 2\n");
        let (mut watch, history) = Watch::start(Session::start(&script, 3).expect("a script"));
        let hop = watch.session().world().spec().network.typical_hop();
        let mut player = Player::new(watch.stage_scene().clone(), watch.position(), hop);
        let (mut timeline, mut frames) = (TimelineLog::default(), Vec::new());
        timeline.apply(history);

        let to = watch.position().at + SimDuration::from_secs(30);
        while watch.position().at < to {
            frames.extend(advance(&mut watch, to, &mut Breakpoints::default()).0);
        }
        frames.iter().for_each(|frame| timeline.apply(frame.base.chapter.clone()));
        let sent: usize = frames.iter().map(|frame| frame.base.sent.len()).sum();
        player.receive_frames(frames, watch.position(), watch.tip(), true);

        let messages = Vec::from_iter(player.messages().iter().map(|packet| packet.id));
        let marks = Vec::from_iter(timeline.marks().iter().map(|mark| (mark.id, mark.kind)));
        ((messages, marks, timeline.writes().clone(), player.scene().partitions.clone(), player.flights().len()), sent)
    });
    assert_eq!(played, skipped);
    assert!(skipped_sent * 4 < played_sent, "{skipped_sent} of {played_sent}");
}
