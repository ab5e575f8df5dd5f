//! Starts and updates Kafka Streams applications, and inspects their state stores.

use super::host::Node;
use super::world::World;
use super::{Applied, CommandError};
use crate::base::{EventId, HostId, Sort, SortedMap, TopicPartition};
use crate::client::ApplicationKind;
use crate::sim::CommandLine;
use crate::storage::{DiskFault, Log};
use crate::streams::{self, Instance, InstanceState, Store, StreamsConfig, TaskState};
use crate::wire::control;
use crate::wire::records::{self, Record};
use serde::{Deserialize, Serialize};
use std::any::Any;
use std::sync::Arc;

/// A `streams` command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StreamsCommand {
    /// Starts a new application with this many instances.
    Start(Box<StreamsConfig>, u32),
    /// Updates an existing application.
    Change {
        application: String,
        /// The number of instances to run.
        instances: Option<u32>,
        /// Properties to restart the instances with.
        properties: Vec<(String, String)>,
    },
}

/// The current state of an application's final count or sum, across its running tasks.
#[derive(Debug)]
pub struct Counts<'a> {
    /// The store of each running task.
    pub stores: Vec<&'a Store>,
    /// Whether every task is running somewhere.
    pub is_complete: bool,
}

impl World {
    /// Returns an application's instances, running or not. The first is `NAME-1`.
    pub fn instances<'a>(&'a self, application: &'a str) -> impl Iterator<Item = (HostId, &'a Instance)> {
        self.processes::<Instance>().filter(move |(_, instance)| *instance.next_config().application == *application)
    }

    pub(super) fn apply_streams_command(
        &mut self,
        line: &CommandLine,
        command: &StreamsCommand,
    ) -> Result<Applied, CommandError> {
        let (config, instances, should_restart) = match command {
            StreamsCommand::Start(config, _) if self.instances(&config.application).next().is_some() => {
                let name = &config.application;
                return Err(CommandError(format!(
                    "application {name} already exists: change it with `streams {name} --instances 3` or \
                     `--property`"
                )));
            }
            StreamsCommand::Start(config, instances) => (Arc::new((**config).clone()), Some(*instances), false),
            StreamsCommand::Change { application, instances, properties } => {
                let missing = format!("unknown application {application}: to create it, add `--from` and a topic");
                let (_, first) = self.instances(application).next().ok_or(CommandError(missing))?;
                let config = first.next_config().with(properties).map_err(|error| CommandError(error.0))?;
                (Arc::new(config), *instances, !properties.is_empty())
            }
        };
        let hosts: Vec<HostId> = self.instances(&config.application).map(|(host, _)| host).collect();
        if let Some(paused) = hosts.iter().find(|host| self.is_paused(**host)) {
            return Err(CommandError(format!("{} is paused", self.host_name(*paused))));
        }
        let numbers = hosts.len() as u32 + 1..=instances.unwrap_or(0);
        let names: Vec<String> = numbers.map(|number| format!("{}-{number}", config.application)).collect();
        for name in &names {
            self.check_new_process(ApplicationKind::Streams, name)?;
        }
        let cause = self.record_command(line);
        if should_restart {
            let now = self.now();
            self.meter.markers.add(now, Some(now));
        }
        for (index, host) in hosts.into_iter().enumerate() {
            self.with_process::<Instance>(host, cause, |instance, _| instance.configure(config.clone()));
            let should_run = instances.map_or(self.is_running(host), |count| index < count as usize);
            self.deploy_instance(host, should_run, should_restart, cause);
        }
        for name in names {
            let instance = Instance::new(&name, config.clone(), self.bootstrap());
            self.start_process(ApplicationKind::Streams, &name, Box::new(instance), cause);
        }
        Ok(Applied::Done)
    }

    /// Starts, stops, or restarts an instance to bring it to the desired state.
    fn deploy_instance(&mut self, host: HostId, should_run: bool, should_restart: bool, cause: EventId) {
        let state = self.instance(host).map(Instance::state);
        let is_terminating = matches!(state, Some(InstanceState::Error | InstanceState::PendingShutdown));
        match (self.is_running(host), should_run) {
            (false, true) => self.start_stopped_process(host, cause),
            (true, _) if !should_run || should_restart || is_terminating => {
                self.host_mut(host).restarts_on_exit = should_run;
                self.stop_process(host, cause);
            }
            _ => {}
        }
    }

    /// Returns the Streams instance on a host, if any.
    pub fn instance(&self, host: HostId) -> Option<&Instance> {
        self.processes::<Instance>().find(|(id, _)| *id == host).map(|(_, instance)| instance)
    }

    /// Checks a disk fault for an instance, which only supports losing its state directory.
    pub(super) fn check_instance_disk(
        &self,
        host: HostId,
        path: Option<&str>,
        fault: DiskFault,
    ) -> Result<(), CommandError> {
        let name = self.host_name(host);
        Err(CommandError(match (path, fault) {
            (None, DiskFault::Replace) if !self.is_running(host) => return Ok(()),
            (None, DiskFault::Replace) => {
                format!("cannot replace the disk while {name} is running: stop or crash it first")
            }
            _ => format!("{name} only has a state directory: use `replace disk {name}` to wipe it"),
        }))
    }

    pub(super) fn replace_instance_disk(&mut self, host: HostId) {
        if let Node::Application(process) = &mut self.host_mut(host).node
            && let Some(instance) = (&mut **process as &mut dyn Any).downcast_mut::<Instance>()
        {
            instance.lose_disk();
        }
    }

    /// Returns the stores for an application's final count or sum, or `None` if it has no such store.
    pub fn counts<'a>(&'a self, application: &'a str) -> Option<Counts<'a>> {
        let name = self.instances(application).next()?.1.next_config().topology.result_store()?;
        let mut running: Vec<_> = self.instances(application).filter(|(host, _)| self.is_running(*host)).collect();
        // A paused instance may still have a task that another has taken over. The later generation wins.
        running.order_by_key(|(_, it)| it.generation());
        let tasks = running.iter().flat_map(|(_, it)| it.tasks()).filter(|task| task.state == TaskState::Running);
        let stores = tasks.flat_map(|task| &task.stores).filter(|store| store.name == *name);
        let mut by_partition = SortedMap::new();
        for store in stores {
            by_partition.insert(store.changelog.partition, store);
        }
        let stores: Vec<&Store> = by_partition.into_values().collect();
        let is_complete = stores.first().is_some_and(|it| self.leader_logs(&it.changelog.topic).len() == stores.len());
        Some(Counts { stores, is_complete })
    }

    /// Returns how much an application's counts exceed the correct counts for the committed records in its source
    /// topics. A record that hasn't been counted yet masks one that was counted twice, so this is only exact once the
    /// application has caught up. Returns `None` if any task isn't running, or if source records have been deleted.
    pub fn overcount(&self, application: &str) -> Option<i64> {
        let counts = self.counts(application).filter(|counts| counts.is_complete)?;
        let topology = &self.instances(application).next()?.1.next_config().topology;
        let has_all_records = |log: Option<&Log>| log.is_some_and(|log| log.log_start_offset() == 0);
        if !topology.sources().flat_map(|topic| self.leader_logs(topic)).all(has_all_records) {
            return None;
        }
        let expected = streams::replay(topology, &|topic| {
            let mut records: Vec<Record> =
                self.leader_logs(topic).into_iter().flatten().flat_map(committed_records).collect();
            records.order_by_key(|record| record.timestamp_ms);
            records
        })?;
        let store_excess = |store: &&Store| {
            let excess = |key: &[u8]| store.number(key).unwrap_or(0).saturating_sub(expected.number(key).unwrap_or(0));
            store.entries().map(|(key, _)| excess(key).max(0)).fold(0, i64::saturating_add)
        };
        Some(counts.stores.iter().map(store_excess).fold(0, i64::saturating_add))
    }

    /// Returns the leader's log for each of a topic's partitions, or `None` for a partition with no leader.
    fn leader_logs(&self, topic: &str) -> Vec<Option<&Log>> {
        let partitions = (0..).map(|index| TopicPartition::new(topic, index));
        let known = partitions.map_while(|tp| Some((self.partition(&tp)?.leader, tp)));
        known.map(|(leader, tp)| self.replica(leader?, &tp)).collect()
    }
}

/// Returns a log's records, except those in open or aborted transactions.
fn committed_records(log: &Log) -> Vec<Record> {
    let (mut committed, mut open): (Vec<Record>, SortedMap<i64, Vec<Record>>) = Default::default();
    for batch in log.batches_from(log.log_start_offset()) {
        let Ok(header) = records::header(&batch.bytes) else { continue };
        if header.is_control() {
            let written = open.remove(&header.producer_id).unwrap_or_default();
            if control::end_of_transaction(&batch.bytes) == Some(true) {
                committed.extend(written);
            }
            continue;
        }
        let target =
            if header.is_transactional() { open.entry(header.producer_id).or_default() } else { &mut committed };
        target.extend(records::decode(&batch.bytes).unwrap_or_default().into_iter().map(|(_, record)| record));
    }
    committed
}
