//! Checks our implementation against test vectors recorded from Kafka's code.
//!
//! Each file in `tests/vectors` lists inputs and what Kafka's classes returned for them. A file in the
//! `TERRARIUM_VECTORS` directory takes precedence. Every entry must pass or be covered by an exception, which is a rule
//! with a reason, never a list of IDs. A rule that matches nothing in `tests/vectors` fails the run, so that obsolete
//! rules get removed.

#![expect(clippy::disallowed_methods, reason = "the vectors are files, and their folder may be given from outside")]

#[path = "vectors/assignors.rs"]
mod assignors;
#[path = "vectors/cli/mod.rs"]
mod cli;
#[path = "../crates/clients/tests/it/client_lab/mod.rs"]
mod client_lab;
#[path = "vectors/consumer_traces.rs"]
mod consumer_traces;
#[path = "vectors/control/mod.rs"]
mod control;
#[path = "vectors/group/mod.rs"]
mod group;
#[path = "vectors/jepsen.rs"]
mod jepsen;
#[expect(dead_code, reason = "the consumer's tests use all of it")]
#[path = "../crates/clients/tests/it/consumer/lab.rs"]
mod lab;
#[path = "vectors/producer.rs"]
mod producer;
#[path = "vectors/quorum.rs"]
mod quorum;
#[path = "vectors/storage/mod.rs"]
mod storage;
#[path = "vectors/transactions.rs"]
mod transactions;
#[path = "vectors/wire.rs"]
mod wire;

use bytes::Bytes;
use kafka_terrarium::base::{murmur2, partition_for_key};
use kafka_terrarium::cluster::uuid_text;
use kafka_terrarium::wire::control::{end_of_transaction, end_transaction};
use kafka_terrarium::wire::records::{self, BatchHeader, HEADER_LEN, ProducerStamp, Record};
use kafka_terrarium::wire::{Compression, ErrorCode, ErrorHandling};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

type Check = fn(&Value) -> Result<(), String>;

/// The check for each vector file.
const CHECKS: [(&str, Check); 39] = [
    ("adaptive_partitioner", producer::check_load_stats),
    ("cli_arguments", cli::arguments::check),
    ("cli_golden", cli::golden::check),
    ("classic_group_steps", group::classic::check),
    ("client_assignors_random", assignors::check),
    ("client_assignors_wire", assignors::check_wire),
    ("client_cooperative_sticky_assignor", assignors::check),
    ("client_range_assignor", assignors::check),
    ("client_roundrobin_assignor", assignors::check),
    ("client_sticky_assignor", assignors::check),
    ("consumer_coordinator_traces", consumer_traces::check),
    ("coordinator_partition", group::check_partition),
    ("controller_steps", control::steps::check),
    ("crc32c", check_crc32c),
    ("error_codes", check_error_code),
    ("group_coordinator_classic", group::classic::check),
    ("group_coordinator_kip848", group::consumer::check),
    ("group_records", group::records::check),
    ("jepsen_checker", jepsen::check),
    ("kraft_controller_replication_control", control::replication_control::check),
    ("kraft_raft_quorum", quorum::check),
    ("log_compaction", storage::compaction::check),
    ("leader_election_partition_change", control::partition_change::check),
    ("leader_epoch_cache", storage::epochs::check_cache),
    ("leader_epoch_truncation", storage::epochs::check_truncation),
    ("log_retention_hw_lso", storage::retention::check),
    ("metadata_records", control::metadata_records::check),
    ("murmur2", check_murmur2),
    ("offset_management", group::offsets::check),
    ("partition_isr_hw_fetch", storage::partition::check),
    ("partition_changes", control::partition_change::check),
    ("producer_sequence_state", storage::producers::check),
    ("producer_txn_client_transitions", producer::check_transition),
    ("record_batches", check_record_batch),
    ("replica_placement_kraft_striped", control::placement::check),
    ("server_assignors", group::server_assignors::check),
    ("transaction_coordinator", transactions::check),
    ("uuid", check_uuid),
    ("wire_messages", wire::check_message),
];

/// A rule that exempts entries from their check.
struct Exception {
    file: &'static str,
    reason: &'static str,
    applies: fn(&Value) -> bool,
}

const EXCEPTIONS: [Exception; 50] = [
    Exception {
        file: "partition_isr_hw_fetch",
        reason: "which replica serves a request of which leader epoch is the broker's affair, not the log's",
        applies: |entry| !entry["input"]["api"].is_null(),
    },
    Exception {
        file: "partition_isr_hw_fetch",
        reason: "the ISR, and the high watermark over it, are the broker's affair, not the log's",
        applies: |entry| !entry["input"]["isr"].is_null() || !entry["input"]["cases"].is_null(),
    },
    Exception {
        file: "partition_isr_hw_fetch",
        reason: "which offset ListOffsets calls the latest is the broker's affair, not the log's",
        applies: |entry| {
            let input = &entry["input"];
            let lists = !input["steps"].is_null() || !input["all_records_in_open_txn"].is_null();
            lists && input["isr"].is_null() && !input["hw"].is_null()
        },
    },
    Exception {
        file: "record_batches",
        reason: "record formats v0 and v1: Kafka 4 neither writes nor accepts them (KIP-724)",
        applies: |entry| batches(entry).iter().any(|batch| int(&batch["magic"]) < 2),
    },
    Exception {
        file: "wire_messages",
        reason: "versions and messages that Kafka 4.1 does not serve, as the snapshot behind the vectors had them",
        applies: |entry| entry["served_by_4_1"] != true && !wire::is_consumer_protocol(entry),
    },
    Exception {
        file: "wire_messages",
        reason: "Produce 0 to 2: advertised but refused since Kafka 4.0 (KAFKA-18659)",
        applies: |entry| {
            entry["served_by_4_1"] == true && entry["input"]["api_key"] == 0 && int(&entry["input"]["version"]) < 3
        },
    },
    Exception {
        file: "wire_messages",
        reason: "Kafka added LeaderEpoch to version 0 of ReadShareGroupStateSummaryResponse before it released the API",
        applies: |entry| {
            let json = entry["input"]["json"].to_string();
            entry["input"]["name"] == "ReadShareGroupStateSummaryResponse"
                && json.contains("stateEpoch")
                && !json.contains("leaderEpoch")
        },
    },
    controller_exception(0),
    controller_exception(1),
    controller_exception(2),
    controller_exception(3),
    controller_exception(4),
    exception("cli_arguments", &cli::arguments::UNCHECKED, 0),
    exception("cli_arguments", &cli::arguments::UNCHECKED, 1),
    exception("cli_arguments", &cli::arguments::UNCHECKED, 2),
    exception("cli_golden", &cli::golden::UNCHECKED, 0),
    exception("cli_golden", &cli::golden::UNCHECKED, 1),
    exception("cli_golden", &cli::golden::UNCHECKED, 2),
    exception("consumer_coordinator_traces", &consumer_traces::UNCHECKED, 0),
    exception("consumer_coordinator_traces", &consumer_traces::UNCHECKED, 1),
    exception("consumer_coordinator_traces", &consumer_traces::UNCHECKED, 2),
    exception("consumer_coordinator_traces", &consumer_traces::UNCHECKED, 3),
    exception("consumer_coordinator_traces", &consumer_traces::UNCHECKED, 4),
    exception("consumer_coordinator_traces", &consumer_traces::UNCHECKED, 5),
    exception("consumer_coordinator_traces", &consumer_traces::UNCHECKED, 6),
    exception("consumer_coordinator_traces", &consumer_traces::UNCHECKED, 7),
    classic_group_exception(0),
    classic_group_exception(1),
    classic_group_exception(2),
    offsets_exception(0),
    offsets_exception(1),
    exception("group_coordinator_kip848", &group::consumer::UNCHECKED, 0),
    exception("group_coordinator_kip848", &group::consumer::UNCHECKED, 1),
    exception("group_coordinator_kip848", &group::consumer::UNCHECKED, 2),
    exception("group_coordinator_kip848", &group::consumer::UNCHECKED, 3),
    exception("group_coordinator_kip848", &group::consumer::UNCHECKED, 4),
    exception("group_coordinator_kip848", &group::consumer::UNCHECKED, 5),
    exception("group_coordinator_kip848", &group::consumer::UNCHECKED, 6),
    exception("group_coordinator_kip848", &group::consumer::UNCHECKED, 7),
    exception("log_retention_hw_lso", &storage::retention::UNCHECKED, 0),
    exception("producer_txn_client_transitions", &producer::UNCHECKED, 0),
    exception("producer_txn_client_transitions", &producer::UNCHECKED, 1),
    exception("producer_txn_client_transitions", &producer::UNCHECKED, 2),
    exception("producer_txn_client_transitions", &producer::UNCHECKED, 3),
    exception("server_assignors", &group::server_assignors::UNCHECKED, 0),
    exception("server_assignors", &group::server_assignors::UNCHECKED, 1),
    exception("transaction_coordinator", &transactions::UNCHECKED, 0),
    exception("transaction_coordinator", &transactions::UNCHECKED, 1),
    exception("transaction_coordinator", &transactions::UNCHECKED, 2),
    exception("leader_election_partition_change", &control::partition_change::UNCHECKED, 0),
];

/// A reason to skip entries, and a predicate for the entries it applies to.
pub(crate) type Rule = (&'static str, fn(&Value) -> bool);

/// Builds an exception from one of a file's own rules.
const fn exception(file: &'static str, rules: &[Rule], index: usize) -> Exception {
    Exception { file, reason: rules[index].0, applies: rules[index].1 }
}

/// Builds an exception from one of the rules for controller operations.
const fn controller_exception(index: usize) -> Exception {
    let (reason, applies) = control::UNCHECKED[index];
    Exception { file: "kraft_controller_replication_control", reason, applies }
}

/// Builds an exception from one of the rules for classic groups.
const fn classic_group_exception(index: usize) -> Exception {
    let (reason, applies) = group::UNCHECKED_CLASSIC[index];
    Exception { file: "group_coordinator_classic", reason, applies }
}

/// Builds an exception from one of the rules for committed offsets.
const fn offsets_exception(index: usize) -> Exception {
    let (reason, applies) = group::UNCHECKED_OFFSETS[index];
    Exception { file: "offset_management", reason, applies }
}

/// Rules for entries that exist only in the larger vector set. They don't have to match anything in `tests/vectors`.
const EXTENDED_SET_EXCEPTIONS: [Exception; 1] = [Exception {
    file: "leader_election_partition_change",
    reason: "that snapshot of Kafka elected the last known leader when it was dead and not when it lived (a negation \
             was missing in canElectLastKnownLeader)",
    applies: control::partition_change::elects_a_dead_last_leader,
}];

fn main() -> ExitCode {
    let default_dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/vectors");
    let override_dir = std::env::var_os("TERRARIUM_VECTORS").map(PathBuf::from);
    let folder = override_dir.as_ref().unwrap_or(&default_dir);
    let (mut passed, mut excepted, mut failures) = (0, 0, Vec::new());
    let mut used = [0; EXCEPTIONS.len()];
    for (file, check) in CHECKS {
        let path = [folder, &default_dir].map(|folder| folder.join(file).with_extension("json"));
        let path = path.iter().find(|path| path.exists()).unwrap_or(&path[0]);
        let Ok(text) = std::fs::read_to_string(path) else {
            failures.push(format!("{}: cannot be read", path.display()));
            continue;
        };
        let entries: Vec<Value> = serde_json::from_str(&text).expect("a file of vectors is a JSON list");
        for entry in &entries {
            if EXTENDED_SET_EXCEPTIONS.iter().any(|rule| rule.file == file && (rule.applies)(entry)) {
                excepted += 1;
                continue;
            }
            if let Some(rule) = EXCEPTIONS.iter().position(|rule| rule.file == file && (rule.applies)(entry)) {
                used[rule] += 1;
                excepted += 1;
                continue;
            }
            // A panic fails one entry, so that it doesn't hide the others.
            match std::panic::catch_unwind(|| check(entry)).unwrap_or_else(|_| Err("the check panicked".into())) {
                Ok(()) => passed += 1,
                Err(reason) => failures.push(format!("{file} {}: {reason}", entry.get("id").unwrap_or(&entry["name"]))),
            }
        }
    }
    for rule in EXTENDED_SET_EXCEPTIONS.iter() {
        println!("  any excepted in {}: {}", rule.file, rule.reason);
    }
    for (rule, count) in EXCEPTIONS.iter().zip(used) {
        println!("{count:>5} excepted in {}: {}", rule.file, rule.reason);
        if count == 0 && override_dir.is_none() {
            failures.push(format!("the rule {:?} matches nothing", rule.reason));
        }
    }
    for failure in failures.iter() {
        println!("FAILED {failure}");
    }
    println!("vectors: {passed} passed, {} failed, {excepted} excepted", failures.len());
    if failures.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn check_crc32c(entry: &Value) -> Result<(), String> {
    check_eq("crc32c", i64::from(crc32c::crc32c(&hex(&entry["input"]["hex"]))), int(&entry["expected"]["crc32c"]))
}

fn check_uuid(entry: &Value) -> Result<(), String> {
    let bytes: [u8; 16] = hex(&entry["input"]["bytes_hex"]).try_into().map_err(|_| "not 16 bytes")?;
    check_eq("text", uuid_text(uuid::Uuid::from_bytes(bytes)).as_str(), text(&entry["expected"]["string"]))
}

fn check_error_code(entry: &Value) -> Result<(), String> {
    let code = ErrorCode(int(&entry["code"]) as i16);
    check_eq("name", code.name(), text(&entry["name"]))?;
    let handling = code.treatment();
    check_eq("retriable", handling != ErrorHandling::Fatal, entry["retriable"] == true)?;
    let refreshes = handling == ErrorHandling::RefreshAndRetry;
    check_eq("refresh_metadata", refreshes, entry["refresh_metadata"] == true)
}

fn check_murmur2(entry: &Value) -> Result<(), String> {
    let key = hex(&entry["input"]["key_hex"]);
    check_eq("murmur2", i64::from(murmur2(&key) as i32), int(&entry["expected"]["murmur2_i32"]))?;
    let partitions = entry["expected"]["partition_for_count"].as_object().ok_or("no partitions")?;
    for (count, partition) in partitions {
        let count: u32 = count.parse().map_err(|_| "not a count")?;
        check_eq("partition", i64::from(partition_for_key(&key, count)), int(partition))?;
    }
    Ok(())
}

fn check_record_batch(entry: &Value) -> Result<(), String> {
    let bytes = hex(&entry["input"]["hex"]);
    if entry["expected"]["control_type"].is_string() {
        return check_transaction_marker(&bytes.into(), &entry["expected"]);
    }
    let found = records::split(bytes.into()).map_err(|e| e.to_string())?;
    check_eq("batches", found.len(), batches(entry).len())?;
    for ((header, bytes), expected) in found.iter().zip(batches(entry)) {
        records::check_crc(bytes).map_err(|e| e.to_string())?;
        check_eq("base offset", header.base_offset, int(&expected["base_offset"]))?;
        check_eq("last offset", header.last_offset(), int(&expected["last_offset"]))?;
        check_eq("size", header.size as i64, int(&expected["size_in_bytes"]))?;
        check_eq("base timestamp", header.base_timestamp_ms, int(&expected["base_timestamp"]))?;
        check_eq("max timestamp", header.max_timestamp_ms, int(&expected["max_timestamp"]))?;
        check_eq("leader epoch", i64::from(header.leader_epoch), int(&expected["partition_leader_epoch"]))?;
        check_eq("producer id", header.producer_id, int(&expected["producer_id"]))?;
        check_eq("producer epoch", i64::from(header.producer_epoch), int(&expected["producer_epoch"]))?;
        check_eq("base sequence", i64::from(header.base_sequence), int(&expected["base_sequence"]))?;
        check_eq("crc", i64::from(header.crc), int(&expected["crc32c"]))?;
        let records = records::decode(bytes).map_err(|e| e.to_string())?;
        let expected_records = expected["records"].as_array().ok_or("no records")?;
        check_eq("records", records.len(), expected_records.len())?;
        for ((offset, record), expected) in records.iter().zip(expected_records) {
            check_eq("offset", *offset, int(&expected["offset"]))?;
            check_eq("timestamp", record.timestamp_ms, int(&expected["timestamp"]))?;
            check_eq("key", record.key.as_deref(), optional_hex(&expected["key_hex"]).as_deref())?;
            check_eq("value", record.value.as_deref(), optional_hex(&expected["value_hex"]).as_deref())?;
            check_headers(record, &expected["headers"])?;
        }
        let compression = header.compression().map_err(|e| e.to_string())?;
        check_eq("compression", compression.name(), text(&expected["compression"]))?;
        let is_plain = header.base_offset == 0 && header.leader_epoch == -1 && header.attributes >> 3 == 0;
        if is_plain {
            check_rebuilt_batch(header, records.into_iter().map(|(_, record)| record).collect(), bytes)?;
        }
    }
    Ok(())
}

/// Reads a commit or abort marker, and checks that ours is the same byte for byte.
fn check_transaction_marker(bytes: &Bytes, expected: &Value) -> Result<(), String> {
    let header = records::check_crc(bytes).map_err(|error| error.to_string())?;
    let is_commit = expected["control_type"] == "COMMIT";
    check_eq("whether it commits", end_of_transaction(bytes), Some(is_commit))?;
    let producer = (int(&expected["producer_id"]), int(&expected["producer_epoch"]) as i16);
    let marker =
        end_transaction(header.base_timestamp_ms, producer, is_commit, int(&expected["coordinator_epoch"]) as i32);
    let actual =
        records::stamp(&marker, int(&expected["base_offset"]), int(&expected["partition_leader_epoch"]) as i32);
    check_eq("bytes", &actual, bytes)
}

/// Checks that a batch built by our producer matches Kafka's byte for byte, except for the compressor's output.
fn check_rebuilt_batch(header: &BatchHeader, records: Vec<Record>, bytes: &Bytes) -> Result<(), String> {
    let stamp = ProducerStamp {
        producer_id: header.producer_id,
        epoch: header.producer_epoch,
        base_sequence: header.base_sequence,
    };
    let compression = header.compression().map_err(|e| e.to_string())?;
    let rebuilt = records::build_with(records.iter(), compression, compression.default_level(), stamp);
    if compression == Compression::None {
        check_eq("rebuilt bytes", &rebuilt[..], &bytes[..])?;
    }
    let end_of_framing = HEADER_LEN + if compression == Compression::Zstd { 4 } else { 7 };
    check_eq("framing", &rebuilt[HEADER_LEN..end_of_framing], &bytes[HEADER_LEN..end_of_framing])?;
    let decoded = records::decode(&rebuilt).map_err(|e| e.to_string())?;
    check_eq("rebuilt records", decoded.into_iter().map(|(_, record)| record).collect::<Vec<_>>(), records)
}

fn check_headers(record: &Record, expected: &Value) -> Result<(), String> {
    let expected = expected.as_array().map_or(&[][..], Vec::as_slice);
    check_eq("headers", record.headers.len(), expected.len())?;
    for ((key, value), expected) in record.headers.iter().zip(expected) {
        check_eq("header key", key.as_str(), text(&expected["key"]))?;
        check_eq("header value", value.as_deref(), optional_hex(&expected["value_hex"]).as_deref())?;
    }
    Ok(())
}

fn batches(entry: &Value) -> &[Value] {
    entry["expected"]["batches"].as_array().map_or(&[], Vec::as_slice)
}

fn check_eq<T: PartialEq + std::fmt::Debug>(label: &str, actual: T, expected: T) -> Result<(), String> {
    if actual == expected { Ok(()) } else { Err(format!("{label} is {actual:?}, Kafka's {expected:?}")) }
}

fn int(value: &Value) -> i64 {
    value.as_i64().unwrap_or_else(|| panic!("not a whole number: {value}"))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a text: {value}"))
}

fn optional_hex(value: &Value) -> Option<Vec<u8>> {
    (!value.is_null()).then(|| hex(value))
}

fn hex(value: &Value) -> Vec<u8> {
    let digits = text(value);
    (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).expect("hex digits")).collect()
}
