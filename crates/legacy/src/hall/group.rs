//! The presentation view of a consumer group: its partitions and its members.

use super::{CELLS_OF_GROUP, Hall, HallClient, HallRow, HallShape, HallTape, ROWS, tape};
use std::sync::Arc;
use terrarium_base::{Sort, TopicPartition};
use terrarium_model::caption::name as marked;
use terrarium_model::scene::{ConsumerView, GroupState, GroupView, Scene, Tone, Wait, WaitKind};
use terrarium_model::stage::Selection;

/// The status of a member with no partitions.
const IDLE: &str = "nothing to read";

/// Returns a one-sentence summary of a group while nothing is happening to it.
pub(super) fn headline(group: &str, hall: &Hall) -> String {
    let name = marked(group);
    let idle = hall.clients.iter().filter(|client| client.does == IDLE).count();
    match (hall.clients.as_slice(), idle) {
        ([], _) => format!("Group {name} has no members."),
        ([alone], _) => format!("{} is the only member of group {name}.", marked(&alone.name)),
        (members, 0) => format!("{} consumers share the work in group {name}.", members.len()),
        (members, 1) => format!("1 of {} consumers in group {name} has nothing to read.", members.len()),
        (members, _) => format!("{idle} of {} consumers in group {name} have nothing to read.", members.len()),
    }
}

/// Builds the view of a group at `now`, in microseconds.
pub(super) fn group_view(id: &Arc<str>, view: &GroupView, scene: &Scene, waits: &[Wait], now: f64) -> Hall {
    let is_unloaded = view.state == GroupState::Unknown && view.members.is_empty();
    let assigned = view.members.iter().flat_map(|member| &member.assigned);
    let mut tps: Vec<TopicPartition> = assigned.chain(view.committed.iter().map(|(tp, _)| tp)).cloned().collect();
    if is_unloaded {
        // Without a coordinator, the group's partitions are unknown, so show them all.
        tps.extend(scene.partitions.keys().filter(|tp| !terrarium_model::scene::is_system_topic(&tp.topic)).cloned());
    }
    tps.order();
    tps.dedup();
    let more = tps.len().saturating_sub(ROWS);
    tps.truncate(ROWS);
    let row = |tp: &TopicPartition| {
        let leader = scene.leader_replica(tp);
        let end = leader.map_or(0, |(_, replica)| replica.leo);
        // Partitions have different end offsets, so each one shows its own last records.
        let first = (end - CELLS_OF_GROUP).max(0);
        let tape = leader.and_then(|(broker, _)| tape(tp, broker, scene, (first, first + CELLS_OF_GROUP), now));
        let committed = view.committed(tp);
        HallRow {
            of: Selection::Partition(tp.clone()),
            broker: None,
            name: tp.to_string(),
            role: if tape.is_some() { "" } else { "no leader" },
            tone: if tape.is_some() { Tone::Quiet } else { Tone::Bad },
            tape: tape.map(|tape| HallTape { reads: committed, elected: false, ..tape }),
            note: None,
            wait: None,
        }
    };
    let rows = tps.iter().map(row).collect();
    let row_index = |tp: &TopicPartition| tps.iter().position(|partition| partition == tp);
    let known = view.members.iter().take(ROWS).map(|member| {
        let is_silent = |wait: &&Wait| {
            matches!(&wait.kind, WaitKind::MemberSilent { group, member: of } if group == id && *of == member.client)
        };
        let wait = waits.iter().find(is_silent).cloned();
        let consumer = scene.consumer_of(member).map(|(_, consumer)| consumer);
        let rows: Vec<usize> = member.assigned.iter().filter_map(row_index).collect();
        let (status, tone) = match (&wait, view.state.rebalances(), member.assigned.len()) {
            (Some(_), ..) => ("is not responding".into(), Tone::Bad),
            (None, true, _) if !view.gathers && !member.awaits_join && !member.awaits_sync => {
                ("hasn’t rejoined yet".into(), Tone::Warn)
            }
            (None, true, _) => ("is waiting for its assignment".into(), Tone::Warn),
            (None, false, 0) => (IDLE.into(), Tone::Quiet),
            (None, false, 1) => ("reads 1 partition".into(), Tone::Quiet),
            (None, false, n) => (format!("reads {n} partitions"), Tone::Quiet),
        };
        let selection = consumer.map(|consumer| Selection::Client(consumer.host));
        HallClient { of: selection, name: member.client.clone(), does: status, tone, rows, wait }
    });
    let clients = if is_unloaded { consumers_without_coordinator(id, scene) } else { known.collect() };
    Hall { rows, clients, cells: CELLS_OF_GROUP, more, shape: HallShape::Group, ..Hall::default() }
}

/// Returns the consumers of a group that no broker has loaded.
fn consumers_without_coordinator(id: &Arc<str>, scene: &Scene) -> Vec<HallClient> {
    let client = |(name, view): (&Arc<str>, &ConsumerView)| HallClient {
        of: Some(Selection::Client(view.host)),
        name: name.clone(),
        does: "has no coordinator".into(),
        tone: Tone::Bad,
        rows: Vec::new(),
        wait: None,
    };
    scene.consumers_of(id).take(ROWS).map(client).collect()
}
