//! A value sampled over time, together with the time that the samples cover.
//!
//! The page samples only what it plays. A seek skips time, and a stopped process reports nothing, so a series has gaps.
//! Charts must not draw across them.

/// The sampling interval, in microseconds of simulated time. Samples are taken at its multiples.
pub(super) const SAMPLE_INTERVAL: f64 = 250_000.0;

/// The most samples that a series keeps. Past that, it drops every other one.
const MAX_SAMPLES: usize = 480;

/// A sample that knows when it was taken.
pub(super) trait Timed {
    /// Microseconds since the simulation started.
    fn at(&self) -> f64;
}

impl Timed for (f64, f64) {
    fn at(&self) -> f64 {
        self.0
    }
}

/// Consecutive samples with no gap between them.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Stretch<'a, T> {
    /// The samples, oldest first. There is at least one.
    pub samples: &'a [T],
    /// The last moment that the samples cover, in microseconds.
    pub until: f64,
}

/// The time ranges in which a series was sampled: sorted, inclusive, and never adjacent.
#[derive(Clone, Debug, Default)]
pub(super) struct Coverage(Vec<(f64, f64)>);

impl Coverage {
    /// Inserts `sample` into `samples`, unless its time is already covered. `previous_at` is the previous sample's
    /// time, if no time was skipped since then.
    pub(crate) fn insert<T: Timed>(&mut self, samples: &mut Vec<T>, sample: T, previous_at: Option<f64>) {
        let at = sample.at();
        if !self.contains(at) {
            samples.insert(samples.partition_point(|other| other.at() < at), sample);
            downsample(samples);
        }
        let (from, to) = (previous_at.filter(|previous| self.contains(*previous)).unwrap_or(at), at);
        let first = self.0.partition_point(|(_, end)| end + SAMPLE_INTERVAL < from);
        let end_index = self.0.partition_point(|(start, _)| start - SAMPLE_INTERVAL <= to);
        let merged = self.0[first..end_index]
            .iter()
            .fold((from, to), |total, range| (total.0.min(range.0), total.1.max(range.1)));
        self.0.splice(first..end_index, [merged]);
    }

    /// Drops the samples and the coverage after `now`.
    pub(crate) fn truncate_after<T: Timed>(&mut self, samples: &mut Vec<T>, now: f64) {
        samples.retain(|sample| sample.at() <= now);
        self.0.retain(|(start, _)| *start <= now);
        if let Some((_, end)) = self.0.last_mut() {
            *end = end.min(last_sample_time(now));
        }
    }

    /// Splits `samples` at the gaps.
    pub(crate) fn stretches<'a, T: Timed>(&self, samples: &'a [T]) -> Vec<Stretch<'a, T>> {
        let stretch = |(start, until): &(f64, f64)| {
            let first = samples.partition_point(|sample| sample.at() < *start);
            let end_index = samples.partition_point(|sample| sample.at() <= *until);
            (first < end_index).then(|| Stretch { samples: &samples[first..end_index], until: *until })
        };
        self.0.iter().filter_map(stretch).collect()
    }

    fn contains(&self, at: f64) -> bool {
        self.0.iter().any(|(start, end)| (*start..=*end).contains(&at))
    }
}

/// The last sampling time at or before `now`.
pub(super) fn last_sample_time(now: f64) -> f64 {
    (now / SAMPLE_INTERVAL).floor() * SAMPLE_INTERVAL
}

fn downsample<T>(samples: &mut Vec<T>) {
    if samples.len() > MAX_SAMPLES {
        let mut nth = 0;
        samples.retain(|_| {
            nth += 1;
            nth % 2 == 1
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Samples each range of seconds without a break, and returns each stretch's first and last second.
    fn covered(ranges: &[(u32, u32)], truncate_at: f64) -> Vec<(f64, f64)> {
        let (mut coverage, mut samples) = (Coverage::default(), Vec::new());
        for (from, to) in ranges {
            let mut previous = None;
            for at in (from * 4..=to * 4).map(|n| f64::from(n) * SAMPLE_INTERVAL) {
                coverage.insert(&mut samples, (at, 1.0), previous.replace(at));
            }
        }
        coverage.truncate_after(&mut samples, truncate_at * 1e6);
        assert!(samples.is_sorted_by(|a, b| a.0 < b.0) && samples.len() <= MAX_SAMPLES);
        coverage.stretches(&samples).iter().map(|it| (it.samples[0].0 / 1e6, it.until / 1e6)).collect()
    }

    #[test]
    fn skipped_time_is_a_gap_until_it_is_played() {
        assert_eq!(covered(&[(8, 9), (1, 2)], 99.0), [(1.0, 2.0), (8.0, 9.0)]);
        assert_eq!(covered(&[(8, 9), (1, 2), (2, 10)], 99.0), [(1.0, 10.0)]);
        assert_eq!(covered(&[(1, 4), (8, 9)], 3.1), [(1.0, 3.0)]);
    }

    #[test]
    fn thinning_makes_no_gaps() {
        assert_eq!(covered(&[(0, 1_000)], 9_999.0), [(0.0, 1_000.0)]);
    }
}
