//! Browses the records in a partition's log, as stored on the leader's disk.

use super::segments::segments;
use crate::sim::World;
use crate::storage::Log;
use crate::wire::records;
use terrarium_model::inspector::{BrowsedRecord, From, Query, Records};

/// The maximum number of records that a query returns.
const MAX_RECORDS: usize = 100;

/// The maximum number of records that a query scans for matches to its filter.
const MAX_SCANNED_RECORDS: usize = 20_000;

/// Returns the records that match a query, from the leader's log.
pub(crate) fn browse(world: &World, query: &Query) -> Records {
    let leader = world.partition(&query.tp).and_then(|info| info.leader);
    let Some((id, log)) = leader.and_then(|id| Some((id, world.replica(id, &query.tp)?))) else {
        return Records::default();
    };
    let (start, hw, leo) =
        (log.log_start_offset(), world.shown_high_watermark(id, &query.tp, log), log.log_end_offset());
    let from = match query.from {
        From::Latest => latest_page_start(log),
        From::Offset(offset) => offset,
        From::Timestamp(ms) => log.offset_for_timestamp(ms, leo).map_or(leo, |(offset, ..)| offset),
    };
    let from = from.clamp(start, leo);
    let (segments, left_out) = segments(world, id, log);
    let mut result = Records { leader: Some(id), start, hw, leo, segments, left_out, ..Records::default() };
    let mut scanned = 0;
    for batch in log.batches_from(from) {
        for (offset, record) in records::decode(&batch.bytes).unwrap_or_default() {
            if offset < from {
                continue;
            }
            scanned += 1;
            if result.rows.len() == MAX_RECORDS || scanned > MAX_SCANNED_RECORDS {
                result.more = true;
                return result;
            }
            let header = records::header(&batch.bytes);
            let stored = BrowsedRecord {
                offset,
                timestamp_ms: record.timestamp_ms,
                epoch: batch.leader_epoch,
                producer_id: header.map_or(-1, |header| header.producer_id),
                decoded: [&record.key, &record.value].map(|bytes| decode_avro(world, bytes.as_deref())),
                key: record.key.map(|bytes| bytes.to_vec()),
                value: record.value.map(|bytes| bytes.to_vec()),
                headers: record.headers.into_iter().map(|(name, v)| (name, v.map(|v| v.to_vec()))).collect(),
            };
            if stored.contains_text(&query.filter) {
                result.rows.push(stored);
            }
        }
    }
    result
}

/// Decodes an Avro key or value to its schema ID and JSON.
pub(super) fn decode_avro(world: &World, bytes: Option<&[u8]>) -> Option<(i32, String)> {
    world.decoded(bytes?).map(|(id, json)| (id, json.to_string()))
}

/// Returns the offset where the last `MAX_RECORDS` records start. This counts records, because a compacted log has gaps in its
/// offsets.
fn latest_page_start(log: &Log) -> i64 {
    let mut remaining = MAX_RECORDS;
    for batch in log.batches_newest_first() {
        let records = records::decode(&batch.bytes).unwrap_or_default();
        match records.len().checked_sub(remaining) {
            Some(first) => return records[first].0,
            None => remaining -= records.len(),
        }
    }
    log.log_start_offset()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimTime;
    use crate::base::TopicPartition;
    use crate::script::{Line, Statement};
    use crate::session::Session;
    use crate::sim::Command;
    use terrarium_model::inspector::Format;
    use terrarium_model::inspector::{format_bytes, send_line};

    fn tp() -> TopicPartition {
        TopicPartition::new("orders", 0)
    }

    fn session() -> Session {
        let script = "kafka-topics.sh --create --topic orders\nproducer p1 --topic orders\n";
        let mut session = Session::start(script, 1).expect("a script");
        session.advance_to(SimTime(10_000_000));
        for n in 0..150 {
            session.command(&send_line("p1", &tp(), &format!("k{n}"), &format!("{{\"n\":{n}}}"))).expect("it is sent");
        }
        session.advance_to(SimTime(20_000_000));
        session
    }

    #[test]
    fn records_are_found_by_offset_time_and_text() {
        let session = session();
        let query = |from, filter: &str| browse(session.world(), &Query { tp: tp(), from, filter: filter.into() });
        let latest = query(From::Latest, "");
        assert_eq!((latest.leo, latest.hw, latest.rows.len(), latest.rows[0].offset), (150, 150, 100, 50));
        let first = query(From::Offset(-5), "");
        assert_eq!((first.rows[0].offset, first.rows.len(), first.more), (0, 100, true));
        let found = query(From::Offset(0), "K14");
        let offsets: Vec<i64> = found.rows.iter().map(|row| row.offset).collect();
        assert_eq!(offsets, [14, 140, 141, 142, 143, 144, 145, 146, 147, 148, 149]);
        let by_time = query(From::Timestamp(first.rows[7].timestamp_ms), "");
        assert!(by_time.rows[0].offset <= 7 && by_time.rows[0].timestamp_ms == first.rows[7].timestamp_ms);
        assert!(query(From::Timestamp(i64::MAX), "").rows.is_empty());
        let unknown_topic = Query { tp: TopicPartition::new("nothing", 0), from: From::Latest, filter: String::new() };
        assert_eq!(browse(session.world(), &unknown_topic), Records::default());
    }

    #[test]
    fn bytes_are_shown_in_the_requested_format() {
        let json = br#"{"a":[1,"x, \"y\""],"b":{}}"#;
        assert_eq!(
            format_bytes(Some(json), Format::Json),
            "{\n  \"a\": [\n    1,\n    \"x, \\\"y\\\"\"\n  ],\n  \"b\": {\n    \n  }\n}"
        );
        assert_eq!(format_bytes(Some(b"caf\xc3\xa9"), Format::Text), "café");
        assert_eq!(format_bytes(Some(&[0, 255]), Format::Json), "0x00ff");
        assert_eq!(format_bytes(Some(b"ab"), Format::Hex), "61 62");
        assert_eq!(format_bytes(None, Format::Text), "null");
    }

    #[test]
    fn typed_keys_and_values_are_sent_verbatim() {
        let line = send_line("p1", &tp(), r#"a "b" \ c"#, "it's # <<END");
        let parsed = Line::parse(&line).expect("a valid script line").kind;
        let Statement::Change(Command::Send { key, value, partition, .. }) = parsed else { panic!("{line}") };
        assert_eq!(
            (key.as_deref(), value.as_deref(), partition),
            (Some(r#"a "b" \ c"#), Some("it's # <<END"), Some(0))
        );
    }
}
