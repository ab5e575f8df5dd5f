//! `controller_mutation_rate` (KIP-599): a token bucket from which every created or deleted partition takes one.
//!
//! A topic may take more than is left. The bucket is then in debt, and the next topic has to wait until that is paid.

use super::ApiError;
use crate::base::{SimDuration, SimTime};
use crate::wire::ErrorCode;

/// What is left of a client's quota during one request. The default is no quota.
#[derive(Clone, Copy, Debug, Default)]
pub struct MutationQuota {
    /// Partitions a second.
    rate: Option<f64>,
    tokens: f64,
    filled_at: SimTime,
    /// The client knows THROTTLING_QUOTA_EXCEEDED. An older one is served all the same, and waits afterwards.
    refuses: bool,
    is_exceeded: bool,
}

impl MutationQuota {
    /// The quota for the next request. The bucket holds what `rate` allows in `burst`, and begins full.
    pub fn refilled(self, rate: f64, burst: SimDuration, refuses: bool, now: SimTime) -> Self {
        let allowed = |span: SimDuration| rate * span.as_millis() as f64 / 1_000.0;
        let tokens = match self.rate {
            Some(_) => allowed(burst).min(self.tokens + allowed(now.since(self.filled_at))),
            None => allowed(burst),
        };
        Self { rate: Some(rate), tokens, filled_at: now, refuses, is_exceeded: false }
    }

    /// Counts the partitions of one topic.
    pub(super) fn take(&mut self, partitions: usize) -> Result<(), ApiError> {
        if self.refuses && self.tokens < 0.0 {
            self.is_exceeded = true;
            return Err(ErrorCode::THROTTLING_QUOTA_EXCEEDED.into());
        }
        self.tokens -= partitions as f64;
        self.is_exceeded = !self.refuses && self.tokens < 0.0;
        Ok(())
    }

    /// How long the client has to wait after this request.
    pub fn wait(&self) -> Option<SimDuration> {
        let rate = self.rate.filter(|_| self.is_exceeded)?;
        Some(SimDuration::from_millis((-self.tokens / rate * 1_000.0).round() as i32 as u64))
    }
}
