//! A copier's config, and the changes that can be applied when it starts or restarts.

use crate::client::{
    ConfigError, ConsumerChanges, ConsumerConfig, OffsetReset, ProducerChanges, ProducerConfig, Reads,
};
use serde::{Deserialize, Serialize};

/// Changes to a copier's settings. Anything unset keeps its previous or default value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopierChanges {
    /// The input topics, the group, and the processing time per record.
    pub consumer: ConsumerChanges,
    /// The output topic and the transactional ID.
    pub producer: ProducerChanges,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopierConfig {
    pub from: Reads,
    /// The output topic.
    pub to: String,
    pub consumer: ConsumerConfig,
    pub producer: ProducerConfig,
}

impl CopierChanges {
    /// Returns whether these changes set `transactional.id`.
    pub fn is_transactional(&self) -> bool {
        self.producer.properties.iter().any(|(name, _)| name == "transactional.id")
    }

    /// Applies the changes to `before`, or to the defaults. Fails if Kafka would reject the result or if it would break
    /// exactly-once processing.
    pub fn config(&self, before: Option<&CopierConfig>) -> Result<CopierConfig, ConfigError> {
        let reject = |text: &str| Err(ConfigError(text.into()));
        let (consumer, producer) = match before {
            Some(before) => (before.consumer.clone(), before.producer.clone()),
            None => (default_consumer_config(), ProducerConfig::default()),
        };
        let consumer = self.consumer.config(&consumer)?;
        if !consumer.read_committed {
            return reject("invalid isolation.level: a copier needs read_committed, or it would copy aborted records");
        }
        if consumer.is_auto_commit_enabled() {
            return reject("cannot use enable.auto.commit=true: a copier commits its offsets in its transactions");
        }
        let Some(from) = self.consumer.reads(before.map(|before| &before.from), &consumer)? else {
            return reject("missing `--from`: a copier needs a topic to read");
        };
        let Some(to) = self.producer.topic.clone().or_else(|| Some(before?.to.clone())) else {
            return reject("missing `--to`: a copier needs a topic to write to");
        };
        let producer = self.producer.config(&producer)?;
        Ok(CopierConfig { from, to, consumer, producer })
    }
}

/// Returns the consumer config that `TransactionalMessageCopier` uses.
fn default_consumer_config() -> ConsumerConfig {
    let mut config = ConsumerConfig {
        read_committed: true,
        enable_auto_commit: Some(false),
        auto_offset_reset: OffsetReset::Earliest,
        ..ConsumerConfig::default()
    };
    config.application.by_hand = true;
    config
}
