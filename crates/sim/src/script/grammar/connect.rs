//! Parses `worker`, `sql`, and `feed`, which set up Kafka Connect workers and the data that their connectors read.

use super::{flags, workload};
use crate::base::SimDuration;
use crate::connect::{Feed, FeedTarget, Sql, WorkerConfig};
use crate::script::ast::Statement;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::sim::{Command, ConnectCommand};

/// The minimum interval between a feed's lines or rows.
const MIN_FEED_INTERVAL: SimDuration = SimDuration::from_millis(1);

fn change(command: ConnectCommand) -> Statement {
    Statement::Change(Command::Connect(command))
}

/// `worker NAME [--port 8083] [--set KEY=VALUE]…`.
pub(super) fn worker(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = flags::name(cursor.expect_word("a worker name")?, "worker name")?;
    let (mut port, mut config) = (None, WorkerConfig::default());
    while let Some(flag) = flags::next(cursor, "worker", &["--port", "--set"])? {
        let flag_name = flag.name.clone();
        if flag_name.text == "--port" {
            flags::set_once(&mut port, flags::number(&flag.value(cursor, "a port")?, 1, 65_535)? as u16, &flag_name)?;
        } else {
            let (key, value) = flags::key_value(&flag.value(cursor, "KEY=VALUE")?)?;
            config.set(&key, &value.text).map_err(|reason| value.error(reason))?;
        }
    }
    config.validate().map_err(|reason| verb.error(reason))?;
    Ok(change(ConnectCommand::Worker { name, port, config }))
}

/// `sql "STATEMENT"`.
pub(super) fn sql(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let text = cursor.expect_word("a SQL statement in double quotes, such as \"SELECT * FROM orders\"")?;
    cursor.expect_end("the `sql` command (put the whole statement in double quotes)")?;
    Ok(change(ConnectCommand::Sql(Sql::parse(&text.text).map_err(|reason| text.error(reason))?)))
}

/// `feed file PATH --rate 5/s [--line TEXT]` or `feed table NAME --rate 5/s`. Either one also accepts `--stop`.
pub(super) fn feed(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let kind = cursor.expect_word("`file` or `table`")?;
    let known: &[&str] = match kind.text.as_str() {
        "file" => &["--rate", "--stop", "--line"],
        "table" => &["--rate", "--stop"],
        other => return Err(kind.error(format!("expected `file` or `table`, found `{other}`"))),
    };
    let name = cursor.expect_word(&format!("a {} name", kind.text))?.text;
    let (mut interval, mut line) = (None, None);
    while let Some(flag) = flags::next(cursor, "feed", known)? {
        let flag_name = flag.name.clone();
        match flag_name.text.as_str() {
            "--line" => flags::set_once(
                &mut line,
                flag.value(cursor, "a line of text (use {n} for the line number)")?.text,
                &flag_name,
            )?,
            "--stop" => interval = Some(flag.expect_no_value().map(|()| None)?),
            _ => match workload::rate(&flag.value(cursor, "a rate such as `5/s`")?)? {
                rate if rate < MIN_FEED_INTERVAL => {
                    return Err(flag_name.error("invalid rate: a feed can write at most 1000/s"));
                }
                rate => interval = Some(Some(rate)),
            },
        }
    }
    let missing = || Error::new(cursor.position(), "missing flag: expected `--rate 5/s` or `--stop`");
    let interval = interval.ok_or_else(missing)?;
    let target = match kind.text.as_str() {
        "file" => FeedTarget::File { path: name, line: line.unwrap_or_else(|| "{\"n\":{n}}".into()) },
        _ => FeedTarget::Table(name),
    };
    Ok(change(ConnectCommand::Feed(Feed { target, interval })))
}
