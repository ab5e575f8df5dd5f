//! Builds the history that Jepsen's checker analyzes: what clients did and saw, from their own point of view.
//!
//! A world doesn't keep a history, so the caller must feed in the trace from its first event. Each batch is an
//! operation of its producer, and each poll is an operation of its consumer. A restarted client is a new process. As in
//! Jepsen, a final read of every partition distinguishes lost records from unread ones.
//!
//! Records are identified by their batch. If a producer resends an unacknowledged record in a different batch, it's
//! recognized by its key, value, and timestamp.

use super::{Command, TraceEvent, TraceKind, World, client_of};
use crate::base::{HostId, Sort, SortedMap, SortedSet, TopicPartition};
use crate::check::jepsen::{Action, HistoryAnalysis, Kind, Moment, Op, Outcome};
use crate::client::Call;
use crate::machine::Fact;
use crate::wire::messages::{FetchResponse, ProduceRequest};
use crate::wire::records::{self, BatchHeader};
use crate::wire::{Message, RequestKind, ResponseKind};
use bytes::Bytes;
use std::ops::RangeInclusive;
use std::sync::Arc;
use uuid::Uuid;

/// The maximum number of values in a history. Anything later isn't checked.
const MAX_VALUES: usize = 100_000;
/// How many characters of a record's value to show.
const MAX_SHOWN_CHARS: usize = 24;

/// Identifies a batch anywhere by its checksum and first timestamp.
type BatchKey = (u32, i64);
/// Identifies an unacknowledged record by partition, timestamp, key, and value.
type RecordIdentity = (i32, i64, Option<Bytes>, Option<Bytes>);
/// Identifies a partition in fetch responses: the receiving host, the topic ID, and the index.
type FetchedPartition = (HostId, Uuid, i32);

/// A history under construction.
#[derive(Clone, Debug, Default)]
pub struct History {
    ops: Vec<Op>,
    /// The name and process number of each running client, by host.
    clients: SortedMap<HostId, (Arc<str>, i64)>,
    /// The name of each process.
    names: Vec<Arc<str>>,
    /// The IDs that each topic has had, oldest first.
    topics: SortedMap<Arc<str>, Vec<Uuid>>,
    /// The values in each batch that a producer has sent.
    values: SortedMap<BatchKey, Vec<String>>,
    /// Every value seen so far.
    seen_values: SortedSet<String>,
    /// The last suffix number used for each repeated value.
    last_suffixes: SortedMap<String, u32>,
    /// Batches awaiting a response: the partition, when they were first sent, and their key.
    pending: SortedMap<(i64, u32), (Uuid, i32, Moment, BatchKey)>,
    /// The records in those batches.
    unacknowledged: SortedMap<(i64, RecordIdentity), (String, Moment)>,
    /// The batches sent to consumers, keyed by first offset, with their last offset.
    fetched: SortedMap<FetchedPartition, SortedMap<i64, (i64, BatchKey)>>,
    /// When each consumer's last non-empty poll started and ended.
    polls: SortedMap<i64, (Option<Moment>, Moment)>,
    /// The keys that each process is reading.
    reading: SortedMap<i64, SortedSet<String>>,
    /// Values from aborted transactions that a consumer skipped.
    aborted: SortedSet<String>,
    /// The keys of the partitions where compaction has removed records from any replica.
    compacted: SortedSet<String>,
    /// The ID and time of the latest event.
    now: (u64, u64),
}

impl History {
    /// Processes the next trace event. `command` is what it applied, if anything.
    pub(crate) fn on_event(&mut self, event: &TraceEvent, command: Option<&Command>) {
        if self.seen_values.len() > MAX_VALUES {
            return;
        }
        self.now = (event.id.0, event.at.0);
        match (&event.kind, event.host) {
            (TraceKind::Started { name }, Some(host)) => self.on_started(host, name),
            _ if let Some(command) = command => self.on_command(command),
            (TraceKind::Sent { packet, message: Message::Request(request) }, _) => {
                if let (RequestKind::Produce(body), Some(process)) = (&request.body, self.process(packet.from)) {
                    self.on_produce_request(process, body);
                }
            }
            (TraceKind::Sent { packet, message: Message::Response(response) }, _) => {
                if let (ResponseKind::Fetch(body), true) = (&response.body, self.clients.contains_key(&packet.to)) {
                    self.on_fetch_response(packet.to, body);
                }
            }
            (TraceKind::Fact(Fact::TopicCreated { topic, id }), _) => {
                self.topics.entry(topic.clone()).or_default().push(*id);
            }
            (TraceKind::Fact(Fact::Rewritten { base_timestamp_ms, sent_crc, crc, .. }), _) => {
                if let Some(values) = self.values.get(&(*sent_crc, *base_timestamp_ms)).cloned() {
                    self.values.insert((*crc, *base_timestamp_ms), values);
                }
            }
            (TraceKind::Fact(Fact::LogCleaned { partition, records: (before, after), .. }), _) if after < before => {
                let key = self.key(partition);
                self.compacted.insert(key);
            }
            (TraceKind::Fact(fact), Some(host)) => {
                if let Some(process) = self.process(host) {
                    self.on_fact(host, process, fact);
                }
            }
            _ => {}
        }
    }

    fn on_started(&mut self, host: HostId, name: &str) {
        if let Some((_, client)) = client_of(name) {
            let process = self.names.len() as i64;
            self.names.push(client.into());
            self.clients.insert(host, (client.into(), process));
        }
    }

    fn process(&self, host: HostId) -> Option<i64> {
        self.clients.get(&host).map(|(_, process)| *process)
    }

    /// Handles `seek`, which moves a consumer on purpose, so the jump isn't an anomaly.
    fn on_command(&mut self, command: &Command) {
        let Command::Call { consumer, call: Call::Seek(tp, _) } = command else { return };
        let client = self.clients.values().find(|(client, _)| **client == **consumer);
        if let Some(&(_, process)) = client {
            self.forget_positions(process, std::slice::from_ref(tp));
        }
    }

    /// Records that a consumer won't continue from its previous position in these partitions.
    fn forget_positions(&mut self, process: i64, partitions: &[TopicPartition]) {
        let ids = |tp: &TopicPartition| self.topics.get(&tp.topic).cloned().unwrap_or_default();
        let keys_of = |tp: &TopicPartition| {
            ids(tp).into_iter().filter_map(|id| self.key_by_topic_id(id, tp.partition)).collect::<Vec<_>>()
        };
        let keys: Vec<String> = partitions.iter().flat_map(keys_of).collect();
        let reading = self.reading.entry(process).or_default();
        reading.retain(|key| !keys.contains(key));
        let kind = Kind::Subscribe(reading.clone());
        self.push_op(process, None, Outcome::Ok, kind);
    }

    /// Returns a partition's key in the history. A recreated topic gets new keys.
    fn key(&self, tp: &TopicPartition) -> String {
        match self.topics.get(&tp.topic).map_or(1, Vec::len) {
            0 | 1 => tp.to_string(),
            incarnation => format!("{tp} (topic #{incarnation})"),
        }
    }

    fn key_by_topic_id(&self, id: Uuid, partition: i32) -> Option<String> {
        let (topic, incarnation) =
            self.topics.iter().find_map(|(topic, ids)| Some((topic, ids.iter().position(|it| *it == id)?)))?;
        let tp = TopicPartition::new(topic.clone(), partition);
        Some(if incarnation == 0 { tp.to_string() } else { format!("{tp} (topic #{})", incarnation + 1) })
    }

    /// Returns the moment for an operation that starts now. Completions use twice the event number, and starts use that
    /// plus one.
    fn start_moment(&self) -> Moment {
        Moment { index: self.now.0 as usize * 2 + 1, time_us: self.now.1 }
    }

    fn push_op(&mut self, process: i64, began: Option<Moment>, outcome: Outcome, kind: Kind) {
        let (index, time_us) = (self.now.0 as usize * 2, self.now.1);
        let rebalanced = SortedSet::new();
        self.ops.push(Op { index, time_us, began, process, outcome, kind, is_txn: false, rebalanced });
    }

    fn on_produce_request(&mut self, process: i64, body: &ProduceRequest) {
        for topic in &body.topic_data {
            // Before version 13, requests identify topics by name.
            let id_by_name = self.topics.get(&**topic.name).and_then(|ids| ids.last());
            let topic_id = id_by_name.copied().unwrap_or(topic.topic_id);
            for partition in &topic.partition_data {
                let batches = records::split(partition.records.clone().unwrap_or_default()).unwrap_or_default();
                for (header, batch) in batches {
                    let batch_key = (header.crc, header.base_timestamp_ms);
                    // This is a retry. If the topic has been recreated, the batch goes to the new one.
                    if let Some((id, ..)) = self.pending.get_mut(&(process, header.crc)) {
                        *id = topic_id;
                        continue;
                    }
                    let began = self.assign_values(process, partition.index, batch_key, &batch);
                    self.pending.insert((process, header.crc), (topic_id, partition.index, began, batch_key));
                }
            }
        }
    }

    /// Assigns a unique value to each record in a batch. Returns the earliest time that any of them was sent.
    fn assign_values(&mut self, process: i64, partition: i32, batch_key: BatchKey, batch: &Bytes) -> Moment {
        let now = self.start_moment();
        let mut first = now;
        let mut values = Vec::new();
        for (_, record) in records::decode(batch).unwrap_or_default() {
            let text = abbreviate(record.value.as_deref());
            let identity = (partition, record.timestamp_ms, record.key, record.value);
            let is_unused = |value: &String| !values.contains(value);
            let earlier_send =
                self.unacknowledged.get(&(process, identity.clone())).filter(|(value, _)| is_unused(value)).cloned();
            let (value, sent_at) = earlier_send.unwrap_or_else(|| {
                let mut value = text.clone();
                while !self.seen_values.insert(value.clone()) {
                    let suffix = self.last_suffixes.entry(text.clone()).or_insert(1);
                    *suffix += 1;
                    value = format!("{text} #{suffix}");
                }
                (value, now)
            });
            self.unacknowledged.insert((process, identity), (value.clone(), sent_at));
            first = if sent_at.index < first.index { sent_at } else { first };
            values.push(value);
        }
        self.values.insert(batch_key, values);
        first
    }

    fn on_fetch_response(&mut self, to: HostId, body: &FetchResponse) {
        for topic in &body.responses {
            for partition in &topic.partitions {
                let batches = records::split(partition.records.clone().unwrap_or_default()).unwrap_or_default();
                let fetched = self.fetched.entry((to, topic.topic_id, partition.partition_index)).or_default();
                for (header, batch) in batches {
                    let batch_key = (header.crc, header.base_timestamp_ms);
                    let (base, last) = (header.base_offset, header.last_offset());
                    // The new batch replaces any truncated batches that it overlaps.
                    let before = fetched.range(..base).next_back().filter(|(_, (end, _))| *end >= base);
                    let overlapping: Vec<i64> =
                        before.into_iter().chain(fetched.range(base..=last)).map(|(offset, _)| *offset).collect();
                    fetched.retain(|offset, _| !overlapping.contains(offset));
                    fetched.insert(base, (last, batch_key));
                    assign_missing_values(&mut self.values, &header, &batch);
                }
            }
        }
    }

    fn on_fact(&mut self, host: HostId, process: i64, fact: &Fact) {
        match fact {
            Fact::Acknowledged { base_offset, crc, acks, .. } => {
                // With `acks=0`, the producer never learns whether the write succeeded.
                let outcome = if *acks == 0 { Outcome::Info } else { Outcome::Ok };
                self.on_acknowledged(process, *crc, *base_offset, outcome);
            }
            Fact::Polled { partition, topic_id, first_offset, last_offset, .. } => {
                self.on_polled((host, process), partition, *topic_id, (*first_offset, *last_offset));
            }
            Fact::PassedOver { partition, topic_id, first_offset, last_offset, is_aborted: true } => {
                let batches = self.fetched.get(&(host, *topic_id, partition.partition));
                let skipped = batches.into_iter().flat_map(|batches| batches.range(*first_offset..=*last_offset));
                self.aborted
                    .extend(skipped.filter_map(|(_, (_, batch_key))| self.values.get(batch_key)).flatten().cloned());
            }
            Fact::PartitionsRevoked { partitions, .. } | Fact::PartitionsLost { partitions, .. } => {
                self.forget_positions(process, partitions);
            }
            _ => {}
        }
    }

    fn on_acknowledged(&mut self, process: i64, crc: u32, base_offset: i64, outcome: Outcome) {
        let Some((topic, partition, began, batch_key)) = self.pending.remove(&(process, crc)) else { return };
        let (Some(key), Some(values)) = (self.key_by_topic_id(topic, partition), self.values.get(&batch_key)) else {
            return;
        };
        let acknowledged: SortedSet<&String> = values.iter().collect();
        self.unacknowledged.retain(|(sender, _), (value, _)| *sender != process || !acknowledged.contains(value));
        let send = |(value, offset): (&String, i64)| {
            let offset = (base_offset >= 0).then_some(offset);
            Action::Send { key: key.clone(), value: value.clone(), offset }
        };
        let sends = values.iter().zip(base_offset..).map(send).collect();
        self.push_op(process, Some(began), outcome, Kind::Work(sends));
    }

    fn on_polled(
        &mut self,
        (host, process): (HostId, i64),
        tp: &TopicPartition,
        topic_id: Uuid,
        (first, last): (i64, i64),
    ) {
        let key = self.key_by_topic_id(topic_id, tp.partition).unwrap_or_else(|| self.key(tp));
        let batches = self.fetched.get(&(host, topic_id, tp.partition));
        let mut read = Vec::new();
        let from = batches.and_then(|batches| batches.range(..=first).next_back()).map_or(first, |(base, _)| *base);
        for (base, (end, batch_key)) in batches.into_iter().flat_map(|batches| batches.range(from..=last)) {
            if *end >= first
                && let Some(values) = self.values.get(batch_key)
            {
                let records = (*base..).zip(values.iter().cloned());
                read.extend(records.filter(|(offset, _)| (first..=last).contains(offset)));
            }
        }
        self.reading.entry(process).or_default().insert(key.clone());
        // A poll that spans several partitions is reported once for each.
        let began = self.polls.get(&process).and_then(|(began, end)| match end.time_us == self.now.1 {
            true => *began,
            false => Some(*end),
        });
        self.push_op(process, began, Outcome::Ok, Kind::Work(vec![Action::Poll(SortedMap::from([(key, read)]))]));
        self.polls.insert(process, (began, self.start_moment()));
    }

    /// Checks the history for anomalies. `world` must be at the end of the history.
    pub fn analyze(mut self, world: &World) -> HistoryAnalysis {
        let until_us = (self.seen_values.len() > MAX_VALUES).then_some(self.now.1);
        self.finish_pending_sends();
        self.exclude_compacted(world);
        let unreadable = match until_us {
            None => self.do_final_read(world),
            // The history was cut off, so it's too late to read the logs as they were then.
            Some(_) => self.ops.iter().flat_map(Op::keys).map(str::to_owned).collect(),
        };
        self.exclude_aborted();
        let name = |process: i64| self.names.get(process as usize).map_or_else(String::new, ToString::to_string);
        let mut analysis = crate::check::jepsen::analyze_history(&self.ops, &unreadable, world.allows_losses(), name);
        world.add_real_writes(&mut analysis);
        match until_us {
            None => analysis,
            Some(_) => HistoryAnalysis { until_us, out_of_reach: Vec::new(), ..analysis },
        }
    }

    /// Returns the minimum and maximum number of a topic's acknowledged records that aren't at their offsets. Records
    /// before the log start offset account for the difference. Returns `None` if the topic is compacted, was recreated,
    /// or is unreadable, or if the history was cut off.
    pub fn missing(&mut self, world: &World, topic: &str, partitions: i32) -> Option<RangeInclusive<u64>> {
        if self.seen_values.len() > MAX_VALUES || self.topics.get(topic).is_none_or(|ids| ids.len() > 1) {
            return None;
        }
        let (mut missing, mut deleted) = (0, 0);
        for tp in (0..partitions).map(|partition| TopicPartition::new(topic, partition)) {
            let found: SortedMap<i64, String> = self.read_partition(world, &tp)?.into_iter().collect();
            let start = world.replica(world.partition(&tp)?.leader?, &tp)?.log_start_offset();
            let name = self.key(&tp);
            for op in self.ops.iter().filter(|op| op.outcome == Outcome::Ok) {
                let Kind::Work(actions) = &op.kind else { continue };
                for action in actions {
                    match action {
                        Action::Send { key, .. } if *key != name => {}
                        Action::Send { offset: Some(offset), value, .. } if *offset >= start => {
                            missing += u64::from(found.get(offset) != Some(value));
                        }
                        Action::Send { .. } => deleted += 1,
                        Action::Poll(_) => {}
                    }
                }
            }
        }
        Some(missing..=missing + deleted)
    }

    /// Returns `true` if any replica of a partition has been compacted, including a replica that no longer exists.
    ///
    /// A follower that copies a compacted log gets its gaps, but not its `cleaner-offset-checkpoint` entry.
    fn is_compacted(&self, world: &World, tp: &TopicPartition) -> bool {
        let replicas = world.partition(tp).map(|info| info.replicas).unwrap_or_default();
        let mut logs = replicas.iter().filter_map(|broker| world.replica(*broker, tp));
        self.compacted.contains(&self.key(tp)) || logs.any(|log| log.checkpointed().first_dirty.is_some())
    }

    /// Excludes compacted partitions, where a lost record looks the same as a superseded one.
    fn exclude_compacted(&mut self, world: &World) {
        let partitions = world.all_partitions().into_iter();
        let compacted: SortedSet<String> =
            partitions.filter(|tp| self.is_compacted(world, tp)).map(|tp| self.key(&tp)).collect();
        for op in &mut self.ops {
            if let Kind::Work(actions) = &mut op.kind {
                actions.retain_mut(|action| match action {
                    Action::Send { key, .. } => !compacted.contains(key),
                    Action::Poll(read) => {
                        read.retain(|key, _| !compacted.contains(key));
                        !read.is_empty()
                    }
                });
            }
        }
    }

    /// Excludes aborted records, which `read_committed` consumers are right to skip. The `aborted-unread` guarantee
    /// covers them.
    fn exclude_aborted(&mut self) {
        for op in &mut self.ops {
            if let Kind::Work(actions) = &mut op.kind {
                actions.retain_mut(|action| match action {
                    Action::Send { value, .. } => !self.aborted.contains(value),
                    Action::Poll(read) => {
                        for read in read.values_mut() {
                            read.retain(|(_, value)| !self.aborted.contains(value));
                        }
                        true
                    }
                });
            }
        }
    }

    /// Returns the operations so far.
    pub fn operations(mut self) -> Vec<Op> {
        self.finish_pending_sends();
        self.ops
    }

    /// Marks sends that never got a response as indeterminate.
    fn finish_pending_sends(&mut self) {
        let mut pending: Vec<_> = std::mem::take(&mut self.pending).into_iter().collect();
        pending.order_by_key(|(_, (_, _, began, _))| began.index);
        let mut recorded: SortedSet<String> = self.ops.iter().flat_map(Op::sent_values).map(str::to_owned).collect();
        for ((process, _), (topic, partition, began, batch_key)) in pending {
            self.now.0 += 1;
            let Some(key) = self.key_by_topic_id(topic, partition) else { continue };
            let unrecorded = self.values[&batch_key].iter().filter(|value| recorded.insert((*value).clone()));
            let send = |value: &String| Action::Send { key: key.clone(), value: value.clone(), offset: None };
            let sends = unrecorded.map(send).collect();
            self.push_op(process, Some(began), Outcome::Info, Kind::Work(sends));
        }
    }

    /// Reads every partition from the start. Returns the ones that are unreadable.
    fn do_final_read(&mut self, world: &World) -> SortedSet<String> {
        let (mut values_by_key, mut unreadable) = (SortedMap::new(), SortedSet::new());
        for topic in world.topics().iter().filter(|topic| !topic.name.starts_with("__")) {
            for partition in 0..topic.partitions {
                let tp = TopicPartition::new(topic.name.clone(), partition);
                match self.read_partition(world, &tp) {
                    Some(values) => {
                        values_by_key.insert(self.key(&tp), values);
                    }
                    None => {
                        unreadable.insert(self.key(&tp));
                    }
                }
            }
        }
        unreadable.extend(
            self.ops.iter().flat_map(Op::keys).filter(|key| !values_by_key.contains_key(*key)).map(str::to_owned),
        );
        let (rebalanced, began) = (values_by_key.keys().cloned().collect(), Some(self.start_moment()));
        self.now.0 += 1;
        self.push_op(-1, began, Outcome::Ok, Kind::Work(vec![Action::Poll(values_by_key)]));
        // Gaps in the final read are reported on the operations that caused them.
        self.ops.last_mut().expect("an operation was just added").rebalanced = rebalanced;
        unreadable
    }

    /// Returns the committed values in the leader's log for a partition.
    fn read_partition(&mut self, world: &World, tp: &TopicPartition) -> Option<Vec<(i64, String)>> {
        let leader = world.partition(tp)?.leader.filter(|leader| world.is_broker_working(*leader))?;
        let log = world.replica(leader, tp).filter(|_| !self.is_compacted(world, tp))?;
        let mut committed = Vec::new();
        for batch in log.batches_from(log.log_start_offset()) {
            let header = records::header(&batch.bytes).ok()?;
            assign_missing_values(&mut self.values, &header, &batch.bytes);
            let values = &self.values[&(header.crc, header.base_timestamp_ms)];
            committed.extend((batch.base_offset..log.high_watermark()).zip(values.iter().cloned()));
        }
        Some(committed)
    }
}

/// Counts the acknowledged records that were stored after a batch that their producer sent later.
pub fn reordered_records(history: &History) -> u64 {
    // For each producer and partition: of the batches acknowledged so far, when the newest was first sent, and its
    // offset.
    let mut newest: SortedMap<(i64, &str), (usize, i64)> = SortedMap::new();
    let mut reordered = 0;
    for op in &history.ops {
        let (Kind::Work(sends), Some(began)) = (&op.kind, op.began) else { continue };
        let Some(Action::Send { key, offset: Some(offset), .. }) = sends.first() else { continue };
        let (newest_sent, newest_offset) = newest.entry((op.process, key.as_str())).or_default();
        if began.index >= *newest_sent {
            *newest_sent = began.index;
            *newest_offset = *offset;
        } else if *offset > *newest_offset {
            reordered += sends.len() as u64;
        }
    }
    reordered
}

/// Assigns values to a batch that no simulated client sent. Transaction markers have no values.
fn assign_missing_values(values: &mut SortedMap<BatchKey, Vec<String>>, header: &BatchHeader, batch: &Bytes) {
    values.entry((header.crc, header.base_timestamp_ms)).or_insert_with(|| {
        let records = records::decode(batch).unwrap_or_default().into_iter().zip(0..);
        records
            .filter(|_| !header.is_control())
            .map(|((_, record), nth)| format!("{} ({:x}/{nth})", abbreviate(record.value.as_deref()), header.crc))
            .collect()
    });
}

fn abbreviate(value: Option<&[u8]>) -> String {
    let text = String::from_utf8_lossy(value.unwrap_or(b"null"));
    // Values can be arbitrary bytes, and this text is printed to a terminal.
    let text = text.trim_end_matches('.').replace(char::is_control, "\u{fffd}");
    let end = text.char_indices().nth(MAX_SHOWN_CHARS).map_or(text.len(), |(at, _)| at);
    if end < text.len() { format!("{}…", &text[..end]) } else { text }
}
