//! Tests what MirrorMaker copies, what it duplicates after a crash, and where a group resumes after a failover.

use crate::mirror::{TWO_CLUSTERS, assert_passes, parse};
use kafka_terrarium::machine::Mutant;
use kafka_terrarium::script::Runner;
use kafka_terrarium::sim::World;

const FAST_CHECKPOINTS: &str = "--set emit.checkpoints.interval.seconds=1 --set sync.group.offsets.interval.seconds=1";

/// Returns commands that send `count` records with consecutive values, starting at `from`.
fn sends(from: u32, count: u32) -> String {
    (from..from + count).map(|n| format!("send p value={n}\n")).collect()
}

#[test]
fn a_crash_duplicates_records_since_the_last_flush_but_a_stop_does_not() {
    let (first, second, third) = (sends(0, 3), sends(3, 2), sends(5, 1));
    assert_passes(&format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic t
producer p --topic t
{first}mirror m --from A --to B --set B.offset.flush.interval.ms=8000
run 9s
{second}run 2s
expect leo(B/A.t-0) = 5
crash mirror m
start mirror m
run 5s
{third}run 1s
restart mirror m
run 6s
consumer c --topic B/A.t --consumer-property auto.offset.reset=earliest
run 2s
expect sequence(c) = {{0, 1, 2, 3, 4, 3, 4, 5}} and mirror-lag(t) = 0"
    ));
}

#[test]
fn a_cut_link_delays_records_but_loses_none() {
    assert_passes(&format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic t
producer p --topic t
mirror m --from A --to B
run 5s
cut cluster A cluster B
{}run 40s
expect mirror-lag(t) = 4 and leo(B/A.t-0) = 0
heal cluster A cluster B
run until mirror-lag(t) = 0 within 40s
expect leo(B/A.t-0) = 4",
        sends(0, 4)
    ));
}

#[test]
fn new_topics_and_partitions_are_mirrored_without_loops() {
    assert_passes(&format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic t
mirror m --from A --to B --both-ways --set refresh.topics.interval.seconds=2
producer p --topic t
send p value=1
run 4s
kafka-topics.sh --alter --topic t --partitions 2
kafka-topics.sh --create --topic B/t
producer q --topic B/t
producer r --topic t
send q value=2
send r value=3 partition=1
run 10s
expect leo(B/A.t-0) = 1 and record(B/A.t-1, 0) = \"3\" and record(B.t-0, 0) = \"2\"
kafka-topics.sh --bootstrap-server B:9092 --list | grep '[.]t$'
expect output <<END
A.t
END"
    ));
}

/// Returns a failover script. The source's first 10 records are gone before mirroring starts, and the group has read 25
/// of 30.
fn failover(flags: &str) -> String {
    let (read, unread) = (sends(0, 25), sends(25, 5));
    format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic t
producer p --topic t
{read}consumer c --topic t --group g --commit sync --consumer-property auto.offset.reset=earliest
run until committed(g, t-0) = 25
close c
{unread}echo '{{\"version\":1,\"partitions\":[{{\"topic\":\"t\",\"partition\":0,\"offset\":10}}]}}' > old.json
kafka-delete-records.sh --offset-json-file old.json
mirror m --from A --to B {FAST_CHECKPOINTS} --set offset.lag.max=5 {flags}
run 8s
crash cluster A
restart consumer c --cluster B --topic A.t
run 3s
"
    )
}

#[test]
fn a_group_resumes_after_the_last_offset_sync_before_its_offset() {
    // The offset syncs are at 10, 16, 22, and 28.
    let expected =
        "expect sequence(c) = {23, 24, 25, 26, 27, 28, 29} and mirror-duplicates(g) = 2 and mirror-skipped(g) = 0";
    assert_passes(&(failover("--sync-groups") + expected));
    assert_passes(&(failover("") + "expect delivered(c) = 20 and mirror-duplicates(g) = 15"));
}

#[test]
fn skipped_records_are_counted_when_a_group_starts_at_the_latest_offset() {
    let script = failover("").replace("--topic A.t", "--topic A.t --consumer-property auto.offset.reset=latest");
    assert_passes(&(script + "commit c\nrun 1s\nexpect mirror-skipped(g) = 5"));
}

#[test]
fn offsets_are_never_synced_backward_or_for_an_active_target_group() {
    assert_passes(&format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic t
producer p --topic t
consumer c --topic t --group g --commit sync --consumer-property auto.offset.reset=earliest
{}run until committed(g, t-0) = 3
mirror m --from A --to B --sync-groups {FAST_CHECKPOINTS} --set offset.lag.max=0
run until committed(B/g, A.t-0) = 3 within 10s
consumer there --cluster B --topic A.t --group g --commit never
run 1s
{}run 4s
expect committed(g, t-0) = 5 and committed(B/g, A.t-0) = 3
close there
run until committed(B/g, A.t-0) = 5 within 5s
close c
run 1s
kafka-consumer-groups.sh --group g --reset-offsets --topic t --to-earliest --execute
run 4s
expect committed(B/g, A.t-0) = 5",
        sends(0, 3),
        sends(3, 2)
    ));
}

#[test]
fn an_mm2_properties_file_starts_a_mirror() {
    assert_passes(&format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic t
producer p --topic t
send p value=1
cat > mm2.properties <<END
clusters = primary, backup
primary.bootstrap.servers = localhost:9092
backup.bootstrap.servers = 127.0.0.1:9192
primary->backup.enabled = true
END
bin/connect-mirror-maker.sh other.properties
expect error \"No such file\"
bin/connect-mirror-maker.sh mm2.properties
run 4s
expect record(B/primary.t-0, 0) = \"1\""
    ));
}

#[test]
fn a_mirror_that_does_not_translate_offsets_violates_the_guarantee() {
    let script = parse(&failover("--sync-groups"));
    let world = World::new(script.spec.clone(), 1).with_mutant(Mutant::MirrorKeepsOffsets);
    let mut runner = Runner::in_world(script, world);
    runner.finish();
    let violations =
        runner.world().guarantees().into_iter().filter_map(|guarantee| Some((guarantee.name, guarantee.breach?.what)));
    let expected = "group g is at offset 25 in t-0, which maps to 15 in B/A.t-0, but was translated to 25";
    assert_eq!(violations.collect::<Vec<_>>(), [("mirror-skips-nothing".to_owned(), expected.to_owned())]);
}

#[test]
fn a_record_too_large_for_the_target_fails_the_task() {
    let runner = assert_passes(&format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic t
kafka-topics.sh --create --topic B/A.t --config max.message.bytes=100
producer p --topic t
mirror m --from A --to B
run 4s
send p value={}
run 2s
send p value=small
run 2s
expect leo(B/A.t-0) = 0 and mirror-lag(t) = 2",
        "x".repeat(200)
    ));
    let world = runner.world();
    let report = world.process_report(world.host_named("mirror m").expect("it was started")).expect("a process");
    assert_eq!(report.tasks[0].state, "FAILED");
    assert_eq!(world.application_error("m"), Some(Some(&*report.tasks[0].detail)));
}

#[test]
fn a_file_with_other_addresses_uses_its_aliases_or_gets_a_hint() {
    let file = |a: &str, b: &str, extra_lines: &str| {
        format!(
            "cat > mm2.properties <<END\nclusters = {a}, {b}\n{a}.bootstrap.servers = one:29092
{b}.bootstrap.servers = two:29092\n{a}->{b}.enabled = true\n{extra_lines}\nEND\nconnect-mirror-maker.sh mm2.properties\n"
        )
    };
    let runner = assert_passes(&format!(
        "{TWO_CLUSTERS}echo 1 | kafka-console-producer.sh --topic t
{}expect error \"use localhost:9092 for cluster A or localhost:9192 for cluster B\"
{}expect error \"more than two clusters aren't simulated\"
{}expect error \"com.example.Policy isn't simulated\"
{}run 4s
expect record(B/A.t-0, 0) = \"1\" and last-error(mm2) = none",
        file("east", "west", ""),
        file("A", "B", "clusters = A, B, C"),
        file("A", "B", "replication.policy.class = com.example.Policy"),
        file("A", "B", "A.consumer.group.id = g\nA.consumer.max.poll.records = 5"),
    ));
    let output_text: String = runner.outputs().iter().map(|output| format!("{:?}", output.said)).collect();
    assert!(
        output_text.contains("No broker is listening at two:29092, so MirrorMaker uses the cluster named B."),
        "{output_text}"
    );
    assert!(
        output_text.contains("A.consumer.group.id isn") && !output_text.contains("max.poll.records"),
        "{output_text}"
    );
}

#[test]
fn an_existing_offsets_topic_must_be_compacted_but_can_have_any_number_of_partitions() {
    let topic = "kafka-configs.sh --bootstrap-server B:9092 --topic mm2-offsets.A.internal";
    let runner = assert_passes(&format!(
        "{TWO_CLUSTERS}kafka-topics.sh --create --topic t
kafka-topics.sh --bootstrap-server B:9092 --create --topic mm2-offsets.A.internal --partitions 2
producer p --topic t
send p value=1
mirror m --from A --to B
run 5s
expect state(mirror m) != running
status
{topic} --alter --add-config cleanup.policy=compact
start mirror m
run 5s
expect leo(B/A.t-0) = 1"
    ));
    let printed: String = runner.outputs().iter().filter_map(|output| output.printed()).collect();
    assert!(
        printed.contains("'offset.storage.topic' property is required to have 'cleanup.policy=compact'"),
        "{printed}"
    );
}
