//! Connects the group coordinator to its broker.

use super::OFFSETS_TOPIC;
use super::shard::forward_to_inherent_methods;
use super::{AppendSettings, Coordinators, RequestToken, Shard, TurnOf, WriteId};
use crate::base::{SimTime, SortedSet, TopicPartition};
use crate::broker::config::BrokerConfig;
use crate::broker::group::consumer::ClusterImage;
use crate::broker::group::{GroupEvent, GroupResponse, GroupShard, Turn};
use crate::broker::group_requests::PartialGroupResponse;
use crate::broker::{Broker, Serving};
use crate::machine::Fact;
use crate::wire::{ErrorCode, GroupRecord, RecordError};
use bytes::Bytes;
use std::sync::Arc;

impl Shard for GroupShard {
    const TOPIC: &'static str = "__consumer_offsets";
    const RELOADS_ON_REELECTION: bool = false;
    type Record = GroupRecord;
    type Response = GroupResponse;
    type Event = GroupEvent;
    type PartialResponse = PartialGroupResponse;

    fn for_leader_epoch(broker: &Broker, _leader_epoch: i32) -> Self {
        let mut shard = Self::new(broker.config.group.clone()).with_static_configs(broker.static_configs.clone());
        let image = ClusterImage::new(&broker.metadata, broker.metadata_offset());
        shard.cluster_changed(image, [].into_iter(), true);
        shard
    }

    fn replay_record(&mut self, producer_id: Option<i64>, record: &GroupRecord) {
        match producer_id {
            None => self.replay(record),
            Some(producer_id) => self.replay_in_transaction(record, producer_id),
        }
    }

    fn replay_transaction_marker(&mut self, producer_id: i64, is_commit: bool) {
        self.replay_end_of_transaction(producer_id, is_commit);
    }

    fn mark_replayed_committed(&mut self) {
        self.replayed_to_high_watermark();
    }

    forward_to_inherent_methods!();

    /// Appends as if with `acks=1`. Below `min.insync.replicas` the high watermark stops advancing, so writes time out
    /// instead of being rejected.
    fn append_settings(config: &BrokerConfig) -> AppendSettings {
        let compression = config.offsets_topic.compression;
        AppendSettings { linger: config.group_append_linger, compression, needs_min_isr: false }
    }

    fn loaded_fact(&self, partition: TopicPartition) -> Fact {
        let consumer_groups = self.consumer_groups().map(|group| group.group_id().clone());
        let groups: Vec<_> = self.groups().map(|group| group.group_id().clone()).chain(consumer_groups).collect();
        let offsets = groups.iter().map(|group| self.offsets(group).count() as u32).sum();
        Fact::CoordinatorLoaded { partition, groups: (groups.len() + self.share_groups().len()) as u32, offsets }
    }

    fn coordinators(broker: &Broker) -> &Coordinators<Self> {
        &broker.coordinators
    }

    fn coordinators_mut(broker: &mut Broker) -> &mut Coordinators<Self> {
        &mut broker.coordinators
    }

    fn handle_response(
        broker: &mut Broker,
        request: RequestToken,
        response: GroupResponse,
        serving: &mut Serving<'_, '_>,
    ) {
        broker.handle_group_response(request, response, serving);
    }

    fn handle_event(broker: &mut Broker, _partition: i32, event: GroupEvent, serving: &mut Serving<'_, '_>) {
        match event {
            GroupEvent::Share(change) => broker.shares.on_change_logged(*change),
            event => serving.ctx.fact(event.into_fact()),
        }
    }
}

impl Broker {
    /// Runs `action` on a partition's group coordinator, if it's active, and then executes the resulting effects.
    pub(in crate::broker) fn with_shard(
        &mut self,
        partition: i32,
        serving: &mut Serving<'_, '_>,
        action: impl FnOnce(&mut GroupShard, &mut Turn<'_>),
    ) {
        self.with_coordinator(partition, serving, action);
    }

    /// Writes a producer's transaction marker to a partition of `__consumer_offsets`, which commits or discards the
    /// transaction's offsets. Returns the high watermark at which the marker is committed.
    ///
    /// # Errors
    /// NOT_LEADER_OR_FOLLOWER if the coordinator isn't active, including while it's loading, or any error from the
    /// append.
    pub(in crate::broker) fn complete_group_transaction(
        &mut self,
        partition: i32,
        marker: &Bytes,
        (producer_id, is_commit): (i64, bool),
        serving: &mut Serving<'_, '_>,
    ) -> Result<i64, ErrorCode> {
        self.coordinators.shard(partition).map_err(|_| ErrorCode::NOT_LEADER_OR_FOLLOWER)?;
        // The coordinator's earlier writes must precede the marker, even if they're still queued.
        self.append_queued::<GroupShard>(partition, serving);
        self.flush_batch::<GroupShard>(partition, serving);
        let end =
            self.append_from_coordinator(&TopicPartition::new(OFFSETS_TOPIC, partition), marker, false, serving)?;
        let mut ended = None;
        self.run_on_shard(partition, serving, |shard: &mut GroupShard, turn| {
            ended = Some(shard.transaction_ended(turn, producer_id, is_commit));
        });
        self.coordinators.record_append(partition, ended.expect("the coordinator is active"), end);
        Ok(end)
    }

    /// Notifies the group coordinators that topics or group configs have changed.
    pub(in crate::broker) fn notify_group_coordinators(
        &mut self,
        topics: &SortedSet<Arc<str>>,
        has_new_topics: bool,
        serving: &mut Serving<'_, '_>,
    ) {
        let partitions = self.coordinators.partitions();
        if partitions.is_empty() {
            return;
        }
        let image = ClusterImage::new(&self.metadata, self.metadata_offset());
        for partition in partitions {
            let (image, topics) = (image.clone(), topics.iter().map(|topic| &**topic));
            self.with_shard(partition, serving, |shard, _| shard.cluster_changed(image, topics, has_new_topics));
        }
    }

    /// Deletes every group's offsets for the partitions of deleted topics.
    pub(in crate::broker) fn delete_group_offsets(
        &mut self,
        deleted: &[TopicPartition],
        serving: &mut Serving<'_, '_>,
    ) {
        for partition in self.coordinators.partitions() {
            self.with_shard(partition, serving, |shard, turn| shard.partitions_deleted(turn, deleted));
        }
    }
}
