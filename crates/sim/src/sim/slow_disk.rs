//! A broker's slow disk. It serves one request at a time: a write from a producer or a leader, or a read for a
//! follower. Everything else continues, including heartbeats, so the broker keeps its leaderships.

use super::TraceKind;
use super::net::{LaneItem, Side};
use super::world::{ScheduledAction, World};
use crate::base::{ConnId, EventId, HostId, SimDuration, SimTime};
use crate::wire::{ApiKey, Message, RequestKind, ResponseKind, request_head};
use uuid::Uuid;

/// What a healthy disk needs for one partition's records, on top of their size.
pub(super) const ACCESS_TIME: SimDuration = SimDuration(100);

/// That's 1 GB per second.
const BYTES_PER_MICROSECOND: u64 = 1_000;

/// Waiting requests are checked this often, in case the disk has been repaired.
const RECHECK_INTERVAL_US: u64 = 1_000_000;

const METADATA_TOPIC_ID: Uuid = Uuid::from_u128(1);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct DiskQueue {
    pub(super) free_at: SimTime,
    /// The message that the disk is working on, and when it will be done.
    current: Option<(EventId, SimTime)>,
}

impl DiskQueue {
    pub(super) fn add_work(&mut self, now: SimTime, work: SimDuration) {
        self.free_at = self.free_at.max(now) + work;
    }
}

/// Returns how many partitions have records in a message, and the size of those records. The metadata log doesn't
/// count.
pub(super) fn records_in(message: &Message) -> (u64, u64) {
    let add = |(partitions, bytes): (u64, u64), records: &Option<bytes::Bytes>| match records {
        Some(records) if !records.is_empty() => (partitions + 1, bytes + records.len() as u64),
        _ => (partitions, bytes),
    };
    match message {
        Message::Request(request) if let RequestKind::Produce(body) = &request.body => {
            body.topic_data.iter().flat_map(|it| &it.partition_data).map(|it| &it.records).fold((0, 0), add)
        }
        Message::Response(response) if let ResponseKind::Fetch(body) = &response.body => {
            let topics = body.responses.iter().filter(|it| it.topic_id != METADATA_TOPIC_ID);
            topics.flat_map(|it| &it.partitions).map(|it| &it.records).fold((0, 0), add)
        }
        Message::Response(response) if response.api == ApiKey::ShareFetch => (0, response.size() as u64),
        // A real client's request is still encoded.
        Message::Frame(frame) if request_head(frame).is_some_and(|(api, ..)| api == ApiKey::Produce as i16) => {
            (1, frame.len() as u64)
        }
        _ => (0, 0),
    }
}

impl World {
    /// Holds the next arrival from `from` at `to` until a slow disk is done with it. Returns `true` if it has to wait.
    pub(super) fn hold_for_slow_disk(&mut self, conn: ConnId, side: Side, from: HostId, to: HostId) -> bool {
        let slowdown = |id: HostId| Some(self.host(id)).filter(|host| host.is_running).map_or(1, |host| host.slow_disk);
        let owner = if slowdown(from) > slowdown(to) { from } else { to };
        if slowdown(owner) == 1 || self.broker_on(to).is_none() {
            return false;
        }
        let Some(front) = self.connections.get(conn).and_then(|connection| connection.front(side)) else {
            return false;
        };
        let LaneItem::Message(message) = &front.payload else { return false };
        let (partitions @ 1.., bytes) = records_in(message) else { return false };
        let work = (ACCESS_TIME * partitions + SimDuration(bytes / BYTES_PER_MICROSECOND)) * u64::from(slowdown(owner));
        let (sent, now) = (front.sent, self.now());
        let disk = &mut self.host_mut(owner).disk_queue;
        let until = match disk.current {
            Some((current, done)) if current == sent && done <= now => return false,
            Some((current, done)) if current == sent => done,
            _ if disk.free_at > now => disk.free_at,
            _ => {
                let done = now + work;
                *disk = DiskQueue { free_at: done, current: Some((sent, done)) };
                self.emit(Some(to), Some(sent), TraceKind::Delayed { sent, arrives: Some(done) });
                done
            }
        };
        // Every waiting request is due at the same moment, so the scheduler keeps them in order.
        let next_check = SimTime((now.0 + 1).next_multiple_of(RECHECK_INTERVAL_US));
        self.scheduler.plan(until.min(next_check), ScheduledAction::Arrival(conn, side));
        true
    }
}
