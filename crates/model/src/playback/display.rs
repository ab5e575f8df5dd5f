//! What's on screen at the playhead: the scene, the messages, and the event log.

use super::frame::Position;
use super::time::SimInstant;
use crate::base::reports::Situation;
use crate::base::{EventId, SimTime};
use crate::scene::{Delta, LOST, PacketView, Scene, StageDetails, Wait, is_real_client, waits};
use crate::timeline::Line;
use std::collections::VecDeque;

/// The number of messages and log lines retained for the lists.
const MAX_RETAINED: usize = 200;

#[derive(Clone, Debug, Default)]
pub(super) struct Display {
    pub(super) now: SimInstant,
    /// The position of the last step shown.
    pub(super) position: Position,
    pub(super) scene: Scene,
    pub(super) details: Option<Box<StageDetails>>,
    pub(super) situation: Situation,
    /// Changes whenever the scene does.
    pub(super) scene_version: u64,
    /// Changes whenever the stage's layout may have changed.
    pub(super) layout_version: u64,
    pub(super) waits: Vec<Wait>,
    pub(super) traffic: Traffic,
    pub(super) log: EventLog,
}

impl Display {
    pub(super) fn apply(&mut self, delta: Delta) {
        self.layout_version += u64::from(delta.reshapes(&self.scene));
        self.apply_unseen(delta);
    }

    /// Applies the changes of a frame that a seek skips.
    pub(super) fn apply_unseen(&mut self, delta: Delta) {
        self.scene_version += u64::from(!delta.is_empty());
        delta.apply(&mut self.scene);
    }

    /// Shows a frame's details, if they changed.
    pub(super) fn set_details(&mut self, details: Option<Box<StageDetails>>) {
        if let Some(details) = details {
            crate::released::refresh_details_client(&mut self.scene, &details);
            self.details = Some(details);
            self.scene_version += 1;
        }
    }

    /// Shows a frame's situation, if it changed.
    pub(super) fn set_situation(&mut self, situation: Option<Box<Situation>>) {
        if let Some(situation) = situation {
            self.situation = *situation;
        }
    }

    /// Moves to another time, and clears the lists.
    pub(super) fn jump_to(&mut self, now: SimInstant) {
        self.now = now;
        self.traffic = Traffic::default();
        self.log.lines.clear();
        self.layout_version += 1;
    }

    /// Updates what depends on the time: the messages in flight, and the waits.
    pub(super) fn refresh(&mut self) {
        self.traffic.in_flight.retain(|packet| packet.in_flight(self.now.as_micros()));
        self.waits = waits(&self.scene, self.now.floor());
    }
}

/// Messages, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Traffic {
    pub(super) in_flight: Vec<PacketView>,
    pub(super) recent: VecDeque<PacketView>,
}

impl Traffic {
    /// Records what happened to messages in one frame.
    pub(super) fn record(
        &mut self,
        now: SimInstant,
        sent: Vec<PacketView>,
        delayed: &[(EventId, Option<SimTime>)],
        lost: &[EventId],
    ) {
        for (id, until) in delayed {
            for packet in self.in_flight.iter_mut().chain(&mut self.recent).filter(|packet| packet.id == *id) {
                packet.until = *until;
            }
        }
        for mut packet in sent {
            // A frame that spans several steps can contain both a message and its delay.
            if let Some((_, until)) = delayed.iter().rfind(|(id, _)| *id == packet.id) {
                packet.until = *until;
            }
            if packet.in_flight(now.as_micros()) {
                self.in_flight.push(packet.clone());
            }
            // The cluster's own messages make room first, until real clients have most of the list.
            if self.recent.len() == MAX_RETAINED {
                let mut oldest = self.recent.iter().take(MAX_RETAINED * 3 / 4);
                let index = oldest.position(|it| !is_real_client(it.from) && !is_real_client(it.to)).unwrap_or(0);
                self.recent.remove(index);
            }
            self.recent.push_back(packet);
        }
        self.in_flight.retain(|packet| !lost.contains(&packet.id));
        for id in lost {
            if let Some(packet) = self.recent.iter_mut().find(|packet| packet.id == *id) {
                packet.until = LOST;
            }
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct EventLog {
    /// The most recent lines with their numbers, oldest first.
    pub(super) lines: VecDeque<(u64, Line)>,
    /// The number of the last line that was loaded from earlier history instead of being played.
    pub(super) last_old_line: u64,
    count: u64,
}

impl EventLog {
    pub(super) fn extend(&mut self, lines: Vec<Line>) {
        for line in lines {
            self.count += 1;
            if self.lines.len() == MAX_RETAINED {
                self.lines.pop_front();
            }
            self.lines.push_back((self.count, line));
        }
    }

    pub(super) fn mark_all_as_old(&mut self) {
        self.last_old_line = self.count;
    }
}
