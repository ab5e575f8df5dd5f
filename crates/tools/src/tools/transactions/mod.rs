//! Implements `kafka-transactions.sh` (`TransactionsCommand`).

mod hanging;

use super::arguments::{Argument, Arguments, Grammar, Parser, int, long, text};
use super::files::{Files, apply_configs};
use super::out::Out;
use super::{AdminTool, Rejection};
use crate::base::{SortedSet, TopicPartition};
use crate::client::admin::{
    AbortedProducer, ActiveProducer, Admin, AdminConfig, Step, Stop, Throwable, TransactionFilter, TransactionListing,
    caught,
};
use std::sync::Arc;

const CONNECTION_ARGUMENTS: [Argument; 2] = [
    text(&["--bootstrap-server"], "Brokers to connect to. Optional in the simulator."),
    text(&["--command-config"], "File of admin client configs. Use /dev/stdin with `<<END` for inline text."),
];
const PARTITION: Argument = int(&["--partition"], "Partition number.").required();
const TOPIC: Argument = text(&["--topic"], "Topic name.").required();

const GRAMMAR: Grammar = Grammar {
    tool: "kafka-transactions.sh",
    main: Parser {
        name: "",
        usage: "kafka-transactions.sh [-h] [-v] [--command-config FILE]
                             --bootstrap-server host:port COMMAND ...",
        help: "Inspects and aborts transactions, and shows their producers.",
        arguments: &CONNECTION_ARGUMENTS,
        is_simulated: true,
    },
    commands: &[
        Parser {
            name: "list",
            usage: "kafka-transactions.sh --bootstrap-server host:port list [-h]
                             [--duration-filter DURATION_FILTER]
                             [--transactional-id-pattern TRANSACTIONAL_ID_PATTERN]",
            help: "List transactions.",
            arguments: &[
                long(
                    &["--duration-filter"],
                    "Show only transactions that have been open for more than this many milliseconds.",
                ),
                text(
                    &["--transactional-id-pattern"],
                    "Show only transactional IDs that match this regular expression.",
                ),
            ],
            is_simulated: true,
        },
        Parser {
            name: "describe",
            usage: "kafka-transactions.sh --bootstrap-server host:port describe [-h]
                             --transactional-id TRANSACTIONAL_ID",
            help: "Show a transaction's state.",
            arguments: &[text(&["--transactional-id"], "Transactional ID to describe.").required()],
            is_simulated: true,
        },
        Parser {
            name: "describe-producers",
            usage: "kafka-transactions.sh --bootstrap-server host:port
                             describe-producers [-h]
                             [--broker-id BROKER_ID] --topic TOPIC
                             --partition PARTITION",
            help: "Show the producers that write to a partition.",
            arguments: &[int(&["--broker-id"], "Broker to query (default: the leader)."), PARTITION, TOPIC],
            is_simulated: true,
        },
        Parser {
            name: "abort",
            usage: "kafka-transactions.sh --bootstrap-server host:port abort [-h]
                             --topic TOPIC --partition PARTITION
                             [--start-offset START_OFFSET]
                             [--producer-id PRODUCER_ID]
                             [--producer-epoch PRODUCER_EPOCH]
                             [--coordinator-epoch COORDINATOR_EPOCH]",
            help: "Abort a hanging transaction in one partition.",
            arguments: &[
                PARTITION,
                TOPIC,
                long(&["--start-offset"], "Offset at which the transaction starts in the partition."),
                long(&["--producer-id"], "Producer ID, for brokers that can't look it up."),
                int(&["--producer-epoch"], "Producer epoch."),
                int(&["--coordinator-epoch"], "Coordinator epoch of the last marker."),
            ],
            is_simulated: true,
        },
        Parser {
            name: "find-hanging",
            usage: "kafka-transactions.sh --bootstrap-server host:port find-hanging [-h]
                             [--broker-id BROKER_ID]
                             [--max-transaction-timeout MAX_TRANSACTION_TIMEOUT]
                             [--topic TOPIC] [--partition PARTITION]",
            help: "Find hanging transactions, which no coordinator will complete.",
            arguments: &[
                int(&["--broker-id"], "Broker to search."),
                int(&["--max-transaction-timeout"], "Longest expected transaction, in minutes (default: 15)."),
                text(&["--topic"], "Topic to search."),
                int(&["--partition"], "Partition to search."),
            ],
            is_simulated: true,
        },
        Parser {
            name: "forceTerminateTransaction",
            usage: "kafka-transactions.sh --bootstrap-server host:port
                             forceTerminateTransaction [-h]
                             --transactionalId TRANSACTIONALID",
            help: "Tell the coordinator to abort a transaction.",
            arguments: &[text(&["--transactionalId"], "Transactional ID to terminate.").required()],
            is_simulated: true,
        },
    ],
    help_exit: 1,
};

#[derive(Debug)]
struct Transactions {
    arguments: Arguments,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    Ok(Arc::new(Transactions { arguments: GRAMMAR.parse(args)?, files: files.clone() }))
}

impl AdminTool for Transactions {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        apply_configs(config, &self.files.load_configs(self.arguments.value_of("--command-config"))?)
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let topic = self.arguments.value_of("--topic").unwrap_or_default();
        let partition = self.arguments.number("--partition").unwrap_or_default() as i32;
        let tp = TopicPartition::new(topic, partition);
        match self.arguments.command {
            "list" => self.list(admin, out),
            "describe" => self.describe(admin, out),
            "describe-producers" => self.describe_producers(&tp, admin, out),
            "find-hanging" => hanging::find(&self.arguments, admin, out),
            "forceTerminateTransaction" => self.force_terminate(admin, out),
            _ => self.abort(&tp, admin, out),
        }
    }
}

impl Transactions {
    fn list(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let filter = TransactionFilter {
            duration_ms: self.arguments.number("--duration-filter"),
            pattern: self.arguments.value_of("--transactional-id-pattern").map(str::to_owned),
            ..TransactionFilter::default()
        };
        let listed = caught(admin.list_transactions(&filter))?
            .map_err(|error| exit_with_cause("Failed to list transactions", &error, out))?;
        let rows = listed.into_iter().flat_map(|(coordinator, listings)| {
            let row = move |listing: TransactionListing| {
                [listing.id, coordinator.to_string(), listing.producer_id.to_string(), listing.state.to_owned()]
            };
            listings.into_iter().map(row)
        });
        let columns = ["TransactionalId", "Coordinator", "ProducerId", "TransactionState"];
        out.table(&columns, &rows.collect::<Vec<_>>());
        Ok(0)
    }

    fn describe(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let id = self.arguments.value_of("--transactional-id").unwrap_or_default();
        let described = admin.describe_transactions(SortedSet::from([id.to_owned()]))?.remove(id);
        let description = described.expect("every ID has a result").map_err(|error| {
            exit_with_cause(&format!("Failed to describe transaction state of transactional-id `{id}`"), &error, out)
        })?;
        let (now_ms, none) = (admin.clock().1, || "None".to_owned());
        let partitions: Vec<String> = description.partitions.iter().map(ToString::to_string).collect();
        let row = [
            description.coordinator.to_string(),
            id.to_owned(),
            description.producer_id.to_string(),
            description.producer_epoch.to_string(),
            description.state.to_owned(),
            description.timeout_ms.to_string(),
            description.start_ms.map_or_else(none, |start| start.to_string()),
            description.start_ms.map_or_else(none, |start| (now_ms - start).to_string()),
            partitions.join(","),
        ];
        let columns = [
            "CoordinatorId",
            "TransactionalId",
            "ProducerId",
            "ProducerEpoch",
            "TransactionState",
            "TransactionTimeoutMs",
            "CurrentTransactionStartTimeMs",
            "TransactionDurationMs",
            "TopicPartitions",
        ];
        out.table(&columns, &[row]);
        Ok(0)
    }

    fn force_terminate(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let id = self.arguments.value_of("--transactionalId").unwrap_or_default();
        match caught(admin.force_terminate_transaction(id))? {
            Ok(()) => Ok(0),
            Err(error) => {
                Err(exit_with_cause(&format!("Failed to force terminate transactionalId `{id}`"), &error, out))
            }
        }
    }

    fn describe_producers(&self, tp: &TopicPartition, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let broker = self.arguments.number("--broker-id").map(|id| id as i32);
        let producers = active_producers(tp, broker, admin)?.map_err(|error| {
            let target = broker.map_or_else(|| "leader".into(), |id| format!("broker {id}"));
            exit_with_cause(&format!("Failed to describe producers for partition {tp} on {target}"), &error, out)
        })?;
        let text_or =
            |value: Option<i64>, fallback: &str| value.map_or_else(|| fallback.to_owned(), |value| value.to_string());
        let row = |producer: &ActiveProducer| {
            [
                producer.producer_id.to_string(),
                producer.epoch.to_string(),
                text_or(producer.coordinator_epoch.map(i64::from), "-1"),
                producer.last_sequence.to_string(),
                producer.last_timestamp_ms.to_string(),
                text_or(producer.transaction_start, "None"),
            ]
        };
        let columns = [
            "ProducerId",
            "ProducerEpoch",
            "LatestCoordinatorEpoch",
            "LastSequence",
            "LastTimestamp",
            "CurrentTransactionStartOffset",
        ];
        out.table(&columns, &producers.iter().map(row).collect::<Vec<_>>());
        Ok(0)
    }

    fn abort(&self, tp: &TopicPartition, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let aborted = match self.arguments.number("--start-offset") {
            Some(start) => abort_spec_from_start_offset(tp, start, admin, out)?,
            None => self.abort_spec_from_arguments(tp, out)?,
        };
        match caught(admin.abort_transaction(&aborted))? {
            Ok(()) => Ok(0),
            Err(error) => Err(exit_with_cause(&format!("Failed to abort transaction {aborted}"), &error, out)),
        }
    }

    /// Identifies the transaction from the producer ID and epochs in the arguments.
    fn abort_spec_from_arguments(&self, tp: &TopicPartition, out: &mut Out) -> Step<AbortedProducer> {
        let Some(producer_id) = self.arguments.number("--producer-id") else {
            let message = "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or \
                           above) or with --producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)";
            return Err(exit_with_error(message, out));
        };
        let mut number = |name: &str| {
            let missing = || exit_with_error(&format!("Missing required argument {name}"), out);
            self.arguments.number(name).ok_or_else(missing)
        };
        let epoch = number("--producer-epoch")? as i16;
        // A producer that has never ended a transaction has no coordinator epoch. Use 0, which can't be newer than any
        // real epoch.
        let coordinator_epoch = number("--coordinator-epoch")?.max(0) as i32;
        Ok(AbortedProducer { partition: tp.clone(), producer_id, epoch, coordinator_epoch })
    }
}

/// Finds the open transaction that starts at offset `start`.
fn abort_spec_from_start_offset(
    tp: &TopicPartition,
    start: i64,
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<AbortedProducer> {
    let producers = active_producers(tp, None, admin)?.map_err(|error| {
        exit_with_cause(&format!("Failed to validate producer state for partition {tp}"), &error, out)
    })?;
    let Some(open) = producers.into_iter().find(|producer| producer.transaction_start == Some(start)) else {
        let message = format!("Could not find any open transactions starting at offset {start} on partition {tp}");
        return Err(exit_with_error(&message, out));
    };
    Ok(AbortedProducer {
        partition: tp.clone(),
        producer_id: open.producer_id,
        epoch: open.epoch as i16,
        coordinator_epoch: open.coordinator_epoch.unwrap_or(0),
    })
}

fn active_producers(
    tp: &TopicPartition,
    broker: Option<i32>,
    admin: &mut Admin<'_, '_>,
) -> Step<Result<Vec<ActiveProducer>, Throwable>> {
    let mut described = admin.describe_producers(&SortedSet::from([tp.clone()]), broker)?;
    Ok(described.remove(tp).expect("every partition has a result"))
}

/// `printErrorAndExit` with a cause.
fn exit_with_cause(message: &str, cause: &Throwable, out: &mut Out) -> Stop {
    exit_with_error(&format!("{message}: {}. Enable debug logging for additional detail.", cause.message()), out)
}

/// `printErrorAndExit`.
fn exit_with_error(message: &str, out: &mut Out) -> Stop {
    out.error_line(message);
    Stop::Exit(1)
}
