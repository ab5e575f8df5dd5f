//! Locates the project's root and cargo's target directory, and creates the commands that run there.

use anyhow::{Context, Result};
use std::env;
use std::ffi::OsStr;
use std::path::PathBuf;
use std::process::Command;

/// The target that the page is compiled for.
pub const WASM_TARGET: &str = "wasm32-unknown-unknown";

/// The binary that runs in the window.
pub const PAGE_BIN: &str = "page";

/// The binary that runs in the worker.
pub const ENGINE_BIN: &str = "engine";

/// The binary that runs in the npm package.
pub const GATEWAY_BIN: &str = "gateway";

/// Cargo's arguments for the wasm binaries. Every build selects all of these packages, so that their dependencies always
/// have the same features, and picks its binaries with `--bin`.
pub const WASM_PACKAGES: [&str; 5] =
    ["--target", WASM_TARGET, "--package=terrarium-page", "--package=terrarium-worker", "--package=terrarium-node"];

/// The local checkout of the project.
pub struct Project {
    /// The directory of the workspace's Cargo.toml.
    pub root: PathBuf,
    /// Cargo's target directory, wherever the user has configured it.
    pub target: PathBuf,
    /// Whether commands run at low priority, alongside other work.
    is_in_background: bool,
}

impl Project {
    /// Finds the project from the environment that cargo sets.
    pub fn find() -> Result<Self> {
        let manifest = env::var_os("CARGO_MANIFEST_DIR").context("run this as `cargo xtask`")?;
        let root = PathBuf::from(manifest).parent().context("missing parent directory of xtask")?.to_owned();
        // This binary is always TARGET/debug/xtask, wherever the target directory is.
        let program = env::current_exe().context("finding the target directory")?;
        let target = program.ancestors().nth(2).context("finding the target directory")?.to_owned();
        Ok(Self { root, target, is_in_background: false })
    }

    /// Returns the project for background work. It needs a separate target directory, because cargo locks it.
    pub fn in_background(&self) -> Self {
        Self { root: self.root.clone(), target: self.target.join("background"), is_in_background: true }
    }

    /// Returns the path of the `terrarium` binary in a profile's output directory.
    pub fn terrarium(&self, profile: &str) -> PathBuf {
        self.target.join(profile).join(format!("terrarium{}", env::consts::EXE_SUFFIX))
    }

    /// Returns a command that runs in the project's root.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let is_nice = self.is_in_background && cfg!(unix);
        let mut command = Command::new(if is_nice { OsStr::new("nice") } else { program.as_ref() });
        if is_nice {
            command.args(["-n", "19"]).arg(program);
        }
        if self.is_in_background {
            command.env("CARGO_TARGET_DIR", &self.target).env("CARGO_TERM_QUIET", "true");
        }
        command.current_dir(&self.root);
        command
    }

    /// Returns a command for the same cargo that's running xtask.
    pub fn cargo(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned()));
        // rustc's allocator is faster with huge pages. On other systems, it warns about this setting.
        if cfg!(target_os = "linux") {
            command.env("MALLOC_CONF", "thp:always,metadata_thp:always");
        }
        command.args(arguments);
        command
    }

    /// Builds the CLI, unless the Rust tests already have.
    pub fn build_terrarium(&self) -> Command {
        self.cargo(&["build", "--bin=terrarium"])
    }

    /// Returns an npm command whose cache is in the target directory.
    pub fn npm(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(if cfg!(windows) { "npm.cmd" } else { "npm" });
        command.args(arguments).env("npm_config_cache", self.target.join("npm-cache"));
        command
    }
}
