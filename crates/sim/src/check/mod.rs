//! Continuously checks Kafka's guarantees. The script language calls them laws.
//!
//! A check reads the logs and the trace's facts as they happen. It must never change anything, or depend on how brokers
//! and clients work. The checks are part of the world's state, so every snapshot includes them. A violated guarantee
//! stays violated, and remembers the first event that violated it.
//!
//! | Guarantee | Meaning |
//! |---|---|
//! | `acked-lost` | A record acknowledged with `acks=1` or `acks=all` is in the log, now or once a leader is elected. |
//! | `committed-stable` | Records below a leader's high watermark stay unchanged under every later leader. |
//! | `hw-monotonic` | A leader's high watermark never decreases while it leads. |
//! | `no-divergence` | A follower's log matches its leader's below both high watermarks. |
//! | `one-leader-per-epoch` | A partition, or the quorum, has at most one leader per epoch. |
//! | `isr-within-replicas` | The ISR is a subset of the replicas and includes the leader. The ELR doesn't overlap it. |
//! | `metadata-agrees` | A committed batch in the metadata log is identical on all nodes. |
//! | `offsets-monotonic` | A leader assigns offsets without gaps or repeats, and a consumer's polls move forward. |
//! | `one-owner` | No two members of a group own the same partition in the same generation. |
//! | `committed-within-polled` | A consumer never commits past the records that its polls have returned. |
//! | `order-per-key` | An idempotent producer's records are stored in each partition in the order they were sent. |
//! | `aborted-unread` | A `read_committed` consumer never receives records from an aborted transaction. |
//! | `transactions-whole` | A `read_committed` consumer receives all of a transaction, and only after it commits. |
//! | `fenced-silent` | A fenced producer can't write to a partition that has seen its newer epoch. |
//! | `copied-once` | Each record that a copier reads appears exactly once in its committed output. |
//! | `newest-kept` | Compaction keeps the latest committed record for each key. |
//! | `counted-once` | A Streams application with `exactly_once_v2` counts each record exactly once. |
//! | `connect-at-least-once` | A connector never stores an offset ahead of the records it has delivered. |
//! | `mirror-skips-nothing` | A group's translated offset never skips a record that the group hasn't read. |
//! | `share-one-lock` | A leader never lets a share group acquire a record that it has already locked. |
//! | `share-finished-stays` | Once a record is saved as finished, neither that leader nor a later one delivers it. |
//! | `share-delivery-limit` | A record never becomes available again after its last allowed delivery. |
//! | `share-skips-nothing` | A share group's start offset only passes finished records, except in a reset. |
//!
//! Kafka can be configured to lose records. Such a loss still violates `acked-lost`, and the violation names the
//! setting that allowed it ([`Allowance`]). A loss that nothing allowed is reported separately
//! ([`Guarantees::unexplained_loss`]). Losing committed records only violates `committed-stable` if no unclean election
//! or power loss explains it.
//!
//! Records removed by compaction aren't lost. Replicas may differ below the offset up to which one of them was cleaned,
//! and only `newest-kept` applies there.
//!
//! Memory use is bounded. The checks keep a summary of the batches in each partition's log (see `window`), and the last
//! hour of the metadata log.

mod acked_counts;
mod compaction;
mod connectors;
mod copiers;
mod duplicate_writes;
mod evidence;
mod fencing;
mod groups;
pub mod jepsen;
mod loss;
mod mirrors;
mod offset_set;
mod ownership;
mod partition;
mod quorum;
mod reused_sequences;
mod send_order;
mod shares;
mod streams_counts;
mod transactions;
mod violations;
mod window;

use crate::machine::reasons::Rebalance;
pub use compaction::newest_committed;
pub use connectors::CONNECT_GUARANTEE;
pub use duplicate_writes::{last_unconfirmed_offset, may_have_duplicate_writes};
pub use evidence::Evidence;
pub use groups::skipped_among;
pub use loss::{Allowance, Loss};
pub use mirrors::Failover;
pub(crate) use offset_set::OffsetSet;
pub use violations::{
    Breach, GUARANTEES, LOSS_GUARANTEE, METADATA_GUARANTEE, MIRROR_GUARANTEE, SHARE_GUARANTEE_PREFIX, STREAMS_GUARANTEE,
};
pub(crate) use violations::{DIVERGENCE_GUARANTEE, Guarantee};

use crate::base::{EventId, HostId, OrdMap, OrdSet, SimDuration, SimTime, TopicPartition};
use crate::machine::{Fact, MirrorFact, SharePartitionEvent, qualified, split_topic};
use crate::wire::records;
use crate::wire::share::SHARE_STATE_TOPIC;
use compaction::CompactionCheck;
use copiers::CopierCheck;
use duplicate_writes::Doubt;
use fencing::FencingCheck;
use groups::Groups;
use mirrors::Mirrors;
use ownership::OwnershipTracker;
use partition::{CheckContext, ObservedMetadata, PartitionCheck};
use quorum::QuorumCheck;
use reused_sequences::have_same_stamp;
use send_order::SendOrderCheck;
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;
use std::sync::Arc;
use streams_counts::StreamsCountCheck;
use transactions::{RangeSummary, TransactionCheck};
use uuid::Uuid;
use violations::Violations;
use window::Span;

const COORDINATOR_TOPICS: [&str; 3] = ["__consumer_offsets", "__transaction_state", SHARE_STATE_TOPIC];

/// The state of every guarantee check.
#[derive(Clone, Debug, Default)]
pub struct Guarantees {
    violations: Violations,
    /// The ID of each current or deleted topic, by name.
    topic_ids: OrdMap<Arc<str>, Uuid>,
    /// The names that more than one topic has had.
    reused_names: OrdSet<Arc<str>>,
    /// The name of each current topic, by ID.
    topic_names: OrdMap<Uuid, Arc<str>>,
    /// The number of records that each host sent to each topic with `acks=0`.
    without_acks: OrdMap<(HostId, Arc<str>), u64>,
    partitions: OrdMap<TopicPartition, Arc<PartitionCheck>>,
    /// One per cluster.
    quorums: [QuorumCheck; 2],
    next_polled: OrdMap<(HostId, TopicPartition), i64>,
    groups: Groups,
    /// The generation in which each group last became a classic group and began to rebalance.
    downgraded: OrdMap<Arc<str>, i32>,
    ownership: OwnershipTracker,
    send_order: SendOrderCheck,
    transactions: TransactionCheck,
    fencing: FencingCheck,
    copiers: CopierCheck,
    compaction: CompactionCheck,
    streams_counts: StreamsCountCheck,
    connectors: connectors::ConnectCheck,
    mirrors: Mirrors,
    shares: shares::ShareGroupCheck,
}

/// A guarantee and its status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuaranteeReport {
    /// The ID used in `expect law(NAME) holds`.
    pub name: String,
    /// A short description.
    pub title: String,
    /// The first violation, if any.
    pub breach: Option<Breach>,
}

/// Returns how many acknowledged records a new leader took over without, but another election could still bring back.
/// With `producer`, it counts only that producer's records.
pub fn stranded_records(guarantees: &Guarantees, producer: Option<HostId>) -> u64 {
    let stranded = guarantees.partitions.iter().flat_map(|(_, partition)| partition.stranded());
    stranded.filter(|(host, _)| producer.is_none_or(|only| only == *host)).map(|(_, records)| u64::from(records)).sum()
}

/// Returns how many of the [`stranded_records`] the truncation at `event` removed from a follower.
pub fn stranded_by_truncation(guarantees: &Guarantees, tp: &TopicPartition, event: EventId) -> u64 {
    guarantees
        .partitions
        .get(tp)
        .and_then(|check| Some(check.stranded_at(&check.truncation(event)?.offsets)))
        .unwrap_or(0)
}

/// Returns how many records were already there when a new group started at the end of its logs.
pub fn skipped_at_start(guarantees: &Guarantees, group: &str) -> u64 {
    guarantees.groups.skipped_at_start(group)
}

/// Returns how many records a group has skipped that [`Guarantees::skipped`] will count only after the next commit.
pub fn skipped_uncommitted(guarantees: &Guarantees, group: &str) -> u64 {
    guarantees.groups.skipped_uncommitted(group)
}

impl Guarantees {
    pub(crate) fn missing_records(&self, group: &str) -> u64 {
        self.groups.missing(group)
    }

    /// Returns the inclusive ranges of offsets that a group has processed in a partition.
    pub(crate) fn processed_spans(&self, group: &str, tp: &TopicPartition) -> Vec<(i64, i64)> {
        self.groups.processed_spans(group, tp).map_or(Vec::new(), |(spans, _)| spans)
    }

    /// Stops checking the order of sends, which is expensive and feeds no metric.
    pub(crate) fn skip_send_order(&mut self) {
        self.send_order.is_disabled = true;
    }

    /// Returns the number of acknowledged records that have been lost.
    pub fn lost(&self) -> u64 {
        self.violations.lost_records
    }

    /// Returns the number of lost records that `producer` sent.
    pub fn lost_of(&self, producer: HostId) -> u64 {
        self.violations.lost_by_producer.get(&producer).copied().unwrap_or(0)
    }

    /// Returns the number of lost records in a topic, or `None` if the topic never existed.
    pub fn lost_in(&self, topic: &str) -> Option<u64> {
        self.topic_ids.get(topic).map(|_| self.violations.lost_by_topic.get(topic).copied().unwrap_or(0))
    }

    /// Returns every loss of acknowledged records, oldest first. Their counts add up to [`Guarantees::lost`].
    pub fn losses(&self) -> &[Loss] {
        &self.violations.losses
    }

    /// Returns how many lost records a follower removed from its log when it truncated at `event`.
    pub fn lost_in_truncation(&self, tp: &TopicPartition, event: EventId) -> u64 {
        let Some(truncation) = self.partitions.get(tp).and_then(|check| check.truncation(event)) else { return 0 };
        self.losses().iter().filter(|loss| loss.partition == *tp).map(|loss| loss::removed_by(loss, truncation)).sum()
    }

    /// Returns why the election that started a partition's leader epoch was unclean, if it was.
    pub fn unclean_election(&self, tp: &TopicPartition, epoch: i32) -> Option<Allowance> {
        self.partitions.get(tp)?.unclean_election(epoch)
    }

    /// Returns the last high watermark that a broker has reported for a partition since it started.
    pub fn last_high_watermark(&self, tp: &TopicPartition, broker: i32) -> Option<i64> {
        self.partitions.get(tp)?.last_high_watermark(broker)
    }

    /// Returns the `acked-lost` violation, whether allowed or not. It has the event of the first loss and a summary of
    /// all losses.
    pub fn first_loss(&self) -> Option<&Breach> {
        self.violations.breach_of(Guarantee::AckedLost)
    }

    pub(crate) fn first_loss_at(&self) -> Option<SimTime> {
        self.violations.first_loss_at
    }

    /// Returns the longest time that a partition went without a consumer after it first had one, or `None` if it never
    /// had one.
    pub fn unread(&self, tp: &TopicPartition, now: SimTime) -> Option<SimDuration> {
        self.ownership.longest_gap(tp, now)
    }

    pub(crate) fn unowned(&self, now: SimTime) -> ownership::Unowned {
        self.ownership.unowned(now)
    }

    pub(crate) fn reset_unowned(&mut self, now: SimTime) {
        self.ownership.reset_unowned(now);
    }

    /// Returns the number of committed records that groups have yet to process.
    pub(crate) fn backlog(&self) -> u64 {
        self.positions().filter_map(|(_, tp, next)| u64::try_from(self.committed_end(tp)? - next).ok()).sum()
    }

    /// Returns each consumer group and partition, with the offset of the next record to process.
    pub(crate) fn positions(&self) -> impl Iterator<Item = (&Arc<str>, &TopicPartition, i64)> {
        self.groups.positions()
    }

    /// Returns each consumer group and partition, with its committed offset.
    pub(crate) fn commits(&self) -> impl Iterator<Item = (&Arc<str>, &TopicPartition, i64)> {
        self.groups.commits()
    }

    /// Returns every topic that a group has been assigned, even if the members that had it are gone.
    pub(crate) fn assigned_topics(&self, group: &str) -> impl Iterator<Item = &Arc<str>> {
        self.groups.assigned_topics(group)
    }

    /// Records that a consumer group subscribes to a topic, so each of its partitions needs an owner from now on.
    pub(crate) fn subscribe(&mut self, group: &Arc<str>, topic: &Arc<str>, now: SimTime) {
        if self.groups.subscribe(group, topic) {
            for (tp, partition) in self.partitions.range(topic_range(topic)) {
                self.groups.await_start(group, tp, partition.committed_end());
                self.ownership.on_subscribed(tp, now);
            }
        }
    }

    /// Returns whether any partition has had a consumer, or is waiting for one.
    pub(crate) fn tracks_owners(&self) -> bool {
        !self.ownership.is_empty()
    }

    pub(crate) fn topic_names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.topic_names.values()
    }

    pub(crate) fn is_subscribed(&self, topic: &Arc<str>) -> bool {
        self.groups.subscribers(topic).next().is_some()
    }

    /// Returns the duplicates and the unprocessed records of all groups.
    pub(crate) fn group_totals(&self) -> (u64, u64) {
        self.groups.totals()
    }

    /// Records that a host stopped consuming because it exited or unsubscribed.
    pub fn consumer_stopped(&mut self, host: HostId, now: SimTime) {
        self.ownership.on_consumer_stopped(host, now);
    }

    /// Records that a host's process froze or resumed.
    pub fn set_consumer_paused(&mut self, host: HostId, is_paused: bool, now: SimTime) {
        if is_paused {
            self.ownership.on_consumer_paused(host, now)
        } else {
            self.ownership.on_consumer_resumed(host, now)
        }
    }

    /// Returns how many times a group reprocessed a record.
    pub fn duplicates(&self, group: &str) -> u64 {
        self.groups.duplicates(group)
    }

    /// Returns the number of records before a group's committed offsets that it never processed.
    pub fn unprocessed(&self, group: &str) -> u64 {
        self.groups.unprocessed(group)
    }

    /// Returns how many of the unprocessed records were skipped because of `auto.offset.reset`, a seek, or a manually
    /// set offset.
    pub fn skipped(&self, group: &str) -> u64 {
        self.groups.skipped(group)
    }

    /// Returns how many partitions a group's members have revoked since its newest consumer started.
    pub fn revoked(&self, group: &str) -> u64 {
        self.groups.revoked(group)
    }

    /// Resets a group's count of revoked partitions, because one of its consumers has started.
    pub fn consumer_started(&mut self, group: &Arc<str>) {
        self.groups.on_consumer_started(group);
    }

    /// Explains why a group reprocessed records or never processed them.
    pub fn causes(&self, group: &str) -> Vec<String> {
        self.groups.causes(group)
    }

    /// Returns the generation in which a group last became a classic group and started to rebalance.
    pub fn downgraded_in(&self, group: &str) -> Option<i32> {
        self.downgraded.get(group).copied()
    }

    /// Returns how a group processed mirrored records across both clusters.
    pub fn failover(&self, group: &str) -> Failover {
        self.mirrors.failover(group, &self.groups)
    }

    /// Returns how many of a topic's committed offsets haven't been mirrored yet, or `None` if the topic is unknown.
    pub fn mirror_lag(&self, topic: &Arc<str>, evidence: &dyn Evidence) -> Option<u64> {
        let lag = |tp: &TopicPartition| {
            let copied = self.mirrors.mirrored_end_offset(tp).unwrap_or(0);
            // A broker that is down has only a checkpoint of its high watermark.
            let end = self.committed_end(tp).unwrap_or(0);
            let lags = evidence
                .logs(tp)
                .into_iter()
                .map(|log| end.max(log.high_watermark()) - copied.max(log.log_start_offset()));
            lags.fold(0, i64::max) as u64
        };
        self.topic_ids.get(topic).map(|_| self.partitions.range(topic_range(topic)).map(|(tp, _)| lag(tp)).sum())
    }

    /// Returns `true` if any Connect worker has been active.
    pub fn has_connect(&self) -> bool {
        self.connectors.is_used
    }

    /// Returns `true` if any share group has had state.
    pub fn has_shares(&self) -> bool {
        self.shares.is_used
    }

    /// Returns how many records a connector has copied, and how many of those were duplicates.
    pub fn copied(&self, connector: &str) -> (u64, u64) {
        self.connectors.counts(connector)
    }

    /// Returns the first loss of acknowledged records that no setting allowed.
    pub fn unexplained_loss(&self) -> Option<&Breach> {
        self.violations.unexplained_loss.as_deref()
    }

    /// Returns the first difference between replicas that reused offsets don't explain.
    pub(crate) fn unexplained_divergence(&self) -> Option<&Breach> {
        self.violations.unexplained_divergence.as_deref()
    }

    /// Returns `true` if a batch's offset may have been assigned twice, by a leader that lost records but kept its epoch.
    pub(crate) fn may_be_reused(&self, tp: &TopicPartition, base_offset: i64, epoch: i32) -> bool {
        self.partitions.get(tp).is_some_and(|check| check.may_be_reused(base_offset, epoch))
    }

    /// Returns `true` if no guarantee has been violated.
    pub fn hold(&self) -> bool {
        self.violations.breaches().all(|breach| breach.is_none())
    }

    /// Takes a guarantee that has been violated since the last call, and the violation's description.
    pub(crate) fn take_new_breach(&mut self) -> Option<(Guarantee, String)> {
        self.violations.newly_broken.pop()
    }

    /// Returns the status of every guarantee.
    pub fn report(&self) -> Vec<GuaranteeReport> {
        let report = |(&(name, title), breach): (&(&str, &str), Option<&Breach>)| GuaranteeReport {
            name: name.into(),
            title: title.into(),
            breach: breach.cloned(),
        };
        GUARANTEES.iter().zip(self.violations.breaches()).map(report).collect()
    }

    /// Records that a node lost power or a disk at `event`. `ends` are its new log end offsets.
    pub fn logs_cut(
        &mut self,
        event: EventId,
        (broker, cause): (i32, Allowance),
        ends: &[(TopicPartition, i64)],
        evidence: &dyn Evidence,
    ) {
        self.violations.event = event;
        for (tp, end) in ends {
            self.with_partition(tp, evidence, |check, _| check.record_lost_tail(broker, *end, cause));
        }
    }

    /// Returns the offset below which a partition's records are committed, even if no broker remembers it.
    pub fn committed_end(&self, tp: &TopicPartition) -> Option<i64> {
        self.partitions.get(tp).map(|check| check.committed_end())
    }

    /// Returns `true` if an unclean election, a power loss, or a disk replacement may have removed committed records
    /// from a topic.
    pub fn may_have_lost(&self, topic: &str) -> bool {
        self.partitions.range(topic_range(&topic.into())).any(|(_, check)| check.may_have_lost())
    }

    pub(crate) fn topic_id(&self, name: &str) -> Option<Uuid> {
        self.topic_ids.get(name).copied()
    }

    pub(crate) fn topic_name(&self, id: Uuid) -> Option<Arc<str>> {
        self.topic_names.get(&id).cloned()
    }

    /// Returns the checksum of the batch that a real producer's acknowledgment refers to, or `None` if that batch was
    /// already acknowledged.
    ///
    /// A leader responds to an idempotent retry with the first attempt's offset. The retry may have been encoded
    /// differently, and the first response may have arrived after the client stopped waiting.
    pub(crate) fn acknowledged_crc(
        &self,
        tp: &TopicPartition,
        base_offset: i64,
        sent: &records::BatchHeader,
        evidence: &dyn Evidence,
    ) -> Option<u32> {
        if sent.producer_id < 0 {
            return Some(sent.crc);
        }
        let check = self.partitions.get(tp)?;
        let batch = check.last_leader_log(tp, evidence).and_then(|log| log.batch_at(base_offset));
        match batch.filter(|batch| records::header(&batch.bytes).is_ok_and(|stored| have_same_stamp(&stored, sent))) {
            Some(batch) => (!check.is_acknowledged(base_offset, batch.crc)).then_some(batch.crc),
            None => Some(sent.crc),
        }
    }

    pub(crate) fn record_real_producer_write(&mut self, tp: &TopicPartition) {
        if let Some(check) = self.partitions.get_mut(tp) {
            Arc::make_mut(check).has_real_writes = true;
        }
    }

    /// Records that a real producer may have stopped waiting before a batch was acknowledged.
    pub(crate) fn record_late_ack(&mut self, tp: &TopicPartition, base_offset: i64, crc: u32) {
        if let Some(check) = self.partitions.get_mut(tp).map(Arc::make_mut) {
            check.in_doubt.insert((base_offset, check.stored_crc(base_offset, crc)), Doubt::AcknowledgedLate);
        }
    }

    pub(crate) fn record_sent_without_acks(&mut self, producer: HostId, topic: &Arc<str>, records: u64) {
        *self.without_acks.entry((producer, topic.clone())).or_default() += records;
    }

    /// Returns how many records each host sent to each topic with `acks=0`. Their losses aren't counted.
    pub(crate) fn records_without_acks(&self) -> impl Iterator<Item = (&(HostId, Arc<str>), &u64)> {
        self.without_acks.iter()
    }

    /// Processes a fact from `host`.
    pub fn observe(&mut self, event: EventId, host: HostId, fact: &Fact, evidence: &dyn Evidence) {
        self.violations.event = event;
        self.ownership.observe(host, fact, evidence.now());
        self.connectors.observe(fact, &mut self.violations);
        if !self.is_of_former_topic(fact) {
            self.groups.observe(host, fact, evidence, &mut self.violations);
        } else if let Fact::PassedOver { partition, last_offset, .. } = fact {
            // The group makes no progress in the new topic, but the consumer's position still moves.
            self.groups.advance_position(host, partition, *last_offset);
        }
        let has_lost =
            |topic: &str| self.partitions.range(topic_range(&topic.into())).any(|(_, check)| check.may_have_lost());
        self.streams_counts.observe(host, fact, &has_lost, &mut self.violations);
        // Exactly-once semantics depend on the coordinators' logs being intact.
        if let Some(transaction) = self.copiers.observe(host, fact)
            && !["__consumer_offsets", "__transaction_state"].into_iter().any(|topic| self.may_have_lost(topic))
        {
            let log = |tp: &TopicPartition, from: i64| self.partitions.get(tp)?.intact_leader_log(tp, from, evidence);
            let partitions: Vec<_> =
                self.partitions.range(topic_range(&transaction.output_topic)).map(|(tp, _)| tp.clone()).collect();
            self.copiers.check_committed(&transaction, &partitions, &log, &mut self.violations);
        }
        match fact {
            Fact::Appended { .. }
            | Fact::HighWatermark { .. }
            | Fact::Truncated { .. }
            | Fact::BecameLeader { .. }
            | Fact::BecameFollower { .. } => self.observe_replica_fact(host, fact, evidence),
            Fact::Acknowledged { partition, records, acks: 0, .. } => {
                self.record_sent_without_acks(host, &partition.topic, u64::from(*records));
            }
            Fact::Acknowledged { partition, topic_id, base_offset, records, acks, crc, .. } if *base_offset >= 0 => {
                let last = base_offset + i64::from(*records) - 1;
                let is_current_topic = self.with_partition(partition, evidence, |check, ctx| {
                    // Nothing is guaranteed for a deleted topic, even if its name has been reused.
                    let is_current_topic = check.topic_id() == *topic_id;
                    if is_current_topic {
                        let crc = check.stored_crc(*base_offset, *crc);
                        check.in_doubt.remove((*base_offset, crc));
                        check.on_acknowledged(host, (Span::new(*base_offset, last, crc, 0), crc), *acks, ctx);
                    }
                    is_current_topic
                });
                if is_current_topic == Some(true) {
                    self.send_order.observe(fact, &mut self.violations);
                }
            }
            Fact::Rewritten { partition, base_offset, sent_crc, crc, .. } => {
                self.with_partition(partition, evidence, |check, _| {
                    check.record_rewrite((*base_offset, *sent_crc), *crc)
                });
            }
            Fact::Polled { partition, first_offset, last_offset, records, topic_id } => {
                self.check_poll_offsets(host, partition, *first_offset, *last_offset);
                let span = (*first_offset, *last_offset);
                if let Some(summary) = self.summarize_read_range(host, (partition, *topic_id), span, evidence) {
                    self.transactions.check_poll(partition, span, *records, &summary, &mut self.violations);
                }
            }
            Fact::PassedOver { partition, first_offset, last_offset, is_aborted: true, topic_id } => {
                let (topic_partition, span) = ((partition, *topic_id), (*first_offset, *last_offset));
                if let Some(summary) = self.summarize_read_range(host, topic_partition, span, evidence) {
                    self.transactions.check_outcomes(partition, &summary, &mut self.violations);
                }
            }
            // Only a reset may move a position backward.
            Fact::OffsetReset { partition, offset, .. } => {
                self.next_polled.insert((host, partition.clone()), *offset);
            }
            Fact::GroupRebalancing { group, generation, reason }
                if Rebalance::of(reason) == Some(Rebalance::Downgrade) =>
            {
                self.downgraded.insert(group.clone(), *generation);
            }
            Fact::LogsRecovered { .. } => self.on_broker_restarted(host, evidence),
            Fact::CleaningBegan { .. } | Fact::LogCleaned { .. } => self.observe_cleaning(host, fact, evidence),
            Fact::QuorumRole { role, epoch, .. } if &**role == "Leader" => {
                self.quorums[evidence.cluster(host)].check_leader(host, *epoch, &mut self.violations);
            }
            Fact::MetadataCommitted { base_offset, last_offset, epoch, crc } => {
                self.quorums[evidence.cluster(host)].check_committed(
                    *base_offset,
                    (*last_offset, *epoch, *crc),
                    &mut self.violations,
                );
            }
            Fact::TopicCreated { topic, id } => self.on_topic_created(topic, *id),
            Fact::Mirror(fact) => {
                let may_have_lost = matches!(fact, MirrorFact::Checkpoint { to, .. } if self.may_have_lost(&to.topic));
                self.mirrors.observe(fact, may_have_lost, &mut self.violations);
            }
            Fact::SharePartition { group, partition: tp, event } => {
                // A leader may still be serving a topic that has been deleted and created again.
                let log = evidence.node(host).and_then(|broker| evidence.log(broker, tp));
                let is_former = log.is_some_and(|log| log.topic_id() != self.topic_ids.get(&tp.topic).copied());
                if !(is_former && matches!(event, SharePartitionEvent::Loaded { .. })) {
                    let may_have_lost = matches!(event, SharePartitionEvent::Loaded { .. })
                        && self.may_have_lost(&qualified(split_topic(&tp.topic).0, SHARE_STATE_TOPIC));
                    let source = shares::FactSource { host, group, tp, may_have_lost };
                    self.shares.observe(&source, event, evidence, &mut self.violations);
                }
            }
            // This covers patterns, whose topics aren't known when a consumer starts.
            Fact::PartitionsAssigned { group, owned, .. } | Fact::MemberEpoch { group, owned, .. } => {
                for tp in owned {
                    self.subscribe(group, &tp.topic, evidence.now());
                }
            }
            Fact::TopicDeleted { topic } => self.remove_topic(topic),
            Fact::PartitionChanged { .. } => self.on_partition_changed(fact, evidence),
            _ => {}
        }
    }

    fn on_topic_created(&mut self, topic: &Arc<str>, id: Uuid) {
        self.topic_names.insert(id, topic.clone());
        if self.topic_ids.insert(topic.clone(), id).is_some_and(|old_id| old_id != id) {
            self.reused_names.insert(topic.clone());
            self.groups.reset_recreated_topic(topic);
        }
    }

    fn with_partition<R>(
        &mut self,
        tp: &TopicPartition,
        evidence: &dyn Evidence,
        action: impl FnOnce(&mut PartitionCheck, &mut CheckContext<'_>) -> R,
    ) -> Option<R> {
        let check = self.partitions.get_mut(tp).map(Arc::make_mut)?;
        Some(action(check, &mut CheckContext { tp, evidence, violations: &mut self.violations, reporter: None }))
    }

    /// Returns the log's contents in the span that a consumer read, if the consumer uses `read_committed`.
    fn summarize_read_range(
        &mut self,
        host: HostId,
        (tp, topic_id): (&TopicPartition, Uuid),
        span: (i64, i64),
        evidence: &dyn Evidence,
    ) -> Option<RangeSummary> {
        if !evidence.reads_committed(host) {
            return None;
        }
        let topic_id = self.fetched_topic_id(&tp.topic, topic_id);
        self.with_partition(tp, evidence, |check, ctx| {
            let is_same = check.topic_id() == topic_id;
            RangeSummary::from_log(check.intact_leader_log(ctx.tp, span.0, ctx.evidence).filter(|_| is_same)?, span)
        })?
    }

    /// Returns `true` if the fact is about processing records from a topic that has since been recreated.
    fn is_of_former_topic(&self, fact: &Fact) -> bool {
        let (Fact::Processed { partition, topic_id, .. } | Fact::PassedOver { partition, topic_id, .. }) = fact else {
            return false;
        };
        self.topic_ids.get(&partition.topic).is_some_and(|id| *id != self.fetched_topic_id(&partition.topic, *topic_id))
    }

    /// Returns the ID of the topic that a consumer fetched from, given the ID that it asked for.
    ///
    /// A consumer fetches by name, with a nil ID, while the topic is missing from its metadata, such as after a
    /// rebootstrap (`AbstractFetch.prepareFetchRequests`). If the name has been reused, the ID stays nil, because the
    /// broker may have served either topic.
    fn fetched_topic_id(&self, topic: &Arc<str>, requested: Uuid) -> Uuid {
        match self.topic_ids.get(topic) {
            Some(id) if requested.is_nil() && !self.reused_names.contains(topic) => *id,
            _ => requested,
        }
    }

    /// Processes a broker's fact about one of its replicas.
    fn observe_replica_fact(&mut self, host: HostId, fact: &Fact, evidence: &dyn Evidence) {
        let (Some(tp), Some(broker)) = (partition_of(fact), evidence.node(host)) else { return };
        let mut header = None;
        let is_current_topic = self.with_partition(tp, evidence, |check, ctx| {
            if !check.has_current_log(broker, ctx) {
                return false;
            }
            match fact {
                Fact::Appended { base_offset, last_offset, leader_epoch, .. } => {
                    check.check_append(broker, *base_offset, *last_offset, *leader_epoch, ctx);
                    let batch = ctx.reporter.and_then(|(_, log)| log.batch_at(*base_offset));
                    header = batch.and_then(|batch| records::header(&batch.bytes).ok());
                    // A transaction only commits once its batches are acknowledged, and coordinators aren't producers.
                    if let Some(header) = header.filter(|header| !header.is_transactional())
                        && !COORDINATOR_TOPICS.contains(&split_topic(&tp.topic).1)
                    {
                        check.in_doubt.insert((*base_offset, header.crc), Doubt::Unacknowledged);
                    }
                }
                Fact::HighWatermark { from, to, .. } => check.check_high_watermark(broker, *from, *to, ctx),
                Fact::BecameLeader { leader_epoch, start_offset, .. } => {
                    check.on_became_leader(broker, *leader_epoch, *start_offset, ctx);
                }
                Fact::BecameFollower { leader_epoch, .. } => check.on_became_follower(broker, *leader_epoch, ctx),
                Fact::Truncated { from, to, .. } => check.on_truncated(broker, *to..*from, ctx),
                _ => {}
            }
            true
        });
        if is_current_topic != Some(true) {
            return;
        }
        self.send_order.observe(fact, &mut self.violations);
        if let (Fact::Appended { base_offset, .. }, Some(header)) = (fact, header) {
            self.fencing.check_append(tp, *base_offset, &header, &mut self.violations);
        }
    }

    fn on_partition_changed(&mut self, fact: &Fact, evidence: &dyn Evidence) {
        let Fact::PartitionChanged { partition: tp, replicas, leader, leader_epoch, isr, elr, .. } = fact else {
            return;
        };
        let metadata = ObservedMetadata {
            replicas: replicas.clone(),
            leader: *leader,
            leader_epoch: *leader_epoch,
            isr: isr.clone(),
            elr: elr.clone(),
        };
        if !self.partitions.contains_key(tp)
            && let Some(id) = self.topic_ids.get(&tp.topic)
        {
            let check = PartitionCheck::new(*id, metadata.clone());
            self.partitions.insert(tp.clone(), Arc::new(check));
            for group in self.groups.subscribers(&tp.topic).cloned().collect::<Vec<_>>() {
                self.groups.await_start(&group, tp, 0);
                self.ownership.on_subscribed(tp, evidence.now());
            }
        }
        self.with_partition(tp, evidence, |check, ctx| check.on_metadata_changed(metadata, ctx));
    }

    /// Drops the state of a deleted topic, which ends its guarantees.
    fn remove_topic(&mut self, topic: &Arc<str>) {
        for tp in self.partitions.range(topic_range(topic)).map(|(tp, _)| tp.clone()).collect::<Vec<_>>() {
            self.partitions.remove(&tp);
            self.ownership.remove_partition(&tp);
            self.send_order.remove_partition(&tp);
            self.fencing.remove_partition(&tp);
        }
        self.topic_names.retain(|_, name| name != topic);
        self.copiers.remove_topic(topic);
        self.compaction.remove_topic(topic);
        self.mirrors.remove_topic(topic);
        self.shares.remove_topic(topic);
    }

    /// Handles the start or end of a log compaction.
    fn observe_cleaning(&mut self, host: HostId, fact: &Fact, evidence: &dyn Evidence) {
        let Some(broker) = evidence.node(host) else { return };
        let (Fact::CleaningBegan { partition: tp, end, .. } | Fact::LogCleaned { partition: tp, end, .. }) = fact
        else {
            return;
        };
        let log = evidence.log(broker, tp);
        let is_current_topic = self.with_partition(tp, evidence, |check, ctx| {
            check.record_cleaned(*end);
            check.has_current_log(broker, ctx)
        });
        let Some(log) = log.filter(|_| is_current_topic == Some(true)) else { return };
        match fact {
            Fact::CleaningBegan { .. } => self.compaction.on_cleaning_started(broker, tp, log, *end),
            _ => self.compaction.on_cleaning_finished(broker, tp, log, &mut self.violations),
        }
    }

    /// Handles a broker opening its logs at startup.
    fn on_broker_restarted(&mut self, host: HostId, evidence: &dyn Evidence) {
        let Some(broker) = evidence.node(host) else { return };
        for tp in self.partitions.keys().cloned().collect::<Vec<_>>() {
            if evidence.log(broker, &tp).is_some() {
                self.with_partition(&tp, evidence, |check, ctx| check.on_broker_restarted(broker, ctx));
            }
        }
    }

    fn check_poll_offsets(&mut self, host: HostId, tp: &TopicPartition, first_offset: i64, last_offset: i64) {
        let next = self.next_polled.insert((host, tp.clone()), last_offset + 1).unwrap_or(0);
        if first_offset < next {
            let message = format!("a consumer of {tp} was at offset {next} but received offset {first_offset} again");
            self.violations.report(Guarantee::OffsetsMonotonic, message);
        }
    }
}

/// Returns the key range that covers all of a topic's partitions.
fn topic_range(topic: &Arc<str>) -> RangeInclusive<TopicPartition> {
    TopicPartition::new(topic.clone(), 0)..=TopicPartition::new(topic.clone(), i32::MAX)
}

fn partition_of(fact: &Fact) -> Option<&TopicPartition> {
    match fact {
        Fact::Appended { partition, .. }
        | Fact::HighWatermark { partition, .. }
        | Fact::Truncated { partition, .. }
        | Fact::BecameLeader { partition, .. }
        | Fact::BecameFollower { partition, .. } => Some(partition),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
