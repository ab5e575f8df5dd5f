//! Byte rates of clients (`ClientQuotaManager`, KIP-13, KIP-219). Each broker measures by itself.
//!
//! A client over its quota is answered at once and told how long to wait: until its average is back at the quota. The broker
//! reads nothing from that connection meanwhile, so a client that does not wait gains nothing. A produce is written all the
//! same. A fetch gets an empty answer, and what it would have got does not count.

use super::Broker;
use super::rate::Flow;
use crate::base::{ConnId, OrdMap, SimDuration, SimTime};
use crate::cluster::Quota;
use crate::machine::Ctx;
use crate::network::Pending;
use crate::wire::ApiKey;
use crate::wire::quota::{CONSUMER_BYTE_RATE, PRODUCER_BYTE_RATE, QuotaEntity};

/// What clients have used of their quotas lately.
#[derive(Clone, Debug, Default)]
pub(super) struct ClientFlows {
    used: OrdMap<(&'static str, QuotaEntity), Used>,
}

#[derive(Clone, Debug, Default)]
struct Used {
    flow: Flow,
    throttled_until: Option<SimTime>,
    /// From then on none of this counts.
    expires: SimTime,
}

impl ClientFlows {
    /// Forgets the clients that have gone quiet, so that ever new client ids do not fill the memory.
    pub(super) fn expire(&mut self, now: SimTime) {
        let expired = self.used.iter().filter(|(_, used)| used.expires < now).map(|(key, _)| key.clone());
        for key in expired.collect::<Vec<_>>() {
            self.used.remove(&key);
        }
    }
}

impl Broker {
    /// The quota for the request that is being served on a connection.
    pub(super) fn quota(&self, key: &'static str, conn: ConnId) -> Option<Quota> {
        let quotas = Some(self.metadata.quotas()).filter(|quotas| !quotas.is_empty())?;
        quotas.of(key, &self.server.caller(conn), &self.server.request(conn)?.client_id)
    }

    /// The most that a consumer's fetch may bring, if it has a quota: more could never pass.
    pub(super) fn most_to_fetch(&self, conn: ConnId) -> Option<usize> {
        let seconds = self.config.quota_windows.shortest().as_millis() as f64 / 1_000.0;
        self.quota(CONSUMER_BYTE_RATE, conn).map(|quota| (quota.limit * seconds) as usize)
    }

    /// Counts a produce that has been served; how long its client has to wait.
    pub(super) fn throttle_produce(&mut self, pending: &Pending, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        if pending.api != ApiKey::Produce {
            return None;
        }
        let quota = self.quota(PRODUCER_BYTE_RATE, pending.conn)?;
        // Without the length prefix.
        let bytes = self.server.request(pending.conn)?.size() - 4;
        self.throttle(&quota, bytes, ctx)
    }

    /// Counts bytes against a quota; how long the client has to wait.
    pub(super) fn throttle(&mut self, quota: &Quota, bytes: usize, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        let (windows, now) = (self.config.quota_windows, ctx.now());
        let key = (quota.key, quota.shared_by.clone());
        let mut used = self.client_flows.used.remove(&key).unwrap_or_default();
        used.flow.record(bytes, windows, now);
        let wait = used.flow.time_to_average(quota.limit, windows, now);
        if let Some(wait) = wait {
            if quota.key == CONSUMER_BYTE_RATE {
                used.flow.take_back(bytes);
            }
            let before = used.throttled_until.replace(now + wait);
            ctx.fact(quota.exceeded(wait, before.is_some_and(|until| now < until + windows.all())));
        }
        used.expires = now + wait.unwrap_or_default() + windows.all();
        self.client_flows.used.insert(key, used);
        wait
    }
}
