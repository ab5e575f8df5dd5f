//! Typed events that a machine reports besides its facts.
//!
//! Like log lines, they aren't in the trace or its hash, and they aren't released, so adding one doesn't break saves or
//! programs.

use super::Ctx;
use crate::base::reports::ElectionReason;
use crate::base::{Countdown, TopicPartition};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MachineEvent {
    /// The controller chose a partition's new leader. The change hasn't been committed yet, and may never be.
    LeaderChosen(TopicPartition, LeaderChoice),
    /// The controller is fencing this broker, because its session expired.
    BrokerSessionExpired(i32, Countdown),
    /// A leader is asking to remove this follower from the ISR, because it didn't catch up in time.
    FollowerLagged(TopicPartition, i32, Countdown),
    /// A group coordinator couldn't append to this partition, because the batch was larger than `max.message.bytes`.
    GroupWriteTooLarge(TopicPartition),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LeaderChoice {
    pub leader: i32,
    /// The partition epoch after the change.
    pub partition_epoch: i32,
    pub reason: ElectionReason,
}

impl MachineEvent {
    /// Reports the event to the simulation.
    pub fn report(self, ctx: &mut Ctx<'_>) {
        if let Some(events) = &mut ctx.events {
            events.push(self);
        }
    }
}

/// Collects the machine's events, which are otherwise discarded.
#[inline]
pub fn with_events<'a>(ctx: Ctx<'a>, events: &'a mut Vec<MachineEvent>) -> Ctx<'a> {
    Ctx { events: Some(events), ..ctx }
}
