//! A program's sockets: bytes on its side, messages on the world's.

use super::clients::Clients;
use super::turn::Event;
use crate::base::{ConnId, Endpoint};
use crate::machine::{Ctx, Input};
use crate::wire::http::HttpRequest;
use crate::wire::{Message, Request};
use bytes::Bytes;
use std::sync::Arc;

/// The open sockets of one process.
#[derive(Clone, Debug, Default)]
pub(super) struct Sockets(Vec<Socket>);

#[derive(Clone, Debug)]
struct Socket {
    /// The program's own number for it. It does not depend on the world's history, so a save can hold it.
    number: u32,
    conn: ConnId,
    speaks_http: bool,
    is_connected: bool,
    /// The start of a message whose rest is not written yet.
    written: Vec<u8>,
}

/// Bytes that no server could read.
struct Garbage;

impl Sockets {
    pub(super) fn connect(&mut self, number: u32, to: Endpoint, speaks_http: bool, ctx: &mut Ctx<'_>) {
        self.close(number, ctx);
        self.0.push(Socket { number, conn: ctx.connect(to), speaks_http, is_connected: false, written: Vec::new() });
    }

    /// Sends each message that is whole now. After bytes that are no message the socket is closed, as a server would.
    pub(super) fn write(
        &mut self,
        number: u32,
        bytes: &[u8],
        clients: &mut Clients,
        ctx: &mut Ctx<'_>,
    ) -> Option<Event> {
        let socket = self.0.iter_mut().find(|socket| socket.number == number && socket.is_connected)?;
        socket.written.extend_from_slice(bytes);
        while let Some(message) = socket.next_message().transpose() {
            let Ok(message) = message else {
                self.close(number, ctx);
                return Some(Event::Closed(number));
            };
            if let Message::Request(request) = &message {
                clients.sent(number, request);
            }
            ctx.send(socket.conn, message);
        }
        None
    }

    pub(super) fn close(&mut self, number: u32, ctx: &mut Ctx<'_>) {
        if let Some(at) = self.0.iter().position(|socket| socket.number == number) {
            ctx.close(self.0.remove(at).conn);
        }
    }

    /// What an input of the network is to the program.
    pub(super) fn hear(&mut self, input: &Input, clients: &mut Clients) -> Option<Event> {
        let (Input::Connected(conn) | Input::Disconnected(conn) | Input::Received(conn, _)) = input else {
            return None;
        };
        let at = self.0.iter().position(|socket| socket.conn == *conn)?;
        let number = self.0[at].number;
        Some(match input {
            Input::Connected(_) => {
                self.0[at].is_connected = true;
                Event::Connected(number)
            }
            Input::Received(_, message) => {
                if let Message::Response(response) = message {
                    clients.received(number, response);
                }
                Event::Data(number, message.frame())
            }
            _ => {
                clients.closed(number);
                if self.0.remove(at).is_connected { Event::Closed(number) } else { Event::Refused(number) }
            }
        })
    }
}

impl Socket {
    fn next_message(&mut self) -> Result<Option<Message>, Garbage> {
        let found = match self.speaks_http {
            true => HttpRequest::parse(&self.written).map_err(|_| Garbage)?.map(|(it, used)| (it.into(), used)),
            false => kafka_message(&self.written)?,
        };
        Ok(found.map(|(message, used)| {
            self.written.drain(..used);
            message
        }))
    }
}

/// The first frame of these bytes, if it is whole, and how many bytes it takes.
fn kafka_message(bytes: &[u8]) -> Result<Option<(Message, usize)>, Garbage> {
    let Some((length, rest)) = bytes.split_first_chunk() else { return Ok(None) };
    let length = usize::try_from(i32::from_be_bytes(*length)).map_err(|_| Garbage)?;
    let Some(frame) = rest.get(..length).map(Bytes::copy_from_slice) else { return Ok(None) };
    // Decoded, it shows its records on the stage. What does not decode is for the broker to refuse.
    let message = Request::decode(&frame).map_or(Message::Frame(frame), |request| Message::Request(Arc::new(request)));
    Ok(Some((message, 4 + length)))
}
