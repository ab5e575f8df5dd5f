//! Reduces a run to a few still frames, for users who prefer reduced motion.

use super::resolved::Moments;
use crate::base::{SimDuration, SimTime, Sort};
use crate::timeline::{Chronicle, MarkKind};

/// A shorter wait doesn't get its own frame.
const WAIT: SimDuration = SimDuration::from_secs(1);

/// Times closer together than this share a frame.
const CLOSE: SimDuration = SimDuration::from_millis(100);

impl Moments {
    /// Returns the times to show: the action, the middle of the longest wait, the first election or group assignment,
    /// and the first write after that.
    #[deprecated(note = "use the key frames of the lesson's `Tour`")]
    pub fn stills(&self, chronicle: &Chronicle) -> Vec<SimTime> {
        let is_now = |at: &SimTime| *at > self.bet && *at <= self.end;
        let marks: Vec<_> = chronicle.marks().iter().filter(|mark| is_now(&mark.at)).collect();
        let of = |kinds: &[MarkKind]| marks.iter().find(|mark| kinds.contains(&mark.kind)).map(|mark| mark.at);
        let deed = marks.iter().find(|mark| mark.kind.is_command()).map(|mark| mark.at);
        let turn = of(&[MarkKind::Election, MarkKind::UncleanElection, MarkKind::Assigned, MarkKind::Controller]);
        let mut writes: Vec<SimTime> =
            chronicle.writes().iter().flat_map(|(_, all)| all.iter().map(|write| write.at)).filter(is_now).collect();
        writes.order();
        let after = turn.or(deed);
        let write = writes.iter().find(|at| after.is_none_or(|after| **at > after)).copied();
        // Any visible event ends a wait, and so does the end of the run.
        let seen = [self.bet, self.end].into_iter().chain(marks.iter().map(|mark| mark.at)).chain(writes);
        let mut seen: Vec<SimTime> = seen.collect();
        seen.order();
        let longest = seen.windows(2).max_by_key(|pair| pair[1].since(pair[0]));
        let wait = longest.filter(|pair| pair[1].since(pair[0]) >= WAIT);
        let half = wait.map(|pair| SimTime(pair[0].0.midpoint(pair[1].0)));
        let mut stills: Vec<SimTime> = [deed, half, turn, write].into_iter().flatten().collect();
        stills.order();
        stills.dedup_by(|next, last| next.since(*last) < CLOSE);
        stills
    }
}
