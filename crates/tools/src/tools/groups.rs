//! Implements `kafka-groups.sh` (`GroupsCommand`).

use super::files::{Files, apply_configs, command_config};
use super::java::{hash_order, padded};
use super::options::{
    BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, OptionParseError, Options, Spec, VERSION, switch, valued,
};
use super::out::{Out, ToolOutput};
use super::topics::parse_failure;
use super::{AdminTool, Rejection};
use crate::base::SimDuration;
use crate::client::admin::{Admin, AdminConfig, GroupFilter, GroupListing, Step, Throwable};
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    BOOTSTRAP_SERVER,
    COMMAND_CONFIG,
    switch(
        "consumer",
        "Show only consumer groups, including classic groups with the consumer protocol or no protocol.",
    ),
    valued("group-type", "<String: type>", "Show only groups of this type: classic, consumer, share, or streams."),
    HELP,
    switch("list", "List groups."),
    valued("protocol", "<String: protocol>", "Show only groups with this protocol type."),
    switch("share", "Show only share groups."),
    switch("streams", "Show only streams groups."),
    VERSION,
];

const ABOUT: &str = "This tool helps to list groups of all types.";

/// The values of `GroupType`.
const TYPES: [&str; 4] = ["consumer", "classic", "share", "streams"];

#[derive(Debug)]
struct Groups {
    options: Options,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(|error| match error {
        OptionParseError::Rejected(thrown) => Rejection::Exit(super::options::usage(OPTIONS, thrown.message())),
        unsimulated => parse_failure(unsimulated),
    })?;
    check_args(&options)?;
    Ok(Arc::new(Groups { options, files: files.clone() }))
}

fn check_args(options: &Options) -> Result<(), ToolOutput> {
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    if !options.has("list") {
        return Err(options.usage("Command must include exactly one action: --list."));
    }
    if let Some(kind) = options.values_of("group-type").next()
        && !TYPES.iter().any(|known| known.eq_ignore_ascii_case(kind))
    {
        let thrown = Throwable::new(Throwable::ILLEGAL_ARGUMENT, "--group-type must be a valid group type.");
        let stderr = format!("{}\n{}\n", thrown.message(), thrown.stack_trace());
        return Err(ToolOutput { stdout: String::new(), stderr, exit: 1 });
    }
    options.check_not_combined("consumer", &["group-type", "protocol", "share", "streams"])?;
    options.check_not_combined("share", &["consumer", "group-type", "protocol", "streams"])?;
    options.check_not_combined("streams", &["consumer", "group-type", "protocol", "share"])
}

impl AdminTool for Groups {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        apply_configs(config, &command_config(&self.options, "command-config", &self.files)?)
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let (started, _) = admin.clock();
        let groups = admin.list_groups(&GroupFilter::default(), None)?;
        // The call can take up to a minute, but the tool only waits 30 seconds.
        if started + SimDuration::from_secs(30) < admin.clock().0 {
            return Err(Throwable::bare("java.util.concurrent.TimeoutException").into());
        }
        let listed: Vec<GroupListing> =
            hash_order(groups.into_iter().map(|group| (group.group_id.clone(), group)).collect())
                .into_iter()
                .map(|(_, group)| group)
                .filter(|group| self.matches_filters(group))
                .collect();
        print_groups(&listed, out);
        Ok(0)
    }

    fn report_failure(&self, thrown: &Throwable, wall_clock_ms: i64, out: &mut Out) -> i32 {
        out.line(format_args!("Error while executing groups command : {}", thrown.message()));
        out.log(wall_clock_ms, "ERROR", thrown.stack_trace(), "org.apache.kafka.tools.GroupsCommand");
        1
    }
}

impl Groups {
    fn matches_filters(&self, group: &GroupListing) -> bool {
        let options = &self.options;
        let is_type = |kind: &str| group.kind.as_deref().is_some_and(|known| known.eq_ignore_ascii_case(kind));
        let protocol = options.values_of("protocol").next();
        match options.values_of("group-type").next() {
            Some(kind) => is_type(kind) && protocol.is_none_or(|protocol| protocol == group.protocol_type),
            None => match protocol {
                Some(protocol) => protocol == group.protocol_type,
                None if options.has("consumer") => {
                    matches!(group.protocol_type.as_str(), "consumer" | "") || is_type("consumer")
                }
                None if options.has("share") => is_type("share"),
                None if options.has("streams") => is_type("streams"),
                None => true,
            },
        }
    }
}

fn print_groups(groups: &[GroupListing], out: &mut Out) {
    let cells = |group: &GroupListing| {
        [group.group_id.clone(), group.kind.clone().unwrap_or_default(), group.protocol_type.clone()]
    };
    let rows: Vec<[String; 3]> = groups.iter().map(cells).collect();
    let width = rows.iter().flatten().map(String::len).fold(20, usize::max);
    out.line(["GROUP", "TYPE", "PROTOCOL"].map(|title| padded(title, width)).join(" "));
    for row in rows {
        // Every cell is followed by a space, including the last one.
        out.line(row.map(|cell| padded(cell, width) + " ").concat());
    }
}
