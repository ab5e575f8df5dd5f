//! Several clients in one process.
//!
//! A process is an application that holds clients. Most hold one: then its end is the process's. One that reads, works and
//! writes holds more. Each has connections and deadlines of its own, and what belongs to which goes by connection.

use super::admin::AdminClient;
use super::{Consumer, Producer, earlier};
use crate::base::{ConnId, SimTime};
use crate::machine::{Ctx, Input};

/// A client, as the process sees it that holds it beside others.
pub trait Client {
    /// Whether a connection is one of its own.
    fn owns(&self, conn: ConnId) -> bool;

    /// Takes an input.
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>);

    /// When it wants to be woken.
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

/// Gives an input to the clients that it concerns: the start to all, the alarm to those whose time has come, and what
/// happens on a connection to the one whose it is. The process does not end with one of them.
pub fn give(clients: &mut [&mut dyn Client], input: &Input, ctx: &mut Ctx<'_>) {
    for client in clients {
        let concerns = match input {
            Input::Started => true,
            Input::Woken => client.next_deadline().is_some_and(|at| at <= ctx.now()),
            Input::Connected(conn)
            | Input::Accepted(conn, _)
            | Input::Disconnected(conn)
            | Input::Received(conn, _) => client.owns(*conn),
        };
        if concerns {
            client.handle(input.clone(), ctx);
        }
    }
    ctx.stay();
}

/// When the first of them wants to be woken.
pub fn next_deadline(clients: &[&dyn Client]) -> Option<SimTime> {
    clients.iter().map(|client| client.next_deadline()).fold(None, earlier)
}
