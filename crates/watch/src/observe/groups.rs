//! Observes consumer groups and share groups.

use super::Observer;
use crate::base::{HostId, SortedMap};
use crate::client::Consumer;
use crate::machine::Fact;
use crate::sim::{GroupInfo, TraceEvent, TraceKind, World};
use std::sync::Arc;
use terrarium_model::scene::{Delta, GroupState, GroupView, is_real_client, is_system_topic};
use terrarium_sim::sim::episodes::member_program;

impl Observer {
    /// Returns whether an event may have changed a group: a coordinator's fact, a message that a coordinator received,
    /// or anything that can move a coordinator.
    pub(super) fn affects_groups(&self, event: &TraceEvent) -> bool {
        match &event.kind {
            TraceKind::Exited | TraceKind::Commanded { .. } => true,
            TraceKind::Received { .. } => {
                let broker = event.host.and_then(|host| self.broker_id(host));
                broker.is_some() && self.scene.groups.values().any(|group| group.coordinator == broker)
            }
            TraceKind::Fact(Fact::PartitionChanged { partition, .. }) => {
                terrarium_model::scene::is_internal_topic(&partition.topic)
            }
            // An append can push a lagging share group's records out of the log's tail.
            TraceKind::Fact(Fact::Appended { partition, .. }) => {
                !self.digest.shares.is_empty() && !is_system_topic(&partition.topic)
            }
            TraceKind::Fact(fact) => matches!(
                fact,
                Fact::CoordinatorLoaded { .. }
                    | Fact::CoordinatorUnloaded { .. }
                    | Fact::CoordinatorFailed { .. }
                    | Fact::MemberJoined { .. }
                    | Fact::MemberReplaced { .. }
                    | Fact::MemberRemoved { .. }
                    | Fact::GroupRebalancing { .. }
                    | Fact::GroupGeneration { .. }
                    | Fact::GroupAssigned { .. }
                    | Fact::GroupTargeted { .. }
                    | Fact::GroupEmpty { .. }
                    | Fact::OffsetsCommitted { .. }
                    | Fact::SharePartition { .. }
                    | Fact::ShareAssigned { .. }
                    | Fact::TransactionOffsetsEnded { .. }
            ),
            _ => false,
        }
    }

    /// Updates every group, including those that a consumer is configured to use but no broker has loaded.
    pub(super) fn update_groups(&mut self, world: &World, delta: &mut Delta) {
        let known = world.groups().into_iter().map(|info| (info.id.clone(), group_view(world, info)));
        let mut current: SortedMap<Arc<str>, GroupView> = known.collect();
        for id in self.scene.consumers.values().filter_map(|consumer| consumer.group.as_ref()) {
            if !current.contains_key(id) {
                current.insert(id.clone(), GroupView::unknown(world.coordinator(id)));
            }
        }
        let removed: Vec<Arc<str>> =
            self.scene.groups.keys().filter(|id| !current.contains_key(*id)).cloned().collect();
        for id in removed {
            delta.groups.remove(&mut self.scene.groups, &id);
        }
        let mut loaded = None;
        let has_programs = self.scene.hosts.values().any(|host| host.program.is_some());
        for (id, mut view) in current {
            for member in view.members.iter_mut().filter(|_| has_programs) {
                member.client = member_program(world, &member.id).unwrap_or_else(|| member.client.clone());
            }
            if self.is_share(world, &id, &view) {
                let shares = self.share_views(world, &id, loaded.get_or_insert_with(|| world.share_partitions()));
                view.committed = shares.iter().map(|it| (it.partition.clone(), it.start)).collect();
                view.shares = Some(shares);
            }
            delta.groups.put(&mut self.scene.groups, id, view);
        }
    }

    /// Returns whether a group is a share group. Until a coordinator has it, that depends on its consumers.
    fn is_share(&self, world: &World, id: &str, view: &GroupView) -> bool {
        let mut hosts = self.scene.consumers_of(id).map(|(_, it)| it.host).filter(|host| !is_real_client(*host));
        let is_share = |host| world.consumer_on(HostId(host)).is_some_and(Consumer::is_share);
        world.is_share_group(id) || view.state == GroupState::Unknown && hosts.any(is_share)
    }
}

fn group_view(world: &World, info: GroupInfo) -> GroupView {
    GroupView {
        coordinator: world.coordinator(&info.id),
        state: GroupState::named(info.state),
        generation: info.generation,
        is_of_consumers: info.is_of_consumers,
        protocol: info.protocol,
        rebalance: info.rebalance,
        gathers: info.gathers,
        leader: info.leader,
        members: info.members,
        committed: info.committed,
        shares: None,
    }
}
