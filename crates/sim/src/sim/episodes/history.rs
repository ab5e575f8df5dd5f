//! The commands, finished stalls, losses, and duplicates that episodes are made of. Only the latest are kept.

use super::Client;
use super::flow::{RECOVERY_TIME, Waits};
use super::obstacle::Reason;
use super::origins::{Action, Causes};
use crate::base::reports::Harm;
use crate::base::{EventId, OrdMap, SimDuration, SimTime, TopicPartition, Vector};
use std::sync::Arc;

/// The most of each kind that are kept.
const MAX_ENTRIES: usize = 2_000;

/// A new entry is only compared with this many earlier ones.
const RECENT_ENTRIES: usize = 64;

/// A client's partitions share a stall if their starts and their ends are all this close.
const SAME_STALL_MARGIN: SimDuration = SimDuration::from_millis(250);

/// Without a command to tie them together, stalls and harms only share an episode if they follow each other this closely.
pub(super) const SAME_EPISODE_GAP: SimDuration = SimDuration::from_secs(10);

/// A shorter stall is just latency. So is one that's shorter than `MIN_RECORD_WAIT`, unless a command caused it.
const MIN_STALL: SimDuration = SimDuration::from_millis(100);

#[derive(Clone, Debug, Default)]
pub(super) struct History {
    pub(super) actions: Vector<Arc<Action>>,
    /// In the order of their ends.
    pub(super) stalls: Vector<Arc<StoredStall>>,
    pub(super) harms: Vector<StoredHarm>,
    /// The number of lost records that `harms` has accounted for.
    pub(super) counted_lost: u64,
    /// The same for each topic's duplicate writes.
    pub(super) counted_writes: OrdMap<Arc<str>, u64>,
    pub(super) dropped_before: Option<SimTime>,
}

#[derive(Clone, Debug)]
pub(super) struct StoredStall {
    pub(super) client: Client,
    pub(super) partitions: Vec<TopicPartition>,
    /// The partition that recovered last, and its waits.
    pub(super) last_partition: TopicPartition,
    pub(super) waits: Waits,
    pub(super) end: SimTime,
    pub(super) causes: Causes,
    pub(super) is_opaque: bool,
    /// The first partition's start and end, which the others have to be close to.
    first: (SimTime, SimTime),
}

#[derive(Clone, Debug)]
pub(super) struct StoredHarm {
    pub(super) at: SimTime,
    pub(super) latest_at: SimTime,
    pub(super) causes: Causes,
    pub(super) harm: Harm,
    pub(super) detail: Option<String>,
    /// The title of the guarantee that it broke.
    pub(super) broken: Option<&'static str>,
}

impl StoredHarm {
    pub(super) fn new(at: SimTime, causes: Causes, harm: Harm, detail: Option<String>) -> Self {
        Self { at, latest_at: at, causes, harm, detail, broken: None }
    }
}

impl StoredStall {
    pub(super) fn new(client: &Client, tp: &TopicPartition, (waits, end): (Waits, SimTime), is_opaque: bool) -> Self {
        let (causes, first) = (waits.causes(end), (waits.start(), end));
        let (partitions, last_partition) = (vec![tp.clone()], tp.clone());
        Self { client: client.clone(), partitions, last_partition, waits, end, causes, is_opaque, first }
    }

    pub(super) fn is_notable(&self) -> bool {
        let minimum = if self.causes.is_empty() { super::MIN_RECORD_WAIT } else { MIN_STALL };
        self.end.since(self.waits.start()) >= minimum
    }

    /// Returns the reason for its longest wait, apart from the round trips that every recovery takes.
    fn main_reason(&self) -> Option<&Reason> {
        let waits = self.waits.spans().map(|(start, next, it)| (next.unwrap_or(self.end).since(start), &it.reason));
        let notable = waits.filter(|(length, reason)| *length > RECOVERY_TIME && !reason.is_brief());
        notable.max_by_key(|(length, _)| *length).map(|(_, reason)| reason)
    }

    /// Returns whether one list of waits can describe both stalls.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        let is_close = |a: SimTime, b: SimTime| a.0.abs_diff(b.0) <= SAME_STALL_MARGIN.0;
        self.client == other.client
            && self.causes == other.causes
            && self.main_reason() == other.main_reason()
            && is_close(self.first.0, other.first.0)
            && is_close(self.first.1, other.first.1)
    }

    pub(super) fn merge(&mut self, other: Self) {
        let start = self.waits.start().min(other.waits.start());
        if other.end > self.end {
            self.last_partition = other.last_partition;
            self.waits = other.waits;
            self.end = other.end;
        }
        self.waits.all[0].0 = start;

        for tp in other.partitions {
            if let Err(index) = self.partitions.binary_search(&tp) {
                self.partitions.insert(index, tp);
            }
        }
    }
}

impl History {
    pub(super) fn add_action(&mut self, action: &Arc<Action>) {
        if self.actions.iter().rev().take(RECENT_ENTRIES).any(|it| it.event == action.event) {
            return;
        }
        let dropped = push_bounded(&mut self.actions, action.clone());
        self.dropped_before = self.dropped_before.max(dropped.map(|it| it.at));
    }

    pub(super) fn action(&self, event: EventId) -> Option<Arc<Action>> {
        self.actions.iter().rev().find(|it| it.event == event).cloned()
    }

    /// Returns whether the stall was long enough to keep.
    pub(super) fn add_stall(
        &mut self,
        client: &Client,
        tp: &TopicPartition,
        stall: (Waits, SimTime),
        is_opaque: bool,
    ) -> bool {
        let stall = StoredStall::new(client, tp, stall, is_opaque);
        if !stall.is_notable() {
            return false;
        }

        let is_recent = |index: &usize| stall.end.since(self.stalls[*index].end) <= SAME_STALL_MARGIN * 2;
        let mut recent = (0..self.stalls.len()).rev().take_while(is_recent);
        if let Some(index) = recent.find(|index| self.stalls[*index].is_same(&stall)) {
            Arc::make_mut(&mut self.stalls[index]).merge(stall);
            return true;
        }

        let dropped = push_bounded(&mut self.stalls, Arc::new(stall));
        self.dropped_before = self.dropped_before.max(dropped.map(|it| it.end));
        true
    }

    pub(super) fn add_harm(&mut self, harm: StoredHarm) {
        let is_same = |known: &StoredHarm| {
            let is_close = harm.at.since(known.latest_at) <= SAME_EPISODE_GAP;
            (&known.causes, &known.detail) == (&harm.causes, &harm.detail) && (is_close || !harm.causes.is_empty())
        };
        let mut recent = (0..self.harms.len()).rev().take(RECENT_ENTRIES);
        if let Some(index) = recent.find(|index| is_same(&self.harms[*index])) {
            self.harms[index].latest_at = harm.at;
            self.harms[index].harm += harm.harm;
            return;
        }

        let dropped = push_bounded(&mut self.harms, harm);
        self.dropped_before = self.dropped_before.max(dropped.map(|it| it.at));
    }
}

/// Adds an entry. Returns the oldest one if it had to make room.
pub(super) fn push_bounded<T: Clone>(entries: &mut Vector<T>, entry: T) -> Option<T> {
    entries.push_back(entry);
    (entries.len() > MAX_ENTRIES).then(|| entries.pop_front()).flatten()
}
