//! Lays out one side's lane on a comparison's timeline.

use super::pair::Comparison;
use crate::base::{SimDuration, SimTime, Sort, TopicPartition};
use crate::presentation::Subject;
use crate::scene::Scene;
use crate::timeline::{Mark, MarkGroup, TimelineLog, group_marks, ticks};

/// One side's lane. Positions are fractions of its width, from 0 to 1.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PairLane {
    pub marks: Vec<MarkGroup>,
    /// When records were acknowledged.
    pub writes: Vec<f64>,
    /// Periods when a producer was trying to write, but nothing was acknowledged.
    pub outages: Vec<(f64, f64)>,
}

/// Writes less than this many pixels apart are drawn as one.
const MIN_WRITE_GAP_PX: f64 = 9.0;

/// A write that has waited longer than this at the end of a run is in an outage.
const MAX_USUAL_WAIT: SimDuration = SimDuration::from_secs(2);

impl Comparison {
    /// Returns the position on the timeline of a time in microseconds.
    pub fn place(&self, at: f64) -> f64 {
        ((at - self.from.0 as f64) / self.span()).clamp(0.0, 1.0)
    }

    /// Returns the length of the timeline in microseconds.
    pub(crate) fn span(&self) -> f64 {
        self.end.0.saturating_sub(self.from.0).max(1) as f64
    }

    /// Returns the tick positions and labels for a ruler that is `width` pixels wide.
    pub fn ruler(&self, width: f64) -> Vec<(f64, String)> {
        let end = self.end.0 as f64;
        let shown = ticks(end, width * end / self.span()).into_iter().filter(|(x, _)| x * end >= self.from.0 as f64);
        shown.map(|(x, label)| (self.place(x * end), label)).collect()
    }

    /// Lays out the lane of a side whose history ends at `end` with the scene `final_scene`.
    pub(crate) fn lane(
        &self,
        timeline: &TimelineLog,
        (final_scene, end): (&Scene, SimTime),
        subject: Option<&Subject>,
        width: f64,
    ) -> PairLane {
        let position = |at: SimTime| self.place(at.0 as f64);
        let shown: Vec<Mark> =
            timeline.marks().iter().filter(|it| it.at >= self.from && !it.is_internal()).cloned().collect();
        // These marks have no count, so they can be closer together than the sandbox's.
        let mut marks = group_marks(&shown, self.span(), width * 1.5);
        for group in marks.iter_mut() {
            group.x = position(group.at);
        }
        let is_shown = |tp: &TopicPartition| match subject {
            Some(Subject::Partition(shown)) => shown == tp,
            Some(Subject::Topic(topic)) => *topic == tp.topic,
            Some(Subject::Group(_)) | None => true,
        };
        let shown_writes = timeline.writes().iter().filter(|(tp, _)| is_shown(tp)).flat_map(|(_, writes)| writes);
        let mut writes: Vec<f64> = shown_writes.filter(|it| it.at >= self.from).map(|it| position(it.at)).collect();
        writes.order_by(f64::total_cmp);
        writes.dedup_by(|next, last| (*next - *last) * width < MIN_WRITE_GAP_PX);
        let outages = if let Some(Subject::Partition(tp)) = subject {
            outages(timeline, final_scene, tp, end)
        } else {
            Vec::new()
        };
        let outages = outages.into_iter().filter(|(_, to)| *to > self.from);
        PairLane { marks, writes, outages: outages.map(|(from, to)| (position(from), position(to))).collect() }
    }
}

/// Returns the periods when a producer was trying to write to a partition, but nothing was written. The last period can
/// extend to `end`, where the scene is `final_scene`.
pub fn outages(
    timeline: &TimelineLog,
    final_scene: &Scene,
    tp: &TopicPartition,
    end: SimTime,
) -> Vec<(SimTime, SimTime)> {
    let mut periods = Vec::from_iter(timeline.outages(tp).iter().map(|it| (it.from, it.to)));

    let waiting =
        final_scene.producers.values().filter_map(|it| it.oldest.as_ref()).filter(|(waiting_tp, _)| waiting_tp == tp);
    if let Some(since) = waiting.map(|(_, wait)| wait.since).min() {
        let from = timeline.writes().of(tp).last().map_or(since, |write| since.max(write.at));
        periods.extend((end.since(from) > MAX_USUAL_WAIT).then_some((from, end)));
    }
    periods
}
