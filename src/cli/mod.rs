//! The native command line: `terrarium run FILE`, `terrarium sh`, `terrarium gateway`, and the other subcommands.
//!
//! The exit status is 0 on success, 1 if an expectation failed or a guarantee was violated, 2 if the script or the
//! command line is invalid, and 3 on an internal error.

mod arguments;
mod commands;
mod compare;
mod console;
mod diagnose;
mod experiment;
mod explain;
mod explore;
mod export;
mod gateway;
mod host_memory;
mod http;
mod import;
mod incident;
mod json_lines;
mod keyboard;
mod lan;
mod lesson;
mod live;
mod open;
mod parsing;
mod risk;
mod run;
mod run_queue;
mod search;
mod serve;
mod sh;
mod tool;
mod trace;
mod why;
mod wire;

pub use arguments::{
    Call, CompareArguments, ExperimentArguments, ExploreArguments, ExportArguments, GatewayArguments, LessonArguments,
    RunArguments, SearchArguments, ServeArguments, ShArguments, ToolArguments, parse,
};

use console::{Console, Screen};
use parsing::Invocation;
use std::ffi::OsString;
use std::io::Write;

/// The binary passes this first, to say that `out` and `err` are the process's own streams, which may be a terminal.
/// [`main`] is released, so it can't get another parameter, and no real argument can contain a NUL.
const OWN_STREAMS: &str = "\0own streams";

/// The process's exit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Status {
    Good = 0,
    /// An expectation failed or a guarantee was violated.
    Failed = 1,
    /// The script or the command line is invalid.
    Wrong = 2,
    /// An internal error.
    OurFault = 3,
}

/// Runs a command line.
///
/// `out` and `err` are stdout and stderr. If their reader goes away, the run still continues, and the exit status still
/// reports its result.
pub fn main(arguments: impl IntoIterator<Item = OsString>, out: &mut dyn Write, err: &mut dyn Write) -> Status {
    let mut arguments = arguments.into_iter().peekable();
    let has_own_streams = arguments.next_if(|first| first == OWN_STREAMS).is_some();
    let mut console = Console::new(out, err, if has_own_streams { Screen::of_process() } else { Screen::default() });

    let status = match parsing::parse(arguments.collect()) {
        Ok(invocation) => invoke(invocation, &mut console).unwrap_or_else(|message| console.reject(&message)),
        Err(error) => console.reject_arguments(&error),
    };
    console.finish(status)
}

fn invoke(invocation: Invocation, console: &mut Console<'_>) -> Result<Status, String> {
    // These two don't simulate anything.
    if !matches!(invocation, Invocation::Risk(_) | Invocation::Explain { .. }) {
        host_memory::apply_default_limit().map_err(|message| format!("terrarium: {message}"))?;
    }

    match invocation {
        Invocation::Call(call) => return Ok(run_call(call, console)),
        Invocation::ServeLan(arguments, lan) => return Ok(serve::run(&arguments, Some(&lan), console)),
        Invocation::Risk(arguments) => return risk::run(&arguments, console),
        Invocation::Incident(arguments) => return incident::run(arguments, console),
        Invocation::Open(arguments) => return open::run(&arguments, console),
        Invocation::Why(arguments) => why::run(&arguments, console)?,
        Invocation::ExplainFailure(file) => why::explain_failed_test(&file, console)?,
        Invocation::Explain { file, json } => explain::run(&file, json, console)?,
        Invocation::Print(text) => console.help(&text),
        Invocation::Completions(shell) => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut commands::terrarium(), "terrarium", &mut script);
            console.out(&String::from_utf8_lossy(&script));
        }
    }
    Ok(Status::Good)
}

fn run_call(call: Call, console: &mut Console<'_>) -> Status {
    match call {
        Call::Print(_) => unreachable!("only `parse` returns help as a call"),
        Call::Run(arguments) => run::run(&arguments, console),
        Call::Compare(arguments) => compare::run(&arguments, console),
        Call::Experiment(arguments) => experiment::run(&arguments, console),
        Call::Explore(arguments) => explore::run(&arguments, console),
        Call::Search(arguments) => search::run(&arguments, console),
        Call::Export(arguments) => export::run(&arguments, console),
        Call::Sick(seed) => diagnose::run(seed, console),
        Call::Gateway(arguments) => gateway::run(&arguments, console),
        Call::Sh(arguments) => sh::run(&arguments, console),
        Call::Tool(arguments) => tool::run(&arguments, console),
        Call::Lesson(arguments) => lesson::run(&arguments, console),
        Call::Serve(arguments) => serve::run(&arguments, None, console),
    }
}
