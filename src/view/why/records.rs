//! Why records were cut off, lost, refused, given up, or acknowledged late.

use super::cluster::{ByTime, are};
use super::past::{Note, Past, long};
use super::{Cause, CauseKind, Setting};
use crate::base::{EventId, HostId, SimDuration, SortedSet, TopicPartition};
use crate::machine::Fact;
use crate::view::narrate::{count, offsets};
use crate::view::scene::acks_label;
use crate::wire::ErrorCode;
use std::ops::Range;

/// An acknowledgement that took longer was awaited.
const LATE: SimDuration = SimDuration::from_secs(1);

/// What a broken law says of records that are lost.
pub(in crate::view) struct Loss {
    pub(in crate::view) records: u32,
    pub(in crate::view) tp: TopicPartition,
    /// The first of them.
    pub(in crate::view) offset: i64,
    /// What allowed it.
    pub(in crate::view) allowed: String,
}

impl Loss {
    /// Reads `5 acknowledged records at orders-0 @25 are lost: allowed by acks=1`.
    pub(in crate::view) fn of(what: &str) -> Option<Self> {
        let (records, rest) = what.split_once(" acknowledged records at ")?;
        let (place, allowed) = rest.split_once(" are lost")?;
        let (tp, offset) = place.split_once(" @")?;
        let (topic, partition) = tp.rsplit_once('-')?;
        let tp = TopicPartition::new(topic, partition.parse().ok()?);
        Some(Self { records: records.parse().ok()?, tp, offset: offset.parse().ok()?, allowed: allowed.to_owned() })
    }
}

impl Past<'_> {
    /// A replica cut its log back to where its leader's parts from it.
    pub(super) fn cut_off(&self, note: &Note, fact: &Fact) -> Vec<Cause> {
        let Fact::Truncated { partition: tp, from, to } = fact else { return Vec::new() };
        let (mut out, promised) = self.only_copy(note.id, note.host, tp, *to..*from);
        out.extend(note.host.map_or_else(Vec::new, |host| self.brought_back(host, note.id)));
        out.order_by_time();
        let lost = match promised {
            0 => String::new(),
            1 => " 1 record that had been acknowledged is lost.".into(),
            n => format!(" {n} records that had been acknowledged are lost."),
        };
        let (what, of) = (offsets(*to, from - 1), self.leader_of(tp, note.id));
        let text = format!("{} cut {what} off: {of} does not have them.{lost}", self.subject(note.host));
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
        out
    }

    /// Acknowledged records turned out to be lost; nothing if an event showed nothing of the kind.
    pub(super) fn lost(&self, id: EventId) -> Vec<Cause> {
        let loss = self.world.first_loss().filter(|breach| breach.event == id);
        let loss = loss.and_then(|breach| Loss::of(&breach.what));
        let (Some(Loss { records, tp, offset, .. }), Some(at)) = (loss, self.messages.at(id)) else {
            return Vec::new();
        };
        let epoch = self.partition(&tp, id).map_or(0, |partition| partition.epoch);
        let writer = self.facts_before(id).find(|(_, fact)| match fact {
            Fact::Appended { partition, base_offset, last_offset, leader_epoch, .. } => {
                *partition == tp && (*base_offset..=*last_offset).contains(&offset) && *leader_epoch < epoch
            }
            _ => false,
        });
        let end = offset + i64::from(records);
        let mut out = writer.map_or_else(Vec::new, |(note, _)| self.only_copy(id, note.host, &tp, offset..end).0);
        out.order_by_time();
        let (are, them) = if records == 1 { ("is", "it") } else { ("are", "them") };
        let of = self.leader_of(&tp, id);
        let text = format!("{} {are} lost: {of} does not have {them}.", count(records.into(), "acknowledged record"));
        out.push(Cause::new(id, at, CauseKind::Event, text));
        out
    }

    /// `leader 3`.
    fn leader_of(&self, tp: &TopicPartition, id: EventId) -> String {
        let leader = self.partition(tp, id).and_then(|partition| partition.leader);
        leader.map_or("the leader".into(), |id| format!("leader {id}"))
    }

    /// Why only one host had some records when another was elected, as far as that was so; and how many of them had been
    /// acknowledged.
    fn only_copy(&self, id: EventId, host: Option<HostId>, tp: &TopicPartition, cut: Range<i64>) -> (Vec<Cause>, u32) {
        let mut out = Vec::new();
        let written = self.facts_before(id).filter(|(_, fact)| match fact {
            Fact::Appended { partition, base_offset, last_offset, .. } => {
                partition == tp && *base_offset < cut.end && *last_offset >= cut.start
            }
            _ => false,
        });
        // By this host; another may have written others in their place.
        let written: Vec<(&Note, &Fact)> = written.filter(|(other, _)| other.host == host).collect();
        let promised = self.promised(id, host, &written);
        if let Some((first, _)) = written.last() {
            let what = offsets(cut.start, cut.end - 1);
            let text = format!("{} wrote {what} as the leader. No follower had copied them.", self.subject(host));
            out.extend(self.followers_silenced(first, tp));
            out.push(Cause::new(first.id, first.at, CauseKind::Event, text));
            out.extend(promised.iter().map(|(_, told)| told.clone()));
        }
        if let Some(election) = self.election_before(tp, id) {
            out.extend(self.causes(election));
        }
        (out, promised.map_or(0, |(records, _)| records))
    }

    /// What kept the followers of a partition from copying what its leader wrote.
    fn followers_silenced(&self, written: &Note, tp: &TopicPartition) -> Vec<Cause> {
        let Some(partition) = self.partition(tp, written.id) else { return Vec::new() };
        let followers =
            partition.replicas.iter().filter_map(|id| self.broker(*id)).filter(|host| Some(*host) != written.host);
        followers
            .flat_map(|host| written.host.map_or_else(Vec::new, |leader| self.silenced(host, leader, written.id)))
            .collect()
    }

    /// The records of some batches that a producer had been told are stored: how many, and the first time.
    fn promised(&self, id: EventId, host: Option<HostId>, written: &[(&Note, &Fact)]) -> Option<(u32, Cause)> {
        let is_written = |base: i64, checksum: u32| {
            written.iter().any(|(_, fact)| {
                matches!(fact, Fact::Appended { base_offset, crc, .. } if (*base_offset, *crc) == (base, checksum))
            })
        };
        let (mut count, mut first) = (0, None);
        for (told, fact) in self.facts_before(id) {
            if let Fact::Acknowledged { base_offset, records, acks, crc, .. } = fact
                && is_written(*base_offset, *crc)
                // Another leader may have stored the same batch since, and said so.
                && self.messages.sender(told.id) == host
            {
                (count, first) = (count + records, Some((told, *acks, *base_offset)));
            }
        }
        let (told, acks, offset) = first?;
        let text = format!("{} was told that offset {offset} is stored.", self.subject(told.host));
        Some((count, Cause::new(told.id, told.at, CauseKind::Event, text).with(acks_setting(acks))))
    }

    /// The last change of a partition's leader before an event.
    pub(super) fn election_before(&self, tp: &TopicPartition, id: EventId) -> Option<EventId> {
        let mut now = self.partition(tp, id)?;
        while let Some(before) = self.partition(tp, now.id) {
            if before.leader != now.leader {
                return Some(now.id);
            }
            now = before;
        }
        None
    }

    /// A broker refused a write or a read.
    pub(super) fn refused(&self, note: &Note, fact: &Fact) -> Vec<Cause> {
        let Fact::Refused { partition: tp, error } = fact else { return Vec::new() };
        let who = self.subject(note.host);
        let Some(partition) = self.partition(tp, note.id) else { return Vec::new() };
        let too_few = [ErrorCode::NOT_ENOUGH_REPLICAS, ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND].contains(error);
        let mut out = Vec::new();
        if too_few {
            let setting = self.topic_setting("min.insync.replicas", &tp.topic, note.id);
            out = self.shrinks(tp, note.id);
            let needed = setting.value.as_deref().map_or(String::new(), |least| format!(" acks=all needs {least}."));
            let text = format!(
                "{who} refused to write to {tp}. Only {} in sync.{needed}",
                are(partition.isr.len(), "replica")
            );
            out.push(Cause::new(note.id, note.at, CauseKind::Event, text).with(setting));
        } else if *error == ErrorCode::NOT_LEADER_OR_FOLLOWER || *error == ErrorCode::FENCED_LEADER_EPOCH {
            out = self.election_before(tp, note.id).map_or_else(Vec::new, |election| self.causes(election));
            let leader = partition.leader.map_or("nobody does".into(), |id| format!("broker {id} does"));
            let text = format!("{who} refused a request for {tp}. It does not lead it: {leader}.");
            out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
        }
        out
    }

    /// A producer got an acknowledgement; there is something to explain when it had to wait for it.
    pub(super) fn acknowledged(&self, note: &Note, fact: &Fact) -> Vec<Cause> {
        let Fact::Acknowledged { partition: tp, base_offset, records, acks, crc, .. } = fact else { return Vec::new() };
        let written = self.facts_before(note.id).find(|(_, fact)| match fact {
            Fact::Appended { partition, base_offset: base, crc: known, .. } => {
                (partition, base, known) == (tp, base_offset, crc)
            }
            _ => false,
        });
        let Some((written, _)) = written else { return Vec::new() };
        let told_before = self.facts_before(note.id).find(|(other, fact)| {
            other.host == note.host && matches!(fact, Fact::Acknowledged { partition, .. } if partition == tp)
        });
        let election = self.election_before(tp, note.id).and_then(|id| self.note(id));
        let is_between = |election: &&Note| told_before.is_some_and(|(before, _)| before.id < election.id);
        let who = self.subject(note.host);
        let what = offsets(*base_offset, base_offset + i64::from(*records) - 1);
        let mut out;
        let since;
        if note.at.since(written.at) >= LATE {
            // It waited in the purgatory of the leader.
            out = self.followers_silenced(written, tp);
            let changes = self.after(written.id).take_while(|other| other.id < note.id);
            let shrinks = changes.filter(|other| {
                matches!(&other.what, super::past::What::Fact(fact)
                if matches!(&**fact, Fact::PartitionChanged { partition, .. } if partition == tp))
            });
            out.extend(shrinks.flat_map(|other| self.causes(other.id)));
            since = written.at;
        } else if let Some((election, (before, _))) = election.filter(is_between).zip(told_before) {
            out = self.causes(election.id);
            since = before.at;
        } else {
            return Vec::new();
        }
        out.order_by_time();
        let span = long(note.at.since(since));
        let text = match since == written.at {
            true => format!("{who} got its acknowledgement for {what} after {span}."),
            false => format!("{who} got its first acknowledgement for {span}: {what}."),
        };
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text).with(acks_setting(*acks)));
        out
    }

    /// A producer gave records up.
    pub(super) fn given_up(&self, note: &Note, fact: &Fact) -> Vec<Cause> {
        let Fact::SendFailed { topic, records, error } = fact else { return Vec::new() };
        let refused = self.facts_before(note.id).find(|(_, fact)| match fact {
            Fact::Refused { partition, .. } => partition.topic == *topic,
            _ => false,
        });
        let changed = self.facts_before(note.id).find(|(_, fact)| match fact {
            Fact::PartitionChanged { partition, partition_epoch, .. } => {
                partition.topic == *topic && *partition_epoch > 0
            }
            _ => false,
        });
        let throttled = note.host.filter(|_| *error == ErrorCode::REQUEST_TIMED_OUT);
        let throttled = throttled.and_then(|host| self.last_throttled(host, note.id));
        let behind =
            refused.or(changed).map(|(other, _)| other).into_iter().chain(throttled).max_by_key(|other| other.id);
        let behind = behind.filter(|other| note.at.since(other.at) < SimDuration::from_secs(180));
        let mut out = behind.map_or_else(Vec::new, |other| self.causes(other.id));
        if out.is_empty() {
            out = self.unreachable(note, topic);
        }
        let what = count(i64::from(*records), "record");
        let text = format!("{} gave up {what} for {topic}: {error}.", self.subject(note.host));
        out.push(Cause::new(note.id, note.at, CauseKind::Event, text));
        out
    }
}

impl Past<'_> {
    /// Why a client could not reach a leader of a topic: something kept its messages away, or the answers.
    fn unreachable(&self, note: &Note, topic: &str) -> Vec<Cause> {
        let Some(client) = note.host else { return Vec::new() };
        let wrong_address = self.facts_before(note.id).find_map(|(other, fact)| match fact {
            Fact::Unreachable { address, reason } if other.host == note.host => {
                let text = format!("{} could not reach {address}: {reason}.", self.subject(note.host));
                Some(Cause::new(other.id, other.at, CauseKind::Event, text))
            }
            _ => None,
        });
        if let Some(cause) = wrong_address {
            return vec![cause];
        }
        let partitions = self.facts_before(note.id).filter_map(|(_, fact)| match fact {
            Fact::PartitionChanged { partition, .. } if *partition.topic == *topic => Some(partition.clone()),
            _ => None,
        });
        for tp in partitions.collect::<SortedSet<_>>().iter() {
            let Some(leader) = self.partition(tp, note.id).and_then(|partition| partition.leader) else { continue };
            let Some(host) = self.broker(leader) else { continue };
            let mut out = self.silenced(host, client, note.id);
            if out.is_empty() {
                continue;
            }
            if let Some(heard) = self.messages.last_heard((host, client), None, (EventId(0), note.id)) {
                let (who, span) = (self.subject(note.host), long(note.at.since(heard.1)));
                let text = format!("{who} heard nothing from broker {leader}, which leads {tp}, for {span}.");
                let setting = self.client_setting("delivery.timeout.ms", note.host);
                out.push(self.missing(heard, note, &out, text).with(setting));
            }
            return out;
        }
        Vec::new()
    }
}

fn acks_setting(acks: i16) -> Setting {
    Setting::known("acks", acks_label(acks))
}
