//! Reading the command line.

use super::text;
use crate::base::SimTime;
use crate::explore::{FaultKind, Options};
use crate::export::Format;
use crate::session::{MemberChange, Trial};
use lexopt::{Arg, Parser, ValueExt as _};
use std::ffi::OsString;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;

/// What a command line asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    /// To print a text.
    Print(&'static str),
    /// To run a script.
    Run(RunArguments),
    /// To put a cluster on sockets.
    Gateway(GatewayArguments),
    /// To compare how groups rebalance.
    Compare(CompareArguments),
    /// To explore what seeds stand for.
    Explore(ExploreArguments),
    /// `terrarium serve`.
    Serve(ServeArguments),
    /// To take commands at a prompt.
    Sh(ShArguments),
    /// To run a tool in a gateway's cluster.
    Tool(ToolArguments),
    /// `terrarium lesson`.
    Lesson(LessonArguments),
    /// To search for the faults that break a set-up.
    Search(SearchArguments),
    /// To find the hidden fault of the case with this seed; none: of any case.
    Sick(Option<u64>),
    /// To write a session as files for Docker, or as a test.
    Export(ExportArguments),
}

/// What `terrarium export` was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExportArguments {
    /// A script, a saved session or a link.
    pub file: PathBuf,
    /// What it is to become.
    pub format: Format,
    /// Where the files go.
    pub folder: PathBuf,
    /// The script's seed; none: the default one.
    pub seed: Option<u64>,
}

/// What `terrarium explore --never` was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchArguments {
    /// A script, a saved session or a link.
    pub file: PathBuf,
    /// The script's seed; none: the default one.
    pub seed: Option<u64>,
    /// What must never be true.
    pub never: String,
    /// What the search may do.
    pub options: Options,
}

/// What `terrarium sh` was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShArguments {
    /// The script that runs first; none: a cluster and nothing else.
    pub file: Option<PathBuf>,
    /// The world's seed; none: the default one.
    pub seed: Option<u64>,
}

/// What `terrarium tool` was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolArguments {
    /// The gateway's control port.
    pub control: SocketAddr,
    /// The tool and its arguments.
    pub words: Vec<String>,
}

/// What `terrarium lesson` was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LessonArguments {
    /// To list the lessons.
    List {
        /// Whether to print a JSON object for each.
        json: bool,
    },
    /// To tell a lesson as a run has it.
    Show {
        /// A lesson's number or file.
        what: String,
        /// The seed of the run.
        seed: u64,
    },
    /// To check lessons.
    Check {
        /// A lesson's number or file; none: all of the course.
        what: Option<String>,
        /// On how many seeds.
        seeds: u64,
        /// Whether to print a JSON object for each.
        json: bool,
    },
}

/// What `terrarium compare` was given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompareArguments {
    /// The group, and what happens to it.
    pub trial: Trial,
    /// Whether to print a JSON object for each way.
    pub json: bool,
}

/// What `terrarium explore` was given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExploreArguments {
    /// How many seeds.
    pub seeds: u64,
    /// The first of them.
    pub from: u64,
    /// Whether to print a line for every seed.
    pub verbose: bool,
    /// Whether to print the script of every seed.
    pub script: bool,
}

/// What `terrarium gateway` was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayArguments {
    /// The script's file, `-` for the standard input; none: one broker and nothing else.
    pub file: Option<PathBuf>,
    /// The world's seed.
    pub seed: u64,
    /// Where the first broker listens.
    pub listen: SocketAddr,
    /// The host name that clients are told, where the script has none.
    pub advertised_host: Option<String>,
    /// Where the control port listens.
    pub control: SocketAddr,
    /// Where to write every message.
    pub wire: Option<PathBuf>,
    /// Where to write the run, for the page to open.
    pub record: Option<PathBuf>,
    /// The folder that gets scripts named like Kafka's tools.
    pub tools: Option<PathBuf>,
    /// Clients' properties to check against the cluster.
    pub clients: Vec<PathBuf>,
    /// Whether it ends when the standard input does.
    pub until_eof: bool,
    /// Whether it tells nothing of what happens.
    pub quiet: bool,
}

/// What `terrarium serve` was given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServeArguments {
    /// Whether to open the page in a browser.
    pub open: bool,
    /// The port on this machine.
    pub port: u16,
}

/// What `terrarium run` was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunArguments {
    /// The file of a script or a saved session; `-` is the standard input.
    pub file: PathBuf,
    /// The world's seed; none: the default one, or the saved session's.
    pub seed: Option<u64>,
    /// When to end at the latest, and at the earliest.
    pub until: Option<SimTime>,
    /// Where to write the trace.
    pub trace: Option<PathBuf>,
    /// Where to write every message.
    pub wire: Option<PathBuf>,
    /// The expressions whose values to print at the end.
    pub show: Vec<String>,
    /// Whether to print one JSON object.
    pub json: bool,
    /// Clients' properties to check against the cluster.
    pub clients: Vec<PathBuf>,
    /// Whether the history of its clients is judged.
    pub judged: bool,
}

/// The seed of a run that names none: fixed, so that every run can be repeated.
pub(super) const DEFAULT_SEED: u64 = 1;

/// Reads a command line, the program's name left out.
///
/// # Errors
/// What is wrong with it, and what would be right.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Call, String> {
    let mut parser = Parser::from_args(arguments);
    match parser.next().map_err(wrong)? {
        None => Err("nothing to do; `terrarium run FILE` runs a script, `terrarium --help` tells more".into()),
        Some(Arg::Long("help") | Arg::Short('h')) => Ok(Call::Print(text::HELP)),
        Some(Arg::Long("version") | Arg::Short('V')) => Ok(Call::Print(text::VERSION)),
        Some(Arg::Value(command)) => match command.to_string_lossy().as_ref() {
            "run" => run(&mut parser, false),
            "check" => run(&mut parser, true),
            "compare" => compare(&mut parser),
            "explore" => explore(&mut parser),
            "export" => export(&mut parser),
            "gateway" => gateway(&mut parser),
            "serve" => serve(&mut parser),
            "lesson" => lesson(&mut parser),
            "sh" => sh(&mut parser),
            "sick" => sick(&mut parser),
            "tool" => tool(&mut parser),
            "help" => help(&mut parser),
            other => {
                let known = "`run`, `check`, `sh`, `lesson`, `compare`, `explore`, `sick`, `gateway`, `export`, `tool`, `serve` or `help`";
                Err(format!("unknown command `{other}`; it is {known}"))
            }
        },
        Some(other) => Err(wrong(other.unexpected())),
    }
}

fn help(parser: &mut Parser) -> Result<Call, String> {
    match parser.next().map_err(wrong)? {
        None => Ok(Call::Print(text::HELP)),
        Some(Arg::Value(about)) if about == "run" || about == "check" => Ok(Call::Print(text::HELP_RUN)),
        Some(Arg::Value(about)) if about == "compare" => Ok(Call::Print(text::HELP_COMPARE)),
        Some(Arg::Value(about)) if about == "explore" => Ok(Call::Print(text::HELP_EXPLORE)),
        Some(Arg::Value(about)) if about == "export" => Ok(Call::Print(text::HELP_EXPORT)),
        Some(Arg::Value(about)) if about == "gateway" => Ok(Call::Print(text::HELP_GATEWAY)),
        Some(Arg::Value(about)) if about == "serve" => Ok(Call::Print(text::HELP_SERVE)),
        Some(Arg::Value(about)) if about == "lesson" => Ok(Call::Print(text::HELP_LESSON)),
        Some(Arg::Value(about)) if about == "sh" => Ok(Call::Print(text::HELP_SH)),
        Some(Arg::Value(about)) if about == "sick" => Ok(Call::Print(text::HELP_SICK)),
        Some(Arg::Value(about)) if about == "tool" => Ok(Call::Print(text::HELP_TOOL)),
        Some(other) => {
            let problem = other.unexpected();
            Err(format!(
                "no help on this: {problem}; there is help on `run`, `check`, `sh`, `lesson`, `compare`, `explore`, \
                 `sick`, `gateway`, `export`, `tool` and `serve`"
            ))
        }
    }
}

/// `terrarium compare joins|leaves|dies`.
fn compare(parser: &mut Parser) -> Result<Call, String> {
    const TAKES: &str = "compare takes joins, leaves or dies, --members, --partitions, --seed and --json";
    let (mut change, mut json) = (None, false);
    let (mut members, mut partitions, mut seed) = (3, 6, DEFAULT_SEED);
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_COMPARE)),
            Arg::Long("members") => members = whole_number(parser)?,
            Arg::Long("partitions") => partitions = whole_number(parser)?,
            Arg::Long("seed") => seed = whole_number(parser)?,
            Arg::Long("json") => json = true,
            Arg::Value(word) if change.is_none() => {
                change = Some(match word.to_string_lossy().as_ref() {
                    "joins" => MemberChange::Joins,
                    "leaves" => MemberChange::Leaves,
                    "dies" => MemberChange::Dies,
                    other => return Err(format!("`{other}` is no change of a group; {TAKES}")),
                });
            }
            other => return Err(format!("{}; {TAKES}", wrong(other.unexpected()))),
        }
    }
    let change = change.ok_or_else(|| format!("what happens to the group is missing; {TAKES}"))?;
    let within = |number: u64, most: u32, what: &str| {
        let number = u32::try_from(number).ok().filter(|number| (1..=most).contains(number));
        number.ok_or_else(|| format!("the number of {what} is 1 to {most}"))
    };
    let (members, partitions) = (within(members, 50, "members")?, within(partitions, 200, "partitions")?);
    Ok(Call::Compare(CompareArguments { trial: Trial { change, members, partitions, seed }, json }))
}

fn explore(parser: &mut Parser) -> Result<Call, String> {
    const TAKES: &str = "explore takes --seeds, --from, --verbose and --script, or a file with --never, --faults, \
                         --max-faults, --tries and --seed";
    let unset = ExploreArguments { seeds: 1, from: 1, verbose: false, script: false };
    let (mut arguments, mut options) = (unset, Options::default());
    let (mut file, mut never, mut first_seed) = (None, None, None);
    let small = |parser: &mut Parser| whole_number(parser).map(|number| u32::try_from(number).unwrap_or(u32::MAX));
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_EXPLORE)),
            Arg::Long("seeds") => arguments.seeds = whole_number(parser)?,
            Arg::Long("from") => arguments.from = whole_number(parser)?,
            Arg::Long("verbose") => arguments.verbose = true,
            Arg::Long("script") => arguments.script = true,
            Arg::Long("never") if never.is_some() => return Err("a second `--never`; join the two with `or`".into()),
            Arg::Long("never") => never = Some(value_text(parser)?),
            Arg::Long("faults") => options.faults = fault_kinds(&value_text(parser)?)?,
            Arg::Long("max-faults") => options.max_faults = small(parser)?,
            Arg::Long("tries") => options.tries = small(parser)?,
            Arg::Long("seed") => first_seed = Some(seed(parser)?),
            Arg::Value(value) if file.is_none() => file = Some(PathBuf::from(value)),
            other => return Err(format!("{}; {TAKES}", wrong(other.unexpected()))),
        }
    }
    match (file, never) {
        (None, None) if first_seed.is_none() && options == Options::default() => Ok(Call::Explore(arguments)),
        _ if arguments != unset => Err(format!("these flags do not go together; {TAKES}")),
        (Some(file), Some(never)) => Ok(Call::Search(SearchArguments { file, seed: first_seed, never, options })),
        _ => Err("a search needs what must never be, and a file: terrarium explore --never \"lost() > 0\" FILE".into()),
    }
}

/// `crash,cut`.
fn fault_kinds(names: &str) -> Result<Vec<FaultKind>, String> {
    let kind = |name: &str| {
        let found = FaultKind::ALL.into_iter().find(|kind| kind.name() == name.trim());
        found.ok_or_else(|| {
            format!("`{name}` is no kind of fault; they are {}", FaultKind::ALL.map(FaultKind::name).join(", "))
        })
    };
    names.split(',').map(kind).collect()
}

fn export(parser: &mut Parser) -> Result<Call, String> {
    const FORMATS: &str = "docker, javascript, python, java or go";
    let (mut file, mut format, mut folder, mut first_seed) = (None, Format::default(), PathBuf::from("."), None);
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_EXPORT)),
            Arg::Long("as") => {
                let name = value_text(parser)?;
                let found = Format::ALL.into_iter().find(|format| format.name().eq_ignore_ascii_case(&name));
                format = found.ok_or_else(|| format!("`{name}` after `--as`; it takes {FORMATS}"))?;
            }
            Arg::Long("to") => folder = parser.value().map_err(wrong)?.into(),
            Arg::Long("seed") => first_seed = Some(seed(parser)?),
            Arg::Value(value) if file.is_none() => file = Some(PathBuf::from(value)),
            other => return Err(format!("{}; export takes a file, --as, --to and --seed", wrong(other.unexpected()))),
        }
    }
    let file = file.ok_or("a script or a saved session is missing; `terrarium export FILE`")?;
    Ok(Call::Export(ExportArguments { file, format, folder, seed: first_seed }))
}

fn sick(parser: &mut Parser) -> Result<Call, String> {
    let mut case = None;
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_SICK)),
            Arg::Long("seed") => case = Some(seed(parser)?),
            other => return Err(format!("{}; sick takes --seed", wrong(other.unexpected()))),
        }
    }
    Ok(Call::Sick(case))
}

fn lesson(parser: &mut Parser) -> Result<Call, String> {
    let (mut words, mut all, mut seeds, mut json, mut one) =
        (Vec::new(), false, crate::lesson::SEEDS, false, DEFAULT_SEED);
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_LESSON)),
            Arg::Long("all") => all = true,
            Arg::Long("json") => json = true,
            Arg::Long("seeds") => seeds = whole_number(parser)?,
            Arg::Long("seed") => one = seed(parser)?,
            Arg::Value(value) => words.push(value.to_string_lossy().into_owned()),
            other => {
                return Err(format!("{}; lesson takes --all, --seeds, --seed and --json", wrong(other.unexpected())));
            }
        }
    }
    let right =
        "it is `terrarium lesson list`, `terrarium lesson show FILE|ID` or `terrarium lesson check FILE|ID|--all`";
    match (words.first().map(String::as_str), words.get(1), words.len()) {
        (Some("list"), None, _) if !all => Ok(Call::Lesson(LessonArguments::List { json })),
        (Some("show"), Some(what), 2) if !all => {
            Ok(Call::Lesson(LessonArguments::Show { what: what.clone(), seed: one }))
        }
        (Some("check"), what, 1 | 2) if what.is_some() != all => {
            Ok(Call::Lesson(LessonArguments::Check { what: what.cloned(), seeds, json }))
        }
        _ => Err(format!("`terrarium lesson` with something else than it takes; {right}")),
    }
}

fn serve(parser: &mut Parser) -> Result<Call, String> {
    let mut arguments = ServeArguments { open: false, port: 8080 };
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_SERVE)),
            Arg::Long("open") => arguments.open = true,
            Arg::Long("port") => {
                let value = value_text(parser)?;
                let right = "a port is a number from 0 (any free one) to 65535";
                arguments.port = value.parse().map_err(|_| format!("`{value}` after `--port`; {right}"))?;
            }
            other => return Err(format!("{}; serve takes --open and --port", wrong(other.unexpected()))),
        }
    }
    Ok(Call::Serve(arguments))
}

fn sh(parser: &mut Parser) -> Result<Call, String> {
    let mut arguments = ShArguments { file: None, seed: None };
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_SH)),
            Arg::Long("seed") => arguments.seed = Some(seed(parser)?),
            Arg::Value(value) if arguments.file.is_none() => arguments.file = Some(PathBuf::from(value)),
            other => return Err(format!("{}; sh takes a script and --seed", wrong(other.unexpected()))),
        }
    }
    if arguments.file.as_deref().is_some_and(|file| file.to_str() == Some("-")) {
        return Err("`sh` reads commands from the standard input; its script is a file".into());
    }
    Ok(Call::Sh(arguments))
}

fn tool(parser: &mut Parser) -> Result<Call, String> {
    let mut control = None;
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_TOOL)),
            Arg::Long("control") => control = Some(address(parser, "--control")?),
            Arg::Value(name) => {
                let control =
                    control.ok_or("`--control` and the gateway's control port are missing before the tool")?;
                // Whatever follows is the tool's own.
                let rest = parser.raw_args().map_err(wrong)?;
                let words = std::iter::once(name).chain(rest).map(|word| word.string().map_err(wrong));
                return Ok(Call::Tool(ToolArguments { control, words: words.collect::<Result<_, _>>()? }));
            }
            other => return Err(format!("{}; tool takes --control", wrong(other.unexpected()))),
        }
    }
    Err("a tool is missing, such as `kafka-topics.sh --list`".into())
}

fn whole_number(parser: &mut Parser) -> Result<u64, String> {
    let value = value_text(parser)?;
    value.parse().map_err(|_| format!("`{value}` is no whole number from 0 on"))
}

fn run(parser: &mut Parser, judged: bool) -> Result<Call, String> {
    let mut file = None;
    let mut arguments = RunArguments {
        file: PathBuf::new(),
        seed: None,
        until: None,
        trace: None,
        wire: None,
        show: Vec::new(),
        json: false,
        clients: Vec::new(),
        judged,
    };
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_RUN)),
            Arg::Long("seed") => arguments.seed = Some(seed(parser)?),
            Arg::Long("client") => arguments.clients.push(parser.value().map_err(wrong)?.into()),
            Arg::Long("show") => arguments.show.push(value_text(parser)?),
            Arg::Long("until") => {
                let value = value_text(parser)?;
                let span = value.parse().map_err(|right| format!("`{value}` after `--until`; it takes {right}"))?;
                arguments.until = Some(SimTime::ZERO + span);
            }
            Arg::Long("trace") => arguments.trace = Some(parser.value().map_err(wrong)?.into()),
            Arg::Long("wire") => arguments.wire = Some(parser.value().map_err(wrong)?.into()),
            Arg::Long("json") => arguments.json = true,
            Arg::Value(value) if file.is_none() => file = Some(PathBuf::from(value)),
            Arg::Value(value) => return Err(format!("`{}` after the script; run takes one", value.to_string_lossy())),
            other => {
                let problem = wrong(other.unexpected());
                return Err(format!(
                    "{problem}; run takes --seed, --until, --show, --client, --trace, --wire and --json"
                ));
            }
        }
    }
    arguments.file = file.ok_or("a script is missing; `terrarium run FILE`, where - is the standard input")?;
    Ok(Call::Run(arguments))
}

/// The default of `--listen`: where clients look for Kafka.
pub(super) const LISTEN: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9092);
/// The default of `--control`: any free port.
const CONTROL: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

fn gateway(parser: &mut Parser) -> Result<Call, String> {
    let mut arguments = GatewayArguments {
        file: None,
        seed: DEFAULT_SEED,
        listen: LISTEN,
        advertised_host: None,
        control: CONTROL,
        wire: None,
        record: None,
        tools: None,
        clients: Vec::new(),
        until_eof: false,
        quiet: false,
    };
    while let Some(argument) = parser.next().map_err(wrong)? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(Call::Print(text::HELP_GATEWAY)),
            Arg::Long("seed") => arguments.seed = seed(parser)?,
            Arg::Long("listen") => arguments.listen = address(parser, "--listen")?,
            Arg::Long("advertised-host") => arguments.advertised_host = Some(value_text(parser)?),
            Arg::Long("control") => arguments.control = address(parser, "--control")?,
            Arg::Long("wire") => arguments.wire = Some(parser.value().map_err(wrong)?.into()),
            Arg::Long("record") => arguments.record = Some(parser.value().map_err(wrong)?.into()),
            Arg::Long("tools") => arguments.tools = Some(parser.value().map_err(wrong)?.into()),
            Arg::Long("client") => arguments.clients.push(parser.value().map_err(wrong)?.into()),
            Arg::Long("until-eof") => arguments.until_eof = true,
            Arg::Long("quiet") => arguments.quiet = true,
            Arg::Value(value) if arguments.file.is_none() => arguments.file = Some(PathBuf::from(value)),
            Arg::Value(value) => {
                return Err(format!("`{}` after the script; gateway takes one", value.to_string_lossy()));
            }
            other => {
                let problem = wrong(other.unexpected());
                return Err(format!(
                    "{problem}; gateway takes --seed, --listen, --advertised-host, --control, --wire, --record, \
                     --tools, --client, --until-eof and --quiet"
                ));
            }
        }
    }
    if arguments.until_eof && arguments.file.as_deref().is_some_and(|file| file.to_str() == Some("-")) {
        return Err("`--until-eof` with a script from the standard input, which ends at once".into());
    }
    Ok(Call::Gateway(arguments))
}

fn seed(parser: &mut Parser) -> Result<u64, String> {
    let value = parser.value().map_err(wrong)?;
    value.parse().map_err(|_| format!("`{}` is no seed; a seed is a whole number from 0 on", value.to_string_lossy()))
}

/// An address to listen on, `localhost` among them.
fn address(parser: &mut Parser, flag: &str) -> Result<SocketAddr, String> {
    let text = value_text(parser)?;
    let numeric = text.strip_prefix("localhost:").map_or(text.clone(), |port| format!("127.0.0.1:{port}"));
    numeric
        .parse()
        .map_err(|_| format!("`{text}` after `{flag}`; it takes an address and a port, such as 127.0.0.1:9092"))
}

fn value_text(parser: &mut Parser) -> Result<String, String> {
    parser.value().and_then(|value| value.string()).map_err(wrong)
}

fn wrong(error: lexopt::Error) -> String {
    error.to_string()
}
