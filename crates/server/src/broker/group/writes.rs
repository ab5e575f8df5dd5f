//! Tracks a group shard's writes and the operations waiting for them.
//!
//! In Kafka, `CoordinatorRuntime` does this outside the shard.

use super::consumer::{ConsumerGroup, PendingClassicResponse};
use super::effect::{Effect, GroupEvent, GroupResponse, RequestToken, Turn, WriteId};
use super::join::StaticRejoin;
use super::member::ParkedRequest;
use super::offsets::PartitionOffsets;
use super::shard::GroupShard;
use super::sync::PendingAssignment;
use crate::base::{SimDuration, SimTime, Vector};
use crate::wire::{ErrorCode, GroupRecord, StrBytes};
use std::sync::Arc;

/// The records that an operation needs to write, and what to do afterward (`CoordinatorResult`).
#[derive(Clone, Debug)]
pub(super) struct Write {
    pub(super) records: Vec<GroupRecord>,
    pub(super) completion: Completion,
}

/// The action to take when a write is committed or fails.
#[derive(Clone, Debug)]
pub(super) enum Completion {
    Nothing,
    /// Responds to a request.
    Respond(RequestToken, GroupResponse),
    /// Fails the JoinGroup that created a group, if the write failed and the request is still parked.
    NewGroup(ParkedRequest),
    /// Sends a generation's members their assignments.
    Assign(PendingAssignment),
    /// Responds to a static member with its new ID, or restores the old ID on failure.
    StaticRejoin(Box<StaticRejoin>),
    /// Responds to a classic member of a consumer group and starts its timers.
    ClassicMember(Box<PendingClassicResponse>),
    /// Passes a share group's state change on to the broker.
    Share(Box<super::share::StateChange>),
}

/// A completion that is waiting for a write.
#[derive(Clone, Debug)]
pub(super) struct Deferred {
    write: WriteId,
    /// The time at which it fails if the write still isn't committed.
    deadline: SimTime,
    completion: Completion,
}

/// Uncommitted writes and the completions waiting for them, both in chronological order.
#[derive(Clone, Debug, Default)]
pub(super) struct Writes {
    last_id: u64,
    written: u64,
    committed: u64,
    deferred: Vector<Deferred>,
}

impl Writes {
    /// Allocates the ID for a write that is being appended.
    fn next_id(&mut self) -> WriteId {
        self.last_id += 1;
        self.written = self.last_id;
        WriteId(self.last_id)
    }

    /// Returns when the oldest waiting completion times out.
    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.deferred.front().map(|first| first.deadline)
    }

    /// Removes and returns the oldest waiting completion if `is_due` accepts it.
    fn pop_if(&mut self, is_due: impl FnOnce(&Deferred) -> bool) -> Option<Completion> {
        self.deferred.front().filter(|first| is_due(first))?;
        self.deferred.pop_front().map(|first| first.completion)
    }
}

impl GroupShard {
    /// Appends a classic group operation's records without replaying them, because the group has already been updated.
    pub(super) fn append(&mut self, turn: &mut Turn<'_>, write: Option<Write>) {
        if let Some(Write { records, completion }) = write {
            self.append_records(turn, records, Replay::Skip, true, completion);
        }
    }

    /// Applies and appends records, and responds once they're committed. With no records, the response still waits for
    /// all earlier writes, because it could reveal them.
    pub(super) fn append_and_respond(
        &mut self,
        turn: &mut Turn<'_>,
        records: Vec<GroupRecord>,
        request: RequestToken,
        response: GroupResponse,
    ) {
        self.append_records(turn, records, Replay::Now, true, Completion::Respond(request, response));
    }

    pub(super) fn append_records(
        &mut self,
        turn: &mut Turn<'_>,
        records: Vec<GroupRecord>,
        replay: Replay,
        atomic: bool,
        completion: Completion,
    ) {
        if records.is_empty() {
            return self.defer(turn, completion);
        }
        if !records.iter().all(GroupRecord::fits) {
            return self.complete(turn, completion, Err(ErrorCode::UNKNOWN_SERVER_ERROR));
        }
        let write = self.writes.next_id();
        let producer = match replay {
            Replay::InTransaction(producer) => Some(producer),
            _ => None,
        };
        match replay {
            Replay::Now => {
                for record in &records {
                    self.timeline.replay(record, Some(write));
                }
            }
            Replay::Done(group) => self.timeline.put_consumer_group(group, write),
            Replay::InTransaction((producer_id, _)) => {
                for record in &records {
                    self.timeline.replay_in_transaction(record, producer_id);
                }
            }
            Replay::Skip => {}
        }
        self.timeline.take_snapshot(write);
        turn.push(Effect::Append { write, records, atomic, producer });
        self.defer(turn, completion);
    }

    /// Runs a completion when the latest write is committed, or immediately if it already is.
    fn defer(&mut self, turn: &mut Turn<'_>, completion: Completion) {
        if self.writes.written <= self.writes.committed {
            return self.complete(turn, completion, Ok(()));
        }
        let timeout_ms = self.config.offsets_commit_timeout_ms.max(0) as u64;
        let deadline = turn.now + SimDuration::from_millis(timeout_ms);
        let write = WriteId(self.writes.written);
        debug_assert!(
            self.writes.deferred.back().is_none_or(|last| last.write <= write),
            "completions wait in log order"
        );
        self.writes.deferred.push_back(Deferred { write, deadline, completion });
    }

    /// Marks `write` and all earlier writes as committed, now that the high watermark has passed them.
    pub fn committed(&mut self, turn: &mut Turn<'_>, write: WriteId) {
        self.timeline.commit(write);
        self.writes.committed = self.writes.committed.max(write.0);
        while let Some(completion) = self.writes.pop_if(|first| first.write <= write) {
            self.complete(turn, completion, Ok(()));
        }
        // A group's assignment and its deletion can be committed together.
        self.timeline.drop_deleted(write);
    }

    /// Fails and rolls back `write`, which the log rejected, along with all later writes.
    ///
    /// `error` is the log's error, such as NOT_LEADER_OR_FOLLOWER or MESSAGE_TOO_LARGE.
    pub fn failed(&mut self, turn: &mut Turn<'_>, write: WriteId, error: ErrorCode) {
        let first = self.writes.deferred.iter().position(|deferred| deferred.write >= write);
        let failed = first.map(|first| self.writes.deferred.split_off(first)).unwrap_or_default();
        // Don't assume `write - 1`, because that ID may belong to a write that already failed.
        self.writes.written = self.timeline.last_written_before(write).map_or(self.writes.committed, |last| last.0);
        for deferred in failed {
            self.complete(turn, deferred.completion, Err(error));
        }
        self.timeline.revert(write);
    }

    /// Times out completions that have waited too long. Their writes aren't rolled back and may still be committed.
    pub(super) fn expire_writes(&mut self, turn: &mut Turn<'_>) {
        let now = turn.now;
        while let Some(completion) = self.writes.pop_if(|first| first.deadline <= now) {
            self.complete(turn, completion, Err(ErrorCode::REQUEST_TIMED_OUT));
        }
    }

    /// Fails all waiting completions, because another broker now leads the partition.
    pub(super) fn fail_all_writes(&mut self, turn: &mut Turn<'_>) {
        while let Some(completion) = self.writes.pop_if(|_| true) {
            self.complete(turn, completion, Err(ErrorCode::NOT_COORDINATOR));
        }
    }

    /// Applies a transaction marker that was appended to the log, committing or discarding the producer's offsets.
    /// Returns a write ID that represents the marker.
    pub fn transaction_ended(&mut self, turn: &mut Turn<'_>, producer_id: i64, is_commit: bool) -> WriteId {
        let ended = self.timeline.end_transaction(producer_id, is_commit);
        for (group, topics) in ended {
            let topic_offsets = |(topic, partitions): (&StrBytes, &PartitionOffsets)| {
                partitions
                    .iter()
                    .map(|(index, committed)| (topic.clone(), *index, committed.offset))
                    .collect::<Vec<_>>()
            };
            let offsets = topics.iter().flat_map(topic_offsets).collect();
            turn.push(Effect::Event(GroupEvent::TransactionEnded { group, producer_id, is_commit, offsets }));
        }
        self.track_appended_records()
    }

    /// Returns a write ID for records that are already in the log: a marker, or everything replayed during loading.
    pub(super) fn track_appended_records(&mut self) -> WriteId {
        let write = self.writes.next_id();
        self.timeline.take_snapshot(write);
        write
    }

    fn complete(&mut self, turn: &mut Turn<'_>, completion: Completion, result: Result<(), ErrorCode>) {
        match (completion, result) {
            (Completion::Nothing | Completion::NewGroup(..), Ok(())) | (Completion::Nothing, Err(_)) => {}
            (Completion::Respond(request, response), Ok(())) => turn.push(Effect::Respond { request, response }),
            (Completion::Respond(request, response), Err(error)) => {
                turn.push(Effect::Respond { request, response: to_error_response(response, error) });
            }
            (Completion::NewGroup(request), Err(error)) => self.fail_join(turn, request, error),
            (Completion::Assign(assignment), result) => self.complete_assignment(turn, assignment, result),
            (Completion::StaticRejoin(rejoin), result) => self.complete_static_rejoin(turn, *rejoin, result),
            (Completion::Share(mut change), result) => {
                change.error = result.map_or_else(response_error, |()| ErrorCode::NONE);
                turn.push(Effect::Event(GroupEvent::Share(change)));
            }
            (Completion::ClassicMember(pending), result) => self.complete_classic_member(turn, *pending, result),
        }
    }
}

/// How appended records are applied to the shard's state. A classic group's rebalance records aren't applied, because
/// the group has already changed.
#[derive(Clone, Debug)]
pub(super) enum Replay {
    Now,
    Skip,
    /// The records were already applied to this copy of a consumer group.
    Done(Arc<ConsumerGroup>),
    /// The records are offsets in a transaction with this producer ID and epoch, and take effect when it commits.
    InTransaction((i64, i16)),
}

/// Maps a log error to one that a group client can handle (`handleOperationException`).
pub(in crate::broker) fn response_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::NETWORK_EXCEPTION => ErrorCode::COORDINATOR_LOAD_IN_PROGRESS,
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::NOT_ENOUGH_REPLICAS | ErrorCode::REQUEST_TIMED_OUT => {
            ErrorCode::COORDINATOR_NOT_AVAILABLE
        }
        ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::KAFKA_STORAGE_ERROR => ErrorCode::NOT_COORDINATOR,
        ErrorCode::MESSAGE_TOO_LARGE | ErrorCode::RECORD_LIST_TOO_LARGE | ErrorCode::INVALID_FETCH_SIZE => {
            ErrorCode::UNKNOWN_SERVER_ERROR
        }
        other => other,
    }
}

/// Converts a response into the error response for a failed write.
fn to_error_response(response: GroupResponse, error: ErrorCode) -> GroupResponse {
    let code = response_error(error).0;
    match response {
        GroupResponse::Join(_) => GroupResponse::Join(super::join::error_response("", response_error(error))),
        GroupResponse::Sync(_) => GroupResponse::Sync(super::sync::error_response(response_error(error))),
        // Heartbeats succeed while the coordinator is loading, so the client can keep running.
        GroupResponse::Heartbeat(response) if response_error(error) == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => {
            GroupResponse::Heartbeat(response.with_error_code(0))
        }
        GroupResponse::Heartbeat(response) => GroupResponse::Heartbeat(response.with_error_code(code)),
        GroupResponse::ConsumerHeartbeat(_) => {
            GroupResponse::ConsumerHeartbeat(super::consumer::error_response(response_error(error), None))
        }
        GroupResponse::ShareHeartbeat(_) => {
            GroupResponse::ShareHeartbeat(super::share::error_response(response_error(error), None))
        }
        GroupResponse::Leave(response) => GroupResponse::Leave(response.with_error_code(code).with_members(Vec::new())),
        GroupResponse::OffsetCommit(mut response) => {
            let partitions = response.topics.iter_mut().flat_map(|topic| &mut topic.partitions);
            for partition in partitions {
                partition.error_code = code;
            }
            GroupResponse::OffsetCommit(response)
        }
        GroupResponse::OffsetFetch(response) => {
            GroupResponse::OffsetFetch(super::offset_fetch::to_error_response(response, error))
        }
        GroupResponse::OffsetDelete(response) => {
            GroupResponse::OffsetDelete(response.with_error_code(code).with_topics(Vec::new()))
        }
        GroupResponse::DeleteGroups(mut results) => {
            for result in &mut results {
                result.error_code = code;
            }
            GroupResponse::DeleteGroups(results)
        }
    }
}
