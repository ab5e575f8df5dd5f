//! Deduplicates metadata facts, so each change appears in the trace once.
//!
//! The metadata log's leader reports a fact for each committed record. A new leader can't know how far its predecessor
//! got, so it repeats anything that might have been missed, and the world drops the duplicates. For the same reason, a
//! new controller in ZooKeeper mode reports everything that it reads.

use crate::base::{HostId, OrdMap};
use crate::machine::{Fact, ZkModeFact};
use std::sync::Arc;
use uuid::Uuid;

/// The metadata that has already been reported for one cluster.
#[derive(Clone, Debug)]
pub(super) enum ReportedMetadata {
    Log(ReportedLog),
    Znodes(ReportedZnodes),
}

impl ReportedMetadata {
    pub(super) fn new(has_zookeeper: bool) -> Self {
        if has_zookeeper { Self::Znodes(ReportedZnodes::default()) } else { Self::Log(ReportedLog::default()) }
    }

    /// Returns `true` if a fact has already been reported.
    pub(super) fn is_repeated(&mut self, host: HostId, fact: &Fact) -> bool {
        match self {
            Self::Log(reported) => reported.is_repeated(host, fact),
            Self::Znodes(reported) => reported.is_repeated(host, fact),
        }
    }
}

/// The topic metadata already reported in ZooKeeper mode.
#[derive(Clone, Debug, Default)]
pub(super) struct ReportedZnodes {
    /// The latest controller to load the topics. An earlier controller may still get a late response saying that its
    /// write succeeded.
    controller: Option<HostId>,
    /// Each topic's ID and partition epochs.
    topics: OrdMap<Arc<str>, (Uuid, OrdMap<i32, i32>)>,
}

impl ReportedZnodes {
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
            Fact::TopicCreated { topic, id } => {
                self.topics.insert(topic.clone(), (*id, OrdMap::new()));
            }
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

/// How much of the metadata log has been reported.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReportedLog {
    /// The committed batch that a host may be reporting: its first offset, and the offset after its last.
    batch: Option<(HostId, i64, i64)>,
    /// The offset after the last reported batch.
    end_offset: i64,
    /// The first offset of that batch.
    last_base_offset: i64,
}

impl ReportedLog {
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
                let (reporter, base, end) = self.batch.expect("a batch is committed before its records are reported");
                assert_eq!(reporter, host, "a host only reports the batch that it just committed");
                if base >= self.end_offset {
                    self.last_base_offset = base;
                    self.end_offset = end;
                }
                base != self.last_base_offset
            }
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drops_facts_that_a_new_leader_repeats() {
        let committed =
            |base_offset| Fact::MetadataCommitted { base_offset, last_offset: base_offset + 1, epoch: 0, crc: 0 };
        let fenced = |broker| Fact::BrokerFenced { broker };
        let mut reported = ReportedMetadata::new(false);
        let mut is_new = |host, fact: Fact| !reported.is_repeated(HostId(host), &fact);
        assert!(is_new(0, committed(4)) && is_new(0, fenced(1)) && is_new(0, fenced(2)));
        assert!(is_new(0, committed(6)) && is_new(0, fenced(3)));
        assert!(is_new(1, committed(4)) && !is_new(1, fenced(1)) && !is_new(1, fenced(2)));
        assert!(is_new(1, committed(8)) && is_new(1, fenced(4)));
    }
}
