//! Faults that wait for a client's next request: `drop next`, `delay next`, and `fail next`.
//!
//! A fault fires when a matching request or its response is sent. The trace shows that as a second `Commanded` event,
//! whose cause is the command, and whose line names the client.

use super::host::Node;
use super::net::Side;
use super::world::World;
use super::{Annotation, TraceKind};
use crate::base::syntax::source::quoted;
use crate::base::{ConnId, EventId, HostId, SimDuration};
use crate::broker::with_session_partitions;
use crate::sim::CommandLine;
use crate::wire::failures::{complete_metadata, failed_response, is_partition_metadata_error};
use crate::wire::messages::{ApiVersionsRequest, MetadataRequest};
use crate::wire::{ApiKey, ErrorCode, Message, Request, RequestKind, Response, ResponseKind, api_name, subjects};
use std::fmt;
use std::sync::Arc;

/// The `client.id` with which the gateway writes a test's input. A fault only matches it by name.
pub const HELPER_CLIENT_ID: &str = "terrarium";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestFault {
    pub action: RequestAction,
    pub api: ApiKey,
    /// Whether the broker handles the request, and the fault hits its response.
    pub on_response: bool,
    pub client: Option<String>,
    pub topic: Option<String>,
    pub group: Option<String>,
    /// How many more times it fires.
    pub times: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestAction {
    /// Withholds the message, and every later one in the same direction on its connection.
    Drop,
    Delay(SimDuration),
    Fail(ErrorCode),
}

/// Formats the fault as a command.
impl fmt::Display for RequestFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let api = api_name(self.api);
        match self.action {
            RequestAction::Drop => write!(f, "drop next {api}")?,
            RequestAction::Delay(duration) => write!(f, "delay next {api} {duration}")?,
            RequestAction::Fail(error) => write!(f, "fail next {api} {error}")?,
        }
        if self.on_response {
            f.write_str(" --response")?;
        }
        for (flag, value) in [("client", &self.client), ("topic", &self.topic), ("group", &self.group)] {
            if let Some(value) = value {
                write!(f, " --{flag} {}", quoted(value))?;
            }
        }
        if self.times > 1 { write!(f, " --times {}", self.times) } else { Ok(()) }
    }
}

/// A world's request faults.
#[derive(Clone, Debug, Default)]
pub(super) struct RequestFaults {
    /// The faults that can still fire, oldest first, each with its command's event.
    pending: Vec<(EventId, RequestFault)>,
    /// The commands that have never fired.
    unfired: Vec<(EventId, Arc<str>)>,
}

impl RequestFaults {
    /// Keeps the pending faults from firing. Those that never did are still reported.
    pub(super) fn cancel(&mut self) {
        self.pending.clear();
    }
}

/// What request faults are doing to one connection.
#[derive(Clone, Debug, Default)]
pub(super) struct ConnectionFaults {
    /// The side that receives no messages that were sent after this event.
    withheld: Option<(Side, EventId)>,
    /// The requests that a fault may hit when the broker responds.
    watched: Vec<Arc<Request>>,
    /// The failed requests in flight, by the event that sent each one, and what the broker gets in their place.
    replaced: Vec<(EventId, Arc<Request>)>,
    /// The error responses that are waiting for their turn.
    failures: Vec<Response>,
}

impl ConnectionFaults {
    /// Returns whether a dropped message has stalled the connection.
    pub(super) fn is_withholding(&self) -> bool {
        self.withheld.is_some()
    }

    /// Returns the message that a side really receives, if any.
    pub(super) fn deliver(&mut self, side: Side, sent: EventId, message: Message) -> Option<Message> {
        if self.withheld.is_some_and(|(to, since)| to == side && sent > since) {
            return None;
        }
        let replacement = remove_first(&mut self.replaced, |(id, _)| *id == sent);
        Some(replacement.map_or(message, |(_, request)| Message::Request(request)))
    }
}

/// Returns the commands whose faults have never fired.
pub fn unfired_faults(world: &World) -> Vec<String> {
    world.request_faults.unfired.iter().map(|(_, line)| line.to_string()).collect()
}

/// Returns the warning for one of [`unfired_faults`].
pub fn unfired_warning(command: &str) -> String {
    format!("warning: `{command}` never fired, because no request matched it")
}

impl World {
    pub(crate) fn add_request_fault(&mut self, line: &CommandLine, fault: RequestFault) {
        let command = self.record_command(line);
        self.keep_action();
        self.request_faults.pending.push((command, fault));
        self.request_faults.unfired.push((command, line.text.clone()));
    }

    pub(crate) fn pending_faults(&self) -> impl Iterator<Item = &RequestFault> {
        self.request_faults.pending.iter().map(|(_, fault)| fault)
    }

    /// Returns the `client.id` and the broker of each external connection that a `drop next` has stalled.
    pub(crate) fn stalled_connections(&self) -> impl Iterator<Item = (&str, HostId)> {
        self.connections.iter().filter_map(|(_, connection)| {
            let is_stalled = connection.faults.as_ref()?.withheld.is_some() && connection.is_open(Side::Client);
            let ends = (connection.real.as_ref()?.client_id.as_deref()?, connection.server?);
            (is_stalled && Some(connection.client) == self.outside).then_some(ends)
        })
    }

    /// Applies the faults to a message that is about to be sent. Returns how long it's delayed.
    pub(super) fn apply_request_faults(&mut self, conn: ConnId, message: &mut Message) -> Option<SimDuration> {
        let connection = self.connections.get(conn)?;
        let server = connection.server?;
        if let Message::Response(response) = message {
            let id = response.correlation_id;
            let faults = self.connections.get_mut(conn)?.faults.as_mut()?;
            let watched = remove_first(&mut faults.watched, |it| it.correlation_id == id);
            let delay = watched.and_then(|request| self.fire_request_fault(conn, server, &request, Side::Client));
            if let Some(failure) =
                remove_first(&mut self.connection_faults_mut(conn).failures, |it| it.correlation_id == id)
            {
                *response = Arc::new(with_brokers(failure, response));
            }
            return delay;
        }
        let (api, _) = subjects::api_and_client(message)?;
        let is_from_node = matches!(self.host(connection.client).node, Node::Server(_));
        if is_from_node || self.pending_faults().all(|fault| fault.api as i16 != api) {
            return None;
        }
        let mut request = match message {
            Message::Request(request) => request.clone(),
            Message::Frame(frame) => Arc::new(Request::decode(frame).ok()?),
            _ => return None,
        };
        if let (RequestKind::Fetch(body), Some(broker)) = (&request.body, self.broker_on(server)) {
            Arc::make_mut(&mut request).body = RequestKind::Fetch(with_session_partitions(broker, body));
        }
        if has_response(&request) {
            self.connection_faults_mut(conn).watched.push(request.clone());
        }
        self.fire_request_fault(conn, server, &request, Side::Server)
    }

    /// Fires the oldest matching fault on a request, or on its response if the message goes `to` the client.
    fn fire_request_fault(&mut self, conn: ConnId, server: HostId, request: &Request, to: Side) -> Option<SimDuration> {
        if self.connection_faults_mut(conn).withheld.is_some() {
            return None;
        }
        let is_match = |fault: &RequestFault| {
            fault.on_response == (to == Side::Client) && self.fault_matches(fault, request, server)
        };
        let index = self.pending_faults().position(is_match)?;
        let (command, client) = (self.request_faults.pending[index].0, self.connections.get(conn)?.client);
        self.blame_request_fault(command, client, conn);
        let (action, event) = self.record_firing(index, request);
        let sent = EventId(self.event_count());
        let faults = self.connection_faults_mut(conn);
        // A request gets at most one fault.
        faults.watched.retain(|it| it.correlation_id != request.correlation_id);
        match action {
            RequestAction::Delay(duration) => return Some(duration),
            RequestAction::Drop => faults.withheld = Some((to, event)),
            RequestAction::Fail(error) => {
                let Request { api, version, correlation_id, .. } = *request;
                let body = failed_response(request, error).expect("a fault only matches a request that it can fail");
                faults.failures.push(Response { api, version, correlation_id, body });
                // Only the broker knows which partitions there are to fail.
                let needs_partitions = api == ApiKey::Metadata && is_partition_metadata_error(error);
                if to == Side::Server && !needs_partitions {
                    faults.replaced.push((sent, Arc::new(placeholder_request(request))));
                }
            }
        }
        None
    }

    fn fault_matches(&self, fault: &RequestFault, request: &Request, server: HostId) -> bool {
        let client = request.client_id.as_str();
        let has_topic = |wanted: &str| {
            let by_id = |id| self.resolve_topic(server, wanted, id).is_some_and(|(_, resolved_id)| resolved_id == id);
            subjects::topics(&request.body).into_iter().flatten().any(|(name, id)| name == wanted || by_id(id))
        };
        let has_group = |wanted: &str| subjects::groups(&request.body).is_some_and(|groups| groups.contains(&wanted));
        fault.api == request.api
            && fault.client.as_ref().map_or(client != HELPER_CLIENT_ID, |wanted| wanted == client)
            && fault.topic.as_deref().is_none_or(has_topic)
            && fault.group.as_deref().is_none_or(has_group)
            && match fault.action {
                RequestAction::Fail(error) => has_response(request) && failed_response(request, error).is_some(),
                RequestAction::Drop | RequestAction::Delay(_) => true,
            }
    }

    fn record_firing(&mut self, index: usize, request: &Request) -> (RequestAction, EventId) {
        let RequestFaults { pending, unfired } = &mut self.request_faults;
        let (command, fault) = pending[index].clone();
        pending[index].1.times -= 1;
        pending.retain(|(_, fault)| fault.times > 0);
        unfired.retain(|(other, _)| *other != command);
        let client = Some(request.client_id.replace(char::is_control, " ")).filter(|id| !id.is_empty());
        let fired = RequestFault { client, times: 1, ..fault };
        let (line, now) = (fired.to_string(), self.now());
        self.meter.on_command(&line);
        self.meter.markers.add(now, Some(now));

        let action = fired.action;
        let event = self.emit(None, Some(command), TraceKind::Commanded { line });
        self.annotations.add(event, Annotation::Command(std::sync::Arc::new(fired)));
        (action, event)
    }

    fn connection_faults_mut(&mut self, conn: ConnId) -> &mut ConnectionFaults {
        self.connections.get_mut(conn).expect("the connection exists").faults.get_or_insert_default()
    }
}

fn has_response(request: &Request) -> bool {
    !matches!(&request.body, RequestKind::Produce(body) if body.acks == 0)
}

/// Returns a request without effects, which takes a failed one's turn at the broker. That keeps the responses in order.
fn placeholder_request(failed: &Request) -> Request {
    let (api, version, body) = match failed.api {
        ApiKey::Metadata => (failed.api, failed.version, RequestKind::Metadata(MetadataRequest::default())),
        _ => (ApiKey::ApiVersions, 0, RequestKind::ApiVersions(ApiVersionsRequest::default())),
    };
    Request { api, version, correlation_id: failed.correlation_id, client_id: failed.client_id.clone(), body }
}

/// Completes a failed Metadata response, which still lists the brokers.
fn with_brokers(mut failure: Response, actual: &Response) -> Response {
    if let (ResponseKind::Metadata(failed), ResponseKind::Metadata(actual)) = (&mut failure.body, &actual.body) {
        complete_metadata(failed, actual);
    }
    failure
}

fn remove_first<T>(items: &mut Vec<T>, is_wanted: impl Fn(&T) -> bool) -> Option<T> {
    items.iter().position(is_wanted).map(|index| items.remove(index))
}
