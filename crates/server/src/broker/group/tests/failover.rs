//! Tests loading a coordinator after a failover, and unloading it when another broker takes over.

use super::*;

/// A failover causes no rebalance. The generation, member IDs, and assignments stay the same, and sessions restart.
#[test]
fn a_group_survives_coordinator_failover() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2").with_instance("i2")];
    lab.form_stable_group(&mut clients);
    lab.commit_offset(&clients[0], "t", 5);
    lab.wait(9_999);
    let later = lab.now + SimDuration::from_millis(600_000);
    let mut next = Lab::loaded(GroupConfig::default(), &lab.log, later);
    assert_eq!((next.state("g"), next.group("g").generation()), (ClassicState::Stable, 1));
    assert_eq!(next.group("g").leader(), Some(&clients[0].member_id));
    assert_eq!(next.fetch_offset("g", "t"), 5);
    next.wait(9_999);
    for client in &clients {
        assert_eq!(next.heartbeat(client), ErrorCode::NONE);
        assert_eq!(next.commit_offset(client, "t", 6), ErrorCode::NONE);
    }
    let sync = next.sync(&clients[1], &[]);
    assert_eq!(next.sync_response(sync).assignment[..], [1]);
    next.wait(10_000);
    assert_eq!(next.group("g").members().len(), 0);
}

/// A rebalance in progress isn't in the log, so the members find the old generation and start another rebalance.
#[test]
fn failover_during_a_rebalance_restores_the_previous_generation() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2")];
    lab.form_stable_group(&mut clients);
    lab.join_with_id(&mut Client::new("c3"));
    lab.join(&clients[0]);
    let mut next = Lab::loaded(GroupConfig::default(), &lab.log, lab.now);
    assert_eq!((next.state("g"), next.group("g").members().len()), (ClassicState::Stable, 2));
    // The leader's JoinGroup triggers a rebalance, but the follower's doesn't.
    let follower = next.join(&clients[1]);
    assert_eq!(next.join_response(follower).generation_id, 1);
    let leader = next.join(&clients[0]);
    assert!(next.is_waiting(leader));
}

#[test]
fn records_past_the_high_watermark_are_served_once_committed() {
    let mut lab = Lab::new();
    lab.commit_offset(&Client::new("tool"), "t", 1);
    lab.commit_offset(&Client::new("tool"), "t", 2);
    let log = lab.log.clone();
    let mut next = Lab::new();
    next.auto_commit = false;
    next.shard = GroupShard::new(GroupConfig::default());
    next.shard.replay(&log[0]);
    next.shard.replayed_to_high_watermark();
    next.shard.replay(&log[1]);
    let loaded = next.turn(|shard, turn| shard.loaded(turn));
    assert_eq!(next.fetch_offset("g", "t"), 1);
    next.turn(|shard, turn| shard.committed(turn, loaded));
    assert_eq!(next.fetch_offset("g", "t"), 2);
}

#[test]
fn a_group_with_changes_past_the_high_watermark_is_still_listed() {
    let mut lab = Lab::new();
    lab.form_stable_group(&mut [Client::new("c1")]);
    let record = lab.log.last().expect("the group was written");
    let mut next = Lab::new();
    next.shard = GroupShard::new(GroupConfig::default());
    next.shard.replay(record);
    next.shard.replayed_to_high_watermark();
    next.shard.replay(record);
    let loaded = next.turn(|shard, turn| shard.loaded(turn));
    assert_eq!(next.shard.list_groups(&ListGroupsRequest::default()).len(), 1);
    next.turn(|shard, turn| shard.committed(turn, loaded));
    assert_eq!(next.shard.list_groups(&ListGroupsRequest::default()).len(), 1);
}

#[test]
fn a_loaded_group_over_the_size_limit_is_rebalanced() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2"), Client::new("c3")];
    lab.form_stable_group(&mut clients);
    let smaller = GroupConfig { max_size: 2, ..GroupConfig::default() };
    let mut next = Lab::loaded(smaller, &lab.log, lab.now);
    assert_eq!(next.state("g"), ClassicState::PreparingRebalance);
    let joins = clients.each_ref().map(|client| next.join(client));
    // The last member to rejoin is removed.
    assert_eq!(next.join_error(joins[2]), ErrorCode::GROUP_MAX_SIZE_REACHED);
}

#[test]
fn unloading_fails_all_waiting_requests() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1").with_group("a"), Client::new("c2").with_group("a")];
    let joins = clients.each_mut().map(|client| lab.join_with_id(client));
    lab.wait(6_000);
    for (client, join) in clients.iter_mut().zip(joins) {
        lab.apply_join_response(client, join);
    }
    lab.auto_commit = false;
    let follower = lab.sync(&clients[1], &[]);
    let mut joining = Client::new("c3").with_group("b");
    let joining = lab.join_with_id(&mut joining);
    let leader = lab.sync(&clients[0], &[]);
    assert!([follower, leader, joining].iter().all(|request| lab.is_waiting(*request)));
    let shard = std::mem::replace(&mut lab.shard, GroupShard::new(GroupConfig::default()));
    lab.turn(|_, turn| shard.unload(turn));
    assert_eq!(lab.join_error(joining), ErrorCode::NOT_COORDINATOR);
    assert_eq!((lab.sync_error(follower), lab.sync_error(leader)), {
        let error = ErrorCode::NOT_COORDINATOR;
        (error, error)
    });
}

/// Compares the log with a real broker's after this sequence: two members join (one static), the static member
/// restarts, the other leaves, the static member dies, and the group is deleted with its offsets. Each entry is a
/// record's generation and member count, or `None` for a tombstone.
#[test]
fn group_lifecycle_records_match_kafka() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c2"), Client::new("c1").with_instance("i1")];
    lab.form_stable_group(&mut clients);
    lab.commit_offset(&clients[1], "t", 27);
    let mut restarted = Client { member_id: StrBytes::new(), ..clients[1].clone() };
    let request = lab.join(&restarted);
    lab.apply_join_response(&mut restarted, request);
    lab.leave(&clients[0]);
    let request = lab.join(&restarted);
    lab.apply_join_response(&mut restarted, request);
    lab.sync(&restarted, &[]);
    lab.wait(10_000);
    let context = lab.context(&restarted, 2);
    lab.turn(|shard, turn| shard.delete_groups(turn, &context, &[GroupId(text("g"))]));
    let summarize = |record: &GroupRecord| match record {
        GroupRecord::OffsetCommit(_, value) => ("offset", value.as_ref().map(|value| (value.offset as i32, 0))),
        GroupRecord::GroupMetadata(_, value) => {
            ("group", value.as_ref().map(|value| (value.generation, value.members.len())))
        }
        other => panic!("unexpected record {other:?}"),
    };
    let expected = [
        ("group", Some((0, 0))),
        ("group", Some((1, 2))),
        ("offset", Some((27, 0))),
        ("group", Some((1, 2))),
        ("group", Some((2, 1))),
        ("group", Some((3, 0))),
        ("offset", None),
        ("group", None),
    ];
    assert_eq!(lab.log.iter().map(summarize).collect::<Vec<_>>(), expected);
}

/// A thousand members join and get their assignments, and then one more joins. Each step takes only a few lookups per
/// member.
#[test]
fn a_group_scales_to_a_thousand_members() {
    let mut lab = Lab::new();
    let mut clients: Vec<Client> = (0..1_000).map(|_| Client::new("c")).collect();
    let joins: Vec<u64> = clients.iter_mut().map(|client| lab.join_with_id(client)).collect();
    lab.wait(6_000);
    for (client, join) in clients.iter_mut().zip(&joins) {
        lab.apply_join_response(client, *join);
    }
    let leader = lab.group("g").leader().unwrap().clone();
    assert_eq!(lab.join_response(joins[0]).members.len(), 1_000);
    let syncs: Vec<u64> = clients.iter().rev().map(|client| lab.sync(client, &[])).collect();
    assert!(syncs.iter().all(|sync| lab.sync_error(*sync) == ErrorCode::NONE));
    let joining = lab.join_with_id(&mut Client::new("c"));
    let rejoins: Vec<u64> = clients.iter().map(|client| lab.join(client)).collect();
    assert!(rejoins.iter().all(|join| lab.join_response(*join).generation_id == 2));
    assert_eq!((&lab.join_response(joining).leader, lab.group("g").members().len()), (&leader, 1_001));
    // The next coordinator loads all of them.
    let next = Lab::loaded(GroupConfig::default(), &lab.log, lab.now);
    assert_eq!(next.group("g").members().len(), 1_000);
}
