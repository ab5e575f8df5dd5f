//! Explains why a consumer couldn't deserialize a record.

use super::explainer::{Explainer, PastEvent};
use crate::base::TopicPartition;
use terrarium_model::inspector::{Cause, CauseKind};

impl Explainer<'_> {
    /// Explains a deserializer failure: who wrote the record, and that the broker didn't validate it.
    pub(super) fn explain_deserialization_failure(
        &self,
        event: &PastEvent,
        tp: &TopicPartition,
        offset: i64,
        reason: &str,
    ) -> Vec<Cause> {
        let mut causes =
            self.append_event(tp, offset).map_or_else(Vec::new, |(writer, fact)| self.explain_append(writer, fact));
        if let Some(written) = causes.last_mut() {
            written.text += " Brokers don’t validate record values.";
        }
        let (subject, reason) = (self.subject(event.host), reason.trim_end_matches('!'));
        let text = format!("{subject} couldn’t read offset {offset} as Avro and exited: {reason}.");
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }
}
