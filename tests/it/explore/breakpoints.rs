//! Tests that breakpoints stop at exactly the right step and never affect the simulation.

use kafka_terrarium::base::{Rng, SimTime};
use kafka_terrarium::script::{Breakpoint, Breakpoints, Hit, Line};
use kafka_terrarium::session::Session;

const SETUP: &str = "cluster --brokers 3 --controllers 1 --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic t --replica-assignment 1:2,2:1
kafka-topics.sh --create --topic alone --replica-assignment 1
producer p --topic t --compression-type gzip
consumer c --topic t --group g
at 12s send p key=bob value=a partition=1
at 12s send p key='a b' value=b partition=1
at 12s send p topic=alone value=c
at 14s consumer d --topic alone --group new --consumer-property group.protocol=consumer
at 15s power-loss broker 1
at 30s replace disk broker 1
at 30s start broker 1
";
const END: SimTime = SimTime(40_000_000);

fn run_with_breakpoint(text: &str) -> (Vec<Hit>, Session) {
    let (mut session, mut hits) = (Session::start(SETUP, 1).expect("a script"), Vec::new());
    let mut breakpoints = Breakpoints::default();
    breakpoints.set(vec![Breakpoint::parse(text).expect(text)], session.world());
    while !session.advance_within(END, 1) {
        hits.extend(breakpoints.check(&session.take_trace(), session.world()));
    }
    (hits, session)
}

#[test]
#[ignore = "CI tier"]
fn each_kind_of_breakpoint_triggers_without_changing_the_run() {
    let mut unwatched = Session::start(SETUP, 1).expect("a script");
    unwatched.advance_to(END);
    for (text, expected) in [
        ("isr shrinks t-1", &["The ISR of t-1 shrank from {2,1} to {2}."][..]),
        ("the ISR shrinks t", &["(1 more like it.)"]),
        ("leader changes t", &["The leader of t-0 changed from broker 1 to broker 2."]),
        ("leader changes alone", &["from broker 1 to none", "from none to broker 1"]),
        ("leader changes t-1", &[]),
        ("group rebalances g", &["Group g is rebalancing: Adding new member"]),
        ("group new rebalances", &["Group new is rebalancing"]),
        ("law breaks", &["The acked-lost guarantee was broken: 1 acknowledged record"]),
        ("law breaks one-owner", &[]),
        ("key 'a b' is read", &["Key a b was read by consumer c at offset 1 of t-1."]),
        ("key a is read", &[]),
        ("isr(t-0) = {1,2}", &["isr(t-0) is {1,2}.", "isr(t-0) is {2,1}."]),
        ("leader(t-9) = none", &[]),
    ] {
        let (hits, session) = run_with_breakpoint(text);
        let is_match = hits.iter().zip(expected).all(|(hit, phrase)| hit.sentence.contains(phrase));
        assert!(is_match && hits.len() == expected.len(), "{text}: {hits:#?}");
        assert_eq!(session.to_save(), unwatched.to_save());
        assert_eq!(postcard::from_bytes(&postcard::to_vec(&hits).expect("bytes")), Ok(hits));
    }
}

#[test]
fn a_script_stops_where_run_until_would() {
    let run = |lines: &str| {
        let mut session = Session::start(&format!("{SETUP}{lines}"), 1).expect("a script");
        session.run_lines(u64::MAX);
        let last = session.outputs().iter().rev().find_map(|output| output.printed());
        ((session.world().now(), session.world().trace_hash()), last.unwrap_or_default())
    };
    let (position, printed) = run("break when leader changes t\nrun 10m");
    assert_eq!(position, run("run until leader(t-0) = 2").0);
    assert_eq!(
        printed,
        format!("run 10m\nStopped at {}: The leader of t-0 changed from broker 1 to broker 2.\n", position.0)
    );
    assert_eq!(run("break when leader changes\nbreak remove 1\nrun 30s").0, run("run 30s").0);
}

#[test]
fn random_breakpoints_round_trip_or_are_rejected() {
    let words = "isr shrinks|leader changes|group rebalances|law breaks|key|is read|t-0|'a b'|\"|lost()|> 0|(|é|#|\\|\n|\
                 not|laws hold|acked-lost|when|remove|all|0|<<E|lost(topic|)";
    let (words, mut rng, mut parsed_count) = (words.split('|').collect::<Vec<_>>(), Rng::stream(1, "breakpoints"), 0);
    for _ in 0..20_000 {
        let text: Vec<&str> = (0..rng.below(5)).map(|_| words[rng.below(words.len() as u64) as usize]).collect();
        let _ = Line::parse(&format!("break {}", text.join(" ")));
        if let Ok(breakpoint) = Breakpoint::parse(&text.join(" ")) {
            assert_eq!(Breakpoint::parse(&breakpoint.to_string()), Ok(breakpoint), "{text:?}");
            parsed_count += 1;
        }
    }
    assert!(parsed_count > 500, "{parsed_count}");
}
