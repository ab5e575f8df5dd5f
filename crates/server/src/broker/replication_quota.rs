//! Throttles of replication (`ReplicationQuotaManager`, KIP-73): how fast replicas that are catching up may be sent from
//! this broker, and fetched by it.
//!
//! A leader whose limit is exceeded answers such a replica without records; a follower leaves such a partition out of its
//! fetches. Both look at the rate of the last seconds, so what goes through comes in bursts and keeps the limit on average.
//! A replica in sync is never held back: it has to keep up.

use super::fetch::Fetcher;
use super::rate::Flow;
use super::{Broker, Partition};
use crate::base::{SimTime, TopicPartition};
use std::sync::Arc;

/// The replicas of a topic that a throttle holds for, as `leader.replication.throttled.replicas` and its like name them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ThrottledReplicas {
    /// None.
    #[default]
    None,
    /// `*`: all.
    All,
    /// Those of these partitions.
    Of(Arc<[i32]>),
}

impl ThrottledReplicas {
    /// Reads `*` or a list of `partition:broker`, of which those of one broker matter to it.
    pub fn read(text: &str, broker: i32) -> Self {
        if text.trim() == "*" {
            return Self::All;
        }
        let replicas = text.split(',').filter_map(|replica| replica.trim().split_once(':'));
        let own = replicas.filter(|(_, id)| id.parse() == Ok(broker));
        let partitions: Vec<i32> = own.filter_map(|(partition, _)| partition.parse().ok()).collect();
        if partitions.is_empty() { Self::None } else { Self::Of(partitions.into()) }
    }

    /// Whether this broker's replica of a partition is one of them.
    pub fn contain(&self, partition: i32) -> bool {
        match self {
            Self::None => false,
            Self::All => true,
            Self::Of(partitions) => partitions.contains(&partition),
        }
    }
}

/// What a broker has sent to and fetched of throttled replicas.
#[derive(Clone, Debug, Default)]
pub(super) struct ReplicationFlows {
    pub(super) sent: Flow,
    pub(super) fetched: Flow,
}

impl Broker {
    /// Whether a leader's answer to a fetch leaves a partition's records out for now (`shouldLeaderThrottle`).
    pub(super) fn holds_back_sending(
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
        is_throttled && !partition.metadata.isr.contains(id) && self.flows.sent.exceeds(limit, now)
    }

    /// Notes what was sent to a follower.
    pub(super) fn sent_to_follower(&mut self, tp: &TopicPartition, bytes: usize, now: SimTime) {
        let limit = self.config.leader_throttle;
        let counts = limit.bytes_per_second.is_some() && bytes > 0;
        if counts && self.partitions.get(tp).is_some_and(|p| p.config.throttled_leaders.contain(tp.partition)) {
            self.flows.sent.record(bytes, limit.windows, now);
        }
    }

    /// Whether more was fetched of throttled replicas than may.
    pub(super) fn has_fetched_too_much(&self, now: SimTime) -> bool {
        self.flows.fetched.exceeds(&self.config.follower_throttle, now)
    }

    /// Whether a partition is one that this broker may only fetch so fast.
    pub(super) fn fetches_slowly(&self, tp: &TopicPartition) -> bool {
        self.partitions.get(tp).is_some_and(|p| p.config.throttled_followers.contain(tp.partition))
    }

    /// Notes what was fetched from a leader.
    pub(super) fn fetched_from_leader(&mut self, tp: &TopicPartition, bytes: usize, now: SimTime) {
        let limit = self.config.follower_throttle;
        if limit.bytes_per_second.is_some() && bytes > 0 && self.fetches_slowly(tp) {
            self.flows.fetched.record(bytes, limit.windows, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replicas_are_those_of_the_broker() {
        let read = |text| ThrottledReplicas::read(text, 3);
        assert_eq!(read("*"), ThrottledReplicas::All);
        assert_eq!(read(""), ThrottledReplicas::None);
        assert_eq!(read("0:1,0:2"), ThrottledReplicas::None);
        let own = read("0:1, 1:3,12:3");
        assert!(own.contain(1) && own.contain(12) && !own.contain(0));
    }
}
