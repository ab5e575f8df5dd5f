//! Disk faults: filling up, failing, repair, and replacement.

use super::CommandError;
use super::host::{Host, Node};
use super::world::World;
use crate::base::{EventId, HostId, TopicPartition};
use crate::check::Allowance;
use crate::storage::{DirInfo, DiskFault};

impl World {
    /// Returns the state of a host's log directories. Clients have none.
    pub fn log_dirs(&self, host: HostId) -> Vec<DirInfo> {
        let disk = &self.host(host).disk;
        (0..disk.dirs().len()).map(|dir| disk.dir_info(dir)).collect()
    }

    /// Returns `true` if the broker has taken the directory that contains this partition's log offline.
    pub fn is_log_offline(&self, host: HostId, tp: &TopicPartition) -> bool {
        let disk = &self.host(host).disk;
        disk.is_offline(disk.dir_of(&self.split_partition(tp).1))
    }

    /// Returns the directory at `path`, or all directories if `path` is `None`.
    fn matching_dirs(&self, host: HostId, path: Option<&str>) -> Vec<usize> {
        let dirs = self.host(host).disk.dirs();
        let matches_path =
            |dir: &usize| path.is_none_or(|path| dirs[*dir].trim_end_matches('/') == path.trim_end_matches('/'));
        (0..dirs.len()).filter(matches_path).collect()
    }

    pub(super) fn check_disk_fault(
        &self,
        host: HostId,
        path: Option<&str>,
        fault: DiskFault,
    ) -> Result<(), CommandError> {
        let (name, dirs) = (self.host_name(host), self.matching_dirs(host, path));
        let Node::Server(server) = &self.host(host).node else { return Ok(()) };
        let has_controller_log =
            server.controller_listener().is_some() && server.metadata_dir().is_some_and(|dir| dirs.contains(&dir));
        Err(CommandError(match (path, fault) {
            (Some(path), _) if dirs.is_empty() => {
                format!("unknown log directory {path}: {name} has {}", self.host(host).disk.dirs().join(", "))
            }
            (_, DiskFault::Replace) if has_controller_log => {
                format!(
                    "cannot replace the disk with the metadata log: {name} is a controller, and that isn't \
                     supported. Use `repair disk` instead"
                )
            }
            (_, DiskFault::Replace) if self.is_running(host) => {
                format!("cannot replace a disk while {name} is running: stop it first")
            }
            _ => return Ok(()),
        }))
    }

    pub(super) fn apply_disk_fault(&mut self, host: HostId, path: Option<&str>, fault: DiskFault, cause: EventId) {
        for dir in self.matching_dirs(host, path) {
            let Host { node: Node::Server(server), disk, .. } = self.host_mut(host) else { return };
            let end_offsets: Vec<_> = disk.impair(dir, fault).into_iter().map(|tp| (tp, 0)).collect();
            if fault == DiskFault::Replace && server.metadata_dir() == Some(dir) {
                server.lose_metadata_log();
            }
            let node = server.id();
            self.report_log_truncation(cause, (node, Allowance::DiskReplaced), &end_offsets);
        }
    }
}
