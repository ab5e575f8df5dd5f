//! Implements `kafka-consumer-groups.sh --delete` and `--delete-offsets`.

use super::super::java::{hash_order, hash_set_order};
use super::super::out::Out;
use super::reset::parse_topic_argument;
use super::table::{MISSING, column_width, print_row, titles};
use super::{ConsumerGroups, print_error};
use crate::base::{Sort, SortedMap, SortedSet, TopicPartition};
use crate::client::admin::{Admin, Step, Throwable, caught};
use crate::wire::ErrorCode;

pub(super) fn delete_groups(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let ids = tool.selected_groups(admin)?;
    print_deleted(
        "consumer",
        hash_order(admin.delete_consumer_groups(&ids, tool.timeout()?)?.into_iter().collect()),
        out,
    );
    Ok(())
}

/// Prints the results of deleting groups. `kind` is `consumer` or `share`.
pub(super) fn print_deleted(kind: &str, results: Vec<(String, Result<(), Throwable>)>, out: &mut Out) {
    let (mut deleted, mut failed) = (Vec::new(), Vec::new());
    for (id, result) in results {
        match result {
            Ok(()) => deleted.push(format!("'{id}'")),
            Err(error) => failed.push((id, error)),
        }
    }
    let deleted = deleted.join(", ");
    if failed.is_empty() {
        return out.line(format_args!("Deletion of requested {kind} groups ({deleted}) was successful."));
    }
    print_error(&format!("Deletion of some {kind} groups failed:"), out);
    for (id, error) in failed {
        out.line(format_args!("* Group '{id}' could not be deleted due to: {error}"));
    }
    if !deleted.is_empty() {
        out.line(format_args!("\nThese {kind} groups were deleted successfully: {deleted}"));
    }
}

/// The exception for each partition, or `None` if its offset was deleted.
type Outcomes = SortedMap<TopicPartition, Option<Throwable>>;

pub(super) fn delete_offsets(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let group = tool.options.value_of("group")?.unwrap_or_default();
    let (error, outcomes) = delete_group_offsets(tool, group, admin)?;
    match error {
        ErrorCode::NONE => out.line(format_args!("Request succeeded for deleting offsets from group {group}.")),
        ErrorCode::INVALID_GROUP_ID
        | ErrorCode::GROUP_ID_NOT_FOUND
        | ErrorCode::GROUP_AUTHORIZATION_FAILED
        | ErrorCode::NON_EMPTY_GROUP => print_error(error.message(), out),
        ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC
        | ErrorCode::TOPIC_AUTHORIZATION_FAILED
        | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
            print_error("Encountered some partition-level error, see the follow-up details.", out);
        }
        other => print_error(&format!("Encountered some unknown error: {other}"), out),
    }
    let widths = [column_width(15, outcomes.keys().map(|tp| &*tp.topic)), 10, 15];
    print_row(&widths, &titles(&["TOPIC", "PARTITION", "STATUS"]), out);
    let mut rows: Vec<(&TopicPartition, &Option<Throwable>)> = outcomes.iter().collect();
    rows.order_by_key(|(tp, _)| format!("{}{}", tp.topic, tp.partition));
    for (tp, outcome) in rows {
        let partition = if tp.partition >= 0 { tp.partition.to_string() } else { MISSING.to_owned() };
        // The exception comes from a future, so its message is the cause's `toString()`.
        let status = outcome.as_ref().map_or("Successful".to_owned(), |error| format!("Error: {error}"));
        print_row(&widths, &[tp.topic.to_string(), partition, status], out);
    }
    out.line("");
    Ok(())
}

fn delete_group_offsets(tool: &ConsumerGroups, group: &str, admin: &mut Admin<'_, '_>) -> Step<(ErrorCode, Outcomes)> {
    let mut outcomes = Outcomes::new();
    let mut partitions = SortedSet::new();
    let mut whole_topics = SortedSet::new();
    for argument in tool.options.values_of("topic") {
        if argument.contains(':') {
            partitions.extend(parse_topic_argument(argument)?);
        } else {
            whole_topics.insert(argument.to_owned());
        }
    }
    for (name, topic) in admin.describe_topics(&whole_topics, super::super::topics::PARTITION_LIMIT)? {
        match topic {
            Ok(topic) => {
                partitions.extend(topic.partitions.iter().map(|p| TopicPartition::new(name.as_str(), p.partition)))
            }
            Err(error) => {
                outcomes.insert(TopicPartition::new(name, -1), Some(error));
            }
        }
    }
    let deleted = caught(admin.delete_consumer_group_offsets(group, &partitions, tool.timeout()?))?;
    let mut first_error = ErrorCode::NONE;
    for tp in hash_set_order(partitions) {
        let error = match &deleted {
            Err(error) => Some(error.clone()),
            Ok(errors) => match errors.get(&tp) {
                Some(error) => (!error.is_ok()).then(|| Throwable::of(*error, None)),
                None => {
                    let message =
                        format!("Offset deletion result for partition \"{tp}\" was not included in the response");
                    Some(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message))
                }
            },
        };
        if first_error.is_ok()
            && let Some(error) = &error
        {
            first_error = error.error().unwrap_or(ErrorCode::UNKNOWN_SERVER_ERROR);
        }
        outcomes.insert(tp, error);
    }
    if let Err(error) = &deleted {
        first_error = error.error().unwrap_or(ErrorCode::UNKNOWN_SERVER_ERROR);
    }
    Ok((first_error, outcomes))
}
