//! Tests static membership (KIP-345).

use super::*;

/// Forms a stable group with two static members: c1 (the leader) and c2.
fn stable_pair(lab: &mut Lab) -> [Client; 2] {
    let mut clients = [Client::new("c1").with_instance("i1"), Client::new("c2").with_instance("i2")];
    lab.form_stable_group(&mut clients);
    clients
}

/// Returns the client after a restart, which loses its member ID.
fn restarted(client: &Client) -> Client {
    Client { member_id: StrBytes::new(), generation: -1, ..client.clone() }
}

#[test]
fn a_static_member_joins_with_a_single_request() {
    let mut lab = Lab::new();
    let request = lab.join(&Client::new("c1").with_instance("i1"));
    lab.wait(3_000);
    assert!(lab.join_response(request).member_id.starts_with("i1-"));
}

/// The member gets a new ID and its stored assignment in the same generation. The other members don't notice.
#[test]
fn a_restart_within_the_session_timeout_does_not_rebalance() {
    let mut lab = Lab::new();
    let clients = stable_pair(&mut lab);
    let mut returning = restarted(&clients[1]);
    let request = lab.join(&returning);
    lab.apply_join_response(&mut returning, request);
    assert_ne!(returning.member_id, clients[1].member_id);
    assert_eq!((returning.generation, lab.state("g")), (1, ClassicState::Stable));
    assert!(!lab.join_response(request).skip_assignment && lab.join_response(request).members.is_empty());
    let sync = lab.sync(&returning, &[]);
    assert_eq!(lab.sync_response(sync).assignment[..], [1]);
    assert_eq!(lab.heartbeat(&clients[0]), ErrorCode::NONE);
}

/// KIP-814: the leader gets the member list so it can monitor their topics, but is told to skip the assignment.
#[test]
fn a_returning_leader_is_told_to_skip_the_assignment() {
    let mut lab = Lab::new();
    let clients = stable_pair(&mut lab);
    let mut returning = restarted(&clients[0]);
    let request = lab.join(&returning);
    lab.apply_join_response(&mut returning, request);
    let response = lab.join_response(request);
    assert!(response.skip_assignment && response.leader == returning.member_id);
    assert_eq!(response.members.len(), 2);
    let sync = lab.sync(&returning, &[]);
    assert_eq!(lab.sync_response(sync).assignment[..], [0]);
    // An older client would compute a new assignment, so it's told that its old ID is the leader.
    let request = lab.join(&Client { version: 8, ..restarted(&returning) });
    assert_eq!(lab.join_response(request).leader, returning.member_id);
    assert_ne!(lab.join_response(request).member_id, returning.member_id);
}

/// If two clients share an instance ID, the later one wins. The earlier one finds out on its next request.
#[test]
fn the_previous_owner_of_an_instance_id_is_fenced() {
    let mut lab = Lab::new();
    let clients = stable_pair(&mut lab);
    let request = lab.join(&restarted(&clients[1]));
    assert_eq!(lab.join_error(request), ErrorCode::NONE);
    let fenced = &clients[1];
    assert_eq!(lab.heartbeat(fenced), ErrorCode::FENCED_INSTANCE_ID);
    let (join, sync) = (lab.join(fenced), lab.sync(fenced, &[]));
    assert_eq!(lab.join_error(join), ErrorCode::FENCED_INSTANCE_ID);
    assert_eq!(lab.sync_error(sync), ErrorCode::FENCED_INSTANCE_ID);
    assert_eq!(lab.leave(fenced), ErrorCode::FENCED_INSTANCE_ID);
}

#[test]
fn a_parked_request_is_also_fenced() {
    let mut lab = Lab::new();
    let clients = stable_pair(&mut lab);
    let waiting = lab.join(&clients[0]);
    assert!(lab.is_waiting(waiting));
    let request = lab.join(&restarted(&clients[0]));
    assert_eq!(lab.join_error(waiting), ErrorCode::FENCED_INSTANCE_ID);
    let other = lab.join(&clients[1]);
    assert_eq!((lab.join_response(request).generation_id, lab.join_response(other).generation_id), (2, 2));
}

#[test]
fn a_restart_that_changes_the_selected_protocol_triggers_a_rebalance() {
    let mut lab = Lab::new();
    let mut clients = [
        Client::new("c1").with_instance("i1").with_protocols(&["range", "sticky"]),
        Client::new("c2").with_instance("i2").with_protocols(&["range", "sticky"]),
    ];
    lab.form_stable_group(&mut clients);
    let request = lab.join(&restarted(&clients[1]).with_protocols(&["sticky"]));
    assert!(lab.is_waiting(request) && lab.state("g") == ClassicState::PreparingRebalance);
}

/// Otherwise the leader would assign partitions to a member ID that no longer exists.
#[test]
fn a_restart_while_the_leader_is_assigning_triggers_a_rebalance() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1").with_instance("i1"), Client::new("c2").with_instance("i2")];
    let joins = clients.each_mut().map(|client| lab.join_with_id(client));
    lab.wait(6_000);
    for (client, join) in clients.iter_mut().zip(joins) {
        lab.apply_join_response(client, join);
    }
    let sync = lab.sync(&clients[1], &[]);
    let request = lab.join(&restarted(&clients[1]));
    assert_eq!(lab.sync_error(sync), ErrorCode::FENCED_INSTANCE_ID);
    assert!(lab.is_waiting(request) && lab.state("g") == ClassicState::PreparingRebalance);
    assert_eq!(lab.heartbeat(&clients[0]), ErrorCode::REBALANCE_IN_PROGRESS);
}

/// A static member that doesn't rejoin in time stays in the group until its session expires.
#[test]
fn a_rebalance_does_not_remove_a_static_member() {
    let mut lab = Lab::new();
    let mut clients = [
        Client { session_timeout_ms: 45_000, ..Client::new("c1").with_instance("i1") },
        Client { session_timeout_ms: 45_000, ..Client::new("c2").with_instance("i2") },
    ];
    lab.form_stable_group(&mut clients);
    let request = lab.join(&clients[0]);
    lab.wait(30_000);
    assert_eq!((lab.join_response(request).generation_id, lab.join_response(request).members.len()), (2, 2));
}

/// If only static members remain and none rejoins, the join timer restarts.
#[test]
fn a_rebalance_keeps_waiting_if_no_static_member_rejoins() {
    let mut lab = Lab::new();
    let with_long_session = |name, instance| Client {
        session_timeout_ms: 100_000,
        rebalance_timeout_ms: 10_000,
        ..Client::new(name).with_instance(instance)
    };
    let mut clients = [
        with_long_session("c1", "i1"),
        with_long_session("c2", "i2"),
        Client { instance: None, ..with_long_session("c3", "") },
    ];
    lab.form_stable_group(&mut clients);
    assert_eq!(lab.leave(&clients[2]), ErrorCode::NONE);
    lab.wait(35_000);
    assert_eq!((lab.state("g"), lab.group("g").generation()), (ClassicState::PreparingRebalance, 1));
    let joins = [lab.join(&clients[0]), lab.join(&clients[1])];
    assert!(joins.iter().all(|join| lab.join_response(*join).generation_id == 2));
}

/// An admin client sends only the instance ID.
#[test]
fn a_member_can_be_removed_by_instance_id() {
    let mut lab = Lab::new();
    let clients = stable_pair(&mut lab);
    let by_instance = |instance| Client { member_id: StrBytes::new(), ..Client::new("admin").with_instance(instance) };
    assert_eq!(lab.leave(&by_instance("nobody")), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(lab.leave(&by_instance("i2")), ErrorCode::NONE);
    assert_eq!(lab.heartbeat(&clients[1]), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(lab.heartbeat(&clients[0]), ErrorCode::REBALANCE_IN_PROGRESS);
}
