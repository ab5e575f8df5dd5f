//! Kafka's command-line tools.
//!
//! A tool is given words, as a shell would give them, and what it finds on its standard input. Its arguments are read
//! and refused in the words of Kafka's own tool, with its exit status: that is the tool's behaviour and no mistake of
//! whoever typed it. What Kafka has and this build has not is refused by name before anything runs ([`NotBuilt`]).
//!
//! What then runs in the world is a [`Tool`]: a machine with a client of its own. Most tools ask the cluster with an admin
//! client (`asking`); others write or read records with a real producer (`producing`) or consumer (`consuming`), which the
//! world counts among its own.
//!
//! The files that a tool's words name come with them, and so does `/dev/stdin`, which is what `<<END` brings. Any other
//! path is not there, and the tool says of it what Java says.

mod acls;
mod api_versions;
mod arguments;
mod asking;
mod cluster;
mod configs;
mod console;
mod consumer_groups;
mod consuming;
mod curl;
mod delete_records;
mod dump_log;
mod features;
mod files;
mod get_offsets;
mod groups;
mod java;
mod leader_election;
mod log_dirs;
mod metadata_quorum;
mod options;
mod out;
mod pace;
mod perf;
mod producing;
mod reassign_partitions;
mod servers;
mod topics;
mod transactions;
mod verifiable;
mod zookeeper_shell;

pub use java::numbered_properties;
pub use out::ToolOutput;

use crate::base::{Endpoint, SimTime};
use crate::client::admin::{Admin, AdminConfig, Step, Stop, Throwable};
use crate::client::{Consumer, Producer};
use crate::machine::{Ctx, Input};
use asking::Asking;
use bytes::Bytes;
use consuming::{Consuming, Reader};
use curl::{Curl, Curling};
use dump_log::DumpLog;
use files::Files;
use out::Out;
use producing::{Producing, Writer};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;
use zookeeper_shell::Shell;

/// A tool with its arguments, as it is typed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invocation {
    /// The tool's name without `.sh`: one of [`names`].
    pub tool: String,
    /// Its arguments.
    pub args: Vec<String>,
    /// Its standard input, if it has one.
    pub stdin: Option<String>,
    /// The files that its arguments name, each with its path and its text.
    pub files: Vec<(String, String)>,
    /// Whether its standard input is still being typed: [`ToolInput`] brings it line by line.
    pub typed: bool,
}

/// What somebody types while a tool runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToolInput {
    /// A line of its standard input.
    Line(String),
    /// The end of its standard input: Ctrl+D.
    End,
    /// Ctrl+C.
    Interrupt,
}

/// The tools that Kafka has, without `.sh`, with what reads the arguments of those that are built.
const ALL: [(&str, Arguments); 32] = [
    ("kafka-topics", Arguments::Admin(topics::read)),
    ("kafka-configs", Arguments::Admin(configs::read)),
    ("kafka-consumer-groups", Arguments::Admin(consumer_groups::read)),
    ("kafka-groups", Arguments::Admin(groups::read)),
    ("kafka-get-offsets", Arguments::Admin(get_offsets::read)),
    ("kafka-leader-election", Arguments::Admin(leader_election::read)),
    ("kafka-metadata-quorum", Arguments::Admin(metadata_quorum::read)),
    ("kafka-cluster", Arguments::Admin(cluster::read)),
    ("kafka-features", Arguments::Admin(features::read)),
    ("kafka-log-dirs", Arguments::Admin(log_dirs::read)),
    ("kafka-broker-api-versions", Arguments::Admin(api_versions::read)),
    ("kafka-console-producer", Arguments::Writer(console::producer::read)),
    ("kafka-console-consumer", Arguments::Reader(console::consumer::read)),
    ("kafka-console-share-consumer", Arguments::Nothing),
    ("kafka-reassign-partitions", Arguments::Admin(reassign_partitions::read)),
    ("kafka-delete-records", Arguments::Admin(delete_records::read)),
    ("kafka-transactions", Arguments::Admin(transactions::read)),
    ("kafka-producer-perf-test", Arguments::Writer(perf::producer::read)),
    ("kafka-consumer-perf-test", Arguments::Reader(perf::consumer::read)),
    ("kafka-verifiable-producer", Arguments::Writer(verifiable::producer::read)),
    ("kafka-verifiable-consumer", Arguments::Reader(verifiable::consumer::read)),
    ("kafka-share-groups", Arguments::Nothing),
    ("kafka-streams-groups", Arguments::Nothing),
    ("kafka-client-metrics", Arguments::Nothing),
    ("kafka-acls", Arguments::Admin(acls::read)),
    ("kafka-delegation-tokens", Arguments::Nothing),
    ("kafka-dump-log", Arguments::Disk(dump_log::read)),
    ("kafka-storage", Arguments::Nothing),
    ("kafka-metadata-shell", Arguments::Nothing),
    ("kafka-replica-verification", Arguments::Nothing),
    ("kafka-e2e-latency", Arguments::Nothing),
    ("zookeeper-shell", Arguments::Shell),
];

/// The tools that are not Kafka's own. Their names have no `.sh`.
const OTHERS: [(&str, Arguments); 3] = [
    ("curl", Arguments::Curl),
    ("kafka-avro-console-producer", Arguments::Writer(console::producer::read_avro)),
    ("kafka-avro-console-consumer", Arguments::Reader(console::consumer::read_avro)),
];

/// What an admin client says that cannot be made.
const NO_CLIENT: &str = "Failed to create new KafkaAdminClient";

/// An exception that some tools print without its stack trace.
const TERSE: &str = "org.apache.kafka.tools.TerseException";

/// What comes of reading arguments.
type Read<T> = Result<T, Refusal>;

/// Reads the arguments of a tool that asks the cluster.
type ReadsProgram = fn(&[String], &Files) -> Read<Arc<dyn Program>>;

/// Reads the arguments of a tool with records, and learns whether its standard input is typed.
type ReadsClient<T> = fn(&[String], &Files, bool) -> Read<Box<T>>;

/// What reads a tool's arguments, by what the tool does.
#[derive(Clone, Copy)]
enum Arguments {
    Admin(ReadsProgram),
    Writer(ReadsClient<dyn Writer>),
    Reader(ReadsClient<dyn Reader>),
    Disk(fn(&[String]) -> Read<DumpLog>),
    Curl,
    Shell,
    /// This build lacks the tool.
    Nothing,
}

/// What a tool is to do.
enum Job {
    Asks(Arc<dyn Program>),
    Writes(Box<dyn Writer>),
    Reads(Box<dyn Reader>),
    Dumps(DumpLog),
    Curls(Curl),
    Shell(zookeeper_shell::Arguments),
}

/// The names of the tools that Kafka has, without `.sh`.
pub fn names() -> impl Iterator<Item = &'static str> {
    ALL.iter().map(|(name, _)| *name)
}

/// The names of the tools that are not Kafka's own.
pub fn other_names() -> impl Iterator<Item = &'static str> {
    OTHERS.iter().map(|(name, _)| *name)
}

/// Why a tool does not run.
#[derive(Debug)]
enum Refusal {
    /// It ends at once with this: it does not take these arguments, or they ask it for nothing but words.
    Ends(ToolOutput),
    /// This build lacks something of it.
    NotBuilt(NotBuilt),
}

impl From<ToolOutput> for Refusal {
    fn from(output: ToolOutput) -> Self {
        Self::Ends(output)
    }
}

/// Something that Kafka's tool has and this build has not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotBuilt {
    /// The argument that asks for it, counted from 0; none for the tool itself.
    pub argument: Option<usize>,
    /// What it is: a tool, an option, a value, in backquotes.
    pub what: String,
}

/// What comes of reading an invocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reading {
    /// The tool ends at once with this, without a word to the cluster.
    Ends(ToolOutput),
    /// It runs.
    Runs,
}

impl Invocation {
    /// A tool, named without `.sh`, with these arguments and no standard input.
    pub fn new<'a>(tool: &str, args: impl IntoIterator<Item = &'a str>) -> Self {
        Self { tool: tool.to_owned(), args: args.into_iter().map(str::to_owned).collect(), ..Self::default() }
    }

    /// Reads the arguments, to know whether the tool runs.
    ///
    /// # Errors
    /// What this build lacks.
    pub fn read(&self) -> Result<Reading, NotBuilt> {
        match self.job() {
            Ok(_) => Ok(Reading::Runs),
            Err(Refusal::Ends(output)) => Ok(Reading::Ends(output)),
            Err(Refusal::NotBuilt(missing)) => Err(missing),
        }
    }

    /// Whether it is a tool that reads its standard input by itself.
    pub fn reads_input(&self) -> bool {
        crate::base::syntax::commands::reads_input(&self.tool, self.args.len())
    }

    /// The configs that it sets and that change nothing here: they are kept, and whoever sets them is to know.
    pub fn ignored_configs(&self) -> Vec<String> {
        match self.job() {
            Ok(Job::Asks(program)) => program.ignored_configs(),
            _ => Vec::new(),
        }
    }

    /// Whether this build has all that a client is told to be. What Kafka refuses, the tool says when it runs.
    fn check_built<T>(&self, client: Result<T, Throwable>) -> Result<(), Refusal> {
        let missing = client.err().and_then(|thrown| servers::not_built(&thrown, &self.args));
        missing.map_or(Ok(()), |missing| Err(Refusal::NotBuilt(missing)))
    }

    fn job(&self) -> Result<Job, Refusal> {
        let arguments = ALL.iter().chain(&OTHERS).find(|(name, _)| *name == self.tool);
        let arguments = arguments.map_or(Arguments::Nothing, |(_, it)| *it);
        let files = Files::new(self.stdin.clone()).with(&self.files);
        match arguments {
            Arguments::Admin(read) => read(&self.args, &files).map(Job::Asks),
            Arguments::Writer(read) => {
                let writer = read(&self.args, &files, self.typed)?;
                self.check_built(writer.producer(&[])).map(|()| Job::Writes(writer))
            }
            Arguments::Reader(read) => {
                let reader = read(&self.args, &files, self.typed)?;
                self.check_built(reader.plan(&[], 0)).map(|()| Job::Reads(reader))
            }
            Arguments::Disk(read) => read(&self.args).map(Job::Dumps),
            Arguments::Curl => curl::read(&self.args, &files).map(Job::Curls),
            Arguments::Shell => zookeeper_shell::read(&self.args).map(Job::Shell),
            Arguments::Nothing => {
                Err(Refusal::NotBuilt(NotBuilt { argument: None, what: format!("`{}.sh`", self.tool) }))
            }
        }
    }
}

/// What a tool does.
trait Program: fmt::Debug + Send + Sync {
    /// Sets its admin client up, which has Kafka's defaults so far.
    ///
    /// # Errors
    /// What is thrown for configs that cannot be.
    fn configure(&self, _config: &mut AdminConfig) -> Result<(), Throwable> {
        Ok(())
    }

    /// What is thrown when its client cannot be made.
    fn no_client(&self, cause: Throwable) -> Throwable {
        Throwable::new(Throwable::KAFKA, NO_CLIENT).caused_by(cause)
    }

    /// See [`Invocation::ignored_configs`].
    fn ignored_configs(&self) -> Vec<String> {
        Vec::new()
    }

    /// Asks, prints, and gives its exit status.
    ///
    /// # Errors
    /// When it stops: for an answer, or for good.
    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32>;

    /// What it makes of something that is thrown, and its exit status.
    fn failed(&self, thrown: &Throwable, _wall_clock_ms: i64, out: &mut Out) -> i32 {
        out.error_line(thrown.message());
        out.error_line(thrown.stack_trace());
        1
    }
}

/// What `future.get()` throws: an ExecutionException around what the call threw.
fn future<T>(step: Step<T>) -> Step<T> {
    step.map_err(|stop| match stop {
        Stop::Failed(thrown) => Stop::Failed(Throwable::around(Throwable::EXECUTION, thrown)),
        stop => stop,
    })
}

/// A tool's process.
#[derive(Clone, Debug)]
pub struct Tool {
    invocation: Invocation,
    /// What its producer or consumer is called in the world.
    name: String,
    /// Where the cluster can be reached.
    brokers: Vec<Endpoint>,
    /// Where its ZooKeeper servers can; none in KRaft mode.
    zookeeper: Vec<Endpoint>,
    /// The files of a broker's disk that it names, with their batches.
    segments: Vec<(String, Vec<Bytes>)>,
    process: Process,
    printed: ToolOutput,
    has_ended: bool,
}

/// What a tool is at.
#[derive(Clone, Debug)]
enum Process {
    /// It has not started yet, or has ended.
    None,
    Asks(Box<Asking>),
    Writes(Box<Producing>),
    Reads(Box<Consuming>),
    Curls(Box<Curling>),
    Shell(Box<Shell>),
}

/// The exit status of a process that Ctrl+C has ended.
const INTERRUPTED: i32 = 130;

impl Tool {
    /// A tool that has not started yet, in a cluster whose brokers can be reached at `brokers`.
    pub fn new(invocation: Invocation, brokers: Vec<Endpoint>) -> Self {
        let name = invocation.tool.trim_start_matches("kafka-").to_owned();
        let (process, printed) = (Process::None, ToolOutput::default());
        Self {
            invocation,
            name,
            brokers,
            zookeeper: Vec::new(),
            segments: Vec::new(),
            process,
            printed,
            has_ended: false,
        }
    }

    /// The same in a cluster whose ZooKeeper servers can be reached at `zookeeper`.
    pub fn with_zookeeper(self, zookeeper: Vec<Endpoint>) -> Self {
        Self { zookeeper, ..self }
    }

    /// The same on a broker's machine, of whose disk `segment` gives the batches of a file.
    pub fn on_disk(mut self, segment: impl Fn(&str) -> Option<Vec<Bytes>>) -> Self {
        if let Ok(Job::Dumps(dump)) = self.invocation.job() {
            let found = |path: String| Some((segment(&path)?, path));
            self.segments = dump.files.into_iter().filter_map(found).map(|(batches, path)| (path, batches)).collect();
        }
        self
    }

    /// What was typed.
    pub fn invocation(&self) -> &Invocation {
        &self.invocation
    }

    /// What kind of client it has beside an admin client, `producer` or `consumer`, and that client's name.
    pub fn client(&self) -> Option<(&'static str, &str)> {
        let kind = match self.invocation.job() {
            Ok(Job::Writes(_)) => "producer",
            Ok(Job::Reads(_)) => "consumer",
            _ => return None,
        };
        Some((kind, &self.name))
    }

    /// The same with another name for its client.
    pub fn with_name(self, name: String) -> Self {
        Self { name, ..self }
    }

    /// Its producer, while it has one.
    pub fn producer(&self) -> Option<&Producer> {
        match &self.process {
            Process::Writes(producing) => Some(producing.producer()),
            _ => None,
        }
    }

    /// Its consumer, while it has one.
    pub fn consumer(&self) -> Option<&Consumer> {
        match &self.process {
            Process::Reads(consuming) => Some(consuming.consumer()),
            _ => None,
        }
    }

    /// What it printed and how it ended, once it has.
    pub fn output(&self) -> Option<&ToolOutput> {
        self.has_ended.then_some(&self.printed)
    }

    /// What it has printed so far.
    pub fn printed(&self) -> &ToolOutput {
        &self.printed
    }

    /// Takes an input.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        let mut out = Out::default();
        let started = if matches!(input, Input::Started) { self.start(ctx, &mut out) } else { None };
        let exit = match &mut self.process {
            Process::None => started,
            Process::Asks(asking) => asking.handle(input, ctx, &mut out),
            Process::Writes(producing) => producing.handle(input, ctx, &mut out),
            Process::Reads(consuming) => consuming.handle(input, ctx, &mut out),
            Process::Curls(curling) => curling.handle(&input, ctx, &mut out),
            Process::Shell(shell) => shell.handle(input, ctx, &mut out),
        };
        self.go_on(exit, out, ctx);
    }

    /// Takes what somebody types while it runs.
    pub fn input(&mut self, input: &ToolInput, ctx: &mut Ctx<'_>) {
        let mut out = Out::default();
        let exit = match (&mut self.process, input) {
            (Process::Writes(producing), ToolInput::Interrupt) => producing.interrupt(INTERRUPTED, ctx, &mut out),
            (Process::Reads(consuming), ToolInput::Interrupt) => consuming.interrupt(INTERRUPTED, ctx, &mut out),
            (Process::Asks(asking), ToolInput::Interrupt) => {
                asking.close(ctx);
                Some(INTERRUPTED)
            }
            (Process::Curls(_) | Process::Shell(_), ToolInput::Interrupt) => Some(INTERRUPTED),
            (Process::Shell(shell), ToolInput::Line(line)) => shell.typed(Some(line), ctx, &mut out),
            (Process::Shell(shell), ToolInput::End) => shell.typed(None, ctx, &mut out),
            (Process::Writes(producing), ToolInput::Line(line)) => producing.typed(Some(line), ctx, &mut out),
            (Process::Writes(producing), ToolInput::End) => producing.typed(None, ctx, &mut out),
            // The others read nothing that is typed.
            (_, ToolInput::Line(_) | ToolInput::End) | (Process::None, ToolInput::Interrupt) => None,
        };
        self.go_on(exit, out, ctx);
    }

    /// Makes the client that it works with; its exit status if it does not get so far.
    fn start(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        let (name, brokers) = (self.name.as_str(), self.brokers.as_slice());
        self.process = match self.invocation.job() {
            Ok(Job::Asks(program)) => {
                let servers = servers::given(&self.invocation.args);
                Process::Asks(Box::new(Asking::new(program, servers, brokers)))
            }
            Ok(Job::Writes(writer)) => match Producing::new(writer, name, brokers) {
                Ok(producing) => Process::Writes(Box::new(producing)),
                Err(thrown) => {
                    out.error(thrown.stack_trace());
                    return Some(1);
                }
            },
            Ok(Job::Reads(reader)) => match Consuming::new(reader, name, self.invocation.typed, brokers, ctx, out) {
                Some(consuming) => Process::Reads(Box::new(consuming)),
                None => return Some(1),
            },
            Ok(Job::Curls(curl)) => Process::Curls(Box::new(Curling::start(curl, ctx))),
            Ok(Job::Shell(arguments)) => {
                let input = (self.invocation.stdin.as_deref(), self.invocation.typed);
                match Shell::start(arguments, input, &self.zookeeper, ctx, out) {
                    Ok(shell) => Process::Shell(Box::new(shell)),
                    Err(why) => {
                        out.error_line(why);
                        return Some(1);
                    }
                }
            }
            Ok(Job::Dumps(dump)) => return Some(dump.run(&self.segments, out)),
            Err(Refusal::Ends(output)) => {
                *out = Out { stdout: output.stdout, stderr: output.stderr };
                return Some(output.exit);
            }
            Err(Refusal::NotBuilt(missing)) => {
                out.error_line(format_args!("{} is not built yet", missing.what));
                return Some(1);
            }
        };
        None
    }

    /// Keeps what it has printed, and ends it if it has an exit status.
    fn go_on(&mut self, exit: Option<i32>, out: Out, ctx: &mut Ctx<'_>) {
        self.printed.stdout += &out.stdout;
        self.printed.stderr += &out.stderr;
        if let Some(exit) = exit.filter(|_| !self.has_ended) {
            self.printed.exit = exit;
            self.has_ended = true;
            // The client's own end is the process's.
            if matches!(self.process, Process::None | Process::Asks(_) | Process::Curls(_) | Process::Shell(_)) {
                ctx.exit();
            }
        }
    }

    /// When it wants to be woken.
    pub fn next_deadline(&self) -> Option<SimTime> {
        match &self.process {
            _ if self.has_ended => None,
            Process::None => None,
            Process::Asks(asking) => asking.next_deadline(),
            Process::Writes(producing) => producing.next_deadline(),
            Process::Reads(consuming) => consuming.next_deadline(),
            Process::Curls(curling) => Some(curling.deadline()),
            Process::Shell(shell) => shell.next_deadline(),
        }
    }
}
