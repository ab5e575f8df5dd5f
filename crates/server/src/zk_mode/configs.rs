//! Loads dynamic configs from ZooKeeper without involving the controller (Kafka's `ZkConfigManager`).
//!
//! A watch doesn't cover a znode's grandchildren, so anyone who changes a config also creates a sequential notification
//! under `/config/changes`. Every broker watches that path, reads each new notification, and then reads the config that
//! it refers to.

use super::zk_client::{self, Call, get_data, watch_children};
use super::znodes::{self, Entity};
use super::{KafkaServer, Turn};
use crate::broker::Delegated;
use crate::cluster::ResourceType;
use crate::machine::Ctx;
use crate::wire::zookeeper::Op;
use std::sync::Arc;

/// The ZooKeeper read that the broker is waiting for.
#[derive(Clone, Debug)]
pub(super) enum Step {
    /// Lists the notifications and the topics that have configs.
    ListAll,
    ListNotifications,
    /// Reads the new notifications.
    ReadNotifications,
    ReadConfigs(AfterConfigRead),
}

/// What to do once the configs have been read.
#[derive(Clone, Debug)]
pub(super) enum AfterConfigRead {
    Nothing,
    /// Register the broker in the session with this ID.
    Register(Option<i64>),
    HandleControlRequests,
    ResumeRequest(Box<Delegated>),
}

impl KafkaServer {
    /// Reads all configs, watches for changes, and then registers the broker.
    pub(super) fn read_all_configs(&mut self, ctx: &mut Ctx<'_>) {
        // A read left over from an earlier session would register the broker twice.
        self.zk_client.cancel_batches(|step| matches!(step, zk_client::Continuation::Configs(Step::ListAll)));
        let topics = Op::GetChildren { path: znodes::TOPIC_CONFIGS.into(), watch: false };
        self.zk_client.send_batch(
            zk_client::Continuation::Configs(Step::ListAll),
            vec![watch_children(znodes::CONFIG_CHANGES), topics],
            ctx,
        );
    }

    pub(super) fn check_config_changes(&mut self, ctx: &mut Ctx<'_>) {
        self.zk_client.send_batch(
            zk_client::Continuation::Configs(Step::ListNotifications),
            vec![watch_children(znodes::CONFIG_CHANGES)],
            ctx,
        );
    }

    pub(super) fn read_topic_configs(&mut self, topics: Vec<Arc<str>>, then: AfterConfigRead, ctx: &mut Ctx<'_>) {
        self.read_configs(topics.into_iter().map(|topic| (ResourceType::Topic, topic)), then, ctx);
    }

    pub(super) fn read_configs(
        &mut self,
        entities: impl Iterator<Item = Entity>,
        then: AfterConfigRead,
        ctx: &mut Ctx<'_>,
    ) {
        let ops = entities.map(|entity| get_data(znodes::config_path(&entity))).collect();
        self.zk_client.send_batch(zk_client::Continuation::Configs(Step::ReadConfigs(then)), ops, ctx);
    }

    pub(super) fn resume_config_read(&mut self, step: Step, calls: &[Call], turn: &mut Turn<'_, '_>) {
        match step {
            Step::ListAll => {
                self.new_notification_reads(&calls[0]);
                let brokers = [String::new(), self.broker.id().to_string()].map(|id| (ResourceType::Broker, id.into()));
                let topics = calls[1].children().iter().map(|topic| (ResourceType::Topic, topic.as_str().into()));
                let then = AfterConfigRead::Register(self.zk_client.session_id());
                self.read_configs(brokers.into_iter().chain(topics), then, turn.ctx);
            }
            Step::ListNotifications => {
                let reads = self.new_notification_reads(&calls[0]);
                self.zk_client.send_batch(zk_client::Continuation::Configs(Step::ReadNotifications), reads, turn.ctx);
            }
            Step::ReadNotifications => {
                let entities =
                    calls.iter().filter_map(|notification| znodes::decode_config_change(notification.data()));
                self.read_configs(entities, AfterConfigRead::Nothing, turn.ctx);
            }
            Step::ReadConfigs(then) => {
                for call in calls.iter() {
                    self.apply_configs(call, turn);
                }
                match then {
                    AfterConfigRead::Register(session) if session == self.zk_client.session_id() => self.register(turn),
                    AfterConfigRead::Nothing | AfterConfigRead::Register(_) => {}
                    AfterConfigRead::HandleControlRequests => self.process_control_requests(true, turn),
                    AfterConfigRead::ResumeRequest(delegated) => self.resume_config_request(*delegated, turn),
                }
            }
        }
    }

    /// Returns reads for the new notifications. Sequence numbers always have ten digits, so the names sort correctly.
    fn new_notification_reads(&mut self, listing: &Call) -> Vec<Op> {
        let notifications = listing.children().iter().filter(|name| name.starts_with("config_change_"));
        let unseen: Vec<&String> = notifications.filter(|name| **name > self.last_config_change).collect();
        if let Some(last) = unseen.last() {
            self.last_config_change.clone_from(last);
        }
        unseen.into_iter().map(|name| get_data(znodes::child_path(znodes::CONFIG_CHANGES, name))).collect()
    }

    fn apply_configs(&mut self, call: &Call, turn: &mut Turn<'_, '_>) {
        let Some(entity) = znodes::config_entity(call.path()) else { return };
        let configs = znodes::decode_configs(&entity, call.data());
        self.with_broker(turn, |broker, serving| {
            broker.apply_zookeeper_configs(entity.0, &entity.1, &configs, serving)
        });
        if let Some(controller) = &mut self.controller {
            controller.apply_configs(&entity, &configs);
        }
    }
}
