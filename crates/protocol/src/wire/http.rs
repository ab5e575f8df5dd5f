//! HTTP/1.1, which the services around a cluster speak: requests, responses and addresses.
//!
//! Like Kafka's messages they travel as values, and have bytes when somebody looks. A server answers the requests of one
//! connection in order. Nothing here reaches a real socket.

use super::Message;
pub use crate::base::names::HTTP_API;
use crate::base::{Endpoint, Json};
use bytes::Bytes;
use std::fmt::Write;
use std::sync::Arc;

/// Names and values, in order.
pub type Headers = Vec<(String, String)>;

/// A request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HttpRequest {
    /// `GET`, `POST` …
    pub method: String,
    /// The path and the query, as they are written.
    pub target: String,
    /// Its headers. `Content-Length` is not among them: the body has a length.
    pub headers: Headers,
    /// Its body.
    pub body: Bytes,
}

/// A response.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HttpResponse {
    /// The status code.
    pub status: u16,
    /// Its headers. `Content-Length` is not among them: the body has a length.
    pub headers: Headers,
    /// Its body.
    pub body: Bytes,
}

/// Where a request goes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Url {
    /// The server.
    pub endpoint: Endpoint,
    /// The path and the query.
    pub target: String,
}

impl HttpRequest {
    /// A request without headers and body.
    pub fn new(method: &str, target: &str) -> Self {
        Self { method: method.to_owned(), target: target.to_owned(), ..Self::default() }
    }

    /// The same with this header, in place of one of the same name.
    pub fn with_header(mut self, name: &str, value: &str) -> Self {
        set(&mut self.headers, name, value);
        self
    }

    /// The same with a body.
    pub fn with_body(self, body: impl Into<Bytes>) -> Self {
        Self { body: body.into(), ..self }
    }

    /// The same with a body of JSON.
    pub fn with_json(self, json: &Json) -> Self {
        self.with_header("Content-Type", "application/json").with_body(json.to_string())
    }

    /// A header's value.
    pub fn header(&self, name: &str) -> Option<&str> {
        header(&self.headers, name)
    }

    /// The parts of its path, decoded.
    pub fn segments(&self) -> Vec<String> {
        let path = self.target.split('?').next().unwrap_or_default();
        path.split('/').filter(|segment| !segment.is_empty()).map(percent_decoded).collect()
    }

    /// The first value of a parameter in its query, decoded.
    pub fn query(&self, name: &str) -> Option<String> {
        let mut pairs =
            self.target.split_once('?')?.1.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        pairs.find(|(key, _)| *key == name).map(|(_, value)| percent_decoded(&value.replace('+', " ")))
    }

    /// Its body as JSON.
    ///
    /// # Errors
    /// Where it does not parse.
    pub fn json(&self) -> Result<Json, String> {
        Json::parse(&String::from_utf8_lossy(&self.body))
    }

    /// Its first line without the protocol: `GET /subjects`.
    pub fn summary(&self) -> String {
        format!("{} {}", self.method, self.target)
    }

    /// The request as it goes over a socket.
    pub fn bytes(&self) -> Bytes {
        let length = (!self.body.is_empty()).then_some(self.body.len());
        whole(head(format!("{} HTTP/1.1", self.summary()), &self.headers, length), &self.body)
    }

    /// Reads the request that bytes begin with, and says how many bytes it has; none while it is not whole.
    ///
    /// # Errors
    /// Why the bytes are no request.
    pub fn parse(bytes: &[u8]) -> Result<Option<(Self, usize)>, String> {
        let Some(end) = find(bytes, b"\r\n\r\n") else { return Ok(None) };
        let head = std::str::from_utf8(&bytes[..end]).map_err(|_| "the head of a request is no text")?;
        let mut lines = head.split("\r\n");
        let first = lines.next().unwrap_or_default();
        let [method, target, "HTTP/1.1" | "HTTP/1.0"] = first.split(' ').collect::<Vec<_>>()[..] else {
            return Err(format!("`{first}` is no request line"));
        };
        let mut request = Self::new(method, target);
        let (mut length, mut is_chunked) = (0, false);
        for line in lines {
            let (name, value) = line.split_once(':').ok_or_else(|| format!("`{line}` is no header"))?;
            match name.to_ascii_lowercase().as_str() {
                "content-length" => length = value.trim().parse().map_err(|_| format!("`{line}` is no length"))?,
                "transfer-encoding" => is_chunked = true,
                _ => request.headers.push((name.to_owned(), value.trim().to_owned())),
            }
        }
        let rest = &bytes[end + 4..];
        let body = if is_chunked { chunks(rest)? } else { rest.get(..length).map(|body| (body.to_vec(), length)) };
        Ok(body.map(|(body, used)| (request.with_body(body), end + 4 + used)))
    }
}

/// A body that comes in chunks, and how many bytes they have; none while the last is missing.
fn chunks(bytes: &[u8]) -> Result<Option<(Vec<u8>, usize)>, String> {
    let (mut body, mut at) = (Vec::new(), 0);
    loop {
        let Some(end) = find(&bytes[at..], b"\r\n") else { return Ok(None) };
        let line = String::from_utf8_lossy(&bytes[at..at + end]);
        let size = usize::from_str_radix(line.split(';').next().unwrap_or_default(), 16);
        let size = size.map_err(|_| format!("`{line}` is no size of a chunk"))?;
        at += end + 2;
        let Some(chunk) = bytes[at..].get(..size.saturating_add(2)) else { return Ok(None) };
        body.extend_from_slice(&chunk[..size]);
        at += chunk.len();
        if size == 0 {
            return Ok(Some((body, at)));
        }
    }
}

impl HttpResponse {
    /// A response without headers and body.
    pub fn new(status: u16) -> Self {
        Self { status, ..Self::default() }
    }

    /// A response with a body of JSON.
    pub fn json(status: u16, json: &Json) -> Self {
        Self { body: json.to_string().into(), ..Self::new(status) }.with_header("Content-Type", "application/json")
    }

    /// The same with this header, in place of one of the same name.
    pub fn with_header(mut self, name: &str, value: &str) -> Self {
        set(&mut self.headers, name, value);
        self
    }

    /// A header's value.
    pub fn header(&self, name: &str) -> Option<&str> {
        header(&self.headers, name)
    }

    /// Its body as text.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    /// Its first line without the protocol: `200 OK`.
    pub fn summary(&self) -> String {
        format!("{} {}", self.status, reason(self.status))
    }

    /// Its first line and its headers, with the empty line behind them.
    pub fn head(&self) -> String {
        head(format!("HTTP/1.1 {}", self.summary()), &self.headers, (self.status != 204).then_some(self.body.len()))
    }

    /// The response as it goes over a socket.
    pub fn bytes(&self) -> Bytes {
        whole(self.head(), &self.body)
    }
}

impl From<HttpRequest> for Message {
    fn from(request: HttpRequest) -> Self {
        Self::HttpRequest(Arc::new(request))
    }
}

impl From<HttpResponse> for Message {
    fn from(response: HttpResponse) -> Self {
        Self::HttpResponse(Arc::new(response))
    }
}

impl Url {
    /// Reads `http://HOST[:PORT][/PATH]`. The scheme may be left out, as curl allows.
    ///
    /// # Errors
    /// Why it is no such address.
    pub fn parse(text: &str) -> Result<Self, String> {
        let rest = match text.split_once("://").filter(|(scheme, _)| !scheme.contains(['/', '?'])) {
            None => text,
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("http") => rest,
            Some((scheme, _)) => return Err(format!("Protocol \"{scheme}\" not supported")),
        };
        let rest = rest.split('#').next().unwrap_or_default();
        let (server, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let server = server.rsplit('@').next().unwrap_or_default();
        let (host, port) = server.rsplit_once(':').unwrap_or((server, "80"));
        let port = port.parse().map_err(|_| "Port number was not a decimal number between 0 and 65535")?;
        if host.is_empty() || rest.contains(|c: char| c.is_whitespace() || c.is_control()) {
            return Err("Malformed input to a URL function".into());
        }
        let target = if target.starts_with('/') { target.to_owned() } else { format!("/{target}") };
        Ok(Self { endpoint: Endpoint { host: host.into(), port }, target })
    }
}

/// Whether a name stands for the machine itself or for a container beside it. Other names are of the internet, which a
/// world does not have.
pub fn is_local(host: &str) -> bool {
    !host.contains('.') || matches!(host, "127.0.0.1" | "0.0.0.0" | "host.docker.internal")
}

/// A text as one part of a path.
pub fn percent_encoded(text: &str) -> String {
    let mut out = String::new();
    for byte in text.bytes() {
        match byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            true => out.push(char::from(byte)),
            false => out += &format!("%{byte:02X}"),
        }
    }
    out
}

fn percent_decoded(text: &str) -> String {
    let (mut out, mut at) = (Vec::new(), 0);
    while let Some(byte) = text.as_bytes().get(at) {
        let digits = text.get(at + 1..at + 3).filter(|_| *byte == b'%');
        let escaped = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok());
        out.push(escaped.unwrap_or(*byte));
        at += if escaped.is_some() { 3 } else { 1 };
    }
    String::from_utf8_lossy(&out).into_owned()
}

/// The words for a status code.
pub fn reason(status: u16) -> &'static str {
    match status {
        200 => "OK",
        201 => "Created",
        202 => "Accepted",
        204 => "No Content",
        400 => "Bad Request",
        404 => "Not Found",
        405 => "Method Not Allowed",
        409 => "Conflict",
        415 => "Unsupported Media Type",
        422 => "Unprocessable Entity",
        500 => "Internal Server Error",
        501 => "Not Implemented",
        503 => "Service Unavailable",
        _ => "",
    }
}

fn header<'a>(headers: &'a Headers, name: &str) -> Option<&'a str> {
    headers.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

fn set(headers: &mut Headers, name: &str, value: &str) {
    headers.retain(|(key, _)| !key.eq_ignore_ascii_case(name));
    headers.push((name.to_owned(), value.to_owned()));
}

fn head(first: String, headers: &Headers, length: Option<usize>) -> String {
    let mut head = first + "\r\n";
    for (name, value) in headers {
        let _ = write!(head, "{name}: {value}\r\n");
    }
    if let Some(length) = length {
        let _ = write!(head, "Content-Length: {length}\r\n");
    }
    head + "\r\n"
}

fn whole(head: String, body: &[u8]) -> Bytes {
    [head.as_bytes(), body].concat().into()
}

fn find(bytes: &[u8], wanted: &[u8]) -> Option<usize> {
    bytes.windows(wanted.len()).position(|window| window == wanted)
}
