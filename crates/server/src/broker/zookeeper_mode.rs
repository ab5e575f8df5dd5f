//! What is different in a broker whose cluster runs on ZooKeeper.
//!
//! It sends no heartbeats and forwards nothing. A request that it cannot answer alone it *delegates* to the process around
//! it, which has the ZooKeeper session and may have the controller.

use super::alter_configs::{Refused, put_among};
use super::publish::Delta;
use super::{Broker, BrokerSetup, Served, Serving};
use crate::cluster::{ConfigMap, Controller, ControllerSettings, ResourceType};
use crate::machine::Ctx;
use crate::network::controller_channel::ActiveController;
use crate::network::{Pending, SocketServer};
use crate::storage::Disk;
use crate::wire::{Request, RequestKind, ResponseKind, zookeeper_broker_apis};
use std::collections::VecDeque;
use std::sync::Arc;

/// What a broker in ZooKeeper mode keeps beside all else.
#[derive(Clone, Debug, Default)]
pub(super) struct ZooKeeperMode {
    /// The controller that has sent the last UpdateMetadata.
    pub(super) controller: Option<i32>,
    /// The highest controller epoch that it has seen.
    pub(super) controller_epoch: i32,
    /// A log directory has failed, and the controller does not know it yet.
    pub(super) has_failed_dir: bool,
    delegated: VecDeque<Delegated>,
}

/// A request that needs ZooKeeper or the controller. [`Broker::answer_delegated`] takes it back.
#[derive(Clone, Debug)]
pub struct Delegated {
    /// The request.
    pub request: Arc<Request>,
    /// Who waits for the answer; none if the broker itself wants topics created.
    pending: Option<Pending>,
    /// What the broker has refused of it already.
    refused: Refused,
}

impl Delegated {
    /// Whether the broker itself wants topics created, because somebody has asked for them.
    pub fn is_automatic(&self) -> bool {
        self.pending.is_none()
    }
}

impl Broker {
    /// A broker in ZooKeeper mode whose process starts now.
    pub fn on_zookeeper(setup: BrokerSetup, defaults: &ControllerSettings, disk: &Disk, ctx: &mut Ctx<'_>) -> Self {
        let mut broker = Self::in_mode(setup, Some(Box::default()), disk, ctx);
        let mut static_configs = broker.metadata.settings.static_configs.clone();
        static_configs.retain(|name, _| !matches!(&**name, "process.roles" | "controller.listener.names"));
        broker.metadata = Controller::on_zookeeper(ControllerSettings { static_configs, ..defaults.clone() });
        broker.server = SocketServer::new(broker.listener().clone(), zookeeper_broker_apis());
        broker.lifecycle.do_without_heartbeats();
        broker
    }

    /// Opens its logs, unless they are open. They wait for LeaderAndIsr, and one that no request names stays as it is.
    pub fn open_logs(&mut self, serving: &mut Serving<'_, '_>) {
        if !self.published {
            self.recover_logs(serving);
            self.log_dirs.resume_moves(serving.disk, serving.ctx.now());
        }
    }

    /// It has registered in ZooKeeper, for the first time or after its session had expired.
    pub fn registered(&mut self, epoch: i64, serving: &mut Serving<'_, '_>) {
        self.lifecycle.registered_in_zookeeper(epoch);
        self.go_on(serving);
    }

    /// The controller as the last UpdateMetadata has named it.
    pub fn zookeeper_controller(&self) -> ActiveController {
        let id = self.zookeeper.as_ref()?.controller?;
        Some((id, self.metadata.brokers().endpoint(id)?))
    }

    /// The next request that it cannot answer alone.
    pub fn take_delegated(&mut self) -> Option<Delegated> {
        self.zookeeper.as_mut()?.delegated.pop_front()
    }

    /// Whether a log directory has failed since the last call.
    pub fn take_log_dir_failure(&mut self) -> bool {
        self.zookeeper.as_mut().is_some_and(|mode| std::mem::take(&mut mode.has_failed_dir))
    }

    pub(super) fn delegate(&mut self, pending: Option<Pending>, request: Arc<Request>, refused: Refused) -> Served {
        let mode = self.zookeeper.as_mut().expect("only a broker in ZooKeeper mode delegates");
        mode.delegated.push_back(Delegated { request, pending, refused });
        Served::Parked
    }

    /// The answer to a request that it has delegated, if that is DescribeConfigs.
    pub fn describe_delegated_configs(&self, delegated: &Delegated) -> Option<ResponseKind> {
        match (&delegated.request.body, &delegated.pending) {
            (RequestKind::DescribeConfigs(body), Some(pending)) => Some(self.describe_configs(pending, body)),
            _ => None,
        }
    }

    /// Takes back a request that it has delegated, with the answer.
    pub fn answer_delegated(&mut self, delegated: Delegated, mut answer: ResponseKind, serving: &mut Serving<'_, '_>) {
        put_among(&mut answer, delegated.refused);
        match (delegated.pending, answer) {
            (Some(pending), answer) if self.server.owns(pending.conn) => self.complete(&pending, answer, serving),
            (None, ResponseKind::CreateTopics(answer)) => self.auto_created(&answer, serving),
            _ => {}
        }
        self.go_on(serving);
    }

    /// Takes in the configs of a topic or of brokers, as ZooKeeper has them.
    pub fn take_in_configs(&mut self, kind: ResourceType, name: &str, set: &ConfigMap, serving: &mut Serving<'_, '_>) {
        let mut delta = Delta::default();
        for record in self.metadata.records_for_configs(kind, name, set) {
            self.take_in(&record, self.metadata_offset, &mut delta);
        }
        self.publish(&delta, serving);
        self.go_on(serving);
    }

    /// Answers and sends what has come up while the process around it acted on it.
    pub fn go_on(&mut self, serving: &mut Serving<'_, '_>) {
        self.polled = None;
        self.complete_touched(serving);
        self.poll(serving);
    }
}
