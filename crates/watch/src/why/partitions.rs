//! Explains changes to a partition's leader, ISR, and replicas.

use super::cluster::{SortCauses, format_brokers};
use super::explainer::{Explainer, PartitionState, PastEvent, PastEventKind};
use crate::base::reports::{ElectionTrigger, ElectionWinner};
use crate::base::{EventId, HostId, SimDuration, TopicPartition};
use crate::machine::Fact;
use crate::script::Statement;
use crate::sim::election_reason;
use crate::wire::ApiKey;
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::text::{capitalize, format_duration, format_ids};

impl Explainer<'_> {
    /// Explains a partition change that the controller made.
    pub(super) fn explain_partition_change(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::PartitionChanged { partition: tp, .. } = fact else { return Vec::new() };
        let Some(now) = PartitionState::from_fact(event, fact, tp) else { return Vec::new() };
        let Some(before) = self.partition_before(tp, event.id) else {
            return self.explain_partition_creation(event, tp, &now);
        };
        if let Some(causes) = self.explain_reassignment(event, tp, (&before, &now)) {
            return causes;
        }
        if let Some(mut causes) = self.explain_set_by_command(event, &before, &now) {
            let state = match now.leader {
                Some(leader) => format!("Broker {leader} leads {tp}, and the ISR has {}.", format_brokers(now.isr)),
                None => format!("{tp} has no leader."),
            };
            causes.push(Cause::new(event.id, event.at, CauseKind::Event, state));
            return causes;
        }
        match now.leader {
            None if before.leader.is_some() => self.explain_leaderless(event, tp, (&before, &now)),
            Some(leader) if before.leader != now.leader => self.explain_election(event, tp, leader, (&before, &now)),
            _ => self.explain_isr_change(event, tp, (&before, &now)),
        }
    }

    /// Explains a change that a `partition` command made, as it does for an imported cluster.
    fn explain_set_by_command(
        &self,
        event: &PastEvent,
        before: &PartitionState<'_>,
        now: &PartitionState<'_>,
    ) -> Option<Vec<Cause>> {
        let tp = changed_partition(event)?;
        let mut command = self.command_since(
            before.id,
            event.id,
            |statement| matches!(statement, Statement::SetPartition(set, _) if set == tp),
        )?;
        command.text = format!("An import or a partition command set the leader and the ISR of {tp}.");
        let stalled = missing_from(now.isr, now.replicas);
        let stall = (!stalled.is_empty()).then(|| {
            let text = format!(
                "That stalled {tp} on {}. A stalled replica doesn’t fetch until you heal it.",
                format_brokers(&stalled)
            );
            Cause::new(event.id, event.at, CauseKind::Event, text)
        });
        Some([command].into_iter().chain(stall).collect())
    }

    fn explain_partition_creation(
        &self,
        event: &PastEvent,
        tp: &TopicPartition,
        now: &PartitionState<'_>,
    ) -> Vec<Cause> {
        let is_create_command = |statement: &Statement| match statement {
            Statement::Tool(tool) => tool.tool == "kafka-topics" && tool.args.iter().any(|word| **word == *tp.topic),
            _ => false,
        };
        let mut causes: Vec<Cause> = self.command_before(event.id, is_create_command).into_iter().collect();
        let (replicas, leader) =
            (format_ids(now.replicas), now.leader.map_or_else(|| "No broker".into(), |id| format!("Broker {id}")));
        let text = format!("{tp} was created (replicas: {replicas}). {leader} is the leader.");
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains the start, completion, or cancellation of a reassignment.
    fn explain_reassignment(
        &self,
        event: &PastEvent,
        tp: &TopicPartition,
        (before, now): (&PartitionState<'_>, &PartitionState<'_>),
    ) -> Option<Vec<Cause>> {
        let is_done = !now.is_reassigning()
            && (before.is_reassigning() || !missing_from(before.replicas, now.replicas).is_empty());
        if now.leader.is_none() || now.reassignment == before.reassignment && !is_done {
            return None;
        }
        let flags = ["--execute", "--cancel"];
        let is_reassign_command = |statement: &Statement| match statement {
            Statement::Tool(tool) if tool.tool == "kafka-reassign-partitions" => {
                tool.args.iter().any(|word| flags.contains(&word.as_str()))
            }
            _ => false,
        };
        let mut causes: Vec<Cause> = self.command_before(event.id, is_reassign_command).into_iter().collect();
        let cause = |text: String| Cause::new(event.id, event.at, CauseKind::Event, text);
        let replicas = format_brokers(now.replicas);
        let is_canceled =
            missing_from(now.replicas, before.replicas).iter().all(|id| before.reassignment.0.contains(id));
        causes.push(match (now.reassignment.0, now.reassignment.1) {
            ([], []) if is_canceled => {
                cause(format!("The reassignment of {tp} was canceled, so it stays on {replicas}."))
            }
            ([], []) => {
                let leader_text = now.leader.map_or_else(String::new, |id| format!(" Broker {id} is the leader."));
                cause(format!("All the new replicas of {tp} caught up, so it’s now on {replicas}.{leader_text}"))
            }
            (to, []) => cause(format!("{tp} started replicating to {}.", format_brokers(to))),
            ([], from) => cause(format!("{tp} started moving off {}.", format_brokers(from))),
            (to, from) => {
                cause(format!("{tp} started moving from {} to {}.", format_brokers(from), format_brokers(to)))
            }
        });
        Some(causes)
    }

    /// Explains why no replica could take over as the leader.
    fn explain_leaderless(
        &self,
        event: &PastEvent,
        tp: &TopicPartition,
        (before, now): (&PartitionState<'_>, &PartitionState<'_>),
    ) -> Vec<Cause> {
        let mut causes = self.explain_isr_shrinks(tp, EventId(event.id.0 + 1));
        if self.has_zookeeper() {
            // In ZooKeeper mode, the last member stays in the ISR.
            causes.extend(self.explain_broker_trigger(event, before, now));
            causes.sort_and_dedup();
            if now.isr.iter().any(|id| Some(*id) != before.leader) {
                let text = format!("The controller first removed the leader of {tp}.");
                causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
                return causes;
            }
        }
        let text = format!("No in-sync replica of {tp} was available, so it had no leader.");
        let setting = self.topic_setting("unclean.leader.election.enable", &tp.topic, event.id);
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text).with(setting));
        causes
    }

    fn explain_election(
        &self,
        event: &PastEvent,
        tp: &TopicPartition,
        leader: i32,
        (before, now): (&PartitionState<'_>, &PartitionState<'_>),
    ) -> Vec<Cause> {
        let epoch = now.epoch;
        let mut causes = Vec::new();
        if before.leader.is_none()
            && let Some(leader_removal) = self.leader_removal_before(tp, event.id)
        {
            causes.extend(self.explain_event(leader_removal));
        }
        causes.extend(self.explain_broker_trigger(event, before, now));

        let cause = |text: String| Cause::new(event.id, event.at, CauseKind::Event, text);
        let outcome = match election_reason(self.world, event.id).map(|reason| (reason.trigger, reason.winner)) {
            Some((ElectionTrigger::UncleanRequest, ElectionWinner::OutOfSync)) => {
                causes.extend(self.election_command(event));
                cause(format!(
                    "An operator forced an unclean election, so broker {leader} became the leader of {tp} in epoch \
                     {epoch}."
                ))
            }
            Some((_, ElectionWinner::LastKnownLeader)) => cause(format!(
                "The ISR and ELR were empty, so the last known leader, broker {leader}, took over {tp} in \
                 epoch {epoch}."
            )),
            Some((trigger, ElectionWinner::OutOfSync)) => {
                let setting = self.topic_setting("unclean.leader.election.enable", &tp.topic, event.id);
                let text =
                    format!("Broker {leader} was out of sync but became the leader of {tp} anyway, in epoch {epoch}.");
                if trigger == ElectionTrigger::Command { cause(text) } else { cause(text).with(setting) }
            }
            Some((_, ElectionWinner::Eligible)) => {
                cause(format!("Broker {leader}, an eligible leader replica, took over {tp} in epoch {epoch}."))
            }
            Some((trigger @ (ElectionTrigger::ImbalanceCheck | ElectionTrigger::PreferredRequest), _)) => {
                causes.extend(self.preferred_election_cause(event, leader, trigger));
                cause(format!("Broker {leader}, the preferred leader, took {tp} back in epoch {epoch}."))
            }
            Some(_) => {
                let rank = match now.isr.first() == Some(&leader) {
                    true => "first in the ISR",
                    false => "the first replica that’s in the ISR",
                };
                cause(format!("Broker {leader}, {rank}, became the leader of {tp} in epoch {epoch}."))
            }
            // No controller chose it, as when a user edits the partition's znode.
            None => cause(format!("Broker {leader} became the leader of {tp} in epoch {epoch}.")),
        };
        causes.push(outcome);
        causes
    }

    /// Returns the event that removed a partition's leader, if the partition still has none.
    pub(super) fn current_leader_removal(&self, tp: &TopicPartition) -> Option<EventId> {
        let end = EventId(u64::MAX);
        let has_leader = self.partition_before(tp, end)?.leader.is_some();
        if has_leader { None } else { self.leader_removal_before(tp, end) }
    }

    /// Returns the event that removed the leader of a partition that has none at `id`.
    fn leader_removal_before(&self, tp: &TopicPartition, id: EventId) -> Option<EventId> {
        let mut state = self.partition_before(tp, id)?;
        while let Some(before) = self.partition_before(tp, state.id) {
            if before.leader.is_some() {
                return Some(state.id);
            }
            state = before;
        }
        None
    }

    /// Returns the `kafka-leader-election.sh` command that ran shortly before an election, if there was one.
    fn election_command(&self, event: &PastEvent) -> Option<Cause> {
        let is_election_command =
            |statement: &Statement| matches!(statement, Statement::Tool(tool) if tool.tool == "kafka-leader-election");
        self.command_before(event.id, is_election_command)
            .filter(|command| event.at.since(command.at) < SimDuration::from_secs(10))
    }

    /// Returns the cause of a preferred election: an operator's request, or the controller's periodic check.
    fn preferred_election_cause(&self, event: &PastEvent, leader: i32, trigger: ElectionTrigger) -> Option<Cause> {
        if trigger == ElectionTrigger::PreferredRequest {
            return self.election_command(event);
        }
        let setting = self.node_setting("leader.imbalance.check.interval.seconds", self.node_id(event), event.id);
        let text = format!("The controller found that broker {leader} could lead again.");
        Some(Cause::new(event.id, event.at, CauseKind::Event, text).with(setting))
    }

    /// Explains every removal from a partition's ISR since it was last full.
    pub(super) fn explain_isr_shrinks(&self, tp: &TopicPartition, id: EventId) -> Vec<Cause> {
        let (mut fenced, mut causes): (Vec<(&PastEvent, i32)>, _) = (Vec::new(), Vec::new());
        let mut next = self.partition_before(tp, id);
        while let Some(now) = next.filter(|now| now.isr.len() < now.replicas.len()) {
            next = self.partition_before(tp, now.id);
            let Some((before, event)) = next.filter(|before| now.isr.len() < before.isr.len()).zip(self.event(now.id))
            else {
                continue;
            };
            match self.triggering_fencing(event, &before) {
                Some(fencing) => fenced.insert(0, fencing),
                None => causes.extend(self.isr_change_causes(event, &before, &now)),
            }
        }
        for simultaneous in fenced.chunk_by(|(a, _), (b, _)| a.at == b.at) {
            causes.extend(self.explain_fencings(simultaneous));
        }
        causes.sort_and_dedup();
        causes
    }

    /// Returns the broker whose fencing changed a partition, if there is one.
    fn triggering_fencing(&self, event: &PastEvent, before: &PartitionState<'_>) -> Option<(&PastEvent, i32)> {
        // The controller changes a broker's partitions first and fences it afterward.
        self.after(event.id).take_while(|other| other.is_in_same_step(event)).find_map(|other| match &other.kind {
            PastEventKind::Fact(fact) => match **fact {
                Fact::PartitionChanged { .. } => None,
                Fact::BrokerFenced { broker } => Some(before.isr.contains(&broker).then_some((other, broker))),
                _ => Some(None),
            },
            _ => Some(None),
        })?
    }

    /// Explains the broker event that changed a partition: the broker was fenced, requested a shutdown, or came back.
    fn explain_broker_trigger(
        &self,
        event: &PastEvent,
        before: &PartitionState<'_>,
        now: &PartitionState<'_>,
    ) -> Vec<Cause> {
        if self.has_zookeeper() {
            let causes = self.explain_zookeeper_broker_trigger(event, before, now);
            return if causes.is_empty() {
                self.explain_offline_replica(event, before.isr).unwrap_or_default()
            } else {
                causes
            };
        }
        if let Some((event, broker)) = self.triggering_fencing(event, before) {
            return self.explain_fencing(event, broker);
        }
        if let Some(causes) = self.explain_offline_replica(event, before.isr) {
            return causes;
        }
        let other_fact = |other_fact: &PastEvent| match &other_fact.kind {
            PastEventKind::Fact(fact) if !matches!(**fact, Fact::PartitionChanged { .. }) => {
                Some((other_fact.id, fact.clone()))
            }
            _ => None,
        };
        // An unfencing or a shutdown request comes before the partition changes.
        let preceding = self.before(event.id).take_while(|other| other.is_in_same_step(event)).find_map(other_fact);
        match preceding.and_then(|(id, fact)| Some((self.event(id)?, fact))) {
            Some((trigger, fact)) => match *fact {
                Fact::ControlledShutdown { broker } if before.isr.contains(&broker) => {
                    self.explain_controlled_shutdown(trigger, broker)
                }
                Fact::BrokerUnfenced { broker } if before.leader.is_none() => self.explain_unfencing(trigger, broker),
                _ => Vec::new(),
            },
            None => Vec::new(),
        }
    }

    /// Explains one ISR change, without the earlier ones.
    fn isr_change_causes(
        &self,
        event: &PastEvent,
        before: &PartitionState<'_>,
        now: &PartitionState<'_>,
    ) -> Vec<Cause> {
        if let Some(causes) = self.explain_set_by_command(event, before, now) {
            return causes;
        }
        let mut causes = self.explain_broker_trigger(event, before, now);
        let leader = now.leader.and_then(|id| self.broker_host(id));
        if causes.is_empty() {
            for broker in missing_from(now.isr, before.isr) {
                causes.extend(leader.into_iter().flat_map(|leader| self.explain_follower_lag(event, broker, leader)));
            }
        }
        for broker in missing_from(before.isr, now.isr) {
            causes.extend(self.explain_catch_up(event, broker, leader));
        }
        causes
    }

    fn explain_isr_change(
        &self,
        event: &PastEvent,
        tp: &TopicPartition,
        (before, now): (&PartitionState<'_>, &PartitionState<'_>),
    ) -> Vec<Cause> {
        let (removed, added) = (missing_from(now.isr, before.isr), missing_from(before.isr, now.isr));
        if removed.is_empty() && added.is_empty() {
            return Vec::new();
        }
        let mut causes = self.isr_change_causes(event, before, now);
        let cause = |text: String| Cause::new(event.id, event.at, CauseKind::Event, text);
        let isr_text = match now.isr {
            [only] => format!("Only broker {only} is in sync."),
            isr => format!("{} are in sync.", capitalize(&format_brokers(isr))),
        };
        if removed.is_empty() {
            causes.push(cause(format!("{} joined the ISR of {tp}. {isr_text}", capitalize(&format_brokers(&added)))));
            return causes;
        }
        let text = format!("{} left the ISR of {tp}. {isr_text}", capitalize(&format_brokers(&removed)));
        if let Some(setting) = self.unmet_min_isr(tp, now) {
            causes = self.explain_isr_shrinks(tp, EventId(event.id.0 + 1));
            causes.push(cause(format!("{text} Writes with acks=all are rejected.")).with(setting));
        } else {
            causes.push(cause(text));
        }
        causes
    }

    /// Returns `min.insync.replicas` if the ISR is smaller than that.
    fn unmet_min_isr(&self, tp: &TopicPartition, state: &PartitionState<'_>) -> Option<Setting> {
        let setting = self.topic_setting("min.insync.replicas", &tp.topic, state.id);
        let needed = setting.number()?.min(state.replicas.len() as i64);
        ((state.isr.len() as i64) < needed).then_some(setting)
    }

    /// Explains an election that left the ISR too small for `acks=all`, including how it got that small.
    pub(super) fn explain_election_below_min_isr(&self, id: EventId) -> Option<Vec<Cause>> {
        let (event, next) = (self.event(id)?, EventId(id.0 + 1));
        let tp = changed_partition(event)?;
        let (before, now) = (self.partition_before(tp, id)?, self.partition_before(tp, next)?);
        if now.leader.is_none() || now.leader == before.leader {
            return None;
        }
        let setting = self.unmet_min_isr(tp, &now)?;
        let election = self.explain_event(id);
        let mut causes = self.explain_isr_shrinks(tp, next);
        causes.retain(|cause| election.iter().all(|other| other.id != cause.id));
        causes.extend(election);
        causes.sort_and_dedup();
        let text = format!("The ISR has only {}, so writes with acks=all are rejected.", format_brokers(now.isr));
        causes.push(Cause::new(id, event.at, CauseKind::Event, text).with(setting));
        Some(causes)
    }

    /// Explains why a follower fell behind its leader.
    fn explain_follower_lag(&self, event: &PastEvent, broker: i32, leader: HostId) -> Vec<Cause> {
        let Some(host) = self.broker_host(broker) else { return Vec::new() };
        let mut causes = self.explain_silence(host, leader, event.id);
        let leader_id = self.node_id_of_host(Some(leader));
        let setting = self.node_setting("replica.lag.time.max.ms", leader_id, event.id);
        let allowed = SimDuration::from_millis(setting.number().unwrap_or(0).unsigned_abs());
        let last_fetch = self.messages.last_received((host, leader), Some(ApiKey::Fetch), (EventId(0), event.id));
        let cause = match last_fetch {
            Some(last_fetch) if event.at.since(last_fetch.1) >= allowed => {
                let span = format_duration(event.at.since(last_fetch.1));
                self.missing_cause(
                    last_fetch,
                    event,
                    &causes,
                    format!("Leader {leader_id} got no fetch from broker {broker} for {span}."),
                )
            }
            _ => {
                let text = format!(
                    "Broker {broker} didn’t catch up with leader {leader_id} for {}.",
                    format_duration(allowed)
                );
                Cause::new(event.id, event.at, CauseKind::Missing(allowed), text)
            }
        };
        causes.push(cause.with(setting));
        causes
    }

    fn explain_catch_up(&self, event: &PastEvent, broker: i32, leader: Option<HostId>) -> Vec<Cause> {
        let mut causes = self.broker_host(broker).map_or_else(Vec::new, |host| self.explain_recovery(host, event.id));
        // A stalled replica only starts fetching when it's healed, however long its broker has been running.
        let healed = changed_partition(event).and_then(|tp| {
            let mut removal = self.partition_before(tp, event.id)?;
            while let Some(earlier) =
                self.partition_before(tp, removal.id).filter(|earlier| !earlier.isr.contains(&broker))
            {
                removal = earlier;
            }
            self.command_since(
                removal.id,
                event.id,
                |statement| matches!(statement, Statement::HealPartition(healed) if healed == tp),
            )
        });
        if let Some(healed) = healed.filter(|healed| causes.iter().all(|cause| cause.at <= healed.at)) {
            causes = vec![healed];
        }
        let text = format!("Broker {broker} caught up with leader {}.", self.node_id_of_host(leader));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    pub(super) fn node_id_of_host(&self, host: Option<HostId>) -> i32 {
        let kafka = self.world.servers().map(|(host, server)| (host, server.id()));
        let zookeeper = self.world.zookeeper_servers().map(|(host, server)| (host, server.id()));
        kafka.chain(zookeeper).find(|(other, _)| Some(*other) == host).map_or(0, |(_, id)| id)
    }
}

fn changed_partition(event: &PastEvent) -> Option<&TopicPartition> {
    let PastEventKind::Fact(fact) = &event.kind else { return None };
    if let Fact::PartitionChanged { partition, .. } = &**fact { Some(partition) } else { None }
}

/// Returns the IDs in `all` that aren't in `present`.
fn missing_from(present: &[i32], all: &[i32]) -> Vec<i32> {
    all.iter().filter(|id| !present.contains(id)).copied().collect()
}
