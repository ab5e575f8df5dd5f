//! Application processes: Kafka Streams instances, Connect workers, and MirrorMakers.

use super::CommandError;
use super::host::{Host, Node};
use super::world::World;
use crate::base::{EventId, HostId};
use crate::client::{ApplicationKind, ApplicationProcess, ProcessReport};
use crate::connect::Worker;
use crate::machine::{Ctx, Input};
use std::any::Any;

/// Parses a host name into an application kind and a process name.
pub fn process_of(host: &str) -> Option<(ApplicationKind, &str)> {
    let (word, name) = host.split_once(' ')?;
    Some((ApplicationKind::of_process_word(word)?, name))
}

impl World {
    /// Returns all processes of type `P`, running or not, in the order they were added.
    pub fn processes<P: ApplicationProcess>(&self) -> impl Iterator<Item = (HostId, &P)> {
        self.hosts().filter_map(|(id, host)| match &host.node {
            Node::Application(process) => Some((id, (&**process as &dyn Any).downcast_ref()?)),
            _ => None,
        })
    }

    /// Returns the status of the application process on a host. A process that is down has no tasks.
    pub fn process_report(&self, host: HostId) -> Option<ProcessReport> {
        let Node::Application(process) = &self.host(host).node else { return None };
        let report = process.report();
        Some(match self.is_running(host) {
            true => report,
            false => ProcessReport { state: "down".into(), details: Vec::new(), tasks: Vec::new(), ..report },
        })
    }

    /// Returns the hosts of the registry and of all application processes, running or not.
    pub fn application_hosts(&self) -> impl Iterator<Item = HostId> {
        self.hosts().filter(|(_, host)| matches!(host.node, Node::Application(_) | Node::Registry(_))).map(|it| it.0)
    }

    /// Returns why the application process on a host, or one of its tasks, failed.
    pub fn process_error(&self, host: HostId) -> Option<&str> {
        match &self.host(host).node {
            Node::Application(process) => process.last_error(),
            Node::Registry(registry) => registry.last_error(),
            _ => None,
        }
    }

    /// Returns why an instance, a worker, a mirror, a connector, a task, or the registry failed. The outer `None` means
    /// that the name is unknown.
    pub fn application_error(&self, name: &str) -> Option<Option<&str>> {
        let is_named = |host: &HostId| self.host_name(*host).rsplit(' ').next() == Some(name);
        if let Some(host) = self.application_hosts().find(is_named) {
            return Some(self.process_error(host));
        }
        let workers = || self.processes::<Worker>();
        let running = workers().filter(|(host, _)| self.is_running(*host));
        let error = running.filter_map(|(_, worker)| worker.job_error(name)).reduce(Option::or);
        error.or_else(|| workers().any(|(_, worker)| worker.has_connector(name)).then_some(None))
    }

    /// Checks that a name is available for a new process.
    ///
    /// # Errors
    /// Fails if the name is taken.
    pub fn check_new_process(&self, kind: ApplicationKind, name: &str) -> Result<(), CommandError> {
        let host = format!("{} {name}", kind.process_word());
        match self.host_named(&host) {
            Some(_) => Err(CommandError(format!("{host} already exists: use `restart {host}` to restart it"))),
            None => Ok(()),
        }
    }

    /// Starts a process on a new host.
    pub fn start_process(
        &mut self,
        kind: ApplicationKind,
        name: &str,
        process: Box<dyn ApplicationProcess>,
        cause: EventId,
    ) -> HostId {
        let name = format!("{} {name}", kind.process_word());
        let host = Host::new(name, Node::Application(process), self.seed(), self.now());
        let host = self.add_host_with_cause(host, Some(cause));
        self.with_host(host, Some(cause), |host, ctx| host.handle(Input::Started, ctx));
        host
    }

    /// Calls `action` on a host's process, if it has type `P`.
    pub fn with_process<P: ApplicationProcess>(
        &mut self,
        host: HostId,
        cause: EventId,
        action: impl FnOnce(&mut P, &mut Ctx<'_>),
    ) {
        self.with_host(host, Some(cause), |host, ctx| {
            if let Node::Application(process) = &mut host.node
                && let Some(process) = (&mut **process as &mut dyn Any).downcast_mut()
            {
                action(process, ctx);
            }
        });
    }
}
