//! Builds the record for a partition change, such as a new ISR, new replicas, or an election (Kafka's
//! `PartitionChangeBuilder`).
//!
//! The builder makes all of the related decisions together: whether a reassignment is complete, which replicas stay
//! eligible to lead, which one leads, and whether to bump the leader epoch. The epoch is bumped when the leader
//! changes. It's also bumped when a replica is removed, so the leader stops counting fetches from a replica that could
//! return with a different log. An ISR change alone doesn't bump it, except for a shrink before 3.6.
//!
//! There are three election types (KIP-460, KIP-966):
//!
//! - *Online* (the default): keep the leader if it's alive and in the ISR. Otherwise, elect the first replica that is.
//! - *Preferred*: elect the first replica if it's eligible. Otherwise, fall back to an online election.
//! - *Unclean*: as a last resort, elect any live replica. It becomes the only ISR member, and any records that it's
//!   missing are lost.
//!
//! With eligible leader replicas (ELR), a replica stays *eligible* if its departure leaves the ISR below
//! `min.insync.replicas`, because nothing can be committed without it from then on. If the ISR becomes empty, that
//! replica can lead without losing data. An eligible replica that crashes and restarts loses this status, because its
//! disk can't be trusted. If none are left, the last known leader is elected when it's alive. That's the best available
//! choice, but it counts as unclean. The last known leader is recorded when the partition loses its leader and cleared
//! when a new one is elected.

use super::partition::{DIRECTORY_UNASSIGNED, LEADER_NO_CHANGE};
use super::placement::java_capacity;
use super::{LEADER_NONE, LeaderRecoveryState, MetadataVersion, PartitionRegistration};
use crate::base::Sort;
use crate::wire::VersionedRecord;
use crate::wire::metadata_records::PartitionChangeRecord;
use uuid::Uuid;

/// The type of leader election.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Election {
    /// Prefers the first replica, if it's eligible.
    Preferred,
    /// Keeps the current leader, or else elects the first eligible replica.
    #[default]
    Online,
    /// Like `Online`, but falls back to any live replica.
    Unclean,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ElectionResult {
    /// The new leader's broker ID, or -1 if there is none.
    pub node: i32,
    /// Whether the election can lose records.
    pub unclean: bool,
}

/// Builds a partition change. The fields describe the target state. If they're left as [`PartitionChangeBuilder::new`]
/// sets them, the builder only elects a leader if one is needed.
#[derive(Clone, Debug)]
pub struct PartitionChangeBuilder<'a, L> {
    partition: &'a PartitionRegistration,
    is_acceptable_leader: L,
    version: MetadataVersion,
    min_isr: usize,
    pub election: Election,
    pub target_isr: Vec<i32>,
    /// Includes the replicas that are being removed.
    pub target_replicas: Vec<i32>,
    pub target_removing: Vec<i32>,
    pub target_adding: Vec<i32>,
    pub target_recovery_state: LeaderRecoveryState,
    /// Replicas whose broker is returning from an unclean shutdown.
    pub unclean_shutdown_replicas: Vec<i32>,
    /// A replica and the log directory that its broker assigned it to (KIP-858).
    pub assigned_directory: Option<(i32, Uuid)>,
    /// Whether `eligible.leader.replicas.version` is 1.
    pub elr_enabled: bool,
    /// Whether to record the last known leader and elect it when no other replica is eligible.
    pub use_last_known_leader: bool,
    target_elr: Vec<i32>,
    target_last_known_elr: Vec<i32>,
}

impl<'a, L: Fn(i32) -> bool> PartitionChangeBuilder<'a, L> {
    /// Starts a change to `partition`. Only brokers that pass `is_acceptable_leader` can lead. `min_isr` is the topic's
    /// `min.insync.replicas`, capped at its replication factor.
    pub fn new(
        partition: &'a PartitionRegistration,
        is_acceptable_leader: L,
        version: MetadataVersion,
        min_isr: usize,
    ) -> Self {
        Self {
            partition,
            is_acceptable_leader,
            version,
            min_isr,
            election: Election::Online,
            target_isr: partition.isr.clone(),
            target_replicas: partition.replicas.clone(),
            target_removing: partition.removing_replicas.clone(),
            target_adding: partition.adding_replicas.clone(),
            target_recovery_state: partition.leader_recovery_state,
            unclean_shutdown_replicas: Vec::new(),
            assigned_directory: None,
            elr_enabled: false,
            use_last_known_leader: true,
            target_elr: partition.elr.clone(),
            target_last_known_elr: partition.last_known_elr.clone(),
        }
    }

    /// Elects a partition leader from the ISR, then the ELR, and then by unclean leader election if that's allowed.
    /// Returns the result without applying it.
    pub fn elect_leader(&self) -> ElectionResult {
        let clean = |node| ElectionResult { node, unclean: false };
        let preferred = self.target_replicas.first().filter(|_| self.election == Election::Preferred);
        let may_lead = |replica: &i32| self.is_valid_leader(*replica);

        if let Some(&replica) = preferred.filter(|replica| may_lead(replica)) {
            return clean(replica);
        }

        // Keep a working leader, because every change interrupts the partition's clients.
        if self.is_valid_leader(self.partition.leader) {
            return clean(self.partition.leader);
        }

        // Every valid replica has all of the committed records, so there's no need to compare their logs.
        if let Some(&replica) = self.target_replicas.iter().find(|replica| may_lead(replica)) {
            return clean(replica);
        }

        // No available replica is known to have every committed record, so the remaining choices are unclean. If
        // neither applies, the partition goes offline.
        if let Some(node) = self.last_known_leader() {
            return ElectionResult { node, unclean: true };
        }

        let mut alive = self.target_replicas.iter().filter(|replica| (self.is_acceptable_leader)(**replica));
        match alive.next() {
            Some(&node) if self.election == Election::Unclean => ElectionResult { node, unclean: true },
            _ => clean(LEADER_NONE),
        }
    }

    /// Returns the change record, or `None` if nothing changes. `default_directory` returns the log directory for a
    /// broker's new replicas.
    pub fn build(
        mut self,
        topic_id: Uuid,
        partition_id: i32,
        default_directory: impl Fn(i32) -> Uuid,
    ) -> Option<VersionedRecord> {
        let mut record = PartitionChangeRecord { topic_id, partition_id, ..Default::default() };
        let unchanged = record.clone();

        // Each step builds on the one before it: a completed reassignment changes the ISR, the ISR determines the ELR,
        // and the election chooses from both.
        self.complete_reassignment();
        self.populate_target_elr();
        self.try_election(&mut record);
        self.update_record_elr(&mut record);

        // Without ELR, the last member never leaves the ISR, so the controller knows which replica can safely lead
        // again.
        let isr_may_be_set = !self.target_isr.is_empty() || self.elr_enabled;
        if record.isr.is_none() && isr_may_be_set && self.target_isr != self.partition.isr {
            record.isr = Some(self.target_isr.clone());
        }

        self.maybe_bump_leader_epoch(&mut record);
        self.update_last_known_leader(&mut record);
        self.set_assignment_changes(&mut record, default_directory);
        if self.target_recovery_state != self.partition.leader_recovery_state {
            record.leader_recovery_state = self.target_recovery_state.value();
        }

        if cfg!(debug_assertions) {
            self.debug_assert_valid(&self.partition.merge(&record));
        }
        (record != unchanged).then(|| VersionedRecord::new(record, self.version.partition_record_version()))
    }

    /// Checks the state that a change leads to. This assumes nothing about the state before it, which in ZooKeeper mode
    /// comes from znodes that anyone can edit.
    fn debug_assert_valid(&self, after: &PartitionRegistration) {
        let before = self.partition;
        let has_new_leader = after.has_leader() && after.leader != before.leader;
        let is_unclean = has_new_leader && !self.target_isr.contains(&after.leader);

        debug_assert!(!has_new_leader || after.isr.contains(&after.leader), "the new leader isn't in the ISR");
        debug_assert!(
            !is_unclean || (after.isr.len() == 1 && after.elr.is_empty()),
            "after an unclean election, only the leader is in sync or eligible"
        );
        debug_assert!(
            self.elr_enabled || before.isr.is_empty() || !after.isr.is_empty(),
            "without ELR, the last member must stay in the ISR"
        );
        debug_assert!(!after.elr.iter().any(|id| after.isr.contains(id)), "a replica is in both the ISR and the ELR");
        debug_assert!(
            !after.elr.iter().any(|id| self.unclean_shutdown_replicas.contains(id)),
            "a replica is still eligible after an unclean shutdown"
        );
        // Electing an eligible replica can bring the ISR up to the minimum. The next change then clears the ELR.
        debug_assert!(
            after.elr.is_empty() || after.isr.len() < self.min_isr || has_new_leader,
            "the ELR must be empty when the ISR is large enough"
        );
        debug_assert!(
            after.leader_epoch > before.leader_epoch || before.replicas.iter().all(|id| after.replicas.contains(id)),
            "removing a replica must bump the leader epoch"
        );
    }

    /// Returns `true` if the replica is alive and has every committed record. Eligible leader replicas only qualify
    /// when the ISR is empty.
    fn is_valid_leader(&self, replica: i32) -> bool {
        let eligible = self.target_isr.is_empty() && self.target_elr.contains(&replica);
        (self.target_isr.contains(&replica) || eligible) && (self.is_acceptable_leader)(replica)
    }

    /// Returns the last known leader if it's acceptable and both the ISR and ELR are empty.
    fn last_known_leader(&self) -> Option<i32> {
        let has_no_candidates = self.target_isr.is_empty() && self.target_elr.is_empty();
        match self.partition.last_known_elr[..] {
            [last] if self.elr_enabled && self.use_last_known_leader && has_no_candidates => {
                (self.is_acceptable_leader)(last).then_some(last)
            }
            _ => None,
        }
    }

    /// Completes a reassignment by dropping the old replicas once all of the remaining ones are in the ISR.
    fn complete_reassignment(&mut self) {
        if self.target_removing.is_empty() && self.target_adding.is_empty() {
            return;
        }

        let is_kept = |replica: &i32| !self.target_removing.contains(replica);
        let isr: Vec<i32> = self.target_isr.iter().copied().filter(is_kept).collect();
        let replicas: Vec<i32> = self.target_replicas.iter().copied().filter(is_kept).collect();
        if isr.is_empty() || !replicas.iter().all(|replica| isr.contains(replica)) {
            return;
        }

        self.target_isr = isr;
        self.target_replicas = replicas;
        self.target_removing = Vec::new();
        self.target_adding = Vec::new();
    }

    /// Updates the eligible leader replicas (ELR, KIP-966): those that leave an ISR that ends up below its minimum.
    fn populate_target_elr(&mut self) {
        if !self.elr_enabled {
            return;
        }

        // With enough replicas in the ISR, the high watermark can advance, so those outside it can miss committed
        // records.
        if self.target_isr.len() >= self.min_isr {
            self.target_elr = Vec::new();
            self.target_last_known_elr = Vec::new();
            return;
        }

        // These replicas are safe because nothing has been committed since the ISR fell below the minimum.
        let mut candidates = java_hash_set_order(self.target_elr.iter().chain(&self.partition.isr));
        let is_trusted = |replica: &i32| !self.unclean_shutdown_replicas.contains(replica);
        let is_outside_isr = |replica: &i32| !self.target_isr.contains(replica);
        self.target_elr =
            candidates.iter().copied().filter(|replica| is_outside_isr(replica) && is_trusted(replica)).collect();

        candidates = java_hash_set_order(candidates.iter().chain(&self.partition.last_known_elr));
        candidates.retain(|replica| is_outside_isr(replica) && !self.target_elr.contains(replica));
        self.target_last_known_elr = candidates;
    }

    /// Records a new leader, if one is elected. An unclean election resets the ISR to just that leader.
    fn try_election(&mut self, record: &mut PartitionChangeRecord) {
        let ElectionResult { node, unclean } = self.elect_leader();
        debug_assert!(node == LEADER_NONE || (self.is_acceptable_leader)(node), "the elected broker can't lead");
        debug_assert!(
            unclean || node == LEADER_NONE || self.target_isr.contains(&node) || self.target_elr.contains(&node),
            "a clean election picked a replica that may be missing records"
        );
        debug_assert!(
            !unclean || self.election == Election::Unclean || self.partition.last_known_elr.contains(&node),
            "an unclean election wasn't allowed"
        );
        debug_assert!(
            !unclean || !self.target_replicas.iter().any(|replica| self.is_valid_leader(*replica)),
            "an election was unclean although a clean one was possible"
        );

        if node == self.partition.leader {
            return;
        }

        record.leader = node;
        if unclean {
            // The new leader's log is now the source of truth.
            record.isr = Some(vec![node]);
            let recovering = self.partition.leader_recovery_state == LeaderRecoveryState::Recovering;
            if !recovering && self.version.has_leader_recovery() {
                record.leader_recovery_state = LeaderRecoveryState::Recovering.value();
            }
        } else if self.target_elr.contains(&node) {
            // An eligible replica is only elected when the ISR is empty, so it becomes the only member.
            self.target_isr = vec![node];
            self.target_elr.retain(|replica| *replica != node);
        }
    }

    fn update_record_elr(&mut self, record: &mut PartitionChangeRecord) {
        // At this point, only an unclean election has set the record's ISR. The other replicas may disagree with the
        // new leader's log, so none of them stays eligible.
        let was_unclean = record.isr.is_some();
        if was_unclean || !self.elr_enabled {
            self.target_elr = Vec::new();
            self.target_last_known_elr = Vec::new();
        }

        if self.target_elr != self.partition.elr {
            record.eligible_leader_replicas = Some(self.target_elr.clone());
        }

        // With `use_last_known_leader`, this field stores the last leader instead. See `update_last_known_leader`.
        if !self.use_last_known_leader && self.target_last_known_elr != self.partition.last_known_elr {
            record.last_known_elr = Some(self.target_last_known_elr.clone());
        }
    }

    fn update_last_known_leader(&self, record: &mut PartitionChangeRecord) {
        if !self.use_last_known_leader || !self.elr_enabled {
            return;
        }

        let has_last_known_leader = !self.partition.last_known_elr.is_empty();
        if record.leader == LEADER_NONE && !has_last_known_leader {
            record.last_known_elr = Some(vec![self.partition.leader]);
        } else if record.leader >= 0 && has_last_known_leader {
            record.last_known_elr = Some(Vec::new());
        }
    }

    /// Sets the record's leader to the current leader when the epoch needs a bump without a leader change.
    fn maybe_bump_leader_epoch(&self, record: &mut PartitionChangeRecord) {
        if record.leader != LEADER_NO_CHANGE {
            return;
        }

        let has_lost_member = |new: &[i32], old: &[i32]| old.iter().any(|replica| !new.contains(replica));
        let replica_removed = has_lost_member(&self.target_replicas, &self.partition.replicas);
        let isr_shrinks = record.isr.as_ref().is_some_and(|isr| has_lost_member(isr, &self.partition.isr));
        if replica_removed || (isr_shrinks && !self.version.keeps_leader_epoch_on_isr_shrink()) {
            record.leader = self.partition.leader;
        }
    }

    fn set_assignment_changes(&self, record: &mut PartitionChangeRecord, default_directory: impl Fn(i32) -> Uuid) {
        let partition = self.partition;
        if !self.target_replicas.is_empty() {
            let directory = |replica: &i32| match self.assigned_directory {
                Some((assigned, directory)) if assigned == *replica => directory,
                _ => partition.directory(*replica).unwrap_or_else(|| default_directory(*replica)),
            };
            let directories: Vec<Uuid> = self.target_replicas.iter().map(directory).collect();
            if self.version.has_directories() && directories != partition.directories {
                record.directories = Some(directories);
            }
            if self.target_replicas != partition.replicas {
                record.replicas = Some(self.target_replicas.clone());
            }
        }

        if self.target_removing != partition.removing_replicas {
            record.removing_replicas = Some(self.target_removing.clone());
        }
        if self.target_adding != partition.adding_replicas {
            record.adding_replicas = Some(self.target_adding.clone());
        }
    }
}

/// Deduplicates replicas and returns them in Java's `HashSet` iteration order, because that order is visible in
/// records.
fn java_hash_set_order<'a>(replicas: impl Iterator<Item = &'a i32>) -> Vec<i32> {
    let mut unique = Vec::new();
    for replica in replicas {
        if !unique.contains(replica) {
            unique.push(*replica);
        }
    }

    let buckets = java_capacity(unique.len());
    unique.order_by_key(|replica| *replica as usize & (buckets - 1));
    unique
}

/// Returns the directory for a broker's new replicas, given its registered directories.
pub fn default_directory(registered: &[Uuid]) -> Uuid {
    match registered {
        [] => super::partition::DIRECTORY_MIGRATING,
        [only] => *only,
        _ => DIRECTORY_UNASSIGNED,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::MetadataRecord;

    const MIN_ISR: usize = 2;

    fn partition(replicas: &[i32], isr: &[i32]) -> PartitionRegistration {
        PartitionRegistration::new(replicas.to_vec(), vec![DIRECTORY_UNASSIGNED; replicas.len()], isr.to_vec())
    }

    /// Returns the result of changing the ISR of `before` to `isr` when only the `alive` brokers can lead.
    fn change(
        before: &PartitionRegistration,
        isr: &[i32],
        alive: &[i32],
        unclean_shutdown: &[i32],
    ) -> PartitionRegistration {
        let acceptable = |replica| alive.contains(&replica);
        let mut builder = PartitionChangeBuilder::new(before, acceptable, MetadataVersion::LATEST, MIN_ISR);
        builder.elr_enabled = true;
        builder.target_isr = isr.to_vec();
        builder.unclean_shutdown_replicas = unclean_shutdown.to_vec();
        match builder.build(Uuid::nil(), 0, |_| DIRECTORY_UNASSIGNED) {
            Some(VersionedRecord { record: MetadataRecord::PartitionChange(change), version: 2 }) => {
                before.merge(&change)
            }
            None => before.clone(),
            other => panic!("{other:?}"),
        }
    }

    /// Reproduces a run on a real cluster: with `min.insync.replicas=2`, brokers 2, 3, and 1 crash in that order and
    /// then restart.
    #[test]
    fn tracks_eligible_leader_replicas_through_crashes_and_restarts() {
        let healthy = partition(&[1, 2, 3], &[1, 2, 3]);
        let without_2 = change(&healthy, &[1, 3], &[1, 3], &[]);
        assert_eq!((without_2.leader, &without_2.elr[..]), (1, &[][..]), "the ISR is large enough");
        let only_1 = change(&without_2, &[1], &[1], &[]);
        assert_eq!((only_1.leader, &only_1.elr[..]), (1, &[3][..]), "3 has all that was committed");
        let dead = change(&only_1, &[], &[], &[]);
        assert_eq!((dead.leader, dead.leader_epoch), (LEADER_NONE, 1));
        assert_eq!((&dead.isr[..], &dead.elr[..], &dead.last_known_elr[..]), (&[][..], &[1, 3][..], &[1][..]));
        let back_1 = change(&dead, &[], &[1], &[1]);
        assert_eq!((back_1.leader, &back_1.elr[..]), (LEADER_NONE, &[3][..]), "it crashed: its disk is not trusted");
        let back_3 = change(&back_1, &[], &[1], &[3]);
        assert_eq!((back_3.leader, back_3.leader_epoch, &back_3.isr[..]), (1, 2, &[1][..]), "the last leader leads");
        assert_eq!(back_3.leader_recovery_state, LeaderRecoveryState::Recovering);
        assert_eq!((&back_3.elr[..], &back_3.last_known_elr[..]), (&[][..], &[][..]));
    }

    #[test]
    fn electing_an_eligible_leader_replica_is_clean() {
        let mut only_1 = partition(&[1, 2, 3], &[1]);
        only_1.elr = vec![3];
        let led_by_3 = change(&only_1, &[], &[3], &[]);
        assert_eq!((led_by_3.leader, &led_by_3.isr[..], &led_by_3.elr[..]), (3, &[3][..], &[1][..]));
        assert_eq!(led_by_3.leader_recovery_state, LeaderRecoveryState::Recovered);
    }

    #[test]
    fn a_reassignment_completes_when_all_targets_are_in_the_isr() {
        let mut moving = partition(&[4, 5, 1, 2], &[1, 2]);
        moving.leader = 1;
        moving.removing_replicas = vec![1, 2];
        moving.adding_replicas = vec![4, 5];
        let half = change(&moving, &[1, 2, 4], &[1, 2, 4, 5], &[]);
        assert_eq!((half.is_reassigning(), half.leader_epoch), (true, 0));
        let done = change(&half, &[1, 2, 4, 5], &[1, 2, 4, 5], &[]);
        assert_eq!((done.is_reassigning(), &done.replicas[..], &done.isr[..]), (false, &[4, 5][..], &[4, 5][..]));
        assert_eq!((done.leader, done.leader_epoch, done.directories.len()), (4, 1, 2));
    }

    #[test]
    fn builds_no_record_when_nothing_changes() {
        let healthy = partition(&[1, 2, 3], &[1, 2, 3]);
        let builder = PartitionChangeBuilder::new(&healthy, |_| true, MetadataVersion::LATEST, MIN_ISR);
        assert_eq!(builder.build(Uuid::nil(), 0, |_| DIRECTORY_UNASSIGNED), None);
    }
}
