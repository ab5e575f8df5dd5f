//! Describes client settings and reports their effective values.
//!
//! Client configs use Kafka's names. Settings for the simulated application use the script's flag names.

use crate::base::SimDuration;
use crate::client::{
    Commits, Consumer, ConsumerConfig, Keys, OnClose, OnFailure, Producer, ProducerConfig, Reads, Workload,
};
pub use crate::client::{consumer_configs, producer_configs};
use terrarium_model::forms::KnownConfig;

/// A setting's name, type, and description.
type SettingDoc = (&'static str, &'static str, &'static str);

/// The settings of a producer's application.
const PRODUCER_APPLICATION_DOCS: &[SettingDoc] = &[
    ("--topic", "Application setting", "The topic to send records to."),
    ("--rate", "Application setting", "How many records to send, at a steady rate, such as 5/s."),
    ("--burst", "Application setting", "How many records to send in a burst, and how often, such as 100/5s."),
    ("--keys", "Application setting", "The key distribution, such as none, uniform:10, zipf:10,1, or hot:10,0.8."),
    ("--value-size", "Application setting", "The size of each value in bytes, such as 100 or 10-90."),
];

/// The settings of a consumer's application.
const CONSUMER_APPLICATION_DOCS: &[SettingDoc] = &[
    ("--topic", "Application setting", "The topics to read."),
    ("--include", "Application setting", "A pattern that matches the topics to subscribe to."),
    ("--assign", "Application setting", "The partitions to read."),
    ("--work", "Application setting", "The processing time for each record, such as 200ms or 2s."),
    (
        "--commit",
        "Application setting",
        "When the application commits offsets: after each poll (sync or async), after each record (each), before processing (first), or never.",
    ),
    ("--on-close", "Application setting", "What happens to the rest of a poll at shutdown: finish or drop."),
    (
        "--on-failure",
        "Application setting",
        "What happens to a record that fails: retry, skip, forward:TOPIC, or divert:TOPIC (with its key’s later records). A share consumer can also release or reject it.",
    ),
    ("--renew", "Application setting", "How often a share consumer renews its locks while it works."),
    ("--poison", "Application setting", "A record value that always makes the application fail."),
    ("--dies", "Application setting", "When the process crashes: before-commit:N or after-commit:N."),
];

/// The configs that producers and consumers share.
const COMMON_DOCS: &[SettingDoc] = &[
    ("bootstrap.servers", "List", "The brokers to contact first to discover the cluster. If unset, all brokers."),
    ("client.id", "String", "The name that the client reports to brokers. If unset, the client’s name."),
    ("metadata.max.age.ms", "Long", "The client refreshes metadata that’s older than this."),
    (
        "metadata.recovery.rebootstrap.trigger.ms",
        "Long",
        "After this long without metadata, the client goes back to its bootstrap servers.",
    ),
    ("metadata.recovery.strategy", "String", "What to do when no known broker is reachable: rebootstrap or none."),
    ("reconnect.backoff.max.ms", "Long", "The maximum wait before reconnecting."),
    ("reconnect.backoff.ms", "Long", "The initial wait before reconnecting. It doubles after each failure."),
    ("request.timeout.ms", "Int", "How long to wait for a response to a request."),
    ("retry.backoff.max.ms", "Long", "The maximum wait before retrying a request."),
    ("retry.backoff.ms", "Long", "The initial wait before retrying a request. It doubles after each failure."),
    ("sasl.jaas.config", "Password", "The login module, with the username and password."),
    ("sasl.mechanism", "String", "How to authenticate: PLAIN, SCRAM-SHA-256, or SCRAM-SHA-512."),
    ("security.protocol", "String", "SASL_PLAINTEXT to authenticate, otherwise PLAINTEXT."),
];

const PRODUCER_DOCS: &[SettingDoc] = &[
    (
        "acks",
        "String",
        "Which replicas must acknowledge a write: all in-sync replicas (all), the leader (1), or none (0).",
    ),
    (
        "batch.size",
        "Int",
        "The size of a full batch, in bytes. Records without a key stick to one partition for this many bytes.",
    ),
    (
        "buffer.memory",
        "Long",
        "How many bytes of records the producer can buffer. When the buffer is full, send blocks.",
    ),
    ("compression.gzip.level", "Int", "The gzip compression level."),
    ("compression.lz4.level", "Int", "The lz4 compression level."),
    ("compression.type", "String", "How batches are compressed."),
    ("compression.zstd.level", "Int", "The zstd compression level."),
    ("delivery.timeout.ms", "Int", "How long after send the producer keeps trying to deliver a record."),
    (
        "enable.idempotence",
        "Boolean",
        "Adds sequence numbers to batches, so retries can’t duplicate or reorder records.",
    ),
    ("linger.ms", "Long", "How long a batch waits for more records."),
    ("max.block.ms", "Long", "How long send can block while waiting for metadata or buffer space."),
    ("max.in.flight.requests.per.connection", "Int", "The maximum number of unacknowledged requests per broker."),
    ("max.request.size", "Int", "The maximum size of a request, and therefore of a record, in bytes."),
    ("metadata.max.idle.ms", "Long", "The producer drops a topic’s metadata after not using it for this long."),
    (
        "partitioner",
        "String",
        "librdkafka’s partitioner: consistent_random hashes keys with CRC-32, and murmur2_random matches Java. If unset, the producer hashes keys as Java does.",
    ),
    (
        "partitioner.adaptive.partitioning.enable",
        "Boolean",
        "Sends more records without a key to brokers with short queues.",
    ),
    (
        "partitioner.availability.timeout.ms",
        "Long",
        "A broker that accepts nothing for this long stops getting records without a key. 0 disables this.",
    ),
    ("partitioner.class", "Class", "A class that replaces the built-in partitioner."),
    ("partitioner.ignore.keys", "Boolean", "Ignores keys when choosing a partition."),
    ("retries", "Int", "How many times to retry a batch."),
    ("transaction.timeout.ms", "Int", "The coordinator aborts a transaction that takes longer than this."),
    ("transactional.id", "String", "Enables transactions. Only one producer at a time can use this ID."),
];

const CONSUMER_DOCS: &[SettingDoc] = &[
    ("allow.auto.create.topics", "Boolean", "Creates a missing topic on first use, if the brokers allow it."),
    ("auto.commit.interval.ms", "Int", "How often to commit offsets automatically."),
    ("auto.offset.reset", "String", "Where to start reading when there’s no committed offset."),
    ("check.crcs", "Boolean", "Verifies the checksum of each batch."),
    ("client.rack", "String", "The consumer’s rack. It reads from the nearest replica if the brokers allow it."),
    ("default.api.timeout.ms", "Int", "How long a blocking call can take."),
    ("enable.auto.commit", "Boolean", "Commits offsets automatically."),
    ("exclude.internal.topics", "Boolean", "Excludes internal topics from pattern subscriptions."),
    (
        "fetch.max.bytes",
        "Int",
        "The maximum size of a fetch response, in bytes. An oversized first batch is still returned.",
    ),
    ("fetch.max.wait.ms", "Int", "How long a broker can hold a fetch while it waits for enough data."),
    ("fetch.min.bytes", "Int", "A broker responds to a fetch as soon as it has this many bytes."),
    ("group.id", "String", "The consumer group to join. Without one, the consumer reads alone and commits no offsets."),
    ("group.instance.id", "String", "A static member ID, so a quick restart doesn’t trigger a rebalance."),
    ("group.protocol", "String", "Who assigns partitions: a member (classic) or the coordinator (consumer)."),
    ("group.remote.assignor", "String", "The coordinator’s assignor to use with group.protocol=consumer."),
    ("heartbeat.interval.ms", "Int", "How often to send a heartbeat to the coordinator."),
    ("isolation.level", "String", "Whether to read records from uncommitted transactions."),
    ("max.partition.fetch.bytes", "Int", "The maximum number of bytes per partition in a fetch response."),
    ("max.poll.interval.ms", "Int", "A member that doesn’t poll for this long leaves its group."),
    ("max.poll.records", "Int", "The maximum number of records that one poll returns."),
    ("partition.assignment.strategy", "List", "The assignors that the consumer supports, in order of preference."),
    ("session.timeout.ms", "Int", "A member that sends no heartbeat for this long is removed from its group."),
    (
        "share.acknowledgement.mode",
        "String",
        "Whether a share consumer’s next poll accepts its records (implicit), or the application acknowledges each one (explicit).",
    ),
    (
        "share.acquire.mode",
        "String",
        "Whether a share consumer acquires whole batches (batch_optimized) or at most max.poll.records (record_limit).",
    ),
];

/// Returns every setting of a producer or a consumer.
pub(super) fn known_configs(is_producer: bool) -> Vec<KnownConfig> {
    let (tables, mut defaults) = if is_producer {
        ([PRODUCER_APPLICATION_DOCS, COMMON_DOCS, PRODUCER_DOCS], producer_configs(&ProducerConfig::default()))
    } else {
        // Show the defaults for a consumer in a group, since most consumers are in one.
        let config = ConsumerConfig { group_id: Some(String::new()), ..ConsumerConfig::default() };
        let mut defaults = consumer_configs(&config);
        defaults.retain(|(name, _)| *name != "group.id");
        ([CONSUMER_APPLICATION_DOCS, COMMON_DOCS, CONSUMER_DOCS], defaults)
    };
    defaults.extend([("--keys", "none".into()), ("--value-size", size_text(Workload::VALUE_SIZE))]);
    defaults.extend([("--work", SimDuration::ZERO.to_string()), ("--commit", commits_text(Commits::Never).into())]);
    defaults
        .extend([("share.acknowledgement.mode", "implicit".into()), ("share.acquire.mode", "batch_optimized".into())]);
    defaults.push(("security.protocol", "PLAINTEXT".into()));
    defaults.extend([("--on-close", "finish".into()), ("--on-failure", "retry".into())]);
    let default = |wanted: &str| defaults.iter().find(|(name, _)| *name == wanted).map(|(_, value)| value.clone());
    let to_known_config = |(name, kind, meaning): &SettingDoc| KnownConfig {
        name: (*name).into(),
        kind: (*kind).into(),
        default: default(name),
        meaning: Some((*meaning).into()),
        fixed: None,
    };
    tables.into_iter().flatten().map(to_known_config).collect()
}

/// Returns a producer's effective settings.
pub(crate) fn producer_settings(producer: &Producer) -> Vec<(&'static str, String)> {
    let mut settings = producer_configs(producer.config());
    settings.push(("--topic", producer.topic().into()));
    if let Some(Workload { interval, burst, keys, value_size }) = producer.workload() {
        settings.extend(interval.map(|interval| ("--rate", rate_text(interval))));
        settings.extend(burst.map(|burst| ("--burst", format!("{}/{}", burst.records, burst.interval))));
        settings.extend([("--keys", keys_text(keys)), ("--value-size", size_text(*value_size))]);
    }
    settings
}

/// Formats a rate per second, minute, or hour, whichever first gives a whole number.
fn rate_text(interval: SimDuration) -> String {
    let units = [("s", 1_000_000), ("m", 60_000_000), ("h", 3_600_000_000_u64)];
    let whole_rate = units.into_iter().find_map(|(unit, us)| {
        let count = (us + interval.0 / 2) / interval.0;
        (count > 0 && us / count == interval.0).then(|| format!("{count}/{unit}"))
    });
    whole_rate.unwrap_or_else(|| format!("{}/h", format_thousandths(3_600_000_000_000 / interval.0)))
}

/// Formats thousandths as a decimal number.
fn format_thousandths(thousandths: u64) -> String {
    let text = format!("{}.{:03}", thousandths / 1_000, thousandths % 1_000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn keys_text(keys: &Keys) -> String {
    match *keys {
        Keys::None => "none".into(),
        Keys::Uniform(keys) => format!("uniform:{keys}"),
        Keys::Zipf { keys, exponent_thousandths } => {
            format!("zipf:{keys},{}", format_thousandths(exponent_thousandths.into()))
        }
        Keys::Hot { keys, share_thousandths } => format!("hot:{keys},{}", format_thousandths(share_thousandths.into())),
    }
}

fn size_text((min, max): (usize, usize)) -> String {
    if min == max { min.to_string() } else { format!("{min}-{max}") }
}

/// Returns a consumer's effective settings.
pub(crate) fn consumer_settings(consumer: &Consumer) -> Vec<(&'static str, String)> {
    let mut settings = consumer_configs(consumer.config());
    let application = &consumer.config().application;
    settings.push(match consumer.reads() {
        Reads::All(topics) | Reads::Topics(topics) => ("--topic", topics.join(",")),
        Reads::Pattern(pattern) | Reads::BrokerPattern(pattern) => ("--include", pattern.clone()),
        Reads::Partitions(partitions) => {
            ("--assign", partitions.iter().map(ToString::to_string).collect::<Vec<_>>().join(","))
        }
    });
    settings.extend([("--work", application.work.to_string()), ("--commit", commits_text(application.commits).into())]);
    settings.push(("--on-close", if application.on_close == OnClose::Drop { "drop" } else { "finish" }.into()));
    settings.push(("--on-failure", failure_text(&application.on_failure)));
    settings.extend(consumer.config().share.renew.map(|interval| ("--renew", interval.to_string())));
    settings.extend(application.poison.clone().map(|value| ("--poison", value)));
    settings.extend(
        application.dies.map(|death| {
            ("--dies", format!("{}-commit:{}", if death.before { "before" } else { "after" }, death.record))
        }),
    );
    settings
}

fn failure_text(choice: &OnFailure) -> String {
    match choice {
        OnFailure::Retry => "retry".into(),
        OnFailure::Skip => "skip".into(),
        OnFailure::Forward(topic) => format!("forward:{topic}"),
        OnFailure::Divert(topic) => format!("divert:{topic}"),
        OnFailure::Release => "release".into(),
        OnFailure::Reject => "reject".into(),
    }
}

fn commits_text(commits: Commits) -> &'static str {
    match commits {
        Commits::Never => "never",
        Commits::Sync => "sync",
        Commits::Async => "async",
        Commits::Each => "each",
        Commits::First => "first",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn producer_config_values_round_trip() {
        let mut config = ProducerConfig::default();
        for (name, value) in [("acks", "1"), ("linger.ms", "7"), ("compression.type", "lz4")] {
            config.set(name, value).expect("the value is valid");
        }
        for config in [config, ProducerConfig::default()] {
            let (values, mut restored) = (producer_configs(&config), ProducerConfig::default());
            for (name, value) in values.iter() {
                restored.set(name, value).expect("the value is valid");
            }
            assert_eq!(producer_configs(&restored), values);
            assert_eq!(restored.validate(), Ok(()));
        }
    }

    #[test]
    fn consumer_config_values_round_trip() {
        let mut config = ConsumerConfig::default();
        let reset = ("auto.offset.reset", "by_duration:PT1.5S");
        for (name, value) in [("group.id", "g"), reset, ("group.instance.id", "i"), ("client.rack", "a")] {
            config.set(name, value).expect("the value is valid");
        }
        for config in [config, ConsumerConfig::default()] {
            let (values, mut restored) = (consumer_configs(&config), ConsumerConfig::default());
            for (name, value) in values.iter() {
                restored.set(name, value).expect("the value is valid");
            }
            assert_eq!(consumer_configs(&restored), values);
            assert_eq!(restored.validate(), Ok(()));
        }
    }

    #[test]
    fn every_effective_config_is_in_the_catalog() {
        let names = |is_producer| known_configs(is_producer).into_iter().map(|config| config.name).collect::<Vec<_>>();
        let (producers, consumers) = (names(true), names(false));
        let mut config = ProducerConfig { round_robin_partitioner: true, ..ProducerConfig::default() };
        config.set("bootstrap.servers", "localhost:9092").expect("the value is valid");
        let configs = producer_configs(&config);
        assert!(configs.iter().all(|(name, _)| producers.iter().any(|known| known == name)), "{configs:?}");
        let mut config = ConsumerConfig::default();
        let protocol_configs = [("group.protocol", "consumer"), ("group.remote.assignor", "uniform")];
        for (name, value) in
            [("group.id", "g"), ("group.instance.id", "i"), ("client.id", "c")].into_iter().chain(protocol_configs)
        {
            config.set(name, value).expect("the value is valid");
        }
        let configs = consumer_configs(&config);
        assert!(configs.iter().all(|(name, _)| consumers.iter().any(|known| known == name)), "{configs:?}");
    }

    #[test]
    fn rates_are_formatted_in_script_syntax() {
        let text = |us| rate_text(SimDuration(us));
        assert_eq!([text(200_000), text(333_333), text(2_000_000), text(1)], ["5/s", "3/s", "30/m", "1000000/s"]);
        assert_eq!(
            (format_thousandths(900), format_thousandths(1_000), format_thousandths(1_050)),
            ("0.9".into(), "1".into(), "1.05".into())
        );
    }
}
