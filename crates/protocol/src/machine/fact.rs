//! What machines tell the trace.

pub use crate::base::reports::SegmentDeletion;
use crate::base::{ConnId, SimDuration, TopicPartition};
use crate::wire::ErrorCode;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use uuid::Uuid;

/// What a member of a group is assigned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assigned {
    /// The member's id.
    pub member: Arc<str>,
    /// Its partitions; none can be read of a group that is not of consumers.
    pub partitions: Vec<TopicPartition>,
}

/// Why a log begins later than before although its broker deleted no segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogStartMove {
    /// A client asked for it (DeleteRecords).
    DeleteRecords,
    /// The partition's leader has the same.
    Leader,
}

/// What gave a consumer a position that no poll had brought it to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum PositionFrom {
    /// Its group's committed offset.
    #[default]
    Committed,
    /// `auto.offset.reset`.
    Policy,
    /// A seek.
    Seek,
    /// The offset where the logs of two leaders part.
    Truncation,
}

/// A call by which a producer's application uses transactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransactionCall {
    /// `initTransactions`, unless it was called before, and `beginTransaction`.
    Begin,
    /// `sendOffsetsToTransaction`.
    SendOffsets,
    /// `commitTransaction`.
    Commit,
    /// `abortTransaction`.
    Abort,
}

/// Something that happened inside a machine and that the trace keeps. Checkers, the page and the event log read these;
/// no machine does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fact {
    /// A topic came to be; its partitions follow, each as a [`Fact::PartitionChanged`].
    TopicCreated {
        /// Its name.
        topic: Arc<str>,
        /// Its id.
        id: Uuid,
    },
    /// A leader wrote a batch to its log.
    Appended {
        /// The partition.
        partition: TopicPartition,
        /// Offset of the batch's first record.
        base_offset: i64,
        /// Offset of its last.
        last_offset: i64,
        /// The leader's epoch.
        leader_epoch: i32,
        /// The batch's checksum.
        crc: u32,
        /// The batch's length in bytes.
        size: u32,
    },
    /// A replica's high watermark moved.
    HighWatermark {
        /// The partition.
        partition: TopicPartition,
        /// Where it was.
        from: i64,
        /// Where it is.
        to: i64,
    },
    /// A broker could not serve what came over a connection and closed it.
    FrameRefused {
        /// The connection.
        conn: ConnId,
        /// Why, in a sentence.
        reason: String,
    },
    /// A broker refused a partition's part of a request.
    Refused {
        /// The partition, as the request named it.
        partition: TopicPartition,
        /// Kafka's code.
        error: ErrorCode,
    },
    /// A producer's batch was acknowledged (with acks=0: sent, which is all that its producer will ever know).
    Acknowledged {
        /// The partition.
        partition: TopicPartition,
        /// The topic's id, by which the producer wrote (KIP-516): topics of one name are told apart by it.
        topic_id: Uuid,
        /// Offset of the batch's first record; -1 with acks=0.
        base_offset: i64,
        /// How many records it holds.
        records: u32,
        /// The producer's `acks`: 0, 1, or -1 for all.
        acks: i16,
        /// Checksum of the batch, by which the checkers find it in the logs.
        crc: u32,
        /// An idempotent producer's id and epoch, and the sequence number of the batch's first record; -1 without.
        sequence: (i64, i16, i32),
    },
    /// An idempotent producer was given an id, or raised its own epoch (KIP-360), or gave its id up (-1).
    ProducerIdSet {
        /// The producer's id.
        producer_id: i64,
        /// The producer's epoch.
        epoch: i16,
    },
    /// A producer gave records up.
    SendFailed {
        /// The topic that they were for.
        topic: Arc<str>,
        /// How many.
        records: u32,
        /// The last error.
        error: ErrorCode,
    },
    /// A consumer's poll handed records to its application.
    Polled {
        /// The partition.
        partition: TopicPartition,
        /// Offset of the first.
        first_offset: i64,
        /// Offset of the last.
        last_offset: i64,
        /// How many (a compacted log has gaps).
        records: u32,
        /// The id of the topic that they were fetched from; not part of the hash.
        #[serde(skip)]
        topic_id: Uuid,
    },
    /// A consumer set its position otherwise than by polling: by `auto.offset.reset`, from what its group has committed,
    /// by a seek, or back to where the logs of two leaders part.
    OffsetReset {
        /// The partition.
        partition: TopicPartition,
        /// The new position.
        offset: i64,
        /// Where it comes from; not part of the hash.
        #[serde(skip)]
        from: PositionFrom,
    },
    /// The application of a consumer in a group has worked on records.
    Processed {
        /// Its group.
        group: Arc<str>,
        /// The partition.
        partition: TopicPartition,
        /// Offset of the first.
        first_offset: i64,
        /// Offset of the last.
        last_offset: i64,
        /// How many.
        records: u32,
        /// The id of the topic that they are of; not part of the hash.
        #[serde(skip)]
        topic_id: Uuid,
    },
    /// A consumer has joined a new generation of its classic group.
    JoinedGroup {
        /// The group.
        group: Arc<str>,
        /// The member: its instance id, or without one its member id.
        member: Arc<str>,
        /// The generation.
        generation: i32,
        /// The assignor that the group chose.
        protocol: Arc<str>,
        /// It leads the group: it assigns.
        leads: bool,
    },
    /// A consumer takes its assignment (`onPartitionsAssigned`).
    PartitionsAssigned {
        /// The group.
        group: Arc<str>,
        /// The member: its instance id, or without one its member id.
        member: Arc<str>,
        /// The generation.
        generation: i32,
        /// What it did not have before: what its listener is told.
        added: Vec<TopicPartition>,
        /// All that it has now.
        owned: Vec<TopicPartition>,
    },
    /// A consumer gives partitions up (`onPartitionsRevoked`).
    PartitionsRevoked {
        /// The group.
        group: Arc<str>,
        /// The member.
        member: Arc<str>,
        /// What it gives up.
        partitions: Vec<TopicPartition>,
    },
    /// A consumer has lost partitions, and perhaps another has them already (`onPartitionsLost`).
    PartitionsLost {
        /// The group.
        group: Arc<str>,
        /// The member.
        member: Arc<str>,
        /// What it has lost.
        partitions: Vec<TopicPartition>,
    },
    /// A consumer leaves its group.
    LeftGroup {
        /// The group.
        group: Arc<str>,
        /// The member.
        member: Arc<str>,
        /// Why, in Kafka's words.
        reason: Arc<str>,
    },
    /// A consumer was told that what it committed is stored.
    CommitAcknowledged {
        /// The group.
        group: Arc<str>,
        /// The generation; -1 outside of one.
        generation: i32,
        /// Each partition with the offset that its group goes on from.
        offsets: Vec<(TopicPartition, i64)>,
    },
    /// A consumer could not commit.
    CommitFailed {
        /// The group.
        group: Arc<str>,
        /// What was to be committed.
        offsets: Vec<(TopicPartition, i64)>,
        /// Kafka's message.
        message: String,
    },
    /// A replica of the metadata log is in a new state (KIP-595).
    QuorumRole {
        /// What it is now: `Follower`, `Candidate`, `Leader` …
        role: Arc<str>,
        /// The quorum's epoch.
        epoch: i32,
        /// The epoch's leader, as far as it is known.
        leader: Option<i32>,
    },
    /// A controller has become the active one of this epoch.
    ControllerActive {
        /// The epoch.
        epoch: i32,
    },
    /// A controller is the active one no more.
    ControllerInactive {
        /// The epoch in which it was.
        epoch: i32,
    },
    /// A node knows a batch of the metadata log to be committed and has applied it.
    MetadataCommitted {
        /// Offset of the batch's first record.
        base_offset: i64,
        /// Offset of its last.
        last_offset: i64,
        /// Epoch of the leader that wrote it.
        epoch: i32,
        /// The batch's checksum.
        crc: u32,
    },
    /// A broker was registered; told by the active controller, as all that the cluster's metadata says.
    BrokerRegistered {
        /// The broker.
        broker: i32,
        /// Its epoch: the offset of its registration in the metadata log.
        epoch: i64,
    },
    /// A broker was taken out of service: no heartbeat came for `broker.session.timeout.ms`, or it shut down.
    BrokerFenced {
        /// The broker.
        broker: i32,
    },
    /// A broker is in service.
    BrokerUnfenced {
        /// The broker.
        broker: i32,
    },
    /// A broker wants to stop, and its leaderships go to others.
    ControlledShutdown {
        /// The broker.
        broker: i32,
    },
    /// A broker was unregistered.
    BrokerUnregistered {
        /// The broker.
        broker: i32,
    },
    /// A config was set that is known, checked and kept, and changes nothing here.
    ConfigNotBuilt {
        /// Its name.
        name: Arc<str>,
    },
    /// A topic is gone.
    TopicDeleted {
        /// Its name.
        topic: Arc<str>,
    },
    /// The metadata of a partition is new or changed.
    PartitionChanged {
        /// The partition.
        partition: TopicPartition,
        /// All replicas, the preferred leader first.
        replicas: Vec<i32>,
        /// The leader, or none.
        leader: Option<i32>,
        /// Goes up with every change of leader.
        leader_epoch: i32,
        /// Goes up with every change.
        partition_epoch: i32,
        /// The in-sync replicas.
        isr: Vec<i32>,
        /// The eligible leader replicas (KIP-966).
        elr: Vec<i32>,
        /// The leader was elected uncleanly and may lack committed records.
        recovering: bool,
        /// The replicas that a reassignment adds.
        adding: Vec<i32>,
        /// The replicas that a reassignment will remove.
        removing: Vec<i32>,
    },
    /// A broker has learned that it leads a partition, and from which offset on.
    BecameLeader {
        /// The partition.
        partition: TopicPartition,
        /// The leader's epoch.
        leader_epoch: i32,
        /// Its log's end, where the epoch begins.
        start_offset: i64,
    },
    /// A broker has learned whom to follow in a partition.
    BecameFollower {
        /// The partition.
        partition: TopicPartition,
        /// The leader.
        leader: i32,
        /// The leader's epoch.
        leader_epoch: i32,
    },
    /// A follower wrote what it fetched from its leader.
    Replicated {
        /// The partition.
        partition: TopicPartition,
        /// Offset of the first record.
        base_offset: i64,
        /// Offset of the last.
        last_offset: i64,
        /// How many bytes.
        size: u32,
    },
    /// A follower cut its log off where it parts from its leader's.
    Truncated {
        /// The partition.
        partition: TopicPartition,
        /// The log's end before.
        from: i64,
        /// The log's end now.
        to: i64,
    },
    /// A broker has opened its logs.
    LogsRecovered {
        /// It was shut down cleanly before; else the tail of each log was read and checked.
        clean: bool,
        /// How many logs.
        logs: u32,
        /// Bytes that were cut off because they were not whole or not sound.
        truncated_bytes: u64,
    },
    /// A node's process ends by a fault that Kafka does not survive (its ProcessTerminatingFaultHandler).
    FatalFault {
        /// What Kafka's log says of it.
        reason: Arc<str>,
    },
    /// A broker has read a partition of `__consumer_offsets` that it leads, and coordinates its groups now.
    CoordinatorLoaded {
        /// The partition.
        partition: TopicPartition,
        /// How many groups are in it.
        groups: u32,
        /// How many committed offsets.
        offsets: u32,
    },
    /// A broker does not coordinate the groups or transactions of a partition any more: another leads it, or it is gone.
    CoordinatorUnloaded {
        /// The partition.
        partition: TopicPartition,
    },
    /// A broker cannot coordinate the groups or transactions of a partition: a record in it cannot be read.
    CoordinatorFailed {
        /// The partition.
        partition: TopicPartition,
        /// Why, in a sentence.
        reason: String,
    },
    /// A member is in a group; told by its coordinator, as all of groups.
    MemberJoined {
        /// The group.
        group: Arc<str>,
        /// The member's id.
        member: Arc<str>,
        /// Its `group.instance.id`, if it is a static member (KIP-345).
        instance: Option<Arc<str>>,
    },
    /// A static member came back under a new id, and whoever has the old one is fenced.
    MemberReplaced {
        /// The group.
        group: Arc<str>,
        /// Its `group.instance.id`.
        instance: Arc<str>,
        /// The id that it had.
        old: Arc<str>,
        /// The id that it has.
        member: Arc<str>,
    },
    /// A member is out.
    MemberRemoved {
        /// The group.
        group: Arc<str>,
        /// The member's id.
        member: Arc<str>,
        /// Why, in words that follow on `because`.
        reason: Arc<str>,
    },
    /// A group is to be rebalanced: it waits for its members to join.
    GroupRebalancing {
        /// The group.
        group: Arc<str>,
        /// Its generation, which ends.
        generation: i32,
        /// Why, in Kafka's words.
        reason: String,
    },
    /// A group's members have joined a new generation, and its leader is to assign.
    GroupGeneration {
        /// The group.
        group: Arc<str>,
        /// The new generation.
        generation: i32,
        /// What the members have voted for: of consumers, an assignor.
        protocol: Arc<str>,
        /// The member that assigns.
        leader: Arc<str>,
        /// The members.
        members: Vec<Arc<str>>,
    },
    /// What a group's leader has assigned is in the log, and the members get it.
    GroupAssigned {
        /// The group.
        group: Arc<str>,
        /// Its generation.
        generation: i32,
        /// What each member is assigned.
        assignment: Vec<Assigned>,
    },
    /// A group has no members any more.
    GroupEmpty {
        /// The group.
        group: Arc<str>,
        /// Its new generation.
        generation: i32,
    },
    /// Offsets of a group are committed: they are in its coordinator's log below the high watermark.
    OffsetsCommitted {
        /// The group.
        group: Arc<str>,
        /// The member that committed; empty of somebody outside of the group.
        member: Arc<str>,
        /// The generation that it named; -1 of somebody outside of the group.
        generation: i32,
        /// Each partition with the offset of the next record to read.
        offsets: Vec<(TopicPartition, i64)>,
    },
    /// A client could not go on and told its application why.
    ClientError {
        /// Kafka's message or a plain sentence.
        message: String,
    },
    /// The controller refused to create a topic that a broker asked for by itself.
    TopicNotCreated {
        /// Its name.
        topic: Arc<str>,
        /// Kafka's code.
        error: ErrorCode,
        /// Kafka's message.
        message: String,
    },
    /// A leader did not store a producer's batch as it came: it compressed or dated it as the topic says.
    Rewritten {
        /// The partition.
        partition: TopicPartition,
        /// Offset of the batch's first record.
        base_offset: i64,
        /// Its first timestamp, which stays.
        base_timestamp_ms: i64,
        /// The checksum that it came with.
        sent_crc: u32,
        /// The checksum that it has in the log.
        crc: u32,
    },
    /// A broker has read a partition of `__transaction_state` that it leads, and coordinates its transactions now.
    TransactionsLoaded {
        /// The partition.
        partition: TopicPartition,
        /// How many transactional ids are in it.
        ids: u32,
    },
    /// A transactional id stands otherwise; told by its coordinator when the record of it is committed.
    TransactionChanged {
        /// The transactional id.
        id: Arc<str>,
        /// Its producer's id.
        producer_id: i64,
        /// Its producer's epoch.
        epoch: i16,
        /// Kafka's name of the state: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort.
        state: Arc<str>,
        /// The partitions in the transaction that have no marker yet.
        partitions: Vec<TopicPartition>,
    },
    /// A transaction has taken longer than `transaction.timeout.ms`: its coordinator aborts it.
    TransactionTimedOut {
        /// The transactional id.
        id: Arc<str>,
    },
    /// A transactional id was not used for `transactional.id.expiration.ms`, and is forgotten.
    TransactionalIdExpired {
        /// The transactional id.
        id: Arc<str>,
    },
    /// A consumer has passed over offsets at which there is nothing for its application.
    PassedOver {
        /// The partition.
        partition: TopicPartition,
        /// Offset of the first record in them.
        first_offset: i64,
        /// Offset of the last.
        last_offset: i64,
        /// They belong to aborted transactions. At other offsets is what is the cluster's own, such as the markers that end
        /// transactions, or nothing any more, since compaction.
        is_aborted: bool,
        /// The id of the topic that they were fetched from; not part of the hash.
        #[serde(skip)]
        topic_id: Uuid,
    },
    /// Offsets of a group are in its coordinator's log as part of a transaction: they count when that is committed.
    OffsetsPending {
        /// The group.
        group: Arc<str>,
        /// The member that commits; empty where the producer does not say.
        member: Arc<str>,
        /// The id of the producer whose transaction it is.
        producer_id: i64,
        /// Each partition with the offset of the next record to read.
        offsets: Vec<(TopicPartition, i64)>,
    },
    /// The coordinator of a group has written the end of a transaction that had offsets of the group.
    TransactionOffsetsEnded {
        /// The group.
        group: Arc<str>,
        /// The id of the producer whose transaction it is.
        producer_id: i64,
        /// They count from now on; else they are forgotten.
        is_commit: bool,
        /// Each partition with the offset of the next record to read.
        offsets: Vec<(TopicPartition, i64)>,
    },
    /// An application's call about a transaction has returned: it has begun, or holds offsets, or is committed or aborted.
    TransactionCalled {
        /// The transactional id.
        id: Arc<str>,
        /// The call.
        call: TransactionCall,
        /// The producer's id.
        producer_id: i64,
        /// The producer's epoch after it.
        epoch: i16,
    },
    /// Such a call has failed.
    TransactionCallFailed {
        /// The transactional id.
        id: Arc<str>,
        /// The call.
        call: TransactionCall,
        /// Kafka's code; UNKNOWN_SERVER_ERROR where Kafka has none.
        error: ErrorCode,
        /// What the application is told.
        message: String,
    },
    /// A producer has heard that another has taken its transactional id: it can do nothing any more.
    ProducerFenced {
        /// The transactional id.
        id: Arc<str>,
        /// The producer's id.
        producer_id: i64,
        /// Its epoch, which is over.
        epoch: i16,
    },
    /// A consumer is in another epoch of its group (KIP-848): the one after the last change of the group that asks nothing
    /// more of it.
    MemberEpoch {
        /// The group.
        group: Arc<str>,
        /// The member: its instance id, or without one its member id.
        member: Arc<str>,
        /// The epoch.
        epoch: i32,
        /// It was in no epoch before.
        joins: bool,
        /// What it has.
        owned: Vec<TopicPartition>,
    },
    /// A consumer was told that it is not in its group any more, or not in this epoch: it loses all and joins again.
    MemberFenced {
        /// The group.
        group: Arc<str>,
        /// The member.
        member: Arc<str>,
        /// The epoch in which it believed to be.
        epoch: i32,
        /// Why, in Kafka's words.
        reason: Arc<str>,
    },
    /// A coordinator has decided what each member of a consumer group shall have (KIP-848).
    GroupTargeted {
        /// The group.
        group: Arc<str>,
        /// The group's epoch.
        epoch: i32,
        /// What each member shall have.
        assignment: Vec<Assigned>,
    },
    /// A copier has read, worked and written, and asks for its transaction to be committed.
    Copied {
        /// Its group.
        group: Arc<str>,
        /// Its transactional id.
        id: Arc<str>,
        /// Its producer's id.
        producer_id: i64,
        /// The epoch in which that wrote.
        epoch: i16,
        /// Of each partition the first offset that it has read, and the one behind its last.
        read: Vec<(TopicPartition, i64, i64)>,
        /// The topic that it has written to.
        to: Arc<str>,
        /// How many records it has written.
        written: u64,
    },
    /// A broker has begun to compact its log of a partition.
    CleaningBegan {
        /// The partition.
        partition: TopicPartition,
        /// Where the part begins that no cleaning has covered.
        first_dirty: i64,
        /// Where it ends, as far as it may be cleaned.
        end: i64,
    },
    /// A broker has compacted its log of a partition: of each key the newest record is left.
    LogCleaned {
        /// The partition.
        partition: TopicPartition,
        /// Where the part began that no cleaning had covered.
        first_dirty: i64,
        /// Where it begins now.
        end: i64,
        /// How many records there were before `end`, and how many are left.
        records: (u64, u64),
        /// How many bytes they took, and take.
        bytes: (u64, u64),
    },
    /// A broker cannot compact its log of a partition, and does not try again before it is started again.
    CleaningFailed {
        /// The partition.
        partition: TopicPartition,
        /// Why, in a sentence.
        reason: String,
    },
    /// A broker has deleted the oldest segments of a log, which begins behind them now.
    SegmentsDeleted {
        /// The partition.
        partition: TopicPartition,
        /// How many segments.
        segments: u32,
        /// How many bytes.
        bytes: u64,
        /// Where the first of them began.
        from: i64,
        /// Where the first that is left begins.
        to: i64,
        /// Why.
        cause: SegmentDeletion,
    },
    /// A log begins later than before.
    LogStartMoved {
        /// The partition.
        partition: TopicPartition,
        /// The log's start before.
        from: i64,
        /// The log's start now.
        to: i64,
        /// Why.
        cause: LogStartMove,
    },
    /// The metadata log says who the voters of its quorum are from now on (KIP-853).
    VotersChanged {
        /// Their ids.
        voters: Vec<i32>,
    },
    /// A write to a log directory has failed, and its broker stops serving the replicas in it.
    LogDirFailed {
        /// Its path.
        path: Arc<str>,
        /// The disk is full rather than broken.
        full: bool,
        /// The replicas in it.
        partitions: Vec<TopicPartition>,
    },
    /// A client is over its quota and has to wait.
    Throttled {
        /// Its `client.id`.
        client_id: Arc<str>,
        /// The quota, such as `producer_byte_rate=1024`.
        quota: Arc<str>,
        /// Whom the quota is set for, as `kafka-configs.sh` says it.
        set_for: Arc<str>,
        /// How long it has to wait.
        wait: SimDuration,
        /// This quota made it wait a short while ago, too.
        again: bool,
    },
    /// A client has logged in at a broker with SASL.
    LoggedIn {
        /// The user's name.
        user: Arc<str>,
        /// The mechanism.
        mechanism: Arc<str>,
    },
    /// An address leads to no broker from where this host runs.
    Unreachable {
        /// The address.
        address: String,
        /// Why, to follow a colon.
        reason: String,
    },
    /// Something about schemas.
    Registry(super::RegistryFact),
    /// A MirrorMaker did something.
    Mirror(super::MirrorFact),
    /// Something in a worker of Kafka Connect.
    Connect(super::ConnectFact),
    /// Something in an instance of a Kafka Streams application.
    Streams(super::StreamsFact),
    /// Something in a ZooKeeper server.
    ZooKeeper(super::ZooKeeperFact),
    /// Something in a broker that runs on ZooKeeper.
    ZkMode(super::ZkModeFact),
}
