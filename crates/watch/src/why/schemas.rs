//! Why a consumer could not read a record.

use super::past::{Note, Past};
use crate::base::TopicPartition;
use terrarium_model::inspector::{Cause, CauseKind};

impl Past<'_> {
    /// A consumer's deserializer failed at an offset: who wrote what lies there, and that nobody looked into it.
    pub(super) fn not_deserialized(&self, note: &Note, tp: &TopicPartition, offset: i64, reason: &str) -> Vec<Cause> {
        let mut out = self.batch(tp, offset).map_or_else(Vec::new, |(writer, fact)| self.written(writer, fact));
        if let Some(written) = out.last_mut() {
            written.text += " A broker does not look into values.";
        }
        let (who, reason) = (self.subject(note.host), reason.trim_end_matches('!'));
        let text = format!("{who} could not read offset {offset} as Avro, and ended: {reason}.");
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
        out
    }
}
