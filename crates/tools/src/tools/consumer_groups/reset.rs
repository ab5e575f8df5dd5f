//! Implements `kafka-consumer-groups.sh --reset-offsets`.

use super::super::java::{hash_order, parse_date_time, parse_duration_ms, parse_int, parse_long, split};
use super::super::out::Out;
use super::describe::log_offsets;
use super::table::{print_row, titles};
use super::{ConsumerGroups, LOGGER, SCENARIOS, print_error, unchecked};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::client::admin::{Admin, Step, Stop, Throwable};
use crate::wire::ErrorCode;

/// A group's new offsets, in `HashMap` order.
type Plan = Vec<(TopicPartition, i64)>;

pub(super) fn reset(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let ids = tool.selected_groups(admin)?;
    let groups = hash_order(admin.describe_consumer_groups(&ids, tool.timeout()?)?.into_iter().collect());
    let mut plans: Vec<(String, Plan)> = Vec::new();
    for (id, group) in groups {
        let state = match group {
            Ok(group) => group.state,
            Err(error) if error.is(ErrorCode::GROUP_ID_NOT_FOUND) => "Dead".to_owned(),
            Err(error) => return unchecked(Err(Stop::Failed(error))),
        };
        let plan = match state.as_str() {
            "Empty" | "Dead" => reset_inactive(tool, &id, admin, out)?,
            _ => {
                let requirement = format!("Assignments can only be reset if the group '{id}' is inactive");
                print_error(&format!("{requirement}, but the current state is {state}."), out);
                Plan::new()
            }
        };
        plans.push((id, plan));
    }
    let plans = hash_order(plans);
    match tool.options.has("export") {
        true => out.line(export_csv(tool, &plans)),
        false => print_plans(&plans, out),
    }
    Ok(())
}

fn print_plans(plans: &[(String, Plan)], out: &mut Out) {
    let widths = [30, 30, 10, 15];
    if !plans.is_empty() {
        print_row(&widths, &titles(&["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"]), out);
    }
    for (id, plan) in plans {
        for (tp, offset) in plan {
            let cells = [id.clone(), tp.topic.to_string(), tp.partition.to_string(), offset.to_string()];
            print_row(&widths, &cells, out);
        }
    }
    out.line("");
}

/// Formats the plans as CSV. With more than one group, each line starts with the group ID.
pub(super) fn export_csv(tool: &ConsumerGroups, plans: &[(String, Plan)]) -> String {
    let is_single_group = tool.options.values_of("group").count() == 1;
    let mut text = String::new();
    for (id, plan) in plans {
        let id = if is_single_group { String::new() } else { format!("{},", quote_csv(id)) };
        for (tp, offset) in plan {
            text += &format!("{id}{},{},{offset}\n", tp.topic, tp.partition);
        }
    }
    text
}

fn quote_csv(text: &str) -> String {
    match text.contains(['"', ',', '\n', '\r']) {
        true => format!("\"{}\"", text.replace('"', "\"\"")),
        false => text.to_owned(),
    }
}

fn reset_inactive(tool: &ConsumerGroups, group: &str, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<Plan> {
    let partitions = partitions_to_reset(tool, group, admin, out)?;
    let plan = hash_order(plan_offsets(tool, group, &partitions, admin, out)?);
    if tool.options.has("execute") && !tool.options.has("dry-run") {
        let offsets: SortedMap<TopicPartition, i64> = plan.iter().cloned().collect();
        admin.alter_consumer_group_offsets(group, &offsets, tool.timeout()?)?;
    }
    Ok(plan)
}

pub(super) fn partitions_to_reset(
    tool: &ConsumerGroups,
    group: &str,
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<Vec<TopicPartition>> {
    let options = &tool.options;
    if options.has("all-topics") {
        let committed = committed_offsets(tool, group, admin)?;
        return Ok(hash_order(committed.into_iter().collect()).into_iter().map(|(tp, _)| tp).collect());
    }
    if !options.has("topic") {
        if options.has("from-file") {
            return Ok(Vec::new());
        }
        let message = "One of the reset scopes should be defined: --all-topics, --topic.";
        return Err(tool.exit_with_usage(message, out));
    }
    let mut found = Vec::new();
    let mut whole_topics = SortedSet::new();
    for argument in options.values_of("topic") {
        if argument.contains(':') {
            found.extend(parse_topic_argument(argument)?);
        } else {
            whole_topics.insert(argument.to_owned());
        }
    }
    for topic in admin.describe_all_topics(&whole_topics, super::super::topics::PARTITION_LIMIT)? {
        found.extend(topic.partitions.iter().map(|p| TopicPartition::new(topic.name.as_str(), p.partition)));
    }
    Ok(found)
}

/// Parses an argument such as `orders:0,1,2`.
pub(super) fn parse_topic_argument(argument: &str) -> Result<Vec<TopicPartition>, Throwable> {
    let parts = split(argument, ':');
    let [topic, partitions] = parts[..] else {
        let message = format!("Invalid topic arg '{argument}', expected topic name and partitions");
        return Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message));
    };
    let partition = |text: &str| {
        let index = parse_int(text).map_err(|_| {
            let message = format!("Invalid partition '{text}' specified in topic arg '{argument}''");
            Throwable::new(Throwable::ILLEGAL_ARGUMENT, message)
        })?;
        Ok(TopicPartition::new(topic, index))
    };
    split(partitions, ',').into_iter().map(partition).collect()
}

/// Returns each partition's new offset (`prepareOffsetsToReset`).
pub(super) fn plan_offsets(
    tool: &ConsumerGroups,
    group: &str,
    partitions: &[TopicPartition],
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<Plan> {
    let options = &tool.options;
    let has = |name: &str| options.has(name);
    match () {
        () if has("to-offset") => {
            let offset = options.long("to-offset")?.unwrap_or_default();
            let requested = partitions.iter().map(|tp| (tp.clone(), offset)).collect();
            clamp_to_log_range(tool, requested, admin, out)
        }
        () if has("to-earliest") => Ok(log_offsets(tool, partitions.iter(), -2, admin)?.into_iter().collect()),
        () if has("to-latest") => Ok(log_offsets(tool, partitions.iter(), -1, admin)?.into_iter().collect()),
        () if has("shift-by") => shift_by(tool, group, partitions, admin, out),
        () if has("to-datetime") => {
            let text = options.value_of("to-datetime")?.unwrap_or_default();
            let timestamp = parse_date_time(text).map_err(|error| Throwable::around(Throwable::RUNTIME, error))?;
            at_timestamp(tool, partitions, timestamp, admin, out)
        }
        () if has("by-duration") => {
            let span_ms = parse_duration_ms(options.value_of("by-duration")?.unwrap_or_default())?;
            let (_, now_ms) = admin.clock();
            at_timestamp(tool, partitions, now_ms.saturating_sub(span_ms), admin, out)
        }
        () if has("from-file") => from_file(tool, group, admin, out),
        () if has("to-current") => to_current(tool, group, partitions, admin),
        () => {
            let scenarios = SCENARIOS.map(|scenario| format!("[{scenario}]")).join(", ");
            let message = format!("Option '[reset-offsets]' requires one of the following scenarios: [{scenarios}]");
            Err(tool.exit_with_usage(&message, out))
        }
    }
}

fn committed_offsets(
    tool: &ConsumerGroups,
    group: &str,
    admin: &mut Admin<'_, '_>,
) -> Step<SortedMap<TopicPartition, i64>> {
    if tool.is_share {
        let offsets = admin.list_share_group_offsets(group, tool.timeout()?)?;
        return Ok(offsets.into_iter().filter_map(|it| Some((it.partition, it.start_offset?))).collect());
    }
    let committed = unchecked(admin.list_consumer_group_offsets(group, tool.timeout()?))?;
    Ok(committed.into_iter().filter_map(|(tp, committed)| Some((tp, committed?.offset))).collect())
}

fn shift_by(
    tool: &ConsumerGroups,
    group: &str,
    partitions: &[TopicPartition],
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<Plan> {
    let committed = committed_offsets(tool, group, admin)?;
    let mut requested = Plan::new();
    for tp in partitions {
        let shift = tool.options.long("shift-by")?.unwrap_or_default();
        let Some(offset) = committed.get(tp) else {
            let message = format!("Cannot shift offset for partition {tp} since there is no current committed offset");
            return Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message).into());
        };
        requested.push((tp.clone(), offset.wrapping_add(shift)));
    }
    clamp_to_log_range(tool, requested, admin, out)
}

/// Returns the offsets at `timestamp`. A partition with no record at or after that time gets its latest offset.
fn at_timestamp(
    tool: &ConsumerGroups,
    partitions: &[TopicPartition],
    timestamp: i64,
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<Plan> {
    let found = log_offsets(tool, partitions.iter(), timestamp, admin)?;
    let (mut plan, empty): (Plan, Plan) = found.into_iter().partition(|(_, offset)| *offset >= 0);
    for (tp, _) in hash_order(empty.clone()) {
        let subject = format!("Partition {} from topic {}", tp.partition, tp.topic);
        out.line(format_args!("\nWarn: {subject} is empty. Falling back to latest known offset."));
    }
    plan.extend(log_offsets(tool, empty.iter().map(|(tp, _)| tp), -1, admin)?);
    Ok(plan)
}

fn to_current(
    tool: &ConsumerGroups,
    group: &str,
    partitions: &[TopicPartition],
    admin: &mut Admin<'_, '_>,
) -> Step<Plan> {
    let committed = committed_offsets(tool, group, admin)?;
    let uncommitted: Vec<&TopicPartition> = partitions.iter().filter(|tp| !committed.contains_key(tp)).collect();
    let mut plan: Plan = partitions.iter().filter_map(|tp| Some((tp.clone(), *committed.get(tp)?))).collect();
    plan.extend(log_offsets(tool, uncommitted.into_iter(), -1, admin)?);
    Ok(plan)
}

/// Reads offsets from a file of `topic,partition,offset` lines, which can also start with a group ID.
fn from_file(tool: &ConsumerGroups, group: &str, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<Plan> {
    let path = tool.options.value_of("from-file")?.unwrap_or_default();
    let text = tool.files.read_as_string(path).map_err(|error| Throwable::around(Throwable::RUNTIME, error))?;
    let lines = split(text, '\n');
    let mut plans: Vec<(String, TopicPartition, i64)> = Vec::new();
    let is_single_group = tool.options.values_of("group").count() == 1;
    for line in lines.iter().map(|line| line.trim_end_matches('\r')).filter(|line| !line.is_empty()) {
        let fields = split_csv_line(line);
        let fields: Vec<&str> = fields.iter().map(String::as_str).collect();
        let (id, rest) = match fields[..] {
            ref rest if is_single_group && rest.len() == 3 => (group, rest),
            [id, ref rest @ ..] if rest.len() == 3 => (id, rest),
            _ => return Err(unparsable(line).into()),
        };
        let (partition, offset) = (parse_int(rest[1].trim()), parse_long(rest[2].trim()));
        let (Ok(partition), Ok(offset)) = (partition, offset) else { return Err(unparsable(line).into()) };
        let tp = TopicPartition::new(rest[0], partition);
        plans.retain(|(known, other, _)| !(known == id && *other == tp));
        plans.push((id.to_owned(), tp, offset));
    }
    let plan: Plan = plans.into_iter().filter(|(id, ..)| id == group).map(|(_, tp, offset)| (tp, offset)).collect();
    if plan.is_empty() {
        print_error(&format!("No reset plan for group {group} found"), out);
        return Ok(plan);
    }
    clamp_to_log_range(tool, plan, admin, out)
}

/// Splits a CSV line into fields. Fields can be quoted, as they are in spreadsheet exports.
fn split_csv_line(line: &str) -> Vec<String> {
    let (mut fields, mut field, mut is_quoted) = (Vec::new(), String::new(), false);
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            // A doubled quote is a literal quote.
            '"' if is_quoted && chars.next_if_eq(&'"').is_some() => field.push('"'),
            '"' if is_quoted => is_quoted = false,
            '"' if field.trim().is_empty() => {
                field.clear();
                is_quoted = true;
            }
            ',' if !is_quoted => fields.push(std::mem::take(&mut field)),
            c => field.push(c),
        }
    }
    fields.push(field);
    fields
}

fn unparsable(line: &str) -> Throwable {
    let message = format!("Cannot read `{line}` as topic,partition,offset");
    Throwable::around(Throwable::RUNTIME, Throwable::new("java.io.IOException", message))
}

/// Clamps offsets to each log's range, and warns about each one that changes (`checkOffsetsRange`).
fn clamp_to_log_range(tool: &ConsumerGroups, requested: Plan, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<Plan> {
    let starts = log_offsets(tool, requested.iter().map(|(tp, _)| tp), -2, admin)?;
    let ends = log_offsets(tool, requested.iter().map(|(tp, _)| tp), -1, admin)?;
    let (_, now_ms) = admin.clock();
    let mut plan = Plan::new();
    for (tp, offset) in hash_order(requested) {
        let (start, end) = (starts[&tp], ends[&tp]);
        let (clamped, reason) = match offset {
            offset if offset > end => (end, "higher than latest offset"),
            offset if offset < start => (start, "lower than earliest offset"),
            offset => (offset, ""),
        };
        if clamped != offset {
            let text =
                format!("New offset ({offset}) is {reason} for topic partition {tp}. Value will be set to {clamped}");
            match tool.is_share {
                true => out.log(now_ms, "WARN", text + ".", "org.apache.kafka.tools.GroupOffsetsResetter"),
                false => out.log(now_ms, "WARN", text, LOGGER),
            }
        }
        plan.push((tp, clamped));
    }
    Ok(plan)
}

#[cfg(test)]
mod tests {
    use super::split_csv_line;

    #[test]
    fn parses_quoted_csv_fields() {
        assert_eq!(split_csv_line("t,0,1"), ["t", "0", "1"]);
        assert_eq!(split_csv_line("\"t\",\"0\", \"1\""), ["t", "0", "1"]);
        assert_eq!(split_csv_line("t, 0 ,1"), ["t", " 0 ", "1"]);
        assert_eq!(split_csv_line("\"a,b\",\"\",\"say \"\"hi\"\"\""), ["a,b", "", "say \"hi\""]);
    }
}
