//! Tracks which log directory (`log.dirs`) each log is in, and moves logs between directories (KIP-113).
//!
//! Kafka moves a log by copying it to a `-future` directory while it's in use, then swapping in the copy once it has
//! caught up. Both have the same records, so we store a single log and the offset that the copy has reached.

use super::disk::Disk;
use super::log::Log;
use super::volumes::Volume;
use crate::base::{OrdMap, TopicPartition};
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub(super) struct Dirs {
    paths: Vec<Arc<str>>,
    /// The directory index of each log that isn't in the first directory.
    dir_by_log: OrdMap<TopicPartition, usize>,
    moves: OrdMap<TopicPartition, DirMove>,
    pub(super) volumes: Vec<Volume>,
    /// Directories that went offline and haven't been reported to the broker yet.
    pub(super) failures: Vec<usize>,
}

/// An in-progress move of a log to another directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DirMove {
    /// The destination's index in `log.dirs`.
    pub to: usize,
    /// The offset of the next record to copy.
    pub copied: i64,
}

impl DirMove {
    /// Returns the number of bytes copied so far.
    pub fn size(&self, log: &Log) -> usize {
        log.bytes_between(log.log_start_offset(), self.copied, usize::MAX)
    }
}

impl Dirs {
    /// Drops a log's directory assignment and any move in progress.
    pub(super) fn remove_log(&mut self, partition: &TopicPartition) {
        self.dir_by_log.remove(partition);
        self.moves.remove(partition);
    }
}

impl Disk {
    /// Sets the log directories when a process starts. Existing logs stay where they are.
    pub fn set_dirs(&mut self, paths: Vec<Arc<str>>) {
        self.dirs.paths = paths;
        self.mount();
    }

    pub fn dirs(&self) -> &[Arc<str>] {
        &self.dirs.paths
    }

    /// Returns the index in `log.dirs` of the directory that contains a log.
    pub fn dir_of(&self, partition: &TopicPartition) -> usize {
        self.dirs.dir_by_log.get(partition).copied().unwrap_or(0)
    }

    /// Assigns a new or fully copied log to a directory.
    pub fn assign_dir(&mut self, partition: &TopicPartition, dir: usize) {
        self.dirs.remove_log(partition);
        if dir > 0 {
            self.dirs.dir_by_log.insert(partition.clone(), dir);
        }
    }

    /// Picks the online directory with the fewest logs for a new log (`LogManager.nextLogDirs`).
    pub fn emptiest_dir_for(&self, new_partition: &TopicPartition) -> usize {
        let mut counts = vec![0; self.dirs.paths.len().max(1)];
        let others = self.logs().filter(|(partition, _)| *partition != new_partition);
        for (partition, _) in others {
            counts[self.dir_of(partition)] += 1;
        }
        self.online_dirs().min_by_key(|dir| (counts[*dir], *dir)).unwrap_or(0)
    }

    /// Starts moving a log to directory `to`, and cancels any move to a different directory. If the log is already in
    /// `to`, it stays there.
    pub fn begin_move(&mut self, partition: &TopicPartition, to: usize) {
        let known = self.dirs.moves.get(partition).is_some_and(|known| known.to == to);
        let Some(log) = self.log(partition).filter(|_| !known) else { return };
        let copied = log.log_start_offset();
        self.dirs.moves.remove(partition);
        if self.dir_of(partition) != to {
            self.dirs.moves.insert(partition.clone(), DirMove { to, copied });
        }
    }

    /// Cancels all moves to or from a directory.
    pub(super) fn cancel_moves(&mut self, dir: usize) {
        let affected = self.moves().filter(|(tp, copy)| copy.to == dir || self.dir_of(tp) == dir);
        for tp in affected.map(|(tp, _)| tp.clone()).collect::<Vec<_>>() {
            self.dirs.moves.remove(&tp);
        }
    }

    /// Returns the moves in progress.
    pub fn moves(&self) -> impl Iterator<Item = (&TopicPartition, &DirMove)> {
        self.dirs.moves.iter()
    }

    /// Copies about `max_bytes` more bytes of a moving log. Returns the number of bytes copied, or `None` if the copy
    /// has caught up.
    pub fn advance_move(&mut self, partition: &TopicPartition, max_bytes: usize) -> Option<usize> {
        let dir_move = *self.dirs.moves.get(partition)?;
        let log = self.log(partition)?;
        let (start, end) = (log.log_start_offset(), log.log_end_offset());
        // Truncation and deletion since the last call also apply to the copy.
        let from = dir_move.copied.clamp(start, end);
        if from == end {
            return None;
        }
        let (mut size, mut to) = (0, from);
        for batch in log.batches_from(from) {
            if size > 0 && size + batch.bytes.len() > max_bytes {
                break;
            }
            size += batch.bytes.len();
            to = batch.last_offset + 1;
        }
        self.dirs.moves.insert(partition.clone(), DirMove { copied: to, ..dir_move });
        Some(size)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk() -> Disk {
        let mut disk = Disk::default();
        disk.set_dirs(vec!["/a".into(), "/b".into()]);
        disk
    }

    #[test]
    fn a_new_log_goes_to_the_directory_with_the_fewest_logs() {
        let mut disk = disk();
        for (index, dir) in [0, 1, 0, 1].into_iter().enumerate() {
            let tp = TopicPartition::new("t", index as i32);
            disk.create(tp.clone(), 1 << 20);
            assert_eq!(disk.emptiest_dir_for(&tp), dir);
            disk.assign_dir(&tp, dir);
        }
        disk.delete(&TopicPartition::new("t", 1));
        assert_eq!(disk.emptiest_dir_for(&TopicPartition::new("t", 4)), 1);
    }

    #[test]
    fn moving_a_log_to_its_current_directory_cancels_the_move() {
        let (mut disk, tp) = (disk(), TopicPartition::new("t", 0));
        disk.create(tp.clone(), 1 << 20);
        disk.begin_move(&tp, 1);
        assert_eq!(disk.moves().map(|(_, known)| known.to).collect::<Vec<_>>(), [1]);
        assert_eq!(disk.advance_move(&tp, 100), None, "the log is empty, so the copy has caught up");
        disk.begin_move(&tp, 0);
        assert_eq!((disk.moves().count(), disk.dir_of(&tp)), (0, 0));
        disk.begin_move(&tp, 1);
        disk.assign_dir(&tp, 1);
        assert_eq!((disk.moves().count(), disk.dir_of(&tp)), (0, 1));
    }
}
