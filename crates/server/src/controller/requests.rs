//! Handles requests on a controller's listener (Kafka's `ControllerApis`).

use super::{Node, QuorumController};
use crate::base::ConnId;
use crate::cluster::{ApiError, KRAFT_FEATURE, MutationQuota, Outcome, update_features_error_response};
use crate::network::{Pending, envelope};
use crate::quorum::{RaftManager, Replica, Turn};
use crate::wire::acl::Caller;
use crate::wire::messages::{
    AllocateProducerIdsResponse, AlterPartitionReassignmentsResponse, AlterPartitionResponse,
    AssignReplicasToDirsResponse, BrokerHeartbeatRequest, BrokerHeartbeatResponse, BrokerRegistrationRequest,
    BrokerRegistrationResponse, ControllerRegistrationRequest, ControllerRegistrationResponse, EnvelopeResponse,
    UnregisterBrokerResponse, UpdateFeaturesRequest,
};
use crate::wire::metadata_records::{ControllerEndpoint, ControllerFeature, RegisterControllerRecord};
use crate::wire::quota::CONTROLLER_MUTATION_RATE;
use crate::wire::{
    ApiKey, CONTROLLER_APIS, ErrorCode, Request, RequestKind, ResponseKind, StrBytes, VersionedRecord, error_response,
};

/// The result of an operation on the active controller.
type OperationResult = Result<Outcome<ResponseKind>, ApiError>;

impl QuorumController {
    /// Serves a connection's queued requests until it's muted or none are left.
    pub(super) fn drain(&mut self, conn: ConnId, node: &mut Node<'_, '_>) {
        while let Ok(Some(request)) = self.server.next(conn, node.ctx) {
            let pending = Pending::new(conn, &request);
            let caller = self.server.caller(conn);
            self.serve(pending, &request, &caller, node);
        }
    }

    /// Sends a response on behalf of the Raft replica, then serves the requests that were queued after it.
    pub fn respond(&mut self, pending: &Pending, body: ResponseKind, node: &mut Node<'_, '_>) {
        self.server.respond(pending, body, node.ctx);
        self.drain(pending.conn, node);
    }

    fn serve(&mut self, pending: Pending, request: &Request, caller: &Caller, node: &mut Node<'_, '_>) {
        if let Some(rejection) = self.unauthorized_response(caller, pending.conn, &request.body, request.version) {
            return self.server.respond(&pending, rejection, node.ctx);
        }
        match &request.body {
            RequestKind::ApiVersions(body) => {
                let features = self.committed.features();
                let epoch = self.next_offset - 1;
                let response = features.api_versions(CONTROLLER_APIS, request.version, body, epoch);
                self.server.respond(&pending, ResponseKind::ApiVersions(response), node.ctx);
            }
            RequestKind::Envelope(body) => match envelope::open(&pending, body, CONTROLLER_APIS) {
                Ok((inner, request, caller)) => self.serve(inner, &request, &caller, node),
                Err(error) => {
                    let rejection = EnvelopeResponse::default().with_response_data(None).with_error_code(error.0);
                    self.server.respond(&pending, ResponseKind::Envelope(rejection), node.ctx);
                }
            },
            body @ (RequestKind::CreateAcls(_) | RequestKind::DeleteAcls(_)) if !self.committed.has_authorizer() => {
                let (error, message) = (ErrorCode::SECURITY_DISABLED, "No Authorizer is configured.");
                let rejection = error_response(body, request.version, error, Some(message));
                self.server.respond(&pending, rejection, node.ctx);
            }
            body if RaftManager::serves(body) => node.raft.request(pending, request, node.ctx, node.events),
            body => match self.run_within_quota(caller, request, node) {
                Ok(outcome) => {
                    let trigger = self.active_metadata().and_then(|state| state.election_trigger(body));
                    self.append_and_respond(pending, outcome, trigger, node);
                }
                Err(error) => {
                    let rejection = error_response(body, request.version, error.error, error.message.as_deref());
                    self.server.respond(&pending, rejection, node.ctx);
                }
            },
        }
    }

    /// Runs an operation, subject to the client's `controller_mutation_rate`.
    fn run_within_quota(&mut self, caller: &Caller, request: &Request, node: &mut Node<'_, '_>) -> OperationResult {
        let quota = first_strict_quota_version(request.api).and_then(|first| {
            let quota = self.committed.quotas().of(CONTROLLER_MUTATION_RATE, caller, &request.client_id)?;
            Some((quota, request.version >= first))
        });
        let Some((quota, is_strict)) = quota else {
            return self.run_authorized(caller, request, &mut MutationQuota::default(), node);
        };
        let before = self.mutation_quotas.get(&quota.shared_by).copied().unwrap_or_default();
        let mut remaining = before.refilled(quota.limit, self.config.mutation_burst, is_strict, node.ctx.now());
        let mut outcome = self.run_authorized(caller, request, &mut remaining, node)?;
        if let Some(wait) = remaining.throttle_time() {
            outcome.response.set_throttle_time(wait);
            node.ctx.fact(quota.exceeded(wait, before.throttle_time().is_some()));
        }
        self.mutation_quotas.insert(quota.shared_by, remaining);
        Ok(outcome)
    }

    /// Runs the parts of an operation that the caller is authorized for.
    fn run_authorized(
        &mut self,
        caller: &Caller,
        request: &Request,
        quota: &mut MutationQuota,
        node: &mut Node<'_, '_>,
    ) -> OperationResult {
        let (body, version) = (&request.body, request.version);
        let Some(split) = self.split_by_authorization(caller, body, version) else {
            return self.run_operation(body, version, quota, node);
        };
        let mut outcome = self.run_operation(&split.authorized, version, quota, node)?;
        self.merge_denied(caller, &mut outcome.response, split);
        Ok(outcome)
    }

    /// Runs an operation against the active state, which includes uncommitted records.
    fn run_operation(
        &mut self,
        body: &RequestKind,
        version: i16,
        quota: &mut MutationQuota,
        node: &mut Node<'_, '_>,
    ) -> OperationResult {
        let now = node.ctx.now();
        self.refresh_write_offset(node);
        let active = self.active.as_mut().ok_or(ErrorCode::NOT_CONTROLLER)?;
        let state = &active.state;
        match body {
            RequestKind::BrokerRegistration(body) => self.handle_broker_registration(body, node),
            RequestKind::BrokerHeartbeat(body) => self.handle_broker_heartbeat(body, node),
            RequestKind::ControllerRegistration(body) => Ok(handle_controller_registration(body)),
            RequestKind::AlterPartition(body) => Ok(state.alter_partition(body)?.map(ResponseKind::AlterPartition)),
            RequestKind::AssignReplicasToDirs(body) => {
                Ok(state.assign_replicas_to_dirs(body)?.map(ResponseKind::AssignReplicasToDirs))
            }
            RequestKind::AllocateProducerIds(body) => {
                let Outcome { records, response } = state.allocate_producer_ids(body.broker_id.0, body.broker_epoch)?;
                let ids_response = AllocateProducerIdsResponse::default()
                    .with_producer_id_start(response.into())
                    .with_producer_id_len(crate::cluster::PRODUCER_ID_BLOCK_SIZE);
                Ok(Outcome { records, response: ResponseKind::AllocateProducerIds(ids_response) })
            }
            RequestKind::CreateTopics(body) => {
                let outcome = state.create_topics(body, quota, node.ctx.rng());
                super::logging::log_create_topics(body, &outcome.response, node.ctx);
                Ok(outcome.map(ResponseKind::CreateTopics))
            }
            RequestKind::DeleteTopics(body) => {
                Ok(state.delete_topics(body, quota, version)?.map(ResponseKind::DeleteTopics))
            }
            RequestKind::CreatePartitions(body) => {
                Ok(state.create_partitions(body, quota, node.ctx.rng()).map(ResponseKind::CreatePartitions))
            }
            RequestKind::ElectLeaders(body) => {
                // Kafka never queues a request with an empty list, so it can't time out.
                if body.topic_partitions.as_ref().is_none_or(|topics| !topics.is_empty()) {
                    state.check_deadline(body.timeout_ms)?;
                }
                Ok(state.elect_leaders(body)?.map(ResponseKind::ElectLeaders))
            }
            RequestKind::AlterConfigs(body) => Ok(state.alter_configs(body).map(ResponseKind::AlterConfigs)),
            RequestKind::IncrementalAlterConfigs(body) => {
                Ok(state.incremental_alter_configs(body).map(ResponseKind::IncrementalAlterConfigs))
            }
            RequestKind::AlterPartitionReassignments(body) if body.topics.is_empty() => {
                Ok(Outcome::unchanged(AlterPartitionReassignmentsResponse::default().into()))
            }
            RequestKind::AlterPartitionReassignments(body) => {
                state.check_deadline(body.timeout_ms)?;
                Ok(state.alter_partition_reassignments(body).map(ResponseKind::AlterPartitionReassignments))
            }
            RequestKind::ListPartitionReassignments(body) => {
                let ongoing = state.list_partition_reassignments(body);
                Ok(Outcome::unchanged(ResponseKind::ListPartitionReassignments(ongoing)))
            }
            RequestKind::UpdateFeatures(body) => Ok(self.handle_update_features(body, node)),
            RequestKind::CreateAcls(body) => Ok(state.create_acls(body, node.ctx.rng()).map(ResponseKind::CreateAcls)),
            RequestKind::DeleteAcls(body) => Ok(state.delete_acls(body).map(ResponseKind::DeleteAcls)),
            RequestKind::AlterClientQuotas(body) => Ok(state.alter_client_quotas(body).map(Into::into)),
            RequestKind::AlterUserScramCredentials(body) => Ok(state.alter_scram_credentials(body).map(Into::into)),
            RequestKind::UnregisterBroker(body) => {
                let outcome = state.unregister_broker(body.broker_id.0)?;
                let response = UnregisterBrokerResponse::default().with_error_message(None);
                Ok(outcome.map(|()| ResponseKind::UnregisterBroker(response)))
            }
            other => unreachable!("unexpected API on the controller listener at {now}: {other:?}"),
        }
    }

    /// Handles UpdateFeatures. The Raft replica sets `kraft.version`, because the metadata log itself stores that
    /// level.
    fn handle_update_features(
        &mut self,
        body: &UpdateFeaturesRequest,
        node: &mut Node<'_, '_>,
    ) -> Outcome<ResponseKind> {
        let active = self.active.as_ref().expect("the caller checked that this controller is active");
        let mut outcome = active.state.update_features(body);
        let level = body.feature_updates.iter().find(|update| *update.feature == *KRAFT_FEATURE);
        if let Some(level) = level.filter(|_| outcome.response.error_code == 0) {
            let (level, validate_only) = (level.max_version_level, body.validate_only);
            let upgrade =
                |replica: &mut Replica, turn: &mut Turn<'_>| replica.upgrade_kraft_version(level, validate_only, turn);
            if let Err((error, message)) = node.raft.act(node.ctx, node.events, upgrade) {
                outcome = Outcome::unchanged(update_features_error_response(error, &message));
            }
            self.refresh_write_offset(node);
        }
        outcome.map(ResponseKind::UpdateFeatures)
    }

    fn handle_broker_registration(
        &mut self,
        body: &BrokerRegistrationRequest,
        node: &mut Node<'_, '_>,
    ) -> OperationResult {
        let now = node.ctx.now();
        let active = self.active.as_mut().ok_or(ErrorCode::NOT_CONTROLLER)?;
        let outcome = active.state.register_broker(body, &active.heartbeats, active.next_write_offset, now)?;
        let to_response = |epoch| BrokerRegistrationResponse::default().with_broker_epoch(epoch);
        Ok(outcome.map(|epoch| ResponseKind::BrokerRegistration(to_response(epoch))))
    }

    fn handle_broker_heartbeat(&mut self, body: &BrokerHeartbeatRequest, node: &mut Node<'_, '_>) -> OperationResult {
        let now = node.ctx.now();
        let active = self.active.as_mut().ok_or(ErrorCode::NOT_CONTROLLER)?;
        let outcome = active.state.process_heartbeat(body, &mut active.heartbeats, now)?;
        let reply = outcome.response;
        if reply.in_controlled_shutdown {
            let last = active.next_write_offset + outcome.records.len() as i64 - 1;
            active.heartbeats.set_shutdown_offset(body.broker_id.0, last);
        }
        let response = BrokerHeartbeatResponse::default()
            .with_is_caught_up(reply.is_caught_up)
            .with_is_fenced(reply.is_fenced)
            .with_should_shut_down(reply.should_shut_down);
        Ok(outcome.map(|_| ResponseKind::BrokerHeartbeat(response)))
    }
}

/// Returns the first version that supports THROTTLING_QUOTA_EXCEEDED, for APIs that create or delete partitions.
fn first_strict_quota_version(api: ApiKey) -> Option<i16> {
    match api {
        ApiKey::CreateTopics => Some(6),
        ApiKey::DeleteTopics => Some(5),
        ApiKey::CreatePartitions => Some(3),
        _ => None,
    }
}

fn handle_controller_registration(body: &ControllerRegistrationRequest) -> Outcome<ResponseKind> {
    let endpoint = |listener: &crate::wire::messages::controller_registration_request::Listener| ControllerEndpoint {
        name: listener.name.clone(),
        host: listener.host.clone(),
        port: listener.port,
        security_protocol: listener.security_protocol,
    };
    let feature = |feature: &crate::wire::messages::controller_registration_request::Feature| ControllerFeature {
        name: feature.name.clone(),
        min_supported_version: feature.min_supported_version,
        max_supported_version: feature.max_supported_version,
    };
    let record = RegisterControllerRecord {
        controller_id: body.controller_id,
        incarnation_id: body.incarnation_id,
        zk_migration_ready: body.zk_migration_ready,
        end_points: body.listeners.iter().map(endpoint).collect(),
        features: body.features.iter().map(feature).collect(),
    };
    let response = ControllerRegistrationResponse::default().with_error_message(Some(StrBytes::from_static_str("")));
    Outcome { records: vec![VersionedRecord::new(record, 0)], response: ResponseKind::ControllerRegistration(response) }
}

/// Converts a response to NOT_CONTROLLER, for a request whose records weren't committed before the controller lost
/// leadership.
pub(super) fn not_controller_response(pending: &Pending, response: &ResponseKind) -> ResponseKind {
    let error = ErrorCode::NOT_CONTROLLER.0;
    match response.clone() {
        ResponseKind::BrokerRegistration(_) => {
            ResponseKind::BrokerRegistration(BrokerRegistrationResponse::default().with_error_code(error))
        }
        ResponseKind::BrokerHeartbeat(_) => {
            ResponseKind::BrokerHeartbeat(BrokerHeartbeatResponse::default().with_error_code(error))
        }
        ResponseKind::AlterPartition(_) => {
            ResponseKind::AlterPartition(AlterPartitionResponse::default().with_error_code(error))
        }
        ResponseKind::AllocateProducerIds(_) => {
            ResponseKind::AllocateProducerIds(AllocateProducerIdsResponse::default().with_error_code(error))
        }
        ResponseKind::AssignReplicasToDirs(_) => {
            ResponseKind::AssignReplicasToDirs(AssignReplicasToDirsResponse::default().with_error_code(error))
        }
        ResponseKind::ControllerRegistration(_) => {
            ResponseKind::ControllerRegistration(ControllerRegistrationResponse::default().with_error_code(error))
        }
        ResponseKind::UnregisterBroker(_) => {
            ResponseKind::UnregisterBroker(UnregisterBrokerResponse::default().with_error_code(error))
        }
        other => with_error(other, pending.api, error),
    }
}

/// Sets `error` on every topic or resource in a response.
fn with_error(mut response: ResponseKind, api: ApiKey, error: i16) -> ResponseKind {
    match &mut response {
        ResponseKind::CreateTopics(body) => {
            for topic in &mut body.topics {
                topic.error_code = error;
            }
        }
        ResponseKind::DeleteTopics(body) => {
            for topic in &mut body.responses {
                topic.error_code = error;
            }
        }
        ResponseKind::CreatePartitions(body) => {
            for topic in &mut body.results {
                topic.error_code = error;
            }
        }
        ResponseKind::ElectLeaders(body) => body.error_code = error,
        ResponseKind::AlterConfigs(body) => {
            for result in &mut body.responses {
                result.error_code = error;
            }
        }
        ResponseKind::IncrementalAlterConfigs(body) => {
            for result in &mut body.responses {
                result.error_code = error;
            }
        }
        ResponseKind::UpdateFeatures(body) => body.error_code = error,
        ResponseKind::ListPartitionReassignments(body) => {
            body.error_code = error;
            body.topics = Vec::new();
        }
        ResponseKind::AlterPartitionReassignments(body) => body.error_code = error,
        ResponseKind::CreateAcls(body) => {
            for result in &mut body.results {
                result.error_code = error;
            }
        }
        ResponseKind::DeleteAcls(body) => {
            for result in &mut body.filter_results {
                result.error_code = error;
            }
        }
        ResponseKind::AlterClientQuotas(body) => {
            for result in &mut body.entries {
                result.error_code = error;
            }
        }
        ResponseKind::AlterUserScramCredentials(body) => {
            for result in &mut body.results {
                result.error_code = error;
            }
        }
        other => unreachable!("{api:?} responses are never deferred: {other:?}"),
    }
    response
}
