//! `scale traffic`: simulates a fraction of a script's records, each taking proportionally longer to process.
//!
//! The clients' lines and the cluster are rewritten once the script is parsed. The meter scales its results back.

use super::{flags, workload};
use crate::base::SimDuration;
use crate::base::reports::Unit;
use crate::client::{ConsumerConfig, ProducerConfig};
use crate::script::cursor::{Cursor, Word};
use crate::script::size::{MAX_MEGABYTES, MAX_RECORDS, SizeEstimate};
use crate::script::{Error, Fault, Line, Script, Statement};
use crate::sim::{ClusterSpec, Command, MEGABYTE};
use crate::wire::records::HEADER_LEN;

const MAX_FACTOR: u64 = 1_000;

/// `auto` leaves this many records per second, and this much backlog, unscaled.
const SMALL_RATE: u64 = 1_000;
const SMALL_BACKLOG: u64 = 100_000;

/// `auto` doesn't scale below this many records per second, because that would save little.
const TARGET_RATE: u64 = 150;

/// A consumer can't react to a rebalance in the middle of a record, so longer records than this distort the timing.
pub(crate) const MAX_ACCURATE_WORK: SimDuration = SimDuration::from_millis(100);

/// A generated record's key and framing, in bytes.
const RECORD_OVERHEAD: u64 = 40;

/// The broker configs to scale, each with its default and its minimum.
const BROKER_CONFIGS: [(&str, u64, u64); 3] = [
    ("replica.fetch.max.bytes", 1 << 20, 1),
    ("replica.fetch.response.max.bytes", 10 << 20, 1),
    ("group.share.partition.max.record.locks", 2_000, 100),
];

/// The ends of other settings that count records or bytes, and of tools that write records.
const UNSCALABLE_SUFFIXES: [&str; 9] = [
    "retention.bytes",
    "segment.bytes",
    "flush.messages",
    "interval.messages",
    "_byte_rate",
    "throttled.rate",
    "kafka-producer-perf-test",
    "kafka-console-producer",
    "kafka-verifiable-producer",
];

/// `scale traffic FACTOR|auto`.
pub(super) fn command(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let target = cursor.expect_word("`traffic` or `group`, such as `scale group billing 6`")?;
    if target.text != "traffic" {
        return Err(target.error(format!("cannot scale `{}`: expected `traffic` or `group`", target.text)));
    }
    let word = cursor.expect_word("a factor such as `10`, or `auto`")?;
    let factor = (word.text != "auto").then(|| flags::number(&word, 1, MAX_FACTOR as i64)).transpose()?;
    cursor.expect_end("the `scale` command")?;
    Ok(Statement::ScaleTraffic(factor.map(|factor| factor as u64)))
}

/// Applies the script's `scale traffic` line, if it has one.
pub(super) fn apply(script: &mut Script) -> Result<(), Error> {
    let mut requests = script.lines.iter().enumerate().filter_map(|(index, line)| match &line.kind {
        Statement::ScaleTraffic(factor) => Some((index, line.at, *factor)),
        _ => None,
    });
    let Some((index, at, requested)) = requests.next() else { return Ok(()) };
    if let Some((_, at, _)) = requests.next() {
        return Err(Error::new(at, "cannot use `scale traffic` twice"));
    }
    if script.lines[..index].iter().any(|line| !matches!(line.kind, Statement::Note(_) | Statement::SetUp { .. })) {
        return Err(Error::new(at, "cannot use `scale traffic` here: it must directly follow the cluster's setup"));
    }
    let (cap, setting) = largest_factor(script);
    let factor = match requested {
        Some(factor) if factor > cap => {
            return Err(Error::new(
                at,
                format!("cannot scale the traffic by {factor}: {setting} allows at most {cap}"),
            ));
        }
        Some(factor) => factor,
        None => auto_factor(script, cap, setting).map_err(|message| Error::new(at, message))?,
    };
    script.lines[index].kind = Statement::ScaleTraffic(Some(factor));
    if factor > 1 {
        scale_cluster(&mut script.spec, factor);
        script.lines.iter_mut().try_for_each(|line| scale_line(line, factor))?;
    }
    Ok(())
}

fn commands(script: &Script) -> impl Iterator<Item = &Command> {
    let kinds = script
        .lines
        .iter()
        .map(|line| if let Statement::At { then, .. } = &line.kind { &then.kind } else { &line.kind });
    kinds.filter_map(|kind| if let Statement::Change(command) = kind { Some(command) } else { None })
}

/// Returns the largest factor that leaves room for a record in every setting, and the setting that limits it.
fn largest_factor(script: &Script) -> (u64, &'static str) {
    let sizes = commands(script).filter_map(|command| match command {
        Command::Producer { workload, .. } => Some(workload.as_ref()?.value_size.1 as u64),
        _ => None,
    });
    let record_bytes = sizes.max().unwrap_or(0) + RECORD_OVERHEAD;
    let batches = |bytes: u64| bytes / (record_bytes + HEADER_LEN as u64);
    let [replica_fetch, _, locks] =
        BROKER_CONFIGS.map(|(name, default, min)| (broker_config(&script.spec, name, default) / min, name));
    let mut limits = vec![(MAX_FACTOR, "the simulator"), (batches(replica_fetch.0), replica_fetch.1)];
    for command in commands(script) {
        match command {
            Command::Producer { config, workload, .. } => {
                limits.push((batches(config.max_request_size as u64), "max.request.size"));
                limits.push((batches(config.buffer_memory), "buffer.memory"));
                limits.extend(workload.as_ref().and_then(|it| it.burst).map(|it| (it.records.into(), "`--burst`")));
            }
            Command::Consumer { config, .. } => {
                limits.push((config.max_poll_records as u64, "max.poll.records"));
                limits.push((batches(config.max_partition_fetch_bytes as u64), "max.partition.fetch.bytes"));
                limits.push((batches(config.fetch_max_bytes as u64), "fetch.max.bytes"));
                limits.extend(config.share.enabled.then_some(locks));
            }
            _ => {}
        }
    }
    let (factor, setting) = limits.into_iter().min().expect("the list starts with two limits");
    (factor.max(1), setting)
}

/// Returns the factor for `auto`: one that is fast and accurate, or else the smallest that fits in a run.
fn auto_factor(script: &Script, cap: u64, setting: &str) -> Result<u64, String> {
    let size = SizeEstimate::of(script);
    // Recovering from a fault takes time that the script's text doesn't show.
    let (records, bytes) = (MAX_RECORDS * 2 / 3, MAX_MEGABYTES * MEGABYTE * 2 / 3);
    let needed = size.records.saturating_add(size.backlog).div_ceil(records).max(size.bytes.div_ceil(bytes)).max(1);
    let fits = |factor: u64| {
        size.records.saturating_add(size.backlog) <= MAX_RECORDS * factor
            && size.bytes <= MAX_MEGABYTES * MEGABYTE * factor
    };
    if !fits(cap) {
        let by_records = (records * cap).saturating_sub(size.backlog) as f64 / size.records.max(1) as f64;
        let hint = match (size.rate as f64 * by_records.min((bytes * cap) as f64 / size.bytes.max(1) as f64)) as u64 {
            0 => format!("The largest backlog that fits is {} records", Unit::Count.format(records * cap)),
            rate => format!("The largest rate that fits is {} records/s", Unit::Count.format(rate)),
        };
        return Err(format!(
            "cannot simulate this much traffic, because {setting} limits the scale factor to {cap}. {hint}"
        ));
    }
    let for_rate = if size.rate > SMALL_RATE { size.rate / TARGET_RATE } else { 1 };
    let preferred =
        for_rate.max(size.backlog.div_ceil(SMALL_BACKLOG)).min(MAX_ACCURATE_WORK.0 / size.max_work.0.max(1));
    // Rounding `max.poll.records` would change the time between polls.
    let divides_poll_records = |factor: &u64| {
        commands(script).all(|command| match command {
            Command::Consumer { config, .. } => {
                config.max_poll_records as u64 % factor * 50 <= config.max_poll_records as u64
            }
            _ => true,
        })
    };
    Ok((needed..=preferred.min(cap))
        .rfind(divides_poll_records)
        .or_else(|| (needed..=cap).find(divides_poll_records))
        .unwrap_or(cap))
}

fn broker_config(spec: &ClusterSpec, name: &str, default: u64) -> u64 {
    spec.configs.iter().rfind(|(key, _)| key == name).and_then(|(_, value)| value.parse().ok()).unwrap_or(default)
}

fn scale_cluster(spec: &mut ClusterSpec, factor: u64) {
    for (name, default, min) in BROKER_CONFIGS {
        let value = (broker_config(spec, name, default) / factor).max(min);
        spec.configs.retain(|(key, _)| key != name);
        spec.configs.push((name.into(), value.to_string()));
    }
}

fn scale_line(line: &mut Line, factor: u64) -> Result<(), Error> {
    const CHANGING_RESTART: &str = "a restart that changes a client's settings";
    let unsupported = |feature: &str| {
        Err(Error::new(line.at, format!("cannot scale a script with {feature}: use `scale traffic 1`")))
    };
    let mut words = line.text.split(|c: char| c.is_whitespace() || "=,\"'".contains(c));
    let is_unscalable = |word: &&str| match word.strip_prefix("--") {
        Some(flag) => ["throttle", "bandwidth"].contains(&flag),
        None => UNSCALABLE_SUFFIXES.iter().any(|suffix| word.trim_end_matches(".sh").ends_with(suffix)),
    };
    if let Some(word) = words.find(is_unscalable).filter(|_| !matches!(line.kind, Statement::Note(_))) {
        return unsupported(&format!("`{word}`"));
    }
    match &mut line.kind {
        Statement::At { then, .. } => return scale_line(then, factor),
        Statement::Several(lines) => return lines.iter_mut().try_for_each(|line| scale_line(line, factor)),
        Statement::Change(Command::Producer { config, workload: Some(workload), .. }) => {
            // The parsed interval is in whole microseconds, which is too coarse for a high rate.
            let rate =
                line.text.split([' ', '=', '"', '\'']).skip_while(|word| *word != "--rate").find(|it| it.contains('/'));
            let rate = rate.map(|text| workload::scaled_rate(&Word { text: text.into(), at: line.at }, factor));
            workload.interval = rate.transpose()?.or(workload.interval.map(|interval| interval * factor));
            if let Some(burst) = &mut workload.burst {
                burst.records /= factor as u32;
            }
            scale_producer(config, workload.value_size.1 as u64 + RECORD_OVERHEAD, factor);
        }
        Statement::Change(Command::Consumer { config, .. }) => scale_consumer(config, factor),
        Statement::Change(Command::Restart(restart)) if restart.has_changes() => return unsupported(CHANGING_RESTART),
        Statement::RestartGroup { flags, .. } if !flags.is_empty() => return unsupported(CHANGING_RESTART),
        Statement::Change(
            Command::Send { .. }
            | Command::Copier { .. }
            | Command::Streams(_)
            | Command::Connect(_)
            | Command::Program(_)
            | Command::Clusters(_),
        ) => {
            return unsupported("records from anything but a producer's workload");
        }
        Statement::Fault(Fault::SlowDisk(..)) => return unsupported("`slow disk`"),
        Statement::LimitBandwidth { .. } => {
            return unsupported("a bandwidth limit");
        }
        Statement::Override(_) => return unsupported("`override`"),
        Statement::Tune(_) => return unsupported("`tune`"),
        Statement::Note(..)
        | Statement::SetUp { .. }
        | Statement::Change(..)
        | Statement::Tool(..)
        | Statement::Shell(..)
        | Statement::Input(..)
        | Statement::Front(..)
        | Statement::Fault(..)
        | Statement::Run(..)
        | Statement::RunUntil { .. }
        | Statement::Show(..)
        | Statement::Status
        | Statement::Allow(..)
        | Statement::Expect(..)
        | Statement::ExpectOutput(..)
        | Statement::ExpectOutputMatches(..)
        | Statement::ExpectError(..)
        | Statement::Break(..)
        | Statement::RestartGroup { .. }
        | Statement::Roll(..)
        | Statement::ResetMetrics
        | Statement::SetPartition(..)
        | Statement::CancelScript
        | Statement::HealPartition(..)
        | Statement::LimitMemory(..)
        | Statement::CloneConsumer { .. }
        | Statement::Settle { .. }
        | Statement::Rollout(..)
        | Statement::ScaleTraffic(..)
        | Statement::Backlog(..)
        | Statement::Metrics
        | Statement::Why
        | Statement::ScaleGroup(..)
        | Statement::RollBack(..)
        | Statement::ForceRestart(..)
        | Statement::RequestFault(..) => {}
    }
    Ok(())
}

fn scale_producer(config: &mut ProducerConfig, record_bytes: u64, factor: u64) {
    // A batch's header doesn't shrink, so the buffer is scaled by the number of records that it holds.
    let header = HEADER_LEN as u64;
    let batch = (config.batch_size as u64).max(header + record_bytes);
    let records = (batch - header) / record_bytes;
    let scaled_records = (records / factor).max(1);
    let scaled_batch = header + scaled_records * record_bytes;
    config.buffer_memory = (config.buffer_memory / batch * records / factor / scaled_records).max(2) * scaled_batch;
    config.batch_size = scaled_batch as usize;
    config.max_request_size /= factor as usize;
}

fn scale_consumer(config: &mut ConsumerConfig, factor: u64) {
    config.application.work = config.application.work * factor;
    config.application.work_spread = config.application.work_spread * factor;
    config.max_poll_records /= factor as usize;
    for bytes in [&mut config.fetch_min_bytes, &mut config.fetch_max_bytes, &mut config.max_partition_fetch_bytes] {
        *bytes = (*bytes / factor as i32).max(1);
    }
}
