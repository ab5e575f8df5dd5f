//! Explains why a coordinator aborted a transaction, and why a producer was fenced.

use super::explainer::{Explainer, PastEvent};
use super::grounds::SortCauses;
use crate::machine::{Fact, TransactionCall};
use crate::script::Statement;
use crate::sim::Command;
use terrarium_model::inspector::{Cause, CauseKind};
use terrarium_model::text::{count, format_duration};

impl Explainer<'_> {
    /// Returns the event and epoch of the last transaction that began under a transactional ID before an event.
    fn last_transaction_begin(&self, id: &str, before: &PastEvent) -> Option<(&PastEvent, i16)> {
        self.facts_before(before.id).find_map(|(event, fact)| match fact {
            Fact::TransactionCalled { id: other_id, call: TransactionCall::Begin, epoch, .. } if **other_id == *id => {
                Some((event, *epoch))
            }
            _ => None,
        })
    }

    /// Explains why a coordinator aborted a transaction that timed out.
    pub(super) fn explain_transaction_timeout(&self, event: &PastEvent, id: &str) -> Vec<Cause> {
        let mut causes = Vec::new();
        if let Some((begin, _)) = self.last_transaction_begin(id, event) {
            let (subject, span) = (self.subject(begin.host), format_duration(event.at.since(begin.at)));
            let text = format!("{subject} began a transaction and left it open for {span}.");
            let setting = self.client_setting("transaction.timeout.ms", begin.host);
            causes
                .push(Cause::new(begin.id, begin.at, CauseKind::Missing(event.at.since(begin.at)), text).with(setting));
        }
        let text = format!("{} aborted transaction {id} so that consumers could continue.", self.subject(event.host));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains why a producer was fenced: another producer took over its transactional ID.
    pub(super) fn explain_producer_fencing(&self, event: &PastEvent, id: &str, epoch: i16) -> Vec<Cause> {
        let mut causes = self.explain_takeover(event, id);
        let text = format!("{} was fenced because epoch {epoch} of {id} was stale.", self.subject(event.host));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains which producer took over a transactional ID, and the command that made it do so.
    fn explain_takeover(&self, event: &PastEvent, id: &str) -> Vec<Cause> {
        let Some((begin, epoch)) = self.last_transaction_begin(id, event).filter(|(begin, _)| begin.host != event.host)
        else {
            return Vec::new();
        };
        let other = self.host_name(begin.host);
        let is_begin_command = |statement: &Statement| match statement {
            Statement::Change(Command::BeginTransaction { producer }) => *producer == other,
            _ => false,
        };
        let mut causes: Vec<Cause> = self.command_before(begin.id, is_begin_command).into_iter().collect();
        let text = format!("{} took over transactional ID {id} with epoch {epoch}.", self.subject(begin.host));
        causes.push(Cause::new(begin.id, begin.at, CauseKind::Event, text));
        causes.sort_and_dedup();
        causes
    }

    /// Explains a write that a leader rejected for a stale epoch, after a takeover or a transaction timeout.
    pub(super) fn explain_stale_epoch(&self, event: &PastEvent, topic: &str, records: u32) -> Vec<Cause> {
        let transactional_id = self.facts_before(event.id).find_map(|(other, fact)| match fact {
            Fact::TransactionCalled { id, .. } if other.host == event.host => Some(id.clone()),
            _ => None,
        });
        let timed_out = |id: &str| {
            self.facts_before(event.id).find(|(_, fact)| match fact {
                Fact::TransactionTimedOut { id: other_id } => **other_id == *id,
                _ => false,
            })
        };
        let mut causes =
            transactional_id.as_deref().map_or_else(Vec::new, |id| match self.explain_takeover(event, id) {
                takeover if takeover.is_empty() => {
                    timed_out(id).map_or_else(Vec::new, |(other, _)| self.explain_event(other.id))
                }
                takeover => takeover,
            });
        let (subject, records_text) = (self.subject(event.host), count(i64::from(records), "record"));
        let text =
            format!("{subject} failed to send {records_text} to {topic} because the leader rejected its stale epoch.");
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }
}
