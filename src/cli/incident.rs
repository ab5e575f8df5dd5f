//! `terrarium incident`: lists, plays, and checks incidents.

mod play;

use super::{Console, Status, help_text, host_memory};
use lexopt::{Arg, Parser, ValueExt};
use terrarium_base::syntax::{plain_text, text_of_file};
use terrarium_course::{INCIDENTS, incident_file};
use terrarium_sim::script::Error;
use terrarium_teach::incident::{Incident, check, check_replay};

const DEFAULT_SEEDS: u64 = 20;

pub(super) fn run(parser: Parser, console: &mut Console<'_>) -> Status {
    dispatch(parser, console).unwrap_or_else(|error| console.reject(&format!("terrarium: {error}")))
}

fn dispatch(mut parser: Parser, console: &mut Console<'_>) -> Result<Status, lexopt::Error> {
    host_memory::apply_default_limit()?;
    let (mut words, mut is_json, mut seed, mut seeds) = (Vec::new(), false, None, None);
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => {
                console.out(help_text::HELP_INCIDENT);
                return Ok(Status::Good);
            }
            Arg::Long("json") => is_json = true,
            Arg::Long("all") => words.push("--all".into()),
            Arg::Long("seed") => seed = Some(parser.value()?.parse::<u64>()?),
            Arg::Long("seeds") => seeds = Some(parser.value()?.parse::<std::num::NonZeroU64>()?.get()),
            Arg::Value(word) => words.push(word.string()?),
            other => return Err(other.unexpected()),
        }
    }
    let range = seed.map_or(1..=seeds.unwrap_or(DEFAULT_SEEDS), |seed| seed..=seed);
    match (&words.iter().map(String::as_str).collect::<Vec<_>>()[..], is_json, seed, seeds) {
        (["list"], _, None, None) => Ok(list(is_json, console)),
        (["play", name], false, _, None) => {
            let (name, file) = read_incident(name)?;
            play::play(&file, seed.unwrap_or_else(super::diagnose::random_seed), console)
                .map_err(|error| error.in_file(&name))?;
            Ok(Status::Good)
        }
        (["check", _], _, Some(_), Some(_)) => Err("cannot combine `--seed` and `--seeds`".into()),
        (["check", name], false, ..) => {
            let names = if *name == "--all" { INCIDENTS.iter().map(|it| it.0).collect() } else { vec![*name] };
            let mut status = Status::Good;
            for name in names {
                let (name, file) = read_incident(name)?;
                if !check_file(&name, &file, range.clone(), console) {
                    status = Status::Failed;
                }
            }
            Ok(status)
        }
        _ => Err("expected `list [--json]`, `play ID|FILE [--seed N]`, or `check ID|FILE|--all [--seeds N]`".into()),
    }
}

fn list(is_json: bool, console: &mut Console<'_>) -> Status {
    for (id, difficulty, title) in INCIDENTS {
        console.out(&match is_json {
            true => format!("{}\n", serde_json::json!({ "id": id, "difficulty": difficulty, "title": title })),
            false => format!("{id:<3} {difficulty:<7} {title}\n"),
        });
    }
    Status::Good
}

/// Returns the name and the text of a built-in incident or a file.
#[expect(clippy::disallowed_methods, reason = "an incident can be a file")]
fn read_incident(name: &str) -> Result<(String, String), String> {
    if let Some(file) = incident_file(name) {
        return Ok((format!("www/incidents/{name}.incident"), file.into()));
    }
    let bytes =
        std::fs::read(name).map_err(|error| format!("`{name}` isn't an incident's ID or a readable file: {error}"))?;
    let text = text_of_file(bytes).ok_or_else(|| format!("cannot read `{name}`: it isn't a text file"))?;
    Ok((name.into(), plain_text(&text)))
}

/// Prints the result, and returns whether the incident passed.
fn check_file(name: &str, file: &str, seeds: std::ops::RangeInclusive<u64>, console: &mut Console<'_>) -> bool {
    // A flawed picture is an error in our incidents, and a warning in anyone else's.
    let is_built_in = INCIDENTS.iter().any(|it| incident_file(it.0) == Some(file));
    let mut warnings = Vec::new();
    for seed in seeds.clone() {
        let result = check_links(file, seed).and_then(|()| check(file, seed)).and_then(|()| check_replay(file, seed));
        let flaws = result.and_then(|flaws| flaws.first().filter(|_| is_built_in).cloned().map_or(Ok(flaws), Err));
        match flaws {
            Err(error) => {
                console.err(&format!("{} (seed {seed})\n", error.in_file(name)));
                return false;
            }
            Ok(flaws) => {
                for flaw in flaws.iter().filter(|flaw| !warnings.contains(*flaw)) {
                    console.err(&format!("{name}:{}: warning: {} (seed {seed})\n", flaw.line, flaw.message));
                }
                warnings.extend(flaws);
            }
        }
    }
    console.out(&format!("{name}: passed on {}\n", terrarium_model::text::count(seeds.count() as i64, "seed")));
    true
}

fn check_links(file: &str, seed: u64) -> Result<(), Error> {
    let incident = Incident::parse(file, seed)?;
    let lessons = incident.lessons.iter().filter(|id| terrarium_course::lesson(id).is_none());
    let errors = incident.errors.iter().filter(|id| terrarium_errors::MESSAGES.iter().all(|it| it.id != **id));
    let Some(id) = lessons.chain(errors).next() else { return Ok(()) };
    let line = file.lines().position(|line| line.trim_start().starts_with("links")).unwrap_or(0) as u32 + 1;
    Err(Error::new(terrarium_sim::script::Position { line, column: 1 }, format!("unknown lesson or error page `{id}`")))
}
