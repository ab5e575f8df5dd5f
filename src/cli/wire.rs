//! `--wire`: writes every protocol message as JSON Lines, one message per line.
//!
//! Every line has `t` (seconds since the start), `conn`, `from` and `to` (a node ID or `client`), and `kind`
//! (`request`, `response`, or `close`). Messages also have `size` (bytes, including the length prefix), `api`, `v`,
//! `corr`, `client` (the client ID), and `body`, which uses Kafka's field names. Record batches are summarized by their
//! headers, and group subscriptions and assignments are decoded.

use crate::base::{ConnId, HostId, TopicPartition};
use crate::sim::{TraceEvent, TraceKind, World};
use crate::wire::consumer_protocol::{Assignment, Subscription};
use crate::wire::inspect::{self, Field, Value as Inspected};
use crate::wire::{Message, Request, api_key_name, records};
use bytes::Bytes;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The per-connection state needed to format messages.
#[derive(Default)]
pub(super) struct WireLog {
    /// Each connection's client and server.
    endpoints: BTreeMap<ConnId, (HostId, HostId)>,
    /// The client ID in each connection's requests.
    client_ids: BTreeMap<ConnId, String>,
}

impl WireLog {
    /// Converts an event to JSON, if it is a message or a disconnect.
    pub(super) fn event_json(&mut self, world: &World, event: &TraceEvent) -> Option<Value> {
        let t = event.at.as_secs_f64();
        match &event.kind {
            TraceKind::Connecting { conn, to: Some(to) } => {
                self.endpoints.insert(*conn, (event.host?, *to));
                None
            }
            TraceKind::Disconnected { conn } => {
                let from = event.host?;
                let (client, server) = *self.endpoints.get(conn)?;
                let to = if from == client { server } else { client };
                let (from, to) = (node_label(world, from), node_label(world, to));
                Some(json!({ "t": t, "conn": conn.0, "from": from, "to": to, "kind": "close" }))
            }
            TraceKind::Sent { packet, message } => {
                let mut line = Map::new();
                line.insert("t".into(), t.into());
                line.insert("conn".into(), packet.conn.0.into());
                line.insert("from".into(), node_label(world, packet.from).into());
                line.insert("to".into(), node_label(world, packet.to).into());
                self.add_message_fields(packet.conn, message, &mut line);
                Some(Value::Object(line))
            }
            _ => None,
        }
    }

    fn add_message_fields(&mut self, conn: ConnId, message: &Message, line: &mut Map<String, Value>) {
        let request = |frame: &Bytes| Some((Request::decode(frame).ok()?, inspect::request(frame)));
        let (kind, frame, api, version, correlation_id, fields) = match message {
            Message::Request(request) => {
                self.client_ids.insert(conn, request.client_id.to_string());
                let frame = request.frame().slice(4..);
                let fields = inspect::request(&frame);
                ("request", frame, request.api as i16, request.version, request.correlation_id, fields)
            }
            Message::Response(response) => {
                let frame = response.frame().slice(4..);
                let fields = inspect::response(&frame, response.api, response.version);
                ("response", frame, response.api as i16, response.version, response.correlation_id, fields)
            }
            Message::Control(control) => {
                self.client_ids.insert(conn, control.asker.to_string());
                let frame = control.frame().slice(4..);
                let (kind, fields) =
                    (if control.is_response() { "response" } else { "request" }, inspect::control(&frame, control));
                (kind, frame, control.api(), control.version(), control.correlation_id, fields)
            }
            Message::HttpRequest(_) | Message::HttpResponse(_) => {
                line.insert("kind".into(), "http".into());
                line.insert("size".into(), message.size().into());
                line.insert("text".into(), String::from_utf8_lossy(&message.frame()).into());
                return;
            }
            Message::ZooKeeper(zookeeper) => {
                line.insert("kind".into(), "zookeeper".into());
                line.insert("size".into(), message.size().into());
                line.insert("text".into(), zookeeper.summary().into());
                return;
            }
            Message::Frame(frame) => {
                // Raw bytes from an external client, which may or may not parse as a request.
                let Some((request, fields)) = request(frame) else {
                    line.insert("kind".into(), "frame".into());
                    line.insert("size".into(), (frame.len() + 4).into());
                    return;
                };
                self.client_ids.insert(conn, request.client_id.to_string());
                ("request", frame.clone(), request.api as i16, request.version, request.correlation_id, fields)
            }
        };
        let (_, body) = fields.expect("a decoded frame matches Kafka's schemas");
        line.insert("kind".into(), kind.into());
        line.insert("size".into(), (frame.len() + 4).into());
        line.insert("api".into(), api_key_name(api).into());
        line.insert("v".into(), version.into());
        line.insert("corr".into(), correlation_id.into());
        line.insert("client".into(), self.client_ids.get(&conn).cloned().unwrap_or_default().into());
        line.insert("body".into(), fields_json(&body, &frame));
    }
}

/// Returns a broker's or controller's ID, or `client` for any other host.
fn node_label(world: &World, host: HostId) -> String {
    world.servers().find(|(id, _)| *id == host).map_or("client".into(), |(_, server)| server.id().to_string())
}

fn fields_json(fields: &[Field], frame: &Bytes) -> Value {
    let entry = |field: &Field| {
        let group_data = match &field.value {
            Inspected::Bytes(range) => member_data(field.name, frame.slice(range.clone())),
            _ => None,
        };
        (field.name.to_string(), group_data.unwrap_or_else(|| value_json(&field.value, frame)))
    };
    fields.iter().map(entry).collect()
}

/// Decodes a consumer group subscription or assignment. Returns `None` if it doesn't parse.
fn member_data(field: &str, bytes: Bytes) -> Option<Value> {
    let names = |partitions: &[TopicPartition]| partitions.iter().map(TopicPartition::to_string).collect::<Vec<_>>();
    match field {
        "Metadata" if bytes.len() > 2 => {
            let subscription = Subscription::decode(&bytes).ok()?;
            let topics: Vec<&str> = subscription.topics.iter().map(|topic| &**topic).collect();
            let (owned, generation) = (names(&subscription.owned_partitions), subscription.generation_id);
            Some(json!({"topics": topics, "owned": owned, "generation": generation}))
        }
        "Assignment" if bytes.len() > 2 => Some(json!(names(&Assignment::decode(&bytes).ok()?.partitions))),
        _ => None,
    }
}

fn value_json(inspected: &Inspected, frame: &Bytes) -> Value {
    match inspected {
        Inspected::Null => Value::Null,
        Inspected::Bool(value) => (*value).into(),
        Inspected::Int(value) => (*value).into(),
        Inspected::Float(value) => (*value).into(),
        Inspected::Text(text) => text.as_str().into(),
        Inspected::Uuid(id) => id.to_string().into(),
        Inspected::Bytes(range) => format!("<{} bytes>", range.len()).into(),
        Inspected::Records(range) => batches_json(frame.slice(range.clone())),
        Inspected::Array(elements) => elements.iter().map(|element| value_json(&element.value, frame)).collect(),
        Inspected::Struct(fields) => fields_json(fields, frame),
    }
}

fn batches_json(bytes: Bytes) -> Value {
    let batch = |(header, _): &(records::BatchHeader, Bytes)| {
        json!({
            "base": header.base_offset,
            "count": header.record_count,
            "epoch": header.leader_epoch,
            "attrs": header.attributes,
            "pid": header.producer_id,
            "pepoch": header.producer_epoch,
            "seq": header.base_sequence,
            "bytes": header.size,
        })
    };
    records::split(bytes).unwrap_or_default().iter().map(batch).collect()
}
