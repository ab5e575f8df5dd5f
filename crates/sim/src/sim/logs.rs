//! Each process's log: a bounded buffer of events, which are formatted when they're read.
//!
//! A log belongs to its host, so it survives a restart, as a container's does.

use super::host::{Host, Node};
use super::{World, client_of};
use crate::base::logs::{Level, LogLine};
use crate::base::{Endpoint, HostId, SimTime, Sort, Vector};
use crate::machine::logging::{LogEvent, Outbox, Prefix, Value};
use crate::tools::log_time;
use std::sync::Arc;

/// The number of lines that a client keeps.
const MAX_CLIENT_LINES: usize = 1_000;
/// A node keeps more, because one leader change logs a line for each partition.
const MAX_NODE_LINES: usize = 5_000;

#[derive(Clone, Debug, Default)]
pub(super) struct ProcessLog {
    /// `None` if this process has no simulated log.
    pub(super) outbox: Option<Box<Outbox>>,
    entries: Vector<Arc<Entry>>,
    dropped: u64,
    /// The estimated size of the entries, in bytes.
    pub(super) memory: u64,
}

#[derive(Debug)]
pub(crate) struct Entry {
    /// The position among the lines of all processes.
    sequence: u64,
    pub(crate) host: HostId,
    pub(crate) at: SimTime,
    /// The time on the host's clock, which may be skewed.
    pub(crate) wall_clock_ms: i64,
    /// A node's ID or a client's prefix. A restart can change the latter.
    identity: Value,
    event: LogEvent,
}

impl ProcessLog {
    pub(super) fn new(node: &Node) -> Self {
        let has_log = matches!(node, Node::Server(_) | Node::Producer(_) | Node::Consumer(_) | Node::Copier(_));
        Self { outbox: has_log.then(Box::default), ..Self::default() }
    }

    /// Records whether the process could resolve an address's host name.
    pub(super) fn record_resolution(&mut self, address: &Endpoint, is_known: bool) {
        let Some(outbox) = &mut self.outbox else { return };
        match is_known {
            true => outbox.unknown_hosts.remove(&address.host),
            false => outbox.unknown_hosts.insert(address.host.clone()),
        };
    }
}

impl Entry {
    fn memory(&self) -> u64 {
        100 + self.identity.estimated_size() + self.event.message.estimated_size()
    }

    /// Formats the entry with Kafka's default layout, `[%d] %p %m (%c)%n`.
    pub(crate) fn text(&self) -> String {
        let LogEvent { level, source, message } = &self.event;
        let mut prefix = self.identity.to_string();
        if let Prefix::Pattern(pattern) = source.logger.prefix {
            prefix = pattern.replace("{id}", &prefix).replace("{}", &source.subject.to_string());
        }
        let message = message.to_string();
        let (message, exception) = message.split_at(message.find('\n').unwrap_or(message.len()));
        format!("[{}] {level} {prefix}{message} ({}){exception}", log_time(self.wall_clock_ms), source.logger.class)
    }
}

impl Host {
    /// Adds an event to this host's log, and drops the oldest one if the log is full.
    pub(super) fn append_log(&mut self, host: HostId, sequence: u64, at: SimTime, start_ms: i64, event: LogEvent) {
        let identity = identity(&self.node, event.source.logger.prefix);
        let entry = Entry { sequence, host, at, wall_clock_ms: start_ms + (at.0 / 1_000) as i64, identity, event };
        let log = &mut self.log;
        log.memory += entry.memory();
        log.entries.push_back(Arc::new(entry));
        let capacity = if matches!(self.node, Node::Server(_)) { MAX_NODE_LINES } else { MAX_CLIENT_LINES };
        if log.entries.len() > capacity {
            log.memory -= log.entries.pop_front().map_or(0, |oldest| oldest.memory());
            log.dropped += 1;
        }
    }
}

fn identity(node: &Node, prefix: Prefix) -> Value {
    let field = |pattern, value: Option<&str>| Value::list("", value.map(|value| Value::of(pattern, &[&value])));
    match (prefix, node, node.consumer()) {
        (_, Node::Server(server), _) => Value::Number(server.id().into()),
        (Prefix::Consumer, _, Some(consumer)) => {
            let config = consumer.config();
            let kind = if config.share.enabled { "ShareConsumer" } else { "Consumer" };
            let instance = field("instanceId={}, ", config.group_instance_id.as_deref());
            let client = config.common.client_id.as_deref().unwrap_or(consumer.name());
            Value::of("[{} {}clientId={}, groupId={}] ", &[&kind, &instance, &client, &consumer.group()])
        }
        _ => {
            let config = node.producer().map(|producer| producer.config());
            let client = config.and_then(|it| it.common.client_id.as_deref()).or(node.client_name());
            let transactional = field(", transactionalId={}", config.and_then(|it| it.transactional_id.as_deref()));
            Value::of("[Producer clientId={}{}] ", &[&client, &transactional])
        }
    }
}

/// Returns the hosts that have a log.
pub(crate) fn hosts(world: &World) -> Vec<HostId> {
    world.hosts().filter(|(_, host)| host.log.outbox.is_some()).map(|(id, _)| id).collect()
}

/// Returns a host's name in logs: `broker 1` for a node, but just `c1` for a client.
pub(crate) fn name(world: &World, host: HostId) -> &str {
    let name = &world.host(host).name;
    client_of(name).map_or(name, |(_, name)| name)
}

/// Finds a process by its name, with or without its kind. It may not have a log.
pub(crate) fn find(world: &World, name: &str) -> Option<HostId> {
    let is_named = |host: &Host| host.name.split_once(' ').is_some_and(|(_, short_name)| short_name == name);
    let named = world.hosts().filter(|(_, host)| host.name == name || is_named(host));
    named.min_by_key(|(_, host)| host.node.client_name().is_none()).map(|(id, _)| id)
}

/// Merges the last `tail` entries of each host, oldest first.
pub(crate) fn entries<'a>(world: &'a World, hosts: &[HostId], tail: usize) -> Vec<&'a Entry> {
    let mut merged: Vec<&Entry> = Vec::new();
    for host in hosts {
        let entries = &world.host(*host).log.entries;
        merged.extend(entries.iter().skip(entries.len().saturating_sub(tail)).map(|entry| &**entry));
    }
    merged.order_by_key(|entry| entry.sequence);
    merged
}

pub(crate) fn dropped_by(world: &World, hosts: &[HostId]) -> u64 {
    hosts.iter().map(|host| world.host(*host).log.dropped).sum()
}

pub(crate) fn is_disabled(world: &World) -> bool {
    world.is_lean
}

/// Returns the lines of all processes, oldest first. Each line is formatted when the iterator reaches it.
pub fn lines(world: &World) -> impl DoubleEndedIterator<Item = LogLine> {
    entries(world, &hosts(world), usize::MAX).into_iter().map(|entry| LogLine {
        at: entry.at,
        process: name(world, entry.host).to_owned(),
        level: entry.event.level,
        message: entry.event.message.to_string(),
    })
}

/// Returns the names of the processes that have a log, in the order they were added.
pub fn processes(world: &World) -> Vec<String> {
    hosts(world).into_iter().map(|host| name(world, host).to_owned()).collect()
}

/// Returns the number of lines that were ever logged.
pub fn count(world: &World) -> u64 {
    world.logged_lines
}

/// Returns the number of lines that were dropped from full logs.
pub fn dropped(world: &World) -> u64 {
    dropped_by(world, &hosts(world))
}

/// Returns the time of each `WARN` and `ERROR` line, oldest first.
pub fn warning_times(world: &World) -> Vec<SimTime> {
    let entries = world.hosts().flat_map(|(_, host)| &host.log.entries);
    let mut times: Vec<SimTime> = entries.filter(|it| it.event.level > Level::Info).map(|it| it.at).collect();
    times.order();
    times
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::ClusterSpec;

    #[test]
    fn an_experiment_logs_nothing_and_runs_the_same() {
        let mut logging = World::new(ClusterSpec::new(3), 1);
        let (mut lean, before) = (logging.clone(), count(&logging));
        lean.keep_only_metrics();
        logging.run_until(SimTime(10_000_000));
        lean.run_until(SimTime(10_000_000));
        assert!(count(&logging) > before);
        assert_eq!((count(&lean), lean.event_count()), (before, logging.event_count()));
    }
}
