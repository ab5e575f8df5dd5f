//! Detects disk faults that are fatal to a node.

use crate::machine::Ctx;
use crate::machine::logging::log;
use crate::machine::logging::loggers::LOG_MANAGER;
use crate::storage::Disk;

/// Returns the reason that a process can't start on this disk, if any. Startup skips an unreadable directory but fails
/// on a full one, because loading the logs writes to it.
pub(super) fn startup_failure(disk: &Disk, metadata_dir: Option<usize>) -> Option<String> {
    let full_dir = disk.online_dirs().find(|dir| !disk.can_write(*dir, 1));
    let no_space_message = |dir: usize| format!("it cannot start: no space is left in log dir {}", disk.dirs()[dir]);
    fatal_fault(disk, metadata_dir).or_else(|| full_dir.map(no_space_message))
}

/// Returns the reason that a process can't keep running on this disk, if any.
pub(super) fn fatal_fault(disk: &Disk, metadata_dir: Option<usize>) -> Option<String> {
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

/// Logs what a broker finds when it can't start on this disk.
pub(super) fn log_failed_start(disk: &Disk, ctx: &mut Ctx<'_>) {
    if let Some(dir) = disk.online_dirs().find(|dir| !disk.can_write(*dir, 1)) {
        log!(
            ctx,
            Error,
            LOG_MANAGER,
            "Error while loading log dir {}\njava.io.IOException: No space left on device",
            disk.dirs()[dir]
        );
    } else if disk.online_dirs().next().is_none() {
        log!(
            ctx,
            Error,
            LOG_MANAGER,
            "Shutdown broker because none of the specified log dirs from {} can be created or validated",
            disk.dirs().join(", ")
        );
    }
}
