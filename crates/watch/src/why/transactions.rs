//! Why a transaction was aborted without anybody asking for it, and why a producer cannot write any more.

use super::cluster::ByTime;
use super::past::{Note, Past};
use crate::machine::{Fact, TransactionCall};
use crate::script::Statement;
use crate::sim::Command;
use terrarium_model::inspector::{Cause, CauseKind};
use terrarium_model::text::{count, long};

impl Past<'_> {
    /// The last transaction that began under an id before an event: who began it, and in which epoch.
    fn begun(&self, id: &str, before: &Note) -> Option<(&Note, i16)> {
        self.facts_before(before.id).find_map(|(note, fact)| match fact {
            Fact::TransactionCalled { id: of, call: TransactionCall::Begin, epoch, .. } if **of == *id => {
                Some((note, *epoch))
            }
            _ => None,
        })
    }

    /// A coordinator aborts a transaction: nobody has ended it in time.
    pub(super) fn transaction_timed_out(&self, note: &Note, id: &str) -> Vec<Cause> {
        let mut out = Vec::new();
        if let Some((begun, _)) = self.begun(id, note) {
            let (who, span) = (self.subject(begun.host), long(note.at.since(begun.at)));
            let text = format!("{who} began a transaction and did not end it for {span}.");
            let setting = self.client_setting("transaction.timeout.ms", begun.host);
            out.push(self.missing((begun.id, begun.at), note, &[], text).with(setting));
        }
        let text = format!("{} aborted transaction {id}, so that readers could go on.", self.subject(note.host));
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
        out
    }

    /// Another producer has taken the transactional id of this one.
    pub(super) fn producer_fenced(&self, note: &Note, id: &str, epoch: i16) -> Vec<Cause> {
        let mut out = self.taken_over(note, id);
        let text = format!("{} was fenced: epoch {epoch} of {id} is over.", self.subject(note.host));
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
        out
    }

    /// Who took a transactional id over from a producer, and who told it to.
    fn taken_over(&self, note: &Note, id: &str) -> Vec<Cause> {
        let Some((begun, epoch)) = self.begun(id, note).filter(|(begun, _)| begun.host != note.host) else {
            return Vec::new();
        };
        let other = self.name(begun.host);
        let begins = |statement: &Statement| match statement {
            Statement::Change(Command::BeginTransaction { producer }) => *producer == other,
            _ => false,
        };
        let mut out: Vec<Cause> = self.command_before(begun.id, begins).into_iter().collect();
        let text = format!("{} took over transactional id {id}, with epoch {epoch}.", self.subject(begun.host));
        out.push(Cause::new(begun.id, begun.at, CauseKind::Event, text));
        out.order_by_time();
        out
    }

    /// A leader refused what a producer wrote: its epoch was over, by another producer or by the coordinator's clock.
    pub(super) fn written_in_an_old_epoch(&self, note: &Note, topic: &str, records: u32) -> Vec<Cause> {
        let own = self.facts_before(note.id).find_map(|(other, fact)| match fact {
            Fact::TransactionCalled { id, .. } if other.host == note.host => Some(id.clone()),
            _ => None,
        });
        let timed_out = |id: &str| {
            self.facts_before(note.id).find(|(_, fact)| match fact {
                Fact::TransactionTimedOut { id: of } => **of == *id,
                _ => false,
            })
        };
        let mut out = own.as_deref().map_or_else(Vec::new, |id| match self.taken_over(note, id) {
            none if none.is_empty() => timed_out(id).map_or_else(Vec::new, |(other, _)| self.causes(other.id)),
            others => others,
        });
        let (who, what) = (self.subject(note.host), count(i64::from(records), "record"));
        let text = format!("{who} gave up {what} for {topic}: the leader knew that its epoch was over.");
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
        out
    }
}
