//! Explains changes to a partition's leader, ISR, and replicas.

use super::cluster::ByTime;
use super::cluster::brokers;
use super::past::{Explainer, Note, NoteKind, Partition};
use crate::base::{EventId, HostId, SimDuration, TopicPartition};
use crate::check::Allowance;
use crate::machine::Fact;
use crate::script::{Statement, partition_healed_by, partition_set_by};
use crate::wire::ApiKey;
use terrarium_model::inspector::{Cause, CauseKind};
use terrarium_model::text::{capital, list, long};

impl Explainer<'_> {
    /// Explains a partition change that the controller made.
    pub(super) fn partition_changed(&self, note: &Note, fact: &Fact) -> Vec<Cause> {
        let Fact::PartitionChanged { partition: tp, .. } = fact else { return Vec::new() };
        let Some(now) = Partition::of(note, fact, tp) else { return Vec::new() };
        let Some(before) = self.partition(tp, note.id) else { return self.created(note, tp, &now) };
        if let Some(causes) = self.reassigned(note, tp, (&before, &now)) {
            return causes;
        }
        if let Some(mut causes) = self.set_by_command(note, &before, &now) {
            let state = match now.leader {
                Some(leader) => format!("Broker {leader} leads {tp}, and the ISR has {}.", brokers(now.isr)),
                None => format!("{tp} has no leader."),
            };
            causes.push(Cause::new(note.id, note.at, CauseKind::Event, state));
            return causes;
        }
        match now.leader {
            None if before.leader.is_some() => self.leaderless(note, tp, (&before, &now)),
            Some(leader) if before.leader != now.leader => self.elected(note, tp, leader, (&before, &now)),
            _ => self.isr_changed(note, tp, (&before, &now)),
        }
    }

    /// Explains a change that a `partition` command made, as it does for an imported cluster.
    fn set_by_command(&self, note: &Note, before: &Partition<'_>, now: &Partition<'_>) -> Option<Vec<Cause>> {
        let tp = changed_partition(note)?;
        let mut command =
            self.command_since(before.id, note.id, |statement| partition_set_by(statement) == Some(tp))?;
        command.text = format!("An import or a partition command set the leader and the ISR of {tp}.");
        let stalled = missing(now.isr, now.replicas);
        let stall = (!stalled.is_empty()).then(|| {
            let text = format!(
                "That stalled {tp} on {}. A stalled replica doesn’t fetch until you heal it.",
                brokers(&stalled)
            );
            Cause::new(note.id, note.at, CauseKind::Event, text)
        });
        Some([command].into_iter().chain(stall).collect())
    }

    fn created(&self, note: &Note, tp: &TopicPartition, now: &Partition<'_>) -> Vec<Cause> {
        let creates = |statement: &Statement| match statement {
            Statement::Tool(tool) => tool.tool == "kafka-topics" && tool.args.iter().any(|word| **word == *tp.topic),
            _ => false,
        };
        let mut out: Vec<Cause> = self.command_before(note.id, creates).into_iter().collect();
        let (on, leader) =
            (list(now.replicas), now.leader.map_or_else(|| "No broker".into(), |id| format!("Broker {id}")));
        let text = format!("{tp} was created (replicas: {on}). {leader} is the leader.");
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
        out
    }

    /// Explains the start, completion, or cancellation of a reassignment.
    fn reassigned(
        &self,
        note: &Note,
        tp: &TopicPartition,
        (before, now): (&Partition<'_>, &Partition<'_>),
    ) -> Option<Vec<Cause>> {
        let is_done = !now.is_moving() && (before.is_moving() || !missing(before.replicas, now.replicas).is_empty());
        if now.leader.is_none() || now.moving == before.moving && !is_done {
            return None;
        }
        let moves = ["--execute", "--cancel"];
        let asks = |statement: &Statement| match statement {
            Statement::Tool(tool) if tool.tool == "kafka-reassign-partitions" => {
                tool.args.iter().any(|word| moves.contains(&word.as_str()))
            }
            _ => false,
        };
        let mut out: Vec<Cause> = self.command_before(note.id, asks).into_iter().collect();
        let event = |text: String| Cause::new(note.id, note.at, CauseKind::Event, text);
        let on = brokers(now.replicas);
        let is_called_off = missing(now.replicas, before.replicas).iter().all(|id| before.moving.0.contains(id));
        out.push(match (now.moving.0, now.moving.1) {
            ([], []) if is_called_off => event(format!("The reassignment of {tp} was canceled, so it stays on {on}.")),
            ([], []) => {
                let led = now.leader.map_or_else(String::new, |id| format!(" Broker {id} is the leader."));
                event(format!("All the new replicas of {tp} caught up, so it’s now on {on}.{led}"))
            }
            (to, []) => event(format!("{tp} started replicating to {}.", brokers(to))),
            ([], from) => event(format!("{tp} started moving off {}.", brokers(from))),
            (to, from) => event(format!("{tp} started moving from {} to {}.", brokers(from), brokers(to))),
        });
        Some(out)
    }

    /// Explains why no replica could take over as the leader.
    fn leaderless(
        &self,
        note: &Note,
        tp: &TopicPartition,
        (before, now): (&Partition<'_>, &Partition<'_>),
    ) -> Vec<Cause> {
        let mut out = self.shrinks(tp, EventId(note.id.0 + 1));
        if self.has_zookeeper() {
            // In ZooKeeper mode, the last member stays in the ISR.
            out.extend(self.moved(note, before, now));
            out.order_by_time();
            if now.isr.iter().any(|id| Some(*id) != before.leader) {
                let text = format!("The controller first removed the leader of {tp}.");
                out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
                return out;
            }
        }
        let text = format!("No in-sync replica of {tp} was available, so it had no leader.");
        let setting = self.topic_setting("unclean.leader.election.enable", &tp.topic, note.id);
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text).with(setting));
        out
    }

    fn elected(
        &self,
        note: &Note,
        tp: &TopicPartition,
        leader: i32,
        (before, now): (&Partition<'_>, &Partition<'_>),
    ) -> Vec<Cause> {
        let epoch = now.epoch;
        let mut out = Vec::new();
        if before.leader.is_none()
            && let Some(taken) = self.leader_taken(tp, note.id)
        {
            out.extend(self.causes(taken));
        }
        out.extend(self.moved(note, before, now));
        let unclean = now.recovering && !before.recovering;
        let is_preferred = now.replicas.first() == Some(&leader);
        let was_fit = before.leader.is_some_and(|old| now.isr.contains(&old));
        let last = |text: String| Cause::new(note.id, note.at, CauseKind::Event, text);
        let cause = self.world.law_state().unclean_election(tp, epoch);
        let last = if cause == Some(Allowance::ForcedElection) {
            out.extend(self.election_command(note));
            last(format!(
                "An operator forced an unclean election, so broker {leader} became the leader of {tp} in epoch \
             {epoch}."
            ))
        } else if cause == Some(Allowance::LastKnownLeader) {
            last(format!(
                "The ISR and ELR were empty, so the last known leader, broker {leader}, took over {tp} in \
                 epoch {epoch}."
            ))
        } else if unclean {
            let setting = self.topic_setting("unclean.leader.election.enable", &tp.topic, note.id);
            let text =
                format!("Broker {leader} was out of sync but became the leader of {tp} anyway, in epoch {epoch}.");
            last(text).with(setting)
        } else if is_preferred && was_fit {
            out.push(self.preferred_election(note, leader));
            last(format!("Broker {leader}, the preferred leader, took {tp} back in epoch {epoch}."))
        } else {
            let place = match now.isr.first() == Some(&leader) {
                true => "first in the ISR",
                false => "the first replica that’s in the ISR",
            };
            last(format!("Broker {leader}, {place}, became the leader of {tp} in epoch {epoch}."))
        };
        out.push(last);
        out
    }

    /// Returns the event that removed a partition's leader, if the partition still has none.
    pub(super) fn leader_lost(&self, tp: &TopicPartition) -> Option<EventId> {
        let end = EventId(u64::MAX);
        let is_led = self.partition(tp, end)?.leader.is_some();
        if is_led { None } else { self.leader_taken(tp, end) }
    }

    /// Returns the event that removed the leader of a partition that has none at `id`.
    fn leader_taken(&self, tp: &TopicPartition, id: EventId) -> Option<EventId> {
        let mut taken = self.partition(tp, id)?;
        while let Some(before) = self.partition(tp, taken.id) {
            if before.leader.is_some() {
                return Some(taken.id);
            }
            taken = before;
        }
        None
    }

    /// Returns the `kafka-leader-election.sh` command that ran shortly before an election, if there was one.
    fn election_command(&self, note: &Note) -> Option<Cause> {
        let asked =
            |statement: &Statement| matches!(statement, Statement::Tool(tool) if tool.tool == "kafka-leader-election");
        self.command_before(note.id, asked).filter(|command| note.at.since(command.at) < SimDuration::from_secs(10))
    }

    /// Returns the cause of a preferred election: an operator's request, or the controller's periodic check.
    fn preferred_election(&self, note: &Note, leader: i32) -> Cause {
        if let Some(command) = self.election_command(note) {
            return command;
        }
        let setting = self.node_setting("leader.imbalance.check.interval.seconds", self.id_of(note), note.id);
        let text = format!("The controller found that broker {leader} could lead again.");
        Cause::new(note.id, note.at, CauseKind::Event, text).with(setting)
    }

    /// Explains every removal from a partition's ISR since it was last full.
    pub(super) fn shrinks(&self, tp: &TopicPartition, id: EventId) -> Vec<Cause> {
        let (mut fenced, mut out): (Vec<(&Note, i32)>, _) = (Vec::new(), Vec::new());
        let mut next = self.partition(tp, id);
        while let Some(now) = next.filter(|now| now.isr.len() < now.replicas.len()) {
            next = self.partition(tp, now.id);
            let Some((before, note)) = next.filter(|before| now.isr.len() < before.isr.len()).zip(self.note(now.id))
            else {
                continue;
            };
            match self.together_fenced(note, &before) {
                Some(gone) => fenced.insert(0, gone),
                None => out.extend(self.reasons(note, &before, &now)),
            }
        }
        for at_once in fenced.chunk_by(|(a, _), (b, _)| a.at == b.at) {
            out.extend(self.all_fenced(at_once));
        }
        out.order_by_time();
        out
    }

    /// Returns the broker whose fencing changed a partition, if there is one.
    fn together_fenced(&self, note: &Note, before: &Partition<'_>) -> Option<(&Note, i32)> {
        // The controller changes a broker's partitions first and fences it afterward.
        let together = |other: &&Note| (other.at, other.host, other.cause) == (note.at, note.host, note.cause);
        self.after(note.id).take_while(together).find_map(|other| match &other.what {
            NoteKind::Fact(fact) => match **fact {
                Fact::PartitionChanged { .. } => None,
                Fact::BrokerFenced { broker } => Some(before.isr.contains(&broker).then_some((other, broker))),
                _ => Some(None),
            },
            _ => Some(None),
        })?
    }

    /// Explains the broker event that changed a partition: the broker was fenced, requested a shutdown, or came back.
    fn moved(&self, note: &Note, before: &Partition<'_>, now: &Partition<'_>) -> Vec<Cause> {
        if self.has_zookeeper() {
            let causes = self.moved_in_zookeeper(note, before, now);
            return if causes.is_empty() {
                self.replica_went_offline(note, before.isr).unwrap_or_default()
            } else {
                causes
            };
        }
        if let Some((note, broker)) = self.together_fenced(note, before) {
            return self.fenced(note, broker);
        }
        if let Some(causes) = self.replica_went_offline(note, before.isr) {
            return causes;
        }
        let together = |other: &&Note| (other.at, other.host, other.cause) == (note.at, note.host, note.cause);
        let other = |other: &Note| match &other.what {
            NoteKind::Fact(fact) if !matches!(**fact, Fact::PartitionChanged { .. }) => Some((other.id, fact.clone())),
            _ => None,
        };
        // An unfencing or a shutdown request comes before the partition changes.
        let ahead = self.before(note.id).take_while(together).find_map(other);
        match ahead.and_then(|(id, fact)| Some((self.note(id)?, fact))) {
            Some((asked, fact)) => match *fact {
                Fact::ControlledShutdown { broker } if before.isr.contains(&broker) => self.shut_down(asked, broker),
                Fact::BrokerUnfenced { broker } if before.leader.is_none() => self.unfenced(asked, broker),
                _ => Vec::new(),
            },
            None => Vec::new(),
        }
    }

    /// Explains one ISR change, without the earlier ones.
    fn reasons(&self, note: &Note, before: &Partition<'_>, now: &Partition<'_>) -> Vec<Cause> {
        if let Some(causes) = self.set_by_command(note, before, now) {
            return causes;
        }
        let mut out = self.moved(note, before, now);
        let leader = now.leader.and_then(|id| self.broker(id));
        if out.is_empty() {
            for broker in missing(now.isr, before.isr) {
                out.extend(leader.into_iter().flat_map(|leader| self.fell_behind(note, broker, leader)));
            }
        }
        for broker in missing(before.isr, now.isr) {
            out.extend(self.caught_up(note, broker, leader));
        }
        out
    }

    fn isr_changed(
        &self,
        note: &Note,
        tp: &TopicPartition,
        (before, now): (&Partition<'_>, &Partition<'_>),
    ) -> Vec<Cause> {
        let (gone, new) = (missing(now.isr, before.isr), missing(before.isr, now.isr));
        if gone.is_empty() && new.is_empty() {
            return Vec::new();
        }
        let mut out = self.reasons(note, before, now);
        let last = |text: String| Cause::new(note.id, note.at, CauseKind::Event, text);
        let left = match now.isr {
            [one] => format!("Only broker {one} is in sync."),
            all => format!("{} are in sync.", capital(&brokers(all))),
        };
        if gone.is_empty() {
            out.push(last(format!("{} joined the ISR of {tp}. {left}", capital(&brokers(&new)))));
            return out;
        }
        let text = format!("{} left the ISR of {tp}. {left}", capital(&brokers(&gone)));
        let setting = self.topic_setting("min.insync.replicas", &tp.topic, note.id);
        let too_few =
            setting.number().is_some_and(|least| (now.isr.len() as i64) < least.min(now.replicas.len() as i64));
        if too_few {
            out = self.shrinks(tp, EventId(note.id.0 + 1));
            out.push(last(format!("{text} Writes with acks=all are rejected.")).with(setting));
        } else {
            out.push(last(text));
        }
        out
    }

    /// Explains why a follower fell behind its leader.
    fn fell_behind(&self, note: &Note, broker: i32, leader: HostId) -> Vec<Cause> {
        let Some(host) = self.broker(broker) else { return Vec::new() };
        let mut out = self.silenced(host, leader, note.id);
        let setting = self.node_setting("replica.lag.time.max.ms", self.id_of_host(leader), note.id);
        let allowed = SimDuration::from_millis(setting.number().unwrap_or(0).unsigned_abs());
        let heard = self.messages.last_heard((host, leader), Some(ApiKey::Fetch), (EventId(0), note.id));
        let name = self.name(Some(leader));
        let cause = match heard {
            Some(heard) if note.at.since(heard.1) >= allowed => {
                let span = long(note.at.since(heard.1));
                self.missing(
                    heard,
                    note,
                    &out,
                    format!("Leader {} got no fetch from broker {broker} for {span}.", id_in(&name)),
                )
            }
            _ => {
                let text =
                    format!("Broker {broker} didn’t catch up with leader {} for {}.", id_in(&name), long(allowed));
                Cause::new(note.id, note.at, CauseKind::Missing(allowed), text)
            }
        };
        out.push(cause.with(setting));
        out
    }

    fn caught_up(&self, note: &Note, broker: i32, leader: Option<HostId>) -> Vec<Cause> {
        let mut out = self.broker(broker).map_or_else(Vec::new, |host| self.brought_back(host, note.id));
        // A stalled replica only starts fetching when it's healed, however long its broker has been running.
        let healed = changed_partition(note).and_then(|tp| {
            let mut left = self.partition(tp, note.id)?;
            while let Some(earlier) = self.partition(tp, left.id).filter(|earlier| !earlier.isr.contains(&broker)) {
                left = earlier;
            }
            self.command_since(left.id, note.id, |statement| partition_healed_by(statement) == Some(tp))
        });
        if let Some(healed) = healed.filter(|healed| out.iter().all(|cause| cause.at <= healed.at)) {
            out = vec![healed];
        }
        let text = format!("Broker {broker} caught up with leader {}.", id_in(&self.name(leader)));
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
        out
    }

    fn id_of_host(&self, host: HostId) -> i32 {
        id_in(&self.name(Some(host))).parse().unwrap_or(0)
    }
}

fn changed_partition(note: &Note) -> Option<&TopicPartition> {
    let NoteKind::Fact(fact) = &note.what else { return None };
    if let Fact::PartitionChanged { partition, .. } = &**fact { Some(partition) } else { None }
}

/// Extracts the ID from a node's name.
fn id_in(name: &str) -> &str {
    name.rsplit(' ').next().unwrap_or(name)
}

/// Returns the IDs in `all` that aren't in `some`.
fn missing(some: &[i32], all: &[i32]) -> Vec<i32> {
    all.iter().filter(|id| !some.contains(id)).copied().collect()
}
