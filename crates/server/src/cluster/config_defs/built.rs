//! Which of Kafka's configs change something here. The others are known, checked and kept, and change nothing; whoever
//! sets one or looks at one is told so.

use crate::cluster::ResourceType;
use crate::wire::quota::{CONSUMER_BYTE_RATE, CONTROLLER_MUTATION_RATE, PRODUCER_BYTE_RATE};

/// The broker configs that change something here, with what they mean.
const BUILT_BROKER_CONFIGS: &[(&str, &str)] = &[
    ("add.partitions.to.txn.retry.backoff.max.ms", "How long a leader goes on asking a transaction's coordinator."),
    ("add.partitions.to.txn.retry.backoff.ms", "How long a leader waits before it asks that coordinator again."),
    ("allow.everyone.if.no.acl.found", "With an authorizer, a resource without ACLs is open to everybody."),
    (
        "alter.log.dirs.replication.quota.window.num",
        "Over how many windows the throttle between log directories measures its rate.",
    ),
    ("alter.log.dirs.replication.quota.window.size.seconds", "How long each of those windows is."),
    ("authorizer.class.name", "ACLs decide who may do what; the class is Kafka's StandardAuthorizer."),
    ("auto.create.topics.enable", "Asking for a topic that does not exist creates it, if the client allows that."),
    ("auto.leader.rebalance.enable", "The controller gives leadership back to preferred replicas by itself."),
    ("broker.heartbeat.interval.ms", "How often a broker tells the controller that it lives."),
    ("broker.rack", "Where the broker stands. Replicas of a partition are spread over racks."),
    ("broker.session.timeout.ms", "A broker that the controller has not heard of for so long is fenced."),
    ("compression.gzip.level", "How strongly leaders compress batches with gzip, where they do."),
    ("compression.lz4.level", "How strongly leaders compress batches with lz4, where they do."),
    ("compression.type", "How leaders store batches; `producer` leaves them as they come."),
    ("compression.zstd.level", "How strongly leaders compress batches with zstd, where they do."),
    ("connection.failed.authentication.delay.ms", "How long a client waits to hear that its login has failed."),
    ("connections.max.idle.ms", "A connection on which nothing has happened for so long is closed."),
    (
        "controller.quorum.append.linger.ms",
        "How long the active controller gathers metadata records before it writes them.",
    ),
    (
        "controller.quorum.election.backoff.max.ms",
        "The longest that a candidate which lost waits before it stands again.",
    ),
    ("controller.quorum.election.timeout.ms", "How long a controller waits for votes before it begins a new election."),
    (
        "controller.quorum.fetch.timeout.ms",
        "A voter that could not fetch from the active controller for so long stands for election.",
    ),
    ("controller.quorum.request.timeout.ms", "How long a controller waits for another's answer."),
    ("controller.quorum.retry.backoff.ms", "The pause before a request between controllers is tried again."),
    ("controller.quota.window.num", "For how many windows a client can save up its controller_mutation_rate."),
    ("controller.quota.window.size.seconds", "How long each of those windows is."),
    ("default.replication.factor", "How many replicas a new topic has that does not say."),
    ("delete.topic.enable", "Topics may be deleted."),
    ("fetch.max.bytes", "A broker answers one fetch with no more than this, but for a first batch that is larger."),
    ("follower.replication.throttled.rate", "How fast a broker fetches throttled replicas that are catching up."),
    ("group.consumer.assignors", "The coordinator's assignors that members may wish for; the first is for the others."),
    ("group.consumer.heartbeat.interval.ms", "How often members of consumer groups send heartbeats."),
    ("group.consumer.max.heartbeat.interval.ms", "The longest heartbeat interval that may be set for a group."),
    ("group.consumer.max.session.timeout.ms", "The longest session timeout that may be set for a group."),
    ("group.consumer.max.size", "How many members a consumer group may have."),
    ("group.consumer.migration.policy", "Which way groups change their protocol while their clients do."),
    ("group.consumer.min.heartbeat.interval.ms", "The shortest heartbeat interval that may be set for a group."),
    ("group.consumer.min.session.timeout.ms", "The shortest session timeout that may be set for a group."),
    (
        "group.consumer.regex.refresh.interval.ms",
        "How old the topics may be that a consumer group's regular expressions stand for.",
    ),
    ("group.consumer.session.timeout.ms", "How long a member of a consumer group may be silent."),
    ("group.coordinator.append.linger.ms", "How long a coordinator gathers what it writes to __consumer_offsets."),
    ("group.coordinator.rebalance.protocols", "Which kinds of groups the coordinator serves."),
    ("group.initial.rebalance.delay.ms", "How long an empty group waits for more members after its first one."),
    ("group.max.session.timeout.ms", "The longest session timeout that a member may ask for."),
    ("group.max.size", "How many members a group may have."),
    ("group.min.session.timeout.ms", "The shortest session timeout that a member may ask for."),
    (
        "initial.broker.registration.timeout.ms",
        "A broker that could not register for so long after its start gives up.",
    ),
    (
        "leader.imbalance.check.interval.seconds",
        "How often the controller looks for partitions that their preferred replica does not lead.",
    ),
    ("leader.replication.throttled.rate", "How fast a broker sends throttled replicas that are catching up."),
    ("listener.name.sasl_plaintext.plain.sasl.jaas.config", "The users and passwords of SASL/PLAIN."),
    ("listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config", "The login module of SCRAM-SHA-256."),
    ("listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config", "The login module of SCRAM-SHA-512."),
    ("log.cleaner.backoff.ms", "How long a cleaner thread that has found no dirty log waits before it looks again."),
    ("log.cleaner.dedupe.buffer.size", "How many keys the cleaner can remember in one cleaning, at 24 bytes each."),
    ("log.cleaner.delete.retention.ms", "How long tombstones stay after the first cleaning that meets them."),
    ("log.cleaner.enable", "Topics with `cleanup.policy=compact` are compacted."),
    ("log.cleaner.io.buffer.load.factor", "How much of the cleaner's memory for keys may be filled."),
    ("log.cleaner.io.max.bytes.per.second", "How fast the cleaner may read and write."),
    ("log.cleaner.max.compaction.lag.ms", "After so long a record is due to be compacted, however little is dirty."),
    ("log.cleaner.min.cleanable.ratio", "A log is compacted when a greater part of it than this is dirty."),
    ("log.cleaner.min.compaction.lag.ms", "Records younger than this are not compacted."),
    ("log.cleaner.threads", "How many logs a broker compacts at a time."),
    ("log.cleanup.policy", "With `compact`, a log keeps the newest record of each key."),
    ("log.dir", "The log directory, where log.dirs names none."),
    ("log.dirs", "The log directories. A new replica goes where the fewest are."),
    ("log.flush.interval.messages", "After so many records a log is written through to the disk."),
    ("log.flush.interval.ms", "After so long a log is written through to the disk."),
    ("log.flush.offset.checkpoint.interval.ms", "How often a broker notes up to where its logs need no recovery."),
    ("log.flush.scheduler.interval.ms", "How often a broker looks for logs that are due to be written through."),
    ("log.flush.start.offset.checkpoint.interval.ms", "How often a broker notes where its logs start."),
    ("log.index.interval.bytes", "An offset index has an entry for every so many bytes."),
    ("log.index.size.max.bytes", "A segment whose index has grown to this is rolled."),
    ("log.initial.task.delay.ms", "How long after its start a broker begins to look after its logs."),
    ("log.message.timestamp.after.max.ms", "A record further ahead of the leader's clock is refused."),
    ("log.message.timestamp.before.max.ms", "A record older than this is refused."),
    ("log.message.timestamp.type", "Whose clock dates the records: the producer's, or the leader's."),
    ("log.retention.bytes", "The oldest segments are deleted while a partition has so many bytes without them."),
    ("log.retention.check.interval.ms", "How often a broker looks for segments that are too old or too many."),
    ("log.retention.hours", "A segment is deleted when its newest record is older than this."),
    ("log.retention.minutes", "The same in minutes; goes before log.retention.hours."),
    ("log.retention.ms", "The same in milliseconds; goes before both."),
    ("log.roll.hours", "A segment older than this is rolled."),
    ("log.roll.jitter.hours", "Segments roll up to so much earlier than log.roll.ms says, each by chance."),
    ("log.roll.jitter.ms", "The same in milliseconds; goes before log.roll.jitter.hours."),
    ("log.roll.ms", "A segment older than this is rolled; goes before log.roll.hours."),
    ("log.segment.bytes", "A segment that would grow beyond this is rolled."),
    ("log.segment.delete.delay.ms", "How long the files of a deleted segment stay."),
    ("max.incremental.fetch.session.cache.slots", "How many fetch sessions a broker keeps."),
    ("message.max.bytes", "The largest record batch that a broker takes."),
    ("metadata.log.dir", "Where the metadata log is; the first log directory by default. If it fails, the node ends."),
    (
        "metadata.log.max.record.bytes.between.snapshots",
        "After so many bytes of metadata records a node takes a snapshot.",
    ),
    ("metadata.log.max.snapshot.interval.ms", "After so long a node takes a snapshot of the metadata."),
    ("metadata.max.idle.interval.ms", "An idle active controller writes a record this often, to show that it lives."),
    (
        "min.insync.replicas",
        "With acks=all a write is refused while fewer replicas are in sync; the high watermark waits, too.",
    ),
    ("num.partitions", "How many partitions a new topic has that does not say."),
    ("offset.metadata.max.bytes", "How long the text may be that comes with a committed offset."),
    ("offsets.commit.timeout.ms", "How long a commit waits for the replicas of __consumer_offsets."),
    ("offsets.retention.check.interval.ms", "How often a coordinator looks for committed offsets that have expired."),
    ("offsets.retention.minutes", "How long committed offsets outlive their group's last member."),
    ("offsets.topic.compression.codec", "How what coordinators write is compressed."),
    ("offsets.topic.num.partitions", "How many partitions __consumer_offsets gets when it is created."),
    ("offsets.topic.replication.factor", "How many replicas __consumer_offsets gets when it is created."),
    ("offsets.topic.segment.bytes", "The segment size of __consumer_offsets."),
    ("quota.window.num", "Over how many windows client quotas measure their rate."),
    ("quota.window.size.seconds", "How long each of those windows is."),
    ("replica.alter.log.dirs.io.max.bytes.per.second", "How fast replicas move between a broker's log directories."),
    ("replica.fetch.backoff.ms", "How long a follower pauses after a fetch that failed."),
    ("replica.fetch.max.bytes", "How much of one partition a follower asks for at once."),
    ("replica.fetch.min.bytes", "A leader holds a follower's fetch until there is so much to send."),
    ("replica.fetch.response.max.bytes", "How much a follower takes in one answer."),
    ("replica.fetch.wait.max.ms", "The longest that a leader holds a follower's fetch."),
    ("replica.high.watermark.checkpoint.interval.ms", "How often a broker notes its high watermarks on disk."),
    ("replica.lag.time.max.ms", "A follower that was not caught up for so long leaves the ISR."),
    ("replica.selector.class", "Which replica consumers may read from: the leader, or one in their own rack."),
    ("replica.socket.timeout.ms", "How long a follower waits for its leader's answer."),
    ("replication.quota.window.num", "Over how many windows replication throttles measure their rate."),
    ("replication.quota.window.size.seconds", "How long each of those windows is."),
    ("request.timeout.ms", "How long a broker waits for an answer to a request of its own."),
    ("sasl.enabled.mechanisms", "How clients log in: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512."),
    ("socket.request.max.bytes", "A connection that sends a request larger than this is closed."),
    ("super.users", "Who may do everything, whatever the ACLs say, as `User:alice;User:bob`."),
    (
        "transaction.abort.timed.out.transaction.cleanup.interval.ms",
        "How often transactions are looked for that have taken too long.",
    ),
    ("transaction.max.timeout.ms", "The longest timeout that a producer may ask for its transactions."),
    ("transaction.partition.verification.enable", "A leader asks before it takes the first record of a transaction."),
    (
        "transaction.remove.expired.transaction.cleanup.interval.ms",
        "How often transactional ids are looked for that nobody uses.",
    ),
    ("transaction.state.log.min.isr", "min.insync.replicas of __transaction_state."),
    ("transaction.state.log.num.partitions", "How many partitions __transaction_state gets when it is created."),
    ("transaction.state.log.replication.factor", "How many replicas __transaction_state gets when it is created."),
    ("transaction.state.log.segment.bytes", "The segment size of __transaction_state."),
    ("transactional.id.expiration.ms", "How long a transactional id is kept that nobody uses."),
    ("unclean.leader.election.enable", "A replica out of sync may lead when no other can: what it lacks is lost."),
    (
        "unclean.leader.election.interval.ms",
        "How often the controller looks for partitions that wait for an unclean election.",
    ),
];

/// The topic configs that change something here, with what they mean.
const BUILT_TOPIC_CONFIGS: &[(&str, &str)] = &[
    ("cleanup.policy", "With `compact`, the topic keeps the newest record of each key."),
    ("compression.gzip.level", "How strongly the leader compresses batches with gzip, where it does."),
    ("compression.lz4.level", "How strongly the leader compresses batches with lz4, where it does."),
    ("compression.type", "How the leader stores batches; `producer` leaves them as they come."),
    ("compression.zstd.level", "How strongly the leader compresses batches with zstd, where it does."),
    ("delete.retention.ms", "How long tombstones stay after the first cleaning that meets them."),
    ("file.delete.delay.ms", "How long the files of a deleted segment stay."),
    ("flush.messages", "After so many records the log is written through to the disk."),
    ("flush.ms", "After so long the log is written through to the disk."),
    ("follower.replication.throttled.replicas", "Which replicas are throttled where they are fetched to."),
    ("index.interval.bytes", "The offset index has an entry for every so many bytes."),
    ("internal.segment.bytes", "For tests: goes before segment.bytes, and may be smaller than that."),
    ("leader.replication.throttled.replicas", "Which replicas are throttled where they are sent from."),
    ("max.compaction.lag.ms", "After so long a record is due to be compacted, however little is dirty."),
    ("max.message.bytes", "The largest record batch that the topic takes."),
    ("message.timestamp.after.max.ms", "A record further ahead of the leader's clock is refused."),
    ("message.timestamp.before.max.ms", "A record older than this is refused."),
    ("message.timestamp.type", "Whose clock dates the records: the producer's, or the leader's."),
    ("min.cleanable.dirty.ratio", "The log is compacted when a greater part of it than this is dirty."),
    ("min.compaction.lag.ms", "Records younger than this are not compacted."),
    (
        "min.insync.replicas",
        "With acks=all a write is refused while fewer replicas are in sync; the high watermark waits, too.",
    ),
    ("retention.bytes", "The oldest segments are deleted while the partition has so many bytes without them."),
    ("retention.ms", "A segment is deleted when its newest record is older than this."),
    ("segment.bytes", "A segment that would grow beyond this is rolled."),
    ("segment.index.bytes", "A segment whose index has grown to this is rolled."),
    ("segment.jitter.ms", "Segments roll up to so much earlier than segment.ms says, each by chance."),
    ("segment.ms", "A segment older than this is rolled."),
    ("unclean.leader.election.enable", "A replica out of sync may lead when no other can: what it lacks is lost."),
];

/// The group configs that change something here.
const BUILT_GROUP_CONFIGS: [&str; 2] = ["consumer.heartbeat.interval.ms", "consumer.session.timeout.ms"];

/// Whether a config of a resource changes something here when it is set while the cluster runs.
pub fn is_built_for(kind: ResourceType, name: &str) -> bool {
    match kind {
        ResourceType::Topic => is_built_for_topics(name),
        // A listener reads these only when it starts.
        ResourceType::Broker if name.contains("sasl.") => false,
        ResourceType::Broker => is_built_for_brokers(name),
        ResourceType::Group => BUILT_GROUP_CONFIGS.contains(&name),
        _ => false,
    }
}

/// Whether a client quota changes something here.
pub fn is_built_quota(key: &str) -> bool {
    matches!(key, PRODUCER_BYTE_RATE | CONSUMER_BYTE_RATE | CONTROLLER_MUTATION_RATE)
}

/// Whether a broker config changes something here.
pub fn is_built_for_brokers(name: &str) -> bool {
    broker_config_meaning(name).is_some() || super::zookeeper_config(name).is_some()
}

/// Whether a broker config changes something in ZooKeeper mode, or else in KRaft mode.
pub fn is_built_in_mode(name: &str, has_zookeeper: bool) -> bool {
    const OF_KRAFT: [&str; 7] = [
        "broker.heartbeat.",
        "broker.session.",
        "controller.quo",
        "group.consumer.",
        "initial.broker.",
        "metadata.",
        "unclean.leader.election.interval",
    ];
    match has_zookeeper {
        true => is_built_for_brokers(name) && !OF_KRAFT.iter().any(|prefix| name.starts_with(prefix)),
        false => broker_config_meaning(name).is_some(),
    }
}

/// Whether a topic config changes something here.
pub fn is_built_for_topics(name: &str) -> bool {
    topic_config_meaning(name).is_some()
}

/// What a broker config means, if it changes something here.
pub fn broker_config_meaning(name: &str) -> Option<&'static str> {
    meaning(BUILT_BROKER_CONFIGS, name)
}

/// What a topic config means, if it changes something here.
pub fn topic_config_meaning(name: &str) -> Option<&'static str> {
    meaning(BUILT_TOPIC_CONFIGS, name)
}

fn meaning(built: &[(&str, &'static str)], name: &str) -> Option<&'static str> {
    built.binary_search_by_key(&name, |(name, _)| *name).ok().map(|at| built[at].1)
}

#[cfg(test)]
mod tests {
    use super::super::{file_config, topic_config};
    use super::*;

    #[test]
    fn what_is_built_is_kafkas() {
        assert!(BUILT_BROKER_CONFIGS.is_sorted() && BUILT_TOPIC_CONFIGS.is_sorted());
        assert!(BUILT_BROKER_CONFIGS.iter().all(|(name, _)| file_config(name).is_some()));
        assert!(BUILT_TOPIC_CONFIGS.iter().all(|(name, _)| topic_config(name).is_some()));
        assert!(is_built_for_topics("segment.bytes") && !is_built_for_topics("local.retention.ms"));
    }
}
