//! Explains why a group processed records twice, or skipped them.

use super::explainer::{Explainer, PastEvent, PastEventKind};
use super::grounds::SortCauses;
use crate::base::{EventId, HostId, SortedMap, TopicPartition};
use crate::client::Call;
use crate::machine::{Fact, PositionFrom, split_topic};
use crate::narrate::{member_client, offset_range};
use crate::script::Statement;
use crate::sim::Command;
use terrarium_model::inspector::{Cause, CauseKind};

impl Explainer<'_> {
    /// Explains why an application processed records that its group had already processed, if it did.
    pub(super) fn explain_reprocessing(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::Processed { group, partition: tp, first_offset, .. } = fact else { return Vec::new() };
        let Some(read_start) = self.read_start(event, tp) else { return Vec::new() };
        let Some((processed, end)) =
            self.last_processed(group, tp, read_start.0.id).filter(|(_, end)| end >= first_offset)
        else {
            return Vec::new();
        };
        let (read_start, from, had_no_commit) = read_start;
        let (subject, previous_member) = (self.subject(event.host), self.subject(processed.host));
        let range = offset_range(from.min(*first_offset), end);
        let mut causes = vec![Cause::new(
            processed.id,
            processed.at,
            CauseKind::Event,
            format!("{previous_member} had processed {tp} up to offset {end}."),
        )];
        let commits = self.client_setting("enable.auto.commit", processed.host);
        let setting = match commits.value.as_deref() {
            Some("true") => self.client_setting("auto.commit.interval.ms", processed.host),
            _ => commits,
        };
        let text = match had_no_commit {
            true => format!("{previous_member} hadn’t committed any offsets."),
            false => format!("{previous_member} had committed offset {from} as the next one to read."),
        };
        causes.push(Cause::new(processed.id, processed.at, CauseKind::Event, text).with(setting));
        causes.extend(self.rejected_commit(processed, read_start.id));
        causes.extend(self.explain_handover(group, processed, read_start.id));
        causes.sort_and_dedup();
        let text = format!("{subject} started at offset {from}, so it processed {range} a second time.");
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains why a member skipped records when it started reading, if it did.
    pub(super) fn explain_skip(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::OffsetReset { partition: tp, offset, from } = fact else { return Vec::new() };
        let Some(group) = self.group_of(event.host, event.id) else { return Vec::new() };
        let subject = self.subject(event.host);
        let cause = |text: String| Cause::new(event.id, event.at, CauseKind::Event, text);
        if *from == PositionFrom::Policy {
            let processed = self.last_processed(&group, tp, event.id);
            let out_of_range =
                processed.map_or_else(Vec::new, |(_, end)| self.explain_offset_out_of_range(event, tp, *offset, end));
            if !out_of_range.is_empty() {
                return out_of_range;
            }
            let setting = self.client_setting("auto.offset.reset", event.host);
            return vec![
                cause(format!("The group had no committed offset for {tp}, so {subject} started at offset {offset}."))
                    .with(setting),
            ];
        }
        let processed = self.last_processed(&group, tp, event.id);
        let Some((processed, end)) = processed.filter(|(_, end)| end + 1 < *offset) else { return Vec::new() };
        let committed = self.facts_before(event.id).find_map(|(event, fact)| match fact {
            Fact::CommitAcknowledged { group: other, offsets, .. } if **other == *group => {
                offsets.iter().find(|(partition, _)| partition == tp).map(|(_, at)| (event, *at))
            }
            _ => None,
        });
        let Some((committed, _)) = committed.filter(|(_, at)| *from == PositionFrom::Committed && at == offset) else {
            // A command moved the member, or its group, to this offset.
            let command = if *from == PositionFrom::Seek {
                let consumer = self.host_name(event.host);
                self.command_before(event.id, |statement| is_seek(statement, &consumer, tp))
            } else {
                let is_reset = |other: &&PastEvent| match &other.kind {
                    PastEventKind::Command(line) => resets_offsets(line, &group, &tp.topic),
                    _ => false,
                };
                self.before(event.id).find(is_reset).map(|reset| self.command_cause(reset))
            };
            let Some(command) = command else { return Vec::new() };
            let skipped = offset_range(end + 1, offset - 1);
            return vec![
                command,
                cause(format!("{subject} started at offset {offset}, so the group skipped {skipped}.")),
            ];
        };
        let (previous_member, skipped) = (self.subject(committed.host), offset_range(end + 1, offset - 1));
        let text = format!("{previous_member} committed offset {offset} but had only processed up to offset {end}.");
        let setting = self.client_setting("enable.auto.commit", committed.host);
        let mut causes = vec![Cause::new(committed.id, committed.at, CauseKind::Event, text).with(setting)];
        causes.extend(self.explain_handover(&group, processed, event.id));
        causes.sort_and_dedup();
        causes.push(cause(format!("{subject} started at offset {offset}, so the group skipped {skipped}.")));
        causes
    }

    /// Returns the failed commit of records that a member had processed, if there was one.
    fn rejected_commit(&self, processed: &PastEvent, until: EventId) -> Option<Cause> {
        let after = self.after(processed.id).take_while(|event| event.id < until);
        let is_rejection = |event: &&PastEvent| {
            event.host == processed.host
                && matches!(&event.kind, PastEventKind::Fact(fact) if matches!(**fact, Fact::CommitFailed { .. }))
        };
        let event = after.into_iter().find(is_rejection)?;
        let text = format!(
            "The offset commit from {} was rejected because that member was no longer in the group.",
            self.host_name(event.host)
        );
        Some(Cause::new(event.id, event.at, CauseKind::Event, text))
    }

    /// Returns the event and offset at which a member started reading a partition, and whether its group had no
    /// committed offset.
    fn read_start(&self, event: &PastEvent, tp: &TopicPartition) -> Option<(&PastEvent, i64, bool)> {
        self.facts_before(event.id).find_map(|(other, fact)| match fact {
            Fact::OffsetReset { partition, offset, from } if partition == tp && other.host == event.host => {
                Some((other, *offset, *from == PositionFrom::Policy))
            }
            _ => None,
        })
    }

    /// Returns the highest offset of a partition that a group had processed before an event, and the event that reported it.
    fn last_processed(&self, group: &str, tp: &TopicPartition, id: EventId) -> Option<(&PastEvent, i64)> {
        let processed = self.facts_before(id).filter_map(|(event, fact)| match fact {
            Fact::Processed { group: other, partition, last_offset, .. } if **other == *group && partition == tp => {
                Some((event, *last_offset))
            }
            _ => None,
        });
        processed.max_by_key(|(event, last)| (*last, event.id))
    }

    /// Returns the last group that a client belonged to.
    pub(super) fn group_of(&self, host: Option<HostId>, id: EventId) -> Option<std::sync::Arc<str>> {
        self.facts_before(id).find_map(|(event, fact)| match fact {
            Fact::JoinedGroup { group, .. } | Fact::MemberEpoch { group, .. } if event.host == host => {
                Some(group.clone())
            }
            _ => None,
        })
    }

    /// Explains why a partition moved between members: the first one left the group, or the group rebalanced.
    fn explain_handover(&self, group: &str, from: &PastEvent, to: EventId) -> Vec<Cause> {
        let member = self.host_name(from.host);
        let since = |predicate: &dyn Fn(&Fact) -> bool| {
            let mut facts = self.facts_before(to).take_while(|(event, _)| event.id > from.id);
            facts.find(|(_, fact)| predicate(fact)).map(|(event, _)| event.id)
        };
        let removed = since(&|fact| match fact {
            Fact::MemberRemoved { group: other, member: removed_member, .. } => {
                **other == *group && member_client(removed_member) == member
            }
            _ => false,
        });
        let rebalance = || {
            since(&|fact| match fact {
                Fact::GroupRebalancing { group: other, .. } | Fact::GroupTargeted { group: other, .. } => {
                    **other == *group
                }
                _ => false,
            })
        };
        removed.or_else(rebalance).map_or_else(Vec::new, |id| self.explain_event(id))
    }

    /// Returns the event at which a group last started reprocessing records.
    pub(super) fn last_reprocessing(&self, group: &str) -> Option<EventId> {
        let mut reached: SortedMap<&TopicPartition, (i64, bool)> = SortedMap::new();
        let mut last = None;
        for event in self.after(EventId(0)) {
            let PastEventKind::Fact(fact) = &event.kind else { continue };
            let Fact::Processed { group: other, partition, first_offset, last_offset, .. } = &**fact else { continue };
            if **other != *group {
                continue;
            }
            let (end, was_repeat) = reached.get(partition).copied().unwrap_or((-1, false));
            let is_repeat = *first_offset <= end;
            if is_repeat && !was_repeat {
                last = Some(event.id);
            }
            reached.insert(partition, (end.max(*last_offset), is_repeat));
        }
        last
    }

    /// Returns the event at which a member last skipped records.
    pub(super) fn last_skip(&self, group: &str) -> Option<EventId> {
        let resets = self.facts_before(EventId(u64::MAX)).filter(|(_, fact)| matches!(fact, Fact::OffsetReset { .. }));
        let group_resets =
            resets.filter(|(event, _)| self.group_of(event.host, event.id).is_some_and(|other| *other == *group));
        group_resets
            .into_iter()
            .find(|(event, fact)| !self.explain_skip(event, fact).is_empty())
            .map(|(event, _)| event.id)
    }
}

/// Returns whether a statement moves `consumer` in the partition `tp`.
fn is_seek(statement: &Statement, consumer: &str, tp: &TopicPartition) -> bool {
    let Statement::Change(Command::Call { consumer: name, call: Call::Seek(target, _) }) = statement else {
        return false;
    };
    name == consumer && target.partition == tp.partition && split_topic(&target.topic).1 == split_topic(&tp.topic).1
}

/// Returns whether a line resets a group's offsets in a topic. This reads the line's words, because the tool may be part
/// of a pipeline.
fn resets_offsets(line: &str, group: &str, topic: &str) -> bool {
    let mut words = Vec::new();
    for (index, part) in line.split(['"', '\'']).enumerate() {
        if index % 2 == 1 {
            words.push(part);
        } else {
            words.extend(part.split([' ', '\t', '\n', '=', ';', '|']).filter(|word| !word.is_empty()));
        }
    }
    // The tools accept one dash as well as two.
    let is_flag = |word: &str, name: &str| word.starts_with('-') && word.trim_start_matches('-') == name;
    let has_flag = |name: &str| words.iter().any(|word| is_flag(word, name));
    let values =
        |name: &str| Vec::from_iter(words.windows(2).filter(|pair| is_flag(pair[0], name)).map(|pair| pair[1]));
    let (groups, topics) = (values("group"), values("topic"));
    let has_group = has_flag("all-groups") || groups.contains(&group) || groups.contains(&split_topic(group).1);
    // A topic may come with its partitions, as in `orders:0,1`.
    let has_topic = topics.is_empty() || topics.iter().any(|it| it.split(':').next() == Some(split_topic(topic).1));
    has_flag("reset-offsets") && has_flag("execute") && has_group && has_topic
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::script::Line;

    #[test]
    fn a_reset_may_quote_its_group_and_use_single_dashes() {
        let line = "kafka-consumer-groups.sh -group 'my group' --topic t --reset-offsets --to-latest -execute";
        assert_eq!(["my group", "my"].map(|group| resets_offsets(line, group, "t")), [true, false]);
    }

    #[test]
    fn a_seek_only_explains_its_own_consumer_and_partition() {
        let explains = |line: &str| {
            is_seek(&Line::parse(line).expect("the line is valid").kind, "c1", &TopicPartition::new("orders", 0))
        };
        assert!(explains("seek c1 orders-0 4"));
        for line in ["seek c2 orders-0 4", "seek c1 orders-1 4", "seek c1 clicks-0 4"] {
            assert!(!explains(line), "{line}");
        }
    }

    #[test]
    fn a_reset_only_explains_its_own_group_and_topic() {
        let explains = |flags: &str| {
            resets_offsets(&format!("kafka-consumer-groups.sh --reset-offsets --to-latest {flags}"), "bills", "orders")
        };
        assert!(explains("--group bills --topic orders:0,1 --execute"));
        assert!(explains("--group=bills --all-topics --execute | grep orders"));
        assert!(explains("--all-groups --topic orders --execute"));
        assert!(!explains("--group parcels --topic orders --execute"));
        assert!(!explains("--group bills --topic clicks --execute"));
        assert!(!explains("--group bills --topic orders --dry-run"));
    }
}
