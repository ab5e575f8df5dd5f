//! What a leader is waiting for before it can commit new records, or save a share group's progress.

use super::Broker;
use super::tasks::isr_check_interval;
use crate::base::{ConnId, SimDuration, SimTime, TopicPartition};
use terrarium_protocol::network::ConnectionWait;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LeaderWait {
    /// More in-sync replicas.
    MinIsr { isr: Vec<i32>, min_isr: usize },
    /// A fetch from each of these followers.
    Followers(Vec<FollowerWait>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerWait {
    pub follower: i32,
    /// Whether it's missing records that the leader has.
    pub is_behind: bool,
    /// Whether it's out of the ISR, but so close to rejoining that the leader already waits for it.
    pub is_rejoining: bool,
    /// When the leader will give up on it, or `None` if it has already asked the controller to remove it from the ISR.
    pub removal_at: Option<SimTime>,
}

impl LeaderWait {
    /// Returns `None` if the broker doesn't lead the partition, as far as it knows.
    pub fn of(broker: &Broker, tp: &TopicPartition, log_end_offset: i64, now: SimTime) -> Option<Self> {
        let partition = broker.partition(tp)?;
        let leader = partition.leader()?;
        if partition.is_under_min_isr() {
            let min_isr = partition.config.min_insync_replicas.min(partition.metadata.replicas.len());
            return Some(Self::MinIsr { isr: partition.metadata.isr.clone(), min_isr });
        }

        // The leader only looks for lagging followers periodically.
        let lag_time_max = broker.config.replica_lag_time_max;
        let first_check_after = |time: SimTime| {
            let (next, interval) = (broker.tasks.shrink_isrs, isr_check_interval(&broker.config).0);
            next + SimDuration(time.since(next.min(time)).0.div_ceil(interval) * interval)
        };

        let is_in_sync = |id: &i32| partition.maximal_isr().any(|it| it == *id);
        let followers = leader.followers.iter().filter(|(id, state)| {
            broker.with_leader_context(now, |context| partition.must_wait_for(**id, state, log_end_offset, context))
        });
        let waits = followers.map(|(id, state)| {
            let is_being_removed = leader.pending_isr.as_ref().is_some_and(|isr| !isr.contains(id));
            let expires_at = state.last_caught_up.map_or(now, |at| at + lag_time_max);
            let removal_at = if is_in_sync(id) { first_check_after(expires_at) } else { expires_at };
            FollowerWait {
                follower: *id,
                is_behind: state.log_end_offset < log_end_offset,
                is_rejoining: !is_in_sync(id),
                removal_at: (!is_being_removed).then_some(removal_at),
            }
        });
        Some(Self::Followers(waits.collect()))
    }
}

/// What keeps a leader from saving or loading a share partition's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShareStateWait {
    /// The broker that the leader believes is the share coordinator.
    Coordinator(i32, ConnectionWait),
    /// Its next attempt, after a failed one.
    Backoff { until: SimTime },
}

impl ShareStateWait {
    pub fn of(broker: &Broker, tp: &TopicPartition) -> Option<Self> {
        broker.shares.calls.oldest_wait(tp)
    }
}

/// Returns whether a Produce request on a connection is waiting for a partition's high watermark.
pub fn is_holding_produce(broker: &Broker, conn: ConnId, tp: &TopicPartition) -> bool {
    broker.purgatory.has_produce(conn, tp)
}
