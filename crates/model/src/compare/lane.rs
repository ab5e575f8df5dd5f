//! One side's lane on the timeline of a comparison.

use super::pair::Comparison;
use crate::base::{SimDuration, SimTime, Sort, TopicPartition};
use crate::presentation::Subject;
use crate::scene::Scene;
use crate::timeline::{Chronicle, Mark, MarkGroup, MarkKind, marks, ticks};

/// A lane. Places are fractions of its width, from 0 to 1.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PairLane {
    /// What is worth stopping at.
    pub marks: Vec<MarkGroup>,
    /// Records were acknowledged.
    pub writes: Vec<f64>,
    /// Stretches in which none were, though somebody wanted to write.
    pub outages: Vec<(f64, f64)>,
}

/// Writes closer than so many pixels are one.
const CLOSE: f64 = 9.0;

/// After so many writes a producer counts as steady.
const STEADY: usize = 6;

/// A write may be so late without an outage.
const LATE: SimDuration = SimDuration::from_secs(1);

impl Comparison {
    /// The place of a moment, in microseconds, on the timeline.
    pub fn place(&self, at: f64) -> f64 {
        ((at - self.from.0 as f64) / self.span()).clamp(0.0, 1.0)
    }

    /// How many microseconds are shown.
    pub(crate) fn span(&self) -> f64 {
        self.end.0.saturating_sub(self.from.0).max(1) as f64
    }

    /// Places and labels of a ruler of `width` pixels.
    pub fn ruler(&self, width: f64) -> Vec<(f64, String)> {
        let end = self.end.0 as f64;
        let shown = ticks(end, width * end / self.span()).into_iter().filter(|(x, _)| x * end >= self.from.0 as f64);
        shown.map(|(x, label)| (self.place(x * end), label)).collect()
    }

    /// The lane of a side that ends at `end` with the scene `last`.
    pub(crate) fn lane(
        &self,
        chronicle: &Chronicle,
        (last, end): (&Scene, SimTime),
        subject: Option<&Subject>,
        width: f64,
    ) -> PairLane {
        let place = |at: SimTime| self.place(at.0 as f64);
        let shown: Vec<Mark> =
            chronicle.marks().iter().filter(|it| it.at >= self.from && !it.is_internal()).cloned().collect();
        // These marks show no number, so they may stand closer than those of the sandbox.
        let mut marks = marks(&shown, self.span(), width * 1.5);
        marks.iter_mut().for_each(|group| group.x = place(group.at));
        let is_shown = |tp: &TopicPartition| match subject {
            Some(Subject::Partition(shown)) => shown == tp,
            Some(Subject::Topic(topic)) => *topic == tp.topic,
            Some(Subject::Group(_)) | None => true,
        };
        let all = chronicle.writes().iter().filter(|(tp, _)| is_shown(tp)).flat_map(|(_, writes)| writes);
        let mut writes: Vec<f64> = all.filter(|it| it.at >= self.from).map(|it| place(it.at)).collect();
        writes.order_by(f64::total_cmp);
        writes.dedup_by(|next, last| (*next - *last) * width < CLOSE);
        let outages =
            if let Some(Subject::Partition(tp)) = subject { outages(chronicle, last, tp, end) } else { Vec::new() };
        let outages = outages.into_iter().filter(|(_, to)| *to > self.from);
        PairLane { marks, writes, outages: outages.map(|(from, to)| (place(from), place(to))).collect() }
    }
}

/// When nothing was written to a partition though somebody wanted to. The last stretch may reach the `end`, where the scene
/// is `last`.
pub fn outages(chronicle: &Chronicle, last: &Scene, tp: &TopicPartition, end: SimTime) -> Vec<(SimTime, SimTime)> {
    let writes = chronicle.writes();
    // The last write of a steady producer, if the next one is overdue at a moment.
    let overdue = |at: SimTime| {
        let (last, usual) = writes.rhythm(tp, at + SimDuration(1))?;
        let is_steady = writes.of(tp).get(STEADY).is_some_and(|write| write.at <= last);
        (is_steady && at.since(last) > usual * 2 + LATE).then_some(last)
    };
    // The chronicle counts from a crash, but writes may have stopped before it.
    let mut all: Vec<_> = chronicle.outages(tp).iter().map(|it| (overdue(it.from).unwrap_or(it.from), it.to)).collect();
    let waiting = last.producers.values().filter_map(|it| it.oldest.as_ref()).filter(|(of, _)| of == tp);
    if let Some(since) = waiting.map(|(_, wait)| wait.since).min() {
        let from = overdue(end).unwrap_or(writes.of(tp).last().map_or(since, |write| since.max(write.at)));
        all.extend((end.since(from) > LATE * 2).then_some((from, end)));
    }
    // Between the last write and the fault that follows it, nothing was wrong yet.
    for (from, to) in &mut all {
        let faults = chronicle.marks().iter().filter(|mark| matches!(mark.kind, MarkKind::Fault | MarkKind::Crash));
        let first = faults.map(|mark| mark.at).find(|at| (*from..*to).contains(at));
        *from = first.filter(|at| overdue(*at).is_none()).unwrap_or(*from);
    }
    all
}
