//! Tests for cases that Jepsen's definitions cover but its own tests (`tests/vectors/jepsen_checker.json`) don't.

use super::*;
use crate::base::{SortedMap, SortedSet};

/// Parses a history with one operation per line: the outcome, the process, and the steps. Each line takes one
/// microsecond.
///
/// - `x:a` sends `a` to `x`, and `x:a@3` is also acknowledged at offset 3.
/// - `x=a@3,b@4` reads two values, and `x=` reads nothing.
/// - `assign x y` and `subscribe x y` choose the keys to read.
/// - `txn` makes the operation a transaction, and `moved x` means that `x` was rebalanced.
/// - `begin 0` marks the start of process 0's next operation.
fn history(text: &str) -> Vec<Op> {
    let mut started: SortedMap<i64, Moment> = SortedMap::new();
    let mut ops = Vec::new();
    for (index, line) in text.trim().lines().map(str::trim).enumerate() {
        if let Some(process) = line.strip_prefix("begin ") {
            let moment = Moment { index, time_us: index as u64 };
            started.insert(process.parse().expect("a number"), moment);
        } else {
            let mut op = parse_op(index, line);
            op.began = started.remove(&op.process);
            ops.push(op);
        }
    }
    ops
}

fn parse_op(index: usize, line: &str) -> Op {
    let mut words = line.split_whitespace();
    let outcome = match words.next() {
        Some("ok") => Outcome::Ok,
        Some("fail") => Outcome::Fail,
        Some("info") => Outcome::Info,
        other => panic!("{other:?}"),
    };
    let process = words.next().expect("a process").parse().expect("a number");
    let work = Kind::Work(Vec::new());
    let (time_us, rebalanced) = (index as u64, SortedSet::new());
    let mut op = Op { index, time_us, began: None, process, outcome, kind: work, is_txn: false, rebalanced };
    let words: Vec<&str> = words.collect();
    let keys = || words[1..].iter().map(|key| (*key).to_owned()).collect();
    match words[0] {
        "assign" => op.kind = Kind::Assign(keys()),
        "subscribe" => op.kind = Kind::Subscribe(keys()),
        _ => {}
    }
    if op.assigned_keys().is_some() {
        return op;
    }
    let Kind::Work(actions) = &mut op.kind else { unreachable!("it was set") };
    let mut words = words.into_iter();
    while let Some(word) = words.next() {
        match word {
            "txn" => op.is_txn = true,
            "moved" => {
                op.rebalanced.insert(words.next().expect("a key").to_owned());
            }
            _ => actions.push(parse_action(word)),
        }
    }
    op
}

fn parse_action(word: &str) -> Action {
    let split_offset = |word: &str| -> (String, Option<i64>) {
        match word.split_once('@') {
            Some((value, offset)) => (value.to_owned(), Some(offset.parse().expect("an offset"))),
            None => (word.to_owned(), None),
        }
    };
    if let Some((key, value)) = word.split_once(':') {
        let (value, offset) = split_offset(value);
        return Action::Send { key: key.into(), value, offset };
    }
    let (key, values) = word.split_once('=').expect("a send or a read");
    let read = |word: &str| {
        let (value, offset) = split_offset(word);
        (offset.expect("a read has an offset"), value)
    };
    let values = values.split(',').filter(|word| !word.is_empty()).map(read).collect();
    Action::Poll(SortedMap::from([(key.to_owned(), values)]))
}

/// Returns the anomalies in a history.
fn anomalies_in(text: &str) -> Vec<Anomaly> {
    anomalies(&history(text))
}

fn steps(text: &str) -> Vec<(Step, String, i64)> {
    let as_step = |anomaly: Anomaly| match anomaly {
        Anomaly::Step { what: step, values, delta, .. } => Some((step, values.join(" "), delta)),
        _ => None,
    };
    anomalies_in(text).into_iter().filter_map(as_step).collect()
}

#[test]
fn only_reading_a_definitely_failed_write_is_an_aborted_read() {
    let read = "ok 1 x=a@0,b@1";
    let aborted = Anomaly::AbortedRead { key: "x".into(), value: "b".into(), writer: 1, reader: 2 };
    assert_eq!(anomalies_in(&format!("ok 0 x:a@0\nfail 0 x:b\n{read}")), [aborted]);
    // An indeterminate write may have succeeded.
    assert_eq!(anomalies_in(&format!("ok 0 x:a@0\ninfo 0 x:b\n{read}")), []);
    // An indeterminate poll didn't show anything to its client.
    assert_eq!(anomalies_in("fail 0 x:b\ninfo 1 x=b@1"), []);
}

#[test]
fn a_transaction_must_not_read_its_own_writes() {
    let anomaly = Anomaly::PrecommittedRead { key: "x".into(), value: "a".into(), op: 0 };
    assert_eq!(anomalies_in("ok 0 txn x:a@0 x=a@0"), [anomaly]);
    assert_eq!(anomalies_in("ok 0 x:a@0 x=a@0"), [], "this is allowed outside a transaction");
}

#[test]
fn an_acknowledged_value_that_is_never_read_is_unseen() {
    let unseen = Anomaly::Unseen { key: "x".into(), value: "b".into() };
    assert_eq!(anomalies_in("ok 0 x:a@0\nok 0 x:b@1\ninfo 0 x:c\nfail 0 x:d\nok 1 x=a@0"), [unseen]);
    // It isn't lost, because no consumer has read past it.
    let lost = |text: &str| anomalies_in(text).iter().any(|anomaly| matches!(anomaly, Anomaly::LostWrite { .. }));
    assert!(!lost("ok 0 x:a@0\nok 0 x:b@1\nok 1 x=a@0"));
    assert!(lost("ok 0 x:a@0\nok 0 x:b@1\nok 1 x=a@0,c@2"));
}

#[test]
fn an_indeterminate_write_is_lost_if_another_write_of_its_operation_was_read() {
    let lost = |text: &str| -> Vec<String> {
        let value = |anomaly: Anomaly| match anomaly {
            Anomaly::LostWrite { value, .. } => Some(value),
            _ => None,
        };
        anomalies_in(text).into_iter().filter_map(value).collect()
    };
    let after = "ok 1 x=c@2\nok 1 y=b@0";
    assert_eq!(lost(&format!("info 0 x:a@0 y:b@0\n{after}")), ["a"], "b is there, so a must be");
    assert_eq!(lost(&format!("info 0 x:a@0\nok 2 y:b@0\n{after}")), [""; 0], "it may never have been written");
    // A value that was written twice is only lost if both occurrences are skipped.
    assert_eq!(lost("ok 0 x:a@0 x:a@5\nok 1 x=c@2"), [""; 0]);
}

#[test]
fn polls_establish_offsets_regardless_of_their_outcome() {
    let conflict =
        |text: &str| anomalies_in(text).iter().any(|anomaly| matches!(anomaly, Anomaly::InconsistentOffsets { .. }));
    for outcome in ["ok", "info", "fail"] {
        assert!(conflict(&format!("ok 0 x:a@0\n{outcome} 1 x=b@0")), "{outcome}");
    }
    assert!(!conflict("ok 0 x:a@0\nfail 1 x:b@0"), "but not failed sends");
}

#[test]
fn offset_gaps_are_not_skips() {
    // Transactions and compaction both leave gaps.
    assert_eq!(anomalies_in("ok 0 x:a@0 x:b@7\nok 1 x=a@0,b@7"), []);
    assert_eq!(anomalies_in("ok 0 x:a@0 x:b@7\nok 1 x=a@0\nok 1 x=b@7"), []);
}

#[test]
fn a_poll_may_jump_during_a_rebalance() {
    let log = "ok 0 x:a@0 x:b@1 x:c@2";
    let read = "x=a@0,c@2,c@2";
    let expected = [(Step::IntPollSkip, "a c".into(), 2), (Step::IntNonmonotonicPoll, "c c".into(), 0)];
    assert_eq!(steps(&format!("{log}\nok 1 {read}")), expected);
    assert_eq!(steps(&format!("{log}\nok 1 {read} moved x")), []);
    assert_eq!(steps(&format!("{log}\nok 1 {read} moved y")), expected);
}

#[test]
fn a_poll_must_continue_where_the_previous_one_ended() {
    let log = "ok 0 x:a@0 x:b@1 x:c@2";
    let skip = [(Step::PollSkip, "a c".into(), 2)];
    assert_eq!(steps(&format!("{log}\nok 1 x=a@0\nok 1 x=c@2")), skip);
    assert_eq!(steps(&format!("{log}\nok 1 x=a@0\nok 2 x=c@2")), [], "the other process has no previous poll");
    // A poll that was rolled back is repeated, not continued.
    assert_eq!(steps(&format!("{log}\nok 1 x=a@0\ninfo 1 x=b@1\nok 1 x=b@1")), []);
    assert_eq!(steps(&format!("{log}\nok 1 x=a@0\ninfo 1 x=b@1\nok 1 x=c@2")), skip);
    // A successful assignment resets the position of the keys that it omits.
    assert_eq!(steps(&format!("{log}\nok 1 x=a@0\nok 1 assign y\nok 1 x=c@2")), []);
    assert_eq!(steps(&format!("{log}\nok 1 x=a@0\nok 1 subscribe x y\nok 1 x=c@2")), skip);
    assert_eq!(steps(&format!("{log}\nok 1 x=a@0\nfail 1 assign y\nok 1 x=c@2")), skip);
}

/// Returns each cycle's name and edges, and whether Kafka allows it.
fn cycles(text: &str) -> Vec<(&'static str, String, bool)> {
    let as_cycle = |anomaly: Anomaly| match anomaly {
        Anomaly::Cycle(cycle) => Some((cycle.name, cycle.edges.join(", "), cycle.is_allowed())),
        _ => None,
    };
    anomalies_in(text).into_iter().filter_map(as_cycle).collect()
}

#[test]
fn distinguishes_read_cycles_from_cycles_that_need_write_order() {
    // Each read what the other wrote.
    let reads = cycles("ok 0 txn x:a@0 y=b@0\nok 1 txn y:b@0 x=a@0");
    assert_eq!(reads, [("G1c", "wr y b, wr x a".into(), false)]);
    // One wrote before the other, but also read the other's write. Only write order closes the cycle.
    let mixed = cycles("ok 0 txn x:a@0 y=c@0\nok 1 txn x:b@1 y:c@0");
    assert_eq!(mixed, [("G1c", "wr y c, ww x a->b".into(), true)]);
    // Two transactions wrote to two keys in opposite orders.
    let writes = cycles("ok 0 txn x:a@0 y:b@1\nok 1 txn x:c@1 y:d@0");
    assert_eq!(writes, [("G0", "ww y d->b, ww x a->c".into(), true)]);
    // There's no cycle without the read, or if one of the operations failed.
    assert_eq!(cycles("ok 0 txn x:a@0\nok 1 txn x:b@1 y:c@0"), []);
    assert_eq!(cycles("ok 0 txn x:a@0 y=b@0\nfail 1 txn y:b@0 x=a@0"), []);
}

#[test]
fn process_order_closes_cycles() {
    // The process wrote `a` before `b`, but the log has them reversed.
    let writes = cycles("ok 0 x:a@1\nok 0 x:b@0");
    assert_eq!(writes, [("G0-process", "ww x b->a, process 0".into(), true)]);
    // Different processes aren't ordered, and nothing is known to follow an indeterminate operation.
    assert_eq!(cycles("ok 0 x:a@1\nok 1 x:b@0"), []);
    assert_eq!(cycles("ok 1 y=c@0\ninfo 0 x:a@1 y:c@0\nok 0 x:b@0"), []);
    // The process read a value before writing it. This cycle doesn't need write order.
    let reads = cycles("ok 0 x=a@0\nok 0 x:a@0");
    assert_eq!(reads, [("G1c-process", "wr x a, process 0".into(), false)]);
    // Each process read a value that the other wrote only after its own read.
    let two = cycles("ok 0 y=b@0\nok 0 x:a@0\nok 1 x=a@0\nok 1 y:b@0");
    assert_eq!(two, [("G1c-process", "wr y b, process 0, wr x a, process 1".into(), false)]);
    // The same, but with write order instead of one of the reads.
    let mixed = cycles("ok 0 y=b@0\nok 0 x:a@0\nok 1 x:c@1\nok 1 y:b@0");
    assert_eq!(mixed, [("G1c-process", "wr y b, process 0, ww x a->c, process 1".into(), true)]);
}

#[test]
fn real_time_closes_cycles() {
    // The first ended before the second started, but comes after it in the log.
    let writes = cycles("begin 0\nok 0 x:a@1\nbegin 1\nok 1 x:b@0");
    assert_eq!(writes, [("G0-realtime", "ww x b->a, realtime".into(), true)]);
    // There's no cycle if they overlap, if the second's start is unknown, or if the first is indeterminate.
    assert_eq!(cycles("begin 0\nbegin 1\nok 0 x:a@1\nok 1 x:b@0"), []);
    assert_eq!(cycles("begin 0\nok 0 x:a@1\nok 1 x:b@0"), []);
    assert_eq!(cycles("begin 0\ninfo 0 x:a@1 y:c@0\nbegin 1\nok 1 x:b@0\nok 2 y=c@0"), []);
    // A value was read before it was sent.
    let reads = cycles("begin 1\nok 1 x=a@0\nbegin 0\nok 0 x:a@0");
    assert_eq!(reads, [("G1c-realtime", "wr x a, realtime".into(), false)]);
    // An indeterminate operation can take effect late, but not before it starts.
    let late = cycles("begin 1\nok 1 x=a@0\nbegin 0\ninfo 0 x:a@0");
    assert_eq!(late, [("G1c-realtime", "wr x a, realtime".into(), false)]);
    // Real-time order is transitive, so a cycle can pass through an unrelated operation.
    let through = cycles("begin 0\nok 0 x:a@1\nbegin 2\nok 2 z:c@0\nbegin 1\nok 1 x:b@0");
    assert_eq!(through, [("G0-realtime", "ww x b->a, realtime, realtime".into(), true)]);
    // A cycle with both write order and a read.
    let mixed = cycles("begin 1\nok 1 y=b@0\nbegin 0\nok 0 x:a@0\nbegin 2\nok 2 x:c@1 y:b@0");
    assert_eq!(mixed[0].0, "G1c-realtime");
}

#[test]
fn a_stricter_cycle_only_hides_weaker_ones_among_the_same_operations() {
    // The first two operations already form a G0. The unrelated pair is still reported, by process order.
    let text = "ok 0 txn x:a@0 y:b@1\nok 1 txn x:c@1 y:d@0\nok 2 z:e@1\nok 2 z:f@0";
    let names: Vec<&str> = cycles(text).into_iter().map(|(name, ..)| name).collect();
    assert_eq!(names, ["G0", "G0-process"]);
    let same_process = "ok 0 txn x:a@0 y:b@1\nok 0 txn x:c@1 y:d@0";
    assert_eq!(cycles(same_process), [("G0", "ww y d->b, ww x a->c".into(), true)]);
}

#[test]
fn a_polls_lag_is_based_on_what_was_known_when_it_started() {
    let lags = |text: &str| -> Vec<(String, u64)> {
        realtime_lags(&history(text)).into_iter().map(|lag| (lag.key, lag.lag_us)).collect()
    };
    let lag = |key: &str, lag_us: u64| (key.to_owned(), lag_us);
    // Counting lines from 0: `b` existed at 1, and a poll that started at 4 didn't return it.
    let log = "ok 0 x:a@0\nok 0 x:b@1\nbegin 1\nok 1 x=a@0\nbegin 1\nok 1 x=";
    assert_eq!(lags(log), [lag("x", 1), lag("x", 3)]);
    // Values that the poll returns count as read, and values written after it started are ignored.
    assert_eq!(lags("ok 0 x:a@0\nbegin 1\nok 1 x=a@0"), [lag("x", 0)]);
    assert_eq!(lags("begin 1\nok 0 x:a@0\nok 1 x="), [lag("x", 0)]);
    // A higher offset proves that the lower ones exist, and so does another process's read. A failed send proves
    // nothing.
    assert_eq!(lags("ok 0 x:d@3\nbegin 1\nok 1 x=a@0"), [lag("x", 1)]);
    assert_eq!(lags("info 2 x=a@0\nbegin 1\nok 1 x="), [lag("x", 1)]);
    assert_eq!(lags("fail 0 x:a@0\nbegin 1\nok 1 x="), [lag("x", 0)]);
    // A newly assigned key is read from the start. A subscribed key may belong to another member.
    assert_eq!(lags("ok 0 x:a@0\nok 1 assign x y\nbegin 1\nok 1 y="), [lag("x", 2), lag("y", 0)]);
    assert_eq!(lags("ok 0 x:a@0\nok 1 subscribe x y\nbegin 1\nok 1 y="), [lag("y", 0)]);
    let kept = "ok 0 x:a@0\nok 1 x=a@0\nok 1 assign x\nbegin 1\nok 1 x=";
    assert_eq!(lags(kept), [lag("x", 0)], "the first poll has no start time, so it has no lag");
    let worst = worst_realtime_lag(&history(log)).expect("there are polls");
    assert_eq!(worst, Lag { process: 1, key: "x".into(), time_us: 4, lag_us: 3 });
    assert_eq!(worst_realtime_lag(&history("ok 0 x:a@0")), None);
}

#[test]
fn reports_unread_values_after_each_operation() {
    let series = |text: &str| -> Vec<Vec<usize>> {
        unseen_series(&history(text)).iter().map(|unseen| unseen.counts.values().copied().collect()).collect()
    };
    assert_eq!(series("ok 0 x:a@0 y:b@0\nok 1 assign x\nok 1 x=a@0"), [[1, 1], [0, 1]]);
    // A value read before its send completed, a value returned by a failed poll, and an indeterminate write.
    assert_eq!(series("ok 1 x=a@0\nok 0 x:a@0"), [vec![], vec![0]]);
    assert_eq!(series("ok 0 x:a@0\nfail 1 x=a@0\nok 1 x="), [[1], [1]]);
    assert_eq!(series("info 0 x:a\nok 1 x=a@0\nok 0 x:b@1"), [vec![], vec![1]]);
}
