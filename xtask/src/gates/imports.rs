//! Checks which engine modules may import which. Cargo enforces the order of the crates, and this enforces the finer
//! order within and between them.

use super::{assert_none, sources};
use std::collections::BTreeSet;

/// What a module may import.
enum AllowedImports {
    /// Every module above it in the list.
    Above,
    /// Every module above it, except these.
    AboveExcept(&'static [&'static str]),
    /// Only these modules.
    Only(&'static [&'static str]),
}

/// The top-level modules of the engine's crates and of the root crate, in order.
const LAYERS: [(&str, AllowedImports); 28] = [
    ("base", AllowedImports::Above),
    ("wire", AllowedImports::Above),
    // The interface of all machines (input, context, effect, and fact), which doesn't depend on any of them.
    ("machine", AllowedImports::Only(&["base", "wire"])),
    ("network", AllowedImports::Above),
    // ZooKeeper is independent of Kafka.
    ("zookeeper", AllowedImports::Only(&["base", "machine", "wire"])),
    ("storage", AllowedImports::AboveExcept(&["network"])),
    ("check", AllowedImports::Above),
    // Raft only knows about a cluster's voters and its log.
    ("quorum", AllowedImports::AboveExcept(&["check"])),
    ("cluster", AllowedImports::Above),
    ("controller", AllowedImports::Above),
    // A broker only sees a controller through its responses and the metadata log.
    ("broker", AllowedImports::AboveExcept(&["controller"])),
    // ZooKeeper mode doesn't use Raft.
    ("zk_mode", AllowedImports::AboveExcept(&["controller", "quorum"])),
    ("server", AllowedImports::Above),
    // Like a real client, it only sees a cluster through the protocol.
    ("client", AllowedImports::AboveExcept(&["broker", "cluster", "controller", "quorum", "server", "storage"])),
    ("mirror", AllowedImports::Only(&["base", "client", "machine", "wire"])),
    // A Connect worker is a client process.
    ("connect", AllowedImports::Only(&["base", "client", "machine", "network", "wire"])),
    // A Streams instance is built from clients.
    ("streams", AllowedImports::Only(&["base", "client", "machine", "wire"])),
    // Tools are built on clients. Like Kafka's tools, they also include the server's config and feature tables.
    ("tools", AllowedImports::Only(&["base", "client", "cluster", "machine", "wire", "zookeeper"])),
    ("sim", AllowedImports::Above),
    ("script", AllowedImports::Above),
    ("import", AllowedImports::Above),
    ("explore", AllowedImports::Above),
    ("session", AllowedImports::Above),
    ("lesson", AllowedImports::Above),
    ("export", AllowedImports::Above),
    ("view", AllowedImports::Above),
    ("gateway", AllowedImports::Above),
    ("cli", AllowedImports::Above),
];

/// The modules of the crates that read a simulation. Each may import only those before it.
const MODULE_ORDERS: [(&str, &str); 2] = [
    ("crates/watch/src", "text messages narrate queries why observe tour history branches activity compare detour"),
    ("crates/teach/src", "lesson incident grading export"),
];

/// Returns the layer that a path under `src/` belongs to.
fn layer_of(path: &str) -> Option<usize> {
    LAYERS.iter().position(|(layer, _)| {
        path.strip_prefix(layer).is_some_and(|rest| rest.is_empty() || rest == ".rs" || rest.starts_with('/'))
    })
}

fn is_allowed(importer: usize, imported: &str) -> bool {
    let (name, allowed) = &LAYERS[importer];
    let above = || LAYERS[..importer].iter().any(|(layer, _)| *layer == imported);
    let listed = match allowed {
        AllowedImports::Above => above(),
        AllowedImports::AboveExcept(except) => above() && !except.contains(&imported),
        AllowedImports::Only(modules) => modules.contains(&imported),
    };
    // A `Runner` caches its script's released form.
    let is_released_script = *name == "script" && imported == "released";
    listed || is_released_script || *name == imported
}

/// Returns the top-level modules that `text` refers to through `crate::`, the crate's name, or a `super::` that reaches
/// the crate root. Ignores comments.
fn imported(path: &str, text: &str) -> BTreeSet<String> {
    let code: Vec<&str> = text.lines().map(without_comment).collect();
    let code = code.join("\n");
    let mut found = names_after(&code, "crate::");
    found.extend(names_after(&code, "kafka_terrarium::"));
    // At this depth, `super::…::` is the crate root.
    let depth = path.trim_end_matches("/mod.rs").matches('/').count();
    let is_layer = |name: &String| layer_of(name).is_some();
    found.extend(names_after(&code, &"super::".repeat(depth + 1)).into_iter().filter(is_layer));
    found
}

fn without_comment(line: &str) -> &str {
    let start = line.match_indices("//").find(|(at, _)| *at == 0 || line[..*at].ends_with(char::is_whitespace));
    start.map_or(line, |(at, _)| &line[..at])
}

/// Returns the first name after each occurrence of `prefix`, or all the first names in a braced group.
fn names_after(code: &str, prefix: &str) -> BTreeSet<String> {
    let whole_word = |at: usize| !code[..at].ends_with(|c: char| c.is_alphanumeric() || c == '_' || c == ':');
    let occurrences = code.match_indices(prefix).filter(|(at, _)| whole_word(*at));
    occurrences.flat_map(|(at, _)| first_names(&code[at + prefix.len()..])).collect()
}

fn first_names(path: &str) -> Vec<String> {
    let Some(group) = path.trim_start().strip_prefix('{') else {
        return vec![name_at_start(path)];
    };
    let mut depth = 0;
    let mut items = vec![String::new()];
    for c in group.chars() {
        match c {
            '{' => depth += 1,
            '}' if depth == 0 => break,
            '}' => depth -= 1,
            ',' if depth == 0 => items.push(String::new()),
            _ if depth == 0 => items.last_mut().expect("one item at least").push(c),
            _ => {}
        }
    }
    items.iter().map(|item| name_at_start(item)).filter(|name| !name.is_empty()).collect()
}

fn name_at_start(text: &str) -> String {
    text.trim_start().chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect()
}

/// Returns the imports that a file's layer doesn't allow.
fn violations(path: &str, text: &str) -> Vec<String> {
    let Some(layer) = layer_of(path) else {
        return vec![format!("src/{path}: its module is missing from LAYERS")];
    };
    let forbidden = imported(path, text).into_iter().filter(|name| !is_allowed(layer, name));
    forbidden.map(|name| format!("src/{path}: {} must not import {name}", LAYERS[layer].0)).collect()
}

/// Returns the imports of modules that come after the file's own in `order`.
fn upward_imports(order: &str, path: &str, text: &str) -> Vec<String> {
    let rank = |module: &str| order.split(' ').position(|name| name == module);
    let Some(own_rank) = rank(&name_at_start(path)) else {
        return vec![format!("{path}: its module is missing from MODULE_ORDERS")];
    };

    let upward = imported(path, text).into_iter().filter(|name| rank(name) > Some(own_rank));
    upward.map(|name| format!("{path} must not import {name}")).collect()
}

/// Returns whether a file is above all of its crate's modules.
fn is_above_layers(path: &str) -> bool {
    path == "lib.rs" || name_at_start(path) == "released"
}

#[test]
fn imports_in_watch_and_teach_point_one_way() {
    for (folder, order) in MODULE_ORDERS {
        for (path, text) in sources(folder) {
            let path = &path[folder.len() + 1..];
            if path.ends_with(".rs") && !path.contains("tests") && !is_above_layers(path) {
                assert_none(&upward_imports(order, path, &text));
            }
        }
    }

    assert_eq!(upward_imports("a b c", "b/mod.rs", "use crate::{a, b, c};"), ["b/mod.rs must not import c"]);
}

#[test]
fn every_module_imports_only_allowed_layers() {
    let folders = [
        "crates/protocol/src",
        "crates/server/src",
        "crates/clients/src",
        "crates/tools/src",
        "crates/sim/src",
        "crates/import/src",
    ];
    let mut files: Vec<_> = folders.into_iter().flat_map(sources).collect();
    files.extend(["src/cli", "src/gateway"].into_iter().flat_map(sources));
    let rust = files.iter().filter_map(|(path, text)| Some((path.split_once("src/")?.1, text)));
    let modules = rust.filter(|(path, _)| path.ends_with(".rs") && !is_above_layers(path));
    assert_none(&modules.flat_map(|(path, text)| violations(path, text)).collect::<Vec<_>>());
}

#[test]
fn a_planted_import_is_caught() {
    for (path, text) in [
        ("client/producer.rs", "use crate::broker::Broker;"),
        ("client.rs", "use crate::{base::SimTime, storage::{Log, Disk}};"),
        ("client/mod.rs", "use super::cluster::Controller;"),
        ("client/fetch/mod.rs", "use super::super::cluster::Controller;"),
        ("machine/mod.rs", "fn f(disk: &crate::storage::Disk) {}"),
        ("sim/world.rs", "use crate::{\n    base::SimTime,\n    view::Packet,\n};"),
        ("base/mod.rs", "use crate::wire::Frame;"),
        ("sim/world.rs", "use crate::released::Command;"),
        ("cli/run.rs", "use crate::web::App;"),
        ("gateway/port.rs", "use crate::link::Message;"),
        ("wire/mod.rs", "pub use crate::Nonsense;"),
        ("novelty/mod.rs", "fn f() {}"),
    ] {
        assert_eq!(violations(path, text).len(), 1, "{path}: {text}");
    }
}

#[test]
fn allowed_imports_pass() {
    for (path, text) in [
        ("client/producer.rs", "use crate::wire::Frame;\n// not crate::broker::Broker\nuse super::Client;"),
        ("client/mod.rs", "mod tests { use super::*; }"),
        ("client/mod.rs", "/// Not like [`crate::broker`].\nuse crate::client::producer;"),
        ("sim/world.rs", "use crate::{base::{SimTime, view}, broker, machine::Input,};"),
        ("sim/net/mod.rs", "use super::view::Local;"),
    ] {
        assert_eq!(violations(path, text), [""; 0], "{path}");
    }
}
