//! Installs the clients into the target directory, each with its own package manager.

use super::clients_dir;
use crate::project::Project;
use crate::steps::{run, succeeds};
use anyhow::{Context, Result, bail};
use std::fs;
use std::path::{Path, PathBuf};

/// A client library: how to install it, and which scenarios it supports.
pub struct Client {
    pub name: &'static str,
    /// The package and its version, for the table in the docs.
    pub version: &'static str,
    pub install: fn(&Project) -> Result<Installed>,
    /// Whether it installs quickly enough to be part of every test run.
    pub is_quick: bool,
    /// The scenarios that it doesn't support, with reasons. A name that ends in `*` is a prefix.
    pub unsupported: &'static [(&'static str, &'static str)],
}

impl Client {
    /// Returns why the client can't run a scenario, or `None` if it can.
    pub fn unsupported_reason(&self, scenario: &str) -> Option<&'static str> {
        self.unsupported.iter().find(|(pattern, _)| matches_pattern(pattern, scenario)).map(|(_, reason)| *reason)
    }
}

pub fn matches_pattern(pattern: &str, scenario: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == scenario, |prefix| scenario.starts_with(prefix))
}

/// An installed client's test program, which takes a scenario's name as its last argument.
pub struct Installed {
    pub program: PathBuf,
    pub arguments: Vec<PathBuf>,
    pub environment: Vec<(&'static str, PathBuf)>,
}

/// The directory of the test programs.
const PROGRAMS: &str = "tests/clients";

/// The KafkaJS version. It's a single package with no dependencies.
pub const KAFKAJS: &str = "kafkajs@2.2.4";

/// The Kafka release that the simulated brokers follow, and the release that share groups follow.
pub const KAFKA_RELEASES: [&str; 2] = ["4.1.1", "4.4.0"];

pub fn kcat(project: &Project) -> Result<Installed> {
    // kcat has no flag that prints its version and exits with 0, so only check that it starts.
    if project.command("kcat").arg("-V").output().is_err() {
        bail!("install the Debian package kcat");
    }
    Ok(Installed { program: python()?, arguments: program(project, "kcat.py"), environment: Vec::new() })
}

pub fn confluent(project: &Project) -> Result<Installed> {
    Ok(Installed { program: venv(project)?, arguments: program(project, "confluent.py"), environment: Vec::new() })
}

pub fn kafka_python(project: &Project) -> Result<Installed> {
    Ok(Installed { program: venv(project)?, arguments: program(project, "kafka_python.py"), environment: Vec::new() })
}

pub fn kafkajs(project: &Project) -> Result<Installed> {
    if !succeeds(project.command("node").arg("--version")) {
        bail!("install Node.js 26 or later");
    }
    let folder = clients_dir(project).join("kafkajs");
    install_once(&folder, KAFKAJS, || {
        let mut npm = project.npm(&["install", "--no-save", "--no-audit", "--no-fund", "--prefix"]);
        run(npm.arg(&folder).arg(KAFKAJS))
    })?;
    let environment = vec![("KAFKAJS", folder)];
    Ok(Installed { program: "node".into(), arguments: program(project, "kafkajs.mjs"), environment })
}

pub fn rskafka(project: &Project) -> Result<Installed> {
    let folder = clients_dir(project).join("rskafka");
    let manifest = project.root.join(PROGRAMS).join("rskafka/Cargo.toml");
    let mut build = project.cargo(&["build", "--locked", "--manifest-path"]);
    run(build.arg(manifest).arg("--target-dir").arg(&folder))?;
    let program = folder.join("debug").join(format!("rskafka-client{}", std::env::consts::EXE_SUFFIX));
    Ok(Installed { program, arguments: Vec::new(), environment: Vec::new() })
}

/// Installs the Kafka release that the simulated brokers follow.
pub fn java(project: &Project) -> Result<Installed> {
    java_release(project, KAFKA_RELEASES[0])
}

/// Installs one release of Kafka's Java clients and tools from Maven Central.
pub fn java_release(project: &Project, version: &str) -> Result<Installed> {
    if !succeeds(project.command("java").arg("-version")) || !succeeds(project.command("mvn").arg("--version")) {
        bail!("install Java 25 or later and Maven 3.10 or later");
    }
    let (pom, jars) =
        (project.root.join(PROGRAMS).join("pom.xml"), clients_dir(project).join(format!("java-{version}")));
    let stamp = fs::read_to_string(&pom).with_context(|| format!("reading {}", pom.display()))?;
    install_once(&jars, &stamp, || {
        let mut maven = project.command("mvn");
        maven.args(["-q", "-B", "-f"]).arg(&pom).args(["dependency:copy-dependencies", "-DincludeScope=runtime"]);
        maven.arg(format!("-Dkafka.version={version}"));
        run(maven.arg(format!("-DoutputDirectory={}", jars.display())))
    })?;
    let environment = vec![("KAFKA_JARS", jars)];
    Ok(Installed { program: python()?, arguments: program(project, "java.py"), environment })
}

/// Builds franz-go's fake broker, which the gateway is benchmarked against.
pub fn kfake(project: &Project) -> Result<PathBuf> {
    if !succeeds(project.command("go").arg("version")) {
        bail!("install Go 1.27 or later");
    }
    let program = clients_dir(project).join(format!("kfake{}", std::env::consts::EXE_SUFFIX));
    let mut build = project.command("go");
    run(build
        .args(["build", "-mod=readonly", "-o"])
        .arg(&program)
        .arg(".")
        .current_dir(project.root.join("tests/clients/kfake")))?;
    Ok(program)
}

fn program(project: &Project, name: &str) -> Vec<PathBuf> {
    vec![project.root.join(PROGRAMS).join(name)]
}

/// Prefers the version in `.python-version`, because the lz4 package that kafka-python needs has no build for a later one.
pub fn python() -> Result<PathBuf> {
    let pinned = format!("python{}", include_str!("../../../.python-version").trim());
    let is_python = |name: &&str| succeeds(std::process::Command::new(name).arg("--version"));
    [&*pinned, "python3", "python"].into_iter().find(is_python).map(PathBuf::from).context("install Python 3.14")
}

/// Returns the path of a virtual environment's Python.
pub fn venv_python(venv: &Path) -> PathBuf {
    venv.join(if cfg!(windows) { "Scripts/python.exe" } else { "bin/python" })
}

/// Creates a virtual environment from requirements.txt, and returns its Python.
fn venv(project: &Project) -> Result<PathBuf> {
    let folder = clients_dir(project).join("venv");
    let requirements = project.root.join(PROGRAMS).join("requirements.txt");
    let pinned = fs::read_to_string(&requirements).with_context(|| format!("reading {}", requirements.display()))?;
    install_once(&folder, &pinned, || {
        let mut create_venv = std::process::Command::new(python()?);
        run(create_venv.args(["-m", "venv", "--clear"]).arg(&folder))
            .context("cannot create a Python virtual environment (Debian: install python3-venv)")?;
        let mut pip = std::process::Command::new(venv_python(&folder));
        pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--only-binary=:all:", "-r"]);
        run(pip.arg(&requirements))
    })?;
    Ok(venv_python(&folder))
}

/// Runs `install`, unless the stamp file in `folder` shows that `version` is already installed.
pub fn install_once(folder: &Path, version: &str, install: impl FnOnce() -> Result<()>) -> Result<()> {
    let stamp = folder.join("installed.txt");
    if fs::read_to_string(&stamp).is_ok_and(|installed| installed == version) {
        return Ok(());
    }
    fs::create_dir_all(folder).with_context(|| format!("creating {}", folder.display()))?;
    install()?;
    fs::write(&stamp, version).with_context(|| format!("writing {}", stamp.display()))
}
