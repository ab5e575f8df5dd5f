//! A rebalance trial: one change to a consumer group, run under each rebalance protocol.

use crate::{SimDuration, SimTime, TopicPartition};
use serde::{Deserialize, Serialize};
use std::fmt::Write as _;
use std::sync::Arc;

/// The group of a trial, and its topic.
pub const TRIAL_GROUP: &str = "g";

const TOPIC: &str = "orders";

/// How long a group has to form, and how long it is watched after the change.
const FORMING: SimDuration = SimDuration::from_secs(25);

/// How a group rebalances.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Rebalancing {
    /// Classic: all members give up everything, and one of them deals it out again.
    Eager,
    /// Classic: members give up only what moves, in a rebalance more (KIP-429).
    Cooperative,
    /// The coordinator assigns, and each member follows in its own time (KIP-848).
    Consumer,
}

impl Rebalancing {
    /// All of them, the oldest first.
    pub const ALL: [Self; 3] = [Self::Eager, Self::Cooperative, Self::Consumer];

    /// Its name in a word.
    pub fn name(self) -> &'static str {
        match self {
            Self::Eager => "eager",
            Self::Cooperative => "cooperative",
            Self::Consumer => "consumer",
        }
    }

    /// The flags that make a consumer rebalance so.
    fn flags(self) -> &'static str {
        match self {
            Self::Eager => {
                "--consumer-property partition.assignment.strategy=org.apache.kafka.clients.consumer.RangeAssignor \
                 --consumer-property session.timeout.ms=6000 --consumer-property heartbeat.interval.ms=2000"
            }
            Self::Cooperative => {
                "--consumer-property \
                 partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor \
                 --consumer-property session.timeout.ms=6000 --consumer-property heartbeat.interval.ms=2000"
            }
            Self::Consumer => "--consumer-property group.protocol=consumer",
        }
    }
}

/// What happens to the group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemberChange {
    /// Another member joins.
    Joins,
    /// A member closes its consumer.
    Leaves,
    /// A member's process dies.
    Dies,
}

/// A group, and what happens to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trial {
    /// What happens.
    pub change: MemberChange,
    /// How many members the group has before.
    pub members: u32,
    /// How many partitions they read.
    pub partitions: u32,
    /// The seed.
    pub seed: u64,
}

/// How a group went through a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Course {
    /// When the change happened.
    pub at: SimTime,
    /// Until when the group was watched.
    pub until: SimTime,
    /// Its partitions in order.
    pub partitions: Vec<Fate>,
}

/// What became of a partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fate {
    /// The partition.
    pub partition: TopicPartition,
    /// Who read it from when to when, in order; the first reading goes back to before the change.
    pub readings: Vec<Reading>,
    /// How long nobody read it since the change.
    pub unread: SimDuration,
    /// How many of its records were worked on again since the change.
    pub again: u64,
}

/// For how long a consumer read a partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    /// The consumer's name.
    pub consumer: Arc<str>,
    /// From when.
    pub from: SimTime,
    /// Until when; none: it still does.
    pub to: Option<SimTime>,
}

impl Fate {
    /// Whether another consumer reads it than before.
    pub fn has_moved(&self) -> bool {
        self.readings.first().map(|reading| &reading.consumer) != self.readings.last().map(|reading| &reading.consumer)
    }
}

impl Course {
    /// How long it took until every partition had the reader that it kept; none if one has none.
    pub fn settled(&self) -> Option<SimDuration> {
        let last =
            |fate: &Fate| fate.readings.last().filter(|reading| reading.to.is_none()).map(|reading| reading.from);
        let all: Option<Vec<SimTime>> = self.partitions.iter().map(last).collect();
        Some(all?.into_iter().max().unwrap_or(self.at).max(self.at).since(self.at))
    }

    /// The longest time for which nobody read one of its partitions.
    pub fn longest_unread(&self) -> SimDuration {
        self.partitions.iter().map(|fate| fate.unread).max().unwrap_or_default()
    }
}

impl Trial {
    /// The scenario up to the change.
    pub fn script(&self, how: Rebalancing) -> String {
        let mut text = "cluster --brokers 3 --controllers 3 --set offsets.topic.num.partitions=1".to_owned();
        let timeouts = ["session.timeout.ms=6000", "min.session.timeout.ms=6000"];
        let beats = ["heartbeat.interval.ms=2000", "min.heartbeat.interval.ms=2000"];
        for config in timeouts.into_iter().chain(beats) {
            write!(text, " --set group.consumer.{config}").expect("a string takes every text");
        }
        let partitions = self.partitions;
        text += &format!(
            "\nkafka-topics.sh --create --topic {TOPIC} --partitions {partitions} --replication-factor 3\n\
             producer p1 --topic {TOPIC} --rate {}/s --keys uniform:{}\n",
            5 * partitions,
            20 * partitions,
        );
        (1..=self.members).for_each(|n| text += &format!("{}\n", member(n, how)));
        text + &format!("run {FORMING}\n")
    }

    /// The line that changes the group.
    pub fn line(&self, how: Rebalancing) -> String {
        match self.change {
            MemberChange::Joins => member(self.members + 1, how),
            MemberChange::Leaves => "close c1".into(),
            MemberChange::Dies => "crash consumer c1".into(),
        }
    }
}

fn member(n: u32, how: Rebalancing) -> String {
    let flags = how.flags();
    format!(
        "consumer c{n} --topic {TOPIC} --group {TRIAL_GROUP} --consumer-property auto.offset.reset=earliest {flags}"
    )
}
