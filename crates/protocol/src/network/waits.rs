//! What a network client is waiting for on each connection.

use super::{ConnectionState, NetworkClient, NodeId};
use crate::base::{ConnId, SimTime};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectionWait {
    /// There's no connection, and it can't open one before this time (`reconnect.backoff.ms`).
    Backoff { until: SimTime },
    /// The handshake, until `socket.connection.setup.timeout.ms`.
    Handshake { conn: ConnId, until: SimTime },
    /// The response to its oldest request, until that request's timeout. An idle client may time out later.
    Response { conn: ConnId, until: SimTime },
    /// The broker has throttled it.
    Throttle { until: SimTime },
    /// The connection is open and idle.
    Nothing { conn: ConnId },
}

impl ConnectionWait {
    pub fn of<T>(client: &NetworkClient<T>, node: NodeId) -> Self {
        let Some(state) = client.nodes.get(&node) else { return Self::Backoff { until: SimTime::ZERO } };
        let conn = match state.state {
            ConnectionState::Down { not_before } => return Self::Backoff { until: not_before },
            ConnectionState::Connecting { conn, deadline } => return Self::Handshake { conn, until: deadline },
            ConnectionState::LoggingIn { conn, .. }
            | ConnectionState::Negotiating { conn }
            | ConnectionState::Ready { conn, .. } => conn,
        };

        match (client.throttled.get(&node), state.in_flight.front()) {
            (Some(until), _) => Self::Throttle { until: *until },
            (None, Some(request)) => Self::Response { conn, until: request.deadline },
            (None, None) => Self::Nothing { conn },
        }
    }
}

/// Returns a node that has a matching request in flight.
pub fn node_with_request<T>(client: &NetworkClient<T>, is_match: impl Fn(&T) -> bool) -> Option<NodeId> {
    let mut nodes = client.nodes.iter();
    let found = nodes.find(|(_, node)| node.in_flight.iter().filter_map(|it| it.context.as_ref()).any(&is_match));
    found.map(|(id, _)| *id)
}
