//! A group member that uses the consumer protocol (KIP-848, `AbstractMembershipManager`).
//!
//! The coordinator computes the assignment. A heartbeat response lists the partitions that the member can have now,
//! leaving out any that another member still owns. The member calls this its *target*, and *reconciles* what it owns
//! with it:
//!
//! 1. Resolve the target's topic IDs to names, and stop returning records from the partitions that aren't in it.
//! 2. Commit offsets if auto-commit is on, so that the next owner starts where this member stopped.
//! 3. Revoke the old partitions and add the new ones, calling the rebalance listener for both.
//! 4. Acknowledge, by listing the partitions that it now owns in a heartbeat.
//!
//! ```text
//! Unsubscribed --> Joining --> Reconciling --> Acknowledging --> Stable
//!                                   ^                              |
//!                                   +--------- new target ---------+
//! ```
//!
//! The coordinator only gives a partition to its new owner once the old owner has acknowledged the revocation or is out
//! of the group. So other members only wait for the partitions that this one has to revoke, and every member keeps
//! consuming the rest. A member that is fenced, or that stopped polling, loses its partitions without a commit and
//! rejoins with epoch 0.
//!
//! As with a classic member, the application has a rebalance listener, so partitions only change hands inside `poll`.
//! Heartbeats (`group_heartbeat`) are sent at any time.

use super::Consumer;
use super::classic_member::Generation;
use super::group_heartbeat::GroupHeartbeat;
use super::membership::Protocol;
use crate::base::{SimTime, SortedMap, SortedSet, TopicPartition, member_name, uuid_text};
use crate::machine::logging::log;
use crate::machine::logging::loggers::{CONSUMER_MEMBERSHIP, SHARE_MEMBERSHIP};
use crate::machine::{Ctx, Fact, Mutant};
use std::sync::Arc;
use uuid::Uuid;

/// Kafka's `MemberState`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum MemberState {
    /// Not in a group.
    #[default]
    Unsubscribed,
    /// Asking to join.
    Joining,
    /// Moving to its target assignment.
    Reconciling,
    /// Reconciled. The next heartbeat will tell the coordinator.
    Acknowledging,
    /// Reconciled and acknowledged.
    Stable,
    /// The coordinator no longer recognizes it. It drops its partitions and rejoins.
    Fenced,
    /// It left because the application stopped polling. On the next poll, it drops its partitions and rejoins.
    Stale,
    /// It received a fatal error.
    Fatal,
}

pub(super) type PartitionsByTopicId = SortedMap<Uuid, SortedSet<i32>>;

/// An assignment and its sequence number, so that an assignment that comes back after a different one counts as new.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LocalAssignment {
    local_epoch: u64,
    pub(super) partitions: PartitionsByTopicId,
}

/// A reconciliation that is waiting for its offset commit or for the rebalance listener.
#[derive(Clone, Debug)]
struct Reconciliation {
    /// The part of the target assignment whose topic names are known.
    resolved_target: LocalAssignment,
    partitions: SortedSet<TopicPartition>,
    /// The member epoch when the reconciliation started.
    epoch: i32,
    commit_deadline: SimTime,
    /// Whether the partitions have changed hands, so that only the rebalance listener has yet to return.
    is_applied: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ConsumerMember {
    /// The member generates this ID itself, and keeps it for the life of the process.
    member_id: Arc<str>,
    /// The member's name in the trace.
    name: Arc<str>,
    is_share: bool,
    /// Zero while it isn't in a group.
    epoch: i32,
    pub(super) state: MemberState,
    /// The coordinator's assignment. `current` is the part that the member has reconciled.
    target: Option<LocalAssignment>,
    pub(super) current: Option<LocalAssignment>,
    reconciliation: Option<Reconciliation>,
    /// The names of assigned topics, cached because they may disappear from the metadata.
    topic_names: SortedMap<Uuid, Arc<str>>,
    pub(super) heartbeat: GroupHeartbeat,
}

impl MemberState {
    fn name(self) -> &'static str {
        match self {
            Self::Unsubscribed => "UNSUBSCRIBED",
            Self::Joining => "JOINING",
            Self::Reconciling => "RECONCILING",
            Self::Acknowledging => "ACKNOWLEDGING",
            Self::Stable => "STABLE",
            Self::Fenced => "FENCED",
            Self::Stale => "STALE",
            Self::Fatal => "FATAL",
        }
    }
}

impl ConsumerMember {
    fn transition_to(&mut self, state: MemberState, ctx: &mut Ctx<'_>) {
        // Java's member passes through more states as it leaves. This logs the first of them.
        let is_leaving = self.is_in_group() && matches!(state, MemberState::Unsubscribed | MemberState::Stale);
        if state != self.state {
            log!(
                ctx,
                Info,
                if self.is_share { SHARE_MEMBERSHIP } else { CONSUMER_MEMBERSHIP },
                "Member {} with epoch {} transitioned from {} to {}.",
                self.member_id,
                self.epoch,
                self.state.name(),
                if is_leaving { "PREPARE_LEAVING" } else { state.name() }
            );
        }

        self.state = state;
    }

    /// Returns the member ID and epoch to use in commits.
    pub(super) fn generation(&self) -> Generation {
        let id = if self.epoch > 0 { self.epoch } else { -1 };
        Generation { id, member_id: self.member_id.clone(), protocol: None }
    }

    pub(super) fn epoch(&self) -> i32 {
        self.epoch
    }

    pub(super) fn member_id(&self) -> &Arc<str> {
        &self.member_id
    }

    pub(super) fn name(&self) -> &Arc<str> {
        &self.name
    }

    pub(super) fn is_in_group(&self) -> bool {
        use MemberState::{Acknowledging, Joining, Reconciling, Stable};
        matches!(self.state, Joining | Reconciling | Acknowledging | Stable)
    }

    pub(super) fn is_rebalancing(&self) -> bool {
        matches!(self.state, MemberState::Joining | MemberState::Reconciling | MemberState::Acknowledging)
    }

    /// Returns the IDs of the topics in the target assignment.
    pub(super) fn assigned_topics(&self) -> SortedSet<Uuid> {
        self.target.iter().flat_map(|target| target.partitions.keys()).copied().collect()
    }

    /// Starts joining with no assignment (`transitionToJoining`).
    fn join(&mut self, ctx: &mut Ctx<'_>) {
        self.reset_to(MemberState::Joining, ctx);
    }

    /// Clears the epoch and assignment, because the member is no longer in the group.
    pub(super) fn reset_to(&mut self, state: MemberState, ctx: &mut Ctx<'_>) {
        self.transition_to(state, ctx);
        self.epoch = 0;
        self.target = None;
        self.current = None;
        self.reconciliation = None;
        self.topic_names.clear();
    }

    /// Takes a target assignment from the coordinator (`processAssignmentReceived`).
    pub(super) fn set_target_assignment(&mut self, partitions: PartitionsByTopicId, ctx: &mut Ctx<'_>) {
        if self.target.as_ref().is_none_or(|target| target.partitions != partitions) {
            let local_epoch = self.target.as_ref().map_or(0, |target| target.local_epoch + 1);
            self.target = Some(LocalAssignment { local_epoch, partitions });
        }

        if !self.is_reconciled() {
            self.transition_to(MemberState::Reconciling, ctx);
        } else if matches!(self.state, MemberState::Reconciling | MemberState::Joining) {
            self.transition_to(MemberState::Stable, ctx);
        }
    }

    fn is_reconciled(&self) -> bool {
        self.current == self.target
    }

    /// Updates the state once a heartbeat has reported the current assignment.
    pub(super) fn on_heartbeat_sent(&mut self, ctx: &mut Ctx<'_>) {
        if self.state == MemberState::Acknowledging {
            self.transition_to(if self.is_reconciled() { MemberState::Stable } else { MemberState::Reconciling }, ctx);
        }
    }
}

impl Consumer {
    /// Returns the consumer protocol member. Panics if the group uses the classic protocol.
    pub(super) fn consumer_member(&mut self) -> &mut ConsumerMember {
        match &mut self.member().protocol {
            Protocol::Consumer(member) => member,
            Protocol::Classic(_) => panic!("expected the consumer group protocol"),
        }
    }

    /// Generates the member ID, if the group protocol leaves that to the client.
    pub(super) fn generate_member_id(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(Protocol::Consumer(member)) = self.membership.as_mut().map(|member| &mut member.protocol) {
            member.member_id = uuid_text(ctx.rng().uuid()).into();
            member.is_share = self.config.share.enabled;
            let client = self.config.common.client_id.as_deref().unwrap_or(&self.name);
            member.name = member_name::of(client, &member.member_id).into();
        }
    }

    /// Takes a member epoch from the coordinator.
    pub(super) fn update_member_epoch(&mut self, epoch: i32, ctx: &mut Ctx<'_>) {
        let member = self.consumer_member();
        let is_joining = member.state == MemberState::Joining;
        if std::mem::replace(&mut member.epoch, epoch) == epoch || self.is_share() {
            return;
        }

        let owned = self.subscription.assigned().into_iter().collect();
        let member = self.member();
        ctx.fact(Fact::MemberEpoch {
            group: member.group.clone(),
            member: member.owner_name(),
            epoch,
            joins: is_joining,
            owned,
        });
    }

    /// Does the application thread's membership work inside `poll` (`maybeReconcile` and the listener callbacks).
    pub(super) fn reconcile(&mut self, ctx: &mut Ctx<'_>) {
        let state = self.consumer_member().state;
        match state {
            // A pattern that the client resolves needs the cluster's topics before the member can subscribe.
            MemberState::Unsubscribed
                if self.subscription.is_pattern() && !self.net.metadata().has_been_refreshed() => {}
            MemberState::Unsubscribed => {
                self.consumer_member().join(ctx);
                self.needs_another_round = true;
            }
            MemberState::Fenced | MemberState::Stale => {
                // Other members may already own these partitions, so it's too late to commit their offsets.
                let lost = self.subscription.assigned();
                if !lost.is_empty() {
                    self.notify_partitions_lost(lost.into_iter().collect(), ctx);
                    self.subscription.assign(&SortedSet::new());
                }
                self.consumer_member().join(ctx);
                self.needs_another_round = true;
            }
            MemberState::Reconciling => self.advance_reconciliation(ctx),
            _ => {}
        }
    }

    /// Takes the next step of a reconciliation. Only one runs at a time, so a newer target waits for it to finish.
    fn advance_reconciliation(&mut self, ctx: &mut Ctx<'_>) {
        let Some(reconciliation) = self.consumer_member().reconciliation.take() else {
            return self.start_reconciliation(ctx);
        };
        if reconciliation.is_applied {
            return self.finish_reconciliation(reconciliation, ctx);
        }

        // Wait for the commit, but not past the rebalance timeout. The coordinator fences a member that takes longer
        // than that to revoke its partitions.
        let commit_deadline = reconciliation.commit_deadline;
        if self.config.is_auto_commit_enabled() && commit_deadline > ctx.now() && !self.commit_before_rebalance(ctx) {
            self.consumer_member().reconciliation = Some(reconciliation);
            return self.wake(commit_deadline);
        }

        self.commits.before_rebalance_result = None;
        self.revoke_and_assign(reconciliation, ctx);
    }

    /// Resolves the target assignment and stops consuming the partitions that will be revoked.
    fn start_reconciliation(&mut self, ctx: &mut Ctx<'_>) {
        let Some(target) = self.consumer_member().target.clone() else { return };
        let (resolved_target, partitions) = self.resolve_assignment(target);

        let member = self.consumer_member();
        // While a topic's name is unknown, there may be nothing to do.
        if member.current.as_ref().is_some_and(|current| current.partitions == resolved_target.partitions) {
            member.current = Some(resolved_target);
            member.transition_to(MemberState::Acknowledging, ctx);
            self.needs_another_round = true;
            return;
        }

        // Freeze the positions of the partitions to revoke, so that the commit covers every record returned from them.
        for (tp, position) in self.subscription.iter_mut() {
            position.pending_revocation = !partitions.contains(tp);
        }

        let commit_deadline = ctx.now() + self.config.max_poll_interval;
        let member = self.consumer_member();
        member.reconciliation = Some(Reconciliation {
            resolved_target,
            partitions,
            epoch: member.epoch,
            commit_deadline,
            is_applied: false,
        });
        self.needs_another_round = true;
    }

    /// Returns the part of an assignment whose topic names are known, and requests metadata for the rest.
    fn resolve_assignment(&mut self, target: LocalAssignment) -> (LocalAssignment, SortedSet<TopicPartition>) {
        let mut known = PartitionsByTopicId::new();
        let mut partitions = SortedSet::new();
        for (topic, indexes) in target.partitions {
            let metadata_name = self.net.metadata().name_of(topic).cloned();
            let member = self.consumer_member();
            let Some(name) = metadata_name.or_else(|| member.topic_names.get(&topic).cloned()) else {
                self.net.metadata_mut().request_refresh();
                continue;
            };

            member.topic_names.insert(topic, name.clone());
            partitions.extend(indexes.iter().map(|index| TopicPartition::new(name.clone(), *index)));
            known.insert(topic, indexes);
        }
        (LocalAssignment { partitions: known, ..target }, partitions)
    }

    /// Revokes the old partitions and adds the new ones (`revokeAndAssign`).
    fn revoke_and_assign(&mut self, reconciliation: Reconciliation, ctx: &mut Ctx<'_>) {
        let partitions = match ctx.is_mutant(Mutant::MemberTakesEverything) {
            true => {
                self.subscription.topics.iter().flat_map(|topic| self.net.metadata().partitions_of(topic)).collect()
            }
            false => reconciliation.partitions.clone(),
        };

        let owned = self.subscription.assigned();
        let revoked: Vec<TopicPartition> = owned.difference(&partitions).cloned().collect();
        if !revoked.is_empty() && !self.is_share() {
            self.notify_partitions_revoked(revoked, ctx);
        }

        let added = partitions.difference(&owned).cloned().collect();
        self.subscription.assign(&partitions);

        // Like Java's consumer, this finishes a reconciliation even if a newer target has replaced it. The coordinator
        // may have given the added partitions to another member in the new epoch.
        let member = self.consumer_member();
        let is_replaced = member
            .target
            .as_ref()
            .is_some_and(|target| target.local_epoch != reconciliation.resolved_target.local_epoch);
        let epoch = if is_replaced { reconciliation.epoch } else { member.generation().id };
        self.notify_partitions_assigned(added, epoch, ctx);

        self.commits.next_auto_commit_at = self.next_auto_commit(ctx.now());
        self.finish_reconciliation(Reconciliation { is_applied: true, ..reconciliation }, ctx);
    }

    /// Schedules an immediate acknowledgment, once the rebalance listener has returned.
    fn finish_reconciliation(&mut self, reconciliation: Reconciliation, ctx: &mut Ctx<'_>) {
        // The acknowledgment frees the revoked partitions for other members, so the application must be done with them.
        if self.is_in_listener(ctx) {
            self.consumer_member().reconciliation = Some(reconciliation);
            return;
        }

        let is_share = self.is_share();
        let member = self.consumer_member();
        let resolved_target = reconciliation.resolved_target;
        // A share consumer that joins with an empty assignment waits for its next regular heartbeat.
        let skips_acknowledgment = is_share && member.current.is_none() && member.assigned_topics().is_empty();

        member.topic_names.retain(|topic, _| resolved_target.partitions.contains_key(topic));
        member.current = Some(resolved_target);
        member.transition_to(if skips_acknowledgment { MemberState::Stable } else { MemberState::Acknowledging }, ctx);
        self.needs_another_round = true;
    }
}
