//! Defines the error for a rejected consumer group request.

use crate::wire::{ErrorCode, StrBytes};

/// An error code with Kafka's error message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::broker::group) struct GroupRejection {
    pub(in crate::broker::group) error: ErrorCode,
    message: String,
}

impl GroupRejection {
    pub(super) fn new(error: ErrorCode, message: impl Into<String>) -> Self {
        Self { error, message: message.into() }
    }

    pub(super) fn message(&self) -> Option<StrBytes> {
        Some(StrBytes::from_string(self.message.clone()))
    }
}
