//! Runs the page's tests in a real browser.

use crate::pack::{self, CargoOutput, Site};
use crate::project::Project;
use crate::report::Outcome;
use crate::server::{self, LiveSite};
use crate::steps::run;
use crate::test::Tier;
use crate::{offline, one_file, scorm, setup, test};
use anyhow::{Context, Result, bail};
use std::env;
use std::fs;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{iter, thread};

/// Every file in here that ends in `.test.mjs` is a test.
const FOLDER: &str = "tests/browser";

/// Benchmarks the page's worker against the native binary.
const WASM_BENCHMARK: &str = "tests/browser/beside-native.mjs";

/// The executable names of Chromium and related browsers. The headless shell has no browser UI, so it takes less CPU time.
const BROWSERS: [&str; 6] =
    ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"];

pub const NO_BROWSER: &str = "install the Debian package chromium, or set CHROME_PATH to a Chrome executable";

/// How many test files run at a time. Tests often wait for playback, so it takes three to keep two cores busy.
const CONCURRENCY: usize = 3;

/// The files that take the longest, which start first.
const SLOWEST_TESTS: [&str; 2] = ["lessons.test.mjs", "walk.test.mjs"];

/// Returns the time limit for each test file, so that a test that hangs fails instead of blocking the whole run.
fn timeout(tier: Tier) -> String {
    format!("--test-timeout={}", tier.pick(20, 90) * 60_000)
}

/// Serves the page on a free port and runs the tier's tests against it.
pub fn test_part(project: &Project, tier: Tier) -> Result<Outcome> {
    run_files(project, tier, tests(project)?)
}

/// Submits every right and wrong program to its open task.
pub fn test_task_solutions(project: &Project) -> Result<Outcome> {
    run_files(project, Tier::Full, vec![project.root.join(FOLDER).join("task-solutions.mjs")])
}

fn run_files(project: &Project, tier: Tier, files: Vec<PathBuf>) -> Result<Outcome> {
    if let Some(skipped) = test::skip_without_node(project) {
        return Ok(skipped);
    }
    let Some(browser) = find_browser() else {
        return Ok(Outcome::Skipped(NO_BROWSER.into()));
    };
    setup::npm_packages(project)?;
    setup::MDBOOK.install(project)?;
    let site = pack::build_site(project, pack::BuildOptions::default(), CargoOutput::Inherit)?;
    // Also build the page as it's deployed, with offline support. The tests serve this one themselves.
    let mut deployed_site = site.clone();
    offline::add(&mut deployed_site);
    let built = project.target.join("page-for-hosts");
    pack::write(&deployed_site, &built)?;
    let page = one_file::build(project, &site, pack::BuildOptions::default())?;
    fs::write(built.join(one_file::NAME), &page)?;
    pack::write(&scorm::files(project, &page)?, &built.join("scorm"))?;
    let address = server::start(server::listen(0)?, LiveSite::new(site, false))?;
    run(&mut project.build_terrarium())?;

    // Returns a test file's output if it failed.
    let failure = |file: &PathBuf| {
        let mut node = project.command("node");
        node.args(["--test", &timeout(tier)]).arg(file).env("TERRARIUM_TIER", tier.pick("ci", "full"));
        node.env("TERRARIUM_URL", &address).env("TERRARIUM_BUILT", &built);
        node.env("TERRARIUM_BIN", project.terrarium("debug")).env("CHROME_PATH", &browser);
        let output = node.stderr(Stdio::inherit()).output();
        let text =
            output.as_ref().map_or_else(ToString::to_string, |it| String::from_utf8_lossy(&it.stdout).into_owned());
        let text = format!("-- {}\n{text}", file.display());
        if !output.is_ok_and(|it| it.status.success()) {
            println!("-- {} failed", file.display());
            return Some(text);
        }
        println!("{text}");
        None
    };

    // Node would run the files in alphabetical order, which leaves a core idle during the walk.
    let next = AtomicUsize::new(0);
    let work = || {
        let queue = iter::from_fn(|| files.get(next.fetch_add(1, Ordering::Relaxed)));
        Vec::from_iter(queue.filter_map(|file| Some((file, failure(file)?))))
    };
    let failed = thread::scope(|scope| {
        [(); CONCURRENCY].map(|()| scope.spawn(work)).map(|it| it.join().expect("a test runner panicked")).concat()
    });

    // Failures come last, so that they're still there if only the end of a log is kept.
    for (_, text) in &failed {
        println!("{text}");
    }
    if !failed.is_empty() {
        bail!("browser tests failed in {:?}", Vec::from_iter(failed.iter().filter_map(|(file, _)| file.file_name())));
    }
    Ok(test::passed())
}

/// Runs the same scenarios in the release page's worker, in a browser, and in the native binary.
pub fn bench_against_native(project: &Project, site: Site) -> Result<()> {
    let Some(browser) = find_browser() else { bail!("{NO_BROWSER}") };
    let address = server::start(server::listen(0)?, LiveSite::new(site, false))?;
    run(&mut project.cargo(&["build", "--release", "--bin=terrarium"]))?;
    let mut node = project.command("node");
    node.arg(WASM_BENCHMARK).env("TERRARIUM_URL", address);
    node.env("TERRARIUM_BIN", project.terrarium("release")).env("CHROME_PATH", browser);
    run(&mut node)
}

/// Retakes the manual's screenshots.
pub fn screenshots(project: &Project) -> Result<()> {
    let Some(browser) = find_browser() else { bail!("{NO_BROWSER}") };
    setup::npm_packages(project)?;
    let site = pack::build_site(project, pack::BuildOptions::default(), CargoOutput::Inherit)?;
    let address = server::start(server::listen(0)?, LiveSite::new(site, false))?;
    let mut node = project.command("node");
    node.args(["tests/browser/screenshots.mjs", "docs/images"]);
    run(node.env("TERRARIUM_URL", address).env("CHROME_PATH", browser))
}

fn tests(project: &Project) -> Result<Vec<PathBuf>> {
    let folder = fs::read_dir(project.root.join(FOLDER)).with_context(|| format!("reading {FOLDER}"))?;
    let paths = folder.map(|entry| entry.map(|entry| entry.path())).collect::<Result<Vec<_>, _>>()?;
    let is_test = |path: &PathBuf| path.to_string_lossy().ends_with(".test.mjs");
    let mut tests: Vec<_> = paths.into_iter().filter(is_test).collect();
    tests.sort_by_key(|path| (!SLOWEST_TESTS.iter().any(|name| path.ends_with(name)), path.clone()));
    if tests.is_empty() {
        bail!("missing tests in {FOLDER}");
    }
    Ok(tests)
}

/// Finds a browser: CHROME_PATH, or else the first one on the PATH, or else Chrome's macOS location.
pub fn find_browser() -> Option<PathBuf> {
    let from_env = env::var_os("CHROME_PATH").map(PathBuf::from);
    let path = env::var_os("PATH").unwrap_or_default();
    let on_path = BROWSERS.into_iter().flat_map(|name| env::split_paths(&path).map(move |folder| folder.join(name)));
    let application = PathBuf::from("/Applications/Google Chrome.app/Contents/MacOS/Google Chrome");
    from_env.into_iter().chain(on_path).chain([application]).find(|path| path.is_file())
}
