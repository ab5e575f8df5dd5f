//! Reads JSON values, and fails with the same exceptions as Kafka's wrappers around Jackson.

use crate::base::Json;
use crate::client::admin::Throwable;

pub(in crate::tools) fn mapping_exception(message: String) -> Throwable {
    Throwable::new("com.fasterxml.jackson.databind.JsonMappingException", message)
}

fn type_mismatch(kind: &str, json: &Json) -> Throwable {
    mapping_exception(format!("Expected `{kind}` value, received {json}"))
}

pub(in crate::tools) fn expect_object(json: &Json) -> Result<&Json, Throwable> {
    match json {
        Json::Object(_) => Ok(json),
        _ => Err(mapping_exception(format!("Expected JSON object, received {json}"))),
    }
}

pub(in crate::tools) fn required_field<'a>(json: &'a Json, name: &str) -> Result<&'a Json, Throwable> {
    expect_object(json)?.field(name).ok_or_else(|| mapping_exception(format!("No such field exists: `{name}`")))
}

pub(in crate::tools) fn expect_array(json: &Json) -> Result<&[Json], Throwable> {
    json.elements().ok_or_else(|| mapping_exception(format!("Expected JSON array, received {json}")))
}

/// Parses each element of an array. Kafka's message for a value that isn't an array differs from [`expect_array`]'s.
pub(in crate::tools) fn expect_list<'a, T>(
    json: &'a Json,
    parse: impl Fn(&'a Json) -> Result<T, Throwable>,
) -> Result<Vec<T>, Throwable> {
    json.elements().ok_or_else(|| type_mismatch("JSON array", json))?.iter().map(parse).collect()
}

pub(in crate::tools) fn expect_int(json: &Json) -> Result<i32, Throwable> {
    let Json::Number(number) = json else { return Err(type_mismatch("Integer", json)) };
    i32::try_from(*number).map_err(|_| type_mismatch("Integer", json))
}

pub(in crate::tools) fn expect_long(json: &Json) -> Result<i64, Throwable> {
    if let Json::Number(number) = json { Ok(*number) } else { Err(type_mismatch("Long", json)) }
}

pub(in crate::tools) fn expect_string(json: &Json) -> Result<&str, Throwable> {
    if let Json::Text(text) = json { Ok(text) } else { Err(type_mismatch("String", json)) }
}
