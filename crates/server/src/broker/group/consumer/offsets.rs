//! Validates offset commits and fetches for consumer groups, and decides when their offsets expire.
//!
//! The member epoch does the job of a classic group's generation. A member keeps its epoch while it revokes partitions,
//! so it can still commit their offsets. Once it moves on, commits from the old epoch are rejected.

use super::group::ConsumerGroup;
use super::member::ConsumerMember;
use crate::broker::group::offsets::OffsetAndMetadata;
use crate::wire::{ErrorCode, StrBytes};

/// The first OffsetCommit version that consumer-protocol members can use.
const FIRST_COMMIT_WITH_MEMBER_EPOCH: i16 = 9;

impl ConsumerGroup {
    /// Checks that an OffsetCommit comes from a member at its current epoch. Any client can commit to an empty group.
    pub(in crate::broker::group) fn validate_offset_commit(
        &self,
        member_id: &StrBytes,
        epoch: i32,
        version: i16,
    ) -> Result<(), ErrorCode> {
        if epoch < 0 && self.members().len() == 0 {
            return Ok(());
        }

        let member = self.member(member_id).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?;
        // Older versions have no STALE_MEMBER_EPOCH error.
        if !member.is_classic() && version < FIRST_COMMIT_WITH_MEMBER_EPOCH {
            return Err(ErrorCode::UNSUPPORTED_VERSION);
        }
        member.check_epoch(epoch)
    }

    /// Checks an OffsetFetch's member ID and epoch. A request with neither is always allowed.
    pub(in crate::broker::group) fn validate_offset_fetch(
        &self,
        member_id: Option<&StrBytes>,
        epoch: i32,
    ) -> Result<(), ErrorCode> {
        match member_id {
            None if epoch < 0 => Ok(()),
            None => Err(ErrorCode::UNKNOWN_MEMBER_ID),
            Some(member_id) => self.member(member_id).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?.check_epoch(epoch),
        }
    }

    /// Returns `true` if no member subscribes to the topic and the retention period has passed since the commit
    /// (KIP-211).
    pub(in crate::broker::group) fn has_expired(
        &self,
        topic: &StrBytes,
        offset: &OffsetAndMetadata,
        now_ms: i64,
        retention_ms: i64,
    ) -> bool {
        offset.is_expired(offset.commit_timestamp_ms, now_ms, retention_ms) && !self.is_subscribed_to(topic)
    }
}

impl ConsumerMember {
    /// Requires the member's current epoch. STALE_MEMBER_EPOCH doesn't mean that the member was fenced: a heartbeat may
    /// have advanced its epoch while the request was in flight, and it can retry with the new one.
    fn check_epoch(&self, epoch: i32) -> Result<(), ErrorCode> {
        match self.is_classic() {
            _ if epoch == self.epoch => Ok(()),
            true => Err(ErrorCode::ILLEGAL_GENERATION),
            false => Err(ErrorCode::STALE_MEMBER_EPOCH),
        }
    }
}
