//! Speeds up the tests' build with settings that a Cargo profile can't express. Cargo doesn't track the wrapper, so plain
//! `cargo test` reuses what `cargo xtask test` has built.

use anyhow::{Context, Result};
use std::env;
use std::process::Command;

/// The environment variable that tells xtask that Cargo started it in place of rustc.
const IS_WRAPPER: &str = "XTASK_WRAPS_RUSTC";

/// The packages whose unit tests run long enough to benefit from optimization.
const OPTIMIZED: [&str; 2] = ["terrarium-course", "terrarium-watch"];

/// Makes a cargo command run rustc through xtask, unless the environment already names a wrapper, such as a cache.
pub fn enable(cargo: &mut Command) -> Result<()> {
    if env::var_os("RUSTC_WRAPPER").is_none() {
        cargo.env("RUSTC_WRAPPER", env::current_exe()?).env(IS_WRAPPER, "1");
    }
    Ok(())
}

pub fn is_active() -> bool {
    env::var_os(IS_WRAPPER).is_some()
}

/// Runs the rustc command in this process's arguments. Returns whether it succeeded.
pub fn run() -> Result<bool> {
    let mut arguments = env::args_os().skip(1);
    let mut rustc = Command::new(arguments.next().context("missing path to rustc")?);
    let arguments: Vec<_> = arguments.collect();
    let has = |start: &str| arguments.iter().any(|argument| argument.to_string_lossy().starts_with(start));
    rustc.args(&arguments);

    // Unit tests compile their crate a second time, and optimizing it takes far longer than running them.
    let package = env::var("CARGO_PKG_NAME").unwrap_or_default();
    if has("--test") && !OPTIMIZED.contains(&package.as_str()) {
        rustc.arg("-Copt-level=0");
    }

    // Keep `debug_assert!`, but not the checks that come with it, which are for unsafe code. Leave incremental
    // builds alone, or the next plain `cargo test` would have to discard their cache.
    if has("debug-assertions=on") && !has("incremental=") {
        rustc.args(["-Cdebug-assertions=off", "-Coverflow-checks=on"]);
        rustc.args(["--cfg=debug_assertions", "-Aexplicit_builtin_cfgs_in_flags"]);
    }

    Ok(rustc.status().context("cannot start rustc")?.success())
}
