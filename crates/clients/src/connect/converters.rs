//! Converters, which translate between record bytes and Connect's data model.
//!
//! Data is represented as JSON. Only the presence of a schema is tracked, and its fields and types are inferred from
//! the value.

use super::config::WorkerConfig;
use super::settings::{Problem, Settings, missing_class};
use crate::base::Json;
use crate::wire::avro::java_double;
use bytes::Bytes;

const JSON_CONVERTER: &str = "org.apache.kafka.connect.json.JsonConverter";
const STRING_CONVERTER: &str = "org.apache.kafka.connect.storage.StringConverter";

/// A key or a value.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Data {
    pub(super) json: Json,
    /// With a schema, an object is a `Struct`. Without one, it's a `Map`.
    pub(super) has_schema: bool,
}

impl Data {
    pub(super) const NULL: Self = Self { json: Json::Null, has_schema: false };

    pub(super) fn with_schema(json: Json) -> Self {
        Self { json, has_schema: true }
    }

    /// Formats the data like Java's `toString`.
    pub(super) fn text(&self) -> String {
        java_text(&self.json, self.has_schema)
    }
}

pub(super) fn java_text(json: &Json, has_schema: bool) -> String {
    let field = |(name, value): &(String, Json)| format!("{name}={}", java_text(value, has_schema));
    match json {
        Json::Text(text) => text.clone(),
        Json::Array(elements) => {
            format!("[{}]", elements.iter().map(|it| java_text(it, has_schema)).collect::<Vec<_>>().join(", "))
        }
        Json::Object(fields) if has_schema => {
            let non_null = fields.iter().filter(|(_, value)| *value != Json::Null);
            format!("Struct{{{}}}", non_null.map(field).collect::<Vec<_>>().join(","))
        }
        Json::Object(fields) => format!("{{{}}}", fields.iter().map(field).collect::<Vec<_>>().join(", ")),
        Json::Decimal(text) => java_text_of_double(text),
        scalar => scalar.to_string(),
    }
}

fn java_text_of_double(text: &str) -> String {
    text.parse().map_or_else(|_| text.into(), |number| java_double(number).to_string())
}

/// A record in Connect's data model.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ConnectRecord {
    pub(super) topic: String,
    /// The partition and offset. Only set for sink records.
    pub(super) partition_offset: Option<(i32, i64)>,
    /// Database sources don't set this.
    pub(super) timestamp: Option<i64>,
    pub(super) key: Data,
    pub(super) value: Data,
}

/// A `DataException` from a converter or a transform.
#[derive(Clone, Debug)]
pub(super) struct DataError {
    /// For example, `VALUE_CONVERTER` or `TRANSFORMATION`.
    pub(super) stage: &'static str,
    /// The class that threw it.
    pub(super) class: String,
    pub(super) message: String,
}

impl DataError {
    pub(super) const CLASS: &str = "org.apache.kafka.connect.errors.DataException";

    /// Returns the stack trace for a task that fails with this error.
    pub(super) fn stack_trace(&self) -> String {
        let thrown = "org.apache.kafka.connect.errors.ConnectException: Tolerance exceeded in error handler";
        format!("{thrown}\nCaused by: {}: {}", Self::CLASS, self.message)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Converter {
    String,
    Json { schemas: bool },
}

/// Matches the full class name, or the simple name with or without `Converter`.
fn is_class(name: &str, class: &str) -> bool {
    let simple = class.rsplit('.').next().unwrap_or_default();
    [class, simple, simple.trim_end_matches("Converter")].contains(&name)
}

/// Checks that the setting `name` has a simulated converter.
pub(super) fn check_class(name: &str, class: &str) -> Result<(), Problem> {
    match is_class(class, JSON_CONVERTER) || is_class(class, STRING_CONVERTER) {
        true => Ok(()),
        false => Err(missing_class(name, class, "JsonConverter or StringConverter")),
    }
}

impl Converter {
    /// Returns a task's `key` or `value` converter. The connector's converter settings only apply if it also sets the
    /// class.
    pub(super) fn from_settings(part: &str, settings: &mut Settings<'_>, worker: &WorkerConfig) -> Self {
        let name = format!("{part}.converter");
        let connector_class = settings.text(&name);
        let class = connector_class.unwrap_or(worker.string(&name));
        settings.problems.extend(check_class(&name, class).err());
        settings.scope = format!("{name}.");
        let converter = match connector_class {
            _ if is_class(class, STRING_CONVERTER) => Self::String,
            Some(_) => Self::Json { schemas: settings.flag("schemas.enable", true) },
            None => {
                Self::Json { schemas: worker.string(&format!("{name}.schemas.enable")).eq_ignore_ascii_case("true") }
            }
        };
        settings.mark_ignored_except(if connector_class.is_some() {
            &["encoding", "cache.size", "decimal.format", "replace.null"]
        } else {
            &[]
        });
        settings.scope.clear();
        converter
    }

    pub(super) fn serialize(self, data: &Data) -> Option<Bytes> {
        let text = match self {
            _ if data.json == Json::Null => return None,
            Self::String => data.text(),
            Self::Json { schemas: false } => data.json.to_string(),
            Self::Json { schemas: true } => {
                let schema = if data.has_schema { Json::Object(infer_schema(&data.json, false)) } else { Json::Null };
                Json::object([("schema", schema), ("payload", data.json.clone())]).to_string()
            }
        };
        Some(text.into())
    }

    pub(super) fn deserialize(self, bytes: Option<&Bytes>, stage: &'static str) -> Result<Data, DataError> {
        let Some(text) = bytes.map(|bytes| String::from_utf8_lossy(bytes)) else {
            return Ok(Data { json: Json::Null, has_schema: self == Self::String });
        };
        let Self::Json { schemas } = self else { return Ok(Data::with_schema(text.into_owned().into())) };
        let error = |message: &str| DataError { stage, class: JSON_CONVERTER.into(), message: message.into() };
        let json = Json::parse(&text)
            .map_err(|_| error("Converting byte[] to Kafka Connect data failed due to serialization error: "))?;
        match (&json, json.field("schema"), json.field("payload")) {
            _ if !schemas => Ok(Data { json, has_schema: false }),
            (Json::Object(fields), Some(schema), Some(payload)) if fields.len() == 2 => {
                Ok(Data { json: payload.clone(), has_schema: *schema != Json::Null })
            }
            _ => Err(error(
                "JsonConverter with schemas.enable requires \"schema\" and \"payload\" fields and may not contain \
                 additional fields. If you are trying to deserialize plain JSON data, set schemas.enable=false in your \
                 converter configuration.",
            )),
        }
    }
}

/// Infers a schema from a value and returns the schema's JSON fields.
fn infer_schema(json: &Json, is_optional: bool) -> Vec<(String, Json)> {
    let field = |(name, value): &(String, Json)| {
        let mut fields = infer_schema(value, true);
        fields.push(("field".into(), name.as_str().into()));
        Json::Object(fields)
    };
    let (kind, inner) = match json {
        Json::Null | Json::Text(_) => ("string", None),
        Json::Bool(_) => ("boolean", None),
        Json::Number(_) => ("int64", None),
        Json::Decimal(_) => ("double", None),
        Json::Array(elements) => {
            ("array", Some(("items", Json::Object(infer_schema(elements.first().unwrap_or(&Json::Null), true)))))
        }
        Json::Object(fields) => ("struct", Some(("fields", Json::array(fields.iter().map(field))))),
    };
    let entries = [Some(("type", kind.into())), inner, Some(("optional", is_optional.into()))];
    entries.into_iter().flatten().map(|(name, value)| (name.to_owned(), value)).collect()
}
