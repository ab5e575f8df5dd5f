//! Tests what happens to requests that wait for a write when the log is slow or rejects it.

use super::*;
use crate::wire::messages::offset_commit_request::*;

fn send_commit(lab: &mut Lab, offset: i64) -> u64 {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
    let topic = OffsetCommitRequestTopic::default().with_name(TopicName(text("t"))).with_partitions(vec![partition]);
    let request = OffsetCommitRequest::default()
        .with_group_id(GroupId(text("g")))
        .with_generation_id_or_member_epoch(-1)
        .with_topics(vec![topic]);
    let context = lab.context(&Client::new("tool"), 9);
    lab.turn(|shard, turn| shard.commit_offsets(turn, &context, &request));
    context.token.0
}

fn commit_error(lab: &Lab, request: u64) -> ErrorCode {
    let GroupResponse::OffsetCommit(response) = lab.response(request) else { panic!("expected a commit response") };
    ErrorCode(response.topics[0].partitions[0].error_code)
}

/// The failed write would have created the group, so the group doesn't exist either.
#[test]
fn a_commit_rejected_by_the_log_is_rolled_back() {
    let mut lab = Lab::new();
    lab.auto_commit = false;
    let request = send_commit(&mut lab, 5);
    assert!(lab.is_waiting(request) && lab.shard.group(&text("g")).is_some());
    lab.reject_writes(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    assert_eq!(commit_error(&lab, request), ErrorCode::NOT_COORDINATOR);
    assert!(lab.shard.group(&text("g")).is_none() && lab.shard.offsets(&text("g")).next().is_none());
}

/// Rollback follows log order: the first write is kept and the later ones are undone.
#[test]
fn writes_before_a_failed_write_are_kept() {
    let mut lab = Lab::new();
    lab.auto_commit = false;
    let kept = send_commit(&mut lab, 1);
    let lost = send_commit(&mut lab, 2);
    let (second, _) = lab.uncommitted.pop().unwrap();
    lab.turn(|shard, turn| shard.failed(turn, second, ErrorCode::MESSAGE_TOO_LARGE));
    assert_eq!(commit_error(&lab, lost), ErrorCode::UNKNOWN_SERVER_ERROR);
    let current_offset = |lab: &Lab| lab.shard.offsets(&text("g")).next().map(|(_, _, offset)| offset.offset);
    assert!(lab.is_waiting(kept) && current_offset(&lab) == Some(1));
    let third = send_commit(&mut lab, 3);
    lab.commit();
    assert_eq!((commit_error(&lab, kept), commit_error(&lab, third)), (ErrorCode::NONE, ErrorCode::NONE));
    assert_eq!(lab.fetch_offset("g", "t"), 3);
}

/// With too few in-sync replicas, the high watermark stops advancing. The request fails after
/// `offsets.commit.timeout.ms`, but its write stays in the log and may still be committed.
#[test]
fn a_timed_out_write_fails_its_request_but_is_not_rolled_back() {
    let mut lab = Lab::new();
    lab.auto_commit = false;
    let request = send_commit(&mut lab, 5);
    lab.wait(4_999);
    assert!(lab.is_waiting(request));
    lab.wait(1);
    assert_eq!(commit_error(&lab, request), ErrorCode::COORDINATOR_NOT_AVAILABLE);
    assert_eq!(lab.fetch_offset("g", "t"), -1);
    lab.commit();
    assert_eq!(lab.fetch_offset("g", "t"), 5);
}

/// A heartbeat writes nothing, but it still waits, because its response could reveal earlier writes.
#[test]
fn a_response_waits_for_earlier_writes() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1")];
    lab.form_stable_group(&mut clients);
    lab.auto_commit = false;
    commit_member_offset(&mut lab, &clients[0]);
    let request = HeartbeatRequest::default()
        .with_group_id(GroupId(text("g")))
        .with_generation_id(1)
        .with_member_id(clients[0].member_id.clone());
    let context = lab.context(&clients[0], 4);
    lab.turn(|shard, turn| shard.heartbeat(turn, &context, &request));
    assert!(lab.is_waiting(context.token.0));
    // A rejection reveals nothing, so it doesn't wait.
    let stale = request.clone().with_generation_id(9);
    let other = lab.context(&clients[0], 4);
    lab.turn(|shard, turn| shard.heartbeat(turn, &other, &stale));
    assert!(!lab.is_waiting(other.token.0));
    lab.commit();
    assert!(!lab.is_waiting(context.token.0));
}

fn commit_member_offset(lab: &mut Lab, client: &Client) {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(1);
    let topic = OffsetCommitRequestTopic::default().with_name(TopicName(text("t"))).with_partitions(vec![partition]);
    let request = OffsetCommitRequest::default()
        .with_group_id(GroupId(client.group.clone()))
        .with_generation_id_or_member_epoch(client.generation)
        .with_member_id(client.member_id.clone())
        .with_topics(vec![topic]);
    let context = lab.context(client, 9);
    lab.turn(|shard, turn| shard.commit_offsets(turn, &context, &request));
}

#[test]
fn a_failed_assignment_write_makes_all_members_rejoin() {
    for (log_error, client_error) in [
        (ErrorCode::KAFKA_STORAGE_ERROR, ErrorCode::NOT_COORDINATOR),
        (ErrorCode::RECORD_LIST_TOO_LARGE, ErrorCode::UNKNOWN_SERVER_ERROR),
        (ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, ErrorCode::COORDINATOR_NOT_AVAILABLE),
    ] {
        let mut lab = Lab::new();
        let mut clients = [Client::new("c1"), Client::new("c2")];
        let joins = clients.each_mut().map(|client| lab.join_with_id(client));
        lab.wait(6_000);
        for (client, join) in clients.iter_mut().zip(joins) {
            lab.apply_join_response(client, join);
        }
        lab.auto_commit = false;
        let syncs = [lab.sync(&clients[1], &[]), lab.sync(&clients[0], &[])];
        lab.reject_writes(log_error);
        assert!(syncs.iter().all(|sync| lab.sync_error(*sync) == client_error));
        assert_eq!(lab.state("g"), ClassicState::PreparingRebalance);
        let joins = clients.each_ref().map(|client| lab.join(client));
        assert!(joins.iter().all(|join| lab.join_response(*join).generation_id == 2));
    }
}

/// Later requests wait only for writes that are in the log, not for rejected ones.
#[test]
fn consecutive_rejected_assignments_do_not_block_later_requests() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1")];
    let mut join = lab.join_with_id(&mut clients[0]);
    lab.wait(3_000);
    lab.auto_commit = false;
    for _ in 0..2 {
        lab.apply_join_response(&mut clients[0], join);
        let sync = lab.sync(&clients[0], &[]);
        lab.reject_writes(ErrorCode::NOT_ENOUGH_REPLICAS);
        assert_eq!(lab.sync_error(sync), ErrorCode::COORDINATOR_NOT_AVAILABLE);
        assert_eq!(lab.heartbeat(&clients[0]), ErrorCode::REBALANCE_IN_PROGRESS);
        join = lab.join(&clients[0]);
    }
    assert_eq!(lab.join_response(join).generation_id, 3);
}

/// The group has moved on by the time the write commits, so the assignment is obsolete.
#[test]
fn an_assignment_for_an_old_generation_is_discarded() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1")];
    let join = lab.join_with_id(&mut clients[0]);
    lab.wait(3_000);
    lab.apply_join_response(&mut clients[0], join);
    lab.auto_commit = false;
    let sync = lab.sync(&clients[0], &[]);
    clients[0].metadata = subscription(&["u"]);
    let join = lab.join(&clients[0]);
    assert_eq!(lab.sync_error(sync), ErrorCode::REBALANCE_IN_PROGRESS);
    assert_eq!(lab.join_response(join).generation_id, 2);
    lab.commit();
    assert_eq!(lab.state("g"), ClassicState::CompletingRebalance);
}

#[test]
fn a_static_member_gets_its_old_id_back_if_the_write_fails() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1").with_instance("i1")];
    lab.form_stable_group(&mut clients);
    lab.auto_commit = false;
    let request = lab.join(&Client { member_id: StrBytes::new(), ..clients[0].clone() });
    assert!(lab.is_waiting(request));
    assert_ne!(lab.group("g").leader(), Some(&clients[0].member_id));
    lab.reject_writes(ErrorCode::NOT_ENOUGH_REPLICAS);
    assert_eq!(lab.join_error(request), ErrorCode::COORDINATOR_NOT_AVAILABLE);
    assert_eq!(lab.group("g").leader(), Some(&clients[0].member_id));
    lab.auto_commit = true;
    assert_eq!(lab.heartbeat(&clients[0]), ErrorCode::NONE);
}

#[test]
fn a_new_group_is_removed_if_its_write_fails() {
    let mut lab = Lab::new();
    lab.auto_commit = false;
    let old = Client { version: 3, ..Client::new("c1") };
    let request = lab.join(&old);
    assert!(lab.is_waiting(request));
    lab.reject_writes(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    assert_eq!(lab.join_error(request), ErrorCode::NOT_COORDINATOR);
    assert!(lab.shard.group(&text("g")).is_none() && lab.shard.waiting_requests() == 0);
    // The group's leftover timers fire harmlessly.
    lab.wait(400_000);
}

/// If the write fails, the deleted group comes back with its history and its members' history.
#[test]
fn a_failed_deletion_is_rolled_back() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1")];
    lab.form_stable_group(&mut clients);
    lab.commit_offset(&clients[0], "t", 5);
    lab.leave(&clients[0]);
    lab.auto_commit = false;
    let context = lab.context(&clients[0], 2);
    lab.turn(|shard, turn| shard.delete_groups(turn, &context, &[GroupId(text("g"))]));
    assert!(lab.shard.group(&text("g")).is_none());
    // Requests that only read committed state still see the group.
    assert_eq!(&*lab.shard.describe_groups(6, &[GroupId(text("g"))])[0].group_state, "Empty");
    assert_eq!(lab.fetch_offset("g", "t"), 5);
    lab.reject_writes(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    assert_eq!((lab.group("g").generation(), lab.fetch_offset("g", "t")), (2, 5));
    let GroupResponse::DeleteGroups(results) = lab.response(context.token.0) else {
        panic!("expected a delete response")
    };
    assert_eq!(ErrorCode(results[0].error_code), ErrorCode::NOT_COORDINATOR);
}

/// The log format stores a string's length in 16 bits.
#[test]
fn a_record_that_cannot_be_encoded_is_rejected() {
    let mut lab = Lab::new();
    let long = Client::new("tool").with_group(&"g".repeat(40_000));
    assert_eq!(lab.commit_offset(&long, "t", 1), ErrorCode::UNKNOWN_SERVER_ERROR);
    let longer = long.with_group(&"g".repeat(50_000));
    let request = lab.join(&Client { version: 3, ..longer });
    assert_eq!(lab.join_error(request), ErrorCode::UNKNOWN_SERVER_ERROR);
    assert!(lab.log.is_empty());
}
