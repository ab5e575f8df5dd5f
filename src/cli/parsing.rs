//! Turns a command line into the arguments of one command.

use super::arguments::{
    Call, CompareArguments, DEFAULT_CONTROL, DEFAULT_LISTEN, DEFAULT_SEED, ExperimentArguments, ExploreArguments,
    ExportArguments, GatewayArguments, LessonArguments, RunArguments, SearchArguments, ServeArguments, ShArguments,
    ToolArguments,
};
use super::{commands, experiment, incident, open, risk};
use crate::explore::Options;
use crate::session::{MemberChange, Trial};
use clap::builder::StyledStr;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command};
use std::ffi::OsString;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};
use terrarium_base::nearest;
use terrarium_model::link::Format;

/// A parsed command line. [`Call`] is released, so newer commands and options have their own variants.
pub(super) enum Invocation {
    Call(Call),
    /// Help or the version.
    Print(StyledStr),
    Why(RunArguments),
    Risk(risk::Arguments),
    Explain {
        file: PathBuf,
        json: bool,
    },
    Incident(incident::Arguments),
    Open(open::Arguments),
    /// `terrarium serve --lan`, with its address, which can be empty.
    ServeLan(ServeArguments, String),
    Completions(clap_complete::Shell),
    ExplainFailure(PathBuf),
}

/// Parses the arguments, excluding the program's name.
pub(super) fn parse(mut words: Vec<OsString>) -> Result<Invocation, clap::Error> {
    // `--` ends the options, even if it comes before the command.
    if words.len() > 1 && words[0] == "--" {
        words.swap(0, 1);
    }

    let mut terrarium = commands::terrarium();
    let matches = match terrarium.try_get_matches_from_mut(&words) {
        Ok(matches) => matches,
        Err(mut error) if error.use_stderr() => {
            // That tip says how to use an unknown flag as a file's name, which is never what the user meant.
            error.remove(ContextKind::Suggested);

            // clap misses typos in short names, such as `rnu`.
            if let Some(ContextValue::String(typo)) = error.get(ContextKind::InvalidSubcommand)
                && let Some(name) = nearest(typo, &Vec::from_iter(terrarium.get_subcommands().map(Command::get_name)))
            {
                error.insert(ContextKind::SuggestedSubcommand, ContextValue::String(name.into()));
            }
            return Err(error);
        }
        Err(help) => return Ok(Invocation::Print(experiment::question_help(&words).unwrap_or_else(|| help.render()))),
    };

    let (name, given) = matches.subcommand().expect("a command is required");
    if name == "help" {
        return help(&mut terrarium, Given(given).get("command"));
    }
    invocation(name, Given(given)).map_err(|message| {
        terrarium.find_subcommand_mut(name).expect("it just matched").error(ErrorKind::ArgumentConflict, message)
    })
}

fn help(terrarium: &mut Command, command: Option<String>) -> Result<Invocation, clap::Error> {
    match command {
        Some(name) => parse(vec![name.into(), "--help".into()]),
        None => Ok(Invocation::Print(terrarium.render_help())),
    }
}

/// A command's arguments, by their names in [`commands`].
#[derive(Clone, Copy)]
struct Given<'a>(&'a ArgMatches);

impl Given<'_> {
    fn get<T: Clone + Send + Sync + 'static>(self, name: &str) -> Option<T> {
        self.0.get_one(name).cloned()
    }

    fn required<T: Clone + Send + Sync + 'static>(self, name: &str) -> T {
        self.get(name).expect("clap requires it")
    }

    fn all<T: Clone + Send + Sync + 'static>(self, name: &str) -> Vec<T> {
        self.0.get_many(name).into_iter().flatten().cloned().collect()
    }

    /// Returns a repeatable option's value, if it's an error to repeat it. `advice` says what to do instead.
    fn only(self, name: &str, advice: &str) -> Result<Option<String>, String> {
        let mut values = self.all(name);
        if values.len() > 1 { Err(format!("cannot use `--{name}` twice: {advice}")) } else { Ok(values.pop()) }
    }

    fn has(self, name: &str) -> bool {
        self.0.get_flag(name)
    }

    fn reads_stdin(self) -> bool {
        self.get::<PathBuf>("file").is_some_and(|file| file == Path::new("-"))
    }
}

/// Collects a command's arguments. The error says why they don't fit together.
fn invocation(name: &str, given: Given<'_>) -> Result<Invocation, String> {
    let call = match name {
        "run" | "check" => Call::Run(RunArguments {
            trace: given.get("trace"),
            wire: given.get("wire"),
            show: given.all("show"),
            clients: given.all("client"),
            judged: name == "check",
            ..plain_run(given)
        }),
        "compare" => Call::Compare(compare(given)),
        "experiment" => Call::Experiment(ExperimentArguments {
            what: given.required("what"),
            set: given.all("set"),
            vary: given.all("vary"),
            seeds: given.get("seeds"),
            expect: given.all("expect"),
            csv: given.get("csv"),
            json: given.has("json"),
            script: given.has("script"),
        }),
        "explore" => explore(given)?,
        "export" => Call::Export(export(given)),
        "gateway" => Call::Gateway(gateway(given)?),
        "lesson" => Call::Lesson(lesson(given)?),
        "sh" if given.reads_stdin() => {
            return Err("cannot read the script from stdin, because `sh` reads its commands there: use a file".into());
        }
        "sh" => Call::Sh(ShArguments { file: given.get("file"), seed: given.get("seed") }),
        "sick" => Call::Sick(given.get("seed")),
        "tool" => Call::Tool(ToolArguments { control: given.required("control"), words: given.all("words") }),
        _ => return newer_invocation(name, given),
    };
    Ok(Invocation::Call(call))
}

fn newer_invocation(name: &str, given: Given<'_>) -> Result<Invocation, String> {
    Ok(match name {
        "serve" => {
            let arguments = ServeArguments { open: given.has("open"), port: given.get("port").unwrap_or(8080) };
            given
                .get("lan")
                .map_or(Invocation::Call(Call::Serve(arguments)), |lan| Invocation::ServeLan(arguments, lan))
        }
        "why" => Invocation::Why(plain_run(given)),
        "risk" => Invocation::Risk(risk::Arguments {
            file: given.required("file"),
            racks: given.all("rack"),
            stop: given.only("stop", "it checks one broker or one rack")?.as_deref().map(risk::parse_outage),
            json: given.has("json"),
            script: given.has("script"),
        }),
        "explain" => Invocation::Explain { file: given.required("file"), json: given.has("json") },
        "incident" => Invocation::Incident(incident(given)?),
        "open" => Invocation::Open(open::Arguments {
            file: given.required("file"),
            port: given.get("port").unwrap_or(0),
            opens_browser: !given.has("no-browser"),
        }),
        "completions" => Invocation::Completions(given.required("shell")),
        "explain-failure" => Invocation::ExplainFailure(given.required("file")),
        _ => unreachable!("`{name}` is defined, but not parsed"),
    })
}

/// Returns the arguments that `run`, `check`, and `why` share.
fn plain_run(given: Given<'_>) -> RunArguments {
    RunArguments {
        file: given.required("file"),
        seed: given.get("seed"),
        until: given.get("until"),
        json: given.has("json"),
        trace: None,
        wire: None,
        show: Vec::new(),
        clients: Vec::new(),
        judged: false,
    }
}

fn compare(given: Given<'_>) -> CompareArguments {
    let change = match &*given.required::<String>("change") {
        "joins" => MemberChange::Joins,
        "leaves" => MemberChange::Leaves,
        "restarts" => MemberChange::Restarts,
        _ => MemberChange::Dies,
    };
    let trial = Trial {
        change,
        members: given.get("members").unwrap_or(3),
        partitions: given.get("partitions").unwrap_or(6),
        seed: given.get("seed").unwrap_or(DEFAULT_SEED),
    };
    CompareArguments { trial, json: given.has("json") }
}

fn explore(given: Given<'_>) -> Result<Call, String> {
    let defaults = ExploreArguments { seeds: 1, from: 1, verbose: false, script: false };
    let arguments = ExploreArguments {
        seeds: given.get("seeds").unwrap_or(defaults.seeds),
        from: given.get("from").unwrap_or(defaults.from),
        verbose: given.has("verbose"),
        script: given.has("script"),
    };

    let mut options = Options::default();
    let limit = |name| given.get::<u64>(name).map(|number| u32::try_from(number).unwrap_or(u32::MAX));
    options.faults = given.get("faults").unwrap_or(options.faults);
    options.max_faults = limit("max-faults").unwrap_or(options.max_faults);
    options.tries = limit("tries").unwrap_or(options.tries);

    let seed = given.get("seed");
    match (given.get("file"), given.only("never", "combine the conditions with `or`")?) {
        (None, None) if seed.is_none() && options == Options::default() => Ok(Call::Explore(arguments)),
        _ if arguments != defaults => Err("cannot use --seeds, --from, --verbose, or --script in a search".into()),
        (Some(file), Some(never)) => Ok(Call::Search(SearchArguments { file, seed, never, options })),
        _ => Err("expected both `--never` and a file, as in `terrarium explore --never \"lost() > 0\" FILE`".into()),
    }
}

fn export(given: Given<'_>) -> ExportArguments {
    let format = |name: String| Format::ALL.into_iter().find(|format| format.name().eq_ignore_ascii_case(&name));
    ExportArguments {
        file: given.required("file"),
        format: given.get("as").and_then(format).unwrap_or_default(),
        folder: given.get("to").unwrap_or_else(|| ".".into()),
        seed: given.get("seed"),
    }
}

fn gateway(given: Given<'_>) -> Result<GatewayArguments, String> {
    if given.has("until-eof") && given.reads_stdin() {
        let reason = "because the gateway would exit immediately";
        return Err(format!("cannot use `--until-eof` with a script from stdin, {reason}"));
    }
    Ok(GatewayArguments {
        file: given.get("file"),
        seed: given.get("seed").unwrap_or(DEFAULT_SEED),
        listen: given.get("listen").unwrap_or(DEFAULT_LISTEN),
        advertised_host: given.get("advertised-host"),
        control: given.get("control").unwrap_or(DEFAULT_CONTROL),
        wire: given.get("wire"),
        record: given.get("record"),
        tools: given.get("tools"),
        clients: given.all("client"),
        live: given.has("live") || given.has("open"),
        open: given.has("open"),
        until_eof: given.has("until-eof"),
        quiet: given.has("quiet"),
    })
}

fn lesson(given: Given<'_>) -> Result<LessonArguments, String> {
    let what = given.get::<PathBuf>("what").map(|what| what.to_string_lossy().into_owned());
    let json = given.has("json");
    match (&*given.required::<String>("action"), what, given.has("all")) {
        ("list", None, false) => Ok(LessonArguments::List { json }),
        ("show", Some(what), false) => {
            Ok(LessonArguments::Show { what, seed: given.get("seed").unwrap_or(DEFAULT_SEED) })
        }
        ("check", what, all) if what.is_some() != all => {
            Ok(LessonArguments::Check { what, seeds: given.get("seeds").unwrap_or(crate::lesson::SEEDS), json })
        }
        _ => Err("expected `list`, `show FILE|ID`, or `check FILE|ID|--all`".into()),
    }
}

fn incident(given: Given<'_>) -> Result<incident::Arguments, String> {
    let (seed, seeds) = (given.get::<u64>("seed"), given.get::<NonZeroU64>("seeds"));
    let (json, all) = (given.has("json"), given.has("all"));
    match (&*given.required::<String>("action"), given.get::<String>("what")) {
        ("list", None) if !all && seed.is_none() && seeds.is_none() => Ok(incident::Arguments::List { json }),
        ("play", Some(what)) if !json && seeds.is_none() => Ok(incident::Arguments::Play { what, seed }),
        ("check", what) if !json && what.is_some() != all => {
            let last = seeds.map_or(incident::DEFAULT_SEEDS, NonZeroU64::get);
            Ok(incident::Arguments::Check { what, seeds: seed.map_or(1..=last, |seed| seed..=seed) })
        }
        _ => Err("expected `list [--json]`, `play ID|FILE [--seed N]`, or `check ID|FILE|--all [--seeds N]`".into()),
    }
}
