//! Lists the lesson files, so that adding a file adds a lesson.

#![expect(clippy::disallowed_methods, reason = "a build script reads and writes files")]

use std::path::{Path, PathBuf};
use std::{env, fs};

fn main() {
    let root = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it"));
    let folder = root.join("../../www/lessons");
    println!("cargo::rerun-if-changed=../../www/lessons");
    let files =
        fs::read_dir(folder).expect("www/lessons is readable").map(|entry| entry.expect("it is readable").path());
    let mut lessons: Vec<_> = files.filter_map(|path| Some((number(&path)?, path))).collect();
    lessons.sort();
    let lines: String = lessons.iter().map(|(_, path)| format!("    include_str!({path:?}),\n")).collect();
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));
    fs::write(out.join("lessons.rs"), format!("&[\n{lines}]\n")).expect("OUT_DIR is writable");
}

/// The module and lesson number of a file such as `2.1.lesson`.
fn number(path: &Path) -> Option<(u32, u32)> {
    let (module, lesson) = path.file_name()?.to_str()?.strip_suffix(".lesson")?.split_once('.')?;
    Some((module.parse().ok()?, lesson.parse().ok()?))
}
