//! Checks segment deletion and its interaction with the high watermark and leader epochs.

use super::{append, batch, empty_log, entries, fill, pairs};
use crate::{Rule, int, same, text};
use kafka_terrarium::base::SimTime;
use kafka_terrarium::storage::{Log, LogConfig};
use kafka_terrarium::wire::records::{self, Record};
use serde_json::{Value, json};
use std::sync::Arc;

/// The skipped entries and the reasons for skipping them.
pub(crate) const UNCHECKED: [Rule; 1] =
    [("transactions and producers, in words: the server crate has the same as code", |entry| {
        !entry["expected"]["results"].is_null()
            || !entry["expected"]["first_unstable_offset"].is_null()
            || !entry["expected"]["aborted_txns"].is_null()
    })];

/// A time long after the records' timestamps, which are 0.
const LATER_MS: i64 = 1_000_000_000_000;

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let (input, expected) = (&entry["input"], &entry["expected"]);
    match text(&entry["id"]) {
        "retention-hw-bound" => by_high_watermark(input, expected),
        "retention-never-above-hw" => never_above_high_watermark(input, expected),
        "delete-records" => delete_records(input, expected),
        "roll-time" => roll_by_time(input, expected),
        "roll-size" => {
            let log = log_of(int(&input["appends"]), input, LogConfig::default());
            same("segments", log.segments().len() as i64, int(&expected["segments"]))
        }
        "leader-epochs-after-delete" => epochs_after_delete(input, expected),
        "leader-epochs-after-truncate" => epochs_after_truncate(input, expected),
        "hw-maintenance" => high_watermarks(expected),
        "hw-follower" => followers_high_watermark(input, expected),
        _ => by_policy(input, expected),
    }
}

/// Builds a log of single-record batches, with the entry's number of records per segment.
fn log_of(records: i64, input: &Value, config: LogConfig) -> Log {
    let segment_bytes = batch(1).len() * int(&input["records_per_segment"]) as usize;
    let mut log = Log::with_config(Arc::new(LogConfig { segment_bytes, ..config }), SimTime::ZERO);
    fill(&mut log, records);
    log
}

fn by_policy(input: &Value, expected: &Value) -> Result<(), String> {
    let policies = input["cleanup.policy"].as_str().unwrap_or("delete");
    let bytes = input["retention_bytes_in_records"].as_i64().map_or(-1, |records| records * batch(1).len() as i64);
    let config = LogConfig {
        deletes: policies.split(',').any(|policy| policy == "delete"),
        retention_bytes: bytes,
        retention_ms: input["retention.ms"].as_i64().unwrap_or(-1),
        ..LogConfig::default()
    };
    let mut log = log_of(int(&input["records"]), input, config);
    log.set_high_watermark(log.log_end_offset());
    if let Some(offset) = input["delete_records_to"].as_i64() {
        log.advance_log_start(offset);
    }
    log.delete_old_segments(if input["record_timestamp"] == "now" { 0 } else { LATER_MS });
    same("segments", log.segments().len() as i64, int(&expected["segments_after"]))
}

fn by_high_watermark(input: &Value, expected: &Value) -> Result<(), String> {
    let config = LogConfig { retention_ms: int(&input["retention.ms"]), ..LogConfig::default() };
    let now_ms = int(&input["record_age_ms"]);
    let mut log = log_of(0, input, config);
    for (epoch, start) in pairs(&input["leader_epochs"]) {
        fill(&mut log, start);
        log.begin_leader_epoch(epoch as i32);
    }
    fill(&mut log, int(&input["records"]));
    log.delete_old_segments(now_ms);
    let state = json!({ "segments": log.segments().len(), "log_start_offset": log.log_start_offset() });
    same("log without a high watermark", &state, &expected["no_hw"])?;
    for high_watermark in 25..=30 {
        log.set_high_watermark(high_watermark);
        log.delete_old_segments(now_ms);
        let is_kept = log.segments().all(|segment| segment.next_offset() > high_watermark);
        same("what is above the high watermark", (log.log_start_offset() <= high_watermark, is_kept), (true, true))?;
    }
    log.set_high_watermark(log.log_end_offset());
    log.delete_old_segments(now_ms);
    let state = json!({ "segments": log.segments().len(), "epoch_entries": entries(log.epochs()) });
    same("log", &state, &expected["hw_leo"])
}

fn never_above_high_watermark(input: &Value, expected: &Value) -> Result<(), String> {
    let config = LogConfig { retention_ms: 0, ..LogConfig::default() };
    let mut log = log_of(int(&input["records"]), &json!({ "records_per_segment": 5 }), config);
    for high_watermark in 0..=log.log_end_offset() {
        log.set_high_watermark(high_watermark);
        log.delete_old_segments(LATER_MS);
        same("log start below the high watermark", log.log_start_offset() <= high_watermark, true)?;
    }
    let active = log.segments().last().expect("a log has one");
    let (segments, size) = (log.segments().len(), active.size());
    let state = json!({ "log_start_offset": log.log_start_offset(), "segments": segments, "active_size": size });
    same("log", &state, &expected["final"])
}

fn delete_records(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = log_of(int(&input["records"]), input, LogConfig::default());
    log.set_high_watermark(log.log_end_offset());
    let after = input["delete_records_to"].as_array().ok_or("no offsets")?.iter().map(|offset| {
        log.advance_log_start(int(offset));
        log.delete_old_segments(0);
        json!({ "segments": log.segments().len(), "log_start_offset": log.log_start_offset() })
    });
    same("log", &Value::from(after.collect::<Vec<_>>()), &expected["after"])
}

fn epochs_after_delete(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = log_of(0, input, LogConfig::default());
    for (epoch, start) in pairs(&input["epochs"]) {
        fill(&mut log, start);
        log.begin_leader_epoch(epoch as i32);
    }
    fill(&mut log, int(&input["records"]));
    log.set_high_watermark(log.log_end_offset());
    log.advance_log_start(int(&input["deleted_up_to"]));
    log.delete_old_segments(0);
    same("epochs", entries(log.epochs()), pairs(&expected["epochs"]))
}

fn epochs_after_truncate(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = empty_log();
    for epoch in input["epochs"].as_array().ok_or("no epochs")? {
        same("offset", log.log_end_offset(), int(&epoch[1]))?;
        log.begin_leader_epoch(int(&epoch[0]) as i32);
        fill(&mut log, int(&epoch[1]) + int(&epoch[2]));
    }
    let counts = input["truncate_to"].as_array().ok_or("no offsets")?.iter().map(|offset| {
        log.truncate_to(int(offset));
        log.epochs().entries().len()
    });
    same("entries", &json!(counts.collect::<Vec<_>>()), &expected["epoch_entry_counts"])
}

/// Runs the steps that the entry describes in prose.
fn high_watermarks(expected: &Value) -> Result<(), String> {
    let mut log = empty_log();
    let mut seen = vec![log.high_watermark()];
    let mut step = |act: &dyn Fn(&mut Log)| {
        act(&mut log);
        seen.push(log.high_watermark());
    };
    let as_follower = |log: &mut Log| {
        let next = records::stamp(&batch(3), log.log_end_offset(), 0);
        log.append_as_follower(&next, 0).expect("it follows on the log's end");
        log.update_high_watermark(6);
    };
    step(&|log| append(log, 3));
    step(&|log| {
        log.advance_high_watermark(1);
    });
    step(&|log| {
        log.update_high_watermark(5);
    });
    step(&as_follower);
    step(&|log| {
        log.truncate_to(3);
    });
    step(&|log| append(log, 3));
    step(&|log| {
        log.truncate_fully_and_start_at(4);
    });
    same("high watermarks", &json!(seen), &expected["high_watermarks"])
}

fn followers_high_watermark(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = empty_log();
    fill(&mut log, int(&input["leo"]));
    let leaders = input["leader_hw_sequence"].as_array().ok_or("no high watermarks")?;
    let moved: Vec<Option<i64>> = leaders.iter().map(|leader| log.update_high_watermark(int(leader))).collect();
    same("moves", &json!(moved), &expected["updated_to"])
}

/// Runs the steps that the entry describes in prose. Times are in sleeps, each of which is just over `segment.ms`.
fn roll_by_time(input: &Value, expected: &Value) -> Result<(), String> {
    let segment_ms = int(&input["segment.ms"]);
    let clock = |sleeps: i64| SimTime((sleeps * (segment_ms + 1) * 1_000) as u64);
    let mut log = Log::with_config(Arc::new(LogConfig { segment_ms, ..LogConfig::default() }), SimTime::ZERO);
    let mut append_at = |now: i64, timestamp: Option<i64>| {
        let timestamp_ms = timestamp.map_or(-1, |sleeps| sleeps * (segment_ms + 1));
        let batch = records::build(&[Record { timestamp_ms, ..Record::default() }]);
        log.set_clock(clock(now));
        log.append_as_leader(&records::check_crc(&batch).expect("it was just built"), &batch, 0);
        log.segments().len()
    };
    let mut counts = vec![append_at(1, None), append_at(1, None)];
    append_at(2, None);
    counts.push(append_at(3, None));
    counts.extend([(3, 4), (4, 4), (5, 4), (5, 5)].map(|(now, timestamp)| append_at(now, Some(timestamp))));
    // Only a follower can be handed an empty set.
    log.set_clock(clock(6));
    log.append_as_follower(&bytes::Bytes::new(), 0).map_err(|error| format!("{error:?}"))?;
    counts.push(log.segments().len());
    same("segments", &json!(counts), &expected["segments"])
}
