//! Handles OffsetCommit and TxnOffsetCommit.
//!
//! A committed offset is where a partition's next owner starts reading. Each one is a record in `__consumer_offsets`,
//! keyed by group, topic, and partition, and the response waits until that record is replicated.
//!
//! Members can commit offsets, and so can any other client while the group is empty. The coordinator checks a member's
//! generation or member epoch, which fences a consumer that missed a rebalance. It doesn't check that the member owns
//! the partitions, or that the offsets move forward.
//!
//! Offsets from a TxnOffsetCommit only take effect when the transaction commits. The producer passes on its consumer's
//! member ID and generation, so the same check fences it too (KIP-447).

use super::classic::{ClassicGroup, ClassicState};
use super::effect::{Effect, GroupResponse, RequestContext, Turn};
use super::offsets::offset_record;
use super::shard::GroupShard;
use super::timeline::Incarnation;
use super::writes::{Completion, Replay};
use crate::wire::group_records::OffsetCommitValue;
use crate::wire::messages::offset_commit_request::OffsetCommitRequestPartition;
use crate::wire::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use crate::wire::messages::{OffsetCommitRequest, OffsetCommitResponse};
use crate::wire::{ErrorCode, StrBytes};

/// The first version that can return GROUP_ID_NOT_FOUND.
const FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND: i16 = 9;

impl GroupShard {
    /// Handles an OffsetCommit request. The broker has already checked that the topics and partitions exist.
    pub fn commit_offsets(&mut self, turn: &mut Turn<'_>, context: &RequestContext, request: &OffsetCommitRequest) {
        let group = match self.validate_offset_commit(turn, context, request) {
            Ok(group) => group,
            Err(error) => {
                let response = GroupResponse::OffsetCommit(commit_response(request, |_| error));
                return turn.push(Effect::Respond { request: context.token, response });
            }
        };

        // In a classic group, an offset commit also counts as a heartbeat.
        let tracks_heartbeats = |group: &Incarnation| {
            matches!(self.timeline.group(*group).state(), ClassicState::Stable | ClassicState::PreparingRebalance)
        };
        if let Some(group) = group.filter(tracks_heartbeats) {
            self.schedule_heartbeat(turn, group, &request.member_id);
        }

        self.append_offsets(turn, context, request, Replay::Now);
    }

    /// Handles a TxnOffsetCommit, given as an OffsetCommit plus the producer ID and epoch. The broker has already made
    /// sure that this partition is part of the transaction.
    pub fn commit_offsets_in_transaction(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        request: &OffsetCommitRequest,
        producer: (i64, i16),
    ) {
        match self.validate_transactional_commit(turn, request) {
            Ok(()) => self.append_offsets(turn, context, request, Replay::InTransaction(producer)),
            Err(error) => {
                let response = GroupResponse::OffsetCommit(commit_response(request, |_| error));
                turn.push(Effect::Respond { request: context.token, response });
            }
        }
    }

    /// Writes committed offsets to `__consumer_offsets`, and responds once they're replicated.
    fn append_offsets(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        request: &OffsetCommitRequest,
        replay: Replay,
    ) {
        let now_ms = turn.now_ms();
        // Only versions 2 to 4 can set a retention time. Otherwise, `offsets.retention.minutes` applies (KIP-211).
        let expire_timestamp = match request.retention_time_ms {
            -1 => -1,
            retention_ms => now_ms.saturating_add(retention_ms),
        };

        // Oversized metadata fails only its own partition.
        let mut records = Vec::new();
        for topic in &request.topics {
            for partition in topic.partitions.iter().filter(|partition| self.metadata_fits(partition)) {
                let value = OffsetCommitValue {
                    offset: partition.committed_offset,
                    leader_epoch: partition.committed_leader_epoch,
                    metadata: partition.committed_metadata.clone().unwrap_or_default(),
                    commit_timestamp: now_ms,
                    expire_timestamp,
                    topic_id: topic.topic_id,
                };
                records.push(offset_record(&request.group_id, &topic.name, partition.partition_index, value));
            }
        }

        let error = |partition: &OffsetCommitRequestPartition| match self.metadata_fits(partition) {
            true => ErrorCode::NONE,
            false => ErrorCode::OFFSET_METADATA_TOO_LARGE,
        };
        let response = GroupResponse::OffsetCommit(commit_response(request, error));
        self.append_records(turn, records, replay, true, Completion::Respond(context.token, response));
    }

    /// Returns `true` if an offset's metadata is within the limit, measured in UTF-16 code units as in Java.
    fn metadata_fits(&self, partition: &OffsetCommitRequestPartition) -> bool {
        let length = partition.committed_metadata.as_ref().map_or(0, |metadata| metadata.encode_utf16().count());
        length as i64 <= i64::from(self.config.offset_metadata_max_bytes)
    }

    /// Validates an OffsetCommit and returns its classic group, or `None` for a consumer group. A commit with no
    /// generation creates the group if it's missing (a simple consumer group).
    fn validate_offset_commit(
        &mut self,
        turn: &Turn<'_>,
        context: &RequestContext,
        request: &OffsetCommitRequest,
    ) -> Result<Option<Incarnation>, ErrorCode> {
        if let Some(group) = self.timeline.current().consumer_group(&request.group_id) {
            let epoch = request.generation_id_or_member_epoch;
            return group.validate_offset_commit(&request.member_id, epoch, context.api_version).map(|()| None);
        }

        let group = match self.timeline.current().group(&request.group_id) {
            Some(group) => group,
            // The ID belongs to a share group, which has no committed offsets.
            None if self.timeline.current().has_group(&request.group_id) => return Err(ErrorCode::GROUP_ID_NOT_FOUND),
            None if request.generation_id_or_member_epoch < 0 => self.create_simple_group(turn, &request.group_id),
            None if context.api_version >= FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND => {
                return Err(ErrorCode::GROUP_ID_NOT_FOUND);
            }
            None => return Err(ErrorCode::ILLEGAL_GENERATION),
        };

        self.timeline.group(group).validate_offset_commit(request, false)?;
        Ok(Some(group))
    }

    /// Validates a TxnOffsetCommit. Older versions don't identify the member and are always allowed. A stale epoch is
    /// reported as ILLEGAL_GENERATION, because that's the only such error that producers understand.
    fn validate_transactional_commit(
        &mut self,
        turn: &Turn<'_>,
        request: &OffsetCommitRequest,
    ) -> Result<(), ErrorCode> {
        let generation = request.generation_id_or_member_epoch;
        let member_id = &request.member_id;

        if let Some(group) = self.timeline.current().consumer_group(&request.group_id) {
            if generation == -1 && member_id.is_empty() && request.group_instance_id.is_none() {
                return Ok(());
            }
            return group.validate_offset_commit(member_id, generation, i16::MAX).map_err(|error| match error {
                ErrorCode::STALE_MEMBER_EPOCH => ErrorCode::ILLEGAL_GENERATION,
                error => error,
            });
        }

        let group = match self.timeline.current().group(&request.group_id) {
            Some(group) => group,
            None if self.timeline.current().has_group(&request.group_id) => return Err(ErrorCode::GROUP_ID_NOT_FOUND),
            None if generation < 0 => self.create_simple_group(turn, &request.group_id),
            None => return Err(ErrorCode::ILLEGAL_GENERATION),
        };

        self.timeline.group(group).validate_offset_commit(request, true)
    }

    /// Creates a group that exists only to store committed offsets.
    fn create_simple_group(&mut self, turn: &Turn<'_>, group_id: &StrBytes) -> Incarnation {
        self.timeline.create(ClassicGroup::new(group_id.clone(), Some(turn.now_ms())))
    }
}

impl ClassicGroup {
    /// Rejects an offset commit from an unknown member, from another generation, or while assignments are pending.
    fn validate_offset_commit(&self, request: &OffsetCommitRequest, in_transaction: bool) -> Result<(), ErrorCode> {
        let member_id = &request.member_id;
        let instance = request.group_instance_id.as_ref();
        let generation = request.generation_id_or_member_epoch;

        // Admin clients and consumers that assign their own partitions have no generation.
        if generation < 0 && self.state() == ClassicState::Empty {
            return Ok(());
        }
        if generation < 0 && member_id.is_empty() && instance.is_none() {
            // Outside a transaction, only members can commit to a non-empty group.
            return if in_transaction { Ok(()) } else { Err(ErrorCode::UNKNOWN_MEMBER_ID) };
        }

        self.validate_member(member_id, instance)?;
        if generation != self.generation() {
            return Err(ErrorCode::ILLEGAL_GENERATION);
        }

        // In CompletingRebalance, a member knows the new generation but not its new assignment. PreparingRebalance is
        // still the old generation, so members can commit their progress before they rejoin.
        match self.state() {
            ClassicState::CompletingRebalance if !in_transaction => Err(ErrorCode::REBALANCE_IN_PROGRESS),
            _ => Ok(()),
        }
    }
}

/// Builds a response with an error code for each partition.
fn commit_response(
    request: &OffsetCommitRequest,
    error: impl Fn(&OffsetCommitRequestPartition) -> ErrorCode,
) -> OffsetCommitResponse {
    let partition = |partition: &OffsetCommitRequestPartition| {
        OffsetCommitResponsePartition::default()
            .with_partition_index(partition.partition_index)
            .with_error_code(error(partition).0)
    };

    let topics = request.topics.iter().map(|topic| {
        OffsetCommitResponseTopic::default()
            .with_name(topic.name.clone())
            .with_topic_id(topic.topic_id)
            .with_partitions(topic.partitions.iter().map(partition).collect())
    });
    OffsetCommitResponse::default().with_topics(topics.collect())
}
