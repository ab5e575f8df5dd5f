//! Observes the records of share groups.
//!
//! A leader forgets every record before the start offset, so the recently finished ones come from the trace.

use super::Observer;
use crate::base::TopicPartition;
use crate::base::reports::{SharePartitionInfo, ShareRecordState, ShareRecords};
use crate::machine::{SharePartitionEvent, ShareRecordEvent};
use crate::narrate::member_client;
use crate::sim::{ShareProgress, World};
use std::sync::Arc;
use terrarium_model::scene::{ShareRun, ShareState, ShareView, TAIL};

/// For each group and partition, the most recently finished records, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct ShareHistories(Vec<(Arc<str>, TopicPartition, Arc<Vec<ShareRun>>)>);

impl ShareHistories {
    pub(super) fn hear(&mut self, group: &Arc<str>, partition: &TopicPartition, event: &SharePartitionEvent) {
        let found = self.0.iter().position(|(id, tp, _)| tp == partition && id == group);
        match (found, event) {
            (Some(at), SharePartitionEvent::Initialized { .. } | SharePartitionEvent::Deleted) => {
                drop(self.0.remove(at))
            }
            (None, SharePartitionEvent::Loaded { .. }) => {
                self.0.push((group.clone(), partition.clone(), Arc::default()))
            }
            (
                Some(at),
                &SharePartitionEvent::Records {
                    first_offset: first,
                    last_offset: last,
                    delivery_count,
                    state,
                    ref event,
                },
            ) => {
                let state = match event {
                    ShareRecordEvent::DeadLettered { .. } => ShareState::DeadLettered,
                    ShareRecordEvent::Saved
                    | ShareRecordEvent::Delivered { .. }
                    | ShareRecordEvent::AcknowledgmentCompleted { .. } => return,
                    _ => shown(state),
                };
                let runs = Arc::make_mut(&mut self.0[at].2);
                // An acknowledgment that was never saved doesn't keep a record from being acquired again.
                runs.retain(|run| run.last < first || run.first > last);
                if state.is_finished() {
                    runs.push(ShareRun { first, last, state, deliveries: delivery_count, holder: None });
                    runs.drain(..runs.len().saturating_sub(TAIL));
                }
            }
            _ => {}
        }
    }

    fn of(&self, group: &str, partition: &TopicPartition) -> &[ShareRun] {
        self.0.iter().find(|(id, tp, _)| tp == partition && **id == *group).map_or(&[], |(.., runs)| runs)
    }

    pub(super) fn topic_deleted(&mut self, topic: &str) {
        self.0.retain(|(_, tp, _)| *tp.topic != *topic);
    }
}

fn shown(state: ShareRecordState) -> ShareState {
    use ShareState::{Acknowledged, Acquired, Archived, Archiving, Available};
    [Available, Acquired, Acknowledged, Archiving, Archived][state as usize]
}

impl Observer {
    /// Returns a share group's progress in each partition. `loaded` has what the leaders know about every group.
    pub(super) fn shares(&self, world: &World, group: &str, loaded: &[SharePartitionInfo]) -> Vec<ShareView> {
        let view = |(tp, progress): (&TopicPartition, &ShareProgress)| {
            let history = self.annals.shares.of(group, tp);
            let info = loaded.iter().find(|it| it.partition == *tp && *it.group == *group);
            let start = info.map(|it| it.start_offset).or(progress.start_offset())?;
            let mut runs: Vec<ShareRun> =
                info.iter().flat_map(|it| &it.records).map(|records| self.run(records, history)).collect();
            runs.extend(history.iter().rev().filter(|run| info.is_none() || run.first < start).cloned());
            let later = runs.iter().filter(|run| run.first >= start && run.state.is_finished());
            let finished = later.map(|run| run.last - run.first + 1).sum();
            Some(ShareView {
                partition: tp.clone(),
                start,
                finished,
                limit: info.map_or(0, |it| it.delivery_limit),
                runs,
            })
        };
        world.share_progress(group).into_iter().filter_map(view).collect()
    }

    fn run(&self, records: &ShareRecords, history: &[ShareRun]) -> ShareRun {
        let (first, last) = (records.first_offset, records.last_offset);
        // The leader doesn't remember whether an archived record reached the dead-letter queue.
        let known = history.iter().find(|run| (run.first..=run.last).contains(&first)).map(|run| run.state);
        let known = known.filter(|_| records.state == ShareRecordState::Archived);
        // Real consumers can have the same client ID, so a lock goes by the member ID.
        let name = |member: &str| {
            let found = self
                .scene
                .consumers
                .iter()
                .find(|(_, it)| it.member.as_ref().is_some_and(|id| member.ends_with(&**id)));
            found.map_or_else(|| member_client(member).into(), |(name, _)| name.clone())
        };
        let holder = records.holder.as_ref().map(|(member, lock)| (name(member), *lock));
        ShareRun {
            first,
            last,
            state: known.unwrap_or(shown(records.state)),
            deliveries: records.delivery_count,
            holder,
        }
    }
}
