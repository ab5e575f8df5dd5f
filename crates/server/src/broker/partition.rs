//! A broker's state for one partition (`kafka.cluster.Partition`): its metadata and, on the leader, the ISR and
//! follower progress.
//!
//! The leader tracks each follower's log end offset, and the last time that the follower was *caught up* (had the
//! leader's entire log). It learns both from the follower's fetches, and makes three decisions with them:
//!
//! - [`Partition::new_high_watermark`]: records are committed once every replica in the ISR has them.
//! - [`Partition::shrunk_isr`]: a follower leaves the ISR if it hasn't caught up for `replica.lag.time.max.ms`. Lag is
//!   measured in time, not in records, so a short burst of writes doesn't remove a healthy follower.
//! - [`Partition::expanded_isr`]: a follower joins the ISR once it has every record that may be committed.
//!
//! Together, they keep every committed record on every ISR member, so the controller can elect any of them.
//!
//! A leader can only treat a replica as in sync once the controller has committed the change, and must keep waiting for
//! a replica until the controller has removed it. So an ISR change is *pending* at first. The leader already waits for
//! a follower that is being added (the *maximal* ISR), and still waits for one that is being removed (KIP-497).

use super::config::TopicConfig;
use crate::base::{OrdMap, SimDuration, SimTime, Slots, SortedMap, TopicPartition};
use crate::cluster::PartitionRegistration;
use crate::storage::{Log, LogId};
use std::ops::Index;
use std::sync::Arc;
use uuid::Uuid;

/// A partition that has a replica on this broker.
#[derive(Clone, Debug)]
pub struct Partition {
    pub topic_id: Uuid,
    /// The partition's state as of the last applied metadata record.
    pub metadata: Arc<PartitionRegistration>,
    pub config: Arc<TopicConfig>,
    pub log: LogId,
    pub role: PartitionRole,
}

/// A broker's partitions, indexed by name and, for constant-time lookup, by log.
#[derive(Clone, Debug, Default)]
pub(super) struct Partitions {
    logs: OrdMap<TopicPartition, LogId>,
    by_log: Slots<Arc<Partition>>,
}

impl Partitions {
    pub(super) fn log(&self, tp: &TopicPartition) -> Option<LogId> {
        self.logs.get(tp).copied()
    }

    pub(super) fn get(&self, tp: &TopicPartition) -> Option<&Partition> {
        self.by_log(self.log(tp)?)
    }

    pub(super) fn by_log(&self, log: LogId) -> Option<&Partition> {
        self.by_log.get(log.index()).map(|partition| &**partition)
    }

    /// Like `get`, but faster if the partition still has the log that it had earlier.
    pub(super) fn get_with_hint(&self, tp: &TopicPartition, log: Option<LogId>) -> Option<&Partition> {
        log.and_then(|log| self.by_log(log)).or_else(|| self.get(tp))
    }

    pub(super) fn get_mut(&mut self, tp: &TopicPartition) -> Option<&mut Partition> {
        self.by_log_mut(self.log(tp)?)
    }

    pub(super) fn by_log_mut(&mut self, log: LogId) -> Option<&mut Partition> {
        self.by_log.get_mut(log.index()).map(Arc::make_mut)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&TopicPartition, &Partition)> {
        self.logs.iter().filter_map(|(tp, log)| Some((tp, self.by_log(*log)?)))
    }

    pub(super) fn of_topic<'a>(&'a self, topic: &'a Arc<str>) -> impl Iterator<Item = &'a TopicPartition> {
        let from = TopicPartition::new(topic.clone(), 0);
        self.logs.range(from..).map(|(tp, _)| tp).take_while(move |tp| tp.topic == *topic)
    }

    pub(super) fn insert(&mut self, tp: TopicPartition, partition: Partition) {
        self.logs.insert(tp, partition.log);
        self.by_log.insert(partition.log.index(), Arc::new(partition));
    }

    pub(super) fn remove(&mut self, tp: &TopicPartition) {
        if let Some(log) = self.logs.remove(tp) {
            self.by_log.remove(log.index());
        }
    }
}

impl Index<&TopicPartition> for Partitions {
    type Output = Partition;

    fn index(&self, tp: &TopicPartition) -> &Partition {
        self.get(tp).expect("the partition exists")
    }
}

#[derive(Clone, Debug)]
pub enum PartitionRole {
    Leader(Box<Leader>),
    /// Also used when the partition has no leader.
    Follower,
}

/// The state that only a leader keeps.
#[derive(Clone, Debug)]
pub struct Leader {
    /// The first offset of the leader's epoch.
    pub epoch_start_offset: i64,
    /// The proposed ISR, until the controller responds.
    pub pending_isr: Option<Vec<i32>>,
    /// The followers, by broker ID.
    pub followers: SortedMap<i32, FollowerState>,
}

/// A follower's progress, as seen in its fetches (`Replica`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerState {
    /// The last fetch offset, which means the follower has everything before it. -1 before the first fetch.
    pub log_end_offset: i64,
    pub log_start_offset: i64,
    /// The last time the follower was known to have the leader's entire log.
    pub last_caught_up: Option<SimTime>,
    last_fetch: Option<SimTime>,
    /// The leader's log end offset at the time of the last fetch.
    last_fetch_leader_log_end_offset: i64,
    /// The broker epoch in the follower's fetches. -1 if the follower predates KIP-903.
    pub broker_epoch: Option<i64>,
}

/// Which of a follower's offsets changed in a fetch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FollowerMoved {
    /// The log start offset changed. Only this can move the low watermark.
    pub start: bool,
    /// The log end offset changed. Only this can move the high watermark.
    pub end: bool,
}

impl FollowerState {
    /// Creates the state for a follower that hasn't fetched from this leader yet. ISR members count as caught up.
    fn new(in_sync: bool, now: SimTime) -> Self {
        Self {
            log_end_offset: -1,
            log_start_offset: -1,
            last_caught_up: in_sync.then_some(now),
            last_fetch: None,
            last_fetch_leader_log_end_offset: 0,
            broker_epoch: None,
        }
    }

    /// Returns `true` if the follower has the leader's entire log, or did within `lag_time_max`.
    pub fn is_caught_up(&self, leader_log_end_offset: i64, now: SimTime, lag_time_max: SimDuration) -> bool {
        self.log_end_offset == leader_log_end_offset || self.last_caught_up.is_some_and(|at| now <= at + lag_time_max)
    }

    /// Records a fetch from `offset`.
    fn record_fetch(&mut self, offset: i64, start: i64, leader_log_end_offset: i64, now: SimTime, broker_epoch: i64) {
        if offset >= leader_log_end_offset {
            self.last_caught_up = self.last_caught_up.max(Some(now));
        } else if offset >= self.last_fetch_leader_log_end_offset {
            // The follower now has everything that existed at its previous fetch. Without this case, a follower of a
            // busy partition might never count as caught up, because new records keep arriving between its fetches.
            self.last_caught_up = self.last_caught_up.max(self.last_fetch);
        }

        self.log_start_offset = start;
        self.log_end_offset = offset;
        self.last_fetch_leader_log_end_offset = leader_log_end_offset.max(self.last_fetch_leader_log_end_offset);
        self.last_fetch = Some(now);
        self.broker_epoch = Some(broker_epoch);
    }
}

/// The broker state that a leader needs besides the partition itself.
pub struct LeaderContext<'a> {
    /// This broker's ID.
    pub broker: i32,
    pub now: SimTime,
    /// `replica.lag.time.max.ms`.
    pub lag_time_max: SimDuration,
    /// Whether a broker with this epoch can join an ISR: it must be unfenced, not shutting down, and the registered
    /// incarnation.
    pub is_eligible: &'a dyn Fn(i32, Option<i64>) -> bool,
}

impl Partition {
    /// Creates a new replica, which starts as a follower.
    pub fn new(topic_id: Uuid, metadata: Arc<PartitionRegistration>, config: Arc<TopicConfig>, log: LogId) -> Self {
        Self { topic_id, metadata, config, log, role: PartitionRole::Follower }
    }

    /// Returns the leader state if this broker is the leader.
    pub fn leader(&self) -> Option<&Leader> {
        match &self.role {
            PartitionRole::Leader(leader) => Some(&**leader),
            PartitionRole::Follower => None,
        }
    }

    fn leader_mut(&mut self) -> Option<&mut Leader> {
        match &mut self.role {
            PartitionRole::Leader(leader) => Some(leader),
            PartitionRole::Follower => None,
        }
    }

    /// Makes this replica the leader, or updates its metadata if it already is (`makeLeader`). Returns `true` if the
    /// leader epoch changed.
    pub fn make_leader(
        &mut self,
        broker: i32,
        metadata: Arc<PartitionRegistration>,
        log: &mut Log,
        now: SimTime,
    ) -> bool {
        let is_new_epoch = self.leader().is_none() || metadata.leader_epoch > self.metadata.leader_epoch;

        if is_new_epoch {
            // Record the epoch before it has any records. A follower can have a later epoch than this log's last
            // record, and the leader must still be able to tell it where to truncate.
            log.begin_leader_epoch(metadata.leader_epoch);

            // Progress from an earlier epoch can't be trusted, because the followers may have truncated since then.
            let followers = metadata.replicas.iter().filter(|replica| **replica != broker);
            let state = |replica: &i32| (*replica, FollowerState::new(metadata.isr.contains(replica), now));
            let mut followers: SortedMap<i32, FollowerState> = followers.map(state).collect();
            followers.shrink_to_fit();

            let epoch_start_offset = log.log_end_offset();
            self.role = PartitionRole::Leader(Box::new(Leader { epoch_start_offset, pending_isr: None, followers }));
        } else {
            // The leader epoch is the same, so the followers keep their progress. The controller's state replaces any
            // proposed ISR.
            let leader = self.leader_mut().expect("the replica is already the leader");
            leader.pending_isr = None;

            let previous = std::mem::take(&mut leader.followers);
            let new_state = |replica: &i32| FollowerState::new(metadata.isr.contains(replica), now);
            let state =
                |replica: &i32| (*replica, previous.get(replica).copied().unwrap_or_else(|| new_state(replica)));
            leader.followers = metadata.replicas.iter().filter(|replica| **replica != broker).map(state).collect();
        }

        self.metadata = metadata;
        is_new_epoch
    }

    /// Makes this replica a follower (`makeFollower`). Returns `true` if the epoch is new, so fetching must restart.
    pub fn make_follower(&mut self, metadata: Arc<PartitionRegistration>, is_new: bool) -> bool {
        let is_new_epoch = is_new || metadata.leader_epoch > self.metadata.leader_epoch;
        self.role = PartitionRole::Follower;
        self.metadata = metadata;
        is_new_epoch
    }

    /// Returns the replicas that the high watermark waits for: the ISR plus any pending additions.
    pub fn maximal_isr(&self) -> impl Iterator<Item = i32> {
        let pending = self.leader().and_then(|leader| leader.pending_isr.as_deref()).unwrap_or_default();
        let isr = &self.metadata.isr;
        isr.iter().copied().chain(pending.iter().copied().filter(|replica| !isr.contains(replica)))
    }

    /// Returns `true` if the ISR is smaller than `min.insync.replicas`, capped at the replication factor.
    pub fn is_under_min_isr(&self) -> bool {
        self.metadata.isr.len() < self.config.min_insync_replicas.min(self.metadata.replicas.len())
    }

    /// Records a fetch from a follower whose log spans `start` to `offset`, and returns what changed
    /// (`updateFollowerFetchState`).
    pub fn follower_fetched(
        &mut self,
        replica: i32,
        (start, offset): (i64, i64),
        broker_epoch: i64,
        log_end_offset: i64,
        now: SimTime,
    ) -> FollowerMoved {
        let follower = self.leader_mut().and_then(|leader| leader.followers.get_mut(&replica));
        let Some(follower) = follower else { return FollowerMoved::default() };

        let moved = FollowerMoved { start: follower.log_start_offset != start, end: follower.log_end_offset != offset };
        follower.record_fetch(offset, start, log_end_offset, now, broker_epoch);
        moved
    }

    /// Records that a caught-up follower kept fetching, most recently at `at`.
    pub fn follower_fetched_again(&mut self, replica: i32, at: SimTime) {
        let follower = self.leader_mut().and_then(|leader| leader.followers.get_mut(&replica));
        if let Some(follower) = follower {
            follower.last_caught_up = follower.last_caught_up.max(Some(at));
            follower.last_fetch = follower.last_fetch.max(Some(at));
        }
    }

    /// Expands the ISR: returns it with `replica` added, if that follower has caught up (`maybeExpandIsr`). It must be
    /// eligible and outside the ISR, and have reached both the high watermark and the start of the leader's epoch.
    pub fn expanded_isr(&self, replica: i32, log: &Log, context: &LeaderContext<'_>) -> Option<Vec<i32>> {
        let leader = self.leader().filter(|leader| leader.pending_isr.is_none())?;
        let follower = leader.followers.get(&replica)?;

        // A new leader's high watermark can be behind the old leader's, so any record from before this epoch may
        // already be committed. A follower without those records could lose them if it were elected.
        let in_sync =
            follower.log_end_offset >= log.high_watermark() && follower.log_end_offset >= leader.epoch_start_offset;
        if self.metadata.isr.contains(&replica) || !in_sync || !(context.is_eligible)(replica, follower.broker_epoch) {
            return None;
        }

        let mut isr = self.metadata.isr.clone();
        isr.push(replica);
        Some(isr)
    }

    /// Returns the ISR without its lagging followers, if there are any (`maybeShrinkIsr`).
    pub fn shrunk_isr(&self, log: &Log, context: &LeaderContext<'_>) -> Option<Vec<i32>> {
        let leader = self.leader().filter(|leader| leader.pending_isr.is_none())?;

        let is_in_sync = |replica: &&i32| {
            let follower = leader.followers.get(*replica);
            let caught_up = |f: &FollowerState| f.is_caught_up(log.log_end_offset(), context.now, context.lag_time_max);
            **replica == context.broker || follower.is_some_and(caught_up)
        };

        let isr: Vec<i32> = self.metadata.isr.iter().filter(is_in_sync).copied().collect();
        (isr.len() < self.metadata.isr.len()).then_some(isr)
    }

    /// Sets or clears the ISR proposed to the controller.
    pub fn set_pending_isr(&mut self, isr: Option<Vec<i32>>) {
        if let Some(leader) = self.leader_mut() {
            leader.pending_isr = isr;
        }
    }

    /// Returns the candidate high watermark (`maybeIncrementLeaderHW`): the smallest log end offset among the leader,
    /// the maximal ISR, and caught-up followers waiting to join. Returns `None` while the ISR is below
    /// `min.insync.replicas` (KIP-966).
    pub fn new_high_watermark(&self, log: &Log, context: &LeaderContext<'_>) -> Option<i64> {
        let leader = self.leader()?;

        // While the ISR is below the minimum, nothing is committed, not even `acks=1` writes. So a replica that leaves
        // the ISR at that point has every committed record, and the controller can elect it as an eligible leader
        // replica.
        if self.is_under_min_isr() {
            return None;
        }

        let end = log.log_end_offset();
        let mut high_watermark = end;
        for (replica, follower) in leader.followers.iter() {
            if follower.log_end_offset < high_watermark && self.must_wait_for(*replica, follower, end, context) {
                high_watermark = follower.log_end_offset;
            }
        }

        (high_watermark > log.high_watermark()).then_some(high_watermark)
    }

    /// Returns whether the high watermark waits for a follower. That includes a caught-up follower outside the ISR. It has
    /// to reach the high watermark to join, which might never happen if the high watermark kept moving ahead of it.
    pub(super) fn must_wait_for(
        &self,
        replica: i32,
        follower: &FollowerState,
        log_end_offset: i64,
        context: &LeaderContext<'_>,
    ) -> bool {
        self.maximal_isr().any(|in_sync| in_sync == replica)
            || (follower.is_caught_up(log_end_offset, context.now, context.lag_time_max)
                && (context.is_eligible)(replica, follower.broker_epoch))
    }
}
