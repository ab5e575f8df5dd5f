//! Picks which of a topic's subscribers gains the next partition and which one loses it.

use crate::base::Sort;

/// A topic's subscribers, sorted by load. The least loaded (on the left) take turns gaining partitions until they reach
/// the next load level. The most loaded (on the right) lose partitions in the same way.
pub(super) struct Balancer {
    order: Vec<usize>,
    /// The least loaded members: their load before this round, their count, and the index of the next one to gain a
    /// partition.
    low: (i64, usize, usize),
    /// The load of the most loaded members before this round.
    high: i64,
    /// The range of the most loaded members in `order`.
    high_range: (usize, usize),
    /// The index in `order` of the most recent giver. The next one is to its left.
    high_next: usize,
}

impl Balancer {
    /// Creates a balancer. `subscribers` must not be empty.
    pub(super) fn new(subscribers: &[usize], loads: &[i64]) -> Self {
        let mut order = subscribers.to_vec();
        order.order_by_key(|member| (loads[*member], *member));
        let (min_load, max_load) = (loads[order[0]], loads[order[order.len() - 1]]);
        let count = order.len();
        Self { order, low: (min_load - 1, 0, 0), high: max_load + 1, high_range: (count, count), high_next: count }
    }

    /// Returns `true` if the highest and lowest loads differ by at most one.
    pub(super) fn is_balanced(&self) -> bool {
        self.high - self.low.0 <= 1
    }

    /// Returns the next member to gain a partition.
    pub(super) fn next_least_loaded(&mut self, loads: &[i64]) -> usize {
        let (load, end, next) = &mut self.low;
        if *next >= *end {
            *load += 1;
            *end += self.order[*end..].iter().take_while(|member| loads[**member] == *load).count();
            *next = 0;
        }
        *next += 1;
        self.order[*next - 1]
    }

    /// Returns the next member to lose a partition, or `None` if there are no candidates left.
    pub(super) fn next_most_loaded(&mut self, loads: &[i64]) -> Option<usize> {
        let (start, end) = &mut self.high_range;
        if self.high_next <= *start {
            // If no member at this load has a partition to give, skip to the next lower load.
            self.high = if *end <= *start && *start > 0 { loads[self.order[*start - 1]] } else { self.high - 1 };
            *start -= self.order[..*start].iter().rev().take_while(|member| loads[**member] == self.high).count();
            self.high_next = *end;
        }
        self.high_next = self.high_next.checked_sub(1)?;
        Some(self.order[self.high_next])
    }

    /// Excludes the most recent giver from later rounds, because it has no partitions to give.
    pub(super) fn exclude_most_loaded(&mut self) {
        self.high_range.1 -= 1;
        self.order.swap(self.high_next, self.high_range.1);
    }
}
