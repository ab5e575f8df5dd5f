//! Collects the [`StageDetails`] that a lesson's cast and predicates ask for.

use super::Observer;
use super::partitions::cells;
use super::readouts::readout;
use crate::base::{HostId, SimTime, Sort, SortedMap, TopicPartition};
use crate::machine::{Fact, MirrorFact, RegistryFact};
use crate::script::{EventDetails, Position, Statement};
use crate::sim::{Command, TraceEvent, TraceKind, Unreachable, World};
use crate::text::{Text, text_at};
use crate::wire::{ErrorCode, records};
use std::sync::Arc;
use terrarium_clients::connect::last_rows;
use terrarium_model::scene::{Cell, RECORD_HISTORY_LEN, StageDetails, TAIL, Tone, TransactionPart, is_system_topic};
use terrarium_sim::check::{may_have_duplicate_writes, skipped_among};
use terrarium_sim::sim::refetched_among;

/// How many rows of a table are kept.
const MAX_ROWS: usize = 4;

/// What a lesson wants on its stage.
#[derive(Debug, Default)]
pub(crate) struct WantedDetails {
    /// The words of its `cast` lines.
    pub(super) words: Vec<String>,
    pub(super) counters: Vec<Counter>,
}

/// A function call that a prediction or a challenge depends on.
#[derive(Debug)]
pub(super) struct Counter {
    pub(super) call: String,
    pub(super) expression: Text,
    pub(super) is_predicted: bool,
    /// Whether a challenge depends on it.
    pub(super) is_in_challenge: bool,
}

impl WantedDetails {
    /// Each call comes with whether the prediction depends on it.
    pub(crate) fn new(words: Vec<String>, calls: &[(String, bool)]) -> Self {
        let mut counters: Vec<Counter> = Vec::new();
        for (call, is_predicted) in calls {
            if counters.iter().all(|known| known.call != *call)
                && let Ok(expression) = text_at(&format!("{{{call}}}"), Position { line: 1, column: 1 })
            {
                let is_in_challenge = calls.contains(&(call.clone(), false));
                counters.push(Counter { call: call.clone(), expression, is_predicted: *is_predicted, is_in_challenge });
            }
        }
        Self { words, counters }
    }

    pub(super) fn has(&self, word: &str) -> bool {
        self.words.iter().any(|cast_word| cast_word == word)
    }
}

/// What the details need from the trace.
#[derive(Clone, Debug, Default)]
pub(crate) struct DetailHistory {
    /// `None` unless this is a lesson or a scenario with a cast.
    pub(crate) wanted: Option<Arc<WantedDetails>>,
    sent: Vec<Cell>,
    /// The offset in `sent` of the newest record at each rejection.
    rejected: Vec<i64>,
    /// The partition that each producer's last `send` named, which bypasses the partitioner.
    pub(super) named_partitions: SortedMap<String, Option<i32>>,
    /// The partitions that were revoked since the newest consumer started.
    pub(super) revoked: Vec<TopicPartition>,
    /// Each host's latest error, until it restarts or the same operation succeeds.
    pub(super) errors: Vec<(HostId, Operation, String)>,
    /// When each client last reported an error.
    pub(super) failed_at: SortedMap<HostId, SimTime>,
    /// Each client's last quota violation: the quota, and when its wait ends.
    pub(super) throttled: SortedMap<Arc<str>, (Arc<str>, SimTime)>,
    /// Why each host couldn't reach an address. The trace says so only once, so this outlives the process.
    pub(super) unreachable: SortedMap<HostId, String>,
    /// The ID of the member that joined last, until one leaves.
    pub(super) newest_member: Option<Arc<str>>,
    /// The host whose process exited last, and how many rebalances have finished since.
    pub(super) since_exit: Option<(HostId, i64)>,
    /// Each partition's last leader, and how many times that has changed.
    pub(super) leaders: SortedMap<TopicPartition, (i32, i64)>,
    /// MirrorMaker's last offset sync and last checkpoint, in words.
    pub(super) translation: [Option<String>; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    Commit,
    CreateTopic,
    Deserialize,
    Process,
    Request,
}

impl DetailHistory {
    pub(super) fn on_event(&mut self, event: &TraceEvent, details: &EventDetails) {
        let Some(wanted) = &self.wanted else { return };
        match (&event.kind, event.host) {
            (TraceKind::Commanded { .. }, _) if wanted.has("sent") || wanted.has("hashes") => self.record_send(details),
            (TraceKind::Started { name }, Some(host)) => {
                self.errors.retain(|(error_host, ..)| *error_host != host);
                if name.starts_with("consumer ") {
                    self.revoked.clear();
                }
            }
            (TraceKind::Exited, Some(host)) => self.since_exit = Some((host, 0)),
            (TraceKind::Fact(Fact::PartitionChanged { partition, leader: Some(leader), .. }), _)
                if wanted.has("preferred") =>
            {
                let (last, changes) = self.leaders.entry(partition.clone()).or_insert_with(|| (*leader, 0));
                *changes += i64::from(last != leader);
                *last = *leader;
            }
            (TraceKind::Fact(Fact::Throttled { client_id, quota, wait, .. }), _) if wanted.has("impact") => {
                self.throttled.insert(client_id.clone(), (quota.clone(), event.at + *wait));
            }
            (TraceKind::Fact(fact), Some(host)) => {
                if matches!(fact, Fact::SendFailed { .. } | Fact::ClientError { .. }) {
                    self.failed_at.insert(host, event.at);
                }
                self.record_fact(fact, host);
            }
            _ => {}
        }
    }

    fn record_send(&mut self, details: &EventDetails) {
        let Some(Statement::Change(Command::Send { producer, key, value, partition, .. })) =
            details.statement.as_deref().cloned()
        else {
            return;
        };
        self.named_partitions.insert(producer, partition);
        let offset = self.sent.last().map_or(0, |last| last.offset + 1);
        let (is_tombstone, key, text) = (value.is_none(), key.map(Into::into), value.map(Into::into));
        self.sent.push(Cell { offset, epoch: 0, key, text, transaction: None, is_tombstone });
        self.sent.drain(..self.sent.len().saturating_sub(RECORD_HISTORY_LEN));
    }

    fn record_fact(&mut self, fact: &Fact, host: HostId) {
        let (operation, error) = match fact {
            Fact::PartitionsRevoked { partitions, .. } | Fact::PartitionsLost { partitions, .. } => {
                self.revoked.extend_from_slice(partitions);
                self.revoked.order();
                return self.revoked.dedup();
            }
            Fact::TopicCreated { .. } => return self.errors.retain(|(_, it, _)| *it != Operation::CreateTopic),
            // A producer with `acks=0` never finds out, so its later writes don't make up for a rejected one.
            Fact::Acknowledged { acks: -1 | 1, .. } => {
                return self.errors.retain(|(_, it, _)| *it != Operation::Request);
            }
            Fact::CommitAcknowledged { .. } => {
                return self
                    .errors
                    .retain(|(error_host, operation, _)| (*error_host, *operation) != (host, Operation::Commit));
            }
            Fact::ClientError { message } if message.starts_with("the application fails on") => {
                (Operation::Process, message.clone())
            }
            // Every leader change causes these, and they end on their own.
            Fact::Refused { error: ErrorCode::FENCED_LEADER_EPOCH | ErrorCode::UNKNOWN_LEADER_EPOCH, .. } => return,
            Fact::Refused { partition, error } if self.wanted.as_ref().is_some_and(|it| it.has("rejections")) => {
                self.rejected
                    .extend(self.sent.last().map(|cell| cell.offset).filter(|it| self.rejected.last() != Some(it)));
                self.rejected.drain(..self.rejected.len().saturating_sub(RECORD_HISTORY_LEN));
                (Operation::Request, format!("rejected a request for {partition}: {error}"))
            }
            Fact::CommitFailed { .. } => (Operation::Commit, "the last offset commit failed".into()),
            Fact::TopicNotCreated { topic, error, .. } => {
                (Operation::CreateTopic, format!("can't create {topic}: {error}"))
            }
            Fact::Registry(RegistryFact::NotDeserialized { offset, reason, .. }) => {
                (Operation::Deserialize, format!("can't deserialize offset {offset}: {reason}"))
            }
            _ => return self.record_cause(fact, host),
        };
        self.errors.retain(|(error_host, ..)| *error_host != host);
        self.errors.push((host, operation, error));
    }

    fn record_cause(&mut self, fact: &Fact, host: HostId) {
        match fact {
            Fact::Unreachable { address, reason } => {
                self.unreachable.insert(host, Unreachable::explain(address, reason).unwrap_or_else(|| reason.clone()));
            }
            Fact::GroupGeneration { .. } if let Some((_, rebalances)) = &mut self.since_exit => *rebalances += 1,
            Fact::MemberJoined { member, .. } => self.newest_member = Some(member.clone()),
            Fact::MemberRemoved { .. } | Fact::MemberReplaced { .. } => self.newest_member = None,
            Fact::Mirror(MirrorFact::OffsetSync { from, upstream, downstream })
                if !from.topic.ends_with("heartbeats") =>
            {
                self.translation[0] = Some(format!("Last offset sync: {upstream} → {downstream}"));
            }
            Fact::Mirror(MirrorFact::Checkpoint { upstream, downstream, .. }) => {
                self.translation[1] = Some(format!("Committed {upstream} translates to {downstream}"));
            }
            _ => {}
        }
    }
}

/// Returns the text of the database row that has a record's key and value.
fn row_text(cell: &Cell) -> String {
    [&cell.key, &cell.text].map(|it| it.as_deref().unwrap_or_default()).join(", ")
}

impl Observer {
    /// Updates the details, and returns them if they changed. Call this last, because it reads the scene.
    pub(super) fn update_details(&mut self, world: &World, has_new_settings: bool) -> Option<Box<StageDetails>> {
        self.released_scene.take();
        let Some(wanted) = self.digest.details.wanted.clone() else {
            let has_real_clients = self.digest.traffic.outside.is_some();
            return has_real_clients.then(|| self.set_details(self.recording_details(world))).flatten();
        };
        if has_new_settings {
            self.settings = self.setting_readouts(world, &wanted);
        }
        let mut details = StageDetails {
            readouts: self.readouts(world, &wanted),
            sent: if wanted.has("sent") { self.digest.details.sent.clone() } else { Vec::new() },
            ..StageDetails::default()
        };
        if wanted.has("database") {
            details.rows = last_rows(&world.systems(), MAX_ROWS);
        }
        if wanted.has("stranded") {
            let is_published = |row: &str| self.stored_cells().any(|cell| row_text(cell) == row);
            details.stranded =
                details.rows.iter().map(|(_, row)| row.clone()).filter(|row| !is_published(row)).collect();
        }

        // A retry can get a rejected record into the log after all.
        let is_stored =
            |sent: &Cell| self.stored_cells().any(|cell| (&cell.key, &cell.text) == (&sent.key, &sent.text));
        let rejected = details.sent.iter().filter(|cell| self.digest.details.rejected.contains(&cell.offset));
        details.rejected = rejected.filter(|cell| !is_stored(cell)).map(|cell| cell.offset).collect();

        for tp in self.scene.partitions.keys().filter(|tp| !is_system_topic(&tp.topic)) {
            let end = self.scene.log_end_offset(tp);
            for group in self.scene.groups.keys() {
                let offsets = skipped_among(world.guarantee_state(), group, tp, end - TAIL as i64..end);
                details.skipped.extend(offsets.into_iter().map(|offset| (group.clone(), tp.clone(), offset)));
            }
            if wanted.has("segments") {
                details.removed.extend(self.removed_cells(world, tp).into_iter().map(|cell| (tp.clone(), cell)));
            }
            if wanted.has("sequences") {
                details.sequences.extend(sequences(world, tp));
            }
        }

        // A mark on a record doesn't say which of several groups has skipped it.
        for group in self.scene.groups.keys().filter(|_| self.scene.groups.len() > 1) {
            let is_counted = ["skipped", "unprocessed"].map(|function| format!("{function}({group})"));
            let is_counted = wanted.counters.iter().any(|counter| is_counted.contains(&counter.call));
            if !is_counted && details.skipped.iter().any(|(skipper, ..)| skipper == group) {
                details.readouts.push(readout(format!("Skipped by {group}"), Tone::Quiet));
            }
        }

        self.set_details(details)
    }

    /// Returns the marks for what real clients have written or fetched twice.
    fn recording_details(&self, world: &World) -> StageDetails {
        let mut details = StageDetails { is_recording: true, ..StageDetails::default() };
        for tp in self.scene.partitions.keys() {
            let end = self.scene.log_end_offset(tp);
            let refetched = refetched_among(world, tp, end - TAIL as i64..end);
            details.refetched.extend(refetched.into_iter().map(|offset| (tp.clone(), offset)));
            details.retried.extend(may_have_duplicate_writes(world.guarantee_state(), tp).then(|| tp.clone()));
        }
        details
    }

    /// Stores the details, and returns them if they changed.
    fn set_details(&mut self, details: StageDetails) -> Option<Box<StageDetails>> {
        if self.details.as_deref() == Some(&details) {
            return None;
        }
        self.details = Some(Box::new(details));
        self.details.clone()
    }

    /// Returns the newest records of every partition, except for aborted ones.
    fn stored_cells(&self) -> impl Iterator<Item = &Cell> {
        let logs = self.scene.partitions.keys().filter_map(|tp| self.scene.foremost_replica(tp));
        logs.flat_map(|log| &log.tail).filter(|cell| cell.transaction != Some(TransactionPart::Aborted))
    }

    fn removed_cells(&self, world: &World, tp: &TopicPartition) -> Vec<Cell> {
        let Some(log) = self.scene.foremost_replica(tp).filter(|log| log.leo <= TAIL as i64) else { return Vec::new() };
        let batches = self.digest.produced.batches_between(tp, 0, log.leo, log.epoch);
        let produced = batches.iter().flat_map(|it| {
            cells(world, records::decode(&it.bytes).unwrap_or_default(), it.base_offset, it.epoch, None)
        });
        produced
            .filter(|cell| cell.offset < log.start || log.tail.iter().all(|kept| kept.offset != cell.offset))
            .collect()
    }
}

fn sequences(world: &World, tp: &TopicPartition) -> Vec<(TopicPartition, i64, (i64, i32))> {
    let Some(log) = world.acting_leader(tp).and_then(|id| world.replica(id, tp)) else { return Vec::new() };
    let headers = log.batches_newest_first().filter_map(|batch| records::header(&batch.bytes).ok());
    let entries = headers.take(TAIL).filter(|header| header.base_sequence >= 0).flat_map(|header| {
        let numbered = move |n: i32| (header.producer_id, header.base_sequence.wrapping_add(n));
        (0..header.record_count).rev().map(move |n| (tp.clone(), header.base_offset + i64::from(n), numbered(n)))
    });
    entries.take(TAIL).collect()
}
