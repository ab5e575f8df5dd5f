//! Checks a partition's log: divergence, the high watermark after a restart, and appends before the log start offset.

use super::{append, batch, empty_log, fill};
use crate::control::{UuidBindings, partition_change};
use crate::{check_eq, int, text};
use kafka_terrarium::base::{SimTime, TopicPartition};
use kafka_terrarium::broker::{Partition, TopicConfig};
use kafka_terrarium::sim::{ClusterSpec, World};
use kafka_terrarium::storage::{AppendError, Checkpoint, Disk, FetchPosition, LogId, SurvivingBytes};
use kafka_terrarium::wire::records;
use serde_json::{Value, json};
use std::sync::Arc;

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let input = &entry["input"];
    if !input["leader_log"].is_null() {
        check_divergence(input, &entry["expected"])
    } else if !input["checkpointed_hw"].is_null() {
        check_high_watermark(input, &entry["expected"])
    } else if !entry["expected"]["last_caught_up_time"].is_null() {
        check_follower_state(input, &entry["expected"])
    } else {
        check_append_below_log_start(input, &entry["expected"])
    }
}

fn check_divergence(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = empty_log();
    for part in input["leader_log"]["appends"].as_array().ok_or("no appends")? {
        check_eq("offset", log.log_end_offset(), int(&part["base"]))?;
        log.begin_leader_epoch(int(&part["epoch"]) as i32);
        append(&mut log, int(&part["count"]) as usize);
    }
    log.begin_leader_epoch(int(&input["leader_log"]["leader_epoch"]) as i32);
    log.set_high_watermark(log.log_end_offset());
    log.advance_log_start(int(&input["log_start_offset"]));
    let last_epoch = input["last_fetched_epoch"].as_i64().map(|epoch| epoch as i32);
    let actual = match log.check_fetch(int(&input["fetch_offset"]), last_epoch) {
        FetchPosition::Sound => ("NONE", Value::Null),
        FetchPosition::OutOfRange => ("OFFSET_OUT_OF_RANGE", Value::Null),
        FetchPosition::Diverging(end) => ("NONE", json!({ "epoch": end.epoch, "end_offset": end.end_offset })),
    };
    check_eq("answer", actual, (text(&expected["error"]), expected["diverging_epoch"].clone()))
}

fn check_high_watermark(input: &Value, expected: &Value) -> Result<(), String> {
    let tp = TopicPartition::new("t", 0);
    let mut disk = Disk::default();
    disk.create(tp.clone(), 1 << 20);
    disk.set_clock(SimTime(1));
    let log = disk.log_mut(&tp).ok_or("no log")?;
    fill(log, int(&input["leo"]));
    log.set_high_watermark(int(&input["checkpointed_hw"]));
    disk.write_checkpoint(Checkpoint::HighWatermark);
    disk.log_mut(&tp).ok_or("no log")?.set_high_watermark(int(&input["leo"]));
    disk.lose_power(|_, _, bytes| SurvivingBytes { bytes, zeros: false });
    disk.recover();
    let log = disk.log_mut(&tp).ok_or("no log")?;
    log.begin_leader_epoch(int(&input["becomes_leader_epoch"]) as i32);
    check_eq("log end offset", log.log_end_offset(), int(&input["leo"]))?;
    check_eq("high watermark", log.high_watermark(), int(&expected["hw"]))
}

fn check_append_below_log_start(input: &Value, expected: &Value) -> Result<(), String> {
    let mut log = empty_log();
    log.truncate_fully_and_start_at(int(&input["empty_log_start"]));
    let results = expected["results"].as_array().ok_or("no results")?;
    for (part, expected) in input["appends"].as_array().ok_or("no appends")?.iter().zip(results) {
        let base = int(&part["base"]);
        let bytes = records::stamp(&batch(int(&part["count"]) as usize), base, 0);
        let was_empty = log.log_start_offset() == log.log_end_offset();
        let actual = match log.append_as_follower(&bytes, 0) {
            Err(AppendError::Unexpected { .. }) => "UnexpectedAppendOffset".to_string(),
            Ok(Some(_)) if was_empty => {
                format!("ok: log start becomes {}, leo {}", log.log_start_offset(), log.log_end_offset())
            }
            Ok(Some(_)) => format!("ok leo {}", log.log_end_offset()),
            other => format!("{other:?}"),
        };
        check_eq("result", actual.as_str(), text(expected))?;
    }
    Ok(())
}

/// Checks what a leader knows about its follower after steps such as `t=500: F fetches 3`.
fn check_follower_state(input: &Value, expected: &Value) -> Result<(), String> {
    let numbers =
        |value: &Value| -> Vec<u64> { text(value).split(['=', ':', ' ']).filter_map(|it| it.parse().ok()).collect() };
    let mut world = World::new(ClusterSpec::single(), 1);
    world.boot(SimTime(10_000_000));
    let broker = world.brokers().find_map(|(_, server)| server.broker()).ok_or("no broker")?;
    let config = Arc::new(TopicConfig::new(broker.metadata_image(), "t"));
    let state = json!({ "replicas": [1, 2], "isr": [1, 2], "leader": 1, "leader_epoch": 0, "partition_epoch": 0 });
    let metadata = Arc::new(partition_change::partition(&state, &Value::Null, &mut UuidBindings::default()));
    let mut log = empty_log();
    fill(&mut log, int(&input["leo"]));
    let mut partition = Partition::new(uuid::Uuid::nil(), metadata.clone(), config, LogId::default());
    partition.make_leader(1, metadata, &mut log, SimTime::ZERO);
    for (index, step) in input["steps"].as_array().ok_or("no steps")?.iter().enumerate() {
        let [ms, offset] = numbers(step)[..] else { return Err(format!("unknown step {step}")) };
        partition.follower_fetched(2, (0, offset as i64), 0, log.log_end_offset(), SimTime(ms * 1_000));
        let follower = partition.leader().and_then(|leader| leader.followers.get(&2)).ok_or("no follower")?;
        check_eq("log end offset", follower.log_end_offset, int(&expected["follower_leo"][index]))?;
        let caught_up = SimTime(numbers(&expected["last_caught_up_time"][index])[0] * 1_000);
        check_eq("last caught up", follower.last_caught_up, Some(caught_up))?;
    }
    Ok(())
}
