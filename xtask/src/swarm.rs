//! `cargo xtask swarm`: checks all guarantees against random clusters, loads, and faults, running many seeds in
//! parallel on all cores.

use crate::project::Project;
use crate::report::Outcome;
use crate::steps::{output, run, step};
use crate::test::Tier;
use anyhow::{Context, Result, bail};
use lexopt::prelude::*;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;

/// The cargo profile. It has the release optimizations that are cheap to build, and it lets panics be caught.
const PROFILE: &str = "swarm";

/// Seeds per process. It's small so that failures show up quickly.
const SEEDS_PER_PROCESS: u64 = 20;

pub struct Options {
    seeds: u64,
    from: u64,
    jobs: usize,
}

impl Options {
    pub fn parse(arguments: &mut lexopt::Parser) -> Result<Self> {
        let mut options = Self::new(100);
        while let Some(argument) = arguments.next()? {
            match argument {
                Long("seeds") => options.seeds = arguments.value()?.parse()?,
                Long("from") => options.from = arguments.value()?.parse()?,
                Long("jobs") => options.jobs = arguments.value()?.parse::<usize>()?.max(1),
                other => return Err(other.unexpected().into()),
            }
        }
        Ok(options)
    }

    fn new(seeds: u64) -> Self {
        let jobs = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        Self { seeds, from: 1, jobs }
    }
}

/// Explores the seeds. Returns `false` if any of them failed.
pub fn run_all(project: &Project, options: &Options) -> Result<bool> {
    explore_all(project, &step("building the native binary", || build(project))?, options)
}

fn explore_all(project: &Project, terrarium: &Path, options: &Options) -> Result<bool> {
    let commit = output(project.command("git").args(["describe", "--always", "--dirty"])).unwrap_or_default();
    let ranges = ranges(options.from, options.seeds);
    let (next, failed) = (Mutex::new(ranges.into_iter()), Mutex::new(0));
    std::thread::scope(|scope| -> Result<()> {
        let work = || -> Result<()> {
            loop {
                let Some((from, seeds)) = next.lock().expect("a swarm job panicked").next() else { return Ok(()) };
                if !explore(terrarium, from, seeds)? {
                    *failed.lock().expect("a swarm job panicked") += 1;
                }
            }
        };
        let jobs: Vec<_> = (0..options.jobs).map(|_| scope.spawn(work)).collect();
        jobs.into_iter().try_for_each(|job| job.join().expect("a swarm job panicked"))
    })?;
    let failed = failed.into_inner().expect("a swarm job panicked");
    if failed > 0 {
        println!("at commit {}", commit.trim());
        println!(
            "to reproduce: `cargo xtask swarm --seeds 1 --from SEED`, or `terrarium run FILE --seed SEED` with \
         its script"
        );
    }
    Ok(failed == 0)
}

/// Runs the swarm as part of `cargo xtask test`. It reuses the debug binary from the other parts, which checks more
/// assertions. Building a faster one would take longer than running all these seeds.
pub fn test_part(project: &Project, tier: Tier) -> Result<Outcome> {
    let seeds = tier.pick(40, 200);
    run(&mut project.build_terrarium())?;
    if !explore_all(project, &project.terrarium("debug"), &Options::new(seeds))? {
        bail!("at least one of {seeds} seeds failed: see its script above");
    }
    Ok(Outcome::Passed(format!("{seeds} seeds")))
}

fn build(project: &Project) -> Result<PathBuf> {
    run(&mut project.cargo(&["build", "--profile", PROFILE, "--bin=terrarium"]))?;
    Ok(project.terrarium(PROFILE))
}

fn explore(terrarium: &Path, from: u64, seeds: u64) -> Result<bool> {
    let mut command = Command::new(terrarium);
    command.arg("explore").arg("--seeds").arg(seeds.to_string()).arg("--from").arg(from.to_string());
    // Panics are reported on stdout, along with the script that caused them.
    let result = command.stderr(Stdio::null()).output().context("cannot start terrarium")?;
    print!("{}", String::from_utf8_lossy(&result.stdout));
    match result.status.code() {
        Some(0) => Ok(true),
        Some(1) => Ok(false),
        _ => bail!("terrarium explore --from {from} --seeds {seeds} failed ({})", result.status),
    }
}

/// Returns each process's first seed and number of seeds.
fn ranges(from: u64, seeds: u64) -> Vec<(u64, u64)> {
    let starts = (0..seeds).step_by(SEEDS_PER_PROCESS as usize);
    starts.map(|start| (from + start, SEEDS_PER_PROCESS.min(seeds - start))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_cover_every_seed() {
        assert_eq!(ranges(7, 45), [(7, 20), (27, 20), (47, 5)]);
        assert_eq!(ranges(1, 1), [(1, 1)]);
    }
}
