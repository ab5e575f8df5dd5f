//! Parses expressions.
//!
//! From lowest to highest precedence, the operators are `or`, `and`, `not`, comparisons, `+` and `-`, and `*` and `/`.

use crate::base::reports::Measure;
use crate::base::{SimDuration, TopicPartition};
use crate::check::GUARANTEES;
use crate::client::ApplicationKind;
use crate::script::ZooKeeperQuery;
use crate::script::ast::{LocatedNode, Node};
use crate::script::cursor::{Cursor, Token};
use crate::script::error::{Error, Position, nearest};
use crate::script::expression::{Comparison, Expression, ExpressionKind, Kind, Operator, Query, Value};
use crate::script::extended::ExtendedQuery;
use crate::script::functions;
use crate::script::shares::ShareQuery;
use crate::script::streams::StreamsQuery;
use crate::sim::{BrokerMetric, REGISTRY};
use crate::wire::{ApiKey, all_apis, api_name};

/// The nesting limit: deeper than any readable expression, but shallow enough for the stack.
const MAX_DEPTH: usize = 64;

/// Parses an expression of any type.
pub(super) fn expression(cursor: &mut Cursor<'_>) -> Result<Expression, Error> {
    or(cursor, 0)
}

/// Parses a boolean expression.
pub(super) fn predicate(cursor: &mut Cursor<'_>) -> Result<Expression, Error> {
    let parsed = expression(cursor)?;
    match parsed.kind() {
        Kind::Truth => Ok(parsed),
        kind => {
            let message = format!(
                "expected a condition, but `{}` is {kind}: use a comparison such as `{} = …`",
                parsed.text, parsed.text
            );
            Err(Error::new(parsed.at, message))
        }
    }
}

fn spanned(
    cursor: &mut Cursor<'_>,
    parse: impl FnOnce(&mut Cursor<'_>) -> Result<ExpressionKind, Error>,
) -> Result<Expression, Error> {
    let at = cursor.position();
    let start = *cursor;
    let kind = parse(cursor)?;
    Ok(Expression { at, text: cursor.text_since(start), kind })
}

fn or(cursor: &mut Cursor<'_>, depth: usize) -> Result<Expression, Error> {
    let start = (cursor.position(), *cursor);
    let mut left = and(cursor, depth)?;
    while cursor.take_keyword("or") {
        let right = and(cursor, depth)?;
        left = logical_operation(start, cursor, ExpressionKind::Or, left, right)?;
    }
    Ok(left)
}

fn and(cursor: &mut Cursor<'_>, depth: usize) -> Result<Expression, Error> {
    let start = (cursor.position(), *cursor);
    let mut left = not(cursor, depth)?;
    while cursor.take_keyword("and") {
        let right = not(cursor, depth)?;
        left = logical_operation(start, cursor, ExpressionKind::And, left, right)?;
    }
    Ok(left)
}

fn logical_operation(
    start: (Position, Cursor<'_>),
    cursor: &Cursor<'_>,
    make: fn(Box<Expression>, Box<Expression>) -> ExpressionKind,
    left: Expression,
    right: Expression,
) -> Result<Expression, Error> {
    let (left, right) = (expect_boolean(left)?, expect_boolean(right)?);
    Ok(Expression { at: start.0, text: cursor.text_since(start.1), kind: make(Box::new(left), Box::new(right)) })
}

fn expect_boolean(parsed: Expression) -> Result<Expression, Error> {
    match parsed.kind() {
        Kind::Truth => Ok(parsed),
        kind => Err(Error::new(parsed.at, format!("expected a condition, but `{}` is {kind}", parsed.text))),
    }
}

fn not(cursor: &mut Cursor<'_>, depth: usize) -> Result<Expression, Error> {
    if depth > MAX_DEPTH {
        let message =
            format!("cannot nest an expression more than {MAX_DEPTH} levels deep: split it into several commands");
        return Err(Error::new(cursor.position(), message));
    }
    spanned(cursor, |cursor| {
        if cursor.take_keyword("not") {
            return Ok(ExpressionKind::Not(Box::new(expect_boolean(not(cursor, depth + 1)?)?)));
        }
        comparison(cursor, depth)
    })
}

fn comparison(cursor: &mut Cursor<'_>, depth: usize) -> Result<ExpressionKind, Error> {
    let left = sum(cursor, depth)?;
    let (token, at) = cursor.peek_token()?;
    let operator = match token {
        Token::Symbol("=") => Comparison::Equal,
        Token::Symbol("!=") => Comparison::NotEqual,
        Token::Symbol("<") => Comparison::Less,
        Token::Symbol("<=") => Comparison::AtMost,
        Token::Symbol(">") => Comparison::Greater,
        Token::Symbol(">=") => Comparison::AtLeast,
        Token::Symbol("==") => return Err(Error::new(at, "unknown operator `==`: use `=` to compare values")),
        _ => return Ok(left.kind),
    };
    cursor.token()?;
    let right = sum(cursor, depth)?;
    let (left_kind, right_kind) = (left.kind(), right.kind());
    let (left, right) = (count_members(left, right_kind), count_members(right, left_kind));
    check_comparable(operator, &left, &right, at)?;
    Ok(ExpressionKind::Compare { operator, left: Box::new(left), right: Box::new(right) })
}

/// Compared with a number, `members(group)` is their count. That would be ambiguous for a set of broker IDs.
fn count_members(expression: Expression, other: Kind) -> Expression {
    match expression.kind {
        ExpressionKind::Query(Query::Members(group)) if other == Kind::Number => {
            Expression { kind: ExpressionKind::Query(Query::Streams(ExtendedQuery::MemberCount(group))), ..expression }
        }
        _ => expression,
    }
}

fn sum(cursor: &mut Cursor<'_>, depth: usize) -> Result<Expression, Error> {
    arithmetic_chain(cursor, depth, &[("+", Operator::Plus), ("-", Operator::Minus)], product)
}

fn product(cursor: &mut Cursor<'_>, depth: usize) -> Result<Expression, Error> {
    arithmetic_chain(cursor, depth, &[("*", Operator::Times), ("/", Operator::By)], primary)
}

/// Parses a left-associative chain of operators with equal precedence. Operators need spaces around them, because names
/// can contain dashes.
fn arithmetic_chain(
    cursor: &mut Cursor<'_>,
    depth: usize,
    operators: &[(&str, Operator)],
    operand: fn(&mut Cursor<'_>, usize) -> Result<Expression, Error>,
) -> Result<Expression, Error> {
    let start = (cursor.position(), *cursor);
    let mut left = operand(cursor, depth)?;
    while let Some((_, operator)) =
        operators.iter().find(|(symbol, _)| cursor.take_keyword(symbol) || cursor.take_symbol(symbol))
    {
        let right = operand(cursor, depth)?;
        if operator.kind(left.kind(), right.kind()) == Kind::None {
            let message = format!("`{}` is {} and `{}` is {}", left.text, left.kind(), right.text, right.kind());
            return Err(Error::new(
                right.at,
                format!("invalid arithmetic: {message}, but this operator needs compatible numbers or durations"),
            ));
        }
        let kind = ExpressionKind::Compute { operator: *operator, left: Box::new(left), right: Box::new(right) };
        left = Expression { at: start.0, text: cursor.text_since(start.1), kind };
    }
    Ok(left)
}

fn check_comparable(operator: Comparison, left: &Expression, right: &Expression, at: Position) -> Result<(), Error> {
    let (a, b) = (left.kind(), right.kind());
    if a == Kind::Truth || b == Kind::Truth {
        let side = if a == Kind::Truth { left } else { right };
        return Err(Error::new(side.at, format!("cannot compare `{}`: it's already a condition", side.text)));
    }
    if a != b && a != Kind::None && b != Kind::None {
        let message = format!("cannot compare different types: `{}` is {b}, but `{}` is {a}", right.text, left.text);
        return Err(Error::new(right.at, message));
    }
    let is_ordered = |kind| matches!(kind, Kind::Number | Kind::Duration);
    if operator.is_order() && !(is_ordered(a) && is_ordered(b)) {
        let kind = if is_ordered(a) { b } else { a };
        return Err(Error::new(at, format!("cannot use an ordering comparison on {kind}: use `=` or `!=`")));
    }
    Ok(())
}

fn primary(cursor: &mut Cursor<'_>, depth: usize) -> Result<Expression, Error> {
    spanned(cursor, |cursor| {
        let (token, at) = cursor.token()?;
        match token {
            Token::Symbol("(") => {
                let inner = or(cursor, depth + 1)?;
                cursor.expect_symbol(")", &format!("to close the parenthesis at column {}", at.column))?;
                Ok(inner.kind)
            }
            Token::Symbol("{") => set(cursor).map(|members| ExpressionKind::Literal(Value::Set(members))),
            Token::Quoted(name) => Ok(ExpressionKind::Literal(Value::Name(name))),
            Token::Word(word) => match cursor.take_symbol("(") {
                true => call(cursor, &word, at),
                false => bare_word(cursor, word, at),
            },
            found => {
                Err(Error::new(at, format!("expected a value or a function such as `leader(orders-0)`, found {found}")))
            }
        }
    })
}

/// Parses a word that isn't a function call.
fn bare_word(cursor: &mut Cursor<'_>, word: String, at: Position) -> Result<ExpressionKind, Error> {
    if word == "laws" {
        return match cursor.take_keyword("hold") {
            true => Ok(ExpressionKind::LawsHold),
            false => Err(Error::new(cursor.position(), "missing `hold` after `laws`: write `laws hold`")),
        };
    }
    if matches!(word.as_str(), "and" | "or" | "not" | "within" | "hold" | "holds") {
        return Err(Error::new(
            at,
            format!("expected a value or a function such as `leader(orders-0)`, found `{word}`"),
        ));
    }
    Ok(ExpressionKind::Literal(literal(word)))
}

/// Parses a word as `none`, a number, or a duration. Anything else is a name.
fn literal(word: String) -> Value {
    if word == "none" {
        return Value::None;
    }
    if let Ok(number) = word.parse() {
        return Value::Number(number);
    }
    word.parse::<SimDuration>().map_or_else(|_| Value::Name(word), Value::Duration)
}

fn set(cursor: &mut Cursor<'_>) -> Result<Vec<Value>, Error> {
    let mut members = Vec::new();
    if cursor.take_symbol("}") {
        return Ok(members);
    }
    loop {
        match cursor.token()? {
            (Token::Word(word), _) => members.push(literal(word)),
            (Token::Quoted(name), _) => members.push(Value::Name(name)),
            (found, at) => return Err(Error::new(at, format!("expected a set member, found {found}"))),
        }
        if cursor.take_symbol("}") {
            return Ok(members);
        }
        cursor.expect_symbol(",", "or `}` after a set member")?;
    }
}

/// Parses a function call, starting after its opening parenthesis.
fn call(cursor: &mut Cursor<'_>, name: &str, at: Position) -> Result<ExpressionKind, Error> {
    if name == "law" {
        let (guarantee, guarantee_at) = argument(cursor, "a guarantee name")?;
        let guarantee = known_guarantee(guarantee, guarantee_at)?;
        expect_closing_paren(cursor, name)?;
        return match cursor.take_keyword("holds") {
            true => Ok(ExpressionKind::LawHolds(guarantee)),
            false => Err(Error::new(
                cursor.position(),
                format!("missing `holds` after `law({guarantee})`: write `law({guarantee}) holds`"),
            )),
        };
    }
    let query = query(cursor, name, at)?;
    expect_closing_paren(cursor, name)?;
    Ok(ExpressionKind::Query(query))
}

/// Checks that a guarantee with this name exists.
pub(super) fn known_guarantee(guarantee: String, at: Position) -> Result<String, Error> {
    let known = GUARANTEES.map(|(known, _)| known);
    match known.contains(&guarantee.as_str()) {
        true => Ok(guarantee),
        false => Err(Error::new(at, format!("unknown guarantee `{guarantee}`: expected one of {}", known.join(", ")))),
    }
}

/// Parses the argument of `lost(`: nothing, a name, or `topic` and a name.
fn lost(cursor: &mut Cursor<'_>) -> Result<Query, Error> {
    if cursor.peek_token()?.0 == Token::Symbol(")") {
        return Ok(Query::Lost(None));
    }
    let (name, _) = argument(cursor, "a producer or topic name")?;
    match name == "topic" && cursor.peek_token()?.0 != Token::Symbol(")") {
        true => Ok(Query::LostIn(argument(cursor, "a topic name")?.0)),
        false => Ok(Query::Lost(Some(name))),
    }
}

fn expect_closing_paren(cursor: &mut Cursor<'_>, name: &str) -> Result<(), Error> {
    cursor.expect_symbol(")", &format!("to close `{name}(`"))
}

fn query(cursor: &mut Cursor<'_>, name: &str, at: Position) -> Result<Query, Error> {
    Ok(match name {
        "leader" => Query::Leader(partition(cursor)?),
        "isr" => Query::Isr(partition(cursor)?),
        "elr" => Query::Elr(partition(cursor)?),
        "replicas" => Query::Replicas(partition(cursor)?),
        "epoch" => Query::Epoch(partition(cursor)?),
        "partition-epoch" => Query::PartitionEpoch(partition(cursor)?),
        "hw" => Query::HighWatermark(partition(cursor)?, replica(cursor)?),
        "lso" => Query::LastStable(partition(cursor)?, replica(cursor)?),
        "open-transactions" => Query::OpenTransactions(partition(cursor)?, replica(cursor)?),
        "leo" => Query::LogEnd(partition(cursor)?, replica(cursor)?),
        "start" => Query::LogStart(partition(cursor)?, replica(cursor)?),
        "size" => Query::LogSize(partition(cursor)?, replica(cursor)?),
        "versions" => Query::Versions(argument(cursor, "a subject such as `orders-value`")?.0),
        "running-tasks" => Query::ConnectorTasks(argument(cursor, "a connector name")?.0, "RUNNING"),
        "failed-tasks" => Query::ConnectorTasks(argument(cursor, "a connector name")?.0, "FAILED"),
        "copied" => Query::Copied(argument(cursor, "a connector name")?.0),
        "copied-again" => Query::CopiedAgain(argument(cursor, "a connector name")?.0),
        "rows" => Query::Rows(argument(cursor, "a table name")?.0),
        "lines" => Query::Lines(argument(cursor, "a file name")?.0),
        "record" => {
            let (tp, offset) = (partition(cursor)?, offset(cursor)?);
            Query::Record(tp, offset)
        }
        "acked" => Query::Acked(argument(cursor, "a producer name")?.0),
        "last-error" => Query::LastError(argument(cursor, "a producer or consumer name")?.0),
        "producer-id" => Query::ProducerId(argument(cursor, "a producer name")?.0),
        "producer-epoch" => Query::ProducerEpoch(argument(cursor, "a producer name")?.0),
        "buffer-available" => Query::BufferAvailable(argument(cursor, "a producer name")?.0),
        "slowest-ack" => Query::SlowestAck(argument(cursor, "a producer name")?.0),
        "failed" => Query::Failed(argument(cursor, "a producer name")?.0),
        "lost" => lost(cursor)?,
        "requests" => {
            let api = api(cursor)?;
            let client = if cursor.take_symbol(",") { Some(argument(cursor, "a client name")?.0) } else { None };
            Query::Requests(api, client)
        }
        "sequence" => Query::Sequence(argument(cursor, "a consumer name")?.0),
        "unread" => Query::Unread(partition(cursor)?),
        "delivered" => Query::Delivered(argument(cursor, "a consumer name")?.0),
        "worked" => Query::Worked(argument(cursor, "a consumer name")?.0),
        "position" => {
            let consumer = argument(cursor, "a consumer name")?.0;
            cursor.expect_symbol(",", "and a partition after the consumer")?;
            Query::Position(consumer, partition(cursor)?)
        }
        "duplicates" => Query::Duplicates(group(cursor)?),
        "unprocessed" => Query::Unprocessed(group(cursor)?),
        "revoked" => Query::Revoked(group(cursor)?),
        "skipped" => Query::Skipped(group(cursor)?),
        "lag" => {
            let group = group(cursor)?;
            let tp = if cursor.take_symbol(",") { Some(partition(cursor)?) } else { None };
            Query::Lag(group, tp)
        }
        "committed" => {
            let group = group(cursor)?;
            cursor.expect_symbol(",", "and a partition after the group")?;
            Query::Committed(group, partition(cursor)?)
        }
        "start-offset" | "acquired" | "accepted" | "archived" | "redelivered" | "deliveries" => {
            share_query(cursor, name)?
        }
        "assigned" => Query::Assigned(argument(cursor, "a consumer name")?.0),
        "topics" => Query::Topics(argument(cursor, "a client name")?.0),
        "members" => Query::Members(group(cursor)?),
        "generation" => Query::Generation(group(cursor)?),
        "state" => state(cursor)?,
        "time" => Query::Time,
        "under-replicated" => Query::UnderReplicated,
        "offline" => Query::Offline,
        "rebalancing" => Query::Rebalancing(group(cursor)?),
        "metric" => {
            let (name, at) = argument(cursor, "a metric such as `peak-lag`")?;
            Query::Metric(Measure::named(&name).map_err(|message| Error::new(at, message))?)
        }
        "controller" if cursor.peek_token()?.0 == Token::Symbol(")") => Query::Controller,
        "controller" => Query::ControllerOf(argument(cursor, "a cluster name")?.0),
        "mirror-lag" => Query::MirrorLag(argument(cursor, "a topic name")?.0),
        "mirror-duplicates" => Query::MirrorDuplicates(group(cursor)?),
        "mirror-skipped" => Query::MirrorSkipped(group(cursor)?),
        "coordinator" => Query::Coordinator(group(cursor)?),
        "zookeeper-leader" => Query::ZooKeeper(ZooKeeperQuery::Leader),
        "znode" => Query::ZooKeeper(ZooKeeperQuery::Data(path(cursor)?)),
        "znode-version" => Query::ZooKeeper(ZooKeeperQuery::Version(path(cursor)?)),
        "children" => Query::ZooKeeper(ZooKeeperQuery::Children(path(cursor)?)),
        "under-min-isr" => Query::Streams(ExtendedQuery::Brokers(BrokerMetric::UnderMinIsr)),
        "isr-shrinks" => Query::Streams(ExtendedQuery::Brokers(BrokerMetric::IsrShrinks)),
        "isr-expansions" => Query::Streams(ExtendedQuery::Brokers(BrokerMetric::IsrExpansions)),
        "follower-lag" => Query::Streams(ExtendedQuery::Brokers(BrokerMetric::FollowerLag)),
        "pending-faults" => Query::Streams(ExtendedQuery::PendingFaults),
        "refetched" => Query::Streams(ExtendedQuery::Refetched(group(cursor)?)),
        "duplicate-writes" => Query::Streams(ExtendedQuery::DuplicateWrites(argument(cursor, "a topic name")?.0)),
        "unrouted" => Query::Streams(ExtendedQuery::Unrouted(argument(cursor, "a producer name")?.0)),
        "longest-stall" => Query::Streams(ExtendedQuery::LongestStall(argument(cursor, "a producer or a group")?.0)),
        "keyed" => Query::Streams(ExtendedQuery::Keyed(argument(cursor, "a topic name")?.0)),
        "config" => {
            let owner = argument(cursor, "a client or a topic")?.0;
            cursor.expect_symbol(",", "and a config's name")?;
            Query::Streams(ExtendedQuery::Config(owner, argument(cursor, "a config's name")?.0))
        }
        function @ ("partition-of" | "key-of") => {
            let topic = argument(cursor, "a topic name")?.0;
            cursor.expect_symbol(",", "and a value after the topic")?;
            let query = if function == "key-of" { ExtendedQuery::KeyOf } else { ExtendedQuery::PartitionOf };
            Query::Streams(query(topic, argument(cursor, "a record's value")?.0))
        }
        other => Query::Streams(ExtendedQuery::Streams(streams_query(cursor, other, at)?)),
    })
}

fn share_query(cursor: &mut Cursor<'_>, name: &str) -> Result<Query, Error> {
    let group = group(cursor)?;
    let needs_partition = matches!(name, "start-offset" | "deliveries");
    if needs_partition {
        cursor.expect_symbol(",", "and a partition after the group")?;
    }
    let tp = if needs_partition || cursor.take_symbol(",") { Some(partition(cursor)?) } else { None };
    let query = match name {
        "start-offset" => ShareQuery::StartOffset,
        "acquired" => ShareQuery::Acquired,
        "accepted" => ShareQuery::Accepted,
        "archived" => ShareQuery::Archived,
        "redelivered" => ShareQuery::Redelivered,
        _ => ShareQuery::Deliveries(offset(cursor)?),
    };
    Ok(Query::Share(query, group, tp))
}

/// Parses the offset that follows a partition.
fn offset(cursor: &mut Cursor<'_>) -> Result<i64, Error> {
    cursor.expect_symbol(",", "and an offset after the partition")?;
    let (offset, at) = argument(cursor, "an offset")?;
    offset.parse().map_err(|_| Error::new(at, format!("invalid offset `{offset}`: expected a whole number")))
}

fn streams_query(cursor: &mut Cursor<'_>, name: &str, at: Position) -> Result<StreamsQuery, Error> {
    let (application, instance) = ("an application name", "an instance name such as `wc-1`");
    Ok(match name {
        "count" => {
            let application = argument(cursor, application)?.0;
            cursor.expect_symbol(",", "and a key after the application")?;
            StreamsQuery::Count(application, argument(cursor, "a key")?.0)
        }
        "counted" => StreamsQuery::Counted(argument(cursor, application)?.0),
        "overcount" => StreamsQuery::Overcount(argument(cursor, application)?.0),
        "tasks" => StreamsQuery::Tasks(argument(cursor, instance)?.0),
        "standbys" => StreamsQuery::Standbys(argument(cursor, instance)?.0),
        "restored" => StreamsQuery::Restored(argument(cursor, instance)?.0),
        unknown => return Err(unknown_function(unknown, at)),
    })
}

fn unknown_function(name: &str, at: Position) -> Error {
    let names = functions::names();
    let hint = match nearest(name, &names) {
        Some(known) => format!("did you mean `{known}`?"),
        None => format!("the functions are {}", names.join(", ")),
    };
    Error::new(at, format!("unknown function `{name}`; {hint}"))
}

/// Parses one argument as a name, quoted or not.
fn argument(cursor: &mut Cursor<'_>, expected: &str) -> Result<(String, Position), Error> {
    match cursor.token()? {
        (Token::Word(text) | Token::Quoted(text), at) => Ok((text, at)),
        (found, at) => Err(Error::new(at, format!("expected {expected}, found {found}"))),
    }
}

fn group(cursor: &mut Cursor<'_>) -> Result<String, Error> {
    argument(cursor, "a group name").map(|(name, _)| name)
}

/// Parses a znode path.
fn path(cursor: &mut Cursor<'_>) -> Result<String, Error> {
    let (path, at) = argument(cursor, "a path such as `/controller`")?;
    match crate::zookeeper::check_path(&path) {
        Ok(()) => Ok(path),
        Err(reason) => Err(Error::new(at, format!("invalid znode path `{path}`: {reason}"))),
    }
}

/// Parses the name of a Kafka API.
pub(super) fn api(cursor: &mut Cursor<'_>) -> Result<ApiKey, Error> {
    let (name, at) = argument(cursor, "an API such as `Produce`")?;
    let known: Vec<(String, ApiKey)> = all_apis().map(|api| (api_name(api), api)).collect();
    if let Some((_, api)) = known.iter().find(|(known, _)| *known == name) {
        return Ok(*api);
    }
    let names: Vec<&str> = known.iter().map(|(name, _)| name.as_str()).collect();
    let hint = match nearest(&name, &names) {
        Some(known) => format!("did you mean `{known}`?"),
        None => "expected a name such as `Produce`, `Fetch`, or `OffsetCommit`".to_owned(),
    };
    Err(Error::new(at, format!("unknown Kafka API `{name}`; {hint}")))
}

fn partition(cursor: &mut Cursor<'_>) -> Result<TopicPartition, Error> {
    let (text, at) = argument(cursor, "a partition such as `orders-0`")?;
    super::consumers::partition(&text, at)
}

/// Parses an optional `, 2` or `, broker 2`, which selects a replica.
fn replica(cursor: &mut Cursor<'_>) -> Result<Option<i32>, Error> {
    if !cursor.take_symbol(",") {
        return Ok(None);
    }
    cursor.take_keyword("broker");
    let (text, at) = argument(cursor, "a broker ID")?;
    match text.parse() {
        Ok(id) => Ok(Some(id)),
        Err(_) => Err(Error::new(at, format!("invalid broker ID `{text}`: expected a whole number"))),
    }
}

/// Parses the argument of `state(`, which is a host or a group.
fn state(cursor: &mut Cursor<'_>) -> Result<Query, Error> {
    let mut ahead = *cursor;
    if let (Token::Word(word), _) = ahead.token()? {
        let is_kind = ["broker", "controller", "zookeeper", "producer", "consumer", "client", "copier", "program"]
            .contains(&word.as_str());
        let is_kind = is_kind || ApplicationKind::of_process_word(&word).is_some();
        let next_token = ahead.peek_token()?.0;
        if word == REGISTRY
            || next_token == Token::Symbol("(")
            || is_kind && matches!(next_token, Token::Word(_) | Token::Quoted(_))
        {
            return node(cursor).map(|located| Query::NodeState(Box::new(located.node)));
        }
    }
    group(cursor).map(Query::GroupState)
}

const HOST_EXAMPLES: &str = "try `broker 2`, `controller 101`, `zookeeper 1`, `producer p1`, `consumer c1`, \
 `client ID`, `copier c1`, `program app`, `registry`, `outside`, `leader(orders-0)`, `coordinator(g)`, \
 `controller()`, or `zookeeper-leader()`";

/// Parses a host reference: a kind and a name, or a function that returns a host.
pub(super) fn node(cursor: &mut Cursor<'_>) -> Result<LocatedNode, Error> {
    let start = *cursor;
    let (token, at) = cursor.token()?;
    let Token::Word(word) = token else {
        return Err(Error::new(at, format!("expected a host, found {token}: {HOST_EXAMPLES}")));
    };
    if cursor.peek_token()?.0 == Token::Symbol("(") {
        // Check the name before parsing the call. These functions don't take a host argument, so host references can't
        // nest.
        if !["leader", "coordinator", "controller", "zookeeper-leader"].contains(&word.as_str()) {
            return Err(Error::new(at, format!("expected a host, but `{word}` doesn't return one: {HOST_EXAMPLES}")));
        }
        *cursor = start;
        return primary(cursor, 0).map(|function| LocatedNode { node: Node::Found(function), at });
    }
    let (node, at) = match word.as_str() {
        "broker" => with_position(node_id(cursor, "broker")?, Node::Broker),
        "controller" => with_position(node_id(cursor, "controller")?, Node::Controller),
        "zookeeper" => with_position(node_id(cursor, "ZooKeeper server")?, Node::ZooKeeper),
        "producer" => with_position(argument(cursor, "a producer name")?, Node::Producer),
        "consumer" => with_position(argument(cursor, "a consumer name")?, Node::Consumer),
        // `Node` is released, so it has no variant for real clients. Their IDs are accepted after `consumer` too.
        "client" => with_position(argument(cursor, "a real client's client.id")?, Node::Consumer),
        "copier" => with_position(argument(cursor, "a copier name")?, Node::Copier),
        "program" => with_position(argument(cursor, "a program name")?, Node::Program),
        "registry" => (Node::Registry, at),
        "outside" => (Node::Outside, at),
        _ => {
            let unknown = || Error::new(at, format!("expected a host, found `{word}`: {HOST_EXAMPLES}"));
            let kind = ApplicationKind::of_process_word(&word).ok_or_else(unknown)?;
            let (name, at) = argument(cursor, &format!("the {word} name"))?;
            (Node::Process(kind, name), at)
        }
    };
    Ok(LocatedNode { node, at })
}

fn with_position<T>((name, at): (T, Position), node: fn(T) -> Node) -> (Node, Position) {
    (node(name), at)
}

fn node_id(cursor: &mut Cursor<'_>, kind: &str) -> Result<(i32, Position), Error> {
    let (text, at) = argument(cursor, &format!("a {kind} ID"))?;
    let id =
        text.parse().map_err(|_| Error::new(at, format!("invalid {kind} ID `{text}`: expected a whole number")))?;
    Ok((id, at))
}
