//! Checks every config name in the server's source against Kafka's definitions.
//!
//! Configs are looked up by name, so a typo would otherwise go unnoticed until its line runs.

#![expect(clippy::disallowed_methods, reason = "the test reads the server's source files")]

use std::fs;
use std::path::Path;
use terrarium_server::cluster::config_defs::{
    client_metrics_configs, file_config, group_configs, topic_configs, zookeeper_config,
};

/// The feature names and the record header that look like config names.
const NOT_CONFIGS: [&str; 6] = [
    "eligible.leader.replicas.version",
    "group.version",
    "kraft.version",
    "metadata.version",
    "transaction.version",
    "delivery.count",
];

/// Returns `true` for lowercase words that are joined by periods.
fn looks_like_config(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_lowercase())
        && text.contains('.')
        && !text.ends_with('.')
        && text.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || ".-_".contains(c))
}

fn is_config(name: &str) -> bool {
    let mut keys = topic_configs().iter().chain(group_configs()).chain(client_metrics_configs());
    file_config(name).is_some() || zookeeper_config(name).is_some() || keys.any(|key| key.name == name)
}

/// Collects the strings under `path` that look like config names, except in tests and in the definitions.
fn collect_names(path: &Path, names: &mut Vec<String>) {
    if ["config_defs", "tests", "tests.rs"].iter().any(|skipped| path.ends_with(skipped)) {
        return;
    }
    if path.is_dir() {
        for entry in fs::read_dir(path).unwrap() {
            collect_names(&entry.unwrap().path(), names);
        }
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        let source = fs::read_to_string(path).unwrap();
        let code = source.split("mod tests {").next().unwrap();
        names.extend(code.split('"').filter(|text| looks_like_config(text)).map(String::from));
    }
}

#[test]
fn every_config_name_in_the_source_is_defined() {
    let mut names = Vec::new();
    collect_names(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), &mut names);
    assert!(names.len() > 200, "found only {} config names", names.len());
    // `ConfigLayers::windows` takes a prefix.
    names.retain(|name| !is_config(name) && !is_config(&format!("{name}.window.num")));
    names.retain(|name| !NOT_CONFIGS.contains(&name.as_str()));
    assert!(names.is_empty(), "unknown configs {names:?}: fix the names, or add them to NOT_CONFIGS");
}
