//! Closes the consumer (`close()`).
//!
//! The steps run in this order: commit the positions if auto-commit is enabled, revoke the partitions, leave the
//! group, close the fetch sessions, and close the connections. Instead of the commit, a share consumer closes its share
//! sessions, with its last acknowledgments.

use super::{Consumer, ConsumerRequestContext};
use crate::base::{SimDuration, SimTime};
use crate::machine::Ctx;
use crate::wire::messages::FetchRequest;
use crate::wire::{ApiKey, RequestKind};

/// `ConsumerUtils.DEFAULT_CLOSE_TIMEOUT_MS`.
const CLOSE_TIMEOUT: SimDuration = SimDuration::from_secs(30);

/// The progress of `close()`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Closing {
    stage: Stage,
    deadline: SimTime,
    /// The number of outstanding requests to close fetch sessions.
    pending_session_closes: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// Waiting for the final commit.
    Committing,
    /// Waiting for the rebalance listener.
    Revoking,
    /// Waiting for the LeaveGroup response.
    Leaving,
    ClosingSessions,
}

impl Consumer {
    /// Calls `close()` immediately, whatever the application is doing. See [`Consumer::shut_down`] for a graceful shutdown.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        if self.closing.is_none() {
            self.start_closing(ctx);
            self.drive(ctx);
        }
    }

    pub(super) fn start_closing(&mut self, ctx: &mut Ctx<'_>) {
        let deadline = ctx.now() + CLOSE_TIMEOUT;
        self.closing = Some(Closing { stage: Stage::Committing, deadline, pending_session_closes: 0 });
        self.close_share();
        let offsets = self.positions_to_commit();
        if self.config.is_auto_commit_enabled() && !offsets.is_empty() {
            self.commit_sync(offsets, ctx);
        }
    }

    /// Advances the consumer's close: it commits, revokes its partitions, leaves the group, and closes its sessions.
    pub(super) fn continue_closing(&mut self, ctx: &mut Ctx<'_>) {
        let Some(Closing { stage, deadline, pending_session_closes }) = self.closing else { return };
        let has_timed_out = deadline <= ctx.now();
        if !has_timed_out {
            self.wake(deadline);
        }
        match stage {
            Stage::Committing => {
                if self.is_share() && !has_timed_out {
                    self.drive_share_sessions(ctx);
                    if self.has_share_sessions() {
                        return;
                    }
                } else if self.membership.is_some() && !has_timed_out {
                    self.drive_commits(ctx);
                    if self.commits.is_sync_in_progress() || self.commits.is_any_pending() {
                        return;
                    }
                }
                if self.membership.is_some() {
                    self.drop_assignment(ctx);
                }
                self.enter_closing_stage(Stage::Revoking);
            }
            Stage::Revoking if self.is_in_listener(ctx) => {}
            Stage::Revoking => {
                if self.membership.is_some() && self.custom_assignor.is_none() {
                    self.leave("the consumer is being closed", ctx);
                }
                self.enter_closing_stage(Stage::Leaving);
            }
            Stage::Leaving if self.leaves_in_flight > 0 && !has_timed_out => {}
            Stage::Leaving => {
                let sent = self.close_sessions(ctx);
                self.enter_closing_stage(Stage::ClosingSessions);
                self.closing.as_mut().expect("`closing` was checked above").pending_session_closes = sent;
            }
            Stage::ClosingSessions if pending_session_closes > 0 && !has_timed_out => {}
            Stage::ClosingSessions => {
                self.net.close(ctx);
                self.has_exited = true;
                ctx.exit();
            }
        }
    }

    fn enter_closing_stage(&mut self, stage: Stage) {
        self.closing.as_mut().expect("the consumer is closing").stage = stage;
        self.needs_another_round = true;
    }

    /// Asks the brokers to close their fetch sessions. Returns the number of requests sent.
    fn close_sessions(&mut self, ctx: &mut Ctx<'_>) -> usize {
        let mut sent = 0;
        for (node, session) in std::mem::take(&mut self.fetch_sessions) {
            let is_known = self.net.metadata().brokers().contains_key(&node);
            if session.is_established() && is_known && self.net.ready(node, ctx) {
                let request = FetchRequest::default()
                    .with_max_wait_ms(self.config.fetch_max_wait.as_millis() as i32)
                    .with_min_bytes(self.config.fetch_min_bytes)
                    .with_max_bytes(self.config.fetch_max_bytes)
                    .with_isolation_level(i8::from(self.config.read_committed))
                    .with_session_id(session.id())
                    .with_session_epoch(-1);
                sent += 1;
                let context = Some(ConsumerRequestContext::CloseSession);
                self.net.send(node, ApiKey::Fetch, context, ctx, |_| RequestKind::Fetch(request));
            }
        }
        sent
    }

    pub(super) fn on_fetch_session_closed(&mut self) {
        if let Some(closing) = &mut self.closing {
            closing.pending_session_closes = closing.pending_session_closes.saturating_sub(1);
        }
    }
}
