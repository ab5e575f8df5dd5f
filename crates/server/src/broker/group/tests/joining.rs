//! Tests JoinGroup and the rebalances that it triggers.

use super::*;

#[test]
fn a_new_member_must_rejoin_with_its_assigned_id() {
    let mut lab = Lab::new();
    let mut client = Client::new("c1");
    let request = lab.join(&client);
    assert_eq!(lab.join_error(request), ErrorCode::MEMBER_ID_REQUIRED);
    client.member_id = lab.join_response(request).member_id.clone();
    assert!(client.member_id.starts_with("c1-") && client.member_id.len() == 3 + 36);
    assert_eq!(lab.state("g"), ClassicState::Empty);
    assert_eq!(lab.group("g").pending_members().collect::<Vec<_>>(), [&client.member_id]);
    let request = lab.join(&client);
    assert!(lab.is_waiting(request) && lab.state("g") == ClassicState::PreparingRebalance);
}

/// Before version 4, a single JoinGroup is enough to join (KIP-394).
#[test]
fn an_old_client_joins_with_a_single_request() {
    let mut lab = Lab::new();
    let request = lab.join(&Client { version: 3, ..Client::new("c1") });
    assert!(lab.is_waiting(request));
    lab.wait(3_000);
    assert_eq!(lab.join_response(request).generation_id, 1);
}

/// A member ID expires if it isn't used within the session timeout.
#[test]
fn a_pending_member_that_does_not_rejoin_expires() {
    let mut lab = Lab::new();
    let mut client = Client::new("c1");
    let request = lab.join(&client);
    client.member_id = lab.join_response(request).member_id.clone();
    lab.wait(10_000);
    let request = lab.join(&client);
    assert_eq!(lab.join_error(request), ErrorCode::UNKNOWN_MEMBER_ID);
}

/// KIP-134: the group waits 3 s after the first member, and another 3 s if a second one joins in that time.
#[test]
fn a_new_member_extends_the_initial_delay() {
    let mut lab = Lab::new();
    let first = lab.join_with_id(&mut Client::new("c1"));
    lab.wait(1_000);
    let second = lab.join_with_id(&mut Client::new("c2"));
    lab.wait(4_999);
    assert!(lab.is_waiting(first) && lab.is_waiting(second));
    lab.wait(1);
    assert_eq!((lab.join_response(first).generation_id, lab.join_response(second).generation_id), (1, 1));
}

#[test]
fn the_initial_delay_is_capped_by_the_rebalance_timeout() {
    let mut lab = Lab::new();
    let mut client = Client { rebalance_timeout_ms: 7_000, ..Client::new("c1") };
    let first = lab.join_with_id(&mut client);
    for name in ["c2", "c3", "c4"] {
        lab.wait(2_000);
        lab.join_with_id(&mut Client { name, member_id: StrBytes::new(), ..client.clone() });
    }
    lab.wait(999);
    assert!(lab.is_waiting(first));
    lab.wait(1);
    assert_eq!(lab.join_response(first).members.len(), 4);
}

#[test]
fn only_the_leader_receives_the_member_list() {
    let mut lab = Lab::new();
    let [mut first, mut second] = [Client::new("c1"), Client::new("c2")];
    let (a, b) = (lab.join_with_id(&mut first), lab.join_with_id(&mut second));
    lab.wait(6_000);
    let (leader, follower) = (lab.join_response(a), lab.join_response(b));
    assert_eq!((&leader.leader, &follower.leader), (&first.member_id, &first.member_id));
    assert_eq!((leader.members.len(), follower.members.len()), (2, 0));
    assert_eq!(leader.members[0].metadata, subscription(&["t"]));
    assert_eq!(leader.protocol_name, Some(text("range")));
    assert_eq!(leader.protocol_type, Some(text("consumer")));
}

/// An eager rebalance: the existing members learn about the third from their heartbeats. When the last one rejoins,
/// they all get their responses together.
#[test]
fn members_learn_of_a_rebalance_from_their_heartbeats() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2")];
    lab.form_stable_group(&mut clients);
    assert_eq!(lab.heartbeat(&clients[0]), ErrorCode::NONE);
    let joining = lab.join_with_id(&mut Client::new("c3"));
    assert_eq!(lab.heartbeat(&clients[0]), ErrorCode::REBALANCE_IN_PROGRESS);
    assert_eq!(lab.heartbeat(&clients[1]), ErrorCode::REBALANCE_IN_PROGRESS);
    let rejoins = clients.each_ref().map(|client| lab.join(client));
    assert!(rejoins.iter().chain([&joining]).all(|request| lab.join_response(*request).generation_id == 2));
    assert_eq!(lab.join_response(rejoins[0]).members.len(), 3);
}

#[test]
fn a_member_is_removed_when_its_session_expires() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2")];
    lab.form_stable_group(&mut clients);
    for _ in 0..3 {
        lab.wait(3_000);
        assert_eq!(lab.heartbeat(&clients[0]), ErrorCode::NONE);
    }
    lab.wait(999);
    assert_eq!(lab.state("g"), ClassicState::Stable);
    lab.wait(1);
    let removed =
        GroupEvent::Removed { group: text("g"), member_id: clients[1].member_id.clone(), why: Removal::SessionExpired };
    assert!(lab.events.contains(&removed));
    assert_eq!(lab.heartbeat(&clients[0]), ErrorCode::REBALANCE_IN_PROGRESS);
    assert_eq!(lab.heartbeat(&clients[1]), ErrorCode::UNKNOWN_MEMBER_ID);
    let request = lab.join(&clients[0]);
    assert_eq!((lab.join_response(request).generation_id, lab.join_response(request).members.len()), (2, 1));
}

#[test]
fn a_member_that_leaves_is_removed_immediately() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2")];
    lab.form_stable_group(&mut clients);
    assert_eq!(lab.leave(&clients[0]), ErrorCode::NONE);
    assert_eq!(lab.group("g").leader(), Some(&clients[1].member_id));
    assert_eq!(lab.heartbeat(&clients[1]), ErrorCode::REBALANCE_IN_PROGRESS);
    assert_eq!(lab.leave(&clients[0]), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(lab.leave(&clients[1]), ErrorCode::NONE);
    assert_eq!((lab.state("g"), lab.group("g").generation()), (ClassicState::Empty, 2));
    assert_eq!(lab.group("g").protocol_type(), Some(&text("consumer")));
}

/// A rebalance waits for the longest rebalance timeout among the members, and no longer.
#[test]
fn a_member_that_does_not_rejoin_in_time_is_removed() {
    let mut lab = Lab::new();
    let long_timeout = Client { session_timeout_ms: 60_000, rebalance_timeout_ms: 20_000, ..Client::new("c1") };
    let short_timeout = Client { session_timeout_ms: 60_000, rebalance_timeout_ms: 5_000, ..Client::new("c2") };
    let mut clients = [long_timeout, short_timeout];
    lab.form_stable_group(&mut clients);
    let request = lab.join(&clients[0]);
    lab.wait(19_999);
    assert!(lab.is_waiting(request));
    lab.wait(1);
    assert_eq!(lab.join_response(request).members.len(), 1);
    assert_eq!(lab.heartbeat(&clients[1]), ErrorCode::UNKNOWN_MEMBER_ID);
}

#[test]
fn an_unchanged_follower_rejoins_without_a_rebalance() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2")];
    lab.form_stable_group(&mut clients);
    let request = lab.join(&clients[1]);
    assert_eq!(lab.join_response(request).generation_id, 1);
    assert_eq!(lab.state("g"), ClassicState::Stable);
    // The leader does trigger one, because topics can change even if no member does.
    let request = lab.join(&clients[0]);
    assert!(lab.is_waiting(request) && lab.state("g") == ClassicState::PreparingRebalance);
}

#[test]
fn a_subscription_change_triggers_a_rebalance() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2")];
    lab.form_stable_group(&mut clients);
    clients[1].metadata = subscription(&["t", "u"]);
    let request = lab.join(&clients[1]);
    assert!(lab.is_waiting(request) && lab.state("g") == ClassicState::PreparingRebalance);
}

/// A JoinGroup retried between join and sync gets the same response, including the member list for the leader.
#[test]
fn a_lost_join_response_is_sent_again() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2")];
    let joins = [lab.join_with_id(&mut clients[0]), lab.join_with_id(&mut clients[1])];
    lab.wait(6_000);
    for (client, join) in clients.iter_mut().zip(joins) {
        lab.apply_join_response(client, join);
        let retry = lab.join(client);
        assert_eq!(lab.join_response(retry), lab.join_response(join));
    }
}

#[test]
fn invalid_joins_are_rejected() {
    let mut lab = Lab::new();
    lab.form_stable_group(&mut [Client::new("c1")]);
    let mut join_error = |client: Client| {
        let request = lab.join(&client);
        lab.join_error(request)
    };
    let client = Client::new("c2");
    assert_eq!(join_error(client.clone().with_group("")), ErrorCode::INVALID_GROUP_ID);
    let session = |session_timeout_ms| Client { session_timeout_ms, ..client.clone() };
    assert_eq!(join_error(session(5_999)), ErrorCode::INVALID_SESSION_TIMEOUT);
    assert_eq!(join_error(session(1_800_001)), ErrorCode::INVALID_SESSION_TIMEOUT);
    assert_eq!(join_error(client.clone().with_protocols(&["sticky"])), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
    assert_eq!(join_error(client.clone().with_protocols(&[])), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
    let other_type = Client { protocol_type: text("connect"), ..client.clone() };
    assert_eq!(join_error(other_type), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
    let no_type = Client { protocol_type: text(""), ..client.clone().with_group("new") };
    assert_eq!(join_error(no_type), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
    let unknown = Client { member_id: text("nobody"), ..client.clone() };
    assert_eq!(join_error(unknown.clone()), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(join_error(unknown.with_group("no such group")), ErrorCode::UNKNOWN_MEMBER_ID);
}

#[test]
fn a_full_group_rejects_new_members() {
    let mut lab = Lab::with_config(|config| config.max_size = 2);
    let mut clients = [Client::new("c1"), Client::new("c2")];
    lab.form_stable_group(&mut clients);
    let request = lab.join(&Client::new("c3"));
    assert_eq!(lab.join_error(request), ErrorCode::GROUP_MAX_SIZE_REACHED);
    // Existing members can still rejoin, in any order.
    let rejoins = clients.each_ref().map(|client| lab.join(client));
    assert_eq!(lab.join_response(rejoins[1]).generation_id, 2);
}

#[test]
fn members_vote_for_a_protocol_that_all_support() {
    let elected = |offers: &[&[&'static str]]| {
        let mut lab = Lab::new();
        let names = ["c1", "c2", "c3"];
        let joins: Vec<u64> = names
            .iter()
            .zip(offers)
            .map(|(name, offer)| lab.join_with_id(&mut Client::new(name).with_protocols(offer)))
            .collect();
        lab.wait(30_000);
        lab.join_response(joins[0]).protocol_name.clone().unwrap().to_string()
    };
    assert_eq!(elected(&[&["range", "sticky"], &["sticky", "range"], &["sticky", "range"]]), "sticky");
    // A protocol can only win if every member supports it.
    assert_eq!(elected(&[&["sticky", "range"], &["sticky", "range"], &["range"]]), "range");
    // Ties follow Java `HashMap` order: `range` is in bucket 7 and `roundrobin` is in bucket 12.
    assert_eq!(elected(&[&["range", "roundrobin"], &["roundrobin", "range"]]), "range");
    assert_eq!(elected(&[&["roundrobin", "range"], &["range", "roundrobin"]]), "range");
}

/// A new member can't send heartbeats, so a timeout is the only way to notice that its request was abandoned.
#[test]
fn a_new_member_waits_at_most_five_minutes() {
    let mut lab = Lab::new();
    let long_timeout = Client { session_timeout_ms: 1_800_000, rebalance_timeout_ms: 1_000_000, ..Client::new("c1") };
    lab.form_stable_group(&mut [long_timeout]);
    let request = lab.join_with_id(&mut Client { session_timeout_ms: 1_800_000, ..Client::new("c2") });
    lab.wait(299_999);
    assert!(lab.is_waiting(request));
    lab.wait(1);
    assert_eq!(lab.join_error(request), ErrorCode::UNKNOWN_MEMBER_ID);
}

/// Through version 6, the protocol name is never null.
#[test]
fn join_handling_depends_on_the_request_version() {
    let mut lab = Lab::new();
    let rejected_protocol_name = |lab: &mut Lab, version| {
        let request = lab.join(&Client { version, session_timeout_ms: 1, ..Client::new("c1") });
        lab.join_response(request).protocol_name.clone()
    };
    assert_eq!(rejected_protocol_name(&mut lab, 6), Some(text("")));
    assert_eq!(rejected_protocol_name(&mut lab, 7), None);
    // Version 0 uses the session timeout as the rebalance timeout.
    lab.join(&Client { version: 0, rebalance_timeout_ms: -1, ..Client::new("c1") });
    assert_eq!(lab.group("g").members().next().unwrap().rebalance_timeout_ms(), 10_000);
}

/// Pending IDs are only issued to dynamic members, because a static member joins in one request. Kafka throws
/// `IllegalStateException` here.
#[test]
fn a_static_member_cannot_join_with_a_pending_id() {
    let mut lab = Lab::new();
    let mut client = Client::new("c1");
    let request = lab.join(&client);
    client.member_id = lab.join_response(request).member_id.clone();
    let request = lab.join(&client.with_instance("i1"));
    assert_eq!(lab.join_error(request), ErrorCode::UNKNOWN_SERVER_ERROR);
}
