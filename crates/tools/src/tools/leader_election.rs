//! Implements `kafka-leader-election.sh` (`LeaderElectionCommand`).

use super::files::{Files, apply_configs, command_config};
use super::java::{Json, copied_hash_set_order, hash_order, hash_set_order, jackson};
use super::options::{
    BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, Options, Spec, VERSION, conversion_exception, switch, valued,
};
use super::out::Out;
use super::topics::parse_failure;
use super::{AdminTool, COMMAND_FAILED_EXCEPTION, OPERATION_EXCEPTION, Rejection};
use crate::base::{SimDuration, Sort, TopicPartition};
use crate::client::admin::{Admin, AdminConfig, ElectionType, Step, Throwable, caught};
use crate::wire::ErrorCode;
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    valued("admin.config", "<String: config file>", "Old name of --command-config."),
    switch("all-topic-partitions", "Run an election for every eligible partition."),
    BOOTSTRAP_SERVER,
    COMMAND_CONFIG,
    valued(
        "election-type",
        "<[PREFERRED|UNCLEAN]>",
        "PREFERRED elects the first replica. UNCLEAN can elect a replica that is missing records.",
    ),
    HELP,
    valued("partition", "<Integer: partition id>", "Partition to elect a leader for. Requires --topic."),
    valued(
        "path-to-json-file",
        "<String: path>",
        "JSON file that lists the partitions. Use /dev/stdin with `<<END` for inline text.",
    ),
    valued("topic", "<String: topic name>", "Topic to elect a leader for. Requires --partition."),
    VERSION,
];

const ABOUT: &str = "This tool attempts to elect a new leader for a set of topic partitions. The type of elections \
                     supported are preferred replicas and unclean replicas.";

#[derive(Debug)]
struct LeaderElection {
    options: Options,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(parse_failure)?;
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    options.check_not_combined("admin.config", &["command-config"])?;
    Ok(Arc::new(LeaderElection { options, files: files.clone() }))
}

impl AdminTool for LeaderElection {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        config.given_default_api_timeout = Some(SimDuration::from_secs(30));
        config.common.request_timeout = SimDuration::from_secs(15);
        let file = self.options.used_name("command-config", "admin.config");
        apply_configs(config, &command_config(&self.options, file, &self.files)?)
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        self.check()?;
        let kind = self.election_type()?;
        let partitions = self.partitions()?;
        let elected = match caught(admin.elect_leaders(kind, partitions.as_deref()))? {
            Ok(elected) => elected,
            Err(error) if error.is(ErrorCode::REQUEST_TIMED_OUT) => {
                return fail_with("Timeout waiting for election results", error, out);
            }
            Err(error) if error.is(ErrorCode::CLUSTER_AUTHORIZATION_FAILED) => {
                return fail_with("Not authorized to perform leader election", error, out);
            }
            Err(error) => {
                return Err(
                    Throwable::around(Throwable::RUNTIME, Throwable::around(Throwable::EXECUTION, error)).into()
                );
            }
        };
        print_results(kind, elected, out)
    }
}

impl LeaderElection {
    /// Validates the combination of options (`LeaderElectionCommandOptions.validate`).
    fn check(&self) -> Result<(), Throwable> {
        let has = |name: &str| self.options.has(name);
        let failed = |message: &str| Err(Throwable::new(COMMAND_FAILED_EXCEPTION, message));
        if !has("election-type") {
            return failed("Missing required option(s): election-type");
        }
        let scopes = ["topic", "all-topic-partitions", "path-to-json-file"];
        if scopes.iter().filter(|scope| has(scope)).count() != 1 {
            let message = format!("One and only one of the following options is required: {}", scopes.join(", "));
            return failed(&message);
        }
        match (has("topic"), has("partition")) {
            (true, false) => failed("Missing required option(s): partition"),
            (false, true) => failed("Option partition is only allowed if topic is used"),
            _ => Ok(()),
        }
    }

    fn election_type(&self) -> Result<ElectionType, Throwable> {
        let text = self.options.value_of("election-type")?.unwrap_or_default();
        if text.eq_ignore_ascii_case("preferred") {
            return Ok(ElectionType::Preferred);
        }
        if text.eq_ignore_ascii_case("unclean") {
            return Ok(ElectionType::Unclean);
        }
        let reason = format!("Value [{text}] is not one of [[PREFERRED,UNCLEAN]]");
        let message = format!("Cannot parse argument '{text}' of option election-type");
        let cause = Throwable::new("joptsimple.ValueConversionException", reason);
        Err(Throwable::new("joptsimple.OptionArgumentConversionException", message).caused_by(cause))
    }

    /// Returns the partitions to elect leaders for, or `None` for all partitions.
    fn partitions(&self) -> Result<Option<Vec<TopicPartition>>, Throwable> {
        if let Some(path) = self.options.value_of("path-to-json-file")? {
            let text = self.files.read_as_string(path).map_err(|error| Throwable::around(Throwable::RUNTIME, error))?;
            return parse_partitions_json(text).map(Some);
        }
        let topic = self.options.value_of("topic")?.map(str::to_owned);
        let partition = self.options.value_of("partition")?;
        let number =
            |text: &str| super::java::parse_int(text).map_err(|cause| conversion_exception("partition", text, cause));
        let partition = partition.map(number).transpose()?;
        Ok(topic.zip(partition).map(|(topic, partition)| vec![TopicPartition::new(topic, partition)]))
    }
}

/// Parses `{"partitions": [{"topic": "foo", "partition": 1}]}`. Returns the partitions in `HashSet` order.
fn parse_partitions_json(text: &str) -> Result<Vec<TopicPartition>, Throwable> {
    let Ok(json) = Json::parse(text) else {
        return Err(Throwable::new(OPERATION_EXCEPTION, "Replica election data is empty"));
    };
    let Some(list) = json.field("partitions") else {
        return Err(Throwable::new(OPERATION_EXCEPTION, "Replica election data is missing \"partitions\" field"));
    };
    let mapping_exception =
        |message: String| Throwable::around(Throwable::RUNTIME, jackson::mapping_exception(message));
    let mut partitions = Vec::new();
    for entry in list.elements().ok_or_else(|| mapping_exception(format!("Expected JSON array, received {list}")))? {
        let field =
            |name: &str| entry.field(name).ok_or_else(|| mapping_exception(format!("No such field exists: `{name}`")));
        let (Json::Text(topic), Json::Number(partition)) = (field("topic")?, field("partition")?) else {
            return Err(mapping_exception(format!("Expected a topic and a partition, received {entry}")));
        };
        partitions.push(TopicPartition::new(topic.as_str(), *partition as i32));
    }
    let is_duplicate = |tp: &&TopicPartition| partitions.iter().filter(|other| other == tp).count() > 1;
    let mut duplicates: Vec<TopicPartition> = partitions.iter().filter(is_duplicate).cloned().collect();
    duplicates.order();
    duplicates.dedup();
    if !duplicates.is_empty() {
        let list: Vec<String> = hash_set_order(duplicates).iter().map(TopicPartition::to_string).collect();
        let message = format!("Replica election data contains duplicate partitions: [{}]", list.join(", "));
        return Err(Throwable::new(OPERATION_EXCEPTION, message));
    }
    Ok(copied_hash_set_order(partitions))
}

fn fail_with(message: &str, cause: Throwable, out: &mut Out) -> Step<i32> {
    out.line(message);
    Err(Throwable::new(COMMAND_FAILED_EXCEPTION, message).caused_by(cause).into())
}

fn print_results(kind: ElectionType, elected: Vec<(TopicPartition, Option<Throwable>)>, out: &mut Out) -> Step<i32> {
    let results = hash_order(elected);
    let (mut succeeded, mut not_needed, mut failed) = (Vec::new(), Vec::new(), Vec::new());
    for (tp, error) in results {
        match error {
            None => succeeded.push(tp),
            Some(error) if error.is(ErrorCode::ELECTION_NOT_NEEDED) => not_needed.push(tp),
            Some(error) => failed.push((tp, error)),
        }
    }
    let list = |tps: Vec<TopicPartition>| {
        hash_set_order(tps).iter().map(TopicPartition::to_string).collect::<Vec<_>>().join(", ")
    };
    if !succeeded.is_empty() {
        out.line(format_args!("Successfully completed leader election ({kind}) for partitions {}", list(succeeded)));
    }
    if !not_needed.is_empty() {
        out.line(format_args!("Valid replica already elected for partitions {}", list(not_needed)));
    }
    if failed.is_empty() {
        return Ok(0);
    }
    let mut failure =
        Throwable::new(COMMAND_FAILED_EXCEPTION, format!("{} replica(s) could not be elected", failed.len()));
    for (tp, error) in hash_order(failed) {
        out.line(format_args!("Error completing leader election ({kind}) for partition: {tp}: {error}"));
        failure = failure.suppressing(error);
    }
    Err(failure.into())
}
