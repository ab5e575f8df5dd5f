//! The rules about evidence, on scenarios and random clusters, and what particular lessons have to show.

use super::runs::{Run, seek, watch};
use super::{DETAILS, all_runs, contains_text, picture};
use kafka_terrarium::base::{Rng, SimTime, TopicPartition};
use kafka_terrarium::session::Session;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};
use terrarium_model::caption::{Caption, CaptionContext, caption, latest_event};
use terrarium_model::picture::{Detail, Mark, Moment, Picture, Reading, Setup, Shape, draw, find_flaws};
use terrarium_model::playback::{Player, PlayerExt};
use terrarium_model::scenarios::Scenario;
use terrarium_model::scene::{Signal, Token, is_unchecked};
use terrarium_model::stage::Selection;
use terrarium_model::tour::Cast;
use terrarium_teach::lesson::{Lesson, Screen, Stop, StopKind, check_stops, wrong_values};
use terrarium_watch::history::Watch;

/// The sandbox's stage at 1440x900, at 1280x720, in presenter mode, and on a phone.
pub(super) const SANDBOXES: [(f64, f64); 4] = [(1376.0, 756.0), (1216.0, 576.0), (756.0, 320.0), (422.0, 509.0)];

fn stops_of(text: &str) -> Vec<Stop> {
    Stop::of_lesson(&Lesson::parse(text).unwrap(), 1).unwrap()
}

/// Finds a stop in a lesson. The tests share one run of each lesson.
fn find_stop(lesson: &str, name: &str) -> Stop {
    static STOPS: Mutex<BTreeMap<String, Arc<OnceLock<Vec<Stop>>>>> = Mutex::new(BTreeMap::new());

    let shared = STOPS.lock().unwrap().entry(lesson.into()).or_default().clone();
    let stops = shared.get_or_init(|| stops_of(terrarium_course::lesson_source(lesson).unwrap_or(lesson)));
    stops.iter().find(|stop| stop.name.contains(name)).unwrap_or_else(|| panic!("{lesson} has no {name}")).clone()
}

fn play_to_end(script: &str, seed: u64) -> (Player, Watch) {
    let mut watch = Watch::start(Session::start(script, seed).unwrap()).0;
    assert_eq!(watch.session().stopped(), None, "{script}");
    let end = watch.position().at;
    (seek(&mut watch, end), watch)
}

#[test]
#[ignore = "CI tier"]
fn every_scenario_step_proves_its_caption() {
    let mut failures = Vec::new();
    for name in Run::names().iter().filter(|name| Scenario::named(name).is_some()) {
        let stops = Stop::of_steps(&watch(name).unwrap());
        assert!(!stops.is_empty(), "{name}");
        failures.extend(check_stops(&stops).into_iter().map(|error| format!("{name}: {}", error.message)));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
#[ignore = "CI tier"]
fn every_step_is_readable_with_more_detail_too() {
    let mut failures = Vec::new();
    for (run, player) in all_runs().flat_map(|run| run.frames.iter().map(move |player| (run, player))) {
        for (screen, detail) in Screen::ALL.into_iter().flat_map(|it| [(it, Detail::Standard), (it, Detail::Expert)]) {
            let (width, height) = screen.stage(StopKind::Step(0));
            let setup = Setup { width, height, detail, cast: run.tour.cast.clone(), ..Setup::default() };
            let problems = find_flaws(&draw(Moment::of(player), &setup), Moment::of(player), &setup);
            failures
                .extend(problems.iter().map(|problem| format!("{} on {screen:?}, {detail:?}: {problem}", run.name)));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn random_script(rng: &mut Rng) -> String {
    let brokers = [1, 3, 3, 4, 6, 14][rng.below(6) as usize];
    let mut script = format!(
        "cluster --brokers {brokers} --controllers 1 --network teaching --set offsets.topic.num.partitions=2\n"
    );
    let mut nodes: Vec<String> = (1..=brokers).map(|id| format!("broker {id}")).collect();
    for (topic, group) in [("orders", "bill"), ("payments", "audit")].into_iter().take(1 + rng.below(2) as usize) {
        let (partitions, replicas) = ([1, 1, 2, 3, 6, 20][rng.below(6) as usize], 1 + rng.below(brokers.min(3)));
        let (rate, acks) = (1 + rng.below(8), ["all", "1"][rng.below(2) as usize]);
        script += &format!(
            "kafka-topics.sh --create --topic {topic} --partitions {partitions} --replication-factor {replicas}\n"
        );
        script += &format!(
            "producer {topic}-api --topic {topic} --rate {rate}/s --keys uniform:9 --command-property acks={acks}\n"
        );
        for n in 1..=rng.below(8) {
            script += &format!("consumer {group}-{n} --topic {topic} --group {group} --work {}ms\n", rng.below(900));
            nodes.push(format!("consumer {group}-{n}"));
        }
    }
    script += "run 10s\n";
    for _ in 0..rng.below(3).min(nodes.len() as u64) {
        let node = nodes.swap_remove(rng.below(nodes.len() as u64) as usize);
        script += &format!("{} {node}\nrun {}ms\n", ["crash", "pause"][rng.below(2) as usize], 1 + rng.below(15_000));
    }
    script
}

#[test]
#[ignore = "CI tier"]
fn random_sandboxes_have_readable_labels_and_right_counts() {
    let mut failures = Vec::new();
    for seed in 1..=60 {
        let (player, watch) = play_to_end(&random_script(&mut Rng::stream(seed, "pictures")), seed);
        for ((width, height), detail) in SANDBOXES.into_iter().flat_map(|size| DETAILS.map(|detail| (size, detail))) {
            let setup = Setup { width, height, detail, cast: Cast::everyone(), ..Setup::default() };
            let picture = draw(Moment::of(&player), &setup);
            let problems =
                [find_flaws(&picture, Moment::of(&player), &setup), wrong_values(&picture, watch.session().world())];
            failures.extend(
                problems.concat().iter().map(|problem| format!("seed {seed} at {width}, {detail:?}: {problem}")),
            );
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
#[ignore = "CI tier"]
fn each_rule_about_text_catches_a_broken_lesson() {
    for (lesson, old, new, expected) in [
        ("10.2", " audit history", " audit", "the verdict depends on `sequence(audit)`, which isn't drawn"),
        ("5.4", "cast checkout orders sent sequences", "cast checkout", "the picture is the same as in"),
        ("4.2", "**receives offset 2**", "**receives offset 9**", "the caption mentions offset 9"),
        ("4.2", "**packs a parcel**", "**packs 40 orders**", "the caption mentions 40 orders"),
        ("4.2", "**packs a parcel**", "**has 40 duplicates**", "the caption mentions 40 duplicates"),
        ("4.2", "**packs a parcel**", "**has a lag of 77**", "the caption mentions a lag of 77"),
        ("4.2", "**packs a parcel**", "**waits for broker 9**", "the caption mentions broker 9"),
        ("2.1", "cast checkout orders billing", "cast checkout orders", "the caption mentions `billing`"),
        ("2.2", "app", "the-mobile-application", "is cut off"),
        ("11.6", "--if leo(tally-counts-changelog-0) = 3", "--request Produce --from tally-1", "after the last step"),
    ] {
        let text = terrarium_course::lesson_source(lesson).unwrap();
        assert!(text.contains(old), "{lesson}: {old}");
        let found = check_stops(&stops_of(&text.replace(old, new)));
        assert!(found.iter().any(|error| error.message.contains(expected)), "{expected}: {found:?}");
    }
    for name in ["the solution", "slip 1"] {
        let mut verdict = find_stop("4.2", name);
        verdict.text[0] += " Look at offset 99.";
        assert!(check_stops(&[verdict]).iter().any(|error| error.message.contains("mentions offset 99")), "{name}");
    }
    // Without readouts, a picture may fold its partitions, and a phone is the first to need that.
    let mut folded = find_stop("3.4", "the setup");
    folded.cast.readouts = None;
    folded.cast.history = true;
    assert!(check_stops(&[folded]).iter().any(|error| error.message.contains("only larger screens show `leo(")));
}

#[test]
#[ignore = "CI tier"]
fn each_rule_about_shapes_catches_a_broken_picture() {
    let stop = find_stop("3.4", "The group re-forms");
    let assert_finds = |expected: &str, damage: &dyn Fn(&mut Picture)| {
        let mut picture = stop.draw(Screen::Laptop);
        damage(&mut picture);
        let setup = stop.setup(Screen::Laptop);
        let found =
            [find_flaws(&picture, Moment::of(&stop.player), &setup), wrong_values(&picture, &stop.world)].concat();
        assert!(found.iter().any(|problem| problem.contains(expected)), "{expected}: {found:?}");
    };
    assert_finds("overlaps", &|it| it.ops.extend_from_within(..));
    assert_finds("a message covers", &|picture| {
        picture.actors.push((Selection::Packet(stop.player.flights()[0].id), picture.labels[0].area))
    });
    assert_finds("covers a record", &|it| it.labels[0].area = it.records[0].1);
    assert_finds("there are 3 members of parcels, but the stage shows 0", &|it| it.ops.clear());
    assert_finds("there are 6 partitions, but the stage shows 0", &|it| it.actors.clear());
    assert_finds("is 0, but the stage shows 3", &|it| it.readings.push(Reading::Value("lost()".into(), "3".into())));
}

#[test]
#[ignore = "CI tier"]
fn lessons_draw_their_causes_on_every_screen() {
    let cases: [(&str, &str, &[&str], &[Mark]); 48] = [
        ("5.1", "The script exits", &["Exited early"], &[]),
        ("12.6", "Still alive", &["In the ISR"], &[]),
        ("3.1", "slip 1", &[], &[Mark::Duplicate]),
        ("3.7", "the solution", &["0 rebalances since shipping1 exited"], &[]),
        ("3.9", "the solution", &["Start offset"], &[]),
        ("5.5", "slip 1", &[], &[Mark::Duplicate]),
        ("5.6", "the solution", &["Offset 2: 4 MB"], &[]),
        ("6.5", "the solution", &["2 leader changes (1 new)"], &[Mark::StaleMetadata]),
        ("7.3", "the solution", &["NOT_ENOUGH_REPLICAS"], &[]),
        ("7.5", "slip 1", &["(1 new)"], &[]),
        ("9.2", "slip 2", &["1 skipped since the last commit"], &[Mark::Skipped, Mark::SkippedEarlier]),
        ("10.6", "the check", &[], &[Mark::Unstable]),
        ("11.8", "slip 2", &["A.orders, orders"], &[]),
        ("12.4", "slip 1", &["shipping: 5 processed twice"], &[]),
        ("2.4", "slip 1", &["chose P0 itself"], &[]),
        ("4.9", "the solution", &["set 4 aside"], &[]),
        ("5.7", "Rejected", &["MESSAGE_TOO_LARGE"], &[]),
        ("7.8", "The same length", &["0–3 from epoch 0", "3 from epoch 1"], &[]),
        ("11.10", "the check", &["BACKWARD", "v1: item, count, coupon", "v2: item, count"], &[]),
        ("1.2", "the solution", &[], &[Mark::Replayed]),
        ("3.3", "slip 2", &["1 member"], &[Mark::Stale]),
        ("7.4", "The truncation", &["then lost: carol"], &[Mark::Truncated]),
        ("11.8", "the check", &["1 not copied", "2 processed twice"], &[]),
        ("4.7", "the solution", &["3 never processed (from before)"], &[]),
        ("12.4", "the solution", &["3 replayed"], &[]),
        ("1.0", "the check", &["email: lag 8"], &[Mark::Backlog]),
        ("1.5", "the solution", &["bills: 5", "parcels: 5", "lag 0"], &[]),
        ("2.2", "picks a partition", &["murmur2(carol) → 271431602 % 3 → P2"], &[]),
        ("3.4", "slip 2", &["shipping3: RangeAssignor listed, so eager", "2 revoked"], &[]),
        ("4.2", "slip 2", &["(3 new)", "dave", "heidi", "after restart"], &[Mark::Duplicate]),
        ("4.2", "slip 1", &["2 never processed"], &[Mark::Skipped]),
        ("5.3", "The lost response", &["ID 0", "seq 1", "Ack can't get through"], &[Mark::Blocked]),
        ("6.1", "the check", &["High watermark: 4", "B3"], &[Mark::Follower]),
        ("7.5", "The power fails", &["Lost power"], &[]),
        ("9.3", "the solution", &["Elm", "Pine"], &[Mark::Removed]),
        ("9.4", "the check", &["null"], &[Mark::Tombstone]),
        ("10.5", "The restart", &["bob, milk", "transactional.id=till"], &[Mark::Message(Signal::Marker(true))]),
        ("11.9", "The group is denied", &["GROUP_AUTHORIZATION_FAILED"], &[Mark::Message(Signal::Error)]),
        ("3.7", "the check", &["6 rebalances", "shipping3 got a new member ID"], &[]),
        ("4.4", "The first crash", &["fails on orders-0 at offset 1"], &[]),
        ("5.4", "The connection drops", &["will retry coffee, then tea"], &[]),
        ("11.2", "The second connection", &["localhost is that container"], &[Mark::Broken]),
        ("11.5", "Straight to the broker", &["checkout: Avro", "tester: plain text"], &[]),
        ("11.7", "One task starts", &["tasks.max=8, at most one task per table"], &[]),
        ("11.8", "the check", &["source: 7", "8 → 4", "11 translates to 5"], &[]),
        ("12.6", "No partition alert", &["Under-replicated: 0"], &[]),
        (include_str!("no-coordinator.lesson"), "No coordinator", &["parcels has no coordinator"], &[]),
        ("12.1", "One is slow", &["shipping2: 3 s per record"], &[Mark::Backlog]),
    ];
    for (lesson, name, texts, marks) in cases {
        let stop = find_stop(lesson, name);
        for picture in Screen::ALL.map(|screen| stop.draw(screen)) {
            let labels = Vec::from_iter(picture.labels.iter().map(|label| &label.text));
            assert!(texts.iter().all(|text| contains_text(&picture, text)), "{lesson}, {name}: {labels:?}");
            assert!(marks.iter().all(|mark| picture.legend.contains(mark)), "{lesson}, {name}: {:?}", picture.legend);
        }
    }
}

#[test]
#[ignore = "CI tier"]
fn a_pass_does_not_show_the_lessons_own_failure() {
    assert!(!contains_text(&find_stop("7.4", "the solution").draw(Screen::Laptop), "then lost"));
    assert!(!find_stop("4.2", "the solution").draw(Screen::Laptop).legend.contains(&Mark::Duplicate));
}

#[test]
#[ignore = "CI tier"]
fn a_note_about_a_diverged_record_is_next_to_that_record() {
    let stop = find_stop("7.4", "the solution");
    for picture in Screen::ALL.map(|screen| stop.draw(screen)) {
        let note = picture.labels.iter().find(|label| label.text == "Earlier attempt").unwrap().area;
        let on_old_leader = picture.records.iter().filter(|((_, broker, _), _)| *broker == 2);
        let (_, record) = on_old_leader.max_by_key(|((_, _, offset), _)| *offset).unwrap();
        assert!(note.center() > record.x, "{note:?} {record:?}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_selections_outline_is_behind_every_label_and_badge() {
    let stop = find_stop("3.3", "The backlog");
    let plain = stop.draw(Screen::Laptop);
    let consumer = plain.actors.iter().rfind(|(actor, _)| matches!(actor, Selection::Client(_))).unwrap();
    let setup = Setup { selected: Some(consumer.0.clone()), ..stop.setup(Screen::Laptop) };
    let ops = draw(Moment::of(&stop.player), &setup).ops;
    let outline = ops.iter().position(|op| op.stroke.as_ref().is_some_and(|it| it.color == "select")).unwrap();
    assert!(ops[..outline].iter().all(|op| !matches!(op.shape, Shape::Text { .. })));
    assert!(ops[outline..].iter().any(|op| matches!(op.shape, Shape::Text { .. })));
}

#[test]
fn a_consumer_that_uses_assign_has_not_left_its_group() {
    let script = "cluster --brokers 1 --controllers 1 --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic t\nconsumer member --topic t --group g\nconsumer alone --assign t-0 --group g\nrun 9s";
    let picture = picture(&play_to_end(script, 1).0, &Cast::everyone(), SANDBOXES[0], Detail::Simple);
    assert_eq!(picture.labels.iter().filter(|label| label.text == "Reading").count(), 2, "{:?}", picture.labels);
    assert!(contains_text(&picture, "Stable, 1 member") && !picture.legend.contains(&Mark::Stale));
}

#[test]
#[ignore = "CI tier"]
fn a_setup_does_not_give_the_answer_away() {
    assert!(!contains_text(&find_stop("5.5", "the setup").draw(Screen::Laptop), "delivery.timeout.ms"));
    assert!(!contains_text(&find_stop("12.1", "the setup").draw(Screen::Laptop), "received"));
}

#[test]
fn the_history_has_the_send_order_above_the_processing_order() {
    let delayed = terrarium_course::lesson_source("2.1")
        .unwrap()
        .replace("value=pie partition=0\n", "value=pie partition=0\npause consumer billing orders-0\n")
        .replace("value=no-pie partition=1\n", "value=no-pie partition=1\nrun 2s\nresume consumer billing orders-0\n");
    let picture = stops_of(&delayed).iter().find(|stop| stop.name.contains("slip 2")).unwrap().draw(Screen::Laptop);
    assert!(picture.legend.contains(&Mark::OutOfOrder));
    let x_positions =
        |text: &str| Vec::from_iter(picture.labels.iter().filter(|it| it.text == text).map(|it| it.area.x));
    let (pie, cancel) = (x_positions("pie"), x_positions("no-pie"));
    assert!(pie[0] < cancel[0] && cancel[1] < pie[1], "{pie:?} {cancel:?}");
}

#[test]
#[ignore = "CI tier"]
fn a_dead_consumer_keeps_its_partition_and_a_removed_one_only_believes_it_has() {
    let crashed = find_stop("3.3", "The backlog").draw(Screen::Laptop);
    assert_eq!(crashed.texts().filter(|(text, _)| *text == "P0").count(), 2, "on its log bar and on its consumer");
    assert!(!crashed.legend.contains(&Mark::Stale));
    let script = Scenario::named("poll-too-slow").unwrap().script.split("commit bill-1").next().unwrap();
    assert!(
        picture(&play_to_end(script, 1).0, &Cast::everyone(), SANDBOXES[1], Detail::Simple)
            .legend
            .contains(&Mark::Stale)
    );
}

#[test]
#[ignore = "CI tier"]
fn the_legend_has_only_what_is_drawn() {
    assert_eq!(
        find_stop("5.3", "the setup").draw(Screen::Laptop).legend,
        [Mark::Record, Mark::Readable, Mark::Message(Signal::Ack)]
    );
    assert!(find_stop("9.3", "the check").draw(Screen::Laptop).legend.contains(&Mark::NewerValue));
}

#[test]
fn a_customer_has_one_token_whoever_orders_first() {
    let [first, last] = [["bob", "x"], ["x", "bob"]].map(|keys| keys.map(Into::into));
    assert_eq!(Token::among(Some("bob"), &first), Token::among(Some("bob"), &last));
    assert_ne!(Token::among(Some("bob"), &first), Token::among(Some("x"), &first));
}

#[test]
fn the_default_sandbox_shows_offsets_and_every_member() {
    let joins: String = (3..=5).map(|n| format!("consumer bill-{n} --topic orders --group billing\n")).collect();
    let script = format!("{}\n{joins}run 15s\n", Scenario::named("first").unwrap().script);
    let (player, _) = play_to_end(&script, 1);
    for size in SANDBOXES {
        let picture = picture(&player, &Cast::everyone(), size, Detail::Simple);
        for start in ["leo(orders-", "committed(billing, orders-", "lag(billing, orders-"] {
            let is_match = |reading: &&Reading| matches!(reading, Reading::Value(call, _) if call.starts_with(start));
            assert_eq!(picture.readings.iter().filter(is_match).count(), 3, "{start} at {size:?}");
        }
        assert!(
            contains_text(&picture, "acks=1")
                && (contains_text(&picture, "Idle") || contains_text(&picture, "+2 more")),
            "{size:?}"
        );
    }
}

#[test]
#[ignore = "CI tier"]
fn a_small_stage_shows_what_is_folded_and_who_is_blocked() {
    let after = |faults: &str| picture(&default_sandbox_after(faults), &Cast::everyone(), SANDBOXES[2], Detail::Simple);
    assert!(contains_text(&after(""), "4 followers hidden"));
    let two_crashes = "crash broker 1\nrun 13s\ncrash broker 2\nrun 20s\n";
    assert!(contains_text(&after(two_crashes), "Readable before"));
    assert!(!contains_text(&after(&format!("{two_crashes}crash broker 3\nrun 20s\n")), "Sending"));
}

const EVERY_BROKER_CRASHES: &str = "crash broker 3\nrun 15s\ncrash broker 1\nrun 15s\ncrash broker 2\nrun 15s\n";

fn default_sandbox_after(commands: &str) -> Player {
    play_to_end(&format!("{}\n{commands}", Scenario::named("first").unwrap().script), 1).0
}

#[test]
#[ignore = "CI tier"]
fn the_caption_names_the_brokers_whose_return_elects_a_leader() {
    let one_stops = EVERY_BROKER_CRASHES.replace("crash broker 1", "stop broker 1");
    let one_returns = format!("{EVERY_BROKER_CRASHES}start broker 2\nrun 60s\n");
    let other_returns = format!("{EVERY_BROKER_CRASHES}start broker 1\nrun 60s\n");
    for (faults, detail, fix) in [
        (EVERY_BROKER_CRASHES, "The controller is waiting for brokers 1 and 2.", "start broker 1\nstart broker 2"),
        (&one_stops, "The controller is waiting for broker 1.", "start broker 1"),
        (&one_returns, "The controller is waiting for broker 1.", "start broker 1"),
        (&other_returns, "The controller is waiting for broker 2.", "start broker 2"),
    ] {
        let player = default_sandbox_after(faults);
        assert_eq!(current_caption(&player).detail, format!("No running replica is known to be in sync. {detail}"));
        let fixed = default_sandbox_after(&format!("{faults}{fix}\nrun 15s\n"));
        let mut orders = fixed.scene().partitions.iter().filter(|(tp, _)| &*tp.topic == "orders");
        assert!(orders.all(|(_, partition)| partition.leader.is_some()), "{detail}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_consumer_that_no_broker_serves_is_not_reading() {
    let no_leader = format!("{EVERY_BROKER_CRASHES}start broker 2\nrun 60s\n");
    for faults in [&no_leader, "pause broker 1\npause broker 2\npause broker 3\nrun 3s\n"] {
        let picture = picture(&default_sandbox_after(faults), &Cast::everyone(), SANDBOXES[0], Detail::Simple);
        assert!(contains_text(&picture, "Can't fetch") && !contains_text(&picture, "Reading"), "{faults}");
        assert!(!contains_text(&picture, "Readable before"), "{faults}");
    }
}

#[test]
fn a_partition_without_a_leader_has_unknown_lag() {
    let coordinator_survives = "cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic orders --replica-assignment 1\nproducer checkout --topic orders --rate 1/s
consumer billing --topic orders --group bills --commit each\nrun 15s\ncrash broker 1\nrun 20s\n";
    let players = [default_sandbox_after(EVERY_BROKER_CRASHES), play_to_end(coordinator_survives, 1).0];
    for (player, size) in players.iter().flat_map(|player| SANDBOXES.map(|size| (player, size))) {
        let picture = picture(player, &Cast::everyone(), size, Detail::Simple);
        assert!(contains_text(&picture, "lag ?") || contains_text(&picture, "lag unknown"), "{size:?}");
        assert!((0..10).all(|digit| !contains_text(&picture, &format!("lag {digit}"))), "{size:?}");
    }
}

#[test]
#[ignore = "CI tier"]
fn the_numbers_add_up_after_the_high_watermark_falls() {
    check_falling_high_watermarks(400);
}

fn check_falling_high_watermarks(step_ms: usize) {
    let mut first_row_falls = 0;
    for offset_ms in (0..3_000).step_by(step_ms) {
        let two_crashes = format!("crash broker 1\nrun {}ms\ncrash broker 2\nrun 15s\n", 13_000 + offset_ms);
        let player = default_sandbox_after(&two_crashes);
        let drawn = picture(&player, &Cast::everyone(), SANDBOXES[0], Detail::Simple);
        for (tp, committed) in &player.scene().groups["billing"].committed {
            let high_watermark = player.scene().leader_replica(tp).unwrap().1.hw;
            let has_fallen = *committed > high_watermark;
            assert_eq!(contains_text(&drawn, &format!("New leader's high watermark: {high_watermark}")), has_fallen);
            // A phone has room for the label only above a broker's first row.
            if has_fallen && tp.partition == 0 {
                let phone = picture(&player, &Cast::everyone(), SANDBOXES[3], Detail::Simple);
                assert!(contains_text(&phone, &format!("High watermark: {high_watermark}")), "{offset_ms} ms");
                first_row_falls += 1;
            }
        }
        // Broker 3 has the longest logs, even where broker 2 has the higher high watermark.
        let player = default_sandbox_after(&format!("{two_crashes}crash broker 3\nrun 15s\n"));
        let drawn = picture(&player, &Cast::everyone(), SANDBOXES[0], Detail::Simple);
        for partition in 0..3 {
            let end = |broker| player.scene().replicas[&(TopicPartition::new("orders", partition), broker)].leo;
            assert!(contains_text(&drawn, &format!("{} behind", end(3) - end(1))), "{offset_ms} ms");
            assert_eq!(player.scene().log_end_offset(&TopicPartition::new("orders", partition)), end(3));
        }
    }
    assert!(first_row_falls > 0);
}

#[test]
fn a_commit_past_the_high_watermark_does_not_imply_a_new_leader() {
    let script = "cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic orders --replica-assignment 1:2,1:2 --config min.insync.replicas=2
producer checkout --topic orders --rate 5/s --command-property acks=1
consumer bill-1 --topic orders --group billing --commit each
run 15s\ncrash broker 2\nrun 20s\n";
    let (player, _) = play_to_end(script, 1);
    let mut scene = player.scene().clone();
    let committed = &mut scene.groups.get_mut("billing").unwrap().committed;
    assert!(!committed.is_empty());
    for (tp, offset) in committed {
        *offset = player.scene().log_end_offset(tp);
    }
    let player = Player::new(scene, player.position(), kafka_terrarium::base::SimDuration(25_000));
    let drawn = picture(&player, &Cast::everyone(), SANDBOXES[0], Detail::Simple);
    assert!(contains_text(&drawn, "Readable before") && !contains_text(&drawn, "New leader's"));
}

#[test]
#[ignore = "CI tier"]
fn a_running_consumer_is_not_blamed_for_a_stalled_coordinator() {
    let text = caption_text(&default_sandbox_after("cut broker 1 broker 2\ncut broker 1 broker 3\nrun 5s\n"));
    assert!(text.contains("is running, but its heartbeat is late."), "{text}");
    for fault in ["pause consumer bill-1", "crash consumer bill-1"] {
        let text = caption_text(&default_sandbox_after(&format!("{fault}\nrun 8s\n")));
        assert!(text.starts_with("bill-1 is not responding."), "{text}");
    }
}

fn current_caption(player: &Player) -> Caption {
    let (scene, situation, timeline, waits) = (player.scene(), player.situation(), player.timeline(), player.waits());
    caption(&CaptionContext {
        scene,
        situation,
        at: SimTime(player.now() as u64),
        timeline,
        waits,
        notable_events: &[],
    })
}

fn caption_text(player: &Player) -> String {
    current_caption(player).plain()
}

#[test]
#[ignore = "CI tier"]
fn a_session_past_its_deadline_is_overdue_instead_of_stuck_at_zero() {
    let script = format!("{}\ncrash broker 1\nrun 12s\n", Scenario::named("first").unwrap().script);
    let (_, mut watch) = play_to_end(&script, 1);
    let end = watch.position().at;
    let mut was_overdue = false;
    for step in 0..150 {
        let player = seek(&mut watch, SimTime(end.0 - 6_000_000 + step * 40_000));
        let picture = picture(&player, &Cast::everyone(), SANDBOXES[0], Detail::Simple);
        assert!(!contains_text(&picture, "times out in 0.0 s"), "step {step}");
        was_overdue |= contains_text(&picture, "Broker 1 is overdue");
    }
    assert!(was_overdue);
}

#[test]
fn a_producer_that_has_gone_idle_is_not_writing() {
    let setup = "cluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic orders
producer checkout --topic orders\nrun 30s\n";
    let burst = "send checkout value=tea\n".repeat(20);
    for (commands, is_writing) in
        [("run 800ms", true), ("run 3s", false), ("run 15s\nsend checkout value=jam\nrun 800ms", true)]
    {
        let (player, _) = play_to_end(&format!("{setup}{burst}{commands}\n"), 1);
        let text = caption_text(&player);
        assert!(text.starts_with(if is_writing { "checkout is writing" } else { "No producer is writing" }), "{text}");
        let picture = picture(&player, &Cast::everyone(), SANDBOXES[0], Detail::Simple);
        assert_eq!(contains_text(&picture, "Sending"), is_writing, "{commands}");
        assert_eq!(contains_text(&picture, "20 ack"), !is_writing, "{commands}");
    }
}

/// The grid can't show voters, so with this cast, many partitions collapse into chips.
fn with_chips() -> Cast {
    Cast { voters: true, ..Cast::everyone() }
}

#[test]
fn a_consumer_counts_the_partitions_that_have_no_room_for_a_chip() {
    let script = "cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic orders --partitions 40
consumer billing-1 --topic orders --group billing\nconsumer billing-1-v2 --topic orders --group billing\nrun 15s\n";
    let (player, _) = play_to_end(script, 1);
    for size in SANDBOXES {
        let picture = picture(&player, &with_chips(), size, Detail::Simple);
        let card = picture.area_of(&Selection::Client(player.scene().consumers["billing-1"].host)).unwrap().grown(2.0);
        let on_card = picture.texts().filter(|(_, area)| card.holds(area.center(), area.middle()));
        let partitions = on_card.filter_map(|(text, _)| match text.split_at_checked(1)? {
            ("P", _) => Some(1),
            ("+", count) => count.parse::<u32>().ok(),
            _ => None,
        });
        assert_eq!(partitions.sum::<u32>(), 20, "{size:?}");
    }
    assert!(contains_text(&picture(&player, &with_chips(), SANDBOXES[0], Detail::Simple), "1′"));
}

#[test]
fn a_loss_in_several_partitions_is_totaled_on_the_broker_that_truncated() {
    let faults = "crash broker 1\ncrash broker 2\nrun 20s\ncrash broker 3\nrun 15s\nstart broker 2\nrun 10s
kafka-leader-election.sh --election-type unclean --all-topic-partitions\nrun 5s\nstart all\nrun 10s\n";
    let (player, watch) = play_to_end(&format!("{}\n{faults}", Scenario::named("first").unwrap().script), 1);
    let world = watch.session().world();
    assert_eq!(world.losses().len(), 3);
    let unchecked = Vec::from_iter(player.scene().laws.iter().filter(|it| is_unchecked(it)).map(|it| &it.name));
    assert_eq!(unchecked, ["committed-stable"], "a check mark would contradict the loss");
    for size in SANDBOXES {
        let picture = picture(&player, &Cast::everyone(), size, Detail::Simple);
        let labels = Vec::from_iter(picture.labels.iter().filter(|label| label.text.contains("then lost")));
        let [label] = labels[..] else { panic!("{size:?}: {labels:?}") };
        assert_eq!(label.text, format!("{} acknowledged, then lost", world.lost()));
        let broker = picture.area_of(&Selection::Broker(3)).unwrap();
        assert!(broker.holds(label.area.center(), label.area.middle()), "{size:?}: {label:?}");
    }
}

#[test]
fn a_brokers_health_count_includes_its_unfolded_partitions() {
    let script = "cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --partitions 30 --replication-factor 3
producer p --topic t --rate 2/s\nrun 2s\nstop broker 2\nrun 5s\n";
    let (player, _) = play_to_end(script, 1);
    for size in SANDBOXES {
        let grid = picture(&player, &Cast::everyone(), size, Detail::Simple);
        assert!(grid.labels.iter().any(|label| label.text.ends_with(": 30 under-replicated")), "{size:?}");

        let picture = picture(&player, &with_chips(), size, Detail::Simple);
        let counts = picture.labels.iter().filter_map(|label| label.text.strip_suffix(" under-replicated"));
        assert_eq!(counts.map(|count| count.parse::<u32>().unwrap()).sum::<u32>(), 30, "{size:?}");
    }
}

#[test]
fn a_folded_broker_is_named_with_its_loss() {
    let script = "cluster --brokers 30 --controllers 1 --network datacenter
kafka-topics.sh --create --topic a --replica-assignment 1:2
kafka-topics.sh --create --topic t --replica-assignment 20:21 --config unclean.leader.election.enable=true
producer p --topic t --rate 2/s\nrun 2s\nstop broker 21\nrun 5s\nstop broker 20\nrun 5s\nstart broker 21\nrun 15s
start broker 20\nrun 15s\n";
    let (player, watch) = play_to_end(script, 1);
    let label = format!("Broker 20: {} acknowledged, then lost", watch.session().world().lost());
    for (width, height) in SANDBOXES {
        // Only the selected partition's brokers are unfolded.
        let selected = Some(Selection::Partition(TopicPartition::new("a", 0)));
        let setup = Setup { width, height, selected, cast: Cast::everyone(), ..Setup::default() };
        let picture = draw(Moment::of(&player), &setup);
        assert!(contains_text(&picture, &label), "{width} x {height}");
    }
}

#[test]
fn a_truncation_is_not_called_harmless_while_only_a_stopped_leader_has_the_record() {
    let text = terrarium_course::lesson_source("7.8")
        .unwrap()
        .replace("click \"Elect the preferred leader\"", "stop broker 2\nrun 5s");
    let picture = stops_of(&text).iter().find(|stop| stop.name.contains("slip 1")).unwrap().draw(Screen::Laptop);
    assert!(contains_text(&picture, "then lost") && !contains_text(&picture, "no acked write lost"));
}

#[test]
#[ignore = "CI tier"]
fn a_one_way_cut_blocks_only_its_own_direction() {
    let is_cut = |step| find_stop("5.3", step).draw(Screen::ALL[0]).legend.contains(&Mark::Broken);
    assert_eq!(["The first attempt", "The lost response"].map(is_cut), [false, true]);
}

#[test]
#[ignore = "CI tier"]
fn a_challenge_says_what_happened_last() {
    for (lesson, expected) in
        [("4.2", "`shipping` *processed offset 8* of `orders-0`."), ("3.3", "`shipping2` is *running*")]
    {
        let stop = find_stop(lesson, "the solution");
        assert_eq!(stop.kind, StopKind::Solved(0));
        let text = latest_event(stop.player.scene(), &stop.cast).unwrap();
        assert!(text.starts_with(expected), "{text}");
    }
    // With a steady producer, an assignment is notable, but a single record isn't.
    let mut stop = find_stop("3.4", "the solution");
    stop.cast.records = 0;
    let text = latest_event(stop.player.scene(), &stop.cast).unwrap();
    assert!(text.starts_with("`shipping4` *was assigned*"), "{text}");
}

#[test]
#[ignore = "CI tier"]
fn a_solved_challenge_does_not_show_the_lessons_failures_as_its_own() {
    for lesson in ["4.7", "5.5", "6.1", "7.4", "7.5", "10.6", "12.2", "12.3", "12.4"] {
        let picture = find_stop(lesson, "the solution").draw(Screen::Laptop);
        for mark in [Mark::Failed, Mark::Skipped, Mark::Diverged, Mark::Duplicate] {
            assert!(!picture.legend.contains(&mark), "{lesson}: {mark:?}");
        }
        for text in ["last error", "failed", "records lost", "slowest ack", "processed twice"] {
            assert!(!contains_text(&picture, text), "{lesson}: {text}");
        }
    }
    // Here, the task is to repair them.
    assert!(!contains_text(&find_stop("4.3", "slip 2").draw(Screen::Laptop), "from before"));
}

#[test]
#[ignore = "CI tier"]
fn a_poll_with_gaps_shows_the_records_between_its_ends() {
    for (lesson, name, expected) in [("9.4", "slip 3", [2, 3, 4]), ("10.2", "the solution", [0, 1, 3])] {
        let stop = find_stop(lesson, name);
        let scene = stop.player.scene();
        let polled = &scene.clients[&scene.consumers["audit"].host].polled;
        assert_eq!(Vec::from_iter(polled.iter().map(|record| record.offset)), expected, "{lesson}");
    }
}

#[test]
fn a_consumer_that_uses_kip_848_shows_no_client_side_assignor() {
    let (player, _) = play_to_end(
        "cluster --brokers 1\nkafka-topics.sh --create --topic orders
consumer c --topic orders --group g --command-property group.protocol=consumer\nrun 5s
#: cast c orders partition.assignment.strategy\n",
        1,
    );
    let readouts = &player.details().unwrap().readouts;
    assert_eq!(Vec::from_iter(readouts.iter().map(|readout| &readout.text)), ["group.protocol=consumer"]);
}

#[test]
fn a_phone_has_room_for_a_large_quorum() {
    for voters in [4, 5, 7] {
        let mut script = "cluster --brokers 3 --controllers 3 --quorum dynamic\nrun 5s\n".to_owned();
        for id in 104..=100 + voters {
            script += &format!("controller {id}\nrun 3s\n");
            script += &format!("kafka-metadata-quorum.sh --command-config controller-{id}.properties add-controller\n");
        }
        let (player, _) = play_to_end(&(script + "crash controller 102\nrun 9s\n"), 1);
        let picture = picture(&player, &Cast { voters: true, ..Cast::everyone() }, SANDBOXES[3], Detail::Simple);
        assert!(
            (1..=voters).all(|n| contains_text(&picture, &(100 + n).to_string())) && contains_text(&picture, "Down"),
            "{voters}"
        );
        assert!(!contains_text(&picture, "…"), "{voters}: {:?}", picture.labels);
    }
}

#[test]
fn a_failed_record_keeps_its_key_until_newer_records_replace_it() {
    let script = "cluster --brokers 1\nkafka-topics.sh --create --topic t --config max.message.bytes=90\nproducer p --topic t\n\
                  send p key=bob value=0123456789012345678901234567890123456789\nrun 2s\n";
    for (later, is_drawn) in [(2, true), (3, false)] {
        let (player, _) = play_to_end(&(script.to_owned() + &"send p key=alice value=a\nrun 1s\n".repeat(later)), 1);
        assert!(player.scene().clients.values().any(|it| it.failed_key.as_deref() == Some("bob")));
        let picture = picture(&player, &Cast::default(), SANDBOXES[0], Detail::Simple);
        assert_eq!(picture.legend.contains(&Mark::Failed), is_drawn, "after {later} records");
    }
}

#[test]
#[ignore = "CI tier"]
fn connect_and_mirror_maker_are_wired_to_their_topics() {
    for (lesson, topic, writes) in [("11.7", "orders", true), ("11.8", "orders", false), ("11.8", "B/A.orders", true)] {
        let stop = find_stop(lesson, "the check");
        let mut used = stop.player.scene().clients.values().flat_map(|it| &it.used);
        assert!(used.any(|(tp, own)| (&*tp.topic, *own) == (topic, writes)), "{lesson}: {topic}");
    }
}

#[test]
fn a_consumers_name_stays_under_its_position() {
    let script = "cluster --brokers 1\nkafka-topics.sh --create --topic t\nproducer p --topic t\n".to_owned()
        + &"send p key=alice value=tea\n".repeat(5)
        + "run 1s\nconsumer billing --topic t --group a\nconsumer shipping --topic t --group b\nrun 10s\n";
    let (player, _) = play_to_end(&script, 1);
    for size in SANDBOXES {
        let picture = picture(&player, &Cast { commits: true, ..Cast::default() }, size, Detail::Simple);
        assert!(contains_text(&picture, "billing, shipping"), "{size:?}: {:?}", picture.labels);
    }
}

mod full_tier {
    #[test]
    #[ignore = "full tier"]
    fn the_numbers_add_up_whenever_the_second_broker_crashes() {
        super::check_falling_high_watermarks(100);
    }
}
