//! The race for `/controller` (`KafkaController.elect`).
//!
//! Nobody votes. Every broker watches the znode, and when it is gone every broker tries to create it. The same multi raises
//! `/controller_epoch`, on condition of the version that the broker has read. The winner makes every later write depend on
//! the version that it got, so a controller that has been replaced cannot write.

use super::calls::{self, Call, create, delete, get_data, set_data, watch_data, watch_exists};
use super::{KafkaController, KafkaServer, Turn, znodes};
use crate::machine::{Ctx, Fact, ZkModeFact};
use crate::wire::zookeeper::{CreateMode, Op};

/// A controller epoch, with the version that `/controller_epoch` has when it holds it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Epoch {
    pub(super) number: i32,
    pub(super) version: i32,
}

/// What a broker has asked ZooKeeper for.
#[derive(Clone, Debug)]
pub(super) enum Step {
    Look,
    ReadEpoch,
    CreateEpoch,
    Race(Epoch),
    /// Who has won. It may be this broker after all, if only the answer was lost.
    Winner(Epoch),
}

impl KafkaServer {
    pub(super) fn look_for_controller(&mut self, ctx: &mut Ctx<'_>) {
        self.ask_in_race(Step::Look, vec![watch_exists(znodes::CONTROLLER), watch_data(znodes::CONTROLLER)], ctx);
    }

    pub(super) fn election_step(&mut self, step: Step, calls: &[Call], turn: &mut Turn<'_, '_>) {
        let call = calls.last().expect("something was asked");
        let is_own = call.znode().is_some_and(|(_, stat)| self.calls.owns_znode(stat));
        match step {
            Step::Look if self.is_racing || is_own && self.controller.is_some() => {}
            // Its controller has failed. The next one, which may be here again, reads everything afresh.
            Step::Look if is_own => self.calls.ask(calls::Step::Nothing, vec![delete(znodes::CONTROLLER)], turn.ctx),
            Step::Look => {
                self.resign(turn);
                if call.znode().is_none() {
                    self.is_racing = true;
                    self.read_epoch(turn.ctx);
                }
            }
            Step::ReadEpoch => match call.znode() {
                Some((data, stat)) => {
                    let last: i32 = data.and_then(|data| data.trim().parse().ok()).unwrap_or(0);
                    self.race(Epoch { number: last.saturating_add(1), version: stat.version + 1 }, turn.ctx);
                }
                None => {
                    let first = create(znodes::CONTROLLER_EPOCH, Some("0".into()));
                    self.ask_in_race(Step::CreateEpoch, vec![first], turn.ctx);
                }
            },
            Step::CreateEpoch if call.error().is_none() => self.race(Epoch { number: 1, version: 1 }, turn.ctx),
            Step::CreateEpoch => self.read_epoch(turn.ctx),
            Step::Race(epoch) if call.error().is_none() => self.end_race(Some(epoch), turn.ctx),
            Step::Race(epoch) => self.ask_in_race(Step::Winner(epoch), vec![watch_data(znodes::CONTROLLER)], turn.ctx),
            Step::Winner(epoch) => {
                if let Some(winner) = znodes::read_controller(call.data()).filter(|_| !is_own) {
                    turn.ctx.fact(Fact::ZkMode(ZkModeFact::RaceLost { winner }));
                }
                self.end_race(is_own.then_some(epoch), turn.ctx);
            }
        }
    }

    fn read_epoch(&mut self, ctx: &mut Ctx<'_>) {
        self.ask_in_race(Step::ReadEpoch, vec![get_data(znodes::CONTROLLER_EPOCH)], ctx);
    }

    fn race(&mut self, epoch: Epoch, ctx: &mut Ctx<'_>) {
        let data = Some(znodes::controller(self.broker.id(), ctx.wall_clock_ms()));
        let ops = vec![
            Op::Create { path: znodes::CONTROLLER.into(), data, mode: CreateMode::Ephemeral },
            set_data(znodes::CONTROLLER_EPOCH, epoch.number.to_string(), epoch.version - 1),
        ];
        self.ask_in_race(Step::Race(epoch), vec![Op::Multi(ops)], ctx);
    }

    fn end_race(&mut self, won: Option<Epoch>, ctx: &mut Ctx<'_>) {
        self.is_racing = false;
        if let Some(epoch) = won {
            ctx.fact(Fact::ControllerActive { epoch: epoch.number });
            self.controller = Some(KafkaController::new(epoch, self.settings.clone(), self.broker.metadata_image()));
        }
        // What happened to the znode during the race was not looked at.
        self.look_for_controller(ctx);
    }

    /// It is the controller no more, if it was.
    pub(super) fn resign(&mut self, turn: &mut Turn<'_, '_>) {
        let Some(controller) = self.controller.take() else { return };
        self.calls.forget(|step| matches!(step, calls::Step::Controller(_)));
        for (delegated, answer) in controller.resign(turn.ctx) {
            self.answer(delegated, answer, turn);
        }
    }

    fn ask_in_race(&mut self, step: Step, ops: Vec<Op>, ctx: &mut Ctx<'_>) {
        self.calls.ask(calls::Step::Election(step), ops, ctx);
    }
}
