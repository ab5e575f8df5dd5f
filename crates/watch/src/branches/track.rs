//! One branch of a watched session.

use crate::base::SimTime;
use crate::history::{Watch, WatchExt};
use crate::script::{Error, Line, Reply, Statement, TypedLine};
use crate::session::{Branch, Fork};
use std::sync::Arc;
use terrarium_model::activity::WITHOUT_PREFIX;
use terrarium_model::playback::{Goal, SeekResult, StageFrame};
use terrarium_model::timeline::{TimelineDelta, TimelineLog};

/// A branch with its session and its timeline.
#[derive(Clone, Debug)]
pub struct Track {
    pub branch: Branch,
    pub watch: Watch,
    /// The branch's full history. Any caller that takes a frame from `watch` must apply its timeline delta to this.
    pub chronicle: TimelineLog,
    pub(super) undone: Vec<TimelineDelta>,
    /// The parsed line of the branch's fork.
    pub(super) change: Option<BranchChange>,
}

/// The command that sets a branch apart from its parent.
#[derive(Clone, Debug)]
pub(super) struct BranchChange {
    pub(super) line: Arc<Line>,
    /// Whether the branch leaves the command out instead of adding it.
    pub(super) is_omitted: bool,
}

impl BranchChange {
    /// Parses a saved fork's line.
    pub(super) fn load(fork: &Fork) -> Option<Self> {
        let omitted = fork.line.strip_prefix(WITHOUT_PREFIX);
        Some(Self { line: Arc::new(Line::parse(omitted.unwrap_or(&fork.line)).ok()?), is_omitted: omitted.is_some() })
    }
}

impl Track {
    /// Creates a session's first branch.
    pub fn new((watch, history): (Watch, TimelineDelta)) -> Self {
        let mut timeline = TimelineLog::default();
        timeline.apply(history);
        Self { branch: Branch::default(), watch, chronicle: timeline, undone: Vec::new(), change: None }
    }

    /// Returns the command that the branch adds or leaves out.
    pub(crate) fn changed_statement(&self) -> Option<&Statement> {
        self.change.as_ref().map(|change| &change.line.kind)
    }

    /// Returns the time at which its history ends.
    pub fn end(&self) -> SimTime {
        self.watch.full_session().world().now()
    }

    /// Seeks to `at` in a single call, stopping at the end of history.
    pub(crate) fn seek_to(&mut self, at: SimTime) -> SeekResult {
        self.watch.seek(Goal::Time(at));
        self.watch.poll_seek(u64::MAX).unwrap_or_else(|| self.current_seek_result())
    }

    /// Returns the current moment as if it were the result of a seek.
    pub(super) fn current_seek_result(&self) -> SeekResult {
        let mut frame = self.watch.recent_frame();
        frame.base.position = self.watch.position();
        SeekResult { frame, tip: self.watch.tip(), ..SeekResult::default() }
    }

    /// Advances toward `to` in large, unwatched strides. Returns whether it arrived.
    pub(crate) fn fast_forward(&mut self, to: SimTime) -> bool {
        let (frame, arrived) = self.watch.advance_unwatched(to);
        if let Some(frame) = frame {
            self.chronicle.apply(frame.base.chapter);
        }
        arrived
    }

    /// Like [`WatchExt::poll_seek`], but also updates the timeline log.
    pub(super) fn continue_seek(&mut self, goal: Goal, turns: u64) -> Option<SeekResult> {
        let seek_result = self.watch.poll_seek(turns)?;
        let events = self.watch.position().events;
        match goal {
            Goal::Undo => self.undone.push(self.chronicle.cut(events)),
            Goal::Redo => {
                if let Some(delta) = self.undone.pop() {
                    self.chronicle.apply(delta);
                }
            }
            Goal::Unseen(_) if seek_result.tip.is_none() => {
                self.chronicle.cut(events);
            }
            _ => {}
        }
        Some(seek_result)
    }

    /// Like [`WatchExt::run_typed`], but also updates the timeline log.
    pub(crate) fn command(
        &mut self,
        typed: &TypedLine,
        starts_branch: bool,
    ) -> Result<(Reply, Option<StageFrame>, Option<u64>), Error> {
        let (reply, frame, truncated_at) = self.watch.run_typed(typed, starts_branch)?;
        if let Some(events) = truncated_at {
            self.chronicle.cut(events);
            self.undone.clear();
        }
        if let Some(frame) = &frame {
            self.chronicle.apply(frame.base.chapter.clone());
        }
        Ok((reply, frame, truncated_at))
    }
}
