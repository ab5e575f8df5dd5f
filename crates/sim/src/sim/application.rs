//! The processes of applications: instances of Kafka Streams, workers of Connect, MirrorMakers.

use super::CommandError;
use super::host::{Host, Node};
use super::world::World;
use crate::base::{EventId, HostId};
use crate::client::{ApplicationKind, ApplicationProcess, ProcessReport};
use crate::machine::{Ctx, Input};
use std::any::Any;

/// The application's process that a host's name tells of: its kind, and its own name.
pub fn process_of(host: &str) -> Option<(ApplicationKind, &str)> {
    let (word, name) = host.split_once(' ')?;
    Some((ApplicationKind::of_process_word(word)?, name))
}

impl World {
    /// All processes of one type, running or not, in the order in which they came.
    pub fn processes<P: ApplicationProcess>(&self) -> impl Iterator<Item = (HostId, &P)> {
        self.hosts().filter_map(|(id, host)| match &host.node {
            Node::Application(process) => Some((id, (&**process as &dyn Any).downcast_ref()?)),
            _ => None,
        })
    }

    /// What the application's process on a host says of itself. One that is down has no tasks.
    pub fn process_report(&self, host: HostId) -> Option<ProcessReport> {
        let Node::Application(process) = &self.host(host).node else { return None };
        let report = process.report();
        Some(match self.is_running(host) {
            true => report,
            false => ProcessReport { state: "down".into(), details: Vec::new(), tasks: Vec::new(), ..report },
        })
    }

    /// Whether a new process can have a name.
    ///
    /// # Errors
    /// Another has it.
    pub fn check_new_process(&self, kind: ApplicationKind, name: &str) -> Result<(), CommandError> {
        let host = format!("{} {name}", kind.process_word());
        match self.host_named(&host) {
            Some(_) => Err(CommandError(format!("{host} exists already; `restart {host}` starts it again"))),
            None => Ok(()),
        }
    }

    /// Starts a process on a host of its own.
    pub fn start_process(
        &mut self,
        kind: ApplicationKind,
        name: &str,
        process: Box<dyn ApplicationProcess>,
        cause: EventId,
    ) -> HostId {
        let name = format!("{} {name}", kind.process_word());
        let host = Host::new(name, Node::Application(process), self.seed(), self.now());
        let host = self.add_host_because(host, Some(cause));
        self.with_host(host, Some(cause), |host, ctx| host.handle(Input::Started, ctx));
        host
    }

    /// Acts on the process of a host, if it has this type.
    pub fn with_process<P: ApplicationProcess>(
        &mut self,
        host: HostId,
        cause: EventId,
        act: impl FnOnce(&mut P, &mut Ctx<'_>),
    ) {
        self.with_host(host, Some(cause), |host, ctx| {
            if let Node::Application(process) = &mut host.node
                && let Some(process) = (&mut **process as &mut dyn Any).downcast_mut()
            {
                act(process, ctx);
            }
        });
    }
}
