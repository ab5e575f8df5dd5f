//! What the cluster's metadata says, told once.
//!
//! The leader of the metadata log tells what its committed records mean. A new leader cannot know how far the one
//! before it had come with that, and tells again what it may have left out; the world keeps what is new. A new
//! controller in ZooKeeper mode tells all that it has read, for the same reason.

use crate::base::{HostId, OrdMap};
use crate::machine::{Fact, ZkModeFact};
use std::sync::Arc;
use uuid::Uuid;

/// What has been told of one cluster.
#[derive(Clone, Debug)]
pub(super) enum Told {
    Log(ToldLog),
    Znodes(ToldZnodes),
}

impl Told {
    pub(super) fn new(has_zookeeper: bool) -> Self {
        if has_zookeeper { Self::Znodes(ToldZnodes::default()) } else { Self::Log(ToldLog::default()) }
    }

    /// Whether a fact says what has been said.
    pub(super) fn is_repeated(&mut self, host: HostId, fact: &Fact) -> bool {
        match self {
            Self::Log(told) => told.is_repeated(host, fact),
            Self::Znodes(told) => told.is_repeated(host, fact),
        }
    }
}

/// How far ZooKeeper's topics have been told.
#[derive(Clone, Debug, Default)]
pub(super) struct ToldZnodes {
    /// The last controller that has read them. One before it may still learn late that a write of its has worked.
    controller: Option<HostId>,
    /// Each topic's id, and the partition epoch of each of its partitions.
    topics: OrdMap<Arc<str>, (Uuid, OrdMap<i32, i32>)>,
}

impl ToldZnodes {
    fn is_repeated(&mut self, host: HostId, fact: &Fact) -> bool {
        match fact {
            Fact::ZkMode(ZkModeFact::ControllerReady { .. }) => self.controller = Some(host),
            Fact::TopicCreated { .. } | Fact::TopicDeleted { .. } | Fact::PartitionChanged { .. }
                if self.controller != Some(host) =>
            {
                return true;
            }
            Fact::TopicCreated { topic, id } if self.topics.get(topic).is_some_and(|(known, _)| known == id) => {
                return true;
            }
            Fact::TopicCreated { topic, id } => drop(self.topics.insert(topic.clone(), (*id, OrdMap::new()))),
            Fact::TopicDeleted { topic } => return self.topics.remove(topic).is_none(),
            Fact::PartitionChanged { partition, partition_epoch, .. } => {
                let Some((_, epochs)) = self.topics.get_mut(&partition.topic) else { return true };
                if epochs.get(&partition.partition).is_some_and(|known| known >= partition_epoch) {
                    return true;
                }
                epochs.insert(partition.partition, *partition_epoch);
            }
            _ => {}
        }
        false
    }
}

/// How far the metadata log has been told.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ToldLog {
    /// The batch that a host holds for committed and may be telling: its first offset and the one after its last.
    batch: Option<(HostId, i64, i64)>,
    /// Offset after the last batch that was told.
    end: i64,
    /// First offset of that batch.
    latest: i64,
}

impl ToldLog {
    fn is_repeated(&mut self, host: HostId, fact: &Fact) -> bool {
        match fact {
            Fact::MetadataCommitted { base_offset, last_offset, .. } => {
                self.batch = Some((host, *base_offset, last_offset + 1));
                false
            }
            Fact::TopicCreated { .. }
            | Fact::TopicDeleted { .. }
            | Fact::PartitionChanged { .. }
            | Fact::BrokerRegistered { .. }
            | Fact::BrokerFenced { .. }
            | Fact::BrokerUnfenced { .. }
            | Fact::ControlledShutdown { .. }
            | Fact::BrokerUnregistered { .. }
            | Fact::VotersChanged { .. } => {
                let (teller, base, end) = self.batch.expect("a batch is committed before its records are told");
                assert_eq!(teller, host, "a host tells what it has just taken in");
                if base >= self.end {
                    (self.latest, self.end) = (base, end);
                }
                base != self.latest
            }
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_leader_repeats_nothing() {
        let committed =
            |base_offset| Fact::MetadataCommitted { base_offset, last_offset: base_offset + 1, epoch: 0, crc: 0 };
        let fenced = |broker| Fact::BrokerFenced { broker };
        let mut told = Told::new(false);
        let mut hear = |host, fact: Fact| !told.is_repeated(HostId(host), &fact);
        assert!(hear(0, committed(4)) && hear(0, fenced(1)) && hear(0, fenced(2)));
        assert!(hear(0, committed(6)) && hear(0, fenced(3)));
        assert!(hear(1, committed(4)) && !hear(1, fenced(1)) && !hear(1, fenced(2)));
        assert!(hear(1, committed(8)) && hear(1, fenced(4)));
    }
}
