//! Waits for the page's sources to change.

use anyhow::{Context, Result};
use notify::{Event, EventKind, RecommendedWatcher, RecursiveMode, Watcher};
use std::path::Path;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

/// How long to wait for more changes. Editors save a file in several steps, and switching branches writes many files.
const DEBOUNCE: Duration = Duration::from_millis(150);

/// The directories that the page is built from.
const FOLDERS: [&str; 7] = ["crates", "src", "www", "lab/examples", "lab/host", "lab/panel", "lab/realm"];
/// The other files that it's built from.
const FILES: [&str; 2] = ["index.html", "Cargo.toml"];

/// Collects source changes from the time it's created.
pub struct Sources {
    changes: Receiver<()>,
    /// Dropping this stops the watch.
    _watcher: RecommendedWatcher,
}

impl Sources {
    pub fn watch(root: &Path) -> Result<Self> {
        let (sender, changes) = channel();
        let top = root.to_owned();
        let mut watcher = notify::recommended_watcher(move |event: notify::Result<Event>| {
            if event.is_ok_and(|event| is_change(&event, &top)) {
                // The receiver is only dropped when the process exits.
                let _ignored = sender.send(());
            }
        })?;
        for folder in FOLDERS {
            watcher
                .watch(&root.join(folder), RecursiveMode::Recursive)
                .with_context(|| format!("watching {folder}"))?;
        }
        // Editors save by renaming a new file over the old one, which only a watch on the directory detects.
        watcher.watch(root, RecursiveMode::NonRecursive).context("watching the project's root")?;
        Ok(Self { changes, _watcher: watcher })
    }

    /// Waits for a change, and then for things to settle. Changes since the previous call count too.
    pub fn wait(&self) -> Result<()> {
        self.changes.recv().context("the file watcher stopped")?;
        while self.changes.recv_timeout(DEBOUNCE).is_ok() {}
        Ok(())
    }
}

/// Ignores reads, and the files that a build writes next to the sources.
fn is_change(event: &Event, root: &Path) -> bool {
    let is_source = |path: &Path| {
        path.strip_prefix(root).is_ok_and(|path| {
            FOLDERS.iter().any(|folder| path.starts_with(folder)) || FILES.iter().any(|file| path == Path::new(file))
        })
    };
    !matches!(event.kind, EventKind::Access(_)) && event.paths.iter().any(|path| is_source(path))
}

#[cfg(test)]
mod tests {
    use super::*;
    use notify::event::{AccessKind, CreateKind, ModifyKind};

    #[test]
    fn only_writes_to_sources_count_as_changes() {
        let root = Path::new("project");
        let event = |kind, path: &str| Event::new(kind).add_path(root.join(path));
        assert!(is_change(&event(EventKind::Modify(ModifyKind::Any), "src/sim/world.rs"), root));
        assert!(is_change(&event(EventKind::Create(CreateKind::File), "index.html"), root));
        assert!(!is_change(&event(EventKind::Access(AccessKind::Any), "src/lib.rs"), root));
        assert!(!is_change(&event(EventKind::Modify(ModifyKind::Any), "target/debug/page.d"), root));
        assert!(!is_change(&event(EventKind::Modify(ModifyKind::Any), "Cargo.lock"), root));
    }
}
