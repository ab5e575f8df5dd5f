//! Runs a classic group's rebalance, and handles its timeouts.
//!
//! 1. `prepare_rebalance` moves the group to PreparingRebalance and starts the join timer. Members find out from their
//!    next heartbeat, and send JoinGroup.
//! 2. `complete_join` runs when the last member has joined or the timer expires. It starts the next generation,
//!    responds to the parked requests, and starts the sync timer.
//! 3. The leader's SyncGroup makes the group Stable (`sync.rs`). If a member never syncs, `expire_sync` removes it and
//!    starts over.
//!
//! The join phase is a barrier. A consumer revokes partitions before it rejoins, so once all members have rejoined, the
//! leader can reassign those partitions safely. With an eager assignor, consumers revoke everything. With a cooperative
//! one, they keep their partitions, revoke only those that the leader takes away, and rebalance again to hand them over
//! (KIP-429). The coordinator does the same in both cases, and one slow member delays the whole group.

use super::classic::ClassicState;
use super::effect::{Effect, GroupEvent, Removal, Turn};
use super::join;
use super::member::ClassicMember;
use super::shard::GroupShard;
use super::timeline::Incarnation;
use super::timers::{TimerKey, TimerTask};
use super::writes::{Completion, Write};
use crate::machine::logging::loggers::GROUP_METADATA;
use crate::machine::logging::{Value, log};
use crate::wire::{ErrorCode, StrBytes};
use bytes::Bytes;

impl GroupShard {
    /// Starts a rebalance. If one is already in progress, completes its join phase if all members have joined.
    pub(super) fn prepare_rebalance_or_complete_join(
        &mut self,
        turn: &mut Turn<'_>,
        group: Incarnation,
        reason: String,
    ) -> Option<Write> {
        match self.timeline.group(group).can_rebalance() {
            true => self.prepare_rebalance(turn, group, reason),
            false => self.complete_join_if_all_joined(turn, group),
        }
    }

    /// Starts a rebalance. An empty group waits out the initial delay (KIP-134), regardless of who joins. Any other
    /// group waits until all members have joined, for at most the longest rebalance timeout among them.
    pub(super) fn prepare_rebalance(
        &mut self,
        turn: &mut Turn<'_>,
        group: Incarnation,
        reason: String,
    ) -> Option<Write> {
        // The assignment that members are waiting for is already out of date, so tell them to rejoin.
        let state = self.timeline.group(group).state();
        if state == ClassicState::CompletingRebalance {
            self.propagate_error(turn, group, ErrorCode::REBALANCE_IN_PROGRESS);
        }

        let classic = self.timeline.group_mut(group);
        classic.pending_sync.clear();
        classic.transition_to(ClassicState::PreparingRebalance, turn.now_ms());

        let group_id = classic.group_id().clone();
        let generation = classic.generation();
        let timeout_ms = i64::from(classic.rebalance_timeout_ms());
        let all_joined = classic.has_all_members_joined();
        log!(
            turn,
            Info,
            GROUP_METADATA,
            "Preparing to rebalance group {} in state PreparingRebalance with old generation {} (reason: {}).",
            group_id,
            generation,
            reason
        );
        turn.push(Effect::Event(GroupEvent::PreparingRebalance { group: group_id.clone(), generation, reason }));

        self.timers.cancel(&TimerKey::Sync(group_id.clone()));
        let (delay_ms, task) = match state {
            ClassicState::Empty => {
                let delay_ms = i64::from(self.config.initial_rebalance_delay_ms);
                let remaining_ms = (timeout_ms - delay_ms).max(0);
                (delay_ms, TimerTask::InitialDelay { delay_ms, remaining_ms })
            }
            _ if all_joined => return self.complete_join(turn, group),
            _ => (timeout_ms, TimerTask::Plain),
        };
        self.timers.schedule(TimerKey::Join(group_id), turn.now, delay_ms, task);
        None
    }

    /// Completes the join phase if all members have joined. Never cuts the initial delay short.
    pub(super) fn complete_join_if_all_joined(&mut self, turn: &mut Turn<'_>, group: Incarnation) -> Option<Write> {
        let classic = self.timeline.group(group);
        // A group that was empty doesn't know who else is coming, so it keeps waiting even if all its members have
        // joined.
        let is_waiting =
            classic.state() == ClassicState::PreparingRebalance && classic.previous_state != Some(ClassicState::Empty);
        if is_waiting && classic.has_all_members_joined() { self.complete_join(turn, group) } else { None }
    }

    /// Handles the join timeout. The initial delay is extended while new members keep arriving, up to the rebalance
    /// timeout.
    pub(super) fn expire_join(&mut self, turn: &mut Turn<'_>, group_id: &StrBytes, task: TimerTask) {
        let Some(group) = self.timeline.current().group(group_id) else { return };
        if self.timeline.group(group).state() != ClassicState::PreparingRebalance {
            // This timer belongs to an earlier group with the same ID, whose first write failed.
            return;
        }

        if let TimerTask::InitialDelay { delay_ms, remaining_ms } = task {
            let classic = self.timeline.group_mut(group);
            if classic.new_member_added && remaining_ms != 0 {
                classic.new_member_added = false;
                let next_ms = i64::from(self.config.initial_rebalance_delay_ms).min(remaining_ms);
                let remaining_ms = (remaining_ms - delay_ms).max(0);
                let task = TimerTask::InitialDelay { delay_ms: next_ms, remaining_ms };
                return self.timers.schedule(TimerKey::Join(group_id.clone()), turn.now, next_ms, task);
            }
        }

        let write = self.complete_join(turn, group);
        self.append(turn, write);
    }

    /// Starts the next generation with the members that have joined. Dynamic members that haven't are removed, but
    /// static members stay until their sessions expire.
    fn complete_join(&mut self, turn: &mut Turn<'_>, group: Incarnation) -> Option<Write> {
        let classic = self.timeline.group(group);
        let group_id = classic.group_id().clone();
        self.timers.cancel(&TimerKey::Join(group_id.clone()));

        // A static member may just be restarting, so it stays and is included in the assignment (KIP-345).
        let is_absent = |member: &&ClassicMember| !member.is_awaiting_join() && member.group_instance_id().is_none();
        let absent: Vec<StrBytes> =
            classic.members().filter(is_absent).map(|member| member.member_id().clone()).collect();
        if !absent.is_empty() {
            log!(
                turn,
                Info,
                GROUP_METADATA,
                "Group {} removed dynamic members who haven't joined: [{}]",
                group_id,
                Value::list(", ", &absent)
            );
        }
        for member_id in absent {
            self.timeline.group_mut(group).remove(&member_id);
            self.timers.cancel(&TimerKey::Heartbeat(group_id.clone(), member_id.clone()));
            let group = group_id.clone();
            turn.push(Effect::Event(GroupEvent::Removed { group, member_id, why: Removal::DidNotJoin }));
        }

        let classic = self.timeline.group_mut(group);
        if !classic.elect_joined_leader() && classic.members().len() != 0 {
            // Only static members remain and none has rejoined, so wait another rebalance timeout or until their
            // sessions expire.
            let timeout_ms = classic.rebalance_timeout_ms().into();
            self.timers.schedule(TimerKey::Join(group_id), turn.now, timeout_ms, TimerTask::Plain);
            return None;
        }

        classic.init_next_generation(turn.now_ms());
        let generation = classic.generation();

        // No SyncGroup will follow, so write the record now, or the next coordinator would load the old members.
        if classic.state() == ClassicState::Empty {
            let records = vec![classic.to_record(|_| Bytes::new())];
            log!(turn, Info, GROUP_METADATA, "Group {} with generation {} is now empty.", group_id, generation);
            turn.push(Effect::Event(GroupEvent::Emptied { group: group_id, generation }));
            return Some(Write { records, completion: Completion::Nothing });
        }

        // Nothing is written yet. This generation reaches the log along with the leader's assignment.
        log!(
            turn,
            Info,
            GROUP_METADATA,
            "Stabilized group {} generation {} with {} members.",
            group_id,
            generation,
            classic.members().len()
        );
        turn.push(Effect::Event(GroupEvent::Stabilized {
            group: group_id,
            generation,
            protocol: classic.protocol_name().cloned().expect("a group with members has a protocol"),
            leader: classic.leader().cloned().expect("a group with members has a leader"),
            members: classic.member_ids(),
        }));
        self.send_join_responses(turn, group);
        None
    }

    /// Sends every member its JoinGroup response, including the member list for the leader, and starts the sync timer.
    fn send_join_responses(&mut self, turn: &mut Turn<'_>, group: Incarnation) {
        for member_id in self.timeline.group(group).member_ids() {
            let classic = self.timeline.group_mut(group);
            let members = if classic.is_leader(&member_id) { classic.joined_members() } else { Vec::new() };
            let response = join::generation_response(classic, &member_id).with_members(members);
            let parked = classic.take_join(&member_id);
            classic.member_mut(&member_id).expect("the member is in the group").is_new = false;
            classic.pending_sync.insert(member_id.clone());

            self.respond_to_join(turn, parked, response);
            self.schedule_heartbeat(turn, group, &member_id);
        }

        // Without this timer, a leader that sends heartbeats but never an assignment would block the group forever.
        let classic = self.timeline.group(group);
        let key = TimerKey::Sync(classic.group_id().clone());
        let timeout_ms = classic.rebalance_timeout_ms().into();
        self.timers.schedule(key, turn.now, timeout_ms, TimerTask::Generation(classic.generation()));
    }

    /// Handles the sync timeout by removing the members that haven't synced and starting another rebalance.
    pub(super) fn expire_sync(&mut self, turn: &mut Turn<'_>, group_id: &StrBytes, task: TimerTask) {
        let Some(group) = self.timeline.current().group(group_id) else { return };
        let classic = self.timeline.group(group);
        let has_generation = matches!(classic.state(), ClassicState::CompletingRebalance | ClassicState::Stable);
        if task != TimerTask::Generation(classic.generation()) || !has_generation || classic.pending_sync.is_empty() {
            return;
        }

        let unsynced: Vec<StrBytes> = classic.pending_sync_members().cloned().collect();
        for member_id in &unsynced {
            self.timeline.group_mut(group).remove(member_id);
            self.timers.cancel(&TimerKey::Heartbeat(group_id.clone(), member_id.clone()));
            turn.push(Effect::Event(GroupEvent::Removed {
                group: group_id.clone(),
                member_id: member_id.clone(),
                why: Removal::DidNotSync,
            }));
        }

        let reason = format!("Removing [{}] on pending sync request expiration", format_member_ids(&unsynced));
        let write = self.prepare_rebalance(turn, group, reason);
        self.append(turn, write);
    }

    /// Removes a classic member that sent no heartbeat within its session timeout (`session.timeout.ms`), and
    /// rebalances. Also removes a pending member that never joined with its ID.
    pub(super) fn expire_member_session(&mut self, turn: &mut Turn<'_>, group_id: &StrBytes, member_id: &StrBytes) {
        let Some(group) = self.timeline.current().group(group_id) else { return };
        let classic = self.timeline.group_mut(group);

        let write = match classic.member(member_id) {
            // The join phase waits for pending members too, so removing one may complete it.
            None if classic.pending_join.contains(member_id) => {
                classic.remove(member_id);
                self.try_complete_join(turn, group)
            }
            None => None,
            // The member is waiting for the coordinator. Its session restarts with the response.
            Some(member) if member.has_satisfied_heartbeat() => None,
            Some(_) => {
                log!(
                    turn,
                    Info,
                    GROUP_METADATA,
                    "Member {} in group {} has failed, removing it from the group.",
                    member_id,
                    group_id
                );
                turn.push(Effect::Event(GroupEvent::Removed {
                    group: group_id.clone(),
                    member_id: member_id.clone(),
                    why: Removal::SessionExpired,
                }));

                // Fail any parked JoinGroup. If the new member is still alive, it will retry.
                let parked = classic.take_join(member_id);
                classic.remove(member_id);
                let state = classic.state();
                self.respond_to_join(turn, parked, join::error_response("", ErrorCode::UNKNOWN_MEMBER_ID));

                let reason = format!("removing member {member_id} on heartbeat expiration.");
                match state {
                    ClassicState::Stable | ClassicState::CompletingRebalance => {
                        self.prepare_rebalance_or_complete_join(turn, group, reason)
                    }
                    _ => self.try_complete_join(turn, group),
                }
            }
        };
        self.append(turn, write);
    }

    /// Completes the join phase if all members have joined. This also ends the initial delay, because there is no
    /// member left to wait for.
    fn try_complete_join(&mut self, turn: &mut Turn<'_>, group: Incarnation) -> Option<Write> {
        let classic = self.timeline.group(group);
        let all_joined = classic.state() == ClassicState::PreparingRebalance && classic.has_all_members_joined();
        if all_joined { self.complete_join(turn, group) } else { None }
    }

    /// Restarts a member's session timer.
    pub(super) fn schedule_heartbeat(&mut self, turn: &Turn<'_>, group: Incarnation, member_id: &StrBytes) {
        let classic = self.timeline.group(group);
        let Some(member) = classic.member(member_id) else { return };
        let key = TimerKey::Heartbeat(classic.group_id().clone(), member_id.clone());
        self.timers.schedule(key, turn.now, member.session_timeout_ms().into(), TimerTask::Plain);
    }
}

/// Formats member IDs as a comma-separated list.
pub(super) fn format_member_ids(member_ids: &[StrBytes]) -> String {
    let texts: Vec<&str> = member_ids.iter().map(StrBytes::as_str).collect();
    texts.join(", ")
}
