//! The released types and methods that live code has replaced. They convert their arguments, and call the live code.

mod frames;

use crate::branches::{Branches, BranchesLoader};
use crate::compare::Pair;
use crate::history::{HistoryAnalyzer, HistoryCollector, Replay, ReplayProgress, Watch};
use crate::narrate::{PreviousPartitions, confirm, event_line};
use crate::observe::{Observer, TraceDigest};
use crate::script::{EventDetails, Line};
use crate::text::Text;
use crate::why::{About, Causes};
use terrarium_base::SimTime;
use terrarium_base::syntax::Error;
use terrarium_model::playback::{Frame, Goal};
use terrarium_model::released::{PairResponse, SeekResult};
use terrarium_model::scene::Scene;
use terrarium_model::timeline;
use terrarium_sim::check::jepsen::HistoryAnalysis;
use terrarium_sim::script::Breakpoints;
use terrarium_sim::session::{LoadError, Session};
use terrarium_sim::sim::{TraceEvent, World};

/// Returns the sentence for an event, if it's worth one. `before` has the previous state of the partitions that it
/// changes.
pub fn narrate(event: &TraceEvent, scene: &Scene, before: &PreviousPartitions) -> Option<timeline::Line> {
    event_line(event, &EventDetails::without_world(event), scene, before)
}

/// Returns the confirmation for a line that just ran and printed nothing, or `None` if it had no effect.
pub fn confirmation(line: &str, session: &Session) -> Option<String> {
    confirm(&Line::parse(line).ok()?.kind, session)
}

impl BranchesLoader {
    #[deprecated(note = "renamed to `advance`")]
    pub fn go_on(&mut self, turns: u64) -> Result<Option<Branches>, LoadError> {
        self.advance(turns)
    }
}

impl Branches {
    #[deprecated(note = "renamed to `continue_seek`")]
    pub fn seek_on(&mut self, goal: Goal, turns: u64) -> Option<SeekResult> {
        self.continue_seek(goal, turns)
    }
}

impl Pair {
    #[deprecated(note = "renamed to `move_to`")]
    pub fn go(&mut self, to: SimTime, jump: bool) -> PairResponse {
        self.move_to(to, jump)
    }
}

impl Watch {
    #[deprecated(note = "renamed to `history_analyzer`")]
    pub fn judging(&self) -> HistoryAnalyzer {
        self.history_analyzer()
    }

    #[deprecated(note = "renamed to `full_session`")]
    pub fn whole(&self) -> &Session {
        self.full_session()
    }

    #[deprecated(note = "renamed to `start_batch`")]
    pub fn begin_stretch(&mut self) {
        self.start_batch()
    }

    #[deprecated(note = "renamed to `play_toward`")]
    pub fn go_on(&mut self, to: SimTime) -> (Option<Frame>, bool) {
        self.play_toward(to)
    }

    #[deprecated(note = "renamed to `play_until_breakpoint`")]
    pub fn go_on_until(&mut self, to: SimTime, breakpoints: &mut Breakpoints) -> (Option<Frame>, bool) {
        self.play_until_breakpoint(to, breakpoints)
    }

    #[deprecated(note = "renamed to `continue_seek`")]
    pub fn seek_on(&mut self, turns: u64) -> Option<SeekResult> {
        self.continue_seek(turns)
    }
}

impl HistoryAnalyzer {
    #[deprecated(note = "renamed to `advance`")]
    pub fn go_on(&mut self, turns: u64) -> Option<HistoryAnalysis> {
        self.advance(turns)
    }
}

impl HistoryCollector {
    #[deprecated(note = "renamed to `record_turn`")]
    pub fn take_in(&mut self, session: &Session, events: Vec<TraceEvent>) {
        self.record_turn(session, events)
    }
}

impl Replay {
    #[deprecated(note = "renamed to `advance`")]
    pub fn go_on(&mut self, turns: u64) -> Result<ReplayProgress, LoadError> {
        self.advance(turns)
    }
}

impl Text {
    #[deprecated(note = "renamed to `resolve`")]
    pub fn tell(&self, world: &World) -> Result<String, Error> {
        self.resolve(world)
    }
}

impl Observer {
    #[deprecated(note = "renamed to `digest`")]
    pub fn annals(&self) -> &TraceDigest {
        self.digest()
    }

    #[deprecated(note = "renamed to `rebuild`")]
    pub fn survey(&mut self, world: &World, digest: TraceDigest) {
        self.rebuild(world, digest)
    }
}

impl TraceDigest {
    #[deprecated(note = "renamed to `on_event`")]
    pub fn hear(&mut self, event: &TraceEvent) {
        self.on_event(event)
    }
}

impl About {
    /// Returns the first lost record that the text of an `acked-lost` breach names.
    #[deprecated(note = "this depends on the wording of the breach; use `About::first_loss`")]
    pub fn loss(breach: &str) -> Option<Self> {
        let (tp, rest) = breach.split_once(" lost from ")?.1.split_once(" starting at offset ")?;
        format!("record({tp}, {})", rest.split([' ', ',']).next()?).parse().ok()
    }
}

impl Causes {
    #[deprecated(note = "renamed to `on_event`")]
    pub fn hear(&mut self, event: &TraceEvent) {
        self.on_event(event)
    }
}
