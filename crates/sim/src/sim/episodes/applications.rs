//! Follows Streams, Connect, and MirrorMaker as the brokers see them: by the partitions that they've been using.
//!
//! Streams and sink connectors read as members of a group, so their reads are that group's.

use super::Client;
use super::flow::Flow;
use super::inquiry::Inquiry;
use super::obstacle::{Obstacle, Reason, last_of};
use crate::base::reports::StallKind;
use crate::base::{HostId, SimDuration, TopicPartition};
use crate::client::ApplicationKind;
use crate::sim::host::Node;
use crate::sim::{World, process_of};

/// After this long without a record, an application may no longer need the partition.
const MAX_IDLE_TIME: SimDuration = SimDuration::from_secs(10);

pub(super) fn name(kind: ApplicationKind) -> &'static str {
    match kind {
        ApplicationKind::Streams => "Kafka Streams",
        ApplicationKind::Connect => "Kafka Connect",
        ApplicationKind::MirrorMaker => "MirrorMaker",
    }
}

impl World {
    /// If a host is an application's process, records that it uses a partition, and returns the application.
    pub(super) fn application_flow(&mut self, host: HostId, kind: StallKind, tp: &TopicPartition) -> Option<Client> {
        let Node::Application(_) = self.host(host).node else { return None };
        let (application, _) = process_of(self.host_name(host))?;
        if kind == StallKind::Reads && application != ApplicationKind::MirrorMaker {
            return None;
        }

        let (client, now) = (Client::Application(application, kind), self.now());
        let flows = &mut self.episodes.clients.entry(client.clone()).or_default().flows;
        flows.entry(tp.clone()).or_insert_with(|| Flow::new(now)).process = Some(host);
        Some(client)
    }

    /// Returns whether some clients have waits that only they can see.
    pub(super) fn has_opaque_clients(&self) -> bool {
        self.episodes.clients.values().any(|state| state.is_opaque) || self.application_hosts().next().is_some()
    }
}

impl Inquiry<'_> {
    pub(super) fn application_obstacle(
        &self,
        (application, kind): (ApplicationKind, StallKind),
        tp: &TopicPartition,
        flow: &Flow,
    ) -> Option<Obstacle> {
        let client = flow.process.filter(|_| flow.waits().is_some() || flow.idle_time(self.now) <= MAX_IDLE_TIME)?;
        let own = match self.outage(client) {
            // Its group's stall says how long the task takes to move.
            Some(_) if application == ApplicationKind::Streams => None,
            Some(causes) if self.world.is_paused(client) => Some(Obstacle::certain(Reason::Frozen { client }, causes)),
            Some(causes) => Some(Obstacle::certain(Reason::Down { client }, causes)),
            None => self.leader(tp).and_then(|leader| self.unreachable(client, leader)),
        };
        let in_partition = match kind {
            StallKind::Writes => self.commit_obstacle(tp),
            StallKind::Reads => self.leader_obstacle(tp),
        };
        last_of([own, in_partition])
    }
}
