//! Tests the guarantees that transactions give copiers, using mutants that violate them.

use super::{assert_violates, run, violated_guarantees};
use kafka_terrarium::machine::{Fact, Mutant};
use kafka_terrarium::sim::{TraceEvent, TraceKind};

/// A cluster with an input topic and an output topic.
const CLUSTER: &str = "cluster --brokers 1 --controllers combined --network latency=10ms \
                       --set offsets.topic.num.partitions=1 --set transaction.state.log.num.partitions=1 \
                       --set group.initial.rebalance.delay.ms=0\n\
                       kafka-topics.sh --create --topic in\nkafka-topics.sh --create --topic out\n";

#[test]
fn copied_once_breaks_when_a_group_keeps_aborted_offsets() {
    // The copier crashes after sending its offsets to the group coordinator, but before committing the transaction.
    let rest = "producer p --topic in\n\
                copier c --from in --to out --group g --transactional-id t \
                --consumer-property session.timeout.ms=6000\n\
                run 8s\nsend p value=a\nrun until committed(g, in-0) = 1 within 10s\nsend p value=b\n\
                run until requests(TxnOffsetCommit, c) = 2 within 5s\nrun 60ms\ncrash copier c\nrestart copier c\n\
                run 12s\nsend p value=c\nrun 5s\n";
    assert_violates("copied-once", Mutant::GroupKeepsAbortedOffsets, &format!("{CLUSTER}{rest}"));
}

/// The coordinator crashes just after it appends `CompleteCommit`, so no broker reports that state. The copier's next
/// transaction aborts before it asks to commit.
#[test]
fn copied_once_holds_when_an_abort_follows_an_unreported_commit() {
    let script = "cluster --brokers 3 --controllers 1 --network latency=20ms \
                  --set offsets.topic.num.partitions=1 --set transaction.state.log.num.partitions=1 \
                  --set group.initial.rebalance.delay.ms=0\n\
                  kafka-topics.sh --create --topic in --replication-factor 3\n\
                  kafka-topics.sh --create --topic out --replication-factor 3\n\
                  producer p --topic in\ncopier c --from in --to out --group g --transactional-id t\n\
                  run 8s\nsend p value=a\nrun 2s\nsend p value=b\nrun until committed(g, in-0) = 2 within 5s\n\
                  run until leo(__transaction_state-0) > hw(__transaction_state-0) within 1s\n\
                  crash leader(__transaction_state-0)\nrun 15s\n\
                  fail next TxnOffsetCommit ILLEGAL_GENERATION\nsend p value=c\nrun 10s\n";
    let mut runner = run(script, 1, None);
    assert_eq!(violated_guarantees(&runner), [""; 0]);
    let outcome = |event: TraceEvent| match event.kind {
        TraceKind::Fact(Fact::TransactionChanged { state, .. }) if state.starts_with("Complete") => {
            Some(state.to_string())
        }
        _ => None,
    };
    let outcomes: Vec<String> = runner.world_mut().take_trace().into_iter().filter_map(outcome).collect();
    assert_eq!(outcomes, ["CompleteCommit", "CompleteAbort", "CompleteCommit"]);
}

#[test]
fn fenced_silent_breaks_when_a_leader_takes_every_batch() {
    // The new producer takes over the transactional ID, and the old one doesn't know.
    let rest = "producer old --topic out --producer-property transactional.id=t\n\
                producer new --topic out --producer-property transactional.id=t\n\
                begin old\nrun 5s\nsend old value=a\nrun 1s\n\
                begin new\nrun 5s\nsend new value=b\ncommit new\nrun 2s\nsend old value=c\nrun 2s\n";
    assert_violates("fenced-silent", Mutant::LeaderIgnoresSequences, &format!("{CLUSTER}{rest}"));
}

/// Kafka's `TxnOffsetCommitHandler` retries UNKNOWN_TOPIC_OR_PARTITION without a deadline, and EndTxn is queued after
/// it.
#[test]
fn a_copier_hangs_while_it_commits_the_offset_of_a_deleted_partition() {
    let rest = "producer p --topic in\n\
                copier c --from in --to out --group g --transactional-id t --work 2s \
                --consumer-property allow.auto.create.topics=false --producer-property max.block.ms=5000\n\
                run 8s\nsend p value=a\nrun 1s\nclose p\nkafka-topics.sh --delete --topic in\nrun 20s\n";
    let mut runner = run(&format!("{CLUSTER}{rest}"), 1, None);
    let message = |event: TraceEvent| match event.kind {
        TraceKind::Fact(Fact::TransactionCallFailed { message, .. }) => Some(message),
        _ => None,
    };
    let messages: Vec<String> = runner.world_mut().take_trace().into_iter().filter_map(message).collect();
    let awaited = ["TxnOffsetCommitHandler", "EndTxn(false)", "EndTxn(false)"];
    assert_eq!(messages, awaited.map(|what| format!("Timeout expired after 5000ms while awaiting {what}")));
}
