//! Tests that two clusters stay separate, and faults that affect a whole cluster.

use crate::mirror::{TWO_CLUSTERS, assert_passes, tool_output};
use kafka_terrarium::script::Script;

#[test]
fn topics_and_groups_with_the_same_name_stay_separate() {
    let runner = assert_passes(&format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic orders
kafka-topics.sh --bootstrap-server B:9092 --create --topic orders --partitions 2
producer a --topic orders
producer b --topic orders --cluster B
producer c --topic orders --producer-property bootstrap.servers=localhost:9192
send a value=1
send b value=2 partition=0
send c value=3 partition=0
consumer in-a --topic orders --group g --commit sync --consumer-property auto.offset.reset=earliest
consumer in-b --topic B/orders --group g --commit sync --consumer-property auto.offset.reset=earliest
run 3s
expect leo(orders-0) = 1 and leo(A/orders-0) = 1 and leo(B/orders-0) = 2
expect leader(orders-0) = 1 and leader(B/orders-1) = 11
expect members(g) = {{in-a}} and members(B/g) = {{in-b}}
expect committed(g, orders-0) = 1 and committed(B/g, orders-0) = 2 and lag(B/g) = 0
expect duplicates(g) = 0 and duplicates(B/g) = 0
expect coordinator(g) = 1 and coordinator(B/g) = 11 and controller() = 1 and controller(B) = 11
kafka-cluster.sh cluster-id --bootstrap-server localhost:9092
kafka-cluster.sh cluster-id --bootstrap-server localhost:9192"
    ));
    assert_ne!(tool_output(&runner, "localhost:9092"), tool_output(&runner, "localhost:9192"));
}

#[test]
fn a_cluster_fails_and_recovers_independently() {
    assert_passes(
        "cluster --brokers 1 --controllers 1 --network datacenter
cluster --name east --brokers 2 --controllers 3
kafka-topics.sh --create --topic east/t --replica-assignment 11:12
producer p --topic t --cluster east --rate 5/s
run 2s
crash cluster A
crash cluster A
expect error \"cluster A is already down\"
crash controller(east)
crash leader(east/t-0)
run until leader(east/t-0) = 12 within 30s
broker 13
start cluster A
run until controller() = 101 within 20s
run 3s
kafka-topics.sh --create --topic east/u --replica-assignment 13
expect leader(east/u-0) = 13 and lost() = 0 and acked(p) > 10",
    );
}

#[test]
fn a_loss_in_the_second_cluster_is_counted_there() {
    assert_passes(&format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic t
kafka-topics.sh --create --topic B/t
producer p --topic B/t
send p value=a
run 1s
allow lost() > 0
power-loss cluster B
start cluster B
run until lost() > 0 within 60s
expect lost(B/t) = 1 and lost(t) = 0"
    ));
}

#[test]
fn invalid_cluster_and_mirror_commands_are_rejected() {
    for (script, error) in [
        ("cluster\ncluster", "expected a unique name for the second cluster"),
        ("cluster\ncluster --name A", "expected a unique name for the second cluster"),
        ("cluster\ncluster --name B\ncluster --name C", "at most two"),
        ("cluster\ncluster --name B --first-id 3", "cannot use node ID 3 in both clusters"),
        ("cluster\ncluster --name B\nbroker 11 --port 9092", "cannot use address localhost:9092 in both clusters"),
        ("cluster\ncluster --name b.c", "invalid cluster name `b.c`"),
        ("cut cluster A broker 1", "expected the other cluster"),
        ("mirror m --from A", "requires both `--from A` and `--to B`"),
        ("mirror m --from A --to A", "two different clusters"),
        ("mirror m --from A --to B --topics '('", "Invalid value ( for configuration topics"),
        ("mirror m --from A --to B --set offset.lag.max=x", "Not a number of type LONG"),
    ] {
        let found = Script::parse(script).expect_err(script).to_string();
        assert!(found.contains(error), "{script}: {found}");
    }
    assert_passes(
        "cluster --brokers 1 --controllers 1
producer p --topic t --cluster B
expect error \"unknown cluster B: there is only one cluster\"
mirror m --from A --to B
expect error \"unknown cluster B\"",
    );
}
