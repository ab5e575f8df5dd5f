//! Serves share groups (KIP-932), as Kafka 4.4 does.
//!
//! A share group's members take individual records, so several of them can read one partition. Three roles cooperate,
//! and they can be on three different brokers:
//!
//! | Role | Keeps | Stored in | Files |
//! |---|---|---|---|
//! | Group coordinator | members and assignments | `__consumer_offsets` | `group/share`, `admin` |
//! | Partition leader | sessions, locks, and delivery counts | memory | `fetch`, `acquire`, `records`, `leader` |
//! | Share coordinator | each partition's start offset and record states | `__share_group_state` | `coordinator` |
//!
//! A leader saves each acknowledgment with the share coordinator (`calls`) before it responds. It doesn't save locks,
//! so after a failover, the records that were acquired are delivered again with the same delivery count.
//!
//! Sending a response can serve the connection's next request. So the handlers here only change state and queue
//! responses, and [`Broker::run_shares`] does the rest after each input.

mod acquire;
mod admin;
mod calls;
mod coordinator;
mod dead_letters;
mod fetch;
mod leader;
mod records;

use super::group::share::StateChange;
use super::{Broker, Served, Serving};
use crate::base::reports::{ShareGroupInfo, SharePartitionInfo};
use crate::base::{ConnId, SimDuration, SimTime, TopicPartition, earlier};
use crate::cluster::config_defs::{broker_config, find, group_configs};
use crate::cluster::{ConfigControl, ConfigMap, ResourceType};
use crate::network::Pending;
use crate::wire::share::{SHARE_FEATURE, SHARE_STATE_TOPIC};
use crate::wire::{ErrorCode, Request, RequestKind, ResponseKind, StrBytes};
use records::{ShareGroupConfig, SharePartition};
use std::sync::Arc;

/// A broker's state for share groups, in all three roles.
#[derive(Clone, Debug)]
pub(super) struct Shares {
    /// Stays `false` in a cluster without share groups, which then skips everything here.
    is_used: bool,
    last_id: u64,
    sessions: Vec<fetch::Session>,
    fetches: Vec<fetch::ParkedFetch>,
    partitions: Vec<SharePartition>,
    shards: Vec<coordinator::Shard>,
    commits: Vec<coordinator::PendingCommit>,
    operations: Vec<admin::Operation>,
    /// The changes that a group coordinator has logged, and that now go to the share coordinators.
    changes: Vec<StateChange>,
    pub(super) calls: calls::CallQueue,
    closed_connections: Vec<ConnId>,
    responses: Vec<(Pending, ResponseKind)>,
}

impl Shares {
    pub(super) fn new(broker: i32, request_timeout: SimDuration) -> Self {
        Self {
            is_used: false,
            last_id: 0,
            sessions: Vec::new(),
            fetches: Vec::new(),
            partitions: Vec::new(),
            shards: Vec::new(),
            commits: Vec::new(),
            operations: Vec::new(),
            changes: Vec::new(),
            calls: calls::CallQueue::new(broker, request_timeout),
            closed_connections: Vec::new(),
            responses: Vec::new(),
        }
    }

    fn next_id(&mut self) -> u64 {
        self.is_used = true;
        self.last_id += 1;
        self.last_id
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.is_used && self.calls.owns(conn)
    }

    pub(super) fn on_disconnected(&mut self, conn: ConnId) {
        if self.is_used {
            self.closed_connections.push(conn);
        }
    }

    pub(super) fn on_change_logged(&mut self, change: StateChange) {
        self.is_used = true;
        self.changes.push(change);
    }

    pub(super) fn on_high_watermark_moved(&mut self, tp: &TopicPartition, high_watermark: i64) {
        for partition in self.partitions.iter_mut().filter(|partition| partition.tp == *tp) {
            partition.high_watermark = high_watermark;
        }
        self.wake_fetches(tp);
    }

    /// Makes the fetches that are waiting for a partition try again.
    fn wake_fetches(&mut self, tp: &TopicPartition) {
        for fetch in &mut self.fetches {
            fetch.wake(tp);
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        if !self.is_used {
            return None;
        }
        let mut deadline = self.calls.next_deadline();
        for fetch in &self.fetches {
            deadline = earlier(deadline, fetch.deadline);
        }
        for partition in &self.partitions {
            deadline = earlier(deadline, partition.next_lock_expiry);
        }
        for shard in &self.shards {
            deadline = earlier(deadline, shard.loads_at);
        }
        self.commits.iter().fold(deadline, |deadline, commit| earlier(deadline, Some(commit.deadline)))
    }
}

/// Looks up the configs that apply to one group.
#[derive(Clone, Copy)]
pub(super) struct Settings<'a> {
    group_overrides: Option<&'a ConfigMap>,
    static_configs: &'a ConfigMap,
}

impl<'a> Settings<'a> {
    pub(super) fn new(configs: &'a ConfigControl, static_configs: &'a ConfigMap, group: &str) -> Self {
        Self { group_overrides: configs.of(ResourceType::Group, group), static_configs }
    }

    /// Returns a group or broker config. A group overrides a broker config by using its name without `group.`.
    fn text(self, name: &str) -> &'a str {
        let group_override = self
            .group_overrides
            .and_then(|group_override| group_override.get(name.strip_prefix("group.").unwrap_or(name)));
        let default = || match broker_config(name) {
            Some(key) => key.default,
            None => find(group_configs(), name, |key| key.name)?.default,
        };
        group_override
            .or_else(|| self.static_configs.get(name))
            .map(|value| value.trim())
            .or_else(default)
            .expect("the config has a default")
    }

    pub(super) fn number(self, name: &str) -> i32 {
        self.text(name).parse().expect("the value was validated")
    }

    fn boolean(self, name: &str) -> bool {
        self.text(name).eq_ignore_ascii_case("true")
    }
}

fn error_message(text: &'static str) -> Option<StrBytes> {
    (!text.is_empty()).then_some(StrBytes::from_static_str(text))
}

impl Broker {
    /// Returns the cluster's `share.version`: 1 for share groups, and 2 for dead-letter queues as well.
    pub(super) fn share_version(&self) -> i16 {
        if self.zookeeper.is_some() { 0 } else { self.metadata.features().level(SHARE_FEATURE) }
    }

    fn share_settings(&self, group: &str) -> Settings<'_> {
        Settings::new(self.metadata.configs(), &self.static_configs, group)
    }

    /// Returns how many times a share group's records can be delivered, according to this broker.
    pub fn share_delivery_limit(&self, group: &str) -> i16 {
        self.share_settings(group).number("group.share.delivery.count.limit") as i16
    }

    fn share_rules(&self, group: &str) -> ShareGroupConfig {
        let settings = self.share_settings(group);
        ShareGroupConfig {
            lock_duration: SimDuration::from_millis(settings.number("group.share.record.lock.duration.ms") as u64),
            delivery_limit: self.share_delivery_limit(group),
            max_in_flight: settings.number("group.share.partition.max.record.locks").into(),
            is_read_committed: settings.text("share.isolation.level") == "read_committed",
            is_renew_enabled: settings.boolean("share.renew.acknowledge.enable"),
            has_dead_letter_queue: self.share_version() >= 2 && !settings.text(dead_letters::TOPIC_CONFIG).is_empty(),
        }
    }

    /// Returns UNSUPPORTED_VERSION if share groups are disabled.
    fn check_share_version(&self) -> Result<(), ErrorCode> {
        if self.share_version() >= 1 { Ok(()) } else { Err(ErrorCode::UNSUPPORTED_VERSION) }
    }

    /// Handles a request to one of the share APIs.
    pub(super) fn serve_share(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        self.shares.is_used = true;
        match &request.body {
            RequestKind::ShareGroupHeartbeat(body) => self.share_heartbeat(pending, request, body, serving),
            RequestKind::ShareGroupDescribe(body) => self.describe_share_groups(pending, body),
            RequestKind::ShareFetch(body) | RequestKind::ShareAcknowledge(body) => {
                self.handle_share_fetch(pending, request, body, serving)
            }
            RequestKind::InitializeShareGroupState(body)
            | RequestKind::ReadShareGroupState(body)
            | RequestKind::WriteShareGroupState(body)
            | RequestKind::DeleteShareGroupState(body)
            | RequestKind::ReadShareGroupStateSummary(body) => self.serve_share_state(pending, body, serving),
            _ => self.start_share_admin(pending, request, serving),
        }
    }

    /// Does all the share group work that is due or has become possible.
    pub(super) fn run_shares(&mut self, serving: &mut Serving<'_, '_>) {
        while self.shares.is_used {
            self.load_share_shards(serving);
            self.close_share_sessions(serving.ctx);
            self.expire_locks(serving.ctx);
            self.run_share_fetches(serving);
            self.unload_unused_share_partitions(serving.ctx);
            // The order matters: a deletion would undo an initialization that overtook it.
            for change in std::mem::take(&mut self.shares.changes) {
                self.send_share_change(change, serving);
            }
            let has_failed = self.send_share_calls(serving);
            self.finish_share_commits(serving);
            let responses = std::mem::take(&mut self.shares.responses);
            if responses.is_empty() && !has_failed && self.shares.changes.is_empty() {
                return;
            }
            for (pending, body) in responses {
                if self.server.owns(pending.conn) {
                    self.complete_request(&pending, body, serving);
                }
            }
        }
    }

    /// Handles becoming a partition's leader.
    pub(super) fn on_share_leadership_gained(
        &mut self,
        tp: &TopicPartition,
        leader_epoch: i32,
        serving: &mut Serving<'_, '_>,
    ) {
        // If an epoch was skipped, another broker may have led the partition in the meantime.
        self.unload_share_partitions(serving.ctx, &|it| it.tp == *tp && it.leader_epoch + 1 < leader_epoch);
        if &*tp.topic == SHARE_STATE_TOPIC {
            self.start_share_shard(tp, serving);
        }
    }

    /// Handles losing a partition's leadership or replica.
    pub(super) fn on_share_leadership_lost(&mut self, tp: &TopicPartition, serving: &mut Serving<'_, '_>) {
        self.unload_share_partitions(serving.ctx, &|it| it.tp == *tp);
        if &*tp.topic == SHARE_STATE_TOPIC {
            self.stop_share_shard(tp, serving.ctx);
        }
    }

    /// Drops every session and lock if share groups have been disabled.
    pub(super) fn on_share_version_changed(&mut self, serving: &mut Serving<'_, '_>) {
        if self.share_version() == 0 {
            self.shares.sessions.clear();
            self.unload_share_partitions(serving.ctx, &|_| true);
        }
    }

    /// Returns the share groups that this broker coordinates.
    pub fn share_groups(&self) -> Vec<ShareGroupInfo> {
        self.group_shards().flat_map(super::group::GroupShard::share_groups).collect()
    }

    /// Returns each share group's progress in the partitions that this broker leads. A leader only knows about a group
    /// while one of its members is connected. See also [`Broker::stored_share_partitions`].
    pub fn share_partitions(&self) -> Vec<SharePartitionInfo> {
        let loaded = self.shares.partitions.iter().filter(|partition| partition.state_epoch.is_some());
        loaded.map(|it| it.info(self.share_delivery_limit(&it.key.group_id))).collect()
    }

    /// Like [`Broker::share_partitions`], but for one group and partition.
    pub fn share_partition(&self, group: &str, tp: &TopicPartition) -> Option<SharePartitionInfo> {
        let mut loaded = self.shares.partitions.iter().filter(|partition| partition.state_epoch.is_some());
        let partition = loaded.find(|partition| partition.tp == *tp && partition.key.group_id.as_str() == group)?;
        Some(partition.info(self.share_delivery_limit(group)))
    }
}
