//! Finds the oldest record that is stuck right now, and sorts its obstacle into one of the few kinds that findings name.
//!
//! Only `settle` and experiments ask, once per simulated second, so other runs don't pay for it.

use super::group_waits::Progress;
use super::inquiry::Inquiry;
use super::obstacle::{Obstacle, Reason, SlowPart};
use super::roster::Roster;
use super::{Client, MIN_RECORD_WAIT};
use crate::base::reports::Blocker;
use crate::base::{HostId, SortedMap, TopicPartition};
use crate::client::{Producer, WaitingWrites};
use crate::machine::{qualified, qualified_partition};
use crate::sim::World;

impl World {
    /// Returns whether every partition is fully replicated, every group is stable, and no record is stuck.
    pub(crate) fn is_healthy(&self) -> bool {
        let mut members = self.consumers().filter(|(_, consumer)| consumer.group().is_some());
        self.under_replicated_partitions() + self.offline_partitions() == 0
            && members.all(|(_, consumer)| consumer.is_settled(self.now()))
            && self.groups().iter().all(|group| matches!(group.state, "Stable" | "Empty"))
            && self.write_blocker().is_none()
            && self.read_blocker().is_none()
    }

    /// Returns what blocks the oldest stuck write, if there is one.
    pub(crate) fn write_blocker(&self) -> Option<Blocker> {
        let waiting =
            self.producers().filter_map(|(host, producer)| Some((host, producer, WaitingWrites(producer).oldest()?)));
        let stuck = waiting
            .filter(|(_, producer, (since, _))| self.now().since(*since) >= MIN_RECORD_WAIT + producer.config().linger);
        let (host, producer, (_, partition)) = stuck.min_by_key(|(_, _, (since, _))| *since)?;
        let Some(partition) = partition else {
            return Some(self.topic_blocker(host, producer).unwrap_or(Blocker::Unknown));
        };

        let tp = qualified_partition(self.prefix(self.cluster_of(host)), partition);
        let obstacle = Inquiry::new(self, &self.episodes.origins).write_obstacle(host, producer, &tp);

        // With nothing in its way, a long queue that is still moving is just too long.
        let queue = producer.queues().get(partition).copied().unwrap_or_default();
        let otherwise = if queue.queued > 0 && queue.in_flight > 0 { Blocker::Throughput } else { Blocker::Unknown };
        Some(obstacle.and_then(|obstacle| self.classify(&obstacle)).unwrap_or(otherwise))
    }

    /// Returns what blocks any of the partitions that a producer writes to.
    pub(crate) fn topic_blocker(&self, host: HostId, producer: &Producer) -> Option<Blocker> {
        let inquiry = Inquiry::new(self, &self.episodes.origins);
        let topic = qualified(self.prefix(self.cluster_of(host)), producer.topic());
        let obstacles = inquiry.partitions(topic).filter_map(|tp| inquiry.write_obstacle(host, producer, &tp));
        obstacles.filter(|obstacle| obstacle.is_certain).find_map(|obstacle| self.classify(&obstacle))
    }

    /// Returns what blocks the oldest record that can't be read, if there is one. A record that is only waiting for
    /// a busy consumer isn't blocked.
    pub(crate) fn read_blocker(&self) -> Option<Blocker> {
        let share_positions = self.share_positions().map(|(group, tp, start, _)| (group, tp, start));
        let stuck = self.guarantee_state().positions().chain(share_positions).filter_map(|(group, tp, next)| {
            let (offset, age) =
                self.record_ages(tp, next, self.now()).next().filter(|(_, age)| *age >= MIN_RECORD_WAIT)?;
            Some((Client::Group(group[..].into()), (tp, offset, age)))
        });
        let mut by_group: SortedMap<Client, Vec<_>> = SortedMap::new();
        for (group, record) in stuck {
            by_group.entry(group).or_default().push(record);
        }

        let (inquiry, roster) = (Inquiry::new(self, &self.episodes.origins), Roster::of(self));
        let mut blocked = Vec::new();
        for (group, records) in by_group.iter() {
            let readers = roster.readers(group);
            blocked.extend(records.iter().filter_map(|(tp, offset, age)| {
                let next_offset = inquiry.committed_position(&readers, tp).map_or(*offset, |it| it.max(*offset));
                let obstacle = inquiry.read_obstacle(&readers, tp, Progress { next_offset, has_traffic: true })?;
                let is_flowing = |it: &Blocker| matches!(it, Blocker::Throughput | Blocker::BusyFollower);
                Some((*age, self.classify(&obstacle).filter(|blocker| !is_flowing(blocker))?))
            }));
        }
        blocked.into_iter().max().map(|(_, blocker)| blocker)
    }

    /// Returns `None` for the ordinary steps of a healthy client.
    fn classify(&self, obstacle: &Obstacle) -> Option<Blocker> {
        let is_internal = |tp: &TopicPartition| self.split_name(&tp.topic).1.starts_with("__");
        Some(match obstacle.reason {
            Reason::NoQuorum | Reason::NoEnsemble => Blocker::NoQuorum,
            _ if obstacle.is_certain && obstacle.via.as_ref().is_some_and(is_internal) => Blocker::NoCoordinator,
            Reason::TooFewBrokers { .. } => Blocker::NoCoordinator,
            Reason::NoLeader { .. }
            | Reason::NoEligibleReplica
            | Reason::OnlyReplica { .. }
            | Reason::UncleanElection { .. } => Blocker::Offline,
            Reason::BelowMinIsr { min_isr, replicas, .. } => Blocker::BelowMinIsr { replicas, min_isr },

            Reason::BrokerSession { .. }
            | Reason::ZooKeeperSession { .. }
            | Reason::ControllerSession { .. }
            | Reason::ControllerElection { .. }
            | Reason::SplitVote { .. }
            | Reason::NoBrokers { .. }
            | Reason::ZooKeeperElection
            | Reason::ZooKeeperConnection { .. }
            | Reason::ElectionCommit
            | Reason::OldSession { .. }
            | Reason::HeartbeatTimeout { .. }
            | Reason::BrokerStartup { .. }
            | Reason::BrokerShutdown { .. }
            | Reason::LeaderMetadata { .. }
            | Reason::CutFromController { .. }
            | Reason::StaleMetadata { .. }
            | Reason::FailedDisk { .. } => Blocker::BrokerDown,
            Reason::LaggingFollower { .. }
            | Reason::RejoiningFollower { .. }
            | Reason::IsrChange { .. }
            | Reason::OutOfSync { .. } => Blocker::SlowFollower,
            Reason::BusyFollower { .. } => Blocker::BusyFollower,

            Reason::RequestTimeout { .. } | Reason::ConnectTimeout { .. } | Reason::OldShareCoordinator { .. } => {
                Blocker::HungRequest
            }
            Reason::Cut { .. } | Reason::Frozen { .. } | Reason::Bootstrap { .. } | Reason::WrongAddress { .. } => {
                Blocker::ClientUnreachable
            }
            Reason::Slow { part: SlowPart::Disk, .. } => Blocker::SlowDisk,
            Reason::Slow { part: SlowPart::Link(_), .. } => Blocker::SlowLink,
            Reason::Slow { .. } | Reason::Throttled { .. } => Blocker::Throughput,

            Reason::NoConsumers => Blocker::NoConsumers,
            Reason::MemberSession { .. } | Reason::FencedJoin { .. } => Blocker::AbsentMember,
            Reason::Unassigned => Blocker::Unassigned,
            Reason::MetadataAge { .. } if !obstacle.is_certain => Blocker::Unassigned,
            Reason::MetadataAge { .. } => Blocker::Unknown,
            Reason::InitialDelay { .. }
            | Reason::BusyMember { .. }
            | Reason::NextHeartbeat { .. }
            | Reason::MissingMember { .. }
            | Reason::Listener { .. }
            | Reason::Closing { .. }
            | Reason::Rejoining => Blocker::Rebalance,
            Reason::FindingCoordinator { .. } if obstacle.is_certain => Blocker::Rebalance,
            _ => return None,
        })
    }
}
