//! Keeps released methods working under their old names. Live code doesn't call them.
//!
//! An inherent method must be in the crate that defines its type, so these can't move to the root package.
//! "The API boundary" in docs/internals/extending.md has the rules for released code.

use crate::broker::transaction::TransactionState;
use crate::broker::{Broker, ConfigLayers, Delegated, Serving};
use crate::cluster::{ConfigMap, MutationQuota, ResourceType};
use crate::quorum::{Replica, ReplicaKey};
use crate::storage::{Disk, Entry, Index, IoWork, Log, SegmentExpiry};
use terrarium_base::{Rng, SimDuration, SimTime, TopicPartition};
use terrarium_protocol::wire::ResponseKind;

impl<'a> ConfigLayers<'a> {
    #[deprecated(note = "renamed to `boolean`")]
    pub fn truth(&self, name: &str) -> bool {
        self.boolean(name)
    }
}

impl Broker {
    #[deprecated(note = "renamed to `next_retention_check`")]
    pub fn looks_for_old_segments(&self, at: SimTime) -> SimTime {
        self.next_retention_check(at)
    }

    #[deprecated(note = "renamed to `complete_delegated`")]
    pub fn answer_delegated(&mut self, delegated: Delegated, response: ResponseKind, serving: &mut Serving<'_, '_>) {
        self.complete_delegated(delegated, response, serving)
    }

    #[deprecated(note = "renamed to `apply_zookeeper_configs`")]
    pub fn take_in_configs(
        &mut self,
        kind: ResourceType,
        name: &str,
        configs: &ConfigMap,
        serving: &mut Serving<'_, '_>,
    ) {
        self.apply_zookeeper_configs(kind, name, configs, serving)
    }

    #[deprecated(note = "renamed to `resume`")]
    pub fn go_on(&mut self, serving: &mut Serving<'_, '_>) {
        self.resume(serving)
    }
}

impl TransactionState {
    #[deprecated(note = "renamed to `is_idle`")]
    pub fn is_at_rest(self) -> bool {
        self.is_idle()
    }
}

impl MutationQuota {
    #[deprecated(note = "renamed to `throttle_time`")]
    pub fn wait(&self) -> Option<SimDuration> {
        self.throttle_time()
    }
}

impl ReplicaKey {
    #[deprecated(note = "renamed to `matches`")]
    pub fn fits(&self, other: &Self) -> bool {
        self.matches(other)
    }
}

impl Replica {
    #[deprecated(note = "renamed to `leader_timeout_deadline`")]
    pub fn patience(&self) -> Option<SimTime> {
        self.leader_timeout_deadline()
    }
}

impl Disk {
    #[deprecated(note = "renamed to `assign_dir`")]
    pub fn put_into(&mut self, partition: &TopicPartition, dir: usize) {
        self.assign_dir(partition, dir)
    }

    #[deprecated(note = "renamed to `advance_move`")]
    pub fn copy_on(&mut self, partition: &TopicPartition, max_bytes: usize) -> Option<usize> {
        self.advance_move(partition, max_bytes)
    }

    #[deprecated(note = "renamed to `record_work`")]
    pub fn did(&mut self, work: &IoWork) {
        self.record_work(work)
    }

    #[deprecated(note = "renamed to `lose_power_randomly`")]
    pub fn lose_power_by_chance(&mut self, rng: &mut Rng) {
        self.lose_power_randomly(rng)
    }
}

impl<E: Entry> Index<E> {
    #[deprecated(note = "renamed to `max_entries`")]
    pub fn room(segment_index_bytes: usize) -> usize {
        Self::max_entries(segment_index_bytes)
    }
}

impl Log {
    #[deprecated(note = "renamed to `segment_expiries`")]
    pub fn departures(&self, now: SimTime, now_ms: i64) -> Vec<SegmentExpiry> {
        self.segment_expiries(now, now_ms)
    }
}
