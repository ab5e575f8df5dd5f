//! Evaluates expressions against a `World`.

use super::ZooKeeperQuery;
use super::ast::Node;
use super::coverage;
use super::error::Position;
use super::expression::{Comparison, Expression, ExpressionKind, Query, Value};
use super::extended::{ExtendedQuery, config_value, leader_records};
use super::real_clients;
use super::shares::ShareQuery;
use crate::base::reports::{NEVER, Unit};
use crate::base::{HostId, SimDuration, SimTime, Sort, TopicPartition, format, natural_order};
use crate::sim::REGISTRY;
use crate::sim::episodes::episodes;
use crate::sim::{GroupInfo, Permission, World, monitoring, real_client_host};
use crate::storage::Log;
use crate::wire::records;
use crate::zookeeper::NO_ZOOKEEPER;
use std::cmp::Ordering;
use std::sync::Arc;

/// The result of evaluating an expression.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evaluated {
    /// The value. A query about something that doesn't exist evaluates to `none`. If a query can't be measured, so
    /// does the whole expression, which keeps `not` and `!=` from making it true.
    pub value: Value,
    /// An error message for each such query, with the query's position.
    pub missing: Vec<(Position, String)>,
}

impl Node {
    /// Resolves this reference to a host in the current state of `world`.
    ///
    /// # Errors
    /// Fails if there is no such host.
    pub(super) fn host(&self, world: &World) -> Result<HostId, String> {
        let mut evaluator = Evaluator::new(world);
        let host = evaluator.host(self, Position { line: 0, column: 0 });
        host.ok_or_else(|| evaluator.missing.swap_remove(0).1)
    }
}

impl Expression {
    /// Evaluates the expression against the current state of `world`.
    pub fn evaluate(&self, world: &World) -> Evaluated {
        let mut evaluator = Evaluator::new(world);
        let value = evaluator.value(self);
        Evaluated { value: if evaluator.is_unknown { Value::None } else { value }, missing: evaluator.missing }
    }

    /// Returns `true` if the expression is currently true.
    pub fn holds(&self, world: &World) -> bool {
        self.evaluate(world).value == Value::Truth(true)
    }

    /// Returns `true` if the expression evaluates to the ID of a ZooKeeper server.
    pub(super) fn is_zookeeper_id(&self) -> bool {
        self.kind == ExpressionKind::Query(Query::ZooKeeper(ZooKeeperQuery::Leader))
    }

    /// Explains why the predicate is still false after waiting for it.
    pub fn why_not(&self, world: &World) -> String {
        format!("waited for {} until {}, but {}", self.text, world.now(), self.findings(world))
    }

    /// Lists the value of every function call in the expression, to explain an unexpected result.
    pub fn findings(&self, world: &World) -> String {
        let mut findings = Vec::new();
        self.collect_findings(world, &mut findings);
        findings.dedup();
        match findings.is_empty() {
            true => "it doesn't call any functions".into(),
            false => findings.join(", "),
        }
    }

    fn collect_findings(&self, world: &World, findings: &mut Vec<String>) {
        match &self.kind {
            ExpressionKind::Literal(_) => {}
            ExpressionKind::Query(_) => {
                let Evaluated { value, missing } = self.evaluate(world);
                findings.push(match missing.into_iter().next() {
                    Some((_, message)) => message,
                    None => match value {
                        // Rounding more could make a failed comparison look true.
                        Value::Duration(duration) => format!("{} is {}", self.text, SimTime::ZERO + duration),
                        _ => format!("{} is {value}", self.text),
                    },
                });
            }
            ExpressionKind::Compare { left, right, .. }
            | ExpressionKind::Compute { left, right, .. }
            | ExpressionKind::And(left, right)
            | ExpressionKind::Or(left, right) => {
                left.collect_findings(world, findings);
                right.collect_findings(world, findings);
            }
            ExpressionKind::Not(inner) => inner.collect_findings(world, findings),
            ExpressionKind::LawsHold => findings.extend(broken_guarantees(world)),
            ExpressionKind::LawHolds(name) if coverage::unchecked_reason(name, world).is_some() => {
                findings.extend(self.evaluate(world).missing.into_iter().map(|(_, message)| message));
            }
            ExpressionKind::LawHolds(name) => findings.push(guarantee_finding(world, name)),
        }
    }

    /// Returns the times at which the predicate could become true without any event, because it compares `time()` with
    /// them.
    pub fn moments(&self) -> Vec<SimTime> {
        match &self.kind {
            ExpressionKind::Compare { left, right, .. } => {
                let sides = [left, right];
                let durations = sides.iter().filter_map(|side| match side.kind {
                    ExpressionKind::Literal(Value::Duration(duration)) => Some(SimTime::ZERO + duration),
                    _ => None,
                });
                durations.flat_map(|time| [time, time + SimDuration(1)]).collect()
            }
            ExpressionKind::And(left, right) | ExpressionKind::Or(left, right) => {
                let mut times = left.moments();
                times.extend(right.moments());
                times
            }
            ExpressionKind::Not(inner) => inner.moments(),
            _ => Vec::new(),
        }
    }
}

fn name_set<'a>(names: impl Iterator<Item = &'a str>) -> Value {
    let mut names: Vec<&str> = names.collect();
    names.order_by(|a, b| natural_order(a, b));
    Value::Set(names.into_iter().map(|name| Value::Name(name.to_owned())).collect())
}

fn broken_guarantees(world: &World) -> Vec<String> {
    let guarantees = world.guarantees();
    if guarantees.iter().all(|guarantee| guarantee.breach.is_none()) {
        return vec!["all guarantees hold".into()];
    }
    guarantees
        .iter()
        .filter(|guarantee| guarantee.breach.is_some())
        .map(|guarantee| guarantee_finding(world, &guarantee.name))
        .collect()
}

fn guarantee_finding(world: &World, name: &str) -> String {
    match world.guarantees().into_iter().find(|guarantee| guarantee.name == name) {
        None => no_such_guarantee(world, name),
        Some(guarantee) => match guarantee.breach {
            None => format!("guarantee {name} holds"),
            Some(breach) => format!("guarantee {name} was broken at event {}: {}", breach.event.0, breach.what),
        },
    }
}

fn no_such_guarantee(world: &World, name: &str) -> String {
    let names: Vec<_> = world.guarantees().iter().map(|guarantee| guarantee.name.to_string()).collect();
    no_such("guarantee", name, &names)
}

/// Formats an error such as `there is no producer p9 (known producers: p1, p2)`.
///
/// Scripts match on `no producer p9` with `expect error`, so keep that wording.
pub(super) fn no_such(kind: &str, name: &str, known: &[String]) -> String {
    match known.is_empty() {
        true => format!("there is no {kind} {name} (no {kind}s exist)"),
        false => format!("there is no {kind} {name} (known {kind}s: {})", known.join(", ")),
    }
}

struct Evaluator<'a> {
    world: &'a World,
    missing: Vec<(Position, String)>,
    /// Whether part of the expression can't be measured.
    is_unknown: bool,
}

impl<'a> Evaluator<'a> {
    fn new(world: &'a World) -> Self {
        Self { world, missing: Vec::new(), is_unknown: false }
    }

    /// Evaluates a script expression.
    fn value(&mut self, expression: &Expression) -> Value {
        match &expression.kind {
            ExpressionKind::Literal(value) => value.clone(),
            ExpressionKind::Query(query) => self.call(query, expression),
            ExpressionKind::Compare { operator, left, right } => {
                let (left, right) = (self.value(left), self.value(right));
                Value::Truth(compare(*operator, &left, &right))
            }
            ExpressionKind::Compute { operator, left, right } => {
                let (left, right) = (self.value(left), self.value(right));
                operator.compute(&left, &right)
            }
            // Don't short-circuit, so `missing` doesn't depend on the value of the other operand.
            ExpressionKind::And(left, right) => Value::Truth(self.is_true(left) & self.is_true(right)),
            ExpressionKind::Or(left, right) => Value::Truth(self.is_true(left) | self.is_true(right)),
            ExpressionKind::Not(inner) => Value::Truth(!self.is_true(inner)),
            ExpressionKind::LawsHold => Value::Truth(self.world.guarantees_hold()),
            ExpressionKind::LawHolds(name) if let Some(reason) = coverage::unchecked_reason(name, self.world) => {
                self.report_unknown(expression.at, &format!("law({name})"), reason)
            }
            // Fast path for searches, which evaluate this after every step. The parser has already checked the name.
            ExpressionKind::LawHolds(_) if self.world.guarantees_hold() => Value::Truth(true),
            ExpressionKind::LawHolds(name) => self.guarantee(name, expression.at),
        }
    }

    fn is_true(&mut self, expression: &Expression) -> bool {
        self.value(expression) == Value::Truth(true)
    }

    fn guarantee(&mut self, name: &str, at: Position) -> Value {
        match self.world.guarantees().iter().find(|guarantee| guarantee.name == name) {
            Some(guarantee) => Value::Truth(guarantee.breach.is_none()),
            None => self.report_missing(at, no_such_guarantee(self.world, name)),
        }
    }

    fn report_missing(&mut self, at: Position, message: String) -> Value {
        self.missing.push((at, message));
        Value::None
    }

    fn report_unknown(&mut self, at: Position, call: &str, reason: &str) -> Value {
        self.is_unknown = true;
        self.report_missing(at, format!("{call} is unknown: {reason}"))
    }

    /// Evaluates a function call, unless no client can give its value.
    fn call(&mut self, query: &Query, call: &Expression) -> Value {
        if let Some(reason) = coverage::unknown_reason(query, self.world) {
            return self.report_unknown(call.at, &call.text, &reason);
        }
        if let Some(value) = real_clients::value(query, self.world) {
            return value;
        }
        let errors = self.missing.len();
        let value = self.query(query, call.at);
        if self.missing.len() > errors
            && let Some(reason) = coverage::unknown_client_reason(query, self.world)
        {
            self.missing.truncate(errors);
            return self.report_unknown(call.at, &call.text, &reason);
        }
        match (value, self.world.traffic_scale()) {
            (Value::Number(records), scale @ 2..) if counts_records(query) => Value::Number(records * scale as i64),
            (value, _) => value,
        }
    }

    fn extended(&mut self, query: &ExtendedQuery, at: Position) -> Value {
        let world = self.world;
        match query {
            ExtendedQuery::Streams(query) => {
                query.value(world).unwrap_or_else(|missing| self.report_missing(at, missing))
            }
            ExtendedQuery::Refetched(group) => world
                .refetched(group)
                .map_or_else(|reason| self.report_unknown(at, &format!("refetched({group})"), reason), count),
            ExtendedQuery::PendingFaults => count(world.pending_faults().map(|fault| u64::from(fault.times)).sum()),
            ExtendedQuery::Brokers(metric) => count(metric.of_cluster(world)),
            ExtendedQuery::PartitionOf(topic, value) => self.records(topic, at, |records| {
                let found = records.iter().find(|(_, record)| record.value.as_deref() == Some(value.as_bytes()));
                found.map_or(Value::None, |(partition, _)| number(*partition))
            }),
            ExtendedQuery::KeyOf(topic, value) => self.records(topic, at, |records| {
                let found = records.iter().find(|(_, record)| record.value.as_deref() == Some(value.as_bytes()));
                let key = found.and_then(|(_, record)| record.key.as_ref());
                key.map_or(Value::None, |key| Value::Name(String::from_utf8_lossy(key).into()))
            }),
            ExtendedQuery::MemberCount(group) => match self.world.group(group) {
                Some(info) => count(info.members.len() as u64),
                None => self.report_missing(at, no_such_group(self.world, group)),
            },
            ExtendedQuery::Keyed(topic) => self.records(topic, at, |records| {
                count(records.iter().filter(|(_, record)| record.key.is_some()).count() as u64)
            }),
            ExtendedQuery::Config(owner, name) => {
                config_value(world, owner, name).map_or_else(|missing| self.report_missing(at, missing), Value::Number)
            }
            ExtendedQuery::Unrouted(name) => {
                self.producer(name, at, |_| count(world.unrouted_sends.get(name).copied().unwrap_or(0)))
            }
            ExtendedQuery::LongestStall(name) => {
                if world.producer(name).is_none() && world.consumer(name).is_none() && world.group(name).is_none() {
                    return self.report_missing(at, format!("there is no producer or group named {name}"));
                }
                let stalls = episodes(world).episodes.into_iter().flat_map(|episode| episode.stalls);
                let lengths = stalls.filter(|stall| stall.client == *name).map(|stall| stall.length(world.now()));
                Value::Duration(lengths.max().unwrap_or_default())
            }
            ExtendedQuery::DuplicateWrites(name) => {
                let topic = world.trace_name(name);
                let found = match world.guarantee_state().topic_id(&topic) {
                    Some(_) => world.guarantee_state().duplicate_writes(&topic, world).map_err(String::from),
                    None => Err(no_such_topic(world, name)),
                };
                found
                    .map_or_else(|reason| self.report_unknown(at, &format!("duplicate-writes({name})"), &reason), count)
            }
        }
    }

    /// Evaluates a function of a topic's records, each with its partition's number.
    fn records(&mut self, topic: &str, at: Position, value: impl FnOnce(&[(i32, records::Record)]) -> Value) -> Value {
        let world = self.world;
        let mut partitions = world.all_partitions();
        partitions.retain(|tp| *tp.topic == *topic);
        if partitions.is_empty() {
            return self.report_missing(at, no_such_topic(world, topic));
        }

        let records = partitions.iter().flat_map(|tp| leader_records(world, tp).map(|it| (tp.partition, it)));
        value(&Vec::from_iter(records))
    }

    fn query(&mut self, query: &Query, at: Position) -> Value {
        match query {
            Query::Leader(tp) => self.partition(tp, at, |p| p.leader.map_or(Value::None, number)),
            Query::Isr(tp) => self.partition(tp, at, |p| id_set(&p.isr)),
            Query::Elr(tp) => self.partition(tp, at, |p| id_set(&p.elr)),
            Query::Replicas(tp) => self.partition(tp, at, |p| id_set(&p.replicas)),
            Query::Epoch(tp) => self.partition(tp, at, |p| number(p.leader_epoch)),
            Query::PartitionEpoch(tp) => self.partition(tp, at, |p| number(p.partition_epoch)),
            Query::HighWatermark(tp, None) if let Some((_, hw)) = committed_log(self.world, tp) => Value::Number(hw),
            Query::LastStable(tp, None) if let Some((log, hw)) = committed_log(self.world, tp) => {
                Value::Number(log.last_stable_offset_at(hw))
            }
            Query::HighWatermark(tp, broker) => self.log(tp, *broker, at, Log::high_watermark),
            Query::LastStable(tp, broker) => self.log(tp, *broker, at, Log::last_stable_offset),
            Query::OpenTransactions(tp, broker) => self.log(tp, *broker, at, |log| log.open_transactions() as i64),
            Query::LogEnd(tp, broker) => self.log(tp, *broker, at, Log::log_end_offset),
            Query::LogStart(tp, broker) => self.log(tp, *broker, at, Log::log_start_offset),
            Query::LogSize(tp, broker) => self.log(tp, *broker, at, |log| log.size() as i64),
            Query::Acked(name) => self.producer(name, at, |p| count(p.acked())),
            Query::SlowestAck(name) => self.producer(name, at, |p| Value::Duration(p.slowest_ack())),
            Query::Failed(name) => self.producer(name, at, |p| count(p.failed())),
            Query::LastError(name) => {
                match self.world.last_error(name).or_else(|| self.world.application_error(name)) {
                    Some(error) => error.map_or(Value::None, |error| Value::Name(error.into())),
                    None => self.report_missing(at, no_such_client(self.world, name)),
                }
            }
            Query::ProducerId(name) => self.producer(name, at, |p| p.producer_id().map_or(Value::None, Value::Number)),
            Query::ProducerEpoch(name) => {
                self.producer(name, at, |p| p.epoch().map_or(Value::None, |epoch| number(i32::from(epoch))))
            }
            Query::BufferAvailable(name) => self.producer(name, at, |p| count(p.buffer_available_bytes())),
            Query::Lost(None) => count(self.world.lost()),
            Query::Lost(Some(name)) => match self.world.lost_of(name).or_else(|| lost_in(self.world, name)) {
                Some(lost) => count(lost),
                None => self.report_missing(
                    at,
                    format!("{}; {}", no_such_producer(self.world, name), no_such_topic(self.world, name)),
                ),
            },
            Query::LostIn(name) => lost_in(self.world, name)
                .map_or_else(|| self.report_missing(at, no_such_topic(self.world, name)), count),
            Query::Requests(api, None) => count(self.world.requests(*api)),
            Query::Requests(api, Some(name)) => match self.world.requests_of(*api, name) {
                Some(requests) => count(requests),
                None => self.report_missing(at, no_such_client(self.world, name)),
            },
            Query::Unread(tp) => {
                let unread = self.world.unread(tp).map_or(Value::None, Value::Duration);
                self.partition(tp, at, |_| unread)
            }
            Query::Versions(subject) => {
                let count =
                    self.world.registry().map_or(0, |(_, registry)| registry.store().versions(subject, false).len());
                Value::Number(count as i64)
            }
            Query::Record(tp, offset) => match self.world.partition(tp) {
                Some(info) => {
                    let log = info.leader.and_then(|leader| self.world.replica(leader, tp));
                    log.and_then(|log| record(self.world, log, *offset)).map_or(Value::None, Value::Name)
                }
                None => self.report_missing(at, no_such_partition(self.world, tp)),
            },
            Query::Delivered(name) => match self.world.consumer(name) {
                Some(consumer) => count(consumer.delivered()),
                None => self.report_missing(at, no_such_consumer(self.world, name)),
            },
            Query::Sequence(name) => self.sequence(name, at),
            Query::NodeState(node) => self.state(node, at),
            Query::Time => Value::Duration(self.world.now().since(SimTime::ZERO)),
            Query::Controller => self.world.active_controller().map_or(Value::None, number),
            Query::ControllerOf(name) => match self.world.cluster_named(name) {
                Ok(cluster) => self.world.active_controller_of(cluster).map_or(Value::None, number),
                Err(error) => self.report_missing(at, error.0),
            },
            Query::MirrorLag(name) => self
                .world
                .mirror_lag(name)
                .map_or_else(|| self.report_missing(at, no_such_topic(self.world, name)), count),
            Query::MirrorDuplicates(group) => count(self.world.failover(group).duplicates),
            Query::MirrorSkipped(group) => count(self.world.failover(group).skipped),
            Query::Assigned(name) => match self.world.consumer(name) {
                Some(consumer) => {
                    let name = |tp: TopicPartition| Value::Name(tp.to_string());
                    Value::Set(consumer.assigned().into_iter().map(name).collect())
                }
                None => self.report_missing(at, no_such_consumer(self.world, name)),
            },
            Query::Topics(name) => match self.world.known_topics(name) {
                Some(topics) => name_set(topics.into_iter()),
                None => self.report_missing(at, no_such_client(self.world, name)),
            },
            Query::Worked(name) => match self.world.consumer(name) {
                Some(consumer) => count(consumer.processed()),
                None => self.report_missing(at, no_such_consumer(self.world, name)),
            },
            Query::Position(name, tp) => match self.world.consumer(name) {
                Some(consumer) => {
                    let positions = consumer.positions().into_iter();
                    positions
                        .filter(|(known, _)| *known == *self.world.split_partition(tp).1)
                        .map(|(_, offset)| Value::Number(offset))
                        .next()
                        .unwrap_or(Value::None)
                }
                None => self.report_missing(at, no_such_consumer(self.world, name)),
            },
            Query::Streams(query) => self.extended(query, at),
            Query::ZooKeeper(query) => {
                query.value(self.world).unwrap_or_else(|missing| self.report_missing(at, missing))
            }
            Query::Duplicates(group) => count(self.world.duplicates(group)),
            Query::Unprocessed(group) => count(self.world.unprocessed(group)),
            Query::ConnectorTasks(name, state) => count(self.world.connector_tasks(name, state) as u64),
            Query::Copied(name) => count(self.world.copied(name).0),
            Query::CopiedAgain(name) => count(self.world.copied(name).1),
            Query::Rows(table) => self.world.systems().row_count(table).map_or(Value::None, |rows| count(rows as u64)),
            Query::Lines(file) => {
                count(self.world.systems().files.read(file).unwrap_or_default().lines().count() as u64)
            }
            Query::UnderReplicated => count(self.world.under_replicated_partitions()),
            Query::Offline => count(self.world.offline_partitions()),
            Query::Rebalancing(group) => {
                let members = self.world.group_consumers(group);
                count(members.filter(|(_, consumer)| !consumer.is_settled(self.world.now())).count() as u64)
            }
            Query::Metric(measure) => match (self.world.measure(*measure), measure.quantity().unit) {
                (NEVER, _) => Value::None,
                (micros, Unit::Time) => Value::Duration(SimDuration(micros)),
                (number, _) => count(number),
            },
            Query::Revoked(group) => count(self.world.revoked(group)),
            Query::Skipped(group) => count(self.world.skipped(group)),
            Query::Share(query, group, tp) => {
                query.value(self.world, group, tp.as_ref()).unwrap_or_else(|missing| self.report_missing(at, missing))
            }
            Query::Lag(group, tp) if !self.world.share_progress(group).is_empty() => {
                ShareQuery::Lag.value(self.world, group, tp.as_ref()).unwrap_or(Value::None)
            }
            Query::Lag(group, tp) => self.group(group, at, |world, info| lag(world, info, tp.as_ref())),
            Query::Committed(group, tp) => {
                self.group(group, at, |world, info| committed(world, info, tp).map_or(Value::None, Value::Number))
            }
            Query::Members(group) => match self.world.group(group) {
                Some(info) => name_set(info.members.iter().map(|member| &*member.client)),
                None => self.report_missing(at, no_such_group(self.world, group)),
            },
            Query::Generation(group) => self.group(group, at, |_, info| number(info.generation)),
            Query::GroupState(name) if let Some(client) = self.client_named(name) => self.state(&client, at),
            Query::GroupState(group) => self.group(group, at, |_, info| Value::Name(info.state.into())),
            Query::Coordinator(group) => self.world.coordinator(group).map_or(Value::None, number),
        }
    }

    fn partition(
        &mut self,
        tp: &TopicPartition,
        at: Position,
        read: impl FnOnce(crate::sim::PartitionInfo) -> Value,
    ) -> Value {
        match self.world.partition(tp) {
            Some(info) => read(info),
            None => self.report_missing(at, no_such_partition(self.world, tp)),
        }
    }

    /// Reads a value from the given broker's replica, or from the leader's by default.
    fn log(&mut self, tp: &TopicPartition, broker: Option<i32>, at: Position, read: fn(&Log) -> i64) -> Value {
        let Some(info) = self.world.partition(tp) else {
            return self.report_missing(at, no_such_partition(self.world, tp));
        };
        let Some(id) = broker.or(info.leader) else { return Value::None };
        match self.world.replica(id, tp) {
            Some(log) => Value::Number(read(log)),
            None => self.report_missing(
                at,
                format!("broker {id} has no replica of {tp} (replicas: {})", id_set(&info.replicas)),
            ),
        }
    }

    fn group(&mut self, name: &str, at: Position, read: impl FnOnce(&World, &GroupInfo) -> Value) -> Value {
        match self.world.group_without_members(name) {
            Some(info) => read(self.world, &info),
            None => self.report_missing(at, no_such_group(self.world, name)),
        }
    }

    fn producer(&mut self, name: &str, at: Position, read: impl FnOnce(&crate::client::Producer) -> Value) -> Value {
        match self.world.producer(name) {
            Some(producer) => read(producer),
            None => self.report_missing(at, no_such_producer(self.world, name)),
        }
    }

    /// Returns the values of the records delivered to a consumer's application, in order.
    fn sequence(&mut self, name: &str, at: Position) -> Value {
        let Some(consumer) = self.world.consumer(name) else {
            return self.report_missing(at, no_such_consumer(self.world, name));
        };
        let value = |value: &Option<Arc<str>>| value.as_ref().map_or(Value::None, |text| Value::Name((**text).into()));
        match consumer.sequence() {
            Some(values) => Value::Sequence(values.iter().map(value).collect()),
            None => self.report_missing(at, format!("{name} has received more records than `sequence` keeps")),
        }
    }

    /// Returns the client that a bare name stands for, unless a group has that name.
    fn client_named(&self, name: &str) -> Option<Node> {
        let exists = |kind: &str| self.world.host_named(&format!("{kind} {name}")).is_some();
        match () {
            () if self.world.group_exists(name) => None,
            () if exists("consumer") => Some(Node::Consumer(name.into())),
            () => exists("producer").then(|| Node::Producer(name.into())),
        }
    }

    fn state(&mut self, node: &Node, at: Position) -> Value {
        match self.host(node, at) {
            Some(host) => {
                let is_active = self.world.is_running(host) && !self.world.is_paused(host);
                let instance_state =
                    self.world.instance(host).filter(|_| is_active).map(|instance| instance.state().name());
                let role =
                    self.world.zookeeper_server(host).filter(|_| is_active).map(|server| server.role().to_string());
                Value::Name(
                    instance_state
                        .map(str::to_lowercase)
                        .or(role)
                        .unwrap_or_else(|| self.world.host_state(host).into()),
                )
            }
            None => Value::None,
        }
    }

    fn host(&mut self, node: &Node, at: Position) -> Option<HostId> {
        let (name, missing) = match node {
            Node::Broker(id) => (format!("broker {id}"), no_such("broker", &id.to_string(), &broker_ids(self.world))),
            Node::Controller(id) if self.world.spec().has_zookeeper() => {
                let reason = "in ZooKeeper mode, a broker acts as the controller, so use `controller()`";
                (String::new(), format!("there is no controller {id}: {reason}"))
            }
            Node::ZooKeeper(id) => {
                let known: Vec<_> = self.world.zookeeper_servers().map(|(_, server)| server.id().to_string()).collect();
                let missing = no_such("ZooKeeper server", &id.to_string(), &known);
                (format!("zookeeper {id}"), if known.is_empty() { NO_ZOOKEEPER.into() } else { missing })
            }
            Node::Controller(id) => {
                let known: Vec<_> = self.world.controllers().iter().map(|c| c.id.to_string()).collect();
                (controller_host(self.world, *id), no_such("controller", &id.to_string(), &known))
            }
            Node::Producer(name) => (format!("producer {name}"), no_such_producer(self.world, name)),
            Node::Consumer(name) => (format!("consumer {name}"), no_such_consumer(self.world, name)),
            Node::Copier(name) => (format!("copier {name}"), format!("there is no copier {name}")),
            Node::Program(name) => (format!("program {name}"), format!("there is no program {name}")),
            Node::Registry => (REGISTRY.into(), NO_REGISTRY.into()),
            Node::Process(kind, name) => {
                let host = format!("{} {name}", kind.process_word());
                (host.clone(), format!("there is no {host}"))
            }
            Node::Outside => ("outside".into(), "no external client has connected through a gateway".into()),
            Node::Found(function) => match self.value(function) {
                Value::Number(id) => {
                    let id = i32::try_from(id).ok()?;
                    if function.is_zookeeper_id() {
                        return self.host(&Node::ZooKeeper(id), at);
                    }
                    let is_broker = self.world.brokers().any(|(_, server)| server.id() == id);
                    return self.host(&if is_broker { Node::Broker(id) } else { Node::Controller(id) }, at);
                }
                _ => (String::new(), format!("{} doesn't currently refer to a host", function.text)),
            },
        };
        let host = self.world.host_named(&name).or_else(|| match node {
            Node::Producer(id) | Node::Consumer(id) => real_client_host(self.world, id),
            _ => None,
        });
        if host.is_none() {
            self.report_missing(at, missing);
        }
        host
    }
}

const NO_REGISTRY: &str = "there is no schema registry (use `registry` to start one)";

/// Returns a controller's host name, which is the broker's in combined mode.
fn controller_host(world: &World, id: i32) -> String {
    let known = world.controllers().into_iter().find(|controller| controller.id == id);
    known.map(|controller| world.host_name(controller.host).to_owned()).unwrap_or_default()
}

fn no_such_producer(world: &World, name: &str) -> String {
    let names: Vec<_> = world.producers().map(|(_, producer)| producer.name().to_owned()).collect();
    real_clients::no_such_client(world, "producer", name, &names)
}

/// Returns the number of acknowledged records that a topic has lost, or `None` if the topic doesn't exist.
fn lost_in(world: &World, topic: &str) -> Option<u64> {
    world.guarantee_state().lost_in(&world.trace_name(topic))
}

fn no_such_topic(world: &World, name: &str) -> String {
    let names: Vec<_> = world.topics().iter().map(|topic| topic.name.to_string()).collect();
    no_such("topic", name, &names)
}

fn no_such_consumer(world: &World, name: &str) -> String {
    let names: Vec<_> = world.consumers().map(|(_, consumer)| consumer.name().to_owned()).collect();
    real_clients::no_such_client(world, "consumer", name, &names)
}

fn no_such_client(world: &World, name: &str) -> String {
    let producers = world.producers().map(|(_, producer)| producer.name().to_owned());
    let names: Vec<_> = producers.chain(world.consumers().map(|(_, consumer)| consumer.name().to_owned())).collect();
    real_clients::no_such_client(world, "client", name, &names)
}

fn no_such_group(world: &World, name: &str) -> String {
    // Only a coordinator knows of a group.
    let has_consumers = world.consumers().any(|(_, consumer)| consumer.group() == Some(name));
    if has_consumers && world.coordinator(name).is_none() {
        return format!("there is no group {name} that a broker can describe, because it has no coordinator");
    }

    let groups: Vec<String> = world.groups().iter().map(|group| group.id.to_string()).collect();
    no_such("group", name, &groups)
}

/// Compares partitions without their cluster prefix, because the group already determines the cluster.
pub(super) fn is_same_partition(world: &World, actual: &TopicPartition, named: &TopicPartition) -> bool {
    world.split_partition(actual).1 == world.split_partition(named).1
}

/// Returns a group's committed offset for a partition.
fn committed(world: &World, group: &GroupInfo, tp: &TopicPartition) -> Option<i64> {
    group.committed.iter().find(|(partition, _)| is_same_partition(world, partition, tp)).map(|(_, offset)| *offset)
}

/// Returns the leader's log and the partition's high watermark, which doesn't fall back to a checkpoint when the leader
/// dies.
fn committed_log<'a>(world: &'a World, tp: &TopicPartition) -> Option<(&'a Log, i64)> {
    let leader = world.partition(tp)?.leader?;
    let log = world.replica(leader, tp)?;
    Some((log, world.shown_high_watermark(leader, tp, log)))
}

/// Returns the distance from a group's committed offset to the leader's high watermark, for `tp` or summed over all
/// partitions with a committed offset. Returns `none` if there are no such partitions.
///
/// A test that waits for real consumers must not pass before their first commit, so in their group, a partition without
/// a committed offset counts from where they started reading it.
fn lag(world: &World, group: &GroupInfo, tp: Option<&TopicPartition>) -> Value {
    let is_selected = |partition: &TopicPartition| tp.is_none_or(|tp| is_same_partition(world, partition, tp));
    let partition_lag = |(partition, offset): &(TopicPartition, i64)| Some(committed_log(world, partition)?.1 - offset);
    let selected = group.committed.iter().filter(|(partition, _)| is_selected(partition));
    let mut lags: Vec<Option<i64>> = selected.map(partition_lag).collect();
    if world.real_clients.has_group(&group.id) {
        for partition in monitoring::group_partitions(world, group) {
            if is_selected(&partition)
                && committed(world, group, &partition).is_none()
                && let Some(start) = world.real_start_offset(&group.id, &partition)
            {
                let unread = |(log, end): (&Log, i64)| (end - start.max(log.log_start_offset())).max(0);
                lags.push(committed_log(world, &partition).map(unread));
            }
        }
    }
    match lags.is_empty() {
        true => Value::None,
        false => lags.into_iter().sum::<Option<i64>>().map_or(Value::None, Value::Number),
    }
}

/// Returns the value of the record at `offset`, decoding Avro. Returns `None` for a missing record or a tombstone.
fn record(world: &World, log: &Log, offset: i64) -> Option<String> {
    let batch = log.batches_from(offset).next()?;
    let (_, record) = records::decode(&batch.bytes).ok()?.into_iter().find(|(at, _)| *at == offset)?;
    let value = record.value?;
    Some(
        world
            .decoded(&value)
            .map_or_else(|| String::from_utf8_lossy(&value).into_owned(), |(_, json)| json.to_string()),
    )
}

fn broker_ids(world: &World) -> Vec<String> {
    world.brokers().map(|(_, broker)| broker.id().to_string()).collect()
}

fn no_such_partition(world: &World, tp: &TopicPartition) -> String {
    let topics: Vec<_> = world
        .topics()
        .iter()
        .map(|topic| format!("{} ({})", topic.name, format::count(i64::from(topic.partitions), "partition")))
        .collect();
    match topics.is_empty() {
        true => format!("there is no partition {tp} (no topics exist)"),
        false => format!("there is no partition {tp} among these topics: {}", topics.join(", ")),
    }
}

fn number(n: i32) -> Value {
    Value::Number(i64::from(n))
}

/// Returns whether a call's result is a number of records, which `scale traffic` scales back up. Offsets aren't.
fn counts_records(query: &Query) -> bool {
    use ShareQuery::{Accepted, Acquired, Archived, Redelivered};
    matches!(
        query,
        Query::Lag(..)
            | Query::Acked(_)
            | Query::Failed(_)
            | Query::Lost(_)
            | Query::LostIn(_)
            | Query::Delivered(_)
            | Query::Worked(_)
            | Query::Duplicates(_)
            | Query::Unprocessed(_)
            | Query::Skipped(_)
            | Query::Streams(ExtendedQuery::DuplicateWrites(_))
            | Query::Share(Acquired | Accepted | Archived | Redelivered, ..)
    )
}

fn count(n: u64) -> Value {
    Value::Number(i64::try_from(n).unwrap_or(i64::MAX))
}

fn id_set(ids: &[i32]) -> Value {
    Value::Set(ids.iter().copied().map(number).collect())
}

fn compare(operator: Comparison, left: &Value, right: &Value) -> bool {
    let ordering = match (left, right) {
        (Value::Number(a), Value::Number(b)) => Some(a.cmp(b)),
        (Value::Duration(a), Value::Duration(b)) => Some(a.cmp(b)),
        (Value::Set(a), Value::Set(b)) => same_members(a, b).then_some(Ordering::Equal),
        (Value::Sequence(a), Value::Set(b) | Value::Sequence(b)) | (Value::Set(a), Value::Sequence(b)) => {
            same_order(a, b).then_some(Ordering::Equal)
        }
        (a, b) => (a == b).then_some(Ordering::Equal),
    };
    match operator {
        Comparison::Equal => ordering == Some(Ordering::Equal),
        Comparison::NotEqual => ordering != Some(Ordering::Equal),
        // Ordering comparisons with `none` are always false.
        Comparison::Less => ordering == Some(Ordering::Less),
        Comparison::Greater => ordering == Some(Ordering::Greater),
        Comparison::AtMost => matches!(ordering, Some(Ordering::Less | Ordering::Equal)),
        Comparison::AtLeast => matches!(ordering, Some(Ordering::Greater | Ordering::Equal)),
    }
}

fn same_members(a: &[Value], b: &[Value]) -> bool {
    a.iter().all(|member| b.contains(member)) && b.iter().all(|member| a.contains(member))
}

/// Compares two sequences element by element. Record values are strings, but `1` in a script is a number, so values
/// that print the same are equal.
fn same_order(a: &[Value], b: &[Value]) -> bool {
    a.len() == b.len() && a.iter().zip(b).all(|(a, b)| a == b || a.to_string() == b.to_string())
}

impl Permission for Expression {
    fn holds(&self, world: &World) -> bool {
        Self::holds(self, world)
    }
}
