//! The volume under each log directory, which can fill up, fail, and be repaired or replaced.
//!
//! Kafka doesn't monitor its disks. It only discovers a bad one when a write fails, and it treats a full disk like a
//! broken one. The directory stays *offline* until the process restarts, even if the volume recovers.

use super::disk::Disk;
use super::log::Log;
use crate::base::TopicPartition;
pub use crate::base::reports::DirInfo;
use serde::{Deserialize, Serialize};

/// A fault or repair to apply to a log directory's volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DiskFault {
    /// Every write fails, and the volume is unreadable on startup.
    Fail,
    /// Other files fill the volume, leaving this many bytes free.
    Fill(u64),
    /// The volume works again and has free space. Its logs are intact.
    Repair,
    /// The volume is replaced with an empty, formatted one.
    Replace,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Volume {
    has_failed: bool,
    /// The space available for logs in bytes, or `None` if it's unlimited.
    capacity: Option<u64>,
    /// How many times the volume has been replaced.
    generation: u32,
    /// Whether the process has stopped using the volume.
    is_offline: bool,
}

impl Disk {
    fn volume(&self, dir: usize) -> Volume {
        self.dirs.volumes.get(dir).copied().unwrap_or_default()
    }

    /// Returns the status of the directory at index `dir` in `log.dirs`.
    pub fn dir_info(&self, dir: usize) -> DirInfo {
        let Volume { has_failed: failed, is_offline: offline, .. } = self.volume(dir);
        DirInfo { path: self.dirs()[dir].clone(), failed, free: self.free_bytes(dir), offline }
    }

    /// Returns `true` if the process has stopped using the directory.
    pub fn is_offline(&self, dir: usize) -> bool {
        self.volume(dir).is_offline
    }

    pub fn online_dirs(&self) -> impl Iterator<Item = usize> {
        (0..self.dirs().len().max(1)).filter(|dir| !self.is_offline(*dir))
    }

    pub fn online_logs(&self) -> impl Iterator<Item = (&TopicPartition, &Log)> {
        self.logs().filter(|(tp, _)| !self.is_offline(self.dir_of(tp)))
    }

    pub fn logs_in(&self, dir: usize) -> Vec<TopicPartition> {
        self.logs().map(|(tp, _)| tp).filter(|tp| self.dir_of(tp) == dir).cloned().collect()
    }

    /// Returns how many times the directory's volume has been replaced. Each replacement gets a new directory ID.
    pub fn generation(&self, dir: usize) -> u32 {
        self.volume(dir).generation
    }

    /// Returns the bytes used by a directory's logs, including partial copies of logs that are moving there.
    pub fn used(&self, dir: usize) -> u64 {
        let logs = self.logs().filter(|(tp, _)| self.dir_of(tp) == dir).map(|(_, log)| log.size());
        let incoming = self.moves().filter(|(_, copy)| copy.to == dir);
        let copies = incoming.filter_map(|(tp, copy)| Some(copy.size(self.log(tp)?)));
        logs.chain(copies).map(|size| size as u64).sum()
    }

    fn free_bytes(&self, dir: usize) -> Option<u64> {
        self.volume(dir).capacity.map(|capacity| capacity.saturating_sub(self.used(dir)))
    }

    pub fn can_write(&self, dir: usize, bytes: usize) -> bool {
        let Volume { has_failed: failed, is_offline: offline, .. } = self.volume(dir);
        !failed && !offline && self.free_bytes(dir).is_none_or(|free| free >= bytes as u64)
    }

    /// Attempts a write of `bytes` bytes. If it fails, the directory goes offline and [`Disk::take_failed_dir`] reports
    /// it.
    pub fn try_write(&mut self, dir: usize, bytes: usize) -> bool {
        if self.can_write(dir, bytes) {
            return true;
        }
        if !self.is_offline(dir) {
            // The partial write used up the remaining space.
            let capacity = self.volume(dir).capacity.map(|_| self.used(dir));
            self.dirs.volumes[dir] = Volume { is_offline: true, capacity, ..self.volume(dir) };
            self.dirs.failures.push(dir);
            self.cancel_moves(dir);
        }
        false
    }

    /// Returns the next directory that went offline and hasn't been reported yet (`LogDirFailureChannel`).
    pub fn take_failed_dir(&mut self) -> Option<usize> {
        (!self.dirs.failures.is_empty()).then(|| self.dirs.failures.remove(0))
    }

    /// Brings every readable directory online when a process starts.
    pub(super) fn mount(&mut self) {
        self.dirs.failures.clear();
        let count = self.dirs().len();
        self.dirs.volumes.resize(count, Volume::default());
        for dir in 0..count {
            self.dirs.volumes[dir].is_offline = self.volume(dir).has_failed;
            if self.is_offline(dir) {
                self.cancel_moves(dir);
                self.clean_shutdown = None;
            }
        }
    }

    /// Applies `fault` to a directory's volume. Returns the partitions whose logs were lost.
    pub fn impair(&mut self, dir: usize, fault: DiskFault) -> Vec<TopicPartition> {
        let before = self.volume(dir);
        self.dirs.volumes[dir] = match fault {
            DiskFault::Fail => Volume { has_failed: true, ..before },
            DiskFault::Fill(free) => Volume { capacity: Some(self.used(dir).saturating_add(free)), ..before },
            DiskFault::Repair => Volume { has_failed: false, capacity: None, ..before },
            DiskFault::Replace => Volume { generation: before.generation + 1, ..Volume::default() },
        };
        if fault != DiskFault::Replace {
            return Vec::new();
        }
        self.cancel_moves(dir);
        self.clean_shutdown = None;
        let lost = self.logs_in(dir);
        for tp in &lost {
            self.delete(tp);
        }
        lost
    }
}
