//! The commands of the script language. The parser, completion, `help`, and the manual all use this table.

#[derive(Clone, Copy, Debug)]
pub struct Verb {
    /// The command's first word.
    pub name: &'static str,
    /// A user-facing description.
    pub about: &'static str,
    /// Valid lines that show its main forms.
    pub examples: &'static [&'static str],
    /// Every flag, with its description.
    pub flags: &'static [(&'static str, &'static str)],
}

const fn verb(
    name: &'static str,
    about: &'static str,
    examples: &'static [&'static str],
    flags: &'static [(&'static str, &'static str)],
) -> Verb {
    Verb { name, about, examples, flags }
}

const RESPONSE_FLAG: (&str, &str) =
    ("--response", "lets the broker handle the request, and applies the fault to its response");
const CLIENT_FLAG: (&str, &str) = ("--client", "the client.id that the request must have");
const TOPIC_FLAG: (&str, &str) = ("--topic", "a topic that the request must include");
const GROUP_FLAG: (&str, &str) = ("--group", "the group that the request must be for");
const TIMES_FLAG: (&str, &str) = ("--times", "the number of requests to affect");
const DIR_FLAG: (&str, &str) = ("--dir", "the one log directory to affect");

/// Every command except Kafka's tools and shell utilities such as `grep`. The parser rejects any other first word.
pub const VERBS: &[Verb] = &[
    verb("status", "lists the state of every node, partition, client, and guarantee", &["status"], &[]),
    verb(
        "run",
        "advances time, for a duration or until a condition is true",
        &["run 10m", "run until leader(orders-0) = 2 within 30s"],
        &[],
    ),
    verb(
        "settle",
        "in a script, advances time until the cluster is healthy and lag has stopped shrinking",
        &["settle", "settle --within 2m --jitter 5s"],
        &[
            ("--within", "the longest to wait, after which the script continues anyway (default: 10m)"),
            ("--jitter", "then waits up to this much longer, depending on the seed. If repeated, the longest applies"),
        ],
    ),
    verb("at", "schedules a command for a given time", &["at 12s crash broker 1"], &[]),
    verb("show", "prints the value of an expression", &["show leader(orders-0)"], &[]),
    verb(
        "break",
        "stops time when something happens",
        &["break when leader changes", "break when lag(billing) > 100", "break list", "break remove 1"],
        &[],
    ),
    verb(
        "crash",
        "kills a process immediately, without a graceful shutdown",
        &["crash broker 2", "crash leader(orders-0)", "crash consumer c1", "crash rack a", "crash cluster B"],
        &[],
    ),
    verb(
        "start",
        "starts a node that is down, or all of them",
        &["start broker 2", "start all", "start rack a", "start cluster B"],
        &[],
    ),
    verb("stop", "shuts down a node gracefully", &["stop broker 2"], &[]),
    verb(
        "restart",
        "stops a node, client, or group and starts it again; clients can get new flags",
        &[
            "restart broker 2",
            "restart consumer c1 --work 50ms",
            "restart producer p1 --command-property acks=1",
            "restart group billing --work 5ms",
            "restart --force c1",
        ],
        &[("--force", "kills a client whose restart is still waiting for it to close")],
    ),
    verb(
        "roll",
        "restarts the brokers, or a group's consumers, one at a time or as Kubernetes does",
        &[
            "roll brokers --down 30s --wait-for-isr",
            "roll group billing --down 10s --gap 20s --kill",
            "roll group billing --as deployment --surge 25% --unavailable 25% --startup 20s",
        ],
        &[
            ("--down", "how long each one stays down (default: 10s)"),
            ("--gap", "the pause before the next one stops (default: 10s)"),
            ("--kill", "kills each process instead of shutting it down gracefully"),
            ("--wait-for-isr", "for brokers, waits until no partition is under-replicated before each pause"),
            ("--as", "deployment (pods get new names) or statefulset (they keep their names)"),
            ("--surge", "a Deployment's maxSurge (default: 25%)"),
            ("--unavailable", "maxUnavailable (default: 25%, or 1 for a StatefulSet)"),
            ("--startup", "how long a new pod takes to start its consumer (default: 10s)"),
            ("--jitter", "how much each pod's startup time can differ from that (default: 20%)"),
            ("--probe", "the readiness probe's period, or 0s for no probe (default: 10s)"),
            ("--min-ready", "how long a pod must be ready before it counts as available (default: 0s)"),
            ("--grace", "the time from SIGTERM to SIGKILL (default: 30s)"),
        ],
    ),
    verb(
        "pause",
        "freezes a process, stalls a real client's connections, or pauses one of a consumer's partitions",
        &["pause broker 2", "pause client worker", "pause consumer c1 orders-0"],
        &[],
    ),
    verb(
        "resume",
        "resumes a paused process, real client, or partition",
        &["resume broker 2", "resume client worker", "resume consumer c1 orders-0"],
        &[],
    ),
    verb(
        "power-loss",
        "crashes a node and discards any data that wasn't flushed to disk",
        &["power-loss broker 2", "power-loss rack a", "power-loss cluster B"],
        &[],
    ),
    verb(
        "cut",
        "cuts the network link between two nodes, or isolates a rack",
        &[
            "cut broker 1 broker 2",
            "cut producer p1 broker 1 --one-way",
            "cut client worker broker 1",
            "cut rack a",
            "cut cluster A cluster B",
        ],
        &[("--one-way", "blocks traffic only from the first node to the second")],
    ),
    verb(
        "heal",
        "restores every network link and stalled replica, or just one link or partition",
        &["heal", "heal broker 1 broker 2", "heal partition orders-0"],
        &[],
    ),
    verb(
        "partition",
        "sets a partition's leader and ISR, and stalls its other replicas until you heal them",
        &["partition orders-0 --leader 2 --isr 2,3", "partition orders-0 --leader none --isr none --elr 2"],
        &[
            ("--leader", "the leader's broker ID, or none"),
            ("--isr", "the replicas that stay in the ISR, such as 2,3, or none"),
            ("--elr", "the eligible leader replicas"),
            ("--last-known-elr", "the last known leader"),
            ("--offline", "the stalled replicas that can't be elected, even in an unclean election"),
            ("--replicas", "the replicas to keep (default: all)"),
            ("--adding", "the replicas that a reassignment is adding"),
            ("--removing", "the replicas that a reassignment is removing"),
        ],
    ),
    verb(
        "slow",
        "slows down a network link, a disk, or a CPU",
        &[
            "slow link broker 1 broker 2 --latency 300ms",
            "slow link rack a --bandwidth 10Mbit --loss 1%",
            "slow disk broker 1 x1000",
            "slow cpu broker 1 x3",
        ],
        &[
            ("--latency", "the link's one-way latency"),
            ("--bandwidth", "the link's bandwidth per connection, such as 10Mbit"),
            ("--loss", "the share of packets that TCP has to resend, such as 1%"),
        ],
    ),
    verb(
        "reset",
        "closes the connections between two hosts, or restarts the totals for the run's metrics",
        &["reset producer p1 broker 1", "reset client worker broker 1", "reset metrics"],
        &[],
    ),
    verb(
        "drop",
        "drops a client's next request or response, or one with a given ID from the trace. After `drop next`, the \
         connection stalls until the client reconnects or you run a command such as `reset client shop broker 1`",
        &["drop next Produce --response --client shop", "drop 4711"],
        &[RESPONSE_FLAG, CLIENT_FLAG, TOPIC_FLAG, GROUP_FLAG, TIMES_FLAG],
    ),
    verb(
        "delay",
        "delays a client's next request or response, or one with a given ID from the trace",
        &["delay next SyncGroup 5s --client worker", "delay 4711 2s"],
        &[RESPONSE_FLAG, CLIENT_FLAG, TOPIC_FLAG, GROUP_FLAG, TIMES_FLAG],
    ),
    verb("skew", "shifts a node's clock", &["skew broker 1 +500ms"], &[]),
    verb(
        "fail",
        "makes a disk or a client's next request fail",
        &["fail disk broker 1", "fail next OffsetCommit NOT_COORDINATOR --times 3"],
        &[DIR_FLAG, RESPONSE_FLAG, CLIENT_FLAG, TOPIC_FLAG, GROUP_FLAG, TIMES_FLAG],
    ),
    verb(
        "fill",
        "makes a disk run out of space",
        &["fill disk broker 1 --free 50000"],
        &[DIR_FLAG, ("--free", "the number of bytes to leave free")],
    ),
    verb("repair", "repairs a disk and keeps its data", &["repair disk broker 1"], &[DIR_FLAG]),
    verb("replace", "gives a stopped broker an empty disk", &["replace disk broker 1"], &[DIR_FLAG]),
    verb(
        "cluster",
        "sets up the cluster at the top of a script",
        &["cluster --brokers 3 --controllers 3 --racks a,b,c", "cluster --brokers 3 --zookeeper 3"],
        &[
            ("--brokers", "the number of brokers (default: 3)"),
            ("--controllers", "the number of dedicated controllers, or combined to run them in the brokers"),
            ("--zookeeper", "runs in ZooKeeper mode, with this many ZooKeeper servers"),
            ("--quorum", "whether voters can be added and removed: static or dynamic"),
            ("--racks", "the racks to spread the brokers and controllers over, such as a,b,c"),
            ("--network", "teaching, datacenter, wan, or settings such as latency=5ms,jitter=1ms,bandwidth=1Gbit"),
            ("--date", "the date and time at which the simulation starts"),
            ("--first-id", "the first broker's ID"),
            ("--first-controller-id", "the first dedicated controller's ID (default: 101)"),
            ("--quorum-container", "the container names of the next dedicated controller or ZooKeeper server"),
            ("--name", "the cluster's name, which a second cluster must have"),
            ("--link", "for a second cluster, the network between the two, written like --network"),
            ("--set", "a config for every node, as name=value"),
        ],
    ),
    verb(
        "broker",
        "adds a broker to the cluster, or configures one during setup",
        &["broker 4 --rack a"],
        &[
            ("--rack", "the broker's rack"),
            ("--set", "a broker config, as name=value"),
            ("--host", "the host name that the broker advertises"),
            ("--port", "the port that the broker advertises"),
            ("--listeners", "during setup, the listeners to bind, such as INTERNAL://:29092,EXTERNAL://:9092"),
            ("--advertised-listeners", "during setup, the addresses that the broker gives to clients"),
            ("--container", "during setup, the names of the broker's Docker container, separated by commas"),
            ("--voter", "during setup, makes the broker one of the quorum's voters"),
            ("--publish", "during setup, publishes a container's port on the host, such as 9092:9092"),
        ],
    ),
    verb(
        "controller",
        "configures a controller during setup, or adds one that can become a voter",
        &["controller 101 --set broker.session.timeout.ms=6000"],
        &[("--set", "a controller config, as name=value")],
    ),
    verb(
        "producer",
        "starts a producer",
        &["producer p1 --topic orders --rate 20/s --keys uniform:10"],
        &[
            ("--topic", "the topic to write to"),
            ("--rate", "the rate at which to send records, such as 5/s"),
            ("--burst", "the size and interval of bursts, such as 100/5s"),
            ("--keys", "the key distribution, such as uniform:10"),
            ("--value-size", "the size of each value in bytes, such as 100 or 50-200"),
            ("--compression-type", "the codec: none, gzip, snappy, lz4, or zstd"),
            ("--in", "where the producer runs: docker or host"),
            ("--cluster", "the cluster to connect to, if there are two"),
            ("--command-property", "a producer config, as name=value"),
            ("--producer-property", "the old name of --command-property"),
        ],
    ),
    verb(
        "consumer",
        "starts a consumer",
        &[
            "consumer c1 --topic orders --group billing --work 20ms",
            "consumer c --count 6 --topic orders --group billing",
            "consumer w1 --topic jobs --group workers --share",
        ],
        &[
            ("--topic", "the topics to subscribe to, separated by commas"),
            ("--group", "the consumer group to join"),
            ("--work", "the processing time per record, such as 20ms, or a range such as 5ms-50ms"),
            ("--share", "joins a share group instead of a consumer group"),
            ("--renew", "how often a share consumer renews its locks while it works, such as 10s"),
            ("--count", "starts this many consumers, from NAME-1 to NAME-N, and replaces {n} with each one's number"),
            ("--assign-cost", "how long the rebalance listener blocks for each assigned partition"),
            ("--revoke-cost", "how long the rebalance listener blocks for each revoked partition"),
            ("--commit", "when to commit offsets: sync, async, each, first, or never"),
            ("--manual", "polls only when you use the poll command"),
            ("--on-close", "what to do with the rest of the batch at shutdown: finish (default) or drop"),
            ("--hand-off", "queues records for a worker thread and keeps polling"),
            ("--fail-on", "the record value that makes processing fail"),
            ("--fail-times", "the number of attempts that fail (default: all)"),
            (
                "--on-failure",
                "what to do after a failure: retry (default), skip, forward:TOPIC, or divert:TOPIC; with --share, also release (default) or reject",
            ),
            ("--in", "where the consumer runs: docker or host"),
            ("--cluster", "the cluster to connect to, if there are two"),
            ("--command-property", "a consumer config, as name=value"),
            ("--consumer-property", "the old name of --command-property"),
            ("--include", "subscribes to every topic whose name matches this pattern"),
            ("--assign", "reads these partitions instead of subscribing, such as orders-0,orders-1"),
            ("--poison", "the record value that crashes the consumer every time"),
            ("--dies", "crashes once, around the commit of the Nth record: before-commit:N or after-commit:N"),
            ("--no-hand-off", "undoes --hand-off in a restart"),
            ("--no-share", "undoes --share in a restart"),
        ],
    ),
    verb(
        "copier",
        "starts a copier, which consumes, processes, and produces records in transactions",
        &["copier k1 --from orders --to invoices --group billing --transactional-id k1"],
        &[
            ("--from", "the topic to read from"),
            ("--to", "the topic to write to"),
            ("--group", "the consumer group to join"),
            ("--transactional-id", "the ID that identifies the producer across restarts"),
            ("--work", "the processing time per record"),
            ("--consumer-property", "a consumer config, as name=value"),
            ("--producer-property", "a producer config, as name=value"),
        ],
    ),
    verb(
        "program",
        "deploys your own KafkaJS application, as the code lab does",
        &["program app --instances 2 <<END\nconsole.log(\"hello\");\nEND"],
        &[
            ("--instances", "the number of instances to run"),
            ("--kill", "stops running instances with SIGKILL instead of SIGTERM"),
        ],
    ),
    verb(
        "registry",
        "starts a schema registry at http://localhost:8081",
        &["registry"],
        &[("--port", "the HTTP port"), ("--set", "a registry config, as name=value")],
    ),
    verb(
        "worker",
        "starts a Kafka Connect worker (the first is at http://localhost:8083)",
        &["worker w1 --port 8083"],
        &[("--port", "the HTTP port"), ("--set", "a worker config, as name=value")],
    ),
    verb(
        "mirror",
        "starts MirrorMaker 2 between two clusters",
        &["mirror mm --from A --to B --sync-groups"],
        &[
            ("--from", "the source cluster"),
            ("--to", "the target cluster"),
            ("--topics", "patterns for the topics to mirror"),
            ("--groups", "patterns for the groups whose offsets are translated"),
            ("--sync-groups", "commits the translated offsets in the target cluster"),
            ("--both-ways", "also mirrors from the target to the source"),
            ("--set", "a MirrorMaker config, as name=value"),
        ],
    ),
    verb(
        "sql",
        "runs a double-quoted SQL statement on the database that connectors use",
        &["sql \"SELECT * FROM orders\""],
        &[],
    ),
    verb(
        "feed",
        "writes continuously to a file or a table",
        &["feed file in.txt --rate 5/s", "feed table orders --stop"],
        &[
            ("--rate", "the rate at which to write, such as 5/s"),
            ("--line", "the text of each line, with {n} for the line number"),
            ("--stop", "stops the feed"),
        ],
    ),
    verb(
        "streams",
        "starts a Kafka Streams application that applies the given operators in order",
        &["streams counter --from lines --split-words --group-by value --count --to counts"],
        &[
            ("--from", "the topic to read from"),
            ("--filter", "keeps the records that match a condition: 'value.amount > 5'"),
            ("--map", "replaces the key or the value: key=value.customer"),
            ("--split-words", "emits one record for each word"),
            ("--repartition", "sends records through a repartition topic with this name"),
            ("--join", "joins each record with a table built from this topic"),
            ("--group-by", "groups records by key, value, or a field such as value.city"),
            ("--window", "aggregates in time windows of this length"),
            ("--grace", "how late a record can arrive and still count in its window"),
            ("--count", "counts the records in each group"),
            ("--sum", "sums a field in each group: value.amount"),
            ("--store", "the name of the aggregation's state store"),
            ("--to", "the topic to write to"),
            ("--instances", "the number of instances that share the work"),
            ("--exactly-once", "uses transactions to process each record exactly once"),
            ("--property", "a Streams config, as name=value"),
        ],
    ),
    verb(
        "send",
        "sends one record from a producer",
        &["send p1 key=alice value=tea", "send p1 value=milk topic=orders partition=0 header source=tablet"],
        &[],
    ),
    verb("begin", "begins a producer's transaction", &["begin p1"], &[]),
    verb("abort", "aborts a producer's open transaction", &["abort p1"], &[]),
    verb(
        "send-offsets",
        "adds a consumer group's offsets to a producer's open transaction",
        &["send-offsets p1 billing orders-0=5"],
        &[],
    ),
    verb("flush", "sends all of a producer's buffered records", &["flush p1"], &[]),
    verb("close", "closes a client", &["close c1"], &[]),
    verb("poll", "makes a manual consumer poll once", &["poll c1", "poll c1 5s"], &[]),
    verb(
        "commit",
        "commits a consumer's offsets or acknowledgments, or a producer's transaction",
        &["commit c1", "commit c1 async", "commit p1"],
        &[],
    ),
    verb(
        "seek",
        "moves a consumer to an offset, or to the beginning or end of a partition",
        &["seek c1 orders-0 42", "seek c1 orders-0 beginning"],
        &[],
    ),
    verb("busy", "keeps a consumer too busy to poll for a while", &["busy c1 16s"], &[]),
    verb("unsubscribe", "unsubscribes a consumer from all of its topics", &["unsubscribe c1"], &[]),
    verb(
        "expect",
        "checks a condition, or the previous command's output or error",
        &[
            "expect lost() = 0",
            "expect laws hold",
            "expect output matches \"Created topic\"",
            "expect error \"already exists\"",
        ],
        &[],
    ),
    verb(
        "param",
        "declares a parameter and its value, which later lines use as ${NAME}",
        &["param rate 100 --label Traffic --unit records/s --min 1 --max 5000"],
        &[
            ("--label", "its label in the experiment's form"),
            ("--unit", "the unit to show next to it"),
            ("--min", "the lowest valid number"),
            ("--max", "the highest valid number"),
            ("--extra", "shows it only under More settings"),
        ],
    ),
    verb(
        "choice",
        "gives a parameter an allowed value, a label for it, and the text that it stands for",
        &["param shutdown killed\nchoice shutdown killed \"Killed with SIGKILL\" --kill"],
        &[],
    ),
    verb(
        "experiment",
        "says what to vary and report when the script runs as an experiment",
        &["param rate 100\nexperiment --vary rate=100,200 --seeds 5 --report peak-lag,duplicates --chart lag"],
        &[
            ("--vary", "a parameter and the values to try, as name=a,b (at most twice)"),
            ("--seeds", "the number of runs for each variant (default: 3)"),
            ("--report", "the metrics in the table; the finding is about the first one"),
            ("--chart", "the time series to chart"),
        ],
    ),
    verb("clone", "starts another consumer with the same settings", &["clone consumer c1 c2"], &[]),
    verb(
        "override",
        "changes the settings of a producer, a consumer, or a group's consumers that a later command creates",
        &["override producer shop --command-property acks=1", "override group billing --work 50ms"],
        &[],
    ),
    verb(
        "tune",
        "changes a producer's rate, or the processing time of a consumer or a whole group, without a restart",
        &["tune producer shop --rate 20/s", "tune consumer c1 --work 2s", "tune group billing --work 50ms"],
        &[("--rate", "the new steady rate"), ("--work", "the new processing time for each record")],
    ),
    verb(
        "limit",
        "sets how much memory the simulation may use, or how much bandwidth a broker's connections share",
        &["limit memory 4000MB", "limit bandwidth broker 1 100Mbit", "limit bandwidth brokers none"],
        &[],
    ),
    verb(
        "backlog",
        "fills a topic with a total number of records, or a number for each partition",
        &["backlog orders 5000 --largest 3000", "backlog orders 3000,0,120"],
        &[
            ("--largest", "how many of the records go to partition 0"),
            ("--busiest", "how many go to the first consumer's range of partitions"),
            ("--consumers", "the number of consumers, for --busiest"),
        ],
    ),
    verb(
        "scale",
        "sets the number of consumers in a group, or simulates a fraction of a script's records",
        &["scale group billing 6", "scale traffic 10", "scale traffic auto"],
        &[],
    ),
    verb(
        "rollback",
        "restarts a client or a group with the settings that it had before its last change",
        &["rollback group billing", "rollback consumer c1", "rollback producer p1"],
        &[],
    ),
    verb(
        "logs",
        "prints a process's log, or all logs. They contain a selection of Kafka's lines",
        &["logs broker 2", "logs c1 | grep WARN", "logs --since 30s"],
        &[
            ("--tail", "only this many of each process's latest lines"),
            ("--since", "only the lines from this long ago or later"),
            ("--until", "only the lines from this long ago or earlier"),
        ],
    ),
    verb(
        "metrics",
        "prints the metrics of each broker, group, and producer, with their names in Kafka",
        &["metrics"],
        &[],
    ),
    verb("why", "explains every stall, loss, and duplicate so far, and whatever is idle", &["why"], &[]),
    verb("allow", "permits record loss without breaking a guarantee", &["allow lost() > 0"], &[]),
    verb(
        "input",
        "types a line into the running tool",
        &["input hello", "input --end"],
        &[("--end", "ends the input, like Ctrl+D")],
    ),
    verb("cancel", "skips the rest of the script, and leaves the cluster running", &["cancel script"], &[]),
    verb("interrupt", "sends Ctrl+C to the running tool", &["interrupt"], &[]),
    verb("fg", "chooses which running tool receives input", &["fg console-producer"], &[]),
];

#[cfg(test)]
mod tests {
    use super::VERBS;
    use crate::script::{Line, Script};

    #[test]
    fn every_example_parses() {
        for example in VERBS.iter().flat_map(|verb| verb.examples) {
            assert_eq!(Script::parse(example).err(), None, "{example}");
        }
    }

    #[test]
    fn the_parser_knows_every_verb() {
        let is_unknown =
            |name: &str| Line::parse(name).is_err_and(|error| error.message.starts_with("unknown command"));
        assert!(is_unknown("teleport"));
        assert_eq!(VERBS.iter().map(|verb| verb.name).find(|name| is_unknown(name)), None);
    }
}
