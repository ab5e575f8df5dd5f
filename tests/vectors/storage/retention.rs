//! Checks segment deletion and its interaction with the high watermark and leader epochs.

use super::{append, batch, empty_log, entries, fill, pairs};
use crate::{Rule, check_eq, int, text};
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
        "retention-hw-bound" => check_high_watermark_bound(input, expected),
        "retention-never-above-hw" => check_never_above_high_watermark(input, expected),
        "delete-records" => check_delete_records(input, expected),
        "roll-time" => check_roll_by_time(input, expected),
        "roll-size" => {
            let log = build_log(int(&input["appends"]), input, LogConfig::default());
            check_eq("segments", log.segments().len() as i64, int(&expected["segments"]))
        }
        "leader-epochs-after-delete" => check_epochs_after_delete(input, expected),
        "leader-epochs-after-truncate" => check_epochs_after_truncate(input, expected),
        "hw-maintenance" => check_high_watermarks(expected),
        "hw-follower" => check_follower_high_watermark(input, expected),
        _ => check_retention_policy(input, expected),
    }
}

/// Builds a log of single-record batches, with the entry's number of records per segment.
fn build_log(records: i64, input: &Value, config: LogConfig) -> Log {
    let segment_bytes = batch(1).len() * int(&input["records_per_segment"]) as usize;
    let mut log = Log::with_config(Arc::new(LogConfig { segment_bytes, ..config }), SimTime::ZERO);
    fill(&mut log, records);
    log
}

fn check_retention_policy(input: &Value, expected: &Value) -> Result<(), String> {
    let policies = input["cleanup.policy"].as_str().unwrap_or("delete");
    let bytes = input["retention_bytes_in_records"].as_i64().map_or(-1, |records| records * batch(1).len() as i64);
    let config = LogConfig {
        deletes: policies.split(',').any(|policy| policy == "delete"),
        retention_bytes: bytes,
        retention_ms: input["retention.ms"].as_i64().unwrap_or(-1),
        ..LogConfig::default()
    };
    let mut log = build_log(int(&input["records"]), input, config);
    log.set_high_watermark(log.log_end_offset());
    if let Some(offset) = input["delete_records_to"].as_i64() {
        log.advance_log_start(offset);
    }
    log.delete_old_segments(if input["record_timestamp"] == "now" { 0 } else { LATER_MS });
    check_eq("segments", log.segments().len() as i64, int(&expected["segments_after"]))
}

fn check_high_watermark_bound(input: &Value, expected: &Value) -> Result<(), String> {
    let config = LogConfig { retention_ms: int(&input["retention.ms"]), ..LogConfig::default() };
    let now_ms = int(&input["record_age_ms"]);
    let mut log = build_log(0, input, config);
    for (epoch, start) in pairs(&input["leader_epochs"]) {
        fill(&mut log, start);
        log.begin_leader_epoch(epoch as i32);
    }
    fill(&mut log, int(&input["records"]));
    log.delete_old_segments(now_ms);
    let state = json!({ "segments": log.segments().len(), "log_start_offset": log.log_start_offset() });
    check_eq("log without a high watermark", &state, &expected["no_hw"])?;
    for high_watermark in 25..=30 {
        log.set_high_watermark(high_watermark);
        log.delete_old_segments(now_ms);
        let is_kept = log.segments().all(|segment| segment.next_offset() > high_watermark);
        check_eq(
            "what is above the high watermark",
            (log.log_start_offset() <= high_watermark, is_kept),
            (true, true),
        )?;
    }
    log.set_high_watermark(log.log_end_offset());
    log.delete_old_segments(now_ms);
    let state = json!({ "segments": log.segments().len(), "epoch_entries": entries(log.epochs()) });
    check_eq("log", &state, &expected["hw_leo"])
}

fn check_never_above_high_watermark(input: &Value, expected: &Value) -> Result<(), String> {
    let config = LogConfig { retention_ms: 0, ..LogConfig::default() };
    let mut log = build_log(int(&input["records"]), &json!({ "records_per_segment": 5 }), config);
    for high_watermark in 0..=log.log_end_offset() {
        log.set_high_watermark(high_watermark);
        log.delete_old_segments(LATER_MS);
        check_eq("log start below the high watermark", log.log_start_offset() <= high_watermark, true)?;
    }
    let active = log.segments().last().expect("a log has one");
    let (segments, size) = (log.segments().len(), active.size());
    let state = json!({ "log_start_offset": log.log_start_offset(), "segments": segments, "active_size": size });
    check_eq("log", &state, &expected["final"])
}

fn check_delete_records(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = build_log(int(&input["records"]), input, LogConfig::default());
    log.set_high_watermark(log.log_end_offset());
    let after = input["delete_records_to"].as_array().ok_or("no offsets")?.iter().map(|offset| {
        log.advance_log_start(int(offset));
        log.delete_old_segments(0);
        json!({ "segments": log.segments().len(), "log_start_offset": log.log_start_offset() })
    });
    check_eq("log", &Value::from(after.collect::<Vec<_>>()), &expected["after"])
}

fn check_epochs_after_delete(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = build_log(0, input, LogConfig::default());
    for (epoch, start) in pairs(&input["epochs"]) {
        fill(&mut log, start);
        log.begin_leader_epoch(epoch as i32);
    }
    fill(&mut log, int(&input["records"]));
    log.set_high_watermark(log.log_end_offset());
    log.advance_log_start(int(&input["deleted_up_to"]));
    log.delete_old_segments(0);
    check_eq("epochs", entries(log.epochs()), pairs(&expected["epochs"]))
}

fn check_epochs_after_truncate(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = empty_log();
    for epoch in input["epochs"].as_array().ok_or("no epochs")? {
        check_eq("offset", log.log_end_offset(), int(&epoch[1]))?;
        log.begin_leader_epoch(int(&epoch[0]) as i32);
        fill(&mut log, int(&epoch[1]) + int(&epoch[2]));
    }
    let counts = input["truncate_to"].as_array().ok_or("no offsets")?.iter().map(|offset| {
        log.truncate_to(int(offset));
        log.epochs().entries().len()
    });
    check_eq("entries", &json!(counts.collect::<Vec<_>>()), &expected["epoch_entry_counts"])
}

/// Runs the steps that the entry describes in prose.
fn check_high_watermarks(expected: &Value) -> Result<(), String> {
    let mut log = empty_log();
    let mut seen = vec![log.high_watermark()];
    let mut step = |action: &dyn Fn(&mut Log)| {
        action(&mut log);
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
    check_eq("high watermarks", &json!(seen), &expected["high_watermarks"])
}

fn check_follower_high_watermark(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = empty_log();
    fill(&mut log, int(&input["leo"]));
    let leaders = input["leader_hw_sequence"].as_array().ok_or("no high watermarks")?;
    let moved: Vec<Option<i64>> = leaders.iter().map(|leader| log.update_high_watermark(int(leader))).collect();
    check_eq("moves", &json!(moved), &expected["updated_to"])
}

/// Runs the steps that the entry describes in prose. Times are in sleeps, each of which is just over `segment.ms`.
fn check_roll_by_time(input: &Value, expected: &Value) -> Result<(), String> {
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
    check_eq("segments", &json!(counts), &expected["segments"])
}
