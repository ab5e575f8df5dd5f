//! Names of the Kafka tools and shell programs that a script line can call.

/// Every tool, whether or not it's simulated. A test in the `tools` crate checks that its own table matches this one.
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

pub const SHELL_PROGRAMS: [&str; 15] = [
    "cat", "echo", "egrep", "fgrep", "grep", "head", "jq", "less", "ls", "more", "printf", "seq", "sort", "tail", "wc",
];

/// Strips `.sh`, or the Windows `.bat`, from a program name.
pub fn without_extension(name: &str) -> &str {
    name.strip_suffix(".sh").or_else(|| name.strip_suffix(".bat")).unwrap_or(name)
}

/// Returns the tool that `word` names, with or without its file extension.
pub fn tool_named(word: &str) -> Option<&'static str> {
    let word = without_extension(word);
    TOOLS.into_iter().find(|tool| *tool == word)
}

/// Returns `true` if a tool called with this many arguments reads the lines typed after it.
pub fn reads_input(tool: &str, argument_count: usize) -> bool {
    tool.ends_with("console-producer") || (tool == "zookeeper-shell" && argument_count == 1)
}
