//! Checks the producer's decisions against those of Kafka's classes.

use super::{Rule, check_eq, int, text};
use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::client::admin::Throwable;
use kafka_terrarium::client::{
    GroupMetadata, LoadStats, ProducerState, TransactionError, TransactionManager, TransactionOffset,
    TransactionalRequest,
};
use kafka_terrarium::wire::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnTopicResult,
};
use kafka_terrarium::wire::messages::find_coordinator_response::Coordinator;
use kafka_terrarium::wire::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use kafka_terrarium::wire::messages::{
    AddOffsetsToTxnResponse, AddPartitionsToTxnResponse, EndTxnResponse, FindCoordinatorResponse,
    InitProducerIdResponse, ProducerId, TxnOffsetCommitResponse,
};
use kafka_terrarium::wire::{ApiKey, BrokerId, ErrorCode, ResponseKind, StrBytes, TopicName};
use serde_json::Value;

/// Checks how often each partition is chosen when queue sizes differ (KIP-794).
pub(crate) fn check_load_stats(entry: &Value) -> Result<(), String> {
    let sizes: Vec<u32> = list(&entry["input"]["queue_sizes"]).map(|size| size as u32).collect();
    let (count, expected) = (sizes.len(), &entry["expected"]);
    let stats = LoadStats::of_queues(&sizes, (0..count as i32).collect(), count);
    check_eq("whether queues count", stats.is_some(), expected["uses_load_stats"] == true)?;
    let Some(stats) = stats else { return Ok(()) };
    let cumulative: Vec<i64> = stats.cumulative.iter().map(|sum| i64::from(*sum)).collect();
    check_eq("cumulative frequencies", cumulative, list(&expected["cumulative_frequency_table"]).collect())?;
    check_eq(
        "end of the range",
        stats.cumulative.last().map(|end| i64::from(*end)),
        expected["load_stats_range_end"].as_i64(),
    )
}

/// Checks the producer's state after an error, and what the application sees.
pub(crate) fn check_transition(entry: &Value) -> Result<(), String> {
    let (input, expected) = (&entry["input"], &entry["expected"]);
    let names = input["error_codes"].as_array().map_or(&[][..], Vec::as_slice);
    let errors = names.iter().map(|name| error_named(text(name))).collect::<Result<Vec<_>, _>>()?;
    let (api, before, after) = (text(&input["response_api"]), text(&input["state_before"]), &expected["state_after"]);
    let mut fixture = Fixture::prepare(api, before, errors.len() as i32, after == "INITIALIZING")?;
    check_eq("state before", fixture.manager.state().name(), before)?;
    match api {
        "PRODUCE" => errors.last().into_iter().for_each(|error| fixture.manager.batch_error(*error, error.message())),
        _ => {
            let request = fixture.request.take().ok_or("nothing was asked")?;
            let response = build_response(request.api(), &errors);
            fixture.manager.handle_response(request, &response);
        }
    }
    if before == "ABORTING_TRANSACTION" && after == "READY" {
        // Kafka's sender has taken another turn, in which the abort completes without a request.
        check_eq("next request", fixture.manager.next_request(false).map(|request| request.api()), None)?;
    }
    check_eq("state", fixture.manager.state().name(), text(after))?;
    let Some(exception) = expected["exception"].as_str() else { return Ok(()) };
    let error = fixture.manager.last_error().ok_or("it has no error")?.error;
    let thrown = match error {
        ErrorCode::UNKNOWN_SERVER_ERROR => "KafkaException".to_owned(),
        ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION => "CommitFailedException".to_owned(),
        _ => Throwable::of(error, None).class().rsplit('.').next().unwrap_or_default().to_owned(),
    };
    check_eq("exception", thrown.as_str(), exception)
}

/// A producer in a prepared state, and the request that is waiting for a response.
struct Fixture {
    manager: TransactionManager,
    request: Option<TransactionalRequest>,
}

impl Fixture {
    /// Prepares an idempotent producer, or a transactional one with `transaction.version` 1. `partition_count` is the number of
    /// partitions in the request, and `needs_epoch_bump` means that an epoch bump is required.
    fn prepare(api: &str, before: &str, partition_count: i32, needs_epoch_bump: bool) -> Result<Self, String> {
        let id = (api != "PRODUCE" || before != "READY").then_some("tx");
        let mut fixture = Self { manager: TransactionManager::new(id, 60_000), request: None };
        fixture.manager.coordinator_ready(true);
        let initialized = fixture.manager.initialize().map_err(|error| error.to_string())?;
        if before == "INITIALIZING" {
            fixture.respond_until(api);
            return Ok(fixture);
        }
        fixture.respond_to_all();
        fixture.manager.take_outcome(initialized);
        if before == "READY" {
            return Ok(fixture);
        }
        let discard_ticket =
            |result: Result<u32, TransactionError>| result.map(drop).map_err(|error| error.to_string());
        fixture.manager.begin().map_err(|error| error.to_string())?;
        // An abort only skips EndTxn if nothing was added to the transaction.
        let partition_count =
            if api == "ADD_OFFSETS_TO_TXN" && before == "ABORTING_TRANSACTION" { 0 } else { partition_count };
        for index in 0..partition_count {
            fixture.manager.add_partition(&TopicPartition::new("t", index));
        }
        if ["ADD_OFFSETS_TO_TXN", "TXN_OFFSET_COMMIT", "FIND_COORDINATOR"].contains(&api) {
            let offset = TransactionOffset::new(TopicPartition::new("t", 0), 5);
            discard_ticket(fixture.manager.send_offsets(vec![offset], &GroupMetadata::non_member("g")))?;
        }
        match api {
            "END_TXN" | "PRODUCE" => fixture.respond_to_all(),
            _ => fixture.respond_until(api),
        }
        if needs_epoch_bump {
            let error = ErrorCode::MESSAGE_TOO_LARGE;
            fixture.manager.batch_error(error, error.message());
        }
        match before {
            "COMMITTING_TRANSACTION" => discard_ticket(fixture.manager.begin_commit())?,
            "ABORTING_TRANSACTION" => discard_ticket(fixture.manager.begin_abort())?,
            _ => {}
        }
        if api == "END_TXN" {
            fixture.respond_until(api);
        }
        Ok(fixture)
    }

    /// Responds successfully to every request until one for `api` comes up.
    fn respond_until(&mut self, api: &str) {
        while let Some(request) = self.manager.next_request(false) {
            // The entry is about the last coordinator lookup.
            let is_last =
                request.api() != ApiKey::FindCoordinator || self.manager.state() != ProducerState::InTransaction;
            if api_name(request.api()) == api && (is_last || api == "FIND_COORDINATOR") {
                self.request = Some(request);
                return;
            }
            let response = build_response(request.api(), &[ErrorCode::NONE; 3]);
            self.manager.handle_response(request, &response);
        }
    }

    /// Responds successfully to every pending request.
    fn respond_to_all(&mut self) {
        self.respond_until("");
    }
}

/// Returns an API's name in Kafka's source code.
fn api_name(api: ApiKey) -> &'static str {
    match api {
        ApiKey::FindCoordinator => "FIND_COORDINATOR",
        ApiKey::InitProducerId => "INIT_PRODUCER_ID",
        ApiKey::AddPartitionsToTxn => "ADD_PARTITIONS_TO_TXN",
        ApiKey::AddOffsetsToTxn => "ADD_OFFSETS_TO_TXN",
        ApiKey::TxnOffsetCommit => "TXN_OFFSET_COMMIT",
        _ => "END_TXN",
    }
}

/// Builds a response with these errors, one per partition if the API has partitions.
fn build_response(api: ApiKey, errors: &[ErrorCode]) -> ResponseKind {
    let (first, topic) = (errors[0].0, TopicName(StrBytes::from_static_str("t")));
    let errors = (0..).zip(errors);
    match api {
        ApiKey::FindCoordinator => {
            let coordinator = Coordinator::default().with_node_id(BrokerId(1)).with_error_code(first);
            FindCoordinatorResponse::default().with_coordinators(vec![coordinator]).into()
        }
        ApiKey::InitProducerId => {
            let response = InitProducerIdResponse::default().with_error_code(first);
            response.with_producer_id(ProducerId(7)).with_producer_epoch(0).into()
        }
        ApiKey::AddPartitionsToTxn => {
            let partition = |(index, error): (i32, &ErrorCode)| {
                let partition = AddPartitionsToTxnPartitionResult::default().with_partition_index(index);
                partition.with_partition_error_code(error.0)
            };
            let topic = AddPartitionsToTxnTopicResult::default().with_name(topic);
            let topic = topic.with_results_by_partition(errors.map(partition).collect());
            AddPartitionsToTxnResponse::default().with_results_by_topic_v3_and_below(vec![topic]).into()
        }
        ApiKey::AddOffsetsToTxn => AddOffsetsToTxnResponse::default().with_error_code(first).into(),
        ApiKey::TxnOffsetCommit => {
            let partition = TxnOffsetCommitResponsePartition::default().with_error_code(first);
            let topic = TxnOffsetCommitResponseTopic::default().with_name(topic).with_partitions(vec![partition]);
            TxnOffsetCommitResponse::default().with_topics(vec![topic]).into()
        }
        _ => EndTxnResponse::default().with_error_code(first).with_producer_id(ProducerId(-1)).into(),
    }
}

fn error_named(name: &str) -> Result<ErrorCode, String> {
    let codes = (-1..200).map(ErrorCode);
    codes.into_iter().find(|code| code.name() == name).ok_or_else(|| format!("no error is called {name}"))
}

/// The skipped entries and the reasons for skipping them.
pub(crate) const UNCHECKED: [Rule; 4] = [
    (
        "versions that do not meet are refused before anything is sent: a cluster here has one version of Kafka",
        |entry| entry["input"]["error_codes"][0] == "(client-side UNSUPPORTED_VERSION)",
    ),
    (
        "a producer that has given its id up asks for another at once; the entry looks between two turns of Kafka's \
         sender thread",
        |entry| {
            entry["input"]["state_before"] == "UNINITIALIZED" || entry["expected"]["state_after"] == "UNINITIALIZED"
        },
    ),
    ("INVALID_PRODUCER_ID_MAPPING ends a producer since Kafka 4.0, and could be recovered from before", |entry| {
        entry["input"]["error_codes"][0] == "INVALID_PRODUCER_ID_MAPPING"
    }),
    ("what is left when a batch cannot be tried again is a TransactionAbortableException since Kafka 4.1", |entry| {
        let error = &entry["input"]["error_codes"][0];
        entry["input"]["response_api"] == "PRODUCE"
            && (error == "INVALID_TXN_STATE" || error == "NOT_LEADER_OR_FOLLOWER")
    }),
];

fn list(value: &Value) -> impl Iterator<Item = i64> {
    value.as_array().map_or(&[][..], Vec::as_slice).iter().map(int)
}
