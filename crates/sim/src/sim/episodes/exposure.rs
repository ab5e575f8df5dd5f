//! Finds the command that exposed a partition to an earlier fault, such as by moving it to a broker that had crashed.

use super::MAX_BRIEF_WAIT;
use super::flow::{Flow, RECOVERY_TIME};
use super::inquiry::Inquiry;
use super::obstacle::{Obstacle, Reason, SlowPart};
use super::origins::{Causes, Origin};
use crate::base::TopicPartition;

impl Inquiry<'_> {
    /// Adds whatever exposed a partition to an obstacle.
    pub(super) fn with_exposure(&self, obstacle: Obstacle, tp: &TopicPartition, flow: &Flow) -> Obstacle {
        // A delay only shows once the election that started the stall is over.
        let is_starting =
            flow.waits().is_none_or(|waits| !obstacle.is_certain && self.now.since(waits.start()) <= RECOVERY_TIME);

        // Once the stall has started, an exposure only counts if it's also a cause of the first wait.
        let mut exposure = self.exposure(&obstacle, tp);
        if let Some(waits) = flow.waits().filter(|_| !is_starting) {
            exposure = exposure.among(&waits.all[0].1.causes);
        }
        obstacle.blaming(&exposure)
    }

    /// If a partition was only exposed to an obstacle later, neither command could stall it without the other.
    pub(super) fn only_if_exposed(&self, obstacle: Obstacle, tp: &TopicPartition) -> Obstacle {
        let mut exposure = self.exposure(&obstacle, tp);
        exposure.remove(&obstacle.causes);
        if exposure.is_empty() { obstacle } else { obstacle.blaming(&exposure).only_aggravating() }
    }

    fn exposure(&self, obstacle: &Obstacle, tp: &TopicPartition) -> Causes {
        // A partition's roles have nothing to do with a coordinator's trouble.
        let neighbor = obstacle.via.as_ref();
        let is_own_topic = neighbor.is_none_or(|other| other.topic == tp.topic);
        let Some(failed_at) = obstacle.causes.latest().filter(|_| is_own_topic) else { return Causes::default() };
        let Some(registration) = self.registration(tp) else { return Causes::default() };
        let is_involved = |id: i32| self.world.host_of_node(id).is_some_and(|host| obstacle.reason.involves(host));

        // A delay comes and goes wherever the leader is, so an election only explains the stall that follows it.
        let earliest = if obstacle.is_certain { failed_at } else { failed_at.max(self.now - MAX_BRIEF_WAIT) };

        // An election can choose the faulty broker, or make two partitions share a producer's connection.
        let mut causes = Causes::default();
        let was_exposed = obstacle.is_certain && self.origins.former_leader(tp, failed_at) == Some(registration.leader);
        if neighbor.is_some() || is_involved(registration.leader) && !was_exposed {
            let has_moved = |tp: &&TopicPartition| self.origins.moved_at.get(*tp).is_some_and(|at| *at >= earliest);
            let moved = [tp].into_iter().chain(neighbor).filter(has_moved);
            causes = moved.map(|tp| self.origin(Origin::Leader(tp.clone()))).collect();
        }

        // A reassignment can give that broker a replica.
        for id in registration.replicas.iter().filter(|id| is_involved(**id)) {
            let reassignment = self.origin(Origin::Replica(tp.clone(), *id));
            if obstacle.causes.iter().any(|fault| reassignment.latest() >= Some(fault.at)) {
                causes.add(&reassignment);
            }
        }

        // After a reset, a new connection takes several round trips on the slow link.
        if let Reason::Slow { part: SlowPart::Link(other), host } = obstacle.reason {
            let reset = self.origin(Origin::reset(host, other));
            if reset.latest() >= Some(earliest) {
                causes.add(&reset);
            }
        }
        causes
    }
}
