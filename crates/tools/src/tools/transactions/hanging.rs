//! Implements `kafka-transactions.sh find-hanging`, which finds transactions that are open in a partition's log but
//! that no coordinator will ever end.

use super::super::arguments::Arguments;
use super::super::out::Out;
use super::super::topics::PARTITION_LIMIT;
use super::{exit_with_cause, exit_with_error};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::client::admin::{ActiveProducer, Admin, Step, TransactionDescription, TransactionFilter, caught};
use crate::wire::ErrorCode;

/// The number of partitions per DescribeProducers call.
const MAX_BATCH_SIZE: usize = 500;

/// The default for `--max-transaction-timeout`.
const MAX_TIMEOUT_MINUTES: i64 = 15;

/// A transaction that is open in a partition.
type OpenProducerTransaction = (TopicPartition, ActiveProducer);

pub(super) fn find(arguments: &Arguments, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
    let (topic, broker) = (arguments.value_of("--topic"), arguments.number("--broker-id").map(|id| id as i32));
    let partition = arguments.number("--partition").map(|index| index as i32);
    if topic.is_none() && broker.is_none() {
        let message =
            "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search";
        return Err(exit_with_error(message, out));
    }
    if partition.is_some() && topic.is_none() {
        return Err(exit_with_error("The --partition argument requires --topic to be provided", out));
    }
    let partitions = match topic.zip(partition) {
        Some((topic, partition)) => vec![TopicPartition::new(topic, partition)],
        None => partitions_to_search(topic, broker, admin, out)?,
    };
    let timeout_ms = arguments.number("--max-transaction-timeout").unwrap_or(MAX_TIMEOUT_MINUTES) * 60_000;
    let open = find_overdue_transactions(&partitions, broker, timeout_ms, admin, out)?;
    let hanging = match open.is_empty() {
        true => open,
        false => find_hanging_transactions(open, admin, out)?,
    };
    print(&hanging, admin.clock().1, out);
    Ok(0)
}

/// Returns the partitions to search, optionally limited to one topic and one broker.
fn partitions_to_search(
    topic: Option<&str>,
    broker: Option<i32>,
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<Vec<TopicPartition>> {
    let topics: SortedSet<String> = match topic {
        Some(topic) => SortedSet::from([topic.to_owned()]),
        None => {
            let listed = caught(admin.list_topics(true))?
                .map_err(|error| exit_with_cause("Failed to list topics", &error, out))?;
            listed.into_iter().map(|topic| topic.name).collect()
        }
    };
    let described = caught(admin.describe_all_topics(&topics, PARTITION_LIMIT))?
        .map_err(|error| exit_with_cause(&format!("Failed to describe {} topics", topics.len()), &error, out))?;
    let mut partitions = Vec::new();
    for topic in &described {
        let is_on_broker = |replicas: &[i32]| broker.is_none_or(|broker| replicas.contains(&broker));
        let hosted = topic.partitions.iter().filter(|partition| is_on_broker(&partition.replicas));
        partitions.extend(hosted.map(|partition| TopicPartition::new(&*topic.name, partition.partition)));
    }
    Ok(partitions)
}

/// Returns the transactions that have been open for longer than the maximum timeout.
fn find_overdue_transactions(
    partitions: &[TopicPartition],
    broker: Option<i32>,
    timeout_ms: i64,
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<Vec<OpenProducerTransaction>> {
    let mut overdue = Vec::new();
    for batch in partitions.chunks(MAX_BATCH_SIZE) {
        let described = admin.describe_producers(&batch.iter().cloned().collect(), broker)?;
        let now_ms = admin.clock().1;
        for (tp, producers) in described {
            let producers = producers.map_err(|error| {
                let target = broker.map_or_else(|| "Optional.empty".into(), |broker| format!("Optional[{broker}]"));
                exit_with_cause(
                    &format!("Failed to describe producers for {} partitions on broker {target}", batch.len()),
                    &error,
                    out,
                )
            })?;
            let is_overdue = |producer: &ActiveProducer| {
                producer.transaction_start.is_some() && now_ms - producer.last_timestamp_ms > timeout_ms
            };
            overdue.extend(producers.into_iter().filter(is_overdue).map(|producer| (tp.clone(), producer)));
        }
    }
    Ok(overdue)
}

/// Returns the transactions that no coordinator is going to write a marker for.
fn find_hanging_transactions(
    open: Vec<OpenProducerTransaction>,
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<Vec<OpenProducerTransaction>> {
    let producer_ids: SortedSet<i64> = open.iter().map(|(_, producer)| producer.producer_id).collect();
    let count = producer_ids.len();
    let filter = TransactionFilter { producer_ids, ..TransactionFilter::default() };
    let listed = caught(admin.list_transactions(&filter))?
        .map_err(|error| exit_with_cause(&format!("Failed to list transactions for {count} producers"), &error, out))?;
    let ids: SortedMap<i64, String> =
        listed.into_values().flatten().map(|listing| (listing.producer_id, listing.id)).collect();
    let mut descriptions: SortedMap<String, TransactionDescription> = SortedMap::new();
    for (id, description) in admin.describe_transactions(ids.values().cloned().collect())? {
        match description {
            Ok(description) => {
                descriptions.insert(id, description);
            }
            Err(error) if error.is(ErrorCode::TRANSACTIONAL_ID_NOT_FOUND) => {}
            Err(error) => {
                return Err(exit_with_cause(&format!("Failed to describe {} transactions", ids.len()), &error, out));
            }
        }
    }
    let will_complete = |(tp, producer): &OpenProducerTransaction| {
        let id = ids.get(&producer.producer_id);
        id.and_then(|id| descriptions.get(id)).is_some_and(|description| description.partitions.contains(tp))
    };
    Ok(open.into_iter().filter(|open| !will_complete(open)).collect())
}

fn print(hanging: &[OpenProducerTransaction], now_ms: i64, out: &mut Out) {
    let row = |(tp, producer): &OpenProducerTransaction| {
        [
            tp.topic.to_string(),
            tp.partition.to_string(),
            producer.producer_id.to_string(),
            producer.epoch.to_string(),
            producer.coordinator_epoch.unwrap_or(-1).to_string(),
            producer.transaction_start.unwrap_or(-1).to_string(),
            producer.last_timestamp_ms.to_string(),
            ((now_ms - producer.last_timestamp_ms) / 60_000).to_string(),
        ]
    };
    let columns = [
        "Topic",
        "Partition",
        "ProducerId",
        "ProducerEpoch",
        "CoordinatorEpoch",
        "StartOffset",
        "LastTimestamp",
        "Duration(min)",
    ];
    out.table(&columns, &hanging.iter().map(row).collect::<Vec<_>>());
}
