//! Checks that the code in the testing recipes is quoted from tests that run.

use super::{assert_none, sources};

const PAGE: &str = "docs/guides/recipes.md";

/// Each code block language, and the file that its blocks quote.
const TESTS: [(&str, &str); 2] =
    [("js", "tests/packages/node/recipes.test.mjs"), ("python", "tests/packages/python/test_recipes.py")];

fn violations(page: &str, language: &str, tests: &str) -> Vec<String> {
    // A block keeps the newlines around it, so it only matches whole lines.
    let fenced = page.split("```").skip(1).step_by(2);
    let blocks: Vec<_> = fenced.filter_map(|block| block.strip_prefix(language)).collect();
    if blocks.is_empty() {
        return vec![format!("{PAGE}: expected at least one {language} block")];
    }
    let stale = blocks.into_iter().filter(|block| !tests.contains(block));
    stale.map(|block| format!("{PAGE}: cannot find this {language} block in its test file:{block}")).collect()
}

#[test]
fn the_recipes_quote_their_tests() {
    let read = |path| sources(path).pop().unwrap_or_else(|| panic!("cannot read {path}")).1;
    for (language, path) in TESTS {
        assert_none(&violations(&read(PAGE), language, &read(path)));
    }
}

#[test]
fn planted_differences_are_caught() {
    for (page, count) in [
        ("```js\nsend();\nstop();\n```\n```sh\nls\n```", 0),
        ("```js\nsend();\n```\n```js\nflush();\n```", 1),
        ("```js\nend();\n```", 1),
        ("No code.", 1),
    ] {
        assert_eq!(violations(page, "js", "start();\nsend();\nstop();\n").len(), count, "{page}");
    }
}
