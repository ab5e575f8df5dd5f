//! The signature and description of every function that an expression can call.

pub struct Function {
    pub name: &'static str,
    /// The parameters, such as `tp[, broker]`. Those in brackets are optional.
    pub takes: &'static str,
    /// A user-facing description of the result.
    pub about: &'static str,
}

const fn function(name: &'static str, takes: &'static str, about: &'static str) -> Function {
    Function { name, takes, about }
}

/// The core functions. The length is part of the public API, so this list can't grow. `tp` is a partition such as
/// `orders-0`.
pub const FUNCTIONS: [Function; 72] = [
    function("leader", "tp", "the broker ID of the partition's leader"),
    function("isr", "tp", "the brokers in the partition's in-sync replica set (ISR)"),
    function("elr", "tp", "the partition's eligible leader replicas, which can lead despite being outside the ISR"),
    function("replicas", "tp", "the brokers that host a replica of the partition"),
    function("epoch", "tp", "the partition's leader epoch, which increases when the leader changes"),
    function("partition-epoch", "tp", "the partition epoch, which increases when the partition's metadata changes"),
    function("hw", "tp[, broker]", "the partition's high watermark, on the leader or the given broker"),
    function("lso", "tp[, broker]", "the partition's last stable offset, on the leader or the given broker"),
    function("open-transactions", "tp[, broker]", "the number of open transactions that have written to the partition"),
    function("leo", "tp[, broker]", "the partition's log end offset, on the leader or the given broker"),
    function("start", "tp[, broker]", "the partition's log start offset, on the leader or the given broker"),
    function("size", "tp[, broker]", "the partition's log size in bytes, on the leader or the given broker"),
    function("record", "tp, offset", "the value of the record at the given offset"),
    function("unread", "tp", "the longest time the partition has gone without a consumer since it first had one"),
    function(
        "acked",
        "producer",
        "the number of the producer's records that were acknowledged (for a real client, this includes attempts that it had stopped waiting for)",
    ),
    function("failed", "producer", "the number of records a simulated producer failed to send"),
    function(
        "lost",
        "[producer or topic]",
        "the number of acknowledged records that were lost, which leaves out acks=0",
    ),
    function("slowest-ack", "producer", "the longest time a simulated producer's records waited for an acknowledgment"),
    function("last-error", "client", "the most recent error from a simulated client, application, or connector"),
    function("producer-id", "producer", "the ID assigned to an idempotent producer"),
    function("producer-epoch", "producer", "the current epoch of an idempotent producer"),
    function("buffer-available", "producer", "the number of free bytes in a simulated producer's buffer"),
    function("requests", "API[, client]", "the number of requests sent for an API, in total or by one client"),
    function("delivered", "consumer", "the number of records a simulated consumer has received"),
    function("sequence", "consumer", "the values of the records a simulated consumer has received, in order"),
    function("worked", "consumer", "the number of records a simulated consumer has processed"),
    function("position", "consumer, tp", "the offset of the next record a simulated consumer will receive"),
    function("assigned", "consumer", "the partitions assigned to the consumer"),
    function("topics", "client", "the topics a simulated client has metadata for"),
    function(
        "lag",
        "group[, tp]",
        "the group's consumer lag in offsets (even deleted ones), in total or for one partition",
    ),
    function("committed", "group, tp", "the group's committed offset for the partition"),
    function("duplicates", "group", "the number of times the group has reprocessed a record"),
    function("unprocessed", "group", "the number of records the group committed but never processed"),
    function("skipped", "group", "the number of records the group skipped because of a seek or an offset reset"),
    function("members", "group", "the members of the group, or their count if you compare it with a number"),
    function("generation", "group", "the group's generation or epoch, which increases with each rebalance"),
    function("revoked", "group", "the number of partitions revoked since the group's newest consumer started"),
    function("rebalancing", "group", "the number of the group's consumers that are still joining or rebalancing"),
    function("coordinator", "group", "the broker ID of the group's coordinator"),
    function("start-offset", "group, tp", "the first offset that the share group isn't finished with"),
    function("acquired", "group[, tp]", "the number of records currently locked by the share group's members"),
    function("accepted", "group[, tp]", "the number of records the share group has accepted"),
    function("archived", "group[, tp]", "the number of records the share group rejected or delivered too many times"),
    function("redelivered", "group[, tp]", "the share group's total deliveries, not counting each record's first"),
    function("deliveries", "group, tp, offset", "the record's delivery count in the share group"),
    function("versions", "subject", "the number of versions of the subject in the schema registry"),
    function("mirror-lag", "topic", "the number of the topic's records that haven't been mirrored yet"),
    function("mirror-duplicates", "group", "the number of records the group processed in both clusters"),
    function("mirror-skipped", "group", "the number of mirrored records the group moved past but never processed"),
    function("running-tasks", "connector", "the number of the connector's tasks that are running"),
    function("failed-tasks", "connector", "the number of the connector's tasks that have failed"),
    function("copied", "connector", "the number of records the connector has copied"),
    function("copied-again", "connector", "the number of times the connector has recopied a record"),
    function("rows", "table", "the number of rows in the database table"),
    function("lines", "file", "the number of lines in the file"),
    function("count", "application, key", "the count or sum for a key in a Streams application"),
    function("counted", "application", "the total of a Streams application's counts across all keys"),
    function("overcount", "application", "the amount by which a Streams application has overcounted"),
    function("tasks", "instance", "the active tasks of a Streams instance"),
    function("standbys", "instance", "the standby tasks of a Streams instance"),
    function("restored", "instance", "the number of changelog records a Streams instance has restored"),
    function("controller", "[cluster]", "the node ID of the active controller"),
    function("zookeeper-leader", "", "the server ID of the ZooKeeper ensemble's leader"),
    function("znode", "path", "the znode's data, or none if the znode doesn't exist"),
    function("znode-version", "path", "the znode's data version, which increases with each write"),
    function("children", "path", "the names of the znode's children"),
    function("state", "NODE or group", "the current state of a node, client, or consumer group"),
    function("under-replicated", "", "the number of partitions whose ISR is missing a replica"),
    function("offline", "", "the number of partitions that have no leader"),
    function("metric", "name", "a total for the whole run, such as peak-lag or produce-p99"),
    function("time", "", "the simulated time since the cluster started"),
    function("law", "name", "whether a guarantee holds, written as law(NAME) holds"),
];

/// The functions that aren't in [`FUNCTIONS`], each with the name of the one that it's listed after.
const EXTENDED_FUNCTIONS: &[(&str, Function)] = &[
    (
        "offline",
        function(
            "under-min-isr",
            "",
            "the number of partitions with a running leader that are below min.insync.replicas",
        ),
    ),
    (
        "offline",
        function("isr-shrinks", "", "how many times the running brokers have removed lagging followers from an ISR"),
    ),
    ("offline", function("isr-expansions", "", "how many times the running brokers have added a follower to an ISR")),
    (
        "offline",
        function(
            "follower-lag",
            "",
            "the largest lag of any running follower at its last fetch, in records behind the high watermark",
        ),
    ),
    (
        "record",
        function(
            "partition-of",
            "topic, value",
            "the number of the first partition that has a record with this value, or none",
        ),
    ),
    ("record", function("key-of", "topic, value", "the key of the first record that has this value, or none")),
    ("record", function("keyed", "topic", "the number of the topic's records that have a key")),
    (
        "topics",
        function("config", "client or topic, name", "the value of a numeric config, where acks=all counts as -1"),
    ),
    (
        "failed",
        function("unrouted", "producer", "the number of records from `send` with neither a key nor a partition"),
    ),
    (
        "slowest-ack",
        function("longest-stall", "client", "the longest time that a producer couldn't write or a group couldn't read"),
    ),
    (
        "lost",
        function(
            "duplicate-writes",
            "topic",
            "the number of extra records that retries have left in the topic, assuming each record you send is unique",
        ),
    ),
    (
        "duplicates",
        function(
            "refetched",
            "group",
            "the number of records that real consumers fetched again, an upper bound on duplicates",
        ),
    ),
    (
        "requests",
        function("pending-faults", "", "how many more times `drop next`, `delay next`, and `fail next` will fire"),
    ),
];

/// Returns every function, with related ones together.
pub fn all_functions() -> impl Iterator<Item = &'static Function> {
    FUNCTIONS.iter().flat_map(|core| {
        let related = EXTENDED_FUNCTIONS.iter().filter(|(after, _)| *after == core.name).map(|(_, function)| function);
        std::iter::once(core).chain(related)
    })
}

pub(super) fn names() -> Vec<&'static str> {
    all_functions().map(|function| function.name).collect()
}
