//! Requests and responses, and their conversion to and from frames.

use super::api::{ApiRange, BROKER_APIS, range_in};
use super::bodies::{RequestKind, ResponseKind};
use super::codec::{Reader, Writer};
use super::controller_requests::ControlMessage;
use super::http::{HttpRequest, HttpResponse};
use super::schema::{Direction, REQUEST_HEADER, RESPONSE_HEADER};
use super::zookeeper::ZkMessage;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use kafka_protocol::messages::{ApiKey, RequestHeader, ResponseHeader};
use kafka_protocol::protocol::StrBytes;
use std::fmt;
use std::sync::Arc;

/// Anything that can be sent over a connection.
#[derive(Clone, Debug)]
pub enum Message {
    /// A request between simulated machines.
    Request(Arc<Request>),
    /// A response between simulated machines.
    Response(Arc<Response>),
    /// A raw frame without its length prefix. It's either unparsed input from outside the simulation, or a bare SASL
    /// token going out.
    Frame(Bytes),
    /// A request to a service that runs alongside the cluster.
    HttpRequest(Arc<HttpRequest>),
    /// A response from such a service.
    HttpResponse(Arc<HttpResponse>),
    /// A ZooKeeper message, between a client and a server or between two servers.
    ZooKeeper(Arc<ZkMessage>),
    /// A message between the controller and a broker that only exists in ZooKeeper mode.
    Control(Arc<ControlMessage>),
}

/// A request with its header fields.
#[derive(Clone, Debug, PartialEq)]
pub struct Request {
    pub api: ApiKey,
    /// The version that the body is encoded with.
    pub version: i16,
    /// Matches the response to this request.
    pub correlation_id: i32,
    /// `client.id`.
    pub client_id: StrBytes,
    pub body: RequestKind,
}

/// A response. Its API, version, and correlation ID match the request's.
#[derive(Clone, Debug, PartialEq)]
pub struct Response {
    pub api: ApiKey,
    pub version: i16,
    pub correlation_id: i32,
    pub body: ResponseKind,
}

const REQUEST_HEADER_SCHEMA: (i16, Direction) = (REQUEST_HEADER, Direction::Header);
const RESPONSE_HEADER_SCHEMA: (i16, Direction) = (RESPONSE_HEADER, Direction::Header);

/// The limit on a request's array elements and tagged fields, in total. Kafka has none, but an element that takes two
/// bytes on the wire takes a hundred times that in memory, along with its part of the response.
const MAX_REQUEST_ENTRIES: usize = 100_000;

/// Why a broker can't handle a frame. Kafka closes the connection in every case except
/// [`FrameError::ApiVersionsVersion`], which gets a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FrameError {
    /// The frame is too short to contain a header.
    TooShort(usize),
    /// The API key is unknown, or this listener doesn't support it.
    UnknownApi(i16),
    /// The version is outside the advertised range.
    UnsupportedVersion(i16, i16),
    /// An ApiVersions request has an unsupported version. It gets a version 0 response with `UNSUPPORTED_VERSION`, so
    /// that the client can retry (KIP-511). Contains the correlation ID.
    ApiVersionsVersion(i32),
    /// The header or body couldn't be parsed.
    Malformed(String),
    /// A request has more array elements and tagged fields than the simulation accepts.
    TooManyEntries,
}

impl fmt::Display for FrameError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooShort(n) => write!(f, "a frame of {n} bytes ends before its request header does"),
            Self::UnknownApi(key) => write!(f, "API key {key} is not served"),
            Self::UnsupportedVersion(key, version) => write!(f, "API key {key} is not served at version {version}"),
            Self::ApiVersionsVersion(_) => write!(f, "ApiVersions at a version that is not served"),
            Self::Malformed(reason) => write!(f, "the frame does not parse: {reason}"),
            Self::TooManyEntries => {
                write!(f, "the request has more than {MAX_REQUEST_ENTRIES} entries, which is the simulation's limit")
            }
        }
    }
}

impl std::error::Error for FrameError {}

impl Request {
    /// Writes the header, or only measures it, and returns its size.
    fn write_header(&self, out: Option<&mut BytesMut>) -> usize {
        let mut header = RequestHeader::default();
        header.request_api_key = self.api as i16;
        header.request_api_version = self.version;
        header.correlation_id = self.correlation_id;
        header.client_id = Some(self.client_id.clone());
        Writer::message(REQUEST_HEADER_SCHEMA, self.api.request_header_version(self.version), &header, out).size
    }

    /// Returns the request's wire format, including the length prefix.
    pub fn frame(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(self.size());
        out.put_i32(0);
        self.write_header(Some(&mut out));
        self.body.encode(&mut out, self.version);
        finish_frame(out)
    }

    /// Returns the length of [`Request::frame`].
    pub fn size(&self) -> usize {
        // The header has the API, version, correlation ID, client ID, and from v2, a count of tagged fields.
        let header = 10 + self.client_id.len() + usize::from(self.api.request_header_version(self.version) >= 2);
        debug_assert_eq!(header, self.write_header(None));
        4 + header + self.body.size(self.version)
    }

    /// Decodes a frame, without its length prefix, in the same order as a broker's listener: parse the header, check
    /// the API and version, and then parse the body. As in Kafka, trailing bytes are ignored.
    pub fn decode(frame: &Bytes) -> Result<Self, FrameError> {
        Self::decode_for(frame, BROKER_APIS)
    }

    /// Like [`Request::decode`], but for a listener that serves `apis`.
    pub fn decode_for(frame: &Bytes, apis: &[ApiRange]) -> Result<Self, FrameError> {
        if frame.len() < 8 {
            return Err(FrameError::TooShort(frame.len()));
        }
        let mut head = frame.clone();
        let (key, version, correlation_id) = (head.get_i16(), head.get_i16(), head.get_i32());
        let api = ApiKey::try_from(key).map_err(|()| FrameError::UnknownApi(key))?;
        let range = range_in(apis, api).ok_or(FrameError::UnknownApi(key))?;
        let (mut input, mut header) = (Reader::new(frame.clone()), RequestHeader::default());
        input.entries_left = MAX_REQUEST_ENTRIES;
        input.message(REQUEST_HEADER_SCHEMA, api.request_header_version(version), &mut header)?;
        if !(range.min..=range.max).contains(&version) {
            return Err(match api {
                ApiKey::ApiVersions => FrameError::ApiVersionsVersion(correlation_id),
                _ => FrameError::UnsupportedVersion(key, version),
            });
        }
        let body = RequestKind::decode(api, &mut input, version)?;
        Ok(Self { api, version, correlation_id, client_id: header.client_id.unwrap_or_default(), body })
    }
}

impl Response {
    /// Returns the response's wire format, including the length prefix.
    pub fn frame(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(self.size());
        out.put_i32(0);
        self.write_header(Some(&mut out));
        self.body.encode(&mut out, self.version);
        finish_frame(out)
    }

    /// Returns the length of [`Response::frame`].
    pub fn size(&self) -> usize {
        // The header has the correlation ID and, from v1, a count of tagged fields.
        let header = 4 + usize::from(self.api.response_header_version(self.version) >= 1);
        debug_assert_eq!(header, self.write_header(None));
        4 + header + self.body.size(self.version)
    }

    /// Decodes a frame, without its length prefix, as a response for `api` at `version`.
    pub fn decode(frame: &Bytes, api: ApiKey, version: i16) -> Result<Self, FrameError> {
        let (mut input, mut header) = (Reader::new(frame.clone()), ResponseHeader::default());
        input.message(RESPONSE_HEADER_SCHEMA, api.response_header_version(version), &mut header)?;
        let body = ResponseKind::decode(api, &mut input, version)?;
        Ok(Self { api, version, correlation_id: header.correlation_id, body })
    }

    /// Writes the header, or only measures it, and returns its size.
    fn write_header(&self, out: Option<&mut BytesMut>) -> usize {
        let header = ResponseHeader::default().with_correlation_id(self.correlation_id);
        Writer::message(RESPONSE_HEADER_SCHEMA, self.api.response_header_version(self.version), &header, out).size
    }
}

impl Message {
    /// Returns the message's wire format, including the length prefix.
    pub fn frame(&self) -> Bytes {
        match self {
            Self::Request(request) => request.frame(),
            Self::Response(response) => response.frame(),
            Self::Frame(bytes) => [&(bytes.len() as u32).to_be_bytes()[..], bytes].concat().into(),
            Self::HttpRequest(request) => request.bytes(),
            Self::HttpResponse(response) => response.bytes(),
            Self::ZooKeeper(message) => message.frame(),
            Self::Control(message) => message.frame(),
        }
    }

    /// Returns the message's size on the wire, including the length prefix.
    pub fn size(&self) -> usize {
        match self {
            Self::Request(request) => request.size(),
            Self::Response(response) => response.size(),
            Self::Frame(bytes) => bytes.len() + 4,
            Self::Control(message) => message.size(),
            Self::HttpRequest(_) | Self::HttpResponse(_) | Self::ZooKeeper(_) => self.frame().len(),
        }
    }

    /// Returns an HTTP message's first line without the protocol, such as `GET /subjects` or `200 OK`.
    pub fn http_summary(&self) -> Option<String> {
        match self {
            Self::HttpRequest(request) => Some(request.summary()),
            Self::HttpResponse(response) => Some(response.summary()),
            _ => None,
        }
    }
}

/// Reads the API key, version, and correlation ID from a request frame without its length prefix. Returns `None` if the
/// frame is too short or the API key is unknown.
pub fn request_head(frame: &[u8]) -> Option<(i16, i16, i32)> {
    let mut head = frame.get(..8)?;
    let (key, version, correlation_id) = (head.get_i16(), head.get_i16(), head.get_i32());
    ApiKey::try_from(key).ok().map(|_| (key, version, correlation_id))
}

fn finish_frame(mut out: BytesMut) -> Bytes {
    let length = out.len() as i32 - 4;
    out[..4].copy_from_slice(&length.to_be_bytes());
    out.freeze()
}
