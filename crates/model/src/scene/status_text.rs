//! Status text for replicas and partitions, including their descriptions for screen readers.

use super::Scene;
use super::data::ReplicaStatus;
use crate::base::TopicPartition;

/// The severity of a piece of text, which determines its color.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Tone {
    /// Normal.
    Quiet,
    /// Informational.
    Plain,
    /// Abnormal.
    Warn,
    /// Something is lost or is about to be.
    Bad,
}

/// Returns a replica's status text, or `None` for a healthy leader.
pub fn replica_words(scene: &Scene, tp: &TopicPartition, broker: i32) -> Option<(String, Tone)> {
    let replica = scene.replicas.get(&(tp.clone(), broker));
    let status = scene.replica_status(tp, broker);
    if replica.is_some_and(|replica| replica.on_failed_disk) {
        return Some(("offline: disk failed".into(), Tone::Bad));
    }
    if let Some((replica, from)) = replica.and_then(|r| Some((r, r.diverges?))) {
        let last = replica.leo - 1;
        let epoch = replica.tail.iter().find(|c| c.offset >= from).map_or(replica.epoch, |c| c.epoch);
        let offsets = if last > from { format!("{from} to {last}, e{epoch}") } else { format!("{from}, e{epoch}") };
        let when = match status {
            ReplicaStatus::Offline { .. } => "will be truncated when it returns",
            ReplicaStatus::Deposed => "will be truncated",
            _ => "to be truncated",
        };
        return Some((format!("{offsets}: {when}"), Tone::Bad));
    }
    let is_eligible = scene.partitions.get(tp).is_some_and(|it| it.elr.contains(&broker));
    Some(match status {
        ReplicaStatus::Leads => return None,
        ReplicaStatus::Deposed => ("deposed but doesn't know yet".into(), Tone::Warn),
        ReplicaStatus::OutOfSync { .. } | ReplicaStatus::Paused { in_isr: false } if is_eligible => {
            ("out of ISR, but eligible to lead".into(), Tone::Warn)
        }
        ReplicaStatus::InSync { behind: 0 } => ("in ISR".into(), Tone::Quiet),
        ReplicaStatus::InSync { behind } => (format!("in ISR, {behind} behind"), Tone::Quiet),
        ReplicaStatus::OutOfSync { behind: 0 } => ("out of ISR, caught up".into(), Tone::Warn),
        ReplicaStatus::OutOfSync { behind } => (format!("out of ISR, {behind} behind"), Tone::Warn),
        ReplicaStatus::Paused { in_isr: true } => ("paused, still in ISR".into(), Tone::Warn),
        ReplicaStatus::Paused { in_isr: false } => ("paused, out of ISR".into(), Tone::Warn),
        ReplicaStatus::Offline { in_elr: true, .. } => ("in ELR, has all committed records".into(), Tone::Plain),
        ReplicaStatus::Offline { behind: 0, .. } => ("offline".into(), Tone::Plain),
        ReplicaStatus::Offline { behind, .. } => (format!("offline, {behind} behind"), Tone::Plain),
    })
}

/// Like `replica_words`, but in a word or two for tight spaces.
pub fn replica_word(scene: &Scene, tp: &TopicPartition, broker: i32) -> (String, Tone) {
    let diverges = scene.replicas.get(&(tp.clone(), broker)).is_some_and(|r| r.diverges.is_some());
    if diverges {
        return ("diverged".into(), Tone::Bad);
    }
    match scene.replica_status(tp, broker) {
        ReplicaStatus::Leads => ("leader".into(), Tone::Plain),
        ReplicaStatus::Deposed => ("deposed".into(), Tone::Warn),
        ReplicaStatus::InSync { behind: 0 } => ("in ISR".into(), Tone::Quiet),
        ReplicaStatus::InSync { behind } => (format!("−{behind}"), Tone::Quiet),
        ReplicaStatus::OutOfSync { behind } => (format!("out −{behind}"), Tone::Warn),
        ReplicaStatus::Paused { .. } => ("paused".into(), Tone::Warn),
        ReplicaStatus::Offline { in_elr: true, .. } => ("ELR".into(), Tone::Plain),
        ReplicaStatus::Offline { .. } => ("offline".into(), Tone::Plain),
    }
}

/// Returns a partition's status in a few words.
pub fn partition_words(scene: &Scene, tp: &TopicPartition, now: f64) -> (String, Tone) {
    let Some(partition) = scene.partitions.get(tp) else { return (String::new(), Tone::Quiet) };
    let (in_sync, replica_count) = (partition.isr.len(), partition.replication_factor());
    let election = partition.election.filter(|_| partition.just_elected(now));
    match (partition.leader, election) {
        (None, _) => ("no leader".into(), Tone::Bad),
        _ if scene.hw_held(tp) => ("min ISR not met".into(), Tone::Warn),
        (_, Some(election)) => {
            (format!("leader epoch changed from {} to {}", election.from_epoch, partition.leader_epoch), Tone::Plain)
        }
        _ if partition.is_moving() => ("moving".into(), Tone::Plain),
        _ if partition.recovering => ("recovering".into(), Tone::Warn),
        _ if scene.leader_replica(tp).is_some_and(|(_, replica)| replica.is_held()) => {
            ("open transaction".into(), Tone::Plain)
        }
        _ if replica_count == 1 => (String::new(), Tone::Quiet),
        _ if in_sync == replica_count => (format!("all {replica_count} in sync"), Tone::Quiet),
        _ => (format!("{in_sync} of {replica_count} in sync"), Tone::Quiet),
    }
}

/// Describes a replica for screen readers, such as `orders-0 on broker 3, follower, out of ISR, 6 behind, high
/// watermark 44, log end offset 44`.
pub fn replica_sentence(scene: &Scene, tp: &TopicPartition, broker: i32) -> String {
    let Some(replica) = scene.replicas.get(&(tp.clone(), broker)) else {
        return format!("{tp} on broker {broker}, no log yet");
    };
    let replica_status = scene.replica_status(tp, broker);
    let role = match replica_status {
        ReplicaStatus::Leads => "leader",
        ReplicaStatus::Offline { .. } => "offline",
        _ => "follower",
    };
    let status = replica_words(scene, tp, broker).map(|(status, _)| format!(", {status}")).unwrap_or_default();
    // The role already says "offline".
    let status = status.replacen(", offline", "", 1);
    let stalled = if matches!(replica_status, ReplicaStatus::Leads) && scene.hw_held(tp) { " (stalled)" } else { "" };
    let stable = if replica.is_held() { format!(", last stable offset {}", replica.lso) } else { String::new() };
    format!(
        "{tp} on broker {broker}, {role}{status}, high watermark {}{stalled}{stable}, log end offset {}",
        replica.hw, replica.leo
    )
}
