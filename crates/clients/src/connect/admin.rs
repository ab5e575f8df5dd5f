//! A Connect worker's admin operations. Each operation gets its own admin client.

use crate::base::{Endpoint, SimTime, SortedMap, TopicPartition};
use crate::client::admin::{Admin, AdminClient, AdminConfig, NewTopic, Step, Stop, caught};
use crate::client::storage_topics::cleanup_policy;
use crate::machine::{Ctx, Input};
use crate::wire::ErrorCode;

/// The ListOffsets timestamp for the end of a log.
const LATEST_TIMESTAMP: i64 = -1;

#[derive(Clone, Debug)]
pub(super) enum AdminOperation {
    /// Creates any missing topics and fetches the cluster ID. If a topic should have configs but already exists, also
    /// fetches its `cleanup.policy`.
    CreateTopics(Vec<NewTopic>),
    EndOffsets(Vec<String>),
    GroupOffsets(String),
    DeleteGroup(String),
}

/// The result of an `AdminOperation`.
#[derive(Debug, Default)]
pub(super) struct AdminOperationResult {
    pub(super) cluster_id: Option<String>,
    /// Topic names and their cleanup policies.
    pub(super) policies: Vec<(String, String)>,
    pub(super) offsets: Vec<(TopicPartition, i64)>,
}

/// An `AdminOperation` in progress.
#[derive(Clone, Debug)]
pub(super) struct AdminCall {
    client: Box<AdminClient>,
    operation: AdminOperation,
}

impl AdminCall {
    pub(super) fn new(client_id: &str, bootstrap: &[Endpoint], operation: AdminOperation) -> Self {
        Self { client: Box::new(AdminClient::new(AdminConfig::new(client_id, bootstrap.to_vec()))), operation }
    }

    /// Handles any of the process's inputs.
    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        if input.connection().is_none_or(|conn| self.client.owns(conn)) {
            self.client.handle(input.clone(), ctx);
        }
    }

    /// Advances the operation, and returns its result once it completes.
    pub(super) fn drive(&mut self, ctx: &mut Ctx<'_>) -> Option<Result<AdminOperationResult, String>> {
        while self.client.has_completed_step() {
            let result = match self.client.run_program(ctx, |admin| run(&self.operation, admin)) {
                Ok(result) => Ok(result),
                Err(Stop::Failed(thrown)) => Err(format!("{}: {}", thrown.class(), thrown.message())),
                Err(Stop::Pending | Stop::Exit(_)) => continue,
            };
            self.close(ctx);
            return Some(result);
        }
        None
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.client.close(ctx);
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.client.next_deadline()
    }
}

fn run(operation: &AdminOperation, admin: &mut Admin<'_, '_>) -> Step<AdminOperationResult> {
    let mut output = AdminOperationResult::default();
    match operation {
        AdminOperation::CreateTopics(topics) => {
            for topic in topics {
                match caught(admin.create_topic(topic))? {
                    Err(thrown) if !thrown.is(ErrorCode::TOPIC_ALREADY_EXISTS) => return Err(thrown.into()),
                    Err(_) if !topic.configs.is_empty() => {
                        output.policies.extend(cleanup_policy(&topic.name, admin)?.map(|it| (topic.name.clone(), it)));
                    }
                    _ => {}
                }
            }
            output.cluster_id = admin.describe_cluster(false)?.cluster_id;
        }
        AdminOperation::EndOffsets(topics) => {
            let mut wanted = SortedMap::new();
            for topic in admin.describe_all_topics(&topics.iter().cloned().collect(), 2_000)? {
                for partition in &topic.partitions {
                    wanted.insert(TopicPartition::new(topic.name.as_str(), partition.partition), LATEST_TIMESTAMP);
                }
            }
            for (partition, listed) in admin.list_offsets(&wanted, None)? {
                output.offsets.push((partition, listed?.offset));
            }
        }
        AdminOperation::GroupOffsets(group) => {
            let committed = admin.list_consumer_group_offsets(group, None)?.into_iter();
            output.offsets = committed.filter_map(|(partition, it)| Some((partition, it?.offset))).collect();
        }
        AdminOperation::DeleteGroup(group) => {
            for (_, result) in admin.delete_consumer_groups(std::slice::from_ref(group), None)? {
                result.or_else(|thrown| if thrown.is(ErrorCode::GROUP_ID_NOT_FOUND) { Ok(()) } else { Err(thrown) })?;
            }
        }
    }
    Ok(output)
}

pub(super) fn new_topic(name: &str, partitions: i32, replication_factor: i32, configs: &[(&str, &str)]) -> NewTopic {
    NewTopic {
        name: name.into(),
        partitions: Some(partitions).filter(|partitions| *partitions != -1),
        replication_factor: i16::try_from(replication_factor).ok().filter(|replicas| *replicas != -1),
        assignments: Vec::new(),
        configs: configs.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect(),
    }
}
