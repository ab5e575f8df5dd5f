//! The controller's view of a partition (Kafka's `PartitionRegistration`), and its conversion to and from records.

use super::{LEADER_NONE, MetadataVersion};
use crate::base::TopicPartition;
use crate::machine::Fact;
use crate::wire::VersionedRecord;
use crate::wire::metadata_records::{PartitionChangeRecord, PartitionRecord};
use uuid::Uuid;

/// In a `PartitionChangeRecord`, means that the leader and leader epoch are unchanged.
pub const LEADER_NO_CHANGE: i32 = -2;

/// The directory ID used when the broker hasn't reported any directories (`DirectoryId.MIGRATING`).
pub const DIRECTORY_MIGRATING: Uuid = Uuid::nil();
/// The directory ID used when the broker has several directories and hasn't picked one yet (`DirectoryId.UNASSIGNED`).
pub const DIRECTORY_UNASSIGNED: Uuid = Uuid::from_u128(1);
/// The directory ID used when the replica's directory has been lost (`DirectoryId.LOST`).
pub const DIRECTORY_LOST: Uuid = Uuid::from_u128(2);

/// Whether a partition's leader is recovering from an unclean election (KIP-704).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LeaderRecoveryState {
    /// The leader was elected cleanly or has finished recovering.
    #[default]
    Recovered,
    /// The leader was elected uncleanly and hasn't reported that it has recovered.
    Recovering,
}

impl LeaderRecoveryState {
    /// Parses the value used in records and requests.
    pub fn from_value(value: i8) -> Option<Self> {
        match value {
            0 => Some(Self::Recovered),
            1 => Some(Self::Recovering),
            _ => None,
        }
    }

    /// Returns the value used in records and requests.
    pub fn value(self) -> i8 {
        self as i8
    }
}

/// A partition's replicas, leader and epochs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionRegistration {
    /// The assigned brokers, with the preferred leader first. During a reassignment, this includes both old and new
    /// replicas.
    pub replicas: Vec<i32>,
    /// The log directory of each replica.
    pub directories: Vec<Uuid>,
    pub isr: Vec<i32>,
    /// The replicas that a reassignment is removing.
    pub removing_replicas: Vec<i32>,
    /// The replicas that a reassignment is adding.
    pub adding_replicas: Vec<i32>,
    /// Eligible leader replicas (KIP-966). They aren't in the ISR but are known to have every record up to the high
    /// watermark.
    pub elr: Vec<i32>,
    /// The last known leader, used if the partition loses its ISR and all of its eligible leader replicas.
    pub last_known_elr: Vec<i32>,
    /// The leader's broker ID, or -1 if there is none.
    pub leader: i32,
    pub leader_recovery_state: LeaderRecoveryState,
    /// Incremented by every election, even one that results in the same leader or no leader.
    pub leader_epoch: i32,
    /// Incremented by every change.
    pub partition_epoch: i32,
}

impl PartitionRegistration {
    /// Creates a partition whose leader is the first replica in `isr`.
    pub fn new(replicas: Vec<i32>, directories: Vec<Uuid>, isr: Vec<i32>) -> Self {
        let leader = isr[0];
        Self {
            replicas,
            directories,
            isr,
            removing_replicas: Vec::new(),
            adding_replicas: Vec::new(),
            elr: Vec::new(),
            last_known_elr: Vec::new(),
            leader,
            leader_recovery_state: LeaderRecoveryState::Recovered,
            leader_epoch: 0,
            partition_epoch: 0,
        }
    }

    pub fn from_record(record: &PartitionRecord) -> Self {
        let directories = if record.directories.is_empty() {
            vec![DIRECTORY_MIGRATING; record.replicas.len()]
        } else {
            record.directories.clone()
        };
        Self {
            replicas: record.replicas.clone(),
            directories,
            isr: record.isr.clone(),
            removing_replicas: record.removing_replicas.clone(),
            adding_replicas: record.adding_replicas.clone(),
            elr: record.eligible_leader_replicas.clone().unwrap_or_default(),
            last_known_elr: record.last_known_elr.clone().unwrap_or_default(),
            leader: record.leader,
            leader_recovery_state: recovery_state(record.leader_recovery_state),
            leader_epoch: record.leader_epoch,
            partition_epoch: record.partition_epoch,
        }
    }

    /// Returns a `PartitionRecord` with the current state.
    pub fn to_record(&self, topic_id: Uuid, partition_id: i32, version: MetadataVersion) -> VersionedRecord {
        let with_elr = version.may_have_elr();
        let optional_list =
            |optional_list: &Vec<i32>| (with_elr && !optional_list.is_empty()).then(|| optional_list.clone());
        let record = PartitionRecord {
            partition_id,
            topic_id,
            replicas: self.replicas.clone(),
            isr: self.isr.clone(),
            removing_replicas: self.removing_replicas.clone(),
            adding_replicas: self.adding_replicas.clone(),
            leader: self.leader,
            leader_recovery_state: self.leader_recovery_state.value(),
            leader_epoch: self.leader_epoch,
            partition_epoch: self.partition_epoch,
            directories: if version.has_directories() { self.directories.clone() } else { Vec::new() },
            eligible_leader_replicas: optional_list(&self.elr),
            last_known_elr: optional_list(&self.last_known_elr),
        };
        VersionedRecord::new(record, version.partition_record_version())
    }

    /// Returns the partition with `change` applied.
    pub fn merge(&self, change: &PartitionChangeRecord) -> Self {
        let new_or_old = |new: &Option<Vec<i32>>, old: &Vec<i32>| new.as_ref().unwrap_or(old).clone();
        let replicas = new_or_old(&change.replicas, &self.replicas);
        // `directories` is parallel to `replicas`, but a record that changes the replicas omits it if the list is
        // unchanged.
        let mut directories = change.directories.as_ref().unwrap_or(&self.directories).clone();
        directories.resize(replicas.len(), DIRECTORY_MIGRATING);
        let is_election = change.leader != LEADER_NO_CHANGE;
        Self {
            directories,
            isr: new_or_old(&change.isr, &self.isr),
            removing_replicas: new_or_old(&change.removing_replicas, &self.removing_replicas),
            adding_replicas: new_or_old(&change.adding_replicas, &self.adding_replicas),
            elr: new_or_old(&change.eligible_leader_replicas, &self.elr),
            last_known_elr: new_or_old(&change.last_known_elr, &self.last_known_elr),
            leader: if is_election { change.leader } else { self.leader },
            leader_recovery_state: match change.leader_recovery_state {
                -1 => self.leader_recovery_state,
                value => recovery_state(value),
            },
            leader_epoch: self.leader_epoch + i32::from(is_election),
            partition_epoch: self.partition_epoch + 1,
            replicas,
        }
    }

    /// Returns the fact that reports the partition's new state.
    pub fn changed_fact(&self, partition: TopicPartition) -> Fact {
        Fact::PartitionChanged {
            partition,
            replicas: self.replicas.clone(),
            leader: self.has_leader().then_some(self.leader),
            leader_epoch: self.leader_epoch,
            partition_epoch: self.partition_epoch,
            isr: self.isr.clone(),
            elr: self.elr.clone(),
            recovering: self.leader_recovery_state == LeaderRecoveryState::Recovering,
            adding: self.adding_replicas.clone(),
            removing: self.removing_replicas.clone(),
        }
    }

    /// Returns a replica's log directory.
    pub fn directory(&self, replica: i32) -> Option<Uuid> {
        let index = self.replicas.iter().position(|other| *other == replica)?;
        self.directories.get(index).copied()
    }

    pub fn has_leader(&self) -> bool {
        self.leader != LEADER_NONE
    }

    /// Returns `true` if the first replica is the leader.
    pub fn has_preferred_leader(&self) -> bool {
        self.replicas.first() == Some(&self.leader)
    }

    pub fn is_reassigning(&self) -> bool {
        !self.removing_replicas.is_empty() || !self.adding_replicas.is_empty()
    }
}

fn recovery_state(value: i8) -> LeaderRecoveryState {
    LeaderRecoveryState::from_value(value).expect("a controller only writes valid recovery states")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_round_trips_through_its_record() {
        let directories = vec![DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED, DIRECTORY_LOST];
        let mut partition = PartitionRegistration::new(vec![1, 2, 3], directories, vec![2, 3]);
        assert_eq!(partition.leader, 2);
        partition.elr = vec![1];
        let record = partition.to_record(Uuid::from_u128(9), 4, MetadataVersion::LATEST);
        let crate::wire::MetadataRecord::Partition(record) = record.record else { panic!("{record:?}") };
        assert_eq!(PartitionRegistration::from_record(&record), partition);
    }

    #[test]
    fn changes_bump_the_partition_epoch_and_elections_bump_the_leader_epoch() {
        let partition = PartitionRegistration::new(vec![1, 2], vec![DIRECTORY_UNASSIGNED; 2], vec![1, 2]);
        let shrunk = partition.merge(&PartitionChangeRecord { isr: Some(vec![1]), ..Default::default() });
        assert_eq!((shrunk.leader_epoch, shrunk.partition_epoch, shrunk.isr), (0, 1, vec![1]));
        let same = partition.merge(&PartitionChangeRecord { leader: 1, ..Default::default() });
        assert_eq!((same.leader, same.leader_epoch, same.partition_epoch), (1, 1, 1));
    }
}
