//! A rebalance trial: one change to a consumer group, run under each rebalance protocol.

use crate::{SimDuration, SimTime, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The ID of the group in a trial.
pub const TRIAL_GROUP: &str = "g";

const TOPIC: &str = "orders";

/// The session timeout and the heartbeat interval.
const TIMEOUTS: [SimDuration; 2] = [SimDuration::from_secs(6), SimDuration::from_secs(2)];

/// How long the group gets to form.
const GROUP_FORMATION_TIME: SimDuration = SimDuration::from_secs(25);

/// A rebalance protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Rebalancing {
    /// Classic: every member revokes all its partitions, and the group leader reassigns them.
    Eager,
    /// Classic: members revoke only the partitions that move, which takes an extra rebalance (KIP-429).
    Cooperative,
    /// The coordinator computes the assignment, and each member reconciles at its own pace (KIP-848).
    Consumer,
    /// Eager, but a member that restarts within its session timeout keeps its partitions without a rebalance (KIP-345).
    Static,
}

impl Rebalancing {
    /// Every protocol, oldest first.
    pub const ALL: [Self; 3] = [Self::Eager, Self::Cooperative, Self::Consumer];

    /// Everything that a trial compares.
    pub const COMPARED: [Self; 4] = [Self::Eager, Self::Cooperative, Self::Consumer, Self::Static];

    pub fn name(self) -> &'static str {
        match self {
            Self::Eager => "eager",
            Self::Cooperative => "cooperative",
            Self::Consumer => "consumer",
            Self::Static => "static",
        }
    }

    /// Returns the flags that make the consumer `name` use this protocol. `timeouts` are the session timeout and the
    /// heartbeat interval, which KIP-848 leaves to the brokers.
    pub fn flags(self, name: &str, timeouts: [SimDuration; 2]) -> String {
        let assignor = match self {
            Self::Consumer => return "--command-property group.protocol=consumer".into(),
            Self::Cooperative => "CooperativeStickyAssignor",
            Self::Eager | Self::Static => "RangeAssignor",
        };
        let [session, heartbeat] = timeouts.map(SimDuration::as_millis);
        let instance = format!(" --command-property group.instance.id={name}");
        format!(
            "--command-property partition.assignment.strategy=org.apache.kafka.clients.consumer.{assignor} \
             --command-property session.timeout.ms={session} --command-property heartbeat.interval.ms={heartbeat}{}",
            if self == Self::Static { &instance } else { "" }
        )
    }
}

/// A change in group membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemberChange {
    /// Another member joins.
    Joins,
    /// A member closes its consumer.
    Leaves,
    /// A member's process crashes.
    Dies,
    /// A member closes its consumer and starts again immediately.
    Restarts,
}

impl MemberChange {
    /// Returns the command that makes this change to the consumer `name`, or `join_command` if a new consumer joins.
    pub fn line(self, name: &str, join_command: String) -> String {
        match self {
            Self::Joins => join_command,
            Self::Leaves => format!("close {name}"),
            Self::Dies => format!("crash consumer {name}"),
            Self::Restarts => format!("restart consumer {name}"),
        }
    }
}

/// A group and the change to apply to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trial {
    pub change: MemberChange,
    /// The number of members before the change.
    pub members: u32,
    /// The number of partitions they consume.
    pub partitions: u32,
    pub seed: u64,
}

/// How a group behaved during a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrialResult {
    /// When the change happened.
    pub at: SimTime,
    /// When observation ended.
    pub until: SimTime,
    /// In partition order.
    pub partitions: Vec<PartitionOutcome>,
}

/// What happened to one partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionOutcome {
    pub partition: TopicPartition,
    /// The partition's successive consumers. The first entry starts before the change.
    pub readings: Vec<ConsumerInterval>,
    /// How long the partition had no consumer after the change.
    pub unread: SimDuration,
    /// How many of its records were reprocessed after the change.
    pub again: u64,
}

/// A period during which one consumer read a partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsumerInterval {
    pub consumer: Arc<str>,
    pub from: SimTime,
    /// `None` if the consumer is still reading.
    pub to: Option<SimTime>,
}

impl PartitionOutcome {
    /// Returns `true` if the partition ended up with a different consumer.
    pub fn has_moved(&self) -> bool {
        self.readings.first().map(|interval| &interval.consumer)
            != self.readings.last().map(|interval| &interval.consumer)
    }
}

impl TrialResult {
    /// Returns how long it took for every partition to reach its final consumer, or `None` if a partition has no
    /// consumer.
    pub fn settled(&self) -> Option<SimDuration> {
        let settled_at = |outcome: &PartitionOutcome| {
            outcome.readings.last().filter(|interval| interval.to.is_none()).map(|interval| interval.from)
        };
        let settle_times: Option<Vec<SimTime>> = self.partitions.iter().map(settled_at).collect();
        Some(settle_times?.into_iter().max().unwrap_or(self.at).max(self.at).since(self.at))
    }

    /// Returns the longest time that any partition went without a consumer.
    pub fn longest_unread(&self) -> SimDuration {
        self.partitions.iter().map(|outcome| outcome.unread).max().unwrap_or_default()
    }
}

impl Trial {
    /// Returns the script that runs up to the change.
    pub fn script(&self, protocol: Rebalancing) -> String {
        let mut text = trial_cluster(TIMEOUTS);
        let partitions = self.partitions;
        text += &format!(
            "\nkafka-topics.sh --create --topic {TOPIC} --partitions {partitions} --replication-factor 3\n\
             producer p1 --topic {TOPIC} --rate {}/s --keys uniform:{}\n",
            5 * partitions,
            20 * partitions,
        );
        for n in 1..=self.members {
            text += &format!("{}\n", consumer_command(n, protocol));
        }
        text + &format!("run {GROUP_FORMATION_TIME}\n")
    }

    /// Returns the command that makes the change.
    pub fn line(&self, protocol: Rebalancing) -> String {
        self.change.line("c1", consumer_command(self.members + 1, protocol))
    }
}

/// Returns the `cluster` line for a trial with this session timeout and heartbeat interval.
pub fn trial_cluster(timeouts: [SimDuration; 2]) -> String {
    let mut text = "cluster --brokers 3 --controllers 3 --set offsets.topic.num.partitions=1".to_owned();
    for (config, duration) in ["session.timeout.ms", "heartbeat.interval.ms"].into_iter().zip(timeouts) {
        for bound in ["", "min.", "max."] {
            text += &format!(" --set group.consumer.{bound}{config}={}", duration.as_millis());
        }
    }
    text
}

fn consumer_command(n: u32, protocol: Rebalancing) -> String {
    let flags = protocol.flags(&format!("c{n}"), TIMEOUTS);
    format!("consumer c{n} --topic {TOPIC} --group {TRIAL_GROUP} --command-property auto.offset.reset=earliest {flags}")
}
