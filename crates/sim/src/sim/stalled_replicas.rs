//! Sets a partition's leader and ISR, and keeps its other replicas stalled until they're healed.

use super::host::Node;
use super::world::World;
use super::{Cluster, CommandError};
use crate::base::{EventId, HostId, TopicPartition};
use crate::cluster::{DIRECTORY_LOST, PartitionState};
use crate::server::Server;
use crate::server::partition_state::{self, PartitionId, StateChange};
use crate::sim::CommandLine;
use crate::wire::VersionedRecord;

/// Returns whether a broker's replica is waiting to be healed.
pub fn is_stalled(world: &World, tp: &TopicPartition, broker: i32) -> bool {
    world.stalled_replicas(tp).contains(&broker)
}

/// Returns the partitions that are offline or below their min ISR while replicas are waiting to be healed.
pub fn unwritable_imports(world: &World) -> Vec<TopicPartition> {
    let mut partitions = world.stalled_partitions();
    partitions.retain(|tp| {
        let partition = world.partition(tp);
        partition.is_some_and(|info| {
            info.leader.is_none() || info.isr.len() < info.min_insync_replicas.min(info.replicas.len())
        })
    });
    partitions
}

impl World {
    /// Puts a partition into `state`, and returns the replicas that are now stalled.
    pub(crate) fn set_partition_state(
        &mut self,
        line: &CommandLine,
        tp: &TopicPartition,
        state: &PartitionState,
    ) -> Result<Vec<i32>, CommandError> {
        let error = |reason: &str| CommandError(format!("cannot set the state of {tp}: {reason}"));
        let (cluster, local) = self.split_partition(tp);
        if self.spec_of(cluster).has_zookeeper() {
            return Err(error("this command requires KRaft mode"));
        }
        let (host, active) = self.working_controller(cluster).ok_or_else(|| error("there is no active controller"))?;
        let StateChange { id, record, result } =
            partition_state::plan(active, &local, state).map_err(|reason| error(&reason))?;
        let cause = self.record_command(line);
        let stalled: Vec<i32> = result.replicas.into_iter().filter(|replica| !state.is_in_sync(*replica)).collect();
        for replica in &stalled {
            self.blame_if_it_stalls(super::episodes::Origin::Isr(tp.clone(), *replica));
            if let Some(broker) = self.host_of_node(*replica) {
                partition_state::stall(&mut self.host_mut(broker).disk, id, result.leader_epoch);
            }
        }
        self.record_forced_state(tp, cause);
        self.append_metadata(host, vec![record], cause);
        self.drop_stale_alarms();
        Ok(stalled)
    }

    /// Heals one partition's stalled replicas.
    pub(crate) fn heal_partition(&mut self, line: &CommandLine, tp: &TopicPartition) -> Result<(), CommandError> {
        let error = |reason: &str| Err(CommandError(format!("cannot heal {tp}: {reason}")));
        if self.partition_registration(tp).is_none() {
            return error("it doesn't exist");
        } else if self.stalled_replicas(tp).is_empty() {
            return error("it has no stalled replicas");
        } else if !self.can_heal(tp) {
            return error("there is no active controller");
        }
        let cause = self.record_command(line);
        self.resume_replicas(tp, cause);
        self.drop_stale_alarms();
        Ok(())
    }

    /// Returns `true` if there is a controller to bring a partition's replicas back.
    pub(crate) fn can_heal(&self, tp: &TopicPartition) -> bool {
        self.working_controller(self.split_partition(tp).0).is_some()
    }

    /// Lets a partition's stalled replicas fetch and be elected again, unless there is no active controller.
    pub(super) fn resume_replicas(&mut self, tp: &TopicPartition, cause: EventId) {
        let (cluster, local) = self.split_partition(tp);
        let (Some((host, active)), Some(id)) = (self.working_controller(cluster), self.partition_id(tp)) else {
            return;
        };
        let records = partition_state::plan_recovery(active, &local);
        for replica in self.stalled_replicas(tp) {
            if let Some(broker) = self.host_of_node(replica) {
                self.record_repair(broker, cause);
                partition_state::resume(&mut self.host_mut(broker).disk, id);
            }
        }
        if !records.is_empty() {
            self.append_metadata(host, records, cause);
        }
    }

    /// Returns the partitions that have a stalled replica.
    pub(crate) fn stalled_partitions(&self) -> Vec<TopicPartition> {
        self.all_partitions().into_iter().filter(|tp| !self.stalled_replicas(tp).is_empty()).collect()
    }

    /// Returns a partition's replicas that are waiting to be healed.
    pub(crate) fn stalled_replicas(&self, tp: &TopicPartition) -> Vec<i32> {
        let (Some(partition), Some(id)) = (self.partition_registration(tp), self.partition_id(tp)) else {
            return Vec::new();
        };
        // In ZooKeeper mode, the lost directory stands for a failed disk.
        let is_kraft = !self.spec_of(self.split_partition(tp).0).has_zookeeper();
        let is_stalled = |replica: &i32| {
            is_kraft && partition.directory(*replica) == Some(DIRECTORY_LOST)
                || self
                    .host_of_node(*replica)
                    .is_some_and(|host| partition_state::is_stalled(&self.host(host).disk, id))
        };
        partition.replicas.iter().copied().filter(is_stalled).collect()
    }

    fn partition_id(&self, tp: &TopicPartition) -> Option<PartitionId> {
        let (metadata, topic) = self.metadata_for(&tp.topic)?;
        Some((metadata.topics().by_name(topic)?.id, tp.partition))
    }

    /// Returns the active controller, unless it's paused.
    fn working_controller(&self, cluster: Cluster) -> Option<(HostId, &Server)> {
        let id = self.active_controller_of(cluster)?;
        self.servers_of(cluster).find(|(host, server)| server.id() == id && !self.is_paused(*host))
    }

    fn append_metadata(&mut self, controller: HostId, records: Vec<VersionedRecord>, cause: EventId) {
        self.with_host(controller, Some(cause), |host, ctx| {
            host.disk.set_clock(ctx.now());
            let Node::Server(server) = &mut host.node else { panic!("a controller is a server") };
            partition_state::append(server, records, ctx, &mut host.disk);
        });
    }
}
