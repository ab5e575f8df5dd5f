//! Picks the identity to commit with, and interprets commit errors. Each group protocol has its own errors and
//! messages.

use super::Consumer;
use super::classic_member::{Generation, MemberState};
use super::commits::CommitKind;
use super::logging::CoordinatorLoss;
use super::membership::Protocol;
use crate::client::admin::Throwable;
use crate::client::exceptions;
use crate::machine::Ctx;
use crate::wire::{ErrorCode, ErrorHandling, StrBytes};

#[derive(Clone, Debug)]
pub(super) struct CommitFailure {
    pub(super) is_retriable: bool,
    pub(super) exception: Throwable,
}

impl CommitFailure {
    pub(super) fn from_error(error: ErrorCode) -> Self {
        Self { is_retriable: error.treatment() != ErrorHandling::Fatal, exception: Throwable::of(error, None) }
    }

    pub(super) fn fatal(exception: Throwable) -> Self {
        Self { is_retriable: false, exception }
    }

    fn commit_failed(message: &str) -> Self {
        Self::fatal(Throwable::new(exceptions::COMMIT_FAILED, message))
    }

    fn rebalance_in_progress(message: &str) -> Self {
        Self::fatal(Throwable::of(ErrorCode::REBALANCE_IN_PROGRESS, Some(message)))
    }

    /// Returns `CommitFailedException` with its default message.
    fn already_rebalanced() -> Self {
        Self::commit_failed(
            "Commit cannot be completed since the group has already rebalanced and assigned the partitions to another \
             member. This means that the time between subsequent calls to poll() was longer than the configured \
             max.poll.interval.ms, which typically implies that the poll loop is spending too much time message \
             processing. You can address this either by increasing max.poll.interval.ms or by reducing the maximum \
             size of batches returned in poll() with max.poll.records.",
        )
    }
}

impl Consumer {
    /// Returns the generation and instance ID to commit with. A manually assigned consumer commits anonymously.
    pub(super) fn commit_identity(&mut self) -> Result<(Generation, Option<StrBytes>), CommitFailure> {
        let is_group_managed = self.subscription.has_auto_assigned_partitions();
        let member = self.member();
        let generation = match &member.protocol {
            Protocol::Classic(_) if !is_group_managed => return Ok((Generation::none(), None)),
            Protocol::Classic(classic) if classic.state != MemberState::Stable => {
                return Err(match classic.is_rebalancing() {
                    true => CommitFailure::rebalance_in_progress(
                        "Offset commit cannot be completed since the consumer is undergoing a rebalance for auto \
                         partition assignment. You can try completing the rebalance by calling poll() and then retry \
                         the operation.",
                    ),
                    false => CommitFailure::commit_failed(
                        "Offset commit cannot be completed since the consumer is not part of an active group for auto \
                         partition assignment; it is likely that the consumer was kicked out of the group.",
                    ),
                });
            }
            _ => member.generation(),
        };
        Ok((generation, member.instance_id()))
    }

    /// Interprets a commit error from the coordinator.
    pub(super) fn handle_commit_error(
        &mut self,
        (kind, error): (CommitKind, ErrorCode),
        sent_generation: &Generation,
        ctx: &mut Ctx<'_>,
    ) -> CommitFailure {
        let protocol_failure = match self.member().protocol {
            Protocol::Classic(_) => self.handle_classic_commit_error(error, sent_generation, ctx),
            Protocol::Consumer(_) => self.handle_consumer_commit_error(kind, error),
        };
        protocol_failure.unwrap_or_else(|| match error {
            ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR | ErrorCode::REQUEST_TIMED_OUT => {
                self.mark_coordinator_unknown(CoordinatorLoss::Error(error), ctx);
                CommitFailure::from_error(error)
            }
            ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
            | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
            | ErrorCode::OFFSET_METADATA_TOO_LARGE
            | ErrorCode::INVALID_COMMIT_OFFSET_SIZE => CommitFailure::from_error(error),
            error => CommitFailure::fatal(self.fatal_exception(error, "Unexpected error in commit: ")),
        })
    }

    /// Handles the errors that are specific to the consumer protocol (`CommitRequestManager`).
    fn handle_consumer_commit_error(&mut self, kind: CommitKind, error: ErrorCode) -> Option<CommitFailure> {
        let is_before_rebalance = kind == CommitKind::BeforeRebalance;
        Some(match error {
            // The topic is gone, so retrying won't help.
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION if is_before_rebalance => {
                CommitFailure::fatal(Throwable::of(error, None))
            }
            // The member has moved to another epoch in the meantime, so retry with that one.
            ErrorCode::STALE_MEMBER_EPOCH if is_before_rebalance && !self.member().generation().is_none() => {
                CommitFailure { is_retriable: true, exception: Throwable::of(error, None) }
            }
            ErrorCode::STALE_MEMBER_EPOCH => {
                let message = format!("OffsetCommit failed with stale member epoch. {}", error.message());
                CommitFailure::commit_failed(&message)
            }
            ErrorCode::UNKNOWN_MEMBER_ID => CommitFailure::commit_failed(&format!(
                "OffsetCommit failed with unknown member ID. {}",
                error.message()
            )),
            _ => return None,
        })
    }

    /// Handles the errors that are specific to the classic protocol (`OffsetCommitResponseHandler`).
    fn handle_classic_commit_error(
        &mut self,
        error: ErrorCode,
        sent_generation: &Generation,
        ctx: &mut Ctx<'_>,
    ) -> Option<CommitFailure> {
        let member = self.classic();
        let is_stale = member.generation != *sent_generation && member.state == MemberState::PreparingRebalance;
        Some(match error {
            ErrorCode::FENCED_INSTANCE_ID if member.generation == *sent_generation => CommitFailure::from_error(error),
            ErrorCode::FENCED_INSTANCE_ID if is_stale => CommitFailure::rebalance_in_progress(
                "Offset commit cannot be completed since the consumer member's old generation is fenced by its group \
                 instance id, it is possible that this consumer has already participated another rebalance and got a \
                 new generation",
            ),
            ErrorCode::FENCED_INSTANCE_ID => CommitFailure::already_rebalanced(),
            ErrorCode::REBALANCE_IN_PROGRESS => {
                member.request_rejoin("offset commit failed since group is already rebalancing", ctx);
                CommitFailure::rebalance_in_progress(
                    "Offset commit cannot be completed since the consumer group is executing a rebalance at the \
                     moment. You can try completing the rebalance by calling poll() and then retry commit again",
                )
            }
            ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION if is_stale => {
                CommitFailure::rebalance_in_progress(
                    "Offset commit cannot be completed since the consumer member's generation is already stale, meaning \
                 it has already participated another rebalance and got a new generation. You can try completing the \
                 rebalance by calling poll() and then retry commit again",
                )
            }
            ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION => {
                member.reset_on_error("OFFSET_COMMIT", error, ctx);
                CommitFailure::already_rebalanced()
            }
            _ => return None,
        })
    }
}
