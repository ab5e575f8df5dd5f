//! One playhead over two pictures.

use super::lane::PairLane;
use super::pair::{Comparison, PairNews, PairWish};
use crate::base::{SimTime, TopicPartition};
use crate::playback::{Frame, Player, Speed};
use crate::presentation::{Hall, Subject};
use crate::scene::Scene;
use std::sync::Arc;

/// How long the whole comparison takes as a story, and how long it rests at each difference, in milliseconds.
const STORY_MS: f64 = 14_000.0;

const REST_MS: f64 = 1_200.0;

/// So much is asked for at once: milliseconds of the person's time, and at most microseconds of the world.
const AHEAD_MS: f64 = 400.0;

const MOST_US: f64 = 2e6;

/// How fast a comparison plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PairSpeed {
    /// Slowly enough to follow each message.
    Messages,
    /// A second takes a second.
    RealTime,
    /// Quickly, with a rest at each difference.
    Story,
}

/// See the module.
#[derive(Debug)]
pub struct PairPlayer {
    /// What there is to say of the two.
    pub comparison: Comparison,
    /// How fast it plays.
    pub speed: PairSpeed,
    players: Vec<Player>,
    /// The scene in which each ends.
    last: Vec<Scene>,
    now: f64,
    computed: f64,
    playing: bool,
    rests_ms: f64,
    /// One wish is out at a time. Of the moments that are wanted meanwhile, the last counts.
    asked: Option<PairWish>,
    wanted: Option<SimTime>,
}

impl PairPlayer {
    /// The player of a comparison that has opened; none for other news.
    pub fn new(news: PairNews) -> Option<Self> {
        let PairNews::Opened(comparison, sides, hop) = news else { return None };
        let (mut players, mut last) = (Vec::new(), Vec::new());
        for (scene, position, history) in sides {
            let mut player = Player::new(scene.clone(), position, hop);
            player.recall(Frame::default(), history);
            // A paused player would show frames as soon as it gets them.
            player.play();
            players.push(player);
            last.push(scene);
        }
        let (now, wanted) = (comparison.end.0 as f64, Some(comparison.start));
        let (comparison, speed) = (*comparison, PairSpeed::Story);
        Some(Self {
            comparison,
            speed,
            players,
            last,
            now,
            computed: now,
            playing: false,
            rests_ms: 0.0,
            asked: None,
            wanted,
        })
    }

    /// Takes what the pair has computed.
    pub fn hear(&mut self, news: PairNews) {
        let PairNews::Moved(to, sides) = news else { return };
        self.computed = to.0 as f64;
        for (player, (sought, frames, position)) in self.players.iter_mut().zip(sides) {
            sought.into_iter().for_each(|sought| player.jump(sought));
            player.receive(frames, position, None, true);
        }
        if let Some(PairWish::Seek(_)) = self.asked.take() {
            self.show(self.computed);
        }
    }

    /// Lets `ms` milliseconds of the person's time pass. Gives what to ask of the pair now.
    pub fn tick(&mut self, ms: f64) -> Option<PairWish> {
        let end = self.comparison.end.0 as f64;
        self.rests_ms -= ms;
        if self.playing && self.target().is_none() && self.rests_ms <= 0.0 {
            // A tab that slept does not leap.
            let mut to = (self.now + ms.min(100.0) * self.rate()).min(self.computed);
            let next = self.beside(true).0 as f64;
            if self.speed == PairSpeed::Story && next <= to {
                (to, self.rests_ms) = (next, REST_MS);
            }
            self.playing = to < end;
            self.show(to);
        }
        if self.asked.is_some() {
            return None;
        }
        let ahead = (AHEAD_MS * self.rate()).min(MOST_US);
        let needs_more = self.playing && self.computed < end.min(self.now + ahead);
        let more = needs_more.then(|| PairWish::Advance(SimTime((self.computed + ahead).ceil().min(end) as u64)));
        self.asked = self.wanted.take().map(PairWish::Seek).or(more);
        self.asked
    }

    fn show(&mut self, now: f64) {
        let rate = if self.playing { self.rate() } else { 0.0 };
        self.now = now;
        self.players.iter_mut().for_each(|player| player.follow(now, rate));
    }

    /// Microseconds of the world in a millisecond of the person's.
    fn rate(&self) -> f64 {
        match self.speed {
            PairSpeed::Messages => self.players[0].seconds_at(Speed::ONE) * 1e3,
            PairSpeed::RealTime => 1e3,
            PairSpeed::Story => self.comparison.span() / STORY_MS,
        }
    }

    /// The moment to which it is on its way.
    fn target(&self) -> Option<SimTime> {
        self.wanted.or(if let Some(PairWish::Seek(at)) = self.asked { Some(at) } else { None })
    }

    /// Goes to a moment, and pauses there.
    pub fn seek(&mut self, at: SimTime) {
        (self.playing, self.wanted) = (false, Some(at.clamp(self.comparison.from, self.comparison.end)));
    }

    /// Plays or pauses. At the end it plays from the beginning.
    pub fn toggle(&mut self) {
        let plays = !self.playing;
        if plays && self.now() >= self.comparison.end.0 as f64 {
            self.seek(self.comparison.from);
        }
        (self.playing, self.rests_ms) = (plays, 0.0);
        self.show(self.now);
    }

    /// The moment of the next difference, or of the one before; where there is none, the end or the beginning.
    pub fn beside(&self, next: bool) -> SimTime {
        let mut all = self.comparison.contrasts.iter().map(|row| row.at);
        match next {
            true => all.find(|at| at.0 as f64 > self.now()).unwrap_or(self.comparison.end),
            false => all.rfind(|at| (at.0 as f64) < self.now()).unwrap_or(self.comparison.from),
        }
    }

    /// The last difference that the playhead has reached.
    pub fn current(&self) -> Option<usize> {
        self.comparison.contrasts.iter().rposition(|row| row.at.0 as f64 <= self.now())
    }

    /// Where the playhead is, in microseconds.
    pub fn now(&self) -> f64 {
        self.target().map_or(self.now, |at| at.0 as f64)
    }

    /// Whether it plays.
    pub fn playing(&self) -> bool {
        self.playing
    }

    /// The pictures, left and right.
    pub fn players(&self) -> &[Player] {
        &self.players
    }

    /// The picture of one side, or `None` if the whole cluster is shown. Both sides get the same producers, and the same
    /// consumers of a topic. `still` leaves out the messages in flight.
    pub fn hall(&self, side: usize, still: bool) -> Option<Hall> {
        let subject = self.comparison.subject.as_ref()?;
        let draw = |player: &Player| {
            let flights = if still { &[] } else { player.flights() };
            Hall::new(subject, player.scene(), player.waits(), flights, player.now())
        };
        let player = &self.players[side];
        let mut hall = draw(player);
        match subject {
            Subject::Partition(tp) => {
                hall.show_stragglers(tp, player.scene(), player.now());
                if let Some(name) = self.producer(tp) {
                    hall.show_producer(name, player.scene());
                }
            }
            Subject::Topic(_) => hall.add_clients_of(&draw(&self.players[1 - side])),
            // Which consumers are in a group is part of the result.
            Subject::Group(_) => {}
        }
        Some(hall)
    }

    /// The producer that both sides show next to a partition.
    fn producer(&self, tp: &TopicPartition) -> Option<&Arc<str>> {
        // The final scenes come first, so that the choice doesn't change during playback.
        let scenes = self.last.iter().chain(self.players.iter().map(Player::scene));
        let best = scenes.flat_map(|scene| scene.producers.iter()).min_by_key(|(name, view)| {
            (view.topic != tp.topic, self.comparison.producer.as_ref() != Some(*name), view.acked == 0)
        });
        best.map(|(name, _)| name)
    }

    /// What can be shown of both, with its name.
    pub fn subjects(&self) -> Vec<(String, Subject)> {
        let mut all = Vec::new();
        for scene in &self.last {
            let partitions = scene.partitions.keys().filter(|tp| !crate::scene::is_system_topic(&tp.topic));
            let partitions = partitions.map(|tp| (format!("Partition {tp}"), Subject::Partition(tp.clone())));
            let topics = scene.topics.keys().filter(|name| !crate::scene::is_system_topic(name));
            let topics = topics.map(|name| (format!("Topic {name}"), Subject::Topic(name.clone())));
            let groups = scene.groups.keys().map(|id| (format!("Group {id}"), Subject::Group(id.clone())));
            let more: Vec<_> = topics.chain(groups).chain(partitions).filter(|it| !all.contains(it)).collect();
            all.extend(more);
        }
        all
    }

    /// The lane of a side for a timeline of `width` pixels.
    pub fn lane(&self, side: usize, width: f64) -> PairLane {
        let it = &self.comparison;
        it.lane(self.players[side].chronicle(), (&self.last[side], it.sides[side].end), it.subject.as_ref(), width)
    }
}
