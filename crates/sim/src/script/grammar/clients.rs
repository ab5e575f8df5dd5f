//! Parses the producer commands (`producer`, `send`, `begin`, `abort`, `send-offsets`, and `flush`), plus `close` and
//! `restart` for any client.

use super::flags::{self, Flag};
use super::{consumers, copiers, listeners, workload};
use crate::client::{ProducerChanges, ProducerSettings};
use crate::script::ast::Statement;
use crate::script::cursor::{Cursor, Word};
use crate::script::date;
use crate::script::error::Error;
use crate::sim::{Command, Restart};
use crate::tools::ToolInput;

const PRODUCER_FLAGS: [&str; 10] = [
    "--topic",
    "--rate",
    "--burst",
    "--keys",
    "--value-size",
    "--compression-type",
    "--command-property",
    "--producer-property",
    "--in",
    "--cluster",
];

/// The parsed flags of a `producer` command.
#[derive(Default)]
pub(super) struct ProducerFlags {
    pub(super) changes: ProducerChanges,
    compression: Option<()>,
    /// The default config, with only this line's properties applied.
    config: ProducerSettings,
    /// The first flag that describes the records for `--rate` or `--burst` to send.
    workload_flag: Option<Word>,
}

/// `producer NAME --topic T [--rate 5/s] …`.
pub(super) fn producer(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = flags::name(cursor.expect_word("a producer name")?, "producer name")?;
    let parsed = ProducerFlags::parse("producer", cursor)?;
    let mut changes = parsed.changes;
    let config = ProducerSettings::default().with_changes(&changes).map_err(|error| verb.error(error.to_string()))?;
    let topic = changes.topic.take().ok_or_else(|| missing_topic(cursor))?;
    let flag = parsed.workload_flag.as_ref().unwrap_or(verb);
    let workload = changes.workload(None).map_err(|error| flag.error(error.to_string()))?;
    Ok(Statement::Change(Command::Producer { name, topic, config: Box::new(config), workload }))
}

fn missing_topic(cursor: &mut Cursor<'_>) -> Error {
    Error::new(cursor.position(), "missing flag: expected `--topic NAME`")
}

/// Returns `true` if the next word names a kind of client rather than a node.
pub(super) fn is_client_next(mut cursor: Cursor<'_>) -> bool {
    cursor.word().is_none_or(|word| matches!(word.text.as_str(), "producer" | "consumer" | "copier"))
}

pub(super) fn producer_changes(command: &str, cursor: &mut Cursor<'_>) -> Result<ProducerChanges, Error> {
    Ok(ProducerFlags::parse(command, cursor)?.changes)
}

/// Parses `restart producer NAME …`, or the same for a consumer or copier. The flags are changes to apply.
pub(super) fn restart(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let kind = cursor.expect_word("a node or a client, such as `broker 2` or `producer p1`")?;
    let restart = match kind.text.as_str() {
        "producer" => {
            let name = flags::name(cursor.expect_word("a producer name")?, "producer name")?;
            Restart::Producer(name, producer_changes("restart producer", cursor)?)
        }
        "copier" => {
            let name = flags::name(cursor.expect_word("a copier name")?, "copier name")?;
            Restart::Copier(name, copiers::changes("restart copier", cursor)?)
        }
        _ => {
            let name = flags::name(cursor.expect_word("a consumer name")?, "consumer name")?;
            Restart::Consumer(name, consumers::changes("restart consumer", &kind, cursor)?)
        }
    };
    Ok(Statement::Change(Command::Restart(restart)))
}

impl ProducerFlags {
    fn parse(verb: &str, cursor: &mut Cursor<'_>) -> Result<Self, Error> {
        let mut parsed = Self::default();
        while let Some(flag) = flags::next(cursor, verb, &PRODUCER_FLAGS)? {
            parsed.apply_flag(flag, cursor)?;
        }
        Ok(parsed)
    }

    pub(super) fn apply_flag(&mut self, flag: Flag, cursor: &mut Cursor<'_>) -> Result<(), Error> {
        let name = flag.name.clone();
        let changes = &mut self.changes;
        match name.text.as_str() {
            "--topic" => flags::set_once(&mut changes.topic, flag.value(cursor, "a topic name")?.text, &name),
            "--cluster" => flags::set_once(&mut changes.cluster, flag.value(cursor, "a cluster name")?.text, &name),
            "--in" => flags::set_once(&mut changes.is_in_docker, listeners::is_in_docker(flag, cursor)?, &name),
            "--rate" => {
                let rate = workload::rate(&flag.value(cursor, "a rate such as `5/s`")?)?;
                flags::set_once(&mut changes.interval, rate, &name)
            }
            "--burst" => {
                let burst = workload::burst(&flag.value(cursor, "a burst such as `100/5s`")?)?;
                flags::set_once(&mut changes.burst, burst, &name)
            }
            "--keys" => {
                self.workload_flag.get_or_insert(name.clone());
                let keys = workload::keys(&flag.value(cursor, "`none` or `uniform:10`")?)?;
                flags::set_once(&mut changes.keys, keys, &name)
            }
            "--value-size" => {
                self.workload_flag.get_or_insert(name.clone());
                let size = workload::value_size(&flag.value(cursor, "a number of bytes")?)?;
                flags::set_once(&mut changes.value_size, size, &name)
            }
            "--compression-type" => {
                let value = flag.value(cursor, "a codec such as `lz4`")?;
                flags::set_once(&mut self.compression, (), &name)?;
                self.set_property("compression.type".to_owned(), &value)
            }
            _ => {
                let (key, value) = flags::key_value(&flag.value(cursor, "KEY=VALUE")?)?;
                self.set_property(key, &value)
            }
        }
    }

    pub(super) fn set_property(&mut self, key: String, value: &Word) -> Result<(), Error> {
        self.config.set(&key, &value.text).map_err(|error| value.error(error.to_string()))?;
        self.changes.properties.push((key, value.text.clone()));
        Ok(())
    }
}

/// The arguments of `send`, for error messages.
const SEND_ARGUMENTS: &str = "key=K, value=V, partition=N, topic=T, timestamp=T, or header NAME=VALUE";

/// `send NAME [key=K] [value=V] [partition=N] [topic=T] [timestamp=T] [header NAME=VALUE]…`.
pub(super) fn send(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let producer = flags::name(cursor.expect_word("a producer name")?, "producer name")?;
    let (mut key, mut value, mut partition, mut topic, mut timestamp_ms) = (None, None, None, None, None);
    let mut headers = Vec::new();
    while let Some(word) = cursor.word() {
        if word.text == "header" {
            let (name, value) = flags::key_value(&cursor.expect_word("NAME=VALUE after `header`")?)?;
            headers.push((name, value.text));
            continue;
        }
        let (name, argument) = flags::key_value(&word)
            .map_err(|_| word.error(format!("invalid `send` argument `{}`: expected {SEND_ARGUMENTS}", word.text)))?;
        let name = Word { text: name, at: word.at };
        match name.text.as_str() {
            "key" => flags::set_once(&mut key, argument.text, &name)?,
            "value" => flags::set_once(&mut value, argument.text, &name)?,
            "partition" => {
                flags::set_once(&mut partition, flags::number(&argument, 0, i64::from(i32::MAX))? as i32, &name)?
            }
            "topic" => flags::set_once(&mut topic, argument.text, &name)?,
            "timestamp" => flags::set_once(&mut timestamp_ms, timestamp(&argument)?, &name)?,
            other => return Err(name.error(format!("unknown `send` argument `{other}=`: expected {SEND_ARGUMENTS}"))),
        }
    }
    Ok(Statement::Change(Command::Send { producer, key, value, partition, topic, timestamp_ms, headers }))
}

/// Parses a date, or milliseconds since the Unix epoch. Negative values pass through so that the producer can reject
/// them, as Kafka's does.
fn timestamp(word: &Word) -> Result<i64, Error> {
    let message = || {
        let text = &word.text;
        format!(
            "invalid timestamp `{text}`: expected a date such as `2026-01-01T00:00:00Z`, or milliseconds since 1970"
        )
    };
    let parsed = date::parse_utc(&word.text).or_else(|| word.text.parse().ok());
    parsed.ok_or_else(|| word.error(message()))
}

/// `begin NAME`.
pub(super) fn begin(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let producer = flags::name(cursor.expect_word("a producer name")?, "producer name")?;
    cursor.expect_end("the `begin` command")?;
    Ok(Statement::Change(Command::BeginTransaction { producer }))
}

/// `abort NAME`.
pub(super) fn abort(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let producer = flags::name(cursor.expect_word("a producer name")?, "producer name")?;
    cursor.expect_end("the `abort` command")?;
    Ok(Statement::Change(Command::AbortTransaction { producer }))
}

/// `send-offsets NAME GROUP orders-0=5 …`.
pub(super) fn send_offsets(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let producer = flags::name(cursor.expect_word("a producer name")?, "producer name")?;
    let group = cursor.expect_word("a group name")?.text;
    let mut offsets = Vec::new();
    let mut next = Some(cursor.expect_word("PARTITION=OFFSET, such as `orders-0=5`")?);
    while let Some(word) = next {
        let (tp, offset) = flags::key_value(&word)?;
        offsets.push((consumers::partition(&tp, word.at)?, flags::number(&offset, 0, i64::MAX)?));
        next = cursor.word();
    }
    Ok(Statement::Change(Command::SendOffsets { producer, group, offsets }))
}

/// `flush NAME`.
pub(super) fn flush(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let producer = flags::name(cursor.expect_word("a producer name")?, "producer name")?;
    cursor.expect_end("the `flush` command")?;
    Ok(Statement::Change(Command::Flush { producer }))
}

/// Parses `input TEXT` or `input --end`. Everything after the first space is taken literally.
pub(super) fn input(cursor: &mut Cursor<'_>) -> Statement {
    cursor.skip(1);
    let text = cursor.raw_rest();
    Statement::Input(if text.trim() == "--end" { ToolInput::End } else { ToolInput::Line(text) })
}

/// `close NAME`.
pub(super) fn close(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let client = flags::name(cursor.expect_word("a client name")?, "client name")?;
    cursor.expect_end("the `close` command")?;
    Ok(Statement::Change(Command::Close { client }))
}
