//! Explains why records were truncated, lost, rejected, or acknowledged late, and why sends failed.

use super::explainer::{Explainer, PastEvent};
use super::grounds::SortCauses;
use crate::base::format::{format_seconds, plural};
use crate::base::reports::Grounds;
use crate::base::{EventId, HostId, TopicPartition};
use crate::check::{Allowance, Loss};
use crate::machine::Fact;
use crate::narrate::offset_range;
use crate::sim::episodes::grounds;
use crate::wire::ErrorCode;
use std::ops::Range;
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::scene::acks_label;
use terrarium_model::text::count;

impl Explainer<'_> {
    /// Explains why a replica truncated its log to where it diverges from the leader's.
    pub(super) fn explain_truncation(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::Truncated { partition: tp, from, to } = fact else { return Vec::new() };
        let lost = self.world.guarantee_state().lost_in_truncation(tp, event.id);
        let overlaps = |loss: &&Loss| loss.partition == *tp && loss.offsets.start < *from && *to < loss.offsets.end;
        let loss = self.world.losses().iter().rfind(overlaps).filter(|_| lost > 0);
        let mut causes = self.explain_divergence(event.id, event.host, tp, *to..*from, loss);
        causes.extend(self.causes_of(event));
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
            causes.push(Cause::new(first.id, first.at, CauseKind::Event, text));
            causes.extend(self.first_ack_cause(id, host, &written));
        }
        if let Some(election) = self.election_before(tp, id) {
            let events = grounds(self.world, election).unreplicated;
            causes.extend(self.follow(Grounds { events, ..Grounds::default() }, election));
            causes.extend(self.explain_event(election));
        }
        causes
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
            let shrink = self.last_change(tp, event.id, |now, before| now.isr.len() < before.isr.len());
            causes = shrink.map_or_else(Vec::new, |shrink| self.explain_event(shrink));
            let in_sync = partition.isr.len() as i64;
            let needed =
                setting.value.as_deref().map_or(String::new(), |min_isr| format!(", and acks=all needs {min_isr}"));
            let text = format!(
                "{subject} rejected a write to {tp}. Only {} {} in sync{needed}.",
                count(in_sync, "replica"),
                plural(in_sync, "is", "are")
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

    /// Explains the stall that an acknowledgment ended, if it ended one.
    pub(super) fn explain_late_ack(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::Acknowledged { partition, base_offset, records, acks, .. } = fact else { return Vec::new() };
        let Some(stall) = self.stall_at(event, |tp| tp == partition) else { return Vec::new() };

        let range = offset_range(*base_offset, base_offset + i64::from(*records) - 1);
        let span = format_seconds(stall.length(event.at).0, 1);
        let text = format!("{} got the acknowledgment for {range}, after a stall of {span}.", self.subject(event.host));
        let mut causes = self.explain_stall(&stall, event);

        // The waits only say that there was an election, and not who won it.
        for (change, fact) in self.facts_before(event.id).take_while(|(it, _)| it.at >= stall.start) {
            if let Fact::PartitionChanged { partition: changed, leader, .. } = fact
                && changed == partition
                && self.partition_before(partition, change.id).is_some_and(|before| before.leader != *leader)
            {
                causes.extend(self.describe(change));
            }
        }
        causes.sort_and_dedup();

        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text).with(acks_setting(*acks)));
        causes
    }

    /// Explains why a producer failed to send records.
    pub(super) fn explain_send_failure(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::SendFailed { topic, records, error } = fact else { return Vec::new() };
        let stall = self.stall_at(event, |tp| tp.topic == *topic).filter(|stall| !stall.causes.is_empty());

        // A record can also fail right away, with a broker's error or for lack of a working address.
        let reported = || {
            self.facts_before(event.id).find_map(|(other, fact)| match fact {
                Fact::Refused { partition, error: returned } if partition.topic == *topic && returned == error => {
                    Some(self.explain_event(other.id))
                }
                Fact::Unreachable { address, reason } if other.host == event.host => {
                    let reason = crate::sim::Unreachable::explain(address, reason)?;
                    let text = format!("{} couldn’t reach {address}: {reason}.", self.subject(event.host));
                    Some(vec![Cause::new(other.id, other.at, CauseKind::Event, text)])
                }
                _ => None,
            })
        };
        let mut causes = stall.map(|stall| self.explain_stall(&stall, event)).or_else(reported).unwrap_or_default();

        let records_text = count(i64::from(*records), "record");
        let text = format!("{} failed to send {records_text} to {topic}: {error}.", self.subject(event.host));
        let timeout =
            (*error == ErrorCode::REQUEST_TIMED_OUT).then(|| self.client_setting("delivery.timeout.ms", event.host));
        causes.push(Cause { setting: timeout, ..Cause::new(event.id, event.at, CauseKind::Event, text) });
        causes
    }
}

fn acks_setting(acks: i16) -> Setting {
    Setting::known("acks", acks_label(acks))
}
