//! Deploys programs and runs their turns.

use super::{Act, Program, Reply, Transcript};
use crate::base::{Endpoint, EventId, HostId};
use crate::machine::Input;
use crate::server::End;
use crate::sim::host::{Host, Node};
use crate::sim::{Applied, CommandError, CommandLine, Fault, World};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The maximum number of running instances across all programs. Each has its own JavaScript engine in the page.
pub const MAX_INSTANCES: usize = 8;

/// A program to deploy. Any running instances are replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Deployment {
    /// The name of the program and of its first instance. The second instance is `NAME-2`.
    pub name: String,
    /// JavaScript or TypeScript.
    pub source: Arc<str>,
    /// The number of instances to run.
    pub instances: usize,
    /// Whether running instances get SIGKILL instead of SIGTERM.
    pub kills: bool,
}

impl Deployment {
    fn instance_names(&self) -> Vec<String> {
        (1..=self.instances).map(|n| if n == 1 { self.name.clone() } else { format!("{}-{n}", self.name) }).collect()
    }
}

impl World {
    /// Returns every program instance, running or not, in the order they were added.
    pub fn programs(&self) -> impl Iterator<Item = (HostId, &Program)> {
        self.hosts().filter_map(|(id, _)| Some((id, self.program(id)?)))
    }

    /// Returns the program on a host, if any.
    pub fn program(&self, host: HostId) -> Option<&Program> {
        match &self.host(host).node {
            Node::Program(program) => Some(program),
            _ => None,
        }
    }

    /// Returns the first program that is due for a turn: its index in [`World::programs`], and its transcript including
    /// that turn.
    pub fn due_program(&self) -> Option<(u32, Transcript)> {
        let is_due = |id: HostId, program: &Program| program.is_due() && self.is_running(id) && !self.is_paused(id);
        let ((id, program), index) = self.programs().zip(0..).find(|((id, program), _)| is_due(*id, program))?;
        let start_ms = self.spec().start_ms + self.host(id).skew_us / 1_000;
        Some((index, program.process.next_turn(self.now(), start_ms)))
    }

    /// Applies the result of a program's turn. With no reply, the program couldn't run and is paused.
    ///
    /// # Errors
    /// Fails if the program isn't running.
    pub fn program_turn(&mut self, index: u32, reply: Option<Reply>) -> Result<(), CommandError> {
        let id = self.programs().nth(index as usize).map(|(id, _)| id);
        let id = id.filter(|id| self.is_running(*id) && !self.is_paused(*id));
        let id = id.ok_or_else(|| CommandError("the program is not running".into()))?;
        match reply {
            Some(reply) => self.apply_reply(id, reply),
            None => {
                self.apply_fault_command(
                    &CommandLine::generated(format!("pause {}", self.host_name(id))),
                    &Fault::Pause(id),
                )?;
            }
        }
        self.drop_stale_alarms();
        Ok(())
    }

    fn apply_reply(&mut self, id: HostId, mut reply: Reply) {
        for act in &mut reply.acts {
            if let Act::Connect { host, port, http: false, .. } = act
                && let Some(broker) = self.resolve_broker_alias(host, *port)
            {
                *host = broker.host.to_string();
                *port = broker.port;
            }
        }
        self.with_host(id, None, |host, ctx| {
            if let Node::Program(program) = &mut host.node {
                program.take_turn(reply, ctx);
                host.has_crashed = program.has_failed();
            }
        });
    }

    /// Resolves the broker names that tutorials use, such as `kafka:9092`, `kafka2:9092`, or `127.0.0.1:9092`. If all
    /// brokers are on `localhost`, any name works: it reaches the broker whose ID it ends with, or else the broker on
    /// that port.
    fn resolve_broker_alias(&self, host: &str, port: u16) -> Option<Endpoint> {
        let brokers: Vec<(i32, &Endpoint)> =
            self.brokers().filter_map(|(_, server)| Some((server.id(), server.broker_listener()?))).collect();
        if brokers.iter().any(|(_, listener)| &*listener.host != "localhost") {
            return None;
        }
        let by_port = brokers.iter().find(|(_, listener)| listener.port == port)?;
        let id = host.trim_start_matches(|c: char| c.is_ascii_alphabetic() || matches!(c, '-' | '_')).parse().ok();
        Some(brokers.iter().find(|(broker_id, _)| Some(*broker_id) == id).unwrap_or(by_port).1.clone())
    }

    pub(in crate::sim) fn deploy(
        &mut self,
        line: &CommandLine,
        deployment: &Deployment,
    ) -> Result<Applied, CommandError> {
        let mut names = deployment.instance_names();
        self.check_deployment(deployment, &names)?;
        let cause = self.record_command(line);
        let existing = self.programs().filter(|(_, program)| program.program_name() == deployment.name);
        for (id, name) in existing.map(|(id, program)| (id, program.name.clone())).collect::<Vec<_>>() {
            let is_kept = names.iter().position(|wanted| **wanted == *name).map(|at| names.remove(at)).is_some();
            self.replace_instance(id, deployment, is_kept, cause);
        }
        for name in names {
            let node = Node::Program(Box::new(Program::new(&name, &deployment.name, deployment.source.clone())));
            let host = Host::new(format!("program {name}"), node, self.seed(), self.now());
            let id = self.add_host_with_cause(host, Some(cause));
            self.with_host(id, Some(cause), |host, ctx| host.handle(Input::Started, ctx));
        }
        Ok(Applied::Done)
    }

    fn check_deployment(&self, deployment: &Deployment, names: &[String]) -> Result<(), CommandError> {
        let others = || self.programs().filter(|(_, program)| program.program_name() != deployment.name);
        for name in names {
            let is_program = others().any(|(_, program)| program.name() == name);
            if is_program || self.producer(name).is_some() || self.consumer(name).is_some() {
                return Err(CommandError(format!("client {name} already exists")));
            }
        }
        match others().filter(|(id, _)| self.is_running(*id)).count() + names.len() {
            ..=MAX_INSTANCES => Ok(()),
            _ => Err(CommandError(format!("cannot run more than {MAX_INSTANCES} program instances at a time"))),
        }
    }

    /// Stops an instance's process. If `is_kept` is set, it restarts with the new source.
    fn replace_instance(&mut self, id: HostId, deployment: &Deployment, is_kept: bool, cause: EventId) {
        if let Node::Program(program) = &mut self.host_mut(id).node {
            program.source = deployment.source.clone();
        }
        // A frozen process can't handle SIGTERM.
        if self.is_running(id) && (deployment.kills || self.is_paused(id)) {
            self.kill_process(id, End::Crash, cause);
        }
        if self.is_running(id) {
            self.host_mut(id).restarts_on_exit = is_kept;
            self.stop_process(id, cause);
        } else if is_kept {
            self.start_stopped_process(id, cause);
        }
    }
}
