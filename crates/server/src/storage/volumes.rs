//! The volume under each log directory: it can fill up, fail, be repaired and be replaced.
//!
//! Kafka does not watch its disks. It learns of a bad one when a write fails, and a full disk is no different from a broken
//! one then. The directory stays *offline* until the process starts again, even if the volume is well by then.

use super::disk::Disk;
use super::log::Log;
use crate::base::TopicPartition;
pub use crate::base::reports::DirInfo;
use serde::{Deserialize, Serialize};

/// What can be done to the volume under a log directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DiskFault {
    /// Every write fails, and a process that starts cannot read it.
    Fail,
    /// Other files take all its room but this many bytes.
    Fill(u64),
    /// It works again and has room. Its logs are still there.
    Repair,
    /// An empty, formatted volume takes its place.
    Replace,
}

/// The volume under a log directory.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Volume {
    failed: bool,
    /// How many bytes of logs fit on it, if there is a limit.
    capacity: Option<u64>,
    /// How often it was replaced.
    generation: u32,
    /// The process does not use it any more.
    offline: bool,
}

impl Disk {
    fn volume(&self, dir: usize) -> Volume {
        self.dirs.volumes.get(dir).copied().unwrap_or_default()
    }

    /// How a directory is, by its place in `log.dirs`.
    pub fn dir_info(&self, dir: usize) -> DirInfo {
        let Volume { failed, offline, .. } = self.volume(dir);
        DirInfo { path: self.dirs()[dir].clone(), failed, free: self.free(dir), offline }
    }

    /// Whether the process has stopped using a directory.
    pub fn is_offline(&self, dir: usize) -> bool {
        self.volume(dir).offline
    }

    /// The directories that the process uses.
    pub fn online_dirs(&self) -> impl Iterator<Item = usize> {
        (0..self.dirs().len().max(1)).filter(|dir| !self.is_offline(*dir))
    }

    /// The logs in those directories.
    pub fn online_logs(&self) -> impl Iterator<Item = (&TopicPartition, &Log)> {
        self.logs().filter(|(tp, _)| !self.is_offline(self.dir_of(tp)))
    }

    /// The partitions whose logs are in a directory.
    pub fn logs_in(&self, dir: usize) -> Vec<TopicPartition> {
        self.logs().map(|(tp, _)| tp).filter(|tp| self.dir_of(tp) == dir).cloned().collect()
    }

    /// How often a directory's volume was replaced. Each new one has a new id.
    pub fn generation(&self, dir: usize) -> u32 {
        self.volume(dir).generation
    }

    /// The bytes of the logs in a directory, and of the copies on their way there.
    pub fn used(&self, dir: usize) -> u64 {
        let logs = self.logs().filter(|(tp, _)| self.dir_of(tp) == dir).map(|(_, log)| log.size());
        let coming = self.moves().filter(|(_, copy)| copy.to == dir);
        let copies = coming.filter_map(|(tp, copy)| Some(copy.size(self.log(tp)?)));
        logs.chain(copies).map(|size| size as u64).sum()
    }

    fn free(&self, dir: usize) -> Option<u64> {
        self.volume(dir).capacity.map(|capacity| capacity.saturating_sub(self.used(dir)))
    }

    /// Whether a write of so many bytes would succeed.
    pub fn can_write(&self, dir: usize, bytes: usize) -> bool {
        let Volume { failed, offline, .. } = self.volume(dir);
        !failed && !offline && self.free(dir).is_none_or(|free| free >= bytes as u64)
    }

    /// Tries a write of so many bytes. If it fails, the directory goes offline and [`Disk::take_failed_dir`] names it.
    pub fn try_write(&mut self, dir: usize, bytes: usize) -> bool {
        if self.can_write(dir, bytes) {
            return true;
        }
        if !self.is_offline(dir) {
            // The part of the write that did fit has taken the last bytes.
            let capacity = self.volume(dir).capacity.map(|_| self.used(dir));
            self.dirs.volumes[dir] = Volume { offline: true, capacity, ..self.volume(dir) };
            self.dirs.failures.push(dir);
            self.end_moves(dir);
        }
        false
    }

    /// A directory that has gone offline since the last call (`LogDirFailureChannel`).
    pub fn take_failed_dir(&mut self) -> Option<usize> {
        (!self.dirs.failures.is_empty()).then(|| self.dirs.failures.remove(0))
    }

    /// A process starts: it uses every directory that it can read.
    pub(super) fn mount(&mut self) {
        self.dirs.failures.clear();
        let count = self.dirs().len();
        self.dirs.volumes.resize(count, Volume::default());
        for dir in 0..count {
            self.dirs.volumes[dir].offline = self.volume(dir).failed;
            if self.is_offline(dir) {
                self.end_moves(dir);
                self.clean_shutdown = None;
            }
        }
    }

    /// Does something to the volume under a directory. Returns the logs that are gone by it.
    pub fn impair(&mut self, dir: usize, fault: DiskFault) -> Vec<TopicPartition> {
        let before = self.volume(dir);
        self.dirs.volumes[dir] = match fault {
            DiskFault::Fail => Volume { failed: true, ..before },
            DiskFault::Fill(free) => Volume { capacity: Some(self.used(dir).saturating_add(free)), ..before },
            DiskFault::Repair => Volume { failed: false, capacity: None, ..before },
            DiskFault::Replace => Volume { generation: before.generation + 1, ..Volume::default() },
        };
        if fault != DiskFault::Replace {
            return Vec::new();
        }
        self.end_moves(dir);
        self.clean_shutdown = None;
        let gone = self.logs_in(dir);
        for tp in &gone {
            self.delete(tp);
        }
        gone
    }
}
