//! Tests that an import starts with the pasted leaders and ISRs, and tests the commands that set and heal them.

use crate::config::{read, run};
use kafka_terrarium::base::Rng;
use kafka_terrarium::import::Imported;
use kafka_terrarium::script::{CommandResult, Line, Reply};
use kafka_terrarium::session::Session;

const SHORT_ISR: &str = "\
Topic: orders PartitionCount: 2 ReplicationFactor: 3 Configs: min.insync.replicas=2
Topic: orders Partition: 0 Leader: 4 Replicas: 4,8,3 Isr: 4,3 Elr: LastKnownElr:
Topic: orders Partition: 1 Leader: 4 Replicas: 8,4,3 Isr: 4 Elr: LastKnownElr:
";

const HEAL_AND_WAIT: &str = "heal\nrun until under-replicated() = 0 and offline() = 0 within 20s\n";

fn warnings(imported: &Imported) -> Vec<&str> {
    imported.report.warnings.iter().map(|warning| warning.message.as_str()).collect()
}

/// Runs `before`, describes the topics, and runs `after`. Returns the description.
fn describe(before: &str, after: &str) -> String {
    let session = run(&format!("{before}kafka-topics.sh --describe\n{after}"));
    match &session.outputs().iter().find(|output| output.text.contains("--describe")).expect("it ran").said {
        CommandResult::Tool(tool) => tool.stdout.clone(),
        other => panic!("{other:?}"),
    }
}

/// Returns a description's lines without what has no effect: topic IDs, and the order of topics, ISRs, and configs.
fn facts(description: &str) -> Vec<String> {
    let field = |field: &str| match field.split_once(": ") {
        Some(("TopicId", _)) => String::new(),
        Some((name @ ("Isr" | "Configs"), list)) => {
            let mut items: Vec<&str> = list.split(',').collect();
            items.sort_unstable();
            format!("{name}: {} ", items.join(","))
        }
        _ => format!("{field} "),
    };
    let mut lines: Vec<String> = description.lines().map(|line| line.split('\t').map(field).collect()).collect();
    lines.sort();
    lines
}

/// Returns a script that builds a cluster and damages it with ordinary faults. Broker 1 stays up, for the tools.
fn random_cluster(seed: u64) -> String {
    let mut rng = Rng::stream(seed, "unhealthy cluster");
    let brokers = 3 + rng.below(3);
    let mut script = format!(
        "cluster --brokers {brokers} --controllers 1 --set offsets.topic.num.partitions=3 \
         --set offsets.topic.replication.factor=2 --set replica.lag.time.max.ms=4000 --set log.dirs=/a,/b\n"
    );
    if rng.below(3) == 0 {
        script += "kafka-features.sh disable --feature eligible.leader.replicas.version\n";
    }
    for name in ["orders", "eu.payments.authorized-v2", "Audit"] {
        let (partitions, factor, min_isr) = (1 + rng.below(4), 1 + rng.below(3), 1 + rng.below(2));
        let config = ["retention.ms=604800000", "cleanup.policy=compact,delete", "unclean.leader.election.enable=true"];
        script += &format!(
            "kafka-topics.sh --create --topic {name} --partitions {partitions} --replication-factor {factor} \
             --config min.insync.replicas={min_isr} --config {}\n",
            config[rng.below(3) as usize]
        );
    }
    script +=
        "consumer c --topic orders --group billing\nproducer p --topic orders --rate 2/s --keys uniform:20\nrun 5s\n";
    for id in 2..=brokers {
        script += &match rng.below(6) {
            0 => format!("crash broker {id}\nrun 12s\n"),
            1 => format!("stop broker {id}\nrun 5s\n"),
            2 => format!("cut broker 1 broker {id}\nrun 8s\n"),
            3 => format!("restart broker {id}\nrun 20s\n"),
            4 => format!("fail disk broker {id} --dir /b\nrun 8s\n"),
            _ => String::new(),
        };
    }
    // The tool only accepts a running broker, and a new replica can't catch up across a cut link.
    if !script.contains("crash broker 3") && !script.contains("stop broker 3") {
        script += "echo '{\"version\":1,\"partitions\":[{\"topic\":\"Audit\",\"partition\":0,\"replicas\":[1,3]}]}' > move.json\n\
            kafka-reassign-partitions.sh --execute --reassignment-json-file move.json\nrun 3s\n";
    }
    script + "allow lost() > 0\n"
}

/// Breaks lines at a column, as a terminal does.
fn hard_wrapped(text: &str, width: usize) -> String {
    let text = text.replace('\t', "  ");
    let pieces = text.lines().flat_map(|line| line.as_bytes().chunks(width));
    pieces.map(|piece| format!("{}\n", String::from_utf8_lossy(piece).trim_end())).collect()
}

/// Breaks lines between words, as an email client does.
fn word_wrapped(text: &str, width: usize) -> String {
    let mut wrapped = String::new();
    for line in text.lines() {
        let mut column = 0;
        for word in line.split_whitespace() {
            if column > 0 && column + word.len() > width {
                wrapped.push('\n');
                column = 0;
            }
            wrapped.extend([word, " "]);
            column += word.len() + 1;
        }
        wrapped.push('\n');
    }
    wrapped
}

#[test]
#[ignore = "CI tier"]
fn a_random_cluster_has_the_same_description_after_an_import() {
    let mut all_scripts = String::new();
    for seed in 0..24 {
        let before = describe(&random_cluster(seed), "");
        let imported = read("prod", &before);
        let script = imported.script();
        // The state has to last longer than `replica.lag.time.max.ms`, and then heal.
        let after = describe(&format!("{script}run 50s\n"), HEAL_AND_WAIT);
        assert_eq!(facts(&after), facts(&before), "seed {seed}\n{before}\n{script}\n{after}");
        for row in before.lines().filter(|line| line.contains("Leader: ")) {
            let field = |name: &str| row.split('\t').find_map(|field| field.strip_prefix(name)).expect(name);
            let is_unhealthy = field("Leader: ") == "none" || field("Isr: ").len() < field("Replicas: ").len();
            let name = format!(" {}-{}", field("Topic: "), field("Partition: "));
            assert_eq!(warnings(&imported).iter().any(|it| it.contains(&name)), is_unhealthy, "seed {seed}: {row}");
        }
        let each_line = |text: &str, start: &str, end: &str| -> String {
            text.lines().map(|line| format!("{start}{line}{end}\n")).collect()
        };
        for width in (40 + seed as usize % 3..170).step_by(3) {
            for pasted in [
                hard_wrapped(&before, width),
                each_line(&word_wrapped(&before, width), "> > ", "\r"),
                each_line(&hard_wrapped(&before, width), "\u{1b}[1;32m", "\u{1b}[0m"),
            ] {
                let reimported = read("prod", &pasted);
                assert_eq!((&reimported.script(), warnings(&reimported)), (&script, warnings(&imported)), "{pasted}");
            }
        }
        all_scripts += &script;
    }
    for state in
        ["--leader none --isr none", "--leader none --isr 2", "--elr", "--adding", "--replicas", "partition __"]
    {
        assert!(all_scripts.contains(state), "no seed covers `{state}`");
    }
}

#[test]
fn a_short_isr_is_a_warning_and_decides_what_a_failure_does() {
    let imported = read("prod", SHORT_ISR);
    assert_eq!(
        warnings(&imported),
        [
            "Topic orders has 1 partition with a replica out of sync: orders-0.",
            "Broker 8 has no replica in sync, so it may be down.",
            "Topic orders has 1 partition below min.insync.replicas: orders-1.",
        ]
    );
    assert!(imported.report.warnings[2].reason.ends_with("run `heal partition orders-1`."));
    run(&format!(
        "{}producer p --topic orders\nsend p partition=0 value=a\nsend p partition=1 value=b\nrun 5s
expect acked(p) = 1 and leo(orders-1) = 0
stop broker 4\nrun 10s
expect leader(orders-1) = none and leader(orders-0) = 3 and isr(orders-0) = {{3}}
start broker 4\n{HEAL_AND_WAIT}run until acked(p) = 2 within 10s\nexpect lost() = 0",
        imported.script()
    ));
}

#[test]
#[ignore = "CI tier"]
fn a_missing_replica_stays_out_until_it_is_healed_even_in_a_save() {
    let mut session = run(&format!(
        "{}restart broker 8\nrun 20s\ncrash controller()\ncrash broker 3\nrun 15s\nstart all\nrun 6m
expect isr(orders-0) = {{3,4}} and isr(orders-1) = {{4}}",
        read("prod", SHORT_ISR).script()
    ));
    let Ok(Reply::Said(CommandResult::Status(status))) = session.command("status") else { panic!("no status") };
    assert!(status.contains("orders-1 · stalled 8,3 · run `heal partition orders-1`\n"), "{status}");
    for line in ["heal partition orders-1", "run 5s"] {
        session.command(line).expect(line);
    }
    let mut loaded = Session::from_save(&session.to_save()).expect("a save");
    assert_eq!((loaded.summary(), loaded.difference()), (session.summary(), None));
    let expectation = "expect isr(orders-0) = {3,4} and isr(orders-1) = {3,4,8}";
    assert_eq!(loaded.command(expectation), Ok(Reply::Said(CommandResult::Met)));
}

#[test]
fn an_offline_partition_waits_for_a_heal_or_an_unclean_election() {
    let text = "Topic: t PartitionCount: 4 ReplicationFactor: 2
Partition: 0 Leader: 2 Replicas: 2,1 Isr: 2,1
Partition: 1 Leader: -1 Replicas: 1,2 Isr: 1
Partition: 2 Leader: none Replicas: 2,1 Isr: Elr: 1 LastKnownElr: 1
Partition: 3 Leader: -1 Replicas: 1,2 Isr:";
    let imported = read("prod", text);
    assert_eq!(warnings(&imported), ["Topic t has 3 partitions without a leader: t-1, t-2, t-3."]);
    run(&format!(
        "{}restart broker 1\nrun 6m\nexpect offline() = 3
kafka-leader-election.sh --election-type unclean --topic t --partition 1\nrun 5s\nexpect isr(t-1) = {{2}}
{HEAL_AND_WAIT}expect leader(t-2) = 1",
        imported.script()
    ));
}

#[test]
fn the_offsets_topic_keeps_its_placement_and_its_configs() {
    let text = "\
Topic: __consumer_offsets PartitionCount: 1 ReplicationFactor: 2 Configs: min.insync.replicas=2,cleanup.policy=compact
Partition: 0 Leader: 3 Replicas: 2,3 Isr: 2,3
Topic: orders PartitionCount: 1 ReplicationFactor: 3 Configs: min.insync.replicas=2
Partition: 0 Leader: 2 Replicas: 2,3,1 Isr: 2,3,1";
    let imported = read("prod", text);
    assert_eq!(warnings(&imported), ["Topic __consumer_offsets can't accept acks=all writes while a replica is down."]);
    run(&format!(
        "{}expect coordinator(billing) = 3\nstop broker 3\nrun 10s
consumer c --topic orders --group billing\nproducer p --topic orders --rate 2/s\nrun 30s
expect delivered(c) = 0 and acked(p) > 50\nstart broker 3\nrun until delivered(c) > 0 within 60s",
        imported.script()
    ));
}

#[test]
fn offline_replicas_and_observers_are_both_named_and_stay_out() {
    let text = "Topic: trades PartitionCount: 1 ReplicationFactor: 4 Configs: min.insync.replicas=1
Topic: trades Partition: 0 Leader: 11 Replicas: 11,12,21,22 Isr: 11 Offline: 12 Observers: 21,22 Link: a State: b";
    let imported = read("prod", text);
    assert_eq!(
        warnings(&imported),
        [
            "Topic trades has 1 partition with a replica out of sync: trades-0.",
            "Broker 12 has no replica in sync, so it may be down.",
            "Topic trades has 1 partition with Offline replicas: trades-0.",
            "Topic trades has 1 partition with Observers: trades-0.",
            "The Link field was ignored.",
            "The State field was ignored.",
        ]
    );
    run(&format!("{}run 1m\nexpect isr(trades-0) = {{11}}", imported.script()));
}

#[test]
fn every_unhealthy_topic_is_named_however_many_warnings_there_are() {
    let noise: String = (0..150).map(|n| format!("stray line {n}\n")).collect();
    let topics: String = (0..150).map(|n| SHORT_ISR.replace("orders", &format!("t{n}"))).collect();
    let imported = read("prod", &(noise + &topics));
    let messages = warnings(&imported);
    let below =
        messages.iter().find(|it| it.starts_with("150 topics have 150 partitions below min")).expect("a warning");
    assert!((0..150).all(|n| below.contains(&format!(" t{n} (1)"))), "{below}");
}

#[test]
fn impossible_states_are_rejected() {
    let mut session = run(&read("prod", SHORT_ISR).script());
    for (line, expected) in [
        ("partition orders-0 --leader 8 --isr 8", "broker 8 isn't in sync, so it may be missing records"),
        ("partition orders-0 --leader 3 --isr 4", "the leader, broker 3, isn't in the ISR"),
        ("partition orders-0 --leader 4 --isr 4,9", "broker 9 isn't one of the replicas"),
        ("partition orders-0 --leader 4 --isr 4 --replicas 4,9", "broker 9 isn't one of the replicas"),
        ("partition orders-0 --leader 4 --isr 4 --offline 4", "broker 4 is both in sync and offline"),
        ("partition orders-0 --leader 4,3 --isr 4,3", "expected one broker ID"),
        ("partition orders-0 --leader 4 --isr 4,4", "expected distinct IDs"),
        ("partition orders-0 --leader 4", "expected both `--leader` and `--isr`"),
        ("partition orders-2 --leader 4 --isr 4", "it doesn't exist"),
        ("heal partition orders-2", "it doesn't exist"),
    ] {
        let message = session.command(line).expect_err(line).message;
        assert!(message.contains(expected), "{line}: {message}");
    }
    session.command("crash controller()").expect("it's running");
    let message = session.command("heal partition orders-0").expect_err("no controller").message;
    assert_eq!(message, "cannot heal orders-0: there is no active controller");
    run("cluster --zookeeper 1\npartition t-0 --leader 1 --isr 1\nexpect error \"requires KRaft mode\"");
}

#[test]
#[ignore = "CI tier"]
fn random_states_under_load_lose_nothing_and_heal() {
    let lists = ["none", "1", "2", "3", "1,2", "3,2", "1,3", "3,1,2", "", "1,,", "-1"];
    let flags = ["--elr", "--last-known-elr", "--adding", "--removing", "--offline", "--replicas"];
    let start = run("cluster --controllers 1
kafka-topics.sh --create --topic t --replica-assignment 1:2:3 --config min.insync.replicas=2
producer p --topic t --rate 20/s\nrun 2s");
    let (mut rng, mut accepted) = (Rng::stream(1, "partition states"), 0);
    let mut pick = |choices: &[&'static str]| choices[rng.below(choices.len() as u64) as usize];
    for _ in 0..800 {
        let line = format!(
            "partition t-0 --leader {} --isr {} {} {}",
            pick(&lists[..5]),
            pick(&lists),
            pick(&flags),
            pick(&lists)
        );
        let mut session = start.clone();
        if Line::parse(&line).is_err() || session.command(&line).is_err() {
            continue;
        }
        accepted += 1;
        for next in ["run 3s", "heal", "run 5s"] {
            session.command(next).expect(next);
        }
        let verdict = session.command("expect lost() = 0 and under-replicated() = 0 and offline() = 0");
        assert_eq!((verdict, session.world().guarantees_hold()), (Ok(Reply::Said(CommandResult::Met)), true), "{line}");
    }
    assert!(accepted > 50, "{accepted}");
}

#[test]
fn why_explains_a_stalled_replica_and_its_recovery() {
    let explain = |lines: &str, subject: &str| {
        let script = format!(
            "cluster --brokers 3 --controllers 1
             kafka-topics.sh --create --topic t --replica-assignment 1:2:3 --config min.insync.replicas=2
             producer p --topic t --rate 1/s
             run 2s
             {lines}
             run 15s"
        );
        let mut session = Session::start(&script, 1).expect("a script");
        session.run_lines(u64::MAX);
        assert_eq!(session.stopped(), None);
        let mut causes = terrarium_watch::why::Causes::default();
        for event in session.take_trace() {
            causes.on_event(&event);
        }
        let explanation = causes.explain(&subject.parse().expect("a subject"), session.world()).expect(subject);
        explanation.causes.into_iter().map(|cause| cause.text).collect::<Vec<_>>()
    };
    let stall = "partition t-0 --leader 2 --isr 2";
    let expected = [
        "An import or a partition command set the leader and the ISR of t-0.",
        "That stalled t-0 on brokers 1 and 3. A stalled replica doesn’t fetch until you heal it.",
        "Broker 2 leads t-0, and the ISR has broker 2.",
    ];
    assert_eq!(explain(stall, "isr(t-0)"), expected);
    assert_eq!(explain(stall, "leader(t-0)"), expected);
    assert_eq!(explain(stall, "refusal(t-0)")[..2], expected[..2]);
    assert_eq!(explain(&format!("{stall}\nrun 2s\nheal partition t-0"), "isr(t-0)")[0], "You ran heal partition t-0.");
    let unrelated = "partition t-0 --leader 1 --isr 1,2,3\nrun 2s\ncrash broker 3";
    assert_eq!(explain(unrelated, "isr(t-0)")[0], "You crashed broker 3.");
}

#[test]
fn check_fails_for_a_partition_below_min_isr() {
    let checked = crate::cli::terrarium(&["check", "-"], SHORT_ISR);
    assert!(checked.err.contains("orders-1 still has too few in-sync replicas"), "{}", checked.err);
    assert_eq!((checked.status, checked.err.matches("too few in-sync replicas").count()), (1, 1));
    assert_eq!(crate::cli::terrarium(&["run", "-"], SHORT_ISR).status, 0);
}
