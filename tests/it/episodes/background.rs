//! Tests that `why` names the behavior of Kafka that leads to a stall or to harm, and only suggests what would help.

use super::answers::{CLUSTER, GROUP, TRAFFIC, check, check_traffic};
use crate::cli::terrarium;
use terrarium_sim::script::Script;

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
    check(
        &format!("{CLUSTER}\n{alone}\nrun 5s\ncrash broker 1\nrun 20s"),
        &["Clients then refresh their metadata", "heartbeat", "!acks=all"],
    );
}

#[test]
fn a_missing_majority_or_replica_says_how_many_it_takes() {
    let faults = "run 5s\ncrash controller 101\ncrash controller 102\ncrash broker 1\nrun 30s";
    check_traffic(faults, &["so three can survive one failure"]);

    let cluster = format!("{CLUSTER} --set offsets.topic.replication.factor=1{TRAFFIC}");
    let commands = "consumer c --topic t --group g --commit sync\nrun 12s\ncrash coordinator(g)\nrun 40s";
    check(&format!("{cluster}\n{commands}"), &["has only one replica. offsets.topic.replication.factor sets"]);
}

#[test]
fn a_split_vote_waits_for_the_election_timeout() {
    // On a slow network, both voters ask for votes before either hears from the other.
    let cluster = CLUSTER.replace("datacenter", "teaching");
    let timers =
        ["quorum.fetch.timeout.ms is 2000", "split the vote", "quorum.election.timeout.ms is 1000", "heartbeat"];
    check(&format!("{cluster}{TRAFFIC}\nrun 20s\ncrash controller()\ncrash broker 1\nrun 30s"), &timers);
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
    check_traffic(&commands, &["processed again", "poll within max.poll.interval.ms", "!kept processing"]);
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

    // Its polls would miss the deadline if they were full, but they only return a few records.
    let clients =
        "producer p --topic t --rate 1/s --keys uniform:100\nconsumer c --topic t --group g --work 4s\nrun 40s";
    let topic = "kafka-topics.sh --create --topic t --partitions 2";
    check(&format!("{CLUSTER}\n{topic}\n{clients}"), &["already fetched", "!max.poll.records is"]);

    let impatient = format!("{slow} --command-property max.poll.interval.ms=10000\nrun 60s");
    check_traffic(&impatient, &["already fetched. max.poll.records is 500. Lowering it to 10"]);

    // Ten records would take all of the interval.
    check_traffic(&impatient.replace("150ms", "1s"), &["max.poll.records is 500. Lowering it to 1 "]);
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
    check(
        &format!("{producer}\nrun 5s\ncrash broker 1\nrun 20s"),
        &["A running client already knows", "bootstrap.servers", "!heartbeat"],
    );
}

#[test]
fn a_classic_member_of_a_consumer_group_has_its_own_heartbeat_interval() {
    let first = "consumer c1 --topic t --group g --command-property group.protocol=consumer";
    let commands = format!("{first}\nrun 20s\nconsumer c2 --topic t --group g\nrun 20s");
    check_traffic(&commands, &["c2 didn't learn", "heartbeat. heartbeat.interval.ms is 3000"]);
}

#[test]
fn a_static_member_keeps_its_assignment_when_it_restarts_with_another_topic() {
    let other = "kafka-topics.sh --create --topic u\nproducer q --topic u --rate 5/s";
    let member = |n: u32| format!("consumer c{n} --topic t --group g --command-property group.instance.id=i{n}");
    let commands = format!("{other}\n{}\n{}\nrun 20s\nrestart consumer c2 --topic t,u\nrun 30s", member(1), member(2));
    check_traffic(&commands, &["g can't read", "restart consumer c2", "gets its old assignment back", "!--create"]);

    let status = terrarium(&["run", "-"], &format!("{CLUSTER}{TRAFFIC}\n{commands}\nstatus")).out;
    assert!(status.contains("group g · u-0: The group's assignment doesn't include the partition."), "{status}");
}

#[test]
fn a_consumer_that_assigns_its_own_partitions_shares_them_with_its_group() {
    let commands = format!("{GROUP}\nconsumer a --assign t-0 --group g\nrun 12s");
    check_traffic(&commands, &["processed again", "the group has also given to a member", "!auto.offset.reset"]);
}

#[test]
fn a_cause_names_its_clients_if_it_does_not_affect_all_of_them() {
    let commands = format!("{GROUP}\ncrash broker 3\ncrash consumer c1\nrun 5s");
    check_traffic(&commands, &["p can't write", "crash broker 3\n", "crash consumer c1 (affects g)"]);
}

#[test]
fn the_stalls_that_are_not_listed_are_summed_up() {
    let commands = format!("{GROUP}\ncrash consumer c1\nrun 2s\nrestart consumer c1\nrun 55s");
    check_traffic(&commands, &["session to expire", "g had 1 other stall on t-1: ", ", between "]);
}

#[test]
fn partitions_that_stall_one_after_another_are_not_one_long_wait() {
    let flags = format!("--work 1s --commit sync --command-property max.poll.interval.ms=10000 {EARLIEST}");
    let topic = "kafka-topics.sh --create --topic t --partitions 3\nproducer p --topic t --rate 10/s --keys uniform:20";
    let script = format!("{CLUSTER}\n{topic}\nconsumer c --count 2 --topic t --group g {flags}\nrun 150s");
    check(&script, &["g has kept stalling for", "!can't read"]);
}

#[test]
fn a_group_without_a_coordinator_is_not_missing() {
    let cluster = format!("{CLUSTER} --set offsets.topic.replication.factor=1{TRAFFIC}");
    let script = format!("{cluster}\n{GROUP}\ncrash coordinator(g)\nrun 20s\nshow lag(g)");
    let mut runner = Script::parse(&script).unwrap().into_runner(1);
    runner.finish();

    let error = format!("{:?}", runner.stopped());
    assert!(error.contains("because it has no coordinator"), "{error}");
}

#[test]
fn a_rebalance_starts_over_if_its_assignment_is_not_stored() {
    let script = "cluster --brokers 2 --set offsets.topic.replication.factor=2 --set offsets.topic.num.partitions=1 \
                  --set replica.lag.time.max.ms=600000
kafka-topics.sh --create --topic t --partitions 2
consumer c1 --topic t --group g --commit never
run 10s
cut broker 1 broker 2
consumer c2 --topic t --group g --commit never
run 30s";
    check(
        script,
        &["g can't read", "cut broker 1 broker 2", "the rebalance starts over", "needs __consumer_offsets-0"],
    );
}

#[test]
fn a_group_that_has_died_stays_stalled_without_any_traffic() {
    let script = "cluster --brokers 1
kafka-topics.sh --create --topic t --partitions 6
consumer c1 --topic t --group g
run 10s
kafka-configs.sh --alter --entity-type topics --entity-name __consumer_offsets --add-config max.message.bytes=450
consumer more --count 3 --topic t --group g
run 10s";
    let causes = ["max.message.bytes=450", "consumer more-1", "exited after an error", "The same goes for"];
    let wait = ["None of the group's consumers", "Fix the error", "!No client"];
    check(script, &[&["g can't read"], &causes[..], &wait].concat());
}

#[test]
fn a_harmless_command_is_not_called_a_cause() {
    check_traffic("run 3s\ncrash controller 101\nrun 8s", &["Command at", "No client has stalled.", "!Cause"]);
}

#[test]
fn a_busy_member_that_has_heard_of_a_rebalance_is_not_waiting_for_a_heartbeat() {
    let commands = format!("{GROUP}\ntune consumer c1 --work 19s\nrun 1s\nconsumer c3 --topic t --group g\nrun 60s");
    check_traffic(&commands, &["which was too busy to poll", "!c1 didn't learn"]);
}
