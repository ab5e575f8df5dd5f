//! The leader epoch cache, which maps each leader epoch to its start offset (KIP-101, KIP-279).
//!
//! The controller bumps a partition's leader epoch at every election, and the leader stamps it on each batch. An offset
//! alone doesn't identify a record, because two leaders can write different records at the same offset. An offset and
//! an epoch together do, because each epoch has only one leader.
//!
//! Replication uses the cache to find where an epoch ends in the leader's log. If a follower has records past that
//! offset in the same epoch, the leader never had them, and the follower truncates them (see `truncate`).
//!
//! Kafka fsyncs `leader-epoch-checkpoint` on every change, before the records reach the disk. After a power loss, the
//! file can therefore list epochs that the log has lost, and recovery removes them. (After a truncation, Kafka writes
//! the file asynchronously. We write it immediately.)

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochEntry {
    pub epoch: i32,
    /// The offset of the first record that this epoch's leader wrote or will write.
    pub start_offset: i64,
}

/// A leader epoch and its end offset (exclusive).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochEnd {
    /// -1 if undefined.
    pub epoch: i32,
    /// -1 if undefined.
    pub end_offset: i64,
}

impl EpochEnd {
    /// The result when neither the epoch nor any later one is known.
    pub const UNDEFINED: Self = Self { epoch: -1, end_offset: -1 };
}

/// Epochs and their start offsets, both strictly increasing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeaderEpochs {
    entries: Vec<EpochEntry>,
}

impl LeaderEpochs {
    /// Returns the entries, oldest first.
    pub fn entries(&self) -> &[EpochEntry] {
        &self.entries
    }

    pub fn latest(&self) -> Option<i32> {
        self.entries.last().map(|entry| entry.epoch)
    }

    /// Returns the second-latest epoch.
    pub fn previous(&self) -> Option<i32> {
        self.previous_of(self.latest()?)
    }

    /// Returns the latest epoch before `epoch`.
    pub fn previous_of(&self, epoch: i32) -> Option<i32> {
        self.entries.iter().rev().map(|entry| entry.epoch).find(|known| *known < epoch)
    }

    /// Returns the earliest epoch after `epoch`.
    pub fn next_of(&self, epoch: i32) -> Option<i32> {
        self.entries.iter().map(|entry| entry.epoch).find(|known| *known > epoch)
    }

    /// Returns the epoch of the record at `offset`.
    pub fn epoch_at(&self, offset: i64) -> Option<i32> {
        self.entries.iter().rev().find(|entry| entry.start_offset <= offset).map(|entry| entry.epoch)
    }

    /// Records that `epoch` starts at `start_offset`, and removes any conflicting entries. Returns `true` if anything
    /// changed.
    ///
    /// # Panics
    /// Panics if the epoch or offset is negative.
    pub fn assign(&mut self, epoch: i32, start_offset: i64) -> bool {
        assert!(
            epoch >= 0 && start_offset >= 0,
            "invalid epoch {epoch} or start offset {start_offset}: expected non-negative values"
        );

        // Every append calls this, and most batches continue the latest epoch.
        if self.entries.last().is_some_and(|last| last.epoch == epoch && last.start_offset <= start_offset) {
            return false;
        }

        // Keep epochs and offsets strictly increasing. For example, this drops an epoch whose leader wrote nothing.
        self.entries.retain(|entry| entry.epoch < epoch && entry.start_offset < start_offset);

        // Most logs only ever have one leader.
        self.entries.reserve_exact(usize::from(self.entries.is_empty()));
        self.entries.push(EpochEntry { epoch, start_offset });
        true
    }

    /// Finds the largest epoch that is at most `epoch`. It ends where the next one starts, or at the log end offset.
    pub fn end_offset_for(&self, epoch: i32, log_end_offset: i64) -> EpochEnd {
        if epoch == -1 {
            return EpochEnd::UNDEFINED;
        }
        if self.latest() == Some(epoch) {
            return EpochEnd { epoch, end_offset: log_end_offset };
        }

        let next_index = self.entries.partition_point(|entry| entry.epoch <= epoch);
        let Some(next) = self.entries.get(next_index) else { return EpochEnd::UNDEFINED };

        // An epoch from before the first entry ends where the known ones start.
        let floor = next_index.checked_sub(1).map_or(epoch, |at| self.entries[at].epoch);
        EpochEnd { epoch: floor, end_offset: next.start_offset }
    }

    /// Removes the epochs that start at or after `end_offset`. Returns `true` if anything changed.
    pub fn truncate_from_end(&mut self, end_offset: i64) -> bool {
        let retained_len = self.entries.partition_point(|entry| entry.start_offset < end_offset);
        let is_changed = end_offset >= 0 && retained_len < self.entries.len();
        if is_changed {
            self.entries.truncate(retained_len);
        }
        is_changed
    }

    /// Removes the epochs that end before `start_offset`, and makes the epoch containing that offset start there.
    /// Returns `true` if anything changed.
    pub fn truncate_from_start(&mut self, start_offset: i64) -> bool {
        let prefix_len = self.entries.partition_point(|entry| entry.start_offset <= start_offset);
        if prefix_len == 0 || (prefix_len == 1 && self.entries[0].start_offset == start_offset) {
            return false;
        }

        self.entries.drain(..prefix_len - 1);
        self.entries[0].start_offset = start_offset;
        true
    }

    pub fn clear(&mut self) {
        self.entries.clear();
    }

    /// Returns the contents of `leader-epoch-checkpoint`.
    pub fn checkpoint(&self) -> String {
        let lines = self.entries.iter().map(|entry| format!("{} {}\n", entry.epoch, entry.start_offset));
        format!("0\n{}\n{}", self.entries.len(), lines.collect::<String>())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checkpoint_matches_kafkas_format() {
        let mut epochs = LeaderEpochs::default();
        assert!(epochs.assign(0, 0) && epochs.assign(2, 50) && !epochs.assign(2, 51));
        assert_eq!(epochs.checkpoint(), "0\n2\n0 0\n2 50\n");
        assert_eq!([0, 49, 50].map(|offset| epochs.epoch_at(offset)), [Some(0), Some(0), Some(2)]);
    }
}
