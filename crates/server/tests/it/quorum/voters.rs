//! The voters change while the quorum works (KIP-853).

use super::lab::{Lab, ms};
use terrarium_server::quorum::Role;

/// What a replica holds for the voters.
fn voters(lab: &Lab, id: i32) -> Vec<i32> {
    lab.replica(id).voters().keys().copied().collect()
}

#[test]
fn an_observer_becomes_a_voter() {
    let mut lab = Lab::dynamic(1, 3, 2);
    lab.elect();
    lab.converge();
    assert_eq!(voters(&lab, 101), [1, 2, 3], "the log says it");
    lab.add_voter(101);
    lab.run(ms(1_000));
    for id in lab.ids() {
        assert_eq!(voters(&lab, id), [1, 2, 3, 101], "node {id}");
    }
    assert!(lab.replica(101).is_voter() && !lab.replica(102).is_voter());
    // Three of four are a majority now, and two are none.
    let leader = lab.leader().unwrap();
    let others: Vec<i32> = [1, 2, 3].into_iter().filter(|id| *id != leader).collect();
    others.iter().for_each(|id| lab.crash(*id));
    let committed = lab.committed_upto();
    lab.append(leader, "lonely");
    lab.run(ms(1_000));
    assert_eq!(lab.committed_upto(), committed);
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
    assert_eq!(lab.replica(first).leader(), Some(second), "it follows as an observer");
}

#[test]
fn a_static_quorum_becomes_a_dynamic_one() {
    let mut lab = Lab::new(3, 3, 1);
    let leader = lab.elect();
    let upgrade = |lab: &mut Lab| lab.input(leader, |replica, turn| replica.upgrade_kraft_version(1, false, turn));
    assert!(upgrade(&mut lab).is_err(), "nobody has told of its directory yet");
    // Each voter tells the leader after `controller.quorum.fetch.timeout.ms`.
    lab.run(ms(5_000));
    assert_eq!(upgrade(&mut lab), Ok(()));
    lab.converge();
    assert!(lab.ids().into_iter().all(|id| lab.replica(id).is_dynamic()));
    lab.add_voter(101);
    lab.run(ms(1_000));
    assert_eq!(voters(&lab, 2), [1, 2, 3, 101]);
}

/// Whatever happens meanwhile, an epoch has one leader and what is committed stays: the lab looks at it all the time.
#[test]
fn laws_hold_while_the_voters_change() {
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
                // Observers look for a leader among the first voters: one of them has to stay. A leader that crashes while
                // it removes itself can leave Kafka without a leader for good: it alone has the longest log, and is no voter.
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
        lab.ids().into_iter().for_each(|id| {
            if !lab.is_up(id) {
                lab.start(id)
            }
        });
        lab.elect();
        lab.converge();
        let leader = lab.leader().unwrap();
        let known = voters(&lab, leader);
        assert!(lab.ids().into_iter().all(|id| voters(&lab, id) == known), "seed {seed}: {known:?}");
    }
}
