//! Records input from external clients, each with its position in the history.
//!
//! A simulation is a function of its script, its seed, and its inputs. External traffic is therefore logged just like
//! typed commands, and a replay delivers the same bytes to the same broker after the same step.

use super::Session;
use crate::base::{ConnId, SimTime, SortedSet, Vector};
use crate::sim::CommandError;
use crate::sim::program::Reply;
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// An external input and its position in the history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalInput {
    pub at: SimTime,
    /// The number of simulation steps taken before the input.
    pub steps: u64,
    /// The number of commands typed before the input.
    pub typed: u32,
    pub what: External,
}

/// The kinds of external input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum External {
    /// The host that represents external clients is added.
    Arrive,
    /// A client connects to a broker.
    Connect {
        broker: i32,
        /// The connection's ID, which is determined by the simulation's state.
        conn: ConnId,
    },
    /// A client sends a frame.
    Send {
        conn: ConnId,
        /// Excludes the length prefix.
        frame: Bytes,
    },
    /// A client closes a connection.
    Close { conn: ConnId },
    /// Not a client action. While loading a save whose script was further along at this time, the script was forced
    /// past a rejected line or an unfinished `run`.
    ScriptGoesOn {
        /// The number of lines completed at that point.
        done: u32,
    },
    /// A user program took a turn.
    Program {
        /// The program's index in the simulation.
        nth: u32,
        /// The turn's result, or `None` if the program wasn't allowed to run and was paused.
        reply: Option<Reply>,
    },
    /// A client connects to the schema registry or a Connect worker.
    ConnectHttp {
        /// The server's simulated port.
        port: u16,
        conn: ConnId,
    },
}

impl Session {
    /// Discards the recorded external input and stops recording. The run can no longer be saved, but its memory use
    /// doesn't grow with client traffic.
    pub fn forget_outside(&mut self) {
        self.external_inputs = None;
    }

    /// Returns whether external input is being recorded, which saving requires.
    pub fn outside_is_kept(&self) -> bool {
        self.external_inputs.is_some()
    }

    /// Returns the external input so far, or nothing if it isn't being recorded.
    pub fn outside(&self) -> impl Iterator<Item = &ExternalInput> {
        self.external_inputs.iter().flatten()
    }

    pub(super) fn external_input_count(&self) -> usize {
        self.external_inputs.as_ref().map_or(0, Vector::len)
    }

    /// Adds the host that represents external clients, so that faults can refer to it.
    pub fn external_arrive(&mut self) {
        self.runner.settle();
        self.runner.world_mut().ensure_external_host();
        self.record_external(External::Arrive);
    }

    /// Opens an external connection to a broker.
    ///
    /// # Errors
    /// Fails if the broker doesn't exist.
    pub fn external_connect(&mut self, broker: i32) -> Result<ConnId, CommandError> {
        self.runner.settle();
        let conn = self.runner.world_mut().external_connect(broker)?;
        self.record_external(External::Connect { broker, conn });
        Ok(conn)
    }

    /// Opens an external connection to the schema registry or a Connect worker, by its simulated port.
    pub fn external_connect_http(&mut self, port: u16) -> ConnId {
        self.runner.settle();
        let conn = self.runner.world_mut().external_connect_http(port);
        self.record_external(External::ConnectHttp { port, conn });
        conn
    }

    /// Sends a frame, without its length prefix, on an external connection.
    pub fn external_send(&mut self, conn: ConnId, frame: Bytes) {
        self.runner.settle();
        self.runner.world_mut().external_send(conn, frame.clone());
        if self.external_inputs.is_some() {
            self.responses.on_request(conn, &frame, self.world().now());
        }
        self.record_external(External::Send { conn, frame });
    }

    /// Closes an external connection.
    pub fn external_close(&mut self, conn: ConnId) {
        self.runner.settle();
        self.runner.world_mut().external_close(conn);
        self.responses.on_close(conn);
        self.record_external(External::Close { conn });
    }

    /// Forces the script past a rejected line or an unfinished `run`. Returns whether it did.
    pub fn resume_script(&mut self) -> bool {
        self.runner.settle();
        let done = self.runner.lines_done() as u32;
        let resumed = self.runner.resume();
        if resumed {
            self.record_external(External::ScriptGoesOn { done });
            self.runner.settle();
        }
        resumed
    }

    /// Returns the external connections with activity since the last call.
    pub fn external_take_updates(&mut self) -> SortedSet<ConnId> {
        self.runner.world_mut().external_take_updates()
    }

    /// Takes the response frames, including their length prefixes, from an external connection.
    pub fn external_take(&mut self, conn: ConnId) -> Vec<Bytes> {
        let responses = self.runner.world_mut().external_take(conn);
        if self.external_inputs.is_some() {
            for response in responses.iter() {
                self.responses.on_response(conn, response);
            }
        }
        responses
    }

    /// Drains all responses, for a run with no real clients waiting for them.
    pub(super) fn drain_external_responses(&mut self) {
        for conn in self.external_take_updates() {
            self.external_take(conn);
        }
    }

    /// Replays an external input and discards pending responses. Returns the connection if it opened one.
    ///
    /// # Errors
    /// Fails if the broker doesn't exist.
    pub(super) fn replay_external(&mut self, action: External) -> Result<Option<ConnId>, CommandError> {
        let mut opened = None;
        self.drain_external_responses();
        match action {
            External::Arrive => self.external_arrive(),
            External::Connect { broker, .. } => opened = Some(self.external_connect(broker)?),
            External::ConnectHttp { port, .. } => opened = Some(self.external_connect_http(port)),
            External::Send { conn, frame } => self.external_send(conn, frame),
            External::Close { conn } => self.external_close(conn),
            External::ScriptGoesOn { done } if self.runner.lines_done() as u32 == done => {
                self.resume_script();
            }
            External::ScriptGoesOn { .. } => {}
            External::Program { nth: index, reply } => self.program_turn(index, reply)?,
        }
        Ok(opened)
    }

    /// Records an external input at the current position.
    pub(super) fn record_external(&mut self, action: External) {
        let (at, steps, typed) = (self.world().now(), self.world().steps(), self.log.len() as u32);
        if let Some(inputs) = &mut self.external_inputs {
            inputs.push_back(ExternalInput { at, steps, typed, what: action });
        }
    }
}
