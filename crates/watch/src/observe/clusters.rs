//! Observes the second cluster: which hosts belong to it, and its prefixed names.

use super::Observer;
use crate::base::HostId;
use crate::machine::qualified;
use crate::sim::{Cluster, World};
use terrarium_model::scene::{ConsumerView, Delta, ProducerView, TwoClusters};

impl Observer {
    /// Updates the link between the clusters and each host's side. A client changes sides when it connects.
    pub(super) fn update_clusters(&mut self, world: &World, delta: &mut Delta) {
        let Some((is_cut, latency)) = world.cluster_link() else { return };
        let hosts = self.scene.hosts.keys().copied();
        let view = TwoClusters {
            names: [Cluster::First, Cluster::Second].map(|cluster| world.spec_of(cluster).name.clone()),
            second: hosts.filter(|host| world.cluster_of(HostId(*host)) == Cluster::Second).collect(),
            quorum: self.scene.clusters.as_ref().map(|known| known.quorum.clone()).unwrap_or_default(),
            is_cut,
            latency,
        };
        self.set_clusters(view, delta);
    }

    pub(super) fn set_clusters(&mut self, view: TwoClusters, delta: &mut Delta) {
        if self.scene.clusters.as_ref() != Some(&view) {
            self.scene.clusters = Some(view.clone());
            delta.clusters = Some(Some(view));
        }
    }
}

/// Prefixes a producer's topics with its cluster's name if it's in the second cluster.
pub(super) fn qualify_producer(world: &World, view: &mut ProducerView) {
    let prefix @ Some(_) = world.prefix(world.cluster_of(HostId(view.host))) else { return };
    view.topic = qualified(prefix, &view.topic);
    for (tp, _) in view.oldest.iter_mut() {
        tp.topic = qualified(prefix, &tp.topic);
    }
}

/// Prefixes a consumer's group and topics with its cluster's name if it's in the second cluster.
pub(super) fn qualify_consumer(world: &World, view: &mut ConsumerView) {
    let prefix @ Some(_) = world.prefix(world.cluster_of(HostId(view.host))) else { return };
    view.group = view.group.as_ref().map(|group| qualified(prefix, group));
    let partitions = view.positions.iter_mut().map(|(tp, _)| tp).chain(&mut view.assigned);
    for tp in partitions {
        tp.topic = qualified(prefix, &tp.topic);
    }
}
