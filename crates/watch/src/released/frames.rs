//! The released methods that return frames and scenes.

use crate::base::{SimDuration, SimTime};
use crate::branches::{Branches, BranchesExt};
use crate::compare::{Pair, PairExt};
use crate::history::{Playback, Watch, WatchExt};
use crate::observe::{Observer, TraceDigest};
use crate::script::{Breakpoints, Error, EventDetails, Reply, TypedLine};
use crate::session::Session;
use crate::sim::{TraceEvent, World};
use terrarium_model::playback::{Frame, Goal, StageFrame};
use terrarium_model::released::{PairResponse, SeekResult, with_details_client};
use terrarium_model::scene::Scene;
use terrarium_model::timeline::TimelineDelta;

impl TraceDigest {
    /// Records an event.
    pub fn on_event(&mut self, event: &TraceEvent) {
        self.record(event, &EventDetails::without_world(event));
    }
}

impl Observer {
    /// Returns the scene as of the last frame.
    pub fn scene(&self) -> &Scene {
        match &self.details {
            Some(details) => self.released_scene.get_or_init(|| with_details_client(self.stage_scene(), details)),
            None => self.stage_scene(),
        }
    }

    /// Builds a frame from the events since the last one.
    pub fn frame(&mut self, world: &World, events: &[TraceEvent]) -> Frame {
        self.next_frame(world, events).into()
    }

    /// Returns the messages and log lines for events that happened before the scene.
    pub fn recall<'a>(&self, events: impl IntoIterator<Item = &'a TraceEvent>) -> Frame {
        self.recall_with(events, EventDetails::without_world)
    }
}

impl Watch {
    pub fn scene(&self) -> &Scene {
        self.observer.scene()
    }

    /// Returns the most recent messages and log lines before the current moment.
    pub fn recent(&self) -> Frame {
        self.recent_frame().base
    }

    /// Advances toward `to` by one turn, or by several if `to` is far enough away that playback must be
    /// fast-forwarding. Returns the frame and whether it arrived.
    pub fn play_toward(&mut self, to: SimTime) -> (Option<Frame>, bool) {
        self.play_until_breakpoint(to, &mut Breakpoints::default())
    }

    /// Like [`Watch::play_toward`], but a turn that hits a breakpoint ends the frame and counts as arriving.
    pub fn play_until_breakpoint(&mut self, to: SimTime, breakpoints: &mut Breakpoints) -> (Option<Frame>, bool) {
        released_step(self.play(to, breakpoints))
    }

    /// Advances one turn toward `to`. Returns the frame and whether it arrived.
    pub fn advance(&mut self, to: SimTime) -> (Option<Frame>, bool) {
        released_step(self.advance_within(to, SimDuration::ZERO))
    }

    /// Advances several turns toward `to` as one frame, for a period that playback will fast-forward through. The
    /// longer it's been since a notable event, the more turns a frame covers.
    pub fn stride(&mut self, to: SimTime) -> (Option<Frame>, bool) {
        released_step(self.advance_within(to, self.stride_length()))
    }

    /// Advances the simulation by one step.
    pub fn step(&mut self) -> Option<Frame> {
        self.step_frame().map(Into::into)
    }

    /// Runs a user command.
    ///
    /// A command in the past rewrites history, so it requires `starts_branch`. The result then includes the number of events
    /// that remain from the old history.
    ///
    /// # Errors
    /// Fails if the command is rejected.
    pub fn command(&mut self, line: &str, starts_branch: bool) -> Result<(Reply, Option<Frame>, Option<u64>), Error> {
        let (reply, frame, events) = self.run_typed(&TypedLine::parse(line)?, starts_branch)?;
        Ok((reply, frame.map(Into::into), events))
    }

    /// Continues the seek for at most `turns` turns, and returns its result once it arrives.
    pub fn continue_seek(&mut self, turns: u64) -> Option<SeekResult> {
        self.poll_seek(turns).map(Into::into)
    }
}

impl Playback {
    /// Starts playing from the end of a script.
    ///
    /// # Errors
    /// Fails if the script is invalid.
    pub fn open(script: &str, seed: u64) -> Result<Self, Error> {
        Ok(Self::of(Watch::start(Session::start(script, seed)?)))
    }

    /// Starts playing from a watched session's current moment, such as the end of a lesson's run.
    pub fn of((watch, history): (Watch, TimelineDelta)) -> Self {
        Self::with_scene(watch.scene().clone(), (watch, history))
    }
}

impl Branches {
    /// Runs a user command.
    ///
    /// In the past, the command is rejected unless `branch` is set. If it starts a branch, that branch becomes the open
    /// one, and the result includes the number of events it shares with its parent.
    ///
    /// # Errors
    /// Fails if the command is rejected, in which case no branch is started.
    pub fn command(&mut self, line: &str, branch: bool) -> Result<(Reply, Option<Frame>, Option<u64>), Error> {
        let (reply, frame, events) = self.run_typed(&TypedLine::parse(line)?, branch)?;
        Ok((reply, frame.map(Into::into), events))
    }

    /// Continues the seek for about `turns` turns, and returns its result once it arrives.
    pub fn continue_seek(&mut self, goal: Goal, turns: u64) -> Option<SeekResult> {
        self.poll_seek(goal, turns).map(Into::into)
    }
}

impl Pair {
    /// Does one slice of the initial computation. Returns the comparison when it's ready.
    pub fn prepare(&mut self) -> Option<PairResponse> {
        self.poll().map(Into::into)
    }

    /// Moves both sides to `to`, directly if `jump` is set and frame by frame otherwise.
    pub fn move_to(&mut self, to: SimTime, jump: bool) -> PairResponse {
        self.move_sides(to, jump).into()
    }
}

fn released_step((frame, has_arrived): (Option<StageFrame>, bool)) -> (Option<Frame>, bool) {
    (frame.map(Into::into), has_arrived)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::PlaybackExt;
    use terrarium_model::playback::PlayerExt;
    use terrarium_model::scene::StageDetails;

    #[test]
    fn only_released_scenes_store_the_details_as_a_client() {
        let script = "#: cast p sent\nkafka-topics.sh --create --topic t\nproducer p --topic t\nrun 1s\n";
        let watched = Watch::start(Session::start(script, 1).unwrap());
        let mut live = Playback::start(watched.clone());
        let mut released = Playback::of(watched.clone());
        live.command("send p value=a").unwrap();
        live.frame();
        released.command("send p value=a").unwrap();
        released.frame();

        let details = live.player().details().expect("the cast asks for details");
        assert_eq!(details.sent.len(), 1);
        assert_eq!(StageDetails::of(live.player().scene()), None);
        assert_eq!(StageDetails::of(released.player().scene()), Some(details));

        // A released frame keeps a released scene up to date.
        let mut watch = watched.0;
        let mut scene = watch.scene().clone();
        watch.command("send p value=a", false).unwrap().1.unwrap().delta.apply(&mut scene);
        assert_eq!(StageDetails::of(&scene).unwrap().sent, details.sent);
        assert_eq!(&scene, watch.scene());
    }
}
