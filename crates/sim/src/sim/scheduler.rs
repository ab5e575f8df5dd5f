//! The scheduler: a queue ordered by time, then by insertion order.

use crate::base::SimTime;
use std::cmp::Ordering;
use std::collections::BinaryHeap;

/// A queue of timed items. Items with the same time come out in the order they were added.
#[derive(Clone, Debug)]
pub struct Scheduler<T> {
    heap: BinaryHeap<ScheduledItem<T>>,
    next_sequence: u64,
}

#[derive(Clone, Debug)]
struct ScheduledItem<T> {
    at: SimTime,
    sequence: u64,
    item: T,
}

impl<T> Scheduler<T> {
    pub fn new() -> Self {
        Self { heap: BinaryHeap::new(), next_sequence: 0 }
    }

    /// Schedules `item` at time `at`.
    pub fn plan(&mut self, at: SimTime, item: T) {
        let sequence = self.reserve_sequence();
        self.plan_with_sequence(at, sequence, item);
    }

    /// Reserves a tie-breaking position for an item that may be scheduled later.
    pub fn reserve_sequence(&mut self) -> u64 {
        self.next_sequence += 1;
        self.next_sequence - 1
    }

    /// Schedules `item` at time `at`, using a position reserved by `reserve_sequence`.
    pub fn plan_with_sequence(&mut self, at: SimTime, sequence: u64, item: T) {
        self.heap.push(ScheduledItem { at, sequence, item });
    }

    /// Returns the next item and its time.
    pub fn peek(&self) -> Option<(SimTime, &T)> {
        self.heap.peek().map(|scheduled| (scheduled.at, &scheduled.item))
    }

    /// Removes and returns the next item.
    pub fn pop(&mut self) -> Option<(SimTime, T)> {
        self.heap.pop().map(|scheduled| (scheduled.at, scheduled.item))
    }

    pub fn len(&self) -> usize {
        self.heap.len()
    }

    pub fn is_empty(&self) -> bool {
        self.heap.is_empty()
    }
}

impl<T> Default for Scheduler<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T> Ord for ScheduledItem<T> {
    /// Reversed, because `BinaryHeap` is a max-heap.
    fn cmp(&self, other: &Self) -> Ordering {
        (other.at, other.sequence).cmp(&(self.at, self.sequence))
    }
}

impl<T> PartialOrd for ScheduledItem<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> PartialEq for ScheduledItem<T> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl<T> Eq for ScheduledItem<T> {}
