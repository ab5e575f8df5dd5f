//! Expression functions for share groups.

use super::evaluate::is_same_partition;
use super::expression::Value;
use crate::base::TopicPartition;
use crate::base::reports::ShareRecordState;
use crate::sim::{ShareProgress, World};

/// What to find out about a share group. Each is summed over the partitions, unless the call names one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShareQuery {
    /// `lag(group[, tp])`.
    Lag,
    /// `start-offset(group, tp)`.
    StartOffset,
    /// `acquired(group[, tp])`: the number of records that members have locked.
    Acquired,
    /// `accepted(group[, tp])`.
    Accepted,
    /// `archived(group[, tp])`: the number of records that were rejected or reached the delivery limit.
    Archived,
    /// `redelivered(group[, tp])`: the number of deliveries after a record's first.
    Redelivered,
    /// `deliveries(group, tp, offset)`: the record's delivery count.
    Deliveries(i64),
}

impl ShareQuery {
    /// Evaluates the query, or says what is missing.
    pub(super) fn value(
        self,
        world: &World,
        group: &str,
        partition_filter: Option<&TopicPartition>,
    ) -> Result<Value, String> {
        if !world.is_share_group(group) {
            let known = world.groups().into_iter().filter(|it| world.is_share_group(&it.id));
            let known: Vec<String> = known.map(|it| it.id.to_string()).collect();
            return Err(super::evaluate::no_such("share group", group, &known));
        }
        let partition_value = |(tp, progress): (&TopicPartition, &ShareProgress)| match self {
            Self::Lag => world.share_lag(tp, progress),
            Self::StartOffset => progress.start_offset().map(|offset| offset as u64),
            Self::Acquired => {
                let records = world.share_partition(group, tp).map(|it| it.records).unwrap_or_default();
                let acquired = records.iter().filter(|it| it.state == ShareRecordState::Acquired);
                Some(acquired.map(|it| (it.last_offset - it.first_offset + 1) as u64).sum())
            }
            Self::Accepted => Some(progress.accepted()),
            Self::Archived => Some(progress.archived()),
            Self::Redelivered => Some(progress.redelivered()),
            Self::Deliveries(offset) => Some(progress.deliveries(offset)),
        };
        let selected = world
            .share_progress(group)
            .into_iter()
            .filter(|(tp, _)| partition_filter.is_none_or(|it| is_same_partition(world, tp, it)));
        let sum = selected.filter_map(partition_value).reduce(|a, b| a + b);
        // A count is 0 before the group has any state, but an offset and a lag are unknown.
        let sum = sum.or((!matches!(self, Self::Lag | Self::StartOffset)).then_some(0));
        Ok(sum.map_or(Value::None, |sum| Value::Number(sum as i64)))
    }
}
