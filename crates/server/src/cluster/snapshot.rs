//! Writes and reads metadata snapshots (KIP-630, Kafka's `MetadataImage.write`).
//!
//! A snapshot has only the records needed to rebuild the current state: features, registrations, topics and partitions,
//! configs, quotas, the next producer ID, ACLs, and credentials. It starts and ends with a control batch.

use super::features::KRAFT_FEATURE;
use super::result::v0;
use super::{BrokerRegistration, Controller, ControllerSettings, MetadataVersion};
use crate::wire::messages::VotersRecord;
use crate::wire::metadata_records::{
    ConfigRecord, FeatureLevelRecord, ProducerIdsRecord, RegisterBrokerRecord, TopicRecord,
};
use crate::wire::records::{self, Record};
use crate::wire::{StrBytes, VersionedRecord, control, str_bytes};
use bytes::{Bytes, BytesMut};

const RECORDS_PER_BATCH: usize = 1_024;

impl Controller {
    /// Returns the current metadata as records, in the order that Kafka writes them.
    pub fn to_records(&self) -> Vec<VersionedRecord> {
        let version = self.features().metadata_version();
        let feature =
            |(name, level): (&str, i16)| v0(FeatureLevelRecord { name: str_bytes(name), feature_level: level });
        // The log stores `kraft.version` in its control records instead.
        let features = self.features().finalized().filter(|(name, _)| *name != KRAFT_FEATURE);
        let mut snapshot_records: Vec<VersionedRecord> = features.map(feature).collect();
        snapshot_records.extend(self.brokers().iter().map(|broker| register_record(broker, version)));
        snapshot_records.extend(self.brokers().controllers().map(|record| v0(record.clone())));
        for topic in self.topics().iter() {
            snapshot_records.push(v0(TopicRecord { name: str_bytes(&topic.name), topic_id: topic.id }));
            snapshot_records.extend(topic.partitions.iter().map(|(index, p)| p.to_record(topic.id, *index, version)));
        }
        for ((kind, name), configs) in self.configs().iter() {
            let record = |(key, value): (&std::sync::Arc<str>, &std::sync::Arc<str>)| ConfigRecord {
                resource_type: *kind as i8,
                resource_name: str_bytes(name),
                name: str_bytes(key),
                value: Some(str_bytes(value)),
            };
            snapshot_records.extend(configs.iter().map(record).map(v0));
        }
        snapshot_records.extend(self.quotas.to_records());
        let next_producer_id = self.next_producer_id();
        if next_producer_id > 0 {
            snapshot_records.push(v0(ProducerIdsRecord { broker_id: -1, broker_epoch: -1, next_producer_id }));
        }
        snapshot_records.extend(self.acls().to_records());
        snapshot_records.extend(self.credentials.to_records());
        snapshot_records
    }

    /// Serializes the metadata as a snapshot. `timestamp_ms` is the timestamp of the last record that it covers.
    /// `voters` is the voter set at that point, if the metadata log records one.
    pub fn to_snapshot(&self, timestamp_ms: i64, voters: Option<&VotersRecord>) -> Bytes {
        let mut out = BytesMut::new();
        let mut offset = 0;
        let mut write_batch = |batch: &Bytes, count: usize| {
            out.extend_from_slice(&records::stamp(batch, offset, 0));
            offset += count as i64;
        };
        write_batch(&control::snapshot_header(timestamp_ms, voters), if voters.is_some() { 3 } else { 1 });
        for chunk in self.to_records().chunks(RECORDS_PER_BATCH) {
            let record =
                |record: &VersionedRecord| Record { timestamp_ms, value: Some(record.encode()), ..Record::default() };
            let batch: Vec<Record> = chunk.iter().map(record).collect();
            write_batch(&records::build(&batch), batch.len());
        }
        write_batch(&control::snapshot_footer(timestamp_ms), 1);
        out.freeze()
    }

    /// Loads the metadata from a snapshot.
    ///
    /// # Panics
    /// Panics if the snapshot is malformed. Snapshots come from [`Controller::to_snapshot`] and are validated in
    /// transit.
    pub fn from_snapshot(settings: ControllerSettings, snapshot: &Bytes) -> Self {
        let mut metadata = Self::new(settings);
        for (header, batch) in records::split(snapshot.clone()).expect("a snapshot contains only complete batches") {
            for (_, record) in records::decode(&batch).expect("a snapshot contains only valid batches") {
                if header.is_control() {
                    let level = control::kraft_version_level(&record);
                    if let Some(level) = level {
                        metadata.replay(&level.record, header.base_offset);
                    }
                    continue;
                }
                let value = record.value.expect("a metadata record has a value");
                let record = VersionedRecord::decode(&value).expect("a snapshot contains only valid metadata records");
                metadata.replay(&record.record, header.base_offset);
            }
        }
        metadata
    }
}

fn register_record(broker: &BrokerRegistration, version: MetadataVersion) -> VersionedRecord {
    let record = RegisterBrokerRecord {
        broker_id: broker.id,
        broker_epoch: broker.epoch,
        incarnation_id: broker.incarnation_id,
        end_points: broker.endpoints.clone(),
        features: broker.features.clone(),
        rack: broker.rack.as_deref().map(|rack| StrBytes::from_string(rack.to_owned())),
        fenced: broker.fenced,
        in_controlled_shutdown: broker.in_controlled_shutdown,
        log_dirs: if version.has_directories() { broker.directories.clone() } else { Vec::new() },
        ..Default::default()
    };
    VersionedRecord::new(record, version.register_broker_record_version())
}
