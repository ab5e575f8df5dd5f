//! Writes one record per second to the target's `heartbeats` topic (`MirrorHeartbeatConnector`).
//!
//! It runs even for a direction that isn't enabled. The topic is always mirrored, so `A.heartbeats` on B shows whether
//! records are arriving from A, and with how much delay.

use super::clients::{AdminRunner, Timer, Writer, open_log};
use super::{Flow, task_report};
use crate::base::{SimTime, earlier};
use crate::client::TaskReport;
use crate::machine::{Ctx, Input};
use crate::wire::mirror_records::Heartbeat;
use std::sync::Arc;

pub(super) const TOPIC: &str = "heartbeats";

#[derive(Clone, Debug)]
pub(super) struct HeartbeatTask {
    flow: Arc<Flow>,
    admin: AdminRunner,
    writer: Writer,
    has_topic: bool,
    emit_timer: Timer,
}

impl HeartbeatTask {
    pub(super) fn new(flow: &Arc<Flow>, ctx: &mut Ctx<'_>) -> Self {
        let admin = format!("{}|MirrorHeartbeatConnector|heartbeats-target-admin", flow.name());
        Self {
            flow: flow.clone(),
            admin: AdminRunner::new(&flow.target, admin, ctx),
            writer: Writer::new(
                &flow.target,
                "connector-producer-MirrorHeartbeatConnector-0",
                &flow.config.producer,
                ctx,
            ),
            has_topic: false,
            emit_timer: Timer::default(),
        }
    }

    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        self.admin.handle(input, ctx);
        self.writer.handle(input, ctx);
        let Flow { source, target, config } = &*self.flow;
        if !self.has_topic {
            let topic = target.compacted_topic(TOPIC.into(), 1, config.heartbeats_replication_factor);
            self.has_topic = self.admin.run(ctx, |admin| open_log(admin, &topic)).is_some();
            self.emit_timer = Timer::after(config.emit_heartbeats_interval.filter(|_| self.has_topic), ctx);
        }
        if self.emit_timer.take_if_due(ctx) {
            let (source, target) = (source.alias.clone(), target.alias.clone());
            self.writer.append(TOPIC, Heartbeat { source, target, timestamp_ms: ctx.wall_clock_ms() }.record(), ctx);
            self.emit_timer = Timer::after(config.emit_heartbeats_interval, ctx);
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        earlier(earlier(self.admin.next_deadline(), self.writer.next_deadline()), self.emit_timer.0)
    }

    /// Returns why the last admin call failed.
    pub(super) fn error(&self) -> Option<&str> {
        self.admin.last_error.as_deref()
    }

    pub(super) fn report(&self) -> TaskReport {
        let detail = format!("{} to {}", self.writer.client.acked(), self.flow.target.alias);
        task_report("heartbeat".into(), self.has_topic, detail, self.error())
    }
}
