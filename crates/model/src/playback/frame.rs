//! The frames that the worker computes and the player shows.

use super::tempo::NotableEvent;
use crate::base::reports::{Hit, Situation};
use crate::base::{EventId, SimTime};
use crate::scene::{Delta, PacketView, StageDetails};
use crate::timeline::{Line, TimelineDelta};
use serde::{Deserialize, Serialize};

/// Everything that a step changes on the stage. [`Frame`] is released and can't grow, so new data goes here.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StageFrame {
    pub base: Frame,
    /// The new details, or `None` if they haven't changed.
    pub details: Option<Box<StageDetails>>,
    /// What is going wrong, or `None` if that hasn't changed.
    pub situation: Option<Box<Situation>>,
}

impl From<Frame> for StageFrame {
    fn from(base: Frame) -> Self {
        Self { base, ..Self::default() }
    }
}

/// The changes made by one simulation step.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Frame {
    /// The position in history after this step.
    pub position: Position,
    /// The changes to the scene.
    pub delta: Delta,
    /// Messages that were sent.
    pub sent: Vec<PacketView>,
    /// Messages that were lost in transit.
    pub lost: Vec<EventId>,
    /// Messages that were delayed, with the new arrival time if it's known.
    pub delayed: Vec<(EventId, Option<SimTime>)>,
    /// New lines for the event log.
    pub lines: Vec<Line>,
    /// What this step adds to the timeline.
    pub chapter: TimelineDelta,
    /// The most notable event in this step, if any.
    pub news: Option<NotableEvent>,
    /// Output from tools that the user ran, by command ID.
    pub said: Vec<(u32, ToolOutputUpdate)>,
    /// The breakpoint hit by the frame's last step.
    pub hit: Option<Box<Hit<String>>>,
}

/// A tool's output.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToolOutputUpdate {
    /// The tool is still running, and printed this text at this byte offset.
    More(u64, String),
    /// The tool exited, with its full output or its error.
    All(Result<String, String>),
}

/// A point in the simulation's history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    pub at: SimTime,
    /// The number of steps simulated.
    pub steps: u64,
    /// The number of events in the trace.
    pub events: u64,
    /// The trace's hash.
    pub hash: u64,
}
