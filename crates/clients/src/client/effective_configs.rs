//! Lists a client's configs with the values that are in effect, under Kafka's names.

use super::assignor::Assignor;
use super::{CommonClientConfigs, ConsumerConfig, GroupProtocol, OffsetReset, ProducerConfig, ShareConfig};

/// Returns the effective value of every simulated producer config, by its Kafka name.
pub fn producer_configs(config: &ProducerConfig) -> Vec<(&'static str, String)> {
    let acks = if config.acks == -1 { "all".into() } else { config.acks.to_string() };
    let mut configs = vec![
        ("acks", acks),
        ("enable.idempotence", config.is_idempotent().to_string()),
        ("linger.ms", config.linger.as_millis().to_string()),
        ("batch.size", config.batch_size.to_string()),
        ("buffer.memory", config.buffer_memory.to_string()),
        ("max.block.ms", config.max_block.as_millis().to_string()),
        ("max.request.size", config.max_request_size.to_string()),
        ("delivery.timeout.ms", config.delivery_timeout().as_millis().to_string()),
        ("retries", config.retries.to_string()),
        ("max.in.flight.requests.per.connection", config.max_in_flight.to_string()),
        ("compression.type", config.compression.name().into()),
        ("compression.gzip.level", config.gzip_level.to_string()),
        ("compression.lz4.level", config.lz4_level.to_string()),
        ("compression.zstd.level", config.zstd_level.to_string()),
        ("partitioner.adaptive.partitioning.enable", config.adaptive_partitioning.to_string()),
        ("partitioner.availability.timeout.ms", config.availability_timeout.as_millis().to_string()),
        ("partitioner.ignore.keys", config.ignore_keys.to_string()),
        ("metadata.max.idle.ms", config.metadata_max_idle.as_millis().to_string()),
        ("transaction.timeout.ms", config.transaction_timeout_ms.to_string()),
    ];
    configs.extend(config.transactional_id.clone().map(|id| ("transactional.id", id)));
    configs.extend(config.librdkafka_partitioner.clone().map(|name| ("partitioner", name)));
    if config.round_robin_partitioner {
        configs.push(("partitioner.class", "org.apache.kafka.clients.producer.RoundRobinPartitioner".into()));
    }
    configs.extend(common_configs(&config.common));
    configs
}

/// Returns the effective configs that producers and consumers share.
fn common_configs(config: &CommonClientConfigs) -> Vec<(&'static str, String)> {
    let recovery = if config.rebootstrap { "rebootstrap" } else { "none" };
    let mut configs = vec![
        ("request.timeout.ms", config.request_timeout.as_millis().to_string()),
        ("retry.backoff.ms", config.retry_backoff.as_millis().to_string()),
        ("retry.backoff.max.ms", config.retry_backoff_max.as_millis().to_string()),
        ("reconnect.backoff.ms", config.reconnect_backoff.as_millis().to_string()),
        ("reconnect.backoff.max.ms", config.reconnect_backoff_max().as_millis().to_string()),
        ("metadata.max.age.ms", config.metadata_max_age.as_millis().to_string()),
        ("metadata.recovery.strategy", recovery.into()),
        ("metadata.recovery.rebootstrap.trigger.ms", config.rebootstrap_trigger.as_millis().to_string()),
    ];
    configs.extend(config.client_id.clone().map(|id| ("client.id", id)));
    configs.extend(config.uses_sasl.then(|| ("security.protocol", "SASL_PLAINTEXT".into())));
    configs.push(("sasl.mechanism", config.sasl_mechanism.clone().unwrap_or_else(|| "GSSAPI".into())));
    configs.extend(config.sasl_jaas_config.clone().map(|text| ("sasl.jaas.config", text)));
    if !config.bootstrap.is_empty() {
        let servers: Vec<String> = config.bootstrap.iter().map(ToString::to_string).collect();
        configs.push(("bootstrap.servers", servers.join(",")));
    }
    configs
}

/// Returns the effective value of every simulated consumer config that has one, by its Kafka name.
pub fn consumer_configs(config: &ConsumerConfig) -> Vec<(&'static str, String)> {
    let classes: Vec<&str> = config.assignors().into_iter().map(Assignor::class_name).collect();
    let isolation = if config.read_committed { "read_committed" } else { "read_uncommitted" };
    let mut configs = match config.group_protocol {
        GroupProtocol::Classic => vec![
            ("group.protocol", "classic".into()),
            ("session.timeout.ms", config.session_timeout.as_millis().to_string()),
            ("heartbeat.interval.ms", config.heartbeat_interval.as_millis().to_string()),
            ("partition.assignment.strategy", classes.join(",")),
        ],
        GroupProtocol::Consumer => vec![("group.protocol", "consumer".into())],
    };
    configs.extend([
        ("max.poll.interval.ms", config.max_poll_interval.as_millis().to_string()),
        ("enable.auto.commit", config.is_auto_commit_enabled().to_string()),
        ("auto.commit.interval.ms", config.auto_commit_interval.as_millis().to_string()),
        ("auto.offset.reset", reset_text(config.auto_offset_reset)),
        ("isolation.level", isolation.into()),
        ("fetch.min.bytes", config.fetch_min_bytes.to_string()),
        ("fetch.max.bytes", config.fetch_max_bytes.to_string()),
        ("max.partition.fetch.bytes", config.max_partition_fetch_bytes.to_string()),
        ("fetch.max.wait.ms", config.fetch_max_wait.as_millis().to_string()),
        ("max.poll.records", config.max_poll_records.to_string()),
        ("check.crcs", config.check_crcs.to_string()),
        ("exclude.internal.topics", config.exclude_internal_topics.to_string()),
        ("allow.auto.create.topics", config.allow_auto_create_topics.to_string()),
        ("client.rack", config.client_rack.clone()),
        ("default.api.timeout.ms", config.default_api_timeout.as_millis().to_string()),
    ]);
    configs.extend(common_configs(&config.common));
    let optional = [
        ("group.remote.assignor", &config.group_remote_assignor),
        ("group.instance.id", &config.group_instance_id),
        ("group.id", &config.group_id),
    ];
    for (name, value) in optional.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))) {
        configs.insert(0, (name, value));
    }
    if config.share.enabled {
        let is_unused = |name: &str| matches!(name, "auto.commit.interval.ms" | "exclude.internal.topics");
        configs.retain(|(name, _)| !ShareConfig::NOT_ALLOWED.contains(name) && !is_unused(name));
        let acknowledgment = if config.acknowledges_explicitly() { "explicit" } else { "implicit" };
        let acquire = if config.share.record_limit { "record_limit" } else { "batch_optimized" };
        configs.extend([("share.acknowledgement.mode", acknowledgment.into()), ("share.acquire.mode", acquire.into())]);
    }
    configs
}

/// Formats `auto.offset.reset` in Kafka's syntax, with a duration in seconds.
fn reset_text(reset: OffsetReset) -> String {
    match reset {
        OffsetReset::Earliest => "earliest".into(),
        OffsetReset::Latest => "latest".into(),
        OffsetReset::None => "none".into(),
        OffsetReset::ByDuration(duration) => {
            let (seconds, micros) = (duration.0 / 1_000_000, duration.0 % 1_000_000);
            let fraction = if micros == 0 { String::new() } else { format!(".{micros:06}") };
            format!("by_duration:PT{seconds}{fraction}S")
        }
    }
}
