//! Transaction coordinator operations: `listTransactions`, `describeTransactions`, and `forceTerminateTransaction`.

use super::driver::{BrokerResult, Handler, KeyLookupResult, KeyOutcome, LookupStrategy, named_call, single_result};
use super::{Admin, Call, Route, Step, Throwable, body, str_bytes};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::client::find_coordinator::CoordinatorType;
use crate::network::NodeId;
use crate::wire::messages::describe_transactions_response::TransactionState as Described;
use crate::wire::messages::{
    DescribeTransactionsRequest, InitProducerIdRequest, ListTransactionsRequest, MetadataRequest, TransactionalId,
};
use crate::wire::{ErrorCode, ResponseKind};

/// The states that the client recognizes (`TransactionState`).
const STATES: [&str; 7] =
    ["Ongoing", "PrepareAbort", "PrepareCommit", "CompleteAbort", "CompleteCommit", "Empty", "PrepareEpochFence"];

/// An entry in a ListTransactions response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionListing {
    /// The transactional ID.
    pub id: String,
    pub producer_id: i64,
    /// For example, `Ongoing`.
    pub state: &'static str,
}

/// Selects the transactions to list.
#[derive(Clone, Debug, Default)]
pub struct TransactionFilter {
    /// An empty set matches all producers.
    pub producer_ids: SortedSet<i64>,
    /// Matches transactions that have been open for longer than this.
    pub duration_ms: Option<i64>,
    /// A regular expression for the transactional ID.
    pub pattern: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionDescription {
    /// The coordinator's broker ID.
    pub coordinator: i32,
    /// For example, `Ongoing`.
    pub state: &'static str,
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// `transaction.timeout.ms`.
    pub timeout_ms: i32,
    /// When the transaction began, in milliseconds since the Unix epoch.
    pub start_ms: Option<i64>,
    /// The transaction's partitions that don't have a marker yet.
    pub partitions: SortedSet<TopicPartition>,
}

impl Admin<'_, '_> {
    /// Lists transactional IDs, grouped by coordinator (`listTransactions`). Fails with the first broker's error.
    pub fn list_transactions(
        &mut self,
        filter: &TransactionFilter,
    ) -> Step<SortedMap<NodeId, Vec<TransactionListing>>> {
        let deadline = self.deadline(None);
        let call =
            named_call(ListTransactions::NAME, Route::LeastLoaded, all_brokers_request()).with_deadline(deadline);
        let response = self.call(call)?;
        let brokers = body!(Metadata, &response.body).brokers.iter().map(|broker| broker.node_id.0);
        let known: SortedMap<NodeId, NodeId> = brokers.map(|broker| (broker, broker)).collect();
        let keys = known.keys().copied().collect();
        let listed = self.drive(&mut ListTransactions(filter), keys, &known, None)?;
        let mut by_broker = SortedMap::new();
        for (broker, listings) in listed {
            by_broker.insert(broker, listings?);
        }
        Ok(by_broker)
    }

    /// Describes transactions and returns a result per transactional ID (`describeTransactions`).
    pub fn describe_transactions(
        &mut self,
        ids: SortedSet<String>,
    ) -> Step<SortedMap<String, Result<TransactionDescription, Throwable>>> {
        self.drive(&mut DescribeTransactions, ids, &SortedMap::new(), None)
    }

    /// Aborts a transactional ID's open transaction and fences its producer (`forceTerminateTransaction`).
    pub fn force_terminate_transaction(&mut self, id: &str) -> Step<()> {
        let timeout_ms = self.client.config.common.request_timeout.as_millis() as i32;
        single_result(self.drive(
            &mut FenceProducer { timeout_ms },
            SortedSet::from([id.to_owned()]),
            &SortedMap::new(),
            None,
        )?)
    }
}

/// Builds the request that discovers all brokers (`AllBrokersStrategy`).
fn all_brokers_request() -> MetadataRequest {
    MetadataRequest::default().with_topics(Some(Vec::new())).with_allow_auto_topic_creation(true)
}

fn parse_state(name: &str) -> &'static str {
    STATES.into_iter().find(|known| *known == name).unwrap_or("Unknown")
}

/// Looks up keys that are the brokers themselves (`AllBrokersStrategy`).
struct AllBrokers;

impl LookupStrategy<NodeId> for AllBrokers {
    fn build_lookup_call(&self, operation: &str, _: &SortedSet<NodeId>) -> Call {
        named_call(operation, Route::LeastLoaded, all_brokers_request())
    }

    fn handle_lookup_response(&self, keys: &SortedSet<NodeId>, response: &ResponseKind) -> KeyLookupResult<NodeId> {
        let brokers = body!(Metadata, response).brokers.iter().map(|broker| broker.node_id.0);
        let brokers = brokers.filter(|broker| keys.contains(broker)).map(|broker| (broker, broker)).collect();
        KeyLookupResult { brokers, failed: SortedMap::new() }
    }
}

struct ListTransactions<'a>(&'a TransactionFilter);

impl Handler for ListTransactions<'_> {
    type Key = NodeId;
    type Value = Vec<TransactionListing>;

    const NAME: &'static str = "listTransactions";
    const LOOKUP: &'static dyn LookupStrategy<NodeId> = &AllBrokers;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<NodeId>) -> (Call, SortedSet<NodeId>) {
        let TransactionFilter { producer_ids, duration_ms, pattern } = self.0;
        let pattern = pattern.as_deref().filter(|pattern| !pattern.is_empty()).map(str_bytes);
        let min_version = match (&pattern, duration_ms) {
            (Some(_), _) => 2,
            (None, Some(_)) => 1,
            (None, None) => 0,
        };
        let request = ListTransactionsRequest::default()
            .with_producer_id_filters(producer_ids.iter().map(|id| (*id).into()).collect())
            .with_duration_filter(duration_ms.unwrap_or(-1))
            .with_transactional_id_pattern(pattern);
        (named_call(Self::NAME, Route::Broker(broker), request).since(min_version), keys.clone())
    }

    fn handle_response(
        &mut self,
        broker: NodeId,
        _: &SortedSet<NodeId>,
        response: &ResponseKind,
    ) -> BrokerResult<Self> {
        let response = body!(ListTransactions, response);
        let result = match ErrorCode(response.error_code) {
            ErrorCode::NONE => {
                let listing = |listed: &crate::wire::messages::list_transactions_response::TransactionState| {
                    let (id, producer_id) = (listed.transactional_id.to_string(), listed.producer_id.0);
                    TransactionListing { id, producer_id, state: parse_state(&listed.transaction_state) }
                };
                Ok(response.transaction_states.iter().map(listing).collect())
            }
            // The driver retries this broker.
            ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => {
                return BrokerResult::empty();
            }
            error => {
                let message = format!("ListTransactions request sent to broker {broker} failed");
                let message = match error {
                    ErrorCode::COORDINATOR_NOT_AVAILABLE => {
                        format!("{message} because the coordinator is shutting down")
                    }
                    _ => format!("{message} with an unexpected exception"),
                };
                Err(Throwable::of(error, Some(&message)))
            }
        };
        BrokerResult { done: SortedMap::from([(broker, result)]), unmapped: SortedSet::new() }
    }
}

struct DescribeTransactions;

impl Handler for DescribeTransactions {
    type Key = String;
    type Value = TransactionDescription;

    const NAME: &'static str = "describeTransactions";
    const LOOKUP: &'static dyn LookupStrategy<String> = &CoordinatorType::Transaction;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let ids = keys.iter().map(|id| TransactionalId(str_bytes(id))).collect();
        let request = DescribeTransactionsRequest::default().with_transactional_ids(ids);
        (named_call(Self::NAME, Route::Broker(broker), request), keys.clone())
    }

    fn handle_response(
        &mut self,
        broker: NodeId,
        _: &SortedSet<String>,
        response: &ResponseKind,
    ) -> BrokerResult<Self> {
        let mut broker_result = BrokerResult::<Self>::empty();
        for described in &body!(DescribeTransactions, response).transaction_states {
            let id = described.transactional_id.to_string();
            let error = ErrorCode(described.error_code);
            let outcome = coordinator_outcome("DescribeTransactions", &id, error, || description(broker, described));
            broker_result.record(id, outcome);
        }
        broker_result
    }
}

fn description(coordinator: NodeId, described: &Described) -> TransactionDescription {
    let topic_partitions = |topic: &crate::wire::messages::describe_transactions_response::TopicData| {
        let name = topic.topic.to_string();
        topic.partitions.iter().map(move |index| TopicPartition::new(&*name, *index)).collect::<Vec<_>>()
    };
    TransactionDescription {
        coordinator,
        state: parse_state(&described.transaction_state),
        producer_id: described.producer_id.0,
        producer_epoch: described.producer_epoch,
        timeout_ms: described.transaction_timeout_ms,
        start_ms: Some(described.transaction_start_time_ms).filter(|start| *start >= 0),
        partitions: described.topics.iter().flat_map(topic_partitions).collect(),
    }
}

/// Initializes a new producer with the same transactional ID, which aborts the old producer's open transaction.
struct FenceProducer {
    /// The transaction timeout, which is set to the request timeout.
    timeout_ms: i32,
}

impl Handler for FenceProducer {
    type Key = String;
    type Value = ();

    const NAME: &'static str = "fenceProducer";
    const LOOKUP: &'static dyn LookupStrategy<String> = &CoordinatorType::Transaction;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let id = keys.iter().next().expect("every request has a key");
        let request = InitProducerIdRequest::default()
            .with_transactional_id(Some(TransactionalId(str_bytes(id))))
            .with_transaction_timeout_ms(self.timeout_ms)
            .with_producer_id((-1).into())
            .with_producer_epoch(-1);
        (named_call(Self::NAME, Route::Broker(broker), request), SortedSet::from([id.clone()]))
    }

    fn handle_response(&mut self, _: NodeId, keys: &SortedSet<String>, response: &ResponseKind) -> BrokerResult<Self> {
        let mut broker_result = BrokerResult::<Self>::empty();
        let error = ErrorCode(body!(InitProducerId, response).error_code);
        for id in keys {
            broker_result.record(id.clone(), coordinator_outcome("InitProducerId", id, error, || ()));
        }
        broker_result
    }
}

/// Interprets a coordinator's error code for a transactional ID. `value` builds the result if there's no error.
fn coordinator_outcome<V>(api: &str, id: &str, error: ErrorCode, value: impl FnOnce() -> V) -> KeyOutcome<V> {
    let reason = match error {
        ErrorCode::NONE => return KeyOutcome::Done(Ok(value())),
        ErrorCode::COORDINATOR_LOAD_IN_PROGRESS | ErrorCode::CONCURRENT_TRANSACTIONS => return KeyOutcome::Retry,
        ErrorCode::NOT_COORDINATOR | ErrorCode::COORDINATOR_NOT_AVAILABLE => return KeyOutcome::LookUpAgain,
        ErrorCode::TRANSACTIONAL_ID_NOT_FOUND => "because the ID could not be found",
        ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED => "due to authorization failure",
        _ => "due to unexpected error",
    };
    let message = format!("{api} request for transactionalId `{id}` failed {reason}");
    KeyOutcome::Done(Err(Throwable::of(error, Some(&message))))
}
