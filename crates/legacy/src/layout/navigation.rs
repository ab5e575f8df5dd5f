//! The order in which the arrow keys reach the items of a layout.

use super::{ClientBox, GroupBox, Layout};
use terrarium_base::Sort;
use terrarium_model::scene::Scene;
use terrarium_model::stage::{Selection, quorum_node_selection};

/// Returns everything that the arrow keys reach, row by row: the controllers, and then each broker with its replicas
/// and the clients next to it.
pub fn rows(scene: &Scene, layout: &Layout) -> Vec<Vec<Selection>> {
    let mut rows: Vec<Vec<Selection>> = Vec::new();
    for quorum in layout.quorums() {
        rows.push(quorum.nodes.iter().map(|(id, _)| quorum_node_selection(scene, *id)).collect());
    }
    let first = rows.len();
    for column in layout.columns.iter().filter(|c| c.panel.is_some()) {
        let replicas = column.tapes.iter().map(|(id, _)| Selection::Replica(column.tp.clone(), *id));
        rows.push([Selection::Partition(column.tp.clone())].into_iter().chain(replicas).collect());
    }
    for shelf in &layout.shelves {
        let columns = layout.columns.iter().filter(|c| c.panel.is_none() && c.tape(shelf.broker).is_some());
        let replicas = columns.map(|c| Selection::Replica(c.tp.clone(), shelf.broker));
        rows.push([Selection::Broker(shelf.broker)].into_iter().chain(replicas).collect());
    }
    for band in &layout.bands {
        rows.push(band.ticks.iter().map(|(id, _)| Selection::Broker(*id)).collect());
    }
    if rows.len() == first {
        rows.push(Vec::new());
    }
    let count = rows.len() - first;
    let (mut left, mut right) = (vec![Vec::new(); count], vec![Vec::new(); count]);
    let clients = layout.clients.iter().filter(|c| scene.hosts.contains_key(&c.host));
    let (consumers, others): (Vec<_>, Vec<_>) = clients.partition(|c| c.role.reads());
    let client = |c: &&ClientBox| (c.card.y, Selection::Client(c.host));
    let group = |g: &GroupBox| (g.head.y, Selection::Group(g.id.clone()));
    let mut consumers: Vec<_> = consumers.iter().map(client).chain(layout.groups.iter().map(group)).collect();
    consumers.order_by(|a, b| a.0.total_cmp(&b.0));
    for (side, items) in [(&mut left, others.iter().map(client).collect()), (&mut right, consumers)] {
        let n = items.len().max(1);
        items.into_iter().enumerate().for_each(|(i, (_, selection))| side[i * count / n].push(selection));
    }
    for (row, (left, right)) in rows[first..].iter_mut().zip(left.into_iter().zip(right)) {
        row.splice(0..0, left);
        row.extend(right);
    }
    rows.retain(|row| !row.is_empty());
    rows
}

#[cfg(test)]
mod tests {
    use super::super::{Room, layout};
    use super::*;
    use terrarium_base::TopicPartition;
    use terrarium_model::scene::fixture;
    use terrarium_model::stage::NavDirection;

    fn stage() -> (Scene, Layout) {
        let scene = fixture::two_faults();
        let layout = layout(&scene, Room { width: 1076.0, height: 618.0, large: false }, None);
        (scene, layout)
    }

    fn replica(p: i32, broker: i32) -> Selection {
        Selection::Replica(TopicPartition::new("orders", p), broker)
    }

    #[test]
    fn arrow_keys_move_across_shelves_and_columns() {
        let (scene, layout) = stage();
        let navigate = |from: &Selection, to| from.moved(to, &scene, &layout);
        assert_eq!(navigate(&replica(1, 1), NavDirection::Down), Some(replica(1, 2)));
        assert_eq!(navigate(&replica(1, 1), NavDirection::Right), Some(replica(2, 1)));
        assert_eq!(navigate(&replica(0, 3), NavDirection::Left), Some(Selection::Broker(3)));
        assert_eq!(navigate(&Selection::Broker(1), NavDirection::Down), Some(Selection::Broker(2)));
        assert!(matches!(navigate(&replica(0, 1), NavDirection::Up), Some(Selection::Controller(_))));
        assert!(matches!(
            navigate(&replica(2, 2), NavDirection::Right),
            Some(Selection::Client(_) | Selection::Group(_))
        ));
        assert_eq!(navigate(&replica(2, 3), NavDirection::Down), None);
        let partition = Selection::Partition(TopicPartition::new("orders", 2));
        assert_eq!(navigate(&partition, NavDirection::Down), Some(replica(2, 1)), "from a header to its first replica");
    }

    #[test]
    fn everything_on_the_stage_is_reached_once() {
        for (brokers, partitions) in [(1, 3), (3, 3), (10, 12), (100, 1_000)] {
            let names: [&[&str]; 2] = [&["a", "b", "c", "d"], &["e"]];
            let mut scene = fixture::cluster(brokers, 3, &["x", "y"], &[("t", partitions, 3)], names);
            fixture::group(&mut scene, "g", &["e"]);
            let layout = layout(&scene, Room { width: 1076.0, height: 618.0, large: false }, None);
            let mut all: Vec<Selection> = rows(&scene, &layout).into_iter().flatten().collect();
            let count = all.len();
            all.order();
            all.dedup();
            assert_eq!(all.len(), count);
            let clients = all.iter().filter(|s| matches!(s, Selection::Client(_))).count();
            let broker_count = all.iter().filter(|s| matches!(s, Selection::Broker(_))).count();
            let groups = all.iter().filter(|s| matches!(s, Selection::Group(_))).count();
            assert_eq!((clients, broker_count, groups), (5, brokers as usize, 1));
        }
    }
}
