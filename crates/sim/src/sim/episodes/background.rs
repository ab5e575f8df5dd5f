//! Names the behavior of Kafka that leads to a stall, if the sentence for its longest wait leaves that out.

use super::Client;
use super::history::StoredStall;
use super::inquiry::Inquiry;
use super::obstacle::{OFFSETS, Obstacle, Reason};
use super::origins::Origin;
use crate::base::HostId;
use crate::base::reports::StallWait;

impl Inquiry<'_> {
    pub(super) fn background(&self, stall: &StoredStall) -> Option<&'static str> {
        let lengths = stall.waits.spans().map(|(start, next, it)| (next.unwrap_or(stall.end).since(start), it));
        let (length, obstacle) = lengths.max_by_key(|(length, _)| *length)?;
        let has_crashed = |host: HostId| self.origin(Origin::Crash(host)).overlaps(&obstacle.causes);
        let is_static = |host| self.world.consumer_on(host).is_some_and(|it| it.config().group_instance_id.is_some());

        Some(match obstacle.reason {
            // These two can last longer than their settings suggest.
            Reason::InitialDelay { delay } if length > delay + StallWait::SHORT => {
                "If another member joins during the initial delay, the coordinator extends it."
            }
            Reason::LaggingFollower { timeout, .. } if length > timeout + StallWait::SHORT => {
                "A leader only checks its followers periodically, so removing one can take 1.5 times \
                 `replica.lag.time.max.ms`."
            }

            Reason::MemberSession { is_static: true, .. } => {
                "A static member avoids a rebalance if it's back before its session expires, so a lower timeout leaves \
                 less time for a restart."
            }
            Reason::MemberSession { host: Some(host), .. } if has_crashed(host) => {
                "A consumer that crashes can't leave its group. One that calls `close()` leaves right away."
            }
            Reason::BusyMember { .. } => {
                "If a member doesn't poll within `max.poll.interval.ms`, it leaves the group, and its uncommitted \
                 records are processed again."
            }
            Reason::OnlyReplica { .. } if obstacle.via.as_ref().is_some_and(|tp| tp.topic.ends_with(OFFSETS.name)) => {
                "`__consumer_offsets` has only one replica. `offsets.topic.replication.factor` sets how many it's \
                 created with."
            }
            Reason::NoQuorum => {
                "A majority of the controllers must be up, so three can survive one failure, but two can't survive any."
            }
            Reason::Bootstrap { .. } => {
                "A client only needs `bootstrap.servers` to start. A running client already knows the other brokers."
            }
            Reason::Unassigned if obstacle.causes.iter().filter_map(|it| it.host).any(is_static) => {
                "A static member that restarts gets its old assignment back, even if its subscription has changed."
            }
            _ if self.is_waiting_for_replicas(stall, obstacle) => {
                "With `acks=all`, a write waits for every replica in the ISR, which must have at least \
                 `min.insync.replicas` members. For example, three replicas with a minimum of two can survive one \
                 failure."
            }
            Reason::BrokerSession { broker, .. } | Reason::ZooKeeperSession { broker, .. }
                if has_crashed(broker)
                    && obstacle.via.is_none()
                    && self.leaders(stall).any(|it| it == Some(broker)) =>
            {
                "The controller doesn't replace a crashed leader until that broker's session expires. Clients then \
                 refresh their metadata to find the new leader."
            }
            _ => return None,
        })
    }

    /// Returns the leader that each of a stall's partitions had when it started.
    fn leaders(&self, stall: &StoredStall) -> impl Iterator<Item = Option<HostId>> {
        stall.partitions.iter().map(|tp| {
            let former = self.origins.former_leader(tp, stall.waits.start());
            former.map_or_else(|| self.leader(tp), |id| self.world.host_of_node(id))
        })
    }

    /// Returns whether a producer's writes are only held up by their partitions' followers.
    fn is_waiting_for_replicas(&self, stall: &StoredStall, obstacle: &Obstacle) -> bool {
        let is_follower = |broker: HostId| self.leaders(stall).all(|leader| leader.is_some_and(|it| it != broker));
        let needs_followers = match obstacle.reason {
            Reason::BelowMinIsr { .. } | Reason::LaggingFollower { .. } => true,
            Reason::BrokerSession { broker, .. } | Reason::ZooKeeperSession { broker, .. } => is_follower(broker),
            _ => false,
        };

        let Client::Producer(host) = stall.client else { return false };
        let has_acks_all = self.world.host(host).node.producer().is_some_and(|it| it.config().acks == -1);
        has_acks_all && needs_followers && obstacle.via.is_none()
    }
}
