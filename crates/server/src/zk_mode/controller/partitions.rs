//! Changes partition state (Kafka's `PartitionStateMachine` and `ReplicaStateMachine`).
//!
//! `cluster` decides each partition's new state, but ZooKeeper mode adds two rules:
//!
//! - The partition epoch is the version of the state znode.
//! - Every change that the controller initiates bumps the leader epoch, even if the leader stays the same. A broker
//!   ignores a LeaderAndIsr with a leader epoch that it has already seen.

use super::super::zk_client::{Call, create, set_data};
use super::super::znodes::{self, Assignment};
use super::{Io, KafkaController, PendingZkCall, Task};
use crate::base::reports::ElectionTrigger;
use crate::base::{SortedMap, SortedSet, TopicPartition, by_topic};
use crate::cluster::{LEADER_NONE, PartitionRegistration, TopicInfo};
use crate::machine::{Ctx, Fact};
use crate::wire::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use crate::wire::messages::elect_leaders_request::TopicPartitions;
use crate::wire::messages::{AlterPartitionReassignmentsRequest, ElectLeadersRequest};
use crate::wire::metadata_records::TopicRecord;
use crate::wire::zookeeper::{ANY_VERSION, Op};
use crate::wire::{BrokerId, MetadataRecord, StrBytes, TopicName, VersionedRecord};
use std::sync::Arc;
use uuid::Uuid;

/// A partition's transition to a new state.
#[derive(Clone, Debug)]
pub(super) struct Change {
    pub(super) tp: TopicPartition,
    pub(super) topic_id: Uuid,
    /// `None` for a new partition.
    pub(super) from: Option<Arc<PartitionRegistration>>,
    pub(super) to: PartitionRegistration,
}

/// The partitions to repair after replicas go offline or come back.
#[derive(Clone, Copy, Debug)]
pub(super) enum Repair {
    /// Partitions without a live leader.
    Leaders(ElectionTrigger),
    /// Partitions with an offline follower in the ISR.
    Isrs,
    /// A new controller first removes dead replicas, including leaders, from the ISRs. It elects leaders in a second
    /// step.
    AfterFailover,
}

impl Change {
    /// Creates a change that the controller initiated, which bumps the leader epoch.
    pub(super) fn by_controller(topic: &TopicInfo, index: i32, to: PartitionRegistration) -> Self {
        let mut change = Self::by_leader(topic, index, to);
        change.to.leader_epoch += 1;
        change
    }

    /// Creates a change that the partition leader requested.
    pub(super) fn by_leader(topic: &TopicInfo, index: i32, to: PartitionRegistration) -> Self {
        let from = topic.partitions[&index].clone();
        let to =
            PartitionRegistration { leader_epoch: from.leader_epoch, partition_epoch: from.partition_epoch + 1, ..to };
        Self { tp: TopicPartition::new(topic.name.clone(), index), topic_id: topic.id, from: Some(from), to }
    }

    pub(super) fn removed_replicas(&self) -> impl Iterator<Item = i32> {
        self.from.iter().flat_map(|from| &from.replicas).copied().filter(|id| !self.to.replicas.contains(id))
    }

    fn is_reassigned(&self) -> bool {
        let replica_lists = |partition: &PartitionRegistration| {
            [&partition.replicas, &partition.adding_replicas, &partition.removing_replicas].map(Vec::clone)
        };
        self.from.as_deref().is_some_and(|from| replica_lists(from) != replica_lists(&self.to))
    }
}

impl KafkaController {
    pub(super) fn partition(&self, tp: &TopicPartition) -> &PartitionRegistration {
        &self.image.topics().by_name(&tp.topic).expect("the controller should know the topic").partitions[&tp.partition]
    }

    pub(super) fn partitions_where(&self, wanted: impl Fn(&PartitionRegistration) -> bool) -> Vec<TopicPartition> {
        let mut found = Vec::new();
        for topic in self.image.topics().iter_by_name() {
            let indexes = topic.partitions.iter().filter(|(_, partition)| wanted(partition)).map(|(index, _)| *index);
            found.extend(indexes.map(|index| TopicPartition::new(topic.name.clone(), index)));
        }
        found
    }

    /// Builds a controller change for each partition for which `decide` returns a new state.
    pub(super) fn changes_where(
        &self,
        decide: impl Fn(&TopicInfo, &PartitionRegistration) -> Option<PartitionRegistration>,
    ) -> Vec<Change> {
        let mut changes = Vec::new();
        for topic in self.image.topics().iter_by_name() {
            let change =
                |(index, from): (&i32, &Arc<_>)| Some(Change::by_controller(topic, *index, decide(topic, from)?));
            changes.extend(topic.partitions.iter().filter_map(change));
        }
        changes
    }

    /// Converts the records from a `cluster` operation into one change per partition.
    pub(super) fn changes_from_records(
        &self,
        records: &[VersionedRecord],
        make_change: fn(&TopicInfo, i32, PartitionRegistration) -> Change,
    ) -> Vec<Change> {
        let change = |record: &VersionedRecord| {
            let MetadataRecord::PartitionChange(change_record) = &record.record else { return None };
            let topic = self.image.topics().by_id(change_record.topic_id)?;
            let change = make_change(
                topic,
                change_record.partition_id,
                topic.partitions[&change_record.partition_id].merge(change_record),
            );
            Some((change.tp.clone(), change))
        };
        records.iter().filter_map(change).collect::<SortedMap<_, _>>().into_values().collect()
    }

    /// Stores a partition in the image, creating its topic if needed.
    pub(super) fn put_partition(&mut self, tp: &TopicPartition, topic_id: Uuid, partition: &PartitionRegistration) {
        if self.image.topics().by_id(topic_id).is_none() {
            self.image.replay(&TopicRecord { name: StrBytes::from_string(tp.topic.to_string()), topic_id }.into(), 0);
        }
        let is_offline = |replica| self.offline_replicas.contains(&(tp.clone(), replica));
        self.image.replay(&partition.replacing_record(topic_id, tp.partition, is_offline), 0);
    }

    /// Records whether a broker can serve its replica of a partition.
    pub(super) fn set_offline(&mut self, tp: &TopicPartition, broker: i32, is_offline: bool) {
        let replica = (tp.clone(), broker);
        let has_changed =
            if is_offline { self.offline_replicas.insert(replica) } else { self.offline_replicas.remove(&replica) };
        let topic = self.image.topics().by_name(&tp.topic).filter(|_| has_changed);
        if let Some((topic_id, partition)) =
            topic.and_then(|it| Some((it.id, it.partitions.get(&tp.partition)?.clone())))
        {
            self.put_partition(tp, topic_id, &partition);
        }
    }

    /// Clears a broker's offline replicas. It will report them again when it comes back.
    pub(super) fn clear_offline_replicas(&mut self, broker: i32) {
        for (tp, _) in self.offline_replicas.clone().iter().filter(|(_, replica)| *replica == broker) {
            self.set_offline(tp, broker, false);
        }
    }

    /// Writes changes to ZooKeeper. The brokers are notified once all the writes have completed.
    /// `trigger` is the reason for any elections among them.
    pub(super) fn write_changes(
        &mut self,
        changes: Vec<Change>,
        trigger: Option<ElectionTrigger>,
        io: &mut Io<'_, '_>,
    ) {
        if changes.is_empty() {
            return;
        }
        for Change { tp, from, to, .. } in &changes {
            if let Some(from) = from {
                from.report_election(tp, to, trigger, io.ctx);
            }
        }

        let (new, reassigned): (Vec<&Change>, Vec<&Change>) =
            changes.iter().filter(|it| it.from.is_none() || it.is_reassigned()).partition(|it| it.from.is_none());
        let topics = by_topic(new.iter().map(|change| &change.tp));
        let mut ops: Vec<Op> = topics.keys().map(|topic| create(znodes::partitions_path(topic), None)).collect();
        ops.extend(new.iter().map(|change| create(znodes::partition_path(&change.tp), None)));
        // A state znode must never list a replica that isn't in the assignment, because the controller can die between
        // writes.
        let adding: Vec<&Change> =
            reassigned.iter().copied().filter(|it| it.removed_replicas().next().is_none()).collect();
        ops.extend(self.assignment_writes(&adding));
        ops.extend(changes.iter().map(|Change { tp, from, to, .. }| {
            let (path, state) = (znodes::state_path(tp), znodes::encode_state(to, self.epoch.number));
            match from {
                Some(from) => set_data(path, state, from.partition_epoch),
                None => create(path, Some(state)),
            }
        }));
        if adding.len() < reassigned.len() {
            ops.extend(self.assignment_writes(&reassigned));
        }
        self.send_fenced_writes(PendingZkCall::Changes(changes), ops, io);
    }

    fn assignment_writes(&self, changes: &[&Change]) -> Vec<Op> {
        let topics: SortedSet<Uuid> = changes.iter().map(|change| change.topic_id).collect();
        let write = |topic: &TopicInfo| {
            let mut partitions: SortedMap<i32, &PartitionRegistration> =
                topic.partitions.iter().map(|(index, it)| (*index, &**it)).collect();
            partitions.extend(changes.iter().filter(|it| it.topic_id == topic.id).map(|it| (it.tp.partition, &it.to)));
            let assignment = Assignment { topic_id: topic.id, partitions: partitions.into_values().cloned().collect() };
            set_data(znodes::child_path(znodes::TOPICS, &topic.name), assignment.encode(), ANY_VERSION)
        };
        topics.iter().filter_map(|id| self.image.topics().by_id(*id)).map(write).collect()
    }

    pub(super) fn handle_changes_written(&mut self, changes: &[Change], ctx: &mut Ctx<'_>) {
        for change @ Change { tp, topic_id, to, .. } in changes {
            if self.image.topics().by_id(*topic_id).is_none() {
                ctx.fact(Fact::TopicCreated { topic: tp.topic.clone(), id: *topic_id });
            }
            for broker in change.removed_replicas() {
                self.offline_replicas.remove(&(tp.clone(), broker));
            }
            self.put_partition(tp, *topic_id, to);
            ctx.fact(to.changed_fact(tp.clone()));
        }
        self.send_changes(changes, ctx);
    }

    /// Initializes new partitions. The first live replica is the leader, and all live replicas are in the ISR.
    pub(super) fn create_partitions(&mut self, io: &mut Io<'_, '_>) {
        let mut changes = Vec::new();
        for (name, assignment) in std::mem::take(&mut self.topics_with_new_partitions) {
            let (topic_id, existing) = (assignment.topic_id, self.image.topics().by_id(assignment.topic_id));
            let initial_change = |(index, assigned): (i32, &PartitionRegistration)| {
                let live: Vec<i32> =
                    assigned.replicas.iter().copied().filter(|id| self.image.brokers().is_active(*id)).collect();
                let leader = live.first().copied().unwrap_or(LEADER_NONE);
                let isr = if live.is_empty() { assigned.replicas.clone() } else { live };
                let to = PartitionRegistration { leader, isr, ..assigned.clone() };
                Change { tp: TopicPartition::new(name.clone(), index), topic_id, from: None, to }
            };
            let new = (0..)
                .zip(&assignment.partitions)
                .filter(|(index, _)| existing.is_none_or(|it| !it.partitions.contains_key(index)));
            let new: Vec<Change> = new.map(initial_change).collect();
            if existing.is_none() && new.iter().all(|change| !change.to.has_leader()) {
                // Wait until one of the topic's brokers is up.
                self.topics_with_new_partitions.insert(name, assignment);
            } else {
                changes.extend(new);
            }
        }
        self.write_changes(changes, None, io);
    }

    /// Elects new leaders or shrinks the ISRs after a broker failure or restart, in ZooKeeper mode.
    pub(super) fn repair_leaders_and_isrs(&mut self, repair: Repair, io: &mut Io<'_, '_>) {
        let changes = self.changes_where(|topic, from| {
            let offline = self.image.brokers().offline_replicas(from);
            let has_live_leader = from.has_leader() && !offline.contains(&from.leader);
            let live_isr: Vec<i32> = from.isr.iter().copied().filter(|id| !offline.contains(id)).collect();
            let to = match repair {
                Repair::Leaders(_) if !has_live_leader => {
                    self.image.without_replicas(topic, from, |id| offline.contains(&id))
                }
                Repair::Isrs | Repair::AfterFailover if has_live_leader => {
                    PartitionRegistration { isr: live_isr, ..from.clone() }
                }
                Repair::AfterFailover => {
                    let isr = if live_isr.is_empty() { from.isr.clone() } else { live_isr };
                    PartitionRegistration { leader: LEADER_NONE, isr, ..from.clone() }
                }
                Repair::Leaders(_) | Repair::Isrs => return None,
            };
            Some(to).filter(|to| (to.leader, &to.isr) != (from.leader, &from.isr))
        });

        let trigger = if let Repair::Leaders(trigger) = repair { Some(trigger) } else { None };
        self.write_changes(changes, trigger, io);
    }

    /// Runs a preferred leader election for each broker that has lost more than
    /// `leader.imbalance.per.broker.percentage` of its preferred partitions.
    pub(super) fn rebalance_leaders(&mut self, io: &mut Io<'_, '_>) {
        let percentage: usize = self.config_layers().number("leader.imbalance.per.broker.percentage");
        let is_imbalanced = |broker: &i32| {
            let preferred = self.partitions_where(|it| it.replicas[0] == *broker);
            preferred.iter().filter(|tp| !self.partition(tp).has_preferred_leader()).count() * 100
                > preferred.len() * percentage.min(100)
        };
        let imbalanced: Vec<i32> = self.live_brokers().into_iter().filter(is_imbalanced).collect();
        let mut changes =
            self.changes_from_records(&self.image.maybe_balance_partition_leaders().records, Change::by_controller);
        changes.retain(|Change { to, .. }| {
            to.has_preferred_leader() && imbalanced.contains(&to.leader) && !to.is_reassigning()
        });
        self.next_rebalance_at =
            Some(io.ctx.after(self.config_layers().seconds("leader.imbalance.check.interval.seconds")));
        self.write_changes(changes, Some(ElectionTrigger::ImbalanceCheck), io);
    }

    pub(super) fn resume_reassignments(&mut self, io: &mut Io<'_, '_>) {
        self.run_next([Task::MoveReassignedLeaders]);
        self.write_changes(self.changes_where(|_, from| from.is_reassigning().then(|| from.clone())), None, io);
    }

    /// Moves leadership to a replica that is staying. This is the first of two steps that complete a reassignment.
    pub(super) fn move_reassigned_leaders(&mut self, io: &mut Io<'_, '_>) {
        self.run_next([Task::CompleteReassignments]);
        let changes = self.changes_where(|topic, from| {
            Some(PartitionRegistration { leader: self.image.after_reassignment(topic, from)?.leader, ..from.clone() })
        });
        self.write_changes(changes, Some(ElectionTrigger::Reassignment), io);
    }

    /// Removes the old replicas. This is the second step.
    pub(super) fn complete_reassignments(&mut self, io: &mut Io<'_, '_>) {
        let changes = self.changes_where(|topic, from| self.image.after_reassignment(topic, from));
        let mut in_progress = self.partitions_where(PartitionRegistration::is_reassigning);
        in_progress.retain(|tp| changes.iter().all(|change| change.tp != *tp));
        if self.reassigned_by_znode.take_if(|listed| !listed.iter().any(|tp| in_progress.contains(tp))).is_some() {
            self.run_next([Task::DeleteZnodes(vec![znodes::REASSIGNMENTS.into()])]);
        }
        self.write_changes(changes, Some(ElectionTrigger::Reassignment), io);
    }

    /// Handles the znode written by the legacy `kafka-reassign-partitions.sh --zookeeper`. The znode is deleted when
    /// the reassignment completes.
    pub(super) fn process_reassignment_znode(&mut self, znode: &Call, io: &mut Io<'_, '_>) {
        let Some((data, _)) = znode.znode() else { return self.reassigned_by_znode = None };
        let listed = znodes::decode_partitions(data);
        let topic = |(tp, replicas): &(TopicPartition, Option<Vec<i32>>)| {
            let replicas = replicas.as_ref()?.iter().copied().map(BrokerId).collect();
            let partition =
                ReassignablePartition::default().with_partition_index(tp.partition).with_replicas(Some(replicas));
            Some(ReassignableTopic::default().with_name(topic_name(&tp.topic)).with_partitions(vec![partition]))
        };
        let request =
            AlterPartitionReassignmentsRequest::default().with_topics(listed.iter().filter_map(topic).collect());
        let records = self.image.alter_partition_reassignments(&request).records;
        self.reassigned_by_znode = Some(listed.into_iter().map(|(tp, _)| tp).collect());
        self.run_next([Task::MoveReassignedLeaders]);
        self.write_changes(
            self.changes_from_records(&records, Change::by_controller),
            Some(ElectionTrigger::Reassignment),
            io,
        );
    }

    /// Handles the znode written by the legacy `kafka-preferred-replica-election.sh --zookeeper`.
    pub(super) fn process_preferred_election_znode(&mut self, znode: &Call, io: &mut Io<'_, '_>) {
        let Some((data, _)) = znode.znode() else { return };
        let topic = |(tp, _): (TopicPartition, _)| {
            TopicPartitions::default().with_topic(topic_name(&tp.topic)).with_partitions(vec![tp.partition])
        };
        let topics = znodes::decode_partitions(data).into_iter().map(topic).collect();
        let outcome = self.image.elect_leaders(&ElectLeadersRequest::default().with_topic_partitions(Some(topics)));
        let records = outcome.map(|outcome| outcome.records).unwrap_or_default();
        self.run_next([Task::DeleteZnodes(vec![znodes::PREFERRED_ELECTION.into()])]);
        self.write_changes(
            self.changes_from_records(&records, Change::by_controller),
            Some(ElectionTrigger::PreferredRequest),
            io,
        );
    }
}

fn topic_name(name: &str) -> TopicName {
    TopicName(StrBytes::from_string(name.to_owned()))
}
