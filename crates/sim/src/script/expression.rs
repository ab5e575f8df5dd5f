//! Expressions, which query the state of the simulation, and their values and types.

use super::ast::Node;
use super::error::{Error, Position};
use crate::base::reports::{Measure, Unit};
use crate::base::{SimDuration, TopicPartition};
use crate::wire::ApiKey;
use std::fmt;

/// A parsed expression, with its source text and position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expression {
    pub at: Position,
    pub text: String,
    pub kind: ExpressionKind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExpressionKind {
    /// A number, a duration, a name, `none`, or a set in braces.
    Literal(Value),
    /// A function call.
    Query(Query),
    /// A comparison, such as `LEFT = RIGHT`.
    Compare {
        operator: Comparison,
        left: Box<Expression>,
        right: Box<Expression>,
    },
    /// Arithmetic, such as `LEFT + RIGHT`.
    Compute {
        operator: Operator,
        left: Box<Expression>,
        right: Box<Expression>,
    },
    And(Box<Expression>, Box<Expression>),
    Or(Box<Expression>, Box<Expression>),
    Not(Box<Expression>),
    /// `laws hold`.
    LawsHold,
    /// `law(NAME) holds`.
    LawHolds(String),
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// `=`
    Equal,
    /// `!=`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    AtMost,
    /// `>`
    Greater,
    /// `>=`
    AtLeast,
}

/// An arithmetic operator for numbers and durations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    /// `+`
    Plus,
    /// `-`
    Minus,
    /// `*`
    Times,
    /// `/`, which rounds toward zero
    By,
}

/// A function call that reads simulation state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Query {
    /// `leader(tp)`: the leader's broker ID.
    Leader(TopicPartition),
    /// `isr(tp)`: the in-sync replicas.
    Isr(TopicPartition),
    /// `elr(tp)`: the eligible leader replicas.
    Elr(TopicPartition),
    /// `replicas(tp)`.
    Replicas(TopicPartition),
    /// `epoch(tp)`: the leader epoch.
    Epoch(TopicPartition),
    /// `partition-epoch(tp)`.
    PartitionEpoch(TopicPartition),
    /// `hw(tp[, broker])`: the high watermark on the leader or the given broker.
    HighWatermark(TopicPartition, Option<i32>),
    /// `lso(tp[, broker])`: the last stable offset on the leader or the given broker. `read_committed` consumers stop
    /// here.
    LastStable(TopicPartition, Option<i32>),
    /// `open-transactions(tp[, broker])`: the number of transactions that have records in the partition but no marker
    /// yet.
    OpenTransactions(TopicPartition, Option<i32>),
    /// `leo(tp[, broker])`: the log end offset on the leader or the given broker.
    LogEnd(TopicPartition, Option<i32>),
    /// `start(tp[, broker])`: the log start offset on the leader or the given broker.
    LogStart(TopicPartition, Option<i32>),
    /// `versions(subject)`: the number of versions of a subject in the schema registry.
    Versions(String),
    /// `running-tasks(connector)` and `failed-tasks(connector)`: the number of tasks in that state on live workers.
    ConnectorTasks(String, &'static str),
    /// `copied(connector)`: the number of records that the connector has copied.
    Copied(String),
    /// `copied-again(connector)`: how many of those it had already copied.
    CopiedAgain(String),
    /// `rows(table)`.
    Rows(String),
    /// `lines(file)`.
    Lines(String),
    /// `record(tp, offset)`: the value of the record at that offset in the leader's log.
    Record(TopicPartition, i64),
    /// `unread(tp)`: the longest time that the partition went without a consumer, since it first had one.
    Unread(TopicPartition),
    /// `size(tp[, broker])`: the log size in bytes on the leader or the given broker.
    LogSize(TopicPartition, Option<i32>),
    /// `last-error(client)`: Kafka's message for a producer's last failed send or a consumer's last exception.
    LastError(String),
    /// `producer-id(producer)`: the idempotent producer's ID.
    ProducerId(String),
    /// `producer-epoch(producer)`: the idempotent producer's epoch.
    ProducerEpoch(String),
    /// `buffer-available(producer)`: the free bytes in `buffer.memory`.
    BufferAvailable(String),
    /// `acked(producer)`: the number of acknowledged records.
    Acked(String),
    /// `slowest-ack(producer)`: the longest time that a record waited for its acknowledgment.
    SlowestAck(String),
    /// `failed(producer)`: the number of records that the producer failed to send.
    Failed(String),
    /// `lost([producer])`: the number of acknowledged records that aren't in any committed log, overall or for one
    /// producer. If no producer has that name, it's treated as a topic.
    Lost(Option<String>),
    /// `lost(topic NAME)`: the same for a topic, even if a producer has the same name.
    LostIn(String),
    /// `requests(API[, client])`: the number of requests sent for this API, overall or by one client since it last
    /// started.
    Requests(ApiKey, Option<String>),
    /// `delivered(consumer)`: the number of records delivered to the application.
    Delivered(String),
    /// `sequence(consumer)`: the values of the delivered records, in order.
    Sequence(String),
    /// `worked(consumer)`: the number of records that the application has processed.
    Worked(String),
    /// `position(consumer, tp)`: the offset of the next record that the consumer will receive.
    Position(String, TopicPartition),
    /// `duplicates(group)`: the number of times that the group reprocessed a record.
    Duplicates(String),
    /// `unprocessed(group)`: the number of records before the committed offset that the group never processed.
    Unprocessed(String),
    /// `skipped(group)`: how many of those were skipped because a member started reading after them.
    Skipped(String),
    /// `lag(group[, tp])`: the number of records after the group's committed offset.
    Lag(String, Option<TopicPartition>),
    /// `committed(group, tp)`: the committed offset.
    Committed(String, TopicPartition),
    /// `assigned(consumer)`: the consumer's assigned partitions.
    Assigned(String),
    /// `topics(client)`: the topics that a producer or consumer has metadata for.
    Topics(String),
    /// `members(group)`.
    Members(String),
    /// `generation(group)`: a classic group's generation, or the group epoch under the new consumer protocol.
    Generation(String),
    /// `state(NODE)`: a host's current state.
    NodeState(Box<Node>),
    /// `state(group)`.
    GroupState(String),
    /// `time()`: the time since the simulation started.
    Time,
    /// `controller()`: the active controller's ID.
    Controller,
    /// `coordinator(group)`: the broker ID of the group coordinator.
    Coordinator(String),
    /// `controller(cluster)`: the active controller of one of two clusters.
    ControllerOf(String),
    /// `mirror-lag(topic)`: the number of committed records that haven't been mirrored yet.
    MirrorLag(String),
    /// `mirror-duplicates(group)`: the number of records that the group processed in both clusters.
    MirrorDuplicates(String),
    /// `mirror-skipped(group)`: the number of records that the group has moved past in the mirror topic but didn't
    /// process in either cluster.
    MirrorSkipped(String),
    /// A query about a Kafka Streams application, or any other function that has no variant here.
    Streams(super::extended::ExtendedQuery),
    /// A query about ZooKeeper.
    ZooKeeper(super::ZooKeeperQuery),
    /// `revoked(group)`: the number of partitions revoked since the group's newest consumer started.
    Revoked(String),
    /// `under-replicated()`: the number of partitions whose ISR is missing a replica.
    UnderReplicated,
    /// `offline()`: the number of partitions without a leader.
    Offline,
    /// `rebalancing(group)`: the number of the group's consumers that haven't settled.
    Rebalancing(String),
    /// `metric(name)`: one of the run's totals.
    Metric(Measure),
    /// A query about a share group, or about one of its partitions.
    Share(super::shares::ShareQuery, String, Option<TopicPartition>),
}

/// The value of an expression.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// `none`: the thing that was asked for doesn't currently exist.
    None,
    /// A count, an offset, an epoch, or a host ID.
    Number(i64),
    /// A span of virtual time.
    Duration(SimDuration),
    /// A name or a state.
    Name(String),
    /// An unordered collection. Members keep the simulation's order, but comparisons ignore it.
    Set(Vec<Value>),
    /// An ordered collection. Scripts write it like a set: `{tea,milk}`.
    Sequence(Vec<Value>),
    /// The result of a predicate.
    Truth(bool),
}

impl Value {
    /// Formats the value for people. It differs from `Display` only in rounding durations.
    pub fn rounded(&self) -> String {
        match self {
            Self::Duration(duration) => duration.rounded(),
            other => other.to_string(),
        }
    }
}

/// Formats the value in script syntax: `3`, `12s`, `{2,3}`, `none`.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => f.write_str("none"),
            Self::Number(n) => n.fmt(f),
            Self::Duration(d) => d.fmt(f),
            Self::Name(name) => f.write_str(name),
            Self::Truth(truth) => truth.fmt(f),
            Self::Set(members) | Self::Sequence(members) => {
                f.write_str("{")?;
                for (i, member) in members.iter().enumerate() {
                    let comma = if i > 0 { "," } else { "" };
                    write!(f, "{comma}{member}")?;
                }
                f.write_str("}")
            }
        }
    }
}

/// The static type of an expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Always `none`.
    None,
    /// A number, or `none`.
    Number,
    Duration,
    /// A name, or `none`.
    Name,
    /// A set, or `none`.
    Set,
    /// A boolean.
    Truth,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::None => "none",
            Self::Number => "a number",
            Self::Duration => "a duration",
            Self::Name => "a name",
            Self::Set => "a set",
            Self::Truth => "a condition",
        })
    }
}

impl Value {
    pub fn kind(&self) -> Kind {
        match self {
            Self::None => Kind::None,
            Self::Number(_) => Kind::Number,
            Self::Duration(_) => Kind::Duration,
            Self::Name(_) => Kind::Name,
            Self::Set(_) | Self::Sequence(_) => Kind::Set,
            Self::Truth(_) => Kind::Truth,
        }
    }
}

impl Query {
    /// Returns whether it's a call to `lost`.
    pub(crate) fn is_loss(&self) -> bool {
        matches!(self, Self::Lost(_) | Self::LostIn(_))
    }

    /// Returns the query's result type.
    pub fn kind(&self) -> Kind {
        match self {
            Self::Isr(_)
            | Self::Elr(_)
            | Self::Replicas(_)
            | Self::Assigned(_)
            | Self::Topics(_)
            | Self::Members(_)
            | Self::Sequence(_) => Kind::Set,
            Self::NodeState(_) | Self::GroupState(_) | Self::LastError(_) | Self::Record(..) => Kind::Name,
            Self::Time | Self::SlowestAck(_) | Self::Unread(_) => Kind::Duration,
            Self::Metric(measure) if measure.quantity().unit == Unit::Time => Kind::Duration,
            Self::Streams(query) => query.kind(),
            Self::ZooKeeper(query) => query.kind(),
            _ => Kind::Number,
        }
    }
}

impl Expression {
    /// Parses a boolean expression.
    ///
    /// # Errors
    /// Fails if `text` isn't a valid predicate.
    pub fn predicate(text: &str) -> Result<Self, Error> {
        super::grammar::predicate(text)
    }

    /// Returns the expression's function calls, except those that are arguments to other calls.
    pub fn queries(&self) -> Vec<&Query> {
        match &self.kind {
            ExpressionKind::Query(query) => vec![query],
            ExpressionKind::Compare { left, right, .. }
            | ExpressionKind::Compute { left, right, .. }
            | ExpressionKind::And(left, right)
            | ExpressionKind::Or(left, right) => [left.queries(), right.queries()].concat(),
            ExpressionKind::Not(inner) => inner.queries(),
            ExpressionKind::Literal(_) | ExpressionKind::LawsHold | ExpressionKind::LawHolds(_) => Vec::new(),
        }
    }

    pub fn refers_to_guarantees(&self) -> bool {
        match &self.kind {
            ExpressionKind::LawsHold | ExpressionKind::LawHolds(_) => true,
            ExpressionKind::Compare { left, right, .. }
            | ExpressionKind::Compute { left, right, .. }
            | ExpressionKind::And(left, right)
            | ExpressionKind::Or(left, right) => left.refers_to_guarantees() || right.refers_to_guarantees(),
            ExpressionKind::Not(inner) => inner.refers_to_guarantees(),
            ExpressionKind::Literal(_) | ExpressionKind::Query(_) => false,
        }
    }

    /// Returns the expression's type.
    pub fn kind(&self) -> Kind {
        match &self.kind {
            ExpressionKind::Literal(value) => value.kind(),
            ExpressionKind::Query(query) => query.kind(),
            ExpressionKind::Compute { operator, left, right } => operator.kind(left.kind(), right.kind()),
            _ => Kind::Truth,
        }
    }
}

impl Operator {
    /// Returns the result type for these operand types, or `Kind::None` if the operator doesn't apply to them.
    pub fn kind(self, left: Kind, right: Kind) -> Kind {
        match (self, left, right) {
            (_, Kind::Number, Kind::Number) | (Self::By, Kind::Duration, Kind::Duration) => Kind::Number,
            (Self::Plus | Self::Minus, Kind::Duration, Kind::Duration)
            | (Self::Times | Self::By, Kind::Duration, Kind::Number)
            | (Self::Times, Kind::Number, Kind::Duration) => Kind::Duration,
            _ => Kind::None,
        }
    }

    /// Applies the operator. Returns `none` for a missing operand, an overflow, a negative duration, or division by
    /// zero.
    pub fn compute(self, left: &Value, right: &Value) -> Value {
        let number = |value: &Value| match value {
            Value::Number(n) => Some(*n),
            Value::Duration(duration) => i64::try_from(duration.0).ok(),
            _ => None,
        };
        let (Some(a), Some(b)) = (number(left), number(right)) else { return Value::None };
        let result = match self {
            Self::Plus => a.checked_add(b),
            Self::Minus => a.checked_sub(b),
            Self::Times => a.checked_mul(b),
            Self::By => a.checked_div(b),
        };
        match (self.kind(left.kind(), right.kind()), result) {
            (Kind::Number, Some(result)) => Value::Number(result),
            (Kind::Duration, Some(result)) => {
                u64::try_from(result).map_or(Value::None, |micros| Value::Duration(SimDuration(micros)))
            }
            _ => Value::None,
        }
    }
}

impl Comparison {
    /// Returns `true` for `<`, `<=`, `>`, and `>=`, which only apply to numbers and durations.
    pub fn is_order(self) -> bool {
        !matches!(self, Self::Equal | Self::NotEqual)
    }
}
