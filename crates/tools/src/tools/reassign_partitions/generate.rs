//! Implements `--generate`, which proposes a plan using the same placement as for new topics.

use super::super::java::{hash_order, hash_set_order, parse_int, split};
use super::super::{COMMAND_FAILED_EXCEPTION, OPERATION_EXCEPTION, future_get, out::Out};
use super::plan::{parse_topics, plan_json};
use super::{ReassignPartitions, describe_topics, duplicates, replicas_by_partition};
use crate::base::{SortedMap, TopicPartition};
use crate::client::admin::{Admin, Step, Throwable};
use crate::cluster::{UsableBroker, place_replicas};
use crate::wire::ErrorCode;

pub(super) fn generate(tool: &ReassignPartitions, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let text = tool.read_file("topics-to-move-json-file")?;
    let brokers = tool.options.value_of("broker-list")?.unwrap_or_default();
    let brokers: Vec<i32> = split(brokers, ',').into_iter().map(parse_int).collect::<Result<_, _>>()?;
    let reject_duplicates = |label: &str, list: Vec<String>| {
        let message = format!("{label} contains duplicate entries: [{}]", list.join(", "));
        if list.is_empty() { Ok(()) } else { Err(Throwable::new(COMMAND_FAILED_EXCEPTION, message)) }
    };
    reject_duplicates("Broker list", duplicates(&brokers).iter().map(i32::to_string).collect())?;
    let topics = parse_topics(text)?;
    reject_duplicates("List of topics to reassign", duplicates(&topics))?;
    let current = replicas_by_partition(&describe_topics(&topics.into_iter().collect(), admin)?);
    let usable = usable_brokers(&brokers, !tool.options.has("disable-rack-aware"), admin)?;
    let proposed = propose(&current, &usable, admin)?;
    out.line(format_args!("Current partition replica assignment\n{}\n", plan_json(&current)));
    out.line(format_args!("Proposed partition reassignment configuration\n{}", plan_json(&proposed)));
    Ok(())
}

/// Returns the listed brokers that exist in the cluster (`getBrokerMetadata`).
fn usable_brokers(brokers: &[i32], with_racks: bool, admin: &mut Admin<'_, '_>) -> Step<Vec<UsableBroker>> {
    let nodes = future_get(admin.describe_cluster(false))?.nodes.into_iter().filter(|node| brokers.contains(&node.id));
    let usable = |node: crate::client::admin::ClusterNode| {
        let rack = node.rack.filter(|_| with_racks).map(Into::into);
        UsableBroker { id: node.id, rack, fenced: false }
    };
    let found: Vec<UsableBroker> = nodes.map(usable).collect();
    let rackless = found.iter().filter(|broker| broker.rack.is_none()).count();
    if with_racks && rackless != 0 && rackless != found.len() {
        let message = "Not all brokers have rack information. Add --disable-rack-aware in command line to make replica \
                       assignment without rack information.";
        return Err(Throwable::new(OPERATION_EXCEPTION, message).into());
    }
    Ok(found)
}

/// Places every topic from scratch (`calculateAssignment`). A topic's replication factor comes from the first of its
/// partitions that the tool visits.
fn propose(
    current: &SortedMap<TopicPartition, Vec<i32>>,
    brokers: &[UsableBroker],
    admin: &mut Admin<'_, '_>,
) -> Step<SortedMap<TopicPartition, Vec<i32>>> {
    let entries = hash_order(current.iter().map(|(tp, replicas)| (tp.clone(), replicas.len())).collect());
    let mut proposed = SortedMap::new();
    for topic in hash_set_order(entries.iter().map(|(tp, _)| tp.topic.to_string())) {
        let mut partitions = entries.iter().filter(|(tp, _)| *tp.topic == *topic);
        let factor = partitions.next().map_or(0, |(_, factor)| *factor);
        let count = partitions.count() + 1;
        let placed = place_replicas(brokers.iter().cloned(), count, factor as i16, admin.rng());
        let placed = placed.map_err(|reason| Throwable::of(ErrorCode::INVALID_REPLICATION_FACTOR, Some(&reason)))?;
        let numbered = placed.into_iter().enumerate();
        proposed
            .extend(numbered.map(|(index, replicas)| (TopicPartition::new(topic.as_str(), index as i32), replicas)));
    }
    Ok(proposed)
}
