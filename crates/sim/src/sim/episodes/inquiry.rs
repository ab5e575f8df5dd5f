//! One look at the world, and what every chain of waits needs: the state of hosts, links, and connections.

use super::obstacle::{Obstacle, Reason, SlowPart, last_of};
use super::origins::{Causes, Origin, Origins};
use crate::base::reports::Exchange;
use crate::base::{ConnId, HostId, SimTime, SortedMap, TopicPartition};
use crate::cluster::{Controller, PartitionRegistration, TopicInfo};
use crate::sim::World;
use std::cell::{OnceCell, RefCell};
use std::sync::Arc;

/// A smaller slowdown only adds a fraction of a millisecond to each request.
const MIN_CPU_SLOWDOWN: u32 = 10;

/// Follows waits through the world as it is now. It never changes the world.
pub(super) struct Inquiry<'a> {
    pub(super) world: &'a World,
    pub(super) now: SimTime,
    pub(super) origins: &'a Origins,
    /// These are for each cluster, and are needed for every partition.
    metadata: [OnceCell<Option<&'a Controller>>; 2],
    pub(super) controllers: [OnceCell<Result<HostId, Obstacle>>; 2],
    /// A partition can hold up its neighbors, so each of them asks about it.
    pub(super) replication: RefCell<SortedMap<TopicPartition, Option<Obstacle>>>,
    /// Each of a broker's replicas asks whether that broker is getting metadata.
    pub(super) missing_metadata: RefCell<SortedMap<HostId, Option<Causes>>>,
    /// By follower and leader.
    pub(super) replica_fetches: OnceCell<SortedMap<(HostId, HostId), Exchange>>,
}

impl<'a> Inquiry<'a> {
    pub(super) fn new(world: &'a World, origins: &'a Origins) -> Self {
        let (metadata, controllers, replication, missing_metadata, replica_fetches) = Default::default();
        Self { world, now: world.now(), origins, metadata, controllers, replication, missing_metadata, replica_fetches }
    }

    pub(super) fn origin(&self, origin: Origin) -> Causes {
        self.origins.get(&origin)
    }

    /// Returns a topic from a running server's metadata. No server may have it while they're all down or starting.
    fn topic(&self, name: &str) -> Option<&'a TopicInfo> {
        let (cluster, name) = self.world.split_name(name);
        let metadata = (*self.metadata[cluster as usize].get_or_init(|| self.world.metadata_of(cluster)))?;
        metadata.topics().by_name(name)
    }

    pub(super) fn partition_count(&self, topic: &str) -> usize {
        let is_known = |index: &i32| self.origins.partitions.contains_key(&TopicPartition::new(topic, *index));
        self.topic(topic).map_or_else(|| (0..i32::MAX).take_while(is_known).count(), |topic| topic.partitions.len())
    }

    pub(super) fn partitions(&self, topic: Arc<str>) -> impl Iterator<Item = TopicPartition> + use<> {
        (0..self.partition_count(&topic) as i32).map(move |index| TopicPartition::new(topic.clone(), index))
    }

    /// Returns a partition as the controller has committed it.
    pub(super) fn registration(&self, tp: &TopicPartition) -> Option<&'a PartitionRegistration> {
        match self.topic(&tp.topic) {
            Some(topic) => topic.partitions.get(&tp.partition).map(|partition| &**partition),
            None => self.origins.partitions.get(tp).map(|roles| &roles.registration),
        }
    }

    pub(super) fn leader(&self, tp: &TopicPartition) -> Option<HostId> {
        self.world.host_of_node(self.registration(tp)?.leader)
    }

    /// Returns the causes if a process is down or frozen.
    pub(super) fn outage(&self, host: HostId) -> Option<Causes> {
        (!self.world.is_working(host)).then(|| self.why_stopped(host))
    }

    /// Returns what dropped or delayed a message on a connection.
    pub(super) fn connection_fault(&self, conn: ConnId) -> Option<Causes> {
        self.origins.connections.get(&conn).cloned()
    }

    /// Returns what last stopped or froze a process.
    pub(super) fn why_stopped(&self, host: HostId) -> Causes {
        let has_halted = self.world.server_on(host).is_some_and(|server| server.has_halted());
        let disk = has_halted.then(|| self.origin(Origin::BrokenDisk(host))).filter(|causes| !causes.is_empty());
        disk.unwrap_or_else(|| self.origin(Origin::Process(host)))
    }

    /// Returns the causes if the link between two hosts is cut. A round trip needs both directions.
    pub(super) fn cut(&self, a: HostId, b: HostId) -> Option<Causes> {
        let directions = [(a, b), (b, a)].into_iter().filter(|(from, to)| self.world.is_cut(*from, *to));
        any_of(directions.map(|(from, to)| Some(self.origin(Origin::Cut(from, to)))))
    }

    /// Returns what has been made slower on the way from one host to another and back.
    pub(super) fn slowness(&self, a: HostId, b: HostId) -> Option<Obstacle> {
        let slow = |part, host, origin| Obstacle::possible(Reason::Slow { part, host }, self.origin(origin));
        let is_limited = self.world.links.get(&(a, b)).is_some_and(|link| link.limits != Default::default());
        let is_draining = self.origins.slow_until.get(&(a, b)).is_some_and(|until| self.now < *until);
        let link =
            (is_limited || is_draining).then(|| slow(SlowPart::Link(b), a, Origin::SlowLink(a.min(b), a.max(b))));

        let disk = |id| {
            let extra_work = self.origins.disk_work.get(&id).filter(|(_, until)| self.now < *until);
            let causes = extra_work.map(|(causes, _)| causes.clone()).unwrap_or_default();
            slow(SlowPart::Disk, id, Origin::SlowDisk(id)).prolonged_by(&causes)
        };
        let hosts = [a, b].into_iter().flat_map(|id| {
            let host = self.world.host(id);
            [
                (host.slow_disk > 1).then(|| disk(id)),
                self.world.interfaces.contains_key(&id).then(|| slow(SlowPart::Bandwidth, id, Origin::Bandwidth(id))),
            ]
        });

        // Requests take so little CPU time that a slow CPU hardly adds to any other delay.
        let cpu = |id| {
            (self.world.host(id).slow_cpu >= MIN_CPU_SLOWDOWN).then(|| slow(SlowPart::Cpu, id, Origin::SlowCpu(id)))
        };
        last_of([link].into_iter().chain(hosts)).or_else(|| last_of([cpu(a), cpu(b)]))
    }
}

/// Returns the causes of all the conditions that hold, or `None` if none does. A condition may have no cause.
pub(super) fn any_of(conditions: impl IntoIterator<Item = Option<Causes>>) -> Option<Causes> {
    let mut holding = conditions.into_iter().flatten().peekable();
    holding.peek()?;
    Some(holding.collect())
}
