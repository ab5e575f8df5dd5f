//! The flags that Kafka 4.2 renamed or added (KIP-1147).
//!
//! Every simulated tool accepts both spellings. This table translates a command for real tools from before 4.2.

use super::Invocation;

/// The tool, a flag's current name, and its name before Kafka 4.2 if it existed then.
const RENAMED_FLAGS: [(&str, &str, Option<&str>); 16] = [
    ("kafka-console-producer", "--command-config", Some("--producer.config")),
    ("kafka-console-producer", "--command-property", Some("--producer-property")),
    ("kafka-console-producer", "--reader-property", Some("--property")),
    ("kafka-console-consumer", "--command-config", Some("--consumer.config")),
    ("kafka-console-consumer", "--command-property", Some("--consumer-property")),
    ("kafka-console-consumer", "--formatter-property", Some("--property")),
    ("kafka-producer-perf-test", "--command-config", Some("--producer.config")),
    ("kafka-producer-perf-test", "--command-property", Some("--producer-props")),
    ("kafka-producer-perf-test", "--reporting-interval", None),
    ("kafka-consumer-perf-test", "--command-config", Some("--consumer.config")),
    ("kafka-consumer-perf-test", "--command-property", None),
    ("kafka-consumer-perf-test", "--num-records", Some("--messages")),
    ("kafka-verifiable-producer", "--command-config", Some("--producer.config")),
    ("kafka-verifiable-consumer", "--command-config", Some("--consumer.config")),
    ("kafka-leader-election", "--command-config", Some("--admin.config")),
    ("kafka-cluster", "--command-config", Some("--config")),
];

impl Invocation {
    /// Returns the arguments as Kafka 4.1's tool spells them, or `None` if that tool doesn't have one of the flags.
    pub fn args_before_4_2(&self) -> Option<Vec<String>> {
        let to_old_flag = |arg: &String| {
            let (flag, value) = arg.split_at(arg.find('=').unwrap_or(arg.len()));
            match RENAMED_FLAGS.iter().find(|(tool, new, _)| *tool == self.tool && *new == flag) {
                Some((.., old)) => old.map(|old| format!("{old}{value}")),
                None => Some(arg.clone()),
            }
        };
        self.args.iter().map(to_old_flag).collect()
    }
}
