//! `kafka-verifiable-producer.sh` and `kafka-verifiable-consumer.sh`: what they do, they tell in JSON, for programs that
//! check it.

pub(super) mod consumer;
pub(super) mod producer;

use super::java::Json;
use super::out::Out;
use crate::machine::Ctx;
use std::fmt::Display;

/// Prints an event: its name, and further fields as JSON.
fn tell(name: &str, fields: impl Display, ctx: &Ctx<'_>, out: &mut Out) {
    out.line(format_args!("{{\"timestamp\":{},\"name\":\"{name}\"{fields}}}", ctx.wall_clock_ms()));
}

/// Bytes as a JSON text.
fn json(bytes: Option<&[u8]>) -> Json {
    bytes.map_or(Json::Null, |bytes| Json::Text(String::from_utf8_lossy(bytes).into_owned()))
}
