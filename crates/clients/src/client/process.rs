//! Runs several clients in one process.
//!
//! Most processes have one client and exit when it closes. A consume-transform-produce application has several, each
//! with its own connections and deadlines. Inputs are routed to them by connection.

use super::admin::AdminClient;
use super::{Consumer, Producer, earlier};
use crate::base::{ConnId, SimTime};
use crate::machine::{Ctx, Input};

/// A client that can share a process with other clients.
pub trait Client {
    /// Returns whether `conn` belongs to this client.
    fn owns(&self, conn: ConnId) -> bool;

    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>);

    /// Returns when the client next needs to wake up.
    fn next_deadline(&self) -> Option<SimTime>;
}

impl Client for Producer {
    fn owns(&self, conn: ConnId) -> bool {
        self.owns(conn)
    }

    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        self.handle(input, ctx);
    }

    fn next_deadline(&self) -> Option<SimTime> {
        self.next_deadline()
    }
}

impl Client for Consumer {
    fn owns(&self, conn: ConnId) -> bool {
        self.owns(conn)
    }

    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        self.handle(input, ctx);
    }

    fn next_deadline(&self) -> Option<SimTime> {
        self.next_deadline()
    }
}

impl Client for AdminClient {
    fn owns(&self, conn: ConnId) -> bool {
        self.owns(conn)
    }

    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        self.handle(input, ctx);
    }

    fn next_deadline(&self) -> Option<SimTime> {
        self.next_deadline()
    }
}

/// Routes an input: `Started` to all clients, `Woken` to those whose deadline has passed, and connection events to the
/// connection's owner. The process keeps running even if a client exits.
pub fn route_input(clients: &mut [&mut dyn Client], input: &Input, ctx: &mut Ctx<'_>) {
    for client in clients {
        let is_recipient = match input {
            Input::Started => true,
            Input::Woken => client.next_deadline().is_some_and(|at| at <= ctx.now()),
            Input::Connected(conn)
            | Input::Accepted(conn, _)
            | Input::Disconnected(conn)
            | Input::Received(conn, _) => client.owns(*conn),
        };
        if is_recipient {
            client.handle(input.clone(), ctx);
        }
    }
    ctx.cancel_exit();
}

/// Returns the earliest deadline of any client.
pub fn next_deadline(clients: &[&dyn Client]) -> Option<SimTime> {
    clients.iter().map(|client| client.next_deadline()).fold(None, earlier)
}
