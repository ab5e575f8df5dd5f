//! Converts metadata records into facts for the trace.

use crate::base::TopicPartition;
use crate::cluster::config_defs::{is_simulated_config, is_simulated_quota};
use crate::cluster::{Controller, ResourceType};
use crate::machine::Fact;
use crate::wire::MetadataRecord;
use uuid::Uuid;

/// Replays the record at `offset` and returns a fact that describes the change, if there is one.
pub(super) fn metadata_facts(record: &MetadataRecord, metadata: &mut Controller, offset: i64) -> Option<Fact> {
    let removed = match record {
        MetadataRecord::RemoveTopic(r) => metadata.topics().by_id(r.topic_id).map(|topic| topic.name.clone()),
        _ => None,
    };
    metadata.replay(record, offset);
    match record {
        MetadataRecord::RegisterBroker(r) => {
            Some(Fact::BrokerRegistered { broker: r.broker_id, epoch: r.broker_epoch })
        }
        MetadataRecord::UnregisterBroker(r) => Some(Fact::BrokerUnregistered { broker: r.broker_id }),
        MetadataRecord::FenceBroker(r) => Some(Fact::BrokerFenced { broker: r.id }),
        MetadataRecord::UnfenceBroker(r) => Some(Fact::BrokerUnfenced { broker: r.id }),
        MetadataRecord::BrokerRegistrationChange(r) => match (r.fenced, r.in_controlled_shutdown) {
            (1, _) => Some(Fact::BrokerFenced { broker: r.broker_id }),
            (-1, _) => Some(Fact::BrokerUnfenced { broker: r.broker_id }),
            (_, 1) => Some(Fact::ControlledShutdown { broker: r.broker_id }),
            _ => None,
        },
        MetadataRecord::Topic(r) => Some(Fact::TopicCreated { topic: r.name.as_str().into(), id: r.topic_id }),
        MetadataRecord::Config(r) if r.value.is_some() => {
            let is_simulated =
                ResourceType::from_value(r.resource_type).is_some_and(|kind| is_simulated_config(kind, &r.name));
            (!is_simulated).then(|| Fact::ConfigNotBuilt { name: r.name.as_str().into() })
        }
        MetadataRecord::ClientQuota(r) if !r.remove && !is_simulated_quota(&r.key) => {
            Some(Fact::ConfigNotBuilt { name: r.key.as_str().into() })
        }
        MetadataRecord::RemoveTopic(_) => removed.map(|topic| Fact::TopicDeleted { topic }),
        MetadataRecord::Partition(r) => partition_fact(r.topic_id, r.partition_id, metadata),
        MetadataRecord::PartitionChange(r) => partition_fact(r.topic_id, r.partition_id, metadata),
        _ => None,
    }
}

fn partition_fact(topic_id: Uuid, index: i32, metadata: &Controller) -> Option<Fact> {
    let topic = metadata.topics().by_id(topic_id)?;
    Some(topic.partitions.get(&index)?.changed_fact(TopicPartition::new(topic.name.clone(), index)))
}
