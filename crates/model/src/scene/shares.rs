//! The scene's view of share groups: the state of each record, as its partition's leader sees it.

use super::{Cell, GroupView, Scene};
use crate::base::{Countdown, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// One share group's progress in one partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareView {
    pub partition: TopicPartition,
    /// The group is finished with every record before this offset.
    pub start: i64,
    /// How many records after the start offset it's finished with too.
    pub finished: i64,
    /// `share.delivery.count.limit`, or 0 while no leader has loaded the partition's state.
    pub limit: i16,
    /// The in-flight records, followed by those that were finished most recently.
    pub runs: Vec<ShareRun>,
    /// The records around the locks, if the group lags so far that the log's tail doesn't have them.
    pub cells: Vec<Cell>,
}

/// Consecutive records that have the same state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareRun {
    pub first: i64,
    pub last: i64,
    pub state: ShareState,
    /// The delivery count.
    pub deliveries: i16,
    /// While they're acquired: the consumer's name, and its lock.
    pub holder: Option<(Arc<str>, Countdown)>,
}

/// A record's state in one share group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShareState {
    Available,
    Acquired,
    Acknowledged,
    /// It's being written to the dead-letter queue.
    Archiving,
    Archived,
    /// It was written to the dead-letter queue, and then archived.
    DeadLettered,
}

impl ShareState {
    /// Returns whether the group is finished with the record, so that the start offset can pass it.
    pub fn is_finished(self) -> bool {
        matches!(self, Self::Acknowledged | Self::Archived | Self::DeadLettered)
    }

    /// Returns Kafka's name for the state. Kafka has no separate one for a dead letter.
    pub fn name(self) -> &'static str {
        ["available", "acquired", "acknowledged", "archiving", "archived", "archived, in the DLQ"][self as usize]
    }
}

impl ShareView {
    /// Returns the first offset of a window of `slots` records that has the newest lock, or else the start offset.
    pub fn window(&self, slots: i64) -> i64 {
        let locked = self.runs.iter().filter(|run| run.holder.is_some()).map(|run| run.last + 2).max();
        (locked.unwrap_or(0) - slots).max(self.start - slots / 3).max(0)
    }

    /// Returns the run that has an offset, unless that record hasn't been delivered yet or was finished long ago.
    pub fn run(&self, offset: i64) -> Option<&ShareRun> {
        self.runs.iter().find(|run| (run.first..=run.last).contains(&offset))
    }
}

impl GroupView {
    pub fn is_share(&self) -> bool {
        self.shares.is_some()
    }

    /// Returns a share group's progress in a partition.
    pub fn share(&self, tp: &TopicPartition) -> Option<&ShareView> {
        self.shares.iter().flatten().find(|it| it.partition == *tp)
    }

    /// Returns the tool that manages this type of group.
    pub fn tool(&self) -> &'static str {
        if self.is_share() { "kafka-share-groups.sh" } else { "kafka-consumer-groups.sh" }
    }

    /// Returns how many records one consumer has locked, or the whole group.
    pub fn locks(&self, consumer: Option<&str>) -> i64 {
        let is_held =
            |run: &&ShareRun| run.holder.as_ref().is_some_and(|it| consumer.is_none_or(|name| *it.0 == *name));
        self.shares.iter().flatten().flat_map(|it| &it.runs).filter(is_held).map(|run| run.last - run.first + 1).sum()
    }
}

impl Scene {
    /// Returns whether a group is a share group.
    pub fn is_share(&self, group: &str) -> bool {
        self.groups.get(group).is_some_and(GroupView::is_share)
    }

    /// Returns a group's lag in a partition, given its committed offset or start offset. A share group's lag leaves out
    /// the later records that it's finished with.
    pub fn lag_of(&self, group: &GroupView, tp: &TopicPartition, offset: i64) -> Option<i64> {
        self.lag(tp, offset + group.share(tp).map_or(0, |it| it.finished))
    }
}
