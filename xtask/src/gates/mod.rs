//! Enforces the project's rules for its source files. Each rule is a function over text. It's tested on a planted
//! violation, and then applied to the real files.

mod imports;
mod manifest;
mod page;
mod recipes;
mod safari;
mod tidy;
mod tiers;

use std::fs;
use std::path::Path;

/// The project's root directory.
const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// Returns the path (relative to the root) and contents of every text file under `folder`, which can also be a single
/// file.
fn sources(folder: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    collect(&Path::new(ROOT).join(folder), folder, &mut found);
    found.sort();
    found
}

fn collect(path: &Path, name: &str, found: &mut Vec<(String, String)>) {
    if path.is_dir() {
        for entry in fs::read_dir(path).expect("a folder of the project can be read") {
            let entry = entry.expect("a folder of the project can be read");
            collect(&entry.path(), &format!("{name}/{}", entry.file_name().to_string_lossy()), found);
        }
    } else if let Ok(text) = fs::read_to_string(path) {
        found.push((name.to_owned(), text));
    }
}

/// Fails if there are any violations, and lists them one per line.
#[track_caller]
fn assert_none(violations: &[String]) {
    assert!(violations.is_empty(), "{} violations:\n{}", violations.len(), violations.join("\n"));
}
