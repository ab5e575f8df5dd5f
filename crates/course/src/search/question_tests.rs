//! Checks that both searches answer common questions about rebalances and failovers.

use super::{Kind, search, search_scenarios};
use terrarium_errors::FRAGMENTS;

/// How far down the results an answer may be.
const FIRST_FEW: usize = 3;

/// The scenarios and lessons that answer a question. Then the question, a few of its words, and a paraphrase.
const QUESTIONS: [(&[&str], [&str; 3]); 25] = [
    (
        &["restart-waits", "11.4"],
        [
            "Why does my restarted consumer sit idle for half a minute?",
            "restarted consumer idle",
            "consumer slow to rejoin after being killed",
        ],
    ),
    (
        &["group-eager", "3.4"],
        [
            "What starts a rebalance, and is the message about it an error?",
            "starts rebalance",
            "what triggers a rebalance",
        ],
    ),
    (
        &["poll-too-slow", "3.5"],
        ["Why does my group keep rebalancing, and why do commits fail?", "keeps rebalancing", "commit failed"],
    ),
    (
        &["poll-too-slow", "3.3", "3.5"],
        [
            "How do the session timeout, poll interval, and heartbeat interval differ?",
            "session timeout heartbeat",
            "poll interval vs session timeout",
        ],
    ),
    (
        &["crash-before-commit", "4.11"],
        ["Why are records processed twice after a rebalance?", "processed twice", "duplicates after rebalancing"],
    ),
    (
        &["poll-too-slow", "3.5", "4.7"],
        ["How can one job take ten minutes without a rebalance?", "job ten minutes", "long processing time"],
    ),
    (
        &["slow-rebalance"],
        [
            "Why does one rebalance take minutes when every member is alive?",
            "rebalance takes minutes",
            "my rebalance is very slow",
        ],
    ),
    (
        &["range-idle"],
        [
            "Why are some consumers idle when my topics have enough partitions in total?",
            "idle consumers",
            "uneven partition assignment",
        ],
    ),
    (
        &["static-member", "3.7"],
        [
            "Can I deploy without rebalancing, and why was my static member fenced?",
            "static member fenced",
            "deploy without rebalance",
        ],
    ),
    (
        &["shared-group"],
        [
            "Why does a consumer of another topic interrupt mine?",
            "another topic interrupts",
            "same group id for different topics",
        ],
    ),
    (
        &["new-partition", "2.4"],
        [
            "Why doesn't anyone read the partition that I just added?",
            "added partition",
            "new partitions aren't consumed",
        ],
    ),
    (&["group-forms"], ["Why does a new group wait three seconds?", "three seconds", "initial rebalance delay"]),
    (
        &["cooperative-migration"],
        [
            "How do I switch a running group to cooperative rebalancing?",
            "switch cooperative",
            "migrate from eager to cooperative",
        ],
    ),
    (
        &["group-forms"],
        [
            "Who assigns partitions, the coordinator or the group leader?",
            "who assigns partitions",
            "group leader vs coordinator",
        ],
    ),
    (
        &["leader-crash", "6.1"],
        ["What do clients see when a leader dies, and for how long?", "leader dies", "how long does a failover take"],
    ),
    (
        &["offsets-one-replica"],
        [
            "My topic has three replicas, so why did losing one broker stop the consumers?",
            "losing broker consumers",
            "consumers stopped when one broker went down",
        ],
    ),
    (
        &["controlled-shutdown", "6.2"],
        ["Do \"not leader\" errors during a restart mean lost records?", "not leader errors", "NOT_LEADER_OR_FOLLOWER"],
    ),
    (
        &["unclean-election", "7.6"],
        ["Why is there no leader when other brokers are up?", "no leader", "partition is offline"],
    ),
    (
        &["slow-followers", "6.4", "7.2"],
        [
            "How many replicas does `acks=all` wait for, and how many can fail?",
            "acks=all replicas",
            "min.insync.replicas",
        ],
    ),
    (
        &["leader-cut-off", "7.4"],
        [
            "How did an acknowledged record vanish in a failover?",
            "acknowledged record vanished",
            "lost data after failover",
        ],
    ),
    (
        &["rack-loss", "leader-cut-off"],
        [
            "There's a new leader, so why is my producer still stuck on the old one?",
            "producer stuck",
            "producer keeps using the old leader",
        ],
    ),
    (
        &["leader-crash", "6.5", "6.6"],
        [
            "Why does my restarted or new broker get no work?",
            "restarted broker work",
            "broker has no traffic after a restart",
        ],
    ),
    (
        &["bootstrap-down"],
        [
            "What if the broker in `bootstrap.servers` dies?",
            "bootstrap dies",
            "can't connect when the bootstrap server is down",
        ],
    ),
    (
        &["offset-jump"],
        [
            "Why did my consumer jump to the start or end after a leader change?",
            "consumer jumped",
            "offset reset after leader change",
        ],
    ),
    (
        &["no-quorum", "8.2"],
        ["How many controllers do I need to survive a failure?", "how many controllers", "controller quorum size"],
    ),
];

/// Describes each search that doesn't have one of the answers among its first few lessons and scenarios.
fn misses(query: &str, answers: &[&str]) -> Vec<String> {
    let hits = search(query, FRAGMENTS).into_iter().filter(|hit| matches!(hit.kind, Kind::Lesson | Kind::Scenario));
    let top_bar: Vec<&str> = hits.map(|hit| hit.id).collect();
    let gallery: Vec<&str> = search_scenarios(query).iter().map(|scenario| scenario.name).collect();

    let mut misses = Vec::new();
    for (name, found) in [("top bar", top_bar), ("gallery", gallery)] {
        if !found.iter().take(FIRST_FEW).any(|id| answers.contains(id)) {
            misses.push(format!("{query}: expected one of {answers:?} first, but the {name} found {found:?}"));
        }
    }
    misses
}

#[test]
fn a_common_question_finds_its_answer() {
    let mut failures = Vec::new();
    for (answers, queries) in QUESTIONS {
        failures.extend(queries.into_iter().flat_map(|query| misses(query, answers)));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn one_telling_word_is_enough() {
    let failures = [
        misses("idle", &["range-idle"]),
        misses("range", &["range-idle"]),
        misses("preferred", &["leader-crash", "6.5"]),
        misses("__consumer_offsets", &["offsets-one-replica"]),
    ]
    .concat();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
