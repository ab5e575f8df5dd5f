//! What the world knows about a trace event besides its hashed content: what a command means, why a leader was elected,
//! and which stall an acknowledgment ended.

use super::World;
use crate::base::reports::ElectionReason;
use crate::base::{EventId, HostId, OrdMap, SimTime, TopicPartition, Vector};
use crate::machine::events::{LeaderChoice, MachineEvent};
use crate::machine::{Fact, qualified_partition};
use std::any::Any;
use std::sync::Arc;

/// Beyond this many, the oldest annotations are dropped, so that a gateway can run indefinitely.
const MAX_ANNOTATIONS: usize = 100_000;

/// A parsed command. The world only stores it, because its type belongs to the script language. It's a `Statement`, the
/// `RequestFault` that fired, or the `String` of a generated command.
type ParsedCommand = Arc<dyn Any + Send + Sync>;

/// A command's script form, and what it was parsed into.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommandLine {
    pub(crate) text: Arc<str>,
    pub(crate) parsed: Option<ParsedCommand>,
    /// The line that was typed, if this is one of the commands that it runs.
    pub(crate) part_of: Option<Arc<str>>,
}

impl CommandLine {
    /// Returns a command that the world issues itself. The world has no parser, so it stores the text.
    pub(super) fn generated(text: String) -> Self {
        Self { text: text.as_str().into(), parsed: Some(Arc::new(text)), part_of: None }
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Annotation {
    Command(ParsedCommand),
    Election(ElectionReason),
    /// An acknowledgment ended the stall that started at this time.
    Resumption(SimTime),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Annotations {
    /// Sorted by event.
    entries: Vector<(EventId, Annotation)>,
    /// The leaders that controllers have chosen but not committed yet.
    choices: OrdMap<TopicPartition, Vec<(HostId, LeaderChoice)>>,
}

impl Annotations {
    pub(crate) fn get(&self, event: EventId) -> Option<&Annotation> {
        let (id, annotation) = self.entries.get(self.entries.partition_point(|(id, _)| *id < event))?;
        (*id == event).then_some(annotation)
    }

    pub(super) fn add(&mut self, event: EventId, annotation: Annotation) {
        if self.entries.len() == MAX_ANNOTATIONS {
            self.entries.pop_front();
        }
        self.entries.push_back((event, annotation));
    }

    /// Attaches an election's reason to the fact that reports its result.
    pub(super) fn on_fact(&mut self, event: EventId, host: HostId, fact: &Fact) {
        let Fact::PartitionChanged { partition, leader, partition_epoch, .. } = fact else { return };
        let Some(mut choices) = self.choices.remove(partition) else { return };

        // After a failover, the new controller either commits its predecessor's choice or makes its own.
        let decided = choices.extract_if(.., |(_, choice)| choice.partition_epoch <= *partition_epoch);
        let committed = decided
            .filter(|(_, choice)| choice.partition_epoch == *partition_epoch && Some(choice.leader) == *leader)
            .max_by_key(|(controller, _)| *controller == host);
        if let Some((_, choice)) = committed {
            self.add(event, Annotation::Election(choice.reason));
        }

        if !choices.is_empty() {
            self.choices.insert(partition.clone(), choices);
        }
    }
}

impl World {
    /// Records the events that a host's machine just reported.
    pub(super) fn record_machine_events(&mut self, host: HostId) {
        let (now, prefix) = (self.now(), self.prefix(self.cluster_of(host)).map(Arc::<str>::from));
        self.episodes.request_review(now);

        for event in std::mem::take(&mut self.machine_events) {
            match event {
                MachineEvent::LeaderChosen(tp, choice) => {
                    let tp = qualified_partition(prefix.as_deref(), &tp);
                    self.annotations.choices.entry(tp).or_default().push((host, choice));
                }
                MachineEvent::BrokerSessionExpired(broker, session) => self.blame_expired_session(broker, session),
                MachineEvent::FollowerLagged(tp, follower, timer) => {
                    self.blame_lagging_follower(host, &qualified_partition(prefix.as_deref(), &tp), follower, timer);
                }
                MachineEvent::GroupWriteTooLarge(tp) => {
                    self.note_oversized_write(qualified_partition(prefix.as_deref(), &tp))
                }
            }
        }
    }
}

/// Returns the controller's reason if an event gives a partition a new leader.
pub fn election_reason(world: &World, event: EventId) -> Option<ElectionReason> {
    match world.annotations.get(event)? {
        Annotation::Election(reason) => Some(*reason),
        Annotation::Command(_) | Annotation::Resumption(_) => None,
    }
}

/// If an acknowledgment ended a producer's stall, returns when that stall started.
pub fn stall_start(world: &World, event: EventId) -> Option<SimTime> {
    match world.annotations.get(event)? {
        Annotation::Resumption(start) => Some(*start),
        Annotation::Command(_) | Annotation::Election(_) => None,
    }
}
