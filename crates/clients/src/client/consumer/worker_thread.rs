//! An application that hands its records to one worker thread, while its poll loop keeps polling.
//!
//! The consumer can't see the queue. It counts a record as consumed as soon as `poll` returns it, so every commit of its
//! position covers queued records too. Only [`Commits::Each`] commits what the worker has finished.

use super::application::PolledRecord;
use super::{Commits, Consumer, Offsets};
use crate::base::SimTime;
use crate::machine::Ctx;
use std::collections::VecDeque;

/// The worker thread and its unbounded queue.
#[derive(Clone, Debug, Default)]
pub(super) struct WorkerThread {
    /// The records that it has yet to finish, starting with the current one.
    pub(super) queue: VecDeque<PolledRecord>,
    /// When it will finish the current record.
    until: Option<SimTime>,
    /// The offsets after its finished records, until the poll loop commits them.
    finished_offsets: Offsets,
    /// Whether the loop has committed since its last poll.
    has_committed: bool,
}

impl WorkerThread {
    /// Whether it has records to process or offsets to commit.
    pub(super) fn is_busy(&self) -> bool {
        !self.queue.is_empty() || !self.finished_offsets.is_empty()
    }
}

impl Consumer {
    /// Lets the worker thread process the records that are due.
    pub(super) fn run_worker(&mut self, ctx: &mut Ctx<'_>) {
        while !self.is_closing() && !self.application.worker.queue.is_empty() {
            let worker = &mut self.application.worker;
            let until =
                *worker.until.get_or_insert_with(|| ctx.now() + self.config.application.sample_processing_time(ctx));
            if until > ctx.now() {
                return self.wake(until);
            }
            worker.until = None;
            let record = worker.queue.pop_front().expect("the queue isn't empty");
            if record.is_poison {
                return self.crash(record.failure_message(), ctx);
            }
            self.report_processed(&record, 1, ctx);
            if self.config.application.commits == Commits::Each {
                self.application
                    .worker
                    .finished_offsets
                    .insert(record.partition, (record.offset + 1, Some(record.epoch)));
            }
        }
    }

    /// Commits what the worker has finished in the partitions that are still assigned. Returns whether it started a commit.
    pub(super) fn commit_finished_offsets(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let worker = &mut self.application.worker;
        // The loop polls between two commits, so a fast worker can't keep it from polling.
        if std::mem::take(&mut worker.has_committed) {
            self.needs_another_round |= !worker.finished_offsets.is_empty();
            return false;
        }
        let mut offsets = std::mem::take(&mut worker.finished_offsets);
        offsets.retain(|tp, _| self.subscription.get(tp).is_some());
        if offsets.is_empty() {
            return false;
        }
        worker.has_committed = true;
        self.commit_and_wait(offsets, ctx);
        true
    }
}
