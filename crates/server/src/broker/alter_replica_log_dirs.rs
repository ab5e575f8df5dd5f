//! Handles AlterReplicaLogDirs (KIP-113) and reports replica directories to the controller (`AssignmentsManager`,
//! KIP-858).
//!
//! A log is copied in chunks, limited by the disk's speed and `replica.alter.log.dirs.io.max.bytes.per.second`. Once
//! this future replica has caught up, the broker reports its directory to the controller. It replaces the current log
//! when the controller responds.

use super::rate::Rate;
use super::{Broker, BrokerProcess, Served, Serving};
use crate::base::{ConnId, SimDuration, SimTime, SortedMap, SortedSet, TopicPartition, earlier};
use crate::cluster::Resource;
use crate::machine::{Ctx, Input};
use crate::network::controller_channel::{ActiveController, ChannelEvent};
use crate::network::{ControllerChannel, Pending};
use crate::storage::{Disk, IoWork};
use crate::wire::acl::AclOperation;
use crate::wire::messages::alter_replica_log_dirs_response::{
    AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult,
};
use crate::wire::messages::assign_replicas_to_dirs_request::{DirectoryData, PartitionData, TopicData};
use crate::wire::messages::{AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, AssignReplicasToDirsRequest};
use crate::wire::{ApiKey, BrokerId, ErrorCode, RequestKind, ResponseKind, TopicName};
use uuid::Uuid;

/// The minimum interval between two chunks of a move.
const MIN_CHUNK_INTERVAL: SimDuration = SimDuration::from_millis(1);

/// The directory assignments to report to the controller.
type DirAssignments = SortedMap<TopicPartition, usize>;

/// A broker's log directories and the replica moves between them.
#[derive(Clone, Debug)]
pub(super) struct LogDirs {
    /// The `directory.id` from each directory's `meta.properties`.
    ids: Vec<Uuid>,
    /// Replicas whose directory failed while the broker was serving them.
    pub(super) offline: SortedSet<TopicPartition>,
    /// The preferred directories for replicas that the broker doesn't host yet.
    preferred: SortedMap<TopicPartition, usize>,
    copy_rate: Rate,
    /// When the next chunk is due to be copied.
    next_chunk_at: Option<SimTime>,
    channel: ControllerChannel<DirAssignments>,
    unsent: DirAssignments,
    is_in_flight: bool,
    not_before: SimTime,
}

impl LogDirs {
    pub(super) fn new(broker: i32, first_id: Uuid, disk: &Disk, request_timeout: SimDuration) -> Self {
        let id_offset = |dir: usize| dir as u128 + (u128::from(disk.generation(dir)) << 32);
        let id = |dir| Uuid::from_u128(first_id.as_u128().wrapping_add(id_offset(dir)));
        Self {
            ids: (0..disk.dirs().len().max(1)).map(id).collect(),
            offline: SortedSet::new(),
            preferred: SortedMap::new(),
            copy_rate: Rate::default(),
            next_chunk_at: None,
            channel: ControllerChannel::new(broker, request_timeout, None),
            unsent: SortedMap::new(),
            is_in_flight: false,
            not_before: SimTime::ZERO,
        }
    }

    pub(super) fn id(&self, dir: usize) -> Uuid {
        self.ids[dir]
    }

    /// Resumes any unfinished moves found on the disk.
    pub(super) fn resume_moves(&mut self, disk: &Disk, now: SimTime) {
        if disk.moves().next().is_some() {
            self.next_chunk_at.get_or_insert(now);
        }
    }

    pub(super) fn is_settled(&self, leader: &ActiveController) -> bool {
        self.channel.is_settled(leader)
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.channel.owns(conn)
    }

    pub(super) fn next_deadline(&self, leader: &ActiveController) -> Option<SimTime> {
        let retry = (!self.unsent.is_empty() && !self.is_in_flight).then_some(self.not_before);
        earlier(self.channel.next_deadline(leader), retry)
    }

    pub(super) fn next_chunk_at(&self) -> Option<SimTime> {
        self.next_chunk_at
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.channel.close(ctx);
    }
}

impl Broker {
    pub(super) fn alter_replica_log_dirs(
        &mut self,
        pending: &Pending,
        request: &AlterReplicaLogDirsRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let authorized = self.authorize(pending.conn, AclOperation::Alter, Resource::Cluster);
        let mut results: SortedMap<TopicName, Vec<AlterReplicaLogDirPartitionResult>> = SortedMap::new();
        for dir in &request.dirs {
            for topic in &dir.topics {
                for partition in &topic.partitions {
                    let tp = TopicPartition::new(&**topic.name, *partition);
                    let moved = authorized.and_then(|()| self.move_log(&tp, &dir.path, serving));
                    let error = moved.err().unwrap_or(ErrorCode::NONE);
                    let result = AlterReplicaLogDirPartitionResult::default()
                        .with_partition_index(*partition)
                        .with_error_code(error.0);
                    results.entry(topic.name.clone()).or_default().push(result);
                }
            }
        }
        let topic = |(name, partitions): (TopicName, Vec<AlterReplicaLogDirPartitionResult>)| {
            AlterReplicaLogDirTopicResult::default().with_topic_name(name).with_partitions(partitions)
        };
        let response = AlterReplicaLogDirsResponse::default().with_results(results.into_iter().map(topic).collect());
        Served::Now(ResponseKind::AlterReplicaLogDirs(response))
    }

    /// Starts moving a replica to another log directory on this broker.
    fn move_log(&mut self, tp: &TopicPartition, path: &str, serving: &mut Serving<'_, '_>) -> Result<(), ErrorCode> {
        let to = serving.disk.dirs().iter().position(|dir| **dir == *path).ok_or(ErrorCode::LOG_DIR_NOT_FOUND)?;
        if serving.disk.is_offline(to) || self.log_dirs.offline.contains(tp) {
            return Err(ErrorCode::KAFKA_STORAGE_ERROR);
        }
        if self.partitions.get(tp).is_none() {
            // Remember the directory in case the replica is assigned here later.
            self.log_dirs.preferred.insert(tp.clone(), to);
            return Err(ErrorCode::REPLICA_NOT_AVAILABLE);
        }
        serving.disk.begin_move(tp, to);
        self.log_dirs.next_chunk_at.get_or_insert(serving.ctx.now());
        Ok(())
    }

    /// Places a new replica's log in its preferred directory, or else in the one with the fewest logs.
    pub(super) fn place_log(&mut self, tp: &TopicPartition, disk: &mut Disk) {
        if disk.dirs().len() < 2 {
            return;
        }
        let mut dir = self.log_dirs.preferred.remove(tp).unwrap_or_else(|| disk.emptiest_dir_for(tp));
        while !disk.try_write(dir, 1) && disk.online_dirs().next().is_some() {
            dir = disk.emptiest_dir_for(tp);
        }
        disk.assign_dir(tp, dir);
    }

    /// Reports a log's directory to the controller if it differs from the one in the metadata.
    pub(super) fn report_dir(&mut self, tp: &TopicPartition, metadata_dir_id: Option<Uuid>, disk: &Disk) {
        let dir = disk.dir_of(tp);
        // With a single directory, the registration already tells the controller, unless the disk has been replaced.
        let may_differ = disk.dirs().len() > 1 || disk.generation(dir) > 0;
        if may_differ && self.zookeeper.is_none() && metadata_dir_id != Some(self.log_dirs.id(dir)) {
            self.assign_dir(tp.clone(), dir);
        }
    }

    /// Asks to be unfenced once the controller knows the directory of every replica.
    ///
    /// The controller won't elect a replica that it believes is on a lost disk. A real broker takes long enough to
    /// start that the assignments arrive first.
    pub(super) fn maybe_request_unfence(&mut self, now: SimTime) {
        if self.lifecycle.state() == BrokerProcess::Recovery && self.log_dirs.unsent.is_empty() {
            self.lifecycle.set_ready_to_unfence(now);
        }
    }

    fn assign_dir(&mut self, tp: TopicPartition, dir: usize) {
        self.log_dirs.unsent.insert(tp, dir);
        self.last_poll = None;
    }

    /// Copies the next chunk of every moving log, if one is due.
    pub(super) fn copy_logs(&mut self, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        if self.log_dirs.next_chunk_at.is_none_or(|at| at > now) {
            return;
        }
        let (limit, max_bytes) = (self.config.log_dirs_throttle, self.config.replica_fetch_max_bytes.max(1) as usize);
        let moving: Vec<(TopicPartition, usize)> =
            serving.disk.moves().map(|(tp, log_move)| (tp.clone(), log_move.to)).collect();
        let mut work = IoWork::default();
        let mut backoff = SimDuration::ZERO;
        for (tp, to) in &moving {
            if self.log_dirs.copy_rate.exceeds(&limit, now) {
                backoff = self.config.replica_fetch_backoff;
                break;
            }
            if !serving.disk.try_write(*to, 1) || serving.disk.is_offline(serving.disk.dir_of(tp)) {
                continue;
            }
            match serving.disk.advance_move(tp, max_bytes) {
                Some(size) => {
                    work.read += size;
                    work.written += size;
                    self.log_dirs.copy_rate.record(size, limit.windows, now);
                }
                // In ZooKeeper mode, the controller doesn't track directories.
                None if self.zookeeper.is_some() => serving.disk.assign_dir(tp, *to),
                // The future replica has caught up and stays caught up, so report its directory to the controller.
                None if self.log_dirs.is_in_flight => backoff = backoff.max(MIN_CHUNK_INTERVAL),
                None => self.assign_dir(tp.clone(), *to),
            }
        }
        let pause = serving.disk.cost(&work).max(backoff).max(MIN_CHUNK_INTERVAL);
        let has_unsent = !self.log_dirs.unsent.is_empty();
        let pause = if has_unsent { pause.max(self.config.replica_fetch_backoff) } else { pause };
        self.log_dirs.next_chunk_at = (!moving.is_empty()).then(|| now + pause);
    }

    /// Sends pending directory assignments to the controller, unless a request is already in flight.
    pub(super) fn send_dir_assignments(&mut self, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        let dirs = &mut self.log_dirs;
        if let Some(epoch) = self.lifecycle.epoch()
            && !dirs.is_in_flight
            && !dirs.unsent.is_empty()
            && dirs.not_before <= now
        {
            let sent = std::mem::take(&mut dirs.unsent);
            let topic_id = |tp: &TopicPartition| self.metadata.topics().by_name(&tp.topic).map(|topic| topic.id);
            let body =
                RequestKind::AssignReplicasToDirs(assign_replicas_request(self.id, epoch, &sent, &dirs.ids, topic_id));
            dirs.is_in_flight = true;
            dirs.channel.enqueue(sent, ApiKey::AssignReplicasToDirs, body, now);
        }
        let events = self.log_dirs.channel.poll(serving.leader, serving.ctx);
        self.handle_log_dirs_events(events, serving);
    }

    pub(super) fn handle_log_dirs_input(&mut self, input: Input, serving: &mut Serving<'_, '_>) {
        let events = self.log_dirs.channel.handle(input, serving.ctx);
        self.handle_log_dirs_events(events, serving);
    }

    fn handle_log_dirs_events(&mut self, events: Vec<ChannelEvent<DirAssignments>>, serving: &mut Serving<'_, '_>) {
        for event in events {
            let ChannelEvent::Answered(sent, response) = event else { continue };
            let ResponseKind::AssignReplicasToDirs(body) = &response.body else { continue };
            self.log_dirs.is_in_flight = false;
            if ErrorCode(body.error_code) != ErrorCode::NONE {
                // Retry all of the assignments after a backoff.
                let unsent = &mut self.log_dirs.unsent;
                for (tp, dir) in sent {
                    unsent.entry(tp).or_insert(dir);
                }
                self.log_dirs.not_before = serving.ctx.after(self.config.replica_fetch_backoff);
                continue;
            }
            self.maybe_request_unfence(serving.ctx.now());
            for (tp, dir) in sent {
                let is_move_done = serving.disk.moves().any(|(moving, log_move)| *moving == tp && log_move.to == dir);
                // Any records appended in the meantime are copied instantly.
                if is_move_done {
                    serving.disk.assign_dir(&tp, dir);
                }
            }
        }
    }
}

fn assign_replicas_request(
    broker: i32,
    epoch: i64,
    assignments: &DirAssignments,
    ids: &[Uuid],
    topic_id: impl Fn(&TopicPartition) -> Option<Uuid>,
) -> AssignReplicasToDirsRequest {
    let mut directories: SortedMap<usize, SortedMap<Uuid, Vec<PartitionData>>> = SortedMap::new();
    for (tp, dir) in assignments {
        if let Some(topic) = topic_id(tp) {
            let partition = PartitionData::default().with_partition_index(tp.partition);
            directories.entry(*dir).or_default().entry(topic).or_default().push(partition);
        }
    }
    let topic = |(id, partitions)| TopicData::default().with_topic_id(id).with_partitions(partitions);
    let directory = |(dir, topics): (usize, SortedMap<Uuid, Vec<PartitionData>>)| {
        DirectoryData::default().with_id(ids[dir]).with_topics(topics.into_iter().map(topic).collect())
    };
    AssignReplicasToDirsRequest::default()
        .with_broker_id(BrokerId(broker))
        .with_broker_epoch(epoch)
        .with_directories(directories.into_iter().map(directory).collect())
}
