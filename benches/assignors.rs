//! Measures how long a group leader takes to assign 10,000 partitions to 1,000 members, from serialized subscriptions
//! to serialized assignments.
//!
//! Each case is reported relative to the range assignor with new members. The two alternate in one loop, so load on the
//! machine affects both equally.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark reads the system clock")]

use bytes::Bytes;
use divan::black_box;
use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::client::assignor::{
    Assignor, LastAssignment, PartitionsPerTopic, RebalanceProtocol, read_members,
};
use kafka_terrarium::wire::StrBytes;
use kafka_terrarium::wire::consumer_protocol::{Assignment, CONSUMER_PROTOCOL_VERSION, Subscription};
use kafka_terrarium::wire::messages::join_group_response::JoinGroupResponseMember;
use std::sync::Arc;
use std::time::Instant;

const MEMBERS: usize = 1_000;
const TOPICS: usize = 100;
const PARTITIONS: usize = 100;
const RACKS: [&str; 3] = ["a", "b", "c"];
const ROUNDS: usize = 10;

#[derive(Clone, Copy)]
struct Shape {
    name: &'static str,
    /// Whether consumers have racks. If so, each partition's two replicas are in two of the three racks.
    has_racks: bool,
    /// Whether each member subscribes to only half of the topics. Adjacent members get different subscriptions.
    has_unequal_subscriptions: bool,
    /// How many members had a previous assignment. Together, they owned all the partitions.
    previous_members: usize,
}

const FRESH: Shape = Shape { name: "fresh", has_racks: false, has_unequal_subscriptions: false, previous_members: 0 };
const SHAPES: [Shape; 8] = [
    FRESH,
    Shape { name: "fresh, racks", has_racks: true, ..FRESH },
    Shape { name: "100 join 900", previous_members: 900, ..FRESH },
    Shape { name: "100 join 900, racks", has_racks: true, previous_members: 900, ..FRESH },
    Shape { name: "900 join 100", previous_members: 100, ..FRESH },
    Shape { name: "unequal, fresh", has_unequal_subscriptions: true, ..FRESH },
    Shape { name: "unequal, 100 join 900", has_unequal_subscriptions: true, previous_members: 900, ..FRESH },
    Shape { name: "unequal, 900 join 100", has_unequal_subscriptions: true, previous_members: 100, ..FRESH },
];

fn main() {
    let baseline = Case::new(Assignor::Range, FRESH);
    let cases = SHAPES.iter().flat_map(|shape| Assignor::ALL.map(|assignor| Case::new(assignor, *shape)));
    println!("{MEMBERS} members, {} partitions of {TOPICS} topics; best of {ROUNDS}", TOPICS * PARTITIONS);
    for case in cases {
        let (mut best, mut baseline_best) = (f64::MAX, f64::MAX);
        for _ in 0..ROUNDS {
            baseline_best = baseline_best.min(baseline.seconds());
            best = best.min(case.seconds());
        }
        let ratio = best / baseline_best;
        println!("{:<24}{:<20}{:>9.2} ms {ratio:>7.2} x range", case.shape.name, case.assignor.name(), best * 1e3);
    }
}

struct Case {
    assignor: Assignor,
    shape: Shape,
    topics: PartitionsPerTopic,
    members: Vec<JoinGroupResponseMember>,
}

impl Case {
    fn new(assignor: Assignor, shape: Shape) -> Self {
        let topics = topics(shape.has_racks);
        let members = |count: usize, previous: &[Vec<TopicPartition>]| -> Vec<JoinGroupResponseMember> {
            (0..count).map(|index| join_group_member(assignor, shape, index, previous.get(index))).collect()
        };
        let mut case = Self { assignor, shape, topics, members: members(MEMBERS, &[]) };
        if shape.previous_members > 0 {
            case.members = members(shape.previous_members, &[]);
            let previous: Vec<_> = case.assign().iter().map(decode_partitions).collect();
            case.members = members(MEMBERS, &previous);
        }
        case
    }

    fn assign(&self) -> Vec<Bytes> {
        let members = read_members(&self.members).expect("the subscriptions parse");
        let assigned = self
            .assignor
            .perform_assignment(&members, &self.topics)
            .expect("the owned partitions belong to these topics");
        assigned.into_iter().map(|member| member.assignment).collect()
    }

    fn seconds(&self) -> f64 {
        let start = Instant::now();
        black_box(self.assign());
        start.elapsed().as_secs_f64()
    }
}

fn decode_partitions(bytes: &Bytes) -> Vec<TopicPartition> {
    Assignment::decode(bytes).expect("it was just written").partitions
}

fn topic(number: usize) -> Arc<str> {
    format!("topic-{number:03}").into()
}

fn topics(has_racks: bool) -> PartitionsPerTopic {
    let replicas = |topic: usize, p: usize| {
        let rack = |replica: usize| Arc::from(RACKS[(topic + p + replica) % RACKS.len()]);
        if has_racks { vec![rack(0), rack(1)] } else { Vec::new() }
    };
    (0..TOPICS).map(|t| (topic(t), (0..PARTITIONS).map(|p| replicas(t, p)).collect())).collect()
}

/// Returns a member's JoinGroup data as the group leader receives it.
fn join_group_member(
    assignor: Assignor,
    shape: Shape,
    index: usize,
    previous: Option<&Vec<TopicPartition>>,
) -> JoinGroupResponseMember {
    let is_cooperative = assignor.protocol() == RebalanceProtocol::Cooperative;
    let last = LastAssignment { partitions: previous.cloned(), generation: if previous.is_some() { 7 } else { -1 } };
    let subscription = Subscription {
        topics: (0..TOPICS)
            .filter(|t| !shape.has_unequal_subscriptions || (t + index) % TOPICS < TOPICS / 2)
            .map(topic)
            .collect(),
        user_data: assignor.user_data(&last),
        owned_partitions: previous.filter(|_| is_cooperative).cloned().unwrap_or_default(),
        generation_id: previous.map(|_| 7),
        rack_id: shape.has_racks.then(|| RACKS[index % RACKS.len()].into()),
    };
    JoinGroupResponseMember::default()
        .with_member_id(StrBytes::from(format!("consumer-{index:04}")))
        .with_metadata(subscription.encode(CONSUMER_PROTOCOL_VERSION))
}
