//! Elects the controller by racing to create `/controller` (Kafka's `KafkaController.elect`).
//!
//! There is no vote. Every broker watches the znode and tries to create it when it disappears. The same multi
//! increments `/controller_epoch`, conditional on the version that the broker read. The winner makes all later writes
//! conditional on the new version, which fences it as soon as it's replaced.

use super::zk_client::{self, Call, create, delete, get_data, set_data, watch_data, watch_exists};
use super::{KafkaController, KafkaServer, Turn, znodes};
use crate::machine::logging::log;
use crate::machine::logging::loggers::KAFKA_CONTROLLER;
use crate::machine::{Ctx, Fact, ZkModeFact};
use crate::wire::zookeeper::{CreateMode, Op};

/// A controller epoch and the matching version of `/controller_epoch`.
#[derive(Clone, Copy, Debug)]
pub(super) struct ControllerEpoch {
    pub(super) number: i32,
    pub(super) zk_version: i32,
}

/// The ZooKeeper call that the broker is waiting for.
#[derive(Clone, Debug)]
pub(super) enum Step {
    CheckController,
    ReadEpoch,
    CreateEpoch,
    RegisterController(ControllerEpoch),
    /// Checks who won. It may be this broker, if its write succeeded but the response was lost.
    CheckWinner(ControllerEpoch),
}

impl KafkaServer {
    pub(super) fn check_controller_znode(&mut self, ctx: &mut Ctx<'_>) {
        self.send_election_ops(
            Step::CheckController,
            vec![watch_exists(znodes::CONTROLLER), watch_data(znodes::CONTROLLER)],
            ctx,
        );
    }

    /// Runs the next step of the controller election in ZooKeeper mode.
    pub(super) fn resume_election(&mut self, step: Step, calls: &[Call], turn: &mut Turn<'_, '_>) {
        let call = calls.last().expect("every election step should make at least one call");
        let is_own_znode = call.znode().is_some_and(|(_, stat)| self.zk_client.owns_znode(stat));
        match step {
            Step::CheckController if self.is_electing || is_own_znode && self.controller.is_some() => {}
            // This broker's controller failed. The next controller, which may be this broker again, rereads everything.
            Step::CheckController if is_own_znode => {
                self.zk_client.send_batch(zk_client::Continuation::Ignore, vec![delete(znodes::CONTROLLER)], turn.ctx)
            }
            Step::CheckController => {
                self.resign(turn);
                if call.znode().is_none() {
                    self.is_electing = true;
                    self.read_epoch(turn.ctx);
                }
            }
            Step::ReadEpoch => match call.znode() {
                Some((data, stat)) => {
                    let last_epoch: i32 = data.and_then(|data| data.trim().parse().ok()).unwrap_or(0);
                    self.try_register_controller(
                        ControllerEpoch { number: last_epoch.saturating_add(1), zk_version: stat.version + 1 },
                        turn.ctx,
                    );
                }
                None => {
                    let create_epoch = create(znodes::CONTROLLER_EPOCH, Some("0".into()));
                    self.send_election_ops(Step::CreateEpoch, vec![create_epoch], turn.ctx);
                }
            },
            Step::CreateEpoch if call.error().is_none() => {
                self.try_register_controller(ControllerEpoch { number: 1, zk_version: 1 }, turn.ctx)
            }
            Step::CreateEpoch => self.read_epoch(turn.ctx),
            Step::RegisterController(epoch) if call.error().is_none() => self.finish_election(Some(epoch), turn.ctx),
            Step::RegisterController(epoch) => {
                self.send_election_ops(Step::CheckWinner(epoch), vec![watch_data(znodes::CONTROLLER)], turn.ctx)
            }
            Step::CheckWinner(epoch) => {
                if let Some(winner) = znodes::decode_controller(call.data()).filter(|_| !is_own_znode) {
                    turn.ctx.fact(Fact::ZkMode(ZkModeFact::RaceLost { winner }));
                }
                self.finish_election(is_own_znode.then_some(epoch), turn.ctx);
            }
        }
    }

    fn read_epoch(&mut self, ctx: &mut Ctx<'_>) {
        self.send_election_ops(Step::ReadEpoch, vec![get_data(znodes::CONTROLLER_EPOCH)], ctx);
    }

    /// Races to become the controller by creating the ephemeral `/controller` znode and bumping the controller epoch.
    fn try_register_controller(&mut self, epoch: ControllerEpoch, ctx: &mut Ctx<'_>) {
        let data = Some(znodes::encode_controller(self.broker.id(), ctx.wall_clock_ms()));
        let ops = vec![
            Op::Create { path: znodes::CONTROLLER.into(), data, mode: CreateMode::Ephemeral },
            set_data(znodes::CONTROLLER_EPOCH, epoch.number.to_string(), epoch.zk_version - 1),
        ];
        self.send_election_ops(Step::RegisterController(epoch), vec![Op::Multi(ops)], ctx);
    }

    fn finish_election(&mut self, won_epoch: Option<ControllerEpoch>, ctx: &mut Ctx<'_>) {
        self.is_electing = false;
        if let Some(epoch) = won_epoch {
            log!(
                ctx,
                Info,
                KAFKA_CONTROLLER,
                "{} successfully elected as the controller. Epoch incremented to {} and epoch zk version is now {}",
                self.broker.id(),
                epoch.number,
                epoch.zk_version
            );
            ctx.fact(Fact::ControllerActive { epoch: epoch.number });
            self.controller = Some(KafkaController::new(epoch, self.settings.clone(), self.broker.metadata_image()));
        }
        // Changes to the znode during the race were ignored, so check it again.
        self.check_controller_znode(ctx);
    }

    /// Stops the controller if this broker is running it.
    pub(super) fn resign(&mut self, turn: &mut Turn<'_, '_>) {
        let Some(controller) = self.controller.take() else { return };
        self.zk_client.cancel_batches(|step| matches!(step, zk_client::Continuation::Controller(_)));
        for (delegated, response) in controller.resign(turn.ctx) {
            self.respond(delegated, response, turn);
        }
    }

    fn send_election_ops(&mut self, step: Step, ops: Vec<Op>, ctx: &mut Ctx<'_>) {
        self.zk_client.send_batch(zk_client::Continuation::Election(step), ops, ctx);
    }
}
