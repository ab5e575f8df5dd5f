//! Lists and describes the Kafka configs that the simulator implements.
//!
//! All other configs are validated and stored but have no effect. Users are told so when they set or view one.

use crate::cluster::ResourceType;
use crate::wire::quota::{CONSUMER_BYTE_RATE, CONTROLLER_MUTATION_RATE, PRODUCER_BYTE_RATE};

/// The implemented broker configs and their descriptions, sorted by name.
const SIMULATED_BROKER_CONFIGS: &[(&str, &str)] = &[
    ("add.partitions.to.txn.retry.backoff.max.ms", "How long a leader keeps retrying the transaction coordinator."),
    ("add.partitions.to.txn.retry.backoff.ms", "How long a leader waits to retry the transaction coordinator."),
    ("allow.everyone.if.no.acl.found", "With an authorizer, anyone can access a resource that has no ACLs."),
    (
        "alter.log.dirs.replication.quota.window.num",
        "How many windows the throttle on log directory moves averages over.",
    ),
    ("alter.log.dirs.replication.quota.window.size.seconds", "The length of each log directory throttle window."),
    ("authorizer.class.name", "Set this to Kafka's StandardAuthorizer class to enforce ACLs."),
    ("auto.create.topics.enable", "Requesting a topic that doesn't exist creates it, if the client allows that."),
    ("auto.leader.rebalance.enable", "The controller automatically moves leadership back to preferred replicas."),
    ("broker.heartbeat.interval.ms", "How often a broker sends the controller a heartbeat."),
    ("broker.rack", "The broker's rack. A partition's replicas are spread across racks."),
    ("broker.session.timeout.ms", "The controller fences a broker after this long without a heartbeat."),
    ("compression.gzip.level", "The level leaders use when they compress batches with gzip."),
    ("compression.lz4.level", "The level leaders use when they compress batches with lz4."),
    ("compression.type", "How leaders compress batches; `producer` stores them as sent."),
    ("compression.zstd.level", "The level leaders use when they compress batches with zstd."),
    ("connection.failed.authentication.delay.ms", "How long a broker waits to tell a client that its login failed."),
    ("connections.max.idle.ms", "A connection that's idle for this long is closed."),
    ("controlled.shutdown.enable", "A stopping broker hands over its leaderships before it exits."),
    (
        "controller.quorum.append.linger.ms",
        "How long the active controller batches metadata records before writing them.",
    ),
    (
        "controller.quorum.election.backoff.max.ms",
        "The longest a candidate waits to run again after losing an election.",
    ),
    ("controller.quorum.election.timeout.ms", "How long a controller waits for votes before starting a new election."),
    (
        "controller.quorum.fetch.timeout.ms",
        "A voter starts an election if it can't fetch from the active controller for this long.",
    ),
    ("controller.quorum.request.timeout.ms", "How long a controller waits for another one to respond."),
    ("controller.quorum.retry.backoff.ms", "How long a controller waits to retry a request to another one."),
    ("controller.quota.window.num", "How many windows of controller_mutation_rate a client can save up."),
    ("controller.quota.window.size.seconds", "The length of each controller quota window."),
    ("default.replication.factor", "How many replicas a new topic gets by default."),
    ("delete.topic.enable", "Allows topics to be deleted."),
    (
        "errors.deadletterqueue.auto.create.topics.enable",
        "A leader creates a share group's dead-letter queue if it's missing.",
    ),
    ("errors.deadletterqueue.topic.name.prefix", "The name of a dead-letter queue must start with this."),
    ("fetch.max.bytes", "The size limit for a fetch response. An oversized first batch is still returned."),
    ("follower.replication.throttled.rate", "How fast a broker can fetch for throttled replicas that are catching up."),
    ("group.consumer.assignors", "The server-side assignors that members can request. The first is the default."),
    ("group.consumer.heartbeat.interval.ms", "How often consumer group members send heartbeats."),
    ("group.consumer.max.heartbeat.interval.ms", "The longest heartbeat interval you can set for a group."),
    ("group.consumer.max.session.timeout.ms", "The longest session timeout you can set for a group."),
    ("group.consumer.max.size", "How many members a consumer group can have."),
    ("group.consumer.migration.policy", "Whether groups can upgrade or downgrade their protocol while in use."),
    ("group.consumer.min.heartbeat.interval.ms", "The shortest heartbeat interval you can set for a group."),
    ("group.consumer.min.session.timeout.ms", "The shortest session timeout you can set for a group."),
    (
        "group.consumer.regex.refresh.interval.ms",
        "How often a consumer group's regex subscriptions are matched to topics again.",
    ),
    ("group.consumer.session.timeout.ms", "How long a consumer group member can go without a heartbeat."),
    ("group.coordinator.append.linger.ms", "How long a coordinator batches its writes to __consumer_offsets."),
    ("group.coordinator.rebalance.protocols", "Which group protocols the coordinator supports."),
    ("group.initial.rebalance.delay.ms", "How long an empty group waits for more members after the first joins."),
    ("group.max.session.timeout.ms", "The longest session timeout a member can request."),
    ("group.max.size", "How many members a group can have."),
    ("group.min.session.timeout.ms", "The shortest session timeout a member can request."),
    ("group.share.assignment.interval.ms", "The shortest time between a share group's reassignments."),
    ("group.share.delivery.count.limit", "How many times a record can be delivered to a share group."),
    ("group.share.heartbeat.interval.ms", "How often share group members send heartbeats."),
    ("group.share.max.assignment.interval.ms", "The longest assignment interval you can set for a group."),
    ("group.share.max.delivery.count.limit", "The highest delivery limit you can set for a group."),
    ("group.share.max.heartbeat.interval.ms", "The longest heartbeat interval you can set for a group."),
    ("group.share.max.partition.max.record.locks", "The highest in-flight limit you can set for a group."),
    ("group.share.max.record.lock.duration.ms", "The longest lock duration you can set for a group."),
    ("group.share.max.session.timeout.ms", "The longest session timeout you can set for a group."),
    ("group.share.max.share.sessions", "How many share sessions a broker can have."),
    ("group.share.max.size", "How many members a share group can have."),
    ("group.share.min.assignment.interval.ms", "The shortest assignment interval you can set for a group."),
    ("group.share.min.delivery.count.limit", "The lowest delivery limit you can set for a group."),
    ("group.share.min.heartbeat.interval.ms", "The shortest heartbeat interval you can set for a group."),
    ("group.share.min.partition.max.record.locks", "The lowest in-flight limit you can set for a group."),
    ("group.share.min.record.lock.duration.ms", "The shortest lock duration you can set for a group."),
    ("group.share.min.session.timeout.ms", "The shortest session timeout you can set for a group."),
    ("group.share.partition.max.record.locks", "How many records a share group can have in flight in a partition."),
    ("group.share.record.lock.duration.ms", "How long a share consumer has to acknowledge a record."),
    ("group.share.session.timeout.ms", "How long a share group member can go without a heartbeat."),
    (
        "leader.imbalance.check.interval.seconds",
        "How often the controller checks for partitions not led by their preferred replica.",
    ),
    ("leader.replication.throttled.rate", "How fast a broker can send to throttled replicas that are catching up."),
    ("listener.name.sasl_plaintext.plain.sasl.jaas.config", "The usernames and passwords for SASL/PLAIN."),
    ("listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config", "The login module for SCRAM-SHA-256."),
    ("listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config", "The login module for SCRAM-SHA-512."),
    ("log.cleaner.backoff.ms", "How long a cleaner thread waits to check again after finding no dirty log."),
    ("log.cleaner.dedupe.buffer.size", "The cleaner's memory for tracking keys in one pass, at 24 bytes per key."),
    ("log.cleaner.delete.retention.ms", "How long tombstones are kept after the cleaner first reaches them."),
    ("log.cleaner.enable", "Enables compaction for topics with `cleanup.policy=compact`."),
    ("log.cleaner.io.buffer.load.factor", "How full the cleaner's key buffer can get."),
    ("log.cleaner.io.max.bytes.per.second", "How fast the cleaner can read and write."),
    ("log.cleaner.max.compaction.lag.ms", "A record this old is due for compaction, regardless of the dirty ratio."),
    ("log.cleaner.min.cleanable.ratio", "A log is compacted when more than this fraction of it is dirty."),
    ("log.cleaner.min.compaction.lag.ms", "Records newer than this aren't compacted."),
    ("log.cleaner.threads", "How many logs a broker compacts at a time."),
    ("log.cleanup.policy", "With `compact`, a log keeps the latest record for each key."),
    ("log.dir", "The log directory to use if log.dirs isn't set."),
    ("log.dirs", "The log directories. A new replica goes to the one with the fewest."),
    ("log.flush.interval.messages", "A log is flushed to disk after this many records."),
    ("log.flush.interval.ms", "A log is flushed to disk after this long."),
    ("log.flush.offset.checkpoint.interval.ms", "How often a broker checkpoints the recovery point of each log."),
    ("log.flush.scheduler.interval.ms", "How often a broker checks for logs that are due for a flush."),
    ("log.flush.start.offset.checkpoint.interval.ms", "How often a broker checkpoints its log start offsets."),
    ("log.index.interval.bytes", "How many bytes of log go between offset index entries."),
    ("log.index.size.max.bytes", "A segment rolls when its index reaches this size."),
    ("log.initial.task.delay.ms", "How long after startup a broker starts its log maintenance tasks."),
    ("log.message.timestamp.after.max.ms", "A record more than this far ahead of the leader's clock is rejected."),
    ("log.message.timestamp.before.max.ms", "A record older than this is rejected."),
    ("log.message.timestamp.type", "Whether timestamps come from the producer's clock or the leader's."),
    ("log.retention.bytes", "The oldest segments are deleted as long as a partition keeps this many bytes."),
    ("log.retention.check.interval.ms", "How often a broker checks for segments past the time or size limit."),
    ("log.retention.hours", "A segment is deleted when its newest record is older than this."),
    ("log.retention.minutes", "The retention time in minutes. Overrides log.retention.hours."),
    ("log.retention.ms", "The retention time in milliseconds. Overrides minutes and hours."),
    ("log.roll.hours", "A segment rolls when it's older than this."),
    ("log.roll.jitter.hours", "Each segment rolls early by a random amount, up to this many hours."),
    ("log.roll.jitter.ms", "The roll jitter in milliseconds. Overrides log.roll.jitter.hours."),
    ("log.roll.ms", "A segment rolls when it's older than this. Overrides log.roll.hours."),
    ("log.segment.bytes", "A segment rolls before it grows past this size."),
    ("log.segment.delete.delay.ms", "How long a deleted segment's files stay on disk."),
    ("max.incremental.fetch.session.cache.slots", "How many fetch sessions a broker can cache."),
    ("message.max.bytes", "The largest record batch a broker accepts."),
    (
        "metadata.log.dir",
        "Where the metadata log is stored (default: the first log directory). If it fails, the node exits.",
    ),
    (
        "metadata.log.max.record.bytes.between.snapshots",
        "A node takes a snapshot after this many bytes of metadata records.",
    ),
    ("metadata.log.max.snapshot.interval.ms", "A node takes a metadata snapshot after this long."),
    ("metadata.max.idle.interval.ms", "How often an idle active controller writes a record to show it's alive."),
    (
        "min.insync.replicas",
        "With fewer in-sync replicas than this, acks=all writes are rejected and the high watermark stalls.",
    ),
    ("num.partitions", "How many partitions a new topic gets by default."),
    ("offset.metadata.max.bytes", "The size limit for the metadata string in an offset commit."),
    ("offsets.commit.timeout.ms", "How long an offset commit waits for __consumer_offsets to replicate."),
    ("offsets.retention.check.interval.ms", "How often a coordinator checks for expired committed offsets."),
    ("offsets.retention.minutes", "How long committed offsets are kept once a group is empty."),
    ("offsets.topic.compression.codec", "How group coordinators compress their writes."),
    ("offsets.topic.num.partitions", "How many partitions __consumer_offsets is created with."),
    ("offsets.topic.replication.factor", "How many replicas __consumer_offsets is created with."),
    ("offsets.topic.segment.bytes", "The segment size of __consumer_offsets."),
    ("quota.window.num", "How many windows client quotas average over."),
    ("quota.window.size.seconds", "The length of each client quota window."),
    (
        "replica.alter.log.dirs.io.max.bytes.per.second",
        "How fast replicas can move between a broker's log directories.",
    ),
    ("replica.fetch.backoff.ms", "How long a follower waits after a failed fetch."),
    ("replica.fetch.max.bytes", "How much data a follower requests per partition in one fetch."),
    ("replica.fetch.min.bytes", "A leader delays a follower's fetch until it has this much to send."),
    ("replica.fetch.response.max.bytes", "How much data a follower accepts in one response."),
    ("replica.fetch.wait.max.ms", "The longest a leader delays a follower's fetch."),
    ("replica.high.watermark.checkpoint.interval.ms", "How often a broker checkpoints its high watermarks to disk."),
    ("replica.lag.time.max.ms", "A follower that hasn't caught up for this long is removed from the ISR."),
    ("replica.selector.class", "Which replica consumers read from: the leader, or one in their own rack."),
    ("replication.quota.window.num", "How many windows replication throttles average over."),
    ("replication.quota.window.size.seconds", "The length of each replication throttle window."),
    ("request.timeout.ms", "How long a broker waits for a response, such as to a follower's fetch."),
    ("sasl.enabled.mechanisms", "How clients log in: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512."),
    (
        "share.coordinator.snapshot.update.records.per.snapshot",
        "How many updates a share coordinator writes between snapshots.",
    ),
    ("share.coordinator.state.topic.min.isr", "The min.insync.replicas for __share_group_state."),
    ("share.coordinator.state.topic.num.partitions", "How many partitions __share_group_state is created with."),
    ("share.coordinator.state.topic.prune.interval.ms", "How often a share coordinator deletes redundant records."),
    ("share.coordinator.state.topic.replication.factor", "How many replicas __share_group_state is created with."),
    ("share.coordinator.state.topic.segment.bytes", "The segment size of __share_group_state."),
    ("share.coordinator.write.timeout.ms", "How long a share coordinator waits for __share_group_state to replicate."),
    ("socket.request.max.bytes", "A broker closes any connection that sends a larger request."),
    ("super.users", "Users who can do anything, regardless of ACLs, such as `User:alice;User:bob`."),
    (
        "transaction.abort.timed.out.transaction.cleanup.interval.ms",
        "How often a coordinator checks for timed-out transactions.",
    ),
    ("transaction.max.timeout.ms", "The longest transaction timeout a producer can request."),
    (
        "transaction.partition.verification.enable",
        "A leader checks with the coordinator before accepting a transaction's first record.",
    ),
    (
        "transaction.remove.expired.transaction.cleanup.interval.ms",
        "How often a coordinator checks for unused transactional IDs.",
    ),
    ("transaction.state.log.min.isr", "The min.insync.replicas for __transaction_state."),
    ("transaction.state.log.num.partitions", "How many partitions __transaction_state is created with."),
    ("transaction.state.log.replication.factor", "How many replicas __transaction_state is created with."),
    ("transaction.state.log.segment.bytes", "The segment size of __transaction_state."),
    ("transactional.id.expiration.ms", "How long an unused transactional ID is kept."),
    (
        "unclean.leader.election.enable",
        "Lets an out-of-sync replica lead as a last resort. Records it's missing are lost.",
    ),
    (
        "unclean.leader.election.interval.ms",
        "How often the controller checks for partitions that need an unclean election.",
    ),
];

/// The implemented topic configs and their descriptions, sorted by name.
const SIMULATED_TOPIC_CONFIGS: &[(&str, &str)] = &[
    ("cleanup.policy", "With `compact`, the topic keeps the latest record for each key."),
    ("compression.gzip.level", "The level the leader uses when it compresses batches with gzip."),
    ("compression.lz4.level", "The level the leader uses when it compresses batches with lz4."),
    ("compression.type", "How the leader compresses batches; `producer` stores them as sent."),
    ("compression.zstd.level", "The level the leader uses when it compresses batches with zstd."),
    ("delete.retention.ms", "How long tombstones are kept after the cleaner first reaches them."),
    ("errors.deadletterqueue.group.enable", "Lets share groups use the topic as a dead-letter queue."),
    ("file.delete.delay.ms", "How long a deleted segment's files stay on disk."),
    ("flush.messages", "The log is flushed to disk after this many records."),
    ("flush.ms", "The log is flushed to disk after this long."),
    ("follower.replication.throttled.replicas", "Which replicas are throttled when they fetch as followers."),
    ("index.interval.bytes", "How many bytes of log go between offset index entries."),
    ("internal.segment.bytes", "For tests: overrides segment.bytes and allows smaller sizes."),
    ("leader.replication.throttled.replicas", "Which replicas are throttled when they send as leaders."),
    ("max.compaction.lag.ms", "A record this old is due for compaction, regardless of the dirty ratio."),
    ("max.message.bytes", "The largest record batch the topic accepts."),
    ("message.timestamp.after.max.ms", "A record more than this far ahead of the leader's clock is rejected."),
    ("message.timestamp.before.max.ms", "A record older than this is rejected."),
    ("message.timestamp.type", "Whether timestamps come from the producer's clock or the leader's."),
    ("min.cleanable.dirty.ratio", "The log is compacted when more than this fraction of it is dirty."),
    ("min.compaction.lag.ms", "Records newer than this aren't compacted."),
    (
        "min.insync.replicas",
        "With fewer in-sync replicas than this, acks=all writes are rejected and the high watermark stalls.",
    ),
    ("retention.bytes", "The oldest segments are deleted as long as the partition keeps this many bytes."),
    ("retention.ms", "A segment is deleted when its newest record is older than this."),
    ("segment.bytes", "A segment rolls before it grows past this size."),
    ("segment.index.bytes", "A segment rolls when its index reaches this size."),
    ("segment.jitter.ms", "Each segment rolls before segment.ms by a random amount, up to this long."),
    ("segment.ms", "A segment rolls when it's older than this."),
    (
        "unclean.leader.election.enable",
        "Lets an out-of-sync replica lead as a last resort. Records it's missing are lost.",
    ),
];

/// Returns `true` if setting this config on a running cluster has an effect.
pub fn is_simulated_config(kind: ResourceType, name: &str) -> bool {
    match kind {
        ResourceType::Topic => is_simulated_topic_config(name),
        // A listener only reads these at startup.
        ResourceType::Broker if name.contains("sasl.") => false,
        ResourceType::Broker => is_simulated_broker_config(name),
        ResourceType::Group => !name.starts_with("streams."),
        _ => false,
    }
}

pub fn is_simulated_quota(key: &str) -> bool {
    matches!(key, PRODUCER_BYTE_RATE | CONSUMER_BYTE_RATE | CONTROLLER_MUTATION_RATE)
}

/// Returns `true` if the broker config is implemented in either KRaft or ZooKeeper mode.
pub fn is_simulated_broker_config(name: &str) -> bool {
    broker_config_description(name).is_some() || super::zookeeper_config(name).is_some()
}

/// Returns `true` if the broker config has an effect in the given mode (ZooKeeper or KRaft).
pub fn is_simulated_in_mode(name: &str, has_zookeeper: bool) -> bool {
    const KRAFT_ONLY_PREFIXES: [&str; 9] = [
        "broker.heartbeat.",
        "broker.session.",
        "controller.quo",
        "errors.deadletterqueue.",
        "group.consumer.",
        "group.share.",
        "metadata.",
        "share.",
        "unclean.leader.election.interval",
    ];
    match has_zookeeper {
        true => is_simulated_broker_config(name) && !KRAFT_ONLY_PREFIXES.iter().any(|prefix| name.starts_with(prefix)),
        false => broker_config_description(name).is_some(),
    }
}

pub fn is_simulated_topic_config(name: &str) -> bool {
    topic_config_description(name).is_some()
}

/// Returns a broker config's description, or `None` if the config isn't implemented.
pub fn broker_config_description(name: &str) -> Option<&'static str> {
    find_description(SIMULATED_BROKER_CONFIGS, name)
}

/// Returns a topic config's description, or `None` if the config isn't implemented.
pub fn topic_config_description(name: &str) -> Option<&'static str> {
    find_description(SIMULATED_TOPIC_CONFIGS, name)
}

fn find_description(table: &[(&str, &'static str)], name: &str) -> Option<&'static str> {
    table.binary_search_by_key(&name, |(name, _)| *name).ok().map(|index| table[index].1)
}

#[cfg(test)]
mod tests {
    use super::super::{file_config, topic_config};
    use super::*;

    #[test]
    fn implemented_configs_are_sorted_and_exist_in_kafka() {
        assert!(SIMULATED_BROKER_CONFIGS.is_sorted() && SIMULATED_TOPIC_CONFIGS.is_sorted());
        assert!(SIMULATED_BROKER_CONFIGS.iter().all(|(name, _)| file_config(name).is_some()));
        assert!(SIMULATED_TOPIC_CONFIGS.iter().all(|(name, _)| topic_config(name).is_some()));
        assert!(is_simulated_topic_config("segment.bytes") && !is_simulated_topic_config("local.retention.ms"));
    }
}
