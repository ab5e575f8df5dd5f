//! A watched session, which produces frames and can seek backward and forward in time.

mod questions;
#[cfg(test)]
mod tests;

use crate::base::{EventId, SimDuration, SimTime, Vector};
use crate::narrate::{is_marked, mark_breach_in, write_of};
use crate::observe::{Observer, TraceDigest, position};
use crate::script::{Breakpoints, CommandResult, Error, EventDetails, Reply, Statement, TypedLine};
use crate::session::{LoadError, Loading, Session, SessionExt, SessionLoader, SnapshotLadder, limits};
use crate::sim::program::Runtime;
use crate::sim::{TraceEvent, World};
use crate::tour::{Recorder, Recording};
use std::cell::RefCell;
use terrarium_model::playback::{Frame, Goal, Position, SeekResult, StageFrame, Undoable};
use terrarium_model::scene::{Delta, Scene};
use terrarium_model::timeline::{self, TimelineDelta, Weight, Writes};
use terrarium_model::tour::Tour;
use terrarium_sim::sim::logs;

/// The number of recent events to resend after a seek. It's enough for the lists and for every message that's still in
/// flight.
const MAX_RECENT_EVENTS: usize = 600;

/// The log line between the recent events and the earlier ones that were kept for real clients.
const OMISSION_NOTICE: &str = "Some events before this moment aren’t listed. Rewind to see them.";

/// The initial number of steps between snapshots.
const SNAPSHOT_INTERVAL_STEPS: u64 = 1_000;

const MAX_SNAPSHOTS: usize = 160;

/// A snapshot of a session, with the context needed from its earlier history.
#[derive(Clone, Debug)]
struct Snapshot {
    session: Session,
    digest: TraceDigest,
    events: Vector<TraceEvent>,
}

#[derive(Clone, Debug)]
struct PendingSeek {
    goal: Goal,
    /// The target step count and time. If both are `None`, the seek has arrived.
    steps: Option<u64>,
    at: Option<SimTime>,
    snapshot: Snapshot,
}

/// A session with its observer, its snapshots, and its undo history.
#[derive(Clone, Debug)]
pub struct Watch {
    session: Session,
    pub(crate) observer: Observer,
    events: Vector<TraceEvent>,
    ladder: SnapshotLadder<Snapshot>,
    /// The end of history, while the session is in the past.
    tip: Option<Snapshot>,
    undone: Vec<(String, Snapshot)>,
    pending_seek: Option<PendingSeek>,
    /// Snapshots from the start of the last few batches, which make it cheap to rewind to the time on screen.
    recent_snapshots: Vec<Snapshot>,
    last_notable_at: SimTime,
    /// The first event of a skip that hasn't been followed by an ordinary frame yet.
    first_skipped: Option<EventId>,
    /// The earlier moment that the last question was about.
    question_snapshot: RefCell<Option<Snapshot>>,
    /// The step count and time up to which history has been shown, or at which a command was run.
    shown_until: (u64, SimTime),
    tour: Option<Tour>,
    /// What's wrong with the script's `cast` and `step` lines.
    tour_problems: Vec<Error>,
}

/// The number of snapshots in `recent_snapshots`. Playback is always within one of those batches.
const MAX_RECENT_SNAPSHOTS: usize = 10;

/// A target further ahead than this means that playback is fast-forwarding, since it wouldn't otherwise request so much
/// at a time.
const FAST_FORWARD_THRESHOLD: SimDuration = SimDuration::from_millis(400);

/// During fast-forward, a frame covers at most `MAX_STRIDE`, and at most 1/`STRIDE_DIVISOR` of the time since the last notable
/// event.
const MAX_STRIDE: SimDuration = SimDuration::from_millis(20);

const STRIDE_DIVISOR: u64 = 50;

/// A target further ahead than `UNWATCHED_THRESHOLD` isn't being watched, so each frame covers up to `UNWATCHED_STRIDE`.
const UNWATCHED_THRESHOLD: SimDuration = SimDuration::from_secs(3);

const UNWATCHED_STRIDE: SimDuration = SimDuration::from_millis(250);

/// Collects a history without producing frames, while it's first run or loaded.
#[derive(Clone, Debug)]
pub struct HistoryCollector {
    digest: TraceDigest,
    events: Vector<TraceEvent>,
    marked_events: Vec<TraceEvent>,
    /// What must be recorded as it happens: violated guarantees, and when the script finished.
    recorded: TimelineDelta,
    writes: Writes,
    violation_count: usize,
    ladder: SnapshotLadder<Snapshot>,
    /// Created from the script on the first turn, unless a lesson provides its own.
    recorder: Option<Recorder>,
}

/// Like [`Watch::start`], but gives up on a script that runs for too long.
///
/// # Errors
/// Fails if the script needs more than `max_events`.
pub fn watch_within(mut session: Session, max_events: u64) -> Result<(Watch, TimelineDelta), Error> {
    let mut history = HistoryCollector::default();
    history.record_turn(&session, Vec::new());
    while !session.is_done() {
        limits::check_work(&session, max_events)?;
        session.advance_within(SimTime(u64::MAX), 1);
        let events = session.take_trace();
        history.record_turn(&session, events);
    }
    Ok(Watch::after(session, history))
}

impl Watch {
    /// Runs a session's script to the end and starts watching from there, so that a scenario is already history when
    /// the user opens it. Also returns that history as a timeline delta.
    pub fn start(session: Session) -> (Self, TimelineDelta) {
        watch_within(session, u64::MAX).expect("there is no limit")
    }

    /// Starts watching a session whose events so far were collected in `history`. Also returns that history as a
    /// timeline delta.
    pub fn after(session: Session, history: HistoryCollector) -> (Self, TimelineDelta) {
        let mut observer = Observer::default();
        observer.rebuild(session.world(), history.digest);
        let mut timeline_delta =
            observer.recall_with(&history.marked_events, |event| EventDetails::of(event, session.world())).chapter;
        timeline_delta.marks.extend(history.recorded.marks);
        timeline_delta.ready = history.recorded.ready;
        timeline_delta.writes = history.writes.clone().cut(EventId(0));
        let (events, ladder) = (history.events, history.ladder);
        let shown_until = steps_and_time(&session);
        let last_notable_at = session.world().now();
        let recording = history.recorder.map(|recorder| recorder.finish(session.world()));
        let Recording { tour, problems: tour_problems, .. } = recording.unwrap_or_default();
        let watch = Self {
            session,
            observer,
            events,
            ladder,
            tip: None,
            undone: Vec::new(),
            pending_seek: None,
            recent_snapshots: Vec::new(),
            last_notable_at,
            first_skipped: None,
            question_snapshot: RefCell::default(),
            shown_until,
            tour,
            tour_problems,
        };
        (watch, timeline_delta)
    }

    /// Returns the session at the current moment.
    pub fn session(&self) -> &Session {
        &self.session
    }

    /// Returns the session at the end of its history.
    pub fn full_session(&self) -> &Session {
        self.tip.as_ref().map_or(&self.session, |tip| &tip.session)
    }

    /// Returns the tour of its lesson or script, or `None` once history has been changed before the tour's end.
    pub fn tour(&self) -> Option<&Tour> {
        self.tour.as_ref()
    }

    /// Returns the errors in the `cast` and `step` lines of its lesson or script.
    pub fn tour_problems(&self) -> &[Error] {
        &self.tour_problems
    }

    pub fn rename(&mut self, title: &str) {
        self.session.rename(Some(title.to_owned()));
        if let Some(tip) = &mut self.tip {
            tip.session.rename(Some(title.to_owned()));
        }
    }

    /// Sets the runtime that runs the session's programs when new history is simulated.
    pub fn set_runtime(&mut self, runtime: Runtime) {
        self.session.set_runtime(Some(runtime));
    }

    pub fn position(&self) -> Position {
        position(self.session.world())
    }

    /// Returns the end of history, or `None` if the session is already there.
    pub fn tip(&self) -> Option<Position> {
        self.tip.as_ref().map(|tip| position(tip.session.world()))
    }

    /// Returns what undo and redo would apply to.
    pub fn undoable(&self) -> Undoable {
        let first_line = |command: &str| command.lines().next().unwrap_or_default().to_owned();
        Undoable {
            undo: self.session.log().last().map(|typed| first_line(&typed.line)),
            redo: self.undone.last().map(|(line, _)| first_line(line)),
        }
    }

    pub(crate) fn clear_redo(&mut self) {
        self.undone.clear();
    }

    /// Takes a snapshot before a batch of history is computed ahead of playback.
    pub fn start_batch(&mut self) {
        if self.recent_snapshots.len() == MAX_RECENT_SNAPSHOTS {
            self.recent_snapshots.remove(0);
        }
        self.recent_snapshots.push(self.snapshot());
    }

    /// Lets the script continue after rejected lines, except for the line `except`.
    pub(crate) fn skip_rejected_lines(&mut self, except: Option<u32>) {
        while self.session.stopped().is_some_and(|error| Some(error.line) != except) && self.session.resume_script() {}
    }

    pub(crate) fn stride_length(&self) -> SimDuration {
        let quiet = self.session.world().now().since(self.last_notable_at);
        SimDuration(quiet.0 / STRIDE_DIVISOR).min(MAX_STRIDE)
    }

    fn advance_turns(
        &mut self,
        to: SimTime,
        max_span: SimDuration,
        breakpoints: &mut Breakpoints,
    ) -> (Option<StageFrame>, bool) {
        let started_at = self.session.world().now();
        let mut events = Vec::new();
        let was_stopped = self.session.stopped().is_some();
        loop {
            let arrived = self.session.advance_within(to, 1);
            let new_events = self.session.take_trace();
            let is_notable = new_events.iter().any(is_marked) || self.session.stopped().is_some() != was_stopped;
            let hit = breakpoints.check(&new_events, self.session.world()).map(|hit| Box::new(hit.into_text()));
            events.extend(new_events);
            if hit.is_some() {
                let mut frame = self.build_frame(&events).unwrap_or_default();
                frame.base.hit = hit;
                frame.base.position = self.position();
                return (Some(frame), true);
            }
            if arrived || is_notable || self.session.world().now().since(started_at) >= max_span {
                return (self.build_frame(&events), arrived);
            }
        }
    }

    /// Builds the next playback frame for the page from new trace events.
    fn build_frame(&mut self, events: &[TraceEvent]) -> Option<StageFrame> {
        let mut frame = self.observer.next_frame(self.session.world(), events);
        if !self.observer.is_skipping {
            self.list_skipped_events(&mut frame.base);
        }
        if frame.base.news.is_some() {
            self.last_notable_at = frame.base.position.at;
        }
        for event in events {
            push_recent(&mut self.events, event.clone());
        }
        if self.tip.as_ref().is_some_and(|tip| !self.session.is_before(&tip.session)) {
            self.tip = None;
        }
        let world = self.session.world();
        let steps = world.steps();
        let (session, observer, events_now) = (&self.session, &self.observer, &self.events);
        self.ladder.note(steps, || Snapshot {
            session: session.clone(),
            digest: observer.digest().clone(),
            events: events_now.clone(),
        });
        limits::trim_snapshots(&mut self.ladder, world);
        let has_news = !frame.base.delta.is_empty() || !frame.base.lines.is_empty();
        let has_changes = has_news || frame.details.is_some() || frame.situation.is_some();
        (!events.is_empty() || has_changes).then_some(frame)
    }

    /// Puts the last messages and log lines of a skip before a frame's own, so that the lists end as they would have.
    fn list_skipped_events(&mut self, frame: &mut Frame) {
        let Some(first) = self.first_skipped.take() else { return };
        let skipped = self.events.iter().filter(|event| event.id >= first);
        let earlier = self.observer.recall_with(skipped, |event| EventDetails::of(event, self.session.world()));

        frame.sent.splice(0..0, earlier.sent);
        frame.lines.splice(0..0, earlier.lines);
        frame.delayed.splice(0..0, earlier.delayed);
        frame.lost.splice(0..0, earlier.lost);
    }

    /// Takes a snapshot of the session, which a seek can return to.
    fn snapshot(&self) -> Snapshot {
        let (session, annals) = (self.session.clone(), self.observer.digest().clone());
        Snapshot { session, digest: annals, events: self.events.clone() }
    }

    /// Starts to rewind or fast-forward the session, replacing any seek in progress. Call [`WatchExt::poll_seek`] to
    /// complete it.
    pub fn seek(&mut self, goal: Goal) {
        self.question_snapshot.take();
        let current = self.snapshot();
        let latest = self.tip.clone().unwrap_or_else(|| current.clone());
        let (steps, at) = match goal {
            Goal::Time(at) | Goal::Unseen(at) => (None, Some(at)),
            Goal::Steps(steps) => (Some(steps), None),
            Goal::Branch(_) | Goal::WhatIf => return,
            Goal::Undo => match self.session.log().last() {
                Some(typed) => (Some(typed.steps), Some(typed.at)),
                None => return,
            },
            Goal::Redo => {
                let Some((_, snapshot)) = self.undone.last().cloned() else { return };
                self.pending_seek = Some(PendingSeek { goal, steps: None, at: None, snapshot });
                return;
            }
        };
        let end = latest.session.world();
        let is_at_or_past_end = |steps: u64, at: SimTime| steps >= end.steps() && at >= end.now();
        if goal != Goal::Undo && is_at_or_past_end(steps.unwrap_or(u64::MAX), at.unwrap_or(SimTime(u64::MAX))) {
            self.pending_seek = Some(PendingSeek { goal, steps: None, at: None, snapshot: latest });
            return;
        }
        let last = self.session.log().len().saturating_sub(1);
        let is_before_goal = |session: &Session| {
            let world = session.world();
            steps.is_none_or(|steps| world.steps() <= steps)
                && at.is_none_or(|at| world.now() <= at)
                && (goal != Goal::Undo || session.log().len() <= last)
        };
        let ladder_snapshot = self.ladder.last(|snapshot| is_before_goal(&snapshot.session)).cloned();
        let recent =
            self.recent_snapshots.iter().cloned().chain([current]).filter(|snapshot| is_before_goal(&snapshot.session));
        let best = ladder_snapshot.into_iter().chain(recent).max_by_key(|snapshot| snapshot.session.world().steps());
        let Some(mut snapshot) = best else { return };
        // A seek only replays, so programs must not run.
        snapshot.session.set_runtime(None);
        match goal {
            Goal::Undo => snapshot.session.follow_until(&latest.session, last),
            _ => snapshot.session.follow(&latest.session),
        }
        self.pending_seek = Some(PendingSeek { goal, steps, at, snapshot });
    }

    pub fn is_seeking(&self) -> bool {
        self.pending_seek.is_some()
    }

    fn finish_seek(&mut self, seek: PendingSeek) -> SeekResult {
        let current = self.snapshot();
        let old = std::mem::take(&mut self.observer);
        let Snapshot { mut session, digest, events } = seek.snapshot;
        self.recent_snapshots.clear();
        let mut undone = None;
        match seek.goal {
            Goal::Undo => {
                let line = self.session.log().last().map(|typed| typed.line.clone()).unwrap_or_default();
                self.undone.push((line, self.tip.take().unwrap_or(current)));
                self.ladder.cut(session.world().steps().saturating_sub(1));
                undone = Some(session.world().event_count());
            }
            Goal::Redo => {
                self.undone.pop();
                self.tip = None;
            }
            Goal::Unseen(_) if self.tip.is_none() && steps_and_time(&session) >= self.shown_until => {
                session.stop_following();
                self.ladder.cut(session.world().steps());
            }
            Goal::Time(_) | Goal::Steps(_) | Goal::Unseen(_) | Goal::Branch(_) | Goal::WhatIf => {
                let latest = self.tip.take().unwrap_or(current);
                self.tip = session.is_before(&latest.session).then_some(latest);
            }
        }
        let end = steps_and_time(self.tip.as_ref().map_or(&session, |tip| &tip.session));
        self.shown_until = if undone.is_some() { end } else { self.shown_until.max(end) };
        // A snapshot has the title from when it was taken.
        session.rename(self.session.title().map(str::to_owned));
        session.set_runtime(self.session.runtime());
        self.session = session;
        self.events = events;
        self.first_skipped = None;
        self.last_notable_at = self.session.world().now();
        self.observer.rebuild(self.session.world(), digest);
        let mut frame = self.recent_frame();
        frame.base.position = self.position();
        frame.base.delta = Delta::between(old.stage_scene(), self.stage_scene());
        SeekResult { frame, tip: self.tip(), undone, branch: None, tour: None }
    }
}

/// The methods of [`Watch`] that other crates need, but that aren't released.
pub trait WatchExt {
    fn stage_scene(&self) -> &Scene;

    fn discard_tour(&mut self);

    /// Returns the most recent messages and log lines before the current moment, and the current details.
    fn recent_frame(&self) -> StageFrame;

    /// Advances toward `to` by one turn, or by several if `to` is so far away that playback must be fast-forwarding. Returns
    /// the frame and whether it arrived. A turn that hits a breakpoint ends the frame and counts as arriving.
    fn play(&mut self, to: SimTime, breakpoints: &mut Breakpoints) -> (Option<StageFrame>, bool);

    /// Like [`Self::play`], for a period that won't be shown at all. Only its last messages and log lines are listed.
    fn skip(&mut self, to: SimTime, breakpoints: &mut Breakpoints) -> (Option<StageFrame>, bool);

    /// Advances the simulation by one step.
    fn step_frame(&mut self) -> Option<StageFrame>;

    /// Runs a user command.
    ///
    /// A command in the past rewrites history, so it requires `starts_branch`. The result then includes the number of events
    /// that remain from the old history.
    ///
    /// # Errors
    /// Fails if the command is rejected.
    fn run_typed(
        &mut self,
        typed: &TypedLine,
        starts_branch: bool,
    ) -> Result<(Reply, Option<StageFrame>, Option<u64>), Error>;

    /// Continues the seek for at most `turns` turns, and returns its result once it arrives.
    fn poll_seek(&mut self, turns: u64) -> Option<SeekResult>;

    /// Advances by at most `max_span`, stopping at the next notable event, and returns the turns as one frame.
    fn advance_within(&mut self, to: SimTime, max_span: SimDuration) -> (Option<StageFrame>, bool);

    /// Advances many turns toward `to` as one frame, for a period that isn't being watched.
    fn advance_unwatched(&mut self, to: SimTime) -> (Option<StageFrame>, bool);
}

impl WatchExt for Watch {
    fn discard_tour(&mut self) {
        self.tour = None;
    }

    fn stage_scene(&self) -> &Scene {
        self.observer.stage_scene()
    }

    fn recent_frame(&self) -> StageFrame {
        let details = self.observer.details.clone();
        let situation = Some(Box::new(self.observer.situation.clone()));
        let Some(first) = self.events.front() else { return StageFrame { base: Frame::default(), details, situation } };
        let earlier = self.observer.real_events_before(first.id);
        let mut frame = self.observer.recall_with(earlier.iter().copied().chain(&self.events), |event| {
            EventDetails::of(event, self.session.world())
        });
        if !earlier.is_empty() {
            let notice = timeline::Line { at: first.at, weight: Weight::Routine, text: OMISSION_NOTICE.into() };
            let index = frame.lines.partition_point(|line| line.at <= first.at);
            frame.lines.insert(index, notice);
        }
        StageFrame { base: Frame { chapter: TimelineDelta::default(), ..frame }, details, situation }
    }

    fn play(&mut self, to: SimTime, breakpoints: &mut Breakpoints) -> (Option<StageFrame>, bool) {
        let max_span = match to.since(self.position().at) {
            distance if distance > UNWATCHED_THRESHOLD => UNWATCHED_STRIDE,
            distance if distance > FAST_FORWARD_THRESHOLD => self.stride_length(),
            _ => SimDuration::ZERO,
        };
        self.advance_turns(to, max_span, breakpoints)
    }

    fn skip(&mut self, to: SimTime, breakpoints: &mut Breakpoints) -> (Option<StageFrame>, bool) {
        // A breakpoint can end it anywhere.
        if to.since(self.position().at) <= UNWATCHED_THRESHOLD || !breakpoints.is_empty() {
            return self.advance_turns(to, UNWATCHED_STRIDE, breakpoints);
        }

        self.first_skipped.get_or_insert(EventId(self.session.world().event_count()));
        self.observer.is_skipping = true;
        let (frame, has_stopped) = self.advance_turns(to - UNWATCHED_THRESHOLD, UNWATCHED_STRIDE, breakpoints);
        self.observer.is_skipping = false;

        // A session that has reached a limit stops early.
        (frame, has_stopped && self.position().at < to - UNWATCHED_THRESHOLD)
    }

    fn step_frame(&mut self) -> Option<StageFrame> {
        self.session.step();
        self.shown_until = self.shown_until.max(steps_and_time(&self.session));
        let events = self.session.take_trace();
        self.build_frame(&events)
    }

    fn run_typed(
        &mut self,
        typed: &TypedLine,
        starts_branch: bool,
    ) -> Result<(Reply, Option<StageFrame>, Option<u64>), Error> {
        let parsed = &typed.line;
        self.question_snapshot.take();
        let mut truncated_at = None;
        let is_read_only = !parsed.kind.changes_history();
        match parsed.kind {
            Statement::Run(_) | Statement::RunUntil { .. } => {}
            // A read-only command shouldn't change history, so run it on a clone.
            _ if is_read_only && self.tip.is_some() => {
                let mut reply = self.session.clone().run_typed(typed)?;
                if let Reply::Said(CommandResult::Tool(output)) = &mut reply
                    && logs::lines(self.full_session().world())
                        .next_back()
                        .is_some_and(|last| last.at > self.position().at)
                {
                    output.stderr +=
                        "The logs end at this moment. The Logs page, under Events, also has the later lines.\n";
                }
                return Ok((reply, None, None));
            }
            _ if self.tip.is_some() && !starts_branch => {
                return Err(Error::new(parsed.at, "cannot run a command in the past without starting a branch"));
            }
            _ => {
                if self.tip.take().is_some() {
                    self.ladder.cut(self.session.world().steps());
                    truncated_at = Some(self.session.world().event_count());
                    let now = self.session.world().now();
                    self.tour.take_if(|tour| now < tour.end());
                }
                self.undone.clear();
            }
        }
        let reply = match parsed.kind {
            // The page plays `run 10s` in slices, but this becomes a single frame.
            Statement::RunUntil { .. } => limits::command_within(&mut self.session, typed, limits::MAX_COMMAND_EVENTS),
            _ => self.session.run_typed(typed),
        };
        // A `run` that reaches a limit has still moved the clock, so its frame has to be returned.
        let reply = match (reply, &parsed.kind) {
            (Err(error), Statement::Run(_) | Statement::RunUntil { .. }) => {
                Ok(Reply::Said(CommandResult::Failed(error.message)))
            }
            (reply, _) => reply,
        };
        self.shown_until = if truncated_at.is_some() {
            steps_and_time(&self.session)
        } else {
            self.shown_until.max(steps_and_time(&self.session))
        };
        let events = self.session.take_trace();
        let frame = self.build_frame(&events);
        reply.map(|reply| (reply, frame, truncated_at))
    }

    fn poll_seek(&mut self, turns: u64) -> Option<SeekResult> {
        let mut seek = self.pending_seek.take()?;
        for _ in 0..turns {
            if seek.advance() {
                return Some(self.finish_seek(seek));
            }
        }
        self.pending_seek = Some(seek);
        None
    }

    fn advance_within(&mut self, to: SimTime, max_span: SimDuration) -> (Option<StageFrame>, bool) {
        self.advance_turns(to, max_span, &mut Breakpoints::default())
    }

    fn advance_unwatched(&mut self, to: SimTime) -> (Option<StageFrame>, bool) {
        self.advance_within(to, UNWATCHED_STRIDE)
    }
}

fn steps_and_time(session: &Session) -> (u64, SimTime) {
    (session.world().steps(), session.world().now())
}

impl PendingSeek {
    /// Advances one turn and returns whether the seek has arrived.
    fn advance(&mut self) -> bool {
        let session = &mut self.snapshot.session;
        let arrived = match (self.steps, self.at) {
            (None, None) => true,
            (Some(steps), at) if session.world().steps() >= steps => at.is_none_or(|at| session.advance_within(at, 1)),
            (Some(_), _) => !session.step(),
            (None, Some(at)) => session.advance_within(at, 1),
        };
        for event in session.take_trace() {
            self.snapshot.digest.record(&event, &EventDetails::of(&event, session.world()));
            push_recent(&mut self.snapshot.events, event);
        }
        self.snapshot.digest.lags.sample(self.snapshot.session.world());
        arrived
    }
}

impl Default for HistoryCollector {
    fn default() -> Self {
        Self {
            digest: TraceDigest::default(),
            events: Vector::new(),
            marked_events: Vec::new(),
            recorded: TimelineDelta::default(),
            writes: Writes::default(),
            violation_count: 0,
            ladder: SnapshotLadder::new(SNAPSHOT_INTERVAL_STEPS, MAX_SNAPSHOTS),
            recorder: None,
        }
    }
}

impl From<Recorder> for HistoryCollector {
    /// Creates a history whose tour is recorded by `recorder`.
    fn from(recorder: Recorder) -> Self {
        Self { recorder: Some(recorder), ..Self::default() }
    }
}

impl HistoryCollector {
    /// Records one turn of the session. The first call must come before anything has happened.
    pub fn record_turn(&mut self, session: &Session, events: Vec<TraceEvent>) {
        let recorder = self.recorder.get_or_insert_with(|| Recorder::for_script(session.source()));
        recorder.on_turn(session, &events);
        self.digest.details.wanted.clone_from(&recorder.wanted);
        for event in events {
            let details = EventDetails::of(&event, session.world());
            self.digest.record(&event, &details);
            if let Some((partition, write)) = write_of(&event) {
                self.writes.add(partition, write);
            }
            if is_marked(&event) || details.stall_start.is_some() {
                self.marked_events.push(event.clone());
            }
            push_recent(&mut self.events, event);
        }
        let world = session.world();
        if session.is_done() && self.recorded.ready.is_none() {
            self.recorded.ready = Some(world.now());
        }
        self.record_violations(world);
        self.digest.lags.sample(world);
        let (digest, events) = (&self.digest, &self.events);
        self.ladder.note(world.steps(), || {
            let mut session = session.clone();
            session.stop_following();
            Snapshot { session, digest: digest.clone(), events: events.clone() }
        });
        limits::trim_snapshots(&mut self.ladder, world);
    }

    fn record_violations(&mut self, world: &World) {
        if world.guarantees_hold() {
            return;
        }
        let broken: Vec<_> = world.guarantees().into_iter().filter(|guarantee| guarantee.breach.is_some()).collect();
        if broken.len() == self.violation_count {
            return;
        }
        self.violation_count = broken.len();
        let known: Vec<_> = self.recorded.marks.iter().map(|mark| mark.id).collect();
        let newly_broken =
            broken.iter().filter(|guarantee| guarantee.breach.as_ref().is_some_and(|b| !known.contains(&b.event)));
        for guarantee in newly_broken {
            mark_breach_in(&mut self.recorded, guarantee, world);
        }
    }
}

fn push_recent(events: &mut Vector<TraceEvent>, event: TraceEvent) {
    if events.len() == MAX_RECENT_EVENTS {
        events.pop_front();
    }
    events.push_back(event);
}

/// A saved session that's being replayed.
#[derive(Debug)]
pub struct Replay {
    loader: SessionLoader,
    history: HistoryCollector,
}

/// The progress of a replay.
#[derive(Debug)]
pub enum ReplayProgress {
    /// In progress, in thousandths.
    Part(u16),
    /// Finished, with the full history as a timeline delta.
    Whole(Box<(Watch, TimelineDelta)>),
}

impl Replay {
    /// Starts replaying a save.
    ///
    /// # Errors
    /// Fails if the bytes aren't a save that this version can read.
    pub fn new(save: &[u8]) -> Result<Self, LoadError> {
        Ok(Self { loader: SessionLoader::new(save)?, history: HistoryCollector::default() })
    }

    /// Replays at most `turns` turns.
    ///
    /// # Errors
    /// Fails if the replayed history differs from the saved one.
    pub fn advance(&mut self, turns: u64) -> Result<ReplayProgress, LoadError> {
        let mut permille = 0;
        for _ in 0..turns {
            match self.loader.poll(1)? {
                Loading::Fraction(fraction) => {
                    let events = self.loader.take_trace();
                    self.history.record_turn(self.loader.session(), events);
                    permille = (fraction * 1e3) as u16;
                }
                Loading::Ready(mut session) => {
                    let events = session.take_trace();
                    self.history.record_turn(&session, events);
                    let history = std::mem::take(&mut self.history);
                    return Ok(ReplayProgress::Whole(Box::new(Watch::after(*session, history))));
                }
            }
        }
        Ok(ReplayProgress::Part(permille))
    }
}
