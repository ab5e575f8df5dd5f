//! Routes transaction requests to the coordinator for their transactional ID, and sends the responses.

use super::coordinators::{RequestToken, TRANSACTIONS_TOPIC, request_token, unpack_token};
use super::group::coordinator_partition;
use super::transaction::{TXN_VERSION_WITH_EPOCH_BUMP, TransactionShard, TxnShardResponse, Writer};
use super::{Broker, Served, Serving};
use crate::base::{TopicPartition, re2};
use crate::cluster::Resource;
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::add_partitions_to_txn_request::{AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction};
use crate::wire::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnResult, AddPartitionsToTxnTopicResult,
};
use crate::wire::messages::describe_transactions_response::TransactionState;
use crate::wire::messages::{
    AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, AddPartitionsToTxnRequest, AddPartitionsToTxnResponse,
    DescribeTransactionsRequest, DescribeTransactionsResponse, EndTxnRequest, EndTxnResponse, InitProducerIdRequest,
    InitProducerIdResponse, ListTransactionsRequest, ListTransactionsResponse, ProducerId,
};
use crate::wire::{ErrorCode, Request, RequestKind, ResponseKind, StrBytes};
use std::sync::Arc;

/// The first AddPartitionsToTxn version that is sent by partition leaders and can batch several transactions.
const MIN_BATCHED_VERSION: i16 = 4;

/// The part of a response that is ready while the request waits for its coordinators.
#[derive(Clone, Debug)]
pub(super) enum PartialTxnResponse {
    /// Nothing is ready. One coordinator provides the whole response.
    Whole,
    /// The result for each transaction in an AddPartitionsToTxn, with `None` for those still waiting.
    Added(Vec<Option<AddPartitionsToTxnResult>>),
}

impl Broker {
    /// Returns the partition of `__transaction_state` that stores a transactional ID.
    pub(super) fn partition_of_transaction(&self, id: &str) -> i32 {
        let existing_count =
            self.metadata.topics().by_name(TRANSACTIONS_TOPIC).map(|topic| topic.partitions.len() as i32);
        coordinator_partition(id, existing_count.unwrap_or(self.config.transactions.partitions))
    }

    /// Forwards a request to the coordinator for a transactional ID.
    fn forward_to_txn_coordinator(
        &mut self,
        id: &str,
        (pending, request): (&Pending, &Arc<Request>),
        serving: &mut Serving<'_, '_>,
        action: impl FnOnce(&mut TransactionShard, &mut super::transaction::Turn<'_>, RequestToken),
    ) -> Served {
        let request_id = self.transactions.add_pending(pending, request, PartialTxnResponse::Whole);
        let partition = self.partition_of_transaction(id);
        self.with_coordinator(partition, serving, |shard, turn| action(shard, turn, request_token(request_id, 0)));
        Served::Parked
    }

    /// Handles an InitProducerId that has a transactional ID.
    pub(super) fn init_transactional_producer(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &InitProducerIdRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let id = body.transactional_id.as_ref().expect("the caller checked for a transactional ID");
        let needs_id = match self.transactions.shard(self.partition_of_transaction(id)) {
            Ok(shard) => shard.needs_producer_id(body),
            Err(error) => return Served::Now(init_producer_id_response(pending.version, Err(error))),
        };
        let new_id = needs_id.then(|| self.producer_ids.generate(serving.ctx.now()));
        self.forward_to_txn_coordinator(id, (pending, request), serving, |shard, turn, token| {
            shard.init_producer_id(turn, token, body, new_id);
        })
    }

    pub(super) fn handle_end_txn(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &EndTxnRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let needs_id = match self.transactions.shard(self.partition_of_transaction(&body.transactional_id)) {
            Ok(shard) => shard.end_needs_producer_id(body, pending.version),
            Err(error) => return Served::Now(end_txn_response(pending.version, Err(error))),
        };
        let new_id = needs_id.then(|| self.producer_ids.generate(serving.ctx.now()));
        self.forward_to_txn_coordinator(&body.transactional_id, (pending, request), serving, |shard, turn, token| {
            shard.end_transaction(turn, token, (body, pending.version), new_id);
        })
    }

    /// Handles AddOffsetsToTxn, which adds a group's `__consumer_offsets` partition to a transaction.
    pub(super) fn handle_add_offsets_to_txn(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &AddOffsetsToTxnRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        if let Err(error) = self.transactions.shard(self.partition_of_transaction(&body.transactional_id)) {
            return Served::Now(AddOffsetsToTxnResponse::default().with_error_code(error.0).into());
        }
        let offsets_partition =
            TopicPartition::new(super::coordinators::OFFSETS_TOPIC, self.partition_of_group(&body.group_id));
        let writer = Writer {
            id: body.transactional_id.0.clone(),
            producer_id: body.producer_id.0,
            epoch: body.producer_epoch,
            version: 0,
        };
        self.forward_to_txn_coordinator(&body.transactional_id, (pending, request), serving, |shard, turn, token| {
            shard.add_partitions(turn, token, &writer, &[offsets_partition]);
        })
    }

    /// Handles AddPartitionsToTxn, either from a producer or from a partition leader on behalf of several producers.
    pub(super) fn handle_add_partitions_to_txn(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &AddPartitionsToTxnRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let transactions = requested_transactions(pending.version, body);
        let results: Vec<_> =
            transactions.iter().map(|transaction| self.immediate_add_partitions_result(pending, transaction)).collect();
        let waiting: Vec<usize> = (0..results.len()).filter(|n| results[*n].is_none()).collect();
        if waiting.is_empty() {
            return Served::Now(add_partitions_response(pending.version, results.into_iter().flatten().collect()));
        }
        let request_id = self.transactions.add_pending(pending, request, PartialTxnResponse::Added(results));
        for part in waiting {
            let transaction = &transactions[part];
            let (writer, partitions) = (to_writer(pending.version, transaction), topic_partitions(&transaction.topics));
            let coordinator = self.partition_of_transaction(&writer.id);
            self.with_coordinator(coordinator, serving, |shard: &mut TransactionShard, turn| {
                shard.add_partitions(turn, request_token(request_id, part), &writer, &partitions);
            });
        }
        Served::Parked
    }

    /// Returns the result for one transaction in an AddPartitionsToTxn if it needs no write, for example because a
    /// partition is unknown, the coordinator is on another broker, or the request is verify-only.
    fn immediate_add_partitions_result(
        &self,
        pending: &Pending,
        transaction: &AddPartitionsToTxnTransaction,
    ) -> Option<AddPartitionsToTxnResult> {
        let (version, requested_partitions) = (pending.version, topic_partitions(&transaction.topics));
        // A partition leader has already authorized its client's write.
        let authorize_write = |resource: Resource<'_>| match version < MIN_BATCHED_VERSION {
            true => self.authorize(pending.conn, AclOperation::Write, resource),
            false => Ok(()),
        };
        if let Err(error) = authorize_write(Resource::TransactionalId(&transaction.transactional_id)) {
            return Some(transaction_result(transaction, |_| error));
        }
        let error = |tp: &TopicPartition| match authorize_write(Resource::Topic(&tp.topic)) {
            Err(error) => Some(error),
            Ok(()) => (!self.partition_exists(tp)).then_some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
        };
        if requested_partitions.iter().any(|tp| error(tp).is_some()) {
            return Some(transaction_result(transaction, |tp| error(tp).unwrap_or(ErrorCode::OPERATION_NOT_ATTEMPTED)));
        }
        let shard = match self.transactions.shard(self.partition_of_transaction(&transaction.transactional_id)) {
            Ok(shard) => shard,
            Err(error) => return Some(transaction_result(transaction, |_| error)),
        };
        if !transaction.verify_only {
            return None;
        }
        Some(match shard.verify_partitions(&to_writer(version, transaction), &requested_partitions) {
            Ok(errors) => transaction_result(transaction, |tp| {
                errors[requested_partitions.iter().position(|other| other == tp).expect("the partition was requested")]
            }),
            Err(error) => transaction_result(transaction, |_| error),
        })
    }

    pub(super) fn handle_describe_transactions(&self, pending: &Pending, body: &DescribeTransactionsRequest) -> Served {
        let describe = |id: &crate::wire::messages::TransactionalId| {
            let failed = |error: ErrorCode| {
                TransactionState::default().with_transactional_id(id.clone()).with_error_code(error.0)
            };
            let allowed = self.authorize(pending.conn, AclOperation::Describe, Resource::TransactionalId(id));
            match allowed.and_then(|()| self.transactions.shard(self.partition_of_transaction(id))) {
                _ if id.is_empty() => failed(ErrorCode::INVALID_REQUEST),
                Ok(shard) => {
                    let mut state = shard.describe(id);
                    let is_visible =
                        |topic: &str| self.allows(pending.conn, AclOperation::Describe, Resource::Topic(topic));
                    state.topics.retain(|topic| is_visible(&topic.topic));
                    state
                }
                Err(error) => failed(error),
            }
        };
        let states = body.transactional_ids.iter().map(describe).collect();
        Served::Now(DescribeTransactionsResponse::default().with_transaction_states(states).into())
    }

    /// Handles ListTransactions across all of this broker's coordinators. Returns an error if any of them is still
    /// loading.
    pub(super) fn handle_list_transactions(
        &self,
        pending: &Pending,
        body: &ListTransactionsRequest,
        serving: &Serving<'_, '_>,
    ) -> Served {
        let is_unknown = |name: &&StrBytes| super::transaction::TransactionState::of_name(name).is_none();
        let unknown = body.state_filters.iter().filter(is_unknown).cloned().collect();
        let reject =
            |error: ErrorCode| Served::Now(ListTransactionsResponse::default().with_error_code(error.0).into());
        let pattern = body.transactional_id_pattern.as_deref().filter(|pattern| !pattern.is_empty());
        // The pattern must match the entire ID.
        let Ok(pattern) = pattern.map(|pattern| re2(&format!("^(?:{pattern})$"))).transpose() else {
            return reject(ErrorCode::INVALID_REGULAR_EXPRESSION);
        };
        let mut response = ListTransactionsResponse::default().with_unknown_state_filters(unknown);
        for partition in self.transactions.partitions() {
            match self.transactions.shard(partition) {
                Ok(shard) => {
                    response.transaction_states.extend(shard.list(body, pattern.as_ref(), serving.ctx.wall_clock_ms()))
                }
                Err(ErrorCode::NOT_COORDINATOR) => {}
                Err(error) => return reject(error),
            }
        }
        response.transaction_states.retain(|state| {
            self.allows(pending.conn, AclOperation::Describe, Resource::TransactionalId(&state.transactional_id))
        });
        Served::Now(response.into())
    }

    /// Handles a coordinator's response to one part of a request, and responds to the client once all parts are done.
    pub(super) fn handle_txn_shard_response(
        &mut self,
        request: RequestToken,
        response: TxnShardResponse,
        serving: &mut Serving<'_, '_>,
    ) {
        let (request_id, part) = unpack_token(request);
        let mut parked = self.transactions.take_pending(request_id);
        let version = parked.pending.version;
        let body = match (response, &mut parked.partial_response) {
            (TxnShardResponse::Initialised(result), _) => init_producer_id_response(version, result),
            (TxnShardResponse::Ended(result), _) => end_txn_response(version, result),
            (TxnShardResponse::Added(error), PartialTxnResponse::Whole) => {
                let error = downgrade_fenced_error(version, 2, error);
                AddOffsetsToTxnResponse::default().with_error_code(error.0).into()
            }
            (TxnShardResponse::Added(error), PartialTxnResponse::Added(results)) => {
                let RequestKind::AddPartitionsToTxn(body) = &parked.request.body else {
                    unreachable!("only AddPartitionsToTxn has multiple parts")
                };
                let error = downgrade_fenced_error(version, 2, error);
                results[part] = Some(transaction_result(&requested_transactions(version, body)[part], |_| error));
                if results.iter().any(Option::is_none) {
                    return self.transactions.put_back_pending(request_id, parked);
                }
                add_partitions_response(version, std::mem::take(results).into_iter().flatten().collect())
            }
        };
        if self.server.owns(parked.pending.conn) {
            self.complete_request(&parked.pending, body, serving);
        }
    }
}

/// Converts PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for versions before `min_version`.
fn downgrade_fenced_error(version: i16, min_version: i16, error: ErrorCode) -> ErrorCode {
    let is_supported = version >= min_version || error != ErrorCode::PRODUCER_FENCED;
    if is_supported { error } else { ErrorCode::INVALID_PRODUCER_EPOCH }
}

pub(super) fn init_producer_id_response(version: i16, result: Result<(i64, i16), ErrorCode>) -> ResponseKind {
    let response = InitProducerIdResponse::default();
    match result {
        Ok((id, epoch)) => response.with_producer_id(ProducerId(id)).with_producer_epoch(epoch),
        Err(error) => response
            .with_error_code(downgrade_fenced_error(version, 4, error).0)
            .with_producer_id(ProducerId(-1))
            .with_producer_epoch(-1),
    }
    .into()
}

pub(super) fn end_txn_response(version: i16, result: Result<(i64, i16), ErrorCode>) -> ResponseKind {
    let (id, epoch) = result.unwrap_or((-1, -1));
    let error = result.err().map_or(ErrorCode::NONE, |error| downgrade_fenced_error(version, 2, error));
    let response = EndTxnResponse::default().with_error_code(error.0);
    response.with_producer_id(ProducerId(id)).with_producer_epoch(epoch).into()
}

/// Returns the transactions in a request. A request from a producer has exactly one.
fn requested_transactions(version: i16, body: &AddPartitionsToTxnRequest) -> Vec<AddPartitionsToTxnTransaction> {
    if version >= MIN_BATCHED_VERSION {
        return body.transactions.clone();
    }
    let transaction = AddPartitionsToTxnTransaction::default()
        .with_transactional_id(body.v3_and_below_transactional_id.clone())
        .with_producer_id(body.v3_and_below_producer_id)
        .with_producer_epoch(body.v3_and_below_producer_epoch)
        .with_topics(body.v3_and_below_topics.clone());
    vec![transaction]
}

fn to_writer(version: i16, transaction: &AddPartitionsToTxnTransaction) -> Writer {
    Writer {
        id: transaction.transactional_id.0.clone(),
        producer_id: transaction.producer_id.0,
        epoch: transaction.producer_epoch,
        version: if version >= MIN_BATCHED_VERSION { TXN_VERSION_WITH_EPOCH_BUMP } else { 0 },
    }
}

fn topic_partitions(topics: &[AddPartitionsToTxnTopic]) -> Vec<TopicPartition> {
    let partitions_of = |topic: &AddPartitionsToTxnTopic| {
        let name: Arc<str> = (&**topic.name).into();
        topic.partitions.iter().map(move |index| TopicPartition::new(name.clone(), *index)).collect::<Vec<_>>()
    };
    topics.iter().flat_map(partitions_of).collect()
}

/// Builds one transaction's result, with an error code for each partition.
fn transaction_result(
    transaction: &AddPartitionsToTxnTransaction,
    error: impl Fn(&TopicPartition) -> ErrorCode,
) -> AddPartitionsToTxnResult {
    let topic = |topic: &AddPartitionsToTxnTopic| {
        let partition = |index: &i32| {
            let error = error(&TopicPartition::new(&**topic.name, *index));
            AddPartitionsToTxnPartitionResult::default().with_partition_index(*index).with_partition_error_code(error.0)
        };
        AddPartitionsToTxnTopicResult::default()
            .with_name(topic.name.clone())
            .with_results_by_partition(topic.partitions.iter().map(partition).collect())
    };
    AddPartitionsToTxnResult::default()
        .with_transactional_id(transaction.transactional_id.clone())
        .with_topic_results(transaction.topics.iter().map(topic).collect())
}

fn add_partitions_response(version: i16, mut results: Vec<AddPartitionsToTxnResult>) -> ResponseKind {
    let response = AddPartitionsToTxnResponse::default();
    match version >= MIN_BATCHED_VERSION {
        true => response.with_results_by_transaction(results),
        false => response.with_results_by_topic_v3_and_below(results.swap_remove(0).topic_results),
    }
    .into()
}
