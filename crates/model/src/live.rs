//! The live view of a running gateway: the updates that the gateway sends, and the page's recording of them.
//!
//! The gateway samples its cluster a few times per second. Each [`Update`] changes the previous one's scene, except for a
//! keyframe, which starts over from an empty scene. A recording can therefore drop everything before any keyframe.

use crate::base::reports::{OperatorMetrics, Situation};
use crate::base::{SimDuration, SimTime};
use crate::caption::{CaptionContext, CaptionWeight, caption};
use crate::link::decode;
use crate::scene::{self, Delta, Process, Scene};
use crate::stage::Selection;
use crate::timeline::{Line, TimelineLog};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::sync::Arc;

/// The limits of a recording. At ten updates per second, it covers half an hour, unless the cluster is large or busy.
const MAX_UPDATES: usize = 18_000;
const MAX_BYTES: usize = 32 << 20;

/// The number of lines that the event log and the terminal keep.
const MAX_LINES: usize = 200;

/// How far the clock may run ahead of the last update, in microseconds.
const MAX_LEAD: f64 = 1.2e6;

/// How far the clock may be ahead of an update when it arrives, in microseconds.
const MAX_DRIFT: f64 = 1e5;

const REPLAY_SPEED: f64 = 0.25;

/// How long before the trouble a replay starts, and how much it covers if there was no trouble.
const REPLAY_LEAD_IN: SimDuration = SimDuration::from_secs(1);
const DEFAULT_REPLAY_LENGTH: SimDuration = SimDuration::from_secs(10);

/// How long the caption names a member that is gone, after its group has rebalanced.
const DEPARTURE_CAPTION_DURATION: SimDuration = SimDuration::from_secs(3);

/// One sample of the cluster. `UpdateHeader` must match its first fields.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Update {
    pub at: SimTime,
    pub health: Health,
    /// Set in keyframes.
    pub keyframe: Option<Addresses>,
    pub delta: Delta,
    /// What is going wrong. It's set in keyframes, and whenever it changes.
    pub situation: Option<Situation>,
    /// New lines for the event log. A keyframe has all the recent ones.
    pub log: Vec<Line>,
    /// New lines for the terminal: commands are notable, output is routine, and errors are alarms.
    pub printed: Vec<Line>,
    /// The whole run's metrics. Only some updates have them.
    pub metrics: Option<OperatorMetrics>,
}

/// The start of an encoded [`Update`]: its time, its health, and whether it's a keyframe.
type UpdateHeader = (SimTime, Health, bool);

/// Where clients connect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// The value for `bootstrap.servers`.
    pub bootstrap: String,
    /// The name and URL of the schema registry and of each Connect worker.
    pub services: Vec<(String, String)>,
}

/// A cluster's most notable condition. A rebalance outranks `Degraded`, which can last much longer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Health {
    #[default]
    Fine,
    Rebalancing,
    /// A broker is down or a partition is under-replicated, but every partition has a running leader.
    Degraded,
    /// A partition has no running leader.
    Offline,
}

impl Health {
    /// `has_rebalanced` is whether a rebalance started since the last sample. It may already be over.
    pub fn of(scene: &Scene, has_rebalanced: bool) -> Self {
        let is_up = |broker: i32| scene.broker_process(broker) == Process::Running;
        if scene.partitions.values().any(|partition| !partition.leader.is_some_and(is_up)) {
            Self::Offline
        } else if has_rebalanced || scene.groups.values().any(|group| group.state.rebalances()) {
            Self::Rebalancing
        } else if !scene.brokers.keys().all(|id| is_up(*id))
            || scene.partitions.keys().any(|tp| scene.health(tp) != scene::Health::Whole)
        {
            Self::Degraded
        } else {
            Self::Fine
        }
    }
}

/// Appends lines to a log, and drops its oldest ones.
pub fn keep_recent(log: &mut Vec<Line>, lines: impl IntoIterator<Item = Line>) {
    log.extend(lines);
    log.drain(..log.len().saturating_sub(MAX_LINES));
}

/// An encoded [`Update`].
#[derive(Clone, Debug)]
pub struct Entry {
    pub at: SimTime,
    pub health: Health,
    is_keyframe: bool,
    pub bytes: Arc<[u8]>,
}

/// The most recent updates, numbered from 0. The oldest one is always a keyframe.
#[derive(Clone, Debug, Default)]
pub struct UpdateBuffer {
    entries: VecDeque<Entry>,
    first_number: u64,
    bytes: usize,
}

impl UpdateBuffer {
    /// Adds an encoded update, and drops old ones to stay within the limits. Ignores anything else.
    pub fn push(&mut self, bytes: Arc<[u8]>) {
        let Some((at, health, is_keyframe)) = decode::<UpdateHeader>(&bytes) else { return };
        self.bytes += bytes.len();
        self.entries.push_back(Entry { at, health, is_keyframe, bytes });
        while self.bytes > MAX_BYTES || self.entries.len() > MAX_UPDATES {
            let Some(next) = self.entries.iter().skip(1).position(|entry| entry.is_keyframe) else { return };
            self.bytes -= self.entries.drain(..=next).map(|entry| entry.bytes.len()).sum::<usize>();
            self.first_number += next as u64 + 1;
        }
    }

    /// Returns the number of the oldest update.
    pub fn first_number(&self) -> u64 {
        self.first_number
    }

    pub fn get(&self, number: u64) -> Option<&Entry> {
        self.entries.get(usize::try_from(number.checked_sub(self.first_number)?).ok()?)
    }
}

/// The cluster at one moment.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LiveState {
    pub scene: Scene,
    pub situation: Situation,
    /// The event log's recent lines, oldest first.
    pub log: Vec<Line>,
    /// The time in microseconds.
    pub now: f64,
    departure: Option<Departure>,
}

/// The last member that a group lost.
#[derive(Clone, Debug, PartialEq)]
struct Departure {
    group: Arc<str>,
    client: Arc<str>,
    has_expired: bool,
    /// When the group was last seen rebalancing because of it.
    at: SimTime,
}

impl LiveState {
    /// Returns the headline and the detail of a caption about the trouble at `at`, if there is any.
    pub fn problem_caption(&self, at: SimTime) -> Option<(String, String)> {
        let Self { scene, situation, .. } = self;
        let (timeline, waits) = (&TimelineLog::default(), &scene::waits(scene, at));
        let current = caption(&CaptionContext { scene, situation, at, timeline, waits, notable_events: &[] });
        let is_urgent = current.weight >= CaptionWeight::Wait && !matches!(current.about, Some(Selection::Group(_)));
        let Some(Departure { group, client, has_expired, .. }) = self.departure.as_ref().filter(|_| !is_urgent) else {
            return (current.weight > CaptionWeight::Calm).then_some((current.headline, current.detail));
        };
        let headline = match has_expired {
            true => format!("`{client}` *missed its heartbeats* and was removed from group `{group}`."),
            false => format!("`{client}` is *no longer in* group `{group}`."),
        };
        let detail = if self.is_rebalancing(group) { "The group is rebalancing its partitions." } else { "" };
        Some((headline, detail.into()))
    }

    fn is_rebalancing(&self, group: &str) -> bool {
        self.scene.groups.get(group).is_some_and(|group| group.state.rebalances())
    }

    fn apply(&mut self, update: Update) {
        let before = self.scene.groups.clone();
        if update.keyframe.is_some() {
            self.scene = Scene::default();
            self.log = Default::default();
        }
        update.delta.apply(&mut self.scene);
        if let Some(situation) = update.situation {
            self.situation = situation;
        }
        self.departure = self.departure.take().and_then(|departure| match self.is_rebalancing(&departure.group) {
            true => Some(Departure { at: update.at, ..departure }),
            false => (update.at < departure.at + DEPARTURE_CAPTION_DURATION).then_some(departure),
        });
        for (id, old) in &before {
            let Some(new) = self.scene.groups.get(id) else { continue };
            if new.members.iter().any(|member| old.members.iter().all(|it| it.id != member.id)) {
                self.departure.take_if(|it| it.group == *id);
            } else if let Some(departed) =
                old.members.iter().find(|member| new.members.iter().all(|it| it.id != member.id))
            {
                let has_expired = departed.session.is_some_and(|session| session.until <= update.at);
                self.departure =
                    Some(Departure { group: id.clone(), client: departed.client.clone(), has_expired, at: update.at });
            }
        }
        keep_recent(&mut self.log, update.log);
        self.now = self.now.max(update.at.0 as f64);
    }
}

/// A moment in the recording.
#[derive(Clone, Debug)]
struct PastState {
    state: LiveState,
    /// The number of the next update to apply.
    next: u64,
    is_playing: bool,
}

/// Follows a gateway, and can look at its past while it keeps running.
#[derive(Clone, Debug, Default)]
pub struct LivePlayer {
    pub addresses: Addresses,
    /// The terminal's lines, oldest first.
    pub printed: Vec<Line>,
    pub metrics: OperatorMetrics,
    updates: UpdateBuffer,
    present: LiveState,
    past: Option<PastState>,
}

impl LivePlayer {
    /// Takes in an encoded update. Returns `false` if it can't be read.
    pub fn handle_update(&mut self, bytes: Arc<[u8]>) -> bool {
        let Some(mut update) = decode::<Update>(&bytes) else { return false };
        if let Some(addresses) = &update.keyframe {
            self.addresses = addresses.clone();
        }
        keep_recent(&mut self.printed, std::mem::take(&mut update.printed));
        if let Some(metrics) = update.metrics.take() {
            self.metrics = metrics;
        }
        // After the gateway has stalled, its clock is behind ours.
        self.present.now = self.present.now.min(update.at.0 as f64 + MAX_DRIFT);
        self.present.apply(update);
        self.updates.push(bytes);
        true
    }

    /// Returns the moment on screen.
    pub fn shown(&self) -> &LiveState {
        self.past.as_ref().map_or(&self.present, |past| &past.state)
    }

    /// Returns the most recent moment.
    pub fn present(&self) -> &LiveState {
        &self.present
    }

    /// Returns whether the present is on screen.
    pub fn is_live(&self) -> bool {
        self.past.is_none()
    }

    pub fn is_replaying(&self) -> bool {
        self.past.as_ref().is_some_and(|past| past.is_playing)
    }

    /// Returns the times of the oldest and the newest update.
    pub fn time_range(&self) -> (SimTime, SimTime) {
        let at = |entry: Option<&Entry>| entry.map_or(SimTime::ZERO, |entry| entry.at);
        (at(self.updates.entries.front()), at(self.updates.entries.back()))
    }

    /// Returns the cluster's health at the start of the recording, and each change since.
    pub fn health_changes(&self) -> Vec<(SimTime, Health)> {
        let mut changes: Vec<(SimTime, Health)> = Vec::new();
        for entry in &self.updates.entries {
            if changes.last().is_none_or(|(_, health)| *health != entry.health) {
                changes.push((entry.at, entry.health));
            }
        }
        changes
    }

    /// Advances the clocks by `ms` of real time.
    pub fn tick(&mut self, ms: f64) {
        let end = self.time_range().1.0 as f64;
        self.present.now = (self.present.now + ms * 1e3).min(end + MAX_LEAD);
        let Some(past) = self.past.as_mut().filter(|past| past.is_playing) else { return };
        match self.updates.get(past.next) {
            // Don't crawl through time that a command skipped.
            Some(next) => {
                let now = (past.state.now + ms * 1e3 * REPLAY_SPEED).max(next.at.0 as f64 - MAX_LEAD);
                past.play_until(&self.updates, now);
            }
            None => self.past = None,
        }
    }

    /// Shows the cluster as it was at the given time. At or after the newest update, it shows the present.
    pub fn seek(&mut self, at: SimTime) {
        let (start, end) = self.time_range();
        let keyframe = self.updates.entries.iter().rposition(|entry| entry.is_keyframe && entry.at <= at.max(start));
        self.past = keyframe.filter(|_| at < end).map(|index| {
            let mut past = PastState {
                state: LiveState::default(),
                next: self.updates.first_number + index as u64,
                is_playing: false,
            };
            past.play_until(&self.updates, at.max(start).0 as f64);
            past
        });
    }

    /// Shows the present.
    pub fn go_live(&mut self) {
        self.past = None;
    }

    /// Starts or pauses a replay in slow motion. From the present, it starts just before the most recent trouble.
    pub fn toggle_replay(&mut self) {
        if self.past.is_none() {
            let changes = self.health_changes();
            // Any other change is a step toward recovery.
            let is_disruption = |from, to| {
                matches!((from, to), (Health::Fine, _) | (_, Health::Offline) | (Health::Degraded, Health::Rebalancing))
            };
            let disruption_at =
                changes.windows(2).rfind(|pair| is_disruption(pair[0].1, pair[1].1)).map(|pair| pair[1].0);
            let (from, before) =
                disruption_at.map_or((self.time_range().1, DEFAULT_REPLAY_LENGTH), |at| (at, REPLAY_LEAD_IN));
            self.seek(SimTime(from.0.saturating_sub(before.0)));
        }
        if let Some(past) = &mut self.past {
            past.is_playing = !past.is_playing;
        }
    }
}

impl PastState {
    fn play_until(&mut self, updates: &UpdateBuffer, now: f64) {
        while let Some(entry) = updates.get(self.next).filter(|entry| entry.at.0 as f64 <= now) {
            if let Some(update) = decode(&entry.bytes) {
                self.state.apply(update);
            }
            self.next += 1;
        }
        self.state.now = now;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;
    use crate::link::encode;
    use crate::scene::fixture::random_scene;

    fn at(tenths: usize) -> SimTime {
        SimTime(tenths as u64 * 100_000)
    }

    /// Plays one random scene per tenth of a second, with trouble from 2 s to 3 s.
    fn recorded(count: usize) -> (LivePlayer, Vec<Scene>) {
        let mut rng = Rng::stream(3, "live");
        let scenes: Vec<Scene> = (0..count).map(|_| random_scene(&mut rng)).collect();
        let mut player = LivePlayer::default();
        for (n, scene) in scenes.iter().enumerate() {
            let keyframe = (n % 7 == 0).then(Addresses::default);
            let before = if keyframe.is_some() { &Scene::default() } else { &scenes[n - 1] };
            let health = if (20..30).contains(&n) { Health::Offline } else { Health::Fine };
            let update =
                Update { at: at(n), health, keyframe, delta: Delta::between(before, scene), ..Update::default() };
            assert!(player.handle_update(encode(&update).into()));
        }
        (player, scenes)
    }

    #[test]
    fn seeking_shows_the_scene_of_that_time() {
        let (mut player, scenes) = recorded(50);
        for n in [48, 0, 7, 13, 14, 6] {
            player.seek(at(n) + SimDuration(5));
            assert_eq!((&player.shown().scene, player.is_live()), (&scenes[n], false), "{n}");
            assert_eq!(player.present().scene, scenes[49]);
        }
        player.seek(at(49));
        assert!(player.is_live());
    }

    #[test]
    fn a_replay_starts_before_the_trouble_and_ends_in_the_present() {
        let (mut player, scenes) = recorded(50);
        assert_eq!(player.health_changes(), [(at(0), Health::Fine), (at(20), Health::Offline), (at(30), Health::Fine)]);
        player.toggle_replay();
        assert_eq!(player.shown().scene, scenes[10]);
        player.tick(2_000.0);
        assert_eq!(player.shown().scene, scenes[15]);
        for _ in 0..20 {
            player.tick(1_000.0);
        }
        assert!(player.is_live());
    }

    #[test]
    fn the_clock_falls_back_after_the_gateway_stalls() {
        let (mut player, _) = recorded(2);
        player.tick(5_000.0);
        assert_eq!(player.present().now, at(1).0 as f64 + MAX_LEAD);
        player.handle_update(encode(&Update { at: at(2), ..Update::default() }).into());
        assert_eq!(player.present().now, at(3).0 as f64);
    }

    #[test]
    fn an_update_buffer_stays_within_its_limits_and_starts_with_a_keyframe() {
        for (size, count) in [(0, 3 * MAX_UPDATES), (1 << 20, 100)] {
            let mut buffer = UpdateBuffer::default();
            for n in 0..count {
                let mut bytes = encode(&(at(n), Health::Fine, n % 10 == 0));
                bytes.resize(bytes.len() + size, 0);
                buffer.push(bytes.into());
                assert!(
                    buffer.entries.len() <= MAX_UPDATES && buffer.bytes <= MAX_BYTES && buffer.entries[0].is_keyframe
                );
            }
            assert!(buffer.first_number() > 0 && buffer.get(buffer.first_number() - 1).is_none());
            assert_eq!(buffer.get(count as u64 - 1).map(|entry| entry.at), Some(at(count - 1)));
        }
    }
}
