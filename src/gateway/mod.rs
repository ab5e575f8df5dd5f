//! The gateway: serves a simulated cluster on real TCP sockets, so that any Kafka client or tool can connect to it.
//!
//! Every broker has a port. Client frames enter the simulation unchanged, and responses go back as the bytes Kafka
//! would send, while the simulation still controls faults, time, and determinism. The simulated clock follows the wall
//! clock. A command can skip time forward, but never backward.
//!
//! The cluster's network settings only apply between brokers. Real sockets have their own latency, so the simulation
//! adds none for clients unless a command asks for it: `slow link outside broker 1 --latency 50ms`.
//!
//! This module supplies the sockets, the clock, and a thread. The logic is in the `terrarium-gateway` crate, which the
//! npm package shares.
//!
//! ```no_run
//! use kafka_terrarium::gateway::{Gateway, GatewaySpec};
//!
//! let gateway = Gateway::start(GatewaySpec::new("kafka-topics.sh --create --topic orders"))?;
//! println!("bootstrap.servers={}", gateway.ready().bootstrap);
//! gateway.command("pause broker 1").expect("broker 1 exists");
//! gateway.command("run 30s").expect("time advances");
//! let stopped = gateway.stop()?;
//! assert!(stopped.summary.is_good());
//! # Ok::<(), kafka_terrarium::gateway::GatewayError>(())
//! ```

#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "this layer connects the simulation to the real clock, sockets, and a thread"
)]

mod port;
mod sockets;

pub use terrarium_gateway::{
    Answer, GatewayError, ReadyBroker, Refusal, Service, Stopped, Watcher, answer_line, take_command, value_json,
};

use mio::Waker;
use serde::Serialize;
use sockets::{Booted, LoopRequest};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use terrarium_gateway::UpdateBuffer;

/// A gateway's configuration.
pub struct GatewaySpec {
    /// The script, which runs before any client can connect.
    pub script: String,
    pub seed: u64,
    /// The first broker's address. The other brokers use the following ports, or any free ports if this one is 0.
    /// `broker N --port P` in the script takes precedence.
    pub listen: SocketAddr,
    /// The host name to advertise to clients, unless the script has `broker N --host NAME`. Defaults to the address in
    /// `listen`.
    pub advertised_host: Option<String>,
    /// The control port's address, or `None` for no control port.
    pub control: Option<SocketAddr>,
    /// Whether to record client traffic for [`Stopped::save`].
    pub record: bool,
    pub watcher: Option<Box<dyn Watcher>>,
}

impl GatewaySpec {
    /// Returns a spec for this script with seed 1 and free loopback ports.
    pub fn new(script: impl Into<String>) -> Self {
        Self {
            script: script.into(),
            seed: 1,
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            advertised_host: None,
            control: None,
            record: false,
            watcher: None,
        }
    }
}

/// The addresses of a running gateway.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Ready {
    /// The comma-separated `host:port` of every broker, for a client's `bootstrap.servers`.
    pub bootstrap: String,
    /// The control port's address, if there is one.
    pub control: Option<SocketAddr>,
    pub brokers: Vec<ReadyBroker>,
}

/// A run's result, and the commands whose faults never fired.
type Outcome = Result<(Stopped, Vec<String>), GatewayError>;

/// A running gateway. Dropping it stops it.
pub struct Gateway {
    ready: Ready,
    services: Vec<Service>,
    commander: Commander,
    thread: Option<JoinHandle<Outcome>>,
}

/// Sends commands to a gateway from any thread.
#[derive(Clone)]
pub struct Commander {
    requests: Sender<LoopRequest>,
    waker: Arc<Waker>,
}

impl Gateway {
    /// Runs the script and starts listening. Clients can connect once this returns.
    ///
    /// # Errors
    /// Fails if the script is invalid or an address is in use.
    pub fn start(spec: GatewaySpec) -> Result<Self, GatewayError> {
        Self::start_with(spec, None)
    }

    /// Like [`Gateway::start`], but it also adds the live view's updates to `updates`.
    pub(crate) fn start_with(
        spec: GatewaySpec,
        updates: Option<Arc<Mutex<UpdateBuffer>>>,
    ) -> Result<Self, GatewayError> {
        let (requests, incoming) = channel();
        let Booted { event_loop, ready, services, waker } = sockets::boot(spec, incoming, updates)?;
        let thread = std::thread::Builder::new().name("gateway".into()).spawn(move || event_loop.run());
        let thread = thread.map_err(|error| GatewayError::Failed(format!("cannot start a thread: {error}")))?;
        Ok(Self { ready, services, commander: Commander { requests, waker }, thread: Some(thread) })
    }

    /// Returns the gateway's addresses.
    pub fn ready(&self) -> &Ready {
        &self.ready
    }

    /// Returns the addresses of the schema registry and the Connect workers that the script started.
    pub fn services(&self) -> &[Service] {
        &self.services
    }

    /// Runs a script command and waits for the response.
    ///
    /// # Errors
    /// Fails if the command is rejected or an `expect` isn't met.
    pub fn command(&self, line: &str) -> Result<Answer, Refusal> {
        self.commander.command(line)
    }

    /// Returns a handle for sending commands from another thread.
    pub fn commander(&self) -> Commander {
        self.commander.clone()
    }

    /// Stops the gateway and closes every connection.
    ///
    /// # Errors
    /// Fails if the gateway had already stopped with an error.
    pub fn stop(self) -> Result<Stopped, GatewayError> {
        self.commander.stop();
        self.wait()
    }

    /// Waits for the gateway to stop.
    ///
    /// # Errors
    /// Fails if it stopped with an error.
    ///
    /// # Panics
    /// Panics if the gateway's thread did, which is a bug.
    pub fn wait(self) -> Result<Stopped, GatewayError> {
        self.outcome().map(|(stopped, _)| stopped)
    }

    pub(crate) fn outcome(mut self) -> Outcome {
        let thread = self.thread.take().expect("the thread is only joined once");
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

impl Drop for Gateway {
    fn drop(&mut self) {
        if let Some(thread) = self.thread.take() {
            self.commander.stop();
            // There is no caller left to report the result to.
            let _ = thread.join();
        }
    }
}

impl Commander {
    /// Runs a script command and waits for the response.
    ///
    /// # Errors
    /// Fails if the command is rejected, an `expect` isn't met, or the gateway has stopped.
    pub fn command(&self, line: &str) -> Result<Answer, Refusal> {
        let (sender, receiver) = channel();
        self.send(LoopRequest::Command(line.to_owned(), sender));
        receiver.recv().unwrap_or_else(|_| Err(Refusal { message: "the gateway has stopped".into(), column: 1 }))
    }

    /// Runs a command from the live view, whose updates carry the response.
    pub(crate) fn live_command(&self, line: &str) {
        self.send(LoopRequest::Live(line.to_owned()));
    }

    /// Asks the gateway to stop.
    pub fn stop(&self) {
        self.send(LoopRequest::Stop);
    }

    fn send(&self, request: LoopRequest) {
        // The send fails if the gateway has stopped. A waiting caller finds out when its response channel closes.
        if self.requests.send(request).is_ok() {
            let _ = self.waker.wake();
        }
    }
}
