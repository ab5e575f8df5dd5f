//! Plays two histories with one playhead.

use super::lane::PairLane;
use super::pair::{Comparison, PairRequest, PairResponse};
use crate::base::{SimTime, TopicPartition};
use crate::playback::{Player, PlayerExt, Speed};
use crate::presentation::Subject;
use crate::scene::Scene;
use std::sync::Arc;

/// At `Story` speed, the length of the whole comparison, in milliseconds.
const STORY_MS: f64 = 14_000.0;

/// At `Story` speed, the length of the pause at each difference, in milliseconds.
const PAUSE_MS: f64 = 1_200.0;

/// How far ahead to simulate per request, in milliseconds of real time.
const AHEAD_MS: f64 = 400.0;

/// The most simulated time that one request covers, in microseconds.
const MAX_AHEAD_US: f64 = 2e6;

/// A comparison's playback speed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PairSpeed {
    /// Slow enough to follow each message.
    Messages,
    RealTime,
    /// Fast, with a pause at each difference.
    Story,
}

#[derive(Debug)]
pub struct PairPlayer {
    pub comparison: Comparison,
    pub speed: PairSpeed,
    players: Vec<Player>,
    final_scenes: Vec<Scene>,
    now: f64,
    computed: f64,
    playing: bool,
    pause_left_ms: f64,
    /// Only one request is in flight at a time.
    in_flight: Option<PairRequest>,
    /// The last seek that was made while a request was in flight.
    queued_seek: Option<SimTime>,
}

impl PairPlayer {
    /// Advances by `ms` milliseconds of real time. Returns the next request for the worker, if any.
    pub fn tick(&mut self, ms: f64) -> Option<PairRequest> {
        let end = self.comparison.end.0 as f64;
        self.pause_left_ms -= ms;
        if self.playing && self.seek_target().is_none() && self.pause_left_ms <= 0.0 {
            // Cap the step, so that playback doesn't jump after the browser tab was suspended.
            let mut to = (self.now + ms.min(100.0) * self.rate()).min(self.computed);
            let next = self.adjacent_difference(true).0 as f64;
            if self.speed == PairSpeed::Story && next <= to {
                to = next;
                self.pause_left_ms = PAUSE_MS;
            }
            self.playing = to < end;
            self.show(to);
        }
        if self.in_flight.is_some() {
            return None;
        }
        let ahead = (AHEAD_MS * self.rate()).min(MAX_AHEAD_US);
        let needs_more = self.playing && self.computed < end.min(self.now + ahead);
        let more = needs_more.then(|| PairRequest::Advance(SimTime((self.computed + ahead).ceil().min(end) as u64)));
        self.in_flight = self.queued_seek.take().map(PairRequest::Seek).or(more);
        self.in_flight
    }

    fn show(&mut self, now: f64) {
        let rate = if self.playing { self.rate() } else { 0.0 };
        self.now = now;
        for player in self.players.iter_mut() {
            player.follow(now, rate);
        }
    }

    /// Returns the simulated microseconds per real millisecond.
    fn rate(&self) -> f64 {
        match self.speed {
            PairSpeed::Messages => self.players[0].seconds_at(Speed::ONE) * 1e3,
            PairSpeed::RealTime => 1e3,
            PairSpeed::Story => self.comparison.span() / STORY_MS,
        }
    }

    /// Returns the target of the pending seek, if any.
    fn seek_target(&self) -> Option<SimTime> {
        self.queued_seek.or(if let Some(PairRequest::Seek(at)) = self.in_flight { Some(at) } else { None })
    }

    /// Seeks to `at` and pauses.
    pub fn seek(&mut self, at: SimTime) {
        self.playing = false;
        self.queued_seek = Some(at.clamp(self.comparison.from, self.comparison.end));
    }

    /// Plays or pauses. At the end, it restarts from the beginning.
    pub fn toggle(&mut self) {
        let should_play = !self.playing;
        if should_play && self.now() >= self.comparison.end.0 as f64 {
            self.seek(self.comparison.from);
        }
        self.playing = should_play;
        self.pause_left_ms = 0.0;
        self.show(self.now);
    }

    /// Returns the time of the next or previous difference. If there is none, returns the end or the start.
    pub fn adjacent_difference(&self, next: bool) -> SimTime {
        let mut times = self.comparison.contrasts.iter().map(|row| row.at);
        match next {
            true => times.find(|at| at.0 as f64 > self.now()).unwrap_or(self.comparison.end),
            false => times.rfind(|at| (at.0 as f64) < self.now()).unwrap_or(self.comparison.from),
        }
    }

    /// Returns the index of the last difference that the playhead has reached.
    pub fn current(&self) -> Option<usize> {
        self.comparison.contrasts.iter().rposition(|row| row.at.0 as f64 <= self.now())
    }

    /// Returns the playhead's time in microseconds.
    pub fn now(&self) -> f64 {
        self.seek_target().map_or(self.now, |at| at.0 as f64)
    }

    pub fn playing(&self) -> bool {
        self.playing
    }

    /// Returns the left and right players.
    pub fn players(&self) -> &[Player] {
        &self.players
    }

    /// Returns the subjects that can be shown, with their labels.
    pub fn subjects(&self) -> Vec<(String, Subject)> {
        let mut subjects = Vec::new();
        for scene in &self.final_scenes {
            let partitions = scene.partitions.keys().filter(|tp| !crate::scene::is_system_topic(&tp.topic));
            let partitions = partitions.map(|tp| (format!("Partition {tp}"), Subject::Partition(tp.clone())));
            let topics = scene.topics.keys().filter(|name| !crate::scene::is_system_topic(name));
            let topics = topics.map(|name| (format!("Topic {name}"), Subject::Topic(name.clone())));
            let groups = scene.groups.keys().map(|id| (format!("Group {id}"), Subject::Group(id.clone())));
            let more: Vec<_> = topics.chain(groups).chain(partitions).filter(|it| !subjects.contains(it)).collect();
            subjects.extend(more);
        }
        subjects
    }

    /// Lays out one side's lane for a timeline that is `width` pixels wide.
    pub fn lane(&self, side: usize, width: f64) -> PairLane {
        let comparison = &self.comparison;
        comparison.lane(
            self.players[side].timeline(),
            (&self.final_scenes[side], comparison.sides[side].end),
            comparison.subject.as_ref(),
            width,
        )
    }
}

/// The methods of [`PairPlayer`] that other crates need, but that aren't released.
pub trait PairPlayerExt: Sized {
    /// Creates a player from `PairResponse::Opened`. Returns `None` for any other variant.
    fn open(response: PairResponse) -> Option<Self>;

    /// Applies a response from the worker.
    fn apply(&mut self, response: PairResponse);
}

impl PairPlayerExt for PairPlayer {
    fn open(response: PairResponse) -> Option<Self> {
        let PairResponse::Opened(comparison, sides, latency) = response else { return None };
        let (mut players, mut last) = (Vec::new(), Vec::new());
        for (scene, frame, history) in sides {
            let mut player = Player::new(scene.clone(), frame.base.position, latency);
            player.load_past(frame, history);
            // A paused player would show frames as soon as it got them.
            player.play();
            players.push(player);
            last.push(scene);
        }
        let (now, queued_seek) = (comparison.end.0 as f64, Some(comparison.start));
        let (comparison, speed) = (*comparison, PairSpeed::Story);
        Some(Self {
            comparison,
            speed,
            players,
            final_scenes: last,
            now,
            computed: now,
            playing: false,
            pause_left_ms: 0.0,
            in_flight: None,
            queued_seek,
        })
    }

    fn apply(&mut self, response: PairResponse) {
        let PairResponse::Moved(to, sides) = response else { return };
        self.computed = to.0 as f64;
        for (player, (seek_result, frames, position)) in self.players.iter_mut().zip(sides) {
            if let Some(seek_result) = seek_result {
                player.finish_seek(seek_result);
            }
            player.receive_frames(frames, position, None, true);
        }
        if let Some(PairRequest::Seek(_)) = self.in_flight.take() {
            self.show(self.computed);
        }
    }
}

/// Returns the producer that both sides show next to a partition.
pub fn shared_producer<'a>(pair: &'a PairPlayer, tp: &TopicPartition) -> Option<&'a Arc<str>> {
    // The final scenes come first, so that the choice doesn't change during playback.
    let scenes = pair.final_scenes.iter().chain(pair.players.iter().map(Player::scene));
    let best = scenes.flat_map(|scene| scene.producers.iter()).min_by_key(|(name, view)| {
        (view.topic != tp.topic, pair.comparison.producer.as_ref() != Some(*name), view.acked == 0)
    });
    best.map(|(name, _)| name)
}
