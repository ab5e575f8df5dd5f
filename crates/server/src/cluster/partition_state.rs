//! Builds the records that put a partition directly into a given state, so that a simulation can start where a real
//! cluster is. Kafka has no such operation, but the records are ordinary partition changes.
//!
//! The ISR can only shrink, so no committed record is ever lost. An offline replica is assigned to the lost directory,
//! which is how Kafka keeps a replica on a running broker from being elected (KIP-858).

use super::{Controller, DIRECTORY_LOST, Election, LEADER_NONE, PartitionRegistration, TopicInfo};
use crate::base::TopicPartition;
use crate::wire::VersionedRecord;
use crate::wire::metadata_records::PartitionChangeRecord;

/// A partition's state, as `kafka-topics.sh --describe` shows it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PartitionState {
    pub leader: Option<i32>,
    /// If this is empty, the replicas don't change.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    pub elr: Vec<i32>,
    pub last_known_elr: Vec<i32>,
    pub adding: Vec<i32>,
    pub removing: Vec<i32>,
    /// The replicas that can't be elected.
    pub offline: Vec<i32>,
}

impl PartitionState {
    /// Returns the reason that a partition with these replicas can't be in this state, if there is one.
    pub fn contradiction(&self, replicas: &[i32]) -> Option<String> {
        let lists = [&self.isr, &self.elr, &self.adding, &self.removing, &self.offline];
        if let Some(id) = lists.into_iter().flatten().find(|id| !replicas.contains(id)) {
            Some(format!("broker {id} isn't one of the replicas"))
        } else if let Some(id) = self.leader.filter(|id| !self.isr.contains(id)) {
            Some(format!("the leader, broker {id}, isn't in the ISR"))
        } else if let Some(id) = self.elr.iter().find(|id| self.isr.contains(id)) {
            Some(format!("broker {id} is in both the ISR and the ELR"))
        } else if let Some(id) = self.offline.iter().find(|id| self.is_in_sync(**id)) {
            Some(format!("broker {id} is both in sync and offline"))
        } else if let Some(id) = self.adding.iter().find(|id| self.removing.contains(id)) {
            Some(format!("broker {id} is being both added and removed"))
        } else {
            let covers = |list: &[i32]| replicas.iter().all(|id| list.contains(id));
            (covers(&self.adding) || covers(&self.removing))
                .then(|| "a partition needs a replica, both before and after a reassignment".into())
        }
    }

    /// Returns `true` if a replica leads or is in sync with the leader. Without ELR, an offline partition's ISR still
    /// lists its last member.
    pub fn is_in_sync(&self, replica: i32) -> bool {
        self.leader.is_some() && self.isr.contains(&replica)
    }
}

impl Controller {
    fn find_partition(&self, tp: &TopicPartition) -> Option<(&TopicInfo, &PartitionRegistration)> {
        let topic = self.topics.by_name(&tp.topic)?;
        Some((topic, topic.partitions.get(&tp.partition)?))
    }

    /// Returns the change that puts a partition into `state`, and the result. The change always bumps the leader epoch,
    /// so that a fetch that's in flight can't bring a replica back into the ISR.
    pub(crate) fn change_to_state(
        &self,
        tp: &TopicPartition,
        state: &PartitionState,
    ) -> Result<(PartitionChangeRecord, PartitionRegistration), String> {
        let (topic, current) = self.find_partition(tp).ok_or("it doesn't exist")?;
        let replicas = if state.replicas.is_empty() { &current.replicas } else { &state.replicas };
        let uses_elr = state.isr.is_empty() || !state.elr.is_empty() || !state.last_known_elr.is_empty();
        let is_current = |id: &i32| current.isr.contains(id) && current.directory(*id) != Some(DIRECTORY_LOST);
        if let Some(id) = replicas.iter().find(|id| !current.replicas.contains(id)) {
            return Err(format!("broker {id} isn't one of the replicas"));
        } else if let Some(contradiction) = state.contradiction(replicas) {
            return Err(contradiction);
        } else if let Some(id) = state.isr.iter().chain(&state.elr).find(|id| !is_current(id)) {
            return Err(format!("broker {id} isn't in sync, so it may be missing records"));
        } else if uses_elr && !self.features.elr_enabled() {
            return Err("an empty ISR or an ELR requires eligible.leader.replicas.version=1".into());
        } else if !state.elr.is_empty() && state.isr.len() >= self.min_isr(&tp.topic) {
            return Err("a partition only has an ELR while its ISR is below min.insync.replicas".into());
        }
        // A partition only stays without a leader if every candidate is offline.
        let is_candidate = |id: &i32| {
            self.unclean_election_enabled(&tp.topic)
                || state.isr.contains(id)
                || state.elr.contains(id)
                || state.isr.is_empty() && state.elr.is_empty() && state.last_known_elr.contains(id)
        };
        let directory = |id: &i32| {
            if !(state.offline.contains(id) || state.leader.is_none() && is_candidate(id)) {
                Ok(current.directory(*id).expect("every replica has a directory"))
            } else if self.brokers.registration(*id).is_some_and(|broker| broker.directories.len() == 1) {
                Ok(DIRECTORY_LOST)
            } else {
                Err(format!("an offline replica needs a broker with one log directory, so use `fail disk broker {id}`"))
            }
        };
        let directories = replicas.iter().map(directory).collect::<Result<Vec<_>, _>>()?;
        let if_changed = |new: &Vec<i32>, old: &Vec<i32>| (new != old).then(|| new.clone());
        let change = PartitionChangeRecord {
            topic_id: topic.id,
            partition_id: tp.partition,
            leader: state.leader.unwrap_or(LEADER_NONE),
            replicas: if_changed(replicas, &current.replicas),
            isr: if_changed(&state.isr, &current.isr),
            eligible_leader_replicas: if_changed(&state.elr, &current.elr),
            last_known_elr: if_changed(&state.last_known_elr, &current.last_known_elr),
            adding_replicas: if_changed(&state.adding, &current.adding_replicas),
            removing_replicas: if_changed(&state.removing, &current.removing_replicas),
            directories: (directories != current.directories).then_some(directories),
            ..Default::default()
        };
        let result = current.merge(&change);
        Ok((change, result))
    }

    pub(crate) fn to_versioned_record(&self, change: PartitionChangeRecord) -> VersionedRecord {
        VersionedRecord::new(change, self.features.metadata_version().partition_record_version())
    }

    /// Returns the records that bring a partition's offline replicas back, and elect a leader if it has none.
    pub(crate) fn bring_online(&self, tp: &TopicPartition) -> Vec<VersionedRecord> {
        let Some((topic, current)) = self.find_partition(tp) else { return Vec::new() };
        let default_directory = |id| self.brokers.default_directory(id);
        let directories = current.replicas.iter().zip(&current.directories);
        let directories =
            directories.map(|(id, dir)| if *dir == DIRECTORY_LOST { default_directory(*id) } else { *dir });
        let change = PartitionChangeRecord {
            topic_id: topic.id,
            partition_id: tp.partition,
            directories: Some(directories.collect()),
            ..Default::default()
        };
        let online = current.merge(&change);
        let mut records = Vec::new();
        if online.directories != current.directories {
            records.push(self.to_versioned_record(change));
        }
        if !online.has_leader() {
            let mut builder = self.partition_change_builder(topic, &online, |id| self.brokers.is_active(id));
            // Older tools don't list the ISR's last member while it's down, so there may be no known candidate.
            if online.isr.is_empty() && online.elr.is_empty() || self.unclean_election_enabled(&tp.topic) {
                builder.election = Election::Unclean;
            }
            records.extend(builder.build(topic.id, tp.partition, default_directory));
        }
        records
    }
}
