//! A histogram whose size grows with the logarithm of its largest value.

/// Each doubling of the value has this many buckets, so a percentile is within 1.6% of the exact one.
const BUCKETS_PER_DOUBLING: u64 = 32;

#[derive(Clone, Debug, Default)]
pub(super) struct Histogram {
    counts: Vec<u32>,
    total: u64,
    max: u64,
}

impl Histogram {
    pub(super) fn add(&mut self, value: u64, times: u32) {
        let shift = (value / BUCKETS_PER_DOUBLING).max(1).ilog2();
        let bucket = (u64::from(shift) * BUCKETS_PER_DOUBLING + (value >> shift)) as usize;
        if self.counts.len() <= bucket {
            self.counts.resize(bucket + 1, 0);
        }
        self.counts[bucket] = self.counts[bucket].saturating_add(times);
        self.total += u64::from(times);
        self.max = self.max.max(value);
    }

    pub(super) fn clear(&mut self) {
        self.counts.clear();
        self.total = 0;
        self.max = 0;
    }

    /// Returns a percentile, or 0 if there are no values. The 100th is exact.
    pub(super) fn percentile(&self, percent: u64) -> u64 {
        if percent == 100 {
            return self.max;
        }
        // Count down from the top, which is where the interesting percentiles are.
        let mut above = self.total - (self.total * percent).div_ceil(100);
        for (bucket, count) in self.counts.iter().enumerate().rev() {
            match above.checked_sub((*count).into()) {
                Some(remaining) => above = remaining,
                None => {
                    let shift = (bucket as u64 / BUCKETS_PER_DOUBLING).saturating_sub(1);
                    let middle = ((bucket as u64 - shift * BUCKETS_PER_DOUBLING) << shift) + (1 << shift) / 2;
                    return middle.min(self.max);
                }
            }
        }
        self.max
    }
}

#[cfg(test)]
mod tests {
    use super::Histogram;
    use crate::base::Rng;

    #[test]
    fn percentiles_are_within_two_percent_of_the_exact_ones() {
        for seed in 0..50 {
            let (mut rng, mut histogram) = (Rng::stream(seed, "values"), Histogram::default());
            let mut values: Vec<u64> = (0..=rng.below(500)).map(|_| rng.below(1 << 40) >> rng.below(40)).collect();
            for value in values.iter() {
                histogram.add(*value, 1);
            }
            values.sort_unstable();
            for percent in [50, 99] {
                let exact = values[(values.len() * percent).div_ceil(100) - 1];
                assert!(histogram.percentile(percent as u64).abs_diff(exact) <= exact / 60, "seed {seed}, p{percent}");
            }
            assert_eq!(Some(&histogram.percentile(100)), values.last());
        }
    }
}
