//! Parses the commands that affect several hosts: `consumer --count`, `restart group`, `clone`, `override`, `tune`,
//! `scale group`, `rollback`, `settle`, and faults in a rack.

use super::{faults, flags, parse_duration};
use crate::base::SimDuration;
use crate::client::{ConsumerChanges, ProducerChanges};
use crate::script::ast::{Line, RollbackTarget, Statement};
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::script::overrides::Override;
use crate::script::source::quoted;
use crate::sim::{Command, RackFault, Tuning};

const MAX_CONSUMERS: i64 = 1_000;

/// The most bytes for all the lines that `--count` generates in one script.
const MAX_EXPANSION_BYTES: usize = 64 << 20;

/// The approximate bytes for a parsed `consumer` line, on top of its text.
const PARSED_LINE_BYTES: usize = 1_000;

/// The size of the lines that `--count` has generated so far.
#[derive(Default)]
pub(super) struct Expansion(usize);

impl Expansion {
    /// Adds the lines that `line` stands for, if any.
    pub(super) fn add(&mut self, line: &Line) -> Result<(), Error> {
        match &line.kind {
            Statement::Several(lines) => lines.iter().try_for_each(|line| self.add_generated(line)),
            Statement::At { then, .. } => self.add(then),
            _ => Ok(()),
        }
    }

    fn add_generated(&mut self, line: &Line) -> Result<(), Error> {
        self.0 += PARSED_LINE_BYTES + line.text.len();
        if self.0 > MAX_EXPANSION_BYTES {
            return Err(Error::new(
                line.at,
                format!("cannot expand `--count` past {} MiB: use fewer consumers", MAX_EXPANSION_BYTES >> 20),
            ));
        }
        Ok(())
    }
}

/// Parses a command's arguments. Returns `None` if the command isn't one of these.
pub(super) fn command(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Option<Statement>, Error> {
    let mut ahead = *cursor;
    let statement = match verb.text.as_str() {
        "roll" => Some(super::roll::command(&mut ahead)?),
        "settle" => Some(settle(&mut ahead)?),
        "override" => Some(Statement::Override(client_changes(verb, &mut ahead)?.into())),
        "tune" => Some(Statement::Tune(tuning(verb, &mut ahead)?)),
        "clone" => Some(clone_consumer(&mut ahead)?),
        "restart" if ahead.take_word("--force").is_some() => {
            let name = ahead.expect_word("a client name")?.text;
            ahead.expect_end("the `restart` command")?;
            Some(Statement::ForceRestart(name))
        }
        "rollback" => Some(rollback(&mut ahead)?),
        "scale" if ahead.take_word("group").is_some() => {
            let group = ahead.expect_word("a group name")?.text;
            let size = flags::number(&ahead.expect_word("a number of consumers")?, 0, MAX_CONSUMERS)?;
            ahead.expect_end("the `scale` command")?;
            Some(Statement::ScaleGroup(group, size as usize))
        }
        "consumer" => consumers(verb, &mut ahead)?,
        "restart" if ahead.take_word("group").is_some() => {
            let group = ahead.expect_word("a group name")?.text;
            let flags = ahead.rest();
            let changes = Box::new(super::consumers::changes("restart group", verb, &mut ahead)?);
            Some(Statement::RestartGroup { group, flags, changes })
        }
        _ => rack(verb, &mut ahead)?,
    };
    if statement.is_some() {
        *cursor = ahead;
    }
    Ok(statement)
}

/// `rollback group|consumer|producer NAME`.
fn rollback(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let kind = cursor.expect_word("`producer`, `consumer`, or `group`")?;
    let target = match kind.text.as_str() {
        "producer" => RollbackTarget::Producer,
        "consumer" => RollbackTarget::Consumer,
        "group" => RollbackTarget::Group,
        other => return Err(kind.error(format!("expected `producer`, `consumer`, or `group`, found `{other}`"))),
    };
    let name = cursor.expect_word("a name")?.text;
    cursor.expect_end("the `rollback` command")?;
    Ok(Statement::RollBack(target, name))
}

/// `clone consumer NAME NEW`.
fn clone_consumer(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let kind = cursor.expect_word("`consumer` and two names, such as `clone consumer c1 c2`")?;
    if kind.text != "consumer" {
        return Err(kind.error(format!("expected `consumer`, found `{}`", kind.text)));
    }
    let original = cursor.expect_word("a consumer name")?.text;
    let name = flags::name(cursor.expect_word("a name for the new consumer")?, "consumer name")?;
    cursor.expect_end("the `clone` command")?;
    Ok(Statement::CloneConsumer { original, name })
}

/// `producer|consumer|group NAME …`, with the flags of `restart`.
fn client_changes(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Override, Error> {
    let kind = cursor.expect_word("`producer`, `consumer`, or `group`")?;
    let name = cursor.expect_word("a name")?.text;
    Ok(match kind.text.as_str() {
        "producer" => Override::Producer(name, super::clients::producer_changes(&verb.text, cursor)?),
        "consumer" => Override::Consumer(name, super::consumers::changes(&verb.text, verb, cursor)?),
        "group" => Override::Group(name, super::consumers::changes(&verb.text, verb, cursor)?),
        other => return Err(kind.error(format!("expected `producer`, `consumer`, or `group`, found `{other}`"))),
    })
}

/// `tune producer NAME --rate RATE`, or `tune consumer|group NAME --work DURATION`.
fn tuning(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Tuning, Error> {
    let changes = client_changes(verb, cursor)?;
    let is_group = matches!(changes, Override::Group(..));

    let tuning = match changes {
        Override::Producer(producer, changes) => {
            let only_rate = ProducerChanges { interval: changes.interval, ..ProducerChanges::default() };
            changes.interval.filter(|_| changes == only_rate).map(|interval| Tuning::Rate { producer, interval })
        }
        Override::Consumer(name, changes) | Override::Group(name, changes) => {
            let (work, spread) = (changes.work, changes.work_spread);
            let only_work = ConsumerChanges { work, work_spread: spread, ..ConsumerChanges::default() };
            work.filter(|_| changes == only_work).map(|work| Tuning::Work { name, is_group, work, spread })
        }
    };
    let expected = "expected only `--rate` for a producer, or only `--work` for a consumer or a group";
    tuning.ok_or_else(|| verb.error(format!("{expected}: use `restart` to change any other setting")))
}

/// `consumer NAME --count N …`, which stands for one `consumer` line each for `NAME-1` to `NAME-N`.
fn consumers(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Option<Statement>, Error> {
    let (mut count, mut words) = (None, Vec::new());
    while let Some(word) = cursor.word() {
        let number = match word.text.split_once('=') {
            Some(("--count", _)) => flags::key_value(&word)?.1,
            None if word.text == "--count" => cursor.expect_word("a number of consumers after `--count`")?,
            _ => {
                words.push(word.text);
                continue;
            }
        };
        flags::set_once(&mut count, flags::number(&number, 0, MAX_CONSUMERS)?, &word)?;
    }
    let (Some(count), Some((name, rest))) = (count, words.split_first()) else { return Ok(None) };
    let mut lines = Vec::new();
    let mut expansion = Expansion::default();
    // Check the flags even if there are no consumers to start.
    for n in 1..=count.max(1) {
        let mut text = format!("consumer {}", quoted(&format!("{name}-{n}")));
        for word in rest.iter() {
            text += &format!(" {}", quoted(&word.replace("{n}", &n.to_string())));
        }
        let line = Line { at: verb.at, ..Line::parse(&text).map_err(|error| verb.error(error.message))? };
        expansion.add_generated(&line)?;
        lines.push(line);
    }
    lines.truncate(count as usize);
    Ok(Some(Statement::Several(lines)))
}

/// `crash rack a`, `slow link rack a --latency 50ms`, and so on.
fn rack(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Option<Statement>, Error> {
    let fault = match verb.text.as_str() {
        "crash" => Some(RackFault::Crash),
        "power-loss" => Some(RackFault::PowerLoss),
        "stop" => Some(RackFault::Stop),
        "start" => Some(RackFault::Start),
        "restart" => Some(RackFault::Restart),
        "pause" => Some(RackFault::Pause),
        "resume" => Some(RackFault::Resume),
        "cut" => Some(RackFault::Cut),
        "heal" => Some(RackFault::Heal),
        "slow" if cursor.take_word("link").is_some() => None,
        _ => return Ok(None),
    };
    if cursor.take_word("rack").is_none() {
        return Ok(None);
    }
    let name = cursor.expect_word("a rack name")?.text;
    let fault = match fault {
        Some(fault) => fault,
        None => RackFault::LimitLink(faults::link_limits(cursor)?),
    };
    cursor.expect_end(&format!("the `{}` command", verb.text))?;
    Ok(Some(Statement::Change(Command::Rack(name, fault))))
}

/// `settle [--within 10m] [--jitter 5s]…`.
fn settle(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let (mut within, mut jitter) = (None, SimDuration::ZERO);
    while let Some(flag) = flags::next(cursor, "settle", &["--within", "--jitter"])? {
        let name = flag.name.clone();
        let duration = parse_duration(&flag.value(cursor, "a duration")?)?;
        match name.text.as_str() {
            "--within" => flags::set_once(&mut within, duration, &name)?,
            _ => jitter = jitter.max(duration),
        }
    }
    Ok(Statement::Settle { within: within.unwrap_or(SimDuration::from_secs(600)), jitter })
}
