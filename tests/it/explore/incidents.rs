//! Tests incidents: the symptom is real, the par commands reveal the evidence, and only the right repair fixes it.

use kafka_terrarium::explore::{IncidentCase, IncidentCause};
use kafka_terrarium::lesson::{Lesson, run_to_completion};
use kafka_terrarium::script::{CommandResult, Expression};
use kafka_terrarium::session::Session;
use terrarium_model::stage::Selection;
use terrarium_sim::explore::check_durability;
use terrarium_teach::lesson::{Screen, Stop};

fn cases(kind: IncidentCause) -> impl Iterator<Item = IncidentCase> {
    (0..).map(IncidentCase::new).filter(move |case| case.kind == kind)
}

fn start_incident(case: &IncidentCase) -> Session {
    let mut session = Session::start(&case.script, case.seed).expect("a script");
    session.run_lines(u64::MAX);
    assert!(session.stopped().is_none() && session.summary().is_good(), "{:?} {case:#?}", session.stopped());
    session.take_trace();
    session
}

fn command_output(session: &mut Session, line: &str) -> String {
    match run_to_completion(session, line).expect(line) {
        Some(CommandResult::Tool(tool)) if tool.exit == 0 => tool.stdout,
        None => String::new(),
        other => panic!("{line}: {other:?}"),
    }
}

fn verify_incident(case: &IncidentCase) {
    let (mut session, name) = (start_incident(case), format!("{:?} {}", case.kind, case.seed));
    let symptom = session.command(&format!("expect {}", case.symptom));
    assert!(Expression::predicate(&case.symptom).expect("a predicate").holds(session.world()), "{name}: {symptom:?}");
    for clue in &case.par {
        assert_eq!(IncidentCase::allows(&clue.line), Ok(()));
        let printed = command_output(&mut session, &clue.line);
        assert!(
            regex_lite::Regex::new(&clue.shows).expect("a pattern").is_match(&printed),
            "{name}: {clue:?}\n{printed}"
        );
    }
    assert!(!case.check(session.world()).is_right, "{name} recovers without a fix");
    for line in &case.repair {
        command_output(&mut session, line);
    }
    let verdict = case.check(session.world());
    assert!(verdict.is_right, "{name}: {}", verdict.sentence);
}

#[test]
#[ignore = "CI tier"]
fn every_incident_is_real_and_can_be_diagnosed_and_fixed() {
    for case in IncidentCause::ALL.into_iter().flat_map(|kind| cases(kind).take(1)) {
        verify_incident(&case);
    }
}

mod full_tier {
    use super::*;

    #[test]
    #[ignore = "full tier"]
    fn every_incident_can_be_fixed_with_other_seeds() {
        for case in IncidentCause::ALL.into_iter().flat_map(|kind| cases(kind).skip(1).take(2)) {
            verify_incident(&case);
        }
    }
}

#[test]
fn stopping_the_producer_does_not_count_as_a_fix() {
    let case = cases(IncidentCause::HotKey).next().expect("a case");
    let mut session = start_incident(&case);
    let producer = session.world().producers().next().expect("a producer").1.name().to_owned();
    command_output(&mut session, &format!("close {producer}"));
    let sentence = format!("Not fixed: three minutes from now, state(producer {producer}) is closed.");
    assert_eq!(case.check(session.world()).sentence, sentence);
}

#[test]
fn exactly_one_answer_is_right_and_its_position_is_random() {
    let mut positions = [0; 4];
    for case in (0..200).map(IncidentCase::new) {
        let right: Vec<usize> = (0..5).filter(|choice| case.verdict(*choice, 1).is_right).collect();
        assert_eq!(right, [case.cause]);
        positions[case.cause] += 1;
    }
    assert!(positions.iter().all(|count| *count > 30), "{positions:?}");
    for line in ["status", "why", "show isr(t-0)", "run until lost() > 0", "at 1h status", "start all", "break list"] {
        assert!(IncidentCase::allows(line).is_err(), "{line}");
    }
}

#[test]
#[ignore = "CI tier"]
fn an_incident_converts_to_a_lesson() {
    for case in IncidentCause::ALL.into_iter().filter_map(|kind| cases(kind).next()) {
        let lesson = Lesson::parse(&case.lesson()).unwrap_or_else(|error| panic!("{error}\n{}", case.lesson()));
        assert!(lesson.asks_why());
        let resolved = lesson.resolve(1).unwrap_or_else(|error| panic!("{error}\n{}", case.lesson()));
        let task = &resolved.tasks[0];
        assert!(task.offers.is_empty() && task.solution.starts_with(&case.repair));
        assert!(case.repair.iter().all(|line| !task.hints.concat().contains(line)), "{:?}", task.hints);
    }
}

#[test]
#[ignore = "CI tier"]
fn a_fix_must_keep_durability_and_bring_every_broker_back() {
    let case = IncidentCase::new(11);
    let resolved = Lesson::parse(&case.lesson()).expect("a lesson").resolve(1).expect("a run");
    let set = |config: &str| format!("kafka-configs.sh --alter --topic payments --add-config {config}");
    let start = || "start broker 2".to_owned();
    let acks = "restart producer till --command-property acks=1";
    let plan = r#"echo '{"version":1,"partitions":[{"topic":"payments","partition":1,"replicas":[3,1]}]}' > p.json"#;
    let reassign = "kafka-reassign-partitions.sh --execute --reassignment-json-file p.json";
    let gave_up = |reason: &str| format!("Not fixed: you gave up durability by {reason}.");
    for (lines, sentence) in [
        (
            vec![set("min.insync.replicas=1")],
            gave_up("lowering `min.insync.replicas` to 1, and broker 2 is still down"),
        ),
        (vec![start(), set("min.insync.replicas=1")], gave_up("lowering `min.insync.replicas` to 1")),
        (vec![start(), set("unclean.leader.election.enable=true")], gave_up("enabling unclean leader elections")),
        (vec![start(), acks.into()], gave_up("writing without `acks=all`")),
        (vec![start(), plan.into(), reassign.into()], gave_up("removing replicas")),
        (vec![set("min.insync.replicas=2")], "Not fixed: broker 2 is still down.".into()),
        (vec![start()], "Fixed: the cluster is healthy now.".into()),
    ] {
        let mut session = start_incident(&case);
        for line in lines.iter().map(String::as_str).chain(["run 1m"]) {
            command_output(&mut session, line);
        }
        let verdict = case.check(session.world());
        assert_eq!((&verdict.sentence, verdict.is_right), (&sentence, sentence.starts_with("Fixed")));

        // The page's challenge agrees.
        let mut results = [&resolved.tasks[0].goals[0].predicate, &resolved.tasks[0].predicate]
            .map(|text| (text.clone(), Expression::predicate(text).expect("a predicate").holds(session.world())));
        check_durability(&case, session.world(), &mut results);
        assert_eq!(results.map(|it| !it.1), ["durability", "down"].map(|word| sentence.contains(word)), "{sentence}");
    }
}

#[test]
fn forty_seeds_cover_every_complaint() {
    let count = |phrase: &str| (1..=40).filter(|seed| IncidentCase::new(*seed).complaint.contains(phrase)).count();
    let complaints = ["failing to save", "getting worse", "less traffic", "latency", "rebalance", "under-replicated"];
    assert_eq!(complaints.map(count), [14, 3, 12, 4, 2, 5]);
}

#[test]
#[ignore = "CI tier"]
fn a_complaint_is_true_of_its_cluster() {
    use IncidentCause::{CutLink, FailedDisk, HotKey, NoCoordinator, SharedGroup, TooFewPartitions};
    // At four records per second, a lag of 60 is more than 10 seconds plus the commit interval.
    for (kinds, phrase, predicate) in [
        (&[CutLink][..], "latency", "slowest-ack(checkout) > 10s and failed(checkout) = 0"),
        (&[HotKey, TooFewPartitions], "latency", "lag(shipping) > 60 and failed(checkout) = 0"),
        (&[SharedGroup], "rebalance", "generation(shipping) > 1"),
        (&[NoCoordinator], "rebalance", "assigned(packer1) = {}"),
        (&[CutLink, FailedDisk], "under-replicated", "under-replicated() > 0"),
    ] {
        for kind in kinds {
            let case = cases(*kind).take(500).find(|case| case.topic == "orders" && case.complaint.contains(phrase));
            let (session, predicate) =
                (start_incident(&case.expect(phrase)), Expression::predicate(predicate).expect(predicate));
            assert!(predicate.holds(session.world()), "{kind:?}: {}", predicate.findings(session.world()));
        }
    }
}

#[test]
fn a_seed_keeps_its_cause_and_options() {
    let case = IncidentCase::new(11);
    let starts: Vec<&str> = case.causes.iter().map(|cause| &cause[..6]).collect();
    assert_eq!((starts, case.cause), (vec!["An ACL", "Leader", "A part", "Record"], 1));
    assert_eq!(IncidentCase::new(7591).kind, IncidentCause::EmptyBroker);
}

#[test]
fn logs_show_the_errors_before_the_answer() {
    for (seed, line, error) in [
        (11, "logs --tail 3", "NOT_ENOUGH_REPLICAS"),
        (11, "logs broker 3", "Error processing append operation"),
        (7, "logs helpdesk", "RecordTooLargeException"),
        (3, "logs | grep ERROR", "TopicAuthorizationException"),
    ] {
        assert_eq!(IncidentCase::allows(line), Ok(()));
        assert!(command_output(&mut start_incident(&IncidentCase::new(seed)), line).contains(error), "{line}");
    }
}

#[test]
#[ignore = "CI tier"]
fn the_stage_draws_every_broker() {
    let one_partition = cases(IncidentCause::TooFewPartitions).find(|case| case.setting.contains("5 brokers"));
    for (case, brokers) in [(IncidentCase::new(7591), 6), (one_partition.expect("a case"), 5)] {
        assert!(case.setting.contains(&format!("{brokers} brokers")));
        let stops = Stop::of_lesson(&Lesson::parse(&case.lesson()).expect("a lesson"), 1).expect("a run");
        for screen in Screen::ALL {
            let picture = stops[0].draw(screen);
            let is_drawn = |id| picture.actors.iter().any(|(actor, _)| *actor == Selection::Broker(id));
            assert!((1..=brokers).all(is_drawn), "incident {} on {}", case.seed, screen.name());
        }
    }
}
