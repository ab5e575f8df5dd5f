//! What a broker logs about a partition's leader, ISR, and log.

use super::partition::Partition;
use crate::base::TopicPartition;
use crate::machine::Ctx;
use crate::machine::logging::loggers::{PARTITION, REPLICA_MANAGER, STATE_CHANGE};
use crate::machine::logging::{Value, log};
use crate::storage::{Disk, Log};

impl Partition {
    fn min_isr_note(&self) -> &'static str {
        if self.is_under_min_isr() { "(under-min-isr)" } else { "" }
    }

    /// Logs a new leader epoch. `previous` is the last leader and epoch that this process knew.
    pub(super) fn log_new_epoch(
        &self,
        tp: &TopicPartition,
        log: &Log,
        previous: Option<(i32, i32)>,
        ctx: &mut Ctx<'_>,
    ) {
        let state = &self.metadata;
        let previous = || match previous {
            Some((leader, epoch)) => Value::of("Some({}) and previous leader epoch was {}", &[&leader, &epoch]),
            None => Value::of("None and previous leader epoch was -1", &[]),
        };
        if self.leader().is_some() {
            log!(
                ctx,
                Info,
                STATE_CHANGE,
                "Leader {} with topic id Some({}) starts at leader epoch {} from offset {} with partition epoch {}, \
                 high watermark {}, ISR [{}], adding replicas [{}] and removing replicas [{}] {}. Previous leader \
                 {}.",
                tp,
                self.topic_id,
                state.leader_epoch,
                log.log_end_offset(),
                state.partition_epoch,
                log.high_watermark(),
                state.isr,
                state.adding_replicas,
                state.removing_replicas,
                self.min_isr_note(),
                previous()
            );
        } else {
            log!(
                ctx,
                Info,
                STATE_CHANGE,
                "Follower {} starts at leader epoch {} from offset {} with partition epoch {} and high watermark {}. \
                 Current leader is {}. Previous leader {}.",
                tp,
                state.leader_epoch,
                log.log_end_offset(),
                state.partition_epoch,
                log.high_watermark(),
                state.leader,
                previous()
            );
        }
    }

    pub(super) fn log_isr_shrink(&self, tp: &TopicPartition, log: &Log, isr: &[i32], ctx: &mut Ctx<'_>) {
        let start_ms = ctx.start_ms();
        let out_of_sync = self.metadata.isr.iter().filter(|id| !isr.contains(id)).filter_map(|id| {
            let follower = self.leader()?.followers.get(id)?;
            let caught_up = follower.last_caught_up.map_or(0, |at| start_ms + (at.0 / 1_000) as i64);
            Some(Value::of(
                "(brokerId: {}, endOffset: {}, lastCaughtUpTimeMs: {})",
                &[id, &follower.log_end_offset, &caught_up],
            ))
        });
        log!(
            ctx,
            Info,
            PARTITION.with_subject(tp),
            "Shrinking ISR from {} to {}. Leader: (highWatermark: {}, endOffset: {}). Out of sync replicas: {}.",
            self.metadata.isr,
            Value::list(",", isr),
            log.high_watermark(),
            log.log_end_offset(),
            Value::list(" ", out_of_sync)
        );
    }

    pub(super) fn log_isr_update(&self, tp: &TopicPartition, ctx: &mut Ctx<'_>) {
        log!(
            ctx,
            Info,
            PARTITION.with_subject(tp),
            "ISR updated to {} {} and version updated to {}",
            self.metadata.isr,
            self.min_isr_note(),
            self.metadata.partition_epoch
        );
    }

    pub(super) fn log_not_enough_replicas(&self, tp: &TopicPartition, ctx: &mut Ctx<'_>) {
        log!(
            ctx,
            Error,
            REPLICA_MANAGER,
            "Error processing append operation on partition \
             {}:{}\norg.apache.kafka.common.errors.NotEnoughReplicasException: The size of the current ISR : {} is \
             insufficient to satisfy the min.isr requirement of {} for partition {}, live replica(s) broker.id are : \
             Set({})",
            self.topic_id,
            tp,
            self.metadata.isr.len(),
            self.config.min_insync_replicas.min(self.metadata.replicas.len()),
            tp,
            Value::list(", ", &self.metadata.isr)
        );
    }
}

/// Returns the subject of a `UnifiedLog` line.
pub(super) fn log_location(tp: &TopicPartition, disk: &Disk) -> Value {
    Value::of("{}, dir={}", &[tp, &disk.dirs().get(disk.dir_of(tp))])
}
