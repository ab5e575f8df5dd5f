//! Marks faults on the charts, from the command that caused each one until the command that undid it.

use super::monitoring::slows_down;
use crate::base::reports::FaultMarker;
use crate::base::{HostId, SimTime, Vector};
use crate::sim::{Fault, World};
use crate::storage::DiskFault;

const MAX_MARKERS: usize = 200;

/// Something that stays wrong until a command undoes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Condition {
    Down(HostId),
    Paused(HostId),
    /// The lower ID is first.
    Cut([HostId; 2]),
    SlowLink([HostId; 2]),
    SlowDisk(HostId),
    SlowCpu(HostId),
    Skewed(HostId),
    BadDisk(HostId),
}

#[derive(Clone, Debug, Default)]
pub(in crate::sim) struct Markers {
    /// Each marker, and the conditions that keep it open.
    entries: Vector<(FaultMarker, Vec<Condition>)>,
    /// The first words of the current command, unless it already has a marker.
    label: Option<String>,
}

impl Markers {
    pub(super) fn list(&self) -> Vec<FaultMarker> {
        self.entries.iter().map(|(marker, _)| marker.clone()).collect()
    }

    pub(super) fn on_command(&mut self, line: &str) {
        let words: Vec<&str> = line.split_whitespace().take(3).take_while(|word| !word.starts_with("--")).collect();
        self.label = Some(words.join(" "));
    }

    /// Gives the current command a marker, unless it has one.
    pub(in crate::sim) fn add(&mut self, at: SimTime, until: Option<SimTime>) {
        let Some(command) = self.label.take() else { return };
        if self.entries.len() == MAX_MARKERS {
            self.entries.pop_front();
        }
        self.entries.push_back((FaultMarker { at, until, command }, Vec::new()));
    }

    /// Adds one marker for all the consumers that start at the same time.
    pub(super) fn add_consumer(&mut self, now: SimTime) {
        if self.entries.last().is_none_or(|(last, _)| last.at < now) {
            self.label = Some("add consumers".into());
            self.add(now, Some(now));
        }
    }

    /// Records that the current command caused a condition, or undid it. Either ends its earlier marker.
    fn set_condition(&mut self, now: SimTime, condition: Condition, is_active: bool) {
        self.end_conditions(now, |other| other == condition);
        if is_active {
            self.add(now, None);
            if let Some((marker, conditions)) = self.entries.back_mut() {
                marker.until = None;
                conditions.push(condition);
            }
        }
    }

    pub(super) fn on_started(&mut self, now: SimTime, host: HostId) {
        self.end_conditions(now, |condition| {
            condition == Condition::Down(host) || condition == Condition::Paused(host)
        });
    }

    fn end_conditions(&mut self, now: SimTime, is_over: impl Fn(Condition) -> bool) {
        for (marker, conditions) in self.entries.iter_mut().filter(|(marker, _)| marker.until.is_none()) {
            conditions.retain(|condition| !is_over(*condition));
            if conditions.is_empty() {
                marker.until = Some(now);
            }
        }
    }
}

impl World {
    /// Ends the markers of a process that won't return, because another one has replaced it.
    pub(crate) fn mark_replaced(&mut self, host: HostId) {
        let now = self.now();
        self.meter.markers.on_started(now, host);
    }

    /// Updates the markers for a fault that is about to be applied.
    pub(in crate::sim) fn mark_fault(&mut self, fault: &Fault) {
        let now = self.now();
        let pair = |a: HostId, b: HostId| [a.min(b), a.max(b)];
        let (condition, is_active) = match *fault {
            Fault::Crash(host) | Fault::PowerLoss(host) | Fault::Stop(host) => (Condition::Down(host), true),
            Fault::Restart(host) => (Condition::Down(host), self.is_running(host)),
            Fault::Pause(host) => (Condition::Paused(host), true),
            Fault::Resume(host) => (Condition::Paused(host), false),
            Fault::Cut { from, to, .. } => (Condition::Cut(pair(from, to)), true),
            Fault::LimitLink { from, to, limits } => {
                let before = self.links.get(&(from, to)).map(|link| link.limits).unwrap_or_default();
                (Condition::SlowLink(pair(from, to)), slows_down(self, limits.or(before)))
            }
            Fault::SlowDisk(host, factor) => (Condition::SlowDisk(host), factor > 1),
            Fault::SlowCpu(host, factor) => (Condition::SlowCpu(host), factor > 1),
            Fault::Skew(host, micros) => (Condition::Skewed(host), micros != 0),
            Fault::Disk(host, _, fault) => {
                (Condition::BadDisk(host), !matches!(fault, DiskFault::Repair | DiskFault::Replace))
            }
            Fault::Heal(hosts) => {
                return self.meter.markers.end_conditions(now, |condition| match condition {
                    Condition::Cut(link) | Condition::SlowLink(link) => hosts.is_none_or(|(a, b)| pair(a, b) == link),
                    _ => false,
                });
            }
            Fault::Reset(..) | Fault::Delay(..) | Fault::Drop(_) => return self.meter.markers.add(now, Some(now)),
            // A process ends its marker when it starts, and `SlowLink` is applied as `LimitLink`.
            Fault::Start(_) | Fault::StartAll | Fault::SlowLink { .. } => return,
        };
        self.meter.markers.set_condition(now, condition, is_active);
    }
}
