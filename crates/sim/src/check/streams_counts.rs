//! Checks that a Streams application with `exactly_once_v2` counts each record once, no matter what crashes.
//!
//! Before a commit, a task reports its start and end offsets, and the sum of its counts at each. A successful commit
//! must start where an earlier one ended, with the sum that was reported there. The check doesn't need the outcome of
//! every transaction: any position that a task has asked to commit is a valid start for the next commit.

use super::violations::{Guarantee, Violations};
use crate::base::{HostId, OrdMap, TopicPartition};
use crate::machine::{Fact, PositionFrom, StreamsFact, TaskProgress, TransactionCall};
use std::sync::Arc;

/// The counts of every application's tasks.
#[derive(Clone, Debug, Default)]
pub(super) struct StreamsCountCheck {
    /// Keyed by application and task.
    tasks: OrdMap<(Arc<str>, Arc<str>), Arc<TaskCommits>>,
    /// Each instance's pending commit.
    pending_commits: OrdMap<HostId, Arc<PendingCommit>>,
    /// The group of each member.
    groups: OrdMap<HostId, Arc<str>>,
}

/// A task's commits.
#[derive(Clone, Debug, Default)]
struct TaskCommits {
    partitions: Vec<TopicPartition>,
    /// The positions where its commits may have ended, starting with the last commit known to have succeeded.
    positions: Vec<CommitPosition>,
}

/// An offset in each of a task's partitions, and the sum of its counts at those offsets.
type CommitPosition = (Vec<i64>, Option<i64>);

#[derive(Debug)]
struct PendingCommit {
    application: Arc<str>,
    tasks: Vec<TaskProgress>,
    /// The violation to report if the commit succeeds.
    violation: Option<String>,
}

impl StreamsCountCheck {
    /// Processes a fact from `host`. `may_have_lost` returns whether a topic may have lost committed records.
    pub(super) fn observe(
        &mut self,
        host: HostId,
        fact: &Fact,
        may_have_lost: &dyn Fn(&str) -> bool,
        violations: &mut Violations,
    ) {
        match fact {
            Fact::Streams(StreamsFact::Committing { application, tasks }) => {
                let violations: Vec<String> =
                    tasks.iter().filter_map(|task| self.record_commit_request(application, task)).collect();
                let (application, tasks) = (application.clone(), tasks.clone());
                self.pending_commits.insert(
                    host,
                    Arc::new(PendingCommit { application, tasks, violation: violations.into_iter().next() }),
                );
            }
            Fact::TransactionCalled { call: TransactionCall::Commit, .. } => {
                let Some(pending) = self.pending_commits.remove(&host) else { return };
                for task in pending.tasks.iter() {
                    self.record_commit_success(&pending.application, task);
                }
                let Some(violation) = &pending.violation else { return };
                let inputs = pending.tasks.iter().flat_map(|task| &task.read).map(|(tp, ..)| &tp.topic);
                let topics = inputs.chain(pending.tasks.iter().flat_map(|task| &task.changelogs)).map(|topic| &**topic);
                if !topics.chain(["__consumer_offsets", "__transaction_state"]).any(may_have_lost) {
                    violations.report(Guarantee::CountedOnce, violation.clone());
                }
            }
            Fact::JoinedGroup { group, protocol, .. } if &**protocol == "stream" => {
                self.groups.insert(host, group.clone());
            }
            _ if self.tasks.is_empty() => {}
            Fact::OffsetReset { partition, from: PositionFrom::Policy | PositionFrom::Truncation, .. } => {
                let group = self.groups.get(&host);
                self.tasks.retain(|(application, _), commits| {
                    Some(application) != group || !commits.partitions.contains(partition)
                });
            }
            // Offsets committed outside a transaction carry no guarantee.
            Fact::OffsetsCommitted { group, member, .. } if member.is_empty() => self.remove_application(group),
            Fact::CommitAcknowledged { group, .. } => self.remove_application(group),
            Fact::TopicDeleted { .. } => self.tasks = OrdMap::new(),
            Fact::LogStartMoved { partition, .. } | Fact::SegmentsDeleted { partition, .. }
                if partition.topic.ends_with("-changelog") =>
            {
                self.tasks.retain(|(application, _), _| !partition.topic.starts_with(&**application));
            }
            _ => {}
        }
    }

    fn remove_application(&mut self, application: &str) {
        self.tasks.retain(|(owner, _), _| &**owner != application);
    }

    /// Records where a task's commit would end. Returns a violation message if it starts in the wrong state.
    fn record_commit_request(&mut self, application: &Arc<str>, progress: &TaskProgress) -> Option<String> {
        let commits = Arc::make_mut(self.tasks.entry((application.clone(), progress.task.clone())).or_default());
        let (from, to) = commit_positions(progress);
        if commits.positions.is_empty() {
            commits.partitions = progress.read.iter().map(|(tp, ..)| tp.clone()).collect();
            commits.positions.push(from.clone());
        }
        let violation = (!commits.positions.contains(&from)).then(|| {
            let task = format!("task {} of {application}", progress.task);
            let format_offset = |(tp, offset): (&TopicPartition, &i64)| format!("{tp} offset {offset}");
            let format_offsets = |offsets: &[i64]| {
                commits.partitions.iter().zip(offsets).map(format_offset).collect::<Vec<_>>().join(", ")
            };
            match (commits.positions.iter().find(|(offsets, _)| *offsets == from.0), from.1) {
                (Some((_, Some(expected))), Some(total)) => {
                    format!(
                        "{task} resumed at {} with a total count of {total}, but the committed total was {expected}",
                        format_offsets(&from.0)
                    )
                }
                _ => format!(
                    "{task} resumed at {}, but it had committed {}",
                    format_offsets(&from.0),
                    format_offsets(&commits.positions[0].0)
                ),
            }
        });
        if !commits.positions.contains(&to) {
            commits.positions.push(to);
        }
        violation
    }

    /// Records a successful commit. No later commit may start before its end.
    fn record_commit_success(&mut self, application: &Arc<str>, progress: &TaskProgress) {
        let Some(commits) = self.tasks.get_mut(&(application.clone(), progress.task.clone())) else { return };
        let (_, (reached, _)) = commit_positions(progress);
        Arc::make_mut(commits)
            .positions
            .retain(|(offsets, _)| offsets.iter().zip(&reached).all(|(offset, min)| offset >= min));
    }
}

/// Returns a commit's start and end positions.
fn commit_positions(progress: &TaskProgress) -> (CommitPosition, CommitPosition) {
    let (from, to) = progress.read.iter().map(|(_, from, to)| (*from, *to)).unzip();
    let (before, after) = progress.total.unzip();
    ((from, before), (to, after))
}
