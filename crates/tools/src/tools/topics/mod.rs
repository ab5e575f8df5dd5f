//! Implements `kafka-topics.sh` (`TopicCommand`).

mod create;
mod describe;

use super::files::{Files, apply_configs, command_config};
use super::options::{
    BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, OptionParseError, Options, Spec, VERSION, switch, valued,
};
use super::out::{Out, ToolOutput};
use super::{AdminTool, CLIENT_CREATION_FAILED, Rejection, UnsimulatedFeature};
use crate::base::Sort;
use crate::client::admin::{Admin, AdminConfig, Step, Stop, Throwable};
use crate::cluster::config_defs::is_simulated_topic_config;
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    switch("alter", "Add partitions to a topic. To change its configs, use kafka-configs."),
    switch("at-min-isr-partitions", "With --describe: show only partitions with exactly min.insync.replicas in sync."),
    BOOTSTRAP_SERVER,
    COMMAND_CONFIG,
    valued("config", "<String: name=value>", "With --create: set a topic config. Can be repeated."),
    switch("create", "Create a topic."),
    switch("delete", "Delete topics."),
    valued("delete-config", "<String: name>", "Has no effect since 4.0."),
    switch("describe", "Show topics and their partitions."),
    switch("exclude-internal", "With --list or --describe: skip internal topics."),
    HELP,
    switch("if-exists", "With --alter, --delete or --describe: don't fail if the topic doesn't exist."),
    switch("if-not-exists", "With --create: don't fail if the topic already exists."),
    switch("list", "List topics."),
    valued(
        "partition-size-limit-per-response",
        "<Integer>",
        "With --describe: maximum number of partitions per response.",
    ),
    valued("partitions", "<Integer: # of partitions>", "Total number of partitions for the topic."),
    valued(
        "replica-assignment",
        "<String: 1:2,2:3>",
        "Broker IDs for each partition, with the preferred leader first.",
    ),
    valued(
        "replication-factor",
        "<Integer: replication factor>",
        "With --create: number of replicas for each partition.",
    ),
    valued("topic", "<String: topic>", "Topic name. Treated as a regular expression, except with --create."),
    valued("topic-id", "<String: topic-id>", "With --describe: select the topic by its ID."),
    switch("topics-with-overrides", "With --describe: show only topics with non-default configs."),
    switch("unavailable-partitions", "With --describe: show only partitions with no available leader."),
    switch(
        "under-min-isr-partitions",
        "With --describe: show only partitions with fewer than min.insync.replicas in sync.",
    ),
    switch("under-replicated-partitions", "With --describe: show only partitions with an out-of-sync replica."),
    VERSION,
];

const ABOUT: &str = "This tool helps to create, delete, describe, or change a topic.";
const ACTIONS: [&str; 5] = ["create", "list", "alter", "describe", "delete"];
/// The order in which actions are checked for conflicts with an option.
const ACTION_CHECK_ORDER: [&str; 5] = ["alter", "create", "describe", "list", "delete"];
const KAFKA_CONFIGS_HINT: &str = " (To alter topic configurations, the kafka-configs tool can be used.)";

/// The default limit on partitions per response (`DescribeTopicsOptions`).
pub(super) const PARTITION_LIMIT: i32 = 2_000;

/// Kafka's internal topics (`Topic.isInternal`).
const INTERNAL_TOPICS: [&str; 3] = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

#[derive(Debug)]
struct Topics {
    options: Options,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(parse_failure)?;
    check_args(&options)?;
    Ok(Arc::new(Topics { options, files: files.clone() }))
}

/// Converts a parse error for a tool that doesn't handle it specially: prints the message and the stack trace.
pub(super) fn parse_failure(error: OptionParseError) -> Rejection {
    match error {
        OptionParseError::Unsimulated(argument, what) => {
            Rejection::Unsimulated(UnsimulatedFeature { argument: Some(argument), what })
        }
        OptionParseError::Rejected(thrown) => {
            let stderr = format!("{}\n{}\n", thrown.message(), thrown.stack_trace());
            Rejection::Exit(ToolOutput { stdout: String::new(), stderr, exit: 1 })
        }
    }
}

/// Validates the combination of options (`TopicCommandOptions.checkArgs`).
fn check_args(options: &Options) -> Result<(), ToolOutput> {
    if options.is_empty() {
        return Err(options.usage("Create, delete, describe, or change a topic."));
    }
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    if ACTIONS.iter().filter(|action| options.has(action)).count() != 1 {
        let message = "Command must include exactly one action: --list, --describe, --create, --alter or --delete";
        return Err(options.usage(message));
    }
    if options.has("describe") && options.has("if-exists") && !options.has("topic") && !options.has("topic-id") {
        return Err(options.usage("--topic or --topic-id is required to describe a topic"));
    }
    if !options.has("list") && !options.has("describe") {
        options.check_required(&["topic"])?;
    }
    if options.has("alter") {
        if options.has("config") {
            let conflict =
                "Option combination \"[[bootstrap-server], [config]]\" can't be used with option \"[alter]\"";
            return Err(options.usage(&format!("{conflict}{KAFKA_CONFIGS_HINT}")));
        }
        options.check_required(&["partitions"])?;
    }
    check_invalid_args(options)
}

fn check_invalid_args(options: &Options) -> Result<(), ToolOutput> {
    let only_with = |option: &str, actions: &[&str], also_conflicting: &[&str]| {
        let others = ACTION_CHECK_ORDER.iter().filter(|action| !actions.contains(action));
        let others: Vec<&str> = others.chain(also_conflicting).copied().collect();
        options.check_not_combined(option, &others)
    };
    only_with("config", &["alter", "create"], &[])?;
    only_with("partitions", &["alter", "create"], &[])?;
    only_with("replication-factor", &["create"], &[])?;
    only_with("replica-assignment", &["alter", "create"], &[])?;
    if options.has("create") {
        options.check_not_combined("replica-assignment", &["partitions", "replication-factor"])?;
    }
    let filters =
        ["under-replicated-partitions", "under-min-isr-partitions", "at-min-isr-partitions", "unavailable-partitions"];
    for filter in filters {
        only_with(filter, &["describe"], &["topics-with-overrides"])?;
    }
    only_with("topics-with-overrides", &["describe"], &filters)?;
    only_with("if-exists", &["alter", "delete", "describe"], &[])?;
    only_with("if-not-exists", &["create"], &[])?;
    only_with("exclude-internal", &["list", "describe"], &[])
}

impl AdminTool for Topics {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        apply_configs(config, &command_config(&self.options, "command-config", &self.files)?)
    }

    fn ignored_configs(&self) -> Vec<String> {
        let names = self.options.values_of("config").filter_map(|config| config.split('=').next());
        names.map(|name| name.trim().to_owned()).filter(|name| !is_simulated_topic_config(name)).collect()
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        if self.options.has("delete-config") {
            let prefix = "delete-config option is no longer supported and deprecated since version 4.0.";
            out.error_line(format_args!("{prefix} The config will be fully removed in future releases."));
        }
        if self.options.has("create") {
            create::create(&self.options, admin, out)?;
        } else if self.options.has("alter") {
            create::alter(&self.options, admin)?;
        } else if self.options.has("list") {
            let topics = matching_topics(&self.options, admin)?;
            out.line(topics.join("\n"));
        } else if self.options.has("describe") {
            describe::describe(self, admin, out)?;
        } else {
            let topics = matching_topics(&self.options, admin)?;
            ensure_exists(&self.options, &topics)?;
            admin.delete_topics(&topics)?;
        }
        Ok(0)
    }

    fn report_failure(&self, thrown: &Throwable, wall_clock_ms: i64, out: &mut Out) -> i32 {
        if thrown.message() == CLIENT_CREATION_FAILED {
            out.error_line(thrown.message());
            out.error_line(thrown.stack_trace());
            return 1;
        }
        out.line(format_args!("Error while executing topic command : {}", thrown.message()));
        out.log(wall_clock_ms, "ERROR", thrown.stack_trace(), "org.apache.kafka.tools.TopicCommand");
        1
    }
}

/// Returns the sorted names of the topics that match `--topic`.
fn matching_topics(options: &Options, admin: &mut Admin<'_, '_>) -> Step<Vec<String>> {
    let exclude_internal = options.has("exclude-internal");
    let pattern = options.value_of("topic")?;
    let listed = admin.list_topics(!exclude_internal)?;
    let filter = pattern.map(TopicFilter::new).transpose()?;
    let is_allowed = |name: &String| {
        let is_excluded = exclude_internal && INTERNAL_TOPICS.contains(&name.as_str());
        !is_excluded && filter.as_ref().is_none_or(|filter| filter.allows(name))
    };
    let mut names: Vec<String> = listed.into_iter().map(|topic| topic.name).filter(is_allowed).collect();
    names.order();
    Ok(names)
}

/// Checks that the requested topic exists, unless `--if-exists` is set.
fn ensure_exists(options: &Options, found: &[String]) -> Step<()> {
    match options.value_of("topic")? {
        Some(topic) if !topic.is_empty() && !options.has("if-exists") && found.is_empty() => {
            let message = format!("Topic '{topic}' does not exist as expected");
            Err(Stop::Failed(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message)))
        }
        _ => Ok(()),
    }
}

/// Matches whole topic names against a regular expression (`IncludeList`).
#[derive(Debug)]
pub(super) struct TopicFilter(regex_lite::Regex);

impl TopicFilter {
    /// Parses a filter. Commas separate alternatives, and surrounding quotes are stripped.
    ///
    /// # Errors
    /// Fails if it isn't a valid regular expression.
    pub(super) fn new(raw: &str) -> Result<Self, Throwable> {
        let text = raw.trim().replace(',', "|").replace(' ', "");
        let text = text.trim_matches(['"', '\'']);
        match regex_lite::Regex::new(&format!("^(?:{text})$")) {
            Ok(regex) => Ok(Self(regex)),
            Err(_) => Err(Throwable::new(Throwable::RUNTIME, format!("{text} is an invalid regex."))),
        }
    }

    pub(super) fn allows(&self, topic: &str) -> bool {
        self.0.is_match(topic)
    }
}
