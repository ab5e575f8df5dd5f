//! Implements `--verify`, which reports a plan's progress.

use super::super::{future_get, out::Out};
use super::plan::{Plan, parse_plan};
use super::{PARTITION_LIMIT, ReassignPartitions, join_commas, throttles};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::client::admin::{Admin, PartitionReplica, ReplicaLogDir, Step, Throwable, TopicDescription};
use crate::wire::ErrorCode;

pub(super) fn verify(tool: &ReassignPartitions, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let plan = parse_plan(tool.read_file("reassignment-json-file")?)?;
    let ongoing = future_get(admin.list_partition_reassignments(None))?;
    let idle_topics: SortedSet<String> = plan
        .partitions
        .iter()
        .filter(|(tp, _)| !ongoing.contains_key(tp))
        .map(|(tp, _)| tp.topic.to_string())
        .collect();
    let topics = admin.describe_topics(&idle_topics, PARTITION_LIMIT)?.into_iter().collect();
    out.line("Status of partition reassignment:");
    // If a partition is listed twice, the last entry wins.
    let targets: SortedMap<&TopicPartition, &Vec<i32>> = plan.partitions.iter().map(|(tp, to)| (tp, to)).collect();
    for (tp, target) in targets {
        if ongoing.contains_key(tp) {
            out.line(format_args!("Reassignment of partition {tp} is still in progress."));
            continue;
        }
        let current = current_replicas(tp, &topics)?;
        if current == *target {
            out.line(format_args!("Reassignment of partition {tp} is completed."));
        } else {
            let (current, target) = (join_commas(current), join_commas(target));
            let message = format!("There is no active reassignment of partition {tp}");
            out.line(format_args!("{message}, but replica set is {current} rather than {target}."));
        }
    }
    let moves = log_dir_move_states(&plan, admin)?;
    out.line(moves.iter().map(|(replica, state)| state.describe(replica)).collect::<Vec<_>>().join("\n"));
    let is_finished = |state: &LogDirMoveState| !matches!(state, LogDirMoveState::Active { .. });
    if ongoing.is_empty() && moves.values().all(is_finished) && !tool.options.has("preserve-throttles") {
        throttles::clear(&plan, admin, out)?;
    }
    Ok(())
}

/// Returns the replicas of a partition that isn't being reassigned (`topicDescriptionFutureToState`). The list is empty
/// for an unknown partition.
fn current_replicas(
    tp: &TopicPartition,
    topics: &SortedMap<String, Result<TopicDescription, Throwable>>,
) -> Result<Vec<i32>, Throwable> {
    let partitions = match &topics[&*tp.topic] {
        Ok(topic) => &topic.partitions,
        Err(error) if error.is(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) => return Ok(Vec::new()),
        Err(error) => return Err(Throwable::around(Throwable::EXECUTION, error.clone())),
    };
    match partitions.get(usize::try_from(tp.partition).unwrap_or(usize::MAX)) {
        Some(partition) => Ok(partition.replicas.clone()),
        None if tp.partition as i64 > partitions.len() as i64 => Ok(Vec::new()),
        // This reproduces an off-by-one bug in Kafka's tool.
        None => {
            let message = format!("Index {} out of bounds for length {}", tp.partition, partitions.len());
            Err(Throwable::new("java.lang.IndexOutOfBoundsException", message))
        }
    }
}

/// The state of a replica's move to another log directory (`LogDirMoveState`).
pub(super) enum LogDirMoveState {
    /// The replica isn't in any live directory.
    Missing,
    /// The move is in progress.
    Active {
        current: String,
        future: String,
        target: String,
    },
    /// The replica isn't in the target directory, and it isn't moving.
    Cancelled {
        current: String,
        target: String,
    },
    Completed,
}

/// Returns the state of each log directory move in the plan (`findLogDirMoveStates`).
pub(super) fn log_dir_move_states(
    plan: &Plan,
    admin: &mut Admin<'_, '_>,
) -> Step<SortedMap<PartitionReplica, LogDirMoveState>> {
    let replicas: Vec<PartitionReplica> = plan.dirs.keys().cloned().collect();
    let found = future_get(admin.describe_replica_log_dirs(&replicas))?;
    let state = |(replica, target): (&PartitionReplica, &String)| {
        let target = target.clone();
        let state = match found[replica].clone() {
            ReplicaLogDir { current: None, .. } => LogDirMoveState::Missing,
            ReplicaLogDir { current: Some(current), future: Some(future) } => {
                LogDirMoveState::Active { current, future, target }
            }
            ReplicaLogDir { current: Some(current), .. } if current == target => LogDirMoveState::Completed,
            ReplicaLogDir { current: Some(current), .. } => LogDirMoveState::Cancelled { current, target },
        };
        (replica.clone(), state)
    };
    Ok(plan.dirs.iter().map(state).collect())
}

impl LogDirMoveState {
    /// Formats the state (`replicaMoveStatesToString`).
    fn describe(&self, replica: &PartitionReplica) -> String {
        let PartitionReplica { broker, partition } = replica;
        match self {
            Self::Missing => format!(
                "Partition {partition} is not found in any live log dir on broker {broker}. There is likely an offline \
                 log directory on the broker."
            ),
            Self::Active { future, target, .. } if future == target => {
                format!("Reassignment of replica {replica} is still in progress.")
            }
            Self::Active { future, target, .. } => {
                format!(
                    "Partition {partition} on broker {broker} is being moved to log dir {future} instead of {target}."
                )
            }
            Self::Cancelled { current, target } => format!(
                "Partition {partition} on broker {broker} is not being moved from log dir {current} to {target}."
            ),
            Self::Completed => format!("Reassignment of replica {replica} completed successfully."),
        }
    }
}
