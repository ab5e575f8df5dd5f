//! Checks histories against the results of Jepsen's own checker.

use crate::check_eq;
use kafka_terrarium::check::jepsen::{
    Action, Anomaly, Kind, Moment, Op, Outcome, Step, anomalies, realtime_lags, unseen_series,
};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// Checks that we find exactly the listed instances of each anomaly that an entry names. `{}` means no anomalies,
/// except for values that are never read. Also checks any of Jepsen's plotted series that the entry includes.
pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let lines = entry["input"]["history"].as_array().ok_or("no history")?;
    let mut history: Vec<Op> = lines.iter().map(parse_op).collect();
    set_start_times(&mut history);
    let expected = &entry["expected"];
    if let Some(series) = expected["unseen"].as_array().or(expected["errors"]["unseen_series"].as_array()) {
        check_unseen(&history, lines, series)?;
    }
    if let Some(lags) = expected["realtime-lag"].as_array() {
        check_eq("lags", &lags_of(&history), lags)?;
    }
    match expected["errors"].as_object() {
        Some(errors) => check_errors(&history, errors),
        None if expected["unseen"].is_array() || expected["realtime-lag"].is_array() => Ok(()),
        None => Err("no errors".into()),
    }
}

/// Checks the unseen counts after each operation. The last one also lists the values.
fn check_unseen(history: &[Op], lines: &[Value], expected: &[Value]) -> Result<(), String> {
    let series = unseen_series(history);
    check_eq("operations", series.len(), expected.len())?;
    for (actual, expected) in series.iter().zip(expected) {
        let line = lines.iter().find(|line| line["index"] == actual.index).ok_or("no such line")?;
        let counts: Map<String, Value> = actual.counts.iter().map(|(key, count)| (key.clone(), json!(count))).collect();
        // Without times, Jepsen uses the indexes.
        check_eq("time", line.get("time").unwrap_or(&line["index"]), &expected["time"])?;
        check_eq("unread", &Value::Object(counts), &expected["unseen"])?;
    }
    Ok(())
}

/// Returns the lags in the entry's units, which treat times as nanoseconds.
fn lags_of(history: &[Op]) -> Vec<Value> {
    let lag = |lag: &kafka_terrarium::check::jepsen::Lag| json!({"time": lag.time_us * 1_000, "process": lag.process, "key": lag.key, "lag": lag.lag_us * 1_000});
    realtime_lags(history).iter().map(lag).collect()
}

fn check_errors(history: &[Op], expected: &Map<String, Value>) -> Result<(), String> {
    let mut found: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    // Most histories have no final reads, so an unread value doesn't mean anything.
    let is_relevant = |name: &str| name != "unseen" || expected.contains_key(name);
    for (name, anomaly) in anomalies(history).iter().map(anomaly_to_json).filter(|(name, _)| is_relevant(name)) {
        found.entry(name.into()).or_default().push(anomaly);
    }
    if expected.is_empty() && !found.is_empty() {
        return Err(format!("nothing is wrong, and this was found: {found:?}"));
    }
    for (name, list) in expected.iter().filter(|(name, _)| *name != "unseen_series") {
        let list: Vec<Value> = list.as_array().cloned().unwrap_or_default();
        let actual = found.get(name).cloned().unwrap_or_default();
        let is_match = list.len() == actual.len()
            && list.iter().all(|wanted| actual.iter().any(|candidate| fields_match(wanted, candidate)));
        if !is_match {
            return Err(format!("{name}: expected {list:?}, found {actual:?}"));
        }
    }
    Ok(())
}

/// Returns `true` if our anomaly matches every field in the entry's.
fn fields_match(expected: &Value, actual: &Value) -> bool {
    let Some(fields) = expected.as_object() else { return false };
    fields.iter().all(|(name, value)| {
        *value == actual[name.as_str()]
            || name == "count" && value == &json!(actual["offsets"].as_array().map(Vec::len))
    })
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Converts text to a JSON number if it's numeric, as the entries do.
fn number_or_text(text: &str) -> Value {
    text.parse::<i64>().map_or_else(|_| json!(text), |number| json!(number))
}

fn parse_op(line: &Value) -> Op {
    let outcome = match line["type"].as_str() {
        Some("ok") => Outcome::Ok,
        Some("fail") => Outcome::Fail,
        Some("info") => Outcome::Info,
        _ => Outcome::Invoke,
    };
    let values = line["value"].as_array().cloned().unwrap_or_default();
    let f = line["f"].as_str().unwrap_or_default();
    let kind = match f {
        "assign" => Kind::Assign(values.iter().map(text).collect()),
        "subscribe" => Kind::Subscribe(values.iter().map(text).collect()),
        _ => Kind::Work(values.iter().filter_map(parse_action).collect()),
    };
    let (index, process) = (line["index"].as_u64().unwrap_or(0) as usize, line["process"].as_i64().unwrap_or(0));
    let log = line["rebalance-log"].as_array().into_iter().flatten();
    let rebalanced = log.filter_map(|change| change["keys"].as_array()).flatten().map(text).collect();
    let time_us = line["time"].as_u64().unwrap_or(0) / 1_000;
    Op { index, time_us, began: None, process, outcome, kind, is_txn: f == "txn", rebalanced }
}

/// Sets each operation's start time, relying on each process running one operation at a time.
fn set_start_times(history: &mut [Op]) {
    let mut started: BTreeMap<i64, Moment> = BTreeMap::new();
    for op in history {
        match op.outcome {
            Outcome::Invoke => drop(started.insert(op.process, Moment { index: op.index, time_us: op.time_us })),
            _ => op.began = started.remove(&op.process),
        }
    }
}

fn parse_action(value: &Value) -> Option<Action> {
    let parts = value.as_array()?;
    if parts[0] == "send" {
        let (offset, value) = match parts[2].as_array() {
            Some(pair) => (pair[0].as_i64(), text(&pair[1])),
            None => (None, text(&parts[2])),
        };
        return Some(Action::Send { key: text(&parts[1]), value, offset });
    }
    let pair = |pair: &Value| Some((pair[0].as_i64()?, text(&pair[1])));
    let empty = Map::new();
    let polled = parts.get(1).and_then(Value::as_object).unwrap_or(&empty);
    let polled_key = |(key, values): (&String, &Value)| {
        let values = values.as_array().map_or(Vec::new(), |values| values.iter().filter_map(pair).collect());
        (key.clone(), values)
    };
    Some(Action::Poll(polled.iter().map(polled_key).collect()))
}

/// Returns an anomaly's name and fields in the entries' format.
fn anomaly_to_json(anomaly: &Anomaly) -> (&'static str, Value) {
    let to_values = |values: &[String]| values.iter().map(|value| number_or_text(value)).collect::<Vec<_>>();
    match anomaly {
        Anomaly::InconsistentOffsets { key, offset, index, values } => (
            "inconsistent-offsets",
            json!({"key": number_or_text(key), "offset": offset, "index": index, "values": to_values(values)}),
        ),
        Anomaly::Duplicate { key, value, offsets } => {
            ("duplicate", json!({"key": number_or_text(key), "value": number_or_text(value), "offsets": offsets}))
        }
        Anomaly::LostWrite { key, value, index, max_read_index, writer, max_read } => (
            "lost-write",
            json!({"key": number_or_text(key), "value": number_or_text(value), "index": index, "max-read-index": max_read_index,
                   "writer": writer, "max-read": max_read}),
        ),
        Anomaly::AbortedRead { key, value, writer, reader } => (
            "G1a",
            json!({"key": number_or_text(key), "value": number_or_text(value), "writer": writer, "reader": reader}),
        ),
        Anomaly::PrecommittedRead { key, value, op } => {
            ("precommitted-read", json!({"key": number_or_text(key), "value": number_or_text(value), "op": op}))
        }
        Anomaly::Step { what: step, key, values, delta, skipped, ops } => {
            let name = match step {
                Step::IntPollSkip => "int-poll-skip",
                Step::IntNonmonotonicPoll => "int-nonmonotonic-poll",
                Step::IntSendSkip => "int-send-skip",
                Step::IntNonmonotonicSend => "int-nonmonotonic-send",
                Step::PollSkip => "poll-skip",
                Step::NonmonotonicPoll => "nonmonotonic-poll",
                Step::NonmonotonicSend => "nonmonotonic-send",
            };
            let (values, skipped) = (to_values(values), to_values(skipped));
            (
                name,
                json!({"key": number_or_text(key), "values": values, "delta": delta, "skipped": skipped, "ops": ops, "op": ops[0]}),
            )
        }
        Anomaly::Cycle(cycle) => (cycle.name, json!({"cycle": cycle.ops, "edges": cycle.edges})),
        Anomaly::Unseen { key, value } => {
            ("unseen", json!({"key": number_or_text(key), "value": number_or_text(value)}))
        }
    }
}
