//! The native event loop: one thread that sleeps until the next simulation or socket event, and then calls the driver.

use super::port::Port;
use super::{Answer, GatewayError, GatewaySpec, Outcome, Ready, Refusal, Service};
use mio::net::{TcpListener, TcpStream};
use mio::{Events, Interest, Poll, Token, Waker};
use std::io;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, Sender};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use terrarium_gateway::{Driver, Options, System, UpdateBuffer, plan_addresses};

/// The OS poll may only have millisecond resolution, but a hop between brokers takes less than that. Shorter waits use
/// a sleep instead, which delays the sockets too.
const POLL_TICK: Duration = Duration::from_millis(1);

/// The retry delay after `accept` runs out of a resource, such as file descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(500);

const WAKER: Token = Token(0);
const CONTROL: Token = Token(1);
const FIRST_PORT_TOKEN: usize = 2;

/// A request from another thread.
pub(super) enum LoopRequest {
    /// Run a command and send back the result.
    Command(String, Sender<Result<Answer, Refusal>>),
    /// Run a command from the live view.
    Live(String),
    Stop,
}

struct NativeSystem {
    poll: Poll,
    ports: Vec<Port>,
    started: Instant,
    updates: Option<Arc<Mutex<UpdateBuffer>>>,
}

impl System for NativeSystem {
    type Stream = TcpStream;

    fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    fn set_open(&mut self, index: usize, is_open: bool) -> Result<(), String> {
        let (port, registry) = (&mut self.ports[index], self.poll.registry());
        let result = if is_open { port.open(registry, Token(FIRST_PORT_TOKEN + index)) } else { port.close(registry) };
        result.map_err(|error| cannot_listen(port.address(), &error).to_string())
    }

    fn publish(&mut self, update: Vec<u8>) {
        if let Some(updates) = &self.updates {
            updates.lock().expect("readers don't panic").push(update.into());
        }
    }
}

pub(super) struct EventLoop {
    driver: Driver<NativeSystem>,
    requests: Receiver<LoopRequest>,
    control: Option<TcpListener>,
    next_token: usize,
    accept_retry_at: Option<Instant>,
}

/// A gateway that clients can connect to, and that is ready to run.
pub(super) struct Booted {
    pub(super) event_loop: EventLoop,
    pub(super) ready: Ready,
    pub(super) services: Vec<Service>,
    pub(super) waker: Arc<Waker>,
}

/// Binds the ports and runs the script. The live view's updates go to `updates`, if there is one.
pub(super) fn boot(
    spec: GatewaySpec,
    requests: Receiver<LoopRequest>,
    updates: Option<Arc<Mutex<UpdateBuffer>>>,
) -> Result<Booted, GatewayError> {
    let GatewaySpec { script, seed, listen, advertised_host, control, record, watcher } = spec;
    let reserve = |port| {
        let address = SocketAddr::new(listen.ip(), port);
        Port::reserve(address).map_err(|error| cannot_listen(address, &error))
    };
    let mut brokers =
        plan_addresses(&script, &advertised_host.unwrap_or_else(|| listen.ip().to_string()), listen.port())?;
    let ports = brokers.iter().map(|broker| reserve(broker.port)).collect::<Result<Vec<_>, _>>()?;
    for (broker, port) in brokers.iter_mut().zip(&ports) {
        broker.port = port.address().port();
    }
    let poll = Poll::new().map_err(os_error)?;
    let waker = Arc::new(Waker::new(poll.registry(), WAKER).map_err(os_error)?);
    let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64);
    let options = Options { script, seed, brokers: brokers.clone(), now_ms, record, live: updates.is_some(), watcher };
    let mut driver = Driver::new(NativeSystem { poll, ports, started: Instant::now(), updates }, options)?;
    let mut services = driver.services();
    for service in &mut services {
        let wanted = if listen.port() == 0 { 0 } else { service.port };
        let port = reserve(wanted).or_else(|_| reserve(0))?;
        service.port = port.address().port();
        if wanted != 0 && wanted != service.port {
            driver.notify(&format!("Port {wanted} is in use, so the {} is at {}.", service.name, service.url()));
        }
        driver.system().ports.push(port);
    }
    let control = control.map(|address| listen_for_control(address, &driver.system().poll)).transpose()?;
    driver.listen(&services)?;
    let ready = Ready { bootstrap: driver.bootstrap(), control: control.as_ref().map(|it| it.1), brokers };
    let next_token = FIRST_PORT_TOKEN + driver.system().ports.len();
    let event_loop = EventLoop { driver, requests, control: control.map(|it| it.0), next_token, accept_retry_at: None };
    Ok(Booted { event_loop, ready, services, waker })
}

fn listen_for_control(address: SocketAddr, poll: &Poll) -> Result<(TcpListener, SocketAddr), GatewayError> {
    let listen = || -> io::Result<(TcpListener, SocketAddr)> {
        let mut listener = TcpListener::bind(address)?;
        poll.registry().register(&mut listener, CONTROL, Interest::READABLE)?;
        let address = listener.local_addr()?;
        Ok((listener, address))
    };
    listen().map_err(|error| cannot_listen(address, &error))
}

impl EventLoop {
    /// Runs until the gateway is stopped.
    pub(super) fn run(mut self) -> Outcome {
        let mut events = Events::with_capacity(1_024);
        let listeners = CONTROL.0..FIRST_PORT_TOKEN + self.driver.system().ports.len();
        loop {
            match self.wait(&mut events) {
                Err(error) if error.kind() != io::ErrorKind::Interrupted => return Err(os_error(error)),
                _ => {}
            }
            self.driver.advance();
            for event in &events {
                match event.token() {
                    WAKER => {}
                    token if listeners.contains(&token.0) => self.accept(token),
                    Token(n) => {
                        self.driver.mark_ready(n, event.is_readable() || event.is_read_closed() || event.is_error())
                    }
                }
            }
            if self.accept_retry_at.take_if(|at| *at <= Instant::now()).is_some() {
                for token in listeners.clone() {
                    self.accept(Token(token));
                }
            }
            self.driver.serve()?;
            if !self.handle_requests() || self.driver.is_stopping() {
                // Report what the last commands did.
                self.driver.serve()?;
                return Ok(self.driver.stop());
            }
        }
    }

    /// Sleeps until there is something to do.
    fn wait(&mut self, events: &mut Events) -> io::Result<()> {
        let accept = self.accept_retry_at.map(|at| at.saturating_duration_since(Instant::now()));
        let timeout = self.driver.timeout().into_iter().chain(accept).min();
        let short_sleep = timeout.filter(|timeout| (Duration::from_nanos(1)..POLL_TICK).contains(timeout));
        self.driver.system().poll.poll(events, if short_sleep.is_some() { Some(Duration::ZERO) } else { timeout })?;
        if let Some(short_sleep) = short_sleep
            && events.is_empty()
        {
            std::thread::sleep(short_sleep);
        }
        Ok(())
    }

    /// Accepts every connection that is waiting at a listener.
    fn accept(&mut self, listener: Token) {
        let port = listener.0.checked_sub(FIRST_PORT_TOKEN);
        loop {
            let accepted = match (port, &self.control) {
                (Some(port), _) => self.driver.system().ports[port].accept(),
                (None, Some(control)) => control.accept(),
                (None, None) => return,
            };
            match accepted {
                Ok((stream, _)) => self.register(port, stream),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return,
                Err(error) if error.kind() == io::ErrorKind::ConnectionAborted => {}
                Err(error) => {
                    if self.accept_retry_at.replace(Instant::now() + ACCEPT_RETRY_DELAY).is_none() {
                        self.driver.notify(&format!("Cannot accept connections, so they are waiting: {error}."));
                    }
                    return;
                }
            }
        }
    }

    /// Hands a new connection to the driver. Without a port, it's a control connection.
    fn register(&mut self, port: Option<usize>, mut stream: TcpStream) {
        let token = self.next_token;
        self.next_token += 1;
        // Send responses without delay. If this fails, they are only slightly slower.
        let _ = stream.set_nodelay(true);
        let (registry, interests) = (self.driver.system().poll.registry(), Interest::READABLE | Interest::WRITABLE);
        registry.register(&mut stream, Token(token), interests).expect("a new socket is registered once");
        match port {
            Some(port) => self.driver.accept(port, token, stream),
            None => self.driver.accept_control(token, stream),
        }
    }

    /// Handles the other threads' instructions. Returns `false` if one of them was to stop.
    fn handle_requests(&mut self) -> bool {
        let mut is_running = true;
        while let Ok(request) = self.requests.try_recv() {
            match request {
                // The caller may have gone away.
                LoopRequest::Command(text, sender) => {
                    self.driver.command(&text, move |response| drop(sender.send(response)))
                }
                LoopRequest::Live(text) => self.driver.live_command(&text),
                LoopRequest::Stop => is_running = false,
            }
        }
        is_running
    }
}

fn cannot_listen(address: SocketAddr, error: &io::Error) -> GatewayError {
    GatewayError::Address(format!("cannot listen on {address}: {error}"))
}

fn os_error(error: io::Error) -> GatewayError {
    GatewayError::Failed(format!("operating system error: {error}"))
}
