//! What a Streams application promises with `exactly_once_v2`: each record counts once, whatever crashed.
//!
//! Before a commit, a task tells from which offsets it has come to which, and the sum of its counts at both. A commit that
//! succeeds must begin where an earlier one ended, with the sum that was told for that place. The law need not hear how each
//! transaction ended: any place that a task has asked to commit may be where the next one goes on.

use super::verdicts::{Law, Verdicts};
use crate::base::{HostId, OrdMap, TopicPartition};
use crate::machine::{Fact, PositionFrom, StreamsFact, TaskProgress, TransactionCall};
use std::sync::Arc;

/// What the tasks of all applications have counted.
#[derive(Clone, Debug, Default)]
pub(super) struct Counts {
    /// By application and task.
    tasks: OrdMap<(Arc<str>, Arc<str>), Arc<Chain>>,
    /// The commit that each instance waits for.
    asked: OrdMap<HostId, Arc<Asked>>,
    /// The group of each member.
    groups: OrdMap<HostId, Arc<str>>,
}

/// A task's commits.
#[derive(Clone, Debug, Default)]
struct Chain {
    partitions: Vec<TopicPartition>,
    /// Where its commits may have ended, from the last that is known to have succeeded on.
    places: Vec<Place>,
}

/// An offset in each of a task's partitions, and the sum of its counts there.
type Place = (Vec<i64>, Option<i64>);

#[derive(Debug)]
struct Asked {
    application: Arc<str>,
    tasks: Vec<TaskProgress>,
    /// What is wrong if it succeeds.
    wrong: Option<String>,
}

impl Counts {
    /// Takes in a fact from `host`. `may_have_lost` tells whether a topic can have lost committed records.
    pub(super) fn observe(
        &mut self,
        host: HostId,
        fact: &Fact,
        may_have_lost: &dyn Fn(&str) -> bool,
        verdicts: &mut Verdicts,
    ) {
        match fact {
            Fact::Streams(StreamsFact::Committing { application, tasks }) => {
                let wrong: Vec<String> = tasks.iter().filter_map(|task| self.ask(application, task)).collect();
                let (application, tasks) = (application.clone(), tasks.clone());
                self.asked.insert(host, Arc::new(Asked { application, tasks, wrong: wrong.into_iter().next() }));
            }
            Fact::TransactionCalled { call: TransactionCall::Commit, .. } => {
                let Some(asked) = self.asked.remove(&host) else { return };
                asked.tasks.iter().for_each(|task| self.succeeded(&asked.application, task));
                let Some(wrong) = &asked.wrong else { return };
                let inputs = asked.tasks.iter().flat_map(|task| &task.read).map(|(tp, ..)| &tp.topic);
                let topics = inputs.chain(asked.tasks.iter().flat_map(|task| &task.changelogs)).map(|topic| &**topic);
                if !topics.chain(["__consumer_offsets", "__transaction_state"]).any(may_have_lost) {
                    verdicts.breach(Law::CountedOnce, wrong.clone());
                }
            }
            Fact::JoinedGroup { group, protocol, .. } if &**protocol == "stream" => {
                self.groups.insert(host, group.clone());
            }
            _ if self.tasks.is_empty() => {}
            Fact::OffsetReset { partition, from: PositionFrom::Policy | PositionFrom::Truncation, .. } => {
                let group = self.groups.get(&host);
                self.tasks.retain(|(of, _), chain| Some(of) != group || !chain.partitions.contains(partition));
            }
            // An offset that is committed outside a transaction promises nothing.
            Fact::OffsetsCommitted { group, member, .. } if member.is_empty() => self.forget(group),
            Fact::CommitAcknowledged { group, .. } => self.forget(group),
            Fact::TopicDeleted { .. } => self.tasks = OrdMap::new(),
            Fact::LogStartMoved { partition, .. } | Fact::SegmentsDeleted { partition, .. }
                if partition.topic.ends_with("-changelog") =>
            {
                self.tasks.retain(|(of, _), _| !partition.topic.starts_with(&**of));
            }
            _ => {}
        }
    }

    fn forget(&mut self, application: &str) {
        self.tasks.retain(|(of, _), _| &**of != application);
    }

    /// Notes where a task's commit would end; what is wrong with where it begins.
    fn ask(&mut self, application: &Arc<str>, progress: &TaskProgress) -> Option<String> {
        let chain = Arc::make_mut(self.tasks.entry((application.clone(), progress.task.clone())).or_default());
        let (from, to) = places(progress);
        if chain.places.is_empty() {
            chain.partitions = progress.read.iter().map(|(tp, ..)| tp.clone()).collect();
            chain.places.push(from.clone());
        }
        let wrong = (!chain.places.contains(&from)).then(|| {
            let task = format!("task {} of {application}", progress.task);
            let at = |(tp, offset): (&TopicPartition, &i64)| format!("{tp} @{offset}");
            let at = |offsets: &[i64]| chain.partitions.iter().zip(offsets).map(at).collect::<Vec<_>>().join(", ");
            match (chain.places.iter().find(|(offsets, _)| *offsets == from.0), from.1) {
                (Some((_, Some(right))), Some(total)) => {
                    format!("{task} went on at {} with counts of {total} in all; {right} were committed", at(&from.0))
                }
                _ => format!("{task} went on at {}; it had committed {}", at(&from.0), at(&chain.places[0].0)),
            }
        });
        if !chain.places.contains(&to) {
            chain.places.push(to);
        }
        wrong
    }

    /// No commit can begin before the end of this one any more.
    fn succeeded(&mut self, application: &Arc<str>, progress: &TaskProgress) {
        let Some(chain) = self.tasks.get_mut(&(application.clone(), progress.task.clone())) else { return };
        let (_, (reached, _)) = places(progress);
        Arc::make_mut(chain).places.retain(|(offsets, _)| offsets.iter().zip(&reached).all(|(at, least)| at >= least));
    }
}

/// Where a commit begins and where it ends.
fn places(progress: &TaskProgress) -> (Place, Place) {
    let (from, to) = progress.read.iter().map(|(_, from, to)| (*from, *to)).unzip();
    let (before, after) = progress.total.unzip();
    ((from, before), (to, after))
}
