//! Topic operations: `listTopics`, `describeTopics`, `createTopics`, `createPartitions`, and `deleteTopics`.

use super::{
    Admin, Call, Route, Step, Stop, Throwable, body, caught, check_error, check_not_controller_error, exception_for,
    to_node_ids, topic_name, unrepresentable_topic_error,
};
use crate::base::{Sort, SortedSet};
use crate::wire::messages::create_partitions_request::{CreatePartitionsAssignment, CreatePartitionsTopic};
use crate::wire::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig};
use crate::wire::messages::delete_topics_request::DeleteTopicState;
use crate::wire::messages::describe_topic_partitions_request::{Cursor, TopicRequest};
use crate::wire::messages::describe_topic_partitions_response::{
    Cursor as NextCursor, DescribeTopicPartitionsResponseTopic,
};
use crate::wire::messages::metadata_request::MetadataRequestTopic;
use crate::wire::messages::metadata_response::MetadataResponseTopic;
use crate::wire::messages::{
    CreatePartitionsRequest, CreateTopicsRequest, DeleteTopicsRequest, DescribeTopicPartitionsRequest, MetadataRequest,
    MetadataResponse,
};
use crate::wire::{BrokerId, ErrorCode, RequestKind, StrBytes};
use uuid::Uuid;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicListing {
    pub name: String,
    pub id: Uuid,
    /// Whether this is an internal topic, such as `__consumer_offsets`.
    pub is_internal: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicDescription {
    pub name: String,
    pub id: Uuid,
    pub is_internal: bool,
    /// Ordered by partition index.
    pub partitions: Vec<TopicPartitionInfo>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicPartitionInfo {
    pub partition: i32,
    /// `None` if there's no leader or the leader isn't among the cluster's brokers.
    pub leader: Option<i32>,
    /// The preferred leader comes first.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// The eligible leader replicas (KIP-966), if the broker reports them.
    pub elr: Option<Vec<i32>>,
    /// The last known eligible leader replicas, if the broker reports them.
    pub last_known_elr: Option<Vec<i32>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewTopic {
    pub name: String,
    /// `None` uses the cluster's `num.partitions`.
    pub partitions: Option<i32>,
    /// `None` uses the cluster's `default.replication.factor`.
    pub replication_factor: Option<i16>,
    /// The replicas of each partition. If empty, the controller places them.
    pub assignments: Vec<Vec<i32>>,
    pub configs: Vec<(String, String)>,
}

/// A topic name, its new partition count, and optional replica assignments for the new partitions.
pub type NewPartitions = (String, i32, Option<Vec<Vec<i32>>>);

impl Admin<'_, '_> {
    /// Lists all topics in response order (`listTopics`).
    pub fn list_topics(&mut self, with_internal: bool) -> Step<Vec<TopicListing>> {
        let request = MetadataRequest::default().with_topics(None).with_allow_auto_topic_creation(true);
        let response = self.call(Call::new("listTopics", Route::LeastLoaded, request))?;
        let topics = body!(Metadata, &response.body).topics.iter().filter(|topic| with_internal || !topic.is_internal);
        let listing = |topic: &MetadataResponseTopic| TopicListing {
            name: topic.name.as_ref().map(|name| name.to_string()).unwrap_or_default(),
            id: topic.topic_id,
            is_internal: topic.is_internal,
        };
        Ok(topics.map(listing).collect())
    }

    /// Describes topics by name and returns a result per topic (`describeTopics`).
    ///
    /// Fetches as many pages of `partition_limit` partitions as needed (KIP-966). Falls back to Metadata if the broker
    /// doesn't support DescribeTopicPartitions.
    pub fn describe_topics(
        &mut self,
        topics: &SortedSet<String>,
        partition_limit: i32,
    ) -> Step<Vec<(String, Result<TopicDescription, Throwable>)>> {
        let (named, unnamed): (Vec<&String>, Vec<&String>) = topics.iter().partition(|topic| !topic.is_empty());
        let mut described: Vec<(String, Result<TopicDescription, Throwable>)> =
            unnamed.into_iter().map(|topic| (topic.clone(), Err(unrepresentable_topic_error(topic)))).collect();
        if named.is_empty() {
            return Ok(described);
        }
        match caught(self.describe_named_topics(&named, partition_limit))? {
            Ok(topics) => described.extend(topics),
            Err(exception) => described.extend(named.into_iter().map(|topic| (topic.clone(), Err(exception.clone())))),
        }
        Ok(described)
    }

    /// Like `describe_topics`, but fails with the first topic's error.
    pub fn describe_all_topics(
        &mut self,
        topics: &SortedSet<String>,
        partition_limit: i32,
    ) -> Step<Vec<TopicDescription>> {
        let described = self.describe_topics(topics, partition_limit)?;
        described.into_iter().map(|(_, topic)| topic.map_err(Stop::from)).collect()
    }

    fn describe_named_topics(
        &mut self,
        topics: &[&String],
        partition_limit: i32,
    ) -> Step<Vec<(String, Result<TopicDescription, Throwable>)>> {
        let nodes: SortedSet<i32> = self.describe_cluster(false)?.nodes.iter().map(|node| node.id).collect();
        let mut pager = DescribeTopicsPager {
            nodes,
            remaining: topics.iter().map(|topic| (*topic).clone()).collect(),
            ..DescribeTopicsPager::default()
        };
        while !pager.remaining.is_empty() {
            let call = Call::new("describeTopicPartitions", Route::LeastLoaded, pager.request(partition_limit));
            match caught(self.call(call))? {
                Ok(response) => {
                    let response = body!(DescribeTopicPartitions, &response.body);
                    pager.add_page(&response.topics, response.next_cursor.as_ref());
                }
                Err(exception) if exception.is(ErrorCode::UNSUPPORTED_VERSION) => {
                    return self.describe_by_metadata(topics);
                }
                Err(exception) => return Err(exception.into()),
            }
        }
        Ok(pager.done)
    }

    fn describe_by_metadata(&mut self, topics: &[&String]) -> Step<Vec<(String, Result<TopicDescription, Throwable>)>> {
        let topic = |name: &&String| MetadataRequestTopic::default().with_name(Some(topic_name(name)));
        let request = MetadataRequest::default()
            .with_topics(Some(topics.iter().map(topic).collect()))
            .with_allow_auto_topic_creation(false);
        let response = self.call(Call::new("describeTopics", Route::LeastLoaded, request))?;
        let response = body!(Metadata, &response.body);
        let describe = |name: &&String| {
            let found =
                response.topics.iter().find(|topic| topic.name.as_ref().is_some_and(|found| ***found == **name));
            let missing = || {
                let message = format!("Topic {name} not found.");
                Throwable::of(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, Some(&message))
            };
            ((**name).clone(), found.ok_or_else(missing).and_then(|topic| from_metadata(response, topic)))
        };
        Ok(topics.iter().map(describe).collect())
    }

    /// Describes a topic by ID (`describeTopics`), and fails if it doesn't exist. Uses Metadata, because
    /// DescribeTopicPartitions only accepts names.
    pub fn describe_topic_by_id(&mut self, id: Uuid) -> Step<TopicDescription> {
        let topic = MetadataRequestTopic::default().with_name(None).with_topic_id(id);
        let request = MetadataRequest::default().with_topics(Some(vec![topic])).with_allow_auto_topic_creation(false);
        let response = self.call(Call::new("describeTopicsWithIds", Route::LeastLoaded, request).since(12))?;
        let response = body!(Metadata, &response.body);
        let found = response.topics.iter().find(|topic| topic.topic_id == id && topic.name.is_some());
        let missing = || {
            let message = format!("TopicId {} not found.", crate::base::uuid_text(id));
            Throwable::of(ErrorCode::UNKNOWN_TOPIC_ID, Some(&message))
        };
        Ok(found.ok_or_else(missing).and_then(|topic| from_metadata(response, topic))?)
    }

    /// Creates a topic (`createTopics`).
    pub fn create_topic(&mut self, topic: &NewTopic) -> Step<()> {
        if topic.name.is_empty() {
            return Err(unrepresentable_topic_error(&topic.name).into());
        }
        let request = CreateTopicsRequest::default().with_topics(vec![to_creatable_topic(topic)]);
        let call = Call::new("createTopics", Route::Controller, request)
            .set_request_timeout(|request, timeout_ms| match request {
                RequestKind::CreateTopics(request) => request.with_timeout_ms(timeout_ms).into(),
                other => other,
            })
            .checked(|response| {
                check_not_controller_error(body!(CreateTopics, response).topics.iter().map(|t| t.error_code))
            });
        let response = self.call(call)?;
        let mut results = body!(CreateTopics, &response.body).topics.iter();
        let result =
            results.find(|result| **result.name == *topic.name).ok_or_else(|| missing_result_error(&topic.name))?;
        Ok(check_error(result.error_code, result.error_message.as_ref())?)
    }

    /// Increases the partition counts of topics (`createPartitions`). Fails with the first topic's error.
    pub fn create_partitions(&mut self, topics: &[NewPartitions]) -> Step<()> {
        let topic = |(name, count, assignments): &NewPartitions| {
            let assignment =
                |brokers: &Vec<i32>| CreatePartitionsAssignment::default().with_broker_ids(to_broker_ids(brokers));
            CreatePartitionsTopic::default()
                .with_name(topic_name(name))
                .with_count(*count)
                .with_assignments(assignments.as_ref().map(|list| list.iter().map(assignment).collect()))
        };
        let request = CreatePartitionsRequest::default().with_topics(topics.iter().map(topic).collect());
        let call = Call::new("createPartitions", Route::Controller, request)
            .set_request_timeout(|request, timeout_ms| match request {
                RequestKind::CreatePartitions(request) => request.with_timeout_ms(timeout_ms).into(),
                other => other,
            })
            .checked(|response| {
                check_not_controller_error(body!(CreatePartitions, response).results.iter().map(|r| r.error_code))
            });
        let response = self.call(call)?;
        let results = &body!(CreatePartitions, &response.body).results;
        for (name, ..) in topics {
            let result =
                results.iter().find(|result| **result.name == **name).ok_or_else(|| missing_result_error(name))?;
            check_error(result.error_code, result.error_message.as_ref())?;
        }
        Ok(())
    }

    /// Deletes topics (`deleteTopics`). Fails with the first topic's error.
    pub fn delete_topics(&mut self, topics: &[String]) -> Step<()> {
        if topics.is_empty() {
            return Ok(());
        }
        let state = |name: &String| DeleteTopicState::default().with_name(Some(topic_name(name)));
        let request = DeleteTopicsRequest::default().with_topics(topics.iter().map(state).collect());
        let call = Call::new("deleteTopics", Route::Controller, request)
            .set_request_timeout(|request, timeout_ms| match request {
                RequestKind::DeleteTopics(request) => request.with_timeout_ms(timeout_ms).into(),
                other => other,
            })
            .checked(|response| {
                check_not_controller_error(body!(DeleteTopics, response).responses.iter().map(|r| r.error_code))
            });
        let response = self.call(call)?;
        let results = &body!(DeleteTopics, &response.body).responses;
        for name in topics {
            let found = results.iter().find(|result| result.name.as_ref().is_some_and(|found| ***found == **name));
            let result = found.ok_or_else(|| missing_result_error(name))?;
            check_error(result.error_code, result.error_message.as_ref())?;
        }
        Ok(())
    }
}

/// Reassembles paginated DescribeTopicPartitions responses.
#[derive(Debug, Default)]
struct DescribeTopicsPager {
    /// The cluster's brokers. A leader that isn't one of them is reported as no leader.
    nodes: SortedSet<i32>,
    /// Topics that haven't been fully described yet.
    remaining: SortedSet<String>,
    /// The topic that the last page ended in the middle of.
    partial_topic: Option<TopicDescription>,
    done: Vec<(String, Result<TopicDescription, Throwable>)>,
}

impl DescribeTopicsPager {
    fn request(&self, partition_limit: i32) -> DescribeTopicPartitionsRequest {
        let topic = |name: &String| TopicRequest::default().with_name(topic_name(name));
        let cursor = self.partial_topic.as_ref().map(|topic| {
            let next = topic.partitions.len() as i32;
            Cursor::default().with_topic_name(topic_name(&topic.name)).with_partition_index(next)
        });
        DescribeTopicPartitionsRequest::default()
            .with_topics(self.remaining.iter().map(topic).collect())
            .with_response_partition_limit(partition_limit)
            .with_cursor(cursor)
    }

    fn add_page(&mut self, topics: &[DescribeTopicPartitionsResponseTopic], next: Option<&NextCursor>) {
        let mut next = next.map(|cursor| cursor.topic_name.to_string());
        let mut new_partial_topic = None;
        for topic in topics {
            let name = topic.name.as_ref().map(|name| name.to_string()).unwrap_or_default();
            if let Some(exception) = exception_for(topic.error_code, None) {
                next = next.filter(|next| *next != name);
                self.finish_topic(&name, Err(exception));
                continue;
            }
            let description = self.to_description(&name, topic);
            match &mut self.partial_topic {
                Some(partial) if partial.name == name => partial.partitions.extend(description.partitions),
                _ if next.as_ref() == Some(&name) => new_partial_topic = Some(description),
                _ => self.finish_topic(&name, Ok(description)),
            }
        }
        if self.partial_topic.as_ref().is_some_and(|partial| next.as_ref() != Some(&partial.name))
            && let Some(partial) = self.partial_topic.take()
        {
            self.finish_topic(&partial.name.clone(), Ok(partial));
        }
        self.partial_topic = new_partial_topic.or(self.partial_topic.take());
    }

    fn finish_topic(&mut self, name: &str, described: Result<TopicDescription, Throwable>) {
        self.remaining.remove(name);
        self.done.push((name.to_owned(), described));
    }

    fn to_description(&self, name: &str, topic: &DescribeTopicPartitionsResponseTopic) -> TopicDescription {
        let partition =
            |partition: &crate::wire::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponsePartition| {
                TopicPartitionInfo {
                    partition: partition.partition_index,
                    leader: Some(partition.leader_id.0).filter(|leader| self.nodes.contains(leader)),
                    replicas: to_node_ids(&partition.replica_nodes),
                    isr: to_node_ids(&partition.isr_nodes),
                    elr: partition.eligible_leader_replicas.as_deref().map(to_node_ids),
                    last_known_elr: partition.last_known_elr.as_deref().map(to_node_ids),
                }
            };
        TopicDescription {
            name: name.to_owned(),
            id: topic.topic_id,
            is_internal: topic.is_internal,
            partitions: topic.partitions.iter().map(partition).collect(),
        }
    }
}

fn from_metadata(response: &MetadataResponse, topic: &MetadataResponseTopic) -> Result<TopicDescription, Throwable> {
    check_error(topic.error_code, None)?;
    let is_broker = |id: &i32| response.brokers.iter().any(|broker| broker.node_id.0 == *id);
    let partition =
        |partition: &crate::wire::messages::metadata_response::MetadataResponsePartition| TopicPartitionInfo {
            partition: partition.partition_index,
            leader: Some(partition.leader_id.0).filter(is_broker),
            replicas: to_node_ids(&partition.replica_nodes),
            isr: to_node_ids(&partition.isr_nodes),
            elr: None,
            last_known_elr: None,
        };
    let mut partitions: Vec<TopicPartitionInfo> = topic.partitions.iter().map(partition).collect();
    partitions.order_by_key(|p| p.partition);
    let name = topic.name.as_ref().map(|name| name.to_string()).unwrap_or_default();
    Ok(TopicDescription { name, id: topic.topic_id, is_internal: topic.is_internal, partitions })
}

fn to_creatable_topic(topic: &NewTopic) -> CreatableTopic {
    let config = |(name, value): &(String, String)| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from_string(name.clone()))
            .with_value(Some(StrBytes::from_string(value.clone())))
    };
    let assignment = |(partition, brokers): (i32, &Vec<i32>)| {
        CreatableReplicaAssignment::default().with_partition_index(partition).with_broker_ids(to_broker_ids(brokers))
    };
    CreatableTopic::default()
        .with_name(topic_name(&topic.name))
        .with_num_partitions(topic.partitions.unwrap_or(-1))
        .with_replication_factor(topic.replication_factor.unwrap_or(-1))
        .with_assignments((0..).zip(&topic.assignments).map(assignment).collect())
        .with_configs(topic.configs.iter().map(config).collect())
}

fn to_broker_ids(brokers: &[i32]) -> Vec<BrokerId> {
    brokers.iter().map(|broker| BrokerId(*broker)).collect()
}

fn missing_result_error(topic: &str) -> Throwable {
    let message = format!("The controller response did not contain a result for topic {topic}");
    Throwable::new("org.apache.kafka.common.errors.ApiException", message)
}
