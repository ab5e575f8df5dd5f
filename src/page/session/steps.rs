//! Moving through a tour, and stopping playback at a chosen moment.

use super::Session;
use crate::base::SimTime;
use std::cell::Cell;
use terrarium_model::playback::{Goal, Player};
use terrarium_model::tour::Tour;

/// Where playback is going to stop.
#[derive(Default)]
pub(super) struct Stepping {
    /// The key frame that playback is heading for.
    target_key: Cell<Option<SimTime>>,
    /// Set if playback starts when the current seek finishes, with the key frame to stop at.
    after_seek: Cell<Option<Option<SimTime>>>,
    /// Whether playback ran straight through to the end of a lesson's run, and is still there.
    ran_through: Cell<bool>,
    /// Whether playing straight through stops at the tour's last key frame.
    pub(super) stops_at_last_step: Cell<bool>,
}

impl Stepping {
    /// Drops every plan.
    pub(super) fn clear(&self) {
        self.target_key.take();
        self.after_seek.take();
        self.ran_through.take();
    }
}

impl Session {
    fn with_tour<T>(&self, read: impl FnOnce(&Tour) -> T) -> Option<T> {
        let is_available = self.lesson_state.as_ref().is_none_or(|state| state.shows_run());
        self.with_player(|player| player.tour().filter(|tour| is_available && !tour.steps.is_empty()).map(read))?
    }

    /// The tour that the user can step through. A lesson has none before the prediction or during its task.
    pub(crate) fn tour(&self) -> Option<Tour> {
        self.with_tour(Tour::clone)
    }

    /// Whether [`Self::tour`] has one.
    pub(crate) fn has_tour(&self) -> bool {
        self.with_tour(|_| ()).is_some()
    }

    /// Whether there is a tour, and the playhead is inside it.
    pub(crate) fn is_in_tour(&self) -> bool {
        self.with_tour(|tour| is_within_tour(tour, self.playhead())) == Some(true)
    }

    /// The index of the step whose caption applies. A lesson stays on its last step until the end of its run.
    pub(crate) fn current_step(&self) -> Option<usize> {
        let now = self.with_player(Player::now)?;
        self.with_tour(|tour| tour.step_at(now).filter(|_| self.is_for_lessons() || is_within_tour(tour, now)))?
    }

    /// Plays to the next key frame, or jumps there if playback is already heading for it or the user prefers reduced
    /// motion. Returns `false` if there is no next step.
    pub(crate) fn next_step(&self, reduced_motion: bool) -> bool {
        let now = self.playhead();
        let Some((start, Some(key))) = self.with_tour(|tour| (tour.start, tour.next_key(now))) else { return false };
        if reduced_motion || self.stepping.target_key.get().or(self.stepping.after_seek.get().flatten()) == Some(key) {
            self.seek(Goal::Time(key));
        } else if now < start.0 as f64 {
            self.play_steps(start, key);
        } else if self.is_seeking() {
            self.stepping.after_seek.set(Some(Some(key)));
        } else {
            self.play_until(Some(key));
        }
        true
    }

    /// Jumps to the previous key frame, or to the tour's start. Returns `false` if there is nothing to go back to.
    pub(crate) fn previous_step(&self) -> bool {
        let now = self.playhead();
        let key = self.with_tour(|tour| tour.previous_key(now)).filter(|key| (key.0 as f64) < now);
        key.inspect(|key| self.seek(Goal::Time(*key))).is_some()
    }

    /// Jumps to `from`, and plays until the key frame `to`.
    pub(crate) fn play_steps(&self, from: SimTime, to: SimTime) {
        self.seek(Goal::Time(from));
        self.stepping.after_seek.set(Some(Some(to)));
    }

    /// Jumps to `from`, and plays straight through.
    pub(crate) fn play_from(&self, from: SimTime) {
        self.seek(Goal::Time(from));
        self.stepping.after_seek.set(Some(None));
    }

    /// Plays straight through. At the end of a lesson's setup or run, this starts it over.
    pub(crate) fn resume(&self) {
        match self.playable_range() {
            Some((from, to)) if self.playhead() >= to.0 as f64 => self.play_from(from),
            _ if self.is_seeking() => self.stepping.after_seek.set(Some(None)),
            _ => self.set_playing(true),
        }
    }

    /// Makes the session that is opening stop at its last step.
    pub(crate) fn stop_at_last_step(&self) {
        self.stepping.stops_at_last_step.set(true);
    }

    fn play_until(&self, key: Option<SimTime>) {
        self.set_playing(true);
        self.set_stop(key);
    }

    /// Makes playback stop at a key frame. Without one, it stops only where a lesson or an outage requires it.
    pub(super) fn set_stop(&self, key: Option<SimTime>) {
        self.stepping.clear();
        self.stepping.target_key.set(key);
        let last = self.with_tour(|tour| tour.steps[tour.steps.len() - 1].key);
        let last = last.filter(|key| self.stepping.stops_at_last_step.get() && self.playhead() < key.0 as f64);
        let stop = key.or(self.playable_range().map(|(_, to)| to)).or(last);
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.stop_at(stop);
        }
    }

    pub(super) fn on_seek_finished(&self) {
        if let Some(key) = self.stepping.after_seek.take() {
            self.play_until(key);
        }
    }

    /// Pauses if playback has reached its stop, so that the player never claims to be playing while time is stopped.
    pub(super) fn pause_at_stop(&self) {
        if self.with_player(|player| player.playing() && player.has_stopped()) == Some(true) {
            let ran_through = self.stepping.target_key.get().is_none();
            self.set_playing(false);
            self.stepping.ran_through.set(ran_through);
        }
    }

    /// Whether playback ran straight through to the end of a lesson's setup or run.
    pub(crate) fn ran_through(&self) -> bool {
        self.stepping.ran_through.get()
    }
}

/// Whether a time in microseconds is within a tour.
pub(crate) fn is_within_tour(tour: &Tour, now: f64) -> bool {
    (tour.start.0..=tour.end().0).contains(&(now as u64))
}
