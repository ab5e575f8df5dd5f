//! Read-only views of groups, as their coordinators see them.

use super::clusters::Cluster;
use super::host::Node;
use super::world::World;
pub use crate::base::reports::MemberInfo;
use crate::base::{Countdown, HostId, SortedSet, TopicPartition};
use crate::broker::Broker;
use crate::broker::group::consumer::{ConsumerGroup, ConsumerMember, Partitions};
use crate::broker::group::{ClassicGroup, ClassicMember, GroupShard};
use crate::client::Consumer;
use crate::machine::qualified;
use crate::wire::StrBytes;
use crate::wire::consumer_protocol::Assignment;
use std::sync::Arc;

/// A group of consumers, or of other clients that use the group protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupInfo {
    pub id: Arc<str>,
    /// `Empty` or `Stable`. A classic group can also be `PreparingRebalance` or `CompletingRebalance`, and a consumer
    /// group can be `Assigning` or `Reconciling`.
    pub state: &'static str,
    /// A classic group's generation, or a consumer group's epoch.
    pub generation: i32,
    /// `true` if the coordinator computes assignments (KIP-848), and `false` for a classic group.
    pub is_of_consumers: bool,
    /// The assignor that the members voted for or the coordinator chose. `None` if the group has no members.
    pub protocol: Option<Arc<str>>,
    /// The member that computes assignments.
    pub leader: Option<Arc<str>>,
    /// During a rebalance, how long the coordinator will wait for members.
    pub rebalance: Option<Countdown>,
    /// Whether that wait is the initial delay, in which an empty group collects its first members.
    pub gathers: bool,
    /// Sorted by member ID.
    pub members: Vec<MemberInfo>,
    /// Each partition's committed offset, counting only commits that are durable in the log. For a share group, each
    /// partition's start offset.
    pub committed: Vec<(TopicPartition, i64)>,
}

fn to_arc_str(text: &StrBytes) -> Arc<str> {
    text.as_str().into()
}

fn classic_member(member: &ClassicMember, session: Option<Countdown>) -> MemberInfo {
    let assignment = Assignment::decode(member.assignment()).map(|assignment| assignment.partitions);
    MemberInfo {
        id: to_arc_str(member.member_id()),
        instance: member.group_instance_id().map(to_arc_str),
        client: to_arc_str(member.client_id()),
        host: to_arc_str(member.client_host()),
        assigned: assignment.unwrap_or_default(),
        target: None,
        awaits_join: member.is_awaiting_join(),
        awaits_sync: member.is_awaiting_sync(),
        session,
    }
}

impl World {
    /// Returns a group as its coordinator sees it.
    pub fn group(&self, group: &str) -> Option<GroupInfo> {
        self.group_on(self.coordinator(group)?, group)
    }

    /// Returns a group as one broker sees it.
    pub(super) fn group_on(&self, broker: i32, group: &str) -> Option<GroupInfo> {
        self.group_info(broker, group, true)
    }

    /// Returns a group's running consumers, in the order they were first started. Tools and copiers aren't included.
    pub fn group_consumers<'a>(&'a self, group: &'a str) -> impl Iterator<Item = (HostId, &'a Consumer)> {
        self.hosts().filter_map(move |(id, host)| match &host.node {
            Node::Consumer(consumer) if host.is_running && consumer.group() == Some(group) => Some((id, consumer)),
            _ => None,
        })
    }

    /// Returns how many partitions a group's members have revoked since its newest consumer started.
    pub fn revoked(&self, group: &str) -> u64 {
        self.guarantee_state().revoked(&self.trace_name(group))
    }

    /// Returns whether a coordinator has the group, or a consumer is configured to join it.
    pub(crate) fn group_exists(&self, group: &str) -> bool {
        self.group(group).is_some() || self.consumers().any(|(_, consumer)| consumer.group() == Some(group))
    }

    /// Like `group`, but without the members. `run until` calls this after every event, and listing a large group's
    /// members is slow.
    pub fn group_without_members(&self, group: &str) -> Option<GroupInfo> {
        self.group_info(self.coordinator(group)?, group, false)
    }

    fn group_info(&self, broker: i32, group: &str, include_members: bool) -> Option<GroupInfo> {
        let (cluster, local_name) = self.split_name(group);
        let shard = self.broker(broker)?.group_shard(local_name)?;
        let id = StrBytes::from_string(local_name.to_owned());
        let offset = |(topic, partition, offset): (&StrBytes, i32, i64)| {
            (TopicPartition::new(topic.as_str(), partition), offset)
        };
        // KafkaJS commits -1 or -2 to reset an offset, and consumers treat a negative offset as none.
        let committed = shard.committed_offsets(&id).map(offset).filter(|(_, offset)| *offset >= 0).collect();
        let mut info = match (shard.consumer_group(&id), shard.group(&id)) {
            (Some(consumer_group), _) => {
                self.consumer_group((cluster, shard), consumer_group, committed, include_members)
            }
            (None, Some(classic)) => classic_group(shard, classic, committed, include_members),
            (None, None) => self.share_group(group)?,
        };
        if let prefix @ Some(_) = self.prefix(cluster) {
            for (_, partitions) in info.members.iter_mut().filter_map(|member| member.target.as_mut()) {
                for tp in partitions {
                    tp.topic = qualified(prefix, &tp.topic);
                }
            }
            let assigned = info.members.iter_mut().flat_map(|member| &mut member.assigned);
            for tp in assigned.chain(info.committed.iter_mut().map(|(tp, _)| tp)) {
                tp.topic = qualified(prefix, &tp.topic);
            }
            info.id = qualified(prefix, local_name);
        }
        Some(info)
    }

    fn consumer_group(
        &self,
        (cluster, shard): (Cluster, &GroupShard),
        group: &ConsumerGroup,
        committed: Vec<(TopicPartition, i64)>,
        include_members: bool,
    ) -> GroupInfo {
        let member = |member: &ConsumerMember| MemberInfo {
            id: to_arc_str(&member.member_id),
            instance: member.instance.as_ref().map(to_arc_str),
            client: to_arc_str(&member.client_id),
            host: to_arc_str(&member.client_host),
            assigned: self.resolve_topic_names(cluster, &member.assigned),
            target: Some((member.epoch, self.resolve_topic_names(cluster, &group.target(&member.member_id)))),
            awaits_join: false,
            awaits_sync: false,
            session: shard.session(group.group_id(), &member.member_id),
        };
        GroupInfo {
            id: to_arc_str(group.group_id()),
            state: group.state().name(),
            generation: group.epoch(),
            is_of_consumers: true,
            protocol: group.members().next().map(|_| shard.assignor_of(group).name.into()),
            leader: None,
            rebalance: None,
            gathers: false,
            members: if include_members { group.members().map(member).collect() } else { Vec::new() },
            committed,
        }
    }

    /// Resolves topic IDs to names, skipping topics that no longer exist.
    fn resolve_topic_names(&self, cluster: Cluster, partitions: &Partitions) -> Vec<TopicPartition> {
        let topics = self.metadata_of(cluster).map(|metadata| metadata.topics());
        let name = |id| topics.and_then(|topics| topics.by_id(id)).map(|topic| Arc::<str>::from(&*topic.name));
        partitions.each().filter_map(|(topic, index)| Some(TopicPartition::new(name(topic)?, index))).collect()
    }

    /// Returns every group that a running broker coordinates, sorted by ID.
    pub fn groups(&self) -> Vec<GroupInfo> {
        let brokers = |cluster| self.servers_of(cluster).filter_map(|(_, server)| server.broker());
        let shard_group_ids = |shard: &GroupShard| {
            let classic = shard.groups().map(|group| group.group_id().to_string());
            classic.chain(shard.consumer_groups().map(|group| group.group_id().to_string())).collect::<Vec<_>>()
        };
        let broker_group_ids = |broker: &Broker| {
            let mut ids: Vec<String> = broker.group_shards().flat_map(shard_group_ids).collect();
            ids.extend(broker.share_groups().iter().map(|group| group.id.to_string()));
            ids
        };
        let ids =
            |cluster| brokers(cluster).flat_map(broker_group_ids).map(move |id| qualified(self.prefix(cluster), &id));
        let ids: SortedSet<Arc<str>> = self.clusters().flat_map(ids).collect();
        ids.iter().filter_map(|id| self.group(id)).collect()
    }
}

fn classic_group(
    shard: &GroupShard,
    group: &ClassicGroup,
    committed: Vec<(TopicPartition, i64)>,
    include_members: bool,
) -> GroupInfo {
    let id = group.group_id();
    let rebalance = shard.rebalance(id);
    let member = |member: &ClassicMember| classic_member(member, shard.session(id, member.member_id()));
    GroupInfo {
        id: to_arc_str(id),
        state: group.state().name(),
        generation: group.generation(),
        is_of_consumers: false,
        protocol: group.protocol_name().map(to_arc_str),
        leader: group.leader().map(to_arc_str),
        rebalance: rebalance.map(|(countdown, _)| countdown),
        gathers: rebalance.is_some_and(|(_, is_initial_delay)| is_initial_delay),
        members: if include_members { group.members().map(member).collect() } else { Vec::new() },
        committed,
    }
}
