//! Handles the admin requests that a broker serves by writing to ZooKeeper (Kafka's `ZkAdminManager`).
//!
//! `cluster` validates a request and produces metadata records. This module turns them into znodes, and the controller
//! does the rest when its watches fire. The response to a topic request is delayed until the controller tells this
//! broker that the change is done.

use super::configs::AfterConfigRead;
use super::zk_client::{self, Call, create, get_data, set_data};
use super::znodes::{self, Assignment, Entity};
use super::{KafkaServer, Turn, controller};
use crate::base::{SimDuration, SimTime, SortedMap, SortedSet};
use crate::broker::Delegated;
use crate::cluster::{ApiError, Controller, MutationQuota, Outcome, PartitionRegistration, ResourceType};
use crate::machine::Ctx;
use crate::wire::messages::{CreateTopicsRequest, CreateTopicsResponse};
use crate::wire::metadata_records::RegisterBrokerRecord;
use crate::wire::zookeeper::{ANY_VERSION, CreateMode, Op, ZkError};
use crate::wire::{ErrorCode, MetadataRecord, RequestKind, ResponseKind, StrBytes, TopicName, VersionedRecord};
use std::collections::VecDeque;
use std::sync::Arc;
use uuid::Uuid;

/// The error message for features that we only simulate in KRaft mode.
const KRAFT_ONLY_MESSAGE: &str = "Kafka Terrarium has quotas, SCRAM users and features only in KRaft mode.";

/// An admin request that is being written to ZooKeeper.
#[derive(Clone, Debug)]
pub(super) struct AdminJob {
    delegated: Delegated,
    response: ResponseKind,
    /// The remaining ZooKeeper operations, sent one batch at a time.
    op_batches: VecDeque<Vec<Op>>,
    /// The target state of each topic.
    targets: SortedMap<Arc<str>, TopicTarget>,
    /// When the request's `timeout_ms` expires.
    pub(super) deadline: SimTime,
}

#[derive(Clone, Debug)]
enum TopicTarget {
    /// The topic exists with this assignment.
    Assigned(Assignment),
    Deleted(Uuid),
}

impl KafkaServer {
    /// Handles a request that the broker delegated because it can't serve it alone.
    pub(super) fn handle_delegated_request(&mut self, delegated: Delegated, turn: &mut Turn<'_, '_>) {
        let request = delegated.request.clone();
        let error = match (&request.body, &mut self.controller) {
            (
                body @ (RequestKind::DescribeConfigs(_)
                | RequestKind::AlterConfigs(_)
                | RequestKind::IncrementalAlterConfigs(_)),
                _,
            ) => {
                return self.read_configs(
                    config_entities_to_read(body).into_iter(),
                    AfterConfigRead::ResumeRequest(Box::new(delegated)),
                    turn.ctx,
                );
            }
            (RequestKind::CreateAcls(_) | RequestKind::DeleteAcls(_), _) => {
                ApiError::new(ErrorCode::SECURITY_DISABLED, "No Authorizer is configured.")
            }
            (
                RequestKind::AlterClientQuotas(_)
                | RequestKind::AlterUserScramCredentials(_)
                | RequestKind::UpdateFeatures(_),
                _,
            ) => ApiError::new(ErrorCode::INVALID_REQUEST, KRAFT_ONLY_MESSAGE),
            (RequestKind::CreateTopics(_), _) if delegated.is_automatic() => {
                return self.start_admin_job(delegated, turn);
            }
            (
                RequestKind::CreateTopics(_) | RequestKind::CreatePartitions(_) | RequestKind::DeleteTopics(_),
                Some(_),
            ) => {
                return self.start_admin_job(delegated, turn);
            }
            (_, Some(controller)) => return controller.enqueue_request(delegated),
            (_, None) => ErrorCode::NOT_CONTROLLER.into(),
        };
        let response = controller::rejection_response(&request, &error);
        self.respond(delegated, response, turn);
    }

    /// Resumes a config request after the configs have been reread from ZooKeeper.
    pub(super) fn resume_config_request(&mut self, delegated: Delegated, turn: &mut Turn<'_, '_>) {
        match self.broker.describe_delegated_configs(&delegated) {
            Some(response) => self.respond(delegated, response, turn),
            None => self.start_admin_job(delegated, turn),
        }
    }

    fn start_admin_job(&mut self, delegated: Delegated, turn: &mut Turn<'_, '_>) {
        let image = self.broker.metadata_image();
        let (outcome, timeout_ms) = match validate_request(image, &delegated, turn.ctx) {
            Ok(validated) => validated,
            Err(error) => {
                let response = controller::rejection_response(&delegated.request, &error);
                return self.respond(delegated, response, turn);
            }
        };
        let deadline = turn.ctx.after(SimDuration::from_millis(timeout_ms.max(0) as u64));
        let mut job = AdminJob {
            delegated,
            response: outcome.response,
            op_batches: VecDeque::new(),
            targets: SortedMap::new(),
            deadline,
        };
        job.plan(image, &outcome.records);
        self.send_next_op_batch(job, turn);
    }

    pub(super) fn resume_admin_job(&mut self, mut job: AdminJob, calls: &[Call], turn: &mut Turn<'_, '_>) {
        let follow_up_ops: Vec<Op> = calls.iter().filter_map(|call| job.handle_result(call)).collect();
        job.op_batches.push_front(follow_up_ops);
        self.send_next_op_batch(job, turn);
    }

    fn send_next_op_batch(&mut self, mut job: AdminJob, turn: &mut Turn<'_, '_>) {
        job.op_batches.retain(|ops| !ops.is_empty());
        match job.op_batches.pop_front() {
            Some(ops) => self.zk_client.send_batch(zk_client::Continuation::Admin(Box::new(job)), ops, turn.ctx),
            None if job.delegated.is_automatic() => self.respond(job.delegated, job.response, turn),
            None => {
                self.delayed_admin_jobs.push(job);
                self.complete_delayed_jobs(turn);
            }
        }
    }

    /// Responds to the requests whose topics have reached their goals, or that have timed out.
    pub(super) fn complete_delayed_jobs(&mut self, turn: &mut Turn<'_, '_>) {
        for mut job in std::mem::take(&mut self.delayed_admin_jobs) {
            job.targets.retain(|topic, target| !target.is_reached(topic, self.broker.metadata_image()));
            if !job.targets.is_empty() && turn.ctx.now() < job.deadline {
                self.delayed_admin_jobs.push(job);
                continue;
            }
            for topic in job.targets.keys() {
                set_topic_error(&mut job.response, topic, &ErrorCode::REQUEST_TIMED_OUT.into());
            }
            self.respond(job.delegated, job.response, turn);
        }
    }
}

/// Validates a request. Returns its records and response, and the client's timeout in ms.
fn validate_request(
    image: &Controller,
    delegated: &Delegated,
    ctx: &mut Ctx<'_>,
) -> Result<(Outcome<ResponseKind>, i32), ApiError> {
    let (request, quota) = (&delegated.request, &mut MutationQuota::default());
    let (outcome, timeout_ms): (Outcome<ResponseKind>, i32) = match &request.body {
        RequestKind::CreateTopics(body) => (create_topics(image, body, ctx).map(Into::into), body.timeout_ms),
        RequestKind::CreatePartitions(body) => {
            (image.create_partitions(body, quota, ctx.rng()).map(Into::into), body.timeout_ms)
        }
        RequestKind::DeleteTopics(body) => {
            let mut outcome = image.delete_topics(body, quota, request.version)?;
            // ZooKeeper mode never sets an error message here.
            for topic in outcome.response.responses.iter_mut() {
                topic.error_message = None;
            }
            (outcome.map(Into::into), body.timeout_ms)
        }
        RequestKind::AlterConfigs(body) => (image.alter_configs(body).map(Into::into), 0),
        RequestKind::IncrementalAlterConfigs(body) => (image.incremental_alter_configs(body).map(Into::into), 0),
        _ => return Err(ErrorCode::INVALID_REQUEST.into()),
    };
    if !outcome.records.iter().all(has_znode) {
        return Err(ApiError::new(
            ErrorCode::INVALID_REQUEST,
            "In ZooKeeper mode only topics and brokers have configs.",
        ));
    }
    Ok((outcome, timeout_ms))
}

fn create_topics(
    image: &Controller,
    request: &CreateTopicsRequest,
    ctx: &mut Ctx<'_>,
) -> Outcome<CreateTopicsResponse> {
    let (broker_count, mut image) = (image.brokers().iter().count(), image.clone());
    // A broker that is down isn't registered anywhere, so a manual assignment can use any broker ID.
    if request.topics.iter().all(|topic| !topic.assignments.is_empty()) {
        let assigned_ids = request.topics.iter().flat_map(|topic| &topic.assignments).flat_map(|it| &it.broker_ids);
        for broker_id in assigned_ids.map(|id| id.0).filter(|id| *id >= 0) {
            image.replay(&RegisterBrokerRecord { broker_id, fenced: false, ..Default::default() }.into(), 0);
        }
    }
    let mut outcome = image.create_topics(request, &mut MutationQuota::default(), ctx.rng());
    for result in
        outcome.response.topics.iter_mut().filter(|it| it.error_code == ErrorCode::INVALID_REPLICATION_FACTOR.0)
    {
        let requested = request
            .topics
            .iter()
            .find(|requested| requested.name == result.name)
            .map(|requested| requested.replication_factor);
        let factor = requested.filter(|factor| *factor != -1).unwrap_or(image.settings.default_replication_factor);
        if factor > 0 {
            let message = format!("Replication factor: {factor} larger than available brokers: {broker_count}.");
            result.error_message = Some(StrBytes::from_string(message));
        }
    }
    outcome
}

fn has_znode(record: &VersionedRecord) -> bool {
    !matches!(&record.record, MetadataRecord::Config(it) if config_entity(it.resource_type, &it.resource_name).is_none())
}

fn config_entity(kind: i8, name: &str) -> Option<Entity> {
    let kind =
        ResourceType::from_value(kind).filter(|kind| matches!(kind, ResourceType::Topic | ResourceType::Broker))?;
    let entity = (kind, name.into());
    // A name that contains a slash would point to a different znode.
    znodes::config_entity(&znodes::config_path(&entity)).filter(|parsed| *parsed == entity)
}

/// Returns the entities whose configs the request needs from ZooKeeper. A broker describes its own configs from memory.
fn config_entities_to_read(body: &RequestKind) -> Vec<Entity> {
    match body {
        RequestKind::DescribeConfigs(body) => {
            let entities = body.resources.iter().filter_map(|it| config_entity(it.resource_type, &it.resource_name));
            entities.filter(|(kind, _)| *kind == ResourceType::Topic).collect()
        }
        RequestKind::AlterConfigs(body) => {
            body.resources.iter().filter_map(|it| config_entity(it.resource_type, &it.resource_name)).collect()
        }
        RequestKind::IncrementalAlterConfigs(body) => {
            body.resources.iter().filter_map(|it| config_entity(it.resource_type, &it.resource_name)).collect()
        }
        _ => Vec::new(),
    }
}

impl AdminJob {
    /// Plans the ZooKeeper operations that apply `records`.
    fn plan(&mut self, before: &Controller, records: &[VersionedRecord]) {
        let mut after = before.clone();
        let (mut created, mut expanded, mut changed) = (SortedSet::new(), SortedSet::new(), SortedSet::new());
        let [mut reads, mut config_writes, mut writes] = [const { Vec::new() }; 3];
        for VersionedRecord { record, .. } in records {
            match record {
                MetadataRecord::Topic(topic) => {
                    // The broker may still have the configs of an earlier topic with the same name.
                    after.replace_configs_of(ResourceType::Topic, &topic.name, &SortedMap::new());
                    created.insert(topic.topic_id);
                }
                MetadataRecord::Partition(partition) if !created.contains(&partition.topic_id) => {
                    expanded.insert(partition.topic_id);
                }
                MetadataRecord::Config(config) if created.is_empty() => {
                    changed.extend(config_entity(config.resource_type, &config.resource_name))
                }
                MetadataRecord::RemoveTopic(removal) => {
                    let name = &before
                        .topics()
                        .by_id(removal.topic_id)
                        .expect("a topic should exist until it is removed")
                        .name;
                    writes.push(create(znodes::child_path(znodes::DELETIONS, name), None));
                    self.targets.insert(name.clone(), TopicTarget::Deleted(removal.topic_id));
                }
                _ => {}
            }
            after.replay(record, 0);
        }
        let write_configs = |entity: &Entity| {
            let data = znodes::encode_configs(after.configs().of(entity.0, &entity.1).unwrap_or(&SortedMap::new()));
            set_data(znodes::config_path(entity), data, ANY_VERSION)
        };
        for topic in created.iter().chain(&expanded).filter_map(|id| after.topics().by_id(*id)) {
            let partitions = topic.partitions.values().map(|it| PartitionRegistration::clone(it)).collect();
            let (assignment, path) =
                (Assignment { topic_id: topic.id, partitions }, znodes::child_path(znodes::TOPICS, &topic.name));
            if created.contains(&topic.id) {
                let paths = [znodes::child_path(znodes::DELETIONS, &topic.name), path.clone()];
                reads.extend(paths.map(|path| Op::Exists { path, watch: false }));
                config_writes.push(write_configs(&(ResourceType::Topic, topic.name.clone())));
                writes.push(create(path, Some(assignment.encode())));
            } else {
                reads.push(get_data(path));
            }
            self.targets.insert(topic.name.clone(), TopicTarget::Assigned(assignment));
        }
        for entity in &changed {
            config_writes.push(write_configs(entity));
            let (path, data) = (
                znodes::child_path(znodes::CONFIG_CHANGES, "config_change_"),
                Some(znodes::encode_config_change(entity)),
            );
            writes.push(Op::Create { path, data, mode: CreateMode::PersistentSequential });
        }
        self.op_batches = [reads, config_writes, writes].into();
    }

    /// Handles a ZooKeeper result and returns the follow-up operation, if any.
    fn handle_result(&mut self, call: &Call) -> Option<Op> {
        let path = call.path();
        let topic = path.rsplit('/').next().unwrap_or_default();
        let exists_error =
            |problem: &str| ApiError::new(ErrorCode::TOPIC_ALREADY_EXISTS, format!("Topic '{topic}' {problem}."));
        match (&call.op, call.error()) {
            (Op::Exists { .. }, None) if path.starts_with(znodes::DELETIONS) => {
                self.fail_topic(topic, &exists_error("is marked for deletion"))
            }
            (Op::Exists { .. }, None) => self.fail_topic(topic, &exists_error("already exists")),
            (Op::Create { .. }, Some(ZkError::NodeExists)) if path.starts_with(znodes::TOPICS) && !call.was_retried => {
                self.fail_topic(topic, &exists_error("already exists"));
            }
            (Op::SetData { data, .. }, Some(ZkError::NoNode)) if znodes::config_entity(path).is_some() => {
                return Some(create(path, data.clone()));
            }
            (Op::SetData { .. }, Some(ZkError::BadVersion)) => return Some(get_data(path)),
            (Op::GetData { .. }, _) => return self.add_partitions(topic, call),
            _ => {}
        }
        None
    }

    /// Returns the write that adds the new partitions to a topic's znode. Existing partitions keep their stored
    /// assignments, because a broker doesn't know about reassignments.
    fn add_partitions(&mut self, topic: &str, call: &Call) -> Option<Op> {
        let Some(TopicTarget::Assigned(wanted)) = self.targets.get(topic) else { return None };
        let stored = Assignment::decode(call.data()).filter(|stored| stored.topic_id == wanted.topic_id);
        let (Some(mut stored), Some((_, stat))) = (stored, call.znode()) else {
            self.fail_topic(topic, &ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into());
            return None;
        };
        let new = wanted.partitions.get(stored.partitions.len()..).filter(|new| !new.is_empty())?;
        stored.partitions.extend_from_slice(new);
        Some(set_data(call.path(), stored.encode(), stat.version))
    }

    /// Fails a topic and cancels its remaining operations. The response reports only the first error.
    fn fail_topic(&mut self, topic: &str, error: &ApiError) {
        if self.targets.remove(topic).is_some() {
            set_topic_error(&mut self.response, topic, error);
            for ops in self.op_batches.iter_mut() {
                ops.retain(|op| op.path().rsplit('/').next() != Some(topic));
            }
        }
    }
}

impl TopicTarget {
    fn is_reached(&self, topic: &str, image: &Controller) -> bool {
        match self {
            Self::Deleted(id) => image.topics().by_id(*id).is_none(),
            Self::Assigned(wanted) => {
                image.topics().by_name(topic).is_some_and(|known| known.partitions.len() >= wanted.partitions.len())
            }
        }
    }
}

/// Replaces a topic's successful result with an error.
fn set_topic_error(response: &mut ResponseKind, topic: &str, api_error: &ApiError) {
    let (error, message) = (api_error.error.0, api_error.message.clone().map(StrBytes::from_string));
    let is_topic = |name: &TopicName| ***name == *topic;
    match response {
        ResponseKind::CreateTopics(body) => {
            for result in body.topics.iter_mut().filter(|result| is_topic(&result.name)) {
                result.error_code = error;
                result.error_message = message.clone();
                result.configs = Some(Vec::new());
                result.topic_id = Uuid::nil();
                result.num_partitions = -1;
                result.replication_factor = -1;
            }
        }
        ResponseKind::CreatePartitions(body) => {
            for result in body.results.iter_mut().filter(|result| is_topic(&result.name)) {
                result.error_code = error;
                result.error_message = message.clone();
            }
        }
        ResponseKind::DeleteTopics(body) => {
            for result in body.responses.iter_mut().filter(|result| result.name.as_ref().is_some_and(is_topic)) {
                result.error_code = error;
            }
        }
        _ => {}
    }
}
