//! Finds the causes of the records that were lost, failed, skipped, or processed again, and of broken guarantees.

use super::flow::{Flow, Waits};
use super::history::StoredHarm;
use super::inquiry::Inquiry;
use super::obstacle::{GroupKind, Reason};
use super::origins::{Causes, Origin, Origins};
use super::wording::marked_name;
use super::{Client, ClientState, Episodes, MAX_BRIEF_WAIT, MIN_RECORD_WAIT, Member};
use crate::base::format::format_seconds;
use crate::base::reports::{Allowance, Harm, Loss};
use crate::base::{HostId, TopicPartition, member_name};
use crate::check::{GUARANTEES, Guarantee, skipped_at_start, skipped_uncommitted};
use crate::client::waits::Activity;
use crate::client::{Consumer, Reads, WaitingReads, WaitingWrites};
use crate::machine::{Fact, PositionFrom, SharePartitionEvent, ShareRecordEvent, qualified_partition};
use crate::sim::World;
use crate::wire::{ErrorCode, ErrorHandling};
use std::sync::Arc;

const RESUMED_AT_COMMIT: &str = "A partition's new owner starts at the committed offset, so it repeats anything processed after that. Committing \
     when partitions are revoked avoids that in a rebalance, but not after a crash, so an application has to tolerate \
     repeats.";

const RESUMED_BY_POLICY: &str =
    "Without a valid committed offset, a partition's owner starts wherever `auto.offset.reset` says.";

const ACKNOWLEDGED_EARLY: &str = " The leader acknowledged those records before its followers had copied them.";

/// A change of a group's position that may have skipped or repeated records.
#[derive(Clone, Debug, Default)]
pub(super) struct Jump {
    /// `None` if a rebalance or a command for the group set it.
    pub(super) causes: Option<Causes>,
    pub(super) detail: Option<String>,
}

impl World {
    /// Blames a producer's failed sends on whatever made the broker reject them, or made them time out.
    pub(super) fn blame_failed_sends(&mut self, host: HostId, topic: &Arc<str>, records: u32, error: ErrorCode) {
        let flows = self.episodes.clients.get(&Client::Producer(host)).into_iter().flat_map(|state| state.flows.iter());
        let stalls = flows.filter(|(tp, _)| tp.topic == *topic).filter_map(|(_, flow)| flow.waits());

        let name = marked_name(self, host);
        let causes = match error.treatment() {
            // A transaction fails if its consumer has been removed from its group.
            _ if matches!(error, ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION) => {
                self.episodes.origins.get(&Origin::Membership(host))
            }
            ErrorHandling::Fatal => self.episodes.origins.rejection(topic, error),
            _ => stalls.map(|waits| waits.causes(self.now())).collect(),
        };

        let producer = self.host(host).node.producer().filter(|_| error.treatment() != ErrorHandling::Fatal);
        let detail = match producer.and_then(|producer| WaitingWrites(producer).exceeded_limit()) {
            Some("retries") => format!("{name} got `{error}`, and had no `retries` left."),
            Some(timeout) => format!("{name} ran out of time (`{timeout}`)."),
            None => format!("{name} got `{error}`."),
        };
        let harm = Harm { failed: u64::from(records) * self.traffic_scale(), ..Harm::default() };
        let stored = StoredHarm::new(self.now(), causes, harm, Some(detail));
        self.episodes.history.add_harm(stored);
    }

    /// Notes that a consumer's position was set. The next review counts any records that this skipped.
    pub(super) fn note_jump(&mut self, host: HostId, tp: &TopicPartition, offset: i64, from: PositionFrom) {
        let Some(client) = self.episodes.readers.get(&host).cloned() else { return };
        let flow = self.episodes.clients.get_mut(&client).and_then(|state| state.flows.get_mut(tp));
        let previous = flow.and_then(|flow| flow.next_offset.replace(offset));
        let reset = (from == PositionFrom::Policy).then(|| self.explain_reset((host, &client), tp, previous, offset));

        if let Some(previous) = previous.filter(|_| from == PositionFrom::Truncation) {
            let detail = format!(
                "{} used the leader epoch to detect that `{tp}` was truncated, and went back from offset {previous} to \
                 {offset}.",
                marked_name(self, host)
            );
            let causes = Inquiry::new(self, &self.episodes.origins).loss_causes(tp);
            self.episodes.history.add_harm(StoredHarm::new(self.now(), causes, Harm::default(), Some(detail)));
        }

        if let Some(state) = self.episodes.clients.get_mut(&client) {
            state.resumed_from = Some(from);
            state.jump = Some(reset.or(state.jump.take()).unwrap_or_default());
        }
    }

    /// Says why a consumer that was at the offset `previous` had to use `auto.offset.reset`, which gave it `offset`.
    fn explain_reset(
        &mut self,
        (host, client): (HostId, &Client),
        tp: &TopicPartition,
        previous: Option<i64>,
        offset: i64,
    ) -> Jump {
        let (inquiry, now) = (Inquiry::new(self, &self.episodes.origins), self.now());
        let log = inquiry.registration(tp).and_then(|registration| self.replica(registration.leader, tp));
        let log_start = log.map_or(0, |log| log.log_start_offset());
        let (name, state) = (marked_name(self, host), self.episodes.clients.get(client));

        if previous.is_some_and(|previous| previous < log_start) {
            let deletion = inquiry.origin(Origin::Deletion(tp.topic.clone()));
            let how = if deletion.is_empty() { " by `retention.ms` or `retention.bytes`" } else { "" };
            let detail =
                format!("{name} used `auto.offset.reset`, because its next record in `{tp}` had been deleted{how}.");

            // Retention only catches up with a group that has been held up.
            let stall = state.and_then(|state| state.flows.get(tp)?.waits()).filter(|_| deletion.is_empty());
            return Jump { causes: Some(stall.map_or(deletion, |waits| waits.causes(now))), detail: Some(detail) };
        }

        if let Some((previous, log)) = previous.zip(log).filter(|(previous, log)| *previous > log.log_end_offset()) {
            let detail = format!(
                "{name} was at offset {previous} in `{tp}`, but the leader's log ended at {}. It had no leader epoch \
                 that showed where the log was truncated, so `auto.offset.reset` moved it to {offset}.",
                log.log_end_offset()
            );
            let causes = inquiry.loss_causes(tp);
            self.episodes.history.add_harm(StoredHarm::new(now, causes.clone(), Harm::default(), Some(detail)));
            return Jump { causes: Some(causes), detail: None };
        }

        // A new group that starts at the end of the log hasn't missed anything, but a running group has.
        let detail = format!("{name} had no valid offset for `{tp}`, so it used `auto.offset.reset`.");
        let added = inquiry.why_added(tp);
        let found_at = state.and_then(|state| state.found_at).unwrap_or(now);
        if previous.is_none() && offset > log_start && added.iter().any(|action| action.at > found_at) {
            let harm = Harm { skipped: (offset - log_start) as u64 * self.traffic_scale(), ..Harm::default() };
            self.episodes.history.add_harm(StoredHarm::new(now, added, harm, Some(detail.clone())));
        }
        Jump { causes: None, detail: Some(detail) }
    }

    /// Notes why a share group will deliver some records again, if that's what an event means.
    pub(super) fn note_redelivery(&mut self, group: &Arc<str>, tp: &TopicPartition, event: &SharePartitionEvent) {
        let trouble = |member: &str| {
            let host = self.episodes.decisions.host_of_member(member)?;
            let trouble = Inquiry::new(self, &self.episodes.origins).membership_trouble(host, self.consumer_on(host)?);
            trouble.map(|obstacle| obstacle.causes)
        };
        let (causes, detail) = match event {
            SharePartitionEvent::Records { event: ShareRecordEvent::LockExpired { member }, .. } => {
                let name = member_name::split(member).0;
                (trouble(member), Some(format!("`{name}`'s lock expired (`group.share.record.lock.duration.ms`).")))
            }
            SharePartitionEvent::Records { event: ShareRecordEvent::SessionClosed { member }, .. } => {
                (trouble(member), None)
            }
            SharePartitionEvent::Loaded { leader_epoch: 1.., .. } => {
                let detail = format!("The new leader of `{tp}` didn't know which records were already acquired.");
                (Some(self.episodes.origins.get(&Origin::Leader(tp.clone()))), Some(detail))
            }
            _ => return,
        };

        if let Some(state) = self.episodes.clients.get_mut(&Client::Group(group.clone())) {
            state.redelivery = Jump { causes, detail };
        }
    }

    /// Notes that a group is rebalancing again, because its coordinator couldn't store the last assignment.
    pub(super) fn note_unstored_assignment(&mut self, group: &str) {
        let obstacle = Inquiry::new(self, &self.episodes.origins).offsets_obstacle(group, true);
        let Some(obstacle) = obstacle.filter(|it| !it.reason.is_brief()) else { return };

        let detail = format!(
            "The coordinator has to store each of `{group}`'s assignments. Whenever that write fails or times out \
             (`offsets.commit.timeout.ms`), the rebalance starts over."
        );
        self.episodes.history.add_harm(StoredHarm::new(self.now(), obstacle.causes, Harm::default(), Some(detail)));
    }

    /// Blames a newly broken guarantee on whatever disturbed the partition or group that `fact` is about.
    pub(in crate::sim) fn blame_breach(&mut self, guarantee: Guarantee, what: &str, host: HostId, fact: &Fact) {
        let inquiry = Inquiry::new(self, &self.episodes.origins);
        let group =
            self.episodes.readers.get(&host).and_then(|client| Some((client, self.episodes.clients.get(client)?)));

        let causes = match (guarantee, fact) {
            (
                Guarantee::CommittedStable
                | Guarantee::HwMonotonic
                | Guarantee::NoDivergence
                | Guarantee::OffsetsMonotonic,
                Fact::Appended { partition, .. }
                | Fact::BecameFollower { partition, .. }
                | Fact::BecameLeader { partition, .. }
                | Fact::HighWatermark { partition, .. }
                | Fact::Replicated { partition, .. }
                | Fact::Truncated { partition, .. },
            ) => inquiry.loss_causes(partition),
            (Guarantee::OneOwner | Guarantee::CommittedWithinPolled | Guarantee::CopiedOnce, _)
                if let Some((Client::Group(group), state)) = group =>
            {
                self.episodes.origins.position_causes(group, state)
            }
            _ => Causes::default(),
        };

        let detail = format!("The check found that {what}.");
        let harm = StoredHarm::new(self.now(), causes, Harm::default(), Some(detail));
        self.episodes.history.add_harm(StoredHarm { broken: Some(GUARANTEES[guarantee as usize].1), ..harm });
    }
}

impl Origins {
    /// Returns what last set a group's positions: a command for the group, or else whatever started its rebalance.
    fn position_causes(&self, group: &Arc<str>, state: &ClientState) -> Causes {
        let rewind = self.get(&Origin::Rewind(group.clone()));

        // A member that keeps missing its poll deadline is already starting the next rebalance.
        let workloads = state.members.iter().filter_map(|member| Some(self.get(&Origin::Workload(member.host?))));
        let candidates = [rewind, state.rebalance_causes.clone(), workloads.collect(), state.earlier_causes.clone()];
        candidates.into_iter().find(|causes| !causes.is_empty()).unwrap_or_default()
    }
}

impl ClientState {
    /// Explains a rebalance that has ended, if it waited for a member that kept processing records, which isn't a stall.
    pub(super) fn explain_slow_rebalance(&self, world: &World) -> Option<StoredHarm> {
        let (waits, Some(end)) = self.rebalance_waits.as_ref()? else { return None };
        let busy_member = |waits: &Waits| {
            let busy = waits.spans().filter_map(|(start, next, obstacle)| match obstacle.reason {
                Reason::BusyMember { member, .. } => Some((next.unwrap_or(*end).since(start), member)),
                _ => None,
            });
            busy.max().filter(|(length, _)| *length > MAX_BRIEF_WAIT).map(|(_, member)| member)
        };

        let is_reported = self.flows.values().filter_map(Flow::waits).any(|stall| busy_member(stall).is_some());
        let member = marked_name(world, busy_member(waits).filter(|_| !is_reported)?);
        let detail = format!(
            "The rebalance took {}. It waited for {member} to poll, which can take up to `max.poll.interval.ms`.",
            format_seconds(end.since(waits.start()).0, 1),
        );
        Some(StoredHarm::new(*end, self.rebalance_causes.clone(), Harm::default(), Some(detail)))
    }
}

impl Episodes {
    /// Explains a consumer that has joined its group while its previous process is still a member.
    pub(super) fn note_second_membership(&mut self, world: &World, host: HostId) {
        let causes = self.origins.get(&Origin::Membership(host));
        let name = marked_name(world, host);
        let detail = format!("{name} came back as a new member, because it has no `group.instance.id`.");
        if !causes.is_empty()
            && world.consumer_on(host).is_some_and(|it| it.config().group_instance_id.is_none() && !it.is_share())
        {
            self.history.add_harm(StoredHarm::new(world.now(), causes, Harm::default(), Some(detail)));
        }
    }

    /// Explains a consumer that has taken the place of one of the `previous` members, whose process is still running.
    pub(super) fn note_shared_instance_id(&mut self, world: &World, host: HostId, previous: &[Member]) {
        let instance = |host: HostId| world.consumer_on(host)?.config().group_instance_id.as_deref();
        let Some(id) = instance(host) else { return };
        let mut others = previous.iter().filter_map(|member| member.host).filter(|other| *other != host);
        let Some(fenced) = others.find(|other| world.is_running(*other) && instance(*other) == Some(id)) else {
            return;
        };

        let [new, old] = [host, fenced].map(|host| marked_name(world, host));
        let detail =
            format!("{new} joined with the same `group.instance.id` as {old}, so the coordinator fenced {old}.");
        let causes = self.origins.get(&Origin::Membership(host));
        self.history.add_harm(StoredHarm::new(world.now(), causes, Harm::default(), Some(detail)));
    }

    /// Blames new losses on whatever changed their partitions' leaders.
    pub(super) fn count_losses(&mut self, world: &World) {
        let lost = world.lost().saturating_sub(self.history.counted_lost);
        if lost == 0 {
            return;
        }
        self.history.counted_lost += lost;

        // The newly lost records are in the most recent losses.
        let mut losses: Vec<&Loss> = Vec::new();
        let mut unaccounted = lost;
        for loss in world.losses().iter().rev() {
            losses.push(loss);
            unaccounted = unaccounted.saturating_sub(loss.records);
            if unaccounted == 0 {
                break;
            }
        }

        let inquiry = Inquiry::new(world, &self.origins);
        let causes = losses.iter().map(|loss| inquiry.loss_causes(&loss.partition)).collect();
        let detail = losses.first().map(|loss| {
            let how = if loss.causes == [Allowance::AcksOne] { ACKNOWLEDGED_EARLY } else { "" };
            format!("The loss in `{}` was {}.{how}", loss.partition, loss.cause())
        });
        let harm = Harm { lost: lost * world.traffic_scale(), ..Harm::default() };
        self.history.add_harm(StoredHarm::new(world.now(), causes, harm, detail));
    }

    /// Blames new duplicate writes on the stalls that made a producer retry. Counting them means reading the logs, so
    /// it's only done once those retries are over.
    pub(super) fn count_duplicate_writes(&mut self, world: &World) {
        let due = self.retried.iter().filter(|(_, (at, _))| world.now().since(*at) >= MIN_RECORD_WAIT);
        for topic in Vec::from_iter(due.map(|(topic, _)| topic.clone())) {
            if let Ok(total) = world.guarantee_state().duplicate_writes(&topic, world) {
                if let Some(harm) = self.uncounted_writes(world, &topic, total) {
                    self.history.add_harm(harm);
                }
                self.history.counted_writes.insert(topic.clone(), total);
            }
            self.retried.remove(&topic);
        }
    }

    /// Returns the harm if any of a retried topic's `total` duplicate writes are new.
    pub(super) fn uncounted_writes(&self, world: &World, topic: &Arc<str>, total: u64) -> Option<StoredHarm> {
        let (at, causes) = self.retried.get(topic)?.clone();
        let counted = self.history.counted_writes.get(topic).copied().unwrap_or(0);
        if total <= counted {
            return None;
        }

        // A real application can also send a record again itself.
        let detail = match world.real_clients.written_topics().any(|written| written == topic) {
            true => {
                "A producer resent records that were already stored. `enable.idempotence` discards the client's retries."
            }
            false => "A non-idempotent producer (see `enable.idempotence`) resent records that were already stored.",
        };
        let harm = Harm { duplicate_writes: (total - counted) * world.traffic_scale(), ..Harm::default() };
        Some(StoredHarm::new(at, causes, harm, Some(detail.into())))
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

            // A share group's rebalances don't repeat any records.
            let is_share = state.protocol == Some(GroupKind::Share);
            let jump = if is_share { Some(state.redelivery.clone()) } else { jump.filter(|_| harm.skipped > 0) };
            let Jump { causes, detail } = jump.unwrap_or_default();

            let is_zombie = |host: &HostId| {
                let has_partitions = world.consumer_on(*host).is_some_and(|it| !it.assigned().is_empty());
                has_partitions && world.is_working(*host) && state.members.iter().all(|it| it.host != Some(*host))
            };
            let consumers = self.readers.iter().filter(|(_, it)| *it == client && harm.duplicates > 0);
            let zombie = consumers.map(|(host, _)| *host).find(is_zombie);

            // A removed member keeps repeating records, however often the others rebalance.
            let removal = zombie.map(|host| self.origins.get(&Origin::Membership(host))).filter(|it| !it.is_empty());
            let position = || removal.unwrap_or_else(|| self.origins.position_causes(group, state));
            let causes = causes.or_else(|| (!is_share).then(position)).unwrap_or_default();

            let detail = detail.or_else(|| {
                let is_busy = |it| matches!(WaitingReads(it).activity(world.now()), Some(Activity::OtherWork { .. }));
                let name = marked_name(world, zombie.filter(|host| !world.consumer_on(*host).is_some_and(is_busy))?);
                Some(format!("{name} was removed from the group, but kept processing its old partitions."))
            });
            let detail = detail.or_else(|| {
                let inquiry = Inquiry::new(world, &self.origins);
                let is_outsider = |(host, consumer): &(HostId, &Consumer)| {
                    let prefix = world.prefix(world.cluster_of(*host));
                    matches!(consumer.reads(), Reads::All(_) | Reads::Partitions(_))
                        && inquiry.group_of(*host, consumer).is_some_and(|it| it == *group)
                        && consumer
                            .assigned()
                            .iter()
                            .any(|tp| state.flows.contains_key(&qualified_partition(prefix, tp)))
                };
                let is_shared = harm.duplicates > 0 && !state.members.is_empty();
                let name = marked_name(world, world.consumers().filter(|_| is_shared).find(is_outsider)?.0);
                Some(format!(
                    "{name} uses `assign()`, so it reads partitions that the group has also given to a member."
                ))
            });
            let detail = detail.or_else(|| match state.resumed_from.filter(|_| harm.duplicates > 0 && !is_share)? {
                PositionFrom::Committed => Some(RESUMED_AT_COMMIT.into()),
                PositionFrom::Policy => Some(RESUMED_BY_POLICY.into()),
                _ => None,
            });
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
