//! Handles Produce: appends a producer's batches and responds once they meet its `acks` setting.
//!
//! A producer sends one batch per partition to that partition's leader. The leader validates the batch, gives it the
//! next offsets and its leader epoch, and appends it to its log. It never pushes records to the followers: they fetch
//! them (see `fetch`). What happens next depends on `acks`:
//!
//! - `acks=0`: there's no response. If the append fails, the broker closes the connection.
//! - `acks=1`: the leader responds immediately. The records are lost if a follower is elected before it has them.
//! - `acks=all`: the request waits in the purgatory (Kafka's `DelayedProduce`) until the high watermark passes the
//!   records, which means that every replica in the ISR has them.
//!
//! `min.insync.replicas` isn't the number of replicas to wait for. It's the smallest ISR that accepts `acks=all`
//! writes. Below it, the leader responds with NOT_ENOUGH_REPLICAS and appends nothing.
//!
//! An error after the append doesn't undo it. The request can time out, or the broker can lose its leadership, and the
//! records may still be committed later. A retry then writes them twice, unless the producer is idempotent: the leader
//! recognizes a retried batch by its producer ID, epoch, and sequence numbers, and returns the original offsets
//! (KIP-98).

use super::metadata::is_internal;
use super::purgatory::{DelayedOperation, NEW_RECORDS, Parked};
use super::transaction_verification::{PRODUCE_VERSIONS, RejectedPartitions};
use super::validator::{BatchRejection, validate};
use super::{Broker, Served, Serving, str_bytes};
use crate::base::{SimDuration, Sort, TopicPartition};
use crate::cluster::Resource;
use crate::machine::{Fact, Mutant};
use crate::network::Pending;
use crate::storage::{AppendInfo, LogId, Origin};
use crate::wire::acl::AclOperation;
use crate::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use crate::wire::messages::produce_response::{
    BatchIndexAndErrorMessage, LeaderIdAndEpoch, NodeEndpoint, PartitionProduceResponse, TopicProduceResponse,
};
use crate::wire::messages::{ProduceRequest, ProduceResponse};
use crate::wire::records::{self, BatchError, BatchHeader};
use crate::wire::{BrokerId, Compression, ErrorCode, ResponseKind, TopicName};
use bytes::Bytes;
use std::sync::Arc;

/// The first version that identifies topics by ID.
const FIRST_WITH_TOPIC_ID: i16 = 13;
/// The first version that allows zstd-compressed batches (KIP-110).
const FIRST_WITH_ZSTD: i16 = 7;
/// The first version that reports the current leader (KIP-951).
const FIRST_WITH_CURRENT_LEADER: i16 = 10;

/// The client ID that can write to internal topics (`AdminUtils.ADMIN_CLIENT_ID`).
const ADMIN_CLIENT: &str = "__admin_client";

/// An `acks=all` produce that is waiting for replication.
#[derive(Clone, Debug)]
pub(super) struct DelayedProduce {
    response: ProduceResponse,
    waiting: Vec<PendingPartition>,
}

/// A pending partition in a delayed produce.
#[derive(Clone, Debug)]
struct PendingPartition {
    tp: TopicPartition,
    log: Option<LogId>,
    response_index: ResponseIndex,
    /// The offset that the high watermark must reach.
    required_offset: i64,
}

/// The position of a partition's entry in a Produce response.
#[derive(Clone, Copy, Debug)]
struct ResponseIndex {
    topic: usize,
    partition: usize,
}

/// The result of appending a batch, or of recognizing it as a duplicate.
struct Appended {
    info: AppendInfo,
    log_start_offset: i64,
}

impl DelayedProduce {
    #[cfg(test)]
    pub(super) fn awaiting(awaited: impl Iterator<Item = (TopicPartition, i64)>) -> Self {
        let response_index = ResponseIndex { topic: 0, partition: 0 };
        let to_pending = |(tp, required_offset)| PendingPartition { tp, log: None, response_index, required_offset };
        Self { response: ProduceResponse::default(), waiting: awaited.map(to_pending).collect() }
    }

    /// Returns the pending partitions with their required high watermarks.
    pub(super) fn awaited(&self) -> impl Iterator<Item = (&TopicPartition, i64)> {
        self.waiting.iter().map(|partition| (&partition.tp, partition.required_offset))
    }
}

impl Broker {
    /// Handles a Produce request: appends each batch to the leader's log, and responds as `acks` requires.
    pub(super) fn produce(
        &mut self,
        pending: &Pending,
        client_id: &str,
        request: &ProduceRequest,
        rejected: &RejectedPartitions,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let mut first_error = ErrorCode::NONE;
        let id_allowed = self.authorize_transactional_id(pending, request);
        let mut responses = Vec::with_capacity(request.topic_data.len());
        let mut waiting = Vec::new();

        // Each partition succeeds or fails independently. An error in one doesn't undo the appends to the others.
        for (topic_index, topic_data) in request.topic_data.iter().enumerate() {
            let topic = id_allowed.and_then(|()| self.resolve_produce_topic(pending, client_id, topic_data));
            let mut partition_responses = Vec::with_capacity(topic_data.partition_data.len());

            for (partition_index, data) in topic_data.partition_data.iter().enumerate() {
                let result = match &topic {
                    Ok(topic) => match rejected.get(&TopicPartition::new(topic.clone(), data.index)) {
                        Some(error) => Err(verification_rejection(*error, pending.version)),
                        None => self.append_partition_data(topic, data, pending.version, request.acks, serving),
                    },
                    Err(error) => Err(BatchRejection::from(*error)),
                };

                // A duplicate waits like a new batch, because the original may not be committed yet.
                match (&result, &topic) {
                    (Ok(appended), Ok(topic)) => {
                        let tp = TopicPartition::new(topic.clone(), data.index);
                        let response_index = ResponseIndex { topic: topic_index, partition: partition_index };
                        let log = self.partitions.log(&tp);
                        let required_offset = appended.info.last_offset + 1;
                        waiting.push(PendingPartition { tp, log, response_index, required_offset });
                    }
                    (Err(rejection), _) if first_error == ErrorCode::NONE => first_error = rejection.error,
                    _ => {}
                }
                partition_responses.push(partition_response(data.index, result));
            }

            responses.push(
                TopicProduceResponse::default()
                    .with_name(topic_data.name.clone())
                    .with_topic_id(topic_data.topic_id)
                    .with_partition_responses(partition_responses),
            );
        }

        let response = ProduceResponse::default().with_responses(responses);
        let served = match (request.acks, first_error) {
            (0, ErrorCode::NONE) => Served::NoResponse,
            // With `acks=0`, there's no response to carry an error. Kafka closes the connection instead, which makes
            // the producer refresh its metadata.
            (0, error) => Served::Disconnect(format!("a produce with acks=0 failed with {error}")),
            (-1, _) if serving.ctx.is_mutant(Mutant::AcksAllAnsweredAtOnce) => {
                Served::Now(self.finish_produce_response(pending, response))
            }
            (-1, _) => self.wait_for_followers(pending, DelayedProduce { response, waiting }, request, serving),
            _ => Served::Now(self.finish_produce_response(pending, response)),
        };

        // The new records may be what a waiting fetch needs.
        self.complete_delayed_requests(serving);
        served
    }

    /// Checks that the producer is authorized to use the request's transactional ID.
    pub(super) fn authorize_transactional_id(&self, pending: &Pending, body: &ProduceRequest) -> Result<(), ErrorCode> {
        let Some(id) = &body.transactional_id else { return Ok(()) };
        self.authorize(pending.conn, AclOperation::Write, Resource::TransactionalId(id))
    }

    /// Resolves and authorizes the topic, and returns its name. Only `ADMIN_CLIENT` can write to internal topics.
    pub(super) fn resolve_produce_topic(
        &self,
        pending: &Pending,
        client_id: &str,
        topic_data: &TopicProduceData,
    ) -> Result<Arc<str>, ErrorCode> {
        let allowed = |name: &str| self.authorize(pending.conn, AclOperation::Write, Resource::Topic(name));

        let topic = if pending.version >= FIRST_WITH_TOPIC_ID {
            self.metadata.topics().by_id(topic_data.topic_id).ok_or(ErrorCode::UNKNOWN_TOPIC_ID)?
        } else {
            let TopicName(name) = &topic_data.name;
            // Authorize first, so an unauthorized client can't tell whether the topic exists.
            allowed(name)?;
            self.metadata.topics().by_name(name).ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?
        };
        allowed(&topic.name)?;

        match is_internal(&topic.name) && client_id != ADMIN_CLIENT {
            true => Err(ErrorCode::INVALID_TOPIC_EXCEPTION),
            false => Ok(topic.name.clone()),
        }
    }

    fn append_partition_data(
        &mut self,
        topic: &Arc<str>,
        data: &PartitionProduceData,
        version: i16,
        acks: i16,
        serving: &mut Serving<'_, '_>,
    ) -> Result<Appended, BatchRejection> {
        let tp = TopicPartition::new(topic.clone(), data.index);
        let batch = single_batch(data.records.as_ref(), version);
        let result = batch.and_then(|batch| self.try_append(&tp, batch, acks, serving));

        if let Err(rejection) = &result {
            serving.ctx.fact(Fact::Refused { partition: tp, error: rejection.error });
        }
        result
    }

    /// Appends a producer's batch unless it's invalid, a duplicate, or `acks=all` below `min.insync.replicas`.
    fn try_append(
        &mut self,
        tp: &TopicPartition,
        (sent, batch): (BatchHeader, Bytes),
        acks: i16,
        serving: &mut Serving<'_, '_>,
    ) -> Result<Appended, BatchRejection> {
        if !(-1..=1).contains(&acks) {
            return Err(ErrorCode::INVALID_REQUIRED_ACKS.into());
        }

        // Check the ISR before the append. Afterward, the records would stay in the log despite the error.
        let partition = self.leader_partition(tp)?;
        if acks == -1 && partition.is_under_min_isr() {
            partition.log_not_enough_replicas(tp, serving.ctx);
            return Err(ErrorCode::NOT_ENOUGH_REPLICAS.into());
        }

        let leader_epoch = partition.metadata.leader_epoch;
        let id = partition.log;
        let log = serving.disk.get(id).expect("a leader has a log");
        let now_ms = serving.ctx.wall_clock_ms();
        let (header, batch) = validate((&sent, &batch), tp, &partition.config, log.log_start_offset(), now_ms)?;

        if !serving.ctx.is_mutant(Mutant::LeaderIgnoresSequences)
            && let Some(duplicate) = log.check_producer(&header, &batch, Origin::Client)?
        {
            // This is a duplicate whose acknowledgment was lost, so return the original result.
            return Ok(Appended { info: duplicate, log_start_offset: log.log_start_offset() });
        }
        if self.verifications.overtakes_first_batch(tp, &header, log) {
            return Err(ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER.into());
        }

        let appended = self.append_as_leader((tp, id), &header, &batch, leader_epoch, serving)?;
        if header.crc != sent.crc {
            serving.ctx.fact(Fact::Rewritten {
                partition: tp.clone(),
                base_offset: appended.info.base_offset,
                base_timestamp_ms: header.base_timestamp_ms,
                sent_crc: sent.crc,
                crc: header.crc,
            });
        }

        Ok(appended)
    }

    /// Appends a local coordinator's batch to a partition that this broker leads. Returns the offset after the batch.
    ///
    /// # Errors
    /// Returns the reason the batch was rejected.
    pub(super) fn append_from_coordinator(
        &mut self,
        tp: &TopicPartition,
        batch: &Bytes,
        needs_min_isr: bool,
        serving: &mut Serving<'_, '_>,
    ) -> Result<i64, ErrorCode> {
        let partition = self.leader_partition(tp)?;
        if needs_min_isr && partition.is_under_min_isr() {
            partition.log_not_enough_replicas(tp, serving.ctx);
            return Err(ErrorCode::NOT_ENOUGH_REPLICAS);
        }

        let header = records::header(batch).expect("the batch was just built");
        if header.size > partition.config.max_message_bytes {
            return Err(ErrorCode::MESSAGE_TOO_LARGE);
        }

        let leader_epoch = partition.metadata.leader_epoch;
        let id = partition.log;
        let log = serving.disk.get(id).expect("a leader has a log");
        log.check_producer(&header, batch, Origin::Coordinator)?;

        let appended = self.append_as_leader((tp, id), &header, batch, leader_epoch, serving)?;
        Ok(appended.info.last_offset + 1)
    }

    /// Appends a validated batch to the leader's log, and wakes the fetches that are waiting for it.
    fn append_as_leader(
        &mut self,
        (tp, id): (&TopicPartition, LogId),
        header: &BatchHeader,
        batch: &Bytes,
        leader_epoch: i32,
        serving: &mut Serving<'_, '_>,
    ) -> Result<Appended, ErrorCode> {
        if !serving.disk.try_write(serving.disk.dir_of(tp), batch.len()) {
            return Err(ErrorCode::KAFKA_STORAGE_ERROR);
        }

        let log = serving.disk.get_mut(id).expect("a leader has a log");
        if serving.ctx.is_mutant(Mutant::AppendReusesOffset) && log.log_end_offset() % 10 == 9 {
            log.truncate_to(log.log_end_offset() - 1);
        }
        let info = log.append_as_leader(header, batch, leader_epoch);
        let log_start_offset = log.log_start_offset();

        serving.disk.record_work(&info.work);
        self.verifications.on_appended(tp, header);
        self.wake_cleaner_after_roll(id, &info.work, serving);
        serving.ctx.fact(Fact::Appended {
            partition: tp.clone(),
            base_offset: info.base_offset,
            last_offset: info.last_offset,
            leader_epoch,
            crc: info.crc,
            size: info.size as u32,
        });

        // Followers are waiting for new records, even if the high watermark doesn't move.
        self.wake_delayed_requests(tp, NEW_RECORDS);

        // If the leader is alone in the ISR, this append can be enough to commit the batch.
        self.advance_leader_high_watermark((tp, id), serving);

        Ok(Appended { info, log_start_offset })
    }

    /// Returns the partition if this broker leads it, or else the error for the client.
    pub(super) fn leader_partition(&self, tp: &TopicPartition) -> Result<&super::Partition, ErrorCode> {
        self.leader_partition_with_hint(tp, None)
    }

    fn leader_partition_with_hint(
        &self,
        tp: &TopicPartition,
        log: Option<LogId>,
    ) -> Result<&super::Partition, ErrorCode> {
        match self.partitions.get_with_hint(tp, log) {
            Some(partition) if partition.leader().is_some() => Ok(partition),
            Some(_) => Err(ErrorCode::NOT_LEADER_OR_FOLLOWER),
            None => Err(self.missing_replica_error(tp)),
        }
    }

    /// Returns `true` if the partition exists in the cluster metadata.
    pub(super) fn partition_exists(&self, tp: &TopicPartition) -> bool {
        let topic = self.metadata.topics().by_name(&tp.topic);
        topic.is_some_and(|topic| topic.partitions.contains_key(&tp.partition))
    }

    /// Delays an `acks=all` produce until the high watermark passes its records, or responds now if it already has.
    fn wait_for_followers(
        &mut self,
        pending: &Pending,
        mut produce: DelayedProduce,
        request: &ProduceRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        self.update_delayed_produce(&mut produce, serving);
        if produce.waiting.is_empty() {
            return Served::Now(self.finish_produce_response(pending, produce.response));
        }

        // The wait is limited by the request's timeout, which the Java producer takes from `request.timeout.ms`.
        let deadline = serving.ctx.after(SimDuration::from_millis(request.timeout_ms.max(0) as u64));
        let request = DelayedOperation::Produce(Box::new(produce));
        self.purgatory.park(Parked { pending: pending.clone(), request, deadline });
        Served::Parked
    }

    /// Removes the partitions that are no longer pending and records their results (`checkEnoughReplicasReachOffset`).
    pub(super) fn update_delayed_produce(&self, produce: &mut DelayedProduce, serving: &Serving<'_, '_>) {
        produce.waiting.retain(|partition| {
            let result = self.replication_result((&partition.tp, partition.log), partition.required_offset, serving);
            if let Some(error) = result.filter(|error| *error != ErrorCode::NONE) {
                set_partition_error(&mut produce.response, partition.response_index, error);
            }
            result.is_none()
        });
    }

    /// Returns the result of waiting for a high watermark, or `None` if the wait isn't over.
    pub(super) fn replication_result(
        &self,
        (tp, log): (&TopicPartition, Option<LogId>),
        required_offset: i64,
        serving: &Serving<'_, '_>,
    ) -> Option<ErrorCode> {
        // A former leader can't tell whether its records will survive, so the producer has to retry with the new one.
        let partition = match self.leader_partition_with_hint(tp, log) {
            Ok(partition) => partition,
            Err(error) => return Some(error),
        };

        // The ISR can shrink after the append, so `min.insync.replicas` is checked a second time. But the high
        // watermark stops below that minimum, so a request that's still waiting for it times out unless the ISR
        // recovers.
        let log = serving.disk.get(partition.log).expect("a leader has a log");
        let has_passed = log.high_watermark() >= required_offset;
        has_passed.then(|| match partition.is_under_min_isr() {
            true => ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND,
            false => ErrorCode::NONE,
        })
    }

    /// Returns `true` if none of a delayed produce's partitions has to wait any longer.
    pub(super) fn can_complete_produce(&self, produce: &DelayedProduce, serving: &Serving<'_, '_>) -> bool {
        produce
            .waiting
            .iter()
            .all(|it| self.replication_result((&it.tp, it.log), it.required_offset, serving).is_some())
    }

    /// Builds the response for a delayed produce. Partitions that are still pending time out.
    pub(super) fn delayed_produce_response(&self, pending: &Pending, mut produce: DelayedProduce) -> ResponseKind {
        for partition in &produce.waiting {
            set_partition_error(&mut produce.response, partition.response_index, ErrorCode::REQUEST_TIMED_OUT);
        }
        self.finish_produce_response(pending, produce.response)
    }

    /// Adds the current leader to each partition response that failed because this broker isn't the leader (KIP-951).
    fn finish_produce_response(&self, pending: &Pending, mut response: ProduceResponse) -> ResponseKind {
        if pending.version >= FIRST_WITH_CURRENT_LEADER {
            let mut leaders = Vec::new();
            for topic in &mut response.responses {
                let info = match pending.version >= FIRST_WITH_TOPIC_ID {
                    true => self.metadata.topics().by_id(topic.topic_id),
                    false => self.metadata.topics().by_name(&topic.name),
                };
                let Some(info) = info else { continue };

                for partition_response in topic
                    .partition_responses
                    .iter_mut()
                    .filter(|partition_response| is_wrong_leader(partition_response.error_code))
                {
                    let Some(partition) = info.partitions.get(&partition_response.index) else { continue };
                    partition_response.current_leader = LeaderIdAndEpoch::default()
                        .with_leader_id(BrokerId(partition.leader))
                        .with_leader_epoch(partition.leader_epoch);
                    leaders.push(partition.leader);
                }
            }

            // With the leaders' addresses, the producer can retry without waiting for a Metadata response.
            response.node_endpoints = self.node_endpoints(pending.conn, leaders, |id, host, port, rack| {
                NodeEndpoint::default().with_node_id(id).with_host(host).with_port(port).with_rack(rack)
            });
        }
        ResponseKind::Produce(response)
    }

    /// Returns the endpoints of the leaders named in a response, without duplicates.
    pub(super) fn node_endpoints<T>(
        &self,
        conn: crate::base::ConnId,
        mut leaders: Vec<i32>,
        entry: impl Fn(BrokerId, crate::wire::StrBytes, i32, Option<crate::wire::StrBytes>) -> T,
    ) -> Vec<T> {
        leaders.order();
        leaders.dedup();

        let brokers = self.metadata.brokers();
        let endpoint = |leader: i32| {
            let broker = brokers.registration(leader).filter(|broker| !broker.fenced)?;
            let listener = self.address_for(conn, broker)?;
            let rack = broker.rack.as_deref().map(str_bytes);
            Some(entry(BrokerId(leader), listener.host.clone(), i32::from(listener.port), rack))
        };
        leaders.into_iter().filter_map(endpoint).collect()
    }
}

/// Returns `true` if the error means that the client should try another broker.
pub(super) fn is_wrong_leader(error: i16) -> bool {
    [ErrorCode::NOT_LEADER_OR_FOLLOWER, ErrorCode::FENCED_LEADER_EPOCH].contains(&ErrorCode(error))
}

/// Converts a failed transaction verification into a produce error. Transient errors are mapped to one that every
/// producer recognizes and retries.
fn verification_rejection(error: ErrorCode, version: i16) -> BatchRejection {
    let (error, message) = match error {
        ErrorCode::INVALID_TXN_STATE => (error, "Partition was not added to the transaction".to_owned()),
        ErrorCode::CONCURRENT_TRANSACTIONS if version >= PRODUCE_VERSIONS.1 => return error.into(),
        ErrorCode::CONCURRENT_TRANSACTIONS
        | ErrorCode::NETWORK_EXCEPTION
        | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
        | ErrorCode::COORDINATOR_NOT_AVAILABLE
        | ErrorCode::NOT_COORDINATOR => {
            let message = "Unable to verify the partition has been added to the transaction. Underlying error:";
            (ErrorCode::NOT_ENOUGH_REPLICAS, format!("{message} {error}"))
        }
        error => return error.into(),
    };

    BatchRejection { message: Some(message), ..error.into() }
}

/// Turns a partition's successful response into an error.
fn set_partition_error(response: &mut ProduceResponse, index: ResponseIndex, error: ErrorCode) {
    let partition_response = &mut response.responses[index.topic].partition_responses[index.partition];
    partition_response.error_code = error.0;
    if error != ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND {
        partition_response.base_offset = -1;
    }
}

/// Extracts a partition's batch, of which there must be exactly one (`ProduceRequest.validateRecords`).
fn single_batch(records: Option<&Bytes>, version: i16) -> Result<(BatchHeader, Bytes), BatchRejection> {
    let records = records.filter(|bytes| !bytes.is_empty()).ok_or(ErrorCode::INVALID_RECORD)?;
    match records::header(records) {
        Ok(header) if version < FIRST_WITH_ZSTD && header.compression() == Ok(Compression::Zstd) => {
            Err(ErrorCode::UNSUPPORTED_COMPRESSION_TYPE.into())
        }
        Ok(header) if header.size == records.len() => Ok((header, records.clone())),
        // There's a second batch, a pre-v2 format, or a truncated batch, which Kafka treats as missing.
        Ok(_) | Err(BatchError::Truncated | BatchError::Magic(0 | 1)) => Err(ErrorCode::INVALID_RECORD.into()),
        Err(error) => Err(BatchRejection { message: Some(error.to_string()), ..ErrorCode::CORRUPT_MESSAGE.into() }),
    }
}

fn record_error((index, message): (i32, String)) -> BatchIndexAndErrorMessage {
    BatchIndexAndErrorMessage::default()
        .with_batch_index(index)
        .with_batch_index_error_message(Some(str_bytes(&message)))
}

fn partition_response(index: i32, result: Result<Appended, BatchRejection>) -> PartitionProduceResponse {
    let response = PartitionProduceResponse::default().with_index(index).with_log_append_time_ms(-1);
    match result {
        Ok(Appended { info, log_start_offset }) => response
            .with_base_offset(info.base_offset)
            .with_log_append_time_ms(info.append_time_ms)
            .with_log_start_offset(log_start_offset),
        Err(rejection) => response
            .with_error_code(rejection.error.0)
            .with_record_errors(rejection.record_errors.into_iter().map(record_error).collect())
            .with_error_message(rejection.message.as_deref().map(str_bytes))
            .with_base_offset(-1)
            .with_log_start_offset(rejection.log_start_offset),
    }
}
