//! The gateway's logic, which does no I/O itself. `terrarium gateway` and the npm package each supply a [`System`]
//! with real sockets and a clock, and call a [`Driver`] whenever a socket is ready or a timer expires.
//!
//! Every broker has a port. Client frames enter the simulation unchanged, and responses go back as the bytes Kafka
//! would send, while the simulation still controls faults, time, and determinism. The simulated clock follows the wall
//! clock. A command can skip time forward, but never backward.
//!
//! A broker reads a socket the way Kafka's `Selector` does: one request at a time, and the next only after the response
//! has been sent. This gives clients TCP backpressure, and limits a connection's memory to one request, plus what's
//! read ahead before a skip.
//!
//! Client traffic is an input, like a typed command. The session can record each piece with its position in the
//! history, so a recorded run replays to the same trace hash, even in the page.
//!
//! | Module | Purpose |
//! |---|---|
//! | `setup` | completes the script with ports, host names, the date, and the network |
//! | `driver` | runs the simulation, serves the connections, and runs commands |
//! | `peer` | a client connection: reads and writes frames |
//! | `backlog` | forwards the requests that were already waiting when a skip started |
//! | `http` | parses requests to the registry and Connect, and adapts their responses |
//! | `control` | a control connection: reads commands and writes one response line for each |
//! | `requests` | the control port's JSON requests, which the test helpers use |
//! | `live` | samples the cluster for the live view |
//! | `clock` | maps wall-clock time to simulated time |

mod backlog;
mod clock;
mod control;
mod driver;
mod http;
mod live;
mod narrator;
mod peer;
mod requests;
mod response;
mod setup;

pub use control::{CommandSplitter, take_command};
pub use driver::{Driver, Options};
pub use live::DEFAULT_LIVE_SCRIPT;
pub use narrator::Narrator;
pub use response::{Answer, Refusal, answer_line, summary_json, value_json};
pub use setup::{authority, plan_addresses};
pub use sim::request_faults::unfired_warning;
pub use terrarium_model::live::UpdateBuffer;
pub use terrarium_sim::session::{describe as describe_save, explain_failure};

use script::{Output, Summary};
use serde::{Deserialize, Serialize};
use session::Session;
use sim::TraceEvent;
use std::fmt;
use std::io::{Read, Write};
use std::time::Duration;
use terrarium_base as base;
use terrarium_protocol::wire;
use terrarium_sim::{script, session, sim};

/// The sockets and the clock that a gateway runs on.
pub trait System {
    /// A non-blocking connection. Dropping it closes it.
    type Stream: Read + Write;

    /// Returns the time on a monotonic clock.
    fn elapsed(&self) -> Duration;

    /// Starts or stops accepting connections on a port. Ports are numbered from 0: first the brokers', and then the
    /// services'.
    ///
    /// # Errors
    /// Fails if the address can't be used. The message names the address.
    fn set_open(&mut self, port: usize, is_open: bool) -> Result<(), String>;

    /// Receives the live view's next update, to add to an [`UpdateBuffer`].
    fn publish(&mut self, update: Vec<u8>);
}

/// Receives a gateway's events. Its methods are called on the gateway's thread.
pub trait Watcher: Send {
    /// Receives the events since the last call, in order.
    ///
    /// # Errors
    /// Returning an error stops the gateway.
    fn events(&mut self, session: &Session, events: &[TraceEvent]) -> Result<(), String>;

    /// Receives a command's output. Positions refer to the user's script, not the completed one.
    fn output(&mut self, output: &Output) {
        let _ = output;
    }

    /// Receives a one-sentence message about the gateway itself, rather than the simulation.
    fn notice(&mut self, message: &str) {
        let _ = message;
    }
}

/// A broker's address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadyBroker {
    /// `node.id`.
    pub id: i32,
    /// The advertised host.
    pub host: String,
    /// The port it listens on and advertises.
    pub port: u16,
}

/// The address of an HTTP server that runs alongside the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Service {
    /// `registry` for the schema registry, or `worker NAME` for a Connect worker.
    pub name: String,
    pub host: String,
    pub port: u16,
}

impl Service {
    /// Returns the base URL of its REST API.
    pub fn url(&self) -> String {
        format!("http://{}", authority(&self.host, self.port))
    }

    /// Returns whether this is the schema registry.
    pub fn is_registry(&self) -> bool {
        self.name == "registry"
    }
}

/// The result of a gateway's run.
#[derive(Clone, Debug)]
pub struct Stopped {
    pub summary: Summary,
    /// The run as a saved session, if it was recorded. It replays to the same trace hash.
    pub save: Option<Vec<u8>>,
}

/// Why a gateway can't run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GatewayError {
    /// The script is invalid or stopped with an error. Positions refer to the user's script.
    Script(script::Error),
    /// An address can't be bound or advertised.
    Address(String),
    /// A system call or the watcher failed.
    Failed(String),
}

impl fmt::Display for GatewayError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Script(error) => error.fmt(f),
            Self::Address(message) | Self::Failed(message) => f.write_str(message),
        }
    }
}

impl std::error::Error for GatewayError {}
