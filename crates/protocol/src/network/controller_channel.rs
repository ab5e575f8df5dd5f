//! A node's channel to the active controller (`NodeToControllerChannelManager`).
//!
//! Requests are queued and sent one at a time. Each broker component has its own channel and connection. The active
//! controller is whichever node Raft reports as the leader of the metadata log. After a `NOT_CONTROLLER` response or a
//! broken connection, the request goes back to the front of the queue and the channel looks up the active controller
//! again.

use super::envelope::error_of;
use super::{NetEvent, NetworkClient, NetworkConfig};
use crate::base::{ConnId, Endpoint, SimDuration, SimTime, earlier};
use crate::machine::logging::{Logger, WithLogger};
use crate::machine::{Ctx, Input};
use crate::wire::{ApiKey, ErrorCode, RequestKind, Response};
use std::collections::VecDeque;
use std::sync::Arc;

/// How long to wait before looking up the active controller again (`doWork`).
const NO_CONTROLLER_BACKOFF: SimDuration = SimDuration::from_millis(100);

/// The active controller's ID and controller listener, if Raft knows them.
pub type ActiveController = Option<(i32, Endpoint)>;

/// An event that the channel reports to its owner. `T` is the context that the owner attached to the request.
#[derive(Debug)]
pub enum ChannelEvent<T> {
    /// The controller responded.
    Answered(T, Arc<Response>),
    /// The request exceeded the retry timeout.
    TimedOut(T),
}

#[derive(Clone, Debug)]
pub struct ControllerChannel<T> {
    net: NetworkClient<QueuedRequest<T>>,
    queue: VecDeque<QueuedRequest<T>>,
    /// The controller that the channel is currently using.
    controller: ActiveController,
    /// The earliest time to look up the active controller again.
    next_lookup_at: SimTime,
    retry_timeout: Option<SimDuration>,
}

/// Returns the controller that a channel is using, and what it's waiting for on that connection.
pub fn controller_wait<T>(channel: &ControllerChannel<T>) -> Option<(super::NodeId, super::ConnectionWait)> {
    let (id, _) = channel.controller.as_ref()?;
    Some((*id, super::ConnectionWait::of(&channel.net, *id)))
}

#[derive(Clone, Debug)]
struct QueuedRequest<T> {
    context: T,
    api: ApiKey,
    body: RequestKind,
    created: SimTime,
}

impl<T: Clone> ControllerChannel<T> {
    /// Creates a channel for node `node_id`. Requests expire after `retry_timeout`, or never if it's `None`. The retry
    /// timeout also caps the wait for a response, so that a hung controller can't block the channel.
    pub fn new(node_id: i32, request_timeout: SimDuration, retry_timeout: Option<SimDuration>) -> Self {
        let config = NetworkConfig {
            request_timeout: retry_timeout.map_or(request_timeout, |retry| retry.min(request_timeout)),
            reconnect_backoff_max: SimDuration::from_millis(50),
            max_in_flight: 1,
            ..NetworkConfig::new(node_id.to_string())
        };
        Self {
            net: NetworkClient::new(config),
            queue: VecDeque::new(),
            controller: None,
            next_lookup_at: SimTime::ZERO,
            retry_timeout,
        }
    }

    /// Returns whether `conn` belongs to this channel.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.net.owns(conn)
    }

    /// Queues a request for [`ControllerChannel::poll`] to send.
    pub fn enqueue(&mut self, context: T, api: ApiKey, body: RequestKind, now: SimTime) {
        self.queue.push_back(QueuedRequest { context, api, body, created: now });
    }

    /// Handles an input for one of this channel's connections.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) -> Vec<ChannelEvent<T>> {
        let mut events = Vec::new();
        for event in self.net.handle(input, ctx) {
            match event {
                NetEvent::Response(node, queued, response) if error_of(&response.body) == ErrorCode::NOT_CONTROLLER => {
                    self.forget_controller(node, ctx);
                    self.queue.push_front(queued);
                }
                NetEvent::Response(_, queued, response) => {
                    events.push(ChannelEvent::Answered(queued.context, response))
                }
                NetEvent::Failed(node, queued, _) => {
                    self.forget_controller(node, ctx);
                    self.queue.push_front(queued);
                }
                NetEvent::Disconnected(node) => self.forget_controller(node, ctx),
            }
        }
        events
    }

    /// Forgets a controller that is unreachable or no longer active.
    fn forget_controller(&mut self, node: i32, ctx: &mut Ctx<'_>) {
        if self.controller.take_if(|(id, _)| *id == node).is_some() {
            self.next_lookup_at = ctx.after(NO_CONTROLLER_BACKOFF);
        }
    }

    /// Sends the next request to the active controller, if possible. Returns the requests that have expired.
    pub fn poll(&mut self, active: &ActiveController, ctx: &mut Ctx<'_>) -> Vec<ChannelEvent<T>> {
        let mut events = Vec::new();
        if self.queue.is_empty() && self.controller.is_some() {
            return events;
        }
        let now = ctx.now();
        if let Some(timeout) = self.retry_timeout {
            while self.queue.front().is_some_and(|queued| queued.created + timeout <= now) {
                let queued = self.queue.pop_front().expect("the queue is not empty");
                events.push(ChannelEvent::TimedOut(queued.context));
            }
        }
        if self.controller.is_none() && self.next_lookup_at <= now {
            self.controller.clone_from(active);
        }
        let Some((node, endpoint)) = &self.controller else { return events };
        if !self.queue.is_empty() && self.net.ready(*node, endpoint, ctx) {
            let queued = self.queue.pop_front().expect("the queue is not empty");
            let body = queued.body.clone();
            self.net.send(*node, queued.api, Some(queued), ctx, |_| body);
        }
        events
    }

    /// Returns whether the channel isn't waiting to switch to `active`. If so, polling does nothing until the next
    /// deadline, request, or input.
    pub fn is_settled(&self, active: &ActiveController) -> bool {
        self.controller.is_some() || active.is_none()
    }

    /// Returns when the channel next needs to be woken up.
    pub fn next_deadline(&self, active: &ActiveController) -> Option<SimTime> {
        let mut deadline = self.net.next_deadline();
        let Some(first) = self.queue.front() else { return deadline };
        deadline = earlier(deadline, self.retry_timeout.map(|timeout| first.created + timeout));
        match &self.controller {
            Some((node, _)) => earlier(deadline, self.net.retry_at(*node)),
            None if active.is_some() => earlier(deadline, Some(self.next_lookup_at)),
            None => deadline,
        }
    }

    /// Closes the connection and drops all queued requests.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.net.close(ctx);
        self.queue.clear();
    }
}

impl<T> WithLogger for ControllerChannel<T> {
    fn with_logger(self, logger: &'static Logger) -> Self {
        Self { net: self.net.with_logger(logger), ..self }
    }
}
