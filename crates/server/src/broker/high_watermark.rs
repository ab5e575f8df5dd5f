//! Moves a leader's high watermark, and notifies everything that is waiting for it.
//!
//! The high watermark is the offset after the last committed record. Every replica in the ISR has the records before
//! it, so they survive any clean election. That's why consumers only read up to it, and why `acks=all` waits for it.
//!
//! The leader recomputes it after an append, a follower's fetch, or a change to the ISR or the topic's configs.
//! `Partition::new_high_watermark` has the rule. A leader never moves it backward, and followers learn it from the
//! leader's fetch responses.

use super::controller_requests::UNKNOWN_BROKER_EPOCH;
use super::partition::LeaderContext;
use super::{Broker, Leader, Serving};
use crate::base::{SimTime, TopicPartition};
use crate::machine::{Fact, Mutant};
use crate::storage::{Log, LogId};

impl Broker {
    /// Calls `f` with the broker state that a partition leader needs.
    pub(super) fn with_leader_context<R>(&self, now: SimTime, f: impl FnOnce(&LeaderContext<'_>) -> R) -> R {
        let brokers = self.metadata.brokers();
        let is_eligible = |replica: i32, epoch: Option<i64>| {
            let registered = brokers.registration(replica).filter(|broker| broker.is_active());
            // Followers that predate KIP-903 don't send their broker epoch.
            let is_same = |registered_epoch: i64, epoch: i64| {
                epoch == -1 || epoch == registered_epoch || registered_epoch == UNKNOWN_BROKER_EPOCH
            };
            registered.is_some_and(|broker| epoch.is_some_and(|epoch| is_same(broker.epoch, epoch)))
        };

        let lag_time_max = self.config.replica_lag_time_max;
        f(&LeaderContext { broker: self.id, now, lag_time_max, is_eligible: &is_eligible })
    }

    /// Like `advance_leader_high_watermark`, but looks up the partition's log.
    pub(super) fn advance_high_watermark(&mut self, tp: &TopicPartition, serving: &mut Serving<'_, '_>) {
        if let Some(id) = self.partitions.log(tp) {
            self.advance_leader_high_watermark((tp, id), serving);
        }
    }

    /// Advances the leader's high watermark to the offset that the whole ISR has replicated, which commits the records.
    pub(super) fn advance_leader_high_watermark(
        &mut self,
        (tp, id): (&TopicPartition, LogId),
        serving: &mut Serving<'_, '_>,
    ) {
        let Some((partition, log)) = self.partitions.by_log(id).zip(serving.disk.get(id)) else { return };
        let Some(leader) = partition.leader() else { return };
        debug_assert!(
            partition
                .metadata
                .replicas
                .iter()
                .all(|replica| leader.followers.contains_key(replica) == (*replica != self.id)),
            "a leader tracks every replica except itself"
        );

        if let Some(to) = serving.ctx.mutant().and_then(|mutant| mutant_high_watermark(leader, log, mutant)) {
            return self.move_mutant_high_watermark(tp, to, serving);
        }

        let moved = self.with_leader_context(serving.ctx.now(), |context| partition.new_high_watermark(log, context));
        let Some(to) = moved else { return };
        debug_assert!(!partition.is_under_min_isr(), "nothing is committed below `min.insync.replicas`");
        debug_assert!(
            partition
                .maximal_isr()
                .filter_map(|replica| leader.followers.get(&replica))
                .all(|follower| follower.log_end_offset >= to),
            "every follower in the maximal ISR has the newly committed records"
        );

        let log = serving.disk.get_mut(id).expect("the log was just looked up");
        if let Some(from) = log.advance_high_watermark(to) {
            self.on_high_watermark_moved(tp, from, to, serving);
        }
    }

    /// Moves a leader's high watermark incorrectly, as the active test mutant requires.
    fn move_mutant_high_watermark(&mut self, tp: &TopicPartition, to: i64, serving: &mut Serving<'_, '_>) {
        let log = serving.disk.log_mut(tp).expect("a leader has a log");
        let from = log.high_watermark();
        if log.update_high_watermark(to).is_some() {
            self.on_high_watermark_moved(tp, from, to, serving);
        }
    }

    fn on_high_watermark_moved(&mut self, tp: &TopicPartition, from: i64, to: i64, serving: &mut Serving<'_, '_>) {
        serving.ctx.fact(Fact::HighWatermark { partition: tp.clone(), from, to });
        self.wake_delayed_requests(tp, to);
        self.on_coordinator_high_watermark(tp);
        self.shares.on_high_watermark_moved(tp, to);
    }
}

/// Returns the incorrect high watermark for a mutant, if the mutant affects it.
fn mutant_high_watermark(leader: &Leader, log: &Log, mutant: Mutant) -> Option<i64> {
    let end = log.log_end_offset();
    match mutant {
        Mutant::HighWatermarkIgnoresFollowers => Some(end),
        Mutant::HighWatermarkFollowsSlowest => {
            let ends = leader.followers.values().map(|follower| follower.log_end_offset.max(0));
            Some(ends.min().unwrap_or(end).clamp(log.log_start_offset(), end))
        }
        _ => None,
    }
}
