//! Implements `kafka-consumer-groups.sh --list`.

use super::super::java::{hash_order, padded, split};
use super::super::out::Out;
use super::{ConsumerGroups, future_get, unchecked};
use crate::base::Sort;
use crate::client::admin::{Admin, GroupFilter, GroupListing, Step, Throwable};

/// The consumer group states (`GroupState.groupStatesForType`). Java's iteration order for this set varies between
/// runs.
const STATES: [&str; 7] =
    ["Empty", "Assigning", "CompletingRebalance", "Stable", "Dead", "PreparingRebalance", "Reconciling"];
const TYPES: [&str; 2] = ["Consumer", "Classic"];

/// Matches consumer groups with either protocol, plus groups that only commit offsets
/// (`ListGroupsOptions.forConsumerGroups`).
fn consumer_group_filter() -> GroupFilter {
    GroupFilter {
        protocol_types: vec![String::new(), "consumer".into()],
        states: Vec::new(),
        kinds: vec!["Classic".into(), "Consumer".into()],
    }
}

/// Sorts listings in the order of a `HashMap` keyed by group ID.
pub(super) fn in_hash_order(groups: Vec<GroupListing>) -> Vec<GroupListing> {
    let by_id = groups.into_iter().map(|group| (group.group_id.clone(), group)).collect();
    hash_order(by_id).into_iter().map(|(_, group)| group).collect()
}

/// Returns the IDs of all consumer groups.
pub(super) fn group_ids(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>) -> Step<Vec<String>> {
    let groups = unchecked(admin.list_groups(&consumer_group_filter(), tool.timeout()?))?;
    Ok(in_hash_order(groups).into_iter().map(|group| group.group_id).collect())
}

pub(super) fn list(tool: &ConsumerGroups, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let (with_type, with_state) = (tool.options.has("type"), tool.options.has("state"));
    if !with_type && !with_state {
        for id in group_ids(tool, admin)?.iter() {
            out.line(id);
        }
        return Ok(());
    }
    let kinds = parse_filter_list(tool.options.value_of("type")?, &TYPES, "types")?;
    let states = parse_filter_list(tool.options.value_of("state")?, &STATES, "state")?;
    let filter = GroupFilter { states, kinds, ..consumer_group_filter() };
    let groups = in_hash_order(future_get(admin.list_groups(&filter, tool.timeout()?))?);
    let id_width = groups.iter().map(|group| group.group_id.len()).fold(15, usize::max) + 10;
    let mut row = |id: &str, kind: &str, state: &str| {
        let kind = if with_type { format!(" {}", padded(kind, 20)) } else { String::new() };
        let state = if with_state { format!(" {}", padded(state, 20)) } else { String::new() };
        out.line(format_args!("{}{kind}{state}", padded(id, id_width)));
    };
    row("GROUP", "TYPE", "STATE");
    for group in groups {
        let or_unknown = |text: Option<String>| text.unwrap_or_else(|| "Unknown".into());
        row(&group.group_id, &or_unknown(group.kind), &or_unknown(group.state));
    }
    Ok(())
}

/// Parses a list such as `stable,empty`, and normalizes the capitalization.
pub(super) fn parse_filter_list(list: Option<&str>, valid: &[&str], label: &str) -> Result<Vec<String>, Throwable> {
    let Some(list) = list.filter(|list| !list.is_empty()) else { return Ok(Vec::new()) };
    let mut values = Vec::new();
    for word in split(list, ',') {
        let Some(found) = valid.iter().find(|known| known.eq_ignore_ascii_case(word.trim())) else {
            let plural = if label == "types" { "types" } else { "states" };
            let message = format!("Invalid {label} list '{list}'. Valid {plural} are: {}", valid.join(", "));
            return Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message));
        };
        values.push((*found).to_owned());
    }
    values.order();
    values.dedup();
    Ok(values)
}
