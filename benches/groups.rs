//! Measures the coordinator's cost of a rebalance as a group grows. The time per member must stay constant.

use bytes::Bytes;
use divan::Bencher;
use divan::counter::ItemsCount;
use kafka_terrarium::base::{Rng, SimDuration, SimTime};
use kafka_terrarium::broker::group::consumer::{ClusterImage, ConsumerGroupState};
use kafka_terrarium::broker::group::*;
use kafka_terrarium::cluster::ReplicationControl;
use kafka_terrarium::wire::StrBytes;
use kafka_terrarium::wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use kafka_terrarium::wire::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_terrarium::wire::messages::sync_group_request::SyncGroupRequestAssignment;
use kafka_terrarium::wire::messages::*;
use kafka_terrarium::wire::metadata_records::{PartitionRecord, TopicRecord};
use uuid::Uuid;

const PARTITIONS: usize = 10_000;

fn main() {
    divan::main();
}

/// A coordinator shard whose log acknowledges writes immediately, plus the members of its group.
#[derive(Clone)]
struct Group {
    shard: GroupShard,
    now: SimTime,
    rng: Rng,
    members: Vec<StrBytes>,
    generation: i32,
    requests: u64,
}

impl Group {
    fn turn(&mut self, input: impl FnOnce(&mut GroupShard, &mut Turn<'_>)) -> Vec<GroupResponse> {
        let mut effects = Vec::new();
        input(&mut self.shard, &mut Turn::new(self.now, 0, &mut self.rng, &mut effects));
        let mut responses = Vec::new();
        while !effects.is_empty() {
            let mut next = Vec::new();
            for effect in effects {
                match effect {
                    Effect::Append { write, .. } => {
                        self.shard.committed(&mut Turn::new(self.now, 0, &mut self.rng, &mut next), write);
                    }
                    Effect::Respond { response, .. } => responses.push(response),
                    Effect::Event(_) => {}
                }
            }
            effects = next;
        }
        responses
    }

    fn context(&mut self) -> RequestContext {
        self.requests += 1;
        RequestContext {
            token: RequestToken(self.requests),
            api_version: 3,
            client_id: StrBytes::from_static_str("consumer"),
            client_host: StrBytes::from_static_str("/127.0.0.1"),
        }
    }

    /// Sends a JoinGroup request and handles any responses.
    fn join(&mut self, member_id: StrBytes) {
        let protocol = JoinGroupRequestProtocol::default().with_name(StrBytes::from_static_str("range"));
        let request = JoinGroupRequest::default()
            .with_group_id(GroupId(StrBytes::from_static_str("g")))
            .with_session_timeout_ms(45_000)
            .with_rebalance_timeout_ms(300_000)
            .with_member_id(member_id)
            .with_protocol_type(StrBytes::from_static_str("consumer"))
            .with_protocols(vec![protocol.with_metadata(Bytes::from_static(&[0; 60]))]);
        let context = self.context();
        let responses = self.turn(|shard, turn| shard.join_group(turn, &context, &request));
        self.handle_responses(responses);
    }

    fn handle_responses(&mut self, responses: Vec<GroupResponse>) {
        for response in responses {
            if let GroupResponse::Join(response) = response {
                self.generation = response.generation_id;
                self.members.push(response.member_id);
            }
        }
    }

    /// Sends SyncGroup for every member, with the leader last.
    fn sync(&mut self) {
        let leader = self.shard.groups().next().and_then(|group| group.leader().cloned()).expect("a leader");
        let size = 8 * PARTITIONS / self.members.len();
        let assignment = |member_id: &StrBytes| {
            let bytes = Bytes::from(vec![1; size]);
            SyncGroupRequestAssignment::default().with_member_id(member_id.clone()).with_assignment(bytes)
        };
        let assigned: Vec<_> = self.members.iter().map(assignment).collect();
        let followers = self.members.clone().into_iter().filter(|member_id| *member_id != leader);
        for member_id in followers.chain([leader.clone()]) {
            let request = SyncGroupRequest::default()
                .with_group_id(GroupId(StrBytes::from_static_str("g")))
                .with_generation_id(self.generation)
                .with_assignments(if member_id == leader { assigned.clone() } else { Vec::new() })
                .with_member_id(member_id);
            let context = self.context();
            self.turn(|shard, turn| shard.sync_group(turn, &context, &request));
        }
    }
}

fn stable_group(members: usize) -> Group {
    let mut group = Group {
        shard: GroupShard::new(GroupConfig::default()),
        now: SimTime::ZERO,
        rng: Rng::stream(1, "groups"),
        members: Vec::new(),
        generation: 0,
        requests: 0,
    };
    group.turn(|shard, turn| {
        shard.loaded(turn);
    });
    (0..members).for_each(|_| group.join(StrBytes::new()));
    for _ in 0..2 {
        group.now += SimDuration::from_millis(3_000);
        let responses = group.turn(|shard, turn| shard.poll(turn));
        group.handle_responses(responses);
    }
    assert_eq!(group.members.len(), members);
    group.sync();
    group
}

/// The leader rejoins, the other members follow, and then they all sync. Compare the time per item.
#[divan::bench(args = [10, 100, 1_000, 4_000])]
fn rebalance(bencher: Bencher, members: usize) {
    let group = stable_group(members);
    bencher.counter(ItemsCount::new(members)).with_inputs(|| group.clone()).bench_local_values(|mut group| {
        let leader = group.shard.groups().next().and_then(|group| group.leader().cloned()).expect("a leader");
        let members = std::mem::take(&mut group.members);
        group.join(leader.clone());
        for member_id in members.into_iter().filter(|member_id| *member_id != leader) {
            group.join(member_id);
        }
        group.sync();
        assert_eq!(group.generation, 2);
        group
    });
}

/// Returns the metadata for the consumer protocol benchmark: one topic with all the partitions.
fn cluster() -> ClusterImage {
    let mut topics = ReplicationControl::default();
    let topic_id = Uuid::from_u128(1);
    topics.replay_topic(&TopicRecord { name: StrBytes::from_static_str("t"), topic_id });
    for partition_id in 0..PARTITIONS as i32 {
        topics.replay_partition(&PartitionRecord { topic_id, partition_id, ..Default::default() });
    }
    ClusterImage::of_topics(topics, 0)
}

/// A consumer group member's ID, its epoch, and the partitions that it reports owning.
type Consumer = (StrBytes, i32, Option<Vec<TopicPartitions>>);

impl Group {
    /// Sends a heartbeat and handles the response.
    fn heartbeat(&mut self, (member_id, epoch, owned): &mut Consumer) {
        let is_joining = *epoch == 0;
        let request = ConsumerGroupHeartbeatRequest::default()
            .with_group_id(GroupId(StrBytes::from_static_str("g")))
            .with_member_id(member_id.clone())
            .with_member_epoch(*epoch)
            .with_rebalance_timeout_ms(if is_joining { 300_000 } else { -1 })
            .with_subscribed_topic_names(is_joining.then(|| vec![TopicName(StrBytes::from_static_str("t"))]))
            .with_topic_partitions(if is_joining { Some(Vec::new()) } else { owned.take() });
        let context = self.context();
        for response in self.turn(|shard, turn| shard.consumer_group_heartbeat(turn, &context, &request)) {
            let GroupResponse::ConsumerHeartbeat(response) = response else { continue };
            *epoch = response.member_epoch;
            *owned = response.assignment.map(|assignment| {
                let topics = assignment.topic_partitions.into_iter();
                let topic = |assigned: consumer_group_heartbeat_response::TopicPartitions| {
                    TopicPartitions::default().with_topic_id(assigned.topic_id).with_partitions(assigned.partitions)
                };
                topics.map(topic).collect()
            });
        }
    }
}

/// Members join one at a time with the consumer protocol, and heartbeat until each one has its target assignment.
#[divan::bench(args = [10, 100, 1_000], sample_count = 3, sample_size = 1)]
fn consumer_group_settles(members: usize) {
    let mut group = Group {
        shard: GroupShard::new(GroupConfig::default()),
        now: SimTime::ZERO,
        rng: Rng::stream(1, "groups"),
        members: Vec::new(),
        generation: 0,
        requests: 0,
    };
    group.shard.cluster_changed(cluster(), [].into_iter(), true);
    group.turn(|shard, turn| {
        shard.loaded(turn);
    });
    let mut consumers: Vec<Consumer> =
        (0..members).map(|number| (StrBytes::from_string(format!("{number:05}")), 0, None)).collect();
    let mut rounds = 0;
    while group.shard.consumer_groups().next().is_none_or(|group| group.state() != ConsumerGroupState::Stable) {
        for consumer in consumers.iter_mut() {
            group.heartbeat(consumer);
        }
        rounds += 1;
        assert!(rounds < 10, "it does not settle");
    }
}
