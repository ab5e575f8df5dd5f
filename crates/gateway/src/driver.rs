//! Drives the simulation, the connections, and the clock.
//!
//! The caller's event loop sleeps for [`Driver::timeout`] or until a socket is ready. Then it calls
//! [`Driver::advance`], reports socket events with [`Driver::accept`] and [`Driver::mark_ready`], and calls
//! [`Driver::serve`]. Each connection gets a limited budget per iteration, so none can starve the others.

mod commands;
mod waiting;

use crate::base::{ConnId, HostId, SimDuration, SimTime, SortedMap, SortedSet};
use crate::clock::Clock;
use crate::control::ControlConnection;
use crate::live::Live;
use crate::peer::{Incoming, Limits, Peer};
use crate::script::Script;
use crate::session::{Session, limits};
use crate::setup::{CompletedScript, authority, complete_script};
use crate::sim::request_faults::unfired_faults;
use crate::sim::{TraceEvent, TraceKind};
use crate::{GatewayError, ReadyBroker, Service, Stopped, System, Watcher};
use commands::PendingTool;
use std::collections::VecDeque;
use std::time::Duration;
use terrarium_model::live::Addresses;
use waiting::{Deferred, Skip, Wait};

/// The number of simulation turns between socket polls.
const TURNS_PER_POLL: u64 = 4_096;

/// How far the simulation may fall behind the wall clock. After a longer stall (a suspended process, a sleeping
/// machine, or a simulation too heavy for it), the excess is dropped, so timeouts don't expire while clients had no
/// chance to act.
const MAX_CLOCK_LAG: SimDuration = SimDuration::from_secs(1);

/// One connection's budget per iteration.
const MAX_FRAMES_PER_ITERATION: usize = 64;
const MAX_BYTES_PER_ITERATION: usize = 4 << 20;

/// The number of connections waiting on their broker to recheck per iteration.
const MAX_RECHECKS_PER_ITERATION: usize = 64;

const READ_BUFFER_BYTES: usize = 256 << 10;

/// The estimated bytes that a recording needs for each request, besides the request itself.
const RECORDING_OVERHEAD: u64 = 200;

/// The delay before rechecking idle connections that stayed open because their broker is paused.
const IDLE_RECHECK_DELAY: SimDuration = SimDuration::from_secs(1);

const NO_IDLE_TIMEOUT: SimDuration = SimDuration(u64::MAX / 2);

const HTTP_LIMITS: Limits = Limits { is_http: true, request_max_bytes: 8 << 20, max_idle: NO_IDLE_TIMEOUT };

/// What a gateway runs.
pub struct Options {
    /// The script, which runs before any client can connect.
    pub script: String,
    pub seed: u64,
    /// The result of [`crate::plan_addresses`], with the ports that were bound.
    pub brokers: Vec<ReadyBroker>,
    /// The date, in milliseconds since the Unix epoch.
    pub now_ms: i64,
    /// Whether to record client traffic for [`Stopped::save`].
    pub record: bool,
    /// Whether to [publish](System::publish) updates for the live view.
    pub live: bool,
    pub watcher: Option<Box<dyn Watcher>>,
}

/// What is behind a port.
#[derive(Clone, Copy)]
enum Server {
    Broker(i32),
    /// An HTTP server's host and simulated port.
    Http(HostId, u16),
}

struct Port {
    server: Server,
    is_open: bool,
}

/// A running gateway. The caller identifies each connection by a token that it chooses.
pub struct Driver<S: System> {
    system: S,
    session: Session,
    script: CompletedScript,
    clock: Clock,
    brokers: Vec<ReadyBroker>,
    /// Empty until the gateway listens.
    ports: Vec<Port>,
    peers: SortedMap<usize, Peer<S::Stream>>,
    tokens: SortedMap<ConnId, usize>,
    controls: SortedMap<usize, ControlConnection<S::Stream>>,
    /// Connections that have work to do.
    queue: VecDeque<usize>,
    /// Peers that have sent data their broker isn't ready for.
    waiting: SortedSet<usize>,
    /// The next waiting peer to recheck.
    recheck_cursor: usize,
    /// Tools that are still running.
    tools: Vec<PendingTool>,
    skip: Option<Skip>,
    deferred: VecDeque<Deferred<S::Stream>>,
    waits: Vec<Wait>,
    /// The recording's estimated size in bytes. Unlike the brokers' logs, it never shrinks.
    recorded_bytes: u64,
    /// The number of session outputs already handled.
    handled_outputs: usize,
    watcher: Option<Box<dyn Watcher>>,
    live: Option<Live>,
    scratch: Vec<u8>,
    /// The simulation has more work than fits in one iteration.
    is_lagging: bool,
    /// The earliest simulated time at which a connection can hit its idle timeout.
    next_idle_expiry: Option<SimTime>,
    stopping: bool,
    fatal_error: Option<GatewayError>,
}

impl<S: System> Driver<S> {
    /// Runs the script in simulated time. Call [`Driver::listen`] next.
    ///
    /// # Errors
    /// Fails if the script is invalid or stops with an error.
    pub fn new(system: S, options: Options) -> Result<Self, GatewayError> {
        let parsed = Script::parse(&options.script).map_err(GatewayError::Script)?;
        let script = complete_script(&options.script, &parsed, &options.brokers, options.now_ms);
        let mut session = Session::start(&script.text, options.seed).map_err(|error| script.original_error(&error))?;
        if !options.record {
            session.forget_outside();
        }
        let mut driver = Self {
            system,
            session,
            script,
            clock: Clock::default(),
            brokers: options.brokers,
            ports: Vec::new(),
            peers: SortedMap::new(),
            tokens: SortedMap::new(),
            controls: SortedMap::new(),
            queue: VecDeque::new(),
            waiting: SortedSet::new(),
            recheck_cursor: 0,
            tools: Vec::new(),
            skip: None,
            deferred: VecDeque::new(),
            waits: Vec::new(),
            recorded_bytes: 0,
            handled_outputs: 0,
            watcher: options.watcher,
            live: options.live.then(Live::default),
            scratch: vec![0; READ_BUFFER_BYTES],
            is_lagging: false,
            next_idle_expiry: None,
            stopping: false,
            fatal_error: None,
        };
        let mut is_done = false;
        while !is_done {
            is_done = limits::run_some_lines(&mut driver.session);
            driver.dispatch_events();
            if let Some(error) = driver.session.stopped() {
                return Err(driver.script.original_error(error));
            }
            driver.fatal_error.take().map_or(Ok(()), Err)?;
        }
        Ok(driver)
    }

    pub fn system(&mut self) -> &mut S {
        &mut self.system
    }

    /// Returns the value for a client's `bootstrap.servers`.
    pub fn bootstrap(&self) -> String {
        self.brokers.iter().map(|broker| authority(&broker.host, broker.port)).collect::<Vec<_>>().join(",")
    }

    /// Returns the HTTP servers that the script started, with their simulated ports. Each one needs a real port.
    pub fn services(&self) -> Vec<Service> {
        let world = self.session.world();
        let host = self.brokers.first().map_or("localhost", |broker| &broker.host);
        let service = |(id, port)| Service { name: world.host_name(id).to_owned(), host: host.to_owned(), port };
        world.http_servers().map(service).collect()
    }

    /// Opens the ports of the servers that are running, and starts the clock. `services` is the result of
    /// [`Driver::services`], with the ports that were bound.
    ///
    /// # Errors
    /// Fails if a port can't be opened.
    pub fn listen(&mut self, services: &[Service]) -> Result<(), GatewayError> {
        self.session.external_arrive();
        let brokers = self.brokers.iter().map(|broker| Server::Broker(broker.id));
        let http = self.session.world().http_servers().map(|(host, port)| Server::Http(host, port));
        self.ports = brokers.chain(http).map(|server| Port { server, is_open: false }).collect();
        (0..self.ports.len()).try_for_each(|index| self.sync_port(index)).map_err(GatewayError::Address)?;
        let services = services.iter().map(|service| (service.name.clone(), service.url())).collect();
        let addresses = Addresses { bootstrap: self.bootstrap(), services };
        if let Some(live) = &mut self.live {
            live.addresses = addresses;
        }
        self.clock = Clock::start(self.session.world().now(), self.system.elapsed());
        Ok(())
    }

    /// Returns whether a client has sent `quit`.
    pub fn is_stopping(&self) -> bool {
        self.stopping
    }

    /// Closes every connection. Returns the run's result, and the commands whose faults never fired.
    pub fn stop(mut self) -> (Stopped, Vec<String>) {
        self.stopping = true;
        self.cancel_skips();
        self.check_waits();
        let save = self.session.outside_is_kept().then(|| self.session.to_save());
        (Stopped { summary: self.session.summary(), save }, unfired_faults(self.session.world()))
    }

    /// Returns how long the caller can sleep, or `None` to wait for a socket event.
    pub fn timeout(&self) -> Option<Duration> {
        if self.is_lagging || self.skip.is_some() || !self.queue.is_empty() || !self.deferred.is_empty() {
            return Some(Duration::ZERO);
        }
        let wall = self.system.elapsed();
        let due = self.session.next_at().into_iter().chain(self.next_idle_expiry).min();
        let sample = self.live.as_ref().map(|live| live.next_sample_at().saturating_sub(wall));
        let waits = self.waits.iter().map(|wait| wait.deadline.saturating_sub(wall));
        due.map(|at| self.clock.until(at, wall)).into_iter().chain(sample).chain(waits).min()
    }

    /// Advances the simulation to the current wall-clock time, or by one slice of a skip.
    pub fn advance(&mut self) {
        if self.skip.is_some() {
            return self.continue_skip();
        }
        let wall = self.system.elapsed();
        let mut target = self.clock.now(wall);
        if let Some(due) = self.session.next_at()
            && target > due + MAX_CLOCK_LAG
        {
            target = due + MAX_CLOCK_LAG;
            self.clock = Clock::start(target, wall);
        }
        self.is_lagging = !self.session.advance_within(target.max(self.session.world().now()), TURNS_PER_POLL);
        self.dispatch_events();
    }

    /// Accepts a real client's connection to a port, and connects it to the simulated server.
    pub fn accept(&mut self, port: usize, token: usize, stream: S::Stream) {
        if self.skip.is_some() {
            return self.deferred.push_back(Deferred::Accept { port, token, stream });
        }
        let (conn, limits) = match self.ports[port].server {
            Server::Broker(id) => (self.session.external_connect(id), self.limits(id)),
            Server::Http(_, port) => (Ok(self.session.external_connect_http(port)), HTTP_LIMITS),
        };
        let Ok(conn) = conn else { return };
        let world = self.session.world();
        let mut peer = Peer::new(stream, conn, port, limits, world.now());
        peer.is_unaccepted = matches!(self.ports[port].server, Server::Broker(id) if world.broker(id).is_none());
        self.next_idle_expiry = self.next_idle_expiry.into_iter().chain([peer.expires_at()]).min();
        self.peers.insert(token, peer);
        self.tokens.insert(conn, token);
        self.run_due_events();
        self.enqueue(token);
    }

    /// Notes that a connection may be readable or writable again.
    pub fn mark_ready(&mut self, token: usize, readable: bool) {
        if self.skip.is_some() && !self.controls.contains_key(&token) {
            return self.deferred.push_back(Deferred::Ready { token, readable });
        }
        if let Some(peer) = self.peers.get_mut(&token) {
            peer.active_at = self.session.world().now();
            peer.is_readable |= readable;
        } else if let Some(control) = self.controls.get_mut(&token) {
            control.is_readable |= readable;
        }
        self.enqueue(token);
    }

    /// Serves each connection that has work to do.
    ///
    /// # Errors
    /// Fails if the watcher has failed or the simulation has reached its memory limit, which ends the run.
    pub fn serve(&mut self) -> Result<(), GatewayError> {
        self.resume_deferred();
        if self.skip.is_none() {
            // As in Kafka, close idle connections only after polling, so that data that arrived in the meantime counts
            // as activity.
            self.close_idle();
            self.forward_responses();
            self.recheck_waiting();
        }
        for _ in 0..self.queue.len() {
            let Some(token) = self.queue.pop_front() else { break };
            if self.skip.is_some() && self.peers.contains_key(&token) {
                self.queue.push_back(token);
            } else if let Some(peer) = self.peers.get_mut(&token) {
                peer.is_queued = false;
                self.serve_peer(token);
            } else if let Some(control) = self.controls.get_mut(&token) {
                control.is_queued = false;
                self.serve_control(token);
            }
        }
        if let Some(live) = &mut self.live {
            live.sample(self.session.world(), &mut self.system);
        }
        self.fatal_error.take().map_or(Ok(()), Err)
    }

    /// Notifies the watcher of something that happened to the gateway itself.
    pub fn notify(&mut self, message: &str) {
        if let Some(watcher) = &mut self.watcher {
            watcher.notice(message);
        }
    }

    /// Runs the events due right now without advancing time, which delivers anything just sent.
    fn run_due_events(&mut self) {
        let now = self.session.world().now();
        self.is_lagging |= !self.session.advance_within(now, TURNS_PER_POLL);
        self.dispatch_events();
        self.forward_responses();
    }

    /// Reports new events to the watcher, and opens or closes ports as servers start and stop.
    fn dispatch_events(&mut self) {
        let events = self.session.take_trace();
        let is_start_or_exit = |event: &TraceEvent| matches!(event.kind, TraceKind::Started { .. } | TraceKind::Exited);
        // A broker doesn't accept connections as soon as it starts, so keep rechecking closed ports.
        let needs_port_sync = events.iter().any(is_start_or_exit) || self.ports.iter().any(|port| !port.is_open);
        if !events.is_empty() {
            if let Some(Err(message)) = self.watcher.as_mut().map(|watcher| watcher.events(&self.session, &events)) {
                self.fatal_error.get_or_insert(GatewayError::Failed(message));
            }
            if let Some(live) = &mut self.live {
                live.on_events(&events);
            }
        }
        if let Some(error) = limits::memory_limit_error(&self.session) {
            self.fatal_error.get_or_insert(GatewayError::Failed(error.message.clone()));
        }
        self.forward_results();
        self.check_waits();
        if !events.is_empty() {
            self.stream_tool_output();
        }
        if needs_port_sync {
            self.sync_ports();
        }
    }

    fn sync_ports(&mut self) {
        for index in 0..self.ports.len() {
            if let Err(message) = self.sync_port(index) {
                self.notify(&format!("Lost a port: {message}."));
            }
        }
    }

    /// Opens a port if its server accepts connections, and closes it otherwise.
    fn sync_port(&mut self, index: usize) -> Result<(), String> {
        let (world, port) = (self.session.world(), &mut self.ports[index]);
        let is_accepting = match port.server {
            Server::Broker(id) => world.takes_connections(id),
            Server::Http(host, _) => world.is_running(host),
        };
        if is_accepting != port.is_open {
            port.is_open = false;
            self.system.set_open(index, is_accepting)?;
            port.is_open = is_accepting;
        }
        Ok(())
    }

    fn enqueue(&mut self, token: usize) {
        let queued = match (self.peers.get_mut(&token), self.controls.get_mut(&token)) {
            (Some(peer), _) => &mut peer.is_queued,
            (_, Some(control)) => &mut control.is_queued,
            _ => return,
        };
        if !std::mem::replace(queued, true) {
            self.queue.push_back(token);
        }
    }

    /// Forwards the servers' responses to their clients.
    fn forward_responses(&mut self) {
        for conn in self.session.external_take_updates() {
            let frames = self.session.external_take(conn);
            let Some(token) = self.tokens.get(&conn).copied() else { continue };
            let peer = self.peers.get_mut(&token).expect("the token belongs to a peer");
            peer.send(frames);
            peer.active_at = self.session.world().now();
            peer.is_closing |= !self.session.world().external_is_open(conn);
            self.enqueue(token);
        }
    }

    /// Returns whether a peer's server would read its next request.
    fn is_ready(&self, peer: &Peer<S::Stream>) -> bool {
        match self.ports[peer.port].server {
            Server::Broker(id) if peer.is_unaccepted => self.session.world().is_broker_working(id),
            Server::Broker(_) => self.session.world().external_is_ready(peer.conn),
            Server::Http(..) => !peer.is_waiting && self.session.world().external_is_open(peer.conn),
        }
    }

    /// Rechecks some of the waiting peers, round-robin, in case their servers are now ready.
    fn recheck_waiting(&mut self) {
        let tokens: Vec<usize> =
            self.waiting.range(self.recheck_cursor..).copied().take(MAX_RECHECKS_PER_ITERATION).collect();
        self.recheck_cursor =
            if tokens.len() < MAX_RECHECKS_PER_ITERATION { 0 } else { tokens[MAX_RECHECKS_PER_ITERATION - 1] + 1 };
        for token in tokens {
            if self.peers.get(&token).is_none_or(|peer| self.is_ready(peer)) {
                self.waiting.remove(&token);
                self.enqueue(token);
            }
        }
    }

    /// Serves a real client's connection: writes pending responses, and forwards its requests to the world.
    fn serve_peer(&mut self, token: usize) {
        self.waiting.remove(&token);
        let mut bytes = 0;
        for _ in 0..MAX_FRAMES_PER_ITERATION {
            let is_ready = self.peers.get(&token).is_some_and(|peer| self.is_ready(peer));
            let Some(peer) = self.peers.get_mut(&token) else { return };
            if peer.flush().is_err() || peer.is_finished() {
                return self.close_peer(token);
            }
            if !peer.is_flushed() || peer.is_closing || !peer.may_have_more() {
                return;
            }
            if !is_ready {
                self.waiting.insert(token);
                return;
            }
            if peer.is_unaccepted {
                // The machine is back, and it resets a connection that it doesn't know.
                return self.close_peer(token);
            }
            match peer.next_frame(&mut self.scratch) {
                Incoming::Frame(frame) => {
                    bytes += frame.len();
                    peer.is_waiting = true;
                    let conn = peer.conn;
                    self.count_recorded(frame.len());
                    self.session.external_send(conn, frame);
                    self.run_due_events();
                }
                Incoming::Incomplete => return,
                Incoming::Closed => return self.close_peer(token),
                Incoming::BadLength(length) => {
                    let broker = self.brokers[peer.port].id;
                    self.notify(&format!("Broker {broker} closed a connection: invalid receive (size = {length})."));
                    return self.close_peer(token);
                }
                Incoming::Responded => {}
            }
            if bytes >= MAX_BYTES_PER_ITERATION {
                break;
            }
        }
        self.enqueue(token);
    }

    /// Adds a request to the recording's size, and ends the run if the recording no longer fits in memory.
    fn count_recorded(&mut self, bytes: usize) {
        if self.session.outside_is_kept() {
            self.recorded_bytes += bytes as u64 + RECORDING_OVERHEAD;
            if let Err(message) = limits::check_recording(&self.session, self.recorded_bytes) {
                self.fatal_error.get_or_insert(GatewayError::Failed(message));
            }
        }
    }

    /// Returns a broker's connection limits. They are read at startup and never change.
    fn limits(&self, broker: i32) -> Limits {
        // A machine without power reads nothing.
        let (request_max_bytes, max_idle) =
            self.session.world().broker(broker).map_or((0, NO_IDLE_TIMEOUT), |broker| {
                (broker.config().socket_request_max_bytes, broker.config().connections_max_idle)
            });
        Limits { is_http: false, request_max_bytes, max_idle }
    }

    /// Closes connections that have exceeded their idle timeout, unless their broker is paused.
    fn close_idle(&mut self) {
        let now = self.session.world().now();
        if self.next_idle_expiry.is_none_or(|until| until > now) {
            return;
        }
        let is_active =
            |port: &Port| matches!(port.server, Server::Broker(id) if self.session.world().is_broker_working(id));
        let active_ports: Vec<bool> = self.ports.iter().map(is_active).collect();
        let is_expired = |peer: &Peer<S::Stream>| peer.expires_at() <= now && active_ports[peer.port];
        let expired: Vec<usize> =
            self.peers.iter().filter(|(_, peer)| is_expired(peer)).map(|(token, _)| *token).collect();
        for token in expired {
            self.close_peer(token);
        }
        let next = self.peers.values().map(Peer::expires_at).min();
        self.next_idle_expiry = next.map(|next| next.max(now + IDLE_RECHECK_DELAY));
    }

    fn close_peer(&mut self, token: usize) {
        let Some(Peer { conn, is_closing: closing, .. }) = self.peers.remove(&token) else { return };
        self.tokens.remove(&conn);
        self.waiting.remove(&token);
        if !closing {
            self.session.external_close(conn);
            self.run_due_events();
        }
    }
}
