//! Shuts a broker down gracefully (Kafka's `KafkaServer.controlledShutdown`).
//!
//! The broker asks the controller to move its leaderships, and retries up to `controlled.shutdown.max.retries` times
//! while any remain. It then closes its session, which deletes its ephemeral znodes immediately. The cluster doesn't
//! have to wait for a session timeout, and the broker can restart right away.

use super::channel::{Channel, Outcome};
use super::{KafkaServer, ServerExit, Turn};
use crate::base::{ConnId, SimTime};
use crate::broker::Broker;
use crate::machine::{Ctx, Input};
use crate::storage::Disk;
use crate::wire::controller_requests::{ControlBody, ControlledShutdownRequest};

/// The progress of a controlled shutdown.
#[derive(Clone, Debug)]
pub(super) enum Shutdown {
    Requesting {
        channel: Channel,
        attempts: i32,
    },
    BackingOff {
        until: SimTime,
        attempts: i32,
    },
    /// The broker has stopped, and its session is closing.
    Closing,
}

impl Shutdown {
    pub(super) fn owns(&self, conn: ConnId) -> bool {
        matches!(self, Self::Requesting { channel, .. } if channel.owns(conn))
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        match self {
            Self::Requesting { channel, .. } => channel.next_deadline(),
            Self::BackingOff { until, .. } => Some(*until),
            Self::Closing => None,
        }
    }
}

impl KafkaServer {
    /// Starts a controlled shutdown. Returns how the process exited if it did so immediately.
    pub fn stop(&mut self, ctx: &mut Ctx<'_>, disk: &mut Disk) -> Option<ServerExit> {
        let turn = &mut Turn { ctx, disk };
        if self.shutdown.is_none() {
            let has_nothing_to_move = self.with_broker(turn, Broker::begin_controlled_shutdown);
            if has_nothing_to_move {
                self.close(turn);
            } else {
                self.send_controlled_shutdown(0, turn);
            }
        }
        self.run_pending_work(turn)
    }

    pub(super) fn is_closing(&self) -> bool {
        matches!(self.shutdown, Some(Shutdown::Closing))
    }

    pub(super) fn handle_shutdown_input(&mut self, input: Input, turn: &mut Turn<'_, '_>) {
        match &mut self.shutdown {
            Some(Shutdown::Requesting { channel, attempts }) => {
                let Some(outcome) = channel.handle(input, turn.ctx) else { return };
                let attempts = *attempts;
                channel.close(turn.ctx);
                match outcome {
                    Outcome::Response(_, response) if is_shutdown_approved(&response.body) => self.close(turn),
                    _ => self.retry_controlled_shutdown(attempts, turn),
                }
            }
            Some(Shutdown::BackingOff { until, attempts }) if *until <= turn.ctx.now() => {
                let attempts = *attempts;
                self.send_controlled_shutdown(attempts, turn);
            }
            _ => {}
        }
    }

    fn send_controlled_shutdown(&mut self, attempts: i32, turn: &mut Turn<'_, '_>) {
        let (Some((_, controller)), Some(broker_epoch)) = (self.active_controller.clone(), self.broker.epoch()) else {
            return self.retry_controlled_shutdown(attempts + 1, turn);
        };
        let mut channel = Channel::new(self.broker.id(), controller);
        let request = ControlledShutdownRequest { broker_id: self.broker.id(), broker_epoch };
        channel.send(ControlBody::ControlledShutdown(request), turn.ctx);
        self.shutdown = Some(Shutdown::Requesting { channel, attempts: attempts + 1 });
    }

    fn retry_controlled_shutdown(&mut self, attempts: i32, turn: &mut Turn<'_, '_>) {
        if attempts >= self.config_layers().number("controlled.shutdown.max.retries") {
            return self.close(turn);
        }
        let until = turn.ctx.after(self.config_layers().millis("controlled.shutdown.retry.backoff.ms"));
        self.shutdown = Some(Shutdown::BackingOff { until, attempts });
    }

    fn close(&mut self, turn: &mut Turn<'_, '_>) {
        self.resign(turn);
        self.with_broker(turn, Broker::shut_down);
        self.shutdown = Some(Shutdown::Closing);
        self.connect_deadline = None;
        self.zk_client.close(turn.ctx);
    }
}

fn is_shutdown_approved(response: &ControlBody) -> bool {
    matches!(response, ControlBody::ControlledShutdownResponse(it) if it.error_code == 0 && it.remaining_partitions.is_empty())
}
