//! Explains how a record got to its offset, and why a consumer received the records that it did.

use super::explainer::{Explainer, PastEvent, PastEventKind};
use super::grounds::SortCauses;
use crate::base::{EventId, SimDuration, TopicPartition};
use crate::client::Call;
use crate::machine::{Fact, PositionFrom, split_topic};
use crate::narrate::offset_range;
use crate::script::Statement;
use crate::sim::{Command, Restart};
use terrarium_model::inspector::{Cause, CauseKind};
use terrarium_model::text::count;

/// A `send` older than this was for a different record.
const MAX_SEND_AGE: SimDuration = SimDuration::from_secs(5);

const END_OF_TRACE: EventId = EventId(u64::MAX);

/// A range of offsets that a consumer skipped.
struct SkippedRange {
    from: i64,
    to: i64,
    is_aborted: bool,
}

impl Explainer<'_> {
    /// Explains a delivery, or a record's position in a log.
    pub(super) fn explain_delivery(&self, id: EventId) -> Vec<Cause> {
        let Some(event) = self.event(id) else { return Vec::new() };
        let PastEventKind::Fact(fact) = &event.kind else { return Vec::new() };
        match &**fact {
            Fact::OffsetReset { partition, offset, from } => self.explain_received(event, partition, *offset, *from),
            Fact::Appended { .. } => self.explain_append(event, fact),
            _ => Vec::new(),
        }
    }

    /// Returns the event at which a consumer last started reading.
    pub(super) fn last_read_start(&self, name: &str) -> Option<EventId> {
        let is_read_start = |(event, fact): &(&PastEvent, &Fact)| {
            matches!(fact, Fact::OffsetReset { .. }) && event.host.is_some() && self.host_name(event.host) == name
        };
        self.facts_before(END_OF_TRACE).find(is_read_start).map(|(event, _)| event.id)
    }

    /// Returns the event that last wrote the record at an offset.
    pub(super) fn last_write(&self, tp: &TopicPartition, offset: i64) -> Option<EventId> {
        self.append_event(tp, offset).map(|(event, _)| event.id)
    }

    pub(super) fn append_event(&self, tp: &TopicPartition, offset: i64) -> Option<(&PastEvent, &Fact)> {
        self.facts_before(END_OF_TRACE).find(|(_, fact)| match fact {
            Fact::Appended { partition, base_offset, last_offset, .. } => {
                partition == tp && (*base_offset..=*last_offset).contains(&offset)
            }
            _ => false,
        })
    }

    /// Explains why a leader appended records to its log.
    pub(super) fn explain_append(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::Appended { partition: tp, base_offset, last_offset, .. } = fact else { return Vec::new() };
        let mut recent = self.before(event.id).take_while(|other| event.at.since(other.at) < MAX_SEND_AGE);
        let sent = recent.find(|other| self.may_send_to(other, tp)).map(|send| self.command_cause(send));
        let target = if sent.is_some() && base_offset == last_offset {
            format!("it to {tp} at offset {base_offset}")
        } else {
            format!("{} at the end of {tp}", offset_range(*base_offset, *last_offset))
        };
        let text = format!("{} wrote {target}.", self.subject(event.host));
        sent.into_iter().chain([Cause::new(event.id, event.at, CauseKind::Event, text)]).collect()
    }

    /// Returns whether an event is a `send` whose record could go to `tp`.
    fn may_send_to(&self, event: &PastEvent, tp: &TopicPartition) -> bool {
        let Some(Statement::Change(Command::Send { producer, topic, partition, .. })) = self.statement(event) else {
            return false;
        };
        let topic = topic.or_else(|| self.default_topic(&producer, event.id));
        partition.is_none_or(|partition| partition == tp.partition)
            && topic.is_none_or(|topic| split_topic(&topic).1 == split_topic(&tp.topic).1)
    }

    /// Returns the default topic that a command last gave a producer before an event, if that's certain.
    fn default_topic(&self, producer: &str, id: EventId) -> Option<String> {
        for statement in self.before(id).filter_map(|event| self.statement(event)) {
            match statement {
                Statement::Change(Command::Producer { name, topic, .. }) if name == producer => return Some(topic),
                Statement::Change(Command::Restart(Restart::Producer(name, changes)))
                    if name == producer && changes.topic.is_some() =>
                {
                    return changes.topic;
                }
                Statement::Override(_) | Statement::RollBack(..) => return None,
                _ => {}
            }
        }
        None
    }

    /// Explains a consumer's start at an offset: what the log contained, the command that started it, and how much it
    /// received.
    fn explain_received(&self, event: &PastEvent, tp: &TopicPartition, offset: i64, from: PositionFrom) -> Vec<Cause> {
        let (subject, name) = (self.subject(event.host), self.host_name(event.host));
        let skipped = self.skipped_ranges(event, tp);
        let first = skipped.iter().fold(offset, |first, range| if range.from == first { range.to + 1 } else { first });
        let mut causes = match self.append_event(tp, first) {
            Some((writer, fact)) => self.explain_append(writer, fact),
            None => self.last_append_cause(event.id, tp).into_iter().collect(),
        };
        let is_start_command = |statement: &Statement| match statement {
            Statement::Change(
                Command::Consumer { name: consumer, .. } | Command::Restart(Restart::Consumer(consumer, _)),
            ) => *consumer == name,
            Statement::Change(Command::Call { consumer, call: Call::Seek(..) }) => *consumer == name,
            _ => false,
        };
        causes.extend(self.command_before(event.id, is_start_command));
        causes.sort_and_dedup();
        let consumer = self.world.consumer(&name);
        let positions = consumer.map(|consumer| consumer.positions()).unwrap_or_default();
        let read = positions.iter().find(|(partition, _)| partition == tp).map_or(0, |(_, at)| at - offset);
        let received = read - skipped.iter().map(|range| range.to + 1 - range.from).sum::<i64>();
        let text = match received {
            ..=0 => format!("{subject} started at offset {offset}, after the last record, so it received nothing."),
            _ => format!("{subject} started at offset {offset} and received {}.", count(received, "record")),
        };
        let aborted = skipped.iter().find(|range| range.is_aborted).map(|range| offset_range(range.from, range.to));
        let aborted = aborted.map(|range| format!(" It skipped {range} because that transaction was aborted."));
        let text = text + &aborted.unwrap_or_default();
        let last = Cause::new(event.id, event.at, CauseKind::Event, text);
        causes.push(if from == PositionFrom::Policy {
            last.with(self.client_setting("auto.offset.reset", event.host))
        } else {
            last
        });
        causes
    }

    /// Returns the offsets that a consumer has skipped since it started reading a partition.
    fn skipped_ranges(&self, read_start: &PastEvent, tp: &TopicPartition) -> Vec<SkippedRange> {
        let events = self.after(read_start.id).filter(|event| event.host == read_start.host);
        let skipped = events.filter_map(|event| {
            let PastEventKind::Fact(fact) = &event.kind else { return None };
            match &**fact {
                Fact::PassedOver { partition, first_offset, last_offset, is_aborted, .. } if partition == tp => {
                    Some(SkippedRange { from: *first_offset, to: *last_offset, is_aborted: *is_aborted })
                }
                _ => None,
            }
        });
        skipped.collect()
    }

    /// Returns a cause that says how far a partition had been written before an event.
    fn last_append_cause(&self, id: EventId, tp: &TopicPartition) -> Option<Cause> {
        self.facts_before(id).find_map(|(event, fact)| match fact {
            Fact::Appended { partition, last_offset, .. } if partition == tp => {
                let text = format!("{} had written {tp} up to offset {last_offset}.", self.subject(event.host));
                Some(Cause::new(event.id, event.at, CauseKind::Event, text))
            }
            _ => None,
        })
    }
}
