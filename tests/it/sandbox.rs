//! Tests what leads a beginner through the sandbox: answers, ready questions, filters, and the gallery.

use crate::branches::{assert_loads_unchanged, compare, play, second, seek_to, session_with_loss, start, what_if};
use kafka_terrarium::base::{SimTime, TopicPartition};
use kafka_terrarium::view::{Branches, Goal, WhatIf};
use terrarium_base::reports::{FaultMarker, Series};
use terrarium_model::activity::{Activity, suggested_what_ifs};
use terrarium_model::experiment::ClusterNumbers;
use terrarium_model::filter::Filter;
use terrarium_model::metrics::{Axes, Chart};
use terrarium_model::scenarios::{BuiltIn, SCENARIOS, Scenario, version_line};
use terrarium_model::stage::Selection;
use terrarium_watch::activity::activity;
use terrarium_watch::history::lag_history;

/// Starts a cluster in which each broker leads one partition, and plays it to 20 s. `flags` are for the consumers.
fn start_shop(flags: &str) -> Branches {
    let mut branches = start(&format!(
        "cluster --brokers 3 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders --replica-assignment 2:3:1,3:1:2,1:2:3
producer shop --topic orders --rate 6/s --keys uniform:7
consumer a --topic orders --group billing {flags}
consumer b --topic orders --group billing {flags}
"
    ));
    play(&mut branches, second(20));
    branches
}

fn run(branches: &mut Branches, line: &str, until: u64) {
    branches.command(line, false).expect(line);
    play(branches, second(until));
}

fn report(branches: &Branches) -> Activity {
    activity(branches.open(), branches.open().watch.position().at)
}

fn questions(branches: &Branches) -> Vec<(String, WhatIf)> {
    let track = branches.open();
    suggested_what_ifs(&report(branches).actions, track.watch.scene(), &track.chronicle, track.watch.position().at)
}

#[test]
fn a_script_is_pending_until_it_makes_its_last_change_or_is_canceled() {
    let rewound = |script: &str| {
        let mut branches = start(&format!("cluster --brokers 2 --controllers 1\n{script}\nrun 10s"));
        play(&mut branches, second(20));
        seek_to(&mut branches, Goal::Time(second(2)));
        branches.command("crash broker 2", true).unwrap();
        branches
    };
    for script in ["run 8s\ncrash broker 1", "at 8s crash broker 1\nrun 8s"] {
        let (mut played, mut canceled) = (rewound(script), rewound(script));
        assert!(report(&played).has_script_left, "{script}");
        play(&mut played, second(12));
        canceled.command("cancel  script", false).unwrap();
        assert!(!report(&played).has_script_left && !report(&canceled).has_script_left, "{script}");
    }
    assert!(!report(&rewound("at 6s show time()\nrun 8s\nkafka-topics.sh --list")).has_script_left);
    let mut late = rewound("at 60s crash broker 1");
    play(&mut late, second(30));
    assert!(report(&late).has_script_left, "the script's lines have all run, but its crash is still scheduled");
}

#[test]
fn a_crash_says_who_took_over_and_when() {
    let mut branches = start_shop("");
    run(&mut branches, "crash leader(orders-0)", 35);
    let (track, tp) = (branches.open(), TopicPartition::new("orders", 0));
    let elected = track.chronicle.leaderships(&tp).iter().find(|it| it.leader == Some(3)).unwrap().at;
    let delay = terrarium_model::text::format_duration(elected.since(second(20)));
    let takeover_text = |at| activity(track, second(at)).takeover.map(|it| it.text);
    assert_eq!(takeover_text(19), None);
    assert_eq!(takeover_text(22).unwrap(), "Broker 2 crashed, and no new leader has been elected for `orders-0` yet.");
    let reason = "The controller first waited for `broker.session.timeout.ms`.";
    assert_eq!(
        takeover_text(35).unwrap(),
        format!("Broker 3 took over `orders-0`, {delay} after broker 2 went down. {reason}")
    );
}

#[test]
fn new_leaders_are_named_in_the_order_of_their_partitions() {
    let mut branches =
        start("cluster --brokers 3 --controllers 1\nkafka-topics.sh --create --topic t --replica-assignment 3:2,3:1\n");
    play(&mut branches, second(5));
    run(&mut branches, "crash broker 3", 20);
    let text = report(&branches).takeover.unwrap().text;
    assert!(text.starts_with("Brokers 2 and 1 took over `t-0` and `t-1`, "), "{text}");
}

#[test]
fn a_takeover_gives_the_real_reason() {
    let all_crash = [("crash broker 2", 5), ("crash broker 3", 20), ("crash broker 1", 35), ("start broker 2", 45)];
    let force = [("kafka-leader-election.sh --election-type unclean --all-topic-partitions", 55)];
    let forced = [&all_crash[..], &force[..]].concat();
    let eligible = [("stop broker 3", 10), ("stop broker 2", 15), ("crash broker 1", 30), ("start broker 2", 45)];
    for (allows_unclean, commands, reason) in [
        (false, &forced[..], "an operator forced an unclean election."),
        (true, &all_crash[..], "`unclean.leader.election.enable=true` allowed an unclean election."),
        (false, &eligible[..], "There was no leader until an eligible replica came back."),
    ] {
        let text = takeover_after(allows_unclean, commands);
        assert!(text.starts_with("Broker 2 took over `t-0`, ") && text.ends_with(reason), "{text}");
        assert!(!text.contains("session.timeout.ms"), "{text}");
    }
    let staggered = [("crash broker 1", 9), ("crash broker 2", 25)];
    let text = takeover_after(false, &staggered);
    assert!(text.starts_with("Broker 3 took over `t-0`, ") && text.ends_with("a broker that was down too."), "{text}");
    let plan = r#"echo '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2,3]}]}' > plan.json"#;
    let execute =
        "kafka-reassign-partitions.sh --execute --reassignment-json-file plan.json --bootstrap-server broker-2:9092";
    let text = takeover_after(false, &[(plan, 6), ("crash broker 1", 7), (execute, 25)]);
    assert!(text.ends_with("A reassignment moved the leadership."), "{text}");
    let failover = [("crash broker 1", 6), ("crash controller 101", 8), ("start controller 101", 35)];
    let text = takeover_after(false, &failover);
    assert!(text.ends_with("`broker.session.timeout.ms`. A new controller also had to take over."), "{text}");
}

/// Runs each command and plays to its second, starting at 5 s with broker 1 as the leader of `t-0`.
fn takeover_after(allows_unclean: bool, commands: &[(&str, u64)]) -> String {
    let mut branches = start(&format!(
        "cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic t --replica-assignment 1:2:3 --config min.insync.replicas=2 \
--config unclean.leader.election.enable={allows_unclean}
"
    ));
    play(&mut branches, second(5));
    for (line, until) in commands {
        run(&mut branches, line, *until);
    }
    report(&branches).takeover.unwrap().text
}

#[test]
fn comparing_runs_prefers_a_group_that_reads_the_largest_topic() {
    let mut branches = start_shop("");
    run(&mut branches, "kafka-topics.sh --create --topic clicks", 21);
    run(&mut branches, "consumer tracker --count 3 --topic clicks --group analytics", 35);
    let scene = branches.open().watch.scene();
    assert_eq!(scene.groups["analytics"].members.len(), 3);
    let numbers = ClusterNumbers::of(scene).unwrap();
    assert_eq!((&*numbers.topic, numbers.group.as_deref()), ("orders", Some("billing")));
}

#[test]
fn no_broker_takes_over_a_single_replica() {
    let mut branches =
        start("cluster --brokers 2 --controllers 1\nkafka-topics.sh --create --topic t --replica-assignment 1");
    run(&mut branches, "crash broker 1", 25);
    assert!(report(&branches).takeover.unwrap().text.starts_with("No broker could take over `t-0`"));
    run(&mut branches, "start broker 1", 35);
    assert_eq!(report(&branches).takeover.unwrap().text, "No other broker took over `t-0` before broker 1 came back.");
}

#[test]
fn an_eager_rebalance_stops_every_consumer_even_if_one_has_crashed() {
    let mut branches = start_shop("");
    run(&mut branches, "crash consumer b", 20);
    run(&mut branches, "consumer c --topic orders --group billing", 80);
    let text = report(&branches).rebalance.unwrap().text;
    assert!(text.starts_with("`a` stopped reading for up to "), "{text}");
}

#[test]
#[ignore = "CI tier"]
fn who_stops_reading_depends_on_the_protocol() {
    let cooperative =
        "--command-property partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor";
    for (flags, expected) in [
        ("", "`a` and `b` stopped reading for up to "),
        (cooperative, "` stopped reading only `orders-"),
        ("--command-property group.protocol=consumer", "` stopped reading only `orders-"),
    ] {
        let mut branches = start_shop(flags);
        run(&mut branches, &format!("consumer c --topic orders --group billing {flags}"), 20);
        assert_eq!(report(&branches).joining.unwrap(), "`c` is *joining* group `billing`.");
        play(&mut branches, second(40));
        let Activity { rebalance, joining, .. } = report(&branches);
        let (text, assigned) = (rebalance.unwrap().text, &branches.open().watch.scene().consumers["c"].assigned[0]);
        assert!(text.contains(expected) && text.ends_with(&format!("`c` got `{assigned}`.")), "{flags}: {text}");
        assert_eq!(joining, None);
        run(&mut branches, "close a", 55);
        assert_eq!(report(&branches).rebalance.unwrap().text, text, "a later rebalance doesn't change the answer");
        run(&mut branches, &format!("consumer d --topic orders --group other {flags}"), 70);
        assert_eq!(report(&branches).rebalance.unwrap().text, "No consumer had to stop. `d` got 3 partitions.");
    }
}

#[test]
fn share_consumers_stop_no_one_and_assigned_consumers_never_join() {
    let mut branches = start_shop("--share");
    run(&mut branches, "consumer manual --assign orders-0 --group other", 21);
    assert_eq!((report(&branches).rebalance, report(&branches).joining), (None, None));
    run(&mut branches, "consumer c --topic orders --group billing --share", 35);
    let text = report(&branches).rebalance.unwrap().text;
    assert!(text.starts_with("No consumer had to stop. `c` got `orders-"), "{text}");
}

#[test]
#[ignore = "CI tier"]
fn the_answer_about_acks_counts_the_lost_records() {
    let branches = start(Scenario::named("leader-cut-off").unwrap().script);
    let lost = branches.open().watch.full_session().world().lost();
    let expected = format!(
        "No. With `acks=1`, `hasty` lost {lost} acknowledged records that only the old leader had. With `acks=all`, \
         `careful` lost none."
    );
    assert_eq!(report(&branches).acks.unwrap().text, expected);
}

#[test]
#[ignore = "CI tier"]
fn leaving_a_crash_out_gives_the_history_without_it() {
    let (mut branches, mut untouched) = (start_shop(""), start_shop(""));
    for line in ["send shop value=before", "crash broker 2", "send shop value=after"] {
        run(&mut branches, line, 20);
    }
    play(&mut branches, second(45));
    run(&mut untouched, "send shop value=before", 20);
    run(&mut untouched, "send shop value=after", 45);
    let (question, change) = questions(&branches).remove(0);
    assert_eq!(question, "What if broker 2 hadn’t crashed?");
    assert_eq!(what_if(&mut branches, &change), None);
    let hash = |branches: &Branches| branches.open().watch.full_session().world().trace_hash();
    assert_eq!(hash(&branches), hash(&untouched));
    assert_eq!(branches.undoable().redo, None);
    assert_loads_unchanged(&branches, &branches.to_save());
    let comparison = compare(&branches).1.comparison;
    assert_eq!(comparison.sides.map(|side| side.change), ["You crashed broker 2", "without crash broker 2"]);
    let sentence = comparison.sentence;
    assert!(sentence.contains(" with broker 2’s crash and ") && sentence.ends_with(" without it."), "{sentence}");
    assert!(what_if(&mut branches, &change).unwrap().starts_with("cannot leave out `crash broker 2`"));
}

#[test]
#[ignore = "CI tier"]
fn every_ready_question_runs() {
    let scenario = |name| start(Scenario::named(name).unwrap().script);
    for (mut branches, count) in [(session_with_loss(), 6), (scenario("first"), 2), (scenario("unclean-election"), 3)] {
        let ready = questions(&branches);
        assert_eq!(ready.len(), count, "{ready:?}");
        for (question, change) in ready {
            assert_eq!(what_if(&mut branches, &change), None, "{question}");
            seek_to(&mut branches, Goal::Branch(0));
        }
        assert_loads_unchanged(&branches, &branches.to_save());
    }
}

#[test]
fn only_commands_that_change_the_cluster_are_actions() {
    let mut branches = start_shop("");
    run(&mut branches, "kafka-topics.sh --describe", 21);
    run(&mut branches, "crash leader(orders-0)", 22);
    run(&mut branches, "crash leader(orders-1)", 23);
    run(&mut branches, "status", 23);
    branches.command("crash broker 9", false).unwrap_err();
    seek_to(&mut branches, Goal::Time(second(10)));
    let actions: Vec<_> = report(&branches).actions.into_iter().map(|it| (it.at, it.label)).collect();
    assert_eq!(actions, [(second(21), "You crashed broker 2".into()), (second(22), "You crashed broker 3".into())]);
}

#[test]
#[ignore = "CI tier"]
fn lag_history_matches_the_scene_at_each_time() {
    let (mut branches, partitions) = (start_shop(""), [TopicPartition::new("orders", 0)]);
    play(&mut branches, second(60));
    let tp = &partitions[0];
    let samples = lag_history(&branches.open().watch, "billing", &partitions).merged(tp, &[]);
    assert!(samples.len() > 4 && samples[0].at < 25e6, "{samples:?}");
    for sample in samples {
        seek_to(&mut branches, Goal::Time(SimTime(sample.at as u64)));
        let scene = branches.open().watch.scene();
        let shown = (scene.leader_replica(tp).unwrap().1.hw, scene.groups["billing"].committed(tp).unwrap());
        assert_eq!((sample.end, sample.committed), shown);
    }
}

#[test]
fn lag_history_has_the_changes_between_a_quiet_sessions_snapshots() {
    let mut branches = start(
        "cluster --brokers 1 --controllers combined --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders
producer shop --topic orders
consumer a --topic orders --group billing --consumer-property auto.offset.reset=earliest
run 15s
send shop value=a
run 8s
send shop value=b
run 8s
",
    );
    play(&mut branches, second(40));
    let partitions = [TopicPartition::new("orders", 0)];
    let samples = lag_history(&branches.open().watch, "billing", &partitions).merged(&partitions[0], &[]);
    for at in (18..40).map(second) {
        seek_to(&mut branches, Goal::Time(SimTime(at.0 - 1_000_000)));
        let scene = branches.open().watch.scene();
        let Some(committed) = scene.groups["billing"].committed(&partitions[0]) else { continue };
        let end = scene.leader_replica(&partitions[0]).unwrap().1.hw;
        let charted = samples.iter().rfind(|sample| sample.at <= at.0 as f64).unwrap();
        assert!(charted.end >= end && charted.committed >= committed, "{charted:?} is stale at {at}");
    }
    assert_eq!(samples.last().map(|sample| (sample.end, sample.committed)), Some((2, 2)));
}

#[test]
fn filters_find_partitions_and_errors() {
    let mut branches = start_shop("");
    run(&mut branches, "consumer c --topic orders --group billing", 21);
    let (scene, sent) = (branches.open().watch.scene(), branches.open().watch.recent().sent);
    let names = |text| Filter::new(text).partitions(scene).iter().map(|(tp, _)| tp.to_string()).collect::<Vec<_>>();
    assert_eq!(names(""), ["orders-0", "orders-1", "orders-2", "__consumer_offsets-0"]);
    assert_eq!(names(" Orders-1"), ["orders-1"]);
    let found = sent.iter().filter(|packet| Filter::new("member_id").matches_message(packet, scene));
    let found: Vec<_> = found.map(|packet| format!("{} {}", packet.api, packet.summary())).collect();
    assert_eq!(found, ["JoinGroup MEMBER_ID_REQUIRED"]);
}

#[test]
fn crowded_fault_markers_share_a_label() {
    let mut metrics = start_shop("").open().watch.full_session().world().metrics();
    let everywhere: Vec<u64> = (0..20).collect();
    for (times, label) in
        [(&[2, 3, 4][..], "crash broker 1 and 2 more"), (&[19], "crash broker 1"), (&everywhere, "20 faults")]
    {
        let marker = |at: &u64| FaultMarker { at: second(*at), until: None, command: "crash broker 1".into() };
        metrics.faults = times.iter().map(marker).collect();
        let chart =
            Chart { axes: Axes::of(Series::Lag, &[&metrics]), run: Some(&metrics), all_runs: &[], color: "key-0" };
        assert!(chart.svg(240.0, 96.0).contains(&format!(">{label}<")), "{label}");
    }
}

#[test]
fn an_earlier_text_is_still_its_scenario() {
    let (old, title) = (include_str!("../released/leader-cut-off.terra"), "A leader that nobody told");
    assert_eq!([Scenario::of(old), Scenario::titled(title)], [Scenario::named("leader-cut-off"); 2]);
    assert_eq!(BuiltIn::of(old), Some(BuiltIn { title, is_story: true }));
    assert_eq!(BuiltIn::of(&format!("{old}crash broker 2\n")), None, "an edited script is the user's own");
}

#[test]
fn every_scenario_version_is_listed() {
    let listed = include_str!("../../crates/model/src/scenario_versions.txt");
    let missing: String = SCENARIOS.iter().map(version_line).filter(|line| !listed.contains(line)).collect();
    assert!(missing.is_empty(), "add these lines to crates/model/src/scenario_versions.txt:\n{missing}");
}

#[test]
fn a_partition_offers_to_heal_only_while_it_has_stalled_replicas() {
    let tp = TopicPartition::new("orders", 0);
    let heal = |branches: &Branches| {
        let offers =
            terrarium_model::stage::available_actions(&Selection::Partition(tp.clone()), branches.open().watch.scene());
        offers.into_iter().map(|offer| offer.line).find(|line| line.starts_with("heal"))
    };
    let mut branches = start_shop("");
    run(&mut branches, "pause broker 1", 35);
    assert_eq!(heal(&branches), None, "a paused follower is out of the ISR, but not stalled");
    run(&mut branches, "resume broker 1", 45);
    run(&mut branches, "partition orders-0 --leader 2 --isr 2", 47);
    let line = heal(&branches).unwrap();
    let waits = terrarium_model::scene::waits(branches.open().watch.scene(), second(47));
    assert!(
        !waits.iter().any(|wait| matches!(wait.kind, terrarium_model::scene::WaitKind::CatchingUp { .. })),
        "{waits:?}"
    );
    run(&mut branches, &line, 47);
    assert_eq!(heal(&branches), None);
    play(&mut branches, second(55));
    assert_eq!(branches.open().watch.scene().partitions[&tp].isr.len(), 3);
}
