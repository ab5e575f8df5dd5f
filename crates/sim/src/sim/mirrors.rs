//! Starts a MirrorMaker: resolves the clusters in its settings and picks its side of the link.

use super::clusters::Cluster;
use super::command::{Applied, CommandError};
use super::world::World;
use crate::base::{Endpoint, HostId};
use crate::client::{ApplicationKind, CommonClientConfigs};
use crate::mirror::{MirrorConfig, MirrorMaker, Site};
use crate::sim::CommandLine;

impl World {
    pub(super) fn start_mirror(
        &mut self,
        line: &CommandLine,
        name: &str,
        properties: &[(String, String)],
    ) -> Result<Applied, CommandError> {
        self.check_new_process(ApplicationKind::MirrorMaker, name)?;
        let config = MirrorConfig::read(properties).map_err(|error| CommandError(error.0))?;
        let [(first, a), (second, b)] =
            [self.resolve_site(&config.clusters[0])?, self.resolve_site(&config.clusters[1])?];
        if first == second {
            return Err(CommandError(format!("{} and {} are the same cluster", a.alias, b.alias)));
        }
        // Run next to the target, as Kafka recommends, so a slow link delays reads instead of failing writes.
        let target = if config.flows[1].is_enabled && !config.flows[0].is_enabled { first } else { second };
        let host = HostId(self.host_count() as u32);
        self.assign_to_cluster(host, target);
        let cause = self.record_command(line);
        self.inherit_cluster_link(host);
        self.start_process(ApplicationKind::MirrorMaker, name, Box::new(MirrorMaker::new(config, [a, b])), cause);
        Ok(Applied::Done)
    }

    /// Applies any existing cut or slowdown between the clusters to a new host.
    fn inherit_cluster_link(&mut self, host: HostId) {
        let (near, far): (Vec<HostId>, Vec<HostId>) =
            self.server_ids().partition(|node| self.cluster_of(*node) == self.cluster_of(host));
        for node in far {
            if let Some(link) = self.links.get(&(near[0], node)).cloned() {
                // Nodes in different clusters never talk, so the cloned link has no waiting messages.
                self.links.insert((host, node), link.clone());
                self.links.insert((node, host), link);
            }
        }
    }

    /// Finds the cluster that has one of these bootstrap servers, or whose name is the first server's host.
    fn cluster_at(&self, servers: &str) -> Result<Option<Cluster>, CommandError> {
        let mut config = CommonClientConfigs::default();
        config.set_servers(servers).map_err(|error| CommandError(error.0))?;
        let is_bootstrap_server = |address: &Endpoint| {
            config.bootstrap.iter().any(|server| {
                server.port == address.port && (server.host == address.host || super::is_loopback(&server.host))
            })
        };
        let by_host = config.bootstrap.first().and_then(|server| self.cluster_named(&server.host).ok());
        Ok(by_host.or_else(|| self.clusters().find(|cluster| self.addresses(*cluster).iter().any(is_bootstrap_server))))
    }

    /// Says which of a MirrorMaker's addresses were replaced, because no simulated broker has them.
    pub fn mirror_addresses(&self, command: &super::ClusterCommand) -> Option<String> {
        let super::ClusterCommand::Mirror(_, properties) = command else { return None };
        let mut text = String::new();
        for (alias, servers) in MirrorConfig::read(properties).ok()?.clusters {
            if matches!(self.cluster_at(&servers), Ok(None)) {
                text +=
                    &format!("No broker is listening at {servers}, so MirrorMaker uses the cluster named {alias}.\n");
            }
        }
        Some(text).filter(|text| !text.is_empty())
    }

    /// Resolves a MirrorMaker's bootstrap servers to a cluster, or else its alias.
    fn resolve_site(&self, (alias, servers): &(String, String)) -> Result<(Cluster, Site), CommandError> {
        let cluster = match (self.cluster_at(servers)?, self.cluster_named(alias)) {
            (Some(cluster), _) | (None, Ok(cluster)) => cluster,
            (None, Err(error)) if self.spec().second.is_none() || *servers == format!("{alias}:9092") => {
                return Err(error);
            }
            (None, Err(_)) => {
                let address = |cluster| {
                    let first = self.addresses(cluster).first().map(ToString::to_string).unwrap_or_default();
                    format!("{first} for cluster {}", self.spec_of(cluster).name)
                };
                let choices = self.clusters().map(address).collect::<Vec<_>>().join(" or ");
                return Err(CommandError(format!(
                    "no broker is listening at {alias}.bootstrap.servers={servers}: use {choices}, or name a cluster with \
                     `cluster --name {alias}`"
                )));
            }
        };
        let servers = self.addresses(cluster);
        let prefix = self.prefix(cluster).map(Into::into);
        Ok((cluster, Site { alias: alias.clone(), brokers: servers.len(), servers, prefix }))
    }
}

impl super::ClusterCommand {
    /// Returns the settings in this command that have no effect in the simulation.
    pub fn ignored_configs(&self) -> Vec<String> {
        let Self::Mirror(_, properties) = self else { return Vec::new() };
        MirrorConfig::read(properties).map(|config| config.ignored).unwrap_or_default()
    }
}
