//! Implements `kafka-reassign-partitions.sh` (`ReassignPartitionsCommand`).

mod execute;
mod generate;
mod plan;
mod throttles;
mod verify;

use super::files::{Files, apply_configs, command_config};
use super::java::{JavaHash, hash_set_order};
use super::options::{BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, Options, Spec, VERSION, switch, valued};
use super::out::Out;
use super::topics::{PARTITION_LIMIT, parse_failure};
use super::{AdminTool, Rejection, TERSE_EXCEPTION, future_get};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::client::admin::{Admin, AdminConfig, Reassignment, Step, Throwable, TopicDescription};
use crate::wire::ErrorCode;
use std::fmt::Display;
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    switch("additional", "Start a reassignment while others are in progress, or change their throttle."),
    valued("bootstrap-controller", "<String: controller to connect to>", "Controller to connect to.").unsimulated(),
    BOOTSTRAP_SERVER,
    valued("broker-list", "<String: 0,1,2>", "Brokers that --generate can assign replicas to."),
    switch("cancel", "Cancel a reassignment in progress and restore the original replicas."),
    COMMAND_CONFIG,
    switch("disable-rack-aware", "Make --generate ignore racks when it places replicas."),
    switch("disallow-replication-factor-change", "Reject a plan that changes a partition's replication factor."),
    switch("execute", "Start the reassignment in the plan."),
    switch("generate", "Propose a plan without moving any replicas."),
    HELP,
    switch("list", "List the reassignments in progress."),
    switch("preserve-throttles", "Keep the existing throttles."),
    valued(
        "reassignment-json-file",
        "<String: path>",
        "File with the plan, such as \
         {\"version\":1,\"partitions\":[{\"topic\":\"foo\",\"partition\":0,\"replicas\":[1,2],\"log_dirs\":[\"any\",\"any\"]}]}. \
         log_dirs is optional. Use /dev/stdin with `<<END` for inline text.",
    ),
    valued(
        "replica-alter-log-dirs-throttle",
        "<Long: bytes a second>",
        "Rate limit for moves between log directories, in bytes per second.",
    ),
    valued("throttle", "<Long: bytes a second>", "Rate limit for moves between brokers, in bytes per second."),
    valued("timeout", "<Long: ms>", "How many milliseconds to wait for log directory moves to start (default: 10000)."),
    valued(
        "topics-to-move-json-file",
        "<String: path>",
        "File of topics for --generate, such as {\"version\":1,\"topics\":[{\"topic\":\"foo\"}]}. Use \
         /dev/stdin with `<<END` for inline text.",
    ),
    switch("verify", "Check a plan's progress, and remove the throttles if it has finished."),
    VERSION,
];

const ABOUT: &str = "This tool helps to move topic partitions between replicas.";

/// An action with its required and optional options.
type Action = (&'static str, &'static [&'static str], &'static [&'static str]);

const ACTIONS: [Action; 5] = [
    ("generate", &["topics-to-move-json-file", "broker-list"], &["disable-rack-aware"]),
    (
        "execute",
        &["reassignment-json-file"],
        &["additional", "throttle", "replica-alter-log-dirs-throttle", "timeout", "disallow-replication-factor-change"],
    ),
    ("verify", &["reassignment-json-file"], &["preserve-throttles"]),
    ("cancel", &["reassignment-json-file"], &["preserve-throttles", "timeout"]),
    ("list", &[], &[]),
];

/// Options that are allowed with every action.
const COMMON_OPTIONS: [&str; 2] = ["bootstrap-server", "command-config"];

#[derive(Debug)]
struct ReassignPartitions {
    action: &'static str,
    options: Options,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(parse_failure)?;
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    let mut actions = ACTIONS.iter().filter(|(action, ..)| options.has(action));
    let (Some((action, required, allowed)), None) = (actions.next(), actions.next()) else {
        let names: Vec<String> = ACTIONS.iter().map(|(action, ..)| format!("--{action}")).collect();
        let message = format!("Command must include exactly one action: {}", names.join(", "));
        return Err(options.usage(&message).into());
    };
    options.check_required(required)?;
    let is_allowed =
        |name: &&str| name == action || [*required, *allowed, &COMMON_OPTIONS].iter().any(|names| names.contains(name));
    if let Some(other) = options.names().find(|name| !is_allowed(name)) {
        let message = format!("Option \"[{other}]\" can't be used with action \"[{action}]\"");
        return Err(options.usage(&message).into());
    }
    Ok(Arc::new(ReassignPartitions { action, options, files: files.clone() }))
}

impl AdminTool for ReassignPartitions {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        config.common.client_id = Some("reassign-partitions-tool".into());
        apply_configs(config, &command_config(&self.options, "command-config", &self.files)?)
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        match self.action {
            "generate" => generate::generate(self, admin, out)?,
            "execute" => execute::execute(self, admin, out)?,
            "verify" => verify::verify(self, admin, out)?,
            "cancel" => execute::cancel(self, admin, out)?,
            _ => list(admin, out)?,
        }
        Ok(0)
    }

    fn report_failure(&self, thrown: &Throwable, _: i64, out: &mut Out) -> i32 {
        if thrown.class() == TERSE_EXCEPTION {
            out.line(thrown.message());
        } else {
            out.line(format_args!("Error: {}", thrown.message()));
            out.line(thrown.stack_trace());
        }
        1
    }
}

impl ReassignPartitions {
    /// Reads the file that `option` points to.
    fn read_file(&self, option: &str) -> Result<&str, Throwable> {
        let path = self.options.value_of(option)?.unwrap_or_default();
        self.files.read_as_string(path)
    }

    fn number(&self, option: &str, default: i64) -> Result<i64, Throwable> {
        Ok(self.options.long(option)?.unwrap_or(default))
    }
}

/// Prints the reassignments in progress (`curReassignmentsToString`).
fn list(admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let ongoing = future_get(admin.list_partition_reassignments(None))?;
    if ongoing.is_empty() {
        out.line("No partition reassignments found.");
        return Ok(());
    }
    out.line("Current partition reassignments:");
    for (tp, Reassignment { replicas, adding, removing }) in &ongoing {
        let part = |label: &str, ids: &[i32]| match ids {
            [] => String::new(),
            ids => format!(" {label}: {}.", join_commas(ids)),
        };
        let (adding, removing) = (part("adding", adding), part("removing", removing));
        out.line(format_args!("{tp}: replicas: {}.{adding}{removing}", join_commas(replicas)));
    }
    Ok(())
}

fn join_commas<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(",")
}

/// Returns the distinct items that appear more than once (`ToolsUtils.duplicates`).
fn duplicates<T: JavaHash + Ord + Clone>(list: &[T]) -> Vec<T> {
    let mut seen = SortedSet::new();
    hash_set_order(list.iter().filter(|item| !seen.insert((*item).clone())).cloned())
}

/// Describes the topics, and fails with a "not found" error for an unknown one (the tool's `describeTopics`).
fn describe_topics(topics: &SortedSet<String>, admin: &mut Admin<'_, '_>) -> Step<SortedMap<String, TopicDescription>> {
    let mut described: SortedMap<String, Result<TopicDescription, Throwable>> =
        admin.describe_topics(topics, PARTITION_LIMIT)?.into_iter().collect();
    let mut found = SortedMap::new();
    for topic in hash_set_order(topics.iter().cloned()) {
        let described = described.remove(&topic).expect("every topic has a result");
        let description = described.map_err(|error| {
            let message = format!("Topic {topic} not found.");
            let unknown = || Throwable::of(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, Some(&message));
            let error = if error.is(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) { unknown() } else { error };
            Throwable::around(Throwable::EXECUTION, error)
        })?;
        found.insert(topic, description);
    }
    Ok(found)
}

fn replicas_by_partition(topics: &SortedMap<String, TopicDescription>) -> SortedMap<TopicPartition, Vec<i32>> {
    let partitions = topics.iter().flat_map(|(name, topic)| {
        topic.partitions.iter().map(move |p| (TopicPartition::new(name.as_str(), p.partition), p.replicas.clone()))
    });
    partitions.collect()
}
