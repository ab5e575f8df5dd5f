//! Runs the golden scripts in `tests/golden`, each of which demonstrates one behavior.
//!
//! A script's expectations must be met. Its output and its cluster's events must match its `.out` file to the second,
//! so that the effect of an engine change is readable in the diff. Trace hashes change with every detail, so they're
//! kept separately in `hashes`.
//!
//! To update the files, run `UPDATE_GOLDEN=1 cargo test --test it golden::`. Set `GOLDEN=acks,auto-commit` to run only
//! those scripts.

#![expect(clippy::disallowed_methods, reason = "the scripts are files, and the switch is an environment variable")]

use kafka_terrarium::script::{CommandResult, Output, Runner, Script, Summary};
use kafka_terrarium::session::Session;
use kafka_terrarium::sim::World;
use kafka_terrarium::view::{STORY_SEED, TimelineDelta, Watch};
use regex_lite::Regex;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use terrarium_model::scenarios::SCENARIOS;

const SEED: u64 = 1;

fn scripts() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    let entries = fs::read_dir(folder).expect("the golden folder").map(|entry| entry.expect("an entry").path());
    let mut scripts: Vec<PathBuf> = entries.filter(|path| path.extension().is_some_and(|e| e == "terra")).collect();
    scripts.sort();
    assert!(scripts.len() >= 12, "{} golden scripts", scripts.len());
    if let Ok(names) = std::env::var("GOLDEN") {
        scripts.retain(|path| names.split(',').any(|name| path.file_stem().is_some_and(|stem| stem == name)));
    }
    scripts
}

fn read_script(path: &Path) -> String {
    fs::read_to_string(path).expect("a golden script")
}

fn run(name: &str, text: &str, seed: u64) -> Runner {
    let script = Script::parse(text).unwrap_or_else(|error| panic!("{}", error.in_file(name)));
    let mut runner = Runner::new(script, seed);
    runner.finish();
    runner
}

/// Returns everything that a run prints, including errors.
fn printed_text<'a>(outputs: impl IntoIterator<Item = &'a Output>) -> String {
    let mut text = String::new();
    for output in outputs {
        if let CommandResult::Failed(message) = &output.said {
            text += &format!("{}:{}: {message}\n", output.at.line, output.at.column);
        }
        text += &output.printed().unwrap_or_default();
    }
    text
}

/// Lists the notable events that occurred in the cluster after the script started, one per line. Omits random IDs,
/// because they change whenever the engine draws another random number.
fn format_notable_events(delta: &TimelineDelta) -> String {
    let id = Regex::new("-[0-9a-f]{4}([0-9a-f]{4}(-[0-9a-f]{4}){3}-[0-9a-f]{12})?\\b").expect("a pattern");
    let start = delta.marks.iter().position(|mark| mark.kind.is_command()).unwrap_or_default();
    let mut text = String::new();
    for mark in delta.marks[start..].iter().filter(|mark| !mark.kind.is_command()) {
        writeln!(text, "{:>5} s  {}", mark.at.0 / 1_000_000, id.replace_all(&mark.text, ""))
            .expect("writing to a string can't fail");
    }
    text
}

fn summary_line(summary: &Summary) -> String {
    let violated = if summary.laws_broken.is_empty() { "none".to_owned() } else { summary.laws_broken.join(", ") };
    let total = summary.met + summary.failed;
    format!("{} of {total} expectations met · guarantees broken: {violated}\n", summary.met)
}

/// Runs a script. Returns its output and cluster events, and its trace hash.
fn record(path: &Path) -> (String, String) {
    let text = read_script(path);
    let (watch, delta) = Watch::start(Session::start(&text, SEED).expect("a valid script"));
    let (session, summary) = (watch.session(), watch.session().summary());
    let stopped = session.stopped().map(|error| format!("{error}\n")).unwrap_or_default();
    let recording = printed_text(session.outputs())
        + &stopped
        + "--\n"
        + &format_notable_events(&delta)
        + "--\n"
        + &summary_line(&summary);
    assert!(stopped.is_empty() && is_good(&summary, session.world()), "{} failed:\n{recording}", path.display());
    (recording, format!("{} messages, trace {:016x}", summary.messages, summary.trace_hash))
}

/// Returns whether a run met every expectation and violated no guarantee. Data loss is accepted if a
/// setting allows it, because some scenarios demonstrate exactly that.
fn is_good(summary: &Summary, world: &World) -> bool {
    let is_allowed = |guarantee: &String| guarantee == "acked-lost" && world.unexplained_loss().is_none();
    summary.failed == 0 && summary.laws_broken.iter().all(is_allowed)
}

/// Reads the recorded hashes, keyed by script.
fn read_hashes(file: &Path) -> BTreeMap<String, String> {
    let text = fs::read_to_string(file).unwrap_or_default();
    text.lines()
        .filter_map(|line| line.split_once(": "))
        .map(|(name, hash)| (name.to_owned(), hash.to_owned()))
        .collect()
}

#[test]
fn golden_scripts_match_their_recorded_output() {
    let update = std::env::var_os("UPDATE_GOLDEN").is_some();
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/hashes");
    let mut hashes = read_hashes(&file);
    let mut mismatches = Vec::new();
    for path in scripts() {
        let name = path.file_stem().expect("a file name").to_string_lossy().into_owned();
        let ((found, hash), out) = (record(&path), path.with_extension("out"));
        if update {
            fs::write(&out, found).expect("a recording can be written");
            hashes.insert(name, hash);
            continue;
        }
        if fs::read_to_string(&out).ok().as_ref() != Some(&found) {
            mismatches.push(format!("{} is not what it was; now it is:\n{found}", out.display()));
        } else if hashes.get(&name) != Some(&hash) {
            mismatches.push(format!("{name} has the same output, but its trace is different: {hash}"));
        }
    }
    if update {
        hashes.retain(|name, _| file.with_file_name(format!("{name}.terra")).exists());
        let lines: String = hashes.iter().map(|(name, hash)| format!("{name}: {hash}\n")).collect();
        fs::write(&file, lines).expect("the hashes can be written");
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

fn assert_passes(name: &str, text: &str, seeds: &[u64]) {
    for seed in seeds {
        let runner = run(name, text, *seed);
        let has_passed = runner.stopped().is_none() && is_good(&runner.summary(), runner.world());
        assert!(has_passed, "{name} with seed {seed}:\n{}", printed_text(runner.outputs()));
    }
}

fn check_scenarios(seeds: &[u64]) {
    for scenario in &SCENARIOS {
        assert!(
            !scenario.title().is_empty() && !scenario.text().is_empty(),
            "{} needs a title and a description",
            scenario.name
        );
        assert_passes(scenario.name, scenario.script, seeds);
    }
}

fn check_scripts(seeds: &[u64]) {
    for path in scripts() {
        assert_passes(&path.display().to_string(), &read_script(&path), seeds);
    }
}

#[test]
fn page_scenarios_pass_with_their_own_seed() {
    check_scenarios(&[STORY_SEED]);
}

mod full_tier {
    use super::*;

    #[test]
    #[ignore = "full tier"]
    fn page_scenarios_pass_with_more_seeds() {
        check_scenarios(&[2, 3, 4]);
    }

    #[test]
    #[ignore = "full tier"]
    fn golden_stories_pass_with_more_seeds() {
        check_scripts(&[1, 2, 3, 4, 5, 6, 7, 8, 9]);
    }

    #[test]
    #[ignore = "full tier"]
    fn golden_scripts_are_deterministic() {
        for path in scripts() {
            let (name, text) = (path.display().to_string(), read_script(&path));
            let (first, second) = (run(&name, &text, SEED), run(&name, &text, SEED));
            assert_eq!(first.summary(), second.summary(), "{}", path.display());
            assert_eq!(first.outputs(), second.outputs(), "{}", path.display());
        }
    }
}
