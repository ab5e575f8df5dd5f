//! Runs scenarios and checks the explanation of each.
//!
//! `UPDATE_GOLDEN=1 cargo test --lib why::` regenerates the golden file.

use super::{About, Causes};
use crate::base::{SimTime, TopicPartition};
use crate::session::Session;
use std::fmt::Write;
use terrarium_model::inspector::Why;

const GOLDEN_PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/why/golden.txt");

/// A cluster where `checkout` writes to `orders-0` on brokers 2, 3, and 1.
const ORDERS_SETUP: &str = "\
cluster --brokers 3 --controllers 3 --set replica.lag.time.max.ms=10000
kafka-topics.sh --create --topic orders --replica-assignment 2:3:1 --config min.insync.replicas=2
producer checkout --topic orders --rate 2/s --producer-property acks=all
run 3s
";

/// A cluster that needs only one in-sync replica and allows unclean elections.
const UNCLEAN_SETUP: &str = "\
cluster --brokers 2 --controllers 1
kafka-topics.sh --create --topic orders --replica-assignment 1:2 --config unclean.leader.election.enable=true
producer checkout --topic orders --rate 2/s --producer-property acks=all
run 3s
";

/// Two partitions, and the group `billing` with one member.
const GROUP_SETUP: &str = "\
cluster --brokers 3 --controllers 1 --set offsets.topic.num.partitions=3
kafka-topics.sh --create --topic orders --partitions 2 --replication-factor 3
producer checkout --topic orders --rate 4/s --keys uniform:7
consumer c1 --topic orders --group billing --consumer-property auto.offset.reset=earliest
run 12s
";

/// `orders-0` on brokers 1 and 2, with a reassignment plan that replaces broker 1 with broker 3.
const REASSIGNMENT_SETUP: &str = "\
cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic orders --replica-assignment 1:2
producer checkout --topic orders --rate 2/s --producer-property acks=all
echo '{\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[3,2]}]}' > plan.json
run 3s
";

/// A transactional producer that writes to `payments`, with a six-second transaction timeout.
const TRANSACTION_SETUP: &str = "\
cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic payments --partitions 1 --replication-factor 3
producer pay --topic payments --producer-property transactional.id=pay-1 \
--producer-property transaction.timeout.ms=6000
begin pay
send pay value=1
run 8s
";

/// Returns each scenario's name, setup, remaining script, and the subjects to explain at the end.
fn scenarios() -> Vec<(&'static str, &'static str, &'static str, Vec<About>)> {
    let orders = || TopicPartition::new("orders", 0);
    let (leader, isr, group) = (|| About::Leader(orders()), || About::Isr(orders()), || About::Group("billing".into()));
    let record = |offset| About::Record(orders(), offset);
    vec![
        (
            "A log is compacted",
            "cluster --brokers 1 --controllers 1 --set log.cleaner.backoff.ms=2000\n\
            kafka-topics.sh --create --topic prices --config cleanup.policy=compact --config segment.ms=1000\n\
            producer shop --topic prices\n",
            "\
            send shop key=tea value=3\nsend shop key=tea value=4\nrun 2s\nsend shop key=milk value=1\nrun 3s",
            vec![About::Record(TopicPartition::new("prices", 0), 0)],
        ),
        (
            "Retention deletes records before a consumer reads them",
            "cluster --brokers 1 --controllers 1 --set log.retention.check.interval.ms=2000 --set log.initial.task.delay.ms=1000\n\
            kafka-topics.sh --create --topic orders --config retention.ms=4000 --config segment.ms=1000\n\
            producer checkout --topic orders --rate 4/s\n\
            consumer c1 --topic orders --group billing --consumer-property auto.offset.reset=earliest\nrun 6s\n",
            "pause consumer c1\nrun 12s\nresume consumer c1\nrun 8s",
            vec![record(0), About::NeverRead("billing".into())],
        ),
        (
            "A transaction takes too long",
            TRANSACTION_SETUP,
            "run 15s\nsend pay value=2\nrun 1s",
            vec![About::Client("pay".into())],
        ),
        (
            "A zombie is fenced",
            TRANSACTION_SETUP,
            "producer new --topic payments --producer-property transactional.id=pay-1\nbegin new\nrun 3s\nabort pay\nrun 1s",
            vec![About::Client("pay".into())],
        ),
        ("A leader crashes", ORDERS_SETUP, "crash leader(orders-0)\nrun 15s", vec![leader(), record(6)]),
        (
            "The crashed leader is back",
            ORDERS_SETUP,
            "crash broker 2\nrun 12s\nstart broker 2\nrun 5s",
            vec![About::Broker(2), isr()],
        ),
        (
            "A leader is paused",
            ORDERS_SETUP,
            "pause broker 2\nrun 15s\nresume broker 2\nrun 5s",
            vec![leader(), About::Broker(2)],
        ),
        ("A leader shuts down gracefully", ORDERS_SETUP, "stop broker 2\nrun 15s", vec![leader(), About::Broker(2)]),
        ("A follower shuts down gracefully", ORDERS_SETUP, "stop broker 1\nrun 15s", vec![isr(), About::Broker(1)]),
        (
            "The preferred leader leads again",
            ORDERS_SETUP,
            "crash broker 2\nrun 12s\nstart broker 2\nrun 5s\n\
            kafka-leader-election.sh --election-type preferred --all-topic-partitions\nrun 2s",
            vec![leader()],
        ),
        (
            "A partition moves",
            REASSIGNMENT_SETUP,
            "kafka-reassign-partitions.sh --execute --reassignment-json-file plan.json\nrun 3s\n\
            kafka-reassign-partitions.sh --verify --reassignment-json-file plan.json",
            vec![leader(), isr()],
        ),
        ("A follower is cut off", ORDERS_SETUP, "cut broker 2 broker 3\nrun 20s", vec![isr(), record(6)]),
        (
            "Two brokers are lost",
            ORDERS_SETUP,
            "crash broker 3\ncrash broker 1\nrun 45s",
            vec![isr(), About::Refusal(orders())],
        ),
        (
            "All brokers are lost, and one is back",
            ORDERS_SETUP,
            "crash broker 3\ncrash broker 1\ncrash broker 2\nrun 12s\n\
            start broker 2\nrun 5s",
            vec![leader()],
        ),
        ("Another controller takes over", ORDERS_SETUP, "crash controller()\nrun 10s", vec![About::Controller]),
        (
            "The leader and the controller crash",
            ORDERS_SETUP,
            "crash controller()\ncrash broker 2\nrun 20s",
            vec![leader()],
        ),
        (
            "A record with acks=1 is lost",
            ORDERS_SETUP,
            "producer kiosk --topic orders --producer-property acks=1\nrun 2s\n\
            cut broker 2 broker 3\ncut broker 2 broker 1\nsend kiosk value=a\nrun 1s\ncrash broker 2\nrun 12s\nheal\n\
            start broker 2\nrun 5s",
            vec![record(10)],
        ),
        (
            "An unclean election",
            UNCLEAN_SETUP,
            "crash broker 2\nrun 12s\ncrash broker 1\nrun 12s\nstart broker 2\nrun 5s",
            vec![leader()],
        ),
        (
            "A member is killed",
            GROUP_SETUP,
            "consumer c2 --topic orders --group billing --consumer-property session.timeout.ms=10000\n\
            run 18s\ncrash consumer c2\nrun 20s",
            vec![group(), About::ReadTwice("billing".into())],
        ),
        (
            "A member is too slow",
            GROUP_SETUP,
            "consumer c2 --topic orders --group billing --work 10s \
            --consumer-property max.poll.interval.ms=15000\nrun 45s",
            vec![group()],
        ),
        (
            "A member joins",
            GROUP_SETUP,
            "consumer c2 --topic orders --group billing\nrun 10s",
            vec![group(), About::Client("c1".into())],
        ),
        (
            "A member is closed",
            GROUP_SETUP,
            "consumer c2 --topic orders --group billing\nrun 10s\nclose c2\nrun 10s",
            vec![group()],
        ),
        (
            "A topic gets a partition",
            GROUP_SETUP,
            "kafka-topics.sh --alter --topic orders --partitions 3\nrun 330s",
            vec![group()],
        ),
        (
            "The coordinator crashes",
            GROUP_SETUP,
            "crash coordinator(billing)\nrun 15s",
            vec![About::Coordinator("billing".into())],
        ),
        ("The first member", GROUP_SETUP, "", vec![group(), About::Coordinator("billing".into())]),
        (
            "A group has no coordinator",
            "cluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic orders\n\
            consumer c1 --topic orders --group billing\nrun 8s\n",
            "crash broker 1\nrun 12s",
            vec![About::Coordinator("billing".into())],
        ),
        (
            "A consumer never commits",
            "cluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic orders\nproducer checkout --topic orders\n\
            send checkout value=tea\n",
            "consumer c1 --topic orders --group billing --commit never --consumer-property auto.offset.reset=earliest\n\
            run 10s\nrestart consumer c1\nrun 10s",
            vec![About::ReadTwice("billing".into())],
        ),
        (
            "A producer cannot reach a leader",
            "cluster --brokers 2 --controllers 1\nkafka-topics.sh --create --topic orders --replica-assignment 1,2\n\
            producer checkout --topic orders\nsend checkout partition=1 value=tea\nrun 2s\n",
            "cut producer checkout broker 2\nsend checkout partition=1 value=milk\nrun 130s",
            vec![About::Client("checkout".into())],
        ),
        (
            "A producer is over its quota",
            "cluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic orders\n",
            "kafka-configs.sh --alter --client shop --add-config producer_byte_rate=1024\n\
            kafka-configs.sh --alter --client till --add-config producer_byte_rate=1024\n\
            producer shop --topic orders --rate 20/s --value-size 200\nrun 10s",
            vec![About::Client("shop".into())],
        ),
        (
            "Records share a batch",
            "cluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic orders --partitions 3\n\
            producer checkout --topic orders --producer-property linger.ms=500\n",
            "send checkout value=tea\nrun 2s\nsend checkout value=milk\nsend checkout value=jam\nrun 2s",
            vec![About::Sent("checkout".into())],
        ),
        (
            "A topic cannot be created",
            "cluster --brokers 2 --controllers 1 --set offsets.topic.replication.factor=3\nkafka-topics.sh --create --topic orders\n",
            "\
            consumer c1 --topic orders --group billing\nrun 5s",
            vec![About::Topic("__consumer_offsets".into()), About::Topic("orders".into())],
        ),
        (
            "A consumer commits before processing",
            GROUP_SETUP,
            "close c1\nrun 3s\nconsumer c3 --topic orders --group billing \
            --commit first --work 400ms --consumer-property session.timeout.ms=10000\nrun 10s\ncrash consumer c3\n\
            consumer c4 --topic orders --group billing\nrun 20s",
            vec![About::NeverRead("billing".into())],
        ),
        (
            "Consumers start at different offsets",
            "cluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic orders\nproducer checkout --topic orders\n",
            "\
            send checkout value=tea\nsend checkout value=milk\nrun 2s\n\
            consumer early --topic orders --consumer-property auto.offset.reset=earliest\n\
            consumer late --topic orders\nconsumer again --topic orders --consumer-property auto.offset.reset=earliest\n\
            run 5s\nseek again orders-0 1\nrun 2s",
            vec![
                About::Received("early".into()),
                About::Received("late".into()),
                About::Received("again".into()),
                About::Written(orders(), 0),
            ],
        ),
    ]
}

#[test]
fn subjects_round_trip_through_text() {
    let tp = || TopicPartition::new("my-orders", 12);
    let subjects = [
        About::Leader(tp()),
        About::Record(tp(), 7),
        About::Written(tp(), 0),
        About::Broker(2),
        About::Controller,
        About::Received("c1".into()),
        About::Sent("p1".into()),
        About::ReadTwice("billing".into()),
    ];
    for about in subjects {
        assert_eq!(about.to_string().parse(), Ok(about));
    }
    for invalid in
        ["", "leader", "leader()", "leader(orders)", "record(orders-0)", "broker(x)", "client()", "client(a,b)"]
    {
        assert!(invalid.parse::<About>().is_err(), "{invalid}");
    }
}

/// The loss is detected before the old leader comes back and truncates its log.
#[test]
fn a_loss_is_explained_as_soon_as_the_guarantee_breaks() {
    let script = format!(
        "{ORDERS_SETUP}producer kiosk --topic orders --producer-property acks=1\nrun 2s\n\
        cut broker 2 broker 3\ncut broker 2 broker 1\nsend kiosk value=a\nrun 1s\ncrash broker 2\nrun 14s\n"
    );
    let (session, causes) = run_script(&script);
    let guarantees = session.world().guarantees();
    let breach = guarantees.iter().find_map(|guarantee| guarantee.breach.as_ref()).expect("a record is lost");
    let why = causes.explain(&About::Event(breach.event), session.world()).expect("there is an explanation");
    let texts: Vec<&str> = why.causes.iter().map(|cause| cause.text.as_str()).collect();
    let (first, last) = (texts.first().copied(), texts.last().copied());
    assert_eq!(first, Some("You cut the link between broker 2 and broker 3."), "{texts:#?}");
    assert_eq!(last, Some("1 acknowledged record was lost due to acks=1: leader 3 doesn’t have it."), "{texts:#?}");
    assert!(texts.contains(&"You crashed broker 2.") && texts.len() >= 8, "{texts:#?}");
}

#[test]
fn an_election_below_min_isr_explains_why_writes_are_rejected() {
    let script = format!("{ORDERS_SETUP}crash broker 3\nrun 14s\ncrash broker 2\nrun 14s\n");
    let (session, causes) = run_script(&script);
    let election = causes.explain(&About::Leader(TopicPartition::new("orders", 0)), session.world()).unwrap();
    let why = causes.explain(&About::Event(election.id), session.world()).unwrap();
    let texts = Vec::from_iter(why.causes.iter().map(|cause| &*cause.text));
    let expected = [
        "You crashed broker 3.",
        "The controller waited for broker 3’s heartbeat (9.8 s).",
        "Controller 103 fenced broker 3.",
        "Broker 3 left the ISR of orders-0. Brokers 1 and 2 are in sync.",
        "You crashed broker 2.",
        "The controller waited for broker 2’s heartbeat (8.1 s).",
        "Controller 103 fenced broker 2.",
        "Broker 1, the first replica that’s in the ISR, became the leader of orders-0 in epoch 1.",
        "The ISR has only broker 1, so writes with acks=all are rejected.",
    ];
    assert_eq!(texts, expected);

    let outcome = why.causes.last().unwrap();
    assert_eq!(outcome.setting.as_ref().unwrap().to_string(), "min.insync.replicas=2");
}

#[test]
fn an_archived_record_is_explained_by_each_of_its_deliveries() {
    let script = "\
cluster --brokers 1 --controllers 1
kafka-topics.sh --create --topic jobs
kafka-configs.sh --entity-type groups --entity-name g --alter --add-config share.delivery.count.limit=2
producer shop --topic jobs
consumer c1 --topic jobs --group g --share --work 1s --fail-on bad
run 15s
send shop value=bad
run 5s
";
    let (session, causes) = run_script(script);
    let watch = crate::history::Watch::start(Session::start(script, 1).expect("the script is valid"));
    let mark = watch.1.marks.last().expect("the record is archived");
    assert_eq!(
        mark.text,
        "Broker 1 archives offset 0 of jobs-0 because of the delivery limit (share.delivery.count.limit)."
    );
    let why = causes.explain(&About::Event(mark.id), session.world()).expect("there is an explanation");
    assert_eq!(
        why.causes.iter().map(|cause| cause.text.as_str()).collect::<Vec<_>>(),
        [
            "c1 acquired offset 0 of jobs-0 for 30 s (delivery 1).",
            "c1 released it.",
            "c1 acquired offset 0 of jobs-0 for 30 s (delivery 2).",
            "c1 released it.",
            "Broker 1 archived it, because it had reached share.delivery.count.limit.",
        ]
    );
}

#[test]
fn a_record_is_not_explained_by_a_send_to_another_topic() {
    let script = "\
cluster --brokers 1 --controllers 1
kafka-topics.sh --create --topic orders
kafka-topics.sh --create --topic clicks
producer checkout --topic orders
producer tracker --topic clicks
send checkout value=tea
send tracker value=home
run 3s
";
    let (session, causes) = run_script(script);
    for (topic, producer) in [("orders", "checkout"), ("clicks", "tracker")] {
        let about = About::Written(TopicPartition::new(topic, 0), 0);
        let why = causes.explain(&about, session.world()).expect("there is an explanation");
        assert_eq!(why.causes[0].text, format!("You sent a record from {producer}."));
    }
}

#[test]
fn a_topic_setting_falls_back_to_its_broker_synonym() {
    let (session, _) = run_script(
        "cluster --brokers 1 --controllers 1 --set log.cleanup.policy=compact --set log.retention.hours=2\n\
        kafka-topics.sh --create --topic prices\n",
    );
    let value = |name: &str| super::setting_value_at(session.world(), name, 1, Some("prices"), i64::MAX);
    assert_eq!(value("cleanup.policy").as_deref(), Some("compact"));
    assert_eq!(value("retention.ms").as_deref(), Some("7200000"));
    assert_eq!(value("min.insync.replicas").as_deref(), Some("1"));
}

/// Runs a script to its end, and returns the session and its recorded causes.
fn run_script(script: &str) -> (Session, Causes) {
    let mut session = Session::start(script, 1).expect("the script is valid");
    while !session.is_done() && session.stopped().is_none() {
        session.advance_within(SimTime(u64::MAX), 1_000);
    }
    assert!(session.stopped().is_none(), "{:?}", session.stopped());
    let mut causes = Causes::default();
    for event in session.take_trace().iter() {
        causes.on_event(event);
    }
    (session, causes)
}

/// Formats the causes of each subject as lines.
fn explain_subjects(script: &str, subjects: &[About]) -> String {
    let (session, causes) = run_script(script);
    let mut out = String::new();
    for about in subjects {
        let why = causes.explain(about, session.world());
        writeln!(out, "why {about}").expect("writing to a `String` cannot fail");
        if let Some(why) = &why {
            out += &format_causes(why);
        }
    }
    out
}

fn format_causes(why: &Why) -> String {
    let mut out = String::new();
    for cause in &why.causes {
        let setting = cause.setting.as_ref().map_or(String::new(), |setting| format!(" [{setting}]"));
        writeln!(out, "  {:>10}  {}{setting}", cause.at.to_string(), cause.text)
            .expect("writing to a `String` cannot fail");
    }
    out
}

#[test]
#[expect(clippy::disallowed_methods, reason = "reads the golden file and `UPDATE_GOLDEN`")]
fn explanations_match_the_golden_file() {
    let mut actual = String::new();
    for (name, setup, rest, subjects) in scenarios() {
        writeln!(actual, "{name}\n{}", explain_subjects(&format!("{setup}{rest}\n"), &subjects))
            .expect("writing to a `String` cannot fail");
    }
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(GOLDEN_PATH, &actual).expect("the golden file is writable");
    }
    let expected = std::fs::read_to_string(GOLDEN_PATH).expect("the golden file exists");
    assert!(actual == expected, "the explanations differ from the golden file; they are now:\n{actual}");
}
