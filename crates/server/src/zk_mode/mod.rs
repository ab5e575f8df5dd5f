//! ZooKeeper mode, as in Kafka 3.9 and earlier (`KafkaServer`).
//!
//! ZooKeeper only provides znodes, sessions, and watches. The brokers make all the decisions. Each live broker has an
//! ephemeral znode (`registration`), and the first broker to create `/controller` becomes the controller (`election`).
//! The controller watches the broker and topic znodes, elects leaders, writes each result to ZooKeeper, and then
//! *pushes* it to the brokers (`controller`). In KRaft, by contrast, each broker fetches changes from a log.
//!
//! ```text
//! client ──CreateTopics──> broker (admin) ──create──> ZooKeeper ──watch──> controller ──create state──> ZooKeeper
//!                                                                              └──LeaderAndIsr, UpdateMetadata──> brokers
//! ```
//!
//! As in KRaft, `cluster` chooses leaders, places replicas, and validates ISRs. The [`Broker`] is also shared. It
//! delegates the requests that it would forward in KRaft, and this module serves them through ZooKeeper (`admin`,
//! `configs`).

mod admin;
mod channel;
mod configs;
mod controller;
mod election;
mod registration;
mod shutdown;
mod zk_client;
mod znodes;

pub use controller::KafkaController;

use crate::base::{ConnId, Endpoint, SimDuration, SimTime, earlier};
use crate::broker::{Broker, BrokerSetup, ConfigLayers, Delegated, Listener, Serving};
use crate::cluster::ControllerSettings;
use crate::machine::logging::log;
use crate::machine::logging::loggers::ZOOKEEPER_CLIENT;
use crate::machine::{Ctx, Fact, Input, ZkModeFact};
use crate::network::controller_channel::ActiveController;
use crate::storage::Disk;
use crate::wire::controller_requests::{ControlBody, ControlMessage};
use crate::wire::zookeeper::{CreateMode, Op};
use crate::wire::{Message, ResponseKind};
use std::collections::VecDeque;
use std::sync::Arc;
use terrarium_protocol::network::ConnectionWait;
use zk_client::{Continuation, Event, KafkaZkClient};

/// How a broker's process exited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerExit {
    /// A graceful shutdown.
    Stopped,
    /// A fatal error.
    Halted,
}

/// A broker process in ZooKeeper mode.
#[derive(Clone, Debug)]
pub struct KafkaServer {
    broker: Broker,
    listeners: Arc<[Listener]>,
    settings: ControllerSettings,
    zk_client: KafkaZkClient,
    /// The deadline for establishing the first session. The broker exits if it misses it.
    connect_deadline: Option<SimTime>,
    /// Whether the broker is trying to create `/controller` and doesn't know the result yet.
    is_electing: bool,
    controller: Option<KafkaController>,
    /// The controller according to the last UpdateMetadata.
    active_controller: ActiveController,
    /// Queued requests from the controller. The first one may be waiting for topic configs.
    control_requests: VecDeque<(ConnId, Arc<ControlMessage>)>,
    /// The name of the last notification read from `/config/changes`.
    last_config_change: String,
    /// Admin responses that are waiting for the controller to apply their changes.
    delayed_admin_jobs: Vec<admin::AdminJob>,
    shutdown: Option<shutdown::Shutdown>,
    exit: Option<ServerExit>,
}

/// The context and disk that a broker process gets with each input.
struct Turn<'a, 'c> {
    ctx: &'a mut Ctx<'c>,
    disk: &'a mut Disk,
}

impl KafkaServer {
    /// Starts the process and connects to one of the servers in `zookeeper.connect`.
    pub fn start(
        setup: BrokerSetup,
        settings: ControllerSettings,
        zookeeper: Vec<Endpoint>,
        disk: &mut Disk,
        ctx: &mut Ctx<'_>,
    ) -> Self {
        let timeout: SimDuration = ConfigLayers::file(&setup.file).millis("zookeeper.session.timeout.ms");
        let mut server = Self {
            listeners: setup.listeners.clone(),
            broker: Broker::on_zookeeper(setup, &settings, disk, ctx),
            settings,
            zk_client: KafkaZkClient::new(zookeeper, timeout, ctx),
            connect_deadline: Some(ctx.after(timeout)),
            is_electing: false,
            controller: None,
            active_controller: None,
            control_requests: VecDeque::new(),
            last_config_change: String::new(),
            delayed_admin_jobs: Vec::new(),
            shutdown: None,
            exit: None,
        };
        server.create_paths(ctx);
        server
    }

    pub fn broker(&self) -> &Broker {
        &self.broker
    }

    /// Returns the controller if this broker believes that it's the active one.
    pub fn controller(&self) -> Option<&KafkaController> {
        self.controller.as_ref()
    }

    pub(crate) fn zookeeper_wait(&self) -> Option<ConnectionWait> {
        self.zk_client.connection_wait()
    }

    /// Returns the ZooKeeper session ID, if there is a session.
    pub fn session_id(&self) -> Option<i64> {
        self.zk_client.session_id()
    }

    pub fn next_deadline(&self) -> Option<SimTime> {
        let mut deadline = earlier(self.zk_client.next_deadline(), self.connect_deadline);
        if self.is_closing() {
            return deadline;
        }
        deadline = earlier(deadline, self.broker.next_deadline(&self.active_controller));
        deadline = earlier(deadline, self.controller.as_ref().and_then(KafkaController::next_deadline));
        deadline = earlier(deadline, self.shutdown.as_ref().and_then(shutdown::Shutdown::next_deadline));
        self.delayed_admin_jobs.iter().map(|job| Some(job.deadline)).fold(deadline, earlier)
    }

    /// Handles an input. Returns how the process exited, or `None` if it's still running.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, disk: &mut Disk) -> Option<ServerExit> {
        let turn = &mut Turn { ctx, disk };
        match input.connection() {
            None => self.handle_wakeup(turn),
            Some(conn) if self.zk_client.owns(conn) => self.zk_client.handle(input, turn.ctx),
            Some(conn) if self.is_closing() => turn.ctx.close(conn),
            Some(conn) if self.shutdown.as_ref().is_some_and(|it| it.owns(conn)) => {
                self.handle_shutdown_input(input, turn)
            }
            Some(conn) => match (self.controller.as_mut().filter(|it| it.owns(conn)), input) {
                (Some(controller), input) => controller.handle(input, turn.ctx),
                (None, Input::Received(_, Message::Control(request))) => {
                    self.handle_control_request(conn, request, turn)
                }
                (None, input) => {
                    self.with_broker(turn, |broker, serving| broker.handle(input, serving));
                }
            },
        }
        self.run_pending_work(turn)
    }

    fn handle_wakeup(&mut self, turn: &mut Turn<'_, '_>) {
        let now = turn.ctx.now();
        self.zk_client.handle(Input::Woken, turn.ctx);
        if self.connect_deadline.take_if(|at| *at <= now).is_some() && self.zk_client.session_id().is_none() {
            return self
                .halt("Timed out waiting for connection to ZooKeeper while in state: CONNECTING".into(), turn.ctx);
        }
        if self.is_closing() {
            return;
        }
        if let Some(controller) = &mut self.controller {
            controller.handle(Input::Woken, turn.ctx);
        }
        self.with_broker(turn, |broker, serving| broker.handle(Input::Woken, serving));
        self.complete_delayed_jobs(turn);
        self.handle_shutdown_input(Input::Woken, turn);
    }

    /// Passes pending work between the components until none is left.
    fn run_pending_work(&mut self, turn: &mut Turn<'_, '_>) -> Option<ServerExit> {
        while self.exit.is_none() {
            if let Some(event) = self.zk_client.next_event() {
                self.handle_zookeeper_event(event, turn);
            } else if self.is_closing() {
                break;
            } else if let Some(delegated) = self.broker.take_delegated() {
                self.handle_delegated_request(delegated, turn);
            } else if self.broker.take_log_dir_failure() {
                let path = znodes::child_path(znodes::LOG_DIR_EVENTS, "log_dir_event_");
                let data = Some(znodes::encode_log_dir_event(self.broker.id()));
                let notification = Op::Create { path, data, mode: CreateMode::PersistentSequential };
                self.zk_client.send_batch(Continuation::Ignore, vec![notification], turn.ctx);
            } else if !self.run_controller(turn) {
                break;
            }
        }
        self.exit
    }

    fn handle_zookeeper_event(&mut self, event: Event, turn: &mut Turn<'_, '_>) {
        self.connect_deadline = None;
        match event {
            Event::BatchCompleted(Continuation::Registration(step), calls) => {
                self.resume_registration(step, &calls, turn)
            }
            Event::BatchCompleted(Continuation::Election(step), calls) => self.resume_election(step, &calls[..], turn),
            Event::BatchCompleted(Continuation::Configs(step), calls) => self.resume_config_read(step, &calls, turn),
            Event::BatchCompleted(Continuation::Admin(job), calls) => self.resume_admin_job(*job, &calls, turn),
            Event::BatchCompleted(Continuation::Controller(step), calls) => {
                if let Some(controller) = &mut self.controller {
                    controller.resume_task(step, &calls, &mut self.zk_client, turn.ctx);
                }
            }
            Event::BatchCompleted(Continuation::Ignore, _) => {}
            Event::Watch(watch) => match (watch.path.as_str(), &mut self.controller) {
                (znodes::CONTROLLER, _) => self.check_controller_znode(turn.ctx),
                (znodes::CONFIG_CHANGES, _) => self.check_config_changes(turn.ctx),
                (znodes::FEATURE, _) => self.zk_client.send_batch(
                    Continuation::Ignore,
                    vec![zk_client::watch_exists(znodes::FEATURE)],
                    turn.ctx,
                ),
                (path, Some(controller)) => controller.handle_watch_event(path),
                (_, None) => {}
            },
            Event::Expired => {
                log!(turn.ctx, Info, ZOOKEEPER_CLIENT, "Session expired.");
                turn.ctx.fact(Fact::ZkMode(ZkModeFact::SessionLost));
                self.is_electing = false;
                self.resign(turn);
                self.initialize_session(turn.ctx);
            }
            Event::Closed => self.exit = Some(ServerExit::Stopped),
        }
    }

    /// Runs the controller's next task or sends its next response. Returns `false` if there was nothing to do.
    fn run_controller(&mut self, turn: &mut Turn<'_, '_>) -> bool {
        let Some(controller) = &mut self.controller else { return false };
        if controller.has_failed() {
            self.resign(turn);
            self.check_controller_znode(turn.ctx);
        } else if let Some((delegated, response)) = controller.take_response() {
            self.respond(delegated, response, turn);
        } else {
            return controller.run_task(&mut self.zk_client, turn.ctx);
        }
        true
    }

    fn handle_control_request(&mut self, conn: ConnId, request: Arc<ControlMessage>, turn: &mut Turn<'_, '_>) {
        match (&request.body, &mut self.controller) {
            (ControlBody::ControlledShutdown(_), Some(controller)) => {
                controller.enqueue_controlled_shutdown(conn, request)
            }
            (ControlBody::ControlledShutdown(_), None) => controller::reject_shutdown(conn, &request, turn.ctx),
            _ => {
                self.control_requests.push_back((conn, request));
                if self.control_requests.len() == 1 {
                    self.process_control_requests(false, turn);
                }
            }
        }
    }

    /// Serves the controller's requests in order. Before creating a replica, the broker must read its topic's configs
    /// from ZooKeeper.
    fn process_control_requests(&mut self, mut has_configs: bool, turn: &mut Turn<'_, '_>) {
        while let Some((conn, request)) = self.control_requests.front().cloned() {
            let topics = self.broker.topics_of_new_replicas(&request.body);
            if !std::mem::take(&mut has_configs) && !topics.is_empty() {
                return self.read_topic_configs(topics, configs::AfterConfigRead::HandleControlRequests, turn.ctx);
            }
            self.control_requests.pop_front();
            if let Some(body) =
                self.with_broker(turn, |broker, serving| broker.serve_controller(&request.body, serving))
            {
                turn.ctx.send(conn, Message::Control(Arc::new(request.answer(body))));
            }
            self.active_controller = self.broker.zookeeper_controller();
            self.with_broker(turn, Broker::resume);
            self.complete_delayed_jobs(turn);
        }
    }

    fn respond(&mut self, delegated: Delegated, response: ResponseKind, turn: &mut Turn<'_, '_>) {
        self.with_broker(turn, |broker, serving| broker.complete_delegated(delegated, response, serving));
    }

    fn with_broker<T>(
        &mut self,
        turn: &mut Turn<'_, '_>,
        action: impl FnOnce(&mut Broker, &mut Serving<'_, '_>) -> T,
    ) -> T {
        action(&mut self.broker, &mut Serving { ctx: turn.ctx, disk: turn.disk, leader: &self.active_controller })
    }

    fn config_layers(&self) -> ConfigLayers<'_> {
        ConfigLayers::file(&self.settings.static_configs)
    }

    fn halt(&mut self, reason: String, ctx: &mut Ctx<'_>) {
        ctx.fact(Fact::FatalFault { reason: reason.into() });
        self.exit = Some(ServerExit::Halted);
    }
}
