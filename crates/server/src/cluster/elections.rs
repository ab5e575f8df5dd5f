//! Handles ElectLeaders (KIP-460) and the controller's automatic elections.
//!
//! A partition's replicas don't vote. The controller picks the leader (see `partition_change`) and writes its choice to
//! the metadata log. When a broker fails, `fencing` starts the election, which can be unclean if the topic allows it.
//! This module starts two kinds of election without waiting for a broker's state to change:
//!
//! - A *preferred* election moves leadership back to the first replica in the assignment, if it's in sync. Without it,
//!   a restarted broker would stay a follower, and leadership would pile up on the other brokers.
//! - An *unclean* election gives a leaderless partition a leader that may be missing committed records. It trades those
//!   records for availability.
//!
//! An admin can request either kind. There are also two periodic tasks:
//!
//! - If `auto.leader.rebalance.enable` is set, leadership moves back to each eligible preferred replica every
//!   `leader.imbalance.check.interval.seconds`.
//! - Every `unclean.leader.election.interval.ms`, each leaderless partition with `unclean.leader.election.enable` set
//!   gets any live replica as its leader.

use super::result::ApiError;
use super::{Controller, Election, Outcome, TopicInfo};
use crate::wire::messages::elect_leaders_response::{PartitionResult, ReplicaElectionResult};
use crate::wire::messages::{ElectLeadersRequest, ElectLeadersResponse, TopicName};
use crate::wire::{ErrorCode, VersionedRecord, str_bytes};

/// The maximum number of partitions that one round of periodic elections changes
/// (`ReplicationControlManager.MAX_ELECTIONS_PER_…`).
const MAX_ELECTIONS_PER_ROUND: usize = 1_000;

impl Controller {
    /// Handles ElectLeaders.
    ///
    /// # Errors
    /// Returns INVALID_REQUEST for an unknown election type.
    pub fn elect_leaders(&self, request: &ElectLeadersRequest) -> Result<Outcome<ElectLeadersResponse>, ApiError> {
        let election = match request.election_type {
            0 => Election::Preferred,
            1 => Election::Unclean,
            other => {
                let message = format!("Unknown election type {other}");
                return Err(ApiError::new(ErrorCode::INVALID_REQUEST, message));
            }
        };

        let mut records = Vec::new();
        let mut results = Vec::new();
        let mut push_result = |topic: &str, partitions: Vec<PartitionResult>| {
            let name = TopicName(str_bytes(topic));
            results.push(ReplicaElectionResult::default().with_topic(name).with_partition_result(partitions));
        };

        match &request.topic_partitions {
            Some(topics) => {
                for requested in topics {
                    let elect = |index: &i32| self.elect_leader(&requested.topic, *index, election, &mut records);
                    push_result(&requested.topic, requested.partitions.iter().map(elect).collect());
                }
            }
            // When the request covers all partitions, omit those that don't need an election.
            None => {
                for topic in self.topics.iter_by_name() {
                    let elect = |index: &i32| self.elect_leader(&topic.name, *index, election, &mut records);
                    let elected = topic.partitions.keys().map(elect);
                    let needed = elected.filter(|result| result.error_code != ErrorCode::ELECTION_NOT_NEEDED.0);
                    push_result(&topic.name, needed.collect());
                }
            }
        }

        let response = ElectLeadersResponse::default().with_replica_election_results(results);
        Ok(Outcome { records, response })
    }

    fn elect_leader(
        &self,
        topic: &str,
        index: i32,
        election: Election,
        records: &mut Vec<VersionedRecord>,
    ) -> PartitionResult {
        let result = PartitionResult::default().with_partition_id(index);
        match self.try_election(topic, index, election) {
            Ok(record) => {
                records.push(record);
                result.with_error_message(None)
            }
            Err(rejection) => result.with_error_code(rejection.error.0).with_error_message(rejection.wire_message()),
        }
    }

    /// Runs a preferred or unclean leader election that an admin requested for one partition.
    fn try_election(&self, name: &str, index: i32, election: Election) -> Result<VersionedRecord, ApiError> {
        let unknown = |message: String| ApiError::new(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, message);
        let topic = self.topics.by_name(name).ok_or_else(|| unknown(format!("No such topic as {name}")))?;
        let partition = topic.partitions.get(&index);
        let partition = partition.ok_or_else(|| unknown(format!("No such partition as {name}-{index}")))?;

        let with_default_message = |error: ErrorCode| ApiError::new(error, error.message());
        let (not_needed, unavailable) = match election {
            Election::Preferred => (partition.has_preferred_leader(), ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE),
            _ => (partition.has_leader(), ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE),
        };
        if not_needed {
            return Err(with_default_message(ErrorCode::ELECTION_NOT_NEEDED));
        }

        // An admin's request overrides the topic's `unclean.leader.election.enable`, so it isn't checked here.
        self.election_record(topic, index, election).ok_or_else(|| with_default_message(unavailable))
    }

    fn election_record(&self, topic: &TopicInfo, index: i32, election: Election) -> Option<VersionedRecord> {
        let partition = &topic.partitions[&index];
        let mut builder = self.partition_change_builder(topic, partition, |replica| self.brokers.is_active(replica));
        builder.election = election;
        builder.build(topic.id, index, |id| self.brokers.default_directory(id))
    }

    /// Runs preferred leader elections (`auto.leader.rebalance.enable`). The response is `true` if there may be more.
    pub fn maybe_balance_partition_leaders(&self) -> Outcome<bool> {
        self.elect_all(Election::Preferred, |_, partition| !partition.has_preferred_leader())
    }

    /// Elects any live replica for each leaderless partition whose topic allows unclean elections. The response is
    /// `true` if another round is needed.
    pub fn maybe_elect_unclean_leaders(&self) -> Outcome<bool> {
        self.elect_all(Election::Unclean, |topic, partition| {
            !partition.has_leader() && self.unclean_election_enabled(&topic.name)
        })
    }

    /// Returns `true` if any partition isn't led by its preferred replica.
    pub fn any_partition_imbalanced(&self) -> bool {
        self.topics.iter().any(|topic| topic.partitions.values().any(|partition| !partition.has_preferred_leader()))
    }

    fn elect_all(
        &self,
        election: Election,
        needs_election: impl Fn(&TopicInfo, &super::PartitionRegistration) -> bool,
    ) -> Outcome<bool> {
        let mut records = Vec::new();
        for topic in self.topics.iter() {
            for (&index, _) in topic.partitions.iter().filter(|(_, partition)| needs_election(topic, partition)) {
                if records.len() == MAX_ELECTIONS_PER_ROUND {
                    return Outcome { records, response: true };
                }
                records.extend(self.election_record(topic, index, election));
            }
        }
        Outcome { records, response: false }
    }
}
