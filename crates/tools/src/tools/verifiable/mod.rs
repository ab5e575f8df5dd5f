//! Implements `kafka-verifiable-producer.sh` and `kafka-verifiable-consumer.sh`, which print JSON events for test
//! harnesses to check.

pub(super) mod consumer;
pub(super) mod producer;

use super::java::Json;
use super::out::Out;
use crate::machine::Ctx;
use std::fmt::Display;

/// Prints a JSON event with a name and extra fields.
fn print_event(name: &str, fields: impl Display, ctx: &Ctx<'_>, out: &mut Out) {
    out.line(format_args!("{{\"timestamp\":{},\"name\":\"{name}\"{fields}}}", ctx.wall_clock_ms()));
}

/// Converts bytes to a JSON string.
fn json(bytes: Option<&[u8]>) -> Json {
    bytes.map_or(Json::Null, |bytes| Json::Text(String::from_utf8_lossy(bytes).into_owned()))
}
