//! Implements `kafka-topics.sh --create` and `--alter`.

use super::super::java::{hash_order, hash_set_order, parse_int, split};
use super::super::options::Options;
use super::super::out::Out;
use super::super::{COMMAND_FAILED_EXCEPTION, OPERATION_EXCEPTION};
use super::{PARTITION_LIMIT, ensure_exists, matching_topics};
use crate::base::Sort;
use crate::client::admin::{Admin, NewTopic, Step, Throwable, caught};
use crate::cluster::config_defs::{topic_config, topic_configs_as_checked};
use crate::wire::ErrorCode;

const COLLISION_WARNING: &str = "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') \
                         could collide. To avoid issues it is best to use either, but not both.";

/// The topic settings from the options (`CommandTopicPartition`).
struct TopicOptions {
    topic: String,
    partitions: Option<i32>,
    replication_factor: Option<i32>,
    assignments: Vec<Vec<i32>>,
    configs: Vec<(String, String)>,
}

fn parse_topic_options(options: &Options) -> Result<TopicOptions, Throwable> {
    Ok(TopicOptions {
        topic: options.value_of("topic")?.unwrap_or_default().to_owned(),
        partitions: options.int("partitions")?,
        replication_factor: options.int("replication-factor")?,
        assignments: match options.value_of("replica-assignment")? {
            Some(text) if !text.is_empty() => parse_replica_assignment(text)?,
            _ => Vec::new(),
        },
        configs: parse_topic_configs(options)?,
    })
}

pub(super) fn create(options: &Options, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let requested = parse_topic_options(options)?;
    if requested.topic.contains(['.', '_']) {
        out.line(COLLISION_WARNING);
    }
    let reject = |message: &str| Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message).into());
    let replication_factor = match requested.replication_factor.map(i16::try_from) {
        None => None,
        Some(Ok(factor @ 1..)) => Some(factor),
        _ => return reject("The replication factor must be between 1 and 32767 inclusive"),
    };
    if requested.partitions.is_some_and(|count| count < 1) {
        return reject("The partitions must be greater than 0");
    }
    let topic = NewTopic {
        name: requested.topic,
        partitions: requested.partitions,
        replication_factor,
        assignments: requested.assignments,
        configs: requested.configs,
    };
    match caught(admin.create_topic(&topic))? {
        Ok(()) => out.line(format_args!("Created topic {}.", topic.name)),
        Err(thrown) if thrown.is(ErrorCode::TOPIC_ALREADY_EXISTS) && options.has("if-not-exists") => {}
        Err(thrown) => return Err(thrown.into()),
    }
    Ok(())
}

pub(super) fn alter(options: &Options, admin: &mut Admin<'_, '_>) -> Step<()> {
    let requested = parse_topic_options(options)?;
    let names = matching_topics(options, admin)?;
    ensure_exists(options, &names)?;
    if names.is_empty() {
        return Ok(());
    }
    let described = admin.describe_topics(&names.iter().cloned().collect(), PARTITION_LIMIT)?;
    let count = requested.partitions.expect("--alter needs --partitions");
    let mut new_partitions = Vec::new();
    for name in names {
        let mut added_assignments = None;
        if !requested.assignments.is_empty() {
            let topic = described.iter().find(|(topic, _)| *topic == name).expect("every topic has a result");
            let topic = topic.1.clone().map_err(|thrown| {
                Throwable::around(Throwable::RUNTIME, Throwable::around(Throwable::EXECUTION, thrown))
            })?;
            added_assignments = Some(requested.assignments.iter().skip(topic.partitions.len()).cloned().collect());
        }
        new_partitions.push((name, (count, added_assignments)));
    }
    let new_partitions: Vec<_> =
        hash_order(new_partitions).into_iter().map(|(name, (count, added))| (name, count, added)).collect();
    admin.create_partitions(&new_partitions)
}

/// Parses a replica assignment such as `1:2,2:3`, which lists each partition's brokers.
fn parse_replica_assignment(text: &str) -> Result<Vec<Vec<i32>>, Throwable> {
    let mut partitions: Vec<Vec<i32>> = Vec::new();
    for (index, replicas) in split(text, ',').into_iter().enumerate() {
        let brokers = split(replicas, ':').into_iter().map(|id| parse_int(id.trim())).collect::<Result<Vec<_>, _>>()?;
        let is_duplicate = |id: &&i32| brokers.iter().filter(|other| other == id).count() > 1;
        let mut duplicates: Vec<i32> = brokers.iter().filter(is_duplicate).copied().collect();
        duplicates.order();
        if !duplicates.is_empty() {
            let duplicates: Vec<String> = hash_set_order(duplicates).iter().map(i32::to_string).collect();
            let message =
                format!("Partition replica lists may not contain duplicate entries: {}", duplicates.join(","));
            return Err(Throwable::new(COMMAND_FAILED_EXCEPTION, message));
        }
        if partitions.first().is_some_and(|first| first.len() != brokers.len()) {
            let message = format!("Partition {index} has different replication factor: {brokers:?}");
            return Err(Throwable::new(OPERATION_EXCEPTION, message));
        }
        partitions.push(brokers);
    }
    Ok(partitions)
}

/// Parses and validates the `--config` options (`LogConfig.validate`). Returns them in `HashMap` order, which is their
/// order in the request.
fn parse_topic_configs(options: &Options) -> Result<Vec<(String, String)>, Throwable> {
    let mut configs: Vec<(String, String)> = Vec::new();
    for text in options.values_of("config") {
        // `String.split("\\s*=\\s*")` drops trailing empty strings.
        let parts: Vec<&str> = split(text, '=').into_iter().map(str::trim).collect();
        let [name, value] = parts[..] else {
            let prefix = "requirement failed: Invalid topic config: all configs to be added must be in the format";
            return Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, format!("{prefix} \"key=val\".")));
        };
        configs.retain(|(existing, _)| existing != name);
        configs.push((name.to_owned(), value.to_owned()));
    }
    let configs = hash_order(configs);
    if let Some((name, _)) = configs.iter().find(|(name, _)| topic_config(name).is_none()) {
        let message = format!("Unknown topic config name: {name}");
        return Err(Throwable::of(ErrorCode::INVALID_CONFIG, Some(&message)));
    }
    for key in topic_configs_as_checked() {
        let value = configs.iter().find(|(name, _)| name == key.name).map(|(_, value)| value);
        value.map_or(Ok(()), |value| key.check(value)).map_err(|message| Throwable::new(Throwable::CONFIG, message))?;
    }
    Ok(configs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_replica_assignments() {
        assert_eq!(parse_replica_assignment("1:2,2:3").unwrap(), [[1, 2], [2, 3]]);
        for (text, message) in [
            ("1:1", "Partition replica lists may not contain duplicate entries: 1"),
            ("1:2,3", "Partition 1 has different replication factor: [3]"),
            ("1:b", "For input string: \"b\""),
            (",", ""),
        ] {
            let result = parse_replica_assignment(text);
            assert_eq!(result.err().map_or(String::new(), |thrown| thrown.message().to_owned()), message, "{text}");
        }
    }
}
