//! Drives the simulation, the connections, and the clock.
//!
//! The caller's event loop sleeps for [`Driver::timeout`] or until a socket is ready. Then it calls
//! [`Driver::advance`], reports socket events with [`Driver::accept`] and [`Driver::ready`], and calls
//! [`Driver::serve`]. Each connection gets a limited budget per iteration, so none can starve the others.

mod commands;
mod waiting;

use crate::base::{ConnId, HostId, SimDuration, SimTime, SortedMap, SortedSet};
use crate::clock::Clock;
use crate::control::Control;
use crate::live::Live;
use crate::peer::{Incoming, Limits, Peer};
use crate::script::Script;
use crate::session::{Session, limits};
use crate::setup::{CompletedScript, authority, compose};
use crate::sim::request_faults::unfired_faults;
use crate::sim::{TraceEvent, TraceKind};
use crate::{GatewayError, ReadyBroker, Service, Stopped, System, Watcher};
use commands::PendingTool;
use std::collections::VecDeque;
use std::time::Duration;
use terrarium_model::live::Addresses;
use waiting::{Deferred, Skip, Wait};

/// The number of simulation turns between socket polls.
const TURNS: u64 = 4_096;

/// How far the simulation may fall behind the wall clock. After a longer stall (a suspended process, a sleeping
/// machine, or a simulation too heavy for it), the excess is dropped, so timeouts don't expire while clients had no
/// chance to act.
const LATEST: SimDuration = SimDuration::from_secs(1);

/// One connection's budget per iteration.
const FRAMES: usize = 64;
const BYTES: usize = 4 << 20;

/// The number of connections waiting on their broker to recheck per iteration.
const LOOKS: usize = 64;

/// The size of the read buffer.
const SCRATCH: usize = 256 << 10;

/// The estimated bytes that a recording needs for each request, besides the request itself.
const RECORDING_OVERHEAD: u64 = 200;

/// The delay before rechecking idle connections that stayed open because their broker is paused.
const IDLE_AGAIN: SimDuration = SimDuration::from_secs(1);

/// An idle timeout that never expires.
const NEVER: SimDuration = SimDuration(u64::MAX / 2);

const HTTP: Limits = Limits { is_http: true, request_max_bytes: 8 << 20, max_idle: NEVER };

/// What a gateway runs.
pub struct Options {
    /// The script, which runs before any client can connect.
    pub script: String,
    pub seed: u64,
    /// The result of [`crate::plan`], with the ports that were bound.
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
    controls: SortedMap<usize, Control<S::Stream>>,
    /// Connections that have work to do.
    queue: VecDeque<usize>,
    /// Peers that have sent data their broker isn't ready for. `looked` is the next one to recheck.
    waiting: SortedSet<usize>,
    looked: usize,
    /// Tools that are still running.
    tools: Vec<PendingTool>,
    skip: Option<Skip>,
    deferred: VecDeque<Deferred<S::Stream>>,
    waits: Vec<Wait>,
    /// The recording's estimated size in bytes. Unlike the brokers' logs, it never shrinks.
    recorded: u64,
    /// The number of session outputs already handled.
    heard: usize,
    watcher: Option<Box<dyn Watcher>>,
    live: Option<Live>,
    scratch: Vec<u8>,
    /// The simulation has more work than fits in one iteration.
    lags: bool,
    /// The earliest simulated time at which a connection can hit its idle timeout.
    idle_until: Option<SimTime>,
    stopping: bool,
    /// The fatal error, if there was one.
    failed: Option<GatewayError>,
}

impl<S: System> Driver<S> {
    /// Runs the script in simulated time. Call [`Driver::listen`] next.
    ///
    /// # Errors
    /// Fails if the script is invalid or stops with an error.
    pub fn new(system: S, options: Options) -> Result<Self, GatewayError> {
        let parsed = Script::parse(&options.script).map_err(GatewayError::Script)?;
        let script = compose(&options.script, &parsed, &options.brokers, options.now_ms);
        let mut session = Session::start(&script.text, options.seed).map_err(|error| script.error(&error))?;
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
            looked: 0,
            tools: Vec::new(),
            skip: None,
            deferred: VecDeque::new(),
            waits: Vec::new(),
            recorded: 0,
            heard: 0,
            watcher: options.watcher,
            live: options.live.then(Live::default),
            scratch: vec![0; SCRATCH],
            lags: false,
            idle_until: None,
            stopping: false,
            failed: None,
        };
        let mut is_over = false;
        while !is_over {
            is_over = limits::run_some_lines(&mut driver.session);
            driver.tell();
            if let Some(error) = driver.session.stopped() {
                return Err(driver.script.error(error));
            }
            driver.failed.take().map_or(Ok(()), Err)?;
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
        (0..self.ports.len()).try_for_each(|index| self.follow_server(index)).map_err(GatewayError::Address)?;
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
        if self.lags || self.skip.is_some() || !self.queue.is_empty() || !self.deferred.is_empty() {
            return Some(Duration::ZERO);
        }
        let wall = self.system.elapsed();
        let due = self.session.next_at().into_iter().chain(self.idle_until).min();
        let sample = self.live.as_ref().map(|live| live.due().saturating_sub(wall));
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
            && target > due + LATEST
        {
            target = due + LATEST;
            self.clock = Clock::start(target, wall);
        }
        self.lags = !self.session.advance_within(target.max(self.session.world().now()), TURNS);
        self.tell();
    }

    /// Adds a client's connection to a port.
    pub fn accept(&mut self, port: usize, token: usize, stream: S::Stream) {
        if self.skip.is_some() {
            return self.deferred.push_back(Deferred::Accept { port, token, stream });
        }
        let (conn, limits) = match self.ports[port].server {
            Server::Broker(id) => (self.session.external_connect(id), self.limits(id)),
            Server::Http(_, port) => (Ok(self.session.external_connect_http(port)), HTTP),
        };
        let Ok(conn) = conn else { return };
        let world = self.session.world();
        let mut peer = Peer::new(stream, conn, port, limits, world.now());
        peer.is_unaccepted = matches!(self.ports[port].server, Server::Broker(id) if world.broker(id).is_none());
        self.idle_until = self.idle_until.into_iter().chain([peer.expires_at()]).min();
        self.peers.insert(token, peer);
        self.tokens.insert(conn, token);
        self.settle();
        self.enqueue(token);
    }

    /// Notes that a connection may be readable or writable again.
    pub fn ready(&mut self, token: usize, readable: bool) {
        if self.skip.is_some() && !self.controls.contains_key(&token) {
            return self.deferred.push_back(Deferred::Ready { token, readable });
        }
        if let Some(peer) = self.peers.get_mut(&token) {
            peer.active_at = self.session.world().now();
            peer.readable |= readable;
        } else if let Some(control) = self.controls.get_mut(&token) {
            control.readable |= readable;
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
            self.collect();
            self.look_at_waiting();
        }
        for _ in 0..self.queue.len() {
            let Some(token) = self.queue.pop_front() else { break };
            if self.skip.is_some() && self.peers.contains_key(&token) {
                self.queue.push_back(token);
            } else if let Some(peer) = self.peers.get_mut(&token) {
                peer.queued = false;
                self.serve_peer(token);
            } else if let Some(control) = self.controls.get_mut(&token) {
                control.queued = false;
                self.serve_control(token);
            }
        }
        if let Some(live) = &mut self.live {
            live.sample(self.session.world(), &mut self.system);
        }
        self.failed.take().map_or(Ok(()), Err)
    }

    /// Tells the watcher about something that happened to the gateway itself.
    pub fn notice(&mut self, sentence: &str) {
        if let Some(watcher) = &mut self.watcher {
            watcher.notice(sentence);
        }
    }

    /// Runs the events due right now without advancing time, which delivers anything just sent.
    fn settle(&mut self) {
        let now = self.session.world().now();
        self.lags |= !self.session.advance_within(now, TURNS);
        self.tell();
        self.collect();
    }

    /// Reports new events to the watcher, and opens or closes ports as servers start and stop.
    fn tell(&mut self) {
        let events = self.session.take_trace();
        let ends = |event: &TraceEvent| matches!(event.kind, TraceKind::Started { .. } | TraceKind::Exited);
        // A broker doesn't accept connections as soon as it starts, so keep rechecking closed ports.
        let moved = events.iter().any(ends) || self.ports.iter().any(|port| !port.is_open);
        if !events.is_empty() {
            if let Some(Err(message)) = self.watcher.as_mut().map(|watcher| watcher.events(&self.session, &events)) {
                self.failed.get_or_insert(GatewayError::Failed(message));
            }
            if let Some(live) = &mut self.live {
                live.hear(&events);
            }
        }
        if let Some(error) = limits::exhausted(&self.session) {
            self.failed.get_or_insert(GatewayError::Failed(error.message.clone()));
        }
        self.hear();
        self.check_waits();
        if !events.is_empty() {
            self.stream();
        }
        if moved {
            self.follow_servers();
        }
    }

    fn follow_servers(&mut self) {
        for index in 0..self.ports.len() {
            if let Err(message) = self.follow_server(index) {
                self.notice(&format!("Lost a port: {message}."));
            }
        }
    }

    /// Opens a port if its server accepts connections, and closes it otherwise.
    fn follow_server(&mut self, index: usize) -> Result<(), String> {
        let (world, port) = (self.session.world(), &mut self.ports[index]);
        let takes = match port.server {
            Server::Broker(id) => world.takes_connections(id),
            Server::Http(host, _) => world.is_running(host),
        };
        if takes != port.is_open {
            port.is_open = false;
            self.system.set_open(index, takes)?;
            port.is_open = takes;
        }
        Ok(())
    }

    fn enqueue(&mut self, token: usize) {
        let queued = match (self.peers.get_mut(&token), self.controls.get_mut(&token)) {
            (Some(peer), _) => &mut peer.queued,
            (_, Some(control)) => &mut control.queued,
            _ => return,
        };
        if !std::mem::replace(queued, true) {
            self.queue.push_back(token);
        }
    }

    /// Forwards the servers' responses to their clients.
    fn collect(&mut self) {
        for conn in self.session.external_news() {
            let frames = self.session.external_take(conn);
            let Some(token) = self.tokens.get(&conn).copied() else { continue };
            let peer = self.peers.get_mut(&token).expect("the token belongs to a peer");
            peer.send(frames);
            peer.active_at = self.session.world().now();
            peer.closing |= !self.session.world().external_is_open(conn);
            self.enqueue(token);
        }
    }

    /// Returns whether a peer's server would read its next request.
    fn is_ready(&self, peer: &Peer<S::Stream>) -> bool {
        match self.ports[peer.port].server {
            Server::Broker(id) if peer.is_unaccepted => self.session.world().broker_acts(id),
            Server::Broker(_) => self.session.world().external_is_ready(peer.conn),
            Server::Http(..) => !peer.is_waiting && self.session.world().external_is_open(peer.conn),
        }
    }

    /// Rechecks some of the waiting peers, round-robin, in case their servers are now ready.
    fn look_at_waiting(&mut self) {
        let some: Vec<usize> = self.waiting.range(self.looked..).copied().take(LOOKS).collect();
        self.looked = if some.len() < LOOKS { 0 } else { some[LOOKS - 1] + 1 };
        for token in some {
            if self.peers.get(&token).is_none_or(|peer| self.is_ready(peer)) {
                self.waiting.remove(&token);
                self.enqueue(token);
            }
        }
    }

    fn serve_peer(&mut self, token: usize) {
        self.waiting.remove(&token);
        let mut bytes = 0;
        for _ in 0..FRAMES {
            let is_ready = self.peers.get(&token).is_some_and(|peer| self.is_ready(peer));
            let Some(peer) = self.peers.get_mut(&token) else { return };
            if peer.flush().is_err() || peer.is_finished() {
                return self.part(token);
            }
            if !peer.is_flushed() || peer.closing || !peer.may_have_more() {
                return;
            }
            if !is_ready {
                self.waiting.insert(token);
                return;
            }
            if peer.is_unaccepted {
                // The machine is back, and it resets a connection that it doesn't know.
                return self.part(token);
            }
            match peer.next_frame(&mut self.scratch) {
                Incoming::Frame(frame) => {
                    bytes += frame.len();
                    peer.is_waiting = true;
                    let conn = peer.conn;
                    self.count_recorded(frame.len());
                    self.session.external_send(conn, frame);
                    self.settle();
                }
                Incoming::Nothing => return,
                Incoming::End => return self.part(token),
                Incoming::BadLength(length) => {
                    let broker = self.brokers[peer.port].id;
                    self.notice(&format!("Broker {broker} closed a connection: invalid receive (size = {length})."));
                    return self.part(token);
                }
                Incoming::Responded => {}
            }
            if bytes >= BYTES {
                break;
            }
        }
        self.enqueue(token);
    }

    /// Adds a request to the recording's size, and ends the run if the recording no longer fits in memory.
    fn count_recorded(&mut self, bytes: usize) {
        if self.session.outside_is_kept() {
            self.recorded += bytes as u64 + RECORDING_OVERHEAD;
            if let Err(message) = limits::check_recording(&self.session, self.recorded) {
                self.failed.get_or_insert(GatewayError::Failed(message));
            }
        }
    }

    /// Returns a broker's connection limits. They are read at startup and never change.
    fn limits(&self, broker: i32) -> Limits {
        // A machine without power reads nothing.
        let (request_max_bytes, max_idle) = self.session.world().broker(broker).map_or((0, NEVER), |broker| {
            (broker.config().socket_request_max_bytes, broker.config().connections_max_idle)
        });
        Limits { is_http: false, request_max_bytes, max_idle }
    }

    /// Closes connections that have exceeded their idle timeout, unless their broker is paused.
    fn close_idle(&mut self) {
        let now = self.session.world().now();
        if self.idle_until.is_none_or(|until| until > now) {
            return;
        }
        let acts = |port: &Port| matches!(port.server, Server::Broker(id) if self.session.world().broker_acts(id));
        let acts: Vec<bool> = self.ports.iter().map(acts).collect();
        let is_over = |peer: &Peer<S::Stream>| peer.expires_at() <= now && acts[peer.port];
        let over: Vec<usize> = self.peers.iter().filter(|(_, peer)| is_over(peer)).map(|(token, _)| *token).collect();
        over.into_iter().for_each(|token| self.part(token));
        let next = self.peers.values().map(Peer::expires_at).min();
        self.idle_until = next.map(|next| next.max(now + IDLE_AGAIN));
    }

    /// Closes a client connection.
    fn part(&mut self, token: usize) {
        let Some(Peer { conn, closing, .. }) = self.peers.remove(&token) else { return };
        self.tokens.remove(&conn);
        self.waiting.remove(&token);
        if !closing {
            self.session.external_close(conn);
            self.settle();
        }
    }
}
