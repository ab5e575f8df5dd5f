//! The difference between two scenes.
//!
//! The worker sends a full scene only once, and deltas after that.

use super::clients::{ConsumerView, ProducerView};
use super::data::{CutView, PartitionView, ReplicaKey, ReplicaView, TopicView};
use super::groups::GroupView;
use super::hosts::{BrokerView, ControllerView, HostView, LinkView, QuorumView};
use super::knowledge::{ClientKnowledge, HeldRequestKey, ReplicaKnowledge, TransactionView};
use super::zookeeper::{EnsembleView, ZnodeView};
use super::{GuaranteeView, Scene};
use crate::base::{SimTime, SortedMap, SortedSet, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The changes to one map.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound(deserialize = "K: Ord + Deserialize<'de>, V: Deserialize<'de>"))]
pub struct MapDelta<K, V> {
    /// New and changed entries.
    pub set: SortedMap<K, V>,
    /// Removed keys.
    pub gone: SortedSet<K>,
}

impl<K, V> Default for MapDelta<K, V> {
    fn default() -> Self {
        Self { set: SortedMap::new(), gone: SortedSet::new() }
    }
}

impl<K: Ord + Clone, V: PartialEq + Clone> MapDelta<K, V> {
    /// Returns the delta that turns `old` into `new`.
    pub fn between(old: &SortedMap<K, V>, new: &SortedMap<K, V>) -> Self {
        let changed = |(k, v): &(&K, &V)| old.get(k) != Some(v);
        Self {
            set: new.iter().filter(changed).map(|(k, v)| (k.clone(), v.clone())).collect(),
            gone: old.keys().filter(|k| !new.contains_key(k)).cloned().collect(),
        }
    }

    /// Inserts an entry into `map` and records it in this delta if it changed.
    pub fn put(&mut self, map: &mut SortedMap<K, V>, key: K, value: V) {
        if map.get(&key) == Some(&value) {
            return;
        }
        map.insert(key.clone(), value.clone());
        self.gone.remove(&key);
        self.set.insert(key, value);
    }

    /// Removes an entry from `map` and records the removal in this delta if it existed.
    pub fn remove(&mut self, map: &mut SortedMap<K, V>, key: &K) {
        if map.remove(key).is_some() {
            self.set.remove(key);
            self.gone.insert(key.clone());
        }
    }

    fn apply(self, map: &mut SortedMap<K, V>) {
        if !self.gone.is_empty() {
            map.retain(|key, _| !self.gone.contains(key));
        }
        map.extend(self.set);
    }

    fn is_empty(&self) -> bool {
        self.set.is_empty() && self.gone.is_empty()
    }

    /// Returns whether this delta adds entries to `map` or removes any.
    fn changes_keys(&self, map: &SortedMap<K, V>) -> bool {
        !self.gone.is_empty() || self.set.keys().any(|k| !map.contains_key(k))
    }
}

/// The changes between two scenes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Delta {
    pub brokers: MapDelta<i32, BrokerView>,
    pub controllers: MapDelta<i32, ControllerView>,
    /// The quorum, if it changed.
    pub quorum: Option<QuorumView>,
    /// The ZooKeeper ensemble, if it changed.
    pub ensemble: Option<Option<EnsembleView>>,
    pub znodes: MapDelta<Arc<str>, ZnodeView>,
    /// The state of the two clusters, if it changed.
    pub clusters: Option<Option<super::clusters::TwoClusters>>,
    pub topics: MapDelta<Arc<str>, TopicView>,
    pub partitions: MapDelta<TopicPartition, PartitionView>,
    pub replicas: MapDelta<ReplicaKey, ReplicaView>,
    /// Truncations.
    pub cuts: MapDelta<ReplicaKey, CutView>,
    pub producers: MapDelta<Arc<str>, ProducerView>,
    pub consumers: MapDelta<Arc<str>, ConsumerView>,
    pub groups: MapDelta<Arc<str>, GroupView>,
    pub hosts: MapDelta<u32, HostView>,
    pub links: MapDelta<(u32, u32), LinkView>,
    /// The schema registry, if it changed. `Some(None)` removes it, since an earlier scene may not have one.
    pub registry: Option<Option<super::registry::RegistryView>>,
    /// Application processes.
    pub processes: MapDelta<u32, crate::base::reports::ProcessReport>,
    /// All guarantees, if any changed.
    pub laws: Option<Vec<GuaranteeView>>,
    /// All losses, if any changed.
    pub losses: Option<Vec<crate::base::reports::Loss>>,
    /// Each client's own view of the cluster.
    pub clients: MapDelta<u32, ClientKnowledge>,
    /// Each replica's own view of its partition.
    pub beliefs: MapDelta<ReplicaKey, ReplicaKnowledge>,
    /// The requests that brokers are holding.
    pub held: MapDelta<HeldRequestKey, SimTime>,
    pub transactions: MapDelta<Arc<str>, TransactionView>,
    /// Each broker's listeners.
    pub listeners: MapDelta<i32, Vec<(Arc<str>, String)>>,
    /// All record keys, if the list changed.
    pub keys: Option<Vec<Arc<str>>>,
    /// All of the database's tables, if one changed.
    pub tables: Option<Vec<(Arc<str>, u64)>>,
    /// Real clients.
    pub real: MapDelta<u32, super::RealClient>,
}

impl Delta {
    /// Returns the delta that turns `old` into `new`.
    pub fn between(old: &Scene, new: &Scene) -> Self {
        Self {
            brokers: MapDelta::between(&old.brokers, &new.brokers),
            controllers: MapDelta::between(&old.controllers, &new.controllers),
            quorum: (old.quorum != new.quorum).then(|| new.quorum.clone()),
            ensemble: (old.ensemble != new.ensemble).then(|| new.ensemble.clone()),
            znodes: MapDelta::between(&old.znodes, &new.znodes),
            clusters: (old.clusters != new.clusters).then(|| new.clusters.clone()),
            topics: MapDelta::between(&old.topics, &new.topics),
            partitions: MapDelta::between(&old.partitions, &new.partitions),
            replicas: MapDelta::between(&old.replicas, &new.replicas),
            cuts: MapDelta::between(&old.cuts, &new.cuts),
            producers: MapDelta::between(&old.producers, &new.producers),
            consumers: MapDelta::between(&old.consumers, &new.consumers),
            groups: MapDelta::between(&old.groups, &new.groups),
            hosts: MapDelta::between(&old.hosts, &new.hosts),
            links: MapDelta::between(&old.links, &new.links),
            registry: (old.registry != new.registry).then(|| new.registry.clone()),
            processes: MapDelta::between(&old.processes, &new.processes),
            laws: (old.laws != new.laws).then(|| new.laws.clone()),
            losses: (old.losses != new.losses).then(|| new.losses.clone()),
            clients: MapDelta::between(&old.clients, &new.clients),
            beliefs: MapDelta::between(&old.beliefs, &new.beliefs),
            held: MapDelta::between(&old.held, &new.held),
            transactions: MapDelta::between(&old.transactions, &new.transactions),
            listeners: MapDelta::between(&old.listeners, &new.listeners),
            real: MapDelta::between(&old.real, &new.real),
            keys: (old.keys != new.keys).then(|| new.keys.clone()),
            tables: (old.tables != new.tables).then(|| new.tables.clone()),
        }
    }

    pub fn apply(self, scene: &mut Scene) {
        self.brokers.apply(&mut scene.brokers);
        self.controllers.apply(&mut scene.controllers);
        self.topics.apply(&mut scene.topics);
        self.partitions.apply(&mut scene.partitions);
        self.replicas.apply(&mut scene.replicas);
        self.cuts.apply(&mut scene.cuts);
        self.producers.apply(&mut scene.producers);
        self.consumers.apply(&mut scene.consumers);
        self.groups.apply(&mut scene.groups);
        self.hosts.apply(&mut scene.hosts);
        self.links.apply(&mut scene.links);
        self.processes.apply(&mut scene.processes);
        self.znodes.apply(&mut scene.znodes);
        self.clients.apply(&mut scene.clients);
        self.beliefs.apply(&mut scene.beliefs);
        self.held.apply(&mut scene.held);
        self.transactions.apply(&mut scene.transactions);
        self.listeners.apply(&mut scene.listeners);
        self.real.apply(&mut scene.real);
        if let Some(keys) = self.keys {
            scene.keys = keys;
        }
        if let Some(tables) = self.tables {
            scene.tables = tables;
        }
        if let Some(ensemble) = self.ensemble {
            scene.ensemble = ensemble;
        }
        if let Some(quorum) = self.quorum {
            scene.quorum = quorum;
        }
        if let Some(registry) = self.registry {
            scene.registry = registry;
        }
        if let Some(clusters) = self.clusters {
            scene.clusters = clusters;
        }
        if let Some(guarantees) = self.laws {
            scene.laws = guarantees;
        }
        if let Some(losses) = self.losses {
            scene.losses = losses;
        }
    }

    pub fn is_empty(&self) -> bool {
        self.brokers.is_empty()
            && self.controllers.is_empty()
            && self.quorum.is_none()
            && self.ensemble.is_none()
            && self.znodes.is_empty()
            && self.clusters.is_none()
            && self.topics.is_empty()
            && self.partitions.is_empty()
            && self.replicas.is_empty()
            && self.cuts.is_empty()
            && self.producers.is_empty()
            && self.consumers.is_empty()
            && self.groups.is_empty()
            && self.hosts.is_empty()
            && self.links.is_empty()
            && self.processes.is_empty()
            && self.registry.is_none()
            && self.laws.is_none()
            && self.losses.is_none()
            && self.clients.is_empty()
            && self.beliefs.is_empty()
            && self.held.is_empty()
            && self.transactions.is_empty()
            && self.listeners.is_empty()
            && self.real.is_empty()
            && self.keys.is_none()
            && self.tables.is_none()
    }

    /// Returns whether this delta may change the layout, because something was added or removed or a partition's state
    /// changed.
    pub fn reshapes(&self, scene: &Scene) -> bool {
        self.brokers.changes_keys(&scene.brokers)
            || self.controllers.changes_keys(&scene.controllers)
            || self
                .clusters
                .as_ref()
                .is_some_and(|new| new.as_ref().map(|it| &it.second) != scene.clusters.as_ref().map(|it| &it.second))
            || !self.topics.is_empty()
            || !self.partitions.is_empty()
            || self.producers.changes_keys(&scene.producers)
            || self.consumers.changes_keys(&scene.consumers)
            || self.groups.changes_keys(&scene.groups)
            || self
                .groups
                .set
                .iter()
                .any(|(id, new)| scene.groups.get(id).is_some_and(|old| old.members.len() != new.members.len()))
            || !self.hosts.is_empty()
            || self.processes.set.iter().any(|(host, new)| {
                let shape =
                    |report: &crate::base::reports::ProcessReport| (report.tasks.len(), report.hidden_topics.len());
                scene.processes.get(host).is_none_or(|old| shape(old) != shape(new))
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;
    use crate::scene::fixture::random_scene;

    #[test]
    fn a_delta_turns_one_scene_into_the_other() {
        let mut rng = Rng::stream(11, "scenes");
        for _ in 0..500 {
            let (a, b) = (random_scene(&mut rng), random_scene(&mut rng));
            let mut out = a.clone();
            let delta = Delta::between(&a, &b);
            let bytes = postcard::to_vec(&delta).expect("deltas encode");
            let read: Delta = postcard::from_bytes(&bytes).expect("an encoded delta decodes");
            read.apply(&mut out);
            assert_eq!(out, b);
            assert!(Delta::between(&b, &out).is_empty());
            assert_eq!(delta.is_empty(), a == b);
        }
    }

    #[test]
    fn put_and_remove_record_only_actual_changes() {
        let mut map = SortedMap::from([(1, "a"), (2, "b")]);
        let before = map.clone();
        let mut delta = MapDelta::default();
        delta.put(&mut map, 1, "a");
        assert!(delta.is_empty());
        delta.put(&mut map, 1, "c");
        delta.remove(&mut map, &2);
        delta.remove(&mut map, &3);
        delta.put(&mut map, 3, "d");
        let mut replayed = before;
        delta.apply(&mut replayed);
        assert_eq!(replayed, map);
    }
}
