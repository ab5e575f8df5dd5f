//! Turns events into the marks and spans of the timeline.

use super::groups::member_client;
use super::registry::schema_event;
use super::shares::share_detail;
use super::{PreviousPartitions, actor_name, reasons};
use crate::base::format::format_seconds;
use crate::base::{SimTime, TopicPartition};
use crate::check::{GuaranteeReport, LOSS_GUARANTEE};
use crate::client::Call;
use crate::machine::reasons::Halt;
use crate::machine::{Assigned, Fact, LogStartMove, RegistryFact, TransactionCall, ZooKeeperFact};
use crate::script::{EventDetails, Fault, LocatedNode, Node, Statement};
use crate::sim::{ClusterCommand, Command, LinkFault, NodesFault, RackFault, TraceEvent, TraceKind, World};
use crate::storage::DiskFault;
use std::sync::Arc;
use terrarium_model::scene::{BROKERS_ZNODE, PartitionView, ReassignmentStep, Role, Scene, ZnodeChange};
use terrarium_model::stage::Selection;
use terrarium_model::timeline::{
    Assignment, Leadership, Line, Mark, MarkDetail, MarkKind, ProcessChange, ShareEvent, TimelineDelta, Write,
};

/// Returns whether an event may add anything to a timeline delta.
pub fn is_marked(event: &TraceEvent) -> bool {
    match &event.kind {
        TraceKind::Commanded { .. } | TraceKind::Started { .. } | TraceKind::Exited => true,
        TraceKind::Fact(Fact::ZooKeeper(fact)) => zookeeper_kind(fact).is_some(),
        TraceKind::Fact(Fact::SharePartition { event, .. }) => share_detail(event).is_some(),
        TraceKind::Fact(fact) => matches!(
            fact,
            Fact::PartitionChanged { .. }
                | Fact::BrokerFenced { .. }
                | Fact::BrokerUnfenced { .. }
                | Fact::ControllerActive { .. }
                | Fact::Truncated { .. }
                | Fact::LogCleaned { .. }
                | Fact::GroupRebalancing { .. }
                | Fact::GroupAssigned { .. }
                | Fact::GroupTargeted { .. }
                | Fact::GroupEmpty { .. }
                | Fact::Registry(_)
                | Fact::FatalFault { .. }
                | Fact::LogDirFailed { .. }
                | Fact::TransactionCalled { .. }
                | Fact::TransactionTimedOut { .. }
                | Fact::ProducerFenced { .. }
                | Fact::SegmentsDeleted { .. }
                | Fact::LogStartMoved { .. }
        ),
        _ => false,
    }
}

/// Adds an event to a timeline delta. `line` is its sentence, and `before` has the previous state of the partitions that it
/// changes.
pub fn mark_event(
    delta: &mut TimelineDelta,
    event: &TraceEvent,
    details: &EventDetails,
    line: Option<&Line>,
    scene: &Scene,
    before: &PreviousPartitions,
) {
    let broker = |host: Option<crate::base::HostId>| match scene.hosts.get(&host?.0)?.role {
        Role::Broker(id) => Some(id),
        _ => None,
    };
    match &event.kind {
        TraceKind::Started { .. } | TraceKind::Exited => {
            let up = matches!(event.kind, TraceKind::Started { .. });
            let change = ProcessChange { id: event.id, at: event.at, up };
            delta.processes.extend(broker(event.host).map(|id| (id, change)));
        }
        TraceKind::Fact(fact @ Fact::PartitionChanged { partition, leader, leader_epoch, replicas, .. }) => {
            let after = changed_partition(fact).expect("the fact is a `PartitionChanged`");
            let configured = scene.topics.get(&partition.topic).map_or(1, |t| t.min_isr);
            let health = after.health(configured.min(replicas.len().max(1) as i32));
            let leadership = Leadership { id: event.id, at: event.at, leader: *leader, epoch: *leader_epoch, health };
            delta.leaderships.push((partition.clone(), leadership));
        }
        TraceKind::Fact(Fact::Acknowledged { partition, .. }) => {
            delta.writes.extend(write_of(event));
            delta.marks.extend(details.stall_start.and_then(|start| resumption_mark(event, partition, start, scene)));
        }
        TraceKind::Fact(fact) => delta.assignments.extend(assignment(event, fact)),
        _ => {}
    }
    if let (Some(kind), Some(line)) = (mark_kind(event, details, before), line) {
        let text = match &event.kind {
            TraceKind::Commanded { line } if event.cause.is_none() => line.to_string(),
            _ => line.text.clone(),
        };
        let about = mark_subject(event, broker(event.host));
        delta.marks.push(Mark {
            id: event.id,
            at: event.at,
            kind,
            text,
            about,
            detail: mark_detail(event, details, scene).unwrap_or_default(),
        });
    }
}

/// Returns the mark for an acknowledgment that ended a stall.
fn resumption_mark(event: &TraceEvent, tp: &TopicPartition, start: SimTime, scene: &Scene) -> Option<Mark> {
    let producer = actor_name(scene, event.host?);
    let text = format!("Writes from {producer} to {tp} resumed after {}.", format_seconds(event.at.since(start).0, 1));
    let (about, detail) = (Some(Selection::Partition(tp.clone())), MarkDetail::Resumed(producer, start));
    Some(Mark { id: event.id, at: event.at, kind: MarkKind::Resumed, text, about, detail })
}

/// Adds a mark for a guarantee that broke at `at`.
pub fn mark_breach(delta: &mut TimelineDelta, guarantee: &GuaranteeReport, at: SimTime) {
    if let Some(breach) = &guarantee.breach {
        let text = format!("“{}” is broken: {}", guarantee.title, breach.what);
        let detail = MarkDetail::Broken { guarantee: guarantee.title.to_string(), what: breach.what.clone() };
        delta.marks.push(Mark { id: breach.event, at, kind: MarkKind::Broken, text, about: None, detail });
    }
}

/// Adds a mark for a guarantee that just broke in `world`. A mark is written once, while the count of a loss can still
/// grow, so the mark for a loss gives only its position and its cause.
pub(crate) fn mark_breach_in(delta: &mut TimelineDelta, guarantee: &GuaranteeReport, world: &World) {
    let Some(loss) = world.losses().first().filter(|_| guarantee.name == LOSS_GUARANTEE && guarantee.breach.is_some())
    else {
        return mark_breach(delta, guarantee, world.now());
    };
    let text = format!("“{}” is broken: {}", guarantee.title, loss.without_count());
    let about = Some(Selection::Partition(loss.partition.clone()));
    let detail = MarkDetail::Broken { guarantee: guarantee.title.to_string(), what: loss.without_count() };
    delta.marks.push(Mark { id: loss.event, at: world.now(), kind: MarkKind::Broken, text, about, detail });
}

/// Returns the partition state in a `PartitionChanged` fact.
pub(crate) fn changed_partition(fact: &Fact) -> Option<PartitionView> {
    let Fact::PartitionChanged { leader, leader_epoch, partition_epoch, replicas, isr, elr, adding, removing, .. } =
        fact
    else {
        return None;
    };
    Some(PartitionView {
        leader: *leader,
        leader_epoch: *leader_epoch,
        partition_epoch: *partition_epoch,
        replicas: replicas.clone(),
        isr: isr.clone(),
        elr: elr.clone(),
        adding: adding.clone(),
        removing: removing.clone(),
        ..PartitionView::default()
    })
}

/// Chooses the timeline marker for an event, if it gets one.
fn mark_kind(event: &TraceEvent, details: &EventDetails, before: &PreviousPartitions) -> Option<MarkKind> {
    Some(match &event.kind {
        TraceKind::Commanded { .. } => match details.statement.as_deref() {
            // A request fault is marked as a fault when it fires.
            Some(Statement::RequestFault(_)) if event.cause.is_none() => MarkKind::Command,
            Some(statement) => command_kind(statement),
            None => MarkKind::Command,
        },
        TraceKind::Fact(Fact::BrokerFenced { .. }) => MarkKind::Fenced,
        TraceKind::Fact(Fact::BrokerUnfenced { .. }) => MarkKind::Unfenced,
        TraceKind::Fact(Fact::ControllerActive { .. }) => MarkKind::Controller,
        TraceKind::Fact(Fact::ZooKeeper(fact)) => zookeeper_kind(fact)?,
        TraceKind::Fact(Fact::Truncated { .. }) => MarkKind::Cut,
        TraceKind::Fact(Fact::LogCleaned { partition, records: (before, after), .. }) => {
            // Skip the coordinators' logs, which are compacted constantly.
            (after < before && !terrarium_model::scene::is_system_topic(&partition.topic))
                .then_some(MarkKind::Compacted)?
        }
        TraceKind::Fact(Fact::GroupRebalancing { .. }) => MarkKind::Rebalance,
        TraceKind::Fact(Fact::GroupAssigned { .. } | Fact::GroupTargeted { .. }) => MarkKind::Assigned,
        TraceKind::Fact(Fact::Registry(fact)) => match fact {
            RegistryFact::Registered { .. } => MarkKind::Registered,
            RegistryFact::Refused { .. } | RegistryFact::NotDeserialized { .. } => MarkKind::WrongSchema,
            // A producer with a workload may fail many times a second.
            RegistryFact::NotSerialized { .. } | RegistryFact::Loaded { .. } | RegistryFact::LevelSet { .. } => {
                return None;
            }
        },
        TraceKind::Fact(Fact::SharePartition { event, .. }) => match share_detail(event)? {
            MarkDetail::Shared(.., ShareEvent::Expired(_)) => MarkKind::LockExpired,
            _ => MarkKind::Archived,
        },
        TraceKind::Fact(Fact::FatalFault { .. }) => MarkKind::Halted,
        TraceKind::Fact(Fact::LogDirFailed { .. }) => MarkKind::LogDirFailed,
        TraceKind::Fact(Fact::TransactionCalled { call: TransactionCall::SendOffsets, .. }) => return None,
        TraceKind::Fact(Fact::TransactionCalled { .. }) => MarkKind::Transaction,
        TraceKind::Fact(Fact::TransactionTimedOut { .. }) => MarkKind::TransactionTimedOut,
        TraceKind::Fact(Fact::ProducerFenced { .. }) => MarkKind::ProducerFenced,
        TraceKind::Fact(Fact::SegmentsDeleted { .. } | Fact::LogStartMoved { .. }) => MarkKind::Dropped,
        TraceKind::Fact(fact @ Fact::PartitionChanged { partition, leader, leader_epoch, isr, recovering, .. }) => {
            let before = before.get(partition)?;
            let moved = changed_partition(fact).and_then(|after| after.moved_since(before));
            match leader {
                None if before.leader.is_some() => MarkKind::NoLeader,
                _ if moved == Some(ReassignmentStep::Begins) => MarkKind::Moving,
                _ if moved.is_some() => MarkKind::Moved,
                Some(_) if before.leader != *leader && details.is_unclean_election(*recovering) => {
                    MarkKind::UncleanElection
                }
                Some(_) if before.leader_epoch != *leader_epoch && before.leader != *leader => MarkKind::Election,
                _ if isr.len() < before.isr.len() => MarkKind::IsrShrinks,
                _ if isr.len() > before.isr.len() => MarkKind::IsrGrows,
                _ => return None,
            }
        }
        _ => return None,
    })
}

/// In ZooKeeper mode, deleting and creating a broker's znode are the equivalents of fencing and unfencing.
fn zookeeper_kind(fact: &ZooKeeperFact) -> Option<MarkKind> {
    Some(match (fact, registration(fact)) {
        (ZooKeeperFact::Elected { .. }, _) => MarkKind::ZooKeeperLeader,
        (_, Some((_, true))) => MarkKind::Unfenced,
        (_, Some((_, false))) => MarkKind::Fenced,
        (_, None) => return None,
    })
}

/// Returns the subject of an event. `broker` is the broker where it happened.
fn mark_subject(event: &TraceEvent, broker: Option<i32>) -> Option<Selection> {
    let TraceKind::Fact(fact) = &event.kind else { return None };
    Some(match fact {
        Fact::BrokerFenced { broker } | Fact::BrokerUnfenced { broker } => Selection::Broker(*broker),
        Fact::PartitionChanged { partition, .. }
        | Fact::SegmentsDeleted { partition, .. }
        | Fact::SharePartition { partition, .. }
        | Fact::LogStartMoved { partition, .. } => Selection::Partition(partition.clone()),
        Fact::Truncated { partition, .. } | Fact::LogCleaned { partition, .. } => {
            Selection::Replica(partition.clone(), broker?)
        }
        Fact::GroupRebalancing { group, .. }
        | Fact::GroupAssigned { group, .. }
        | Fact::GroupTargeted { group, .. } => Selection::Group(group.clone()),
        Fact::ZooKeeper(fact) => Selection::Broker(registration(fact)?.0),
        Fact::FatalFault { .. } | Fact::LogDirFailed { .. } => Selection::Broker(broker?),
        Fact::TransactionCalled { .. } | Fact::ProducerFenced { .. } | Fact::Registry(_) => {
            Selection::Client(event.host?.0)
        }
        _ => return None,
    })
}

/// Returns the group assignment that a fact reports.
fn assignment(event: &TraceEvent, fact: &Fact) -> Option<(Arc<str>, Assignment)> {
    let (group, assigned) = match fact {
        Fact::GroupRebalancing { group, .. } => (group, None),
        Fact::GroupEmpty { group, .. } => (group, Some(Vec::new())),
        Fact::GroupAssigned { group, assignment, .. } | Fact::GroupTargeted { group, assignment, .. } => {
            let entry = |assigned: &Assigned| (member_client(&assigned.member).into(), assigned.partitions.clone());
            (group, Some(assignment.iter().map(entry).collect()))
        }
        _ => return None,
    };
    Some((group.clone(), Assignment { id: event.id, at: event.at, assigned }))
}

/// Classifies a command as a crash, another fault, a repair, or none of those.
pub(crate) fn command_kind(statement: &Statement) -> MarkKind {
    match statement {
        Statement::Fault(fault) => match fault {
            Fault::Crash(_) | Fault::PowerLoss(_) => MarkKind::Crash,
            Fault::Start(_)
            | Fault::StartAll
            | Fault::Heal(_)
            | Fault::Resume(_)
            | Fault::Disk(_, _, DiskFault::Repair | DiskFault::Replace) => MarkKind::Repair,
            Fault::Restart(_) => MarkKind::Command,
            _ => MarkKind::Fault,
        },
        Statement::Change(Command::Rack(_, fault)) => match fault {
            RackFault::Crash | RackFault::PowerLoss => MarkKind::Crash,
            RackFault::Start | RackFault::Heal | RackFault::Resume => MarkKind::Repair,
            RackFault::Restart => MarkKind::Command,
            RackFault::Stop | RackFault::Pause | RackFault::Cut | RackFault::LimitLink(_) => MarkKind::Fault,
        },
        Statement::Change(Command::Clusters(command)) => match command {
            ClusterCommand::Nodes(_, NodesFault::Crash | NodesFault::PowerLoss) => MarkKind::Crash,
            ClusterCommand::Nodes(_, NodesFault::Start) | ClusterCommand::Link(_, LinkFault::Heal) => MarkKind::Repair,
            ClusterCommand::Link(..) => MarkKind::Fault,
            ClusterCommand::Mirror(..) | ClusterCommand::MirrorFile(_) => MarkKind::Command,
        },
        Statement::Change(Command::Call { call: Call::Pause(_), .. }) => MarkKind::Fault,
        Statement::Change(Command::Call { call: Call::Resume(_), .. }) => MarkKind::Repair,
        Statement::RequestFault(_) | Statement::LimitBandwidth { bytes_per_second: Some(_), .. } => MarkKind::Fault,
        Statement::HealPartition(_) | Statement::LimitBandwidth { bytes_per_second: None, .. } => MarkKind::Repair,
        Statement::Note(..)
        | Statement::SetUp { .. }
        | Statement::Change(..)
        | Statement::Tool(..)
        | Statement::Shell(..)
        | Statement::Input(..)
        | Statement::Front(..)
        | Statement::Run(..)
        | Statement::RunUntil { .. }
        | Statement::At { .. }
        | Statement::Show(..)
        | Statement::Status
        | Statement::Allow(..)
        | Statement::Expect(..)
        | Statement::ExpectOutput(..)
        | Statement::ExpectOutputMatches(..)
        | Statement::ExpectError(..)
        | Statement::Break(..)
        | Statement::Several(..)
        | Statement::RestartGroup { .. }
        | Statement::Roll(..)
        | Statement::ResetMetrics
        | Statement::SetPartition(..)
        | Statement::CancelScript
        | Statement::LimitMemory(..)
        | Statement::CloneConsumer { .. }
        | Statement::Override(..)
        | Statement::Tune(..)
        | Statement::Settle { .. }
        | Statement::Rollout(..)
        | Statement::ScaleTraffic(..)
        | Statement::Backlog(..)
        | Statement::Metrics
        | Statement::Why
        | Statement::ScaleGroup(..)
        | Statement::RollBack(..)
        | Statement::ForceRestart(..) => MarkKind::Command,
    }
}

/// Returns the acknowledged write that an event reports.
pub fn write_of(event: &TraceEvent) -> Option<(TopicPartition, Write)> {
    let TraceKind::Fact(Fact::Acknowledged { partition, records, acks, .. }) = &event.kind else { return None };
    let is_reported = *acks != 0 && !terrarium_model::scene::is_system_topic(&partition.topic);
    let write = Write { id: event.id, at: event.at, producer: event.host?.0, records: *records };
    is_reported.then(|| (partition.clone(), write))
}

/// Returns the broker whose znode a fact creates or deletes, and whether the znode exists afterward.
pub(crate) fn registration(fact: &ZooKeeperFact) -> Option<(i32, bool)> {
    znode_changes(fact).filter(|(change, _)| *change != ZnodeChange::Set).find_map(|(change, path)| {
        let broker = path.strip_prefix(BROKERS_ZNODE)?.strip_prefix('/')?.parse().ok()?;
        Some((broker, change == ZnodeChange::Created))
    })
}

/// Returns the znodes that a fact changes, and how.
pub(crate) fn znode_changes(fact: &ZooKeeperFact) -> impl Iterator<Item = (ZnodeChange, &str)> {
    let [changed, created, deleted]: [&[String]; 3] = match fact {
        ZooKeeperFact::Written { created, changed, deleted, .. } => [changed, created, deleted],
        ZooKeeperFact::SessionClosed { deleted, .. } | ZooKeeperFact::SessionExpired { deleted, .. } => {
            [&[], &[], deleted]
        }
        _ => [&[], &[], &[]],
    };
    let changes = [(ZnodeChange::Set, changed), (ZnodeChange::Created, created), (ZnodeChange::Deleted, deleted)];
    changes.into_iter().flat_map(|(change, paths)| paths.iter().map(move |path| (change, path.as_str())))
}

fn mark_detail(event: &TraceEvent, details: &EventDetails, scene: &Scene) -> Option<MarkDetail> {
    let fact = match &event.kind {
        TraceKind::Commanded { .. } => return fault_detail(details.statement.as_deref()?),
        TraceKind::Fact(fact) => fact,
        _ => return None,
    };
    let actor = || Some(actor_name(scene, event.host?));
    Some(match fact {
        Fact::TransactionCalled { call: call @ (TransactionCall::Commit | TransactionCall::Abort), .. } => {
            MarkDetail::TransactionEnded { producer: actor()?, committed: *call == TransactionCall::Commit }
        }
        Fact::SharePartition { event, .. } => share_detail(event)?,
        Fact::PartitionChanged { .. } => MarkDetail::Elected(details.election?),
        Fact::ProducerFenced { .. } => MarkDetail::ProducerFenced(actor()?),
        Fact::LogCleaned { records: (total, kept), .. } => MarkDetail::Compacted { kept: *kept, of: *total },
        Fact::SegmentsDeleted { segments, cause, .. } => MarkDetail::SegmentsDeleted(*segments, *cause),
        Fact::LogStartMoved { to, cause: LogStartMove::DeleteRecords, .. } => MarkDetail::RecordsDeleted(*to),
        Fact::Truncated { from, to, .. } => MarkDetail::Truncated { from: *from, to: *to },
        Fact::Registry(fact) => MarkDetail::Schema(actor()?, schema_event(fact)?),
        Fact::FatalFault { reason } if Halt::of(reason) == Some(Halt::OldSession) => MarkDetail::OldSession,
        Fact::FatalFault { reason } => MarkDetail::Halted(reasons::display_text(reason)),
        _ => return None,
    })
}

fn fault_detail(statement: &Statement) -> Option<MarkDetail> {
    if matches!(statement, Statement::LimitBandwidth { bytes_per_second: Some(_), .. }) {
        return Some(MarkDetail::Fault { slows: true, broker: None });
    }
    let Statement::Fault(fault) = statement else { return None };
    let slows =
        matches!(fault, Fault::SlowLink { .. } | Fault::LimitLink { .. } | Fault::SlowDisk(..) | Fault::SlowCpu(..));
    let broker = match fault_target(fault) {
        Some(LocatedNode { node: Node::Broker(id), .. }) => Some(*id),
        _ => None,
    };
    Some(MarkDetail::Fault { slows, broker })
}

/// Returns the node that a fault stops, or the far end of the link that it breaks.
fn fault_target(fault: &Fault) -> Option<&LocatedNode> {
    match fault {
        Fault::Crash(node)
        | Fault::PowerLoss(node)
        | Fault::Stop(node)
        | Fault::Pause(node)
        | Fault::Disk(node, ..) => Some(node),
        Fault::Cut { to, .. } | Fault::Reset(_, to) => Some(to),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::script;

    fn kind_of(line: &str) -> MarkKind {
        command_kind(&script::Line::parse(line).expect(line).kind)
    }

    #[test]
    fn commands_are_classified_by_what_they_do() {
        for (kind, lines) in [
            (MarkKind::Crash, ["$ crash broker 1", "power-loss rack a", "crash cluster B"]),
            (MarkKind::Fault, ["fill disk broker 1", "pause consumer c orders-0", "drop next Produce"]),
            (MarkKind::Repair, ["replace disk broker 1", "heal cluster A cluster B", "heal partition orders-0"]),
            (MarkKind::Command, ["restart broker 1", "restart rack a", "reset metrics"]),
        ] {
            assert_eq!(lines.map(kind_of), [kind; 3], "{lines:?}");
        }
    }

    #[test]
    fn a_bandwidth_limit_is_a_fault_that_slows() {
        for line in ["limit bandwidth broker 1 1Mbit", "limit bandwidth brokers 1Mbit"] {
            assert_eq!(kind_of(line), MarkKind::Fault, "{line}");
            assert!(
                matches!(
                    fault_detail(&script::Line::parse(line).unwrap().kind),
                    Some(MarkDetail::Fault { slows: true, .. })
                ),
                "{line}"
            );
        }
        assert_eq!(kind_of("limit bandwidth broker 1 none"), MarkKind::Repair);
        assert_eq!(kind_of("limit bandwidth brokers none"), MarkKind::Repair);
        assert_eq!(kind_of("limit memory 4GB"), MarkKind::Command);
    }
}
