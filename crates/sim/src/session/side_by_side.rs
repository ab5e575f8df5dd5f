//! Compares Kafka's rebalance protocols on one membership change: a member joins, leaves, or dies. The seed and the
//! timeouts are the same in every run, and only the protocol differs.
//!
//! [`Trial::script`] is an ordinary scenario, so the page can open it. [`Observation::run_trial`] runs it and reports
//! what happened to each partition. [`reading`] does the same for a group in any scenario.

use super::Session;
pub use crate::base::reports::{ConsumerInterval, MemberChange, PartitionOutcome, Rebalancing, Trial, TrialResult};
use crate::base::reports::{TRIAL_GROUP, trial_cluster};
use crate::base::{HostId, SimDuration, SimTime, SortedMap, SortedSet, TopicPartition};
use crate::machine::Fact;
use crate::script::{self, quoted};
use crate::sim::{TraceEvent, TraceKind, World};
use std::sync::Arc;

const WATCHED: SimDuration = SimDuration::from_secs(30);

/// Runs a scenario to its end, runs one more command, and reports how it affected a group.
///
/// # Errors
/// Fails if the scenario or the command is invalid.
pub fn reading(
    scenario: &str,
    group: &str,
    line: &str,
    seed: u64,
    watched: SimDuration,
) -> Result<TrialResult, script::Error> {
    Observation::begin(scenario, group, line, seed, watched)?.finish()
}

/// Runs a scenario incrementally while observing one of its groups.
#[derive(Debug)]
pub struct Observation {
    session: Session,
    group: Arc<str>,
    /// The command to run after the scenario ends.
    line: String,
    watched: SimDuration,
    watch: Watch,
    /// When that command ran.
    at: Option<SimTime>,
}

impl Observation {
    /// Forms the trial's group under the rebalance protocol `how`, and makes the trial's change.
    pub fn of_trial(trial: &Trial, how: Rebalancing) -> Self {
        Self::begin(&trial.script(how), TRIAL_GROUP, &trial.line(how), trial.seed, WATCHED)
            .expect("the script is valid")
    }

    /// Like `of_trial`, but copies one of the groups in `world`: its consumers with their topics, timeouts, and processing
    /// times, and the producers that write to those topics. Returns `None` if the group has no simulated consumers.
    pub fn of_group(world: &World, group: &str, change: MemberChange, how: Rebalancing) -> Option<Self> {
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
        let line = |name: &str, like: &crate::client::Consumer| {
            let (topics, work) =
                (like.topics().map(|it| &**it).collect::<Vec<_>>().join(","), &like.config().application);
            format!(
                "consumer {name} --topic {topics} --group {} --work {}-{} --assign-cost {} --revoke-cost {} \
                 --command-property auto.offset.reset=earliest {}",
                quoted(group),
                work.work,
                work.work + work.work_spread,
                work.assign_cost,
                work.revoke_cost,
                how.flags(name, timeouts)
            )
        };
        members.iter().for_each(|member| script += &(line(member.name(), member) + "\n"));
        script += &format!("run 25s\nrun until rebalancing({}) = 0\n", quoted(group));
        let change = change.line(first.name(), line("new-consumer", first));
        Self::begin(&script, group, &change, 1, WATCHED + timeouts[0]).ok()
    }

    /// Runs a trial to its end.
    pub fn run_trial(trial: &Trial, how: Rebalancing) -> TrialResult {
        Self::of_trial(trial, how).finish().expect("the trial's command is valid")
    }

    fn begin(scenario: &str, group: &str, line: &str, seed: u64, watched: SimDuration) -> Result<Self, script::Error> {
        let session = Session::start(scenario, seed)?;
        Ok(Self { session, group: group.into(), line: line.into(), watched, watch: Watch::default(), at: None })
    }

    fn finish(mut self) -> Result<TrialResult, script::Error> {
        loop {
            if let Some(course) = self.go_on()? {
                return Ok(course);
            }
        }
    }

    /// Runs at most one simulated second. Returns the result once the observation is complete.
    ///
    /// # Errors
    /// Fails if the command is rejected.
    pub fn go_on(&mut self) -> Result<Option<TrialResult>, script::Error> {
        let now = self.session.world().now();
        let next = now + SimDuration::from_secs(1);
        let Some(at) = self.at else {
            while !self.session.lines_are_over() && self.session.world().now() < next && self.session.step() {}
            self.watch.take(&mut self.session, &self.group);
            if self.session.lines_are_over() {
                self.at = Some(self.session.world().now());
                self.watch.worked_before = true;
                self.session.command(&self.line)?;
            }
            return Ok(None);
        };
        let until = at + self.watched;
        self.session.advance_to(next.min(until));
        self.watch.take(&mut self.session, &self.group);
        let is_over = self.session.world().now() >= until;
        Ok(is_over.then(|| std::mem::take(&mut self.watch).course(at, until)))
    }
}

/// The observations of a group so far.
#[derive(Debug, Default)]
struct Watch {
    readings: SortedMap<TopicPartition, Vec<(HostId, ConsumerInterval)>>,
    members: SortedSet<HostId>,
    worked: SortedMap<TopicPartition, SortedSet<i64>>,
    again: SortedMap<TopicPartition, u64>,
    /// Set at the membership change. Reprocessed records only count from then on.
    worked_before: bool,
}

impl Watch {
    fn take(&mut self, session: &mut Session, group: &str) {
        let events = session.take_trace();
        let of_group = session.world().consumers().filter(|(_, consumer)| consumer.group() == Some(group));
        self.members.extend(of_group.map(|(host, _)| host));
        events.iter().for_each(|event| self.see(event, session));
    }

    fn see(&mut self, event: &TraceEvent, session: &Session) {
        let Some(host) = event.host.filter(|host| self.members.contains(host)) else { return };
        match &event.kind {
            TraceKind::Exited => self.end(host, event.at, |_| true),
            TraceKind::Fact(Fact::OffsetReset { partition, .. }) => {
                let readings = self.readings.entry(partition.clone()).or_default();
                if !readings.iter().any(|(of, reading)| *of == host && reading.to.is_none()) {
                    let name = session.world().host_name(host);
                    let consumer = name.strip_prefix("consumer ").unwrap_or(name).into();
                    readings.push((host, ConsumerInterval { consumer, from: event.at, to: None }));
                }
            }
            TraceKind::Fact(Fact::PartitionsRevoked { partitions, .. } | Fact::PartitionsLost { partitions, .. }) => {
                self.end(host, event.at, |tp| partitions.contains(tp));
            }
            TraceKind::Fact(Fact::Processed { partition, first_offset, last_offset, .. }) => {
                let worked = self.worked.entry(partition.clone()).or_default();
                let again = (*first_offset..=*last_offset).filter(|offset| !worked.insert(*offset)).count();
                if self.worked_before {
                    *self.again.entry(partition.clone()).or_default() += again as u64;
                }
            }
            _ => {}
        }
    }

    fn end(&mut self, host: HostId, at: SimTime, ends: impl Fn(&TopicPartition) -> bool) {
        let ended = self.readings.iter_mut().filter(|(tp, _)| ends(tp)).flat_map(|(_, readings)| readings);
        ended.filter(|(of, reading)| *of == host && reading.to.is_none()).for_each(|(_, it)| it.to = Some(at));
    }

    fn course(self, at: SimTime, until: SimTime) -> TrialResult {
        let fate = |(partition, readings): (TopicPartition, Vec<(HostId, ConsumerInterval)>)| {
            let all = readings.into_iter().map(|(_, reading)| reading);
            let readings: Vec<ConsumerInterval> = all.filter(|reading| reading.to.is_none_or(|to| to >= at)).collect();
            let again = self.again.get(&partition).copied().unwrap_or(0);
            PartitionOutcome { unread: unread(&readings, at, until), partition, readings, again }
        };
        TrialResult { at, until, partitions: self.readings.into_iter().map(fate).collect() }
    }
}

/// Returns how long the partition had no consumer between `at` and `until`.
fn unread(readings: &[ConsumerInterval], at: SimTime, until: SimTime) -> SimDuration {
    let (mut read_to, mut unread) = (at, SimDuration::ZERO);
    for reading in readings {
        if reading.from > read_to {
            unread = unread + reading.from.since(read_to);
        }
        read_to = read_to.max(reading.to.unwrap_or(until));
    }
    unread + until.max(read_to).since(read_to)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unread_time_is_the_gaps_between_consumers() {
        let at = |seconds: u64| SimTime(seconds * 1_000_000);
        let reading = |from, to: Option<u64>| ConsumerInterval { consumer: "c".into(), from: at(from), to: to.map(at) };
        let seconds = |readings: &[ConsumerInterval]| unread(readings, at(10), at(30)).0 / 1_000_000;
        assert_eq!(seconds(&[reading(1, None)]), 0);
        assert_eq!(seconds(&[reading(1, Some(12)), reading(15, None)]), 3);
        assert_eq!(seconds(&[reading(1, Some(12)), reading(11, Some(20)), reading(22, Some(25))]), 7);
        assert_eq!(seconds(&[]), 20);
    }

    /// The fewer partitions a protocol revokes, the fewer are interrupted.
    #[test]
    fn only_the_eager_protocol_interrupts_partitions_that_do_not_move() {
        let trial = Trial { change: MemberChange::Joins, members: 2, partitions: 6, seed: 1 };
        let interrupted = |how| {
            let course = Observation::run_trial(&trial, how);
            assert!(course.settled().is_some(), "{how:?}: {course:#?}");
            let count =
                |of: &dyn Fn(&PartitionOutcome) -> bool| course.partitions.iter().filter(|fate| of(fate)).count();
            (count(&|fate| fate.unread > SimDuration::ZERO), count(&PartitionOutcome::has_moved))
        };
        let [eager, cooperative, consumer] = Rebalancing::ALL.map(interrupted);
        assert_eq!((eager.0, cooperative, consumer), (6, (2, 2), (2, 2)));
    }

    #[test]
    fn a_dead_members_partitions_resume_after_its_session_timeout() {
        let trial = Trial { change: MemberChange::Dies, members: 3, partitions: 3, seed: 2 };
        for how in Rebalancing::COMPARED {
            let course = Observation::run_trial(&trial, how);
            let seconds = course.longest_unread().0 / 1_000_000;
            assert!((4..=12).contains(&seconds), "{how:?}: {course:#?}");
            assert!(course.partitions.iter().any(|fate| fate.again > 0), "{how:?}: {course:#?}");
        }
    }
}
