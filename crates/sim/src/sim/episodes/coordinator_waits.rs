//! Follows a group's wait to its coordinator, or to the share coordinator that stores its progress.

use super::client_waits::Caller;
use super::group_waits::Readers;
use super::inquiry::Inquiry;
use super::obstacle::{OFFSETS, Obstacle, Reason, last_of};
use super::origins::{Causes, Origin};
use crate::base::{HostId, SimDuration, TopicPartition, uuid_text};
use crate::broker::ShareStateWait;
use crate::client::waits::{BrokerWait, ClientWait};
use crate::client::{Consumer, WaitingReads};
use crate::machine::qualified;
use crate::sim::MemberInfo;
use std::sync::Arc;
use terrarium_protocol::network::ConnectionWait;

/// On a healthy network, a heartbeat is never this late.
const MIN_HEARTBEAT_DELAY: SimDuration = SimDuration::from_millis(250);

impl Inquiry<'_> {
    /// Returns a consumer's group, with its cluster's prefix.
    pub(super) fn group_of(&self, host: HostId, consumer: &Consumer) -> Option<Arc<str>> {
        Some(qualified(self.world.prefix(self.world.cluster_of(host)), consumer.group()?))
    }

    pub(super) fn offsets_partition(&self, group: &str) -> Option<TopicPartition> {
        let (cluster, name) = self.world.split_name(group);
        self.coordinator_partition(cluster, OFFSETS.name, name)
    }

    /// Returns a group's coordinator if it doesn't know that it's fenced, and has the offsets partition's only replica.
    pub(super) fn fenced_coordinator(&self, group: &str) -> Option<i32> {
        let tp = self.offsets_partition(group).filter(|tp| self.leader(tp).is_none())?;
        let [id] = self.registration(&tp)?.replicas[..] else { return None };
        self.is_unaware(self.world.host_of_node(id)?, &tp).then_some(id)
    }

    /// Returns what keeps a group's coordinator from working or, if it `has_to_write`, from storing anything.
    pub(super) fn offsets_obstacle(&self, group: &str, has_to_write: bool) -> Option<Obstacle> {
        self.offsets_outage(group, has_to_write).filter(|_| self.fenced_coordinator(group).is_none())
    }

    fn offsets_outage(&self, group: &str, has_to_write: bool) -> Option<Obstacle> {
        let Some(tp) = self.offsets_partition(group) else {
            return self.too_few_brokers(self.world.split_name(group).0, &OFFSETS);
        };
        let obstacle = if has_to_write { self.commit_obstacle(&tp) } else { self.leader_obstacle(&tp) };
        obstacle.map(|obstacle| obstacle.via(&tp).only_aggravating())
    }

    /// Returns what keeps a consumer's requests from being answered by its group's coordinator.
    pub(super) fn coordinator_path(&self, host: HostId, consumer: &Consumer, has_to_write: bool) -> Option<Obstacle> {
        let group = self.group_of(host, consumer)?;
        let waiting = WaitingReads(consumer);

        // A fenced coordinator only serves the consumers that have already found it, and can reach it.
        let is_reachable = |id: i32| self.world.host_of_node(id).is_some_and(|broker| self.cut(host, broker).is_none());
        let is_found = |id: i32| waiting.coordinator().is_some_and(|it| it.broker == id);
        let fenced = self.fenced_coordinator(&group).filter(|id| is_found(*id) && is_reachable(*id));
        let unavailable = self.offsets_outage(&group, has_to_write).filter(|_| fenced.is_none());
        if unavailable.as_ref().is_some_and(|it| it.is_certain) {
            return unavailable;
        } else if let Some(obstacle) = self.bootstrap_obstacle(host) {
            return Some(obstacle);
        }

        let caller = Caller { host, config: &consumer.config().common, lookup: waiting.coordinator_source() };
        let finding = || Obstacle::possible(Reason::FindingCoordinator { client: host }, Causes::default());
        let Some(tp) = self.offsets_partition(&group) else { return Some(finding()) };
        let coordinator = self.leader(&tp).or_else(|| self.world.host_of_node(fenced?))?;

        let own = self.unreachable(host, coordinator).or_else(|| match waiting.coordinator() {
            Some(wait) if self.world.host_of_node(wait.broker) == Some(coordinator) => {
                self.hang(caller, wait).or_else(|| self.broker_path(caller, wait, coordinator))
            }
            wait => {
                let hang = wait.or(caller.lookup).and_then(|wait| self.hang(caller, wait));
                let held = || self.old_coordinator_obstacle(wait.filter(|_| has_to_write)?, &tp);
                let hang = hang.or_else(held).or_else(|| self.stale_coordinator_lookup(&tp));
                Some(hang.unwrap_or_else(finding).blaming(&self.origin(Origin::Leader(tp.clone()))))
            }
        });
        last_of([unavailable, own])
    }

    /// Returns the coordinator's outage, if that's all that keeps a stuck consumer's partitions from another member.
    pub(super) fn blocked_handover(
        &self,
        (host, consumer): (HostId, &Consumer),
        readers: &Readers<'_>,
        own: &Obstacle,
    ) -> Option<Obstacle> {
        // A static member doesn't leave after its poll deadline, so it keeps its partitions for another session.
        let member = readers.members.iter().find(|member| member.host == Some(host));
        let session = member.filter(|_| consumer.config().group_instance_id.is_some()).map(|it| it.session_timeout);
        let waiting = WaitingReads(consumer);
        waiting.poll_deadline().filter(|at| waiting.is_stuck() && *at + session.unwrap_or_default() <= self.now)?;

        let outage = self.offsets_obstacle(readers.group?, true).filter(|it| it.is_certain)?;
        Some(outage.blaming(&own.causes))
    }

    /// Returns what is holding up a member's heartbeat, if it's overdue. It can be queued behind a commit.
    pub(super) fn late_heartbeat(
        &self,
        (host, consumer): (HostId, &Consumer),
        member: &MemberInfo,
    ) -> Option<Obstacle> {
        let due_at = member.session?.since + WaitingReads(consumer).heartbeat_interval();
        let path =
            (self.now.since(due_at) > MIN_HEARTBEAT_DELAY).then(|| self.coordinator_path(host, consumer, true))?;
        path.filter(|it| !it.causes.is_empty())
    }

    /// A coordinator that doesn't know that it has been replaced holds each write, because no follower fetches from it.
    fn old_coordinator_obstacle(&self, wait: BrokerWait, offsets: &TopicPartition) -> Option<Obstacle> {
        let is_sent = matches!(wait.connection, ConnectionWait::Response { .. });
        let broker = self.world.host_of_node(wait.broker).filter(|old| is_sent && self.is_unaware(*old, offsets))?;
        Some(Obstacle::possible(Reason::CutFromController { broker }, self.why_uninformed(broker)?).via(offsets))
    }

    /// A broker that is waiting for a controller's metadata keeps sending consumers to the old coordinator.
    fn stale_coordinator_lookup(&self, offsets: &TopicPartition) -> Option<Obstacle> {
        let leader = self.registration(offsets)?.leader;
        let is_stale =
            |broker: &HostId| self.cached_registration(*broker, offsets).is_some_and(|it| it.leader != leader);
        let brokers = self.world.brokers().map(|(host, _)| host).filter(|host| self.world.is_working(*host));
        let hang = brokers.filter(is_stale).find_map(|broker| self.hung_metadata_fetch(broker))?;
        Some(Obstacle { is_certain: false, ..hang.via(offsets) })
    }

    /// Returns the partition that stores a share group's progress in `tp`.
    fn share_state_partition(&self, readers: &Readers<'_>, tp: &TopicPartition) -> Option<TopicPartition> {
        let group = readers.group.filter(|_| readers.consumers.first().is_some_and(|(_, it)| it.is_share()))?;
        let (cluster, name) = self.world.split_name(group);
        let key = format!("{name}:{}:{}", uuid_text(self.world.guarantee_state().topic_id(&tp.topic)?), tp.partition);
        self.coordinator_partition(cluster, "__share_group_state", &key)
    }

    /// Returns what keeps a leader from storing a share group's progress.
    pub(super) fn share_state_obstacle(&self, readers: &Readers<'_>, tp: &TopicPartition) -> Option<Obstacle> {
        let state = self.share_state_partition(readers, tp)?;
        let link = || {
            let leader = self.leader(tp)?;
            let cut = self.leader(&state).and_then(|coordinator| self.unreachable(leader, coordinator));
            cut.or_else(|| self.share_call_obstacle(leader, tp, &state))
        };
        let obstacle = match self.commit_obstacle(&state).filter(|it| !it.reason.is_brief()) {
            // Even without that, the leader could be waiting for the coordinator that it has asked.
            Some(blocked) => Some(link().iter().fold(blocked, Obstacle::in_front_of)),
            None => link().or_else(|| self.slowness(self.leader(tp)?, self.leader(&state)?)),
        };
        obstacle.map(|obstacle| obstacle.via(&state))
    }

    /// Returns what keeps a broker from storing a share consumer's progress, if the consumer needs that broker to find
    /// a partition's new leader. It's either the old leader, or the broker that has its metadata request.
    pub(super) fn held_share_request(
        &self,
        readers: &Readers<'_>,
        consumer: &Consumer,
        wait: &ClientWait,
        tp: &TopicPartition,
    ) -> Option<Obstacle> {
        let state = self.share_state_partition(readers, tp)?;
        if let ClientWait::Leader(BrokerWait { broker, connection: ConnectionWait::Response { .. } }) = wait
            && let Some(obstacle) = self.share_call_obstacle(self.world.host_of_node(*broker)?, tp, &state)
        {
            return Some(obstacle.via(&state));
        }

        let lookup = WaitingReads(consumer).metadata_source()?;
        let others = self.partitions(tp.topic.clone());
        let mut neighbors =
            others.filter(|other| self.registration(other).is_some_and(|it| it.leader == lookup.broker));
        neighbors.find_map(|other| self.share_state_obstacle(readers, &other))
    }

    /// Returns what keeps a leader from reaching the share coordinator that has taken over a `state` partition.
    fn share_call_obstacle(&self, leader: HostId, tp: &TopicPartition, state: &TopicPartition) -> Option<Obstacle> {
        match ShareStateWait::of(self.world.broker_on(leader)?, &self.world.split_partition(tp).1)? {
            ShareStateWait::Coordinator(broker, connection) => {
                let old = self.world.host_of_node(broker)?;
                let timeout = self.world.broker_on(leader)?.config().request_timeout;
                let reason = Reason::OldShareCoordinator { leader, old, timeout };
                if let Some(hang) = self.dead_connection(leader, timeout, BrokerWait { broker, connection }) {
                    return Some(Obstacle { reason, ..hang });
                }

                // A coordinator that hasn't heard of its successor holds a write, because no follower fetches it.
                let causes = self.why_uninformed(old).filter(|_| self.leader(state) != Some(old))?;
                Some(Obstacle::possible(reason, causes).blaming(&self.origin(Origin::Leader(state.clone()))))
            }
            ShareStateWait::Backoff { until } => {
                let replicas = self.registration(state)?.replicas.iter().map(|id| Origin::Isr(state.clone(), *id));
                let causes = replicas.chain([Origin::Leader(state.clone())]).map(|it| self.origin(it)).collect();
                Some(Obstacle::possible(Reason::ShareBackoff { leader }, causes).until(until))
            }
        }
    }
}
