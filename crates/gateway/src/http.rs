//! HTTP/1.1 for the registry's and Connect's ports.
//!
//! The simulated servers only get complete requests in a plain form, which is also what a recording contains. So
//! chunks, `HEAD`, `Expect`, and closing the connection are all handled here, on top of `httparse`.

use crate::wire::http::{HttpRequest, HttpResponse, Url};
use bytes::{Buf, Bytes, BytesMut};
use httparse::{EMPTY_HEADER, Status};
use std::net::Ipv4Addr;

const MAX_HEAD_BYTES: usize = 64 << 10;
const MAX_HEADERS: usize = 100;

/// The headers about the transfer itself, which aren't passed on.
const HOP_HEADERS: [&str; 4] = ["connection", "content-length", "expect", "transfer-encoding"];

/// A status code and its explanation.
type Rejection = (u16, String);

/// What a connection's current request asks of its response.
#[derive(Default)]
pub(crate) struct Exchange {
    is_head: bool,
    /// Whether the connection closes after the response.
    should_close: bool,
    /// Whether `100 Continue` has been sent.
    has_continued: bool,
    /// Whether the connection's last response has been queued.
    pub(crate) is_finished: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    Incomplete,
    /// A request for the simulated server.
    Request(HttpRequest),
    /// A rejection or `100 Continue`.
    Response(Bytes),
}

impl Exchange {
    /// Removes the first request from `buffer`, if it's complete.
    pub(crate) fn take_request(&mut self, buffer: &mut BytesMut, max_body: usize) -> Progress {
        self.parse(buffer, max_body).unwrap_or_else(|(status, reason)| {
            self.should_close = true;
            let response = HttpResponse { body: (reason + "\n").into(), ..HttpResponse::new(status) };
            Progress::Response(self.respond(&response.with_header("Content-Type", "text/plain").bytes()))
        })
    }

    /// Adapts a response to the current request, which ends the exchange.
    pub(crate) fn respond(&mut self, response: &[u8]) -> Bytes {
        let end = response.windows(4).position(|it| it == b"\r\n\r\n").expect("a response has a complete head");
        let connection: &[u8] = if self.should_close { b"\r\nConnection: close" } else { b"" };
        let rest = if self.is_head { &response[end..end + 4] } else { &response[end..] };
        *self = Self { is_finished: self.should_close, ..Self::default() };
        [&response[..end], connection, rest].concat().into()
    }

    fn parse(&mut self, buffer: &mut BytesMut, max_body: usize) -> Result<Progress, Rejection> {
        let Some((mut request, is_1_0, head_size)) = parse_head(buffer)? else { return Ok(Progress::Incomplete) };
        self.is_head = request.method == "HEAD";
        self.should_close = is_1_0 || header_values(&request, "Connection").any(|it| it.eq_ignore_ascii_case("close"));
        // Browsers add one of these to whatever a page sends. `none` is a URL that the user opened.
        if request.header("Origin").is_some() || request.header("Sec-Fetch-Site").is_some_and(|site| site != "none") {
            return Err((403, "cannot accept requests from web pages".into()));
        }
        if may_be_dns_rebinding(&request) {
            return Err((403, "cannot accept a browser's request for this host name: use an IP address".into()));
        }
        if !is_1_0 && header_values(&request, "Host").count() != 1 {
            return Err((400, "expected exactly one Host header".into()));
        }
        let expectation = request.header("Expect").filter(|_| !is_1_0);
        if expectation.is_some_and(|it| !it.eq_ignore_ascii_case("100-continue")) {
            return Err((417, "unknown Expect header: expected 100-continue".into()));
        }
        let Some((body, body_size)) = parse_body(&request, &buffer[head_size..], max_body)? else {
            if expectation.is_none() || std::mem::replace(&mut self.has_continued, true) {
                return Ok(Progress::Incomplete);
            }
            return Ok(Progress::Response(Bytes::from_static(b"HTTP/1.1 100 Continue\r\n\r\n")));
        };
        buffer.advance(head_size + body_size);
        if !request.target.starts_with(['/', '*']) {
            request.target =
                Url::parse(&request.target).map_err(|reason| (400, format!("invalid URL: {reason}")))?.target;
        }
        if self.is_head {
            request.method = "GET".into();
        }
        request.headers.retain(|(name, _)| !HOP_HEADERS.iter().any(|hop| hop.eq_ignore_ascii_case(name)));
        Ok(Progress::Request(request.with_body(body)))
    }
}

/// Returns whether a request could be from a page whose DNS name now points to this machine.
///
/// Such a page sends a `GET` without `Origin` or `Sec-Fetch-*`, but it can't leave out `Accept-Language`. A headless
/// browser may have no language, so its `User-Agent` counts too. Other clients can use any host name.
fn may_be_dns_rebinding(request: &HttpRequest) -> bool {
    let host = request.header("Host").unwrap_or("");
    let name = host.split_once(':').map_or(host, |(name, _)| name);
    let is_dns_name = name.contains('.') && name.parse::<Ipv4Addr>().is_err();
    let has_browser_agent = request.header("User-Agent").is_some_and(|agent| agent.contains("Gecko"));
    let is_browser = has_browser_agent || request.header("Accept-Language").is_some();
    is_dns_name && is_browser && request.header("Sec-Fetch-Mode").is_none()
}

/// Parses a request's head. Also returns whether it's HTTP/1.0, and its size.
fn parse_head(bytes: &[u8]) -> Result<Option<(HttpRequest, bool, usize)>, Rejection> {
    const TLS_HANDSHAKE: u8 = 0x16;
    let mut headers = [EMPTY_HEADER; MAX_HEADERS];
    let mut parsed = httparse::Request::new(&mut headers);
    let size = match parsed.parse(&bytes[..bytes.len().min(MAX_HEAD_BYTES)]) {
        Ok(Status::Complete(size)) => size,
        Ok(Status::Partial) if bytes.len() < MAX_HEAD_BYTES => return Ok(None),
        Ok(Status::Partial) | Err(httparse::Error::TooManyHeaders) => {
            return Err((431, format!("expected at most {MAX_HEADERS} headers in {MAX_HEAD_BYTES} bytes")));
        }
        Err(_) if bytes[0] == TLS_HANDSHAKE => return Err((400, "expected a plain HTTP request, without TLS".into())),
        Err(error) => return Err((400, format!("cannot parse the request: {error}"))),
    };
    let (method, target) = parsed.method.zip(parsed.path).expect("the head is complete");
    let header =
        |header: &httparse::Header<'_>| (header.name.into(), String::from_utf8_lossy(header.value).trim().into());
    let request =
        HttpRequest { headers: parsed.headers.iter().map(header).collect(), ..HttpRequest::new(method, target) };
    Ok(Some((request, parsed.version == Some(0), size)))
}

/// Returns the comma-separated values of all the headers with a name.
fn header_values<'a>(request: &'a HttpRequest, name: &'a str) -> impl Iterator<Item = &'a str> {
    let named = request.headers.iter().filter(|(other, _)| other.eq_ignore_ascii_case(name));
    named.flat_map(|(_, value)| value.split(',')).map(str::trim)
}

/// Returns a request's body and its encoded size, once it has arrived.
fn parse_body(request: &HttpRequest, bytes: &[u8], max: usize) -> Result<Option<(Vec<u8>, usize)>, Rejection> {
    let [encodings, mut lengths] =
        ["Transfer-Encoding", "Content-Length"].map(|it| Vec::from_iter(header_values(request, it)));
    lengths.dedup();
    match (&encodings[..], &lengths[..]) {
        ([], []) => Ok(Some((Vec::new(), 0))),
        ([], [length]) if !length.is_empty() && length.bytes().all(|byte| byte.is_ascii_digit()) => {
            let size = length.parse().ok().filter(|size| *size <= max).ok_or_else(|| too_large(max))?;
            Ok(bytes.get(..size).map(|body: &[u8]| (body.to_vec(), size)))
        }
        ([encoding], []) if encoding.eq_ignore_ascii_case("chunked") => match parse_chunks(bytes, max)? {
            None if bytes.len() > max => Err(too_large(max)),
            body => Ok(body),
        },
        ([_, ..], []) => Err((501, "unknown Transfer-Encoding: expected chunked".into())),
        _ => Err((400, "invalid Content-Length: expected one number, without Transfer-Encoding".into())),
    }
}

fn parse_chunks(bytes: &[u8], max: usize) -> Result<Option<(Vec<u8>, usize)>, Rejection> {
    let invalid = || (400, "invalid chunk".to_owned());
    let (mut body, mut offset) = (Vec::new(), 0);
    loop {
        let Status::Complete((prefix, size)) = httparse::parse_chunk_size(&bytes[offset..]).map_err(|_| invalid())?
        else {
            return Ok(None);
        };
        offset += prefix;
        if size == 0 {
            return Ok(match httparse::parse_headers(&bytes[offset..], &mut [EMPTY_HEADER; MAX_HEADERS]) {
                Ok(Status::Complete((trailers, _))) => Some((body, offset + trailers)),
                Ok(Status::Partial) => None,
                Err(_) => return Err(invalid()),
            });
        }
        if size > max.saturating_sub(offset) as u64 {
            return Err(too_large(max));
        }
        let Some(chunk) = bytes[offset..].get(..size as usize + 2) else { return Ok(None) };
        body.extend_from_slice(chunk.strip_suffix(b"\r\n").ok_or_else(invalid)?);
        offset += chunk.len();
    }
}

fn too_large(max: usize) -> Rejection {
    (413, format!("the request is larger than {max} bytes"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    const CHUNKED: &str = "POST http://x/a?b HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1;e=1\r\n{\r\n1\r\n}\r\n0\r\nA: b\r\n\r\n";

    #[test]
    fn takes_one_request_at_a_time_however_it_arrives() {
        let expected = || Progress::Request(HttpRequest::new("POST", "/a?b").with_header("Host", "x").with_body("{}"));
        for text in [CHUNKED, "POST /a?b HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}"] {
            let (mut exchange, mut buffer) = (Exchange::default(), BytesMut::new());
            for byte in text.bytes() {
                assert_eq!(exchange.take_request(&mut buffer, 100), Progress::Incomplete);
                buffer.extend([byte]);
            }
            buffer.extend(b"GET /");
            assert_eq!((exchange.take_request(&mut buffer, 100), &buffer[..]), (expected(), &b"GET /"[..]));
        }
    }

    #[test]
    fn rejects_a_request_before_its_body_arrives() {
        let post = |rest: &str| format!("POST / HTTP/1.1\r\nHost: x\r\n{rest}\r\n\r\n");
        for (text, status, reason) in [
            (post("Content-Length: 10000000000"), 413, "larger than 100 bytes"),
            (post("Transfer-Encoding: chunked\r\n\r\nffffffffffffffff"), 413, "larger"),
            (post("Transfer-Encoding: chunked\r\n\r\n1\r\nab"), 400, "chunk"),
            (post("Transfer-Encoding: gzip"), 501, "chunked"),
            (post("Transfer-Encoding: chunked\r\nContent-Length: 1"), 400, "Content-Length"),
            (post("Content-Length: 1\r\nContent-Length: 2"), 400, "Content-Length"),
            (post("Content-Length: +1"), 400, "Content-Length"),
            (post("Expect: more"), 417, "Expect"),
            (post("origin: null"), 403, "web pages"),
            (post("Sec-Fetch-Site: same-site"), 403, "web pages"),
            (post(&format!("A: {}", "a".repeat(MAX_HEAD_BYTES))), 431, "headers"),
            ("GET / HTTP/1.1\r\n\r\n".into(), 400, "Host"),
            ("\x16\x03\x01".into(), 400, "TLS"),
        ] {
            let mut exchange = Exchange::default();
            let Progress::Response(response) = exchange.take_request(&mut text.as_str().into(), 100) else {
                panic!("{text}")
            };
            let response = String::from_utf8_lossy(&response);
            assert!(response.starts_with(&format!("HTTP/1.1 {status} ")) && response.contains(reason), "{response}");
            assert!(exchange.is_finished, "{text}");
        }
    }

    #[test]
    fn only_a_browser_is_rejected_for_its_host_name() {
        for (headers, is_accepted) in [
            ("Host: page.example:8081\r\nAccept-Language: en", false),
            ("Host: page.example\r\nAccept-Language: *", false),
            ("Host: page.example\r\nUser-Agent: Mozilla/5.0 (KHTML, like Gecko) HeadlessChrome/156.0", false),
            ("Host: registry.example:8081", true),
            ("Host: registry.example:8081\r\nUser-Agent: Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4", true),
            ("Host: registry.example:8081\r\nAccept-Language: *\r\nSec-Fetch-Mode: cors", true),
            ("Host: 192.0.2.1:8081\r\nAccept-Language: en", true),
            ("Host: [::1]:8081\r\nAccept-Language: en", true),
        ] {
            let text = format!("GET /subjects HTTP/1.1\r\n{headers}\r\n\r\n");
            let progress = Exchange::default().take_request(&mut text.as_str().into(), 100);
            assert_eq!(matches!(progress, Progress::Request(_)), is_accepted, "{headers}");
        }
    }

    #[test]
    fn a_damaged_request_is_rejected_or_reaches_the_simulation_unchanged() {
        let (mut rng, mut accepted) = (Rng::stream(1, "http"), 0);
        for _ in 0..20_000 {
            let mut buffer = BytesMut::from(CHUNKED);
            for _ in 0..=rng.below(3) {
                buffer[rng.below(CHUNKED.len() as u64) as usize] = b"\r\n :;0f9/\xff\0a"[rng.below(12) as usize];
            }
            if let Progress::Request(request) = Exchange::default().take_request(&mut buffer, 100) {
                let bytes = request.bytes();
                assert_eq!(HttpRequest::parse(&bytes), Ok(Some((request, bytes.len()))));
                accepted += 1;
            }
        }
        assert!((1_000..19_000).contains(&accepted), "{accepted} were accepted");
    }
}
