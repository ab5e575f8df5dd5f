//! The scene's view of a message in flight: what to draw, and where.

use super::Scene;
use super::clients::acks_label;
use super::hosts::Role;
use crate::base::names::HTTP_API;
use crate::base::{EventId, SimDuration, SimTime, TopicPartition};
use crate::stage::Station;
use crate::text::count;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The number of records drawn on an envelope. The rest appear as a count.
pub const MAX_DRAWN_RECORDS: usize = 3;

/// The maximum number of characters of a request's path to show on its envelope.
const MAX_LABEL_LEN: usize = 32;

/// The APIs that a node calls on a controller in its role as a broker.
const BROKER_TO_CONTROLLER_APIS: [&str; 6] = [
    "BrokerHeartbeat",
    "BrokerRegistration",
    "AlterPartition",
    "AllocateProducerIds",
    "AssignReplicasToDirs",
    "Envelope",
];

/// The APIs that group members call on coordinators.
const GROUP_APIS: [&str; 8] = [
    "FindCoordinator",
    "JoinGroup",
    "SyncGroup",
    "Heartbeat",
    "LeaveGroup",
    "OffsetCommit",
    "OffsetFetch",
    "ConsumerGroupHeartbeat",
];

/// The messages that ZooKeeper servers use to replicate a client's write.
const ZOOKEEPER_BROADCAST_MESSAGES: [&str; 4] = ["request", "proposal", "ack", "commit"];

/// Error codes that are a normal part of a rebalance. They tell a member what to do next and aren't rejections.
const REBALANCE_SIGNALS: [&str; 2] = ["REBALANCE_IN_PROGRESS", "MEMBER_ID_REQUIRED"];

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PacketView {
    /// The event that sent it.
    pub id: EventId,
    /// The sending host.
    pub from: u32,
    /// The receiving host.
    pub to: u32,
    /// The API name, such as `Produce`. For HTTP, the first line, such as `GET /subjects` or `200 OK`.
    pub api: Arc<str>,
    pub version: i16,
    pub correlation_id: i32,
    pub response: bool,
    pub sent: SimTime,
    /// When it will arrive unless it's delayed or lost.
    pub arrives: SimTime,
    /// When to stop drawing it: its arrival time, including any delay. `None` while that's unknown, and zero once
    /// the player knows that it was lost.
    pub until: Option<SimTime>,
    /// The size on the wire, in bytes.
    pub size: u32,
    pub cargo: MessagePayload,
    /// Kafka's name for the first error that it carries.
    pub error: Option<String>,
    /// Whether it concerns the metadata log and its quorum rather than data.
    pub metadata: bool,
    /// Whether it travels between brokers.
    pub replication: bool,
    /// What it means.
    pub signal: super::Signal,
    /// The conversation that it belongs to.
    pub channel: super::Channel,
    /// What it says about each of its first twelve partitions.
    pub parts: Vec<super::PartitionSignal>,
}

/// A message's [`PacketView::until`] once it's lost. The struct is released, so it can't get a field for that.
pub(crate) const LOST: Option<SimTime> = Some(SimTime(0));

/// When a message arrives, if it does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrival {
    /// The arrival time, including any delay.
    At(SimTime),
    /// It's delayed, and its arrival time isn't known yet.
    Waiting,
    Lost,
}

impl Arrival {
    pub fn of(packet: &PacketView) -> Self {
        match packet.until {
            LOST if packet.arrives.0 > 0 => Self::Lost,
            Some(at) => Self::At(at),
            None => Self::Waiting,
        }
    }
}

/// The part of a message's payload that the stage shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MessagePayload {
    /// Records. An empty fetch has none.
    Data {
        /// The partitions in the message, in order.
        partitions: Vec<TopicPartition>,
        /// The keys of the first [`MAX_DRAWN_RECORDS`] records.
        riders: Vec<Option<Arc<str>>>,
        /// The first value that the user wrote.
        text: Option<Arc<str>>,
        /// The total number of records.
        records: u32,
    },
    /// A produce response.
    Ack {
        /// The request's `acks`.
        acks: i16,
        /// The partitions in the message, in order.
        partitions: Vec<TopicPartition>,
    },
    /// A request or response about the cluster.
    Metadata,
    /// A ZooKeeper message, or a controller message in ZooKeeper mode.
    Words {
        /// The text on its envelope.
        label: Arc<str>,
        /// A one-line summary.
        summary: Arc<str>,
    },
}

impl PacketView {
    /// Returns how far the message has traveled at `now`, from 0 to 1. It depends only on the time, so any moment can
    /// be drawn without replaying earlier ones.
    pub fn progress(&self, now: f64) -> f64 {
        let (sent, arrives) = (self.sent.0 as f64, self.arrives.0 as f64);
        if arrives <= sent { 1.0 } else { ((now - sent) / (arrives - sent)).clamp(0.0, 1.0) }
    }

    pub fn in_flight(&self, now: f64) -> bool {
        self.sent.0 as f64 <= now && self.until.is_none_or(|until| now < until.0 as f64)
    }

    /// Returns the message's endpoints on the stage. On a combined node, quorum traffic belongs to the controller, and
    /// a heartbeat goes from the broker to the controller.
    pub fn stations(&self, scene: &Scene) -> Option<(Station, Station)> {
        let controller = |host: u32| scene.controllers.iter().find(|(_, c)| c.host == host).map(|(id, _)| *id);
        let station = |host: u32, as_controller: bool| {
            let role = scene.hosts.get(&host)?.role;
            Some(match role {
                Role::Broker(id) => match controller(host).filter(|_| as_controller) {
                    Some(id) => Station::Controller(id),
                    None => Station::Broker(id),
                },
                Role::Controller(id) | Role::ZooKeeper(id) => Station::Controller(id),
                _ => Station::Client(host),
            })
        };
        let is_broker_api = BROKER_TO_CONTROLLER_APIS.contains(&&*self.api);
        let (client_host, server_host) = if self.response { (self.to, self.from) } else { (self.from, self.to) };
        let (client, server) =
            (station(client_host, self.metadata && !is_broker_api)?, station(server_host, self.metadata)?);
        Some(if self.response { (server, client) } else { (client, server) })
    }

    /// Returns the first partition in the message.
    pub fn first_partition(&self) -> Option<&TopicPartition> {
        match &self.cargo {
            MessagePayload::Data { partitions, .. } | MessagePayload::Ack { partitions, .. } => partitions.first(),
            MessagePayload::Metadata | MessagePayload::Words { .. } => None,
        }
    }

    /// Returns whether this is background traffic: a heartbeat, a ping, an empty follower or metadata fetch, or a
    /// message that ZooKeeper servers exchange to agree on a write.
    pub fn is_idle(&self) -> bool {
        let is_empty = matches!(
            self.cargo,
            MessagePayload::Data { records: 0, .. } | MessagePayload::Metadata | MessagePayload::Words { .. }
        );
        let is_between_servers = self.metadata || self.replication;
        let is_heartbeat = matches!(&*self.api, "BrokerHeartbeat" | "Heartbeat" | "ping" | "quorum ping");
        let is_broadcast = self.is_zookeeper() && ZOOKEEPER_BROADCAST_MESSAGES.contains(&&*self.api);
        self.error.is_none()
            && is_empty
            && ((&*self.api == "Fetch" && is_between_servers) || is_heartbeat || is_broadcast)
    }

    /// Returns whether it carries records to a log or a consumer, or acknowledges a write.
    pub fn is_record_traffic(&self) -> bool {
        !self.replication
            && matches!(self.cargo, MessagePayload::Data { records: 1.., .. } | MessagePayload::Ack { .. })
    }

    /// Returns whether it's between a group member and its coordinator.
    pub fn is_group_traffic(&self) -> bool {
        GROUP_APIS.contains(&&*self.api)
    }

    /// Returns whether it's HTTP, which has no API versions or correlation IDs.
    pub fn is_http(&self) -> bool {
        self.version == HTTP_API
    }

    /// Returns whether it's a ZooKeeper message, which has no API version.
    pub fn is_zookeeper(&self) -> bool {
        self.version == crate::base::names::ZOOKEEPER_API
    }

    /// Returns whether it carries an error other than the `REBALANCE_SIGNALS`.
    pub fn is_rejection(&self) -> bool {
        self.error.as_ref().is_some_and(|error| !REBALANCE_SIGNALS.contains(&error.as_str()))
    }

    /// Returns the text on its envelope: the API, the coordinator's signal, or the value that the user sent.
    pub fn label(&self) -> std::borrow::Cow<'_, str> {
        match self.error.as_deref() {
            Some("REBALANCE_IN_PROGRESS") => "rebalance!".into(),
            Some("MEMBER_ID_REQUIRED") => "member ID".into(),
            _ => match &self.cargo {
                MessagePayload::Data { text: Some(text), .. } => format!("“{text}”").into(),
                MessagePayload::Words { label, .. } => (&**label).into(),
                _ => match self.api.char_indices().nth(MAX_LABEL_LEN) {
                    Some((end, _)) => format!("{}…", &self.api[..end]).into(),
                    None => (&*self.api).into(),
                },
            },
        }
    }

    /// Returns a short description of its payload, such as `2 records for orders-0`.
    pub fn summary(&self) -> String {
        if let Some(error) = self.error.as_ref().filter(|_| !self.is_zookeeper()) {
            return if self.is_rejection() { format!("rejected: {error}") } else { error.clone() };
        }
        match &self.cargo {
            MessagePayload::Data { records: 0, .. } if self.response => "no new records".into(),
            MessagePayload::Data { records: 0, partitions, .. } => {
                format!("fetching {}", format_partitions(partitions))
            }
            MessagePayload::Data { records, partitions, .. } => {
                format!(
                    "{} {} {}",
                    records_text(u64::from(*records)),
                    self.preposition(),
                    format_partitions(partitions)
                )
            }
            MessagePayload::Ack { acks, partitions } => {
                format!("acks={} for {}", acks_label(*acks), format_partitions(partitions))
            }
            MessagePayload::Words { summary, .. } => summary.to_string(),
            MessagePayload::Metadata => String::new(),
        }
    }

    /// Returns its travel time.
    pub fn travel(&self) -> SimDuration {
        self.arrives.since(self.sent)
    }

    fn preposition(&self) -> &'static str {
        if self.response { "from" } else { "for" }
    }
}

/// Formats a record count, such as `1 record` or `2 records`.
pub fn records_text(n: u64) -> String {
    count(n as i64, "record")
}

fn format_partitions(partitions: &[TopicPartition]) -> String {
    match partitions {
        [] => "nothing".into(),
        [only] => only.to_string(),
        [first, rest @ ..] if rest.len() < 3 => rest.iter().fold(first.to_string(), |text, tp| format!("{text}, {tp}")),
        [first, rest @ ..] => format!("{first} and {} more", rest.len()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packet(sent: u64, arrives: u64) -> PacketView {
        PacketView {
            id: EventId(7),
            from: 1,
            to: 0,
            api: "Produce".into(),
            version: 13,
            correlation_id: 3,
            response: false,
            sent: SimTime(sent),
            arrives: SimTime(arrives),
            until: Some(SimTime(arrives)),
            size: 120,
            cargo: MessagePayload::Data {
                partitions: vec![TopicPartition::new("orders", 0)],
                riders: vec![None],
                text: None,
                records: 1,
            },
            error: None,
            metadata: false,
            replication: false,
            signal: Default::default(),
            channel: Default::default(),
            parts: Vec::new(),
        }
    }

    #[test]
    fn progress_depends_only_on_send_time_arrival_time_and_now() {
        let p = packet(100, 300);
        assert_eq!([50.0, 100.0, 150.0, 300.0, 900.0].map(|t| p.progress(t)), [0.0, 0.0, 0.25, 1.0, 1.0]);
        assert_eq!([99.0, 100.0, 299.0, 300.0].map(|t| p.in_flight(t)), [false, true, true, false]);
        let held = PacketView { until: None, ..packet(100, 300) };
        assert_eq!(
            (held.progress(900.0), held.in_flight(900.0)),
            (1.0, true),
            "a delayed message waits at its destination"
        );
        assert_eq!(packet(5, 5).progress(5.0), 1.0, "a message with no travel time has arrived");
    }

    #[test]
    fn summaries_describe_the_payload_and_its_partitions() {
        let mut p = packet(0, 1);
        assert_eq!(p.summary(), "1 record for orders-0");
        p.error = Some("NOT_ENOUGH_REPLICAS".into());
        assert_eq!(p.summary(), "rejected: NOT_ENOUGH_REPLICAS");
        p.error = None;
        p.cargo = MessagePayload::Ack { acks: -1, partitions: (0..5).map(|n| TopicPartition::new("t", n)).collect() };
        assert_eq!(p.summary(), "acks=all for t-0 and 4 more");
    }
}
