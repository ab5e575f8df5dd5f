//! Turns trace events into sentences for the event log and marks for the timeline.
//!
//! Sentences use the present tense, start with the actor, and use Kafka's terms. They are output only: code that needs
//! a mark's facts must read its `MarkDetail`, not its text.

mod commands;
mod confirmation;
mod connect;
mod groups;
mod marks;
mod members;
mod mirroring;
pub(crate) mod reasons;
mod registry;
mod request_faults;
mod retention;
mod shares;
mod streams;
mod transactions;
mod zookeeper;

use crate::script::EventDetails;
use crate::sim::{Packet, TraceEvent, TraceKind, Unreachable};
pub(crate) use commands::{describe_command, describe_fault};
pub use confirmation::confirm;
pub(crate) use confirmation::node_name;
pub(crate) use groups::{group_text, member_client};
pub(crate) use marks::{changed_partition, command_kind, mark_breach_in, registration, znode_changes};
pub use marks::{is_marked, mark_breach, mark_event, write_of};
pub(crate) use request_faults::{fired_fault, fired_text};
pub(crate) use retention::retention_text;
pub(crate) use streams::streams_text;
pub(crate) use zookeeper::broker_of;

use crate::base::format::plural;
use crate::base::{HostId, SortedMap, TopicPartition};
use crate::machine::Fact;
use crate::wire::{ApiKey, api_name};
use members::member_text;
use std::cmp::Ordering;
use terrarium_model::scene::{PartitionView, ReassignmentStep, Role, Scene, acks_label, records_text};
use terrarium_model::text::{capitalize, count, format_ids};
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};
use terrarium_model::timeline::{Line, Weight};
use transactions::transaction_text;

/// The state of partitions before the event that's being described.
pub type PreviousPartitions = SortedMap<TopicPartition, PartitionView>;

/// Returns the sentence for an event, if it's worth one. `before` has the previous state of the partitions that it
/// changes.
pub fn event_line(
    event: &TraceEvent,
    details: &EventDetails,
    scene: &Scene,
    before: &PreviousPartitions,
) -> Option<Line> {
    let actor = event.host.map_or_else(|| "Someone".into(), |host| actor_name(scene, host));
    let (weight, text) =
        match &event.kind {
            TraceKind::Started { name } if name == "outside" => (Notable, "External clients can now connect.".into()),
            TraceKind::Started { name } => (Notable, format!("{} starts.", started_name(scene, event.host, name))),
            TraceKind::Exited => (Notable, format!("{actor} exits.")),
            TraceKind::Commanded { .. } if let Some(fault) = fired_fault(event, details) => (Alarm, fired_text(fault)),
            TraceKind::Commanded { line } => (Notable, format!("› {line}")),
            TraceKind::Connecting { to: Some(to), .. } => {
                (Routine, format!("{actor} connects to {}.", host_name(scene, *to)))
            }
            TraceKind::Connecting { to: None, .. } => {
                (Routine, format!("{actor} tries to connect, but nothing is listening at that address."))
            }
            TraceKind::Sent { packet, .. } => (Routine, request_text(scene, &actor, packet)?),
            TraceKind::Lost { .. } => (Alarm, format!("A message to {actor} is lost.")),
            TraceKind::Delayed { arrives: None, .. } => (Notable, format!("A message to {actor} is held up.")),
            TraceKind::Delayed { arrives: Some(_), .. } => (Routine, format!("A message to {actor} arrives late.")),
            TraceKind::Fact(fact @ Fact::PartitionChanged { partition, .. }) => {
                let actor = if scene.ensemble.is_some() { "The controller" } else { &actor };
                partition_text(fact, details, actor, scene, before.get(partition))?
            }
            TraceKind::Fact(Fact::HighWatermark { partition, from, to }) => {
                high_watermark_text(scene, event, partition, *from, *to)?
            }
            TraceKind::Fact(
                fact @ (Fact::SegmentsDeleted { partition, .. } | Fact::LogStartMoved { partition, .. }),
            ) if is_on_leader(scene, event, partition) => retention_text(fact)?,
            TraceKind::Fact(Fact::GroupAssigned { group, generation, .. }) if scene.is_connect(group) => {
                (Notable, format!("The workers in {group} have their tasks for generation {generation}."))
            }
            TraceKind::Fact(fact) => fact_text(fact, &actor)?,
            TraceKind::Connected { .. } | TraceKind::Disconnected { .. } | TraceKind::Received { .. } => return None,
        };
    Some(Line { at: event.at, weight, text })
}

/// Describes a request other than a write or a read. Those are described by their results instead.
fn request_text(scene: &Scene, actor: &str, packet: &Packet) -> Option<String> {
    if packet.response {
        return None;
    }
    let recipient = host_name(scene, packet.to);
    let api = ApiKey::try_from(packet.api).ok()?;
    let action = match api {
        ApiKey::ListOffsets => format!("asks {recipient} for offsets"),
        ApiKey::Metadata => format!("asks {recipient} for partition leaders"),
        ApiKey::OffsetCommit => format!("sends its offsets to {recipient}"),
        ApiKey::OffsetFetch => format!("asks {recipient} for its group’s committed offsets"),
        ApiKey::FindCoordinator => format!("asks {recipient} for its coordinator"),
        ApiKey::JoinGroup => format!("asks {recipient} to add it to the group"),
        ApiKey::LeaveGroup => format!("tells {recipient} that it’s leaving the group"),
        ApiKey::SyncGroup => format!("asks {recipient} for its assignment"),
        ApiKey::ApiVersions => format!("asks {recipient} which API versions it supports"),
        ApiKey::CreateTopics => format!("asks {recipient} to create a topic"),
        ApiKey::InitProducerId => format!("asks {recipient} for a producer ID"),
        ApiKey::Vote => format!("asks {recipient} for its vote"),
        ApiKey::EndQuorumEpoch => format!("tells {recipient} that it’s resigning as the leader"),
        ApiKey::AlterPartition => format!("asks {recipient} to change an ISR"),
        ApiKey::BrokerRegistration => format!("registers with {recipient}"),
        ApiKey::AllocateProducerIds => format!("asks {recipient} for a block of producer IDs"),
        _ => return None,
    };
    Some(format!("{actor} {action} ({}).", api_name(api)))
}

/// Describes authentication and throttling.
fn access_text(fact: &Fact, actor: &str) -> Option<(Weight, String)> {
    Some(match fact {
        Fact::Throttled { client_id, quota, set_for, wait, again } => {
            let client = if client_id.is_empty() { "a client with no ID" } else { client_id };
            let wait = wait.rounded();
            let text =
                format!("{actor} throttles {client} for {wait} because it exceeded the quota {quota} for {set_for}.");
            (if *again { Routine } else { Notable }, text)
        }
        Fact::LoggedIn { user, mechanism } => (Routine, format!("{actor} authenticates user {user} with {mechanism}.")),
        _ => return None,
    })
}

/// Returns a fact's sentence for the event log, and its weight.
fn fact_text(fact: &Fact, actor: &str) -> Option<(Weight, String)> {
    Some(match fact {
        Fact::TopicCreated { topic, .. } => (Notable, format!("{actor} creates topic {topic}.")),
        Fact::ConfigNotBuilt { name } => {
            (Notable, format!("{actor} stores the config {name}, which has no effect in the simulation."))
        }
        Fact::TopicNotCreated { topic, error, message } => {
            (Alarm, format!("{actor} fails to create topic {topic} ({error}): {}.", message.trim_end_matches('.')))
        }
        Fact::TopicDeleted { topic } => (Notable, format!("{actor} deletes topic {topic}.")),
        Fact::QuorumRole { .. }
        | Fact::ControllerActive { .. }
        | Fact::ControllerInactive { .. }
        | Fact::MetadataCommitted { .. }
        | Fact::BrokerRegistered { .. }
        | Fact::BrokerFenced { .. }
        | Fact::BrokerUnfenced { .. }
        | Fact::ControlledShutdown { .. }
        | Fact::BrokerUnregistered { .. }
        | Fact::VotersChanged { .. } => return cluster_text(fact, actor),
        Fact::PartitionChanged { .. }
        | Fact::HighWatermark { .. }
        | Fact::SegmentsDeleted { .. }
        | Fact::LogStartMoved { .. } => return None,
        Fact::BecameLeader { .. }
        | Fact::BecameFollower { .. }
        | Fact::Replicated { .. }
        | Fact::Truncated { .. }
        | Fact::CleaningBegan { .. }
        | Fact::LogCleaned { .. }
        | Fact::CleaningFailed { .. }
        | Fact::LogsRecovered { .. } => return replica_text(fact, actor),
        Fact::Appended { partition, base_offset, last_offset, .. } => {
            let records = records_text((last_offset - base_offset + 1) as u64);
            (Routine, format!("{actor} writes {records} to {partition}, {}.", offset_range(*base_offset, *last_offset)))
        }
        Fact::Rewritten { partition, base_offset, .. } => {
            let purpose = "to match the topic’s compression or timestamp type";
            (Routine, format!("{actor} rewrites the batch at offset {base_offset} of {partition} {purpose}."))
        }
        Fact::Acknowledged { partition, base_offset, records, acks, .. } => {
            (Routine, ack_text(actor, &partition.to_string(), *base_offset, u64::from(*records), *acks))
        }
        Fact::Polled { partition, first_offset, last_offset, records, .. } => {
            let records = records_text(u64::from(*records));
            (
                Routine,
                format!("{actor} reads {records} from {partition}, {}.", offset_range(*first_offset, *last_offset)),
            )
        }
        Fact::PassedOver { is_aborted: false, .. } => return None,
        Fact::PassedOver { partition, first_offset, last_offset, .. } => {
            let passed = offset_range(*first_offset, *last_offset);
            (Routine, format!("{actor} skips {passed} of {partition} because the transaction was aborted."))
        }
        Fact::OffsetReset { partition, offset, .. } => {
            (Notable, format!("{actor} starts reading {partition} at offset {offset}."))
        }
        Fact::Processed { .. }
        | Fact::JoinedGroup { .. }
        | Fact::PartitionsAssigned { .. }
        | Fact::PartitionsRevoked { .. }
        | Fact::PartitionsLost { .. }
        | Fact::LeftGroup { .. }
        | Fact::MemberEpoch { .. }
        | Fact::ShareAssigned { .. }
        | Fact::MemberFenced { .. }
        | Fact::CommitAcknowledged { .. }
        | Fact::CommitFailed { .. } => return member_text(fact, actor),
        Fact::Throttled { .. } | Fact::LoggedIn { .. } => return access_text(fact, actor),
        Fact::SharePartition { group, partition, event } => return shares::share_text(actor, group, partition, event),
        Fact::Registry(fact) => registry::registry_text(fact, actor),
        Fact::ZooKeeper(fact) => zookeeper::zookeeper_text(fact, actor),
        Fact::ZkMode(fact) => zookeeper::zk_mode_text(fact, actor),
        Fact::Mirror(fact) => mirroring::fact_text(fact, actor),
        Fact::Connect(fact) => return connect::sentence(actor, fact),
        Fact::Unreachable { address, reason } => {
            (Alarm, format!("{actor} can’t reach {address}: {}.", Unreachable::explain(address, reason)?))
        }
        Fact::FrameRefused { reason, .. } => {
            (Alarm, format!("{actor} closes a connection: {}.", reasons::display_text(reason)))
        }
        Fact::Refused { partition, error } => (Alarm, format!("{actor} rejects a request for {partition}: {error}.")),
        Fact::ProducerIdSet { producer_id: -1, .. } => {
            (Notable, format!("{actor} has run out of producer epochs and requests a new producer ID."))
        }
        Fact::ProducerIdSet { producer_id, epoch: 0 } => {
            (Routine, format!("{actor} gets producer ID {producer_id}, epoch 0."))
        }
        Fact::ProducerIdSet { producer_id, epoch } => {
            let text = format!(
                "{actor} (producer ID {producer_id}) bumps its epoch to {epoch} and resets its sequence numbers."
            );
            (Notable, text)
        }
        Fact::SendFailed { topic, records, error } => {
            (Alarm, format!("{actor} fails to send {} to {topic}: {error}.", records_text(u64::from(*records))))
        }
        Fact::LogDirFailed { path, full, partitions } => {
            let state = if *full { "is full" } else { "has failed" };
            let replicas = count(partitions.len() as i64, "replica");
            (Alarm, format!("{actor} takes {path} ({replicas}) offline because the disk {state}."))
        }
        Fact::FatalFault { reason } => {
            (Alarm, format!("{actor} halts with a fatal error: {}.", reasons::display_text(reason)))
        }
        Fact::CoordinatorLoaded { .. }
        | Fact::CoordinatorUnloaded { .. }
        | Fact::CoordinatorFailed { .. }
        | Fact::ShareStateLoaded { .. }
        | Fact::MemberJoined { .. }
        | Fact::MemberReplaced { .. }
        | Fact::MemberRemoved { .. }
        | Fact::GroupRebalancing { .. }
        | Fact::GroupGeneration { .. }
        | Fact::GroupAssigned { .. }
        | Fact::GroupTargeted { .. }
        | Fact::GroupEmpty { .. }
        | Fact::OffsetsCommitted { .. }
        | Fact::OffsetsPending { .. }
        | Fact::TransactionOffsetsEnded { .. } => return group_text(fact, actor),
        Fact::TransactionsLoaded { .. }
        | Fact::TransactionChanged { .. }
        | Fact::TransactionTimedOut { .. }
        | Fact::TransactionalIdExpired { .. }
        | Fact::TransactionCalled { .. }
        | Fact::TransactionCallFailed { .. }
        | Fact::Copied { .. }
        | Fact::ProducerFenced { .. } => return transaction_text(fact, actor),
        Fact::Streams(fact) => return streams::streams_text(fact, actor),
        Fact::ClientError { message } => (Alarm, format!("{actor} can’t continue: {}.", message.trim_end_matches('.'))),
    })
}

/// Returns whether an event happened on a partition's leader. It's also `true` if there is no leader.
pub(super) fn is_on_leader(scene: &Scene, event: &TraceEvent, tp: &TopicPartition) -> bool {
    let leader = scene.partitions.get(tp).and_then(|p| p.leader).and_then(|id| scene.brokers.get(&id));
    leader.is_none_or(|broker| event.host == Some(HostId(broker.host)))
}

/// Describes a change to the leader's high watermark. The followers' values trail it and add nothing.
fn high_watermark_text(
    scene: &Scene,
    event: &TraceEvent,
    tp: &TopicPartition,
    from: i64,
    to: i64,
) -> Option<(Weight, String)> {
    let (weight, verb) = if to > from { (Routine, "rises") } else { (Alarm, "falls") };
    is_on_leader(scene, event, tp).then(|| (weight, format!("The high watermark of {tp} {verb} from {from} to {to}.")))
}

/// Describes a partition change that the controller wrote, such as a new leader or ISR.
fn partition_text(
    fact: &Fact,
    details: &EventDetails,
    actor: &str,
    scene: &Scene,
    before: Option<&PartitionView>,
) -> Option<(Weight, String)> {
    let Fact::PartitionChanged {
        partition: tp,
        replicas,
        leader,
        leader_epoch,
        partition_epoch,
        isr,
        elr,
        recovering,
        ..
    } = fact
    else {
        return None;
    };
    let Some(before) = before else {
        if *partition_epoch > 0 {
            let leader = leader.map_or_else(|| "no leader".into(), |id| format!("leader {id}"));
            return Some((Notable, format!("{tp} has {leader} in epoch {leader_epoch}, with ISR {isr:?}.")));
        }
        let leader = leader.map_or_else(|| "no leader".into(), |id| format!("broker {id} as the leader"));
        return Some((Routine, format!("{actor} creates {tp} (replicas: {}) with {leader}.", format_ids(replicas))));
    };
    let current = changed_partition(fact)?;
    if let Some(step) = current.moved_since(before).filter(|_| leader.is_some()) {
        return Some((Notable, reassignment_text(tp, step, &current, actor)));
    }
    // In ZooKeeper mode, the leader epoch also increases when the controller shrinks the ISR.
    if before.leader == *leader && (before.leader_epoch == *leader_epoch || scene.ensemble.is_some()) {
        return Some(isr_text(tp, before, isr, elr, scene.min_isr(tp)));
    }
    let Some(id) = leader else {
        return Some((Alarm, format!("{tp} has no leader because no eligible replica is alive.")));
    };
    let election = format!("{actor} makes broker {id} the leader of {tp} in epoch {leader_epoch}");
    Some(if details.is_unclean_election(*recovering) {
        (Alarm, format!("{election}. The election is unclean, so committed records may be lost."))
    } else {
        (Notable, format!("{election}{}.", replacing_clause(before, *id)))
    })
}

/// Describes a step of a partition reassignment.
fn reassignment_text(tp: &TopicPartition, step: ReassignmentStep, current: &PartitionView, actor: &str) -> String {
    let brokers = |ids: &[i32]| format!("{} {}", plural(ids.len() as i64, "broker", "brokers"), format_ids(ids));
    let leader = current.leader.map_or_else(String::new, |id| format!(", with broker {id} as the leader"));
    match (step, &current.adding[..], &current.removing[..]) {
        (ReassignmentStep::Begins, [], from) => format!("{actor} starts removing {tp} from {}.", brokers(from)),
        (ReassignmentStep::Begins, to, []) => format!("{actor} starts replicating {tp} to {}.", brokers(to)),
        (ReassignmentStep::Begins, to, from) => {
            format!("{actor} starts moving {tp} from {} to {}.", brokers(from), brokers(to))
        }
        (ReassignmentStep::Done, ..) => format!("{tp} is now on {}{leader}.", brokers(&current.replicas)),
        (ReassignmentStep::CalledOff, ..) => {
            format!("The reassignment of {tp} is canceled. It stays on {}.", brokers(&current.replicas))
        }
    }
}

/// Describes an ISR change under the same leader.
fn isr_text(tp: &TopicPartition, before: &PartitionView, isr: &[i32], elr: &[i32], min_isr: i32) -> (Weight, String) {
    let eligible: Vec<i32> = elr.iter().filter(|id| !before.elr.contains(id)).copied().collect();
    let eligible = match eligible[..] {
        [] => String::new(),
        [id] => format!(" Broker {id} stays eligible to lead (ELR)."),
        _ => format!(" Brokers {} stay eligible to lead (ELR).", format_ids(&eligible)),
    };
    let old_isr = &before.isr;
    match isr.len().cmp(&old_isr.len()) {
        Ordering::Less if (isr.len() as i32) < min_isr => {
            let shrinks = format!("The ISR of {tp} shrinks to {isr:?}, below min.insync.replicas={min_isr}");
            let consequence = "writes with acks=all are rejected and consumers see no new records";
            (Alarm, format!("{shrinks}, so {consequence}.{eligible}"))
        }
        Ordering::Less => (Notable, format!("The ISR of {tp} shrinks from {old_isr:?} to {isr:?}.{eligible}")),
        Ordering::Greater => (Notable, format!("The ISR of {tp} grows from {old_isr:?} to {isr:?}.")),
        Ordering::Equal if elr.is_empty() && before.elr.is_empty() => (Routine, format!("{tp} has ISR {isr:?}.")),
        Ordering::Equal => (Routine, format!("{tp} has ISR {isr:?} and ELR {elr:?}.")),
    }
}

/// Returns a clause that names the previous leader, if it was a different broker.
fn replacing_clause(before: &PartitionView, new_leader: i32) -> String {
    match before.leader {
        Some(old) if old != new_leader => format!(", replacing broker {old}"),
        _ => String::new(),
    }
}

/// Describes facts from the metadata quorum and the active controller.
fn cluster_text(fact: &Fact, actor: &str) -> Option<(Weight, String)> {
    Some(match fact {
        Fact::QuorumRole { role, epoch, leader } => match (&**role, leader) {
            ("Leader", _) => (Notable, format!("{actor} is elected leader of the metadata quorum in epoch {epoch}.")),
            ("Prospective", _) => (Notable, format!("{actor} hasn’t heard from a leader and asks for pre-votes.")),
            ("Candidate", _) => (Notable, format!("{actor} becomes a candidate in epoch {epoch}.")),
            ("Unattached", _) => (Routine, format!("{actor} is in epoch {epoch} and doesn’t know of a leader.")),
            ("Follower", Some(leader)) => (Routine, format!("{actor} follows controller {leader} in epoch {epoch}.")),
            _ => (Notable, format!("{actor} is {role} in epoch {epoch}.")),
        },
        Fact::ControllerActive { epoch } => (Notable, format!("{actor} is the active controller in epoch {epoch}.")),
        Fact::ControllerInactive { epoch } => {
            (Notable, format!("{actor} is no longer the active controller (epoch {epoch})."))
        }
        // This happens twice a second on every node, and the quorum bar already shows it.
        Fact::MetadataCommitted { .. } => return None,
        Fact::BrokerRegistered { broker, epoch } => {
            (Notable, format!("{actor} registers broker {broker} with broker epoch {epoch}."))
        }
        Fact::BrokerFenced { broker } => {
            (Alarm, format!("{actor} fences broker {broker}, so it can’t lead any partitions."))
        }
        Fact::BrokerUnfenced { broker } => {
            (Notable, format!("{actor} unfences broker {broker}, so it can lead partitions."))
        }
        Fact::ControlledShutdown { broker } => {
            (Notable, format!("{actor} starts a controlled shutdown of broker {broker}."))
        }
        Fact::BrokerUnregistered { broker } => (Notable, format!("{actor} unregisters broker {broker}.")),
        Fact::VotersChanged { voters } => {
            let ids: Vec<String> = voters.iter().map(ToString::to_string).collect();
            let (voter_count, majority) = (count(voters.len() as i64, "voter"), voters.len() / 2 + 1);
            (Notable, format!("The metadata quorum has {voter_count}: {}. A majority is {majority}.", ids.join(", ")))
        }
        _ => return None,
    })
}

/// Describes facts about replicas.
fn replica_text(fact: &Fact, actor: &str) -> Option<(Weight, String)> {
    Some(match fact {
        Fact::BecameLeader { partition, leader_epoch, start_offset } => {
            (Routine, format!("{actor} starts leading {partition} at offset {start_offset} in epoch {leader_epoch}."))
        }
        Fact::BecameFollower { partition, leader, leader_epoch } => {
            (Routine, format!("{actor} follows broker {leader} for {partition} in epoch {leader_epoch}."))
        }
        Fact::Replicated { partition, base_offset, last_offset, .. } => {
            (Routine, format!("{actor} replicates {} of {partition}.", offset_range(*base_offset, *last_offset)))
        }
        Fact::Truncated { partition, from, to } => (
            Alarm,
            format!(
                "{actor} truncates {partition} from offset {from} to {to} because its log diverges from the leader’s."
            ),
        ),
        Fact::CleaningBegan { partition, .. } => {
            (Routine, format!("{actor} starts compacting {partition}, keeping the newest record for each key."))
        }
        Fact::LogCleaned { partition, records: (before, after), bytes: (from, to), .. } => {
            let records = records_text(*before);
            (Notable, format!("{actor} compacts {partition}, keeping {after} of {records} ({to} of {from} bytes)."))
        }
        Fact::CleaningFailed { partition, .. } => {
            (Alarm, format!("{actor} stops compacting {partition}, because its log contains a corrupt batch."))
        }
        Fact::LogsRecovered { clean: true, logs, .. } => {
            (Notable, format!("{actor} loads {} after a clean shutdown.", count(i64::from(*logs), "log")))
        }
        Fact::LogsRecovered { logs, truncated_bytes, .. } => {
            let logs = count(i64::from(*logs), "log");
            (
                Notable,
                format!("{actor} recovers {logs} after an unclean shutdown and truncates {truncated_bytes} bytes."),
            )
        }
        _ => return None,
    })
}

fn ack_text(actor: &str, partition: &str, base: i64, records: u64, acks: i16) -> String {
    let range = offset_range(base, base + records as i64 - 1);
    match acks {
        _ if base < 0 && acks != 0 => {
            format!("{actor} learns that {partition} already has the batch it retried ({}).", records_text(records))
        }
        0 => format!("{actor} sends {} to {partition} without waiting for an ack.", records_text(records)),
        1 => format!("{actor} gets an ack for {partition}, {range}: the leader has the batch."),
        _ => format!("{actor} gets an ack for {partition}, {range}: every in-sync replica has the batch."),
    }
}

/// Formats a range as `offset 4` or `offsets 4 to 6`.
pub(crate) fn offset_range(first: i64, last: i64) -> String {
    if first == last { format!("offset {first}") } else { format!("offsets {first} to {last}") }
}

/// Returns a host's name for the start of a sentence. Client names aren't capitalized.
fn actor_name(scene: &Scene, host: HostId) -> String {
    match scene.hosts.get(&host.0) {
        Some(h) => match h.role {
            Role::Broker(id) => format!("Broker {id}"),
            Role::Controller(id) => format!("Controller {id}"),
            Role::ZooKeeper(id) => format!("ZooKeeper {id}"),
            _ => h.name.to_string(),
        },
        None => "Someone".into(),
    }
}

fn host_name(scene: &Scene, host: HostId) -> String {
    scene.host_name(host.0).to_string()
}

fn started_name(scene: &Scene, host: Option<HostId>, fallback: &str) -> String {
    let known = host.and_then(|host| Some((host, scene.hosts.get(&host.0)?)));
    let Some((host, view)) = known else { return fallback.to_string() };
    match view.role {
        _ if view.program.is_some() => format!("Application {}", view.name),
        Role::Broker(_) | Role::Controller(_) | Role::ZooKeeper(_) => actor_name(scene, host),
        Role::Registry => "The schema registry".into(),
        Role::Producer => {
            let acks = scene.producers.values().find(|p| p.host == host.0).map_or(-1, |p| p.acks);
            format!("Producer {} (acks={})", view.name, acks_label(acks))
        }
        Role::Consumer | Role::Copier | Role::Tool | Role::Application(_) => {
            format!("{} {}", capitalize(view.role.word()), view.name)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::EventId;
    use crate::base::SimTime;
    use crate::wire::ErrorCode;
    use terrarium_model::scene::fixture;

    fn sentence(host: u32, kind: TraceKind) -> Option<String> {
        let scene = fixture::scene(&[("orders", 3)], &["checkout"], &["audit"]);
        let event = TraceEvent { id: EventId(0), at: SimTime(0), cause: None, host: Some(HostId(host)), kind };
        event_line(&event, &EventDetails::default(), &scene, &PreviousPartitions::new()).map(|line| line.text)
    }

    /// Returns the sentence for a change from `before` (leader, epoch, ISR) in a three-broker cluster.
    fn change_sentence(before: (Option<i32>, i32, &[i32]), after: (Option<i32>, i32, &[i32]), elr: &[i32]) -> String {
        let scene = fixture::two_faults();
        let (leader, leader_epoch, isr) = before;
        let replicas = vec![1, 2, 3];
        let view = PartitionView { leader, leader_epoch, isr: isr.to_vec(), replicas, ..PartitionView::default() };
        let fact = Fact::PartitionChanged {
            partition: orders(),
            replicas: vec![1, 2, 3],
            leader: after.0,
            leader_epoch: after.1,
            partition_epoch: 9,
            isr: after.2.to_vec(),
            elr: elr.to_vec(),
            recovering: false,
            adding: Vec::new(),
            removing: Vec::new(),
        };
        let host = Some(HostId(scene.controllers[&102].host));
        let event = TraceEvent { id: EventId(0), at: SimTime(0), cause: None, host, kind: TraceKind::Fact(fact) };
        event_line(&event, &EventDetails::default(), &scene, &PreviousPartitions::from([(orders(), view)]))
            .expect("the event has a sentence")
            .text
    }

    #[test]
    fn elections_and_isr_changes_get_distinct_sentences() {
        let all = &[1, 2, 3][..];
        assert_eq!(
            change_sentence((Some(2), 4, all), (Some(3), 5, &[3, 1]), &[]),
            "Controller 102 makes broker 3 the leader of orders-0 in epoch 5, replacing broker 2."
        );
        assert_eq!(
            change_sentence((Some(1), 7, all), (Some(1), 7, &[1, 2]), &[]),
            "The ISR of orders-0 shrinks from [1, 2, 3] to [1, 2]."
        );
        let short = change_sentence((Some(1), 7, &[1, 2]), (Some(1), 7, &[1]), &[2]);
        assert!(short.starts_with("The ISR of orders-0 shrinks to [1], below min.insync.replicas=2, so "), "{short}");
        assert!(short.ends_with(" Broker 2 stays eligible to lead (ELR)."), "{short}");
        assert_eq!(
            change_sentence((Some(1), 7, &[1]), (None, 8, &[]), &[]),
            "orders-0 has no leader because no eligible replica is alive."
        );
        assert_eq!(
            change_sentence((Some(1), 7, &[1]), (Some(1), 7, all), &[]),
            "The ISR of orders-0 grows from [1] to [1, 2, 3]."
        );
    }

    fn fact_sentence(host: u32, fact: Fact) -> String {
        sentence(host, TraceKind::Fact(fact)).expect("the fact has a sentence")
    }

    fn orders() -> TopicPartition {
        TopicPartition::new("orders", 0)
    }

    #[test]
    fn facts_become_sentences() {
        let appended =
            Fact::Appended { partition: orders(), base_offset: 12, last_offset: 13, leader_epoch: 0, crc: 1, size: 99 };
        assert_eq!(fact_sentence(0, appended), "Broker 1 writes 2 records to orders-0, offsets 12 to 13.");
        let acked = Fact::Acknowledged {
            partition: orders(),
            topic_id: uuid::Uuid::nil(),
            base_offset: 12,
            records: 1,
            acks: -1,
            crc: 1,
            sequence: (-1, -1, -1),
        };
        assert_eq!(
            fact_sentence(1, acked),
            "checkout gets an ack for orders-0, offset 12: every in-sync replica has the batch."
        );
        let rejected = Fact::Refused { partition: orders(), error: ErrorCode(19) };
        assert_eq!(fact_sentence(0, rejected), "Broker 1 rejects a request for orders-0: NOT_ENOUGH_REPLICAS.");
        let polled = Fact::Polled {
            partition: orders(),
            first_offset: 4,
            last_offset: 4,
            records: 1,
            topic_id: uuid::Uuid::nil(),
        };
        assert_eq!(fact_sentence(2, polled), "audit reads 1 record from orders-0, offset 4.");
    }

    #[test]
    fn starts_and_commands_are_narrated_but_deliveries_are_not() {
        assert_eq!(
            sentence(1, TraceKind::Started { name: "x".into() }).as_deref(),
            Some("Producer checkout (acks=all) starts.")
        );
        assert_eq!(sentence(0, TraceKind::Commanded { line: "status".into() }).as_deref(), Some("› status"));
        assert_eq!(sentence(0, TraceKind::Received { sent: EventId(1) }), None);
    }
}
