//! Checks the group coordinator's records, partitioning, classic groups, and offsets.

pub(crate) mod classic;
pub(crate) mod consumer;
mod consumer_state;
pub(crate) mod json;
mod lab;
pub(crate) mod offsets;
pub(crate) mod records;
pub(crate) mod server_assignors;

use crate::{check_eq, int, text};
use kafka_terrarium::broker::group::coordinator_partition;
use serde_json::Value;

/// A reason to skip entries, and a predicate for the entries it applies to.
type Rule = (&'static str, fn(&Value) -> bool);

/// The reasons for skipping entries in `group_coordinator_classic`.
pub(crate) const UNCHECKED_CLASSIC: [Rule; 3] = [
    ("the test starts with a share group, which this check can't set up", |entry| {
        steps(entry).iter().any(|step| step["state_before"] == "share")
    }),
    ("the test puts the group by hand into a state that no request leads to: Dead, or Empty with members", |entry| {
        steps(entry).iter().any(|step| {
            let mut after = step["expected"]["groups_after"].as_object().into_iter().flatten();
            is_forced_state(&step["state_before"]) || after.any(|(_, group)| is_forced_state(group))
        })
    }),
    ("the test begins a rebalance by hand that no request asks for", |entry| {
        steps(entry).windows(2).any(|pair| forces_rebalance(&pair[0], &pair[1]))
    }),
];

/// The reasons for skipping entries in `offset_management`.
pub(crate) const UNCHECKED_OFFSETS: [Rule; 2] = [
    ("the test puts the group by hand into a state that no request leads to: Dead, or Empty with members", |entry| {
        is_forced_state(&entry["input"]["group_state"])
    }),
    (
        "the test sets by hand which topics a group without members is subscribed to, and the entry does not say",
        |entry| {
            let has_members =
                !entry["input"]["group_state"]["members"].as_object().is_none_or(|members| members.is_empty());
            !has_members && entry["expected"].to_string().contains("GROUP_SUBSCRIBED_TO_TOPIC")
        },
    ),
];

fn steps(entry: &Value) -> &[Value] {
    entry["input"]["steps"].as_array().map_or(&[], Vec::as_slice)
}

fn is_forced_state(state: &Value) -> bool {
    let has_members = state["members"].as_object().is_some_and(|members| !members.is_empty());
    state["state"] == "Dead" || state["state"] == "Empty" && has_members
}

/// Returns `true` if a clock advance alone moves a group from CompletingRebalance back to PreparingRebalance without
/// losing a member.
fn forces_rebalance(step: &Value, next: &Value) -> bool {
    let before = &step["expected"]["state_after"];
    let after = next["expected"]["groups_after"].as_object().into_iter().flat_map(|groups| groups.values());
    before["state"] == "CompletingRebalance"
        && after
            .into_iter()
            .any(|after| after["state"] == "PreparingRebalance" && after["members"] == before["members"])
}

/// `coordinator_partition`: checks which partition coordinates an ID.
pub(crate) fn check_partition(entry: &Value) -> Result<(), String> {
    let id = text(&entry["input"]["id"]);
    let partitions = entry["expected"]["partition_for_count"].as_object().ok_or("no partitions")?;
    partitions.iter().try_for_each(|(count, partition)| {
        let count = count.parse().map_err(|_| "not a count")?;
        check_eq("partition", i64::from(coordinator_partition(id, count)), int(partition))
    })
}
