//! A set of offsets, whose size depends only on how many gaps it has.

/// Sorted half-open ranges that don't touch.
#[derive(Clone, Debug, Default)]
pub(crate) struct OffsetSet(Vec<(i64, i64)>);

impl OffsetSet {
    /// Adds or removes the offsets from `from` up to `to`.
    pub(crate) fn set(&mut self, (from, to): (i64, i64), is_present: bool) {
        if from >= to {
            return;
        }
        let first = self.0.partition_point(|range| range.1 < from);
        let after = self.0.partition_point(|range| range.0 <= to);
        let (start, end) = match self.0.get(first..after) {
            Some(touched @ [range, ..]) => (range.0.min(from), touched[touched.len() - 1].1.max(to)),
            _ => (from, to),
        };
        let kept = if is_present { [(start, end), (0, 0)] } else { [(start, from), (to, end)] };
        self.0.drain(first..after);
        for range in kept.into_iter().rev().filter(|range| range.0 < range.1) {
            self.0.insert(first, range);
        }
    }

    /// Returns the parts of its ranges from `from` up to `to`.
    pub(crate) fn within(&self, (from, to): (i64, i64)) -> impl Iterator<Item = (i64, i64)> + '_ {
        let ranges = self.0[self.0.partition_point(|range| range.1 <= from)..].iter();
        ranges.take_while(move |range| range.0 < to).map(move |range| (range.0.max(from), range.1.min(to)))
    }

    /// Counts the offsets from `from` up to `to`.
    pub(crate) fn count(&self, range: (i64, i64)) -> u64 {
        self.within(range).map(|(from, to)| (to - from).max(0) as u64).sum()
    }

    /// Counts the offsets that are also in `other`.
    pub(crate) fn count_shared(&self, other: &Self) -> u64 {
        self.0.iter().map(|range| other.count(*range)).sum()
    }

    pub(crate) fn len(&self) -> u64 {
        self.count((0, i64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::OffsetSet;

    #[test]
    fn offsets_match_a_plain_set() {
        let (mut offsets, mut plain, mut seed) = (OffsetSet::default(), [false; 40], 1_u64);
        let mut below = |limit: u64| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            ((seed >> 33) % limit) as usize
        };
        for _ in 0..2_000 {
            let (from, length, is_present) = (below(34), below(6), below(2) == 0);
            offsets.set((from as i64, (from + length) as i64), is_present);
            plain[from..from + length].fill(is_present);
            let (from, to) = (below(20), 20 + below(20));
            let expected = plain[from..to].iter().filter(|it| **it).count();
            assert_eq!(offsets.count((from as i64, to as i64)), expected as u64);
            assert!(offsets.0.windows(2).all(|pair| pair[0].1 < pair[1].0), "{offsets:?}");
        }
    }
}
