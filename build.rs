//! Puts the built page into the native program, so that `terrarium serve` needs no other file.
//!
//! | Build | Where the page comes from |
//! |---|---|
//! | `cargo xtask dist` | the folder that `TERRARIUM_PAGE` names |
//! | `cargo install --git` | this script builds it, unless the crate is only a dependency |
//! | a release build of a working copy | `dist/` |
//! | any other build | there is no page; use `cargo xtask serve` |
//!
//! Without a page the program is built all the same, and `terrarium serve` says what is missing and how to get it.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a build script works on files and programs")]

use std::env;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Whether this program is what somebody builds, and not another one that depends on it.
const IS_ASKED_FOR: bool = option_env!("CARGO_PRIMARY_PACKAGE").is_some();

/// The environment variable that names a folder with the built page.
const BUILT_PAGE: &str = "TERRARIUM_PAGE";

/// Names a target folder in which a page for development is built from what is there: the tests install in a minute then.
const TARGET_OF_TESTS: &str = "TERRARIUM_PAGE_TARGET";

/// What a working copy says, whose developer has not built the page.
const NOT_BUILT: &str = "this program was built without its page: `cargo xtask serve` shows it, and after `cargo xtask \
                         build --release` a release build of this program has it";

/// What cargo tells this script of the program's own build; the page's build is another one.
const OF_THIS_BUILD: [&str; 8] = [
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
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo names the folder"));
    let root = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo names the package's folder"));
    if env::var_os("CARGO_FEATURE_CLI").is_none() {
        return;
    }
    println!("cargo::rerun-if-env-changed={BUILT_PAGE}");
    let is_release = env::var("PROFILE").is_ok_and(|profile| profile == "release");
    // Cargo leaves this file in the checkouts that it makes itself.
    let is_cargos_checkout = root.join(".cargo-ok").is_file();
    let page = match env::var_os(BUILT_PAGE) {
        Some(folder) => built_page(root.join(folder)),
        None if is_cargos_checkout && IS_ASKED_FOR => build_page(&root, &out.join("page")),
        None if is_release && !is_cargos_checkout => built_page(root.join("dist")),
        None => Err(NOT_BUILT.to_owned()),
    };
    fs::write(out.join("page.rs"), table(&page.map(|folder| files_in(&folder))))
        .expect("the build's folder takes files");
}

/// Returns `folder` if it contains a page, and tells cargo to watch it.
fn built_page(folder: PathBuf) -> Result<PathBuf, String> {
    println!("cargo::rerun-if-changed={}", folder.display());
    if folder.join("index.html").is_file() { Ok(folder) } else { Err(NOT_BUILT.to_owned()) }
}

/// Builds the page as `cargo xtask build` does.
///
/// # Errors
/// What is missing, and how to get it.
fn build_page(root: &Path, folder: &Path) -> Result<PathBuf, String> {
    let mut build = Command::new(env::var_os("CARGO").expect("cargo names itself"));
    build.current_dir(root).args(["run", "--package=xtask", "--", "build", "--without-node", "--out"]).arg(folder);
    for (name, _) in env::vars_os() {
        if OF_THIS_BUILD.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            build.env_remove(name);
        }
    }
    // The build that waits for this one holds the lock of its own folder.
    match env::var_os(TARGET_OF_TESTS) {
        Some(target) => build.env("CARGO_TARGET_DIR", target),
        None => build.arg("--release").env("CARGO_TARGET_DIR", folder.with_file_name("page-target")),
    };
    let built = build.output().map_err(|error| error.to_string())?;
    if built.status.success() {
        return Ok(folder.to_owned());
    }
    let told = String::from_utf8_lossy(&built.stderr);
    let reason = told.lines().rev().find_map(|line| line.strip_prefix("error: ")).unwrap_or("it does not build");
    let message = format!("this program was installed without its page: {reason}; then install it again with --force");
    println!("cargo::warning={message}");
    Err(message)
}

/// The files of a folder with their paths inside it, parts joined by `/`, in order.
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

/// The page as Rust: each file's name and bytes, or why there is none.
fn table(files: &Result<Vec<(String, PathBuf)>, String>) -> String {
    let mut text = String::from("const PAGE: Result<&[(&str, &[u8])], &str> = ");
    match files {
        Err(missing) => writeln!(text, "Err({missing:?});").expect("text takes text"),
        Ok(files) => {
            text.push_str("Ok(&[\n");
            for (name, path) in files {
                let path = path.display().to_string();
                writeln!(text, "    ({name:?}, include_bytes!({path:?})),").expect("text takes text");
            }
            text.push_str("]);\n");
        }
    }
    text
}
