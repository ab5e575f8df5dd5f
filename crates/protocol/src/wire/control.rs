//! Control records, which the cluster writes to a log for its own use.
//!
//! A control batch is flagged in its attributes. Each record's key is a version and a type, and its value is a message
//! of that type. Consumers skip control batches, but the batches still use up offsets.

use super::messages::leader_change_message::Voter;
use super::messages::{LeaderChangeMessage, SnapshotFooterRecord, SnapshotHeaderRecord, VotersRecord};
use super::metadata_records::FeatureLevelRecord;
use super::records::{self, BatchError, ProducerStamp, Record};
use super::{BrokerId, StrBytes, VersionedRecord};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use kafka_protocol::protocol::{Decodable, Encodable};

/// The record type of a transaction's abort marker.
const ABORT: i16 = 0;
/// The record type of a transaction's commit marker.
const COMMIT: i16 = 1;
const LEADER_CHANGE: i16 = 2;
const SNAPSHOT_HEADER: i16 = 3;
const SNAPSHOT_FOOTER: i16 = 4;
const KRAFT_VERSION: i16 = 5;
const VOTERS: i16 = 6;
/// The version of the key format.
const KEY_VERSION: i16 = 0;
/// The version of a transaction marker's value format.
const MARKER_VERSION: i16 = 0;
const LEADER_CHANGE_VERSION: i16 = 0;

/// Builds the batch that starts a Raft leader's epoch (KIP-595). Its record lists the leader, the voters, and the
/// voters that elected the leader. The first leader of a dynamic quorum (KIP-853) also writes the voter set that the
/// quorum was formatted with.
pub fn leader_change(
    timestamp_ms: i64,
    leader: i32,
    voters: &[i32],
    granting: &[i32],
    formatted: Option<&VotersRecord>,
) -> Bytes {
    let to_voters = |ids: &[i32]| ids.iter().map(|id| Voter::default().with_voter_id(*id)).collect::<Vec<_>>();
    let message = LeaderChangeMessage::default()
        .with_version(LEADER_CHANGE_VERSION)
        .with_leader_id(BrokerId(leader))
        .with_voters(to_voters(voters))
        .with_granting_voters(to_voters(granting));
    let mut records = vec![(LEADER_CHANGE, encode_message(&message, LEADER_CHANGE_VERSION))];
    records.extend(formatted.into_iter().flat_map(dynamic_quorum_records));
    control_batch_from_records(timestamp_ms, records)
}

/// Builds the batch that makes a quorum dynamic. It contains `kraft.version` and the voters.
pub fn kraft_version(timestamp_ms: i64, voters: &VotersRecord) -> Bytes {
    control_batch_from_records(timestamp_ms, dynamic_quorum_records(voters).into())
}

fn dynamic_quorum_records(voters: &VotersRecord) -> [(i16, Bytes); 2] {
    // The record version, `kraft.version`, and no tagged fields.
    [(KRAFT_VERSION, Bytes::from_static(&[0, 0, 0, 1, 0])), (VOTERS, encode_message(voters, 0))]
}

/// Builds a batch with a new voter set.
pub fn voters(timestamp_ms: i64, voters: &VotersRecord) -> Bytes {
    control_batch(timestamp_ms, VOTERS, encode_message(voters, 0))
}

/// Builds the first batch of a snapshot (KIP-630). `timestamp_ms` is the timestamp of the last record that the snapshot
/// covers. For a dynamic quorum, the batch also lists the voters.
pub fn snapshot_header(timestamp_ms: i64, voters: Option<&VotersRecord>) -> Bytes {
    let message = SnapshotHeaderRecord::default().with_last_contained_log_timestamp(timestamp_ms);
    let mut records = vec![(SNAPSHOT_HEADER, encode_message(&message, 0))];
    records.extend(voters.into_iter().flat_map(dynamic_quorum_records));
    control_batch_from_records(timestamp_ms, records)
}

/// Builds the last batch of a snapshot.
pub fn snapshot_footer(timestamp_ms: i64) -> Bytes {
    message_batch(timestamp_ms, SNAPSHOT_FOOTER, &SnapshotFooterRecord::default(), 0)
}

/// Builds the marker that commits or aborts a producer's transaction.
pub fn end_transaction(
    timestamp_ms: i64,
    (producer_id, epoch): (i64, i16),
    is_commit: bool,
    coordinator_epoch: i32,
) -> Bytes {
    let mut value = BytesMut::with_capacity(6);
    value.put_i16(MARKER_VERSION);
    value.put_i32(coordinator_epoch);
    let marker = control_batch(timestamp_ms, if is_commit { COMMIT } else { ABORT }, value.freeze());
    records::in_transaction(&records::restamp(&marker, ProducerStamp { producer_id, epoch, base_sequence: -1 }))
}

fn encode_message(message: &impl Encodable, version: i16) -> Bytes {
    let mut value = BytesMut::new();
    message.encode(&mut value, version).expect("every field exists at its version");
    value.freeze()
}

fn message_batch(timestamp_ms: i64, kind: i16, message: &impl Encodable, version: i16) -> Bytes {
    control_batch(timestamp_ms, kind, encode_message(message, version))
}

fn control_batch(timestamp_ms: i64, kind: i16, value: Bytes) -> Bytes {
    control_batch_from_records(timestamp_ms, vec![(kind, value)])
}

/// Builds a batch of control records from types and values.
fn control_batch_from_records(timestamp_ms: i64, records: Vec<(i16, Bytes)>) -> Bytes {
    let record = |(kind, value): (i16, Bytes)| {
        let mut key = BytesMut::with_capacity(4);
        key.put_i16(KEY_VERSION);
        key.put_i16(kind);
        Record { timestamp_ms, key: Some(key.freeze()), value: Some(value), headers: Vec::new() }
    };
    records::build_control(&records.into_iter().map(record).collect::<Vec<_>>())
}

/// Converts a `kraft.version` control record to a `FeatureLevelRecord`, so that it can be treated like any other
/// feature.
pub fn kraft_version_level(record: &Record) -> Option<VersionedRecord> {
    let Ok(Control::KRaftVersion(feature_level)) = read(record) else { return None };
    Some(VersionedRecord::new(
        FeatureLevelRecord { name: StrBytes::from_static_str("kraft.version"), feature_level },
        0,
    ))
}

/// A decoded control record.
#[derive(Clone, Debug, PartialEq)]
pub enum Control {
    /// The end of a producer's transaction.
    EndTransaction {
        is_commit: bool,
        /// The epoch of the transaction coordinator that made the decision.
        coordinator_epoch: i32,
    },
    /// The start of a Raft leader's epoch.
    LeaderChange(LeaderChangeMessage),
    SnapshotHeader(SnapshotHeaderRecord),
    SnapshotFooter(SnapshotFooterRecord),
    /// A new `kraft.version` level.
    KRaftVersion(i16),
    /// The metadata quorum's new voter set.
    Voters(VotersRecord),
    /// Any other record type.
    Other(i16),
}

/// Decodes a record from a control batch.
///
/// # Errors
/// Fails if the key or value is malformed.
pub fn read(record: &Record) -> Result<Control, BatchError> {
    let invalid = BatchError::Record("a control record does not parse");
    let (mut key, mut value) = (record.key.clone().unwrap_or_default(), record.value.clone().unwrap_or_default());
    if key.len() < 4 {
        return Err(invalid);
    }
    let (_, kind) = (key.get_i16(), key.get_i16());
    let decoded = match kind {
        ABORT | COMMIT if value.len() >= 6 => {
            value.advance(2);
            Ok(Control::EndTransaction { is_commit: kind == COMMIT, coordinator_epoch: value.get_i32() })
        }
        ABORT | COMMIT => return Err(invalid),
        LEADER_CHANGE => LeaderChangeMessage::decode(&mut value, LEADER_CHANGE_VERSION).map(Control::LeaderChange),
        KRAFT_VERSION if value.len() >= 4 => {
            value.advance(2);
            Ok(Control::KRaftVersion(value.get_i16()))
        }
        KRAFT_VERSION => return Err(invalid),
        VOTERS => VotersRecord::decode(&mut value, 0).map(Control::Voters),
        SNAPSHOT_HEADER => SnapshotHeaderRecord::decode(&mut value, 0).map(Control::SnapshotHeader),
        SNAPSHOT_FOOTER => SnapshotFooterRecord::decode(&mut value, 0).map(Control::SnapshotFooter),
        other => Ok(Control::Other(other)),
    };
    decoded.map_err(|_| invalid)
}

/// Returns `Some(true)` for a commit marker, `Some(false)` for an abort marker, and `None` for anything else.
pub fn end_of_transaction(batch: &Bytes) -> Option<bool> {
    let (_, record) = records::decode(batch).ok()?.into_iter().next()?;
    match read(&record).ok()? {
        Control::EndTransaction { is_commit, .. } => Some(is_commit),
        _ => None,
    }
}

/// Returns the LeaderChange message in a control batch, if it has one.
pub fn read_leader_change(batch: &Bytes) -> Result<Option<LeaderChangeMessage>, BatchError> {
    if !records::header(batch)?.is_control() {
        return Ok(None);
    }
    for (_, record) in records::decode(batch)? {
        if let Control::LeaderChange(message) = read(&record)? {
            return Ok(Some(message));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hex(bytes: &[u8]) -> String {
        bytes.iter().map(|byte| format!("{byte:02x}")).collect()
    }

    #[test]
    fn transaction_marker_matches_kafka() {
        let expected = "0000000000000001000000420000000502f4b9201f00300000000000000000000007d000000000000007d0000000000000004d\
                      0003ffffffff000000012000000008000000010c00000000000900";
        let marker = end_transaction(2_000, (77, 3), true, 9);
        assert_eq!(hex(&records::stamp(&marker, 1, 5)), expected);
        let (_, record) = records::decode(&marker).unwrap().remove(0);
        assert_eq!(read(&record), Ok(Control::EndTransaction { is_commit: true, coordinator_epoch: 9 }));
    }

    #[test]
    fn a_dynamic_quorum_starts_with_its_voters() {
        let formatted =
            VotersRecord::default().with_voters(vec![super::super::messages::voters_record::Voter::default()]);
        let batch = leader_change(1, 101, &[101], &[101], Some(&formatted));
        let records = records::decode(&batch).unwrap();
        let read: Vec<Control> = records.iter().map(|(_, record)| read(record).unwrap()).collect();
        assert!(
            matches!(&read[..], [Control::LeaderChange(_), Control::KRaftVersion(1), Control::Voters(v)] if *v == formatted)
        );
        assert_eq!(records[1].1.value.as_ref().map(Bytes::len), Some(5));
        assert!(kraft_version_level(&records[1].1).is_some() && kraft_version_level(&records[0].1).is_none());
    }

    #[test]
    fn leader_change_matches_kafka() {
        // The first batch of a new 4.1.1 controller's metadata log.
        let expected = "00000000000000000000004f00000001021899191e002000000000000001a1fd8745ac000001a1fd8745acffffffffffff\
                      ffffffffffffffff000000013a0000000800000002260000000000650200000065000200000065000000";
        let batch = leader_change(0x0000_01a1_fd87_45ac, 101, &[101], &[101], None);
        assert_eq!(hex(&records::stamp(&batch, 0, 1)), expected);
        let message = read_leader_change(&batch).unwrap().unwrap();
        assert_eq!((message.leader_id.0, message.voters.len()), (101, 1));
        assert_eq!(read_leader_change(&records::build(&[Record::default()])), Ok(None));
    }
}
