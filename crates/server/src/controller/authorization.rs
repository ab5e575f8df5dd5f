//! Authorizes controller requests against the ACLs in the metadata.
//!
//! A broker forwards each request with the original caller's principal, and the controller makes the decision.

use super::QuorumController;
use crate::cluster::{Resource, ResourceType};
use crate::network::unauthorized_message;
use crate::quorum::LISTENER_NAME;
use crate::wire::acl::{AclOperation, Caller};
use crate::wire::messages::{
    BeginQuorumEpochResponse, CreateTopicsResponse, EndQuorumEpochResponse, EnvelopeResponse, FetchResponse,
    FetchSnapshotResponse, UpdateRaftVoterResponse, VoteResponse,
};
use crate::wire::{ErrorCode, RequestKind, ResponseKind, StrBytes, error_response};

/// A request split into its authorized and unauthorized parts.
pub(super) struct AuthorizationSplit {
    pub(super) authorized: RequestKind,
    denied_response: ResponseKind,
}

/// Returns the cluster permission that the whole request requires, if any.
fn required_cluster_operation(request: &RequestKind) -> Option<(AclOperation, &'static str)> {
    use RequestKind as R;
    match request {
        R::ElectLeaders(_)
        | R::AlterPartitionReassignments(_)
        | R::UpdateFeatures(_)
        | R::UnregisterBroker(_)
        | R::CreateAcls(_)
        | R::DeleteAcls(_)
        | R::AlterUserScramCredentials(_)
        | R::AddRaftVoter(_)
        | R::RemoveRaftVoter(_) => Some((AclOperation::Alter, "ALTER")),
        R::AlterClientQuotas(_) => Some((AclOperation::AlterConfigs, "ALTER_CONFIGS")),
        R::ListPartitionReassignments(_) | R::DescribeQuorum(_) => Some((AclOperation::Describe, "DESCRIBE")),
        R::ApiVersions(_)
        | R::CreateTopics(_)
        | R::DeleteTopics(_)
        | R::CreatePartitions(_)
        | R::AlterConfigs(_)
        | R::IncrementalAlterConfigs(_) => None,
        // The remaining APIs are for requests between nodes.
        _ => Some((AclOperation::ClusterAction, "CLUSTER_ACTION")),
    }
}

impl QuorumController {
    /// Returns an error response if the caller doesn't have the permission that the whole request requires.
    pub(super) fn unauthorized_response(
        &self,
        caller: &Caller,
        conn: crate::base::ConnId,
        request: &RequestKind,
        version: i16,
    ) -> Option<ResponseKind> {
        let (operation, name) = required_cluster_operation(request)?;
        let error = self.committed.authorize(caller, operation, Resource::Cluster).err()?;
        let code = error.0;
        Some(match request {
            RequestKind::Fetch(_) => FetchResponse::default().with_error_code(code).into(),
            RequestKind::FetchSnapshot(_) => FetchSnapshotResponse::default().with_error_code(code).into(),
            RequestKind::Vote(_) => VoteResponse::default().with_error_code(code).into(),
            RequestKind::BeginQuorumEpoch(_) => BeginQuorumEpochResponse::default().with_error_code(code).into(),
            RequestKind::EndQuorumEpoch(_) => EndQuorumEpochResponse::default().with_error_code(code).into(),
            RequestKind::UpdateRaftVoter(_) => UpdateRaftVoterResponse::default().with_error_code(code).into(),
            RequestKind::Envelope(_) => {
                EnvelopeResponse::default().with_response_data(None).with_error_code(code).into()
            }
            other => {
                let message = unauthorized_message(conn, self.listener(), LISTENER_NAME, name);
                error_response(other, version, error, Some(&message))
            }
        })
    }

    /// Splits off the parts of a request that the caller isn't authorized for. Returns `None` if there's nothing to
    /// split off.
    pub(super) fn split_by_authorization(
        &self,
        caller: &Caller,
        request: &RequestKind,
        version: i16,
    ) -> Option<AuthorizationSplit> {
        if !self.committed.has_authorizer() {
            return None;
        }
        let authorize = |operation, resource: Resource<'_>| self.committed.authorize(caller, operation, resource);
        let authorize_cluster_or_topic = |operation, topic: &str| {
            authorize(operation, Resource::Cluster).or_else(|_| authorize(operation, Resource::Topic(topic)))
        };
        let (mut authorized, mut denied) = (request.clone(), request.clone());
        let mut message = None;
        match (&mut authorized, &mut denied) {
            (RequestKind::CreateTopics(authorized), RequestKind::CreateTopics(denied)) => {
                message = Some("Authorization failed.");
                split_allowed(&mut authorized.topics, &mut denied.topics, |topic| {
                    authorize_cluster_or_topic(AclOperation::Create, &topic.name).is_ok()
                });
            }
            (RequestKind::DeleteTopics(authorized), RequestKind::DeleteTopics(denied)) => {
                let may_delete = |topic: &str| authorize_cluster_or_topic(AclOperation::Delete, topic).is_ok();
                split_allowed(&mut authorized.topic_names, &mut denied.topic_names, |name| may_delete(name));
                split_allowed(&mut authorized.topics, &mut denied.topics, |topic| {
                    let existing = self.committed.topics().by_id(topic.topic_id).map(|existing| &*existing.name);
                    topic.name.as_ref().map(|name| &***name).or(existing).is_none_or(may_delete)
                });
            }
            (RequestKind::CreatePartitions(authorized), RequestKind::CreatePartitions(denied)) => {
                split_allowed(&mut authorized.topics, &mut denied.topics, |topic| {
                    authorize(AclOperation::Alter, Resource::Topic(&topic.name)).is_ok()
                });
            }
            (RequestKind::AlterConfigs(authorized), RequestKind::AlterConfigs(denied)) => {
                split_allowed(&mut authorized.resources, &mut denied.resources, |r| {
                    authorize(AclOperation::AlterConfigs, config_acl_resource(r.resource_type, &r.resource_name))
                        .is_ok()
                });
            }
            (RequestKind::IncrementalAlterConfigs(authorized), RequestKind::IncrementalAlterConfigs(denied)) => {
                split_allowed(&mut authorized.resources, &mut denied.resources, |r| {
                    authorize(AclOperation::AlterConfigs, config_acl_resource(r.resource_type, &r.resource_name))
                        .is_ok()
                });
            }
            _ => return None,
        }
        let mut denied = error_response(&denied, version, ErrorCode::TOPIC_AUTHORIZATION_FAILED, message);
        set_authorization_errors(&mut denied);
        Some(AuthorizationSplit { authorized, denied_response: denied })
    }

    /// Merges the results for the unauthorized part of a request into the response for the rest.
    pub(super) fn merge_denied(&self, caller: &Caller, response: &mut ResponseKind, split: AuthorizationSplit) {
        if let ResponseKind::CreateTopics(response) = response {
            self.hide_configs(caller, response);
        }
        match (response, split.denied_response) {
            (ResponseKind::CreateTopics(response), ResponseKind::CreateTopics(denied)) => {
                response.topics.extend(denied.topics);
            }
            (ResponseKind::DeleteTopics(response), ResponseKind::DeleteTopics(denied)) => {
                response.responses.extend(denied.responses);
            }
            (ResponseKind::CreatePartitions(response), ResponseKind::CreatePartitions(denied)) => {
                response.results.extend(denied.results);
            }
            (ResponseKind::AlterConfigs(response), ResponseKind::AlterConfigs(denied)) => {
                response.responses.extend(denied.responses);
            }
            (ResponseKind::IncrementalAlterConfigs(response), ResponseKind::IncrementalAlterConfigs(denied)) => {
                response.responses.extend(denied.responses);
            }
            (response, denied) => unreachable!("cannot merge {denied:?} into {response:?}"),
        }
    }

    /// Hides a new topic's configs from a caller that doesn't have DescribeConfigs permission on it.
    fn hide_configs(&self, caller: &Caller, response: &mut CreateTopicsResponse) {
        for topic in response.topics.iter_mut().filter(|topic| topic.error_code == 0) {
            let allowed = self.committed.authorize(caller, AclOperation::DescribeConfigs, Resource::Topic(&topic.name));
            if let Err(error) = allowed {
                topic.topic_config_error_code = error.0;
                topic.num_partitions = -1;
                topic.replication_factor = -1;
                topic.configs = Some(Vec::new());
            }
        }
    }
}

/// Takes two copies of a list, and keeps the allowed items in `allowed` and the rest in `denied`.
fn split_allowed<T>(allowed: &mut Vec<T>, denied: &mut Vec<T>, is_allowed: impl Fn(&T) -> bool) {
    allowed.retain(&is_allowed);
    denied.retain(|item| !is_allowed(item));
}

/// Returns the ACL resource that controls changes to these configs.
fn config_acl_resource(kind: i8, name: &str) -> Resource<'_> {
    match ResourceType::from_value(kind) {
        Some(ResourceType::Topic) => Resource::Topic(name),
        Some(ResourceType::Group) => Resource::Group(name),
        _ => Resource::Cluster,
    }
}

/// Sets the authorization error that matches each config resource's type.
fn set_authorization_errors(denied: &mut ResponseKind) {
    let error_for = |kind: i8| {
        let error = config_acl_resource(kind, "").error();
        (error.0, Some(StrBytes::from_static_str(error.message())))
    };
    match denied {
        ResponseKind::AlterConfigs(body) => {
            for resource in &mut body.responses {
                (resource.error_code, resource.error_message) = error_for(resource.resource_type);
            }
        }
        ResponseKind::IncrementalAlterConfigs(body) => {
            for resource in &mut body.responses {
                (resource.error_code, resource.error_message) = error_for(resource.resource_type);
            }
        }
        ResponseKind::CreatePartitions(body) => {
            for topic in &mut body.results {
                topic.error_message = None;
            }
        }
        _ => {}
    }
}
