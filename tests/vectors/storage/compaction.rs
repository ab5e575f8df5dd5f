//! Checks the results of log compaction and the dirty ratio.

use super::{empty_log, fill};
use crate::{check_eq, int, text};
use bytes::Bytes;
use kafka_terrarium::storage::{CleanerParams, CompactionConfig, Log, LogConfig, Origin, SurvivingBytes};
use kafka_terrarium::wire::control;
use kafka_terrarium::wire::records::{self, BatchHeader, ProducerStamp, Record};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The `delete.retention.ms` in every entry.
const RETENTION_MS: i64 = 86_400_000;
/// The current time in the entries.
const NOW_MS: i64 = 1_700_000_000_000;

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let (input, expected) = (&entry["input"], &entry["expected"]);
    if !input["cases"].is_null() {
        return check_checkpoint(input, expected);
    }
    if !input["segments"].is_null() {
        return check_dirty_ratio(input, expected);
    }
    if !input["appends"].is_null() {
        return check_multiple_passes(input, expected);
    }
    if !input["min.compaction.lag.ms"].is_null() {
        return check_open_transaction(input, expected);
    }
    let compaction = Some(CompactionConfig { delete_retention_ms: RETENTION_MS, ..CompactionConfig::default() });
    let mut log = empty_log();
    log.set_config(Arc::new(LogConfig { compaction, ..LogConfig::default() }));
    let checks = expected["checks"].as_array().ok_or("no checks")?;
    for (step, number) in input["steps"].as_array().ok_or("no steps")?.iter().zip(1..) {
        apply_step(&mut log, step)?;
        for check in checks.iter().filter(|check| int(&check["after_step"]) == number) {
            compare(&log, check).map_err(|error| format!("after step {number}: {error}"))?;
        }
    }
    Ok(())
}

fn apply_step(log: &mut Log, step: &Value) -> Result<(), String> {
    let producer_id = step["producer_id"].as_i64().unwrap_or(-1);
    match text(&step["op"]) {
        "append" => {
            let values = step["values"].as_array();
            let record = |(n, key): (usize, &Value)| Record {
                timestamp_ms: parse_timestamp(&step["timestamp"]),
                key: Some(key_of(key)),
                value: values
                    .map_or(Some("v".into()), |values| values[n].as_str().map(|value| value.to_owned().into())),
                headers: Vec::new(),
            };
            let batch_records =
                step["keys"].as_array().ok_or("no keys")?.iter().enumerate().map(record).collect::<Vec<_>>();
            let epoch = step["producer_epoch"].as_i64().unwrap_or(-1) as i16;
            let base_sequence = step["base_sequence"].as_i64().unwrap_or(-1) as i32;
            let batch =
                records::restamp(&records::build(&batch_records), ProducerStamp { producer_id, epoch, base_sequence });
            if let Some(expected) = step.get("expect_duplicate") {
                let header = records::check_crc(&batch).expect("it was just built");
                let original = log.producers().check(&header, &batch, Origin::Client).map_err(|error| error.name())?;
                let offsets =
                    original.map(|it| json!({ "first_offset": it.first_offset(), "last_offset": it.last_offset }));
                return check_eq("duplicate", offsets.as_ref(), Some(expected));
            }
            write(log, &if step["transactional"] == true { records::in_transaction(&batch) } else { batch });
        }
        "marker" => {
            let is_commit = text(&step["type"]) == "COMMIT";
            write(log, &control::end_transaction(NOW_MS, (producer_id, 0), is_commit, 0));
        }
        "reload_log" => {
            log.lose_power(&mut |_, bytes| SurvivingBytes { bytes, zeros: false });
            log.recover(false);
        }
        "roll" => drop(log.roll(log.log_end_offset())),
        "clean" => {
            let last = log.checkpointed().first_dirty.unwrap_or_default();
            let params = CleanerParams {
                first_dirty: step["first_dirty_offset"].as_i64().unwrap_or(last),
                end: log.segments().last().map_or(0, |segment| segment.base_offset()),
                room: step["offset_map_slots"].as_u64().map_or(usize::MAX, |slots| slots as usize),
                now_ms: parse_timestamp(&step["current_time"]),
            };
            log.clean(&params).map_err(|error| error.to_string())?;
        }
        other => return Err(format!("an operation that is not known: {other}")),
    }
    Ok(())
}

fn write(log: &mut Log, batch: &Bytes) {
    let header = records::check_crc(batch).expect("it was just built");
    log.append_as_leader(&header, batch, 0);
}

fn parse_timestamp(text: &Value) -> i64 {
    match text.as_str().unwrap_or("now") {
        "now" => NOW_MS,
        "now+delete.retention.ms+10000" => NOW_MS + RETENTION_MS + 10_000,
        "now-delete.retention.ms-10000" => NOW_MS - RETENTION_MS - 10_000,
        "large" => i64::MAX - RETENTION_MS - 1,
        "max" | "large+retention+1" => i64::MAX,
        other => panic!("a moment that is not known: {other}"),
    }
}

fn key_of(key: &Value) -> Bytes {
    match key.as_str() {
        Some(text) if text.starts_with("<bytes of COMMIT") => Bytes::from_static(&[0, 0, 0, 1]),
        Some(text) => text.to_owned().into(),
        None => key.to_string().into(),
    }
}

fn compare(log: &Log, check: &Value) -> Result<(), String> {
    let batches: Vec<(BatchHeader, Vec<(i64, Record)>)> = log
        .batches_from(0)
        .map(|batch| (records::check_crc(&batch.bytes).expect("sound"), records::decode(&batch.bytes).expect("sound")))
        .collect();
    let data = batches.iter().filter(|(header, _)| !header.is_control()).flat_map(|(_, records)| records);
    let keys: Vec<String> =
        data.map(|(_, record)| String::from_utf8_lossy(record.key.as_ref().expect("a key")).into_owned()).collect();
    let keys: Vec<i64> = keys.iter().filter_map(|key| key.parse().ok()).collect();
    let offsets: Vec<i64> = batches.iter().flat_map(|(_, records)| records).map(|(offset, _)| *offset).collect();
    let last_offsets: Vec<i64> = batches.iter().map(|(header, _)| header.last_offset()).collect();
    let sequences = log.producers().iter().map(|(id, producer)| (id.to_string(), json!(producer.last_sequence())));
    let actual = json!({
        "after_step": check["after_step"],
        "keys": keys,
        "offsets": offsets,
        "last_offset_per_batch": last_offsets,
        "first_batch_last_offset": last_offsets.first(),
        "last_sequence_by_producer": sequences.collect::<serde_json::Map<_, _>>(),
    });
    check.as_object().ok_or("no check")?.iter().try_for_each(|(name, value)| check_eq(name, &actual[name], value))
}

/// Checks whether the checkpoint must be rewritten because its offset is outside the log.
fn check_checkpoint(input: &Value, expected: &Value) -> Result<(), String> {
    let needs_rewrite = |case: &Value| {
        let mut log = empty_log();
        log.truncate_fully_and_start_at(int(&case["log_start_offset"]));
        fill(&mut log, int(&case["log_end_offset"]));
        log.first_dirty_offset(case["last_clean_offset"].as_i64()).1
    };
    let actual: Vec<bool> = input["cases"].as_array().ok_or("no cases")?.iter().map(needs_rewrite).collect();
    check_eq("checkpoint must be written", json!(actual), expected["force_update_checkpoint"].clone())
}

/// Checks the dirty ratio of a log with equal-sized segments.
fn check_dirty_ratio(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = empty_log();
    let first_dirty = int(&input["first_dirty_offset"]);
    for offset in 0..int(&input["segments"]) {
        if offset == first_dirty {
            let room = usize::MAX;
            let params = CleanerParams { first_dirty: offset, end: offset, room, now_ms: NOW_MS };
            log.clean(&params).map_err(|error| error.to_string())?;
        }
        let (key, value) = (Some(offset.to_string().into()), Some("v".into()));
        write(&mut log, &records::build(&[Record { key, value, ..Record::default() }]));
        log.roll(log.log_end_offset());
    }
    log.set_high_watermark(int(&input["first_uncleanable_offset"]));
    let cleanable = log.cleanable(&CompactionConfig::default(), NOW_MS);
    check_eq("ratio", json!(cleanable.dirty_ratio()), expected["cleanable_ratio"].clone())
}

fn append_in_transaction(log: &mut Log, producer_id: i64, base_sequence: usize, keys: &Value) -> Result<(), String> {
    let step = json!({
        "op": "append", "keys": keys, "transactional": true,
        "producer_id": producer_id, "producer_epoch": 0, "base_sequence": base_sequence,
    });
    apply_step(log, &step)
}

/// Checks the records and the transaction index when the offset map is too small to clean a segment in one pass.
fn check_multiple_passes(input: &Value, expected: &Value) -> Result<(), String> {
    let delete_retention_ms = int(&input["delete.retention.ms"]);
    let compaction = Some(CompactionConfig { delete_retention_ms, ..CompactionConfig::default() });
    let mut log = empty_log();
    log.set_config(Arc::new(LogConfig { compaction, ..LogConfig::default() }));
    let mut sequences = BTreeMap::new();
    for append in input["appends"].as_array().ok_or("no appends")? {
        let sequence = sequences.entry(int(&append[0])).or_insert(0);
        match append[1].as_array() {
            Some(keys) => {
                append_in_transaction(&mut log, int(&append[0]), *sequence, &append[1])?;
                *sequence += keys.len();
            }
            None => apply_step(&mut log, &json!({ "op": "marker", "producer_id": append[0], "type": append[1] }))?,
        }
    }
    let end = log.log_end_offset();
    log.roll(end);
    let before = &expected["aborted_txns_before"];
    check_eq("aborted transactions", &aborted(&log), before)?;
    // The cleaner in Kafka's test fills three quarters of the slots.
    let (mut first_dirty, room) = (0, int(&input["offset_map_slots"]) as usize * 3 / 4);
    for (name, pass) in expected.as_object().ok_or("no passes")?.iter().filter(|(name, _)| name.starts_with("pass")) {
        let now_ms = NOW_MS + name.split_once("_after_sleep_").map_or(0, |(_, ms)| ms.parse().expect("a number"));
        first_dirty = log
            .clean(&CleanerParams { first_dirty, end, room, now_ms })
            .map_err(|error| error.to_string())?
            .first_dirty;
        check_eq(name, first_dirty, int(&pass["dirty_offset"]))?;
        let base_offsets: Value = log.batches_from(0).map(|batch| batch.base_offset).collect();
        check_eq(name, &base_offsets, &pass["batch_base_offsets"])?;
        compare(&log, &json!({ "offsets": pass["offsets"] }))?;
        check_eq(
            name,
            &aborted(&log),
            if pass["aborted_txns"] == "unchanged" { before } else { &pass["aborted_txns"] },
        )?;
    }
    Ok(())
}

/// Lists the entries of a log's transaction indexes.
fn aborted(log: &Log) -> Value {
    let entries = log.aborted_transactions(0, log.size()).into_iter().map(|entry| {
        json!({
            "producer_id": entry.producer_id, "first_offset": entry.first_offset,
            "last_offset": entry.last_offset, "last_stable_offset": entry.last_stable_offset,
        })
    });
    entries.collect()
}

/// Runs the steps that the entry describes in prose.
fn check_open_transaction(input: &Value, expected: &Value) -> Result<(), String> {
    let config = CompactionConfig { min_lag_ms: int(&input["min.compaction.lag.ms"]), ..CompactionConfig::default() };
    let after_sleeps = |sleeps: i64| NOW_MS + sleeps * (config.min_lag_ms + 1);
    let check = |log: &Log, name: &str, now_ms: i64| {
        let range = log.cleanable(&config, now_ms);
        check_eq(name, &json!({ "first_dirty": range.first_dirty, "first_uncleanable": range.end }), &expected[name])
    };
    let mut log = empty_log();
    append_in_transaction(&mut log, 15, 0, &json!([1, 2]))?;
    append_in_transaction(&mut log, 15, 2, &json!([3]))?;
    log.roll(3);
    log.set_high_watermark(3);
    check(&log, "A", after_sleeps(1))?;
    write(&mut log, &control::end_transaction(after_sleeps(1), (15, 0), false, 0));
    log.roll(4);
    log.set_high_watermark(4);
    check(&log, "B", after_sleeps(1))?;
    check(&log, "C", after_sleeps(2))
}
