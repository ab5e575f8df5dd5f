//! Writes rejected records, and those that reach the delivery limit, to a group's dead-letter queue (KIP-1191).
//!
//! A record is first saved as `Archiving`, then produced, and then saved as `Archived`. A leader that loads an
//! `Archiving` record produces it again, so the queue can have duplicates. If the write fails, the record is archived
//! anyway.

use super::calls::{Call, Purpose};
use super::{Broker, Serving};
use crate::base::reports::ShareRecordState;
use crate::broker::TopicConfig;
use crate::broker::auto_topic_creation::internal_topic;
use crate::cluster::ResourceType;
use crate::machine::{Ctx, ShareRecordEvent};
use crate::wire::ApiKey;
use crate::wire::records::{self, Record};
use crate::wire::share::{PartitionState, StateBatch};
use std::sync::Arc;

/// The group config that names the queue.
pub(super) const TOPIC_CONFIG: &str = "errors.deadletterqueue.topic.name";

/// The topic config that a queue must have.
const ENABLE_CONFIG: &str = "errors.deadletterqueue.group.enable";

impl Broker {
    /// Starts sending the records in `batch` that are being archived to the share group's dead letter queue.
    pub(super) fn start_dead_letters(&mut self, index: usize, batch: &StateBatch, serving: &mut Serving<'_, '_>) {
        if batch.delivery_state != ShareRecordState::Archiving as i8 {
            return;
        }
        let partition = &mut self.shares.partitions[index];
        let (id, key, tp) = (partition.id, partition.key.clone(), partition.tp.clone());
        let runs = partition.split_range(batch.first_offset, batch.last_offset);
        let Some(run) = partition.runs[runs].first().filter(|run| run.state == ShareRecordState::Archiving) else {
            return;
        };
        let reason = if run.is_rejected {
            "Offset rejected by client."
        } else {
            "Offset delivery count exceeded the threshold."
        };
        let (first, log) = (run.first_offset, serving.disk.log(&tp).expect("a leader has a log"));
        let settings = self.share_settings(&key.group_id);
        let (topic, should_copy_records): (Arc<str>, _) =
            (settings.text(TOPIC_CONFIG).into(), settings.boolean("errors.deadletterqueue.copy.record.enable"));
        let checked = match batch.last_offset < log.log_end_offset() {
            true => self.prepare_dead_letter_queue(&topic, serving.ctx),
            false => Err("The records are no longer in the log.".to_owned()),
        };
        if let Err(reason) = checked {
            return self.finish_dead_letters(index, batch, topic, Some(reason), serving.ctx);
        }
        let stored = log
            .batches_from(first.max(log.log_start_offset()))
            .take_while(|it| should_copy_records && it.base_offset <= batch.last_offset);
        let mut originals = stored.flat_map(|it| records::decode(&it.bytes).unwrap_or_default()).peekable();
        let max_bytes = TopicConfig::new(&self.metadata, &topic).max_message_bytes;
        let (mut dead_letters, mut bytes) = (Vec::new(), records::HEADER_LEN);
        let mut send = |dead_letters: &mut Vec<Record>, end: i64| {
            let sent_batch =
                StateBatch { first_offset: end - dead_letters.len() as i64, last_offset: end - 1, ..*batch };
            let state = PartitionState { state_batches: vec![sent_batch], ..PartitionState::default() };
            let purpose = Purpose::DeadLetter(topic.clone(), records::build(&std::mem::take(dead_letters)));
            self.shares.calls.push(ApiKey::Produce, (&key, &tp), state, (id, purpose));
        };
        for offset in first..=batch.last_offset {
            while originals.next_if(|(found, _)| *found < offset).is_some() {}
            let original = originals.next_if(|(found, _)| *found == offset).unwrap_or_default().1;
            let headers: [(&str, &dyn std::fmt::Display); 6] = [
                ("topic", &tp.topic),
                ("partition", &tp.partition),
                ("offset", &offset),
                ("group", &key.group_id),
                ("delivery.count", &batch.delivery_count),
                ("message", &reason),
            ];
            let headers =
                headers.iter().map(|(name, value)| (format!("__dlq.errors.{name}"), Some(value.to_string().into())));
            let dead_letter =
                Record { timestamp_ms: serving.ctx.wall_clock_ms(), headers: headers.collect(), ..original };
            let size = records::size_upper_bound(&dead_letter);
            if bytes + size > max_bytes && !dead_letters.is_empty() {
                send(&mut dead_letters, offset);
                bytes = records::HEADER_LEN;
            }
            bytes += size;
            dead_letters.push(dead_letter);
        }
        send(&mut dead_letters, batch.last_offset + 1);
    }

    /// Checks that `topic` can be a dead-letter queue, and creates it if that's allowed. The error is a sentence.
    fn prepare_dead_letter_queue(&mut self, topic: &str, ctx: &Ctx<'_>) -> Result<(), String> {
        let settings = self.share_settings("");
        let prefix = settings.text("errors.deadletterqueue.topic.name.prefix");
        let auto_create_config = "errors.deadletterqueue.auto.create.topics.enable";
        let enabled = self.metadata.configs().of(ResourceType::Topic, topic).and_then(|set| set.get(ENABLE_CONFIG));
        match self.metadata.topics().by_name(topic) {
            _ if topic.is_empty() => Err(format!("The group no longer has {TOPIC_CONFIG}.")),
            _ if !topic.starts_with(prefix) => Err(format!("The topic's name must start with \"{prefix}\".")),
            Some(_) if enabled.is_some_and(|value| value.trim().eq_ignore_ascii_case("true")) => Ok(()),
            Some(_) => Err(format!("The topic doesn't have {ENABLE_CONFIG}=true.")),
            None if settings.boolean(auto_create_config) => {
                let configs = [(ENABLE_CONFIG, "true".to_owned()), ("message.timestamp.type", "CreateTime".to_owned())];
                self.create_internal_topic(topic, internal_topic(-1, -1, configs), ctx);
                Ok(())
            }
            None => Err(format!("The topic doesn't exist, and {auto_create_config} is false.")),
        }
    }

    pub(super) fn on_dead_letters_sent(
        &mut self,
        call: &Call,
        topic: Arc<str>,
        failure: Option<String>,
        ctx: &mut Ctx<'_>,
    ) {
        if let Some(index) = self.caller_partition_index(call) {
            self.finish_dead_letters(index, &call.state.state_batches[0], topic, failure, ctx);
        }
    }

    fn finish_dead_letters(
        &mut self,
        index: usize,
        batch: &StateBatch,
        topic: Arc<str>,
        failure: Option<String>,
        ctx: &mut Ctx<'_>,
    ) {
        let event = match failure {
            None => ShareRecordEvent::DeadLettered { topic },
            Some(reason) => ShareRecordEvent::DeadLetterFailed { topic, reason: reason.into() },
        };
        let (partition, mut changes) = (&mut self.shares.partitions[index], Vec::new());
        for run_index in partition.split_range(batch.first_offset, batch.last_offset) {
            partition.runs[run_index].state = ShareRecordState::Archived;
            partition.emit_run_event(ctx, run_index, event.clone());
            changes.push(partition.runs[run_index].as_batch());
        }
        self.save_share_state(index, changes, None);
    }
}
