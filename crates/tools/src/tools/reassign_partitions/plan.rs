//! Parses the tool's JSON files: a plan (`--reassignment-json-file`), and the list of topics to generate a plan for.

use super::super::java::Json;
use super::super::java::jackson::{
    expect_array, expect_int, expect_list, expect_object, expect_string, required_field,
};
use super::super::{COMMAND_FAILED_EXCEPTION, OPERATION_EXCEPTION};
use super::{duplicates, join_commas};
use crate::base::{SortedMap, TopicPartition};
use crate::client::admin::{PartitionReplica, Throwable};

/// A reassignment plan.
#[derive(Clone, Debug, Default)]
pub(super) struct Plan {
    /// Each partition's target replicas, in file order.
    pub(super) partitions: Vec<(TopicPartition, Vec<i32>)>,
    /// The target log directory of each replica that specifies one.
    pub(super) dirs: SortedMap<PartitionReplica, String>,
}

const ANY_LOG_DIR: &str = "any";

/// Parses a plan (`parsePartitionReassignmentData`).
///
/// # Errors
/// Fails if `text` isn't a valid plan.
pub(super) fn parse_plan(text: &str) -> Result<Plan, Throwable> {
    let json = Json::parse(text).map_err(|message| Throwable::new(OPERATION_EXCEPTION, message))?;
    let mut plan = Plan::default();
    for entry in versioned_entries(&json, "partitions")? {
        let partition = TopicPartition::new(
            expect_string(required_field(entry, "topic")?)?,
            expect_int(required_field(entry, "partition")?)?,
        );
        let replicas = expect_list(required_field(entry, "replicas")?, expect_int)?;
        if let Some(dirs) = entry.field("log_dirs") {
            let dirs = expect_list(dirs, expect_string)?;
            if dirs.len() != replicas.len() {
                let message = format!(
                    "Size of replicas list {replicas:?} is different from size of log dirs list [{}] for partition \
                     {partition}",
                    dirs.join(", ")
                );
                return Err(Throwable::new(COMMAND_FAILED_EXCEPTION, message));
            }
            for (broker, dir) in replicas.iter().zip(dirs).filter(|(_, dir)| *dir != ANY_LOG_DIR) {
                plan.dirs.insert(PartitionReplica { broker: *broker, partition: partition.clone() }, dir.to_owned());
            }
        }
        plan.partitions.push((partition, replicas));
    }
    Ok(plan)
}

impl Plan {
    /// Validates the plan for `--execute` (`parseExecuteAssignmentArgs`).
    ///
    /// # Errors
    /// Fails if a list is empty or has duplicates.
    pub(super) fn check(&self) -> Result<(), Throwable> {
        let failed = |message: String| Err(Throwable::new(COMMAND_FAILED_EXCEPTION, message));
        if self.partitions.is_empty() {
            return failed("Partition reassignment list cannot be empty".into());
        }
        if self.partitions.iter().any(|(_, replicas)| replicas.is_empty()) {
            return failed("Partition replica list cannot be empty".into());
        }
        let names: Vec<TopicPartition> = self.partitions.iter().map(|(tp, _)| tp.clone()).collect();
        let duplicated = duplicates(&names);
        if !duplicated.is_empty() {
            return failed(format!(
                "Partition reassignment contains duplicate topic partitions: {}",
                join_commas(duplicated)
            ));
        }
        let repeated = self.partitions.iter().map(|(tp, replicas)| (tp, duplicates(replicas)));
        let repeated = repeated.filter(|(_, repeated)| !repeated.is_empty());
        let repeated: Vec<String> =
            repeated.map(|(tp, ids)| format!("{tp} contains multiple entries for {}", join_commas(ids))).collect();
        if !repeated.is_empty() {
            let message = format!("Partition replica lists may not contain duplicate entries: {}", repeated.join(". "));
            return failed(message);
        }
        Ok(())
    }
}

/// Parses a list of topic names (`parseTopicsData`).
///
/// # Errors
/// Fails if `text` isn't a valid topics file.
pub(super) fn parse_topics(text: &str) -> Result<Vec<String>, Throwable> {
    let json =
        Json::parse(text).map_err(|_| Throwable::new(OPERATION_EXCEPTION, "The input string is not a valid JSON"))?;
    versioned_entries(&json, "topics")?
        .iter()
        .map(|entry| expect_string(required_field(entry, "topic")?).map(str::to_owned))
        .collect()
}

/// Returns the entries of the optional list `name`. The file's version must be 1 or absent.
fn versioned_entries<'a>(json: &'a Json, name: &str) -> Result<&'a [Json], Throwable> {
    let version = expect_object(json)?.field("version").map_or(Ok(1), expect_int)?;
    if version != 1 {
        return Err(Throwable::new(OPERATION_EXCEPTION, format!("Not supported version field value {version}")));
    }
    let Some(list) = json.field(name) else { return Ok(&[]) };
    expect_array(list)
}

/// Formats an assignment as a plan file (`formatAsReassignmentJson`).
pub(super) fn plan_json(partitions: &SortedMap<TopicPartition, Vec<i32>>) -> Json {
    let object = |fields: Vec<(&str, Json)>| {
        Json::Object(fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    };
    let partition = |(tp, replicas): (&TopicPartition, &Vec<i32>)| {
        object(vec![
            ("topic", Json::Text(tp.topic.to_string())),
            ("partition", Json::Number(tp.partition.into())),
            ("replicas", Json::Array(replicas.iter().map(|id| Json::Number((*id).into())).collect())),
            ("log_dirs", Json::Array(replicas.iter().map(|_| ANY_LOG_DIR.into()).collect())),
        ])
    };
    let partitions = Json::Array(partitions.iter().map(partition).collect());
    object(vec![("version", Json::Number(1)), ("partitions", partitions)])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    fn rejection(text: &str) -> String {
        let result = parse_plan(text).and_then(|plan| plan.check());
        result.unwrap_err().message().to_owned()
    }

    /// The expected messages were recorded from Kafka 4.1.1's tool.
    #[test]
    fn rejects_invalid_plans_with_kafkas_messages() {
        let with = |partitions: &str| format!(r#"{{"version":1,"partitions":{partitions}}}"#);
        for (text, message) in [
            (r#"{"version":2,"partitions":[]}"#, "Not supported version field value 2"),
            ("[1]", "Expected JSON object, received [1]"),
            (&with("[]"), "Partition reassignment list cannot be empty"),
            (&with(r#"{"a":1}"#), r#"Expected JSON array, received {"a":1}"#),
            (&with(r#"[{"topic":"foo","partition":0}]"#), "No such field exists: `replicas`"),
            (&with(r#"[{"topic":"foo","partition":"0","replicas":[1]}]"#), "Expected `Integer` value, received \"0\""),
            (&with(r#"[{"topic":"foo","partition":0,"replicas":[]}]"#), "Partition replica list cannot be empty"),
            (
                &with(r#"[{"topic":"foo","partition":0,"replicas":[1],"log_dirs":["a","b"]}]"#),
                "Size of replicas list [1] is different from size of log dirs list [a, b] for partition foo-0",
            ),
            (
                &with(r#"[{"topic":"foo","partition":0,"replicas":[1]},{"topic":"foo","partition":0,"replicas":[2]}]"#),
                "Partition reassignment contains duplicate topic partitions: foo-0",
            ),
            (
                &with(
                    r#"[{"topic":"foo","partition":0,"replicas":[1,1,2]},{"topic":"foo","partition":1,"replicas":[1,3,3]}]"#,
                ),
                "Partition replica lists may not contain duplicate entries: foo-0 contains multiple entries for 1. \
                 foo-1 contains multiple entries for 3",
            ),
        ] {
            assert_eq!(rejection(text), message, "{text}");
        }
        assert_eq!(parse_topics("x").unwrap_err().message(), "The input string is not a valid JSON");
        assert_eq!(parse_topics(r#"{"topics":[{"topic":"a"},{"topic":"b"}]}"#).unwrap(), ["a", "b"]);
    }

    #[test]
    fn random_plans_round_trip() {
        let mut rng = Rng::stream(7, "plans");
        for _ in 0..200 {
            let partitions: SortedMap<TopicPartition, Vec<i32>> = (0..rng.below(4))
                .map(|n| {
                    let topic: String =
                        (0..=rng.below(3)).map(|_| ["a", "\"", "\\", "é", "\n"][rng.below(5) as usize]).collect();
                    (TopicPartition::new(topic, n as i32), (0..rng.below(4)).map(|id| id as i32).collect())
                })
                .collect();
            let text = plan_json(&partitions).to_string();
            let plan = parse_plan(&text).expect("it was just written");
            assert_eq!(plan.partitions, partitions.into_iter().collect::<Vec<_>>());
            assert!(plan.dirs.is_empty());
            // A plan that's truncated anywhere is rejected without a panic.
            let cut = text.char_indices().map(|(at, _)| at).nth(rng.below(text.chars().count() as u64) as usize);
            assert!(parse_plan(&text[..cut.expect("it is inside")]).is_err());
        }
    }
}
