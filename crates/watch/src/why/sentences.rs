//! Says what happened at one event, in the past tense. Earlier causes come from the event's grounds.

use super::explainer::{Explainer, PartitionState, PastEvent, PastEventKind};
use crate::base::format::{list, plural};
use crate::base::reports::{ElectionTrigger, ElectionWinner};
use crate::base::{EventId, SimDuration, Sort, TopicPartition};
use crate::machine::reasons::{ASSIGNMENT_NOT_STORED, Rebalance, Removal};
use crate::machine::{Assigned, Fact, ZkModeFact, ZooKeeperFact};
use crate::narrate::{broker_of, member_client, reasons, registration, znode_changes};
use crate::script::Statement;
use crate::sim::election_reason;
use crate::sim::episodes::grounds;
use crate::wire::ErrorCode;
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::scene::{BROKERS_ZNODE, CONTROLLER_ZNODE, ZnodeChange};
use terrarium_model::text::{capitalize, count, format_duration, format_ids};

/// The largest group whose assignment is listed member by member.
const MAX_LISTED_MEMBERS: usize = 3;

/// A sentence, and the setting that is responsible.
type Sentence = (String, Option<Setting>);

impl Explainer<'_> {
    /// Describes an event. It's empty if there's nothing to add to its grounds.
    pub(super) fn describe(&self, event: &PastEvent) -> Vec<Cause> {
        let subject = self.subject(event.host);
        let sentences = match &event.kind {
            PastEventKind::Command(_) => return vec![self.command_cause(event)],
            PastEventKind::Started if event.cause.is_none() => vec![(format!("{subject} started."), None)],
            PastEventKind::Exited if grounds(self.world, event.id).events.is_empty() => {
                vec![(format!("{subject} exited on its own."), None)]
            }
            PastEventKind::Fact(fact) if let Fact::PartitionChanged { partition, .. } = &**fact => {
                self.partition_sentences(event, fact, partition)
            }
            PastEventKind::Fact(fact) => {
                let text = self.zookeeper_text(event, fact).or_else(|| self.group_text(event, fact));
                Vec::from_iter(text.map(|text| (text, None)).or_else(|| self.cluster_sentence(event, fact)))
            }
            _ => Vec::new(),
        };
        let cause =
            |(text, setting): Sentence| Cause { setting, ..Cause::new(event.id, event.at, CauseKind::Event, text) };
        sentences.into_iter().map(cause).collect()
    }

    /// Explains which broker coordinates a group, or why none does.
    pub(super) fn explain_coordinator(&self, id: EventId, group: &str) -> Vec<Cause> {
        let mut causes = self.explain_event(id);
        let election = self.event(id).filter(|event| matches!(event.fact(), Some(Fact::PartitionChanged { .. })));
        causes.extend(
            election.map(|it| Cause::new(id, it.at, CauseKind::Event, format!("Group {group} has no coordinator."))),
        );
        causes
    }

    /// If an election left the ISR too small for `acks=all`, says so.
    pub(super) fn rejected_writes(&self, id: EventId) -> Option<Cause> {
        let event = self.event(id)?;
        let fact @ Fact::PartitionChanged { partition: tp, .. } = event.fact()? else { return None };
        let (before, now) = (self.partition_before(tp, id)?, PartitionState::from_fact(event, fact, tp)?);
        let setting = self.unmet_min_isr(tp, &now).filter(|_| now.leader.is_some() && now.leader != before.leader)?;
        let text = format!("The ISR has only {}, so writes with acks=all are rejected.", format_brokers(now.isr));
        Some(Cause::new(id, event.at, CauseKind::Event, text).with(setting))
    }

    fn cluster_sentence(&self, event: &PastEvent, fact: &Fact) -> Option<Sentence> {
        let (subject, controller) = (self.subject(event.host), self.controller_name(event.host));
        let setting = |name: &str, node: i32| Some(self.node_setting(name, node, event.id));

        let text = match fact {
            Fact::BrokerFenced { broker } => format!("{} fenced broker {broker}.", capitalize(&controller)),
            Fact::BrokerUnfenced { broker } => {
                format!(
                    "{} unfenced broker {broker}, which had caught up on the metadata log.",
                    capitalize(&controller)
                )
            }
            Fact::ControlledShutdown { broker } => {
                let text = format!("Broker {broker} asked {controller} for a controlled shutdown.");
                return Some((text, setting("controlled.shutdown.enable", *broker)));
            }
            Fact::ControllerActive { epoch } => {
                let elected =
                    format!("A majority voted for {controller}, so it became the active controller in epoch {epoch}.");
                match grounds(self.world, event.id).events.is_empty() {
                    true => elected,
                    false => elected + " Every broker’s session timeout started over.",
                }
            }

            Fact::TopicCreated { topic, .. } => {
                format!("Topic {topic} was created with {}.", count(self.initial_partitions(event, topic), "partition"))
            }
            Fact::TopicDeleted { topic } => format!("Topic {topic} was deleted."),
            Fact::TopicNotCreated { topic, error, message } => {
                let name = match &**topic {
                    "__consumer_offsets" => "offsets.topic.replication.factor",
                    _ => "default.replication.factor",
                };
                return Some(match *error {
                    ErrorCode::INVALID_REPLICATION_FACTOR => (
                        format!("Topic {topic} couldn’t be created, because too few brokers were available."),
                        setting(name, self.node_id(event.host)),
                    ),
                    _ => (format!("Topic {topic} couldn’t be created: {}.", message.trim_end_matches('.')), None),
                });
            }

            Fact::LogDirFailed { path, .. } => {
                format!("{subject} couldn’t write to {path}, so it took the replicas there offline.")
            }
            Fact::FatalFault { reason } => {
                format!("{subject} halted with a fatal error: {}.", reasons::display_text(reason))
            }
            Fact::CoordinatorLoaded { partition, .. } => {
                format!("{subject} loaded {partition} and became the coordinator for its groups.")
            }
            Fact::Throttled { client_id, quota, set_for, wait, .. } => {
                let wait = format_duration(*wait);
                let text = format!(
                    "{subject} throttled {client_id} for {wait} because that client exceeded the quota for {set_for}."
                );
                return Some((text, quota.split_once('=').map(|(name, limit)| Setting::known(name, limit))));
            }
            _ => return None,
        };
        Some((text, None))
    }

    fn initial_partitions(&self, creation: &PastEvent, topic: &str) -> i64 {
        // In ZooKeeper mode, the partitions' znodes are created after the topic's.
        let until = creation.at + SimDuration::from_secs(if self.has_zookeeper() { 5 } else { 0 });
        let facts = self.after(creation.id).take_while(|other| other.at <= until).filter_map(PastEvent::fact);
        let is_new = |fact: &&Fact| matches!(fact, Fact::PartitionChanged { partition, partition_epoch: 0, .. } if *partition.topic == *topic);
        facts.filter(is_new).count() as i64
    }

    fn zookeeper_text(&self, event: &PastEvent, fact: &Fact) -> Option<String> {
        let notified =
            |news: String| format!("A watch notified the controller ({}) that {news}.", self.host_name(event.host));
        let fact = match fact {
            Fact::ZooKeeper(fact) => fact,
            Fact::ZkMode(ZkModeFact::BrokerGone { broker }) => {
                return Some(notified(format!("broker {broker} was gone")));
            }
            Fact::ZkMode(ZkModeFact::BrokerJoined { broker }) => {
                return Some(notified(format!("broker {broker} was back")));
            }
            Fact::ControllerActive { epoch } if self.has_zookeeper() => {
                let subject = self.subject(event.host);
                return Some(format!(
                    "{subject} created {CONTROLLER_ZNODE} first, so it became the controller in epoch {epoch}."
                ));
            }
            _ => return None,
        };

        let deleted = znode_changes(fact).filter(|(change, _)| *change == ZnodeChange::Deleted);
        let deleted = Vec::from_iter(deleted.map(|(_, path)| path)).join(" and ");
        Some(match (fact, registration(fact)) {
            (ZooKeeperFact::Elected { sessions, .. }, _) => {
                let timeouts = if *sessions > 0 { " Every session’s timeout started over." } else { "" };
                format!("ZooKeeper server {} became the leader.{timeouts}", self.node_id(event.host))
            }
            (ZooKeeperFact::WatchFired { session, event }, _) => {
                format!("That triggered the {} watch for broker {}.", event.path, broker_of(session)?)
            }
            (ZooKeeperFact::SessionExpired { .. }, Some(_)) => {
                format!("ZooKeeper expired the broker’s session and deleted {deleted}.")
            }
            (ZooKeeperFact::SessionClosed { .. }, Some((broker, _))) => {
                format!("Broker {broker} closed its session, so ZooKeeper deleted {deleted}.")
            }
            (_, Some((broker, true))) => format!("Broker {broker} created {BROKERS_ZNODE}/{broker} in a new session."),
            _ if !deleted.is_empty() => format!("ZooKeeper deleted {deleted}."),
            _ => return None,
        })
    }

    fn partition_sentences(&self, event: &PastEvent, fact: &Fact, tp: &TopicPartition) -> Vec<Sentence> {
        let Some(now) = PartitionState::from_fact(event, fact, tp) else { return Vec::new() };
        let Some(before) = self.partition_before(tp, event.id) else {
            let leader = now.leader.map_or_else(|| "No broker".into(), |id| format!("Broker {id}"));
            return vec![(
                format!("{tp} was created (replicas: {}). {leader} is the leader.", format_ids(now.replicas)),
                None,
            )];
        };

        let commands =
            grounds(self.world, event.id).events.into_iter().filter_map(|id| self.statement(self.event(id)?));
        if commands.into_iter().any(|statement| matches!(statement, Statement::SetPartition(..))) {
            return forced_state_texts(tp, &now).map(|text| (text, None)).collect();
        }
        Vec::from_iter(match now.leader {
            Some(_) if let Some(text) = reassignment_text(tp, &before, &now) => Some((text, None)),
            None if before.leader.is_some() => Some(self.leaderless_sentence(event, tp, &before, &now)),
            Some(leader) if before.leader != now.leader => Some(self.election_sentence(event, tp, leader, &now)),
            _ => self.isr_sentence(tp, &before, &now),
        })
    }

    fn leaderless_sentence(
        &self,
        event: &PastEvent,
        tp: &TopicPartition,
        before: &PartitionState<'_>,
        now: &PartitionState<'_>,
    ) -> Sentence {
        // In ZooKeeper mode, a new controller elects the replacement in a second step.
        if self.has_zookeeper() && now.isr.iter().any(|id| Some(*id) != before.leader) {
            return (format!("The controller first removed the leader of {tp}."), None);
        }
        if now.replicas.len() == 1 {
            return (format!("{tp} has only one replica, so no other broker could lead it."), None);
        }
        let setting = self.topic_setting("unclean.leader.election.enable", &tp.topic, event.id);
        (format!("No in-sync replica of {tp} was available, so it had no leader."), Some(setting))
    }

    fn election_sentence(
        &self,
        event: &PastEvent,
        tp: &TopicPartition,
        leader: i32,
        now: &PartitionState<'_>,
    ) -> Sentence {
        let epoch = now.epoch;
        let reason = election_reason(self.world, event.id).map(|reason| (reason.trigger, reason.winner));
        let setting = match reason {
            Some((ElectionTrigger::UncleanRequest | ElectionTrigger::Command, _)) => None,
            Some((_, ElectionWinner::OutOfSync)) => {
                Some(self.topic_setting("unclean.leader.election.enable", &tp.topic, event.id))
            }
            Some((ElectionTrigger::ImbalanceCheck, _)) => {
                Some(self.node_setting("leader.imbalance.check.interval.seconds", self.node_id(event.host), event.id))
            }
            _ => None,
        };

        let text = match reason {
            Some((ElectionTrigger::UncleanRequest, ElectionWinner::OutOfSync)) => {
                format!(
                    "An operator forced an unclean election, so broker {leader} became the leader of {tp} in epoch {epoch}."
                )
            }
            Some((_, ElectionWinner::LastKnownLeader)) => {
                format!(
                    "The ISR and ELR were empty, so the last known leader, broker {leader}, took over {tp} in epoch {epoch}."
                )
            }
            Some((_, ElectionWinner::OutOfSync)) => {
                format!("Broker {leader} was out of sync but became the leader of {tp} anyway, in epoch {epoch}.")
            }
            Some((_, ElectionWinner::Eligible)) => {
                format!("Broker {leader}, an eligible leader replica, took over {tp} in epoch {epoch}.")
            }
            Some((ElectionTrigger::ImbalanceCheck, _)) => {
                format!("The controller’s periodic check gave {tp} back to broker {leader}, its preferred leader.")
            }
            Some((ElectionTrigger::PreferredRequest, _)) => {
                format!("Broker {leader}, the preferred leader, took {tp} back in epoch {epoch}.")
            }
            Some(_) => {
                format!(
                    "Broker {leader}, the first replica that’s in the ISR, became the leader of {tp} in epoch {epoch}."
                )
            }
            // No controller chose it, as when a user edits the partition's znode.
            None => format!("Broker {leader} became the leader of {tp} in epoch {epoch}."),
        };
        (text, setting)
    }

    fn isr_sentence(
        &self,
        tp: &TopicPartition,
        before: &PartitionState<'_>,
        now: &PartitionState<'_>,
    ) -> Option<Sentence> {
        let (removed, added) = (missing_from(now.isr, before.isr), missing_from(before.isr, now.isr));
        let in_sync = match now.isr {
            [only] => format!("Only broker {only} is in sync."),
            isr => format!("{} are in sync.", capitalize(&format_brokers(isr))),
        };
        if removed.is_empty() {
            let text = format!("{} joined the ISR of {tp}. {in_sync}", capitalize(&format_brokers(&added)));
            return (!added.is_empty()).then_some((text, None));
        }

        let setting = self.unmet_min_isr(tp, now);
        let consequence = if setting.is_some() { " Writes with acks=all are rejected." } else { "" };
        Some((
            format!("{} left the ISR of {tp}. {in_sync}{consequence}", capitalize(&format_brokers(&removed))),
            setting,
        ))
    }

    /// Returns `min.insync.replicas` if the ISR is smaller than that.
    fn unmet_min_isr(&self, tp: &TopicPartition, state: &PartitionState<'_>) -> Option<Setting> {
        let setting = self.topic_setting("min.insync.replicas", &tp.topic, state.id);
        let needed = setting.number()?.min(state.replicas.len() as i64);
        ((state.isr.len() as i64) < needed).then_some(setting)
    }

    fn group_text(&self, event: &PastEvent, fact: &Fact) -> Option<String> {
        let subject = self.subject(event.host);
        Some(match fact {
            Fact::MemberJoined { member, .. } => format!("{} asked to join the group.", member_client(member)),
            Fact::MemberRemoved { group, member, reason } => {
                let removed = format!("{subject}, the coordinator, removed {} from {group}", member_client(member));
                match Removal::of(reason)? {
                    Removal::Left | Removal::SessionExpired => format!("{removed}."),
                    Removal::DidNotJoin | Removal::DidNotSync => {
                        format!("{removed}, because that member didn’t finish rejoining in time.")
                    }
                    Removal::DidNotRevoke => format!("{removed}, because it didn’t revoke its partitions in time."),
                }
            }
            Fact::GroupRebalancing { group, reason, .. } => {
                let trigger = match Rebalance::of(reason) {
                    Some(Rebalance::MetadataChanged) => "The group leader saw that the partitions had changed. ",
                    Some(Rebalance::SubscriptionChanged) => "A member changed its subscription. ",
                    Some(Rebalance::OverCapacity) => "The group had more members than group.max.size. ",
                    None if reason.contains(ASSIGNMENT_NOT_STORED) => {
                        "The coordinator couldn’t write the assignment to __consumer_offsets. "
                    }
                    Some(Rebalance::Downgrade) | None => "",
                };
                format!("{trigger}{subject} asked the members of {group} to rejoin.")
            }
            Fact::GroupGeneration { group, generation, members, .. } => {
                format!("Group {group} started generation {generation} with {}.", count(members.len() as i64, "member"))
            }
            Fact::GroupAssigned { group, assignment, .. } => {
                let is_worker =
                    |to: &Assigned| self.host_named(&format!("worker {}", member_client(&to.member))).is_some();
                match assignment.iter().any(is_worker) {
                    true => format!("The workers in {group} divided up the connectors and tasks."),
                    false => format_assignment(group, assignment),
                }
            }
            Fact::GroupTargeted { group, .. } => {
                format!("{subject}, the coordinator for {group}, assigned the group’s partitions.")
            }
            Fact::GroupEmpty { group, .. } => format!("Group {group} has no members."),

            Fact::LeftGroup { .. } => format!("{subject} left its group."),
            Fact::MemberFenced { group, .. } => format!("{subject} learned that it was no longer a member of {group}."),
            Fact::MemberEpoch { group, joins: true, .. } => format!("{subject} joined {group}."),
            Fact::MemberEpoch { owned, .. } | Fact::PartitionsAssigned { owned, .. } => {
                format!("{subject} now owns {}.", format_partitions(owned))
            }
            Fact::PartitionsRevoked { partitions, .. } | Fact::PartitionsLost { partitions, .. } => {
                format!("{subject} no longer owns {}.", format_partitions(partitions))
            }
            _ => return None,
        })
    }
}

/// Describes what a `partition` command did, as it does for an imported cluster.
fn forced_state_texts(tp: &TopicPartition, now: &PartitionState<'_>) -> impl Iterator<Item = String> {
    let stalled = missing_from(now.isr, now.replicas);
    let stall = (!stalled.is_empty()).then(|| {
        format!("That stalled {tp} on {}. A stalled replica doesn’t fetch until you heal it.", format_brokers(&stalled))
    });
    let state = match now.leader {
        Some(leader) => format!("Broker {leader} leads {tp}, and the ISR has {}.", format_brokers(now.isr)),
        None => format!("{tp} has no leader."),
    };
    stall.into_iter().chain([state])
}

/// Describes the start, completion, or cancellation of a reassignment, if a change is one of those.
fn reassignment_text(tp: &TopicPartition, before: &PartitionState<'_>, now: &PartitionState<'_>) -> Option<String> {
    let removed = missing_from(now.replicas, before.replicas);
    let is_done =
        !now.is_reassigning() && (before.is_reassigning() || !missing_from(before.replicas, now.replicas).is_empty());
    if now.reassignment == before.reassignment && !is_done {
        return None;
    }

    let replicas = format_brokers(now.replicas);
    let is_canceled = removed.iter().all(|id| before.reassignment.0.contains(id));
    Some(match now.reassignment {
        ([], []) if is_canceled => format!("The reassignment of {tp} was canceled, so it stays on {replicas}."),
        ([], []) => format!(
            "All the new replicas of {tp} caught up, so it’s now on {replicas}. Broker {} is the leader.",
            now.leader?
        ),
        (to, []) => format!("{tp} started replicating to {}.", format_brokers(to)),
        ([], from) => format!("{tp} started moving off {}.", format_brokers(from)),
        (to, from) => format!("{tp} started moving from {} to {}.", format_brokers(from), format_brokers(to)),
    })
}

/// Returns the IDs in `all` that aren't in `present`.
fn missing_from(present: &[i32], all: &[i32]) -> Vec<i32> {
    all.iter().filter(|id| !present.contains(id)).copied().collect()
}

/// Formats broker IDs as `broker 2` or `brokers 1 and 3`.
fn format_brokers(ids: &[i32]) -> String {
    let mut ids = ids.to_vec();
    ids.order();
    format!("{} {}", plural(ids.len() as i64, "broker", "brokers"), format_ids(&ids))
}

/// Formats an assignment as `c1 is assigned orders-0. c2 is assigned orders-1.`
fn format_assignment(group: &str, assignment: &[Assigned]) -> String {
    if assignment.len() > MAX_LISTED_MEMBERS {
        let busy = assignment.iter().filter(|assigned| !assigned.partitions.is_empty()).count();
        let share = if busy == assignment.len() { "All".into() } else { format!("{busy} of the") };
        return format!("{share} {} members of {group} got partitions.", assignment.len());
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
