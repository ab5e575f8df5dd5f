//! The broker behavior that is specific to ZooKeeper mode.
//!
//! The broker doesn't send heartbeats or forward requests. If it can't handle a request alone, it *delegates* it to the
//! enclosing process, which owns the ZooKeeper session and may be running the controller.

use super::alter_configs::{RejectedResources, insert_rejected};
use super::publish::MetadataDelta;
use super::{Broker, BrokerSetup, Served, Serving};
use crate::cluster::{ConfigMap, Controller, ControllerSettings, ResourceType};
use crate::machine::Ctx;
use crate::network::controller_channel::ActiveController;
use crate::network::{Pending, SocketServer};
use crate::storage::Disk;
use crate::wire::{Request, RequestKind, ResponseKind, zookeeper_broker_apis};
use std::collections::VecDeque;
use std::sync::Arc;

/// The additional state of a broker in ZooKeeper mode.
#[derive(Clone, Debug, Default)]
pub(super) struct ZooKeeperMode {
    /// The controller that sent the last UpdateMetadata request.
    pub(super) controller: Option<i32>,
    /// The highest controller epoch seen so far.
    pub(super) controller_epoch: i32,
    /// Whether a log directory has failed and the controller hasn't been notified yet.
    pub(super) has_failed_dir: bool,
    delegated: VecDeque<Delegated>,
}

/// A request that needs ZooKeeper or the controller. Complete it with [`Broker::complete_delegated`].
#[derive(Clone, Debug)]
pub struct Delegated {
    pub request: Arc<Request>,
    /// The client waiting for the response, or `None` for automatic topic creation.
    pending: Option<Pending>,
    /// The resources that the broker rejected before delegating.
    rejected: RejectedResources,
}

impl Delegated {
    /// Returns `true` if the broker made this request itself to auto-create topics.
    pub fn is_automatic(&self) -> bool {
        self.pending.is_none()
    }
}

impl Broker {
    /// Starts a broker process in ZooKeeper mode.
    pub fn on_zookeeper(setup: BrokerSetup, defaults: &ControllerSettings, disk: &Disk, ctx: &mut Ctx<'_>) -> Self {
        let mut broker = Self::with_mode(setup, Some(Box::default()), disk, ctx);
        let mut static_configs = broker.metadata.settings.static_configs.clone();
        static_configs.retain(|name, _| !matches!(&**name, "process.roles" | "controller.listener.names"));
        broker.metadata = Controller::on_zookeeper(ControllerSettings { static_configs, ..defaults.clone() });
        broker.server = SocketServer::new(broker.listener().clone(), zookeeper_broker_apis());
        broker.lifecycle.disable_heartbeats();
        broker
    }

    /// Opens the logs if they aren't open yet. Each log stays untouched until a LeaderAndIsr request names it.
    pub fn open_logs(&mut self, serving: &mut Serving<'_, '_>) {
        if !self.published {
            self.recover_logs(serving);
            self.log_dirs.resume_moves(serving.disk, serving.ctx.now());
        }
    }

    /// Handles a registration in ZooKeeper, either at startup or after a session expiration.
    pub fn registered(&mut self, epoch: i64, serving: &mut Serving<'_, '_>) {
        self.lifecycle.registered_in_zookeeper(epoch);
        self.resume(serving);
    }

    /// Returns the controller named in the last UpdateMetadata request.
    pub fn zookeeper_controller(&self) -> ActiveController {
        let id = self.zookeeper.as_ref()?.controller?;
        Some((id, self.metadata.brokers().endpoint(id)?))
    }

    /// Takes the next delegated request.
    pub fn take_delegated(&mut self) -> Option<Delegated> {
        self.zookeeper.as_mut()?.delegated.pop_front()
    }

    /// Returns `true` if a log directory has failed since the last call.
    pub fn take_log_dir_failure(&mut self) -> bool {
        self.zookeeper.as_mut().is_some_and(|mode| std::mem::take(&mut mode.has_failed_dir))
    }

    pub(super) fn delegate(
        &mut self,
        pending: Option<Pending>,
        request: Arc<Request>,
        rejected: RejectedResources,
    ) -> Served {
        let mode = self.zookeeper.as_mut().expect("only a broker in ZooKeeper mode delegates");
        mode.delegated.push_back(Delegated { request, pending, rejected });
        Served::Parked
    }

    /// Builds the response to a delegated request if it's DescribeConfigs.
    pub fn describe_delegated_configs(&self, delegated: &Delegated) -> Option<ResponseKind> {
        match (&delegated.request.body, &delegated.pending) {
            (RequestKind::DescribeConfigs(body), Some(pending)) => Some(self.describe_configs(pending, body)),
            _ => None,
        }
    }

    /// Completes a delegated request with its response.
    pub fn complete_delegated(
        &mut self,
        delegated: Delegated,
        mut response: ResponseKind,
        serving: &mut Serving<'_, '_>,
    ) {
        insert_rejected(&mut response, delegated.rejected);
        match (delegated.pending, response) {
            (Some(pending), response) if self.server.owns(pending.conn) => {
                self.complete_request(&pending, response, serving)
            }
            (None, ResponseKind::CreateTopics(response)) => self.handle_auto_create_response(&response, serving),
            _ => {}
        }
        self.resume(serving);
    }

    /// Applies topic or broker configs that were read from ZooKeeper.
    pub fn apply_zookeeper_configs(
        &mut self,
        kind: ResourceType,
        name: &str,
        configs: &ConfigMap,
        serving: &mut Serving<'_, '_>,
    ) {
        let mut delta = MetadataDelta::default();
        for record in self.metadata.records_for_configs(kind, name, configs) {
            self.replay_metadata_record(&record, self.metadata_offset, &mut delta);
        }
        self.publish(&delta, serving);
        self.resume(serving);
    }

    /// Sends the responses and requests that became ready while the enclosing process was updating the broker.
    pub fn resume(&mut self, serving: &mut Serving<'_, '_>) {
        self.last_poll = None;
        self.complete_delayed_requests(serving);
        self.poll(serving);
    }
}
