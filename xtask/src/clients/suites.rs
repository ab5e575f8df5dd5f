//! `cargo xtask clients --suites`: runs the clients' own published test suites against the gateway.
//!
//! The sources come from the package registries and are copied into the target directory, where only `prepare` modifies
//! them. Each suite gets its own gateway, with the cluster that it needs. A run passes if exactly the listed tests
//! fail, which keeps the list of known failures accurate.

use super::gateway::Gateway;
use super::install::{install_once, python, venv_python};
use super::{clients_dir, run_with_timeout, tail};
use crate::project::Project;
use crate::steps::{output, run, step, succeeds};
use anyhow::{Context, Result, bail};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const SUITE_TIMEOUT: Duration = Duration::from_secs(600);

/// A client's own test suite.
pub struct Suite {
    pub name: &'static str,
    /// The package, its version, and its source, for the table in the docs.
    pub version: &'static str,
    /// The script for the cluster that the tests need.
    pub script: &'static str,
    /// Downloads and builds the suite, and returns the command that runs it.
    pub prepare: fn(&Project) -> Result<Command>,
    /// Returns the environment variables that point the tests at a bootstrap address.
    pub environment: fn(&str) -> Vec<(&'static str, String)>,
    /// The expected number of passing tests, not counting flaky ones.
    pub expected_passes: usize,
    /// Known failures, with reasons.
    pub known_failures: &'static [(&'static str, &'static str)],
    /// Tests that are flaky even on a real cluster, with reasons.
    pub flaky: &'static [(&'static str, &'static str)],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Passed,
    Failed,
    Skipped,
}

/// Runs all suites, or only the named one. Returns `false` if any result is unexpected.
pub fn run_all(project: &Project, only: Option<&str>) -> Result<bool> {
    let mut all_expected = true;
    for suite in super::matrix::SUITES.iter().filter(|suite| only.is_none_or(|only| only == suite.name)) {
        let command = step(&format!("{}: download and build", suite.name), || (suite.prepare)(project))?;
        println!("   {}: {}", suite.name, suite.version);
        let start = Instant::now();
        let unexpected = run_suite(project, suite, command)?;
        println!("   {}: {:.1} s", suite.name, start.elapsed().as_secs_f64());
        for result in unexpected.iter() {
            println!("   unexpected: {result}");
        }
        all_expected &= unexpected.is_empty();
    }
    Ok(all_expected)
}

/// Runs a suite and returns its unexpected results.
fn run_suite(project: &Project, suite: &Suite, mut command: Command) -> Result<Vec<String>> {
    let folder = clients_dir(project).join("runs").join("suites").join(suite.name);
    fs::create_dir_all(&folder).with_context(|| format!("creating {}", folder.display()))?;
    let gateway = Gateway::start(project, &folder, suite.script, &[])?;
    let log = folder.join("suite.log");
    let file = fs::File::create(&log).with_context(|| format!("writing {}", log.display()))?;
    command.envs((suite.environment)(&gateway.bootstrap)).stdin(Stdio::null());
    command.stdout(file.try_clone()?).stderr(file);
    // Any failing test makes the command fail. The expected failures are checked below.
    let result = run_with_timeout(command, SUITE_TIMEOUT);
    let text = String::from_utf8_lossy(&fs::read(&log)?).into_owned();
    let verdicts = parse_verdicts(&text);
    let count = |verdict| verdicts.values().filter(|found| **found == verdict).count();
    let (passed, failed, skipped) = (count(Verdict::Passed), count(Verdict::Failed), count(Verdict::Skipped));
    println!("   {}: {passed} passed, {failed} failed, {skipped} skipped", suite.name);
    let mut unexpected = unexpected_results(suite, &verdicts);
    if let Err(error) = result
        && verdicts.is_empty()
    {
        unexpected.push(format!("{error:#}\n{}", tail(&log)));
    }
    if let Err(error) = gateway.stop() {
        unexpected.push(format!("{error:#}"));
    }
    Ok(unexpected)
}

fn unexpected_results(suite: &Suite, verdicts: &BTreeMap<String, Verdict>) -> Vec<String> {
    let is_known_failure =
        |name: &str| suite.known_failures.iter().any(|(is_known_failure, _)| *is_known_failure == name);
    let is_stable = |name: &str| suite.flaky.iter().all(|(flaky, _)| *flaky != name);
    let mut unexpected = Vec::new();
    for (name, verdict) in verdicts.iter().filter(|(name, _)| is_stable(name)) {
        match verdict {
            Verdict::Failed if !is_known_failure(name) => unexpected.push(format!("{name} failed")),
            Verdict::Passed if is_known_failure(name) => {
                unexpected.push(format!("{name} passed, but it's listed as a known failure"))
            }
            _ => {}
        }
    }
    let missing = suite.known_failures.iter().chain(suite.flaky).filter(|(name, _)| !verdicts.contains_key(*name));
    unexpected.extend(missing.map(|(name, _)| format!("{name} is listed, but it didn't run")));
    let passed = verdicts.iter().filter(|(name, verdict)| is_stable(name) && **verdict == Verdict::Passed).count();
    if passed != suite.expected_passes {
        unexpected.push(format!("{passed} tests passed, but expected {}", suite.expected_passes));
    }
    unexpected
}

/// Parses each test's result from the output of `cargo test` or pytest, keyed by `file::test`.
fn parse_verdicts(output: &str) -> BTreeMap<String, Verdict> {
    let mut found = BTreeMap::new();
    let mut file = String::new();
    for line in output.lines() {
        if let Some(rest) = line.trim_start().strip_prefix("Running tests/") {
            file = rest.split(".rs").next().unwrap_or_default().to_owned();
        } else if let Some((name, word)) = line.strip_prefix("test ").and_then(|rest| rest.rsplit_once(" ... ")) {
            let verdict = match word.split_whitespace().next() {
                Some("ok") => Verdict::Passed,
                Some("FAILED") => Verdict::Failed,
                _ => Verdict::Skipped,
            };
            let name = name.split(" - should panic").next().unwrap_or(name);
            found.insert(format!("{file}::{name}"), verdict);
        } else if let Some((word, rest)) = line.split_once(" test/integration/") {
            // This is pytest's final summary. A teardown error is listed after the test's result, and overrides it.
            let verdict = match word {
                "PASSED" => Verdict::Passed,
                "FAILED" | "ERROR" => Verdict::Failed,
                _ => continue,
            };
            let name = rest.split(" - ").next().unwrap_or(rest);
            found.insert(name.trim_end().replacen(".py", "", 1), verdict);
        }
    }
    found
}

/// Copies the published source of a crate listed in tests/clients/suites to a directory where it can be built.
fn published_crate(project: &Project, name: &str) -> Result<PathBuf> {
    let manifest = project.root.join("tests/clients/suites/Cargo.toml");
    let mut metadata = project.cargo(&["metadata", "--format-version=1", "--locked", "--manifest-path"]);
    let metadata: serde_json::Value = serde_json::from_str(&output(metadata.arg(manifest))?)?;
    let packages = metadata["packages"].as_array().context("missing package list in `cargo metadata`")?;
    let package = packages
        .iter()
        .find(|package| package["name"] == name)
        .context("missing crate in tests/clients/suites/Cargo.toml")?;
    let source = Path::new(package["manifest_path"].as_str().context("missing manifest path in `cargo metadata`")?)
        .parent()
        .context("missing parent directory of the manifest")?;
    let folder = clients_dir(project).join("suites").join(name);
    install_once(&folder, package["version"].as_str().context("missing version in `cargo metadata`")?, || {
        copy(source, &folder)?;
        // Build it as a standalone package, with our toolchain.
        let toolchain = folder.join("rust-toolchain.toml");
        if toolchain.exists() {
            fs::remove_file(toolchain)?;
        }
        let manifest = folder.join("Cargo.toml");
        let text = fs::read_to_string(&manifest)?;
        Ok(fs::write(manifest, format!("{text}\n[workspace]\n"))?)
    })?;
    Ok(folder)
}

fn copy(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), &target).with_context(|| format!("copying {}", entry.path().display()))?;
        }
    }
    Ok(())
}

/// Builds a crate's tests, and returns the command that runs the ones that need a cluster.
fn cargo_tests(project: &Project, folder: &Path) -> Result<Command> {
    let test = |extra_args: &[&str]| {
        let mut command = project.cargo(&["test", "--no-fail-fast", "--test", "*"]);
        command.args(extra_args).current_dir(folder);
        command.env("CARGO_TARGET_DIR", clients_dir(project).join("suites/target"));
        command.env("CARGO_PROFILE_DEV_DEBUG", "false");
        command
    };
    run(&mut test(&["--no-run"]))?;
    Ok(test(&[]))
}

pub fn rskafka(project: &Project) -> Result<Command> {
    let folder = published_crate(project, "rskafka")?;
    // Its lock file pins a yanked version of this dependency.
    run(project.cargo(&["update", "-p", "rsasl"]).current_dir(&folder))?;
    cargo_tests(project, &folder)
}

pub fn rdkafka(project: &Project) -> Result<Command> {
    cargo_tests(project, &published_crate(project, "rdkafka")?)
}

pub fn kafka_python(project: &Project) -> Result<Command> {
    let folder = clients_dir(project).join("suites").join("kafka-python");
    let requirements = project.root.join("tests/clients/suites/requirements.txt");
    let pinned = fs::read_to_string(&requirements).with_context(|| format!("reading {}", requirements.display()))?;
    let venv = folder.join("venv");
    install_once(&folder, &pinned, || {
        run(Command::new(python()?).args(["-m", "venv", "--clear"]).arg(&venv))?;
        let pip = || {
            let mut pip = Command::new(venv_python(&venv));
            pip.args(["-m", "pip", "--quiet", "--disable-pip-version-check"]);
            pip
        };
        run(pip().args(["install", "--only-binary=:all:", "-r"]).arg(&requirements))?;
        // The tests are only in the source distribution.
        let package = pinned.lines().next().context("expected kafka-python on the first line of requirements.txt")?;
        let source = ["download", "--no-deps", "--no-binary=kafka-python", package, "--dest"];
        run(pip().args(source).arg(&folder))?;
        let archive =
            folder.join(format!("{}.tar.gz", package.replace("==", "-").replace("kafka-python", "kafka_python")));
        let unpack = "import sys, tarfile; tarfile.open(sys.argv[1]).extractall(sys.argv[2])";
        run(Command::new(python()?).args(["-c", unpack]).arg(archive).arg(&folder))?;
        // Add two files that are only in its repository. They would start brokers, but ours are already running.
        let test = folder.join(source_folder(&pinned)?).join("test");
        fs::write(test.join("__init__.py"), "")?;
        Ok(fs::write(test.join("service.py"), SERVICE)?)
    })?;
    let mut command = Command::new(venv_python(&venv));
    command.args([
        "-m",
        "pytest",
        "test/integration",
        "-rA",
        "-o",
        "addopts=",
        "--timeout=120",
        "-p",
        "no:cacheprovider",
    ]);
    command.current_dir(folder.join(source_folder(&pinned)?));
    if !succeeds(Command::new(venv_python(&venv)).args(["-m", "pytest", "--version"])) {
        bail!("cannot start pytest");
    }
    Ok(command)
}

fn source_folder(requirements: &str) -> Result<String> {
    Ok(requirements
        .lines()
        .next()
        .context("expected kafka-python on the first line of requirements.txt")?
        .replace("kafka-python==", "kafka_python-"))
}

const SERVICE: &str = "\
class ExternalService:
    def __init__(self, host, port):
        self.host, self.port = host, port

    def open(self):
        pass

    def close(self):
        pass


class SpawnedService(ExternalService):
    pass
";

pub fn rskafka_environment(bootstrap: &str) -> Vec<(&'static str, String)> {
    let flags = [("TEST_INTEGRATION", "1"), ("TEST_BROKER_IMPL", "kafka"), ("KAFKA_CONNECT", bootstrap)];
    flags.map(|(name, value)| (name, value.to_owned())).to_vec()
}

pub fn rdkafka_environment(bootstrap: &str) -> Vec<(&'static str, String)> {
    vec![("KAFKA_HOST", bootstrap.to_owned()), ("KAFKA_VERSION", "4.1.1".to_owned())]
}

pub fn kafka_python_environment(bootstrap: &str) -> Vec<(&'static str, String)> {
    let uri = format!("kafka://{bootstrap}");
    vec![("KAFKA_URI", uri), ("KAFKA_VERSION", "4.1.1".to_owned()), ("KAFKA_ROOT", ".".to_owned())]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_results_from_cargo_and_pytest_output() {
        let output = "     Running tests/test_admin.rs (target/x)\n\nrunning 2 tests\ntest test_topics ... ok\n\
                      test test_groups ... FAILED\ntest old - should panic ... ignored, because\n\
                      PASSED test/integration/test_a.py::test_b[1]\nERROR test/integration/test_a.py::test_c - why\n";
        let expected = [
            ("test_a::test_b[1]", Verdict::Passed),
            ("test_a::test_c", Verdict::Failed),
            ("test_admin::old", Verdict::Skipped),
            ("test_admin::test_groups", Verdict::Failed),
            ("test_admin::test_topics", Verdict::Passed),
        ];
        let found = parse_verdicts(output);
        assert_eq!(found.iter().map(|(name, verdict)| (name.as_str(), *verdict)).collect::<Vec<_>>(), expected);
    }
}
