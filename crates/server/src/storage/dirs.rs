//! The log directories of a disk (`log.dirs`): which log is in which, and logs on their way from one to another (KIP-113).
//!
//! Kafka copies a log that moves into a folder `-future`, while the log is in use. When the copy has caught up it takes the
//! log's place. Both hold the same records, so there is one log here, and a mark of how far its copy is.

use super::disk::Disk;
use super::log::Log;
use super::volumes::Volume;
use crate::base::{OrdMap, TopicPartition};
use std::sync::Arc;

/// The log directories of a disk.
#[derive(Clone, Debug, Default)]
pub(super) struct Dirs {
    paths: Vec<Arc<str>>,
    /// Logs that are not in the first directory.
    elsewhere: OrdMap<TopicPartition, usize>,
    moves: OrdMap<TopicPartition, DirMove>,
    pub(super) volumes: Vec<Volume>,
    /// Directories that have gone offline, of which the broker has not heard yet.
    pub(super) failures: Vec<usize>,
}

/// A log on its way to another directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DirMove {
    /// The directory, by its place in `log.dirs`.
    pub to: usize,
    /// Offset of the next record to copy.
    pub copied: i64,
}

impl DirMove {
    /// How many bytes of the log are copied.
    pub fn size(&self, log: &Log) -> usize {
        log.bytes_between(log.log_start_offset(), self.copied, usize::MAX)
    }
}

impl Dirs {
    /// A log is gone.
    pub(super) fn forget(&mut self, partition: &TopicPartition) {
        self.elsewhere.remove(partition);
        self.moves.remove(partition);
    }
}

impl Disk {
    /// A process starts with these directories. Logs stay where they are.
    pub fn set_dirs(&mut self, paths: Vec<Arc<str>>) {
        self.dirs.paths = paths;
        self.mount();
    }

    /// The paths of its directories.
    pub fn dirs(&self) -> &[Arc<str>] {
        &self.dirs.paths
    }

    /// The directory that a log is in, by its place in `log.dirs`.
    pub fn dir_of(&self, partition: &TopicPartition) -> usize {
        self.dirs.elsewhere.get(partition).copied().unwrap_or(0)
    }

    /// Puts a log that is new, or whose copy is complete, into a directory.
    pub fn put_into(&mut self, partition: &TopicPartition, dir: usize) {
        self.dirs.forget(partition);
        if dir > 0 {
            self.dirs.elsewhere.insert(partition.clone(), dir);
        }
    }

    /// The online directory with the fewest logs, where a new one goes (`LogManager.nextLogDirs`).
    pub fn emptiest_dir_for(&self, new: &TopicPartition) -> usize {
        let mut counts = vec![0; self.dirs.paths.len().max(1)];
        let others = self.logs().filter(|(partition, _)| *partition != new);
        others.for_each(|(partition, _)| counts[self.dir_of(partition)] += 1);
        self.online_dirs().min_by_key(|dir| (counts[*dir], *dir)).unwrap_or(0)
    }

    /// Begins to copy a log into another directory. One that is there already stays, and a copy elsewhere is given up.
    pub fn begin_move(&mut self, partition: &TopicPartition, to: usize) {
        let known = self.dirs.moves.get(partition).is_some_and(|known| known.to == to);
        let Some(log) = self.log(partition).filter(|_| !known) else { return };
        let copied = log.log_start_offset();
        self.dirs.moves.remove(partition);
        if self.dir_of(partition) != to {
            self.dirs.moves.insert(partition.clone(), DirMove { to, copied });
        }
    }

    /// Gives up the moves from and to a directory.
    pub(super) fn end_moves(&mut self, dir: usize) {
        let touched = self.moves().filter(|(tp, copy)| copy.to == dir || self.dir_of(tp) == dir);
        for tp in touched.map(|(tp, _)| tp.clone()).collect::<Vec<_>>() {
            self.dirs.moves.remove(&tp);
        }
    }

    /// The logs on their way to other directories.
    pub fn moves(&self) -> impl Iterator<Item = (&TopicPartition, &DirMove)> {
        self.dirs.moves.iter()
    }

    /// Copies about so many bytes more of a log that moves; how many it were, none when the copy has caught up.
    pub fn copy_on(&mut self, partition: &TopicPartition, at_most: usize) -> Option<usize> {
        let known = *self.dirs.moves.get(partition)?;
        let log = self.log(partition)?;
        let (start, end) = (log.log_start_offset(), log.log_end_offset());
        // What was cut off or deleted of the log meanwhile the copy loses, too.
        let from = known.copied.clamp(start, end);
        if from == end {
            return None;
        }
        let (mut size, mut to) = (0, from);
        for batch in log.batches_from(from) {
            if size > 0 && size + batch.bytes.len() > at_most {
                break;
            }
            size += batch.bytes.len();
            to = batch.last_offset + 1;
        }
        self.dirs.moves.insert(partition.clone(), DirMove { copied: to, ..known });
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
    fn a_new_log_goes_where_the_fewest_are() {
        let mut disk = disk();
        for (index, dir) in [0, 1, 0, 1].into_iter().enumerate() {
            let tp = TopicPartition::new("t", index as i32);
            disk.create(tp.clone(), 1 << 20);
            assert_eq!(disk.emptiest_dir_for(&tp), dir);
            disk.put_into(&tp, dir);
        }
        disk.delete(&TopicPartition::new("t", 1));
        assert_eq!(disk.emptiest_dir_for(&TopicPartition::new("t", 4)), 1);
    }

    #[test]
    fn a_move_back_to_where_the_log_is_ends_it() {
        let (mut disk, tp) = (disk(), TopicPartition::new("t", 0));
        disk.create(tp.clone(), 1 << 20);
        disk.begin_move(&tp, 1);
        assert_eq!(disk.moves().map(|(_, known)| known.to).collect::<Vec<_>>(), [1]);
        assert_eq!(disk.copy_on(&tp, 100), None, "it is empty, so the copy has caught up");
        disk.begin_move(&tp, 0);
        assert_eq!((disk.moves().count(), disk.dir_of(&tp)), (0, 0));
        disk.begin_move(&tp, 1);
        disk.put_into(&tp, 1);
        assert_eq!((disk.moves().count(), disk.dir_of(&tp)), (0, 1));
    }
}
