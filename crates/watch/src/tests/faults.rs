//! The fault menus produce valid commands.

use crate::script;
use terrarium_model::scene::{Process, Scene, fixture};
use terrarium_model::stage::{Selection, Tool, available_actions, tool_action};

#[test]
fn every_fault_menu_entry_parses() {
    let scene = fixture::two_faults();
    let offers_for = |s: Selection| available_actions(&s, &scene);
    let selections: Vec<Selection> = [Selection::Broker(1), Selection::Broker(2), Selection::Controller(102)]
        .into_iter()
        .chain(scene.hosts.keys().map(|host| Selection::Client(*host)))
        .chain([Selection::link(0, 2), Selection::Packet(crate::base::EventId(211))])
        .chain([Selection::Partition(crate::base::TopicPartition::new("orders", 1))])
        .collect();
    for selection in selections {
        let offers = offers_for(selection.clone());
        assert!(!offers.is_empty(), "{selection:?}");
        for offer in offers {
            script::Line::parse(&offer.line).expect("a valid script line");
        }
    }
}

#[test]
fn fault_menus_depend_on_the_current_state() {
    let mut scene = fixture::two_faults();
    let line = |tool, selection: &Selection, scene: &Scene| tool_action(tool, selection, scene).map(|o| o.line);
    let broker_1 = Selection::Broker(1);
    assert_eq!(line(Tool::Crash, &broker_1, &scene).as_deref(), Some("crash broker 1"));
    assert_eq!(line(Tool::Pause, &broker_1, &scene).as_deref(), Some("pause broker 1"));
    assert_eq!(line(Tool::Restart, &broker_1, &scene).as_deref(), Some("restart broker 1"), "it runs");
    assert_eq!(line(Tool::Restart, &Selection::Broker(2), &scene).as_deref(), Some("start broker 2"), "it is down");
    assert_eq!(line(Tool::Crash, &Selection::Broker(2), &scene), None, "it is down");
    let offered_lines = |selection: &Selection| {
        available_actions(selection, &scene).into_iter().map(|offer| offer.line).collect::<Vec<_>>()
    };
    assert!(offered_lines(&Selection::Broker(2)).contains(&"kafka-cluster.sh unregister --id 2".to_owned()));
    assert!(!offered_lines(&broker_1).iter().any(|line| line.contains("unregister")), "it runs");
    let topic = Selection::Partition(crate::base::TopicPartition::new("orders", 0));
    assert!(offered_lines(&topic).contains(&"kafka-topics.sh --delete --topic orders".to_owned()));
    let host = scene.brokers[&1].host;
    scene.hosts.get_mut(&host).expect("it exists").process = Process::Paused;
    assert_eq!(line(Tool::Pause, &broker_1, &scene).as_deref(), Some("resume broker 1"));
    assert_eq!(line(Tool::Restart, &broker_1, &scene), None, "it has to resume first");
    let link = Selection::link(scene.brokers[&3].host, host);
    assert_eq!(line(Tool::Slow, &link, &scene).as_deref(), Some("heal broker 1 broker 3"), "it is already slow");
    assert_eq!(line(Tool::Cut, &link, &scene).as_deref(), Some("cut broker 1 broker 3"));
    let view = scene.hosts.get_mut(&scene.brokers[&3].host).expect("it exists");
    view.skew_ms = 500;
    view.slow_disk = 10;
    view.slow_cpu = 10;
    let lines: Vec<String> =
        available_actions(&Selection::Broker(3), &scene).into_iter().map(|offer| offer.line).collect();
    for reset_line in ["skew broker 3 +0ms", "slow disk broker 3 x1", "slow cpu broker 3 x1"] {
        assert!(lines.iter().any(|line| line == reset_line), "{reset_line} in {lines:?}");
        script::Line::parse(reset_line).expect("a valid script line");
    }
    let leader = Selection::Partition(crate::base::TopicPartition::new("orders", 1));
    assert_eq!(line(Tool::Crash, &leader, &scene).as_deref(), Some("crash broker 3"));
}
