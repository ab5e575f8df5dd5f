//! Simulates Kafka's command-line tools.
//!
//! A tool gets its arguments and stdin as it would from a shell. It rejects invalid arguments with the same message and
//! exit status as Kafka's tool, and that counts as normal tool behavior, not as an error in the command. Anything that
//! Kafka supports but the simulator doesn't is rejected by name before the tool runs ([`UnsimulatedFeature`]).
//!
//! A running [`Tool`] is a machine in the simulation, with its own client. Most tools use an admin client
//! (`admin_process`). The others use a real producer (`producer_process`) or consumer (`consumer_process`), which the
//! simulation treats like any other client.
//!
//! An invocation includes the files named in its arguments, plus `/dev/stdin`, which has the `<<END` here-document. No
//! other path exists, and reading one fails with Java's error.

mod acls;
mod admin_process;
mod api_versions;
mod arguments;
mod bootstrap_servers;
mod cluster;
mod configs;
mod console;
mod consumer_groups;
mod consumer_process;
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
mod perf;
mod producer_process;
mod reassign_partitions;
mod renamed_flags;
mod throttler;
mod topics;
mod transactions;
mod verifiable;
mod zookeeper_shell;

pub use java::{log_time, numbered_properties};
pub use out::ToolOutput;

use crate::base::{Endpoint, SimTime};
use crate::client::admin::{Admin, AdminConfig, Step, Stop, Throwable};
use crate::client::{Consumer, Producer};
use crate::machine::{Ctx, Input};
use admin_process::AdminToolProcess;
use bytes::Bytes;
use consumer_process::{ConsumerTool, ConsumerToolProcess};
use curl::{Curl, CurlProcess};
use dump_log::DumpLog;
use files::Files;
use out::Out;
use producer_process::{ProducerTool, ProducerToolProcess};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;
use zookeeper_shell::Shell;

/// A command line that runs a tool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invocation {
    /// The tool's name without `.sh`. See [`names`].
    pub tool: String,
    pub args: Vec<String>,
    pub stdin: Option<String>,
    /// The path and contents of each file named in the arguments.
    pub files: Vec<(String, String)>,
    /// Whether stdin is interactive. If so, it arrives line by line as [`ToolInput`].
    pub typed: bool,
}

/// Keyboard input for a running tool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToolInput {
    /// A line of stdin.
    Line(String),
    /// Ctrl+D, which closes stdin.
    End,
    /// Ctrl+C.
    Interrupt,
}

/// Kafka's tools, without `.sh`, and the argument parsers of the ones that are simulated.
const KAFKA_TOOLS: [(&str, ToolParser); 32] = [
    ("kafka-topics", ToolParser::Admin(topics::parse)),
    ("kafka-configs", ToolParser::Admin(configs::parse)),
    ("kafka-consumer-groups", ToolParser::Admin(consumer_groups::parse)),
    ("kafka-groups", ToolParser::Admin(groups::parse)),
    ("kafka-get-offsets", ToolParser::Admin(get_offsets::parse)),
    ("kafka-leader-election", ToolParser::Admin(leader_election::parse)),
    ("kafka-metadata-quorum", ToolParser::Admin(metadata_quorum::parse)),
    ("kafka-cluster", ToolParser::Admin(cluster::parse)),
    ("kafka-features", ToolParser::Admin(features::parse)),
    ("kafka-log-dirs", ToolParser::Admin(log_dirs::parse)),
    ("kafka-broker-api-versions", ToolParser::Admin(api_versions::parse)),
    ("kafka-console-producer", ToolParser::Producer(console::producer::parse)),
    ("kafka-console-consumer", ToolParser::Consumer(console::consumer::parse)),
    ("kafka-console-share-consumer", ToolParser::Consumer(console::consumer::parse_share)),
    ("kafka-reassign-partitions", ToolParser::Admin(reassign_partitions::parse)),
    ("kafka-delete-records", ToolParser::Admin(delete_records::parse)),
    ("kafka-transactions", ToolParser::Admin(transactions::parse)),
    ("kafka-producer-perf-test", ToolParser::Producer(perf::producer::parse)),
    ("kafka-consumer-perf-test", ToolParser::Consumer(perf::consumer::parse)),
    ("kafka-verifiable-producer", ToolParser::Producer(verifiable::producer::parse)),
    ("kafka-verifiable-consumer", ToolParser::Consumer(verifiable::consumer::parse)),
    ("kafka-share-groups", ToolParser::Admin(consumer_groups::share::parse)),
    ("kafka-streams-groups", ToolParser::Unsimulated),
    ("kafka-client-metrics", ToolParser::Unsimulated),
    ("kafka-acls", ToolParser::Admin(acls::parse)),
    ("kafka-delegation-tokens", ToolParser::Unsimulated),
    ("kafka-dump-log", ToolParser::Disk(dump_log::parse)),
    ("kafka-storage", ToolParser::Unsimulated),
    ("kafka-metadata-shell", ToolParser::Unsimulated),
    ("kafka-replica-verification", ToolParser::Unsimulated),
    ("kafka-e2e-latency", ToolParser::Unsimulated),
    ("zookeeper-shell", ToolParser::Shell),
];

/// Tools that don't ship with Kafka. Their names don't end in `.sh`.
const OTHER_TOOLS: [(&str, ToolParser); 3] = [
    ("curl", ToolParser::Curl),
    ("kafka-avro-console-producer", ToolParser::Producer(console::producer::parse_avro)),
    ("kafka-avro-console-consumer", ToolParser::Consumer(console::consumer::parse_avro)),
];

/// The exception message when an admin client can't be created.
const CLIENT_CREATION_FAILED: &str = "Failed to create new KafkaAdminClient";

/// An exception that some tools print without a stack trace.
const TERSE_EXCEPTION: &str = "org.apache.kafka.tools.TerseException";

const COMMAND_FAILED_EXCEPTION: &str = "org.apache.kafka.tools.AdminCommandFailedException";
const OPERATION_EXCEPTION: &str = "org.apache.kafka.tools.AdminOperationException";

type ParseResult<T> = Result<T, Rejection>;

type AdminToolParser = fn(&[String], &Files) -> ParseResult<Arc<dyn AdminTool>>;

/// Parses the arguments of a tool that produces or consumes. The `bool` says whether stdin is interactive.
type ClientToolParser<T> = fn(&[String], &Files, bool) -> ParseResult<Box<T>>;

/// A tool's argument parser, by type of tool.
#[derive(Clone, Copy)]
enum ToolParser {
    Admin(AdminToolParser),
    Producer(ClientToolParser<dyn ProducerTool>),
    Consumer(ClientToolParser<dyn ConsumerTool>),
    Disk(fn(&[String]) -> ParseResult<DumpLog>),
    Curl,
    Shell,
    Unsimulated,
}

/// A parsed command that's ready to run.
enum Job {
    Admin(Arc<dyn AdminTool>),
    Producer(Box<dyn ProducerTool>),
    Consumer(Box<dyn ConsumerTool>),
    DumpLog(DumpLog),
    Curl(Curl),
    Shell(zookeeper_shell::Arguments),
}

/// Returns the names of Kafka's tools, without `.sh`.
pub fn names() -> impl Iterator<Item = &'static str> {
    KAFKA_TOOLS.iter().map(|(name, _)| *name)
}

/// Returns the names of the tools that don't ship with Kafka.
pub fn other_names() -> impl Iterator<Item = &'static str> {
    OTHER_TOOLS.iter().map(|(name, _)| *name)
}

/// Why a tool doesn't run.
#[derive(Debug)]
enum Rejection {
    /// The tool exits immediately with this output, because its arguments are invalid or only ask for text, such as
    /// help.
    Exit(ToolOutput),
    /// The command uses something that isn't simulated.
    Unsimulated(UnsimulatedFeature),
}

impl From<ToolOutput> for Rejection {
    fn from(output: ToolOutput) -> Self {
        Self::Exit(output)
    }
}

/// A feature of Kafka's tools that isn't simulated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnsimulatedFeature {
    /// The 0-based index of the offending argument, or `None` if the whole tool isn't simulated.
    pub argument: Option<usize>,
    /// The tool, option, or value, in backticks.
    pub what: String,
}

/// The result of parsing an invocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reading {
    /// The tool exits immediately with this output, without contacting the cluster.
    Ends(ToolOutput),
    Runs,
}

impl Invocation {
    /// Creates an invocation with no stdin. `tool` is the name without `.sh`.
    pub fn new<'a>(tool: &str, args: impl IntoIterator<Item = &'a str>) -> Self {
        Self { tool: tool.to_owned(), args: args.into_iter().map(str::to_owned).collect(), ..Self::default() }
    }

    /// Parses the arguments to find out whether the tool will run.
    ///
    /// # Errors
    /// Fails if the command uses something that isn't simulated.
    pub fn read(&self) -> Result<Reading, UnsimulatedFeature> {
        match self.parse_job() {
            Ok(_) => Ok(Reading::Runs),
            Err(Rejection::Exit(output)) => Ok(Reading::Ends(output)),
            Err(Rejection::Unsimulated(unsimulated)) => Err(unsimulated),
        }
    }

    /// Finds `--bootstrap-server`, however it's spelled. Returns the range of arguments that it takes up, and its
    /// value.
    pub fn bootstrap_server(&self) -> Option<(std::ops::Range<usize>, &str)> {
        self.args.iter().enumerate().find_map(|(index, word)| {
            let (name, attached) =
                match word.strip_prefix("-b").filter(|rest| rest.contains(':') && !rest.contains('=')) {
                    Some(servers) => ("-b", Some(servers)),
                    None => word.split_once('=').map_or((&**word, None), |(name, servers)| (name, Some(servers))),
                };
            let is_long = name.starts_with("--bo") && "--bootstrap-server".starts_with(name);
            if !is_long && !matches!(name, "-b" | "-bootstrap-server") {
                return None;
            }
            attached
                .map(|servers| (index..index + 1, servers))
                .or_else(|| Some((index..index + 2, &**self.args.get(index + 1)?)))
        })
    }

    /// Returns `true` if the tool reads stdin by default.
    pub fn reads_input(&self) -> bool {
        crate::base::syntax::commands::reads_input(&self.tool, self.args.len())
    }

    /// Returns the configs that this command sets and that are stored but have no effect, so the user can be warned.
    pub fn ignored_configs(&self) -> Vec<String> {
        match self.parse_job() {
            Ok(Job::Admin(program)) => program.ignored_configs(),
            _ => Vec::new(),
        }
    }

    /// Checks that all of a client's configs are simulated. Configs that Kafka rejects are reported later, when the
    /// tool runs.
    fn check_simulated<T>(&self, client: Result<T, Throwable>) -> Result<(), Rejection> {
        let unsimulated = client.err().and_then(|thrown| bootstrap_servers::unsimulated_config(&thrown, &self.args));
        unsimulated.map_or(Ok(()), |unsimulated| Err(Rejection::Unsimulated(unsimulated)))
    }

    fn parse_job(&self) -> Result<Job, Rejection> {
        let parser = KAFKA_TOOLS.iter().chain(&OTHER_TOOLS).find(|(name, _)| *name == self.tool);
        let parser = parser.map_or(ToolParser::Unsimulated, |(_, it)| *it);
        let files = Files::new(self.stdin.clone()).with_files(&self.files);
        match parser {
            ToolParser::Admin(parse) => parse(&self.args, &files).map(Job::Admin),
            ToolParser::Producer(parse) => {
                let tool = parse(&self.args, &files, self.typed)?;
                self.check_simulated(tool.producer_setup(&[])).map(|()| Job::Producer(tool))
            }
            ToolParser::Consumer(parse) => {
                let tool = parse(&self.args, &files, self.typed)?;
                self.check_simulated(tool.consumer_setup(&[], 0)).map(|()| Job::Consumer(tool))
            }
            ToolParser::Disk(parse) => parse(&self.args).map(Job::DumpLog),
            ToolParser::Curl => curl::parse(&self.args, &files).map(Job::Curl),
            ToolParser::Shell => zookeeper_shell::parse(&self.args).map(Job::Shell),
            ToolParser::Unsimulated => {
                let what = match &*self.tool {
                    "kafka-streams-groups" => "the protocol for Streams groups (KIP-1071)".to_owned(),
                    tool => format!("`{tool}.sh`"),
                };
                Err(Rejection::Unsimulated(UnsimulatedFeature { argument: None, what }))
            }
        }
    }
}

/// The logic of a tool that uses the admin client.
trait AdminTool: fmt::Debug + Send + Sync {
    /// Configures the admin client, starting from Kafka's defaults.
    ///
    /// # Errors
    /// Returns the exception for an invalid config.
    fn configure(&self, _config: &mut AdminConfig) -> Result<(), Throwable> {
        Ok(())
    }

    /// Returns the exception to throw when the client can't be created.
    fn client_creation_error(&self, cause: Throwable) -> Throwable {
        Throwable::new(Throwable::KAFKA, CLIENT_CREATION_FAILED).caused_by(cause)
    }

    /// See [`Invocation::ignored_configs`].
    fn ignored_configs(&self) -> Vec<String> {
        Vec::new()
    }

    /// Makes the admin calls, prints the results, and returns the exit status.
    ///
    /// # Errors
    /// Stops early to wait for a response, or to fail or exit.
    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32>;

    /// Reports an exception and returns the exit status.
    fn report_failure(&self, thrown: &Throwable, _wall_clock_ms: i64, out: &mut Out) -> i32 {
        out.error_line(thrown.message());
        out.error_line(thrown.stack_trace());
        1
    }
}

/// Wraps a call's exception in an `ExecutionException`, as `future.get()` does.
fn future_get<T>(step: Step<T>) -> Step<T> {
    step.map_err(|stop| match stop {
        Stop::Failed(thrown) => Stop::Failed(Throwable::around(Throwable::EXECUTION, thrown)),
        stop => stop,
    })
}

/// A tool's process.
#[derive(Clone, Debug)]
pub struct Tool {
    invocation: Invocation,
    /// The name of the tool's producer or consumer in the simulation.
    name: String,
    brokers: Vec<Endpoint>,
    /// Empty in KRaft mode.
    zookeeper: Vec<Endpoint>,
    /// The broker's files that the arguments name, with their batches.
    segments: Vec<(String, Vec<Bytes>)>,
    process: Process,
    printed: ToolOutput,
    has_exited: bool,
}

/// The state of a tool's process.
#[derive(Clone, Debug)]
enum Process {
    /// The tool hasn't started yet, or has exited.
    None,
    Admin(Box<AdminToolProcess>),
    Producer(Box<ProducerToolProcess>),
    Consumer(Box<ConsumerToolProcess>),
    Curl(Box<CurlProcess>),
    Shell(Box<Shell>),
}

const INTERRUPTED_EXIT_CODE: i32 = 130;

impl Tool {
    /// Creates a tool that hasn't started yet.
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
            has_exited: false,
        }
    }

    /// Sets the addresses of the cluster's ZooKeeper servers.
    pub fn with_zookeeper(self, zookeeper: Vec<Endpoint>) -> Self {
        Self { zookeeper, ..self }
    }

    /// Gives the tool access to a broker's disk. `segment` returns the batches in a file.
    pub fn on_disk(mut self, segment: impl Fn(&str) -> Option<Vec<Bytes>>) -> Self {
        if let Ok(Job::DumpLog(dump)) = self.invocation.parse_job() {
            let found = |path: String| Some((segment(&path)?, path));
            self.segments = dump.files.into_iter().filter_map(found).map(|(batches, path)| (path, batches)).collect();
        }
        self
    }

    pub fn invocation(&self) -> &Invocation {
        &self.invocation
    }

    /// Returns the type (`producer` or `consumer`) and name of the tool's client. Admin clients don't count.
    pub fn client(&self) -> Option<(&'static str, &str)> {
        let kind = match self.invocation.parse_job() {
            Ok(Job::Producer(_)) => "producer",
            Ok(Job::Consumer(_)) => "consumer",
            _ => return None,
        };
        Some((kind, &self.name))
    }

    /// Renames the tool's client.
    pub fn with_name(self, name: String) -> Self {
        Self { name, ..self }
    }

    pub fn producer(&self) -> Option<&Producer> {
        match &self.process {
            Process::Producer(process) => Some(process.producer()),
            _ => None,
        }
    }

    pub fn consumer(&self) -> Option<&Consumer> {
        match &self.process {
            Process::Consumer(process) => Some(process.consumer()),
            _ => None,
        }
    }

    /// Returns the output and exit status once the tool has exited.
    pub fn output(&self) -> Option<&ToolOutput> {
        self.has_exited.then_some(&self.printed)
    }

    /// Returns the output so far.
    pub fn printed(&self) -> &ToolOutput {
        &self.printed
    }

    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        let mut out = Out::default();
        let started = if matches!(input, Input::Started) { self.start(ctx, &mut out) } else { None };
        let exit = match &mut self.process {
            Process::None => started,
            Process::Admin(process) => process.handle(input, ctx, &mut out),
            Process::Producer(process) => process.handle(input, ctx, &mut out),
            Process::Consumer(process) => process.handle(input, ctx, &mut out),
            Process::Curl(process) => process.handle(&input, ctx, &mut out),
            Process::Shell(shell) => shell.handle(input, ctx, &mut out),
        };
        self.flush_output(exit, out, ctx);
    }

    /// Handles keyboard input.
    pub fn input(&mut self, input: &ToolInput, ctx: &mut Ctx<'_>) {
        let mut out = Out::default();
        let exit = match (&mut self.process, input) {
            (Process::Producer(process), ToolInput::Interrupt) => {
                process.interrupt(INTERRUPTED_EXIT_CODE, ctx, &mut out)
            }
            (Process::Consumer(process), ToolInput::Interrupt) => {
                process.interrupt(INTERRUPTED_EXIT_CODE, ctx, &mut out)
            }
            (Process::Admin(process), ToolInput::Interrupt) => {
                process.close(ctx);
                Some(INTERRUPTED_EXIT_CODE)
            }
            (Process::Curl(_) | Process::Shell(_), ToolInput::Interrupt) => Some(INTERRUPTED_EXIT_CODE),
            (Process::Shell(shell), ToolInput::Line(line)) => shell.handle_stdin_line(Some(line), ctx, &mut out),
            (Process::Shell(shell), ToolInput::End) => shell.handle_stdin_line(None, ctx, &mut out),
            (Process::Producer(process), ToolInput::Line(line)) => process.handle_stdin_line(Some(line), ctx, &mut out),
            (Process::Producer(process), ToolInput::End) => process.handle_stdin_line(None, ctx, &mut out),
            // The other tools don't read interactive input.
            (_, ToolInput::Line(_) | ToolInput::End) | (Process::None, ToolInput::Interrupt) => None,
        };
        self.flush_output(exit, out, ctx);
    }

    /// Creates the tool's client. Returns the exit status if the tool exits before that.
    fn start(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        let (name, brokers) = (self.name.as_str(), self.brokers.as_slice());
        self.process = match self.invocation.parse_job() {
            Ok(Job::Admin(program)) => {
                let servers = self.invocation.bootstrap_server().map(|(_, servers)| servers);
                Process::Admin(Box::new(AdminToolProcess::new(program, servers, brokers)))
            }
            Ok(Job::Producer(tool)) => match ProducerToolProcess::new(tool, name, brokers) {
                Ok(process) => Process::Producer(Box::new(process)),
                Err(thrown) => {
                    out.error(thrown.stack_trace());
                    return Some(1);
                }
            },
            Ok(Job::Consumer(tool)) => {
                match ConsumerToolProcess::new(tool, name, self.invocation.typed, brokers, ctx, out) {
                    Some(process) => Process::Consumer(Box::new(process)),
                    None => return Some(1),
                }
            }
            Ok(Job::Curl(curl)) => Process::Curl(Box::new(CurlProcess::start(curl, ctx))),
            Ok(Job::Shell(arguments)) => {
                let input = (self.invocation.stdin.as_deref(), self.invocation.typed);
                match Shell::start(arguments, input, &self.zookeeper, ctx, out) {
                    Ok(shell) => Process::Shell(Box::new(shell)),
                    Err(reason) => {
                        out.error_line(reason);
                        return Some(1);
                    }
                }
            }
            Ok(Job::DumpLog(dump)) => return Some(dump.run(&self.segments, out)),
            Err(Rejection::Exit(output)) => {
                *out = Out { stdout: output.stdout, stderr: output.stderr };
                return Some(output.exit);
            }
            Err(Rejection::Unsimulated(unsimulated)) => {
                out.error_line(format_args!("{} isn't simulated", unsimulated.what));
                return Some(1);
            }
        };
        None
    }

    /// Appends `out` to the tool's output, and exits if there's an exit status.
    fn flush_output(&mut self, exit: Option<i32>, out: Out, ctx: &mut Ctx<'_>) {
        self.printed.stdout += &out.stdout;
        self.printed.stderr += &out.stderr;
        if let Some(exit) = exit.filter(|_| !self.has_exited) {
            self.printed.exit = exit;
            self.has_exited = true;
            // A producer or consumer exits the process itself when it closes.
            if matches!(self.process, Process::None | Process::Admin(_) | Process::Curl(_) | Process::Shell(_)) {
                ctx.exit();
            }
        }
    }

    pub fn next_deadline(&self) -> Option<SimTime> {
        match &self.process {
            _ if self.has_exited => None,
            Process::None => None,
            Process::Admin(process) => process.next_deadline(),
            Process::Producer(process) => process.next_deadline(),
            Process::Consumer(process) => process.next_deadline(),
            Process::Curl(process) => Some(process.deadline()),
            Process::Shell(shell) => shell.next_deadline(),
        }
    }
}
