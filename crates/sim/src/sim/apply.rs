//! Applies commands to a world.

use super::Annotation;
use super::command::{Applied, Command, CommandError, Restart};
use super::episodes::Origin;
use super::faults::Fault;
use super::host::{Host, Node};
use super::spec::ClusterSpec;
use super::trace::TraceKind;
use super::world::World;
use crate::base::{Endpoint, EventId, HostId, TopicPartition};
use crate::client::{
    Call, ConfigError, Consumer, Copier, GroupMetadata, Producer, ProducerRecord, Reads, SendError, TransactionOffset,
};
use crate::machine::{Ctx, Input, qualified};
use crate::sim::CommandLine;
use crate::storage::{AbortedTransaction, Entry};
use crate::tools::{Invocation, Tool, ToolInput};
use crate::wire::records::Record;

impl World {
    /// Applies a command now. `line` is its script form, for the trace.
    ///
    /// # Errors
    /// Fails if the command can't be applied. Most failures leave the world unchanged. But if a producer or consumer
    /// rejects a call, the command is already in the trace, and may have updated the guarantee checks and the markers.
    pub(crate) fn run_command(&mut self, line: &CommandLine, command: &Command) -> Result<Applied, CommandError> {
        let command = command.addressed(self)?;
        let applied = self.apply_command(line, &command);
        self.drop_stale_alarms();
        self.review_command();
        applied
    }

    /// Applies a command to the world, such as adding a producer or a consumer.
    fn apply_command(&mut self, line: &CommandLine, command: &Command) -> Result<Applied, CommandError> {
        match command {
            Command::Producer { name, topic, config, workload } => {
                self.check_new_client(name)?;
                let producer = config.clone().into_producer(
                    name,
                    topic,
                    workload.clone(),
                    self.bootstrap_for(config.common.is_in_docker),
                );
                Ok(self.start_client(line, format!("producer {name}"), Node::Producer(producer)))
            }
            Command::Consumer { name, reads, config } => {
                self.check_new_client(name)?;
                let consumer =
                    config.clone().into_consumer(name, reads.clone(), self.bootstrap_for(config.common.is_in_docker));
                let applied = self.start_client(line, format!("consumer {name}"), Node::Consumer(consumer));
                self.meter.on_consumer_added(self.now());
                Ok(applied)
            }
            Command::Copier { name, config } => {
                self.check_new_client(name)?;
                let copier = Copier::new(name, (**config).clone(), self.bootstrap());
                Ok(self.start_client(line, format!("copier {name}"), Node::Copier(Box::new(copier))))
            }
            Command::Send { producer, key, value, partition, topic, timestamp_ms, headers } => {
                let bytes = |text: &String| bytes::Bytes::copy_from_slice(text.as_bytes());
                let headers = headers.iter().map(|(name, value)| (name.clone(), Some(bytes(value)))).collect();
                let (key, value) = (key.as_ref().map(bytes), value.as_ref().map(bytes));
                let record = ProducerRecord {
                    topic: topic.as_deref().map(Into::into),
                    partition: *partition,
                    timestamp_ms: *timestamp_ms,
                    record: Record { timestamp_ms: 0, key, value, headers },
                };
                let is_unrouted = record.partition.is_none() && record.record.key.is_none();
                let applied = self.with_producer(line, producer, |producer, ctx| producer.send(record, ctx))?;
                if is_unrouted {
                    *self.unrouted_sends.entry(producer.clone()).or_default() += 1;
                }
                Ok(applied)
            }
            Command::Flush { producer } => self.with_producer(line, producer, |producer, ctx| {
                producer.flush(ctx);
                Ok::<(), SendError>(())
            }),
            Command::Call { consumer, call: Call::Commit { is_async: false } } if self.has_producer(consumer) => {
                self.with_producer(line, consumer, Producer::commit_transaction)
            }
            Command::Call { consumer, call } => self.call_consumer(line, consumer, call),
            Command::BeginTransaction { producer } => {
                let applied = self.with_producer(line, producer, Producer::begin_transaction)?;
                self.blame_if_it_stalls(Origin::Application(self.running_producer(producer)?));
                Ok(applied)
            }
            Command::AbortTransaction { producer } => self.with_producer(line, producer, Producer::abort_transaction),
            Command::SendOffsets { producer, group, offsets } => {
                let offsets = offsets.iter().map(|(tp, offset)| TransactionOffset::new(tp.clone(), *offset)).collect();
                let group = GroupMetadata::non_member(group);
                self.with_producer(line, producer, |it, ctx| it.send_offsets_to_transaction(offsets, group, ctx))
            }
            Command::Close { client } => self.close_client(line, client),
            Command::Restart(restart) => self.restart(line, restart),
            Command::Tool(invocation) => Ok(self.start_tool(line, invocation)),
            Command::ToolInput(host, input) => self.type_into_tool(line, *host, input),
            Command::Connect(command) => self.apply_connect_command(line, command),
            Command::Fault(fault) => self.apply_fault_command(line, fault),
            Command::Registry { name, config } => self.start_registry(line, name, config),
            Command::Clusters(command) => self.apply_cluster_command(line, command),
            Command::Streams(command) => self.apply_streams_command(line, command),
            Command::Rack(rack, fault) => self.apply_rack_fault(line, rack, *fault),
            Command::Broker(broker) => self.add_broker(line, broker),
            Command::Controller(_) if self.spec().has_zookeeper() => Err(CommandError(
                "cannot add a controller in ZooKeeper mode: one of the brokers acts as the controller".into(),
            )),
            Command::Controller(controller) => self.add_controller(line, controller),
            Command::Program(deployment) => self.deploy(line, deployment),
        }
    }

    pub(super) fn start_client(&mut self, line: &CommandLine, name: String, node: Node) -> Applied {
        let cause = self.record_command(line);
        let host = self.add_host_with_cause(Host::new(name, node, self.seed(), self.now()), Some(cause));
        match self.consumer_on(host).filter(|consumer| consumer.group().is_some()).map(Consumer::reads) {
            Some(Reads::All(_) | Reads::Partitions(_)) => self.blame_rewind(host),
            Some(_) => self.blame_new_member(host),
            None => {}
        }
        self.run_process(host, cause);
        Applied::Done
    }

    /// Starts a host's process. If it's a consumer in a group, that group's revocations are counted from now on.
    pub(super) fn run_process(&mut self, host: HostId, cause: EventId) {
        self.host_mut(host).deploys.started_at = self.now();
        self.record_start(host, cause);
        if let (scale @ 2.., Node::Producer(producer)) = (self.traffic_scale(), &mut self.host_mut(host).node) {
            crate::client::sample_workload(producer, scale as u32);
        }
        self.with_host(host, Some(cause), |host, ctx| host.handle(Input::Started, ctx));
        self.meter_start(host);
        let now = self.now();
        self.episodes.request_review(now);
        if let Some(group) = self.consumer_on(host).and_then(Consumer::group) {
            let group = qualified(self.prefix(self.cluster_of(host)), group);
            self.guarantee_state_mut().consumer_started(&group);
        }
    }

    fn start_tool(&mut self, line: &CommandLine, invocation: &Invocation) -> Applied {
        let cause = self.record_command(line);
        let mut invocation = invocation.clone();
        invocation.files.extend(self.controller_files(&invocation.args));
        let tool = Tool::new(invocation, self.bootstrap()).with_zookeeper(self.spec().zookeeper_servers());
        let tool = tool.on_disk(|path| self.read_segment_file(path));
        let (name, tool) = match tool.client() {
            Some((kind, base_name)) => {
                let base_name = base_name.to_owned();
                let numbered = (2..).map(|number| format!("{base_name}-{number}"));
                let mut names = std::iter::once(base_name.clone()).chain(numbered);
                let name = names.find(|name| self.check_new_client(name).is_ok()).expect("some number is unused");
                (format!("{kind} {name}"), tool.with_name(name))
            }
            None => (format!("tool {}", self.host_count()), tool),
        };
        let tool = Node::Tool(Box::new(tool));
        let host = self.add_host_with_cause(Host::new(name, tool, self.seed(), self.now()), Some(cause));
        self.defer_action(host);
        self.run_process(host, cause);
        Applied::Tool(host)
    }

    /// Returns the batches in a segment file, such as `/tmp/kafka-logs/orders-0/00000000000000000000.log`, or the
    /// entries in its aborted transaction index (`.txnindex`). Reads from the partition's leader, or else from the
    /// first broker that has a replica. The path above the partition's directory is ignored.
    fn read_segment_file(&self, path: &str) -> Option<Vec<bytes::Bytes>> {
        let mut parts = path.rsplit('/');
        let (base, kind) = parts.next()?.rsplit_once('.')?;
        let base: i64 = base.parse().ok()?;
        let (topic, partition) = parts.next()?.rsplit_once('-')?;
        let tp = TopicPartition::new(topic, partition.parse().ok()?);
        let leader = self.partition(&tp).and_then(|partition| partition.leader);
        let brokers = leader.into_iter().chain(self.brokers().map(|(_, server)| server.id()));
        let log = brokers.filter_map(|broker| self.replica(broker, &tp)).next()?;
        let segment = log.segments().find(|segment| segment.base_offset() == base)?;
        match kind {
            "log" => Some(segment.batches().iter().map(|batch| batch.bytes.clone()).collect()),
            "txnindex" => {
                let entry = |entry: &AbortedTransaction| {
                    let mut bytes = Vec::new();
                    entry.put(&mut bytes);
                    bytes.into()
                };
                Some(segment.transaction_index()?.entries().iter().map(entry).collect())
            }
            _ => None,
        }
    }

    fn type_into_tool(&mut self, line: &CommandLine, host: HostId, input: &ToolInput) -> Result<Applied, CommandError> {
        if !self.is_running(host) || !matches!(self.host(host).node, Node::Tool(_)) {
            return Err(CommandError("the tool has already exited".into()));
        }
        self.check_not_paused(host)?;
        let cause = self.record_command(line);
        self.with_host(host, Some(cause), |host, ctx| {
            if let Node::Tool(tool) = &mut host.node {
                tool.input(input, ctx);
            }
        });
        Ok(Applied::Done)
    }

    pub(super) fn running_producer(&self, name: &str) -> Result<HostId, CommandError> {
        let found = self.producers().find(|(_, p)| p.name() == name).map(|(host, _)| host);
        let host = found.ok_or_else(|| CommandError(format!("producer {name} is not running")))?;
        self.check_directly_controlled(host)?;
        self.check_not_paused(host)?;
        Ok(host)
    }

    fn has_producer(&self, name: &str) -> bool {
        self.producers().any(|(_, producer)| producer.name() == name)
    }

    /// Makes a call on a producer, as its application would.
    fn with_producer<E: std::error::Error>(
        &mut self,
        line: &CommandLine,
        name: &str,
        call: impl FnOnce(&mut Producer, &mut Ctx<'_>) -> Result<(), E>,
    ) -> Result<Applied, CommandError> {
        let host = self.running_producer(name)?;
        let cause = self.record_command(line);
        let mut result = Ok(());
        self.with_host(host, Some(cause), |host, ctx| {
            if let Node::Producer(producer) = &mut host.node {
                result = call(producer, ctx);
            }
        });
        result.map(|()| Applied::Done).map_err(|error| CommandError(error.to_string()))
    }

    fn call_consumer(&mut self, line: &CommandLine, consumer: &str, call: &Call) -> Result<Applied, CommandError> {
        let found = self.consumers().find(|(_, c)| c.name() == consumer).map(|(host, _)| host);
        let host = found.ok_or_else(|| CommandError(format!("consumer {consumer} is not running")))?;
        self.check_directly_controlled(host)?;
        self.check_not_paused(host)?;
        let cause = self.record_command(line);
        let now = self.now();
        match call {
            Call::Unsubscribe => self.guarantee_state_mut().consumer_stopped(host, now),
            Call::Busy(duration) => self.meter.markers.add(now, Some(now + *duration)),
            _ => {}
        }
        match call {
            Call::Unsubscribe => self.blame(Origin::Membership(host)),
            Call::Busy(_) | Call::Pause(_) => self.blame(Origin::Application(host)),
            Call::Seek(..) => self.blame_rewind(host),
            _ => {}
        }
        let mut result = Ok(());
        self.with_host(host, Some(cause), |host, ctx| {
            if let Node::Consumer(consumer) = &mut host.node {
                result = consumer.call(call.clone(), ctx);
            }
        });
        result.map(|()| Applied::Done).map_err(CommandError)
    }

    fn close_client(&mut self, line: &CommandLine, client: &str) -> Result<Applied, CommandError> {
        let is_client = |(_, host): &(HostId, &Host)| host.is_running && host.node.client_name() == Some(client);
        let found = self.hosts().find(is_client).map(|(id, _)| id);
        let host = found.ok_or_else(|| CommandError(format!("client {client} is not running")))?;
        self.check_not_paused(host)?;
        let cause = self.record_command(line);
        self.mark_fault(&Fault::Stop(host));
        self.host_mut(host).next_node = None;
        self.host_mut(host).deploys.is_stopped = true;
        self.start_closing(host, cause);
        Ok(Applied::Done)
    }

    fn start_closing(&mut self, host: HostId, cause: EventId) {
        self.host_mut(host).deploys.closed_at = self.now();
        self.blame(Origin::Process(host));
        self.blame(Origin::Membership(host));
        self.with_host(host, Some(cause), |host, ctx| match &mut host.node {
            Node::Producer(producer) => producer.close(ctx),
            Node::Consumer(consumer) => consumer.shut_down(ctx),
            Node::Copier(copier) => copier.close(ctx),
            Node::Program(program) => program.terminate(ctx.now()),
            _ => {}
        });
    }

    /// Returns the host of the client to restart, and the node that will replace it.
    ///
    /// # Errors
    /// Fails if the client is unknown or paused, or if its new settings are invalid.
    fn plan_restart(&self, restart: &Restart) -> Result<(HostId, Node), CommandError> {
        // If a restart is already pending, apply these changes on top of it.
        let found = self.hosts().find(|(_, host)| host.upcoming_node().client_name() == Some(restart.client()));
        let found = found.and_then(|(id, host)| Some((id, self.restarted_node(host.upcoming_node(), restart)?)));
        let missing = || CommandError(format!("unknown {} {}", restart.kind(), restart.client()));
        let (host, node) = found.ok_or_else(missing)?;
        self.check_not_paused(host)?;
        Ok((host, node.map_err(|error| CommandError(error.to_string()))?))
    }

    /// Returns the node that a restart would create, or `None` if the restart is for a different kind of client.
    pub(super) fn restarted_node(&self, node: &Node, restart: &Restart) -> Option<Result<Node, ConfigError>> {
        let new_is_in_docker = match restart {
            Restart::Producer(_, changes) => changes.is_in_docker,
            Restart::Consumer(_, changes) => changes.is_in_docker,
            Restart::Copier(..) => None,
        };
        let brokers = self.bootstrap_for(new_is_in_docker.or(super::docker::is_in_docker(node)));
        Some(match (node, restart) {
            (Node::Producer(producer), Restart::Producer(_, changes)) => {
                producer.with_changes(changes, brokers).map(Node::Producer)
            }
            (Node::Consumer(consumer), Restart::Consumer(_, changes)) => {
                consumer.with_changes(changes, brokers).map(Node::Consumer)
            }
            (Node::Copier(copier), _) => {
                copier.with_changes(&restart.of_copier(), brokers).map(Box::new).map(Node::Copier)
            }
            _ => return None,
        })
    }

    /// Checks whether a restart would succeed.
    ///
    /// # Errors
    /// Returns the error that the restart would fail with.
    pub fn check_restart(&self, restart: &Restart) -> Result<(), CommandError> {
        self.plan_restart(restart).map(drop)
    }

    fn restart(&mut self, line: &CommandLine, restart: &Restart) -> Result<Applied, CommandError> {
        let (id, node) = self.plan_restart(restart)?;
        let cause = self.record_command(line);
        self.remember_version(id, &node);
        self.replace_client(id, node, cause);
        Ok(Applied::Done)
    }

    /// Closes a client if it's running, and then starts `node` in its place.
    pub(super) fn replace_client(&mut self, id: HostId, node: Node, cause: EventId) {
        self.mark_fault(&Fault::Restart(id));
        let host = self.host_mut(id);
        host.next_node = Some(Box::new(node));
        host.deploys.is_stopped = false;
        host.deploys.restarts += 1;
        if self.is_running(id) {
            self.start_closing(id, cause);
        } else {
            self.start_next(id, cause);
        }
    }

    /// Starts a host's next process after an exit, if a restart is pending.
    pub(super) fn start_next(&mut self, id: HostId, cause: EventId) {
        if self.host(id).next_node.is_none() && !self.host(id).restarts_on_exit {
            return;
        }
        let host = self.host_mut(id);
        host.restarts_on_exit = false;
        if let Some(next) = host.next_node.take() {
            host.node = *next;
        }
        self.start_stopped_process(id, cause);
    }

    /// Checks that a client is driven by commands, not by a copier or a tool.
    pub(super) fn check_directly_controlled(&self, host: HostId) -> Result<(), CommandError> {
        match &self.host(host).node {
            Node::Copier(_) => {
                let name = self.host_name(host);
                Err(CommandError(format!("cannot control {name} directly: it polls, sends, and commits automatically")))
            }
            Node::Tool(tool) => {
                let (name, tool) = (self.host_name(host), &tool.invocation().tool);
                Err(CommandError(format!("{name} belongs to {tool}.sh: use `input` or `interrupt` to control it")))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn check_not_paused(&self, host: HostId) -> Result<(), CommandError> {
        match self.is_paused(host) {
            true => Err(CommandError(format!("{} is paused", self.host_name(host)))),
            false => Ok(()),
        }
    }

    pub(crate) fn check_new_client(&self, name: &str) -> Result<(), CommandError> {
        let is_program = self.programs().any(|(_, program)| program.name() == name);
        if is_program || self.producer(name).is_some() || self.consumer(name).is_some() {
            return Err(CommandError(format!("client {name} already exists")));
        }
        Ok(())
    }

    /// Returns the default bootstrap servers: every broker in the first cluster.
    pub(super) fn bootstrap(&self) -> Vec<Endpoint> {
        let listeners = self.addresses(super::Cluster::First);
        if listeners.is_empty() { vec![ClusterSpec::first_listener()] } else { listeners }
    }

    /// Returns the bootstrap servers for a client, taking into account whether it runs in Docker.
    pub(super) fn bootstrap_for(&self, is_in_docker: Option<bool>) -> Vec<Endpoint> {
        self.located_bootstrap_servers(is_in_docker).unwrap_or_else(|| self.bootstrap())
    }

    pub(super) fn record_command(&mut self, line: &CommandLine) -> EventId {
        self.meter.on_command(&line.text);
        let event = self.emit(None, None, TraceKind::Commanded { line: line.text.to_string() });
        self.begin_action(event, line.part_of.as_ref().unwrap_or(&line.text).clone());
        if let Some(parsed) = &line.parsed {
            self.annotations.add(event, Annotation::Command(parsed.clone()));
        }
        event
    }
}
