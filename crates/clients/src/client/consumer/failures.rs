//! An application that catches the exception when processing fails, and then retries, skips, or forwards the record.
//!
//! It waits for a forwarded record's acknowledgment before it continues. Until then, it can't commit past that record.

use super::application::PolledRecord;
use super::{Consumer, ConsumerConfig};
use crate::base::{Endpoint, SimDuration};
use crate::client::admin::Throwable;
use crate::client::{AvroConfig, CommonClientConfigs, Producer, ProducerConfig, ProducerRecord};
use crate::machine::logging::log;
use crate::machine::logging::loggers::APPLICATION;
use crate::machine::{Ctx, Fact};
use crate::wire::share::AcknowledgeType;
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// How long the application sleeps before it retries a record in place.
const BACKOFF: SimDuration = SimDuration::from_secs(1);

/// What an application does with a record that it failed to process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum OnFailure {
    /// Sleeps for a second and tries again. Every later record waits.
    #[default]
    Retry,
    /// Continues with the next record.
    Skip,
    /// Sends the record to this topic, and continues with the next one.
    Forward(String),
    /// Like `Forward`, but also sends every later record with the same key there, until the process exits.
    Divert(String),
    /// In a share group, gives the record back for another delivery, and continues with the next one.
    Release,
    /// In a share group, tells the broker not to deliver the record again, and continues with the next one.
    Reject,
}

impl OnFailure {
    /// Returns whether this action is an acknowledgment, which only a share consumer can send.
    pub(super) fn needs_share_group(&self) -> bool {
        matches!(self, Self::Release | Self::Reject)
    }
}

/// What an application remembers about its failures.
#[derive(Clone, Debug)]
pub(super) struct Failures {
    /// How many attempts have failed.
    count: u64,
    diverted_keys: Vec<Bytes>,
    /// The producer that forwards records.
    pub(super) producer: Option<Box<Producer>>,
}

impl Failures {
    pub(super) fn new(name: &str, config: &ConsumerConfig, bootstrap: &[Endpoint]) -> Self {
        let producer = match &config.application.on_failure {
            OnFailure::Retry | OnFailure::Skip | OnFailure::Release | OnFailure::Reject => None,
            OnFailure::Forward(topic) | OnFailure::Divert(topic) => {
                let common = CommonClientConfigs { avro: AvroConfig::default(), ..config.common.clone() };
                let config = ProducerConfig { common, ..ProducerConfig::default() };
                Some(Box::new(Producer::new(name, topic, config, None, bootstrap.to_vec()).reporting()))
            }
        };
        Self { count: 0, diverted_keys: Vec::new(), producer }
    }

    /// Whether a record has to follow an earlier one with the same key.
    pub(super) fn is_diverted(&self, record: &PolledRecord) -> bool {
        record.record.as_ref().and_then(|it| it.key.as_ref()).is_some_and(|key| self.diverted_keys.contains(key))
    }
}

/// Returns the last exception that a consumer's application saw.
pub fn last_exception(consumer: &Consumer) -> Option<&Throwable> {
    consumer.last_error.as_ref()
}

impl Consumer {
    /// Reports an exception that `poll` has thrown to the application.
    pub(super) fn report_exception(&mut self, exception: &Throwable, ctx: &mut Ctx<'_>) {
        log!(ctx, Error, APPLICATION, "Could not poll: {}", exception);
        self.last_error = Some(exception.clone());
        ctx.fact(Fact::ClientError { message: exception.message().into() });
    }

    /// Whether this attempt to process a record fails.
    pub(super) fn fails_on(&self, record: &PolledRecord) -> bool {
        let application = &self.config.application;
        let value = record.record.as_ref().and_then(|it| it.value.as_deref());
        application.fail_on.as_ref().is_some_and(|failing| value == Some(failing.as_bytes()))
            && application.fail_times.is_none_or(|times| self.failures.count < times)
    }

    /// Handles a failed attempt.
    pub(super) fn handle_processing_failure(&mut self, record: PolledRecord, ctx: &mut Ctx<'_>) {
        self.failures.count += 1;
        log!(ctx, Error, APPLICATION, "Could not process {} at offset {}", record.partition, record.offset);
        self.last_error = Some(Throwable::new(Throwable::RUNTIME, record.failure_message()));
        ctx.fact(Fact::ClientError { message: record.failure_message() });
        match self.config.application.on_failure {
            OnFailure::Retry => self.application.retry_at(record, ctx.now() + BACKOFF),
            OnFailure::Skip => self.skip_record(record, AcknowledgeType::Accept, ctx),
            OnFailure::Release => self.skip_record(record, AcknowledgeType::Release, ctx),
            OnFailure::Reject => self.skip_record(record, AcknowledgeType::Reject, ctx),
            OnFailure::Forward(_) => self.forward(record, ctx),
            OnFailure::Divert(_) => {
                self.failures.diverted_keys.extend(record.record.as_ref().and_then(|it| it.key.clone()));
                self.forward(record, ctx);
            }
        }
    }

    /// Continues with the next record. A share consumer acknowledges this one first.
    fn skip_record(&mut self, record: PolledRecord, kind: AcknowledgeType, ctx: &mut Ctx<'_>) {
        self.acknowledge(&record, kind);
        self.continue_after_record(record, ctx);
    }

    /// Sends a record's key, value, and headers to the other topic, and starts waiting for the acknowledgment.
    pub(super) fn forward(&mut self, record: PolledRecord, ctx: &mut Ctx<'_>) {
        let contents = record.record.as_deref().expect("its key or value was read").clone();
        let producer = self.failures.producer.as_mut().expect("an application that forwards has a producer");
        match producer.send(ProducerRecord { record: contents, ..ProducerRecord::default() }, ctx) {
            Ok(()) => self.application.wait_for_forward(record),
            Err(error) => self.crash(error.0, ctx),
        }
    }

    /// Whether the forwarded record was acknowledged. If the send failed, the process exits without committing it.
    pub(super) fn is_forwarded(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Some(outcome) = self.failures.producer.as_mut().and_then(|it| it.take_outcomes().pop()) else {
            return false;
        };
        outcome.result.map_err(|(_, message)| self.crash(message, ctx)).is_ok()
    }
}
