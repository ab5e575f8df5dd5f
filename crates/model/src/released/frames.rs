//! The released forms of frames, which store a lesson's details as a client with an unused ID.

use crate::base::{SimDuration, SimTime};
use crate::compare::{self, Comparison, PairPlayer, PairPlayerExt};
use crate::playback::{self, Frame, Player, PlayerExt, Position, StageFrame};
use crate::scene::{ClientKnowledge, Scene, StageDetails};
use crate::timeline::TimelineDelta;
use crate::tour::Tour;
use serde::{Deserialize, Serialize};

const DETAILS_HOST: u32 = u32::MAX;

fn details_client(details: &StageDetails) -> ClientKnowledge {
    ClientKnowledge { details: Some(Box::new(details.clone())), ..ClientKnowledge::default() }
}

/// Returns a scene in its released form.
pub fn with_details_client(scene: &Scene, details: &StageDetails) -> Scene {
    let mut scene = scene.clone();
    if !details.is_recording {
        scene.clients.insert(DETAILS_HOST, details_client(details));
    }
    scene
}

/// Keeps a scene up to date if it's in its released form, as it is in a player from `Playback::of`.
pub(crate) fn refresh_details_client(scene: &mut Scene, details: &StageDetails) {
    if let Some(client) = scene.clients.get_mut(&DETAILS_HOST) {
        *client = details_client(details);
    }
}

impl StageDetails {
    pub fn of(scene: &Scene) -> Option<&Self> {
        scene.clients.get(&DETAILS_HOST)?.details.as_deref()
    }
}

impl From<StageFrame> for Frame {
    fn from(StageFrame { mut base, details, .. }: StageFrame) -> Self {
        let details = details.filter(|details| !details.is_recording);
        base.delta.clients.set.extend(details.map(|details| (DETAILS_HOST, details_client(&details))));
        base
    }
}

/// The result of a seek.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SeekResult {
    /// The scene's changes since the last frame, and the most recent messages and log lines.
    pub frame: Frame,
    /// The end of history, if it's after this point.
    pub tip: Option<Position>,
    /// After an undo, the number of events that remain in history.
    pub undone: Option<u64>,
    /// After a switch to another branch, its full history and the parts that redo can restore.
    pub branch: Option<(TimelineDelta, Vec<TimelineDelta>)>,
    /// After a switch to another branch, that branch's tour.
    pub tour: Option<Tour>,
}

/// A response from the worker about a comparison.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum PairResponse {
    /// The comparison, each side's scene, position, and full history, and the typical network latency.
    Opened(Box<Comparison>, Vec<(Scene, Position, TimelineDelta)>, SimDuration),
    /// Both sides reached this time. Each has the result of its seek, if any, the frames since then, and its position.
    Moved(SimTime, Vec<(Option<SeekResult>, Vec<Frame>, Position)>),
    /// A sentence that explains why the two can't be compared.
    Refused(String),
}

impl From<SeekResult> for playback::SeekResult {
    fn from(SeekResult { frame, tip, undone, branch, tour }: SeekResult) -> Self {
        Self { frame: frame.into(), tip, undone, branch, tour }
    }
}

impl From<PairResponse> for compare::PairResponse {
    fn from(response: PairResponse) -> Self {
        match response {
            PairResponse::Opened(comparison, sides, hop) => {
                let side = |(scene, position, history)| (scene, Frame { position, ..Frame::default() }.into(), history);
                Self::Opened(comparison, sides.into_iter().map(side).collect(), hop)
            }
            PairResponse::Moved(to, sides) => Self::Moved(to, sides.into_iter().map(convert_side).collect()),
            PairResponse::Refused(reason) => Self::Refused(reason),
        }
    }
}

impl From<playback::SeekResult> for SeekResult {
    fn from(playback::SeekResult { frame, tip, undone, branch, tour }: playback::SeekResult) -> Self {
        Self { frame: frame.into(), tip, undone, branch, tour }
    }
}

impl From<compare::PairResponse> for PairResponse {
    fn from(response: compare::PairResponse) -> Self {
        match response {
            compare::PairResponse::Opened(comparison, sides, hop) => {
                let side = |(scene, frame, history): (Scene, StageFrame, _)| {
                    let released = frame.details.map(|details| with_details_client(&scene, &details));
                    (released.unwrap_or(scene), frame.base.position, history)
                };
                Self::Opened(comparison, sides.into_iter().map(side).collect(), hop)
            }
            compare::PairResponse::Moved(to, sides) => Self::Moved(to, sides.into_iter().map(convert_side).collect()),
            compare::PairResponse::Refused(reason) => Self::Refused(reason),
        }
    }
}

fn convert_side<S, F>(
    (seek, frames, position): (Option<impl Into<S>>, Vec<impl Into<F>>, Position),
) -> (Option<S>, Vec<F>, Position) {
    (seek.map(Into::into), convert_all(frames), position)
}

fn convert_all<T>(items: Vec<impl Into<T>>) -> Vec<T> {
    items.into_iter().map(Into::into).collect()
}

impl Player {
    /// Loads the messages and log lines from before the scene, and the full history so far.
    pub fn load_history(&mut self, recent: Frame, history: TimelineDelta) {
        self.load_past(recent.into(), history);
    }

    /// Queues frames from the worker. `tip` is the end of history if it's after `computed`, and `done` marks the last
    /// batch for a request.
    pub fn receive(&mut self, frames: Vec<Frame>, computed: Position, tip: Option<Position>, done: bool) {
        self.receive_frames(convert_all(frames), computed, tip, done);
    }

    /// Shows the result of a seek. Frames that were computed ahead but never shown aren't part of history.
    pub fn jump(&mut self, result: SeekResult) {
        self.finish_seek(result.into());
    }
}

impl PairPlayer {
    /// Creates a player from `PairResponse::Opened`. Returns `None` for any other variant.
    pub fn new(response: PairResponse) -> Option<Self> {
        Self::open(response.into())
    }

    /// Applies a response from the worker.
    pub fn handle_response(&mut self, response: PairResponse) {
        self.apply(response.into());
    }
}
