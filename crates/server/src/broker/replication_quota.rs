//! Throttles how fast a broker sends and fetches replicas that are catching up (`ReplicationQuotaManager`, KIP-73).
//!
//! A leader over its limit returns no records for a throttled replica. A follower over its limit leaves the partition
//! out of its fetches. Both measure the rate over the last few seconds, so traffic is bursty but meets the limit on
//! average. In-sync replicas are never throttled, because they must stay in sync.

use super::fetch::Fetcher;
use super::rate::Rate;
use super::{Broker, Partition};
use crate::base::{SimTime, TopicPartition};
use std::sync::Arc;

/// A topic's throttled replicas, from `leader.replication.throttled.replicas` or its follower counterpart.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ThrottledReplicas {
    #[default]
    None,
    /// Configured as `*`.
    All,
    /// The replicas of these partitions.
    Of(Arc<[i32]>),
}

impl ThrottledReplicas {
    /// Parses `*` or a list of `partition:broker` pairs, keeping only those for `broker`.
    pub fn read(text: &str, broker: i32) -> Self {
        if text.trim() == "*" {
            return Self::All;
        }
        let replicas = text.split(',').filter_map(|replica| replica.trim().split_once(':'));
        let local = replicas.filter(|(_, id)| id.parse() == Ok(broker));
        let partitions: Vec<i32> = local.filter_map(|(partition, _)| partition.parse().ok()).collect();
        if partitions.is_empty() { Self::None } else { Self::Of(partitions.into()) }
    }

    /// Returns `true` if this broker's replica of the partition is throttled.
    pub fn contain(&self, partition: i32) -> bool {
        match self {
            Self::None => false,
            Self::All => true,
            Self::Of(partitions) => partitions.contains(&partition),
        }
    }
}

/// The bytes that a broker has sent and fetched for throttled replicas.
#[derive(Clone, Debug, Default)]
pub(super) struct ReplicationRates {
    pub(super) sent: Rate,
    pub(super) fetched: Rate,
}

/// Returns whether a leader limits how fast a partition's out-of-sync followers can catch up.
pub fn throttles_followers(broker: &Broker, tp: &TopicPartition) -> bool {
    broker.is_leader_throttled(tp)
}

impl Broker {
    /// Returns `true` if the leader should omit a partition's records from a fetch response (`shouldLeaderThrottle`).
    pub(super) fn should_leader_throttle(
        &self,
        fetcher: &Fetcher,
        partition: &Partition,
        index: i32,
        now: SimTime,
    ) -> bool {
        let limit = &self.config.leader_throttle;
        if limit.bytes_per_second.is_none() {
            return false;
        }
        let Fetcher::Follower { id, .. } = fetcher else { return false };
        let is_throttled = partition.config.throttled_leaders.contain(index);
        is_throttled && !partition.metadata.isr.contains(id) && self.replication_rates.sent.exceeds(limit, now)
    }

    /// Returns `true` if the leader throttle applies to a partition.
    pub(super) fn is_leader_throttled(&self, tp: &TopicPartition) -> bool {
        self.config.leader_throttle.bytes_per_second.is_some()
            && self.partitions.get(tp).is_some_and(|p| p.config.throttled_leaders.contain(tp.partition))
    }

    /// Records a whole response's throttled bytes at once, so a burst has records from every partition that is moving.
    pub(super) fn record_throttled_send(&mut self, bytes: usize, now: SimTime) {
        if bytes > 0 {
            self.replication_rates.sent.record(bytes, self.config.leader_throttle.windows, now);
        }
    }

    pub(super) fn is_follower_quota_exceeded(&self, now: SimTime) -> bool {
        self.replication_rates.fetched.exceeds(&self.config.follower_throttle, now)
    }

    /// Returns `true` if the follower throttle applies to a partition.
    pub(super) fn is_follower_throttled(&self, tp: &TopicPartition) -> bool {
        self.partitions.get(tp).is_some_and(|p| p.config.throttled_followers.contain(tp.partition))
    }

    /// Records the bytes fetched from a leader.
    pub(super) fn record_throttled_fetch(&mut self, tp: &TopicPartition, bytes: usize, now: SimTime) {
        let limit = self.config.follower_throttle;
        if limit.bytes_per_second.is_some() && bytes > 0 && self.is_follower_throttled(tp) {
            self.replication_rates.fetched.record(bytes, limit.windows, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_only_the_replicas_on_this_broker() {
        let read = |text| ThrottledReplicas::read(text, 3);
        assert_eq!(read("*"), ThrottledReplicas::All);
        assert_eq!(read(""), ThrottledReplicas::None);
        assert_eq!(read("0:1,0:2"), ThrottledReplicas::None);
        let local = read("0:1, 1:3,12:3");
        assert!(local.contain(1) && local.contain(12) && !local.contain(0));
    }
}
