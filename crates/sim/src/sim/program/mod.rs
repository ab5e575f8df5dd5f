//! Runs a user's JavaScript program as a process on its own host.
//!
//! The world doesn't run JavaScript itself. This machine acts as the program's kernel: it owns the sockets, the timer,
//! and the console, and it queues events. When the program is *due*, a caller with a [`Runtime`] runs one turn and
//! passes the [`Reply`] to the world. Like a typed command, a reply is an input that the session records, so replays
//! don't need a runtime.
//!
//! The machine also keeps a [`Transcript`] of all the program's inputs. It's part of every snapshot, so a runtime can
//! always bring the JavaScript state to the world's current time and branch.

mod clients;
mod commands;
mod sockets;
mod turn;

pub use clients::{Clients, ProgramConsumer, ProgramProducer};
pub use commands::{Deployment, MAX_INSTANCES};
pub use turn::{Act, Event, Reply, Runtime, Transcript, Turn};

use crate::base::{Endpoint, SimDuration, SimTime, Vector, earlier};
use crate::machine::{Ctx, Input};
use sockets::Sockets;
use std::collections::VecDeque;
use std::sync::Arc;

/// How long a process has to exit after SIGTERM: Kubernetes' default `terminationGracePeriodSeconds`.
const TERMINATION_GRACE_PERIOD: SimDuration = SimDuration::from_secs(30);
/// The maximum length of one [`Act::Busy`], even if a save asks for more.
const MAX_BUSY_TIME: SimDuration = SimDuration::from_secs(86_400);
/// How many lines a console keeps.
const MAX_CONSOLE_LINES: usize = 200;
/// The exit codes that a shell reports for a process killed by a signal.
const SIGKILL_EXIT_CODE: u8 = 137;
const SIGTERM_EXIT_CODE: u8 = 143;

/// One instance of a program.
#[derive(Clone, Debug)]
pub struct Program {
    name: Arc<str>,
    /// The name of the program that this is an instance of.
    program_name: Arc<str>,
    /// The source that its next process will run.
    source: Arc<str>,
    process: Process,
    console: Vector<ConsoleLine>,
    lines_printed: u64,
}

/// State that is discarded when the process exits.
#[derive(Clone, Debug)]
struct Process {
    transcript: Transcript,
    /// Events to deliver in the next turn.
    events: Vec<Event>,
    timer: Option<SimTime>,
    is_timer_due: bool,
    /// Actions to perform when it finishes computing, at `busy_until`.
    actions: VecDeque<Act>,
    busy_until: Option<SimTime>,
    /// When SIGKILL will follow SIGTERM.
    kill_at: Option<SimTime>,
    sockets: Sockets,
    clients: Clients,
    exit_code: Option<u8>,
}

/// A line in a program's console.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsoleLine {
    pub at: SimTime,
    pub stream: Stream,
    pub text: Arc<str>,
}

/// The source of a console line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    /// The program's standard output.
    Out,
    /// The program's standard error.
    Error,
    /// The host, which reports starts, signals, and exits.
    System,
}

impl Process {
    fn new(source: Arc<str>) -> Self {
        Self {
            transcript: Transcript::new(source),
            events: Vec::new(),
            timer: None,
            is_timer_due: false,
            actions: VecDeque::new(),
            busy_until: None,
            kill_at: None,
            sockets: Sockets::default(),
            clients: Clients::default(),
            exit_code: None,
        }
    }

    fn next_turn(&self, at: SimTime, start_ms: i64) -> Transcript {
        let mut transcript = self.transcript.clone();
        transcript.push(&Turn { at, start_ms, events: self.events.clone() });
        transcript
    }
}

impl Program {
    fn new(name: &str, program_name: &str, source: Arc<str>) -> Self {
        let process = Process::new(source.clone());
        Self {
            name: name.into(),
            program_name: program_name.into(),
            source,
            process,
            console: Vector::new(),
            lines_printed: 0,
        }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the name of the program that this is an instance of.
    pub fn program_name(&self) -> &str {
        &self.program_name
    }

    /// Returns the most recently deployed source. A process that is shutting down may still be running an older
    /// version.
    pub fn source(&self) -> &Arc<str> {
        &self.source
    }

    /// Returns the clients of the latest process.
    pub fn clients(&self) -> &Clients {
        &self.process.clients
    }

    /// Returns the number of console lines that were dropped, and the lines that remain.
    pub fn console(&self) -> (u64, &Vector<ConsoleLine>) {
        (self.lines_printed - self.console.len() as u64, &self.console)
    }

    /// Returns `true` if the process has received SIGTERM but hasn't exited yet.
    pub fn is_stopping(&self) -> bool {
        self.process.kill_at.is_some() && self.process.exit_code.is_none()
    }

    /// Returns the exit code, once the process has exited.
    pub fn exit_code(&self) -> Option<u8> {
        self.process.exit_code
    }

    /// Returns `true` if the process exited for any reason other than success or SIGTERM.
    pub(super) fn has_failed(&self) -> bool {
        !matches!(self.process.exit_code, None | Some(0 | SIGTERM_EXIT_CODE))
    }

    fn is_due(&self) -> bool {
        let Process { events, is_timer_due, busy_until, exit_code, .. } = &self.process;
        exit_code.is_none() && busy_until.is_none() && (*is_timer_due || !events.is_empty())
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        earlier(self.process.busy_until.or(self.process.timer), self.process.kill_at)
    }

    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        match input {
            Input::Started => {
                self.process = Process::new(self.source.clone());
                let seed = ctx.rng().below(1 << 32) as u32;
                self.process.events.push(Event::Start { name: self.program_name.to_string(), seed });
                self.print(ctx.now(), Stream::System, "started");
            }
            Input::Woken => self.wake(ctx),
            _ => {
                let Process { sockets, clients, events, .. } = &mut self.process;
                events.extend(sockets.handle_input(input, clients));
            }
        }
    }

    fn wake(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        if self.process.kill_at.is_some_and(|at| at <= now) {
            self.on_killed(now, "SIGKILL: still running 30 s after SIGTERM");
            return ctx.exit();
        }
        if self.process.busy_until.take_if(|until| *until <= now).is_some() {
            self.perform_actions(ctx);
        }
        self.process.is_timer_due |= self.process.timer.take_if(|at| *at <= now).is_some();
    }

    /// Sends SIGTERM.
    pub(super) fn terminate(&mut self, now: SimTime) {
        self.process.events.push(Event::Terminate);
        self.process.kill_at.get_or_insert(now + TERMINATION_GRACE_PERIOD);
        self.print(now, Stream::System, "SIGTERM");
    }

    /// Records that the process was killed.
    pub(super) fn on_killed(&mut self, now: SimTime, reason: &str) {
        self.process.exit_code = Some(SIGKILL_EXIT_CODE);
        self.print(now, Stream::System, reason);
    }

    fn take_turn(&mut self, reply: Reply, ctx: &mut Ctx<'_>) {
        let process = &mut self.process;
        process.transcript = process.next_turn(ctx.now(), ctx.start_ms());
        process.events.clear();
        process.timer = reply.wake;
        process.is_timer_due = false;
        process.actions.extend(reply.acts);
        self.perform_actions(ctx);
    }

    /// Performs the queued actions until the program starts computing or exits.
    fn perform_actions(&mut self, ctx: &mut Ctx<'_>) {
        while let Some(action) = self.process.actions.pop_front() {
            let Process { sockets, clients, events, .. } = &mut self.process;
            match action {
                Act::Connect { socket, host, port, http } => {
                    sockets.connect(socket, Endpoint { host: host.into(), port }, http, ctx);
                }
                Act::Write(socket, bytes) => events.extend(sockets.write(socket, &bytes, clients, ctx)),
                Act::Close(socket) => {
                    clients.on_closed(socket);
                    sockets.close(socket, ctx);
                }
                Act::Print { text, is_error } => {
                    self.print(ctx.now(), if is_error { Stream::Error } else { Stream::Out }, &text);
                }
                Act::Producer(line) => {
                    clients.producer.get_or_insert(ProgramProducer { line, acks: -1, ..ProgramProducer::default() });
                }
                Act::Consumer { line, group, heartbeat } => {
                    let consumer = ProgramConsumer { line, group: group.into(), heartbeat, ..Default::default() };
                    clients.consumer.get_or_insert(consumer);
                }
                Act::Busy(duration) => {
                    self.process.busy_until = Some(ctx.after(duration.min(MAX_BUSY_TIME)));
                    return;
                }
                Act::Exit(code) => {
                    self.process.exit_code = Some(code);
                    self.print(ctx.now(), Stream::System, &format!("exited with code {code}"));
                    return ctx.exit();
                }
            }
        }
    }

    fn print(&mut self, at: SimTime, stream: Stream, text: &str) {
        if self.console.len() == MAX_CONSOLE_LINES {
            self.console.pop_front();
        }
        self.console.push_back(ConsoleLine { at, stream, text: text.into() });
        self.lines_printed += 1;
    }
}
