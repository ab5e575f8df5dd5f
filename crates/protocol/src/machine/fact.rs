//! Facts: the events that machines report to the trace.

pub use crate::base::reports::SegmentDeletion;
use crate::base::{ConnId, SimDuration, TopicPartition};
use crate::wire::ErrorCode;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use uuid::Uuid;

/// One group member's assignment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assigned {
    pub member: Arc<str>,
    /// Empty if this isn't a consumer group, because the assignment can't be decoded.
    pub partitions: Vec<TopicPartition>,
}

/// Why a log start offset advanced even though the broker didn't delete a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogStartMove {
    /// A client sent a DeleteRecords request.
    DeleteRecords,
    /// The follower adopted its leader's log start offset.
    Leader,
}

/// Where a consumer's position came from, when it wasn't advanced by a poll.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum PositionFrom {
    /// The group's committed offset.
    #[default]
    Committed,
    /// `auto.offset.reset`.
    Policy,
    /// A seek.
    Seek,
    /// The offset at which the old and new leaders' logs diverge.
    Truncation,
}

/// A call to the producer's transaction API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransactionCall {
    /// `beginTransaction`, preceded by `initTransactions` the first time.
    Begin,
    /// `sendOffsetsToTransaction`.
    SendOffsets,
    /// `commitTransaction`.
    Commit,
    /// `abortTransaction`.
    Abort,
}

/// An event inside a machine, recorded in the trace. The checkers, the page, and the event log read facts. Machines
/// never do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fact {
    /// A topic was created. A [`Fact::PartitionChanged`] follows for each partition.
    TopicCreated {
        topic: Arc<str>,
        id: Uuid,
    },
    /// A leader appended a batch to its log.
    Appended {
        partition: TopicPartition,
        /// The offset of the batch's first record.
        base_offset: i64,
        last_offset: i64,
        leader_epoch: i32,
        crc: u32,
        /// The batch's size in bytes.
        size: u32,
    },
    /// A replica's high watermark moved.
    HighWatermark {
        partition: TopicPartition,
        from: i64,
        to: i64,
    },
    /// A broker closed a connection because it couldn't handle what it received.
    FrameRefused {
        conn: ConnId,
        /// A one-sentence explanation.
        reason: String,
    },
    /// A broker returned an error for one partition in a request.
    Refused {
        /// The partition as it appeared in the request.
        partition: TopicPartition,
        error: ErrorCode,
    },
    /// A producer's batch was acknowledged. With `acks=0`, this only means that it was sent.
    Acknowledged {
        partition: TopicPartition,
        /// The topic ID that the producer used (KIP-516). It distinguishes topics that have the same name.
        topic_id: Uuid,
        /// The offset of the batch's first record, or -1 with `acks=0`.
        base_offset: i64,
        records: u32,
        /// The producer's `acks`: 0, 1, or -1 for `all`.
        acks: i16,
        /// The batch's checksum, which the checkers use to find it in the logs.
        crc: u32,
        /// The producer ID, the producer epoch, and the batch's first sequence number. These are -1 without
        /// idempotence.
        sequence: (i64, i16, i32),
    },
    /// An idempotent producer received an ID, bumped its own epoch (KIP-360), or reset its ID to -1.
    ProducerIdSet {
        producer_id: i64,
        epoch: i16,
    },
    /// A producer failed to deliver records and won't retry them.
    SendFailed {
        topic: Arc<str>,
        records: u32,
        /// The last error.
        error: ErrorCode,
    },
    /// A consumer's poll returned records to the application.
    Polled {
        partition: TopicPartition,
        first_offset: i64,
        last_offset: i64,
        /// The record count. This can be smaller than the offset range, because a compacted log has gaps.
        records: u32,
        /// The ID of the topic that the records were fetched from. Not hashed.
        #[serde(skip)]
        topic_id: Uuid,
    },
    /// A consumer's position was set by something other than a poll. See [`PositionFrom`].
    OffsetReset {
        partition: TopicPartition,
        /// The new position.
        offset: i64,
        /// Not hashed.
        #[serde(skip)]
        from: PositionFrom,
    },
    /// The application processed records from a consumer that belongs to a group.
    Processed {
        group: Arc<str>,
        partition: TopicPartition,
        first_offset: i64,
        last_offset: i64,
        records: u32,
        /// The ID of the records' topic. Not hashed.
        #[serde(skip)]
        topic_id: Uuid,
    },
    /// A consumer joined a new generation of its classic group.
    JoinedGroup {
        group: Arc<str>,
        /// The instance ID if there is one, otherwise the member ID.
        member: Arc<str>,
        generation: i32,
        /// The assignor that the group chose.
        protocol: Arc<str>,
        /// Whether this consumer is the group leader, which computes the assignment.
        leads: bool,
    },
    /// A consumer applied its assignment (`onPartitionsAssigned`).
    PartitionsAssigned {
        group: Arc<str>,
        /// The instance ID if there is one, otherwise the member ID.
        member: Arc<str>,
        generation: i32,
        /// The newly assigned partitions, as passed to the rebalance listener.
        added: Vec<TopicPartition>,
        /// All the partitions that the consumer now owns.
        owned: Vec<TopicPartition>,
    },
    /// A consumer released revoked partitions (`onPartitionsRevoked`).
    PartitionsRevoked {
        group: Arc<str>,
        member: Arc<str>,
        partitions: Vec<TopicPartition>,
    },
    /// A consumer lost partitions, which another consumer may already own (`onPartitionsLost`).
    PartitionsLost {
        group: Arc<str>,
        member: Arc<str>,
        partitions: Vec<TopicPartition>,
    },
    /// A consumer left its group.
    LeftGroup {
        group: Arc<str>,
        member: Arc<str>,
        /// The reason, in Kafka's wording.
        reason: Arc<str>,
    },
    /// A consumer's offset commit was acknowledged.
    CommitAcknowledged {
        group: Arc<str>,
        /// The generation, or -1 if the consumer isn't in one.
        generation: i32,
        /// Each partition, with the offset that the group will resume from.
        offsets: Vec<(TopicPartition, i64)>,
    },
    /// A consumer's offset commit failed.
    CommitFailed {
        group: Arc<str>,
        offsets: Vec<(TopicPartition, i64)>,
        /// Kafka's error message.
        message: String,
    },
    /// A replica of the metadata log changed state (KIP-595).
    QuorumRole {
        /// The new role, such as `Follower`, `Candidate`, or `Leader`.
        role: Arc<str>,
        epoch: i32,
        /// The leader for this epoch, if known.
        leader: Option<i32>,
    },
    /// A controller became the active controller for this epoch.
    ControllerActive {
        epoch: i32,
    },
    /// A controller stopped being the active controller.
    ControllerInactive {
        /// The epoch in which it was active.
        epoch: i32,
    },
    /// A node learned that a metadata log batch is committed, and applied it.
    MetadataCommitted {
        base_offset: i64,
        last_offset: i64,
        /// The epoch of the leader that wrote the batch.
        epoch: i32,
        crc: u32,
    },
    /// A broker was registered. The active controller reports this, as it does every change to cluster metadata.
    BrokerRegistered {
        broker: i32,
        /// The broker epoch, which is the offset of its registration in the metadata log.
        epoch: i64,
    },
    /// A broker was fenced because it shut down or sent no heartbeat within `broker.session.timeout.ms`.
    BrokerFenced {
        broker: i32,
    },
    /// A broker was unfenced.
    BrokerUnfenced {
        broker: i32,
    },
    /// A broker asked to shut down, so its leaderships are moving to other brokers.
    ControlledShutdown {
        broker: i32,
    },
    /// A broker was unregistered.
    BrokerUnregistered {
        broker: i32,
    },
    /// A config was validated and stored, but has no effect in the simulation.
    ConfigNotBuilt {
        name: Arc<str>,
    },
    /// A topic was deleted.
    TopicDeleted {
        topic: Arc<str>,
    },
    /// A partition was created, or its metadata changed.
    PartitionChanged {
        partition: TopicPartition,
        /// All replicas, with the preferred leader first.
        replicas: Vec<i32>,
        leader: Option<i32>,
        /// Increases on every leader change.
        leader_epoch: i32,
        /// Increases on every change.
        partition_epoch: i32,
        isr: Vec<i32>,
        /// The eligible leader replicas (KIP-966).
        elr: Vec<i32>,
        /// The leader won an unclean election and may be missing committed records.
        recovering: bool,
        /// The replicas that a reassignment is adding.
        adding: Vec<i32>,
        /// The replicas that a reassignment will remove.
        removing: Vec<i32>,
    },
    /// A broker learned that it's the leader of a partition.
    BecameLeader {
        partition: TopicPartition,
        leader_epoch: i32,
        /// The log end offset, where the new epoch starts.
        start_offset: i64,
    },
    /// A broker learned which leader to follow for a partition.
    BecameFollower {
        partition: TopicPartition,
        leader: i32,
        leader_epoch: i32,
    },
    /// A follower appended records that it fetched from the leader.
    Replicated {
        partition: TopicPartition,
        base_offset: i64,
        last_offset: i64,
        size: u32,
    },
    /// A follower truncated its log at the point where it diverges from the leader's.
    Truncated {
        partition: TopicPartition,
        /// The previous log end offset.
        from: i64,
        /// The new log end offset.
        to: i64,
    },
    /// A broker loaded its logs.
    LogsRecovered {
        /// Whether the last shutdown was clean. If it wasn't, the tail of each log was read and validated.
        clean: bool,
        logs: u32,
        /// The number of incomplete or corrupt bytes that were truncated.
        truncated_bytes: u64,
    },
    /// A node's process is exiting because of a fatal fault (Kafka's `ProcessTerminatingFaultHandler`).
    FatalFault {
        /// The message in Kafka's log.
        reason: Arc<str>,
    },
    /// A broker loaded a `__consumer_offsets` partition that it leads, and now coordinates that partition's groups.
    CoordinatorLoaded {
        partition: TopicPartition,
        groups: u32,
        offsets: u32,
    },
    /// A broker stopped coordinating a partition's groups or transactions, because the partition has a new leader or
    /// was deleted.
    CoordinatorUnloaded {
        partition: TopicPartition,
    },
    /// A broker can't coordinate a partition's groups or transactions, because the partition has an unreadable record.
    CoordinatorFailed {
        partition: TopicPartition,
        /// A one-sentence explanation.
        reason: String,
    },
    /// A member joined a group. The coordinator reports this, as it does every change to a group.
    MemberJoined {
        group: Arc<str>,
        member: Arc<str>,
        /// The `group.instance.id` of a static member (KIP-345).
        instance: Option<Arc<str>>,
    },
    /// A static member rejoined with a new member ID, which fences the old one.
    MemberReplaced {
        group: Arc<str>,
        /// The `group.instance.id`.
        instance: Arc<str>,
        /// The old member ID.
        old: Arc<str>,
        /// The new member ID.
        member: Arc<str>,
    },
    /// A member was removed from its group.
    MemberRemoved {
        group: Arc<str>,
        member: Arc<str>,
        /// A clause that can follow "because".
        reason: Arc<str>,
    },
    /// A group started rebalancing and is waiting for its members to join.
    GroupRebalancing {
        group: Arc<str>,
        /// The generation that is ending.
        generation: i32,
        /// The reason, in Kafka's wording.
        reason: String,
    },
    /// A group's members joined a new generation. The group leader computes the assignment next.
    GroupGeneration {
        group: Arc<str>,
        generation: i32,
        /// The protocol that the members voted for. For consumers, this is an assignor.
        protocol: Arc<str>,
        /// The member that computes the assignment.
        leader: Arc<str>,
        members: Vec<Arc<str>>,
    },
    /// The group leader's assignment was written to the log and is being sent to the members.
    GroupAssigned {
        group: Arc<str>,
        generation: i32,
        assignment: Vec<Assigned>,
    },
    /// A group became empty.
    GroupEmpty {
        group: Arc<str>,
        /// The new generation.
        generation: i32,
    },
    /// A group's offsets were committed: they're below the high watermark in the coordinator's log.
    OffsetsCommitted {
        group: Arc<str>,
        /// The member that committed, or empty for a client outside the group.
        member: Arc<str>,
        /// The generation in the request, or -1 for a client outside the group.
        generation: i32,
        /// Each partition, with the offset of the next record to read.
        offsets: Vec<(TopicPartition, i64)>,
    },
    /// A client couldn't continue and reported an error to its application.
    ClientError {
        /// Kafka's error message, or a plain sentence.
        message: String,
    },
    /// The controller rejected a topic that a broker tried to create automatically.
    TopicNotCreated {
        topic: Arc<str>,
        error: ErrorCode,
        /// Kafka's error message.
        message: String,
    },
    /// A leader rewrote a producer's batch to apply the topic's compression or timestamp settings.
    Rewritten {
        partition: TopicPartition,
        base_offset: i64,
        /// The batch's base timestamp, which the rewrite preserves.
        base_timestamp_ms: i64,
        /// The checksum of the batch as the producer sent it.
        sent_crc: u32,
        /// The checksum of the batch in the log.
        crc: u32,
    },
    /// A broker loaded a `__transaction_state` partition that it leads, and now coordinates that partition's
    /// transactions.
    TransactionsLoaded {
        partition: TopicPartition,
        /// The number of transactional IDs in the partition.
        ids: u32,
    },
    /// A transactional ID changed state. The coordinator reports this once the state record is committed.
    TransactionChanged {
        id: Arc<str>,
        producer_id: i64,
        epoch: i16,
        /// Kafka's name for the state: `Empty`, `Ongoing`, `PrepareCommit`, `PrepareAbort`, `CompleteCommit`, or
        /// `CompleteAbort`.
        state: Arc<str>,
        /// The partitions in the transaction that don't have a marker yet.
        partitions: Vec<TopicPartition>,
    },
    /// A transaction exceeded `transaction.timeout.ms`, so the coordinator is aborting it.
    TransactionTimedOut {
        id: Arc<str>,
    },
    /// A transactional ID expired because it was unused for `transactional.id.expiration.ms`.
    TransactionalIdExpired {
        id: Arc<str>,
    },
    /// A consumer skipped offsets that contain nothing for the application.
    PassedOver {
        partition: TopicPartition,
        first_offset: i64,
        last_offset: i64,
        /// Whether the offsets belong to aborted transactions. Otherwise, they contain control records, such as
        /// transaction markers, or were removed by compaction.
        is_aborted: bool,
        /// The ID of the topic that was fetched. Not hashed.
        #[serde(skip)]
        topic_id: Uuid,
    },
    /// A group's offsets were written to the coordinator's log in a transaction. They take effect when it commits.
    OffsetsPending {
        group: Arc<str>,
        /// The member that is committing, or empty if the producer didn't specify one.
        member: Arc<str>,
        producer_id: i64,
        /// Each partition, with the offset of the next record to read.
        offsets: Vec<(TopicPartition, i64)>,
    },
    /// A group coordinator wrote the marker for a transaction that included the group's offsets.
    TransactionOffsetsEnded {
        group: Arc<str>,
        producer_id: i64,
        /// If true, the offsets take effect. Otherwise, they're discarded.
        is_commit: bool,
        /// Each partition, with the offset of the next record to read.
        offsets: Vec<(TopicPartition, i64)>,
    },
    /// An application's call to the transaction API returned successfully.
    TransactionCalled {
        id: Arc<str>,
        call: TransactionCall,
        producer_id: i64,
        /// The producer epoch after the call.
        epoch: i16,
    },
    /// An application's call to the transaction API failed.
    TransactionCallFailed {
        id: Arc<str>,
        call: TransactionCall,
        /// Kafka's error code, or `UNKNOWN_SERVER_ERROR` if Kafka has no code for this failure.
        error: ErrorCode,
        /// The message that the application sees.
        message: String,
    },
    /// A producer learned that another producer has taken over its transactional ID. This is fatal.
    ProducerFenced {
        id: Arc<str>,
        producer_id: i64,
        /// The epoch that was fenced.
        epoch: i16,
    },
    /// A consumer moved to a new member epoch (KIP-848). This is the epoch after the latest group change that requires
    /// nothing more from the consumer.
    MemberEpoch {
        group: Arc<str>,
        /// The instance ID if there is one, otherwise the member ID.
        member: Arc<str>,
        epoch: i32,
        /// Whether the consumer just joined, and so had no previous epoch.
        joins: bool,
        owned: Vec<TopicPartition>,
    },
    /// A consumer was told that it's no longer in the group, or that its epoch is wrong. It loses its partitions and
    /// rejoins.
    MemberFenced {
        group: Arc<str>,
        member: Arc<str>,
        /// The epoch that the consumer thought it was in.
        epoch: i32,
        /// The reason, in Kafka's wording.
        reason: Arc<str>,
    },
    /// A coordinator computed a consumer group's target assignment (KIP-848).
    GroupTargeted {
        group: Arc<str>,
        epoch: i32,
        assignment: Vec<Assigned>,
    },
    /// A copier has consumed, processed, and produced records, and is asking to commit its transaction.
    Copied {
        group: Arc<str>,
        id: Arc<str>,
        producer_id: i64,
        /// The producer epoch that the records were written with.
        epoch: i16,
        /// For each partition, the first offset read and the offset after the last one read.
        read: Vec<(TopicPartition, i64, i64)>,
        /// The output topic.
        to: Arc<str>,
        /// The number of records written.
        written: u64,
    },
    /// A broker started compacting its log for a partition.
    CleaningBegan {
        partition: TopicPartition,
        /// The start of the dirty section, which hasn't been cleaned yet.
        first_dirty: i64,
        /// The end of the cleanable part of the dirty section.
        end: i64,
    },
    /// A broker compacted its log for a partition, keeping the latest record for each key.
    LogCleaned {
        partition: TopicPartition,
        /// The previous start of the dirty section.
        first_dirty: i64,
        /// The new start of the dirty section.
        end: i64,
        /// The number of records up to `end`, before and after cleaning.
        records: (u64, u64),
        /// Their size, before and after cleaning.
        bytes: (u64, u64),
    },
    /// A broker failed to compact its log for a partition, and won't retry until it restarts.
    CleaningFailed {
        partition: TopicPartition,
        /// A one-sentence explanation.
        reason: String,
    },
    /// A broker deleted a log's oldest segments, so the log now starts after them.
    SegmentsDeleted {
        partition: TopicPartition,
        segments: u32,
        bytes: u64,
        /// The base offset of the first deleted segment.
        from: i64,
        /// The base offset of the first remaining segment.
        to: i64,
        cause: SegmentDeletion,
    },
    /// A log start offset advanced.
    LogStartMoved {
        partition: TopicPartition,
        from: i64,
        to: i64,
        cause: LogStartMove,
    },
    /// The metadata log changed the quorum's voter set (KIP-853).
    VotersChanged {
        voters: Vec<i32>,
    },
    /// A write to a log directory failed, so the broker stopped serving the replicas in it.
    LogDirFailed {
        path: Arc<str>,
        /// Whether the disk is full, as opposed to broken.
        full: bool,
        partitions: Vec<TopicPartition>,
    },
    /// A client exceeded its quota and is being throttled.
    Throttled {
        client_id: Arc<str>,
        /// The quota, such as `producer_byte_rate=1024`.
        quota: Arc<str>,
        /// The entity that the quota is set on, as `kafka-configs.sh` prints it.
        set_for: Arc<str>,
        wait: SimDuration,
        /// Whether the same quota also throttled this client recently.
        again: bool,
    },
    /// A client authenticated to a broker with SASL.
    LoggedIn {
        user: Arc<str>,
        mechanism: Arc<str>,
    },
    /// This host can't reach a broker at the address.
    Unreachable {
        address: String,
        /// An explanation that can follow a colon.
        reason: String,
    },
    Registry(super::RegistryFact),
    Mirror(super::MirrorFact),
    Connect(super::ConnectFact),
    Streams(super::StreamsFact),
    ZooKeeper(super::ZooKeeperFact),
    ZkMode(super::ZkModeFact),
    /// A share consumer applied its assignment. The group coordinator reports a share group's members and assignment
    /// with the same facts as a consumer group's.
    ShareAssigned {
        group: Arc<str>,
        member: Arc<str>,
        epoch: i32,
        owned: Vec<TopicPartition>,
    },
    /// A share group's progress in a partition changed.
    SharePartition {
        group: Arc<str>,
        partition: TopicPartition,
        event: super::SharePartitionEvent,
    },
    /// A broker loaded a `__share_group_state` partition that it leads, and is now the share coordinator for it.
    ShareStateLoaded {
        partition: TopicPartition,
        /// The number of share partitions whose state it stores.
        states: u32,
    },
}
