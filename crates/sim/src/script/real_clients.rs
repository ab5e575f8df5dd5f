//! Evaluates the functions that accept the `client.id` of one of the gateway's clients.

use super::ast::Node;
use super::evaluate::no_such;
use super::expression::{Query, Value};
use crate::sim::World;

/// How many IDs an error lists.
const MAX_LISTED_IDS: usize = 20;

/// Returns a query's value if it's about a real client, and brokers can see it. A simulated client's name comes first.
pub(super) fn value(query: &Query, world: &World) -> Option<Value> {
    let real =
        |id: &str| world.external_client(id).filter(|_| world.producer(id).is_none() && world.consumer(id).is_none());
    Some(match query {
        Query::Acked(id) => Value::Number(real(id)?.acked as i64),
        Query::ProducerId(id) => real(id)?.producer.map_or(Value::None, |(id, _)| Value::Number(id)),
        Query::ProducerEpoch(id) => real(id)?.producer.map_or(Value::None, |(_, epoch)| Value::Number(epoch.into())),
        Query::Requests(api, Some(id)) => {
            Value::Number(real(id)?.requests.get(&(*api as i16)).map_or(0, |n| *n as i64))
        }
        Query::Assigned(id) if real(id).is_some() => {
            Value::Set(world.assigned_to(id).iter().map(|tp| Value::Name(tp.to_string())).collect())
        }
        Query::NodeState(node) => match &**node {
            Node::Producer(id) | Node::Consumer(id) if real(id).is_some() => {
                Value::Name(world.external_client_state(id).into())
            }
            _ => return None,
        },
        _ => return None,
    })
}

/// Like [`no_such`], but at a gateway it lists the real clients too.
pub(super) fn no_such_client(world: &World, kind: &str, name: &str, simulated: &[String]) -> String {
    if world.external_host().is_none() {
        return no_such(kind, name, simulated);
    }
    if world.producers().any(|(_, producer)| producer.name() == name) {
        return format!("there is no {kind} {name}: it's a simulated producer, so use `producer {name}`");
    }
    let real = world.external_clients().map(|(id, _)| id).take(MAX_LISTED_IDS);
    let known: Vec<&str> = simulated.iter().map(String::as_str).chain(real).collect();
    let known = if known.is_empty() { "none".into() } else { known.join(", ") };
    format!(
        "there is no {kind} {name} (known clients: {known}). A real client's `client.id` is known after its first \
         request, and `outside` means all real clients"
    )
}
