//! Implements `kafka-delete-records.sh` (`DeleteRecordsCommand`).

use super::files::{Files, apply_configs, command_config};
use super::java::jackson::{expect_array, expect_int, expect_long, expect_object, expect_string, required_field};
use super::java::{Json, hash_order};
use super::options::{BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, Options, Spec, VERSION, valued};
use super::out::Out;
use super::topics::parse_failure;
use super::{AdminTool, COMMAND_FAILED_EXCEPTION, OPERATION_EXCEPTION, Rejection};
use crate::base::{SortedMap, TopicPartition};
use crate::client::admin::{Admin, AdminConfig, Step, Throwable};
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    BOOTSTRAP_SERVER,
    COMMAND_CONFIG,
    HELP,
    valued(
        "offset-json-file",
        "<String: Offset json file path>",
        "JSON file of partitions and offsets. Records before each offset are deleted. Use /dev/stdin with \
         `<<END` for inline text.",
    ),
    VERSION,
];

const ABOUT: &str = "This tool helps to delete records of the given partitions down to the specified offset.";
const LOGGER: &str = "org.apache.kafka.clients.admin.internals.DeleteRecordsHandler";

#[derive(Debug)]
struct DeleteRecords {
    options: Options,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(parse_failure)?;
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    options.check_required(&["offset-json-file"])?;
    Ok(Arc::new(DeleteRecords { options, files: files.clone() }))
}

impl AdminTool for DeleteRecords {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        apply_configs(config, &command_config(&self.options, "command-config", &self.files)?)
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let path = self.options.value_of("offset-json-file")?.unwrap_or_default();
        let delete_before = parse_offsets(self.files.read_as_string(path)?)?;
        let duplicates: Vec<String> =
            delete_before.iter().filter(|(_, offsets)| offsets.len() > 1).map(|(tp, _)| tp.to_string()).collect();
        if !duplicates.is_empty() {
            let message = format!("Offset json file contains duplicate topic partitions: {}", duplicates.join(","));
            return Err(Throwable::new(COMMAND_FAILED_EXCEPTION, message).into());
        }
        out.line("Executing records delete operation");
        let delete_before: SortedMap<TopicPartition, i64> =
            delete_before.into_iter().map(|(tp, offsets)| (tp, offsets[0])).collect();
        let deleted = admin.delete_records(&delete_before)?;
        let (_, now_ms) = admin.clock();
        for (tp, error) in deleted.iter().filter_map(|(tp, result)| Some((tp, result.as_ref().err()?.error()?))) {
            let message = format!("DeleteRecords request for topic partition {tp} failed due to an unexpected error");
            out.log(now_ms, "ERROR", format_args!("[AdminClient clientId=adminclient-1] {message} {error}"), LOGGER);
        }
        out.line("Records delete operation completed:");
        for (tp, result) in hash_order(deleted.into_iter().collect()) {
            match result {
                Ok(low_watermark) => out.line(format_args!("partition: {tp}\tlow_watermark: {low_watermark}")),
                Err(error) => out.line(format_args!("partition: {tp}\terror: {error}")),
            }
        }
        Ok(0)
    }
}

/// Parses `{"partitions": [{"topic": "foo", "partition": 1, "offset": 1}], "version": 1}` into each partition's
/// offsets, in `HashMap` order.
fn parse_offsets(text: &str) -> Result<Vec<(TopicPartition, Vec<i64>)>, Throwable> {
    let json =
        Json::parse(text).map_err(|_| Throwable::new(OPERATION_EXCEPTION, "The input string is not a valid JSON"))?;
    let version = expect_object(&json)?.field("version").map_or(Ok(1), expect_int)?;
    if version != 1 {
        return Err(Throwable::new(OPERATION_EXCEPTION, format!("Not supported version field value {version}")));
    }
    let list =
        json.field("partitions").ok_or_else(|| Throwable::new(OPERATION_EXCEPTION, "Missing partitions field"))?;
    let mut offsets: SortedMap<TopicPartition, Vec<i64>> = SortedMap::new();
    for entry in expect_array(list)? {
        let topic = expect_string(required_field(entry, "topic")?)?;
        let partition = expect_int(required_field(entry, "partition")?)?;
        let offset = expect_long(required_field(entry, "offset")?)?;
        offsets.entry(TopicPartition::new(topic, partition)).or_default().push(offset);
    }
    Ok(hash_order(offsets.into_iter().collect()))
}
