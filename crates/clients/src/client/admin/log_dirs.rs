//! Brokers' log directories: describeLogDirs, describeReplicaLogDirs, alterReplicaLogDirs.

use super::{Admin, Call, Route, Step, Throwable, body, text, thrown, topic_name};
use crate::base::{SimDuration, SortedMap, TopicPartition, by_topic};
use crate::wire::ErrorCode;
use crate::wire::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
use crate::wire::messages::describe_log_dirs_request::DescribableLogDirTopic;
use crate::wire::messages::{AlterReplicaLogDirsRequest, DescribeLogDirsRequest};
use std::fmt;
use std::sync::Arc;

/// A log directory of a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogDir {
    /// Its path.
    pub path: String,
    /// What is wrong with it, if something is.
    pub error: Option<Throwable>,
    /// The replicas in it.
    pub replicas: Vec<LogDirReplica>,
}

/// A replica in a log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogDirReplica {
    /// The partition.
    pub partition: TopicPartition,
    /// Its log's size in bytes.
    pub size: i64,
    /// How far it is behind the high watermark, or a future replica behind the current one.
    pub offset_lag: i64,
    /// Whether it will take the current one's place (KIP-113).
    pub is_future: bool,
}

/// A partition's replica on a broker (`TopicPartitionReplica`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionReplica {
    /// The broker.
    pub broker: i32,
    /// The partition.
    pub partition: TopicPartition,
}

impl fmt::Display for PartitionReplica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.partition, self.broker)
    }
}

/// Where a replica's log is, and where it is on its way to (`ReplicaLogDirInfo`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaLogDir {
    /// The directory that it is in; none if no live directory has it.
    pub current: Option<String>,
    /// The directory that it is being moved to.
    pub future: Option<String>,
}

impl Admin<'_, '_> {
    /// The log directories of these brokers, one broker after the other (`describeLogDirs`).
    ///
    /// # Errors
    /// What was thrown for the first broker that failed.
    pub fn describe_log_dirs(&mut self, brokers: &[i32]) -> Step<Vec<(i32, Vec<LogDir>)>> {
        let request = DescribeLogDirsRequest::default().with_topics(None);
        let call = |broker: &i32| Call::new("describeLogDirs", Route::Broker(*broker), request.clone());
        let responses = self.call_all(brokers.iter().map(call).collect())?;
        let mut described = Vec::new();
        for (broker, response) in brokers.iter().zip(responses) {
            let response = response?;
            let response = body!(DescribeLogDirs, &response.body);
            if response.results.is_empty() {
                // Before version 3 there was no error code: no directory at all meant that one may not see them.
                let why = thrown(response.error_code, None);
                let unauthorized = || Throwable::of(ErrorCode::CLUSTER_AUTHORIZATION_FAILED, None);
                return Err(why.unwrap_or_else(unauthorized).into());
            }
            described.push((*broker, response.results.iter().map(log_dir).collect()));
        }
        Ok(described)
    }

    /// Where these replicas are on their brokers (`describeReplicaLogDirs`).
    ///
    /// # Errors
    /// What was thrown for the first broker that failed.
    pub fn describe_replica_log_dirs(
        &mut self,
        replicas: &[PartitionReplica],
    ) -> Step<SortedMap<PartitionReplica, ReplicaLogDir>> {
        let mut found: SortedMap<PartitionReplica, ReplicaLogDir> =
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
            // A directory that has failed names no replicas.
            for dir in body!(DescribeLogDirs, &response.body).results.iter().map(log_dir) {
                for replica in dir.replicas {
                    let key = PartitionReplica { broker: *broker, partition: replica.partition };
                    let Some(known) = found.get_mut(&key) else { continue };
                    *(if replica.is_future { &mut known.future } else { &mut known.current }) = Some(dir.path.clone());
                }
            }
        }
        Ok(found)
    }

    /// Moves replicas to other log directories of their brokers, after a pause; what came of each
    /// (`alterReplicaLogDirs`).
    ///
    /// # Errors
    /// Only [`super::Stop::Pending`]: what else goes wrong is each replica's.
    pub fn alter_replica_log_dirs(
        &mut self,
        moves: &SortedMap<PartitionReplica, String>,
        pause: SimDuration,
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
                AlterReplicaLogDir::default().with_path(text(path)).with_topics(topics)
            };
            let request = AlterReplicaLogDirsRequest::default().with_dirs(dirs.into_iter().map(dir).collect());
            Call::new("alterReplicaLogDirs", Route::Broker(*broker), request).after(pause)
        };
        let responses = self.call_all(brokers.iter().map(call).collect())?;
        let mut done = SortedMap::new();
        for ((broker, partitions), response) in brokers.into_iter().zip(responses) {
            for partition in partitions {
                let replica = PartitionReplica { broker, partition };
                let result = response.clone().and_then(|response| {
                    let topics = &body!(AlterReplicaLogDirs, &response.body).results;
                    let topic = topics.iter().find(|topic| **topic.topic_name == *replica.partition.topic);
                    let mut partitions = topic.into_iter().flat_map(|topic| topic.partitions.iter());
                    let found = partitions.find(|p| p.partition_index == replica.partition.partition);
                    let missing = || unanswered(&replica);
                    found.ok_or_else(missing).and_then(|p| thrown(p.error_code, None).map_or(Ok(()), Err))
                });
                done.insert(replica, result);
            }
        }
        Ok(done)
    }
}

fn by_broker<'a>(replicas: impl Iterator<Item = &'a PartitionReplica>) -> SortedMap<i32, Vec<TopicPartition>> {
    let mut brokers: SortedMap<i32, Vec<TopicPartition>> = SortedMap::new();
    replicas.for_each(|replica| brokers.entry(replica.broker).or_default().push(replica.partition.clone()));
    brokers
}

fn unanswered(replica: &PartitionReplica) -> Throwable {
    let what = format!("The response from broker {} did not contain a result", replica.broker);
    Throwable::new("org.apache.kafka.common.errors.ApiException", format!("{what} for replica {replica}"))
}

fn log_dir(result: &crate::wire::messages::describe_log_dirs_response::DescribeLogDirsResult) -> LogDir {
    let mut replicas = Vec::new();
    for topic in &result.topics {
        replicas.extend(topic.partitions.iter().map(|p| LogDirReplica {
            partition: TopicPartition::new(&**topic.name, p.partition_index),
            size: p.partition_size,
            offset_lag: p.offset_lag,
            is_future: p.is_future_key,
        }));
    }
    LogDir { path: result.log_dir.to_string(), error: thrown(result.error_code, None), replicas }
}
