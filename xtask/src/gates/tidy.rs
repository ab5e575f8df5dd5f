//! Rules for the formatting and contents of source files.

use super::{assert_none, sources};

/// A file with more lines than this probably covers more than one subject.
const MAX_FILE_LINES: usize = 800;

/// The longest line in the page's Rust files, in characters. It's rustfmt's limit, but rustfmt skips `html!`.
const MAX_PAGE_LINE_CHARS: usize = 120;

/// A module header has to say at least what the module contains, why it's designed that way, and what it relies on.
const MIN_HEADER_LINES: usize = 3;

/// The paths that contain the project's own text files.
const CHECKED_PATHS: [&str; 25] = [
    "crates",
    "src",
    "tests",
    "xtask",
    "benches",
    "examples",
    "fuzz",
    "www",
    "lab/build.mjs",
    "lab/examples",
    "lab/host",
    "lab/panel",
    "lab/protocol.ts",
    "lab/realm",
    "docs",
    ".ci",
    ".cargo",
    "README.md",
    "ARCHITECTURE.md",
    "Cargo.toml",
    "Trunk.toml",
    "clippy.toml",
    "deny.toml",
    "index.html",
    "package.json",
];

/// Markers of unfinished work. They're concatenated so that this file doesn't contain them.
const UNFINISHED: [&str; 5] = [
    concat!("TO", "DO"),
    concat!("FIX", "ME"),
    concat!("XX", "X:"),
    concat!("to", "do!("),
    concat!("unimpl", "emented!("),
];

/// Machine-specific paths.
const MACHINE_PATHS: [&str; 5] = [
    concat!("/wo", "rk/"),
    concat!("/ro", "ot/"),
    concat!("/ho", "me/"),
    concat!("/Us", "ers/"),
    concat!("/sha", "red/"),
];

/// Returns `true` for file types that the whitespace and length rules apply to.
fn is_source(path: &str) -> bool {
    [".rs", ".js", ".mjs", ".ts", ".css", ".html", ".toml"].iter().any(|ending| path.ends_with(ending))
}

/// Returns `true` for a generated file, which says so in its first few lines.
fn is_generated(text: &str) -> bool {
    text.lines().take(5).any(|line| line.contains("@generated"))
}

fn violations(path: &str, text: &str) -> Vec<String> {
    let mut found = Vec::new();
    let source = is_source(path) && !is_generated(text);
    let is_page = source && path.starts_with("src/page/") && path.ends_with(".rs");
    if source && text.lines().count() > MAX_FILE_LINES {
        found.push(format!("{path}: {} lines, but the limit is {MAX_FILE_LINES}", text.lines().count()));
    }
    for (index, line) in text.lines().enumerate() {
        let mut report = |problem: &str| found.push(format!("{path}:{}: {problem}", index + 1));
        if source && line.contains('\t') {
            report("a tab");
        }
        if source && line.ends_with(char::is_whitespace) {
            report("trailing whitespace");
        }
        if is_page && line.chars().count() > MAX_PAGE_LINE_CHARS {
            report(&format!("{} characters, but the limit is {MAX_PAGE_LINE_CHARS}", line.chars().count()));
        }
        for word in UNFINISHED.iter().filter(|word| line.contains(**word)) {
            report(&format!("unfinished: {word}"));
        }
        for path in MACHINE_PATHS.iter().filter(|path| line.contains(**path)) {
            report(&format!("machine-specific path: {path}"));
        }
    }
    found
}

/// Checks that a top-level module starts with a long enough header.
fn header_violation(path: &str, text: &str) -> Option<String> {
    let module = path.strip_prefix("crates/").and_then(|rest| rest.split_once('/')).map_or(path, |(_, rest)| rest);
    let module = module.strip_prefix("src/")?.strip_suffix(".rs")?;
    let is_module_root = !module.contains('/') || (module.ends_with("/mod") && module.matches('/').count() == 1);
    let header_lines = text.lines().take_while(|line| line.starts_with("//!")).filter(|line| line.len() > 4).count();
    let min_lines = if module == "lib" || !has_layers(path) { 1 } else { MIN_HEADER_LINES };
    (is_module_root && header_lines < min_lines)
        .then(|| format!("{path}: its `//!` has {header_lines} lines, but needs at least {min_lines}"))
}

/// Returns `true` if a file's crate is made of layers. In other crates, a top-level module is just one small part.
fn has_layers(path: &str) -> bool {
    let flat_crates = ["base", "course", "errors", "legacy", "model", "teach", "watch"];
    !flat_crates.iter().any(|name| path.starts_with(&format!("crates/{name}/")))
}

#[test]
fn every_file_is_tidy() {
    let files = CHECKED_PATHS.iter().flat_map(|path| sources(path));
    assert_none(&files.flat_map(|(path, text)| violations(&path, &text)).collect::<Vec<_>>());
}

#[test]
fn every_top_level_module_has_a_header() {
    let files = [sources("src"), sources("crates")].concat();
    assert_none(&files.iter().filter_map(|(path, text)| header_violation(path, text)).collect::<Vec<_>>());
}

#[test]
fn planted_untidiness_is_caught() {
    let long = "x\n".repeat(MAX_FILE_LINES + 1);
    let mut planted = vec![long.clone(), "a\tb".into(), "a ".into()];
    planted.extend(UNFINISHED.iter().chain(&MACHINE_PATHS).map(|word| format!("// {word}")));
    for text in planted {
        assert_eq!(violations("src/a.rs", &text).len(), 1, "{text}");
    }
    assert_eq!(violations("src/a.rs", &format!("// @generated\n{long}")), [""; 0]);
    assert_eq!(violations("tests/vectors/describe.txt", "Topic: a\tPartition: 0\n"), [""; 0]);

    let wide = "x".repeat(MAX_PAGE_LINE_CHARS + 1);
    assert_eq!(violations("src/page/views/a.rs", &wide).len(), 1);
    assert_eq!(violations("src/page/views/a.rs", &"’".repeat(MAX_PAGE_LINE_CHARS)), [""; 0]);
    assert_eq!(violations("src/a.rs", &wide), [""; 0]);
}

#[test]
fn a_missing_header_is_caught() {
    let header = "//! What it contains.\n//! Why it exists.\n//!\n//! What it relies on.\n";
    for (path, text, is_violation) in [
        ("src/sim/mod.rs", "use std::fmt;", true),
        ("src/sim.rs", "//! The world.\n", true),
        ("src/sim/mod.rs", header, false),
        ("src/sim/world.rs", "use std::fmt;", false),
        ("src/sim/net/mod.rs", "use std::fmt;", false),
        ("src/lib.rs", "//! Kafka Terrarium.\n", false),
    ] {
        assert_eq!(header_violation(path, text).is_some(), is_violation, "{path}: {text}");
    }
}
