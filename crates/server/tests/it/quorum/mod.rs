//! Tests Raft across replicas: elections, faults, and invariants.

mod failover;
mod lab;
mod responses;
mod voters;

use lab::{Lab, ms};
use terrarium_protocol::wire::RequestKind;
use terrarium_server::quorum::Role;

#[test]
fn a_quorum_elects_one_leader() {
    for voters in [1, 3, 5] {
        for seed in 0..10 {
            let mut lab = Lab::new(seed, voters, 0);
            let leader = lab.elect();
            lab.run(ms(5_000));
            assert_eq!(lab.leader(), Some(leader), "the leader doesn't change");
            let epoch = lab.replica(leader).epoch();
            for id in lab.ids() {
                let replica = lab.replica(id);
                assert_eq!((replica.leader(), replica.epoch()), (Some(leader), epoch), "node {id} of {voters}");
                assert_eq!(replica.high_watermark(), Some(1), "its LeaderChange record is committed");
            }
        }
    }
}

#[test]
fn a_leader_starts_its_epoch_with_a_control_batch() {
    let mut lab = Lab::new(1, 3, 0);
    let leader = lab.elect();
    let replica = lab.replica(leader);
    let first_batch = replica.log().batches_from(0).next().unwrap();
    assert!(first_batch.header.is_control());
    assert_eq!(first_batch.header.leader_epoch, replica.epoch());
    let change = terrarium_protocol::wire::control::read_leader_change(&first_batch.bytes).unwrap().unwrap();
    assert_eq!(change.leader_id.0, leader);
    assert_eq!(change.voters.len(), 3);
    assert!(change.granting_voters.len() >= 2);
}

#[test]
fn a_high_watermark_is_unknown_until_the_epochs_first_record_is_committed() {
    let mut lab = Lab::new(2, 3, 0);
    lab.run_until(ms(60_000), |lab| lab.leader().is_some());
    let leader = lab.leader().unwrap();
    assert_eq!((lab.replica(leader).epoch_start(), lab.replica(leader).high_watermark()), (Some(0), None));
    lab.elect();
    assert_eq!(lab.replica(leader).high_watermark(), Some(1));
}

#[test]
fn appended_records_are_batched_and_committed() {
    let mut lab = Lab::new(3, 3, 0);
    let leader = lab.elect();
    assert_eq!(lab.append(leader, "a"), Some(1));
    lab.run(ms(10));
    assert_eq!(lab.append(leader, "b"), Some(2));
    lab.run(ms(14));
    assert_eq!(lab.replica(leader).log().end_offset(), 1, "the records are still lingering");
    lab.run(ms(2));
    assert_eq!(lab.replica(leader).log().batches_from(1).count(), 1, "the records share one batch");
    lab.converge();
    assert_eq!(lab.committed_end_offset(), 3);
}

#[test]
#[ignore = "CI tier"]
fn committed_records_survive_any_single_crash() {
    for (seed, voters) in [(4, 3), (5, 5)] {
        for crashed in 1..=voters {
            let mut lab = Lab::new(seed, voters, 0);
            let leader = lab.elect();
            for n in 0..10 {
                lab.append(leader, &n.to_string());
                lab.run(ms(40));
            }
            let committed = lab.committed_end_offset();
            assert!(committed > 5);
            lab.crash(crashed);
            // The lab asserts that every new leader has all committed records.
            let leader = lab.elect();
            assert_ne!(leader, crashed);
            let offset = lab.append(leader, "after").unwrap();
            lab.run(ms(2_000));
            assert!(lab.committed_end_offset() > offset);
            lab.start(crashed);
            lab.converge();
        }
    }
}

#[test]
fn a_new_leader_is_elected_after_the_fetch_timeout() {
    let mut lab = Lab::new(6, 3, 0);
    let leader = lab.elect();
    lab.run(ms(1_000));
    lab.crash(leader);
    let took = lab.run_until(ms(60_000), |lab| lab.leader().is_some());
    // The fetch timeout takes 2 s, followed by two rounds of votes. A split vote adds up to 2 s.
    assert!((1_400..6_000).contains(&took.as_millis()), "{took}");
    let others: Vec<_> = lab.ids().into_iter().filter(|id| *id != leader).collect();
    lab.elect();
    lab.run(ms(1_000));
    assert!(others.iter().all(|id| lab.replica(*id).leader() == lab.leader()));
    lab.start(leader);
    assert_eq!(lab.replica(leader).role(), Role::Resigned, "the old leader restarts as Resigned");
    lab.run(ms(1_000));
    assert_eq!(lab.replica(leader).role(), Role::Follower);
}

#[test]
#[ignore = "CI tier"]
fn split_votes_are_resolved() {
    // The two surviving voters time out together, so some seeds split the vote and need another epoch.
    let mut split = 0;
    for seed in 0..40 {
        let mut lab = Lab::new(seed, 3, 0);
        let leader = lab.elect();
        lab.run(ms(700));
        let epoch = lab.replica(leader).epoch();
        lab.crash(leader);
        let next = lab.elect();
        split += usize::from(lab.replica(next).epoch() > epoch + 1);
    }
    assert!((1..30).contains(&split), "{split} of 40 votes were split");
}

#[test]
fn an_isolated_leader_resigns_and_commits_nothing() {
    let mut lab = Lab::new(7, 3, 0);
    let old = lab.elect();
    let epoch = lab.replica(old).epoch();
    lab.isolate(old);
    let offset = lab.append(old, "never").unwrap();
    lab.run(ms(2_500));
    assert_eq!(lab.replica(old).role(), Role::Leader, "the leader can't know yet that it's isolated");
    lab.run(ms(1_000));
    assert_ne!(lab.replica(old).role(), Role::Leader, "the leader resigns after 1.5 fetch timeouts");
    assert!(lab.append(old, "refused").is_none());
    let new = lab.elect();
    assert_ne!(new, old);
    assert!(lab.replica(new).epoch() > epoch);
    lab.append(new, "instead");
    lab.run(ms(1_000));
    lab.heal();
    lab.converge();
    let batch = lab.replica(old).log().batches_from(offset).next().unwrap();
    assert!(batch.header.leader_epoch > epoch, "the old leader's record was replaced");
}

#[test]
fn a_rejoining_voter_does_not_disturb_the_leader() {
    let mut lab = Lab::new(8, 3, 0);
    let leader = lab.elect();
    let epoch = lab.replica(leader).epoch();
    let isolated = lab.ids().into_iter().find(|id| *id != leader).unwrap();
    lab.isolate(isolated);
    lab.run(ms(30_000));
    assert_eq!(lab.replica(isolated).epoch(), epoch, "a new epoch needs a majority of pre-votes");
    lab.heal();
    lab.run(ms(5_000));
    assert_eq!(lab.replica(isolated).role(), Role::Follower);
    assert_eq!((lab.leader(), lab.replica(leader).epoch()), (Some(leader), epoch));
    let is_pre_vote = |r: &RequestKind| matches!(r, RequestKind::Vote(v) if v.topics[0].partitions[0].pre_vote);
    assert!(lab.sent_requests.iter().any(|(_, from, _, request)| *from == isolated && is_pre_vote(request)));
}

#[test]
fn a_voter_that_cannot_receive_does_not_unseat_the_leader() {
    // The voter can send, but it gets no responses and no BeginQuorumEpoch.
    let mut lab = Lab::new(9, 3, 0);
    let leader = lab.elect();
    let epoch = lab.replica(leader).epoch();
    let unreachable_voter = lab.ids().into_iter().find(|id| *id != leader).unwrap();
    for other in lab.ids().into_iter().filter(|id| *id != unreachable_voter) {
        lab.cut_one_way(other, unreachable_voter);
    }
    lab.run(ms(30_000));
    assert_eq!((lab.leader(), lab.replica(leader).epoch()), (Some(leader), epoch));
}

#[test]
fn observers_replicate_but_do_not_count_toward_a_majority() {
    let mut lab = Lab::new(10, 3, 2);
    let leader = lab.elect();
    lab.append(leader, "a");
    lab.converge();
    for observer in [101, 102] {
        assert_eq!(lab.replica(observer).role(), Role::Follower);
        assert_eq!(lab.replica(observer).high_watermark(), lab.replica(leader).high_watermark());
    }
    let before = lab.committed_end_offset();
    for voter in lab.ids().into_iter().filter(|id| *id != leader && *id < 100) {
        lab.crash(voter);
    }
    lab.append(leader, "b");
    lab.run(ms(2_000));
    assert_eq!(lab.committed_end_offset(), before, "observers don't count toward a majority");
    assert!(lab.replica(101).log().end_offset() > before, "the observers still replicate the record");
}

#[test]
fn diverging_logs_are_truncated() {
    let mut lab = Lab::new(11, 3, 1);
    let old = lab.elect();
    lab.append(old, "kept");
    lab.converge();
    let kept = lab.replica(old).log().end_offset();
    // Only the observer can reach the old leader, so it also gets the records that will be truncated.
    let voters: Vec<i32> = lab.ids().into_iter().filter(|id| *id != old && *id < 100).collect();
    for voter in &voters {
        lab.cut(old, *voter);
    }
    for n in 0..5 {
        lab.append(old, &format!("lost {n}"));
        lab.run(ms(50));
    }
    assert_eq!(lab.replica(101).log().end_offset(), kept + 5);
    lab.run_until(ms(60_000), |lab| lab.leader().is_some_and(|id| id != old));
    let new = lab.elect();
    lab.append(new, "new");
    lab.run(ms(500));
    lab.heal();
    lab.converge();
    let end = lab.replica(new).log().end_offset();
    assert!(lab.ids().iter().all(|id| lab.replica(*id).log().end_offset() == end));
}

#[test]
fn a_graceful_shutdown_hands_over_leadership_immediately() {
    let mut lab = Lab::new(12, 3, 0);
    let leader = lab.elect();
    lab.append(leader, "a");
    lab.converge();
    lab.input(leader, |replica, turn| replica.shutdown(ms(5_000), turn));
    let took = lab.run_until(ms(5_000), |lab| lab.leader().is_some_and(|id| id != leader));
    assert!(took.as_millis() < 700, "the first successor does not wait: {took}");
    lab.run_until(ms(5_000), |lab| lab.replica(leader).is_stopped());
}

#[test]
fn a_replica_behind_the_log_start_fetches_a_snapshot() {
    let mut lab = Lab::new(13, 3, 1);
    let leader = lab.elect();
    lab.crash(101);
    for n in 0..20 {
        lab.append(leader, &n.to_string());
        lab.run(ms(30));
    }
    lab.converge();
    let end = lab.replica(leader).high_watermark().unwrap();
    lab.input(leader, |replica, _| replica.log_mut().keep_snapshot(end, "the state".into()));
    lab.start(101);
    lab.append(leader, "after");
    lab.converge();
    let log = lab.replica(101).log();
    assert_eq!(log.start_offset(), end);
    assert_eq!(log.latest_snapshot().and_then(|id| log.snapshot(id)).unwrap(), "the state");
}

/// Appends records while randomly crashing and starting nodes and cutting and healing links. The lab panics if an
/// invariant is violated.
fn chaos(seed: u64, voters: i32) -> Lab {
    let mut lab = Lab::new(seed, voters, 1);
    let ids = lab.ids();
    for _ in 0..150 {
        let pick = |lab: &mut Lab| ids[lab.rng.below(ids.len() as u64) as usize];
        let (a, b) = (pick(&mut lab), pick(&mut lab));
        match lab.rng.below(10) {
            0 if lab.is_up(a) => lab.crash(a),
            0..=2 if !lab.is_up(a) => lab.start(a),
            3 if a != b => lab.cut(a, b),
            4 if a != b => lab.cut_one_way(a, b),
            5 => lab.heal(),
            6 => lab.isolate(a),
            _ => {}
        }
        for id in &ids {
            if lab.is_up(*id) && lab.replica(*id).role() == Role::Leader {
                lab.append(*id, "x");
            }
        }
        let span = lab.rng.below(900);
        lab.run(ms(span));
    }
    lab.heal();
    for id in ids.iter().filter(|id| !lab.is_up(**id)).copied().collect::<Vec<_>>() {
        lab.start(id);
    }
    let leader = lab.elect();
    lab.append(leader, "last");
    lab.converge();
    lab
}

#[test]
#[ignore = "CI tier"]
fn invariants_hold_under_faults() {
    check_invariants_under_faults(15);
}

fn check_invariants_under_faults(seeds: usize) {
    let (mut elections, mut truncations) = (0, 0);
    for seed in 0..seeds as u64 {
        let lab = chaos(seed, if seed % 3 == 0 { 5 } else { 3 });
        elections += lab.leaders.len();
        truncations += lab.truncations as usize;
    }
    assert!(
        elections > 5 * seeds && truncations > seeds,
        "too few elections ({elections}) or truncations ({truncations})"
    );
}

#[test]
#[ignore = "CI tier"]
fn the_same_seed_gives_the_same_run() {
    let history = |seed| {
        let mut lab = Lab::new(seed, 3, 1);
        let leader = lab.elect();
        lab.crash(leader);
        lab.elect();
        lab.run(ms(2_000));
        format!("{:?} {:?}", lab.leaders, lab.sent_requests)
    };
    assert_eq!(history(1), history(1));
    assert_ne!(history(1), history(2));
}

mod full_tier {
    #[test]
    #[ignore = "full tier"]
    fn invariants_hold_under_faults_on_more_seeds() {
        super::check_invariants_under_faults(60);
    }
}
