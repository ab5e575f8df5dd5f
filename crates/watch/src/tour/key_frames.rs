//! Places the key frames of a tour's steps.

use crate::base::{SimDuration, SimTime};
use crate::sim::Packet;
use terrarium_model::tour::TourStep;

/// The key frame for a message that leaves at `sent`: 55% of the way through its flight.
pub(super) fn message_key_frame(sent: SimTime, packet: &Packet) -> SimTime {
    sent + SimDuration(packet.arrives.since(sent).0 * 55 / 100)
}

/// The key frame for any other event: half a hop later, when its animation has played.
pub(super) fn event_key_frame(at: SimTime, hop: SimDuration) -> SimTime {
    at + SimDuration(hop.0 / 2)
}

/// Moves the steps' times as little as possible so that `from <= key < next.from`, and so that none is after `end`.
///
/// Steps that are anchored to the same instant share the flight of the message that leaves at that instant.
pub(super) fn space_out_steps(steps: &mut [TourStep], hop: SimDuration, end: SimTime) {
    let anchors: Vec<u64> = steps.iter().map(|step| step.from.0).collect();
    let mut earliest = 0;
    for (index, step) in steps.iter_mut().enumerate() {
        let (anchor, later) = (anchors[index], &anchors[index + 1..]);
        let from = anchor.max(earliest);
        let nearby_steps = later.iter().take_while(|next| **next < from + hop.0 / 5).count() as u64;
        let key = if nearby_steps == 0 {
            step.key.0.max(from + hop.0 / 5).min(later.first().map_or(u64::MAX, |next| next.saturating_sub(1)))
        } else {
            from + (anchor + hop.0 * 4 / 5).saturating_sub(from) / (nearby_steps + 1)
        };
        step.from = SimTime(from);
        step.key = SimTime(key.max(from));
        earliest = step.key.0 + 1;
    }
    let mut latest = end;
    for step in steps.iter_mut().rev() {
        step.key = step.key.min(latest);
        step.from = step.from.min(step.key);
        latest = SimTime(step.from.0.saturating_sub(1));
    }
}
