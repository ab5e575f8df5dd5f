//! Explains why records were truncated, lost, rejected, or acknowledged late, and why sends failed.

use super::cluster::SortCauses;
use super::cluster::count_with_verb;
use super::explainer::{Explainer, PastEvent};
use crate::base::{EventId, HostId, SimDuration, SortedSet, TopicPartition};
use crate::check::{Allowance, Loss};
use crate::machine::Fact;
use crate::narrate::offset_range;
use crate::wire::ErrorCode;
use std::ops::Range;
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::scene::acks_label;
use terrarium_model::text::{count, format_duration};

/// An acknowledgment that takes at least this long gets an explanation.
const LATE_ACK_THRESHOLD: SimDuration = SimDuration::from_secs(1);

impl Explainer<'_> {
    /// Explains why a replica truncated its log to where it diverges from the leader's.
    pub(super) fn explain_truncation(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::Truncated { partition: tp, from, to } = fact else { return Vec::new() };
        let lost = self.world.guarantee_state().lost_in_truncation(tp, event.id);
        let overlaps = |loss: &&Loss| loss.partition == *tp && loss.offsets.start < *from && *to < loss.offsets.end;
        let loss = self.world.losses().iter().rfind(overlaps).filter(|_| lost > 0);
        let mut causes = self.explain_divergence(event.id, event.host, tp, *to..*from, loss);
        causes.extend(event.host.map_or_else(Vec::new, |host| self.explain_recovery(host, event.id)));
        causes.sort_and_dedup();
        let lost = loss.map_or_else(String::new, |loss| format!(" {} {}.", Loss::counted(loss.records), loss.cause()));
        let (range, leader) = (offset_range(*to, from - 1), self.leader_label(tp, event.id));
        let text = format!("{} truncated {range} to match {leader}.{lost}", self.subject(event.host));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains the loss that was detected at an event. Returns nothing if there was none.
    pub(super) fn explain_loss(&self, id: EventId) -> Vec<Cause> {
        let loss = self.world.losses().iter().find(|loss| loss.event == id && loss.records > 0);
        let (Some(loss), Some(at)) = (loss, self.messages.time_of(id)) else { return Vec::new() };
        let tp = &loss.partition;
        let epoch = self.partition_before(tp, id).map_or(0, |partition| partition.epoch);
        let writer = self.facts_before(id).find(|(_, fact)| match fact {
            Fact::Appended { partition, base_offset, last_offset, leader_epoch, .. } => {
                partition == tp && (*base_offset..=*last_offset).contains(&loss.offsets.start) && *leader_epoch < epoch
            }
            _ => false,
        });
        let mut causes =
            self.explain_divergence(id, writer.and_then(|(event, _)| event.host), tp, loss.offsets.clone(), Some(loss));
        causes.sort_and_dedup();
        let (pronoun, leader) = (if loss.records == 1 { "it" } else { "them" }, self.leader_label(tp, id));
        let text = format!("{} {}: {leader} doesn’t have {pronoun}.", Loss::counted(loss.records), loss.cause());
        causes.push(Cause::new(id, at, CauseKind::Event, text));
        causes
    }

    /// Names a partition's leader, such as `leader 3`.
    fn leader_label(&self, tp: &TopicPartition, id: EventId) -> String {
        let leader = self.partition_before(tp, id).and_then(|partition| partition.leader);
        leader.map_or("the leader".into(), |id| format!("leader {id}"))
    }

    /// Explains how `host` came to have records that the next leader didn't. `loss` is set if they count as lost.
    fn explain_divergence(
        &self,
        id: EventId,
        host: Option<HostId>,
        tp: &TopicPartition,
        truncated: Range<i64>,
        loss: Option<&Loss>,
    ) -> Vec<Cause> {
        let mut causes = Vec::new();
        let written = self.facts_before(id).filter(|(_, fact)| match fact {
            Fact::Appended { partition, base_offset, last_offset, .. } => {
                partition == tp && *base_offset < truncated.end && *last_offset >= truncated.start
            }
            _ => false,
        });
        // Only this host's writes count. Another broker may have written different records at the same offsets.
        let written: Vec<(&PastEvent, &Fact)> = written.filter(|(other, _)| other.host == host).collect();
        if let Some((first, _)) = written.last() {
            let range = offset_range(truncated.start, truncated.end - 1);
            // After a power loss or an unclean election, even replicated records can be lost.
            let unreplicated = loss.is_none_or(|loss| loss.single_replica || loss.causes == [Allowance::AcksOne]);
            let unreplicated_text = if unreplicated { " No follower had replicated that far." } else { "" };
            let text = format!("{} wrote {range} as the leader.{unreplicated_text}", self.subject(host));
            causes.extend(self.explain_silent_followers(first, tp));
            causes.push(Cause::new(first.id, first.at, CauseKind::Event, text));
            causes.extend(self.first_ack_cause(id, host, &written));
        }
        if let Some(election) = self.election_before(tp, id) {
            causes.extend(self.explain_event(election));
        }
        causes
    }

    /// Explains what kept a partition's followers from replicating a write.
    fn explain_silent_followers(&self, written: &PastEvent, tp: &TopicPartition) -> Vec<Cause> {
        let Some(partition) = self.partition_before(tp, written.id) else { return Vec::new() };
        let followers =
            partition.replicas.iter().filter_map(|id| self.broker_host(*id)).filter(|host| Some(*host) != written.host);
        followers
            .flat_map(|host| {
                written.host.map_or_else(Vec::new, |leader| self.explain_silence(host, leader, written.id))
            })
            .collect()
    }

    /// Returns the first acknowledgment that a producer got for any of these batches, up to and including event `id`.
    fn first_ack_cause(&self, id: EventId, host: Option<HostId>, written: &[(&PastEvent, &Fact)]) -> Option<Cause> {
        let is_written = |base: i64, checksum: u32| {
            written.iter().any(|(_, fact)| {
                matches!(fact, Fact::Appended { base_offset, crc, .. } if (*base_offset, *crc) == (base, checksum))
            })
        };
        let mut first = None;
        for (ack, fact) in self.facts_before(EventId(id.0 + 1)) {
            if let Fact::Acknowledged { base_offset, acks, crc, .. } = fact
                && is_written(*base_offset, *crc)
                // A later leader may have stored and acknowledged the same batch.
                && self.messages.sender(ack.id) == host
            {
                first = Some((ack, *acks, *base_offset));
            }
        }
        let (ack, acks, offset) = first?;
        let text = format!("{} got an acknowledgment for offset {offset}.", self.subject(ack.host));
        Some(Cause::new(ack.id, ack.at, CauseKind::Event, text).with(acks_setting(acks)))
    }

    /// Returns the last change of a partition's leader before an event.
    pub(super) fn election_before(&self, tp: &TopicPartition, id: EventId) -> Option<EventId> {
        let mut now = self.partition_before(tp, id)?;
        while let Some(before) = self.partition_before(tp, now.id) {
            if before.leader != now.leader {
                return Some(now.id);
            }
            now = before;
        }
        None
    }

    /// Explains why a broker rejected a write or a read.
    pub(super) fn explain_rejection(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::Refused { partition: tp, error } = fact else { return Vec::new() };
        let subject = self.subject(event.host);
        let Some(partition) = self.partition_before(tp, event.id) else { return Vec::new() };
        let is_under_min_isr =
            [ErrorCode::NOT_ENOUGH_REPLICAS, ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND].contains(error);
        let mut causes = Vec::new();
        if is_under_min_isr {
            let setting = self.topic_setting("min.insync.replicas", &tp.topic, event.id);
            causes = self.explain_isr_shrinks(tp, event.id);
            let needed =
                setting.value.as_deref().map_or(String::new(), |min_isr| format!(", and acks=all needs {min_isr}"));
            let text = format!(
                "{subject} rejected a write to {tp}. Only {} in sync{needed}.",
                count_with_verb(partition.isr.len(), "replica")
            );
            causes.push(Cause::new(event.id, event.at, CauseKind::Event, text).with(setting));
        } else if *error == ErrorCode::NOT_LEADER_OR_FOLLOWER || *error == ErrorCode::FENCED_LEADER_EPOCH {
            causes = self.election_before(tp, event.id).map_or_else(Vec::new, |election| self.explain_event(election));
            let leader = partition
                .leader
                .map_or("The partition has no leader".into(), |id| format!("The leader is broker {id}"));
            let text = format!("{subject} rejected a request for {tp} because it isn’t the leader. {leader}.");
            causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        }
        causes
    }

    /// Explains why a producer had to wait for an acknowledgment, if it did.
    pub(super) fn explain_late_ack(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::Acknowledged { partition: tp, base_offset, records, acks, crc, .. } = fact else { return Vec::new() };
        let written = self.facts_before(event.id).find(|(_, fact)| match fact {
            Fact::Appended { partition, base_offset: base, crc: known, .. } => {
                (partition, base, known) == (tp, base_offset, crc)
            }
            _ => false,
        });
        let Some((written, _)) = written else { return Vec::new() };
        let previous_ack = self.facts_before(event.id).find(|(other, fact)| {
            other.host == event.host && matches!(fact, Fact::Acknowledged { partition, .. } if partition == tp)
        });
        let election = self.election_before(tp, event.id).and_then(|id| self.event(id));
        let is_between = |election: &&PastEvent| previous_ack.is_some_and(|(before, _)| before.id < election.id);
        let subject = self.subject(event.host);
        let range = offset_range(*base_offset, base_offset + i64::from(*records) - 1);
        let mut causes;
        let since;
        if event.at.since(written.at) >= LATE_ACK_THRESHOLD {
            // The request waited in the leader's purgatory.
            causes = self.explain_silent_followers(written, tp);
            let changes = self.after(written.id).take_while(|other| other.id < event.id);
            let shrinks = changes.filter(|other| {
                matches!(&other.kind, super::explainer::PastEventKind::Fact(fact)
                if matches!(&**fact, Fact::PartitionChanged { partition, .. } if partition == tp))
            });
            causes.extend(shrinks.flat_map(|other| self.explain_event(other.id)));
            since = written.at;
        } else if let Some((election, (before, _))) = election.filter(is_between).zip(previous_ack) {
            causes = self.explain_event(election.id);
            since = before.at;
        } else {
            return Vec::new();
        }
        causes.sort_and_dedup();
        let span = format_duration(event.at.since(since));
        let text = match since == written.at {
            true => format!("{subject} got the acknowledgment for {range} after {span}."),
            false => format!("{subject} went {span} without an acknowledgment, and then got one for {range}."),
        };
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text).with(acks_setting(*acks)));
        causes
    }

    /// Explains why a producer failed to send records.
    pub(super) fn explain_send_failure(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::SendFailed { topic, records, error } = fact else { return Vec::new() };
        let rejected = self.facts_before(event.id).find(|(_, fact)| match fact {
            Fact::Refused { partition, .. } => partition.topic == *topic,
            _ => false,
        });
        let changed = self.facts_before(event.id).find(|(_, fact)| match fact {
            Fact::PartitionChanged { partition, partition_epoch, .. } => {
                partition.topic == *topic && *partition_epoch > 0
            }
            _ => false,
        });
        let throttled = event.host.filter(|_| *error == ErrorCode::REQUEST_TIMED_OUT);
        let throttled = throttled.and_then(|host| self.last_throttle(host, event.id));
        let trigger =
            rejected.or(changed).map(|(other, _)| other).into_iter().chain(throttled).max_by_key(|other| other.id);
        let trigger = trigger.filter(|other| event.at.since(other.at) < SimDuration::from_secs(180));
        let mut causes = trigger.map_or_else(Vec::new, |other| self.explain_event(other.id));
        if causes.is_empty() {
            causes = self.explain_unreachable_leader(event, topic);
        }
        let records_text = count(i64::from(*records), "record");
        let text = format!("{} failed to send {records_text} to {topic}: {error}.", self.subject(event.host));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }
}

impl Explainer<'_> {
    /// Explains why a client couldn't reach one of a topic's leaders: something blocked its requests or the responses.
    fn explain_unreachable_leader(&self, event: &PastEvent, topic: &str) -> Vec<Cause> {
        let Some(client) = event.host else { return Vec::new() };
        let wrong_address = self.facts_before(event.id).find_map(|(other, fact)| match fact {
            Fact::Unreachable { address, reason } if other.host == event.host => {
                let reason = crate::sim::Unreachable::explain(address, reason)?;
                let text = format!("{} couldn’t reach {address}: {reason}.", self.subject(event.host));
                Some(Cause::new(other.id, other.at, CauseKind::Event, text))
            }
            _ => None,
        });
        if let Some(cause) = wrong_address {
            return vec![cause];
        }
        let partitions = self.facts_before(event.id).filter_map(|(_, fact)| match fact {
            Fact::PartitionChanged { partition, .. } if *partition.topic == *topic => Some(partition.clone()),
            _ => None,
        });
        for tp in partitions.collect::<SortedSet<_>>().iter() {
            let Some(leader) = self.partition_before(tp, event.id).and_then(|partition| partition.leader) else {
                continue;
            };
            let Some(host) = self.broker_host(leader) else { continue };
            let mut causes = self.explain_silence(host, client, event.id);
            if causes.is_empty() {
                continue;
            }
            if let Some(last_contact) = self.messages.last_received((host, client), None, (EventId(0), event.id)) {
                let (subject, span) = (self.subject(event.host), format_duration(event.at.since(last_contact.1)));
                let text = format!("{subject} didn’t hear from broker {leader}, the leader of {tp}, for {span}.");
                let setting = self.client_setting("delivery.timeout.ms", event.host);
                causes.push(self.missing_cause(last_contact, event, &causes, text).with(setting));
            }
            return causes;
        }
        Vec::new()
    }
}

fn acks_setting(acks: i16) -> Setting {
    Setting::known("acks", acks_label(acks))
}
