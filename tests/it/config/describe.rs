//! Tests importing the output of `kafka-topics.sh --describe` and `kafka-consumer-groups.sh --describe`.

use crate::cli::terrarium;
use crate::config::{read, run};
use kafka_terrarium::base::Rng;
use kafka_terrarium::base::syntax::{FileKind, is_describe_output};
use kafka_terrarium::import::describe::{Shape, shape};
use kafka_terrarium::import::{Imported, Warning};
use kafka_terrarium::script::CommandResult;

/// Kafka 2.0 to 2.2: no spaces in a topic's summary, and no `GROUP` column.
const KAFKA_2_0: &str = "\
[kafka@old ~]$ bin/kafka-topics.sh --zookeeper zk:2181 --describe
Topic:orders\tPartitionCount:2\tReplicationFactor:2\tConfigs:cleanup.policy=compact,delete,retention.ms=5000
\tTopic: orders\tPartition: 0\tLeader: 0\tReplicas: 0,1\tIsr: 0,1
\tTopic: orders\tPartition: 1\tLeader: 1\tReplicas: 1,2\tIsr: 2,1
[kafka@old ~]$ bin/kafka-consumer-groups.sh --bootstrap-server old:9092 \\
    --describe --group billing

TOPIC           PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG             CONSUMER-ID                              HOST            CLIENT-ID
orders          0          10              12              2               app-0ab624ed-f61c-442e-9a5d-e667604e7d16 /10.0.0.1       app
orders          1          -               7               -               app-cd6f0df5-c985-4099-ad54-460447517e4f /10.0.0.2       app
[kafka@old ~]$ bin/kafka-consumer-groups.sh --bootstrap-server old:9092 --describe --group billing --state

COORDINATOR (ID)          ASSIGNMENT-STRATEGY       STATE                #MEMBERS
old:9092 (1)              roundrobin                Stable               2
[kafka@old ~]$
";

/// Kafka 2.8 to 3.7, with the logs that a client prints by default.
const KAFKA_3: &str = "\
SLF4J: Class path contains multiple SLF4J bindings.
[2024-03-01 10:00:00,123] INFO AdminClientConfig values:
\tbootstrap.servers = [kafka-1:9092]
\tclient.id =
 (org.apache.kafka.clients.admin.AdminClientConfig)
Topic: orders\tTopicId: NmC0yNgiQhqct7BD-j7CRg\tPartitionCount: 2\tReplicationFactor: 2\tConfigs: cleanup.policy=compact,delete,retention.ms=5000
\tTopic: orders\tPartition: 0\tLeader: 0\tReplicas: 0,1\tIsr: 0,1
\tTopic: orders\tPartition: 1\tLeader: 1\tReplicas: 1,2\tIsr: 2,1

GROUP           CONSUMER-ID                              HOST            CLIENT-ID       #PARTITIONS     ASSIGNMENT
billing         app-0ab624ed-f61c-442e-9a5d-e667604e7d16 /10.0.0.1       app             2               orders(0,1)
billing         app-cd6f0df5-c985-4099-ad54-460447517e4f /10.0.0.2       app             0               -

GROUP                     COORDINATOR (ID)          ASSIGNMENT-STRATEGY  STATE           #MEMBERS
billing                   kafka-1:9092 (1)          roundrobin           Stable          2
";

/// Kafka 4, with `--verbose`.
const KAFKA_4: &str = "\
PS C:\\kafka> .\\bin\\windows\\kafka-topics.bat --bootstrap-server kafka-1:9092 --describe
Topic: orders\tTopicId: NmC0yNgiQhqct7BD-j7CRg\tPartitionCount: 2\tReplicationFactor: 2\tConfigs: cleanup.policy=compact,delete,retention.ms=5000
\tTopic: orders\tPartition: 0\tLeader: 0\tReplicas: 0,1\tIsr: 0,1\tElr: \tLastKnownElr: \t
\tTopic: orders\tPartition: 1\tLeader: 1\tReplicas: 1,2\tIsr: 2,1\tElr: N/A\tLastKnownElr: N/A

GROUP           TOPIC           PARTITION  LEADER-EPOCH    CURRENT-OFFSET  LOG-END-OFFSET  LAG             CONSUMER-ID                              HOST            CLIENT-ID
billing         orders          0          3               10              12              2               app-0ab624ed-f61c-442e-9a5d-e667604e7d16 /10.0.0.1       app
billing         orders          1          -               -               7               -               app-0ab624ed-f61c-442e-9a5d-e667604e7d16 /10.0.0.1       app

GROUP           CONSUMER-ID                              HOST            CLIENT-ID       #PARTITIONS     CURRENT-EPOCH   CURRENT-ASSIGNMENT   TARGET-EPOCH    TARGET-ASSIGNMENT
billing         app-0ab624ed-f61c-442e-9a5d-e667604e7d16 /10.0.0.1       app             2               -               orders:0,1           -               -
billing         app-cd6f0df5-c985-4099-ad54-460447517e4f /10.0.0.2       app             0               -               -                    -               -

GROUP           COORDINATOR (ID)          ASSIGNMENT-STRATEGY  STATE                GROUP-EPOCH     TARGET-ASSIGNMENT-EPOCH   #MEMBERS
billing         kafka-1:9092  (1)         roundrobin           Stable               -               -                         2
";

/// A cluster with problems, and output with more.
const UNHEALTHY: &str = "\
Topic: a\tPartitionCount: 5\tReplicationFactor: 2\tConfigs: message.format.version=2.8,segment.bytes=1024,preallocate=true,remote.storage.enable=true,leader.replication.throttled.replicas=
\tTopic: a\tPartition: 0\tLeader: 2\tReplicas: 1,2\tIsr: 2
\tTopic: a\tPartition: 1\tLeader: none\tReplicas: 1,3\tIsr: \tOffline: 1,3
\tTopic: a\tPartition: 2\tLeader: 3\tReplicas: 3,4,2\tIsr: 3,2\tAdding Replicas: 4\tRemoving Replicas: 2
\tTopic: a\tPartition: 3\tLeader: 2\tReplicas: 2,3,4\tIsr: 2,3,4
\tTopic: a\tPartition: 4\tLeader: 2\tRepli
cas: 2,3\tIsr: 2,3
Topic: gone\tPartitionCount: 1\tReplicationFactor: 1\tConfigs: \tMarkedForDeletion: true
Topic: __consumer_offsets\tPartitionCount: 1\tReplicationFactor: 2\tConfigs: cleanup.policy=compact
\tTopic: __consumer_offsets\tPartition: 0\tLeader: 7\tReplicas: 7,2\tIsr: 7,2
Error: Consumer group 'nope' does not exist.
GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID
g a 0 1 2 1 pod-0-0ab624ed-f61c-442e-9a5d-e667604e7d16 /10.0.0.1 app
g b 0 1 2 1 pod-0-0ab624ed-f61c-442e-9a5d-e667604e7d16 /10.0.0.1 app
g a 1 1 2
Warning: Consumer group 'busy' is rebalancing.
GROUP TOPIC PARTITION LEADER-EPOCH OFFSET-LAG
workers a 0 0 1
";

const DESCRIBE: &str = "\
kafka-topics.sh --describe --exclude-internal
kafka-consumer-groups.sh --describe --all-groups
kafka-consumer-groups.sh --describe --all-groups --members --verbose
kafka-consumer-groups.sh --describe --all-groups --state
";

#[track_caller]
fn assert_warnings(found: &[Warning], expected: &[(u32, &str)]) {
    let found: Vec<(u32, &str)> = found.iter().map(|it| (it.line, it.message.as_str())).collect();
    assert_eq!(found, expected);
}

/// Runs a script, and returns what a terminal shows for [`DESCRIBE`].
fn describe_output(script: &str) -> String {
    let session = run(&format!("{script}{DESCRIBE}"));
    let outputs = session.outputs().iter().filter(|output| output.text.contains("--describe"));
    let shown = outputs.map(|output| match &output.said {
        CommandResult::Tool(tool) => format!("$ {}\n{}", output.text, tool.combined_output()),
        other => panic!("{other:?}"),
    });
    shown.collect()
}

fn topic(name: &str, partitions: usize, brokers: usize, factor: usize) -> String {
    let row = |index: usize| {
        let ids: Vec<String> = (0..factor).map(|n| ((index + n) % brokers + 1).to_string()).collect();
        format!("Topic: {name} Partition: {index} Leader: {} Replicas: {1} Isr: {1}\n", ids[0], ids.join(","))
    };
    let rows: String = (0..partitions).map(row).collect();
    format!("Topic: {name} PartitionCount: {partitions} ReplicationFactor: {factor} Configs:\n{rows}")
}

fn group(name: &str, topic: &str, members: usize) -> String {
    let rows: String = (0..members).map(|n| format!("{name} {topic} {n} 0 0 0 c-{n} /10.0.0.1 c\n")).collect();
    format!("GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID\n{rows}")
}

#[test]
fn every_version_gives_the_same_script_however_it_was_pasted() {
    let flags = "--topic orders --group billing --command-property \
        partition.assignment.strategy=org.apache.kafka.clients.consumer.RoundRobinAssignor \
        --command-property client.id=app";
    let expected = format!(
        "> # prod.txt
cluster --brokers 3 --first-id 0 --controllers 3
kafka-topics.sh --create --topic orders --replica-assignment 0:1,1:2 --config cleanup.policy=compact,delete \
--config retention.ms=5000
consumer billing-1 {flags}
consumer billing-2 {flags}
run 15s
"
    );
    for text in [KAFKA_2_0, KAFKA_3, KAFKA_4] {
        let each_line = |change: fn(&str) -> String| text.lines().map(change).collect::<String>();
        for pasted in [
            text.to_owned(),
            text.replace('\t', "    "),
            text.replace([' ', '\t'], "\u{a0}"),
            format!("\u{feff}```text\n{text}```\n").replace('\n', "\r\n"),
            each_line(|line| line.split_whitespace().collect::<Vec<_>>().join(" ") + "\n"),
            each_line(|line| format!("> {line}\n")),
            text.replace("\tTopic: orders\tPartition:", "  Partition:"),
            text.replace("retention.ms=50", "retention.ms=50\n"),
            each_line(|line| format!("\u{1b}[36minit-1  | \u{1b}[0m{line}\n")),
        ] {
            assert!(is_describe_output(&pasted) && FileKind::of_text(&pasted).is_none(), "{pasted}");
            let imported = read("prod.txt", &pasted);
            assert_eq!((imported.script(), &imported.report.warnings), (expected.clone(), &Vec::new()), "{pasted}");
            assert_eq!(imported.summary, "3 brokers, 1 topic, 2 partitions, 1 group, 2 consumers.");
        }
    }
    run(&format!("{expected}expect state(billing) = Stable and leader(orders-1) = 1"));
}

#[test]
fn unreadable_lines_and_everything_left_out_are_reported() {
    let imported = read("prod", UNHEALTHY);
    assert_warnings(
        &imported.report.warnings,
        &[
            (1, "Config `message.format.version` was ignored."),
            (1, "Config `segment.bytes` was ignored."),
            (1, "Config `remote.storage.enable` was ignored."),
            (2, "Topic a has 1 partition with a replica out of sync: a-0."),
            (2, "Broker 1 has no replica in sync, so it may be down."),
            (3, "Topic a has 1 partition without a leader: a-1."),
            (3, "Topic a has 1 partition with Offline replicas: a-1."),
            (4, "Topic a has 1 partition being reassigned: a-2."),
            (11, "`Error: Consumer group 'nope' does not exist.` was ignored."),
            (13, "Group g uses b, which the model doesn't have."),
            (15, "`g a 1 1 2` was ignored."),
            (16, "Group busy is rebalancing, so the output doesn't show its members."),
            (16, "Group busy is left out."),
            (17, "`GROUP TOPIC PARTITION LEADER-EPOCH OFFSET-LAG` was ignored."),
            (18, "`workers a 0 0 1` was ignored."),
        ],
    );
    assert_warnings(
        &imported.report.notes,
        &[
            (1, "The output doesn't show racks, controllers, broker configs, or brokers without replicas."),
            (1, "preallocate has no effect in the simulation."),
            (2, "Topic a has 1 partition whose leader isn't the preferred replica: a-0."),
            (2, "The output doesn't show records or producers."),
            (6, "Rejoined 1 wrapped line."),
            (8, "Topic gone is left out."),
            (13, "Offsets and lag are left out."),
            (13, "The output doesn't show the consumers' configs or subscriptions."),
            (13, "This group may also have members without partitions."),
            (13, "The output doesn't show this group's assignor: add the output of --state."),
        ],
    );
    let expected = "> # prod
cluster --brokers 4 --controllers 3 --set offsets.topic.num.partitions=1 --set offsets.topic.replication.factor=2
broker 7
kafka-topics.sh --create --topic __consumer_offsets --replica-assignment 7:2 --config cleanup.policy=compact
kafka-topics.sh --create --topic a --replica-assignment 1:2:3,1:3:2,3:4:2,2:3:4,2:3:7 --config preallocate=true
consumer g-1 --topic a --group g --command-property client.id=app --command-property group.instance.id=pod-0
run 15s
# The current leaders and ISRs. Missing replicas stay out of sync until you run `heal`.
partition a-0 --leader 2 --isr 2 --replicas 1,2 --offline 1
partition a-1 --leader none --isr none --replicas 1,3 --offline 1,3
partition a-2 --leader 3 --isr 3,2 --adding 4 --removing 2
partition a-4 --leader 2 --isr 2,3 --replicas 2,3
run 3s
";
    assert_eq!(imported.script(), expected);
    run(&format!("{expected}expect state(g) = Stable"));
}

#[test]
fn a_described_cluster_imports_as_the_same_cluster() {
    let original = "cluster --brokers 2 --first-id 100 --controllers combined --set min.insync.replicas=2
broker 1001
broker 5000000
kafka-topics.sh --create --topic orders --partitions 6 --replication-factor 3 --config retention.ms=3600000
kafka-topics.sh --create --topic=-prices.v1 --partitions 2 --replication-factor 4 --config cleanup.policy=compact,delete
kafka-consumer-groups.sh --reset-offsets --group archive --topic orders --to-latest --execute
consumer a1 --topic orders,-prices.v1 --group 'night shift' --command-property 'client.id=my app' \
--command-property group.instance.id=pod-1
consumer a2 --topic orders,-prices.v1 --group 'night shift'
consumer b1 --topic orders --group billing --command-property group.protocol=consumer \
--command-property group.remote.assignor=range
consumer d1 --topic orders --group dispatch --command-property group.protocol=consumer
";
    let sticky = "partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor";
    let spare =
        (1..=3).map(|n| format!("consumer c{n} --topic=-prices.v1 --group cache --command-property {sticky}\n"));
    let before = describe_output(&format!("{original}{}run 15s\n", spare.collect::<String>()));
    let imported = read("prod", &before);
    assert_warnings(&imported.report.warnings, &[]);
    assert_eq!(imported.summary, "4 brokers, 2 topics, 8 partitions, 5 groups, 7 consumers.");
    let after = describe_output(&imported.script());
    // Topic IDs and coordinators are random, and members get new assignments.
    let facts = |text: &str| {
        let mut facts: Vec<String> = Vec::new();
        for line in text.replace("night shift", "night-shift").lines() {
            let words: Vec<&str> = line.split_whitespace().collect();
            facts.push(match words[..] {
                ["Topic:", name, "TopicId:", _, ref rest @ ..] => format!("{name} {rest:?}"),
                ["Topic:", ..] => line.to_owned(),
                ["GROUP", ..] => continue,
                [group, _, id, assignor, state, size] if id.starts_with('(') => {
                    [group, assignor, state, size].join(" ")
                }
                [group, topic, index, ..] if index.parse::<u32>().is_ok() => [group, topic, index].join(" "),
                _ => continue,
            });
        }
        facts.sort();
        facts
    };
    assert_eq!(facts(&after), facts(&before), "{before}\n{after}");
    // There are 2 topics, 8 partitions, and 5 groups, which have 28 rows of offsets.
    assert_eq!(facts(&before).len(), 2 + 8 + 5 + 28, "{before}");
    // The members: their groups, topics, client IDs, instance IDs, protocols, and assignors.
    let members = |script: String| {
        let members = script.lines().filter_map(|line| line.strip_prefix("consumer ")?.split_once(' '));
        let mut members: Vec<String> = members.map(|(_, flags)| flags.to_owned()).collect();
        members.sort();
        members
    };
    let found = members(imported.script());
    assert_eq!(members(read("prod", &after).script()), found);
    for flags in [
        "--topic=-prices.v1,orders --group 'night shift' --command-property 'client.id=my app' --command-property \
         group.instance.id=pod-1",
        "--topic=-prices.v1,orders --group 'night shift' --command-property client.id=a2",
        "--topic orders --group billing --command-property group.protocol=consumer --command-property \
         group.remote.assignor=range --command-property client.id=b1",
        "--topic orders --group dispatch --command-property group.protocol=consumer --command-property client.id=d1",
        &format!("--topic=-prices.v1 --group cache --command-property {sticky} --command-property client.id=c3"),
    ] {
        assert!(found.iter().any(|it| it == flags), "{flags}\n{found:#?}");
    }
}

#[test]
fn partial_output_still_gives_a_cluster() {
    // `--topics-with-overrides` prints no partitions, and `--under-replicated-partitions` prints nothing else.
    let overrides = read("t", "Topic: a\tPartitionCount: 2\tReplicationFactor: 2\tConfigs: min.insync.replicas=2\n");
    assert_warnings(
        &overrides.report.warnings,
        &[
            (1, "The model adds 2 brokers that the output doesn't name."),
            (1, "Topic a can't accept acks=all writes while a replica is down."),
            (1, "The output is missing 2 partitions of a."),
        ],
    );
    run(&format!("{}expect leader(a-1) = 2", overrides.script()));
    let rows = read("t", "\tTopic: a\tPartition: 0\tLeader: 2000001\tReplicas: 2000001,2000000\tIsr: 2000001\n");
    assert_warnings(
        &rows.report.warnings,
        &[
            (1, "Topic a has 1 partition with a replica out of sync: a-0."),
            (1, "Broker 2000000 has no replica in sync, so it may be down."),
            (1, "Topic a has no line with its PartitionCount."),
        ],
    );
    run(&format!("{}run 1s\nexpect leader(a-0) = 2000001", rows.script()));
    // `--state` alone doesn't name the topics, and `--members` of an empty group has no rows.
    let state = "COORDINATOR (ID) ASSIGNMENT-STRATEGY STATE #MEMBERS\nk:9092 (9) stream Stable 3\n";
    let counted = read("t", &(topic("a", 2, 2, 2) + state));
    assert_eq!(counted.summary, "3 brokers, 1 topic, 2 partitions, 1 group, 3 consumers.");
    assert_warnings(
        &counted.report.warnings,
        &[(5, "The output doesn't name this group."), (5, "The assignor of group my-group isn't simulated.")],
    );
    let state = "GROUP COORDINATOR (ID) ASSIGNMENT-STRATEGY STATE #MEMBERS\ng kafka-1:9092 (1) range Stable 2";
    let error = Imported::read("t", state, &|_| None).expect_err("there are no topics");
    assert!(error.message.starts_with("missing topics: add the output of `kafka-topics.sh --describe`"), "{error}");
}

#[test]
fn a_later_table_replaces_the_members_of_an_earlier_one() {
    let text = topic("a", 4, 3, 3) + &group("g", "a", 3) + &group("g", "a", 2).replace(" c-", " c-1");
    assert_eq!(read("t", &text).summary, "3 brokers, 1 topic, 4 partitions, 1 group, 2 consumers.");
}

#[test]
#[ignore = "CI tier"]
fn clusters_beyond_a_limit_get_an_error_that_names_it() {
    let topics = |n: usize| (0..n).map(|n| topic(&format!("t{n}"), 1, 3, 3)).collect::<String>();
    let one_topic = topic("a", 1, 3, 3);
    let groups: String = (0..101).map(|n| group(&format!("g{n}"), "a", 1)).collect();
    for (text, message) in [
        (topic("a", 101, 101, 1), "101 brokers: the limit is 100."),
        (topics(201), "201 topics: the limit is 200."),
        (topics(5_001), "more than 5000 topics: the limit is 200."),
        (topic("a", 5_001, 3, 3), "5001 partitions: the limit is 5000."),
        (one_topic.replace("Count: 1", "Count: 2147483647"), "2147483647 partitions: the limit is 5000."),
        (topic("a", 4_001, 5, 5), "20005 replicas: the limit is 20000."),
        (one_topic.clone() + &groups, "101 groups: the limit is 100."),
        (one_topic.clone() + &group("g", "a", 301), "301 consumers: the limit is 300."),
        (one_topic.clone() + &group("g", "a", 5_001), "more than 5000 consumers: the limit is 300."),
        (one_topic.clone() + &"what\n".repeat(1_001), "more than 1000 unreadable lines"),
        (one_topic.clone() + &" ".repeat((4 << 20) + 1 - one_topic.len()), "4194305 bytes: the limit is 4194304."),
        (topic("a.b", 1, 1, 1) + &topic("a_b", 1, 1, 1), "both a.b and a_b: their names collide"),
    ] {
        let error = Imported::read("t", &text, &|_| None).expect_err(message);
        assert!(error.message.starts_with(&format!("cannot import {message}")), "{error}");
    }
    let largest = topic("a", 5_000, 100, 4) + &group("g", "a", 300);
    assert_eq!(read("t", &largest).summary, "100 brokers, 1 topic, 5000 partitions, 1 group, 300 consumers.");
}

#[test]
fn the_shape_is_that_of_the_largest_topic_that_a_group_reads() {
    let topics = topic("__consumer_offsets", 9_000, 5, 3)
        + &topic("large", 40, 4, 2)
        + &topic("medium", 12, 4, 3).replace("Configs:", "Configs: min.insync.replicas=2")
        + &topic("small", 8, 4, 1);
    let large = Shape { brokers: 5, partitions: 40, replication_factor: 2, min_insync_replicas: 1, consumers: 0 };
    assert_eq!(shape(&topics), Some(large));
    let text = topics + &group("a", "medium", 2) + &group("b", "medium", 6) + &group("c", "small", 8);
    let medium = Shape { brokers: 5, partitions: 12, replication_factor: 3, min_insync_replicas: 2, consumers: 6 };
    assert_eq!(shape(&text), Some(medium));
    assert_eq!((shape("hello"), shape(&group("a", "b", 1))), (None, None));
}

#[test]
fn the_command_line_recognizes_the_output_by_its_contents() {
    let result = terrarium(&["run", "-"], KAFKA_4);
    assert_eq!(result.status, 0, "{}", result.err);
    assert!(result.out.contains("Created topic orders."), "{}", result.out);
    assert!(result.err.contains(":7: note: Offsets and lag are left out."), "{}", result.err);
    // A script can contain such output.
    let script = format!("kafka-console-producer.sh --topic a <<END\n{}END\n", topic("b", 1, 1, 1));
    let output = terrarium(&["run", "-"], &script).out;
    assert!(output.contains("kafka-console-producer.sh") && !output.contains("Created topic b."), "{output}");
}

#[test]
#[ignore = "CI tier"]
fn damaged_output_gives_an_error_or_a_script_that_runs() {
    const PIECES: [&str; 24] = [
        " ",
        "\t",
        "\n",
        "\r",
        "-",
        ",",
        ":",
        "=",
        "0",
        "101",
        "-1",
        "2147483647",
        "99999999999",
        "é",
        "’",
        "'",
        "\"",
        "\\",
        "$(x)",
        "\u{1b}[",
        " | ",
        "Topic: ",
        "GROUP",
        "/h",
    ];
    let mut imports = 0;
    for seed in 0..2_000 {
        let mut rng = Rng::stream(seed, "describe");
        let mut below = |bound: usize| rng.below(bound as u64) as usize;
        let mut chars: Vec<char> = [KAFKA_2_0, KAFKA_3, KAFKA_4, UNHEALTHY][below(4)].chars().collect();
        for _ in 0..=below(8) {
            let start = below(chars.len());
            let end = (start + [0, 1, below(12), below(200)][below(4)]).min(chars.len() - 1);
            let from = below(chars.len());
            let replacement: Vec<char> = match below(3) {
                0 => Vec::new(),
                1 => PIECES[below(PIECES.len())].chars().collect(),
                _ => chars[from..].iter().copied().take(below(200)).collect(),
            };
            chars.splice(start..end, replacement);
        }
        let text: String = chars.into_iter().collect();
        let lines = 1..=text.split(['\n', '\r']).count() as u32;
        let found = shape(&text);
        assert!(
            found.is_none_or(|it| it.partitions > 0 && (1..=it.brokers).contains(&it.replication_factor)),
            "{text}"
        );
        if !is_describe_output(&text) {
            continue;
        }
        match Imported::read("t", &text, &|_| None) {
            Err(error) => {
                let starts = ["cannot import ", "cannot read this line", "missing topics"];
                assert!(starts.iter().any(|start| error.message.starts_with(start)), "{error}\n{text}");
                assert!(lines.contains(&error.line), "{error}\n{text}");
            }
            Ok(imported) => {
                let all = imported.report.warnings.iter().chain(&imported.report.notes);
                assert!(all.flat_map(|it| it.also.iter().chain([&it.line])).all(|line| lines.contains(line)), "{text}");
                // A line that's added to the text is either read or reported.
                let with_stray_line = read("t", &format!("{text}\n\nstray words"));
                assert!(
                    with_stray_line.report.warnings.iter().any(|it| it.message == "`stray words` was ignored."),
                    "{text}"
                );
                imports += 1;
                if imports % 100 == 0 {
                    run(&imported.script());
                }
            }
        }
    }
    assert!(imports > 1_500, "{imports}");
}

#[test]
fn output_that_cannot_be_restored_gets_a_warning_with_the_cause() {
    let complete = topic("a", 1, 2, 2).replace("Configs:", "Configs: retention.ms=604800000");
    let wrapped_table = group("g", "a", 1).replace(" CONSUMER-ID", "\nCONSUMER-ID").replace(" c-0", "\nc-0");
    for (text, cause) in [
        (complete.replace("604800000", "60..."), "shortened or cut off"),
        (complete.replace("604800000", "604800000,min.ins"), "shortened or cut off"),
        (complete.replace("Isr: 1,2", "Isr: 1,"), "wrapped or cut off"),
        (complete.replace("Isr: 1,2", "Isr:"), "the leader, broker 1, isn't in the ISR"),
        (complete.clone() + "[...]\n", "The output was shortened here"),
        (complete.clone() + &wrapped_table, "This table's lines were wrapped"),
        (complete.clone() + "Topic: b/c\n\nPartition: 1 Leader: 1 Replicas: 1 Isr: 1", "its topic above it"),
        (
            complete.clone() + "Consumer group 'g' has no active members.",
            "no members, and the output shows no committed",
        ),
    ] {
        let imported = read("t", &text);
        assert!(imported.report.warnings.iter().any(|it| it.reason.contains(cause)), "{text}\n{:#?}", imported.report);
        assert_eq!(imported.summary, "2 brokers, 1 topic, 1 partition.", "{text}");
    }
    // A stray word isn't the rest of the line above it.
    let stray = read("t", &complete.replace('\n', "\ndone\n"));
    assert_eq!(stray.script(), read("t", &complete).script());
    assert_warnings(&stray.report.warnings, &[(2, "`done` was ignored.")]);
}

#[test]
fn the_command_line_imports_quoted_output_and_names_what_it_cannot_use() {
    let output = topic("a", 2, 2, 2);
    let quoted: String = output.lines().map(|line| format!("> {line}\n")).collect();
    for text in [quoted, format!("$ kafka-topics.sh --describe\n{output}")] {
        let result = terrarium(&["run", "-", "--show", "leader(a-1)"], &text);
        assert!(result.out.contains("show leader(a-1)\n2\n"), "{}{}", result.out, result.err);
    }
    let timeout = "Error while executing topic command : Timed out waiting for a node assignment. Call: listTopics\n";
    for (command, text, cause) in [
        ("run", timeout, "found an error from one of Kafka's tools"),
        ("experiment", &output, "is the output of `--describe`, not an experiment"),
    ] {
        let result = terrarium(&[command, "-"], text);
        assert!(result.status == 2 && result.err.contains(cause), "{}", result.err);
    }
    let error = Imported::read("t", timeout, &|_| None).expect_err("it has no cluster");
    assert!(error.message.starts_with("cannot import an error from one of Kafka's tools"), "{error}");
    assert!(terrarium(&["run", "-"], "> crash broker 1\n").err.starts_with("stdin has no commands"));
}
