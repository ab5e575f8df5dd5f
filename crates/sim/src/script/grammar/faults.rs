//! Parses the commands that inject and clear faults.

use super::expression::node;
use super::{duration, flags};
use crate::base::{EventId, SimDuration};
use crate::script::ast::Fault;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::sim::LinkLimits;
use crate::storage::DiskFault;

/// Parses a fault's arguments. Returns `None` if `verb` isn't a fault command.
pub(super) fn fault(verb: &str, cursor: &mut Cursor<'_>) -> Result<Option<Fault>, Error> {
    let fault = match verb {
        "crash" => Fault::Crash(node(cursor)?),
        "power-loss" => Fault::PowerLoss(node(cursor)?),
        "stop" => Fault::Stop(node(cursor)?),
        "start" if cursor.take_word("all").is_some() => Fault::StartAll,
        "start" => Fault::Start(node(cursor)?),
        "restart" => Fault::Restart(node(cursor)?),
        "pause" => Fault::Pause(node(cursor)?),
        "resume" => Fault::Resume(node(cursor)?),
        "cut" => cut(cursor)?,
        "heal" if cursor.is_at_end() => Fault::Heal(None),
        "heal" => Fault::Heal(Some((node(cursor)?, node(cursor)?))),
        "slow" => slow(cursor)?,
        "reset" => Fault::Reset(node(cursor)?, node(cursor)?),
        "drop" => Fault::Drop(message_id(cursor)?),
        "delay" => Fault::Delay(message_id(cursor)?, duration(cursor, "a duration such as `2s`")?),
        "skew" => Fault::Skew(node(cursor)?, clock_offset(cursor)?),
        "fail" => disk(verb, DiskFault::Fail, cursor)?,
        "fill" => disk(verb, DiskFault::Fill(0), cursor)?,
        "repair" => disk(verb, DiskFault::Repair, cursor)?,
        "replace" => disk(verb, DiskFault::Replace, cursor)?,
        _ => return Ok(None),
    };
    cursor.expect_end(&format!("the `{verb}` command"))?;
    Ok(Some(fault))
}

fn cut(cursor: &mut Cursor<'_>) -> Result<Fault, Error> {
    let (from, to) = (node(cursor)?, node(cursor)?);
    let mut one_way = None;
    while let Some(flag) = flags::next(cursor, "cut", &["--one-way"])? {
        let name = flag.name.clone();
        flags::set_once(&mut one_way, flag.expect_no_value()?, &name)?;
    }
    Ok(Fault::Cut { from, to, one_way: one_way.is_some() })
}

/// `slow link NODE NODE --latency 300ms`, `slow disk NODE x10`, `slow cpu NODE x10`.
fn slow(cursor: &mut Cursor<'_>) -> Result<Fault, Error> {
    let resource = cursor.expect_word("`link`, `disk`, or `cpu`")?;
    match resource.text.as_str() {
        "disk" => Ok(Fault::SlowDisk(node(cursor)?, factor(cursor)?)),
        "cpu" => Ok(Fault::SlowCpu(node(cursor)?, factor(cursor)?)),
        "link" => {
            let (from, to) = (node(cursor)?, node(cursor)?);
            Ok(match link_limits(cursor)? {
                LinkLimits { latency: Some(latency), bandwidth_bytes_per_s: None, loss_per_million: None } => {
                    Fault::SlowLink { from, to, latency }
                }
                limits => Fault::LimitLink { from, to, limits },
            })
        }
        other => {
            Err(resource.error(format!("cannot slow down `{other}`: expected `slow link`, `slow disk`, or `slow cpu`")))
        }
    }
}

/// Parses the flags of `slow link`.
pub(super) fn link_limits(cursor: &mut Cursor<'_>) -> Result<LinkLimits, Error> {
    let (at, mut limits) = (cursor.position(), LinkLimits::default());
    while let Some(flag) = flags::next(cursor, "slow link", &["--latency", "--bandwidth", "--loss"])? {
        let name = flag.name.clone();
        match name.text.as_str() {
            "--latency" => {
                let latency = super::parse_duration(&flag.value(cursor, "a duration such as `300ms`")?)?;
                flags::set_once(&mut limits.latency, latency, &name)?;
            }
            "--bandwidth" => {
                let bandwidth = super::setup::parse_bandwidth(&flag.value(cursor, "a bandwidth such as `10Mbit`")?)?;
                flags::set_once(&mut limits.bandwidth_bytes_per_s, bandwidth, &name)?;
            }
            _ => flags::set_once(
                &mut limits.loss_per_million,
                packet_loss(&flag.value(cursor, "a percentage")?)?,
                &name,
            )?,
        }
    }
    if limits == LinkLimits::default() {
        return Err(Error::new(
            at,
            "missing flag: expected `--latency DURATION`, `--bandwidth RATE`, or `--loss PERCENT`",
        ));
    }
    Ok(limits)
}

/// Parses a percentage such as `0.5%` into parts per million.
fn packet_loss(word: &Word) -> Result<u32, Error> {
    let percent = word.text.strip_suffix('%').and_then(|number| super::workload::decimal(number, 4));
    let parts = percent.and_then(|(count, scale)| u32::try_from(count.checked_mul(10_000)? / scale).ok());
    parts.filter(|parts| *parts <= 900_000).ok_or_else(|| {
        word.error(format!("invalid packet loss `{}`: expected 0% to 90%, or use `cut` to lose everything", word.text))
    })
}

/// `VERB disk NODE [--dir PATH]`; `fill` also takes `--free BYTES`.
fn disk(verb: &str, fault: DiskFault, cursor: &mut Cursor<'_>) -> Result<Fault, Error> {
    let keyword = cursor.expect_word("`disk`")?;
    if keyword.text != "disk" {
        return Err(keyword
            .error(format!("expected `disk` after `{verb}`, found `{}`: try `{verb} disk broker 1`", keyword.text)));
    }
    let node = node(cursor)?;
    let known: &[&str] = if verb == "fill" { &["--dir", "--free"] } else { &["--dir"] };
    let (mut path, mut free) = (None, None);
    while let Some(flag) = flags::next(cursor, verb, known)? {
        let name = flag.name.clone();
        if name.text == "--dir" {
            flags::set_once(&mut path, flag.value(cursor, "one of the paths in log.dirs")?.text, &name)?;
        } else {
            let word = flag.value(cursor, "a number of bytes")?;
            let invalid =
                |_| word.error(format!("invalid size `{}`: expected a number of bytes, such as `50000`", word.text));
            flags::set_once(&mut free, word.text.parse::<u32>().map_err(invalid)?, &name)?;
        }
    }
    Ok(Fault::Disk(node, path, free.map_or(fault, |free| DiskFault::Fill(free.into()))))
}

/// Parses a slowdown factor such as `x10`.
fn factor(cursor: &mut Cursor<'_>) -> Result<u32, Error> {
    let word = cursor.expect_word("a factor such as `x10`")?;
    match word.text.strip_prefix('x').map(str::parse) {
        Some(Ok(factor @ 1..)) => Ok(factor),
        _ => Err(word
            .error(format!("invalid factor `{}`: expected `x` and a positive whole number, such as `x10`", word.text))),
    }
}

/// Parses a message ID from the trace.
fn message_id(cursor: &mut Cursor<'_>) -> Result<EventId, Error> {
    let word = cursor.expect_word("a message ID from the trace")?;
    word.text.parse().map(EventId).map_err(|_| invalid_message_id(&word))
}

fn invalid_message_id(word: &Word) -> Error {
    word.error(format!("invalid message ID `{}`: expected a number from the trace", word.text))
}

/// Parses a signed duration such as `+500ms` or `-2s` into microseconds.
fn clock_offset(cursor: &mut Cursor<'_>) -> Result<i64, Error> {
    let word = cursor.expect_word("a clock offset such as `+500ms`")?;
    let duration = |text: &str| text.parse::<SimDuration>().ok().and_then(|duration| i64::try_from(duration.0).ok());
    let micros = match word.text.split_at_checked(1) {
        Some(("+", rest)) => duration(rest),
        Some(("-", rest)) => duration(rest).map(|micros| -micros),
        _ => None,
    };
    micros.ok_or_else(|| {
        word.error(format!("invalid clock offset `{}`: expected a sign and a duration, such as `+500ms`", word.text))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::script::ast::{LocatedNode, Node};
    use crate::script::error::Position;
    use crate::script::source::{Item, read};

    /// Parses a line as a fault, without checking whether the engine supports it.
    fn parse_fault(text: &str) -> Result<Fault, String> {
        let Ok(Some(Item::Command(source))) = read(text).map(|items| items.into_iter().next()) else {
            panic!("{text} is one command")
        };
        let mut cursor = Cursor::new(&source);
        let verb = cursor.word().expect("a verb").text;
        fault(&verb, &mut cursor).map(|fault| fault.expect("a fault")).map_err(|error| error.to_string())
    }

    #[test]
    fn parses_every_fault() {
        let at = |column, node| LocatedNode { node, at: Position { line: 1, column } };
        let broker = |id, column| at(column, Node::Broker(id));
        for (text, fault) in [
            ("crash broker 2", Fault::Crash(broker(2, 14))),
            ("crash producer p1", Fault::Crash(at(16, Node::Producer("p1".into())))),
            ("power-loss controller 101", Fault::PowerLoss(at(23, Node::Controller(101)))),
            ("stop broker 1", Fault::Stop(broker(1, 13))),
            ("start broker 1", Fault::Start(broker(1, 14))),
            ("start all", Fault::StartAll),
            ("restart broker 1", Fault::Restart(broker(1, 16))),
            ("pause consumer c1", Fault::Pause(at(16, Node::Consumer("c1".into())))),
            ("resume consumer c1", Fault::Resume(at(17, Node::Consumer("c1".into())))),
            ("cut broker 1 broker 2", Fault::Cut { from: broker(1, 12), to: broker(2, 21), one_way: false }),
            ("cut broker 1 broker 2 --one-way", Fault::Cut { from: broker(1, 12), to: broker(2, 21), one_way: true }),
            ("cut outside broker 1", Fault::Cut { from: at(5, Node::Outside), to: broker(1, 20), one_way: false }),
            ("heal", Fault::Heal(None)),
            ("heal broker 1 broker 2", Fault::Heal(Some((broker(1, 13), broker(2, 22))))),
            (
                "slow link broker 1 broker 2 --latency 300ms",
                Fault::SlowLink { from: broker(1, 18), to: broker(2, 27), latency: SimDuration::from_millis(300) },
            ),
            ("reset broker 1 broker 2", Fault::Reset(broker(1, 14), broker(2, 23))),
            ("drop 4711", Fault::Drop(EventId(4711))),
            ("delay 4711 2s", Fault::Delay(EventId(4711), SimDuration::from_secs(2))),
            ("skew broker 1 +500ms", Fault::Skew(broker(1, 13), 500_000)),
            ("skew broker 1 -2s", Fault::Skew(broker(1, 13), -2_000_000)),
            ("slow disk broker 1 x10", Fault::SlowDisk(broker(1, 18), 10)),
            ("fail disk broker 1 --dir /b", Fault::Disk(broker(1, 18), Some("/b".into()), DiskFault::Fail)),
            ("fill disk broker 1 --free 500", Fault::Disk(broker(1, 18), None, DiskFault::Fill(500))),
            ("slow cpu broker 1 x3", Fault::SlowCpu(broker(1, 17), 3)),
        ] {
            assert_eq!(parse_fault(text), Ok(fault), "{text}");
        }
        assert!(
            matches!(parse_fault("crash leader(orders-0)"), Ok(Fault::Crash(LocatedNode { node: Node::Found(f), .. })) if f.text == "leader(orders-0)")
        );
    }

    #[test]
    fn reports_invalid_fault_commands() {
        for (text, error) in [
            ("crash", "1:6: expected a host, found the end of the command"),
            ("crash broker x", "1:14: invalid broker ID `x`: expected a whole number"),
            ("crash hw(t-0)", "1:7: expected a host, but `hw` doesn't return one"),
            ("crash 2", "1:7: expected a host, found `2`"),
            ("start all 2", "1:11: expected the end of the `start` command, found `2`"),
            ("crash broker 1 2", "1:16: expected the end of the `crash` command, found `2`"),
            (
                "slow memory broker 1",
                "1:6: cannot slow down `memory`: expected `slow link`, `slow disk`, or `slow cpu`",
            ),
            (
                "slow disk broker 1 10",
                "1:20: invalid factor `10`: expected `x` and a positive whole number, such as `x10`",
            ),
            ("slow link broker 1 broker 2", "1:28: missing flag: expected `--latency DURATION`"),
            (
                "skew broker 1 500ms",
                "1:15: invalid clock offset `500ms`: expected a sign and a duration, such as `+500ms`",
            ),
            ("fail broker 1", "1:6: expected `disk` after `fail`, found `broker`"),
            ("fill disk broker 1 --free much", "1:27: invalid size `much`: expected a number of bytes"),
            ("drop m1", "1:6: invalid message ID `m1`: expected a number from the trace"),
            ("cut broker 1", "1:13: expected a host, found the end of the command"),
        ] {
            let found = parse_fault(text).expect_err(text);
            assert!(found.starts_with(error), "{text}: {found}");
        }
    }
}
