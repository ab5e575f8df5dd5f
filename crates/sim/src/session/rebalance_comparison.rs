//! Compares Kafka's rebalance protocols on one membership change: a member joins, leaves, or dies. The seed and the
//! timeouts are the same in every run, and only the protocol differs.
//!
//! [`Trial::script`] is an ordinary scenario, so the page can open it. [`Observation::run_trial`] runs it and reports
//! what happened to each partition. [`observe_group`] does the same for a group in any scenario.

use super::Session;
pub use crate::base::reports::{ConsumerInterval, MemberChange, PartitionOutcome, Rebalancing, Trial, TrialResult};
use crate::base::reports::{TRIAL_GROUP, trial_cluster};
use crate::base::{HostId, SimDuration, SimTime, SortedMap, SortedSet, TopicPartition};
use crate::machine::Fact;
use crate::script::{self, quoted};
use crate::sim::{TraceEvent, TraceKind, World};
use std::sync::Arc;

const OBSERVATION_TIME: SimDuration = SimDuration::from_secs(30);

/// Runs a scenario to its end, runs one more command, and reports how it affected a group.
///
/// # Errors
/// Fails if the scenario or the command is invalid.
pub fn observe_group(
    scenario: &str,
    group: &str,
    line: &str,
    seed: u64,
    duration: SimDuration,
) -> Result<TrialResult, script::Error> {
    Observation::start(scenario, group, line, seed, duration)?.finish()
}

/// Runs a scenario incrementally while observing one of its groups.
#[derive(Debug)]
pub struct Observation {
    session: Session,
    group: Arc<str>,
    /// The command to run after the scenario ends.
    line: String,
    duration: SimDuration,
    observer: GroupObserver,
    /// When that command ran.
    command_time: Option<SimTime>,
}

impl Observation {
    /// Forms the trial's group under `protocol`, and makes the trial's change.
    pub fn of_trial(trial: &Trial, protocol: Rebalancing) -> Self {
        Self::start(&trial.script(protocol), TRIAL_GROUP, &trial.line(protocol), trial.seed, OBSERVATION_TIME)
            .expect("the script is valid")
    }

    /// Like `of_trial`, but copies one of the groups in `world`: its consumers with their topics, timeouts, and
    /// processing times, and the producers that write to those topics. Returns `None` if the group has no simulated
    /// consumers.
    pub fn of_group(world: &World, group: &str, change: MemberChange, protocol: Rebalancing) -> Option<Self> {
        let members: Vec<_> = world.group_consumers(group).map(|(_, consumer)| consumer).collect();
        let first = members.first()?;
        let timeouts = [first.config().session_timeout, first.config().heartbeat_interval];
        let mut script = trial_cluster(timeouts) + "\n";
        let is_read = |topic: &str| members.iter().any(|member| member.topics().any(|it| **it == *topic));
        for topic in world.topics().into_iter().filter(|topic| is_read(&topic.name)) {
            let (name, partitions) = (topic.name, topic.partitions);
            script += &format!("kafka-topics.sh --create --topic {name} --partitions {partitions}\n");
        }
        for (_, producer) in world.producers().filter(|(_, producer)| is_read(producer.topic())) {
            if let Some(interval) = producer.workload().and_then(|workload| workload.interval) {
                let (name, topic, rate) = (producer.name(), producer.topic(), (3_600_000_000 / interval.0).max(1));
                script += &format!("producer {name} --topic {topic} --rate {rate}/h --keys uniform:1000\n");
            }
        }
        let consumer_line = |name: &str, template: &crate::client::Consumer| {
            let (topics, application) =
                (template.topics().map(|it| &**it).collect::<Vec<_>>().join(","), &template.config().application);
            format!(
                "consumer {name} --topic {topics} --group {} --work {}-{} --assign-cost {} --revoke-cost {} \
                 --command-property auto.offset.reset=earliest {}",
                quoted(group),
                application.work,
                application.work + application.work_spread,
                application.assign_cost,
                application.revoke_cost,
                protocol.flags(name, timeouts)
            )
        };
        for member in members.iter() {
            script += &(consumer_line(member.name(), member) + "\n");
        }
        script += &format!("run 25s\nrun until rebalancing({}) = 0\n", quoted(group));
        let change = change.line(first.name(), consumer_line("new-consumer", first));
        Self::start(&script, group, &change, 1, OBSERVATION_TIME + timeouts[0]).ok()
    }

    /// Runs a trial to its end.
    pub fn run_trial(trial: &Trial, protocol: Rebalancing) -> TrialResult {
        Self::of_trial(trial, protocol).finish().expect("the trial's command is valid")
    }

    fn start(scenario: &str, group: &str, line: &str, seed: u64, duration: SimDuration) -> Result<Self, script::Error> {
        let session = Session::start(scenario, seed)?;
        Ok(Self {
            session,
            group: group.into(),
            line: line.into(),
            duration,
            observer: GroupObserver::default(),
            command_time: None,
        })
    }

    fn finish(mut self) -> Result<TrialResult, script::Error> {
        loop {
            if let Some(result) = self.advance()? {
                return Ok(result);
            }
        }
    }

    /// Runs at most one simulated second. Returns the result once the observation is complete.
    ///
    /// # Errors
    /// Fails if the command is rejected.
    pub fn advance(&mut self) -> Result<Option<TrialResult>, script::Error> {
        let now = self.session.world().now();
        let next = now + SimDuration::from_secs(1);
        let Some(at) = self.command_time else {
            while !self.session.lines_are_over() && self.session.world().now() < next && self.session.step() {}
            self.observer.observe_trace(&mut self.session, &self.group);
            if self.session.lines_are_over() {
                self.command_time = Some(self.session.world().now());
                self.observer.has_change_started = true;
                self.session.command(&self.line)?;
            }
            return Ok(None);
        };
        let until = at + self.duration;
        self.session.advance_to(next.min(until));
        self.observer.observe_trace(&mut self.session, &self.group);
        let is_done = self.session.world().now() >= until;
        Ok(is_done.then(|| std::mem::take(&mut self.observer).into_result(at, until)))
    }
}

/// The observations of a group so far.
#[derive(Debug, Default)]
struct GroupObserver {
    intervals: SortedMap<TopicPartition, Vec<(HostId, ConsumerInterval)>>,
    members: SortedSet<HostId>,
    processed: SortedMap<TopicPartition, SortedSet<i64>>,
    reprocessed: SortedMap<TopicPartition, u64>,
    /// Set at the membership change. Reprocessed records only count from then on.
    has_change_started: bool,
}

impl GroupObserver {
    fn observe_trace(&mut self, session: &mut Session, group: &str) {
        let events = session.take_trace();
        let consumers = session.world().consumers().filter(|(_, consumer)| consumer.group() == Some(group));
        self.members.extend(consumers.map(|(host, _)| host));
        for event in events.iter() {
            self.on_event(event, session);
        }
    }

    fn on_event(&mut self, event: &TraceEvent, session: &Session) {
        let Some(host) = event.host.filter(|host| self.members.contains(host)) else { return };
        match &event.kind {
            TraceKind::Exited => self.close_intervals(host, event.at, |_| true),
            TraceKind::Fact(Fact::OffsetReset { partition, .. }) => {
                let intervals = self.intervals.entry(partition.clone()).or_default();
                if !intervals.iter().any(|(owner, interval)| *owner == host && interval.to.is_none()) {
                    let name = session.world().host_name(host);
                    let consumer = name.strip_prefix("consumer ").unwrap_or(name).into();
                    intervals.push((host, ConsumerInterval { consumer, from: event.at, to: None }));
                }
            }
            TraceKind::Fact(Fact::PartitionsRevoked { partitions, .. } | Fact::PartitionsLost { partitions, .. }) => {
                self.close_intervals(host, event.at, |tp| partitions.contains(tp));
            }
            TraceKind::Fact(Fact::Processed { partition, first_offset, last_offset, .. }) => {
                let processed = self.processed.entry(partition.clone()).or_default();
                let reprocessed = (*first_offset..=*last_offset).filter(|offset| !processed.insert(*offset)).count();
                if self.has_change_started {
                    *self.reprocessed.entry(partition.clone()).or_default() += reprocessed as u64;
                }
            }
            _ => {}
        }
    }

    fn close_intervals(&mut self, host: HostId, at: SimTime, is_affected: impl Fn(&TopicPartition) -> bool) {
        let ended = self.intervals.iter_mut().filter(|(tp, _)| is_affected(tp)).flat_map(|(_, intervals)| intervals);
        for (_, interval) in ended.filter(|(owner, interval)| *owner == host && interval.to.is_none()) {
            interval.to = Some(at);
        }
    }

    fn into_result(self, at: SimTime, until: SimTime) -> TrialResult {
        let outcome = |(partition, by_host): (TopicPartition, Vec<(HostId, ConsumerInterval)>)| {
            let intervals = by_host.into_iter().map(|(_, interval)| interval);
            let recent: Vec<ConsumerInterval> =
                intervals.filter(|interval| interval.to.is_none_or(|to| to >= at)).collect();
            let reprocessed = self.reprocessed.get(&partition).copied().unwrap_or(0);
            PartitionOutcome {
                unread: unread_time(&recent, at, until),
                partition,
                readings: recent,
                again: reprocessed,
            }
        };
        TrialResult { at, until, partitions: self.intervals.into_iter().map(outcome).collect() }
    }
}

/// Returns how long the partition had no consumer between `at` and `until`.
fn unread_time(intervals: &[ConsumerInterval], at: SimTime, until: SimTime) -> SimDuration {
    let (mut read_to, mut unread) = (at, SimDuration::ZERO);
    for interval in intervals {
        if interval.from > read_to {
            unread = unread + interval.from.since(read_to);
        }
        read_to = read_to.max(interval.to.unwrap_or(until));
    }
    unread + until.max(read_to).since(read_to)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unread_time_is_the_gaps_between_consumers() {
        let at = |seconds: u64| SimTime(seconds * 1_000_000);
        let interval =
            |from, to: Option<u64>| ConsumerInterval { consumer: "c".into(), from: at(from), to: to.map(at) };
        let seconds = |intervals: &[ConsumerInterval]| unread_time(intervals, at(10), at(30)).0 / 1_000_000;
        assert_eq!(seconds(&[interval(1, None)]), 0);
        assert_eq!(seconds(&[interval(1, Some(12)), interval(15, None)]), 3);
        assert_eq!(seconds(&[interval(1, Some(12)), interval(11, Some(20)), interval(22, Some(25))]), 7);
        assert_eq!(seconds(&[]), 20);
    }

    /// The fewer partitions a protocol revokes, the fewer are interrupted.
    #[test]
    #[ignore = "CI tier"]
    fn only_the_eager_protocol_interrupts_partitions_that_do_not_move() {
        let trial = Trial { change: MemberChange::Joins, members: 2, partitions: 6, seed: 1 };
        let interrupted = |protocol| {
            let result = Observation::run_trial(&trial, protocol);
            assert!(result.settled().is_some(), "{protocol:?}: {result:#?}");
            let count = |predicate: &dyn Fn(&PartitionOutcome) -> bool| {
                result.partitions.iter().filter(|outcome| predicate(outcome)).count()
            };
            (count(&|outcome| outcome.unread > SimDuration::ZERO), count(&PartitionOutcome::has_moved))
        };
        let [eager, cooperative, consumer] = Rebalancing::ALL.map(interrupted);
        assert_eq!((eager.0, cooperative, consumer), (6, (2, 2), (2, 2)));
    }

    #[test]
    #[ignore = "CI tier"]
    fn a_dead_members_partitions_resume_after_its_session_timeout() {
        let trial = Trial { change: MemberChange::Dies, members: 3, partitions: 3, seed: 2 };
        for protocol in Rebalancing::COMPARED {
            let result = Observation::run_trial(&trial, protocol);
            let seconds = result.longest_unread().0 / 1_000_000;
            assert!((4..=12).contains(&seconds), "{protocol:?}: {result:#?}");
            assert!(result.partitions.iter().any(|fate| fate.again > 0), "{protocol:?}: {result:#?}");
        }
    }
}
