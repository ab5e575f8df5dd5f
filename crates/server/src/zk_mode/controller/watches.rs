//! Reads znodes when the controller's watches fire.
//!
//! A watch fires once and carries no data. The controller rereads the znode, which sets the next watch, and compares it
//! with its own state. It discovers every topic this way, even one that its own broker created.

use super::super::channel::Channel;
use super::super::zk_client::{Call, get_data, watch_children, watch_data, watch_exists};
use super::super::znodes::{self, Assignment};
use super::{Io, KafkaController, PendingZkCall, Repair, Task};
use crate::base::TopicPartition;
use crate::base::reports::ElectionTrigger;
use crate::cluster::{LEADER_NONE, PartitionRegistration, ResourceType, check_topic_name};
use crate::machine::logging::log;
use crate::machine::logging::loggers::KAFKA_CONTROLLER;
use crate::machine::{Ctx, Fact, ZkModeFact};
use crate::wire::metadata_records::{RegisterBrokerRecord, RemoveTopicRecord, UnregisterBrokerRecord};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum WatchTarget {
    Brokers,
    Topics,
    /// A topic's assignment, which changes when partitions are added.
    Topic(Arc<str>),
    Deletions,
    Reassignments,
    PreferredElection,
    LogDirEvents,
}

/// A new controller reads `INITIAL_READS` before it becomes ready, and `READS_WHEN_READY` afterward.
pub(super) const INITIAL_READS: [WatchTarget; 3] = [WatchTarget::Brokers, WatchTarget::Topics, WatchTarget::Deletions];
pub(super) const READS_WHEN_READY: [WatchTarget; 3] =
    [WatchTarget::Reassignments, WatchTarget::PreferredElection, WatchTarget::LogDirEvents];

/// The read that the controller is waiting for.
#[derive(Clone, Debug)]
pub(super) enum PendingZkRead {
    Target(WatchTarget),
    Brokers,
    /// Topic assignments and configs.
    Topics,
    States(Vec<TopicPartition>),
    LogDirEvents,
}

impl KafkaController {
    pub(in super::super) fn handle_watch_event(&mut self, path: &str) {
        let target = match (path, znodes::child_name(znodes::TOPICS, path)) {
            (_, Some(topic)) => WatchTarget::Topic(topic.into()),
            (znodes::TOPICS, _) => WatchTarget::Topics,
            (znodes::DELETIONS, _) => WatchTarget::Deletions,
            (znodes::REASSIGNMENTS, _) => WatchTarget::Reassignments,
            (znodes::PREFERRED_ELECTION, _) => WatchTarget::PreferredElection,
            (znodes::LOG_DIR_EVENTS, _) => WatchTarget::LogDirEvents,
            _ if path.starts_with(znodes::BROKERS) => WatchTarget::Brokers,
            _ => return,
        };
        if !self.tasks.iter().any(|task| matches!(task, Task::Read(queued) if *queued == target)) {
            self.tasks.push_back(Task::Read(target));
        }
    }

    pub(super) fn read_and_watch(&mut self, target: WatchTarget, io: &mut Io<'_, '_>) {
        let ops = match &target {
            WatchTarget::Brokers => vec![watch_children(znodes::BROKERS)],
            WatchTarget::Topics => vec![watch_children(znodes::TOPICS)],
            WatchTarget::Topic(topic) if self.image.topics().by_name(topic).is_none() => return,
            WatchTarget::Topic(topic) => vec![watch_data(znodes::child_path(znodes::TOPICS, topic))],
            WatchTarget::Deletions => vec![watch_children(znodes::DELETIONS)],
            WatchTarget::Reassignments => vec![watch_exists(znodes::REASSIGNMENTS), get_data(znodes::REASSIGNMENTS)],
            WatchTarget::PreferredElection => {
                vec![watch_exists(znodes::PREFERRED_ELECTION), get_data(znodes::PREFERRED_ELECTION)]
            }
            WatchTarget::LogDirEvents => vec![watch_children(znodes::LOG_DIR_EVENTS)],
        };
        self.send_zk_batch(PendingZkCall::Read(PendingZkRead::Target(target)), ops, io);
    }

    pub(super) fn handle_read_result(&mut self, pending: PendingZkRead, calls: &[Call], io: &mut Io<'_, '_>) {
        let read_children = |read: fn(String) -> _| {
            calls[0].children().iter().map(|name| read(znodes::child_path(calls[0].path(), name))).collect()
        };
        match pending {
            PendingZkRead::Target(WatchTarget::Brokers) => {
                self.send_zk_batch(PendingZkCall::Read(PendingZkRead::Brokers), read_children(watch_data), io)
            }
            PendingZkRead::Brokers => self.process_broker_change(calls, io.ctx),
            PendingZkRead::Target(WatchTarget::Topics) => self.read_new_topics(calls[0].children(), io),
            PendingZkRead::Target(WatchTarget::Topic(_)) | PendingZkRead::Topics => {
                self.process_topic_change(calls, io)
            }
            PendingZkRead::States(partitions) => self.load_partition_states(&partitions, calls),
            PendingZkRead::Target(WatchTarget::Deletions) => self.process_topic_deletions(calls[0].children(), io.ctx),
            PendingZkRead::Target(WatchTarget::Reassignments) => self.process_reassignment_znode(&calls[1], io),
            PendingZkRead::Target(WatchTarget::PreferredElection) => {
                self.process_preferred_election_znode(&calls[1], io)
            }
            PendingZkRead::Target(WatchTarget::LogDirEvents) => {
                self.send_zk_batch(PendingZkCall::Read(PendingZkRead::LogDirEvents), read_children(get_data), io)
            }
            // The notification doesn't say which replicas failed, but the broker's LeaderAndIsr response does.
            PendingZkRead::LogDirEvents if !calls.is_empty() => {
                let brokers =
                    calls.iter().filter_map(|notification| znodes::decode_log_dir_event(notification.data())).collect();
                self.run_next([
                    Task::ResendState(brokers),
                    Task::DeleteZnodes(calls.iter().map(|notification| notification.path().into()).collect()),
                ]);
            }
            PendingZkRead::LogDirEvents => {}
        }
    }

    /// Updates the set of live brokers. A broker whose znode was recreated is treated as having left and rejoined.
    fn process_broker_change(&mut self, calls: &[Call], ctx: &mut Ctx<'_>) {
        let read = |call: &Call| {
            let (data, stat) = call.znode()?;
            znodes::decode_broker(znodes::child_name(znodes::BROKERS, call.path())?, stat.czxid, data)
        };
        let mut live: Vec<RegisterBrokerRecord> = calls.iter().filter_map(read).collect();
        let known: Vec<(i32, i64)> = self.image.brokers().iter().map(|broker| (broker.id, broker.epoch)).collect();
        let is_live = |known: &&(i32, i64)| live.iter().any(|it| (it.broker_id, it.broker_epoch) == **known);
        let dead: Vec<(i32, i64)> = known.iter().filter(|known| !is_live(known)).copied().collect();
        for &(broker_id, broker_epoch) in &dead {
            log!(ctx, Info, KAFKA_CONTROLLER, "Broker failure callback for {}", broker_id);
            ctx.fact(Fact::ZkMode(ZkModeFact::BrokerGone { broker: broker_id }));
            self.image.replay(&UnregisterBrokerRecord { broker_id, broker_epoch }.into(), 0);
            self.channels.remove(&broker_id).inspect(|channel| channel.close(ctx));
            self.clear_offline_replicas(broker_id);
        }
        live.retain(|it| !known.contains(&(it.broker_id, it.broker_epoch)));
        if !live.is_empty() {
            self.run_next([Task::AddBrokers(live)]);
        }
        if !dead.is_empty() {
            let dead = dead.into_iter().map(|(id, _)| id).collect();
            self.run_next([
                Task::Repair(Repair::Leaders(ElectionTrigger::BrokerFailed)),
                Task::Repair(Repair::Isrs),
                Task::ResendState(dead),
            ]);
        }
    }

    /// Tells existing brokers about the new ones, and sends the full state to the new ones.
    pub(super) fn on_broker_startup(&mut self, brokers: Vec<RegisterBrokerRecord>, ctx: &mut Ctx<'_>) {
        let (existing, new) = (self.live_brokers(), brokers.iter().map(|it| it.broker_id).collect::<Vec<_>>());
        for broker in brokers {
            let id = broker.broker_id;
            self.image.replay(&broker.into(), 0);
            let endpoint = self.image.brokers().endpoint(id).expect("a registered broker should have a listener");
            self.channels.insert(id, Channel::new(self.image.settings.node_id, endpoint));
        }
        if !self.is_ready {
            return;
        }
        if !new.is_empty() {
            log!(ctx, Info, KAFKA_CONTROLLER, "New broker startup callback for {}", new);
        }
        for broker in &new {
            ctx.fact(Fact::ZkMode(ZkModeFact::BrokerJoined { broker: *broker }));
        }
        self.send_update_metadata(&existing, &[], ctx);
        self.send_update_metadata(&new, &self.partitions_where(|_| true), ctx);
        let hosted = self.partitions_where(|partition| partition.replicas.iter().any(|id| new.contains(id)));
        for broker in &new {
            self.send_leader_and_isr(*broker, &hosted, |_| false, ctx);
        }
        if !hosted.is_empty() {
            self.send_update_metadata(&self.live_brokers(), &hosted, ctx);
        }
        for topic in self.topics_being_deleted.keys().cloned().collect::<Vec<_>>() {
            self.send_deletion(&topic, &self.live_brokers(), ctx);
        }
        self.run_next([
            Task::Repair(Repair::Leaders(ElectionTrigger::BrokerReturned)),
            Task::CreatePartitions,
            Task::MoveReassignedLeaders,
        ]);
    }

    fn read_new_topics(&mut self, names: &[String], io: &mut Io<'_, '_>) {
        // Someone deleted these topics' znodes manually. The brokers aren't told, so they keep serving the topics.
        let is_deleted = |name: &str| names.binary_search_by(|known| known.as_str().cmp(name)).is_err();
        let deleted: Vec<_> =
            self.image.topics().iter().filter(|it| is_deleted(&it.name)).map(|it| (it.id, it.name.clone())).collect();
        for (topic_id, topic) in deleted {
            self.image.replay(&RemoveTopicRecord { topic_id }.into(), 0);
            io.ctx.fact(Fact::TopicDeleted { topic });
        }
        let is_known =
            |name: &str| self.image.topics().by_name(name).is_some() || self.topics_being_deleted.contains_key(name);
        let new = names.iter().filter(|name| !is_known(name) && check_topic_name(name).is_ok());
        let ops = new.flat_map(|name| {
            [
                watch_data(znodes::child_path(znodes::TOPICS, name)),
                get_data(znodes::child_path(znodes::TOPIC_CONFIGS, name)),
            ]
        });
        self.send_zk_batch(PendingZkCall::Read(PendingZkRead::Topics), ops.collect(), io);
    }

    fn process_topic_change(&mut self, calls: &[Call], io: &mut Io<'_, '_>) {
        for call in calls {
            if let Some(entity @ (_, name)) = &znodes::config_entity(call.path()) {
                self.image.replace_configs_of(ResourceType::Topic, name, &znodes::decode_configs(entity, call.data()));
            }
            let Some((name, assignment)) =
                znodes::child_name(znodes::TOPICS, call.path()).zip(Assignment::decode(call.data()))
            else {
                continue;
            };
            let (by_name, by_id) = (self.image.topics().by_name(name), self.image.topics().by_id(assignment.topic_id));
            let is_id_taken = self
                .topics_with_new_partitions
                .iter()
                .any(|(other, it)| **other != *name && it.topic_id == assignment.topic_id);
            if by_name.map(|it| it.id) == by_id.map(|it| it.id) && !is_id_taken {
                self.topics_with_new_partitions.insert(name.into(), assignment);
            }
        }
        if self.is_ready {
            return self.run_next([Task::CreatePartitions]);
        }
        let partitions_of = |(name, assignment): (&Arc<str>, &Assignment)| {
            (0..assignment.partitions.len() as i32)
                .map(|index| TopicPartition::new(name.clone(), index))
                .collect::<Vec<_>>()
        };
        let partitions: Vec<TopicPartition> = self.topics_with_new_partitions.iter().flat_map(partitions_of).collect();
        let ops = partitions.iter().map(|tp| get_data(znodes::state_path(tp))).collect();
        self.send_zk_batch(PendingZkCall::Read(PendingZkRead::States(partitions)), ops, io);
    }

    fn load_partition_states(&mut self, partitions: &[TopicPartition], calls: &[Call]) {
        for (tp, call) in partitions.iter().zip(calls) {
            let Some((data, stat)) = call.znode() else { continue };
            let assignment = &self.topics_with_new_partitions[&tp.topic];
            let assigned = &assignment.partitions[tp.partition as usize];
            // An unreadable state is rewritten by the next election.
            let leaderless =
                || PartitionRegistration { leader: LEADER_NONE, partition_epoch: stat.version, ..assigned.clone() };
            let partition = znodes::decode_state(assigned, stat.version, data).unwrap_or_else(leaderless);
            self.put_partition(tp, assignment.topic_id, &partition);
        }
    }
}
