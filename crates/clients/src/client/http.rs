//! One HTTP request of a machine, on a connection of its own.

use crate::base::{ConnId, Endpoint, SimDuration, SimTime};
use crate::machine::{Ctx, Input};
use crate::wire::Message;
use crate::wire::http::{HttpRequest, HttpResponse};
use std::sync::Arc;

/// A request that waits for its answer.
#[derive(Clone, Debug)]
pub struct HttpCall {
    conn: ConnId,
    /// The request, until the connection stands.
    unsent: Option<HttpRequest>,
    deadline: SimTime,
}

/// Why a request has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HttpError {
    /// Nobody listens there.
    Refused,
    /// The connection ended before the answer came.
    Closed,
    /// The time is up.
    TimedOut,
}

impl HttpCall {
    /// Connects to a server, to send it a request. It waits for `timeout` at most.
    pub fn start(server: &Endpoint, mut request: HttpRequest, timeout: SimDuration, ctx: &mut Ctx<'_>) -> Self {
        if request.header("Host").is_none() {
            request.headers.insert(0, ("Host".to_owned(), server.to_string()));
        }
        Self { conn: ctx.connect(server.clone()), unsent: Some(request), deadline: ctx.after(timeout) }
    }

    /// Whether a connection is its own.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.conn == conn
    }

    /// Takes any input of its machine; what came of the request, once it is over.
    pub fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) -> Option<Result<Arc<HttpResponse>, HttpError>> {
        let outcome = match input {
            Input::Connected(conn) if self.owns(*conn) => {
                ctx.send(self.conn, self.unsent.take()?.into());
                return None;
            }
            Input::Received(conn, Message::HttpResponse(response)) if self.owns(*conn) => Ok(response.clone()),
            Input::Disconnected(conn) if self.owns(*conn) && self.unsent.is_some() => Err(HttpError::Refused),
            Input::Disconnected(conn) | Input::Received(conn, _) if self.owns(*conn) => Err(HttpError::Closed),
            Input::Woken if ctx.now() >= self.deadline => Err(HttpError::TimedOut),
            _ => return None,
        };
        ctx.close(self.conn);
        Some(outcome)
    }

    /// When it gives up.
    pub fn deadline(&self) -> SimTime {
        self.deadline
    }
}
