//! What a copier is told to be: all of it when it starts, and what is to be different when it is started again.

use crate::client::{
    ConfigError, ConsumerChanges, ConsumerConfig, OffsetReset, ProducerChanges, ProducerConfig, Reads,
};
use serde::{Deserialize, Serialize};

/// Settings of a copier; what is left open stays as it was, or is as usual.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopierChanges {
    /// What concerns its consumer: what it reads, in which group, and how long it works on each record.
    pub consumer: ConsumerChanges,
    /// What concerns its producer: the topic that it writes to, and its transactional id.
    pub producer: ProducerChanges,
}

/// A copier's settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopierConfig {
    /// What it reads.
    pub from: Reads,
    /// The topic that it writes to.
    pub to: String,
    /// Its consumer's configs.
    pub consumer: ConsumerConfig,
    /// Its producer's configs.
    pub producer: ProducerConfig,
}

impl CopierChanges {
    /// Whether they give it a transactional id.
    pub fn is_transactional(&self) -> bool {
        self.producer.properties.iter().any(|(name, _)| name == "transactional.id")
    }

    /// Its settings after them.
    ///
    /// # Errors
    /// What Kafka refuses, in its words, and what would not be exactly once.
    pub fn config(&self, before: Option<&CopierConfig>) -> Result<CopierConfig, ConfigError> {
        let refuse = |text: &str| Err(ConfigError(text.into()));
        let (consumer, producer) = match before {
            Some(before) => (before.consumer.clone(), before.producer.clone()),
            None => (consumer(), ProducerConfig::default()),
        };
        let consumer = self.consumer.config(&consumer)?;
        if !consumer.read_committed {
            return refuse("a copier reads with isolation.level=read_committed: it would copy what was aborted");
        }
        if consumer.commits_by_itself() {
            return refuse("a copier commits its offsets in its transactions, not with enable.auto.commit=true");
        }
        let Some(from) = self.consumer.reads(before.map(|before| &before.from), &consumer)? else {
            return refuse("a copier reads a topic: `--from` is missing");
        };
        let Some(to) = self.producer.topic.clone().or_else(|| Some(before?.to.clone())) else {
            return refuse("a copier writes to a topic: `--to` is missing");
        };
        let producer = self.producer.config(&producer)?;
        Ok(CopierConfig { from, to, consumer, producer })
    }
}

/// The configs of its consumer that are not Kafka's defaults, as `TransactionalMessageCopier` has them.
fn consumer() -> ConsumerConfig {
    let mut config = ConsumerConfig {
        read_committed: true,
        enable_auto_commit: Some(false),
        auto_offset_reset: OffsetReset::Earliest,
        ..ConsumerConfig::default()
    };
    config.application.by_hand = true;
    config
}
