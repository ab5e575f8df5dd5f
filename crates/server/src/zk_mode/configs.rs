//! How a broker learns configs (`ZkConfigManager`). The controller has no part in it.
//!
//! A watch tells nothing about the children of children. So whoever changes a config also leaves a numbered note under
//! `/config/changes`. Every broker watches that folder, reads each new note, and then the config that it names.

use super::calls::{self, Call, get_data, watch_children};
use super::znodes::{self, Entity};
use super::{KafkaServer, Turn};
use crate::broker::Delegated;
use crate::cluster::ResourceType;
use crate::machine::Ctx;
use crate::wire::zookeeper::Op;
use std::sync::Arc;

/// What a broker has asked ZooKeeper for.
#[derive(Clone, Debug)]
pub(super) enum Step {
    /// Which notes there are, and which topics have configs.
    Everything,
    /// Which notes there are.
    Changes,
    /// What the new ones say.
    Notes,
    /// Configs.
    Read(Then),
}

/// What configs were read for.
#[derive(Clone, Debug)]
pub(super) enum Then {
    Nothing,
    /// To register, in this session.
    Register(Option<i64>),
    ServeController,
    Serve(Box<Delegated>),
}

impl KafkaServer {
    /// Reads all configs and watches for changes; then it registers.
    pub(super) fn read_all_configs(&mut self, ctx: &mut Ctx<'_>) {
        // One that an earlier session began would register a second time.
        self.calls.forget(|step| matches!(step, calls::Step::Configs(Step::Everything)));
        let topics = Op::GetChildren { path: znodes::TOPIC_CONFIGS.into(), watch: false };
        self.calls.ask(
            calls::Step::Configs(Step::Everything),
            vec![watch_children(znodes::CONFIG_CHANGES), topics],
            ctx,
        );
    }

    pub(super) fn look_for_config_changes(&mut self, ctx: &mut Ctx<'_>) {
        self.calls.ask(calls::Step::Configs(Step::Changes), vec![watch_children(znodes::CONFIG_CHANGES)], ctx);
    }

    pub(super) fn read_topic_configs(&mut self, topics: Vec<Arc<str>>, then: Then, ctx: &mut Ctx<'_>) {
        self.read_configs(topics.into_iter().map(|topic| (ResourceType::Topic, topic)), then, ctx);
    }

    pub(super) fn read_configs(&mut self, entities: impl Iterator<Item = Entity>, then: Then, ctx: &mut Ctx<'_>) {
        let ops = entities.map(|entity| get_data(znodes::config_path(&entity))).collect();
        self.calls.ask(calls::Step::Configs(Step::Read(then)), ops, ctx);
    }

    pub(super) fn configs_step(&mut self, step: Step, calls: &[Call], turn: &mut Turn<'_, '_>) {
        match step {
            Step::Everything => {
                self.new_notes(&calls[0]);
                let brokers = [String::new(), self.broker.id().to_string()].map(|id| (ResourceType::Broker, id.into()));
                let topics = calls[1].children().iter().map(|topic| (ResourceType::Topic, topic.as_str().into()));
                let then = Then::Register(self.calls.session_id());
                self.read_configs(brokers.into_iter().chain(topics), then, turn.ctx);
            }
            Step::Changes => {
                let notes = self.new_notes(&calls[0]);
                self.calls.ask(calls::Step::Configs(Step::Notes), notes, turn.ctx);
            }
            Step::Notes => {
                let entities = calls.iter().filter_map(|note| znodes::read_config_change(note.data()));
                self.read_configs(entities, Then::Nothing, turn.ctx);
            }
            Step::Read(then) => {
                calls.iter().for_each(|call| self.take_in_configs(call, turn));
                match then {
                    Then::Register(session) if session == self.calls.session_id() => self.register(turn),
                    Then::Nothing | Then::Register(_) => {}
                    Then::ServeController => self.serve_control_requests(true, turn),
                    Then::Serve(delegated) => self.serve_with_configs(*delegated, turn),
                }
            }
        }
    }

    /// What reads the notes that are new. Their numbers all have ten digits, so their names are in order.
    fn new_notes(&mut self, listing: &Call) -> Vec<Op> {
        let notes = listing.children().iter().filter(|name| name.starts_with("config_change_"));
        let new: Vec<&String> = notes.filter(|name| **name > self.last_config_change).collect();
        if let Some(last) = new.last() {
            self.last_config_change.clone_from(last);
        }
        new.into_iter().map(|name| get_data(znodes::child(znodes::CONFIG_CHANGES, name))).collect()
    }

    fn take_in_configs(&mut self, call: &Call, turn: &mut Turn<'_, '_>) {
        let Some(entity) = znodes::config_entity(call.path()) else { return };
        let set = znodes::read_configs(&entity, call.data());
        self.with_broker(turn, |broker, serving| broker.take_in_configs(entity.0, &entity.1, &set, serving));
        if let Some(controller) = &mut self.controller {
            controller.take_in_configs(&entity, &set);
        }
    }
}
