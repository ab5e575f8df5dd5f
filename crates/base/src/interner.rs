//! Interns equal values so that they share one allocation.
//!
//! Every broker replays the metadata log independently, so 100 brokers would otherwise store the same 10,000 partitions
//! 100 times. A cache of recently read values lets them share. This only saves memory: the simulation's behavior must
//! never depend on pointer identity.

use std::sync::{Arc, Weak};

/// A cache of recently interned values. It holds only weak references.
#[derive(Debug)]
pub struct Interner<T> {
    slots: Vec<Weak<T>>,
    capacity: usize,
}

impl<T: Eq> Interner<T> {
    /// Creates an empty cache with `capacity` slots.
    pub const fn new(capacity: usize) -> Self {
        Self { slots: Vec::new(), capacity }
    }

    /// Returns the shared allocation for `value` if there is one, and otherwise caches `value`. `slot_key` selects the
    /// slot, and each slot remembers only its latest value.
    pub fn keep(&mut self, slot_key: u64, value: impl Into<Arc<T>>) -> Arc<T> {
        if self.slots.is_empty() {
            self.slots.resize_with(self.capacity, Weak::new);
        }
        let value = value.into();
        let slot = &mut self.slots[(slot_key % self.capacity as u64) as usize];
        match slot.upgrade().filter(|cached| *cached == value) {
            Some(cached) => cached,
            None => {
                *slot = Arc::downgrade(&value);
                value
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_share_an_allocation_while_in_use() {
        let mut interner = Interner::new(10);
        let mut intern = |slot_key, value: char| interner.keep(slot_key, value);
        let (a, b, c) = (intern(0, 'a'), intern(1, 'a'), intern(0, 'a'));
        assert!(Arc::ptr_eq(&a, &c) && !Arc::ptr_eq(&a, &b));
        let d = intern(10, 'd');
        assert_eq!((*a, *b, *d, Arc::strong_count(&a)), ('a', 'a', 'd', 2));
        drop((a, c));
        assert_eq!((*intern(0, 'a'), *intern(0, 'd')), ('a', 'd'));
    }
}
