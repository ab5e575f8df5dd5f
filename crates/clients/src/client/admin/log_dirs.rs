//! Log directory operations: `describeLogDirs`, `describeReplicaLogDirs`, and `alterReplicaLogDirs`.

use super::{Admin, Call, Route, Step, Throwable, body, exception_for, str_bytes, topic_name};
use crate::base::{SimDuration, SortedMap, TopicPartition, by_topic};
use crate::wire::ErrorCode;
use crate::wire::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
use crate::wire::messages::describe_log_dirs_request::DescribableLogDirTopic;
use crate::wire::messages::{AlterReplicaLogDirsRequest, DescribeLogDirsRequest};
use std::fmt;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogDir {
    pub path: String,
    pub error: Option<Throwable>,
    pub replicas: Vec<LogDirReplica>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogDirReplica {
    pub partition: TopicPartition,
    /// The log size in bytes.
    pub size: i64,
    /// The lag behind the high watermark or, for a future replica, behind the current replica.
    pub offset_lag: i64,
    /// Whether this is a future replica that will replace the current one (KIP-113).
    pub is_future: bool,
}

/// A partition's replica on a broker (`TopicPartitionReplica`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionReplica {
    pub broker: i32,
    pub partition: TopicPartition,
}

impl fmt::Display for PartitionReplica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.partition, self.broker)
    }
}

/// A replica's current and future log directories (`ReplicaLogDirInfo`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaLogDir {
    /// `None` if the replica isn't in any online directory.
    pub current: Option<String>,
    /// The directory that the replica is moving to.
    pub future: Option<String>,
}

impl Admin<'_, '_> {
    /// Describes the log directories of `brokers`, in that order (`describeLogDirs`). Fails with the first broker's
    /// error.
    pub fn describe_log_dirs(&mut self, brokers: &[i32]) -> Step<Vec<(i32, Vec<LogDir>)>> {
        let request = DescribeLogDirsRequest::default().with_topics(None);
        let call = |broker: &i32| Call::new("describeLogDirs", Route::Broker(*broker), request.clone());
        let responses = self.call_all(brokers.iter().map(call).collect())?;
        let mut described = Vec::new();
        for (broker, response) in brokers.iter().zip(responses) {
            let response = response?;
            let response = body!(DescribeLogDirs, &response.body);
            if response.results.is_empty() {
                // Before version 3, there was no error code, and an empty result meant that the client wasn't
                // authorized.
                let exception = exception_for(response.error_code, None);
                let unauthorized = || Throwable::of(ErrorCode::CLUSTER_AUTHORIZATION_FAILED, None);
                return Err(exception.unwrap_or_else(unauthorized).into());
            }
            described.push((*broker, response.results.iter().map(log_dir).collect()));
        }
        Ok(described)
    }

    /// Returns the log directories of `replicas` (`describeReplicaLogDirs`). Fails with the first broker's error.
    pub fn describe_replica_log_dirs(
        &mut self,
        replicas: &[PartitionReplica],
    ) -> Step<SortedMap<PartitionReplica, ReplicaLogDir>> {
        let mut replica_dirs: SortedMap<PartitionReplica, ReplicaLogDir> =
            replicas.iter().map(|replica| (replica.clone(), ReplicaLogDir::default())).collect();
        let brokers = by_broker(replicas.iter());
        let call = |(broker, partitions): (&i32, &Vec<TopicPartition>)| {
            let topic = |(name, indexes): (Arc<str>, Vec<i32>)| {
                DescribableLogDirTopic::default().with_topic(topic_name(&name)).with_partitions(indexes)
            };
            let topics = by_topic(partitions).into_iter().map(topic).collect();
            let request = DescribeLogDirsRequest::default().with_topics(Some(topics));
            Call::new("describeReplicaLogDirs", Route::Broker(*broker), request)
        };
        let responses = self.call_all(brokers.iter().map(call).collect())?;
        for (broker, response) in brokers.keys().zip(responses) {
            let response = response?;
            // An offline directory lists no replicas.
            for dir in body!(DescribeLogDirs, &response.body).results.iter().map(log_dir) {
                for replica in dir.replicas {
                    let key = PartitionReplica { broker: *broker, partition: replica.partition };
                    let Some(dirs) = replica_dirs.get_mut(&key) else { continue };
                    *(if replica.is_future { &mut dirs.future } else { &mut dirs.current }) = Some(dir.path.clone());
                }
            }
        }
        Ok(replica_dirs)
    }

    /// Waits for `delay`, then moves replicas to other log directories on the same broker (`alterReplicaLogDirs`).
    /// Returns a result per replica.
    pub fn alter_replica_log_dirs(
        &mut self,
        moves: &SortedMap<PartitionReplica, String>,
        delay: SimDuration,
    ) -> Step<SortedMap<PartitionReplica, Result<(), Throwable>>> {
        let brokers = by_broker(moves.keys());
        let call = |(broker, partitions): (&i32, &Vec<TopicPartition>)| {
            let mut dirs: SortedMap<&str, Vec<TopicPartition>> = SortedMap::new();
            for partition in partitions {
                let replica = PartitionReplica { broker: *broker, partition: partition.clone() };
                dirs.entry(moves[&replica].as_str()).or_default().push(partition.clone());
            }
            let topic = |(name, indexes): (Arc<str>, Vec<i32>)| {
                AlterReplicaLogDirTopic::default().with_name(topic_name(&name)).with_partitions(indexes)
            };
            let dir = |(path, partitions): (&str, Vec<TopicPartition>)| {
                let topics = by_topic(&partitions).into_iter().map(topic).collect();
                AlterReplicaLogDir::default().with_path(str_bytes(path)).with_topics(topics)
            };
            let request = AlterReplicaLogDirsRequest::default().with_dirs(dirs.into_iter().map(dir).collect());
            Call::new("alterReplicaLogDirs", Route::Broker(*broker), request).after(delay)
        };
        let responses = self.call_all(brokers.iter().map(call).collect())?;
        let mut results = SortedMap::new();
        for ((broker, partitions), response) in brokers.into_iter().zip(responses) {
            for partition in partitions {
                let replica = PartitionReplica { broker, partition };
                let result = response.clone().and_then(|response| {
                    let topics = &body!(AlterReplicaLogDirs, &response.body).results;
                    let topic = topics.iter().find(|topic| **topic.topic_name == *replica.partition.topic);
                    let mut partitions = topic.into_iter().flat_map(|topic| topic.partitions.iter());
                    let found = partitions.find(|p| p.partition_index == replica.partition.partition);
                    let missing = || missing_result_error(&replica);
                    found.ok_or_else(missing).and_then(|p| exception_for(p.error_code, None).map_or(Ok(()), Err))
                });
                results.insert(replica, result);
            }
        }
        Ok(results)
    }
}

fn by_broker<'a>(replicas: impl Iterator<Item = &'a PartitionReplica>) -> SortedMap<i32, Vec<TopicPartition>> {
    let mut brokers: SortedMap<i32, Vec<TopicPartition>> = SortedMap::new();
    for replica in replicas {
        brokers.entry(replica.broker).or_default().push(replica.partition.clone());
    }
    brokers
}

fn missing_result_error(replica: &PartitionReplica) -> Throwable {
    let prefix = format!("The response from broker {} did not contain a result", replica.broker);
    Throwable::new("org.apache.kafka.common.errors.ApiException", format!("{prefix} for replica {replica}"))
}

fn log_dir(result: &crate::wire::messages::describe_log_dirs_response::DescribeLogDirsResult) -> LogDir {
    let mut replicas = Vec::new();
    for topic in &result.topics {
        replicas.extend(topic.partitions.iter().map(|partition| LogDirReplica {
            partition: TopicPartition::new(&**topic.name, partition.partition_index),
            size: partition.partition_size,
            offset_lag: partition.offset_lag,
            is_future: partition.is_future_key,
        }));
    }
    LogDir { path: result.log_dir.to_string(), error: exception_for(result.error_code, None), replicas }
}
