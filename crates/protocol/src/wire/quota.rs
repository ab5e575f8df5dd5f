//! The protocol's names for client quotas (KIP-546): entity types, quota keys, and match types.

use super::StrBytes;
use crate::base::SortedMap;
use std::fmt;

/// The entity type for users.
pub const USER: &str = "user";
/// The entity type for client IDs.
pub const CLIENT_ID: &str = "client-id";
/// The entity type for IP addresses.
pub const IP: &str = "ip";

/// Bytes per second that a client can send to one broker.
pub const PRODUCER_BYTE_RATE: &str = "producer_byte_rate";
/// Bytes per second that a client can fetch from one broker.
pub const CONSUMER_BYTE_RATE: &str = "consumer_byte_rate";
/// Partitions per second that a client can create or delete.
pub const CONTROLLER_MUTATION_RATE: &str = "controller_mutation_rate";
/// Connections per second that an IP address can open. This is the only quota for IP addresses.
pub const CONNECTION_CREATION_RATE: &str = "connection_creation_rate";
/// The quotas for users and client IDs.
pub const CLIENT_QUOTAS: [&str; 4] =
    [PRODUCER_BYTE_RATE, CONSUMER_BYTE_RATE, CONTROLLER_MUTATION_RATE, "request_percentage"];

/// A filter component that matches the entity with the given name.
pub const MATCH_EXACT: i8 = 0;
/// A filter component that matches the default entity of its type.
pub const MATCH_DEFAULT: i8 = 1;
/// A filter component that matches every entity of its type.
pub const MATCH_ANY: i8 = 2;

/// The entity that quotas are set on, with a name for each entity type. `None` means the type's default.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct QuotaEntity(Vec<(StrBytes, Option<StrBytes>)>);

impl QuotaEntity {
    /// Creates an entity from types and names. If a type appears twice, the last name wins.
    pub fn new(parts: impl IntoIterator<Item = (StrBytes, Option<StrBytes>)>) -> Self {
        Self(parts.into_iter().collect::<SortedMap<_, _>>().into_iter().collect())
    }

    /// Returns the types and names, ordered by type.
    pub fn parts(&self) -> &[(StrBytes, Option<StrBytes>)] {
        &self.0
    }

    /// Returns the entity's name for a type, if it includes that type.
    pub fn get(&self, kind: &str) -> Option<&Option<StrBytes>> {
        self.0.iter().find(|(known, _)| **known == *kind).map(|(_, name)| name)
    }
}

/// Matches `kafka-configs.sh`: `user-principal 'alice', the default client-id`.
impl fmt::Display for QuotaEntity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let part = |(kind, label)| match self.get(kind)? {
            Some(name) => Some(format!("{label} '{name}'")),
            None => Some(format!("the default {label}")),
        };
        let labels = [(USER, "user-principal"), (CLIENT_ID, CLIENT_ID), (IP, IP)];
        f.write_str(&labels.into_iter().filter_map(part).collect::<Vec<_>>().join(", "))
    }
}

/// Returns whether a quota can be set for this address. The simulation has no DNS, so `localhost` is the only valid
/// host name.
pub fn is_address(name: &str) -> bool {
    name == "localhost" || name.parse::<core::net::IpAddr>().is_ok()
}
