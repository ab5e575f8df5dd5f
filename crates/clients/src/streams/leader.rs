//! The group leader's work between JoinGroup and SyncGroup (`StreamsPartitionAssignor`): creating the internal topics,
//! fetching the changelog end offsets, and assigning tasks.

use super::assignor::{self, Client, Limits};
use super::protocol::{ASSIGNMENT_ERROR, AssignmentInfo, MISSING_SOURCE_TOPIC, NEVER, RUNNING, SubscriptionInfo};
use super::topology::{StoreSpec, Topology};
use super::{StreamsConfig, TaskId};
use crate::base::{Sort, SortedMap, SortedSet, TopicPartition};
use crate::client::admin::{Admin, NewTopic, Step, Stop, Throwable, caught};
use crate::client::assignor::Member;
use crate::wire::ErrorCode;
use crate::wire::consumer_protocol::Assignment;
use std::sync::Arc;
use uuid::Uuid;

/// `windowstore.changelog.additional.retention.ms`: one day.
const WINDOW_RETENTION_MS: u64 = 86_400_000;

/// `max.request.partition.size.limit`.
const PARTITION_LIMIT: i32 = 2_000;

/// The ListOffsets timestamp for the end of a log.
const LATEST_TIMESTAMP: i64 = -1;

/// Changelog end offsets.
pub(super) type ChangelogEndOffsets = SortedMap<TopicPartition, i64>;

/// An assignment failure: the error code sent to all members, and the reason.
pub(super) type AssignmentFailure = (i32, String);

/// Derives each sub-topology's task count from the partition counts of the existing topics.
pub(super) fn task_counts(
    topology: &Topology,
    partitions: &SortedMap<Arc<str>, i32>,
) -> Result<Vec<i32>, AssignmentFailure> {
    let partition_count = |topic: &Arc<str>| partitions.get(topic).copied().unwrap_or(0);
    if let Some(topic) = topology.sources().find(|topic| partition_count(topic) == 0) {
        return Err((MISSING_SOURCE_TOPIC, format!("Missing source topics: [{topic}]")));
    }
    let mut counts: Vec<i32> = Vec::new();
    for subtopology in &topology.subtopologies {
        // A repartition topic is sized to match the tables that it's joined with.
        let copartitioned: Vec<&Arc<str>> =
            subtopology.inputs().filter(|topic| counts.is_empty() || **topic != subtopology.source).collect();
        if copartitioned.iter().any(|topic| partition_count(topic) != partition_count(copartitioned[0])) {
            let described: Vec<String> =
                copartitioned.iter().map(|topic| format!("{topic}={}", partition_count(topic))).collect();
            return Err((ASSIGNMENT_ERROR, format!("Topics not co-partitioned: [{{{}}}]", described.join(", "))));
        }
        counts.push(copartitioned.first().map(|topic| partition_count(topic)).or(counts.last().copied()).unwrap_or(0));
    }
    Ok(counts)
}

/// Creates any missing internal topics, and returns the end offsets of the existing changelogs.
pub(super) fn prepare_internal_topics(
    admin: &mut Admin<'_, '_>,
    config: &StreamsConfig,
    counts: &[i32],
) -> Step<ChangelogEndOffsets> {
    let wanted = internal_topics(config, counts);
    let names: SortedSet<String> = wanted.iter().map(|topic| topic.name.clone()).collect();
    let described = admin.describe_topics(&names, PARTITION_LIMIT)?;
    let is_changelog = |name: &str| {
        let mut stores = config.topology.subtopologies.iter().flat_map(|subtopology| &subtopology.stores);
        stores.any(|store| *store.changelog == *name)
    };
    let mut changelogs = Vec::new();
    for topic in &wanted {
        let expected = topic.partitions.unwrap_or(0);
        match described.iter().find(|(name, _)| *name == topic.name).map(|(_, found)| found) {
            Some(Ok(found)) if found.partitions.len() != expected as usize => {
                let (name, actual) = (&topic.name, found.partitions.len());
                let message = format!(
                    "Existing internal topic {name} has invalid partitions: expected: {expected}; actual: {actual}"
                );
                return Err(Throwable::new("org.apache.kafka.streams.errors.StreamsException", message).into());
            }
            Some(Ok(_)) if is_changelog(&topic.name) => {
                changelogs.extend((0..expected).map(|partition| TopicPartition::new(&*topic.name, partition)));
            }
            Some(Ok(_)) => {}
            Some(Err(error)) if !error.is(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) => return Err(error.clone().into()),
            _ => match caught(admin.create_topic(topic))? {
                Err(error) if !error.is(ErrorCode::TOPIC_ALREADY_EXISTS) => return Err(error.into()),
                _ => {}
            },
        }
    }
    // Treat a changelog without a leader as empty, so that it doesn't block the other tasks.
    Ok(caught(changelog_end_offsets(admin, &changelogs))?.unwrap_or_default())
}

/// Fetches changelog end offsets. They include open transactions, because restoration must wait for those to complete.
pub(super) fn changelog_end_offsets(
    admin: &mut Admin<'_, '_>,
    changelogs: &[TopicPartition],
) -> Step<ChangelogEndOffsets> {
    if changelogs.is_empty() {
        return Ok(ChangelogEndOffsets::new());
    }
    let listed = admin.list_offsets(&changelogs.iter().map(|tp| (tp.clone(), LATEST_TIMESTAMP)).collect(), None)?;
    listed.into_iter().map(|(tp, end)| Ok((tp, end.map_err(Stop::from)?.offset))).collect()
}

/// Returns the repartition topics, followed by the changelogs.
fn internal_topics(config: &StreamsConfig, counts: &[i32]) -> Vec<NewTopic> {
    let topic = |name: &str, partitions: i32, defaults: &[(&str, &str)]| {
        let defaults = [("message.timestamp.type", "CreateTime")].iter().chain(defaults);
        let mut configs: SortedMap<String, String> =
            defaults.map(|(name, value)| ((*name).into(), (*value).into())).collect();
        for (name, value) in config.topic.iter() {
            configs.insert(name.clone(), value.clone());
        }
        NewTopic {
            name: name.into(),
            partitions: Some(partitions),
            replication_factor: config.replication_factor,
            assignments: Vec::new(),
            configs: configs.into_iter().collect(),
        }
    };
    let changelog = |store: &StoreSpec, partitions: i32| match store.window {
        None => topic(&store.changelog, partitions, &[("cleanup.policy", "compact")]),
        Some(window) => {
            let retention = (window.size.as_millis() + window.grace.as_millis() + WINDOW_RETENTION_MS).to_string();
            topic(&store.changelog, partitions, &[("cleanup.policy", "compact,delete"), ("retention.ms", &retention)])
        }
    };
    let subtopologies = || config.topology.subtopologies.iter().zip(counts.iter().copied());
    let repartition_configs = [("cleanup.policy", "delete"), ("segment.bytes", "52428800"), ("retention.ms", "-1")];
    let mut topics: Vec<NewTopic> =
        subtopologies().skip(1).map(|(sub, count)| topic(&sub.source, count, &repartition_configs)).collect();
    for (subtopology, count) in subtopologies() {
        topics.extend(subtopology.stores.iter().map(|store| changelog(store, count)));
    }
    topics
}

/// Gives every member an empty assignment with the same error code.
pub(super) fn error_assignments(members: &[Member], error: i32) -> Vec<(Arc<str>, Assignment)> {
    let assignment = Assignment { partitions: Vec::new(), user_data: Some(AssignmentInfo::failed(error).encode()) };
    members.iter().map(|member| (member.id.clone(), assignment.clone())).collect()
}

/// The leader's view of a group and its topics.
pub(super) struct Group<'a> {
    pub(super) config: &'a StreamsConfig,
    pub(super) members: &'a [Member],
    pub(super) task_counts: &'a [i32],
    pub(super) end_offsets: &'a ChangelogEndOffsets,
}

impl Group<'_> {
    /// Computes each member's assignment. If a probing rebalance is needed, the leader's process is told to trigger it.
    pub(super) fn assign(&self, leader: Uuid, now_ms: i64) -> Result<Vec<(Arc<str>, Assignment)>, AssignmentFailure> {
        let with_info = |member| Some((member, subscription_info(member)?));
        let members: Option<Vec<(&Member, SubscriptionInfo)>> = self.members.iter().map(with_info).collect();
        let mut members = members.ok_or((ASSIGNMENT_ERROR, "a member's subscription cannot be read".to_owned()))?;
        // Java compares the two halves of a UUID as signed numbers.
        members.order_by_key(|(_, info)| (info.process.as_u64_pair().0 as i64, info.process.as_u64_pair().1 as i64));
        let tasks = self
            .task_counts
            .iter()
            .enumerate()
            .flat_map(|(subtopology, count)| (0..*count).map(move |partition| TaskId { subtopology, partition }));
        let (stateless, stateful): (Vec<_>, Vec<_>) = tasks.partition(|task| self.stores(*task).is_empty());
        let client = |(_, info): &(&Member, SubscriptionInfo)| Client {
            lags: stateful.iter().map(|task| (*task, self.lag(*task, info))).collect(),
            ..Client::default()
        };
        let mut clients: Vec<Client> = members.iter().map(client).collect();
        let limits = Limits {
            standbys: self.config.num_standby_replicas,
            acceptable_lag: self.config.acceptable_recovery_lag,
            warmups: self.config.max_warmup_replicas,
        };
        let needs_probing = assignor::assign(&mut clients, &stateful, &stateless, limits);
        let probe_ms = now_ms + self.config.probing_rebalance_interval.as_millis() as i64;
        let assignment = |((member, info), client): (&(&Member, SubscriptionInfo), Client)| {
            let next_rebalance_ms = if needs_probing && info.process == leader { probe_ms } else { NEVER };
            (member.id.clone(), self.assignment(member, info, client, next_rebalance_ms))
        };
        Ok(members.iter().zip(clients).map(assignment).collect())
    }

    fn stores(&self, task: TaskId) -> &[StoreSpec] {
        &self.config.topology.subtopologies[task.subtopology].stores
    }

    fn partitions(&self, task: TaskId) -> Vec<TopicPartition> {
        let topics = self.config.topology.subtopologies[task.subtopology].inputs();
        topics.map(|topic| TopicPartition::new(topic.clone(), task.partition)).collect()
    }

    fn lag(&self, task: TaskId, info: &SubscriptionInfo) -> i64 {
        let end =
            |store: &StoreSpec| self.end_offsets.get(&TopicPartition::new(store.changelog.clone(), task.partition));
        let end: i64 = self.stores(task).iter().filter_map(end).sum();
        match info.offset_sums.get(&task).copied().unwrap_or(0) {
            RUNNING => RUNNING,
            // State that is ahead of its changelog is unusable.
            sum if !(0..=end).contains(&sum) => end,
            sum => end - sum,
        }
    }

    /// Builds one member's assignment. A task that another member still owns is withheld, and the new owner rejoins
    /// immediately to get it.
    fn assignment(&self, member: &Member, info: &SubscriptionInfo, mut client: Client, next_ms: i64) -> Assignment {
        let is_owned_by_other = |tp: &TopicPartition| {
            let owns = |member: &Member| member.subscription.owned_partitions.contains(tp);
            self.members.iter().any(|other| other.id != member.id && owns(other))
        };
        let (mut active, mut next_rebalance_ms) = (Vec::new(), next_ms);
        for task in client.active.iter().copied() {
            let partitions = self.partitions(task);
            if !partitions.iter().any(is_owned_by_other) {
                active.extend(partitions.into_iter().map(|tp| (tp, task)));
                continue;
            }
            next_rebalance_ms = 0;
            if info.offset_sums.contains_key(&task) {
                client.standby.insert(task);
            }
        }
        active.order();
        let (partitions, active) = active.into_iter().unzip();
        let standby = client.standby.iter().map(|task| (*task, self.partitions(*task))).collect();
        let info = AssignmentInfo { active, standby, error: 0, next_rebalance_ms };
        Assignment { partitions, user_data: Some(info.encode()) }
    }
}

fn subscription_info(member: &Member) -> Option<SubscriptionInfo> {
    SubscriptionInfo::decode(member.subscription.user_data.as_ref()?)
}
