//! Tests what the page shows of an episode, and its reruns.

use crate::branches::{play, seek_to, start, what_if};
use kafka_terrarium::base::{SimDuration, SimTime, TopicPartition};
use kafka_terrarium::session::Session;
use kafka_terrarium::view::{Branches, Goal, Watch};
use terrarium_model::episode::{EpisodeView, Knob, KnobChoice, Outage, ProtocolComparison, RerunResult, RowKind};
use terrarium_model::scenarios::{STORY_SEED, Scenario};
use terrarium_watch::activity::activity;
use terrarium_watch::activity::episodes::{compare, diverged_logs, list};
use terrarium_watch::branches::BranchesLoader;
use terrarium_watch::history::WatchExt;

pub(crate) fn starter(name: &str) -> Branches {
    Branches::new(Watch::start(Session::start(Scenario::named(name).unwrap().script, STORY_SEED).unwrap()))
}

/// Runs a command, and plays for some seconds.
pub(crate) fn act(branches: &mut Branches, line: &str, seconds: u64) {
    branches.command(line, false).expect(line);
    play(branches, branches.open().end() + SimDuration::from_secs(seconds));
}

fn latest(branches: &Branches) -> EpisodeView {
    let end = branches.open().end();
    list(branches, end, end, None).open.expect("an episode")
}

fn after(name: &str, line: &str, seconds: u64) -> (Branches, EpisodeView) {
    let mut branches = starter(name);
    act(&mut branches, line, seconds);
    let view = latest(&branches);
    (branches, view)
}

/// Reruns an episode, and goes back to the original.
fn rerun(branches: &mut Branches, view: &EpisodeView, choice: &KnobChoice) -> RerunResult {
    let (original, end) = (branches.list().open, branches.open().end());
    assert_eq!(what_if(branches, choice.what_if.as_ref().expect("another value")), None, "{choice:?}");
    let result = compare(branches, view.entry.key, Some("billing")).expect("a comparison");
    seek_to(branches, Goal::Branch(original));
    seek_to(branches, Goal::Time(end));
    result
}

/// Returns each knob that has a Try button, with the first outage that offers it.
fn suggestions<'a>(branches: &Branches, view: &'a EpisodeView) -> Vec<(Knob, &'a Outage)> {
    let (mut found, scene) = (Vec::<(Knob, &Outage)>::new(), branches.open().watch.stage_scene());
    for outage in &view.outages {
        for setting in outage.segments.iter().filter_map(|segment| segment.wait.setting.as_ref()) {
            let knob = Knob::of(setting, outage, view, scene);
            assert!(knob.is_some() || setting.suggestion.is_none(), "`{}` has no trade-off", setting.name);

            let is_new = |knob: &Knob| knob.suggestion.is_some() && found.iter().all(|(other, _)| other != knob);
            found.extend(knob.filter(is_new).map(|knob| (knob, outage)));
        }
    }
    found
}

fn check_shape(outage: &Outage, context: &str) {
    let tenths: u64 = outage.segments.iter().map(|segment| segment.tenths).sum();
    assert!((1..=4).contains(&outage.segments.len()), "{context}");
    assert_eq!(tenths, (outage.length.0 + 50_000) / 100_000, "{context}");
    assert!(outage.headline.contains(&outage.length_text()), "{context}: {}", outage.headline);

    let diagram = &outage.diagram;
    assert!(diagram.actors.len() <= 4 && diagram.rows.len() <= 9, "{context}");
    assert!(diagram.rows.is_sorted_by_key(|row| row.at), "{context}");
    for row in &diagram.rows {
        let excerpt = diagram.excerpt(row.at, 200.0);
        assert!(excerpt.row_positions().1 <= 200.0 && excerpt.rows.iter().any(|it| it.at == row.at), "{context}");

        // A response is only ever drawn after its request.
        if let [request, response] = row.arrows[..] {
            assert_eq!((request.from, request.to), (response.to, response.from), "{context}");
            assert!(request.sent_at < response.sent_at, "{context}");
        }
        assert!(row.arrows.iter().all(|arrow| arrow.sent_at <= row.at), "{context}");
    }
}

#[test]
fn a_starter_opens_without_an_episode_and_after_its_first_commit() {
    for name in ["first", "three-racks", "zookeeper"] {
        let branches = starter(name);
        let (end, scene) = (branches.open().end(), branches.open().watch.stage_scene());
        assert_eq!(list(&branches, end, end, None).entries, [], "{name}");
        for group in scene.groups.values() {
            assert!(terrarium_model::scene::is_lag_complete(scene, group), "{name}");
        }
    }
}

#[test]
fn a_leader_crash_has_its_waits_and_its_decisive_messages() {
    let (_, view) = after("first", "crash leader(orders-0)", 15);
    let clients = Vec::from_iter(view.outages.iter().map(|outage| &*outage.client));
    assert_eq!((&*view.entry.name, &clients[..2]), ("Failover", &["checkout", "kiosk"][..]));
    view.outages.iter().for_each(|outage| check_shape(outage, &outage.client));

    let outage = &view.outages[0];
    assert_eq!(outage.segments[0].wait.setting.as_ref().unwrap().name, "broker.session.timeout.ms");
    let rows = &outage.diagram.rows;
    assert_eq!((rows[1].kind, &*rows[1].text), (RowKind::Cause, "Crashed"));
    assert_eq!((&*rows[rows.len() - 1].text, rows[rows.len() - 1].arrows.len()), ("Writes again (Produce)", 2));
    assert!(outage.image(&view.entry.causes).contains("Crashed"));
}

#[test]
fn an_unfinished_episode_knows_how_far_to_skip() {
    let (mut branches, view) = after("first", "crash consumer bill-1", 2);
    let deadline = view.outages[0].deadline().expect("a session timer");
    assert!((41..=45).contains(&(deadline.since(branches.open().end()).as_millis() / 1_000)), "{deadline}");

    play(&mut branches, deadline + SimDuration::from_secs(5));
    let view = latest(&branches);
    assert!(!view.is_ongoing());

    // The other member's partition is the last to recover, but the diagram starts with the crashed member's.
    let rows = Vec::from_iter(view.outages[0].diagram.rows.iter().map(|row| row.text.split(" (").next().unwrap()));
    assert_eq!(rows[..3], ["Last contact", "Crashed", "Removes bill-1"]);
}

#[test]
fn a_slowed_consumer_that_leaves_its_group_is_one_episode_and_says_why() {
    let mut branches = starter("first");
    act(&mut branches, "restart group billing --command-property max.poll.interval.ms=10000", 8);
    act(&mut branches, "tune group billing --work 1s", 150);

    let (end, view) = (branches.open().end(), latest(&branches));
    assert!(view.entry.causes.contains("processing time"), "{}", view.entry.causes);
    assert_eq!(view.entry.name, "Slow consumer");
    assert_eq!(view.facts.iter().filter(|fact| fact.contains("so it left the group")).count(), 1, "{:?}", view.facts);
    assert!(view.facts[0].contains("The same goes for `bill-"), "{:?}", view.facts);

    let notices = list(&branches, end, end, None).notices;
    assert_eq!(
        notices.iter().filter(|it| it.text.starts_with("It missed its poll deadline")).count(),
        2,
        "{notices:?}"
    );
}

#[test]
fn the_open_episode_is_the_one_with_the_latest_cause_that_matters() {
    let mut branches = starter("first");
    act(&mut branches, "crash broker 2", 15);
    act(&mut branches, "restart consumer audit", 5);
    act(&mut branches, "crash broker 3", 0);
    act(&mut branches, "crash controller 101", 15);
    assert!(latest(&branches).entry.causes.contains("crashed broker 3"), "{:?}", latest(&branches).entry);
}

#[test]
fn an_earlier_outage_is_still_mentioned_when_another_fault_joins_its_episode() {
    let (mut branches, first) = after("first", "crash broker 2", 15);
    act(&mut branches, "crash broker 3", 15);

    let (outage, length) = (&latest(&branches).outages[0], first.outages[0].length_text());
    assert_eq!(outage.end, None);
    assert_eq!(outage.notes, [format!("`checkout` also couldn’t write for {length}, starting at 11.4 s.")]);
}

#[test]
#[ignore = "CI tier"]
fn every_try_on_the_starters_gives_a_shorter_wait() {
    let brokers = |count: i32| (1..=count).map(|id| (format!("crash broker {id}"), 15));
    let others = |lines: &[&str]| Vec::from_iter(lines.iter().map(|line| (line.to_string(), 55)));
    let first = ["crash consumer bill-1", "close bill-2", "power-loss broker 1", "pause broker 2"];
    let starters = [
        ("first", Vec::from_iter(brokers(3).chain(others(&first)))),
        ("zookeeper", Vec::from_iter(brokers(3).map(|(line, _)| (line, 25)))),
        ("three-racks", Vec::from_iter(brokers(2).chain(others(&["crash consumer ship-2"])))),
    ];

    let (mut tries, mut failures) = (0, Vec::new());
    for (name, line, seconds) in starters.iter().flat_map(|(name, all)| all.iter().map(move |it| (name, &it.0, it.1))) {
        let (mut branches, view) = after(name, line, seconds);
        view.outages.iter().for_each(|outage| check_shape(outage, line));

        for (knob, outage) in suggestions(&branches, &view) {
            let result = rerun(&mut branches, &view, &knob.choices[knob.suggestion.unwrap()]);
            let wait = |outage: &Outage| {
                let named = outage.segments.iter().filter(|it| it.wait.setting.iter().any(|it| it.name == knob.name));
                named.map(|segment| segment.tenths).sum::<u64>()
            };

            // A timer that was about to expire anyway can't get much shorter.
            let original = result.original.outages.iter().find(|it| it.is_same_client(outage)).unwrap();
            let is_shorter = result.counterpart(original).map_or(0, wait) < wait(original).max(11);
            if result.mismatch.is_some() || !is_shorter {
                let headline = result.headline(Some(original));
                failures.push(format!("{name}, {line}, {}: {headline} {:?}", knob.name, result.mismatch));
            }
            tries += 1;
        }
    }
    assert!(failures.is_empty() && tries >= 15, "{tries} tries\n{}", failures.join("\n"));
}

#[test]
#[ignore = "CI tier"]
fn a_join_can_be_rerun_with_every_other_protocol() {
    let (mut branches, view) = after("first", "clone consumer bill-2 bill-3", 12);
    let knob = Knob::protocol(&"billing".into(), branches.open().watch.stage_scene()).unwrap();
    assert_eq!((&*knob.value, &*view.outages[0].partitions), ("Eager", "P0–P2"));

    let mut runs = Vec::new();
    for choice in &knob.choices[1..] {
        let result = rerun(&mut branches, &view, choice);
        let moved = result.counterpart(&view.outages[0]).map(|outage| outage.partitions.len());
        assert_eq!((result.mismatch, moved), (None, Some("P0".len())), "{}", choice.label);

        // Only the partition that goes to the new member pauses.
        let [original, run] = result.group.unwrap();
        for lane in &run.lanes {
            assert_eq!(lane.has_moved(), !lane.pauses.is_empty(), "{lane:?}");
            assert_eq!(lane.has_moved(), lane.owners[1].as_deref() == Some("bill-3"), "{lane:?}");
        }
        runs.extend(runs.is_empty().then_some(("Eager", original)));
        runs.push((&choice.label, run));
    }

    let comparison = ProtocolComparison(runs.iter().map(|(name, run)| (*name, run)).collect());
    assert_eq!(comparison.headline(), "Eager paused *all 3 partitions*.");
    assert_eq!(comparison.detail(), "Cooperative paused 1. KIP-848 paused 1.");

    let first_marker = |index: usize| comparison.markers(&runs[index].1)[0].1;
    assert_eq!([0, 2].map(first_marker), [Some("SyncGroup"), Some("Heartbeat")]);
}

#[test]
#[ignore = "CI tier"]
fn a_static_members_restart_only_pauses_its_own_partitions() {
    let (mut branches, view) = after("first", "restart consumer bill-2", 12);
    let [original, run] = rerun(&mut branches, &view, &Knob::static_membership(&"billing".into())).group.unwrap();
    assert_eq!((original.paused(), run.lanes.iter().filter(|lane| lane.has_moved()).count()), (3, 0));
    assert!(run.paused() < 3, "{run:?}");
}

#[test]
fn a_harmless_fault_says_why_it_was() {
    let active = starter("first").open().watch.session().world().active_controller().unwrap();
    let (_, view) = after("first", &format!("crash controller {}", if active == 101 { 102 } else { 101 }), 3);
    assert_eq!(view.background, ["It was a standby, and 2 of 3 controllers are still a majority."]);
}

#[test]
fn a_blocked_consumer_still_knows_its_latest_records() {
    let (branches, _) = after("first", "busy bill-1 1m", 20);
    let scene = branches.open().watch.stage_scene();
    let latest = scene.clients[&scene.consumers["bill-1"].host].polled.last().unwrap();
    assert!(latest.offset < scene.foremost_replica(&latest.partition).unwrap().tail[0].offset);
    assert!(scene.keys.contains(latest.key.as_ref().unwrap()));
}

#[test]
#[ignore = "CI tier"]
fn a_headline_and_a_comparison_only_count_the_long_wait() {
    let (mut branches, view) = after("first", "crash consumer bill-2", 60);
    let outage = &view.outages[0];
    assert_eq!(outage.sample.len(), 1, "{}", outage.headline);
    assert!(outage.notes.iter().any(|note| note.contains("’s other partitions paused for at most 0.")), "{outage:?}");

    // Both runs start with the group's first join, which the comparison leaves out.
    let (knob, _) =
        suggestions(&branches, &view).into_iter().find(|(knob, _)| knob.name == "session.timeout.ms").unwrap();
    assert_eq!(what_if(&mut branches, knob.choices[knob.suggestion.unwrap()].what_if.as_ref().unwrap()), None);
    let sentence = crate::branches::compare(&branches).1.comparison.sentence.replace('\u{a0}', " ");
    assert!(sentence.contains(&format!("stalled for {}", outage.length_text())), "{sentence}: {}", outage.headline);
}

#[test]
#[ignore = "CI tier"]
fn an_idle_time_has_a_bar_a_rerun_and_a_lasting_length() {
    let grow = "kafka-topics.sh --alter --topic orders --partitions 4";
    let cases = [
        (grow, 5, "checkout", "metadata.max.age.ms", "`checkout` took *"),
        ("restart broker 2", 20, "broker 2", "leader.imbalance.check.interval.seconds", "Broker 2 led nothing for *"),
    ];
    for (line, seconds, client, setting, headline) in cases {
        let (mut branches, view) = after("first", line, seconds);
        let (knob, outage) = suggestions(&branches, &view).into_iter().find(|(_, it)| it.is_idle()).expect(line);
        assert_eq!((&*outage.client, &*knob.name, outage.end), (client, setting, None));
        check_shape(outage, line);

        let result = rerun(&mut branches, &view, &knob.choices[knob.suggestion.unwrap()]);
        let shorter = result.counterpart(outage).expect(line);
        assert!(shorter.end.is_some() && shorter.length < SimDuration::from_secs(11), "{shorter:?}");

        let deadline = outage.deadline().unwrap();
        play(&mut branches, deadline + SimDuration::from_secs(10));
        let end = branches.open().end();
        let later = list(&branches, end, end, Some(view.entry.key)).open.unwrap();
        let finished = later.outages.iter().find(|it| it.is_same_client(outage)).unwrap();
        assert!(finished.headline.starts_with(headline), "{}", finished.headline);
        assert!(finished.end.unwrap().since(deadline) < SimDuration::from_secs(1), "{finished:?}");
    }
}

#[test]
fn a_scenarios_rerun_has_no_steps_even_after_it_is_saved_and_loaded() {
    let mut branches = starter("leader-crash");
    let view = list(&branches, branches.open().end(), SimTime::ZERO, None).open.unwrap();
    let (knob, _) = &suggestions(&branches, &view)[0];
    assert_eq!(what_if(&mut branches, knob.choices[0].what_if.as_ref().unwrap()), None);

    let mut loader = BranchesLoader::new(&branches.to_save()).unwrap();
    let loaded = std::iter::repeat_with(|| loader.advance(u64::MAX).unwrap()).flatten().next().unwrap();
    for branches in [branches, loaded] {
        assert_eq!(Vec::from_iter(branches.all().iter().map(|track| track.watch.tour().is_some())), [true, false]);
    }
}

#[test]
fn a_rerun_whose_fault_hits_another_role_is_not_compared() {
    let mut branches = start(
        "cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1:2:3
producer p --topic t --rate 10/s
run 2s",
    );

    // With the default session, broker 1 survives its pause and still leads. With a shorter one, it doesn't.
    act(&mut branches, "pause broker 1", 6);
    act(&mut branches, "resume broker 1", 10);
    act(&mut branches, "crash broker 1", 15);
    let view = latest(&branches);
    let (knob, _) = &suggestions(&branches, &view)[0];
    let result = rerun(&mut branches, &view, &knob.parse_choice("4 s").unwrap());

    let expected =
        "`crash broker 1` hit a broker that led `t-0` in the original, but a broker that led nothing in the rerun.";
    assert_eq!(result.mismatch.as_deref(), Some(expected));
    assert_eq!(result.headline(view.outages.first()), "These runs *can’t be compared*.");
}

#[test]
fn a_rerun_changes_a_topic_setting_after_the_command_that_set_it() {
    let raise = "kafka-configs.sh --alter --topic orders --add-config min.insync.replicas=3";
    for lines in [[raise, "stop broker 2"], ["stop broker 2", raise]] {
        let mut branches = starter("first");
        act(&mut branches, lines[0], 5);
        act(&mut branches, lines[1], 15);

        let view = latest(&branches);
        let (knob, outage) = &suggestions(&branches, &view)[0];
        assert_eq!(knob.name, "min.insync.replicas");
        let result = rerun(&mut branches, &view, &knob.choices[knob.suggestion.unwrap()]);
        assert_eq!(result.mismatch, None);
        assert!(result.counterpart(outage).is_none_or(|it| it.length < SimDuration::from_secs(2)), "{lines:?}");
    }
}

#[test]
fn a_rerun_whose_value_stops_a_client_says_why() {
    let (mut branches, view) = after("first", "crash consumer bill-2", 50);
    let (knob, _) = suggestions(&branches, &view).into_iter().find(|(it, _)| it.name == "session.timeout.ms").unwrap();
    let result = rerun(&mut branches, &view, &knob.parse_choice("5 s").unwrap());

    assert_eq!(result.headline(view.outages.first()), "These runs *can’t be compared*.");
    let reason = result.mismatch.unwrap();
    assert!(reason.contains("bill-1 stopped running") && reason.contains("session timeout"), "{reason}");
}

#[test]
fn a_headline_only_names_the_partitions_that_waited_that_long() {
    let mut branches = starter("first");
    for _ in 0..2 {
        act(&mut branches, "crash consumer bill-2", 3);
        act(&mut branches, "restart consumer bill-2", 3);
    }
    act(&mut branches, "crash consumer bill-2", 3);
    act(&mut branches, "restart consumer bill-2", 100);

    let view = latest(&branches);
    let outage = &view.outages[0];
    assert!(outage.headline.starts_with("`billing` couldn’t read P2 for *9"), "{outage:?}");
    assert!(outage.notes.iter().any(|note| note.contains("’s other partitions paused for at most 4")), "{outage:?}");
}

#[test]
fn only_the_moves_of_the_outage_on_screen_are_marked() {
    // The fourth consumer starts before the third one's rebalance is over, so they share an episode.
    let mut branches = start(
        "cluster --brokers 1 --controllers 1 --network teaching --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic t --partitions 6
consumer c1 --topic t --group g
consumer c2 --topic t --group g
producer p --topic t --rate 2/s --keys uniform:20
run 20s
consumer c3 --topic t --group g
run until assigned(c3) != {} within 20s",
    );
    let started_at = branches.open().end();
    act(&mut branches, "clone consumer c3 c4", 10);

    let view = latest(&branches);
    assert!(view.entry.key.start < started_at && started_at < view.outages[0].start, "{view:?}");
    assert_eq!(view.moves_from, started_at);
}

#[test]
fn a_consumer_that_replaces_a_static_member_is_not_still_joining() {
    let consumer = |name| format!("consumer {name} --topic t --group g --command-property group.instance.id=pod");
    let mut branches =
        start(&format!("cluster --brokers 3\nkafka-topics.sh --create --topic t\n{}\nrun 9s", consumer("old")));
    act(&mut branches, &consumer("new"), 5);

    let answer = activity(branches.open(), branches.open().end()).rebalance.unwrap();
    assert_eq!(answer.text, "`new` took a static member’s place without a rebalance, and got `t-0`.");
}

#[test]
fn a_loss_shows_where_the_logs_diverge_even_if_many_records_followed() {
    let branches = starter("leader-cut-off");
    let view = list(&branches, branches.open().end(), branches.open().watch.tour().unwrap().start, None).open.unwrap();
    assert!(view.harm.lost > 50, "{:?}", view.harm);

    let logs = diverged_logs(branches.open(), view.loss.unwrap()).expect("both logs");
    assert_eq!((logs.brokers, logs.rows[0].0, logs.rows.len()), ([1, 2], logs.diverges_at - 1, 9));
    for (offset, [old, new]) in &logs.rows {
        assert_eq!(old == new, *offset < logs.diverges_at, "{logs:?}");
    }
}

#[test]
fn a_loss_shows_the_new_leaders_records_even_if_it_gets_a_backlog() {
    let mut branches = starter("first");
    let cut_at = branches.open().watch.stage_scene().replicas[&(TopicPartition::new("orders", 0), 3)].leo;
    act(&mut branches, "cut broker 2 broker 3", 4);
    act(&mut branches, "crash broker 2", 15);

    let logs = diverged_logs(branches.open(), latest(&branches).loss.unwrap()).expect("both logs");
    assert!((cut_at..=cut_at + 1).contains(&logs.diverges_at), "{cut_at}: {logs:?}");
    assert!(logs.rows[0].1[1].is_some() && logs.rows[0].1[0] == logs.rows[0].1[1], "{logs:?}");
}

#[test]
fn a_loss_only_marks_the_acknowledged_records_as_lost() {
    let mut branches = start(
        "cluster --brokers 2 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1:2
producer hasty --topic t --command-property acks=1
producer safe --topic t --command-property acks=all
send hasty value=first
send safe value=second
run 5s",
    );
    act(&mut branches, "cut broker 1 broker 2", 1);
    for line in ["send hasty value=acked", "send safe value=waiting", "send hasty value=acked"] {
        act(&mut branches, line, 1);
    }
    act(&mut branches, "crash broker 1", 15);
    act(&mut branches, "send hasty value=new", 1);

    let logs = diverged_logs(branches.open(), latest(&branches).loss.unwrap()).expect("both logs");
    let old = Vec::from_iter(logs.rows.iter().map(|(offset, [old, _])| (&*old.as_ref().unwrap().0, *offset)));
    assert_eq!(old[1..], [("acked", 2), ("waiting", 3), ("acked", 4)]);
    assert_eq!(logs.lost, [2, 4]);
}

#[test]
fn a_loss_shows_both_logs_and_acks_all_prevents_it() {
    let mut branches = start(
        "cluster --brokers 2 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1:2
producer p --topic t --rate 2/s --command-property acks=1
run 5s",
    );
    act(&mut branches, "cut broker 1 broker 2", 2);
    act(&mut branches, "crash broker 1", 15);

    let view = latest(&branches);
    let logs = diverged_logs(branches.open(), view.loss.expect("a loss")).expect("both logs");
    assert_eq!((logs.brokers, logs.acknowledged), ([1, 2], view.harm.lost));
    for (offset, [old, new]) in &logs.rows {
        assert_eq!(old == new, *offset < logs.diverges_at, "{logs:?}");
    }

    let (producer, acks) = &view.hasty_producers[0];
    let result = rerun(&mut branches, &view, &Knob::acks(producer, *acks).choices[2]);
    assert_eq!(result.headline(None), format!("The rerun lost *no records* instead of {}.", view.harm.lost));
}

#[test]
fn the_list_and_a_detour_give_the_same_headline_as_the_episode() {
    for command in ["crash leader(orders-1)", "crash consumer bill-2"] {
        let (branches, view) = after("first", command, 55);
        let headline = view.outages[0].headline.replace('*', "");
        assert!(view.entry.summary.starts_with(&headline), "{headline}: {}", view.entry.summary);

        let outcome = activity(branches.open(), branches.open().end()).outcome.unwrap().text;
        assert!(outcome.starts_with(&headline), "{headline}: {outcome}");
    }
}

#[test]
fn a_headline_names_its_topic_if_there_are_several() {
    let (mut branches, view) = after("first", "crash consumer bill-2", 5);
    assert_eq!(view.outages[0].symptom, "`billing` can’t read P2.");

    act(&mut branches, "kafka-topics.sh --create --topic audit", 2);
    assert_eq!(latest(&branches).outages[0].symptom, "`billing` can’t read P2 of `orders`.");
}

#[test]
fn a_groups_startup_is_not_blamed_once_it_has_caught_up() {
    let (_, view) = after("first", "restart consumer bill-1 --work 5s", 30);
    let commands = Vec::from_iter(view.commands.iter().map(|cause| &*cause.command));
    assert_eq!(commands, ["restart consumer bill-1 --work 5s"]);
}

#[test]
fn a_partition_that_waits_for_a_follower_is_listed_as_stalled() {
    let (branches, view) = after("first", "crash leader(orders-0)", 4);
    let (crashed_at, end) = (view.commands[0].at, branches.open().end());

    let stalled = list(&branches, end, end, None).stalled;
    assert_eq!(stalled.len(), 3, "{stalled:?}");
    for (tp, periods) in stalled {
        assert!(matches!(periods[..], [(from, to)] if from >= crashed_at && to == end), "{tp}: {periods:?}");
    }
}

#[test]
fn a_harmless_command_does_not_deny_the_stall_of_another() {
    let mut branches = starter("first");
    let active = branches.open().watch.session().world().active_controller().unwrap();
    act(&mut branches, "crash leader(orders-0)", 1);
    act(&mut branches, &format!("crash controller {}", if active == 101 { 102 } else { 101 }), 15);
    assert_eq!(latest(&branches).entry.summary, "This change hasn’t stalled any client.");
}
