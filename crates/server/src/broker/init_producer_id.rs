//! Handles InitProducerId (`TransactionCoordinator`, `RPCProducerIdManager`).
//!
//! Producer IDs are unique across the cluster because the controller allocates them in blocks of 1,000. A broker
//! prefetches the next block once it has used 90% of the current one. While it has no IDs, it returns
//! `COORDINATOR_LOAD_IN_PROGRESS`, so a new broker's first producers see that error.

use super::{Broker, Served, Serving};
use crate::base::{ConnId, SimDuration, SimTime, earlier};
use crate::machine::{Ctx, Input};
use crate::network::controller_channel::{ActiveController, ChannelEvent};
use crate::network::{ControllerChannel, Pending};
use crate::wire::messages::{AllocateProducerIdsRequest, InitProducerIdRequest, InitProducerIdResponse, ProducerId};
use crate::wire::{ApiKey, BrokerId, ErrorCode, Request, RequestKind, ResponseKind};
use std::sync::Arc;

/// How long a block request can wait for a controller (the channel's `retryTimeoutMs`).
const CHANNEL_TIMEOUT: SimDuration = SimDuration::from_secs(60);
/// The delay before retrying a block request (`RPCProducerIdManager.RETRY_BACKOFF_MS`).
const RETRY_BACKOFF: SimDuration = SimDuration::from_millis(50);
const NO_PRODUCER_ID: i64 = -1;
const NO_PRODUCER_EPOCH: i16 = -1;

/// A range of IDs allocated to this broker (`ProducerIdsBlock`).
#[derive(Clone, Copy, Debug)]
struct Block {
    next: i64,
    end: i64,
    /// Assigning this ID triggers the request for the next block.
    prefetch_at: i64,
}

/// The state of the request for the next block.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum BlockRequest {
    /// No block is needed.
    #[default]
    None,
    /// The request should be sent at this time.
    Due(SimTime),
    InFlight,
}

/// Allocates a broker's producer IDs.
#[derive(Clone, Debug)]
pub(super) struct ProducerIds {
    channel: ControllerChannel<()>,
    block: Option<Block>,
    next_block: Option<Block>,
    request: BlockRequest,
}

impl ProducerIds {
    pub(super) fn new(broker: i32, request_timeout: SimDuration) -> Self {
        Self {
            channel: ControllerChannel::new(broker, request_timeout, Some(CHANNEL_TIMEOUT)),
            block: None,
            next_block: None,
            request: BlockRequest::None,
        }
    }

    pub(super) fn is_settled(&self, leader: &ActiveController) -> bool {
        self.channel.is_settled(leader)
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.channel.owns(conn)
    }

    pub(super) fn next_deadline(&self, leader: &ActiveController) -> Option<SimTime> {
        earlier(self.channel.next_deadline(leader), self.request_due_at())
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.channel.close(ctx);
    }

    /// Returns a unique producer ID.
    ///
    /// # Errors
    /// If no IDs are available, requests a block and returns `COORDINATOR_LOAD_IN_PROGRESS`.
    pub(super) fn generate(&mut self, now: SimTime) -> Result<i64, ErrorCode> {
        if self.block.is_none_or(|block| block.next == block.end) {
            let Some(block) = self.next_block.take() else {
                self.request_block(now);
                return Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
            };
            self.block = Some(block);
        }
        let block = self.block.as_mut().expect("a block was just ensured");
        let id = block.next;
        block.next += 1;
        if id == block.prefetch_at {
            self.request_block(now);
        }
        Ok(id)
    }

    fn request_block(&mut self, now: SimTime) {
        if self.request == BlockRequest::None {
            self.request = BlockRequest::Due(now);
        }
    }

    /// Returns when the next AllocateProducerIds request is due, if one is needed.
    fn request_due_at(&self) -> Option<SimTime> {
        match self.request {
            BlockRequest::Due(at) => Some(at),
            BlockRequest::None | BlockRequest::InFlight => None,
        }
    }

    /// Stores a new block, given as its first ID and length. `None` means that the request timed out or failed, and
    /// schedules a retry.
    fn handle_block_response(&mut self, block: Option<(i64, i32)>, now: SimTime) {
        let Some((start, length)) = block else {
            self.request = BlockRequest::Due(now + RETRY_BACKOFF);
            return;
        };
        let (end, prefetch_at) = (start + i64::from(length), start + i64::from(length) * 9 / 10);
        self.next_block = Some(Block { next: start, end, prefetch_at });
        self.request = BlockRequest::None;
    }
}

impl Broker {
    /// Handles InitProducerId. An idempotent producer gets a new producer ID without involving a coordinator.
    pub(super) fn init_producer_id(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &InitProducerIdRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let respond = |error: ErrorCode, id: i64, epoch: i16| {
            let response = InitProducerIdResponse::default()
                .with_error_code(error.0)
                .with_producer_id(ProducerId(id))
                .with_producer_epoch(epoch);
            Served::Now(ResponseKind::InitProducerId(response))
        };
        let is_set = (body.producer_id.0 != NO_PRODUCER_ID, body.producer_epoch != NO_PRODUCER_EPOCH);
        let error = match &body.transactional_id {
            // The producer ID and epoch must both be set or both be unset.
            _ if is_set.0 != is_set.1 => ErrorCode::INVALID_REQUEST,
            Some(id) if id.is_empty() => ErrorCode::INVALID_REQUEST,
            Some(_) => return self.init_transactional_producer(pending, request, body, serving),
            None => match self.producer_ids.generate(serving.ctx.now()) {
                Ok(id) => return respond(ErrorCode::NONE, id, 0),
                Err(error) => error,
            },
        };
        respond(error, NO_PRODUCER_ID, NO_PRODUCER_EPOCH)
    }

    pub(super) fn handle_producer_ids_input(&mut self, input: Input, serving: &mut Serving<'_, '_>) {
        let events = self.producer_ids.channel.handle(input, serving.ctx);
        self.handle_producer_ids_events(events, serving.ctx.now());
    }

    /// Requests a block from the controller if one is needed and the broker has registered.
    pub(super) fn send_allocate_producer_ids(&mut self, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        if let (Some(epoch), true) =
            (self.lifecycle.epoch(), self.producer_ids.request_due_at().is_some_and(|at| at <= now))
        {
            self.producer_ids.request = BlockRequest::InFlight;
            let request =
                AllocateProducerIdsRequest::default().with_broker_id(BrokerId(self.id)).with_broker_epoch(epoch);
            let body = RequestKind::AllocateProducerIds(request);
            self.producer_ids.channel.enqueue((), ApiKey::AllocateProducerIds, body, now);
        }
        let events = self.producer_ids.channel.poll(serving.leader, serving.ctx);
        self.handle_producer_ids_events(events, now);
    }

    fn handle_producer_ids_events(&mut self, events: Vec<ChannelEvent<()>>, now: SimTime) {
        for event in events {
            let block = match event {
                ChannelEvent::Answered((), response) => match &response.body {
                    ResponseKind::AllocateProducerIds(body) => {
                        ErrorCode(body.error_code).is_ok().then_some((body.producer_id_start.0, body.producer_id_len))
                    }
                    other => panic!("unexpected response type: {other:?}"),
                },
                ChannelEvent::TimedOut(()) => None,
            };
            self.producer_ids.handle_block_response(block, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefetches_the_next_block_before_running_out() {
        let mut ids = ProducerIds::new(1, SimDuration::from_secs(30));
        assert_eq!(ids.generate(SimTime(5)), Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
        assert_eq!(ids.request_due_at(), Some(SimTime(5)));
        ids.request = BlockRequest::InFlight;
        assert_eq!((ids.request_due_at(), ids.generate(SimTime(6)).is_err()), (None, true));
        ids.handle_block_response(None, SimTime(6));
        assert_eq!(ids.request_due_at(), Some(SimTime(50_006)));
        ids.handle_block_response(Some((3_000, 1_000)), SimTime(6));
        let generated: Vec<i64> = (0..900).map(|_| ids.generate(SimTime(7)).expect("there is a block")).collect();
        assert_eq!((generated[0], generated[899], ids.request_due_at()), (3_000, 3_899, None));
        assert_eq!((ids.generate(SimTime(8)), ids.request_due_at()), (Ok(3_900), Some(SimTime(8))));
        for _ in 0..99 {
            assert!(ids.generate(SimTime(9)).is_ok());
        }
        ids.request = BlockRequest::InFlight;
        assert!(ids.generate(SimTime(10)).is_err());
        ids.handle_block_response(Some((7_000, 1_000)), SimTime(10));
        assert_eq!(ids.generate(SimTime(11)), Ok(7_000));
    }
}
