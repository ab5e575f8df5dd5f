//! Confluent's Avro serializer and deserializer, inside a producer or a consumer.
//!
//! The application's side of a record is Avro's JSON encoding. The topic's side is a zero, a schema's id and Avro's bytes.
//! The registry is asked once for each subject or id, and the client waits for it meanwhile.

use crate::base::{ConnId, Endpoint, Json, SimDuration, SimTime, SortedMap};
use crate::client::config::{boolean, int, invalid};
use crate::client::{ConfigError, HttpCall, HttpError};
use crate::machine::{Ctx, Input};
use crate::wire::avro::{Schema, Unions, framed, unframed};
use crate::wire::http::{HttpRequest, HttpResponse, Url, percent_encoded};
use crate::wire::records::Record;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The class of Confluent's deserializer.
pub const AVRO_DESERIALIZER: &str = "io.confluent.kafka.serializers.KafkaAvroDeserializer";
const AVRO_SERIALIZER: &str = "io.confluent.kafka.serializers.KafkaAvroSerializer";

/// `http.read.timeout.ms`.
const TIMEOUT: SimDuration = SimDuration::from_secs(60);

/// The parts of a record that can be in Avro.
const PARTS: [&str; 2] = ["key", "value"];

/// What a client is told about Avro.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AvroConfig {
    /// `schema.registry.url`; none is `http://localhost:8081`.
    registry: Option<Endpoint>,
    /// `auto.register.schemas` is false.
    only_looks_up: bool,
    /// Of key and value, if they are in Avro.
    parts: [Option<Source>; 2],
}

/// Which schema a client has for a part of its records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Source {
    /// Whichever a record names: only a consumer can do with that.
    Any,
    Text(String),
    Id(i32),
}

impl AvroConfig {
    /// Sets a config by its name, if it is one of these; whether it is. Another class than Avro's turns Avro off.
    ///
    /// # Errors
    /// A value that cannot be.
    pub(super) fn set(&mut self, name: &str, value: &str, codec: &str) -> Result<bool, ConfigError> {
        let (part, rest) = name.split_once('.').unwrap_or_default();
        match (PARTS.iter().position(|known| *known == part).map(|n| &mut self.parts[n]), rest) {
            (Some(source), "schema") => {
                let schema =
                    Schema::parse(value).map_err(|why| ConfigError(format!("{name} is no Avro schema: {why}")))?;
                *source = Some(Source::Text(schema.text().to_owned()));
            }
            (Some(source), "schema.id") => *source = Some(Source::Id(int(name, value, 0, i32::MAX)?)),
            (Some(source), _) if rest.eq_ignore_ascii_case(codec) => {
                let is_avro = value == if codec == "Serializer" { AVRO_SERIALIZER } else { AVRO_DESERIALIZER };
                *source = is_avro.then(|| source.take().unwrap_or(Source::Any));
                return Ok(is_avro);
            }
            _ if name == "auto.register.schemas" => self.only_looks_up = !boolean(name, value)?,
            _ if name == "schema.registry.url" => {
                let url = Url::parse(value.split(',').next().unwrap_or_default());
                self.registry = Some(url.map_err(|why| invalid(name, value, &why))?.endpoint);
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Whether a producer can work with it.
    ///
    /// # Errors
    /// A part is in Avro, and has no schema.
    pub(super) fn validate_for_producer(&self) -> Result<(), ConfigError> {
        match self.parts.iter().zip(PARTS).find(|(source, _)| **source == Some(Source::Any)) {
            Some((_, part)) => Err(ConfigError(format!("Must provide the Avro schema string in {part}.schema"))),
            None => Ok(()),
        }
    }
}

/// A client's serializer or deserializer, with what it has learned from the registry.
#[derive(Clone, Debug)]
pub(super) struct Codec {
    config: AvroConfig,
    /// The schemas of key and value that its config has.
    own: [Option<Arc<Schema>>; 2],
    /// The id of its own schema in each subject.
    ids: SortedMap<String, i32>,
    schemas: SortedMap<i32, Arc<Schema>>,
    call: Option<(Question, HttpCall)>,
    /// The question that failed last, when and why. It counts for that moment only: who asked may have given up since.
    failure: Option<(Question, SimTime, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Question {
    IdIn(String),
    Schema(i32),
}

/// Why there is no result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Coded {
    /// The registry has to answer first.
    Waits,
    /// There will be none: the part that failed, and why.
    Failed(&'static str, String),
}

/// Why there is no result, or none while it waits.
type Stopped = Option<String>;

impl Codec {
    /// The codec of a client, if any part of its records is in Avro.
    pub(super) fn of(config: &AvroConfig) -> Option<Box<Self>> {
        config.parts.iter().flatten().next()?;
        let own = config.parts.each_ref().map(|source| match source {
            Some(Source::Text(text)) => Schema::parse(text).ok().map(Arc::new),
            _ => None,
        });
        let (ids, schemas) = (SortedMap::new(), SortedMap::new());
        Some(Box::new(Self { config: config.clone(), own, ids, schemas, call: None, failure: None }))
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.call.as_ref().is_some_and(|(_, call)| call.owns(conn))
    }

    /// When it gives up waiting for the registry, while it waits.
    pub(super) fn deadline(&self) -> Option<SimTime> {
        self.call.as_ref().map(|(_, call)| call.deadline())
    }

    /// Takes any input of its client; whether it concerns nobody else.
    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) -> bool {
        let is_own =
            matches!(input, Input::Connected(c) | Input::Disconnected(c) | Input::Received(c, _) if self.owns(*c));
        if let Some(outcome) = self.call.as_mut().and_then(|(_, call)| call.handle(input, ctx)) {
            let (question, _) = self.call.take().expect("it has just ended");
            let learned = outcome.map_err(unanswered).and_then(|response| self.learn(&question, &response));
            self.failure = learned.err().map(|why| (question, ctx.now(), why));
        }
        is_own
    }

    fn learn(&mut self, question: &Question, response: &HttpResponse) -> Result<(), String> {
        let body = Json::parse(&response.text())?;
        let text = |name: &str| body.field(name).and_then(Json::text).unwrap_or_default();
        let number = |name: &str| body.field(name).and_then(Json::integer).unwrap_or(-1) as i32;
        match question {
            _ if response.status != 200 => {
                return Err(format!("{}; error code: {}", text("message"), number("error_code")));
            }
            Question::IdIn(subject) => drop(self.ids.insert(subject.clone(), number("id"))),
            Question::Schema(id) => drop(self.schemas.insert(*id, Arc::new(Schema::parse(text("schema"))?))),
        }
        Ok(())
    }

    /// Asks the registry, unless it has just refused this question or has another to answer.
    fn ask(&mut self, question: Question, request: HttpRequest, ctx: &mut Ctx<'_>) -> Stopped {
        if let Some((.., why)) = self.failure.take_if(|(failed, at, _)| *failed == question && *at == ctx.now()) {
            return Some(why);
        }
        if self.call.is_none() {
            let registry = self.config.registry.clone().unwrap_or(Endpoint { host: "localhost".into(), port: 8081 });
            self.call = Some((question, HttpCall::start(&registry, request, TIMEOUT, ctx)));
        }
        None
    }

    fn schema(&mut self, id: i32, ctx: &mut Ctx<'_>) -> Result<Arc<Schema>, Stopped> {
        if let Some(schema) = self.schemas.get(&id) {
            return Ok(schema.clone());
        }
        let why = self.ask(Question::Schema(id), HttpRequest::new("GET", &format!("/schemas/ids/{id}")), ctx);
        Err(why.map(|why| format!("Error retrieving Avro schema for id {id}: {why}")))
    }

    fn id(&mut self, subject: String, schema: &Schema, ctx: &mut Ctx<'_>) -> Result<i32, Stopped> {
        if let Some(id) = self.ids.get(&subject) {
            return Ok(*id);
        }
        let (path, doing) = if self.config.only_looks_up { ("", "retrieving") } else { ("/versions", "registering") };
        let request = HttpRequest::new("POST", &format!("/subjects/{}{path}", percent_encoded(&subject)));
        let request = request.with_json(&Json::object([("schema", schema.text().into())]));
        let why = self.ask(Question::IdIn(subject), request, ctx);
        Err(why.map(|why| format!("Error {doing} Avro schema: {why}")))
    }

    /// A record as it goes into a topic. A workload's record, which has a number, gets made-up values of its schemas.
    pub(super) fn serialize(
        &mut self,
        topic: &str,
        record: &Record,
        made_up: Option<u64>,
        ctx: &mut Ctx<'_>,
    ) -> Result<Record, Coded> {
        // Not even a tombstone passes a record that waits.
        if self.call.is_some() {
            return Err(Coded::Waits);
        }
        self.convert(record, &mut |codec, part, bytes| {
            let (schema, id) = match (codec.own[part].clone(), &codec.config.parts[part]) {
                (Some(schema), _) => (schema, None),
                (None, &Some(Source::Id(id))) => (codec.schema(id, ctx)?, Some(id)),
                _ => return Err(Some("no schema is given".into())),
            };
            let text = String::from_utf8_lossy(bytes);
            let value = made_up.map_or_else(|| Json::parse(&text), |number| Ok(schema.sample(number)));
            let wrong = |why| format!("Error deserializing json {text} to Avro of schema {}: {why}", schema.name());
            let value = value.and_then(|value| schema.encode(&value)).map_err(wrong)?;
            let id = id.map_or_else(|| codec.id(format!("{topic}-{}", PARTS[part]), &schema, ctx), Ok)?;
            Ok(framed(id, &value))
        })
    }

    /// A record as the application gets it. A consumer with a schema of its own must be able to read the writer's.
    pub(super) fn deserialize(&mut self, record: &Record, ctx: &mut Ctx<'_>) -> Result<Record, Coded> {
        self.convert(record, &mut |codec, part, bytes| {
            let (id, value) = unframed(bytes).ok_or_else(|| "Unknown magic byte!".to_owned())?;
            let writer = codec.schema(id, ctx)?;
            let reader = match codec.config.parts[part] {
                Some(Source::Id(id)) => Some(codec.schema(id, ctx)?),
                _ => codec.own[part].clone(),
            };
            let wrong = |why: String| format!("Error deserializing Avro message for id {id}: {why}");
            if let Some(reason) = reader.and_then(|reader| reader.cannot_read(&writer).into_iter().next()) {
                return Err(Some(wrong(reason.to_string())));
            }
            Ok(writer.decode(value, Unions::Named).map_err(wrong)?.0.to_string().into())
        })
    }

    /// A record with each part changed that is in Avro and not null.
    fn convert(&mut self, record: &Record, change: &mut Change<'_>) -> Result<Record, Coded> {
        let mut record = record.clone();
        for (part, bytes) in [&mut record.key, &mut record.value].into_iter().enumerate() {
            if let Some(bytes) = bytes.as_mut().filter(|_| self.config.parts[part].is_some()) {
                let stopped = |why: Stopped| why.map_or(Coded::Waits, |why| Coded::Failed(PARTS[part], why));
                *bytes = change(self, part, bytes).map_err(stopped)?;
            }
        }
        Ok(record)
    }
}

/// What makes other bytes of a record's key (0) or value (1).
type Change<'a> = dyn FnMut(&mut Codec, usize, &[u8]) -> Result<Bytes, Stopped> + 'a;

/// Java's words for it.
fn unanswered(error: HttpError) -> String {
    match error {
        HttpError::Refused => "Connection refused",
        HttpError::Closed => "Unexpected end of file from server",
        HttpError::TimedOut => "Read timed out",
    }
    .to_owned()
}
