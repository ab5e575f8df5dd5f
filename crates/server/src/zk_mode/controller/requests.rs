//! Handles the requests that only the controller can serve. They arrive on its broker's normal listener.

use super::super::zk_client::{Call, get_data, set_data};
use super::super::znodes;
use super::{Change, Io, KafkaController, PendingZkCall, Task};
use crate::base::reports::ElectionTrigger;
use crate::base::{ConnId, TopicPartition};
use crate::broker::Delegated;
use crate::cluster::{ApiError, Controller, Outcome, PRODUCER_ID_BLOCK_SIZE, PartitionRegistration};
use crate::machine::logging::log;
use crate::machine::logging::loggers::KAFKA_CONTROLLER;
use crate::machine::{Ctx, Fact};
use crate::wire::controller_requests::{ControlBody, ControlMessage, ControlledShutdownResponse, RemainingPartition};
use crate::wire::messages::{AllocateProducerIdsResponse, AlterPartitionRequest};
use crate::wire::metadata_records::BrokerRegistrationChangeRecord;
use crate::wire::{ErrorCode, Message, Request, RequestKind, ResponseKind, error_response, str_bytes};
use std::sync::Arc;

/// Builds an error response for a whole request.
pub(in super::super) fn rejection_response(request: &Request, api_error: &ApiError) -> ResponseKind {
    let mut response = error_response(&request.body, request.version, api_error.error, api_error.message.as_deref());
    // Kafka's error response for this API only has the error code's default message.
    if let (ResponseKind::AlterClientQuotas(body), Some(message)) = (&mut response, &api_error.message) {
        for entry in body.entries.iter_mut() {
            entry.error_message = Some(str_bytes(message));
        }
    }
    response
}

/// Rejects ControlledShutdown on a broker that isn't the controller.
pub(in super::super) fn reject_shutdown(conn: ConnId, request: &ControlMessage, ctx: &mut Ctx<'_>) {
    send_shutdown_response(conn, request, ErrorCode::NOT_CONTROLLER, &[], ctx);
}

fn send_shutdown_response(
    conn: ConnId,
    request: &ControlMessage,
    error: ErrorCode,
    still_led: &[TopicPartition],
    ctx: &mut Ctx<'_>,
) {
    let remaining =
        |tp: &TopicPartition| RemainingPartition { topic_name: str_bytes(&tp.topic), partition_index: tp.partition };
    let response = ControlledShutdownResponse {
        error_code: error.0,
        remaining_partitions: still_led.iter().map(remaining).collect(),
    };
    ctx.send(conn, Message::Control(Arc::new(request.answer(ControlBody::ControlledShutdownResponse(response)))));
}

/// A partition with a single replica can't move, so it doesn't block a shutdown.
fn can_move_from(broker: i32, partition: &PartitionRegistration) -> bool {
    partition.replicas.len() > 1 && partition.replicas.contains(&broker)
}

impl KafkaController {
    pub(in super::super) fn enqueue_request(&mut self, delegated: Delegated) {
        self.tasks.push_back(Task::Request(Box::new(delegated)));
    }

    pub(in super::super) fn enqueue_controlled_shutdown(&mut self, conn: ConnId, request: Arc<ControlMessage>) {
        self.tasks.push_back(Task::ControlledShutdown(conn, request));
    }

    pub(super) fn handle_request(&mut self, delegated: Delegated, io: &mut Io<'_, '_>) {
        let (request, image) = (delegated.request.clone(), &self.image);
        // Where KRaft sends a null error message, ZooKeeper mode sends an empty one.
        let no_error = Some(str_bytes(""));
        let result = match &request.body {
            RequestKind::AllocateProducerIds(body) => {
                match image.brokers().check_epoch(body.broker_id.0, body.broker_epoch) {
                    Ok(_) => {
                        // The request stays at the front of the queue until it gets its block.
                        self.run_next([Task::Request(Box::new(delegated))]);
                        return self.send_zk_batch(
                            PendingZkCall::ReadProducerIdBlock,
                            vec![get_data(znodes::PRODUCER_IDS)],
                            io,
                        );
                    }
                    Err(error) => Err(error),
                }
            }
            RequestKind::AlterPartition(body) => alter_partition(image, body),
            RequestKind::ElectLeaders(body) => image.elect_leaders(body).map(|outcome| outcome.map(Into::into)),
            RequestKind::AlterPartitionReassignments(body) => {
                let outcome = image.alter_partition_reassignments(body);
                Ok(outcome.map(|response| response.with_error_message(no_error).into()))
            }
            RequestKind::ListPartitionReassignments(body) => {
                Ok(Outcome::unchanged(image.list_partition_reassignments(body).with_error_message(no_error).into()))
            }
            _ => Err(ErrorCode::UNSUPPORTED_VERSION.into()),
        };
        let outcome = result.unwrap_or_else(|error| Outcome::unchanged(rejection_response(&request, &error)));
        let make_change = if matches!(request.body, RequestKind::AlterPartition(_)) {
            Change::by_leader
        } else {
            Change::by_controller
        };
        let changes = self.changes_from_records(&outcome.records, make_change);
        if changes.iter().any(|change| change.to.is_reassigning()) || self.reassigned_by_znode.is_some() {
            self.run_next([Task::MoveReassignedLeaders]);
        }
        self.run_next([Task::Respond(Box::new((delegated, outcome.response)))]);
        self.write_changes(changes, self.image.election_trigger(&request.body), io);
    }

    pub(super) fn allocate_producer_ids(&mut self, block: &Call, io: &mut Io<'_, '_>) {
        let Some(Task::Request(delegated)) = self.tasks.front() else {
            unreachable!("the request should still be the first task")
        };
        let RequestKind::AllocateProducerIds(request) = &delegated.request.body else {
            unreachable!("only AllocateProducerIds requests a block")
        };
        match block.znode().and_then(|(data, stat)| Some((znodes::decode_next_producer_id(data)?, stat.version))) {
            Some((first, version)) => {
                let write = set_data(
                    znodes::PRODUCER_IDS,
                    znodes::encode_producer_id_block(request.broker_id.0, first),
                    version,
                );
                self.send_zk_batch(PendingZkCall::WriteProducerIdBlock(first), vec![write], io);
            }
            None => self.respond_to_first_request(
                AllocateProducerIdsResponse::default().with_error_code(ErrorCode::UNKNOWN_SERVER_ERROR.0),
            ),
        }
    }

    /// Responds with the allocated block. If the write failed, the request runs again with the next block.
    pub(super) fn respond_with_producer_ids(&mut self, first: i64, write: &Call) {
        if write.error().is_none() {
            let response = AllocateProducerIdsResponse::default().with_producer_id_start(first.into());
            self.respond_to_first_request(response.with_producer_id_len(PRODUCER_ID_BLOCK_SIZE));
        }
    }

    fn respond_to_first_request(&mut self, response: AllocateProducerIdsResponse) {
        let Some(Task::Request(delegated)) = self.tasks.pop_front() else {
            unreachable!("the request should still be the first task")
        };
        self.responses.push_back((*delegated, response.into()));
    }

    /// Moves a broker's leaderships to other in-sync replicas, and removes it from the ISRs where it's a follower.
    pub(super) fn handle_controlled_shutdown(
        &mut self,
        conn: ConnId,
        request: Arc<ControlMessage>,
        io: &mut Io<'_, '_>,
    ) {
        let ControlBody::ControlledShutdown(body) = &request.body else { return };
        let (broker_id, broker_epoch) = (body.broker_id, body.broker_epoch);
        let error = match self.image.brokers().registration(broker_id) {
            None => ErrorCode::BROKER_NOT_AVAILABLE,
            Some(registration) if registration.epoch != broker_epoch => ErrorCode::STALE_BROKER_EPOCH,
            Some(_) => ErrorCode::NONE,
        };
        if error != ErrorCode::NONE {
            return send_shutdown_response(conn, &request, error, &[], io.ctx);
        }
        if self.image.brokers().is_active(broker_id) {
            let record = BrokerRegistrationChangeRecord {
                broker_id,
                broker_epoch,
                in_controlled_shutdown: 1,
                ..Default::default()
            };
            self.image.replay(&record.into(), 0);
            log!(io.ctx, Info, KAFKA_CONTROLLER, "Shutting down broker {}", broker_id);
            io.ctx.fact(Fact::ControlledShutdown { broker: broker_id });
        }
        let followed = self.partitions_where(|it| can_move_from(broker_id, it) && it.leader != broker_id);
        let followed: Vec<_> = followed.into_iter().map(|tp| (tp.clone(), self.partition(&tp).leader_epoch)).collect();
        self.send_stop_replica(broker_id, &followed, false, io.ctx);
        let changes = self.changes_where(|topic, from| {
            let is_in_sync = can_move_from(broker_id, from) && from.isr.contains(&broker_id);
            let to = is_in_sync.then(|| self.image.without_replicas(topic, from, |id| id == broker_id))?;
            // Don't hold an unclean election while the leader is still running.
            from.isr.contains(&to.leader).then_some(to)
        });
        self.run_next([Task::RespondToShutdown(conn, request)]);
        self.write_changes(changes, Some(ElectionTrigger::ControlledShutdown), io);
    }

    pub(super) fn respond_to_shutdown(&self, conn: ConnId, request: &ControlMessage, ctx: &mut Ctx<'_>) {
        let still_led = self.partitions_where(|it| can_move_from(request.asker, it) && it.leader == request.asker);
        send_shutdown_response(conn, request, ErrorCode::NONE, &still_led, ctx);
    }
}

/// Handles AlterPartition using the rules in `cluster`, with two differences.
fn alter_partition(image: &Controller, request: &AlterPartitionRequest) -> Result<Outcome<ResponseKind>, ApiError> {
    let (mut image, mut request) = (image.clone(), request.clone());
    for topic in &mut request.topics {
        for requested in &mut topic.partitions {
            let current =
                image.topics().by_id(topic.topic_id).and_then(|it| it.partitions.get(&requested.partition_index));
            let Some(current) = current.cloned() else { continue };
            // Accept a retry from a leader that lost the response. No LeaderAndIsr would ever tell it that its change
            // succeeded.
            let isr = requested.new_isr.iter().chain(requested.new_isr_with_epochs.iter().map(|it| &it.broker_id));
            if requested.partition_epoch < current.partition_epoch && isr.map(|id| id.0).eq(current.isr.iter().copied())
            {
                requested.partition_epoch = current.partition_epoch;
            }
            // The controller completes reassignments in separate steps.
            if current.is_reassigning() {
                let offline = image.brokers().offline_replicas(&current);
                let without_reassignment = current.without_reassignment();
                image.replay(
                    &without_reassignment
                        .replacing_record(topic.topic_id, requested.partition_index, |id| offline.contains(&id)),
                    0,
                );
            }
        }
    }
    Ok(image.alter_partition(&request)?.map(Into::into))
}
