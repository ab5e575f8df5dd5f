//! Defines the `metadata.version` levels, which determine the records and fields that every node understands and that a
//! controller can therefore write.

use std::fmt;

/// A level of the `metadata.version` feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MetadataVersion(pub i16);

/// The level names, starting at level 1.
const NAMES: [&str; 27] = [
    "3.0-IV1", "3.1-IV0", "3.2-IV0", "3.3-IV0", "3.3-IV1", "3.3-IV2", "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1",
    "3.5-IV2", "3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0",
    "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1",
];

/// The levels, starting at 8, that added record types or fields.
const LEVELS_WITH_METADATA_CHANGES: [i16; 7] = [8, 11, 13, 14, 15, 17, 23];

impl MetadataVersion {
    pub const FEATURE: &'static str = "metadata.version";
    /// The lowest level that Kafka 4 supports: 3.3-IV3.
    pub const MINIMUM: Self = Self(7);
    /// The level of a new 4.1 cluster: 4.1-IV1.
    pub const LATEST: Self = Self(27);

    /// Looks up a level by name, such as `3.7-IV2`.
    pub fn from_name(name: &str) -> Option<Self> {
        NAMES.iter().position(|known| *known == name).map(|index| Self(index as i16 + 1))
    }

    /// Returns `true` if the record formats differ between the two levels (`checkIfMetadataChanged`).
    pub fn changes_metadata(self, other: Self) -> bool {
        let (low, high) = if self < other { (self, other) } else { (other, self) };
        LEVELS_WITH_METADATA_CHANGES.iter().any(|level| low < Self(*level) && Self(*level) <= high)
    }

    fn is_at_least(self, name: &str) -> bool {
        Self::from_name(name).is_some_and(|level| self >= level)
    }

    /// Returns `true` if partitions track leader recovery after an unclean election (KIP-704).
    pub fn has_leader_recovery(self) -> bool {
        self.is_at_least("3.2-IV0")
    }

    /// Returns `true` if broker registrations record controlled shutdown (KIP-841).
    pub fn has_controlled_shutdown_state(self) -> bool {
        self.is_at_least("3.3-IV3")
    }

    /// Returns `true` if shrinking the ISR doesn't bump the leader epoch (KAFKA-15021).
    pub fn keeps_leader_epoch_on_isr_shrink(self) -> bool {
        self.is_at_least("3.6-IV0")
    }

    /// Returns `true` if replicas are assigned to log directories (KIP-858).
    pub fn has_directories(self) -> bool {
        self.is_at_least("3.7-IV2")
    }

    /// Returns `true` if eligible leader replicas can be enabled (KIP-966).
    pub fn may_have_elr(self) -> bool {
        self.is_at_least("4.0-IV1")
    }

    /// Returns the version of `PartitionRecord` and `PartitionChangeRecord` to write.
    pub fn partition_record_version(self) -> i16 {
        match self {
            v if v.may_have_elr() => 2,
            v if v.has_directories() => 1,
            _ => 0,
        }
    }

    /// Returns the version of `RegisterBrokerRecord` to write.
    pub fn register_broker_record_version(self) -> i16 {
        match self {
            v if v.has_directories() => 3,
            v if v.is_at_least("3.4-IV0") => 2,
            v if v.has_controlled_shutdown_state() => 1,
            _ => 0,
        }
    }

    /// Returns the version of `BrokerRegistrationChangeRecord` to write.
    pub fn registration_change_record_version(self) -> i16 {
        match self {
            v if v.has_directories() => 2,
            v if v.has_controlled_shutdown_state() => 1,
            _ => 0,
        }
    }
}

impl fmt::Display for MetadataVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match NAMES.get((self.0 - 1) as usize) {
            Some(name) => f.write_str(name),
            None => write!(f, "level {}", self.0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_between_levels_and_names() {
        assert_eq!(MetadataVersion::LATEST.to_string(), "4.1-IV1");
        assert_eq!(MetadataVersion::MINIMUM.to_string(), "3.3-IV3");
        assert_eq!(MetadataVersion::from_name("4.0-IV3"), Some(MetadataVersion(25)));
        assert_eq!(MetadataVersion::from_name("5.0"), None);
        assert_eq!(MetadataVersion::LATEST.partition_record_version(), 2);
    }
}
