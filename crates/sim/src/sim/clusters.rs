//! Support for two clusters in one world.
//!
//! The second cluster is just more nodes on the same scheduler, with their own IDs and addresses. They have a different
//! cluster ID and different voters, so they never talk to the first cluster.
//!
//! Every host is on one side of the WAN link: a node is with its cluster, a client with the cluster it last connected
//! to, and a MirrorMaker with its target. The second cluster's topics and groups are prefixed with its name (see
//! [`crate::machine::qualified`]).

use super::command::{Applied, Command, CommandError, Restart};
use super::faults::Fault;
use super::host::Node;
use super::spec::ClusterSpec;
use super::world::World;
use crate::base::{Endpoint, HostId, SimDuration, TopicPartition};
use crate::client::{ApplicationKind, CommonClientConfigs, ConsumerConfig, Reads};
use crate::cluster::Controller;
use crate::machine::qualified;
use crate::server::Server;
use crate::sim::CommandLine;
use crate::tools::Invocation;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::Arc;

/// One of a world's clusters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cluster {
    /// The cluster that every world has.
    First,
    /// The cluster added by a second `cluster` line.
    Second,
}

/// A command that applies to whole clusters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClusterCommand {
    /// Starts a MirrorMaker with this name and these properties.
    Mirror(String, Vec<(String, String)>),
    /// `connect-mirror-maker.sh FILE`. The script runner reads the file and turns this into a [`Self::Mirror`].
    MirrorFile(String),
    /// Applies a fault to every node in the named cluster.
    Nodes(String, NodesFault),
    /// Applies a fault to the link between the named clusters.
    Link([String; 2], LinkFault),
}

/// A fault that affects all of a cluster's nodes at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodesFault {
    /// Their processes crash.
    Crash,
    /// Their machines lose power.
    PowerLoss,
    /// The nodes that are down restart.
    Start,
}

/// A fault on the link between two clusters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkFault {
    /// Blocks all traffic.
    Cut,
    /// Restores the link to its original state.
    Heal,
    /// Sets the latency.
    Slow(SimDuration),
}

impl World {
    pub fn clusters(&self) -> impl Iterator<Item = Cluster> + use<> {
        [Cluster::First, Cluster::Second].into_iter().take(1 + usize::from(self.spec().second.is_some()))
    }

    /// Returns a cluster's spec.
    pub fn spec_of(&self, cluster: Cluster) -> &ClusterSpec {
        self.spec().second.as_deref().filter(|_| cluster == Cluster::Second).unwrap_or(self.spec())
    }

    /// Looks up a cluster by name.
    ///
    /// # Errors
    /// Fails if no cluster has this name.
    pub fn cluster_named(&self, name: &str) -> Result<Cluster, CommandError> {
        self.clusters().find(|cluster| *self.spec_of(*cluster).name == *name).ok_or_else(|| {
            CommandError(match &self.spec().second {
                Some(second) => format!("unknown cluster {name}: expected {} or {}", self.spec().name, second.name),
                None => format!(
                    "unknown cluster {name}: there is only one cluster. To add another, put `cluster --name \
                     {name}` on the script's second line"
                ),
            })
        })
    }

    /// Returns the cluster that a host belongs to or runs next to.
    pub fn cluster_of(&self, host: HostId) -> Cluster {
        if self.second_cluster_hosts.contains(&host) { Cluster::Second } else { Cluster::First }
    }

    /// Returns the prefix for a cluster's topics and groups.
    pub fn prefix(&self, cluster: Cluster) -> Option<&str> {
        self.spec().second.as_ref().filter(|_| cluster == Cluster::Second).map(|second| &*second.name)
    }

    /// Splits a topic or group name into its cluster and the name that its brokers use. For example, `A/orders` is
    /// `orders` in the first cluster.
    pub fn split_name<'a>(&self, name: &'a str) -> (Cluster, &'a str) {
        let split = self.spec().second.as_ref().and_then(|_| name.split_once('/'));
        split
            .and_then(|(cluster, local_name)| Some((self.cluster_named(cluster).ok()?, local_name)))
            .unwrap_or((Cluster::First, name))
    }

    /// Like `split_name`, but for a partition.
    pub fn split_partition<'a>(&self, tp: &'a TopicPartition) -> (Cluster, Cow<'a, TopicPartition>) {
        match self.split_name(&tp.topic) {
            (cluster, topic) if topic.len() == tp.topic.len() => (cluster, Cow::Borrowed(tp)),
            (cluster, topic) => (cluster, Cow::Owned(TopicPartition::new(topic, tp.partition))),
        }
    }

    /// Returns a topic's or group's name as it appears in the trace.
    pub fn trace_name(&self, name: &str) -> Arc<str> {
        let (cluster, local_name) = self.split_name(name);
        qualified(self.prefix(cluster), local_name)
    }

    /// Returns a cluster's nodes.
    pub fn servers_of(&self, cluster: Cluster) -> impl Iterator<Item = (HostId, &Server)> {
        self.servers().filter(move |(host, _)| self.cluster_of(*host) == cluster)
    }

    /// Returns the metadata of a topic's or group's cluster, and its name within that cluster.
    pub fn metadata_for<'a>(&self, name: &'a str) -> Option<(&Controller, &'a str)> {
        let (cluster, local_name) = self.split_name(name);
        Some((self.metadata_of(cluster)?, local_name))
    }

    /// Returns the addresses of a cluster's brokers.
    pub fn addresses(&self, cluster: Cluster) -> Vec<Endpoint> {
        self.servers_of(cluster).filter_map(|(_, server)| server.broker_listener().cloned()).collect()
    }

    /// Returns `true` if a host is a MirrorMaker. It's the only host that talks to both clusters, so it qualifies the
    /// names in its own facts.
    pub(super) fn is_mirror(&self, host: HostId) -> bool {
        super::process_of(self.host_name(host)).is_some_and(|(kind, _)| kind == ApplicationKind::MirrorMaker)
    }

    /// Puts a host on a cluster's side of the link.
    pub(super) fn assign_to_cluster(&mut self, host: HostId, cluster: Cluster) {
        match cluster {
            Cluster::First => {
                self.second_cluster_hosts.remove(&host);
            }
            Cluster::Second => {
                self.second_cluster_hosts.insert(host);
            }
        }
    }

    /// Moves a client next to the cluster that it's connecting to.
    pub(super) fn move_client_to_server_cluster(&mut self, client: HostId, server: HostId) {
        let is_node = |host| matches!(self.host(host).node, Node::Server(_));
        if self.cluster_of(client) != self.cluster_of(server)
            && is_node(server)
            && !is_node(client)
            && !self.is_mirror(client)
        {
            self.assign_to_cluster(client, self.cluster_of(server));
        }
    }

    /// Returns the cluster that a new node joins: the second if the node's ID is at least that cluster's lowest ID.
    pub(super) fn cluster_for_new_node(&self, id: i32, first_id: fn(&ClusterSpec) -> Option<i32>) -> Cluster {
        let joins_second = self.spec().second.as_deref().and_then(first_id).is_some_and(|first| id >= first);
        if joins_second { Cluster::Second } else { Cluster::First }
    }

    fn resolve_client_cluster(
        &self,
        names: Vec<&mut String>,
        config: &mut CommonClientConfigs,
    ) -> Result<(), CommandError> {
        let by_host =
            config.bootstrap.first().map(|server| &*server.host).filter(|host| self.cluster_named(host).is_ok());
        match self.resolve_bootstrap_servers(names, config.cluster.as_deref().or(by_host))? {
            Some(servers) => config.set_servers(&servers).map_err(|error| CommandError(error.0)),
            None => Ok(()),
        }
    }

    fn resolve_tool_cluster(&self, invocation: &mut Invocation) -> Result<(), CommandError> {
        let flag = "--bootstrap-server";
        let found = invocation.bootstrap_server().map(|(words, servers)| (words, servers.to_owned()));
        let (arg_range, bootstrap) = found.unwrap_or((invocation.args.len()..invocation.args.len(), String::new()));
        let args = &mut invocation.args;
        let by_host = bootstrap.split(':').next().filter(|host| self.cluster_named(host).is_ok());
        let is_name = |flag: &String| matches!(flag.as_str(), "--topic" | "--group" | "--entity-name");
        let are_names: Vec<bool> = std::iter::once(false).chain(args.iter().map(is_name)).collect();
        let names = args.iter_mut().zip(are_names).filter_map(|(arg, is_name)| is_name.then_some(arg)).collect();
        if let Some(servers) = self.resolve_bootstrap_servers(names, by_host)? {
            args.splice(arg_range, [flag.to_owned(), servers]);
        }
        Ok(())
    }

    /// Strips the cluster prefix from topic and group names. Returns the bootstrap servers of that cluster, or else of
    /// `cluster`.
    fn resolve_bootstrap_servers(
        &self,
        names: Vec<&mut String>,
        cluster: Option<&str>,
    ) -> Result<Option<String>, CommandError> {
        let mut named = cluster.map(|name| self.cluster_named(name)).transpose()?;
        for name in names {
            let (cluster, local_name) = self.split_name(name);
            if local_name.len() < name.len() {
                if named.replace(cluster).is_some_and(|previous| previous != cluster) {
                    return Err(CommandError(format!(
                        "{name} is in the other cluster, and a client can only connect to one"
                    )));
                }
                *name = local_name.to_owned();
            }
        }
        Ok(named.map(|cluster| self.addresses(cluster).iter().map(Endpoint::to_string).collect::<Vec<_>>().join(",")))
    }

    pub(super) fn apply_cluster_command(
        &mut self,
        line: &CommandLine,
        command: &ClusterCommand,
    ) -> Result<Applied, CommandError> {
        let faults = match command {
            ClusterCommand::Mirror(name, properties) => return self.start_mirror(line, name, properties),
            ClusterCommand::MirrorFile(path) => return Err(CommandError(format!("{path}: No such file or directory"))),
            ClusterCommand::Nodes(name, fault) => self.nodes_faults(name, *fault)?,
            ClusterCommand::Link([a, b], fault) => {
                if self.cluster_named(a)? == self.cluster_named(b)? {
                    return Err(CommandError(format!("cluster {a} has no link to itself")));
                }
                self.link_faults(*fault)
            }
        };
        let cause = self.record_command(line);
        for fault in faults.iter() {
            self.inject_fault(fault, cause);
        }
        Ok(Applied::Done)
    }

    fn nodes_faults(&self, name: &str, fault: NodesFault) -> Result<Vec<Fault>, CommandError> {
        let (make_fault, already): (fn(HostId) -> Fault, _) = match fault {
            NodesFault::Crash => (Fault::Crash, "down"),
            NodesFault::PowerLoss => (Fault::PowerLoss, "down"),
            NodesFault::Start => (Fault::Start, "running"),
        };
        let nodes = self.servers_of(self.cluster_named(name)?).map(|(host, _)| host);
        let faults: Vec<Fault> =
            nodes.filter(|host| self.is_running(*host) != (fault == NodesFault::Start)).map(make_fault).collect();
        if faults.is_empty() { Err(CommandError(format!("cluster {name} is already {already}"))) } else { Ok(faults) }
    }

    /// Returns one fault for each pair of hosts on opposite sides of the link.
    fn link_faults(&self, fault: LinkFault) -> Vec<Fault> {
        let mirrors = self.hosts().map(|(host, _)| host).filter(|host| self.is_mirror(*host));
        let ends: Vec<HostId> = self.server_ids().chain(mirrors).collect();
        let side = |cluster| ends.iter().copied().filter(move |host| self.cluster_of(*host) == cluster);
        let make_fault = |(from, to)| match fault {
            LinkFault::Cut => Fault::Cut { from, to, one_way: false },
            LinkFault::Heal => Fault::Heal(Some((from, to))),
            LinkFault::Slow(latency) => Fault::SlowLink { from, to, latency },
        };
        side(Cluster::First).flat_map(|a| side(Cluster::Second).map(move |b| (a, b))).map(make_fault).collect()
    }

    /// Returns whether the link between the clusters is cut, and its latency. Returns `None` if there is only one
    /// cluster.
    pub fn cluster_link(&self) -> Option<(bool, SimDuration)> {
        let node = |cluster| self.servers_of(cluster).next().map(|(host, _)| host);
        let (a, b) = (node(Cluster::First)?, node(Cluster::Second)?);
        Some((self.is_cut(a, b), self.network_between(a, Some(b)).latency))
    }

    /// Returns how many of a topic's committed records haven't been mirrored yet, or `None` if the topic is unknown.
    pub fn mirror_lag(&self, topic: &str) -> Option<u64> {
        self.guarantee_state().mirror_lag(&self.trace_name(topic), self)
    }

    /// Returns how a group processed mirrored records across both clusters.
    pub fn failover(&self, group: &str) -> crate::check::Failover {
        self.guarantee_state().failover(self.split_name(group).1)
    }
}

/// Returns the topics that a consumer refers to by name.
fn topics(reads: &mut Reads) -> Vec<&mut String> {
    match reads {
        Reads::All(topics) | Reads::Topics(topics) => topics.iter_mut().collect(),
        _ => Vec::new(),
    }
}

impl Command {
    /// Fills in the addresses of the cluster that a command refers to, whether by `--cluster B`, a topic such as
    /// `B/orders`, or the bootstrap server `B:9092`.
    ///
    /// # Errors
    /// Fails if the command names an unknown cluster, or both clusters.
    pub fn addressed(&self, world: &World) -> Result<Cow<'_, Self>, CommandError> {
        let names_cluster = match self {
            Self::Producer { config, .. } => config.common.cluster.is_some(),
            Self::Consumer { config, .. } => config.common.cluster.is_some(),
            Self::Restart(Restart::Producer(_, changes)) => changes.cluster.is_some(),
            Self::Restart(Restart::Consumer(_, changes)) => changes.cluster.is_some(),
            _ => false,
        };
        if !names_cluster && world.spec().second.is_none() {
            return Ok(Cow::Borrowed(self));
        }
        let mut command = self.clone();
        match &mut command {
            Self::Producer { topic, config, .. } => world.resolve_client_cluster(vec![topic], &mut config.common)?,
            Self::Consumer { reads, config, .. } => {
                let config: &mut ConsumerConfig = config;
                world.resolve_client_cluster(
                    topics(reads).into_iter().chain(&mut config.group_id).collect(),
                    &mut config.common,
                )?;
            }
            Self::Restart(Restart::Producer(_, changes)) => {
                let servers =
                    world.resolve_bootstrap_servers(changes.topic.iter_mut().collect(), changes.cluster.as_deref())?;
                changes.properties.extend(servers.map(|servers| ("bootstrap.servers".into(), servers)));
            }
            Self::Restart(Restart::Consumer(_, changes)) => {
                let names = changes.reads.iter_mut().flat_map(topics).chain(&mut changes.group).collect();
                let servers = world.resolve_bootstrap_servers(names, changes.cluster.as_deref())?;
                changes.properties.extend(servers.map(|servers| ("bootstrap.servers".into(), servers)));
            }
            Self::Tool(invocation) => world.resolve_tool_cluster(invocation)?,
            _ => {}
        }
        Ok(Cow::Owned(command))
    }
}
