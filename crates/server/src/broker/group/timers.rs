//! Keeps a group shard's timers (Kafka's `CoordinatorTimer`).
//!
//! Each timer has a key, and scheduling a key again replaces its timer.

use crate::base::{Countdown, OrdMap, SimDuration, SimTime};
use crate::wire::StrBytes;

/// Identifies a timer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TimerKey {
    /// A classic group member's session timeout, by group ID and member ID.
    Heartbeat(StrBytes, StrBytes),
    /// A classic group's join timeout.
    Join(StrBytes),
    /// A classic group's sync timeout.
    Sync(StrBytes),
    /// A consumer or share group member's session timeout, by group ID and member ID.
    Session(StrBytes, StrBytes),
    /// A consumer group member's deadline for revoking partitions.
    Revocation(StrBytes, StrBytes),
    /// The rejoin deadline for a classic member of a consumer group.
    ClassicJoin(StrBytes, StrBytes),
    /// The sync deadline for a classic member of a consumer group.
    ClassicSync(StrBytes, StrBytes),
    /// The pending resolution of a consumer group's regular expressions.
    Regexes(StrBytes),
    /// The time that a share group's partitions have to finish initializing before a heartbeat tries again.
    ShareInitialization(StrBytes),
    /// The next check for expired offsets.
    Expiration,
}

/// Extra data for a timer, such as [`TimerKey::Join`] or [`TimerKey::Sync`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TimerTask {
    /// No extra data.
    Plain,
    /// The initial rebalance delay (KIP-134). It lasts `delay_ms` and can be extended by up to `remaining_ms`.
    InitialDelay { delay_ms: i64, remaining_ms: i64 },
    /// The generation that must sync, or the epoch in which a member must revoke partitions.
    Generation(i32),
}

#[derive(Clone, Debug)]
struct Entry {
    since: SimTime,
    deadline: SimTime,
    /// Breaks ties, so timers with the same deadline fire in the order they were scheduled.
    sequence: u64,
    task: TimerTask,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Timers {
    by_key: OrdMap<TimerKey, Entry>,
    by_deadline: OrdMap<(SimTime, u64), TimerKey>,
    next_sequence: u64,
}

impl Timers {
    /// Schedules a timer to fire `delay_ms` after `now`.
    pub(super) fn schedule(&mut self, key: TimerKey, now: SimTime, delay_ms: i64, task: TimerTask) {
        self.cancel(&key);
        let deadline = now + SimDuration::from_millis(delay_ms.max(0) as u64);
        let sequence = self.next_sequence;
        self.next_sequence += 1;
        self.by_deadline.insert((deadline, sequence), key.clone());
        self.by_key.insert(key, Entry { since: now, deadline, sequence, task });
        debug_assert_eq!(self.by_key.len(), self.by_deadline.len(), "every timer has exactly one deadline");
    }

    /// Cancels a timer, if it's running.
    pub(super) fn cancel(&mut self, key: &TimerKey) {
        if let Some(entry) = self.by_key.remove(key) {
            self.by_deadline.remove(&(entry.deadline, entry.sequence));
        }
    }

    /// Returns a timer's start, deadline, and task, or `None` if it isn't running.
    pub(super) fn countdown(&self, key: &TimerKey) -> Option<(Countdown, TimerTask)> {
        let entry = self.by_key.get(key)?;
        Some((Countdown { since: entry.since, until: entry.deadline }, entry.task))
    }

    /// Returns when the next timer fires.
    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.by_deadline.get_min().map(|((deadline, _), _)| *deadline)
    }

    /// Removes and returns the next timer that is due.
    pub(super) fn pop_due(&mut self, now: SimTime) -> Option<(TimerKey, TimerTask)> {
        let (at, key) = self.by_deadline.get_min().filter(|((deadline, _), _)| *deadline <= now)?;
        let (at, key) = (*at, key.clone());
        self.by_deadline.remove(&at);
        let entry = self.by_key.remove(&key).expect("every deadline has an entry in `by_key`");
        Some((key, entry.task))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rescheduling_a_timer_replaces_its_deadline() {
        let mut timers = Timers::default();
        let key = |name: &'static str| TimerKey::Join(StrBytes::from_static_str(name));
        timers.schedule(key("a"), SimTime::ZERO, 10, TimerTask::Plain);
        timers.schedule(key("b"), SimTime::ZERO, 10, TimerTask::Plain);
        timers.schedule(key("a"), SimTime::ZERO, 10, TimerTask::Generation(3));
        timers.schedule(key("c"), SimTime::ZERO, -5, TimerTask::Plain);
        assert_eq!(timers.pop_due(SimTime::ZERO), Some((key("c"), TimerTask::Plain)));
        assert_eq!(timers.pop_due(SimTime(9_999)), None);
        assert_eq!(timers.next_deadline(), Some(SimTime(10_000)));
        assert_eq!(timers.pop_due(SimTime(10_000)), Some((key("b"), TimerTask::Plain)));
        assert_eq!(timers.pop_due(SimTime(10_000)), Some((key("a"), TimerTask::Generation(3))));
        assert_eq!((timers.pop_due(SimTime(u64::MAX)), timers.next_deadline()), (None, None));
    }
}
