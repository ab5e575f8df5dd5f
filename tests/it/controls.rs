//! Tests the stage's cards and buttons: every one of them is a command that works.

use crate::branches::start;
use crate::episodes::views::{act, starter};
use kafka_terrarium::base::{SimDuration, TopicPartition};
use kafka_terrarium::view::Branches;
use terrarium_base::reports::Situation;
use terrarium_model::forms::member_line;
use terrarium_model::picture::{Mark, Moment, Picture, Setup, draw};
use terrarium_model::scene::Scene;
use terrarium_model::stage::Selection;
use terrarium_model::stage::cards::{Card, Protocol, card, rack_card, settings_owner};
use terrarium_model::stage::controls::{leadership_command, power_command, remove_member_command, repairs};
use terrarium_model::tour::Cast;
use terrarium_watch::history::WatchExt;
use terrarium_watch::queries::settings;

fn scene(branches: &Branches) -> &Scene {
    branches.open().watch.stage_scene()
}

fn client(branches: &Branches, name: &str) -> Selection {
    Selection::Client(*scene(branches).hosts.iter().find(|(_, host)| &*host.name == name).unwrap().0)
}

fn card_of(branches: &Branches, selection: &Selection) -> Card {
    let world = branches.open().watch.session().world();
    let settings = settings_owner(selection, scene(branches)).map(|owner| settings(world, &owner));
    card(selection, scene(branches), settings.as_ref())
}

fn choose(branches: &mut Branches, selection: &Selection, control: &str, choice: &str, seconds: u64) {
    let control = card_of(branches, selection).controls.into_iter().find(|it| it.label == control).expect(control);
    act(branches, &control.choices.iter().find(|it| it.label == choice).expect(choice).line, seconds);
}

fn every_kind(branches: &Branches) -> Vec<Selection> {
    let host = |id| scene(branches).brokers[&id].host;
    vec![
        Selection::Broker(1),
        Selection::Controller(101),
        Selection::Partition(TopicPartition::new("orders", 0)),
        Selection::Group("billing".into()),
        Selection::link(host(1), host(2)),
        client(branches, "checkout"),
        client(branches, "audit"),
        client(branches, "bill-1"),
    ]
}

#[test]
#[ignore = "CI tier"]
fn every_choice_on_a_card_becomes_its_current_value() {
    let original = starter("first");
    for selection in every_kind(&original) {
        let card = card_of(&original, &selection);
        assert!((1..=4).contains(&card.controls.len()) && (1..=5).contains(&card.actions.len()), "{card:?}");

        for action in &card.actions {
            act(&mut starter("first"), &action.line, 0);
        }
        for control in &card.controls {
            for (index, choice) in control.choices.iter().enumerate().filter(|(it, _)| Some(*it) != control.current) {
                let mut branches = starter("first");
                act(&mut branches, &choice.line, 2);
                let changed = card_of(&branches, &selection).controls.into_iter().find(|it| it.label == control.label);
                assert_eq!(changed.and_then(|it| it.current), Some(index), "{}", choice.line);
            }
        }
    }
}

#[test]
fn a_new_member_copies_its_groups_protocol_and_processing_time() {
    let (mut branches, group) = (starter("first"), Selection::Group("billing".into()));
    for protocol in [Protocol::Consumer, Protocol::Cooperative, Protocol::Eager] {
        choose(&mut branches, &group, "Protocol", protocol.label(), 12);
        assert_eq!(Protocol::of(&scene(&branches).groups["billing"]), Some(protocol));
    }

    choose(&mut branches, &group, "Protocol", "KIP-848", 10);
    choose(&mut branches, &group, "Processing time", "50 ms per record", 0);
    let line = member_line(scene(&branches), "billing", None).unwrap();
    act(&mut branches, &line, 12);

    let view = &scene(&branches).groups["billing"];
    assert_eq!((Protocol::of(view), view.members.len()), (Some(Protocol::Consumer), 3));
    assert!(view.members.iter().all(|member| member.assigned.len() == 1));
    assert_eq!(card_of(&branches, &client(&branches, "bill-3")).controls[0].value, "50 ms per record");
}

#[test]
fn the_rate_and_the_processing_time_change_without_a_restart() {
    let mut branches = starter("first");
    let state = |branches: &Branches| {
        let scene = scene(branches);
        (
            scene.producers["checkout"].acked,
            scene.group_lag(&scene.groups["billing"]),
            scene.groups["billing"].generation,
        )
    };
    let (acked, _, generation) = state(&branches);

    act(&mut branches, "tune group billing --work 1s", 0);
    act(&mut branches, "tune producer checkout --rate 50/s", 10);
    let (acked_later, lag, generation_later) = state(&branches);
    assert!((470..=510).contains(&(acked_later - acked)), "{}", acked_later - acked);
    assert!(lag > 450, "{lag}");
    assert_eq!(generation_later, generation);
}

#[test]
fn the_power_button_crashes_and_then_starts_every_process() {
    let mut branches = starter("first");
    let hosts = Vec::from_iter(scene(&branches).hosts.iter().filter(|(_, it)| it.process.is_up()).map(|(id, _)| *id));
    assert_eq!(hosts.len(), 11);

    for host in hosts {
        for (verb, repairs_left) in [("Crash", 1), ("Start", 0)] {
            let command = power_command(scene(&branches), host).unwrap();
            act(&mut branches, &command.line, 0);
            assert!(command.label.starts_with(verb), "{command:?}");
            assert_eq!(repairs(scene(&branches)).len(), repairs_left, "{command:?}");
        }
    }
}

#[test]
fn an_idle_broker_can_be_given_a_partition_to_lead() {
    let mut branches = starter("first");
    let leads = |branches: &Branches, id| {
        scene(branches).partitions.iter().any(|(tp, it)| &*tp.topic == "orders" && it.leader == Some(id))
    };
    assert_eq!(leadership_command(scene(&branches), 2), None);

    for (line, broker, label) in [("restart broker 2", 2, "Elect preferred"), ("broker 4", 4, "Reassign orders-")] {
        act(&mut branches, line, 15);
        let command = card_of(&branches, &Selection::Broker(broker)).actions.pop().unwrap();
        assert!(!leads(&branches, broker) && command.label.starts_with(label), "{command:?}");

        act(&mut branches, &command.line, 10);
        assert!(leads(&branches, broker), "{command:?}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_racks_card_offers_its_faults_and_their_repairs() {
    let original = starter("three-racks");
    let [rack, other] = [1, 2].map(|id| scene(&original).brokers[&id].rack.clone().unwrap());
    let labels = |card: &Card| Vec::from_iter(card.actions.iter().map(|action| action.label.clone()));
    let healthy = rack_card(&rack, scene(&original));
    assert_eq!(labels(&healthy), ["Crash", "Cut power", "Isolate"]);

    let mut branches = original;
    for (fault, repair) in healthy.actions.iter().zip(["Start", "Start", "Heal"]) {
        act(&mut branches, &fault.line, 1);
        assert_eq!(labels(&rack_card(&other, scene(&branches))), labels(&healthy), "{fault:?}");
        let repair = rack_card(&rack, scene(&branches)).actions.into_iter().find(|it| it.label == repair).unwrap();
        act(&mut branches, &repair.line, 1);
        assert_eq!(rack_card(&rack, scene(&branches)), healthy, "{fault:?}");
    }
    for index in [2, 0] {
        act(&mut branches, &healthy.controls[0].choices[index].line, 0);
        assert_eq!(rack_card(&rack, scene(&branches)).controls[0].current, Some(index));
    }
}

#[test]
fn the_key_for_minus_shuts_down_the_selected_groups_newest_member() {
    let branches = starter("first");
    for selection in [None, Some(Selection::Group("billing".into())), Some(client(&branches, "bill-1"))] {
        assert_eq!(remove_member_command(scene(&branches), selection.as_ref()).unwrap().line, "close bill-2");
    }
}

#[test]
fn a_log_bar_marks_the_records_that_have_scrolled_out_of_view() {
    let has_mark = |branches: &Branches| picture_of(scene(branches)).legend.contains(&Mark::Earlier);
    let mut branches =
        start("cluster --brokers 1\nkafka-topics.sh --create --topic t\nproducer p --topic t --rate 2/s\nrun 1s");
    assert!(!has_mark(&branches));

    act(&mut branches, "tune producer p --rate 20/s", 5);
    assert!(has_mark(&branches));
}

fn picture_of(scene: &Scene) -> Picture {
    let situation = &Situation::default();
    let moment =
        Moment { scene, situation, details: None, timeline: None, in_flight: &[], now: 2e7, hop: SimDuration(1) };
    draw(moment, &Setup { width: 1_376.0, height: 746.0, cast: Cast::everyone(), ..Setup::default() })
}

#[test]
fn a_click_reaches_every_wire_and_the_topic() {
    let picture = picture_of(scene(&starter("first")));

    // Some wires run on top of each other for part of their way.
    for (link, _) in &picture.wires {
        let paths = picture.wires.iter().filter(|(other, _)| other == link).map(|(_, path)| path);
        assert!(paths.flatten().any(|(x, y)| picture.actor_at(*x, *y) == Some(link)), "{link:?}");
    }
    assert_eq!(picture.wires.len(), 6 + 6 + 6);

    let title = picture.labels.iter().find(|label| label.text == "Topic: orders").unwrap().area;
    assert_eq!(
        picture.actor_at(title.center(), title.middle()).and_then(Selection::partition).unwrap().topic,
        "orders".into()
    );
}
