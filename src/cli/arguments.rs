//! The released form of a parsed command line.

use super::parsing::{self, Invocation};
use crate::base::SimTime;
use crate::explore::Options;
use crate::session::Trial;
use std::ffi::OsString;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use terrarium_model::link::Format;

/// A parsed command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    /// Prints help or the version.
    Print(&'static str),
    /// `terrarium run` or `terrarium check`.
    Run(RunArguments),
    Gateway(GatewayArguments),
    Compare(CompareArguments),
    /// `terrarium explore` without `--never`.
    Explore(ExploreArguments),
    Serve(ServeArguments),
    Sh(ShArguments),
    Tool(ToolArguments),
    Lesson(LessonArguments),
    /// `terrarium explore --never`.
    Search(SearchArguments),
    /// `terrarium sick`, with the incident's seed, or `None` for a random one.
    Sick(Option<u64>),
    Export(ExportArguments),
    Experiment(ExperimentArguments),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExperimentArguments {
    /// The name of a built-in question, a script, or a link.
    pub what: PathBuf,
    /// Parameters with their new values.
    pub set: Vec<(String, String)>,
    /// Parameters with their comma-separated values. If there are any, they replace the script's.
    pub vary: Vec<(String, String)>,
    pub seeds: Option<u64>,
    /// Conditions that must be true at the end of every run.
    pub expect: Vec<String>,
    pub csv: Option<PathBuf>,
    pub json: bool,
    /// Print the script instead of running it.
    pub script: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExportArguments {
    /// A script, a saved session, or a link.
    pub file: PathBuf,
    pub format: Format,
    /// The output directory.
    pub folder: PathBuf,
    /// `None` uses the default seed.
    pub seed: Option<u64>,
}

/// The arguments of `terrarium explore --never`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchArguments {
    /// A script, a saved session, or a link.
    pub file: PathBuf,
    /// `None` uses the default seed.
    pub seed: Option<u64>,
    /// The condition that must never be true.
    pub never: String,
    pub options: Options,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShArguments {
    /// The script to run first. `None` starts the default cluster.
    pub file: Option<PathBuf>,
    /// `None` uses the default seed.
    pub seed: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolArguments {
    /// The gateway's control port.
    pub control: SocketAddr,
    /// The tool's name and arguments.
    pub words: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LessonArguments {
    /// Lists the lessons.
    List {
        /// Print one JSON object per lesson.
        json: bool,
    },
    /// Runs a lesson and prints it as text.
    Show {
        /// A lesson ID or file.
        what: String,
        seed: u64,
    },
    /// Validates lessons.
    Check {
        /// A lesson ID or file. `None` checks the whole course.
        what: Option<String>,
        /// The number of seeds to check.
        seeds: u64,
        /// Print one JSON object per lesson.
        json: bool,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompareArguments {
    /// The group and its membership change.
    pub trial: Trial,
    /// Print one JSON object per rebalance protocol.
    pub json: bool,
}

/// The arguments of `terrarium explore` without `--never`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExploreArguments {
    /// The number of seeds to run.
    pub seeds: u64,
    /// The first seed.
    pub from: u64,
    /// Print a line for every seed.
    pub verbose: bool,
    /// Print every seed's script.
    pub script: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayArguments {
    /// The script file, or `-` for stdin. `None` starts the default cluster.
    pub file: Option<PathBuf>,
    pub seed: u64,
    /// The first broker's address.
    pub listen: SocketAddr,
    /// The host name to advertise for brokers that have none in the script.
    pub advertised_host: Option<String>,
    /// The control port's address.
    pub control: SocketAddr,
    /// The file to log every protocol message to.
    pub wire: Option<PathBuf>,
    /// The file to save the session to.
    pub record: Option<PathBuf>,
    /// The directory to write wrapper scripts for Kafka's tools to.
    pub tools: Option<PathBuf>,
    /// Client properties files to check against the cluster.
    pub clients: Vec<PathBuf>,
    /// Serve the live view.
    pub live: bool,
    /// Open the live view in a browser.
    pub open: bool,
    /// Exit when stdin closes.
    pub until_eof: bool,
    /// Don't log events to stderr.
    pub quiet: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServeArguments {
    /// Open the page in a browser.
    pub open: bool,
    pub port: u16,
}

/// The arguments of `terrarium run` and `terrarium check`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunArguments {
    /// A script or a saved session, or `-` for stdin.
    pub file: PathBuf,
    /// `None` uses the default seed, or the saved session's.
    pub seed: Option<u64>,
    /// The time to stop at, whether it is before or after the script's end.
    pub until: Option<SimTime>,
    /// The file to write the trace to.
    pub trace: Option<PathBuf>,
    /// The file to log every protocol message to.
    pub wire: Option<PathBuf>,
    /// Expressions to evaluate and print at the end.
    pub show: Vec<String>,
    /// Print the result as a single JSON object.
    pub json: bool,
    /// Client properties files to check against the cluster.
    pub clients: Vec<PathBuf>,
    /// Check the clients' history for anomalies (`terrarium check`).
    pub judged: bool,
}

/// The default seed. It is fixed so that every run is reproducible.
pub(super) const DEFAULT_SEED: u64 = 1;

/// The default for `--listen`: Kafka's standard port.
pub(super) const DEFAULT_LISTEN: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9092);

/// The default for `--control`: any free port.
pub(super) const DEFAULT_CONTROL: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

/// The commands that [`Call`] has no variant for.
const NEWER_COMMANDS: [&str; 6] = ["why", "risk", "explain", "incident", "open", "completions"];

/// Parses the arguments, excluding the program name.
///
/// # Errors
/// Returns a message that says what is wrong and what was expected.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Call, String> {
    let words = Vec::from_iter(arguments);
    let is_newer = words.first().is_some_and(|word| NEWER_COMMANDS.iter().any(|name| word == name));
    match parsing::parse(words) {
        Ok(Invocation::Call(call)) => Ok(call),
        // `Call::Print` needs a static string, and a program only asks for help once.
        Ok(Invocation::Print(text)) if !is_newer => Ok(Call::Print(text.to_string().leak())),
        Ok(_) => Err("cannot return this command line as a `Call`: use `cli::main` to run it".into()),
        Err(error) => Err(error.to_string().trim_start_matches("error: ").trim_end().into()),
    }
}
