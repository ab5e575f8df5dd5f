//! Deletes topics (Kafka's `TopicDeletionManager`).
//!
//! Deletion starts with a marker under `/admin/delete_topics`, and clients lose the topic immediately. Its znodes
//! remain until every replica has confirmed the deletion. If even one broker with a replica is down, the topic stays
//! "marked for deletion" and its name can't be reused.

use super::super::zk_client::delete;
use super::super::znodes::{self, Assignment};
use super::{Io, KafkaController, PendingZkCall, Task};
use crate::base::{SortedSet, TopicPartition};
use crate::machine::{Ctx, Fact};
use crate::wire::controller_requests::{
    DURING_DELETE, StopReplicaRequest, UpdateMetadataPartition, UpdateMetadataTopic,
};
use crate::wire::metadata_records::RemoveTopicRecord;
use crate::wire::str_bytes;
use std::sync::Arc;

/// A topic that is being deleted.
#[derive(Clone, Debug)]
pub(super) struct Deletion {
    assignment: Assignment,
    /// The brokers that still have replicas of the topic.
    pending_brokers: SortedSet<i32>,
}

impl Deletion {
    fn partitions(&self, topic: &Arc<str>) -> impl Iterator<Item = (TopicPartition, &[i32])> {
        (0..)
            .zip(&self.assignment.partitions)
            .map(|(index, it)| (TopicPartition::new(topic.clone(), index), &it.replicas[..]))
    }
}

impl KafkaController {
    /// Starts deleting the topics that are marked for deletion in ZooKeeper, if `delete.topic.enable` allows it.
    pub(super) fn process_topic_deletions(&mut self, marked: &[String], ctx: &mut Ctx<'_>) {
        let mut ignored_markers = Vec::new();
        for topic in marked.iter().map(|name| Arc::<str>::from(name.as_str())) {
            if self.topics_being_deleted.contains_key(&topic) {
                continue;
            }
            let Some(assignment) = self.image.settings.delete_topic_enable.then(|| self.take_topic(&topic)).flatten()
            else {
                ignored_markers.push(znodes::child_path(znodes::DELETIONS, topic));
                continue;
            };
            let pending_brokers = assignment.partitions.iter().flat_map(|it| it.replicas.iter().copied()).collect();
            self.topics_being_deleted.insert(topic.clone(), Deletion { assignment, pending_brokers });
            if self.is_ready {
                self.send_deletion(&topic, &self.live_brokers(), ctx);
                ctx.fact(Fact::TopicDeleted { topic });
            }
        }
        self.run_next([Task::DeleteZnodes(ignored_markers)]);
    }

    /// Removes a topic from the controller's state and returns its assignment.
    fn take_topic(&mut self, topic: &str) -> Option<Assignment> {
        let assignment = self.image.topics().by_name(topic).map(|info| Assignment {
            topic_id: info.id,
            partitions: info.partitions.values().map(|partition| (**partition).clone()).collect(),
        });
        if let Some(Assignment { topic_id, .. }) = assignment {
            self.image.replay(&RemoveTopicRecord { topic_id }.into(), 0);
        }
        self.offline_replicas.retain(|(tp, _)| *tp.topic != *topic);
        self.topics_with_new_partitions.remove(topic).or(assignment)
    }

    /// Tells `brokers` that a topic is deleted, and tells those with replicas to delete them.
    pub(super) fn send_deletion(&mut self, topic: &Arc<str>, brokers: &[i32], ctx: &mut Ctx<'_>) {
        let deletion = self.topics_being_deleted[topic].clone();
        let state = |(index, partition)| UpdateMetadataPartition {
            leader: DURING_DELETE,
            leader_epoch: 0,
            zk_version: 0,
            ..self.update_metadata_partition(index, partition)
        };
        let partition_states = (0..).zip(&deletion.assignment.partitions).map(state).collect();
        let deleted_topic = UpdateMetadataTopic {
            topic_name: str_bytes(topic),
            topic_id: deletion.assignment.topic_id,
            partition_states,
        };
        self.send_update_metadata_topics(brokers, vec![deleted_topic], ctx);
        for broker in brokers.iter().filter(|broker| deletion.pending_brokers.contains(broker)) {
            let hosted = deletion.partitions(topic).filter(|(_, replicas)| replicas.contains(broker));
            let hosted: Vec<_> = hosted.map(|(tp, _)| (tp, DURING_DELETE)).collect();
            self.send_stop_replica(*broker, &hosted, false, ctx);
            self.send_stop_replica(*broker, &hosted, true, ctx);
        }
    }

    pub(super) fn handle_replicas_stopped(&mut self, broker: i32, request: &StopReplicaRequest) {
        for topic in &request.topic_states {
            let is_deleted =
                topic.partition_states.iter().all(|it| it.delete_partition && it.leader_epoch == DURING_DELETE);
            let Some(deletion) = self.topics_being_deleted.get_mut(&*topic.topic_name).filter(|_| is_deleted) else {
                continue;
            };
            if deletion.pending_brokers.remove(&broker) && deletion.pending_brokers.is_empty() {
                self.tasks.push_back(Task::RemoveTopic((*topic.topic_name).into()));
            }
        }
    }

    /// Deletes a topic's znodes, leaves first. The marker is deleted last so that a new controller can finish the job.
    pub(super) fn remove_topic(&mut self, topic: Arc<str>, io: &mut Io<'_, '_>) {
        let partitions = self.topics_being_deleted[&topic].partitions(&topic);
        let mut paths: Vec<String> =
            partitions.flat_map(|(tp, _)| [znodes::state_path(&tp), znodes::partition_path(&tp)]).collect();
        paths.push(znodes::partitions_path(&topic));
        paths.extend(
            [znodes::TOPICS, znodes::TOPIC_CONFIGS, znodes::DELETIONS].map(|parent| znodes::child_path(parent, &topic)),
        );
        self.send_fenced_writes(PendingZkCall::TopicRemoval(topic), paths.into_iter().map(delete).collect(), io);
    }
}
