//! Builds a healthy cluster with a topic, a producer, and a consumer group. The seed picks the names and sizes.

use super::shuffle;
use crate::base::Rng;
use crate::explore::pick_random;

/// Sets of names: topic, producer, consumer prefix, group, and a second application.
const NAMES: [[&str; 5]; 6] = [
    ["orders", "checkout", "packer", "shipping", "reports"],
    ["payments", "till", "booker", "ledger", "audit"],
    ["bookings", "website", "mailer", "confirmations", "statistics"],
    ["readings", "meters", "rater", "billing", "forecast"],
    ["tickets", "helpdesk", "router", "support", "archive"],
    ["rides", "app", "matcher", "dispatch", "heatmap"],
];

/// Harmless configs, added so that a config override in a tool's output doesn't give away the answer.
const DECOY_CONFIGS: [&str; 4] =
    ["retention.ms=259200000", "max.message.bytes=2097152", "segment.ms=86400000", "cleanup.policy=delete"];

/// The healthy setup, which each `IncidentCause` modifies.
pub(super) struct Shop {
    pub(super) topic: &'static str,
    pub(super) producer: &'static str,
    pub(super) consumer: &'static str,
    pub(super) group: &'static str,
    pub(super) other_app: &'static str,
    /// Broker IDs in random order. The first one leads partition 0, and is the victim if the incident needs one.
    pub(super) brokers: Vec<usize>,
    pub(super) partitions: usize,
    pub(super) replicas: usize,
    pub(super) consumers: usize,
    pub(super) broker_configs: Vec<&'static str>,
    pub(super) topic_configs: Vec<&'static str>,
    pub(super) producer_flags: String,
    pub(super) consumer_flags: String,
    /// Lines to run before the clients start.
    pub(super) lines_before_clients: Vec<String>,
    /// Lines to run after the clients have been running for a while.
    pub(super) fault_lines: Vec<String>,
}

impl Shop {
    pub(super) fn new(rng: &mut Rng) -> Self {
        let [topic, producer, consumer, group, other_app] = NAMES[rng.below(NAMES.len() as u64) as usize];
        let mut brokers: Vec<usize> = (1..=3 + rng.below(3) as usize).collect();
        shuffle(rng, &mut brokers);
        Self {
            topic,
            producer,
            consumer,
            group,
            other_app,
            partitions: brokers.len() + rng.below(2) as usize,
            brokers,
            replicas: 3,
            consumers: 2 + rng.below(2) as usize,
            broker_configs: vec!["offsets.topic.num.partitions=1"],
            topic_configs: vec!["min.insync.replicas=2", pick_random(rng, &DECOY_CONFIGS)],
            producer_flags: "--keys uniform:500".into(),
            consumer_flags: String::new(),
            lines_before_clients: Vec::new(),
            fault_lines: Vec::new(),
        }
    }

    /// Sets a topic config, replacing any existing value.
    pub(super) fn set_topic_config(&mut self, config: &'static str) {
        self.topic_configs.retain(|known| known.split('=').next() != config.split('=').next());
        self.topic_configs.push(config);
    }

    /// Returns a partition's replicas, preferred leader first.
    fn replicas_of(&self, partition: usize) -> String {
        let ids = self.brokers.iter().cycle().skip(partition).take(self.replicas);
        ids.map(usize::to_string).collect::<Vec<_>>().join(":")
    }

    /// Returns the consumers' names.
    pub(super) fn members(&self) -> Vec<String> {
        (1..=self.consumers).map(|n| format!("{}{n}", self.consumer)).collect()
    }

    pub(super) fn script(&self) -> String {
        let Self { topic, producer, group, producer_flags, consumer_flags, .. } = self;
        let flags =
            |flag: &str, values: &[&str]| values.iter().map(|value| format!(" {flag} {value}")).collect::<String>();
        let assignment: Vec<String> = (0..self.partitions).map(|partition| self.replicas_of(partition)).collect();
        let (assignment, configs) = (assignment.join(","), flags("--config", &self.topic_configs));
        let mut lines = vec![
            format!("cluster --brokers {} --controllers 1{}", self.brokers.len(), flags("--set", &self.broker_configs)),
            format!("kafka-topics.sh --create --topic {topic} --replica-assignment {assignment}{configs}"),
        ];
        lines.extend(self.lines_before_clients.iter().cloned());
        // With the default of five minutes, clients would take too long to notice a fix.
        lines.push(format!(
            "producer {producer} --topic {topic} --rate 4/s {producer_flags} --command-property metadata.max.age.ms=10000"
        ));
        lines.extend(self.members().iter().map(|name| {
            format!(
                "consumer {name} --topic {topic} --group {group} --command-property auto.offset.reset=earliest \
                 --command-property metadata.max.age.ms=10000 --command-property max.poll.records=5 {consumer_flags}"
            )
        }));
        lines.push("run 20s".into());
        lines.extend(self.fault_lines.iter().cloned());
        lines.push("run 60s".into());
        lines.iter().map(|line| format!("{}\n", line.trim_end())).collect()
    }

    pub(super) fn description(&self) -> String {
        let Self { topic, producer, group, .. } = self;
        let members = self.members().join("`, `");
        format!(
            "They have {} brokers. `{producer}` writes to the topic `{topic}`, and the group `{group}` \
             (`{members}`) reads it.",
            self.broker_count()
        )
    }

    fn broker_count(&self) -> usize {
        self.brokers.len() + self.fault_lines.iter().filter(|line| line.starts_with("broker ")).count()
    }

    /// Returns a predicate that every fix must satisfy. Shutting down the application, losing records, or leaving a
    /// broker down doesn't count as a fix.
    pub(super) fn healthy_predicate(&self) -> String {
        let Self { producer, group, .. } = self;
        let brokers: String =
            (1..=self.broker_count()).map(|id| format!("state(broker {id}) = running and ")).collect();
        format!(
            "state(producer {producer}) = running and state({group}) = Stable and lost() = 0 and \
             {brokers}under-replicated() = 0"
        )
    }
}
