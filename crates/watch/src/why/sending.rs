//! Explains how a producer chose a partition for its records, and how it batched them.

use super::explainer::{Explainer, PastEvent};
use super::grounds::SortCauses;
use crate::base::{EventId, TopicPartition};
use crate::machine::Fact;
use crate::narrate::offset_range;
use crate::script::Statement;
use crate::sim::{Command, Restart};
use terrarium_model::inspector::{Cause, CauseKind};

impl Explainer<'_> {
    /// Returns the last acknowledgment that a producer got.
    pub(super) fn last_ack(&self, producer: &str) -> Option<EventId> {
        let is_ack = |(event, fact): &(&PastEvent, &Fact)| {
            matches!(fact, Fact::Acknowledged { .. }) && event.host.is_some() && self.host_name(event.host) == producer
        };
        self.facts_before(EventId(u64::MAX)).find(is_ack).map(|(event, _)| event.id)
    }

    /// Explains a write: the command that sent it, the choice of partition, and what the batch waited for.
    pub(super) fn explain_send(&self, id: EventId, producer: &str) -> Vec<Cause> {
        let acks = self.facts_before(EventId(id.0 + 1)).filter_map(|(event, fact)| match fact {
            Fact::Acknowledged { partition, base_offset, records, .. } if self.host_name(event.host) == producer => {
                Some((event, partition, *base_offset, *records))
            }
            _ => None,
        });
        let acks: Vec<(&PastEvent, &TopicPartition, i64, u32)> = acks.collect();
        let Some((last, tp, base, records)) = acks.first().copied() else { return Vec::new() };
        let consecutive: Vec<_> = acks.iter().take_while(|(_, partition, ..)| *partition == tp).collect();
        let first = consecutive.last().map_or(last, |(event, ..)| event);
        let is_send_command = |statement: &Statement| match statement {
            Statement::Change(Command::Send { producer: name, .. } | Command::Producer { name, .. }) => {
                name == producer
            }
            Statement::Change(Command::Restart(Restart::Producer(name, _))) => name == producer,
            _ => false,
        };
        let has_no_key = |statement: &Statement| match statement {
            Statement::Change(Command::Send { producer: name, key: None, partition: None, .. }) => name == producer,
            _ => false,
        };
        let command = self.command_before(first.id, is_send_command);
        let is_sticky_choice =
            consecutive.len() > 1 && command.is_some() && command == self.command_before(first.id, has_no_key);
        let mut causes: Vec<Cause> = command.into_iter().collect();
        if is_sticky_choice {
            let text = format!("With no key, {producer} picked {tp} at random and stuck with it.");
            let setting = self.client_setting("batch.size", last.host);
            causes.push(Cause::new(first.id, first.at, CauseKind::Event, text).with(setting));
        }
        if records > 1 {
            let setting = self.client_setting("linger.ms", last.host);
            let wait = setting.number().unwrap_or(0);
            let text = format!("{producer} waited up to {wait} ms for more records and sent {records} in one batch.");
            causes.push(Cause::new(last.id, last.at, CauseKind::Event, text).with(setting));
        }
        causes.sort_and_dedup();
        let range = offset_range(base, base + i64::from(records) - 1);
        let records_text = if records == 1 { "record".to_owned() } else { format!("{records} records") };
        let text = format!("The last {records_text} from {producer} went to {tp}, at {range}.");
        causes.push(Cause::new(last.id, last.at, CauseKind::Event, text));
        causes
    }
}
