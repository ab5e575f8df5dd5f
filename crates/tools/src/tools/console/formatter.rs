//! Formats records for the console consumer (`DefaultMessageFormatter`).

use super::deserializer::Deserializer;
use super::{Properties, get_property};
use crate::client::admin::Throwable;
use crate::client::{ConsumerRecord, TimestampType};
use crate::tools::out::Out;

const LOGGER: &str = "org.apache.kafka.tools.consumer.DefaultMessageFormatter";

/// The formatter's settings, named as in Kafka.
#[derive(Clone, Debug)]
pub(super) struct Formatter {
    /// The parts that `print.timestamp` and similar settings enable, in print order.
    parts: Vec<Part>,
    key_separator: String,
    line_separator: String,
    headers_separator: String,
    null_literal: String,
    key: Deserializer,
    value: Deserializer,
    header: Deserializer,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    Timestamp,
    Partition,
    Offset,
    Delivery,
    Epoch,
    Headers,
    Key,
    Value,
}

const PARTS: [(&str, Part); 8] = [
    ("print.timestamp", Part::Timestamp),
    ("print.partition", Part::Partition),
    ("print.offset", Part::Offset),
    ("print.delivery", Part::Delivery),
    ("print.epoch", Part::Epoch),
    ("print.headers", Part::Headers),
    ("print.key", Part::Key),
    ("print.value", Part::Value),
];

impl Formatter {
    /// Creates a formatter, ignoring unknown settings. Logs an error for an unknown deserializer class.
    pub(super) fn new(settings: &Properties, wall_clock_ms: i64, out: &mut Out) -> Self {
        let is_enabled = |(name, part): &(&str, Part)| match get_property(settings, name) {
            Some(value) => value.trim().eq_ignore_ascii_case("true"),
            None => *part == Part::Value,
        };
        let text = |name: &str, default: &str| get_property(settings, name).unwrap_or(default).to_owned();
        let mut deserializer = |name: &str| {
            let Some(class) = get_property(settings, name).filter(|class| !class.is_empty()) else {
                return Deserializer::Text;
            };
            Deserializer::for_class(class).unwrap_or_else(|| {
                out.log(
                    wall_clock_ms,
                    "ERROR",
                    format_args!("Unable to instantiate a deserializer from {class}"),
                    LOGGER,
                );
                out.error(Throwable::new("java.lang.ClassNotFoundException", class).stack_trace());
                Deserializer::Text
            })
        };
        Self {
            parts: PARTS.iter().filter(|part| is_enabled(part)).map(|(_, part)| *part).collect(),
            key_separator: text("key.separator", "\t"),
            line_separator: text("line.separator", "\n"),
            headers_separator: text("headers.separator", ","),
            null_literal: text("null.literal", "null"),
            key: deserializer("key.deserializer"),
            value: deserializer("value.deserializer"),
            header: deserializer("headers.deserializer"),
        }
    }

    /// Prints a record. Only a share consumer's record has a delivery count.
    ///
    /// # Errors
    /// Fails if a deserializer can't read the record. The parts before the failure are still printed.
    pub(super) fn print(
        &self,
        record: &ConsumerRecord,
        timestamp_type: TimestampType,
        delivery: Option<i16>,
        out: &mut Out,
    ) -> Result<(), Throwable> {
        for (index, part) in self.parts.iter().enumerate() {
            match (part, delivery) {
                (Part::Delivery, Some(count)) => out.print(format_args!("Delivery:{count}")),
                _ => self.print_part(*part, record, timestamp_type, out)?,
            }
            out.print(if index + 1 < self.parts.len() { &self.key_separator } else { &self.line_separator });
        }
        Ok(())
    }

    fn print_part(
        &self,
        part: Part,
        consumed: &ConsumerRecord,
        timestamp_type: TimestampType,
        out: &mut Out,
    ) -> Result<(), Throwable> {
        let record = &consumed.record;
        let text = |deserializer: Deserializer, bytes: &Option<bytes::Bytes>| {
            deserializer.deserialize(bytes.as_deref().unwrap_or(self.null_literal.as_bytes()))
        };
        match part {
            Part::Timestamp => out.print(format_args!("{}:{}", timestamp_type.name(), record.timestamp_ms)),
            Part::Partition => out.print(format_args!("Partition:{}", consumed.partition.partition)),
            Part::Offset => out.print(format_args!("Offset:{}", consumed.offset)),
            Part::Delivery => out.print("Delivery:NOT_PRESENT"),
            // Kafka's tool passes the formatter a copy of the record without the leader epoch.
            Part::Epoch => out.print("Epoch:NOT_PRESENT"),
            Part::Headers if record.headers.is_empty() => out.print("NO_HEADERS"),
            Part::Headers => {
                for (index, (name, value)) in record.headers.iter().enumerate() {
                    out.print(if index > 0 { &self.headers_separator } else { "" });
                    out.print(format_args!("{name}:{}", text(self.header, value)?));
                }
            }
            Part::Key => out.print(text(self.key, &record.key)?),
            Part::Value => out.print(text(self.value, &record.value)?),
        }
        Ok(())
    }
}
