//! Finds the simulated clients whose waits can be followed.

use super::Client;
use super::group_waits::Readers;
use crate::base::{HostId, SortedMap, SortedSet};
use crate::client::{Consumer, Producer, Reads};
use crate::machine::qualified;
use crate::sim::World;
use crate::sim::host::Node;
use std::sync::Arc;

/// The simulated clients, as one review finds them.
#[derive(Default)]
pub(super) struct Roster<'a> {
    pub(super) producers: Vec<(HostId, &'a Producer)>,
    pub(super) consumers: SortedMap<Client, Vec<(HostId, &'a Consumer)>>,
    /// The topics that a producer writes to steadily.
    pub(super) busy_topics: SortedSet<Arc<str>>,
}

impl<'a> Roster<'a> {
    pub(super) fn of(world: &'a World) -> Self {
        let mut roster = Self::default();
        for (id, host) in world.hosts() {
            let prefix = || world.prefix(world.cluster_of(id));
            if let Some(producer) = host.node.producer().filter(|_| host.is_running) {
                roster.producers.push((id, producer));
                roster.busy_topics.extend(is_steady(producer).then(|| qualified(prefix(), producer.topic())));
            }

            // A consumer that polls on command is never waiting for Kafka, and a tool that has exited is done.
            let is_copier = matches!(host.node, Node::Copier(_));
            let is_automatic = |consumer: &&Consumer| is_copier || !consumer.config().application.by_hand;
            let is_expected = host.is_running || !matches!(host.node, Node::Tool(_));
            if let Some(consumer) = host.node.consumer().filter(is_automatic).filter(|_| is_expected) {
                let client = match (consumer.group(), consumer.reads()) {
                    (None, _) | (_, Reads::All(_) | Reads::Partitions(_)) => Client::Consumer(id),
                    (Some(group), _) => Client::Group(qualified(prefix(), group)),
                };
                roster.consumers.entry(client).or_default().push((id, consumer));
            }
        }
        roster
    }

    pub(super) fn readers<'c>(&self, client: &'c Client) -> Readers<'c>
    where
        'a: 'c,
    {
        let group = if let Client::Group(group) = client { Some(&**group) } else { None };
        let consumers = self.consumers.get(client).cloned().unwrap_or_default();
        let (members, rebalance_causes, rebalance_delays, info) = Default::default();
        Readers { group, consumers, members, rebalance_causes, rebalance_delays, info }
    }
}

pub(super) fn is_steady(producer: &Producer) -> bool {
    producer.workload().is_some_and(|workload| workload.interval.is_some())
}
