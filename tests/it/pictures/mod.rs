//! The stage's pictures, drawn from real runs.

#![expect(clippy::disallowed_methods, reason = "the thumbnails are a file, and the switch is an environment variable")]

mod contrast;
mod errors;
mod evidence;
mod grid;
mod previews;
mod runs;
mod shares;

use kafka_terrarium::base::{SimDuration, SimTime, TopicPartition};
use kafka_terrarium::session::Session;
use runs::{Run, SIZES, seek, watch};
use std::sync::{LazyLock, OnceLock};
use std::{fs, path::Path};
use terrarium_model::picture::{Detail, MIN_FONT_SIZE, Moment, Picture, Setup, Shape, draw, has_words};
use terrarium_model::playback::{Player, PlayerExt};
use terrarium_model::presentation::Subject;
use terrarium_model::scenarios::{HOME, STORY_SEED, Scenario};
use terrarium_model::scene::Signal;
use terrarium_model::stage::Selection;
use terrarium_model::terms::term;
use terrarium_model::tour::Cast;
use terrarium_watch::history::{Watch, WatchExt};

const LESSON_SIZE: (f64, f64) = (SIZES[0].1, SIZES[0].2);
const DETAILS: [Detail; 3] = [Detail::Simple, Detail::Standard, Detail::Expert];

/// Every lesson and scenario. Each one runs when the first test asks for it.
static RUNS: LazyLock<Vec<(String, OnceLock<Run>)>> =
    LazyLock::new(|| Run::names().into_iter().map(|name| (name, OnceLock::new())).collect());

fn run(name: &str) -> &'static Run {
    let (_, run) = RUNS.iter().find(|(known, _)| known == name).expect(name);
    run.get_or_init(|| Run::named(name).expect(name))
}

fn all_runs() -> impl Iterator<Item = &'static Run> {
    RUNS.iter().map(|(name, _)| run(name))
}

fn picture(player: &Player, cast: &Cast, (width, height): (f64, f64), detail: Detail) -> Picture {
    draw(Moment::of(player), &Setup { width, height, detail, cast: cast.clone(), ..Setup::default() })
}

fn contains_text(picture: &Picture, text: &str) -> bool {
    picture.labels.iter().any(|label| label.text.contains(text))
}

/// The messages that a picture draws.
fn signals(player: &Player, picture: &Picture) -> Vec<Signal> {
    let signal = |id| player.flights().iter().find(|packet| packet.id == id).expect("it's in the trace").signal;
    picture
        .actors
        .iter()
        .filter_map(|(it, _)| if let Selection::Packet(id) = it { Some(signal(*id)) } else { None })
        .collect()
}

/// Plays from one time to another, one turn at a time, and calls `on_frame` at every `stride`.
fn play(name: &str, (from, to): (SimTime, SimTime), stride: SimDuration, mut on_frame: impl FnMut(&Player)) {
    let mut watch = watch(name).expect(name);
    let mut player = seek(&mut watch, from);
    let mut now = from;
    while now < to {
        now = (now + stride).min(to);
        let (mut frames, mut arrived) = (Vec::new(), false);
        while !arrived {
            let (frame, has_arrived) = watch.advance_within(now, SimDuration::ZERO);
            frames.extend(frame);
            arrived = has_arrived;
        }
        player.receive_frames(frames, watch.position(), watch.tip(), true);
        on_frame(&player);
    }
}

#[test]
#[ignore = "CI tier"]
fn playing_and_scrubbing_give_the_same_picture() {
    for name in ["1.1", "3.4", "4.2", "4.10", "6.1", "7.4", "group-cooperative", "zookeeper-leader-crash"] {
        let run = run(name);
        for (n, step) in run.tour.steps.iter().enumerate() {
            let from = n.checked_sub(1).map_or(run.tour.start, |n| run.tour.steps[n].key);
            play(name, (from, step.key), step.key.since(from), |player| {
                let (played, scrubbed) = (
                    picture(player, &run.tour.cast, LESSON_SIZE, Detail::Standard),
                    run.draw(n, LESSON_SIZE, Detail::Standard),
                );
                let different = played.ops.iter().zip(&scrubbed.ops).find(|(a, b)| a != b);
                assert!(played == scrubbed, "{name}, step {}: {different:?}", n + 1);
            });
        }
    }
}

#[test]
#[ignore = "CI tier"]
fn every_moving_message_is_in_the_trace() {
    let mut drawn = 0;
    for run in all_runs() {
        for (n, player) in run.frames.iter().enumerate() {
            drawn += signals(player, &run.draw(n, LESSON_SIZE, Detail::Expert)).len();
            let setup =
                Setup { width: LESSON_SIZE.0, height: LESSON_SIZE.1, cast: run.tour.cast.clone(), ..Setup::default() };
            let quiet = draw(Moment { in_flight: &[], ..Moment::of(player) }, &setup);
            assert!(quiet.actors.iter().all(|(it, _)| !matches!(it, Selection::Packet(_))), "{}", run.name);
        }
    }
    assert!(drawn > 100, "{drawn}");
}

#[test]
#[ignore = "CI tier"]
fn the_keyboard_reaches_each_actor_once_even_while_two_brokers_lead() {
    let run = run("leader-cut-off");
    let mut two_leaders = 0;
    play(&run.name, (run.tour.start, run.tour.end()), SimDuration::from_millis(200), |player| {
        let picture = picture(player, &run.tour.cast, LESSON_SIZE, Detail::Simple);
        let leaders = picture.actors.iter().filter(|(actor, _)| matches!(actor, Selection::Partition(_))).count();
        two_leaders += usize::from(leaders == 2);
        let actors: Vec<&Selection> = picture.rows.iter().flatten().collect();
        assert!(actors.iter().enumerate().all(|(n, actor)| !actors[..n].contains(actor)), "{actors:?}");
    });
    assert!(two_leaders > 0);
}

#[test]
fn the_failover_lesson_shows_its_causes_in_order() {
    let run = run("6.1");
    let mut expected = vec!["Crashed", "Broker 1 times out in", "Elected broker 2", "Broker 2 leads", "Produce", "Ack"];
    let (mut heartbeats, mut shows_elected) = (0, false);
    play("6.1", (run.tour.start, run.tour.end()), SimDuration::from_millis(10), |player| {
        let picture = picture(player, &run.tour.cast, LESSON_SIZE, Detail::Simple);
        heartbeats += signals(player, &picture).iter().filter(|it| **it == Signal::Heartbeat).count();
        shows_elected |= picture.labels.iter().any(|label| label.text == "Elected");
        if expected.first().is_some_and(|words| contains_text(&picture, words)) {
            expected.remove(0);
        }
    });
    assert_eq!(expected, [""; 0]);
    assert!(heartbeats > 0);
    assert!(shows_elected, "a leader that doesn't know it was elected isn't called a follower");
}

#[test]
fn the_group_lesson_shows_the_group_its_coordinator_and_each_record() {
    let run = run("3.1");
    let last = run.draw(run.frames.len() - 1, LESSON_SIZE, Detail::Simple);
    assert!(contains_text(&last, "Group: shop") && contains_text(&last, "Group coordinator"), "{:?}", last.labels);
    let written: i64 = run
        .frames
        .last()
        .unwrap()
        .scene()
        .replicas
        .iter()
        .filter(|((tp, _), _)| &*tp.topic == "orders")
        .map(|(_, it)| it.leo)
        .sum();
    assert!(written > 0);
    assert_eq!(last.records.len() as i64, written);
}

#[test]
fn the_duplicates_and_lost_write_lessons_end_on_their_point() {
    for (name, text) in [("4.2", "1 duplicate"), ("7.4", "Acknowledged, then lost")] {
        for (_, width, height) in SIZES {
            let last = run(name).draw(run(name).frames.len() - 1, (width, height), Detail::Simple);
            assert!(contains_text(&last, text), "{name} at {width}: {:?}", last.labels);
        }
    }
}

/// The fewest and the most partitions that are assigned to consumers during a tour.
fn assigned_partition_range(name: &str) -> (usize, usize) {
    let (run, mut counts) = (run(name), Vec::new());
    play(name, (run.tour.start, run.tour.end()), SimDuration::from_millis(10), |player| {
        let setup =
            Setup { width: LESSON_SIZE.0, height: LESSON_SIZE.1, cast: run.tour.cast.clone(), ..Setup::default() };
        let picture = draw(Moment { in_flight: &[], ..Moment::of(player) }, &setup);
        let cards = || picture.actors.iter().filter(|(it, _)| matches!(it, Selection::Client(_))).map(|(_, area)| area);
        let is_port = |shape: &Shape| match shape {
            Shape::Text { text, area, .. } => {
                !has_words(text) && cards().any(|card| (card.x - area.center()).abs() < 1.0)
            }
            _ => false,
        };
        counts.push(picture.ops.iter().filter(|op| is_port(&op.shape)).count());
    });
    (*counts.iter().min().unwrap(), *counts.iter().max().unwrap())
}

#[test]
#[ignore = "CI tier"]
fn an_eager_rebalance_revokes_every_partition_and_the_others_only_those_that_move() {
    assert_eq!(assigned_partition_range("3.4"), (0, 6));
    assert_eq!(assigned_partition_range("group-eager").0, 0);
    for name in ["group-cooperative", "group-consumer-protocol"] {
        let (fewest, most) = assigned_partition_range(name);
        assert_eq!(fewest, most - most / 3, "{name}: a third consumer takes a third of the partitions");
    }
}

fn check_labels(picture: &Picture, detail: Detail, context: &str) {
    assert_eq!(picture.dropped, [""; 0], "{context}");
    let prose_labels = picture.labels.iter().filter(|label| label.is_prose).count();
    assert!(prose_labels <= detail.max_labels(), "{context}: {prose_labels} labels");
    for (n, label) in picture.labels.iter().enumerate() {
        let area = label.area;
        assert!(
            area.x >= 0.0 && area.y >= 0.0 && area.right() <= picture.width && area.bottom() <= picture.height + 0.01,
            "{context}: {label:?}"
        );
        assert!(picture.labels[..n].iter().all(|other| !other.area.overlaps(&area)), "{context}: {label:?}");
        assert!(label.term.is_none_or(|name| term(name).is_some()), "{context}: {label:?}");
    }
    assert!(
        picture.ops.iter().all(|op| !matches!(&op.shape, Shape::Text { font, .. } if font.size < MIN_FONT_SIZE)),
        "{context}"
    );
}

fn check_run(run: &Run) {
    for (n, (layout, width, height)) in (0..run.frames.len()).flat_map(|n| SIZES.map(|size| (n, size))) {
        for detail in DETAILS {
            let (picture, context) =
                (run.draw(n, (width, height), detail), format!("{}, step {}, {layout}, {detail:?}", run.name, n + 1));
            check_labels(&picture, detail, &context);
            let used = picture.ops.iter().map(|op| op.bounds()).reduce(|all, next| all.around(&next)).unwrap();
            assert!(used.w >= width * 0.85 && used.h >= height * 0.85, "{context}: {used:?}");
            assert!(
                detail > Detail::Simple || picture.height == height,
                "{context} needs a height of {}",
                picture.height
            );
        }
    }
}

#[test]
#[ignore = "CI tier"]
fn every_step_fills_the_stage_and_has_room_for_its_labels() {
    all_runs().for_each(check_run);
}

#[test]
#[ignore = "CI tier"]
fn text_on_live_actors_has_enough_contrast_in_both_themes() {
    for run in all_runs() {
        for n in 0..run.frames.len() {
            for detail in DETAILS {
                assert_eq!(
                    contrast::low_contrast_texts(&run.draw(n, LESSON_SIZE, detail)),
                    [""; 0],
                    "{}, step {}",
                    run.name,
                    n + 1
                );
            }
        }
    }
}

#[test]
fn a_large_cluster_keeps_every_broker_and_scrolls_only_once_its_rows_are_thin() {
    let script = "cluster --brokers 30 --controllers 1\nkafka-topics.sh --create --topic orders --partitions 90 --replication-factor 3\n";
    let mut watch = Watch::start(Session::start(script, 1).unwrap()).0;
    let end = watch.position().at;
    let player = seek(&mut watch, end);
    for (layout, width, height) in SIZES {
        let picture = picture(&player, &Cast::everyone(), (width, height), Detail::Simple);
        check_labels(&picture, Detail::Simple, layout);
        let row = picture.area_of(&Selection::Broker(1)).unwrap();
        assert!(picture.height == height || row.h <= 15.0, "{layout}");
        assert!((1..=30).all(|id| picture.area_of(&Selection::Broker(id)).is_some()), "{layout}");
        assert!(contains_text(&picture, "90 partitions: all healthy"), "{layout}");
    }
}

#[test]
fn a_picture_from_outside_gives_no_cause_away() {
    let run = run("6.1");
    let cast = Cast { from_outside: true, ..run.tour.cast.clone() };
    for (player, detail) in run.frames.iter().flat_map(|player| DETAILS.map(|detail| (player, detail))) {
        let picture = picture(player, &cast, LESSON_SIZE, detail);
        assert!(
            ["Crashed", "Leader", "Controller", "Offline", "ISR"].iter().all(|words| !contains_text(&picture, words)),
            "{:?}",
            picture.labels
        );
        assert!(signals(player, &picture).is_empty() && !picture.records.is_empty());
    }
}

#[test]
#[ignore = "CI tier"]
fn any_size_gives_a_picture_with_finite_shapes() {
    // A small linear congruential generator keeps the sizes the same on every run.
    let mut state = 38_u64;
    let mut random = |below: u64| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 33) % below
    };
    for player in all_runs().flat_map(|run| &run.frames) {
        let size = (random(2_000) as f64, random(1_200) as f64);
        let picture = picture(player, &Cast::everyone(), size, DETAILS[random(3) as usize]);
        let is_sane =
            |area: terrarium_model::stage::Rect| (area.x + area.y).is_finite() && area.w >= 0.0 && area.h >= 0.0;
        assert_eq!(picture.ops.iter().find(|op| !is_sane(op.bounds())), None, "{size:?}");
    }
}

#[test]
fn a_paused_picture_puts_the_high_watermark_where_its_label_says() {
    let mut watch = Watch::start(Session::start(HOME.script, STORY_SEED).unwrap()).0;
    let end = watch.position().at;
    let tp = TopicPartition::new("orders", 0);
    let scene = seek(&mut watch, end).scene().clone();
    let (leader, _) = scene.leader_replica(&tp).unwrap();
    let moved_at = scene.beliefs[&(tp.clone(), leader)].watermark.unwrap().at;

    let player = seek(&mut watch, moved_at);
    let setup = Setup { width: 864.0, height: 514.0, cast: Cast::around(&Subject::Partition(tp)), ..Setup::default() };
    let label = |setup: Setup| {
        let labels = draw(Moment::of(&player), &setup).labels;
        labels.into_iter().find(|label| label.text.starts_with("High watermark: ")).unwrap().area
    };
    let settled = label(Setup { has_reduced_motion: true, ..setup.clone() });
    assert_eq!(label(setup.clone()), settled);
    assert_ne!(label(Setup { is_moving: true, ..setup }), settled);
}

#[test]
fn the_home_pages_first_frame_is_current() {
    let mut watch = Watch::start(Session::start(HOME.script, STORY_SEED).unwrap()).0;
    let end = watch.position().at;
    let cast = Cast::around(&Subject::Partition(TopicPartition::new("orders", 0)));
    let player = seek(&mut watch, end);
    for (name, size) in [("frame", (864.0, 514.0)), ("phone", (388.0, 374.0))] {
        assert_is_current(
            &format!("www/scenarios/hero/{name}.svg"),
            &picture(&player, &cast, size, Detail::Simple).svg(),
        );
    }
}

#[test]
#[ignore = "CI tier"]
fn the_gallery_thumbnails_are_current() {
    let thumbnail = |run: &Run| {
        // The last step that an author marked as bad is usually the scenario's point.
        let steps = &run.tour.steps;
        let step =
            steps.iter().rposition(|step| step.tone == terrarium_model::scene::Tone::Bad).unwrap_or(steps.len() / 2);
        let picture = run.draw(step, (760.0, 400.0), Detail::Simple);
        let (shapes, labels) = (picture.thumbnail(), picture.thumbnail_labels());
        let texts = |svg: &str| svg.matches("<text ").count();
        assert_eq!((texts(&shapes), texts(&labels)), (0, texts(&picture.svg())), "{}", run.name);
        // A handout prints the second entry on top of the first.
        let entries = [(run.name.clone(), shapes), (format!("{} labels", run.name), labels)];
        entries.map(|entry| serde_json::to_string(&entry).unwrap()).join(",\n")
    };
    let thumbnails: Vec<String> =
        all_runs().filter(|run| Scenario::named(&run.name).is_some()).map(thumbnail).collect();
    assert_is_current("www/thumbnails.json", &format!("[\n{}\n]\n", thumbnails.join(",\n")));
}

/// Compares a generated file with the one in the repository.
fn assert_is_current(name: &str, expected: &str) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(name);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&file, expected).unwrap();
    }
    assert!(
        fs::read_to_string(&file).is_ok_and(|text| text == expected),
        "run `UPDATE_GOLDEN=1 cargo test --test it pictures:: -- --include-ignored` to redraw {name}"
    );
}
