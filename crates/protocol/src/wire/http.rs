//! HTTP/1.1 requests, responses, and URLs, for the services that run alongside a cluster.
//!
//! Like Kafka messages, these are passed as values and only serialized on demand. A server responds to each
//! connection's requests in order. Nothing here touches a real socket.

use super::Message;
pub use crate::base::names::HTTP_API;
use crate::base::{Endpoint, Json};
use bytes::Bytes;
use std::fmt::Write;
use std::sync::Arc;

/// A response header that lists the parts of a request that aren't simulated. Real servers don't send it, and `curl`
/// always prints it.
pub const NOTE_HEADER: &str = "Terrarium-Note";

/// Header names and values, in order.
pub type Headers = Vec<(String, String)>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HttpRequest {
    /// The method, such as `GET` or `POST`.
    pub method: String,
    /// The path and query, without decoding.
    pub target: String,
    /// Excludes `Content-Length`, which is derived from the body.
    pub headers: Headers,
    pub body: Bytes,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HttpResponse {
    pub status: u16,
    /// Excludes `Content-Length`, which is derived from the body.
    pub headers: Headers,
    pub body: Bytes,
}

/// A parsed HTTP URL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Url {
    pub endpoint: Endpoint,
    /// The path and the query.
    pub target: String,
}

impl HttpRequest {
    /// Creates a request with no headers or body.
    pub fn new(method: &str, target: &str) -> Self {
        Self { method: method.to_owned(), target: target.to_owned(), ..Self::default() }
    }

    /// Sets a header, replacing any with the same name.
    pub fn with_header(mut self, name: &str, value: &str) -> Self {
        set_header(&mut self.headers, name, value);
        self
    }

    pub fn with_body(self, body: impl Into<Bytes>) -> Self {
        Self { body: body.into(), ..self }
    }

    /// Sets a JSON body and its content type.
    pub fn with_json(self, json: &Json) -> Self {
        self.with_header("Content-Type", "application/json").with_body(json.to_string())
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        find_header(&self.headers, name)
    }

    /// Returns the decoded path segments.
    pub fn segments(&self) -> Vec<String> {
        let path = self.target.split('?').next().unwrap_or_default();
        path.split('/').filter(|segment| !segment.is_empty()).map(percent_decode).collect()
    }

    /// Returns the first value of a query parameter, decoded.
    pub fn query(&self, name: &str) -> Option<String> {
        let mut pairs =
            self.target.split_once('?')?.1.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        pairs.find(|(key, _)| *key == name).map(|(_, value)| percent_decode(&value.replace('+', " ")))
    }

    /// Parses the body as JSON.
    ///
    /// # Errors
    /// Says where parsing failed.
    pub fn json(&self) -> Result<Json, String> {
        Json::parse(&String::from_utf8_lossy(&self.body))
    }

    /// Returns the request line without the protocol, such as `GET /subjects`.
    pub fn summary(&self) -> String {
        format!("{} {}", self.method, self.target)
    }

    /// Returns the request's wire format.
    pub fn bytes(&self) -> Bytes {
        let length = (!self.body.is_empty()).then_some(self.body.len());
        join_head_and_body(format_head(format!("{} HTTP/1.1", self.summary()), &self.headers, length), &self.body)
    }

    /// Parses the request at the start of `bytes`, and returns it with its length. Returns `None` if it's incomplete.
    ///
    /// # Errors
    /// Fails if the bytes aren't a valid request.
    pub fn parse(bytes: &[u8]) -> Result<Option<(Self, usize)>, String> {
        let Some(end) = find(bytes, b"\r\n\r\n") else { return Ok(None) };
        let head = std::str::from_utf8(&bytes[..end]).map_err(|_| "invalid request head: expected UTF-8 text")?;
        let mut lines = head.split("\r\n");
        let request_line = lines.next().unwrap_or_default();
        let [method, target, "HTTP/1.1" | "HTTP/1.0"] = request_line.split(' ').collect::<Vec<_>>()[..] else {
            return Err(format!("invalid request line `{request_line}`"));
        };
        let mut request = Self::new(method, target);
        let (mut length, mut is_chunked) = (0, false);
        for line in lines {
            let (name, value) = line.split_once(':').ok_or_else(|| format!("invalid header `{line}`"))?;
            match name.to_ascii_lowercase().as_str() {
                "content-length" => {
                    length = value.trim().parse().map_err(|_| format!("invalid content length in `{line}`"))?
                }
                "transfer-encoding" => is_chunked = true,
                _ => request.headers.push((name.to_owned(), value.trim().to_owned())),
            }
        }
        let rest = &bytes[end + 4..];
        let body =
            if is_chunked { decode_chunked(rest)? } else { rest.get(..length).map(|body| (body.to_vec(), length)) };
        Ok(body.map(|(body, used)| (request.with_body(body), end + 4 + used)))
    }
}

/// Decodes a chunked body, and returns it with its encoded length. Returns `None` until the last chunk has arrived.
fn decode_chunked(bytes: &[u8]) -> Result<Option<(Vec<u8>, usize)>, String> {
    let (mut body, mut at) = (Vec::new(), 0);
    loop {
        let Some(end) = find(&bytes[at..], b"\r\n") else { return Ok(None) };
        let line = String::from_utf8_lossy(&bytes[at..at + end]);
        let size = usize::from_str_radix(line.split(';').next().unwrap_or_default(), 16);
        let size = size.map_err(|_| format!("invalid chunk size `{line}`"))?;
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
    /// Creates a response with no headers or body.
    pub fn new(status: u16) -> Self {
        Self { status, ..Self::default() }
    }

    /// Creates a response with a JSON body.
    pub fn json(status: u16, json: &Json) -> Self {
        Self { body: json.to_string().into(), ..Self::new(status) }.with_header("Content-Type", "application/json")
    }

    /// Sets a header, replacing any with the same name.
    pub fn with_header(mut self, name: &str, value: &str) -> Self {
        set_header(&mut self.headers, name, value);
        self
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        find_header(&self.headers, name)
    }

    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    /// Returns the status line without the protocol, such as `200 OK`.
    pub fn summary(&self) -> String {
        format!("{} {}", self.status, reason(self.status))
    }

    /// Returns the status line and headers, including the blank line after them.
    pub fn head(&self) -> String {
        format_head(
            format!("HTTP/1.1 {}", self.summary()),
            &self.headers,
            (self.status != 204).then_some(self.body.len()),
        )
    }

    /// Returns the response's wire format.
    pub fn bytes(&self) -> Bytes {
        join_head_and_body(self.head(), &self.body)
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
    /// Parses `http://HOST[:PORT][/PATH]`. As in curl, the scheme is optional.
    ///
    /// # Errors
    /// Fails if the text isn't a URL of that form.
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

/// Returns whether a host name refers to this machine or a neighboring container. Other names are on the internet,
/// which the simulation doesn't have.
pub fn is_local(host: &str) -> bool {
    !host.contains('.') || matches!(host, "127.0.0.1" | "0.0.0.0" | "host.docker.internal")
}

/// Percent-encodes text as a single path segment.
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

fn percent_decode(text: &str) -> String {
    let (mut out, mut at) = (Vec::new(), 0);
    while let Some(byte) = text.as_bytes().get(at) {
        let digits = text.get(at + 1..at + 3).filter(|_| *byte == b'%');
        let escaped = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok());
        out.push(escaped.unwrap_or(*byte));
        at += if escaped.is_some() { 3 } else { 1 };
    }
    String::from_utf8_lossy(&out).into_owned()
}

/// Returns the reason phrase for a status code.
pub fn reason(status: u16) -> &'static str {
    match status {
        200 => "OK",
        201 => "Created",
        202 => "Accepted",
        204 => "No Content",
        400 => "Bad Request",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        409 => "Conflict",
        413 => "Content Too Large",
        415 => "Unsupported Media Type",
        417 => "Expectation Failed",
        422 => "Unprocessable Entity",
        431 => "Request Header Fields Too Large",
        500 => "Internal Server Error",
        501 => "Not Implemented",
        503 => "Service Unavailable",
        _ => "",
    }
}

fn find_header<'a>(headers: &'a Headers, name: &str) -> Option<&'a str> {
    headers.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

fn set_header(headers: &mut Headers, name: &str, value: &str) {
    headers.retain(|(key, _)| !key.eq_ignore_ascii_case(name));
    headers.push((name.to_owned(), value.to_owned()));
}

fn format_head(start_line: String, headers: &Headers, length: Option<usize>) -> String {
    let mut head = start_line + "\r\n";
    for (name, value) in headers {
        let _ = write!(head, "{name}: {value}\r\n");
    }
    if let Some(length) = length {
        let _ = write!(head, "Content-Length: {length}\r\n");
    }
    head + "\r\n"
}

fn join_head_and_body(head: String, body: &[u8]) -> Bytes {
    [head.as_bytes(), body].concat().into()
}

fn find(bytes: &[u8], needle: &[u8]) -> Option<usize> {
    bytes.windows(needle.len()).position(|window| window == needle)
}
