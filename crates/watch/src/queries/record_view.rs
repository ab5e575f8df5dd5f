//! Inspects one record: its batch, the replicas that have it, the groups that are past it, and the event that wrote it.

use super::browse::decode_avro;
use crate::base::TopicPartition;
use crate::sim::World;
use crate::storage::StoredBatch;
use crate::wire::records::Record;
use crate::wire::{Compression, records};
use terrarium_model::inspector::{Format, RecordView, format_bytes};

/// The status of a replica where compaction has removed the record.
const COMPACTED_STATUS: &str = "no longer has it: compaction kept a newer record with the same key";

fn record_at(batch: &StoredBatch, offset: i64) -> Option<Record> {
    let decoded_records = records::decode(&batch.bytes).unwrap_or_default();
    decoded_records.into_iter().find(|(at, _)| *at == offset).map(|(_, record)| record)
}

/// Describes the record at `offset` of a partition.
pub(crate) fn record_view(world: &World, tp: &TopicPartition, offset: i64) -> RecordView {
    let mut view = RecordView {
        tp: tp.clone(),
        offset,
        rows: Vec::new(),
        replicas: Vec::new(),
        groups: Vec::new(),
        written: None,
    };
    let Some(info) = world.partition(tp) else { return view };
    let Some((leader, log)) = info.leader.and_then(|id| Some((id, world.replica(id, tp)?))) else { return view };
    let contains_offset = |batch: &&StoredBatch| (batch.base_offset..=batch.last_offset).contains(&offset);
    let Some(batch) = log.batches_from(offset).take(1).find(contains_offset) else { return view };
    add_rows(&mut view, world, batch, world.shown_high_watermark(leader, tp, log));
    for broker in &info.replicas {
        let status = match world.replica(*broker, tp) {
            None => "has no log".to_owned(),
            Some(log) => match log.batches_from(offset).take(1).find(contains_offset) {
                Some(replica_batch) if replica_batch.crc != batch.crc && record_at(replica_batch, offset).is_none() => {
                    COMPACTED_STATUS.into()
                }
                Some(replica_batch)
                    if replica_batch.crc != batch.crc
                        && record_at(replica_batch, offset) != record_at(batch, offset) =>
                {
                    format!("has a different record here, from epoch {}", replica_batch.leader_epoch)
                }
                Some(_) if offset < world.shown_high_watermark(*broker, tp, log) => {
                    "has it and knows it’s committed".into()
                }
                Some(_) => "has it".into(),
                None if offset < log.log_start_offset() => "no longer has it".into(),
                None if offset < log.log_end_offset() => COMPACTED_STATUS.into(),
                None => format!("doesn’t have it yet: its log ends at {}", log.log_end_offset()),
            },
        };
        view.replicas.push((format!("Broker {broker}"), status));
    }
    for group in world.groups() {
        let Some((_, committed)) = group.committed.iter().find(|(partition, _)| partition == tp) else { continue };
        let status = match *committed > offset {
            is_past if world.is_share_group(&group.id) => {
                format!("{}past it: start offset {committed}", if is_past { "" } else { "not " })
            }
            true => format!("past it: committed offset {committed}"),
            false => format!("not past it: committed offset {committed}"),
        };
        view.groups.push((group.id.to_string(), status));
    }
    view
}

fn add_rows(view: &mut RecordView, world: &World, batch: &StoredBatch, hw: i64) {
    let (Some(record), Ok(header)) = (record_at(batch, view.offset), records::header(&batch.bytes)) else { return };
    let offset = view.offset;
    let mut add_row = |name: &str, value: String| view.rows.push((name.to_owned(), value));
    add_row("Offset", offset.to_string());
    add_row(
        "State",
        if offset < hw {
            format!("committed: the high watermark is {hw}")
        } else {
            format!("not committed: the high watermark is {hw}")
        },
    );
    add_row("Timestamp", format!("{} ms", record.timestamp_ms));
    for (name, bytes) in [("Key", record.key.as_deref()), ("Value", record.value.as_deref())] {
        match decode_avro(world, bytes) {
            Some((id, json)) => {
                add_row(name, json);
                add_row(&format!("{name} schema"), format!("Avro, ID {id}"));
            }
            None => add_row(name, format_bytes(bytes, Format::Text)),
        }
    }
    for (name, value) in &record.headers {
        add_row(&format!("Header {name}"), format_bytes(value.as_deref(), Format::Text));
    }
    add_row("Leader epoch", header.leader_epoch.to_string());
    add_row("Batch", format!("offsets {} to {}, {} bytes", batch.base_offset, batch.last_offset, batch.bytes.len()));
    add_row("Compression", Compression::of_attributes(header.attributes).map_or("unknown", Compression::name).into());
    add_row("CRC", format!("{:08x}", header.crc));
    if header.producer_id >= 0 {
        add_row("Producer ID", format!("{}, epoch {}", header.producer_id, header.producer_epoch));
        let sequence = i64::from(header.base_sequence) + offset - header.base_offset;
        add_row("Sequence", sequence.to_string());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimTime;
    use crate::session::Session;

    #[test]
    fn a_record_view_lists_its_replicas_and_groups() {
        let script = "kafka-topics.sh --create --topic t --partitions 1 --replication-factor 3\n\
            producer p --topic t\nsend p key=k value=v\nsend p value=w\n\
            consumer c --topic t --group g --consumer-property auto.offset.reset=earliest \
            --consumer-property auto.commit.interval.ms=500\nrun 20s\n";
        let mut session = Session::start(script, 1).expect("the script is valid");
        session.advance_to(SimTime(40_000_000));
        let tp = TopicPartition::new("t", 0);
        let view = record_view(session.world(), &tp, 0);
        let value = |name: &str| view.rows.iter().find(|(n, _)| n == name).map(|(_, value)| value.as_str());
        assert_eq!((value("Key"), value("Value"), value("Sequence")), (Some("k"), Some("v"), Some("0")));
        assert_eq!(value("State"), Some("committed: the high watermark is 2"));
        assert!(
            view.replicas.iter().all(|(_, words)| words == "has it and knows it’s committed"),
            "{:?}",
            view.replicas
        );
        assert_eq!(view.groups, [("g".to_owned(), "past it: committed offset 2".to_owned())]);
        assert_eq!(record_view(session.world(), &tp, 7).rows, []);
        assert_eq!(record_view(session.world(), &TopicPartition::new("u", 0), 0).rows, []);
    }
}
