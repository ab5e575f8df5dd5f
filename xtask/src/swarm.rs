//! `cargo xtask swarm`: checks all guarantees against random clusters, loads, and faults, running many seeds in
//! parallel on all cores.

use crate::project::Project;
use crate::report::Outcome;
use crate::steps::{output, run, step};
use crate::test::Tier;
use anyhow::{Context, Result, bail};
use lexopt::prelude::*;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;

/// The cargo profile. It has the release optimizations that are cheap to build, and it lets panics be caught.
const PROFILE: &str = "swarm";

/// Seeds per process. It's small so that failures show up quickly.
const SEEDS_PER_PROCESS: u64 = 20;

/// An exemption may apply to this share of the seeds. A higher one suggests that it hides a bug.
const MAX_EXEMPT_PERCENT: u64 = 3;

/// It may also apply to this many more, because a small sample can be unlucky.
const EXEMPT_MARGIN: u64 = 4;

/// How many seeds needed each exemption.
type Exemptions = BTreeMap<String, u64>;

pub struct Options {
    seeds: u64,
    from: u64,
    jobs: usize,
}

impl Options {
    pub fn parse(arguments: &mut lexopt::Parser) -> Result<Self> {
        let mut options = Self::new(100, fresh_seed());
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

    fn new(seeds: u64, from: u64) -> Self {
        let jobs = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        Self { seeds, from, jobs }
    }
}

fn fresh_seed() -> u64 {
    RandomState::new().hash_one(()) % 1_000_000_000_000
}

/// Explores the seeds. Returns `false` if any of them failed, or if an exemption is too common.
pub fn run_all(project: &Project, options: &Options) -> Result<bool> {
    explore_all(project, &step("building the native binary", || build(project))?, options)
}

fn explore_all(project: &Project, terrarium: &Path, options: &Options) -> Result<bool> {
    let commit = output(project.command("git").args(["describe", "--always", "--dirty"])).unwrap_or_default();
    println!("exploring {} seeds from {} at commit {}", options.seeds, options.from, commit.trim());
    let exemptions = Mutex::new(Exemptions::new());
    let ranges = ranges(options.from, options.seeds);
    let (next, failed) = (Mutex::new(ranges.into_iter()), Mutex::new(0));
    std::thread::scope(|scope| -> Result<()> {
        let work = || -> Result<()> {
            loop {
                let Some((from, seeds)) = next.lock().expect("a swarm job panicked").next() else { return Ok(()) };
                if !explore(terrarium, from, seeds, &exemptions)? {
                    *failed.lock().expect("a swarm job panicked") += 1;
                }
            }
        };
        let jobs: Vec<_> = (0..options.jobs).map(|_| scope.spawn(work)).collect();
        jobs.into_iter().try_for_each(|job| job.join().expect("a swarm job panicked"))
    })?;
    let failed = failed.into_inner().expect("a swarm job panicked");
    if failed > 0 {
        println!(
            "to reproduce: `cargo xtask swarm --seeds 1 --from SEED`, or `terrarium run FILE --seed SEED` with \
         its script"
        );
    }
    let exemptions = exemptions.into_inner().expect("a swarm job panicked");
    for (name, count) in &exemptions {
        let verdict = if is_common(*count, options.seeds) { ", which is too many" } else { "" };
        println!("exemption {name}: {count} of {} seeds{verdict}", options.seeds);
    }
    Ok(failed == 0 && !exemptions.values().any(|count| is_common(*count, options.seeds)))
}

fn is_common(count: u64, seeds: u64) -> bool {
    count > seeds * MAX_EXEMPT_PERCENT / 100 + EXEMPT_MARGIN
}

/// Runs the swarm as part of `cargo xtask test --ci`. It reuses the debug binary from the other parts, because building a
/// faster one would take longer than running all these seeds.
pub fn test_part(project: &Project, tier: Tier) -> Result<Outcome> {
    let seeds = tier.pick(40, 200);
    run(&mut project.build_terrarium())?;
    if !explore_all(project, &project.terrarium("debug"), &Options::new(seeds, tier.pick(1, fresh_seed())))? {
        bail!("a seed failed, or an exemption is too common: see above");
    }
    Ok(Outcome::Passed(format!("{seeds} seeds")))
}

fn build(project: &Project) -> Result<PathBuf> {
    run(&mut project.cargo(&["build", "--profile", PROFILE, "--bin=terrarium"]))?;
    Ok(project.terrarium(PROFILE))
}

fn explore(terrarium: &Path, from: u64, seeds: u64, exemptions: &Mutex<Exemptions>) -> Result<bool> {
    let mut command = Command::new(terrarium);
    command.arg("explore").arg("--seeds").arg(seeds.to_string()).arg("--from").arg(from.to_string());
    // Panics are reported on stdout, along with the script that caused them.
    let result = command.arg("--verbose").output().context("cannot start terrarium")?;
    let stdout = String::from_utf8_lossy(&result.stdout);
    let is_passed_seed = |line: &&str| line.starts_with("seed ") && line.contains(" · trace ");
    print!("{}", stdout.split_inclusive('\n').filter(|line| !is_passed_seed(line)).collect::<String>());
    count_exemptions(&String::from_utf8_lossy(&result.stderr), &mut exemptions.lock().expect("a swarm job panicked"));
    match result.status.code() {
        Some(0) => Ok(true),
        Some(1) => Ok(false),
        _ => bail!("terrarium explore --from {from} --seeds {seeds} failed ({})", result.status),
    }
}

/// Counts the lines that look like `exemption NAME in seed 7`.
fn count_exemptions(stderr: &str, exemptions: &mut Exemptions) {
    for (name, _) in stderr.lines().filter_map(|line| line.strip_prefix("exemption ")?.split_once(' ')) {
        *exemptions.entry(name.to_owned()).or_default() += 1;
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
    fn exemptions_are_counted_by_name_and_may_not_be_common() {
        let mut exemptions = Exemptions::new();
        count_exemptions(
            "exemption A in seed 1\nterrarium: other\nexemption B in seed 1\nexemption A in seed 2\n",
            &mut exemptions,
        );
        assert_eq!(exemptions, Exemptions::from([("A".into(), 2), ("B".into(), 1)]));
        assert_eq!(
            [(2, 40), (10, 40), (30, 1_000), (60, 1_000)].map(|(n, seeds)| is_common(n, seeds)),
            [false, true, false, true]
        );
    }

    #[test]
    fn ranges_cover_every_seed() {
        assert_eq!(ranges(7, 45), [(7, 20), (27, 20), (47, 5)]);
        assert_eq!(ranges(1, 1), [(1, 1)]);
    }
}
