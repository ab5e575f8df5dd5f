//! Enforces `controller_mutation_rate` (KIP-599) with a token bucket. Creating or deleting a partition costs one token.
//!
//! A topic can take more tokens than are left. The balance then goes negative, and the next topic has to wait until it
//! recovers.

use super::ApiError;
use crate::base::{SimDuration, SimTime};
use crate::wire::ErrorCode;

/// A client's remaining quota during one request. The default value is unlimited.
#[derive(Clone, Copy, Debug, Default)]
pub struct MutationQuota {
    /// Partitions per second.
    rate: Option<f64>,
    tokens: f64,
    refilled_at: SimTime,
    /// Whether the client supports THROTTLING_QUOTA_EXCEEDED. An older client is served anyway and throttled afterward.
    is_strict: bool,
    is_exceeded: bool,
}

impl MutationQuota {
    /// Returns the refilled quota for the next request. The bucket starts full, and its capacity is `rate` times
    /// `burst`.
    pub fn refilled(self, rate: f64, burst: SimDuration, is_strict: bool, now: SimTime) -> Self {
        let tokens_for = |span: SimDuration| rate * span.as_millis() as f64 / 1_000.0;
        let tokens = match self.rate {
            Some(_) => tokens_for(burst).min(self.tokens + tokens_for(now.since(self.refilled_at))),
            None => tokens_for(burst),
        };
        Self { rate: Some(rate), tokens, refilled_at: now, is_strict, is_exceeded: false }
    }

    /// Charges one topic's partitions to the controller mutation quota (`controller_mutation_rate`).
    pub(super) fn charge(&mut self, partitions: usize) -> Result<(), ApiError> {
        if self.is_strict && self.tokens < 0.0 {
            self.is_exceeded = true;
            return Err(ErrorCode::THROTTLING_QUOTA_EXCEEDED.into());
        }
        self.tokens -= partitions as f64;
        self.is_exceeded = !self.is_strict && self.tokens < 0.0;
        Ok(())
    }

    /// Returns the throttle time for this request, if the quota was exceeded.
    pub fn throttle_time(&self) -> Option<SimDuration> {
        let rate = self.rate.filter(|_| self.is_exceeded)?;
        Some(SimDuration::from_millis((-self.tokens / rate * 1_000.0).round() as i32 as u64))
    }
}
