//! Parses the consumer commands: `consumer`, `poll`, `commit`, `seek`, `busy`, `unsubscribe`, and the per-partition
//! forms of `pause` and `resume`.

use super::flags::{self, Flag};
use super::{listeners, parse_duration};
use crate::base::{SimDuration, TopicPartition};
use crate::client::{
    Call, Commits, ConfigError, ConsumerChanges, ConsumerSettings, OnClose, OnFailure, PlannedCrash, Reads, SeekTo,
    compile_pattern,
};
use crate::script::ast::Statement;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::{Error, Position};
use crate::sim::Command;

const FLAGS: [&str; 24] = [
    "--topic",
    "--include",
    "--assign",
    "--group",
    "--work",
    "--commit",
    "--manual",
    "--poison",
    "--dies",
    "--on-close",
    "--hand-off",
    "--no-hand-off",
    "--fail-on",
    "--fail-times",
    "--on-failure",
    "--command-property",
    "--consumer-property",
    "--in",
    "--cluster",
    "--assign-cost",
    "--revoke-cost",
    "--share",
    "--no-share",
    "--renew",
];

const DEFAULT_POLL_TIMEOUT: SimDuration = SimDuration::from_secs(1);

/// The parsed flags of a `consumer` command.
#[derive(Default)]
pub(super) struct ConsumerFlags {
    pub(super) changes: ConsumerChanges,
    topics: Option<Vec<String>>,
    pattern: Option<String>,
    partitions: Option<Vec<TopicPartition>>,
    manual: Option<()>,
    /// The default config, with only this line's properties applied.
    config: ConsumerSettings,
}

/// `consumer NAME --topic T [--group G] [--work 20ms] …`.
pub(super) fn consumer(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = flags::name(cursor.expect_word("a consumer name")?, "consumer name")?;
    let changes = changes("consumer", verb, cursor)?;
    if changes.reads.is_none() {
        let message = "missing flag: expected `--topic NAME`";
        return Err(Error::new(cursor.position(), message));
    }
    let to_error = |error: ConfigError| verb.error(error.to_string());
    let config = ConsumerSettings::default().with_changes(&changes).map_err(to_error)?;
    let reads = changes.reads(None, &config).map_err(to_error)?.expect("`changes.reads` was checked above");
    Ok(Statement::Change(Command::Consumer { name, reads, config: Box::new(config) }))
}

/// Parses a consumer's flags.
pub(super) fn changes(command: &str, verb: &Word, cursor: &mut Cursor<'_>) -> Result<ConsumerChanges, Error> {
    let mut parsed = ConsumerFlags::default();
    while let Some(flag) = flags::next(cursor, command, &FLAGS)? {
        parsed.apply_flag(flag, cursor)?;
    }
    let reads = match (parsed.topics, parsed.pattern, parsed.partitions) {
        (None, None, None) => None,
        (Some(topics), None, None) => Some(Reads::All(topics)),
        (None, Some(pattern), None) => Some(Reads::Pattern(pattern)),
        (None, None, Some(partitions)) => Some(Reads::Partitions(partitions)),
        _ => return Err(verb.error("cannot combine `--topic`, `--include`, and `--assign`: use only one of them")),
    };
    Ok(ConsumerChanges { reads, by_hand: parsed.manual.is_some(), ..parsed.changes })
}

impl ConsumerFlags {
    pub(super) fn apply_flag(&mut self, flag: Flag, cursor: &mut Cursor<'_>) -> Result<(), Error> {
        let name = flag.name.clone();
        let changes = &mut self.changes;
        match name.text.as_str() {
            "--topic" => {
                let names = flag.value(cursor, "a topic name")?.text;
                let names = names.split(',').map(|name| name.trim().to_owned()).collect();
                flags::set_once(&mut self.topics, names, &name)
            }
            "--include" => {
                let pattern = flag.value(cursor, "a topic name pattern")?;
                compile_pattern(&pattern.text).map_err(|error| pattern.error(format!("invalid pattern: {error}")))?;
                flags::set_once(&mut self.pattern, pattern.text, &name)
            }
            "--assign" => {
                let list = flag.value(cursor, "partitions such as `orders-0,orders-1`")?;
                let partitions = list.text.split(',').map(|text| partition(text, list.at)).collect::<Result<_, _>>()?;
                flags::set_once(&mut self.partitions, partitions, &name)
            }
            "--cluster" => flags::set_once(&mut changes.cluster, flag.value(cursor, "a cluster name")?.text, &name),
            "--in" => flags::set_once(&mut changes.is_in_docker, listeners::is_in_docker(flag, cursor)?, &name),
            "--group" => flags::set_once(&mut changes.group, flag.value(cursor, "a group name")?.text, &name),
            "--work" => {
                let (min, max) = duration_range(&flag.value(cursor, "a duration")?)?;
                changes.work_spread = max.saturating_sub(min);
                flags::set_once(&mut changes.work, min, &name)
            }
            "--assign-cost" | "--revoke-cost" => {
                let cost =
                    if name.text == "--assign-cost" { &mut changes.assign_cost } else { &mut changes.revoke_cost };
                flags::set_once(cost, parse_duration(&flag.value(cursor, "a duration")?)?, &name)
            }
            "--commit" => {
                flags::set_once(&mut changes.commits, commit_mode(&flag.value(cursor, COMMIT_MODES)?)?, &name)
            }
            "--manual" => flag.expect_no_value().and_then(|()| flags::set_once(&mut self.manual, (), &name)),
            "--poison" => flags::set_once(&mut changes.poison, flag.value(cursor, "a record value")?.text, &name),
            "--dies" => flags::set_once(&mut changes.dies, planned_crash(&flag.value(cursor, CRASH_POINTS)?)?, &name),
            "--on-close" => {
                flags::set_once(&mut changes.on_close, on_close(&flag.value(cursor, ON_CLOSE_MODES)?)?, &name)
            }
            "--hand-off" | "--no-hand-off" => flag
                .expect_no_value()
                .and_then(|()| flags::set_once(&mut changes.hands_off, name.text == "--hand-off", &name)),
            "--share" | "--no-share" => {
                flag.expect_no_value().and_then(|()| flags::set_once(&mut changes.share, name.text == "--share", &name))
            }
            "--renew" => {
                flags::set_once(&mut changes.renew, parse_duration(&flag.value(cursor, "a duration")?)?, &name)
            }
            "--fail-on" => flags::set_once(&mut changes.fail_on, flag.value(cursor, "a record value")?.text, &name),
            "--fail-times" => {
                let times = flags::number(&flag.value(cursor, "a number of attempts")?, 0, i64::MAX)?;
                flags::set_once(&mut changes.fail_times, times as u64, &name)
            }
            "--on-failure" => {
                flags::set_once(&mut changes.on_failure, on_failure(&flag.value(cursor, ON_FAILURE_MODES)?)?, &name)
            }
            _ => {
                let (key, value) = flags::key_value(&flag.value(cursor, "KEY=VALUE")?)?;
                self.config.set(&key, &value.text).map_err(|error| value.error(error.to_string()))?;
                changes.properties.push((key, value.text));
                Ok(())
            }
        }
    }
}

const COMMIT_MODES: &str = "`sync`, `async`, `each`, `first`, or `never`";
const CRASH_POINTS: &str = "`before-commit:N` or `after-commit:N`";
const ON_CLOSE_MODES: &str = "`finish` or `drop`";
const ON_FAILURE_MODES: &str = "`retry`, `skip`, `forward:TOPIC`, `divert:TOPIC`, `release`, or `reject`";

/// Parses a duration such as `20ms`, or a range such as `5ms-50ms`.
fn duration_range(word: &Word) -> Result<(SimDuration, SimDuration), Error> {
    let Some((min, max)) = word.text.split_once('-').filter(|(min, _)| !min.is_empty()) else {
        return parse_duration(word).map(|duration| (duration, duration));
    };
    let range = min.parse().ok().zip(max.parse().ok()).filter(|(min, max)| min <= max);
    range
        .ok_or_else(|| word.error(format!("invalid range `{}`: expected two durations, such as `5ms-50ms`", word.text)))
}

fn on_failure(word: &Word) -> Result<OnFailure, Error> {
    match (word.text.as_str(), word.text.split_once(':').filter(|(_, topic)| !topic.is_empty())) {
        ("retry", _) => Ok(OnFailure::Retry),
        ("skip", _) => Ok(OnFailure::Skip),
        ("release", _) => Ok(OnFailure::Release),
        ("reject", _) => Ok(OnFailure::Reject),
        (_, Some(("forward", topic))) => Ok(OnFailure::Forward(topic.into())),
        (_, Some(("divert", topic))) => Ok(OnFailure::Divert(topic.into())),
        (other, _) => Err(word.error(format!("unknown `--on-failure` mode `{other}`: expected {ON_FAILURE_MODES}"))),
    }
}

fn on_close(word: &Word) -> Result<OnClose, Error> {
    match word.text.as_str() {
        "finish" => Ok(OnClose::Finish),
        "drop" => Ok(OnClose::Drop),
        other => Err(word.error(format!("unknown `--on-close` mode `{other}`: expected {ON_CLOSE_MODES}"))),
    }
}

fn commit_mode(word: &Word) -> Result<Commits, Error> {
    Ok(match word.text.as_str() {
        "sync" => Commits::Sync,
        "async" => Commits::Async,
        "each" => Commits::Each,
        "first" => Commits::First,
        "never" => Commits::Never,
        other => return Err(word.error(format!("unknown commit mode `{other}`: expected {COMMIT_MODES}"))),
    })
}

fn planned_crash(word: &Word) -> Result<PlannedCrash, Error> {
    let parts = word.text.split_once(':').and_then(|(when, record)| Some((when, record.parse::<u64>().ok()?)));
    match parts {
        Some(("before-commit", record)) if record > 0 => Ok(PlannedCrash { before: true, record }),
        Some(("after-commit", record)) if record > 0 => Ok(PlannedCrash { before: false, record }),
        _ => Err(word
            .error(format!("invalid `--dies` value `{}`: expected {CRASH_POINTS}, where N is at least 1", word.text))),
    }
}

/// Parses a partition in Kafka's `topic-index` notation.
pub(super) fn partition(text: &str, at: Position) -> Result<TopicPartition, Error> {
    let split = text.trim().rsplit_once('-').and_then(|(topic, index)| Some((topic, index.parse::<i32>().ok()?)));
    match split {
        Some((topic, index)) if !topic.is_empty() && index >= 0 => Ok(TopicPartition::new(topic, index)),
        _ => Err(Error::new(
            at,
            format!("invalid partition `{text}`: expected a topic, a dash, and a number, such as `orders-0`"),
        )),
    }
}

fn consumer_name(cursor: &mut Cursor<'_>) -> Result<String, Error> {
    flags::name(cursor.expect_word("a consumer name")?, "consumer name")
}

fn call(consumer: String, call: Call) -> Statement {
    Statement::Change(Command::Call { consumer, call })
}

/// `poll NAME [5s]`: makes a manual consumer poll once.
pub(super) fn poll(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = consumer_name(cursor)?;
    let timeout = cursor.word().map_or(Ok(DEFAULT_POLL_TIMEOUT), |word| parse_duration(&word))?;
    cursor.expect_end("the `poll` command")?;
    Ok(call(name, Call::Poll(timeout)))
}

/// `commit NAME [async]`: commits a consumer's offsets or a producer's transaction.
pub(super) fn commit(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = consumer_name(cursor)?;
    let is_async = match cursor.word() {
        None => false,
        Some(word) if word.text == "async" => true,
        Some(word) => {
            return Err(
                word.error(format!("expected `async` or the end of the `commit` command, found `{}`", word.text))
            );
        }
    };
    cursor.expect_end("the `commit` command")?;
    Ok(call(name, Call::Commit { is_async }))
}

/// `seek NAME PARTITION OFFSET|beginning|end`.
pub(super) fn seek(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = consumer_name(cursor)?;
    let word = cursor.expect_word("a partition such as `orders-0`")?;
    let tp = partition(&word.text, word.at)?;
    let to = cursor.expect_word("an offset, `beginning`, or `end`")?;
    let to = match to.text.as_str() {
        "beginning" => SeekTo::Beginning,
        "end" => SeekTo::End,
        _ => SeekTo::Offset(flags::number(&to, 0, i64::MAX)?),
    };
    cursor.expect_end("the `seek` command")?;
    Ok(call(name, Call::Seek(tp, to)))
}

/// `busy NAME 16s`: keeps the consumer's application busy for that long.
pub(super) fn busy(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = consumer_name(cursor)?;
    let duration = parse_duration(&cursor.expect_word("a duration")?)?;
    cursor.expect_end("the `busy` command")?;
    Ok(call(name, Call::Busy(duration)))
}

/// `unsubscribe NAME`.
pub(super) fn unsubscribe(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = consumer_name(cursor)?;
    cursor.expect_end("the `unsubscribe` command")?;
    Ok(call(name, Call::Unsubscribe))
}

/// Parses `pause consumer NAME PARTITION` or the matching `resume`. Returns `None` without a partition, because the
/// command then applies to the whole process.
pub(super) fn pause_or_resume_partition(verb: &str, cursor: &mut Cursor<'_>) -> Result<Option<Statement>, Error> {
    let mut ahead = *cursor;
    if ahead.word().is_none_or(|word| word.text != "consumer") {
        return Ok(None);
    }
    let (Some(name), Some(word)) = (ahead.word(), ahead.word()) else { return Ok(None) };
    let tp = partition(&word.text, word.at)?;
    *cursor = ahead;
    cursor.expect_end("the command")?;
    Ok(Some(call(name.text, if verb == "pause" { Call::Pause(tp) } else { Call::Resume(tp) })))
}
