//! The voter set.
//!
//! In a static quorum (`kraft.version` 0), it comes from each node's config. In a dynamic quorum (`kraft.version` 1,
//! KIP-853), a replica uses the last voters record in its log, even if that record isn't committed.

use super::config::{ReplicaKey, Voter};
use super::messages::LISTENER_NAME;
use super::replica::Replica;
use crate::base::{Endpoint, SortedMap};
use crate::wire::messages::voters_record::{self, KRaftVersionFeature, VotersRecord};
use crate::wire::{BrokerId, ResponseKind, StrBytes};

/// A quorum's voters, by node ID.
pub type Voters = SortedMap<i32, Voter>;

/// The `kraft.version` range that Kafka 4.1 supports: static (0) and dynamic (1) quorums.
pub(super) const KRAFT_VERSIONS: (i16, i16) = (0, 1);

pub(super) fn majority(voter_count: usize) -> usize {
    voter_count / 2 + 1
}

pub(super) fn to_record(voters: &Voters) -> VotersRecord {
    let voter = |voter: &Voter| {
        let endpoint = voters_record::Endpoint::default()
            .with_name(StrBytes::from_static_str(LISTENER_NAME))
            .with_host(StrBytes::from_string(voter.endpoint.host.to_string()))
            .with_port(voter.endpoint.port);
        let versions = KRaftVersionFeature::default()
            .with_min_supported_version(KRAFT_VERSIONS.0)
            .with_max_supported_version(KRAFT_VERSIONS.1);
        voters_record::Voter::default()
            .with_voter_id(BrokerId(voter.key.id))
            .with_voter_directory_id(voter.key.directory_id())
            .with_endpoints(vec![endpoint])
            .with_k_raft_version_feature(versions)
    };
    VotersRecord::default().with_voters(voters.values().map(voter).collect())
}

pub(super) fn from_record(record: &VotersRecord) -> Voters {
    let voter = |voter: &voters_record::Voter| {
        let listener = voter.endpoints.iter().find(|endpoint| *endpoint.name == *LISTENER_NAME)?;
        let endpoint = Endpoint { host: listener.host.as_str().into(), port: listener.port };
        let key = ReplicaKey::new(voter.voter_id.0, voter.voter_directory_id);
        Some((key.id, Voter { key, endpoint }))
    };
    record.voters.iter().filter_map(voter).collect()
}

/// Formats the voters as Kafka does, as a set of `ReplicaKey`s.
pub(super) fn format_voters(voters: &Voters) -> String {
    let keys: Vec<String> = voters.values().map(|voter| voter.key.to_string()).collect();
    format!("[{}]", keys.join(", "))
}

impl Replica {
    /// Returns the latest voter set that this replica knows of.
    pub fn voters(&self) -> &Voters {
        self.log.voters().unwrap_or(&self.config.voters)
    }

    /// Returns `true` if the voter set comes from the log.
    pub fn is_dynamic(&self) -> bool {
        self.log.voters().is_some()
    }

    /// Returns `true` for a voter and `false` for an observer.
    pub fn is_voter(&self) -> bool {
        let local_key = self.config.own_key();
        self.voters().get(&local_key.id).is_some_and(|voter| voter.key.matches(&local_key))
    }

    pub(super) fn is_only_voter(&self) -> bool {
        self.is_voter() && self.voters().len() == 1
    }

    /// Returns the IDs of the other voters.
    pub(super) fn remote_voters(&self) -> Vec<i32> {
        self.voters().keys().copied().filter(|id| *id != self.config.node_id).collect()
    }

    /// Returns a node's endpoint, if known.
    pub(super) fn endpoint(&self, node: i32) -> Option<&Endpoint> {
        if node == self.config.node_id && !self.voters().contains_key(&node) {
            return self.config.listener.as_ref();
        }
        let voter = || self.voters().get(&node).map(|voter| &voter.endpoint);
        self.addresses.get(&node).or_else(voter).or_else(|| self.config.addresses.get(&node))
    }

    /// Stores an endpoint that another node reported.
    pub(super) fn learn_address(&mut self, node: i32, host: &str, port: u16) {
        let endpoint = Endpoint { host: host.into(), port };
        if node >= 0 && self.endpoint(node) != Some(&endpoint) {
            self.addresses.insert(node, endpoint);
        }
    }

    /// Stores the leader endpoint from a response.
    pub(super) fn learn_addresses(&mut self, body: &ResponseKind) {
        let mut endpoints: Vec<(i32, StrBytes, i32)> = Vec::new();
        match body {
            ResponseKind::Vote(body) => {
                endpoints.extend(body.node_endpoints.iter().map(|n| (n.node_id.0, n.host.clone(), n.port.into())));
            }
            ResponseKind::Fetch(body) => {
                endpoints.extend(body.node_endpoints.iter().map(|n| (n.node_id.0, n.host.clone(), n.port)));
            }
            ResponseKind::FetchSnapshot(body) => {
                endpoints.extend(body.node_endpoints.iter().map(|n| (n.node_id.0, n.host.clone(), n.port.into())));
            }
            _ => {}
        }
        for (node, host, port) in endpoints {
            self.learn_address(node, &host, port as u16);
        }
    }
}
