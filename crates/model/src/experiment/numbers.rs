//! Fills in an experiment's parameters from a real or simulated cluster, and says exactly which numbers it used.

use super::wording::{in_sentence, listed};
use crate::base::reports::Experiment;
use crate::scene::{Scene, is_system_topic};
use crate::text::count;
use serde::{Deserialize, Serialize};

/// The parameters that a cluster can fill in, and how to name each one when a question doesn't have it.
const PARAMETERS: [(&str, &str); 5] = [
    ("brokers", "Brokers"),
    ("partitions", "Partitions"),
    ("replication", "Replication factor"),
    ("min.insync.replicas", "min.insync.replicas"),
    ("consumers", "Consumers"),
];

/// The size of a cluster and of one of its topics.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterNumbers {
    pub topic: String,
    pub other_topics: usize,
    /// The brokers, the partitions, the replication factor, `min.insync.replicas`, and the consumers. Zero is unknown.
    pub values: [u32; PARAMETERS.len()],
}

impl ClusterNumbers {
    /// Describes the cluster on the stage, with its largest topic and group. Returns `None` if it has no topics.
    pub fn of(scene: &Scene) -> Option<Self> {
        let topics = || scene.topics.iter().filter(|(name, _)| !is_system_topic(name));
        let (name, topic) = topics().max_by_key(|(_, topic)| topic.partitions)?;
        let consumers = scene.groups.values().map(|group| group.members.len()).max().unwrap_or(0);
        let [partitions, replication, min_isr] =
            [topic.partitions, topic.replication_factor.into(), topic.min_isr].map(|n| n as u32);
        let values = [scene.brokers.len() as u32, partitions, replication, min_isr, consumers as u32];
        Some(Self { topic: name.to_string(), other_topics: topics().count() - 1, values })
    }

    fn known(&self) -> impl Iterator<Item = ((&'static str, &'static str), String)> {
        PARAMETERS
            .into_iter()
            .zip(self.values)
            .filter(|(_, value)| *value > 0)
            .map(|(names, value)| (names, value.to_string()))
    }

    pub fn fill(&self, experiment: &mut Experiment) {
        for ((name, _), value) in self.known() {
            if let Some(parameter) = experiment.parameters.iter_mut().find(|parameter| parameter.name == name) {
                parameter.value = value;
            }
        }
    }

    /// Says which numbers an experiment uses. It doesn't use one that it varies, or that the user has changed.
    pub fn notice(&self, experiment: &Experiment) -> String {
        let (mut used, mut unused) = (Vec::new(), Vec::new());
        for ((name, label), value) in self.known() {
            let is_fixed = experiment.vary.iter().all(|(varied, _)| varied != name);
            let is_used = is_fixed && experiment.parameter(name).is_some_and(|parameter| parameter.value == value);
            let list = if is_used { &mut used } else { &mut unused };
            list.push(format!("{} = {value}", in_sentence(label)));
        }
        if self.other_topics > 0 {
            unused.push(count(self.other_topics as i64, "other topic"));
        }
        unused.extend(["the replica placement".into(), "the current ISRs".into()]);
        let used = if used.is_empty() { "no values".into() } else { listed(&used, "and") };
        let (topic, unused) = (&self.topic, listed(&unused, "and"));
        format!(
            "From your cluster and its topic {topic}, this experiment uses {used}. It leaves out {unused}. Check the other values yourself."
        )
    }
}
