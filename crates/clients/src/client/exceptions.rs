//! The Java exceptions that clients throw, other than those for error codes.

use crate::base::TopicPartition;
use crate::client::admin::Throwable;
use crate::wire::ErrorCode;

pub(super) const KAFKA: &str = "org.apache.kafka.common.KafkaException";
/// Thrown when a connection closes before the response arrives.
pub(super) const DISCONNECT: &str = "org.apache.kafka.common.errors.DisconnectException";
pub(super) const SCHEMA: &str = "org.apache.kafka.common.protocol.types.SchemaException";
pub(super) const SERIALIZATION: &str = "org.apache.kafka.common.errors.SerializationException";
pub(super) const DESERIALIZATION: &str = "org.apache.kafka.common.errors.RecordDeserializationException";
pub(super) const COMMIT_FAILED: &str = "org.apache.kafka.clients.consumer.CommitFailedException";
pub(super) const RETRIABLE_COMMIT: &str = "org.apache.kafka.clients.consumer.RetriableCommitFailedException";
pub(super) const NO_OFFSET: &str = "org.apache.kafka.clients.consumer.NoOffsetForPartitionException";
pub(super) const OUT_OF_RANGE: &str = "org.apache.kafka.clients.consumer.OffsetOutOfRangeException";
pub(super) const LOG_TRUNCATION: &str = "org.apache.kafka.clients.consumer.LogTruncationException";
pub(super) const BUFFER_EXHAUSTED: &str = "org.apache.kafka.clients.producer.BufferExhaustedException";
pub(super) const ILLEGAL_ARGUMENT: &str = "java.lang.IllegalArgumentException";
pub(super) const ILLEGAL_STATE: &str = "java.lang.IllegalStateException";
pub(super) const NULL_POINTER: &str = "java.lang.NullPointerException";
pub(super) const RUNTIME: &str = "java.lang.RuntimeException";

/// Returns the exception for a failed producer call, where `UNKNOWN_SERVER_ERROR` means that it has no error code.
pub(super) fn producer_exception(error: ErrorCode, message: &str) -> Throwable {
    match error {
        ErrorCode::UNKNOWN_SERVER_ERROR => Throwable::new(KAFKA, message),
        _ => Throwable::of(error, Some(message)),
    }
}

pub(super) fn topic_authorization_exception(topics: &str) -> Throwable {
    Throwable::of(ErrorCode::TOPIC_AUTHORIZATION_FAILED, Some(&topic_authorization_message(topics)))
}

pub(super) fn topic_authorization_message(topics: &str) -> String {
    format!("Not authorized to access topics: [{topics}]")
}

/// Returns the exception for a partition with no committed offset when `auto.offset.reset` is `none`.
pub(super) fn no_offset_exception(tp: &TopicPartition) -> Throwable {
    Throwable::new(NO_OFFSET, format!("Undefined offset with no reset policy for partitions: [{tp}]"))
}
