//! Authorizes requests against the ACLs in this broker's metadata.
//!
//! Most handlers authorize each resource in a request separately, so a client gets results for the resources it can
//! access and errors for the rest. This module also checks the requests that are authorized as a whole.

use super::group_requests::group_error_response;
use super::transaction_requests::{end_txn_response, init_producer_id_response};
use super::{Broker, Served, str_bytes};
use crate::base::ConnId;
use crate::cluster::Resource;
use crate::network::{Pending, unauthorized_message};
use crate::wire::acl::AclOperation;
use crate::wire::messages::describe_user_scram_credentials_response::DescribeUserScramCredentialsResult;
use crate::wire::messages::{
    AddOffsetsToTxnResponse, AddPartitionsToTxnResponse, ConsumerGroupHeartbeatRequest, DescribeAclsRequest,
    DescribeAclsResponse, DescribeClientQuotasResponse, DescribeLogDirsResponse, DescribeUserScramCredentialsResponse,
    InitProducerIdRequest, ListConfigResourcesResponse, OffsetDeleteResponse,
};
use crate::wire::{ErrorCode, RequestKind, ResponseKind};

/// The first AddPartitionsToTxn version that only brokers send.
const FIRST_BROKER_ONLY_ADD_PARTITIONS_VERSION: i16 = 4;

/// The first DescribeLogDirs version with a top-level error code.
const FIRST_LOG_DIRS_VERSION_WITH_ERROR: i16 = 3;

impl Broker {
    /// Returns `true` if the connection's principal may perform `operation` on `resource`.
    pub(super) fn allows(&self, conn: ConnId, operation: AclOperation, resource: Resource<'_>) -> bool {
        !self.metadata.has_authorizer() || self.metadata.allows(&self.server.caller(conn), operation, resource)
    }

    /// Like `allows`, but returns a `Result`.
    ///
    /// # Errors
    /// Returns the resource's authorization error if the operation is denied.
    pub(super) fn authorize(
        &self,
        conn: ConnId,
        operation: AclOperation,
        resource: Resource<'_>,
    ) -> Result<(), ErrorCode> {
        if self.allows(conn, operation, resource) { Ok(()) } else { Err(resource.error()) }
    }

    /// Filters the `operations` bitmask down to those that the connection's principal may perform.
    pub(super) fn allowed_operations(&self, conn: ConnId, operations: i32, resource: Resource<'_>) -> i32 {
        self.metadata.allowed_operations(&self.server.caller(conn), operations, resource)
    }

    /// Returns the allowed cluster operations as a bitmask, or 0 if the principal can't describe the cluster.
    pub(super) fn allowed_cluster_operations(&self, conn: ConnId) -> i32 {
        match self.allows(conn, AclOperation::Describe, Resource::Cluster) {
            true => self.allowed_operations(conn, super::disabled_features::CLUSTER_OPERATIONS, Resource::Cluster),
            false => 0,
        }
    }

    /// Returns the error response if the request is authorized as a whole and its sender doesn't have permission.
    pub(super) fn unauthorized_response(&self, pending: &Pending, request: &RequestKind) -> Option<ResponseKind> {
        use AclOperation::{ClusterAction, Delete, Describe, DescribeConfigs, Read, Write};
        if !self.metadata.has_authorizer() {
            return None;
        }
        let (conn, version) = (pending.conn, pending.version);
        let denied = |operation, resource: Resource<'_>| self.authorize(conn, operation, resource).err();
        let check_group =
            |id: &str| denied(Read, Resource::Group(id)).map(|error| group_error_response(request, version, error));
        match request {
            RequestKind::JoinGroup(body) => check_group(&body.group_id),
            RequestKind::SyncGroup(body) => check_group(&body.group_id),
            RequestKind::Heartbeat(body) => check_group(&body.group_id),
            RequestKind::LeaveGroup(body) => check_group(&body.group_id),
            RequestKind::ConsumerGroupHeartbeat(body) => check_group(&body.group_id).or_else(|| {
                self.subscription_authorization_error(conn, body)
                    .map(|error| group_error_response(request, version, error))
            }),
            RequestKind::OffsetDelete(body) => denied(Delete, Resource::Group(&body.group_id))
                .map(|error| OffsetDeleteResponse::default().with_error_code(error.0).into()),
            RequestKind::InitProducerId(body) => self
                .init_producer_id_authorization_error(conn, body)
                .map(|error| init_producer_id_response(version, Err(error))),
            RequestKind::EndTxn(body) => denied(Write, Resource::TransactionalId(&body.transactional_id))
                .map(|error| end_txn_response(version, Err(error))),
            RequestKind::AddOffsetsToTxn(body) => denied(Write, Resource::TransactionalId(&body.transactional_id))
                .or_else(|| denied(Read, Resource::Group(&body.group_id)))
                .map(|error| AddOffsetsToTxnResponse::default().with_error_code(error.0).into()),
            RequestKind::AddPartitionsToTxn(_) if version >= FIRST_BROKER_ONLY_ADD_PARTITIONS_VERSION => {
                denied(ClusterAction, Resource::Cluster)
                    .map(|error| AddPartitionsToTxnResponse::default().with_error_code(error.0).into())
            }
            RequestKind::DescribeLogDirs(_) => denied(Describe, Resource::Cluster).map(|error| {
                let error = if version >= FIRST_LOG_DIRS_VERSION_WITH_ERROR { error } else { ErrorCode::NONE };
                DescribeLogDirsResponse::default().with_error_code(error.0).into()
            }),
            RequestKind::ListConfigResources(_) => denied(DescribeConfigs, Resource::Cluster)
                .map(|error| ListConfigResourcesResponse::default().with_error_code(error.0).into()),
            RequestKind::DescribeClientQuotas(_) => denied(DescribeConfigs, Resource::Cluster).map(|error| {
                let response = DescribeClientQuotasResponse::default().with_error_code(error.0);
                response.with_error_message(None).with_entries(None).into()
            }),
            RequestKind::DescribeUserScramCredentials(body) => denied(Describe, Resource::Cluster).map(|error| {
                let result = DescribeUserScramCredentialsResult::default().with_error_code(error.0);
                let results = vec![result.with_error_message(None); body.users.as_ref().map_or(0, Vec::len)];
                let response = DescribeUserScramCredentialsResponse::default().with_error_code(error.0);
                response.with_error_message(None).with_results(results).into()
            }),
            _ => None,
        }
    }

    /// Returns an authorization error if the member can't describe one of the topics it subscribes to.
    fn subscription_authorization_error(
        &self,
        conn: ConnId,
        body: &ConsumerGroupHeartbeatRequest,
    ) -> Option<ErrorCode> {
        let names = body.subscribed_topic_names.iter().flatten();
        let mut errors = names.map(|name| self.authorize(conn, AclOperation::Describe, Resource::Topic(name)));
        errors.find_map(Result::err)
    }

    /// Returns an authorization error if the caller isn't allowed to get a producer ID.
    fn init_producer_id_authorization_error(&self, conn: ConnId, body: &InitProducerIdRequest) -> Option<ErrorCode> {
        if let Some(id) = &body.transactional_id {
            return self.authorize(conn, AclOperation::Write, Resource::TransactionalId(id)).err();
        }
        let error = self.authorize(conn, AclOperation::IdempotentWrite, Resource::Cluster).err()?;
        (!self.metadata.may_write_somewhere(&self.server.caller(conn))).then_some(error)
    }

    /// Handles DescribeAcls.
    pub(super) fn describe_acls(&self, pending: &Pending, body: &DescribeAclsRequest) -> Served {
        let error_response = |error: ErrorCode, message: &str| {
            DescribeAclsResponse::default().with_error_code(error.0).with_error_message(Some(str_bytes(message)))
        };
        let response = if !self.metadata.has_authorizer() {
            error_response(ErrorCode::SECURITY_DISABLED, "No Authorizer is configured on the broker")
        } else if let Err(error) = self.authorize(pending.conn, AclOperation::Describe, Resource::Cluster) {
            let name = if self.server.user(pending.conn).is_some() { "SASL_PLAINTEXT" } else { "PLAINTEXT" };
            error_response(error, &unauthorized_message(pending.conn, self.listener(), name, "DESCRIBE"))
        } else {
            self.metadata.describe_acls(body)
        };
        Served::Now(response.into())
    }
}
