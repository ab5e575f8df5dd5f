//! Tests SyncGroup.

use super::*;

/// Returns two members that have joined but not synced.
fn joined_pair(lab: &mut Lab) -> [Client; 2] {
    let mut clients = [Client::new("c1"), Client::new("c2")];
    let joins = clients.each_mut().map(|client| lab.join_with_id(client));
    lab.wait(6_000);
    for (client, join) in clients.iter_mut().zip(joins) {
        lab.apply_join_response(client, join);
    }
    clients
}

#[test]
fn sync_waits_until_the_leaders_assignment_is_committed() {
    let mut lab = Lab::new();
    let [leader, follower] = joined_pair(&mut lab);
    lab.auto_commit = false;
    let waiting = lab.sync(&follower, &[]);
    let leading = lab.sync(&leader, &[(&follower.member_id, &[7])]);
    assert!(lab.is_waiting(waiting) && lab.is_waiting(leading));
    assert_eq!(lab.state("g"), ClassicState::CompletingRebalance);
    lab.commit();
    assert_eq!(lab.sync_response(waiting).assignment[..], [7]);
    // A member that the leader leaves out gets an empty assignment.
    assert!(lab.sync_response(leading).assignment.is_empty());
    assert_eq!(lab.sync_response(leading).protocol_name, Some(text("range")));
    assert_eq!(lab.state("g"), ClassicState::Stable);
}

#[test]
fn a_late_sync_gets_its_assignment_immediately() {
    let mut lab = Lab::new();
    let [leader, follower] = joined_pair(&mut lab);
    lab.sync(&leader, &[(&follower.member_id, &[7])]);
    lab.auto_commit = false;
    let sync = lab.sync(&follower, &[]);
    assert_eq!(lab.sync_response(sync).assignment[..], [7]);
}

#[test]
fn invalid_syncs_are_rejected() {
    let mut lab = Lab::new();
    let [leader, follower] = joined_pair(&mut lab);
    let mut sync_error = |client: Client| {
        let request = lab.sync(&client, &[]);
        lab.sync_error(request)
    };
    assert_eq!(sync_error(leader.clone().with_group("")), ErrorCode::INVALID_GROUP_ID);
    assert_eq!(sync_error(leader.clone().with_group("no such group")), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(sync_error(Client { member_id: text("nobody"), ..leader.clone() }), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(sync_error(Client { generation: 2, ..leader.clone() }), ErrorCode::ILLEGAL_GENERATION);
    assert_eq!(sync_error(leader.clone().with_protocols(&["sticky"])), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
    let other_type = Client { protocol_type: text("connect"), ..leader.clone() };
    assert_eq!(sync_error(other_type), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
    lab.join_with_id(&mut Client::new("c3"));
    let request = lab.sync(&follower, &[]);
    assert_eq!(lab.sync_error(request), ErrorCode::REBALANCE_IN_PROGRESS);
}

/// KIP-559: SyncGroup v5 and later must include the protocol type and name.
#[test]
fn a_sync_must_include_its_protocol() {
    let mut lab = Lab::new();
    let [leader, _] = joined_pair(&mut lab);
    let request = SyncGroupRequest::default()
        .with_group_id(GroupId(text("g")))
        .with_generation_id(1)
        .with_member_id(leader.member_id.clone());
    for (version, error) in [(5, ErrorCode::INCONSISTENT_GROUP_PROTOCOL), (4, ErrorCode::NONE)] {
        let context = lab.context(&leader, version);
        lab.turn(|shard, turn| shard.sync_group(turn, &context, &request));
        assert_eq!(lab.sync_error(context.token.0), error);
    }
}

/// If a member joins while others are waiting for the assignment, they have to rejoin.
#[test]
fn a_new_member_interrupts_the_sync_phase() {
    let mut lab = Lab::new();
    let [_, follower] = joined_pair(&mut lab);
    let waiting = lab.sync(&follower, &[]);
    lab.join_with_id(&mut Client::new("c3"));
    assert_eq!(lab.sync_error(waiting), ErrorCode::REBALANCE_IN_PROGRESS);
}

/// A leader that never sends the assignment is removed after the rebalance timeout, as is any member that hasn't
/// synced.
#[test]
fn a_member_that_does_not_sync_in_time_is_removed() {
    let mut lab = Lab::new();
    let [leader, follower] = joined_pair(&mut lab);
    let waiting = lab.sync(&follower, &[]);
    for _ in 0..3 {
        lab.wait(9_000);
        assert_eq!(lab.heartbeat(&leader), ErrorCode::NONE);
    }
    lab.wait(2_999);
    assert!(lab.is_waiting(waiting));
    lab.wait(1);
    assert_eq!(lab.sync_error(waiting), ErrorCode::REBALANCE_IN_PROGRESS);
    assert_eq!(lab.heartbeat(&leader), ErrorCode::UNKNOWN_MEMBER_ID);
    let request = lab.join(&follower);
    assert_eq!(
        (lab.join_response(request).generation_id, &lab.join_response(request).leader),
        (2, &follower.member_id)
    );
}

/// This also applies in a stable group, where the leader has sent the assignment but a follower never requests it.
#[test]
fn a_follower_that_never_syncs_is_removed() {
    let mut lab = Lab::new();
    let [leader, follower] = joined_pair(&mut lab);
    lab.sync(&leader, &[]);
    for _ in 0..4 {
        lab.wait(7_500);
        lab.heartbeat(&leader);
        lab.heartbeat(&follower);
    }
    assert_eq!(lab.heartbeat(&follower), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(lab.heartbeat(&leader), ErrorCode::REBALANCE_IN_PROGRESS);
}

/// A session can't expire while the member's request is parked, and it restarts with the response.
#[test]
fn a_member_waiting_for_its_assignment_needs_no_heartbeats() {
    let mut lab = Lab::new();
    let [leader, follower] = joined_pair(&mut lab);
    let waiting = lab.sync(&follower, &[]);
    lab.wait(9_000);
    assert_eq!(lab.heartbeat(&leader), ErrorCode::NONE);
    lab.wait(9_000);
    lab.sync(&leader, &[]);
    assert_eq!(lab.sync_error(waiting), ErrorCode::NONE);
    lab.wait(9_999);
    assert_eq!(lab.group("g").members().len(), 2);
}
