//! Version 11 of the user data in Streams subscriptions and assignments (`SubscriptionInfo`, `AssignmentInfo`).
//!
//! Interactive query endpoints, client tags, and named topologies are written as empty and skipped when read.

use super::TaskId;
use crate::base::{SortedMap, TopicPartition};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use uuid::Uuid;

/// The assignor's name in JoinGroup.
pub const ASSIGNOR: &str = "stream";

const VERSION: i32 = 11;

/// The offset sum reported for a task that the member is running (`Task.LATEST_OFFSET`).
pub const RUNNING: i64 = -2;

/// `AssignorError.INCOMPLETE_SOURCE_TOPIC_METADATA`.
pub const MISSING_SOURCE_TOPIC: i32 = 1;

/// `AssignorError.ASSIGNMENT_ERROR`.
pub const ASSIGNMENT_ERROR: i32 = 3;

/// The `next_rebalance_ms` value for no scheduled rebalance.
pub const NEVER: i64 = i64::MAX;

/// A member's JoinGroup user data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubscriptionInfo {
    /// The process ID from the state directory.
    pub process: Uuid,
    /// For each task with local state, the sum of its changelog offsets, or [`RUNNING`].
    pub offset_sums: SortedMap<TaskId, i64>,
    /// Changes with every JoinGroup, which forces the coordinator to rebalance.
    pub unique: u8,
}

/// The user data in a member's assignment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssignmentInfo {
    /// The task for each assigned partition, in the same order.
    pub active: Vec<TaskId>,
    /// The standby tasks, with the input partitions of their active counterparts.
    pub standby: SortedMap<TaskId, Vec<TopicPartition>>,
    /// The error code, or 0 for success.
    pub error: i32,
    /// When to rejoin, in milliseconds since the Unix epoch. 0 means immediately.
    pub next_rebalance_ms: i64,
}

impl SubscriptionInfo {
    pub fn encode(&self) -> Bytes {
        let mut out = versioned_buffer();
        out.put_slice(self.process.as_bytes());
        out.put_i32(0); // No endpoint.
        out.put_i32(self.offset_sums.len() as i32);
        for (task, sum) in self.offset_sums.iter() {
            put_task(&mut out, *task);
            out.put_i64(*sum);
            out.put_i16(-1); // No named topology.
        }
        out.put_u8(self.unique);
        out.put_i32(0); // No error.
        out.put_i32(0); // No tags.
        out.freeze()
    }

    /// Returns `None` if the bytes are malformed.
    pub fn decode(mut bytes: &[u8]) -> Option<Self> {
        let rest = &mut bytes;
        read_versions(rest)?;
        let process = Uuid::from_u128(rest.try_get_u128().ok()?);
        let endpoint = read_count(rest)?;
        rest.split_off(..endpoint)?;
        let mut offset_sums = SortedMap::new();
        for _ in 0..read_count(rest)? {
            offset_sums.insert(read_task(rest)?, rest.try_get_i64().ok()?);
            let name_len = rest.try_get_i16().ok()?;
            rest.split_off(..name_len.max(0) as usize)?;
        }
        Some(Self { process, offset_sums, unique: rest.try_get_u8().ok()? })
    }
}

impl AssignmentInfo {
    /// Creates an empty assignment with an error code.
    pub fn failed(error: i32) -> Self {
        Self { active: Vec::new(), standby: SortedMap::new(), error, next_rebalance_ms: NEVER }
    }

    pub fn encode(&self) -> Bytes {
        let mut out = versioned_buffer();
        out.put_i32(self.active.len() as i32);
        for task in &self.active {
            put_task(&mut out, *task);
            out.put_i32(0); // No named topology.
        }
        out.put_i32(self.standby.len() as i32);
        for (task, partitions) in self.standby.iter() {
            put_task(&mut out, *task);
            out.put_i32(0);
            out.put_i32(partitions.len() as i32);
            for tp in partitions {
                out.put_u16(tp.topic.len() as u16);
                out.put_slice(tp.topic.as_bytes());
                out.put_i32(tp.partition);
            }
        }
        // No endpoints, so their topic names, active partitions, and standby partitions are all empty.
        out.put_slice(&[0; 12]);
        out.put_i32(self.error);
        out.put_i64(self.next_rebalance_ms);
        out.freeze()
    }

    /// Returns `None` if the bytes are malformed.
    pub fn decode(mut bytes: &[u8]) -> Option<Self> {
        let rest = &mut bytes;
        read_versions(rest)?;
        let named_task = |rest: &mut &[u8]| {
            let (task, name_len) = (read_task(rest)?, read_count(rest)?);
            rest.split_off(..name_len.checked_mul(2)?).map(|_| task)
        };
        let partition = |rest: &mut &[u8]| {
            let length = rest.try_get_u16().ok()?;
            let topic = std::str::from_utf8(rest.split_off(..usize::from(length))?).ok()?;
            Some(TopicPartition::new(topic, rest.try_get_i32().ok()?))
        };
        let active = (0..read_count(rest)?).map(|_| named_task(rest)).collect::<Option<_>>()?;
        let mut standby = SortedMap::new();
        for _ in 0..read_count(rest)? {
            let task = named_task(rest)?;
            standby.insert(task, (0..read_count(rest)?).map(|_| partition(rest)).collect::<Option<_>>()?);
        }
        // Skip the endpoints, which come before the last two fields.
        let mut last = rest.get(rest.len().checked_sub(12)?..)?;
        Some(Self { active, standby, error: last.try_get_i32().ok()?, next_rebalance_ms: last.try_get_i64().ok()? })
    }
}

/// Starts a buffer with the version in use and the latest supported version.
fn versioned_buffer() -> BytesMut {
    let mut out = BytesMut::new();
    out.put_i32(VERSION);
    out.put_i32(VERSION);
    out
}

fn read_versions(rest: &mut &[u8]) -> Option<()> {
    let (used, _) = (rest.try_get_i32().ok()?, rest.try_get_i32().ok()?);
    (used == VERSION).then_some(())
}

fn read_count(rest: &mut &[u8]) -> Option<usize> {
    usize::try_from(rest.try_get_i32().ok()?).ok()
}

fn put_task(out: &mut BytesMut, task: TaskId) {
    out.put_i32(task.subtopology as i32);
    out.put_i32(task.partition);
}

fn read_task(rest: &mut &[u8]) -> Option<TaskId> {
    Some(TaskId { subtopology: read_count(rest)?, partition: read_count(rest)? as i32 })
}
