//! `transaction_coordinator`: requests and clock advances for a transactional ID in a given state.

use crate::{Rule, check_eq, int, text};
use kafka_terrarium::base::{SimDuration, SimTime, TopicPartition};
use kafka_terrarium::broker::ConfigLayers;
use kafka_terrarium::broker::group::{MemberIdRandom, RequestToken, WriteId};
use kafka_terrarium::broker::transaction::{
    Effect, TransactionConfig, TransactionShard, TransactionState, Turn, TxnShardResponse, Writer,
};
use kafka_terrarium::cluster::ConfigMap;
use kafka_terrarium::sim::{ClusterSpec, World};
use kafka_terrarium::wire::messages::{EndTxnRequest, InitProducerIdRequest, TransactionalId};
use kafka_terrarium::wire::transaction_records::{PartitionsSchema, TransactionLogValue};
use kafka_terrarium::wire::{ApiKey, ErrorCode, Request, Response, ResponseKind, StrBytes, TransactionRecord};
use serde_json::{Value, json};

const ID: StrBytes = StrBytes::from_static_str("tx");
/// The current time. Transactions that began at 0 with `TIMEOUT_MS` have timed out.
const NOW_MS: u64 = 70_000;
const TIMEOUT_MS: i32 = 60_000;
/// The first producer ID to be allocated.
const NEW_ID: i64 = 11;
const NO_PRODUCER: (i64, i16) = (-1, -1);

/// The skipped entries and the reasons for skipping them.
pub(crate) const UNCHECKED: [Rule; 3] = [
    ("which broker coordinates, and whether it has read its log, is the broker's affair", |entry| {
        !entry["input"]["coordinator"].is_null()
    }),
    (
        "since Kafka 4.1 a commit that names the present epoch means a transaction in which nothing was written: \
         INVALID_TXN_STATE",
        |entry| {
            let input = &entry["input"];
            input["transaction_version"] == 2
                && input["stored_epoch"] == input["request_epoch"]
                && !input["states"].is_null()
        },
    ),
    (
        "only InitProducerId can have a null transactional ID on the wire: the test calls the coordinator directly",
        |entry| {
            entry["input"].get("transactional_id").is_some_and(Value::is_null)
                && entry["input"]["op"] != "InitProducerId"
        },
    ),
];

struct NoIds;

impl MemberIdRandom for NoIds {
    fn member_uuid(&mut self) -> uuid::Uuid {
        unreachable!("nobody joins a transaction")
    }
}

/// A coordinator and its log.
struct Lab {
    shard: TransactionShard,
    /// The transactional ID in AddPartitionsToTxn and EndTxn requests.
    id: StrBytes,
    written: Vec<(WriteId, TransactionRecord)>,
    responses: Vec<TxnShardResponse>,
}

impl Lab {
    /// Creates a coordinator with this state for the transactional ID.
    fn new(version: i16, value: Option<TransactionLogValue>) -> Self {
        let config = TransactionConfig::new(&ConfigLayers::file(&ConfigMap::new()));
        let mut shard = TransactionShard::new(config, version, 7, SimTime::ZERO);
        if let Some(value) = value {
            shard.replay(&TransactionRecord { transactional_id: ID, value: Some(value), version: 1 });
        }
        Self { shard, id: ID, written: Vec::new(), responses: Vec::new() }
    }

    fn with_turn(&mut self, action: impl FnOnce(&mut TransactionShard, &mut Turn<'_>)) {
        let mut effects = Vec::new();
        action(&mut self.shard, &mut Turn::new(SimTime(NOW_MS * 1_000), 0, &mut NoIds, &mut effects));
        for effect in effects {
            match effect {
                Effect::Append { write, records, .. } => {
                    self.written.extend(records.into_iter().map(|record| (write, record)));
                }
                Effect::Respond { response, .. } => self.responses.push(response),
                Effect::Event(_) => {}
            }
        }
    }

    /// Acknowledges the last write.
    fn commit(&mut self) {
        if let Some(write) = self.written.last().map(|(write, _)| *write) {
            self.with_turn(|shard, turn| shard.committed(turn, write));
        }
    }

    fn init_producer_id(&mut self, timeout_ms: i32, (id, epoch): (i64, i16)) {
        let request = InitProducerIdRequest::default()
            .with_transactional_id(Some(TransactionalId(ID)))
            .with_transaction_timeout_ms(timeout_ms)
            .with_producer_id(id.into())
            .with_producer_epoch(epoch);
        let new_id = self.shard.needs_producer_id(&request).then_some(Ok(NEW_ID));
        self.with_turn(|shard, turn| shard.init_producer_id(turn, RequestToken(0), &request, new_id));
    }

    fn add_partition(&mut self, (producer_id, epoch): (i64, i16), partition: i32) {
        let writer = Writer { id: self.id.clone(), producer_id, epoch, version: 0 };
        let partitions = [TopicPartition::new("t", partition)];
        self.with_turn(|shard, turn| shard.add_partitions(turn, RequestToken(0), &writer, &partitions));
    }

    fn end_transaction(&mut self, version: i64, (id, epoch): (i64, i16), is_commit: bool) {
        let request = EndTxnRequest::default()
            .with_transactional_id(TransactionalId(self.id.clone()))
            .with_producer_id(id.into())
            .with_producer_epoch(epoch)
            .with_committed(is_commit);
        let api_version = if version >= 2 { 5 } else { 4 };
        let new_id = self.shard.end_needs_producer_id(&request, api_version).then_some(Ok(NEW_ID));
        self.with_turn(|shard, turn| shard.end_transaction(turn, RequestToken(0), (&request, api_version), new_id));
    }

    /// Returns the result of the last request.
    fn last_result(&self) -> Result<(i64, i16), ErrorCode> {
        match self.responses.last().expect("it is answered when the log has what it writes") {
            TxnShardResponse::Initialised(result) | TxnShardResponse::Ended(result) => *result,
            TxnShardResponse::Added(ErrorCode::NONE) => Ok(NO_PRODUCER),
            TxnShardResponse::Added(error) => Err(*error),
        }
    }

    fn state(&self) -> &'static str {
        self.shard.transaction(&ID).map_or("none", |transaction| transaction.state.name())
    }

    /// Returns the last state written to the log.
    fn last_written_state(&self) -> Option<TransactionState> {
        let (_, record) = self.written.last()?;
        record
            .value
            .as_ref()
            .map_or(Some(TransactionState::Dead), |value| TransactionState::of_number(value.transaction_status))
    }
}

/// Builds the log value for a transactional ID in `state`.
fn log_value(state: &str, (producer_id, producer_epoch): (i64, i16)) -> TransactionLogValue {
    let state = TransactionState::of_name(state).unwrap_or_else(|| panic!("no state is called {state}"));
    let partitions = vec![PartitionsSchema { topic: StrBytes::from_static_str("t"), partition_ids: vec![0] }];
    TransactionLogValue {
        producer_id,
        producer_epoch,
        transaction_timeout_ms: TIMEOUT_MS,
        transaction_status: state.number(),
        transaction_partitions: (!state.is_idle()).then_some(partitions),
        ..Default::default()
    }
}

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let (input, expected) = (&entry["input"], &entry["expected"]);
    match input["op"].as_str() {
        None => check_previous_states(text(&input["target_state"]), &expected["valid_previous_states"]),
        Some("InitProducerId") if input.get("transactional_id").is_some() => check_init_on_broker(input, expected),
        Some("InitProducerId") => check_init_producer_id(input, expected),
        Some("AddPartitionsToTxn") => check_add_partitions(input, expected),
        Some("EndTxn") => check_end_txn(input, expected),
        Some("timeout") => check_timeout(input, expected),
        Some(other) => Err(format!("no such operation: {other}")),
    }
}

/// Reads a producer ID and epoch from the named fields, falling back to `fallback`.
fn producer(input: &Value, id: &str, epoch: &str, fallback: (i64, i16)) -> (i64, i16) {
    (input[id].as_i64().unwrap_or(fallback.0), input[epoch].as_i64().map_or(fallback.1, |epoch| epoch as i16))
}

fn transactional_id(input: &Value) -> StrBytes {
    input["transactional_id"].as_str().map_or(ID, |id| StrBytes::from_string(id.to_owned()))
}

/// Sends InitProducerId with a null or empty transactional ID, which a broker handles without a coordinator.
fn check_init_on_broker(input: &Value, expected: &Value) -> Result<(), String> {
    let mut world = World::new(ClusterSpec::single(), 1);
    world.boot(SimTime(10_000_000));
    let conn = world.external_connect(1).map_err(|error| error.to_string())?;
    world.run_until(world.now() + SimDuration::from_secs(1));
    let id = input["transactional_id"].is_string().then(|| TransactionalId(transactional_id(input)));
    let body = InitProducerIdRequest::default().with_transactional_id(id).with_transaction_timeout_ms(TIMEOUT_MS);
    let request =
        Request { api: ApiKey::InitProducerId, version: 5, correlation_id: 1, client_id: ID, body: body.into() };
    let mut send = || {
        world.external_send(conn, request.frame().slice(4..));
        world.run_until(world.now() + SimDuration::from_secs(1));
        let response = Response::decode(&world.external_take(conn)[0].slice(4..), request.api, request.version);
        let Ok(Response { body: ResponseKind::InitProducerId(body), .. }) = response else {
            panic!("invalid response")
        };
        (ErrorCode(body.error_code).name(), json!([body.producer_id.0, body.producer_epoch]))
    };
    // The first request only makes the broker ask the controller for a block of IDs.
    send();
    let single = vec![json!([expected["producer_id"], expected["producer_epoch"]])];
    let results = expected["results"].as_array().unwrap_or(&single);
    results.iter().try_for_each(|result| check_eq("response", send(), (text(&expected["error"]), result.clone())))
}

fn stored_producer(input: &Value) -> (i64, i16) {
    producer(input, "producer_id", "producer_epoch", (10, 5))
}

/// Reads the producer ID and epoch that a request claims.
fn expected_producer(value: &Value) -> (i64, i16) {
    value.as_array().map_or(NO_PRODUCER, |pair| (int(&pair[0]), int(&pair[1]) as i16))
}

fn error_name(result: Result<(i64, i16), ErrorCode>) -> &'static str {
    result.err().unwrap_or(ErrorCode::NONE).name()
}

fn check_init_producer_id(input: &Value, expected: &Value) -> Result<(), String> {
    let has_state = input["pending_state_transition"] == true || !input["state"].is_null();
    let state = has_state.then(|| log_value(input["state"].as_str().unwrap_or("Empty"), stored_producer(input)));
    let rotated = input.get("after_rotation_from").map(expected_producer);
    let mut lab = Lab::new(1, rotated.map(|producer| log_value("Empty", producer)).or(state));
    if let Some(producer) = rotated {
        lab.init_producer_id(TIMEOUT_MS, producer);
        lab.commit();
    }
    if let Some(times) = input["repeat"].as_u64() {
        let results = (0..times).map(|_| {
            lab.init_producer_id(TIMEOUT_MS, expected_producer(&input["expected_producer"]));
            lab.commit();
            let (id, epoch) = lab.last_result().unwrap_or(NO_PRODUCER);
            json!([error_name(lab.last_result()), id, epoch])
        });
        return check_eq("results", &results.collect::<Value>(), &expected["results"]);
    }
    if input["pending_state_transition"] == true {
        lab.init_producer_id(TIMEOUT_MS, NO_PRODUCER);
    }
    for (call, result) in
        input["calls"].as_array().into_iter().flatten().zip(expected["results"].as_array().into_iter().flatten())
    {
        lab.init_producer_id(TIMEOUT_MS, expected_producer(&call["expected_producer"]));
        lab.commit();
        let actual =
            lab.last_result().map_or_else(|error| error.name().to_owned(), |(_, epoch)| format!("NONE epoch {epoch}"));
        check_eq("result", actual.as_str(), text(result))?;
    }
    if !input["calls"].is_null() {
        return Ok(());
    }
    let timeout_ms = input["transaction_timeout_ms"].as_i64().map_or(TIMEOUT_MS, |timeout| timeout as i32);
    lab.init_producer_id(timeout_ms, expected_producer(&input["expected_producer"]));
    if input["pending_state_transition"] != true {
        lab.commit();
    }
    check_eq("error", error_name(lab.last_result()), text(&expected["error"]))?;
    if !expected["side_effect"].is_null() {
        let transaction = lab.shard.transaction(&ID).expect("it is known");
        check_eq(
            "the fence",
            (transaction.state.name(), transaction.epoch),
            ("PrepareAbort", stored_producer(input).1.saturating_add(1)),
        )?;
        let Some((_, retried)) = text(&expected["side_effect"]).split_once("then gets epoch ") else { return Ok(()) };
        lab.with_turn(|shard, turn| shard.markers_written(turn, &ID, &[TopicPartition::new("t", 0)]));
        lab.commit();
        lab.init_producer_id(TIMEOUT_MS, NO_PRODUCER);
        lab.commit();
        return check_eq("epoch of the retry", lab.last_result().ok().map(|(_, epoch)| epoch), retried.parse().ok());
    }
    let Ok((id, epoch)) = lab.last_result() else { return Ok(()) };
    check_eq("epoch", i64::from(epoch), int(&expected["producer_epoch"]))?;
    check_eq(
        "id",
        id,
        expected["producer_id"].as_i64().unwrap_or(if has_state && expected["producer_id"] != "new" {
            10
        } else {
            NEW_ID
        }),
    )?;
    check_eq("state", lab.state(), expected["state"].as_str().unwrap_or("Empty"))
}

fn check_add_partitions(input: &Value, expected: &Value) -> Result<(), String> {
    let current = stored_producer(input);
    let mut lab = Lab::new(1, input["state"].as_str().map(|state| log_value(state, current)));
    let requester = producer(input, "request_producer_id", "request_epoch", current);
    lab.id = transactional_id(input);
    if input["verify_only"] == true {
        let writer = Writer { id: ID, producer_id: requester.0, epoch: requester.1, version: 0 };
        let errors = lab
            .shard
            .verify_partitions(&writer, &[TopicPartition::new("t", i32::from(input["partition_in_txn"] == false))]);
        // The entry has what an old client sees. Kafka's coordinator returns this, and the leader converts it.
        let expected_error = text(&expected["error"]).replace("INVALID_TXN_STATE", "TRANSACTION_ABORTABLE");
        return check_eq(
            "error",
            errors.map_or_else(|error| error, |errors| errors[0]).name(),
            expected_error.as_str(),
        );
    }
    lab.add_partition(requester, if input["new_partitions"] == true { 1 } else { 0 });
    check_eq(
        "whether it writes",
        !lab.written.is_empty(),
        expected["log_append"].as_bool().unwrap_or(expected["state"].is_string()),
    )?;
    lab.commit();
    check_eq("error", error_name(lab.last_result()), text(&expected["error"]))?;
    expected["state"].as_str().map_or(Ok(()), |state| check_eq("state", lab.state(), state))
}

fn check_end_txn(input: &Value, expected: &Value) -> Result<(), String> {
    let version = input["transaction_version"].as_i64().unwrap_or(1);
    let is_commit = input["result"] != "ABORT";
    if let Some(descriptions) = input["stored"].as_array() {
        let requester = expected_producer(&input["request"]);
        return descriptions.iter().enumerate().try_for_each(|(index, stored)| {
            let mut lab = Lab::new(2, Some(parse_log_value(text(stored))));
            lab.end_transaction(version, requester, is_commit);
            check_end_result(&lab, expected, index)
        });
    }
    let current = producer(input, "producer_id", "stored_epoch", stored_producer(input));
    let requester = producer(input, "request_producer_id", "request_epoch", current);
    let single_state = [input["state"].clone()];
    let states = input["states"].as_array().map_or(&single_state[..], Vec::as_slice);
    states.iter().enumerate().try_for_each(|(index, state)| {
        let mut lab = Lab::new(version as i16, state.as_str().map(|state| log_value(state, current)));
        lab.id = transactional_id(input);
        lab.end_transaction(version, requester, is_commit);
        lab.commit();
        check_end_result(&lab, expected, index)
    })
}

fn check_end_result(lab: &Lab, expected: &Value, index: usize) -> Result<(), String> {
    let error = if expected["errors"].is_null() { &expected["error"] } else { &expected["errors"][index] };
    check_eq("error", error_name(lab.last_result()), text(error))?;
    let Ok((id, epoch)) = lab.last_result() else { return Ok(()) };
    if !expected["returned"].is_null() {
        check_eq("what it goes on with", (id, epoch), expected_producer(&expected["returned"]))?;
    }
    if let Some(returned) = expected["returned_epoch"].as_i64() {
        check_eq("the epoch it goes on with", i64::from(epoch), returned)?;
    }
    expected["state"].as_str().map_or(Ok(()), |state| check_eq("state", lab.state(), state))
}

/// Parses an entry's description of a transactional ID, such as `CompleteCommit: pid 11 prev 10 epoch 0`.
fn parse_log_value(description: &str) -> TransactionLogValue {
    let (state, rest) = description.split_once(": ").expect("a state and its fields");
    let rest = rest.replace("next pid", "next");
    let field = |name: &str| {
        let after = rest.split(' ').skip_while(|word| *word != name).nth(1);
        after.map_or(-1, |number| number.parse::<i64>().expect("a number"))
    };
    let value = log_value(state, (field("pid"), field("epoch") as i16));
    TransactionLogValue {
        previous_producer_id: field("prev"),
        next_producer_id: field("next"),
        client_transaction_version: 2,
        ..value
    }
}

fn check_timeout(input: &Value, expected: &Value) -> Result<(), String> {
    let current = stored_producer(input);
    let mut lab = Lab::new(1, Some(log_value(text(&input["state"]), current)));
    if !input["pending_state_transition"].is_null() {
        lab.end_transaction(1, current, true);
        lab.with_turn(TransactionShard::poll);
        check_eq("writes", lab.written.len(), 1)?;
        return check_eq("state", lab.state(), text(&expected["state"]));
    }
    lab.with_turn(TransactionShard::poll);
    let epoch = |lab: &Lab| i64::from(lab.shard.transaction(&ID).expect("it is known").epoch);
    if !input["append_error"].is_null() {
        let write = lab.written.last().expect("it writes").0;
        lab.with_turn(|shard, turn| shard.failed(turn, write, ErrorCode::NOT_ENOUGH_REPLICAS));
        check_eq("epoch in memory", epoch(&lab), int(&expected["producer_epoch_in_memory"]))?;
        // The retry uses the same epoch.
        lab.init_producer_id(TIMEOUT_MS, NO_PRODUCER);
        lab.commit();
        return check_eq("epoch of the next try", epoch(&lab), int(&expected["producer_epoch_in_memory"]));
    }
    lab.commit();
    check_eq("state", lab.state(), text(&expected["state"]))?;
    check_eq("epoch", epoch(&lab), int(&expected["producer_epoch"]))
}

/// Checks which states can transition to `target`.
fn check_previous_states(target: &str, expected: &Value) -> Result<(), String> {
    let in_log = ["Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"];
    let reaches_target = |from: &&str| {
        let current = (10, 5);
        let mut lab = Lab::new(1, Some(log_value(from, current)));
        match target {
            "Empty" | "PrepareEpochFence" => lab.init_producer_id(TIMEOUT_MS, NO_PRODUCER),
            "Ongoing" => lab.add_partition(current, 1),
            "PrepareCommit" | "PrepareAbort" => lab.end_transaction(1, current, target == "PrepareCommit"),
            "Dead" => {
                lab.shard = expiring_shard(from);
                lab.with_turn(TransactionShard::poll);
            }
            _ => lab.with_turn(|shard, turn| shard.markers_written(turn, &ID, &[TopicPartition::new("t", 0)])),
        }
        // PrepareEpochFence is only ever a pending state. The log gets PrepareAbort.
        let written = if target == "PrepareEpochFence" { "PrepareAbort" } else { target };
        lab.last_written_state().is_some_and(|state| state.name() == written)
    };
    let actual: Vec<&str> = in_log.into_iter().filter(reaches_target).collect();
    let mut recorded: Vec<&str> = expected.as_array().into_iter().flatten().map(text).collect();
    recorded.retain(|state| *state != "PrepareEpochFence");
    recorded.sort_by_key(|state| in_log.iter().position(|known| known == state));
    check_eq("states before", actual, recorded)
}

/// Creates a coordinator that expires transactional IDs immediately.
fn expiring_shard(state: &str) -> TransactionShard {
    let configs =
        [("transactional.id.expiration.ms", "1"), ("transaction.remove.expired.transaction.cleanup.interval.ms", "1")];
    let file: ConfigMap = configs.map(|(name, value)| (name.into(), value.into())).into_iter().collect();
    let mut shard = TransactionShard::new(TransactionConfig::new(&ConfigLayers::file(&file)), 1, 7, SimTime::ZERO);
    let value = Some(log_value(state, (10, 5)));
    shard.replay(&TransactionRecord { transactional_id: ID, value, version: 1 });
    shard
}
