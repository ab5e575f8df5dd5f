//! Tests that `why` names the behavior of Kafka that leads to a stall or to harm, and only suggests what would help.

use super::answers::{CLUSTER, GROUP, TRAFFIC, check, check_traffic};

const EARLIEST: &str = "--command-property auto.offset.reset=earliest";

#[test]
fn a_crashed_consumer_cannot_leave_its_group() {
    check_traffic(&format!("{GROUP}\ncrash consumer c1\nrun 50s"), &["One that calls close() leaves right away."]);
    check_traffic(&format!("{GROUP}\npause consumer c1\nrun 50s"), &["session to expire", "!crashes"]);
}

#[test]
fn a_static_member_can_avoid_a_rebalance() {
    let group = "consumer c --count 2 --topic t --group g --command-property group.instance.id=i{n}";
    check_traffic(
        &format!("{group}\nrun 12s\nroll group g --down 20s\nrun 15s"),
        &["A static member avoids a rebalance"],
    );
}

#[test]
fn a_write_with_acks_all_needs_the_whole_isr() {
    let rule = "a write waits for every replica in the ISR";
    check_traffic("run 5s\ncut broker 1 broker 3\nrun 20s", &[rule]);
    check_traffic("run 5s\ncrash broker 3\nrun 20s", &[rule]);

    let alone = "kafka-topics.sh --create --topic t --replica-assignment 1:2:3\nproducer p --topic t --rate 10/s";
    check(&format!("{CLUSTER}\n{alone}\nrun 5s\ncrash broker 1\nrun 20s"), &["heartbeat", "!acks=all"]);
}

#[test]
fn a_missing_majority_or_replica_says_how_many_it_takes() {
    let faults = "run 5s\ncrash controller 101\ncrash controller 102\ncrash broker 1\nrun 30s";
    check_traffic(faults, &["Three controllers keep a majority after one failure"]);

    let cluster = format!("{CLUSTER} --set offsets.topic.replication.factor=1{TRAFFIC}");
    let commands = "consumer c --topic t --group g --commit sync\nrun 12s\ncrash coordinator(g)\nrun 40s";
    check(&format!("{cluster}\n{commands}"), &["offsets.topic.replication.factor sets how many replicas"]);
}

#[test]
fn an_unclean_election_makes_a_consumer_go_back() {
    let topic = "kafka-topics.sh --create --topic t --replica-assignment 1:2";
    let clients = "producer p --topic t --rate 5/s\nconsumer c --topic t --group g";
    let faults = "run 15s\nstop broker 2\nrun 20s\ncrash broker 1\nrun 12s\nstart broker 2\nrun 20s";
    let script = |config: &str| format!("{CLUSTER}\n{topic} {config}\n{clients}\n{faults}");

    check(&script(""), &["broker 2: It isn't in sync, so it can't safely lead t-0."]);
    check(&script("--config unclean.leader.election.enable=true"), &["c used the leader epoch to detect that t-0"]);
}

#[test]
fn a_busy_member_that_is_removed_is_not_processing_records() {
    let group = GROUP.replace("--group g", "--group g --command-property max.poll.interval.ms=10000");
    let commands = format!("{group}\nbusy c1 40s\nconsumer c3 --topic t --group g\nrun 20s");
    check_traffic(&commands, &["processed again", "misses max.poll.interval.ms", "!kept processing"]);
}

#[test]
fn a_wait_that_outlasts_its_setting_says_why() {
    check_traffic(GROUP, &["the coordinator extends it", "6.0 s"]);
    check_traffic("consumer c --topic t --group g\nrun 12s", &["3.0 s", "!extends"]);
    check_traffic("run 15s\ncut broker 1 broker 3\nrun 50s", &["1.5 times replica.lag.time.max.ms"]);
}

#[test]
fn a_rebalance_waits_for_a_member_that_keeps_processing() {
    let slow = "consumer c --count 2 --topic t --group g --work 30s --command-property max.poll.records=1";
    let commands = format!("{slow}\nrun 15s\nconsumer c3 --topic t --group g\nrun 60s");
    check_traffic(
        &commands,
        &["consumer c3", "The rebalance took 2", "to poll, which can take up to max.poll.interval.ms"],
    );
}

#[test]
fn smaller_polls_are_only_suggested_to_a_member_that_would_miss_its_deadline() {
    let slow = format!("backlog t 600\nconsumer c --topic t --group g --work 150ms {EARLIEST}");
    check_traffic(&format!("{slow}\nrun 60s"), &["already fetched", "!max.poll.records is"]);

    let impatient = format!("{slow} --command-property max.poll.interval.ms=10000\nrun 60s");
    check_traffic(&impatient, &["already fetched. max.poll.records is 500. Lowering it to 10"]);
}

#[test]
fn a_group_that_never_commits_starts_over_in_a_rebalance() {
    let flags = format!("--topic t --group g --commit never --command-property enable.auto.commit=false {EARLIEST}");
    let commands = format!("consumer c1 {flags}\nrun 15s\nconsumer c2 {flags}\nrun 10s");
    check_traffic(&commands, &["processed again", "starts wherever auto.offset.reset says"]);
}

#[test]
fn a_leader_acknowledges_a_write_with_acks_1_before_it_is_copied() {
    let faults = "cut broker 1 broker 2\ncut broker 1 broker 3\nrun 2s\ncrash broker 1\nrun 15s\nheal\nstart broker 1";
    let script = format!("{CLUSTER}{TRAFFIC} --command-property acks=1\nrun 5s\n{faults}\nrun 15s");
    check(&script, &["due to acks=1. The leader acknowledged those records before its followers had copied them."]);
}

#[test]
fn a_failover_makes_no_difference_to_a_client_with_a_wrong_address() {
    let producer = format!("{CLUSTER}{TRAFFIC} --command-property bootstrap.servers=nowhere:9092");
    check(&format!("{producer}\nrun 5s\ncrash broker 1\nrun 20s"), &["bootstrap.servers", "!heartbeat"]);
}
