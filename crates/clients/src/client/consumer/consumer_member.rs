//! A member of a group of the consumer protocol (KIP-848, `AbstractMembershipManager`). Its coordinator tells it what it
//! shall have; it gives up what is missing there, takes what is new, and says so. Other members do not wait for it, but for
//! the partitions that it has to give up.
//!
//! Its application has a rebalance listener, as that of a classic member, so partitions change hands while it polls.
//! Heartbeats (`group_heartbeat`) go on at any time.

use super::Consumer;
use super::classic_member::Generation;
use super::group_heartbeat::GroupHeartbeat;
use super::membership::Protocol;
use crate::base::{SimTime, SortedMap, SortedSet, TopicPartition, member_name, uuid_text};
use crate::machine::{Ctx, Fact, Mutant};
use std::sync::Arc;
use uuid::Uuid;

/// What a member is doing (`MemberState`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum MemberState {
    /// It is in no group.
    #[default]
    Unsubscribed,
    /// It asks to be taken in.
    Joining,
    /// It is on its way to what it was assigned.
    Reconciling,
    /// It has what it was assigned, and its next heartbeat says so.
    Acknowledging,
    /// It has what it was assigned, and its coordinator knows.
    Stable,
    /// Its coordinator does not know it any more: it gives up what it had, and joins again.
    Fenced,
    /// It has left because its application did not poll: when that polls again, it does the same.
    Stale,
    /// It was told something that nothing can be done about.
    Fatal,
}

/// Partitions by their topics' ids.
pub(super) type ByTopic = SortedMap<Uuid, SortedSet<i32>>;

/// What a member was assigned, and how many assignments came before: one that comes again after another is news.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LocalAssignment {
    count: u64,
    pub(super) partitions: ByTopic,
}

/// A reconciliation that waits for its commit.
#[derive(Clone, Debug)]
struct Reconciliation {
    /// What it will have, as far as the topics' names are known.
    to: LocalAssignment,
    partitions: SortedSet<TopicPartition>,
    /// Until when the commit is waited for.
    until: SimTime,
}

/// A member of a consumer group.
#[derive(Clone, Debug, Default)]
pub(super) struct ConsumerMember {
    /// Its id, which it makes itself and keeps as long as its process lives.
    member_id: Arc<str>,
    /// The name under which the trace speaks of it.
    name: Arc<str>,
    /// Its epoch; 0 while it is in no group.
    epoch: i32,
    pub(super) state: MemberState,
    /// What the coordinator has assigned, and what of it the member has.
    target: Option<LocalAssignment>,
    pub(super) current: Option<LocalAssignment>,
    reconciliation: Option<Reconciliation>,
    /// The names of topics that it was assigned, which metadata may not have any more.
    names: SortedMap<Uuid, Arc<str>>,
    pub(super) heartbeat: GroupHeartbeat,
}

impl ConsumerMember {
    /// Its id and epoch, as they stand in commits.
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

    /// The topics whose partitions it was assigned.
    pub(super) fn assigned_topics(&self) -> SortedSet<Uuid> {
        self.target.iter().flat_map(|target| target.partitions.keys()).copied().collect()
    }

    /// It begins with nothing (`transitionToJoining`).
    fn join(&mut self) {
        self.forget(MemberState::Joining);
    }

    /// It is out of its group: what it was assigned counts no more.
    pub(super) fn forget(&mut self, state: MemberState) {
        (self.state, self.epoch) = (state, 0);
        (self.target, self.current, self.reconciliation) = (None, None, None);
        self.names.clear();
    }

    /// The coordinator assigns (`processAssignmentReceived`).
    pub(super) fn assign(&mut self, partitions: ByTopic) {
        if self.target.as_ref().is_none_or(|target| target.partitions != partitions) {
            let count = self.target.as_ref().map_or(0, |target| target.count + 1);
            self.target = Some(LocalAssignment { count, partitions });
        }
        if !self.is_reconciled() {
            self.state = MemberState::Reconciling;
        } else if matches!(self.state, MemberState::Reconciling | MemberState::Joining) {
            self.state = MemberState::Stable;
        }
    }

    fn is_reconciled(&self) -> bool {
        self.current == self.target
    }

    /// A heartbeat says what it has.
    pub(super) fn acknowledged(&mut self) {
        if self.state == MemberState::Acknowledging {
            self.state = if self.is_reconciled() { MemberState::Stable } else { MemberState::Reconciling };
        }
    }
}

impl Consumer {
    /// The member, which is one of a consumer group.
    pub(super) fn consumer_member(&mut self) -> &mut ConsumerMember {
        match &mut self.member().protocol {
            Protocol::Consumer(member) => member,
            Protocol::Classic(_) => panic!("its group is of the classic protocol"),
        }
    }

    /// Makes the member's id, if it is one that makes it itself.
    pub(super) fn name_member(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(Protocol::Consumer(member)) = self.membership.as_mut().map(|member| &mut member.protocol) {
            member.member_id = uuid_text(ctx.rng().uuid()).into();
            let client = self.config.common.client_id.as_deref().unwrap_or(&self.name);
            member.name = member_name::of(client, &member.member_id).into();
        }
    }

    /// Its coordinator has told it an epoch.
    pub(super) fn enter_epoch(&mut self, epoch: i32, ctx: &mut Ctx<'_>) {
        let member = self.consumer_member();
        let joins = member.state == MemberState::Joining;
        if std::mem::replace(&mut member.epoch, epoch) == epoch {
            return;
        }
        let owned = self.subscription.assigned().into_iter().collect();
        let member = self.member();
        ctx.fact(Fact::MemberEpoch { group: member.group.clone(), member: member.owner(), epoch, joins, owned });
    }

    /// What the application's thread does for its membership inside `poll` (`maybeReconcile`, and the calls of the
    /// listener).
    pub(super) fn reconcile(&mut self, ctx: &mut Ctx<'_>) {
        let state = self.consumer_member().state;
        match state {
            MemberState::Unsubscribed if self.subscription.is_pattern() && !self.net.metadata().is_known() => {}
            MemberState::Unsubscribed => {
                self.consumer_member().join();
                self.again = true;
            }
            MemberState::Fenced | MemberState::Stale => {
                let lost = self.subscription.assigned();
                if !lost.is_empty() {
                    self.tell_lost(lost.into_iter().collect(), ctx);
                    self.subscription.assign(&SortedSet::new());
                }
                self.consumer_member().join();
                self.again = true;
            }
            MemberState::Reconciling => self.go_to_target(ctx),
            _ => {}
        }
    }

    fn go_to_target(&mut self, ctx: &mut Ctx<'_>) {
        let Some(reconciliation) = self.consumer_member().reconciliation.take() else {
            return self.begin_reconciliation(ctx);
        };
        let until = reconciliation.until;
        if self.config.commits_by_itself() && until > ctx.now() && !self.committed_before_rebalance(ctx) {
            self.consumer_member().reconciliation = Some(reconciliation);
            return self.wake(until);
        }
        self.commits.before_rebalance = None;
        self.take_assignment(reconciliation, ctx);
    }

    /// Looks at what it shall have, and stops reading what it shall not.
    fn begin_reconciliation(&mut self, ctx: &mut Ctx<'_>) {
        let Some(target) = self.consumer_member().target.clone() else { return };
        let (to, partitions) = self.resolve(target);
        let member = self.consumer_member();
        // As long as a topic's name is missing, there may be nothing to do.
        if member.current.as_ref().is_some_and(|current| current.partitions == to.partitions) {
            member.current = Some(to);
            member.state = MemberState::Acknowledging;
            self.again = true;
            return;
        }
        for (tp, position) in self.subscription.iter_mut() {
            position.pending_revocation = !partitions.contains(tp);
        }
        let until = ctx.now() + self.config.max_poll_interval;
        self.consumer_member().reconciliation = Some(Reconciliation { to, partitions, until });
        self.again = true;
    }

    /// An assignment as far as the names of its topics are known; metadata is asked for the others.
    fn resolve(&mut self, target: LocalAssignment) -> (LocalAssignment, SortedSet<TopicPartition>) {
        let (mut known, mut partitions) = (ByTopic::new(), SortedSet::new());
        for (topic, indexes) in target.partitions {
            let named = self.net.metadata().name_of(topic).cloned();
            let member = self.consumer_member();
            let Some(name) = named.or_else(|| member.names.get(&topic).cloned()) else {
                self.net.metadata_mut().request_refresh();
                continue;
            };
            member.names.insert(topic, name.clone());
            partitions.extend(indexes.iter().map(|index| TopicPartition::new(name.clone(), *index)));
            known.insert(topic, indexes);
        }
        (LocalAssignment { partitions: known, ..target }, partitions)
    }

    /// Gives up what it shall not have, takes what it shall, and will say so at once (`revokeAndAssign`).
    fn take_assignment(&mut self, reconciliation: Reconciliation, ctx: &mut Ctx<'_>) {
        let Reconciliation { to, partitions, .. } = reconciliation;
        let partitions = match ctx.is_mutant(Mutant::MemberTakesEverything) {
            true => {
                self.subscription.topics.iter().flat_map(|topic| self.net.metadata().partitions_of(topic)).collect()
            }
            false => partitions,
        };
        let owned = self.subscription.assigned();
        let revoked: Vec<TopicPartition> = owned.difference(&partitions).cloned().collect();
        if !revoked.is_empty() {
            self.tell_revoked(revoked, ctx);
        }
        let added = partitions.difference(&owned).cloned().collect();
        self.subscription.assign(&partitions);
        self.tell_assigned(added, ctx);
        self.commits.auto_due = self.next_auto_commit(ctx.now());
        let member = self.consumer_member();
        member.names.retain(|topic, _| to.partitions.contains_key(topic));
        member.current = Some(to);
        member.state = MemberState::Acknowledging;
        self.again = true;
    }
}
