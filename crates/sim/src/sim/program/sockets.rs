//! A program's sockets, which convert between its bytes and the world's messages.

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
    /// The program's own number for the socket. It doesn't depend on the world's history, so it can be stored in a
    /// save.
    number: u32,
    conn: ConnId,
    is_http: bool,
    is_connected: bool,
    /// The bytes of a partially written message.
    write_buffer: Vec<u8>,
}

/// The error for bytes that no server could parse.
struct InvalidMessage;

impl Sockets {
    pub(super) fn connect(&mut self, number: u32, to: Endpoint, is_http: bool, ctx: &mut Ctx<'_>) {
        self.close(number, ctx);
        self.0.push(Socket { number, conn: ctx.connect(to), is_http, is_connected: false, write_buffer: Vec::new() });
    }

    /// Sends every message that is now complete. Like a server, closes the socket on bytes that aren't a valid message.
    pub(super) fn write(
        &mut self,
        number: u32,
        bytes: &[u8],
        clients: &mut Clients,
        ctx: &mut Ctx<'_>,
    ) -> Option<Event> {
        let socket = self.0.iter_mut().find(|socket| socket.number == number && socket.is_connected)?;
        socket.write_buffer.extend_from_slice(bytes);
        while let Some(message) = socket.next_message().transpose() {
            let Ok(message) = message else {
                self.close(number, ctx);
                return Some(Event::Closed(number));
            };
            if let Message::Request(request) = &message {
                clients.on_request(number, request);
            }
            ctx.send(socket.conn, message);
        }
        None
    }

    pub(super) fn close(&mut self, number: u32, ctx: &mut Ctx<'_>) {
        if let Some(index) = self.0.iter().position(|socket| socket.number == number) {
            ctx.close(self.0.remove(index).conn);
        }
    }

    /// Converts a network input into an event for the program.
    pub(super) fn handle_input(&mut self, input: &Input, clients: &mut Clients) -> Option<Event> {
        let (Input::Connected(conn) | Input::Disconnected(conn) | Input::Received(conn, _)) = input else {
            return None;
        };
        let index = self.0.iter().position(|socket| socket.conn == *conn)?;
        let number = self.0[index].number;
        Some(match input {
            Input::Connected(_) => {
                self.0[index].is_connected = true;
                Event::Connected(number)
            }
            Input::Received(_, message) => {
                if let Message::Response(response) = message {
                    clients.on_response(number, response);
                }
                Event::Data(number, message.frame())
            }
            _ => {
                clients.on_closed(number);
                if self.0.remove(index).is_connected { Event::Closed(number) } else { Event::Refused(number) }
            }
        })
    }
}

impl Socket {
    fn next_message(&mut self) -> Result<Option<Message>, InvalidMessage> {
        let found = match self.is_http {
            true => {
                HttpRequest::parse(&self.write_buffer).map_err(|_| InvalidMessage)?.map(|(it, used)| (it.into(), used))
            }
            false => parse_kafka_frame(&self.write_buffer)?,
        };
        Ok(found.map(|(message, used)| {
            self.write_buffer.drain(..used);
            message
        }))
    }
}

/// Returns the first complete frame in `bytes`, if any, and its length.
fn parse_kafka_frame(bytes: &[u8]) -> Result<Option<(Message, usize)>, InvalidMessage> {
    let Some((length, rest)) = bytes.split_first_chunk() else { return Ok(None) };
    let length = usize::try_from(i32::from_be_bytes(*length)).map_err(|_| InvalidMessage)?;
    let Some(frame) = rest.get(..length).map(Bytes::copy_from_slice) else { return Ok(None) };
    // Decode it so the stage can show its records. If that fails, pass it on for the broker to reject.
    let message = Request::decode(&frame).map_or(Message::Frame(frame), |request| Message::Request(Arc::new(request)));
    Ok(Some((message, 4 + length)))
}
