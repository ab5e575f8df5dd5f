//! Tests playback: how the clock advances over computed frames, and how long scenarios take on screen.

use crate::base::{SimDuration, SimTime, SortedMap, TopicPartition};
use crate::history::Playback;
use terrarium_model::playback::{Frame, HOP_MS, Pace, Player, Position, Speed};
use terrarium_model::released::SeekResult;
use terrarium_model::scenarios::{STORY_SEED, Scenario};
use terrarium_model::scene::Scene;
use terrarium_model::timeline::{Line, beginning};

fn frame(at: u64, steps: u64) -> Frame {
    Frame { position: position(at, steps), ..Frame::default() }
}

fn position(at: u64, steps: u64) -> Position {
    Position { at: SimTime(at), steps, events: steps, hash: steps }
}

fn player() -> Player {
    Player::new(Scene::default(), Position::default(), SimDuration::from_millis(7))
}

#[test]
fn the_clock_waits_for_computed_frames_with_one_request_in_flight() {
    let mut player = player();
    player.set_auto_tempo(false);
    player.play();
    let to = player.tick(16.0).expect("it asks for more");
    assert_eq!(player.now(), 0.0);
    assert_eq!(player.tick(16.0), None, "one request at a time");
    player.receive(vec![frame(50, 1), frame(200, 2)], position(to.0, 2), None, true);
    player.tick(10.0);
    assert_eq!((player.now(), player.position().steps), (100.0, 1));
    player.tick(10.0);
    assert_eq!((player.now(), player.position().steps), (200.0, 2));
    for _ in 0..100 {
        player.tick(100.0);
    }
    assert_eq!(player.now(), to.0 as f64);
}

fn line(at: u64, text: &str) -> Line {
    Line { at: SimTime(at), weight: terrarium_model::timeline::Weight::Routine, text: text.into() }
}

#[test]
fn pausing_stops_at_the_picture_and_discards_unseen_frames() {
    let mut player = player();
    player.play();
    player.tick(1.0);
    let ahead = Frame { lines: vec![line(500, "ahead")], ..frame(500, 9) };
    player.receive(vec![frame(5, 8), ahead], position(700, 9), None, true);
    player.tick(1.0);
    let now = player.now();
    player.pause();
    player.hold();
    player.receive(vec![frame(650, 10)], position(700, 10), None, true);
    assert_eq!((player.now(), player.position().steps), (now, 8));
    let back = Frame { lines: vec![line(5, "before")], ..frame(10, 8) };
    player.jump(SeekResult { frame: back, tip: None, ..SeekResult::default() });
    assert_eq!((player.now(), player.position()), (10.0, position(10, 8)));
    let texts: Vec<&str> = player.lines().iter().map(|(_, line)| line.text.as_str()).collect();
    assert_eq!((texts, player.last_loaded_line()), (vec!["before"], 1));
    assert_eq!(player.tick(50.0), None);
    player.receive(vec![frame(900, 9)], position(900, 9), None, true);
    assert_eq!((player.now(), player.position()), (900.0, position(900, 9)), "a step is shown immediately");
}

#[test]
fn a_message_delayed_earlier_is_still_in_flight_after_a_seek() {
    let scene = terrarium_model::scene::fixture::two_faults();
    let mut packets = terrarium_model::scene::fixture::two_faults_traffic(&scene, 12_820_000);
    packets.truncate(2);
    let (held, lost) = (packets[0].id, packets[1].id);
    let (frame, mut player) = (frame(99_000_000, 3), player());
    let frame = Frame { sent: packets, delayed: vec![(held, None)], lost: vec![lost], ..frame };
    player.jump(SeekResult { frame, tip: Some(position(99_500_000, 4)), ..SeekResult::default() });
    assert_eq!(player.flights().iter().map(|p| p.id).collect::<Vec<_>>(), [held]);
    assert_eq!((player.tip(), player.end()), (Some(position(99_500_000, 4)), 99_500_000.0));
}

#[test]
fn speeds_are_ordered_and_bounded() {
    assert_eq!(Speed::ONE.slower().slower().slower().slower().label(), "1/16×");
    assert_eq!(Speed::of(64.0).map(|s| s.faster().factor()), Some(64.0));
    assert!(Speed::ALL.windows(2).all(|w| w[0].0 < w[1].0) && Speed::nth(7).is_none());
}

/// What a new visitor sees.
const FIRST_SCRIPT: &str = include_str!("../../../../www/scenarios/first.terra");

#[test]
fn messages_are_slow_enough_to_follow_in_a_healthy_cluster() {
    let mut page = Playback::open(FIRST_SCRIPT, 7).expect("a script");
    let started_at = page.player().now();
    page.seconds_until(20.0, |player| {
        assert_ne!(player.pace(), Pace::Hurries, "{:?}", player.waits());
        player.hop_ms() < HOP_MS / 9.0
    });
    let simulated_seconds = (page.player().now() - started_at) / 1e6;
    assert!((0.6..2.0).contains(&simulated_seconds), "{simulated_seconds} simulated s in 20 s");
}

#[test]
fn a_new_leader_is_seen_within_twelve_seconds_of_the_crash() {
    let mut page = Playback::open(FIRST_SCRIPT, 7).expect("a script");
    page.seconds_until(3.0, |_| false);
    let tp = TopicPartition::new("orders", 0);
    let leader = move |player: &Player| player.scene().partitions[&tp].leader;
    let old = leader(page.player()).expect("the partition has a leader");
    page.command(&format!("crash broker {old}")).expect("the command succeeds");
    let started_at = page.player().now();
    let took = page.seconds_until(30.0, move |player| leader(player).is_some_and(|new| new != old));
    assert!((3.0..7.0).contains(&took), "{took} s");
    assert!(page.player().now() - started_at > 8e6, "the controller waited the full nine seconds");
    assert_eq!(page.player().pace(), Pace::Slow, "the election plays slowly");
    let took = page.seconds_until(30.0, |player| player.waits().is_empty());
    assert!(took < 12.0, "the producers have caught up {took} s after the election");
}

#[test]
#[ignore = "CI tier"]
fn a_crashed_members_partitions_are_reassigned_within_twelve_seconds() {
    let mut page = Playback::open(FIRST_SCRIPT, 7).expect("a script");
    page.seconds_until(1.0, |_| false);
    page.command("crash consumer bill-1").expect("the command succeeds");
    let took = page.seconds_until(30.0, |player| {
        let group = &player.scene().groups["billing"];
        group.members.len() == 1 && group.members[0].assigned.len() == 3
    });
    assert!((5.0..12.0).contains(&took), "{took} s");
}

#[test]
fn a_tools_output_appears_quickly_and_in_step_with_the_picture() {
    let mut page = Playback::open(FIRST_SCRIPT, 7).expect("a script");
    page.command("kafka-topics.sh --list").expect("the command succeeds");
    let took = page.seconds_until(30.0, |player| player.scene().tools().next().is_none());
    assert!(took < 1.0, "{took} s");
}

#[test]
#[ignore = "CI tier"]
fn a_faster_speed_is_never_slower() {
    let script = "cluster --brokers 2 --controllers 1 --network teaching\n\
                  kafka-topics.sh --create --topic t --replication-factor 2\n\
                  producer p --topic t --rate 5/s\nrun 2s\n";
    for auto in [false, true] {
        let time_reached = |(factor, _): &(f64, &str)| {
            let mut page = Playback::open(script, 7).expect("a script");
            page.player_mut().set_auto_tempo(auto);
            page.player_mut().set_speed(Speed::of(*factor).expect("a speed"));
            page.command("crash broker 2").expect("the command succeeds");
            page.seconds_until(8.0, |_| false);
            page.player().now()
        };
        let times: Vec<f64> = Speed::ALL.iter().map(time_reached).collect();
        assert!(times.windows(2).all(|pair| pair[0] < pair[1]), "auto-tempo {auto}: {times:?}");
    }
}

/// Opens a scenario at its first command, without its tour, so that auto-tempo sets the pace.
fn open_without_tour(scenario: &Scenario) -> Playback {
    let mut page = Playback::open(scenario.script, STORY_SEED).expect("a script");
    page.player_mut().set_tour(None);
    page.go_to(beginning(page.player().timeline().marks()).expect("the script has a command"));
    page
}

#[test]
fn a_scenario_shows_the_first_records_messages_one_by_one() {
    let mut page = open_without_tour(Scenario::named("first-record").expect("the scenario exists"));
    let (mut frames, end) = (SortedMap::<String, u32>::new(), page.player().timeline().ready().0 as f64);
    while page.player().now() < end {
        page.frame();
        let requests = page.player().flights().iter().filter(|packet| !packet.response && !packet.is_idle());
        for packet in requests {
            *frames.entry(packet.api.to_string()).or_default() += 1;
        }
    }
    for api in ["ApiVersions", "Metadata", "InitProducerId", "Produce", "FindCoordinator", "JoinGroup", "Fetch"] {
        assert!(frames.get(api).is_some_and(|frames| *frames >= 6), "{api}: {frames:?}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_scenario_shows_every_message_at_low_speed_or_without_auto_tempo() {
    for (factor, auto) in [(0.5, true), (1.0, false)] {
        let mut page = open_without_tour(Scenario::named("leader-crash").expect("the scenario exists"));
        let started_at = page.player().now();
        page.player_mut().set_speed(Speed::of(factor).expect("a speed"));
        page.player_mut().set_auto_tempo(auto);
        page.seconds_until(30.0, |_| false);
        assert!(page.player().now() - started_at < 200e3, "{}", page.player().now() - started_at);
    }
}

#[test]
#[ignore = "CI tier"]
fn going_back_to_the_default_speed_restores_the_default_pace() {
    let seconds_to_the_end = |speeds: &[f64]| {
        let mut page = open_without_tour(Scenario::named("leader-crash").expect("the scenario exists"));
        for factor in speeds.iter() {
            page.player_mut().set_speed(Speed::of(*factor).expect("a speed"));
        }
        let end = page.player().timeline().ready().0 as f64;
        page.seconds_until(300.0, |player| player.now() >= end)
    };
    let (untouched, restored) = (seconds_to_the_end(&[]), seconds_to_the_end(&[4.0, 1.0]));
    // A newly picked speed applies unchanged for five seconds.
    assert!(restored < untouched + 6.0, "{restored} s instead of {untouched} s");
}

/// Returns a metric's current value, and the first and last second of each span of its history.
fn metric(page: &Playback, name: &str, owner: &str) -> (Option<f64>, Vec<(f64, f64)>) {
    let player = page.player();
    let metrics = player.gauges().metrics(player.scene(), player.now());
    let is_wanted = |(bean, metric_owner, attribute): &(String, String, &str)| {
        metric_owner == owner && (bean.ends_with(name) || *attribute == name)
    };
    let metric = metrics.iter().find(|metric| is_wanted(&metric.name)).expect("the metric");
    let seconds = |at: f64| (at / 1e6).round();
    (metric.now, metric.history.iter().map(|it| (seconds(it.samples[0].0), seconds(it.until))).collect())
}

#[test]
#[ignore = "CI tier"]
fn metrics_are_current_after_a_seek_and_cover_only_what_was_played() {
    let script = "cluster --brokers 3 --controllers 1\n\
                  kafka-topics.sh --create --topic t --replica-assignment 1:2:3\n\
                  producer p --topic t --rate 20/s\n\
                  at 10s crash broker 1\nat 30s start broker 1\nrun until time() >= 50s within 60s\n";
    let mut page = Playback::open(script, 7).expect("a script");
    page.player_mut().set_auto_tempo(false);
    page.player_mut().set_speed(Speed::of(64.0).expect("a speed"));
    let play = |page: &mut Playback, from: u64, to: u64| {
        page.go_to(SimTime(from * 1_000_000));
        page.player_mut().stop_at(Some(SimTime(to * 1_000_000)));
        page.seconds_until(1e6, Player::has_stopped);
    };
    play(&mut page, 4, 8);
    assert_eq!(metric(&page, "LeaderCount", "broker 1"), (Some(1.0), vec![(4.0, 8.0)]));
    assert!(metric(&page, "record-send-rate", "p").0.is_some_and(|rate| (18.0..=22.0).contains(&rate)));

    page.go_to(SimTime(25_000_000));
    assert_eq!(metric(&page, "LeaderCount", "broker 1").0, None, "broker 1 is down");
    assert_eq!(metric(&page, "UnderReplicatedPartitions", "broker 2"), (Some(1.0), vec![(4.0, 8.0)]));
    assert_eq!(metric(&page, "record-send-rate", "p").0, None, "this moment wasn't sampled");

    play(&mut page, 40, 42);
    assert_eq!(metric(&page, "LeaderCount", "broker 2"), (Some(1.0), vec![(4.0, 8.0), (40.0, 42.0)]));
    play(&mut page, 8, 41);
    assert_eq!(metric(&page, "LeaderCount", "broker 2").1, [(4.0, 42.0)]);
    assert_eq!(metric(&page, "LeaderCount", "broker 1").1, [(4.0, 10.0), (30.0, 42.0)], "nothing while it was down");
    let written = page.player().gauges().all().find(|gauge| gauge.bean.ends_with("MessagesInPerSec")).expect("a gauge");
    let max_rate = written.samples.iter().map(|(_, rate)| *rate).fold(0.0, f64::max);
    assert!(max_rate < 130.0, "the election's backlog is about 190 records, over two seconds: {max_rate}");
}

#[test]
fn a_scenario_keeps_its_end_while_the_worker_runs_past_it() {
    let mut page = open_without_tour(Scenario::named("zookeeper-controller-crash").expect("the scenario exists"));
    let end = page.player().end();
    while page.player().now() < end - 1e6 {
        page.frame();
        assert_eq!(page.player().end(), end);
    }
}

#[test]
#[ignore = "CI tier"]
fn records_committed_by_a_crashed_leader_are_shown_as_committed() {
    let mut page = open_without_tour(Scenario::named("leader-crash").expect("the scenario exists"));
    page.go_to(SimTime(10_000_000));
    let (scene, tp) = (page.player().scene(), TopicPartition::new("orders", 0));
    let (leader, replica) = scene.leader_replica(&tp).expect("it is not fenced yet");
    assert!(!scene.broker_process(leader).is_up());
    let acked = scene.producers["shop"].acked as i64;
    assert_eq!((replica.hw, replica.lso), (acked, acked), "and not the checkpoint on its disk");
}
