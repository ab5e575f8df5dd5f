//! Tests that `why` gives the known answers to common questions about rebalances and failovers.

use terrarium_sim::script::{Script, why_text};
use terrarium_sim::sim::episodes;

pub(super) const CLUSTER: &str =
    "cluster --brokers 3 --controllers 3 --racks a,b,c --network datacenter --set offsets.topic.num.partitions=1";

/// Broker 1 leads t-0, and broker 2 leads t-1.
pub(super) const TRAFFIC: &str = "
kafka-topics.sh --create --topic t --replica-assignment 1:2:3,2:3:1 --config min.insync.replicas=2
producer p --topic t --rate 10/s --keys uniform:100";

pub(super) const GROUP: &str = "consumer c1 --topic t --group g\nconsumer c2 --topic t --group g\nrun 12s";

/// Checks that the explanation has these phrases in this order, and none of those that start with `!`.
#[track_caller]
pub(super) fn check(script: &str, phrases: &[&str]) {
    let mut runner = Script::parse(script).unwrap().into_runner(1);
    runner.finish();
    assert_eq!(runner.stopped(), None);

    let text = why_text(&episodes(runner.world()));
    let mut rest = &*text;
    for phrase in phrases.iter().chain(&["!Unexplained"]) {
        match phrase.strip_prefix('!') {
            Some(phrase) => assert!(!text.contains(phrase), "found `{phrase}` in:\n{text}"),
            None => rest = rest.split_once(phrase).unwrap_or_else(|| panic!("missing `{phrase}` in:\n{text}")).1,
        }
    }
}

#[track_caller]
pub(super) fn check_traffic(commands: &str, phrases: &[&str]) {
    check(&format!("{CLUSTER}{TRAFFIC}\n{commands}"), phrases);
}

#[test]
fn a_new_group_waits_for_more_members() {
    check_traffic(GROUP, &["waited for more members to join. group.initial.rebalance.delay.ms is 3000"]);
}

#[test]
fn a_crash_right_after_a_group_starts_is_a_new_stall() {
    // The group has had its empty partition for less than a second when the leader crashes.
    let script = "cluster --brokers 3
kafka-topics.sh --create --topic t --partitions 3 --replication-factor 3
producer p --topic t --rate 20/s
consumer c1 --topic t --group g
run 5s
crash leader(t-0)
run 20s";
    check(
        script,
        &["g couldn't read for 4.3 s", "Cause at 8.5 s: crash leader(t-0)", "g, reading t-0: 10.8 s, from 8.5 s"],
    );
}

#[test]
fn a_lower_timeout_does_not_shorten_the_rest_of_a_second_session() {
    check_traffic(
        "run 5s\ncrash broker 1\nrun 3s\ncrash broker 2\nrun 15s",
        &[
            "broker 1's heartbeat. broker.session.timeout.ms is 9000. Lowering it to 4000",
            "broker 2's heartbeat. broker.session.timeout.ms is 9000.\n",
        ],
    );
}

#[test]
fn a_shared_instance_id_fences_the_older_consumer() {
    let consumer = |name| format!("consumer {name} --topic t --group g --command-property group.instance.id=pod");
    check_traffic(
        &format!("{}\nrun 22s\n{}\nrun 20s", consumer("old"), consumer("new")),
        &["new joined with the same group.instance.id as old, so the coordinator fenced old.", "!new was removed"],
    );
}

#[test]
fn a_restarted_consumer_waits_for_its_old_session() {
    let commands = format!("{GROUP}\ncrash consumer c1\nrun 1s\nrestart consumer c1\nrun 55s");
    check_traffic(
        &commands,
        &["processed again", "crash consumer c1", "c1's session to expire. session.timeout.ms", "!restart"],
    );
    check_traffic(&commands, &["new owner starts at the committed offset", "c1 came back as a new member"]);
}

#[test]
fn a_slow_consumer_falls_behind_without_stalling() {
    let commands = format!("{GROUP}\ntune consumer c1 --work 5s\nrun 40s");
    check_traffic(&commands, &["c1 has fallen behind.", "--work 5s", "unprocessed records, and each takes 5 s."]);
    check_traffic(&commands.replace("--work 5s", "--work 5ms"), &["--work 5ms", "No client has stalled", "!behind"]);
}

#[test]
fn a_record_that_outlasts_the_poll_interval_stalls_its_partition() {
    let group = GROUP.replace("--group g", "--group g --command-property max.poll.interval.ms=10000");
    let phrases = ["--work 30s", "10.0 s  The group waited for c1, which was too busy to poll. max.poll.interval.ms"];
    check_traffic(&format!("{group}\ntune consumer c1 --work 30s\nrun 20s"), &phrases);
}

#[test]
fn a_poll_timeout_names_the_processing_time_that_applied() {
    let group = GROUP.replace("--group g", "--group g --command-property max.poll.interval.ms=10000");
    let commands = format!("{group}\ntune consumer c1 --work 30s\ntune consumer c1 --work 5s\nrun 40s");
    check_traffic(&commands, &["--work 30s\n  No client has stalled", "--work 5s\n  Cause: c1 took longer"]);

    let later = commands.replace("--work 30s", "--work 6s\nrun 1s");
    check_traffic(&later, &["--work 6s\n  Cause at", "--work 5s\n  Cause: c1 took longer"]);
}

#[test]
fn a_rebalance_waits_for_its_busiest_member() {
    let commands = format!("{GROUP}\nbusy c1 40s\nconsumer c3 --topic t --group g\nrun 20s\nexpect leader(t-0) = 1");
    let mut runner = Script::parse(&format!("{CLUSTER}{TRAFFIC}\n{commands}")).unwrap().into_runner(1);
    runner.finish();

    let report = episodes(runner.world());
    let waits = report.episodes.last().unwrap().stalls.iter().filter_map(|stall| stall.waits.last());
    let settings = Vec::from_iter(waits.filter_map(|wait| Some(&*wait.setting.as_ref()?.name)));
    assert_eq!(settings, ["max.poll.interval.ms"]);
}

#[test]
fn a_kip_848_group_only_blames_the_member_that_crashed() {
    let group = GROUP.replace("--group g", "--group g --command-property group.protocol=consumer");
    let phrases =
        ["crash consumer c2", "waiting for c2's session to expire. group.consumer.session.timeout.ms", "!c1's"];
    check_traffic(&format!("{group}\ncrash consumer c2\nrun 10s"), &phrases);
}

#[test]
fn two_faults_at_once_each_get_their_own_episode() {
    let mut runner = Script::parse(&format!("{CLUSTER}{TRAFFIC}\n{GROUP}\ncrash broker 3\ncrash consumer c1\nrun 60s"))
        .unwrap()
        .into_runner(1);
    runner.finish();

    let report = episodes(runner.world());
    let stalls = report.episodes.iter().flat_map(|episode| &episode.stalls);
    let writes = Vec::from_iter(stalls.filter(|stall| stall.client == "p").flat_map(|stall| &stall.causes));
    assert!(!writes.is_empty() && writes.iter().all(|cause| cause.command == "crash broker 3"), "{writes:?}");
}

#[test]
fn nobody_waits_for_a_heartbeat_after_a_graceful_shutdown() {
    let script = format!("{CLUSTER}{TRAFFIC}\nrun 5s\nstop broker 3\nrun 2s").replace("datacenter", "teaching");
    check(&script, &["stop broker 3", "!heartbeat"]);
}

#[test]
#[ignore = "CI tier"]
fn a_heartbeat_to_a_powerless_controller_names_the_session_timeout() {
    let script = "cluster --brokers 1 --controllers 3 --network datacenter --set broker.session.timeout.ms=30000
        kafka-topics.sh --create --topic t --partitions 1
        producer p --topic t --rate 10/s
        run 2s\npause broker 1\nrun 35s\npower-loss controller()\nresume broker 1\nrun 40s";
    check(script, &["a heartbeat to the old controller to time out. broker.session.timeout.ms"]);
}

#[test]
#[ignore = "CI tier"]
fn a_shutdown_that_waited_for_a_controller_blames_both() {
    let script = "cluster --brokers 2 --controllers 1 --network datacenter
        kafka-topics.sh --create --topic t --replica-assignment 2
        producer p --topic t --rate 10/s
        run 2s\ncrash controller 101\nrestart broker 2\nrun 30s\nstart controller 101\nrun 30s";
    check(script, &["crash controller 101", "restart broker 2", "p, writing to", "!No client"]);
}

#[test]
#[ignore = "CI tier"]
fn a_controller_waits_for_a_frozen_zookeeper_server() {
    // The seed decides which server the controller is connected to. Pausing the leader starts an election instead.
    let text = |(seed, server)| {
        let script = format!("cluster --brokers 3 --zookeeper 3 --network datacenter{TRAFFIC}\nrun 5s");
        let mut runner =
            Script::parse(&format!("{script}\npause zookeeper {server}\nrun 1s")).unwrap().into_runner(seed);
        runner.finish();
        why_text(&episodes(runner.world()))
    };
    let mut texts = (1..=4).flat_map(|seed| [(seed, 1), (seed, 2)]).map(text);
    assert!(texts.any(|text| text.contains("the controller, is waiting for its ZooKeeper connection to time out")));
}

#[test]
fn a_rack_fault_is_named() {
    for verb in ["pause", "cut"] {
        check_traffic(&format!("run 5s\n{verb} rack a\nrun 5s"), &[&format!("{verb} rack a"), "p, writing to"]);
    }
}

#[test]
fn a_clients_timeout_only_counts_after_the_election() {
    let phrases =
        ["power-loss broker 1", "broker.session.timeout.ms", "its request to broker 1 to time out. request.timeout.ms"];
    check_traffic("run 5s\npower-loss broker 1\nrun 45s", &phrases);
}

#[test]
fn a_group_needs_its_offsets_partition() {
    let script = format!(
        "{CLUSTER} --set offsets.topic.replication.factor=1{TRAFFIC}\n{GROUP}\ncrash coordinator(g)\nrun 15s\nclose c1\nrun 60s"
    );
    check(
        &script,
        &[
            "crash coordinator(g)",
            "The group needs __consumer_offsets-0. The only replica is on broker",
            "Bring back broker",
        ],
    );
}

#[test]
fn writes_stop_below_min_isr_and_without_a_quorum() {
    let phrases =
        ["crash broker 2", "crash broker 3", "The ISR has 1 replica, but 2 are required. min.insync.replicas is 2"];
    check_traffic("run 5s\ncrash broker 2\ncrash broker 3\nrun 20s", &phrases);
    let commands = "run 5s\ncrash controller 101\ncrash controller 102\ncrash broker 1\nrun 20s";
    check_traffic(commands, &["controller 101", "controller 102", "broker 1", "The controller quorum has no majority"]);
}

#[test]
fn an_open_transaction_blocks_committed_reads() {
    let commands = "consumer c --topic t --command-property isolation.level=read_committed
producer tx --topic t --command-property transactional.id=tx\nrun 3s\nbegin tx\nsend tx value=a partition=0\nrun 10s";
    check_traffic(commands, &["begin tx", "tx's open transaction keeps", "transaction.timeout.ms"]);
}

#[test]
fn zookeeper_mode_has_its_own_session() {
    let script =
        format!("cluster --brokers 3 --zookeeper 1 --network datacenter{TRAFFIC}\nrun 5s\ncrash broker 2\nrun 30s");
    check(&script, &["ZooKeeper waited for broker 2's session to expire. zookeeper.session.timeout.ms is 18000"]);
}

#[test]
fn whatever_is_idle_says_why() {
    check_traffic(&format!("{GROUP}\nconsumer c3 --topic t --group g\nrun 8s"), &["3 members for 2 partitions"]);
    check_traffic(
        "run 5s\nkafka-topics.sh --alter --topic t --partitions 3\nrun 2s",
        &["producer p: It doesn't know about t-2", "metadata.max.age.ms"],
    );
    check_traffic(
        "run 5s\ncrash broker 1\nstart broker 1\nrun 2s",
        &["Broker 1 can't register", "broker.session.timeout.ms"],
    );
    check_traffic(
        "run 5s\nrestart broker 1\nrun 25s",
        &["broker 1: It's in sync, but it leads nothing", "leader.imbalance.check"],
    );
    check_traffic("broker 4\nrun 5s", &["broker 4: It has no replicas"]);

    let topics = "kafka-topics.sh --create --topic a --partitions 2\nkafka-topics.sh --create --topic b --partitions 2";
    check(
        &format!("{CLUSTER}\n{topics}\nconsumer c --count 3 --include '[ab]' --group g\nrun 12s"),
        &["range assignor divides each topic"],
    );

    let other = "--command-property partition.assignment.strategy=org.apache.kafka.clients.consumer.RoundRobinAssignor";
    let first = other.replace("RoundRobin", "Sticky");
    let commands =
        format!("consumer a --topic t --group g {first}\nrun 8s\nconsumer b --topic t --group g {other}\nrun 3s");
    check_traffic(&commands, &["consumer b: It exited after an error"]);
}

#[test]
fn a_slow_consumer_is_one_episode_with_its_workload_as_the_cause() {
    let slow = GROUP.replace("--group g", "--group g --work 500ms --command-property max.poll.interval.ms=10000");
    let cause = "took longer than max.poll.interval.ms to process one poll's records, so it left the group and could no longer commit them";
    check_traffic(&format!("{slow}\nrun 80s"), &["processed again", cause, "max.poll.records", "!no command"]);
}

#[test]
fn a_member_for_another_topic_interrupts_the_group() {
    let commands = "kafka-topics.sh --create --topic u\nconsumer c --topic t --group g\nconsumer u1 --topic u --group g
run 12s\nbusy u1 20s\nconsumer u2 --topic u --group g\nrun 30s";
    let phrases = [
        "consumer u2 --topic u",
        "doesn't read t, but it has the same group.id",
        "reading t-0 and t-1",
        "The group waited for u1",
        "2 members for 1 partition",
    ];
    check_traffic(commands, &phrases);
}

#[test]
fn both_phases_of_a_cooperative_rebalance_have_the_same_cause() {
    let assignor = "partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor";
    let group = GROUP.replace("--group g", &format!("--group g --command-property {assignor}"));
    let commands = format!("{group}\ncrash consumer c2\nrun 50s\nrestart consumer c2\nrun 10s");
    check_traffic(&commands, &["crash consumer c2", "!no command"]);
}

#[test]
fn a_closing_consumer_waits_for_its_coordinator() {
    let commands = format!("{GROUP}\npause coordinator(g)\nclose c1\nrun 5s");
    check_traffic(&commands, &["pause coordinator(g)", "close c1", "!offsets and closing"]);
}

#[test]
fn a_client_that_cannot_start_says_why() {
    let lost = "--command-property bootstrap.servers=kafak:9092";
    let phrase = "can't reach any of its bootstrap.servers";
    check_traffic(&format!("producer q --topic t --rate 1/s {lost}\nrun 5s"), &["q can't write", phrase]);
    check_traffic(&format!("consumer c --topic t --group g {lost}\nrun 5s"), &["g can't read", phrase]);
    check_traffic(&format!("producer q --topic u --rate 1/s {lost}\nrun 5s"), &["producer q: q", phrase]);

    let commands =
        "crash broker 3\nrun 12s\nproducer q --topic t --rate 1/s --command-property bootstrap.servers=localhost:9094";
    check_traffic(&format!("{commands}\nrun 5s"), &["crash broker 3", "q, writing", phrase, "!no command"]);

    let script = format!("{CLUSTER} --set auto.create.topics.enable=false\nproducer q --topic u --rate 1/s\nrun 5s");
    check(&script, &["producer q: u doesn't exist"]);
    check_traffic(
        "producer q --topic t --rate 1/s --value-size 2000000\nrun 5s",
        &["producer q: Its latest records failed"],
    );
}

#[test]
fn a_consumer_without_a_group_is_missed_too() {
    check_traffic("consumer c --topic t\nrun 5s\ncrash consumer c\nrun 5s", &["c can't read", "c isn't running"]);
}

#[test]
fn a_consumer_can_be_stuck_on_a_stale_follower() {
    let selector = "--set replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector";
    let commands = "consumer c --topic t --command-property client.rack=c\nrun 5s\ncut broker 3 broker 1\nrun 50s";
    let phrases = ["c is fetching from broker 3, which is cut off from the leader. metadata.max.age.ms"];
    check(&format!("{CLUSTER} {selector}{TRAFFIC}\n{commands}"), &phrases);
}

#[test]
fn a_lost_controller_is_only_blamed_if_it_made_the_stall_longer() {
    let blamed = |verb: &str, repair: &str| {
        let faults = format!("{verb} broker 1\npause controller 101\npause controller 102\nrun 15s\n{repair} broker 1");
        let script = format!("{CLUSTER}{TRAFFIC} --command-property acks=1\nrun 5s\n{faults}\nrun 2s");
        let mut runner = Script::parse(&script).unwrap().into_runner(1);
        runner.finish();

        let report = episodes(runner.world());
        let stall = report.episodes.iter().find_map(|episode| episode.stalls.first()).unwrap();
        stall.causes.len()
    };

    // Even after an election, the producer would have waited for the frozen broker's response.
    assert_eq!((blamed("pause", "resume"), blamed("crash", "start")), (1, 3));
}

#[test]
fn a_bare_name_can_ask_for_a_clients_state() {
    let script = format!("{CLUSTER}{TRAFFIC}\n{GROUP}\ncrash consumer c2\nexpect state(c2) = state(consumer c2)");
    let output = crate::cli::terrarium(&["run", "-"], &script);
    assert_eq!(output.status, 0, "{}", output.err);
}

#[test]
fn a_deleted_topic_stalls_its_producer() {
    let script = format!("{CLUSTER} --set auto.create.topics.enable=false{TRAFFIC}\nrun 3s");
    check(&format!("{script}\nkafka-topics.sh --delete --topic t\nrun 5s"), &["--delete", "t doesn't exist"]);
}

#[test]
fn a_poison_record_is_named() {
    let send = "run 8s\nsend p value=bad partition=0\nrun 5s";
    check_traffic(&format!("consumer c --topic t --group g --fail-on bad\n{send}"), &["c is retrying offset"]);

    let phrases = ["g can't read", "Cause: c exited after an error: the application fails on t-0"];
    check_traffic(&format!("consumer c --topic t --group g --poison bad\n{send}"), &phrases);
}

#[test]
fn a_dead_brokers_replicas_are_not_rebuilt() {
    check_traffic("run 5s\ncrash broker 3\nrun 15s", &["Broker 3 is down, and Kafka doesn't rebuild"]);
    check_traffic("run 5s\ncrash broker 3\nrun 15s\nstart broker 3\nrun 5s", &["!rebuild"]);
}

#[test]
fn a_broker_that_halts_says_why() {
    let phrases = ["fill disk broker 2", "Broker 2 exited after an error", "broker 2: It exited after an error"];
    check_traffic("run 3s\nfill disk broker 2 --free 1000\nrun 25s", &phrases);
}

#[test]
fn a_crashed_copier_stalls_its_group_and_its_readers() {
    let copier = |name| format!("copier {name} --from t --to out --group g --transactional-id {name} --work 100ms");
    let reader = "consumer c --topic out --command-property isolation.level=read_committed";
    let commands = format!("kafka-topics.sh --create --topic out\n{}\n{}\n{reader}", copier("k1"), copier("k2"));
    check_traffic(&format!("{commands}\nrun 15s\ncrash copier k1\nrun 55s"), &["crash copier k1", "k1's session"]);
}

#[test]
fn the_coordinator_can_see_that_a_streams_instance_is_gone() {
    let commands = "kafka-topics.sh --create --topic out\nstreams app --from t --to out --instances 2\nrun 20s";
    let phrases = ["crash instance app-1", "only what the brokers can see", "app-1's session"];
    check_traffic(&format!("{commands}\ncrash instance app-1\nrun 10s"), &phrases);
}

#[test]
fn a_rolling_restart_of_static_members_is_blamed_as_it_was_typed() {
    let group = "consumer c --count 2 --topic t --group g --command-property group.instance.id=i{n}\nrun 12s";
    let phrases = ["roll group g --down 5s", "static member c-1 to return", "!close c-1"];
    check_traffic(&format!("{group}\nroll group g --down 5s\nrun 20s"), &phrases);
}

#[test]
fn a_cooperative_rebalance_waits_for_a_slow_listener() {
    let assignor = "partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor";
    let consumer = |name| format!("consumer {name} --topic t --group g --revoke-cost 5s --command-property {assignor}");
    let commands = format!("{}\nrun 12s\n{}\nrun 15s", consumer("c1"), consumer("c2"));
    check_traffic(&commands, &["consumer c2", "c1's rebalance listener", "!didn't include", "!--create"]);
}

#[test]
fn a_share_group_does_not_wait_for_a_busy_member() {
    let group = GROUP.replace("--group g", "--group g --share --work 100ms");
    let commands = format!("{group}\ncrash consumer c1\nrun 65s");
    check_traffic(&commands, &["group.share.session.timeout.ms", "!too busy to poll", "!no command"]);
}

#[test]
fn a_higher_min_isr_is_only_blamed_if_the_old_one_would_be_met() {
    let raise =
        "run 3s\nkafka-configs.sh --alter --entity-type topics --entity-name t --add-config min.insync.replicas=3";
    check_traffic(&format!("{raise}\nstop broker 3\nrun 5s"), &["can't write", "replicas=3", "stop broker 3"]);

    let pair = TRAFFIC.replace("1:2:3,2:3:1", "1:3");
    check(&format!("{CLUSTER}{pair}\n{raise}\nstop broker 3\nrun 5s"), &["replicas=3", "No client", "can't write"]);
}

#[test]
fn a_throttled_clients_stall_names_its_quota() {
    let quota = "kafka-configs.sh --alter --entity-type clients --entity-name p --add-config producer_byte_rate=100";
    check_traffic(&format!("run 3s\n{quota}\nrun 20s"), &["p can't write", "quota", "producer_byte_rate is 100"]);
}

#[test]
fn a_consumer_whose_partitions_get_no_records_says_why() {
    let script = format!("{CLUSTER}{TRAFFIC}\n{GROUP}\nrun 45s").replace("uniform:100", "uniform:1");
    check(&script, &["Its partitions are empty", "how many keys"]);
}

#[test]
fn slow_processing_is_the_cause_of_a_consumers_stall() {
    let commands = "run 20s\nconsumer c --topic t --work 50ms --command-property auto.offset.reset=earliest\nrun 10s";
    check_traffic(commands, &["Cause: c takes 50 ms to process a record", "!max.poll.records", "!no command"]);
}

#[test]
fn the_brokers_can_see_that_a_mirror_is_cut_off() {
    let clusters = "cluster --name A --brokers 1 --network datacenter\ncluster --name B --brokers 1";
    let traffic =
        "kafka-topics.sh --create --topic t\nproducer p --topic t --rate 5/s\nmirror mm --from A --to B --topics t";
    let phrases =
        ["cut cluster A cluster B", "MirrorMaker, reading", "t-0", "only what the brokers can see", "can't reach"];
    check(&format!("{clusters}\n{traffic}\nrun 20s\ncut cluster A cluster B\nrun 10s"), &phrases);
}

#[test]
fn the_brokers_can_see_that_a_source_connector_stopped_writing() {
    let config =
        r#""connector.class":"org.apache.kafka.connect.file.FileStreamSourceConnector","file":"in","topic":"t""#;
    let script = format!(
        "{CLUSTER}\nkafka-topics.sh --create --topic t\nworker w1\nfeed file in --rate 5/s\nrun 10s
curl -X POST -H 'Content-Type: application/json' localhost:8083/connectors -d '{{\"name\":\"s\",\"config\":{{{config}}}}}'
run 10s"
    );
    let phrases = ["Kafka Connect can't write", "crash worker w1", "only what the brokers can see", "w1 isn't running"];
    check(&format!("{script}\ncrash worker w1\nrun 5s"), &phrases);
    check(&format!("{script}\ncrash controller 101\nrun 5s"), &["has stalled, as far as the brokers can see"]);
}

#[test]
fn a_static_members_new_topic_is_never_assigned() {
    let member =
        |name: &str| format!("consumer {name} --topic t --group g --command-property group.instance.id={name}");
    let commands = format!(
        "kafka-topics.sh --create --topic u\nproducer q --topic u --rate 5/s\n{}\nrun 12s\nrestart consumer c --topic t,u\nrun 10s",
        member("c")
    );
    check_traffic(&commands, &["g, reading u-0", "The group's assignment doesn't include the partition"]);
}

#[test]
fn a_consumer_that_ends_a_stall_is_not_its_cause() {
    let commands =
        "consumer c1 --topic t --group g\nrun 8s\nclose c1\nrun 5s\nconsumer late --topic t --group g\nrun 8s";
    check_traffic(commands, &["close c1", "None of the group's consumers", "!consumer late"]);
}

#[test]
fn a_request_timeout_has_a_suggestion() {
    let phrases = ["request.timeout.ms is 30000. Lowering it to 10000 would shorten this wait."];
    check_traffic("run 5s\npause broker 1\nrun 35s", &phrases);
}

#[test]
fn a_suggested_request_timeout_is_shorter_than_the_wait() {
    // The failover takes about 22 s, so a timeout of 10 s would also expire at 30 s.
    let script = "cluster --brokers 3 --zookeeper 1 --set zookeeper.session.timeout.ms=25000
kafka-topics.sh --create --topic t --replica-assignment 2:3\nproducer p --topic t --rate 50/s
run 5s\npause broker 2\nrun 35s";
    check(script, &["request.timeout.ms is 30000. Lowering it to 5000 would shorten this wait."]);
}

#[test]
fn a_transaction_needs_its_coordinator() {
    let traffic = "kafka-topics.sh --create --topic u --replica-assignment 1
producer tx --topic u --command-property transactional.id=tx\nrun 2s";
    let transaction = "begin tx\nsend tx value=a\nrun 10s";

    let phrases = ["tx can't write", "__transaction_state, because transaction.state.log.replication.factor needs 3"];
    let small = "cluster --brokers 1 --set transaction.state.log.replication.factor=3";
    check(&format!("{small}\n{traffic}\n{transaction}"), &phrases);

    let faults = "begin tx\nrun 2s\ncrash broker 2\ncrash broker 3\nrun 12s\nsend tx value=a\nrun 10s";
    check(
        &format!("{CLUSTER}\n{traffic}\n{faults}"),
        &["tx can't write", "The transaction needs __transaction_state-"],
    );
}

#[test]
fn a_missing_controller_is_only_blamed_if_a_failover_would_help() {
    let faults = "run 5s\ncrash controller 101\nrun 5s\ncrash broker 1\nrun 20s";
    for (replicas, is_blamed) in [("1", false), ("1:2", true)] {
        let topic = format!("kafka-topics.sh --create --topic t --replica-assignment {replicas}");
        let script = format!("cluster --brokers 2 --controllers 1\n{topic}\nproducer p --topic t --rate 5/s\n{faults}");
        let mut runner = Script::parse(&script).unwrap().into_runner(1);
        runner.finish();

        let report = episodes(runner.world());
        let stall = report.episodes.iter().flat_map(|episode| &episode.stalls).next_back().unwrap();
        assert_eq!(stall.causes.iter().any(|cause| cause.command == "crash controller 101"), is_blamed, "{stall:#?}");
    }
}

#[test]
fn a_leader_waits_for_its_isr_change_to_a_frozen_controller() {
    let faults = "run 5s\ncut broker 1 broker 2\npause controller 103\nrun 65s";
    check_traffic(faults, &["Broker 1 is waiting for its request to controller 10"]);
}

#[test]
fn a_closing_consumer_waits_for_its_last_fetch() {
    let faults = "drop next Fetch --client c1\nrun 5s\nrestart consumer c1\nrun 10s";
    let phrases = ["drop next Fetch", "restart consumer c1", "c1 is waiting for its request to broker"];
    check_traffic(&format!("consumer c1 --topic t --group g\nrun 8s\n{faults}"), &phrases);
}

#[test]
fn a_new_minimum_isr_can_leave_no_eligible_replica() {
    let topic = "kafka-topics.sh --create --topic u --replica-assignment 3\nproducer q --topic u --rate 5/s\nrun 3s";
    let alter = "kafka-configs.sh --alter --entity-type topics --entity-name u --add-config min.insync.replicas=3";
    let script = format!("{CLUSTER}\n{topic}\ncrash broker 3\nrun 12s\n{alter}\nstart broker 3\nrun 10s");
    check(&script, &["min.insync.replicas=3", "no replica that it could safely elect", "unclean election"]);
}

#[test]
fn a_new_coordinator_starts_a_session_over() {
    let faults = "crash consumer c2\nrun 25s\nstop coordinator(g)\nrun 55s";
    let phrases = ["crash consumer c2", "stop coordinator(g)", "25.0 s", "A new coordinator started c2's session over"];
    check_traffic(&format!("{GROUP}\n{faults}"), &[&phrases[..], &["!wasn't traced"]].concat());
}

#[test]
fn a_slightly_slow_disk_is_not_a_cause_of_a_rebalance() {
    let faults = "slow disk broker 1 x2\nslow disk broker 2 x2\ncrash consumer c2\nrun 55s";
    check_traffic(&format!("{GROUP}\n{faults}"), &["crash consumer c2", "!Cause at 14.0 s: slow disk"]);
}

#[test]
fn a_throttled_group_keeps_stalling_instead_of_being_stuck() {
    let quota = "kafka-configs.sh --alter --client c1 --add-config consumer_byte_rate=1024";
    let commands = format!("consumer c1 --topic t --group g\nrun 8s\n{quota}\nrun 60s");
    check(
        &format!("{CLUSTER}{TRAFFIC} --value-size 1000\n{commands}"),
        &["g has kept stalling for", "!This wait ends in"],
    );
}

#[test]
fn a_commit_between_polls_is_not_a_rebalance() {
    let consumer = "consumer c --topic t --group g --work 100ms --commit sync --command-property max.poll.records=10 \
                    --command-property auto.offset.reset=earliest";
    let phrases = ["still processing the records that it had already fetched", "!getting their new assignment"];
    check_traffic(&format!("backlog t 300\n{consumer}\nrun 30s"), &phrases);
}

#[test]
fn every_owner_in_a_share_group_shares_the_blame() {
    let setup = "kafka-topics.sh --create --topic u\nproducer q --topic u --rate 5/s
consumer w --count 2 --topic u --group s --share\nrun 15s";
    let faults = "busy w-1 20s\nrun 5s\ncrash consumer w-2\nrun 20s";
    check(&format!("{CLUSTER}\n{setup}\n{faults}"), &["busy w-1 20s", "crash consumer w-2", "s, reading u-0"]);
}

#[test]
fn a_removed_member_can_keep_processing() {
    let setup = "kafka-topics.sh --create --topic u --replica-assignment 2,2\nproducer q --topic u --rate 10/s
consumer c --count 2 --topic u --group g --command-property session.timeout.ms=10000\nrun 12s";
    let phrases = ["processed again", "cut consumer c-2", "c-2 was removed from the group, but kept processing"];
    check(&format!("{CLUSTER}\n{setup}\ncut consumer c-2 coordinator(g)\nrun 25s"), &phrases);
}

#[test]
fn a_timer_is_only_worth_lowering_if_it_would_expire_first() {
    check_traffic("run 5s\npause broker 1\nrun 2s\nresume broker 1\nrun 3s", &["is 9000.", "!Lowering it"]);
    check_traffic("run 5s\npause broker 1\nrun 6s\nresume broker 1\nrun 3s", &["is 9000. Lowering it to 4000"]);
}

#[test]
fn a_broker_that_is_cut_off_hands_out_stale_metadata() {
    let script = "cluster --brokers 3 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic t --replica-assignment 1:2,3:2
producer p --topic t --rate 20/s --keys uniform:100
consumer c --topic t --group g
run 10s
crash broker 1
run 3s
cut broker 3 controller 101
run 17s";
    check(script, &["getting its metadata from broker 3, which", "reach the controller"]);
}

#[test]
fn a_rebalance_that_was_held_up_shares_its_causes() {
    let cooperative = "--topic t --group g --command-property partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor";
    let commands = format!("consumer c1 {cooperative}\nrun 12s\nbusy c1 16s\nconsumer c2 {cooperative}\nrun 25s");
    let mut runner = Script::parse(&format!("{CLUSTER}{TRAFFIC}\n{commands}")).unwrap().into_runner(1);
    runner.finish();

    // The partition that moves only stops after the busy member has rejoined.
    let report = episodes(runner.world());
    let handover = report.episodes.last().unwrap().stalls.iter().max_by_key(|stall| stall.start).unwrap();
    assert_eq!(Vec::from_iter(handover.causes.iter().map(|it| &it.command[..7])), ["busy c1", "consume"]);
}

#[test]
fn a_broker_that_is_stopping_is_not_called_starting() {
    let script = "cluster --brokers 2 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1
consumer c --assign t-0
run 3s
stop broker 1
run 2s";
    check(script, &["The only replica is on broker 1", "!starting"]);
}

#[test]
fn one_line_for_a_whole_group_has_one_episode() {
    let mut runner =
        Script::parse(&format!("{CLUSTER}{TRAFFIC}\n{GROUP}\ntune group g --work 1ms\nrun 5s")).unwrap().into_runner(1);
    runner.finish();
    assert_eq!(why_text(&episodes(runner.world())).matches("tune group g").count(), 1);
}

#[test]
fn a_broker_that_is_fenced_after_a_controller_returns_says_why() {
    let script = "cluster --brokers 2 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1,2
producer p --topic t --rate 10/s --keys uniform:100
run 10s
power-loss controller 101
run 22s
start controller 101
run 30s";
    check(script, &["power-loss controller 101", "attempt to connect to controller 101"]);
}

#[test]
fn a_slow_consumer_that_closes_is_blamed_for_closing() {
    check_traffic(
        &format!("{GROUP}\ntune consumer c1 --work 300ms\nrun 20s\nclose c1\nrun 10s"),
        &["--work 300ms\n  No client has stalled.", "g couldn't read", "close c1\n  g, reading t-0"],
    );
}

#[test]
fn a_fenced_leader_that_keeps_serving_stalls_no_client() {
    let setup = "cluster --brokers 3 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1
        kafka-topics.sh --create --topic t --replica-assignment 2
        producer p --topic t --rate 1/s\nconsumer c --topic t --group g";
    check(
        &format!("{setup}\nrun 10s\ncut broker 2 controller 101\nrun 60s"),
        &["cut broker 2 controller 101\n  No client has stalled.", "t-0: Broker 2 can't reach the controller."],
    );
}

#[test]
fn a_request_that_a_repair_ends_does_not_need_a_timeout() {
    check_traffic("run 5s\npause broker 1\nrun 15s\nresume broker 1\nrun 5s", &["to time out", "!only a timeout"]);
    check_traffic("run 5s\npause broker 1\nrun 40s", &["only a timeout could end the request", "to time out"]);
}

#[test]
fn partitions_that_wait_for_different_brokers_have_their_own_stalls() {
    let topic = "kafka-topics.sh --create --topic t --replica-assignment 1:2,4:2";
    let clients = "producer p --topic t --rate 20/s --keys uniform:100 --command-property acks=1";
    let cluster = CLUSTER.replace("--brokers 3", "--brokers 4");
    let script = format!("{cluster}\n{topic}\n{clients}\nrun 5s\ncrash rack a\nrun 16s");

    let mut runner = Script::parse(&script).unwrap().into_runner(1);
    runner.finish();
    let stalls = episodes(runner.world()).episodes.pop().unwrap().stalls;
    for (partition, broker) in [(0, "broker 1's heartbeat"), (1, "broker 4's heartbeat")] {
        let stall = stalls.iter().find(|it| it.partitions.iter().any(|tp| tp.partition == partition)).unwrap();
        assert!(stall.waits.iter().any(|wait| wait.text.contains(broker)), "{stall:?}");
    }
}

#[test]
fn consumers_that_start_together_share_the_initial_delay() {
    check_traffic(GROUP, &["g couldn't read", "consumer c1", "consumer c2", "!No client has stalled"]);
}

#[test]
fn a_consumer_that_cannot_bootstrap_shares_the_brokers_episode() {
    let consumer = "consumer c --topic t --group g --command-property bootstrap.servers=localhost:9094";
    check_traffic(
        &format!("crash broker 3\nrun 12s\n{consumer}\nrun 5s"),
        &["crash broker 3", consumer, "can't reach any of its bootstrap.servers", "!No client has stalled"],
    );
}

#[test]
fn a_group_that_is_too_large_to_store_says_so() {
    let limit = "kafka-configs.sh --alter --topic __consumer_offsets --add-config max.message.bytes=300";
    let commands = format!("{GROUP}\n{limit}\nconsumer more --count 3 --topic t --group g\nrun 10s");
    check_traffic(&commands, &[limit, "It exited after an error", "batch was larger than max.message.bytes"]);
}

#[test]
fn a_paused_partition_does_not_wait_for_its_leader() {
    let commands = "pause consumer c t-0\nrun 3s\ncrash broker 1\nrun 12s\nresume consumer c t-0\nrun 2s";
    check_traffic(
        &format!("consumer c --topic t --group g\nrun 8s\n{commands}"),
        &["g, reading t-0: 15.0 s", "15.0 s  c's application had paused the partition"],
    );
}

#[test]
fn a_frozen_consumer_is_still_running() {
    let commands = format!("{GROUP}\npause consumer c1\nrun 5s\nclose c2\nrun 10s");
    check_traffic(&commands, &["c1 is frozen", "!None of the group's consumers"]);
}

#[test]
fn a_consumer_does_not_need_its_coordinator_to_find_a_new_leader() {
    let script = format!("{CLUSTER} --set offsets.topic.replication.factor=1{TRAFFIC}\n{GROUP}");
    check(&format!("{script}\ncrash coordinator(g)\nrun 15s"), &["The group needs", "!The group needed"]);
}

#[test]
fn a_failover_that_starts_a_session_over_is_a_cause() {
    let commands = "run 5s\ncrash controller()\nrun 1s\ncrash broker 1\nrun 16s";
    check_traffic(commands, &["p couldn't write", "crash controller()", "crash broker 1", "!No client has stalled"]);
}

#[test]
#[ignore = "CI tier"]
fn a_leader_only_waits_for_a_follower_once_a_write_arrives() {
    let topic = "kafka-topics.sh --create --topic t --replica-assignment 1:2:3,1:2:3";
    let producer = "producer p --topic t --rate 5/s --keys uniform:20";
    check(
        &format!("{CLUSTER}\n{topic}\n{producer}\nrun 10s\ncut broker 1 broker 2\nrun 70s"),
        &["were in the way. Broker 1 waited for broker 2", "s  Broker 1 waited for broker 2"],
    );
}

#[test]
#[ignore = "CI tier"]
fn the_headline_moves_on_to_a_stall_that_is_not_over() {
    let commands = format!("{GROUP}\ncut broker 1 controller()\nrun 46s");
    check_traffic(&commands, &["g can't read", "p, writing", "metadata is out of date", "!p couldn't write"]);
}
