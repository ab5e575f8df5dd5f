//! Checks one partition's guarantees.
//!
//! Tracks the partition's metadata, the role that each broker believes it has, and the records that were acknowledged
//! or committed.

use super::duplicate_writes::BatchesInDoubt;
use super::evidence::Evidence;
use super::loss::{Allowance, Loss, LostTail, Missing, Truncation, due_to};
use super::verdicts::{Law, Verdicts};
use super::window::{Span, Window};
use crate::base::{EventId, HostId, OrdMap, Sort, TopicPartition};
use crate::storage::Log;
use std::ops::Range;
use uuid::Uuid;

/// How many leader epochs, unclean elections, and power losses to remember.
const MEMORY: usize = 32;
/// How many rewritten batches to remember.
const REWRITTEN: usize = 1_024;

/// The state of one partition's checks.
#[derive(Clone, Debug)]
pub(super) struct PartitionLaw {
    topic_id: Uuid,
    known: ObservedMetadata,
    /// Pairs of leader epoch and leader.
    leaders: Vec<(i32, i32)>,
    /// The current leader, or the previous one while the partition has none.
    last_leader: Option<i32>,
    views: Vec<View>,
    /// The last high watermark that each broker's process reported. The disk has only a periodic checkpoint.
    high_watermarks: Vec<(i32, i64)>,
    /// The latest epoch whose leader's log has been scanned.
    looked_through: i32,
    /// Some replica was compacted below this offset, so replicas may differ there.
    cleaned: i64,
    window: Window,
    /// Batches that are acknowledged but not yet committed, by base offset and checksum.
    acked: OrdMap<(i64, u32), Span>,
    /// The stored checksum of each batch that a leader rewrote, by base offset and the producer's checksum.
    rewritten: OrdMap<(i64, u32), u32>,
    missing: OrdMap<(i64, u64), Missing>,
    /// Acknowledged records that count as lost but may still exist on a replica, with the index of their [`Loss`].
    lost: OrdMap<(i64, u64), (Span, usize)>,
    truncations: Vec<Truncation>,
    unclean: Vec<(i32, Allowance)>,
    cuts: Vec<LostTail>,
    /// ELR members whose replica was deleted by a reassignment.
    emptied: Vec<i32>,
    pub(super) in_doubt: BatchesInDoubt,
    /// Whether a real producer has written to the partition.
    pub(super) has_real_writes: bool,
}

/// A partition's metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ObservedMetadata {
    pub(super) replicas: Vec<i32>,
    pub(super) leader: Option<i32>,
    pub(super) leader_epoch: i32,
    pub(super) isr: Vec<i32>,
    pub(super) elr: Vec<i32>,
}

/// A broker's own view of its role.
#[derive(Clone, Copy, Debug)]
struct View {
    broker: i32,
    epoch: i32,
    leads: bool,
    high_watermark: i64,
    next_offset: i64,
    /// The latest leader epoch in its log when it took on this role.
    log_epoch: i32,
}

/// The context for a partition's checks: the evidence to read, and where to report violations.
pub(super) struct CheckContext<'a> {
    pub(super) tp: &'a TopicPartition,
    pub(super) evidence: &'a dyn Evidence,
    pub(super) verdicts: &'a mut Verdicts,
    /// The broker that reported the fact and its log, once [`PartitionLaw::is_of`] has looked it up.
    pub(super) own: Option<(i32, &'a Log)>,
}

impl<'a> CheckContext<'a> {
    fn log(&self, broker: i32, topic_id: Uuid) -> Option<&'a Log> {
        match self.own {
            Some((own, log)) if own == broker => Some(log),
            _ => self.evidence.log(broker, self.tp).filter(|log| log.topic_id() == Some(topic_id)),
        }
    }

    fn breach(&mut self, law: Law, what: String) {
        self.verdicts.breach(law, what);
    }
}

impl PartitionLaw {
    pub(super) fn new(topic_id: Uuid, known: ObservedMetadata) -> Self {
        Self {
            topic_id,
            last_leader: known.leader,
            known,
            leaders: Vec::new(),
            views: Vec::new(),
            high_watermarks: Vec::new(),
            looked_through: -1,
            cleaned: 0,
            window: Window::default(),
            acked: OrdMap::new(),
            rewritten: OrdMap::new(),
            missing: OrdMap::new(),
            lost: OrdMap::new(),
            truncations: Vec::new(),
            unclean: Vec::new(),
            cuts: Vec::new(),
            emptied: Vec::new(),
            in_doubt: BatchesInDoubt::default(),
            has_real_writes: false,
        }
    }

    /// Handles a change to the partition's metadata.
    pub(super) fn changed(&mut self, new: ObservedMetadata, look: &mut CheckContext<'_>) {
        check_members(&new, look);
        if let Some(leader) = new.leader.filter(|_| new.leader_epoch > self.known.leader_epoch)
            && !self.known.isr.contains(&leader)
            && !self.known.elr.contains(&leader)
        {
            let why = self.unclean_cause(leader, look);
            remember(&mut self.unclean, (new.leader_epoch, why));
        }
        if new.leader.is_some_and(|leader| self.emptied.contains(&leader)) {
            remember(&mut self.unclean, (new.leader_epoch, Allowance::ReassignedBack));
        }
        let is_emptied = |id: &&i32| self.emptied.contains(id) || !new.replicas.contains(id);
        self.emptied = new.elr.iter().filter(is_emptied).copied().collect();
        self.last_leader = new.leader.or(self.last_leader);
        self.known = new;
        self.look_through(look);
    }

    /// Works out why the controller elected a broker outside the ISR and the ELR, in the order that it tries its options.
    fn unclean_cause(&self, leader: i32, look: &CheckContext<'_>) -> Allowance {
        // When the last ELR member registers after a crash, a single change removes it and elects the last known leader.
        let has_no_elr = match self.known.elr[..] {
            [] => true,
            [last] => look.evidence.is_starting(last),
            _ => false,
        };
        // The ISR never becomes empty without ELR, so this can't match in ZooKeeper mode.
        if self.known.isr.is_empty() && has_no_elr && self.last_leader == Some(leader) {
            Allowance::LastKnownLeader
        } else if look.evidence.allows_unclean_election(&look.tp.topic) {
            Allowance::UncleanElection
        } else {
            Allowance::ForcedElection
        }
    }

    /// Returns why the election that started `epoch` was unclean, if it was.
    pub(super) fn unclean_election(&self, epoch: i32) -> Option<Allowance> {
        self.unclean.iter().find(|(known, _)| *known == epoch).map(|(_, why)| *why)
    }

    /// Handles a broker becoming the leader.
    pub(super) fn became_leader(&mut self, broker: i32, epoch: i32, start_offset: i64, look: &mut CheckContext<'_>) {
        self.leads(broker, epoch, look);
        self.set_view(View {
            broker,
            epoch,
            leads: true,
            high_watermark: 0,
            next_offset: start_offset,
            log_epoch: epoch,
        });
        self.look_through(look);
    }

    pub(super) fn became_follower(&mut self, broker: i32, epoch: i32, look: &CheckContext<'_>) {
        let log_epoch = look.log(broker, self.topic_id).and_then(|log| log.epochs().latest()).unwrap_or(-1);
        self.set_view(View { broker, epoch, leads: false, high_watermark: 0, next_offset: 0, log_epoch });
    }

    fn set_view(&mut self, view: View) {
        self.views.retain(|known| known.broker != view.broker);
        self.views.push(view);
    }

    /// Handles a broker restart, which discards its view of the partition.
    pub(super) fn restarted(&mut self, broker: i32, look: &mut CheckContext<'_>) {
        self.views.retain(|view| view.broker != broker);
        self.high_watermarks.retain(|(known, _)| *known != broker);
        if let Some(log) = look.evidence.log(broker, look.tp) {
            // Recovery truncates a partially written tail.
            let cuts = self.cuts.iter_mut().filter(|cut| cut.broker == broker);
            cuts.for_each(|cut| cut.offset = cut.offset.min(log.log_end_offset()));
        }
        self.judge(look);
    }

    /// Records that a power loss or a disk replacement shortened a broker's log.
    pub(super) fn log_cut(&mut self, broker: i32, offset: i64, why: Allowance) {
        remember(&mut self.cuts, LostTail { broker, offset, why, epoch: self.known.leader_epoch });
        // Its last responses may still reach a follower, so only the next leader's log shows what was lost.
        if self.seated() == Some(broker) {
            self.views.retain(|view| view.broker != broker);
            self.looked_through = -1;
        }
    }

    /// Returns `true` if a broker's log belongs to this partition, and not to a deleted topic with the same name.
    pub(super) fn is_of(&self, broker: i32, look: &mut CheckContext<'_>) -> bool {
        look.own = look.log(broker, self.topic_id).map(|log| (broker, log));
        look.own.is_some()
    }

    /// Records that a replica was compacted below `end`.
    pub(super) fn cleaned(&mut self, end: i64) {
        self.cleaned = self.cleaned.max(end);
    }

    /// Returns the offset below which records are committed.
    pub(super) fn committed_end(&self) -> i64 {
        self.window.end()
    }

    /// Returns the last high watermark that a broker has reported since it started.
    pub(super) fn last_high_watermark(&self, broker: i32) -> Option<i64> {
        self.high_watermarks.iter().find(|(known, _)| *known == broker).map(|(_, offset)| *offset)
    }

    /// Returns `true` if an unclean election, a power loss, or a disk replacement may have removed committed records.
    pub(super) fn may_have_lost(&self) -> bool {
        !self.unclean.is_empty() || !self.cuts.is_empty()
    }

    /// Returns the leader's log, unless committed records at or after `from` may have been removed.
    pub(super) fn whole_log<'a>(&self, tp: &TopicPartition, from: i64, evidence: &'a dyn Evidence) -> Option<&'a Log> {
        let is_whole = from >= self.cleaned && !self.may_have_lost();
        let leader = self.seated().filter(|_| is_whole)?;
        evidence.log(leader, tp).filter(|log| log.topic_id() == Some(self.topic_id))
    }

    /// Returns the leader's log, or the previous leader's while the partition has none.
    pub(super) fn last_leaders_log<'a>(&self, tp: &TopicPartition, evidence: &'a dyn Evidence) -> Option<&'a Log> {
        evidence.log(self.last_leader?, tp).filter(|log| log.topic_id() == Some(self.topic_id))
    }

    /// Returns `true` if a batch in the leader's log has been acknowledged.
    pub(super) fn is_acknowledged(&self, base_offset: i64, crc: u32) -> bool {
        self.acked.contains_key(&(base_offset, crc)) || self.window.is_acknowledged(base_offset)
    }

    fn leads(&mut self, broker: i32, epoch: i32, look: &mut CheckContext<'_>) {
        match self.leaders.iter().find(|(known, _)| *known == epoch) {
            Some((_, leader)) if *leader != broker => {
                let what = format!("brokers {leader} and {broker} both led {} in epoch {epoch}", look.tp);
                look.breach(Law::OneLeaderPerEpoch, what);
            }
            Some(_) => {}
            None => remember(&mut self.leaders, (epoch, broker)),
        }
    }

    /// Checks a batch that a leader appended.
    pub(super) fn appended(&mut self, broker: i32, base: i64, last: i64, epoch: i32, look: &mut CheckContext<'_>) {
        self.leads(broker, epoch, look);
        let next_offset = last + 1;
        match self.views.iter_mut().find(|view| view.broker == broker) {
            Some(view) if view.leads && view.epoch == epoch => {
                if view.next_offset != base || last < base {
                    let what = format!(
                        "{} appended offsets {base} to {last}, but the next offset was {}",
                        look.tp, view.next_offset
                    );
                    look.breach(Law::OffsetsMonotonic, what);
                }
                view.next_offset = next_offset;
            }
            _ => self.set_view(View { broker, epoch, leads: true, high_watermark: 0, next_offset, log_epoch: epoch }),
        }
    }

    /// Checks a change to a replica's high watermark.
    pub(super) fn high_watermark(&mut self, broker: i32, from: i64, to: i64, look: &mut CheckContext<'_>) {
        self.high_watermarks.retain(|(known, _)| *known != broker);
        self.high_watermarks.push((broker, to));
        let Some(view) = self.views.iter_mut().find(|view| view.broker == broker) else { return };
        if !view.leads {
            let epoch = view.epoch;
            return self.check_follower(broker, epoch, from, to, look);
        }
        if to < view.high_watermark.max(from) {
            let what = format!("leader {broker} moved the high watermark of {} backward, from {from} to {to}", look.tp);
            look.breach(Law::HwMonotonic, what);
        }
        view.high_watermark = to;
        let is_latest = view.epoch == self.looked_through;
        let Some(log) = look.log(broker, self.topic_id) else { return };
        match self.seated() {
            Some(leader) if leader != broker => self.committed_elsewhere(log, leader, from, to, look),
            Some(_) => self.commit(log, to, look),
            None if is_latest => self.commit(log, to, look),
            None => {}
        }
    }

    /// Marks the leader's batches below `to` as committed.
    fn commit(&mut self, log: &Log, to: i64, look: &mut CheckContext<'_>) {
        if to <= self.window.end() {
            return;
        }
        for batch in log.batches_from(self.window.end()).take_while(|batch| batch.last_offset < to) {
            // After retention or a truncation, the window can end in the middle of a batch.
            if batch.base_offset < self.window.end() {
                continue;
            }
            let acked = self.acked.remove(&(batch.base_offset, batch.crc));
            self.window.push(Span { epoch: batch.leader_epoch, ..acked.unwrap_or_else(|| Span::of(batch)) });
            if self.window.is_full() {
                self.window.shrink(look.tp, &self.known.replicas, self.cleaned, look.evidence);
            }
        }
        if self.missing.get_min().is_some_and(|((base, _), _)| *base < to) {
            self.judge(look);
        }
    }

    /// Handles a stale leader that advances its high watermark without knowing that it has been replaced.
    fn committed_elsewhere(&mut self, log: &Log, leader: i32, from: i64, to: i64, look: &mut CheckContext<'_>) {
        let Some(leaders) = look.log(leader, self.topic_id) else { return };
        let batches = log.batches_from(from).take_while(|batch| batch.last_offset < to);
        let unknown: Vec<Span> = batches.map(Span::of).filter(|span| !span.is_in(leaders, self.cleaned)).collect();
        for mut span in unknown {
            let acked: Vec<(i64, u32)> =
                self.acked.iter().filter(|(_, known)| known.digest == span.digest).map(|(key, _)| *key).collect();
            acked
                .iter()
                .filter_map(|key| self.acked.remove(key))
                .for_each(|known| span = Span { epoch: span.epoch, ..known });
            self.miss(span, true);
        }
        self.judge(look);
    }

    /// Checks that a follower's newly committed batches match the leader's.
    fn check_follower(&mut self, broker: i32, epoch: i32, from: i64, to: i64, look: &mut CheckContext<'_>) {
        let Some(leader) = self.seated().filter(|_| epoch == self.known.leader_epoch) else { return };
        let logs = look.log(leader, self.topic_id).zip(look.log(broker, self.topic_id));
        let Some((leaders, followers)) = logs else { return };
        let from = from.max(leaders.log_start_offset()).max(followers.log_start_offset());
        let to = to.min(leaders.high_watermark());
        if from >= to {
            return;
        }
        let [ours, theirs] = [followers, leaders].map(|log| {
            let batches = log.batches_from(from.max(self.cleaned)).take_while(|batch| batch.last_offset < to);
            batches.filter(|batch| batch.base_offset >= self.cleaned).map(Span::of)
        });
        if let Some((own, of_leader)) = ours.zip(theirs).find(|(a, b)| a != b) {
            let (base, other, tp) = (own.base, of_leader.base, look.tp);
            let what = format!(
                "{tp} differs below the high watermark: broker {broker}'s batch at offset {base} doesn't \
                 match leader {leader}'s at offset {other}"
            );
            look.breach(Law::NoDivergence, what);
        }
    }

    /// Handles a follower truncating its log.
    pub(super) fn truncated(&mut self, broker: i32, offsets: Range<i64>, look: &mut CheckContext<'_>) {
        if let Some(view) = self.views.iter().find(|view| view.broker == broker) {
            let truncation = Truncation { event: look.verdicts.event, offsets, epochs: view.log_epoch..view.epoch };
            remember(&mut self.truncations, truncation);
        }
        self.judge(look);
    }

    /// Returns the truncation at `event`, if it's recent enough to be remembered.
    pub(super) fn truncation(&self, event: EventId) -> Option<&Truncation> {
        self.truncations.iter().find(|truncation| truncation.event == event)
    }

    pub(super) fn topic_id(&self) -> Uuid {
        self.topic_id
    }

    /// Records that a leader rewrote a batch before storing it.
    pub(super) fn rewritten(&mut self, came: (i64, u32), crc: u32) {
        self.rewritten.insert(came, crc);
        // Old batches were acknowledged long ago and won't be looked up again.
        while self.rewritten.len() > REWRITTEN
            && let Some(first) = self.rewritten.get_min().map(|(came, _)| *came)
        {
            self.rewritten.remove(&first);
        }
    }

    /// Returns the checksum that a producer's batch has in the log.
    pub(super) fn stored_crc(&self, base_offset: i64, crc: u32) -> u32 {
        self.rewritten.get(&(base_offset, crc)).copied().unwrap_or(crc)
    }

    /// Handles an acknowledgment that a producer received.
    pub(super) fn acknowledged(
        &mut self,
        producer: HostId,
        (batch, crc): (Span, u32),
        acks: i16,
        look: &mut CheckContext<'_>,
    ) {
        let records = (producer, (batch.last + 1 - batch.base) as u32);
        let isr = self.known.isr.len();
        let mut batch = batch;
        batch.acknowledge(records, acks, isr);
        let leaders = self.seated().and_then(|leader| look.log(leader, self.topic_id));
        let (topic_id, sought, cleaned) = (self.topic_id, batch.clone(), self.cleaned);
        let holds = |log: &&Log| log.topic_id() == Some(topic_id) && sought.is_in(log, cleaned);
        let holder = leaders.filter(holds).or_else(|| look.evidence.logs(look.tp).into_iter().find(holds));
        let stored = holder.and_then(|log| log.batch_at(batch.base));
        // If no replica has the batch anymore, all we know is that an earlier leader wrote it.
        batch.epoch = stored.map_or(self.known.leader_epoch - 1, |stored| stored.leader_epoch);
        match leaders {
            Some(log) if holds(&log) => {
                if batch.base >= self.window.end() {
                    self.acked.insert((batch.base, crc), batch);
                } else if let Some(span) = self.window.span_at(batch.base) {
                    span.acknowledge(records, acks, isr);
                }
            }
            // The leader's log will be scanned when it takes over.
            None => drop(self.acked.insert((batch.base, crc), batch)),
            Some(_) => {
                self.miss(batch, false);
                self.judge(look);
            }
        }
    }

    /// Returns the leader, once its process has actually taken over.
    fn seated(&self) -> Option<i32> {
        let leads = |view: &&View| {
            Some(view.broker) == self.known.leader && view.epoch == self.known.leader_epoch && view.leads
        };
        self.views.iter().find(leads).map(|view| view.broker)
    }

    /// Scans a new leader's log for the acknowledged and committed records, once it has taken over.
    fn look_through(&mut self, look: &mut CheckContext<'_>) {
        let Some(leader) = self.seated().filter(|_| self.looked_through != self.known.leader_epoch) else { return };
        let Some(log) = look.log(leader, self.topic_id) else { return };
        self.looked_through = self.known.leader_epoch;
        for span in self.window.split_where_unlike(log, self.cleaned) {
            self.miss(span, true);
        }
        let gone: Vec<(i64, u32)> =
            self.acked.iter().filter(|(_, span)| !span.is_in(log, self.cleaned)).map(|(key, _)| *key).collect();
        for span in gone.iter().filter_map(|key| self.acked.remove(key)).collect::<Vec<_>>() {
            self.miss(span, false);
        }
        self.look_for_lost(log, look);
        self.judge(look);
    }

    /// Looks for lost records in a new leader's log. An out-of-sync leader may still have records whose offsets were
    /// reused and committed in the meantime.
    fn look_for_lost(&mut self, leaders: &Log, look: &mut CheckContext<'_>) {
        let logs = look.evidence.logs(look.tp);
        for (_, (span, loss)) in std::mem::take(&mut self.lost) {
            let (back, gone) = match span.split_by(leaders) {
                Some((head, tail)) => (Some(head), Some(tail)),
                None if span.is_whole_in(leaders) => (Some(span), None),
                None => (None, Some(span)),
            };
            if let Some(span) = back {
                look.verdicts.came_back(loss, &span.acked);
                self.found(span, leaders);
            }
            let is_held = |span: &Span| logs.iter().any(|log| span.is_whole_in(log) || span.split_by(log).is_some());
            if let Some(span) = gone.filter(is_held) {
                self.lost.insert((span.base, span.digest), (span, loss));
            }
        }
    }

    /// Handles a missing span that the leader turns out to have. It now waits to be committed, like any acknowledged
    /// batch.
    fn found(&mut self, span: Span, leaders: &Log) {
        if span.acked.records() > 0 && span.base >= self.window.end() {
            let crc = leaders.batch_at(span.base).map_or(0, |batch| batch.crc);
            self.acked.insert((span.base, crc), span);
        }
    }

    fn miss(&mut self, mut span: Span, mut committed: bool) {
        let key = (span.base, span.digest);
        if let Some(known) = self.missing.get(&key) {
            committed |= known.committed;
            if known.span.acked.records() > span.acked.records() {
                span.acked = known.span.acked.clone();
            }
            span.acks_one |= known.span.acks_one;
        }
        self.missing.insert(key, Missing { span, committed });
    }

    /// Returns each producer's acknowledged records that the leader doesn't have, although they don't count as lost yet.
    pub(super) fn stranded(&self) -> impl Iterator<Item = (HostId, u32)> {
        self.missing.iter().filter(|_| self.seated().is_some()).flat_map(|(_, missing)| missing.span.acked.all())
    }

    /// Returns how many of the [`Self::stranded`] records are in batches that start at these offsets.
    pub(super) fn stranded_at(&self, offsets: &Range<i64>) -> u64 {
        let own = self.missing.iter().filter(|((base, _), _)| self.seated().is_some() && offsets.contains(base));
        own.flat_map(|(_, missing)| missing.span.acked.all()).map(|(_, records)| u64::from(records)).sum()
    }

    /// Decides whether each missing span has been found, is lost, or is still undecided.
    fn judge(&mut self, look: &mut CheckContext<'_>) {
        if self.missing.is_empty() {
            return;
        }
        let logs: Vec<&Log> = look.evidence.logs(look.tp);
        let logs: Vec<&Log> = logs.into_iter().filter(|log| log.topic_id() == Some(self.topic_id)).collect();
        let leaders = self.seated().and_then(|leader| look.log(leader, self.topic_id));
        // A log that conflicts with committed records gets truncated from that point, so nothing later in it is safe either.
        let logs: Vec<&Log> = logs.into_iter().filter(|log| leaders.is_none_or(|it| !conflicts(log, it))).collect();
        for (_, Missing { mut span, committed }) in std::mem::take(&mut self.missing) {
            if let Some(log) = leaders.filter(|log| span.is_in(log, self.cleaned)) {
                self.found(span, log);
                continue;
            }
            if let Some((log, (head, tail))) = leaders.and_then(|log| Some((log, span.split_by(log)?))) {
                self.found(head, log);
                span = tail;
            }
            // A real client's test often ends right after a failover, so its verdict can't wait for the old leader to
            // come back and truncate its log.
            let is_decided = self.has_real_writes && leaders.is_some() && span.acked.records() > 0;
            if !is_decided && leaders.is_none_or(|log| log.high_watermark().min(log.log_end_offset()) <= span.base) {
                if logs.iter().any(|log| span.is_in(log, self.cleaned)) {
                    self.miss(span, committed);
                    continue;
                }
                let parts = logs.iter().filter_map(|log| span.split_by(log));
                if let Some((head, tail)) = parts.max_by_key(|(head, _)| head.last) {
                    self.miss(head, committed);
                    span = tail;
                }
            }
            self.lose(Missing { span, committed }, look);
        }
    }

    fn lose(&mut self, missing: Missing, look: &mut CheckContext<'_>) {
        let span = &missing.span;
        let mut allowed = Vec::new();
        if !missing.committed && span.acks_one {
            allowed.push(Allowance::AcksOne);
        }
        allowed.extend(self.unclean.iter().filter(|(epoch, _)| *epoch > span.epoch).map(|(_, why)| *why));
        allowed.extend(self.cuts.iter().filter(|cut| cut.took(span)).map(|cut| cut.why));
        allowed.order();
        allowed.dedup();
        if missing.committed && allowed.is_empty() {
            let what = format!(
                "committed records were lost from {} starting at offset {}, {}",
                look.tp,
                span.base,
                due_to(&allowed)
            );
            look.breach(Law::CommittedStable, what);
        }
        if span.acked.records() > 0 {
            let loss = Loss {
                event: look.verdicts.event,
                partition: look.tp.clone(),
                offsets: span.base..span.last + 1,
                records: span.acked.records().into(),
                single_replica: span.isr == 1 && !allowed.is_empty(),
                causes: allowed,
                epochs: span.epoch..self.known.leader_epoch,
            };
            let index = look.verdicts.lost(&span.acked, loss);
            self.lost.insert((span.base, span.digest), (missing.span, index));
        }
    }
}

/// Returns `true` if `log` has a record from a different epoch at the last offset that the leader has committed.
fn conflicts(log: &Log, leaders: &Log) -> bool {
    let offset = leaders.high_watermark() - 1;
    let epoch = |log: &Log| log.batch_at(offset).filter(|it| it.base_offset <= offset).map(|it| it.leader_epoch);
    offset >= 0 && epoch(log).zip(epoch(leaders)).is_some_and(|(own, committed)| own != committed)
}

/// Checks that the leader, ISR, and ELR are consistent with each other.
///
/// The ELR doesn't have to be a subset of the replicas. If a reassignment leaves the ISR smaller than
/// `min.insync.replicas`, Kafka 4.1 keeps the removed brokers in the ELR.
pub(super) fn check_members(known: &ObservedMetadata, look: &mut CheckContext<'_>) {
    let ObservedMetadata { replicas, leader, isr, elr, .. } = known;
    let inside = |some: &[i32]| some.iter().all(|member| replicas.contains(member));
    let wrong = if !inside(isr) {
        format!("ISR {isr:?} is not a subset of replicas {replicas:?}")
    } else if leader.is_some_and(|leader| !isr.contains(&leader)) {
        format!("leader {} is not in ISR {isr:?}", leader.unwrap_or(-1))
    } else if elr.iter().any(|member| isr.contains(member)) {
        format!("ISR {isr:?} and ELR {elr:?} overlap")
    } else {
        return;
    };
    let what = format!("{}: {wrong}", look.tp);
    look.breach(Law::IsrWithinReplicas, what);
}

/// Appends to a bounded list, dropping the oldest item if it's full.
fn remember<T>(list: &mut Vec<T>, item: T) {
    if list.len() == MEMORY {
        list.remove(0);
    }
    list.push(item);
}
