//! Client quotas as the protocol names them (KIP-546): whom a quota is set for, and what it limits.

use super::StrBytes;
use crate::base::SortedMap;
use std::fmt;

/// The entity type of users.
pub const USER: &str = "user";
/// The entity type of client ids.
pub const CLIENT_ID: &str = "client-id";
/// The entity type of addresses.
pub const IP: &str = "ip";

/// Bytes a second that a client may send to one broker.
pub const PRODUCER_BYTE_RATE: &str = "producer_byte_rate";
/// Bytes a second that a client may fetch from one broker.
pub const CONSUMER_BYTE_RATE: &str = "consumer_byte_rate";
/// Partitions a second that a client may create or delete.
pub const CONTROLLER_MUTATION_RATE: &str = "controller_mutation_rate";
/// Connections a second that an address may open: the only quota of addresses.
pub const CONNECTION_CREATION_RATE: &str = "connection_creation_rate";
/// The quotas of users and client ids.
pub const CLIENT_QUOTAS: [&str; 4] =
    [PRODUCER_BYTE_RATE, CONSUMER_BYTE_RATE, CONTROLLER_MUTATION_RATE, "request_percentage"];

/// A filter's component matches the entity of this name.
pub const MATCH_EXACT: i8 = 0;
/// It matches the default entity of its type.
pub const MATCH_DEFAULT: i8 = 1;
/// It matches every entity of its type.
pub const MATCH_ANY: i8 = 2;

/// Whom quotas are set for: a name for each entity type. No name stands for the type's default.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct QuotaEntity(Vec<(StrBytes, Option<StrBytes>)>);

impl QuotaEntity {
    /// The entity of these types and names. If a type comes twice, its last name counts.
    pub fn new(parts: impl IntoIterator<Item = (StrBytes, Option<StrBytes>)>) -> Self {
        Self(parts.into_iter().collect::<SortedMap<_, _>>().into_iter().collect())
    }

    /// Its types with their names, ordered by type.
    pub fn parts(&self) -> &[(StrBytes, Option<StrBytes>)] {
        &self.0
    }

    /// Its name for a type, if it has the type.
    pub fn get(&self, kind: &str) -> Option<&Option<StrBytes>> {
        self.0.iter().find(|(known, _)| **known == *kind).map(|(_, name)| name)
    }
}

/// As `kafka-configs.sh` names it: `user-principal 'alice', the default client-id`.
impl fmt::Display for QuotaEntity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let part = |(kind, word)| match self.get(kind)? {
            Some(name) => Some(format!("{word} '{name}'")),
            None => Some(format!("the default {word}")),
        };
        let words = [(USER, "user-principal"), (CLIENT_ID, CLIENT_ID), (IP, IP)];
        f.write_str(&words.into_iter().filter_map(part).collect::<Vec<_>>().join(", "))
    }
}

/// Whether a quota can be set for this address. A world has no name service, so it knows only one host name.
pub fn is_address(name: &str) -> bool {
    name == "localhost" || name.parse::<core::net::IpAddr>().is_ok()
}
