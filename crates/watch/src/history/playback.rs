//! Runs a session and its player on one thread, for benchmarks and tests.
//!
//! It does what the page and its worker do together, but without a browser and with a worker that never falls behind.

use super::watch::Watch;
use crate::base::SimTime;
use crate::history::WatchExt;
use crate::script::{Breakpoints, Error, TypedLine};
use terrarium_model::playback::{Goal, Player, PlayerExt};
use terrarium_model::scene::Scene;
use terrarium_model::timeline::TimelineDelta;

/// The time between two display frames, in milliseconds.
const FRAME_MS: f64 = 1_000.0 / 60.0;

/// A watched session and the player that shows it.
#[derive(Clone, Debug)]
pub struct Playback {
    watch: Watch,
    player: Player,
}

impl Playback {
    /// Starts playing from a watched session's current moment, which `scene` shows.
    pub(crate) fn with_scene(scene: Scene, (watch, history): (Watch, TimelineDelta)) -> Self {
        let hop = watch.session().world().spec().network.typical_hop();
        let mut player = Player::new(scene, watch.position(), hop);
        player.load_past(watch.recent_frame(), history);
        player.set_tour(watch.tour().cloned());
        player.play();
        Self { watch, player }
    }

    pub fn player(&self) -> &Player {
        &self.player
    }

    pub fn player_mut(&mut self) -> &mut Player {
        &mut self.player
    }

    /// Plays one display frame.
    pub fn frame(&mut self) {
        let Some(to) = self.player.tick(FRAME_MS) else { return };
        self.watch.start_batch();
        let (mut frames, mut arrived) = (Vec::new(), false);
        while !arrived {
            let (frame, has_arrived) = self.watch.play(to, &mut Breakpoints::default());
            frames.extend(frame);
            arrived = has_arrived;
        }
        self.player.receive_frames(frames, self.watch.position(), self.watch.tip(), true);
    }

    /// Seeks to a time in history.
    pub fn go_to(&mut self, at: SimTime) {
        self.seek(Goal::Time(at));
    }

    fn seek(&mut self, goal: Goal) {
        self.player.hold();
        self.watch.seek(goal);
        while self.watch.is_seeking() {
            if let Some(seek_result) = self.watch.poll_seek(1_000) {
                self.player.finish_seek(seek_result);
            }
        }
    }

    /// Runs a user command during playback.
    ///
    /// # Errors
    /// Fails if the command is rejected.
    pub fn command(&mut self, line: &str) -> Result<(), Error> {
        self.seek(Goal::Unseen(SimTime(self.player.now() as u64)));
        let (_, frame, _) = self.watch.run_typed(&TypedLine::parse(line)?, false)?;
        self.player.receive_frames(frame.into_iter().collect(), self.watch.position(), self.watch.tip(), true);
        Ok(())
    }

    /// Plays until `is_done` returns `true`, for at most `max_seconds` seconds. Returns the number of seconds played.
    pub fn seconds_until(&mut self, max_seconds: f64, is_done: impl Fn(&Player) -> bool) -> f64 {
        let start_ms = self.player.played_ms();
        while !is_done(&self.player) && self.player.played_ms() < start_ms + max_seconds * 1e3 {
            self.frame();
        }
        (self.player.played_ms() - start_ms) / 1e3
    }
}

/// The methods of [`Playback`] that other crates need, but that aren't released.
pub trait PlaybackExt {
    /// Starts playing from a watched session's current moment, such as the end of a lesson's run.
    fn start(watched: (Watch, TimelineDelta)) -> Self;

    fn world(&self) -> &crate::sim::World;
}

impl PlaybackExt for Playback {
    fn start(watched: (Watch, TimelineDelta)) -> Self {
        Self::with_scene(watched.0.stage_scene().clone(), watched)
    }

    fn world(&self) -> &crate::sim::World {
        self.watch.session().world()
    }
}
