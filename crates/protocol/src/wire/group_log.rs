//! Records in `__consumer_offsets` (`CoordinatorRecordSerde`).
//!
//! The key identifies a group or an offset, and the value is its new state. A null value (a tombstone) deletes it. A
//! key is a 16-bit record type followed by its fields. A value is a 16-bit version followed by its fields.

use super::StrBytes;
use super::group_records::*;
use super::record_codec::{CoordinatorMessage, RecordError};
use super::share_records::{ShareGroupKey, ShareGroupValue};
use bytes::{Buf, BufMut, Bytes, BytesMut};

/// The version that Kafka 4.1 writes for a classic group.
const GROUP_METADATA_VERSION: i16 = 3;

/// The version that Kafka 4.1 writes for a committed offset.
const OFFSET_COMMIT_VERSION: i16 = 4;

/// The version for a committed offset with an explicit expiration time. No other version has that field.
const OFFSET_COMMIT_EXPIRING_VERSION: i16 = 1;

/// A record in `__consumer_offsets`. A `None` value is a tombstone.
#[derive(Clone, Debug, PartialEq)]
pub enum GroupRecord {
    /// A committed offset.
    OffsetCommit(OffsetCommitKey, Option<OffsetCommitValue>),
    /// A classic group with its members.
    GroupMetadata(GroupMetadataKey, Option<GroupMetadataValue>),
    /// The epoch of a consumer group (KIP-848).
    ConsumerGroupMetadata(ConsumerGroupMetadataKey, Option<ConsumerGroupMetadataValue>),
    /// A consumer group's topics, as stored by Kafka 4.0. Kafka 4.1 only writes tombstones for this type.
    ConsumerGroupPartitionMetadata(ConsumerGroupPartitionMetadataKey, Option<ConsumerGroupPartitionMetadataValue>),
    /// The metadata that a consumer group member reports about itself.
    ConsumerGroupMemberMetadata(ConsumerGroupMemberMetadataKey, Option<ConsumerGroupMemberMetadataValue>),
    /// The epoch of a consumer group's target assignment.
    ConsumerGroupTargetAssignmentMetadata(
        ConsumerGroupTargetAssignmentMetadataKey,
        Option<ConsumerGroupTargetAssignmentMetadataValue>,
    ),
    /// A member's target assignment.
    ConsumerGroupTargetAssignmentMember(
        ConsumerGroupTargetAssignmentMemberKey,
        Option<ConsumerGroupTargetAssignmentMemberValue>,
    ),
    /// A member's current assignment and epoch.
    ConsumerGroupCurrentMemberAssignment(
        ConsumerGroupCurrentMemberAssignmentKey,
        Option<ConsumerGroupCurrentMemberAssignmentValue>,
    ),
    /// The topics that a regular expression matches.
    ConsumerGroupRegularExpression(ConsumerGroupRegularExpressionKey, Option<ConsumerGroupRegularExpressionValue>),
    /// A part of a share group's membership (KIP-932).
    Share(ShareGroupKey, ShareGroupValue),
}

/// Evaluates the same expression on the key and value of any record type, or `$share` for a share group's.
macro_rules! of_any_kind {
    ($record:expr, $key:ident, $value:ident => $then:expr, $share:expr) => {
        match $record {
            GroupRecord::OffsetCommit($key, $value) => $then,
            GroupRecord::GroupMetadata($key, $value) => $then,
            GroupRecord::ConsumerGroupMetadata($key, $value) => $then,
            GroupRecord::ConsumerGroupPartitionMetadata($key, $value) => $then,
            GroupRecord::ConsumerGroupMemberMetadata($key, $value) => $then,
            GroupRecord::ConsumerGroupTargetAssignmentMetadata($key, $value) => $then,
            GroupRecord::ConsumerGroupTargetAssignmentMember($key, $value) => $then,
            GroupRecord::ConsumerGroupCurrentMemberAssignment($key, $value) => $then,
            GroupRecord::ConsumerGroupRegularExpression($key, $value) => $then,
            GroupRecord::Share($key, $value) => $share,
        }
    };
}

impl GroupRecord {
    /// Encodes the key.
    ///
    /// # Panics
    /// Panics if a string is too long. See [`GroupRecord::fits`].
    pub fn key(&self) -> Bytes {
        of_any_kind!(self, key, _value => encode_key(key), _value.encode_key(key))
    }

    /// Returns the ID of the group that the record belongs to.
    pub fn group(&self) -> &StrBytes {
        match self {
            Self::OffsetCommit(key, _) => &key.group,
            Self::GroupMetadata(key, _) => &key.group,
            Self::ConsumerGroupMetadata(key, _) => &key.group_id,
            Self::ConsumerGroupPartitionMetadata(key, _) => &key.group_id,
            Self::ConsumerGroupMemberMetadata(key, _) => &key.group_id,
            Self::ConsumerGroupTargetAssignmentMetadata(key, _) => &key.group_id,
            Self::ConsumerGroupTargetAssignmentMember(key, _) => &key.group_id,
            Self::ConsumerGroupCurrentMemberAssignment(key, _) => &key.group_id,
            Self::ConsumerGroupRegularExpression(key, _) => &key.group_id,
            Self::Share(key, _) => &key.group_id,
        }
    }

    pub fn is_tombstone(&self) -> bool {
        of_any_kind!(self, _key, value => value.is_none(), value.is_tombstone())
    }

    /// Encodes the value at the version that Kafka 4.1 writes. Returns `None` for a tombstone.
    ///
    /// # Panics
    /// Panics if a string is too long. See [`GroupRecord::fits`].
    pub fn value(&self) -> Option<Bytes> {
        self.value_at(match self {
            Self::OffsetCommit(_, Some(value)) if value.expire_timestamp != -1 => OFFSET_COMMIT_EXPIRING_VERSION,
            Self::OffsetCommit(..) => OFFSET_COMMIT_VERSION,
            Self::GroupMetadata(..) => GROUP_METADATA_VERSION,
            _ => 0,
        })
    }

    /// Encodes the value at `version`, which must be valid for the record type. As in Kafka, fields that don't exist at
    /// the version are omitted.
    ///
    /// # Panics
    /// Panics if a string is too long. See [`GroupRecord::fits`].
    pub fn value_at(&self, version: i16) -> Option<Bytes> {
        of_any_kind!(self, _key, value => value.as_ref().map(|value| encode_value(value, version)), value.encode())
    }

    /// Returns whether every string with a 16-bit length prefix is at most 32,767 bytes.
    pub fn fits(&self) -> bool {
        let is_short = |text: &str| text.len() <= i16::MAX as usize;
        match self {
            Self::OffsetCommit(key, value) => {
                is_short(&key.group)
                    && is_short(&key.topic)
                    && value.as_ref().is_none_or(|value| is_short(&value.metadata))
            }
            Self::GroupMetadata(key, value) => {
                let Some(value) = value else { return is_short(&key.group) };
                let group_strings =
                    [Some(&key.group), Some(&value.protocol_type), value.protocol.as_ref(), value.leader.as_ref()];
                let member_strings = value.members.iter().flat_map(|member| {
                    let required = [&member.member_id, &member.client_id, &member.client_host];
                    required.into_iter().chain(&member.group_instance_id)
                });
                group_strings.into_iter().flatten().chain(member_strings).all(|text| is_short(text))
            }
            // In the newer record types, only the keys use the non-flexible encoding.
            Self::ConsumerGroupMemberMetadata(key, _) => is_short(&key.group_id) && is_short(&key.member_id),
            Self::ConsumerGroupTargetAssignmentMember(key, _) => is_short(&key.group_id) && is_short(&key.member_id),
            Self::ConsumerGroupCurrentMemberAssignment(key, _) => is_short(&key.group_id) && is_short(&key.member_id),
            Self::ConsumerGroupRegularExpression(key, _) => {
                is_short(&key.group_id) && is_short(&key.regular_expression)
            }
            Self::Share(key, _) => is_short(&key.group_id) && is_short(&key.member_id),
            _ => is_short(self.group()),
        }
    }

    /// Decodes a record's key and value.
    ///
    /// # Errors
    /// Fails if the bytes are malformed. Returns [`RecordError::ApiKey`] for an unsupported record type, which a
    /// coordinator skips when it loads its log.
    pub fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self, RecordError> {
        let mut input = key.clone();
        let kind = input.try_get_i16().map_err(|_| RecordError::Truncated)?;
        macro_rules! read {
            ($($variant:ident $key:ident),+) => {
                match kind {
                    $($key::API_KEY => Ok(Self::$variant(decode(input, 0)?, decode_value(value)?)),)+
                    other => ShareGroupValue::decode(other, input, value).map(|(key, value)| Self::Share(key, value)),
                }
            };
        }
        read!(
            OffsetCommit OffsetCommitKey,
            GroupMetadata GroupMetadataKey,
            ConsumerGroupMetadata ConsumerGroupMetadataKey,
            ConsumerGroupPartitionMetadata ConsumerGroupPartitionMetadataKey,
            ConsumerGroupMemberMetadata ConsumerGroupMemberMetadataKey,
            ConsumerGroupTargetAssignmentMetadata ConsumerGroupTargetAssignmentMetadataKey,
            ConsumerGroupTargetAssignmentMember ConsumerGroupTargetAssignmentMemberKey,
            ConsumerGroupCurrentMemberAssignment ConsumerGroupCurrentMemberAssignmentKey,
            ConsumerGroupRegularExpression ConsumerGroupRegularExpressionKey
        )
    }
}

pub(super) fn encode_key<K: CoordinatorMessage>(key: &K) -> Bytes {
    encode(K::API_KEY, key, 0)
}

pub(super) fn encode_value<V: CoordinatorMessage>(value: &V, version: i16) -> Bytes {
    assert!((0..=V::MAX_VERSION).contains(&version), "expected a version from 0 to {}", V::MAX_VERSION);
    encode(version, value, version)
}

fn encode<M: CoordinatorMessage>(prefix: i16, message: &M, version: i16) -> Bytes {
    let mut out = BytesMut::new();
    out.put_i16(prefix);
    message.put(&mut out, M::format(version));
    out.freeze()
}

pub(super) fn decode_value<V: CoordinatorMessage>(value: Option<&Bytes>) -> Result<Option<V>, RecordError> {
    let Some(value) = value else { return Ok(None) };
    let mut input = value.clone();
    let version = input.try_get_i16().map_err(|_| RecordError::Truncated)?;
    if !(0..=V::MAX_VERSION).contains(&version) {
        return Err(RecordError::Version(V::API_KEY, version));
    }
    decode(input, version).map(Some)
}

pub(super) fn decode<M: CoordinatorMessage>(mut input: Bytes, version: i16) -> Result<M, RecordError> {
    let message = M::get(&mut input, M::format(version))?;
    if input.is_empty() { Ok(message) } else { Err(RecordError::Garbage(input.len())) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    fn text(text: &str) -> StrBytes {
        StrBytes::from_string(text.to_string())
    }

    fn offset(expire_timestamp: i64) -> GroupRecord {
        let key = OffsetCommitKey { group: text("gr\u{fc}n"), topic: text("orders"), partition: 7 };
        let value = OffsetCommitValue {
            offset: i64::MAX,
            leader_epoch: 3,
            metadata: text("m"),
            commit_timestamp: 1_767_225_600_000,
            expire_timestamp,
            topic_id: if expire_timestamp == -1 { Uuid::from_u128(5) } else { Uuid::nil() },
        };
        GroupRecord::OffsetCommit(key, Some(value))
    }

    fn group() -> GroupRecord {
        let member = MemberMetadata {
            member_id: text("c1-00000000-0000-0000-0000-000000000000"),
            group_instance_id: Some(text("i1")),
            client_id: text("c1"),
            client_host: text("/127.0.0.1"),
            rebalance_timeout: 300_000,
            session_timeout: 45_000,
            subscription: Bytes::from_static(&[0, 3, 255]),
            assignment: Bytes::from_static(&[1]),
        };
        let value = GroupMetadataValue {
            protocol_type: text("consumer"),
            generation: 4,
            protocol: Some(text("range")),
            leader: None,
            current_state_timestamp: 12,
            members: vec![member.clone(), MemberMetadata { group_instance_id: None, ..member }],
        };
        GroupRecord::GroupMetadata(GroupMetadataKey { group: text("g") }, Some(value))
    }

    /// Returns one record of each type that consumer groups use.
    fn consumer_group_records() -> Vec<GroupRecord> {
        let (group_id, member_id) = (text("g"), text("m"));
        let partitions = vec![TopicPartitions { topic_id: Uuid::from_u128(9), partitions: vec![0, 7] }];
        let protocol = ClassicProtocol { name: text("range"), metadata: Bytes::from_static(&[0, 3]) };
        let member = ConsumerGroupMemberMetadataValue {
            instance_id: None,
            subscribed_topic_names: vec![text("orders")],
            classic_member_metadata: Some(ClassicMemberMetadata {
                session_timeout_ms: 45_000,
                supported_protocols: vec![protocol],
            }),
            ..Default::default()
        };
        vec![
            GroupRecord::ConsumerGroupMetadata(
                ConsumerGroupMetadataKey { group_id: group_id.clone() },
                Some(ConsumerGroupMetadataValue { epoch: 3, metadata_hash: -7 }),
            ),
            GroupRecord::ConsumerGroupMemberMetadata(
                ConsumerGroupMemberMetadataKey { group_id: group_id.clone(), member_id: member_id.clone() },
                Some(member),
            ),
            GroupRecord::ConsumerGroupTargetAssignmentMember(
                ConsumerGroupTargetAssignmentMemberKey { group_id: group_id.clone(), member_id: member_id.clone() },
                Some(ConsumerGroupTargetAssignmentMemberValue { topic_partitions: partitions.clone() }),
            ),
            GroupRecord::ConsumerGroupCurrentMemberAssignment(
                ConsumerGroupCurrentMemberAssignmentKey { group_id: group_id.clone(), member_id },
                Some(ConsumerGroupCurrentMemberAssignmentValue {
                    member_epoch: 3,
                    previous_member_epoch: 2,
                    state: 1,
                    assigned_partitions: partitions,
                    partitions_pending_revocation: Vec::new(),
                }),
            ),
            GroupRecord::ConsumerGroupRegularExpression(
                ConsumerGroupRegularExpressionKey { group_id, regular_expression: text("o.*") },
                Some(ConsumerGroupRegularExpressionValue { topics: vec![text("orders")], version: 8, timestamp: 9 }),
            ),
        ]
    }

    fn samples() -> Vec<GroupRecord> {
        let GroupRecord::OffsetCommit(key, _) = offset(-1) else { unreachable!("an offset") };
        let tombstone = GroupRecord::GroupMetadata(GroupMetadataKey { group: text("") }, None);
        let classic = [offset(-1), group(), GroupRecord::OffsetCommit(key, None), tombstone];
        classic.into_iter().chain(consumer_group_records()).collect()
    }

    #[test]
    fn records_round_trip() {
        for record in samples() {
            assert_eq!(GroupRecord::decode(&record.key(), record.value().as_ref()), Ok(record));
        }
    }

    /// Kafka writes version 1 if the offset has an expiration time, and that version has no leader epoch.
    #[test]
    fn an_offset_with_an_expiration_time_loses_its_leader_epoch() {
        let record = offset(99);
        let GroupRecord::OffsetCommit(_, Some(read)) =
            GroupRecord::decode(&record.key(), record.value().as_ref()).unwrap()
        else {
            panic!("an offset")
        };
        assert_eq!((read.expire_timestamp, read.leader_epoch), (99, -1));
    }

    #[test]
    fn corrupt_bytes_never_panic() {
        for record in samples() {
            let (key, value) = (record.key(), record.value());
            for end in 0..key.len() {
                assert!(GroupRecord::decode(&key.slice(..end), None).is_err(), "a key cut at {end}");
            }
            let is_classic = matches!(record, GroupRecord::OffsetCommit(..) | GroupRecord::GroupMetadata(..));
            for version in 0..=if is_classic { 4 } else { 0 } {
                let Some(value) = record.value_at(version) else { continue };
                for end in 0..value.len() {
                    assert!(GroupRecord::decode(&key, Some(&value.slice(..end))).is_err(), "a value cut at {end}");
                }
            }
            let Some(value) = value else { continue };
            for at in 0..value.len() {
                let mut damaged = value.to_vec();
                damaged[at] ^= 0x55;
                let _ = GroupRecord::decode(&key, Some(&damaged.into()));
            }
        }
    }

    #[test]
    fn decoding_reports_the_specific_error() {
        let bytes = |bytes: &'static [u8]| Bytes::from_static(bytes);
        assert_eq!(GroupRecord::decode(&bytes(&[0, 9, 0, 0]), None), Err(RecordError::ApiKey(9)));
        let key = samples()[1].key();
        assert_eq!(GroupRecord::decode(&key, Some(&bytes(&[0, 9]))), Err(RecordError::Version(2, 9)));
        assert_eq!(GroupRecord::decode(&bytes(&[0, 2, 0, 0, 1]), None), Err(RecordError::Garbage(1)));
    }

    #[test]
    fn an_oversized_string_does_not_fit() {
        let long = text(&"x".repeat(32_768));
        assert!(samples().iter().all(GroupRecord::fits));
        assert!(!GroupRecord::GroupMetadata(GroupMetadataKey { group: long.clone() }, None).fits());
        let GroupRecord::GroupMetadata(key, Some(mut value)) = group() else { unreachable!("a group") };
        value.members[1].client_id = long;
        assert!(!GroupRecord::GroupMetadata(key, Some(value)).fits());
    }
}
