//! Confluent's Avro serializer and deserializer, which run inside a producer or consumer.
//!
//! The application sees Avro's JSON encoding. The topic stores a zero byte, the schema ID, and the Avro binary
//! encoding. Each subject or ID is looked up in the registry once, and the client blocks until the registry responds.

use crate::base::{ConnId, Endpoint, Json, SimDuration, SimTime, SortedMap};
use crate::client::config::{CodecKind, invalid, parse_boolean, parse_int};
use crate::client::{ConfigError, HttpCall, HttpError};
use crate::machine::logging::Value;
use crate::machine::{Ctx, Input};
use crate::wire::avro::{Schema, Unions, framed, unframed};
use crate::wire::http::{HttpRequest, HttpResponse, Url, percent_encoded};
use crate::wire::records::Record;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The class name of Confluent's deserializer.
pub const AVRO_DESERIALIZER: &str = "io.confluent.kafka.serializers.KafkaAvroDeserializer";
const STRING_DESERIALIZER: &str = "org.apache.kafka.common.serialization.StringDeserializer";
const AVRO_SERIALIZER: &str = "io.confluent.kafka.serializers.KafkaAvroSerializer";

/// `http.read.timeout.ms`.
const TIMEOUT: SimDuration = SimDuration::from_secs(60);

/// The parts of a record that can use Avro.
const PARTS: [&str; 2] = ["key", "value"];

/// A client's Avro configs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AvroConfig {
    /// `schema.registry.url`. Defaults to `http://localhost:8081`.
    registry: Option<Endpoint>,
    /// Set when `auto.register.schemas` is false.
    only_looks_up: bool,
    /// The schema sources for the key and the value, or `None` for a part that doesn't use Avro.
    parts: [Option<Source>; 2],
}

/// Where a client gets the schema for a key or value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Source {
    /// Whichever schema each record refers to. Only valid for consumers.
    Any,
    Text(String),
    Id(i32),
}

impl AvroConfig {
    /// Sets an Avro config and returns whether `name` was one. A non-Avro serializer class disables Avro for that part.
    pub(super) fn set(&mut self, name: &str, value: &str, codec: CodecKind) -> Result<bool, ConfigError> {
        let (part, rest) = name.split_once('.').unwrap_or_default();
        match (PARTS.iter().position(|known| *known == part).map(|n| &mut self.parts[n]), rest) {
            (Some(source), "schema") => {
                let schema = Schema::parse(value)
                    .map_err(|reason| ConfigError(format!("invalid Avro schema in {name}: {reason}")))?;
                *source = Some(Source::Text(schema.text().to_owned()));
            }
            (Some(source), "schema.id") => *source = Some(Source::Id(parse_int(name, value, 0, i32::MAX)?)),
            (Some(source), _) if rest.eq_ignore_ascii_case(codec.name()) => {
                let is_avro = match codec {
                    CodecKind::Serializer => value == AVRO_SERIALIZER,
                    CodecKind::Deserializer => value == AVRO_DESERIALIZER,
                };
                *source = is_avro.then(|| source.take().unwrap_or(Source::Any));
                return Ok(is_avro);
            }
            _ if name == "auto.register.schemas" => self.only_looks_up = !parse_boolean(name, value)?,
            _ if name == "schema.registry.url" => {
                let url = Url::parse(value.split(',').next().unwrap_or_default());
                self.registry = Some(url.map_err(|reason| invalid(name, value, &reason))?.endpoint);
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Checks that every Avro part has a schema, which a producer requires.
    pub(super) fn validate_for_producer(&self) -> Result<(), ConfigError> {
        match self.parts.iter().zip(PARTS).find(|(source, _)| **source == Some(Source::Any)) {
            Some((_, part)) => Err(ConfigError(format!("Must provide the Avro schema string in {part}.schema"))),
            None => Ok(()),
        }
    }
}

/// Returns whether the key or the value uses Avro.
pub fn uses_avro(config: &AvroConfig) -> bool {
    config.parts.iter().any(Option::is_some)
}

/// A client's serializer or deserializer, with its cache of registry lookups.
#[derive(Clone, Debug)]
pub(super) struct Codec {
    config: AvroConfig,
    /// The configured key and value schemas.
    configured_schemas: [Option<Arc<Schema>>; 2],
    /// The ID of the configured schema in each subject.
    ids: SortedMap<String, i32>,
    schemas: SortedMap<i32, Arc<Schema>>,
    call: Option<(RegistryLookup, HttpCall)>,
    /// The last failed lookup, with its time and reason. It's only valid at that instant, because the caller may have
    /// moved on.
    failure: Option<(RegistryLookup, SimTime, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum RegistryLookup {
    IdForSubject(String),
    Schema(i32),
}

/// Why a record couldn't be converted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum CodecError {
    /// Waiting for the registry.
    Pending,
    /// A permanent failure, with the failing part (`Key` or `Value`) and the reason.
    Failed(&'static str, String),
}

/// A failure reason, or `None` while waiting for the registry.
type FailureOrPending = Option<String>;

impl Codec {
    /// Creates a codec, or returns `None` if neither the key nor the value uses Avro.
    pub(super) fn from_config(config: &AvroConfig) -> Option<Box<Self>> {
        if !uses_avro(config) {
            return None;
        }
        let configured_schemas = config.parts.each_ref().map(|source| match source {
            Some(Source::Text(text)) => Schema::parse(text).ok().map(Arc::new),
            _ => None,
        });
        let (ids, schemas) = (SortedMap::new(), SortedMap::new());
        Some(Box::new(Self { config: config.clone(), configured_schemas, ids, schemas, call: None, failure: None }))
    }

    /// Java's `Deserializers`, with arbitrary hash codes. A part that doesn't use Avro is read as text.
    pub(super) fn deserializers(&self) -> Value {
        let [key, value] = self
            .config
            .parts
            .each_ref()
            .map(|part| if part.is_some() { AVRO_DESERIALIZER } else { STRING_DESERIALIZER });
        Value::of("Deserializers{keyDeserializer={}@1b6d3586, valueDeserializer={}@4554617c}", &[&key, &value])
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.call.as_ref().is_some_and(|(_, call)| call.owns(conn))
    }

    /// Returns when the pending registry request times out.
    pub(super) fn deadline(&self) -> Option<SimTime> {
        self.call.as_ref().map(|(_, call)| call.deadline())
    }

    /// Handles any of the client's inputs. Returns `true` if the input was only for the codec.
    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) -> bool {
        let is_for_codec =
            matches!(input, Input::Connected(c) | Input::Disconnected(c) | Input::Received(c, _) if self.owns(*c));
        if let Some(outcome) = self.call.as_mut().and_then(|(_, call)| call.handle(input, ctx)) {
            let (lookup, _) = self.call.take().expect("the call just completed");
            let result = outcome
                .map_err(http_error_message)
                .and_then(|response| self.handle_lookup_response(&lookup, &response));
            self.failure = result.err().map(|reason| (lookup, ctx.now(), reason));
        }
        is_for_codec
    }

    fn handle_lookup_response(&mut self, lookup: &RegistryLookup, response: &HttpResponse) -> Result<(), String> {
        let body = Json::parse(&response.text())?;
        let text = |name: &str| body.field(name).and_then(Json::text).unwrap_or_default();
        let number = |name: &str| body.field(name).and_then(Json::integer).unwrap_or(-1) as i32;
        match lookup {
            _ if response.status != 200 => {
                return Err(format!("{}; error code: {}", text("message"), number("error_code")));
            }
            RegistryLookup::IdForSubject(subject) => {
                self.ids.insert(subject.clone(), number("id"));
            }
            RegistryLookup::Schema(id) => {
                self.schemas.insert(*id, Arc::new(Schema::parse(text("schema"))?));
            }
        }
        Ok(())
    }

    /// Starts a registry lookup, unless the same lookup just failed or another one is in flight.
    fn start_lookup(&mut self, lookup: RegistryLookup, request: HttpRequest, ctx: &mut Ctx<'_>) -> FailureOrPending {
        if let Some((.., reason)) = self.failure.take_if(|(failed, at, _)| *failed == lookup && *at == ctx.now()) {
            return Some(reason);
        }
        if self.call.is_none() {
            let registry = self.config.registry.clone().unwrap_or(Endpoint { host: "localhost".into(), port: 8081 });
            self.call = Some((lookup, HttpCall::start(&registry, request, TIMEOUT, ctx)));
        }
        None
    }

    fn fetch_schema(&mut self, id: i32, ctx: &mut Ctx<'_>) -> Result<Arc<Schema>, FailureOrPending> {
        if let Some(schema) = self.schemas.get(&id) {
            return Ok(schema.clone());
        }
        let failure =
            self.start_lookup(RegistryLookup::Schema(id), HttpRequest::new("GET", &format!("/schemas/ids/{id}")), ctx);
        Err(failure.map(|reason| format!("Error retrieving Avro schema for id {id}: {reason}")))
    }

    fn fetch_schema_id(
        &mut self,
        subject: String,
        schema: &Schema,
        ctx: &mut Ctx<'_>,
    ) -> Result<i32, FailureOrPending> {
        if let Some(id) = self.ids.get(&subject) {
            return Ok(*id);
        }
        let (path, action) = if self.config.only_looks_up { ("", "retrieving") } else { ("/versions", "registering") };
        let request = HttpRequest::new("POST", &format!("/subjects/{}{path}", percent_encoded(&subject)));
        let request = request.with_json(&Json::object([("schema", schema.text().into())]));
        let failure = self.start_lookup(RegistryLookup::IdForSubject(subject), request, ctx);
        Err(failure.map(|reason| format!("Error {action} Avro schema: {reason}")))
    }

    /// Serializes a record. For a workload record, `generated_number` is its number, and the values are generated from the
    /// schemas.
    pub(super) fn serialize(
        &mut self,
        topic: &str,
        record: &Record,
        generated_number: Option<u64>,
        ctx: &mut Ctx<'_>,
    ) -> Result<Record, CodecError> {
        // Preserve ordering: not even a tombstone may overtake a waiting record.
        if self.call.is_some() {
            return Err(CodecError::Pending);
        }
        self.convert(record, &mut |codec, part, bytes| {
            let (schema, id) = match (codec.configured_schemas[part].clone(), &codec.config.parts[part]) {
                (Some(schema), _) => (schema, None),
                (None, &Some(Source::Id(id))) => (codec.fetch_schema(id, ctx)?, Some(id)),
                _ => return Err(Some("no schema is given".into())),
            };
            let text = String::from_utf8_lossy(bytes);
            let value = generated_number.map_or_else(|| Json::parse(&text), |number| Ok(schema.sample(number)));
            let error_message =
                |reason| format!("Error deserializing json {text} to Avro of schema {}: {reason}", schema.name());
            let value = value.and_then(|value| schema.encode(&value)).map_err(error_message)?;
            let id = id.map_or_else(|| codec.fetch_schema_id(format!("{topic}-{}", PARTS[part]), &schema, ctx), Ok)?;
            Ok(framed(id, &value))
        })
    }

    /// Deserializes a record. If the consumer has a reader schema, it must be able to read the writer's schema.
    pub(super) fn deserialize(&mut self, record: &Record, ctx: &mut Ctx<'_>) -> Result<Record, CodecError> {
        self.convert(record, &mut |codec, part, bytes| {
            let (id, value) = unframed(bytes).ok_or_else(|| "Unknown magic byte!".to_owned())?;
            let writer = codec.fetch_schema(id, ctx)?;
            let reader = match codec.config.parts[part] {
                Some(Source::Id(id)) => Some(codec.fetch_schema(id, ctx)?),
                _ => codec.configured_schemas[part].clone(),
            };
            let error_message = |reason: String| format!("Error deserializing Avro message for id {id}: {reason}");
            if let Some(reason) = reader.and_then(|reader| reader.cannot_read(&writer).into_iter().next()) {
                return Err(Some(error_message(reason.to_string())));
            }
            Ok(writer.decode(value, Unions::Named).map_err(error_message)?.0.to_string().into())
        })
    }

    /// Applies `converter` to each non-null part that uses Avro.
    fn convert(&mut self, record: &Record, converter: &mut PartConverter<'_>) -> Result<Record, CodecError> {
        let mut record = record.clone();
        for (part, (label, bytes)) in [("Key", &mut record.key), ("Value", &mut record.value)].into_iter().enumerate() {
            if let Some(bytes) = bytes.as_mut().filter(|_| self.config.parts[part].is_some()) {
                let to_codec_error = |reason: FailureOrPending| {
                    reason.map_or(CodecError::Pending, |reason| CodecError::Failed(label, reason))
                };
                *bytes = converter(self, part, bytes).map_err(to_codec_error)?;
            }
        }
        Ok(record)
    }
}

/// Converts the bytes of a key (0) or a value (1).
type PartConverter<'a> = dyn FnMut(&mut Codec, usize, &[u8]) -> Result<Bytes, FailureOrPending> + 'a;

/// Returns Java's message for an HTTP failure.
fn http_error_message(error: HttpError) -> String {
    match error {
        HttpError::Refused => "Connection refused",
        HttpError::Closed => "Unexpected end of file from server",
        HttpError::TimedOut => "Read timed out",
    }
    .to_owned()
}
