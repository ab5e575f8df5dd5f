//! The cast: which actors and messages the stage shows.

use crate::base::{SimTime, TopicPartition};
use crate::presentation::Subject;
use crate::scene::{Channel, Signal};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A client that has a place on the stage even before it starts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Actor {
    pub name: Arc<str>,
    /// Whether it's a consumer.
    pub reads: bool,
    pub group: Option<Arc<str>>,
}

/// What the stage shows. A cast lists what to hide, so anything that the user adds later still appears.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cast {
    /// The clients that the run is going to start.
    pub expected: Vec<Actor>,
    /// The clients and topics to leave out.
    pub hidden: Vec<Arc<str>>,
    /// If there are any, the only partitions to show of their topics. They may belong to internal topics.
    pub partitions: Vec<TopicPartition>,
    /// The controller or ZooKeeper, with each broker's heartbeats and session timer.
    pub controller: bool,
    /// One card for each controller or ZooKeeper server, and their votes.
    pub voters: bool,
    /// Follower replicas and their fetches.
    pub followers: bool,
    /// Metadata requests from clients.
    pub metadata: bool,
    /// Group coordinators, and their members' heartbeats and rebalances.
    pub coordinator: bool,
    /// Committed offsets.
    pub commits: bool,
    /// The records that each consumer has processed.
    pub history: bool,
    /// Log segments, and when they expire.
    pub segments: bool,
    pub racks: bool,
    /// Labels each follower that is in the ISR.
    pub isr: bool,
    /// Shows a killed client as a program that exited without closing.
    pub exits: bool,
    /// The database, with each table's last rows.
    pub database: bool,
    /// The newest record's key, value, timestamp, and headers, if there is only one partition.
    pub fields: bool,
    /// Hides roles, groups, internal topics, faults, and messages, for a learner who is looking for the cause of a problem.
    pub from_outside: bool,
    /// How many records of a partition should fit, or 0 for the default.
    pub records: u32,
    /// Whether a share consumer has started. Only the library's users read this.
    pub shares: bool,
    /// The records that were sent, in order.
    pub sent: bool,
    /// Whether processing a record again can be what the lesson wants.
    pub replay: bool,
    /// The consumers for which it is, even without `replay`.
    pub replayers: Vec<Arc<str>>,
    /// Marks a record that has the same key and value as an earlier one in its log.
    pub duplicates: bool,
    /// Producer IDs and sequence numbers.
    pub sequences: bool,
    /// Whether records are labeled with their keys instead of their values.
    pub keys: bool,
    /// The time after which the scene's readouts appear. Before a prediction, they could give its answer away.
    pub readouts: Option<SimTime>,
    /// When the part of the run that gets a verdict started. Earlier losses and duplicates fade into the background.
    pub judged_from: Option<SimTime>,
    /// What had already gone wrong at the end of the tour: calls such as `duplicates(billing)`, with their values.
    pub baselines: Vec<(String, u64)>,
}

impl Cast {
    /// Returns the sandbox's cast.
    pub fn everyone() -> Self {
        Self { controller: true, followers: true, metadata: true, coordinator: true, ..Self::default() }
    }

    /// Returns the cast that explains one partition, topic, or group.
    pub fn around(subject: &Subject) -> Self {
        let none = Self::default();
        match subject {
            Subject::Partition(tp) => {
                Self { partitions: vec![tp.clone()], controller: true, followers: true, metadata: true, ..none }
            }
            Subject::Group(_) => Self { coordinator: true, commits: true, ..none },
            Subject::Topic(_) => none,
        }
    }

    /// Returns the cast for a lesson's challenge, which starts at `from` and may have its own subject.
    pub fn for_challenge(&self, subject: Option<&Subject>, from: SimTime) -> Self {
        Self {
            judged_from: Some(from),
            readouts: Some(SimTime::ZERO),
            ..subject.map_or_else(|| self.clone(), Self::around)
        }
    }

    /// Returns the cast for the two runs of "See when you'd be right".
    pub fn for_comparison(&self) -> Self {
        Self { baselines: Vec::new(), ..self.for_challenge(None, SimTime::ZERO) }
    }

    /// Returns whether messages of this kind are drawn below the Expert level, given that both of their ends are on the
    /// stage.
    pub fn carries(&self, channel: Channel, signal: Signal) -> bool {
        signal != Signal::Routine
            && !self.from_outside
            && match channel {
                Channel::Data | Channel::Transactions | Channel::Other => true,
                Channel::Replication => self.followers,
                Channel::Controller | Channel::Quorum => self.controller,
                Channel::Metadata => self.metadata,
                Channel::Group => self.coordinator && (self.commits || signal != Signal::Offsets),
            }
    }
}
