//! The admin client's cluster metadata (`AdminMetadataManager`): the brokers, the controller, and when to refresh them.
//!
//! Unlike producer and consumer metadata, it contains no topics.

use crate::base::{Endpoint, SimDuration, SimTime, SortedMap};
use crate::network::NodeId;
use crate::wire::messages::MetadataResponse;

/// The brokers from the last Metadata response. Until the first response, the bootstrap servers, with node IDs -1, -2,
/// and so on.
#[derive(Clone, Debug)]
pub(super) struct Nodes {
    endpoints: SortedMap<NodeId, Endpoint>,
    controller: Option<NodeId>,
    is_bootstrap: bool,
    state: State,
    updated_at: SimTime,
    last_requested_at: Option<SimTime>,
    refresh_backoff: SimDuration,
    max_age: SimDuration,
}

fn bootstrap_nodes(bootstrap: &[Endpoint]) -> SortedMap<NodeId, Endpoint> {
    (1..).zip(bootstrap).map(|(number, endpoint)| (-number, endpoint.clone())).collect()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Quiescent,
    UpdateRequested,
    UpdatePending,
}

impl Nodes {
    /// Starts with only the bootstrap servers. Refreshes are at least `refresh_backoff` (`retry.backoff.ms`) and at
    /// most `max_age` (`metadata.max.age.ms`) apart.
    pub(super) fn new(bootstrap: &[Endpoint], refresh_backoff: SimDuration, max_age: SimDuration) -> Self {
        Self {
            endpoints: bootstrap_nodes(bootstrap),
            controller: None,
            is_bootstrap: true,
            state: State::UpdateRequested,
            updated_at: SimTime::ZERO,
            last_requested_at: None,
            refresh_backoff,
            max_age,
        }
    }

    /// Replaces the known brokers with the bootstrap servers.
    pub(super) fn rebootstrap(&mut self, bootstrap: &[Endpoint]) {
        self.endpoints = bootstrap_nodes(bootstrap);
        self.controller = None;
        self.is_bootstrap = true;
    }

    /// Returns whether any brokers have been discovered since bootstrapping.
    pub(super) fn has_discovered_brokers(&self) -> bool {
        !self.is_bootstrap
    }

    /// Returns all node IDs in ascending order.
    pub(super) fn ids(&self) -> impl Iterator<Item = NodeId> {
        self.endpoints.keys().copied()
    }

    pub(super) fn endpoint(&self, node: NodeId) -> Option<&Endpoint> {
        self.endpoints.get(&node)
    }

    pub(super) fn controller(&self) -> Option<NodeId> {
        self.controller
    }

    /// Forgets the controller after it reported that it's no longer the controller.
    pub(super) fn clear_controller(&mut self) {
        self.controller = None;
    }

    pub(super) fn request_update(&mut self) {
        if self.state == State::Quiescent {
            self.state = State::UpdateRequested;
        }
    }

    /// Returns when the next refresh is due, or `None` while one is in flight.
    pub(super) fn next_refresh_at(&self) -> Option<SimTime> {
        let backoff_ends_at = self.last_requested_at.map_or(SimTime::ZERO, |at| at + self.refresh_backoff);
        match self.state {
            State::Quiescent => Some(backoff_ends_at.max(self.updated_at + self.max_age)),
            State::UpdateRequested => Some(backoff_ends_at),
            State::UpdatePending => None,
        }
    }

    /// Records that a refresh has started.
    pub(super) fn mark_update_pending(&mut self, now: SimTime) {
        self.state = State::UpdatePending;
        self.last_requested_at = Some(now);
    }

    /// Records a failed refresh. The next call that needs metadata requests another one.
    pub(super) fn update_failed(&mut self) {
        self.state = State::Quiescent;
    }

    pub(super) fn update(&mut self, response: &MetadataResponse, now: SimTime) {
        self.state = State::Quiescent;
        self.updated_at = now;
        if response.brokers.is_empty() {
            return;
        }
        let node = |broker: &crate::wire::messages::metadata_response::MetadataResponseBroker| {
            (broker.node_id.0, Endpoint { host: (*broker.host).into(), port: broker.port as u16 })
        };
        self.endpoints = response.brokers.iter().map(node).collect();
        self.is_bootstrap = false;
        let controller = response.controller_id.0;
        self.controller = self.endpoints.contains_key(&controller).then_some(controller);
    }
}
