//! Responds to requests for disabled features the way Kafka does, so clients fail fast.
//!
//! Delegation tokens and re-authentication are always disabled. The consumer group protocol can be disabled with
//! `group.coordinator.rebalance.protocols` or `group.version`.

use crate::wire::acl::Caller;
use crate::wire::messages::consumer_group_describe_response::DescribedGroup;
use crate::wire::messages::{
    ConsumerGroupDescribeResponse, ConsumerGroupHeartbeatResponse, CreateDelegationTokenResponse,
    DescribeDelegationTokenResponse, ExpireDelegationTokenResponse, GroupId, RenewDelegationTokenResponse,
    SaslAuthenticateResponse, SaslHandshakeResponse,
};
use crate::wire::{ErrorCode, RequestKind, ResponseKind, StrBytes};

/// The bitmask of all group operations: READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, and ALTER_CONFIGS.
pub(super) const GROUP_OPERATIONS: i32 = 1 << 3 | 1 << 6 | 1 << 8 | 1 << 10 | 1 << 11;

/// The bitmask of all topic operations: the group operations plus WRITE, CREATE, and ALTER.
pub(super) const TOPIC_OPERATIONS: i32 = GROUP_OPERATIONS | 1 << 4 | 1 << 5 | 1 << 7;

/// The bitmask of all cluster operations: CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, and
/// IDEMPOTENT_WRITE.
pub(super) const CLUSTER_OPERATIONS: i32 = 1 << 5 | 1 << 7 | 1 << 8 | 1 << 9 | 1 << 10 | 1 << 11 | 1 << 12;

/// Builds the response to a request for a disabled feature. `user` is the authenticated caller, if any.
pub(super) fn disabled_feature_response(request: &RequestKind, user: Option<&Caller>) -> ResponseKind {
    let unsupported = ErrorCode::UNSUPPORTED_VERSION.0;
    match request {
        RequestKind::ConsumerGroupHeartbeat(_) => {
            ConsumerGroupHeartbeatResponse::default().with_error_code(unsupported).with_member_id(None).into()
        }
        RequestKind::ConsumerGroupDescribe(body) => {
            // Reject an empty ID the way Kafka does with these groups enabled. Kafka's tools send this request first,
            // so they never write offsets for an unnamed group.
            let error = |id: &GroupId| if id.is_empty() { ErrorCode::INVALID_GROUP_ID.0 } else { unsupported };
            let group = |id: &GroupId| DescribedGroup::default().with_group_id(id.clone()).with_error_code(error(id));
            ConsumerGroupDescribeResponse::default().with_groups(body.group_ids.iter().map(group).collect()).into()
        }
        RequestKind::SaslHandshake(_) => {
            SaslHandshakeResponse::default().with_error_code(ErrorCode::ILLEGAL_SASL_STATE.0).into()
        }
        RequestKind::SaslAuthenticate(_) => {
            let message = "SaslAuthenticate request received after successful authentication";
            SaslAuthenticateResponse::default()
                .with_error_code(ErrorCode::ILLEGAL_SASL_STATE.0)
                .with_error_message(Some(StrBytes::from_static_str(message)))
                .into()
        }
        token => reject_delegation_token_request(token, user),
    }
}

/// Rejects a delegation token request. Tokens require authentication, which a PLAINTEXT listener doesn't offer.
/// Authenticated users are told that tokens are disabled.
fn reject_delegation_token_request(request: &RequestKind, user: Option<&Caller>) -> ResponseKind {
    let (ErrorCode(error), unset_timestamp) = match user {
        Some(_) => (ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED, 0),
        None => (ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, -1),
    };
    match request {
        RequestKind::CreateDelegationToken(_) => CreateDelegationTokenResponse::default()
            .with_error_code(error)
            .with_principal_type(StrBytes::from_static_str("User"))
            .with_principal_name(super::str_bytes(user.map_or("ANONYMOUS", Caller::name)))
            .with_issue_timestamp_ms(unset_timestamp)
            .with_expiry_timestamp_ms(unset_timestamp)
            .with_max_timestamp_ms(unset_timestamp)
            .into(),
        RequestKind::RenewDelegationToken(_) => RenewDelegationTokenResponse::default()
            .with_error_code(error)
            .with_expiry_timestamp_ms(unset_timestamp)
            .into(),
        RequestKind::ExpireDelegationToken(_) => ExpireDelegationTokenResponse::default()
            .with_error_code(error)
            .with_expiry_timestamp_ms(unset_timestamp)
            .into(),
        RequestKind::DescribeDelegationToken(_) => {
            DescribeDelegationTokenResponse::default().with_error_code(error).into()
        }
        other => unreachable!("the listener doesn't support this API: {other:?}"),
    }
}
