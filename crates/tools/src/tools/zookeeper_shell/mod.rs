//! Implements Kafka 3.9's `zookeeper-shell.sh`, a ZooKeeper client that runs the command in its arguments, or else
//! reads commands from stdin.
//!
//! Like the real shell, it only closes its session on `quit`. Otherwise it just exits, and the session expires 30
//! seconds later.

mod command;

use super::out::Out;
use super::{ParseResult, Rejection, ToolOutput, UnsimulatedFeature, bootstrap_servers};
use crate::base::{Endpoint, SimDuration, SimTime};
use crate::machine::{Ctx, Input};
use crate::wire::zookeeper::ZkError;
use crate::zookeeper::{ClientEvent, NO_ZOOKEEPER, ZooKeeperClient};
use command::{COMMANDS, Command, Failure};
use std::collections::VecDeque;

const SESSION_TIMEOUT: SimDuration = SimDuration::from_secs(30);
const DEFAULT_PORT: u16 = 2181;
const USAGE: &str = "USAGE: zookeeper-shell.sh zookeeper_host:port [args...]\n";

/// The start of the shell's last line when it fails.
pub(super) const EXITING: &str = "Exiting JVM with code";

#[derive(Clone, Debug)]
pub(super) struct Arguments {
    /// The connection string as the user typed it.
    connect: String,
    servers: Vec<Endpoint>,
    /// If empty, the shell reads commands from stdin.
    command: Vec<String>,
}

pub(super) fn parse(args: &[String]) -> ParseResult<Arguments> {
    let exit_with = |stdout: String, exit| Rejection::Exit(ToolOutput { stdout, stderr: String::new(), exit });
    if args.iter().any(|word| word == "--help") {
        let commands: String = COMMANDS.iter().map(|(name, _, about)| format!("  {name:<11}{about}\n")).collect();
        let about = "Inspects and changes the znodes of a cluster in ZooKeeper mode.";
        return Err(exit_with(format!("{about}\n{USAGE}\npositional arguments:\n{commands}"), 0));
    }
    let unsimulated = |argument, feature: &str| {
        Rejection::Unsimulated(UnsimulatedFeature { argument: Some(argument), what: feature.into() })
    };
    let (connect, command) = args.split_first().ok_or_else(|| exit_with(USAGE.into(), 1))?;
    if command.first().is_some_and(|word| word == "-zk-tls-config-file") {
        return Err(unsimulated(1, "`-zk-tls-config-file`"));
    }
    if connect.trim_end_matches('/').contains('/') {
        return Err(unsimulated(0, "a chroot path in the ZooKeeper address"));
    }
    let endpoint = |server: &str| {
        let (host, port) =
            server.rsplit_once(':').map_or((server, Ok(DEFAULT_PORT)), |(host, port)| (host, port.parse()));
        // If the user forgot the address, this is a command name.
        let is_host = !host.is_empty() && !host.starts_with('-') && COMMANDS.iter().all(|(name, ..)| *name != host);
        Some(Endpoint { host: host.into(), port: port.ok().filter(|_| is_host)? })
    };
    let servers: Option<Vec<Endpoint>> = connect.trim_end_matches('/').split(',').map(endpoint).collect();
    let servers = servers.ok_or_else(|| exit_with(USAGE.into(), 1))?;
    Ok(Arguments { connect: connect.clone(), servers, command: command.to_vec() })
}

/// A running shell.
#[derive(Clone, Debug)]
pub(super) struct Shell {
    client: ZooKeeperClient,
    /// Commands that haven't started yet, split into words.
    lines: VecDeque<Vec<String>>,
    is_stdin_open: bool,
    running: Option<Command>,
    /// Whether the running command's operation has been sent.
    awaits_reply: bool,
    is_quitting: bool,
    has_expired: bool,
    /// The last command's exit status.
    exit_status: i32,
}

impl Shell {
    /// Starts the shell, given its stdin, whether that's interactive, and the addresses of the ensemble.
    ///
    /// # Errors
    /// Fails if there's no server to connect to.
    pub(super) fn start(
        arguments: Arguments,
        (stdin, is_interactive): (Option<&str>, bool),
        ensemble: &[Endpoint],
        ctx: &mut Ctx<'_>,
        out: &mut Out,
    ) -> Result<Self, String> {
        if ensemble.is_empty() {
            return Err(format!("zookeeper-shell.sh: {NO_ZOOKEEPER}"));
        }
        let servers = bootstrap_servers::resolve(&arguments.servers, ensemble);
        let servers = servers.map_err(|_| format!("Unable to resolve address: {}", arguments.connect))?;
        out.line(format_args!("Connecting to {}", arguments.connect));
        let reads_stdin = arguments.command.is_empty();
        let lines = if reads_stdin {
            out.line("Welcome to ZooKeeper!\nJLine support is disabled");
            stdin.unwrap_or_default().lines().map(command::split_words).collect()
        } else {
            VecDeque::from([arguments.command])
        };
        let (client, is_stdin_open) =
            (ZooKeeperClient::new(servers, SESSION_TIMEOUT, ctx), reads_stdin && is_interactive);
        Ok(Self {
            client,
            lines,
            is_stdin_open,
            running: None,
            awaits_reply: false,
            is_quitting: false,
            has_expired: false,
            exit_status: 0,
        })
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.client.next_deadline()
    }

    /// Handles a line of interactive input, or `None` for end of input. Returns the exit status if the shell exits.
    pub(super) fn handle_stdin_line(&mut self, line: Option<&str>, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        self.lines.extend(line.filter(|_| self.is_stdin_open).map(command::split_words));
        self.is_stdin_open &= line.is_some();
        self.run_commands(ctx, out)
    }

    /// Handles an input. Returns the exit status if the shell exits.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        let was_connecting = self.client.is_connecting();
        for event in self.client.handle(input, ctx) {
            let mut print_event = |state: &str, kind: &str, path: &str| {
                out.line(format_args!("\nWATCHER::\n\nWatchedEvent state:{state} type:{kind} path:{path}"));
            };
            match event {
                ClientEvent::Connected => print_event("SyncConnected", "None", "null"),
                ClientEvent::Disconnected => print_event("Disconnected", "None", "null"),
                ClientEvent::Watch(event) => print_event("SyncConnected", &format!("{:?}", event.kind), &event.path),
                ClientEvent::Expired => {
                    print_event("Expired", "None", "null");
                    self.has_expired = true;
                }
                ClientEvent::Closed => {
                    print_event("Closed", "None", "null");
                    return Some(self.exit(ctx, out));
                }
                ClientEvent::Answered(_, reply) => {
                    self.awaits_reply = false;
                    match self.running.as_mut().map(|command| command.handle_reply(reply, out)) {
                        Some(Ok(true)) => (self.running, self.exit_status) = (None, 0),
                        Some(Err(failure)) => self.fail(failure, out),
                        Some(Ok(false)) | None => {}
                    }
                }
            }
        }
        // The Java client fails pending operations whenever a connection attempt fails.
        let attempt_failed = was_connecting && !self.client.is_connecting() && !self.client.is_connected();
        if let Some(command) = self.running.as_ref().filter(|_| attempt_failed && !self.has_expired) {
            self.fail(command.failure(ZkError::ConnectionLoss), out);
        }
        self.run_commands(ctx, out)
    }

    fn fail(&mut self, (text, exit): Failure, out: &mut Out) {
        out.error_line(text);
        self.running = None;
        self.exit_status = exit;
    }

    /// Runs commands until one has to wait. Returns the exit status if there's nothing left to do.
    fn run_commands(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        while !self.awaits_reply && !self.is_quitting {
            match &self.running {
                Some(command) if self.has_expired => self.fail(command.failure(ZkError::SessionExpired), out),
                Some(_) if !self.client.is_connected() => break,
                Some(command) => {
                    self.client.send(command.next_op(), ctx);
                    self.awaits_reply = true;
                }
                None => match self.lines.pop_front().as_deref() {
                    None => return (!self.is_stdin_open).then(|| self.exit(ctx, out)),
                    Some([]) => {}
                    Some([name, ..]) if name == "quit" => {
                        self.client.close(ctx);
                        self.is_quitting = true;
                    }
                    Some([name, words @ ..]) => match Command::parse(name, words) {
                        Ok(command) => self.running = Some(command),
                        Err(failure) => self.fail(failure, out),
                    },
                },
            }
        }
        None
    }

    fn exit(&self, ctx: &Ctx<'_>, out: &mut Out) -> i32 {
        if self.exit_status != 0 {
            let text = format_args!("{EXITING} {}", self.exit_status);
            out.log(ctx.wall_clock_ms(), "ERROR", text, "org.apache.zookeeper.util.ServiceUtils");
        }
        self.exit_status
    }
}
