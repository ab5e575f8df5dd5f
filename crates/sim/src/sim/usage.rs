//! Estimates how much memory a world takes, so that a run can stop before the process runs out.
//!
//! The estimate counts what the machines hold, with fixed sizes. It must not depend on the platform, the allocator,
//! snapshots, or when the trace is taken, because a replay has to reach the limit at the same step.

use super::World;
use super::host::{Host, Node};
use crate::base::{ConnId, EventId, HostId};
use crate::client::{Produced, consumer_memory, producer_memory};
use crate::connect::worker_memory;
use crate::machine::Input;
use crate::mirror::mirror_memory;
use crate::storage::disk_memory;
use crate::streams::instance_memory;
use crate::wire::{ApiKey, Message, RequestKind, ResponseKind, request_head};
use std::any::Any;
use std::sync::atomic::{AtomicU64, Ordering};

pub const MEGABYTE: u64 = 1_000_000;

/// The limit for a world without a `limit memory` line. It only decides where a run is cut off, never what happens in
/// it.
///
/// WebAssembly has 4 GiB of address space, and a run can take a third more than its estimate.
static DEFAULT_MEMORY_LIMIT: AtomicU64 = AtomicU64::new(if usize::BITS == 32 { 3_000 * MEGABYTE } else { u64::MAX });

/// Returns the limit that new worlds start with, in bytes.
pub fn default_memory_limit() -> u64 {
    DEFAULT_MEMORY_LIMIT.load(Ordering::Relaxed)
}

/// Sets the limit that new worlds start with. A program that knows its host's memory calls this when it starts.
pub fn set_default_memory_limit(bytes: u64) {
    DEFAULT_MEMORY_LIMIT.store(bytes, Ordering::Relaxed);
}

/// The work for one step or trace event. Work is in bytes, and is a generous guess at what was allocated.
pub(crate) const WORK_PER_EVENT: u64 = 1_000;

/// The work between two estimates, and the most that a caller should let the trace cover before taking it.
const WORK_SLICE: u64 = 16 * MEGABYTE;

// The estimated bytes for each of these.
const HOST_BYTES: u64 = 8_000;
const CONNECTION_BYTES: u64 = 2_000;
const MESSAGE_BYTES: u64 = 400;
const MESSAGE_PARTITION_BYTES: u64 = 200;

/// A replica's state in its broker, and its part of the cluster's metadata, which the brokers share.
const REPLICA_BYTES: u64 = 1_500;

/// A tool's output is a growing string, and is copied on its way to the terminal.
const OUTPUT_COPIES: u64 = 4;

#[derive(Clone, Debug)]
pub(crate) struct Usage {
    pub(crate) memory_limit: u64,
    /// Whether a `limit memory` line set the limit.
    pub(crate) has_explicit_limit: bool,
    /// The latest estimate, in bytes.
    pub(crate) memory: u64,
    /// What the script's producers and tools have sent.
    pub(crate) produced: Produced,
    /// The bytes of all records, messages, and output so far.
    pub(crate) moved_bytes: u64,
    /// The bytes of the commands' output, which is never freed.
    output_bytes: u64,
    /// The memory that real clients' writes may take, on top of a script's own limit. The machine's limit includes
    /// them.
    external_allowance: u64,
    /// The work at the latest estimate.
    estimated_at: u64,
    /// The work when the trace was last taken.
    pub(super) trace_taken_at: u64,
    /// Once the limit is exceeded, nothing else happens in the world.
    pub(crate) is_exhausted: bool,
}

impl Default for Usage {
    fn default() -> Self {
        Self {
            memory_limit: default_memory_limit(),
            has_explicit_limit: false,
            memory: 0,
            produced: Produced::default(),
            moved_bytes: 0,
            output_bytes: 0,
            external_allowance: 0,
            estimated_at: 0,
            trace_taken_at: 0,
            is_exhausted: false,
        }
    }
}

/// A host's counters before it handles an input.
pub(super) struct Counters {
    produced: Produced,
    tool_memory: u64,
}

impl Counters {
    pub(super) fn of(node: &Node) -> Self {
        Self { produced: node.producer().map(Produced::by).unwrap_or_default(), tool_memory: tool_memory(node) }
    }
}

impl Usage {
    pub(crate) fn add_output(&mut self, bytes: usize) {
        self.output_bytes += bytes as u64;
        self.moved_bytes += bytes as u64;
    }

    pub(super) fn add_host(&mut self, host: &Host) {
        self.moved_bytes += host_memory(host);
    }

    /// Counts what a node did with one input.
    pub(super) fn add_input(&mut self, before: &Counters, node: &Node) {
        let after = Counters::of(node);
        let produced = after.produced.since(before.produced);
        self.moved_bytes += produced.memory() + after.tool_memory.saturating_sub(before.tool_memory);
        if !matches!(node, Node::Copier(_)) {
            self.produced.records += produced.records;
            self.produced.bytes += produced.bytes;
        }
    }

    pub(super) fn add_message(&mut self, message: &Message, brokers: usize) {
        let bytes = payload_memory(message);
        self.moved_bytes += bytes;
        if let Message::Frame(frame) = message
            && request_head(frame).is_some_and(|(api, ..)| api == ApiKey::Produce as i16)
        {
            // Every broker may keep a copy, and a small batch's overhead is more than its size.
            self.external_allowance += 3 * bytes * brokers as u64;
        }
    }
}

impl World {
    /// Returns a measure of everything that the world has done. Memory can't grow much faster than this.
    pub(crate) fn work(&self) -> u64 {
        (self.steps() + self.event_count()) * WORK_PER_EVENT + self.usage.moved_bytes
    }

    /// Returns whether the untaken trace may be keeping a lot of memory alive.
    pub(crate) fn has_large_trace(&self) -> bool {
        self.work() - self.usage.trace_taken_at >= WORK_SLICE
    }

    /// Discards the trace if it's large. This is for callers that never read it.
    pub(crate) fn trim_trace(&mut self) {
        if self.has_large_trace() {
            self.take_trace();
        }
    }

    /// Gives a message to a host. If it's large, counts what a consumer unpacks from it, which can be much larger.
    pub(super) fn deliver(&mut self, host: HostId, conn: ConnId, message: Message, event: EventId) {
        let memory = |world: &Self| world.host(host).node.consumer().map_or(0, consumer_memory);
        let before = (payload_memory(&message) > 16_000).then(|| memory(self));
        self.deliver_input(host, Input::Received(conn, message), event);
        if let Some(before) = before {
            self.usage.moved_bytes += memory(self).saturating_sub(before);
        }
    }

    /// Updates the estimate if one is due. If it's over the limit, ends the simulation and returns what takes the most
    /// memory, with advice.
    pub(crate) fn check_memory(&mut self) -> Option<&'static str> {
        let work = self.work();
        if self.usage.is_exhausted || work - self.usage.estimated_at < WORK_SLICE.min(self.usage.memory_limit / 16) {
            return None;
        }
        let parts = self.memory_by_cause();
        self.usage.estimated_at = work;
        self.usage.memory = parts.iter().map(|(bytes, _)| bytes).sum();
        let Usage { memory, memory_limit, external_allowance: external, .. } = self.usage;
        self.usage.is_exhausted =
            memory > memory_limit.saturating_add(external).min(memory_limit.max(default_memory_limit()));
        parts.into_iter().max().filter(|_| self.usage.is_exhausted).map(|(_, cause)| cause)
    }

    fn memory_by_cause(&self) -> [(u64, &'static str); 6] {
        let (mut logs, mut buffers, mut output, mut hosts, mut messages) = (0, 0, self.usage.output_bytes, 0, 0);
        let mut applications = 0;
        for (_, host) in self.hosts() {
            applications += application_memory(&host.node);
            logs += disk_memory(&host.disk);
            buffers += buffer_memory(&host.node);
            output += tool_memory(&host.node);
            hosts += host_memory(host) + host.log.memory + host.disk.logs().count() as u64 * REPLICA_BYTES;
        }
        for (_, connection) in self.connections.iter() {
            hosts += CONNECTION_BYTES;
            messages += connection.messages().map(|message| MESSAGE_BYTES + payload_memory(message)).sum::<u64>();
        }
        [
            (logs, "the brokers' logs. Write less, use fewer replicas, shorten the retention"),
            (
                buffers,
                "the clients' buffers. Use fewer clients and partitions, lower `buffer.memory` or `fetch.max.bytes`",
            ),
            (applications, "the state of Streams and Connect. Use fewer keys, tasks, and standby replicas"),
            (output, "the commands' output. Print less, give each console tool a limit"),
            (hosts, "hosts, their connections, and their metadata. Use fewer brokers, clients, and partitions"),
            (messages, "messages in flight. Use fewer clients, send less"),
        ]
    }
}

fn host_memory(host: &Host) -> u64 {
    let Node::Tool(tool) = &host.node else { return HOST_BYTES };
    let invocation = tool.invocation();
    let inputs = invocation.files.iter().map(|(_, text)| text).chain(&invocation.stdin);
    HOST_BYTES + inputs.map(|text| text.len() as u64).sum::<u64>()
}

fn buffer_memory(node: &Node) -> u64 {
    match node {
        Node::Application(process) => (&**process as &dyn Any).downcast_ref().map_or(0, mirror_memory),
        _ => node.producer().map_or(0, producer_memory) + node.consumer().map_or(0, consumer_memory),
    }
}

fn application_memory(node: &Node) -> u64 {
    let Node::Application(process) = node else { return 0 };
    let process = &**process as &dyn Any;
    process.downcast_ref().map_or(0, instance_memory) + process.downcast_ref().map_or(0, worker_memory)
}

fn tool_memory(node: &Node) -> u64 {
    let Node::Tool(tool) = node else { return 0 };
    (tool.printed().stdout.len() + tool.printed().stderr.len()) as u64 * OUTPUT_COPIES
}

/// Returns the memory for the parts of a message that can be large. It's much cheaper than `Message::size`.
fn payload_memory(message: &Message) -> u64 {
    let partition =
        |records: &Option<bytes::Bytes>| MESSAGE_PARTITION_BYTES + records.as_ref().map_or(0, |it| it.len() as u64);
    match message {
        Message::Frame(frame) => frame.len() as u64,
        Message::Request(request) => match &request.body {
            RequestKind::Produce(body) => {
                body.topic_data.iter().flat_map(|it| &it.partition_data).map(|it| partition(&it.records)).sum()
            }
            RequestKind::Fetch(body) => {
                body.topics.iter().map(|it| it.partitions.len() as u64 * MESSAGE_PARTITION_BYTES).sum()
            }
            _ => 0,
        },
        Message::Response(response) => match &response.body {
            ResponseKind::Fetch(body) => {
                body.responses.iter().flat_map(|it| &it.partitions).map(|it| partition(&it.records)).sum()
            }
            ResponseKind::Metadata(body) => {
                body.topics.iter().map(|it| it.partitions.len() as u64 * MESSAGE_PARTITION_BYTES).sum()
            }
            _ if response.api == ApiKey::ShareFetch => response.size() as u64,
            _ => 0,
        },
        _ => 0,
    }
}
