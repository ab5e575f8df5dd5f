//! Enforces client byte-rate quotas (`ClientQuotaManager`, KIP-13, KIP-219).
//!
//! Each broker measures rates independently. A client over its quota gets an immediate response with a throttle time:
//! how long until its average drops back to the quota. The connection is muted for that long, so ignoring the throttle
//! time gains nothing. A throttled produce is still appended. A throttled fetch gets an empty response, and the bytes
//! it would have returned don't count.

use super::Broker;
use super::rate::Rate;
use crate::base::{ConnId, OrdMap, SimDuration, SimTime};
use crate::cluster::Quota;
use crate::machine::Ctx;
use crate::network::Pending;
use crate::wire::ApiKey;
use crate::wire::quota::{CONSUMER_BYTE_RATE, PRODUCER_BYTE_RATE, QuotaEntity};

/// Recent quota usage by client.
#[derive(Clone, Debug, Default)]
pub(super) struct ClientQuotaUsage {
    by_client: OrdMap<(&'static str, QuotaEntity), QuotaUsage>,
}

#[derive(Clone, Debug, Default)]
struct QuotaUsage {
    flow: Rate,
    throttled_until: Option<SimTime>,
    /// When this usage stops counting.
    expires: SimTime,
}

impl ClientQuotaUsage {
    /// Drops idle clients so that a stream of new client IDs can't exhaust memory.
    pub(super) fn expire(&mut self, now: SimTime) {
        let expired = self.by_client.iter().filter(|(_, usage)| usage.expires < now).map(|(key, _)| key.clone());
        for key in expired.collect::<Vec<_>>() {
            self.by_client.remove(&key);
        }
    }
}

impl Broker {
    /// Returns the quota that applies to the connection's current request.
    pub(super) fn quota(&self, key: &'static str, conn: ConnId) -> Option<Quota> {
        let quotas = Some(self.metadata.quotas()).filter(|quotas| !quotas.is_empty())?;
        quotas.of(key, &self.server.caller(conn), &self.server.request(conn)?.client_id)
    }

    /// Returns the largest fetch that the consumer's quota could ever allow, if it has a quota.
    pub(super) fn max_fetch_bytes_in_quota(&self, conn: ConnId) -> Option<usize> {
        let seconds = self.config.quota_windows.min_period().as_millis() as f64 / 1_000.0;
        self.quota(CONSUMER_BYTE_RATE, conn).map(|quota| (quota.limit * seconds) as usize)
    }

    /// Throttles a producer that exceeds its `producer_byte_rate` quota. Returns the throttle time, if any.
    pub(super) fn throttle_produce(&mut self, pending: &Pending, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        if pending.api != ApiKey::Produce {
            return None;
        }
        let quota = self.quota(PRODUCER_BYTE_RATE, pending.conn)?;
        // Exclude the length prefix.
        let bytes = self.server.request(pending.conn)?.size() - 4;
        self.throttle(&quota, bytes, ctx)
    }

    /// Records `bytes` against a client quota, and returns the throttle time if the quota is exceeded.
    pub(super) fn throttle(&mut self, quota: &Quota, bytes: usize, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        let (windows, now) = (self.config.quota_windows, ctx.now());
        let key = (quota.key, quota.shared_by.clone());
        let mut usage = self.client_rates.by_client.remove(&key).unwrap_or_default();
        usage.flow.record(bytes, windows, now);
        let wait = usage.flow.throttle_time(quota.limit, windows, now);
        if let Some(wait) = wait {
            if quota.key == CONSUMER_BYTE_RATE {
                usage.flow.unrecord(bytes);
            }
            let previous_until = usage.throttled_until.replace(now + wait);
            ctx.fact(quota.exceeded(wait, previous_until.is_some_and(|until| now < until + windows.all())));
        }
        usage.expires = now + wait.unwrap_or_default() + windows.all();
        self.client_rates.by_client.insert(key, usage);
        wait
    }
}
