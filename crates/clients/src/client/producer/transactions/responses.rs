//! Handles responses to transactional requests (`TxnRequestHandler.handleResponse`).
//!
//! Each response leads to one of five actions: continue, retry, find a new coordinator, abort, or fail permanently.

use super::super::transaction_manager::TransactionManager;
use super::requests::{TransactionalRequest, TxnRequestKind};
use super::{CallNumber, GroupMetadata, TransactionError};
use crate::base::{Endpoint, SimDuration, SortedSet, TopicPartition};
use crate::client::exceptions::topic_authorization_message;
use crate::client::find_coordinator::{CoordinatorType, FoundCoordinator};
use crate::network::NodeId;
use crate::wire::messages::{
    AddPartitionsToTxnResponse, EndTxnResponse, FindCoordinatorResponse, InitProducerIdResponse,
    TxnOffsetCommitResponse,
};
use crate::wire::{ErrorCode, ErrorHandling, ResponseKind};
use std::sync::Arc;

/// The backoff for adding the first partition while the previous transaction is still completing (KAFKA-5482).
const CONCURRENT_BACKOFF: SimDuration = SimDuration::from_millis(20);

impl TransactionManager {
    /// Handles a response. Returns the coordinator's node and address if the response names one.
    pub fn handle_response(
        &mut self,
        request: TransactionalRequest,
        body: &ResponseKind,
    ) -> Option<(NodeId, Endpoint)> {
        match (&request.kind, body) {
            (TxnRequestKind::FindCoordinator(..), ResponseKind::FindCoordinator(body)) => {
                return self.handle_find_coordinator_response(request, body);
            }
            (TxnRequestKind::InitProducerId { is_bump, .. }, ResponseKind::InitProducerId(body)) => {
                let is_bump = *is_bump;
                self.handle_init_producer_id_response(request, is_bump, body);
            }
            (TxnRequestKind::AddPartitions { .. }, ResponseKind::AddPartitionsToTxn(body)) => {
                self.handle_add_partitions_response(request, body);
            }
            (TxnRequestKind::AddOffsets { offsets, group, .. }, ResponseKind::AddOffsetsToTxn(body)) => {
                let (offsets, group) = (offsets.clone(), group.clone());
                match ErrorCode(body.error_code) {
                    ErrorCode::NONE => {
                        // The application keeps waiting until the group coordinator has the offsets.
                        self.commit_offsets(offsets.iter().cloned(), group, request.call);
                        self.transaction.started = true;
                    }
                    ErrorCode::GROUP_AUTHORIZATION_FAILED => {
                        self.fail_abortable(request.call, group_authorization_error(&group.group));
                    }
                    error => self.handle_coordinator_error(request, error, "AddOffsetsToTxnResponse"),
                }
            }
            (TxnRequestKind::CommitOffsets { group, .. }, ResponseKind::TxnOffsetCommit(body)) => {
                let group = group.clone();
                self.handle_txn_offset_commit_response(request, &group, body);
            }
            (TxnRequestKind::EndTxn { is_commit, .. }, ResponseKind::EndTxn(body)) => {
                let is_commit = *is_commit;
                self.handle_end_txn_response(request, is_commit, body);
            }
            (_, other) => panic!("expected a response that matches the request, found {other:?}"),
        }
        None
    }

    /// Retries a request whose connection was lost.
    pub(in super::super) fn handle_disconnect(&mut self, request: TransactionalRequest) {
        if let super::requests::Destination::Coordinator(_) = self.destination(&request) {
            self.look_up_coordinator_for(&request);
        }
        self.retry(request);
    }

    /// Fails the call with an abortable error.
    fn fail_abortable(&mut self, call: Option<CallNumber>, error: TransactionError) {
        self.transaction.finish_call(call, Err(error.clone()));
        self.transition_to_abortable_error(error);
    }

    /// Fails the call with a fatal error.
    fn fail_fatal(&mut self, call: Option<CallNumber>, error: TransactionError) {
        self.transaction.finish_call(call, Err(error.clone()));
        self.transition_to_fatal_error(error);
    }

    /// Handles the coordinator errors that are common to all requests. `response` is the Java class name of the
    /// response.
    fn handle_coordinator_error(&mut self, request: TransactionalRequest, error: ErrorCode, response: &str) {
        match error {
            ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR => {
                self.look_up_transaction_coordinator();
                self.retry(request);
            }
            _ if error.treatment() != ErrorHandling::Fatal => self.retry(request),
            // Older coordinators return INVALID_PRODUCER_EPOCH instead of PRODUCER_FENCED.
            ErrorCode::INVALID_PRODUCER_EPOCH | ErrorCode::PRODUCER_FENCED => {
                self.fail_fatal(request.call, TransactionError::from_code(ErrorCode::PRODUCER_FENCED));
            }
            ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED
            | ErrorCode::INVALID_TXN_STATE
            | ErrorCode::INVALID_PRODUCER_ID_MAPPING => {
                self.fail_fatal(request.call, TransactionError::from_code(error))
            }
            ErrorCode::UNKNOWN_PRODUCER_ID => {
                let error = TransactionError::from_code(error);
                self.transaction.finish_call(request.call, Err(error.clone()));
                self.transition_to_abortable_or_fatal_error(error.clone(), error);
            }
            ErrorCode::TRANSACTION_ABORTABLE => self.fail_abortable(request.call, TransactionError::from_code(error)),
            _ => self
                .fail_fatal(request.call, unexpected(format!("Unexpected error in {response}: {}", error.message()))),
        }
    }

    fn handle_find_coordinator_response(
        &mut self,
        request: TransactionalRequest,
        body: &FindCoordinatorResponse,
    ) -> Option<(NodeId, Endpoint)> {
        let TxnRequestKind::FindCoordinator(coordinator_type, key) = &request.kind else {
            unreachable!("the caller matched on FindCoordinator")
        };
        let FoundCoordinator { error, message, node, endpoint } = body.into();
        match error {
            ErrorCode::NONE => {
                match coordinator_type {
                    CoordinatorType::Group => self.transaction.group_coordinator = Some(node),
                    CoordinatorType::Transaction => self.transaction.coordinator = Some(node),
                }
                return Some((node, endpoint));
            }
            error if error.treatment() != ErrorHandling::Fatal => self.retry(request),
            ErrorCode::GROUP_AUTHORIZATION_FAILED => {
                let error = group_authorization_error(key);
                self.fail_abortable(request.call, error);
            }
            ErrorCode::TRANSACTION_ABORTABLE => self.fail_abortable(request.call, TransactionError::from_code(error)),
            ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED => {
                self.fail_fatal(request.call, TransactionError::from_code(error));
            }
            _ => {
                let type_name = coordinator_type.name();
                let reason = message.as_ref().map_or("null", |message| message.as_str());
                let text = format!(
                    "Could not find a coordinator with type {type_name} with key {key} due to unexpected error: {reason}"
                );
                self.fail_fatal(request.call, unexpected(text));
            }
        }
        None
    }

    fn handle_init_producer_id_response(
        &mut self,
        request: TransactionalRequest,
        is_bump: bool,
        body: &InitProducerIdResponse,
    ) {
        match ErrorCode(body.error_code) {
            ErrorCode::NONE => {
                self.identity = (body.producer_id.0, body.producer_epoch);
                self.transition_to(super::ProducerState::Ready);
                if is_bump {
                    self.reset_sequences();
                }
                self.transaction.finish_call(request.call, Ok(()));
            }
            error @ (ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED | ErrorCode::CLUSTER_AUTHORIZATION_FAILED) => {
                self.fail_abortable(request.call, TransactionError::from_code(error));
            }
            // These errors aren't recoverable here.
            error @ (ErrorCode::INVALID_TXN_STATE
            | ErrorCode::INVALID_PRODUCER_ID_MAPPING
            | ErrorCode::UNKNOWN_PRODUCER_ID) => {
                let text = format!("Unexpected error in InitProducerIdResponse; {}", error.message());
                self.fail_fatal(request.call, unexpected(text));
            }
            error if !self.is_transactional() && error.treatment() != ErrorHandling::Fatal => self.retry(request),
            error => self.handle_coordinator_error(request, error, "InitProducerIdResponse"),
        }
    }

    fn handle_add_partitions_response(&mut self, request: TransactionalRequest, body: &AddPartitionsToTxnResponse) {
        let mut responded = SortedSet::new();
        let (mut unauthorized, mut errors) = (SortedSet::new(), Vec::new());
        for topic in &body.results_by_topic_v3_and_below {
            for result in &topic.results_by_partition {
                let tp = TopicPartition::new(&**topic.name, result.partition_index);
                match ErrorCode(result.partition_error_code) {
                    ErrorCode::NONE => {}
                    ErrorCode::CONCURRENT_TRANSACTIONS => {
                        // The previous transaction is almost done, so use a short backoff.
                        let is_first = self.transaction.partitions.is_empty();
                        let backoff = is_first.then_some(CONCURRENT_BACKOFF);
                        return self.retry(TransactionalRequest { backoff, ..request });
                    }
                    ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
                        unauthorized.insert(tp.topic.clone());
                    }
                    error if is_transaction_error(error) => {
                        let request = TransactionalRequest { backoff: None, ..request };
                        return self.handle_coordinator_error(request, error, "AddPartitionsToTxnResponse");
                    }
                    error => errors.push(format!("{tp}={error}")),
                }
                responded.insert(tp);
            }
        }
        self.clear_pending_partitions(&responded);
        if !unauthorized.is_empty() {
            let topics: Vec<&str> = unauthorized.iter().map(|topic| &**topic).collect();
            let text = topic_authorization_message(&topics.join(", "));
            self.fail_abortable(request.call, TransactionError::new(ErrorCode::TOPIC_AUTHORIZATION_FAILED, text));
        } else if !errors.is_empty() {
            let text = format!("Could not add partitions to transaction due to errors: {{{}}}", errors.join(", "));
            self.fail_abortable(request.call, unexpected(text));
        } else {
            self.transaction.partitions.extend(responded);
            self.transaction.started = true;
        }
    }

    fn handle_txn_offset_commit_response(
        &mut self,
        request: TransactionalRequest,
        group: &Arc<GroupMetadata>,
        body: &TxnOffsetCommitResponse,
    ) {
        let mut has_requested_lookup = false;
        for topic in &body.topics {
            for result in &topic.partitions {
                let tp = TopicPartition::new(&**topic.name, result.partition_index);
                let error = ErrorCode(result.error_code);
                match error {
                    ErrorCode::NONE => {
                        self.transaction.pending_offsets.remove(&tp);
                    }
                    ErrorCode::COORDINATOR_NOT_AVAILABLE
                    | ErrorCode::NOT_COORDINATOR
                    | ErrorCode::REQUEST_TIMED_OUT => {
                        if !std::mem::replace(&mut has_requested_lookup, true) {
                            self.look_up_group_coordinator(&group.group);
                        }
                    }
                    _ if error.treatment() != ErrorHandling::Fatal => {}
                    _ => {
                        self.transaction.pending_offsets.clear();
                        return self.handle_txn_offset_commit_error(request.call, group, error);
                    }
                }
            }
        }
        match self.transaction.pending_offsets.is_empty() {
            true => self.transaction.finish_call(request.call, Ok(())),
            false => self.retry(request),
        }
    }

    fn handle_txn_offset_commit_error(&mut self, call: Option<CallNumber>, group: &GroupMetadata, error: ErrorCode) {
        match error {
            ErrorCode::GROUP_AUTHORIZATION_FAILED => self.fail_abortable(call, group_authorization_error(&group.group)),
            ErrorCode::FENCED_INSTANCE_ID | ErrorCode::TRANSACTION_ABORTABLE => {
                self.fail_abortable(call, TransactionError::from_code(error));
            }
            ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION => {
                let reason = error.message();
                let text =
                    format!("Transaction offset Commit failed due to consumer group metadata mismatch: {reason}");
                self.fail_abortable(call, TransactionError::new(error, text));
            }
            ErrorCode::INVALID_PRODUCER_EPOCH | ErrorCode::PRODUCER_FENCED => {
                self.fail_fatal(call, TransactionError::from_code(ErrorCode::PRODUCER_FENCED));
            }
            ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED | ErrorCode::UNSUPPORTED_FOR_MESSAGE_FORMAT => {
                self.fail_fatal(call, TransactionError::from_code(error));
            }
            _ => {
                let text = format!("Unexpected error in TxnOffsetCommitResponse: {}", error.message());
                self.fail_fatal(call, unexpected(text));
            }
        }
    }

    fn handle_end_txn_response(&mut self, request: TransactionalRequest, is_commit: bool, body: &EndTxnResponse) {
        match ErrorCode(body.error_code) {
            ErrorCode::NONE => {
                if body.producer_id.0 != -1 {
                    // In transaction version 2, every transaction gets a new epoch.
                    self.identity = (body.producer_id.0, body.producer_epoch);
                    self.reset_sequences();
                }
                self.reset_transaction_state();
                self.transaction.finish_call(request.call, Ok(()));
            }
            ErrorCode::TRANSACTION_ABORTABLE if !is_commit => {
                // Aborting again would just loop.
                self.fail_fatal(request.call, unexpected("Failed to abort transaction"));
            }
            error => self.handle_coordinator_error(request, error, "EndTxnResponse"),
        }
    }
}

/// Returns whether a partition's error applies to the whole transaction.
fn is_transaction_error(error: ErrorCode) -> bool {
    error.treatment() != ErrorHandling::Fatal
        || matches!(
            error,
            ErrorCode::INVALID_PRODUCER_EPOCH
                | ErrorCode::PRODUCER_FENCED
                | ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                | ErrorCode::INVALID_TXN_STATE
                | ErrorCode::INVALID_PRODUCER_ID_MAPPING
                | ErrorCode::UNKNOWN_PRODUCER_ID
                | ErrorCode::TRANSACTION_ABORTABLE
        )
}

/// Returns an error that Java throws as a plain `KafkaException`.
fn unexpected(text: impl Into<Arc<str>>) -> TransactionError {
    TransactionError::new(ErrorCode::UNKNOWN_SERVER_ERROR, text)
}

fn group_authorization_error(group: &str) -> TransactionError {
    let text = format!("Not authorized to access group: {group}");
    TransactionError::new(ErrorCode::GROUP_AUTHORIZATION_FAILED, text)
}
