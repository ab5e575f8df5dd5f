//! Implements `kafka-topics.sh --describe`.

use super::super::java::{JavaHash, hash_order, hash_order_sized};
use super::super::out::Out;
use super::{PARTITION_LIMIT, Topics, ensure_exists, matching_topics};
use crate::base::{SortedMap, SortedSet, TopicPartition, uuid_from_text, uuid_text};
use crate::client::admin::{
    Admin, ConfigEntry, ConfigResource, Reassignment, Step, Throwable, TopicDescription, TopicPartitionInfo, caught,
};
use crate::wire::ErrorCode;
use std::fmt::Write;
use uuid::Uuid;

/// Options that filter the partitions. With none of them, all partitions are printed.
const PARTITION_FILTERS: [&str; 4] =
    ["unavailable-partitions", "under-replicated-partitions", "under-min-isr-partitions", "at-min-isr-partitions"];

pub(super) fn describe(tool: &Topics, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let options = &tool.options;
    let has_name_and_id = options.has("if-exists") && options.has("topic") && options.has("topic-id");
    if has_name_and_id {
        let prefix = "Only topic id will be used when both --topic and --topic-id are specified";
        out.line(format_args!("{prefix} and topicId is not Uuid.ZERO_UUID"));
    }
    let topics = topics_to_describe(tool, admin)?;
    let resources: Vec<ConfigResource> =
        topics.iter().map(|topic| ConfigResource::new(ConfigResource::TOPIC, &topic.name)).collect();
    let configs = admin.describe_configs(&resources, false, None)?;
    let live_brokers: SortedSet<i32> = admin.describe_cluster(false)?.nodes.iter().map(|node| node.id).collect();
    let reassignments = list_reassignments(&topics, admin)?;
    for (topic, configs) in topics.iter().zip(configs) {
        let configs = in_hash_order(configs?);
        let report = TopicReport { topic, configs, live_brokers: &live_brokers, reassignments: &reassignments };
        report.print(tool, out)?;
    }
    Ok(())
}

/// Sorts configs in the order of `Config.entries()`.
fn in_hash_order(configs: Vec<ConfigEntry>) -> Vec<ConfigEntry> {
    let by_name = configs.into_iter().map(|config| (config.name.clone(), config)).collect();
    hash_order(by_name).into_iter().map(|(_, config)| config).collect()
}

/// Returns the topics to describe, in the iteration order of Java's maps.
fn topics_to_describe(tool: &Topics, admin: &mut Admin<'_, '_>) -> Step<Vec<TopicDescription>> {
    let options = &tool.options;
    let by_id = match options.value_of("topic-id")? {
        Some(text) => {
            Some(uuid_from_text(text).map_err(|message| Throwable::new(Throwable::ILLEGAL_ARGUMENT, message))?)
        }
        None => None,
    };
    if let Some(id) = by_id.filter(|id| !id.is_nil()) {
        let listed = admin.list_topics(!options.has("exclude-internal"))?;
        if !listed.iter().any(|topic| topic.id == id) {
            if options.has("if-exists") {
                return Ok(Vec::new());
            }
            let message = format!("TopicId '{}' does not exist as expected", uuid_text(id));
            return Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message).into());
        }
        return Ok(vec![admin.describe_topic_by_id(id)?]);
    }
    let names = matching_topics(options, admin)?;
    ensure_exists(options, &names)?;
    let limit = options.int("partition-size-limit-per-response")?.unwrap_or(PARTITION_LIMIT);
    let described = admin.describe_all_topics(&names.iter().cloned().collect(), limit)?;
    let by_name = described.into_iter().map(|topic| (topic.name.clone(), topic)).collect();
    Ok(in_map_order(by_name).into_iter().map(|(_, topic)| topic).collect())
}

/// Sorts entries like `allTopicNames()`, which fills a presized map, copies it, and then fills another one.
fn in_map_order<K: JavaHash, V>(by_name: Vec<(K, V)>) -> Vec<(K, V)> {
    let count = by_name.len();
    let futures = hash_order_sized(by_name, count);
    let copied = hash_order_sized(futures, count * 4 / 3 + 1);
    hash_order_sized(copied, count)
}

/// Returns the reassignments in progress, or none if the request is unsupported or unauthorized.
fn list_reassignments(
    topics: &[TopicDescription],
    admin: &mut Admin<'_, '_>,
) -> Step<SortedMap<TopicPartition, Reassignment>> {
    let partitions_of = |topic: &TopicDescription| {
        let name = topic.name.clone();
        topic.partitions.iter().map(move |p| TopicPartition::new(name.as_str(), p.partition)).collect::<Vec<_>>()
    };
    let partitions: Vec<TopicPartition> = topics.iter().flat_map(partitions_of).collect();
    match caught(admin.list_partition_reassignments(Some(&partitions)))? {
        Ok(reassignments) => Ok(reassignments),
        Err(error) if error.is(ErrorCode::UNSUPPORTED_VERSION) || error.is(ErrorCode::CLUSTER_AUTHORIZATION_FAILED) => {
            Ok(SortedMap::new())
        }
        Err(error) => Err(Throwable::around(Throwable::RUNTIME, Throwable::around(Throwable::EXECUTION, error)).into()),
    }
}

struct TopicReport<'a> {
    topic: &'a TopicDescription,
    configs: Vec<ConfigEntry>,
    live_brokers: &'a SortedSet<i32>,
    reassignments: &'a SortedMap<TopicPartition, Reassignment>,
}

impl TopicReport<'_> {
    fn print(&self, tool: &Topics, out: &mut Out) -> Result<(), Throwable> {
        let options = &tool.options;
        let is_unfiltered = !PARTITION_FILTERS.iter().any(|filter| options.has(filter));
        let has_overrides = self.configs.iter().any(|config| !config.is_default());
        if is_unfiltered && (!options.has("topics-with-overrides") || has_overrides) {
            let first = self.topic.partitions.first();
            let factor = first.map_or(0, |p| replication_factor(p, self.reassignment(p)));
            out.line(topic_line(&self.topic.name, self.topic.id, self.topic.partitions.len(), factor, &self.configs));
        }
        if options.has("topics-with-overrides") {
            return Ok(());
        }
        for partition in &self.topic.partitions {
            if is_unfiltered || self.matches_filter(partition, tool)? {
                out.line(partition_line(&self.topic.name, partition, self.reassignment(partition)));
            }
        }
        Ok(())
    }

    fn reassignment(&self, partition: &TopicPartitionInfo) -> Option<&Reassignment> {
        self.reassignments.get(&TopicPartition::new(self.topic.name.as_str(), partition.partition))
    }

    fn matches_filter(&self, partition: &TopicPartitionInfo, tool: &Topics) -> Result<bool, Throwable> {
        let has = |filter: &str| tool.options.has(filter);
        let missing = replication_factor(partition, self.reassignment(partition)) as i64 - partition.isr.len() as i64;
        let report_under_replicated = has("under-replicated-partitions") && missing > 0;
        let is_unavailable = partition.leader.is_none_or(|leader| !self.live_brokers.contains(&leader));
        if report_under_replicated || (has("unavailable-partitions") && is_unavailable) {
            return Ok(true);
        }
        let report_under_min_isr = has("under-min-isr-partitions");
        if report_under_min_isr && partition.leader.is_none() {
            return Ok(true);
        }
        if !report_under_min_isr && !has("at-min-isr-partitions") {
            return Ok(false);
        }
        let min_isr = self.min_isr()?;
        Ok((report_under_min_isr && partition.isr.len() < min_isr)
            || (has("at-min-isr-partitions") && partition.isr.len() == min_isr))
    }

    fn min_isr(&self) -> Result<usize, Throwable> {
        let config = self.configs.iter().find(|config| config.name == "min.insync.replicas");
        let value = config.and_then(|config| config.value.as_deref()).unwrap_or("null");
        Ok(super::super::java::parse_int(value)?.max(0) as usize)
    }
}

/// Returns a partition's replication factor, not counting replicas that a reassignment is adding.
fn replication_factor(partition: &TopicPartitionInfo, reassignment: Option<&Reassignment>) -> usize {
    match reassignment {
        Some(r) if partition.replicas.iter().any(|id| r.adding.contains(id) || r.removing.contains(id)) => {
            r.replicas.len() - r.adding.len()
        }
        _ => partition.replicas.len(),
    }
}

/// `TopicDescription.printDescription`.
fn topic_line(name: &str, id: Uuid, partitions: usize, factor: usize, configs: &[ConfigEntry]) -> String {
    let id = if id.is_nil() { String::new() } else { format!("\tTopicId: {}", uuid_text(id)) };
    // `Config` stores its entries in a `HashMap`.
    let all = hash_order(configs.iter().map(|config| (config.name.clone(), config)).collect());
    let overrides = all.into_iter().map(|(_, config)| config).filter(|config| !config.is_default());
    let configs: Vec<String> =
        overrides.map(|config| format!("{}={}", config.name, config.value.as_deref().unwrap_or("null"))).collect();
    let counts = format!("PartitionCount: {partitions}\tReplicationFactor: {factor}");
    format!("Topic: {name}{id}\t{counts}\tConfigs: {}", configs.join(","))
}

/// `PartitionDescription.printDescription`.
fn partition_line(topic: &str, partition: &TopicPartitionInfo, reassignment: Option<&Reassignment>) -> String {
    let ids = |ids: &[i32]| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",");
    let leader = partition.leader.map_or("none".to_owned(), |leader| leader.to_string());
    let mut line = format!("\tTopic: {topic}\tPartition: {}\tLeader: {leader}", partition.partition);
    let _ = write!(line, "\tReplicas: {}\tIsr: {}", ids(&partition.replicas), ids(&partition.isr));
    if let Some(r) = reassignment {
        let _ = write!(line, "\tAdding Replicas: {}\tRemoving Replicas: {}", ids(&r.adding), ids(&r.removing));
    }
    let ids_if_known = |list: &Option<Vec<i32>>| list.as_deref().map_or("N/A".to_owned(), ids);
    let _ = write!(
        line,
        "\tElr: {}\tLastKnownElr: {}",
        ids_if_known(&partition.elr),
        ids_if_known(&partition.last_known_elr)
    );
    line
}
