//! The manual: its generated pages are current, its examples work, and its links lead somewhere.
//!
//! `UPDATE_GOLDEN=1 cargo test --test it manual::` regenerates the pages. A `terra` block is a complete script, which must
//! succeed. The lines of a `terra,fragment` block only have to parse, and so do the `terrarium` commands in an `sh` block.

#![expect(clippy::disallowed_methods, reason = "the manual is a set of files")]

use crate::cli::terrarium;
use kafka_terrarium::check::GUARANTEES;
use kafka_terrarium::script::{BREAKPOINTS, Script, VERBS};
use regex_lite::Regex;
use std::fs;
use std::path::{Path, PathBuf};
use terrarium_course::Path as Track;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}

/// Every Markdown page, with its text.
fn pages() -> Vec<(PathBuf, String)> {
    let top = ["README.md", "CONTRIBUTING.md", "ARCHITECTURE.md"].map(|name| root().join(name));
    let markdown_files =
        files_in(&root().join("docs")).into_iter().filter(|path| path.extension().is_some_and(|it| it == "md"));
    markdown_files.chain(top).map(|path| (path.clone(), fs::read_to_string(path).unwrap())).collect()
}

/// Splits a page into its prose and its fenced blocks, each with its language.
fn split_page(page: &str) -> (String, Vec<(&str, String)>) {
    let (mut prose, mut blocks, mut fence) = (String::new(), Vec::<(&str, String)>::new(), None);
    for line in page.lines() {
        let language = line.trim_start().trim_start_matches('`');
        match fence {
            None if line.trim_start().starts_with("```") => {
                fence = Some(&line[..line.len() - language.len()]);
                blocks.push((language, String::new()));
            }
            None => prose += &format!("{line}\n"),
            Some(open) if line == open => fence = None,
            Some(_) => blocks.last_mut().unwrap().1 += &format!("{line}\n"),
        }
    }
    (prose, blocks)
}

/// The ID that mdBook and GitHub give a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.trim_start_matches('#').trim().chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

#[test]
fn every_link_leads_somewhere() {
    let (link, mut broken) = (Regex::new(r"\]\(([^)#]*)#?([^)]*)\)").unwrap(), Vec::new());
    let (docs, contents) = (root().join("docs"), fs::read_to_string(root().join("docs/SUMMARY.md")).unwrap());
    for (path, text) in pages() {
        let name = path.strip_prefix(&docs).ok().map(|name| name.to_string_lossy().replace('\\', "/"));
        if name.as_ref().is_some_and(|name| name != "SUMMARY.md" && !contents.contains(&format!("({name})"))) {
            broken.push(format!("{} isn't in SUMMARY.md", path.display()));
        }
        for found in link.captures_iter(&split_page(&text).0).filter(|found| !found[1].starts_with("https://")) {
            let target = if found[1].is_empty() { path.clone() } else { path.with_file_name(&found[1]) };
            // The site has only what's under docs/.
            let exists =
                target.canonicalize().is_ok_and(|it| name.is_none() || it.starts_with(docs.canonicalize().unwrap()));
            let has_heading = || {
                let prose = split_page(&fs::read_to_string(&target).unwrap()).0;
                prose.lines().any(|line| line.starts_with('#') && anchor(line) == found[2])
            };
            if !exists || !found[2].is_empty() && !has_heading() {
                broken.push(format!("{}: {}", path.display(), &found[0]));
            }
        }
    }
    assert_eq!(broken, [""; 0]);
}

#[test]
fn every_example_works() {
    let (mut failed, mut scripts) = (Vec::new(), 0);
    let word = Regex::new(r#""([^"]*)"|'([^']*)'|(\S+)"#).unwrap();
    for (path, text) in pages() {
        let mut fail = |example: &str, reason: String| failed.push(format!("{}:\n{example}\n{reason}", path.display()));
        for (language, code) in split_page(&text).1 {
            match language {
                "terra" => {
                    let result = terrarium(&["run", "-"], &code);
                    scripts += 1;
                    if result.status != 0 {
                        fail(&code, result.err);
                    }
                }
                "terra,fragment" => {
                    Script::parse(&code).map(drop).unwrap_or_else(|error| fail(&code, error.to_string()))
                }
                "sh" => {
                    for line in code.replace("\\\n", " ").lines().filter(|line| line.starts_with("terrarium ")) {
                        let words = word.captures_iter(line).skip(1);
                        let words = words.take_while(|it| !it[0].starts_with(['#', '|', '>', '<', '&']));
                        let arguments = Vec::from_iter(words.map(|it| it.iter().flatten().last().unwrap().as_str()));
                        // `parse` returns a released type, without these commands or all their flags. They check those before printing help.
                        let error = match arguments[0] {
                            "why" | "risk" | "explain" | "incident" | "serve" | "open" | "completions" => {
                                Some(terrarium(&[&arguments[..], &["--help"]].concat(), "").err)
                                    .filter(|it| !it.is_empty())
                            }
                            _ => kafka_terrarium::cli::parse(arguments.into_iter().map(Into::into)).err(),
                        };
                        if let Some(error) = error {
                            fail(line, error);
                        }
                    }
                }
                _ => {}
            }
        }
    }
    assert!(failed.is_empty(), "{}", failed.join("\n\n"));
    assert!(scripts >= 10, "found only {scripts} scripts");
}

#[test]
fn the_command_table_has_every_flag_that_the_parser_takes() {
    let flag = Regex::new(r#""(--[a-z-]+)""#).unwrap();
    for path in files_in(&root().join("crates/sim/src/script/grammar")) {
        let source = fs::read_to_string(&path).unwrap();
        for found in flag.captures_iter(source.split("#[cfg(test)]").next().unwrap()) {
            let is_listed = VERBS.iter().flat_map(|verb| verb.flags).any(|(name, _)| **name == found[1]);
            assert!(is_listed, "{} takes {}, but verbs.rs doesn't list it", path.display(), &found[1]);
        }
    }
}

fn table<const N: usize>(header: [&str; N], rows: impl IntoIterator<Item = [String; N]>) -> String {
    let row = |cells: [String; N]| format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "));
    format!(
        "\n{}{}|\n{}",
        row(header.map(String::from)),
        "|---".repeat(N),
        rows.into_iter().map(row).collect::<String>()
    )
}

fn capitalized(phrase: &str) -> String {
    format!("{}{}", phrase[..1].to_uppercase(), &phrase[1..]).replace('<', "&lt;")
}

fn script_language() -> String {
    let mut page = String::from(
        "# Script language\n\nScripts and prompts accept these commands, as well as Kafka's own tools. At a prompt, `help COMMAND` \
         shows the\nsame information. For an introduction, see [Writing scripts](../guides/scripts.md).\n\n## Commands\n",
    );
    let mut verbs = VERBS.to_vec();
    verbs.sort_by_key(|verb| verb.name);
    for verb in verbs {
        page += &format!(
            "\n### `{}`\n\n{}.\n\n```text\n{}\n```\n",
            verb.name,
            capitalized(verb.about),
            verb.examples.join("\n")
        );
        if !verb.flags.is_empty() {
            page += &table(
                ["Flag", "Description"],
                verb.flags.iter().map(|(flag, about)| [format!("`{flag}`"), capitalized(about)]),
            );
        }
    }
    page += "\n## Functions\n\nUse these in `show`, `expect`, `run until`, and `break when`. `tp` is a partition, such as `orders-0`, \
             and\narguments in brackets are optional.\n";
    page += &table(
        ["Function", "Result"],
        terrarium_sim::script::all_functions()
            .map(|it| [format!("`{}({})`", it.name, it.takes), capitalized(it.about)]),
    );
    page += "\n## Breakpoints\n\n`break when` takes any condition, or one of these events.\n";
    page +=
        &table(["Event", "Stops when"], BREAKPOINTS.map(|(event, about)| [format!("`{event}`"), capitalized(about)]));
    page += "\n## Kafka's tools\n\nRun a tool with `--help` to see its flags.\n";
    let tools = &terrarium_watch::queries::vocabulary().tools;
    page + &table(
        ["Tool", "Description"],
        tools.iter().map(|tool| [format!("`{}`", tool.name), capitalized(&tool.about)]),
    )
}

fn guarantees() -> String {
    let meaning = |name: &str| terrarium_model::terms::terms().iter().find(|term| term.law == Some(name)).unwrap().text;
    let rows = GUARANTEES.map(|(name, title)| [title.to_owned(), format!("`{name}`"), meaning(name).to_owned()]);
    format!(
        "# Guarantees\n\nThe simulator checks these guarantees after every event. Once one is broken, it stays broken, and \
         `terrarium run`\nexits with status 1. The script language calls them laws: `expect laws hold` checks all of them, and \
         `expect law(acked-lost) holds`\nchecks one.\n\nSome settings let Kafka lose acknowledged records. That still breaks \
         `acked-lost`, and the message names the setting.\nA script that loses records on purpose can say `allow lost() > 0`.\n{}",
        table(["Guarantee", "Name in scripts", "Meaning"], rows)
    )
}

fn command_line() -> String {
    let help = |arguments: &[&str]| terrarium(arguments, "").out;
    let overview = help(&["help"]);
    let groups = overview.split_once("\n\n").and_then(|(_, rest)| rest.split_once("\nOptions:")).unwrap().0;
    let commands = groups.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    let mut page =
        format!("# Command line\n\nThis page has the same text as `terrarium help`.\n\n```text\n{overview}```\n");
    for command in commands.filter(|command| *command != "help") {
        page += &format!("\n## `terrarium {command}`\n\n```text\n{}```\n", help(&["help", command]));
    }
    page
}

fn lessons() -> String {
    let mut page = String::from(
        "# List of lessons\n\nYou can take the lessons in any order. See [Taking the course](course.md) for the paths.\n",
    );
    for module in terrarium_course::modules() {
        let lessons = terrarium_course::lessons().iter().filter(|lesson| lesson.module() == Some(module.number));
        let rows = lessons.map(|lesson| {
            let paths =
                [Track::Core, Track::Build, Track::Run].into_iter().filter(|path| path.lessons().contains(&lesson));
            let paths: Vec<&str> = paths.map(Track::title).collect();
            [lesson.title.clone(), lesson.minutes.to_string(), paths.join(", "), lesson.id.clone()]
        });
        page += &format!(
            "\n## {}. {}\n{}",
            module.number,
            module.title,
            table(["Lesson", "Minutes", "Paths", "ID in links"], rows)
        );
    }
    page
}

#[test]
fn the_readme_has_the_current_lesson_count() {
    let path = root().join("README.md");
    let readme = fs::read_to_string(&path).unwrap();
    let (before, after) = readme.split_once(" short lessons").unwrap();
    let count = terrarium_course::lessons().len();
    let current = format!("{}{count} short lessons{after}", before.trim_end_matches(|c: char| c.is_ascii_digit()));
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&path, &current).unwrap();
    }
    assert!(fs::read_to_string(path).unwrap() == current, "README.md is stale: run this test with UPDATE_GOLDEN=1");
}

#[test]
fn the_first_script_prints_what_its_guide_shows() {
    let path = root().join("docs/guides/scripts.md");
    let guide = fs::read_to_string(&path).unwrap();
    let blocks = split_page(&guide).1;
    let first = |language: &str| blocks.iter().find(|block| block.0 == language).unwrap().1.clone();
    let current = guide.replacen(&first("text"), &terrarium(&["run", "-"], &first("terra")).out, 1);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&path, &current).unwrap();
    }
    assert!(fs::read_to_string(path).unwrap() == current, "scripts.md is stale: run this test with UPDATE_GOLDEN=1");
}

#[test]
fn the_generated_pages_are_current() {
    for (name, page) in [
        ("reference/script-language.md", script_language()),
        ("reference/guarantees.md", guarantees()),
        ("reference/cli.md", command_line()),
        ("learn/lessons.md", lessons()),
    ] {
        let (path, page) = (
            root().join("docs").join(name),
            format!("<!-- Generated by tests/it/manual.rs. Don't edit. -->\n\n{page}"),
        );
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            fs::write(&path, &page).unwrap();
        }
        assert!(fs::read_to_string(path).unwrap() == page, "{name} is stale: run this test with UPDATE_GOLDEN=1");
    }
}
