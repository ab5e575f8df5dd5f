//! The contract between the simulation and the machines in it.
//!
//! A machine, such as a broker, producer, or consumer, is sans-IO. The simulation passes it an [`Input`] and a [`Ctx`].
//! The machine updates its own state and adds [`Effect`]s to the context: connect, send, close, or report a fact to the
//! trace. A machine must never call another machine, read any clock except the context's, or use randomness from
//! outside its own stream. Between inputs, `next_deadline` says when to wake it up. Every machine has these two
//! functions:
//!
//! ```text
//! fn handle(&mut self, input: Input, ctx: &mut Ctx)        (a broker also takes its disk)
//! fn next_deadline(&self) -> Option<SimTime>
//! ```
//!
//! This module sits below brokers and clients, so that they don't depend on each other or on the simulation.

mod cluster_names;
mod connect_fact;
pub mod events;
mod fact;
pub mod logging;
mod mirror_fact;
mod mutant;
pub mod reasons;
mod registry_fact;
mod share_fact;
mod streams_fact;
mod zk_mode_fact;
mod zookeeper_fact;

pub use cluster_names::{qualified, qualified_partition, split_topic};
pub use connect_fact::ConnectFact;
pub use fact::{Assigned, Fact, LogStartMove, PositionFrom, SegmentDeletion, TransactionCall};
pub use mirror_fact::MirrorFact;
pub use mutant::Mutant;
pub use registry_fact::RegistryFact;
pub use share_fact::{SharePartitionEvent, ShareRecordEvent};
pub use streams_fact::{StreamsFact, TaskProgress};
pub use zk_mode_fact::ZkModeFact;
pub use zookeeper_fact::{SessionName, ZooKeeperFact};

use crate::base::{ConnId, Endpoint, Rng, SimDuration, SimTime};
use crate::wire::{ErrorCode, Message};

/// An event delivered to a machine.
#[derive(Clone, Debug)]
pub enum Input {
    /// The machine's process started.
    Started,
    /// An outgoing connection was established.
    Connected(ConnId),
    /// This listener accepted a connection.
    Accepted(ConnId, Endpoint),
    /// A connection was refused, reset, or closed by the peer.
    Disconnected(ConnId),
    /// A message arrived.
    Received(ConnId, Message),
    /// The machine's deadline was reached.
    Woken,
}

impl Input {
    /// Returns the connection that this input is about, if any.
    pub fn connection(&self) -> Option<ConnId> {
        match self {
            Self::Connected(conn) | Self::Accepted(conn, _) | Self::Disconnected(conn) | Self::Received(conn, _) => {
                Some(*conn)
            }
            Self::Started | Self::Woken => None,
        }
    }
}

/// An action that a machine asks the simulation to perform.
#[derive(Clone, Debug)]
pub enum Effect {
    /// Open a connection to a listener.
    Connect(ConnId, Endpoint),
    /// Send a message on a connection. The message is dropped if the connection is closed.
    Send(ConnId, Message),
    /// Close a connection.
    Close(ConnId),
    /// Report a fact to the trace.
    Fact(Fact),
    /// Exit the process, for example because a tool has finished or a client was closed.
    Exit,
}

/// Something that a client measured for the run's metrics. Unlike a fact, it isn't part of the trace or its hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Measurement {
    /// A record was acknowledged this long after the application called `send`.
    Acknowledged(SimDuration),
    /// A record failed this long after the application called `send`.
    Stalled(SimDuration),
    /// A producer will resend this many records because of an error.
    Retried(ErrorCode, u32),
    /// An application finished processing a record this long after the record's timestamp.
    Processed(SimDuration),
}

/// A machine's access to the clock, randomness, the network, and the trace while it handles an input.
#[derive(Debug)]
pub struct Ctx<'a> {
    now: SimTime,
    start_ms: i64,
    rng: &'a mut Rng,
    next_conn: &'a mut u32,
    effects: &'a mut Vec<Effect>,
    mutant: Option<Mutant>,
    measurements: Option<&'a mut Vec<Measurement>>,
    outbox: Option<&'a mut logging::Outbox>,
    events: Option<&'a mut Vec<events::MachineEvent>>,
}

impl<'a> Ctx<'a> {
    /// Creates a context at time `now` in a simulation that started at `start_ms` (milliseconds since the Unix epoch).
    pub fn new(
        now: SimTime,
        start_ms: i64,
        rng: &'a mut Rng,
        next_conn: &'a mut u32,
        effects: &'a mut Vec<Effect>,
    ) -> Self {
        Self { now, start_ms, rng, next_conn, effects, mutant: None, measurements: None, outbox: None, events: None }
    }

    /// Collects the machine's measurements, which are otherwise discarded.
    pub fn with_measurements(self, measurements: &'a mut Vec<Measurement>) -> Self {
        Self { measurements: Some(measurements), ..self }
    }

    pub fn measure(&mut self, measurement: Measurement) {
        if let Some(measurements) = &mut self.measurements {
            measurements.push(measurement);
        }
    }

    /// Injects a deliberate bug, for tests.
    pub fn with_mutant(self, mutant: Option<Mutant>) -> Self {
        Self { mutant, ..self }
    }

    /// Returns whether this bug is injected. Only tests of the guarantees inject bugs.
    pub fn is_mutant(&self, mutant: Mutant) -> bool {
        self.mutant == Some(mutant)
    }

    /// Returns the injected bug, if any.
    pub fn mutant(&self) -> Option<Mutant> {
        self.mutant
    }

    /// Returns the time of the current input.
    pub fn now(&self) -> SimTime {
        self.now
    }

    /// Returns when the simulation started according to the host's wall clock, in milliseconds since the Unix epoch.
    pub fn start_ms(&self) -> i64 {
        self.start_ms
    }

    /// Returns the host's wall clock time, in milliseconds since the Unix epoch.
    pub fn wall_clock_ms(&self) -> i64 {
        self.start_ms + (self.now.0 / 1_000) as i64
    }

    /// Returns the current time plus `duration`.
    pub fn after(&self, duration: SimDuration) -> SimTime {
        self.now + duration
    }

    /// Returns the machine's own random stream.
    pub fn rng(&mut self) -> &mut Rng {
        self.rng
    }

    /// Opens a connection. The result arrives as [`Input::Connected`] or [`Input::Disconnected`].
    pub fn connect(&mut self, to: Endpoint) -> ConnId {
        let conn = ConnId(*self.next_conn);
        *self.next_conn += 1;
        self.effects.push(Effect::Connect(conn, to));
        conn
    }

    pub fn send(&mut self, conn: ConnId, message: Message) {
        self.effects.push(Effect::Send(conn, message));
    }

    pub fn close(&mut self, conn: ConnId) {
        self.effects.push(Effect::Close(conn));
    }

    /// Exits the machine's process.
    pub fn exit(&mut self) {
        self.effects.push(Effect::Exit);
    }

    /// Cancels a pending exit. Use this when the client that exited shares its process with others.
    pub fn cancel_exit(&mut self) {
        self.effects.retain(|effect| !matches!(effect, Effect::Exit));
    }

    /// Runs `action` and prefixes the names in its facts with `cluster`. This is for processes that talk to two clusters.
    pub fn in_cluster<T>(&mut self, cluster: Option<&str>, action: impl FnOnce(&mut Self) -> T) -> T {
        let before = self.effects.len();
        let result = action(self);
        for effect in self.effects.iter_mut().skip(before) {
            if let (Effect::Fact(fact), Some(cluster)) = (effect, cluster) {
                fact.qualify(cluster);
            }
        }
        result
    }

    /// Runs `action` and discards its facts. The checkers and the narration assume one consumer per host, so a process
    /// that has several reports on their behalf.
    pub fn without_facts<T>(&mut self, action: impl FnOnce(&mut Self) -> T) -> T {
        let before = self.effects.len();
        let result = action(self);
        self.effects.extract_if(before.., |effect| matches!(effect, Effect::Fact(_))).for_each(drop);
        result
    }

    /// Reports a fact to the trace.
    pub fn fact(&mut self, fact: Fact) {
        self.effects.push(Effect::Fact(fact));
    }
}
