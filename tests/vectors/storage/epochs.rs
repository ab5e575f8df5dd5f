//! Checks each leader epoch cache operation, and how a follower finds where its log diverges from the leader's.

use super::{entries, log_with, pairs};
use crate::{check_eq, int, text};
use kafka_terrarium::storage::{EpochEnd, FetchPosition, LeaderEpochs, Log};
use serde_json::{Value, json};

pub(crate) fn check_cache(entry: &Value) -> Result<(), String> {
    let mut epochs = LeaderEpochs::default();
    let operations = entry["input"]["ops"].as_array().ok_or("no operations")?;
    let results = entry["expected"]["results"].as_array().ok_or("no results")?;
    for (operation, expected) in operations.iter().zip(results) {
        let actual = run_operation(&mut epochs, operation)?;
        for (name, value) in actual.as_object().expect("an object") {
            check_eq(&format!("{name} after {operation}"), value, &expected[name])?;
        }
        check_eq(&format!("entries after {operation}"), entries(&epochs), pairs(&expected["entries"]))?;
    }
    Ok(())
}

fn run_operation(epochs: &mut LeaderEpochs, operation: &Value) -> Result<Value, String> {
    let epoch = || int(&operation["epoch"]) as i32;
    match text(&operation["op"]) {
        "assign" => {
            epochs.assign(epoch(), int(&operation["start_offset"]));
        }
        "truncate_from_end" => {
            epochs.truncate_from_end(int(&operation["end_offset"]));
        }
        "truncate_from_start" => {
            epochs.truncate_from_start(int(&operation["start_offset"]));
        }
        "clear" => epochs.clear(),
        "latest_epoch" => return Ok(json!({ "value": epochs.latest() })),
        "previous_epoch" if operation["epoch"].is_null() => return Ok(json!({ "value": epochs.previous() })),
        "previous_epoch" => return Ok(json!({ "value": epochs.previous_of(epoch()) })),
        "epoch_for_offset" => return Ok(json!({ "value": epochs.epoch_at(int(&operation["offset"])) })),
        "next_epoch" => return Ok(json!({ "value": epochs.next_of(epoch()) })),
        "end_offset_for" => {
            let EpochEnd { epoch, end_offset } = epochs.end_offset_for(epoch(), int(&operation["log_end_offset"]));
            return Ok(json!({ "epoch": epoch, "end_offset": end_offset }));
        }
        other => return Err(format!("an operation that is not known: {other}")),
    }
    Ok(json!({}))
}

pub(crate) fn check_truncation(entry: &Value) -> Result<(), String> {
    let input = &entry["input"];
    let leader = log_with(&input["leader_epochs"], int(&input["leader_leo"]));
    let mut follower = log_with(&input["follower_epochs"], int(&input["follower_leo"]));
    follower.set_high_watermark(int(&input["follower_hw"]));
    for (mode, rounds) in [
        ("offsets_for_leader_epoch_mode", truncate_by_epoch_request as fn(&Log, &mut Log) -> Vec<Value>),
        ("truncate_on_fetch_mode", truncate_on_fetch),
    ] {
        let (mut follower, expected) = (follower.clone(), &entry["expected"][mode]);
        check_eq(mode, json!(rounds(&leader, &mut follower)), expected["rounds"].clone())?;
        check_eq("log end offset", follower.log_end_offset(), int(&expected["follower_leo"]))?;
        check_eq("high watermark", follower.high_watermark(), int(&expected["follower_hw"]))?;
        check_eq("epochs", entries(follower.epochs()), pairs(&expected["follower_epochs"]))?;
    }
    Ok(())
}

/// Sends OffsetForLeaderEpoch for the follower's last epoch and truncates, repeating until the logs agree.
fn truncate_by_epoch_request(leader: &Log, follower: &mut Log) -> Vec<Value> {
    let mut rounds = Vec::new();
    loop {
        let Some(epoch) = follower.epochs().latest() else {
            let offset = follower.high_watermark();
            follower.truncate_to(offset);
            rounds.push(json!({ "action": "truncate_to_high_watermark", "truncate_to": offset }));
            return rounds;
        };
        let reply = leader.end_offset_for_epoch(epoch);
        let truncation = follower.truncation_for(reply);
        follower.truncate_to(truncation.offset);
        rounds.push(json!({
            "request_epoch": epoch, "reply_epoch": reply.epoch, "reply_end_offset": reply.end_offset,
            "truncate_to": truncation.offset, "completed": truncation.completed,
        }));
        if truncation.completed {
            return rounds;
        }
    }
}

/// Fetches, and truncates the follower whenever the leader returns a diverging epoch.
fn truncate_on_fetch(leader: &Log, follower: &mut Log) -> Vec<Value> {
    let mut rounds = Vec::new();
    loop {
        let (offset, epoch) = (follower.log_end_offset(), follower.epochs().latest());
        let mut round = json!({ "fetch_offset": offset, "last_fetched_epoch": epoch });
        let position = leader.check_fetch(offset, epoch);
        let outcome = match (epoch, position) {
            (None, _) => "no epoch: fetch without divergence check",
            (_, FetchPosition::Sound) => "records",
            (_, FetchPosition::OutOfRange) => "OFFSET_OUT_OF_RANGE",
            (_, FetchPosition::Diverging(_)) => "diverging",
        };
        round["outcome"] = json!(outcome);
        let FetchPosition::Diverging(end) = position else {
            rounds.push(round);
            return rounds;
        };
        let truncation = follower.truncation_for(end);
        follower.truncate_to(truncation.offset);
        round["diverging_epoch"] = json!(end.epoch);
        round["diverging_end_offset"] = json!(end.end_offset);
        round["truncate_to"] = json!(truncation.offset);
        round["completed"] = json!(truncation.completed);
        rounds.push(round);
    }
}
