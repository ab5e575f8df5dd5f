//! Tests transactional offsets, which only take effect when the transaction commits.

use super::offsets::{DAY_MS, commit_request};
use super::*;
use crate::base::TopicPartition;

const PRODUCER: i64 = 7;

impl Lab {
    /// Commits an offset for partition 0 of `topic` in a producer's transaction, and returns the error code.
    fn commit_in_transaction(&mut self, client: &Client, (topic, offset): (&str, i64), producer_id: i64) -> ErrorCode {
        let request = commit_request(client, topic, offset, "");
        let context = self.context(client, 5);
        self.turn(|shard, turn| shard.commit_offsets_in_transaction(turn, &context, &request, (producer_id, 0)));
        let GroupResponse::OffsetCommit(response) = self.response(context.token.0) else {
            panic!("expected a commit response")
        };
        ErrorCode(response.topics[0].partitions[0].error_code)
    }

    /// Writes and commits a producer's transaction marker.
    fn end_transaction(&mut self, producer_id: i64, is_commit: bool) {
        let write = self.turn(|shard, turn| shard.transaction_ended(turn, producer_id, is_commit));
        self.turn(|shard, turn| shard.committed(turn, write));
    }

    /// Returns the offset or error from a fetch with `requireStable`.
    fn stable_offset(&mut self, topic: &str) -> Result<i64, ErrorCode> {
        let request = self.fetch_stable("g", topic);
        let GroupResponse::OffsetFetch(response) = self.response(request) else { panic!("expected a fetch response") };
        let partition = &response.topics[0].partitions[0];
        match ErrorCode(partition.error_code) {
            ErrorCode::NONE => Ok(partition.committed_offset),
            error => Err(error),
        }
    }
}

#[test]
fn an_offset_takes_effect_when_its_transaction_commits() {
    let mut lab = Lab::new();
    let simple = Client::new("tool");
    lab.commit_offset(&simple, "t", 1);
    assert_eq!(lab.commit_in_transaction(&simple, ("t", 5), PRODUCER), ErrorCode::NONE);
    assert_eq!((lab.fetch_offset("g", "t"), lab.stable_offset("t")), (1, Err(ErrorCode::UNSTABLE_OFFSET_COMMIT)));
    // Other partitions have nothing pending, and another producer's marker doesn't end this transaction.
    assert_eq!(lab.stable_offset("u"), Ok(-1));
    lab.end_transaction(8, true);
    assert_eq!(lab.stable_offset("t"), Err(ErrorCode::UNSTABLE_OFFSET_COMMIT));
    lab.end_transaction(PRODUCER, true);
    assert_eq!((lab.fetch_offset("g", "t"), lab.stable_offset("t")), (5, Ok(5)));

    lab.commit_in_transaction(&simple, ("t", 9), PRODUCER);
    lab.end_transaction(PRODUCER, false);
    assert_eq!((lab.fetch_offset("g", "t"), lab.stable_offset("t")), (5, Ok(5)));
    let ends: Vec<_> = lab.events.iter().filter(|event| matches!(event, GroupEvent::TransactionEnded { .. })).collect();
    let offsets = |offset| vec![(text("t"), 0, offset)];
    let ended = |is_commit, offset| GroupEvent::TransactionEnded {
        group: text("g"),
        producer_id: PRODUCER,
        is_commit,
        offsets: offsets(offset),
    };
    assert_eq!(ends, [&ended(true, 5), &ended(false, 9)]);
}

/// The last offset written wins, transactional or not. Marker order can't decide this, because the log may be
/// compacted.
#[test]
fn a_later_non_transactional_commit_wins() {
    let mut lab = Lab::new();
    let simple = Client::new("tool");
    lab.commit_in_transaction(&simple, ("t", 5), PRODUCER);
    lab.commit_offset(&simple, "t", 3);
    lab.end_transaction(PRODUCER, true);
    assert_eq!(lab.fetch_offset("g", "t"), 3);
}

#[test]
fn a_transactional_commit_also_requires_the_current_generation() {
    let mut lab = Lab::new();
    let mut clients = [Client::new("c1"), Client::new("c2")];
    lab.form_stable_group(&mut clients);
    let member = clients[0].clone();
    let mut commit = |client: Client| lab.commit_in_transaction(&client, ("t", 5), PRODUCER);
    assert_eq!(commit(member.clone()), ErrorCode::NONE);
    assert_eq!(commit(Client { generation: 0, ..member.clone() }), ErrorCode::ILLEGAL_GENERATION);
    assert_eq!(commit(Client { member_id: text("nobody"), ..member.clone() }), ErrorCode::UNKNOWN_MEMBER_ID);
    // An older producer doesn't identify the member that it commits for.
    assert_eq!(commit(Client { generation: -1, member_id: text(""), ..member.clone() }), ErrorCode::NONE);
    let other_group = Client { generation: 3, ..Client::new("c1").with_group("other") };
    assert_eq!(commit(other_group), ErrorCode::ILLEGAL_GENERATION);
    // A transactional commit is allowed even before the member knows its new assignment.
    lab.join_with_id(&mut Client::new("c3"));
    let joins = clients.each_ref().map(|client| lab.join(client));
    for (client, join) in clients.iter_mut().zip(joins) {
        lab.apply_join_response(client, join);
    }
    assert_eq!(lab.commit_in_transaction(&clients[0], ("t", 6), PRODUCER), ErrorCode::NONE);
}

#[test]
fn pending_offsets_survive_coordinator_failover() {
    let mut lab = Lab::new();
    lab.commit_in_transaction(&Client::new("tool"), ("t", 5), PRODUCER);
    lab.commit_in_transaction(&Client::new("tool"), ("u", 6), 8);
    let log = lab.log.clone();
    let mut next = Lab::loaded(GroupConfig::default(), &[], lab.now);
    next.shard = GroupShard::new(GroupConfig::default());
    next.shard.replay_in_transaction(&log[0], PRODUCER);
    next.shard.replay_in_transaction(&log[1], 8);
    next.shard.replay_end_of_transaction(8, true);
    next.shard.replayed_to_high_watermark();
    let loaded = next.turn(|shard, turn| shard.loaded(turn));
    next.turn(|shard, turn| shard.committed(turn, loaded));
    assert_eq!((next.stable_offset("t"), next.stable_offset("u")), (Err(ErrorCode::UNSTABLE_OFFSET_COMMIT), Ok(6)));
    next.end_transaction(PRODUCER, true);
    assert_eq!(next.stable_offset("t"), Ok(5));
}

#[test]
fn offsets_rejected_by_the_log_are_not_left_pending() {
    let mut lab = Lab::new();
    lab.commit_offset(&Client::new("tool"), "t", 1);
    lab.auto_commit = false;
    let context = lab.context(&Client::new("tool"), 5);
    let request = commit_request(&Client::new("tool"), "t", 5, "");
    lab.turn(|shard, turn| shard.commit_offsets_in_transaction(turn, &context, &request, (PRODUCER, 0)));
    lab.reject_writes(ErrorCode::INVALID_PRODUCER_EPOCH);
    let GroupResponse::OffsetCommit(response) = lab.response(context.token.0) else {
        panic!("expected a commit response")
    };
    assert_eq!(response.topics[0].partitions[0].error_code, ErrorCode::INVALID_PRODUCER_EPOCH.0);
    lab.auto_commit = true;
    assert_eq!(lab.stable_offset("t"), Ok(1));
}

/// An open transaction keeps both its group and the offset it will replace from expiring.
#[test]
fn an_open_transaction_prevents_expiration() {
    let mut lab = Lab::with_config(|config| config.offsets_retention_minutes = 60);
    lab.commit_offset(&Client::new("tool"), "t", 1);
    lab.commit_offset(&Client::new("tool"), "u", 1);
    lab.commit_in_transaction(&Client::new("tool"), ("t", 5), PRODUCER);
    lab.commit_in_transaction(&Client::new("tool").with_group("h"), ("t", 5), PRODUCER);
    lab.wait(DAY_MS);
    assert_eq!((lab.fetch_offset("g", "t"), lab.fetch_offset("g", "u")), (1, -1));
    assert!(lab.shard.group(&text("h")).is_some());
    lab.end_transaction(PRODUCER, false);
    lab.wait(DAY_MS);
    assert!(lab.shard.group(&text("g")).is_none() && lab.shard.group(&text("h")).is_none());
}

#[test]
fn deleting_an_offset_also_deletes_it_from_open_transactions() {
    let mut lab = Lab::new();
    lab.commit_in_transaction(&Client::new("tool"), ("t", 5), PRODUCER);
    assert_eq!(lab.delete_offset("g", "t"), (ErrorCode::NONE, ErrorCode::NONE));
    assert_eq!(lab.stable_offset("t"), Ok(-1));
    lab.commit_in_transaction(&Client::new("tool"), ("u", 5), PRODUCER);
    lab.turn(|shard, turn| shard.partitions_deleted(turn, &[TopicPartition::new("u", 0)]));
    lab.end_transaction(PRODUCER, true);
    assert_eq!((lab.fetch_offset("g", "t"), lab.fetch_offset("g", "u")), (-1, -1));
}
