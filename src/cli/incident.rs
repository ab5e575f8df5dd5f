//! `terrarium incident`: lists, plays, and checks incidents.

mod play;

use super::{Console, Status};
use std::ops::RangeInclusive;
use terrarium_base::syntax::{plain_text, text_of_file};
use terrarium_course::{INCIDENTS, incident_file};
use terrarium_sim::script::Error;
use terrarium_teach::incident::{Incident, check, check_replay};

pub(super) const DEFAULT_SEEDS: u64 = 20;

/// `what` is an incident's ID or its file.
pub(super) enum Arguments {
    List {
        json: bool,
    },
    Play {
        what: String,
        seed: Option<u64>,
    },
    /// Without `what`, every incident is checked.
    Check {
        what: Option<String>,
        seeds: RangeInclusive<u64>,
    },
}

pub(super) fn run(arguments: Arguments, console: &mut Console<'_>) -> Result<Status, String> {
    dispatch(arguments, console).map_err(|error| format!("terrarium: {error}"))
}

fn dispatch(arguments: Arguments, console: &mut Console<'_>) -> Result<Status, String> {
    match arguments {
        Arguments::List { json } => Ok(list(json, console)),
        Arguments::Play { what, seed } => {
            let (name, file) = read_incident(&what)?;
            play::play(&file, seed.unwrap_or_else(super::diagnose::random_seed), console)
                .map_err(|error| error.in_file(&name))?;
            Ok(Status::Good)
        }
        Arguments::Check { what, seeds } => {
            let mut status = Status::Good;
            for name in what.as_deref().map_or_else(|| INCIDENTS.iter().map(|it| it.0).collect(), |name| vec![name]) {
                let (name, file) = read_incident(name)?;
                if !check_file(&name, &file, seeds.clone(), console) {
                    status = Status::Failed;
                }
            }
            Ok(status)
        }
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
fn check_file(name: &str, file: &str, seeds: RangeInclusive<u64>, console: &mut Console<'_>) -> bool {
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
