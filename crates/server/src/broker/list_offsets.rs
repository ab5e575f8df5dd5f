//! Handles ListOffsets, which looks up a log's start, its end, or the first record at or after a timestamp.

use super::fetch::READ_COMMITTED;
use super::{Broker, Served};
use crate::base::TopicPartition;
use crate::cluster::Resource;
use crate::network::Pending;
use crate::storage::{Disk, Log};
use crate::wire::acl::AclOperation;
use crate::wire::messages::list_offsets_request::ListOffsetsPartition;
use crate::wire::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use crate::wire::messages::{ListOffsetsRequest, ListOffsetsResponse};
use crate::wire::{ErrorCode, ResponseKind};

const LATEST: i64 = -1;
const EARLIEST: i64 = -2;
const MAX_TIMESTAMP: i64 = -3;
/// The first offset on local disk. Without tiered storage, this equals the earliest offset.
const EARLIEST_LOCAL: i64 = -4;
/// The last offset in tiered storage. Without tiered storage, there isn't one.
const LATEST_TIERED: i64 = -5;

/// The type of requester, which determines how much of the log is visible.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Requester {
    /// A follower.
    Replica,
    Consumer,
    /// A consumer with `read_committed`.
    ReadCommitted,
}

impl Broker {
    /// Handles ListOffsets, which looks up a partition's earliest or latest offset, or an offset by timestamp.
    pub(super) fn list_offsets(&mut self, pending: &Pending, request: &ListOffsetsRequest, disk: &Disk) -> Served {
        let requester = match request.replica_id.0 {
            0.. => Requester::Replica,
            _ if request.isolation_level == READ_COMMITTED => Requester::ReadCommitted,
            _ => Requester::Consumer,
        };
        let topics = request.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|requested| {
                let tp = TopicPartition::new(&**topic.name, requested.partition_index);
                let allowed = self.authorize(pending.conn, AclOperation::Describe, Resource::Topic(&topic.name));
                let found = allowed.and_then(|()| self.find_offset(&tp, requested, requester, disk));
                partition_response(requested.partition_index, found, pending.version)
            });
            ListOffsetsTopicResponse::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
        });
        let response = ListOffsetsResponse::default().with_topics(topics.collect());
        Served::Now(ResponseKind::ListOffsets(response))
    }

    /// Returns the offset, timestamp, and leader epoch, or `None` if no record is at or after the timestamp.
    fn find_offset(
        &self,
        tp: &TopicPartition,
        requested: &ListOffsetsPartition,
        requester: Requester,
        disk: &Disk,
    ) -> Result<Option<(i64, i64, i32)>, ErrorCode> {
        let partition = self.local_replica(tp, requested.current_leader_epoch, true)?;
        let leader = partition.leader().expect("`local_replica` checked for leadership");
        let log = disk.log(tp).expect("a leader has a log");
        let end = match requester {
            Requester::Replica => log.log_end_offset(),
            Requester::Consumer => log.high_watermark(),
            Requester::ReadCommitted => log.last_stable_offset(),
        };
        // A new leader's high watermark may be lower than one that was already reported, until it reaches the start of
        // the leader's own epoch (KIP-207).
        let is_high_watermark_stale =
            requester != Requester::Replica && leader.epoch_start_offset > log.high_watermark();
        let leader_epoch = partition.metadata.leader_epoch;
        let epoch_at = |offset| log.batch_at(offset).map_or(leader_epoch, |batch| batch.leader_epoch);
        Ok(match requested.timestamp {
            LATEST if is_high_watermark_stale => return Err(ErrorCode::OFFSET_NOT_AVAILABLE),
            LATEST => Some((end, -1, leader_epoch)),
            EARLIEST | EARLIEST_LOCAL => Some((log.log_start_offset(), -1, epoch_at(log.log_start_offset()))),
            LATEST_TIERED => Some((-1, -1, -1)),
            timestamp_ms => {
                let found = match timestamp_ms {
                    MAX_TIMESTAMP => max_timestamp(log, end),
                    _ => log.offset_for_timestamp(timestamp_ms, end),
                };
                if found.is_none() && is_high_watermark_stale {
                    return Err(ErrorCode::OFFSET_NOT_AVAILABLE);
                }
                found
            }
        })
    }
}

/// Returns the first record with the log's largest timestamp.
fn max_timestamp(log: &Log, end: i64) -> Option<(i64, i64, i32)> {
    let committed = log.batches_from(log.log_start_offset()).take_while(|batch| batch.last_offset < end);
    let latest = committed.map(|batch| batch.max_timestamp_ms).max()?;
    log.offset_for_timestamp(latest, end)
}

fn partition_response(
    index: i32,
    found: Result<Option<(i64, i64, i32)>, ErrorCode>,
    version: i16,
) -> ListOffsetsPartitionResponse {
    let response = ListOffsetsPartitionResponse::default().with_partition_index(index);
    match found {
        Err(error) => response.with_error_code(error.0).with_timestamp(-1).with_offset(-1),
        Ok(found) => {
            let (offset, timestamp_ms, epoch) = found.unwrap_or((-1, -1, -1));
            // The leader epoch was added in version 4.
            let epoch = if version >= 4 { epoch } else { -1 };
            response.with_timestamp(timestamp_ms).with_offset(offset).with_leader_epoch(epoch)
        }
    }
}
