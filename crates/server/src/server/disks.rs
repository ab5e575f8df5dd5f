//! The disk faults that a node does not survive.

use crate::storage::Disk;

/// Why a process cannot start on this disk, if it cannot. It passes over a directory that it cannot read, but not over a
/// full one: loading the logs writes to it.
pub(super) fn prevents_start(disk: &Disk, metadata_dir: Option<usize>) -> Option<String> {
    let full = disk.online_dirs().find(|dir| !disk.can_write(*dir, 1));
    let no_room = |dir: usize| format!("it cannot start: no space is left in log dir {}", disk.dirs()[dir]);
    ends_process(disk, metadata_dir).or_else(|| full.map(no_room))
}

/// Why a process cannot go on with this disk, if it cannot.
pub(super) fn ends_process(disk: &Disk, metadata_dir: Option<usize>) -> Option<String> {
    if let Some(dir) = metadata_dir.filter(|dir| disk.is_offline(*dir)) {
        let info = disk.dir_info(dir);
        return Some(format!(
            "the metadata log dir {} {}",
            info.path,
            if info.failed { "has failed" } else { "is full" }
        ));
    }
    disk.online_dirs().next().is_none().then(|| format!("all log dirs in {} have failed", disk.dirs().join(", ")))
}
