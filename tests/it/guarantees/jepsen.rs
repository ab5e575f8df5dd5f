//! Runs the Jepsen checker on histories as clients observed them. The checker knows nothing about brokers or logs, but
//! must agree with the guarantees.

use kafka_terrarium::base::SimTime;
use kafka_terrarium::check::jepsen::{
    Action, Anomaly, HistoryAnalysis, Kind, Op, Outcome, Step, anomalies, worst_realtime_lag,
};
use kafka_terrarium::script::{Runner, Script, Turn};
use kafka_terrarium::sim::History;

fn sent_values(op: &Op) -> Vec<String> {
    op.sent_values().map(str::to_owned).collect()
}

/// Runs a script to the end. Returns the history and the runner.
fn record_history(script: &str) -> (History, Runner) {
    record_history_with_seed(script, 1)
}

/// Like `recorded`, but with a custom seed.
fn record_history_with_seed(script: &str, seed: u64) -> (History, Runner) {
    let script = Script::parse(script).unwrap_or_else(|error| panic!("{error}"));
    let mut runner = Runner::new(script, seed);
    let mut history = History::default();
    while !runner.is_done() {
        assert_ne!(runner.turn(SimTime(u64::MAX)), Turn::Rests);
        for event in runner.world_mut().take_trace().iter() {
            history.read(event);
        }
    }
    assert_eq!(runner.stopped(), None);
    (history, runner)
}

/// Like `recorded`, but returns the history as operations.
fn record_operations(script: &str) -> (Vec<Op>, Runner) {
    let (history, runner) = record_history(script);
    (history.operations(), runner)
}

/// Returns the anomalies, except for one that Kafka allows: other writes may be interleaved with those of one send.
/// Write cycles are still reported, because single-batch sends can't form one as long as the partition keeps its
/// records.
fn disallowed_anomalies(history: &[Op]) -> Vec<Anomaly> {
    let is_allowed = |anomaly: &Anomaly| matches!(anomaly, Anomaly::Step { what: Step::IntSendSkip, .. });
    anomalies(history).into_iter().filter(|anomaly| !is_allowed(anomaly)).collect()
}

fn worst_lag_ms(history: &[Op]) -> u64 {
    worst_realtime_lag(history).expect("there are polls").lag_us / 1_000
}

/// Returns the cycles in a history, and whether Kafka allows each one.
fn cycles(history: &[Op]) -> Vec<(&'static str, bool)> {
    let as_cycle = |anomaly: Anomaly| match anomaly {
        Anomaly::Cycle(cycle) => Some((cycle.name, cycle.is_allowed())),
        _ => None,
    };
    anomalies(history).into_iter().filter_map(as_cycle).collect()
}

fn script(producers: &str, faults: &str) -> String {
    format!(
        "cluster --brokers 3 --controllers 3\n\
         kafka-topics.sh --create --topic t --replica-assignment 1:2:3,2:3:1 --config min.insync.replicas=2\n\
         {producers}\n\
         consumer c1 --topic t --consumer-property auto.offset.reset=earliest\n\
         run 5s\n\
         {faults}\n"
    )
}

fn count_sends(history: &[Op], outcome: Outcome) -> usize {
    history.iter().filter(|op| op.outcome == outcome).map(|op| sent_values(op).len()).sum()
}

#[test]
#[ignore = "CI tier"]
fn idempotent_producers_have_no_anomalies_when_leaders_crash() {
    let producers = "producer p --topic t --rate 20/s --producer-property acks=all\n\
               producer q --topic t --rate 20/s --producer-property acks=all";
    let faults = "crash broker 1\nrun 20s\nstart broker 1\nrun 20s\npower-loss broker 2\nrun 20s\nstart broker 2\nrun 20s\n\
                  close p\nclose q\nrun 3s\n";
    let (history, runner) = record_operations(&script(producers, faults));
    assert!(count_sends(&history, Outcome::Ok) > 2_000, "{} sends", count_sends(&history, Outcome::Ok));
    assert_eq!(disallowed_anomalies(&history), []);
    assert!(runner.world().guarantees_hold());
    assert!(worst_lag_ms(&history) < 1_000, "a failover causes no consumer lag");
}

/// Returns a script in which a leader pauses, then resumes while it can't learn about its successor.
fn zombie_leader_script() -> String {
    let producer =
        "producer p --topic t --rate 20/s --producer-property acks=1 --producer-property enable.idempotence=false";
    let faults = "pause broker 1\nrun 20s\n\
                  cut broker 1 controller 101\ncut broker 1 controller 102\ncut broker 1 controller 103\n\
                  resume broker 1\nrun 1s\nheal\nrun 20s\nclose p\nrun 3s\n";
    script(producer, faults)
}

/// A paused leader resumes as a zombie. Until it learns about its successor, which takes a second here, it acknowledges
/// writes that will be truncated.
#[test]
fn writes_acknowledged_by_a_zombie_leader_are_lost() {
    let (history, runner) = record_operations(&zombie_leader_script());
    let found = disallowed_anomalies(&history);
    let count_named = |name: &str| {
        let is_match = |anomaly: &&Anomaly| match anomaly {
            Anomaly::InconsistentOffsets { .. } => name == "offsets",
            Anomaly::LostWrite { .. } => name == "lost",
            Anomaly::Unseen { .. } => name == "unseen",
            Anomaly::Step { what: Step::NonmonotonicSend, .. } => name == "back",
            Anomaly::Cycle(cycle) => name == cycle.name,
            other => panic!("{other:?}"),
        };
        found.iter().filter(is_match).count()
    };
    let lost = runner.world().lost();
    assert!(lost > 50, "{lost} records");
    assert_eq!(count_named("unseen") as u64, lost, "the unseen records are the lost ones");
    // The lost records' offsets are reused, so later records appear to come before them and are read at the same
    // offsets.
    let [offsets, lost, back] = ["offsets", "lost", "back"].map(count_named);
    assert!(offsets > 0 && lost > 0 && back > 0, "{offsets}, {lost} and {back}");
    // The producer's send order contradicts the log order.
    assert!(count_named("G0-process") > 0);
    assert!(worst_lag_ms(&history) > 19_000, "{} ms: the fault must cause consumer lag", worst_lag_ms(&history));
}

/// A paused leader resumes and acknowledges the queued writes: a few records or hundreds, depending on the seed.
#[test]
fn the_lost_count_matches_the_records_that_no_consumer_finds() {
    let script = "cluster --brokers 3 --controllers 3\n\
                  kafka-topics.sh --create --topic t --replica-assignment 1:2:3\n\
                  producer p --topic t --rate 10/s --producer-property acks=1 \
                  --producer-property enable.idempotence=false\n\
                  run 5s\npause broker 1\nrun 20s\nresume broker 1\nrun 15s\nclose p\nrun 2s\n";
    for (seed, lost) in [(1, 5), (3, 152), (11, 201)] {
        let (history, runner) = record_history_with_seed(script, seed);
        assert_eq!(runner.world().lost(), lost, "seed {seed}");
        let analysis = history.analyze(runner.world());
        let unseen = analysis.kinds.iter().find(|kind| kind.name == "unseen").map(|kind| kind.count as u64);
        assert_eq!(unseen, Some(lost), "seed {seed}: {analysis}");
    }
}

/// The producer only learns that the topic was recreated when its batch is rejected, and then resends the batch.
#[test]
fn a_recreated_topic_has_its_own_offsets() {
    let script = "cluster --brokers 1 --controllers combined\n\
                  kafka-topics.sh --create --topic t --partitions 1\n\
                  producer p --topic t\nsend p value=a\nrun 3s\n\
                  kafka-topics.sh --delete --topic t\nrun 5s\n\
                  kafka-topics.sh --create --topic t --partitions 1\nrun 1s\nsend p value=b\nrun 5s\n";
    let (history, runner) = record_history(script);
    let analysis = history.analyze(runner.world());
    assert_eq!((analysis.sent, analysis.kinds.len()), (2, 0), "{analysis}");
    assert_eq!(runner.world().lost(), 0);
}

/// A consumer that is slower than the producers falls further and further behind.
#[test]
fn a_slow_application_lags() {
    let lag = |work: &str| {
        let (history, _) = record_operations(&format!(
            "cluster --brokers 1 --controllers 1\n\
             kafka-topics.sh --create --topic t --partitions 1\n\
             producer p --topic t --rate 20/s\n\
             consumer c --topic t {work} --consumer-property auto.offset.reset=earliest \
             --consumer-property max.poll.records=5\n\
             run 30s\n"
        ));
        assert_eq!(cycles(&history), [("", false); 0]);
        worst_lag_ms(&history)
    };
    let (fast, slow) = (lag("--work 1ms"), lag("--work 100ms"));
    assert!(fast < 200 && slow > 5_000, "{fast} ms and {slow} ms");
}

/// Returns a history in which an unclean election drops records that were already read and reuses their offsets.
fn after_an_unclean_election(cut: &str) -> Vec<Op> {
    let script = format!(
        "cluster --brokers 2 --controllers 1\n\
         kafka-topics.sh --create --topic t --replica-assignment 1:2 --config unclean.leader.election.enable=true\n\
         consumer c --topic t --consumer-property auto.offset.reset=earliest\n\
         producer z --topic t --producer-property acks=1 --producer-property linger.ms=0\n\
         crash broker 2\n\
         run until isr(t-0) = {{1}} within 30s\n\
         send z value=z0 partition=0\n\
         run until acked(z) = 1 within 5s\n\
         {cut}\n\
         send z value=z1 partition=0\n\
         send z value=z2 partition=0\n\
         send z value=z3 partition=0\n\
         run until delivered(c) = 4 within 30s\n\
         run 1s\n\
         crash consumer c\n\
         crash producer z\n\
         crash broker 1\n\
         run 20s\n\
         start broker 2\n\
         run until leader(t-0) = 2 within 60s\n\
         producer a --topic t --producer-property acks=1\n\
         send a value=a1 partition=0\n\
         run until acked(a) = 1 within 30s\n"
    );
    record_operations(&script).0
}

/// An acknowledged write completed before another record got a lower offset.
#[test]
fn an_unclean_election_causes_realtime_write_cycles() {
    let history = after_an_unclean_election("");
    assert_eq!(cycles(&history), [("G0-realtime", true); 3], "one for each batch of z");
}

/// Producer `z` never gets its acknowledgments, so its writes aren't known to precede anything. But the reads of its
/// records completed before `a` started.
#[test]
fn an_unclean_election_causes_realtime_and_process_read_cycles() {
    let mut history = after_an_unclean_election("cut broker 1 producer z --one-way");
    assert_eq!(cycles(&history), [("G1c-realtime", true); 3], "one for each batch of z");
    // In Jepsen, each process has both a producer and a consumer, so assign the later send to the process that read the
    // records.
    let is_poll = |op: &&Op| matches!(&op.kind, Kind::Work(actions) if matches!(actions[0], Action::Poll(_)));
    let consumer = history.iter().find(is_poll).expect("it has polled").process;
    for op in history.iter_mut().filter(|op| sent_values(op) == ["a1"]) {
        op.process = consumer;
    }
    assert_eq!(cycles(&history), [("G1c-process", true); 3]);
}

/// Runs a script and checks its history, including a final read of all records.
fn analyze(script: &str) -> (HistoryAnalysis, Runner) {
    let (history, runner) = record_history(script);
    (history.analyze(runner.world()), runner)
}

fn count_anomalies(analysis: &HistoryAnalysis, name: &str) -> usize {
    analysis.kinds.iter().filter(|kind| kind.name == name).map(|kind| kind.count).sum()
}

/// The final read distinguishes lost records from records that just haven't been read yet.
#[test]
fn only_lost_records_are_reported_as_unseen() {
    let (analysis, runner) = analyze(&zombie_leader_script());
    assert_eq!(count_anomalies(&analysis, "unseen") as u64, runner.world().lost(), "{analysis}");
    assert!(!analysis.is_good() && analysis.out_of_reach.is_empty());
    // These records haven't been read yet, which isn't an anomaly.
    let no_consumers = "cluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic t --partitions 2\n\
                  producer p --topic t --rate 20/s\nrun 5s\nclose p\nrun 1s\n";
    let (analysis, runner) = analyze(no_consumers);
    assert!(analysis.is_good() && analysis.kinds.is_empty(), "{analysis}");
    assert_eq!(analysis.sent as u64, runner.world().producer("p").expect("it was there").acked());
    // Partitions without a leader can't be checked.
    let down = format!("{no_consumers}crash broker 1\nrun 1s\n");
    let (analysis, _) = analyze(&down);
    assert_eq!((analysis.is_good(), analysis.out_of_reach.len()), (true, 2), "{analysis}");
}

/// Rereading records after a rebalance, a restart, or a seek is normal in Kafka.
#[test]
#[ignore = "CI tier"]
fn rebalances_restarts_and_seeks_are_not_anomalies() {
    let script = "cluster --brokers 1 --controllers 1 --set offsets.topic.num.partitions=1\n\
                  kafka-topics.sh --create --topic t --partitions 2\n\
                  producer p --topic t --rate 20/s\n\
                  consumer a --topic t --group g --commit sync --consumer-property auto.offset.reset=earliest\n\
                  consumer c --topic t --consumer-property auto.offset.reset=earliest\n\
                  run 8s\nconsumer b --topic t --group g --commit sync\nrun 8s\ncrash consumer a\n\
                  restart consumer a --work 1ms\nrun 50s\nseek c t-0 beginning\nrun 5s\nrestart producer p\nrun 5s\n";
    let (analysis, _) = analyze(script);
    assert!(analysis.is_good(), "{analysis}");
    assert!(analysis.read > analysis.sent * 2, "{analysis}");
}

/// A retry without idempotence creates a duplicate, but two sends with the same value don't.
#[test]
fn duplicates_are_distinguished_from_equal_records() {
    let script = |idempotence: bool| {
        format!(
            "cluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic t --partitions 1\n\
             producer p --topic t --producer-property acks=all --producer-property enable.idempotence={idempotence} \
             --producer-property request.timeout.ms=2000 --producer-property delivery.timeout.ms=60000\n\
             run 1s\nsend p value=a\nsend p value=a\nrun 1s\nsend p value=a\nrun 1s\n\
             cut broker 1 producer p --one-way\nsend p value=b\nrun 5s\nheal\nrun 60s\n"
        )
    };
    let (duplicated, _) = analyze(&script(false));
    assert!(count_anomalies(&duplicated, "duplicate") == 1 && !duplicated.is_good(), "{duplicated}");
    let (idempotent, _) = analyze(&script(true));
    assert_eq!((idempotent.sent, idempotent.is_good()), (4, true), "{idempotent}");
}

#[test]
fn markers_and_aborted_records_are_not_skipped_values() {
    let script = "cluster --brokers 1 --controllers 1 --set transaction.state.log.num.partitions=1\n\
                  kafka-topics.sh --create --topic t\n\
                  producer p --topic t --producer-property transactional.id=p\n\
                  consumer c --topic t --consumer-property isolation.level=read_committed \
                  --consumer-property auto.offset.reset=earliest\n\
                  begin p\nrun 5s\nsend p value=a\ncommit p\nrun 2s\n\
                  begin p\nsend p value=b\nrun 2s\nabort p\nrun 2s\n\
                  begin p\nsend p value=c\ncommit p\nrun 2s\n";
    let (analysis, _) = analyze(script);
    assert!(analysis.is_good() && analysis.kinds.is_empty(), "{analysis}");
    assert_eq!(analysis.sent, 2, "{analysis}");
}
