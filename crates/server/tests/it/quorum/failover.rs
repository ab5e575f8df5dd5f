//! Follows an active controller's failover message by message, as it happens in a real cluster with three controllers.

use crate::quorum::lab::{Lab, ms};
use terrarium_base::SimTime;
use terrarium_protocol::wire::RequestKind;
use terrarium_server::quorum::Role;

/// Summarizes a request: its sender, receiver, API, and epoch.
fn describe_request(from: i32, to: i32, request: &RequestKind) -> String {
    let summary = match request {
        RequestKind::Vote(body) => {
            let p = &body.topics[0].partitions[0];
            format!("{} e{}", if p.pre_vote { "PreVote" } else { "Vote" }, p.replica_epoch)
        }
        RequestKind::BeginQuorumEpoch(body) => {
            format!("BeginQuorumEpoch e{}", body.topics[0].partitions[0].leader_epoch)
        }
        RequestKind::EndQuorumEpoch(body) => format!("EndQuorumEpoch e{}", body.topics[0].partitions[0].leader_epoch),
        RequestKind::Fetch(body) => {
            let p = &body.topics[0].partitions[0];
            format!("Fetch e{}@{}", p.current_leader_epoch, p.fetch_offset)
        }
        other => format!("{other:?}"),
    };
    format!("{from}>{to} {summary}")
}

/// Returns the requests sent since `start`, without repeats.
fn requests_since(lab: &Lab, start: SimTime) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for (_, from, to, request) in lab.sent_requests.iter().filter(|(at, ..)| *at >= start) {
        let line = describe_request(*from, *to, request);
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
    lines
}

fn index_of(lines: &[String], line: &str) -> usize {
    lines.iter().position(|l| l == line).unwrap_or_else(|| panic!("{line:?} is not in {lines:#?}"))
}

#[test]
fn the_active_controller_dies_and_comes_back() {
    // Find a seed without a split vote.
    let (mut lab, old, new, killed_at) = (0..)
        .map(|seed| {
            let mut lab = Lab::new(seed, 3, 0);
            let old = lab.elect();
            lab.append(old, "a");
            lab.converge();
            lab.run(ms(1_200));
            let killed_at = lab.now;
            lab.crash(old);
            let new = lab.elect();
            (lab, old, new, killed_at)
        })
        .find(|(lab, old, new, _)| {
            let epoch_of = |id: &i32| *lab.leaders.iter().find(|(_, l)| *l == id).unwrap().0;
            epoch_of(new) == epoch_of(old) + 1
        })
        .unwrap();
    lab.run(ms(1_100));
    let other = (1..=3).find(|id| *id != old && *id != new).unwrap();
    let epoch = lab.replica(new).epoch();
    let old_epoch = epoch - 1;
    let lines = requests_since(&lab, killed_at);
    let position = |line: String| index_of(&lines, &line);
    // Until the fetch timeout, they only send fetches to each other and to themselves to look for the leader.
    let first_vote = lines.iter().position(|line| line.contains("Vote")).unwrap();
    assert!(lines[..first_vote].iter().all(|line| line.contains("Fetch") || line.contains(&format!("{old}>"))));
    assert!(position(format!("{other}>{new} Fetch e{old_epoch}@2")) < first_vote);
    assert!(position(format!("{other}>{other} Fetch e{old_epoch}@2")) < first_vote);
    // Pre-votes use the old epoch, and the votes that follow use the new one.
    let pre_vote = position(format!("{new}>{other} PreVote e{old_epoch}"));
    let vote = position(format!("{new}>{other} Vote e{epoch}"));
    assert!(pre_vote < vote);
    // The leader immediately announces itself to all voters, including the dead one. The other voter fetches the
    // LeaderChange record at offset 2, then fetches again from offset 3.
    assert!(vote < position(format!("{new}>{other} BeginQuorumEpoch e{epoch}")));
    position(format!("{new}>{old} BeginQuorumEpoch e{epoch}"));
    assert!(position(format!("{other}>{new} Fetch e{epoch}@2")) < position(format!("{other}>{new} Fetch e{epoch}@3")));
    assert!(!lines.iter().any(|line| line.contains(&format!("Vote e{}", epoch + 1))));

    // The old leader restarts as Resigned, announces that in its old epoch, and learns of the new one.
    let restarted_at = lab.now;
    lab.start(old);
    assert_eq!((lab.replica(old).role(), lab.replica(old).epoch()), (Role::Resigned, old_epoch));
    lab.run(ms(1_000));
    let lines = requests_since(&lab, restarted_at);
    let end_epoch_index = index_of(&lines, &format!("{old}>{new} EndQuorumEpoch e{old_epoch}"));
    index_of(&lines, &format!("{old}>{other} EndQuorumEpoch e{old_epoch}"));
    assert!(end_epoch_index < index_of(&lines, &format!("{old}>{new} Fetch e{epoch}@2")));
    assert_eq!((lab.replica(old).role(), lab.leader()), (Role::Follower, Some(new)));
}

#[test]
fn an_idle_leader_announces_itself_every_second_while_followers_long_poll() {
    let mut lab = Lab::new(30, 3, 1);
    let leader = lab.elect();
    lab.converge();
    lab.run(ms(3_000));
    let start = lab.now;
    lab.run(ms(10_000));
    let sent = |matches_request: fn(&RequestKind) -> bool| {
        lab.sent_requests.iter().filter(|(at, _, _, request)| *at >= start && matches_request(request)).count()
    };
    let announced = sent(|r| matches!(r, RequestKind::BeginQuorumEpoch(_)));
    assert!((18..=22).contains(&announced), "{announced} announcements to two voters in 10 s");
    let fetches = sent(|r| matches!(r, RequestKind::Fetch(_)));
    assert!((57..=60).contains(&fetches), "{fetches} fetches from three followers, parked for 500 ms each");
    assert_eq!(sent(|r| matches!(r, RequestKind::Vote(_))), 0);
    assert_eq!(lab.leader(), Some(leader));
}
