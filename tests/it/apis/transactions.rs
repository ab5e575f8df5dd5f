//! Tests transactions on the partition leader: markers, what `read_committed` consumers see while a transaction is
//! open, and DescribeProducers.

use super::*;
use kafka_terrarium::sim::Applied;
use kafka_terrarium::wire::messages::describe_producers_request::TopicRequest;
use kafka_terrarium::wire::messages::describe_producers_response::ProducerState;
use kafka_terrarium::wire::messages::fetch_response::PartitionData;
use kafka_terrarium::wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use kafka_terrarium::wire::messages::{DescribeProducersRequest, WriteTxnMarkersRequest};

/// The timestamp of the test records. With a much older one, appending a marker would roll the segment.
const RECORD_TIMESTAMP_MS: i64 = ClusterSpec::DEFAULT_START_MS;

/// Connects to a broker that accepts transactional writes from older producers without verifying them with the
/// coordinator.
fn connect() -> Client {
    let mut spec = ClusterSpec::single();
    spec.configs.push(("transaction.partition.verification.enable".into(), "false".into()));
    Client::connect_to(spec)
}

/// Writes `count` records in a producer's transaction, or non-transactional records if the epoch is -1.
pub(super) fn write(client: &mut Client, (producer_id, epoch): (i64, i16), base_sequence: i32, count: usize) -> i64 {
    let records =
        vec![Record { timestamp_ms: RECORD_TIMESTAMP_MS, value: Some("v".into()), ..Record::default() }; count];
    let batch = records::build(&records);
    let stamp = ProducerStamp { producer_id, epoch, base_sequence };
    let batch = if epoch < 0 { batch } else { records::in_transaction(&records::restamp(&batch, stamp)) };
    let RequestKind::Produce(body) = produce_body(11, -1, client.topic_id(), batch) else { unreachable!() };
    let id = (epoch >= 0).then(|| TransactionalId(StrBytes::from_static_str("tx")));
    let body = RequestKind::Produce(body.with_transactional_id(id));
    let ResponseKind::Produce(response) = client.request(ApiKey::Produce, 11, body) else { panic!("Produce") };
    let response = &response.responses[0].partition_responses[0];
    assert_eq!(ErrorCode(response.error_code), ErrorCode::NONE);
    response.base_offset
}

pub(super) fn markers(
    (producer_id, epoch): (i64, i16),
    is_commit: bool,
    coordinator_epoch: i32,
    partition: i32,
) -> RequestKind {
    let topic = WritableTxnMarkerTopic::default().with_name(orders()).with_partition_indexes(vec![partition]);
    let marker = WritableTxnMarker::default()
        .with_producer_id(ProducerId(producer_id))
        .with_producer_epoch(epoch)
        .with_transaction_result(is_commit)
        .with_coordinator_epoch(coordinator_epoch)
        .with_topics(vec![topic]);
    RequestKind::WriteTxnMarkers(WriteTxnMarkersRequest::default().with_markers(vec![marker]))
}

pub(super) fn write_markers(client: &mut Client, markers: RequestKind) -> ErrorCode {
    let ResponseKind::WriteTxnMarkers(response) = client.request(ApiKey::WriteTxnMarkers, 1, markers) else { panic!() };
    ErrorCode(response.markers[0].topics[0].partitions[0].error_code)
}

fn committed_fetch(client: &Client, offset: i64, max_wait_ms: i32) -> RequestKind {
    let RequestKind::Fetch(body) = fetch_body(12, client.topic_id(), offset, -1) else { unreachable!() };
    let body = body.with_isolation_level(1).with_max_wait_ms(max_wait_ms).with_replica_id(BrokerId(-1));
    RequestKind::Fetch(body.with_session_epoch(-1))
}

fn fetch(client: &mut Client, offset: i64) -> PartitionData {
    let body = committed_fetch(client, offset, 0);
    let ResponseKind::Fetch(response) = client.request(ApiKey::Fetch, 12, body) else { panic!("Fetch") };
    response.responses[0].partitions[0].clone()
}

/// Returns the producer ID and first offset of each aborted transaction in a response.
fn aborted(response: &PartitionData) -> Vec<(i64, i64)> {
    let transactions = response.aborted_transactions.as_ref().expect("read_committed gets the aborted transactions");
    transactions.iter().map(|it| (it.producer_id.0, it.first_offset)).collect()
}

fn base_offsets(response: &PartitionData) -> Vec<i64> {
    let records = response.records.clone().unwrap_or_default();
    records::split(records).unwrap().iter().map(|(header, _)| header.base_offset).collect()
}

fn latest_offset(client: &mut Client, isolation_level: i8) -> i64 {
    let partition = ListOffsetsPartition::default().with_timestamp(-1).with_current_leader_epoch(-1);
    let topic = ListOffsetsTopic::default().with_name(orders()).with_partitions(vec![partition]);
    let body = ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![topic]);
    let body = RequestKind::ListOffsets(body.with_isolation_level(isolation_level));
    let ResponseKind::ListOffsets(response) = client.request(ApiKey::ListOffsets, 7, body) else { panic!() };
    response.topics[0].partitions[0].offset
}

#[test]
fn read_committed_consumers_wait_for_the_marker() {
    let mut client = connect();
    assert_eq!(write(&mut client, (7, 0), 0, 2), 0);
    assert_eq!(write(&mut client, (-1, -1), -1, 1), 2);
    let open = fetch(&mut client, 0);
    assert_eq!(
        (open.high_watermark, open.last_stable_offset, base_offsets(&open), aborted(&open)),
        (3, 0, vec![], vec![])
    );
    assert_eq!((latest_offset(&mut client, 0), latest_offset(&mut client, 1)), (3, 0));

    assert_eq!(write_markers(&mut client, markers((7, 1), false, 3, 0)), ErrorCode::NONE);
    let ended = fetch(&mut client, 0);
    assert_eq!((ended.last_stable_offset, base_offsets(&ended), aborted(&ended)), (4, vec![0, 2, 3], vec![(7, 0)]));
    let after_marker = fetch(&mut client, 4);
    assert_eq!((base_offsets(&after_marker), aborted(&after_marker)), (vec![], vec![]));
    assert_eq!((latest_offset(&mut client, 0), latest_offset(&mut client, 1)), (4, 4));

    assert_eq!(write(&mut client, (7, 1), 0, 1), 4);
    assert_eq!(write_markers(&mut client, markers((7, 2), true, 3, 0)), ErrorCode::NONE);
    let next = fetch(&mut client, 4);
    assert_eq!((next.last_stable_offset, base_offsets(&next), aborted(&next)), (6, vec![4, 5], vec![]));
}

#[test]
fn a_delayed_fetch_completes_when_the_transaction_ends() {
    let mut client = connect();
    write(&mut client, (7, 0), 0, 2);
    let body = committed_fetch(&client, 0, 5_000);
    client.send(ApiKey::Fetch, 12, body);
    let waiting_conn = client.conn;
    assert!(client.world.external_take(waiting_conn).is_empty());
    client.conn = client.world.external_connect(1).unwrap();
    client.wait(100);
    assert_eq!(write_markers(&mut client, markers((7, 1), true, 0, 0)), ErrorCode::NONE);
    let frames = client.world.external_take(waiting_conn);
    let response = Response::decode(&frames[0].slice(4..), ApiKey::Fetch, 12).unwrap();
    let ResponseKind::Fetch(response) = response.body else { panic!("Fetch") };
    assert_eq!(base_offsets(&response.responses[0].partitions[0]), [0, 2]);
}

#[test]
fn invalid_markers_are_rejected_as_in_kafka() {
    let mut client = connect();
    write(&mut client, (7, 5), 0, 1);
    assert_eq!(write_markers(&mut client, markers((7, 4), true, 3, 0)), ErrorCode::INVALID_PRODUCER_EPOCH);
    assert_eq!(write_markers(&mut client, markers((7, 5), true, 3, 9)), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    assert_eq!(write_markers(&mut client, markers((7, 6), true, 3, 0)), ErrorCode::NONE);
    assert_eq!(write_markers(&mut client, markers((7, 6), true, 2, 0)), ErrorCode::TRANSACTION_COORDINATOR_FENCED);
    // A marker is written even if there's no open transaction.
    assert_eq!(write_markers(&mut client, markers((7, 6), false, 3, 0)), ErrorCode::NONE);
    assert_eq!(client.log_end_offset(), 3);
}

#[test]
fn a_leader_describes_its_producers() {
    let mut client = connect();
    write(&mut client, (7, 0), 0, 2);
    let describe = |client: &mut Client, topic: &'static str, partition| {
        let name = TopicName(StrBytes::from_static_str(topic));
        let topic = TopicRequest::default().with_name(name).with_partition_indexes(vec![partition]);
        let body = RequestKind::DescribeProducers(DescribeProducersRequest::default().with_topics(vec![topic]));
        let ResponseKind::DescribeProducers(response) = client.request(ApiKey::DescribeProducers, 0, body) else {
            panic!()
        };
        response.topics[0].partitions[0].clone()
    };
    let state = |epoch, last_sequence, timestamp, coordinator_epoch, start| {
        ProducerState::default()
            .with_producer_id(ProducerId(7))
            .with_producer_epoch(epoch)
            .with_last_sequence(last_sequence)
            .with_last_timestamp(timestamp)
            .with_coordinator_epoch(coordinator_epoch)
            .with_current_txn_start_offset(start)
    };
    assert_eq!(describe(&mut client, "orders", 0).active_producers, [state(0, 1, RECORD_TIMESTAMP_MS, -1, 0)]);
    write_markers(&mut client, markers((7, 1), true, 4, 0));
    let ended = describe(&mut client, "orders", 0).active_producers;
    assert_eq!(ended, [state(1, -1, ended[0].last_timestamp, 4, -1)]);
    let error = |response: kafka_terrarium::wire::messages::describe_producers_response::PartitionResponse| {
        (ErrorCode(response.error_code), response.error_message.map(|message| message.to_string()))
    };
    assert_eq!(error(describe(&mut client, "orders", 9)), (ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, None));
    let (code, message) = error(describe(&mut client, "other", 0));
    assert_eq!(code, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    assert_eq!(message.as_deref(), Some("This server does not host this topic-partition."));
    assert_eq!(error(describe(&mut client, "a/b", 0)).0, ErrorCode::INVALID_TOPIC_EXCEPTION);
}

/// Runs `kafka-transactions.sh` and returns its output and exit status.
pub(super) fn run_transactions_tool(client: &mut Client, args: &str) -> (String, i32) {
    let command = Command::Tool(Invocation::new("kafka-transactions", args.split(' ')));
    let Ok(Applied::Tool(host)) = client.world.apply("", &command) else { panic!("a tool runs") };
    client.wait(3_000);
    let output = client.world.tool_output(host).expect("it has ended");
    (output.combined_output(), output.exit)
}

#[test]
fn a_hanging_transaction_can_be_found_and_aborted_manually() {
    let mut client = connect();
    write(&mut client, (7, 0), 0, 2);
    let describe = "describe-producers --topic orders --partition 0";
    // The table is formatted like the one from Kafka's tool.
    let table = "ProducerId\tProducerEpoch\tLatestCoordinatorEpoch\tLastSequence\tLastTimestamp\tCurrentTransactionStartOffset\t\n\
                 7         \t0            \t-1                    \t1           \t1767225600000\t0                            \t\n";
    assert_eq!(run_transactions_tool(&mut client, describe), (table.to_owned(), 0));
    let hanging = "Topic \tPartition\tProducerId\tProducerEpoch\tCoordinatorEpoch\tStartOffset\tLastTimestamp\tDuration(min)\t\n\
                   orders\t0        \t7         \t0            \t-1              \t0          \t1767225600000\t0            \t\n";
    let find = "find-hanging --topic orders --max-transaction-timeout 0";
    assert_eq!(run_transactions_tool(&mut client, find), (hanging.to_owned(), 0));
    let error = "Could not find any open transactions starting at offset 1 on partition orders-0\n";
    assert_eq!(
        run_transactions_tool(&mut client, "abort --topic orders --partition 0 --start-offset 1"),
        (error.to_owned(), 1)
    );
    let abort = "abort --topic orders --partition 0 --start-offset 0";
    assert_eq!(run_transactions_tool(&mut client, abort), (String::new(), 0));
    assert_eq!((latest_offset(&mut client, 1), aborted(&fetch(&mut client, 0))), (3, vec![(7, 0)]));
    let late = "abort --topic orders --partition 0 --producer-id 7 --producer-epoch -1 --coordinator-epoch 0";
    let rejection = "Failed to abort transaction AbortTransactionSpec(topicPartition=orders-0, producerId=7, producerEpoch=-1, \
                   coordinatorEpoch=0): WriteTxnMarkers request with AbortTransactionSpec(topicPartition=orders-0, \
                   producerId=7, producerEpoch=-1, coordinatorEpoch=0) failed due an invalid producer epoch. Enable debug \
                   logging for additional detail.\n";
    assert_eq!(run_transactions_tool(&mut client, late), (rejection.to_owned(), 1));
}
