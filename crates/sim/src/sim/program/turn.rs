//! What the world and a program's JavaScript say to each other, one turn at a time.
//!
//! Both directions are postcard, and `lab/host/postcard.ts` is their other end. A [`Reply`] is in saves: new variants go
//! to the end.

use crate::base::{SimDuration, SimTime, Vector};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Runs the last turn of a transcript and gives the reply. None: this program may not run here.
pub type Runtime = fn(&Transcript) -> Option<Reply>;

/// What a program is told at the start of a turn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Turn {
    /// The world's time.
    pub at: SimTime,
    /// The world's start by the host's wall clock, in ms since the Unix epoch.
    pub start_ms: i64,
    /// What happened since the last turn; nothing if only a timer is due.
    pub events: Vec<Event>,
}

/// Something that happened to a program. A socket has the number that the program gave it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// Its process has started.
    Start {
        /// The instance's name.
        name: String,
        /// The seed of `Math.random`.
        seed: u32,
    },
    /// A socket is connected.
    Connected(u32),
    /// Nobody listens where a socket was to connect.
    Refused(u32),
    /// Bytes arrived on a socket.
    Data(u32, Bytes),
    /// The other end has closed a socket.
    Closed(u32),
    /// SIGTERM.
    Terminate,
}

/// What a program did in a turn.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reply {
    /// In order.
    pub acts: Vec<Act>,
    /// When its next timer is due.
    pub wake: Option<SimTime>,
}

/// One thing that a program does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Act {
    /// It opens a socket.
    Connect {
        /// The socket's number.
        socket: u32,
        /// The host's name.
        host: String,
        /// The port.
        port: u16,
        /// Whether it speaks HTTP there, and not Kafka's protocol.
        http: bool,
    },
    /// It writes to a socket.
    Write(u32, Bytes),
    /// It closes a socket.
    Close(u32),
    /// It writes to its console.
    Print {
        /// The text, without the last line's end.
        text: String,
        /// Whether it goes to standard error.
        is_error: bool,
    },
    /// It makes a producer, at this line of its source.
    Producer(u32),
    /// It makes a consumer.
    Consumer {
        /// At this line of its source.
        line: u32,
        /// The consumer's group.
        group: String,
        /// The longest time between two of its heartbeats, while all is well.
        heartbeat: SimDuration,
    },
    /// It computes for so long before it does what follows.
    Busy(SimDuration),
    /// It ends with this exit code.
    Exit(u8),
}

/// All that one process was told. Its state follows from this alone, so a runtime can make it again at any moment.
#[derive(Clone, Debug)]
pub struct Transcript {
    source: Arc<str>,
    /// Each turn in postcard, with the digest of the source and all turns up to it.
    turns: Vector<(Bytes, u64)>,
}

impl Transcript {
    pub(super) fn new(source: Arc<str>) -> Self {
        Self { source, turns: Vector::new() }
    }

    pub(super) fn push(&mut self, turn: &Turn) {
        let bytes = postcard::to_stdvec(turn).expect("a turn always encodes");
        let before = self.turns.last().map_or_else(|| xxh3_64_with_seed(self.source.as_bytes(), 0), |last| last.1);
        let digest = xxh3_64_with_seed(&bytes, before);
        self.turns.push_back((bytes.into(), digest));
    }

    /// The program's source.
    pub fn source(&self) -> &Arc<str> {
        &self.source
    }

    /// How many turns it has.
    pub fn count(&self) -> usize {
        self.turns.len()
    }

    /// A [`Turn`] in postcard.
    pub fn turn(&self, index: usize) -> Option<&Bytes> {
        self.turns.get(index).map(|(bytes, _)| bytes)
    }

    /// A number that is the same for two transcripts if they agree up to and including this turn.
    pub fn digest(&self, index: usize) -> Option<u64> {
        self.turns.get(index).map(|(_, digest)| *digest)
    }
}
