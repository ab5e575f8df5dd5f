//! Installs the packages as a user would, into empty projects outside the checkout with no Rust on the `PATH`, and runs
//! the tests, examples, and benchmark there.

use super::{Packages, empty_dir};
use crate::pack::{self, Site};
use crate::project::Project;
use crate::steps::{output, run, step, succeeds};
use crate::test::Tier;
use crate::{browser, clients, setup};
use anyhow::{Context, Result, ensure};
use std::env::consts::EXE_SUFFIX;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::{env, fs};

/// The tests for each package. Those in a `full` directory only run in the full tier.
const TESTS: &str = "tests/packages";

const NPM_FLAGS: [&str; 4] = ["--no-audit", "--no-fund", "--prefer-offline", "--loglevel=error"];

/// Their versions are in constraints.txt.
const PYTHON_CLIENTS: [&str; 2] = ["confluent-kafka", "pytest"];
const PYTHON_FULL_TIER: [&str; 1] = ["--requirement=requirements.in"];

/// Runs a tier's tests, plus the examples in the full tier. It continues after a failure, to report every failure.
pub fn test(project: &Project, packages: &Packages, tier: Tier) -> Result<()> {
    let machine = Machine::new(project, packages)?;
    let mut results = vec![
        step("testing the npm package", || test_node(&machine, tier)),
        step("testing the wheel", || test_python(&machine, tier)),
    ];
    if tier == Tier::Full {
        for name in ["vitest", "jest"] {
            results.push(step(&format!("running examples/{name}"), || {
                let folder = machine.copy(&format!("examples/{name}"))?;
                run(machine.npm_install(&folder).arg(&packages.npm))?;
                run(machine.npm(&folder).arg("test"))
            }));
        }
        results.push(step("running examples/pytest", || {
            let folder = machine.copy("examples/pytest")?;
            let python = machine.python_project(&folder, &["--requirement=requirements.txt"])?;
            run(machine.command(python, &folder).args(["-m", "pytest", "--numprocesses=2"]))
        }));
    }
    let errors: Vec<String> = results.into_iter().filter_map(Result::err).map(|error| format!("{error:#}")).collect();
    ensure!(errors.is_empty(), "{}", errors.join("\n"));
    Ok(())
}

fn test_node(machine: &Machine, tier: Tier) -> Result<()> {
    let folder = machine.copy(&format!("{TESTS}/node"))?;
    machine.node_project(&folder, tier)?;
    let mut node = machine.command("node", &folder);
    node.args(["--test", "--test-concurrency=2", "--test-reporter=spec", "--test-timeout=600000"]);
    for tests in tier.pick(&["."][..], &[".", "full"]) {
        // Newer versions of Node.js treat these as globs, so avoid backslashes.
        let entries = fs::read_dir(folder.join(tests))?.flatten();
        let paths = entries.map(|entry| format!("{tests}/{}", entry.file_name().to_string_lossy()));
        node.args(paths.filter(|path| path.ends_with(".test.mjs")));
    }
    if tier == Tier::Full {
        node.env("CHROME_PATH", browser::find_browser().context(browser::NO_BROWSER)?);
    }
    run(&mut node)
}

fn test_python(machine: &Machine, tier: Tier) -> Result<()> {
    let folder = machine.copy(&format!("{TESTS}/python"))?;
    let python = machine.python_project(&folder, tier.pick(&PYTHON_CLIENTS[..], &PYTHON_FULL_TIER[..]))?;
    run(machine.command(python, &folder).args(["-m", "pytest"]).args(tier.pick(Some("--ignore=full"), None)))
}

/// Measures the time to the first acknowledged record. Also includes kfake if Go is installed, and real brokers if Java
/// is.
pub fn bench(project: &Project, packages: &Packages) -> Result<()> {
    let machine = Machine::new(project, packages)?;
    let folder = machine.copy(&format!("{TESTS}/bench"))?;
    machine.node_project(&folder, Tier::Ci)?;
    let mut bench = machine.command(machine.python_project(&folder, &PYTHON_CLIENTS)?, &folder);
    if succeeds(project.command("go").arg("version")) {
        // The throughput benchmark's module pins kfake's version.
        let mut build = project.command("go");
        build.args(["build", "-mod=readonly", "-o"]).arg(folder.join("kfake")).arg(folder.join("kfake.go"));
        run(build.current_dir(project.root.join("tests/clients/kfake")))?;
        bench.env("KFAKE", folder.join("kfake"));
    } else {
        println!("skipping kfake: install Go 1.27 or later");
    }
    match clients::java(project) {
        Ok(java) => drop(bench.envs(java.environment)),
        Err(error) => println!("skipping the real brokers: {error:#}"),
    }
    run(bench.arg("startup.py"))
}

/// A stand-in for a user's machine: a temporary directory, and a `PATH` without Rust.
struct Machine<'a> {
    project: &'a Project,
    packages: &'a Packages,
    home: PathBuf,
    path: OsString,
}

impl<'a> Machine<'a> {
    fn new(project: &'a Project, packages: &'a Packages) -> Result<Self> {
        let host_path = env::var_os("PATH").unwrap_or_default();
        let has = |folder: &Path, name: &str| folder.join(format!("{name}{EXE_SUFFIX}")).exists();
        let has_rust = |folder: &PathBuf| has(folder, "cargo") || has(folder, "rustc");
        // A system-wide Rust shares its directory with programs that the tests need.
        let is_needed = |folder: &PathBuf| has(folder, "node") || has(folder, "sh");
        let path =
            env::join_paths(env::split_paths(&host_path).filter(|folder| !has_rust(folder) || is_needed(folder)))?;
        let home = empty_dir(env::temp_dir().join(format!("terrarium-packages-{}", process::id())))?;
        Ok(Self { project, packages, home, path })
    }

    /// Copies a directory from the checkout, without anything that was installed in it, and returns the copy.
    fn copy(&self, name: &str) -> Result<PathBuf> {
        let list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
        let (from, to) = (self.project.root.join(name), self.home.join(name.replace('/', "-")));
        let names = output(Command::new("git").args(list).current_dir(&from))?;
        let read = |name: &str| Some((name.to_owned(), fs::read(from.join(name)).ok()?));
        pack::write(&names.split_terminator('\0').filter_map(read).collect::<Site>(), &to)?;
        Ok(to)
    }

    /// Copies the files that list and lock the tests' dependencies.
    fn copy_locks(&self, names: [&str; 2], folder: &Path) -> Result<()> {
        for name in names {
            fs::copy(self.project.root.join(TESTS).join(name), folder.join(name))
                .with_context(|| format!("cannot copy {TESTS}/{name}"))?;
        }
        Ok(())
    }

    /// Installs a tier's locked dependencies, and then the npm package without a registry.
    fn node_project(&self, folder: &Path, tier: Tier) -> Result<()> {
        self.copy_locks(["package.json", "package-lock.json"], folder)?;
        let dev = tier.pick("--omit=dev", "--include=dev");
        run(self.npm(folder).args(["ci", dev]).args(NPM_FLAGS))?;
        run(self.npm_install(folder).args([dev, "--offline"]).arg(&self.packages.npm))
    }

    /// Installs the wheel without an index in a new virtual environment, and then the other packages. Returns its Python.
    fn python_project(&self, folder: &Path, others: &[&str]) -> Result<PathBuf> {
        self.copy_locks(["requirements.in", "constraints.txt"], folder)?;
        let python = setup::new_venv(&folder.join(".venv"))?;
        run(self.configure(&mut setup::pip_install(&python), folder).arg("--no-index").arg(&self.packages.wheel))?;
        run(self.configure(&mut setup::pip_install(&python), folder).arg("--constraint=constraints.txt").args(others))?;
        Ok(python)
    }

    fn npm_install(&self, folder: &Path) -> Command {
        let mut npm = self.npm(folder);
        npm.arg("install").args(NPM_FLAGS);
        npm
    }

    fn npm(&self, folder: &Path) -> Command {
        let mut npm = self.project.npm(&[]);
        self.configure(&mut npm, folder);
        npm
    }

    fn command(&self, program: impl AsRef<OsStr>, folder: &Path) -> Command {
        let mut command = Command::new(program);
        self.configure(&mut command, folder);
        command
    }

    fn configure<'c>(&self, command: &'c mut Command, folder: &Path) -> &'c mut Command {
        command.current_dir(folder).env("PATH", &self.path).env_remove("CARGO").env_remove("TERRARIUM_PAGE")
    }
}

impl Drop for Machine<'_> {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.home) {
            println!("cannot remove {}: {error}", self.home.display());
        }
    }
}
