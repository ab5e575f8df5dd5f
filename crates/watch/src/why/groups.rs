//! Explains why a group rebalanced, and why members left or were removed.

use super::explainer::{Explainer, PastEvent, PastEventKind};
use crate::base::format::list;
use crate::base::{EventId, HostId, SimDuration, SimTime, TopicPartition};
use crate::machine::reasons::{POLL_TIMEOUT, Rebalance, Removal};
use crate::machine::{Assigned, Fact};
use crate::narrate::member_client;
use crate::wire::ApiKey;
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::text::{count, format_duration};

/// A wait at least this long is listed as a separate cause.
pub(super) const MIN_NOTABLE_WAIT: SimDuration = SimDuration::from_secs(1);

/// The largest group whose assignment is listed member by member.
const MAX_LISTED_MEMBERS: usize = 3;

impl Explainer<'_> {
    /// Explains a group event by the rebalance that caused it.
    pub(super) fn explain_group_event(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let cause = |text: String| Cause::new(event.id, event.at, CauseKind::Event, text);
        let subject = self.subject(event.host);
        match fact {
            Fact::GroupRebalancing { group, reason, .. } => {
                let mut causes = self.explain_membership_change(event, reason);
                causes.push(cause(format!("{subject} asked the members of {group} to rejoin.")));
                causes
            }
            Fact::MemberJoined { group, member, .. } => {
                let mut causes = self.explain_join(event, member);
                causes.push(cause(format!("{subject} added {} to {group}.", member_client(member))));
                causes
            }
            Fact::MemberRemoved { member, reason, .. } => self.explain_member_removal(event, member, reason),
            Fact::LeftGroup { reason, .. } => self.explain_leave(event, reason),
            Fact::GroupGeneration { group, generation, members, .. } => {
                let mut causes = self.explain_rebalance(event, group);
                let members = count(members.len() as i64, "member");
                causes.push(cause(format!("Group {group} started generation {generation} with {members}.")));
                causes
            }
            Fact::GroupAssigned { group, assignment, .. } => {
                let mut causes = self.explain_rebalance(event, group);
                let is_worker =
                    |to: &Assigned| self.host_named(&format!("worker {}", member_client(&to.member))).is_some();
                causes.push(cause(match assignment.iter().any(is_worker) {
                    true => format!("The workers in {group} divided up the connectors and tasks."),
                    false => format_assignment(group, assignment),
                }));
                causes
            }
            Fact::GroupTargeted { group, .. } => self.explain_target_assignment(event, group),
            Fact::MemberFenced { group, member, .. } => self.explain_member_fencing(event, group, member),
            Fact::MemberEpoch { group, member, joins: true, .. } => self.explain_member_entry(event, group, member),
            Fact::MemberEpoch { group, .. } => self.explain_reconciliation(event, group).unwrap_or_default(),
            Fact::PartitionsLost { .. } if let Some(fenced) = self.fencing_behind_loss(event.host, event.id) => {
                self.explain_event(fenced)
            }
            Fact::GroupEmpty { group, .. } => {
                let mut causes = self.explain_membership_change(event, "");
                causes.push(cause(format!("Group {group} has no members.")));
                causes
            }
            Fact::PartitionsAssigned { group, owned, .. } => {
                let mut causes = self.explain_rebalance(event, group);
                causes.push(cause(format!("{subject} has {}.", format_partitions(owned))));
                causes
            }
            Fact::PartitionsRevoked { group, partitions: revoked, .. }
            | Fact::PartitionsLost { group, partitions: revoked, .. } => {
                let mut causes = self.explain_rebalance(event, group);
                causes.push(cause(format!("{subject} no longer owns {}.", format_partitions(revoked))));
                causes
            }
            _ => Vec::new(),
        }
    }

    /// Explains what triggered a group's last rebalance, and what the rebalance waited for.
    pub(super) fn explain_rebalance(&self, event: &PastEvent, group: &str) -> Vec<Cause> {
        if let Some(causes) = self.explain_reconciliation(event, group) {
            return causes;
        }
        let start = self.facts_before(event.id).find_map(|(event, fact)| match fact {
            Fact::GroupRebalancing { group: other, generation, .. } if **other == *group => Some((event, *generation)),
            _ => None,
        });
        let Some((start, generation)) = start else { return Vec::new() };
        let mut causes = self.explain_event(start.id);
        let joined = self.after(start.id).take_while(|other| other.id <= event.id).find(|other| {
            matches!(&other.kind, PastEventKind::Fact(fact)
                if matches!(&**fact, Fact::GroupGeneration { group: other, .. } if **other == *group))
        });
        let Some(joined) = joined.filter(|joined| joined.at.since(start.at) >= MIN_NOTABLE_WAIT) else { return causes };
        let span = format_duration(joined.at.since(start.at));
        // An empty group has no members to notify. Instead, the first one to join waits for others.
        let was_empty = self.facts_before(start.id).find_map(|(_, fact)| match fact {
            Fact::GroupEmpty { group: other, .. } if **other == *group => Some(true),
            Fact::GroupGeneration { group: other, .. } if **other == *group => Some(false),
            _ => None,
        });
        if was_empty.unwrap_or(generation == 0) {
            let setting = self.node_setting("group.initial.rebalance.delay.ms", self.node_id(start), event.id);
            let text = format!("It waited {span} for more members.");
            causes.push(self.missing_cause((start.id, start.at), joined, &causes, text).with(setting));
        } else if let Some(member) = self.member_expired_at(joined) {
            let timeouts = self.member_host(member, joined.id).and_then(|host| self.member_timeouts(host, joined.id));
            let text = format!("It waited {span} for a missing member’s session to expire.");
            let mut waited = self.missing_cause((start.id, start.at), joined, &causes, text);
            waited.setting = timeouts.map(|(session, _)| Setting::known("session.timeout.ms", session));
            causes.push(waited);
        } else if let Some(member) = self.messages.sender(joined.id) {
            let text = format!("{} found out from its next heartbeat, {span} later.", self.subject(Some(member)));
            let setting = self.client_setting("heartbeat.interval.ms", Some(member));
            causes.push(Cause::new(joined.id, joined.at, CauseKind::Event, text).with(setting));
        }
        causes
    }

    /// Returns the member whose session expired at the time of `event`, which let the rebalance finish.
    fn member_expired_at(&self, event: &PastEvent) -> Option<&str> {
        let mut simultaneous =
            self.facts_before(event.id).take_while(|(other, _)| (other.at, other.host) == (event.at, event.host));
        simultaneous.find_map(|(_, fact)| match fact {
            Fact::MemberRemoved { member, reason, .. } if Removal::of(reason) == Some(Removal::SessionExpired) => {
                Some(&**member)
            }
            _ => None,
        })
    }

    /// Explains the membership change that triggered a rebalance.
    fn explain_membership_change(&self, event: &PastEvent, reason: &str) -> Vec<Cause> {
        for other in self.before(event.id).take_while(|other| other.is_in_same_step(event)) {
            let PastEventKind::Fact(fact) = &other.kind else { break };
            match &**fact {
                Fact::MemberJoined { member, .. } => return self.explain_join(other, member),
                Fact::MemberRemoved { member, reason, .. } => {
                    return self.explain_member_removal(other, member, reason);
                }
                _ => {}
            }
        }
        let member = self.messages.sender(event.id);
        let subject = self.subject(member);
        let cause = |text: String| Cause::new(event.id, event.at, CauseKind::Event, text);
        if Rebalance::of(reason) == Some(Rebalance::MetadataChanged) {
            let changed = self.facts_before(event.id).find(|(_, fact)| changes_topics(fact));
            let mut causes = changed.map_or_else(Vec::new, |(changed, _)| self.explain_event(changed.id));
            causes.push(cause(format!("{subject}, the group leader, saw that the partitions had changed.")));
            return causes;
        }
        match Rebalance::of(reason) {
            Some(Rebalance::SubscriptionChanged) => {
                vec![cause(format!("{subject} changed its subscription."))]
            }
            Some(Rebalance::OverCapacity) => {
                vec![cause("The group had more members than group.max.size.".into())]
            }
            _ => vec![cause(format!("{subject} rejoined."))],
        }
    }

    /// Explains why a member joined or rejoined.
    pub(super) fn explain_join(&self, event: &PastEvent, member: &str) -> Vec<Cause> {
        let Some(host) = self.messages.sender(event.id).or_else(|| self.member_host(member, event.id)) else {
            return Vec::new();
        };
        let since = self.before(event.id).filter(|other| other.host == Some(host)).find(|other| match &other.kind {
            PastEventKind::Started => true,
            PastEventKind::Fact(fact) => matches!(**fact, Fact::LeftGroup { .. }),
            _ => false,
        });
        let mut causes = match since {
            Some(started) if matches!(started.kind, PastEventKind::Started) => self.explain_start(started),
            Some(left) => match &left.kind {
                PastEventKind::Fact(fact) if is_poll_timeout(fact) => self.explain_event(left.id),
                _ => Vec::new(),
            },
            None => Vec::new(),
        };
        let text = format!("{} asked to join the group.", self.subject(Some(host)));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains why a member was removed from its group.
    pub(super) fn explain_member_removal(&self, event: &PastEvent, member: &str, reason: &str) -> Vec<Cause> {
        let Some(host) = self.member_host(member, event.id) else { return Vec::new() };
        let (name, timeouts) = (self.host_name(Some(host)), self.member_timeouts(host, event.id));
        let coordinator = self.subject(event.host);
        if Removal::of(reason) == Some(Removal::Left) {
            let left = self.before(event.id).find(|other| {
                other.host == Some(host)
                    && matches!(&other.kind, PastEventKind::Fact(fact) if matches!(**fact, Fact::LeftGroup { .. }))
            });
            return left.map_or_else(Vec::new, |left| self.explain_event(left.id));
        }
        let Some(to) = event.host else { return Vec::new() };
        let mut causes = self.explain_silence(host, to, event.id);
        let heartbeat_apis =
            [ApiKey::Heartbeat, ApiKey::SyncGroup, ApiKey::JoinGroup, ApiKey::ConsumerGroupHeartbeat].into_iter();
        let last = |api| self.messages.last_received((host, to), Some(api), (EventId(0), event.id));
        let share_heartbeat = last(ApiKey::ShareGroupHeartbeat);
        let last_heartbeat = heartbeat_apis.filter_map(last).max().max(share_heartbeat);
        let is_share = share_heartbeat.is_some() && last_heartbeat == share_heartbeat;
        // In the classic protocol, an accepted commit restarts the session timeout too.
        let restarts_session = |(_, at): &(EventId, SimTime)| {
            let is_timed_out = |(session, _)| event.at.since(*at).as_millis() as i64 >= i64::from(session);
            Removal::of(reason) == Some(Removal::SessionExpired) && timeouts.is_some_and(is_timed_out)
        };
        let commit =
            last(ApiKey::OffsetCommit).filter(restarts_session).filter(|commit| Some(*commit) > last_heartbeat);
        let awaited = if commit.is_some() { "heartbeat or commit" } else { "heartbeat" };
        let last_contact = commit.or(last_heartbeat).unwrap_or((event.id, event.at));
        let span = format_duration(event.at.since(last_contact.1));
        let (text, setting) = if Removal::of(reason) == Some(Removal::SessionExpired) {
            let setting = match timeouts {
                _ if is_share => self.node_setting("group.share.session.timeout.ms", self.node_id(event), event.id),
                Some((session, _)) => Setting::known("session.timeout.ms", session),
                None => self.coordinator_session_timeout(event),
            };
            (format!("{coordinator}, the coordinator, got no {awaited} from {name} for {span}."), Some(setting))
        } else {
            let setting = timeouts.map(|(_, rebalance)| Setting::known("max.poll.interval.ms", rebalance));
            (format!("{name} didn’t rejoin within {span}."), setting)
        };
        let mut missing = self.missing_cause(last_contact, event, &causes, text);
        missing.setting = setting;
        causes.push(missing);
        causes
    }

    /// Explains why a member left voluntarily.
    fn explain_leave(&self, event: &PastEvent, reason: &str) -> Vec<Cause> {
        let subject = self.subject(event.host);
        let left = Cause::new(event.id, event.at, CauseKind::Event, format!("{subject} left its group."));
        if reason != POLL_TIMEOUT {
            let is_close_command = |other: &&PastEvent| match &other.kind {
                PastEventKind::Command(_) => event.host.is_some_and(|host| self.closes_client(other, host)),
                _ => false,
            };
            let command = self
                .before(event.id)
                .take_while(|other| event.at.since(other.at) < SimDuration::from_secs(60))
                .find(is_close_command);
            return command.map(|command| self.command_cause(command)).into_iter().chain([left]).collect();
        }
        let interval =
            event.host.and_then(|host| self.member_timeouts(host, event.id)).map_or(0, |(_, interval)| interval);
        let span = SimDuration::from_millis(u64::from(interval.unsigned_abs()));
        let started = self
            .before(event.id)
            .find(|other| other.host == event.host && matches!(other.kind, PastEventKind::Started));
        let mut causes = started.map_or_else(Vec::new, |started| self.explain_start(started));
        let text = format!("{subject} didn’t poll for {}.", format_duration(span));
        let since: SimTime = event.at - span;
        let missing = Cause::new(event.id, since, CauseKind::Missing(span), text);
        causes.push(missing.with(Setting::known("max.poll.interval.ms", interval)));
        causes.push(left);
        causes
    }

    /// Explains which broker coordinates a group, or why none does.
    pub(super) fn explain_coordinator(&self, id: EventId, group: &str) -> Vec<Cause> {
        let Some(event) = self.event(id) else { return Vec::new() };
        let PastEventKind::Fact(fact) = &event.kind else { return Vec::new() };
        if let Fact::CoordinatorLoaded { partition, .. } = &**fact {
            return self.explain_coordinator_move(event, partition);
        }
        let mut causes = self.explain_event(id);
        causes.push(Cause::new(id, event.at, CauseKind::Event, format!("Group {group} has no coordinator.")));
        causes
    }

    /// Explains why a different broker now coordinates a partition's groups.
    pub(super) fn explain_coordinator_move(&self, event: &PastEvent, partition: &TopicPartition) -> Vec<Cause> {
        let mut causes =
            self.election_before(partition, event.id).map_or_else(Vec::new, |election| self.explain_event(election));
        let text =
            format!("{} loaded {partition} and became the coordinator for its groups.", self.subject(event.host));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Returns a setting of the client on `host`.
    pub(super) fn client_setting(&self, name: &str, host: Option<HostId>) -> Setting {
        let consumer_value = |consumer| {
            let settings = crate::queries::consumer_settings(consumer);
            settings.into_iter().find(|(known, _)| *known == name).map(|(_, value)| value.into())
        };
        let producer_value = |producer| {
            let settings = crate::queries::producer_settings(producer);
            settings.into_iter().find(|(known, _)| *known == name).map(|(_, value)| value.into())
        };
        let client = self.host_name(host);
        let value = self.world.consumer(&client).and_then(consumer_value);
        let value = value.or_else(|| self.world.producer(&client).and_then(producer_value));
        Setting { name: name.into(), value }
    }
}

/// Returns whether a member left because its application stopped polling.
fn is_poll_timeout(fact: &Fact) -> bool {
    matches!(fact, Fact::LeftGroup { reason, .. } if &**reason == POLL_TIMEOUT)
}

/// Returns whether a fact adds a partition to a user's topic, or deletes a topic.
pub(super) fn changes_topics(fact: &Fact) -> bool {
    match fact {
        Fact::PartitionChanged { partition, partition_epoch: 0, .. } => {
            !terrarium_model::scene::is_system_topic(&partition.topic)
        }
        Fact::TopicDeleted { .. } => true,
        _ => false,
    }
}

/// Formats an assignment as `c1 is assigned orders-0. c2 is assigned orders-1.`
fn format_assignment(group: &str, assignment: &[Assigned]) -> String {
    if assignment.len() > MAX_LISTED_MEMBERS {
        return format!("All {} members of {group} have their partitions.", assignment.len());
    }
    let format_member = |assigned: &Assigned| {
        format!("{} is assigned {}.", member_client(&assigned.member), format_partitions(&assigned.partitions))
    };
    assignment.iter().map(format_member).collect::<Vec<_>>().join(" ")
}

/// Formats partitions as `orders-0 and orders-1`, `7 partitions`, or `nothing`.
fn format_partitions(partitions: &[TopicPartition]) -> String {
    match partitions {
        [] => "nothing".into(),
        _ if partitions.len() <= 3 => list(partitions, "and"),
        _ => format!("{} partitions", partitions.len()),
    }
}
