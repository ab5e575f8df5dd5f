//! Explains why one host heard nothing from another: a process is down or paused, or a link is cut or slow.

use super::explainer::{Explainer, PastEvent, PastEventKind};
use crate::base::{EventId, HostId};
use crate::machine::Fact;
use crate::machine::reasons::Halt;
use crate::narrate::reasons;
use crate::script::{Fault, LocatedNode, Statement};
use crate::sim::Command;
use terrarium_model::inspector::{Cause, CauseKind};

impl Explainer<'_> {
    /// Explains what blocked one host's messages to another at an event, if anything did.
    pub(super) fn explain_silence(&self, from: HostId, to: HostId, id: EventId) -> Vec<Cause> {
        let stopped = self.explain_not_running(from, id);
        match stopped.is_empty() {
            true => self.impairing_command(from, to, id).into_iter().collect(),
            false => stopped,
        }
    }

    /// Explains why a host's process wasn't running at an event. Returns nothing if it was.
    pub(super) fn explain_not_running(&self, host: HostId, id: EventId) -> Vec<Cause> {
        for event in self.before(id) {
            match &event.kind {
                PastEventKind::Started if event.host == Some(host) => return Vec::new(),
                PastEventKind::Exited if event.host == Some(host) => return self.explain_exit(event),
                PastEventKind::Command(_) => match self.fault(event) {
                    Some(Fault::Pause(node)) if self.host_of(&node, event.id) == Some(host) => {
                        return vec![self.command_cause(event)];
                    }
                    Some(Fault::Resume(node)) if self.host_of(&node, event.id) == Some(host) => return Vec::new(),
                    _ => {}
                },
                _ => {}
            }
        }
        Vec::new()
    }

    /// Returns the command, if it's still in effect, that cut or slowed the link between two hosts or slowed the first
    /// host.
    fn impairing_command(&self, from: HostId, to: HostId, id: EventId) -> Option<Cause> {
        for event in self.before(id) {
            let Some(fault) = self.fault(event) else { continue };
            let is_host = |node, host| self.host_of(node, event.id) == Some(host);
            let is_link = |a, b| is_host(a, from) && is_host(b, to) || is_host(a, to) && is_host(b, from);
            match &fault {
                Fault::Cut { from: a, to: b, .. }
                | Fault::SlowLink { from: a, to: b, .. }
                | Fault::LimitLink { from: a, to: b, .. }
                    if is_link(a, b) =>
                {
                    return Some(self.command_cause(event));
                }
                Fault::SlowDisk(node, factor) | Fault::SlowCpu(node, factor) if is_host(node, from) => {
                    return (*factor > 1).then(|| self.command_cause(event));
                }
                Fault::Heal(None) => return None,
                Fault::Heal(Some((a, b))) if is_link(a, b) => return None,
                _ => {}
            }
        }
        None
    }

    /// Returns the last command that cut or slowed one of a host's links, if it's still in effect.
    pub(super) fn last_link_fault(&self, host: HostId) -> Option<EventId> {
        for event in self.before(EventId(u64::MAX)) {
            let names_host =
                |a: &LocatedNode, b: &LocatedNode| [a, b].iter().any(|node| self.host_of(node, event.id) == Some(host));
            match self.fault(event) {
                Some(
                    Fault::Cut { from: a, to: b, .. }
                    | Fault::SlowLink { from: a, to: b, .. }
                    | Fault::LimitLink { from: a, to: b, .. },
                ) if names_host(&a, &b) => {
                    return Some(event.id);
                }
                Some(Fault::Heal(None)) => return None,
                Some(Fault::Heal(Some((a, b)))) if names_host(&a, &b) => return None,
                _ => {}
            }
        }
        None
    }

    /// Explains why a process exited.
    pub(super) fn explain_exit(&self, event: &PastEvent) -> Vec<Cause> {
        let host = event.host;
        if let Some(command) = self.causing_command(event) {
            return vec![command];
        }
        let stops_host = |fault: &Fault| match fault {
            Fault::Stop(node) => self.host_of(node, event.id) == host,
            _ => false,
        };
        for before in self.before(event.id) {
            match &before.kind {
                PastEventKind::Fact(fact) if before.host == host && matches!(**fact, Fact::FatalFault { .. }) => {
                    return self.explain_fatal_error(before);
                }
                PastEventKind::Command(_) if self.fault(before).is_some_and(|fault| stops_host(&fault)) => {
                    return vec![self.command_cause(before)];
                }
                PastEventKind::Command(_) if host.is_some_and(|host| self.closes_client(before, host)) => {
                    return vec![self.command_cause(before)];
                }
                PastEventKind::Started if before.host == host => break,
                _ => {}
            }
        }
        vec![Cause::new(event.id, event.at, CauseKind::Event, format!("{} exited on its own.", self.subject(host)))]
    }

    /// Returns whether a command closes the client on `host`.
    pub(super) fn closes_client(&self, event: &PastEvent, host: HostId) -> bool {
        let client = match self.statement(event) {
            Some(Statement::Change(Command::Close { client })) => client,
            Some(Statement::Change(Command::Restart(restart))) => restart.client().into(),
            _ => return false,
        };
        *client == *self.host_name(Some(host))
    }

    /// Explains why a process started.
    pub(super) fn explain_start(&self, event: &PastEvent) -> Vec<Cause> {
        let command = self.causing_command(event);
        let started =
            || Cause::new(event.id, event.at, CauseKind::Event, format!("{} started.", self.subject(event.host)));
        vec![command.unwrap_or_else(started)]
    }

    /// Explains what brought back a host that was down, paused, or unreachable.
    pub(super) fn explain_recovery(&self, host: HostId, id: EventId) -> Vec<Cause> {
        for event in self.before(id) {
            match &event.kind {
                PastEventKind::Started if event.host == Some(host) => return self.explain_start(event),
                PastEventKind::Command(_) => match self.fault(event) {
                    Some(Fault::Resume(node)) if self.host_of(&node, event.id) == Some(host) => {
                        return vec![self.command_cause(event)];
                    }
                    Some(Fault::Heal(None)) => return vec![self.command_cause(event)],
                    Some(Fault::Heal(Some((a, b))))
                        if [&a, &b].iter().any(|n| self.host_of(n, event.id) == Some(host)) =>
                    {
                        return vec![self.command_cause(event)];
                    }
                    _ => {}
                },
                _ => {}
            }
        }
        Vec::new()
    }

    /// Explains a fatal error.
    pub(super) fn explain_fatal_error(&self, event: &PastEvent) -> Vec<Cause> {
        let reason = match &event.kind {
            PastEventKind::Fact(fact) if let Fact::FatalFault { reason } = &**fact => &**reason,
            _ => "",
        };
        let text =
            format!("{} halted with a fatal error: {}.", self.subject(event.host), reasons::display_text(reason));
        let before = match Halt::of(reason) {
            Some(Halt::OldSession) => self.explain_early_restart(event),
            Some(Halt::LogDir) => Vec::from_iter(self.disk_fault_command(event)),
            None => Vec::new(),
        };
        before.into_iter().chain([Cause::new(event.id, event.at, CauseKind::Event, text)]).collect()
    }
}
