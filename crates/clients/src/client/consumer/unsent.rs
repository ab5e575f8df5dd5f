//! Queues requests until their connection is ready (`ConsumerNetworkClient`).
//!
//! If the connection fails, a queued request fails just like an in-flight one. That's how a consumer that can't reach a
//! read replica falls back to the leader.

use super::{Consumer, ConsumerRequestContext, FetchFrom, OffsetReset};
use crate::base::{OrdMap, SortedMap, TopicPartition};
use crate::machine::Ctx;
use crate::network::NodeId;
use crate::wire::ErrorCode;

/// A request that is waiting for a connection.
#[derive(Clone, Debug)]
pub(super) enum UnsentRequest {
    Fetch(OrdMap<TopicPartition, FetchFrom>),
    /// ListOffsets for these partitions, each with its leader epoch.
    Offsets {
        partitions: SortedMap<TopicPartition, i32>,
        reset: OffsetReset,
    },
}

impl Consumer {
    /// Returns whether a node is in its reconnect backoff (`NetworkClientUtils.isUnavailable`), and schedules a wakeup
    /// for when that ends.
    pub(super) fn is_unavailable(&mut self, node: NodeId, ctx: &Ctx<'_>) -> bool {
        let retry_at = self.net.retry_at(node).filter(|at| *at > ctx.now());
        if let Some(at) = retry_at {
            self.wake(at);
        }
        retry_at.is_some()
    }

    /// Sends a request, or queues it until the broker is connected.
    pub(super) fn send_or_queue(&mut self, node: NodeId, request: UnsentRequest, ctx: &mut Ctx<'_>) {
        match self.net.ready(node, ctx) {
            true => self.send_ready_request(node, request, ctx),
            false => self.unsent.push((node, request)),
        }
    }

    /// Sends the queued requests whose connections are ready, and fails those whose connections failed.
    pub(super) fn send_unsent(&mut self, ctx: &mut Ctx<'_>) {
        for (node, request) in std::mem::take(&mut self.unsent) {
            if self.net.can_send(node) {
                self.send_ready_request(node, request, ctx);
            } else if self.net.is_waiting(node) {
                self.unsent.push((node, request));
            } else {
                let context = match request {
                    UnsentRequest::Fetch(wanted) => ConsumerRequestContext::Fetch { node, partitions: wanted },
                    UnsentRequest::Offsets { partitions, reset } => {
                        ConsumerRequestContext::ListOffsets { partitions, reset }
                    }
                };
                self.handle_request_failure(context, ErrorCode::NETWORK_EXCEPTION, ctx);
            }
        }
    }

    fn send_ready_request(&mut self, node: NodeId, request: UnsentRequest, ctx: &mut Ctx<'_>) {
        match request {
            UnsentRequest::Fetch(wanted) => self.send_fetch(node, wanted, ctx),
            UnsentRequest::Offsets { partitions, reset } => self.send_list_offsets(node, reset, partitions, ctx),
        }
    }
}
