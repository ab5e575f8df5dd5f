//! The records of share groups: membership in `__consumer_offsets`, and delivery state in `__share_group_state`.
//!
//! Like messages, they're encoded using their definitions in `schema.txt`.

use super::StrBytes;
use super::codec::{Item, Reader, Structure, Writer};
use super::fields::{fields, plain_structures};
use super::record_codec::RecordError;
use super::schema::Direction;
use super::share::{Assignment, NamedPartitions, StateBatch, TopicPartitions};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use uuid::Uuid;

/// Added to the record types of `__share_group_state` in `schema.txt`, where they'd collide with those of
/// `__consumer_offsets`.
pub const SHARE_STATE_TYPES: i16 = 100;

plain_structures! {
    /// `member_id` is empty in a record about the whole group.
    ShareGroupKey { group_id: StrBytes, member_id: StrBytes }
    MemberMetadata { rack_id: Option<StrBytes>, client_id: StrBytes, client_host: StrBytes, topics: Vec<StrBytes> }
    GroupEpoch { epoch: i32, metadata_hash: i64 }
    TargetEpoch { epoch: i32, timestamp_ms: i64 }
    MemberAssignment { epoch: i32, previous_epoch: i32, state: i8, partitions: Vec<TopicPartitions> }
    /// The partitions that have state in the share coordinator. `deleting` has only topics.
    StatePartitions {
        initializing: Vec<NamedPartitions>,
        initialized: Vec<NamedPartitions>,
        deleting: Vec<NamedPartitions>,
    }

    ShareStateKey { group_id: StrBytes, topic_id: Uuid, partition: i32 }
    /// An update has no state epoch or timestamps.
    ShareState {
        snapshot_epoch: i32,
        state_epoch: i32,
        leader_epoch: i32,
        start_offset: i64,
        delivery_complete_count: i32,
        create_timestamp_ms: i64,
        write_timestamp_ms: i64,
        batches: Vec<StateBatch>,
    }
}

/// The value of a share group's record in `__consumer_offsets`. `None` is a tombstone.
#[derive(Clone, Debug, PartialEq)]
pub enum ShareGroupValue {
    Member(Option<MemberMetadata>),
    Epoch(Option<GroupEpoch>),
    TargetEpoch(Option<TargetEpoch>),
    Target(Option<Assignment>),
    Current(Option<MemberAssignment>),
    Partitions(Option<StatePartitions>),
}

impl ShareGroupValue {
    /// Returns the record type and the fields.
    fn parts(&self) -> (i16, Option<&dyn Structure>) {
        match self {
            Self::Member(value) => (10, value.as_ref().map(|it| it as _)),
            Self::Epoch(value) => (11, value.as_ref().map(|it| it as _)),
            Self::TargetEpoch(value) => (12, value.as_ref().map(|it| it as _)),
            Self::Target(value) => (13, value.as_ref().map(|it| it as _)),
            Self::Current(value) => (14, value.as_ref().map(|it| it as _)),
            Self::Partitions(value) => (15, value.as_ref().map(|it| it as _)),
        }
    }

    pub fn is_tombstone(&self) -> bool {
        self.parts().1.is_none()
    }

    pub(super) fn encode_key(&self, key: &ShareGroupKey) -> Bytes {
        let kind = self.parts().0;
        encode(kind, (kind, Direction::Key), key)
    }

    pub(super) fn encode(&self) -> Option<Bytes> {
        let (kind, fields) = self.parts();
        Some(encode(0, (kind, Direction::Value), fields?))
    }

    /// Decodes a record of type `kind`. `key` starts after the type.
    pub(super) fn decode(kind: i16, key: Bytes, value: Option<&Bytes>) -> Result<(ShareGroupKey, Self), RecordError> {
        let value = match kind {
            10 => Self::Member(decode_value(kind, value)?),
            11 => Self::Epoch(decode_value(kind, value)?),
            12 => Self::TargetEpoch(decode_value(kind, value)?),
            13 => Self::Target(decode_value(kind, value)?),
            14 => Self::Current(decode_value(kind, value)?),
            15 => Self::Partitions(decode_value(kind, value)?),
            _ => return Err(RecordError::ApiKey(kind)),
        };
        let mut fields = ShareGroupKey::default();
        decode(key, (kind, Direction::Key), &mut fields)?;
        Ok((fields, value))
    }
}

/// A record in `__share_group_state`: a share partition's whole state (a snapshot), or a change to it (an update).
#[derive(Clone, Debug, PartialEq)]
pub struct ShareStateRecord {
    pub key: ShareStateKey,
    pub is_update: bool,
    /// `None` deletes the state.
    pub value: Option<ShareState>,
}

impl ShareStateRecord {
    /// Encodes the key and the value.
    pub fn encode(&self) -> (Bytes, Option<Bytes>) {
        let kind = i16::from(self.is_update);
        let value = self.value.as_ref().map(|value| encode(0, (SHARE_STATE_TYPES + kind, Direction::Value), value));
        (encode(kind, (SHARE_STATE_TYPES + kind, Direction::Key), &self.key), value)
    }

    /// Decodes a record's key and value.
    ///
    /// # Errors
    /// Fails if the bytes are malformed.
    pub fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self, RecordError> {
        let (mut input, mut key) = (key.clone(), ShareStateKey::default());
        let kind = input.try_get_i16().map_err(|_| RecordError::Truncated)?;
        if !(0..=1).contains(&kind) {
            return Err(RecordError::ApiKey(kind));
        }
        decode(input, (SHARE_STATE_TYPES + kind, Direction::Key), &mut key)?;
        Ok(Self { key, is_update: kind == 1, value: decode_value(SHARE_STATE_TYPES + kind, value)? })
    }
}

fn encode(prefix: i16, message: (i16, Direction), fields: &dyn Structure) -> Bytes {
    let mut out = BytesMut::new();
    out.put_i16(prefix);
    Writer::message(message, 0, fields, Some(&mut out));
    out.freeze()
}

fn decode(input: Bytes, message: (i16, Direction), fields: &mut dyn Structure) -> Result<(), RecordError> {
    let mut reader = Reader::new(input);
    reader.message(message, 0, fields).map_err(|_| RecordError::Length)?;
    match reader.rest().len() {
        0 => Ok(()),
        left => Err(RecordError::Garbage(left)),
    }
}

fn decode_value<V: Structure + Default>(kind: i16, value: Option<&Bytes>) -> Result<Option<V>, RecordError> {
    let Some(mut input) = value.cloned() else { return Ok(None) };
    let mut fields = V::default();
    match input.try_get_i16().map_err(|_| RecordError::Truncated)? {
        0 => decode(input, (kind, Direction::Value), &mut fields).map(|()| Some(fields)),
        version => Err(RecordError::Version(kind % SHARE_STATE_TYPES, version)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::GroupRecord;

    /// Calls `decode` on every truncation of `bytes`, which must fail, and on a corruption of every byte.
    fn damage(bytes: &Bytes, decode: impl Fn(&Bytes) -> bool) {
        for at in 0..bytes.len() {
            assert!(!decode(&bytes.slice(..at)), "cut at {at}");
            let mut damaged = bytes.to_vec();
            damaged[at] ^= 0xd5;
            decode(&damaged.into());
        }
    }

    #[test]
    fn state_records_round_trip_and_survive_damage() {
        let key = ShareStateKey { group_id: "g".into(), topic_id: Uuid::from_u128(7), partition: 2 };
        let batches = vec![StateBatch { first_offset: 4, last_offset: 6, delivery_state: 2, delivery_count: 1 }];
        let update = ShareState { start_offset: 3, delivery_complete_count: 3, batches, ..ShareState::default() };
        let snapshot = ShareState { state_epoch: 2, create_timestamp_ms: 9, ..update.clone() };
        for (is_update, value) in [(true, Some(update)), (false, Some(snapshot)), (false, None)] {
            let record = ShareStateRecord { key: key.clone(), is_update, value };
            let (key, value) = record.encode();
            assert_eq!(ShareStateRecord::decode(&key, value.as_ref()), Ok(record));
            damage(&key, |key| ShareStateRecord::decode(key, None).is_ok());
            value.inspect(|value| damage(value, |value| ShareStateRecord::decode(&key, Some(value)).is_ok()));
        }
    }

    #[test]
    fn group_records_round_trip_and_survive_damage() {
        let partitions = vec![TopicPartitions { topic_id: Uuid::from_u128(7), partitions: vec![0, 2] }];
        let named = vec![NamedPartitions { topic_name: "t".into(), partitions: vec![1], ..Default::default() }];
        let values = [
            ("m", ShareGroupValue::Member(Some(MemberMetadata { topics: vec!["t".into()], ..Default::default() }))),
            ("", ShareGroupValue::Epoch(Some(GroupEpoch { epoch: 3, metadata_hash: -1 }))),
            ("", ShareGroupValue::TargetEpoch(Some(TargetEpoch { epoch: 3, timestamp_ms: 8 }))),
            ("m", ShareGroupValue::Target(Some(Assignment { topic_partitions: partitions.clone() }))),
            ("m", ShareGroupValue::Current(Some(MemberAssignment { partitions, ..Default::default() }))),
            ("", ShareGroupValue::Partitions(Some(StatePartitions { initialized: named, ..Default::default() }))),
            ("m", ShareGroupValue::Member(None)),
        ];
        for (member, value) in values {
            let record = GroupRecord::Share(ShareGroupKey { group_id: "g".into(), member_id: member.into() }, value);
            let (key, value) = (record.key(), record.value());
            assert_eq!(GroupRecord::decode(&key, value.as_ref()), Ok(record));
            damage(&key, |key| GroupRecord::decode(key, None).is_ok());
            value.inspect(|value| damage(value, |value| GroupRecord::decode(&key, Some(value)).is_ok()));
        }
    }
}
