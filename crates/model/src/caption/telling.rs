//! Telling the caption as the picture runs: each sentence stays long enough to be read, and nothing flickers.

use super::{Caption, CaptionWeight, Now, caption};
use crate::base::reports::Loss;
use crate::base::{EventId, SimTime};
use crate::playback::Player;
use crate::timeline::{Mark, MarkKind};

/// News that could not be told for so long is none any more, in milliseconds.
const STALE_MS: f64 = 5_000.0;

/// What lasts for less is not told when it matters no more than what is, in milliseconds.
const STEADY_MS: f64 = 600.0;

/// When somebody goes to another moment, what happened so shortly before it is news, in microseconds.
const JUST_NOW: f64 = 50_000.0;

/// A pause goes back to the last event, at most so far, in microseconds.
const FAR: f64 = 500_000.0;

/// And at most so long after it began, in milliseconds. Later somebody has gone there.
const PAUSES_MS: f64 = 1_500.0;

/// See the module.
#[derive(Clone, Debug, Default)]
pub struct Captioner {
    shown: Caption,
    /// For how long it has been shown, in milliseconds.
    for_ms: f64,
    /// The marks behind the current caption, and how many records were lost when it was written.
    source: (Vec<Mark>, u64),
    /// What would be told instead, if nothing new comes, and for how long.
    next: (String, f64),
    /// What has happened and is not told yet, and for how long it has waited.
    news: Vec<Mark>,
    waited_ms: f64,
    /// The picture's moment at the last turn, and whether it ran.
    now: f64,
    played: bool,
    /// Whether somebody has done something since it stands that is not told yet.
    touched: bool,
    /// For how long it has stood, in milliseconds.
    paused_ms: f64,
    /// The marks that were heard of at the last moment that had any.
    heard: (SimTime, Vec<(EventId, MarkKind)>),
}

impl Captioner {
    /// What is told now.
    pub fn caption(&self) -> &Caption {
        &self.shown
    }

    /// Whether nothing else will be told as long as the picture stands.
    pub fn is_settled(&self) -> bool {
        self.next.0.is_empty()
    }

    /// Lets `ms` milliseconds of the person's time pass, and looks at the picture. Whether something else is told now.
    pub fn turn(&mut self, ms: f64, player: &Player) -> bool {
        self.for_ms += ms;
        self.waited_ms += ms;
        self.paused_ms = if player.playing() { 0.0 } else { self.paused_ms + ms };
        if self.waited_ms >= STALE_MS {
            self.news.clear();
        }
        let heard = self.heard.clone();
        let is_elsewhere = self.hear(player);
        self.touched = !player.playing() && (self.touched || self.heard != heard);
        if !is_elsewhere && self.update_loss(player) {
            return true;
        }
        if !player.playing() && !is_elsewhere && !self.touched && self.shown.weight >= CaptionWeight::News {
            // A picture that stands keeps its caption.
            self.next.0.clear();
            return false;
        }
        let next = caption_of(player, &self.news);
        let explains_less = next.detail.is_empty() && next.weight <= self.shown.weight;
        if next.headline == self.shown.headline && (explains_less || next.detail == self.shown.detail) {
            // What it tells of goes on.
            (self.shown.wait, self.shown.weight) = (next.wait, next.weight);
            self.news.clear();
            self.next.0.clear();
            return false;
        }
        if self.next.0 != next.headline {
            self.next = (next.headline.clone(), 0.0);
        }
        self.next.1 += ms;
        // News wait for each other; everything else makes room for them.
        let is_graver = next.weight > self.shown.weight && next.weight >= CaptionWeight::Wait;
        let is_read = self.for_ms >= self.shown.reading_ms();
        let is_due = is_read && (next.weight >= CaptionWeight::News || self.next.1 >= STEADY_MS);
        if !is_elsewhere && !is_graver && !is_due && !self.shown.headline.is_empty() {
            return false;
        }
        (self.shown, self.for_ms, self.touched) = (next, 0.0, false);
        self.next.0.clear();
        self.source = (std::mem::take(&mut self.news), Loss::total(&player.scene().losses));
        true
    }

    /// Rewrites a caption about a loss when the count changes, even while it's being read. Returns `true` if it did.
    fn update_loss(&mut self, player: &Player) -> bool {
        let lost = Loss::total(&player.scene().losses);
        if self.shown.weight != CaptionWeight::Loss || std::mem::replace(&mut self.source.1, lost) == lost {
            return false;
        }
        let updated = caption_of(player, &self.source.0);
        let differs = updated.weight == CaptionWeight::Loss && updated != self.shown;
        if differs {
            self.shown = updated;
        }
        differs
    }

    /// Takes in what happened since the last turn. Whether somebody has gone to another moment.
    fn hear(&mut self, player: &Player) -> bool {
        let (now, plays) = (player.now(), player.playing());
        let is_back = now < self.now - FAR || now < self.now && self.paused_ms > PAUSES_MS;
        let is_elsewhere = is_back || !plays && !self.played && now > self.now;
        if is_elsewhere {
            self.news.clear();
            self.heard = (SimTime((now - JUST_NOW).max(0.0) as u64), Vec::new());
        }
        let marks = player.chronicle().marks();
        let past = &marks[..marks.partition_point(|mark| mark.at.0 as f64 <= now)];
        let (last, heard) = &self.heard;
        let is_new = |mark: &&Mark| mark.at > *last || !heard.contains(&(mark.id, mark.kind));
        let fresh: Vec<Mark> = past.iter().rev().take_while(|mark| mark.at >= *last).filter(is_new).cloned().collect();
        if let Some(at) = fresh.iter().map(|mark| mark.at).max() {
            let known = if at == *last { heard.clone() } else { Vec::new() };
            let new = fresh.iter().filter(|mark| mark.at == at).map(|mark| (mark.id, mark.kind));
            self.heard = (at, known.into_iter().chain(new).collect());
            // What happened before the page was opened is no news.
            if self.now > 0.0 {
                self.news.extend(fresh.into_iter().rev());
                self.waited_ms = 0.0;
            }
        }
        (self.now, self.played) = (now, plays);
        is_elsewhere
    }
}

/// The caption for the player's current moment, given what has just happened.
fn caption_of(player: &Player, news: &[Mark]) -> Caption {
    let at = SimTime(player.now() as u64);
    caption(&Now { scene: player.scene(), at, chronicle: player.chronicle(), waits: player.waits(), news })
}
