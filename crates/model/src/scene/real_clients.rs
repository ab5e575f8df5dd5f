//! The scene's view of real clients, which connect through the gateway. It only has what the brokers can observe.

use super::{Scene, is_system_topic};
use crate::base::SimTime;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The name that scripts use for all real clients together. In the simulation, they are one host.
pub const OUTSIDE: &str = "outside";

/// In the scene, each real client has its own host ID, starting here. The simulation doesn't know these IDs.
pub const FIRST_REAL_HOST: u32 = 1 << 30;

/// The number of seconds that [`RealClient::recent`] covers.
pub const RATE_WINDOW_SECONDS: u64 = 3;

/// Returns whether a host in the scene is a real client.
pub fn is_real_client(host: u32) -> bool {
    host >= FIRST_REAL_HOST
}

/// Returns whether a scene is from a gateway's run, or has a code lab program.
pub fn has_real_clients(scene: &Scene) -> bool {
    !scene.real.is_empty() || is_recording(scene) || scene.hosts.values().any(|host| host.program.is_some())
}

/// Returns whether a scene is from a gateway's run.
pub fn is_recording(scene: &Scene) -> bool {
    scene.hosts.values().any(|host| &*host.name == OUTSIDE)
}

/// A producer, a consumer, or another client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RealClient {
    /// The full `client.id`. The host's name may be shortened or numbered.
    pub client_id: Arc<str>,
    /// The name and version that it reported (KIP-511), or nothing.
    pub library: String,
    /// The brokers that it's connected to.
    pub brokers: Vec<i32>,
    /// The number of records that it wrote or fetched in the last few whole seconds.
    pub recent: u64,
    /// Whether its batches have a producer ID.
    pub is_idempotent: bool,
    pub is_transactional: bool,
    /// The last error code that it received, and when.
    pub error: Option<(Arc<str>, SimTime)>,
    /// How many requests of each API came with its `client.id`, such as `Produce v11`.
    pub requests: Vec<(Arc<str>, u64)>,
}

impl RealClient {
    /// Formats its rate, such as `42 records/s`.
    pub fn rate(&self) -> String {
        let tenths = (self.recent * 10 + RATE_WINDOW_SECONDS / 2) / RATE_WINDOW_SECONDS;
        match tenths {
            10 => "1 record/s".into(),
            ..100 if !tenths.is_multiple_of(10) => format!("{}.{} records/s", tenths / 10, tenths % 10),
            _ => format!("{} records/s", (tenths + 5) / 10),
        }
    }
}

impl Scene {
    /// Describes a real client's role, such as ``Consumer in `billing`: P0, P1``.
    pub fn real_role(&self, host: u32) -> String {
        let name = self.host_name(host);
        if let Some(producer) = self.producers.get(&name) {
            let kind = match self.real.get(&host) {
                Some(client) if client.is_transactional => ", transactional",
                Some(client) if client.is_idempotent => ", idempotent",
                _ => "",
            };
            return format!("Producer, `acks={}`{kind}", producer.acks_label());
        }
        let Some(consumer) = self.consumers.get(&name) else { return "Hasn’t produced or consumed".into() };
        let kind = |group| if self.is_share(group) { "Share consumer" } else { "Consumer" };
        let mut text = consumer.group.as_ref().map_or("Consumer".into(), |id| format!("{} in `{id}`", kind(id)));
        let has_one_topic = self.topics.keys().filter(|topic| !is_system_topic(topic)).count() == 1;
        for (n, tp) in consumer.assigned.iter().enumerate() {
            text += if n == 0 { ": " } else { ", " };
            match n {
                8.. => return format!("{text}and {} more", consumer.assigned.len() - n),
                _ if has_one_topic => text += &format!("P{}", tp.partition),
                _ => text += &tp.to_string(),
            }
        }
        text
    }

    /// Returns the committed lag of a real consumer's partitions, or `None` if none of them has a committed offset.
    pub fn real_lag(&self, host: u32) -> Option<i64> {
        let consumer = self.consumers.get(&self.host_name(host))?;
        let group = self.groups.get(consumer.group.as_ref()?)?;
        consumer.assigned.iter().filter_map(|tp| self.lag_of(group, tp, group.committed(tp)?)).reduce(|a, b| a + b)
    }
}
