//! Envelopes, which a broker uses to forward a client's request to the active controller (KIP-590).
//!
//! An Envelope carries the serialized request, including its header, and the client's principal. The response comes
//! back the same way. A `NOT_CONTROLLER` response never reaches the client: it becomes the Envelope's own error, and
//! the broker looks up the active controller again.

use super::socket_server::{Enveloped, Pending};
use crate::wire::acl::Caller;
use crate::wire::messages::{EnvelopeRequest, EnvelopeResponse};
use crate::wire::{
    ApiKey, ApiRange, ErrorCode, FrameError, Request, RequestKind, Response, ResponseKind, StrBytes, get_varint,
    put_varint,
};
use bytes::{Bytes, BytesMut};

const CLIENT_ADDRESS: &[u8] = &[127, 0, 0, 1];

/// Wraps a request from `caller` in an Envelope.
pub fn seal(request: &Request, caller: &Caller) -> RequestKind {
    // Skip the length prefix.
    let data = request.frame().slice(4..);
    let envelope = EnvelopeRequest::default()
        .with_request_data(data)
        .with_request_principal(Some(serialize_principal(&caller.principal)))
        .with_client_host_address(Bytes::from_static(CLIENT_ADDRESS));
    RequestKind::Envelope(envelope)
}

/// Serializes a principal like `DefaultKafkaPrincipalBuilder` does: version 0, type, name, and no token.
fn serialize_principal(principal: &str) -> Bytes {
    let (kind, name) = principal.split_once(':').expect("a principal has a type and a name");
    let mut out = BytesMut::from(&[0, 0][..]);
    for text in [kind, name] {
        put_varint(&mut out, text.len() as u32 + 1);
        out.extend_from_slice(text.as_bytes());
    }
    // No token, and no tagged fields.
    out.extend_from_slice(&[0, 0]);
    out.freeze()
}

/// Parses the output of [`serialize_principal`]. Returns `None` for anything else.
fn deserialize_principal(bytes: &[u8]) -> Option<String> {
    let mut rest = bytes.strip_prefix(&[0, 0])?;
    let mut read_string = || {
        let length = get_varint(&mut rest).ok()? as usize;
        let (text, after) = rest.split_at_checked(length.checked_sub(1)?)?;
        rest = after;
        std::str::from_utf8(text).ok()
    };
    Some(format!("{}:{}", read_string()?, read_string()?))
}

/// Unpacks an Envelope. Returns the handle for responding, the inner request, and the original caller.
///
/// # Errors
/// Returns `INVALID_REQUEST` if the request is malformed or can't be forwarded, or `UNSUPPORTED_VERSION` if its version
/// isn't supported.
pub fn open(
    pending: &Pending,
    envelope: &EnvelopeRequest,
    apis: &'static [ApiRange],
) -> Result<(Pending, Request, Caller), ErrorCode> {
    let request = Request::decode_for(&envelope.request_data, apis).map_err(|error| match error {
        FrameError::UnsupportedVersion(..) => ErrorCode::UNSUPPORTED_VERSION,
        _ => ErrorCode::INVALID_REQUEST,
    })?;
    if !super::is_forwarded(&request.body) {
        return Err(ErrorCode::INVALID_REQUEST);
    }
    let header = Enveloped { version: pending.version, correlation_id: pending.correlation_id };
    let inner = Pending { envelope: Some(header), ..Pending::new(pending.conn, &request) };
    let principal =
        envelope.request_principal.as_deref().and_then(deserialize_principal).ok_or(ErrorCode::INVALID_REQUEST)?;
    Ok((inner, request, Caller { principal: StrBytes::from_string(principal), ..Caller::ANONYMOUS }))
}

/// Wraps a response in an Envelope response.
pub(super) fn wrap(envelope: Enveloped, response: Response) -> Response {
    let error_response =
        |error: ErrorCode| EnvelopeResponse::default().with_response_data(None).with_error_code(error.0);
    let body = match error_of(&response.body) {
        ErrorCode::NOT_CONTROLLER => error_response(ErrorCode::NOT_CONTROLLER),
        _ if is_from_quorum_follower(&response.body) => error_response(ErrorCode::NOT_CONTROLLER),
        _ if !response.body.fits(response.version) => error_response(ErrorCode::UNKNOWN_SERVER_ERROR),
        _ => EnvelopeResponse::default().with_response_data(Some(response.frame().slice(4..))),
    };
    let (version, correlation_id) = (envelope.version, envelope.correlation_id);
    Response { api: ApiKey::Envelope, version, correlation_id, body: ResponseKind::Envelope(body) }
}

/// DescribeQuorum comes from Raft, which has its own error for a node that isn't the leader.
fn is_from_quorum_follower(body: &ResponseKind) -> bool {
    let ResponseKind::DescribeQuorum(body) = body else { return false };
    body.topics
        .iter()
        .flat_map(|topic| &topic.partitions)
        .any(|it| it.error_code == ErrorCode::NOT_LEADER_OR_FOLLOWER.0)
}

/// Extracts the inner response from an Envelope response.
///
/// # Errors
/// Passes on `NOT_CONTROLLER` and `UNSUPPORTED_VERSION`. Returns `UNKNOWN_SERVER_ERROR` for any other Envelope error,
/// or if there's no readable response.
pub fn unwrap(response: &EnvelopeResponse, api: ApiKey, version: i16) -> Result<ResponseKind, ErrorCode> {
    match ErrorCode(response.error_code) {
        ErrorCode::NONE => {}
        error @ (ErrorCode::NOT_CONTROLLER | ErrorCode::UNSUPPORTED_VERSION) => return Err(error),
        // Other errors mean that the servers are incompatible, and would make no sense to the client.
        _ => return Err(ErrorCode::UNKNOWN_SERVER_ERROR),
    }
    let data = response.response_data.as_ref().ok_or(ErrorCode::UNKNOWN_SERVER_ERROR)?;
    Response::decode(data, api, version).map(|response| response.body).map_err(|_| ErrorCode::UNKNOWN_SERVER_ERROR)
}

/// Returns the top-level error in a controller's response. If the response has an error per topic or resource, returns
/// the first one.
pub fn error_of(body: &ResponseKind) -> ErrorCode {
    let code = match body {
        ResponseKind::Envelope(body) => body.error_code,
        ResponseKind::BrokerRegistration(body) => body.error_code,
        ResponseKind::BrokerHeartbeat(body) => body.error_code,
        ResponseKind::ControllerRegistration(body) => body.error_code,
        ResponseKind::AlterPartition(body) => body.error_code,
        ResponseKind::AllocateProducerIds(body) => body.error_code,
        ResponseKind::AssignReplicasToDirs(body) => body.error_code,
        ResponseKind::UnregisterBroker(body) => body.error_code,
        ResponseKind::UpdateFeatures(body) => body.error_code,
        ResponseKind::ElectLeaders(body) => body.error_code,
        ResponseKind::AlterPartitionReassignments(body) => body.error_code,
        ResponseKind::ListPartitionReassignments(body) => body.error_code,
        ResponseKind::CreateAcls(body) => body.results.first().map_or(0, |result| result.error_code),
        ResponseKind::DeleteAcls(body) => body.filter_results.first().map_or(0, |result| result.error_code),
        ResponseKind::AlterClientQuotas(body) => body.entries.first().map_or(0, |entry| entry.error_code),
        ResponseKind::AlterUserScramCredentials(body) => body.results.first().map_or(0, |result| result.error_code),
        ResponseKind::CreateTopics(body) => body.topics.first().map_or(0, |topic| topic.error_code),
        ResponseKind::DeleteTopics(body) => body.responses.first().map_or(0, |topic| topic.error_code),
        ResponseKind::CreatePartitions(body) => body.results.first().map_or(0, |topic| topic.error_code),
        ResponseKind::AlterConfigs(body) => body.responses.first().map_or(0, |resource| resource.error_code),
        ResponseKind::IncrementalAlterConfigs(body) => body.responses.first().map_or(0, |resource| resource.error_code),
        _ => 0,
    };
    ErrorCode(code)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_principal_round_trips_through_an_envelope() {
        assert_eq!(&serialize_principal("User:ANONYMOUS")[..], b"\x00\x00\x05User\x0aANONYMOUS\x00\x00");
        for name in ["User:a", "User:CN=x:y", &format!("User:{}", "long".repeat(99))] {
            assert_eq!(deserialize_principal(&serialize_principal(name)).as_deref(), Some(name));
        }
        for broken in [&b""[..], b"\x00\x01", b"\x00\x00\x05Us", b"\x00\x00\xff\xff\xff\xff\xff", b"\x00\x00\x00\x00"] {
            assert_eq!(deserialize_principal(broken), None);
        }
    }
}
