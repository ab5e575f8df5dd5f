//! Keeps out CSS that Safari 17 silently ignores.

use super::{assert_none, sources};

/// Properties that also need their `-webkit-` form.
const PREFIXED: [&str; 4] = ["user-select", "backdrop-filter", "box-decoration-break", "text-size-adjust"];

fn violations(path: &str, sheet: &str) -> Vec<String> {
    let mut found = Vec::new();
    for block in sheet.split(['{', '}']) {
        for (name, value) in block.split(';').filter_map(|declaration| declaration.split_once(':')) {
            let name = name.split_whitespace().last().unwrap_or(name);
            let value = value.trim().trim_end_matches(" !important");
            let advice = if name == "text-decoration" && value.contains(' ') {
                "use text-decoration-line, -style, -thickness, and -color"
            } else if PREFIXED.contains(&name) && !block.contains(&format!("-webkit-{name}: {value}")) {
                "add the same declaration with the -webkit- prefix"
            } else if value.starts_with("safe ") {
                "use auto margins"
            } else {
                continue;
            };
            found.push(format!("{path}: Safari 17 ignores `{name}: {value}`: {advice}"));
        }
    }
    found
}

#[test]
fn the_stylesheets_work_in_safari() {
    let files = ["www", "lab/panel", "docs"].into_iter().flat_map(sources);
    let sheets = files.filter(|(path, _)| path.ends_with(".css") || path.ends_with(".html"));
    assert_none(&sheets.flat_map(|(path, text)| violations(&path, &text)).collect::<Vec<_>>());
}

#[test]
fn planted_declarations_are_caught() {
    for (sheet, count) in [
        ("a { text-decoration: underline dotted; }", 1),
        ("a { text-decoration: none !important; text-decoration-style: dotted }", 0),
        ("a { -webkit-user-select: all } b { /* why */ user-select: all }", 1),
        ("a { -webkit-user-select: all; user-select: all; }", 0),
        ("@media print { a { justify-content: safe center; } }", 1),
    ] {
        assert_eq!(violations("a.css", sheet).len(), count, "{sheet}");
    }
}
