//! The frames that the worker has computed but playback hasn't reached yet.

use super::frame::{Frame, Position, StageFrame};
use super::tempo::NotableEvent;
use super::time::SimInstant;
use crate::base::SimTime;
use std::collections::VecDeque;

#[derive(Clone, Debug)]
pub(super) struct FrameBuffer {
    frames: VecDeque<StageFrame>,
    /// The notable events in `frames`, so that pacing doesn't have to search for them.
    notable_events: VecDeque<(SimInstant, NotableEvent)>,
    /// How far the worker has computed.
    computed: Position,
    /// Whether the worker is still working on the last request.
    is_filling: bool,
}

impl FrameBuffer {
    pub(super) fn empty_at(computed: Position) -> Self {
        Self { frames: VecDeque::new(), notable_events: VecDeque::new(), computed, is_filling: false }
    }

    /// Adds frames. `is_last` marks the last batch for a request.
    pub(super) fn push(&mut self, frames: Vec<StageFrame>, computed: Position, is_last: bool) {
        self.notable_events
            .extend(frames.iter().filter_map(|frame| Some((frame.base.position.at.into(), frame.base.news?))));
        self.frames.extend(frames);
        self.computed = computed;
        self.is_filling &= !is_last;
    }

    pub(super) fn pop(&mut self) -> Option<StageFrame> {
        let frame = self.frames.pop_front()?;
        if frame.base.news.is_some() {
            self.notable_events.pop_front();
        }
        Some(frame)
    }

    /// Takes the next frame if it's due by `now`.
    pub(super) fn pop_due(&mut self, now: SimInstant) -> Option<StageFrame> {
        if now >= self.frames.front()?.base.position.at.into() { self.pop() } else { None }
    }

    /// Returns whether the worker can take a request. It must not compute past a breakpoint.
    pub(super) fn can_request(&self) -> bool {
        !self.is_filling && self.frames.back().is_none_or(|frame| frame.base.hit.is_none())
    }

    /// Starts a request, and returns the time to ask the worker for. Returns `None` if `until` is already covered.
    pub(super) fn request(&mut self, until: SimInstant) -> Option<SimTime> {
        self.is_filling = until >= self.end();
        self.is_filling.then_some(SimTime(until.floor().0 + 1))
    }

    pub(super) fn frames(&self) -> impl Iterator<Item = &Frame> {
        self.frames.iter().map(|frame| &frame.base)
    }

    pub(super) fn notable_events(&self) -> impl Iterator<Item = (SimInstant, NotableEvent)> + Clone {
        self.notable_events.iter().copied()
    }

    pub(super) fn computed(&self) -> Position {
        self.computed
    }

    /// The latest time that playback can reach.
    pub(super) fn end(&self) -> SimInstant {
        self.computed.at.into()
    }
}
