//! Explains why a log was compacted, and finds the cleaning that removed a record.

use super::explainer::{Explainer, PastEvent};
use crate::base::{EventId, TopicPartition};
use crate::machine::Fact;
use crate::narrate::offset_range;
use crate::wire::records;
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::text::capitalize;

impl Explainer<'_> {
    /// Explains why a broker compacted a partition's log.
    pub(super) fn explain_compaction(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::LogCleaned { partition: tp, first_dirty, end, records: (before, after), .. } = fact else {
            return Vec::new();
        };
        let cleaning_start = self.facts_before(event.id).find(|(other, fact)| {
            other.host == event.host && matches!(fact, Fact::CleaningBegan { partition, .. } if partition == tp)
        });
        let dirty = capitalize(&offset_range(*first_dirty, end - 1));
        let text = format!("{dirty} of {tp} hadn’t been compacted yet.");
        let logs = self.world.partition(tp).into_iter().flat_map(|info| info.replicas);
        let config = logs.filter_map(|broker| self.world.replica(broker, tp)?.config().compaction).next();
        let ratio = config.unwrap_or_default().min_dirty_ratio;
        let setting = Setting::known("min.cleanable.dirty.ratio", ratio);
        let trigger = cleaning_start.map(|(cleaning_start, _)| {
            Cause::new(cleaning_start.id, cleaning_start.at, CauseKind::Event, text).with(setting)
        });
        let subject = self.subject(event.host);
        let text = format!("{subject} kept the newest record for each key: {after} of {before}.");
        let policy = self.topic_setting("cleanup.policy", &tp.topic, event.id);
        trigger.into_iter().chain([Cause::new(event.id, event.at, CauseKind::Event, text).with(policy)]).collect()
    }

    /// Returns the cleaning that removed a record from the leader's log, if compaction removed it.
    pub(super) fn compaction_that_removed(&self, tp: &TopicPartition, offset: i64) -> Option<EventId> {
        let leader = self.world.partition(tp)?.leader?;
        let log = self.world.replica(leader, tp)?;
        let is_present = log.batch_at(offset).is_some_and(|batch| {
            let decoded = records::decode(&batch.bytes).unwrap_or_default();
            decoded.iter().any(|(at, _)| *at == offset)
        });
        if is_present || !(log.log_start_offset()..log.log_end_offset()).contains(&offset) {
            return None;
        }
        let host = self.broker_host(leader);
        let removal = |(event, fact): (&PastEvent, &Fact)| match fact {
            Fact::LogCleaned { partition, end, .. } => {
                (partition == tp && event.host == host && offset < *end).then_some(event.id)
            }
            _ => None,
        };
        self.facts_before(EventId(u64::MAX)).find_map(removal)
    }
}
