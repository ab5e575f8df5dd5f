//! Estimates how much a script simulates, from its text. Limits are enforced during the run, not from this.

use super::{Line, Position, Script, Statement};
use crate::base::{SimDuration, SimTime};
use crate::sim::Command;
use crate::wire::Compression;

/// The limits for one run of an experiment.
pub(crate) const MAX_RECORDS: u64 = 2_000_000;

pub(crate) const MAX_MEGABYTES: u64 = 500;

const TYPICAL_SETTLE_TIME: SimDuration = SimDuration::from_secs(15);

#[derive(Default)]
pub(crate) struct SizeEstimate {
    /// The total of the `run DURATION` lines. Unlike the other fields, this is a lower bound.
    pub(crate) min_seconds: u64,
    pub(crate) seconds: u64,
    pub(crate) hosts: u64,
    /// The workloads' records, and their size.
    pub(crate) records: u64,
    pub(crate) bytes: u64,
    /// The workloads' steady records per second.
    pub(crate) rate: u64,
    /// The records of `backlog` commands, before scaling.
    pub(crate) backlog: u64,
    /// How many records each simulated one stands for.
    pub(crate) scale: u64,
    /// The longest that a consumer takes for one record.
    pub(crate) max_work: SimDuration,
}

impl SizeEstimate {
    pub(crate) fn of(script: &Script) -> Self {
        let brokers = script.spec.brokers.len() as u64;
        let (mut now, mut end, mut consumers, mut workloads) = (SimTime::ZERO, SimTime::ZERO, 0, Vec::new());
        let (mut min_time, mut size) = (SimTime::ZERO, Self { scale: 1, ..Self::default() });
        for Line { kind, .. } in &script.lines {
            match kind {
                Statement::Run(duration) => {
                    now += *duration;
                    min_time += *duration;
                }
                Statement::At { time, .. } => end = end.max(*time),
                Statement::Roll(roll) => {
                    let catch_up = LinkLoad::of(script).filter(|_| roll.group.is_none());
                    let catch_up = catch_up.map_or(SimDuration::ZERO, |load| load.catch_up_time(roll.down));
                    now += (roll.down + catch_up + roll.gap) * roll.group.as_ref().map_or(brokers, |_| consumers)
                }
                Statement::Change(Command::Consumer { config, .. }) => {
                    consumers += 1;
                    size.max_work = size.max_work.max(config.application.work);
                }
                Statement::Change(Command::Producer { workload: Some(workload), .. }) => {
                    size.rate += workload.interval.map_or(0, |interval| 1_000_000 / interval.0.max(1));
                    workloads.push((now, workload));
                }
                Statement::Settle { within, .. } => {
                    now += size.catch_up_time(consumers).min(*within).max(TYPICAL_SETTLE_TIME)
                }
                Statement::Rollout(plan) => now += plan.duration(consumers.max(1) as usize),
                Statement::Backlog(_, backlog) => size.backlog += backlog.total(),
                Statement::ScaleTraffic(Some(factor)) => size.scale = *factor,
                Statement::Note(..)
                | Statement::SetUp { .. }
                | Statement::Change(..)
                | Statement::Tool(..)
                | Statement::Shell(..)
                | Statement::Input(..)
                | Statement::Front(..)
                | Statement::Fault(..)
                | Statement::RunUntil { .. }
                | Statement::Show(..)
                | Statement::Status
                | Statement::Allow(..)
                | Statement::Expect(..)
                | Statement::ExpectOutput(..)
                | Statement::ExpectOutputMatches(..)
                | Statement::ExpectError(..)
                | Statement::Break(..)
                | Statement::Several(..)
                | Statement::RestartGroup { .. }
                | Statement::ResetMetrics
                | Statement::SetPartition(..)
                | Statement::CancelScript
                | Statement::HealPartition(..)
                | Statement::LimitMemory(..)
                | Statement::CloneConsumer { .. }
                | Statement::Override(..)
                | Statement::Tune(..)
                | Statement::ScaleTraffic(..)
                | Statement::LimitBandwidth { .. }
                | Statement::Metrics
                | Statement::Why
                | Statement::ScaleGroup(..)
                | Statement::RollBack(..)
                | Statement::ForceRestart(..)
                | Statement::RequestFault(..) => {}
            }
        }
        let end = end.max(now);
        size.seconds = end.0 / 1_000_000;
        size.min_seconds = min_time.0 / 1_000_000;
        size.hosts = brokers + consumers + 3;
        for (start, workload) in workloads {
            let times = |interval: SimDuration| end.since(start).0 / interval.0.max(1);
            let bursts = workload.burst.map_or(0, |burst| times(burst.interval).saturating_mul(burst.records.into()));
            let records = workload.interval.map_or(0, times).saturating_add(bursts);
            size.records = size.records.saturating_add(records);
            size.bytes = size.bytes.saturating_add(records.saturating_mul(workload.value_size.1 as u64));
        }
        size
    }

    /// Returns how long the backlog keeps the consumers busy, or zero if they can't keep up anyway.
    fn catch_up_time(&self, consumers: u64) -> SimDuration {
        let spare_rate = (consumers * 1_000_000 / self.max_work.0.max(1)).saturating_sub(self.rate);
        SimDuration::from_secs((self.backlog / self.scale).checked_div(spare_rate).unwrap_or(0))
    }
}

/// The steady traffic on a script's busiest link: a producer's connection to one leader, or that leader's connection to
/// a follower.
pub(crate) struct LinkLoad {
    /// The producer's line.
    pub(crate) at: Position,
    pub(crate) records_per_second: u64,
    /// In bytes per second: all that the producer sends, the part on the busiest link, and what a link can carry.
    pub(crate) traffic: u64,
    pub(crate) busiest: u64,
    pub(crate) bandwidth: u64,
}

impl LinkLoad {
    /// A link needs the rest of its bandwidth to catch up after a fault.
    pub(crate) const MAX_PERCENT: u64 = 80;

    /// Returns `None` if the links are unlimited, or no producer has a known byte rate.
    pub(crate) fn of(script: &Script) -> Option<Self> {
        let bandwidth = script.spec.network.bandwidth_bytes_per_s?;
        let statements = || script.lines.iter().map(|line| &line.kind);
        let scale =
            statements().find_map(|kind| if let Statement::ScaleTraffic(factor) = kind { *factor } else { None });
        let rolls_brokers = statements().any(|kind| matches!(kind, Statement::Roll(roll) if roll.group.is_none()));
        let leaders = (script.spec.brokers.len() as u64).saturating_sub(rolls_brokers.into()).max(1);

        let loads = script.lines.iter().filter_map(|line| {
            let Statement::Change(Command::Producer { topic, config, workload: Some(workload), .. }) = &line.kind
            else {
                return None;
            };
            let interval = workload.interval.filter(|_| config.compression == Compression::None)?;
            let records_per_second = scale.unwrap_or(1) * 1_000_000 / interval.0.max(1);
            let traffic = records_per_second * workload.value_size.0.midpoint(workload.value_size.1) as u64;

            let partitions = statements().find_map(|kind| created_partitions(kind, topic)).unwrap_or(leaders);
            let busiest = traffic.saturating_mul(partitions.div_ceil(leaders)) / partitions;
            Some(Self { at: line.at, records_per_second, traffic, busiest, bandwidth })
        });
        loads.max_by_key(|load| load.busiest)
    }

    /// Returns the most that the busiest link may carry, in bytes per second.
    pub(crate) fn limit(&self) -> u64 {
        self.bandwidth.saturating_mul(Self::MAX_PERCENT) / 100
    }

    /// Returns how long a broker needs to fetch what it missed. Traffic over the limit has no such time.
    fn catch_up_time(&self, downtime: SimDuration) -> SimDuration {
        if self.busiest > self.limit() {
            return SimDuration::ZERO;
        }
        SimDuration(downtime.0.saturating_mul(self.busiest) / (self.bandwidth - self.busiest).max(1))
    }
}

/// Returns the partition count, if this statement sets it for the topic.
fn created_partitions(statement: &Statement, topic: &str) -> Option<u64> {
    let Statement::Tool(invocation) = statement else { return None };
    let value = |flag: &str| invocation.args.iter().skip_while(|word| *word != flag).nth(1);
    let is_about_topic = invocation.tool == "kafka-topics" && value("--topic")? == topic;
    value("--partitions")?.parse().ok().filter(|count| is_about_topic && *count > 0)
}
