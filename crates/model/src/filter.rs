//! Filters the rows of the Tables and Messages tabs.

use crate::base::{Sort, TopicPartition};
use crate::scene::{MessagePayload, PacketView, PartitionView, Scene, is_real_client, is_system_topic};

/// The filter for the messages to and from real clients.
pub const REAL_CLIENTS: &str = "real clients";

/// Text that a row must contain, in any case.
#[derive(Debug)]
pub struct Filter(String);

impl Filter {
    pub fn new(text: &str) -> Self {
        Self(text.trim().to_lowercase())
    }

    pub fn matches(&self, text: &str) -> bool {
        self.0.is_empty() || text.to_lowercase().contains(&self.0)
    }

    /// Returns the matching partitions, with those of Kafka's internal topics last.
    pub fn partitions<'a>(&self, scene: &'a Scene) -> Vec<(&'a TopicPartition, &'a PartitionView)> {
        let mut rows: Vec<_> =
            scene.partitions.iter().filter(|(tp, _)| self.0.is_empty() || self.matches(&tp.to_string())).collect();
        rows.order_by_key(|(tp, _)| (is_system_topic(&tp.topic), *tp));
        rows
    }

    /// Matches a message's route, type, and content, including the partitions that its summary only counts.
    pub fn matches_message(&self, packet: &PacketView, scene: &Scene) -> bool {
        let partitions = match &packet.cargo {
            MessagePayload::Data { partitions, .. } | MessagePayload::Ack { partitions, .. } => &partitions[..],
            MessagePayload::Metadata | MessagePayload::Words { .. } => &[],
        };
        let kind = if packet.response { "response" } else { "request" };
        self.matches(&format!("{} {kind}", packet.api))
            || self.matches(&format!("{} v{} {kind}", packet.api, packet.version))
            || self.matches(&format!("{} to {}", scene.host_name(packet.from), scene.host_name(packet.to)))
            || self.0 == REAL_CLIENTS && (is_real_client(packet.from) || is_real_client(packet.to))
            || self.matches(&packet.summary())
            || partitions.iter().any(|tp| self.matches(&tp.to_string()))
    }
}
