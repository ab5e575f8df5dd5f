//! Handles OffsetForLeaderEpoch, which returns the end offset of an epoch in the leader's log.
//!
//! Consumers send it after a leader change, with the epoch of the last record that they read. If that epoch ends before
//! the consumer's position, then records that it has read were truncated (KIP-101, KIP-320). Followers get the same
//! information from Fetch.

use super::{Broker, Served};
use crate::base::TopicPartition;
use crate::cluster::Resource;
use crate::network::Pending;
use crate::storage::Disk;
use crate::wire::acl::AclOperation;
use crate::wire::messages::offset_for_leader_epoch_request::OffsetForLeaderPartition;
use crate::wire::messages::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
use crate::wire::messages::{OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse};
use crate::wire::{ErrorCode, ResponseKind};

impl Broker {
    /// Handles OffsetForLeaderEpoch, which returns a leader epoch's end offset so that clients can detect truncation.
    pub(super) fn offset_for_leader_epoch(
        &self,
        pending: &Pending,
        request: &OffsetForLeaderEpochRequest,
        disk: &Disk,
    ) -> Served {
        // ClusterAction, which brokers have, covers every topic. Any other client needs Describe on each one.
        let is_broker = self.allows(pending.conn, AclOperation::ClusterAction, Resource::Cluster);
        let topic = |topic: &crate::wire::messages::offset_for_leader_epoch_request::OffsetForLeaderTopic| {
            let allowed = match is_broker {
                true => Ok(()),
                false => self.authorize(pending.conn, AclOperation::Describe, Resource::Topic(&topic.topic)),
            };

            let partitions = topic.partitions.iter().map(|requested| {
                let tp = TopicPartition::new(&**topic.topic, requested.partition);
                allowed.and_then(|()| self.epoch_end_offset(&tp, requested, disk)).unwrap_or_else(|error| {
                    EpochEndOffset::default().with_partition(requested.partition).with_error_code(error.0)
                })
            });
            OffsetForLeaderTopicResult::default().with_topic(topic.topic.clone()).with_partitions(partitions.collect())
        };

        let topics = request.topics.iter().map(topic).collect();
        Served::Now(ResponseKind::OffsetForLeaderEpoch(OffsetForLeaderEpochResponse::default().with_topics(topics)))
    }

    fn epoch_end_offset(
        &self,
        tp: &TopicPartition,
        requested: &OffsetForLeaderPartition,
        disk: &Disk,
    ) -> Result<EpochEndOffset, ErrorCode> {
        // The request has two epochs: `current_leader_epoch` checks that the client and this broker agree on who leads,
        // and `leader_epoch` is the one to look up.
        self.local_replica(tp, requested.current_leader_epoch, true)?;

        let log = disk.log(tp).expect("a leader has a log");
        let end = log.end_offset_for_epoch(requested.leader_epoch);
        Ok(EpochEndOffset::default()
            .with_partition(requested.partition)
            .with_leader_epoch(end.epoch)
            .with_end_offset(end.end_offset))
    }
}
