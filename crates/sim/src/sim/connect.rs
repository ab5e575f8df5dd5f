//! Kafka Connect in a world: the workers, and the files and tables they share.

use super::host::Node;
use super::world::World;
use super::{Applied, CommandError};
use crate::base::Files;
use crate::client::ApplicationKind;
use crate::connect::{Feed, Sql, Systems, Worker, WorkerConfig};
use crate::sim::CommandLine;
use serde::{Deserialize, Serialize};
use std::any::Any;

/// The port of the first worker's REST API.
const FIRST_PORT: u16 = 8083;

/// A command for Connect, or for the systems that its connectors read and write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConnectCommand {
    /// Starts a worker.
    Worker {
        /// Its name and `client.id`.
        name: String,
        /// The port of its REST API. `None` picks the first free port.
        port: Option<u16>,
        config: WorkerConfig,
    },
    /// Runs a statement in the database.
    Sql(Sql),
    /// Writes to a file or a table continuously.
    Feed(Feed),
}

impl Node {
    /// Lends the world's files and tables to a worker. Call this both before and after the worker's turn.
    pub(super) fn swap_systems(&mut self, systems: &mut Systems) {
        if let Self::Application(process) = self
            && let Some(worker) = (&mut **process as &mut dyn Any).downcast_mut::<Worker>()
        {
            worker.swap_systems(systems);
        }
    }
}

impl World {
    pub(super) fn apply_connect_command(
        &mut self,
        line: &CommandLine,
        command: &ConnectCommand,
    ) -> Result<Applied, CommandError> {
        let mut systems = self.systems();
        match command {
            ConnectCommand::Worker { name, port, config } => return self.start_worker(line, name, *port, config),
            ConnectCommand::Sql(sql) => systems.execute(sql).map(drop),
            ConnectCommand::Feed(feed) => systems.feed(feed, self.now()),
        }
        .map_err(CommandError)?;
        self.systems = systems;
        self.record_command(line);
        Ok(Applied::Done)
    }

    fn start_worker(
        &mut self,
        line: &CommandLine,
        name: &str,
        port: Option<u16>,
        config: &WorkerConfig,
    ) -> Result<Applied, CommandError> {
        self.check_new_process(ApplicationKind::Connect, name)?;
        let first_free_port = || (FIRST_PORT..u16::MAX).find(|port| self.check_free_port(*port).is_ok());
        let port = port.or_else(first_free_port).unwrap_or(FIRST_PORT);
        self.check_free_port(port)?;
        let bootstrap = self.bootstrap();
        let worker = Worker::new(name, port, config.clone().capped_to_brokers(bootstrap.len()), bootstrap);
        let cause = self.record_command(line);
        self.start_process(ApplicationKind::Connect, name, Box::new(worker), cause);
        Ok(Applied::Done)
    }

    /// Returns an up-to-date clone of the files and tables.
    pub fn systems(&self) -> Systems {
        let mut systems = self.systems.clone();
        systems.catch_up(self.now());
        systems
    }

    /// Returns the name and row count of each table in the database.
    pub fn tables(&self) -> Vec<(std::sync::Arc<str>, u64)> {
        self.systems.row_counts(self.now())
    }

    /// Returns the file system, for a script's shell. Only Connect workers notice writes to it.
    pub fn files(&mut self) -> &mut Files {
        let now = self.now();
        self.systems.catch_up(now);
        &mut self.systems.files
    }

    /// Returns how many of a connector's tasks are in `state` on running workers, regardless of what the REST API
    /// reports.
    pub fn connector_tasks(&self, connector: &str, state: &str) -> usize {
        let running = self.processes::<Worker>().filter(|(host, _)| self.is_running(*host));
        running.map(|(_, worker)| worker.tasks_in(connector, state)).sum()
    }

    /// Returns how many records a connector has copied, and how many of those were duplicates.
    pub fn copied(&self, connector: &str) -> (u64, u64) {
        self.guarantee_state().copied(connector)
    }
}
