//! Loads changes from the metadata log in KRaft mode (`MetadataLoader`).
//!
//! The controller doesn't tell a broker to lead or follow. The broker reads that from the metadata log, which it
//! fetches as an observer of the quorum. As a result, brokers learn about the same change at different times.

use super::publish::{MetadataDelta, partitions_of};
use super::{Broker, Serving};
use crate::base::TopicPartition;
use crate::cluster::Controller;
use crate::machine::Mutant;
use crate::quorum::{LogBatch, Replica};
use crate::storage::Log;
use uuid::Uuid;

impl Broker {
    /// Replays newly committed records from the metadata log, and publishes the changes to the broker.
    pub(super) fn apply_committed_metadata(&mut self, replica: &Replica, serving: &mut Serving<'_, '_>) {
        let committed = match serving.ctx.is_mutant(Mutant::MetadataAppliedBeforeCommit) {
            true => Some(replica.log().end_offset()),
            false => replica.high_watermark(),
        };
        let Some(high_watermark) = committed else { return };
        let mut delta = MetadataDelta::default();
        self.load_snapshot(replica, &mut delta);
        let batches: Vec<LogBatch> = replica
            .log()
            .batches_from(self.metadata_offset)
            .take_while(|batch| batch.header.last_offset() < high_watermark)
            .cloned()
            .collect();
        for batch in &batches {
            if !self.is_combined {
                serving.ctx.fact(batch.committed_fact());
            }
            for (offset, record) in batch.metadata_records() {
                self.replay_metadata_record(&record.record, offset, &mut delta);
            }
            self.metadata_offset = batch.header.next_offset();
        }
        self.publish(&delta, serving);
    }

    /// Reloads the metadata from the latest snapshot, if it's ahead of what the broker has applied.
    fn load_snapshot(&mut self, replica: &Replica, delta: &mut MetadataDelta) {
        let log = replica.log();
        let Some(id) = log.latest_snapshot().filter(|id| id.offset > self.metadata_offset) else { return };
        let content = log.snapshot(id).expect("the latest snapshot exists");
        let loaded = Controller::from_snapshot(self.metadata.settings.clone(), content);
        let before = std::mem::replace(&mut self.metadata, loaded);
        self.metadata_offset = id.offset;
        for topic in before.topics().iter().filter(|topic| self.metadata.topics().by_id(topic.id).is_none()) {
            delta.deleted.insert(topic.id, partitions_of(topic));
        }
        for topic in self.metadata.topics().iter() {
            delta.partitions.extend(topic.partitions.keys().map(|index| (topic.id, *index)));
            delta.configs.insert(topic.name.clone());
            delta.topics.insert(topic.name.clone());
        }
        delta.topics.extend(before.topics().iter().map(|topic| topic.name.clone()));
        delta.has_new_topics = true;
        delta.broker_configs = true;
        delta.features = true;
    }

    /// Opens the logs and starts the replicas once the broker first catches up.
    pub(super) fn publish_initial_metadata(&mut self, serving: &mut Serving<'_, '_>) {
        self.recover_logs(serving);
        // Delete the logs of topics that were deleted, and possibly recreated, while the broker was down. Each log's
        // `partition.metadata` file has its topic ID.
        let is_stray = |tp: &TopicPartition, log: &Log| !self.is_replica_of(tp, log.topic_id());
        let strays: Vec<TopicPartition> =
            serving.disk.logs().filter(|(tp, log)| is_stray(tp, log)).map(|(tp, _)| tp.clone()).collect();
        for tp in strays {
            serving.disk.delete(&tp);
        }
        let mut delta = MetadataDelta::default();
        for topic in self.metadata.topics().iter() {
            delta.partitions.extend(topic.partitions.keys().map(|index| (topic.id, *index)));
        }
        self.publish(&delta, serving);
        self.log_dirs.resume_moves(serving.disk, serving.ctx.now());
        self.wake_cleaner_if_needed(serving);
    }

    fn is_replica_of(&self, tp: &TopicPartition, topic_id: Option<Uuid>) -> bool {
        let topic = self.metadata.topics().by_name(&tp.topic).filter(|topic| Some(topic.id) == topic_id);
        let partition = topic.and_then(|topic| topic.partitions.get(&tp.partition));
        partition.is_some_and(|partition| partition.replicas.contains(&self.id))
    }
}
