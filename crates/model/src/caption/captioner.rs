//! Paces captions during playback, so that each one stays up long enough to read and nothing flickers.

use super::events::most_important_marks;
use super::{Caption, CaptionContext, CaptionWeight, caption_with_subject};
use crate::base::reports::{EpisodeSubject, Loss};
use crate::base::{EventId, SimTime};
use crate::playback::{Player, PlayerExt};
use crate::timeline::{Mark, MarkKind};

/// A notable event that has waited this many milliseconds to be shown is dropped.
const STALE_MS: f64 = 5_000.0;

/// A state or wait that is no more important than the current caption must last this many milliseconds to replace it.
const STEADY_MS: f64 = 600.0;

/// After a seek, events within this many microseconds before the new time still get a caption.
const SEEK_LOOKBACK_US: f64 = 50_000.0;

/// Pausing rewinds to the last event, by at most this many microseconds. A longer jump back is a seek.
const MAX_PAUSE_REWIND_US: f64 = 500_000.0;

/// That rewind happens within this many milliseconds of the pause. A later jump back is a seek.
const PAUSE_REWIND_WINDOW_MS: f64 = 1_500.0;

/// Decides which caption is shown, and when it changes.
#[derive(Clone, Debug, Default)]
pub struct Captioner {
    shown: Caption,
    /// The subject whose state it describes.
    pub(super) subject: Option<EpisodeSubject>,
    /// How long the caption has been shown, in milliseconds.
    shown_ms: f64,
    /// The marks behind the current caption, and how many records were lost when it was written.
    source: (Vec<Mark>, u64),
    /// The headline that would replace it if nothing new happens, and how long that has been the case.
    next: (String, f64),
    /// The marks that haven't been captioned yet.
    pending_marks: Vec<Mark>,
    /// How long those marks have waited, in milliseconds.
    waited_ms: f64,
    /// The playhead's time at the last update.
    now: f64,
    was_playing: bool,
    /// Whether the user did something while paused that hasn't been captioned yet.
    has_user_action: bool,
    /// How long playback has been paused, in milliseconds.
    paused_ms: f64,
    /// The latest time that had any marks, and the marks already seen at that time.
    last_seen: (SimTime, Vec<(EventId, MarkKind)>),
}

impl Captioner {
    /// Returns the current caption.
    pub fn caption(&self) -> &Caption {
        &self.shown
    }

    /// Returns the event that the current caption reports. If there are several, it prefers the one about its subject.
    pub(super) fn reported_event(&self, player: &Player) -> Option<EventId> {
        let marks = most_important_marks(player.scene(), &self.source.0);
        marks.iter().rfind(|mark| mark.about == self.shown.about).or(marks.last()).map(|mark| mark.id)
    }

    /// Returns `true` if the caption won't change while playback is paused.
    pub fn is_settled(&self) -> bool {
        self.next.0.is_empty()
    }

    /// Advances by `ms` milliseconds of real time and checks the player. Returns `true` if the caption changed.
    pub fn turn(&mut self, ms: f64, player: &Player) -> bool {
        self.shown_ms += ms;
        self.waited_ms += ms;
        self.paused_ms = if player.playing() { 0.0 } else { self.paused_ms + ms };
        if self.waited_ms >= STALE_MS {
            self.pending_marks.clear();
        }
        let last_seen = self.last_seen.clone();
        let has_jumped = self.collect_marks(player);
        self.has_user_action = !player.playing() && (self.has_user_action || self.last_seen != last_seen);
        if !has_jumped && self.update_loss(player) {
            return true;
        }
        if !player.playing() && !has_jumped && !self.has_user_action && self.shown.weight >= CaptionWeight::News {
            // Keep showing an event's caption while playback is paused.
            self.next.0.clear();
            return false;
        }
        let (next, subject) = caption_of(player, &self.pending_marks);
        let is_read = self.shown_ms >= self.shown.reading_ms();
        let explains_less = next.detail.is_empty() && next.weight <= self.shown.weight;
        if next.headline == self.shown.headline && (explains_less || next.detail == self.shown.detail) {
            // The current caption still applies. While playing, a wait can't interrupt it until it has been read.
            let is_protected = player.playing() && !is_read && self.shown.weight >= CaptionWeight::Wait;
            self.shown.wait = next.wait;
            self.shown.weight = if is_protected { next.weight.max(CaptionWeight::Wait) } else { next.weight };
            self.subject = subject;
            self.pending_marks.clear();
            self.next.0.clear();
            return false;
        }
        if self.next.0 != next.headline {
            self.next = (next.headline.clone(), 0.0);
        }
        self.next.1 += ms;
        // An event waits until the previous one has been read, but it replaces a less important caption immediately.
        let is_more_important = next.weight > self.shown.weight && next.weight >= CaptionWeight::Wait;
        let is_due = is_read && (next.weight >= CaptionWeight::News || self.next.1 >= STEADY_MS);
        if !has_jumped && !is_more_important && !is_due && !self.shown.headline.is_empty() {
            return false;
        }
        self.shown = next;
        self.subject = subject;
        self.shown_ms = 0.0;
        self.has_user_action = false;
        self.next.0.clear();
        self.source = (std::mem::take(&mut self.pending_marks), Loss::total(&player.scene().losses));
        true
    }

    /// Rewrites a caption about a loss when the count changes, even while it's being read. Returns `true` if it did.
    fn update_loss(&mut self, player: &Player) -> bool {
        let lost = Loss::total(&player.scene().losses);
        if self.shown.weight != CaptionWeight::Loss || std::mem::replace(&mut self.source.1, lost) == lost {
            return false;
        }
        let (updated, _) = caption_of(player, &self.source.0);
        let differs = updated.weight == CaptionWeight::Loss && updated != self.shown;
        if differs {
            self.shown = updated;
        }
        differs
    }

    /// Collects the marks since the last turn. Returns `true` if the user jumped to another time.
    fn collect_marks(&mut self, player: &Player) -> bool {
        let (now, is_playing) = (player.now(), player.playing());
        let is_back = now < self.now - MAX_PAUSE_REWIND_US || now < self.now && self.paused_ms > PAUSE_REWIND_WINDOW_MS;
        let has_jumped = is_back || !is_playing && !self.was_playing && now > self.now;
        if has_jumped {
            self.pending_marks.clear();
            self.last_seen = (SimTime((now - SEEK_LOOKBACK_US).max(0.0) as u64), Vec::new());
        }
        let marks = player.timeline().marks();
        let past = &marks[..marks.partition_point(|mark| mark.at.0 as f64 <= now)];
        let (last, seen) = &self.last_seen;
        let is_new = |mark: &&Mark| mark.at > *last || !seen.contains(&(mark.id, mark.kind));
        let fresh: Vec<Mark> = past.iter().rev().take_while(|mark| mark.at >= *last).filter(is_new).cloned().collect();
        if let Some(at) = fresh.iter().map(|mark| mark.at).max() {
            let known = if at == *last { seen.clone() } else { Vec::new() };
            let new = fresh.iter().filter(|mark| mark.at == at).map(|mark| (mark.id, mark.kind));
            self.last_seen = (at, known.into_iter().chain(new).collect());
            // Events from before the page was opened get no caption.
            if self.now > 0.0 {
                self.pending_marks.extend(fresh.into_iter().rev());
                self.waited_ms = 0.0;
            }
        }
        self.now = now;
        self.was_playing = is_playing;
        has_jumped
    }
}

/// Returns the caption for the player's current time, given the recent marks.
fn caption_of(player: &Player, notable_events: &[Mark]) -> (Caption, Option<EpisodeSubject>) {
    let at = SimTime(player.now() as u64);
    caption_with_subject(&CaptionContext {
        scene: player.scene(),
        situation: player.situation(),
        at,
        timeline: player.timeline(),
        waits: player.waits(),
        notable_events,
    })
}
