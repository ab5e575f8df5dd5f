//! Tests that `why` finds the causes of lost, failed, skipped, and duplicated records.

use super::answers::{CLUSTER, GROUP, TRAFFIC, check, check_traffic};
use terrarium_protocol::machine::Mutant;
use terrarium_sim::script::Script;
use terrarium_sim::sim::{World, episodes};

#[test]
fn a_lost_record_belongs_to_the_failover() {
    let script = format!(
        "{CLUSTER}{TRAFFIC} --command-property acks=1\nrun 5s\ncut broker 1 broker 2\ncut broker 1 broker 3\nrun 2s"
    );
    check(
        &format!("{script}\ncrash broker 1\nrun 15s\nheal\nstart broker 1\nrun 15s"),
        &["acknowledged records were lost", "crash broker 1"],
    );
}

#[test]
fn duplicates_belong_to_whatever_moved_the_position() {
    check_traffic(
        &format!("{GROUP}\nseek c1 t-0 0\nseek c2 t-1 0\nrun 3s"),
        &["processed again.\n  Cause at 14.0 s: seek"],
    );

    let phrases = ["processed again.\n  Cause at 14.0 s: consumer a", "consumer a: It assigns its own partitions"];
    check_traffic(&format!("{GROUP}\nconsumer a --assign t-0 --group g\nrun 12s"), &phrases);
}

#[test]
fn the_records_that_replace_truncated_ones_are_not_duplicates() {
    let topic =
        "kafka-topics.sh --create --topic t --replica-assignment 1:2 --config unclean.leader.election.enable=true";
    let clients = "producer p --topic t --rate 10/s\nconsumer c --topic t --group g\nrun 10s";
    let failover = "stop broker 2\nrun 10s\ncrash broker 1\nrun 12s\nstart broker 2\nrun 30s";
    check(&format!("{CLUSTER}\n{topic}\n{clients}\n{failover}"), &["records were lost", "!processed again"]);
}

#[test]
fn failed_sends_belong_to_the_stall_that_outlasted_them() {
    let producer = "producer q --topic t --rate 5/s --command-property delivery.timeout.ms=5000 \
                    --command-property request.timeout.ms=2000";
    let commands = format!("{producer}\nrun 3s\nstop broker 2\nstop broker 3\nrun 12s");
    let phrases = ["failed to send", "stop broker 3", "q ran out of time (delivery.timeout.ms).", "!no command"];
    check_traffic(&commands, &phrases);
}

#[test]
fn failed_sends_name_the_limit_that_they_reached() {
    let outage = "run 3s\nstop broker 2\nstop broker 3\nrun 12s";
    check_traffic(
        &format!("producer q --topic t --rate 5/s --command-property retries=1\n{outage}"),
        &["q got NOT_ENOUGH_REPLICAS, and had no retries left.", "!ran out of time"],
    );
    check_traffic(
        "producer q --topic t --rate 5/s --command-property max.block.ms=1000 --command-property buffer.memory=32768\n\
         run 3s\ncut producer q broker 1\ncut producer q broker 2\ntune producer q --rate 2000/s\nrun 8s",
        &["q ran out of time (max.block.ms).", "!delivery.timeout.ms"],
    );
}

#[test]
fn an_acl_is_blamed_for_what_it_denies() {
    let cluster = CLUSTER.replace("--controllers 3", "--controllers 1");
    let cluster = format!(
        "{cluster} --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer \
         --set allow.everyone.if.no.acl.found=true"
    );
    let acl = "kafka-acls.sh --add --allow-principal User:bob --operation All";
    let script = format!("{cluster}{TRAFFIC}\nrun 3s\n{acl} --topic t\nrun 3s");
    check(&script, &["failed to send", "All --topic t", "TOPIC_AUTHORIZATION_FAILED"]);

    let script = format!("{cluster}{TRAFFIC}\n{GROUP}\n{acl} --group g\nrun 10s");
    check(&script, &["g can't read", "All --group g", "exited after an error: Not authorized"]);
}

#[test]
fn skipped_records_belong_to_the_deletion() {
    let plan = r#"echo '{"version":1,"partitions":[{"topic":"t","partition":0,"offset":90}]}' > plan.json"#;
    let deletion = format!("{plan}\nkafka-delete-records.sh --offset-json-file plan.json");
    let commands = format!("{GROUP}\nclose c1\nclose c2\nrun 15s\n{deletion}\nconsumer c3 --topic t --group g\nrun 6s");
    check_traffic(
        &commands,
        &["were skipped", "kafka-delete-records.sh", "used auto.offset.reset, because its next record"],
    );
}

#[test]
fn records_that_are_too_large_belong_to_the_new_limit() {
    let limit = "kafka-configs.sh --alter --entity-type topics --entity-name t --add-config max.message.bytes=500";
    let script = format!("{CLUSTER}{TRAFFIC} --value-size 1000\nrun 3s\n{limit}\nrun 3s\ncrash broker 3\nrun 15s");
    check(&script, &["failed to send", "max.message.bytes=500", "MESSAGE_TOO_LARGE", "!no command"]);
}

#[test]
fn a_retry_without_idempotence_writes_records_twice() {
    let script = format!("{CLUSTER}{TRAFFIC} --command-property enable.idempotence=false");
    let commands = "run 3s\ndrop next Produce --response --client p\nrun 35s";
    check(&format!("{script}\n{commands}"), &["were written twice", "drop next Produce", "enable.idempotence"]);
}

#[test]
fn a_running_group_skips_the_first_records_in_a_new_partition() {
    let consumer = "consumer c --topic t --group g --command-property metadata.max.age.ms=30000\nrun 8s";
    let commands =
        "kafka-topics.sh --alter --topic t --partitions 3\nrun 1s\nproducer q --topic t --rate 10/s --keys uniform:100";
    let phrases = ["were skipped", "--partitions 3", "auto.offset.reset", "metadata.max.age.ms"];
    check_traffic(&format!("{consumer}\n{commands}\nrun 30s"), &phrases);
}

#[test]
fn an_expired_lock_belongs_to_whatever_held_up_its_member() {
    let group = GROUP.replace("--group g", "--group g --share --work 190ms");
    let phrases = ["processed again", "busy c1 40s", "c1's lock expired (group.share.record.lock.duration.ms)"];
    check_traffic(&format!("{group}\nbusy c1 40s\nrun 45s"), &phrases);
}

#[test]
fn a_broken_guarantee_belongs_to_the_failover() {
    let setup = "cluster --brokers 3 --controllers 1 --network latency=20ms
kafka-topics.sh --create --topic t --replica-assignment 1:2:3
producer p --topic t --rate 50/s --command-property acks=0 --command-property batch.size=0\nrun 3s";
    let faults = "cut broker 1 broker 2\ncut broker 1 broker 3\nrun 1s\ncrash broker 1\nheal\nrun 30s\nstart broker 1";
    let script = Script::parse(&format!("{setup}\n{faults}\nrun 20s")).unwrap();
    let world = World::new(script.spec.clone(), 1).with_mutant(Mutant::LeaderIgnoresDivergence);
    let mut runner = script.into_runner(1);
    *runner.world_mut() = world;
    runner.finish();

    let report = episodes(runner.world());
    let broken = report.episodes.iter().find(|it| it.summary.contains("“Replicas match below the HW.”")).unwrap();
    assert!(broken.causes.iter().any(|cause| cause.command == "crash broker 1"), "{broken:#?}");
}

#[test]
fn a_consumer_past_the_end_of_the_log_says_why_it_jumped() {
    let phrases =
        ["2 acknowledged records were lost", "audit was at offset 4", "ended at 2", "auto.offset.reset moved it to 0"];
    check(include_str!("../../../www/scenarios/offset-jump.terra"), &phrases);
}

#[test]
fn a_removed_members_duplicates_are_not_blamed_on_a_later_rebalance() {
    let setup = "cluster --brokers 3 --controllers 3
        kafka-topics.sh --create --topic t --replica-assignment 1:2:3,2:3:1,3:1:2
        producer p --topic t --rate 10/s --keys uniform:20\nconsumer c --count 2 --topic t --group g\nrun 20s";
    check(
        &format!("{setup}\ncut consumer c-1 broker 1\nrun 60s\nconsumer c3 --topic t --group g\nrun 20s"),
        &["processed again.\n  Cause at 23.5 s: cut consumer c-1", "consumer c3", "!again.\n  Cause at 83.5 s"],
    );
}

#[test]
fn records_that_only_a_stopped_broker_has_are_mentioned() {
    let topic =
        "kafka-topics.sh --create --topic t --replica-assignment 1:2 --config unclean.leader.election.enable=true";
    let outage = "stop broker 2\nrun 3s\nsend p value=a\nrun 1s\nstop broker 1\nrun 2s\nstart broker 2\nrun 10s";
    check(
        &format!("cluster --brokers 2 --controllers 1\n{topic}\nproducer p --topic t\nrun 2s\n{outage}"),
        &["A new leader is missing 1 acknowledged record", "!was lost"],
    );
}
