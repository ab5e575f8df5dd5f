//! Checks one partition's guarantees.
//!
//! Tracks the partition's metadata, the role that each broker believes it has, and the records that were acknowledged
//! or committed.

use super::duplicate_writes::BatchesInDoubt;
use super::evidence::Evidence;
use super::loss::{Allowance, Loss, LostTail, MissingRecords, Truncation, due_to};
use super::violations::{Guarantee, Violations};
use super::window::{CommittedWindow, Span};
use crate::base::{EventId, HostId, OrdMap, Sort, TopicPartition};
use crate::storage::Log;
use std::ops::Range;
use uuid::Uuid;

/// How many leader epochs, unclean elections, and power losses to remember.
const MAX_HISTORY_LEN: usize = 32;
/// How many rewritten batches to remember.
const MAX_REWRITTEN_BATCHES: usize = 1_024;

/// The state of one partition's checks.
#[derive(Clone, Debug)]
pub(super) struct PartitionCheck {
    topic_id: Uuid,
    metadata: ObservedMetadata,
    /// Pairs of leader epoch and leader.
    leaders: Vec<(i32, i32)>,
    /// The current leader, or the previous one while the partition has none.
    last_leader: Option<i32>,
    views: Vec<ReplicaView>,
    /// The last high watermark that each broker's process reported. The disk has only a periodic checkpoint.
    high_watermarks: Vec<(i32, i64)>,
    /// The latest epoch whose leader's log has been scanned.
    scanned_epoch: i32,
    /// Some replica was compacted below this offset, so replicas may differ there.
    cleaned_offset: i64,
    window: CommittedWindow,
    /// Batches that are acknowledged but not yet committed, by base offset and checksum.
    acked: OrdMap<(i64, u32), Span>,
    /// The stored checksum of each batch that a leader rewrote, by base offset and the producer's checksum.
    rewritten_crcs: OrdMap<(i64, u32), u32>,
    missing: OrdMap<(i64, u64), MissingRecords>,
    /// Acknowledged records that count as lost but may still exist on a replica, with the index of their [`Loss`].
    lost: OrdMap<(i64, u64), (Span, usize)>,
    truncations: Vec<Truncation>,
    unclean_elections: Vec<(i32, Allowance)>,
    lost_tails: Vec<LostTail>,
    /// Each leader epoch that its leader resumed after losing the tail of its log, and the offset that it resumed from.
    resumed_epochs: Vec<(i32, i64)>,
    /// ELR members whose replica was deleted by a reassignment.
    emptied_elr_members: Vec<i32>,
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
struct ReplicaView {
    broker: i32,
    epoch: i32,
    is_leader: bool,
    high_watermark: i64,
    next_offset: i64,
    /// The latest leader epoch in its log when it took on this role.
    log_epoch: i32,
}

/// The context for a partition's checks: the evidence to read, and where to report violations.
pub(super) struct CheckContext<'a> {
    pub(super) tp: &'a TopicPartition,
    pub(super) evidence: &'a dyn Evidence,
    pub(super) violations: &'a mut Violations,
    /// The broker that reported the fact and its log, once [`PartitionCheck::has_current_log`] has looked it up.
    pub(super) reporter: Option<(i32, &'a Log)>,
}

impl<'a> CheckContext<'a> {
    fn log(&self, broker: i32, topic_id: Uuid) -> Option<&'a Log> {
        match self.reporter {
            Some((reporter, log)) if reporter == broker => Some(log),
            _ => self.evidence.log(broker, self.tp).filter(|log| log.topic_id() == Some(topic_id)),
        }
    }

    fn report_violation(&mut self, guarantee: Guarantee, message: String) {
        self.violations.report(guarantee, message);
    }
}

impl PartitionCheck {
    pub(super) fn new(topic_id: Uuid, metadata: ObservedMetadata) -> Self {
        Self {
            topic_id,
            last_leader: metadata.leader,
            metadata,
            leaders: Vec::new(),
            views: Vec::new(),
            high_watermarks: Vec::new(),
            scanned_epoch: -1,
            cleaned_offset: 0,
            window: CommittedWindow::default(),
            acked: OrdMap::new(),
            rewritten_crcs: OrdMap::new(),
            missing: OrdMap::new(),
            lost: OrdMap::new(),
            truncations: Vec::new(),
            unclean_elections: Vec::new(),
            lost_tails: Vec::new(),
            resumed_epochs: Vec::new(),
            emptied_elr_members: Vec::new(),
            in_doubt: BatchesInDoubt::default(),
            has_real_writes: false,
        }
    }

    /// Handles a change to the partition's metadata.
    pub(super) fn on_metadata_changed(&mut self, new: ObservedMetadata, ctx: &mut CheckContext<'_>) {
        check_members(&new, ctx);
        if let Some(leader) = new.leader.filter(|_| new.leader_epoch > self.metadata.leader_epoch)
            && !self.metadata.isr.contains(&leader)
            && !self.metadata.elr.contains(&leader)
        {
            let cause = self.unclean_cause(leader, ctx);
            push_bounded(&mut self.unclean_elections, (new.leader_epoch, cause));
        }
        if new.leader.is_some_and(|leader| self.emptied_elr_members.contains(&leader)) {
            push_bounded(&mut self.unclean_elections, (new.leader_epoch, Allowance::ReassignedBack));
        }
        let is_emptied = |id: &&i32| self.emptied_elr_members.contains(id) || !new.replicas.contains(id);
        self.emptied_elr_members = new.elr.iter().filter(is_emptied).copied().collect();
        self.last_leader = new.leader.or(self.last_leader);
        self.metadata = new;
        self.scan_leader_log(ctx);
    }

    /// Works out why the controller elected a broker outside the ISR and the ELR, in the order that it tries its
    /// options.
    fn unclean_cause(&self, leader: i32, ctx: &CheckContext<'_>) -> Allowance {
        // When the last ELR member registers after a crash, a single change removes it and elects the last known
        // leader.
        let has_no_elr = match self.metadata.elr[..] {
            [] => true,
            [last] => ctx.evidence.is_starting(last),
            _ => false,
        };
        // The ISR never becomes empty without ELR, so this can't match in ZooKeeper mode.
        if self.metadata.isr.is_empty() && has_no_elr && self.last_leader == Some(leader) {
            Allowance::LastKnownLeader
        } else if ctx.evidence.allows_unclean_election(&ctx.tp.topic) {
            Allowance::UncleanElection
        } else {
            Allowance::ForcedElection
        }
    }

    /// Returns why the election that started `epoch` was unclean, if it was.
    pub(super) fn unclean_election(&self, epoch: i32) -> Option<Allowance> {
        self.unclean_elections.iter().find(|(known, _)| *known == epoch).map(|(_, cause)| *cause)
    }

    /// Handles a broker becoming the leader.
    pub(super) fn on_became_leader(&mut self, broker: i32, epoch: i32, start_offset: i64, ctx: &mut CheckContext<'_>) {
        let has_lost_tail = self.lost_tails.iter().any(|tail| tail.broker == broker && tail.epoch >= epoch);
        if has_lost_tail && self.leaders.contains(&(epoch, broker)) && !self.may_be_reused(start_offset, epoch) {
            push_bounded(&mut self.resumed_epochs, (epoch, start_offset));
        }
        self.check_single_leader(broker, epoch, ctx);
        self.set_view(ReplicaView {
            broker,
            epoch,
            is_leader: true,
            high_watermark: 0,
            next_offset: start_offset,
            log_epoch: epoch,
        });
        self.scan_leader_log(ctx);
    }

    pub(super) fn on_became_follower(&mut self, broker: i32, epoch: i32, ctx: &CheckContext<'_>) {
        let log_epoch = ctx.log(broker, self.topic_id).and_then(|log| log.epochs().latest()).unwrap_or(-1);
        self.set_view(ReplicaView { broker, epoch, is_leader: false, high_watermark: 0, next_offset: 0, log_epoch });
    }

    fn set_view(&mut self, view: ReplicaView) {
        self.views.retain(|known| known.broker != view.broker);
        self.views.push(view);
    }

    /// Handles a broker restart, which discards its view of the partition.
    pub(super) fn on_broker_restarted(&mut self, broker: i32, ctx: &mut CheckContext<'_>) {
        self.views.retain(|view| view.broker != broker);
        self.high_watermarks.retain(|(known, _)| *known != broker);
        if let Some(log) = ctx.evidence.log(broker, ctx.tp) {
            // Recovery truncates a partially written tail.
            let lost_tails = self.lost_tails.iter_mut().filter(|cut| cut.broker == broker);
            for tail in lost_tails {
                tail.offset = tail.offset.min(log.log_end_offset());
            }
        }
        self.resolve_missing(ctx);
    }

    /// Records that a power loss or a disk replacement shortened a broker's log.
    pub(super) fn record_lost_tail(&mut self, broker: i32, offset: i64, cause: Allowance) {
        push_bounded(&mut self.lost_tails, LostTail { broker, offset, cause, epoch: self.metadata.leader_epoch });
        // Its last responses may still reach a follower, so only the next leader's log shows what was lost.
        if self.active_leader() == Some(broker) {
            self.views.retain(|view| view.broker != broker);
            self.scanned_epoch = -1;
        }
    }

    /// Returns `true` if a broker's log belongs to this partition, and not to a deleted topic with the same name.
    pub(super) fn has_current_log(&self, broker: i32, ctx: &mut CheckContext<'_>) -> bool {
        ctx.reporter = ctx.log(broker, self.topic_id).map(|log| (broker, log));
        ctx.reporter.is_some()
    }

    /// Records that a replica was compacted below `end`.
    pub(super) fn record_cleaned(&mut self, end: i64) {
        self.cleaned_offset = self.cleaned_offset.max(end);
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
        !self.unclean_elections.is_empty() || !self.lost_tails.is_empty()
    }

    /// Returns `true` if a batch's offset may have been assigned twice, by a leader that lost records but kept its epoch.
    pub(super) fn may_be_reused(&self, base_offset: i64, epoch: i32) -> bool {
        self.resumed_epochs.iter().any(|(resumed, from)| epoch <= *resumed && base_offset >= *from)
    }

    /// Returns the leader's log, unless committed records at or after `from` may have been removed.
    pub(super) fn intact_leader_log<'a>(
        &self,
        tp: &TopicPartition,
        from: i64,
        evidence: &'a dyn Evidence,
    ) -> Option<&'a Log> {
        let is_intact = from >= self.cleaned_offset && !self.may_have_lost();
        let leader = self.active_leader().filter(|_| is_intact)?;
        evidence.log(leader, tp).filter(|log| log.topic_id() == Some(self.topic_id))
    }

    /// Returns the leader's log, or the previous leader's while the partition has none.
    pub(super) fn last_leader_log<'a>(&self, tp: &TopicPartition, evidence: &'a dyn Evidence) -> Option<&'a Log> {
        evidence.log(self.last_leader?, tp).filter(|log| log.topic_id() == Some(self.topic_id))
    }

    /// Returns `true` if a batch in the leader's log has been acknowledged.
    pub(super) fn is_acknowledged(&self, base_offset: i64, crc: u32) -> bool {
        self.acked.contains_key(&(base_offset, crc)) || self.window.is_acknowledged(base_offset)
    }

    /// Returns `true` if the record that a former leader wrote at `offset` in `epoch` was acknowledged.
    pub(super) fn was_acknowledged(&self, offset: i64, epoch: i32) -> bool {
        let missing = self.missing.values().map(|missing| &missing.span);
        let mut spans = self.lost.values().map(|(span, _)| span).chain(missing).chain(self.acked.values());
        spans.any(|span| span.acked.records() > 0 && span.contains(offset, epoch))
    }

    fn check_single_leader(&mut self, broker: i32, epoch: i32, ctx: &mut CheckContext<'_>) {
        match self.leaders.iter().find(|(known, _)| *known == epoch) {
            Some((_, leader)) if *leader != broker => {
                let message = format!("brokers {leader} and {broker} both led {} in epoch {epoch}", ctx.tp);
                ctx.report_violation(Guarantee::OneLeaderPerEpoch, message);
            }
            Some(_) => {}
            None => push_bounded(&mut self.leaders, (epoch, broker)),
        }
    }

    /// Checks a batch that a leader appended.
    pub(super) fn check_append(&mut self, broker: i32, base: i64, last: i64, epoch: i32, ctx: &mut CheckContext<'_>) {
        self.check_single_leader(broker, epoch, ctx);
        let next_offset = last + 1;
        match self.views.iter_mut().find(|view| view.broker == broker) {
            Some(view) if view.is_leader && view.epoch == epoch => {
                if view.next_offset != base || last < base {
                    let message = format!(
                        "{} appended offsets {base} to {last}, but the next offset was {}",
                        ctx.tp, view.next_offset
                    );
                    ctx.report_violation(Guarantee::OffsetsMonotonic, message);
                }
                view.next_offset = next_offset;
            }
            _ => self.set_view(ReplicaView {
                broker,
                epoch,
                is_leader: true,
                high_watermark: 0,
                next_offset,
                log_epoch: epoch,
            }),
        }
    }

    /// Checks a change to a replica's high watermark.
    pub(super) fn check_high_watermark(&mut self, broker: i32, from: i64, to: i64, ctx: &mut CheckContext<'_>) {
        self.high_watermarks.retain(|(known, _)| *known != broker);
        self.high_watermarks.push((broker, to));
        let Some(view) = self.views.iter_mut().find(|view| view.broker == broker) else { return };
        if !view.is_leader {
            let epoch = view.epoch;
            return self.check_follower(broker, epoch, from, to, ctx);
        }
        if to < view.high_watermark.max(from) {
            let message =
                format!("leader {broker} moved the high watermark of {} backward, from {from} to {to}", ctx.tp);
            ctx.report_violation(Guarantee::HwMonotonic, message);
        }
        view.high_watermark = to;
        let is_latest = view.epoch == self.scanned_epoch;
        let Some(log) = ctx.log(broker, self.topic_id) else { return };
        match self.active_leader() {
            Some(leader) if leader != broker => self.on_stale_leader_commit(log, leader, from, to, ctx),
            None if !is_latest => {}
            _ => {
                self.check_reused_offsets(broker, log, from..to, ctx);
                self.commit(log, to, ctx);
            }
        }
    }

    /// Marks the leader's batches below `to` as committed.
    fn commit(&mut self, log: &Log, to: i64, ctx: &mut CheckContext<'_>) {
        if to <= self.window.end() {
            return;
        }
        for batch in log.batches_from(self.window.end()).take_while(|batch| batch.last_offset < to) {
            // After retention or a truncation, the window can end in the middle of a batch.
            if batch.base_offset < self.window.end() {
                continue;
            }
            let acked = self.acked.remove(&(batch.base_offset, batch.crc));
            self.window.push(Span { epoch: batch.leader_epoch, ..acked.unwrap_or_else(|| Span::from_batch(batch)) });
            if self.window.is_full() {
                self.window.shrink(ctx.tp, &self.metadata.replicas, self.cleaned_offset, ctx.evidence);
            }
        }
        if self.missing.get_min().is_some_and(|((base, _), _)| *base < to) {
            self.resolve_missing(ctx);
        }
    }

    /// Handles a stale leader that advances its high watermark without knowing that it has been replaced.
    fn on_stale_leader_commit(&mut self, log: &Log, leader: i32, from: i64, to: i64, ctx: &mut CheckContext<'_>) {
        let Some(leader_log) = ctx.log(leader, self.topic_id) else { return };
        let batches = log.batches_from(from).take_while(|batch| batch.last_offset < to);
        let unknown: Vec<Span> =
            batches.map(Span::from_batch).filter(|span| !span.is_in(leader_log, self.cleaned_offset)).collect();
        for mut span in unknown {
            let acked: Vec<(i64, u32)> = self
                .acked
                .iter()
                .filter(|(_, acked_span)| acked_span.digest == span.digest)
                .map(|(key, _)| *key)
                .collect();
            for acked_span in acked.iter().filter_map(|key| self.acked.remove(key)) {
                span = Span { epoch: span.epoch, ..acked_span };
            }
            self.mark_missing(span, true);
        }
        self.resolve_missing(ctx);
    }

    /// Checks that a follower's newly committed batches match the leader's.
    fn check_follower(&mut self, broker: i32, epoch: i32, from: i64, to: i64, ctx: &mut CheckContext<'_>) {
        let Some(leader) = self.active_leader().filter(|_| epoch == self.metadata.leader_epoch) else { return };
        let logs = ctx.log(leader, self.topic_id).zip(ctx.log(broker, self.topic_id));
        let Some((leader_log, follower_log)) = logs else { return };
        let from = from.max(leader_log.log_start_offset()).max(follower_log.log_start_offset());
        let to = to.min(leader_log.high_watermark());
        if from >= to {
            return;
        }
        let [follower_spans, leader_spans] = [follower_log, leader_log].map(|log| {
            let batches = log.batches_from(from.max(self.cleaned_offset)).take_while(|batch| batch.last_offset < to);
            batches.filter(|batch| batch.base_offset >= self.cleaned_offset).map(Span::from_batch)
        });
        if let Some((follower_span, leader_span)) = follower_spans.zip(leader_spans).find(|(a, b)| a != b) {
            self.report_divergence((broker, &follower_span), (leader, &leader_span), ctx);
        }
        self.check_gap((broker, follower_log), (leader, leader_log), from..to, ctx);
    }

    /// Checks a leader's newly committed batches at reused offsets, which a follower's high watermark may have passed
    /// already. Only batches from the same epoch count, because a follower can still truncate the others.
    fn check_reused_offsets(&self, leader: i32, leader_log: &Log, offsets: Range<i64>, ctx: &mut CheckContext<'_>) {
        if self.resumed_epochs.is_empty() {
            return;
        }
        for follower in self.metadata.replicas.iter().copied().filter(|replica| *replica != leader) {
            let Some(log) = ctx.log(follower, self.topic_id) else { continue };
            let end = offsets.end.min(log.high_watermark());
            for batch in leader_log.batches_from(offsets.start).take_while(|batch| batch.base_offset < end) {
                let Some(other) = log.batch_at(batch.base_offset) else { break };
                let is_comparable = self.may_be_reused(batch.base_offset, batch.leader_epoch)
                    && other.leader_epoch == batch.leader_epoch
                    && (self.cleaned_offset..=batch.base_offset).contains(&other.base_offset);
                let (follower_span, leader_span) = (Span::from_batch(other), Span::from_batch(batch));
                if is_comparable && follower_span != leader_span {
                    self.report_divergence((follower, &follower_span), (leader, &leader_span), ctx);
                    break;
                }
            }
            self.check_gap((follower, log), (leader, leader_log), offsets.start..end, ctx);
        }
    }

    /// Checks that a follower has no gap at reused offsets that both replicas have committed. Truncating to the middle
    /// of a batch removes the whole batch, but Kafka sets the log end offset to the target (`LocalLog.truncateTo`), so
    /// the follower never fetches the offsets in between.
    fn check_gap(
        &self,
        (follower, follower_log): (i32, &Log),
        (leader, leader_log): (i32, &Log),
        offsets: Range<i64>,
        ctx: &mut CheckContext<'_>,
    ) {
        if self.resumed_epochs.is_empty() {
            return;
        }
        let from = offsets.start.max(self.cleaned_offset).max(follower_log.log_start_offset());
        let missing = leader_log.batches_from(from).take_while(|batch| batch.last_offset < offsets.end).find(|batch| {
            batch.base_offset >= from
                && self.may_be_reused(batch.base_offset, batch.leader_epoch)
                && follower_log.batch_at(batch.base_offset).is_none_or(|next| next.base_offset > batch.last_offset)
        });
        if let Some(batch) = missing {
            let message = format!(
                "{} differs below the high watermark: broker {follower} is missing leader {leader}'s batch at offset {}",
                ctx.tp, batch.base_offset
            );
            ctx.violations.report_divergence(message, true);
        }
    }

    fn report_divergence(
        &self,
        (follower, follower_span): (i32, &Span),
        (leader, leader_span): (i32, &Span),
        ctx: &mut CheckContext<'_>,
    ) {
        let (base, leader_base, tp) = (follower_span.base, leader_span.base, ctx.tp);
        let message = format!(
            "{tp} differs below the high watermark: broker {follower}'s batch at offset {base} doesn't \
             match leader {leader}'s at offset {leader_base}"
        );
        let is_explained =
            self.may_be_reused(base, follower_span.epoch) && self.may_be_reused(leader_base, leader_span.epoch);
        ctx.violations.report_divergence(message, is_explained);
    }

    /// Handles a follower truncating its log.
    pub(super) fn on_truncated(&mut self, broker: i32, offsets: Range<i64>, ctx: &mut CheckContext<'_>) {
        if let Some(view) = self.views.iter().find(|view| view.broker == broker) {
            let truncation = Truncation { event: ctx.violations.event, offsets, epochs: view.log_epoch..view.epoch };
            push_bounded(&mut self.truncations, truncation);
        }
        self.resolve_missing(ctx);
    }

    /// Returns the truncation at `event`, if it's recent enough to be remembered.
    pub(super) fn truncation(&self, event: EventId) -> Option<&Truncation> {
        self.truncations.iter().find(|truncation| truncation.event == event)
    }

    pub(super) fn topic_id(&self) -> Uuid {
        self.topic_id
    }

    /// Records that a leader rewrote a batch before storing it.
    pub(super) fn record_rewrite(&mut self, sent: (i64, u32), crc: u32) {
        self.rewritten_crcs.insert(sent, crc);
        // Old batches were acknowledged long ago and won't be looked up again.
        while self.rewritten_crcs.len() > MAX_REWRITTEN_BATCHES
            && let Some(first) = self.rewritten_crcs.get_min().map(|(sent, _)| *sent)
        {
            self.rewritten_crcs.remove(&first);
        }
    }

    /// Returns the checksum that a producer's batch has in the log.
    pub(super) fn stored_crc(&self, base_offset: i64, crc: u32) -> u32 {
        self.rewritten_crcs.get(&(base_offset, crc)).copied().unwrap_or(crc)
    }

    /// Handles an acknowledgment that a producer received.
    pub(super) fn on_acknowledged(
        &mut self,
        producer: HostId,
        (batch, crc): (Span, u32),
        acks: i16,
        ctx: &mut CheckContext<'_>,
    ) {
        let records = (producer, (batch.last + 1 - batch.base) as u32);
        let isr = self.metadata.isr.len();
        let mut batch = batch;
        batch.acknowledge(records, acks, isr);
        let leader_log = self.active_leader().and_then(|leader| ctx.log(leader, self.topic_id));
        let (topic_id, wanted, cleaned) = (self.topic_id, batch.clone(), self.cleaned_offset);
        let has_batch = |log: &&Log| log.topic_id() == Some(topic_id) && wanted.is_in(log, cleaned);
        let log_with_batch =
            leader_log.filter(has_batch).or_else(|| ctx.evidence.logs(ctx.tp).into_iter().find(has_batch));
        let stored = log_with_batch.and_then(|log| log.batch_at(batch.base));
        // If no replica has the batch anymore, all we know is that an earlier leader wrote it.
        batch.epoch = stored.map_or(self.metadata.leader_epoch - 1, |stored| stored.leader_epoch);
        match leader_log {
            Some(log) if has_batch(&log) => {
                if batch.base >= self.window.end() {
                    self.acked.insert((batch.base, crc), batch);
                } else if let Some(span) = self.window.span_at(batch.base) {
                    span.acknowledge(records, acks, isr);
                }
            }
            // The leader's log will be scanned when it takes over.
            None => {
                self.acked.insert((batch.base, crc), batch);
            }
            Some(_) => {
                self.mark_missing(batch, false);
                self.resolve_missing(ctx);
            }
        }
    }

    /// Returns the leader, once its process has actually taken over.
    fn active_leader(&self) -> Option<i32> {
        let is_active_leader = |view: &&ReplicaView| {
            Some(view.broker) == self.metadata.leader && view.epoch == self.metadata.leader_epoch && view.is_leader
        };
        self.views.iter().find(is_active_leader).map(|view| view.broker)
    }

    /// Scans a new leader's log for the acknowledged and committed records, once it has taken over.
    fn scan_leader_log(&mut self, ctx: &mut CheckContext<'_>) {
        let Some(leader) = self.active_leader().filter(|_| self.scanned_epoch != self.metadata.leader_epoch) else {
            return;
        };
        let Some(log) = ctx.log(leader, self.topic_id) else { return };
        self.scanned_epoch = self.metadata.leader_epoch;
        for span in self.window.split_off_missing(log, self.cleaned_offset) {
            self.mark_missing(span, true);
        }
        let missing_keys: Vec<(i64, u32)> =
            self.acked.iter().filter(|(_, span)| !span.is_in(log, self.cleaned_offset)).map(|(key, _)| *key).collect();
        for span in missing_keys.iter().filter_map(|key| self.acked.remove(key)).collect::<Vec<_>>() {
            self.mark_missing(span, false);
        }
        self.find_recovered_records(log, ctx);
        self.resolve_missing(ctx);
    }

    /// Looks for lost records in a new leader's log. An out-of-sync leader may still have records whose offsets were
    /// reused and committed in the meantime.
    fn find_recovered_records(&mut self, leader_log: &Log, ctx: &mut CheckContext<'_>) {
        let logs = ctx.evidence.logs(ctx.tp);
        for (_, (span, loss)) in std::mem::take(&mut self.lost) {
            let (recovered, still_lost) = match span.split_by(leader_log) {
                Some((head, tail)) => (Some(head), Some(tail)),
                None if span.is_fully_in(leader_log) => (Some(span), None),
                None => (None, Some(span)),
            };
            if let Some(span) = recovered {
                ctx.violations.record_recovery(loss, &span.acked);
                self.mark_found(span, leader_log);
            }
            let is_on_some_replica =
                |span: &Span| logs.iter().any(|log| span.is_fully_in(log) || span.split_by(log).is_some());
            if let Some(span) = still_lost.filter(is_on_some_replica) {
                self.lost.insert((span.base, span.digest), (span, loss));
            }
        }
    }

    /// Handles a missing span that the leader turns out to have. It now waits to be committed, like any acknowledged
    /// batch.
    fn mark_found(&mut self, span: Span, leader_log: &Log) {
        if span.acked.records() > 0 && span.base >= self.window.end() {
            let crc = leader_log.batch_at(span.base).map_or(0, |batch| batch.crc);
            self.acked.insert((span.base, crc), span);
        }
    }

    fn mark_missing(&mut self, mut span: Span, mut was_committed: bool) {
        let key = (span.base, span.digest);
        if let Some(existing) = self.missing.get(&key) {
            was_committed |= existing.was_committed;
            if existing.span.acked.records() > span.acked.records() {
                span.acked = existing.span.acked.clone();
            }
            span.has_acks_one |= existing.span.has_acks_one;
        }
        self.missing.insert(key, MissingRecords { span, was_committed });
    }

    /// Returns each producer's acknowledged records that the leader doesn't have, although they don't count as lost
    /// yet.
    pub(super) fn stranded(&self) -> impl Iterator<Item = (HostId, u32)> {
        self.missing
            .iter()
            .filter(|_| self.active_leader().is_some())
            .flat_map(|(_, missing)| missing.span.acked.by_producer())
    }

    /// Returns how many of the [`Self::stranded`] records are in batches that start at these offsets.
    pub(super) fn stranded_at(&self, offsets: &Range<i64>) -> u64 {
        let in_range =
            self.missing.iter().filter(|((base, _), _)| self.active_leader().is_some() && offsets.contains(base));
        in_range.flat_map(|(_, missing)| missing.span.acked.by_producer()).map(|(_, records)| u64::from(records)).sum()
    }

    /// Returns how many acknowledged records are in a `stopped` log, but not in a `running` one. Lost records aren't
    /// included.
    pub(super) fn records_only_in(&self, stopped: &[&Log], running: &[&Log]) -> u64 {
        let is_current = |log: &&&Log| log.topic_id() == Some(self.topic_id);
        let most_in = |span: &Span, logs: &[&Log]| {
            logs.iter().filter(is_current).map(|log| span.acked_in(log, self.cleaned_offset)).max().unwrap_or(0)
        };

        let spans = self.window.spans().chain(self.acked.values()).chain(self.missing.values().map(|it| &it.span));
        spans
            .filter(|span| !running.iter().filter(is_current).any(|log| span.is_in(log, self.cleaned_offset)))
            .map(|span| u64::from(most_in(span, stopped).saturating_sub(most_in(span, running))))
            .sum()
    }

    /// Decides whether each missing span has been found, is lost, or is still undecided.
    fn resolve_missing(&mut self, ctx: &mut CheckContext<'_>) {
        if self.missing.is_empty() {
            return;
        }
        let logs: Vec<&Log> = ctx.evidence.logs(ctx.tp);
        let logs: Vec<&Log> = logs.into_iter().filter(|log| log.topic_id() == Some(self.topic_id)).collect();
        let leader_log = self.active_leader().and_then(|leader| ctx.log(leader, self.topic_id));
        // A log that conflicts with committed records gets truncated from that point, so nothing later in it is safe
        // either.
        let logs: Vec<&Log> =
            logs.into_iter().filter(|log| leader_log.is_none_or(|it| !conflicts_with_leader(log, it))).collect();
        for (_, MissingRecords { mut span, was_committed }) in std::mem::take(&mut self.missing) {
            if let Some(log) = leader_log.filter(|log| span.is_in(log, self.cleaned_offset)) {
                self.mark_found(span, log);
                continue;
            }
            if let Some((log, (head, tail))) = leader_log.and_then(|log| Some((log, span.split_by(log)?))) {
                self.mark_found(head, log);
                span = tail;
            }
            // A real client's test often ends right after a failover, so its verdict can't wait for the old leader to
            // come back and truncate its log.
            let is_decided = self.has_real_writes && leader_log.is_some() && span.acked.records() > 0;
            if !is_decided && leader_log.is_none_or(|log| log.high_watermark().min(log.log_end_offset()) <= span.base) {
                if logs.iter().any(|log| span.is_in(log, self.cleaned_offset)) {
                    self.mark_missing(span, was_committed);
                    continue;
                }
                let parts = logs.iter().filter_map(|log| span.split_by(log));
                if let Some((head, tail)) = parts.max_by_key(|(head, _)| head.last) {
                    self.mark_missing(head, was_committed);
                    span = tail;
                }
            }
            self.mark_lost(MissingRecords { span, was_committed }, ctx);
        }
    }

    fn mark_lost(&mut self, missing: MissingRecords, ctx: &mut CheckContext<'_>) {
        let span = &missing.span;
        let mut allowed = Vec::new();
        if !missing.was_committed && span.has_acks_one {
            allowed.push(Allowance::AcksOne);
        }
        allowed.extend(self.unclean_elections.iter().filter(|(epoch, _)| *epoch > span.epoch).map(|(_, cause)| *cause));
        allowed.extend(self.lost_tails.iter().filter(|tail| tail.may_contain(span)).map(|tail| tail.cause));
        allowed.order();
        allowed.dedup();
        if missing.was_committed && allowed.is_empty() {
            let message = format!(
                "committed records were lost from {} starting at offset {}, {}",
                ctx.tp,
                span.base,
                due_to(&allowed)
            );
            ctx.report_violation(Guarantee::CommittedStable, message);
        }
        if span.acked.records() > 0 {
            let loss = Loss {
                event: ctx.violations.event,
                partition: ctx.tp.clone(),
                offsets: span.base..span.last + 1,
                records: span.acked.records().into(),
                single_replica: span.min_isr_size == 1 && !allowed.is_empty(),
                causes: allowed,
                epochs: span.epoch..self.metadata.leader_epoch,
            };
            let index = ctx.violations.record_loss(&span.acked, loss, ctx.evidence.now());
            self.lost.insert((span.base, span.digest), (missing.span, index));
        }
    }
}

/// Returns `true` if `log` has a record from a different epoch at the last offset that the leader has committed.
fn conflicts_with_leader(log: &Log, leader_log: &Log) -> bool {
    let offset = leader_log.high_watermark() - 1;
    let epoch = |log: &Log| log.batch_at(offset).filter(|it| it.base_offset <= offset).map(|it| it.leader_epoch);
    offset >= 0 && epoch(log).zip(epoch(leader_log)).is_some_and(|(own, committed)| own != committed)
}

/// Checks that the leader, ISR, and ELR are consistent with each other.
///
/// The ELR doesn't have to be a subset of the replicas. If a reassignment leaves the ISR smaller than
/// `min.insync.replicas`, Kafka 4.1 keeps the removed brokers in the ELR.
pub(super) fn check_members(metadata: &ObservedMetadata, ctx: &mut CheckContext<'_>) {
    let ObservedMetadata { replicas, leader, isr, elr, .. } = metadata;
    let are_replicas = |members: &[i32]| members.iter().all(|member| replicas.contains(member));
    let problem = if !are_replicas(isr) {
        format!("ISR {isr:?} is not a subset of replicas {replicas:?}")
    } else if leader.is_some_and(|leader| !isr.contains(&leader)) {
        format!("leader {} is not in ISR {isr:?}", leader.unwrap_or(-1))
    } else if elr.iter().any(|member| isr.contains(member)) {
        format!("ISR {isr:?} and ELR {elr:?} overlap")
    } else {
        return;
    };
    let message = format!("{}: {problem}", ctx.tp);
    ctx.report_violation(Guarantee::IsrWithinReplicas, message);
}

/// Appends to a bounded list, dropping the oldest item if it's full.
fn push_bounded<T>(list: &mut Vec<T>, item: T) {
    if list.len() == MAX_HISTORY_LEN {
        list.remove(0);
    }
    list.push(item);
}
