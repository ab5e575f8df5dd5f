//! What comes from outside: bytes of clients that are not of this world, each with its place in history.
//!
//! A world is a function of its script, its seed and all that is done to it. What clients outside do to it is therefore
//! put down as what a person types is: a replay gives the same bytes to the same broker after the same step.

use super::Session;
use crate::base::{ConnId, SimTime, SortedSet, Vector};
use crate::sim::CommandError;
use crate::sim::program::Reply;
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// Something that came from outside, and its place in history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FromOutside {
    /// The world's time.
    pub at: SimTime,
    /// How many steps the world had taken.
    pub steps: u64,
    /// How many commands had been typed.
    pub typed: u32,
    /// What.
    pub what: External,
}

/// What clients outside do to a world.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum External {
    /// There is an outside from now on.
    Arrive,
    /// Somebody connects to a broker.
    Connect {
        /// The broker's id.
        broker: i32,
        /// The connection's number, which follows from the world's state.
        conn: ConnId,
    },
    /// A frame came in.
    Send {
        /// On this connection.
        conn: ConnId,
        /// Without its length prefix.
        frame: Bytes,
    },
    /// A client closed.
    Close {
        /// This connection.
        conn: ConnId,
    },
    /// Nobody came, but a save was loaded in which the script was further by this moment: it goes on although a line was
    /// refused or `run` is not over.
    ScriptGoesOn {
        /// With so many lines done.
        done: u32,
    },
    /// A program took a turn.
    Program {
        /// Its place among the world's programs.
        nth: u32,
        /// What it did; none if it was not allowed to run, and was paused.
        reply: Option<Reply>,
    },
}

impl Session {
    /// Keeps what comes from outside no longer, nor what came so far: the run cannot be saved any more, and its memory
    /// does not grow with what clients send.
    pub fn forget_outside(&mut self) {
        self.outside = None;
    }

    /// Whether what comes from outside is kept, so that the run can be saved.
    pub fn outside_is_kept(&self) -> bool {
        self.outside.is_some()
    }

    /// What came from outside so far; nothing when it is not kept.
    pub fn outside(&self) -> impl Iterator<Item = &FromOutside> {
        self.outside.iter().flatten()
    }

    /// How much came from outside so far.
    pub(super) fn outside_count(&self) -> usize {
        self.outside.as_ref().map_or(0, Vector::len)
    }

    /// Gives the world an outside: from then on faults can name it.
    pub fn external_arrive(&mut self) {
        self.runner.settle();
        self.runner.world_mut().external_arrive();
        self.keep(External::Arrive);
    }

    /// Connects to a broker from outside the world.
    ///
    /// # Errors
    /// When there is no such broker.
    pub fn external_connect(&mut self, broker: i32) -> Result<ConnId, CommandError> {
        self.runner.settle();
        let conn = self.runner.world_mut().external_connect(broker)?;
        self.keep(External::Connect { broker, conn });
        Ok(conn)
    }

    /// Sends a frame (without its length prefix) from outside.
    pub fn external_send(&mut self, conn: ConnId, frame: Bytes) {
        self.runner.settle();
        self.runner.world_mut().external_send(conn, frame.clone());
        if self.outside.is_some() {
            self.answers.sent(conn, &frame, self.world().now());
        }
        self.keep(External::Send { conn, frame });
    }

    /// Closes a connection from outside.
    pub fn external_close(&mut self, conn: ConnId) {
        self.runner.settle();
        self.runner.world_mut().external_close(conn);
        self.answers.closed(conn);
        self.keep(External::Close { conn });
    }

    /// Has the script go on where it cannot, or before `run` is over; whether it did.
    pub fn script_goes_on(&mut self) -> bool {
        self.runner.settle();
        let done = self.runner.lines_done() as u32;
        let goes_on = self.runner.go_on();
        if goes_on {
            self.keep(External::ScriptGoesOn { done });
            self.runner.settle();
        }
        goes_on
    }

    /// The connections from outside to which something happened since the last call.
    pub fn external_news(&mut self) -> SortedSet<ConnId> {
        self.runner.world_mut().external_news()
    }

    /// Takes the frames (with their length prefix) that came back on a connection from outside.
    pub fn external_take(&mut self, conn: ConnId) -> Vec<Bytes> {
        let answers = self.runner.world_mut().external_take(conn);
        if self.outside.is_some() {
            answers.iter().for_each(|answer| self.answers.came(conn, answer));
        }
        answers
    }

    /// Takes all that came back, for a run in which nobody outside waits for it.
    pub(super) fn external_hear(&mut self) {
        for conn in self.external_news() {
            self.external_take(conn);
        }
    }

    /// Does again what was done from outside; nobody waits for the answers any more. The connection, if one was made.
    ///
    /// # Errors
    /// When there is no such broker.
    pub(super) fn external_again(&mut self, what: External) -> Result<Option<ConnId>, CommandError> {
        let mut made = None;
        self.external_hear();
        match what {
            External::Arrive => self.external_arrive(),
            External::Connect { broker, .. } => made = Some(self.external_connect(broker)?),
            External::Send { conn, frame } => self.external_send(conn, frame),
            External::Close { conn } => self.external_close(conn),
            External::ScriptGoesOn { done } if self.runner.lines_done() as u32 == done => {
                self.script_goes_on();
            }
            External::ScriptGoesOn { .. } => {}
            External::Program { nth, reply } => self.program_turn(nth, reply)?,
        }
        Ok(made)
    }

    /// Puts down what came just now.
    pub(super) fn keep(&mut self, what: External) {
        let (at, steps, typed) = (self.world().now(), self.world().steps(), self.log.len() as u32);
        if let Some(outside) = &mut self.outside {
            outside.push_back(FromOutside { at, steps, typed, what });
        }
    }
}
