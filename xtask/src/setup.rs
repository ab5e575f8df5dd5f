//! Installs the tools that a step needs, on demand and only if they're missing.

use crate::clients::{install_once, python, venv_python};
use crate::project::{Project, WASM_TARGET};
use crate::steps::{output, run, step, succeeds};
use anyhow::{Context, Result, bail};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Keep this in sync with deny.toml, whose format depends on the version.
pub const CARGO_DENY: Tool = Tool { name: "cargo-deny", version: "0.19.0" };

pub const MDBOOK: Tool = Tool { name: "mdbook", version: "0.5.2" };

/// Installs Rust's standard library for WebAssembly.
pub fn wasm_target(project: &Project) -> Result<()> {
    let print = ["--print", "target-libdir", "--target", WASM_TARGET];
    let folder = output(project.command("rustc").args(print))?;
    if Path::new(folder.trim()).is_dir() {
        return Ok(());
    }
    if !succeeds(project.command("rustup").arg("--version")) {
        bail!("missing Rust standard library for wasm32-unknown-unknown: install it, or install rustup");
    }
    step("rustup target add wasm32-unknown-unknown", || {
        run(project.command("rustup").args(["target", "add", WASM_TARGET]))
    })
}

/// Installs the npm packages in package-lock.json: wasm-opt, the bundler, the browser drivers, and the checkers.
pub fn npm_packages(project: &Project) -> Result<()> {
    npm_packages_in(project, ".")
}

/// Installs the npm packages from the package-lock.json in one of the project's directories.
pub fn npm_packages_in(project: &Project, folder: &str) -> Result<()> {
    let folder = project.root.join(folder);
    let lock = fs::read(folder.join("package-lock.json")).context("reading package-lock.json")?;
    // The stamp is a copy of the lock file that `node_modules` was installed from.
    let stamp = folder.join("node_modules/.installed-from");
    if fs::read(&stamp).is_ok_and(|installed| installed == lock) {
        return Ok(());
    }
    if !succeeds(project.npm(&["--version"]).env_remove("npm_config_cache")) {
        bail!("npm is not on the PATH: install Node.js 26 or later");
    }
    step("npm ci", || run(project.npm(&["ci", "--no-audit", "--no-fund"]).current_dir(&folder)))?;
    fs::write(&stamp, lock).with_context(|| format!("writing {}", stamp.display()))
}

/// Installs Python packages in their own virtual environment in the target directory, and returns its interpreter.
pub fn python_tools(project: &Project, name: &str, packages: &[&str]) -> Result<PathBuf> {
    let venv = project.target.join("tools").join(name);
    install_once(&venv, &packages.join(" "), || run(pip_install(&new_venv(&venv)?).args(packages)))?;
    Ok(venv_python(&venv))
}

/// Creates an empty Python virtual environment, and returns its interpreter.
pub fn new_venv(folder: &Path) -> Result<PathBuf> {
    run(Command::new(python()?).args(["-m", "venv", "--clear"]).arg(folder))
        .context("cannot create a Python virtual environment (Debian: python3-venv)")?;
    Ok(venv_python(folder))
}

/// Returns a `pip install` command that never compiles anything.
pub fn pip_install(python: &Path) -> Command {
    let mut pip = Command::new(python);
    pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--only-binary=:all:"]);
    pip
}

/// A program from crates.io, at an exact version. .ci/run installs prebuilt copies of the same versions.
pub struct Tool {
    name: &'static str,
    version: &'static str,
}

impl Tool {
    /// Returns the directory where [`Tool::install`] puts programs.
    pub fn bin_dir(project: &Project) -> PathBuf {
        project.target.join("tools/bin")
    }

    /// Returns the program if it's on the `PATH` or in the target directory, with the right version.
    pub fn find(&self, project: &Project) -> Option<PathBuf> {
        let has_version = |program: &PathBuf| {
            let output = project.command(program).arg("--version").output();
            output.is_ok_and(|output| output.stdout.trim_ascii().ends_with(self.version.as_bytes()))
        };
        [self.name.into(), Self::bin_dir(project).join(self.name)].into_iter().find(has_version)
    }

    /// Returns the program. If it's missing, this builds it into the target directory, which takes a few minutes.
    pub fn install(&self, project: &Project) -> Result<PathBuf> {
        if let Some(program) = self.find(project) {
            return Ok(program);
        }
        let (Self { name, version }, root) = (self, project.target.join("tools"));
        step(&format!("cargo install {name}"), || {
            let mut install =
                project.cargo(&["install", name, "--version", version, "--locked", "--force", "--debug", "--root"]);
            // It only runs for a few seconds, so optimize for build time.
            install.arg(&root).env("CARGO_PROFILE_DEV_DEBUG", "0").env("CARGO_TARGET_DIR", root.join("build"));
            run(&mut install)
        })?;
        fs::remove_dir_all(root.join("build")).with_context(|| format!("removing {name}'s build directory"))?;
        self.find(project).with_context(|| format!("cannot run {name} after installing it"))
    }
}
