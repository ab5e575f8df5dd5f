//! Faults that affect every node in a rack.
//!
//! A node's rack is its `broker.rack`. Dedicated controllers and ZooKeeper servers without one are spread over their
//! brokers' racks in order, as they would be over availability zones. Clients aren't in any rack.

use super::{Applied, Cluster, ClusterSpec, CommandError, Controllers, Fault, LinkLimits, World};
use crate::base::HostId;
use crate::sim::CommandLine;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

const RACK_CONFIG: &str = "broker.rack";

/// A fault in a whole rack, or the end of one. Each variant is like the [`Fault`] with the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RackFault {
    Crash,
    PowerLoss,
    Stop,
    Start,
    Restart,
    Pause,
    Resume,
    /// Cuts every link between the rack and the hosts outside it.
    Cut,
    Heal,
    LimitLink(LinkLimits),
}

impl World {
    pub(super) fn apply_rack_fault(
        &mut self,
        line: &CommandLine,
        rack: &str,
        fault: RackFault,
    ) -> Result<Applied, CommandError> {
        let inside = self.rack_hosts(rack)?;
        let outside: Vec<HostId> = self.hosts().map(|(host, _)| host).filter(|host| !inside.contains(host)).collect();
        let mut faults = Vec::new();
        for from in inside.iter().copied() {
            let others = outside.iter().copied();
            match fault {
                RackFault::Crash => faults.push(Fault::Crash(from)),
                RackFault::PowerLoss => faults.push(Fault::PowerLoss(from)),
                RackFault::Stop => faults.push(Fault::Stop(from)),
                RackFault::Start => faults.push(Fault::Start(from)),
                RackFault::Restart => faults.push(Fault::Restart(from)),
                RackFault::Pause => faults.push(Fault::Pause(from)),
                RackFault::Resume => faults.push(Fault::Resume(from)),
                RackFault::Cut => faults.extend(others.map(|to| Fault::Cut { from, to, one_way: false })),
                RackFault::Heal => faults.extend(others.map(|to| Fault::Heal(Some((from, to))))),
                RackFault::LimitLink(limits) => faults.extend(others.map(|to| Fault::LimitLink { from, to, limits })),
            }
        }
        // Skip the nodes that the fault doesn't apply to, such as those that are already down.
        let first_error = faults.iter().find_map(|fault| self.check_fault(fault).err());
        faults.retain(|fault| self.check_fault(fault).is_ok());
        if let (true, Some(error)) = (faults.is_empty(), first_error) {
            return Err(error);
        }
        let cause = self.record_command(line);
        for fault in faults.iter() {
            self.inject_fault(fault, cause);
        }
        Ok(Applied::Done)
    }

    fn rack_hosts(&self, rack: &str) -> Result<Vec<HostId>, CommandError> {
        let placed = [Cluster::First, Cluster::Second].map(|cluster| self.racks_by_host(cluster)).concat();
        let hosts: Vec<HostId> = placed.iter().filter(|(_, name)| *name == rack).map(|(host, _)| *host).collect();
        if !hosts.is_empty() {
            return Ok(hosts);
        }
        let racks = distinct(placed.iter().map(|(_, name)| *name));
        Err(CommandError(match racks[..] {
            [] => format!("unknown rack {rack}: no broker has a rack, so add `--racks a,b,c` to the `cluster` line"),
            _ => format!("unknown rack {rack}: expected one of {}", racks.join(", ")),
        }))
    }

    /// Returns the rack of each of a cluster's nodes that has one, brokers first.
    fn racks_by_host(&self, cluster: Cluster) -> Vec<(HostId, &str)> {
        let (mut placed, mut quorum) = (Vec::new(), Vec::new());
        for (host, server) in self.servers_of(cluster) {
            let rack = server.rack().or_else(|| server.file().get(RACK_CONFIG).map(|rack| &**rack));
            match server.broker_listener() {
                Some(_) => placed.extend(rack.map(|rack| (host, rack))),
                None => quorum.push((host, rack)),
            }
        }
        if cluster == Cluster::First {
            let servers = self.zookeeper_servers().zip(self.spec().first_controller_id..);
            quorum.extend(servers.map(|((host, _), id)| (host, self.spec().quorum_rack(id))));
        }
        let mut round_robin = distinct(placed.iter().map(|(_, rack)| *rack)).into_iter().cycle();
        for (host, rack) in quorum {
            let default = round_robin.next();
            placed.extend(rack.or(default).map(|rack| (host, rack)));
        }
        placed
    }
}

impl ClusterSpec {
    /// Returns the number of dedicated controllers or ZooKeeper servers.
    pub(crate) fn dedicated_quorum_size(&self) -> usize {
        match self.controllers {
            Controllers::Separate(count) | Controllers::ZooKeeper(count) => count.into(),
            Controllers::Combined => 0,
        }
    }

    /// Spreads the dedicated controllers or ZooKeeper servers over `listed`, and then over the brokers' other racks.
    ///
    /// Unless the brokers' racks already imply that placement, it's stored in `controller_configs`. A ZooKeeper server
    /// uses the entry of the controller that it replaces.
    pub(crate) fn spread_quorum(&mut self, listed: &[Arc<str>]) {
        let broker_racks = distinct(self.brokers.iter().filter_map(|broker| broker.rack.as_deref()));
        let racks = distinct(listed.iter().map(|rack| &**rack).chain(broker_racks.iter().copied()));
        if racks == broker_racks {
            return;
        }
        for (id, rack) in (self.first_controller_id..).zip(racks.iter().cycle()).take(self.dedicated_quorum_size()) {
            // This goes first, so that `controller N --set broker.rack=…` overrides it.
            self.controller_configs.entry(id).or_default().insert(0, (RACK_CONFIG.into(), (*rack).into()));
        }
    }

    fn quorum_rack(&self, id: i32) -> Option<&str> {
        let (_, rack) = self.controller_configs.get(&id)?.iter().rfind(|(name, _)| name == RACK_CONFIG)?;
        Some(rack)
    }
}

/// Returns each rack once, in order of first appearance.
fn distinct<'a>(racks: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut found = Vec::new();
    for rack in racks {
        if !found.contains(&rack) {
            found.push(rack);
        }
    }
    found
}
