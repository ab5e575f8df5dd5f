//! Explains records that were deleted on purpose, by time or size retention or by DeleteRecords.

use super::explainer::{Explainer, PastEvent};
use crate::base::{EventId, TopicPartition};
use crate::machine::{Fact, LogStartMove, SegmentDeletion};
use crate::narrate::{offset_range, retention_text};
use crate::script::Statement;
use terrarium_model::inspector::{Cause, CauseKind, Setting};

impl Explainer<'_> {
    /// Explains why a partition's oldest records were deleted.
    pub(super) fn explain_deletion(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Some((_, text)) = retention_text(fact) else { return Vec::new() };
        let cause = Cause::new(event.id, event.at, CauseKind::Event, text);
        match fact {
            Fact::SegmentsDeleted { cause: SegmentDeletion::RetentionMs(limit), .. } => {
                vec![cause.with(Setting::known("retention.ms", limit))]
            }
            Fact::SegmentsDeleted { cause: SegmentDeletion::RetentionBytes(limit), .. } => {
                vec![cause.with(Setting::known("retention.bytes", limit))]
            }
            Fact::LogStartMoved { .. } => {
                let is_delete_command = |statement: &Statement| matches!(statement, Statement::Tool(tool) if tool.tool == "kafka-delete-records");
                let command = self.command_before(event.id, is_delete_command);
                command.into_iter().chain([cause]).collect()
            }
            _ => vec![cause],
        }
    }

    /// Returns the event that deleted a record, if it's gone.
    pub(super) fn deletion_event(&self, tp: &TopicPartition, offset: i64, id: EventId) -> Option<(&PastEvent, &Fact)> {
        self.facts_before(id).filter(|(_, fact)| deletes_record(fact, tp, offset)).last()
    }

    /// Explains a reset by `auto.offset.reset` after a member's position was deleted. `last_processed` is the last offset that
    /// its group processed.
    pub(super) fn explain_offset_out_of_range(
        &self,
        event: &PastEvent,
        tp: &TopicPartition,
        reset_offset: i64,
        last_processed: i64,
    ) -> Vec<Cause> {
        let Some((deletion, fact)) =
            self.deletion_event(tp, last_processed + 1, event.id).filter(|_| last_processed + 1 < reset_offset)
        else {
            return Vec::new();
        };
        let mut causes = self.explain_deletion(deletion, fact);
        let (subject, skipped) = (self.subject(event.host), offset_range(last_processed + 1, reset_offset - 1));
        let text =
            format!("{subject}’s offset was out of range, so it reset to offset {reset_offset} and skipped {skipped}.");
        let setting = self.client_setting("auto.offset.reset", event.host);
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text).with(setting));
        causes
    }
}

/// Returns whether a fact deleted the record at `offset`.
pub(super) fn deletes_record(fact: &Fact, tp: &TopicPartition, offset: i64) -> bool {
    match fact {
        Fact::SegmentsDeleted { partition, from, to, cause, .. } => {
            *cause != SegmentDeletion::LogStart && partition == tp && (*from..*to).contains(&offset)
        }
        Fact::LogStartMoved { partition, from, to, cause: LogStartMove::DeleteRecords } => {
            partition == tp && (*from..*to).contains(&offset)
        }
        _ => false,
    }
}
