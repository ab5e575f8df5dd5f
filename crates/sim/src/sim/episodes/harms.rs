//! Finds the causes of the records that were lost, failed, skipped, or processed again.

use super::history::StoredHarm;
use super::inquiry::Inquiry;
use super::origins::{Causes, Origin};
use super::wording::marked_name;
use super::{Client, Episodes};
use crate::base::reports::{Harm, Loss};
use crate::base::{HostId, TopicPartition};
use crate::check::{skipped_at_start, skipped_uncommitted};
use crate::client::admin::Throwable;
use crate::machine::PositionFrom;
use crate::sim::World;
use crate::wire::ErrorCode;
use std::sync::Arc;

/// A change of a group's position that may have skipped records.
#[derive(Clone, Debug)]
pub(super) struct Jump {
    /// `None` if a rebalance or a command for the group set it.
    causes: Option<Causes>,
    detail: Option<String>,
}

impl World {
    /// Blames the records that a producer has just failed on an ACL, or else on whatever has stalled the producer.
    pub(super) fn blame_failed_sends(&mut self, host: HostId, topic: &Arc<str>, records: u32, error: ErrorCode) {
        let flows = self.episodes.clients.get(&Client::Producer(host)).into_iter().flat_map(|state| state.flows.iter());
        let stalls = flows.filter(|(tp, _)| tp.topic == *topic).filter_map(|(_, flow)| flow.waits());
        let causes = match error {
            ErrorCode::TOPIC_AUTHORIZATION_FAILED => self.episodes.origins.acl(topic),
            _ => stalls.map(|waits| waits.causes(self.now())).collect(),
        };

        let name = marked_name(self, host);
        let detail = match Throwable::of(error, None).is_retriable() {
            true => {
                format!("{name} ran out of time or retries (`delivery.timeout.ms`, `max.block.ms`, and `retries`).")
            }
            false => format!("{name} got `{error}`."),
        };
        let harm = Harm { failed: u64::from(records) * self.traffic_scale(), ..Harm::default() };
        let stored = StoredHarm::new(self.now(), causes, harm, Some(detail));
        self.episodes.history.add_harm(stored);
    }

    /// Notes that a consumer's position was set. The next review counts any records that this skipped.
    pub(super) fn note_jump(&mut self, host: HostId, tp: &TopicPartition, offset: i64, from: PositionFrom) {
        let Some(client) = self.episodes.readers.get(&host).cloned() else { return };
        let leader = Inquiry::new(self, &self.episodes.origins).registration(tp).map(|it| it.leader);
        let log_start = leader.and_then(|leader| self.replica(leader, tp)).map_or(0, |log| log.log_start_offset());
        let name = marked_name(self, host);

        let Some(state) = self.episodes.clients.get_mut(&client) else { return };
        let previous = state.flows.get_mut(tp).and_then(|flow| flow.next_offset.replace(offset));
        let jump = match from {
            PositionFrom::Policy if previous.is_some_and(|previous| previous < log_start) => Jump {
                causes: Some(self.episodes.origins.get(&Origin::Deletion(tp.topic.clone()))),
                detail: Some(format!(
                    "{name}'s next record in `{tp}` had been deleted, so it used `auto.offset.reset`."
                )),
            },
            PositionFrom::Policy => Jump {
                causes: None,
                detail: Some(format!("{name} had no valid offset for `{tp}`, so it used `auto.offset.reset`.")),
            },
            _ => state.jump.take().unwrap_or(Jump { causes: None, detail: None }),
        };
        state.jump = Some(jump);
    }
}

impl Episodes {
    /// Blames new losses on whatever changed their partitions' leaders.
    pub(super) fn count_losses(&mut self, world: &World) {
        let lost = world.lost().saturating_sub(self.history.counted_lost);
        if lost == 0 {
            return;
        }
        self.history.counted_lost += lost;

        let mut losses: Vec<&Loss> = Vec::new();
        for loss in world.losses().iter().rev() {
            if losses.iter().map(|it| it.records).sum::<u64>() < lost {
                losses.push(loss);
            }
        }

        let inquiry = Inquiry::new(world, &self.origins);
        let causes = losses.iter().map(|loss| inquiry.loss_causes(&loss.partition)).collect();
        let detail = losses.first().map(|loss| format!("The loss in `{}` was {}.", loss.partition, loss.cause()));
        let harm = Harm { lost: lost * world.traffic_scale(), ..Harm::default() };
        self.history.add_harm(StoredHarm::new(world.now(), causes, harm, detail));
    }

    /// Blames new duplicates and skipped records on whatever set their group's position.
    pub(super) fn count_group_harm(&mut self, world: &World) {
        let (guarantees, scale) = (world.guarantee_state(), world.traffic_scale());
        for (client, state) in self.clients.iter_mut() {
            let Client::Group(group) = client else { continue };
            let mut harm = Harm::default();

            let total = guarantees.duplicates(group);
            harm.duplicates = total.saturating_sub(std::mem::replace(&mut state.counted.duplicates, total)) * scale;

            // A new group that starts at the end of the log hasn't missed anything.
            let jump = state.jump.take();
            if jump.is_some() {
                let all = guarantees.skipped(group) + skipped_uncommitted(guarantees, group);
                let total = all.saturating_sub(skipped_at_start(guarantees, group));
                harm.skipped = total.saturating_sub(std::mem::replace(&mut state.counted.skipped, total)) * scale;
            }
            if harm == Harm::default() {
                continue;
            }

            let Jump { causes, detail } =
                jump.filter(|_| harm.skipped > 0).unwrap_or(Jump { causes: None, detail: None });
            let rewind = Some(self.origins.get(&Origin::Rewind(group.clone()))).filter(|causes| !causes.is_empty());
            let causes = causes.or(rewind).unwrap_or_else(|| state.rebalance_causes.clone());
            self.history.add_harm(StoredHarm::new(world.now(), causes, harm, detail));
        }
    }
}

impl Inquiry<'_> {
    /// A record is only lost once no replica has it, so whatever took each one out shares the blame.
    fn loss_causes(&self, tp: &TopicPartition) -> Causes {
        let replicas = self.registration(tp).map_or(&[][..], |registration| &registration.replicas);
        let origins = replicas.iter().map(|id| Origin::Isr(tp.clone(), *id));
        let origins = origins.chain([Origin::Leader(tp.clone()), Origin::Unreplicated(tp.clone())]);
        origins.map(|origin| self.origin(origin)).collect()
    }
}
