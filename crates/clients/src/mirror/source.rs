//! Discovers source topics and copies their records partition by partition (`MirrorSourceConnector` and its task).
//!
//! The consumer has no group. The task stores its position in a topic on the target, but only every
//! `offset.flush.interval.ms`. After a crash, it copies everything since the last flush again.

use super::clients::{AdminRunner, Offsets, Reader, Timer, Writer, open_log, open_offsets_log};
use super::offset_syncs::OffsetSyncWriter;
use super::topics::{self, SourceTopic};
use super::{Flow, task_report};
use crate::base::{Json, SimTime, SortedMap, TopicPartition, earlier};
use crate::client::{ConsumerRecord, Outcome, ProducerConfig, ProducerRecord, TaskHealth, TaskReport, producer_memory};
use crate::machine::{Ctx, Fact, Input, MirrorFact};
use crate::wire::mirror_records::OffsetSync;
use crate::wire::records::Record;
use std::collections::VecDeque;
use std::sync::Arc;

const CONNECTOR: &str = "MirrorSourceConnector";

/// `offset.storage.partitions`.
const OFFSETS_PARTITIONS: i32 = 25;

#[derive(Clone, Debug)]
pub(super) struct SourceTask {
    flow: Arc<Flow>,
    stage: Stage,
    source_admin: AdminRunner,
    target_admin: AdminRunner,
    /// Loads the stored positions from the target at startup.
    positions_reader: Reader,
    reader: Reader,
    writer: Writer,
    /// How many records it has copied, not counting heartbeats.
    copied: u64,
    positions_writer: Writer,
    syncs_writer: Writer,
    syncs: OffsetSyncWriter,
    /// The source partitions being copied.
    assigned: Vec<TopicPartition>,
    /// The next offset to read from each source partition.
    next_offsets: Offsets,
    /// The last source offset that the target acknowledged, for partitions that have advanced since the last flush.
    unflushed: Offsets,
    /// For each target partition, the source partition and the source offsets of the records in flight.
    in_flight: SortedMap<TopicPartition, (TopicPartition, VecDeque<i64>)>,
    refresh_timer: Timer,
    flush_timer: Timer,
}

/// What the admin clients are doing. Copying continues in parallel.
#[derive(Clone, Debug)]
enum Stage {
    OpeningPositions,
    /// Reading stored positions up to these offsets.
    ReadingPositions(Offsets),
    OpeningSyncs,
    FindingTopics,
    CreatingMirrorTopics(Vec<SourceTopic>),
    Idle,
    /// No longer reading, and waiting for the target's last acknowledgments.
    Stopping,
    /// The final positions have been sent.
    Stopped,
    /// A record couldn't be read or written. As in Connect, only a restart recovers from this.
    Failed(String),
    /// The offsets topic isn't suitable, which makes the whole process exit.
    CannotStart(String),
}

impl SourceTask {
    pub(super) fn new(flow: &Arc<Flow>, ctx: &mut Ctx<'_>) -> Self {
        let (Flow { source, target, config }, name) = (&**flow, flow.name());
        let syncs_id = format!("{name}|{CONNECTOR}-0|offset-syncs-source-producer");
        Self {
            flow: flow.clone(),
            stage: Stage::OpeningPositions,
            source_admin: AdminRunner::new(source, format!("{name}|{CONNECTOR}|replication-source-admin"), ctx),
            target_admin: AdminRunner::new(target, format!("{name}|{CONNECTOR}|replication-target-admin"), ctx),
            positions_reader: Reader::default(),
            reader: Reader::default(),
            writer: Writer::new(target, &format!("connector-producer-{CONNECTOR}-0"), &config.producer, ctx)
                .reporting(),
            positions_writer: Writer::new(target, &positions_client_id(flow), &config.producer, ctx),
            syncs_writer: Writer::new(source, &syncs_id, &ProducerConfig::default(), ctx),
            syncs: OffsetSyncWriter::default(),
            assigned: Vec::new(),
            copied: 0,
            next_offsets: Offsets::new(),
            unflushed: Offsets::new(),
            in_flight: SortedMap::new(),
            refresh_timer: Timer::default(),
            flush_timer: Timer::after(Some(config.offset_flush_interval), ctx),
        }
    }

    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        self.source_admin.handle(input, ctx);
        self.target_admin.handle(input, ctx);
        for writer in [&mut self.writer, &mut self.positions_writer, &mut self.syncs_writer] {
            writer.handle(input, ctx);
        }
        for consumed in self.positions_reader.handle(input, ctx) {
            self.apply_position_record(&consumed.record);
        }
        let copied = self.reader.handle(input, ctx).iter().try_for_each(|read| self.mirror_record(read, ctx));
        let acknowledged =
            self.writer.client.take_outcomes().into_iter().try_for_each(|it| self.handle_outcome(it, ctx));
        if let Some(reason) = copied.and(acknowledged).err().or_else(|| self.reader.failure().map(str::to_owned)) {
            self.fail(reason, ctx);
        }
        if self.flush_timer.take_if_due(ctx) {
            self.flush_offsets(ctx);
            self.flush_timer = Timer::after(Some(self.flow.config.offset_flush_interval), ctx);
        }
        self.advance_stages(ctx);
    }

    fn advance_stages(&mut self, ctx: &mut Ctx<'_>) {
        while let Some(next) = self.next_stage(ctx) {
            self.stage = next;
        }
    }

    /// Does the current stage's work and returns the next stage, or `None` if it's still waiting.
    fn next_stage(&mut self, ctx: &mut Ctx<'_>) -> Option<Stage> {
        let flow = self.flow.clone();
        match &self.stage {
            Stage::OpeningPositions => {
                let topic = flow.target.compacted_topic(
                    flow.offsets_topic(),
                    OFFSETS_PARTITIONS,
                    flow.config.offsets_replication_factor,
                );
                let ends = match self.target_admin.run(ctx, |admin| open_offsets_log(admin, &topic))? {
                    Ok(ends) => ends,
                    Err(reason) => return Some(Stage::CannotStart(reason)),
                };
                self.positions_reader.replay(
                    &flow.target,
                    &positions_client_id(&flow),
                    ends.keys().cloned().collect(),
                    ctx,
                );
                Some(Stage::ReadingPositions(ends))
            }
            Stage::ReadingPositions(ends) => self.positions_reader.has_reached(ends).then(|| {
                self.positions_reader.close(ctx);
                Stage::OpeningSyncs
            }),
            Stage::OpeningSyncs => {
                let topic = flow.source.compacted_topic(
                    flow.offset_syncs_topic(),
                    1,
                    flow.config.offset_syncs_replication_factor,
                );
                self.source_admin.run(ctx, |admin| open_log(admin, &topic)).map(|_| Stage::FindingTopics)
            }
            Stage::FindingTopics => self
                .source_admin
                .run(ctx, |admin| topics::find_source_topics(admin, &flow))
                .map(Stage::CreatingMirrorTopics),
            Stage::CreatingMirrorTopics(found) => {
                self.target_admin.run(ctx, |admin| topics::create_mirror_topics(admin, &flow, found))?;
                let partitions_of = |topic: &SourceTopic| {
                    let name: Arc<str> = topic.name.as_str().into();
                    (0..topic.partitions).map(move |index| TopicPartition::new(name.clone(), index))
                };
                self.assign(found.iter().flat_map(partitions_of).collect(), ctx);
                self.refresh_timer = Timer::after(flow.config.refresh_topics_interval, ctx);
                Some(Stage::Idle)
            }
            Stage::Idle => self.refresh_timer.take_if_due(ctx).then_some(Stage::FindingTopics),
            Stage::Stopping => self.writer.is_idle().then(|| {
                self.flush_offsets(ctx);
                Stage::Stopped
            }),
            Stage::Stopped | Stage::Failed(_) | Stage::CannotStart(_) => None,
        }
    }

    /// Switches to copying `partitions`.
    fn assign(&mut self, partitions: Vec<TopicPartition>, ctx: &mut Ctx<'_>) {
        if partitions == self.assigned {
            return;
        }
        let flow = &self.flow;
        for tp in partitions.iter().filter(|tp| tp.partition == 0 && !self.assigned.contains(tp)) {
            let (from, to) =
                (flow.source.qualified_topic(&tp.topic), flow.target.qualified_topic(&flow.remote_topic(&tp.topic)));
            ctx.fact(Fact::Mirror(MirrorFact::TopicFound { from, to }));
        }
        let id = format!("{}|{CONNECTOR}-0|replication-consumer", flow.name());
        let from = partitions.iter().map(|tp| (tp.clone(), self.next_offsets.get(tp).copied())).collect();
        self.reader.assign((&flow.source, &id, &flow.config.consumer), from, ctx);
        self.assigned = partitions;
    }

    /// Replicates a record to the same partition of the remote topic on the target cluster.
    fn mirror_record(&mut self, consumed: &ConsumerRecord, ctx: &mut Ctx<'_>) -> Result<(), String> {
        let ConsumerRecord { partition: from, offset, record } = consumed;
        let to = TopicPartition::new(self.flow.remote_topic(&from.topic), from.partition);
        let mirrored = ProducerRecord {
            topic: Some(to.topic.clone()),
            partition: Some(to.partition),
            timestamp_ms: Some(record.timestamp_ms).filter(|ms| *ms >= 0),
            record: (**record).clone(),
        };
        self.writer.send(mirrored, ctx)?;
        self.next_offsets.insert(from.clone(), offset + 1);
        self.in_flight.entry(to).or_insert_with(|| (from.clone(), VecDeque::new())).1.push_back(*offset);
        Ok(())
    }

    /// Handles the target's response for a batch. With one request in flight, a partition's batches complete in order.
    fn handle_outcome(&mut self, outcome: Outcome, ctx: &mut Ctx<'_>) -> Result<(), String> {
        let (partition, mut downstream) = outcome.result.map_err(|(_, message)| message)?;
        let to = TopicPartition::new(outcome.topic, partition);
        let Some((from, waiting)) = self.in_flight.get_mut(&to) else { return Ok(()) };
        let offsets: Vec<i64> = waiting.drain(..outcome.records.len().min(waiting.len())).collect();
        let (from, flow) = (from.clone(), self.flow.clone());
        if !topics::is_heartbeats(&from.topic) {
            self.copied += offsets.len() as u64;
        }
        for run in offsets.chunk_by(|a, b| a + 1 == *b) {
            ctx.fact(Fact::Mirror(MirrorFact::Copied {
                from: flow.source.qualified_partition(&from),
                to: flow.target.qualified_partition(&to),
                upstream: run[0],
                downstream,
                records: run.len() as u32,
            }));
            for upstream in run {
                if let Some(sync) = self.syncs.copied(&from, (*upstream, downstream), flow.config.offset_lag_max) {
                    self.write_sync(&sync, ctx);
                }
                downstream += 1;
            }
        }
        self.unflushed.extend(offsets.last().map(|last| (from, *last)));
        Ok(())
    }

    fn write_sync(&mut self, sync: &OffsetSync, ctx: &mut Ctx<'_>) {
        let (from, upstream, downstream) =
            (self.flow.source.qualified_partition(&sync.partition), sync.upstream, sync.downstream);
        ctx.fact(Fact::Mirror(MirrorFact::OffsetSync { from, upstream, downstream }));
        self.syncs_writer.append(&self.flow.offset_syncs_topic(), sync.record(), ctx);
    }

    /// Writes the positions to the target in Connect's format, along with any delayed syncs.
    fn flush_offsets(&mut self, ctx: &mut Ctx<'_>) {
        for (tp, offset) in std::mem::take(&mut self.unflushed) {
            let alias = self.flow.source.alias.as_str();
            let source_partition =
                [("cluster", alias.into()), ("partition", tp.partition.into()), ("topic", (&*tp.topic).into())];
            let key = Json::Array(vec![CONNECTOR.into(), Json::object(source_partition)]).to_string();
            let value = Json::object([("offset", offset.into())]).to_string();
            let record = Record { key: Some(key.into()), value: Some(value.into()), ..Record::default() };
            self.positions_writer.append(&self.flow.offsets_topic(), record, ctx);
        }
        for sync in self.syncs.flush() {
            self.write_sync(&sync, ctx);
        }
    }

    /// Applies a record from the offsets topic. A tombstone restarts the partition from the beginning.
    fn apply_position_record(&mut self, record: &Record) -> Option<()> {
        let json = |bytes: &Option<bytes::Bytes>| Json::parse(std::str::from_utf8(bytes.as_deref()?).ok()?).ok();
        let Json::Array(key) = json(&record.key)? else { return None };
        let source_partition = key.get(1).filter(|_| key[0] == CONNECTOR.into())?;
        let (Json::Text(topic), Json::Number(index)) =
            (source_partition.field("topic")?, source_partition.field("partition")?)
        else {
            return None;
        };
        let tp = TopicPartition::new(topic.as_str(), i32::try_from(*index).ok()?);
        match json(&record.value).as_ref().and_then(|value| value.field("offset")) {
            Some(Json::Number(last)) if *last >= 0 => self.next_offsets.insert(tp, last.saturating_add(1)),
            _ => self.next_offsets.remove(&tp),
        };
        Some(())
    }

    fn fail(&mut self, reason: String, ctx: &mut Ctx<'_>) {
        if matches!(self.stage, Stage::Failed(_)) {
            return;
        }
        ctx.fact(Fact::ClientError { message: format!("the task of {CONNECTOR} has failed: {reason}") });
        self.reader.close(ctx);
        // The position must not advance past the failed record.
        self.in_flight.clear();
        self.stage = Stage::Failed(reason);
        self.refresh_timer = Timer::default();
    }

    pub(super) fn stop(&mut self, ctx: &mut Ctx<'_>) {
        self.reader.close(ctx);
        self.stage = Stage::Stopping;
        self.refresh_timer = Timer::default();
        self.advance_stages(ctx);
    }

    pub(super) fn memory(&self) -> u64 {
        producer_memory(&self.writer.client)
    }

    /// Returns the error that the process has to exit with, if any.
    pub(super) fn fatal_error(&self) -> Option<&str> {
        if let Stage::CannotStart(reason) = &self.stage { Some(reason) } else { None }
    }

    pub(super) fn has_stopped(&self) -> bool {
        matches!(self.stage, Stage::Stopped) && self.positions_writer.is_idle() && self.syncs_writer.is_idle()
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let admins = [&self.source_admin, &self.target_admin].map(AdminRunner::next_deadline);
        let readers = [&self.positions_reader, &self.reader].map(Reader::next_deadline);
        let writers = [&self.writer, &self.positions_writer, &self.syncs_writer].map(Writer::next_deadline);
        admins
            .into_iter()
            .chain(readers)
            .chain(writers)
            .fold(earlier(self.refresh_timer.0, self.flush_timer.0), earlier)
    }

    /// Returns one line per mirrored topic.
    pub(super) fn topology(&self) -> Vec<String> {
        let Flow { source, target, .. } = &*self.flow;
        let first_partitions = self.assigned.iter().filter(|tp| tp.partition == 0 && !topics::is_heartbeats(&tp.topic));
        let line = |tp: &TopicPartition| {
            format!("{} on {} → {} on {}", tp.topic, source.alias, self.flow.remote_topic(&tp.topic), target.alias)
        };
        first_partitions.map(line).collect()
    }

    /// Returns why the task failed, or else why its last admin call did.
    pub(super) fn error(&self) -> Option<&str> {
        match &self.stage {
            Stage::Failed(reason) | Stage::CannotStart(reason) => Some(reason),
            _ => self.source_admin.last_error.as_deref().or(self.target_admin.last_error.as_deref()),
        }
    }

    pub(super) fn report(&self) -> TaskReport {
        let detail = format!("{} copied · {} · partitions: {}", self.copied, self.flow.name(), self.assigned.len());
        let is_ready = !self.assigned.is_empty() || matches!(self.stage, Stage::Idle);
        let report = task_report("source".into(), is_ready, detail, self.error());
        match &self.stage {
            Stage::Failed(reason) => {
                TaskReport { state: "FAILED".into(), health: TaskHealth::Failed, detail: reason.clone(), ..report }
            }
            _ => report,
        }
    }
}

/// Returns the `client.id` that a worker uses for its offsets topic.
fn positions_client_id(flow: &Flow) -> String {
    format!("{}-mm2-{}-offsets", flow.source.alias, flow.name())
}
