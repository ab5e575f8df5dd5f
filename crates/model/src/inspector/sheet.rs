//! Builds the inspector's content for the current selection: rows and tables that use Kafka's names.

pub(super) mod shares;
mod zookeeper;

use crate::base::format::format_seconds;
use crate::base::reports::MemberInfo;
use crate::base::{Sort, TopicPartition};
use crate::scene::{
    Arrival, BrokerPhase, GroupState, GroupView, Health, LinkView, PacketView, PartitionView, Process, ReplicaStatus,
    Role, Scene, SetConfig, Tone, is_member_down, lag_text, records_text, replica_words,
};
use crate::stage::{Selection, process_word};
use crate::text::capitalize;
use std::sync::Arc;

/// The inspector's content for one selection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sheet {
    /// The partition number for the chip in front of the title.
    pub chip: Option<i32>,
    pub title: String,
    /// The status, in a word or two.
    pub state: Option<(String, Tone)>,
    /// A summary, in a sentence or two.
    pub lead: String,
    /// Names and values.
    pub rows: Vec<(&'static str, String, Tone)>,
    pub tables: Vec<Table>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Table {
    pub title: &'static str,
    /// The column headings.
    pub head: Vec<&'static str>,
    pub rows: Vec<(Vec<String>, Tone)>,
}

impl Sheet {
    fn add_row(&mut self, name: &'static str, value: impl ToString) {
        self.rows.push((name, value.to_string(), Tone::Plain));
    }

    fn add_row_with_tone(&mut self, name: &'static str, value: impl ToString, tone: Tone) {
        self.rows.push((name, value.to_string(), tone));
    }
}

/// Builds the sheet for a selection at `now`, in microseconds. Messages are looked up in `packets`.
pub fn sheet<'a>(
    selection: &Selection,
    scene: &Scene,
    now: f64,
    packets: impl IntoIterator<Item = &'a PacketView>,
) -> Sheet {
    match selection {
        Selection::Partition(tp) | Selection::Replica(tp, _) => partition_sheet(scene, tp, now),
        Selection::Broker(id) => broker_sheet(scene, *id, now),
        Selection::Controller(id) => controller_sheet(scene, *id, now),
        Selection::ZooKeeper(id) => zookeeper::server_sheet(scene, *id, now),
        Selection::Client(host) => client_sheet(scene, *host, now),
        Selection::Group(id) => group_sheet(scene, id, now),
        Selection::Link(a, b) => link_sheet(scene, *a, *b),
        Selection::Packet(id) => {
            packets.into_iter().find(|p| p.id == *id).map(|p| packet_sheet(scene, p)).unwrap_or_default()
        }
    }
}

fn partition_sheet(scene: &Scene, tp: &TopicPartition, now: f64) -> Sheet {
    let default_view = PartitionView::default();
    let view = scene.partitions.get(tp).unwrap_or(&default_view);
    let mut out = Sheet { chip: Some(tp.partition), title: tp.to_string(), ..Sheet::default() };
    out.state = match scene.health(tp) {
        Health::Whole => None,
        Health::UnderReplicated => Some(("Under-replicated".into(), Tone::Warn)),
        Health::BelowMinIsr => Some(("Below min ISR".into(), Tone::Warn)),
        Health::Offline => Some(("No leader".into(), Tone::Bad)),
    };
    out.lead = partition_summary(scene, tp, view);
    out.add_row("Leader", view.leader.map_or("none".into(), |id| format!("Broker {id}")));
    out.add_row("Leader epoch", view.leader_epoch);
    out.add_row("Partition epoch", view.partition_epoch);
    let (min_isr, is_hw_stalled) = (scene.min_isr(tp), scene.hw_held(tp));
    if is_hw_stalled {
        out.add_row_with_tone("ISR", format!("{:?}, but min ISR is {min_isr}", view.isr), Tone::Warn);
    } else {
        out.add_row("ISR", format!("{:?}", view.isr));
    }
    out.add_row("Replicas", format!("{:?}", view.replicas));
    if !view.adding.is_empty() {
        out.add_row("Adding replicas", format!("{:?}", view.adding));
    }
    if !view.removing.is_empty() {
        out.add_row("Removing replicas", format!("{:?}", view.removing));
    }
    if !view.elr.is_empty() {
        out.add_row("Eligible leader replicas", format!("{:?}", view.elr));
    }
    if !view.last_known_elr.is_empty() {
        out.add_row("Last known ELR", format!("{:?}", view.last_known_elr));
    }
    if let Some((id, leader)) = scene.leader_replica(tp) {
        let hw = if is_hw_stalled { format!("{} (stalled)", leader.hw) } else { leader.hw.to_string() };
        out.add_row_with_tone("High watermark", hw, if is_hw_stalled { Tone::Warn } else { Tone::Plain });
        if leader.is_held() {
            out.add_row("Last stable offset", leader.lso);
        }
        // After a power loss, the dead leader's disk can end before the high watermark.
        let disk_note = if leader.leo < leader.hw { format!(" on broker {id}’s disk") } else { String::new() };
        out.add_row("Log end offset", format!("{}{disk_note}", leader.leo));
        out.add_row("Log start offset", leader.start);
    }
    out.add_row("min.insync.replicas", scene.topics.get(&tp.topic).map_or(1, |t| t.min_isr));
    out.tables.push(replicas_table(scene, tp, view));
    out.tables.extend(consumers_table(scene, tp));
    // The stage shows the first share group too.
    out.tables
        .extend(scene.groups.values().find_map(|group| shares::records(group, now, &|partition, _| partition == tp)));
    out.tables.extend(config_overrides_table(scene, tp));
    out
}

fn partition_summary(scene: &Scene, tp: &TopicPartition, view: &PartitionView) -> String {
    let Some((leader, replica)) = scene.leader_replica(tp) else {
        return match view.leader {
            Some(leader) => format!("Broker {leader} was elected leader but has no log yet."),
            None => "There’s no leader, so the partition can’t serve reads or writes.".into(),
        };
    };
    if !scene.broker_process(leader).is_up() {
        return format!("Broker {leader} is down but still the leader, so the partition can’t serve reads or writes.");
    }
    if scene.hw_held(tp) {
        let isr_note =
            if view.isr.len() == 1 { "and the only in-sync replica" } else { "but has too few in-sync replicas" };
        return format!(
            "Broker {leader} is the leader {isr_note}. Writes with acks=all are rejected, and consumers stop at \
             offset {}.",
            replica.hw
        );
    }
    let isr_note = if view.isr.len() == 1 && view.replicas.len() > 1 { " and the only in-sync replica" } else { "" };
    if replica.is_held() {
        let lso = replica.lso;
        return format!(
            "Broker {leader} is the leader{isr_note}. A transaction is open, so read_committed consumers stop \
             at offset {lso}."
        );
    }
    let (uncommitted, retained) = ((replica.leo - replica.hw).max(0), (replica.leo - replica.start).max(0));
    let records_note = match retained {
        _ if uncommitted > 0 => format!("It has {} waiting to be committed.", records_text(uncommitted as u64)),
        0 if replica.leo == 0 => "There are no records yet.".into(),
        0 => "All of its records have been deleted.".into(),
        // Compaction leaves gaps, so the offsets don't give the number of records.
        _ if scene.is_compacted(tp) => "All of its records are committed.".into(),
        1 => "Its only record is committed.".into(),
        _ => format!("All {} are committed.", records_text(retained as u64)),
    };
    format!("Broker {leader} is the leader{isr_note}. {records_note}")
}

fn replicas_table(scene: &Scene, tp: &TopicPartition, view: &PartitionView) -> Table {
    let leader_end = scene.leader_replica(tp).map(|(_, r)| r.known_end());
    let row = |broker: &i32| {
        let replica = scene.replicas.get(&(tp.clone(), *broker));
        let leo = replica.map_or(0, |r| r.leo);
        let lag = leader_end.map_or("".into(), |end| (end - leo).max(0).to_string());
        let (state, tone) = match scene.replica_status(tp, *broker) {
            ReplicaStatus::Leads => ("leader, in ISR".to_owned(), Tone::Plain),
            ReplicaStatus::Offline { .. } if scene.is_starting(*broker) => ("starting".into(), Tone::Warn),
            ReplicaStatus::Offline { in_elr: true, .. } => ("down, in ELR".into(), Tone::Quiet),
            ReplicaStatus::Offline { .. } => ("down".into(), Tone::Quiet),
            ReplicaStatus::OutOfSync { .. } => ("out of ISR".into(), Tone::Warn),
            ReplicaStatus::InSync { .. } => ("in ISR".into(), Tone::Plain),
            ReplicaStatus::Deposed => ("deposed".into(), Tone::Warn),
            ReplicaStatus::Paused { .. } => ("paused".into(), Tone::Warn),
        };
        let state = match scene.copied(tp, *broker) {
            Some(percent) => format!("being added, {percent}%"),
            None if view.removing.contains(broker) => format!("{state}, being removed"),
            None => state,
        };
        let has_diverged = replica.is_some_and(|r| r.diverges.is_some());
        let divergence_text =
            replica_words(scene, tp, *broker).filter(|_| has_diverged).map(|(divergence_text, _)| divergence_text);
        let epoch = replica.map_or(String::new(), |r| format!("e{}", r.epoch));
        let cells = vec![format!("Broker {broker}"), epoch, leo.to_string(), lag, divergence_text.unwrap_or(state)];
        (cells, if has_diverged { Tone::Bad } else { tone })
    };
    Table {
        title: "Replicas",
        head: vec!["", "epoch", "LEO", "lag", "state"],
        rows: view.replicas.iter().map(row).collect(),
    }
}

fn config_overrides_table(scene: &Scene, tp: &TopicPartition) -> Option<Table> {
    let row = |(name, config): (&Arc<str>, &SetConfig)| {
        let value = if config.built { config.value.to_string() } else { format!("{} (no effect yet)", config.value) };
        (vec![name.to_string(), value], if config.built { Tone::Plain } else { Tone::Quiet })
    };
    let rows: Vec<_> = scene.topics.get(&tp.topic)?.configs.iter().map(row).collect();
    (!rows.is_empty()).then_some(Table { title: "Topic config", head: vec!["", "set to"], rows })
}

fn consumers_table(scene: &Scene, tp: &TopicPartition) -> Option<Table> {
    let hw = scene.leader_replica(tp).map_or(0, |(_, r)| r.hw);
    let rows: Vec<(Vec<String>, Tone)> = scene
        .consumers
        .iter()
        .filter_map(|(name, consumer)| {
            Some((name, consumer.positions.iter().find(|(partition, _)| partition == tp)?.1))
        })
        .map(|(name, position)| {
            (vec![name.to_string(), position.to_string(), (hw - position).max(0).to_string()], Tone::Plain)
        })
        .collect();
    let head = vec!["", "position", "lag to HW"];
    (!rows.is_empty()).then_some(Table { title: "Consumers", head, rows })
}

fn group_sheet(scene: &Scene, id: &str, now: f64) -> Sheet {
    let kind = if scene.is_share(id) { "Share group" } else { "Group" };
    let mut out = Sheet { title: format!("{kind} {id}"), ..Sheet::default() };
    let Some(view) = scene.groups.get(id) else { return out };
    let tone = match view.state {
        GroupState::Stable => Tone::Plain,
        GroupState::Unknown => Tone::Bad,
        _ => Tone::Warn,
    };
    out.state = Some((view.state.name().into(), tone));
    out.lead = match view.state {
        GroupState::Unknown => {
            "No broker has loaded this group. Its coordinator is down, still loading, or not elected yet."
        }
        GroupState::Empty if view.is_share() => "The group has no members. The state of its records is kept.",
        _ if view.is_share() => {
            "Its members can share a partition. The leader locks each record for one member at a time."
        }
        GroupState::Empty => "The group has no members. Its committed offsets are kept for offsets.retention.minutes.",
        GroupState::PreparingRebalance => {
            "The coordinator is waiting until every member sends JoinGroup or the rebalance times out."
        }
        GroupState::CompletingRebalance => {
            "All members have joined. The group leader sends the assignment in its SyncGroup request."
        }
        GroupState::Stable if view.members.iter().any(|member| is_member_down(scene, member)) => {
            "A member isn’t running, but the group stays stable until that member’s session expires."
        }
        GroupState::Stable => "Every member has its assignment.",
        GroupState::Assigning => {
            "The members or topics changed. The coordinator will reassign partitions at the next heartbeat."
        }
        GroupState::Reconciling => {
            "The coordinator has a new assignment. Members release and pick up partitions as they heartbeat."
        }
    }
    .into();
    out.add_row("Coordinator", view.coordinator.map_or("none".into(), |id| format!("Broker {id}")));
    if view.state == GroupState::Unknown {
        return out;
    }
    out.add_row(if view.is_of_consumers { "Epoch" } else { "Generation" }, view.generation);
    out.add_row("Assignor", view.protocol.as_deref().unwrap_or("none"));
    out.add_row("Lag", lag_text(scene, view));
    out.tables.extend(members_table(view));
    match view.is_share() {
        true => shares::add_group_tables(&mut out, scene, view, now),
        false => out.tables.extend(committed_offsets_table(scene, view)),
    }
    out
}

fn members_table(view: &GroupView) -> Option<Table> {
    let row = |member: &MemberInfo| {
        let assigned: Vec<String> = member.assigned.iter().map(ToString::to_string).collect();
        let assigned = if assigned.is_empty() { "nothing".into() } else { assigned.join(", ") };
        let status = match (member.awaits_join, member.awaits_sync) {
            (true, _) => "waiting in JoinGroup",
            (_, true) => "waiting in SyncGroup",
            _ if view.leader.as_ref() == Some(&member.id) => "leader",
            _ => "",
        };
        let state = member.target.as_ref().map_or(status.into(), |(epoch, target)| epoch_text(*epoch, target, member));
        (vec![member.client.to_string(), assigned, state], Tone::Plain)
    };
    let rows: Vec<_> = view.members.iter().map(row).collect();
    (!rows.is_empty()).then_some(Table { title: "Members", head: vec!["", "assigned", "state"], rows })
}

/// Describes a KIP-848 member's progress toward its target assignment.
fn epoch_text(epoch: i32, target: &[TopicPartition], member: &MemberInfo) -> String {
    let list = |from: &[TopicPartition], without: &[TopicPartition]| {
        from.iter().filter(|tp| !without.contains(tp)).map(ToString::to_string).collect::<Vec<_>>().join(", ")
    };
    let (gaining, revoking) = (list(target, &member.assigned), list(&member.assigned, target));
    let changes =
        [("gaining", gaining), ("revoking", revoking)].into_iter().filter(|(_, partitions)| !partitions.is_empty());
    let changes: String = changes.map(|(verb, partitions)| format!(", {verb} {partitions}")).collect();
    if epoch < 0 { format!("away{changes}") } else { format!("epoch {epoch}{changes}") }
}

fn committed_offsets_table(scene: &Scene, view: &GroupView) -> Option<Table> {
    let row = |(tp, offset): &(TopicPartition, i64)| {
        let lag = scene.lag_of(view, tp, *offset).map_or("no leader".into(), |lag| lag.to_string());
        (vec![tp.to_string(), offset.to_string(), lag], Tone::Plain)
    };
    let rows: Vec<_> = view.committed.iter().map(row).collect();
    (!rows.is_empty()).then_some(Table { title: "Committed offsets", head: vec!["", "offset", "lag to HW"], rows })
}

/// Adds a process's state to the sheet's header, and a row that says how long it has been in that state.
fn add_process_state(out: &mut Sheet, scene: &Scene, host: u32, now: f64) {
    let Some(view) = scene.hosts.get(&host) else { return };
    let age = format_seconds((now as u64).saturating_sub(view.since.0), 1);
    if let Some(word) = process_word(view.process) {
        let tone = if view.process == Process::Paused { Tone::Warn } else { Tone::Bad };
        out.state = Some((capitalize(word), tone));
        out.add_row_with_tone("Process", format!("{word} for {age}"), tone);
    } else {
        out.add_row("Process", format!("running for {age}"));
    }
    for impairment in view.impairments() {
        out.add_row_with_tone("Impaired", impairment, Tone::Warn);
    }
}

fn broker_sheet(scene: &Scene, id: i32, now: f64) -> Sheet {
    let mut out = Sheet { title: format!("Broker {id}"), ..Sheet::default() };
    let Some(view) = scene.brokers.get(&id) else { return out };
    add_process_state(&mut out, scene, view.host, now);
    let is_up = scene.broker_process(id).is_up();
    out.lead = match (is_up, view.fenced) {
        (true, _) if view.phase == BrokerPhase::Stopping => {
            "It’s shutting down gracefully, and handing over leadership first.".into()
        }
        (true, _) if view.phase == BrokerPhase::Starting => {
            "It’s registering and catching up on the metadata log.".into()
        }
        (true, _) if view.phase == BrokerPhase::Recovery => {
            "It’s opening its logs and waiting to be put into service.".into()
        }
        (true, true) => "The controller has fenced it. It can hold replicas, but it can’t lead any.".into(),
        (true, false) => format!("It leads {} of the {} partitions it hosts.", view.leads, view.holds),
        (false, true) => {
            "Its process is down, and the controller has noticed. Other brokers take over its partitions.".into()
        }
        (false, false) => "Its process is down, but the controller won’t notice until its session expires.".into(),
    };
    out.add_row("Rack", view.rack.as_deref().unwrap_or("none"));
    out.add_row("Listener", &view.listener);
    if scene.ensemble.is_some() {
        zookeeper::add_broker_session(&mut out, scene, (id, view), now);
    } else if view.fenced {
        out.state.get_or_insert(("Fenced".into(), Tone::Warn));
        out.add_row_with_tone("Registration", "fenced", Tone::Warn);
        out.add_row("Fenced at", view.fenced_since);
    } else {
        out.add_row("Registration", "in service");
    }
    if let Some(epoch) = view.epoch {
        out.add_row("Broker epoch", epoch);
    }
    if is_up && !scene.controllers.is_empty() {
        let behind = (scene.quorum_of(id).hw - view.metadata_offset).max(0);
        let text = if behind > 0 {
            format!("{} ({behind} behind)", view.metadata_offset)
        } else {
            view.metadata_offset.to_string()
        };
        out.add_row("Metadata offset", text);
    }
    out.add_row("Leaders", view.leads);
    out.add_row("Replicas", view.holds);
    out.tables.extend(hosted_replicas_table(scene, id));
    out
}

/// The most partitions to list for a broker.
const MAX_LISTED_PARTITIONS: usize = 30;

fn hosted_replicas_table(scene: &Scene, id: i32) -> Option<Table> {
    let hosted = scene.partitions.iter().filter(|(_, p)| p.replicas.contains(&id));
    let mut rows: Vec<(TopicPartition, ReplicaStatus)> =
        hosted.map(|(tp, _)| (tp.clone(), scene.replica_status(tp, id))).collect();
    let rank = |s: &ReplicaStatus| match s {
        ReplicaStatus::Deposed | ReplicaStatus::OutOfSync { .. } => 0,
        ReplicaStatus::Leads => 1,
        _ => 2,
    };
    rows.order_by_key(|(tp, s)| (crate::scene::is_system_topic(&tp.topic), rank(s), tp.clone()));
    let row = |(tp, status): (TopicPartition, ReplicaStatus)| {
        let (state, tone) = match status {
            ReplicaStatus::Leads => ("leader", Tone::Plain),
            ReplicaStatus::Deposed => ("deposed", Tone::Warn),
            ReplicaStatus::InSync { .. } => ("in ISR", Tone::Plain),
            ReplicaStatus::OutOfSync { .. } => ("out of ISR", Tone::Warn),
            ReplicaStatus::Paused { .. } => ("paused", Tone::Warn),
            ReplicaStatus::Offline { .. } => ("offline", Tone::Quiet),
        };
        let replica = scene.replicas.get(&(tp.clone(), id));
        let number = |n: Option<i64>| n.map_or("–".into(), |n| n.to_string());
        let (hw, leo) = (number(replica.map(|r| r.hw)), number(replica.map(|r| r.leo)));
        (vec![tp.to_string(), hw, leo, state.into()], tone)
    };
    let rows: Vec<_> = rows.into_iter().take(MAX_LISTED_PARTITIONS).map(row).collect();
    (!rows.is_empty()).then_some(Table { title: "Hosted replicas", head: vec!["", "HW", "LEO", "state"], rows })
}

fn controller_sheet(scene: &Scene, id: i32, now: f64) -> Sheet {
    let mut out = Sheet { title: format!("Controller {id}"), ..Sheet::default() };
    let Some(view) = scene.controllers.get(&id) else { return out };
    add_process_state(&mut out, scene, view.host, now);
    let is_active = scene.quorum_of(id).active == Some(id) && scene.controller_process(id).is_up();
    if is_active && out.state.is_none() {
        out.state = Some(("Active".into(), Tone::Plain));
    }
    out.lead = match scene.quorum_of(id).active {
        _ if is_active => {
            "It leads the metadata log. Brokers send it their registrations, heartbeats, and requests.".into()
        }
        Some(leader) => {
            format!("It’s following controller {leader}, and will start an election if that one stops responding.")
        }
        None => "The quorum has no leader, so the cluster’s metadata can’t change.".into(),
    };
    out.add_row("Role", view.role);
    out.add_row("Quorum epoch", view.epoch);
    out.add_row("Metadata log ends at", view.leo);
    out.add_row("Committed up to", view.hw.map_or("unknown".into(), |hw| hw.to_string()));
    let others =
        scene.controllers.iter().filter(|(other, _)| scene.side_of_node(**other) == scene.side_of_node(id)).map(
            |(other, controller)| {
                let tone = if scene.controller_process(*other).is_up() { Tone::Plain } else { Tone::Quiet };
                (
                    vec![
                        other.to_string(),
                        process_word(scene.controller_process(*other))
                            .map_or_else(|| controller.role.to_string(), str::to_owned),
                        controller.epoch.to_string(),
                        controller.leo.to_string(),
                    ],
                    tone,
                )
            },
        );
    out.tables.push(Table { title: "Quorum", head: vec!["", "role", "epoch", "LEO"], rows: others.collect() });
    if let Some(record) = &scene.quorum_of(id).record {
        out.add_row("Last record", format!("@{} {}", record.offset, record.words));
    }
    out
}

fn client_sheet(scene: &Scene, host: u32, now: f64) -> Sheet {
    let Some(view) = scene.hosts.get(&host) else { return Sheet::default() };
    let mut out = Sheet { title: view.name.to_string(), ..Sheet::default() };
    if let Some(word) = process_word(view.process) {
        out.state = Some((capitalize(word), Tone::Warn));
    }
    let share_group = scene.consumers.get(&view.name).and_then(|it| scene.groups.get(it.group.as_ref()?));
    let share_group = share_group.filter(|group| group.is_share());
    out.lead = match view.role {
        _ if view.program.is_some() => "A code lab program. These numbers come from its requests and responses.",
        _ if crate::scene::is_real_client(host) => "A real client. These numbers come from its requests and responses.",
        Role::Producer => "A producer.",
        Role::Consumer if share_group.is_some() => "A share consumer. It acquires records and acknowledges each one.",
        Role::Consumer => "A consumer.",
        Role::Copier => "A consumer and a producer in one process. It commits its output and its offsets together.",
        Role::Registry => {
            "A schema registry. It gives each schema an ID and rejects changes that would break consumers. \
         Brokers don’t know about it."
        }
        Role::Tool => "A tool that runs one command and exits.",
        Role::Broker(_) | Role::Controller(_) | Role::ZooKeeper(_) | Role::Application(_) => "",
    }
    .into();
    if let (Role::Application(kind), Some(report)) = (view.role, scene.processes.get(&host)) {
        crate::scene::describe_process(&mut out, kind, report);
    }
    if let Some(registry) = scene.registry.as_ref().filter(|it| it.host == host) {
        registry.describe(&mut out);
    }
    if let Some((_, producer)) = scene.producers.iter().find(|(_, producer)| producer.host == host) {
        out.add_row("Writes to", &producer.topic);
        out.add_row("acks", producer.acks_label());
        if let Some(stage) = producer.transaction {
            out.add_row_with_tone("Transaction", stage.name(), if stage.is_bad() { Tone::Bad } else { Tone::Plain });
        }
        out.add_row("Acknowledged", producer.acked);
        if !crate::scene::is_real_client(host) {
            out.add_row("Pending", producer.pending);
            out.add_row_with_tone("Failed", producer.failed, if producer.failed > 0 { Tone::Bad } else { Tone::Plain });
        }
    }
    if let Some((_, consumer)) = scene.consumers.iter().find(|(_, consumer)| consumer.host == host) {
        out.add_row("Delivered", consumer.delivered);
        if let Some(group) = share_group {
            out.add_row("Acquired records", group.locks(Some(&view.name)));
            out.tables
                .extend(shares::records(group, now, &|_, run| run.holder.as_ref().is_some_and(|it| it.0 == view.name)));
            return out;
        }
        let row = |(tp, position): &(TopicPartition, i64)| {
            let lag = scene.lag(tp, *position).map_or("unknown".into(), |lag| lag.to_string());
            (vec![tp.to_string(), position.to_string(), lag], Tone::Plain)
        };
        let head = vec!["", "position", "lag to HW"];
        out.tables.push(Table { title: "Positions", head, rows: consumer.positions.iter().map(row).collect() });
    }
    out
}

fn link_sheet(scene: &Scene, a: u32, b: u32) -> Sheet {
    let (from, to) = (scene.host_name(a), scene.host_name(b));
    let mut out = Sheet { title: format!("{from} to {to}"), ..Sheet::default() };
    let direction = |from, to| scene.links.get(&(from, to)).copied().unwrap_or_default();
    let describe = |link: LinkView| match (link.cut, link.latency) {
        (true, _) => ("cut".to_owned(), Tone::Bad),
        (false, Some(latency)) => (format!("slow, {} ms", latency.0 / 1_000), Tone::Warn),
        (false, None) => ("normal for this network".into(), Tone::Plain),
    };
    let (forward, reverse) = (describe(direction(a, b)), describe(direction(b, a)));
    out.lead = "Each direction of a link can be cut separately. Messages in flight wait at the cut and arrive once \
         it heals."
        .into();
    out.add_row_with_tone("Forward", forward.0, forward.1);
    out.add_row_with_tone("Reverse", reverse.0, reverse.1);
    if forward.1 != Tone::Plain || reverse.1 != Tone::Plain {
        let is_cut = [forward.1, reverse.1].contains(&Tone::Bad);
        out.state = Some(if is_cut { ("Cut".into(), Tone::Bad) } else { ("Slow".into(), Tone::Warn) });
    }
    out
}

fn packet_sheet(scene: &Scene, packet: &PacketView) -> Sheet {
    let kind = if packet.response { "response" } else { "request" };
    let mut out = Sheet { title: format!("{} {kind}", packet.api), ..Sheet::default() };
    if packet.is_http() {
        out.title = format!("HTTP {kind}");
        out.add_row(if packet.response { "Status" } else { "Request" }, &packet.api);
    }
    // Watch events and most messages between servers have no response.
    if packet.is_zookeeper() {
        out.title = format!("ZooKeeper {}{}", packet.api, if packet.response { " response" } else { "" });
    }
    if let Some(error) = &packet.error {
        out.state = Some(("Rejected".into(), Tone::Bad));
        out.add_row_with_tone("Error", error, Tone::Bad);
    }
    out.lead = format!("{} to {}. {}", scene.host_name(packet.from), scene.host_name(packet.to), packet.summary());
    if !packet.is_http() && !packet.is_zookeeper() {
        out.add_row("Version", packet.version);
        out.add_row("Correlation ID", packet.correlation_id);
    }
    out.add_row("Bytes", packet.size);
    out.add_row("Sent at", packet.sent);
    match Arrival::of(packet) {
        Arrival::At(at) => out.add_row("Arrives at", at),
        Arrival::Waiting => out.add_row("Arrives at", "waiting"),
        Arrival::Lost => {
            out.state = Some(("Lost".into(), Tone::Bad));
            out.add_row_with_tone("Arrives at", "never", Tone::Bad);
        }
    }
    out.add_row("Message", packet.id.0);
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::{ReplicaView, fixture};

    fn sheet_for(selection: Selection) -> Sheet {
        let scene = fixture::two_faults();
        let packets = fixture::two_faults_traffic(&scene, 12_820_000);
        sheet(&selection, &scene, 12.82e6, &packets)
    }

    fn value<'a>(sheet: &'a Sheet, name: &str) -> &'a str {
        sheet.rows.iter().find(|(n, ..)| *n == name).map_or("", |(_, value, _)| value)
    }

    #[test]
    fn reports_a_partition_below_min_isr() {
        let sheet = sheet_for(Selection::Partition(TopicPartition::new("orders", 0)));
        assert_eq!(sheet.state, Some(("Below min ISR".into(), Tone::Warn)));
        assert!(
            sheet.lead.starts_with("Broker 1 is the leader and the only in-sync replica. Writes with acks=all are rejected, and consumers stop at offset 46")
        );
        assert_eq!((value(&sheet, "ISR"), value(&sheet, "High watermark")), ("[1], but min ISR is 2", "46 (stalled)"));
        assert_eq!(value(&sheet, "Eligible leader replicas"), "[2]");
        let lags: Vec<&str> = sheet.tables[0].rows.iter().map(|(cells, _)| cells[3].as_str()).collect();
        assert_eq!(lags, ["0", "4", "6"]);
    }

    #[test]
    fn counts_only_the_records_that_are_still_in_the_log() {
        let summary = |start: i64, leo: i64, policy: &str| {
            let (mut scene, tp) = (fixture::two_faults(), TopicPartition::new("orders", 1));
            let replica = ReplicaView { leads: true, start, hw: leo, lso: leo, leo, ..ReplicaView::default() };
            scene.replicas.insert((tp.clone(), 3), replica);
            for topic in scene.topics.values_mut() {
                topic.configs.insert("cleanup.policy".into(), SetConfig { value: policy.into(), built: true });
            }
            partition_sheet(&scene, &tp, 0.0).lead
        };
        for (start, leo, policy, expected) in [
            (0, 0, "delete", "There are no records yet."),
            (0, 1, "delete", "Its only record is committed."),
            (0, 64, "delete", "All 64 records are committed."),
            (60, 64, "delete", "All 4 records are committed."),
            (63, 64, "delete", "Its only record is committed."),
            (64, 64, "delete", "All of its records have been deleted."),
            (0, 0, "compact", "There are no records yet."),
            (0, 64, "compact", "All of its records are committed."),
        ] {
            assert_eq!(summary(start, leo, policy), format!("Broker 3 is the leader. {expected}"));
        }
    }

    #[test]
    fn describes_a_dead_broker_and_the_active_controller() {
        let down = sheet_for(Selection::Broker(2));
        assert_eq!(down.state, Some(("Down".into(), Tone::Bad)));
        assert_eq!((value(&down, "Process"), value(&down, "Fenced at")), ("down for 3.8 s", "11.000 s"));
        let active = sheet_for(Selection::Controller(102));
        assert_eq!((value(&active, "Role"), active.tables[0].rows.len()), ("leader", 3));
        assert_eq!(active.state, Some(("Active".into(), Tone::Plain)));
    }

    #[test]
    fn describes_links_and_messages() {
        let scene = fixture::two_faults();
        let link = sheet_for(Selection::link(scene.brokers[&3].host, scene.brokers[&1].host));
        assert_eq!((value(&link, "Forward"), value(&link, "Reverse")), ("slow, 300 ms", "normal for this network"));
        let rejected = sheet_for(Selection::Packet(crate::base::EventId(1)));
        assert_eq!((value(&rejected, "Error"), &*rejected.title), ("NOT_ENOUGH_REPLICAS", "Produce response"));
        assert_eq!(sheet_for(Selection::Packet(crate::base::EventId(999))), Sheet::default());
    }
}
