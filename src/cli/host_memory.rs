//! Chooses the default memory limit from what this process can really get.
//!
//! Only Linux is asked. Elsewhere, the files are missing, so there's no limit unless the user sets one.

use std::path::Path;
use terrarium_sim::sim::{MEGABYTE, set_default_memory_limit};

/// The environment variable that replaces the default. Unlike `limit memory`, it also applies to a saved session.
const MEMORY_ENV_VAR: &str = "TERRARIUM_MEMORY_MB";

/// The address space for the program, its threads, and what one step can allocate before the limit is checked.
const RESERVED_BYTES: u64 = 548 * MEGABYTE;

/// Sets the limit for every simulation that this process starts from now on.
#[expect(clippy::disallowed_methods, reason = "the engine can't look at its host, so the CLI does")]
pub(super) fn apply_default_limit() -> Result<(), String> {
    let limit = match std::env::var_os(MEMORY_ENV_VAR).filter(|value| !value.is_empty()) {
        Some(value) => {
            let value = value.to_string_lossy();
            let megabytes = value.parse::<u64>().ok().filter(|megabytes| *megabytes > 0);
            let invalid =
                || format!("invalid {MEMORY_ENV_VAR} `{value}`: expected a number of megabytes, such as 4000");
            Some(megabytes.ok_or_else(invalid)?.saturating_mul(MEGABYTE))
        }
        None => host_limit(&|path| std::fs::read_to_string(path).ok()),
    };
    if let Some(bytes) = limit {
        set_default_memory_limit(bytes);
    }
    Ok(())
}

type ReadFile<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Returns the limit in bytes. It leaves a margin, because the engine only estimates its memory.
fn host_limit(read: ReadFile<'_>) -> Option<u64> {
    let meminfo = |label| Some(number_after(&read("/proc/meminfo")?, label)?.saturating_mul(1_024));
    let physical = meminfo("MemTotal:").map(|ram| ram.saturating_add(meminfo("SwapTotal:").unwrap_or(0)));
    let resident = physical.into_iter().chain(cgroup_limit(read)).map(|bytes| bytes / 5 * 4);
    let ulimits = ["Max address space", "Max data size"].map(|label| number_after(&read("/proc/self/limits")?, label));
    // The allocator can reserve twice the size of a large record, without touching the rest.
    let mapped = ulimits.into_iter().flatten().map(|bytes| (bytes.saturating_sub(RESERVED_BYTES) / 2).max(bytes / 4));
    resident.chain(mapped).min()
}

/// Returns the lowest memory limit of the process's control group and its ancestors, in either version of cgroups.
fn cgroup_limit(read: ReadFile<'_>) -> Option<u64> {
    let groups = read("/proc/self/cgroup")?;
    let limits = groups.lines().filter_map(|line| {
        let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
        let (root, file) = match controllers {
            "" => ("/sys/fs/cgroup", "memory.max"),
            "memory" => ("/sys/fs/cgroup/memory", "memory.limit_in_bytes"),
            _ => return None,
        };
        let limit = |group: &Path| read(&format!("{root}{}/{file}", group.to_str()?.trim_end_matches('/')));
        Path::new(group).ancestors().filter_map(|group| limit(group)?.trim().parse::<u64>().ok()).min()
    });
    limits.min()
}

/// Returns the number that follows `label` at the start of a line, or `None` for a word such as `unlimited`.
fn number_after(text: &str, label: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(label))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    /// Each file lowers the limit that the ones before it give.
    const FILES: [(&str, &str); 6] = [
        ("/proc/self/cgroup", "4:memory:/docker/a\n1:cpu:/\n0::/jobs/b\n"),
        ("/sys/fs/cgroup/jobs/b/memory.max", "max\n"),
        ("/proc/meminfo", "MemTotal:  8000000 kB\nMemFree:  5 kB\nSwapTotal:  2000000 kB\n"),
        ("/sys/fs/cgroup/jobs/memory.max", "5000000000\n"),
        ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "2000000000\n"),
        ("/proc/self/limits", "Max data size  unlimited  unlimited\nMax address space  2048000000  unlimited\n"),
    ];

    fn read(files: &[(&str, &str)], path: &str) -> Option<String> {
        files.iter().find(|(name, _)| *name == path).map(|(_, text)| (*text).into())
    }

    #[test]
    fn the_tightest_constraint_decides() {
        let megabytes = |count| host_limit(&|path| read(&FILES[..count], path)).map(|bytes| bytes / MEGABYTE);
        assert_eq!([2, 3, 4, 5, 6].map(megabytes), [None, Some(8_192), Some(4_000), Some(1_600), Some(750)]);
    }

    #[test]
    fn a_damaged_file_does_not_hide_the_others() {
        for seed in 0..500 {
            let mut rng = Rng::stream(seed, "host memory");
            let (name, text) = FILES[rng.below(6) as usize];
            let mut text = text.to_owned();
            let piece = [":", "\n", "é", "/", "999999999999"][rng.below(5) as usize];
            text.insert_str(rng.below(text.len() as u64) as usize, piece);
            let limit = host_limit(&|path| if path == name { Some(text.clone()) } else { read(&FILES, path) });
            assert!(limit.is_some_and(|bytes| bytes <= 1_600 * MEGABYTE), "seed {seed}");
        }
    }
}
