//! Tracks in-flight requests and retry backoff for each node (Kafka's `RequestManager`).
//!
//! A replica has at most one request in flight per node, and ignores responses to any other request.

use crate::base::{Rng, SimDuration, SimTime, SortedMap};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The request's correlation ID and the time when it times out.
    InFlight(i32, SimTime),
    /// The last request failed, so nothing is sent until this time.
    BackingOff(SimTime),
}

#[derive(Clone, Debug)]
pub(super) struct Connections {
    nodes: SortedMap<i32, State>,
    next_correlation_id: i32,
    request_timeout: SimDuration,
    retry_backoff: SimDuration,
}

impl Connections {
    pub(super) fn new(request_timeout: SimDuration, retry_backoff: SimDuration) -> Self {
        Self { nodes: SortedMap::new(), next_correlation_id: 0, request_timeout, retry_backoff }
    }

    /// Forgets all requests, so the replica's new state ignores responses meant for the old one.
    pub(super) fn reset(&mut self) {
        self.nodes.clear();
    }

    pub(super) fn reset_node(&mut self, node: i32) {
        self.nodes.remove(&node);
    }

    /// Returns `Ok` if a request can be sent to `node`, or else the time to check again.
    pub(super) fn ready(&self, node: i32, now: SimTime) -> Result<(), SimTime> {
        match self.nodes.get(&node) {
            Some(State::InFlight(_, until) | State::BackingOff(until)) if *until > now => Err(*until),
            _ => Ok(()),
        }
    }

    pub(super) fn has_timed_out(&self, node: i32, now: SimTime) -> bool {
        matches!(self.nodes.get(&node), Some(State::InFlight(_, until)) if *until <= now)
    }

    pub(super) fn is_backing_off(&self, node: i32, now: SimTime) -> bool {
        matches!(self.nodes.get(&node), Some(State::BackingOff(until)) if *until > now)
    }

    /// Returns the deadline of an in-flight request to any node, or `None` if nothing is in flight.
    pub(super) fn in_flight_deadline(&self, now: SimTime) -> Option<SimTime> {
        self.nodes.values().find_map(|state| match state {
            State::InFlight(_, until) if *until > now => Some(*until),
            _ => None,
        })
    }

    /// Records a new request and returns its correlation ID and deadline.
    pub(super) fn on_request_sent(&mut self, node: i32, now: SimTime) -> (i32, SimTime) {
        let id = self.next_correlation_id;
        self.next_correlation_id = id.wrapping_add(1);
        let until = now + self.request_timeout;
        self.nodes.insert(node, State::InFlight(id, until));
        (id, until)
    }

    /// Returns `true` if the replica is still waiting for this response.
    pub(super) fn is_response_expected(&self, node: i32, correlation_id: i32) -> bool {
        matches!(self.nodes.get(&node), Some(State::InFlight(id, _)) if *id == correlation_id)
    }

    /// Records a request's outcome, unless the connections have been reset since it was sent.
    pub(super) fn on_response(&mut self, node: i32, correlation_id: i32, is_success: bool, now: SimTime) {
        if !self.is_response_expected(node, correlation_id) {
            return;
        }
        if is_success {
            self.nodes.remove(&node);
        } else {
            self.nodes.insert(node, State::BackingOff(now + self.retry_backoff));
        }
    }

    /// Picks a random ready node from `bootstrap`, or returns the time to try again.
    pub(super) fn find_ready_node(&self, bootstrap: &[i32], now: SimTime, rng: &mut Rng) -> Result<i32, SimTime> {
        if let Some(until) = self.in_flight_deadline(now) {
            return Err(until);
        }
        let first = rng.below(bootstrap.len() as u64) as usize;
        let rotated = bootstrap.iter().skip(first).chain(bootstrap.iter().take(first));
        rotated.copied().find(|node| self.ready(*node, now).is_ok()).ok_or_else(|| self.next_ready(bootstrap, now))
    }

    fn next_ready(&self, bootstrap: &[i32], now: SimTime) -> SimTime {
        let soonest = bootstrap.iter().filter_map(|node| self.ready(*node, now).err()).min();
        soonest.unwrap_or(now + self.retry_backoff)
    }
}
