//! Embeds the built page in the native binary, so that `terrarium serve` needs no other files.
//!
//! | Build | Source of the page |
//! |---|---|
//! | `cargo xtask dist` | the directory in `TERRARIUM_PAGE` |
//! | `cargo install --git` | built by this script, unless the crate is only a dependency |
//! | a release build of a working copy | `dist/` |
//! | any other build | none; use `cargo xtask serve` |
//!
//! The binary still builds without a page. `terrarium serve` then explains what is missing and how to get it.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a build script needs files and subprocesses")]

use std::env;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Whether this package is being built directly, rather than as a dependency.
const IS_PRIMARY_PACKAGE: bool = option_env!("CARGO_PRIMARY_PACKAGE").is_some();

/// The environment variable that points to a directory with the built page.
const PAGE_DIR_VAR: &str = "TERRARIUM_PAGE";

/// The environment variable that makes this script build a development page in an existing target directory. Tests use
/// it to skip the release build.
const TEST_TARGET_DIR_VAR: &str = "TERRARIUM_PAGE_TARGET";

/// The error message for a working copy in which the page hasn't been built.
const NOT_BUILT_MESSAGE: &str = "missing web page in this build: run `cargo xtask serve` to view it, or run `cargo xtask build --release` \
 and then make a release build to embed it";

/// Prefixes of the environment variables that describe the binary's build. They must not leak into the page's build.
const OUTER_BUILD_VAR_PREFIXES: [&str; 8] = [
    "CARGO_BUILD_",
    "CARGO_CFG_",
    "CARGO_ENCODED_RUSTFLAGS",
    "CARGO_FEATURE_",
    "CARGO_MAKEFLAGS",
    "CARGO_MANIFEST_",
    "CARGO_PKG_",
    "RUSTFLAGS",
];

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    let root = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets CARGO_MANIFEST_DIR"));
    if env::var_os("CARGO_FEATURE_CLI").is_none() {
        return;
    }
    println!("cargo::rerun-if-env-changed={PAGE_DIR_VAR}");
    let is_release = env::var("PROFILE").is_ok_and(|profile| profile == "release");
    // Cargo leaves this file in the checkouts it creates.
    let is_cargo_checkout = root.join(".cargo-ok").is_file();
    let page = match env::var_os(PAGE_DIR_VAR) {
        Some(folder) => find_built_page(root.join(folder)),
        None if is_cargo_checkout && IS_PRIMARY_PACKAGE => build_page(&root, &out.join("page")),
        None if is_release && !is_cargo_checkout => find_built_page(root.join("dist")),
        None => Err(NOT_BUILT_MESSAGE.to_owned()),
    };
    fs::write(out.join("page.rs"), generate_page_source(&page.map(|folder| files_in(&folder))))
        .expect("OUT_DIR is writable");
}

/// Returns `folder` if it contains a page, and tells cargo to watch it.
fn find_built_page(folder: PathBuf) -> Result<PathBuf, String> {
    println!("cargo::rerun-if-changed={}", folder.display());
    if folder.join("index.html").is_file() { Ok(folder) } else { Err(NOT_BUILT_MESSAGE.to_owned()) }
}

/// Builds the page the same way `cargo xtask build` does.
///
/// # Errors
/// Returns a message that says what is missing and how to get it.
fn build_page(root: &Path, folder: &Path) -> Result<PathBuf, String> {
    let mut build = Command::new(env::var_os("CARGO").expect("cargo sets CARGO"));
    build.current_dir(root).args(["run", "--package=xtask", "--", "build", "--without-node", "--out"]).arg(folder);
    for (name, _) in env::vars_os() {
        if OUTER_BUILD_VAR_PREFIXES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            build.env_remove(name);
        }
    }
    // Use a separate target directory, because the outer build holds the lock on its own.
    match env::var_os(TEST_TARGET_DIR_VAR) {
        Some(target) => build.env("CARGO_TARGET_DIR", target),
        None => build.arg("--release").env("CARGO_TARGET_DIR", folder.with_file_name("page-target")),
    };
    let output = build.output().map_err(|error| error.to_string())?;
    if output.status.success() {
        return Ok(folder.to_owned());
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let reason =
        stderr.lines().rev().find_map(|line| line.strip_prefix("error: ")).unwrap_or("the page failed to build");
    let message = format!("missing web page in this installation: {reason}; then reinstall with --force");
    println!("cargo::warning={message}");
    Err(message)
}

/// Returns the files under `folder`, sorted, each with its `/`-separated relative path.
fn files_in(folder: &Path) -> Vec<(String, PathBuf)> {
    let mut files = Vec::new();
    let mut folders = vec![(String::new(), folder.to_owned())];
    while let Some((prefix, folder)) = folders.pop() {
        for entry in fs::read_dir(&folder).into_iter().flatten().flatten() {
            let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
            if entry.path().is_dir() {
                folders.push((format!("{name}/"), entry.path()));
            } else {
                files.push((name, entry.path()));
            }
        }
    }
    files.sort();
    files
}

/// Generates the Rust source for `PAGE`: each file's name and bytes, or the reason the page is missing.
fn generate_page_source(files: &Result<Vec<(String, PathBuf)>, String>) -> String {
    let mut text = String::from("const PAGE: Result<&[(&str, &[u8])], &str> = ");
    match files {
        Err(missing) => writeln!(text, "Err({missing:?});").expect("writing to a String cannot fail"),
        Ok(files) => {
            text.push_str("Ok(&[\n");
            for (name, path) in files {
                let path = path.display().to_string();
                writeln!(text, "    ({name:?}, include_bytes!({path:?})),").expect("writing to a String cannot fail");
            }
            text.push_str("]);\n");
        }
    }
    text
}
