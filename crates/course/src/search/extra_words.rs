//! The symptoms and everyday words that people search for, but that a lesson's or a scenario's title doesn't have.

/// Each lesson's number or scenario's name, and its extra words.
const EXTRA_WORDS: &[(&str, &str)] = &[
    ("3.2", "idle unused consumers too few partitions"),
    ("3.3", "session timeout heartbeat interval dead difference"),
    ("3.4", "rebalance starts trigger cause"),
    ("3.5", "long slow job max.poll.interval.ms keeps rebalancing commit fails kicked"),
    ("3.6", "__consumer_offsets"),
    ("3.7", "static member fenced group.instance.id restart without rebalancing"),
    ("4.7", "long job pause"),
    ("4.11", "duplicates records processed twice reprocessed"),
    ("6.1", "leader dies failover clients"),
    ("6.2", "restart not leader error NOT_LEADER_OR_FOLLOWER"),
    ("6.4", "acks=all waits replicas"),
    ("6.5", "preferred election restarted broker idle no work traffic imbalance"),
    ("6.6", "new broker idle empty no work traffic"),
    ("7.2", "acks=all min.insync.replicas fail tolerate"),
    ("7.4", "acknowledged record lost missing vanishes disappears failover"),
    ("7.6", "no leader offline partition unclean election"),
    ("8.2", "how many quorum majority survive tolerate failure"),
    ("11.4", "restarted consumer idle waits SIGTERM"),
    ("bootstrap-down", "bootstrap.servers dies dead crashes connect"),
    ("controlled-shutdown", "rolling restart graceful not leader error NOT_LEADER_OR_FOLLOWER lost records preferred"),
    ("cooperative-migration", "migrate upgrade change running group eager sticky assignor"),
    ("coordinator-crash", "__consumer_offsets"),
    ("crash-before-commit", "duplicates records messages read processed reprocessed rebalance"),
    ("group-eager", "rebalance starts trigger cause error message REBALANCE_IN_PROGRESS"),
    ("group-forms", "initial delay first join coordinator leader assigns partitions assignment"),
    ("leader-crash", "failover clients how long downtime preferred election restarted broker no work traffic"),
    ("leader-cut-off", "acknowledged record lost missing vanishes disappears failover producer stuck old leader"),
    ("new-partition", "added increase unread reads ignored metadata refresh"),
    ("no-quorum", "how many survive tolerate failure KRaft"),
    ("offset-jump", "end beginning earliest latest reset rewinds leader change out of range truncation"),
    ("offsets-one-replica", "__consumer_offsets losing broker down consumers stop coordinator unavailable"),
    ("poll-too-slow", "long job session timeout heartbeat max.poll.interval.ms keeps rebalancing storm commit fails"),
    ("rack-loss", "producer stuck old new leader request timeout"),
    ("range-idle", "assignor round-robin uneven unbalanced unused topics enough"),
    ("restart-waits", "killed slow rejoin session timeout 30 45 seconds minute"),
    ("two-hashes", "partitioner librdkafka python java same key different partition hash"),
    ("shared-group", "same another different unrelated topic consumer interrupts rebalance"),
    ("slow-followers", "how many acks=all waits min.insync.replicas fail tolerate"),
    ("slow-rebalance", "takes long minutes stuck hangs alive"),
    ("static-member", "deploy fenced group.instance.id"),
    ("unclean-election", "no leader offline partition brokers up"),
];

/// Returns the extra words of a lesson or a scenario.
pub(super) fn extra_words(id: &str) -> &'static str {
    EXTRA_WORDS.iter().find(|(known, _)| *known == id).map_or("", |(_, words)| *words)
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_model::scenarios::Scenario;

    #[test]
    fn every_entry_is_for_a_lesson_or_a_scenario() {
        for &(id, words) in EXTRA_WORDS {
            let is_lesson = crate::lessons().iter().any(|lesson| lesson.id == id);
            assert!(is_lesson || Scenario::named(id).is_some(), "unknown lesson or scenario {id}");
            assert_eq!(extra_words(id), words, "{id} is listed twice");
        }
    }
}
