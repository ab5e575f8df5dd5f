//! Where things are: the project's folder, cargo's target folder, and the programs both need.

use anyhow::{Context, Result};
use std::env;
use std::path::PathBuf;
use std::process::Command;

/// The target that the page is compiled for.
pub const WASM_TARGET: &str = "wasm32-unknown-unknown";

/// The binary that runs in the window.
pub const PAGE_BIN: &str = "page";

/// The binary that runs in the worker.
pub const ENGINE_BIN: &str = "engine";

/// Cargo's arguments for the two wasm binaries.
pub const WASM_PACKAGES: [&str; 4] =
    ["--target", WASM_TARGET, "--package=terrarium-page", "--package=terrarium-worker"];

/// The project as it lies on this machine.
pub struct Project {
    /// The folder of the workspace's Cargo.toml.
    pub root: PathBuf,
    /// Cargo's target folder, wherever the user's settings put it.
    pub target: PathBuf,
    /// Its commands run beside others, on what those leave of the processors.
    is_in_background: bool,
}

impl Project {
    /// Finds the project from what cargo tells the programs it runs.
    pub fn find() -> Result<Self> {
        let manifest = env::var_os("CARGO_MANIFEST_DIR").context("run this as `cargo xtask`")?;
        let root = PathBuf::from(manifest).parent().context("xtask has no parent folder")?.to_owned();
        // This program is TARGET/debug/xtask: that holds under every setting of the target folder.
        let program = env::current_exe().context("finding the target folder")?;
        let target = program.ancestors().nth(2).context("finding the target folder")?.to_owned();
        Ok(Self { root, target, is_in_background: false })
    }

    /// The same project for work in the background. That has a target folder of its own, because cargo locks it.
    pub fn in_background(&self) -> Self {
        Self { root: self.root.clone(), target: self.target.join("background"), is_in_background: true }
    }

    /// Where cargo puts the command line when it builds it with the profile of this folder.
    pub fn terrarium(&self, profile: &str) -> PathBuf {
        self.target.join(profile).join(format!("terrarium{}", env::consts::EXE_SUFFIX))
    }

    /// A program that runs in the project's folder.
    pub fn command(&self, program: &str) -> Command {
        let is_nice = self.is_in_background && cfg!(unix);
        let mut command = Command::new(if is_nice { "nice" } else { program });
        if is_nice {
            command.args(["-n", "19", program]);
        }
        if self.is_in_background {
            command.env("CARGO_TARGET_DIR", &self.target).env("CARGO_TERM_QUIET", "true");
        }
        command.current_dir(&self.root);
        command
    }

    /// The cargo that runs this program.
    pub fn cargo(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(&env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned()));
        command.args(arguments);
        command
    }

    /// Builds the command line as the Rust tests do. `cargo build` gives its dependencies other features, and so would compile
    /// the library once more, which takes minutes.
    pub fn build_terrarium(&self) -> Command {
        self.cargo(&["test", "--test=it", "--no-run"])
    }

    /// npm, with its cache among the build's files.
    pub fn npm(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(if cfg!(windows) { "npm.cmd" } else { "npm" });
        command.args(arguments).env("npm_config_cache", self.target.join("npm-cache"));
        command
    }
}
