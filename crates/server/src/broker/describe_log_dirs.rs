//! Handles DescribeLogDirs, which reports the size of each partition in each log directory.

use super::{Broker, Served, str_bytes};
use crate::base::{SortedMap, TopicPartition};
use crate::storage::{DirMove, Disk, Log};
use crate::wire::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use crate::wire::messages::{DescribeLogDirsRequest, DescribeLogDirsResponse};
use crate::wire::{ErrorCode, ResponseKind, TopicName};
use std::sync::Arc;

impl Broker {
    pub(super) fn describe_log_dirs(&self, request: &DescribeLogDirsRequest, disk: &Disk) -> Served {
        let is_requested = |tp: &TopicPartition| match &request.topics {
            None => true,
            Some(topics) => topics.iter().any(|t| **t.topic == *tp.topic && t.partitions.contains(&tp.partition)),
        };
        let mut dirs: Vec<SortedMap<Arc<str>, Vec<DescribeLogDirsPartition>>> =
            vec![SortedMap::new(); disk.dirs().len()];
        for (tp, log) in disk.online_logs().filter(|(tp, _)| is_requested(tp)) {
            dirs[disk.dir_of(tp)].entry(tp.topic.clone()).or_default().push(describe_current_replica(tp, log));
        }
        for (tp, dir_move) in disk.moves().filter(|(tp, _)| is_requested(tp)) {
            let log = disk.log(tp).expect("a moving replica has a log");
            dirs[dir_move.to].entry(tp.topic.clone()).or_default().push(describe_future_replica(tp, log, dir_move));
        }
        let topic_result = |(name, partitions): (Arc<str>, Vec<DescribeLogDirsPartition>)| {
            DescribeLogDirsTopic::default().with_name(TopicName(str_bytes(&name))).with_partitions(partitions)
        };
        let dir_result = |(dir, topics): (usize, SortedMap<Arc<str>, Vec<DescribeLogDirsPartition>>)| {
            let info = disk.dir_info(dir);
            let error = if info.offline { ErrorCode::KAFKA_STORAGE_ERROR } else { ErrorCode::NONE };
            // A volume has no known capacity until the user fills it.
            let free = info.free.filter(|_| !info.offline);
            DescribeLogDirsResult::default()
                .with_error_code(error.0)
                .with_log_dir(str_bytes(&info.path))
                .with_topics(topics.into_iter().map(topic_result).collect())
                .with_total_bytes(free.map_or(-1, |free| (free + disk.used(dir)) as i64))
                .with_usable_bytes(free.map_or(-1, |free| free as i64))
        };
        let results = dirs.into_iter().enumerate().map(dir_result).collect();
        Served::Now(ResponseKind::DescribeLogDirs(DescribeLogDirsResponse::default().with_results(results)))
    }
}

fn describe_current_replica(tp: &TopicPartition, log: &Log) -> DescribeLogDirsPartition {
    DescribeLogDirsPartition::default()
        .with_partition_index(tp.partition)
        .with_partition_size(log.size() as i64)
        .with_offset_lag((log.high_watermark() - log.log_end_offset()).max(0))
}

/// Describes a future replica, whose lag is measured from the current log's end offset.
fn describe_future_replica(tp: &TopicPartition, log: &Log, dir_move: &DirMove) -> DescribeLogDirsPartition {
    DescribeLogDirsPartition::default()
        .with_partition_index(tp.partition)
        .with_partition_size(dir_move.size(log) as i64)
        .with_offset_lag((log.log_end_offset() - dir_move.copied).max(0))
        .with_is_future_key(true)
}
