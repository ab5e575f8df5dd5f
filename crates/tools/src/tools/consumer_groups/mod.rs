//! Implements `kafka-consumer-groups.sh` (`ConsumerGroupCommand`), and `kafka-share-groups.sh` on top of it (`share`).

mod delete;
mod describe;
mod list;
mod regex;
mod reset;
pub(super) mod share;
mod table;

use super::console::uncaught_exception;
use super::files::{Files, apply_configs, command_config};
use super::options::{
    BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, OptionParseError, Options, Spec, VERSION, optional, switch, valued,
};
use super::out::{Out, ToolOutput};
use super::topics::parse_failure;
use super::{AdminTool, Rejection, future_get};
use crate::base::SimDuration;
use crate::client::admin::{Admin, AdminConfig, Step, Stop, Throwable};
use std::sync::Arc;

// The options that `kafka-share-groups.sh` also has.
const DRY_RUN: Spec = switch("dry-run", "With --reset-offsets: preview the new offsets without committing them.");
const EXECUTE: Spec = switch("execute", "With --reset-offsets: commit the new offsets.");
const EXPORT: Spec = switch("export", "With --reset-offsets: print the new offsets as CSV.");
const FROM_FILE: Spec = valued(
    "from-file",
    "<String: CSV file>",
    "With --reset-offsets: reset to the offsets in a CSV file. Use /dev/stdin with `<<END` for inline text.",
);
const TIMEOUT: Spec =
    valued("timeout", "<Long: ms>", "Timeout for each request in milliseconds, including retries (default: 30000).");
const TO_DATETIME: Spec = valued(
    "to-datetime",
    "<String: YYYY-MM-DDThh:mm:ss.sss>",
    "With --reset-offsets: reset to the offset at this date and time.",
);
const TO_EARLIEST: Spec = switch("to-earliest", "With --reset-offsets: reset to the earliest offset.");
const TO_LATEST: Spec = switch("to-latest", "With --reset-offsets: reset to the latest offset.");
const TO_OFFSET: Spec = valued("to-offset", "<Long: offset>", "With --reset-offsets: reset to this offset.");
const TOPIC: Spec =
    valued("topic", "<String: topic>", "Topic to select, or topic:0,1,2 for specific partitions. Can be repeated.");

const OPTIONS: &[Spec] = &[
    switch("all-groups", "Select all consumer groups."),
    switch("all-topics", "With --reset-offsets: reset every partition that has a committed offset."),
    BOOTSTRAP_SERVER,
    valued("by-duration", "<String: PnDTnHnMnS>", "With --reset-offsets: reset to the offset from this long ago."),
    COMMAND_CONFIG,
    switch("delete", "Delete groups."),
    switch("delete-offsets", "Delete a group's committed offsets."),
    switch("describe", "Show a group's offsets and lag, members, or state."),
    DRY_RUN,
    EXECUTE,
    EXPORT,
    FROM_FILE,
    valued("group", "<String: consumer group>", "Consumer group to select. Can be repeated."),
    HELP,
    switch("list", "List consumer groups."),
    switch("members", "With --describe: show the members.").available_if(&["describe"]),
    switch("offsets", "With --describe: show offsets and lag (the default).").available_if(&["describe"]),
    switch("reset-offsets", "Change a group's committed offsets. The group must be inactive."),
    valued(
        "shift-by",
        "<Long: number-of-offsets>",
        "With --reset-offsets: move forward by this many offsets, or back if negative.",
    ),
    optional("state", "With --describe: show the group's state. With --list: show states, or filter by them.")
        .available_if(&["describe", "list"]),
    TIMEOUT,
    switch("to-current", "With --reset-offsets: reset to the current committed offset."),
    TO_DATETIME,
    TO_EARLIEST,
    TO_LATEST,
    TO_OFFSET,
    TOPIC,
    optional("type", "With --list: show group types, or filter by them.").available_if(&["list"]),
    valued("validate-regex", "<String: regex>", "Check whether a regular expression is valid."),
    switch("verbose", "With --describe: show more columns.").available_if(&["describe"]),
    VERSION,
];

const ABOUT: &str = "This tool helps to list all consumer groups, describe a consumer group, delete consumer group \
                     info, or reset consumer group offsets.";
const ACTIONS: [&str; 6] = ["list", "describe", "delete", "reset-offsets", "delete-offsets", "validate-regex"];
/// The `--reset-offsets` scenarios, in the iteration order of Java's set.
const SCENARIOS: [&str; 8] =
    ["to-offset", "to-current", "to-datetime", "from-file", "by-duration", "to-earliest", "to-latest", "shift-by"];
/// The order in which the tool checks for conflicting scenarios.
const SCENARIO_CHECK_ORDER: [&str; 8] =
    ["to-offset", "to-datetime", "by-duration", "to-earliest", "to-latest", "to-current", "shift-by", "from-file"];
const NO_ACTION_WARNING: &str = "WARN: No action will be performed as the --execute option is missing. In a future major \
                         release, the default behavior of this command will be to prompt the user before executing \
                         the reset rather than doing a dry run. You should add the --dry-run option explicitly if you \
                         are scripting this command and want to keep the current default behavior without prompting.";
const LOGGER: &str = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand";

#[derive(Debug)]
struct ConsumerGroups {
    options: Options,
    files: Files,
    /// Whether the tool is `kafka-share-groups.sh`.
    is_share: bool,
}

fn parse_options(specs: &'static [Spec], args: &[String]) -> Result<Options, Rejection> {
    Options::parse(specs, args).map_err(|error| match error {
        // Kafka's tool doesn't catch this, so the JVM reports it.
        OptionParseError::Rejected(thrown) => Rejection::Exit(uncaught_exception(&thrown)),
        unsimulated => parse_failure(unsimulated),
    })
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let tool = ConsumerGroups { options: parse_options(OPTIONS, args)?, files: files.clone(), is_share: false };
    if let Err(mut output) = tool.check() {
        output.stderr.insert_str(0, &tool.warning());
        return Err(output.into());
    }
    if let Some(pattern) = tool.options.values_of("validate-regex").next() {
        return Err(ToolOutput { stdout: regex::validation_output(pattern), ..ToolOutput::default() }.into());
    }
    Ok(Arc::new(tool))
}

impl ConsumerGroups {
    /// Returns the warning that `--reset-offsets` won't do anything, unless an earlier check fails first.
    fn warning(&self) -> String {
        let has = |name: &str| self.options.has(name);
        let warns = has("reset-offsets") && !has("dry-run") && !has("execute") && self.check_before_reset().is_ok();
        if warns { format!("{NO_ACTION_WARNING}\n") } else { String::new() }
    }

    /// Runs the checks of `ConsumerGroupCommandOptions.checkArgs`, then checks that there's exactly one action.
    fn check(&self) -> Result<(), ToolOutput> {
        self.check_before_reset()?;
        if self.options.has("reset-offsets") {
            self.check_reset()?;
        }
        self.check_action(&ACTIONS)
    }

    fn check_action(&self, actions: &[&str]) -> Result<(), ToolOutput> {
        let options = &self.options;
        options.check_not_combined("group", &["all-groups"])?;
        options.check_not_combined("group", &["list"])?;
        options.check_not_combined("topic", &["list", "describe"])?;
        if actions.iter().filter(|action| options.has(action)).count() == 1 {
            return Ok(());
        }
        let actions = actions.join(", --");
        let end = if self.is_share { "." } else { "" };
        Err(options.usage(&format!("Command must include exactly one action: --{actions}{end}")))
    }

    fn check_describe(&self) -> Result<(), ToolOutput> {
        let options = &self.options;
        let has = |name: &str| options.has(name);
        if has("describe") {
            if !has("group") && !has("all-groups") {
                return Err(options.usage("Option [describe] takes one of these options: [all-groups], [group]"));
            }
            if ["members", "offsets", "state"].iter().filter(|option| has(option)).count() > 1 {
                let message = "Option [describe] takes at most one of these options: [members], [offsets], [state]";
                return Err(options.usage(message));
            }
            if options.values_of("state").next().is_some() {
                return Err(options.usage("Option [describe] does not take a value for [state]"));
            }
        }
        Ok(())
    }

    fn check_before_reset(&self) -> Result<(), ToolOutput> {
        let options = &self.options;
        let has = |name: &str| options.has(name);
        options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
        self.check_describe()?;
        if has("delete") && !has("group") && !has("all-groups") {
            return Err(options.usage("Option [delete] takes one of these options: [all-groups], [group]"));
        }
        if has("delete") && has("topic") {
            let message = "The consumer does not support topic-specific offset deletion from a consumer group.";
            return Err(options.usage(message));
        }
        if has("delete-offsets") && !(has("group") && has("topic")) {
            return Err(options.usage("Option [delete-offsets] takes the following options: [topic], [group]"));
        }
        if has("reset-offsets") && has("dry-run") && has("execute") {
            return Err(options.usage("Option [reset-offsets] only accepts one of [execute] and [dry-run]"));
        }
        Ok(())
    }

    fn check_reset(&self) -> Result<(), ToolOutput> {
        let options = &self.options;
        if !options.has("group") && !options.has("all-groups") {
            return Err(options.usage("Option [reset-offsets] takes one of these options: [all-groups], [group]"));
        }
        for scenario in SCENARIO_CHECK_ORDER {
            let others: Vec<&str> = SCENARIOS.into_iter().filter(|other| *other != scenario).collect();
            options.check_not_combined(scenario, &others)?;
        }
        Ok(())
    }

    fn timeout(&self) -> Result<Option<SimDuration>, Throwable> {
        let ms = self.options.long("timeout")?.unwrap_or(30_000);
        Ok(Some(SimDuration::from_millis(ms.max(0) as u64)))
    }

    /// Returns the groups named in the options, or all consumer groups.
    fn selected_groups(&self, admin: &mut Admin<'_, '_>) -> Step<Vec<String>> {
        match self.options.has("all-groups") {
            true => list::group_ids(self, admin),
            false => Ok(self.options.values_of("group").map(str::to_owned).collect()),
        }
    }

    /// Prints `message` followed by the usage, and exits (`printUsageAndExit`).
    fn exit_with_usage(&self, message: &str, out: &mut Out) -> Stop {
        out.error(self.options.usage(message).stderr);
        Stop::Exit(1)
    }
}

impl AdminTool for ConsumerGroups {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        apply_configs(config, &command_config(&self.options, "command-config", &self.files)?)
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        out.error(self.warning());
        let has = |name: &str| self.options.has(name);
        match () {
            () if self.is_share => share::run(self, admin, out)?,
            () if has("list") => list::list(self, admin, out)?,
            () if has("describe") => describe::describe(self, admin, out)?,
            () if has("delete") => delete::delete_groups(self, admin, out)?,
            () if has("reset-offsets") => reset::reset(self, admin, out)?,
            () => delete::delete_offsets(self, admin, out)?,
        }
        Ok(0)
    }

    fn report_failure(&self, thrown: &Throwable, _: i64, out: &mut Out) -> i32 {
        let is_argument = [Throwable::ILLEGAL_ARGUMENT, "java.lang.NumberFormatException"].contains(&thrown.class());
        if is_argument {
            out.error(self.options.usage(thrown.message()).stderr);
            return 1;
        }
        let kind = if self.is_share { "share" } else { "consumer" };
        print_error(&format!("Executing {kind} group command failed due to {}", thrown.message()), out);
        out.error(thrown.stack_trace());
        // Kafka's tool prints the error but still exits with 0.
        0
    }
}

fn print_error(message: &str, out: &mut Out) {
    out.line(format_args!("\nError: {message}"));
}

/// Wraps a future's exception in a `RuntimeException`, as Java methods that can't throw checked exceptions do.
fn unchecked<T>(step: Step<T>) -> Step<T> {
    future_get(step).map_err(|stop| match stop {
        Stop::Failed(thrown) => Stop::Failed(Throwable::around(Throwable::RUNTIME, thrown)),
        stop => stop,
    })
}
