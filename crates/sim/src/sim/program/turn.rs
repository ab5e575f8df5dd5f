//! The turn-based protocol between the world and a program's JavaScript.
//!
//! Both directions use postcard, and `lab/host/postcard.ts` is the other end. Saves contain each [`Reply`], so new
//! variants must go at the end.

use crate::base::{SimDuration, SimTime, Vector};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Runs a transcript's last turn and returns the reply, or `None` if the program isn't allowed to run here.
pub type Runtime = fn(&Transcript) -> Option<Reply>;

/// A program's input for one turn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Turn {
    /// The simulation time.
    pub at: SimTime,
    /// The start of the simulation according to the host's wall clock, in milliseconds since the Unix epoch.
    pub start_ms: i64,
    /// Events since the last turn. Empty if only a timer is due.
    pub events: Vec<Event>,
}

/// An event delivered to a program. Sockets are identified by the numbers that the program gave them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// The process started.
    Start {
        /// The program's name, which is the same for all its instances.
        name: String,
        /// The seed for `Math.random`.
        seed: u32,
    },
    /// A socket connected.
    Connected(u32),
    /// A connection was refused.
    Refused(u32),
    /// Bytes arrived on a socket.
    Data(u32, Bytes),
    /// The peer closed a socket.
    Closed(u32),
    /// SIGTERM.
    Terminate,
}

/// A program's output for one turn.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reply {
    /// In order.
    pub acts: Vec<Act>,
    /// When its next timer is due.
    pub wake: Option<SimTime>,
}

/// An action that a program takes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Act {
    /// Opens a socket.
    Connect {
        socket: u32,
        host: String,
        port: u16,
        /// Whether the socket uses HTTP instead of the Kafka protocol.
        http: bool,
    },
    /// Writes to a socket.
    Write(u32, Bytes),
    /// Closes a socket.
    Close(u32),
    /// Writes to the console.
    Print {
        /// The text, without a trailing newline.
        text: String,
        /// Whether it goes to standard error.
        is_error: bool,
    },
    /// Creates a producer at this source line.
    Producer(u32),
    /// Creates a consumer.
    Consumer {
        /// The source line that creates it.
        line: u32,
        group: String,
        /// The longest expected interval between heartbeats when it's healthy.
        heartbeat: SimDuration,
    },
    /// Computes for this long before the next action.
    Busy(SimDuration),
    /// Exits with this code.
    Exit(u8),
}

/// All the input that one process has received. This fully determines its state, so a runtime can rebuild the process
/// at any point.
#[derive(Clone, Debug)]
pub struct Transcript {
    source: Arc<str>,
    /// Each postcard-encoded turn, with a digest of the source and all turns up to it.
    turns: Vector<(Bytes, u64)>,
}

impl Transcript {
    pub(super) fn new(source: Arc<str>) -> Self {
        Self { source, turns: Vector::new() }
    }

    pub(super) fn push(&mut self, turn: &Turn) {
        let bytes = postcard::to_vec(turn).expect("turns can always be encoded");
        let before = self.turns.last().map_or_else(|| xxh3_64_with_seed(self.source.as_bytes(), 0), |last| last.1);
        let digest = xxh3_64_with_seed(&bytes, before);
        self.turns.push_back((bytes.into(), digest));
    }

    pub fn source(&self) -> &Arc<str> {
        &self.source
    }

    pub fn count(&self) -> usize {
        self.turns.len()
    }

    /// Returns a postcard-encoded [`Turn`].
    pub fn turn(&self, index: usize) -> Option<&Bytes> {
        self.turns.get(index).map(|(bytes, _)| bytes)
    }

    /// Returns a digest that is equal for two transcripts if they match up to and including this turn.
    pub fn digest(&self, index: usize) -> Option<u64> {
        self.turns.get(index).map(|(_, digest)| *digest)
    }
}
