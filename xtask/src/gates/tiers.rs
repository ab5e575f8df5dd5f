//! A test may be ignored only because it belongs to a higher tier.
//!
//! The test harness can't filter by an ignored test's reason, so the full tier's tests are also in modules named
//! `full_tier`, which the CI tier skips.

use super::{assert_none, sources};

const CI_TIER: &str = r#"#[ignore = "CI tier"]"#;
const FULL_TIER: &str = r#"#[ignore = "full tier"]"#;

fn violations(path: &str, text: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut is_full_tier = false;
    let mut previous = "";
    for (index, line) in text.lines().enumerate() {
        is_full_tier = line == "mod full_tier {" || is_full_tier && line != "}";

        let line = line.trim();
        let expected = if is_full_tier { FULL_TIER } else { CI_TIER };
        let must_name_tier = line.starts_with("#[ignore") || is_full_tier && previous == "#[test]";
        if must_name_tier && line != expected {
            found.push(format!("{path}:{}: expected {expected}", index + 1));
        }
        previous = line;
    }
    found
}

#[test]
fn every_ignored_test_names_its_tier() {
    let files = ["benches", "crates", "examples", "src", "tests", "xtask"].into_iter().flat_map(sources);
    let files = files.filter(|(path, _)| path.ends_with(".rs"));
    assert_none(&files.flat_map(|(path, text)| violations(&path, &text)).collect::<Vec<_>>());
}

#[test]
fn a_planted_test_in_the_wrong_tier_is_caught() {
    for (attribute, outside, inside) in [("", 0, 1), ("#[ignore]", 1, 1), (CI_TIER, 0, 1), (FULL_TIER, 1, 0)] {
        let test = format!("#[test]\n{attribute}\nfn a() {{}}");
        assert_eq!(violations("a.rs", &format!("mod full_tier {{\n}}\n{test}")).len(), outside, "{attribute}");
        assert_eq!(violations("a.rs", &format!("mod full_tier {{\n{test}\n}}")).len(), inside, "{attribute}");
    }
}
