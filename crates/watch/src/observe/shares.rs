//! Observes the records of share groups.
//!
//! A leader forgets every record before the start offset, so the recently finished ones come from the trace.

use super::Observer;
use crate::base::TopicPartition;
use crate::base::reports::{SharePartitionInfo, ShareRecordState, ShareRecords};
use crate::machine::{SharePartitionEvent, ShareRecordEvent};
use crate::narrate::member_client;
use crate::sim::{ShareProgress, World};
use crate::wire::records;
use std::sync::Arc;
use terrarium_model::scene::{Cell, ShareRun, ShareState, ShareView, TAIL};

/// The most records that fit in a log bar.
const MAX_BAR_SLOTS: i64 = 24;

/// How many records the scene has around a lagging group's locks.
const OLDER_CELL_COUNT: usize = 40;

/// For each group and partition, the most recently finished records, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct ShareHistories(Vec<(Arc<str>, TopicPartition, Arc<Vec<ShareRun>>)>);

impl ShareHistories {
    pub(super) fn on_event(&mut self, group: &Arc<str>, partition: &TopicPartition, event: &SharePartitionEvent) {
        let found = self.0.iter().position(|(id, tp, _)| tp == partition && id == group);
        match (found, event) {
            (Some(index), SharePartitionEvent::Initialized { .. } | SharePartitionEvent::Deleted) => {
                self.0.remove(index);
            }
            (None, SharePartitionEvent::Loaded { .. }) => {
                self.0.push((group.clone(), partition.clone(), Arc::default()))
            }
            (
                Some(index),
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
                    _ => to_scene_state(state),
                };
                let runs = Arc::make_mut(&mut self.0[index].2);
                // An acknowledgment that was never saved doesn't keep a record from being acquired again.
                runs.retain(|run| run.last < first || run.first > last);
                if state.is_finished() {
                    let continues = |run: &mut ShareRun| {
                        (run.last + 1, run.state, run.deliveries) == (first, state, delivery_count)
                    };
                    // An archived run may still be replaced, when it's dead-lettered.
                    let first = runs
                        .pop_if(|run| state == ShareState::Acknowledged && continues(run))
                        .map_or(first, |run| run.first);
                    runs.push(ShareRun { first, last, state, deliveries: delivery_count, holder: None });
                    runs.drain(..runs.len().saturating_sub(TAIL));
                }
            }
            _ => {}
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn finished_runs(&self, group: &str, partition: &TopicPartition) -> &[ShareRun] {
        self.0.iter().find(|(id, tp, _)| tp == partition && **id == *group).map_or(&[], |(.., runs)| runs)
    }

    pub(super) fn on_topic_deleted(&mut self, topic: &str) {
        self.0.retain(|(_, tp, _)| *tp.topic != *topic);
    }
}

fn to_scene_state(state: ShareRecordState) -> ShareState {
    use ShareState::{Acknowledged, Acquired, Archived, Archiving, Available};
    [Available, Acquired, Acknowledged, Archiving, Archived][state as usize]
}

impl Observer {
    /// Returns a share group's progress in each partition. `loaded` has what the leaders know about every group.
    pub(super) fn share_views(&self, world: &World, group: &str, loaded: &[SharePartitionInfo]) -> Vec<ShareView> {
        let view = |(tp, progress): (&TopicPartition, &ShareProgress)| {
            let history = self.digest.shares.finished_runs(group, tp);
            let info = loaded.iter().find(|it| it.partition == *tp && *it.group == *group);
            let start = info.map(|it| it.start_offset).or(progress.start_offset())?;
            let mut runs: Vec<ShareRun> =
                info.iter().flat_map(|it| &it.records).map(|records| self.share_run(records, history)).collect();
            runs.extend(history.iter().rev().filter(|run| info.is_none() || run.first < start).cloned());
            let later = runs.iter().filter(|run| run.last >= start && run.state.is_finished());
            let finished = later.map(|run| run.last - run.first.max(start) + 1).sum();
            let (partition, limit) = (tp.clone(), info.map_or(0, |it| it.delivery_limit));
            let view = ShareView { partition, start, finished, limit, runs, cells: Vec::new() };
            Some(ShareView { cells: self.older_cells(world, group, &view).unwrap_or_default(), ..view })
        };
        world.share_progress(group).into_iter().filter_map(view).collect()
    }

    /// Returns the records that a log bar may show around a group's locks, unless the log's tail has them.
    fn older_cells(&self, world: &World, group: &str, share: &ShareView) -> Option<Vec<Cell>> {
        let tp = &share.partition;
        let log = world.replica(self.scene.partitions.get(tp)?.leader?, tp)?;
        // Rounding lets most frames reuse the previous frame's cells.
        let from =
            Some(share.window(MAX_BAR_SLOTS) / 8 * 8).filter(|from| from + (TAIL as i64) < log.log_end_offset())?;
        let cached = self.scene.groups.get(group).and_then(|it| it.share(tp)).map(|it| &it.cells);
        if let Some(cached) = cached.filter(|it| it.len() == OLDER_CELL_COUNT && it[0].offset == from) {
            return Some(cached.clone());
        }
        let cells = log.batches_from(from).flat_map(|batch| {
            let is_data = records::header(&batch.bytes).is_ok_and(|header| !header.is_control());
            let records = records::decode(&batch.bytes).ok().filter(|_| is_data).unwrap_or_default();
            super::partitions::cells(world, records, 0, batch.leader_epoch, None)
        });
        Some(cells.filter(|cell| cell.offset >= from).take(OLDER_CELL_COUNT).collect())
    }

    fn share_run(&self, records: &ShareRecords, history: &[ShareRun]) -> ShareRun {
        let (first, last) = (records.first_offset, records.last_offset);
        // The leader doesn't remember whether an archived record reached the dead-letter queue.
        let finished_state = history.iter().find(|run| (run.first..=run.last).contains(&first)).map(|run| run.state);
        let finished_state = finished_state.filter(|_| records.state == ShareRecordState::Archived);
        // Real consumers can have the same client ID, so locks are matched by member ID.
        let consumer_name = |member: &str| {
            let found = self
                .scene
                .consumers
                .iter()
                .find(|(_, consumer)| consumer.member.as_ref().is_some_and(|id| member.ends_with(&**id)));
            found.map_or_else(|| member_client(member).into(), |(name, _)| name.clone())
        };
        let holder = records.holder.as_ref().map(|(member, lock)| (consumer_name(member), *lock));
        ShareRun {
            first,
            last,
            state: finished_state.unwrap_or(to_scene_state(records.state)),
            deliveries: records.delivery_count,
            holder,
        }
    }
}
