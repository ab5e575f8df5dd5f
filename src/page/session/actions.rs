//! Playback actions, shared by buttons and keyboard shortcuts: playing, stepping, and seeking.

use super::Session;
use crate::base::SimTime;
use terrarium_model::playback::{Goal, Player, Speed};

/// A playback action.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum PlaybackAction {
    /// Play or pause.
    Toggle,
    /// Step forward one event.
    Step,
    /// Step back one event.
    StepBack,
    /// Go to the next (`true`) or previous notable event.
    Mark(bool),
    /// Go to the next step of the tour, or the previous one. After the tour, or without one, go from event to event.
    Slide(bool),
    /// Go back to the start of the presentation.
    Rewind,
    Seek(SimTime),
    /// Open the branch with this ID.
    Branch(u32),
    Undo,
    Redo,
    /// Toggle auto-tempo.
    AutoTempo,
    Speed(Speed),
    /// Switch to the next faster (`true`) or slower speed.
    Faster(bool),
}

impl PlaybackAction {
    /// Performs the action. `reduced_motion` is whether the user prefers reduced motion.
    pub(crate) fn perform(self, session: &Session, reduced_motion: bool) {
        match self {
            Self::Toggle if session.is_playing() => session.set_playing(false),
            Self::Toggle => session.resume(),
            Self::Step => session.step(),
            Self::StepBack => session.step_back(),
            Self::Mark(next) => session.seek_mark(next),
            Self::Slide(next) => step_slide(session, next, reduced_motion),
            Self::Rewind => session.seek(Goal::Time(
                session
                    .tour()
                    .map(|tour| tour.start)
                    .or_else(|| session.with_player(presentation_start))
                    .unwrap_or_default(),
            )),
            Self::Seek(at) => session.seek(Goal::Time(at)),
            Self::Branch(id) => session.seek(Goal::Branch(id)),
            Self::Undo => session.undo(),
            Self::Redo => session.seek(Goal::Redo),
            Self::AutoTempo => session.set_auto_tempo(!session.with_player(Player::auto_tempo).unwrap_or(true)),
            Self::Speed(speed) => session.set_speed(speed),
            Self::Faster(faster) => {
                let speed = session.speed();
                session.set_speed(if faster { speed.faster() } else { speed.slower() });
            }
        }
    }
}

/// Returns where a presentation starts: after the script's setup, and before anything has been changed.
fn presentation_start(player: &Player) -> SimTime {
    let (ready, stops) = (player.timeline().ready(), player.timeline().stops());
    if stops.first() == Some(&ready) { SimTime(ready.0.saturating_sub(1)) } else { ready }
}

fn step_slide(session: &Session, next: bool, reduced_motion: bool) {
    if let Some(tour) = session.tour() {
        let now = session.playhead();
        let is_between = |at: &SimTime| *at > tour.end() && (at.0 as f64) < now.floor();
        let is_past_tour = !session.is_for_lessons()
            && session.with_player(|player| player.timeline().stops().iter().any(is_between)) == Some(true);
        let is_done = if next { session.next_step(reduced_motion) } else { !is_past_tour && session.previous_step() };
        if is_done || session.is_for_lessons() || !next && !is_past_tour {
            return;
        }
    }
    let target = |player: &Player| {
        let (now, stops) = (player.now(), player.timeline().stops());
        let mut earlier = stops.iter().rev().filter(|at| (at.0 as f64) < now.floor());
        match next {
            true => stops.iter().find(|at| at.0 as f64 > now).copied(),
            false => Some(earlier.next().copied().unwrap_or_else(|| presentation_start(player))),
        }
    };
    match session.with_player(target).flatten() {
        Some(at) => session.seek(Goal::Time(at)),
        None if session.is_playing() => session.set_playing(false),
        None => {}
    }
}
