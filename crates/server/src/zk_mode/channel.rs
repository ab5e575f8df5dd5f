//! A connection for requests between the controller and a broker (Kafka's `RequestSendThread`).
//!
//! Only one request is in flight at a time, so requests arrive in order. A failed request is retried every 100 ms until
//! the owner closes the channel.

use crate::base::{ConnId, Endpoint, SimDuration, SimTime};
use crate::machine::{Ctx, Input};
use crate::wire::Message;
use crate::wire::controller_requests::{ControlBody, ControlMessage};
use std::collections::VecDeque;
use std::sync::Arc;

const RETRY_BACKOFF: SimDuration = SimDuration::from_millis(100);
/// The timeout for connecting and for each response (the default of `controller.socket.timeout.ms`).
const SOCKET_TIMEOUT: SimDuration = SimDuration::from_secs(30);

#[derive(Clone, Copy, Debug)]
enum ConnectionState {
    Disconnected { not_before: SimTime },
    Connecting { conn: ConnId, until: SimTime },
    Idle { conn: ConnId },
    AwaitingResponse { conn: ConnId, until: SimTime },
}

pub(super) enum Outcome {
    /// A request and its response.
    Response(Arc<ControlMessage>, Arc<ControlMessage>),
    /// The connection failed to open or was lost.
    Failed,
}

#[derive(Clone, Debug)]
pub(super) struct Channel {
    local_id: i32,
    endpoint: Endpoint,
    state: ConnectionState,
    /// The first request may be in flight.
    queue: VecDeque<Arc<ControlMessage>>,
    next_correlation_id: i32,
}

impl Channel {
    pub(super) fn new(local_id: i32, endpoint: Endpoint) -> Self {
        let state = ConnectionState::Disconnected { not_before: SimTime::ZERO };
        Self { local_id, endpoint, state, queue: VecDeque::new(), next_correlation_id: 0 }
    }

    fn conn(&self) -> Option<ConnId> {
        match self.state {
            ConnectionState::Disconnected { .. } => None,
            ConnectionState::Connecting { conn, .. }
            | ConnectionState::Idle { conn }
            | ConnectionState::AwaitingResponse { conn, .. } => Some(conn),
        }
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.conn() == Some(conn)
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        match self.state {
            ConnectionState::Disconnected { not_before } => (!self.queue.is_empty()).then_some(not_before),
            ConnectionState::Connecting { until, .. } | ConnectionState::AwaitingResponse { until, .. } => Some(until),
            ConnectionState::Idle { .. } => None,
        }
    }

    pub(super) fn send(&mut self, body: ControlBody, ctx: &mut Ctx<'_>) {
        let correlation_id = self.next_correlation_id;
        self.next_correlation_id += 1;
        self.queue.push_back(Arc::new(ControlMessage { correlation_id, asker: self.local_id, body }));
        self.poll(ctx);
    }

    /// Handles an input for this connection, or a timer.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) -> Option<Outcome> {
        let outcome = match (input, self.state) {
            (Input::Connected(conn), _) => {
                self.state = ConnectionState::Idle { conn };
                None
            }
            (Input::Received(conn, Message::Control(response)), ConnectionState::AwaitingResponse { .. }) => {
                self.state = ConnectionState::Idle { conn };
                self.queue.pop_front().map(|request| Outcome::Response(request, response))
            }
            (Input::Disconnected(_), _) => self.fail(ctx),
            (
                Input::Woken,
                ConnectionState::Connecting { until, .. } | ConnectionState::AwaitingResponse { until, .. },
            ) if until <= ctx.now() => self.fail(ctx),
            _ => None,
        };
        self.poll(ctx);
        outcome
    }

    pub(super) fn close(&self, ctx: &mut Ctx<'_>) {
        if let Some(conn) = self.conn() {
            ctx.close(conn);
        }
    }

    fn fail(&mut self, ctx: &mut Ctx<'_>) -> Option<Outcome> {
        self.close(ctx);
        self.state = ConnectionState::Disconnected { not_before: ctx.after(RETRY_BACKOFF) };
        Some(Outcome::Failed)
    }

    fn poll(&mut self, ctx: &mut Ctx<'_>) {
        let Some(first) = self.queue.front() else { return };
        let until = ctx.after(SOCKET_TIMEOUT);
        match self.state {
            ConnectionState::Disconnected { not_before } if not_before <= ctx.now() => {
                self.state = ConnectionState::Connecting { conn: ctx.connect(self.endpoint.clone()), until };
            }
            ConnectionState::Idle { conn } => {
                ctx.send(conn, Message::Control(first.clone()));
                self.state = ConnectionState::AwaitingResponse { conn, until };
            }
            _ => {}
        }
    }
}
