//! Implements `kafka-share-groups.sh` (`ShareGroupCommand`), as in Kafka 4.4. It chooses new offsets in the same way as
//! `kafka-consumer-groups.sh`.

use super::super::files::Files;
use super::super::java::{hash_order, padded};
use super::super::options::{BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, Options, Spec, VERSION, optional, switch, valued};
use super::super::out::{Out, ToolOutput};
use super::super::topics::PARTITION_LIMIT;
use super::super::{AdminTool, Rejection, future_get};
use super::delete::print_deleted;
use super::describe::format_assignment;
use super::table::{column_width, or_missing, print_row, titles};
use super::{ConsumerGroups, DRY_RUN, EXECUTE, EXPORT, FROM_FILE, TIMEOUT, TO_DATETIME, TO_EARLIEST, TO_LATEST};
use super::{TO_OFFSET, TOPIC, list, parse_options, print_error, reset, unchecked};
use crate::base::{Sort, SortedSet, TopicPartition};
use crate::client::admin::{Admin, GroupDescription, GroupFilter, GroupListing, Step, Stop, Throwable, caught};
use crate::wire::ErrorCode;
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    switch("all-groups", "Select all share groups."),
    switch("all-topics", "With --reset-offsets: reset every partition that the group has state for."),
    BOOTSTRAP_SERVER,
    COMMAND_CONFIG,
    switch("delete", "Delete groups."),
    switch("delete-offsets", "Delete a group's state for some topics."),
    switch("describe", "Show a group's offsets and lag, members, or state."),
    DRY_RUN,
    EXECUTE,
    EXPORT,
    FROM_FILE,
    valued("group", "<String: group id>", "Share group to select. Can be repeated."),
    HELP,
    switch("list", "List share groups."),
    switch("members", "With --describe: show the members.").available_if(&["describe"]),
    switch("offsets", "With --describe: show offsets and lag (the default).").available_if(&["describe"]),
    switch("reset-offsets", "Change a group's start offsets. The group must be inactive."),
    optional("state", "With --describe: show the group's state. With --list: show states, or filter by them.")
        .available_if(&["describe", "list"]),
    TIMEOUT,
    switch("to-current", "With --reset-offsets: reset to the current start offset."),
    TO_DATETIME,
    TO_EARLIEST,
    TO_LATEST,
    TO_OFFSET,
    TOPIC,
    switch("verbose", "With --describe: show more columns.").available_if(&["describe"]),
    VERSION,
];

const ABOUT: &str = "This tool helps to list, describe, delete and manage the offsets of share groups.";
const ACTIONS: [&str; 5] = ["list", "describe", "delete", "reset-offsets", "delete-offsets"];
const SCENARIOS: [&str; 6] = ["from-file", "to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"];

pub(in crate::tools) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let tool = ConsumerGroups { options: parse_options(OPTIONS, args)?, files: files.clone(), is_share: true };
    tool.options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    tool.check_describe()?;
    check_args(&tool.options)?;
    tool.check_action(&ACTIONS)?;
    Ok(Arc::new(tool))
}

/// Runs the checks of `ShareGroupCommandOptions.checkArgs` for the actions that change a group.
fn check_args(options: &Options) -> Result<(), ToolOutput> {
    let has = |name: &str| options.has(name);
    let (deletes, resets) = (has("delete"), has("reset-offsets"));
    let (action, problem) = match () {
        () if deletes && !has("group") && !has("all-groups") => {
            ("delete", "takes the options [group] or [all-groups].")
        }
        () if deletes && (has("topic") || has("all-topics")) => {
            ("delete", "does not take the options [topic] or [all-topics].")
        }
        () if has("delete-offsets") && !(has("group") && has("topic")) => {
            ("delete-offsets", "takes the following options: [group], [topic]")
        }
        () if !resets => return Ok(()),
        () if has("dry-run") && has("execute") => ("reset-offsets", "only accepts one of [execute] and [dry-run]"),
        () if !has("dry-run") && !has("execute") => ("reset-offsets", "takes the option: [execute] or [dry-run]"),
        () if !has("group") => ("reset-offsets", "takes the option: [group]"),
        () if !has("topic") && !has("all-topics") && !has("from-file") => {
            ("reset-offsets", "takes one of these options: [all-topics], [from-file], [topic]")
        }
        () => match SCENARIOS.iter().position(|scenario| has(scenario)) {
            Some(first) => return options.check_not_combined(SCENARIOS[first], &SCENARIOS[first + 1..]),
            None => (
                "reset-offsets",
                "takes one of these options: [from-file], [to-current], [to-datetime], [to-earliest], [to-latest], \
                 [to-offset]",
            ),
        },
    };
    Err(options.usage(&format!("Option [{action}] {problem}")))
}

pub(super) fn run(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let has = |name: &str| tool.options.has(name);
    match () {
        () if has("list") => print_list(tool, admin, out),
        () if has("describe") => describe(tool, admin, out),
        () if has("delete") => delete(tool, admin, out),
        () if has("reset-offsets") => reset_offsets(tool, admin, out),
        () => delete_offsets(tool, admin, out),
    }
}

fn list_share_groups(tool: &ConsumerGroups, states: Vec<String>, admin: &mut Admin<'_, '_>) -> Step<Vec<GroupListing>> {
    let filter = GroupFilter { states, kinds: vec!["Share".into()], protocol_types: Vec::new() };
    Ok(list::in_hash_order(unchecked(admin.list_groups(&filter, tool.timeout()?))?))
}

/// Returns the groups named in the options, or all share groups.
fn selected_groups(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>) -> Step<SortedSet<String>> {
    let mut ids: SortedSet<String> = tool.options.values_of("group").map(str::to_owned).collect();
    if tool.options.has("all-groups") {
        for group in list_share_groups(tool, Vec::new(), admin)? {
            ids.insert(group.group_id);
        }
    }
    Ok(ids)
}

fn print_list(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let states = list::parse_filter_list(tool.options.value_of("state")?, &["Dead", "Empty", "Stable"], "state")?;
    let groups = list_share_groups(tool, states, admin)?;
    let width = column_width(15, groups.iter().map(|group| &*group.group_id));
    if tool.options.has("state") {
        out.line(format_args!("{} STATE", padded("GROUP", width)));
    }
    for GroupListing { group_id, state, .. } in groups {
        match tool.options.has("state") {
            true => out.line(format_args!("{} {}", padded(&group_id, width), state.as_deref().unwrap_or("Unknown"))),
            false => out.line(group_id),
        }
    }
    Ok(())
}

/// A table's columns, each with its title and minimum width. A column with a negative width needs `--verbose`.
type Columns = &'static [(&'static str, i8)];

const OFFSETS: Columns =
    &[("GROUP", 15), ("TOPIC", 15), ("PARTITION", 10), ("LEADER-EPOCH", -13), ("START-OFFSET", 13), ("LAG", 0)];
const MEMBERS: Columns = &[
    ("GROUP", 15),
    ("CONSUMER-ID", 15),
    ("HOST", 15),
    ("CLIENT-ID", 15),
    ("#PARTITIONS", 12),
    ("MEMBER-EPOCH", -13),
    ("ASSIGNMENT", 0),
];
const STATE: Columns = &[
    ("GROUP", 15),
    ("COORDINATOR (ID)", 25),
    ("STATE", 15),
    ("GROUP-EPOCH", -12),
    ("ASSIGNMENT-EPOCH", -17),
    ("#MEMBERS", 0),
];

fn print_table(tool: &ConsumerGroups, columns: Columns, mut rows: Vec<Vec<String>>, out: &mut Out) {
    rows.insert(0, columns.iter().map(|(title, _)| (*title).to_owned()).collect());
    let mut widths = Vec::new();
    for (column, (_, min_width)) in columns.iter().enumerate().rev() {
        match min_width {
            ..0 if !tool.options.has("verbose") => {
                for cells in &mut rows {
                    cells.remove(column);
                }
            }
            0 => widths.push(0),
            _ => widths
                .insert(0, column_width(min_width.unsigned_abs().into(), rows.iter().map(|cells| &*cells[column]))),
        }
    }
    for cells in rows.iter() {
        print_row(&widths, cells, out);
    }
    out.line("");
}

fn describe(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let mut groups = Vec::new();
    for id in &selected_groups(tool, admin)? {
        groups.push(future_get(admin.describe_share_group(id, tool.timeout()?))?);
    }
    let has = |name: &str| tool.options.has(name);
    for GroupDescription { group_id: id, state, mut members, coordinator, group_epoch, assignment_epoch, .. } in groups
    {
        if state == "Empty" && (has("members") || has("state")) {
            out.error_line(format_args!("\nShare group '{id}' has no active members."));
        }
        let mut rows = Vec::new();
        if has("state") {
            let address = admin.address(coordinator).map_or(":-1".to_owned(), |address| address.to_string());
            let (coordinator, count) = (format!("{address}  ({coordinator})"), members.len().to_string());
            rows.push(vec![id, coordinator, state, or_missing(group_epoch), or_missing(assignment_epoch), count]);
            print_table(tool, STATE, rows, out);
        } else if has("members") {
            members.order_by(|a, b| a.member_id.cmp(&b.member_id));
            for member in members {
                let count = member.assignment.len().to_string();
                let assigned =
                    if member.assignment.is_empty() { String::new() } else { format_assignment(&member.assignment) };
                rows.push(vec![
                    id.clone(),
                    member.member_id,
                    member.host,
                    member.client_id,
                    count,
                    or_missing(member.epoch),
                    assigned,
                ]);
            }
            if !rows.is_empty() {
                print_table(tool, MEMBERS, rows, out);
            }
        } else {
            let mut offsets = unchecked(admin.list_share_group_offsets(&id, tool.timeout()?))?;
            offsets.order_by(|a, b| a.partition.cmp(&b.partition));
            for offset in offsets {
                let (topic, index) = (offset.partition.topic.to_string(), offset.partition.partition.to_string());
                let (epoch, start) = (or_missing(offset.leader_epoch), or_missing(offset.start_offset));
                rows.push(vec![id.clone(), topic, index, epoch, start, or_missing(offset.lag)]);
            }
            print_table(tool, OFFSETS, rows, out);
        }
    }
    Ok(())
}

fn delete(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let known = list_share_groups(tool, Vec::new(), admin)?;
    let (mut results, mut empty) = (Vec::new(), Vec::new());
    for id in selected_groups(tool, admin)? {
        let (error, message) = match known.iter().find(|group| group.group_id == id) {
            None => (ErrorCode::GROUP_ID_NOT_FOUND, format!("Group '{id}' is not a share group.")),
            Some(group) if group.state.as_deref() != Some("Empty") => {
                (ErrorCode::NON_EMPTY_GROUP, format!("Share group '{id}' is not EMPTY."))
            }
            Some(_) => {
                empty.push(id);
                continue;
            }
        };
        results.push((id, Err(Throwable::of(error, Some(&message)))));
    }
    // DeleteGroups works for every type of group.
    results.extend(admin.delete_consumer_groups(&empty, tool.timeout()?)?);
    print_deleted("share", hash_order(results), out);
    Ok(())
}

fn delete_offsets(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let group = tool.options.value_of("group")?.unwrap_or_default();
    let topics: SortedSet<String> = tool.options.values_of("topic").map(str::to_owned).collect();
    let result = caught(admin.delete_share_group_offsets(group, &topics, tool.timeout()?))?;
    if let Err(error) = &result {
        print_error(error.message(), out);
    }
    let widths = [column_width(15, topics.iter().map(String::as_str)), 0];
    print_row(&widths, &titles(&["TOPIC", "STATUS"]), out);
    for topic in &topics {
        let failure = result.as_ref().map_or_else(Some, |failed| Some(&failed.iter().find(|it| it.0 == *topic)?.1));
        let status = failure.map_or("Successful".to_owned(), |error| format!("Error: {}", error.message()));
        print_row(&widths, &[topic.clone(), status], out);
    }
    out.line("");
    Ok(())
}

fn reset_offsets(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let (group, timeout) = (tool.options.value_of("group")?.unwrap_or_default(), tool.timeout()?);
    let problem = match caught(admin.describe_share_group(group, timeout))? {
        Ok(description) => (description.state == "Stable").then(|| format!("Share group '{group}' is not empty.")),
        Err(error) => (!error.is(ErrorCode::GROUP_ID_NOT_FOUND)).then(|| error.message().to_owned()),
    };
    if let Some(problem) = problem {
        out.error_line(problem);
        return Err(Stop::Exit(1));
    }
    let partitions = match tool.options.has("topic") {
        true => reset::partitions_to_reset(tool, group, admin, out)?,
        false => admin.list_share_group_offsets(group, timeout)?.into_iter().map(|it| it.partition).collect(),
    };
    let topics =
        admin.describe_all_topics(&partitions.iter().map(|tp| tp.topic.to_string()).collect(), PARTITION_LIMIT)?;
    let exists = |tp: &TopicPartition| {
        topics.iter().any(|it| *it.name == *tp.topic && (0..it.partitions.len() as i32).contains(&tp.partition))
    };
    let missing: Vec<String> = partitions.iter().filter(|tp| !exists(tp)).map(ToString::to_string).collect();
    if !missing.is_empty() {
        let message = format!("The partitions \"{}\" do not exist", missing.join(","));
        return Err(Throwable::of(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, Some(&message)).into());
    }
    let mut plan = reset::plan_offsets(tool, group, &partitions, admin, out)?;
    plan.order();
    if tool.options.has("execute") {
        admin.alter_share_group_offsets(group, &plan.iter().cloned().collect(), timeout)?;
    }
    if tool.options.has("export") {
        out.line(reset::export_csv(tool, &[(group.to_owned(), plan)]));
        return Ok(());
    }
    let cells = |(tp, offset): (TopicPartition, i64)| {
        vec![group.to_owned(), tp.topic.to_string(), tp.partition.to_string(), offset.to_string()]
    };
    let columns = &[("GROUP", 15), ("TOPIC", 15), ("PARTITION", 10), ("NEW-OFFSET", 0)];
    print_table(tool, columns, plan.into_iter().map(cells).collect(), out);
    Ok(())
}
