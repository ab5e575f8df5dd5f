//! Reduces a run to a few still frames, for users who prefer reduced motion.

use crate::base::{SimDuration, SimTime, Sort};
use crate::lesson::Moments;
use crate::timeline::{MarkKind, TimelineLog};

/// A shorter wait doesn't get its own frame.
const MIN_WAIT: SimDuration = SimDuration::from_secs(1);

/// Times closer together than this share a frame.
const MIN_FRAME_GAP: SimDuration = SimDuration::from_millis(100);

impl Moments {
    /// Returns the times to show: the action, the middle of the longest wait, the first election or group assignment,
    /// and the first write after that.
    #[deprecated(note = "use the key frames of the lesson's `Tour`")]
    pub fn stills(&self, timeline: &TimelineLog) -> Vec<SimTime> {
        let is_in_run = |at: &SimTime| *at > self.bet && *at <= self.end;
        let marks: Vec<_> = timeline.marks().iter().filter(|mark| is_in_run(&mark.at)).collect();
        let first_of = |kinds: &[MarkKind]| marks.iter().find(|mark| kinds.contains(&mark.kind)).map(|mark| mark.at);
        let action_at = marks.iter().find(|mark| mark.kind.is_command()).map(|mark| mark.at);
        let change_at =
            first_of(&[MarkKind::Election, MarkKind::UncleanElection, MarkKind::Assigned, MarkKind::Controller]);
        let mut writes: Vec<SimTime> = timeline
            .writes()
            .iter()
            .flat_map(|(_, partition_writes)| partition_writes.iter().map(|write| write.at))
            .filter(is_in_run)
            .collect();
        writes.order();
        let after = change_at.or(action_at);
        let write = writes.iter().find(|at| after.is_none_or(|after| **at > after)).copied();
        // Any visible event ends a wait, and so does the end of the run.
        let event_times = [self.bet, self.end].into_iter().chain(marks.iter().map(|mark| mark.at)).chain(writes);
        let mut event_times: Vec<SimTime> = event_times.collect();
        event_times.order();
        let longest = event_times.windows(2).max_by_key(|pair| pair[1].since(pair[0]));
        let wait = longest.filter(|pair| pair[1].since(pair[0]) >= MIN_WAIT);
        let midpoint = wait.map(|pair| SimTime(pair[0].0.midpoint(pair[1].0)));
        let mut stills: Vec<SimTime> = [action_at, midpoint, change_at, write].into_iter().flatten().collect();
        stills.order();
        stills.dedup_by(|next, last| next.since(*last) < MIN_FRAME_GAP);
        stills
    }
}
