//! Runs commands from the control port, the live view, and the caller, and routes each response back.

use super::waiting::Deferred;
use super::{Driver, MAX_FRAMES_PER_ITERATION};
use crate::System;
use crate::backlog::Backlog;
use crate::clock::Clock;
use crate::control::{ControlConnection, ControlInput};
use crate::requests::{self, Request};
use crate::response::{Answer, Refusal, answer_line, build_response, value_line};
use crate::script::{
    CommandResult, Error, Expression, Origin, Output, ReadOffsets, Reply, Statement, TypedLine, expression_note,
};
use crate::session::SessionExt;
use crate::setup::{NO_PORT_ERROR, adds_broker};
use terrarium_watch::queries::vocabulary;

/// The prefix that streams a command's output while it runs.
pub(super) const STREAM_PREFIX: &str = "stream ";

/// Follows the script language's own help.
const HELP: &str = "
The gateway also has these commands:
  wait until lag(billing) = 0 within 30s   waits in real time, while your clients keep running
  quit                                     stops the gateway
";

/// A running tool whose caller is waiting for the response.
pub(super) struct PendingTool {
    origin: Origin,
    reply_to: ReplyTarget,
    /// How much output has been sent so far, if it is being streamed.
    streamed: Option<ReadOffsets>,
}

/// The recipient of a command's response.
pub(super) enum ReplyTarget {
    Control(usize),
    Live,
    Caller(Box<dyn FnOnce(Result<Answer, Refusal>) + Send>),
}

impl<S: System> Driver<S> {
    /// Adds a connection to the control port.
    pub fn accept_control(&mut self, token: usize, stream: S::Stream) {
        self.controls.insert(token, ControlConnection::new(stream));
        self.enqueue(token);
    }

    /// Runs a command, and passes its response to `reply`. For a tool, that happens in a later iteration.
    pub fn command(&mut self, text: &str, reply: impl FnOnce(Result<Answer, Refusal>) + Send + 'static) {
        self.run_command(text, ReplyTarget::Caller(Box::new(reply)));
    }

    /// Runs a command from the live view. The response appears in a later update.
    pub fn live_command(&mut self, text: &str) {
        if let Some(live) = &mut self.live {
            live.echo(self.session.world().now(), text);
        }
        self.run_command(&format!("{STREAM_PREFIX}{text}"), ReplyTarget::Live);
    }

    /// Forwards the results of commands that finished since the last call.
    pub(super) fn forward_results(&mut self) {
        while let Some(output) = self.session.outputs().get(self.handled_outputs).cloned() {
            self.handled_outputs += 1;
            let index = self.tools.iter().position(|tool| tool.origin == output.origin);
            if let Some(PendingTool { reply_to, streamed, .. }) = index.map(|at| self.tools.remove(at)) {
                let mut answer = build_response(output.time, Some(&output.said));
                if let (Ok(answer), Some((out, err))) = (&mut answer, streamed) {
                    answer.out = answer.out.take().map(|text| text[out..].to_owned());
                    answer.err = answer.err.take().map(|text| text[err..].to_owned()).filter(|text| !text.is_empty());
                }
                self.reply(reply_to, answer);
            }
            if let Some(watcher) = &mut self.watcher {
                let at = match output.origin {
                    Origin::Typed(_) => output.at,
                    Origin::Script | Origin::At => self.script.original_position(output.at),
                };
                watcher.output(&Output { at, ..output });
            }
        }
    }

    /// Forwards new tool output to the clients that are streaming it.
    pub(super) fn stream_tool_output(&mut self) {
        for tool in &mut self.tools {
            let (Some(streamed), ReplyTarget::Control(_) | ReplyTarget::Live) = (&mut tool.streamed, &tool.reply_to)
            else {
                continue;
            };
            let Some((out, err)) = self.session.printed_since(tool.origin, *streamed) else { continue };
            if out.is_empty() && err.is_empty() {
                continue;
            }
            *streamed = (streamed.0 + out.len(), streamed.1 + err.len());
            match (&tool.reply_to, &mut self.live) {
                (ReplyTarget::Control(token), _) if let Some(control) = self.controls.get_mut(token) => {
                    control.queue_output(&out, &err);
                    // Whatever the socket doesn't accept now is written later.
                    let _ = control.flush();
                }
                (ReplyTarget::Live, Some(live)) => {
                    let time = self.session.world().now();
                    live.print(time, &Ok(Answer { time, out: Some(out), err: Some(err), ..Answer::default() }));
                }
                _ => {}
            }
        }
    }

    pub(super) fn serve_control(&mut self, token: usize) {
        for _ in 0..MAX_FRAMES_PER_ITERATION {
            let Some(control) = self.controls.get_mut(&token) else { return };
            if control.flush().is_err() {
                return self.close_control(token);
            }
            if (control.is_awaiting_response && !control.is_streaming) || !control.is_flushed() || self.stopping {
                return;
            }
            match control.next_command(&mut self.scratch) {
                ControlInput::Command(text) if control.is_streaming && is_input(&text) => {
                    self.send_tool_input(&text, token)
                }
                // A streaming client must wait for the response before it sends another command.
                ControlInput::Command(_) if control.is_awaiting_response => {
                    let message =
                        "a command is still running: only `input` and `interrupt` are allowed until it finishes";
                    control.queue_response(&Err(Refusal::new(message)));
                    control.is_awaiting_response = true;
                }
                ControlInput::Command(text) if text.starts_with('{') => {
                    control.is_awaiting_response = true;
                    self.handle_request(&text, token);
                }
                ControlInput::Command(text) => {
                    control.is_awaiting_response = true;
                    control.is_streaming |= text.starts_with(STREAM_PREFIX);
                    self.run_command(&text, ReplyTarget::Control(token));
                }
                ControlInput::Rejected(refusal) => control.queue_response(&Err(refusal)),
                ControlInput::Incomplete => return,
                ControlInput::Closed | ControlInput::Http => return self.close_control(token),
                ControlInput::TooLong => {
                    control.queue_response(&Err(Refusal::new(
                        "the command is too long: it exceeds the maximum script size",
                    )));
                    let _ = control.flush();
                    return self.close_control(token);
                }
            }
        }
        self.enqueue(token);
    }

    /// Handles a request from a control connection. During a skip, most requests wait until it's over.
    pub(super) fn handle_request(&mut self, text: &str, token: usize) {
        let request = Request::parse(text);
        match &request {
            Ok(Request::Cancel {}) => self.cancel_skips(),
            // The packages send these when a test ends, so they can't wait.
            Ok(Request::Save {} | Request::Unfired {}) => {}
            _ if self.skip.is_some() => return self.deferred.push_back(Deferred::Request(text.into(), token)),
            Ok(Request::Produce { .. }) => self.read_ahead(),
            _ => {}
        }
        let mut backlog = Backlog::new(self.peers.values_mut());
        let result =
            request.and_then(|it| requests::handle(&mut self.session, it, &mut |session| backlog.forward(session)));
        for bytes in backlog.forwarded {
            self.count_recorded(bytes);
        }
        let line = match result {
            Ok(value) => value_line(self.session.world().now(), value),
            Err(message) => answer_line(&Err(Refusal::new(message))),
        };
        self.after_command();
        self.enqueue(token);
        if let Some(control) = self.controls.get_mut(&token) {
            control.queue_response_line(&line);
        }
    }

    /// Forwards `input` or `interrupt` to the connection's running tool.
    fn send_tool_input(&mut self, text: &str, token: usize) {
        let is_own_tool = |tool: &&PendingTool| {
            tool.streamed.is_some() && matches!(tool.reply_to, ReplyTarget::Control(asker) if asker == token)
        };
        let Some(origin) = self.tools.iter().find(is_own_tool).map(|tool| tool.origin) else { return };
        // Another client may have started a tool in the meantime.
        if let Some(foreground) = self.session.background_tool_name(origin).map(|name| format!("fg {name}")) {
            let _ = self.session.command(&foreground);
        }
        // Ignore the error if the tool has just exited.
        let _ = self.session.command(text);
        self.run_due_events();
    }

    fn close_control(&mut self, token: usize) {
        // Stop the connection's tool, because nothing will read its output.
        self.send_tool_input("interrupt", token);
        self.controls.remove(&token);
    }

    /// Runs a command, and replies unless it has to wait.
    pub(super) fn run_command(&mut self, command: &str, reply_to: ReplyTarget) {
        let (text, streamed) =
            command.strip_prefix(STREAM_PREFIX).map_or((command, None), |text| (text, Some(ReadOffsets::default())));
        let now = self.session.world().now();
        self.stopping |= text.trim() == "quit";
        if matches!(text.trim_start().chars().next(), None | Some('#')) || text.trim() == "quit" {
            return self.reply(reply_to, build_response(now, None));
        }
        if self.skip.is_some() {
            if text.trim() != "interrupt" {
                return self.deferred.push_back(Deferred::Command(command.into(), reply_to));
            }
            self.cancel_skips();
            return self.reply(reply_to, build_response(now, None));
        }
        if text.split_whitespace().next() == Some("wait") {
            return self.start_wait(text, reply_to);
        }
        let typed = match TypedLine::parse(text) {
            Ok(TypedLine { line, .. }) if adds_broker(&line.kind) => {
                return self.reply(reply_to, Err(Error::new(line.at, NO_PORT_ERROR).into()));
            }
            Ok(typed) => typed,
            Err(_) if let Some(help) = help(text) => {
                return self.reply(reply_to, build_response(now, Some(&CommandResult::Status(help))));
            }
            Err(error) => return self.reply(reply_to, Err(error.into())),
        };
        let expression = match typed.statement().clone() {
            Statement::Run(span) => return self.start_skip(span, None, reply_to),
            Statement::RunUntil { predicate, within } => return self.start_skip(within, Some(predicate), reply_to),
            Statement::Show(expression) | Statement::Expect(expression) => Some(expression),
            _ => None,
        };
        let service_count = self.session.world().http_servers().count();
        let reply = self.session.run_typed(&typed);
        if let Some(service) = self.services().get(service_count) {
            let name = &service.name;
            self.notify(&format!("The {name} has no real port. To give it one, start it in the gateway's script."));
        }
        match reply {
            Ok(Reply::Waits(origin)) => self.tools.push(PendingTool { origin, reply_to, streamed }),
            Ok(Reply::Done) => self.reply(reply_to, build_response(now, None)),
            Ok(Reply::Said(result)) => self.reply(reply_to, self.response(&result, expression.as_ref())),
            Err(error) => self.reply(reply_to, Err(error.into())),
        }
        self.after_command();
    }

    /// Returns the response for a result, with a note about anything that its expression couldn't count.
    pub(super) fn response(&self, result: &CommandResult, expression: Option<&Expression>) -> Result<Answer, Refusal> {
        let world = self.session.world();
        let response = build_response(world.now(), Some(result));
        let Some(note) = expression.and_then(|it| expression_note(it, world)) else { return response };
        match response {
            Ok(answer) => Ok(Answer { err: Some(note + "\n"), ..answer }),
            Err(error) => Err(Refusal { message: format!("{}\n{note}", error.message), ..error }),
        }
    }

    pub(super) fn after_command(&mut self) {
        let (now, wall) = (self.session.world().now(), self.system.elapsed());
        if now > self.clock.now(wall) {
            // The command skipped ahead in time.
            self.clock = Clock::start(now, wall);
        }
        self.run_due_events();
        // Any command may have made a broker ready to read.
        for token in std::mem::take(&mut self.waiting) {
            self.enqueue(token);
        }
    }

    pub(super) fn reply(&mut self, reply_to: ReplyTarget, answer: Result<Answer, Refusal>) {
        match reply_to {
            ReplyTarget::Control(token) => {
                if let Some(control) = self.controls.get_mut(&token) {
                    control.queue_response(&answer);
                    // Flush now, because the gateway may be about to stop.
                    let _ = control.flush();
                    self.enqueue(token);
                }
            }
            ReplyTarget::Live => {
                if let Some(live) = &mut self.live {
                    live.print(self.session.world().now(), &answer);
                }
            }
            ReplyTarget::Caller(reply) => reply(answer),
        }
    }
}

/// Returns whether a line is input for a running tool.
fn is_input(text: &str) -> bool {
    matches!(text.split_whitespace().next(), Some("input" | "interrupt"))
}

/// Returns the help that a line asks for, if any.
fn help(text: &str) -> Option<String> {
    match text.split_whitespace().collect::<Vec<_>>()[..] {
        ["help"] | ["help", "commands"] => Some(vocabulary().help_for(text)? + HELP),
        ["help", "wait" | "quit", ..] => Some(HELP.trim_start().into()),
        _ => vocabulary().help_for(text),
    }
}
