//! A watched session, which produces frames and can seek backward and forward in time.

mod looking;
#[cfg(test)]
mod tests;

use crate::base::{EventId, SimDuration, SimTime, Vector};
use crate::narrate::mark_breach_in;
use crate::narrate::{is_marked, write_of};
use crate::observe::{Observer, TraceDigest, position};
use crate::script::{Breakpoints, CommandResult, Error, Line, Reply, Statement};
use crate::session::{LoadError, Loading, Session, SessionLoader, SnapshotLadder, limits};
use crate::sim::program::Runtime;
use crate::sim::{TraceEvent, World};
use crate::tour::{Recorder, Recording};
use std::cell::RefCell;
use terrarium_model::playback::{Frame, Goal, Position, SeekResult, Undoable};
use terrarium_model::scene::{Delta, Scene};
use terrarium_model::timeline::{Chapter, Writes};
use terrarium_model::tour::Tour;
use terrarium_sim::script::only_reads_text;
use terrarium_sim::sim::logs;

/// The number of recent events to resend after a seek. It's enough for the lists and for every message that's still in
/// flight.
const RECALLED: usize = 600;

/// The initial number of steps between snapshots.
const RUNG_STEPS: u64 = 1_000;

/// The maximum number of snapshots.
const RUNGS: usize = 160;

/// A snapshot of a session, with the context needed from its earlier history.
#[derive(Clone, Debug)]
struct Moment {
    session: Session,
    annals: TraceDigest,
    events: Vector<TraceEvent>,
}

#[derive(Clone, Debug)]
struct Seeking {
    goal: Goal,
    /// The target step count and time. If both are `None`, the seek has arrived.
    steps: Option<u64>,
    at: Option<SimTime>,
    moment: Moment,
}

/// A session with its observer, its snapshots, and its undo history.
#[derive(Clone, Debug)]
pub struct Watch {
    session: Session,
    observer: Observer,
    events: Vector<TraceEvent>,
    ladder: SnapshotLadder<Moment>,
    /// The end of history, while the session is in the past.
    tip: Option<Moment>,
    undone: Vec<(String, Moment)>,
    seeking: Option<Seeking>,
    /// Snapshots from the start of the last few batches, which make it cheap to rewind to the time on screen.
    near: Vec<Moment>,
    /// The time of the last notable event.
    told_at: SimTime,
    /// The earlier moment that the last question was about.
    looked: RefCell<Option<Moment>>,
    /// The step count and time up to which history has been shown, or at which a command was run.
    known: (u64, SimTime),
    tour: Option<Tour>,
    /// What's wrong with the script's `cast` and `step` lines.
    tour_problems: Vec<Error>,
}

/// The number of snapshots in `near`. Playback is always within one of those batches.
const NEAR: usize = 10;

/// A target further ahead than this means that playback is fast-forwarding, since it wouldn't otherwise request so much
/// at a time.
const FAR: SimDuration = SimDuration::from_millis(400);

/// During fast-forward, a frame covers at most `STRIDE`, and at most 1/`STRIDE_PART` of the time since the last notable
/// event.
const STRIDE: SimDuration = SimDuration::from_millis(20);

const STRIDE_PART: u64 = 50;

/// A target further ahead than `UNWATCHED` isn't being watched, so each frame covers up to `LEAP`.
const UNWATCHED: SimDuration = SimDuration::from_secs(3);

const LEAP: SimDuration = SimDuration::from_millis(250);

/// Collects a history without producing frames, while it's first run or loaded.
#[derive(Clone, Debug)]
pub struct HistoryCollector {
    annals: TraceDigest,
    events: Vector<TraceEvent>,
    told: Vec<TraceEvent>,
    /// What must be recorded as it happens: violated guarantees, and when the script finished.
    noted: Chapter,
    writes: Writes,
    breaches: usize,
    ladder: SnapshotLadder<Moment>,
    /// Created from the script on the first turn, unless a lesson provides its own.
    recorder: Option<Recorder>,
}

/// Like [`Watch::start`], but gives up on a script that runs for too long.
///
/// # Errors
/// Fails if the script needs more than `max_events`.
pub fn watch_within(mut session: Session, max_events: u64) -> Result<(Watch, Chapter), Error> {
    let mut history = HistoryCollector::default();
    history.take_in(&session, Vec::new());
    while !session.is_done() {
        limits::check_work(&session, max_events)?;
        session.advance_within(SimTime(u64::MAX), 1);
        let events = session.take_trace();
        history.take_in(&session, events);
    }
    Ok(Watch::after(session, history))
}

impl Watch {
    /// Runs a session's script to the end and starts watching from there, so that a scenario is already history when
    /// the user opens it. Also returns that history as a chapter.
    pub fn start(session: Session) -> (Self, Chapter) {
        watch_within(session, u64::MAX).expect("there is no limit")
    }

    /// Starts watching a session whose events so far were collected in `history`. Also returns that history as a
    /// chapter.
    pub fn after(session: Session, history: HistoryCollector) -> (Self, Chapter) {
        let mut observer = Observer::default();
        observer.survey(session.world(), history.annals);
        let mut chapter = observer.recall(&history.told).chapter;
        chapter.marks.extend(history.noted.marks);
        (chapter.ready, chapter.writes) = (history.noted.ready, history.writes.clone().cut(EventId(0)));
        let (events, ladder) = (history.events, history.ladder);
        let none = (Vec::new(), Vec::new());
        let known = place(&session);
        let told_at = session.world().now();
        let recording = history.recorder.map(|recorder| recorder.finish(session.world()));
        let Recording { tour, problems: tour_problems, .. } = recording.unwrap_or_default();
        let watch = Self {
            session,
            observer,
            events,
            ladder,
            tip: None,
            undone: none.0,
            seeking: None,
            near: none.1,
            told_at,
            looked: RefCell::default(),
            known,
            tour,
            tour_problems,
        };
        (watch, chapter)
    }

    /// Returns the session at the current moment.
    pub fn session(&self) -> &Session {
        &self.session
    }

    /// Returns the session at the end of its history.
    pub fn whole(&self) -> &Session {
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

    pub fn scene(&self) -> &Scene {
        self.observer.scene()
    }

    pub fn position(&self) -> Position {
        position(self.session.world())
    }

    /// Returns the end of history, or `None` if the session is already there.
    pub fn tip(&self) -> Option<Position> {
        self.tip.as_ref().map(|tip| position(tip.session.world()))
    }

    /// Returns the most recent messages and log lines before the current moment.
    pub fn recent(&self) -> Frame {
        let earlier = self.events.front().into_iter().flat_map(|first| self.observer.real_events_before(first.id));
        Frame { chapter: Chapter::default(), ..self.observer.recall(earlier.chain(&self.events)) }
    }

    /// Returns what undo and redo would apply to.
    pub fn undoable(&self) -> Undoable {
        let first_line = |command: &str| command.lines().next().unwrap_or_default().to_owned();
        Undoable {
            undo: self.session.log().last().map(|typed| first_line(&typed.line)),
            redo: self.undone.last().map(|(line, _)| first_line(line)),
        }
    }

    /// Makes the undone commands impossible to redo.
    pub(crate) fn forget_undone(&mut self) {
        self.undone.clear();
    }

    /// Takes a snapshot before a batch of history is computed ahead of playback.
    pub fn begin_stretch(&mut self) {
        if self.near.len() == NEAR {
            self.near.remove(0);
        }
        self.near.push(self.moment());
    }

    /// Advances toward `to` by one turn, or by several if `to` is far enough away that playback must be
    /// fast-forwarding. Returns the frame and whether it arrived.
    pub fn go_on(&mut self, to: SimTime) -> (Option<Frame>, bool) {
        self.go_on_until(to, &mut Breakpoints::default())
    }

    /// Like `go_on`, but a turn that hits a breakpoint ends the frame and counts as arriving.
    pub fn go_on_until(&mut self, to: SimTime, breakpoints: &mut Breakpoints) -> (Option<Frame>, bool) {
        let most = match to.since(self.position().at) {
            far if far > UNWATCHED => LEAP,
            far if far > FAR => self.stride_length(),
            _ => SimDuration::ZERO,
        };
        self.turns(to, most, breakpoints)
    }

    /// Advances many turns toward `to` as one frame, for a period that isn't being watched.
    pub(crate) fn leap(&mut self, to: SimTime) -> (Option<Frame>, bool) {
        self.within(to, LEAP)
    }

    /// Lets the script continue after rejected lines, except for the line `except`.
    pub(crate) fn skip_refused_lines(&mut self, except: Option<u32>) {
        while self.session.stopped().is_some_and(|error| Some(error.line) != except) && self.session.script_goes_on() {}
    }

    /// Advances one turn toward `to`. Returns the frame and whether it arrived.
    pub fn advance(&mut self, to: SimTime) -> (Option<Frame>, bool) {
        let arrived = self.session.advance_within(to, 1);
        let events = self.session.take_trace();
        (self.frame(&events), arrived)
    }

    /// Advances several turns toward `to` as one frame, for a period that playback will fast-forward through. The
    /// longer it's been since a notable event, the more turns a frame covers.
    pub fn stride(&mut self, to: SimTime) -> (Option<Frame>, bool) {
        self.within(to, self.stride_length())
    }

    fn stride_length(&self) -> SimDuration {
        let quiet = self.session.world().now().since(self.told_at);
        SimDuration(quiet.0 / STRIDE_PART).min(STRIDE)
    }

    /// Advances by at most `most`, stopping at the next notable event, and returns the turns as one frame.
    pub(crate) fn within(&mut self, to: SimTime, most: SimDuration) -> (Option<Frame>, bool) {
        self.turns(to, most, &mut Breakpoints::default())
    }

    fn turns(&mut self, to: SimTime, most: SimDuration, breakpoints: &mut Breakpoints) -> (Option<Frame>, bool) {
        let begun = self.session.world().now();
        let mut events = Vec::new();
        let was_stopped = self.session.stopped().is_some();
        loop {
            let arrived = self.session.advance_within(to, 1);
            let fresh = self.session.take_trace();
            let told = fresh.iter().any(is_marked) || self.session.stopped().is_some() != was_stopped;
            let hit = breakpoints.look(&fresh, self.session.world()).map(|hit| Box::new(hit.into_text()));
            events.extend(fresh);
            if hit.is_some() {
                let frame = self.frame(&events).unwrap_or_default();
                return (Some(Frame { hit, position: self.position(), ..frame }), true);
            }
            if arrived || told || self.session.world().now().since(begun) >= most {
                return (self.frame(&events), arrived);
            }
        }
    }

    /// Advances the simulation by one step.
    pub fn step(&mut self) -> Option<Frame> {
        self.session.step();
        self.known = self.known.max(place(&self.session));
        let events = self.session.take_trace();
        self.frame(&events)
    }

    /// Runs a user command.
    ///
    /// A command in the past rewrites history, so it requires `anew`. The result then includes the number of events
    /// that remain from the old history.
    ///
    /// # Errors
    /// Fails if the command is rejected.
    pub fn command(&mut self, line: &str, anew: bool) -> Result<(Reply, Option<Frame>, Option<u64>), Error> {
        let parsed = Line::parse(line)?;
        self.looked.take();
        let mut forgot = None;
        let is_read_only =
            matches!(parsed.kind, Statement::Show(_) | Statement::Status) || only_reads_text(&parsed.kind);
        match parsed.kind {
            Statement::Run(_) | Statement::RunUntil { .. } => {}
            // A read-only command shouldn't change history, so run it on a clone.
            _ if is_read_only && self.tip.is_some() => {
                let mut reply = self.session.clone().command(line)?;
                if let Reply::Said(CommandResult::Tool(output)) = &mut reply
                    && logs::lines(self.whole().world()).next_back().is_some_and(|last| last.at > self.position().at)
                {
                    output.stderr += "The logs end at this moment. The Logs tab also has the later lines.\n";
                }
                return Ok((reply, None, None));
            }
            _ if self.tip.is_some() && !anew => {
                return Err(Error::new(parsed.at, "cannot run a command in the past without starting a branch"));
            }
            _ => {
                if self.tip.take().is_some() {
                    self.ladder.cut(self.session.world().steps());
                    forgot = Some(self.session.world().event_count());
                    let now = self.session.world().now();
                    self.tour.take_if(|tour| now < tour.end());
                }
                self.undone.clear();
            }
        }
        let reply = match parsed.kind {
            // The page plays `run 10s` in slices, but this becomes a single frame.
            Statement::RunUntil { .. } => limits::command_within(&mut self.session, line, limits::MAX_COMMAND_EVENTS),
            _ => self.session.command(line),
        };
        // A `run` that reaches a limit has still moved the clock, so its frame has to be returned.
        let reply = match (reply, &parsed.kind) {
            (Err(error), Statement::Run(_) | Statement::RunUntil { .. }) => {
                Ok(Reply::Said(CommandResult::Failed(error.message)))
            }
            (reply, _) => reply,
        };
        self.known = if forgot.is_some() { place(&self.session) } else { self.known.max(place(&self.session)) };
        let events = self.session.take_trace();
        let frame = self.frame(&events);
        reply.map(|reply| (reply, frame, forgot))
    }

    fn frame(&mut self, events: &[TraceEvent]) -> Option<Frame> {
        let frame = self.observer.frame(self.session.world(), events);
        if frame.news.is_some() {
            self.told_at = frame.position.at;
        }
        for event in events {
            remember(&mut self.events, event.clone());
        }
        if self.tip.as_ref().is_some_and(|tip| !self.session.is_before(&tip.session)) {
            self.tip = None;
        }
        let world = self.session.world();
        let steps = world.steps();
        let (session, observer, events_now) = (&self.session, &self.observer, &self.events);
        self.ladder.note(steps, || Moment {
            session: session.clone(),
            annals: observer.annals().clone(),
            events: events_now.clone(),
        });
        limits::trim_snapshots(&mut self.ladder, world);
        (!events.is_empty() || !frame.delta.is_empty()).then_some(frame)
    }

    fn moment(&self) -> Moment {
        let (session, annals) = (self.session.clone(), self.observer.annals().clone());
        Moment { session, annals, events: self.events.clone() }
    }

    /// Starts a seek, replacing any seek in progress. Call [`Watch::seek_on`] to complete it.
    pub fn seek(&mut self, goal: Goal) {
        self.looked.take();
        let here = self.moment();
        let whole = self.tip.clone().unwrap_or_else(|| here.clone());
        let (steps, at) = match goal {
            Goal::Time(at) | Goal::Unseen(at) => (None, Some(at)),
            Goal::Steps(steps) => (Some(steps), None),
            Goal::Branch(_) | Goal::WhatIf => return,
            Goal::Undo => match self.session.log().last() {
                Some(typed) => (Some(typed.steps), Some(typed.at)),
                None => return,
            },
            Goal::Redo => {
                let Some((_, moment)) = self.undone.last().cloned() else { return };
                self.seeking = Some(Seeking { goal, steps: None, at: None, moment });
                return;
            }
        };
        let end = whole.session.world();
        let behind = |steps: u64, at: SimTime| steps >= end.steps() && at >= end.now();
        if goal != Goal::Undo && behind(steps.unwrap_or(u64::MAX), at.unwrap_or(SimTime(u64::MAX))) {
            self.seeking = Some(Seeking { goal, steps: None, at: None, moment: whole });
            return;
        }
        let last = self.session.log().len().saturating_sub(1);
        let fits = |session: &Session| {
            let world = session.world();
            steps.is_none_or(|steps| world.steps() <= steps)
                && at.is_none_or(|at| world.now() <= at)
                && (goal != Goal::Undo || session.log().len() <= last)
        };
        let rung = self.ladder.last(|moment| fits(&moment.session)).cloned();
        let near = self.near.iter().cloned().chain([here]).filter(|moment| fits(&moment.session));
        let best = rung.into_iter().chain(near).max_by_key(|moment| moment.session.world().steps());
        let Some(mut moment) = best else { return };
        // A seek only replays, so programs must not run.
        moment.session.set_runtime(None);
        match goal {
            Goal::Undo => moment.session.follow_until(&whole.session, last),
            _ => moment.session.follow(&whole.session),
        }
        self.seeking = Some(Seeking { goal, steps, at, moment });
    }

    pub fn is_seeking(&self) -> bool {
        self.seeking.is_some()
    }

    /// Continues the seek for at most `turns` turns, and returns its result once it arrives.
    pub fn seek_on(&mut self, turns: u64) -> Option<SeekResult> {
        let mut seeking = self.seeking.take()?;
        for _ in 0..turns {
            if seeking.turn() {
                return Some(self.arrive(seeking));
            }
        }
        self.seeking = Some(seeking);
        None
    }

    fn arrive(&mut self, seeking: Seeking) -> SeekResult {
        let here = self.moment();
        let old = std::mem::take(&mut self.observer);
        let Moment { mut session, annals, events } = seeking.moment;
        self.near.clear();
        let mut undone = None;
        match seeking.goal {
            Goal::Undo => {
                let line = self.session.log().last().map(|typed| typed.line.clone()).unwrap_or_default();
                self.undone.push((line, self.tip.take().unwrap_or(here)));
                self.ladder.cut(session.world().steps().saturating_sub(1));
                undone = Some(session.world().event_count());
            }
            Goal::Redo => {
                self.undone.pop();
                self.tip = None;
            }
            Goal::Unseen(_) if self.tip.is_none() && place(&session) >= self.known => {
                session.leave();
                self.ladder.cut(session.world().steps());
            }
            Goal::Time(_) | Goal::Steps(_) | Goal::Unseen(_) | Goal::Branch(_) | Goal::WhatIf => {
                let whole = self.tip.take().unwrap_or(here);
                self.tip = session.is_before(&whole.session).then_some(whole);
            }
        }
        let end = place(self.tip.as_ref().map_or(&session, |tip| &tip.session));
        self.known = if undone.is_some() { end } else { self.known.max(end) };
        // A snapshot has the title from when it was taken.
        session.rename(self.session.title().map(str::to_owned));
        session.set_runtime(self.session.runtime());
        (self.session, self.events) = (session, events);
        self.told_at = self.session.world().now();
        self.observer.survey(self.session.world(), annals);
        let delta = Delta::between(old.scene(), self.observer.scene());
        let frame = Frame { position: self.position(), delta, ..self.recent() };
        SeekResult { frame, tip: self.tip(), undone, branch: None, tour: None }
    }
}

/// Returns a session's step count and time.
fn place(session: &Session) -> (u64, SimTime) {
    (session.world().steps(), session.world().now())
}

impl Seeking {
    /// Advances one turn and returns whether the seek has arrived.
    fn turn(&mut self) -> bool {
        let session = &mut self.moment.session;
        let arrived = match (self.steps, self.at) {
            (None, None) => true,
            (Some(steps), at) if session.world().steps() >= steps => at.is_none_or(|at| session.advance_within(at, 1)),
            (Some(_), _) => !session.step(),
            (None, Some(at)) => session.advance_within(at, 1),
        };
        for event in session.take_trace() {
            self.moment.annals.hear(&event);
            remember(&mut self.moment.events, event);
        }
        arrived
    }
}

impl Default for HistoryCollector {
    fn default() -> Self {
        Self {
            annals: TraceDigest::default(),
            events: Vector::new(),
            told: Vec::new(),
            noted: Chapter::default(),
            writes: Writes::default(),
            breaches: 0,
            ladder: SnapshotLadder::new(RUNG_STEPS, RUNGS),
            recorder: None,
        }
    }
}

impl HistoryCollector {
    /// Creates a history whose tour is recorded by `recorder`.
    pub(crate) fn with(recorder: Recorder) -> Self {
        Self { recorder: Some(recorder), ..Self::default() }
    }

    /// Records one turn of the session. The first call must come before anything has happened.
    pub fn take_in(&mut self, session: &Session, events: Vec<TraceEvent>) {
        let recorder = self.recorder.get_or_insert_with(|| Recorder::of_script(session.source()));
        recorder.hear(session, &events);
        self.annals.details.wanted.clone_from(&recorder.wanted);
        for event in events {
            self.annals.hear(&event);
            write_of(&event).into_iter().for_each(|(partition, write)| self.writes.add(partition, write));
            if is_marked(&event) {
                self.told.push(event.clone());
            }
            remember(&mut self.events, event);
        }
        let world = session.world();
        if session.is_done() && self.noted.ready.is_none() {
            self.noted.ready = Some(world.now());
        }
        self.note_breaches(world);
        let (annals, events) = (&self.annals, &self.events);
        self.ladder.note(world.steps(), || {
            let mut session = session.clone();
            session.leave();
            Moment { session, annals: annals.clone(), events: events.clone() }
        });
        limits::trim_snapshots(&mut self.ladder, world);
    }

    fn note_breaches(&mut self, world: &World) {
        if world.laws_hold() {
            return;
        }
        let broken: Vec<_> = world.laws().into_iter().filter(|law| law.breach.is_some()).collect();
        if broken.len() == self.breaches {
            return;
        }
        self.breaches = broken.len();
        let known: Vec<_> = self.noted.marks.iter().map(|mark| mark.id).collect();
        let fresh = broken.iter().filter(|law| law.breach.as_ref().is_some_and(|b| !known.contains(&b.event)));
        for law in fresh {
            mark_breach_in(&mut self.noted, law, world);
        }
    }
}

fn remember(events: &mut Vector<TraceEvent>, event: TraceEvent) {
    if events.len() == RECALLED {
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
    /// Finished, with the full history as a chapter.
    Whole(Box<(Watch, Chapter)>),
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
    pub fn go_on(&mut self, turns: u64) -> Result<ReplayProgress, LoadError> {
        let mut part = 0;
        for _ in 0..turns {
            match self.loader.poll(1)? {
                Loading::Fraction(fraction) => {
                    let events = self.loader.take_trace();
                    self.history.take_in(self.loader.session(), events);
                    part = (fraction * 1e3) as u16;
                }
                Loading::Ready(mut session) => {
                    let events = session.take_trace();
                    self.history.take_in(&session, events);
                    let history = std::mem::take(&mut self.history);
                    return Ok(ReplayProgress::Whole(Box::new(Watch::after(*session, history))));
                }
            }
        }
        Ok(ReplayProgress::Part(part))
    }
}
