//! Splits a file's nodes into clusters. Nodes are in the same cluster if they share a controller or a ZooKeeper
//! ensemble.

use super::node::{DescribedCluster, Node, has_name};
use super::{Report, comma_separated};
use crate::sim::is_loopback;

/// Returns the clusters that have brokers, in file order. There is always at least one.
pub(super) fn split(file: &DescribedCluster, report: &mut Report) -> Vec<DescribedCluster> {
    let ensembles: Vec<String> = (0..file.zookeepers.len()).map(|index| ensemble_key(file, index)).collect();
    let keys: Vec<Vec<String>> = file.nodes.iter().map(|node| metadata_keys(node, file, &ensembles)).collect();
    // Each node starts in its own group. A group is named after the index of its first node.
    let mut groups: Vec<usize> = (0..keys.len()).collect();
    let join = |groups: &mut Vec<usize>, a: usize, b: usize| {
        let (low, high) = (groups[a].min(groups[b]), groups[a].max(groups[b]));
        for group in groups.iter_mut().filter(|group| **group == high) {
            *group = low;
        }
    };
    for (a, node_keys) in keys.iter().enumerate() {
        for (b, _) in keys[..a].iter().enumerate().filter(|(_, other)| other.iter().any(|key| node_keys.contains(key)))
        {
            join(&mut groups, a, b);
        }
    }
    // A group that can't find its controllers or its ensemble is misconfigured, not a separate cluster.
    let is_anchor = |index: &usize| keys[*index].iter().any(|key| key.starts_with('@'));
    let first = (0..keys.len()).find(is_anchor).unwrap_or(0);
    for index in 0..keys.len() {
        if !(0..keys.len()).filter(is_anchor).any(|anchor| groups[anchor] == groups[index]) {
            join(&mut groups, index, first);
        }
    }
    let mut clusters: Vec<DescribedCluster> = Vec::new();
    for group in (0..keys.len()).filter(|index| groups[*index] == *index) {
        let mut cluster = DescribedCluster { nodes: Vec::new(), ..file.clone() };
        let mut own_keys: Vec<&String> = Vec::new();
        for ((node, node_group), keys) in file.nodes.iter().zip(&groups).zip(&keys) {
            if *node_group == group {
                cluster.nodes.push(node.clone());
                own_keys.extend(keys);
            } else {
                cluster.other_names.extend(node.names().iter().cloned());
                cluster.other_ports.extend(node.container.iter().flat_map(|it| &it.published).map(|port| port.0));
            }
        }
        let is_used = |index: usize| own_keys.iter().any(|key| key.starts_with(&ensembles[index]));
        if (0..file.zookeepers.len()).any(is_used) {
            let used = file.zookeepers.iter().enumerate().filter(|(index, _)| is_used(*index));
            cluster.zookeepers = used.map(|(_, server)| server.clone()).collect();
        }
        let runs_on = |node: &Node, host: &str| node.name == host || has_name(node.names(), host);
        cluster.topics.retain(|topic| match file.nodes.iter().position(|node| runs_on(node, &topic.host)) {
            Some(index) => groups[index] == group,
            None => clusters.is_empty(),
        });
        if cluster.nodes.iter().any(Node::is_broker) {
            clusters.push(cluster);
        }
    }
    let is_in_first_cluster = |node: &&Node| clusters[0].nodes.iter().any(|it| it.name == node.name);
    let others = || file.nodes.iter().filter(|node| !is_in_first_cluster(node));
    if let Some(node) = others().next() {
        let message =
            format!("These services belong to another cluster: {}.", comma_separated(others().map(|it| &it.name)));
        report.note(node.line, message, "They're checked, but only the first cluster is simulated.", None);
    }
    let is_simulated =
        |name: &String| clusters[0].has_zookeeper() && clusters[0].zookeepers.iter().any(|it| it.name == *name);
    for server in &file.zookeepers {
        let (message, reason) = match is_simulated(&server.name) {
            true => ("ZooKeeper's own settings aren't checked.".into(), "The simulated ensemble uses its defaults."),
            false => (format!("Service {} isn't simulated.", server.name), "The simulated brokers don't use it."),
        };
        report.note(server.line, message, reason, None);
    }
    clusters
}

/// Returns what a node depends on for its metadata. A key starts with `@` if the file has that controller or ensemble.
fn metadata_keys(node: &Node, file: &DescribedCluster, ensembles: &[String]) -> Vec<String> {
    if node.is_in_zookeeper_mode() {
        let chroot = node.value("zookeeper.connect").split_once('/').map_or("", |it| it.1.trim_end_matches('/'));
        let key = |host: &str| match file.zookeepers.iter().position(|it| has_name(&it.names, host)) {
            Some(index) => format!("{}{chroot}", ensembles[index]),
            None => format!("{host}/{chroot}"),
        };
        return node.zookeeper_hosts().into_iter().map(key).collect();
    }
    let (voters, mut keys) = (node.quorum(), Vec::new());
    for (_, address) in &voters {
        let is_sole_voter = voters.len() == 1 && node.is_controller() && node.container.is_some();
        match file.nodes.iter().find(|other| has_name(other.names(), &address.host)) {
            Some(other) => keys.push(format!("={}", other.name)),
            None if is_sole_voter && (is_loopback(&address.host) || &*address.host == "0.0.0.0") => {}
            None => keys.push(address.to_string()),
        }
    }
    keys.push(format!("={}", node.name));
    keys.extend((node.is_controller() && !voters.is_empty()).then(|| format!("@{}", node.name)));
    keys
}

/// Returns the key of a ZooKeeper service's ensemble, which is named after its first member.
fn ensemble_key(file: &DescribedCluster, index: usize) -> String {
    let hosts = || file.zookeepers[index].servers.split([' ', ',', ';', ':', '=']).take(64);
    let first = file.zookeepers[..index].iter().position(|other| hosts().any(|host| has_name(&other.names, host)));
    format!("@{}/", first.unwrap_or(index))
}
