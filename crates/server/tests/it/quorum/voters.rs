//! Tests voter changes in a running quorum (KIP-853).

use super::lab::{Lab, ms};
use terrarium_server::quorum::Role;

/// Returns the voter IDs according to replica `id`.
fn voters(lab: &Lab, id: i32) -> Vec<i32> {
    lab.replica(id).voters().keys().copied().collect()
}

#[test]
fn an_observer_becomes_a_voter() {
    let mut lab = Lab::dynamic(1, 3, 2);
    lab.elect();
    lab.converge();
    assert_eq!(voters(&lab, 101), [1, 2, 3], "the voters come from the log");
    lab.add_voter(101);
    lab.run(ms(1_000));
    for id in lab.ids() {
        assert_eq!(voters(&lab, id), [1, 2, 3, 101], "node {id}");
    }
    assert!(lab.replica(101).is_voter() && !lab.replica(102).is_voter());
    // A majority is now three of four, so two aren't enough.
    let leader = lab.leader().unwrap();
    let others: Vec<i32> = [1, 2, 3].into_iter().filter(|id| *id != leader).collect();
    for id in &others {
        lab.crash(*id);
    }
    let committed = lab.committed_end_offset();
    lab.append(leader, "lonely");
    lab.run(ms(1_000));
    assert_eq!(lab.committed_end_offset(), committed);
    lab.start(others[0]);
    lab.elect();
}

#[test]
fn a_leader_that_removes_itself_resigns() {
    let mut lab = Lab::dynamic(2, 3, 0);
    let first = lab.elect();
    lab.converge();
    lab.remove_voter(first);
    lab.run(ms(5_000));
    let second = lab.elect();
    assert_ne!(second, first);
    assert_eq!(voters(&lab, second).len(), 2);
    assert_ne!(lab.replica(first).role(), Role::Leader);
    lab.converge();
    assert_eq!(lab.replica(first).leader(), Some(second), "the old leader follows as an observer");
}

#[test]
fn a_static_quorum_becomes_a_dynamic_one() {
    let mut lab = Lab::new(3, 3, 1);
    let leader = lab.elect();
    let upgrade = |lab: &mut Lab| lab.input(leader, |replica, turn| replica.upgrade_kraft_version(1, false, turn));
    assert!(upgrade(&mut lab).is_err(), "no voter has reported its directory yet");
    // Each voter reports to the leader after `controller.quorum.fetch.timeout.ms`.
    lab.run(ms(5_000));
    assert_eq!(upgrade(&mut lab), Ok(()));
    lab.converge();
    assert!(lab.ids().into_iter().all(|id| lab.replica(id).is_dynamic()));
    lab.add_voter(101);
    lab.run(ms(1_000));
    assert_eq!(voters(&lab, 2), [1, 2, 3, 101]);
}

/// The lab continuously checks that each epoch has one leader and that committed records are never lost.
#[test]
#[ignore = "CI tier"]
fn invariants_hold_while_the_voters_change() {
    for seed in 20..32 {
        let mut lab = Lab::dynamic(seed, 3, 3);
        lab.elect();
        for step in 0..60 {
            let ids = lab.ids();
            let id = ids[lab.rng.below(ids.len() as u64) as usize];
            match lab.rng.below(8) {
                0 if lab.is_up(id) => lab.crash(id),
                0 | 1 if !lab.is_up(id) => lab.start(id),
                2 => lab.isolate(id),
                3 => lab.heal(),
                4 | 5 => lab.add_voter(id),
                // Observers bootstrap from the initial voters, so one of those must stay. Also, a leader that crashes
                // while removing itself can leave Kafka permanently leaderless: it's the only node with the longest
                // log, but it's no longer a voter.
                6 if id != 1 && lab.leader() != Some(id) => lab.remove_voter(id),
                _ => {
                    if let Some(leader) = lab.leader() {
                        lab.append(leader, &step.to_string());
                    }
                }
            }
            let span = lab.rng.below(1_500);
            lab.run(ms(span));
        }
        lab.heal();
        for id in lab.ids() {
            if !lab.is_up(id) {
                lab.start(id)
            }
        }
        lab.elect();
        lab.converge();
        let leader = lab.leader().unwrap();
        let known = voters(&lab, leader);
        assert!(lab.ids().into_iter().all(|id| voters(&lab, id) == known), "seed {seed}: {known:?}");
    }
}
