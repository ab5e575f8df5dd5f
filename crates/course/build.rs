//! Lists the lesson and incident files, so that adding a file adds a lesson or an incident.

#![expect(clippy::disallowed_methods, reason = "a build script reads and writes files")]

use std::path::{Path, PathBuf};
use std::{env, fs};

fn main() {
    let root = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it"));
    println!("cargo::rerun-if-changed=../../www/lessons");
    let files = fs::read_dir(root.join("../../www/lessons")).expect("www/lessons is readable");
    let mut paths: Vec<PathBuf> = files.map(|entry| entry.expect("it is readable").path()).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "lesson"));
    paths.sort();
    let texts: String = paths.iter().map(|path| format!("include_str!({path:?}),\n")).collect();
    // The page has room for only the headings and the options. It downloads the rest when a lesson opens.
    let outline_of = |path: &PathBuf| {
        let text = fs::read_to_string(path).expect("a lesson is text");
        let lines = text.lines().filter(|line| line.starts_with("lesson ") || line.starts_with("option "));
        let shorten = |line: &str| {
            let id = line.split_once(" --id ").and_then(|(_, rest)| rest.get(..1)).map(|id| format!(" --id {id}"));
            let quoted = line.strip_prefix("option \"").and_then(|rest| rest.split('"').next());
            quoted.map_or(line.to_owned(), |answer| format!("option \"{answer}\"{}", id.unwrap_or_default()))
        };
        format!("{:?},\n", lines.map(shorten).collect::<Vec<_>>().join("\n"))
    };
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));
    let (incidents, files) = incidents(&root.join("../../www/incidents"));
    let outlines = paths.iter().map(outline_of).collect();
    for (name, items) in
        [("texts.rs", texts), ("heads.rs", outlines), ("incidents.rs", incidents), ("incident_files.rs", files)]
    {
        fs::write(out.join(name), format!("&[\n{items}]\n")).expect("OUT_DIR is writable");
    }
}

/// Returns the list items for each incident's heading and for its file.
fn incidents(folder: &Path) -> (String, String) {
    println!("cargo::rerun-if-changed=../../www/incidents");
    let id = |entry: fs::DirEntry| entry.file_name().to_str()?.strip_suffix(".incident")?.parse::<u32>().ok();
    let mut ids: Vec<u32> = fs::read_dir(folder).expect("www/incidents is readable").flatten().filter_map(id).collect();
    ids.sort_unstable();
    let items = |id: u32| {
        let path = folder.join(format!("{id}.incident"));
        let text = fs::read_to_string(&path).expect("an incident is text");
        let title = text.split('"').nth(1).expect("an incident starts with its title");
        let difficulty = text
            .split_whitespace()
            .skip_while(|word| *word != "--difficulty")
            .nth(1)
            .expect("an incident has a difficulty");
        (format!("{:?},\n", (id.to_string(), difficulty, title)), format!("include_str!({path:?}),\n"))
    };
    ids.into_iter().map(items).unzip()
}
