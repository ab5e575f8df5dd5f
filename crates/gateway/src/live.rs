//! Samples the running cluster for the live view.
//!
//! A sample's cost depends on the cluster's size, not on its traffic. When samples get expensive, they become less
//! frequent, so they never take more than a small share of the gateway's time.

use crate::System;
use crate::base::SimTime;
use crate::response::{Answer, Refusal};
use crate::sim::{TraceEvent, TraceKind, World, operator_metrics};
use std::time::Duration;
use terrarium_model::link::encode;
use terrarium_model::live::{Addresses, Health, Update, keep_recent};
use terrarium_model::scene::{Delta, Scene};
use terrarium_model::timeline::{Line, Weight};
use terrarium_protocol::machine::Fact;
use terrarium_watch::observe::Sampler;

/// The cluster for a live view without a script. Records are kept in memory, so each partition has a size limit.
pub const DEFAULT_LIVE_SCRIPT: &str = "\
cluster --set log.retention.bytes=16777216 --set log.segment.bytes=4194304 --set log.retention.check.interval.ms=5000 \\
  --set offsets.topic.segment.bytes=4194304 --set transaction.state.log.segment.bytes=4194304
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3
";

/// The shortest time between samples.
const MIN_INTERVAL: Duration = Duration::from_millis(100);

/// The longest time between samples in a quiet cluster. Rates and timers change without any event.
const QUIET_INTERVAL: Duration = Duration::from_secs(1);

const METRICS_INTERVAL: Duration = Duration::from_secs(3);

/// The time between samples is at least this many times the cost of one.
const SAMPLE_COST_FACTOR: u32 = 40;

/// The number of updates from one keyframe to the next.
const KEYFRAME_INTERVAL: u64 = 100;

/// The maximum size of a command's output in one line of the terminal, in bytes.
const MAX_OUTPUT_BYTES: usize = 16 << 10;

#[derive(Default)]
pub(crate) struct Live {
    pub(crate) addresses: Addresses,
    sampler: Sampler,
    /// The recent lines of the event log, which each keyframe repeats.
    log: Vec<Line>,
    /// The terminal's lines since the last update.
    printed: Vec<Line>,
    update_count: u64,
    /// The earliest time for the next sample.
    earliest_sample_at: Duration,
    has_updates: bool,
    /// Whether a rebalance has started since the last sample.
    has_rebalanced: bool,
    metrics_due: Duration,
}

impl Live {
    pub(crate) fn on_events(&mut self, events: &[TraceEvent]) {
        self.sampler.on_events(events);
        self.has_rebalanced |= events.iter().any(|event| {
            matches!(event.kind, TraceKind::Fact(Fact::GroupRebalancing { .. } | Fact::GroupTargeted { .. }))
        });
        self.has_updates = true;
    }

    /// Adds a command to the terminal.
    pub(crate) fn echo(&mut self, at: SimTime, command: &str) {
        self.add_terminal_line(at, Weight::Notable, command);
    }

    /// Adds a command's result to the terminal.
    pub(crate) fn print(&mut self, at: SimTime, answer: &Result<Answer, Refusal>) {
        match answer {
            Ok(Answer { value, out, err, .. }) => {
                self.add_terminal_line(
                    at,
                    Weight::Routine,
                    &value.as_ref().map(|value| value.rounded()).unwrap_or_default(),
                );
                self.add_terminal_line(at, Weight::Routine, out.as_deref().unwrap_or_default());
                self.add_terminal_line(at, Weight::Alarm, err.as_deref().unwrap_or_default());
            }
            Err(refusal) => self.add_terminal_line(at, Weight::Alarm, &refusal.message),
        }
    }

    fn add_terminal_line(&mut self, at: SimTime, weight: Weight, text: &str) {
        let text = text.trim_end();
        if !text.is_empty() {
            let (head, rest) = text.split_at(text.floor_char_boundary(MAX_OUTPUT_BYTES));
            let text = if rest.is_empty() { head.into() } else { format!("{head}… ({} more bytes)", rest.len()) };
            keep_recent(&mut self.printed, [Line { at, weight, text }]);
            self.has_updates = true;
        }
    }

    /// Returns the wall-clock time of the next sample.
    pub(crate) fn next_sample_at(&self) -> Duration {
        if self.has_updates {
            self.earliest_sample_at
        } else {
            self.earliest_sample_at + (QUIET_INTERVAL - MIN_INTERVAL)
        }
    }

    /// Publishes an update if one is due.
    pub(crate) fn sample(&mut self, world: &World, system: &mut impl System) {
        let start = system.elapsed();
        if start < self.next_sample_at() {
            return;
        }
        let before = self.sampler.situation().clone();
        let (mut delta, mut log) = self.sampler.sample(world);
        keep_recent(&mut self.log, log.iter().cloned());
        let is_keyframe = self.update_count.is_multiple_of(KEYFRAME_INTERVAL);
        if is_keyframe {
            delta = Delta::between(&Scene::default(), self.sampler.scene());
            log = self.log.clone();
        }
        let metrics = (start >= self.metrics_due).then(|| operator_metrics(world));
        if metrics.is_some() {
            self.metrics_due = start + METRICS_INTERVAL;
        }
        system.publish(encode(&Update {
            at: world.now(),
            health: Health::of(self.sampler.scene(), std::mem::take(&mut self.has_rebalanced)),
            metrics,
            keyframe: is_keyframe.then(|| self.addresses.clone()),
            delta,
            situation: Some(self.sampler.situation()).filter(|now| is_keyframe || **now != before).cloned(),
            log,
            printed: std::mem::take(&mut self.printed),
        }));
        let end = system.elapsed();
        // The first sample covers the whole script, so it says little about the next one. A pause of the whole process
        // doesn't either, so the wait has a limit.
        let interval = if self.update_count == 0 { MIN_INTERVAL } else { (end - start) * SAMPLE_COST_FACTOR };
        self.earliest_sample_at = end + interval.clamp(MIN_INTERVAL, 5 * QUIET_INTERVAL);
        self.has_updates = false;
        self.update_count += 1;
    }
}
