//! A single admin client call (`KafkaAdminClient.Call`): its request, its target node, and its deadline.

use super::throwable::Throwable;
use crate::base::{SimDuration, SimTime};
use crate::network::NodeId;
use crate::wire::{ApiKey, RequestKind, Response, ResponseKind};
use kafka_protocol::protocol::Request;
use std::sync::Arc;

/// Selects the node that a call is sent to (`NodeProvider`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    /// The controller listed in the Metadata response. In KRaft mode, that's a random broker, which forwards the
    /// request.
    Controller,
    /// The broker with the fewest requests in flight.
    LeastLoaded,
    Broker(NodeId),
}

/// A request that is retried until it succeeds, fails permanently, or times out.
#[derive(Clone, Debug)]
pub struct Call {
    pub(super) name: String,
    pub(super) route: Route,
    pub(super) api: ApiKey,
    pub(super) request: RequestKind,
    pub(super) set_request_timeout: Option<fn(RequestKind, i32) -> RequestKind>,
    pub(super) check: fn(&ResponseKind) -> Result<(), Throwable>,
    pub(super) min_version: i16,
    pub(super) timeout: Option<SimDuration>,
    pub(super) deadline: Option<SimTime>,
    pub(super) future_timeout: Option<SimDuration>,
    pub(super) tries: u32,
    pub(super) delay: StartDelay,
    pub(super) returns_disconnects: bool,
}

/// The delay before a call's first attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StartDelay {
    None,
    /// One millisecond, the resolution of Kafka's clock. Used for lookups that Kafka repeats without a backoff.
    Tick,
    /// The retry backoff for the number of earlier attempts.
    Backoff,
    /// A fixed delay, which models a caller that sleeps first.
    For(SimDuration),
}

impl Call {
    /// Creates a call that accepts any response. `name` appears in error messages, for example `listTopics`.
    pub fn new<R: Request + Into<RequestKind>>(name: impl Into<String>, route: Route, request: R) -> Self {
        let api = ApiKey::try_from(R::KEY).expect("every request type has an API key");
        Self::with_api(name.into(), route, api, request.into())
    }

    /// Like [`Call::new`], for a request whose type doesn't determine its API.
    pub(super) fn with_api(name: String, route: Route, api: ApiKey, request: RequestKind) -> Self {
        Self {
            name,
            route,
            api,
            request,
            set_request_timeout: None,
            check: |_| Ok(()),
            min_version: 0,
            timeout: None,
            deadline: None,
            future_timeout: None,
            tries: 0,
            delay: StartDelay::None,
            returns_disconnects: false,
        }
    }

    /// Sets the function that writes the timeout, in milliseconds, into a request that has a timeout field.
    pub fn set_request_timeout(self, timed: fn(RequestKind, i32) -> RequestKind) -> Self {
        Self { set_request_timeout: Some(timed), ..self }
    }

    /// Sets a check on the response. If it returns a retriable error, the call is retried. Any other error fails the
    /// call.
    pub fn checked(self, check: fn(&ResponseKind) -> Result<(), Throwable>) -> Self {
        Self { check, ..self }
    }

    /// Requires at least this API version.
    pub fn since(self, min_version: i16) -> Self {
        Self { min_version, ..self }
    }

    /// Overrides `default.api.timeout.ms` for this call.
    pub fn within(self, timeout: Option<SimDuration>) -> Self {
        Self { timeout: timeout.or(self.timeout), ..self }
    }

    /// Sets an absolute deadline.
    pub(super) fn with_deadline(self, deadline: SimTime) -> Self {
        Self { deadline: Some(deadline), ..self }
    }

    /// Delays the call, as if the caller had slept first.
    pub fn after(self, delay: SimDuration) -> Self {
        Self { delay: StartDelay::For(delay), ..self }
    }

    /// Limits how long the caller waits for the result, like `future.get(30, SECONDS)`.
    pub fn awaited(self, future_timeout: SimDuration) -> Self {
        Self { future_timeout: Some(future_timeout), ..self }
    }

    /// Makes this call part of an `AdminApiDriver` operation. All of the operation's calls share one deadline, and a
    /// disconnect is reported instead of retried, so that the driver can look up the node again.
    pub(super) fn for_driver(self, deadline: SimTime, tries: u32, delay: StartDelay) -> Self {
        Self { deadline: Some(deadline), tries, delay, returns_disconnects: true, ..self }
    }
}

#[derive(Clone, Debug)]
pub(super) struct CallState {
    pub(super) call: Call,
    pub(super) started_at: SimTime,
    pub(super) deadline: SimTime,
    pub(super) tries: u32,
    pub(super) not_before: SimTime,
    pub(super) phase: CallPhase,
}

/// The stage that a call has reached.
#[derive(Clone, Debug)]
pub(super) enum CallPhase {
    /// Waiting for a node assignment or for the next retry.
    Pending,
    /// Waiting for its node to be ready.
    ToSend(NodeId),
    /// Sent with this correlation ID.
    InFlight(i32),
    Done(Result<Arc<Response>, Throwable>),
}

impl CallState {
    pub(super) fn new(call: Call, now: SimTime, default_timeout: SimDuration, not_before: SimTime) -> Self {
        let deadline = call.deadline.unwrap_or(now + call.timeout.unwrap_or(default_timeout));
        let tries = call.tries;
        Self { call, started_at: now, deadline, tries, not_before, phase: CallPhase::Pending }
    }

    /// Completes the call. If the caller's `future.get` has already timed out, the result is Java's `TimeoutException`,
    /// whatever the response was. Closing the client waits for in-flight calls, so a tool reports that timeout only
    /// when the call completes.
    pub(super) fn complete(&mut self, result: Result<Arc<Response>, Throwable>, now: SimTime) {
        let has_future_timed_out = self.call.future_timeout.is_some_and(|timeout| self.started_at + timeout < now);
        self.phase = match has_future_timed_out {
            true => CallPhase::Done(Err(Throwable::bare("java.util.concurrent.TimeoutException"))),
            false => CallPhase::Done(result),
        };
    }

    pub(super) fn is_done(&self) -> bool {
        matches!(self.phase, CallPhase::Done(_))
    }
}
