//! The live view's server: the page, and a WebSocket that carries the gateway's updates one way and commands the other.
//!
//! Any web page can make a browser open a WebSocket to this machine. So the handshake needs the token from the link, and
//! it must come from our own page, under a loopback name that no other site can point here.

#![expect(clippy::disallowed_types, reason = "the server uses real sockets")]

use super::http::{self, Handler};
use crate::gateway::Commander;
use crate::script::MAX_SCRIPT_BYTES;
use bytes::Bytes;
use std::io::{self, ErrorKind};
use std::net::TcpStream;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use terrarium_gateway::UpdateBuffer;
use tungstenite::handshake::server::{Callback, ErrorResponse, Request, Response};
use tungstenite::http::StatusCode;
use tungstenite::protocol::WebSocketConfig;
use tungstenite::{Message, WebSocket};

/// How a request for the WebSocket starts.
const UPGRADE_PREFIX: &[u8] = b"GET /live?";

/// How long to wait for a command before checking for updates.
const POLL_INTERVAL: Duration = Duration::from_millis(30);

/// How long a page may stall before it's disconnected.
const STALL_TIMEOUT: Duration = Duration::from_secs(25);

struct Server {
    token: String,
    port: u16,
    page: Arc<Handler>,
    updates: Arc<Mutex<UpdateBuffer>>,
    commander: Commander,
}

/// Starts serving on a free loopback port, and returns the link.
///
/// # Errors
/// Fails if there is no free port or no source of entropy.
pub(super) fn start(
    page: Arc<Handler>,
    updates: Arc<Mutex<UpdateBuffer>>,
    commander: Commander,
) -> Result<String, String> {
    let token = super::serve::random_token()?;
    let listener = http::listen(0)?;
    let port = listener.local_addr().map_err(|error| error.to_string())?.port();
    let link = format!("http://127.0.0.1:{port}/?live={token}");
    let server = Server { token, port, page, updates, commander };
    http::serve_each(listener, move |stream| server.serve(stream));
    Ok(link)
}

impl Server {
    fn serve(&self, stream: TcpStream) -> io::Result<()> {
        stream.set_read_timeout(Some(STALL_TIMEOUT))?;
        stream.set_write_timeout(Some(STALL_TIMEOUT))?;
        let mut start = [0; UPGRADE_PREFIX.len()];
        stream.peek(&mut start)?;
        if start != UPGRADE_PREFIX {
            return http::respond(&stream, &*self.page);
        }
        let limit = Some(MAX_SCRIPT_BYTES);
        let config = WebSocketConfig::default().max_message_size(limit).max_frame_size(limit);
        let socket = tungstenite::accept_hdr_with_config(stream, self, Some(config));
        let socket = socket.map_err(|error| io::Error::other(error.to_string()))?;
        socket.get_ref().set_read_timeout(Some(POLL_INTERVAL))?;
        socket.get_ref().set_nodelay(true)?;
        self.relay(socket).map_err(io::Error::other)
    }

    /// Sends every update that is still kept, and then each new one. A page that reads slowly only delays itself.
    fn relay(&self, mut socket: WebSocket<TcpStream>) -> tungstenite::Result<()> {
        let mut next = 0;
        loop {
            while let Some(update) = self.next_update(&mut next) {
                socket.write(Message::Binary(update))?;
            }
            socket.flush()?;
            match socket.read() {
                Ok(Message::Text(command)) => self.commander.live_command(&command),
                Ok(_) => {}
                Err(tungstenite::Error::Io(error))
                    if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted) => {
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Returns the update with the number `next`, or the oldest one after it, and moves `next` past it.
    fn next_update(&self, next: &mut u64) -> Option<Bytes> {
        let updates = self.updates.lock().ok()?;
        *next = updates.first_number().max(*next);
        let bytes = updates.get(*next)?.bytes.clone();
        *next += 1;
        Some(Bytes::from_owner(bytes))
    }

    fn is_authorized(&self, request: &Request) -> bool {
        let header = |name| request.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let is_loopback =
            ["127.0.0.1", "localhost"].iter().any(|name| header("Host") == format!("{name}:{}", self.port));
        let token = request.uri().query().and_then(|query| query.strip_prefix("token=")).unwrap_or_default();
        // Compare every byte, so that the response time says nothing about the token.
        let differences = token.bytes().zip(self.token.bytes()).fold(0, |found, (a, b)| found | (a ^ b));
        let has_token = token.len() == self.token.len() && differences == 0;
        has_token && is_loopback && header("Origin") == format!("http://{}", header("Host"))
    }
}

impl Callback for &Server {
    fn on_request(self, request: &Request, response: Response) -> Result<Response, ErrorResponse> {
        if self.is_authorized(request) {
            return Ok(response);
        }
        let mut forbidden = ErrorResponse::new(Some("open the link that the gateway printed\n".into()));
        *forbidden.status_mut() = StatusCode::FORBIDDEN;
        Err(forbidden)
    }
}
