//! What a network client logs when it loses a connection.

use super::{ConnectionState, NetworkClient, NodeId};
use crate::base::{ConnId, Endpoint, SimDuration};
use crate::machine::Ctx;
use crate::machine::logging::{LogSink, Logger, Value, WithLogger, log};

#[derive(Clone, Copy)]
pub(super) enum Disconnect<'a> {
    ByPeer,
    TimedOut,
    LoginFailed(&'a str),
}

impl<T> WithLogger for NetworkClient<T> {
    fn with_logger(self, logger: &'static Logger) -> Self {
        Self { logger: Some(logger), ..self }
    }
}

impl<T> NetworkClient<T> {
    pub(super) fn log_disconnect(&self, conn: ConnId, reason: Disconnect<'_>, ctx: &mut Ctx<'_>) {
        if let Some(logger) = self.logger
            && let Some(id) = self.conns.get(&conn)
            && let Some(node) = self.nodes.get(id)
            && let Some(attempt) = &node.attempt
        {
            log_disconnect(logger, *id, attempt, &node.state, reason, ctx);
        }
    }
}

/// Returns the node and the address that a connection is for, if it hasn't been established yet.
pub fn connection_attempt<T>(client: &NetworkClient<T>, conn: ConnId) -> Option<(NodeId, &Endpoint)> {
    let id = client.conns.get(&conn)?;
    let node = client.nodes.get(id).filter(|node| matches!(node.state, ConnectionState::Connecting { .. }))?;
    Some((*id, &node.attempt.as_ref()?.0))
}

fn log_disconnect(
    logger: &'static Logger,
    id: NodeId,
    (endpoint, timeout): &(Endpoint, SimDuration),
    link: &ConnectionState,
    reason: Disconnect<'_>,
    ctx: &mut Ctx<'_>,
) {
    let Some(outbox) = ctx.outbox() else { return };
    let is_unknown = outbox.unknown_hosts.contains(&endpoint.host);
    let is_connecting = matches!(link, ConnectionState::Connecting { .. });
    let source = || logger.with_subject(&id);
    let node = || Value::node(id, endpoint, None);
    match reason {
        Disconnect::ByPeer if is_unknown => log!(
            ctx,
            Warn,
            source(),
            "Error connecting to node {}\njava.net.UnknownHostException: {}",
            node(),
            endpoint.host
        ),
        Disconnect::ByPeer => {
            log!(ctx, Info, source(), "Node {} disconnected.", id);
            if is_connecting {
                log!(
                    ctx,
                    Warn,
                    source(),
                    "Connection to node {} ({}) could not be established. Node may not be available.",
                    id,
                    address(endpoint)
                );
            }
        }
        Disconnect::TimedOut if is_connecting => log!(
            ctx,
            Info,
            source(),
            "Disconnecting from node {} due to socket connection setup timeout. The timeout value is {} ms.",
            id,
            timeout.as_millis()
        ),
        Disconnect::TimedOut => log!(ctx, Info, source(), "Disconnecting from node {} due to request timeout.", id),
        Disconnect::LoginFailed(message) => {
            log!(ctx, Info, source(), "Node {} disconnected.", id);
            log!(
                ctx,
                Error,
                source(),
                "Connection to node {} ({}) failed authentication due to: {}",
                id,
                address(endpoint),
                message
            );
        }
    }
}

/// Java prints `NAME/IP:PORT`, but simulated hosts have no IP addresses.
fn address(Endpoint { host, port }: &Endpoint) -> Value {
    Value::of(if &**host == "localhost" { "{}/127.0.0.1:{}" } else { "{}:{}" }, &[host, &i32::from(*port)])
}
