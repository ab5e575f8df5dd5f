//! Tests the layout of two clusters on the stage.

use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::session::Session;
use kafka_terrarium::view::{Room, STORY_SEED, Scenario, Watch, layout};

#[test]
fn each_cluster_has_a_pane_with_the_mirror_between_them() {
    let script = Scenario::named("cluster-failover").expect("it is in the gallery").script;
    let (watch, _) = Watch::start(Session::start(script, STORY_SEED).expect("the script is valid"));
    let scene = watch.scene();
    assert_eq!(scene.dead_cluster().map(|name| &**name), Some("A"));
    assert_eq!((scene.quorum_of(1).active, scene.quorum_of(11).active), (None, Some(11)));
    assert_eq!(scene.consumers["bill-b"].assigned, [0, 1].map(|index| TopicPartition::new("B/A.orders", index)));
    for width in [390.0, 700.0, 1076.0, 1900.0] {
        let stage = layout(scene, Room { width, height: 520.0, large: false }, None);
        let [a, b] = [stage.panes[0].frame, stage.panes[1].frame];
        let card = |name: &str| stage.clients.iter().find(|client| client.name.ends_with(name)).expect(name).card;
        let mirror = card("mm");
        match width < 860.0 {
            true => assert!(a.bottom() <= mirror.y && mirror.bottom() <= b.y, "{width}"),
            false => assert!(a.right() <= mirror.x && mirror.right() <= b.x, "{width}"),
        }
        assert!(b.right() <= stage.width && b.holds(card("bill-b").x, card("bill-b").y), "{width}");
        let columns = stage.columns.iter().filter(|column| b.holds(column.head.x, column.head.y));
        let topics: Vec<&str> = columns.map(|column| &*column.tp.topic).collect();
        assert_eq!(topics, vec!["B/A.orders"; if width < 600.0 { 1 } else { 2 }], "{width}");
    }
}
