//! Who of a topic's subscribers gets the next partition, and who gives the next one up.

use crate::base::Sort;

/// The subscribers of a topic in the order of their loads. From the left those with the least take, one after the other
/// until all of them have as many as the next; from the right those with the most give, in the same way.
pub(super) struct Balancer {
    order: Vec<usize>,
    /// How much the least loaded have that are not served yet, how many they are, and whose turn it is.
    low: (i64, usize, usize),
    /// How much the most loaded have that are not served yet.
    high: i64,
    /// Where they are in the order.
    high_range: (usize, usize),
    /// How many of the order are left of the one whose turn it was.
    high_next: usize,
}

impl Balancer {
    /// Begins with a topic's subscribers, of which there is one at least.
    pub(super) fn new(subscribers: &[usize], loads: &[i64]) -> Self {
        let mut order = subscribers.to_vec();
        order.order_by_key(|member| (loads[*member], *member));
        let (least, most) = (loads[order[0]], loads[order[order.len() - 1]]);
        let all = order.len();
        Self { order, low: (least - 1, 0, 0), high: most + 1, high_range: (all, all), high_next: all }
    }

    /// Whether those who take and those who give have as much but for one.
    pub(super) fn is_balanced(&self) -> bool {
        self.high - self.low.0 <= 1
    }

    /// The member that takes the next partition.
    pub(super) fn taker(&mut self, loads: &[i64]) -> usize {
        let (load, end, next) = &mut self.low;
        if *next >= *end {
            *load += 1;
            *end += self.order[*end..].iter().take_while(|member| loads[**member] == *load).count();
            *next = 0;
        }
        *next += 1;
        self.order[*next - 1]
    }

    /// The member that gives a partition up next; none when nobody is left.
    pub(super) fn giver(&mut self, loads: &[i64]) -> Option<usize> {
        let (start, end) = &mut self.high_range;
        if self.high_next <= *start {
            // Where all that had as much have nothing to give, it goes on with the next below them.
            self.high = if *end <= *start && *start > 0 { loads[self.order[*start - 1]] } else { self.high - 1 };
            *start -= self.order[..*start].iter().rev().take_while(|member| loads[**member] == self.high).count();
            self.high_next = *end;
        }
        self.high_next = self.high_next.checked_sub(1)?;
        Some(self.order[self.high_next])
    }

    /// The last giver has nothing to give, and is not asked again.
    pub(super) fn leave_out(&mut self) {
        self.high_range.1 -= 1;
        self.order.swap(self.high_next, self.high_range.1);
    }
}
