//! Counts the records that were sent with `acks=0` and never stored. Their producer sees no error.

use crate::base::{ConnId, HostId};
use crate::machine::Fact;
use crate::sim::{TraceEvent, TraceKind};
use crate::wire::{Message, RequestKind, records};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(super) struct Unstored {
    connections: BTreeMap<ConnId, Connection>,
    by_producer: BTreeMap<HostId, u64>,
}

/// A connection that has carried a write with `acks=0`.
#[derive(Clone, Debug)]
struct Connection {
    producer: HostId,
    /// The checksum and record count of each batch that hasn't been appended.
    batches: Vec<(u32, u64)>,
    is_closed_by_producer: bool,
    is_closed_by_broker: bool,
}

impl Connection {
    fn new(producer: HostId) -> Self {
        Self { producer, batches: Vec::new(), is_closed_by_producer: false, is_closed_by_broker: false }
    }
}

impl Unstored {
    pub(super) fn of(&self, producer: HostId) -> u64 {
        self.by_producer.get(&producer).copied().unwrap_or(0)
    }

    pub(super) fn total(&self) -> u64 {
        self.by_producer.values().sum()
    }

    /// Reads the events since the last call. A throttled batch can wait for a long time, so a batch counts only once
    /// the broker's end of its connection has closed. A broker closes it whenever it rejects such a write.
    pub(super) fn read(&mut self, events: &[TraceEvent]) {
        for event in events {
            self.read_event(event);
        }
        for connection in self.connections.values_mut().filter(|it| it.is_closed_by_broker) {
            let count: u64 = connection.batches.drain(..).map(|(_, count)| count).sum();
            *self.by_producer.entry(connection.producer).or_default() += count;
        }
        self.connections.retain(|_, it| !(it.is_closed_by_broker && it.is_closed_by_producer));
    }

    fn read_event(&mut self, event: &TraceEvent) {
        match &event.kind {
            TraceKind::Sent { packet, message: Message::Request(request) } => {
                if let RequestKind::Produce(body) = &request.body
                    && body.acks == 0
                {
                    let partitions = body.topic_data.iter().flat_map(|it| &it.partition_data);
                    let headers = partitions.filter_map(|it| records::header(it.records.as_deref()?).ok());
                    let entry = self.connections.entry(packet.conn).or_insert_with(|| Connection::new(packet.from));
                    entry.batches.extend(headers.map(|it| (it.crc, u64::from(it.record_count.unsigned_abs()))));
                }
            }
            TraceKind::Fact(Fact::Appended { crc, .. } | Fact::Rewritten { sent_crc: crc, .. }) => {
                for connection in self.connections.values_mut() {
                    connection.batches.retain(|(sent, _)| sent != crc);
                }
            }
            TraceKind::Disconnected { conn } => match self.connections.get_mut(conn) {
                Some(connection) if event.host == Some(connection.producer) => connection.is_closed_by_producer = true,
                Some(connection) => connection.is_closed_by_broker = true,
                None => {}
            },
            _ => {}
        }
    }
}
