//! The server side of connections (Kafka's `SocketServer`).
//!
//! Requests on a connection are handled strictly one at a time. While one is being handled, the connection is muted and
//! later requests are queued. A throttled connection stays muted for a while after the response.

use crate::base::{ConnId, Endpoint, OrdMap, SimTime, SortedMap};
use crate::machine::{Ctx, Fact};
use crate::wire::acl::Caller;
use crate::wire::messages::JoinGroupResponse;
use crate::wire::{
    ApiKey, ApiRange, ErrorCode, FrameError, MAX_STRING_BYTES, Message, Request, RequestKind, Response, ResponseKind,
    StrBytes, api_versions_refusal,
};
use bytes::Bytes;
use std::collections::VecDeque;
use std::sync::Arc;

/// Identifies a request that is waiting for its response.
#[derive(Clone, Debug)]
pub struct Pending {
    pub conn: ConnId,
    pub api: ApiKey,
    pub version: i16,
    pub correlation_id: i32,
    /// Set if a broker forwarded the request in an Envelope. The response must go back in an Envelope too.
    pub envelope: Option<Enveloped>,
}

/// The header of the Envelope that carried a request (KIP-590).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Enveloped {
    pub version: i16,
    pub correlation_id: i32,
}

impl Pending {
    /// Creates the handle for responding to a `request` that arrived on `conn`.
    pub fn new(conn: ConnId, request: &Request) -> Self {
        let (api, version, correlation_id) = (request.api, request.version, request.correlation_id);
        Self { conn, api, version, correlation_id, envelope: None }
    }

    /// Builds the response with this body.
    pub fn response(&self, body: ResponseKind) -> Response {
        Response { api: self.api, version: self.version, correlation_id: self.correlation_id, body }
    }
}

#[derive(Clone, Debug)]
pub struct SocketServer {
    listener: Endpoint,
    apis: &'static [ApiRange],
    connections: OrdMap<ConnId, Connection>,
    /// The connections that are muted until a given time.
    muted: SortedMap<ConnId, (SimTime, AfterMute)>,
}

#[derive(Clone, Debug)]
struct Connection {
    /// The request being handled. Later messages wait in `backlog`.
    current_request: Option<Arc<Request>>,
    backlog: VecDeque<Message>,
    /// The authenticated user, if any.
    user: Option<Arc<Caller>>,
    /// Whether the client closed the connection while it was throttled. Queued requests are still read, until sending a
    /// response reveals that it's closed.
    is_closed: bool,
}

/// What to do with a held connection when its time is up.
#[derive(Clone, Debug)]
enum AfterMute {
    ResumeReading,
    Close { response: Option<Arc<Response>>, reason: String },
}

/// The connection was closed because it received something that isn't a valid request.
#[derive(Clone, Copy, Debug)]
pub struct HungUp;

impl SocketServer {
    /// Creates a listener that serves these APIs.
    pub fn new(listener: Endpoint, apis: &'static [ApiRange]) -> Self {
        Self { listener, apis, connections: OrdMap::new(), muted: SortedMap::new() }
    }

    pub fn listener(&self) -> &Endpoint {
        &self.listener
    }

    pub fn apis(&self) -> &'static [ApiRange] {
        self.apis
    }

    pub fn connection_count(&self) -> usize {
        self.connections.len()
    }

    /// Returns whether `conn` belongs to this listener.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.connections.contains_key(&conn)
    }

    /// Returns the caller on a connection, which is anonymous unless it has authenticated.
    pub fn caller(&self, conn: ConnId) -> Caller {
        self.user(conn).cloned().unwrap_or(Caller::ANONYMOUS)
    }

    /// Returns the authenticated user on a connection, if any.
    pub fn user(&self, conn: ConnId) -> Option<&Caller> {
        self.connections.get(&conn)?.user.as_deref()
    }

    /// Records that `user` has authenticated on a connection.
    pub fn log_in(&mut self, conn: ConnId, user: &str) {
        if let Some(connection) = self.connections.get_mut(&conn) {
            let principal = StrBytes::from_string(format!("User:{user}"));
            connection.user = Some(Arc::new(Caller { principal, ..Caller::ANONYMOUS }));
        }
    }

    /// Returns the request being handled on a connection.
    pub fn request(&self, conn: ConnId) -> Option<&Request> {
        self.connections.get(&conn)?.current_request.as_deref()
    }

    fn unmuted(&self, conn: ConnId) -> Option<&Connection> {
        self.connections
            .get(&conn)
            .filter(|connection| connection.current_request.is_none() && !self.muted.contains_key(&conn))
    }

    /// Returns whether a connection is open, unmuted, and has no backlog, so that Kafka would read from its socket.
    pub fn would_read(&self, conn: ConnId) -> bool {
        self.unmuted(conn).is_some_and(|connection| connection.backlog.is_empty())
    }

    /// Returns a connection's next message, unless the connection is muted.
    pub fn peek(&self, conn: ConnId) -> Option<&Message> {
        self.unmuted(conn)?.backlog.front()
    }

    /// Takes the next message without decoding it, if it's a raw frame from outside the simulation.
    pub fn next_frame(&mut self, conn: ConnId) -> Option<Bytes> {
        let Message::Frame(frame) = self.peek(conn)?.clone() else { return None };
        self.connections.get_mut(&conn)?.backlog.pop_front();
        Some(frame)
    }

    /// Registers a new connection.
    pub fn accept(&mut self, conn: ConnId) {
        let backlog = VecDeque::with_capacity(1);
        self.connections.insert(conn, Connection { current_request: None, backlog, user: None, is_closed: false });
    }

    /// Handles the peer closing a connection.
    pub fn disconnected(&mut self, conn: ConnId) {
        match (self.connections.get_mut(&conn), self.muted.get(&conn)) {
            (Some(connection), Some((_, AfterMute::ResumeReading))) if !connection.backlog.is_empty() => {
                connection.is_closed = true
            }
            _ => self.remove(conn),
        }
    }

    fn remove(&mut self, conn: ConnId) {
        self.connections.remove(&conn);
        self.muted.remove(&conn);
    }

    /// Queues an incoming message.
    pub fn receive(&mut self, conn: ConnId, message: Message) {
        if let Some(connection) = self.connections.get_mut(&conn) {
            connection.backlog.push_back(message);
        }
    }

    /// Takes a connection's next request and mutes the connection. Returns `None` if it's already muted or has no
    /// request.
    ///
    /// # Errors
    /// Returns [`HungUp`] if the message isn't a valid request. As in Kafka, this closes the connection.
    pub fn next(&mut self, conn: ConnId, ctx: &mut Ctx<'_>) -> Result<Option<Arc<Request>>, HungUp> {
        loop {
            if self.peek(conn).is_none() {
                return Ok(None);
            }
            let connection = self.connections.get_mut(&conn).expect("`peek` found the connection");
            let message = connection.backlog.pop_front().expect("the backlog is not empty");
            let decoded = match message {
                Message::Request(request) => Ok(request),
                Message::Frame(frame) => Request::decode_for(&frame, self.apis).map(Arc::new),
                Message::Control(request) => Err(FrameError::UnknownApi(request.api())),
                Message::HttpRequest(_) | Message::HttpResponse(_) => {
                    self.hang_up(conn, "HTTP where Kafka's protocol belongs".into(), ctx);
                    return Err(HungUp);
                }
                Message::ZooKeeper(_) => {
                    self.hang_up(conn, "ZooKeeper's protocol where Kafka's belongs".into(), ctx);
                    return Err(HungUp);
                }
                Message::Response(_) => {
                    self.hang_up(conn, "a response where requests belong".into(), ctx);
                    return Err(HungUp);
                }
            };
            match decoded.and_then(|request| Self::validate_request(self.apis, request)) {
                Ok(request) => return Ok(Some(connection.current_request.insert(request).clone())),
                Err(FrameError::ApiVersionsVersion(correlation_id)) => {
                    let response = api_versions_refusal(correlation_id, self.apis);
                    ctx.send(conn, Message::Response(Arc::new(response)));
                    self.unmute(conn);
                }
                Err(error) => {
                    self.hang_up(conn, error.to_string(), ctx);
                    return Err(HungUp);
                }
            }
        }
    }

    /// Applies the checks of [`Request::decode_for`] to a request that didn't arrive as bytes.
    fn validate_request(apis: &[ApiRange], request: Arc<Request>) -> Result<Arc<Request>, FrameError> {
        let range = crate::wire::range_in(apis, request.api).ok_or(FrameError::UnknownApi(request.api as i16))?;
        match (range.min..=range.max).contains(&request.version) {
            true if request.client_id.len() > MAX_STRING_BYTES
                || (may_have_long_strings(request.api) && !request.body.fits(request.version)) =>
            {
                Err(FrameError::Malformed("a string is longer than 32,767 bytes".into()))
            }
            true => Ok(request),
            false if request.api == ApiKey::ApiVersions => Err(FrameError::ApiVersionsVersion(request.correlation_id)),
            false => Err(FrameError::UnsupportedVersion(request.api as i16, request.version)),
        }
    }

    /// Sends the response to a request and unmutes the connection.
    ///
    /// A response can be too long to serialize, for example when an error message quotes a very long name. Kafka sends
    /// UNKNOWN_SERVER_ERROR instead. We do that for forwarded requests and JoinGroup, and close the connection otherwise.
    pub fn respond(&mut self, pending: &Pending, body: ResponseKind, ctx: &mut Ctx<'_>) {
        let response = match pending.envelope {
            Some(envelope) => super::envelope::wrap(envelope, pending.response(body)),
            None if !may_have_long_strings(pending.api) || body.fits(pending.version) => pending.response(body),
            None if pending.api == ApiKey::JoinGroup => {
                let failed = JoinGroupResponse::default().with_error_code(ErrorCode::UNKNOWN_SERVER_ERROR.0);
                pending.response(failed.with_protocol_name((pending.version < 7).then(StrBytes::default)).into())
            }
            None => {
                return self.hang_up(pending.conn, "the response has a string longer than 32,767 bytes".into(), ctx);
            }
        };
        ctx.send(pending.conn, Message::Response(Arc::new(response)));
        match self.connections.get_mut(&pending.conn) {
            Some(connection) if !connection.is_closed => connection.current_request = None,
            _ => self.remove(pending.conn),
        }
    }

    /// Mutes a connection until the given time.
    pub fn throttle(&mut self, conn: ConnId, until: SimTime) {
        self.muted.insert(conn, (until, AfterMute::ResumeReading));
    }

    /// Stops reading from a connection. At time `at`, sends the final response, if any, and closes the connection.
    pub fn hang_up_at(&mut self, conn: ConnId, at: SimTime, response: Option<Response>, reason: String) {
        self.muted.insert(conn, (at, AfterMute::Close { response: response.map(Arc::new), reason }));
    }

    /// Returns when the next connection is due to be [released](Self::release).
    pub fn next_deadline(&self) -> Option<SimTime> {
        self.muted.values().map(|(until, _)| *until).min()
    }

    /// Releases one held connection whose time is up, if there is one.
    pub fn release(&mut self, ctx: &mut Ctx<'_>) -> Option<ConnId> {
        let conn = *self.muted.iter().find(|(_, (until, _))| *until <= ctx.now())?.0;
        if let (_, AfterMute::Close { response, reason }) = self.muted.remove(&conn)? {
            if let Some(response) = response {
                ctx.send(conn, Message::Response(response));
            }
            self.hang_up(conn, reason, ctx);
        }
        Some(conn)
    }

    /// Unmutes a connection after a request that gets no response.
    pub fn unmute(&mut self, conn: ConnId) {
        match self.connections.get_mut(&conn) {
            Some(connection) if !(connection.is_closed && connection.backlog.is_empty()) => {
                connection.current_request = None
            }
            _ => self.remove(conn),
        }
    }

    /// Closes a connection, as Kafka does when it can't handle a request. Other connections are unaffected.
    pub fn hang_up(&mut self, conn: ConnId, reason: String, ctx: &mut Ctx<'_>) {
        ctx.fact(Fact::FrameRefused { conn, reason });
        ctx.close(conn);
        self.remove(conn);
    }
}

/// Skips the length check on the two busiest APIs. They only carry names that have already been checked.
fn may_have_long_strings(api: ApiKey) -> bool {
    !matches!(api, ApiKey::Produce | ApiKey::Fetch)
}

/// Builds Kafka's error message for a request that is missing a cluster permission. It includes the request's
/// `toString` output, with the connection and listener. Clients receive this text but never parse it.
pub fn unauthorized_message(conn: ConnId, listener: &Endpoint, name: &str, operation: &str) -> String {
    let protocol = if name == "CONTROLLER" { "PLAINTEXT" } else { name };
    let client = Caller::ANONYMOUS.host;
    let id = format!("{listener}-{}:{}-0-{}", &*client, 32_768 + conn.0 % 28_232, conn.0);
    format!(
        "Request Request(processor=0, connectionId={id}, session=org.apache.kafka.network.Session@{:x}, \
         listenerName=ListenerName({name}), securityProtocol={protocol}, buffer=null, envelope=None) needs {operation} \
         permission.",
        conn.0
    )
}

/// Returns whether a broker forwards this request unchanged to the active controller (`Forwardable`).
pub fn is_forwarded(body: &RequestKind) -> bool {
    matches!(
        body,
        RequestKind::CreateTopics(_)
            | RequestKind::DeleteTopics(_)
            | RequestKind::CreatePartitions(_)
            | RequestKind::ElectLeaders(_)
            | RequestKind::AlterConfigs(_)
            | RequestKind::IncrementalAlterConfigs(_)
            | RequestKind::AlterPartitionReassignments(_)
            | RequestKind::ListPartitionReassignments(_)
            | RequestKind::DescribeQuorum(_)
            | RequestKind::UnregisterBroker(_)
            | RequestKind::UpdateFeatures(_)
            | RequestKind::CreateAcls(_)
            | RequestKind::DeleteAcls(_)
            | RequestKind::AlterClientQuotas(_)
            | RequestKind::AlterUserScramCredentials(_)
            | RequestKind::AddRaftVoter(_)
            | RequestKind::RemoveRaftVoter(_)
    )
}
