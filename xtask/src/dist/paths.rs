//! Keeps the build machine's paths out of the release files, where they would appear in panic locations.

use crate::project::Project;
use crate::steps::output;
use anyhow::{Context, Result, ensure};
use std::path::{Path, PathBuf};
use std::{env, fs};

/// Returns the rustc argument that replaces the paths.
pub fn remap(project: &Project) -> Result<String> {
    let sysroot = PathBuf::from(output(project.command("rustc").arg("--print=sysroot"))?.trim());
    // The last match wins.
    let names = [(&cargo_home()?, "cargo"), (&sysroot, "rust"), (&project.root, "."), (&project.target, "target")];
    let flags = names.map(|(path, name)| format!("--remap-path-prefix={}={name}\n", path.display()));
    // If cargo sees these flags, it stops caching each set of rustflags separately. The page and the engine would then
    // overwrite each other's dependencies on every build, so pass the flags in a file.
    let file = project.target.join("remap-paths.txt");
    fs::write(&file, flags.concat()).with_context(|| format!("writing {}", file.display()))?;
    Ok(format!("@{}", file.display()))
}

/// Fails if a compiled file still contains the path of its dependencies' sources.
pub fn check(file: &Path) -> Result<()> {
    let sources = cargo_home()?.join("registry").display().to_string();
    let bytes = fs::read(file).with_context(|| format!("reading {}", file.display()))?;
    let is_clean = !String::from_utf8_lossy(&bytes).contains(&sources);
    ensure!(is_clean, "expected no local paths in {}, found {sources}: unset RUSTFLAGS if it's set", file.display());
    Ok(())
}

fn cargo_home() -> Result<PathBuf> {
    let default = || Some(env::home_dir()?.join(".cargo"));
    env::var_os("CARGO_HOME").map(PathBuf::from).or_else(default).context("cannot find cargo's home: set CARGO_HOME")
}
