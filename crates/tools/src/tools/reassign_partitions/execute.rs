//! Implements `--execute` and `--cancel`.

use super::super::java::{copied_hash_set_order, hash_set_order};
use super::super::{COMMAND_FAILED_EXCEPTION, TERSE_EXCEPTION, future_get, out::Out};
use super::plan::{Plan, parse_plan, plan_json};
use super::verify::{LogDirMoveState, log_dir_move_states};
use super::{ReassignPartitions, describe_topics, join_commas, replicas_by_partition, throttles};
use crate::base::format::plural;
use crate::base::{SimDuration, SortedMap, SortedSet, TopicPartition};
use crate::client::admin::{Admin, NewReassignments, PartitionReplica, Step, Throwable};
use crate::wire::ErrorCode;

const EXISTING_REASSIGNMENT_ERROR: &str = "Cannot execute because there is an existing partition assignment.  Use --additional to override \
                         this and create a new partition assignment in addition to the existing one. The --additional \
                         flag can also be used to change the throttle by resubmitting the current reassignment.";
const RUN_VERIFY_WARNING: &str = "Warning: You must run --verify periodically, until the reassignment completes, to ensure the \
                          throttle is removed.";

/// How long to keep trying to start moves between log directories.
const TIMEOUT_MS: i64 = 10_000;
const RETRY_BACKOFF: SimDuration = SimDuration::from_millis(100);

pub(super) fn execute(tool: &ReassignPartitions, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let text = tool.read_file("reassignment-json-file")?;
    let rate = tool.number("throttle", -1)?;
    let dirs_rate = tool.number("replica-alter-log-dirs-throttle", -1)?;
    let timeout_ms = tool.number("timeout", TIMEOUT_MS)?;
    let plan = parse_plan(text)?;
    plan.check()?;
    let ongoing = future_get(admin.list_partition_reassignments(None))?;
    if !tool.options.has("additional") && !ongoing.is_empty() {
        return Err(Throwable::new(TERSE_EXCEPTION, EXISTING_REASSIGNMENT_ERROR).into());
    }
    check_brokers(&plan, admin)?;
    let current = current_assignment(&plan, admin)?;
    out.line("Current partition replica assignment\n");
    out.line(format_args!("{}\n", plan_json(&current)));
    out.line("Save this to use as the --reassignment-json-file option during rollback");
    if rate >= 0 || dirs_rate >= 0 {
        out.line(RUN_VERIFY_WARNING);
    }
    if rate >= 0 {
        throttles::set_inter_broker(&throttles::proposed_moves(&ongoing, &plan, &current), rate, admin, out)?;
    }
    if dirs_rate >= 0 {
        let brokers: SortedSet<i32> = plan.dirs.keys().map(|replica| replica.broker).collect();
        throttles::set_log_dir(&brokers, dirs_rate, admin, out)?;
    }
    let reassignments: NewReassignments =
        plan.partitions.iter().map(|(tp, to)| (tp.clone(), Some(to.clone()))).collect();
    let may_change_factor = !tool.options.has("disallow-replication-factor-change");
    let errors = admin.alter_partition_reassignments(&reassignments, may_change_factor)?;
    if !errors.is_empty() {
        return Err(reassignment_error("Error reassigning partition(s):", &errors));
    }
    let s = plural(reassignments.len() as i64, "", "s");
    out.line(format_args!("Successfully started partition reassignment{s} for {}", join_commas(reassignments.keys())));
    move_dirs(plan.dirs, timeout_ms, admin, out)
}

pub(super) fn cancel(tool: &ReassignPartitions, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let text = tool.read_file("reassignment-json-file")?;
    let timeout_ms = tool.number("timeout", TIMEOUT_MS)?;
    let plan = parse_plan(text)?;
    let partitions: SortedSet<TopicPartition> = plan.partitions.iter().map(|(tp, _)| tp.clone()).collect();
    let partitions: Vec<TopicPartition> = partitions.into_iter().collect();
    let ongoing = future_get(admin.list_partition_reassignments(Some(&partitions)))?;
    if ongoing.is_empty() {
        out.line("None of the specified partition reassignments are active.");
    } else {
        let cancellations: NewReassignments = ongoing.keys().map(|tp| (tp.clone(), None)).collect();
        let errors = admin.alter_partition_reassignments(&cancellations, true)?;
        if !errors.is_empty() {
            let s = plural(errors.len() as i64, "", "s");
            return Err(reassignment_error(&format!("Error cancelling partition reassignment{s} for:"), &errors));
        }
        let s = plural(cancellations.len() as i64, "", "s");
        out.line(format_args!(
            "Successfully cancelled partition reassignment{s} for: {}",
            join_commas(cancellations.keys())
        ));
    }
    // Cancel active moves by moving each replica to its current directory.
    let reverts = log_dir_move_states(&plan, admin)?.into_iter().filter_map(|(replica, state)| match state {
        LogDirMoveState::Active { current, .. } => Some((replica, current)),
        _ => None,
    });
    let reverts: SortedMap<PartitionReplica, String> = reverts.collect();
    if reverts.is_empty() {
        out.print("None of the specified partition moves are active.");
    }
    move_dirs(reverts, timeout_ms, admin, out)?;
    if !tool.options.has("preserve-throttles") {
        throttles::clear(&plan, admin, out)?;
    }
    Ok(())
}

/// Checks that every broker in the plan exists (`verifyBrokerIds`).
fn check_brokers(plan: &Plan, admin: &mut Admin<'_, '_>) -> Step<()> {
    let known: SortedSet<i32> = future_get(admin.describe_cluster(false))?.nodes.iter().map(|node| node.id).collect();
    let named = hash_set_order(plan.partitions.iter().flat_map(|(_, replicas)| replicas.iter().copied()));
    match named.iter().find(|id| !known.contains(id)) {
        Some(unknown) => Err(Throwable::new(COMMAND_FAILED_EXCEPTION, format!("Unknown broker id {unknown}")).into()),
        None => Ok(()),
    }
}

/// Returns the current replicas of the plan's partitions (`getReplicaAssignmentForPartitions`).
fn current_assignment(plan: &Plan, admin: &mut Admin<'_, '_>) -> Step<SortedMap<TopicPartition, Vec<i32>>> {
    let topics = plan.partitions.iter().map(|(tp, _)| tp.topic.to_string()).collect();
    let assignment = replicas_by_partition(&describe_topics(&topics, admin)?);
    let mut current = SortedMap::new();
    let mut missing = Vec::new();
    for (tp, _) in &plan.partitions {
        match assignment.get(tp) {
            Some(replicas) => {
                current.insert(tp.clone(), replicas.clone());
            }
            None => missing.push(tp.clone()),
        }
    }
    if missing.is_empty() {
        return Ok(current);
    }
    let list: Vec<String> = copied_hash_set_order(missing).iter().map(TopicPartition::to_string).collect();
    let message = format!("Unable to find partition: {}", list.join(", "));
    let unknown = Throwable::of(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, Some(&message));
    Err(Throwable::around(Throwable::EXECUTION, unknown).into())
}

fn reassignment_error(heading: &str, errors: &SortedMap<TopicPartition, Throwable>) -> crate::client::admin::Stop {
    let lines: Vec<String> = errors.iter().map(|(tp, error)| format!("{tp}: {}", error.message())).collect();
    Throwable::new(TERSE_EXCEPTION, format!("{heading}\n{}", lines.join("\n"))).into()
}

/// Moves replicas to other log directories (`executeMoves`). Retries if a broker doesn't have a replica yet, because
/// the reassignment may be about to create it.
fn move_dirs(
    mut pending: SortedMap<PartitionReplica, String>,
    timeout_ms: i64,
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<()> {
    let started_ms = admin.clock().1;
    let mut backoff = SimDuration::ZERO;
    while !pending.is_empty() {
        for (replica, result) in admin.alter_replica_log_dirs(&pending, backoff)? {
            match result {
                Ok(()) => {
                    let dir = pending.remove(&replica).expect("every result is for a pending replica");
                    let PartitionReplica { broker, partition } = replica;
                    let message = format!("Successfully started moving log directory to {dir}");
                    out.line(format_args!("{message} for replica {partition} with broker {broker} "));
                }
                Err(error) if error.is(ErrorCode::REPLICA_NOT_AVAILABLE) => {}
                Err(error) => {
                    let cause = Throwable::around(Throwable::EXECUTION, error);
                    let message = format!("Failed to alter dir for {replica}");
                    return Err(Throwable::new(COMMAND_FAILED_EXCEPTION, message).caused_by(cause).into());
                }
            }
        }
        if !pending.is_empty() && admin.clock().1 >= started_ms + timeout_ms {
            let s = plural(pending.len() as i64, "", "s");
            let message = format!("Timed out before log directory move{s} could be started for");
            return Err(Throwable::new(TERSE_EXCEPTION, format!("{message}: {}", join_commas(pending.keys()))).into());
        }
        backoff = RETRY_BACKOFF;
    }
    Ok(())
}
