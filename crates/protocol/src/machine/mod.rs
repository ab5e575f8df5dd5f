//! The contract between the world and the machines in it.
//!
//! A machine (broker, producer, consumer …) is sans-IO: the world hands it an [`Input`] and a [`Ctx`]; the machine
//! changes its own state and leaves [`Effect`]s in the context: connect, send, close, and facts for the trace. It never
//! calls another machine, reads no clock but the one in the context and draws no randomness but from its own stream.
//! Between inputs it says through `next_deadline` when it wants to be woken. All machines have these two functions:
//!
//! ```text
//! fn handle(&mut self, input: Input, ctx: &mut Ctx)        (a broker's also takes its disk)
//! fn next_deadline(&self) -> Option<SimTime>
//! ```
//!
//! This module stands below brokers and clients so that neither needs to know the other or the world.

mod cluster_names;
mod connect_fact;
mod fact;
mod mirror_fact;
mod mutant;
pub mod reasons;
mod registry_fact;
mod streams_fact;
mod zk_mode_fact;
mod zookeeper_fact;

pub use cluster_names::{qualified, qualified_partition, split_topic};
pub use connect_fact::ConnectFact;
pub use fact::{Assigned, Fact, LogStartMove, PositionFrom, SegmentDeletion, TransactionCall};
pub use mirror_fact::MirrorFact;
pub use mutant::Mutant;
pub use registry_fact::RegistryFact;
pub use streams_fact::{StreamsFact, TaskProgress};
pub use zk_mode_fact::ZkModeFact;
pub use zookeeper_fact::{SessionName, ZooKeeperFact};

use crate::base::{ConnId, Endpoint, Rng, SimDuration, SimTime};
use crate::wire::Message;

/// What happens to a machine.
#[derive(Clone, Debug)]
pub enum Input {
    /// Its process has started.
    Started,
    /// A connection that it asked for stands.
    Connected(ConnId),
    /// Somebody connected to this listener of its.
    Accepted(ConnId, Endpoint),
    /// A connection is gone: refused, reset or closed by the other end.
    Disconnected(ConnId),
    /// A message arrived.
    Received(ConnId, Message),
    /// Its deadline has come.
    Woken,
}

impl Input {
    /// The connection that it is about, if any.
    pub fn connection(&self) -> Option<ConnId> {
        match self {
            Self::Connected(conn) | Self::Accepted(conn, _) | Self::Disconnected(conn) | Self::Received(conn, _) => {
                Some(*conn)
            }
            Self::Started | Self::Woken => None,
        }
    }
}

/// What a machine asks of the world.
#[derive(Clone, Debug)]
pub enum Effect {
    /// Open a connection to a listener.
    Connect(ConnId, Endpoint),
    /// Send a message on a connection; on a connection that is gone it is dropped.
    Send(ConnId, Message),
    /// Close a connection.
    Close(ConnId),
    /// Tell the trace.
    Fact(Fact),
    /// The process is done and exits (a tool that has its answer, a closed client).
    Exit,
}

/// What a machine is given to act with.
#[derive(Debug)]
pub struct Ctx<'a> {
    now: SimTime,
    start_ms: i64,
    rng: &'a mut Rng,
    next_conn: &'a mut u32,
    effects: &'a mut Vec<Effect>,
    mutant: Option<Mutant>,
}

impl<'a> Ctx<'a> {
    /// A context at `now` in a world that started at `start_ms` (ms since the Unix epoch).
    pub fn new(
        now: SimTime,
        start_ms: i64,
        rng: &'a mut Rng,
        next_conn: &'a mut u32,
        effects: &'a mut Vec<Effect>,
    ) -> Self {
        Self { now, start_ms, rng, next_conn, effects, mutant: None }
    }

    /// The same in a world whose machines make a mistake, for tests.
    pub fn with_mutant(self, mutant: Option<Mutant>) -> Self {
        Self { mutant, ..self }
    }

    /// Whether the world's machines make this mistake; never but in a test of the laws.
    pub fn is_mutant(&self, mutant: Mutant) -> bool {
        self.mutant == Some(mutant)
    }

    /// The mistake that the world's machines make, if any.
    pub fn mutant(&self) -> Option<Mutant> {
        self.mutant
    }

    /// The moment of the input.
    pub fn now(&self) -> SimTime {
        self.now
    }

    /// The moment of the world's start by the host's wall clock: ms since the Unix epoch.
    pub fn start_ms(&self) -> i64 {
        self.start_ms
    }

    /// The host's wall clock: ms since the Unix epoch.
    pub fn wall_clock_ms(&self) -> i64 {
        self.start_ms + (self.now.0 / 1_000) as i64
    }

    /// The moment `span` from now.
    pub fn after(&self, span: SimDuration) -> SimTime {
        self.now + span
    }

    /// The machine's own random stream.
    pub fn rng(&mut self) -> &mut Rng {
        self.rng
    }

    /// Opens a connection. [`Input::Connected`] or [`Input::Disconnected`] follows.
    pub fn connect(&mut self, to: Endpoint) -> ConnId {
        let conn = ConnId(*self.next_conn);
        *self.next_conn += 1;
        self.effects.push(Effect::Connect(conn, to));
        conn
    }

    /// Sends a message.
    pub fn send(&mut self, conn: ConnId, message: Message) {
        self.effects.push(Effect::Send(conn, message));
    }

    /// Closes a connection.
    pub fn close(&mut self, conn: ConnId) {
        self.effects.push(Effect::Close(conn));
    }

    /// Ends the machine's process.
    pub fn exit(&mut self) {
        self.effects.push(Effect::Exit);
    }

    /// Takes back that the process ends: the client that has ended is not alone in it.
    pub fn stay(&mut self) {
        self.effects.retain(|effect| !matches!(effect, Effect::Exit));
    }

    /// Acts, and puts a cluster's name in front of the names in the facts that come of it: for a process that talks to two.
    pub fn in_cluster<T>(&mut self, cluster: Option<&str>, act: impl FnOnce(&mut Self) -> T) -> T {
        let before = self.effects.len();
        let result = act(self);
        for effect in self.effects.iter_mut().skip(before) {
            if let (Effect::Fact(fact), Some(cluster)) = (effect, cluster) {
                fact.qualify(cluster);
            }
        }
        result
    }

    /// Lets a client act whose facts stay out of the trace. Laws and sentences take a host for one consumer, so a process
    /// that holds many speaks for them.
    pub fn without_facts<T>(&mut self, act: impl FnOnce(&mut Self) -> T) -> T {
        let before = self.effects.len();
        let result = act(self);
        self.effects.extract_if(before.., |effect| matches!(effect, Effect::Fact(_))).for_each(drop);
        result
    }

    /// Tells the trace.
    pub fn fact(&mut self, fact: Fact) {
        self.effects.push(Effect::Fact(fact));
    }
}
