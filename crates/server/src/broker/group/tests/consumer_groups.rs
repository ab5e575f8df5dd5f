//! Tests consumer groups (KIP-848).
//!
//! The test clients behave like the Java consumer: they revoke partitions when told to, and acknowledge it in their
//! next heartbeat.

use super::*;
use crate::base::{SortedSet, uuid_text};
use crate::cluster::ReplicationControl;
use crate::wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use crate::wire::metadata_records::{PartitionRecord, TopicRecord};
use consumer::{ClusterImage, ConsumerGroup, ConsumerGroupState, MemberState};
use uuid::Uuid;

/// Builds a cluster with these topics. Topic IDs are derived from the names.
pub(super) fn cluster(topics: &[(&str, i32)]) -> ClusterImage {
    let mut control = ReplicationControl::default();
    for (name, partitions) in topics {
        control.replay_topic(&TopicRecord { name: text(name), topic_id: topic_id(name) });
        for partition_id in 0..*partitions {
            let record = PartitionRecord { topic_id: topic_id(name), partition_id, ..Default::default() };
            control.replay_partition(&record);
        }
    }
    // Each topic takes at least one metadata record.
    ClusterImage::of_topics(control, topics.len() as i64)
}

fn topic_id(name: &str) -> Uuid {
    Uuid::from_u128(name.bytes().fold(1, |id, byte| id << 8 | u128::from(byte)))
}

/// A test client that uses the consumer protocol.
#[derive(Clone, Debug)]
pub(super) struct Consumer {
    pub(super) id: StrBytes,
    instance: Option<StrBytes>,
    pub(super) epoch: i32,
    pub(super) owned: SortedSet<(Uuid, i32)>,
    topics: Vec<&'static str>,
    regex: Option<&'static str>,
    /// Whether the next heartbeat must report the owned partitions.
    must_acknowledge: bool,
}

impl Consumer {
    pub(super) fn new(id: &str) -> Self {
        Self {
            id: text(id),
            instance: None,
            epoch: 0,
            owned: SortedSet::new(),
            topics: vec!["t"],
            regex: None,
            must_acknowledge: false,
        }
    }

    fn request(&self) -> ConsumerGroupHeartbeatRequest {
        let is_joining = self.epoch == 0;
        let owned = self
            .owned
            .iter()
            .map(|(topic, index)| TopicPartitions::default().with_topic_id(*topic).with_partitions(vec![*index]));
        let topics = self.topics.iter().map(|topic| TopicName(text(topic))).collect();
        ConsumerGroupHeartbeatRequest::default()
            .with_group_id(GroupId(text("g")))
            .with_member_id(self.id.clone())
            .with_member_epoch(self.epoch)
            .with_instance_id(self.instance.clone())
            .with_rebalance_timeout_ms(if is_joining { 60_000 } else { -1 })
            .with_subscribed_topic_names((is_joining && self.regex.is_none()).then_some(topics))
            .with_subscribed_topic_regex(self.regex.filter(|_| is_joining).map(text))
            .with_topic_partitions((is_joining || self.must_acknowledge).then(|| owned.collect()))
    }

    /// Returns the partitions of `topic` that this consumer owns.
    fn owned_partitions(&self, topic: &str) -> Vec<i32> {
        self.owned.iter().filter(|(id, _)| *id == topic_id(topic)).map(|(_, index)| *index).collect()
    }
}

impl Lab {
    /// Creates a shard in a cluster with these topics.
    pub(super) fn in_cluster(topics: &[(&str, i32)]) -> Self {
        let mut lab = Self::new();
        lab.change_topics(topics, &[]);
        lab
    }

    fn change_topics(&mut self, topics: &[(&str, i32)], changed: &[&str]) {
        self.shard.cluster_changed(cluster(topics), changed.iter().copied(), true);
    }

    fn send(&mut self, version: i16, request: &ConsumerGroupHeartbeatRequest) -> u64 {
        let context = self.context(&Client::new("c"), version);
        self.turn(|shard, turn| shard.consumer_group_heartbeat(turn, &context, request));
        context.token.0
    }

    fn heartbeat_response(&self, request: u64) -> &ConsumerGroupHeartbeatResponse {
        let GroupResponse::ConsumerHeartbeat(response) = self.response(request) else {
            panic!("expected a heartbeat response")
        };
        response
    }

    /// Sends a heartbeat and applies the response. A fenced consumer drops its partitions and rejoins on its next
    /// heartbeat.
    pub(super) fn consumer_heartbeat(&mut self, consumer: &mut Consumer) -> ErrorCode {
        let request = self.send(1, &consumer.request());
        let response = self.heartbeat_response(request).clone();
        let error = ErrorCode(response.error_code);
        if !error.is_ok() {
            consumer.epoch = 0;
            consumer.owned = SortedSet::new();
            return error;
        }
        consumer.epoch = response.member_epoch;
        consumer.must_acknowledge = response.assignment.is_some();
        if let Some(assignment) = response.assignment {
            let topics = assignment.topic_partitions.into_iter();
            consumer.owned = topics.flat_map(|it| it.partitions.into_iter().map(move |p| (it.topic_id, p))).collect();
        }
        error
    }

    /// Sends heartbeats from all consumers until nothing changes.
    pub(super) fn heartbeat_until_stable(&mut self, consumers: &mut [Consumer]) {
        for _ in 0..20 {
            for consumer in consumers.iter_mut() {
                self.consumer_heartbeat(consumer);
            }
            self.wait(5_000);
            if self.consumer_group().state() == ConsumerGroupState::Stable
                && consumers.iter().all(|it| !it.must_acknowledge)
            {
                return;
            }
        }
        panic!("the group did not converge: {:?}", self.consumer_group());
    }

    fn consumer_group(&self) -> &ConsumerGroup {
        self.shard.consumer_group(&text("g")).expect("the group exists")
    }

    fn leave_with(&mut self, consumer: &Consumer, epoch: i32) -> ErrorCode {
        let request = self.send(1, &consumer.request().with_member_epoch(epoch));
        ErrorCode(self.heartbeat_response(request).error_code)
    }
}

/// As on a real cluster, the first member gets every partition immediately, and the second gets its share only after
/// the first revokes it.
#[test]
fn a_partition_is_revoked_before_it_is_reassigned() {
    let mut lab = Lab::in_cluster(&[("t", 3)]);
    let (mut a, mut b) = (Consumer::new("a"), Consumer::new("b"));
    lab.consumer_heartbeat(&mut a);
    assert_eq!((a.epoch, a.owned_partitions("t")), (1, vec![0, 1, 2]));
    lab.consumer_heartbeat(&mut b);
    assert_eq!((b.epoch, b.owned_partitions("t")), (2, vec![]));
    lab.consumer_heartbeat(&mut a);
    assert_eq!(
        (a.epoch, a.owned_partitions("t")),
        (1, vec![0, 1]),
        "the member learns what to keep while in its old epoch"
    );
    assert_eq!(lab.consumer_group().member(&a.id).unwrap().state, MemberState::UnrevokedPartitions);
    lab.consumer_heartbeat(&mut b);
    assert!(b.owned.is_empty(), "the partition has not been revoked yet");
    lab.consumer_heartbeat(&mut a);
    assert_eq!(a.epoch, 2);
    lab.consumer_heartbeat(&mut b);
    assert_eq!(b.owned_partitions("t"), [2]);
    assert_eq!(lab.consumer_group().state(), ConsumerGroupState::Stable);
}

#[test]
fn session_timeout_removes_a_member_and_reassigns_its_partitions() {
    let mut lab = Lab::in_cluster(&[("t", 2)]);
    let mut consumers = [Consumer::new("a"), Consumer::new("b")];
    lab.heartbeat_until_stable(&mut consumers);
    for _ in 0..10 {
        lab.wait(5_000);
        lab.consumer_heartbeat(&mut consumers[0]);
    }
    assert_eq!((lab.consumer_group().members().len(), consumers[0].owned_partitions("t")), (1, vec![0, 1]));
    assert_eq!(lab.consumer_heartbeat(&mut consumers[1]), ErrorCode::UNKNOWN_MEMBER_ID);
}

/// The member is told to revoke a partition but never does.
#[test]
fn a_member_that_does_not_revoke_in_time_is_removed() {
    let mut lab = Lab::in_cluster(&[("t", 2)]);
    let (mut a, mut b) = (Consumer::new("a"), Consumer::new("b"));
    lab.consumer_heartbeat(&mut a);
    lab.consumer_heartbeat(&mut b);
    lab.consumer_heartbeat(&mut a);
    a.must_acknowledge = false;
    for _ in 0..13 {
        lab.wait(5_000);
        lab.consumer_heartbeat(&mut b);
        if a.epoch != 0 {
            lab.consumer_heartbeat(&mut a);
        }
    }
    let removed = lab.events.iter().any(|event| {
        // The event prefixes the member ID with the client ID.
        matches!(event, GroupEvent::Removed { member_id, why: Removal::DidNotRevoke, .. } if member_id.ends_with(&*a.id))
    });
    assert!(removed, "{:?}", lab.events);
    assert_eq!(b.owned_partitions("t"), [0, 1]);
}

#[test]
fn a_static_member_keeps_its_assignment_while_temporarily_gone() {
    let mut lab = Lab::in_cluster(&[("t", 2)]);
    let static_consumer = |id: &str| Consumer { instance: Some(text("i")), ..Consumer::new(id) };
    let mut consumers = [static_consumer("a"), Consumer::new("b")];
    lab.heartbeat_until_stable(&mut consumers);
    let mut restarted = static_consumer("a2");
    assert_eq!(
        lab.consumer_heartbeat(&mut restarted),
        ErrorCode::UNRELEASED_INSTANCE_ID,
        "the old member has not left"
    );
    assert_eq!(lab.leave_with(&consumers[0], -2), ErrorCode::NONE);
    let epoch = lab.consumer_group().epoch();
    assert_eq!(lab.consumer_heartbeat(&mut restarted), ErrorCode::NONE);
    assert_eq!(
        (restarted.owned.clone(), lab.consumer_group().epoch()),
        (consumers[0].owned.clone(), epoch),
        "no rebalance occurs"
    );
    assert_eq!(lab.consumer_heartbeat(&mut consumers[0]), ErrorCode::FENCED_INSTANCE_ID);
    assert_eq!(lab.leave_with(&restarted, -1), ErrorCode::NONE);
    assert_eq!(lab.consumer_group().members().len(), 1);
}

#[test]
fn creating_expanding_or_deleting_a_topic_triggers_a_new_assignment() {
    let mut lab = Lab::in_cluster(&[("t", 1)]);
    let mut consumers = [Consumer { topics: vec!["t", "u"], ..Consumer::new("a") }];
    lab.heartbeat_until_stable(&mut consumers);
    assert_eq!((consumers[0].epoch, consumers[0].owned.len()), (1, 1));
    lab.change_topics(&[("t", 3)], &["t"]);
    lab.heartbeat_until_stable(&mut consumers);
    assert_eq!((consumers[0].epoch, consumers[0].owned_partitions("t")), (2, vec![0, 1, 2]));
    lab.change_topics(&[("t", 3), ("u", 1)], &["u"]);
    lab.heartbeat_until_stable(&mut consumers);
    assert_eq!((consumers[0].epoch, consumers[0].owned_partitions("u")), (3, vec![0]));
    lab.change_topics(&[("u", 1)], &["t"]);
    lab.heartbeat_until_stable(&mut consumers);
    assert_eq!(
        (consumers[0].epoch, consumers[0].owned_partitions("t"), consumers[0].owned_partitions("u")),
        (4, vec![], vec![0])
    );
}

#[test]
fn a_regular_expression_is_resolved_in_the_background() {
    let mut lab = Lab::in_cluster(&[("orders", 2), ("others", 1)]);
    let mut consumers = [Consumer { regex: Some("ord.*"), ..Consumer::new("a") }];
    lab.consumer_heartbeat(&mut consumers[0]);
    assert_eq!(consumers[0].owned.len(), 0, "the expression is not resolved yet");
    lab.heartbeat_until_stable(&mut consumers);
    assert_eq!(
        (consumers[0].owned_partitions("orders"), consumers[0].owned_partitions("others")),
        (vec![0, 1], vec![])
    );
    lab.wait(10_001);
    lab.change_topics(&[("orders", 2), ("others", 1), ("ordinary", 1)], &["ordinary"]);
    lab.heartbeat_until_stable(&mut consumers);
    lab.heartbeat_until_stable(&mut consumers);
    assert_eq!(consumers[0].owned_partitions("ordinary"), [0]);
    let mut wrong = Consumer { regex: Some("(a"), ..Consumer::new("b") };
    let request = lab.send(1, &wrong.request());
    let response = lab.heartbeat_response(request);
    assert_eq!(ErrorCode(response.error_code), ErrorCode::INVALID_REGULAR_EXPRESSION);
    let message = "SubscribedTopicRegex `(a` is not a valid regular expression: missing closing ).";
    assert_eq!(response.error_message.as_deref(), Some(message));
    wrong.regex = Some("ord.*");
    lab.consumer_heartbeat(&mut wrong);
    assert_eq!(lab.consumer_group().members().len(), 2);
}

/// If the log rejects the write, it's rolled back and the member isn't in the group.
#[test]
fn a_heartbeat_whose_write_fails_changes_nothing() {
    let mut lab = Lab::in_cluster(&[("t", 2)]);
    let mut a = Consumer::new("a");
    lab.consumer_heartbeat(&mut a);
    lab.auto_commit = false;
    let request = lab.send(1, &Consumer::new("b").request());
    assert!(lab.is_waiting(request) && lab.consumer_group().members().len() == 2);
    lab.reject_writes(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    assert_eq!(lab.heartbeat_response(request).error_code, ErrorCode::NOT_COORDINATOR.0);
    assert_eq!((lab.consumer_group().members().len(), lab.consumer_group().epoch()), (1, 1));
}

#[test]
fn offset_commits_require_the_current_member_epoch() {
    use crate::wire::messages::offset_commit_request::*;
    let mut lab = Lab::in_cluster(&[("t", 2)]);
    let mut consumers = [Consumer::new("a"), Consumer::new("b")];
    lab.heartbeat_until_stable(&mut consumers);
    let mut commit = |epoch: i32, member: &StrBytes| {
        let topic = OffsetCommitRequestTopic::default().with_name(TopicName(text("t")));
        let request = OffsetCommitRequest::default()
            .with_group_id(GroupId(text("g")))
            .with_member_id(member.clone())
            .with_generation_id_or_member_epoch(epoch)
            .with_topics(vec![topic.with_partitions(vec![OffsetCommitRequestPartition::default()])]);
        let context = lab.context(&Client::new("c"), 9);
        lab.turn(|shard, turn| shard.commit_offsets(turn, &context, &request));
        let GroupResponse::OffsetCommit(response) = lab.response(context.token.0) else {
            panic!("expected a commit response")
        };
        ErrorCode(response.topics[0].partitions[0].error_code)
    };
    assert_eq!(commit(consumers[0].epoch, &consumers[0].id), ErrorCode::NONE);
    assert_eq!(commit(consumers[0].epoch - 1, &consumers[0].id), ErrorCode::STALE_MEMBER_EPOCH);
    assert_eq!(commit(-1, &StrBytes::new()), ErrorCode::UNKNOWN_MEMBER_ID, "the group has members");
}

/// Clients are upgraded one at a time and then rolled back. The group always has a type that all its members support.
#[test]
fn a_group_is_upgraded_and_downgraded_with_its_clients() {
    let mut lab = Lab::in_cluster(&[("t", 2)]);
    let mut old = [Client::new("old")];
    let join = lab.join_with_id(&mut old[0]);
    lab.wait(3_000);
    lab.apply_join_response(&mut old[0], join);
    // Both partitions of `t`, encoded as a classic assignment.
    const ALL: &[u8] = b"\0\x03\0\0\0\x01\0\x01t\0\0\0\x02\0\0\0\0\0\0\0\x01\xff\xff\xff\xff";
    lab.sync(&old[0], &[(&old[0].member_id, ALL)]);
    let mut new = Consumer::new("new");
    assert_eq!(lab.consumer_heartbeat(&mut new), ErrorCode::NONE);
    assert!(lab.shard.group(&text("g")).is_none() && lab.consumer_group().members().len() == 2);
    assert_eq!(lab.heartbeat(&old[0]), ErrorCode::REBALANCE_IN_PROGRESS);
    let join = lab.join(&old[0]);
    lab.apply_join_response(&mut old[0], join);
    let sync = lab.sync(&old[0], &[]);
    assert_eq!(lab.sync_error(sync), ErrorCode::NONE);
    lab.consumer_heartbeat(&mut new);
    assert_eq!((new.owned.len(), lab.heartbeat(&old[0])), (1, ErrorCode::NONE));
    assert_eq!(lab.leave_with(&new, -1), ErrorCode::NONE);
    assert!(lab.shard.consumer_group(&text("g")).is_none());
    assert_eq!(lab.state("g"), ClassicState::PreparingRebalance);
    assert_eq!(lab.heartbeat(&old[0]), ErrorCode::REBALANCE_IN_PROGRESS);
    let join = lab.join(&old[0]);
    lab.apply_join_response(&mut old[0], join);
    assert_eq!(lab.state("g"), ClassicState::CompletingRebalance);
}

/// No partition ever has two owners. Once the group settles, each has exactly one, and the log agrees.
#[test]
fn a_group_converges_after_random_events() {
    for seed in 0..60 {
        let mut rng = Rng::stream(seed, "dice");
        let mut below = |bound: u64| rng.below(bound) as usize;
        let mut topics = vec![("t", 1 + below(6) as i32), ("u", 1 + below(4) as i32), ("v", 2)];
        let mut lab = Lab::in_cluster(&topics);
        let mut consumers = vec![Consumer::new("c0")];
        for step in 1..60 {
            let index = below(consumers.len() as u64);
            match below(12) {
                0 | 1 if consumers.len() < 7 => {
                    let subscriptions = [vec!["t"], vec!["t", "u"], vec!["u", "v"]];
                    let new = Consumer::new(&uuid_text(Uuid::from_u128(u128::from(seed) << 64 | step)));
                    consumers.push(Consumer { topics: subscriptions[below(3)].clone(), ..new });
                }
                2 if consumers.len() > 1 && consumers[index].epoch > 0 => {
                    lab.leave_with(&consumers[index], -1);
                    consumers.remove(index);
                }
                3 => {
                    topics[0].1 += 1;
                    lab.change_topics(&topics, &["t"]);
                }
                4 => lab.wait(10_000),
                // The consumer disappears without leaving the group.
                5 if consumers.len() > 1 => {
                    consumers.remove(index);
                }
                _ => {
                    lab.consumer_heartbeat(&mut consumers[index]);
                }
            }
            let owned: Vec<(Uuid, i32)> = consumers.iter().flat_map(|it| it.owned.iter().copied()).collect();
            let distinct: SortedSet<(Uuid, i32)> = owned.iter().copied().collect();
            // A fenced consumer doesn't know yet that its partitions were reassigned.
            let is_fenced = |consumer: &Consumer| {
                consumer.epoch > 0
                    && lab.shard.consumer_group(&text("g")).is_none_or(|group| group.member(&consumer.id).is_none())
            };
            assert!(owned.len() == distinct.len() || consumers.iter().any(is_fenced), "seed {seed}: {consumers:?}");
        }
        for _ in 0..10 {
            for consumer in consumers.iter_mut() {
                lab.consumer_heartbeat(consumer);
            }
            lab.wait(5_000);
        }
        lab.heartbeat_until_stable(&mut consumers);
        for (name, partitions) in &topics {
            let subscribed = consumers.iter().any(|consumer| consumer.topics.contains(name));
            let owners: usize = consumers.iter().map(|consumer| consumer.owned_partitions(name).len()).sum();
            assert_eq!(owners, if subscribed { *partitions as usize } else { 0 }, "seed {seed}: {name}");
        }
        let reloaded = Lab::loaded(GroupConfig::default(), &lab.log, lab.now);
        assert_eq!(format!("{:?}", reloaded.consumer_group()), format!("{:?}", lab.consumer_group()), "seed {seed}");
    }
}
