//! A task, which runs one sub-topology on one partition and owns its stores.
//!
//! A task only turns input records into output records. Its instance does all the I/O.

use super::field::{Field, parse_number};
use super::store::Store;
use super::topology::{Step, Subtopology, Topology};
use crate::base::{Json, SimDuration, TopicPartition};
use crate::client::ProducerRecord;
use crate::machine::TaskProgress;
use crate::wire::records::Record;
use bytes::Bytes;
use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

/// A task ID. `1_2` is sub-topology 1 on partition 2.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaskId {
    pub subtopology: usize,
    pub partition: i32,
}

impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}", self.subtopology, self.partition)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TaskState {
    /// Active, but still restoring its stores or fetching its committed offsets.
    Restoring,
    Running,
    /// Only following its changelogs.
    Standby,
}

/// One of a task's input partitions.
#[derive(Clone, Debug)]
pub(super) struct TaskInput {
    pub(super) partition: TopicPartition,
    /// Polled records waiting to be processed, with their offsets.
    pub(super) queue: VecDeque<(i64, Arc<Record>)>,
    /// The offset after the last polled record.
    pub(super) position: i64,
    /// The last committed offset, or the task's starting offset.
    pub(super) committed: i64,
}

impl TaskInput {
    /// Returns the offset of the next record to process, which is the offset to commit.
    pub(super) fn next_offset(&self) -> i64 {
        self.queue.front().map_or(self.position, |(offset, _)| *offset)
    }
}

#[derive(Clone, Debug)]
pub struct Task {
    pub id: TaskId,
    pub state: TaskState,
    pub stores: Vec<Store>,
    /// The number of records processed since the task moved to this instance.
    pub processed: u64,
    /// The number of records dropped because they had no key, had no number to sum, or were too late for their window.
    pub dropped: u64,
    /// The table inputs, followed by the source.
    pub(super) inputs: Vec<TaskInput>,
    /// Each store's start and end offsets for restoration. `None` until the end offsets are known.
    pub(super) restore_ranges: Option<Vec<(i64, i64)>>,
    /// The number of changelog records applied.
    pub(super) restored: u64,
    /// The value of `total` at the last commit, or when the task started.
    pub(super) committed_total: Option<i64>,
}

/// The context for processing records, including the output buffer.
pub(super) struct ProcessorContext<'a> {
    pub(super) subtopology: &'a Subtopology,
    /// The cache size limit per store.
    pub(super) cache_bytes: usize,
    pub(super) out: &'a mut Vec<ProducerRecord>,
}

impl ProcessorContext<'_> {
    fn send(&mut self, topic: &Arc<str>, partition: Option<i32>, record: Record) {
        let timestamp_ms = Some(record.timestamp_ms.max(0));
        self.out.push(ProducerRecord { topic: Some(topic.clone()), partition, timestamp_ms, record });
    }
}

impl Task {
    /// Creates a task with empty stores.
    pub(super) fn new(id: TaskId, subtopology: &Subtopology, state: TaskState) -> Self {
        let input = |topic: &Arc<str>| TaskInput {
            partition: TopicPartition::new(topic.clone(), id.partition),
            queue: VecDeque::new(),
            position: 0,
            committed: 0,
        };
        Self {
            id,
            state,
            stores: subtopology.stores.iter().map(|spec| Store::new(spec, id.partition)).collect(),
            processed: 0,
            dropped: 0,
            inputs: subtopology.inputs().map(input).collect(),
            restore_ranges: None,
            restored: 0,
            committed_total: None,
        }
    }

    /// Processes queued records in timestamp order. Stops if an input has an empty queue but unread records on the
    /// broker, because those may be older (`max.task.idle.ms=0`).
    pub(super) fn process(&mut self, is_at_end: &dyn Fn(&TopicPartition) -> bool, context: &mut ProcessorContext<'_>) {
        while self.inputs.iter().all(|input| !input.queue.is_empty() || is_at_end(&input.partition)) {
            let timestamp = |input: &TaskInput| input.queue.front().map(|(_, record)| record.timestamp_ms);
            let oldest =
                self.inputs.iter_mut().filter(|input| timestamp(input).is_some()).min_by_key(|input| timestamp(input));
            let Some(input) = oldest else { return };
            let Some((_, record)) = input.queue.pop_front() else { return };
            let table = context
                .subtopology
                .stores
                .iter()
                .position(|store| store.table.as_ref() == Some(&input.partition.topic));
            self.processed += 1;
            match (table, &record.key) {
                (Some(store), Some(key)) => self.put(store, key.clone(), &record, context),
                (Some(_), None) => self.dropped += 1,
                (None, _) => self.run_steps(0, (*record).clone(), context),
            }
        }
    }

    /// Runs a record through the steps, starting at index `from`.
    fn run_steps(&mut self, from: usize, mut record: Record, context: &mut ProcessorContext<'_>) {
        let subtopology = context.subtopology;
        for (at, step) in subtopology.steps.iter().enumerate().skip(from) {
            match step {
                Step::Filter(condition) if !condition.matches(&record) => return,
                Step::DropWithoutKey if record.key.is_none() => return self.dropped += 1,
                Step::Filter(_) | Step::DropWithoutKey => {}
                Step::MapKey(field) => record.key = field.extract(&record),
                Step::MapValue(field) => record.value = field.extract(&record),
                Step::SplitWords => {
                    let text = String::from_utf8_lossy(record.value.as_deref().unwrap_or_default()).to_lowercase();
                    for word in text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty()) {
                        self.run_steps(
                            at + 1,
                            Record { value: Some(word.to_owned().into()), ..record.clone() },
                            context,
                        );
                    }
                    return;
                }
                Step::Join(store) => {
                    let (Some(key), Some(value)) = (&record.key, &record.value) else { return self.dropped += 1 };
                    let Some(row) = self.stores[*store].get(key) else { return };
                    record.value = Some(join_values(value, row));
                }
                Step::Aggregate(store, sum) => {
                    let Some((key, value)) = aggregate(&self.stores[*store], sum.as_ref(), &record) else {
                        return self.dropped += 1;
                    };
                    record.value = Some(value.to_string().into());
                    return self.put(*store, key, &record, context);
                }
            }
        }
        if let Some(sink) = &subtopology.sink {
            context.send(sink, None, record);
        }
    }

    fn put(&mut self, store: usize, key: Bytes, record: &Record, context: &mut ProcessorContext<'_>) {
        self.stores[store].put(key, record.value.clone(), record.timestamp_ms);
        if self.stores[store].cached_bytes() > context.cache_bytes {
            self.flush_store(store, context);
        }
    }

    /// Flushes a store's cache to its changelog and to the steps after its aggregation.
    fn flush_store(&mut self, store: usize, context: &mut ProcessorContext<'_>) {
        let step =
            context.subtopology.steps.iter().position(|step| matches!(step, Step::Aggregate(of, _) if *of == store));
        for record in self.stores[store].flush() {
            context.send(&self.stores[store].changelog.topic, Some(self.id.partition), record.clone());
            if let Some(step) = step {
                self.run_steps(step + 1, record, context);
            }
        }
    }

    /// Flushes all caches. This is the first step of a commit.
    pub(super) fn flush(&mut self, context: &mut ProcessorContext<'_>) {
        for store in 0..self.stores.len() {
            self.flush_store(store, context);
        }
    }

    /// Returns whether the task has advanced since its last commit.
    pub(super) fn needs_commit(&self) -> bool {
        self.state == TaskState::Running && self.inputs.iter().any(|input| input.next_offset() != input.committed)
    }

    /// Adds up the values in the count and sum stores, or returns `None` if there are none. Windowed stores are
    /// excluded because their entries expire.
    pub(super) fn total(&self, subtopology: &Subtopology) -> Option<i64> {
        let counting =
            self.stores.iter().zip(&subtopology.stores).filter(|(_, it)| it.table.is_none() && it.window.is_none());
        counting.map(|(store, _)| store.total()).reduce(i64::wrapping_add)
    }

    /// Describes what a commit would include now.
    pub(super) fn progress(&self, subtopology: &Subtopology) -> TaskProgress {
        TaskProgress {
            task: self.id.to_string().into(),
            read: self
                .inputs
                .iter()
                .map(|input| (input.partition.clone(), input.committed, input.next_offset()))
                .collect(),
            changelogs: self.stores.iter().map(|store| store.changelog.topic.clone()).collect(),
            total: self.committed_total.zip(self.total(subtopology)),
        }
    }

    /// Records that all progress so far has been committed.
    pub(super) fn mark_committed(&mut self, subtopology: &Subtopology) {
        for input in &mut self.inputs {
            input.committed = input.next_offset();
        }
        for store in self.stores.iter_mut() {
            store.remove_closed_windows();
        }
        self.committed_total = self.total(subtopology);
    }
}

/// Returns the store key that a record updates and its new value, or `None` if the record can't be aggregated.
fn aggregate(store: &Store, sum: Option<&Field>, record: &Record) -> Option<(Bytes, i64)> {
    let (key, _) = record.key.clone().zip(record.value.as_ref())?;
    let amount = match sum {
        Some(field) => parse_number(&field.extract(record)?)?,
        None => 1,
    };
    let key = match store.window {
        Some(window) => store.window_key(window, &key, record.timestamp_ms)?,
        None => key,
    };
    let value = store.number(&key).unwrap_or(0).wrapping_add(amount);
    Some((key, value))
}

/// Merges two JSON objects, preferring the stream's fields. Any other values are joined with a comma.
fn join_values(value: &Bytes, row: &Bytes) -> Bytes {
    let fields = |bytes: &Bytes| match Json::parse(std::str::from_utf8(bytes).ok()?) {
        Ok(Json::Object(fields)) => Some(fields),
        _ => None,
    };
    let Some((mut merged, mut row_fields)) = fields(value).zip(fields(row)) else {
        return [value, &b","[..], row].concat().into();
    };
    row_fields.retain(|(name, _)| merged.iter().all(|(known, _)| known != name));
    merged.append(&mut row_fields);
    Json::Object(merged).to_string().into()
}

/// Computes the expected store for a topology's last count or sum, by processing each source record exactly once in a
/// single task. `read` returns a topic's records, oldest first. Windows never close here.
pub fn replay(topology: &Topology, read: &dyn Fn(&str) -> Vec<Record>) -> Option<Store> {
    let (mut stream, mut result) = (read(&topology.subtopologies[0].source), None);
    for (subtopology, sub) in topology.subtopologies.iter().enumerate() {
        let mut task = Task::new(TaskId { subtopology, partition: 0 }, sub, TaskState::Running);
        for window in task.stores.iter_mut().filter_map(|store| store.window.as_mut()) {
            window.grace = SimDuration(u64::MAX);
        }
        for input in &mut task.inputs {
            let topic = &input.partition.topic;
            let records = if *topic == sub.source { std::mem::take(&mut stream) } else { read(topic) };
            input.queue = records.into_iter().map(|record| (0, Arc::new(record))).collect();
        }
        let mut out = Vec::new();
        task.process(&|_| true, &mut ProcessorContext { subtopology: sub, cache_bytes: 0, out: &mut out });
        stream = out.into_iter().filter(|sent| sent.topic == sub.sink).map(|sent| sent.record).collect();
        result = task.stores.into_iter().find(|store| Some(&store.name) == topology.result_store()).or(result);
    }
    result
}
