//! Builds topics and their backlogs from the groups' tables, for output that describes no topics.

use super::topics::Topic;
use super::{Description, Report};
use crate::base::reports::Unit;

/// The most records that an imported cluster starts with.
const MAX_BACKLOG: u64 = 100_000;

/// How long an imported consumer takes for a record. Without any work, its lag would be gone in an instant.
pub(super) const WORK_FLAG: &str = " --work 10ms";

/// Adds the topics that the groups' tables name, if there are no others.
pub(super) fn infer_topics(description: &mut Description) {
    if !description.topics.is_empty() {
        return;
    }
    for group in description.groups.values() {
        for (name, partition) in group.lags.keys() {
            let topic = description.topics.entry(name.clone()).or_insert_with(|| Topic::inferred(group.line));
            topic.partitions = topic.partitions.max(partition + 1);
        }
    }
}

/// Returns the commands that give each inferred topic its lag.
pub(super) fn commands(Description { topics, groups, .. }: &Description, report: &mut Report) -> String {
    let mut backlogs = Vec::new();
    for (name, topic) in topics.iter().filter(|(_, topic)| topic.is_inferred) {
        let consumer_groups = || groups.values().filter(|group| group.topics().any(|topic| topic == name));
        let lag = |partition| consumer_groups().filter_map(|group| *group.lags.get(&(name.clone(), partition))?).max();
        let lags: Vec<Option<u64>> = (0..topic.partitions).map(lag).collect();
        if lags.contains(&None) {
            let message = format!("The output doesn't show the lag of every partition of {name}.");
            report.warn(topic.line, message, "In the model, those partitions start with none.", None);
        }
        if consumer_groups().count() > 1 {
            let reason = "In the model, they all start with the largest lag in each partition.";
            report.warn(topic.line, format!("Several groups read {name}."), reason, None);
        }
        backlogs.push((name, topic.line, lags));
    }
    let total = backlogs.iter().flat_map(|(.., lags)| lags).flatten().fold(0, |sum: u64, lag| sum.saturating_add(*lag));
    let divisor = total.div_ceil(MAX_BACKLOG).max(1);
    let mut text = String::new();
    for (name, line, lags) in backlogs {
        let message = format!("The total lag is {} records.", Unit::Count.format(total));
        let advice = "To find out when the group will catch up, import the same text in the Scale out experiment.";
        match divisor {
            1 => report.note(line, message, &format!("In the model, a record takes 10 ms to process. {advice}"), None),
            _ => report.warn(
                line,
                message,
                &format!("The model starts with 1/{divisor} of that, at 10 ms per record. {advice}"),
                None,
            ),
        }
        let counts: Vec<String> = lags.iter().map(|lag| lag.unwrap_or(0).div_ceil(divisor).to_string()).collect();
        text += &format!("backlog {name} {}\n", counts.join(","));
    }
    text
}
