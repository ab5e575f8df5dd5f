//! One series as a line that can be stretched to the timeline's width.

use crate::base::reports::{RunMetrics, Series, Unit};
use std::fmt::Write as _;

/// A track's path is drawn in a square of this size.
pub const TRACK_SIZE: f64 = 1_000.0;

/// A longer run is drawn with the peak of several samples in each step.
const MAX_STEPS: usize = 240;

pub struct Track {
    /// An SVG path.
    pub path: String,
    /// The value at the top.
    pub peak: u64,
}

impl Track {
    /// The period has the times at the left and right edges, in microseconds.
    pub fn new(run: &RunMetrics, series: Series, (start_us, end_us): (f64, f64)) -> Self {
        let step_us = run.step.0.max(1) as f64;
        let last = ((end_us / step_us).ceil() as usize).min(run.samples.len());
        let first = ((start_us / step_us) as usize).min(last);
        let samples = &run.samples[first..last];

        let width = samples.len().div_ceil(MAX_STEPS).max(1);
        let steps = samples.chunks(width).map(|chunk| chunk.iter().map(|it| it[series as usize]).max().unwrap_or(0));
        let peak = steps.clone().max().unwrap_or(0);
        let x = |step: usize| {
            let us = (first + step * width).min(last) as f64 * step_us;
            ((us - start_us) / (end_us - start_us)).clamp(0.0, 1.0) * TRACK_SIZE
        };

        let (mut path, mut is_drawing) = (String::new(), false);
        for (step, value) in steps.enumerate() {
            // A latency of 0 means that nothing finished in that step, so the line has a gap there.
            let has_value = value > 0 || series.quantity().unit != Unit::Time;
            if has_value {
                let y = (1.0 - value as f64 / peak.max(1) as f64) * TRACK_SIZE;
                let start = if is_drawing { format!("V{y:.0}") } else { format!("M{:.0} {y:.0}", x(step)) };
                let _ = write!(path, "{start}H{:.0}", x(step + 1));
            }
            is_drawing = has_value;
        }
        Self { path, peak }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimDuration;

    #[test]
    fn a_track_shares_the_timelines_axis_and_skips_unmeasured_latencies() {
        let samples = [4, 0, 2].map(|value| [value; Series::ALL.len()]).into();
        let run = RunMetrics { step: SimDuration::from_secs(1), samples, ..RunMetrics::default() };
        assert_eq!(Track::new(&run, Series::Lag, (0.0, 4e6)).path, "M0 0H250V1000H500V500H750");
        assert_eq!(Track::new(&run, Series::Produce, (0.0, 4e6)).path, "M0 0H250M500 500H750");
        assert_eq!(Track::new(&run, Series::Lag, (1e6, 3e6)).path, "M0 1000H500V0H1000");
    }
}
