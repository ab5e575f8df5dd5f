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
    until: SimTime,
    /// The number of outstanding requests to close fetch sessions.
    sessions: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// Waiting for the final commit.
    Committing,
    /// Waiting for the rebalance listener.
    Revoking,
    /// Waiting for the LeaveGroup response.
    Leaving,
    /// Closing the fetch sessions.
    Sessions,
}

impl Consumer {
    /// Calls `close()` immediately, whatever the application is doing. See [`Consumer::shut_down`] for a graceful shutdown.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        if self.closing.is_none() {
            self.begin_closing(ctx);
            self.drive(ctx);
        }
    }

    pub(super) fn begin_closing(&mut self, ctx: &mut Ctx<'_>) {
        let until = ctx.now() + CLOSE_TIMEOUT;
        self.closing = Some(Closing { stage: Stage::Committing, until, sessions: 0 });
        self.close_share();
        let offsets = self.positions_to_commit();
        if self.config.commits_by_itself() && !offsets.is_empty() {
            self.commit_sync(offsets, ctx);
        }
    }

    pub(super) fn go_on_closing(&mut self, ctx: &mut Ctx<'_>) {
        let Some(Closing { stage, until, sessions }) = self.closing else { return };
        let late = until <= ctx.now();
        if !late {
            self.wake(until);
        }
        match stage {
            Stage::Committing => {
                if self.is_share() && !late {
                    self.drive_share_sessions(ctx);
                    if self.has_share_sessions() {
                        return;
                    }
                } else if self.membership.is_some() && !late {
                    self.drive_commits(ctx);
                    if self.commits.is_waited_for() || self.commits.is_any_pending() {
                        return;
                    }
                }
                if self.membership.is_some() {
                    self.drop_assignment(ctx);
                }
                self.enter(Stage::Revoking);
            }
            Stage::Revoking if self.is_in_listener(ctx) => {}
            Stage::Revoking => {
                if self.membership.is_some() && self.own_assignor.is_none() {
                    self.leave("the consumer is being closed", ctx);
                }
                self.enter(Stage::Leaving);
            }
            Stage::Leaving if self.leaving > 0 && !late => {}
            Stage::Leaving => {
                let sent = self.close_sessions(ctx);
                self.enter(Stage::Sessions);
                self.closing.as_mut().expect("`closing` was checked above").sessions = sent;
            }
            Stage::Sessions if sessions > 0 && !late => {}
            Stage::Sessions => {
                self.net.close(ctx);
                self.dead = true;
                ctx.exit();
            }
        }
    }

    fn enter(&mut self, stage: Stage) {
        self.closing.as_mut().expect("the consumer is closing").stage = stage;
        self.again = true;
    }

    /// Asks the brokers to close their fetch sessions. Returns the number of requests sent.
    fn close_sessions(&mut self, ctx: &mut Ctx<'_>) -> usize {
        let mut sent = 0;
        for (node, session) in std::mem::take(&mut self.sessions) {
            let is_known = self.net.metadata().brokers().contains_key(&node);
            if session.stands() && is_known && self.net.ready(node, ctx) {
                let request = FetchRequest::default()
                    .with_max_wait_ms(self.config.fetch_max_wait.as_millis() as i32)
                    .with_min_bytes(self.config.fetch_min_bytes)
                    .with_max_bytes(self.config.fetch_max_bytes)
                    .with_isolation_level(i8::from(self.config.read_committed))
                    .with_session_id(session.id())
                    .with_session_epoch(-1);
                sent += 1;
                let tied = Some(ConsumerRequestContext::CloseSession);
                self.net.send(node, ApiKey::Fetch, tied, ctx, |_| RequestKind::Fetch(request));
            }
        }
        sent
    }

    pub(super) fn session_closed(&mut self) {
        if let Some(closing) = &mut self.closing {
            closing.sessions = closing.sessions.saturating_sub(1);
        }
    }
}
