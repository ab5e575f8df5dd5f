//! Tests the transaction coordinator: transactional offset commits, from the producer's first request to the offsets
//! that the group sees, and `kafka-transactions.sh`.

use super::transactions::run_transactions_tool;
use super::*;
use kafka_terrarium::broker::group::coordinator_partition;
use kafka_terrarium::wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use kafka_terrarium::wire::messages::txn_offset_commit_request::*;
use kafka_terrarium::wire::messages::{
    AddOffsetsToTxnRequest, EndTxnRequest, FindCoordinatorRequest, GroupId, OffsetFetchRequest, TxnOffsetCommitRequest,
};

const TRANSACTIONAL_ID: StrBytes = StrBytes::from_static_str("tx");
const GROUP: StrBytes = StrBytes::from_static_str("copiers");

/// A producer ID and epoch.
type Producer = (i64, i16);

/// Connects to a cluster in which both the group and transaction coordinators are ready.
fn connect() -> Client {
    let mut client = Client::connect();
    for (kind, key) in [(0, GROUP), (1, TRANSACTIONAL_ID)] {
        let body = FindCoordinatorRequest::default().with_key_type(kind).with_coordinator_keys(vec![key]);
        client.request(ApiKey::FindCoordinator, 4, body.clone().into());
        client.wait(2_000);
        let ResponseKind::FindCoordinator(response) = client.request(ApiKey::FindCoordinator, 4, body.into()) else {
            panic!()
        };
        assert_eq!((response.coordinators[0].error_code, response.coordinators[0].node_id.0), (0, 1));
    }
    client
}

fn init_producer_id(client: &mut Client) -> Producer {
    let body = InitProducerIdRequest::default()
        .with_transactional_id(Some(TransactionalId(TRANSACTIONAL_ID)))
        .with_transaction_timeout_ms(60_000)
        .with_producer_id(ProducerId(-1))
        .with_producer_epoch(-1);
    for _ in 0..3 {
        let ResponseKind::InitProducerId(response) = client.request(ApiKey::InitProducerId, 5, body.clone().into())
        else {
            panic!()
        };
        if response.error_code == 0 {
            return (response.producer_id.0, response.producer_epoch);
        }
    }
    panic!("no producer id")
}

fn commit(client: &mut Client, (id, epoch): Producer, offset: i64, version: i16) -> ErrorCode {
    let partition = TxnOffsetCommitRequestPartition::default().with_committed_offset(offset);
    let topic = TxnOffsetCommitRequestTopic::default().with_name(orders()).with_partitions(vec![partition]);
    let body = TxnOffsetCommitRequest::default()
        .with_transactional_id(TransactionalId(TRANSACTIONAL_ID))
        .with_group_id(GroupId(GROUP))
        .with_producer_id(ProducerId(id))
        .with_producer_epoch(epoch)
        .with_topics(vec![topic]);
    let ResponseKind::TxnOffsetCommit(response) = client.request(ApiKey::TxnOffsetCommit, version, body.into()) else {
        panic!()
    };
    ErrorCode(response.topics[0].partitions[0].error_code)
}

/// Ends a transaction. Returns the error code, and the producer ID and epoch to use next.
fn end_transaction(client: &mut Client, (id, epoch): Producer, is_commit: bool, version: i16) -> (ErrorCode, Producer) {
    let body = EndTxnRequest::default()
        .with_transactional_id(TransactionalId(TRANSACTIONAL_ID))
        .with_producer_id(ProducerId(id))
        .with_producer_epoch(epoch)
        .with_committed(is_commit);
    let ResponseKind::EndTxn(response) = client.request(ApiKey::EndTxn, version, body.into()) else { panic!() };
    (ErrorCode(response.error_code), (response.producer_id.0, response.producer_epoch))
}

/// Fetches the group's offset with `require_stable` set.
fn stable_offset(client: &mut Client) -> Result<i64, ErrorCode> {
    let topic = OffsetFetchRequestTopics::default().with_name(orders()).with_partition_indexes(vec![0]);
    let group = OffsetFetchRequestGroup::default().with_group_id(GroupId(GROUP)).with_topics(Some(vec![topic]));
    let body = OffsetFetchRequest::default().with_groups(vec![group]).with_require_stable(true);
    let ResponseKind::OffsetFetch(response) = client.request(ApiKey::OffsetFetch, 8, body.into()) else { panic!() };
    let partition = &response.groups[0].topics[0].partitions[0];
    match partition.error_code {
        0 => Ok(partition.committed_offset),
        error => Err(ErrorCode(error)),
    }
}

/// With transaction version 2, the group coordinator adds its partition to the transaction, and each EndTxn bumps the
/// epoch.
#[test]
fn offsets_take_effect_when_their_transaction_commits() {
    let mut client = connect();
    let (id, epoch) = init_producer_id(&mut client);
    assert_eq!(epoch, 0);
    assert_eq!(commit(&mut client, (id, 0), 5, 5), ErrorCode::NONE);
    assert_eq!(commit(&mut client, (id, 0), 6, 5), ErrorCode::NONE);
    assert_eq!(stable_offset(&mut client), Err(ErrorCode::UNSTABLE_OFFSET_COMMIT));
    assert_eq!(end_transaction(&mut client, (id, 0), true, 5), (ErrorCode::NONE, (id, 1)));
    assert_eq!(stable_offset(&mut client), Ok(6));

    assert_eq!(commit(&mut client, (id, 1), 9, 5), ErrorCode::NONE);
    assert_eq!(end_transaction(&mut client, (id, 1), false, 5), (ErrorCode::NONE, (id, 2)));
    assert_eq!(stable_offset(&mut client), Ok(6));
    assert_eq!(commit(&mut client, (id, 1), 9, 5), ErrorCode::INVALID_PRODUCER_EPOCH);
}

/// Older clients must add the group themselves. If they don't, they get an error code that their version understands.
#[test]
fn older_clients_add_the_group_themselves() {
    let mut client = connect();
    let (id, epoch) = init_producer_id(&mut client);
    assert_eq!(commit(&mut client, (id, epoch), 5, 4), ErrorCode::TRANSACTION_ABORTABLE);
    assert_eq!(commit(&mut client, (id, epoch), 5, 3), ErrorCode::INVALID_TXN_STATE);
    let body = AddOffsetsToTxnRequest::default()
        .with_transactional_id(TransactionalId(TRANSACTIONAL_ID))
        .with_producer_id(ProducerId(id))
        .with_producer_epoch(epoch)
        .with_group_id(GroupId(GROUP));
    let ResponseKind::AddOffsetsToTxn(response) = client.request(ApiKey::AddOffsetsToTxn, 3, body.into()) else {
        panic!()
    };
    assert_eq!(response.error_code, 0);
    assert_eq!(commit(&mut client, (id, epoch), 5, 3), ErrorCode::NONE);
    assert_eq!(end_transaction(&mut client, (id, epoch), true, 3), (ErrorCode::NONE, (-1, -1)));
    assert_eq!(stable_offset(&mut client), Ok(5));
}

/// Taking over a transactional ID aborts its open transaction.
#[test]
fn a_new_producer_aborts_the_previous_producers_open_transaction() {
    let mut client = connect();
    let (id, epoch) = init_producer_id(&mut client);
    assert_eq!(commit(&mut client, (id, epoch), 5, 5), ErrorCode::NONE);
    let next = init_producer_id(&mut client);
    assert_eq!((next.0, next.1 > epoch), (id, true));
    assert_eq!(commit(&mut client, (id, epoch), 6, 5), ErrorCode::INVALID_PRODUCER_EPOCH);
    assert_eq!(stable_offset(&mut client), Ok(-1));
}

#[test]
fn the_tool_lists_describes_and_ends_transactions() {
    let mut client = connect();
    let (id, _) = init_producer_id(&mut client);
    let listed = |state: &str| {
        format!(
            "TransactionalId\tCoordinator\tProducerId\tTransactionState\t\n\
             tx             \t1          \t{id}         \t{state:<16}\t\n"
        )
    };
    assert_eq!(run_transactions_tool(&mut client, "list"), (listed("Empty"), 0));
    assert_eq!(commit(&mut client, (id, 0), 5, 5), ErrorCode::NONE);
    assert_eq!(run_transactions_tool(&mut client, "list --transactional-id-pattern t."), (listed("Ongoing"), 0));
    let none = "TransactionalId\tCoordinator\tProducerId\tTransactionState\t\n";
    for filter in ["--transactional-id-pattern t", "--duration-filter 60000"] {
        assert_eq!(run_transactions_tool(&mut client, &format!("list {filter}")), (none.to_owned(), 0), "{filter}");
    }
    let error = "Failed to list transactions: ListTransactions request sent to broker 1 failed with an unexpected \
                 exception. Enable debug logging for additional detail.\n";
    assert_eq!(run_transactions_tool(&mut client, "list --transactional-id-pattern ["), (error.to_owned(), 1));

    let (described, exit) = run_transactions_tool(&mut client, "describe --transactional-id tx");
    let cells =
        |line: usize| described.lines().nth(line).unwrap_or_default().split('\t').map(str::trim).collect::<Vec<_>>();
    assert_eq!((cells(0)[4], exit), ("TransactionState", 0));
    let (row, partition) = (cells(1), format!("__consumer_offsets-{}", coordinator_partition(&GROUP, 50)));
    assert_eq!([&row[..6], &row[8..9]].concat(), ["1", "tx", &id.to_string(), "0", "Ongoing", "60000", &partition]);
    let unknown = "Failed to describe transaction state of transactional-id `no`: DescribeTransactions request for \
                   transactionalId `no` failed because the ID could not be found. Enable debug logging for additional \
                   detail.\n";
    assert_eq!(run_transactions_tool(&mut client, "describe --transactional-id no"), (unknown.to_owned(), 1));

    assert_eq!(
        run_transactions_tool(&mut client, "forceTerminateTransaction --transactionalId tx"),
        (String::new(), 0)
    );
    assert_eq!(run_transactions_tool(&mut client, "list"), (listed("Empty"), 0));
    assert_eq!(commit(&mut client, (id, 0), 6, 5), ErrorCode::INVALID_PRODUCER_EPOCH);
}
