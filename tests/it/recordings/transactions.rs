//! Formats transaction messages as in the recordings, and normalizes them for comparison.

use super::wire::{Event, TopicNames, error_or, int, items, partitions};
use regex_lite::Regex;
use serde_json::Value;

/// The transaction APIs. Which broker is their coordinator is random.
pub(crate) const APIS: [&str; 4] = ["EndTxn", "WriteTxnMarkers", "AddPartitionsToTxn", "TxnOffsetCommit"];

/// Formats a request as in the recordings.
pub(crate) fn format_request(api: &str, body: &Value, names: &TopicNames) -> String {
    let name = |field: &str| body[field].as_str().unwrap_or_default().to_owned();
    let producer = |value: &Value| format!("pid={} pepoch={}", int(&value["ProducerId"]), int(&value["ProducerEpoch"]));
    match api {
        "InitProducerId" => format!("txn={}", name("TransactionalId")),
        "EndTxn" => {
            let committed = if body["Committed"] == true { " committed=True" } else { "" };
            format!("txn={} {}{committed}", name("TransactionalId"), producer(body))
        }
        "TxnOffsetCommit" => {
            let format_partition = |p: &Value| format!("={}", int(&p["CommittedOffset"]));
            let offsets = partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition);
            format!("txn={} group={} {} {offsets}", name("TransactionalId"), name("GroupId"), producer(body))
        }
        "AddPartitionsToTxn" => {
            let transaction = &body["Transactions"][0];
            let id = transaction["TransactionalId"].as_str().unwrap_or_default();
            format!("txn={id} {} {}", producer(transaction), indexes(&transaction["Topics"], "Partitions", names))
        }
        "WriteTxnMarkers" => {
            let marker = &body["Markers"][0];
            let result = if marker["TransactionResult"] == true { " committed=True" } else { "" };
            format!("{}{result} {}", producer(marker), indexes(&marker["Topics"], "PartitionIndexes", names))
        }
        _ => String::new(),
    }
}

/// Formats a response as in the recordings.
pub(crate) fn format_response(api: &str, body: &Value, names: &TopicNames) -> String {
    match api {
        "InitProducerId" | "EndTxn" => error_or(body, format!("pepoch={}", int(&body["ProducerEpoch"]))),
        "TxnOffsetCommit" => {
            let format_partition = |p: &Value| format!(" {}", error_or(p, "ok".into()));
            partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition)
        }
        "AddPartitionsToTxn" => {
            format!("txn={}", body["ResultsByTransaction"][0]["TransactionalId"].as_str().unwrap_or_default())
        }
        "WriteTxnMarkers" => {
            let format_partition = |p: &Value| format!(" {}", error_or(p, String::new()));
            partitions(&body["Markers"][0]["Topics"], ("Partitions", "PartitionIndex"), names, format_partition)
        }
        _ => String::new(),
    }
}

/// Formats partitions that are given as plain numbers, such as `a-0 a-1 b-0`.
fn indexes(topics: &Value, field: &str, names: &TopicNames) -> String {
    let of_topic = |topic: &Value| {
        let name = names.topic(topic);
        items(&topic[field]).map(|index| format!("{name}-{}", int(index))).collect::<Vec<_>>()
    };
    items(topics).flat_map(of_topic).collect::<Vec<_>>().join(" ")
}

/// Normalizes a transaction message by removing the random producer IDs and the recordings' list syntax.
pub(crate) fn normalize(event: &Event) -> String {
    let text = event.text.as_str();
    let pattern = |text: &str| Regex::new(text).expect("a pattern");
    let word = |prefix: &str| {
        let found = pattern(&format!(r"\b{prefix}=([\w.-]+)")).captures(text).map(|found| found[1].to_owned());
        found.map(|value| format!("{prefix}={value}"))
    };
    // `{name=a,partitions=[0]}` or `{name=a,partitions=[{p=0,committedOffset=5}]}`.
    let topics = pattern(r"name=([\w.]+),partition(?:s|Indexes)=\[(?:\{p=)?(\d+)");
    let listed = topics.captures_iter(text).map(|found| format!("{}-{}", &found[1], &found[2]));
    let plain = pattern(r"(?:^| )([\w.]+-\d+)(?:=| |$)");
    let mut partitions: Vec<String> = match text.contains("name=") {
        true => listed.collect(),
        false => plain.captures_iter(text).map(|found| found[1].to_owned()).collect(),
    };
    partitions.sort();
    let is_commit = text.contains("committed=True") || text.contains("transactionResult=True");
    let words = ["txn", "group", "pepoch", "err"].into_iter().filter_map(word);
    let end = is_commit.then(|| "commits".to_owned());
    words.chain(end).chain(partitions).collect::<Vec<_>>().join(" ")
}

/// Returns what a fetch response tells a consumer about transactions: that an open one blocks it, or that one was
/// aborted.
pub(crate) fn transaction_notes(text: &str) -> Vec<String> {
    let marks = [("(<hw)", "waits for an open transaction"), ("aborted=", "passes over an aborted transaction")];
    marks.into_iter().filter(|(mark, _)| text.contains(mark)).map(|(_, note)| note.to_owned()).collect()
}

/// Removes those details from a fetch response, and formats transactional batches like any others.
pub(crate) fn without_marks(text: &str) -> String {
    let marks = Regex::new(r" lso=-?\d+\(<hw\)| aborted=\S+").expect("a pattern");
    marks.replace_all(text, "").replace("txn[", "[")
}

/// Returns a message's endpoints. The coordinator is random, but a partition's leader isn't.
pub(crate) fn format_endpoints(event: &Event) -> String {
    let is_from_coordinator = (event.api == "WriteTxnMarkers") != event.response;
    let is_client = !event.client.is_empty() && !event.client.starts_with("AddPartitionsManager");
    let other = if is_from_coordinator { &event.to } else { &event.from };
    let other = if is_client { "client" } else { other.as_str() };
    match is_from_coordinator {
        true => format!("coordinator>{other}"),
        false => format!("{other}>coordinator"),
    }
}
