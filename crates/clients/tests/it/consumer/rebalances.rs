//! Tests for eager and cooperative rebalances.

use crate::consumer::lab::{COOPERATIVE, Lab, RANGE, tps};
use terrarium_protocol::wire::consumer_protocol::{Assignment, Subscription};
use terrarium_protocol::wire::messages::JoinGroupRequest;
use terrarium_protocol::wire::{ApiKey, ErrorCode};

fn subscription(join: &JoinGroupRequest) -> Subscription {
    Subscription::decode(&join.protocols[0].metadata).expect("a subscription")
}

fn reason(join: &JoinGroupRequest) -> &str {
    join.reason.as_deref().unwrap_or_default()
}

#[test]
fn rejoins_with_the_member_id_from_the_first_join() {
    let mut lab = Lab::new(&[], 3);
    lab.run(50);
    let (pending, join) = lab.take_join();
    assert_eq!((&*join.member_id, reason(&join), pending.request.version), ("", "", 9));
    assert_eq!((join.session_timeout_ms, join.rebalance_timeout_ms), (45_000, 300_000));
    let names: Vec<&str> = join.protocols.iter().map(|protocol| &*protocol.name).collect();
    assert_eq!(names, ["range", "cooperative-sticky"]);
    lab.require_member_id(&pending, "m");
    let (pending, join) = lab.take_join();
    assert_eq!((&*join.member_id, reason(&join)), ("m", "need to re-join with the given member-id: m"));
    lab.complete_join(&pending, 1, "m", "l", &[]);
    assert!(lab.assign(&[2]).assignments.is_empty(), "only the leader assigns");
    assert_eq!((lab.listener_calls(), lab.client.assigned()), (vec!["+[2]".to_owned()], tps(&[2])));
    assert_eq!(lab.client.membership(), Some(("m", 1)));
}

#[test]
fn the_leader_assigns_partitions_to_all_members() {
    let mut lab = Lab::new(&[RANGE], 4);
    lab.run(50);
    let (pending, _) = lab.take_join();
    lab.complete_join(&pending, 1, "a", "a", &["b"]);
    let sync = lab.assign(&[0, 1]);
    let assignment_at = |index: usize| {
        let assignment = Assignment::decode(&sync.assignments[index].assignment).expect("an assignment");
        (sync.assignments[index].member_id.to_string(), assignment.partitions)
    };
    assert_eq!((assignment_at(0), assignment_at(1)), (("a".into(), tps(&[0, 1])), ("b".into(), tps(&[2, 3]))));
}

/// As in the `group-classic-eager` recording, the member commits, revokes everything, and rejoins.
#[test]
fn an_eager_member_commits_and_revokes_everything() {
    let mut lab = Lab::new(&[RANGE], 2);
    lab.produce(0, 10);
    lab.join(&[0, 1]);
    assert_eq!(lab.client.positions(), [(tps(&[0])[0].clone(), 10), (tps(&[1])[0].clone(), 0)]);
    lab.run(3_000);
    lab.respond_to_heartbeat(ErrorCode::REBALANCE_IN_PROGRESS);
    assert_eq!(lab.listener_calls(), ["+[0, 1]"], "the commit comes first");
    assert_eq!(lab.take_commit(), [(0, 10), (1, 0)].into());
    assert_eq!(lab.listener_calls(), ["+[0, 1]", "-[0, 1]"]);
    let (pending, join) = lab.take_join();
    let metadata = subscription(&join);
    assert_eq!(
        (reason(&join), metadata.owned_partitions, metadata.generation_id),
        ("group is already rebalancing", vec![], Some(1))
    );
    lab.complete_join(&pending, 2, "m", "l", &[]);
    lab.assign(&[1]);
    lab.respond_to_offset_fetch();
    assert_eq!(lab.listener_calls(), ["+[0, 1]", "-[0, 1]", "+[1]"]);
}

/// As in the `group-cooperative` recording, retained partitions are never revoked, and moved ones need a second
/// rebalance.
#[test]
fn a_cooperative_member_revokes_only_the_partitions_that_move() {
    let mut lab = Lab::new(&[COOPERATIVE], 3);
    lab.produce(2, 5);
    lab.join(&[0, 2]);
    lab.run(3_000);
    lab.respond_to_heartbeat(ErrorCode::REBALANCE_IN_PROGRESS);
    lab.take_commit();
    let (pending, join) = lab.take_join();
    assert_eq!(
        (subscription(&join).owned_partitions, lab.listener_calls()),
        (tps(&[0, 2]), vec!["+[0, 2]".to_owned()])
    );
    // The consumer keeps reading during the rebalance.
    let before = lab.client.delivered();
    lab.produce(0, 4);
    assert_eq!(lab.client.delivered(), before + 4);
    lab.complete_join(&pending, 2, "m", "l", &[]);
    lab.assign(&[0]);
    assert_eq!(lab.listener_calls(), ["+[0, 2]", "-[2]", "+[]"]);
    assert_eq!(lab.take_commit(), [(0, 4)].into());
    let (pending, join) = lab.take_join();
    assert_eq!(reason(&join), "need to revoke partitions and re-join");
    assert_eq!((subscription(&join).owned_partitions, subscription(&join).generation_id), (tps(&[0]), Some(2)));
    lab.complete_join(&pending, 3, "m", "l", &[]);
    lab.assign(&[0]);
    assert_eq!(lab.listener_calls(), ["+[0, 2]", "-[2]", "+[]", "+[]"]);
    assert!(lab.held_requests.is_empty(), "retained partitions need no OffsetFetch");
}

#[test]
fn rejoins_when_sync_group_fails() {
    let mut lab = Lab::new(&[RANGE], 2);
    lab.run(50);
    let (pending, _) = lab.take_join();
    lab.complete_join(&pending, 1, "m", "l", &[]);
    let sync = lab.take(ApiKey::SyncGroup);
    lab.respond_with_error(&sync, ErrorCode::REBALANCE_IN_PROGRESS);
    let (pending, join) = lab.take_join();
    assert_eq!((&*join.member_id, reason(&join)), ("m", "rebalance failed due to RebalanceInProgressException"));
    lab.complete_join(&pending, 2, "m", "l", &[]);
    let sync = lab.take(ApiKey::SyncGroup);
    lab.respond_with_error(&sync, ErrorCode::UNKNOWN_MEMBER_ID);
    let (_, join) = lab.take_join();
    assert_eq!((&*join.member_id, reason(&join)), ("", "rebalance failed due to UnknownMemberIdException"));
}

#[test]
fn the_leader_rebalances_when_partitions_are_added() {
    let mut lab = Lab::new(&[RANGE, ("metadata.max.age.ms", "5000"), ("enable.auto.commit", "false")], 2);
    lab.run(50);
    let (pending, _) = lab.take_join();
    lab.complete_join(&pending, 1, "m", "m", &[]);
    lab.assign(&[0, 1]);
    lab.respond_to_offset_fetch();
    lab.add_partition();
    lab.run(2_900);
    assert!(lab.held_requests.is_empty());
    lab.run(200);
    lab.respond_to_heartbeat(ErrorCode::NONE);
    lab.run(2_700);
    let (pending, join) = lab.take_join();
    assert_eq!(reason(&join), "cached metadata has changed");
    lab.complete_join(&pending, 2, "m", "m", &[]);
    let sync = lab.assign(&[0, 1, 2]);
    let assignment = Assignment::decode(&sync.assignments[0].assignment).expect("an assignment");
    assert_eq!(assignment.partitions, tps(&[0, 1, 2]));
}

#[test]
fn a_fatal_join_error_stops_the_consumer() {
    let mut lab = Lab::new(&[("session.timeout.ms", "4000")], 1);
    lab.run(50);
    let (pending, _) = lab.take_join();
    lab.respond_with_error(&pending, ErrorCode::INVALID_SESSION_TIMEOUT);
    lab.run(100);
    let message = "The session timeout is not within the range allowed by the broker (as configured by \
                group.min.session.timeout.ms and group.max.session.timeout.ms).";
    assert_eq!((lab.errors(), lab.exited), (vec![message.to_owned()], true));
    let mut lab = Lab::new(&[RANGE], 1);
    lab.run(50);
    let (pending, _) = lab.take_join();
    lab.respond_with_error(&pending, ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
    lab.run(100);
    let message = "The group member's supported protocols are incompatible with those of existing members or first \
                group member tried to join with empty protocol type or empty protocol list.";
    assert_eq!((lab.errors(), lab.exited), (vec![message.to_owned()], true));
}
