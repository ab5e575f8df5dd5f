//! What a controller logs about brokers and topics.

use crate::cluster::{Controller, LeaderRecoveryState};
use crate::machine::Ctx;
use crate::machine::logging::loggers::{CLUSTER_CONTROL, REPLICATION_CONTROL};
use crate::machine::logging::{Value, log};
use crate::wire::messages::{CreateTopicsRequest, CreateTopicsResponse};
use crate::wire::metadata_records::PartitionChangeRecord;
use crate::wire::{ErrorCode, MetadataRecord, VersionedRecord};

/// Logs a record that is about to be applied to `metadata`. Standby controllers do this too.
pub(super) fn log_replay(record: &MetadataRecord, metadata: &Controller, ctx: &mut Ctx<'_>) {
    match record {
        MetadataRecord::Topic(r) => log!(
            ctx,
            Info,
            REPLICATION_CONTROL,
            "Replayed TopicRecord for topic {} with topic ID {}.",
            r.name,
            r.topic_id
        ),
        MetadataRecord::RemoveTopic(r) => log!(
            ctx,
            Info,
            REPLICATION_CONTROL,
            "Replayed RemoveTopicRecord for topic {} with ID {}.",
            metadata.topics().by_id(r.topic_id).map(|topic| &topic.name),
            r.topic_id
        ),
        MetadataRecord::BrokerRegistrationChange(r) => log!(
            ctx,
            Info,
            CLUSTER_CONTROL,
            "Replayed BrokerRegistrationChangeRecord modifying the registration for broker {}: \
             BrokerRegistrationChangeRecord(brokerId={}, brokerEpoch={}, fenced={}, inControlledShutdown={}, \
             logDirs=[{}])",
            r.broker_id,
            r.broker_id,
            r.broker_epoch,
            i32::from(r.fenced),
            i32::from(r.in_controlled_shutdown),
            Value::list(", ", &r.log_dirs)
        ),
        MetadataRecord::PartitionChange(r)
            if LeaderRecoveryState::from_value(r.leader_recovery_state) == Some(LeaderRecoveryState::Recovering) =>
        {
            log_unclean_election(r, metadata, ctx)
        }
        _ => {}
    }
}

fn log_unclean_election(change: &PartitionChangeRecord, metadata: &Controller, ctx: &mut Ctx<'_>) {
    let Some(topic) = metadata.topics().by_id(change.topic_id) else { return };
    let Some(before) = topic.partitions.get(&change.partition_id) else { return };
    let describe_change = |pattern, old: &[i32], new: &Option<Vec<i32>>| {
        let new = new.as_deref().filter(|new| *new != old);
        Value::list("", new.map(|new| Value::of(pattern, &[&Value::list(", ", old), &Value::list(", ", new)])))
    };
    log!(
        ctx,
        Info,
        REPLICATION_CONTROL,
        "UNCLEAN partition change for {}-{} with topic ID {}: {}leader: {} -> {}, leaderRecoveryState: RECOVERED -> \
         RECOVERING, leaderEpoch: {} -> {}, {}{}partitionEpoch: {} -> {}",
        topic.name,
        change.partition_id,
        change.topic_id,
        describe_change("isr: [{}] -> [{}], ", &before.isr, &change.isr),
        before.leader,
        change.leader,
        before.leader_epoch,
        before.leader_epoch + 1,
        describe_change("elr: [{}] -> [{}], ", &before.elr, &change.eligible_leader_replicas),
        describe_change("lastKnownElr: [{}] -> [{}], ", &before.last_known_elr, &change.last_known_elr),
        before.partition_epoch,
        before.partition_epoch + 1
    );
}

/// Logs a session timeout, given the records that it produced.
pub(super) fn log_fencing(records: &[VersionedRecord], ctx: &mut Ctx<'_>) {
    let (id, epoch) = match records.last().map(|last| &last.record) {
        Some(MetadataRecord::BrokerRegistrationChange(r)) => (r.broker_id, r.broker_epoch),
        Some(MetadataRecord::FenceBroker(r)) => (r.id, r.epoch),
        _ => return,
    };
    log!(ctx, Info, REPLICATION_CONTROL, "Fencing broker {} at epoch {} because its session has timed out.", id, epoch);
}

pub(super) fn log_create_topics(request: &CreateTopicsRequest, response: &CreateTopicsResponse, ctx: &mut Ctx<'_>) {
    let results = request.topics.iter().filter_map(|topic| {
        let result = response.topics.iter().find(|result| result.name == topic.name)?;
        let result = match ErrorCode(result.error_code) {
            ErrorCode::NONE => Value::of("SUCCESS", &[]),
            error => Value::of("{} ({})", &[&error, &result.error_message]),
        };
        let assignments = topic.assignments.iter().map(|assignment| {
            let brokers = Value::list(", ", assignment.broker_ids.iter().map(|id| id.0));
            Value::of(
                "CreatableReplicaAssignment(partitionIndex={}, brokerIds=[{}])",
                &[&assignment.partition_index, &brokers],
            )
        });
        let configs = topic
            .configs
            .iter()
            .map(|config| Value::of("CreatableTopicConfig(name='{}', value='{}')", &[&config.name, &config.value]));
        let (assignments, configs) = (Value::list(", ", assignments), Value::list(", ", configs));
        Some(Value::of(
            "CreatableTopic(name='{}', numPartitions={}, replicationFactor={}, assignments=[{}], configs=[{}]): {}",
            &[&topic.name.0, &topic.num_partitions, &topic.replication_factor, &assignments, &configs, &result],
        ))
    });
    if !request.validate_only {
        log!(ctx, Info, REPLICATION_CONTROL, "CreateTopics result(s): {}", Value::list(", ", results));
    }
}
