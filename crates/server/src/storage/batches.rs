//! The ordered list of batches in a segment.
//!
//! The list is split into blocks. A clone shares the full blocks and copies only the last one. A short list only uses
//! memory for the batches it has, so an idle log costs almost nothing.

use crate::base::Vector;
use bytes::Bytes;
use std::sync::Arc;

/// The number of batches in a full block.
const BLOCK_SIZE: usize = 32;
/// How many trailing batches to check before using binary search.
const LINEAR_SEARCH_LEN: usize = 4;

/// A batch in a segment.
#[derive(Clone, Debug)]
pub struct StoredBatch {
    pub base_offset: i64,
    pub last_offset: i64,
    /// The batch's largest timestamp, in ms since the Unix epoch.
    pub max_timestamp_ms: i64,
    pub leader_epoch: i32,
    pub crc: u32,
    /// The batch's byte position in the segment file.
    pub position: u32,
    /// The whole batch, including the header.
    pub bytes: Bytes,
}

impl StoredBatch {
    /// Returns the byte position just past the batch in the segment file.
    pub fn end(&self) -> usize {
        self.position as usize + self.bytes.len()
    }
}

#[derive(Clone, Debug, Default)]
pub struct Batches {
    full_blocks: Vector<Arc<[StoredBatch]>>,
    tail: Vec<StoredBatch>,
}

impl Batches {
    pub fn len(&self) -> usize {
        self.full_blocks.len() * BLOCK_SIZE + self.tail.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn get(&self, index: usize) -> Option<&StoredBatch> {
        match index.checked_sub(self.full_blocks.len() * BLOCK_SIZE) {
            Some(index) => self.tail.get(index),
            None => self.full_blocks[index / BLOCK_SIZE].get(index % BLOCK_SIZE),
        }
    }

    pub fn last(&self) -> Option<&StoredBatch> {
        self.get(self.len().checked_sub(1)?)
    }

    /// Returns the batches from index `first` on.
    pub fn from(&self, first: usize) -> impl DoubleEndedIterator<Item = &StoredBatch> + ExactSizeIterator {
        // Use indexes, because skipping through an iterator would walk the whole segment on every read near its end.
        (first.min(self.len())..self.len()).map(|at| self.get(at).expect("the index should be in bounds"))
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &StoredBatch> + ExactSizeIterator {
        self.from(0)
    }

    /// Returns the index of the first batch for which `before` is false, like `slice::partition_point`.
    pub fn partition_point(&self, before: impl Fn(&StoredBatch) -> bool) -> usize {
        // Most searches are for one of the last batches.
        let (len, blocks) = (self.len(), self.full_blocks.len());
        if let Some(index) =
            (len.saturating_sub(LINEAR_SEARCH_LEN)..len).rfind(|index| self.get(*index).is_some_and(&before))
        {
            return index + 1;
        }
        let (mut low, mut high) = (0, blocks);
        while low < high {
            let middle = (low + high) / 2;
            if self.full_blocks[middle].last().is_some_and(&before) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        low * BLOCK_SIZE + self.full_blocks.get(low).map_or(&self.tail[..], |block| block).partition_point(before)
    }

    pub(super) fn push(&mut self, batch: StoredBatch) {
        self.tail.push(batch);
        if self.tail.len() == BLOCK_SIZE {
            self.full_blocks.push_back(self.tail.drain(..).collect());
        }
    }

    pub(super) fn truncate(&mut self, len: usize) {
        if len >= self.len() {
            return;
        }
        let blocks = len / BLOCK_SIZE;
        if blocks < self.full_blocks.len() {
            self.tail = self.full_blocks[blocks].to_vec();
            self.full_blocks.truncate(blocks);
        }
        self.tail.truncate(len - blocks * BLOCK_SIZE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(n: i64) -> StoredBatch {
        StoredBatch {
            base_offset: n,
            last_offset: n,
            max_timestamp_ms: n,
            leader_epoch: 0,
            crc: 0,
            position: n as u32,
            bytes: Bytes::new(),
        }
    }

    #[test]
    fn behaves_like_a_list_at_every_length() {
        let mut batches = Batches::default();
        for n in 0..100 {
            assert_eq!(batches.len(), n as usize);
            batches.push(batch(n));
            assert_eq!(batches.last().unwrap().base_offset, n);
        }
        for len in (0..=100).rev() {
            let mut truncated = batches.clone();
            truncated.truncate(len);
            assert_eq!(
                truncated.iter().map(|b| b.base_offset).collect::<Vec<_>>(),
                (0..len as i64).collect::<Vec<_>>()
            );
            assert_eq!(batches.partition_point(|b| b.base_offset < len as i64), len);
            truncated.push(batch(len as i64));
            assert_eq!(truncated.len(), len + 1);
        }
        assert_eq!(batches.from(98).count(), 2);
        assert!(batches.get(100).is_none());
    }
}
