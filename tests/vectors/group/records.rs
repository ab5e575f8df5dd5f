//! `group_records`: byte-for-byte `__consumer_offsets` records from a real broker's log and from Kafka's classes.

use super::json;
use crate::{check_eq, hex, int};
use kafka_terrarium::wire::GroupRecord;
use serde_json::Value;

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let key = hex(&entry["key_hex"]).into();
    let value = (!entry["value_hex"].is_null()).then(|| hex(&entry["value_hex"]).into());
    let record = GroupRecord::decode(&key, value.as_ref()).map_err(|error| error.to_string())?;
    check_eq("key written again", record.key(), key)?;
    let version = int(&entry["version"]) as i16;
    let reencoded = if value.is_some() { record.value_at(version) } else { record.value() };
    check_eq("value written again", reencoded, value.clone())?;
    if entry["source"].as_str().is_some_and(|source| source.starts_with("a 4.1.1 broker")) {
        check_eq("value at the version that Kafka writes", record.value(), value)?;
    }
    let (our_key, our_value) = json::record(&record);
    check_eq("key", &our_key, &entry["key"])?;
    // The JSON only has its version's fields, and omits tagged fields that have their default value.
    json::check_fields("value", &our_value, &entry["value"])
}
