//! `metadata_records`: byte-for-byte records from a real cluster's metadata log.

use super::records::to_json;
use crate::{check_eq, hex, int, text};
use kafka_terrarium::wire::VersionedRecord;
use serde_json::Value;

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let bytes = hex(&entry["input"]["hex"]);
    let expected = &entry["expected"];
    let record = VersionedRecord::decode(&bytes.clone().into()).map_err(|error| error.to_string())?;
    check_eq("bytes", &record.encode()[..], &bytes[..])?;
    check_eq("version", i64::from(record.version), int(&expected["version"]))?;
    let name = text(&expected["type"]).replace('_', "").to_lowercase();
    check_eq("type", record.record.name().to_lowercase(), name)?;
    check_eq("record", &to_json(&record.record), &expected["data"])
}
