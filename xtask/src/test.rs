//! `cargo xtask test`: runs the project's checks and prints one table of results.
//!
//! There are three [tiers](Tier), and each includes the one before it.

use crate::pack::{self, CargoOutput};
use crate::project::{Project, WASM_PACKAGES, WASM_TARGET};
use crate::report::{self, Outcome, Row};
use crate::steps::{output, run, succeeds};
use crate::{
    bindgen, browser, clients, dist, firefox, install, lab, lint, packages, rustc_wrapper, setup, sizes, swarm, webkit,
};
use anyhow::{Context, Result, bail};
use lexopt::prelude::*;
use std::collections::BTreeSet;
use std::fs;
use std::time::Instant;

/// How thorough a test run is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tier {
    /// The Rust tests for every area. It needs only Rust, and installs nothing.
    Quick,
    /// Every feature, with few repeats over seeds, lessons, and screen sizes.
    Ci,
    /// Every part, seed, and client combination.
    Full,
}

impl Tier {
    /// Returns `full` in the full tier, and `usual` in the others.
    pub fn pick<T>(self, usual: T, full: T) -> T {
        if self == Self::Full { full } else { usual }
    }
}

/// Runs a check. An error is a failure.
type Check = fn(&Project, Tier) -> Result<Outcome>;

/// A check, with its name and the lowest tier that runs it.
type Part = (&'static str, Tier, Check);

/// The parts, in the order that they start.
const PARTS: [Part; 20] = [
    ("format", Tier::Ci, |project, _| format(project)),
    ("clippy", Tier::Ci, |project, _| clippy(project)),
    ("clippy-wasm", Tier::Ci, |project, _| clippy_wasm(project)),
    ("core", Tier::Ci, core),
    ("lab", Tier::Ci, |project, _| lab::test_part(project)),
    ("lint", Tier::Ci, |project, _| lint::test_part(project)),
    ("rust", Tier::Quick, rust),
    ("swarm", Tier::Ci, swarm::test_part),
    ("docs", Tier::Full, |project, _| docs(project)),
    ("wasm", Tier::Ci, |project, _| wasm(project)),
    ("determinism", Tier::Ci, determinism),
    ("clients", Tier::Ci, clients::test_part),
    ("browser", Tier::Ci, browser::test_part),
    ("tasks", Tier::Full, |project, _| browser::test_task_solutions(project)),
    ("firefox", Tier::Full, |project, _| firefox::test_part(project)),
    ("webkit", Tier::Full, |project, _| webkit::test_part(project)),
    ("release", Tier::Full, |project, _| release(project)),
    ("install", Tier::Full, |project, _| install::test_part(project)),
    ("packages", Tier::Ci, packages::test_part),
    ("deny", Tier::Ci, |project, _| deny(project)),
];

/// The parts that only read the sources. Unless `--only` is given, they run in the background while the other parts
/// wait for clients and the browser.
const IN_BACKGROUND: [&str; 5] = ["clippy", "clippy-wasm", "core", "docs", "deny"];

/// The parts that run more tests in a higher tier.
const GROWS_WITH_TIER: [&str; 7] = ["core", "rust", "swarm", "determinism", "clients", "browser", "packages"];

/// A fixture with one line for each item that the core must not use.
const FORBIDDEN_FIXTURE: &str = "xtask/fixtures/outside.rs";

/// The only direct dependencies allowed for the library without features. None may be web-only or native-only.
const CORE_DEPENDENCIES: [&str; 20] = [
    "base64",
    "bytes",
    "crc32c",
    "flate2",
    "hmac",
    "kafka-protocol",
    "libm",
    "lz4_flex",
    "pbkdf2",
    "postcard",
    "rand",
    "rand_xoshiro",
    "regex-lite",
    "ruzstd",
    "saphyr-parser",
    "serde",
    "sha2",
    "snap",
    "uuid",
    "xxhash-rust",
];

/// Crates that must not be transitive dependencies either: the DOM, async runtimes, and system entropy and clocks.
const BANNED_IN_CORE: [&str; 10] =
    ["chrono", "getrandom", "gloo", "js-sys", "mio", "time", "tokio", "wasm-bindgen", "web-sys", "yew"];

/// The only crates of ours that the page may depend on.
const PAGE_CRATES: [&str; 4] = ["terrarium-base", "terrarium-course", "terrarium-errors", "terrarium-model"];

pub struct Options {
    require_all: bool,
    tier: Tier,
    /// The parts that run in the full tier, whatever `tier` is.
    full: Vec<String>,
    only: Option<String>,
}

impl Options {
    pub fn parse(arguments: &mut lexopt::Parser) -> Result<Self> {
        let mut options = Self { require_all: false, tier: Tier::Quick, full: Vec::new(), only: None };
        while let Some(argument) = arguments.next()? {
            match argument {
                Long("require-all") => {
                    // The quick tier has nothing that it could skip.
                    options.tier = options.tier.max(Tier::Ci);
                    options.require_all = true;
                }
                Long("ci") => options.tier = options.tier.max(Tier::Ci),
                Long("full") => match arguments.optional_value() {
                    Some(part) => options.full.push(part.string()?),
                    None => options.tier = Tier::Full,
                },
                Long("only") => options.only = Some(arguments.value()?.string()?),
                other => return Err(other.unexpected().into()),
            }
        }
        let names = PARTS.map(|(name, ..)| name);
        if let Some(part) = options.only.iter().chain(&options.full).find(|part| !names.contains(&part.as_str())) {
            bail!("unknown part {part:?}: expected one of {}", names.join(", "));
        }
        Ok(options)
    }

    fn tier_of(&self, part: &str) -> Tier {
        if self.full.iter().any(|full| full == part) { Tier::Full } else { self.tier }
    }

    fn includes(&self, &(name, lowest_tier, _): &Part) -> bool {
        match &self.only {
            Some(only) => only == name,
            None => self.tier_of(name) >= lowest_tier,
        }
    }

    /// Says what this run leaves out, and how to run it.
    fn left_out(&self) -> String {
        let mut text = String::new();
        for (tier, command, more_tests) in [
            (Tier::Quick, "cargo xtask test", ""),
            (Tier::Ci, "cargo xtask test --ci", "the slower Rust tests"),
            (Tier::Full, "cargo xtask test --full", "more seeds, lessons, screen sizes, and clients"),
        ] {
            let parts = PARTS.iter().filter(|part| part.1 == tier && !self.includes(part));
            let names = parts.map(|(name, ..)| *name).collect::<Vec<_>>().join(", ");
            if !names.is_empty() {
                text += &format!("  {command:<25}parts: {names}\n");
            }

            let ran_in_lower_tier = |part: &Part| {
                self.includes(part) && GROWS_WITH_TIER.contains(&part.0) && self.tier_of(part.0).max(part.1) < tier
            };
            if PARTS.iter().any(ran_in_lower_tier) {
                text += &format!("  {command:<25}{more_tests}\n");
            }
        }

        if text.is_empty() {
            return "The full tier ran everything, except any parts marked as skipped.\n".into();
        }
        format!("To run the remaining tests (add `--only PART` for one part):\n{text}")
    }
}

/// Runs the chosen parts, even if earlier ones fail, and prints the table. Returns `false` if the run failed.
pub fn run_all(project: &Project, options: &Options) -> bool {
    let parts = PARTS.into_iter().filter(|part| options.includes(part));
    let (background, others): (Vec<Part>, Vec<Part>) =
        parts.partition(|(name, ..)| options.only.is_none() && IN_BACKGROUND.contains(name));
    let run_each = |project: &Project, parts: Vec<Part>| -> Vec<Row> {
        parts.into_iter().map(|(name, _, check)| run_part(project, options.tier_of(name), name, check)).collect()
    };
    let mut rows = std::thread::scope(|scope| {
        let background_thread = scope.spawn(|| run_each(&project.in_background(), background));
        let mut rows = run_each(project, others);
        rows.extend(background_thread.join().expect("a background part panicked"));
        rows
    });
    rows.sort_by_key(|row| PARTS.iter().position(|(name, ..)| *name == row.part));
    print!("{}\n{}", report::table(&rows), options.left_out());
    report::is_success(&rows, options.require_all)
}

fn run_part(project: &Project, tier: Tier, part: &'static str, check: Check) -> Row {
    println!("\n== {part}");
    let start = Instant::now();
    let outcome = check(project, tier).unwrap_or_else(|error| {
        let error = format!("{error:#}");
        println!("{error}");
        Outcome::Failed(error)
    });
    Row { part, outcome, seconds: start.elapsed().as_secs_f64() }
}

/// Returns a pass with no note.
pub fn passed() -> Outcome {
    Outcome::Passed(String::new())
}

/// Returns a skip with installation instructions if Node.js is missing.
pub fn skip_without_node(project: &Project) -> Option<Outcome> {
    let missing = !succeeds(project.command("node").arg("--version"));
    missing.then(|| Outcome::Skipped("install Node.js 26 or later".into()))
}

/// Returns a skip with installation instructions if a rustup component is missing.
fn skip_without_component(project: &Project, component: &str) -> Option<Outcome> {
    let missing = !succeeds(&mut project.cargo(&[component.trim_start_matches("rust"), "--version"]));
    missing.then(|| Outcome::Skipped(format!("rustup component add {component}")))
}

fn format(project: &Project) -> Result<Outcome> {
    if let Some(skipped) = skip_without_component(project, "rustfmt") {
        return Ok(skipped);
    }
    run(&mut project.cargo(&["fmt", "--all", "--check"]))?;
    Ok(passed())
}

fn clippy(project: &Project) -> Result<Outcome> {
    if let Some(skipped) = skip_without_component(project, "clippy") {
        return Ok(skipped);
    }
    run(&mut project.cargo(&["clippy", "--all-targets", "--", "-Dwarnings"]))?;
    run(&mut project.cargo(&["clippy", bindgen::PACKAGE, "--", "-Dwarnings"]))?;
    check_forbidden_apis(project)?;
    Ok(passed())
}

/// Checks that clippy.toml catches what it lists: exactly the marked lines of the fixture must be errors.
fn check_forbidden_apis(project: &Project) -> Result<()> {
    let fixture = fs::read_to_string(project.root.join(FORBIDDEN_FIXTURE))
        .with_context(|| format!("reading {FORBIDDEN_FIXTURE}"))?;
    let mut clippy = project.command("clippy-driver");
    clippy.args(["--edition=2024", "--crate-type=lib", "--emit=metadata", "--error-format=short", FORBIDDEN_FIXTURE]);
    clippy.args(["-Dclippy::disallowed_methods", "-Dclippy::disallowed_types", "--out-dir"]).arg(&project.target);
    let errors = clippy.env("CLIPPY_CONF_DIR", &project.root).output().context("cannot start clippy-driver")?.stderr;
    let (marked, found) = (marked_lines(&fixture), error_lines(&String::from_utf8_lossy(&errors)));
    if marked != found {
        let difference: Vec<_> = marked.symmetric_difference(&found).collect();
        bail!("{FORBIDDEN_FIXTURE}: clippy and the marks disagree about lines {difference:?}");
    }
    Ok(())
}

fn marked_lines(fixture: &str) -> BTreeSet<usize> {
    fixture.lines().enumerate().filter(|(_, line)| line.ends_with("// forbidden")).map(|(index, _)| index + 1).collect()
}

/// Returns the line numbers from errors of the form `file:line:column: error: …`.
fn error_lines(errors: &str) -> BTreeSet<usize> {
    errors
        .lines()
        .filter(|line| line.contains(": error:"))
        .filter_map(|line| line.split(':').nth(1)?.parse().ok())
        .collect()
}

fn clippy_wasm(project: &Project) -> Result<Outcome> {
    if let Some(skipped) = skip_without_component(project, "clippy") {
        return Ok(skipped);
    }
    setup::wasm_target(project)?;
    let mut clippy = project.cargo(&["clippy"]);
    run(clippy.args(WASM_PACKAGES).args(["--", "-Dwarnings"]))?;
    Ok(passed())
}

/// Checks the dependencies: the library without features is only the simulation, and the page contains no engine.
fn core(project: &Project, tier: Tier) -> Result<Outcome> {
    let tree = |package: &str, depth: &str| {
        let mut tree = project.cargo(&["tree", "--package", package, "--no-default-features", "--edges=normal"]);
        output(tree.args(["--prefix=none", "--depth", depth])).map(|tree| package_names(&tree))
    };
    let all = tree("kafka-terrarium", "99")?;
    let own_crates: BTreeSet<&str> =
        all.iter().map(String::as_str).filter(|name| name.starts_with("terrarium-")).collect();
    for package in own_crates.into_iter().chain(["kafka-terrarium"]) {
        let direct = tree(package, "1")?.into_iter().filter(|name| !name.starts_with("terrarium-"));
        check_core_dependencies(&direct.collect::<Vec<_>>(), &all)?;
    }
    let is_engine = |name: &String| name.starts_with("terrarium-") && !PAGE_CRATES.contains(&name.as_str());
    if let Some(name) = tree("terrarium-page", "99")?.into_iter().find(is_engine) {
        bail!("the page must not depend on the engine, but it depends on {name}");
    }
    if tree("terrarium-worker", "99")?.iter().any(|name| name == "terrarium-course") {
        bail!("the worker must not depend on terrarium-course, or editing a lesson would rebuild the engine's wasm");
    }
    if tier == Tier::Full {
        run(&mut project.cargo(&["check", "--package=kafka-terrarium", "--lib", "--no-default-features"]))?;
        let web = ["--no-default-features", "--features=web,gallery", "--target", WASM_TARGET];
        run(project.cargo(&["check", "--package=kafka-terrarium", "--lib"]).args(web))?;
    }
    Ok(passed())
}

/// Returns the package names in `cargo tree` output, without the root.
fn package_names(tree: &str) -> Vec<String> {
    let name = |line: &str| line.split_whitespace().next().unwrap_or_default().to_owned();
    tree.lines().skip(1).map(name).filter(|name| !name.is_empty()).collect()
}

fn check_core_dependencies(direct: &[String], all: &[String]) -> Result<()> {
    if let Some(name) = direct.iter().find(|name| !CORE_DEPENDENCIES.contains(&name.as_str())) {
        bail!("the library without features depends on {name}, which CORE_DEPENDENCIES in xtask does not list");
    }
    if let Some(name) = all.iter().find(|name| BANNED_IN_CORE.contains(&name.as_str())) {
        bail!("the library without features depends on {name} through another package (see `cargo tree -i {name}`)");
    }
    Ok(())
}

/// Runs the Rust tests. Plain `cargo test` ignores the higher tiers' tests, which `gates::tiers` describes.
fn rust(project: &Project, tier: Tier) -> Result<Outcome> {
    let filter: &[&str] = match tier {
        Tier::Quick => &[],
        Tier::Ci => &["--include-ignored", "--skip=full_tier::"],
        Tier::Full => &["--include-ignored"],
    };
    let mut cargo = project.cargo(&["test", "--no-fail-fast", "--"]);
    rustc_wrapper::enable(&mut cargo)?;
    run(cargo.args(filter))?;
    Ok(passed())
}

fn docs(project: &Project) -> Result<Outcome> {
    run(project.cargo(&["doc", "--no-deps"]).env("RUSTDOCFLAGS", "-Dwarnings"))?;
    Ok(passed())
}

fn wasm(project: &Project) -> Result<Outcome> {
    sizes::check_lessons(&pack::build_site(project, pack::BuildOptions::default(), CargoOutput::Inherit)?)?;
    Ok(passed())
}

/// Checks the release page against its size budget. The `install` part reuses the compiled and optimized wasm files.
fn release(project: &Project) -> Result<Outcome> {
    if let Some(skipped) = skip_without_node(project) {
        return Ok(skipped);
    }
    sizes::print(&dist::build_page(project)?, true)?;
    Ok(passed())
}

/// Checks that every golden scenario has the same trace hash natively and in WebAssembly under Node.js.
fn determinism(project: &Project, tier: Tier) -> Result<Outcome> {
    if let Some(skipped) = skip_without_node(project) {
        return Ok(skipped);
    }
    setup::wasm_target(project)?;
    let module =
        pack::build_for_node(project, &pack::compile(project, pack::BuildOptions::default(), CargoOutput::Inherit)?)?;
    run(&mut project.build_terrarium())?;
    let terrarium = project.terrarium("debug");
    let seeds: &[&str] = tier.pick(&["1"], &["1", "7"]);
    run(project.command("node").arg("tests/node/determinism.mjs").arg(module).arg(terrarium).args(seeds))
        .context("the native and wasm runs differ or can't be compared: see the output above")?;
    Ok(passed())
}

/// Checks licenses, sources, and banned packages. Also checks for known vulnerabilities if the database is reachable.
fn deny(project: &Project) -> Result<Outcome> {
    let program = setup::CARGO_DENY.install(project)?;
    let program = program.to_str().context("invalid target directory: its path isn't UTF-8")?;
    let deny = |arguments: &[&str]| {
        let mut deny = project.command(program);
        // This part must only read the lock file. Updating it is up to the other parts.
        deny.args(["--locked"]).args(arguments);
        deny
    };
    run(&mut deny(&["check", "--hide-inclusion-graph", "bans", "licenses", "sources"]))?;
    if !succeeds(&mut deny(&["fetch", "db"])) {
        return Ok(Outcome::Passed("advisories skipped: the RustSec database cannot be reached".into()));
    }
    run(&mut deny(&["check", "--disable-fetch", "advisories"]))?;
    Ok(passed())
}

#[cfg(test)]
mod tests {
    use super::*;

    const TREE: &str = "kafka-terrarium v0.1.0 (/src)\nbytes v1.12.1\nxxhash-rust v0.8.19\n\nserde v1.0.2 (*)\n";

    #[test]
    fn one_part_can_run_in_the_full_tier() {
        let tiers = |arguments: &[&str]| {
            let options = Options::parse(&mut lexopt::Parser::from_args(arguments)).ok()?;
            Some(["browser", "rust"].map(|part| options.tier_of(part)))
        };
        assert_eq!(tiers(&["--full=browser"]), Some([Tier::Full, Tier::Quick]));
        assert_eq!(tiers(&["--full=browser", "--ci"]), Some([Tier::Full, Tier::Ci]));
        assert_eq!(tiers(&["--full", "--ci"]), Some([Tier::Full; 2]));
        assert_eq!(tiers(&["--full=browser", "--full"]), Some([Tier::Full; 2]));
        assert_eq!(tiers(&["--full=browsers"]), None);
    }

    #[test]
    fn a_run_names_every_part_that_it_leaves_out() {
        for (arguments, parts, has_slower_tests) in [
            (&[][..], 1, true),
            (&["--full=browser"], 2, true),
            (&["--only=release"], 1, false),
            (&["--ci"], 14, false),
            (&["--require-all", "--full=browser"], 14, false),
            (&["--full"], PARTS.len(), false),
        ] {
            let options = Options::parse(&mut lexopt::Parser::from_args(arguments)).unwrap();
            let text = options.left_out();
            let lists = text.lines().filter_map(|line| line.split_once("parts: "));
            let named: Vec<_> = lists.flat_map(|(_, names)| names.split(", ")).collect();

            assert_eq!(named.len(), PARTS.len() - parts, "{text}");
            assert!(PARTS.iter().all(|part| options.includes(part) != named.contains(&part.0)), "{text}");
            assert_eq!(text.contains("slower Rust tests"), has_slower_tests, "{text}");
        }
    }

    #[test]
    fn package_names_skips_the_root() {
        assert_eq!(package_names(TREE), ["bytes", "xxhash-rust", "serde"]);
    }

    #[test]
    fn finds_the_lines_of_marks_and_errors() {
        assert_eq!(marked_lines("//! `forbidden`\na(); // forbidden\nb();\n"), BTreeSet::from([2]));
        let errors = "a.rs:2:5: error: use of a disallowed method\na.rs:3:5: warning: unit value\nerror: aborting";
        assert_eq!(error_lines(errors), BTreeSet::from([2]));
    }

    #[test]
    fn reports_an_unlisted_dependency() {
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
        assert!(check_core_dependencies(&names(&["bytes", "rand_xoshiro"]), &names(&["bytes"])).is_ok());
        let direct = check_core_dependencies(&names(&["bytes", "itoa"]), &[]).unwrap_err();
        assert!(direct.to_string().contains("itoa"));
        let transitive = check_core_dependencies(&[], &names(&["bytes", "js-sys"])).unwrap_err();
        assert!(transitive.to_string().contains("js-sys"));
    }
}
