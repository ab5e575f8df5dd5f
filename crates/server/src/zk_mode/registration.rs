//! Starts a broker in ZooKeeper mode (Kafka's `KafkaServer.startup`).
//!
//! The broker creates Kafka's znodes, reads the configs, opens its logs, and registers under `/brokers/ids`. The
//! registration is ephemeral, so it belongs to the session rather than the broker. A broker that restarts before its
//! old session has expired finds its old znode and exits.

use super::zk_client::{self, Call, create, get_data, set_data, watch_exists};
use super::{KafkaServer, Turn, znodes};
use crate::machine::logging::log;
use crate::machine::logging::loggers::KAFKA_SERVER;
use crate::machine::reasons::Halt;
use crate::machine::{Ctx, Fact};
use crate::wire::zookeeper::{CreateMode, Op, ZkError, ZkOpResult};

/// The ZooKeeper call that the broker is waiting for.
#[derive(Clone, Debug)]
pub(super) enum Step {
    /// Creates the last znode in `remaining`. The others follow, and then the cluster ID unless `has_cluster_id` is
    /// set.
    Create {
        remaining: Vec<(String, Option<String>)>,
        has_cluster_id: bool,
    },
    ReadClusterId,
    Register,
    /// Checks which session owns an existing registration.
    CheckOwner,
}

impl KafkaServer {
    /// Initializes a new session, either on startup or after the previous one expired.
    pub(super) fn initialize_session(&mut self, ctx: &mut Ctx<'_>) {
        match self.broker.epoch() {
            None => self.create_paths(ctx),
            Some(_) => self.read_all_configs(ctx),
        }
    }

    pub(super) fn create_paths(&mut self, ctx: &mut Ctx<'_>) {
        let remaining = znodes::PERSISTENT_PATHS.iter().rev().map(|path| ((*path).to_owned(), None)).collect();
        self.create_next_path(remaining, false, ctx);
    }

    fn create_next_path(&mut self, remaining: Vec<(String, Option<String>)>, has_cluster_id: bool, ctx: &mut Ctx<'_>) {
        match remaining.last().cloned() {
            Some((path, data)) => {
                self.send_registration_op(Step::Create { remaining, has_cluster_id }, create(path, data), ctx)
            }
            None if has_cluster_id => self.read_all_configs(ctx),
            None => self.send_registration_op(Step::ReadClusterId, get_data(znodes::CLUSTER_ID), ctx),
        }
    }

    /// Registers the broker in ZooKeeper with an ephemeral znode, after opening the logs if needed. The configs must
    /// already be loaded.
    pub(super) fn register(&mut self, turn: &mut Turn<'_, '_>) {
        self.with_broker(turn, |broker, serving| broker.open_logs(serving));
        self.zk_client.send_batch(zk_client::Continuation::Ignore, vec![watch_exists(znodes::FEATURE)], turn.ctx);
        let path = self.registration_path();
        let data = znodes::encode_broker(&self.listeners, self.broker.rack(), turn.ctx.wall_clock_ms());
        // The broker epoch is a zxid, which `setData` returns but `create` doesn't.
        let ops =
            vec![Op::Create { path: path.clone(), data: None, mode: CreateMode::Ephemeral }, set_data(path, data, 0)];
        self.send_registration_op(Step::Register, Op::Multi(ops), turn.ctx);
    }

    pub(super) fn resume_registration(&mut self, step: Step, calls: &[Call], turn: &mut Turn<'_, '_>) {
        let call = &calls[0];
        match step {
            Step::Create { mut remaining, has_cluster_id } => {
                match call.path().rsplit_once('/').filter(|_| call.error() == Some(ZkError::NoNode)) {
                    Some((parent, _)) => remaining.push((parent.to_owned(), None)),
                    None => {
                        remaining.pop();
                    }
                }
                self.create_next_path(remaining, has_cluster_id, turn.ctx);
            }
            Step::ReadClusterId => {
                let id = (znodes::CLUSTER_ID.to_owned(), Some(znodes::encode_cluster_id(&self.settings.cluster_id)));
                self.create_next_path(call.error().map(|_| id).into_iter().collect(), true, turn.ctx);
            }
            Step::Register => match &call.reply {
                Ok(ZkOpResult::Multi(results)) if let [_, ZkOpResult::Stat(stat)] = &results[..] => {
                    self.handle_registered(stat.czxid, turn)
                }
                Err(failure) if failure.error == ZkError::NodeExists => {
                    self.send_registration_op(Step::CheckOwner, get_data(self.registration_path()), turn.ctx);
                }
                _ => self.create_paths(turn.ctx),
            },
            Step::CheckOwner => match call.znode() {
                Some((_, stat)) if self.zk_client.owns_znode(stat) => self.handle_registered(stat.czxid, turn),
                Some((_, stat)) => {
                    let (path, owner) = (self.registration_path(), stat.ephemeral_owner);
                    let reason = Halt::old_session(&path, owner);
                    self.halt(reason, turn.ctx);
                }
                None => self.register(turn),
            },
        }
    }

    fn handle_registered(&mut self, epoch: i64, turn: &mut Turn<'_, '_>) {
        if self.broker.process() < crate::broker::BrokerProcess::Running {
            log!(turn.ctx, Info, KAFKA_SERVER, "started");
        }
        turn.ctx.fact(Fact::BrokerRegistered { broker: self.broker.id(), epoch });
        self.with_broker(turn, |broker, serving| broker.registered(epoch, serving));
        self.check_controller_znode(turn.ctx);
    }

    fn registration_path(&self) -> String {
        znodes::child_path(znodes::BROKERS, self.broker.id())
    }

    fn send_registration_op(&mut self, step: Step, op: Op, ctx: &mut Ctx<'_>) {
        self.zk_client.send_batch(zk_client::Continuation::Registration(step), vec![op], ctx);
    }
}
