//! The names of the tools and shell programs that a line can call.

/// Every tool, whether it's simulated or not. The `tools` crate tests that its own table matches.
pub const TOOLS: [&str; 35] = [
    "kafka-topics",
    "kafka-configs",
    "kafka-consumer-groups",
    "kafka-groups",
    "kafka-get-offsets",
    "kafka-leader-election",
    "kafka-metadata-quorum",
    "kafka-cluster",
    "kafka-features",
    "kafka-log-dirs",
    "kafka-broker-api-versions",
    "kafka-console-producer",
    "kafka-console-consumer",
    "kafka-console-share-consumer",
    "kafka-reassign-partitions",
    "kafka-delete-records",
    "kafka-transactions",
    "kafka-producer-perf-test",
    "kafka-consumer-perf-test",
    "kafka-verifiable-producer",
    "kafka-verifiable-consumer",
    "kafka-share-groups",
    "kafka-streams-groups",
    "kafka-client-metrics",
    "kafka-acls",
    "kafka-delegation-tokens",
    "kafka-dump-log",
    "kafka-storage",
    "kafka-metadata-shell",
    "kafka-replica-verification",
    "kafka-e2e-latency",
    "zookeeper-shell",
    "curl",
    "kafka-avro-console-producer",
    "kafka-avro-console-consumer",
];

/// Their names.
pub const SHELL_PROGRAMS: [&str; 15] = [
    "cat", "echo", "egrep", "fgrep", "grep", "head", "jq", "less", "ls", "more", "printf", "seq", "sort", "tail", "wc",
];

/// A program's name without `.sh`, or Windows' `.bat`.
pub fn without_ending(name: &str) -> &str {
    name.strip_suffix(".sh").or_else(|| name.strip_suffix(".bat")).unwrap_or(name)
}

/// The tool that a word names, with or without its ending.
pub fn tool_named(word: &str) -> Option<&'static str> {
    let word = without_ending(word);
    TOOLS.into_iter().find(|tool| *tool == word)
}

/// Whether a tool that is called with this many arguments reads the lines that are typed next.
pub fn reads_input(tool: &str, arguments: usize) -> bool {
    tool.ends_with("console-producer") || (tool == "zookeeper-shell" && arguments == 1)
}
