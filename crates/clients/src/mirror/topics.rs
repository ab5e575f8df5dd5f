//! Selects the topics to mirror, and creates their mirror topics on the target.

use super::{Flow, heartbeat};
use crate::base::SortedSet;
use crate::client::admin::{Admin, ConfigChange, ConfigEntry, ConfigResource, NewTopic, Step};

/// The maximum number of partitions per DescribeTopicPartitions response.
const PARTITION_LIMIT: i32 = 2_000;

/// `config.properties.exclude`: the configs that aren't copied to a mirror topic.
const EXCLUDED_CONFIGS: [&str; 6] = [
    "follower.replication.throttled.replicas",
    "leader.replication.throttled.replicas",
    "message.timestamp.difference.max.ms",
    "message.timestamp.type",
    "min.insync.replicas",
    "unclean.leader.election.enable",
];

/// A source topic that is mirrored.
#[derive(Clone, Debug)]
pub(super) struct SourceTopic {
    pub(super) name: String,
    pub(super) partitions: i32,
    configs: Vec<(String, String)>,
}

/// Returns whether a topic is `heartbeats` or a mirror of it.
pub(super) fn is_heartbeats(topic: &str) -> bool {
    topic.rsplit('.').next() == Some(heartbeat::TOPIC)
}

fn is_mirrored(flow: &Flow, topic: &str) -> bool {
    let is_mm2_internal =
        topic.ends_with(".checkpoints.internal") || topic.starts_with("mm2") && topic.ends_with(".internal");
    let is_internal = is_mm2_internal || topic.starts_with("__") || topic.starts_with('.');
    // A topic's prefixes show where it came from. Never mirror it back there.
    let is_cycle = topic.rsplit('.').skip(1).any(|alias| alias == flow.target.alias);
    (flow.config.topics.is_match(topic) || is_heartbeats(topic)) && !is_internal && !is_cycle
}

/// Lists the source topics to mirror.
pub(super) fn find_source_topics(admin: &mut Admin<'_, '_>, flow: &Flow) -> Step<Vec<SourceTopic>> {
    let names = admin.list_topics(false)?.into_iter().map(|topic| topic.name);
    let names: SortedSet<String> = names.filter(|name| is_mirrored(flow, name)).collect();
    if names.is_empty() {
        return Ok(Vec::new());
    }
    let topics = admin.describe_all_topics(&names, PARTITION_LIMIT)?;
    let resources: Vec<_> =
        topics.iter().map(|topic| ConfigResource::new(ConfigResource::TOPIC, &topic.name)).collect();
    let is_copied =
        |entry: &ConfigEntry| entry.source == ConfigEntry::TOPIC_CONFIG && !EXCLUDED_CONFIGS.contains(&&*entry.name);
    let mut found = Vec::new();
    for (topic, configs) in topics.into_iter().zip(admin.describe_configs(&resources, false, None)?) {
        let configs = configs?.into_iter().filter(is_copied).filter_map(|it| Some((it.name, it.value?))).collect();
        found.push(SourceTopic { name: topic.name, partitions: topic.partitions.len() as i32, configs });
    }
    Ok(found)
}

/// Creates the mirror topics on the target. Existing ones get the source's new partitions and configs.
pub(super) fn create_mirror_topics(admin: &mut Admin<'_, '_>, flow: &Flow, topics: &[SourceTopic]) -> Step<()> {
    let listed = admin.list_topics(false)?;
    for topic in topics {
        let name = flow.remote_topic(&topic.name);
        if listed.iter().any(|listed| listed.name == name) {
            update_mirror_topic(admin, name, topic)?;
            continue;
        }
        admin.create_topic(&NewTopic {
            name,
            partitions: Some(topic.partitions),
            replication_factor: Some(flow.config.replication_factor.for_brokers(flow.target.brokers)),
            assignments: Vec::new(),
            configs: topic.configs.clone(),
        })?;
    }
    Ok(())
}

fn update_mirror_topic(admin: &mut Admin<'_, '_>, name: String, topic: &SourceTopic) -> Step<()> {
    let resource = ConfigResource::new(ConfigResource::TOPIC, &name);
    let described = admin.describe_all_topics(&SortedSet::from([name.clone()]), PARTITION_LIMIT)?;
    if described.iter().any(|mirror| (mirror.partitions.len() as i32) < topic.partitions) {
        admin.create_partitions(&[(name, topic.partitions, None)])?;
    }
    let changes: Vec<_> = topic.configs.iter().cloned().map(|(name, value)| ConfigChange::Set(name, value)).collect();
    if changes.is_empty() { Ok(()) } else { admin.incremental_alter_all(&[(resource, changes)], None) }
}
