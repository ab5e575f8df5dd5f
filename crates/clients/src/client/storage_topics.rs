//! Checks the topics in which Connect and MirrorMaker store their state.

use super::admin::{Admin, ConfigResource, Step, Throwable};

/// One of a worker's three topics, in the order of `WorkerConfig::topics`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StorageTopic {
    Config,
    Offset,
    Status,
}

/// Returns a topic's `cleanup.policy`. The inner error is the broker's reason for not describing the topic.
pub(crate) fn describe_cleanup_policy(
    topic: &str,
    admin: &mut Admin<'_, '_>,
) -> Step<Result<Option<String>, Throwable>> {
    let mut described = admin.describe_configs(&[ConfigResource::new(ConfigResource::TOPIC, topic)], false, None)?;
    let entries = described.pop().unwrap_or(Ok(Vec::new()));
    Ok(entries.map(|entries| entries.into_iter().find(|entry| entry.name == "cleanup.policy")?.value))
}

/// Returns `None` if the topic can't be described, in which case Kafka skips its check.
pub(crate) fn cleanup_policy(topic: &str, admin: &mut Admin<'_, '_>) -> Step<Option<String>> {
    Ok(describe_cleanup_policy(topic, admin)?.ok().flatten())
}

/// Checks the `cleanup.policy` of a worker's topic, and fails with Kafka's message.
pub(crate) fn check_compacted(kind: StorageTopic, topic: &str, policy: &str) -> Result<(), String> {
    if policy.split(',').all(|part| part.trim() == "compact") {
        return Ok(());
    }
    let (prefix, purpose) = match kind {
        StorageTopic::Config => ("config", "connector configurations"),
        StorageTopic::Offset => ("offset", "source connector offsets"),
        StorageTopic::Status => ("status", "connector and task statuses"),
    };
    Err(format!(
        "Topic '{topic}' supplied via the '{prefix}.storage.topic' property is required to have \
         'cleanup.policy=compact' to guarantee consistency and durability of {purpose}, but found the topic currently \
         has 'cleanup.policy={policy}'."
    ))
}
