//! The result of a controller operation: a response and the records to append (Kafka's `ControllerResult`).

use crate::wire::{ErrorCode, MetadataRecord, StrBytes, VersionedRecord};

/// A response, and the records that must be committed to the metadata log before it's sent.
#[derive(Clone, Debug, PartialEq)]
pub struct Outcome<T> {
    /// The records to append, in order.
    pub records: Vec<VersionedRecord>,
    pub response: T,
}

impl<T> Outcome<T> {
    /// Creates an outcome with no records.
    pub fn unchanged(response: T) -> Self {
        Self { records: Vec::new(), response }
    }

    /// Transforms the response and keeps the records.
    pub fn map<U>(self, response: impl FnOnce(T) -> U) -> Outcome<U> {
        Outcome { records: self.records, response: response(self.response) }
    }
}

/// A Kafka error code, with an optional message that's more specific than the code's default.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiError {
    pub error: ErrorCode,
    pub message: Option<String>,
}

impl ApiError {
    pub fn new(error: ErrorCode, message: impl Into<String>) -> Self {
        Self { error, message: Some(message.into()) }
    }

    pub(super) fn wire_message(&self) -> Option<StrBytes> {
        self.message.clone().map(StrBytes::from_string)
    }
}

impl From<ErrorCode> for ApiError {
    fn from(error: ErrorCode) -> Self {
        Self { error, message: None }
    }
}

/// Wraps a record with version 0.
pub(super) fn v0(record: impl Into<MetadataRecord>) -> VersionedRecord {
    VersionedRecord::new(record, 0)
}
